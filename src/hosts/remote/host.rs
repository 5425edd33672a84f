//! A host with a session, and the user to act as on it.

mod ending;
pub(super) mod job;
mod resident;
mod sudo;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use secrecy::{ExposeSecret, SecretString};

use super::{BecomeCommand, Fence, RemotePath, Sums};
use crate::transport::{ExecError, LateOutput, LocalSession, Session, Target};

/// The user to act as: `become`.
#[derive(Clone, Debug)]
pub struct Become {
    /// The user; `root` by default.
    pub user: String,
    /// The password that sudo or su will ask for; without one, a question for it is a refusal.
    pub password: Option<SecretString>,
}

/// A session, the user to act as, and the environment of the commands.
#[derive(Clone)]
pub struct RemoteHost {
    pub(super) session: Arc<dyn Session>,
    pub(super) r#become: Option<Become>,
    /// The program by which it becomes that user.
    pub(super) become_command: Arc<BecomeCommand>,
    pub(super) environment: Vec<(String, String)>,
    /// The deadline for each command that does not set its own.
    pub(super) deadline: Duration,
    /// The lock that the run must hold to change this host, if there is one.
    pub(super) fence: Option<Fence>,
    /// Known sums of its files.
    pub(super) sums: Arc<Sums>,
    /// Where its session leads, if known.
    pub(super) place: Arc<str>,
    /// The folder in which commands start that name none; otherwise that of the login.
    pub(super) folder: Option<RemotePath>,
    /// Whether a command lost with its connection is repeated: only questions may be.
    pub(super) repeats: bool,
    /// Whether more commands are to follow, so that a resident loader pays from the first.
    pub(super) stays: bool,
    /// Set as soon as anything is sent to the host, for callers that must know whether something may have been done.
    pub(super) told: Option<Arc<AtomicBool>>,
    /// Where the output of a child goes after its command has ended; otherwise the channel is closed.
    pub(super) late: Option<LateOutput>,
    /// The text by which its commands are found, if they may have to be ended.
    pub(super) mark: Option<String>,
}

/// Why a question to a host, or a change to it, failed.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.message())]
pub enum RemoteError {
    /// The command's end was not seen: the connection was lost, or the password failed.
    #[error(transparent)]
    Exec(#[from] ExecError),
    /// The command did not finish within the deadline; it was told to stop, but may still be running.
    Late {
        /// The host.
        host: String,
        /// What was tried.
        act: String,
        /// The deadline.
        deadline: Duration,
    },
    /// sudo or su refused.
    Become {
        /// The host.
        host: String,
        /// The user to become.
        user: String,
        /// The program's words.
        detail: String,
    },
    /// The host carried it out, and it failed.
    Failed {
        /// The host.
        host: String,
        /// What was tried: "write /etc/x".
        act: String,
        /// What the host said.
        detail: String,
    },
    /// The host gave an answer that no healthy host gives.
    Answer {
        /// The host.
        host: String,
        /// What was asked.
        act: String,
        /// What was expected, and what was found.
        detail: String,
    },
    /// The run no longer holds the lock that protects this change; the host refused and did nothing.
    Fenced {
        /// The host.
        host: String,
        /// What was wanted.
        act: String,
        /// The lock's file.
        lock: String,
        /// The run.
        run: String,
    },
    /// quorate never does such a thing on any host; nothing was sent.
    Refused {
        /// The host.
        host: String,
        /// What was wanted.
        act: String,
        /// Why not.
        detail: String,
    },
}

impl RemoteError {
    /// Whether the order may have been carried out all the same: its end was not reported, or it ended because something else did not answer in time.
    /// An order that was not sent, or that the host refused before looking at it, was not carried out.
    #[must_use]
    pub fn leaves_open(&self) -> bool {
        !matches!(
            self,
            Self::Refused { .. }
                | Self::Fenced { .. }
                | Self::Become { .. }
                | Self::Exec(ExecError::BecomeRefused { .. })
        )
    }

    /// Adds what was being done to an error about its deadline.
    fn of(self, act: &str) -> Self {
        match self {
            Self::Exec(ExecError::Deadline { host, deadline }) => Self::Late { host, act: act.to_owned(), deadline },
            other => other,
        }
    }
}

impl RemoteHost {
    /// The host as the user that logged in.
    #[must_use]
    pub fn new(session: Arc<dyn Session>) -> Self {
        // 120 s: the longest a quiet command may take before it counts as hung (a hung fsync or a dead NFS mount).
        let deadline = Duration::from_secs(120);
        Self {
            session,
            r#become: None,
            become_command: Arc::default(),
            environment: Vec::new(),
            deadline,
            fence: None,
            sums: Arc::default(),
            place: Arc::from(""),
            folder: None,
            repeats: false,
            stays: false,
            told: None,
            late: None,
            mark: None,
        }
    }

    /// Returns the host, acting as another user.
    #[must_use]
    pub fn acting_as(mut self, r#become: Option<Become>) -> Self {
        self.r#become = r#become;
        self
    }

    /// Returns the host, which becomes another user by this command.
    #[must_use]
    pub fn becoming_by(mut self, command: BecomeCommand) -> Self {
        self.become_command = Arc::new(command);
        self
    }

