//! The destinations of events: the journal, the terminal, JSON lines.

use super::{Event, Fault};

/// A writer of events.
pub trait Sink: Send {
    /// Writes one event; when this returns, the event is as durable as this sink promises.
    ///
    /// # Errors
    /// When the event could not be written. The [`super::Emitter`] decides whether that ends the run.
    fn write(&mut self, event: &Event) -> Result<(), SinkError>;

    /// Returns the sink's name for a [`SinkError`].
    fn name(&self) -> &'static str {
        "output"
    }
}

/// Why a sink could not write an event.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{sink}: {detail}")]
pub struct SinkError {
    /// The sink's name: "journal", "terminal", "json".
    pub sink: &'static str,
    /// What failed and where, with the system's error message.
    pub detail: String,
    /// The kind of fault, which decides the exit code if the run cannot continue without this sink.
    pub fault: Fault,
}
