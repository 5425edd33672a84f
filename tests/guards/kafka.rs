//! Kafka with controllers on hosts of their own, TLS, passwords and an authorizer.

use quorate_lab::{Os, System};

use super::cluster::Cluster;

#[test]
#[ignore = "scripts/test --all"]
fn controllers_of_their_own_and_topics_that_not_every_login_sees() {
    let cluster = Cluster::bare(System::Kafka, Os::Trixie, 5);
    cluster.all_said(&format!("set -e\n{}", include_str!("setups/kafka.sh")));
    cluster.becomes(0, &["the leader; 3 of 3 voters healthy", "it has no vote"]);
    cluster.said("kafka4", "JAVA_HOME=$(cat /root/java-home) kafka-topics --bootstrap-server 10.78.0.14:9091 --command-config /root/admin.properties \
        --create --topic orders --partitions 2 --replication-factor 2");
    cluster.quorate(&["run", "restart"]).ended(0).mentions(&["5 of 5 members serving"]);
    cluster.paused_one_by_one("confluent-kcontroller");
    cluster.paused_one_by_one("confluent-server");

    let all = std::fs::read_to_string(cluster.lab.inventory().with_extension("ini")).unwrap();
    let is_kept = |line: &&str| !["kafka1 ", "kafka2 ", "kafka3 "].iter().any(|host| line.starts_with(host));
    let brokers = cluster.file("brokers.ini", &all.lines().filter(is_kept).collect::<Vec<_>>().join("\n"));
    cluster
        .with_inventory(brokers.as_ref(), &["status"])
        .ended(0)
        .mentions(&["nothing guards the quorum of the members that vote"]);
    let blind = ["run", "restart", "-e", "kafka_command_config=/root/watch.properties"];
    cluster
        .with_inventory(brokers.as_ref(), &blind)
        .ended(3)
        .mentions(&["may not see, such as orders-", "kafka_command_config"]);
    assert_eq!(cluster.all_said("grep -rl of-admin /tmp; true"), [""; 5]);
}
