//! Facts of hosts that no play has gathered by then, and entries of `ansible_facts` that do not exist.

use std::collections::BTreeSet;

use crate::inventory::{Place, Problem, nearest};
use crate::playbook::template::{FactUse, GATHERED, NamesIn};
use crate::playbook::{Playbook, Templates};

use super::Use;

/// The modules that gather facts.
const GATHER: [&str; 2] = ["setup", "gather_facts"];

/// Returns for each play whether facts were gathered by then: by the play itself, by one of its tasks, or by an earlier play.
#[must_use]
pub fn gathers(playbook: &Playbook) -> Vec<bool> {
    let own = playbook.plays.iter().map(|play| {
        let mut gathers = play.gathering.task.is_some();
        play.each_task(&mut |task| gathers |= GATHER.contains(&task.module.as_str()));
        gathers
    });
    own.scan(false, |before, own| {
        *before |= own;
        Some(*before)
    })
    .collect()
}

/// Reports the facts that templates use although none were gathered by then, and entries of `ansible_facts` that nothing sets.
///
/// `known` holds the names of other facts and of variables; `gathers` is the result of [`gathers`].
#[must_use]
pub fn gathered(uses: &[Use], _templates: &Templates, known: &BTreeSet<String>, gathers: &[bool]) -> Vec<Problem> {
    let of = |one: &Use| {
        let gathers = gathers.get(one.play).copied().unwrap_or(true);
        gathered_in(&one.text, &one.place, &Templates::names_in(&one.text, one.bare), known, gathers, one)
    };
    uses.iter().flat_map(of).collect()
}

/// Reports the facts that are not gathered or do not exist in one text, of which `names` are all names. `around` has those that are defined or guarded there.
#[doc(hidden)]
pub fn gathered_in(
    text: &str,
    place: &Place,
    names: &NamesIn,
    known: &BTreeSet<String>,
    gathers: bool,
    around: &Use,
) -> Vec<Problem> {
    let problem = |FactUse { written, fact, is_gathered, is_optional, range }: &FactUse| {
        let variable = written.split('.').next().unwrap_or_default();
        let is_in_dictionary = variable != written;
        let is_guarded =
            *is_optional || names.guarded.contains(variable) || around.guarded.iter().any(|name| name == variable);
        let is_defined = known.contains(written) || around.locals.contains(written);
        if (*is_gathered && gathers) || is_guarded || is_defined || (is_in_dictionary && known.contains(fact)) {
            return None;
        }
        // Other modules than `setup` may gather any fact.
        if is_in_dictionary && gathers && known.contains("ansible_facts_modules") {
            return None;
        }
        let place = Templates::place_in(text, place, range);
        if *is_gathered {
            let message = format!("`{written}` is a fact of the host, and no play has gathered facts by then");
            return Some(
                Problem::new(&place, message)
                    .help("write `gather_facts: true` in the play, or add a task `setup:` before"),
            );
        }
        let problem = Problem::new(&place, format!("`{written}` is not defined anywhere"));
        // The host's own facts keep their prefix.
        let near = if fact == "local" { Some("ansible_local") } else { nearest(fact, GATHERED.iter().copied()) };
        Some(match near {
            Some(near) => problem.help(format!("did you mean `ansible_facts.{near}`?")),
            None => problem.help("`quorate doc setup` describes how facts are gathered"),
        })
    };
    names.facts.iter().filter_map(problem).collect()
}
