//! Templates and expressions: strict about undefined names, limited by a budget, and never rendering what hosts returned.
//!
//! Lookups read files and run programs of the control machine, as in Ansible.

mod about;
mod arguments;
mod calls;
mod chance;
mod changing;
mod checks;
mod data;
mod engine;
mod evaluator;
mod facts;
mod failure;
mod fault;
mod filters;
mod frame;
mod layout;
mod lazy;
mod lookups;
mod marker;
mod methods;
mod namespace;
mod native;
mod needs;
mod of_run;
mod omit;
mod output;
mod owned;
mod paper;
mod plugins;
mod python;
mod reading;
mod rendering;
mod scope;
mod secrets;
mod signatures;
mod syntax;
mod unrendered;
mod uses;
mod yaml;

#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;

use minijinja::value::{Value as Raw, ValueKind};
use serde_json::{Map, Value};

#[doc(hidden)]
pub use self::about::About;
pub use self::data::EngineValue;
#[expect(deprecated, reason = "the former name stays")]
pub use self::data::Ready;
use self::data::{Times, to_json_with};
#[doc(hidden)]
pub use self::facts::is_fact;
#[doc(hidden)]
pub use self::facts::{FactUse, GATHERED};
use self::failure::{Failure, Sort};
use self::fault::with_use;
#[doc(hidden)]
pub use self::filters::json_text;
use self::frame::{Beside, Frame};
use self::layout::Layout;
use self::lookups::Call;
#[doc(hidden)]
pub use self::lookups::text_of;
use self::of_run::Shared;
use self::omit::is_omit;
#[doc(hidden)]
pub use self::reading::NamesIn;
use self::scope::OnPaper;
pub use self::scope::{Scope, Variable};
use self::syntax::Manner;
pub use self::syntax::tokens::is_template;
#[doc(hidden)]
pub use self::unrendered::unrendered;
use crate::ansible::Ansible;
use crate::inventory::{Node, NodeValue, Place, Problem, ScalarStyle, Vault, nearest};

use super::Expression;

/// What kind of text holds a template.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextKind {
    /// A value in a playbook or an inventory, where a backslash stands for itself.
    Value,
    /// An expression without braces, as in `when:`.
    Expression,
    /// The text of a template file, where a backslash escapes.
    File,
}

/// Why a lookup failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct LookupError(String);

/// The result of a list of conditions that must all hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The index of the first condition that does not hold; later ones were not evaluated.
    pub unmet: Option<usize>,
    /// The indices of conditions that gave something other than `true` or `false`, such as a list, and what they gave. The truth of
    /// that value counts, as in ansible-core until 2.18; 2.19 refuses it.
    pub loose: Vec<(usize, &'static str)>,
}

impl Verdict {
    /// Returns whether all conditions hold.
    #[must_use]
    pub fn holds(&self) -> bool {
        self.unmet.is_none()
    }
}

/// The template engine: Jinja as in Ansible 2.19, with native types and one budget per template.
#[derive(Debug)]
pub struct Templates {
    shared: Shared,
    ansible: Ansible,
}

impl Default for Templates {
    fn default() -> Self {
        Self::new()
    }
}

impl Templates {
    /// Creates an engine with all filters, tests and functions.
    #[must_use]
    pub fn new() -> Self {
        Self { shared: Shared::default(), ansible: Ansible::default() }
    }

    /// Sets the vault that decrypts the values of [`Templates::value`].
    #[must_use]
    pub fn with_vault(mut self, vault: Vault) -> Self {
        self.shared.vault = vault;
        self
    }

    /// Sets Ansible's setting `jinja2_extensions`. The tags `do`, `break` and `continue` work without it, with a warning.
    #[must_use]
    pub fn with_extensions(mut self, extensions: &str) -> Self {
        extensions.clone_into(&mut self.shared.extensions);
        self
    }

