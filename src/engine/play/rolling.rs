//! Runs a rolling play: one host at a time, each with the guard's permission.

use std::time::Instant;

use crate::engine::check::walk::each_with_directives;
use crate::engine::cluster::asker::in_turn::Gates;
use crate::engine::cluster::fleet::PlayHosts;
use crate::engine::cluster::locking;
use crate::engine::cluster::refusal::{after_a_no, choice_of, fault_of_a_no};
use crate::engine::live::context::Engine;
use crate::engine::live::hosts::HostState;
use crate::engine::run::halt::{Halt, input, worst};
use crate::engine::run::prepared::Planned;
use crate::engine::run::round::{Round, Turn};
use crate::engine::run::window::Closing;
use crate::events::{Fault, Kind, Verdict};
use crate::modules::guard::{Ask, Guard};
use crate::modules::{self, Choice, Failure};
use crate::playbook::{Play, Rolling};
use crate::transport::BoxFuture;

use super::batch::{Batch, BatchEnd};
use super::closing::window_of_play;
use super::rounds::{Rounds, rounds_of};

/// Runs the play on its hosts, once for each round. `active` are those that were not lost earlier.
pub(super) async fn roll(
    engine: &Engine<'_>,
    play: &Play,
    planned: &Planned,
    rolling: &Rolling,
    active: Vec<String>,
) -> Result<(), Halt> {
    let Some(guard) = engine.run.guards().find(&rolling.guard) else {
        return Err(input(format!("{}: there is no guard `{}`", rolling.place, rolling.guard)));
    };
    let name = planned.name.clone();
    // The rounds are rendered for the first host, so that host must not be lost.
    let rounds = none_lost(engine, planned).and_then(|()| rounds_of(engine, play, planned, rolling));
    if let Ok(Rounds::Skipped(reason)) = rounds {
        return engine.emit(Kind::PlaySkipped { name, reason });
    }
    engine.emit(Kind::PlayStarted { name, hosts: active })?;
    let Rounds::Known(rounds) = rounds? else { return Ok(()) };
    all_reached(engine, play, planned).await?;
    locking::lock_all_of(engine, &planned.hosts).await?;
    let closing = window_of_play(engine, play, planned)?;
    let roll = Roll { engine, play, planned, rolling, guard, closing };
    for round in &rounds {
        if roll.round(round).await? == BatchEnd::PlayEnded {
            break;
        }
    }
    Ok(())
}

/// A rolling play that has started.
struct Roll<'r> {
    engine: &'r Engine<'r>,
    play: &'r Play,
    planned: &'r Planned,
    rolling: &'r Rolling,
    guard: &'r dyn Guard,
    closing: Option<Closing>,
}

/// The turns that a round gives to broken members, before all others.
struct Mending {
    /// The play's modules that work on a quorum system. They wait for their members themselves.
    modules: Vec<&'static str>,
    /// Whether only broken members have had a turn so far.
    is_open: bool,
    hosts: Vec<String>,
}

