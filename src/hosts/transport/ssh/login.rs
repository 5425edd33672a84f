//! Logs in with keys, certificates, agent or password. A rejected one is not offered again.

use std::future::Future;
use std::time::Duration;

use russh::MethodKind;
use russh::client::{AuthResult, Handle};
use tokio::time::timeout;

use super::agent::Agent;
use super::key_file::{Ask, KeyRing};
use super::route::Hop;
use super::watcher::{Seen, Watcher};
use crate::transport::session::ConnectError;
use keys::Candidate;

mod keys;
mod password;

/// The maximum number of attempts: `MaxAuthTries` is 6 (sshd_config(5)), and the sixth failure closes the connection.
const ATTEMPTS: usize = 6;

/// A login in progress.
pub(super) struct Login<'a> {
    handle: &'a mut Handle<Watcher>,
    hop: &'a Hop,
    ring: &'a KeyRing,
    ask: Option<&'a Ask>,
    seen: &'a Seen,
    methods: Vec<MethodKind>,
    attempts: Vec<String>,
    left: usize,
}

/// The host's answer to one attempt.
#[derive(PartialEq, Eq)]
enum Said {
    In,
    More,
    No,
}

impl<'a> Login<'a> {
    pub(super) const fn new(
        handle: &'a mut Handle<Watcher>,
        hop: &'a Hop,
        ring: &'a KeyRing,
        ask: Option<&'a Ask>,
        seen: &'a Seen,
    ) -> Self {
        Self { handle, hop, ring, ask, seen, methods: Vec::new(), attempts: Vec::new(), left: ATTEMPTS }
    }

    /// Tries all available methods until the host accepts the login.
    ///
    /// # Errors
    /// [`ConnectError::LoginRefused`]; [`ConnectError::Config`] if a key file was named by mistake; [`ConnectError::Unreachable`] if the connection
    /// broke.
    pub(super) async fn run(mut self) -> Result<(), ConnectError> {
        let first = self.handle.authenticate_none(self.hop.user.clone());
        let first = within(self.hop.timeout, first).await.map_err(|e| self.unreachable(e))?;
        if self.note(&first) == Said::In {
            return Err(self.refused("the host accepts any login without authentication, so quorate does not use it"));
        }
        if self.hop.password.is_some() {
            self.left -= 1;
        }
        if self.wants(MethodKind::PublicKey) && self.hop.publickey && self.publickey().await? == Said::In {
            return Ok(());
        }
        if self.password().await? == Said::In {
            return Ok(());
        }
        if self.handle.is_closed() && self.attempts.is_empty() {
            return Err(self.unreachable("the connection ended during the login".to_owned()));
        }
        Err(self.refused("no login method is left to try"))
    }

    fn wants(&self, method: MethodKind) -> bool {
        self.methods.contains(&method)
    }

    fn note(&mut self, result: &AuthResult) -> Said {
        match result {
            AuthResult::Success => Said::In,
            AuthResult::Failure { remaining_methods, partial_success } => {
                self.methods = remaining_methods.to_vec();
                if *partial_success { Said::More } else { Said::No }
            }
        }
    }

    async fn publickey(&mut self) -> Result<Said, ConnectError> {
        let mut agent = match &self.hop.agent {
            Some(socket) => Agent::open(socket).await.map_err(|e| self.attempts.push(e)).ok(),
            None => None,
        };
        let candidates = self.candidates(agent.as_ref())?;
        let count = candidates.len();
        for (index, candidate) in candidates.into_iter().enumerate() {
            if !self.wants(MethodKind::PublicKey) || self.handle.is_closed() {
                return Ok(Said::No);
            }
            if self.left == 0 {
                self.attempts.push(format!(
                    "{} more keys not tried: hosts disconnect after {ATTEMPTS} failures (set IdentitiesOnly)",
                    count - index
                ));
                return Ok(Said::No);
            }
            let said = match (candidate, &mut agent) {
                (Candidate::Agent(identity), Some(agent)) => self.by_agent(agent, *identity).await?,
                (Candidate::Agent(_), None) => Said::No,
                (Candidate::File(file), _) => self.by_file(&file).await?,
            };
            // After a partial success the host wants another method or another key; the loop's condition checks that.
            if said == Said::In {
                return Ok(said);
            }
        }
        Ok(Said::No)
    }

    fn tell(&mut self, result: &AuthResult, what: String) -> Said {
        let said = self.note(result);
        match said {
            Said::In => {}
            Said::More => {
                self.attempts.push(format!("{what}: accepted, but the host requires another login method too"))
            }
            Said::No => self.attempts.push(format!("{what}: rejected")),
        }
        said
    }

    fn skip(&mut self, text: String) -> Said {
        self.attempts.push(text);
        Said::No
    }

    fn config(&self, detail: String) -> ConnectError {
        ConnectError::Config { host: self.hop.label.clone(), detail }
    }

    fn unreachable(&self, detail: String) -> ConnectError {
        let detail = self.seen.lost.get().cloned().unwrap_or(detail);
        ConnectError::Unreachable { host: self.hop.label.clone(), via: None, detail }
    }

    fn refused(&self, why: &str) -> ConnectError {
        let said = self.seen.said();
        if self.seen.says_later() {
            // This counts as unreachable for now: no key was refused.
            let detail = format!("it does not accept logins yet: {said}");
            return ConnectError::Unreachable { host: self.hop.label.clone(), via: None, detail };
        }
        let mut detail = why.to_owned();
        if !self.methods.is_empty() {
            let names: Vec<&str> = self.methods.iter().map(Into::into).collect();
            detail.push_str(&format!("; the host accepts {}", names.join(", ")));
        }
        if let Some(lost) = self.seen.lost.get() {
            detail.push_str(&format!("; {lost}"));
        }
        if !said.is_empty() {
            detail.push_str(&format!("\n  the host says: {said}"));
        }
        for attempt in &self.attempts {
            detail.push_str(&format!("\n  {attempt}"));
        }
        ConnectError::LoginRefused { host: self.hop.label.clone(), user: self.hop.user.clone(), detail }
    }
}

/// Waits for the host's answer to one request, within the time limit.
async fn within<T, E: std::fmt::Display>(
    limit: Duration,
    request: impl Future<Output = Result<T, E>>,
) -> Result<T, String> {
    match timeout(limit, request).await {
        Ok(result) => result.map_err(|e| e.to_string()),
        Err(_) => Err(format!("no answer to the login within {} s", limit.as_secs_f32())),
    }
}
