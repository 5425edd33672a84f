//! Replacements for options that a release no longer accepts. This module does not know which files set them, or in which form.

use super::since;
use std::collections::{BTreeMap, BTreeSet};

use semver::Version;

use super::command_line::{is_true, variable_of_option};
use super::config_file::{Key, Reshape, Shape, reshapes};
use super::flags::{Flags, demands_more};
use super::rules::{Gone, Rules};

pub use fault::RewriteFault;

mod fault;

/// The option for feature gates, such as `Name=true,Other=false` (etcd v3.6.16 pkg/featuregate, read 2026-11-27).
pub(super) const GATES: &str = "feature-gates";

/// How an option is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum By {
    /// On the command line.
    Flag,
    /// By an environment variable.
    Variable,
    /// By a key in a configuration file.
    Key,
}

/// One place where an option is set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Said {
    /// The option's name, without dashes.
    pub name: String,
    /// The option's value, as etcd reads it.
    pub value: String,
    /// How the option is set.
    pub by: By,
    /// The variables that a flag's value contains.
    pub uses: Vec<String>,
    /// How a key's value is written.
    pub shape: Shape,
}

impl Said {
    fn key(&self) -> Key {
        Key { name: self.name.clone(), value: self.value.clone(), shape: self.shape }
    }
}

/// What replaces one setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Becomes {
    /// Nothing: the setting is removed.
    Nothing,
    /// Another option, or the same one with another value; for a key, the value is in YAML form.
    Other {
        /// The option's name.
        name: String,
        /// The option's value; `None` keeps the current value as it is written.
        value: Option<String>,
        /// An additional option.
        also: Option<(String, String)>,
    },
    /// The setting stays, with this text appended to its value.
    Longer(String),
}

/// The changes to all settings of a member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rewrite {
    /// The replacement of each setting, by its index; all other settings stay as they are.
    pub becomes: BTreeMap<usize, Becomes>,
    /// The problems that only the operator can solve.
    pub faults: Vec<RewriteFault>,
    /// The keys in the configuration file that the release silently ignores (etcd v3.0.17 to v3.7.3 embed/config.go, read 2026-11-27: the file
    /// is not decoded strictly).
    pub dropped: Vec<String>,
    /// The keys to add to the configuration file.
    pub added: Vec<(String, String)>,
}

/// Whether any of the options may have to be rewritten for a version.
#[must_use]
pub fn touches(flags: &Flags, rules: &Rules, target: &Version) -> bool {
    let gone = |name: &str| {
        let rejected = flags.get(name).is_some_and(|value| rules.rejected(name, value, target).is_some());
        let twice = since::ONE_SOURCE_AN_OPTION.holds(target) && flags.is_spoken(name) && flags.is_variable(name);
        rules.gone(name, target).is_some() || rejected || twice
    };
    flags.names().any(gone) || !flags.reshapes(target).is_empty() || !flags.by_both_names(rules, target).is_empty()
}

/// Whether `target` requires changes to the options of a member that runs `from`, including options that are stricter from `target` on.
#[must_use]
pub fn touches_from(flags: &Flags, rules: &Rules, from: Option<&Version>, target: &Version) -> bool {
    touches(flags, rules, target) || from.is_some_and(|from| !flags.shuts_out(rules, from, target).is_empty())
}

/// Returns the changes to the settings that a version requires.
#[must_use]
pub fn rewrite(said: &[Said], rules: &Rules, target: &Version) -> Rewrite {
    rewrite_from(said, rules, None, target)
}

/// Returns the changes that `target` requires of a member that runs `from`. Options that are stricter from `target` on are removed.
#[must_use]
pub fn rewrite_from(said: &[Said], rules: &Rules, from: Option<&Version>, target: &Version) -> Rewrite {
    let mut plan = Plan { said, target, out: Rewrite::default() };
    if since::ONE_SOURCE_AN_OPTION.holds(target) {
        plan.once();
    }
    plan.reshaped();
    let mut gates = Vec::new();
    for (which, option) in said.iter().enumerate() {
        if plan.out.becomes.contains_key(&which) {
            continue;
        }
        let stricter = from.and_then(|from| rules.stricter(&option.name, from, target));
        if stricter.is_some_and(|row| demands_more(row, &option.value, |name| plan.value(name))) {
            plan.out.becomes.insert(which, Becomes::Nothing);
            continue;
        }
        match rules.gone(&option.name, target) {
            Some(Gone { gate: Some(gate), .. }) => gates.push((which, gate.as_str())),
            Some(gone) => plan.gone(which, option, gone),
            None => {
                if let Some(row) = rules.rejected(&option.name, &option.value, target) {
                    let (name, value) = (option.name.clone(), Some(row.becomes.clone()));
                    plan.out.becomes.insert(which, Becomes::Other { name, value, also: None });
                } else if let Some(row) = rules.renamed(&option.name, target) {
                    plan.renamed(which, option, row);
                }
            }
        }
    }
    plan.gates(&gates);
    plan.not_used();
    plan.out
}

