//! What an upgrade refuses before anything is changed: exit code 3, and the reason in words.
//!
//! Each case runs twice: in memory, against recorded answers of real hosts (`recorded`), and on real hosts, which must be unchanged afterwards
//! (`on_real_hosts`, with `scripts/test --all`). `scripts/record` runs the second kind and saves the answers for the first.

#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test stops at the first surprise"
)]

mod on_hosts;
mod recorder;
mod recording;
mod release;
mod run;

use std::path::Path;
use std::sync::Arc;

use quorate_lab::{Disk, Fault};

/// A case that the upgrade must refuse.
struct Case {
    change: Change,
    /// Writes the operator's input into the given folder.
    input: fn(&Path) -> release::Input,
    says: &'static [&'static str],
}

/// What is changed on a host before the upgrade.
enum Change {
    None,
    /// One script makes the change, and another one undoes it.
    Script {
        host: &'static str,
        put: &'static str,
        back: &'static str,
    },
    Fault(Fault, &'static str),
}

/// Returns a case with a sound release, and hosts that are not as they should be.
fn hosts(change: Change, says: &'static [&'static str]) -> Case {
    Case { change, input: release::sound, says }
}

fn script(host: &'static str, put: &'static str, back: &'static str) -> Change {
    Change::Script { host, put, back }
}

/// Returns a case with sound hosts, and something wrong in the operator's input.
fn given(input: fn(&Path) -> release::Input, says: &'static [&'static str]) -> Case {
    Case { change: Change::None, input, says }
}

/// Runs the case against recorded answers.
fn refuses_in_memory(name: &str, case: &Case) {
    let folder = tempfile::tempdir().unwrap();
    let (variables, words) = (case.input)(folder.path());
    let (hosts, unknown) = recording::hosts(name);
    let (code, text) = run::upgrade(Arc::new(hosts), &variables, false);
    all_known(&unknown.lock().unwrap(), &text);
    assert_eq!(code, 3, "{text}");
    let words = case.says.iter().copied().chain(words.iter().map(String::as_str));
    for word in words.chain(["refused before any change"]) {
        assert!(text.contains(word), "`{word}` is not in:\n{text}");
    }
}

#[track_caller]
fn all_known(unknown: &[String], text: &str) {
    let what = unknown.join("\n  ");
    assert!(what.is_empty(), "hosts are asked what is not recorded; run scripts/record\n  {what}\n{text}");
}

macro_rules! refusals {
    ($($name:ident: $case:expr;)*) => {
        mod recorded {
            use super::*;
            $(#[test]
            fn $name() {
                refuses_in_memory(stringify!($name), &$case);
            })*
        }
        mod on_real_hosts {
            use super::*;
            $(#[test]
            #[ignore = "scripts/test --all"]
            fn $name() {
                on_hosts::refuses(stringify!($name), &$case);
            })*
        }
    };
}

