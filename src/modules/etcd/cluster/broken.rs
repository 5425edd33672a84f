//! Finds members that certainly do not serve. A run may restart them although the cluster is not healthy.

use std::collections::BTreeSet;
use std::time::Instant;

use futures_util::future::join_all;
use parking_lot::Mutex;

use crate::etcd::host::facts::{Facts, PATIENCE, PAUSE};
use crate::{Fleet, OnHost};

/// The state of a member that does not serve. The first kind is mended first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Trouble {
    /// It has no process, or one that keeps exiting.
    Stopped,
    /// Its process does not answer at all.
    Silent,
    /// Its process answers, and may only lack the other members.
    NotServing,
}

/// A member that does not serve.
#[derive(Clone, Debug)]
pub(crate) struct Broken {
    pub(crate) host: String,
    pub(crate) trouble: Trouble,
    pub(crate) why: String,
}

/// The hosts whose members got a turn because they were broken, and are not back yet.
#[derive(Default)]
pub(crate) struct Mending(pub(crate) Mutex<BTreeSet<String>>);

impl Broken {
    /// Looks at a member once. Returns `None` if it serves, or if that is not known.
    pub(crate) async fn of(fleet: &dyn Fleet, host: &str, unit: &str) -> Option<Self> {
        let broken = |trouble, why| Some(Self { host: host.to_owned(), trouble, why });
        let probe = fleet.probe(host).await.ok()?;
        let state = probe.unit(unit).await.ok().filter(|state| state.exists())?;
        let active = state.active_state();
        let sub = state.sub_state();
        if !state.is_up() && active != "active" {
            let why = format!("{unit} is not running: it is {active} ({sub})");
            return if probe.transaction_at_work(unit).await.ok()? { None } else { broken(Trouble::Stopped, why) };
        }
        match Facts::of_unit(fleet, &probe, unit).await {
            Ok(facts) => {
                let (why, version) = tokio::join!(Box::pin(facts.outage()), facts.client.version());
                broken(if version.is_ok() { Trouble::NotServing } else { Trouble::Silent }, why?)
            }
            Err(_) if active == "activating" || probe.unit(unit).await.ok()?.main_pid() != state.main_pid() => {
                broken(Trouble::Silent, format!("{unit} does not finish its start"))
            }
            Err(_) => None,
        }
    }

    /// Returns the first of these hosts whose members are all broken. A member with a process must stay so for longer than an election lasts.
    pub(crate) async fn first(fleet: &dyn Fleet, mut hosts: Vec<OnHost>) -> Option<Self> {
        let started = Instant::now();
        loop {
            let found: Vec<Self> =
                join_all(hosts.iter().map(|on| Self::on(fleet, on))).await.into_iter().flatten().collect();
            hosts.retain(|on| found.iter().any(|broken| broken.host == on.host));
            let first = found.into_iter().min_by_key(|broken| broken.trouble)?;
            if first.trouble == Trouble::Stopped || started.elapsed() >= PATIENCE {
                return Some(first);
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn on(fleet: &dyn Fleet, on: &OnHost) -> Option<Self> {
        let each = join_all(on.units.iter().map(|unit| Self::of(fleet, &on.host, unit))).await;
        each.into_iter().collect::<Option<Vec<_>>>()?.into_iter().max_by_key(|broken| broken.trouble)
    }
}
