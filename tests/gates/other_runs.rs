//! Other runs and other programs on the same cluster.

use quorate_lab::runs::Quorate;
use quorate_lab::{Lab, System};

use crate::{Cluster, LEFT, RESTART};

const SLOW: &str = "[Service]\nExecStartPre=/bin/sleep 4";

impl Cluster {
    /// Restarts a unit with an inventory that has only this host.
    fn slice(&self, host: &str, unit: &str) -> Quorate {
        let key = self.lab.identity();
        let text = format!(
            "all: {{hosts: {{{host}: {{ansible_user: root, ansible_ssh_private_key_file: {}}}}}}}",
            key.display()
        );
        let exec =
            Quorate::new(&self.lab, &["exec", "all", "-m", "service", "-a", &format!("name={unit} state=restarted")]);
        exec.hosts(&self.file(&text), &self.lab.ssh_config()).state(&self.state())
    }
}

#[test]
#[ignore = "scripts/test --all"]
fn runs_with_one_member_each_take_turns_by_a_key_in_etcd() {
    for version in ["2.1.1", "3.0.17", "3.6.16"] {
        let cluster = Cluster::of(Lab::builder().etcd(version));
        cluster.unit("etcd.service.d/slow.conf", SLOW);
        cluster.restarts(3, || {
            let [first, second, third] =
                ["etcd1", "etcd2", "etcd3"].map(|host| cluster.slice(host, "etcd").start()).map(|run| run.end());
            for ran in [&first, &second, &third] {
                ran.ended(0);
            }
            first
        });
    }
}

#[test]
#[ignore = "scripts/test --all"]
fn without_a_lock_the_missing_members_are_named() {
    let cluster = Cluster::of(Lab::builder().system(System::Galera));
    let slice = || cluster.slice("galera1", "mysql").var("quorate_guards", "galera");
    slice().run().ended(3).says(&["the inventory lacks members", "galera2", "galera3"]);
    slice().var("quorate_partial_inventory", "true").run().ended(0);
}

#[test]
#[ignore = "scripts/test --all"]
fn another_programs_restart_waits_for_its_turn() {
    let cluster = Cluster::new();
    cluster.unit("etcd.service.d/slow.conf", SLOW);
    for playbook in ["etcd-restart", "restart"] {
        let ran = cluster.restarts(3, || {
            let run = cluster.command(&["run", playbook]).start();
            cluster.wait_for(2, "pgrep -x etcd");
            cluster.all("! pgrep -x etcd || systemctl restart --no-block etcd");
            run.end()
        });
        ran.ended(0);
        cluster.last_report().says(&["kept its quorum"]);
        assert_eq!(cluster.all(LEFT), [""; 3], "{ran}");
    }
}

#[test]
#[ignore = "scripts/test --all"]
fn a_stop_at_a_gate_does_not_keep_its_member_from_counting_as_back() {
    let cluster = Cluster::new();
    cluster.takes_turns(&["shell: systemctl restart etcd; systemctl restart etcd"]);
    let ran = cluster.restarts(3, || {
        let first = cluster.command(&["run", "restart"]).start();
        cluster.wait_for(3, "ls /run/quorate/locks");
        cluster.play(&[RESTART, RESTART]).run().ended(0);
        first.end()
    });
    ran.ended(0);
}
