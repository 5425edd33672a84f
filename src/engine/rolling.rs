//! Runs a rolling play: one host at a time, each with the guard's permission.

use std::time::Instant;

use crate::events::{Fault, Kind, Verdict};
use crate::modules::guard::{Ask, Guard};
use crate::modules::{self, Choice, Failure};
use crate::playbook::{Play, Rolling};
use crate::transport::BoxFuture;

use super::batch::Batch;
use super::execute::Engine;
use super::fleet::PlayFleet;
use super::halt::{Halt, after_a_no, input};
use super::members::Gates;
use super::outcome::worst;
use super::round::{Round, Turn};
use super::rounds::Rounds;
use super::run::Planned;
use super::until::Closing;
use super::walk::each_with_directives;

/// The turns that a round gives to broken members, before all others.
struct Mending {
    /// The play's modules that work on a quorum system. They wait for their members themselves.
    modules: Vec<&'static str>,
    /// Whether only broken members have had a turn so far.
    is_open: bool,
    hosts: Vec<String>,
}

fn system_modules(play: &Play) -> Vec<&'static str> {
    let mut names = Vec::new();
    each_with_directives(play, &mut |task, _| {
        names.extend(modules::find(&task.module).filter(|row| row.works_on_a_quorum_system()).map(|row| row.name));
    });
    names
}

