//! Asks and locks the hosts of clusters, and gives stops their turns.

pub(crate) mod asker;
pub(crate) mod at_end;
pub(crate) mod broken_first;
pub(crate) mod fleet;
pub(crate) mod gates;
pub(crate) mod guards;
pub(crate) mod hosts_python;
pub(crate) mod locking;
pub(crate) mod reading;
pub(crate) mod refusal;
