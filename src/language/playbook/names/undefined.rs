//! Names that are not defined anywhere.

use std::collections::BTreeSet;

use crate::inventory::{Problem, nearest};
use crate::playbook::Templates;
use crate::playbook::template::{GATHERED, NamesIn};

use super::{ROUND, TURN, Use};

/// The prefix of Ansible's own names: facts, connection variables and magic variables.
const ANSIBLE: &str = "ansible_";

/// Reports the names that templates use but that can't be defined by then.
///
/// `known` holds the names from elsewhere: the inventory, `-e`, `vars_files`, and what tasks, modules and the engine register
/// or set. A name counts as defined no matter where in the playbook it is registered or set, because it is not known beforehand
/// which tasks will run. The facts of `setup` are left to [`gathered`](super::gathered()).
#[must_use]
pub fn undefined(uses: &[Use], templates: &Templates, known: &BTreeSet<String>) -> Vec<Problem> {
    let of = |one: &Use| undefined_in(one, &Templates::names_in(&one.text, one.bare), templates, known);
    uses.iter().flat_map(of).collect()
}

/// Reports the undefined names in one text, of which `names` are all names.
#[doc(hidden)]
pub fn undefined_in(one: &Use, names: &NamesIn, templates: &Templates, known: &BTreeSet<String>) -> Vec<Problem> {
    let mut problems = Vec::new();
    for name in &names.undeclared {
        let is_fact = || names.facts.iter().any(|fact| fact.is_gathered && fact.written == *name);
        let is_defined = |name: &String| known.contains(name) || one.locals.contains(name);
        let is_spare = || names.spares.get(name).is_some_and(is_defined);
        if is_defined(name) || one.guarded.contains(name) || is_fact() || is_spare() {
            continue;
        }
        let place = templates.place_of(name, &one.text, &one.place, one.bare);
        let problem = Problem::new(&place, format!("`{name}` is not defined anywhere"));
        // All of Ansible's own names share a prefix, which says nothing about how similar they are.
        let (prefix, rest) = name.split_at(if name.starts_with(ANSIBLE) { ANSIBLE.len() } else { 0 });
        let candidates = one.locals.iter().chain(known).filter_map(|known| known.strip_prefix(prefix));
        let facts = GATHERED.iter().copied().filter(|_| prefix == ANSIBLE);
        problems.push(match nearest(rest, candidates.chain(facts)) {
            _ if name == ROUND => problem.help("it is only defined in the tasks of a rolling play with `rounds:`"),
            _ if TURN.contains(&name.as_str()) => problem.help("it is only defined in the tasks of a rolling play"),
            Some(near) => problem.help(format!("did you mean `{prefix}{near}`?")),
            None if prefix == ANSIBLE => {
                problem.help("no fact has this name: get the value with `command` and `register`")
            }
            None => problem.help(format!(
                "define it in the inventory or with `-e {name}=…`, or give it a default: `{name} | default(…)`"
            )),
        });
    }
    problems
}
