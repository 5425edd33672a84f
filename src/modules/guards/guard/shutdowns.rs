//! Shutdowns that are scheduled on the hosts of a cluster: no member may be down when another member's host goes down.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::SignedDuration;
use parking_lot::Mutex;

use crate::events::Kind;
use crate::remote::{Leaves, Outlook};
use crate::{Failure, Fleet};

/// How long a host may be away if the task that asks reboots it: as long as the module `reboot` waits.
const REBOOT: Duration = Duration::from_secs(600);
/// How long each further member usually takes. The guard is asked again before each of them.
const EACH: Duration = Duration::from_secs(60);

/// The stops that a run still has to make.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stops {
    /// The number of members.
    pub(crate) left: usize,
    /// How long a member may take to catch up.
    pub(crate) back: Duration,
}

impl Stops {
    /// Returns how long these stops may take, until the last member is back.
    fn take(self) -> Duration {
        let further = u32::try_from(self.left.saturating_sub(1)).unwrap_or(u32::MAX);
        EACH.saturating_mul(further).saturating_add(REBOOT + self.back)
    }
}

/// Decides whether a host's future allows these stops. Returns a warning if the host goes down later. Both times are those of the host's clock, which
/// may differ from this machine's.
///
/// # Errors
/// How and when the host goes down, if that may be before the last member is back.
pub(crate) fn allow(outlook: &Outlook, stops: Stops) -> Result<Option<String>, String> {
    let (leaves, time) = match &outlook.leaves {
        None => return Ok(None),
        Some(Leaves::Now) => return Err(Leaves::Now.to_string()),
        Some(leaves @ Leaves::At { time, .. }) => (leaves, time),
    };
    let left = time.duration_since(outlook.clock);
    let take = stops.take();
    if left > SignedDuration::try_from(take).unwrap_or(SignedDuration::MAX) {
        return Ok(Some(format!(
            "{leaves}, in {}; no member is stopped in the last {} before it",
            long(left),
            minutes(take)
        )));
    }
    let members = if stops.left > 1 { format!("{} members", stops.left) } else { "a member".to_owned() };
    Err(format!("{leaves}, in {}, and the restart of {members} may take up to {}", long(left), minutes(take)))
}

/// Returns the outlook without a shutdown that waits for its turn.
pub(crate) fn unless_held(fleet: &dyn Fleet, host: &str, outlook: Outlook) -> Outlook {
    let leaves = outlook.leaves.filter(|leaves| !fleet.holds_shutdown(host, *leaves != Leaves::Now));
    Outlook { leaves, ..outlook }
}

/// The hosts with shutdowns that the run has warned about.
#[derive(Default)]
struct Warned(Mutex<BTreeSet<String>>);

/// Warns once a run about each host that goes down later.
///
/// # Errors
/// When the warning cannot be emitted.
pub(crate) fn warn(
    fleet: &dyn Fleet,
    later: Vec<(String, String)>,
    say: &(dyn Fn(Kind) -> Result<(), Failure> + Send + Sync),
) -> Result<(), Failure> {
    let warned = fleet.kept().of::<Warned>();
    for (host, how) in later {
        if warned.0.lock().insert(host.clone()) {
            say(Kind::Warning { text: format!("{host}: {how}") })?;
        }
    }
    Ok(())
}

fn minutes(time: Duration) -> String {
    long(SignedDuration::try_from(time).unwrap_or(SignedDuration::MAX))
}

/// Returns a time to come in words, in minutes: `9 min`, `7 h 5 min`.
fn long(time: SignedDuration) -> String {
    match time.as_mins().max(0) {
        0 => "less than a minute".to_owned(),
        minutes if minutes < 60 => format!("{minutes} min"),
        minutes => format!("{} h {} min", minutes / 60, minutes % 60),
    }
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;

    use super::*;

    const THREE: Stops = Stops { left: 3, back: Duration::from_secs(180) };

    /// The future of a host that reboots after some seconds.
    fn reboots_in(seconds: i64) -> Outlook {
        let clock: Timestamp = "2026-11-28T18:00:00Z".parse().unwrap();
        let leaves = Leaves::At { mode: "reboot".to_owned(), time: clock + SignedDuration::from_secs(seconds) };
        Outlook { clock, leaves: Some(leaves), wants_reboot: None }
    }

    #[test]
    fn a_shutdown_is_in_the_way_if_the_last_member_may_not_be_back_by_then() {
        assert_eq!(
            allow(&reboots_in(9 * 60), THREE).unwrap_err(),
            "a reboot is scheduled for 2026-11-28 18:09:00 UTC, in 9 min, and the restart of 3 members may take up to 15 min"
        );
        assert_eq!(
            allow(&reboots_in(8 * 3600), THREE).unwrap().unwrap(),
            "a reboot is scheduled for 2026-11-29 02:00:00 UTC, in 8 h 0 min; no member is stopped in the last 15 min before it"
        );
        assert!(allow(&reboots_in(15 * 60), THREE).is_err() && allow(&reboots_in(15 * 60 + 1), THREE).is_ok());
        // One that is overdue is about to come, and the last member needs less time than three.
        assert!(allow(&reboots_in(-5), THREE).unwrap_err().contains("in less than a minute"));
        assert!(allow(&reboots_in(14 * 60), Stops { left: 1, ..THREE }).is_ok());
    }

    #[test]
    fn a_host_that_shuts_down_is_always_in_the_way() {
        let of = |leaves| allow(&Outlook { leaves, ..reboots_in(0) }, THREE);
        assert_eq!(of(None), Ok(None));
        assert_eq!(of(Some(Leaves::Now)), Err("it is shutting down".to_owned()));
    }

    #[test]
    fn any_number_of_members_has_a_time() {
        assert!(allow(&reboots_in(i64::from(u32::MAX)), Stops { left: usize::MAX, back: Duration::MAX / 2 }).is_err());
    }
}
