//! The end of a maintenance window: no host starts a turn that would not finish before it.

use std::time::{Duration, Instant};

use jiff::civil::{DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, Zoned};

use crate::events::Fault;

use super::halt::Halt;

/// The factor for the slowest turn so far, in halves: room for a member that takes half as long again.
const MARGIN_IN_HALVES: u32 = 3;

/// The end of a maintenance window.
#[derive(Clone, Debug)]
pub(crate) struct Closing {
    /// The end on the monotonic clock, so that setting the system clock changes nothing.
    pub(crate) at: Instant,
    /// The end as displayed.
    pub(crate) said: String,
    /// The operator's next step once the window has closed.
    next: String,
}

/// Returns the time that `--until` or `until:` names, as seen at `now`: the next occurrence of a time of day, today or tomorrow; a date and time; or
/// `+` and a duration from now. Without an offset, this machine's time zone applies.
///
/// # Errors
/// Says which format is expected.
pub fn window_end(text: &str, now: &Zoned) -> Result<Timestamp, String> {
    let text = text.trim();
    read_end(text, now).map_err(|_| {
        format!("`{text}` is not a time: expected 04:00, 2026-11-28 04:00, 2026-11-28T04:00:00+01:00, or +90m")
    })
}

fn read_end(text: &str, now: &Zoned) -> Result<Timestamp, jiff::Error> {
    if let Some(length) = text.strip_prefix('+') {
        return now.timestamp().checked_add(length.trim().parse::<SignedDuration>()?);
    }
    if let Ok(time) = Time::strptime("%H:%M", text).or_else(|_| Time::strptime("%H:%M:%S", text)) {
        return next_time(time, now);
    }
    text.parse::<Timestamp>().or_else(|_| now.time_zone().to_timestamp(text.parse::<DateTime>()?))
}

/// Returns the next occurrence of a time of day.
fn next_time(time: Time, now: &Zoned) -> Result<Timestamp, jiff::Error> {
    let zone = now.time_zone();
    let today = zone.to_timestamp(now.date().to_datetime(time))?;
    if today > now.timestamp() { Ok(today) } else { zone.to_timestamp(now.date().tomorrow()?.to_datetime(time)) }
}

/// Returns the end of the window `FROM-TO`, both times of day: of the window that `now` is in, or else of the last one.
///
/// # Errors
/// Says which format is expected.
pub fn window_of_day(text: &str, now: &Zoned) -> Result<Timestamp, String> {
    let end = text.split_once('-').and_then(|(from, to)| read_window(from, to, now).ok());
    end.ok_or_else(|| format!("`{text}` is not a window: expected two times of day, such as 02:00-04:00"))
}

fn read_window(from: &str, to: &str, now: &Zoned) -> Result<Timestamp, jiff::Error> {
    let zone = now.time_zone();
    let from = Time::strptime("%H:%M", from.trim())?;
    let to = Time::strptime("%H:%M", to.trim())?;
    let end = next_time(to, now)?;
    // The window that ends at that time started at the last `FROM` before it.
    let last_day = zone.to_datetime(end).date();
    let day_before = last_day.yesterday()?;
    let first_day = if from < to { last_day } else { day_before };
    let start = zone.to_timestamp(first_day.to_datetime(from))?;
    if start <= now.timestamp() { Ok(end) } else { zone.to_timestamp(day_before.to_datetime(to)) }
}

impl Closing {
    pub(crate) fn of(time: Timestamp, next: impl Into<String>) -> Self {
        let left = Duration::try_from(time.duration_since(Timestamp::now())).unwrap_or_default();
        let said = time.to_zoned(TimeZone::system()).strftime("%Y-%m-%d %H:%M:%S %:z").to_string();
        Self { at: Instant::now() + left, said, next: next.into() }
    }

