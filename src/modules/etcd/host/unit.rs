//! Finds the unit of a host's member. Each host may have another one, as `my-etcd-1` and `my-etcd-2`.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use crate::remote::Probe;
use crate::{Failure, Fleet};

/// File names of the etcd program, in any folder; some hosts keep several releases side by side, with the version in the name.
pub(crate) const PROGRAMS: [&str; 2] = ["etcd", "etcd-[0-9]*"];

const USUAL: &str = "etcd.service";

/// The units of hosts that do not set `etcd_unit`.
#[derive(Default)]
struct Found(Mutex<BTreeMap<String, String>>);

/// Returns the full name of a unit: without a suffix it is a service, as in systemctl.
pub(crate) fn unit_name(unit: &str) -> String {
    if unit.contains('.') { unit.to_owned() } else { format!("{unit}.service") }
}

fn variable(fleet: &dyn Fleet, host: &str) -> Option<String> {
    fleet.var(host, "etcd_unit")?.as_str().map(unit_name)
}

/// Returns the unit that the host's variables name, or the usual one.
pub(crate) fn named(fleet: &dyn Fleet, host: &str) -> String {
    variable(fleet, host).unwrap_or_else(|| USUAL.to_owned())
}

/// Records the unit of a host for the rest of the run.
pub(crate) fn remember(fleet: &dyn Fleet, host: &str, unit: &str) {
    fleet.kept().of::<Found>().0.lock().insert(host.to_owned(), unit.to_owned());
}

/// Returns the unit on this host for a task that names the unit `given`, on this host or on another one.
///
/// A task that names its own host's unit means each host's own: `etcd_unit`, else etcd.service, else the only unit that runs etcd. Any other name, such as
/// that of a second cluster, is the same on all hosts.
pub(crate) async fn unit_on(fleet: &dyn Fleet, probe: &Probe, given: &str) -> Result<String, Failure> {
    let host = probe.name();
    let given = unit_name(given);
    let found = fleet.kept().of::<Found>();
    let found_on = |host: &str| found.0.lock().get(host).cloned();
    let is_own = |host: &str| named(fleet, host) == given || found_on(host).as_ref() == Some(&given);
    if !is_own(host) && !fleet.hosts().iter().any(|other| is_own(other)) {
        return Ok(given);
    }
    if let Some(unit) = variable(fleet, host).or_else(|| found_on(host)) {
        return Ok(unit);
    }
    let units = if probe.unit(USUAL).await?.exists() { vec![USUAL.to_owned()] } else { with_etcd(probe).await? };
    let [unit] = units.as_slice() else { return Ok(USUAL.to_owned()) };
    remember(fleet, host, unit);
    Ok(unit.clone())
}

/// Returns the units that run etcd or would start it, without the temporary ones in which quorate opens a backup.
pub(crate) async fn with_etcd(probe: &Probe) -> Result<Vec<String>, Failure> {
    let services = probe.services(&[], &PROGRAMS.map(str::to_owned)).await?;
    Ok(services.units.into_iter().map(|(unit, _)| unit).filter(|unit| !unit.starts_with("quorate-")).collect())
}
