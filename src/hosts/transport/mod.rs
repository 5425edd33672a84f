//! A [`Session`] with one host can run a command and open a tunnel. Everything else is built on these two.

mod capture;
mod dialogue;
mod feed;
mod hearing;
mod lingering;
mod local;
mod login_options;
mod resident;
mod scripted;
mod session;
pub mod ssh;
mod until_quiet;
mod wait;
mod wording;

pub use hearing::Marks;
#[doc(hidden)]
pub use lingering::LateOutput;
pub(crate) use lingering::Lingering;
pub use local::LocalSession;
pub use login_options::{LoginOptions, SshArgumentText};
pub(crate) use resident::RESIDENT_AGE;
pub use resident::{Resident, Residents, Turn, Unanswered};
pub use scripted::{Call, Scripted};
pub use session::{
    BoxFuture, ByteStream, ConnectError, Connector, Drain, Exec, ExecError, ExitStatus, Output, Prompt, Route, Session,
    Stdin, Target,
};
pub(crate) use until_quiet::exec_until_quiet;

/// The former name of [`Turn`].
#[deprecated(note = "renamed to `Turn`")]
pub type Leave = Turn;
/// The former name of [`Route`].
#[deprecated(note = "renamed to `Route`")]
pub type Way = Route;