    /// Sets the ansible-core that has what quorate does not have.
    #[must_use]
    pub fn with_ansible(mut self, ansible: Ansible) -> Self {
        self.ansible = ansible;
        self
    }

    /// Returns the ansible-core that has what quorate does not have.
    #[must_use]
    pub fn ansible(&self) -> &Ansible {
        &self.ansible
    }

    /// Returns the vault, for files that a task reads.
    #[must_use]
    pub fn vault(&self) -> &Vault {
        &self.shared.vault
    }

    /// Removes and returns the warnings of lookups that name no value, which `no_log` need not hide.
    #[doc(hidden)]
    pub fn take_cautions(&self) -> Vec<String> {
        self.shared.take_cautions()
    }

    /// Removes and returns the warnings that templates and lookups have noted.
    #[doc(hidden)]
    pub fn take_warnings(&self) -> Vec<String> {
        self.shared.take_warnings()
    }

    fn frame<'f>(&'f self, scope: &'f dyn Scope) -> Frame<'f> {
        Frame::new(scope).sharing(&self.shared)
    }

    /// Returns whether all expressions hold; evaluates them in order, up to the first that does not.
    ///
    /// # Errors
    /// An undefined name, a fault in the expression, or an exhausted budget.
    pub fn holds(&self, conditions: &[Expression], scope: &dyn Scope) -> Result<bool, Problem> {
        self.judge(conditions, scope).map(|verdict| verdict.holds())
    }

    /// Evaluates conditions like [`Templates::holds`], and returns which one does not hold and which ones gave no bool.
    ///
    /// A bool counts as it is. Text that is one of the words of Ansible's `bool` filter counts as that filter reads it (`no`,
    /// `off`, `false`, `n`, `f` and `0` do not hold); empty text does not hold, and all other text holds. Text is never evaluated
    /// again. For anything else its truth counts: 0, an empty list, an empty mapping and null do not hold.
    ///
    /// # Errors
    /// Those of [`Templates::holds`], and a text that says "no" as a part of a condition, as in `not x`: Jinja would take it for true.
    pub fn judge(&self, conditions: &[Expression], scope: &dyn Scope) -> Result<Verdict, Problem> {
        let frame = self.frame(scope);
        let mut verdict = Verdict { unmet: None, loose: Vec::new() };
        for (index, condition) in conditions.iter().enumerate() {
            no_false_text(&frame, condition)?;
            let value = expression(&frame, condition).map_err(problem)?;
            if let Some(kind) = loose_kind(&value) {
                verdict.loose.push((index, kind));
            }
            let holds = match value.as_str() {
                Some(text) => crate::inventory::truth(text).unwrap_or(!text.is_empty()),
                None => frame.using(|| value.is_true()).map_err(problem)?,
            };
            if !holds {
                verdict.unmet = Some(index);
                break;
            }
        }
        Ok(verdict)
    }

    /// Returns the value of an expression without braces, as in `until:`.
    ///
    /// # Errors
    /// Those of [`Templates::holds`].
    pub fn evaluate(&self, expression: &Expression, scope: &dyn Scope) -> Result<Value, Problem> {
        let frame = self.frame(scope);
        let value = self::expression(&frame, expression).map_err(problem)?;
        json(&frame, &value, &expression.place, Times::Printed)
    }

    /// Returns the value of a node with all its templates rendered, including those in keys of mappings.
    ///
    /// A text whose templates output exactly one value gives that value in its own type, and one that outputs nothing gives null. Anything
    /// tagged `!unsafe` is left as it is. An entry of a mapping or a list whose value is `omit` is left out; a node that is `omit` itself
    /// gives null.
    ///
    /// # Errors
    /// Those of [`Templates::holds`].
    pub fn value(&self, node: &Node, scope: &dyn Scope) -> Result<Value, Problem> {
        self.data(node, scope, Times::Printed)
    }

