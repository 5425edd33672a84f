//! `deb822_repository`: adds and removes repositories of apt, each in a file of its own in the format deb822.
//!
//! Differs from Ansible: nothing has to be installed on the host.

use serde_json::{Map, Value};

use crate::commands::web;
use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::Fault;
use crate::remote::{Attributes, RemotePath};
use crate::transport::BoxFuture;
use crate::writing::attributes::{MODE, Mode, Wanted, check_written};
use crate::writing::deliver::{Content, Delivery, exchange};
use crate::{Call, Failure, Module, Outcome};

/// The table row of `deb822_repository`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the name of the repository and of its file").required(),
        Argument::new("state", Shape::Text, "whether the repository is there")
            .choices(&["absent", "present"])
            .default("present"),
        Argument::new("types", Shape::List, "deb, deb-src, or both").default("deb"),
        Argument::new("uris", Shape::List, "the URLs"),
        Argument::new("suites", Shape::List, "the suites, or paths that end in `/`"),
        Argument::new("components", Shape::List, "the components"),
        Argument::new("signed_by", Shape::Text, "the key: its text, its URL, a file on the host, or a fingerprint"),
        Argument::new("architectures", Shape::List, "the only architectures"),
        Argument::new("enabled", Shape::Bool, "use the repository"),
        Argument::new("languages", Shape::List, "the languages of descriptions"),
        Argument::new("targets", Shape::List, "what is downloaded"),
        Argument::new("pdiffs", Shape::Bool, "download only the changes of lists"),
        Argument::new("by_hash", Shape::Bool, "download lists by their hashes"),
        Argument::new("trusted", Shape::Bool, "accept the repository without a valid signature"),
        Argument::new("allow_insecure", Shape::Bool, "accept lists without a signature"),
        Argument::new("allow_weak", Shape::Bool, "accept signatures with weak algorithms"),
        Argument::new("allow_downgrade_to_insecure", Shape::Bool, "accept a repository that is no longer signed"),
        Argument::new("check_date", Shape::Bool, "refuse lists that are dated in the future"),
        Argument::new("check_valid_until", Shape::Bool, "refuse lists that are too old"),
        Argument::new("date_max_future", Shape::Int, "how many seconds a list's date may be in the future"),
        Argument::new("inrelease_path", Shape::Text, "the path of the file InRelease"),
        Argument::new("include", Shape::List, "the only packages that are used"),
        Argument::new("exclude", Shape::List, "packages that are ignored"),
        Argument::new("install_python_debian", Shape::Bool, "has no effect: nothing has to be installed").default("no"),
        MODE,
    ],
    one_of: &[(&["exclude", "include"], false)],
    returns: &[
        ("repo", "the text of the file"),
        ("dest", "the path of the file"),
        ("key_filename", "the path of the key, if it is in a file"),
    ],
    preflight_local: Some(|args, _| check_written(args, &[])),
    begins_anew: Retry::Always,
    module: Some(&Deb822Repository),
    ..Row::new("deb822_repository", "adds and removes repositories of apt, in the format deb822")
};

/// The arguments that are no fields of the file.
const ABOUT: [&str; 3] = ["install_python_debian", "mode", "state"];

struct Deb822Repository;

impl Module for Deb822Repository {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let mut work = Work { call: &call, outcome: Outcome::default() };
            let name = call.text("name").unwrap_or_default();
            // Names were once simplified further; files with such a name are used on.
            let mut slug = simplified(name);
            if call.probe.stat(&sources(&slug)?, true).await?.is_none() {
                slug = name.replace(' ', "-");
            }
            let dest = sources(&slug)?;
            let mut key_file = Value::Null;
            let mut repo = Value::Null;
            if call.text("state") == Some("absent") {
                let [armored, binary] = [key(&slug, "asc")?, key(&slug, "gpg")?];
                for path in [&dest, &armored, &binary] {
                    work.remove(path).await?;
                }
                key_file = Value::from(binary.as_str());
            } else {
                let mut signed_by = None;
                if let Some(given) = call.text("signed_by") {
                    let (value, file) = work.signed_by(given, &slug).await?;
                    key_file = file.map_or(Value::Null, |file| Value::from(file.as_str()));
                    signed_by = Some(value);
                }
                let text = text(&call.args, signed_by);
                let mut wanted = Wanted::of(&call)?;
                if wanted.mode.is_none() {
                    wanted.mode = Some(Mode::Bits(0o644));
                }
                work.write(dest.clone(), text.clone().into_bytes(), &wanted).await?;
                repo = Value::from(text);
            }
            let mut outcome = work.outcome;
            outcome.result = Map::from_iter([
                ("repo".to_owned(), repo),
                ("dest".to_owned(), Value::from(dest.as_str())),
                ("key_filename".to_owned(), key_file),
            ]);
            Ok(outcome)
        })
    }
}

/// The changes of one task.
struct Work<'c> {
    call: &'c Call<'c>,
    outcome: Outcome,
}

