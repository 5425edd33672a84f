//! What lookups get from a frame: variables, hosts, and other templates.

use std::path::PathBuf;

use serde_json::{Map, Value as Json};

use super::super::about::About;
use super::super::data::to_json;
use super::super::layout::Layout;
use super::super::lookups::{Around, NAMES, Trouble};
use super::super::scope::{Scope, Variable};
use super::super::unrendered::unrendered;
use super::{Beside, DEPTH, Frame, Outcome};
use crate::ansible::{self, Ansible, Kind, Variables};
use crate::inventory::{Place, Source, nearest, read_text};
use crate::playbook::missing;

impl Around for Frame<'_> {
    fn folders(&self) -> Vec<PathBuf> {
        self.scope.folders()
    }

    fn is_check(&self) -> Result<bool, Trouble> {
        Ok(Around::variable(self, "ansible_check_mode")? == Some(Json::Bool(true)))
    }

    fn variable(&self, name: &str) -> Result<Option<Json>, Trouble> {
        match Frame::variable(self, name) {
            Outcome::Missing => Ok(None),
            Outcome::Value(value) => {
                let what = |error: minijinja::Error| format!("`{name}`: {}", error.detail().unwrap_or("not data"));
                Ok(Some(self.using(|| to_json(&value)).map_err(Trouble::Failed)?.map_err(what)?))
            }
            Outcome::Failed(failure) => Err(Trouble::Failed(failure)),
        }
    }

    fn caution(&self, text: &str) -> Result<(), Trouble> {
        if let (Some(shared), Some(place)) = (self.shared, &*self.looking_up.borrow()) {
            shared.caution(format!("{place}: {text}"));
        }
        Ok(())
    }

    fn module(&self) -> Result<Option<String>, Trouble> {
        Ok(self.scope.module().map(str::to_owned))
    }

    fn names(&self) -> Result<Vec<String>, Trouble> {
        Ok(self.scope.names())
    }

    fn hosts(&self, pattern: &str) -> Result<Vec<String>, Trouble> {
        self.scope.hosts(pattern).ok_or_else(|| "there is no inventory here".into())
    }

    fn by_ansible(
        &self,
        kind: Kind,
        name: &str,
        value: &Json,
        args: &[Json],
        options: &Map<String, Json>,
    ) -> Result<Json, Trouble> {
        if let Some(ansible) = self.scope.ansible() {
            let informant = |host: Option<&str>| match host {
                Some(host) => self.scope.of_host(host),
                None => Some(unrendered(self.scope)),
            };
            let answer = ansible.apply_with(kind, name, value, args, options, &informant);
            return answer.map_err(|trouble| match trouble {
                ansible::Trouble::Gone(why) => missing::needs_ansible(&why).into(),
                other => other.to_string().into(),
            });
        }
        let near = nearest(name, NAMES.iter().copied()).filter(|_| kind == Kind::Lookup);
        let near = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
        Err(format!("there is no {} with that name{near}", kind.word()).into())
    }

    fn rendered(&self, about: About<'_>, header: &str, own: &Map<String, Json>) -> Result<Json, Trouble> {
        let path = about.path;
        let label = path.display().to_string();
        if let Some(way) = self.way_back_to(&label) {
            return Err(format!("templates that need each other: {way}").into());
        }
        if self.open.borrow().len() >= DEPTH {
            return Err(format!("templates and variables are nested more than {DEPTH} deep").into());
        }
        let text = read_text(path).map_err(|error| format!("{label}: {error}"))?;
        let text = if text.starts_with("$ANSIBLE_VAULT;") { self.decrypted(&text)? } else { text };
        let place = Place::new(&Source::new(path, text.clone()), 0, text.len());
        let text = Layout::with_options(header, &text);
        let (layout, body) = Layout::from_header(&text)?;
        let scope = WithOwn { scope: self.scope, about, own };
        let beside = path.parent().map(|folder| Beside::First(folder.to_path_buf()));
        self.open.borrow_mut().push(label);
        let frame = self.within(&scope).beside(beside).laid_out(&layout);
        let filled = frame.filled(&layout.usual(body), &place, false);
        self.renderings.set(frame.renderings.get());
        self.open.borrow_mut().pop();
        let value = filled.map_err(Trouble::Failed)?;
        let data = frame.using(|| to_json(&value)).map_err(Trouble::Failed)?;
        data.map_err(|error| format!("{}: {}", path.display(), error.detail().unwrap_or("not data")).into())
    }

    fn decrypted(&self, text: &str) -> Result<String, Trouble> {
        let decrypted = self.scope.decrypted(text);
        let refused = || Err("the file is encrypted by ansible-vault, which quorate can't read here".to_owned());
        Ok(decrypted.unwrap_or_else(refused)?)
    }
}

impl Frame<'_> {
    /// Returns the variables by which Ansible's lookups find files.
    pub(super) fn whereabouts(&self) -> Map<String, Json> {
        let folders = self.scope.folders().iter().map(|folder| Json::from(folder.to_string_lossy())).collect();
        let magic = ["inventory_hostname", "playbook_dir", "role_path"].into_iter().filter_map(|name| {
            let Some(Variable::Data(value)) = self.scope.get(name) else { return None };
            Some((name.to_owned(), value))
        });
        magic.chain([("ansible_search_path".to_owned(), folders)]).collect()
    }
}

/// The variables of a scope, and those of a template file.
struct WithOwn<'a> {
    scope: &'a dyn Scope,
    about: About<'a>,
    own: &'a Map<String, Json>,
}

impl Scope for WithOwn<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        let own = self.own.get(name).cloned().map(Variable::Data);
        own.or_else(|| self.about.variable(name, self.scope))
    }

    fn names(&self) -> Vec<String> {
        self.scope.names().into_iter().chain(About::NAMES.map(str::to_owned)).chain(self.own.keys().cloned()).collect()
    }

    fn folders(&self) -> Vec<PathBuf> {
        self.scope.folders()
    }

    fn hosts(&self, pattern: &str) -> Option<Vec<String>> {
        self.scope.hosts(pattern)
    }

    fn ansible(&self) -> Option<&Ansible> {
        self.scope.ansible()
    }

    fn outer(&self) -> Option<&dyn Scope> {
        Some(self.scope)
    }

    fn of_host(&self, name: &str) -> Option<Variables> {
        self.scope.of_host(name)
    }

    fn decrypted(&self, text: &str) -> Option<Result<String, String>> {
        self.scope.decrypted(text)
    }
}
