//! Real hosts on one machine for quorate's tests: systemd-nspawn containers with Debian's systemd and sshd, a bastion
//! in front of them, a real etcd cluster on them, and faults to inject.
//!
//! ```no_run
//! let lab = quorate_lab::Lab::builder().members(3).etcd("2.0.5").start()?;
//! let answer = lab.control_command("ssh").arg("-F").arg(lab.ssh_config()).args(["etcd1", "true"]).status();
//! assert!(answer.is_ok_and(|status| status.success()));
//! // Dropping the lab, by a panic too, takes everything down; so does a Ctrl-C or SIGKILL of this process.
//! # Ok::<(), quorate_lab::LabError>(())
//! ```
//!
//! Requires root, and what `scripts/setup` installs.

mod act;
mod auth;
pub mod binaries;
mod builder;
pub mod cache;
mod client;
mod clients;
mod container;
mod disk;
pub mod fault;
mod gateway;
mod inventory;
mod lab;
pub mod load;
mod login;
mod member;
mod network;
mod prepare;
mod process;
mod rootfs;
pub mod runs;
mod site;
mod snapshot;
mod spec;
mod status;
mod store;
mod systems;
mod takedown;
mod tls;
mod turns;
mod version;

pub use act::{ActError, wait_until};
pub use auth::EtcdUser;
pub use builder::LabBuilder;
pub use client::Client;
pub use clients::{ClientOptions, ClientReport};
pub use disk::Disk;
pub use fault::{Ends, Fault, Loss};
pub use lab::{HEALTHY, Lab, LabError};
pub use member::{DATA_DIR, PROGRAM_DIR, UNIT};
pub use prepare::prepare;
pub use rootfs::{Os, base as base_system};
pub use site::{BASTION, BASTION2, Host, Site, labs};
pub use spec::{Spec, Sudo, User};
pub use status::MemberStatus;
pub use store::Store;
pub use systems::System;
pub use takedown::names;
pub use turns::{Turn, Turns};
