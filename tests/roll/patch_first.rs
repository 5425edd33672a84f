//! If no hop may start from the running patch, a newer patch of its minor is installed first. Targets without a route are refused.

use std::fs;
use std::path::Path;
use std::process;

use quorate_lab::runs::{Quorate, Ran, said};
use quorate_lab::{Lab, binaries};

use crate::own_turn;
use crate::unrolled::changes_nothing;

fn roll(lab: &Lab, state: &Path, to: &str, releases: &Path) -> Quorate {
    let roll = Quorate::upgrade(lab, state);
    roll.var("etcd_version", to).var("etcd_releases", releases)
}

/// Runs an upgrade with only these releases. It must be refused with all of these words, and change nothing.
#[track_caller]
fn refused(lab: &Lab, to: &str, releases: &Path, words: &[&str]) -> Ran {
    let ran = changes_nothing(lab, |state| roll(lab, state, to, releases));
    ran.ended(3).says(words).says(&["refused before any change"]);
    ran
}

#[test]
#[ignore = "scripts/test --all"]
fn installs_the_minimum_patch_first_or_refuses_without_it() {
    let _turn = own_turn();
    let lab = Lab::builder().name(&format!("first-{}", process::id())).bastion(false);
    let lab = lab.etcd("3.5.21").release("3.5.35").release("3.6.16").start().unwrap();
    let only_target = binaries::folder("3.6.16").unwrap();
    refused(&lab, "3.6.16", &only_target, &["3.5, at least 3.5.32", "bring removed members back in 3.6"]);

    // Members take snapshots on the route, through quorate's own drop-in. That works beside specifiers and patterns.
    let site = "d=/etc/systemd/system/etcd.service.d; mkdir -p $d && \
        printf '%s\\n' '[Service]' Environment=SITE=%m 'EnvironmentFile=-/etc/default/etcd.*' >$d/10-site.conf && systemctl daemon-reload";
    said(&lab, "etcd2", site);

    let state = tempfile::tempdir().unwrap();
    let ran = roll(&lab, state.path(), "3.6.16", &lab.releases()).run();
    ran.ended(0).says(&["3.5.21 -> 3.5.35", "3.5.35 -> 3.6.16", "all 3 members run 3.6.16"]);
    let at = |words: &str| ran.said.find(words).unwrap_or_else(|| panic!("`{words}` is not in:\n{ran}"));
    assert!(at("swap 3.5.21 for 3.5.35") < at("swap 3.5.35 for 3.6.16"), "{ran}");

    refused(&lab, "3.5.35", &lab.releases(), &["3.5.35 is lower than the running 3.6.16"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn refuses_a_path_with_missing_releases_and_a_bad_target() {
    let _turn = own_turn();
    let lab = Lab::builder().name(&format!("noway-{}", process::id())).bastion(false);
    let lab = lab.etcd("3.4.13").release("3.5.35").start().unwrap();
    let only_target = binaries::folder("3.6.16").unwrap();
    refused(&lab, "3.6.16", &only_target, &["3.4.13 to 3.6.16 needs a release of 3.5", "found none"]);

    // The refusal of 3.6.4 needs no binary of it: an empty file takes its place in the folder of releases.
    let releases = tempfile::tempdir().unwrap();
    let archive = "etcd-v3.6.4-linux-amd64.tar.gz";
    let mut sums = fs::read_to_string(lab.releases().join("SHA256SUMS")).unwrap();
    for entry in fs::read_dir(lab.releases()).unwrap() {
        let path = entry.unwrap().path();
        fs::copy(&path, releases.path().join(path.file_name().unwrap())).unwrap();
    }
    // The SHA-256 of an empty file.
    sums.push_str(&format!("e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855  {archive}\n"));
    fs::write(releases.path().join("SHA256SUMS"), sums).unwrap();
    fs::write(releases.path().join(archive), "").unwrap();
    refused(
        &lab,
        "3.6.4",
        releases.path(),
        &["3.6.4 must not be used", "members were once learners or have been removed"],
    );
}
