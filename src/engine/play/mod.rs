//! Runs the plays: batch by batch, task by task, host by host.

pub(crate) mod at_work;
pub(crate) mod batch;
pub(crate) mod closing;
pub(crate) mod course;
pub(crate) mod debt;
pub(crate) mod earlier;
pub(crate) mod ends;
pub(crate) mod execute;
pub(crate) mod naming;
pub(crate) mod outcome;
pub(crate) mod reserved;
pub(crate) mod role_runs;
pub(crate) mod rolling;
pub(crate) mod rounds;
pub(crate) mod serial;
pub(crate) mod steps;
pub(crate) mod task;
pub(crate) mod worlds;
