//! Runs a playbook: play by play, batch by batch, task by task, host by host, and stops when it must.

mod at_work;
mod attempt;
mod background;
mod batch;
mod broken_first;
mod call;
mod check;
mod connections;
mod course;
mod defaults;
mod doubts;
mod escalation;
mod execute;
mod fleet;
mod gathering;
mod guards;
mod halt;
mod handlers;
mod hosts_python;
mod included;
mod interrupt;
mod lasting;
mod local_files;
mod locking;
mod locks;
mod loops;
mod members;
mod meta;
mod must_succeed;
mod names;
mod options;
mod outcome;
mod patience;
mod play;
mod prepare;
mod read_vars;
mod ready;
mod role_files;
mod rolling;
mod round;
mod rounds;
mod routes;
mod run;
mod scope;
mod stepping;
mod steps;
mod store;
mod tags;
mod task;
mod turns;
mod until;
mod vars_files;
mod walk;
mod worlds;

pub use execute::Means;
pub use gathering::Gathering;
pub use interrupt::{Interrupt, StopRequest};
pub use locks::Operator;
pub use options::{Options, extra_vars, extra_vars_with};
pub use run::{Planned, Run};
pub use tags::Tags;
pub use until::{window_end, window_of_day};

/// The former name of [`StopRequest`].
#[deprecated(note = "renamed to `StopRequest`")]
pub type Wish = StopRequest;
