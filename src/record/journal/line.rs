//! One event as one line: JSON for `grep` and `jq`, followed by the sum of the previous line and a checksum.
//!
//! Format 2: `{EVENT…,"prev":"SHA-256","crc":"CRC-32"}`, and in the first line `"format":2` before `prev`. `prev` is the sum of the whole
//! previous line, including its newline, so that `tail -n 1 | sha256sum` gives the same value as quorate; in the first line it is the sum of
//! the run's ID and a newline. The sum is not shortened: 32 more characters per line add little to an event, and any tool can compare a full sum. The
//! checksum protects the last line, which no other line follows.
//!
//! Format 1 had no `format` and no `prev`.

use sha2::{Digest, Sha256};

use crate::events::Event;

/// The format that is written, and the newest one that can be read.
pub(super) const FORMAT: u64 = 2;

/// Length of `,"crc":"01234567"}`.
const CRC: usize = 18;

/// Length of `,"prev":"64 hex digits"}`.
const PREV: usize = 75;

/// How the event of a maintenance window begins, and how it began when its end had the same name as the event's own time.
const WINDOW: &str = r#""event":"window_ends","ends":"#;
const OLD_WINDOW: &str = r#""event":"window_ends","at":"#;

/// A SHA-256 sum in hex.
pub(super) type Sum = String;

/// The contents of an undamaged line.
pub(super) struct Line {
    /// The event.
    pub(super) event: Event,
    /// The event's own JSON, as it was written.
    pub(super) json: String,
    /// The sum of the previous line, if the line contains one.
    pub(super) prev: Option<Sum>,
}

/// Returns the sum that the first line of a run's journal follows.
pub(super) fn first_sum(run: &str) -> Sum {
    sum(format!("{run}\n").as_bytes())
}

/// Returns the sum of a line, including its newline.
pub(super) fn sum(line: &[u8]) -> Sum {
    Sha256::digest(line).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Returns the line of an event, including its newline.
pub(super) fn of_event(event: &Event, prev: &Sum, first: bool) -> Result<Vec<u8>, serde_json::Error> {
    let mut line = serde_json::to_vec(event)?;
    line.pop();
    if first {
        line.extend_from_slice(format!(",\"format\":{FORMAT}").as_bytes());
    }
    line.extend_from_slice(format!(",\"prev\":\"{prev}\"}}").as_bytes());
    let crc = crc32fast::hash(&line);
    line.pop();
    line.extend_from_slice(format!(",\"crc\":\"{crc:08x}\"}}\n").as_bytes());
    Ok(line)
}

/// Parses a line without its newline, or returns what is wrong with it.
pub(super) fn read(line: &[u8]) -> Result<Line, String> {
    let Some((body, tail)) = line.len().checked_sub(CRC).and_then(|at| line.split_at_checked(at)) else {
        return Err("too short to contain a checksum".to_owned());
    };
    let mut text = body.to_vec();
    text.push(b'}');
    let crc = crc32fast::hash(&text);
    if tail != format!(",\"crc\":\"{crc:08x}\"}}").as_bytes() {
        return Err(format!("its checksum is wrong: expected {crc:08x}"));
    }
    // Quotes inside JSON strings are escaped, so only a field of the line itself can match these.
    let mut json = String::from_utf8(text).map_err(|error| error.to_string())?;
    let event = match json.split_once(OLD_WINDOW) {
        Some((before, after)) => serde_json::from_str(&format!("{before}{WINDOW}{after}")),
        None => serde_json::from_str(&json),
    };
    let event = event.map_err(|error| error.to_string())?;
    let at = json.len().saturating_sub(PREV);
    let prev =
        json.get(at..).and_then(|tail| tail.strip_prefix(",\"prev\":\"")?.strip_suffix("\"}")).map(str::to_owned);
    if prev.is_some() {
        json.truncate(at);
        let format = format!(",\"format\":{FORMAT}");
        json.truncate(json.strip_suffix(&format).map_or(json.len(), str::len));
        json.push('}');
    }
    Ok(Line { event, json, prev })
}

/// Returns the format that a first line names, whatever else the line contains.
pub(super) fn format(line: &[u8]) -> Option<u64> {
    serde_json::from_slice::<serde_json::Value>(line).ok()?.get("format")?.as_u64()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::events::Kind;

    #[test]
    fn lines_without_causes_and_numbers_keep_their_checksums_and_their_chain() {
        let mut prev = first_sum("x");
        for text in [
            r#"{"seq":0,"at":"1970-01-01T00:00:00Z","elapsed":{"secs":0,"nanos":0},"event":"stop_asked","host":"n1","verdict":{"may":true,"reason":"2 remain, quorum is 2"},"format":2,"prev":"73cb3858a687a8494ca3323053016282f3dad39d42cf62ca4e79dda2aac7d9ac","crc":"e7f510d1"}"#,
            r#"{"seq":1,"at":"1970-01-01T00:00:00Z","elapsed":{"secs":0,"nanos":0},"event":"task_ended","host":"n1","task":"t","status":"failed","changed":false,"fault":"failed","result":{"msg":"n1: no"},"diff":[],"delegated_to":null,"prev":"d7d017474907cdb305c741c32b49282cb844fa2e4a39da345a0d857d5285b8fd","crc":"3ef68a37"}"#,
        ] {
            let line = read(text.as_bytes()).unwrap();
            assert_eq!(line.prev.as_ref(), Some(&prev));
            let written = of_event(&line.event, &prev, line.event.seq == 0).unwrap();
            assert_eq!(written, format!("{text}\n").as_bytes());
            prev = sum(&written);
        }
    }

    #[test]
    fn the_end_of_a_window_is_read_as_it_is_and_as_it_was_written() {
        let (end, left) = ("2026-12-22 05:00".to_owned(), Duration::from_secs(60));
        let kind = Kind::WindowEnds { at: end.clone(), left };
        let event = Event { seq: 2, at: jiff::Timestamp::UNIX_EPOCH, elapsed: Duration::ZERO, kind };
        let new = of_event(&event, &first_sum("x"), false).unwrap();
        let text = String::from_utf8(new.clone()).unwrap().replace(WINDOW, OLD_WINDOW);
        let mut old = text.as_bytes()[..text.len() - CRC - 1].to_vec();
        old.push(b'}');
        let crc = crc32fast::hash(&old);
        old.pop();
        old.extend_from_slice(format!(",\"crc\":\"{crc:08x}\"}}").as_bytes());
        for line in [new.strip_suffix(b"\n").unwrap(), &old] {
            let read = read(line).unwrap();
            assert!(matches!(&read.event.kind, Kind::WindowEnds { at, .. } if *at == end));
            assert_eq!(read.event.at, event.at);
        }
    }
}
