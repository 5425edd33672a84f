//! The stream of a run's events: the terminal, JSON output and the journal read it, and the run's state is folded from it.

mod cause;
mod due;
mod dues;
mod earlier;
mod emitter;
mod fault;
mod margin;
mod masking;
mod owed;
mod queued;
mod reason;
mod remaining;
mod sink;
mod state;
mod stream;

pub use cause::Cause;
pub use due::{Due, DueHandler, Finished, Notice, Restart, Sets, TakenOver, Tracked, Variables, fingerprint};
pub use dues::Dues;
pub use earlier::cause_in;
pub(crate) use earlier::{advises_resume, margin_by_clusters, with_fields, without_unreachable};
pub use emitter::Emitter;
pub use fault::Fault;
#[doc(hidden)]
pub use margin::Margin;
pub use owed::{Changed, Owed};
#[doc(hidden)]
pub use reason::reason;
pub use remaining::remaining;
pub use sink::{Sink, SinkError};
pub use state::{
    Backup, Counters, Defragmented, Downgraded, Halt, Rolled, Seen, Standing, State, TaskFailure, Upgraded,
};
#[doc(hidden)]
pub use stream::VERBOSE_ALWAYS;
pub use stream::{Diff, Event, Kind, PathStep, Phase, Status, ToCome, Verdict};
