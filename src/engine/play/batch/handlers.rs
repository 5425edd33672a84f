//! Handlers: tasks that run at the end of a section because something changed.

use std::collections::BTreeMap;

use crate::engine::play::naming::own_name;
use crate::engine::play::outcome::TaskResult;
use crate::engine::run::halt::{Break, input};
use crate::engine::run::scope::HostScope;
use crate::events::{Changed, Kind};
use crate::inventory::nearest;
use crate::modules::arguments::boolean;
use crate::playbook::{Directives, Handler};

use super::Batch;

impl<'b> Batch<'b> {
    /// Renders the names of the handlers from this one on, with the play's variables. A name that cannot be rendered stays as written.
    pub(super) fn name_handlers(&mut self, first: usize) {
        let play_hosts = self.hosts();
        self.handler_names.truncate(first);
        for handler in self.handlers.iter().skip(first) {
            let chain: Vec<&Directives> = handler.around.iter().chain([&handler.task.directives]).collect();
            let scope = HostScope { chain: &chain, ..play_hosts.scope("") };
            self.handler_names.push(own_name(&handler.task, &scope));
        }
    }

    /// Records that a host notified these handlers.
    pub(crate) fn notify(&mut self, host: &str, names: &[String]) -> Result<(), Break> {
        for name in names {
            let found = self.handlers_called(name);
            if found.is_empty() {
                let near = nearest(name, self.handler_names.iter().map(String::as_str));
                let near = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
                return Err(input(format!("the play has no handler `{name}`{near}")).on(host).into());
            }
            self.owed.extend(found.iter().map(|handler| (*handler, host.to_owned())));
            self.notified.entry(host.to_owned()).or_default().extend(found);
        }
        Ok(())
    }

    /// Notifies the handlers of a task that finds nothing to change, if it changed the host in the resumed run and they may not have run since.
    pub(super) fn notify_for_before(
        &mut self,
        host: &str,
        task: &str,
        place: &str,
        names: &[String],
    ) -> Result<(), Break> {
        let before = self.engine.run.options.changed_before.iter().enumerate();
        let mut mine = before.filter(|(_, change)| change.host == host && change.is(task, place));
        let Some((index, change)) = mine.next() else { return Ok(()) };
        if names.is_empty() || !self.engine.progress(|progress| progress.changes_notified.insert(index)) {
            return Ok(());
        }
        self.notify(host, names)?;
        let handled: Vec<usize> = names
            .iter()
            .flat_map(|name| self.handlers_called(name))
            .filter(|handler| self.handler_names.get(*handler).is_some_and(|name| has_succeeded(change, name)))
            .collect();
        self.owed.retain(|(handler, owed)| owed != host || !handled.contains(handler));
        if let Some(notified) = self.notified.get_mut(host) {
            notified.retain(|handler| !handled.contains(handler));
        }
        Ok(())
    }

    /// Notifies the handlers that the resumed run has left out on these hosts, in the first play that has them.
    pub(super) fn notify_again(&mut self) {
        for (name, hosts) in &self.engine.run.options.left_handlers {
            let found = self.handlers_called(name);
            for host in hosts.iter().filter(|host| !found.is_empty() && self.slots.contains(host)) {
                if self.engine.progress(|progress| progress.notified_again.insert((name.clone(), host.clone()))) {
                    self.owed.extend(found.iter().map(|handler| (*handler, host.clone())));
                    self.notified.entry(host.clone()).or_default().extend(&found);
                }
            }
        }
    }

    /// Records on which hosts a handler has succeeded.
    pub(super) fn note_handler_ran(
        &mut self,
        handler: usize,
        results: &[(String, TaskResult)],
        for_all: Option<&[String]>,
    ) {
        let ran = results.iter().filter(|(_, end)| !end.is_left_to_do()).map(|(host, _)| host);
        let ran: Vec<String> = match for_all {
            Some(hosts) if ran.clone().next().is_some() => hosts.to_vec(),
            _ => ran.cloned().collect(),
        };
        self.owed.retain(|(owed, host)| *owed != handler || !ran.contains(host));
    }

    /// Returns the handler with that name, and all handlers that listen to it. If several have the name, those of the play come before those of its
    /// roles, and a later role's before an earlier one's. The name may begin with that of the role.
    fn handlers_called(&self, name: &str) -> Vec<usize> {
        let all = self.handlers.iter().zip(&self.handler_names).enumerate();
        let named = all
            .filter(|(_, (handler, known))| is_called(handler, known, name))
            .map(|(index, (handler, _))| (index >= self.play.handlers.len(), handler.list, std::cmp::Reverse(index)));
        let named = named.max().map(|(_, _, std::cmp::Reverse(index))| index);
        let listening = self.handlers.iter().enumerate();
        let listening = listening.filter(|(_, handler)| handler.listen.iter().any(|topic| topic == name));
        named.into_iter().chain(listening.map(|(index, _)| index)).collect()
    }

    /// Reports handlers that were notified but did not run, because their hosts failed or the run ends here.
    pub(super) fn report_left_out(&self, run_ends: bool) -> Result<(), Break> {
        let mut left: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        for (handler, host) in self.owed.iter().filter(|(_, host)| run_ends || self.engine.hosts.of(host).is_lost()) {
            left.entry(*handler).or_default().push(host.clone());
        }
        for (handler, hosts) in left.into_iter().filter(|_| self.engine.permit.is_some()) {
            let handler = self.handler_names.get(handler).cloned().unwrap_or_default();
            self.engine.emit(Kind::HandlersLeft { handler, hosts })?;
        }
        Ok(())
    }

    /// Whether failed hosts still run their handlers.
    pub(super) fn forces_handlers(&self) -> bool {
        let value = self.play.force_handlers.as_ref().and_then(|node| self.hosts().keyword(node).ok());
        value.as_ref().and_then(boolean).unwrap_or(false) || self.engine.run.options.force_handlers
    }
}

/// Whether a handler has succeeded since a change of the resumed run, which shows it with its role's name.
fn has_succeeded(change: &Changed, name: &str) -> bool {
    change.handled.iter().any(|done| done.rsplit(" : ").next() == Some(name))
}

/// Whether `name` means the handler whose own name is `known`.
fn is_called(handler: &Handler, known: &str, name: &str) -> bool {
    let role = handler.around.iter().rev().find_map(|directives| directives.role.as_ref());
    known == name
        || role
            .is_some_and(|role| name.strip_prefix(&role.name).and_then(|rest| rest.strip_prefix(" : ")) == Some(known))
}
