//! How long a member's steps may take: set by the operator, otherwise based on the size of its data.

use std::collections::BTreeSet;
use std::time::Duration;

use parking_lot::Mutex;

use crate::contract::row::{Argument, Shape};
use crate::etcd::host::facts::Facts;
use crate::events::{Fault, Kind};
use crate::remote::{Probe, UnitState};
use crate::{Call, Failure};

/// The shortest limit for a program to serve on its own host. From 2.0 to 2.1 on small data takes 0.3 s in the lab; replaying a long log on a slow
/// disk takes tens of seconds. If a binary never serves, the member is down for this long.
const START: Duration = Duration::from_secs(60);
/// The speed at which etcd loads its data. etcd reads all of its data before it serves: it replays the log, and walks through the keys of the
/// database to build the index. A plain disk, or the page cache, gives 100 MB/s for that. A quarter of it is assumed, since the walk is not in the
/// disk's order, and a program that is killed while loading starts again from the beginning.
const LOADED_PER_S: u64 = 25_000_000;
/// The shortest limit for a member to catch up.
const GATE: Duration = Duration::from_secs(120);
/// Half of 5 MB/s, since a member that lags too far is sent everything (etcd-io/etcd guides: two minutes for 50 MB).
const SENT_PER_S: u64 = 2_500_000;

/// The argument `catch_up_timeout`.
pub(crate) const CATCH_UP_TIMEOUT: Argument = Argument::new(
    "catch_up_timeout",
    Shape::Int,
    "seconds that the member may take to catch up with the others; by default, based on the size of its data, at least 120",
);

/// How long a member's steps may take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Times {
    /// Until the new program serves.
    pub(crate) start: Duration,
    /// Until the old program serves again after a rollback. The operator's limit is for the new program: the old one gets no less than its data
    /// needs.
    pub(crate) back: Duration,
    /// Until the member has caught up.
    pub(crate) gate: Duration,
}

impl Times {
    /// Returns the limits for the member on this host.
    ///
    /// # Errors
    /// When an argument is not a number of seconds, or the host does not report the size of the data.
    pub(crate) async fn of(call: &Call<'_>, facts: &Facts) -> Result<Self, Failure> {
        let start = seconds(call, "start_timeout")?;
        let gate = seconds(call, "catch_up_timeout")?;
        let size = facts.data.size(&call.probe).await?;
        Self::foresee(call, facts, size)?;
        Ok(Self::by(size, start, gate))
    }

    /// Warns once if systemd may kill a member with this much data while it starts.
    ///
    /// # Errors
    /// When the warning cannot be emitted.
    pub(crate) fn foresee(call: &Call<'_>, facts: &Facts, size: u64) -> Result<(), Failure> {
        let Some(text) = short_limit(&facts.unit, &facts.state, size) else { return Ok(()) };
        // The size may grow between two looks, so the host is remembered, not the text.
        let new = call.fleet.kept().of::<Warned>();
        if !new.0.lock().insert(call.host.to_owned()) {
            return Ok(());
        }
        (call.say)(Kind::Warning { text: format!("{}: {text}", call.host) })
    }

    /// How long every member may take to be back.
    pub(crate) const LEAST: Duration = Duration::from_secs(180);

    /// Returns how long this member may take to start and to catch up, based on the size of its data.
    ///
    /// # Errors
    /// When the host does not report that size.
    pub(crate) async fn of_data(probe: &Probe, facts: &Facts) -> Result<Duration, Failure> {
        let times = Self::by(facts.data.size(probe).await?, None, None);
        Ok(times.start + times.gate)
    }

    /// Returns the limits for that many bytes of data, where the operator set none.
    fn by(size: u64, start: Option<Duration>, gate: Option<Duration>) -> Self {
        let load = Duration::from_secs(size / LOADED_PER_S).max(START);
        let start = start.unwrap_or(load);
        let gate = gate.unwrap_or_else(|| Duration::from_secs(size / SENT_PER_S).max(GATE));
        Self { start, back: start.max(load), gate }
    }
}

/// The hosts that the run has already warned about.
#[derive(Default)]
struct Warned(Mutex<BTreeSet<String>>);

/// Returns the warning if systemd may kill a member that is still reading its data, when systemd itself starts it, for example after a reboot. For
/// the starts of a transaction the limit is raised (`lengthen` in `transaction.sh`).
fn short_limit(unit: &str, state: &UnitState, size: u64) -> Option<String> {
    let limit = state.timeout_start().filter(|limit| !limit.is_zero())?;
    let load = Duration::from_secs(size / LOADED_PER_S);
    if matches!(state.kind(), "" | "simple" | "exec" | "idle") || load <= limit {
        return None;
    }
    let limit = limit.as_secs();
    let load = load.as_secs();
    let size = size >> 20;
    Some(format!(
        "systemd kills {unit} when it is not ready after {limit} s, and {size} MiB of data may take {load} s to load\n\
         quorate extends the limit for its own starts; for starts after a reboot, set TimeoutStartSec={} in the unit's files",
        load * 2
    ))
}

/// Reads an argument that is a number of seconds, at least one.
fn seconds(call: &Call<'_>, name: &str) -> Result<Option<Duration>, Failure> {
    let Some(value) = call.args.get(name) else { return Ok(None) };
    match value.as_u64().filter(|seconds| *seconds > 0) {
        Some(seconds) => Ok(Some(Duration::from_secs(seconds))),
        None => Err(Failure::new(Fault::Input, format!("{name}: expected seconds, at least 1, found {value}"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_limit_shorter_than_the_data_needs_is_reported() {
        let told = |kind: &str, limit: &str, size| {
            let state = UnitState::from_show(&format!("Type={kind}\nTimeoutStartUSec={limit}\n"));
            short_limit("etcd.service", &state, size)
        };
        let text = told("notify", "1min 30s", 8_000_000_000).unwrap();
        assert!(
            text.contains("after 90 s, and 7629 MiB of data may take 320 s") && text.contains("TimeoutStartSec=640"),
            "{text}"
        );
        assert!(told("notify", "2s", 300_000_000).is_some());
        for (kind, limit, size) in [
            ("notify", "1min 30s", 64 << 20),
            ("notify", "infinity", u64::MAX),
            ("notify", "0", u64::MAX),
            ("simple", "2s", u64::MAX),
        ] {
            assert_eq!(told(kind, limit, size), None, "{kind} {limit}");
        }
    }

    #[test]
    fn time_limits_depend_on_the_size_of_the_data() {
        let by = |size: u64, start: Option<u64>, gate: Option<u64>| {
            let times = Times::by(size, start.map(Duration::from_secs), gate.map(Duration::from_secs));
            [times.start, times.back, times.gate].map(|time| time.as_secs())
        };
        assert_eq!(by(64 << 20, None, None), [60, 60, 120]);
        assert_eq!(by(8_000_000_000, None, None), [320, 320, 3200]);
        // The operator's limits are for the new program.
        assert_eq!(by(8_000_000_000, Some(15), Some(30)), [15, 320, 30]);
        assert_eq!(by(0, Some(15), None), [15, 60, 120]);
        assert_eq!(by(0, Some(900), None), [900, 900, 120]);
    }
}
