//! Waits until a member that was stopped is healthy again.

use std::time::{Duration, Instant};

use crate::events::{Cause, Fault, Kind};
use crate::guards::guard::carriers::Carriers;
use crate::guards::guard::jobs::is_changing;
use crate::guards::guard::{After, OnHost, PermissionRequest, last_words};
use crate::remote::{Probe, RemotePath, UnitState};
use crate::{Failure, Fleet};

use super::history::History;
use super::judge::Count;
use super::look::Described;
use super::seen::{Life, Seat, Seen};
use super::turn::PATIENCE;
use super::units;

/// The pause between two questions.
const PAUSE: Duration = Duration::from_millis(500);
/// The pause between two attempts to reach a host again; sshd counts refused connections against us (PerSourcePenalties, OpenSSH 9.8).
const RECONNECT: Duration = Duration::from_secs(3);
/// After this many restarts by systemd, a program counts as one that does not stay up.
const STARTS: u32 = 2;

/// What systemd says about a member.
enum Now {
    Stopped,
    /// It failed, or keeps failing.
    Gone(String),
    Runs,
    /// It starts or stops at the moment.
    Changes,
}

impl Now {
    fn of(state: &UnitState, starts: u32, is_changing: bool) -> Self {
        match state.active_state() {
            _ if is_changing => Self::Changes,
            "inactive" => Self::Stopped,
            "failed" => Self::Gone(format!("systemd reports failed ({})", state.result())),
            _ if state.n_restarts().unwrap_or_default() >= starts + STARTS => Self::Gone("it keeps exiting".to_owned()),
            _ if state.is_up() => Self::Runs,
            "active" => Self::Stopped,
            _ => Self::Changes,
        }
    }
}

impl Described {
    /// Waits for these members, and for those that could not serve without them.
    pub(super) async fn wait_until_back(&self, request: &PermissionRequest<'_>, on: &OnHost) -> Result<After, Failure> {
        let history = History::of(request.fleet, &self.name);
        let is_early = history.lock().early.iter().any(|early| early.host == on.host);
        if self.wait_for_host(request, on, is_early).await? == After::Stopped {
            return Ok(After::Stopped);
        }
        history.lock().mended = None;
        history.lock().back.insert(on.host.clone(), Instant::now());
        let hosts = self.hosts_of(request.fleet, &on.host)?;
        let is_due = |early: &mut OnHost| !is_early && hosts.contains(&early.host.as_str());
        let due: Vec<OnHost> = history.lock().early.extract_if(.., is_due).collect();
        for early in due {
            self.wait_for_host(request, &early, false).await?;
        }
        Ok(After::Back)
    }

    async fn wait_for_host(
        &self,
        request: &PermissionRequest<'_>,
        on: &OnHost,
        is_early: bool,
    ) -> Result<After, Failure> {
        let Some(of) = self.hosts.get(&on.host) else { return Ok(After::Back) };
        let started = Instant::now();
        let seats = loop {
            match self.seats_on(request.fleet, &on.host, request.known).await {
                Err(failure) if failure.lost && started.elapsed() < of.catch_up_timeout => {
                    tokio::time::sleep(RECONNECT).await
                }
                seats => break seats?,
            }
        };
        for seat in seats.iter().filter(|seat| seat.is_among(on)) {
            let unit = seat.units.iter().find(|unit| on.units.contains(unit)).map_or(seat.first_unit(), String::as_str);
            if Box::pin(self.wait_for_member(request, seat, unit, is_early)).await? == After::Stopped {
                return Ok(After::Stopped);
            }
        }
        Ok(After::Back)
    }

