//! Finds the members of a cluster, and asks all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::StreamExt as _;

use crate::contract::arguments::boolean;
use crate::events::Fault;
use crate::guards::guard::OnHost;
use crate::transport::BoxFuture;
use crate::{Failure, Fleet};

use super::description::Description;
use super::judge;
use super::member::Member;
use super::seen::{Seat, Seen};

/// How many members are asked at the same time.
const WIDTH: usize = 50;

/// A guard that the inventory describes.
#[derive(Debug)]
pub(crate) struct Described {
    pub(super) name: String,
    /// The hosts for which it is described.
    pub(super) hosts: BTreeMap<String, Arc<Description>>,
}

/// A seat, and the failure if its host could not be searched.
pub(super) type Placed = (Seat, Option<Failure>);

/// Whether one of these members belongs to a cluster, or may.
pub(super) fn has(cluster: &[Placed], on: &OnHost) -> bool {
    cluster.iter().any(|(seat, lost)| seat.is_among(on) || (lost.is_some() && seat.host == on.host))
}

async fn side_by_side<T>(each: Vec<BoxFuture<'_, T>>) -> Vec<T> {
    futures_util::stream::iter(each).buffered(WIDTH).collect().await
}

impl Described {
    pub(super) fn member<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str) -> Result<Member<'a>, Failure> {
        let of = self.hosts.get(host).ok_or_else(|| {
            let what = format!("`quorate_guards` does not name the guard {} for this host", self.name);
            Failure::on(Fault::Input, host, what)
        })?;
        Ok(Member { fleet, host, unit: "", of })
    }

    pub(super) fn member_of<'a>(&'a self, fleet: &'a dyn Fleet, seen: &'a Seen) -> Result<Member<'a>, Failure> {
        Ok(self.member(fleet, &seen.seat.host)?.in_unit(&seen.unit))
    }

    /// Returns the hosts that may share a cluster with this one, as far as the inventory shows.
    pub(super) fn hosts_of(&self, fleet: &dyn Fleet, host: &str) -> Result<Vec<&str>, Failure> {
        let cluster = self.member(fleet, host)?.cluster()?;
        let mut hosts = Vec::new();
        for host in self.hosts.keys() {
            let other = self.member(fleet, host)?.cluster()?;
            if other == cluster || other.is_none() || cluster.is_none() {
                hosts.push(host.as_str());
            }
        }
        Ok(hosts)
    }

    /// Says that none of the hosts that were searched has a member, if so: the unit may be misspelt, or not be installed yet.
    pub(super) fn without_members(&self, fleet: &dyn Fleet) -> Option<String> {
        let members = self.hosts.keys().filter_map(|host| self.member(fleet, host).ok());
        let mut searched = members.filter_map(|member| Some((member, member.found()?))).peekable();
        let name = &self.name;
        let units = searched.peek()?.0.units().unwrap_or_default().concat().join(" or ");
        searched.all(|(_, found)| found.is_empty()).then(|| {
            format!("the guard {name} guards nothing here: none of these hosts has the unit {units}; if it has another name, set the guard's `unit` (instances are `NAME@*.service`)")
        })
    }

    /// Returns the seats on one host.
    pub(super) async fn seats_on(&self, fleet: &dyn Fleet, host: &str, known: &[OnHost]) -> Result<Vec<Seat>, Failure> {
        let member = self.member(fleet, host)?;
        let all = member.search(None, known).await?;
        let is_shared = all.len() > 1;
        let seat = |units| {
            let seat = Seat { host: host.to_owned(), units, cluster: String::new(), is_shared };
            Ok(Seat { cluster: member.in_unit(seat.first_unit()).cluster()?.unwrap_or_default(), ..seat })
        };
        all.into_iter().map(seat).collect()
    }

    /// Returns the seats on these hosts, by cluster. A host that cannot be searched has one in each cluster.
    pub(super) async fn seats(
        &self,
        fleet: &dyn Fleet,
        hosts: &[&str],
        known: &[OnHost],
    ) -> Result<Vec<Vec<Placed>>, Failure> {
        let each: Vec<BoxFuture<'_, Result<Vec<Seat>, Failure>>> =
            hosts.iter().map(|host| Box::pin(self.seats_on(fleet, host, known)) as BoxFuture<'_, _>).collect();
        let mut seats = Vec::new();
        let mut lost = Vec::new();
        for (host, found) in hosts.iter().zip(side_by_side(each).await) {
            match found {
                Ok(found) => seats.extend(found),
                Err(failure) if failure.fault == Fault::Input => return Err(failure),
                Err(failure) => lost.push((self.member(fleet, host)?, failure)),
            }
        }
        let splits = |seat: &&Seat| seat.is_shared && self.hosts.get(&seat.host).is_some_and(|of| of.cluster_per_unit);
        let split: BTreeSet<String> = seats.iter().filter(splits).map(|seat| seat.cluster.clone()).collect();
        let mut clusters: BTreeMap<String, Vec<Placed>> = BTreeMap::new();
        for mut seat in seats {
            if split.contains(&seat.cluster) {
                let unit = seat.first_unit().trim_end_matches(".service");
                seat.cluster = format!("{} {}", seat.cluster, unit.rsplit('@').next().unwrap_or(unit));
            }
            clusters.entry(seat.cluster.clone()).or_default().push((seat, None));
        }
        for (member, failure) in lost {
            if clusters.is_empty() {
                clusters.insert(member.cluster()?.unwrap_or_default(), Vec::new());
            }
            let units = member.found().unwrap_or(member.units()?.concat());
            for (cluster, all) in &mut clusters {
                let seat = Seat {
                    host: member.host.to_owned(),
                    units: units.clone(),
                    cluster: cluster.clone(),
                    is_shared: false,
                };
                all.push((seat, Some(failure.clone())));
                all.sort_by(|(a, _), (b, _)| a.host.cmp(&b.host));
            }
        }
        Ok(clusters.into_values().collect())
    }

    /// Returns the seats of the clusters to which these members belong.
    pub(super) async fn seats_around(
        &self,
        fleet: &dyn Fleet,
        on: &OnHost,
        known: &[OnHost],
    ) -> Result<Vec<Vec<Placed>>, Failure> {
        let mut clusters = self.seats(fleet, &self.hosts_of(fleet, &on.host)?, known).await?;
        clusters.retain(|seats| has(seats, on));
        Ok(clusters)
    }

    /// Asks the members on a host.
    pub(super) async fn look_at(&self, fleet: &dyn Fleet, host: &str) -> Result<Vec<Seen>, Failure> {
        Ok(self.ask_all(fleet, &self.seats(fleet, &[host], &[]).await?).await?.concat())
    }

    /// Asks all members of the clusters to which these members belong.
    pub(super) async fn look(
        &self,
        fleet: &dyn Fleet,
        on: &OnHost,
        known: &[OnHost],
    ) -> Result<Vec<Vec<Seen>>, Failure> {
        self.ask_all(fleet, &self.seats_around(fleet, on, known).await?).await
    }

    pub(super) async fn ask_all(&self, fleet: &dyn Fleet, clusters: &[Vec<Placed>]) -> Result<Vec<Vec<Seen>>, Failure> {
        let mut each: Vec<BoxFuture<'_, Seen>> = Vec::new();
        for (seat, lost) in clusters.iter().flatten() {
            let member = self.member(fleet, &seat.host)?;
            each.push(Box::pin(async move {
                match lost {
                    Some(failure) => Seen::lost(seat, failure.clone()),
                    None => member.look(seat).await,
                }
            }));
        }
        let may_rejoin =
            |seen: &Seen| fleet.var(&seen.seat.host, judge::REJOIN).as_ref().and_then(boolean) == Some(true);
        let mut all = side_by_side(each).await.into_iter();
        Ok(clusters.iter().map(|seats| judge::compared(all.by_ref().take(seats.len()).collect(), may_rejoin)).collect())
    }

    /// Returns the name and the members of each cluster whose hosts are wanted, asked now.
    pub(super) async fn look_at_all(
        &self,
        fleet: &dyn Fleet,
        known: &[OnHost],
        is_wanted: impl Fn(&[&str]) -> bool,
    ) -> Vec<(String, Result<Vec<Seen>, Failure>)> {
        let mut found = Vec::new();
        let mut left = self.hosts.iter().collect::<Vec<_>>();
        while let Some((host, of)) = left.first().copied() {
            let hosts = self.hosts_of(fleet, host).unwrap_or_else(|_| vec![host]);
            left.retain(|(host, _)| !hosts.contains(&host.as_str()));
            if !is_wanted(&hosts) {
                continue;
            }
            let named = |members: Vec<Seen>| {
                let cluster = members.first().map_or("", |seen| &seen.seat.cluster);
                let cluster = cluster.strip_prefix(&of.place.to_string()).unwrap_or(cluster).trim_start();
                let cluster = if of.cluster.is_none() && cluster == self.name { "" } else { cluster };
                (format!("{} {cluster}", self.name).trim_end().to_owned(), Ok(members))
            };
            match async { self.ask_all(fleet, &self.seats(fleet, &hosts, known).await?).await }.await {
                Ok(clusters) if clusters.is_empty() => found.push(named(Vec::new())),
                Ok(clusters) => found.extend(clusters.into_iter().map(named)),
                Err(failure) => found.push((self.name.clone(), Err(failure))),
            }
        }
        found
    }
}
