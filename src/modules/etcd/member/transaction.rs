//! What the transaction on a member's host does, and how far it may roll back by itself.

use std::time::Duration;

use semver::Version;

use crate::etcd::host::command::VARIABLES;
use crate::etcd::host::facts::Facts;
use crate::etcd::host::tool::Tool;
use crate::etcd::release;
use crate::etcd_rules::{self, WayBack};
use crate::remote::{Judged, ReadAs, Serve, Swap, TakeBack, Transaction};
use crate::{Failure, refused};

use super::{Roll, permission};

/// How long one process must have served before the host accepts it for good without quorate, which may be out of reach.
const SOAK: Duration = Duration::from_secs(10);

/// The state of the files that a transaction checks on the host.
pub(super) struct ExpectedFiles {
    /// What systemd has read before the swaps.
    pub(super) read: ReadAs,
    /// What systemd must have read after the swaps, if they need a reload.
    pub(super) reload: Option<ReadAs>,
    /// The files that must still be as they were checked.
    pub(super) judged: Vec<Judged>,
}

impl Roll<'_> {
    /// Returns the transaction that installs the new program.
    pub(super) async fn transaction(&self, name: String) -> Result<Transaction, Failure> {
        let program = self.swapped.then(|| self.place.swap(&self.from, &self.want));
        let swaps = program.into_iter().chain(self.tools.iter().map(Tool::swap)).chain(self.files.swaps()).collect();
        let take_back = self.take_back();
        let (read, reload) = match &self.files.read_as {
            Some((then, now)) => (now.clone(), Some(then.clone())),
            None => (self.read_now()?, None),
        };
        let mut judged = self.facts.seen.judged();
        // The path may be a link: the transaction compares where it leads, but not what is there.
        judged.push(self.program_as_it_runs());
        let invocation = self.facts.state.invocation_id().unwrap_or_default();
        let transaction = self.plan(name, swaps, ExpectedFiles { read, reload, judged }, take_back, invocation);
        Ok(Transaction { leave: Some(permission::WAITS), ..transaction })
    }

    pub(super) fn program_as_it_runs(&self) -> Judged {
        Judged { path: self.place.target.clone(), holds: self.place.running.clone() }
    }

    /// What systemd has read of the unit's files.
    pub(super) fn read_now(&self) -> Result<ReadAs, Failure> {
        let none = || refused(self.host(), format!("{} has no unit file", self.facts.unit));
        ReadAs::of(&self.facts.state).ok_or_else(none)
    }

    pub(super) fn plan(
        &self,
        name: String,
        swaps: Vec<Swap>,
        files: ExpectedFiles,
        take_back: TakeBack,
        invocation: &str,
    ) -> Transaction {
        let ExpectedFiles { read, reload, judged } = files;
        let marker = release::hex(&self.facts.data.identity.marker());
        Transaction {
            name,
            unit: self.facts.unit.clone(),
            invocation: invocation.to_owned(),
            swaps,
            read,
            reload,
            judged,
            foreign: VARIABLES,
            identity: Some((self.facts.data.wal_dir.clone(), marker)),
            serve: serve(&self.facts),
            take_back,
            // 2.3 refuses data in which 3.0 has made its database (etcd v2.3.8 etcdserver/server.go, read 2026-11-24; seen in the lab).
            no_return: (self.way_back == WayBack::UntilFirstStart).then(|| self.facts.data.dir.join("member/snap/db")),
            stop: self.stop,
            start: self.start,
            back: self.back,
            soak: SOAK,
            leave: None,
        }
    }

    /// Returns whether the host may revert the swap by itself. While another member still runs the old minor version the cluster version cannot rise,
    /// so it may. For the last member the host must ask the others first: 2.0 and 2.1 silently start in a cluster that has been upgraded past them. A
    /// member that is alone has no other to ask.
    fn take_back(&self) -> TakeBack {
        match self.way_back {
            WayBack::Always => return TakeBack::Open,
            WayBack::Never => return TakeBack::Closed,
            WayBack::WhileMixed | WayBack::UntilFirstStart => {}
        }
        if self.is_alone() {
            return alone(&self.from);
        }
        let others = self.seen.hosts.iter().filter(|(host, _)| host.as_str() != self.host());
        let old = |told: &Result<etcd_rules::MemberView, String>| {
            told.as_ref()
                .is_ok_and(|m| (m.version.server.major, m.version.server.minor) < (self.to.major, self.to.minor))
        };
        if others.clone().any(|(_, told)| old(told)) {
            return TakeBack::Open;
        }
        let closed = format!("\"etcdcluster\":\"{}.{}", self.to.major, self.to.minor);
        let peers = self.facts_of_others().map(|facts| (advertised(facts), closed.clone()));
        TakeBack::Ask(peers.collect())
    }

    /// Whether the cluster has no other member: no member is stopped before every member is known to be a host of the play.
    pub(super) fn is_alone(&self) -> bool {
        self.survey.facts.keys().all(|host| host.as_str() == self.host())
    }

    pub(super) fn facts_of_others(&self) -> impl Iterator<Item = &Facts> {
        self.survey
            .facts
            .iter()
            .filter(|(host, _)| host.as_str() != self.host())
            .filter_map(|(_, facts)| facts.as_ref().ok())
    }
}

/// The rollback of the only member: a program that never served has not raised the cluster version. Once one has served, the old binary must itself
/// refuse to start.
fn alone(old: &Version) -> TakeBack {
    if etcd_rules::refuses_risen(old) { TakeBack::Open } else { TakeBack::Closed }
}

/// How the host itself checks that its member serves.
fn serve(facts: &Facts) -> Serve {
    let path = (!facts.client.secure()).then(|| "/version".to_owned());
    let name = facts.flags.host_name().unwrap_or_else(|| facts.client.address.clone());
    Serve { address: facts.client.address.clone(), port: facts.client.port, name, path }
}

/// Returns the address at which another host reaches a member's HTTP.
fn advertised(facts: &Facts) -> Serve {
    let urls = facts.flags.http_urls_from_afar();
    let plain = urls.iter().find_map(|url| url.strip_prefix("http://"));
    let authority = plain.and_then(|rest| rest.split('/').next()).and_then(|a| a.rsplit_once(':'));
    match authority.and_then(|(address, port)| Some((address, port.parse().ok()?))) {
        Some((address, port)) => {
            let address = address.trim_matches(['[', ']']).to_owned();
            let name = facts.flags.host_name().unwrap_or_else(|| address.clone());
            Serve { address, port, name, path: Some("/version".to_owned()) }
        }
        // This member cannot be queried without TLS; a member that cannot be queried counts as "the rollback is closed".
        None => {
            let address = "127.0.0.1".to_owned();
            let name = "nobody".to_owned();
            Serve { address, port: 1, name, path: Some("/version".to_owned()) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_member_is_rolled_back_only_if_its_old_binary_checks_the_data() {
        for (old, open) in [("2.0.5", false), ("2.1.1", false), ("2.2.5", true), ("2.3.8", true), ("3.5.35", true)] {
            let way = alone(&old.parse().unwrap());
            assert_eq!(matches!(way, TakeBack::Open), open, "{old}");
            assert_eq!(matches!(way, TakeBack::Closed), !open, "{old}");
        }
    }
}
