//! Runs one task on all hosts of a batch that have reached it.

use futures_util::StreamExt as _;
use parking_lot::Mutex;
use serde_json::{Map, Value, json};

use crate::events::{Fault, Kind, Status};
use crate::inventory::Node;
use crate::modules::arguments::{boolean, int, written};
use crate::modules::{self, Row};
use crate::playbook::{Directives, Play, Task, was_called};
use crate::transport::BoxFuture;

use super::at_work::{About, Begun, Ended, HostEnd, Work};
use super::batch::{Batch, Ends};
use super::broken_first::may_restart;
use super::course::Group;
use super::defaults;
use super::execute::Engine;
use super::fleet::PlayFleet;
use super::halt::{Break, Halt, input};
use super::meta::action;
use super::outcome::{TaskResult, halts, worst};
use super::ready::PreparedTask;
use super::round::Turn;
use super::run::Planned;
use super::scope::{HostScope, Lists, PlayScope};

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

impl<'t> PreparedTask<'t> {
    /// Runs the task on one host, unless the run is to stop or can no longer write its journal.
    async fn begun_on(&self, host: &'t str, local: Map<String, Value>) -> HostEnd {
        // When the run is asked to stop, running tasks finish and no more start.
        if self.engine.goes_on_with(host).is_err() {
            return Ok(None);
        }
        // The journal may have failed when the task ended on another host: then this host does not start.
        self.engine.journal_stands()?;
        self.engine.progress(|progress| {
            progress.touched.insert(host.to_owned());
            progress.running.insert(host.to_owned());
        });
        let end = self.on_host(host, local).await;
        self.engine.progress(|progress| progress.running.remove(host));
        end.map(|end| Some((host.to_owned(), end)))
    }
}

/// What all tasks of a batch share, whatever happens to the batch in the meantime.
#[derive(Clone, Copy)]
struct Shared<'b> {
    engine: &'b Engine<'b>,
    play: &'b Play,
    planned: &'b Planned,
    turn: Option<&'b Turn<'b>>,
}

impl<'b> Shared<'b> {
    fn ready<'t>(
        &self,
        lists: &'t Lists,
        chain: &'t [&'b Directives],
        task: &'t Task,
        row: &'static Row,
    ) -> PreparedTask<'t>
    where
        'b: 't,
    {
        let Self { engine, play, planned, turn } = *self;
        let (name, vars, files) = (&planned.name, &play.directives.vars, &planned.files);
        let scope = PlayScope { name, folder: &planned.folder, vars, files, lists, turn };
        PreparedTask {
            engine,
            play: scope,
            written_play: play,
            chain,
            task,
            row,
            written: written(&defaults::applied(task, row, chain), row),
            name: String::new(),
            sharers: None,
            strict: play.rolling.is_some(),
            fleet: PlayFleet {
                engine,
                play: scope,
                chain: chain.get(..1).unwrap_or_default(),
                as_root: false,
                by_inventory: false,
            },
            jobs: Mutex::default(),
        }
    }
}

