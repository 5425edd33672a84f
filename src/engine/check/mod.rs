//! Static checks: everything that is found before the first connection.

pub(crate) mod before_play;
mod beside;
pub(crate) mod defaults;
pub(crate) mod doubts;
pub(crate) mod exempt;
pub(crate) mod gathering;
pub(crate) mod guards;
pub(crate) mod local_files;
pub(crate) mod must_succeed;
pub(crate) mod names;
pub(crate) mod plays;
pub(crate) mod prepare;
pub(crate) mod problems;
pub(crate) mod role_files;
pub(crate) mod rounds;
pub(crate) mod routes;
pub(crate) mod rule;
pub(crate) mod set_by_tasks;
pub(crate) mod sites;
pub(crate) mod stopped;
pub(crate) mod tasks;
pub(crate) mod trial;
pub(crate) mod turns;
pub(crate) mod unreachable;
pub(crate) mod variable_files;
pub(crate) mod walk;
