//! `RabbitMQ`, three nodes that find each other by their settings.

use std::fmt::Write as _;
use std::path::Path;

use super::{Answer, FIRST_START, QUESTION, Service, on_host};
use crate::act::{ActError, ROOT, write};
use crate::lab::{Lab, LabError};
use crate::site::{Host, Site};

pub(super) struct RabbitMq;

/// Without it, idle schedulers look for work all the time, and three nodes on two cores take each other's.
const ENVIRONMENT: &str = "SERVER_ADDITIONAL_ERL_ARGS=\"+sbwt none +sbwtdcpu none +sbwtdio none\"\n";

/// Prints the version, how many nodes run, and how many replicas of quorum queues on this node have no leader or are behind it.
const ASK: &str = include_str!("rabbitmq.erl");

impl Service for RabbitMq {
    fn packages(&self) -> &'static [&'static str] {
        &["rabbitmq-server"]
    }

    fn unit(&self) -> &'static str {
        "rabbitmq-server.service"
    }

    fn port(&self) -> u16 {
        5672
    }

    fn data_dir(&self) -> &'static str {
        "/var/lib/rabbitmq"
    }

    fn furnish(&self, site: &Site, host: &Host, root: &Path) -> Result<(), ActError> {
        write(&root.join("etc/rabbitmq/rabbitmq.conf"), settings(site, host), 0o644, ROOT)?;
        write(&root.join("etc/rabbitmq/rabbitmq-env.conf"), ENVIRONMENT, 0o644, ROOT)?;
        super::disable(root, "multi-user.target.wants/rabbitmq-server.service")
    }

    fn form(&self, lab: &Lab) -> Result<(), LabError> {
        // One after the other: nodes that start together may each found a cluster.
        for host in lab.members() {
            let argv = ["systemctl", "enable", "--quiet", "--now", self.unit()];
            on_host(lab.site(), &host, &argv, "", FIRST_START)?;
        }
        Ok(())
    }

    fn ask(&self, site: &Site, host: &Host) -> Option<Answer> {
        answer(&on_host(site, host, &["rabbitmqctl", "eval", ASK], "", QUESTION).ok()?)
    }
}

fn answer(text: &str) -> Option<Answer> {
    // A tuple, such as `{"3.10.8",3,0}`.
    let mut words = text.split(|c: char| "{},\"".contains(c) || c.is_whitespace()).filter(|word| !word.is_empty());
    let version = words.next()?.to_owned();
    let connected = words.next()?.parse().ok()?;
    let behind: usize = words.next()?.parse().ok()?;
    let role = if behind == 0 { "synced" } else { "behind" };
    Some(Answer {
        version: Some(version),
        role: Some(role.to_owned()),
        healthy: behind == 0,
        connected: Some(connected),
    })
}

/// A node knows only those that start before it: from 3.13 on, it would wait for the others.
fn settings(site: &Site, host: &Host) -> String {
    let mut text = "cluster_formation.peer_discovery_backend = classic_config\n".to_owned();
    for (number, member) in (1..).zip(site.members()).filter(|(_, member)| member.address <= host.address) {
        let _ = writeln!(text, "cluster_formation.classic_config.nodes.{number} = rabbit@{}", member.name);
    }
    text.push_str("cluster_partition_handling = pause_minority\ndefault_user = lab\ndefault_pass = lab\n");
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_with_a_replica_that_is_behind_is_not_healthy() {
        let synced = answer("{\"3.10.8\",3,0}\n").unwrap();
        assert!(synced.healthy && synced.connected == Some(3) && synced.version.as_deref() == Some("3.10.8"));
        let late = answer("{\"3.10.8\",2,1}\n").unwrap();
        assert!(!late.healthy && late.role.as_deref() == Some("behind"));
        assert_eq!(answer("Error: unable to perform an operation on node"), None);
    }
}
