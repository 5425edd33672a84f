//! The folders for copies of a member's data on its host, until the copies are transferred.

use crate::Call;
use crate::remote::RemotePath;

/// Where copies are made on the host until they are transferred: never inside the data directory, and only root can read it.
pub(crate) const FOLDER: &str = "/var/lib/quorate/backups";

/// A copy on the host, ready for transfer.
pub(crate) struct Copy {
    /// Its path on the host.
    pub(crate) path: RemotePath,
    /// Its file name on the control machine.
    pub(crate) file: &'static str,
    /// The checksum that it must have after the transfer.
    pub(crate) sha256: String,
    /// What made it, for display.
    pub(crate) made_by: &'static str,
}

/// Returns the name of a call's copies on the host. A lost call may still write to its own copies, so each attempt has its own name.
pub(crate) fn name(call: &Call<'_>) -> String {
    name_of_attempt(call.run, call.attempt)
}

/// Returns the names of the earlier attempts of this call that were lost.
pub(crate) fn lost_names(call: &Call<'_>) -> impl Iterator<Item = String> {
    (1..call.attempt).map(|attempt| name_of_attempt(call.run, attempt))
}

fn name_of_attempt(run: &str, attempt: u32) -> String {
    if attempt == 1 { run.to_owned() } else { format!("{run}-{attempt}") }
}

/// Returns the folder on the host for the copies of that name.
pub(crate) fn folder(name: &str) -> RemotePath {
    RemotePath::root().join(FOLDER).join(name)
}

/// The prefix of the units of temporary etcds; the run's ID follows.
const UNITS: &str = "quorate-proof-";

/// Returns the unit, without its suffix, in which the backup of that name is opened on a host.
pub(crate) fn unit(name: &str) -> String {
    format!("{UNITS}{}", name.to_lowercase())
}

/// Whether a unit is a temporary etcd that proves a backup, of any run.
pub(crate) fn is_proof(unit: &str) -> bool {
    unit.starts_with(UNITS) && unit.ends_with(".service")
}
