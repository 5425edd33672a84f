//! The state of a run, folded from its events and nothing else.

mod recap;
mod results;
mod standing;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use recap::{Counters, TaskFailure};
pub use results::{Backup, Defragmented, Downgraded, Rolled, Seen, Upgraded};
pub use standing::Standing;
use standing::{InHand, Turns};

use super::{Event, Fault, Kind, Status, ToCome};

/// Why the run stopped early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Halt {
    /// The kind of fault.
    pub fault: Fault,
    /// The reason, with numbers.
    pub reason: String,
    /// What the operator should do next.
    pub next: String,
}

/// The state of a run according to its events so far; the same events always give the same state.
///
/// An event that was already folded (a replay) changes nothing, and no event follows the run's last one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// The run's ID, once the run has started.
    pub run: Option<String>,
    /// When the run started.
    pub began: Option<jiff::Timestamp>,
    /// The command that started the run; empty if it is not known.
    pub command: String,
    /// The run's arguments, and the folder to which relative paths in them refer.
    pub invoked: Option<(Vec<String>, String)>,
    /// The run that this one resumes.
    pub resumes: Option<String>,
    /// The run of the previous playbook, if the command runs several.
    pub follows: Option<String>,
    /// The number of this playbook in its command, from 1, if it is known.
    pub number: Option<u64>,
    /// The playbook's path.
    pub playbook: String,
    /// Whether it is a check run.
    pub check: bool,
    /// Whether a check run has run a task for real, because of its `check_mode: false`.
    pub has_exempt_tasks: bool,
    /// All hosts that plays may touch.
    pub hosts: Vec<String>,
    /// The recap: the counters of each host that had a result.
    pub recap: BTreeMap<String, Counters>,
    /// Members with a transaction, one entry each, in the order of their first transaction.
    pub members: Vec<Rolled>,
    /// Upgraded clusters, in the order of their latest upgrade.
    pub upgraded: Vec<Upgraded>,
    /// Clusters that were downgraded.
    pub downgraded: Vec<Downgraded>,
    /// Defragmented members, in order.
    pub defragmented: Vec<Defragmented>,
    /// The state of the clusters at the end.
    pub clusters: Vec<Seen>,
    /// Hosts whose members have stopped without the guard's permission.
    pub unasked: BTreeSet<String>,
    /// What may stop members after the run.
    pub to_come: Vec<ToCome>,
    /// Backups, in order.
    pub backups: Vec<Backup>,
    /// Warnings, in order.
    pub warnings: Vec<String>,
    /// Handlers that were notified but did not run, each with its hosts.
    pub left_handlers: Vec<(String, Vec<String>)>,
    /// The last failure of each host.
    failures: BTreeMap<String, TaskFailure>,
    /// Acts that started and were not seen to end, by host: the first thing to check after a crash.
    pub open_acts: BTreeMap<String, String>,
    /// The hosts on which a task was still running when the run ended without waiting for it; `None` if the run has not said.
    detached: Option<BTreeSet<String>>,
    /// Why the run stopped early, if it did; the most serious of several reasons.
    pub halt: Option<Halt>,
    /// The exit code, if the run's last event is there.
    pub ended: Option<u8>,
    /// The time from the start of the run to its last event.
    pub elapsed: Duration,
    /// The number of events of a kind that this version does not know.
    pub unknown: u64,
    /// Whether a path to another version was planned.
    path_found: bool,
    /// The task that started last.
    in_hand: Option<InHand>,
    /// Upgraded clusters of which a member has since moved on to the next version.
    moved_on: BTreeSet<String>,
    /// The turns of hosts in rolling plays.
    turns: Turns,
    /// Failures that decide the exit code, by host, in order.
    faults: BTreeMap<String, Vec<Fault>>,
    /// The reasons given for untouched hosts.
    reasons: Vec<(String, String)>,
    /// The number of the next event.
    next: u64,
}