impl<'b> Batch<'b> {
    /// Starts the task on its hosts, on as many at a time as `--forks` and `throttle` allow.
    pub(super) async fn begin(&mut self, group: Group<'b>, work: &mut Work<'b>) -> Result<Begun<'b>, Break> {
        group.hosts.iter().try_for_each(|host| self.engine.goes_on_with(host))?;
        let (task, handler) = (group.task, group.handler.is_some());
        if !handler {
            // With the first task, so that these handlers run behind the tasks, as they would have.
            self.notify_again();
        }
        let tags: Vec<&str> = group.chain.iter().flat_map(|d| &d.tags).map(String::as_str).collect();
        let reached = || self.reached(task) || self.gathers_ahead(task);
        if !handler && (!self.engine.run.options.tags.select(&tags) || !reached()) {
            return Ok(Begun::Passed(group));
        }
        let Some(row) = modules::find(&task.module) else {
            let msg = format!("module `{}` does not exist", task.module);
            return Err(bug(&msg).into());
        };
        if row.module.is_none() {
            if action(task) == "flush_handlers" {
                return Ok(Begun::Flush(group));
            }
            if action(task) == "end_role" {
                let hosts = self.wanted(&group.chain, &group.hosts)?;
                return Ok(Begun::EndRole(group, hosts));
            }
            self.meta(task, &group.chain, &group.hosts).await?;
            return Ok(Begun::Passed(group));
        }
        let hosts = if handler { group.hosts.clone() } else { self.not_done(&group.chain, &group.hosts) };
        let Some(first) = hosts.first() else { return Ok(Begun::Passed(group)) };
        let shared = Shared { engine: self.engine, play: self.play, planned: self.planned, turn: self.turn };
        let (engine, lists, chain) = (self.engine, self.lists(), group.chain.clone());
        let (about, limit) = self.about(&shared.ready(&lists, &chain, task, row), first, handler);
        if !self.is_wanted(&about.name).await? {
            return Ok(Begun::Passed(group));
        }
        self.engine.emit(about.started.clone())?;
        let mut targets = if about.once { vec![first.clone()] } else { hosts };
        if targets.len() > limit && work.is_empty() && may_restart(task, &chain) {
            self.put_broken_first(&mut targets, limit).await;
        }
        let locals: Vec<_> = targets.iter().map(|host| (host.clone(), self.failure_vars(host))).collect();
        // A host that continues alone runs the task for the hosts that come later, too.
        let sharers = about
            .once
            .then(|| if engine.members.alone().is_empty() { group.hosts.clone() } else { lists.batch.to_vec() });
        let name = about.name.clone();
        work.begin(group, about, &targets, |teller| {
            Box::pin(async move {
                let ready =
                    PreparedTask { name, sharers: sharers.as_deref(), ..shared.ready(&lists, &chain, task, row) };
                let (ready, teller) = (&ready, &teller);
                let mut each: Vec<BoxFuture<'_, ()>> = Vec::new();
                for (host, local) in &locals {
                    each.push(Box::pin(async move { teller.tell(host, ready.begun_on(host, local.clone()).await) }));
                }
                futures_util::stream::iter(each).buffer_unordered(limit).collect::<Vec<()>>().await;
                ready.perform_jobs().await;
            })
        });
        Ok(Begun::AtWork)
    }

    /// Returns what a task is about, by its keywords as its first host sees them, and on how many hosts it runs at a time.
    fn about(&self, ready: &PreparedTask<'_>, first: &str, handler: bool) -> (About, usize) {
        let (task, row) = (ready.task, ready.row);
        let scope = ready.scope(first, self.failure_vars(first));
        let once = (row.once_per_batch || ready.flag(&scope, "run_once", |d| d.run_once.as_ref()).unwrap_or(false))
            && !self.is_free;
        let name = self.task_name(task, &scope);
        let started = Kind::TaskStarted {
            name: name.clone(),
            module: task.module.clone(),
            place: task.place.to_string(),
            handler,
            acts: self.engine.permit.is_some() && row.acts_unannounced(),
        };
        let own = self.own_name(task, &scope);
        (About { name, own, once, fatal: self.is_fatal(ready, &scope), started }, self.width(ready, &scope))
    }

    /// Processes the results of a task on its hosts.
    pub(super) fn take_in(&mut self, ended: Ended<'b>) -> Result<(Group<'b>, About, Ends), Break> {
        let Ended { group, about, ends } = ended;
        let AllEnds { results, left, mut halt } = AllEnds::of(ends);
        // The results come first: their failures count, whatever stops the run.
        let taken = self.results(&group, &about, results);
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
    fn results(&mut self, group: &Group<'b>, about: &About, results: Vec<(String, TaskResult)>) -> Result<Ends, Break> {
        let Group { task, hosts, rescuable, .. } = group;
        let (About { name, own, once, fatal, .. }, rescuable) = (about, *rescuable);
        let (once, fatal) = (*once, *fatal);
        if let Some(handler) = group.handler {
            self.handler_ran(handler, &results, once.then_some(hosts));
        }
        if matches!(task.module.as_str(), "add_host" | "group_by") {
            self.engine.grow(&results, &task.place)?;
        }
        let mut ends = Ends::default();
        let mut lost = false;
        let closed = self.engine.members.goes_on().err();
        let faults = results.iter().filter_map(|(_, end)| end.fault);
        let grave: Vec<Fault> = faults.filter(|fault| halts(*fault)).collect();
        for (host, end) in &results {
            match end.status {
                Status::Failed => {
                    let told = json!({"name": own, "action": task.module});
                    self.failures.insert(host.clone(), (told, Value::Object(end.result.clone())));
                    ends.own.insert(host.clone());
                    let fault = end.fault.unwrap_or(Fault::Failed);
                    if once {
                        ends.failed.extend(hosts.iter().cloned());
                    } else {
                        ends.failed.insert(host.clone());
                    }
                    if !rescuable || halts(fault) {
                        self.doom(host, fault);
                    }
                }
                Status::Unreachable => {
                    lost = true;
                    let fault = end.fault.unwrap_or(Fault::Unreachable);
                    self.lose(host, fault);
                    if self.play.rolling.is_some() {
                        return Err(unreachable_in_roll(host, end, fault).into());
                    }
                }
                Status::Ok if end.changed() => self.notify(host, &end.notify)?,
                Status::Ok if group.handler.is_none() => {
                    self.notify_for_before(host, (name, &task.place.to_string()), &end.notify)?;
                }
                _ => {}
            }
            if end.status == Status::Ok {
                ends.included.extend(end.included.iter().map(|inclusion| (host.clone(), inclusion.clone())));
            }
        }
        let faults = |(_, end): &(String, TaskResult)| end.fault.filter(|_| is_lost(end.status));
        ends.fault = results.iter().filter_map(faults).reduce(Fault::gravest);
        if once && !rescuable {
            for host in &ends.failed.clone() {
                self.doom(host, ends.fault.unwrap_or(Fault::Failed));
                if !ends.own.contains(host) {
                    self.engine.progress(|progress| progress.with_others.insert(host.clone()));
                }
            }
        }
        let grave = worst(&grave).map(|fault| grave_of(fault, &results, once));
        if let Some(halt) =
            closed.map(|closed| grave.clone().map_or(closed.clone(), |grave| closed.joined(grave))).or(grave)
        {
            return Err(halt.into());
        }
        ends.fatal = fatal && (lost || !ends.failed.is_empty());
        self.within_percentage()?;
        Ok(ends)
    }

    /// Removes an unreachable host from the run.
    fn lose(&mut self, host: &str, fault: Fault) {
        self.gone.insert(host.to_owned());
        self.fell.insert(host.to_owned());
        self.engine.progress(|progress| {
            progress.unreachable.insert(host.to_owned(), fault);
        });
    }

    /// Stops the run if more of the batch failed than `max_fail_percentage` allows; exactly that many are still allowed.
    fn within_percentage(&self) -> Result<(), Break> {
        let Some(node) = &self.play.max_fail_percentage else { return Ok(()) };
        let lists = self.lists();
        let value = self.engine.run.templates.value(node, &self.keyword_scope(&lists));
        let value = value.map_err(|problem| input(problem.to_string()))?;
        let text = value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
        let percentage: f64 = match text.trim().trim_end_matches('%').parse() {
            Ok(number) => number,
            Err(_) => return Err(input(format!("max_fail_percentage must be a number, not {value}")).into()),
        };
        // Unreachable hosts are not counted, as in Ansible (its issue 56265, open on 2026-11-23).
        let (failed, all) = (self.doomed.len(), self.slots.len());
        let (Ok(part), Ok(whole)) = (u32::try_from(failed), u32::try_from(all)) else { return Ok(()) };
        if f64::from(part) * 100.0 <= percentage * f64::from(whole) {
            return Ok(());
        }
        Err(Halt {
            fault: Fault::Failed,
            reason: format!("{failed} of {all} hosts failed, more than the {percentage} % of max_fail_percentage"),
            next: "find out why they failed; hosts not named in the recap were not touched".to_owned(),
        }
        .into())
    }

    fn width(&self, ready: &PreparedTask<'_>, scope: &HostScope<'_>) -> usize {
        let throttle = ready.said(scope, |d| d.throttle.as_ref()).ok().flatten().as_ref().and_then(int);
        let throttle = throttle.and_then(|n| usize::try_from(n).ok()).filter(|n| *n > 0).unwrap_or(usize::MAX);
        self.engine.run.options.forks.min(throttle).max(1)
    }

    fn is_fatal(&self, ready: &PreparedTask<'_>, scope: &HostScope<'_>) -> bool {
        let said = match ready.said(scope, |d| d.any_errors_fatal.as_ref()) {
            Ok(Some(value)) => Some(value),
            _ => self.play.any_errors_fatal.as_ref().and_then(|node| ready.rendered(scope, node).ok()),
        };
        said.as_ref().and_then(boolean).unwrap_or(false)
    }

    /// Returns the task's name as displayed: after that of its role.
    pub(super) fn task_name(&self, task: &Task, scope: &HostScope<'_>) -> String {
        if let Some(role) = task.args.get("name").or_else(|| task.args.get("role")).and_then(Node::as_str)
            && task.module == "include_role"
            && task.name.is_none()
        {
            return format!("{} : {role}", written_module(task));
        }
        let name = self.own_name(task, scope);
        scope.role().map_or(name.clone(), |role| format!("{} : {name}", role.name))
    }

    /// Returns the task's own name, or as written if it cannot be rendered.
    pub(super) fn own_name(&self, task: &Task, scope: &HostScope<'_>) -> String {
        let Some(node) = &task.name else { return written_module(task) };
        self.rendered_name(node, scope)
    }

    pub(super) fn rendered_name(&self, node: &Node, scope: &HostScope<'_>) -> String {
        let value = self.engine.run.templates.value(node, scope).unwrap_or_else(|_| node.to_json());
        value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned)
    }

    /// Whether `--start-at-task` was reached, perhaps with this task.
    fn reached(&self, task: &Task) -> bool {
        self.engine.progress(|progress| {
            progress.started |= self.engine.run.options.start_at.as_deref().is_none_or(|name| starts_at(task, name));
            progress.started
        })
    }
}

