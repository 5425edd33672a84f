//! Patroni without a login through the socket, paused, with replicas that are behind or broken, and with two clusters on the same hosts.

use quorate_lab::{Os, System};

use super::cluster::Cluster;

const UNIT: &str = "patroni.service";
const CTL: &str = "patronictl -c /etc/patroni/config.yml";
const RESTART: [&str; 4] = ["run", "restart", "-e", "guard=patroni"];

fn set_up(cluster: &Cluster, which: &str) {
    cluster.all_said(&format!("set -e -- {which}\n{}", include_str!("setups/patroni.sh")));
}

fn untidy(os: Os) {
    let cluster = Cluster::bare(System::Patroni, os, 3);
    set_up(&cluster, "main");
    cluster.becomes(0, &[UNIT]);
    let first = cluster.hosts_with(UNIT, "leader", true);
    cluster.quorate(&RESTART).ended(0).mentions(&["cluster patroni: 3 of 3 members serving"]);
    cluster.paused_one_by_one(UNIT);
    let (leader, replicas) =
        (cluster.hosts_with(UNIT, "leader", true).remove(0), cluster.hosts_with(UNIT, "leader", false));
    assert_ne!(first[0], leader);

    // Patroni is paused for its own upgrade: it restarts, and PostgreSQL goes on.
    let servers = || cluster.all_said("head -n 1 /var/lib/postgresql/main/postmaster.pid");
    let before = servers();
    cluster.said(&leader, &format!("{CTL} pause --wait"));
    cluster.quorate(&RESTART).ended(0).mentions(&["cluster patroni: 3 of 3 members serving"]);
    cluster
        .quorate(&["run", "reboot", "--limit", &replicas[0]])
        .ended(3)
        .mentions(&["Patroni is paused", "patronictl resume"]);
    assert_eq!(servers(), before);
    cluster.said(&leader, &format!("{CTL} resume --wait"));

    cluster.said(&replicas[0], "pkill -STOP -f '^postgres.*walreceiver'");
    cluster.said(&leader, "PGPASSWORD=of-postgres psql -h $(hostname) -U postgres -c 'CREATE TABLE t AS SELECT generate_series(1, 100000)'");
    cluster.becomes(11, &["further behind the leader"]);
    cluster.said(&replicas[0], "pkill -CONT -f '^postgres.*walreceiver'");

    for host in &replicas {
        cluster.said(host, "sed -i 's/shared_buffers: 16MB/&, shared_preload_libraries: typo/' /etc/patroni/config.yml; systemctl restart patroni");
    }
    cluster.becomes(12, &["PostgreSQL is not running"]);
    cluster.all_said("sed -i 's/, shared_preload_libraries: typo//' /etc/patroni/config.yml");
    cluster.quorate(&RESTART).ended(0).mentions(&["it goes first", "cluster patroni: 3 of 3 members serving"]);

    set_up(&cluster, "standby");
    cluster.becomes(0, &["patroni standby"]);
    let (before, leader) = (servers(), cluster.hosts_with("patroni@standby.service", "leader", true));
    cluster
        .quorate(&["exec", "all", "--", "systemctl", "restart", "patroni@standby"])
        .ended(0)
        .mentions(&["cluster patroni standby: 3 of 3"]);
    assert_ne!(cluster.hosts_with("patroni@standby.service", "leader", true), leader);
    assert_eq!(servers(), before);
    let leader = cluster.hosts_with(UNIT, "leader", true).remove(0);
    cluster.quorate(&["run", "reboot", "--limit", &leader]).ended(0);
    cluster.quorate(&["status"]).ended(0);
}

#[test]
#[ignore = "scripts/test --all"]
fn untidy_clusters_of_patroni_3() {
    untidy(Os::Bookworm);
}

#[test]
#[ignore = "scripts/test --all"]
fn untidy_clusters_of_patroni_4() {
    untidy(Os::Trixie);
}
