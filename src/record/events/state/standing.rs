//! How far a run got with each host: what to check after it was killed, and what is left to do.

use std::collections::{BTreeMap, BTreeSet};

use super::State;
use crate::events::{Fault, Kind};

/// From this exit code on (128 plus the number of a signal), the run did not wait for running work.
const LET_GO: u8 = 128;

/// The outcome in `MemberRolled` of a member that is back on its old binary.
const ROLLED_BACK: &str = "rolled back";

/// How far a run got with one host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    /// Everything that was to be done on the host was done.
    Done,
    /// An act was started on the host and its outcome is unknown.
    InDoubt,
    /// The host failed or could not be reached.
    Failed,
    /// Something was done on the host, and something is left to do.
    Begun,
    /// The host's turn did not come: in a rolling play it was not taken down, otherwise nothing was changed on it.
    Untouched,
}

impl Standing {
    /// All values, in the order in which they are shown.
    pub const ALL: [Self; 5] = [Self::Done, Self::InDoubt, Self::Failed, Self::Begun, Self::Untouched];

    /// Returns the name of the state, for people.
    #[must_use]
    pub fn words(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::InDoubt => "in doubt",
            Self::Failed => "failed",
            Self::Begun => "partly done",
            Self::Untouched => "untouched",
        }
    }
}

/// The task that started last, and what is known about its hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct InHand {
    name: String,
    /// Whether the start of the task announces all its changes.
    acts: bool,
    ended: BTreeSet<String>,
}

/// The turns of hosts in rolling plays, in which the guard decides about each host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Turns {
    /// The hosts of the current play.
    hosts: Vec<String>,
    /// The hosts of the current batch.
    batch: Vec<String>,
    /// The hosts that continue alone, because they have left a member down.
    alone: Vec<String>,
    /// Whether the current play is known to be a rolling play.
    rolling: bool,
    /// The host whose turn it is.
    now: Option<String>,
    /// Whether anything was changed during the turn.
    changed: bool,
    /// Whether the run was stopped during the turn.
    stopped: bool,
    /// For each host, the number of turns it had and the number it was to have.
    had: BTreeMap<String, (u64, u64)>,
}

impl Turns {
    /// Records that the current play is a rolling play with this number of rounds.
    fn of_rounds(&mut self, rounds: u64) {
        if !std::mem::replace(&mut self.rolling, true) {
            self.had.extend(self.hosts.iter().map(|host| (host.clone(), (0, rounds))));
        }
    }

    /// Ends the current turn.
    fn close(&mut self) {
        if let Some((had, _)) = self.now.take().and_then(|host| self.had.get_mut(&host)) {
            *had += 1;
        }
    }
}

impl State {
    /// Tracks plays, turns and the current task.
    pub(super) fn follow_turns(&mut self, kind: &Kind) {
        let turns = &mut self.turns;
        match kind {
            Kind::PlayStarted { hosts, .. } => {
                turns.close();
                turns.hosts.clone_from(hosts);
                turns.batch.clone_from(hosts);
                turns.rolling = false;
                turns.alone.clear();
                self.in_hand = None;
            }
            Kind::RoundStarted { of, .. } => {
                turns.close();
                turns.of_rounds(*of);
            }
            Kind::GuardAsked { host, verdict } => {
                turns.close();
                turns.of_rounds(1);
                turns.now = verdict.may.then(|| host.clone());
                turns.changed = false;
            }
            // Older journals do not have this event; there the next turn's start ends a turn.
            Kind::TurnEnded { host } if turns.now.as_ref() == Some(host) => turns.close(),
            Kind::BatchStarted { hosts } => turns.batch.clone_from(hosts),
            // The rest of the turn only checks the member.
            Kind::MemberRolled { host, outcome, .. } if turns.now.as_ref() == Some(host) && outcome != ROLLED_BACK => {
                turns.close();
            }
            Kind::GoAlone { hosts } => turns.alone.clone_from(hosts),
            Kind::TaskStarted { name, acts, .. } => {
                let others = turns.batch.iter().filter(|host| !turns.alone.is_empty() && !turns.alone.contains(host));
                self.in_hand = Some(InHand { name: name.clone(), acts: *acts, ended: others.cloned().collect() });
            }
            Kind::TaskGoesOn { name, hosts, .. } => {
                let others = turns.batch.iter().filter(|host| !hosts.contains(host));
                self.in_hand = Some(InHand { name: name.clone(), acts: true, ended: others.cloned().collect() });
            }
            Kind::TaskEnded { host, changed, .. } => {
                turns.changed |= *changed && turns.now.as_ref() == Some(host);
                if let Some(task) = &mut self.in_hand {
                    task.ended.insert(host.clone());
                }
            }
            // The turn of the current host then remains unfinished.
            Kind::Halted { .. } => turns.stopped = true,
            _ => {}
        }
    }

