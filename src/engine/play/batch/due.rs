//! Keeps the journal informed of the handlers that are due, so that another run can finish them wherever this one ends.

use std::collections::{BTreeMap, BTreeSet};

use crate::engine::play::course::Group;
use crate::engine::play::debt::{Debt, Entry, Notifier, Origin, Stage};
use crate::engine::play::naming::task_key;
use crate::engine::play::outcome::TaskResult;
use crate::engine::play::task::PreparedTask;
use crate::engine::run::halt::{Break, Halt};
use crate::engine::run::interrupt::StopRequest;
use crate::events::{DueHandler, Fault, Kind, Notice, Sets, Status, Tracked, Variables};
use crate::playbook::Task;

use super::Batch;

impl Batch<'_> {
    pub(super) fn debt(&mut self, host: &str) -> &mut Debt {
        self.debts.entry(host.to_owned()).or_default()
    }

    /// Returns a handler as it is due on a host.
    pub(super) fn entry(&self, host: &str, handler: usize) -> Option<&Entry> {
        self.debts.get(host)?.entry(self.handler_keys.get(handler)?)
    }

    /// Records what the end of a task will mean for handlers, before it starts on `targets`.
    pub(super) fn track(
        &mut self,
        group: &Group<'_>,
        prepared: &PreparedTask<'_>,
        targets: &[String],
        section: usize,
    ) -> Result<(), Halt> {
        let task = group.task;
        let notices = self.expect_notices(group, prepared, targets, section);
        let sets = sets_of(task);
        let matters = group.handler.is_some() || task.register.is_some() || sets == Sets::Variables;
        if self.engine.permit.is_none() || self.engine.run.options.command != "run" || (notices.is_empty() && !matters)
        {
            return Ok(());
        }
        let notifying = notices.iter().flat_map(|notice| &notice.hosts);
        let new = notifying.filter(|host| self.engine.progress(|progress| progress.addressed.insert((*host).clone())));
        let handler = group.handler.filter(|_| task.include.is_none());
        self.engine.emit(Kind::TaskTracked(Box::new(Tracked {
            play: self.key.clone(),
            hosts: targets.to_vec(),
            sharers: prepared.sharers.unwrap_or_default().to_vec(),
            handler: handler.and_then(|handler| self.handler_keys.get(handler).cloned()),
            register: task.register.clone(),
            sets,
            addresses: new.map(|host| (host.clone(), self.address(&prepared.fleet.scope(host)))).collect(),
            notices,
        })))
    }

    /// Notes which handlers each host notifies if the task changes it, and returns them.
    fn expect_notices(
        &mut self,
        group: &Group<'_>,
        prepared: &PreparedTask<'_>,
        targets: &[String],
        section: usize,
    ) -> Vec<Notice> {
        if group.chain.iter().all(|directives| directives.notify.is_empty()) {
            return Vec::new();
        }
        let task = task_key(group.task, &group.chain);
        let own = DueHandler { task, section, run: self.engine.run_id().to_owned(), ..DueHandler::default() };
        let mut all: BTreeMap<Vec<DueHandler>, BTreeSet<String>> = BTreeMap::new();
        for host in targets {
            // What a handler notifies follows the same task as that handler.
            let outer = group.handler.and_then(|handler| self.entry(host, handler));
            let due = outer.map_or_else(|| own.clone(), |outer| DueHandler { name: None, ..outer.due.clone() });
            let is_inherited = outer.is_some_and(|outer| outer.origin != Origin::Own);
            let expected = match prepared.notifies(&prepared.scope(host, serde_json::Map::new())) {
                _ if never_changes(group.task) => Vec::new(),
                Ok(names) => self.due_handlers(&names, &due),
                Err(_) => vec![due.clone()],
            };
            all.entry(expected.clone()).or_default().insert(host.clone());
            self.debt(host).notifier = Some(Notifier { due, is_inherited, expected });
        }
        all.into_iter()
            .filter(|(handlers, _)| !handlers.is_empty())
            .map(|(handlers, hosts)| Notice { hosts, handlers })
            .collect()
    }

    /// Returns the handlers with these names or topics, each due like `due`.
    pub(super) fn due_handlers(&self, names: &[String], due: &DueHandler) -> Vec<DueHandler> {
        let found = names.iter().flat_map(|name| self.handlers_called(name));
        found.map(|handler| DueHandler { name: self.handler_keys.get(handler).cloned(), ..due.clone() }).collect()
    }

    /// Ends the notice of a task on a host. If the task has changed the host and then failed, its handlers are due all the same: the next run may find
    /// nothing left to change.
    pub(super) fn end_notice(&mut self, host: &str, end: &TaskResult) {
        let was_cut_off = self.engine.progress(|progress| progress.cut_off.remove(host));
        let Some(debt) = self.debts.get_mut(host) else { return };
        let Some(notifier) = debt.notifier.take() else { return };
        if end.changed() || end.fault.is_some() {
            debt.mark_unrecorded();
        }
        if matches!(end.status, Status::Failed | Status::Unreachable) && (was_cut_off || end.has_changed_items()) {
            notifier.expected.into_iter().for_each(|due| debt.add(due, Stage::Unfinished, Origin::Own));
        }
    }

    /// Notes how a handler has ended on its hosts. With `for_all`, one host has run it for these.
    pub(super) fn note_handler_ran(&mut self, group: &Group<'_>, results: &[(String, TaskResult)], for_all: bool) {
        let Some(name) = group.handler.and_then(|handler| self.handler_keys.get(handler).cloned()) else { return };
        for (host, end) in results {
            let hosts = if for_all { &group.hosts[..] } else { std::slice::from_ref(host) };
            let variables = Variables::of(&end.result, group.task.register.as_deref(), sets_of(group.task));
            for host in hosts {
                self.outdate(host, &variables.values);
                let is_it = |entry: &Entry| entry.due.name.as_ref() == Some(&name);
                match self.debt(host) {
                    debt if end.status == Status::Failed && end.fault != Some(Fault::Stopped) => {
                        debt.mark_failed(&name)
                    }
                    _ if end.is_left_to_do() => {}
                    debt if end.included.is_empty() => drop(debt.remove(is_it)),
                    debt => debt.advance(Stage::Including, is_it),
                }
            }
        }
    }

    /// Notes that a handler needs no module on these hosts, or that another host has run it for them.
    pub(super) fn note_handler_passed(&mut self, handler: usize, hosts: &[String]) {
        let name = self.handler_keys.get(handler).cloned();
        hosts.iter().for_each(|host| drop(self.debt(host).remove(|entry| entry.due.name == name)));
    }

    /// Records what is due after a task has ended on these hosts, and has included its files.
    pub(super) fn record_after(&mut self, hosts: &[String]) -> Result<(), Halt> {
        for host in hosts {
            self.debts.get_mut(host).into_iter().for_each(Debt::close_includes);
        }
        self.record_debts()
    }

    /// Records what is due on each host on which that has changed.
    pub(super) fn record_debts(&mut self) -> Result<(), Halt> {
        let mut all: BTreeMap<Vec<DueHandler>, Vec<String>> = BTreeMap::new();
        for (host, debt) in self.debts.iter_mut().filter(|(_, debt)| debt.notifier.is_none()) {
            debt.take_unrecorded().into_iter().for_each(|handlers| all.entry(handlers).or_default().push(host.clone()));
        }
        for (handlers, hosts) in all.into_iter().filter(|_| self.engine.permit.is_some()) {
            self.engine.emit(Kind::HandlersDue { play: self.key.clone(), hosts, handlers })?;
        }
        Ok(())
    }

    /// Decides what stays due when the batch has ended, records it, and names it.
    pub(super) fn close_debts(&mut self, end: &Result<(), Break>) -> Result<(), Halt> {
        let engine = self.engine;
        let halt = if let Err(Break::Run(halt)) = end { Some(halt.fault) } else { None };
        let failure = halt.filter(|_| engine.interrupt.request() == StopRequest::None);
        let mut gone: BTreeMap<(String, String), Vec<String>> = BTreeMap::new();
        for (host, debt) in &mut self.debts {
            let state = engine.hosts.of(host);
            // The task has not started there, or its end could not be recorded.
            debt.notifier = None;
            if halt.is_none() && !state.is_lost() {
                // A host that leaves a play early does not run its handlers, as in Ansible.
                debt.remove(|entry| entry.origin == Origin::Own);
            }
            let fault = engine.hosts.fault_of(std::slice::from_ref(host)).or(failure);
            if fault.is_some_and(|fault| fault != Fault::Stopped) && !engine.members.is_on(host) {
                debt.mark_after_failure();
            }
            if end.is_ok() && state.is_active() && engine.run.options.runs_all_tasks() {
                for Entry { due, .. } in debt.remove(|entry| entry.stage == Stage::Waiting) {
                    gone.entry((due.run.clone(), due.shown_name())).or_default().push(host.clone());
                }
            }
        }
        for ((run, name), hosts) in gone {
            let hosts = hosts.join(", ");
            engine.warn_once(format!(
                "the handler `{name}` did not run on {hosts}: run {run} left it due, but the play no longer has it"
            ));
        }
        self.record_debts()?;
        self.report_left_out()
    }

    /// Names the handlers that stay due. Dormant ones were named when the batch started.
    fn report_left_out(&self) -> Result<(), Halt> {
        let mut left: BTreeMap<(Option<usize>, String), Vec<String>> = BTreeMap::new();
        for (host, debt) in self.debts.iter().filter(|_| self.engine.permit.is_some()) {
            for Entry { due, .. } in debt.handlers().filter(|entry| entry.stage != Stage::Dormant) {
                let position = due.name.as_deref().and_then(|name| self.handler_with(name));
                left.entry((position, self.shown_name(due))).or_default().push(host.clone());
            }
        }
        left.into_iter().try_for_each(|((_, handler), hosts)| self.engine.emit(Kind::HandlersLeft { handler, hosts }))
    }

    /// Returns the name of a due handler for people.
    pub(super) fn shown_name(&self, due: &DueHandler) -> String {
        let rendered = due.name.as_deref().and_then(|name| self.handler_names.get(self.handler_with(name)?));
        rendered.cloned().unwrap_or_else(|| due.shown_name())
    }
}

fn sets_of(task: &Task) -> Sets {
    match task.module.as_str() {
        "set_fact" => Sets::Variables,
        "setup" | "include_vars" | "add_host" | "group_by" | "getent" => Sets::Facts,
        name if name.ends_with("_facts") => Sets::Facts,
        _ => Sets::Nothing,
    }
}

/// Whether a task has `changed_when: false`.
fn never_changes(task: &Task) -> bool {
    task.changed_when.iter().flatten().any(|condition| condition.text.eq_ignore_ascii_case("false"))
}
