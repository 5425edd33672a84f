//! Asks about all stop gates of a host.

use super::Probe;
use crate::remote::RemoteError;
use crate::remote::gate::{STAYS, WAITING};

impl Probe {
    /// Returns for how many seconds the host's gates stay without a run.
    #[doc(hidden)]
    pub async fn gates_stay(&self) -> Result<u64, RemoteError> {
        let said = self.ask("look for gates that stay", STAYS, &[], 64 * 1024).await?;
        let said = String::from_utf8_lossy(&said);
        let mut times = said.lines().filter_map(|line| line.parse::<u64>().ok());
        let now = times.next().unwrap_or_default();
        Ok(times.max().unwrap_or_default().saturating_sub(now))
    }

    /// Returns the units whose stops wait at a gate.
    #[doc(hidden)]
    pub async fn stops_on_hold(&self) -> Result<Vec<String>, RemoteError> {
        let said = self.ask("look for stops on hold", WAITING, &[], 64 * 1024).await?;
        Ok(String::from_utf8_lossy(&said).lines().map(str::to_owned).collect())
    }
}
