//! Takes in the results of a task: which hosts fail, which handlers are notified, and whether the run goes on.

use crate::engine::live::hosts::{Blame, HostState};
use crate::engine::play::at_work::{About, Ended, HostEnd};
use crate::engine::play::course::Group;
use crate::engine::play::ends::Ends;
use crate::engine::play::outcome::TaskResult;
use crate::engine::play::worlds;
use crate::engine::run::halt::{Break, Halt, halts, input};
use crate::engine::run::nodes::as_text;
use crate::events::{Fault, Status};

use super::Batch;

/// How a task ended on all of its hosts.
#[derive(Debug, Default)]
struct AllEnds {
    results: Vec<(String, TaskResult)>,
    /// Whether the task did not start on one of the hosts, or not with all items, because the run is to stop.
    left: bool,
    /// Why the run cannot continue, if the reason is more than a result. Of several reasons, the gravest comes first.
    halt: Option<Halt>,
}

impl AllEnds {
    fn of(ends: Vec<HostEnd>) -> Self {
        let mut all = Self::default();
        for end in ends {
            match end {
                Ok(Some((host, end))) => {
                    all.left |= end.cut;
                    all.results.push((host, end));
                }
                Ok(None) => all.left = true,
                Err(halt) => all.halt = Some(joined(all.halt, halt)),
            }
        }
        all
    }
}

impl<'b> Batch<'b> {
    /// Processes the results of a task on its hosts.
    pub(super) fn take_in(&mut self, ended: Ended<'b>) -> Result<(Group<'b>, About, Ends), Break> {
        let Ended { group, about, ends } = ended;
        let AllEnds { results, left, mut halt } = AllEnds::of(ends);
        // The results come first: their failures count, whatever stops the run.
        let taken = self.results(&group, &about, &results);
        if left && let Err(stop) = self.engine.stop_if_asked() {
            halt = Some(joined(halt, stop));
        }
        match (halt, taken) {
            (None, taken) => taken.map(|ends| (group, about, ends)),
            (Some(halt), Err(Break::Run(other))) => Err(other.joined(halt).into()),
            (Some(halt), _) => Err(halt.into()),
        }
    }

    /// Updates the hosts' part in the play from their results.
    fn results(&mut self, group: &Group<'b>, about: &About, results: &[(String, TaskResult)]) -> Result<Ends, Break> {
        self.note_handler_ran(group, results, about.once);
        if matches!(group.task.module.as_str(), "add_host" | "group_by") {
            worlds::grow(self.engine, results, &group.task.place)?;
        }
        let mut ends = Ends::default();
        let mut lost = Ok(());
        for (host, end) in results {
            match end.status {
                Status::Ok => self.take_success(group, about, host, end)?,
                Status::Failed => self.take_failure(group, host, end),
                Status::Unreachable => lost = lost.and(self.take_lost_connection(host, end)),
                Status::Skipped | Status::Ignored => {}
            }
            if let Some(role) = group.role().filter(|_| has_run(end)) {
                self.role_runs.note_task(role, host);
            }
            self.end_notice(host, end);
            ends.add(host, end);
        }
        lost?;
        // While a member is down, `rescue` and `always` must get the chance to start it.
        if let Some(halt) = unreadable_include(group, results).filter(|_| self.engine.members.alone().is_empty()) {
            return Err(halt.into());
        }
        self.notify_after_task(group, results.iter().filter(|(_, end)| !end.is_left_to_do()).map(|(host, _)| host));
        if about.once && !ends.own.is_empty() {
            self.share_failure(group, &mut ends);
        }
        // A task with `run_once` works for the whole batch, also for hosts that pass it by.
        ends.fatal = (about.fatal || about.once) && ends.fault.is_some();
        self.check_run_goes_on(about, results)?;
        Ok(ends)
    }

    fn take_success(&mut self, group: &Group<'b>, about: &About, host: &str, end: &TaskResult) -> Result<(), Break> {
        if end.changed() {
            self.notify(host, &end.notify)?;
        } else if group.handler.is_none() {
            self.notify_for_before(host, group, &about.name, &end.notify)?;
        }
        Ok(())
    }

    fn take_failure(&mut self, group: &Group<'b>, host: &str, end: &TaskResult) {
        self.advice.insert(host.to_owned(), end.own_cause(host).and_then(|cause| cause.next));
        let fault = end.fault.unwrap_or(Fault::Failed);
        if !group.rescuable || halts(fault) {
            self.mark_failed(host, fault, Blame::Own);
        }
    }

    fn take_lost_connection(&self, host: &str, end: &TaskResult) -> Result<(), Halt> {
        let fault = end.fault.unwrap_or(Fault::Unreachable);
        self.engine.hosts.update(host, |state| state.after_lost_connection(fault));
        if self.play.rolling.is_some() {
            return Err(unreachable_in_roll(host, end, fault));
        }
        Ok(())
    }

    /// Extends the failure of a task with `run_once` to all hosts that share it.
    fn share_failure(&self, group: &Group<'b>, ends: &mut Ends) {
        ends.failed.extend(group.hosts.iter().cloned());
        if !group.rescuable {
            for host in ends.failed.difference(&ends.own) {
                self.mark_failed(host, ends.fault.unwrap_or(Fault::Failed), Blame::Another);
            }
        }
    }

