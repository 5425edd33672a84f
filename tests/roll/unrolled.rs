//! A 2.0.5 cluster that none of its tests may change: check runs, and what is refused before any change.

use std::path::Path;
use std::process;
use std::sync::LazyLock;

use quorate_lab::runs::{Quorate, Ran, Standing, repository};
use quorate_lab::{HEALTHY, Lab};

use crate::{to_2_1_1, turn};

/// Returns the lab when it is healthy. Hold [`turn`] while you use it.
pub(crate) fn lab() -> &'static Lab {
    static LAB: LazyLock<Lab> = LazyLock::new(|| {
        Lab::builder().name(&format!("still-{}", process::id())).release("2.2.5").start().expect("a lab")
    });
    LAB.wait_healthy(HEALTHY).expect("the lab is well before each test");
    &LAB
}

/// Runs something that must leave every host as it is, and fails the test if it does not.
#[track_caller]
pub(crate) fn changes_nothing(lab: &Lab, roll: impl FnOnce(&Path) -> Quorate) -> Ran {
    let state = tempfile::tempdir().unwrap();
    let standing = Standing::of(lab);
    let ran = roll(state.path()).run();
    standing.assert_unchanged(lab);
    ran
}

#[test]
#[ignore = "scripts/test --all"]
fn a_check_run_reports_changes_without_making_them() {
    let _turn = turn();
    let lab = lab();
    let ran = changes_nothing(lab, |state| to_2_1_1(lab, state).arg("--check"));
    ran.ended(0).says(&["this was a check run, nothing was changed"]);
    for (host, counts) in ran.recap() {
        assert!(counts["changed"] > 0 && counts["failed"] == 0, "{host}: {ran}");
    }
}

/// Returns a command that only plans the upgrade.
fn planned(lab: &Lab, state: &Path) -> Quorate {
    let plan = Quorate::new(lab, &["plan"]).arg(repository("playbooks/etcd-upgrade.yml"));
    plan.hosts(&lab.inventory(), &lab.ssh_config()).state(state)
}

#[test]
#[ignore = "scripts/test --all"]
fn a_plan_shows_path_rules_and_order_without_changes() {
    let _turn = turn();
    let lab = lab();
    let ran = changes_nothing(lab, |state| planned(lab, state).to("2.1.1", lab));
    ran.ended(0).says(&[
        "PATH, 1 round\n  1. 2.0.5 -> 2.1.1",
        "upgrade_2_1.md",
        "a member can go back to 2.0.5 until the last one runs 2.1.1; after that no member can go back below 2.1",
        "etcd1, etcd2, etcd3: stage 2.1.1 as /usr/local/bin/etcd.2.1.1",
        "3 of 3 healthy, 2 remain, quorum is 2",
        "nothing was changed",
    ]);
    let turns: Vec<&str> =
        ran.said.lines().filter(|line| line.contains("stop etcd.service, swap 2.0.5 for 2.1.1")).collect();
    assert_eq!(turns.len(), 3, "{ran}");
    let (leader, last) = (
        lab.status().into_iter().find(|m| m.role.as_deref() == Some("leader")).expect("a leader").host,
        turns[2].trim_start(),
    );
    assert!(last.starts_with(&leader), "{leader} leads and is to be last\n{ran}");
}
