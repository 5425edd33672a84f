//! The units that systemd stops together with a unit.

use super::Probe;
use crate::remote::{RemoteError, check_unit_name};

/// `$1` is the unit.
const COMPANIONS: &str = concat!(include_str!("../transaction/companions.sh"), "companions \"$1\"\n");

impl Probe {
    /// The running units that an order to stop this one stops too: units that require it, are bound to it, are part of it, and so on.
    ///
    /// # Errors
    /// When systemd does not answer.
    pub async fn companions(&self, unit: &str) -> Result<Vec<String>, RemoteError> {
        let act = format!("find out what is stopped with {unit}");
        check_unit_name(&self.host, &act, unit)?;
        let ran = self.script(&act, COMPANIONS, &[unit], None).await?;
        if !ran.success() || ran.cut {
            return Err(self.host.failed(&act, ran.words()));
        }
        Ok(String::from_utf8_lossy(&ran.stdout).lines().map(str::to_owned).collect())
    }
}