impl State {
    /// Returns the state after these events.
    pub fn of<'e>(events: impl IntoIterator<Item = &'e Event>) -> Self {
        let mut state = Self::default();
        for event in events {
            state.fold(event);
        }
        state
    }

    /// Applies the next event.
    pub fn fold(&mut self, event: &Event) {
        if event.seq < self.next || self.ended.is_some() {
            return;
        }
        self.next = event.seq + 1;
        self.elapsed = event.elapsed;
        self.follow_turns(&event.kind);
        // The result of an act ends it, although its task has not ended.
        if let Kind::MemberRolled { host, .. }
        | Kind::MemberDefragmented { host, .. }
        | Kind::BackupTaken { host, .. }
        | Kind::ActEnded { host } = &event.kind
        {
            self.open_acts.remove(host);
        }
        match &event.kind {
            Kind::RunStarted { run, playbook, hosts, check, command, .. } => {
                self.run = Some(run.clone());
                self.began = Some(event.at);
                self.command.clone_from(command);
                self.playbook.clone_from(playbook);
                self.hosts.clone_from(hosts);
                self.check = *check;
            }
            Kind::Invoked { arguments, folder, resumes, follows, number } => {
                self.invoked = Some((arguments.clone(), folder.clone()));
                self.resumes.clone_from(resumes);
                self.follows.clone_from(follows);
                self.number = *number;
            }
            Kind::ActBegins { host, act } => {
                self.has_exempt_tasks |= self.check;
                self.open_acts.insert(host.clone(), act.clone());
            }
            Kind::TaskEnded { host, task, status, changed, fault, cause, result, place, .. } => {
                self.task_ended(host, *status, *changed, *fault, result);
                if matches!(status, Status::Failed | Status::Unreachable) {
                    self.failures.insert(host.clone(), TaskFailure::of(host, task, place, result, cause.as_deref()));
                }
            }
            Kind::Rescued { host } => self.rescued(host),
            Kind::MemberRolled { host, member, from, to, down, outcome } => self.rolled(Rolled {
                host: host.clone(),
                member: member.clone(),
                from: from.clone(),
                to: to.clone(),
                down: *down,
                outcome: outcome.clone(),
                rolls: 1,
            }),
            Kind::ClusterUpgraded { cluster, members, version, cluster_version, forward_only } => {
                self.upgraded(Upgraded {
                    cluster: cluster.clone(),
                    members: *members,
                    version: version.clone(),
                    cluster_version: cluster_version.clone(),
                    forward_only: forward_only.clone(),
                });
            }
            Kind::ClusterDowngraded { cluster, members, version } => {
                // The earlier limit on going back no longer applies, and of two downgrades the last one says everything.
                self.upgraded.retain(|known| known.cluster != *cluster);
                self.downgraded.retain(|known| known.cluster != *cluster);
                let (cluster, version) = (cluster.clone(), version.clone());
                self.downgraded.push(Downgraded { cluster, members: *members, version });
            }
            Kind::MemberDefragmented { host, member, before, after, took } => self.defragmented.push(Defragmented {
                host: host.clone(),
                member: member.clone(),
                before: *before,
                after: *after,
                took: *took,
            }),
            Kind::BackupTaken { host, path, size, proof } => {
                // A backup that replaces one in the same place is listed once.
                self.backups.retain(|known| (&known.host, &known.path) != (host, path));
                self.backups.push(Backup { host: host.clone(), path: path.clone(), size: *size, proof: proof.clone() })
            }
            Kind::ClusterSeen { cluster, members, out, unguarded } => self.clusters.push(Seen {
                cluster: cluster.clone(),
                members: *members,
                out: out.clone(),
                unguarded: unguarded.clone(),
            }),
            Kind::StopUnasked { host, .. } => self.unasked.extend([host.clone()]),
            Kind::StopToCome(stop) => self.to_come.push(stop.clone()),
            Kind::Warning { text } => self.warnings.push(text.clone()),
            Kind::Detached { hosts } => self.detached = Some(hosts.iter().cloned().collect()),
            Kind::HandlersLeft { handler, hosts } => self.left_handlers.push((handler.clone(), hosts.clone())),
            Kind::Halted { fault, reason, next } => self.halted(*fault, reason, next),
            Kind::RunEnded { code, untouched } => {
                self.ended = Some(*code);
                self.reasons.clone_from(untouched);
            }
            Kind::PathFound { .. } => self.path_found = true,
            Kind::Unknown => self.unknown += 1,
            Kind::WindowEnds { .. }
            | Kind::TaskTracked(_)
            | Kind::HandlersDue { .. }
            | Kind::HandlersTakenOver(_)
            | Kind::HandlerInherited { .. }
            | Kind::RestartAhead { .. }
            | Kind::PlayStarted { .. }
            | Kind::PlaySkipped { .. }
            | Kind::RoundStarted { .. }
            | Kind::BatchStarted { .. }
            | Kind::TurnEnded { .. }
            | Kind::ActEnded { .. }
            | Kind::GuardAsked { .. }
            | Kind::StopAsked { .. }
            | Kind::MemberBack { .. }
            | Kind::LocksTaken { .. }
            | Kind::WayChanged { .. }
            | Kind::ActPlanned { .. }
            | Kind::WouldRun { .. }
            | Kind::MemberPhase { .. }
            | Kind::TaskStarted { .. }
            | Kind::GoAlone { .. }
            | Kind::TaskGoesOn { .. }
            | Kind::Progress { .. }
            | Kind::OptionRewritten { .. }
            | Kind::Retry { .. }
            | Kind::ItemEnded { .. } => {}
        }
    }

    fn halted(&mut self, fault: Fault, reason: &str, next: &str) {
        if self.halt.as_ref().is_some_and(|known| known.fault.gravest(fault) == known.fault) {
            return;
        }
        self.halt = Some(Halt { fault, reason: reason.to_owned(), next: next.to_owned() });
    }

    /// Returns the scheduled job that the run belongs to, by its arguments.
    #[must_use]
    pub fn job(&self) -> Option<&str> {
        let (arguments, _) = self.invoked.as_ref()?;
        let at = arguments.iter().position(|word| word == "--job")?;
        arguments.get(at + 1).map(String::as_str)
    }

    /// Whether the run's last event is there.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.ended.is_some()
    }

    /// Returns the worst fault so far, of the halt and of all tasks whose failure was neither rescued nor ignored.
    #[must_use]
    pub fn worst(&self) -> Option<Fault> {
        let halt = self.halt.iter().map(|halt| halt.fault);
        self.faults.values().flatten().copied().chain(halt).reduce(Fault::gravest)
    }

    /// Returns the exit code: that of the last event, or the one that the events so far amount to.
    ///
    /// A run without a last event and with an unfinished act is "not known yet", 13.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        if let Some(code) = self.ended {
            return code;
        }
        let open = (!self.open_acts.is_empty()).then_some(Fault::OutcomeUnknown);
        self.worst().into_iter().chain(open).reduce(Fault::gravest).map_or(0, Fault::exit_code)
    }

    /// Returns the hosts that were not touched, in the run's order, each with the reason if one was given.
    #[must_use]
    pub fn untouched(&self) -> Vec<(String, Option<String>)> {
        let reason_of = |host: &String| self.reasons.iter().find(|(name, _)| name == host).map(|(_, why)| why.clone());
        // A successful run names the hosts it left out itself: a task that runs once has no line for the hosts it stands for.
        let well = self.ended == Some(0);
        let at_work = |host: &String| self.detached.as_ref().is_some_and(|hosts| hosts.contains(host));
        let silent = self.hosts.iter().filter(|host| !well && !self.recap.contains_key(*host) && !at_work(host));
        let mut all: Vec<_> = silent.map(|host| (host.clone(), reason_of(host))).collect();
        for (host, reason) in &self.reasons {
            if !all.iter().any(|(name, _)| name == host) {
                all.push((host.clone(), Some(reason.clone())));
            }
        }
        all
    }
}

#[cfg(test)]
mod tests;
