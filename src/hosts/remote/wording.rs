//! The message of an error on a host, in two parts: the host, and what happened.

use super::host::RemoteError;

impl RemoteError {
    /// Returns the host with which the message starts, if it starts with one, and what happened.
    #[doc(hidden)]
    pub fn host_and_what(&self) -> (Option<&str>, String) {
        match self {
            Self::Exec(error) => error.host_and_what(),
            Self::Late { host, act, deadline } => {
                let seconds = deadline.as_secs_f32();
                let what = format!(
                    "{act}: did not finish within {seconds} s; it was told to stop, but may still be running there"
                );
                (Some(host), what)
            }
            Self::Become { host, user, detail } => (Some(host), format!("cannot become {user}: {detail}")),
            Self::Failed { host, act, detail } => (Some(host), format!("{act}: {detail}")),
            Self::Answer { host, act, detail } => (Some(host), format!("{act}: unexpected answer: {detail}")),
            Self::Fenced { host, act, lock, run } => {
                let what = format!(
                    "{act}: run {run} no longer holds the lock {lock}: it was broken or taken over, or the host rebooted; nothing more is done here"
                );
                (Some(host), what)
            }
            Self::Refused { host, act, detail } => (Some(host), format!("{act}: refused: {detail}")),
        }
    }

    /// Returns the whole message.
    pub(super) fn message(&self) -> String {
        match self.host_and_what() {
            (Some(host), what) => format!("{host}: {what}"),
            (None, what) => what,
        }
    }
}
