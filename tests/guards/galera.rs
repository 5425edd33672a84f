//! Galera with other names of its unit, with the units of Percona, and after a wrong bootstrap.

use quorate_lab::{Os, System};

use super::cluster::Cluster;

const BOOTSTRAP: &str = "systemctl stop mariadb; sed -i 's/safe_to_bootstrap: 0/safe_to_bootstrap: 1/' /var/lib/mysql/grastate.dat; galera_new_cluster";

fn untidy(os: Os) {
    let cluster = Cluster::on(System::Galera, os);
    cluster.in_use(|| {
        cluster
            .quorate(&["exec", "all", "--", "systemctl", "restart", "mysql"])
            .ended(0)
            .mentions(&["3 of 3 members serving"]);
    });
    cluster.paused_one_by_one("mariadb");
    let by_alias = r#"{"quorate_guards": {"galera": {"unit": "mysql"}}}"#;
    let restart = ["exec", "galera1", "-e", by_alias, "--", "systemctl", "restart", "mariadb"];
    cluster.quorate(&restart).ended(0).mentions(&["cluster galera: 3 of 3 members serving"]);

    cluster.said("galera1", &format!("set -e -- mysql@bootstrap\n{}", include_str!("setups/percona.sh")));
    cluster.becomes(0, &["mysql@bootstrap.service"]);
    cluster
        .quorate(&["exec", "galera1", "--", "systemctl", "restart", "mysql"])
        .ended(2)
        .mentions(&["would start it a second time"]);
    cluster
        .quorate(&["run", "restart", "--limit", "galera1"])
        .ended(0)
        .mentions(&["[galera1] may stop", "3 of 3 members serving"]);
    assert_eq!(cluster.said("galera1", "systemctl is-active mysql mysql@bootstrap"), "active\ninactive");

    cluster.said("galera3", &format!("{BOOTSTRAP}; mariadb -e 'CREATE DATABASE apart'"));
    cluster.becomes(11, &["it sees 1 of 3 members"]);
    cluster.quorate(&["plan", "restart"]).mentions(&["galera3 is not healthy", "it sees 1 of 3 members"]);
    cluster.quorate(&["run", "restart"]).ended(3).mentions(&["-e quorate_rejoin=true"]);
    assert!(cluster.said("galera3", "mariadb -e 'SHOW DATABASES'").contains("apart"));
    cluster.said("galera2", BOOTSTRAP);
    cluster.becomes(12, &["it sees 1 of 3 members"]);
    let before = cluster.all_said("pidof mariadbd");
    cluster.quorate(&["run", "restart"]).ended(3).mentions(&["not in one cluster"]);
    assert_eq!(cluster.all_said("pidof mariadbd"), before);

    // The repair gives up the data of two members.
    let repair = "- hosts: galera2,galera3\n  gather_facts: false\n  vars: {quorate_rejoin: true}\n  tasks:\n  \
        - service: {name: mariadb, state: stopped}\n  - file: {path: /var/lib/mysql/grastate.dat, state: absent}\n  \
        - lineinfile: {path: /etc/mysql/mariadb.conf.d/60-galera.cnf, regexp: gcomm, line: 'wsrep_cluster_address = gcomm://10.78.0.11'}\n  \
        - service: {name: mariadb, state: started}\n";
    cluster.quorate(&["run", &cluster.file("repair.yml", repair)]).ended(0).mentions(&["3 of 3 members serving"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn untidy_clusters_of_mariadb_10() {
    untidy(Os::Bookworm);
}

#[test]
#[ignore = "scripts/test --all"]
fn untidy_clusters_of_mariadb_11() {
    untidy(Os::Trixie);
}
