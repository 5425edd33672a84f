//! Events of made-up runs, for tests of reports.

use std::time::Duration;

use crate::events::{Event, Kind};

/// Events that are a second apart.
pub(super) fn events(kinds: Vec<Kind>) -> Vec<Event> {
    let event = |(seq, kind): (u64, Kind)| {
        let at = jiff::Timestamp::UNIX_EPOCH;
        Event { seq, at, elapsed: Duration::from_secs(seq), kind }
    };
    (0..).zip(kinds).map(event).collect()
}

pub(super) fn started(hosts: &[&str]) -> Kind {
    Kind::RunStarted {
        run: "01ARZ3NDEKTSV4RRFFQ69G5FAV".into(),
        version: "0.1.0".into(),
        playbook: "site.yml".into(),
        hosts: hosts.iter().map(|host| (*host).to_owned()).collect(),
        check: false,
        command: "run".into(),
    }
}