struct Plan<'a> {
    said: &'a [Said],
    target: &'a Version,
    out: Rewrite,
}

/// Whether two values mean the same.
fn same(a: &str, b: &str) -> bool {
    a == b || (is_true(a) && is_true(b))
}

fn pair(text: &str) -> (String, String) {
    let (name, value) = text.split_once('=').unwrap_or((text, "true"));
    (name.to_owned(), value.to_owned())
}

impl<'a> Plan<'a> {
    /// Returns the effective value of an option: from the last flag, else from the last variable or key.
    fn value(&self, name: &str) -> Option<&'a str> {
        let of = |by: By| self.said.iter().rfind(|said| said.name == name && said.by == by);
        of(By::Flag).or_else(|| of(By::Variable)).or_else(|| of(By::Key)).map(|said| said.value.as_str())
    }

    /// Applies the changes that a version requires in the configuration file.
    fn reshaped(&mut self) {
        let of_file = |said: &&Said| said.by == By::Key;
        let keys: Vec<Key> = self.said.iter().filter(of_file).map(Said::key).collect();
        if keys.is_empty() {
            return;
        }
        for reshape in reshapes(&keys, self.target) {
            let which = self.said.iter().position(|said| said.by == By::Key && said.name == reshape.subject());
            let becomes = match (which.and_then(|which| self.said.get(which)), &reshape) {
                (Some(said), Reshape::Quoted(name)) => {
                    Becomes::Other { name: (*name).to_owned(), value: Some(format!("\"{}\"", said.value)), also: None }
                }
                (Some(said), Reshape::Listed(_, new)) => {
                    match self.other(said, (*new).to_owned(), said.value.clone(), true, None) {
                        Becomes::Other { name, also, .. } => {
                            Becomes::Other { name, value: Some(format!("[{}]", said.value)), also }
                        }
                        becomes => becomes,
                    }
                }
                (_, Reshape::Added(name, value)) => {
                    self.out.added.push(((*name).to_owned(), (*value).to_owned()));
                    continue;
                }
                (None, _) => continue,
            };
            self.out.becomes.extend(which.map(|which| (which, becomes)));
        }
    }

    fn is_used(&self, variable: &str) -> bool {
        self.said.iter().any(|said| said.uses.iter().any(|used| used == variable))
    }

    /// Removes one of a flag and a variable for the same option: the flag if the command line uses the variable, else the variable.
    fn once(&mut self) {
        let by = |by: By| self.said.iter().filter(move |said| said.by == by).map(|said| said.name.as_str());
        let flags: BTreeSet<&str> = by(By::Flag).collect();
        for name in by(By::Variable).filter(|name| flags.contains(name)).collect::<BTreeSet<_>>() {
            let last = |by: By| self.said.iter().rfind(|said| said.name == name && said.by == by);
            let (Some(flag), Some(variable)) = (last(By::Flag), last(By::Variable)) else { continue };
            let set = variable_of_option(name);
            let goes = if self.is_used(&set) { By::Flag } else { By::Variable };
            if !same(&flag.value, &variable.value) {
                self.out.faults.push(RewriteFault::Twice {
                    name: name.to_owned(),
                    flag: flag.value.clone(),
                    variable: set,
                    value: variable.value.clone(),
                });
            }
            for (which, said) in self.said.iter().enumerate() {
                if said.name == name && said.by == goes {
                    self.out.becomes.insert(which, Becomes::Nothing);
                }
            }
        }
    }

    /// Removes the old name of an option that is set under both names, if the values are the same.
    fn renamed(&mut self, which: usize, option: &Said, row: &Gone) {
        let new = row.becomes.as_deref().unwrap_or(GATES);
        let Some(found) = self.value(new).filter(|found| row.gate.as_ref().is_none_or(|gate| found.contains(gate)))
        else {
            return;
        };
        let gate =
            |gate: &String| found.split(',').filter_map(|one| one.split_once('=')).find(|(name, _)| name == gate);
        let says_same = match &row.gate {
            Some(name) => gate(name).is_some_and(|(_, on)| is_true(on) == is_true(&option.value)),
            None => same(found, &option.value),
        };
        if says_same || option.value.is_empty() {
            self.out.becomes.insert(which, Becomes::Nothing);
            return;
        }
        self.out.faults.push(RewriteFault::BothNames {
            name: option.name.clone(),
            value: option.value.clone(),
            new: new.to_owned(),
            found: found.to_owned(),
            target: self.target.clone(),
        });
    }

    fn gone(&mut self, which: usize, option: &Said, gone: &Gone) {
        let becomes = match (&gone.becomes, &gone.where_true) {
            (Some(new), _) if !option.value.is_empty() => {
                self.other(option, new.clone(), option.value.clone(), true, gone.also.as_deref())
            }
            (None, Some(said)) if is_true(&option.value) => {
                let (name, value) = pair(said);
                self.other(option, name, value, false, None)
            }
            (None, None) if gone.decide && option.by != By::Key => {
                let (name, target) = (option.name.clone(), self.target.clone());
                let why = gone.why.clone().unwrap_or_default();
                self.out.faults.push(RewriteFault::Decide { name, target, why });
                return;
            }
            _ if option.by == By::Key => {
                self.out.dropped.push(option.name.clone());
                return;
            }
            _ => Becomes::Nothing,
        };
        self.out.becomes.insert(which, becomes);
    }

    /// Returns the replacement of an option by another one, which may already be set, with an additional option if there is one.
    fn other(&mut self, option: &Said, name: String, value: String, kept: bool, also: Option<&str>) -> Becomes {
        let also = also.map(pair).filter(|(name, value)| !self.check_present(option, name, value));
        if self.check_present(option, &name, &value) {
            return match also {
                Some((name, value)) => Becomes::Other { name, value: Some(value), also: None },
                None => Becomes::Nothing,
            };
        }
        Becomes::Other { name, value: Some(value).filter(|_| !kept), also }
    }

    /// Returns whether the option is already set, and adds a fault if it has another value.
    fn check_present(&mut self, option: &Said, new: &str, value: &str) -> bool {
        let Some(found) = self.value(new) else { return false };
        if !same(found, value) {
            self.out.faults.push(RewriteFault::Both {
                name: option.name.clone(),
                target: self.target.clone(),
                new: new.to_owned(),
                value: value.to_owned(),
                found: found.to_owned(),
            });
        }
        true
    }

    /// Moves all gates into the one option that holds them: the existing `feature-gates`, else the place of the first old option.
    fn gates(&mut self, gates: &[(usize, &str)]) {
        let mut all: BTreeMap<&str, (&Said, bool)> = BTreeMap::new();
        for by in [By::Key, By::Variable, By::Flag] {
            for (which, gate) in gates {
                if let Some(option) = self.said.get(*which).filter(|said| said.by == by && !said.value.is_empty()) {
                    all.insert(gate, (option, is_true(&option.value)));
                }
                self.out.becomes.insert(*which, Becomes::Nothing);
            }
        }
        let before = self.value(GATES).unwrap_or_default().to_owned();
        let known: BTreeMap<&str, &str> = before.split(',').filter_map(|gate| gate.split_once('=')).collect();
        let mut new = Vec::new();
        for (gate, (option, on)) in all {
            match known.get(gate) {
                Some(found) if is_true(found) == on => {}
                Some(found) => {
                    let (name, target) = (option.name.clone(), self.target.clone());
                    let (value, found) = (format!("{gate}={on}"), format!("{gate}={found}"));
                    self.out.faults.push(RewriteFault::Both { name, target, new: GATES.to_owned(), value, found });
                }
                None => new.push(format!("{gate}={on}")),
            }
        }
        if new.is_empty() {
            return;
        }
        let new = new.join(",");
        let last = |by: By| self.said.iter().rposition(|said| said.name == GATES && said.by == by);
        if let Some(which) = last(By::Flag).or_else(|| last(By::Variable)).or_else(|| last(By::Key)) {
            let comma = if before.is_empty() { "" } else { "," };
            self.out.becomes.insert(which, Becomes::Longer(format!("{comma}{new}")));
            return;
        }
        let by = |by: By| {
            let mut all = gates.iter().map(|(which, _)| *which);
            all.find(|which| self.said.get(*which).is_some_and(|said| said.by == by && !said.value.is_empty()))
        };
        if let Some(which) = by(By::Flag).or_else(|| by(By::Variable)).or_else(|| by(By::Key)) {
            self.out.becomes.insert(which, Becomes::Other { name: GATES.to_owned(), value: Some(new), also: None });
        }
    }

    /// Adds a fault for each removed variable that the command line uses.
    fn not_used(&mut self) {
        for (which, becomes) in &self.out.becomes {
            let Some(said) = self.said.get(*which).filter(|said| said.by == By::Variable) else { continue };
            if matches!(becomes, Becomes::Longer(_)) {
                continue;
            }
            let variable = variable_of_option(&said.name);
            let mut flags = self.said.iter().enumerate().filter(|(flag, said)| {
                said.uses.contains(&variable) && self.out.becomes.get(flag) != Some(&Becomes::Nothing)
            });
            if let Some((_, flag)) = flags.next() {
                let (target, name) = (self.target.clone(), flag.name.clone());
                self.out.faults.push(RewriteFault::Used { variable, target, name });
            }
        }
    }
}

#[cfg(test)]
mod tests;
