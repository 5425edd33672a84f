//! A gate holds up every stop of a unit while a run works on its host: the stop waits there, whoever requested it and by whatever command, and the
//! unit stays active. `state.sh` describes how; `gate.sh` has the orders, and `keeper.sh` decides while no run does.

use std::time::Duration;

/// The program of the gates, of which each host with a gate has a copy.
pub(super) const PROGRAM: &str = concat!(include_str!("state.sh"), include_str!("keeper.sh"), include_str!("gate.sh"));
pub(super) const ORDER: &str = include_str!("order.sh");
/// Prints the units whose stops wait at a gate.
pub(super) const WAITING: &str = concat!(
    include_str!("state.sh"),
    r#"for folder in "$gates"/*; do choose "${folder##*/}"; ! waits || is_open || printf '%s\n' "$unit"; done"#
);

/// Prints the seconds since the boot, and then until when gates outlive their runs.
pub(super) const STAYS: &str = "cut -d. -f1 /proc/uptime; cut -d' ' -f1 /run/quorate/gates/*/stays/* 2>/dev/null; true";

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

    /// Makes the gate count the connections that its member opens to these ports of its peers. A turn then lasts for `apart`.
    #[must_use]
    pub fn dialling(self, ports: Vec<u16>, apart: Duration) -> Self {
        Self { apart, ports, dials: true, ..self }
    }

    /// Returns the rule as `keeper.sh` reads it.
    pub(super) fn line(&self) -> String {
        let Self { place, members, peers, .. } = self;
        let (apart, steady) = (self.apart.as_secs().max(30), self.steady.as_secs());
        let ports: Vec<String> = self.ports.iter().map(u16::to_string).collect();
        let direction = if self.dials { "out" } else { "any" };
        format!("{place} {members} {peers} {apart} {steady} {direction} {}", ports.join(" "))
    }
}

/// The answer of a gate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct GateAnswer {
    /// The ID of the host's current boot.
    pub boot: String,
    /// What is waiting; `None` if the order does not look.
    pub at: Option<AtGate>,
    /// A stop has permission, and has not started.
    pub passing: bool,
    /// A run has refused the waiting stop, and no command has asked for it since.
    pub held: bool,
    /// The member's process has ended without permission.
    pub ended: bool,
    /// A stop has passed while the run was silent.
    pub passed_alone: bool,
    /// The permission was not accepted, because the run has been silent.
    pub stale: bool,
    /// The stop was cancelled, because it held up a package manager.
    pub cancelled: bool,
    /// The host has not finished its boot, so some commands ignore the gate.
    pub boots: bool,
}

impl GateAnswer {
    pub(super) fn from_text(text: &str) -> Self {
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

    pub(super) fn word(self) -> &'static str {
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
