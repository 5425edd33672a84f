//! The [table](crate::table) row of a module: its names, its arguments, and what it may do where.

use std::path::Path;

use serde_json::{Map, Value};

use crate::Module;
use crate::inventory::{Node, Problem};

/// The type of an argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Text; numbers and bools are converted to text.
    Text,
    /// A bool, or one of Ansible's words for a bool (`yes`, `off`, …).
    Bool,
    /// A whole number, or text with one.
    Int,
    /// A list; text is split at commas, and any other scalar becomes a list with one element.
    List,
    /// A mapping.
    Mapping,
    /// A path, as text.
    Path,
    /// Anything, passed on unchanged.
    Any,
}

/// One argument of a module.
#[derive(Clone, Copy, Debug)]
pub struct Argument {
    /// The argument's name.
    pub name: &'static str,
    /// Other accepted names.
    pub aliases: &'static [&'static str],
    /// The argument's type.
    pub shape: Shape,
    /// Whether the argument is required.
    pub required: bool,
    /// The only allowed values; empty if any value is allowed.
    pub choices: &'static [&'static str],
    /// The default value, as an operator would write it.
    pub default: Option<&'static str>,
    /// A description in one line.
    pub doc: &'static str,
    /// Whether the value must never be shown.
    pub secret: bool,
    /// Why quorate cannot honour the argument: then any value but the default is refused.
    pub refused: Option<&'static str>,
}

impl Argument {
    /// Returns an optional argument of that type.
    #[must_use]
    pub const fn new(name: &'static str, shape: Shape, doc: &'static str) -> Self {
        let (aliases, choices): (&[&str], &[&str]) = (&[], &[]);
        Self { name, aliases, shape, required: false, choices, default: None, doc, secret: false, refused: None }
    }

    /// Makes the argument required.
    #[must_use]
    pub const fn required(mut self) -> Self {
        self.required = true;
        self
    }

    /// Adds other accepted names.
    #[must_use]
    pub const fn aliases(mut self, aliases: &'static [&'static str]) -> Self {
        self.aliases = aliases;
        self
    }

    /// Allows only these values.
    #[must_use]
    pub const fn choices(mut self, choices: &'static [&'static str]) -> Self {
        self.choices = choices;
        self
    }

    /// Sets the default value.
    #[must_use]
    pub const fn default(mut self, value: &'static str) -> Self {
        self.default = Some(value);
        self
    }

    /// Marks the value as secret, so that it is never shown.
    #[must_use]
    pub const fn secret(mut self) -> Self {
        self.secret = true;
        self
    }

    /// Refuses any value but the default, for this reason.
    #[must_use]
    pub const fn refused(mut self, why: &'static str) -> Self {
        self.refused = Some(why);
        self
    }

    /// Whether this is one of the argument's names.
    #[must_use]
    pub fn is_called(&self, name: &str) -> bool {
        self.name == name || self.aliases.contains(&name)
    }
}

/// Joins a module's own arguments with those that it shares with other modules. `N` is their total number; a wrong number does not compile.
#[expect(clippy::indexing_slicing, reason = "evaluated by the compiler, which refuses an index out of bounds")]
pub(crate) const fn joined<const N: usize>(own: &[Argument], shared: &[Argument]) -> [Argument; N] {
    assert!(own.len() + shared.len() == N, "as many arguments as the type says");
    let mut all = [Argument::new("", Shape::Any, ""); N];
    let mut at = 0;
    while at < N {
        all[at] = if at < own.len() { own[at] } else { shared[at - own.len()] };
        at += 1;
    }
    all
}

/// How an argument names a file of the control machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NamedBy {
    /// The argument is the name.
    Value,
    /// The argument is a command line that begins with the name.
    FirstWord,
    /// The argument is a mapping of mappings, which have the name under this key unless they have a `content`.
    Fields(&'static str),
}

/// An argument with files of the control machine that are searched for in the task's role first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoleFile {
    /// The argument.
    pub argument: &'static str,
    /// The role's folder for such files.
    pub folder: &'static str,
    /// How the argument names them.
    pub named_by: NamedBy,
}

impl RoleFile {
    /// Returns the row of an argument that is the name itself.
    #[must_use]
    pub const fn new(argument: &'static str, folder: &'static str) -> Self {
        Self { argument, folder, named_by: NamedBy::Value }
    }

    /// Sets how the argument names the files.
    #[must_use]
    pub const fn named_by(self, named_by: NamedBy) -> Self {
        Self { named_by, ..self }
    }
}

/// Where a module does its work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunsOn {
    /// On the host: a session is opened if necessary.
    Host,
    /// On the control machine: the host is not contacted.
    Control,
}

/// The former name of [`RunsOn`].
#[deprecated(note = "renamed to `RunsOn`")]
pub type Place = RunsOn;

/// The behaviour of a module in a check run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckMode {
    /// The module reports what it would do.
    Predicts,
    /// The module runs as usual, since it changes nothing on hosts.
    Runs,
    /// The module is skipped, for this reason.
    Skipped(&'static str),
}

/// Whether a module may run only in its host's turn: in a rolling play, with the guard's permission and while holding
/// its lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NeedsTurn {
    /// No: every member keeps running.
    Never,
    /// Yes: it stops, restarts or blocks a member, or acts on the cluster as a whole.
    Always,
    /// Yes, unless this argument has this value, which makes the module read-only.
    Unless(&'static str, &'static str),
}