    /// Returns the arguments of a module like [`Templates::value`]. A date with a time is written as ISO 8601 has it.
    ///
    /// # Errors
    /// Those of [`Templates::holds`].
    #[doc(hidden)]
    pub fn arguments(&self, node: &Node, scope: &dyn Scope) -> Result<Value, Problem> {
        self.data(node, scope, Times::Iso)
    }

    /// Returns the value of a node like [`Templates::value`], without the items and entries that need an undefined variable.
    ///
    /// # Errors
    /// Those of [`Templates::holds`].
    #[doc(hidden)]
    pub fn defined_parts(&self, node: &Node, scope: &dyn Scope) -> Result<Value, Problem> {
        let frame = self.frame(scope);
        let value = frame.without_undefined(&self.shared.vault.opened(node)).map_err(problem)?;
        json(&frame, &value, &node.place, Times::Printed)
    }

    fn data(&self, node: &Node, scope: &dyn Scope, times: Times) -> Result<Value, Problem> {
        let frame = self.frame(scope);
        let node = self.shared.vault.opened(node);
        let value = frame.node(&node).map_err(problem)?;
        json(&frame, &value, &node.place, times)
    }

    /// Converts a variable to data. Unlike [`EngineValue::to_data`], this fills `hostvars`.
    #[doc(hidden)]
    #[must_use]
    pub fn to_data(&self, value: &EngineValue, scope: &dyn Scope) -> Value {
        self.frame(scope).using(|| value.to_data()).unwrap_or_default()
    }

    /// Renders the templates in a text; the result is always text.
    ///
    /// A backslash in a text literal stands for itself, as in all values of a playbook (`escape_backslashes` of ansible-core), but
    /// unlike in conditions and template files.
    ///
    /// # Errors
    /// Those of [`Templates::holds`].
    pub fn text(&self, text: &str, place: &Place, scope: &dyn Scope) -> Result<String, Problem> {
        filled_text(&self.frame(scope), text, place, true)
    }

    /// Renders the text of a template file; `place` is the whole file.
    ///
    /// A first line such as `#jinja2: trim_blocks: False, lstrip_blocks: True` sets how white space around blocks is treated. That
    /// line is dropped.
    ///
    /// # Errors
    /// Those of [`Templates::holds`], and an unknown option in the first line.
    pub fn file(&self, text: &str, place: &Place, scope: &dyn Scope) -> Result<String, Problem> {
        let (layout, body) = Layout::from_header(text).map_err(|what| Problem::new(place, what))?;
        let beside = place.source.name.parent().map(|folder| Beside::Last(folder.to_path_buf()));
        // Ansible does not even change the line ends of such a file.
        if body.len() == text.len() && !is_template(text) {
            return Ok(text.to_owned());
        }
        filled_text(&self.frame(scope).beside(beside).laid_out(&layout), &layout.usual(body), place, false)
    }

    /// Looks something up, as `lookup` in templates and the loops `with_NAME` do.
    ///
    /// The terms and options are final values, without templates. For the loop `with_first_found`, the option `_subdir` names the folder in which
    /// roles keep such files: `templates`, `vars`, or else `files`.
    ///
    /// # Errors
    /// An unknown lookup, wrong terms, or a failure of the lookup itself.
    pub fn lookup(
        &self,
        name: &str,
        terms: &[Value],
        options: &Map<String, Value>,
        scope: &dyn Scope,
    ) -> Result<Vec<Value>, LookupError> {
        let frame = self.frame(scope);
        let call = Call { terms, options, around: &frame };
        let found = frame.using(|| lookups::run(name, &call)).map_err(|failure| LookupError(failure.to_string()))?;
        found.map_err(|trouble| LookupError(trouble.to_string()))
    }

