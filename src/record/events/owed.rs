//! What interrupted runs owe to handlers: those that were notified and did not succeed, and tasks that changed a host whose handlers may not have run.
//! Handlers are notified by changes, and a repeated task finds nothing left to change.

use std::collections::BTreeSet;

use super::{Event, Kind, Status};

/// From this exit code on (128 plus the number of a signal), the run did not wait for running work.
const LET_GO: u8 = 128;

/// A task that changed a host, or may have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Changed {
    /// The task's name, or its module if it has none.
    pub task: String,
    /// The task's place: `path:line:col`.
    pub place: String,
    /// The host.
    pub host: String,
    /// The handlers that have succeeded there since.
    pub handled: Vec<String>,
    /// Whether the run that was read last has notified its handlers.
    notified: bool,
}

/// What a run owes to handlers, folded from its events and those of the runs that it resumed, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Owed {
    /// Handlers that were notified and did not succeed, each with its hosts.
    pub handlers: Vec<(String, Vec<String>)>,
    /// Tasks whose handlers may not have run.
    pub changes: Vec<Changed>,
    now: Now,
}

/// The task that started last.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Now {
    /// The hosts of the batch.
    batch: Vec<String>,
    task: String,
    place: String,
    is_handler: bool,
    /// Whether the start of the task announces all its changes.
    acts: bool,
    ended: BTreeSet<String>,
}

impl Owed {
    /// Adds the events of a run.
    pub fn fold<'e>(&mut self, events: impl IntoIterator<Item = &'e Event>) {
        self.now = Now::default();
        self.changes.iter_mut().for_each(|change| change.notified = false);
        let mut end = None;
        for event in events {
            self.take(&event.kind);
            if let Kind::RunEnded { code, .. } = event.kind {
                end = Some(code);
            }
        }
        match end {
            Some(0) => self.changes.clear(),
            // Such a run has named the handlers that it left out.
            Some(code) if code < LET_GO => self.changes.retain(|change| !change.notified),
            _ => self.in_doubt(),
        }
    }

    fn take(&mut self, kind: &Kind) {
        match kind {
            Kind::PlayStarted { hosts, .. } => {
                self.handlers_are_over();
                self.now = Now { batch: hosts.clone(), ..Now::default() };
            }
            Kind::BatchStarted { hosts } => self.now.batch.clone_from(hosts),
            Kind::TaskStarted { name, place, handler, acts, .. } => {
                if !handler {
                    self.handlers_are_over();
                }
                let (batch, task, place) = (std::mem::take(&mut self.now.batch), name.clone(), place.clone());
                self.now = Now { batch, task, place, is_handler: *handler, acts: *acts, ended: BTreeSet::new() };
            }
            Kind::TaskEnded { host, task, place, status, changed, .. } => {
                self.now.ended.insert(host.clone());
                self.ended(host, task, place, *status, *changed);
            }
            Kind::HandlersLeft { handler, hosts } => {
                let known = self.handlers.iter().flat_map(|(name, hosts)| hosts.iter().map(move |host| (name, host)));
                let known: BTreeSet<(&String, &String)> = known.collect();
                let more: Vec<String> =
                    hosts.iter().filter(|host| !known.contains(&(handler, host))).cloned().collect();
                if !more.is_empty() {
                    self.handlers.push((handler.clone(), more));
                }
            }
            _ => {}
        }
    }

    fn ended(&mut self, host: &str, task: &str, place: &str, status: Status, changed: bool) {
        let is_here = |change: &&mut Changed| change.host == host;
        match status {
            // Its handlers are named at the end of the run.
            Status::Failed | Status::Unreachable => {
                self.changes.iter_mut().filter(is_here).for_each(|change| change.notified = false);
            }
            Status::Ok if self.now.is_handler => {
                self.changes.iter_mut().filter(is_here).for_each(|change| change.handled.push(task.to_owned()));
                for (_, hosts) in self.handlers.iter_mut().filter(|(name, _)| name == task) {
                    hosts.retain(|owed| owed != host);
                }
                self.handlers.retain(|(_, hosts)| !hosts.is_empty());
            }
            Status::Ok => {
                let known = self.changes.iter_mut().filter(is_here).find(|known| known.is(task, place));
                match known {
                    Some(known) => {
                        known.notified = true;
                        if changed {
                            known.handled.clear();
                        }
                    }
                    None if changed => self.changes.push(Changed { notified: true, ..Changed::new(host, task, place) }),
                    None => {}
                }
            }
            Status::Skipped | Status::Ignored => {}
        }
    }

    /// Once the handlers of a section have run, their tasks are done.
    fn handlers_are_over(&mut self) {
        if self.now.is_handler {
            self.changes.retain(|change| !change.notified);
        }
    }

    /// Adds the task that was cut off: it may have changed the hosts on which it was not seen to end.
    fn in_doubt(&mut self) {
        let Now { batch, task, place, is_handler: false, acts: true, ended } = std::mem::take(&mut self.now) else {
            return;
        };
        for host in batch.iter().filter(|host| !ended.contains(*host)) {
            self.changes.retain(|known| known.host != *host || !known.is(&task, &place));
            self.changes.push(Changed::new(host, &task, &place));
        }
    }
}

