//! What is known about a member.

use serde_json::Value;

use crate::Failure;
use crate::guards::guard::OnHost;
use crate::remote::Outlook;

/// Where a member is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Seat {
    pub(super) host: String,
    /// The units in which it may run.
    pub(super) units: Vec<String>,
    /// Tells its cluster from the guard's other ones.
    pub(super) cluster: String,
    /// Whether its host has another member of this guard.
    pub(super) is_shared: bool,
}

impl Seat {
    /// Whether the member stops with these units. A turn of a rolling play names none, and means all.
    pub(super) fn is_among(&self, on: &OnHost) -> bool {
        self.host == on.host && (on.units.is_empty() || self.units.iter().any(|unit| on.units.contains(unit)))
    }

    /// Returns the name that it has whichever unit runs it.
    pub(super) fn first_unit(&self) -> &str {
        self.units.first().map_or("", String::as_str)
    }
}

/// A condition that does not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Unmet {
    pub(super) why: String,
    /// Whether waiting will not change that.
    pub(super) lasts: bool,
}

/// How much of a member is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Life {
    /// Its unit does not run, or its host does not answer.
    Down,
    /// It runs, and says that it takes no part in the cluster.
    Broken,
    /// It runs, healthy or not.
    Runs,
}

/// A member as it was seen at one moment.
#[derive(Clone, Debug)]
pub(super) struct Seen {
    pub(super) seat: Seat,
    /// The unit that it is in.
    pub(super) unit: String,
    pub(super) life: Life,
    /// Why the member does not count as healthy, if so.
    pub(super) health: Result<(), String>,
    /// Why the cluster cannot do without it at the moment, if so.
    pub(super) needed: Option<Unmet>,
    /// Whether it is to stop last.
    pub(super) leads: bool,
    /// Whether it counts for the majority, if it has said so.
    pub(super) votes: Option<bool>,
    /// How many members it sees, if it has said so.
    pub(super) size: Option<usize>,
    /// Whether a command has drained it, and none has revived it.
    pub(super) is_drained: bool,
    /// Its answer, for other expressions.
    pub(super) answer: Value,
    /// Why the description does not fit its host, if so.
    pub(super) misfit: Option<Failure>,
    /// Whether its host goes down soon, if the host could be asked.
    pub(super) outlook: Option<Outlook>,
    /// The failure if its host could not be asked.
    pub(super) lost: Option<Failure>,
}

impl Seen {
    /// A member about which only its place is known.
    pub(super) fn new(seat: &Seat, unit: &str) -> Self {
        Self {
            seat: seat.clone(),
            unit: unit.to_owned(),
            life: Life::Down,
            health: Err("it has not answered".to_owned()),
            needed: None,
            leads: false,
            votes: None,
            size: None,
            is_drained: false,
            answer: Value::Null,
            misfit: None,
            outlook: None,
            lost: None,
        }
    }

    /// A member whose host does not answer.
    pub(super) fn lost(seat: &Seat, failure: Failure) -> Self {
        let why = failure.cause.summary().without_host(&seat.host).to_string();
        Self { health: Err(why), lost: Some(failure), ..Self::new(seat, seat.first_unit()) }
    }

    pub(super) fn is_healthy(&self) -> bool {
        self.health.is_ok()
    }

    /// Returns its name in messages.
    pub(super) fn name(&self) -> String {
        if self.seat.is_shared { format!("{} ({})", self.seat.host, self.unit) } else { self.seat.host.clone() }
    }

    /// Returns the host and the units of only this member.
    pub(super) fn alone(&self) -> OnHost {
        OnHost { host: self.seat.host.clone(), units: self.seat.units.clone() }
    }
}