    /// Waits for the member that was last in this unit.
    async fn wait_for_member<'s>(
        &self,
        request: &PermissionRequest<'_>,
        seat: &'s Seat,
        mut unit: &'s str,
        is_early: bool,
    ) -> Result<After, Failure> {
        let host = seat.host.as_str();
        let member = self.member(request.fleet, host)?;
        let started = Instant::now();
        let limit = member.of.catch_up_timeout;
        let mut starts = None;
        let mut why = Cause::new("it does not answer");
        let mut said = String::new();
        let mut revived = member.of.revive.is_none() && member.of.drain.is_none();
        let mut again = PAUSE;
        let mut took = Duration::ZERO;
        loop {
            let (probe, state) = match state(request.fleet, seat, &mut unit).await {
                Ok(found) => found,
                // The host may still be booting.
                Err(failure) if failure.lost && started.elapsed() < limit => {
                    tokio::time::sleep(RECONNECT).await;
                    continue;
                }
                Err(failure) => return Err(failure),
            };
            let first = *starts.get_or_insert(state.n_restarts().unwrap_or_default());
            let now = match Now::of(&state, first, is_changing(&probe, &state).await) {
                Now::Stopped if Carriers::has(request.fleet, unit) && probe.members(&[], &[]).await?.1.runs() => {
                    Now::Runs
                }
                Now::Runs if !has_files(&probe, &member.files()?).await? => Now::Stopped,
                now => now,
            };
            match now {
                Now::Stopped => return Ok(After::Stopped),
                Now::Gone(how) => {
                    let cause = Cause::on(host, format!("{unit} did not come back: {how}"));
                    return Err(self.gone(request, &probe, host, unit, cause).await);
                }
                Now::Changes => {
                    why = Cause::new(format!("systemd reports {} ({})", state.active_state(), state.sub_state()))
                }
                Now::Runs => {
                    let asked = Instant::now();
                    let seen = member.look(seat).await;
                    took = asked.elapsed();
                    if is_early && seen.life == Life::Broken && started.elapsed() > PATIENCE.min(limit / 2) {
                        return Ok(After::Back);
                    }
                    if !revived {
                        match member.in_unit(unit).revive(&seen, request.say).await {
                            Ok(()) => revived = true,
                            Err(failure) => {
                                why = *failure.cause;
                                tokio::time::sleep(again).await;
                                again *= 2;
                            }
                        }
                    } else if let Some(not_yet) = self.lacks(request, &seen).await {
                        why = Cause::new(not_yet);
                    } else {
                        return Ok(After::Back);
                    }
                }
            }
            if started.elapsed() > limit {
                let waited = started.elapsed().as_secs();
                let cause = why
                    .quoted_on(host, &format!("{unit} did not come back: not healthy after {waited} s: "))
                    .followed_by("\nif it only needs more time, raise the guard's `catch_up_timeout`");
                return Err(self.gone(request, &probe, host, unit, cause).await);
            }
            if said != why.to_string() && started.elapsed() > RECONNECT {
                said = why.to_string();
                let host = host.to_owned();
                let act = "catch up".to_owned();
                (request.say)(Kind::Progress { host, act, text: said.clone(), done: None, total: None })?;
            }
            // A question may start a whole virtual machine, which the member needs more.
            tokio::time::sleep(PAUSE.max(took)).await;
        }
    }

    /// Returns why a member that runs is not back yet.
    async fn lacks(&self, request: &PermissionRequest<'_>, seen: &Seen) -> Option<String> {
        if let Err(why) = &seen.health {
            return Some(why.clone());
        }
        let on = seen.alone();
        let needed = seen.needed.as_ref().filter(|unmet| !unmet.lasts);
        if needed.is_none() && seen.size.is_none() {
            return None;
        }
        let seats = self.seats_around(request.fleet, &on, request.known).await.ok()?;
        if needed.is_none() && seen.size >= seats.first().map(Vec::len) {
            return None;
        }
        let members = self.ask_all(request.fleet, &seats).await.ok()?.concat();
        // It may have started as a cluster of its own.
        let own = members.iter().find(|other| other.seat.is_among(&on)).and_then(|own| own.health.clone().err());
        // The cluster still has to recover from the stop, which it cannot while another member is down.
        own.or_else(|| needed.filter(|_| members.iter().all(Seen::is_healthy)).map(|unmet| unmet.why.clone()))
    }

    /// The failure for a member that does not come back, with the last lines of its journal.
    async fn gone(
        &self,
        request: &PermissionRequest<'_>,
        probe: &Probe,
        host: &str,
        unit: &str,
        cause: Cause,
    ) -> Failure {
        let mut fault = Fault::MemberDown;
        let mut others = String::new();
        let on = OnHost { host: host.to_owned(), units: vec![unit.to_owned()] };
        if let Some(members) = self.look(request.fleet, &on, request.known).await.unwrap_or_default().first() {
            let count = Count::of(members, Some(&on), self.hosts.get(host).and_then(|of| of.stay));
            let left = members.iter().filter(|seen| seen.is_healthy() && !seen.seat.is_among(&on)).count();
            let all = members.len();
            if count.left < count.must {
                fault = Fault::QuorumLost;
            }
            others = format!("\n{left} of {all} members are healthy");
        }
        let last = last_words(probe, unit).await;
        Failure::of(fault, cause.followed_by(&format!("{others}\nno other member will be stopped{last}")))
    }
}

/// Whether one of the member's files is there, if it has any: a static pod is stopped by moving its manifest away.
async fn has_files(probe: &Probe, files: &[String]) -> Result<bool, Failure> {
    for file in files {
        let Some(path) = RemotePath::from_absolute(file) else { return Ok(true) };
        if probe.is_there(&path).await? {
            return Ok(true);
        }
    }
    Ok(files.is_empty())
}

/// Returns the state of a member, which may have moved to another of its units.
async fn state<'s>(fleet: &dyn Fleet, seat: &'s Seat, unit: &mut &'s str) -> Result<(Probe, UnitState), Failure> {
    let probe = fleet.probe(&seat.host).await?.once();
    *unit = units::in_use(&probe, seat).await?.unwrap_or(unit);
    let state = probe.unit(unit).await?;
    Ok((probe, state))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_without_a_main_process_is_judged_by_its_state() {
        let of = |text: &str| match Now::of(&UnitState::from_show(text), 0, text.contains("Job=")) {
            Now::Stopped => "stopped",
            Now::Gone(_) => "gone",
            Now::Runs => "runs",
            Now::Changes => "changes",
        };
        assert_eq!(of("ActiveState=active\nSubState=running\nMainPID=7\n"), "runs");
        // A SysV script's program, while it runs and after it has ended.
        assert_eq!(of("ActiveState=active\nSubState=running\nMainPID=0\n"), "runs");
        assert_eq!(of("ActiveState=active\nSubState=exited\nMainPID=0\n"), "stopped");
        assert_eq!(of("ActiveState=failed\nSubState=failed\nMainPID=0\n"), "gone");
        assert_eq!(of("ActiveState=activating\nSubState=auto-restart\nMainPID=0\n"), "changes");
        assert_eq!(of("ActiveState=activating\nSubState=start\nMainPID=9\nNRestarts=2\n"), "gone");
        assert_eq!(of("ActiveState=inactive\nSubState=dead\nMainPID=0\nJob=12\n"), "changes");
    }
}