    /// Returns whether there is a lookup with that name, or the nearest one: "did you mean".
    ///
    /// # Errors
    /// The nearest name, if any.
    pub fn has_lookup(name: &str) -> Result<(), Option<&'static str>> {
        let short = lookups::short(name);
        let known = lookups::NAMES.contains(&short);
        if known { Ok(()) } else { Err(nearest(short, lookups::NAMES.iter().copied())) }
    }

    /// Checks that the text of a template file is well formed, before there are any variables.
    ///
    /// # Errors
    /// A syntax error, or an unknown option in the first line.
    pub fn check_file(&self, text: &str, place: &Place) -> Result<(), Problem> {
        let (layout, body) = Layout::from_header(text).map_err(|what| Problem::new(place, what))?;
        let reading = reading::read_as(&layout.usual(body), layout.manner());
        frame::handover::refusal(&reading, place, &self.ansible).map(problem).map_or(Ok(()), Err)
    }

    /// Returns the text of a template file with Jinja's own delimiters, if its first line sets others, for the checks before the run.
    ///
    /// # Errors
    /// An unknown option in the first line.
    pub fn usual_delimiters(text: &str) -> Result<Cow<'_, str>, String> {
        Layout::usual_file(text)
    }

    /// Returns a template file with these options in its first line. Those that it sets itself take precedence.
    #[doc(hidden)]
    #[must_use]
    pub fn with_options(options: &str, text: &str) -> String {
        Layout::with_options(options, text)
    }

    /// The former form of [`Templates::faults_in`]: `bare` means an expression, and `file` a template file.
    #[must_use]
    #[deprecated(note = "use `faults_in`")]
    pub fn faults(&self, text: &str, place: &Place, bare: bool, file: bool) -> Vec<Problem> {
        let kind = match (bare, file) {
            (true, _) => TextKind::Expression,
            (false, true) => TextKind::File,
            (false, false) => TextKind::Value,
        };
        self.faults_in(text, place, kind)
    }

    /// Returns what is wrong with a template or an expression, whatever its variables are.
    ///
    /// That is its syntax, filters, tests and lookups that do not exist, and, if it uses no variables, anything that fails when it
    /// is rendered.
    #[must_use]
    pub fn faults_in(&self, text: &str, place: &Place, kind: TextKind) -> Vec<Problem> {
        let reading = reading::read(text, kind == TextKind::Expression);
        let [of_playbook, of_file] = &reading.is_sound;
        let is_sound = if kind == TextKind::File { of_file } else { of_playbook };
        if is_sound.get().is_some() {
            return Vec::new();
        }
        let faults = self.all_faults(text, place, kind);
        // What an installed ansible-core has may be missing for the next playbook.
        if faults.is_empty() && plugins::foreign(reading.names()).next().is_none() && reading.tree.is_ok() {
            is_sound.get_or_init(|| ());
        }
        faults
    }

    fn all_faults(&self, text: &str, place: &Place, kind: TextKind) -> Vec<Problem> {
        if kind == TextKind::Value && text.starts_with(layout::HEADER) {
            return self.check_file(text, place).err().into_iter().collect();
        }
        let bare = kind == TextKind::Expression;
        let reading =
            reading::read_as(text, Manner { is_bare: bare, is_literal: kind == TextKind::Value, ..Manner::FILE });
        let faults = paper::faults(&reading, place, &self.ansible);
        // Nothing is read or run before the run, and files may appear later.
        let depends = reading.looks_outside();
        let names = reading.names();
        let open = || !names.undeclared.is_empty() || !names.guarded.is_empty();
        if !faults.is_empty() || depends || open() {
            return faults;
        }
        let scope = OnPaper(&self.ansible);
        let frame = Frame::new(&scope);
        let failure = match kind {
            TextKind::Expression => {
                expression(&frame, &Expression { place: place.clone(), text: text.to_owned() }).err()
            }
            TextKind::File => {
                Layout::from_header(text).ok().and_then(|(_, body)| frame.filled(body, place, false).err())
            }
            TextKind::Value => {
                let value = NodeValue::String(text.to_owned(), ScalarStyle::Quoted);
                frame.node(&Node::new(place, value)).err()
            }
        };
        failure.map(problem).into_iter().collect()
    }

    /// Reports a value that can't be rendered, whatever the variables are, because something in it can't be decrypted.
    #[must_use]
    pub fn unreadable(&self, node: &Node) -> Option<Problem> {
        self.shared.vault.locked(node)
    }

    /// Returns the place where a name is first used in the text at `place`.
    #[must_use]
    pub fn place_of(&self, name: &str, text: &str, place: &Place, bare: bool) -> Place {
        let first = Self::names_in(text, bare).first_uses.get(name).cloned();
        first.map_or_else(|| place.clone(), |part| Self::place_in(text, place, &part))
    }

    /// Returns the place of a part of the text at `place`.
    #[doc(hidden)]
    pub fn place_in(text: &str, place: &Place, part: &Range<usize>) -> Place {
        fault::place_in(text, place, part)
    }

    /// Returns the names that a template, or with `bare` an expression without braces, uses and guards.
    #[doc(hidden)]
    pub fn names_in(text: &str, bare: bool) -> NamesIn {
        NamesIn(reading::read(text, bare))
    }

    /// Returns the names that a template, or with `bare` an expression without braces, uses but does not set or guard.
    ///
    /// A guard is a `default` or an `is defined` anywhere in the template. A template with a syntax error gives no names; rendering
    /// reports that error.
    #[must_use]
    pub fn undeclared(&self, text: &str, bare: bool) -> BTreeSet<String> {
        Self::names_in(text, bare).undeclared.clone()
    }

    /// Returns the names that a template, or with `bare` an expression, guards by `default` or `is defined`.
    ///
    /// Other conditions in the same list may then use these names freely.
    #[must_use]
    pub fn guarded(&self, text: &str, bare: bool) -> BTreeSet<String> {
        Self::names_in(text, bare).guarded.clone()
    }
}