impl Changed {
    fn new(host: &str, task: &str, place: &str) -> Self {
        let (task, place, host) = (task.to_owned(), place.to_owned(), host.to_owned());
        Self { task, place, host, handled: Vec::new(), notified: false }
    }

    /// Whether it is the task with this name at this place.
    #[must_use]
    pub fn is(&self, task: &str, place: &str) -> bool {
        self.task == task && self.place == place
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Map;

    use super::*;
    use crate::events::Fault;

    /// Folds runs that are written as words: `p` starts a play on the hosts a and b, `+x` starts the task x and `!x` the handler x, `a*` ends it on a host
    /// with a change, `a=` without one, `a-` with a failure, `left` names a handler that was left out on a, and a number ends the run.
    fn owed(runs: &[&str]) -> (Vec<String>, Vec<String>) {
        let mut owed = Owed::default();
        for run in runs {
            let mut now = String::new();
            let kinds = run.split_whitespace().map(|word| match word.split_at(1) {
                ("p", "") => Kind::PlayStarted { name: String::new(), hosts: vec!["a".into(), "b".into()] },
                (mark @ ("+" | "!"), name) => {
                    name.clone_into(&mut now);
                    let (module, place) = (String::new(), name.to_owned());
                    Kind::TaskStarted { name: name.to_owned(), module, place, handler: mark == "!", acts: true }
                }
                (host, end @ ("*" | "=" | "-")) => Kind::TaskEnded {
                    host: host.to_owned(),
                    task: now.clone(),
                    status: if end == "-" { Status::Failed } else { Status::Ok },
                    changed: end == "*",
                    fault: (end == "-").then_some(Fault::Failed),
                    result: Map::new(),
                    diff: Vec::new(),
                    cause: None,
                    delegated_to: None,
                    place: now.clone(),
                },
                ("l", _) => Kind::HandlersLeft { handler: "h".into(), hosts: vec!["a".into()] },
                _ => Kind::RunEnded { code: word.parse().unwrap(), untouched: Vec::new() },
            });
            let event =
                |(seq, kind)| Event { seq, at: jiff::Timestamp::UNIX_EPOCH, elapsed: std::time::Duration::ZERO, kind };
            let events: Vec<Event> = (0..).zip(kinds).map(event).collect();
            owed.fold(&events);
        }
        let handlers = owed.handlers.iter().map(|(name, hosts)| format!("{name}: {}", hosts.join(" ")));
        let changes = owed.changes.iter().map(|one| format!("{} {} {}", one.task, one.host, one.handled.join(" ")));
        (handlers.collect(), changes.map(|text| text.trim().to_owned()).collect())
    }

    fn changes(runs: &[&str]) -> Vec<String> {
        owed(runs).1
    }

    #[test]
    fn a_killed_run_owes_the_handlers_of_its_changes() {
        assert_eq!(changes(&["p +x a* b= +y a= b="]), ["x a"]);
        assert_eq!(changes(&["p +x a*"]), ["x a", "x b"], "b may have been changed");
        assert_eq!(changes(&["p +x a* b* !h a*"]), ["x a h", "x b"]);
        assert_eq!(changes(&["p +x a* b* !h a* b* +y a= b="]), [] as [&str; 0]);
        assert_eq!(changes(&["p +x a* b* !h a* b* p +y a* b="]), ["y a"]);
        assert_eq!(changes(&["p +x a* b= 143"]), ["x a"], "a detached run");
    }

    #[test]
    fn a_run_that_ended_names_what_it_left_out() {
        assert_eq!(owed(&["p +x a* b- left 2"]), (vec!["h: a".to_owned()], Vec::new()));
        assert_eq!(owed(&["p +x a* b= !h a* 0"]), (Vec::new(), Vec::new()));
    }

    #[test]
    fn what_a_resumed_run_did_not_reach_is_still_owed() {
        let killed = "p +x a* b= +y a= b=";
        assert_eq!(changes(&[killed, "p +w a= b="]), ["x a"]);
        assert_eq!(changes(&[killed, "p +w a= b- 2"]), ["x a"]);
        assert_eq!(changes(&[killed, "p +x a= b= !h a* 0"]), [] as [&str; 0]);
        assert_eq!(changes(&[killed, "p +x a= b= !h a* +y a= b="]), [] as [&str; 0]);
        let failed = "p +x a* b- left 2";
        assert_eq!(owed(&[failed, "p +w a= b- 2"]).0, ["h: a"]);
        assert_eq!(owed(&[failed, "p +x a= b= !h a* +y a= b- 2"]).0, [] as [&str; 0]);
    }
}
