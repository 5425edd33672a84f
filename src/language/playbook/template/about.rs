//! The variables that a template file has about itself: `template_path`, `ansible_managed` and others.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use jiff::Zoned;
use serde_json::Value;

use super::data::EngineValue;
use super::filters::dates;
use super::scope::{Scope, Variable};
use crate::inventory::{Node, NodeValue, Place, ScalarStyle, Source};

const MANAGED: &str = "ansible_managed";

/// A template file that is being rendered.
#[derive(Clone, Copy, Debug)]
pub struct About<'a> {
    /// Its name, as the task or the lookup gave it.
    pub name: &'a str,
    /// Where it was found.
    pub path: &'a Path,
    /// The file on the host that it is rendered for.
    pub dest: Option<&'a str>,
}

impl About<'_> {
    /// The names of the variables.
    pub const NAMES: [&'static str; 8] = [
        MANAGED,
        "template_path",
        "template_fullpath",
        "template_destpath",
        "template_host",
        "template_run_date",
        "template_mtime",
        "template_uid",
    ];

    /// Returns a variable as the template sees it: one about the file, or else one of the scope around it.
    #[must_use]
    pub fn variable(&self, name: &str, around: &dyn Scope) -> Option<Variable> {
        let time = |time: Zoned| Variable::Ready(EngineValue(dates::local(time)));
        Some(match name {
            MANAGED => self.managed(around),
            "template_path" => Variable::Data(self.name.into()),
            "template_fullpath" => Variable::Data(std::path::absolute(self.path).ok()?.to_string_lossy().into()),
            "template_destpath" => Variable::Data(self.dest.into()),
            "template_host" => Variable::Data(rustix::system::uname().nodename().to_string_lossy().into()),
            "template_run_date" => time(Zoned::now()),
            "template_mtime" => time(self.modified()?),
            "template_uid" => Variable::Data(user(self.path.metadata().ok()?.uid())),
            _ => return around.get(name),
        })
    }

    fn modified(&self) -> Option<Zoned> {
        Zoned::try_from(self.path.metadata().ok()?.modified().ok()?).ok()
    }

    /// Returns `ansible_managed`. The setting of that name may hold `{file}`, `{host}`, `{uid}`, a format for the time of the file, and templates.
    fn managed(&self, around: &dyn Scope) -> Variable {
        let setting = match (around.get(MANAGED), around.managed()) {
            (Some(Variable::Data(Value::String(text))), Some(setting)) if text == setting => setting,
            (variable, _) => return variable.unwrap_or_else(|| Variable::Data("Ansible managed".into())),
        };
        let fields = [("{file}", "path"), ("{host}", "host"), ("{uid}", "uid")];
        let with_field =
            |text: String, (field, name)| text.replace(field, &format!("{{{{{{{{ template_{name} }}}}}}}}"));
        // As in Python's `format`, two braces stand for one.
        let text = fields.into_iter().fold(setting.to_owned(), with_field).replace("{{", "{").replace("}}", "}");
        let text = self.modified().and_then(|time| dates::written(&time, &text).ok()).unwrap_or(text);
        let place = Place::new(&Source::new("<ansible_managed>", text.as_str()), 0, text.len());
        Variable::Source(Node::new(&place, NodeValue::String(text, ScalarStyle::Quoted)))
    }
}

/// Returns the name of a user of this machine, or else the number.
fn user(id: u32) -> Value {
    let users = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let mut lines = users.lines().map(|line| line.split(':'));
    let name = lines.find_map(|mut fields| fields.next().filter(|_| fields.nth(1) == Some(&id.to_string())));
    name.map_or_else(|| id.into(), Value::from)
}