impl NeedsTurn {
    /// Whether the module needs a turn with these arguments; `text` returns the text of an argument. A value that is
    /// not known yet counts as one that needs it.
    pub fn with<'a>(self, text: impl FnOnce(&'static str) -> Option<&'a str>) -> bool {
        match self {
            Self::Never => false,
            Self::Always => true,
            Self::Unless(argument, value) => text(argument) != Some(value),
        }
    }
}

/// Whether a module can be retried from the start after the connection to its host is lost: it finds and completes what the first attempt left
/// half-done, and work that is still running on the host does not harm the new attempt ([`Call::attempt`](crate::Call)).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retry {
    /// No: the action may already have been done, and might be done twice.
    Never,
    /// Yes: the module establishes a state, and sees which part of it exists already.
    Always,
    /// Yes, unless this argument has one of these values: then the action would be repeated, or the result of the first attempt would be lost.
    Unless(&'static str, &'static [&'static str]),
}

impl Retry {
    /// Whether the module can be retried with these arguments.
    #[must_use]
    pub fn with(self, args: &Map<String, Value>) -> bool {
        match self {
            Self::Never => false,
            Self::Always => true,
            Self::Unless(argument, values) => match args.get(argument) {
                Some(Value::String(text)) => !values.contains(&text.as_str()),
                Some(value) => !values.contains(&value.to_string().as_str()),
                None => true,
            },
        }
    }
}

/// The former name of [`Retry`].
#[deprecated(note = "renamed to `Retry`")]
pub type BeginsAnew = Retry;

/// A module's row in the table.
#[derive(Clone, Copy)]
pub struct Row {
    /// The module's name.
    pub name: &'static str,
    /// Other accepted names.
    pub aliases: &'static [&'static str],
    /// A description in one line.
    pub doc: &'static str,
    /// The module's arguments.
    pub arguments: &'static [Argument],
    /// Sets of mutually exclusive arguments; the flag says whether one of them is required.
    pub one_of: &'static [(&'static [&'static str], bool)],
    /// Whether any further argument may be given (`set_fact`).
    pub open: bool,
    /// The `key=value` words in free-form text (`_raw_params`) that are arguments; none if the module takes no
    /// free-form text.
    pub free_form: Option<&'static [&'static str]>,
    /// The return values, each with a description in one line.
    pub returns: &'static [(&'static str, &'static str)],
    /// The variables that the module sets on the host through `ansible_facts`.
    pub facts: &'static [&'static str],
    /// The behaviour in a check run.
    pub check: CheckMode,
    /// Where the module works.
    pub place: RunsOn,
    /// Whether the module runs once for the whole batch (`pause`).
    pub once_per_batch: bool,
    /// Checks the arguments on the control machine: local files must exist.
    ///
    /// Gets the arguments as written and the playbook's folder; must skip values with a template.
    pub preflight_local: Option<fn(&Node, &Path) -> Vec<Problem>>,
    /// The arguments that name files of the control machine, unless `remote_src` is set.
    pub role_files: &'static [RoleFile],
    /// The name of the lock that a run holds on all hosts of a play with this module, if only one run may use it at a
    /// time.
    pub lock: Option<&'static str>,
    /// Whether the module needs its host's turn in a rolling play.
    pub needs_turn: NeedsTurn,
    /// Whether the module can be retried after the connection to its host is lost.
    pub begins_anew: Retry,
    /// The name of the quorum system that the module works on, if any: the module then relies on what the run has learnt of all members, and has the
    /// system's guard.
    pub system: Option<&'static str>,
    /// Whether the next member must not be touched if the module fails: the playbook then can't ignore the failure.
    pub must_succeed: bool,
    /// Whether the module takes a member down, or starts work on it that must finish, so that no time limit may interrupt it.
    pub no_time_limit: bool,
    /// The implementation; none if the engine itself does the work (`meta`).
    pub module: Option<&'static dyn Module>,
}

impl Row {
    /// Returns a row without arguments that works on the host and predicts in a check run; each module's row starts
    /// from it.
    #[must_use]
    pub const fn new(name: &'static str, doc: &'static str) -> Self {
        Self {
            name,
            aliases: &[],
            doc,
            arguments: &[],
            one_of: &[],
            open: false,
            free_form: None,
            returns: &[],
            facts: &[],
            check: CheckMode::Predicts,
            place: RunsOn::Host,
            once_per_batch: false,
            preflight_local: None,
            role_files: &[],
            lock: None,
            needs_turn: NeedsTurn::Never,
            begins_anew: Retry::Never,
            system: None,
            must_succeed: false,
            no_time_limit: false,
            module: None,
        }
    }

    /// Whether the module may change hosts without announcing it: then the start of its task records the intent. A module that works on a quorum
    /// system announces each act itself, with `ActBegins`.
    #[must_use]
    pub fn acts_unannounced(&self) -> bool {
        self.place == RunsOn::Host && self.check != CheckMode::Runs && !self.works_on_a_quorum_system()
    }

    /// Whether the module works on a quorum system and relies on what the run has learnt of all members.
    #[must_use]
    pub fn works_on_a_quorum_system(&self) -> bool {
        self.system.is_some()
    }

    /// Finds an argument by name or alias.
    #[must_use]
    pub fn argument(&self, name: &str) -> Option<&'static Argument> {
        self.arguments.iter().find(|argument| argument.is_called(name))
    }
}
