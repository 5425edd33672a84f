//! The etcd modules: one file a module, named after it, with a folder of the same name for its parts.
//!
//! What several modules share is in six more modules. Each may import only those above it in this list:
//!
//! - `release`: binaries and their versions on the control machine
//! - `client`: questions to one member
//! - `host`: a member as it is installed and runs on its host
//! - `cluster`: what all members say together
//! - `start`: how the unit would start the member, with changed files and options
//! - `checks`: what must be true before a member is stopped

mod add;
mod backup;
mod certificates;
mod checks;
mod client;
mod cluster;
mod defrag;
mod downgrade;
mod facts;
mod guard;
mod health;
mod host;
mod initial_cluster;
mod install;
mod member;
mod path;
mod preflight;
mod ready;
mod release;
mod remove;
mod renew;
mod restart;
mod restore;
mod stage;
mod start;

use crate::Call;
use crate::contract::row::{Argument, Row, Shape};
use crate::guards::guard::LOCK;

pub use guard::EtcdGuard;

pub(crate) use add::ROW as ADD;
pub(crate) use backup::ROW as BACKUP;
pub(crate) use certificates::ROW as CERTIFICATES;
pub(crate) use defrag::ROW as DEFRAG;
pub(crate) use downgrade::ROW as DOWNGRADE;
pub(crate) use facts::ROW as FACTS;
pub(crate) use health::ROW as HEALTH;
pub(crate) use initial_cluster::ROW as INITIAL_CLUSTER;
pub(crate) use install::ROW as INSTALL;
pub(crate) use member::ROW as MEMBER;
pub(crate) use path::ROW as PATH;
pub(crate) use preflight::ROW as PREFLIGHT;
pub(crate) use ready::ROW as READY;
pub(crate) use remove::ROW as REMOVE;
pub(crate) use renew::ROW as RENEW;
pub(crate) use restart::ROW as RESTART;
pub(crate) use restore::{BACKUP_CHECK, ROW as RESTORE};
pub(crate) use stage::ROW as STAGE;

/// A module that works on etcd.
const fn row(name: &'static str, doc: &'static str) -> Row {
    Row { system: Some("etcd"), ..Row::new(name, doc) }
}

/// An etcd module whose failure keeps the next member from being touched.
const fn must_succeed(name: &'static str, doc: &'static str) -> Row {
    Row { must_succeed: true, ..row(name, doc) }
}

/// An etcd module that must succeed and has no time limit.
const fn no_time_limit(name: &'static str, doc: &'static str) -> Row {
    Row { no_time_limit: true, ..must_succeed(name, doc) }
}

const UNIT: Argument = Argument::new("unit", Shape::Text, "the systemd unit of etcd").default("etcd");
/// Returns the unit that the call is about.
fn unit_of<'c>(call: &'c Call<'_>) -> &'c str {
    call.text("unit").unwrap_or("etcd")
}

const VERSION: Argument = Argument::new("version", Shape::Text, "the version to run, such as `2.1.1`").required();
const RELEASES: Argument = Argument::new(
    "releases",
    Shape::Path,
    "a folder of release archives with their SHA256SUMS, on the control machine",
);
const BINARY: Argument = Argument::new("binary", Shape::Path, "the etcd binary, on the control machine");
const BINARY_SHA256: Argument = Argument::new("binary_sha256", Shape::Text, "SHA-256 of `binary`: 64 hex digits");
const ACCEPT_DOWNTIME: Argument = Argument::new(
    "accept_downtime",
    Shape::Bool,
    "allow downtime: a cluster of one or two members is down while a member restarts",
);
/// Where the program comes from.
const ORIGIN: &[(&[&str], bool)] = &[(&["releases", "binary"], true)];
