//! Reports conditions of a host before anything is changed on it: clock skew, and a pending reboot.

use std::time::Instant;

use jiff::{SignedDuration, Timestamp};

use crate::events::Kind;
use crate::{Call, Failure};

/// The clock skew that is not reported. Raft does not depend on clocks; certificates, leases of 2.x and readers of logs do.
const OFF: SignedDuration = SignedDuration::from_secs(1);

/// Reports the warnings, and returns the host's clock, which other checks use.
///
/// # Errors
/// When the host does not answer.
pub(crate) async fn say(call: &Call<'_>) -> Result<Timestamp, Failure> {
    let here = Timestamp::now();
    let begun = Instant::now();
    let outlook = call.probe.outlook().await?;
    let took = SignedDuration::try_from(begun.elapsed()).unwrap_or(SignedDuration::MAX);
    let clock = outlook.clock;
    let texts = [skew(here, took, clock), outlook.wants_reboot.map(|file| reboot(&file))];
    for text in texts.into_iter().flatten() {
        (call.say)(Kind::Warning { text: format!("{}: {text}", call.host) })?;
    }
    Ok(clock)
}

/// Returns how far the host's clock differs from this machine's, if that is worth reporting: it was read at some moment while the request ran.
fn skew(here: Timestamp, took: SignedDuration, there: Timestamp) -> Option<String> {
    let ahead = there.duration_since(here);
    let (off, word) = match ahead {
        ahead if ahead.is_negative() => (ahead.abs(), "behind"),
        ahead => ((ahead - took).max(SignedDuration::ZERO), "ahead of"),
    };
    let seconds = (off + SignedDuration::from_millis(500)).as_secs();
    (off > OFF).then(|| {
        format!("its clock is {seconds} s {word} this machine's; the host checks certificates and dates its logs by that clock")
    })
}

fn reboot(file: &str) -> String {
    format!(
        "{file}: the host has a pending reboot; make sure that nothing reboots it automatically during the rolling play"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_that_differs_by_more_than_the_round_trip_is_reported() {
        let here: Timestamp = "2026-11-28T11:00:00Z".parse().unwrap();
        let of = |took, off| {
            let (took, off) = (SignedDuration::from_millis(took), SignedDuration::from_millis(off));
            skew(here, took, here + off)
        };
        for (took, off) in [(20, 0), (20, -999), (20, 1_019), (4_000, 4_900)] {
            assert_eq!(of(took, off), None, "{took} {off}");
        }
        assert!(of(20, -3_600_000).unwrap().starts_with("its clock is 3600 s behind this machine's"));
        assert!(of(4_000, 65_000).unwrap().starts_with("its clock is 61 s ahead of this machine's"));
    }
}
