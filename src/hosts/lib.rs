//! Sessions with hosts, and all that quorate asks of them and does to them.

pub mod remote;
pub mod transport;

#[cfg(test)]
#[path = "../../tests/support/program.rs"]
mod program;
