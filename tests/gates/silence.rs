//! Gates whose run is silent or gone.

use crate::{Cluster, LEFT, RESTART};

/// A member starts only while this file is missing.
const STUCK: &str =
    "[Service]\nTimeoutStartSec=0\nExecStartPre=/bin/sh -c 'while [ -e /run/stuck ]; do sleep 0.2; done'";

#[test]
#[ignore = "scripts/test --all"]
fn no_stop_passes_while_the_run_is_silent_and_a_member_is_down() {
    let cluster = Cluster::new();
    cluster.unit("etcd.service.d/stuck.conf", STUCK);
    cluster.all("touch /run/stuck");
    let ran = cluster.restarts(3, || {
        let run = cluster.play(&[RESTART]).start();
        cluster.wait_for(2, "pgrep -x etcd");
        run.signal("STOP");
        // By then the leases have expired, and each keeper has had a turn with connections that are old enough.
        cluster.wait_for(
            3,
            "[ $(($(cut -d. -f1 /proc/uptime) - $(cat /run/quorate/gates/*/leases/*))) -lt 155 ] || echo old",
        );
        assert_eq!(cluster.lives().iter().filter(|life| life.is_empty()).count(), 1);
        cluster.all("rm /run/stuck");
        run.signal("CONT");
        run.end()
    });
    ran.ended(0).says(&["3 of 3 members serving"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn the_gate_stays_for_a_script_that_outlives_its_run() {
    let cluster = Cluster::new();
    cluster.restarts(3, || {
        let run = cluster.play(&["shell: sleep 25; systemctl restart etcd"]).start();
        cluster.wait_for(3, "pgrep -fx 'sleep 25'");
        let ran = run.kill();
        cluster.wait_for(0, LEFT);
        cluster.wait_for(3, "pgrep -x etcd");
        ran
    });
}
