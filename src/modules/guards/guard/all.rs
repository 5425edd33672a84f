//! All guards of a run: those that are built in, and those that the inventory describes.

use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::FutureExt as _;
use futures_util::future::join_all;

use crate::events::{Fault, Margin, Verdict};
use crate::guards::described::{self, Described, InUnit};
use crate::inventory::{Node, Problem};
use crate::remote::{GateRule, Probe};
use crate::transport::BoxFuture;
use crate::{Failure, Fleet};

use super::carriers::Carriers;
use super::{After, AnyTask, Choice, Cluster, Condition, Guard, Guards, OnHost, PermissionRequest, Signs, fits_one};

/// For how long the permission of one guard holds while another one is asked.
const FRESH: Duration = Duration::from_secs(3);
/// How often several guards are asked until all of them agree within that time.
const ATTEMPTS: usize = 5;

/// A guard, whoever owns it.
#[derive(Clone)]
enum One {
    BuiltIn(&'static dyn Guard),
    Own(Arc<Described>),
}

impl Deref for One {
    type Target = dyn Guard;

    fn deref(&self) -> &Self::Target {
        match self {
            Self::BuiltIn(guard) => *guard,
            Self::Own(guard) => guard.as_ref(),
        }
    }
}

/// The guards of a run, by name. As a guard for tasks of any kind, it asks for each member the one that knows its system.
#[derive(Clone, Default)]
pub struct AllGuards(Vec<(String, One)>);

impl std::fmt::Debug for AllGuards {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

impl AllGuards {
    /// Returns the built-in guards and those that `quorate_guards` describes, given its value for each host; and what is wrong with these values.
    pub fn of<'n>(built_in: Guards, values: impl Iterator<Item = (&'n str, &'n Node)>) -> (Self, Vec<Problem>) {
        let known: Vec<&str> = built_in.names().collect();
        let (described, problems) = described::guards(values, &known);
        let own = described.into_iter().map(|(name, guard)| (name, One::Own(guard)));
        let built_in = built_in.0.iter().map(|(name, guard)| ((*name).to_owned(), One::BuiltIn(*guard)));
        (Self(built_in.chain(own).collect()), problems)
    }

