//! Questions to a host ([`Probe`]) and changes to it ([`Change`]), over a session.

mod become_command;
mod change;
mod former;
mod gate;
mod heard;
mod host;
mod lock;
mod path;
mod probe;
mod shell;
mod sink;
mod sums;
#[cfg(test)]
pub(crate) mod tests;
mod transaction;
mod wording;

pub use become_command::{BecomeCommand, BecomeMethod};
#[doc(hidden)]
pub use change::Gate;
pub use change::{Attributes, Change, Permit, UnitAction};
#[expect(deprecated, reason = "programs that were written for earlier releases use these names")]
pub use former::{KeptWindow, Window, WindowEnd, WindowState};
#[doc(hidden)]
pub use gate::GateAnswer;
pub use gate::{AtGate, GateOrder, GateRule};
pub use heard::Heard;
pub use host::job::{Ran, RunOptions};
pub use host::{Become, RemoteError, RemoteHost};
pub use lock::{Fence, Held, Holder, Lock, Renewed};
pub use path::RemotePath;
pub(in crate::remote) use probe::check_unit_name;
pub use probe::http::{HttpError, HttpErrorKind, HttpRequest, HttpResponse, Scheme, Sink as HttpSink, Tls};
#[doc(hidden)]
pub use probe::http::{HttpProxy, HttpRoute, ServerCheck};
pub use probe::python::{Python, PythonModule};
#[doc(hidden)]
pub use probe::{Apart, Coming, Pending, PendingKind, Rights, Runtime};
pub use probe::{
    Assignment, Content, ExecStart, Expanded, Leaves, Listing, Outlook, Patch, Piece, Probe, Process, Reading,
    SURROUNDINGS, Section, ServiceText, Services, Space, Specifiers, Stat, Streamed, UnitState, WordEdit, WordPlace,
    assignments_of, environment_of, expanded, longer, other_commands, patched, pieces, renamed, split_variable,
    variables_in, whole_variable, with_variables, with_words,
};
pub use sums::Sums;
pub use transaction::{
    Judged, KeptState, KeptTransaction, LogLine, ReadAs, Receipt, Serve, Stands, Swap, TakeBack, Transaction,
    TransactionEnd, TransactionState,
};
