//! What a run has done so far.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::engine::run::halt::Halt;

/// The progress of a run so far.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    /// The next steps that the failures of lost hosts name.
    pub(crate) advice: BTreeSet<String>,
    /// Hosts on which at least one task ran.
    pub(crate) touched: BTreeSet<String>,
    /// Whether any host was changed.
    pub(crate) changed: bool,
    /// The duration of the slowest turn of a host in a rolling play.
    pub(crate) slowest: Option<Duration>,
    /// The hosts on which a task is running.
    pub(crate) running: BTreeSet<String>,
    /// The acts that have started and not ended, by host.
    pub(crate) at_work: BTreeMap<String, String>,
    /// Hosts on which an act may still be running, since its outcome is unknown.
    pub(crate) in_doubt: BTreeSet<String>,
    /// Whether `--start-at-task` was reached.
    pub(crate) started: bool,
    /// Whether the operator has asked not to be asked any more (`--step`).
    pub(crate) unasked: bool,
    /// Hosts whose current task has done something, and was not seen to end.
    pub(crate) cut_off: BTreeSet<String>,
    /// The hosts whose addresses the journal has.
    pub(crate) addressed: BTreeSet<String>,
    /// What this run has taken over from earlier ones, by its position in the options.
    pub(crate) taken_over: BTreeSet<usize>,
    /// Handlers that were notified again on a host because the resumed run had left them out.
    pub(crate) notified_again: BTreeSet<(String, String)>,
    /// Tasks of the resumed run, by their positions there, that have notified their handlers again.
    pub(crate) changes_notified: BTreeSet<usize>,
    /// Warnings already given.
    pub(crate) warned: BTreeSet<String>,
    /// Why a run would be refused now, as a check run has found out.
    pub(crate) refused: Option<Halt>,
    pub(crate) halted: Option<Halt>,
}