impl Work<'_> {
    async fn write(&mut self, dest: RemotePath, bytes: Vec<u8>, wanted: &Wanted) -> Result<(), Failure> {
        let there = self.call.probe.stat(&dest, true).await?;
        let order = Delivery { dest, content: Content::Bytes(bytes), wanted, replace: true, shown_source: None };
        self.outcome.changed |= exchange(self.call, order, there, &mut self.outcome.diff).await?.changed;
        Ok(())
    }

    async fn remove(&mut self, path: &RemotePath) -> Result<(), Failure> {
        if self.call.probe.stat(path, false).await?.is_some() {
            self.outcome.changed = true;
            if let Some(change) = &self.call.change {
                change.remove(path, false).await?;
            }
        }
        Ok(())
    }

    /// Returns the value of the field, and the file with the key if there is one; a key that has a URL is downloaded to a file.
    async fn signed_by(&mut self, given: &str, slug: &str) -> Result<(String, Option<RemotePath>), Failure> {
        if let Some(path) = RemotePath::from_absolute(given)
            && self.call.probe.stat(&path, true).await?.is_some_and(|stat| stat.kind == "file")
        {
            return Ok((given.to_owned(), Some(path)));
        }
        if !given.starts_with("http://") && !given.starts_with("https://") {
            return Ok((given.to_owned(), None));
        }
        let bytes = web::page(self.call, given).await?;
        let armored = String::from_utf8_lossy(&bytes).contains("-----BEGIN PGP PUBLIC KEY BLOCK-----");
        let path = key(slug, if armored { "asc" } else { "gpg" })?;
        let folder = path.parent();
        if self.call.probe.stat(&folder, true).await?.is_none()
            && let Some(change) = &self.call.change
        {
            let open = Attributes { mode: Some(0o755), ..Attributes::default() };
            change.mkdir(&folder, &open, true).await?;
        }
        let wanted = Wanted { mode: Some(Mode::Bits(0o644)), ..Wanted::default() };
        self.write(path.clone(), bytes, &wanted).await?;
        Ok((path.to_string(), Some(path)))
    }
}

fn file(folder: &str, name: &str) -> Result<RemotePath, Failure> {
    let path = RemotePath::from_absolute(folder).and_then(|folder| folder.child(name));
    path.ok_or_else(|| Failure::new(Fault::Failed, format!("deb822_repository: `{name}` is not a file name")))
}

fn sources(slug: &str) -> Result<RemotePath, Failure> {
    file("/etc/apt/sources.list.d", &format!("{slug}.sources"))
}

fn key(slug: &str, extension: &str) -> Result<RemotePath, Failure> {
    file("/etc/apt/keyrings", &format!("{slug}.{extension}"))
}

/// Returns the name in lower case with letters, digits and hyphens only.
fn simplified(name: &str) -> String {
    let mut slug = String::new();
    let mut blank = false;
    for c in name.to_lowercase().chars() {
        let is_blank = c == '_' || c.is_whitespace();
        if is_blank && !blank {
            slug.push('-');
        }
        blank = is_blank;
        slug.extend(Some(c).filter(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || *c == '-'));
    }
    slug
}

/// Returns the text of the file. The fields are in the order of the arguments' names.
fn text(args: &Map<String, Value>, signed_by: Option<String>) -> String {
    let mut names: Vec<&String> = args.keys().filter(|name| !ABOUT.contains(&name.as_str())).collect();
    names.sort();
    let mut text = String::new();
    for name in names {
        let word = |value: &Value| value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
        let value = match args.get(name) {
            _ if name == "signed_by" => signed_by.clone().unwrap_or_default(),
            Some(Value::Bool(truth)) => if *truth { "yes" } else { "no" }.to_owned(),
            Some(Value::Array(items)) => items.iter().map(word).collect::<Vec<_>>().join(" "),
            Some(value) => word(value),
            None => continue,
        };
        text.push_str(&field(name));
        if value.contains('\n') {
            text.push_str(":\n");
            for line in value.trim().lines() {
                let line = line.trim();
                text.push_str(&format!("    {}\n", if line.is_empty() { "." } else { line }));
            }
        } else if value.is_empty() {
            text.push_str(":\n");
        } else {
            text.push_str(&format!(": {value}\n"));
        }
    }
    text
}

/// Returns the name of an argument's field: `by_hash` is `By-Hash`.
fn field(name: &str) -> String {
    let capital = |word: &str| {
        let mut letters = word.chars();
        letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect::<String>()
    };
    match name {
        "name" => "X-Repolib-Name".to_owned(),
        "uris" => "URIs".to_owned(),
        _ => name.split('_').map(capital).collect::<Vec<_>>().join("-"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_repository_is_written_as_ansible_does() {
        let args = json!({
            "name": "own repo", "types": ["deb", "deb-src"], "uris": ["https://a.example.com"], "suites": ["stable"],
            "components": ["main"], "by_hash": true, "signed_by": "", "state": "present", "install_python_debian": false,
        });
        let key = "-----BEGIN\n\nabc\n-----END\n".to_owned();
        let expected = "By-Hash: yes\nComponents: main\nX-Repolib-Name: own repo\nSigned-By:\n    -----BEGIN\n    .\n    abc\n    -----END\nSuites: stable\nTypes: deb deb-src\nURIs: https://a.example.com\n";
        assert_eq!(text(args.as_object().unwrap(), Some(key)), expected);
        assert_eq!(simplified("Own  Repo_2.0!"), "own-repo-20");
    }
}
