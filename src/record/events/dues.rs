//! Folds the events of one run into the handlers that it has left due.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use serde_json::{Map, Value};

use super::{Due, DueHandler, Fault, Finished, Kind, Restart, Sets, Status, TakenOver, Tracked, Variables};

/// A host and a play.
type Place = (String, String);

/// The handlers that are due according to the events of a run so far.
#[derive(Debug, Default)]
pub struct Dues {
    run: String,
    due: BTreeMap<Place, Due>,
    /// The places at which this run has notified handlers itself.
    own: BTreeSet<Place>,
    /// The places whose handlers this run has taken over, each with the run that had them.
    taken: BTreeSet<(String, Place)>,
    /// The task that each host has started and not ended.
    running: HashMap<String, Arc<Tracked>>,
    /// The hosts whose current task had permission to stop a member.
    stopping: BTreeSet<String>,
    /// The hosts for whose tasks the run did not wait.
    detached: BTreeSet<String>,
    variables: HashMap<String, Variables>,
    addresses: HashMap<String, String>,
}

impl Dues {
    /// Applies the next event.
    pub fn fold(&mut self, kind: &Kind) {
        match kind {
            Kind::RunStarted { run, .. } => self.run.clone_from(run),
            Kind::HandlersTakenOver(due) => self.take_over(due),
            Kind::TaskTracked(task) => self.start_task(task),
            Kind::StopAsked { host, verdict } if verdict.may => self.stopping.extend([host.clone()]),
            Kind::RestartAhead { host, restart } => self.note_restart(host, restart),
            Kind::TaskEnded { host, status, changed, fault, result, .. } => {
                let is_unknown = *status == Status::Unreachable || *fault == Some(Fault::OutcomeUnknown);
                self.end_task(host, *status, *changed || is_unknown, result);
            }
            Kind::HandlersDue { play, hosts, handlers } => hosts.iter().for_each(|host| self.set(host, play, handlers)),
            Kind::Detached { hosts } => self.detached.extend(hosts.iter().cloned()),
            // A run that waits for its tasks reports the end of each one that has started.
            Kind::RunEnded { .. } => self.running.retain(|host, _| self.detached.contains(host)),
            _ => {}
        }
    }

    /// Whether this run has taken over what was due in another one.
    #[must_use]
    pub fn has_taken(&self, due: &Due) -> bool {
        self.taken.contains(&(due.run.clone(), (due.host.clone(), due.play.clone())))
    }

    /// Returns the runs from which this one has taken over handlers.
    pub fn predecessors(&self) -> impl Iterator<Item = &str> {
        self.taken.iter().map(|(run, _)| run.as_str())
    }

    /// Returns what is due if the run ends here. A task that was cut off counts as a change.
    pub fn finish(&mut self) -> Vec<Due> {
        for (host, task) in std::mem::take(&mut self.running) {
            if self.notify(&host, &task) {
                let unknown =
                    Map::from_iter([("censored".to_owned(), true.into()), ("changed".to_owned(), true.into())]);
                self.keep(&host, Variables::of(&unknown, task.register.as_deref(), Sets::Nothing));
            }
        }
        let mut all = Vec::new();
        for (place, mut due) in std::mem::take(&mut self.due).into_iter().filter(|(_, due)| !due.handlers.is_empty()) {
            if self.own.contains(&place) {
                due.variables.extend(self.variables.get(&due.host).cloned());
            }
            let address = self.addresses.get(&due.host).cloned().unwrap_or_default();
            all.push(Due { run: self.run.clone(), address, ..due });
        }
        all
    }

    fn at(&mut self, host: &str, play: &str) -> &mut Due {
        let place = (host.to_owned(), play.to_owned());
        self.due.entry(place).or_insert_with(|| Due { host: host.to_owned(), play: play.to_owned(), ..Due::default() })
    }

    fn take_over(&mut self, taken: &TakenOver) {
        let due = &taken.due;
        self.taken.insert((due.run.clone(), (due.host.clone(), due.play.clone())));
        self.addresses.insert(due.host.clone(), taken.address.clone());
        let known = self.at(&due.host, &taken.play);
        for handler in &due.handlers {
            put(&mut known.handlers, handler);
        }
        known.variables.extend(due.variables.iter().cloned());
        known.finished.extend(due.finished.iter().cloned());
        known.restarts.extend(due.restarts.iter().cloned());
    }

    fn start_task(&mut self, task: &Tracked) {
        self.addresses.extend(task.addresses.clone());
        let task = Arc::new(task.clone());
        for host in &task.hosts {
            self.stopping.remove(host);
            self.running.insert(host.clone(), Arc::clone(&task));
        }
    }

    fn note_restart(&mut self, host: &str, restart: &Restart) {
        let Some(task) = self.running.get(host).cloned() else { return };
        let restarts = &mut self.at(host, &task.play).restarts;
        restarts
            .retain(|known| (&known.handler, &known.on, &known.unit) != (&restart.handler, &restart.on, &restart.unit));
        restarts.push(restart.clone());
    }

    fn end_task(&mut self, host: &str, status: Status, may_have_changed: bool, result: &Map<String, Value>) {
        let Some(task) = self.running.remove(host) else { return };
        if may_have_changed {
            self.notify(host, &task);
        }
        let is_done = !matches!(status, Status::Failed | Status::Unreachable) && !result.contains_key("not_run");
        if !is_done && task.handler.is_some() {
            return;
        }
        let mut variables = Variables::of(result, task.register.as_deref(), task.sets);
        let hosts = if task.sharers.is_empty() { &[host.to_owned()][..] } else { &task.sharers };
        hosts.iter().for_each(|host| self.keep(host, variables.clone()));
        let Some(handler) = &task.handler else { return };
        variables.is_partial |= task.sets == Sets::Facts && status == Status::Ok;
        let finished = Finished { handler: handler.clone(), variables, stopped_member: self.stopping.contains(host) };
        for host in hosts {
            let due = self.at(host, &task.play);
            due.handlers.retain(|due| due.name.as_ref() != Some(handler));
            due.finished.retain(|known| known.handler != *handler);
            due.finished.push(finished.clone());
        }
    }

    /// Makes the handlers of a task due on a host, and returns whether it has any. What they did before this change no longer counts.
    fn notify(&mut self, host: &str, task: &Tracked) -> bool {
        let Some(notice) = task.notices.iter().find(|notice| notice.hosts.contains(host)) else {
            return false;
        };
        self.own.insert((host.to_owned(), task.play.clone()));
        let due = self.at(host, &task.play);
        for handler in &notice.handlers {
            put(&mut due.handlers, handler);
            let name = handler.name.as_deref();
            due.finished.retain(|known| name.is_none_or(|name| !DueHandler::is_part_of(&known.handler, name)));
            due.restarts.retain(|known| name.is_some_and(|name| !DueHandler::is_part_of(&known.handler, name)));
        }
        true
    }

    fn keep(&mut self, host: &str, variables: Variables) {
        let known = self.variables.entry(host.to_owned()).or_default();
        known.values.extend(variables.values);
        known.is_partial |= variables.is_partial;
    }

    fn set(&mut self, host: &str, play: &str, handlers: &[DueHandler]) {
        self.running.remove(host);
        if handlers.is_empty() {
            let place = (host.to_owned(), play.to_owned());
            self.due.remove(&place);
            self.own.remove(&place);
        } else {
            self.at(host, play).handlers = handlers.to_vec();
        }
    }
}

fn put(handlers: &mut Vec<DueHandler>, handler: &DueHandler) {
    handlers.retain(|known| !known.is_like(handler));
    handlers.push(handler.clone());
}