    /// Stops the run if no more members may stop, if a failure ends the whole run, or if too many hosts have failed.
    fn check_run_goes_on(&self, about: &About, results: &[(String, TaskResult)]) -> Result<(), Break> {
        let closed = self.engine.members.goes_on().err();
        match closed.into_iter().chain(gravest_halt(results, about.once)).reduce(Halt::joined) {
            Some(halt) => Err(halt.into()),
            None => self.within_percentage(),
        }
    }

    /// Stops the run if more of the batch failed than `max_fail_percentage` allows; exactly that many are still allowed.
    fn within_percentage(&self) -> Result<(), Break> {
        let Some(node) = &self.play.max_fail_percentage else { return Ok(()) };
        let value = self.hosts().keyword(node).map_err(|problem| input(problem.to_string()))?;
        if !self.needs_lockstep("max_fail_percentage", !value.is_null()) {
            return Ok(());
        }
        let text = as_text(&value);
        let percentage: f64 = match text.trim().trim_end_matches('%').parse() {
            Ok(number) => number,
            Err(_) => return Err(input(format!("max_fail_percentage must be a number, not {value}")).into()),
        };
        // Unreachable hosts are not counted, as in Ansible (its issue 56265, open on 2026-11-23).
        let failed = self.engine.hosts.that(&self.slots, HostState::has_failed).len();
        let all = self.slots.len();
        let (Ok(part), Ok(whole)) = (u32::try_from(failed), u32::try_from(all)) else { return Ok(()) };
        if f64::from(part) * 100.0 <= percentage * f64::from(whole) {
            return Ok(());
        }
        Err(Halt::new(
            Fault::Failed,
            format!("{failed} of {all} hosts failed, more than the {percentage} % of max_fail_percentage"),
            "find out why they failed; hosts not named in the recap were not touched",
        )
        .into())
    }
}

/// Whether a task has run on its host, successfully or not.
fn has_run(end: &TaskResult) -> bool {
    end.status != Status::Skipped && !end.result.contains_key("unreachable")
}

/// Returns the halt for an included file with a task that cannot be read. As in Ansible, nothing can rescue that.
fn unreadable_include(group: &Group<'_>, results: &[(String, TaskResult)]) -> Option<Halt> {
    group.task.include.as_ref()?;
    let (host, end) = results.iter().find(|(_, end)| end.is_binding && end.fault == Some(Fault::Input))?;
    Some(input(end.message().into_owned()).on(host))
}

fn joined(known: Option<Halt>, more: Halt) -> Halt {
    match known {
        Some(known) => known.joined(more),
        None => more,
    }
}

/// Returns the halt for the gravest failure that ends the whole run, if there is one. It does not name a host that ran the task for all.
fn gravest_halt(results: &[(String, TaskResult)], once: bool) -> Option<Halt> {
    let faults = results.iter().filter_map(|(_, end)| end.fault);
    let fault = faults.filter(|fault| halts(*fault)).reduce(Fault::gravest)?;
    let (host, end) = results.iter().find(|(_, end)| end.fault == Some(fault))?;
    let halt = end.halt(fault, host);
    Some(if once && !halt.what.is_empty() { halt } else { halt.on(host) })
}

fn unreachable_in_roll(host: &str, end: &TaskResult, fault: Fault) -> Halt {
    Halt::new(
        fault,
        format!("{host} became unreachable during the rolling play: {}", end.message()),
        "check the host and its member, then run again",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn halt(fault: Fault, reason: &str) -> Halt {
        Halt::new(fault, reason, format!("after {reason}"))
    }

    /// No time limit leaves an act on a member unfinished. If a run detaches from an act, its outcome is unknown, and no local fault hides that.
    #[test]
    fn the_results_of_all_hosts_count() {
        let failed = TaskResult::failure(Fault::Failed, "why");
        let ends = vec![
            Err(halt(Fault::Disk, "full")),
            Ok(Some(("h2".to_owned(), failed))),
            Ok(None),
            Err(halt(Fault::MemberDown, "h4: down")),
            Err(halt(Fault::Disk, "full")),
        ];
        let all = AllEnds::of(ends);
        assert_eq!((all.results.len(), all.left), (1, true));
        let halt = all.halt.unwrap();
        assert_eq!((halt.fault, halt.next.as_str()), (Fault::MemberDown, "after h4: down"));
        assert_eq!(halt.reason(), "h4: down; and full");
    }

    #[test]
    fn a_result_keeps_its_fault_if_the_journal_fails() {
        let down = TaskResult::failure(Fault::MemberDown, "h1: does not come up\nmore");
        let full = || halt(Fault::Disk, "full");
        let told = down.unwritten("h1", full());
        assert_eq!((told.fault, told.reason().as_str()), (Fault::MemberDown, "h1: does not come up; and full"));
        let hidden = TaskResult { hidden: true, ..down };
        assert_eq!(hidden.unwritten("h1", full()).reason(), "h1: hidden because of no_log; and full");
        let told = TaskResult::failure(Fault::Failed, "why").unwritten("h1", full());
        assert_eq!((told.fault, told.reason().as_str()), (Fault::Disk, "full; and h1: why"));
        assert_eq!(TaskResult::no_items().unwritten("h1", full()).reason(), "full");
    }
}
