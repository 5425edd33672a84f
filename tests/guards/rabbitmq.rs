//! `RabbitMQ` with queues that depend on one node, with a node in maintenance, and with two nodes.

use quorate_lab::{Os, System};

use super::cluster::Cluster;

const UNIT: &str = "rabbitmq-server.service";

/// Returns the command that declares a queue.
fn declare(name: &str, kind: &str, replicas: u8) -> String {
    format!(
        r#"rabbitmqctl -q eval 'rabbit_amqqueue:declare({{resource, <<"/">>, queue, <<"{name}">>}}, true, false,
        [{{<<"x-queue-type">>, longstr, <<"{kind}">>}} | [{{<<"x-quorum-initial-group-size">>, long, {replicas}}} || {kind} == quorum]], none, <<"lab">>).'"#
    )
}

fn untidy(os: Os) {
    let cluster = Cluster::on(System::RabbitMq, os);
    if os == Os::Bookworm {
        let policy = r#"rabbitmqctl set_policy one mirrored '{"ha-mode": "nodes", "ha-params": ["rabbit@rabbitmq2"]}'"#;
        cluster.said("rabbitmq2", &format!("{policy}; {}", declare("mirrored", "classic", 1)));
        cluster.becomes(0, &["a mirror on another node must be in sync first"]);
        assert_eq!(cluster.hosts_with(UNIT, "may_stop", false), ["rabbitmq2"]);
        cluster.said("rabbitmq2", "rabbitmqctl delete_queue mirrored");
    }
    cluster.said("rabbitmq1", &declare("alone", "quorum", 1));
    let before = cluster.starts();
    cluster.in_use(|| {
        cluster.quorate(&["run", "restart"]).ended(2).mentions(&[
            "(alone)",
            "rabbitmq-queues grow",
            "all 3 members serve",
        ]);
    });
    assert_eq!(
        before.iter().zip(cluster.starts()).map(|(old, new)| *old == new).collect::<Vec<_>>(),
        [true, false, false]
    );
    cluster.quorate(&["run", "restart", "--limit", "rabbitmq1", "-e", "rabbitmq_accept_unreplicated=true"]).ended(0);

    cluster.said("rabbitmq2", "rabbitmq-upgrade drain");
    cluster.becomes(11, &["maintenance mode", "no: rabbitmq2 must be healthy first"]);
    cluster.said("rabbitmq2", "rabbitmq-upgrade revive; rabbitmqctl stop_app");
    cluster.quorate(&["run", "restart", "--limit", "rabbitmq2"]).ended(0).mentions(&["it goes first"]);

    cluster.said(
        "rabbitmq3",
        "rabbitmq-queues shrink rabbit@rabbitmq3; sed -i /cluster_formation/d /etc/rabbitmq/rabbitmq.conf
        rabbitmqctl stop_app; rabbitmqctl reset; systemctl restart rabbitmq-server",
    );
    cluster.becomes(11, &["it sees 1 of 3 members"]);
    cluster.said("rabbitmq3", "systemctl stop rabbitmq-server; rm -f /usr/lib/systemd/system/rabbitmq-server.service /etc/init.d/rabbitmq-server");
    cluster.becomes(0, &["yes: 2 of 2 healthy"]);
    cluster.quorate(&["run", "restart", "--limit", "rabbitmq1"]).ended(0).mentions(&["a cluster of 2 has no majority"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn untidy_clusters_of_rabbitmq_3() {
    untidy(Os::Bookworm);
}

#[test]
#[ignore = "scripts/test --all"]
fn untidy_clusters_of_rabbitmq_4() {
    untidy(Os::Trixie);
}
