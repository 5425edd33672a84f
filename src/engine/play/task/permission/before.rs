//! Before a module stops anything: gates are set up, and the guard is asked about all that no gate would hold.

use std::sync::atomic::Ordering;

use serde_json::{Map, Value};

use crate::engine::cluster::asker::Asker;
use crate::engine::cluster::gates::{self, is_up};
use crate::engine::cluster::reading::Reading;
use crate::engine::live::members::{GUARD, Listed, Members, State};
use crate::events::{Fault, Kind, Phase};
use crate::modules::guard::search::Found;
use crate::modules::guard::unasked::MANIFESTS;
use crate::modules::guard::whole_host::WholeHost;
use crate::modules::stops::{Effects, touches, written_by};
use crate::modules::{Failure, Fleet as _, OnHost, Script, Stops};
use crate::playbook::{Scope as _, Variable};
use crate::remote::{Change, GateOrder, Probe};

use super::{CallFleet, Watched};

/// Why a call needs a turn before it starts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Why {
    /// It takes the host down.
    Host,
    /// It schedules a shutdown. Only a plan asks about that before the call.
    Later,
    /// It stops members.
    Stop,
    /// It may stop members, and no gate would hold that.
    Ungated,
}

impl CallFleet<'_> {
    /// Whether the guard is disabled for the task.
    pub(super) fn is_unguarded(&self) -> Result<bool, Failure> {
        let value = match self.scope.get(GUARD) {
            None => return Ok(false),
            Some(Variable::Data(value)) => value,
            Some(Variable::Ready(ready)) => ready.to_data(),
            Some(Variable::Source(node)) => self.scope.render(&node)?,
        };
        match value.as_str() {
            Some("none") => Ok(true),
            None if value.is_null() => Ok(false),
            _ => {
                let what = format!("{GUARD}: expected `none`, which disables the guard, found {value}");
                Err(Failure::new(Fault::Input, what))
            }
        }
    }

    /// Returns a path that a module with these arguments may change, and whose change may stop a member.
    pub(crate) async fn member_file(&self, args: &Map<String, Value>) -> Result<Option<String>, Failure> {
        let (path, Some(asker)) = (written_by(self.prepared.row.name, args), self.asker()) else { return Ok(None) };
        // Afterwards, the old lines of a crontab could not be told from the new ones.
        if path.as_deref().unwrap_or(self.prepared.row.name).contains("cron")
            && self.has_members().await.unwrap_or(false)
            && let Ok(root) = asker.root(self.on).await?
        {
            asker.start_ledger(self.on, &root, std::time::Duration::ZERO).await?;
        }
        let Some(path) = path else { return Ok(None) };
        if touches(&path, &MANIFESTS) || touches(&path, &asker.guard.files(&asker.fleet, self.on)) {
            return Ok(Some(path));
        }
        let watched = match asker.found(self.on).await {
            Ok(found) => found.apart.watched,
            Err(failure) if failure.lost => return Err(failure),
            // The task may have a login of its own, or a host on which little works yet.
            Err(_) => Vec::new(),
        };
        let is_watched = touches(&path, &watched) || watched.iter().any(|folder| path.starts_with(folder));
        Ok(is_watched.then_some(path))
    }

    /// Asks for permission to change a file of a member.
    pub(crate) async fn may_write(&self, path: String) -> Result<(), Failure> {
        let mut effects = Effects::default();
        effects.written.push(path);
        Box::pin(self.ask(&Stops::Unknown, effects, Script::default())).await
    }

    /// Lets a command run that only reads. A script in the login's `PATH` that has the name of one of its programs is guarded like any other.
    pub(super) async fn ask_to_read(&self, programs: &[&str], script: Script<'_>) -> Result<(), Failure> {
        let mut own = String::new();
        if let Some(asker) = self.asker().filter(|_| !programs.is_empty()) {
            match asker.found(self.on).await {
                Ok(found) if found.has_members() => {
                    own = asker.acting().reach(self.on).await?.scripts("/", programs).await?;
                }
                // A second wrong password could lock the account.
                Err(failure) if failure.fault != Fault::Failed => return Err(failure),
                // Little may work on the host yet.
                Ok(_) | Err(_) => {}
            }
        }
        if own.is_empty() {
            self.only_reads.store(true, Ordering::Relaxed);
            return Ok(());
        }
        self.may_run(&Stops::Unknown, Script { text: &format!("{}\n{own}", script.text), ..script }).await
    }

    /// Returns when the module may go on.
    pub(crate) async fn ask(&self, stops: &Stops<'_>, mut effects: Effects, script: Script<'_>) -> Result<(), Failure> {
        let engine = self.prepared.engine;
        let _pause = self.clock.pause();
        effects.add(script.text);
        effects.shuts_down |= *stops == Stops::Host && !effects.schedules;
        if let (Some(permit), Some(asker)) = (self.exempt, self.asker()) {
            return Box::pin(self.ask_in_check_run(&asker, stops, effects, script, permit)).await;
        }
        if effects.shuts_down {
            engine.locks.expect_boot(self.on);
        }
        if self.is_in_turn() && *stops != Stops::Unknown {
            engine.members.note_stop_in_turn(self.on);
        }
        let Some(asker) = self.asker() else { return Ok(()) };
        // A check run does not ask about stops that cannot be known in advance.
        if engine.permit.is_none() && *stops == Stops::Unknown && !effects.may_stop() {
            return Ok(());
        }
        if self.is_unguarded()? {
            return self.open_gates(&asker).await;
        }
        self.gate_others(&asker, &effects).await?;
        let found = self.members(&asker, stops, &mut effects).await?;
        if !found.has_members() {
            return Ok(());
        }
        // A task that has ended one member past its gate would end the next one too.
        if engine.members.goes_on().is_err() && !engine.members.has_to_finish(self.scope.host) {
            return Err(Members::not_started(self.on));
        }
        let user = asker.acting().reach(self.on).await?;
        let signs = asker.guard.signs(&asker.fleet, self.on);
        let root = asker.root(self.on).await?;
        let probe = root.as_ref().unwrap_or(&user);
        let reading = Reading::of(effects, script.folder.unwrap_or_default(), &user, &found, &signs).await?;
        self.check_unasked(probe, &found, &reading).await?;
        let root = match root {
            Ok(root) => root,
            Err(refusal) => {
                asker.check_login(self.on, &user, &found, &reading.effects).await?;
                return if *stops != Stops::Unknown && reading.stops() { Err(refusal) } else { Ok(()) };
            }
        };
        if self.is_in_turn() && reading.stops() {
            engine.members.note_stop_in_turn(self.on);
            if engine.permit.is_some() && reading.stops_now() {
                self.report_down()?;
            }
        }
        let units = OnHost { host: self.on.to_owned(), units: found.units.clone() };
        let started = &reading.effects.started;
        let stopped = &reading.stopped;
        // In a check run, earlier tasks have stopped nothing.
        if engine.permit.is_some() {
            Box::pin(engine.run.guards().check_starts(&asker.fleet, &units, started, stopped)).await?;
        }
        let all = self.outside_of_turn(&found);
        if engine.permit.is_some() {
            asker.put_gates(&all, &root).await?;
            engine.members.note_stopped(&all);
            asker.start_ledger(self.on, &root, std::time::Duration::ZERO).await?;
        }
        match self.needs_turn(&asker, stops, &found, all, &reading) {
            Some((on, why)) => self.take_turn(&asker, on, why, &root).await?,
            // Some programs end when they are told to reload.
            None if found.units.iter().any(|unit| reading.effects.reloads(unit)) => self.go_singly().await?,
            None => {}
        }
        if engine.permit.is_some() {
            let waits_for_boot = *stops == Stops::Host && script.text.is_empty();
            self.start_watch(Watched { root, reading, waits_for_boot });
        }
        Ok(())
    }

    /// Puts gates on the hosts of the inventory that a script logs in to. The play attends to them.
    async fn gate_others(&self, asker: &Asker<'_>, effects: &Effects) -> Result<(), Failure> {
        let named = effects.other_hosts();
        if named.is_empty() || self.prepared.engine.permit.is_none() {
            return Ok(());
        }
        let mut hosts = asker.fleet.inventory();
        hosts.retain(|host| {
            named.contains(host.as_str()) || asker.fleet.address(host).is_some_and(|at| named.contains(at.as_str()))
        });
        asker.put_gates_on(&hosts).await?;
        self.permissions.lock().others = hosts;
        Ok(())
    }

    /// Records that the members stop with the permission of a rolling play, which does not show by itself that anything stops.
    pub(super) fn report_down(&self) -> Result<(), Failure> {
        self.prepared.engine.say(Kind::MemberPhase { host: self.on.to_owned(), phase: Phase::Down })
    }

    pub(super) fn is_in_turn(&self) -> bool {
        self.prepared.play.turn.is_some_and(|turn| turn.host == self.on)
    }

    /// Returns the host's members without those for which the guard of a rolling play has given permission already.
    pub(super) fn outside_of_turn(&self, found: &Found) -> OnHost {
        let turn = self.prepared.engine.members.state().turn.clone().filter(|turn| turn.host == self.on);
        let units = found.units.iter().filter(|unit| turn.as_ref().is_none_or(|turn| !turn.units.contains(unit)));
        OnHost { host: self.on.to_owned(), units: units.cloned().collect() }
    }

    /// Returns the members on the host, with those that the run has installed. Adds the units that are plainly stopped to `effects`.
    pub(super) async fn members(
        &self,
        asker: &Asker<'_>,
        stops: &Stops<'_>,
        effects: &mut Effects,
    ) -> Result<Found, Failure> {
        let (named, program) = match stops {
            Stops::Unit(unit, program) => (vec![(*unit).to_owned()], *program),
            Stops::Units(units) => (units.to_vec(), None),
            Stops::Host | Stops::Unknown => (Vec::new(), None),
        };
        if effects.may_stop() {
            asker.search_again(self.on).await?;
        }
        let found = asker.found(self.on).await?;
        let signs = asker.guard.signs(&asker.fleet, self.on);
        for unit in named {
            if signs.fit(&unit, program) && !found.units.contains(&unit) {
                let state = asker.fleet.reach(self.on).await?.unit(&unit).await?;
                if state.exists() {
                    // The name may be an alias.
                    self.prepared
                        .engine
                        .members
                        .add_member(self.on, Some(state.get("Id")).filter(|id| !id.is_empty()).unwrap_or(&unit));
                }
            }
            if !effects.stopped.contains(&unit) {
                effects.stopped.push(unit);
            }
        }
        asker.found(self.on).await
    }

    /// Lets all stops on the host pass while the call runs, also at the gates of other runs.
    async fn open_gates(&self, asker: &Asker<'_>) -> Result<(), Failure> {
        let engine = self.prepared.engine;
        engine.members.state().unguarded.insert(self.on.to_owned());
        // A failed query does not fail the task.
        let (Ok(found), Some(permit)) = (asker.found(self.on).await, &engine.permit) else { return Ok(()) };
        for unit in self.outside_of_turn(&found).units {
            let Ok(Ok(root)) = asker.root(self.on).await else { break };
            let gate = Change::new(root.host().clone(), permit).gate(&unit, engine.run_id());
            while gate.order(GateOrder::Open).await.is_ok_and(|answer| answer.stale) {
                gate.look(false).await?;
                asker.outwait_silence().await;
            }
            let listed = Listed::new(&engine.members, |state: &mut State| &mut state.open, self.on);
            self.permissions.lock().opened.push((unit, gate, listed));
        }
        Ok(())
    }

    /// Refuses what would stop a member that cannot be asked. Anything else runs on one such host at a time, and the host is compared afterwards.
    async fn check_unasked(&self, probe: &Probe, found: &Found, reading: &Reading) -> Result<(), Failure> {
        let Some(unasked) = &found.unasked else { return Ok(()) };
        self.go_singly().await?;
        let (_, now) = probe.members(&[], &[]).await?;
        if let Some(what) = unasked.stopped_by(&reading.effects, &reading.stopped, &now).filter(|_| now.runs()) {
            return Err(unasked.refusal(self.on, &what));
        }
        if self.prepared.engine.permit.is_some() {
            self.permissions.lock().apart.get_or_insert((probe.clone(), now));
        }
        Ok(())
    }

    /// Waits until no other call runs whose stops are only seen afterwards.
    async fn go_singly(&self) -> Result<(), Failure> {
        let members = &self.prepared.engine.members;
        // The others may be waiting for this host's member.
        if self.permissions.lock().single.is_some() || members.has_to_finish(self.scope.host) {
            return Ok(());
        }
        let single = members.single.lock().await;
        if let Err(halt) = members.goes_on().and_then(|()| self.prepared.engine.stop_if_asked()) {
            members.close_for(halt);
            return Err(Members::not_started(self.on));
        }
        self.permissions.lock().single = Some(single);
        Ok(())
    }

    /// Returns those of `all` members that need the guard's permission before the call starts.
    pub(super) fn needs_turn(
        &self,
        asker: &Asker<'_>,
        stops: &Stops<'_>,
        found: &Found,
        all: OnHost,
        reading: &Reading,
    ) -> Option<(OnHost, Why)> {
        let engine = self.prepared.engine;
        let effects = &reading.effects;
        if effects.shuts_down {
            return Some((all, Why::Host));
        }
        if effects.schedules && engine.permit.is_none() {
            return Some((all, Why::Later));
        }
        let ignores_gates =
            ["service", "invoke-rc.d"].iter().any(|program| effects.runs(program)) || effects.mentions("/etc/init.d/");
        let boots = engine.members.gates_on(self.on).iter().any(|(_, gate)| gate.boots);
        if effects.forces || effects.kills || (boots && ignores_gates) {
            return Some((all, Why::Ungated));
        }
        let named = among(&all, &reading.members);
        // Several members of one cluster need a turn each, which they get at their gates.
        let is_plain = *stops != Stops::Unknown && asker.one_of_each_cluster(&named).units.len() == named.units.len();
        let mut units = if is_plain || reading.conflicts || engine.permit.is_none() { named.units } else { Vec::new() };
        for (_, guard, on) in engine.run.guards().by_guard(&asker.fleet, &all) {
            if effects.written.iter().any(|path| touches(path, &guard.files(&asker.fleet, self.on))) {
                units.extend(on.units);
            }
        }
        let why = if units.is_empty() { Why::Ungated } else { Why::Stop };
        if !effects.is_quiet() {
            units.extend(found.carriers.iter().cloned());
        }
        Some((among(&all, &units), why)).filter(|(on, _)| !on.units.is_empty())
    }

    /// Waits for the turn of those of these members that run, and opens their gates.
    pub(super) async fn take_turn(&self, asker: &Asker<'_>, on: OnHost, why: Why, root: &Probe) -> Result<(), Failure> {
        let engine = self.prepared.engine;
        let carriers = asker.found(self.on).await?.carriers;
        let mut up = Vec::new();
        let mut down = Vec::new();
        for unit in on.units {
            let is_permitted = self.permissions.lock().permitted.iter().any(|on| on.units.contains(&unit));
            let left = engine.members.down_by(self.scope.host);
            if is_permitted {
                continue;
            }
            if let Some(left) = left.into_iter().find(|left| left.on.host == self.on && left.on.units.contains(&unit)) {
                // The member's turn lasts until it is back.
                gates::order(engine, &left.on, GateOrder::Open).await?;
                self.permissions.lock().permitted.push(left.on);
                continue;
            }
            let runs = if carriers.contains(&unit) {
                root.members(&[], &[]).await?.1.runs()
            } else {
                is_up(root, &unit).await?
            };
            if runs {
                up.push(unit);
            } else {
                down.push(unit);
            }
        }
        let [up, down] = [up, down].map(|units| OnHost { host: self.on.to_owned(), units });
        if engine.permit.is_none() {
            return self.plan(asker, &up, &down, why).await;
        }
        if !up.units.is_empty() {
            let _whole = (why == Why::Host).then(|| WholeHost::mark(&asker.fleet, self.on));
            Box::pin(asker.admit(&up, GateOrder::Open, None)).await?;
            self.permissions.lock().permitted.push(up);
        }
        if !down.units.is_empty() && why != Why::Ungated {
            // Stopping them costs nothing, and the others wait until they are back.
            let mut state = engine.members.state();
            state.freed.retain(|freed| *freed != down);
            state.freed.push(down);
            state.asked = true;
        }
        Ok(())
    }

    async fn plan(&self, asker: &Asker<'_>, up: &OnHost, down: &OnHost, why: Why) -> Result<(), Failure> {
        let (what, how) = (up.units.join(", "), "one cluster member at a time, with the guard's permission");
        let act = match why {
            _ if up.units.is_empty() && (down.units.is_empty() || matches!(why, Why::Ungated | Why::Later)) => {
                return Ok(());
            }
            _ if up.units.is_empty() => {
                format!(
                    "restart {}, a cluster member that is down: before the others, without asking the guard",
                    down.units.join(", ")
                )
            }
            Why::Host => format!("take the host down, and with it {what}: {how}"),
            Why::Later => format!(
                "schedule a shutdown, which stops {what}: within ten minutes, {how}; later, at a gate that outlives the run"
            ),
            Why::Stop => format!("stop or restart {what}: {how}"),
            Why::Ungated => format!("run what may stop the member of {what} past its gate: {how}"),
        };
        if !up.units.is_empty() {
            asker.note_refusal(up).await;
        }
        self.prepared.engine.say(Kind::ActPlanned { host: self.on.to_owned(), act })
    }
}

/// Returns those of a host's members that have one of these units.
fn among(all: &OnHost, units: &[String]) -> OnHost {
    OnHost { host: all.host.clone(), units: all.units.iter().filter(|unit| units.contains(unit)).cloned().collect() }
}
