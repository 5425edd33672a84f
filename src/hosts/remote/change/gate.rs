//! A run's orders to the stop gate of a unit.

use std::time::Duration;

use super::Change;
use crate::remote::gate::{AtGate, GateAnswer, GateOrder, GateRule, ORDER, PROGRAM};
use crate::remote::host::job::{Job, RunOptions};
use crate::remote::{RemoteError, check_unit_name};

/// A run's gate before the stops of one unit.
#[derive(Clone)]
#[doc(hidden)]
pub struct Gate {
    change: Change,
    unit: String,
    run: String,
}

impl Gate {
    /// Sets up the gate, or joins the run that did so. Fails unless the gate holds.
    pub async fn put(&self, rule: &GateRule) -> Result<GateAnswer, RemoteError> {
        let now = jiff::Timestamp::now().as_second().to_string();
        self.send("put", &[&now, &rule.line()], Some(PROGRAM)).await
    }

    /// Asks what is waiting, and renews the run's lease. `closely` also finds a stop that systemd has only just queued.
    pub async fn look(&self, closely: bool) -> Result<GateAnswer, RemoteError> {
        let answer = self.send("look", &[if closely { "closely" } else { "" }], None).await?;
        match answer.at {
            Some(_) => Ok(answer),
            None => Err(self.change.probe.host.answer("look at the gate", "expected the state of the gate")),
        }
    }

    pub async fn order(&self, order: GateOrder) -> Result<GateAnswer, RemoteError> {
        self.send(order.word(), &[], None).await
    }

    /// Keeps the gate for this long from now, also if the run ends earlier. If that is only `for_shutdown`, the gate goes when the shutdown is cancelled.
    pub async fn stay(&self, time: Duration, for_shutdown: bool) -> Result<GateAnswer, RemoteError> {
        self.send("stay", &[&time.as_secs().to_string(), if for_shutdown { "shutdown" } else { "" }], None).await
    }

    /// Leaves the gate, also for the run that this one has resumed.
    pub async fn leave(&self, resumed: Option<&str>) -> Result<GateAnswer, RemoteError> {
        self.send(GateOrder::Leave.word(), resumed.as_slice(), None).await
    }

    async fn send(&self, order: &str, more: &[&str], input: Option<&str>) -> Result<GateAnswer, RemoteError> {
        let (host, unit) = (&self.change.probe.host, &self.unit);
        let verb = if order == "look" { "look at".to_owned() } else { order.replace('_', " ") };
        let act = format!("{verb} the gate before stops of {unit}");
        check_unit_name(host, &act, unit)?;
        let args = [&[order, unit, &self.run], more].concat();
        let options = RunOptions { stdin: input.map(|text| text.as_bytes().to_vec()), ..RunOptions::default() };
        let ran = host.perform(Job::script(&act, ORDER, &args).with(&options).brief()).await?;
        if !ran.success() {
            return Err(host.failed(&act, ran.words()));
        }
        Ok(GateAnswer::from_text(&String::from_utf8_lossy(&ran.stdout)))
    }
}

impl Change {
    /// Returns the run's access to the gate of a unit, which need not exist.
    #[doc(hidden)]
    pub fn gate(&self, unit: &str, run: &str) -> Gate {
        Gate { change: self.clone(), unit: unit.to_owned(), run: run.to_owned() }
    }

    /// Sets up the gate, or joins the run that did so. `place` is the member's position in its cluster. Returns whether systemd has read changed files
    /// of the unit for that, which is never necessary.
    ///
    /// # Errors
    /// When the gate could not be set up.
    pub async fn put_gate(&self, unit: &str, run: &str, place: usize) -> Result<bool, RemoteError> {
        let rule = GateRule::by_the_clock(place, 3, Duration::from_secs(600));
        self.gate(unit, run).put(&rule).await.map(|_| false)
    }

    /// What is waiting at the gate. The question also renews the run's lease.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn look_at_gate(&self, unit: &str, run: &str) -> Result<AtGate, RemoteError> {
        Ok(self.gate(unit, run).look(false).await?.at.unwrap_or(AtGate::NoGate))
    }

    /// Gives the gate an order.
    ///
    /// # Errors
    /// When the host does not confirm it.
    pub async fn order_gate(&self, unit: &str, run: &str, order: GateOrder) -> Result<(), RemoteError> {
        if self.gate(unit, run).order(order).await?.stale {
            return Err(self.probe.host.failed("open the gate", "the run's lease has expired; look at the gate first"));
        }
        Ok(())
    }
}