refusals! {
    a_member_that_is_down: hosts(
        Change::Fault(Fault::StopEtcd, "etcd2"),
        &["etcd2: etcd.service has no running process: it is inactive (dead)"],
    );
    a_pattern_of_environment_files_that_matches_none: hosts(
        script(
            "etcd2",
            "mkdir /etc/systemd/system/etcd.service.d && \
             printf '[Service]\\nEnvironmentFile=/etc/etcd/*.env\\n' >/etc/systemd/system/etcd.service.d/a.conf && \
             systemctl daemon-reload",
            "rm -r /etc/systemd/system/etcd.service.d; systemctl daemon-reload",
        ),
        &["etcd2: no file matches EnvironmentFile=/etc/etcd/*.env, so the unit would not start"],
    );
    no_room_to_stage: hosts(
        Change::Fault(Fault::FillDisk(Disk::System), "etcd3"),
        &["etcd3: / has 0 MiB free, but staging /usr/local/bin/etcd.2.1.1 needs"],
    );
    room_to_stage_but_not_to_back_up: hosts(
        script(
            "etcd1",
            "free=$(df --output=avail -B1M / | tail -1); fallocate -l $((free - 60))M /var/tmp/ballast",
            "rm -f /var/tmp/ballast",
        ),
        &["etcd1: / has ", " MiB free, but backing up "],
    );
    a_next_start_on_another_data_directory: hosts(
        script(
            "etcd2",
            "cp -p /etc/default/etcd /root/etcd.before && sed -i 's,^ETCD_DATA_DIR=.*,ETCD_DATA_DIR=/srv/etcd,' /etc/default/etcd",
            "mv /root/etcd.before /etc/default/etcd",
        ),
        &["etcd2: etcd.service would start with another data-dir", "expected `/var/lib/etcd`", "found    `/srv/etcd`"],
    );
    a_next_start_that_leaves_the_cluster: hosts(
        script(
            "etcd2",
            "cp -p /etc/default/etcd /root/etcd.before && echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/default/etcd",
            "mv /root/etcd.before /etc/default/etcd",
        ),
        &["etcd2: `force-new-cluster` is set", "at the next start this member would leave its cluster"],
    );
    a_next_start_that_is_not_found_where_its_member_is_asked: hosts(
        script(
            "etcd2",
            "cp -p /etc/default/etcd /root/etcd.before && sed -i '/^ETCD_LISTEN_CLIENT_URLS=/s,:2379,:2390,g' /etc/default/etcd",
            "mv /root/etcd.before /etc/default/etcd",
        ),
        &["would not listen at the address where quorate queries its member", ":2390"],
    );
    a_unit_that_takes_no_orders: hosts(
        script(
            "etcd2",
            "mkdir -p /etc/systemd/system/etcd.service.d && \
             printf '[Unit]\\nRefuseManualStop=yes\\n' >/etc/systemd/system/etcd.service.d/orders.conf && systemctl daemon-reload",
            "rm -r /etc/systemd/system/etcd.service.d; systemctl daemon-reload",
        ),
        &["etcd2: systemd refuses an order to stop etcd.service (RefuseManualStop=yes)"],
    );
    a_program_that_another_unit_runs_too: hosts(
        script(
            "etcd2",
            "systemd-run --unit=second /usr/local/bin/etcd -name second -data-dir /run/second \
             -listen-client-urls http://127.0.0.1:4990 -advertise-client-urls http://127.0.0.1:4990 \
             -listen-peer-urls http://127.0.0.1:4991 -initial-advertise-peer-urls http://127.0.0.1:4991 \
             -initial-cluster second=http://127.0.0.1:4991",
            "systemctl stop second; rm -rf /run/second",
        ),
        &["etcd2: /usr/local/bin/etcd is the program of etcd.service", "(second.service)"],
    );
    nothing_can_be_written_beside_the_program: hosts(
        script(
            "etcd2",
            "mount --bind /usr/local/bin /usr/local/bin && mount -o remount,bind,ro /usr/local/bin",
            "umount -l /usr/local/bin",
        ),
        &["etcd2: nothing can be written to /usr/local/bin/etcd.2.1.1: it is mounted read-only"],
    );
    variables_that_systemd_itself_was_told: hosts(
        script(
            "etcd1",
            "systemctl set-environment ETCD_WAL_DIR=/srv/wal TZ=UTC",
            "systemctl unset-environment ETCD_WAL_DIR TZ",
        ),
        &[
            "etcd1: etcd.service would start with variables that are set in systemd itself, not in a file",
            "systemctl unset-environment ETCD_WAL_DIR",
        ],
    );
    a_unit_that_systemd_has_not_read_since_it_was_changed: hosts(
        script(
            "etcd3",
            "cp -p /etc/systemd/system/etcd.service /root/unit.before && \
             sed -i 's/^RestartSec=.*/RestartSec=2s/' /etc/systemd/system/etcd.service",
            "mv /root/unit.before /etc/systemd/system/etcd.service",
        ),
        &["etcd3: etcd.service was changed since systemd read it", "systemctl daemon-reload"],
    );
    // systemd itself does not notice this one.
    a_drop_in_in_a_new_folder_that_systemd_has_not_read: hosts(
        script(
            "etcd2",
            "mkdir /etc/systemd/system/etcd.service.d && \
             printf '[Service]\\nEnvironment=ETCD_NAME=other\\n' >/etc/systemd/system/etcd.service.d/name.conf && \
             [ \"$(systemctl show -p NeedDaemonReload etcd)\" = NeedDaemonReload=no ]",
            "rm -r /etc/systemd/system/etcd.service.d",
        ),
        &[
            "etcd2: etcd.service has a drop-in that systemd has not read: /etc/systemd/system/etcd.service.d/name.conf",
            "systemctl daemon-reload",
        ],
    );
    a_unit_of_type_notify_before_2_2: hosts(
        script(
            "etcd1",
            "mkdir /etc/systemd/system/etcd.service.d && \
             printf '[Service]\\nType=notify\\n' >/etc/systemd/system/etcd.service.d/type.conf && systemctl daemon-reload",
            "rm -rf /etc/systemd/system/etcd.service.d && systemctl daemon-reload",
        ),
        &["etcd1: etcd.service is Type=notify", "use Type=simple"],
    );
    a_program_whose_sum_is_said_wrong: given(release::wrong_sum, &["wrong checksum"]);
    an_archive_that_is_not_as_in_sha256sums: given(release::spoiled, &["wrong checksum", "(SHA256SUMS)"]);
    a_program_for_i686: given(release::for_i686, &["built for another machine", "expected x86_64"]);
    a_program_for_aarch64: given(release::for_aarch64, &["built for another machine", "expected x86_64"]);
    a_way_that_skips_a_minor: given(
        release::too_new,
        &["2.0.5 to 2.2.5 needs a release of 2.1", "one minor at a time", "found none"],
    );
}

/// The output of a check run on a sound cluster.
#[test]
fn a_check_run_on_a_healthy_cluster_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let (hosts, unknown) = recording::hosts(recording::SOUND);
    let (code, text) = run::upgrade(Arc::new(hosts), &release::sound(folder.path()).0, true);
    all_known(&unknown.lock().unwrap(), &text);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("this was a check run, nothing was changed"), "{text}");
}
