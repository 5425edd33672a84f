//! Finds the members of a cluster, and asks all of them.

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::StreamExt as _;
use parking_lot::Mutex;

use super::Described;
use super::description::Description;
use super::member::{Member, Seen};
use crate::events::Fault;
use crate::modules::guard::carriers::Carriers;
use crate::modules::guard::{OnHost, Wish, fits_one};
use crate::modules::{Failure, Fleet};
use crate::remote::Probe;
use crate::transport::BoxFuture;

/// How many members are asked at the same time.
const WIDTH: usize = 50;

/// The units of members on each host, by guard and host; each host is searched once a run.
type Units = Mutex<HashMap<(String, String), Vec<String>>>;

/// The members of one cluster, and what is described for them.
pub(super) struct Looked {
    pub(super) members: Vec<Seen>,
    pub(super) of: Arc<Description>,
}

impl Described {
    pub(super) fn member<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str) -> Result<Member<'a>, Failure> {
        let of = self.hosts.get(host).ok_or_else(|| {
            let text = format!("{host}: `quorate_guards` does not name the guard {} for this host", self.name);
            Failure::new(Fault::Input, text)
        })?;
        Ok(Member { fleet, host, of })
    }

    /// Returns the hosts of a host's cluster.
    pub(super) fn hosts_of(&self, fleet: &dyn Fleet, host: &str) -> Result<Vec<&str>, Failure> {
        let cluster = self.member(fleet, host)?.cluster()?;
        let mut hosts = Vec::new();
        for host in self.hosts.keys() {
            if self.member(fleet, host)?.cluster()? == cluster {
                hosts.push(host.as_str());
            }
        }
        Ok(hosts)
    }

    /// Returns the units of members on the host.
    pub(super) async fn units(&self, fleet: &dyn Fleet, probe: &Probe, host: &str) -> Result<Vec<String>, Failure> {
        let (kept, key) = (fleet.kept().of::<Units>(), (self.name.clone(), host.to_owned()));
        if let Some(units) = kept.lock().get(&key) {
            return Ok(units.clone());
        }
        let (found, apart) = probe.members(&self.member(fleet, host)?.units()?, &[]).await?;
        Carriers::note(fleet, &apart.carriers);
        let units: Vec<String> = found.units.into_iter().map(|(unit, _)| unit).collect();
        kept.lock().insert(key, units.clone());
        Ok(units)
    }

    /// Whether the host has a member, or has not been searched.
    pub(super) fn may_have_member(&self, fleet: &dyn Fleet, host: &str) -> bool {
        let key = (self.name.clone(), host.to_owned());
        fleet.kept().of::<Units>().lock().get(&key).is_none_or(|units| !units.is_empty())
    }

    /// Says that none of the hosts that were searched has a member, if so: the unit may be misspelt, or not be installed yet.
    pub(super) fn without_members(&self, fleet: &dyn Fleet) -> Option<String> {
        let kept = fleet.kept().of::<Units>();
        let kept = kept.lock();
        let mut searched = kept.iter().filter(|((guard, _), _)| *guard == self.name).peekable();
        let ((_, host), _) = searched.peek()?;
        let units = self.member(fleet, host).and_then(|member| member.units()).unwrap_or_default();
        let none = searched.all(|(_, found)| found.is_empty());
        none.then(|| {
            format!(
                "the guard {} guards nothing here: none of these hosts has the unit {}",
                self.name,
                units.join(" or ")
            )
        })
    }

    /// Asks the members on a host. A host that does not answer counts as one with a member.
    pub(super) async fn look_at(&self, fleet: &dyn Fleet, host: &str, known: &[OnHost]) -> Result<Vec<Seen>, Failure> {
        let member = self.member(fleet, host)?;
        let found = async { self.units(fleet, &fleet.probe(host).await?, host).await };
        let mut units = match found.await {
            Ok(units) => units,
            Err(failure) if failure.fault == Fault::Input => return Err(failure),
            Err(failure) => {
                let unit = member.units()?.into_iter().next().unwrap_or_default();
                return Ok(vec![Seen::lost(host, &unit, failure)]);
            }
        };
        // The run itself may have installed some.
        let later = known.iter().filter(|on| on.host == host).flat_map(|on| &on.units);
        let names = member.units()?;
        for unit in later.filter(|unit| fits_one(&names, unit)) {
            if !units.contains(unit) {
                units.push(unit.clone());
            }
        }
        let mut seen = Vec::new();
        for unit in units {
            seen.push(member.look(&unit).await?);
        }
        Ok(seen)
    }

    /// Asks all members of a host's cluster.
    pub(super) async fn look(&self, fleet: &dyn Fleet, host: &str, known: &[OnHost]) -> Result<Looked, Failure> {
        let of = Arc::clone(self.member(fleet, host)?.of);
        let hosts = self.hosts_of(fleet, host)?;
        let each: Vec<BoxFuture<'_, _>> =
            hosts.into_iter().map(|host| Box::pin(self.look_at(fleet, host, known)) as BoxFuture<'_, _>).collect();
        let answers: Vec<Result<Vec<Seen>, Failure>> = futures_util::stream::iter(each).buffered(WIDTH).collect().await;
        let members: Vec<Vec<Seen>> = answers.into_iter().collect::<Result<_, _>>()?;
        Ok(Looked { members: members.into_iter().flatten().collect(), of })
    }

    /// Returns the members of each cluster whose hosts are wanted, asked now.
    pub(super) async fn clusters(
        &self,
        wish: &Wish<'_>,
        is_wanted: impl Fn(&[&str]) -> bool,
    ) -> Vec<(String, Result<Looked, Failure>)> {
        let (mut clusters, mut left): (Vec<(String, _)>, Vec<&str>) =
            (Vec::new(), self.hosts.keys().map(String::as_str).collect());
        while let Some(host) = left.first().copied() {
            let hosts = self.hosts_of(wish.fleet, host).unwrap_or_else(|_| vec![host]);
            left.retain(|host| !hosts.contains(host));
            if !is_wanted(&hosts) {
                continue;
            }
            let named = self.member(wish.fleet, host).ok().filter(|member| member.of.cluster.is_some());
            let name = named.and_then(|member| member.cluster().ok());
            let name = name.map_or_else(|| self.name.clone(), |cluster| format!("{} {cluster}", self.name));
            clusters.push((name, self.look(wish.fleet, host, wish.known).await));
        }
        clusters
    }
}
