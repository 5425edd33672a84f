//! Checks in the table and in the sources which modules need their host's turn.

use std::collections::BTreeSet;
use std::path::Path;

use crate::NeedsTurn;

use super::*;

/// The etcd modules that keep all members running. `etcd_remove` takes one out only where the others are a quorum. `etcd_renew` restarts members only
/// after their certificates have expired, when none could do so alone. `etcd_restore` works where all members are stopped, under its own lock, and
/// refuses a host itself if an earlier one has not been restored.
const LEAVE_ALL_UP: [&str; 14] = [
    "etcd_add",
    "etcd_backup",
    "etcd_backup_check",
    "etcd_certificates",
    "etcd_facts",
    "etcd_health",
    "etcd_initial_cluster",
    "etcd_install",
    "etcd_path",
    "etcd_preflight",
    "etcd_remove",
    "etcd_renew",
    "etcd_restore",
    "etcd_stage",
];

/// Source text that takes a member away from the others, and the modules that may contain it.
const TAKES_AWAY: [(&str, &[&str]); 2] =
    [(".order(transaction)", &["etcd_member", "etcd_restart"]), (".defragment(self.prefix", &["etcd_defrag"])];

fn needs_turn(name: &str) -> bool {
    find(name).unwrap().needs_turn != NeedsTurn::Never
}

#[test]
fn every_etcd_module_needs_a_turn_or_keeps_all_members_up() {
    for row in ROWS.iter().filter(|row| row.name.starts_with("etcd_")) {
        assert_ne!(needs_turn(row.name), LEAVE_ALL_UP.contains(&row.name), "{}", row.name);
    }
    assert!(ROWS.iter().all(|row| row.name.starts_with("etcd_") || row.needs_turn == NeedsTurn::Never));
}

#[test]
fn modules_with_transactions_or_defragmentation_need_a_turn() {
    let sources = sources(Path::new(env!("CARGO_MANIFEST_DIR")));
    for (what, modules) in TAKES_AWAY {
        let with: Vec<&str> = sources.iter().map(String::as_str).filter(|text| text.contains(what)).collect();
        assert_eq!(with.len(), 1, "{what}: a new place means a new module, which belongs in this list");
        assert!(modules.iter().all(|name| needs_turn(name)), "{what}");
    }
}

/// Returns the text of all module files except tests.
fn sources(folder: &Path) -> Vec<String> {
    let mut found = Vec::new();
    let entries: BTreeSet<_> = folder.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    for path in entries.iter().filter(|path| !path.ends_with("tests.rs")) {
        if path.is_dir() {
            found.extend(sources(path));
        } else {
            found.push(std::fs::read_to_string(path).unwrap());
        }
    }
    found
}

#[test]
fn an_unknown_argument_counts_as_needing_a_turn() {
    let restart = find("etcd_restart").unwrap().needs_turn;
    assert!(!restart.with(|name| (name == "phase").then_some("check")));
    for text in [None, Some("restart"), Some("{{ phase }}"), Some("Check")] {
        assert!(restart.with(|_| text), "{text:?}");
    }
    let argument = find("etcd_restart").unwrap().argument("phase").unwrap();
    assert_ne!(argument.default, Some("check"));
}
