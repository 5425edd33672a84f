//! Ends a turn: waits until its members are back, or notes that they were left down.

use std::time::Duration;

use crate::engine::cluster::gates;
use crate::engine::live::members::Down;
use crate::engine::run::halt::Halt;
use crate::events::Fault;
use crate::modules::{After, Failure, OnHost};

use super::Asker;

/// The interval between two looks at a stopped member whose task still runs.
const AGAIN: Duration = Duration::from_millis(200);

impl Asker<'_> {
    /// Waits until the members that had permission are back. Members that are still stopped when the task has ended count as left down.
    pub(crate) async fn settle(&self, on: &OnHost, is_over: impl Fn() -> bool) -> Result<(), Failure> {
        let engine = self.engine();
        loop {
            let over = is_over();
            match self.back(on).await {
                Ok(After::Back) => {
                    self.end_turn(on).await;
                    return Ok(());
                }
                Ok(After::Stopped) if over => {
                    self.leave_down(on, false);
                    return Ok(());
                }
                Ok(After::Stopped) => tokio::time::sleep(AGAIN).await,
                Err(failure) => {
                    let mut halt = Halt::of_host(&on.host, &failure);
                    if failure.fault != Fault::Unreachable {
                        halt.next = format!(
                            "find the cause on {0} and restart {1} there. If this run changed files on other members' hosts too, correct them \
                             before anything restarts these members: the next run notifies the handlers that are still due",
                            on.host,
                            on.units.join(", ")
                        );
                    }
                    engine.members.close_for(halt);
                    return Err(failure);
                }
            }
        }
    }

    /// Waits briefly for members that were ended past systemd, which therefore cannot say whether they will start. Otherwise they count as left down.
    pub(crate) async fn settle_within(&self, on: &OnHost, time: Duration) {
        if self.is_back_within(on, time).await {
            self.end_turn(on).await;
        } else {
            self.leave_down(on, true);
        }
    }

    /// Waits for the members that are still down when their host has no more tasks. Fails unless all come back.
    pub(crate) async fn settle_last(&self) -> Result<(), Halt> {
        let members = &self.engine().members;
        let down = members.state().down.clone();
        for down in down.iter().filter(|down| down.may_return) {
            // A failure ends the permissions, with its reason.
            let _ = Asker { by: &down.by, task: &down.task, ..*self }.settle(&down.on, || true).await;
            members.goes_on()?;
        }
        let stays = members.state().down.iter().any(|now| down.iter().any(|before| before.on == now.on));
        if stays { Err(members.left_down()) } else { Ok(()) }
    }

    pub(crate) async fn is_back_within(&self, on: &OnHost, time: Duration) -> bool {
        matches!(tokio::time::timeout(time, self.back(on)).await, Ok(Ok(After::Back)))
    }

    /// Ends the turn of members that are back.
    async fn end_turn(&self, on: &OnHost) {
        let engine = self.engine();
        // This arms their gates again. The guard reports a host that does not answer.
        let _ = gates::look(engine, &on.host, false).await;
        let is_last = {
            let state = engine.members.state();
            state.holders.iter().chain(state.down.iter().map(|down| &down.on)).all(|other| other == on)
        };
        if is_last {
            self.guard.release_locks(&self.fleet).await;
        }
        engine.members.mark_back(on);
    }

    fn leave_down(&self, on: &OnHost, may_return: bool) {
        let by = self.by.to_owned();
        let task = self.task.to_owned();
        self.engine().members.mark_down(Down { on: on.clone(), by, task, may_return });
    }
}
