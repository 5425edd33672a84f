//! `vars_prompt:`: asks the operator for variables before the run.

use std::io::{IsTerminal as _, Write as _, stdin};

use secrecy::ExposeSecret as _;

use super::arguments::Connection;
use super::console::{self, refuse};
use super::exit::Exit;
use super::secret;
use crate::events::Fault;
use crate::inventory::{Entry, Node, NodeValue, ScalarStyle, python};
use crate::playbook::{Playbook, Prompt, Scope, Templates, Variable};
use crate::report::escaped_line;

/// Sets the variables that plays ask for, unless `-e` has them. With `asks`, the operator types them; otherwise they get their defaults.
pub(super) fn answer(
    playbook: &mut Playbook,
    extra: &[Entry],
    connection: &Connection,
    asks: bool,
) -> Result<(), Exit> {
    for play in &mut playbook.plays {
        for prompt in &play.prompts {
            if extra.iter().any(|entry| entry.key == prompt.name) {
                continue;
            }
            let known = Known { vars: &play.directives.vars, extra };
            let value = if asks { value_of(&known.rendered(prompt), connection)? } else { unasked(prompt) };
            let tag = prompt.r#unsafe.then(|| "!unsafe".to_owned());
            let value = Node { tag: value.tag.clone().or(tag), ..value };
            let entry = Entry { key: prompt.name.clone(), key_place: prompt.place.clone(), value };
            play.directives.vars.retain(|known| known.key != entry.key);
            play.directives.vars.push(entry);
        }
    }
    Ok(())
}

/// The variables that a question can use: those of its play, earlier answers, and `-e`.
struct Known<'k> {
    vars: &'k [Entry],
    extra: &'k [Entry],
}

impl Known<'_> {
    /// Returns a question with its templates rendered. Those that need other variables stay as they are.
    fn rendered(&self, prompt: &Prompt) -> Prompt {
        let render = |written: &Option<String>| written.as_ref().map(|text| self.text(prompt, text));
        let is_template = |node: &&Node| node.tag.is_none() && node.as_str().is_some();
        let default = prompt.default.as_ref().filter(is_template).and_then(Node::as_str);
        Prompt {
            prompt: render(&prompt.prompt),
            encrypt: render(&prompt.encrypt),
            salt: render(&prompt.salt),
            default: default.map(|text| text_at(prompt, self.text(prompt, text))).or_else(|| prompt.default.clone()),
            ..prompt.clone()
        }
    }

    fn text(&self, prompt: &Prompt, written: &str) -> String {
        match Templates::new().value(&text_at(prompt, written.to_owned()), self) {
            Ok(serde_json::Value::String(text)) => text,
            Ok(serde_json::Value::Number(number)) => number.to_string(),
            _ => written.to_owned(),
        }
    }
}

impl Scope for Known<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        let entry = self.vars.iter().chain(self.extra).rfind(|entry| entry.key == name)?;
        Some(Variable::Source(entry.value.clone()))
    }

    fn names(&self) -> Vec<String> {
        self.vars.iter().chain(self.extra).map(|entry| entry.key.clone()).collect()
    }
}

fn text_at(prompt: &Prompt, text: String) -> Node {
    Node::new(&prompt.place, NodeValue::String(text, ScalarStyle::Quoted))
}

/// Returns the value for a playbook that is only checked.
fn unasked(prompt: &Prompt) -> Node {
    prompt.default.clone().unwrap_or_else(|| text_at(prompt, String::new()))
}

fn value_of(prompt: &Prompt, connection: &Connection) -> Result<Node, Exit> {
    let typed = if stdin().is_terminal() { typed(prompt)?.map(|text| text_at(prompt, text)) } else { None };
    let node = match typed.or_else(|| prompt.default.clone()) {
        Some(node) => {
            if let Some(text) = node.as_str().filter(|_| prompt.private) {
                connection.vault.vault.hide_text(text);
            }
            // In Ansible, each answer is text.
            if node.as_str().is_some() { node } else { text_at(prompt, python::str(&node)) }
        }
        None => unanswered(prompt, connection)?,
    };
    match &prompt.encrypt {
        Some(kind) => hashed(prompt, kind, &node),
        None => Ok(node),
    }
}

