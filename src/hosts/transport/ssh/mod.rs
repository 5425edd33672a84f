//! SSH connections; the only module that uses russh.

mod addresses;
mod agent;
mod algorithms;
mod config;
mod connection;
mod connector;
mod dial;
mod exec;
mod hop;
mod jump;
mod key_file;
mod known_hosts;
mod leash;
mod link;
mod login;
mod names;
mod new_keys;
pub mod options;
mod process;
mod questions;
mod quick_ack;
mod reach;
mod refusals;
mod route;
mod route_choice;
mod system;
mod watcher;

pub use connector::{SshConnector, SshOptions};
#[doc(hidden)]
pub use jump::JumpText;
pub use key_file::Ask;
#[doc(hidden)]
pub use known_hosts::{hashed_name, names_host};
