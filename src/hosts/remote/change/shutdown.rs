//! Cancelling and ordering the shutdown of a host.

use super::Change;
use crate::remote::RemoteError;

impl Change {
    /// Cancels the host's scheduled shutdown.
    #[doc(hidden)]
    pub async fn cancel_shutdown(&self) -> Result<(), RemoteError> {
        let script = "shutdown -c --no-wall && [ ! -e /run/systemd/shutdown/scheduled ]";
        self.probe.ask("cancel the scheduled shutdown", script, &[], 4096).await.map(drop)
    }

    /// Shuts the host down now. `mode` is logind's word, such as `reboot`.
    #[doc(hidden)]
    pub async fn shut_down(&self, mode: &str, message: &str) -> Result<(), RemoteError> {
        let script = r#"[ -z "$2" ] || printf '%s\n' "$2" | wall 2>/dev/null; exec systemctl -- "$1""#;
        self.probe.ask("order the shutdown", script, &[mode, message], 4096).await.map(drop)
    }
}
