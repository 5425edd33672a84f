//! What the behaviour of sudo and su means for a command: refusals, silence, and a log of its input.

use std::time::Duration;

use secrecy::ExposeSecret as _;

use crate::remote::shell::{Acting, INPUT_IS_LOGGED, Inherited};
use crate::remote::{BecomeMethod, RemoteError, RemoteHost};
use crate::transport::{ExecError, Target};

/// What the error for a wrong password says after the program's name.
const WRONG: &str = " did not accept the password";

/// What the error for a silent program says after its name.
const SILENT: &str = " did not answer within";

impl RemoteError {
    /// Whether sudo or su has answered, and has refused.
    #[must_use]
    #[doc(hidden)]
    pub fn is_refused_become(&self) -> bool {
        matches!(self, Self::Become { detail, .. } if !detail.contains(SILENT))
    }

    /// Returns the words by which playbooks know this failure of `become`.
    #[must_use]
    #[doc(hidden)]
    pub fn as_in_ansible(&self) -> Option<String> {
        let Self::Become { detail, .. } = self else { return None };
        match detail.split_once(WRONG) {
            Some((program, _)) => Some(format!("Incorrect {program} password")),
            None => detail
                .contains(SILENT)
                .then(|| "Timed out waiting for become success or become password prompt".to_owned()),
        }
    }
}

impl RemoteHost {
    /// Returns the user to become, and how.
    pub(in crate::remote) fn acting(&self) -> Option<Acting<'_>> {
        self.r#become.as_ref().map(|to| Acting { to, by: &self.become_command })
    }

    /// Returns what commands inherit from quorate itself, which they do on this machine unless they act as another user.
    pub(in crate::remote) fn inherited(&self) -> Option<&'static Inherited> {
        Inherited::get().filter(|_| &*self.place == Target::HERE && self.r#become.is_none())
    }

    /// Whether su may get a password. su ends after a wrong one, which looks as if it only allowed no resident loader.
    pub(super) fn answers_su(&self) -> bool {
        self.acting().is_some_and(|acting| acting.by.method == BecomeMethod::Su && acting.to.password.is_some())
    }

    /// Returns the error of a command whose end was not seen; `deadline` is the time that it had.
    pub(in crate::remote) fn of_exec(&self, error: ExecError, act: &str, deadline: Duration) -> RemoteError {
        let method = self.become_command.method;
        let program = method.name();
        let has_password = self.r#become.as_ref().is_some_and(|to| to.password.is_some());
        match error {
            ExecError::BecomeRefused { .. } if has_password => self.not_become(&format!("{program}{WRONG}")),
            ExecError::BecomeRefused { .. } => self.not_become(&format!(
                "{program}: a password is required; give it with `-K` or in `ansible_become_password`"
            )),
            ExecError::Deadline { deadline: waited, .. } if self.r#become.is_some() && waited < deadline => {
                let seconds = waited.as_secs();
                let silent = format!("{program}{SILENT} {seconds} s (PAM, LDAP or a name server may hang)");
                // In these cases the command waits on this machine until the program is through.
                if has_password || method == BecomeMethod::Su {
                    return self.not_become(&silent);
                }
                self.failed(act, format!("{silent}; if it answers later, the command may still run"))
            }
            error => RemoteError::from(error).of(act),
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
        let method = self.become_command.method;
        let detail = match self.redacted(said) {
            said if said.is_empty() => format!("{} gave no reason", method.name()),
            said if self.answers_su() && said.ends_with("su: Authentication failure") => {
                format!("su{WRONG} ({said})")
            }
            said if method == BecomeMethod::Su && said.contains("account is currently not available") => {
                format!("{said} If the user's shell is nologin, set `become_flags: -s /bin/sh`")
            }
            said => said,
        };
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
