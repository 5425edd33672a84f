//! `ZooKeeper` with an observer, with other addresses and TLS, and without a quorum.

use quorate_lab::{Os, System};

use super::cluster::Cluster;

fn untidy(os: Os) {
    let cluster = Cluster::bare(System::ZooKeeper, os, 4);
    cluster.all_said(&format!("set -e\n{}", include_str!("setups/zookeeper.sh")));
    cluster.becomes(0, &["3 of 3 voters healthy, 2 remain", "it has no vote"]);
    cluster.quorate(&["run", "restart"]).ended(0).mentions(&["4 of 4 members serving"]);
    cluster.paused_one_by_one("confluent-zookeeper");
    if os == Os::Bookworm {
        return;
    }
    // Each server runs, and looks for the others at a wrong port. The first one that is mended cannot serve before the second.
    let file = "/etc/zookeeper/conf/zoo.cfg";
    cluster.all_said(&format!(
        "sed -i s/:3888/:389$(hostname | tr -dc 0-9)/ {file}; systemctl restart confluent-zookeeper"
    ));
    cluster.becomes(12, &["not currently serving"]);
    let repair = format!(
        "- hosts: all\n  gather_facts: false\n  tasks:\n  - {{replace: {{path: {file}, regexp: ':389.', replace: ':3888'}}, notify: restart}}\n  \
         handlers:\n  - {{name: restart, service: {{name: confluent-zookeeper, state: restarted}}}}\n"
    );
    cluster.quorate(&["run", &cluster.file("repair.yml", &repair)]).ended(0).mentions(&["4 of 4 members serving"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn untidy_ensembles_of_zookeeper_3_8() {
    untidy(Os::Bookworm);
}

#[test]
#[ignore = "scripts/test --all"]
fn untidy_ensembles_of_zookeeper_3_9() {
    untidy(Os::Trixie);
}
