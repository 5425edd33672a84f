//! The modules: one file for each, in a folder for what it manages, with its row in a common table.

mod commands;
mod contract;
mod control;
pub mod etcd;
pub mod etcd_rules;
mod files;
mod firewalls;
mod guards;
mod packages;
pub mod setup;
mod system;
pub mod table;
#[cfg(test)]
mod tests;
mod writing;

use quorate_hosts::{remote, transport};
use quorate_language::{ansible, inventory, playbook};
use quorate_record::events;

use contract::call::refused;
#[doc(hidden)]
pub use contract::call::{BECOME_REFUSED, NOT_ASKED, OwnTask, PathKind, UNJUDGED};
pub use contract::call::{Call, Failure, Fleet, Module, Outcome, Script, Stops};
pub use contract::kept::Kept;
pub use contract::row::{Argument, CheckMode, NamedBy, NeedsTurn, RoleFile, Row, Shape};
#[doc(hidden)]
pub use files::template::locked_source;
#[expect(deprecated, reason = "the former name stays")]
pub use guards::guard::Wish;
pub use guards::guard::{
    After, AllGuards, AnyTask, Ask, Choice, Condition, Guard, Guards, OnHost, PermissionRequest, Signs,
};
pub use table::{find, vocabulary};

// Other crates name a module without its folder.
pub use commands::{command, get_url, git, ping, raw, script, shell, uri, wait_for, wait_for_connection};
#[doc(hidden)]
pub use commands::{foreign, stops};
pub use contract::{arguments, row};
#[doc(hidden)]
pub use control::conditions;
pub use control::{
    add_host, assert, async_status, debug, fail, include, meta, pause, set_fact, set_stats, validate_argument_spec,
};
pub use files::{
    assemble, blockinfile, copy, fetch, file, find, ini_file, lineinfile, replace, slurp, stat, synchronize, tempfile,
    template, unarchive,
};
pub use firewalls::{firewalld, iptables, seboolean, ufw};
pub use guards::{described, guard, guard_facts, guard_status, lock, receipts};
pub use packages::{
    apt, apt_key, apt_repository, deb822_repository, debconf, dnf, package, package_facts, pip, yum_repository,
};
pub use system::{
    alternatives, authorized_key, cron, getent, group, hostname, known_hosts, locale_gen, modprobe, mount, reboot,
    service_facts, sysctl, systemd, timezone, user,
};
#[doc(hidden)]
pub use writing::host_paths;

#[cfg(test)]
#[path = "../../tests/support/program.rs"]
mod program;
