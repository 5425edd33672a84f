//! Changes to a host.

mod files;
mod gate;
mod lock;
mod shutdown;
mod transaction;
mod unit;
mod upload;

use secrecy::SecretString;

use super::host::job::{Ran, RunOptions};
use super::{Probe, RemoteError, RemoteHost};

#[doc(hidden)]
pub use gate::Gate;
pub use unit::UnitAction;

/// Permission to change hosts: created once by a real run, never by a check run.
#[derive(Debug)]
pub struct Permit(());

impl Permit {
    /// Grants a real run's permission; named in `engine` and nowhere else (`tests/architecture.rs` checks this).
    #[must_use]
    pub fn of_a_real_run() -> Self {
        Self(())
    }
}

/// The changes that can be made to a host.
#[derive(Clone)]
pub struct Change {
    pub(super) probe: Probe,
}

/// Owner and mode of a file; an attribute that is not given stays as it is (or is the system's default).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attributes {
    /// Permission bits.
    pub mode: Option<u32>,
    /// Owner's name or number.
    pub owner: Option<String>,
    /// Group's name or number.
    pub group: Option<String>,
}

impl Change {
    /// Makes `host` changeable, with permission. No change is sent twice, even if the host was prepared for questions: a command that is lost with
    /// its connection may have been carried out.
    #[must_use]
    pub fn new(host: RemoteHost, _permit: &Permit) -> Self {
        Self { probe: Probe { host }.once() }
    }

    /// The questions that can be asked of the host.
    #[must_use]
    pub fn probe(&self) -> &Probe {
        &self.probe
    }

    /// The inventory's name of the host.
    #[must_use]
    pub fn name(&self) -> &str {
        self.probe.name()
    }

    /// Returns the same permission for the user and environment of the given host (`become`, `environment` of a task).
    #[must_use]
    pub fn with_host(&self, host: RemoteHost) -> Self {
        let told = self.probe.host.told.clone();
        Self { probe: Probe { host: RemoteHost { told, ..host } }.once() }
    }

    /// Returns the same permission with one more variable for commands. The variable is in no argument and on no disk: only root and the user who
    /// runs the command can read it, while the command runs.
    #[must_use]
    pub fn with_variable(&self, name: &str, value: &SecretString) -> Self {
        Self { probe: Probe { host: self.probe.host.clone().with_variable(name, value) } }
    }

    /// Runs a program without a shell.
    ///
    /// # Errors
    /// When the program was not started or its end was not seen; a program that fails is not an error.
    pub async fn run<S: AsRef<str> + Sync>(&self, argv: &[S], options: RunOptions) -> Result<Ran, RemoteError> {
        self.probe.run_with(argv, options).await
    }

    /// Runs an operator's command line with `executable -c`; `/bin/sh` unless given.
    ///
    /// # Errors
    /// As for [`Change::run`].
    pub async fn shell(&self, line: &str, executable: Option<&str>, options: RunOptions) -> Result<Ran, RemoteError> {
        self.run(&[executable.unwrap_or("/bin/sh"), "-c", line], options).await
    }

    /// Runs a POSIX sh text from quorate's own source, with `args` as `$1`, `$2`, …; messages call it `name`.
    ///
    /// # Errors
    /// As for [`Change::run`].
    pub async fn script(
        &self,
        name: &str,
        text: &'static str,
        args: &[&str],
        stdin: Option<Vec<u8>>,
    ) -> Result<Ran, RemoteError> {
        self.probe.script(name, text, args, stdin).await
    }

    /// Like [`Change::script`], with its own folder, deadline or cap.
    ///
    /// # Errors
    /// As for [`Change::run`].
    pub async fn script_with(
        &self,
        name: &str,
        text: &'static str,
        args: &[&str],
        options: RunOptions,
    ) -> Result<Ran, RemoteError> {
        self.probe.script_with(name, text, args, options).await
    }
}
