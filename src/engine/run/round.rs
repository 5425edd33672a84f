//! One round of a rolling play, and a host's turn in it.

use serde_json::Value;

use crate::playbook::names;

/// One pass over all hosts of a rolling play.
#[derive(Clone, Debug)]
pub(crate) struct Round {
    /// The number of the round, from 1.
    pub(crate) number: u64,
    /// The number of rounds in the play.
    pub(crate) of: u64,
    /// The round's item of `rounds:`; `None` if the play has no `rounds:`.
    pub(crate) item: Option<Value>,
}

/// One host's turn in a round.
#[derive(Clone, Debug)]
pub(crate) struct Turn<'r> {
    pub(crate) round: &'r Round,
    /// The host whose turn it is.
    pub(crate) host: &'r str,
    /// Whether this is the first host of the round.
    pub(crate) first: bool,
    /// Whether this is the last host of the round.
    pub(crate) last: bool,
}

impl Turn<'_> {
    /// Returns the value of the variable `name`, if a turn defines it.
    pub(crate) fn value(&self, name: &str) -> Option<Value> {
        match name {
            names::ROUND => self.round.item.clone(),
            "rolling_round_number" => Some(Value::from(self.round.number)),
            "rolling_rounds" => Some(Value::from(self.round.of)),
            "rolling_first" => Some(Value::from(self.first)),
            "rolling_last" => Some(Value::from(self.last)),
            _ => None,
        }
    }

    /// Returns the names of the variables that the turn defines.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        names::TURN.into_iter().chain(self.round.item.is_some().then_some(names::ROUND))
    }
}
