//! `setup`: gathers facts about a host. One shell script reads everything in one question (`facts.sh`), and the facts are made here, so the host needs no
//! Python.
//!
//! Differs from Ansible: the offloads and time stamps of interfaces, and the facts of facter and ohai, are not gathered.

mod disks;
mod distribution;
mod hardware;
mod managers;
mod modules;
mod mounts;
mod network;
mod own_facts;
mod platform;
mod security;
mod subset;
mod system_files;
mod texts;
mod virtualization;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use serde_json::{Map, Value};

use crate::events::Fault;
use crate::inventory::{Node, Problem, matches};
use crate::remote::RunOptions;
use crate::transport::BoxFuture;

use crate::contract::arguments::is_template;
use crate::contract::row::{Argument, CheckMode, Retry, Row, Shape, joined};
use crate::writing::results::Warnings;
use crate::{Call, Failure, Module, Outcome};
use texts::HostTexts;

const QUESTION: &str = include_str!("setup/facts.sh");

/// The longest answer: a host with thousands of mounts and interfaces stays below it.
const CAP: usize = 16 * 1024 * 1024;

/// The prefix of facts that are variables of their own.
const PREFIX: &str = "ansible_";

/// A fact that has no prefix.
const WITHOUT_PREFIX: &str = "discovered_interpreter_python";

const ARGUMENTS: [Argument; 4] = [
    Argument::new(
        "gather_subset",
        Shape::List,
        "which facts: all, min, hardware, network, virtual or others; !NAME leaves some out",
    )
    .default("all"),
    Argument::new(
        "gather_timeout",
        Shape::Int,
        "the longest time in seconds for a command that may hang; by default 10",
    ),
    Argument::new("filter", Shape::List, "return only facts whose names match one of these patterns"),
    Argument::new(
        "fact_path",
        Shape::Path,
        "the folder with the host's own facts: *.fact, in JSON or INI, or programs that print either",
    )
    .default("/etc/ansible/facts.d"),
];

/// The table row of `setup`.
pub const ROW: Row = row("setup", "gathers facts about a host, such as ansible_os_family");

/// The table row of `gather_facts`, which plays call themselves.
pub const GATHER: Row = Row {
    arguments: &joined::<5>(
        &ARGUMENTS,
        &[Argument::new(
            "parallel",
            Shape::Bool,
            "run the modules in `ansible_facts_modules` at once, each within `gather_timeout`; by default, if there are several",
        )],
    ),
    module: Some(&Gather),
    ..row("gather_facts", "gathers facts when a play begins, with setup or the modules in `ansible_facts_modules`")
};

const fn row(name: &'static str, doc: &'static str) -> Row {
    Row {
        arguments: &ARGUMENTS,
        returns: &[("ansible_facts", "the facts, which are also variables of the host")],
        facts: &[WITHOUT_PREFIX, "gather_subset", "module_setup"],
        check: CheckMode::Runs,
        preflight_local: Some(misspelt),
        begins_anew: Retry::Always,
        module: Some(&Setup),
        ..Row::new(name, doc)
    }
}

/// Reports subsets that do not exist.
fn misspelt(args: &Node, _: &Path) -> Vec<Problem> {
    let Some(node) = args.get("gather_subset") else { return Vec::new() };
    let wrong = |item: &Node| {
        let text = item.as_str().filter(|text| !is_template(text))?;
        let why = subset::chosen(text.split(',').map(str::trim)).err()?;
        Some(Problem::new(&item.place, why))
    };
    node.as_sequence().unwrap_or(std::slice::from_ref(node)).iter().filter_map(wrong).collect()
}

struct Gather;

impl Module for Gather {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(modules::gather(call, &Setup))
    }
}

struct Setup;

impl Module for Setup {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wanted = words(&call, "gather_subset");
            let groups = subset::chosen(wanted.iter().copied());
            let groups = groups.map_err(|why| {
                let name = subset::unknown(&wanted).unwrap_or_default();
                Failure::new(Fault::Failed, format!("gather_subset: {why}"))
                    .registered_as(format!("Bad subset '{name}' given to Ansible."))
            })?;
            let limit = call.args.get("gather_timeout").map_or(10, |limit| limit.as_u64().unwrap_or_default()).max(1);
            let seconds = limit.to_string();
            let parts: BTreeSet<&str> = groups.iter().flat_map(|group| group.parts).copied().collect();
            let args: Vec<&str> =
                [seconds.as_str(), call.text("fact_path").unwrap_or_default()].into_iter().chain(parts).collect();
            // Each command has its own limit; this one is for a host on which nothing answers any more.
            let deadline = Some(Duration::from_secs(limit.saturating_mul(12).saturating_add(60)));
            let options = RunOptions { deadline, cap: Some(CAP), ..RunOptions::default() };
            let host = HostTexts::of(call.probe.sections("gather facts", QUESTION, &args, options).await?);
            let found = groups.iter().flat_map(|group| (group.facts)(&host));
            let mut facts: Map<String, Value> = found.map(|(name, value)| (with_prefix(name), value)).collect();
            facts.insert("gather_subset".to_owned(), Value::from(wanted));
            facts.insert("module_setup".to_owned(), Value::from(true));
            let patterns = words(&call, "filter");
            if !patterns.is_empty() {
                facts.retain(|name, _| patterns.iter().any(|pattern| is_meant(pattern, name)));
            }
            let result = Map::from_iter([("ansible_facts".to_owned(), Value::Object(facts))]);
            let mut warnings = Warnings::default();
            own_facts::troubles(&host).try_for_each(|text| warnings.add(&call, text))?;
            warnings.attach(Ok(Outcome { result, ..Outcome::default() }))
        })
    }
}

/// Returns the words in an argument that is a list.
fn words<'c>(call: &'c Call<'_>, name: &str) -> Vec<&'c str> {
    let items = call.args.get(name).and_then(Value::as_array).into_iter().flatten();
    items.filter_map(Value::as_str).map(str::trim).filter(|word| !word.is_empty()).collect()
}

fn with_prefix(name: String) -> String {
    if name == WITHOUT_PREFIX { name } else { format!("{PREFIX}{name}") }
}

/// Whether a pattern of `filter` means a fact; it may leave out the prefix.
fn is_meant(pattern: &str, name: &str) -> bool {
    matches(pattern, name) || name.strip_prefix(PREFIX).is_some_and(|name| matches(pattern, name))
}

#[cfg(test)]
mod tests;
