//! Handlers: tasks that run at the end of a section because something changed.

use crate::engine::play::debt::{Origin, Stage};
use crate::engine::play::naming::{numbered, own_name, task_key};
use crate::engine::run::halt::{Break, input};
use crate::engine::run::scope::HostScope;
use crate::events::DueHandler;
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

    /// Gives each new handler the name by which another run finds it.
    pub(super) fn key_handlers(&mut self) {
        for handler in self.handlers.iter().skip(self.handler_keys.len()) {
            let name = task_key(&handler.task, &handler.around.iter().collect::<Vec<_>>());
            let key = (1..).map(|number| numbered(&name, number)).find(|key| !self.handler_keys.contains(key));
            self.handler_keys.extend(key);
        }
    }

    /// Returns the handler that another run knows by this name.
    pub(super) fn handler_with(&self, key: &str) -> Option<usize> {
        self.handler_keys.iter().position(|known| known == key)
    }

    /// Notifies these handlers, since the host's current task has changed something.
    pub(super) fn notify(&mut self, host: &str, names: &[String]) -> Result<(), Break> {
        let Some(notifier) = self.debts.get(host).and_then(|debt| debt.notifier.clone()) else { return Ok(()) };
        self.debt(host).remove(|entry| entry.due.is_like(&notifier.due));
        self.notify_as(host, names, &notifier.due, if notifier.is_inherited { Origin::Both } else { Origin::Own })
    }

    /// Notifies the handlers with these names or topics, each due like `due`.
    pub(super) fn notify_as(
        &mut self,
        host: &str,
        names: &[String],
        due: &DueHandler,
        origin: Origin,
    ) -> Result<(), Break> {
        for name in names {
            let found = self.handlers_called(name);
            if found.is_empty() {
                let near = nearest(name, self.handler_names.iter().map(String::as_str));
                let near = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
                return Err(input(format!("the play has no handler `{name}`{near}")).on(host).into());
            }
            found.into_iter().for_each(|handler| self.notify_one(host, handler, due, origin));
        }
        Ok(())
    }

    pub(super) fn notify_one(&mut self, host: &str, handler: usize, due: &DueHandler, origin: Origin) {
        let due = DueHandler { name: self.handler_keys.get(handler).cloned(), ..due.clone() };
        self.debt(host).add(due, Stage::Notified, origin);
        self.notified.entry(host.to_owned()).or_default().insert(handler);
    }

    /// Returns the handler with that name, and all handlers that listen to it. If several have the name, those of the play come before those of its
    /// roles, and a later role's before an earlier one's. The name may begin with that of the role.
    pub(super) fn handlers_called(&self, name: &str) -> Vec<usize> {
        let all = self.handlers.iter().zip(&self.handler_names).enumerate();
        let named = all
            .filter(|(_, (handler, known))| is_called(handler, known, name))
            .map(|(index, (handler, _))| (index >= self.play.handlers.len(), handler.list, std::cmp::Reverse(index)));
        let named = named.max().map(|(_, _, std::cmp::Reverse(index))| index);
        let listening = self.handlers.iter().enumerate();
        let listening = listening.filter(|(_, handler)| handler.listen.iter().any(|topic| topic == name));
        named.into_iter().chain(listening.map(|(index, _)| index)).collect()
    }

    /// Whether failed hosts still run their handlers.
    pub(super) fn forces_handlers(&self) -> bool {
        let value = self.play.force_handlers.as_ref().and_then(|node| self.hosts().keyword(node).ok());
        value.as_ref().and_then(boolean).unwrap_or(false) || self.engine.run.options.force_handlers
    }
}

/// Whether `name` means the handler whose own name is `known`.
fn is_called(handler: &Handler, known: &str, name: &str) -> bool {
    let role = handler.around.iter().rev().find_map(|directives| directives.role.as_ref());
    known == name
        || role
            .is_some_and(|role| name.strip_prefix(&role.name).and_then(|rest| rest.strip_prefix(" : ")) == Some(known))
}
