//! Jobs of systemd for a member that is to come back.

use crate::remote::{Probe, UnitState};

/// Whether systemd is starting or stopping the unit. A stop that waits at a gate does not count: it gets its turn only after the member is back.
pub(crate) async fn is_changing(probe: &Probe, state: &UnitState) -> bool {
    if matches!(state.get("Job"), "" | "0") {
        return false;
    }
    let is_held = |held: Vec<String>| held.iter().any(|unit| unit == state.get("Id"));
    !(state.has_gate() && probe.stops_on_hold().await.is_ok_and(is_held))
}