fn expression(frame: &Frame<'_>, Expression { text, place }: &Expression) -> Result<Raw, Failure> {
    if text.trim().is_empty() {
        return Err(Failure::new(Sort::Other, Problem::new(place, "the expression is empty")));
    }
    frame.expression(text, place)
}

/// Refuses a text that says "no", such as the one from `-e maint=false`, where Jinja would take it for true.
fn no_false_text(frame: &Frame<'_>, Expression { text, place }: &Expression) -> Result<(), Problem> {
    for (name, span) in &reading::read(text, true).names().by_truth {
        let value = evaluator::Surroundings::variable(frame, name);
        let Some(said) = value.as_ref().and_then(Raw::as_str).filter(|said| !said.is_empty()) else { continue };
        if crate::inventory::truth(said) == Some(false) {
            let message =
                format!("`{name}` is the text `{said}`, which counts as true in a condition: write `{name} | bool`");
            return Err(Problem::new(&fault::place_in(text, place, span), message));
        }
    }
    Ok(())
}

/// Names the type of a value that is not a bool.
fn loose_kind(value: &Raw) -> Option<&'static str> {
    match value.kind() {
        ValueKind::Bool => None,
        ValueKind::String => Some("text"),
        ValueKind::Number => Some("a number"),
        ValueKind::None => Some("null"),
        ValueKind::Map => Some("a mapping"),
        _ => Some("a list"),
    }
}

fn filled_text(frame: &Frame<'_>, text: &str, place: &Place, literal: bool) -> Result<String, Problem> {
    frame.filled(text, place, literal).and_then(|value| frame.as_text(&value, place)).map_err(problem)
}

/// Converts the value of a template to data.
fn json(frame: &Frame<'_>, value: &Raw, place: &Place, times: Times) -> Result<Value, Problem> {
    if is_omit(value) {
        return Ok(Value::Null);
    }
    let data = frame.using(|| to_json_with(value, times)).map_err(|failure| problem(with_use(failure, place)))?;
    data.map_err(|error| Problem::new(place, error.detail().unwrap_or("part of the value is undefined")))
}

fn problem(failure: Failure) -> Problem {
    *failure.problem
}
