//! `vars_prompt:`: asks the operator for variables before the run.

use std::io::{IsTerminal as _, Write as _, stdin};

use secrecy::ExposeSecret as _;

use super::console::refuse;
use super::exit::Exit;
use super::secret;
use crate::events::Fault;
use crate::inventory::{Entry, Node, NodeValue, ScalarStyle};
use crate::playbook::{Playbook, Prompt, Scope, Templates, Variable};

/// Sets the variables that plays ask for, unless `-e` has them. With `asks`, the operator types them; otherwise they get their defaults.
pub(super) fn answer(playbook: &mut Playbook, extra: &[Entry], asks: bool) -> Result<(), Exit> {
    for play in &mut playbook.plays {
        for prompt in &play.prompts {
            if extra.iter().any(|entry| entry.key == prompt.name) {
                continue;
            }
            let value = value_of(prompt, asks)?;
            let entry = Entry { key: prompt.name.clone(), key_place: prompt.place.clone(), value };
            play.directives.vars.retain(|known| known.key != entry.key);
            play.directives.vars.push(entry);
        }
    }
    Ok(())
}

fn value_of(prompt: &Prompt, asks: bool) -> Result<Node, Exit> {
    let typed = if asks { typed(prompt)? } else { None };
    let tag = prompt.r#unsafe.then(|| "!unsafe".to_owned());
    let node = match (typed, &prompt.default) {
        (Some(text), _) => Node::new(&prompt.place, NodeValue::String(text, ScalarStyle::Quoted)),
        (None, Some(default)) => default.clone(),
        (None, None) => Node::new(&prompt.place, NodeValue::String(String::new(), ScalarStyle::Quoted)),
    };
    let node = Node { tag: tag.or(node.tag.clone()), ..node };
    match &prompt.encrypt {
        Some(kind) if asks => hashed(prompt, kind, &node),
        _ => Ok(node),
    }
}

/// Returns what the operator types; nothing if the default is to be used.
fn typed(prompt: &Prompt) -> Result<Option<String>, Exit> {
    let wrong = |why: String| refuse(Fault::Input, &format!("{}: {why}", prompt.place));
    if !stdin().is_terminal() {
        return match prompt.default {
            Some(_) => Ok(None),
            None => Err(wrong(format!(
                "the playbook asks for `{0}`, but there is no terminal\n  help: give it with `-e {0}=VALUE`, or `-e @FILE` if it is secret",
                prompt.name
            ))),
        };
    }
    let default =
        prompt.default.as_ref().and_then(Node::as_str).map(|default| format!(" [{default}]")).unwrap_or_default();
    let about = prompt.prompt.clone().unwrap_or_else(|| format!("input for {}", prompt.name));
    loop {
        let first = line(&format!("{about}{default}: "), prompt.private).map_err(wrong)?;
        if !prompt.confirm || line(&format!("confirm {about}: "), prompt.private).map_err(wrong)? == first {
            return Ok(Some(first).filter(|text| !text.is_empty() || prompt.default.is_none()));
        }
        super::console::say("the two values differ; type both again");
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