/// Returns the name of the task's module as the playbook has it, perhaps with `ansible.builtin.` in front.
fn written_module(task: &Task) -> String {
    let place = &task.module_place;
    let written = place.source.text.get(place.start..place.end).unwrap_or_default().trim_matches(['"', '\'']);
    let is_it = written.strip_suffix(task.module.as_str()).is_some_and(|prefix| prefix.starts_with("ansible."))
        // A module of Ansible, whose full name it need not be.
        || (task.module.contains('.') && task.module.ends_with(written));
    if is_it { written.to_owned() } else { task.module.clone() }
}

/// Whether `--start-at-task` selects a task: by its name as written, with `*` and `?` as wildcards.
pub(super) fn starts_at(task: &Task, name: &str) -> bool {
    let own = task.name.as_ref().and_then(Node::as_str).unwrap_or(&task.module);
    // A task of a role is shown with the role's name before its own.
    let name = name.split_once(" : ").map_or(name, |(_, name)| name);
    own == name || was_called(own, name) || wildmatch::WildMatch::new(name).matches(own)
}

fn joined(known: Option<Halt>, more: Halt) -> Halt {
    match known {
        Some(known) => known.joined(more),
        None => more,
    }
}

/// Returns what the run stops for. If one host ran the task for all, the reason does not name that host.
fn grave_of(fault: Fault, results: &[(String, TaskResult)], once: bool) -> Halt {
    let of = results.iter().find(|(_, end)| end.fault == Some(fault));
    let (host, msg) = of.map(|(host, end)| (host.as_str(), end.message())).unwrap_or_default();
    let halt = Halt::of_host(fault, host, &msg);
    match msg.lines().next() {
        Some(first) if once => Halt { reason: first.to_owned(), ..halt },
        _ => halt,
    }
}

