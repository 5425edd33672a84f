//! Decides whether a refused login is tried again.
//!
//! A login that has never worked is not: retries would lock the account or the address out. One that has worked in this run is, a few times: a host that
//! boots may start sshd before it has its directory service or its home folders.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use crate::transport::session::ConnectError;

/// The seconds before each retry. Together with the first attempt, they stay below the usual limits: five failures for fail2ban, and three passwords for
/// pam_faillock.
const WITH_KEY: &[u64] = &[10, 30, 120];
const WITH_PASSWORD: &[u64] = &[45];

/// The results of logins, by route and endpoint.
#[derive(Default)]
pub(super) struct Refusals(HashMap<String, Login>);

#[derive(Default)]
struct Login {
    /// The pauses before the retries that are left.
    pauses: &'static [u64],
    /// The last refusal, and when the login may be tried again.
    refused: Option<(ConnectError, Option<Instant>)>,
}

impl Refusals {
    /// Returns the error for a login that must not be tried now.
    pub(super) fn of(&self, route: &str, now: Instant) -> Option<ConnectError> {
        let (error, until) = self.0.get(route)?.refused.as_ref()?;
        until.is_none_or(|until| now < until).then(|| error.clone())
    }

    pub(super) fn note_success(&mut self, route: &str, has_password: bool) {
        self.0.insert(
            route.to_owned(),
            Login { pauses: if has_password { WITH_PASSWORD } else { WITH_KEY }, refused: None },
        );
    }

    /// Records a failure, and returns the error to report. While retries are left, the host counts as unreachable.
    pub(super) fn note_failure(&mut self, route: &str, error: ConnectError, now: Instant) -> ConnectError {
        let ConnectError::LoginRefused { host, user, detail } = &error else { return error };
        let login = self.0.entry(route.to_owned()).or_default();
        let (error, until) = match login.pauses.split_first() {
            Some((pause, rest)) => {
                login.pauses = rest;
                let detail =
                    format!("it refuses the login of {user}, which worked before, and may be booting: {detail}");
                (
                    ConnectError::Unreachable { host: host.clone(), via: None, detail },
                    Some(now + Duration::from_secs(*pause)),
                )
            }
            None => (error, None),
        };
        login.refused = Some((error.clone(), until));
        error
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the seconds at which a login that is always refused reaches the host.
    fn attempts(refusals: &mut Refusals) -> Vec<u64> {
        let start = Instant::now();
        let error = ConnectError::LoginRefused { host: "h".into(), user: "ops".into(), detail: String::new() };
        let mut attempts = Vec::new();
        for second in 0..1000 {
            let now = start + Duration::from_secs(second);
            if refusals.of("h", now).is_none() {
                refusals.note_failure("h", error.clone(), now);
                attempts.push(second);
            }
        }
        assert!(matches!(refusals.of("h", start), Some(ConnectError::LoginRefused { .. })));
        attempts
    }

    #[test]
    fn only_a_login_that_has_worked_is_tried_again() {
        let mut refusals = Refusals::default();
        assert_eq!(attempts(&mut refusals), [0]);
        refusals.note_success("h", false);
        assert_eq!(attempts(&mut refusals), [0, 10, 40, 160]);
        refusals.note_success("h", true);
        assert_eq!(attempts(&mut refusals), [0, 45]);
    }
}
