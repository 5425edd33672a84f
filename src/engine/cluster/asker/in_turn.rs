//! The gates of a rolling play: all members have one, and it is open on the host whose turn it is.

use futures_util::future::join_all;

use crate::engine::cluster::fleet::PlayFleet;
use crate::engine::cluster::gates;
use crate::engine::run::halt::Halt;
use crate::events::{Kind, Phase};
use crate::modules::{Fleet as _, OnHost, PermissionRequest};
use crate::remote::GateOrder;

use super::Asker;

/// The gates of one round. There are none without a guard for tasks of any kind.
pub(crate) struct Gates<'a> {
    asker: Option<Asker<'a>>,
    /// The name of the play's guard.
    guard: &'a str,
    hosts: Vec<String>,
}

impl<'a> Gates<'a> {
    pub(crate) async fn of(fleet: PlayFleet<'a>, guard: &'a str, hosts: &[String]) -> Self {
        let asker = Asker::of(fleet);
        let hosts = match asker.filter(|_| fleet.engine.permit.is_some()) {
            Some(asker) => asker.with_clusters(guard, hosts).await,
            None => Vec::new(),
        };
        Self { asker, guard, hosts }
    }

    /// Looks at all gates. The guard reports a host that does not answer.
    pub(crate) async fn look(&self) {
        if let Some(asker) = &self.asker {
            join_all(self.hosts.iter().map(|host| gates::look(asker.engine(), host, false))).await;
        }
    }

    /// Gives the stops that wait at the gates their turns, and sets up the gates that are missing.
    pub(crate) async fn before_turn(&self) -> Result<(), Halt> {
        let Some(asker) = &self.asker else { return Ok(()) };
        self.look().await;
        asker.serve_others().await?;
        asker.put_gates_on(&self.hosts).await.map_err(|failure| Halt::summarizing(failure.fault, &failure.cause))
    }

    /// Opens the gates of the members for which the play's guard has given permission. Returns `false` if the guard must be asked again.
    pub(crate) async fn open_turn(&self, host: &str) -> Result<bool, Halt> {
        let Some(asker) = &self.asker else { return Ok(true) };
        asker.open_turn(self.guard, host).await
    }

    /// Shuts the gates of the host whose turn it was. Waits for its members if a task of any kind has stopped something.
    pub(crate) async fn close_turn(&self, play: &str) -> Result<(), Halt> {
        let Some(asker) = &self.asker else { return Ok(()) };
        asker.close_turn(play).await
    }
}

impl Asker<'_> {
    /// Returns the hosts of a play together with the other hosts of their clusters.
    async fn with_clusters(&self, guard: &str, hosts: &[String]) -> Vec<String> {
        let guard = self.engine().run.guards().find(guard).filter(|guard| guard.waits_after_turn());
        // A system with modules of its own takes only plays that have all members.
        let Some(guard) = guard.and_then(|guard| guard.any_task()) else { return hosts.to_vec() };
        let mut others = self.fleet.inventory().into_iter().filter(|host| !hosts.contains(host));
        if others.all(|host| guard.signs(&self.fleet, &host).units.is_empty()) {
            return hosts.to_vec();
        }
        let (mut all, say) = (std::collections::BTreeSet::new(), |_: Kind| Ok(()));
        for host in hosts {
            if all.insert(host.clone()) {
                let waiting = [OnHost { host: host.clone(), units: Vec::new() }];
                tokio::select! {
                    others = guard.cluster(PermissionRequest { fleet: &self.fleet, waiting: &waiting, known: &[], say: &say }) => all.extend(others.unwrap_or_default()),
                    () = self.engine().interrupt.stopping() => break,
                }
            }
        }
        all.into_iter().collect()
    }

    async fn open_turn(&self, guard: &str, host: &str) -> Result<bool, Halt> {
        let engine = self.engine();
        let all = OnHost { host: host.to_owned(), units: self.found(host).await?.units };
        let own = engine.run.guards().by_guard(&self.fleet, &all).into_iter().find(|(name, ..)| *name == guard);
        let mut units = own.map(|(.., on)| on.units).unwrap_or_default();
        if let Some(guard) = engine.run.guards().find(guard).and_then(|guard| guard.any_task()) {
            // A second etcd on the host belongs to another cluster.
            let signs = guard.signs(&self.fleet, host);
            let named: Vec<String> = all.units.into_iter().filter(|unit| signs.fit(unit, None)).collect();
            units = if named.is_empty() { units } else { named };
        }
        let on = OnHost { host: host.to_owned(), units };
        // The host's first task reports a lost connection.
        if gates::order(engine, &on, GateOrder::Open)
            .await
            .is_ok_and(|answers| answers.iter().any(|answer| answer.stale))
        {
            self.outwait_silence().await;
            return Ok(false);
        }
        engine.members.state().turn = Some(on);
        Ok(true)
    }

    async fn close_turn(&self, play: &str) -> Result<(), Halt> {
        let engine = self.engine();
        let members = &self.engine().members;
        let Some(on) = members.state().turn.clone() else { return Ok(()) };
        // The wait for the member, or the guard, reports a lost connection.
        let _ = gates::order(engine, &on, GateOrder::Shut).await;
        if members.state().in_turn.remove(&on.host) && !on.units.is_empty() && engine.permit.is_some() {
            Asker { by: &on.host, task: play, ..*self }.settle(&on, || true).await?;
            if members.alone().is_empty() {
                engine.say(Kind::MemberPhase { host: on.host.clone(), phase: Phase::Serving })?;
            }
        }
        members.state().turn = None;
        if members.alone().is_empty() { Ok(()) } else { Err(members.left_down()) }
    }
}
