//! What a run is, and what its tasks see: options, variables, and reasons to halt.

pub(crate) mod beside;
pub(crate) mod extra_vars;
mod fact_cache;
pub(crate) mod halt;
pub(crate) mod interrupt;
pub(crate) mod nodes;
pub(crate) mod options;
pub(crate) mod prepared;
pub(crate) mod reach;
pub(crate) mod round;
pub(crate) mod scope;
pub(crate) mod store;
pub(crate) mod tags;
pub(crate) mod vars_files;
pub(crate) mod window;
