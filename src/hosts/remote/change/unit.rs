//! Starting, stopping and enabling units.

use super::Change;
use crate::remote::RemoteError;
use crate::remote::host::job::Job;
use crate::remote::probe::check_unit_name;

/// An order to systemd about a unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnitAction {
    /// Start it if it is not running.
    Start,
    /// Stop it.
    Stop,
    /// Stop it if it is running, then start it.
    Restart,
    /// Make it read its settings again.
    Reload,
    /// Start it at boot.
    Enable,
    /// Do not start it at boot.
    Disable,
    /// Make starting it impossible.
    Mask,
    /// Undo [`UnitAction::Mask`].
    Unmask,
    /// Read all unit files again; not about a single unit.
    DaemonReload,
    /// Clear its failed state and its count of starts.
    ResetFailed,
}

impl UnitAction {
    /// The systemctl command for the action.
    #[must_use]
    pub fn verb(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Stop => "stop",
            Self::Restart => "restart",
            Self::Reload => "reload",
            Self::Enable => "enable",
            Self::Disable => "disable",
            Self::Mask => "mask",
            Self::Unmask => "unmask",
            Self::DaemonReload => "daemon-reload",
            Self::ResetFailed => "reset-failed",
        }
    }
}

impl Change {
    /// Carries out the action on the unit; `name` is ignored for [`UnitAction::DaemonReload`]. With `no_block`, systemd only receives the order, and
    /// the caller must check when it is finished.
    ///
    /// # Errors
    /// When the name is not valid, or systemd reports a failure.
    pub async fn unit(&self, name: &str, action: UnitAction, no_block: bool) -> Result<(), RemoteError> {
        let host = &self.probe.host;
        let whole = action == UnitAction::DaemonReload;
        let act =
            if whole { "systemctl daemon-reload".to_owned() } else { format!("systemctl {} {name}", action.verb()) };
        let mut argv = vec!["systemctl", "--no-pager", "--no-ask-password"];
        if no_block {
            argv.push("--no-block");
        }
        argv.push(action.verb());
        if !whole {
            check_unit_name(host, &act, name)?;
            argv.extend(["--", name]);
        }
        let ran = host.perform(Job::new(&act, argv)).await?;
        if ran.success() { Ok(()) } else { Err(host.failed(&act, ran.words())) }
    }
}
