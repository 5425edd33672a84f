//! What must be true before a member is stopped.

pub(crate) mod auth_hop;
pub(crate) mod companions;
pub(crate) mod outlook;
pub(crate) mod peer_names;
pub(crate) mod room;
pub(crate) mod v2_entries;
pub(crate) mod v2_hidden;
