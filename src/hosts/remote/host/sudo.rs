//! What sudo's behaviour means for a command: refusals, silence, and a log of its input.

use std::time::Duration;

use secrecy::ExposeSecret as _;

use crate::remote::shell::INPUT_IS_LOGGED;
use crate::remote::{RemoteError, RemoteHost};
use crate::transport::ExecError;

impl RemoteHost {
    /// Returns the error of a command whose end was not seen; `deadline` is the time that it had.
    pub(in crate::remote) fn of_exec(&self, error: ExecError, act: &str, deadline: Duration) -> RemoteError {
        match (error, &self.r#become) {
            (ExecError::BecomeRefused { .. }, _) => self.not_become("sudo did not accept the password"),
            (ExecError::Deadline { deadline: waited, .. }, Some(r#become)) if waited < deadline => {
                let silent =
                    format!("sudo did not answer within {} s (PAM, LDAP or a name server may hang)", waited.as_secs());
                // Only with a password does the command wait on this machine until sudo is through.
                match r#become.password {
                    Some(_) => self.not_become(&silent),
                    None => self.failed(act, format!("{silent}; if it answers later, the command may still run")),
                }
            }
            (error, _) => RemoteError::from(error).of(act),
        }
    }

    /// Warns if the loader has said that sudo logs its input. `has_said` looks for a text in its first words.
    pub(in crate::remote) fn warn_if_logged(&self, has_said: impl FnOnce(&str) -> bool) {
        if self.r#become.is_some() && has_said(INPUT_IS_LOGGED) {
            self.session.warn(
                "sudo logs its input (log_input), so that log gets all commands, variables and files that quorate sends through sudo, \
                 also with `no_log`; to keep secrets out of it, set `Defaults:USER !log_input` for the login user",
            );
        }
    }

    pub(in crate::remote) fn not_become(&self, said: &str) -> RemoteError {
        let user = self.r#become.as_ref().map(|b| b.user.clone()).unwrap_or_default();
        let detail = if said.is_empty() { "sudo gave no reason".to_owned() } else { self.redacted(said) };
        RemoteError::Become { host: self.name().to_owned(), user, detail }
    }

    /// Hides the password, since a host that saw it may print it back.
    fn redacted(&self, said: &str) -> String {
        match self.r#become.as_ref().and_then(|b| b.password.as_ref()) {
            Some(secret) if !secret.expose_secret().is_empty() => said.replace(secret.expose_secret(), "***"),
            _ => said.to_owned(),
        }
    }
}