    /// Checks that one more turn fits, given the duration of the slowest turn so far.
    pub(crate) fn fits(&self, slowest: Option<Duration>) -> Result<(), Halt> {
        let left = self.at.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return self.halt(format!("the window closed at {}", self.said));
        }
        let needed = slowest.unwrap_or_default() * MARGIN_IN_HALVES / 2;
        if needed <= left {
            return Ok(());
        }
        let left = left.as_secs_f64();
        let needed = needed.as_secs_f64();
        let slowest = slowest.unwrap_or_default().as_secs_f64();
        self.halt(format!(
            "the window closes at {}, in {left:.0} s; the slowest host so far took {slowest:.1} s, so the next may take {needed:.1} s",
            self.said
        ))
    }

    fn halt(&self, reason: String) -> Result<(), Halt> {
        Err(Halt::new(Fault::Stopped, reason, &self.next))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(now: &str, text: &str) -> Result<String, String> {
        let now: Zoned = now.parse::<DateTime>().unwrap().to_zoned(TimeZone::UTC).unwrap();
        window_end(text, &now).map(|time| time.to_zoned(now.time_zone().clone()).strftime("%F %T").to_string())
    }

    #[test]
    fn a_time_of_day_means_its_next_occurrence() {
        let night = "2026-11-27T23:30:00";
        assert_eq!(at(night, "04:00").unwrap(), "2026-11-28 04:00:00");
        assert_eq!(at(night, "23:45").unwrap(), "2026-11-27 23:45:00");
        assert_eq!(at(night, "23:30:00").unwrap(), "2026-11-28 23:30:00");
        assert_eq!(at(night, "2026-11-28 04:00").unwrap(), "2026-11-28 04:00:00");
        assert_eq!(at(night, "2026-11-28T04:00:00+01:00").unwrap(), "2026-11-28 03:00:00");
        assert_eq!(at(night, "+90m").unwrap(), "2026-11-28 01:00:00");
        assert_eq!(at(night, "+1h30m").unwrap(), "2026-11-28 01:00:00");
        for wrong in ["", "4", "25:00", "tomorrow", "+x", "04:00 pm", "240"] {
            assert!(at(night, wrong).unwrap_err().contains("is not a time"), "{wrong}");
        }
    }

    #[test]
    fn a_daily_window_may_start_before_midnight() {
        let within = |now: &str, text: &str| {
            let now: Zoned = now.parse::<DateTime>().unwrap().to_zoned(TimeZone::UTC).unwrap();
            let end = window_of_day(text, &now).unwrap();
            (end > now.timestamp()).then(|| end.to_zoned(TimeZone::UTC).strftime("%F %H:%M").to_string())
        };
        assert_eq!(within("2026-11-28T02:30", "02:00-04:00").as_deref(), Some("2026-11-28 04:00"));
        assert_eq!(within("2026-11-28T02:00", "02:00-04:00").as_deref(), Some("2026-11-28 04:00"));
        assert_eq!(within("2026-11-28T08:30", "02:00-04:00"), None);
        assert_eq!(within("2026-11-28T01:59", "02:00-04:00"), None);
        assert_eq!(within("2026-11-27T23:30", "22:00-04:00").as_deref(), Some("2026-11-28 04:00"));
        assert_eq!(within("2026-11-28T03:00", "22:00-04:00").as_deref(), Some("2026-11-28 04:00"));
        assert_eq!(within("2026-11-28T12:00", "22:00-04:00"), None);
        let now = Zoned::now();
        assert!(["", "04:00", "2-4", "02:00-25:00"].iter().all(|text| window_of_day(text, &now).is_err()));
    }

    #[test]
    fn a_turn_must_fit_with_a_margin_of_half_its_time() {
        let closing =
            Closing { at: Instant::now() + Duration::from_secs(100), said: "then".to_owned(), next: "".to_owned() };
        let seconds = |seconds| Some(Duration::from_secs(seconds));
        assert!(closing.fits(None).is_ok() && closing.fits(seconds(60)).is_ok());
        let halt = closing.fits(seconds(70)).unwrap_err();
        assert_eq!(halt.fault, Fault::Stopped);
        assert!(halt.reason().contains("took 70.0 s, so the next may take 105.0 s"), "{}", halt.reason());
        let over = Closing { at: Instant::now(), ..closing };
        assert!(over.fits(None).unwrap_err().reason().contains("closed at then"));
    }
}
