//! A gate holds up every stop of a unit while a run works on its host: the stop waits there, whoever requested it and by whatever command, and the
//! unit stays active. `state.sh` describes how; `gate.sh` has the orders, and `keeper.sh` decides while no run does.

use std::time::Duration;

use super::job::{Job, RunOptions};
use super::{Change, Probe, RemoteError, check_unit_name};

/// The program of the gates, of which each host with a gate has a copy.
const PROGRAM: &str = concat!(include_str!("state.sh"), include_str!("keeper.sh"), include_str!("gate.sh"));
const ORDER: &str = include_str!("order.sh");
/// Prints the units whose stops wait at a gate.
const WAITING: &str = concat!(
    include_str!("state.sh"),
    r#"for folder in "$gates"/*; do choose "${folder##*/}"; ! waits || is_open || printf '%s\n' "$unit"; done"#
);

/// Prints the seconds since the boot, and then until when gates outlive their runs.
const STAYS: &str = "cut -d. -f1 /proc/uptime; cut -d' ' -f1 /run/quorate/gates/*/stays/* 2>/dev/null; true";

/// How a gate decides while no run does. The members take turns by the clock, and a stop passes only while the member's peers are connected to it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GateRule {
    /// The member's position in its cluster, from 0.
    pub place: usize,
    /// The number of members.
    pub members: usize,
    /// How many other members must be connected.
    pub peers: usize,
    /// The length of a turn.
    pub apart: Duration,
    /// How long a connection must have lasted.
    pub steady: Duration,
    /// The ports of connections between members. Without any, stops wait for as long as a run is silent.
    pub ports: Vec<u16>,
    /// Whether each member connects to all others, so that only these connections count.
    pub dials: bool,
}

impl GateRule {
    /// Returns the rule for a member whose gate cannot see the others. `back` is how long a member may take to be healthy again.
    #[must_use]
    pub fn by_the_clock(place: usize, members: usize, back: Duration) -> Self {
        let members = members.max(place + 1);
        Self { place, members, peers: members - 1, apart: back, steady: back, ports: Vec::new(), dials: false }
    }

    /// Returns the rule as `keeper.sh` reads it.
    fn line(&self) -> String {
        let Self { place, members, peers, .. } = self;
        let (apart, steady) = (self.apart.as_secs().max(30), self.steady.as_secs());
        let ports: Vec<String> = self.ports.iter().map(u16::to_string).collect();
        let direction = if self.dials { "out" } else { "any" };
        format!("{place} {members} {peers} {apart} {steady} {direction} {}", ports.join(" "))
    }
}

/// The answer of a gate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GateAnswer {
    /// The ID of the host's current boot.
    pub(crate) boot: String,
    /// What is waiting; `None` if the order does not look.
    pub(crate) at: Option<AtGate>,
    /// A stop has permission, and has not started.
    pub(crate) passing: bool,
    /// A run has refused the waiting stop, and no command has asked for it since.
    pub(crate) held: bool,
    /// The member's process has ended without permission.
    pub(crate) ended: bool,
    /// A stop has passed while the run was silent.
    pub(crate) passed_alone: bool,
    /// The permission was not accepted, because the run has been silent.
    pub(crate) stale: bool,
    /// The stop was cancelled, because it held up a package manager.
    pub(crate) cancelled: bool,
    /// The host has not finished its boot, so some commands ignore the gate.
    pub(crate) boots: bool,
}

impl GateAnswer {
    fn from_text(text: &str) -> Self {
        let has = |word: &str| text.lines().any(|line| line == word);
        let at = text.lines().find_map(|line| match line {
            "free" | "passing" => Some(AtGate::Nobody),
            "waits" => Some(AtGate::Stop),
            "down" => Some(AtGate::HostDown),
            "gone" => Some(AtGate::NoGate),
            _ => None,
        });
        Self {
            boot: text.lines().find_map(|line| line.strip_prefix("boot ")).unwrap_or_default().to_owned(),
            at,
            passing: has("passing"),
            held: has("held"),
            ended: has("ended"),
            passed_alone: has("alone"),
            stale: has("stale"),
            cancelled: has("cancelled"),
            boots: has("boots"),
        }
    }
}

