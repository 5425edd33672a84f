//! Backups of a cluster that several runs take.

use super::*;

#[test]
#[ignore = "scripts/test --all"]
fn two_runs_back_up_the_same_members_at_the_same_time() {
    let (lab, _turn) = new();
    for _ in 0..3 {
        let (one, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let start = |state: &std::path::Path| Quorate::playbook(lab, "etcd-backup.yml", state).start();
        let (first, second) = (start(one.path()), start(other.path()));
        for ran in [first.end(), second.end()] {
            ran.ended(0).says(&["verified: etcd 3.5.35 opened the backup"]);
        }
    }
}
