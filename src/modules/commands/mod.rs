//! Modules that run commands, use the network, or wait for it.

pub(crate) mod by_name;
pub mod command;
#[doc(hidden)]
pub mod foreign;
pub mod get_url;
pub mod git;
pub mod ping;
pub mod raw;
pub mod script;
pub mod shell;
#[doc(hidden)]
pub mod stops;
pub mod uri;
pub mod wait_for;
pub mod wait_for_connection;
pub(crate) mod web;
pub(crate) mod words;
