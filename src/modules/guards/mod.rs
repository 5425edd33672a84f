//! The guards, and the modules that ask about clusters, locks and receipts.

pub mod described;
pub mod guard;
pub mod guard_facts;
pub mod guard_status;
pub mod lock;
pub mod receipts;
