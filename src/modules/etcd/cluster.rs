//! What all members of a cluster say together: their view, the quorum, and whether their data is the same.

pub(crate) mod at_work;
pub(crate) mod broken;
pub(crate) mod key_hash;
pub(crate) mod peers;
pub(crate) mod quorum;
pub(crate) mod same_data;
pub(crate) mod survey;
