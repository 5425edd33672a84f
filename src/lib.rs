//! quorate performs rolling maintenance of quorum systems over SSH, one host at a time, and never loses the quorum.
//!
//! The library is built in layers; a module may only import from its own layer or from lower ones. `docs/ARCHITECTURE.md` describes
//! them, and `tests/architecture.rs` enforces them.

pub mod cli;
pub mod engine;

#[doc(inline)]
pub use quorate_hosts::{remote, transport};
#[doc(inline)]
pub use quorate_language::{ansible, inventory, playbook};
#[doc(inline)]
pub use quorate_modules::{self as modules, etcd_rules as etcd};
#[doc(inline)]
pub use quorate_record::{events, journal, report};

#[cfg(test)]
#[path = "../tests/support/program.rs"]
mod program;
