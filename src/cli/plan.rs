//! `quorate plan`: a check run, shown as what would be done, with the durations of earlier runs.

use std::io::{IsTerminal as _, stdout};

use super::arguments::Plan as Arguments;
use super::exit::Exit;
use super::run::Prepared;
use super::signals::Signals;
use crate::journal::{Journal, StateDir};
use crate::report::{History, Plan, Style};

/// Number of earlier runs to read: an operator's last rolling plays on a cluster are among their last runs.
const RUNS: usize = 50;

/// Shows the plan.
pub(super) fn run(arguments: &Arguments) -> Exit {
    planned(arguments).unwrap_or_else(|exit| exit)
}

fn planned(arguments: &Arguments) -> Result<Exit, Exit> {
    let Arguments { playbook, connection, output, part, login } = arguments;
    let prepared = Prepared::new(connection, output, part, playbook, true, None, |options| {
        "plan".clone_into(&mut options.command);
        options.check = true;
        options.diff = true;
    })?;
    prepared.perform(output, login, &Signals::default(), |prepared, _, _| {
        let history = history(&prepared.state, &prepared.id);
        Box::new(Plan::new(stdout(), Style::for_terminal(stdout().is_terminal()), history))
    })
}

/// Collects the history of earlier runs; journals that cannot be read are ignored, since the plan does not depend on them.
pub(super) fn history(state: &StateDir, run: &str) -> History {
    let mut history = History::default();
    for id in state.runs().into_iter().filter(|id| id.as_str() < run).take(RUNS) {
        if let Ok(reading) = Journal::read(state, &id) {
            history.learn(&reading.events);
        }
    }
    history
}
