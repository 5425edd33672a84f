//! The output of a run for people and programs: each part reads events and nothing else.

mod advice;
mod bars;
mod brief;
mod diff;
mod downtime;
mod escape;
mod folded;
mod head;
mod hosts;
mod json;
mod junit;
#[cfg(test)]
mod made;
mod markup;
mod metrics;
mod page;
mod plan;
mod sentences;
mod short;
mod style;
mod terminal;
mod tree;
mod value;

#[doc(hidden)]
pub use bars::without_bars;
pub use brief::Brief;
pub use escape::{escaped, escaped_line};
pub use folded::Folded;
pub use head::Head;
pub use json::{JsonLines, harmless};
pub use junit::junit;
pub use metrics::Metrics;
pub use page::page;
pub use plan::{History, Plan};
pub use short::Short;
pub use style::Style;
pub use terminal::{Look, Terminal, duration};
pub use tree::Tree;

/// Converts a failed write to a reader's output for the emitter: such a failure never ends a run.
fn lost(sink: &'static str, error: &std::io::Error) -> crate::events::SinkError {
    crate::events::SinkError { sink, detail: error.to_string(), fault: crate::events::Fault::Disk }
}
