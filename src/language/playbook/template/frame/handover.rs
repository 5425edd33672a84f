//! Whole templates that only Ansible's Jinja can render: the built-in engine lacks a tag, a method or a way to call something.
//!
//! An installed ansible-core gets such a template with the variables that it needs, which this frame has rendered. What Ansible refuses as well
//! keeps the message of the built-in engine, which shows the place.

use std::borrow::Cow;
use std::collections::BTreeSet;

use minijinja::value::Value;
use serde_json::{Map, Value as Json};

use super::super::data::{Omit, from_json, is_omit, to_json};
use super::super::failure::{Failure, Sort};
use super::super::fault::{Circumstances, Spot, undefined};
use super::super::reading::Reading;
use super::{Frame, Named};
use crate::ansible::{Ansible, Template, Trouble};

impl Frame<'_> {
    /// Renders a template, or evaluates an expression, after the engine has failed with it.
    ///
    /// # Errors
    /// The engine's own failure if there is no ansible-core, or if Ansible can't render it either.
    pub(super) fn handed_over(
        &self,
        text: &str,
        reading: &Reading,
        spot: Spot<'_>,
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
            text: if reading.is_bare() { Cow::Owned(format!("{{{{ {text} }}}}")) } else { Cow::Borrowed(text) },
            is_file: !reading.is_bare() && !spot.literal,
            escape_backslashes: spot.literal,
            trim_blocks: self.blocks.0,
            lstrip_blocks: self.blocks.1,
            folders,
        };
        match ansible.template(&template, &variables) {
            Ok(Some(value)) => Ok(from_json(&value)),
            Ok(None) => Ok(Value::from_object(Omit)),
            Err(Trouble::Undefined(said)) => {
                let name = said.split_once("' is undefined").and_then(|(before, _)| before.rsplit('\'').next());
                let first = name.and_then(|name| Some((name, reading.names_used().first_uses.get(name)?)));
                let Some((name, first)) = first else { return Err(failure) };
                let seen = Circumstances { unrendered: &unrendered, ..Circumstances::none(self.scope) };
                Err(undefined(name, &spot.place(first.clone()), &seen))
            }
            Err(Trouble::Gone(why)) => Err(failure.wanting(&why)),
            Err(_) => Err(failure),
        }
    }

    /// Returns the values of the variables that a template needs, and why others could not be rendered.
    ///
    /// Files that it includes, and lookups, may use any variable.
    fn needed(&self, reading: &Reading) -> Result<(Map<String, Json>, Named<Failure>), Failure> {
        let others = if reading.may_ask { self.scope.names() } else { Vec::new() };
        let others = others.into_iter().filter(|name| name != "hostvars" && name != "vars");
        let all: BTreeSet<String> = reading.names.iter().cloned().chain(others).collect();
        let (mut variables, mut unrendered) = (self.whereabouts(), Vec::new());
        for name in all {
            // Ansible has its own `vars`.
            match if name == "vars" { Ok(None) } else { self.whole(&name) } {
                Ok(Some(value)) if !is_omit(&value) => {
                    variables.extend(self.using(|| to_json(&value))?.ok().map(|value| (name, value)));
                }
                Err(failure) if failure.sort == Sort::Undefined => unrendered.push((name, failure)),
                Err(failure) if reading.names.contains(&name) => return Err(failure),
                _ => {}
            }
        }
        Ok((variables, unrendered))
    }
}

/// Returns what is wrong with a template that the engine refuses, or nothing if Ansible will render it.
pub(in super::super) fn refusal(text: &str, failure: Failure, ansible: Option<&Ansible>) -> Option<Failure> {
    let Some(ansible) = ansible.filter(|ansible| failure.sort == Sort::Beyond && ansible.is_there()) else {
        return Some(failure);
    };
    match ansible.can_parse(text) {
        Ok(true) => None,
        Ok(false) => Some(failure),
        Err(why) => Some(failure.wanting(&why)),
    }
}
