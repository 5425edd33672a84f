//! Attends to the gates for as long as a play runs: renews their leases, and gives turns to stops that no task waits for, such as those of other
//! programs.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::{Duration, Instant};

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;

use crate::engine::cluster::gates;
use crate::engine::run::halt::Halt;
use crate::events::Fault;
use crate::transport::BoxFuture;

use super::Asker;

/// The interval between two signs of life at a gate, and at a lock in a cluster.
const RENEW: Duration = Duration::from_secs(2);
const RENEW_LOCK: Duration = Duration::from_secs(15);
/// How long another program may keep a member stopped, as a package does while it is unpacked.
const STOPPED: Duration = Duration::from_secs(600);

impl Asker<'_> {
    /// Runs a play. In one that `rolls`, other stops get their turns between those of the hosts.
    pub(crate) async fn watch<T>(&self, rolls: bool, play: impl Future<Output = Result<T, Halt>>) -> Result<T, Halt> {
        // Another play may log in as another user.
        self.engine().members.state().roots.clear();
        self.engine().members.state().rights.clear();
        let end = tokio::select! {
            biased;
            end = self.serve_during(rolls, play) => end,
            never = self.renew_gates() => match never {},
            never = self.renew_locks() => match never {},
        };
        self.guard.release_locks(&self.fleet).await;
        // Whatever has ended the play, a member that it leaves down matters more.
        let members = &self.engine().members;
        end.map_err(|halt| if members.alone().is_empty() { halt } else { halt.joined(members.left_down()) })
    }

    async fn serve_during<T>(&self, rolls: bool, play: impl Future<Output = Result<T, Halt>>) -> Result<T, Halt> {
        let members = &self.engine().members;
        let mut play = std::pin::pin!(play);
        let mut serving: FuturesUnordered<BoxFuture<'_, ()>> = FuturesUnordered::new();
        let mut has_served = false;
        let end = loop {
            tokio::select! {
                biased;
                end = &mut play => break end,
                Some(()) = serving.next() => {}
                () = tokio::time::sleep(RENEW / 2), if !rolls => {
                    let is_free = |host: &String| !members.state().scripts.contains(host) && members.goes_on().is_ok();
                    serving.extend(self.with_stops().into_iter().filter(is_free).map(|host| self.serve_other(host)));
                    has_served |= !serving.is_empty();
                }
            }
        };
        if let Err(halt) = &end {
            members.close_for(halt.clone());
        }
        if !has_served && self.with_stops().is_empty() {
            return end;
        }
        let (rest, ()) = tokio::join!(self.serve_others(), serving.collect::<()>());
        let end = end?;
        rest.and(members.goes_on()).map(|()| end)
    }

    fn with_stops(&self) -> Vec<String> {
        let state = self.engine().members.state();
        let waiting = state.gates.iter().filter(|(_, gates)| gates.values().any(|gate| gate.waits()));
        waiting.map(|(host, _)| host.clone()).collect()
    }

    /// Gives all stops that waited at the last look their turns.
    pub(super) async fn serve_others(&self) -> Result<(), Halt> {
        join_all(self.with_stops().into_iter().map(|host| self.serve_other(host))).await;
        self.engine().members.goes_on()
    }

    /// Gives a stop its turn. A failure has ended the run's permissions, so the play stops with it.
    fn serve_other(&self, host: String) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let engine = self.engine();
            let started = Instant::now();
            let is_over =
                || started.elapsed() > STOPPED || engine.stop_if_asked().is_err() || engine.members.goes_on().is_err();
            let asker = Asker { by: &host, ..*self };
            while matches!(asker.serve(&host, &is_over).await, Ok(true)) {}
            let down = engine.members.state().down.iter().find(|down| down.by == host && down.task.is_empty()).cloned();
            let Some(down) = down else { return };
            if asker.settle(&down.on, is_over).await.is_ok() && engine.members.alone().contains(&host) {
                let units = down.on.units.join(", ");
                let what = format!("{units} was stopped outside of any task, and not started again");
                engine.members.close_for(Halt::new(Fault::MemberDown, what, "start it, then run again").on(&host));
            }
        })
    }

    /// Renews the lease of each gate. A host that does not answer must not delay the others.
    async fn renew_gates(&self) -> Infallible {
        let engine = self.engine();
        let mut asked = BTreeSet::new();
        let mut looks: FuturesUnordered<BoxFuture<'_, String>> = FuturesUnordered::new();
        let mut next = tokio::time::Instant::now() + RENEW;
        loop {
            tokio::select! {
                Some(host) = looks.next() => drop(asked.remove(&host)),
                () = tokio::time::sleep_until(next) => {
                    next = tokio::time::Instant::now() + RENEW;
                    let hosts: Vec<String> = engine.members.state().gates.keys().cloned().collect();
                    for host in hosts.into_iter().filter(|host| asked.insert(host.clone())) {
                        looks.push(Box::pin(async move {
                            // Tasks and the guard report a host that does not answer.
                            if gates::look(engine, &host, false).await.is_err() {
                                tokio::time::sleep(RENEW).await;
                            }
                            host
                        }));
                    }
                }
            }
        }
    }

    async fn renew_locks(&self) -> Infallible {
        loop {
            tokio::time::sleep(RENEW_LOCK).await;
            self.guard.renew_locks(&self.fleet).await;
        }
    }
}