impl Roll<'_> {
    /// Gives each host one turn.
    async fn round(&self, round: &Round) -> Result<BatchEnd, Halt> {
        let Self { engine, play, planned, .. } = *self;
        self.check_time()?;
        if let Some(item) = round.item.clone() {
            engine.emit(Kind::RoundStarted { number: round.number, of: round.of, item })?;
        }
        let mut remaining = planned.hosts.clone();
        let mut done: Vec<String> = Vec::new();
        let play_hosts = PlayHosts::of(engine, play, planned);
        let gates = Gates::of(play_hosts.fleet(), &self.rolling.guard, &planned.hosts).await;
        // A member that breaks after the first healthy one was stopped halts the play: the play may be the cause.
        let mut mending = Mending { modules: system_modules(play), is_open: round.number <= 1, hosts: Vec::new() };
        while !remaining.is_empty() {
            self.check_time()?;
            locking::confirm(engine).await?;
            Box::pin(gates.before_turn()).await?;
            let started = Instant::now();
            let host = self.next_host(&remaining, &done, &mut mending).await?;
            if !Box::pin(gates.open_turn(&host)).await? {
                continue;
            }
            remaining.retain(|left| *left != host);
            let turn = Turn { round, host: &host, first: done.is_empty(), last: remaining.is_empty() };
            let end = self.run_turn(&turn, &gates).await?;
            engine.progress(|progress| progress.slowest = progress.slowest.max(Some(started.elapsed())));
            self.end_turn(&host, &gates, &mending).await?;
            if end == BatchEnd::PlayEnded {
                return Ok(end);
            }
            done.push(host);
        }
        gates.look().await;
        Ok(BatchEnd::Done)
    }

    /// Checks that the run was not asked to stop, and that one more host fits into the window.
    fn check_time(&self) -> Result<(), Halt> {
        self.engine.stop_if_asked()?;
        let slowest = self.engine.progress(|progress| progress.slowest);
        self.closing.as_ref().map_or(Ok(()), |closing| closing.fits(slowest))
    }

    /// Returns the host that is next, with the guard's permission.
    async fn next_host(&self, remaining: &[String], done: &[String], mending: &mut Mending) -> Result<String, Halt> {
        let engine = self.engine;
        let answer = self.ask_guard(remaining, done, mending).await;
        let Choice { host, verdict, fault } = choice_of(engine, answer, remaining.first().map_or("", String::as_str))?;
        if !remaining.contains(&host) {
            return Err(Halt::bug(format!("the guard named `{host}`, which is not among the remaining hosts")));
        }
        engine.emit(Kind::GuardAsked { host: host.clone(), verdict: verdict.clone() })?;
        if verdict.may {
            return Ok(host);
        }
        let has_changed = engine.progress(|progress| progress.changed);
        let what = format!("{host} may not be stopped: {}", verdict.reason);
        Err(Halt::new(fault_of_a_no(fault, has_changed), what, after_a_no(fault)))
    }

    /// Asks the guard for a broken member while only such have had a turn, and otherwise for the next healthy one.
    async fn ask_guard(&self, remaining: &[String], done: &[String], mending: &mut Mending) -> Result<Choice, Failure> {
        let play_hosts = PlayHosts::of(self.engine, self.play, self.planned);
        let ask = Ask {
            fleet: &play_hosts.fleet(),
            remaining,
            done,
            order: self.rolling.order,
            say: &|kind| self.engine.say(kind),
        };
        if mending.is_open
            && let Some(choice) = self.guard.next_to_mend(Ask { ..ask }, &mending.modules).await?
        {
            mending.hosts.push(choice.host.clone());
            return Ok(choice);
        }
        mending.is_open = false;
        // A check run has mended nothing, so the guard would refuse what a real run may do.
        if self.engine.permit.is_none()
            && !mending.hosts.is_empty()
            && let Some(host) = remaining.first()
        {
            let reason = format!("only if the run brings back {}, and the guard agrees then", mending.hosts.join(", "));
            let verdict = Verdict { may: true, reason, ..Verdict::default() };
            return Ok(Choice { host: host.clone(), verdict, fault: Fault::MemberDown });
        }
        self.guard.next(ask).await
    }

    /// Takes one host through the play. The run halts if the host is lost.
    async fn run_turn(&self, turn: &Turn<'_>, gates: &Gates<'_>) -> Result<BatchEnd, Halt> {
        let engine = self.engine;
        let hosts = vec![turn.host.to_owned()];
        engine.emit(Kind::BatchStarted { hosts: hosts.clone() })?;
        match Batch::new(engine, self.play, self.planned, Some(turn), hosts.clone()).run().await {
            Ok(_) if engine.hosts.of(turn.host).is_lost() => Err(engine.all_failed(&hosts)),
            Err(halt) if halt.fault == Fault::Stopped && self.guard.waits_after_turn() => {
                // The guard may have prepared the host's members for a stop, and a script may have stopped them: they return to service first.
                engine.members.note_stop_in_turn(turn.host);
                let back = Box::pin(gates.close_turn(&self.planned.name)).await;
                Err(back.err().into_iter().fold(halt, Halt::joined))
            }
            end => end,
        }
    }

    /// Shuts the host's gates, and waits for its members unless the play's own modules have done that.
    async fn end_turn(&self, host: &str, gates: &Gates<'_>, mending: &Mending) -> Result<(), Halt> {
        let engine = self.engine;
        let was_mended = mending.is_open
            && mending.modules.is_empty()
            && engine.permit.is_some()
            && engine.progress(|progress| progress.changed);
        if self.guard.waits_after_turn() || was_mended {
            engine.members.note_stop_in_turn(host);
        }
        Box::pin(gates.close_turn(&self.planned.name)).await?;
        engine.emit(Kind::TurnEnded { host: host.to_owned() })
    }
}

/// Checks that no host of the play was lost in an earlier play; otherwise nothing starts.
fn none_lost(engine: &Engine<'_>, planned: &Planned) -> Result<(), Halt> {
    let Some(fault) = engine.hosts.fault_of(&planned.hosts) else { return Ok(()) };
    let lost = engine.hosts.that(&planned.hosts, HostState::is_lost);
    let what = format!("{} of {} hosts failed earlier: {}", lost.len(), planned.hosts.len(), lost.join(", "));
    Err(Halt::new(fault, what, "a rolling play starts only when all hosts are healthy"))
}

/// Checks that every host of the play is reachable; otherwise nothing starts.
async fn all_reached(engine: &Engine<'_>, play: &Play, planned: &Planned) -> Result<(), Halt> {
    let play_hosts = PlayHosts::of(engine, play, planned);
    let fleet = play_hosts.fleet();
    let mut work: Vec<BoxFuture<'_, Option<Failure>>> = Vec::new();
    for host in &planned.hosts {
        work.push(Box::pin(async move { fleet.reach(host).await.err() }));
    }
    let silent: Vec<Failure> = engine.on_each(work).await.into_iter().flatten().collect();
    if silent.is_empty() {
        return Ok(());
    }
    let faults: Vec<Fault> = silent.iter().map(|failure| failure.fault).collect();
    let reasons: Vec<String> = silent.into_iter().map(|failure| failure.msg).collect();
    Err(Halt::new(
        worst(&faults).unwrap_or(Fault::Unreachable),
        format!("{} of {} hosts unreachable: {}", faults.len(), planned.hosts.len(), reasons.join("; ")),
        "no host of this play was touched; bring the hosts back, then run again",
    ))
}

fn system_modules(play: &Play) -> Vec<&'static str> {
    let mut names = Vec::new();
    each_with_directives(play, &mut |task, _| {
        names.extend(modules::find(&task.module).filter(|row| row.works_on_a_quorum_system()).map(|row| row.name));
    });
    names
}