    /// Returns this machine under the host's name, with the host's variables and mark, and as the user that runs quorate.
    #[must_use]
    #[doc(hidden)]
    pub fn on_this_machine(&self) -> Self {
        let here = Self::new(Arc::new(LocalSession::new(self.name()))).at(Target::HERE);
        Self { environment: self.environment.clone(), mark: self.mark.clone(), ..here }
    }

    /// Returns the host with these variables set for its commands.
    #[must_use]
    pub fn with_environment(mut self, environment: Vec<(String, String)>) -> Self {
        self.environment = environment;
        self
    }

    /// Whether its commands have variables of their own.
    #[must_use]
    pub fn has_variables(&self) -> bool {
        !self.environment.is_empty()
    }

    /// Returns the host with one more variable, which is as secret as the rest: it travels in the command's input.
    #[must_use]
    pub fn with_variable(mut self, name: &str, value: &SecretString) -> Self {
        self.environment.push((name.to_owned(), value.expose_secret().to_owned()));
        self
    }

    /// Returns the host, which runs nothing any more once the fence's run does not hold the lock there.
    #[must_use]
    pub fn fenced(mut self, fence: Option<Fence>) -> Self {
        self.fence = fence;
        self
    }

    /// Returns the host with what is already known about its files.
    #[must_use]
    pub fn remembering(mut self, sums: Arc<Sums>) -> Self {
        self.sums = sums;
        self
    }

    /// Returns the host with the place where its session leads.
    #[must_use]
    pub fn at(mut self, place: &str) -> Self {
        self.place = Arc::from(place);
        self
    }

    /// Returns the host with a folder in which commands start, unless the command for `become` names one.
    #[must_use]
    pub fn starting_in(mut self, folder: Option<RemotePath>) -> Self {
        self.folder = folder.filter(|_| self.become_command.folder.is_none());
        self
    }

    /// Returns the host, to which more commands are to be sent, or only one.
    #[must_use]
    pub fn staying(mut self, more: bool) -> Self {
        self.stays = more;
        self
    }

    /// Where its session leads, if known.
    #[must_use]
    pub fn place(&self) -> &str {
        &self.place
    }

    /// Returns the host, which sets `told` as soon as anything is sent to it.
    #[must_use]
    pub fn noting(mut self, told: &Arc<AtomicBool>) -> Self {
        self.told = Some(Arc::clone(told));
        self
    }

    /// Returns the host, which keeps what the child of an operator's command prints after that command has ended.
    #[must_use]
    #[doc(hidden)]
    pub fn keeping_late_output(mut self, late: Option<LateOutput>) -> Self {
        self.late = late;
        self
    }

    /// Notes that something is sent to the host.
    pub(super) fn tells(&self) {
        if let Some(told) = &self.told {
            told.store(true, Ordering::Relaxed);
        }
    }

    /// The error that the host refused a change, since the run no longer holds the lock.
    pub(super) fn fenced_off(&self, fence: &Fence, act: &str) -> RemoteError {
        let (host, act) = (self.name().to_owned(), act.to_owned());
        RemoteError::Fenced { host, act, lock: fence.path.to_string(), run: fence.run.clone() }
    }

    /// Returns the host with another deadline for each command.
    #[must_use]
    pub fn with_deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    /// The user to act as, if it is not the user that logged in.
    #[must_use]
    pub fn user(&self) -> Option<&str> {
        self.r#become.as_ref().map(|r#become| r#become.user.as_str())
    }

    /// The session, for tunnels.
    pub(super) fn session(&self) -> &dyn Session {
        self.session.as_ref()
    }

    pub(super) fn failed(&self, act: &str, detail: impl Into<String>) -> RemoteError {
        RemoteError::Failed { host: self.name().to_owned(), act: act.to_owned(), detail: detail.into() }
    }

    pub(super) fn answer(&self, act: &str, detail: impl Into<String>) -> RemoteError {
        RemoteError::Answer { host: self.name().to_owned(), act: act.to_owned(), detail: detail.into() }
    }

    pub(super) fn refused(&self, act: &str, detail: impl Into<String>) -> RemoteError {
        RemoteError::Refused { host: self.name().to_owned(), act: act.to_owned(), detail: detail.into() }
    }

    /// Its name in the inventory.
    #[must_use]
    pub fn name(&self) -> &str {
        self.session.host()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sent_commands_may_have_run() {
        let (host, act, detail) = (|| "h1".to_owned(), || "begin".to_owned(), String::new);
        let lost = ExecError::Lost { host: host(), detail: detail(), started: true };
        let late = RemoteError::Late { host: host(), act: act(), deadline: Duration::from_secs(1) };
        // systemd-run also fails where systemd does not answer it in time.
        let failed = RemoteError::Failed { host: host(), act: act(), detail: detail() };
        assert!([lost.into(), late, failed].iter().all(RemoteError::leaves_open));
        let refused = RemoteError::Refused { host: host(), act: act(), detail: detail() };
        let fenced = RemoteError::Fenced { host: host(), act: act(), lock: detail(), run: detail() };
        let wrong = ExecError::BecomeRefused { host: host() };
        assert!(![refused, fenced, wrong.into()].iter().any(RemoteError::leaves_open));
    }
}
