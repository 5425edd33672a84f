//! Whole templates that only Ansible's Jinja can render: the built-in engine lacks a tag, a method or a way to call something.
//!
//! An installed ansible-core gets such a template with the variables that it needs, which this frame has rendered. What Ansible refuses as well
//! keeps the message of the built-in engine, which shows the place.

use std::borrow::Cow;
use std::collections::BTreeSet;

use minijinja::value::Value;
use serde_json::{Map, Value as Json};

use super::super::data::{from_json, to_json};
use super::super::failure::{Failure, Sort};
use super::super::fault::{place_in, refused, with_use};
use super::super::omit::{Omit, is_omit};
use super::super::reading::Reading;
use super::super::syntax::tokens::is_one_expression;
use super::Frame;
use crate::ansible::{Ansible, Template, Trouble};
use crate::inventory::{Place, Problem};

/// Why variables could not be rendered, by their names.
type Unrendered = Vec<(String, Failure)>;

impl Frame<'_> {
    /// Renders a template, or evaluates an expression, after the engine has failed with it.
    ///
    /// # Errors
    /// The engine's own failure if there is no ansible-core, or if Ansible can't render it either.
    pub(super) fn handed_over(
        &self,
        reading: &Reading,
        place: &Place,
        is_literal: bool,
        failure: Failure,
    ) -> Result<Value, Failure> {
        if failure.sort != Sort::Beyond {
            return Err(failure);
        }
        let failure = Failure { sort: Sort::Other, ..failure };
        let Some(ansible) = self.scope.ansible().filter(|ansible| ansible.is_there()) else { return Err(failure) };
        let (variables, unrendered) = self.needed(reading)?;
        let folders = self.shelves().iter().map(|folder| folder.to_string_lossy().into_owned()).collect();
        let template = Template {
            text: with_braces(reading),
            is_file: !reading.manner.is_bare && !is_literal,
            escape_backslashes: is_literal,
            trim_blocks: reading.manner.trim_blocks,
            lstrip_blocks: reading.manner.lstrip_blocks,
            folders,
        };
        match ansible.template(&template, &variables) {
            Ok(Some(value)) => Ok(from_json(&value)),
            Ok(None) => Ok(Value::from_object(Omit)),
            Err(Trouble::Undefined(said)) => {
                let name = said.split_once("' is undefined").and_then(|(before, _)| before.rsplit('\'').next());
                let first = name.and_then(|name| Some((name, reading.names().first_uses.get(name)?)));
                let Some((name, first)) = first else { return Err(failure) };
                let place = place_in(&reading.text, place, first);
                Err(match unrendered.into_iter().find(|(own, _)| own == name) {
                    Some((_, failure)) => with_use(failure, &place),
                    None => Failure::new(Sort::Undefined, Problem::new(&place, format!("`{name}` is not defined"))),
                })
            }
            Err(Trouble::Gone(why)) => Err(failure.wanting(&why)),
            Err(_) => Err(failure),
        }
    }

    /// Returns the values of the variables that a template needs, and why others could not be rendered.
    ///
    /// Files that it includes, and lookups, may use any variable.
    fn needed(&self, reading: &Reading) -> Result<(Map<String, Json>, Unrendered), Failure> {
        let named = &reading.names().first_uses;
        let names_files = reading.tree.as_ref().is_ok_and(|tree| !tree.files.is_empty());
        let words = ["lookup", "query", "q", "vars", "include", "import", "extends"];
        let may_ask = names_files || words.iter().any(|word| named.contains_key(*word));
        let others = if may_ask { self.scope.names() } else { Vec::new() };
        let others = others.into_iter().filter(|name| name != "hostvars" && name != "vars");
        let all: BTreeSet<String> = named.keys().cloned().chain(others).collect();
        let (mut variables, mut unrendered) = (self.whereabouts(), Vec::new());
        for name in all {
            // Ansible has its own `vars`.
            let value = if name == "vars" { Ok(None) } else { self.whole(&name) };
            let data = |value: Option<Value>| {
                self.using(|| value.filter(|value| !is_omit(value)).and_then(|value| to_json(&value).ok()))
            };
            match value.and_then(data) {
                Ok(value) => variables.extend(value.map(|value| (name, value))),
                Err(failure) if failure.sort == Sort::Undefined => unrendered.push((name, failure)),
                Err(failure) if named.contains_key(&name) => return Err(failure),
                _ => {}
            }
        }
        Ok((variables, unrendered))
    }
}

/// Returns a text as a template; an expression gets braces.
fn with_braces(Reading { text, manner, .. }: &Reading) -> Cow<'_, str> {
    if manner.is_bare && !is_one_expression(text) {
        Cow::Owned(format!("{{{{ {text} }}}}"))
    } else {
        Cow::Borrowed(text)
    }
}

/// Returns what is wrong with a text that the parser refuses, unless Ansible will render it.
pub(in super::super) fn refusal(reading: &Reading, place: &Place, ansible: &Ansible) -> Option<Failure> {
    let failure = refused(reading.tree.as_ref().err()?, &reading.text, place);
    match ansible.is_there().then(|| ansible.can_parse(&with_braces(reading))) {
        Some(Ok(true)) => None,
        Some(Err(why)) => Some(failure.wanting(&why)),
        _ => Some(failure),
    }
}
