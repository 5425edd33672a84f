//! SSH connections; the only module that uses russh.

mod addresses;
mod agent;
mod config;
mod connector;
mod detour;
mod dial;
mod exec;
mod key_file;
mod known_hosts;
mod leash;
mod link;
mod login;
mod names;
pub mod options;
mod quick_ack;
mod refusals;
mod route;
mod watcher;

pub use connector::{Ask, SshConnector, SshOptions};
pub(crate) use known_hosts::{hashed_name, names_host};