/// Whether a host with that status takes no more tasks.
fn is_lost(status: Status) -> bool {
    matches!(status, Status::Failed | Status::Unreachable)
}

fn unreachable_in_roll(host: &str, end: &TaskResult, fault: Fault) -> Halt {
    Halt {
        fault,
        reason: format!("{host} became unreachable during the rolling play: {}", end.message()),
        next: "check the host and its member, then run again; every host is re-checked".to_owned(),
    }
}

fn bug(msg: &str) -> Halt {
    Halt { fault: Fault::Bug, reason: msg.to_owned(), next: "please report this".to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn halt(fault: Fault, reason: &str) -> Halt {
        Halt { fault, reason: reason.to_owned(), next: format!("after {reason}") }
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
        assert_eq!(halt.reason, "h4: down; and full");
    }

    #[test]
    fn a_result_keeps_its_fault_if_the_journal_fails() {
        let down = TaskResult::failure(Fault::MemberDown, "h1: does not come up\nmore");
        let full = || halt(Fault::Disk, "full");
        let told = down.unwritten("h1", full());
        assert_eq!((told.fault, told.reason.as_str()), (Fault::MemberDown, "h1: does not come up; and full"));
        let hidden = TaskResult { hidden: true, ..down };
        assert_eq!(hidden.unwritten("h1", full()).reason, "h1: hidden because of no_log; and full");
        let told = TaskResult::failure(Fault::Failed, "why").unwritten("h1", full());
        assert_eq!((told.fault, told.reason.as_str()), (Fault::Disk, "full; and h1: why"));
        assert_eq!(TaskResult::no_items().unwritten("h1", full()).reason, "full");
    }
}
