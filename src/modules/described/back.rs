//! Waits until a member that was stopped is healthy again.

use std::time::{Duration, Instant};

use crate::events::{Fault, Kind};
use crate::modules::guard::carriers::Carriers;
use crate::modules::guard::jobs::is_changing;
use crate::modules::guard::{After, Wish, last_words};
use crate::modules::{Failure, Fleet};
use crate::remote::{Probe, RemotePath, UnitState};

use super::member::Seen;
use super::{Described, judge};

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
    pub(super) async fn is_back(&self, wish: &Wish<'_>, host: &str, unit: &str) -> Result<After, Failure> {
        let member = self.member(wish.fleet, host)?;
        let (begun, limit) = (Instant::now(), member.of.catch_up_timeout);
        let (mut starts, mut why, mut said) = (None, "it does not answer".to_owned(), String::new());
        let (mut revived, mut again) = (member.of.revive.is_none() && member.of.drain.is_none(), PAUSE);
        let mut took = Duration::ZERO;
        loop {
            let (probe, state) = match state(wish.fleet, host, unit).await {
                Ok(found) => found,
                // The host may still be booting.
                Err(failure) if failure.lost && begun.elapsed() < limit => {
                    tokio::time::sleep(RECONNECT).await;
                    continue;
                }
                Err(failure) => return Err(failure),
            };
            let first = *starts.get_or_insert(state.n_restarts().unwrap_or_default());
            let now = match Now::of(&state, first, is_changing(&probe, &state).await) {
                Now::Stopped if Carriers::has(wish.fleet, unit) && probe.members(&[], &[]).await?.1.runs() => Now::Runs,
                Now::Runs if !has_files(&probe, &member.files()?).await? => Now::Stopped,
                now => now,
            };
            match now {
                Now::Stopped => return Ok(After::Stopped),
                Now::Gone(how) => return Err(self.gone((wish, &probe), host, unit, &how).await),
                Now::Changes => why = format!("systemd reports {} ({})", state.active_state(), state.sub_state()),
                Now::Runs => {
                    let asked = Instant::now();
                    let seen = member.look(unit).await?;
                    took = asked.elapsed();
                    if !revived {
                        match member.revive(&seen, wish.say).await {
                            Ok(()) => revived = true,
                            Err(failure) => {
                                why = failure.msg;
                                tokio::time::sleep(again).await;
                                again *= 2;
                            }
                        }
                    } else if let Err(not_yet) = seen.health {
                        why = not_yet;
                    } else if let Err(needed) = seen.needed
                        && self.all_healthy(wish, host).await
                    {
                        // The cluster still has to recover from the stop, which it cannot while another member is down.
                        why = needed;
                    } else {
                        return Ok(After::Back);
                    }
                }
            }
            if begun.elapsed() > limit {
                let why = format!("not healthy after {} s (`catch_up_timeout`): {why}", begun.elapsed().as_secs());
                return Err(self.gone((wish, &probe), host, unit, &why).await);
            }
            if said != why && begun.elapsed() > RECONNECT {
                said.clone_from(&why);
                let (host, act) = (host.to_owned(), "catch up".to_owned());
                (wish.say)(Kind::Progress { host, act, text: said.clone(), done: None, total: None })?;
            }
            // A question may start a whole virtual machine, which the member needs more.
            tokio::time::sleep(PAUSE.max(took)).await;
        }
    }

    async fn all_healthy(&self, wish: &Wish<'_>, host: &str) -> bool {
        let looked = self.look(wish.fleet, host, wish.known).await;
        looked.is_ok_and(|looked| looked.members.iter().all(Seen::is_healthy))
    }

    /// The failure for a member that does not come back, with the last lines of its journal.
    async fn gone(&self, (wish, probe): (&Wish<'_>, &Probe), host: &str, unit: &str, why: &str) -> Failure {
        let (mut fault, mut others) = (Fault::MemberDown, String::new());
        if let Ok(looked) = self.look(wish.fleet, host, wish.known).await {
            let (left, all) = (judge::healthy_without(&looked.members, host), looked.members.len());
            if left < looked.of.stay_of(all) {
                fault = Fault::QuorumLost;
            }
            others = format!("\n{left} of {all} members are healthy");
        }
        let last = last_words(probe, unit).await;
        let text = format!("{host}: {unit} did not come back: {why}{others}\nno other member will be stopped{last}");
        Failure::new(fault, text)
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

async fn state(fleet: &dyn Fleet, host: &str, unit: &str) -> Result<(Probe, UnitState), Failure> {
    let probe = fleet.probe(host).await?.once();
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
