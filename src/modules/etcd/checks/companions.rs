//! Units that systemd stops together with etcd's unit, because they require it, are bound to it or are part of it. systemd does not start them again
//! by itself, so the transaction does.

use std::time::Duration;

use crate::etcd::host::facts::Facts;
use crate::events::Kind;
use crate::remote::{Probe, Receipt, UnitState};
use crate::{Call, Failure};

/// Reports these units before anything is stopped.
///
/// # Errors
/// When the host does not answer.
pub(crate) async fn tell(call: &Call<'_>, facts: &Facts) -> Result<(), Failure> {
    let names = call.probe.companions(&facts.unit).await?;
    if names.is_empty() {
        return Ok(());
    }
    let host = call.host;
    let unit = &facts.unit;
    let names = names.join(", ");
    let text =
        format!("{host}: systemd stops {names} with {unit}; those that were running are started again after {unit}");
    (call.say)(Kind::Warning { text })
}

/// Reports the units that are still down at the end.
///
/// # Errors
/// When the report cannot be written.
pub(crate) fn tell_left_down(call: &Call<'_>, unit: &str, receipt: &Receipt) -> Result<(), Failure> {
    if receipt.left_down.is_empty() {
        return Ok(());
    }
    let host = call.host;
    let names = receipt.left_down.join(" ");
    let text = format!(
        "{host}: stopped with {unit} and not started again: {names}; when {unit} is up, run `systemctl start {names}`"
    );
    (call.say)(Kind::Warning { text })
}

/// Returns how long the member's stop may take: its own stop, plus those of its companion units, which may have to stop first, one after the other.
///
/// # Errors
/// When the host does not answer.
pub(crate) async fn stop_deadline(probe: &Probe, facts: &Facts) -> Result<Duration, Failure> {
    let mut longest = facts.stop_deadline();
    for name in probe.companions(&facts.unit).await? {
        longest += stop_of(&probe.unit(&name).await?);
    }
    Ok(longest)
}

/// A unit without a stop timeout, such as a target, stops at once.
fn stop_of(state: &UnitState) -> Duration {
    match (state.get("TimeoutStopUSec"), state.timeout_stop()) {
        ("", _) => Duration::ZERO,
        (_, said) => said.unwrap_or(Duration::from_secs(90)).min(Duration::from_secs(600)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_limit_for_a_stop_includes_dependent_units() {
        let of = |text: &str| stop_of(&UnitState::from_show(text)).as_secs();
        assert_eq!(of("Id=multi-user.target\nActiveState=active\n"), 0);
        assert_eq!(of("TimeoutStopUSec=1min 30s\n"), 90);
        assert_eq!((of("TimeoutStopUSec=infinity\n"), of("TimeoutStopUSec=1h\n")), (90, 600));
    }
}
