//! Decides whether a refused login is tried again.
//!
//! A login that has never worked is not, unless the playbook waits for it: retries would lock the account or the address out. One that has worked in this
//! run is, a few times: a host that boots may start sshd before it has its directory service or its home folders.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use crate::transport::session::ConnectError;

/// The seconds before each retry. Together with the first attempt, they stay below the usual limits: five failures for fail2ban, and three passwords for
/// pam_faillock.
const WITH_KEY: &[u64] = &[10, 30, 120];
const WITH_PASSWORD: &[u64] = &[45];

/// The seconds between the attempts of a playbook that waits for a login; the last one repeats.
const AWAITED_WITH_KEY: &[u64] = &[0, 1, 2, 3, 5];
const AWAITED_WITH_PASSWORD: &[u64] = &[0, 10, 30];

/// The results of logins, by route, endpoint and credentials.
#[derive(Default)]
pub(super) struct Refusals(HashMap<String, Login>);

#[derive(Default)]
struct Login {
    /// The pauses before the retries that are left.
    pauses: &'static [u64],
    /// The last refusal, and when the login may be tried again.
    refused: Option<(ConnectError, Option<Instant>)>,
    /// The number of retries for a playbook that waits, and when the last one was made.
    awaited: Option<(usize, Instant)>,
}

impl Refusals {
    /// Returns the error for a login that must not be tried now.
    pub(super) fn of(&self, route: &str, now: Instant) -> Option<ConnectError> {
        let (error, until) = self.0.get(route)?.refused.as_ref()?;
        until.is_none_or(|until| now < until).then(|| error.clone())
    }

    /// Forgets a refusal for a playbook that waits for the login, unless that was done a moment ago.
    pub(super) fn allow_retry(&mut self, route: &str, has_password: bool, now: Instant) {
        let Some(login) = self.0.get_mut(route).filter(|login| matches!(login.refused, Some((_, None)))) else {
            return;
        };
        let pauses = if has_password { AWAITED_WITH_PASSWORD } else { AWAITED_WITH_KEY };
        let (count, last) = login.awaited.unwrap_or((0, now));
        if now >= last + Duration::from_secs(pauses.get(count).or(pauses.last()).copied().unwrap_or_default()) {
            (login.refused, login.awaited) = (None, Some((count + 1, now)));
        }
    }

    pub(super) fn note_success(&mut self, route: &str, has_password: bool) {
        let pauses = if has_password { WITH_PASSWORD } else { WITH_KEY };
        self.0.insert(route.to_owned(), Login { pauses, ..Login::default() });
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
        attempts_after(refusals, |_, _| {})
    }

    fn attempts_after(refusals: &mut Refusals, before: impl Fn(&mut Refusals, Instant)) -> Vec<u64> {
        let start = Instant::now();
        let error = ConnectError::LoginRefused { host: "h".into(), user: "ops".into(), detail: String::new() };
        let mut attempts = Vec::new();
        for second in 0..1000 {
            let now = start + Duration::from_secs(second);
            before(refusals, now);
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

    #[test]
    fn a_login_that_the_playbook_waits_for_is_tried_with_growing_pauses() {
        for (has_password, first) in [(false, [0, 1, 2, 4, 7, 12]), (true, [0, 1, 11, 41, 71, 101])] {
            let all = attempts_after(&mut Refusals::default(), |all, now| all.allow_retry("h", has_password, now));
            assert_eq!(all[..6], first);
        }
    }
}
