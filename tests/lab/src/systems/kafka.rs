//! Kafka in KRaft mode, laid out as its own archive is. Each host is broker and controller.

use std::collections::BTreeSet;
use std::path::Path;

use super::{Answer, FIRST_START, QUESTION, Service, on_host};
use crate::act::{ActError, ROOT, run, write};
use crate::builder::each;
use crate::lab::{Lab, LabError};
use crate::site::{Host, Site};

pub(super) struct Kafka;

const RUN_CLASS: &str = include_str!("kafka/run-class.sh");
const LOGGING: &str = include_str!("kafka/log4j2.properties");
const UNIT: &str = include_str!("kafka/kafka.service");

/// The commands, with the names that they have in Kafka's own archive, and their classes.
const COMMANDS: [(&str, &str); 18] = [
    ("kafka-server-start", "kafka.Kafka"),
    ("kafka-storage", "kafka.tools.StorageTool"),
    ("kafka-configs", "kafka.admin.ConfigCommand"),
    ("kafka-acls", "org.apache.kafka.tools.AclCommand"),
    ("kafka-topics", "org.apache.kafka.tools.TopicCommand"),
    ("kafka-metadata-quorum", "org.apache.kafka.tools.MetadataQuorumCommand"),
    ("kafka-broker-api-versions", "org.apache.kafka.tools.BrokerApiVersionsCommand"),
    ("kafka-cluster", "org.apache.kafka.tools.ClusterTool"),
    ("kafka-features", "org.apache.kafka.tools.FeatureCommand"),
    ("kafka-leader-election", "org.apache.kafka.tools.LeaderElectionCommand"),
    ("kafka-reassign-partitions", "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"),
    ("kafka-log-dirs", "org.apache.kafka.tools.LogDirsCommand"),
    ("kafka-get-offsets", "org.apache.kafka.tools.GetOffsetShell"),
    ("kafka-delete-records", "org.apache.kafka.tools.DeleteRecordsCommand"),
    ("kafka-consumer-groups", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"),
    ("kafka-console-producer", "org.apache.kafka.tools.ConsoleProducer"),
    ("kafka-console-consumer", "org.apache.kafka.tools.consumer.ConsoleConsumer"),
    ("kafka-transactions", "org.apache.kafka.tools.TransactionsCommand"),
];

/// Prints the version, the voters of the metadata quorum, and the partitions that lack a replica. The two commands run side by side.
const ASK: &str = "cd /opt/kafka
    ls libs | sed -n 's/^kafka-clients-\\(.*\\)\\.jar$/version \\1/p'
    bin/kafka-topics.sh --bootstrap-server localhost:9092 --describe --under-replicated-partitions >/dev/fd/3 &
    bin/kafka-metadata-quorum.sh --bootstrap-server localhost:9092 describe --replication || exit
    wait $!";

/// A voter fetches at least twice a second. One that has not for so long is not connected.
const SILENT_MS: i64 = 3000;

impl Service for Kafka {
    fn packages(&self) -> &'static [&'static str] {
        &["default-jre-headless"]
    }

    fn libraries(&self) -> Option<&'static str> {
        Some(include_str!("kafka/pom.xml"))
    }

    fn account(&self) -> Option<&'static str> {
        Some("kafka")
    }

    fn unit(&self) -> &'static str {
        "kafka.service"
    }

    fn port(&self) -> u16 {
        9092
    }

    fn data_dir(&self) -> &'static str {
        "/var/lib/kafka"
    }

    fn furnish(&self, site: &Site, host: &Host, root: &Path) -> Result<(), ActError> {
        let (programs, config) = (root.join("opt/kafka/bin"), root.join("opt/kafka/config"));
        write(&programs.join("kafka-run-class.sh"), RUN_CLASS, 0o755, ROOT)?;
        for (name, class) in COMMANDS {
            let text = format!("#!/bin/sh\nexec /opt/kafka/bin/kafka-run-class.sh {class} \"$@\"\n");
            write(&programs.join(format!("{name}.sh")), text, 0o755, ROOT)?;
        }
        write(&config.join("log4j2.properties"), LOGGING, 0o644, ROOT)?;
        write(&config.join("server.properties"), settings(&site.members(), host), 0o644, ROOT)?;
        write(&root.join("etc/systemd/system/kafka.service"), UNIT, 0o644, ROOT)
    }

    fn form(&self, lab: &Lab) -> Result<(), LabError> {
        let site = lab.site();
        let format = "exec runuser -u kafka -- /opt/kafka/bin/kafka-storage.sh format \
                      --cluster-id=\"$0\" --config /opt/kafka/config/server.properties";
        let random = run("openssl", &["rand", "-base64", "16"])?;
        // A Kafka cluster's ID is 16 bytes in base64 for URLs, without padding.
        let id = random.trim().trim_end_matches('=').replace('+', "-").replace('/', "_");
        each(&site.members(), |host| {
            on_host(site, host, &["sh", "-c", format, &id], "", FIRST_START)?;
            on_host(site, host, &["systemctl", "enable", "--quiet", "--now", self.unit()], "", FIRST_START)?;
            Ok(())
        })
    }

    fn ask(&self, site: &Site, host: &Host) -> Option<Answer> {
        let text = on_host(site, host, &["sh", "-c", &format!("{{ {ASK}; }} 3>&1")], "", QUESTION).ok()?;
        answer(&text, number(&site.members(), host))
    }
}