    /// Finds a guard by name.
    #[must_use]
    pub fn find(&self, name: &str) -> Option<&dyn Guard> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, guard)| &**guard)
    }

    /// The names of all guards.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }

    /// Returns the guard for tasks of any kind, if there is one, and the name of its lock.
    #[must_use]
    pub fn for_any_task(&self) -> Option<(&dyn AnyTask, Option<&'static str>)> {
        let lock = self.0.iter().filter(|(_, guard)| guard.any_task().is_some()).find_map(|(_, guard)| guard.lock());
        let mut any = self.any();
        match (any.next(), any.next()) {
            (None, _) => None,
            (Some((_, only)), None) => Some((only, lock)),
            _ => Some((self, lock)),
        }
    }

    fn any(&self) -> impl Iterator<Item = (&str, &dyn AnyTask)> {
        self.0.iter().filter_map(|(name, guard)| Some((name.as_str(), guard.any_task()?)))
    }

    /// Returns the names of units in the descriptions for a host.
    pub(super) fn described_units(&self, fleet: &dyn Fleet, host: &str) -> Vec<String> {
        self.described().flat_map(|(_, guard)| guard.signs(fleet, host).units).collect()
    }

    fn described(&self) -> impl Iterator<Item = (&str, &Described)> {
        self.0.iter().filter_map(|(name, guard)| match guard {
            One::Own(guard) => Some((name.as_str(), guard.as_ref())),
            One::BuiltIn(_) => None,
        })
    }

    /// Finds out whether a description means one of these units by another of its names.
    pub(super) async fn learn_names(&self, fleet: &dyn Fleet, probe: &Probe, on: &OnHost) -> Result<(), Failure> {
        let signs = self.signs(fleet, &on.host);
        if on.units.iter().all(|unit| signs.fit(unit, None)) {
            return Ok(());
        }
        for (_, guard) in self.described().collect::<Vec<_>>() {
            Box::pin(guard.learn_names(fleet, probe, on)).await?;
        }
        Ok(())
    }

    /// Returns the members that are in these units, each with the name of its guard.
    pub(crate) async fn members_in(
        &self,
        fleet: &dyn Fleet,
        on: &OnHost,
        by_health: bool,
    ) -> Result<Vec<(&str, InUnit)>, Failure> {
        let mut found = Vec::new();
        for (name, _, on) in self.by_guard(fleet, on) {
            let described = self.described().find(|(other, _)| *other == name && on.units.len() > 1);
            let members = match described {
                Some((_, guard)) => Box::pin(guard.members_in(fleet, &on, by_health)).await?,
                None => on
                    .units
                    .into_iter()
                    .map(|unit| InUnit { next: unit.clone(), all: vec![unit.clone()], unit })
                    .collect(),
            };
            found.extend(members.into_iter().map(|member| (name, member)));
        }
        Ok(found)
    }

    /// Refuses to start a unit whose member runs in another one, unless that one is stopped too.
    #[doc(hidden)]
    pub async fn check_starts(
        &self,
        fleet: &dyn Fleet,
        on: &OnHost,
        started: &[String],
        stopped: &[String],
    ) -> Result<(), Failure> {
        if on.units.len() < 2 || !on.units.iter().any(|unit| started.contains(unit)) {
            return Ok(());
        }
        for (_, InUnit { unit, all, .. }) in self.members_in(fleet, on, false).await? {
            let Some(second) = all.iter().find(|other| **other != unit && started.contains(other)) else { continue };
            let host = &on.host;
            let state = fleet.probe(&on.host).await?.unit(&unit).await?;
            if state.is_up() && !stopped.contains(&unit) && !state.get("Names").split(' ').any(|name| name == second) {
                let what = format!("the member runs in {unit}, so {second} would start it a second time");
                let next = format!("stop {unit} first, or use `quorate run restart --limit {host}`");
                return Err(Failure::on(Fault::Failed, host, what).with_next(next));
            }
        }
        Ok(())
    }

    /// Returns the members of a host with the guard and its name, for each guard that has one of them. A unit belongs to the first guard that knows it by
    /// name, or else to one that knows members by their programs. A built-in guard cannot ask a member in a container, so there a description comes first.
    pub fn by_guard<'a>(&'a self, fleet: &dyn Fleet, on: &OnHost) -> Vec<(&'a str, &'a dyn AnyTask, OnHost)> {
        let all: Vec<(&str, &dyn AnyTask, Signs)> =
            self.any().map(|(name, guard)| (name, guard, guard.signs(fleet, &on.host))).collect();
        let mut parts: Vec<(&str, &dyn AnyTask, OnHost)> = Vec::new();
        for unit in &on.units {
            let mut by_name = all.iter().filter(|(_, _, signs)| fits_one(&signs.units, unit));
            let by_name = if Carriers::has(fleet, unit) { by_name.next_back() } else { by_name.next() };
            let Some((name, guard, _)) =
                by_name.or_else(|| all.iter().find(|(_, _, signs)| !signs.programs.is_empty()))
            else {
                continue;
            };
            match parts.iter_mut().find(|(known, ..)| known == name) {
                Some((_, _, on)) => on.units.push(unit.clone()),
                None => parts.push((name, *guard, OnHost { host: on.host.clone(), units: vec![unit.clone()] })),
            }
        }
        parts
    }

    /// Returns the members of these hosts for which one guard is responsible.
    fn of_guard(&self, fleet: &dyn Fleet, all: &[OnHost], guard: &str) -> Vec<OnHost> {
        let parts = all.iter().flat_map(|on| self.by_guard(fleet, on));
        parts.filter(|(name, ..)| *name == guard).map(|(.., on)| on).collect()
    }

    async fn next(&self, request: &PermissionRequest<'_>) -> Result<Choice, Failure> {
        let Some(first) = request.waiting.first() else {
            return Err(Failure::new(Fault::Bug, "the guard was called without a host"));
        };
        let Some((name, guard, _)) = self.by_guard(request.fleet, first).into_iter().next() else {
            return Err(Failure::on(Fault::Bug, &first.host, "no guard knows the members on this host"));
        };
        let known = self.of_guard(request.fleet, request.known, name);
        let waiting = self.of_guard(request.fleet, request.waiting, name);
        let mut choice = guard.next_to_stop(PermissionRequest { waiting: &waiting, known: &known, ..*request }).await?;
        if !choice.verdict.may {
            choice.verdict.reason = format!("{name}: {}", choice.verdict.reason);
        }
        let chosen = request.waiting.iter().find(|on| on.host == choice.host);
        let mut parts = chosen.map(|on| self.by_guard(request.fleet, on)).unwrap_or_default();
        if !choice.verdict.may || parts.len() < 2 {
            return Ok(choice);
        }
        // A host with members of several systems needs the permission of each, all at about the same time.
        for _ in 0..ATTEMPTS {
            let mut took = Vec::new();
            let mut reasons = Vec::new();
            let mut margins = Vec::new();
            for (asked, (name, guard, on)) in parts.iter().enumerate() {
                let known = self.of_guard(request.fleet, request.known, name);
                let one = PermissionRequest { waiting: std::slice::from_ref(on), known: &known, ..*request };
                let started = Instant::now();
                let answer = guard.next_to_stop(one).await;
                took.push(started.elapsed());
                if !answer.as_ref().is_ok_and(|choice| choice.verdict.may) {
                    // The guard that chose the member, and those before this one, may have prepared it for the stop.
                    let others = parts.iter().enumerate().filter(|(other, _)| *other != asked);
                    for (_, (name, guard, on)) in others {
                        let known = self.of_guard(request.fleet, request.known, name);
                        let _ = guard
                            .call_off(PermissionRequest {
                                waiting: std::slice::from_ref(on),
                                known: &known,
                                ..*request
                            })
                            .await;
                    }
                }
                let answer = answer?;
                if !answer.verdict.may {
                    let reason = format!("{name}: {}", answer.verdict.reason);
                    return Ok(Choice { verdict: Verdict { may: false, reason, ..Verdict::default() }, ..answer });
                }
                margins.push(answer.verdict.margin());
                reasons.push(format!("{name}: {}", answer.verdict.reason));
            }
            if took.iter().skip(1).sum::<Duration>() < FRESH {
                return Ok(Choice {
                    verdict: Verdict::permission(reasons.join("; "), Margin::narrowest(margins)),
                    ..choice
                });
            }
            // No permission grows old while the first guard is asked, so that is the place for the slowest.
            parts.swap(0, took.iter().enumerate().max_by_key(|(_, took)| **took).map_or(0, |(at, _)| at));
        }
        let names: Vec<&str> = parts.iter().map(|(name, ..)| *name).collect();
        let reason = format!("the guards {} take too long to agree", names.join(" and "));
        if let Some(on) = chosen {
            let _ = self.call_off(PermissionRequest { waiting: std::slice::from_ref(on), ..*request }).await;
        }
        Ok(Choice { verdict: Verdict { may: false, reason, ..Verdict::default() }, ..choice })
    }
}

