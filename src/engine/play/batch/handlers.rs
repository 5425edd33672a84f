//! Handlers: tasks that run at the end of a section because something changed.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};

use crate::engine::play::debt::{Origin, Stage};
use crate::engine::play::naming::{numbered, own_name, task_key};
use crate::engine::run::halt::{Break, input};
use crate::engine::run::scope::HostScope;
use crate::events::DueHandler;
use crate::inventory::nearest;
use crate::modules::arguments::boolean;
use crate::playbook::{Directives, Handler};

use super::{Batch, Notice};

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
                let missing = format!("the play has no handler `{name}`{near}");
                if self.engine.run.options.error_on_missing_handler {
                    return Err(input(missing).on(host).into());
                }
                self.engine.warn_once(missing);
                continue;
            }
            found.into_iter().for_each(|handler| self.notify_one(host, handler, due, origin));
            let notices = self.notices.entry(host.to_owned()).or_default();
            notices.retain(|notice| notice.name != *name);
            notices.push(Notice { name: name.clone(), due: due.clone(), origin });
        }
        Ok(())
    }

    /// Adds the handlers of an included role. What has been notified and has not run yet may mean them from now on, in place of earlier ones.
    pub(super) fn add_handlers(&mut self, handlers: Vec<Handler>) {
        if handlers.is_empty() {
            return;
        }
        let notices = std::mem::take(&mut self.notices);
        let before: BTreeMap<&String, Vec<usize>> =
            notices.iter().map(|(host, own)| (host, self.handlers_for(own))).collect();
        let first = self.handlers.len();
        let lists = self.handlers.iter().map(|handler| handler.list).max().unwrap_or_default();
        for handler in handlers {
            self.push_handler(Handler { list: lists + handler.list, ..handler }, None);
        }
        self.key_handlers();
        self.name_handlers(first);
        for (host, own) in &notices {
            for Notice { name, due, origin } in own {
                let new = self.handlers_called(name).into_iter().filter(|handler| *handler >= first);
                new.for_each(|handler| self.notify_one(host, handler, due, *origin));
            }
            let now = self.handlers_for(own);
            let replaced = before.get(host).into_iter().flatten().filter(|handler| !now.contains(handler));
            replaced.for_each(|handler| self.withdraw(host, *handler));
        }
        self.notices = notices;
    }

    /// Adds a handler, or a task that the handler `by` includes, and returns its position.
    pub(super) fn push_handler(&mut self, handler: Handler, by: Option<usize>) -> usize {
        let position = self.handlers.len();
        let outer = by.and_then(|by| self.handler_order.get(by)).into_iter().flatten();
        self.handler_order.push(outer.copied().chain([position]).collect());
        self.handlers.push(self.engine.library.handlers.push_get(Box::new(handler)));
        position
    }

    fn handlers_for(&self, notices: &[Notice]) -> Vec<usize> {
        notices.iter().flat_map(|notice| self.handlers_called(&notice.name)).collect()
    }

    /// Takes back the notification of a handler, unless an earlier run has left it due.
    fn withdraw(&mut self, host: &str, handler: usize) {
        let key = self.handler_keys.get(handler).cloned();
        if !self.debt(host).remove(|entry| entry.due.name == key && entry.origin == Origin::Own).is_empty() {
            self.notified.entry(host.to_owned()).or_default().remove(&handler);
        }
    }

    pub(super) fn notify_one(&mut self, host: &str, handler: usize, due: &DueHandler, origin: Origin) {
        let due = DueHandler { name: self.handler_keys.get(handler).cloned(), ..due.clone() };
        self.debt(host).add(due, Stage::Notified, origin);
        self.notified.entry(host.to_owned()).or_default().insert(handler);
    }

    /// Returns the handler with that name, and all handlers that listen to it. Of several with the same name, only one counts: the first of the last
    /// list that has one. The name may begin with that of the role. Tasks that a handler has included cannot be notified.
    pub(super) fn handlers_called(&self, name: &str) -> Vec<usize> {
        let all = self.handlers.iter().zip(&self.handler_names).zip(&self.handler_order).enumerate();
        let mut found: Vec<(usize, &Handler, Option<&str>)> = all
            .filter(|(_, (_, order))| order.len() == 1)
            .map(|(index, ((handler, own), _))| (index, *handler, handler.task.name.as_ref().map(|_| own.as_str())))
            .filter(|(_, handler, own)| is_called(handler, *own, name) || listens(handler, name))
            .collect();
        found.sort_by_key(|(index, handler, _)| (Reverse(handler.list), *index));
        let named = found.iter().find(|(_, handler, own)| is_called(handler, *own, name));
        let mut seen = HashSet::new();
        let listening =
            found.iter().filter(|(_, handler, own)| listens(handler, name) && own.is_none_or(|own| seen.insert(own)));
        named.into_iter().chain(listening).map(|(index, ..)| *index).collect()
    }

    /// Whether failed hosts still run their handlers. The play's keyword takes precedence over the command line.
    pub(super) fn forces_handlers(&self) -> bool {
        let value = self.play.force_handlers.as_ref().and_then(|node| self.hosts().keyword(node).ok());
        value.as_ref().and_then(boolean).unwrap_or(self.engine.run.options.force_handlers)
    }
}

/// Whether `name` means the handler that has this name of its own.
fn is_called(handler: &Handler, own: Option<&str>, name: &str) -> bool {
    let Some(own) = own.filter(|own| name.ends_with(own)) else { return false };
    let role = handler.around.iter().rev().find_map(|directives| directives.role.as_ref());
    own == name || role.is_some_and(|role| role.names_of(own).iter().any(|known| known == name))
}

fn listens(handler: &Handler, name: &str) -> bool {
    handler.listen.iter().any(|topic| topic == name)
}
