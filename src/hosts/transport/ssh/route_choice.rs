//! Chooses one of several routes: the first, until its jump hosts are unreachable; then the one that works, for the rest of the run.

use std::collections::HashMap;

use parking_lot::Mutex;

use super::hop::Hop;
use super::route::through;
use crate::transport::session::{ConnectError, Route};

/// Why a route failed.
pub(super) enum Failed {
    /// At a jump host; another route has other jump hosts.
    Jump(ConnectError),
    /// At a jump host that was not dialled: it had stopped answering, so it is dialled last.
    Silent(ConnectError),
    /// At the target, while the jump hosts are reachable.
    Target(ConnectError),
}

/// Whether the network is the cause of the error. A refused host key or login is not, and no reason to try another route.
pub(super) const fn of_the_network(error: &ConnectError) -> bool {
    matches!(error, ConnectError::Unreachable { .. } | ConnectError::NameUnknown { .. })
}

/// The state of routes, by the list of all routes of a target: hosts behind the same bastions share an entry.
#[derive(Default)]
pub(super) struct RouteChoices(Mutex<HashMap<String, Known>>);

#[derive(Clone, Default)]
struct Known {
    /// The route that was used last.
    last: usize,
    /// The last error of each route that failed.
    why: HashMap<usize, String>,
}

/// An attempt to reach a target by one of its routes.
pub(super) struct Attempt<'a> {
    choices: &'a RouteChoices,
    routes: &'a [Vec<Hop>],
    key: String,
    known: Known,
    failures: Vec<ConnectError>,
}

impl RouteChoices {
    /// Starts an attempt.
    pub(super) fn attempt<'a>(&'a self, routes: &'a [Vec<Hop>]) -> Attempt<'a> {
        let key = routes.iter().map(|hops| through(hops)).collect::<Vec<_>>().join(" ");
        let known = self.0.lock().get(&key).cloned().unwrap_or_default();
        Attempt { choices: self, routes, key, known, failures: Vec::new() }
    }
}

impl<'a> Attempt<'a> {
    /// Returns the routes in the order in which they are to be tried, each with its number; the last used route comes
    /// first.
    pub(super) fn order(&self) -> impl Iterator<Item = (usize, &'a [Hop])> + use<'a> {
        let (last, routes) = (self.known.last, self.routes);
        let all = routes.iter().enumerate().map(|(number, hops)| (number, hops.as_slice()));
        all.cycle().skip(last).take(routes.len())
    }

    /// Records that this route has stopped answering, so that it is dialled after the others.
    pub(super) fn mark_silent(&mut self, number: usize, error: &ConnectError) {
        self.known.why.insert(number, seen(error));
    }

    /// Records that this route failed at a jump host. If it returns an error, no other route is to be tried.
    pub(super) fn note_jump_failure(
        &mut self,
        target: &str,
        number: usize,
        error: ConnectError,
    ) -> Option<ConnectError> {
        if of_the_network(&error) {
            self.known.why.insert(number, seen(&error));
            self.failures.push(error);
            return None;
        }
        match error {
            // An earlier route may come back, so this still counts as a network failure; the refused login is not
            // retried.
            ConnectError::LoginRefused { .. } if !self.failures.is_empty() => {
                self.failures.push(error);
                Some(self.nowhere(target))
            }
            error => Some(error),
        }
    }

    /// Records that this route led to the target.
    pub(super) fn note_success(mut self, number: usize) -> Route {
        self.known.why.remove(&number);
        self.known.last = number;
        let mut why: Vec<(&usize, &String)> = self.known.why.iter().collect();
        why.sort();
        let route = Route {
            through: self.routes.get(number).map(|hops| through(hops)).unwrap_or_default(),
            first: number == 0,
            why: why.into_iter().map(|(_, seen)| seen.as_str()).collect::<Vec<_>>().join("; "),
        };
        self.choices.0.lock().insert(self.key, self.known);
        route
    }

    /// Returns the error if no route led to the target: the first failure, with the errors of the other routes.
    pub(super) fn nowhere(&mut self, target: &str) -> ConnectError {
        let mut failures = std::mem::take(&mut self.failures).into_iter();
        let others = |failures: std::vec::IntoIter<ConnectError>| -> String {
            failures.map(|error| format!("; {}", first_line(&error.to_string()))).collect()
        };
        match failures.next() {
            Some(ConnectError::Unreachable { host, via, detail }) => {
                ConnectError::Unreachable { host, via, detail: detail + &others(failures) }
            }
            // With another route to retry, the cause is not only a misspelt name.
            Some(ConnectError::NameUnknown { host, detail }) => {
                ConnectError::Unreachable { host, via: None, detail: detail + &others(failures) }
            }
            Some(error) => error,
            None => ConnectError::Config { host: target.to_owned(), detail: "no route".to_owned() },
        }
    }
}

/// Returns an error without the word for its kind: `bastion: 192.0.2.1:22: Connection refused`.
fn seen(error: &ConnectError) -> String {
    match error {
        ConnectError::Unreachable { host, via: Some(via), detail } => format!("{host} through {via}: {detail}"),
        ConnectError::Unreachable { host, via: None, detail } => format!("{host}: {detail}"),
        other => first_line(&other.to_string()).to_owned(),
    }
}

fn first_line(text: &str) -> &str {
    text.lines().next().unwrap_or_default()
}
