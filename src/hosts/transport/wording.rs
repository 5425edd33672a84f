//! The messages of a session's errors, in two parts: the host, and what happened.

use std::fmt;

use super::session::{ConnectError, ExecError};

impl ExecError {
    /// Returns the host with which the message starts, if it starts with one, and what happened.
    pub(crate) fn host_and_what(&self) -> (Option<&str>, String) {
        match self {
            Self::Lost { host, detail, .. } => (None, format!("connection to {host} lost: {detail}")),
            Self::Deadline { host, deadline } => {
                (None, format!("no answer from {host} within {} s", deadline.as_secs_f32()))
            }
            Self::BecomeRefused { host } => (Some(host), "the become password was refused".to_owned()),
            Self::TunnelRefused { host, to, detail } => (Some(host), format!("cannot connect to {to}: {detail}")),
            Self::Local { host, detail } => (Some(host), detail.clone()),
        }
    }
}

impl fmt::Display for ExecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host_and_what() {
            (Some(host), what) => write!(f, "{host}: {what}"),
            (None, what) => f.write_str(&what),
        }
    }
}

impl ConnectError {
    /// Returns the host, which may be a jump host, and what happened.
    #[doc(hidden)]
    pub fn host_and_what(&self) -> (&str, String) {
        match self {
            Self::Unreachable { host, via: None, detail } => (host, format!("unreachable: {detail}")),
            Self::Unreachable { host, via: Some(via), detail } => {
                (host, format!("unreachable through {via}: {detail}"))
            }
            Self::LoginRefused { host, user, detail } => (host, format!("login as {user} refused: {detail}")),
            Self::NameUnknown { host, detail } | Self::HostKey { host, detail } | Self::Config { host, detail } => {
                (host, detail.clone())
            }
        }
    }
}

impl fmt::Display for ConnectError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (host, what) = self.host_and_what();
        write!(f, "{host}: {what}")
    }
}