/// A member's `node.id`.
fn number(members: &[Host], host: &Host) -> usize {
    members.iter().position(|member| member.name == host.name).map_or(0, |at| at + 1)
}

/// Reads what [`ASK`] prints, for the member with this number.
fn answer(text: &str, own: usize) -> Option<Answer> {
    let mut version = None;
    let mut voters = Vec::new();
    let mut out_of_sync = false;
    for line in text.lines() {
        let words: Vec<&str> = line.split_whitespace().collect();
        match words.as_slice() {
            ["version", number] => version = Some((*number).to_owned()),
            // NodeId DirectoryId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status
            [id, _, _, _, fetched, _, status @ ("Leader" | "Follower")] => {
                voters.push((id.parse::<usize>().ok()?, fetched.parse::<i64>().ok()?, status.to_lowercase()));
            }
            ["Topic:", ..] => out_of_sync |= lacks(&words, own),
            _ => {}
        }
    }
    let now = voters.iter().map(|(_, fetched, _)| *fetched).max()?;
    let connected = voters.iter().filter(|(_, fetched, _)| now - fetched < SILENT_MS);
    let connected: BTreeSet<usize> = connected.map(|(id, ..)| *id).collect();
    Some(Answer {
        version,
        role: voters.iter().find(|(id, ..)| *id == own).map(|(_, _, status)| status.clone()),
        healthy: connected.contains(&own) && !out_of_sync,
        connected: Some(connected.len()),
    })
}

/// Whether a member has a replica of this partition that is not in sync: `Replicas: 1,2,3 Isr: 1,2` for the third.
fn lacks(words: &[&str], own: usize) -> bool {
    let own = own.to_string();
    let has = |name: &str| {
        let list = words.iter().skip_while(|word| **word != name).nth(1);
        list.is_some_and(|list| list.split(',').any(|id| id == own))
    };
    has("Replicas:") && !has("Isr:")
}

fn settings(members: &[Host], host: &Host) -> String {
    let voters: Vec<String> =
        members.iter().map(|member| format!("{}@{}:9093", number(members, member), member.address)).collect();
    let (copies, needed) = (members.len().min(3), members.len().min(3) / 2 + 1);
    format!(
        "process.roles=broker,controller\n\
         node.id={}\n\
         controller.quorum.voters={}\n\
         controller.listener.names=CONTROLLER\n\
         listeners=PLAINTEXT://:9092,CONTROLLER://:9093\n\
         advertised.listeners=PLAINTEXT://{address}:9092,CONTROLLER://{address}:9093\n\
         log.dirs=/var/lib/kafka/data\n\
         default.replication.factor={copies}\n\
         min.insync.replicas={needed}\n\
         num.partitions=3\n\
         auto.create.topics.enable=false\n\
         offsets.topic.num.partitions=3\n\
         offsets.topic.replication.factor={copies}\n\
         transaction.state.log.num.partitions=3\n\
         transaction.state.log.replication.factor={copies}\n\
         transaction.state.log.min.isr={needed}\n",
        number(members, host),
        voters.join(","),
        address = host.address,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUORUM: &str = "version 4.1.2\n\
        NodeId\tDirectoryId\tLogEndOffset\tLag\tLastFetchTimestamp\tLastCaughtUpTimestamp\tStatus\n\
        1\tAAA\t90\t0\t1700000009000\t1700000009000\tLeader\n\
        2\tAAA\t90\t0\t1700000008800\t1700000008800\tFollower\n\
        3\tAAA\t50\t40\t1700000001000\t1700000001000\tFollower\n";

    #[test]
    fn a_voter_that_has_stopped_fetching_is_not_connected() {
        let leader = answer(QUORUM, 1).unwrap();
        assert!(leader.healthy && leader.connected == Some(2) && leader.role.as_deref() == Some("leader"));
        assert!(!answer(QUORUM, 3).unwrap().healthy);
        assert_eq!(answer("version 4.1.2\n", 1), None);
    }

    #[test]
    fn a_broker_that_is_not_in_sync_is_not_healthy() {
        let text = format!("{QUORUM}\tTopic: lab\tPartition: 0\tLeader: 1\tReplicas: 2,1,3\tIsr: 1\n");
        assert!(answer(&text, 1).unwrap().healthy);
        assert!(!answer(&text, 2).unwrap().healthy);
    }
}
