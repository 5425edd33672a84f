//! Checks that each host has, or can be given, the tool that creates a member from a snapshot, before the cluster is stopped for the restore.

use futures_util::future::join_all;

use crate::etcd::host::failures::combined;
use crate::etcd::host::tool;
use crate::etcd::host::unit::unit_on;
use crate::etcd::release::Origin;
use crate::{Call, Failure, etcd_rules};

use super::archive::Backup;

/// Returns a refusal for each host that certainly lacks the tool; a host that does not answer is reported by its other checks.
async fn lacking(call: &Call<'_>, backup: &Backup) -> Vec<Failure> {
    if !backup.is_snapshot() || matches!(Origin::from_call(call), Ok(Origin::Releases(_))) {
        return Vec::new();
    }
    let unit = crate::etcd::unit_of(call);
    let ask = |host: String| async move {
        let probe = call.fleet.probe(&host).await.ok()?;
        let unit = unit_on(call.fleet, &probe, unit).await.ok()?;
        let program = probe.unit(&unit).await.ok()?.binary()?;
        let said = probe.run(&[program.as_str(), "--version"]).await.ok()?;
        let version = etcd_rules::from_binary_output(&said.stdout).ok()?;
        let name = tool::of_snapshots(&version);
        let installed = tool::installed(&probe, &program, name, &version).await.ok()?;
        let why = "it is not on the host";
        installed.is_none().then(|| tool::lacking(&host, name, &version, &program, why))
    };
    join_all(call.fleet.hosts().into_iter().map(ask)).await.into_iter().flatten().collect()
}

/// Adds the missing tools to the result of the cluster's checks, so that both are reported at once.
pub(super) async fn with_lacking(call: &Call<'_>, backup: &Backup, found: Result<(), Failure>) -> Result<(), Failure> {
    let lacking = lacking(call, backup).await;
    combined(found.err().into_iter().chain(lacking)).map_or(Ok(()), Err)
}
