//! Logs in with keys, certificates, agent or password. A rejected one is not offered again.

use russh::MethodKind;
use russh::client::{AuthResult, Handle};

use super::hop::Hop;
use super::key_file::{Ask, KeyRing};
use super::questions::Questions;
use super::watcher::{Seen, Watcher};
use crate::transport::session::ConnectError;
use keys::Keys;

mod keys;
mod offers;
mod password;
mod signer;

/// The maximum number of attempts: `MaxAuthTries` is 6 (sshd_config(5)), and the sixth failure closes the connection.
const ATTEMPTS: usize = 6;

/// The maximum number of methods that a host may require, one after the other.
const STEPS: usize = 5;

/// A login in progress.
pub(super) struct Login<'a, 'q> {
    handle: &'a mut Handle<Watcher>,
    hop: &'a Hop,
    ring: &'a KeyRing,
    ask: Option<&'a Ask>,
    questions: &'a mut Questions<'q>,
    seen: &'a Seen,
    /// The methods that the host accepts now.
    methods: Vec<MethodKind>,
    /// The keys that are still to be offered, once they were looked for.
    keys: Option<Keys>,
    /// Whether the host has accepted one method, and requires another.
    is_halfway: bool,
    /// Whether the host waits for the answer to a question, so that nothing else can be sent.
    is_stuck: bool,
    attempts: Vec<String>,
    left: usize,
    notes: Notes,
}

/// What a login has found, whatever its result.
#[derive(Default)]
pub(super) struct Notes {
    /// What is wrong with the key files that were named.
    pub(super) unusable: Vec<String>,
    /// The methods that the host would still accept.
    pub(super) methods: Vec<MethodKind>,
    /// A FIDO key that the host would accept.
    pub(super) device_key: Option<String>,
}

/// The host's answer to one attempt.
#[derive(PartialEq, Eq)]
enum Said {
    In,
    More,
    No,
}

impl<'a, 'q> Login<'a, 'q> {
    pub(super) fn new(
        handle: &'a mut Handle<Watcher>,
        hop: &'a Hop,
        ring: &'a KeyRing,
        ask: Option<&'a Ask>,
        questions: &'a mut Questions<'q>,
        seen: &'a Seen,
    ) -> Self {
        let left = ATTEMPTS - usize::from(hop.password.is_some());
        Self {
            handle,
            hop,
            ring,
            ask,
            questions,
            seen,
            methods: Vec::new(),
            keys: None,
            is_halfway: false,
            is_stuck: false,
            attempts: Vec::new(),
            left,
            notes: Notes::default(),
        }
    }

    /// Tries all available methods until the host accepts the login.
    ///
    /// # Errors
    /// [`ConnectError::LoginRefused`]; [`ConnectError::Config`] if a key file was named by mistake; [`ConnectError::Unreachable`] if the connection
    /// broke.
    pub(super) async fn run(&mut self) -> Result<(), ConnectError> {
        let first = self.handle.authenticate_none(self.hop.user.clone()).await.map_err(|e| self.unreachable(&e))?;
        let mut said = self.note(&first);
        for _ in 0..STEPS {
            if said == Said::In {
                break;
            }
            said = self.step().await?;
            if said == Said::No {
                break;
            }
        }
        if said == Said::In {
            return Ok(());
        }
        if self.handle.is_closed() && self.attempts.is_empty() {
            return Err(self.unreachable(&"the connection ended during the login"));
        }
        Err(self.refused())
    }

    /// Returns what the login has found.
    pub(super) fn notes(self) -> Notes {
        Notes { methods: self.methods, ..self.notes }
    }

    /// Tries the methods in the order of ssh_config, until the host accepts one.
    async fn step(&mut self) -> Result<Said, ConnectError> {
        for method in &self.hop.methods {
            let said = match method {
                _ if !self.wants(*method) => Said::No,
                MethodKind::PublicKey => self.publickey().await?,
                MethodKind::Password => self.password().await?,
                MethodKind::KeyboardInteractive => self.keyboard().await?,
                _ => Said::No,
            };
            if said != Said::No {
                return Ok(said);
            }
        }
        Ok(Said::No)
    }

    fn wants(&self, method: MethodKind) -> bool {
        self.methods.contains(&method) && !self.is_stuck && !self.handle.is_closed()
    }

    fn note(&mut self, result: &AuthResult) -> Said {
        match result {
            AuthResult::Success => Said::In,
            AuthResult::Failure { remaining_methods, partial_success } => {
                self.methods = remaining_methods.to_vec();
                self.is_halfway |= *partial_success;
                if *partial_success { Said::More } else { Said::No }
            }
        }
    }

    fn tell(&mut self, result: &AuthResult, what: &str) -> Said {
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

    fn unreachable(&self, error: &dyn std::fmt::Display) -> ConnectError {
        let detail = self.seen.lost.get().cloned().unwrap_or_else(|| error.to_string());
        ConnectError::Unreachable { host: self.hop.label.clone(), via: None, detail }
    }

    /// Returns why a method that the host accepts was not tried.
    fn advice(&self) -> Option<&'static str> {
        let for_password = [MethodKind::Password, MethodKind::KeyboardInteractive];
        let takes_password = for_password.iter().any(|method| self.methods.contains(method)) && !self.is_stuck;
        let has_typed = self.attempts.iter().any(|text| text.starts_with("password") || text.starts_with("keyboard"));
        match (self.hop.password.is_some(), self.attempts.is_empty()) {
            (true, _) if takes_password && self.questions.has_password() => {
                Some("the password was not sent: PreferredAuthentications or another option of ssh forbids it")
            }
            (false, _) if takes_password && self.hop.is_jump && !has_typed => Some(
                "a jump host does not get the hosts' password: it needs a key, a terminal to ask you on, or an open ControlPath",
            ),
            (false, true) if !self.hop.methods.contains(&MethodKind::PublicKey) => {
                Some("the options of ssh forbid keys, and no password was given (--ask-pass)")
            }
            (false, true) => {
                Some("no key was found in an agent or a file (--private-key), and no password was given (--ask-pass)")
            }
            _ => None,
        }
    }

    fn refused(&self) -> ConnectError {
        let (host, said) = (self.hop.label.clone(), self.seen.said());
        if self.seen.says_later() {
            // This counts as unreachable for now: no key was refused.
            let detail = format!("it does not accept logins yet: {said}");
            return ConnectError::Unreachable { host, via: None, detail };
        }
        if !self.notes.unusable.is_empty() && !self.is_halfway {
            return ConnectError::Config { host, detail: self.notes.unusable.join("\n  ") };
        }
        let mut detail = "no login method is left to try".to_owned();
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
        if let Some(advice) = self.advice() {
            detail.push_str(&format!("\n  {advice}"));
        }
        ConnectError::LoginRefused { host, user: self.hop.user.clone(), detail }
    }
}