/// What is waiting at a gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AtGate {
    /// No stop is waiting.
    Nobody,
    /// A stop is waiting.
    Stop,
    /// A stop is waiting, because the whole host is shutting down.
    HostDown,
    /// The gate is missing: the host has rebooted, or the gate was removed.
    NoGate,
}

/// An order to a gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GateOrder {
    /// Let one stop through.
    Grant,
    /// Let the waiting stop through, if there is one.
    LetThrough,
    /// Withdraw the permission for one stop, if it was not used.
    TakeBack,
    /// Let all stops through.
    Open,
    /// Make stops wait again.
    Shut,
    /// Keep the waiting stop waiting after the run has ended.
    Hold,
    /// Cancel stops from now on; a stop that is already waiting keeps waiting.
    Refuse,
    /// Remove the gate, unless another run needs it or a stop is waiting at it.
    Leave,
}

impl GateOrder {
    /// The name of the drop-in that is the gate of earlier releases.
    pub const DROP_IN: &str = "zz-quorate-gate.conf";
    /// The beginning of the names of the units that are gates.
    pub(super) const UNITS: &str = "quorate-hold-";

    fn word(self) -> &'static str {
        match self {
            Self::Grant => "grant",
            Self::LetThrough => "let_through",
            Self::TakeBack => "take_back",
            Self::Open => "open",
            Self::Shut => "shut",
            Self::Hold => "hold",
            Self::Refuse => "refuse",
            Self::Leave => "leave",
        }
    }
}

/// A run's gate before the stops of one unit.
#[derive(Clone)]
pub(crate) struct Gate {
    change: Change,
    unit: String,
    run: String,
}

impl Gate {
    /// Sets up the gate, or joins the run that did so. Fails unless the gate holds.
    pub(crate) async fn put(&self, rule: &GateRule) -> Result<GateAnswer, RemoteError> {
        let now = jiff::Timestamp::now().as_second().to_string();
        self.send("put", &[&now, &rule.line()], Some(PROGRAM)).await
    }

    /// Asks what is waiting, and renews the run's lease. `closely` also finds a stop that systemd has only just queued.
    pub(crate) async fn look(&self, closely: bool) -> Result<GateAnswer, RemoteError> {
        let answer = self.send("look", &[if closely { "closely" } else { "" }], None).await?;
        match answer.at {
            Some(_) => Ok(answer),
            None => Err(self.change.probe.host.answer("look at the gate", "expected the state of the gate")),
        }
    }

    pub(crate) async fn order(&self, order: GateOrder) -> Result<GateAnswer, RemoteError> {
        self.send(order.word(), &[], None).await
    }

    /// Keeps the gate for this long from now, also if the run ends earlier. If that is only `for_shutdown`, the gate goes when the shutdown is cancelled.
    pub(crate) async fn stay(&self, time: Duration, for_shutdown: bool) -> Result<GateAnswer, RemoteError> {
        self.send("stay", &[&time.as_secs().to_string(), if for_shutdown { "shutdown" } else { "" }], None).await
    }

    /// Leaves the gate, also for the run that this one has resumed.
    pub(crate) async fn leave(&self, resumed: Option<&str>) -> Result<GateAnswer, RemoteError> {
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

impl Probe {
    /// Returns for how many seconds the host's gates stay without a run.
    pub(crate) async fn gates_stay(&self) -> Result<u64, RemoteError> {
        let said = self.ask("look for gates that stay", STAYS, &[], 64 * 1024).await?;
        let said = String::from_utf8_lossy(&said);
        let mut times = said.lines().filter_map(|line| line.parse::<u64>().ok());
        let now = times.next().unwrap_or_default();
        Ok(times.max().unwrap_or_default().saturating_sub(now))
    }

    /// Returns the units whose stops wait at a gate.
    pub(crate) async fn stops_on_hold(&self) -> Result<Vec<String>, RemoteError> {
        let said = self.ask("look for stops on hold", WAITING, &[], 64 * 1024).await?;
        Ok(String::from_utf8_lossy(&said).lines().map(str::to_owned).collect())
    }
}

impl Change {
    /// Returns the run's access to the gate of a unit, which need not exist.
    pub(crate) fn gate(&self, unit: &str, run: &str) -> Gate {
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
