//! `meta`: instructions to the engine itself, which carries them out.

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};

/// The actions of the engine that a task can ask for.
pub const ACTIONS: &[&str] = &[
    "flush_handlers",
    "end_play",
    "end_host",
    "end_batch",
    "end_role",
    "clear_facts",
    "clear_host_errors",
    "refresh_inventory",
    "reset_connection",
    "noop",
];

/// The table row of `meta`.
pub const ROW: Row = Row {
    arguments: &[Argument::new("action", Shape::Text, "the action").choices(ACTIONS)],
    one_of: &[(&[crate::contract::arguments::FREE_FORM, "action"], true)],
    free_form: Some(&[]),
    check: CheckMode::Runs,
    place: RunsOn::Control,
    ..Row::new("meta", "controls the engine: flush handlers, end the play, reset a connection")
};
