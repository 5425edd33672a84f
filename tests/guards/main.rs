//! Described guards on real clusters of other systems than etcd, while applications use them.
//! The tests need root and what `scripts/setup` installs; without them every test here fails.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test stops at the first surprise")]

mod cluster;
mod galera;
mod kafka;
mod language;
mod patroni;
mod rabbitmq;
mod zookeeper;

use quorate_lab::System;
use quorate_lab::runs::Quorate;

use cluster::Cluster;

#[test]
fn a_changed_file_restarts_a_galera_cluster_one_member_at_a_time() {
    Cluster::new(System::Galera).changes_a_file_and_restarts_one_member_at_a_time();
}

/// A script restarts one after the other, and a single command both. The second service takes longer to start than a gate waits for a run.
#[test]
#[ignore = "scripts/test --all"]
fn two_clusters_on_the_same_hosts_restart_one_member_each() {
    let cluster = Cluster::new(System::Galera);
    let unit = "[Service]\\nExecStartPre=/bin/sleep 17\\nExecStart=/bin/sleep infinity\\n";
    cluster.all_said(&format!(
        "printf '{unit}' >/etc/systemd/system/web.service; systemctl daemon-reload; systemctl start web"
    ));
    let guards = r#"{"quorate_guards": {"web": {"unit": "web", "ask": "true", "stay": "50%"}}}"#;
    for command in ["systemctl restart mariadb; systemctl restart web", "systemctl restart mariadb web"] {
        let before = cluster.starts();
        let exec = Quorate::new(&cluster.lab, &["exec", "all", "--shell"]).state(&cluster.state());
        let exec = exec.hosts(&cluster.lab.inventory(), &cluster.lab.ssh_config()).with("-e", guards);
        exec.arg("--").arg(command).run().ended(0).says(&["cluster galera: 3 of 3", "cluster web: 3 of 3"]);
        assert!(before.iter().zip(cluster.starts()).all(|(old, new)| *old != new), "{command}");
        cluster.paused_one_by_one("mariadb");
        cluster.paused_one_by_one("web");
    }
    cluster.leaves_nothing();
}

fn everything(system: System) -> Cluster {
    let cluster = Cluster::new(system);
    cluster.changes_a_file_and_restarts_one_member_at_a_time();
    cluster.reboots_one_host_at_a_time();
    cluster.is_resumed_after_a_kill();
    cluster.stops_after_a_member_that_does_not_come_back();
    cluster
}

#[test]
#[ignore = "scripts/test --all"]
fn galera_is_guarded() {
    everything(System::Galera);
}

/// Its hosts also have the members of an etcd cluster.
#[test]
#[ignore = "scripts/test --all"]
fn patroni_is_guarded() {
    everything(System::Patroni).drains_a_member_once_before_a_reboot();
}

#[test]
#[ignore = "scripts/test --all"]
fn rabbitmq_is_guarded() {
    everything(System::RabbitMq);
}

#[test]
#[ignore = "scripts/test --all"]
fn zookeeper_is_guarded() {
    everything(System::ZooKeeper);
}

#[test]
#[ignore = "scripts/test --all"]
fn kafka_is_guarded() {
    everything(System::Kafka);
}