impl Engine<'_> {
    /// Runs the play on its hosts, once for each round. Returns whether the next play is to run.
    pub(super) async fn roll(
        &self,
        play: &Play,
        planned: &Planned,
        rolling: &Rolling,
        well: Vec<String>,
    ) -> Result<bool, Halt> {
        let Some(guard) = self.run.guards().find(&rolling.guard) else {
            return Err(input(format!("{}: there is no guard `{}`", rolling.place, rolling.guard)));
        };
        let name = planned.name.clone();
        // The rounds are rendered for the first host, so that host must not be lost.
        let rounds = self.none_lost(planned).and_then(|()| self.rounds(play, planned, rolling));
        if let Ok(Rounds::Skipped(reason)) = rounds {
            self.emit(Kind::PlaySkipped { name, reason })?;
            return Ok(true);
        }
        self.emit(Kind::PlayStarted { name, hosts: well })?;
        let Rounds::Known(rounds) = rounds? else { return Ok(true) };
        self.all_reached(play, planned).await?;
        self.lock_all_of(&planned.hosts).await?;
        let closing = self.closing(play, planned)?;
        for round in &rounds {
            self.stop_if_asked()?;
            self.window_fits(closing.as_ref())?;
            if let Some(item) = round.item.clone() {
                self.emit(Kind::RoundStarted { number: round.number, of: round.of, item })?;
            }
            if !self.round(guard, play, planned, (rolling, closing.as_ref()), round).await? {
                break;
            }
        }
        Ok(true)
    }

    /// Goes over all hosts once. Returns whether the play continues.
    async fn round(
        &self,
        guard: &dyn Guard,
        play: &Play,
        planned: &Planned,
        (rolling, closing): (&Rolling, Option<&Closing>),
        round: &Round,
    ) -> Result<bool, Halt> {
        let mut remaining = planned.hosts.clone();
        let mut done: Vec<String> = Vec::new();
        let batch = Batch::new(self, play, planned, None, planned.hosts.clone());
        let (lists, chain) = (batch.lists(), [&play.directives]);
        let gates = Gates::of(PlayFleet::of(&batch, &lists, &chain), &rolling.guard, &planned.hosts).await;
        // A member that breaks after the first healthy one was stopped halts the play: the play may be the cause.
        let mut mending = Mending { modules: system_modules(play), is_open: round.number <= 1, hosts: Vec::new() };
        while !remaining.is_empty() {
            self.stop_if_asked()?;
            self.window_fits(closing)?;
            self.locks_hold().await?;
            Box::pin(gates.before_turn()).await?;
            let begun = Instant::now();
            let host = self.ask(guard, play, planned, rolling, (&remaining, &done), &mut mending).await?;
            if !Box::pin(gates.open_turn(&host)).await? {
                continue;
            }
            remaining.retain(|left| *left != host);
            self.emit(Kind::BatchStarted { hosts: vec![host.clone()] })?;
            let turn = Turn { round, host: &host, first: done.is_empty(), last: remaining.is_empty() };
            let went_on = match self.batch(play, planned, Some(&turn), vec![host.clone()]).await {
                Err(halt) if halt.fault == Fault::Stopped && guard.waits_after_turn() => {
                    // The guard may have prepared the host's members for a stop, and a script may have stopped them: they return to service first.
                    self.members.acts_in_turn(&host);
                    let back = Box::pin(gates.close_turn(&planned.name)).await;
                    return Err(back.err().into_iter().fold(halt, Halt::joined));
                }
                went_on => went_on?,
            };
            let lost = self.progress(|p| p.failed.contains_key(&host) || p.unreachable.contains_key(&host));
            self.progress(|progress| progress.slowest = progress.slowest.max(Some(begun.elapsed())));
            if !went_on || lost {
                return Err(self.all_failed(&[host]));
            }
            let was_mended = mending.is_open
                && mending.modules.is_empty()
                && self.permit.is_some()
                && self.progress(|progress| progress.changed);
            if guard.waits_after_turn() || was_mended {
                self.members.acts_in_turn(&host);
            }
            Box::pin(gates.close_turn(&planned.name)).await?;
            self.emit(Kind::TurnEnded { host: host.clone() })?;
            if self.progress(|progress| std::mem::take(&mut progress.play_ended)) {
                return Ok(false);
            }
            done.push(host);
        }
        gates.look().await;
        Ok(true)
    }

    /// Checks that no host of the play was lost in an earlier play; otherwise nothing starts.
    fn none_lost(&self, planned: &Planned) -> Result<(), Halt> {
        let lost: Vec<(String, Fault)> = self.progress(|progress| {
            let of = |host: &String| progress.failed.get(host).or(progress.unreachable.get(host)).copied();
            planned.hosts.iter().filter_map(|host| Some((host.clone(), of(host)?))).collect()
        });
        if !lost.is_empty() {
            let names: Vec<&str> = lost.iter().map(|(host, _)| host.as_str()).collect();
            let faults: Vec<Fault> = lost.iter().map(|(_, fault)| *fault).collect();
            return Err(Halt {
                fault: worst(&faults).unwrap_or(Fault::Failed),
                reason: format!("{} of {} hosts failed earlier: {}", lost.len(), planned.hosts.len(), names.join(", ")),
                next: "a rolling play starts only when all hosts are healthy".to_owned(),
            });
        }
        Ok(())
    }

    /// Checks that every host of the play is reachable; otherwise nothing starts.
    async fn all_reached(&self, play: &Play, planned: &Planned) -> Result<(), Halt> {
        let batch = Batch::new(self, play, planned, None, planned.hosts.clone());
        let lists = batch.lists();
        let chain = [&play.directives];
        let fleet = PlayFleet::of(&batch, &lists, &chain);
        let mut work: Vec<BoxFuture<'_, Option<Failure>>> = Vec::new();
        for host in &planned.hosts {
            work.push(Box::pin(async move { fleet.reach(host).await.err() }));
        }
        let silent: Vec<Failure> = self.on_each(work).await.into_iter().flatten().collect();
        if silent.is_empty() {
            return Ok(());
        }
        let faults: Vec<Fault> = silent.iter().map(|failure| failure.fault).collect();
        let reasons: Vec<String> = silent.into_iter().map(|failure| failure.msg).collect();
        Err(Halt {
            fault: worst(&faults).unwrap_or(Fault::Unreachable),
            reason: format!("{} of {} hosts unreachable: {}", faults.len(), planned.hosts.len(), reasons.join("; ")),
            next: "no host of this play was touched; bring the hosts back, then run again".to_owned(),
        })
    }

    /// Returns the host that is next, with the guard's permission.
    async fn ask(
        &self,
        guard: &dyn Guard,
        play: &Play,
        planned: &Planned,
        rolling: &Rolling,
        (remaining, done): (&[String], &[String]),
        mending: &mut Mending,
    ) -> Result<String, Halt> {
        let batch = Batch::new(self, play, planned, None, planned.hosts.clone());
        let lists = batch.lists();
        let chain = [&play.directives];
        let fleet = PlayFleet::of(&batch, &lists, &chain);
        let say = |kind: Kind| self.told(kind);
        let ask = || Ask { fleet: &fleet, remaining, done, order: rolling.order, say: &say };
        let broken = if mending.is_open { guard.next_to_mend(ask(), &mending.modules).await.transpose() } else { None };
        mending.is_open = broken.is_some();
        let answer = match (broken, remaining.first()) {
            (Some(answer), _) => answer.inspect(|choice| mending.hosts.push(choice.host.clone())),
            // A check run has mended nothing, so the guard would refuse what a real run may do.
            (None, Some(host)) if self.permit.is_none() && !mending.hosts.is_empty() => {
                let reason =
                    format!("only if the run brings back {}, and the guard agrees then", mending.hosts.join(", "));
                Ok(Choice {
                    host: host.clone(),
                    verdict: Verdict { may: true, reason, ..Verdict::default() },
                    fault: Fault::MemberDown,
                })
            }
            (None, _) => guard.next(ask()).await,
        };
        let changed = self.progress(|progress| progress.changed);
        // Before the first change, a "no" is a refusal, whatever is wrong with the cluster. An unreachable host or a changed host key is reported as
        // such.
        let meant = |fault: Fault| match fault {
            Fault::Unreachable | Fault::HostKey => fault,
            _ if changed => fault,
            _ => Fault::Refused,
        };
        let (host, verdict, fault) = match answer {
            Ok(Choice { host, verdict, fault }) => (host, verdict, fault),
            Err(failure) if failure.fault == Fault::Stopped => return Err(self.gave_up(failure)),
            Err(failure) => {
                let host = remaining.first().cloned().unwrap_or_default();
                let reason = format!("the guard could not be asked: {}", failure.msg);
                (host, Verdict { may: false, reason, ..Verdict::default() }, failure.fault)
            }
        };
        if !remaining.contains(&host) {
            let reason = format!("the guard named `{host}`, which is not among the remaining hosts");
            return Err(Halt { fault: Fault::Bug, reason, next: "please report this".to_owned() });
        }
        self.emit(Kind::GuardAsked { host: host.clone(), verdict: verdict.clone() })?;
        if verdict.may {
            return Ok(host);
        }
        Err(Halt {
            fault: meant(fault),
            reason: format!("{host} may not be stopped: {}", verdict.reason),
            next: after_a_no(fault).to_owned(),
        })
    }
}
