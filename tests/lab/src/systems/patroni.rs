//! `PostgreSQL` with Patroni, set up as Debian's packages suggest. Patroni's own store is an etcd cluster on the same hosts.

use std::fs;
use std::path::Path;

use super::{Answer, FIRST_START, QUESTION, Service, on_host};
use crate::act::{ActError, ROOT, at, write};
use crate::builder::each;
use crate::lab::{Lab, LabError};
use crate::rootfs::Os;
use crate::site::{Host, Site};

pub(super) struct Patroni;

/// The settings from which Debian's `pg_createconfig_patroni` makes those of a cluster.
const TEMPLATE: &str = "etc/patroni/config.yml.in";

/// What is changed in the template: acknowledged writes survive a failover, clients on the network may log in, and a former leader need not copy all
/// data again.
const CHANGES: [(&str, &str); 5] = [
    ("#    synchronous_mode: false", "    synchronous_mode: true"),
    (
        "#      - host    all             all             @NETWORK@",
        "      - host    all             all             @NETWORK@",
    ),
    ("#    rewind:\n", "    rewind:\n"),
    ("#      username: \"rewind\"", "      username: \"rewind\""),
    ("#      password: \"rewind-pass\"", "      password: \"rewind-pass\""),
];

/// Makes the settings of the cluster `main` in place of the cluster that Debian's package has made, and starts the member. `$0` is the host's address.
const FORM: &str = "release=$(ls /usr/lib/postgresql)
    pg_dropcluster --stop $release main
    pg_createconfig_patroni --hostip=\"$0\" --network=10.78.0.0/24 $release main
    systemctl enable --quiet --now patroni@$release-main.service";

/// The account and the database of the cluster's own clients. They are replicated to all members.
const CLIENTS: &str = "CREATE USER lab PASSWORD 'lab'; CREATE DATABASE lab OWNER lab;";

/// Prints the version, whether the member is a replica, whether it streams, and how many replicas stream from it, of which how many are synchronous.
const ASK: &str = "SELECT split_part(current_setting('server_version'), ' ', 1), pg_is_in_recovery(),
    EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'),
    count(*), count(*) FILTER (WHERE sync_state = 'sync') FROM pg_stat_replication WHERE state = 'streaming'";

impl Service for Patroni {
    fn packages(&self) -> &'static [&'static str] {
        &["patroni", "postgresql", "python3-etcd"]
    }

    fn etcd(&self) -> Option<&'static str> {
        Some("3.5.35")
    }

    fn unit(&self) -> &'static str {
        "patroni@15-main.service"
    }

    fn unit_on(&self, os: Os) -> &'static str {
        match os {
            Os::Bookworm => self.unit(),
            Os::Trixie => "patroni@17-main.service",
        }
    }

    fn port(&self) -> u16 {
        5432
    }

    fn data_dir(&self) -> &'static str {
        "/var/lib/postgresql"
    }

    fn furnish(&self, site: &Site, _host: &Host, root: &Path) -> Result<(), ActError> {
        let stores: Vec<String> = site.members().iter().map(|member| format!("{}:2379", member.address)).collect();
        write(&root.join("etc/patroni/dcs.yml"), format!("etcd3:\n  hosts: {}\n", stores.join(",")), 0o644, ROOT)?;
        let path = root.join(TEMPLATE);
        let text = fs::read_to_string(&path).map_err(at("read", &path))?;
        write(&path, changed(&text)?, 0o644, ROOT)
    }

    fn form(&self, lab: &Lab) -> Result<(), LabError> {
        let site = lab.site();
        each(&site.members(), |host| {
            on_host(site, host, &["sh", "-euc", FORM, &host.address.to_string()], "", FIRST_START)?;
            Ok(())
        })?;
        // Replicas copy the data of the first leader.
        lab.wait_healthy(FIRST_START)?;
        let leads = |host: &&Host| self.ask(site, host).is_some_and(|answer| answer.role.as_deref() == Some("leader"));
        match site.members().iter().find(leads) {
            Some(leader) => Ok(on_host(site, leader, &sql(), CLIENTS, FIRST_START).map(drop)?),
            None => Err(LabError::Spec("Patroni's cluster has lost its leader".to_owned())),
        }
    }

    fn ask(&self, site: &Site, host: &Host) -> Option<Answer> {
        answer(&on_host(site, host, &sql(), ASK, QUESTION).ok()?)
    }
}

/// Returns the command that runs SQL as `PostgreSQL`'s superuser, who logs in through the socket.
fn sql() -> [&'static str; 8] {
    ["runuser", "-u", "postgres", "--", "psql", "-XAtq", "-F ", "-vON_ERROR_STOP=1"]
}

/// Returns the template with [`CHANGES`].
fn changed(template: &str) -> Result<String, ActError> {
    CHANGES.iter().try_fold(template.to_owned(), |text, (from, to)| {
        if text.contains(from) {
            return Ok(text.replace(from, to));
        }
        Err(ActError::Mismatch {
            what: format!("line of {TEMPLATE}"),
            expected: from.trim().to_owned(),
            found: "none".to_owned(),
        })
    })
}

/// Reads what [`ASK`] prints.
fn answer(text: &str) -> Option<Answer> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let [version, is_replica, streams, replicas, synchronous] = words.as_slice() else { return None };
    let is_replica = *is_replica == "t";
    Some(Answer {
        version: Some((*version).to_owned()),
        role: Some(if is_replica { "replica" } else { "leader" }.to_owned()),
        healthy: if is_replica { *streams == "t" } else { *synchronous != "0" },
        // Only the leader knows it.
        connected: if is_replica { None } else { replicas.parse().ok().map(|replicas: usize| replicas + 1) },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_must_stream_and_a_leader_needs_a_synchronous_one() {
        let leader = answer("15.18 f f 2 1\n").unwrap();
        assert!(leader.healthy && leader.connected == Some(3) && leader.role.as_deref() == Some("leader"));
        assert_eq!(leader.version.as_deref(), Some("15.18"));
        assert!(!answer("15.18 f f 1 0\n").unwrap().healthy);
        let replica = answer("15.18 t t 0 0\n").unwrap();
        assert!(replica.healthy && replica.connected.is_none());
        assert!(!answer("15.18 t f 0 0\n").unwrap().healthy);
        assert_eq!(answer(""), None);
    }

    #[test]
    fn a_template_without_the_expected_lines_is_refused() {
        let template = CHANGES.map(|(from, _)| from).join("\n");
        assert_eq!(changed(&template).unwrap(), CHANGES.map(|(_, to)| to).join("\n"));
        assert!(changed("scope: x\n").is_err());
    }
}