/// Returns the value of a question that has neither a terminal nor a default: the text `None`, as in Ansible.
fn unanswered(prompt: &Prompt, connection: &Connection) -> Result<Node, Exit> {
    let what = format!("{}: the playbook asks for `{}`, but there is no terminal", prompt.place, prompt.name);
    let help = format!("give it with `-e {}=VALUE`, or `-e @FILE` if it is secret", prompt.name);
    // The hash of a word that everybody knows must not become a password.
    if connection.defaults.is_strict || connection.defaults.is_job || prompt.encrypt.is_some() {
        return Err(refuse(Fault::Input, &format!("{what}\n  help: {help}")));
    }
    console::say(&escaped_line(&format!("[WARNING]: {what}, so it is the text `None`; {help}")));
    Ok(text_at(prompt, "None".to_owned()))
}

/// Returns what the operator types; nothing if the default is to be used.
fn typed(prompt: &Prompt) -> Result<Option<String>, Exit> {
    let wrong = |why: String| refuse(Fault::Input, &format!("{}: {why}", prompt.place));
    let default = prompt.default.as_ref().map(|default| format!(" [{}]", python::str(default))).unwrap_or_default();
    let about = prompt.prompt.clone().unwrap_or_else(|| prompt.name.clone());
    loop {
        let first = line(&format!("{about}{default}: "), prompt.private).map_err(wrong)?;
        if !prompt.confirm || line(&format!("confirm {about}{default}: "), prompt.private).map_err(wrong)? == first {
            return Ok(Some(first).filter(|text| !text.is_empty() || prompt.default.is_none()));
        }
        console::say("the two values differ; type both again");
    }
}

/// Reads a line from the terminal, without echo if it is private.
fn line(question: &str, private: bool) -> Result<String, String> {
    if private {
        return secret::asked(question).map(|text| text.expose_secret().to_owned());
    }
    let failed = |error: std::io::Error| format!("cannot ask: {error}");
    let mut terminal = std::fs::OpenOptions::new().write(true).open("/dev/tty").map_err(failed)?;
    terminal.write_all(question.as_bytes()).map_err(failed)?;
    let mut text = String::new();
    stdin().read_line(&mut text).map_err(failed)?;
    Ok(text.trim_end_matches(['\n', '\r']).to_owned())
}

/// The text to hash, as a variable.
struct Text<'t>(&'t Node);

impl Scope for Text<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        (name == "text").then(|| Variable::Source(self.0.clone()))
    }

    fn names(&self) -> Vec<String> {
        vec!["text".to_owned()]
    }
}

/// Returns the hash of a text, as the filter `password_hash` makes it.
fn hashed(prompt: &Prompt, kind: &str, text: &Node) -> Result<Node, Exit> {
    let quoted = |text: &str| format!("'{}'", text.replace('\\', "\\\\").replace('\'', "\\'"));
    let kind = kind.strip_suffix("_crypt").unwrap_or(kind);
    let salt = prompt.salt.as_deref().map(|salt| format!(", salt={}", quoted(salt))).unwrap_or_default();
    let size = prompt.salt_size.map(|size| format!(", salt_size={size}")).unwrap_or_default();
    let template = format!("{{{{ text | password_hash({}{salt}{size}) }}}}", quoted(kind));
    let node = Node::new(&prompt.place, NodeValue::String(template, ScalarStyle::Quoted));
    let value = Templates::new().value(&node, &Text(text));
    let value = value.map_err(|problem| refuse(Fault::Input, &problem.to_string()))?;
    let value = value.as_str().unwrap_or_default().to_owned();
    Ok(Node {
        tag: Some("!unsafe".to_owned()),
        ..Node::new(&prompt.place, NodeValue::String(value, ScalarStyle::Quoted))
    })
}
