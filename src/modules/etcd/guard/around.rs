//! Finds the cluster around a member: the members on known hosts, and the others in their member list.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use serde_json::Value;

use crate::etcd::cluster::survey::Survey;
use crate::etcd::host::facts::{Facts, is_not_asked};
use crate::etcd_rules::{self, MemberEntry};
use crate::events::Fault;
use crate::guards::guard::PermissionRequest;
use crate::{Failure, Fleet};

use super::shared_lock;

/// A cluster as seen by one of its members.
pub(super) struct Around {
    pub(super) survey: Survey,
    /// The members of the cluster.
    pub(super) entries: Vec<MemberEntry>,
    /// The members that were queried through their own hosts.
    pub(super) seen: BTreeSet<u64>,
    pub(super) id: u64,
}

/// What the known hosts say about their members.
pub(super) struct OfHosts<'w> {
    facts: Vec<(&'w str, Result<Facts, Failure>)>,
    fleet: &'w dyn Fleet,
}

impl<'w> OfHosts<'w> {
    pub(super) async fn gather(request: &PermissionRequest<'w>) -> Self {
        let units =
            request.known.iter().flat_map(|on| on.units.iter().map(move |unit| (on.host.as_str(), unit.as_str())));
        let each = units.map(|(host, unit)| async move {
            let facts = async { Facts::of_unit(request.fleet, &request.fleet.probe(host).await?, unit).await };
            (host, facts.await)
        });
        Self { facts: join_all(each).await, fleet: request.fleet }
    }

    /// Returns the survey of the cluster of a broken member, which may be unable to say which cluster that is.
    pub(super) async fn survey_to_mend(&self, host: &str) -> Survey {
        match Around::among(self, host).await {
            Ok(around) if !around.entries.is_empty() => around.survey,
            Ok(around) => self.survey_of_hosts(Some(around.id)),
            Err(_) => self.survey_that_lists(host).await.unwrap_or_else(|| self.survey_of_hosts(None)),
        }
    }

    /// Returns the survey of the other members of the cluster whose member list names this host.
    async fn survey_that_lists(&self, host: &str) -> Option<Survey> {
        let running =
            self.facts.iter().filter_map(|(other, facts)| Some((facts.as_ref().ok()?.data.identity.cluster, *other)));
        let one_of_each: BTreeMap<u64, &str> = running.collect();
        for other in one_of_each.into_values() {
            let Ok(around) = Around::among(self, other).await else { continue };
            if let Some(entry) = around.entries.iter().find(|entry| is_on(self.fleet, host, entry)) {
                return Some(around.survey.without_stranger(&name_of(entry)));
            }
        }
        None
    }

    /// Returns the survey of all known hosts, except those whose members are known to belong to another cluster than this one.
    fn survey_of_hosts(&self, cluster: Option<u64>) -> Survey {
        let hosts = self.facts.iter().filter(|(_, facts)| match (facts, cluster) {
            (Ok(facts), Some(cluster)) => facts.data.identity.cluster == cluster,
            _ => true,
        });
        Survey::around(hosts.map(|(host, facts)| ((*host).to_owned(), facts.clone())).collect(), Vec::new())
    }

    /// Returns the host of a member that is not running, with its failure: that says more than a connection from another host.
    fn stopped_host(&self, entry: &MemberEntry, running: &BTreeMap<String, Facts>) -> Option<(String, Failure)> {
        let mut on_host =
            self.facts.iter().filter(|(host, _)| !running.contains_key(*host) && is_on(self.fleet, host, entry));
        let (host, only) = on_host.next().filter(|_| on_host.next().is_none())?;
        let failure =
            only.as_ref().err().filter(|failure| failure.fault == Fault::Refused && !is_not_asked(failure))?;
        Some(((*host).to_owned(), failure.clone()))
    }
}

impl Around {
    /// Returns the cluster of the member on this host.
    pub(super) async fn of(request: &PermissionRequest<'_>, host: &str) -> Result<Self, Failure> {
        Self::among(&OfHosts::gather(request).await, host).await
    }

    /// Returns the cluster of the member on this host, according to what the hosts have said already.
    pub(super) async fn among(all: &OfHosts<'_>, host: &str) -> Result<Self, Failure> {
        let mut own = all.facts.iter().filter(|(name, _)| *name == host).map(|(_, facts)| facts);
        let id = match own.clone().find_map(|facts| facts.as_ref().ok()) {
            Some(facts) => facts.data.identity.cluster,
            None => {
                let why = own.find_map(|facts| facts.as_ref().err().cloned());
                return Err(why.unwrap_or_else(|| Failure::on(Fault::Failed, host, "no member was found")));
            }
        };
        let of_cluster = all.facts.iter().filter_map(|(host, facts)| Some(((*host).to_owned(), facts.clone().ok()?)));
        let facts: BTreeMap<String, Facts> =
            of_cluster.filter(|(_, facts)| facts.data.identity.cluster == id).collect();
        let seen: BTreeSet<u64> = facts.values().map(|facts| facts.data.identity.member).collect();
        let mut entries = Vec::new();
        let mut strangers = Vec::new();
        let mut stopped = Vec::new();
        let order = facts.get(host).into_iter().chain(facts.iter().filter(|(name, _)| *name != host).map(|(_, f)| f));
        for asked in order {
            let Ok(view) = asked.view().await else { continue };
            let others = view.members.iter().filter(|entry| !seen.contains(&entry.id));
            for entry in others {
                let client = asked.client.of_peer(&entry.client_urls);
                let host = all.stopped_host(entry, &facts);
                strangers.push((host.as_ref().map_or_else(|| name_of(entry), |(host, _)| host.clone()), client));
                stopped.extend(host);
            }
            entries = view.members;
            break;
        }
        let facts = facts.into_iter().map(|(host, facts)| (host, Ok(facts))).collect();
        Ok(Self { survey: Survey::around(facts, strangers).with_stopped(stopped), entries, seen, id })
    }

    /// Takes the lock in the cluster if the inventory lacks some of its members. Returns the reason to refuse a stop if that is not possible.
    pub(super) async fn lock(&self, request: &PermissionRequest<'_>) -> Result<Option<String>, Failure> {
        let inventory = request.fleet.inventory();
        let is_known = |entry: &&MemberEntry| {
            self.seen.contains(&entry.id) || inventory.iter().any(|host| is_on(request.fleet, host, entry))
        };
        let missing: Vec<String> = self.entries.iter().filter(|entry| !is_known(entry)).map(name_of).collect();
        if missing.is_empty() {
            return Ok(None);
        }
        let clients = self.survey.facts.values().flatten().map(|facts| facts.client.clone()).collect();
        shared_lock::take(request, self.id, clients, &missing).await
    }

    pub(super) fn voters(&self) -> usize {
        self.entries.iter().filter(|entry| !entry.learner).count()
    }
}

fn name_of(entry: &MemberEntry) -> String {
    if entry.name.is_empty() { format!("{:x}", entry.id) } else { entry.name.clone() }
}

/// Whether a member runs on this inventory host, judged by its name or an address.
pub(super) fn is_on(fleet: &dyn Fleet, host: &str, entry: &MemberEntry) -> bool {
    let address = fleet.var(host, "ansible_host");
    let names = [Some(host), address.as_ref().and_then(Value::as_str)];
    let urls = entry.peer_urls.iter().chain(&entry.client_urls);
    let mut of_member = urls.filter_map(|url| etcd_rules::host_of(url)).chain([entry.name.as_str()]);
    of_member.any(|name| !name.is_empty() && names.contains(&Some(name)))
}
