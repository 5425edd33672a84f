//! A [`Session`] with one host can run a command and open a tunnel. Everything else is built on these two.

mod capture;
mod dialogue;
mod feed;
mod local;
mod resident;
mod scripted;
mod session;
pub mod ssh;
mod wording;

pub use local::LocalSession;
pub(crate) use resident::RESIDENT_AGE;
pub use resident::{Marks, Resident, Residents, Turn, Unanswered};
pub use scripted::{Call, Scripted};
pub use session::{
    BoxFuture, ByteStream, ConnectError, Connector, Drain, Exec, ExecError, ExitStatus, Output, Prompt, Route, Session,
    Stdin, Target,
};

/// The former name of [`Turn`].
#[deprecated(note = "renamed to `Turn`")]
pub type Leave = Turn;
/// The former name of [`Route`].
#[deprecated(note = "renamed to `Route`")]
pub type Way = Route;