    /// Describes the act that was started on the host and not seen to end.
    #[must_use]
    pub fn in_doubt(&self, host: &str) -> Option<String> {
        if let Some(act) = self.open_acts.get(host) {
            return Some(act.clone());
        }
        // A run that ended has waited for its task, unless it was detached.
        let let_go = self.ended.is_none_or(|code| code >= LET_GO);
        let task = self.in_hand.as_ref().filter(|task| let_go && task.acts && !task.ended.contains(host))?;
        let takes_part = match &self.detached {
            Some(hosts) => hosts.contains(host),
            // Older journals do not name the hosts that had started the task.
            None => self.turns.batch.iter().any(|name| name == host) && !self.faults_of(host),
        };
        takes_part.then(|| format!("the task `{}`", task.name))
    }

    /// Returns how far the run got with the host.
    #[must_use]
    pub fn standing(&self, host: &str) -> Standing {
        let unknown = self.faults.get(host).is_some_and(|faults| faults.contains(&Fault::OutcomeUnknown));
        if unknown || self.in_doubt(host).is_some() {
            return Standing::InDoubt;
        }
        if self.faults_of(host) {
            return Standing::Failed;
        }
        let changed = self.recap.get(host).is_some_and(|line| line.changed > 0);
        if self.check && !self.has_exempt_tasks {
            return Standing::Untouched;
        }
        if self.ended == Some(0) {
            let left_out = self.reasons.iter().any(|(name, _)| name == host);
            return if left_out { Standing::Untouched } else { Standing::Done };
        }
        // A single command is one task.
        if self.command == "exec" && self.recap.contains_key(host) {
            return Standing::Done;
        }
        // In a rolling play, earlier steps on the hosts, such as staged files and backups, did not touch their members. If a turn was cut off
        // without a result, it is not known how far it got.
        if let Some((had, of)) = self.turns.had.get(host) {
            let begun = if self.turns.stopped { self.turns.changed } else { changed };
            return match had {
                0 if self.turns.now.as_deref() == Some(host) && begun => Standing::Begun,
                0 => Standing::Untouched,
                had if had >= of => Standing::Done,
                _ => Standing::Begun,
            };
        }
        // Without a halt, every host went through all plays, unless the run was detached.
        let by_itself = self.ended.is_some_and(|code| code < LET_GO);
        let went_on = by_itself && self.halt.is_none() && self.recap.contains_key(host);
        match changed {
            _ if went_on => Standing::Done,
            true => Standing::Begun,
            false => Standing::Untouched,
        }
    }

    /// Returns the hosts of the run in its order, each with how far the run got with it.
    #[must_use]
    pub fn standings(&self) -> Vec<(String, Standing)> {
        self.hosts.iter().map(|host| (host.clone(), self.standing(host))).collect()
    }

    /// Whether the host has a fault of its own; a requested stop does not count.
    fn faults_of(&self, host: &str) -> bool {
        self.faults.get(host).is_some_and(|faults| faults.iter().any(|fault| *fault != Fault::Stopped))
    }
}