impl AnyTask for AllGuards {
    fn signs(&self, fleet: &dyn Fleet, host: &str) -> Signs {
        let mut all = Signs::default();
        for signs in self.any().map(|(_, guard)| guard.signs(fleet, host)) {
            all.units.extend(signs.units);
            all.programs.extend(signs.programs);
        }
        all
    }

    fn cluster<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Vec<String>, Failure>> {
        Box::pin(async move {
            let Some(first) = request.waiting.first() else { return Ok(Vec::new()) };
            let mut hosts: Vec<String> = Vec::new();
            for (name, guard, on) in self.by_guard(request.fleet, first) {
                let known = self.of_guard(request.fleet, request.known, name);
                let more = guard
                    .cluster(PermissionRequest { waiting: std::slice::from_ref(&on), known: &known, ..request })
                    .await?;
                hosts.extend(more.into_iter().filter(|host| !hosts.contains(host)).collect::<Vec<_>>());
            }
            Ok(hosts)
        })
    }

    fn next_to_stop<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move { self.next(&request).await })
    }

    fn call_off<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let Some(first) = request.waiting.first() else { return Ok(()) };
            let mut end = Ok(());
            for (name, guard, on) in self.by_guard(request.fleet, first) {
                let known = self.of_guard(request.fleet, request.known, name);
                let one = PermissionRequest { waiting: std::slice::from_ref(&on), known: &known, ..request };
                end = end.and(guard.call_off(one).await);
            }
            end
        })
    }

    fn back<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<After, Failure>> {
        Box::pin(async move {
            let Some(first) = request.waiting.first() else { return Ok(After::Back) };
            for (name, guard, on) in self.by_guard(request.fleet, first) {
                let known = self.of_guard(request.fleet, request.known, name);
                let one = PermissionRequest { waiting: std::slice::from_ref(&on), known: &known, ..request };
                if guard.back(one).await? == After::Stopped {
                    return Ok(After::Stopped);
                }
            }
            Ok(After::Back)
        })
    }

    fn conditions<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Condition>> {
        Box::pin(async move {
            let mut found = Vec::new();
            for (name, guard) in self.any() {
                let known = self.of_guard(request.fleet, request.known, name);
                if !known.is_empty() {
                    let waiting = self.of_guard(request.fleet, request.waiting, name);
                    found.extend(
                        guard.conditions(PermissionRequest { waiting: &waiting, known: &known, ..request }).await,
                    );
                }
            }
            found
        })
    }

    fn fits<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, ask: bool) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            for (_, guard) in self.any() {
                guard.fits(fleet, host, ask).await?;
            }
            Ok(())
        })
    }

    fn gate_rule<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, unit: &'a str) -> BoxFuture<'a, Option<GateRule>> {
        Box::pin(async move {
            let on = OnHost { host: host.to_owned(), units: vec![unit.to_owned()] };
            let (_, guard, _) = self.by_guard(fleet, &on).into_iter().next()?;
            guard.gate_rule(fleet, host, unit).await
        })
    }

    fn files(&self, fleet: &dyn Fleet, host: &str) -> Vec<String> {
        self.any().flat_map(|(_, guard)| guard.files(fleet, host)).collect()
    }

    fn renew_locks<'a>(&'a self, fleet: &'a dyn Fleet) -> BoxFuture<'a, ()> {
        Box::pin(join_all(self.any().map(|(_, guard)| guard.renew_locks(fleet))).map(drop))
    }

    fn release_locks<'a>(&'a self, fleet: &'a dyn Fleet) -> BoxFuture<'a, ()> {
        Box::pin(join_all(self.any().map(|(_, guard)| guard.release_locks(fleet))).map(drop))
    }

    fn doubts(&self, fleet: &dyn Fleet) -> Vec<String> {
        self.any().flat_map(|(_, guard)| guard.doubts(fleet)).collect()
    }

    fn clusters<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Cluster>> {
        Box::pin(async move {
            let mut found = Vec::new();
            for (name, guard) in self.any() {
                let known = self.of_guard(request.fleet, request.known, name);
                found.extend(guard.clusters(PermissionRequest { waiting: &[], known: &known, ..request }).await);
            }
            found
        })
    }
}
