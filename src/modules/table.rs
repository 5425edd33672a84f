//! The table of modules: one [row](Row) for each. The parser, the argument check and `quorate doc` use it.

use std::sync::LazyLock;

use crate::playbook::Vocabulary;

use crate::commands::{command, get_url, git, ping, raw, script, shell, uri, wait_for, wait_for_connection};
use crate::control::{
    add_host, assert, async_status, debug, fail, include, meta, pause, set_fact, set_stats, validate_argument_spec,
};
use crate::files::{
    assemble, blockinfile, copy, fetch, file, ini_file, lineinfile, replace, slurp, stat, tempfile, template, unarchive,
};
use crate::firewalls::{firewalld, iptables, seboolean, ufw};
use crate::guards::{guard_facts, guard_status, lock, receipts};
use crate::packages::{
    apt, apt_key, apt_repository, deb822_repository, debconf, dnf, package, package_facts, pip, yum_repository,
};
use crate::system::{
    alternatives, authorized_key, cron, getent, group, hostname, known_hosts, locale_gen, modprobe, mount, reboot,
    service_facts, sysctl, systemd, timezone, user,
};
use crate::{Row, etcd, setup};

/// All modules; add a line here for a new one.
pub const ROWS: &[Row] = &[
    add_host::ROW,
    add_host::GROUP_BY,
    alternatives::ROW,
    apt::ROW,
    apt_key::ROW,
    apt_repository::ROW,
    assemble::ROW,
    assert::ROW,
    async_status::ROW,
    authorized_key::ROW,
    blockinfile::ROW,
    command::ROW,
    copy::ROW,
    cron::ROW,
    debconf::ROW,
    deb822_repository::ROW,
    debug::ROW,
    dnf::ROW,
    fail::ROW,
    fetch::ROW,
    file::ROW,
    firewalld::ROW,
    get_url::ROW,
    getent::ROW,
    git::ROW,
    group::ROW,
    guard_facts::ROW,
    guard_status::ROW,
    hostname::ROW,
    include::ROLE,
    include::TASKS,
    include::VARS,
    ini_file::ROW,
    known_hosts::ROW,
    iptables::ROW,
    lineinfile::ROW,
    locale_gen::ROW,
    lock::ROW,
    meta::ROW,
    modprobe::ROW,
    mount::ROW,
    package::ROW,
    package_facts::ROW,
    pause::ROW,
    ping::ROW,
    pip::ROW,
    raw::ROW,
    reboot::ROW,
    receipts::ROW,
    replace::ROW,
    script::ROW,
    service_facts::ROW,
    seboolean::ROW,
    set_fact::ROW,
    set_stats::ROW,
    setup::ROW,
    setup::GATHER,
    shell::ROW,
    slurp::ROW,
    stat::ROW,
    crate::files::find::ROW,
    crate::files::synchronize::ROW,
    sysctl::ROW,
    systemd::ROW,
    tempfile::ROW,
    template::ROW,
    timezone::ROW,
    ufw::ROW,
    unarchive::ROW,
    uri::ROW,
    user::ROW,
    validate_argument_spec::ROW,
    wait_for::ROW,
    yum_repository::ROW,
    etcd::ADD,
    etcd::BACKUP,
    etcd::BACKUP_CHECK,
    etcd::CERTIFICATES,
    etcd::DEFRAG,
    etcd::DOWNGRADE,
    etcd::FACTS,
    etcd::HEALTH,
    etcd::INITIAL_CLUSTER,
    etcd::INSTALL,
    etcd::MEMBER,
    etcd::PATH,
    etcd::PREFLIGHT,
    etcd::READY,
    etcd::REMOVE,
    etcd::RENEW,
    etcd::RESTART,
    etcd::RESTORE,
    etcd::STAGE,
    wait_for_connection::ROW,
];

static BY_NAME: LazyLock<foldhash::HashMap<&str, &Row>> = LazyLock::new(|| {
    let names = |row: &'static Row| std::iter::once(&row.name).chain(row.aliases).map(move |name| (*name, row));
    // Of two rows with the same name, the first counts.
    ROWS.iter().rev().flat_map(names).collect()
});

/// Finds a module by name or alias. A full name, with a collection, is that of a module that only an installed ansible-core has.
#[must_use]
pub fn find(name: &str) -> Option<&'static Row> {
    match BY_NAME.get(name) {
        Some(row) => Some(row),
        None if crate::arguments::is_template(name) => Some(&crate::control::computed::ROW),
        None => name.contains('.').then_some(&crate::commands::foreign::ROW),
    }
}

/// Returns the module names that a playbook may use.
#[must_use]
pub fn vocabulary() -> Vocabulary {
    let names = |row: &Row| std::iter::once(row.name).chain(row.aliases.iter().copied()).collect::<Vec<_>>();
    Vocabulary {
        modules: ROWS.iter().flat_map(names).collect(),
        free_form: ROWS.iter().filter(|row| row.free_form.is_some()).flat_map(names).collect(),
    }
}

#[cfg(test)]
mod tests;
