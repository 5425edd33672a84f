//! Takes over the handlers that earlier runs have left due, and notifies each again where the play had notified it.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use crate::engine::cluster::asker::Asker;
use crate::engine::cluster::fleet::PlayHosts;
use crate::engine::play::course::Group;
use crate::engine::play::debt::{Entry, Origin, Stage};
use crate::engine::play::earlier::{self, Inheritance};
use crate::engine::play::naming::{play_key, task_key};
use crate::engine::run::halt::{Break, Halt};
use crate::engine::run::reach::resolve;
use crate::engine::run::scope::HostScope;
use crate::events::{Changed, Due, DueHandler, Finished, Kind, TakenOver, fingerprint};
use crate::transport::{BoxFuture, Target};

use super::Batch;

/// The section of a play with its roles and `tasks`.
const TASKS: usize = 1;

impl Batch<'_> {
    /// Takes over what earlier runs have left due in this play on the batch's hosts, and says so.
    pub(super) async fn take_over(&mut self) -> Result<(), Halt> {
        let options = &self.engine.run.options;
        if options.due.is_empty() && options.left_handlers.is_empty() {
            return Ok(());
        }
        let hosts = self.hosts();
        let dues = self.claim_dues(&hosts);
        let forgets = self.forgets(&hosts, &dues).await;
        for (due, forgets) in dues.into_iter().zip(forgets) {
            if self.engine.permit.is_some() {
                let address = self.address(&hosts.scope(&due.host));
                let taken = TakenOver { due: due.clone(), play: self.key.clone(), address };
                self.engine.emit(Kind::HandlersTakenOver(Box::new(taken)))?;
            }
            self.debt(&due.host).inherit(&due, forgets);
        }
        self.take_over_by_names();
        let mut all: BTreeMap<(String, String, bool), Vec<String>> = BTreeMap::new();
        for (host, debt) in &self.debts {
            for Entry { due, stage, .. } in debt.handlers() {
                let line = (self.shown_name(due), due.run.clone(), *stage != Stage::Dormant);
                all.entry(line).or_default().push(host.clone());
            }
        }
        for ((handler, run, runs), hosts) in all {
            self.engine.emit(Kind::HandlerInherited { handler, hosts, run, runs })?;
        }
        self.record_debts()
    }

    /// Returns what is due in this play on the batch's hosts, and notes that this run has it now.
    fn claim_dues(&self, hosts: &PlayHosts<'_>) -> Vec<Due> {
        let all = self.engine.run.options.due.iter().enumerate();
        all.filter(|(_, due)| self.slots.contains(&due.host) && self.engine.hosts.of(&due.host).is_active())
            .filter(|(_, due)| self.is_play_of(due) && self.is_machine_of(hosts, due))
            .filter(|(number, _)| self.engine.progress(|progress| progress.taken_over.insert(*number)))
            .map(|(_, due)| due.clone())
            .collect()
    }

    /// Whether the handlers belong to this play. If their own was renamed, that is the first play which has them.
    fn is_play_of(&self, due: &Due) -> bool {
        let run = self.engine.run;
        let mut names = due.handlers.iter().filter_map(|handler| handler.name.as_ref());
        due.play == self.key
            || (names.any(|name| self.handler_keys.contains(name))
                && run.each_play().all(|(play, _)| play_key(run, play) != due.play))
    }

    /// Whether the host's name still means the same machine. A resumed run has the same inventory, in which the address may have been corrected.
    fn is_machine_of(&self, hosts: &PlayHosts<'_>, due: &Due) -> bool {
        let is_of = |run: &String| *run == due.run || due.handlers.iter().any(|handler| handler.run == *run);
        self.engine.run.options.resumes.as_ref().is_some_and(is_of)
            || due.address == self.address(&hosts.scope(&due.host))
    }

    /// Returns the fingerprint of the machine that a host's name stands for. The login does not count.
    pub(super) fn address(&self, scope: &HostScope<'_>) -> String {
        let resolved = resolve(scope, &[&self.play.directives]);
        fingerprint(&resolved.map(|resolved| Target { user: None, ..resolved.target }.place()).unwrap_or_default())
    }

    /// Returns for each host whether handlers that a failure kept from running are forgotten there, as in Ansible. They are not if the host has a cluster
    /// member, or if the operator resumes the run.
    async fn forgets(&self, hosts: &PlayHosts<'_>, dues: &[Due]) -> Vec<bool> {
        let asker = Asker::of(hosts.fleet());
        let is_resumed = self.engine.run.options.resumes.is_some();
        let mut each: Vec<BoxFuture<'_, bool>> = Vec::new();
        for due in dues {
            each.push(Box::pin(async move {
                if is_resumed || !due.handlers.iter().any(|handler| handler.after_failure) {
                    return false;
                }
                let Some(asker) = asker else { return true };
                // A host that cannot be reached fails its first task.
                !asker.found(&due.host).await.is_ok_and(|found| found.has_members())
            }));
        }
        self.engine.on_each(each).await
    }

    /// Takes over the handlers of which only the names are known, as in older journals, in the first play that has them.
    fn take_over_by_names(&mut self) {
        let options = &self.engine.run.options;
        let run = options.resumes.clone().unwrap_or_default();
        for (name, hosts) in &options.left_handlers {
            let due = DueHandler { section: TASKS, run: run.clone(), ..DueHandler::default() };
            let handlers = self.due_handlers(std::slice::from_ref(name), &due);
            for host in hosts.iter().filter(|_| !handlers.is_empty()) {
                let pair = (name.clone(), host.clone());
                if self.slots.contains(host) && self.engine.progress(|progress| progress.notified_again.insert(pair)) {
                    self.debt(host).inherit(&Due { handlers: handlers.clone(), ..Due::default() }, false);
                }
            }
        }
    }

    /// Notifies the handlers again that this task has notified in an earlier run, on the hosts that have passed it.
    pub(super) fn notify_after_task<'h>(&mut self, group: &Group<'_>, hosts: impl Iterator<Item = &'h String>) {
        if group.handler.is_none() && group.chain.iter().any(|directives| !directives.notify.is_empty()) {
            let task = task_key(group.task, &group.chain);
            hosts.for_each(|host| self.notify_waiting(host, |due| due.task == task));
        }
    }

    /// Notifies the handlers of a section again whose tasks were not reached: tags or conditions may have left them out, or they were renamed.
    pub(super) fn notify_after_section(&mut self, section: usize, hosts: &[String]) {
        for host in hosts.iter().filter(|host| self.engine.hosts.of(host).is_active()) {
            self.notify_waiting(host, |due| due.section <= section);
        }
    }

    /// Notifies all that still waits on hosts that leave the play early, if the operator resumes the run. Returns whether they have handlers to run.
    pub(super) fn notify_before_leaving(&mut self, hosts: &[String]) -> bool {
        if self.engine.run.options.resumes.is_none() {
            return false;
        }
        self.notify_after_section(usize::MAX, hosts);
        let mut has_handlers = false;
        for host in hosts {
            // Only once: handlers may notify each other.
            let is_first = !std::mem::replace(&mut self.debt(host).has_flushed_first, true);
            let mut notified = self.notified.get(host).into_iter().flatten();
            has_handlers |= is_first
                && notified.any(|handler| self.entry(host, *handler).is_some_and(|entry| entry.origin != Origin::Own));
        }
        has_handlers
    }

    fn notify_waiting(&mut self, host: &str, is_meant: impl Fn(&DueHandler) -> bool) {
        let waiting = self.debts.get(host).into_iter().flat_map(|debt| debt.handlers());
        let waiting = waiting.filter(|entry| entry.stage == Stage::Waiting && is_meant(&entry.due));
        let found: Vec<(usize, DueHandler)> = waiting
            .filter_map(|entry| Some((self.handler_with(entry.due.name.as_deref()?)?, entry.due.clone())))
            .collect();
        for (handler, due) in &found {
            self.debt(host).advance(Stage::Notified, |entry| entry.due.is_like(due));
            self.notified.entry(host.to_owned()).or_default().insert(*handler);
        }
        if let Some((_, due)) = found.first() {
            self.restore_finished(host, due);
        }
    }

    /// Sets the variables of the handlers that had finished, since the due ones may need them. A handler whose variables the journal hides runs again,
    /// unless it has stopped a member.
    fn restore_finished(&mut self, host: &str, due: &DueHandler) {
        if std::mem::replace(&mut self.debt(host).has_restored, true) {
            return;
        }
        let mut kept = Vec::new();
        for finished in std::mem::take(&mut self.debt(host).finished) {
            if earlier::is_partial(&finished.variables) && !finished.stopped_member {
                self.notify_finished(host, &finished, due);
                continue;
            }
            for (name, value) in &finished.variables.values {
                earlier::unmasked(value, None).into_iter().for_each(|value| self.engine.store.set(host, name, value));
            }
            kept.push(finished);
        }
        self.debt(host).finished = kept;
    }

    /// Notifies a handler that had finished. An included task needs no notification: its handler includes it again.
    fn notify_finished(&mut self, host: &str, finished: &Finished, due: &DueHandler) {
        let Some(handler) = self.handler_with(&finished.handler) else { return };
        let due = DueHandler { name: Some(finished.handler.clone()), ..due.clone() };
        self.debt(host).add(due, Stage::Notified, Origin::Earlier);
        self.notified.entry(host.to_owned()).or_default().insert(handler);
    }

    /// Notifies the handlers of a task that has changed the host in an earlier run, if that run has not recorded their names.
    pub(super) fn notify_for_before(
        &mut self,
        host: &str,
        group: &Group<'_>,
        shown: &str,
        names: &[String],
    ) -> Result<(), Break> {
        let Some(notifier) = self.debts.get(host).and_then(|debt| debt.notifier.clone()) else { return Ok(()) };
        let is_meant = |entry: &Entry| entry.stage == Stage::Waiting && entry.due.is_like(&notifier.due);
        if let Some(entry) = self.debt(host).remove(is_meant).pop() {
            return self.notify_as(host, names, &entry.due, Origin::Earlier);
        }
        let place = group.task.place.to_string();
        let mut before = self.engine.run.options.changed_before.iter().enumerate();
        let Some((number, change)) = before.find(|(_, change)| change.host == host && change.is(shown, &place)) else {
            return Ok(());
        };
        if !self.engine.progress(|progress| progress.changes_notified.insert(number)) {
            return Ok(());
        }
        for handler in names.iter().flat_map(|name| self.handlers_called(name)).collect::<Vec<_>>() {
            if !self.handler_names.get(handler).is_some_and(|name| has_succeeded(change, name)) {
                self.notify_one(host, handler, &notifier.due, Origin::Earlier);
            }
        }
        Ok(())
    }

    /// Returns what a handler gets from the earlier runs that notified it on a host.
    pub(super) fn inheritance(&self, host: &str, handler: usize) -> Option<Inheritance> {
        let entry = self.entry(host, handler).filter(|entry| entry.origin != Origin::Own)?;
        let debt = self.debts.get(host)?;
        let mut views = earlier::views(&debt.variables, |name| self.engine.store.set_value(host, name));
        for extra in &self.engine.run.options.extra {
            views.iter_mut().for_each(|view| drop(view.shift_remove(&extra.key)));
        }
        let restarts = debt.restarts.iter().filter(|restart| Some(&restart.handler) == entry.due.name.as_ref());
        Some(Inheritance {
            run: entry.due.run.clone(),
            views,
            is_partial: debt.variables.iter().any(earlier::is_partial),
            restarts: restarts.filter(|_| entry.origin == Origin::Earlier).cloned().collect(),
        })
    }

    /// Lets the handlers that follow see the variables that one has just set, whatever they were in an earlier run.
    pub(super) fn outdate(&mut self, host: &str, values: &Map<String, Value>) {
        for variables in self.debts.get_mut(host).into_iter().flat_map(|debt| &mut debt.variables) {
            variables.values.retain(|name, _| !values.contains_key(name));
        }
    }
}

/// Whether a handler has succeeded since a change of the resumed run, which shows it with its role's name.
fn has_succeeded(change: &Changed, name: &str) -> bool {
    change.handled.iter().any(|done| done.rsplit(" : ").next() == Some(name))
}
