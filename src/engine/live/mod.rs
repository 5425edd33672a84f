//! What a running engine holds: connections, locks, and the states of hosts and members.

pub(crate) mod connections;
pub(crate) mod context;
pub(crate) mod escalation;
pub(crate) mod gate;
pub(crate) mod hosts;
pub(crate) mod lasting;
pub(crate) mod ledger;
pub(crate) mod library;
pub(crate) mod locks;
pub(crate) mod members;
pub(crate) mod patience;
pub(crate) mod progress;
