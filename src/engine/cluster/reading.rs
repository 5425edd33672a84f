//! What a text would do to the members of a host, with the scripts that it runs there and the units that systemd stops along with others.

use std::collections::BTreeSet;

use crate::modules::guard::search::Found;
use crate::modules::stops::Effects;
use crate::modules::{Failure, Signs};
use crate::remote::Probe;

/// How many scripts deep a command is followed, and how many programs are looked up at each step.
const DEPTH: usize = 3;
const PROGRAMS: usize = 200;
/// How many started units are read.
const UNITS: usize = 8;

/// A text, read for one host.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reading {
    pub(crate) effects: Effects,
    /// All units that systemd would stop.
    pub(crate) stopped: Vec<String>,
    /// The members among them.
    pub(crate) members: Vec<String>,
    /// Whether one of these is stopped by the start of a unit that conflicts with it. That unit does not wait for the gate.
    pub(crate) conflicts: bool,
    /// Whether the text ends a member past its gate, and names it.
    pub(crate) forces: bool,
}

impl Reading {
    /// Reads the scripts that a text runs in this folder, and asks systemd about its units.
    pub(crate) async fn of(
        mut effects: Effects,
        folder: &str,
        probe: &Probe,
        found: &Found,
        signs: &Signs,
    ) -> Result<Self, Failure> {
        // Such a unit is a script by another name.
        for unit in effects.started.clone().iter().filter(|unit| !found.units.contains(unit)).take(UNITS) {
            let state = probe.unit(unit).await.ok().filter(|state| state.kind() == "oneshot").unwrap_or_default();
            state.exec_start().iter().for_each(|command| effects.add(&command.argv.join(" ")));
        }
        let mut read: BTreeSet<String> = ["systemctl", "sleep", "sudo"].map(str::to_owned).into();
        for _ in 0..DEPTH {
            let new: Vec<String> = effects.paths().difference(&read).take(PROGRAMS).cloned().collect();
            let names: Vec<&str> =
                new.iter().map(String::as_str).filter(|name| name.len() < 256 && !name.contains('\0')).collect();
            if names.is_empty() || effects.is_quiet() {
                break;
            }
            effects.add(&probe.scripts(folder, &names).await?);
            read.extend(new);
        }
        let mut stopped = effects.stopped.clone();
        let is_only_member =
            |units: &[String]| found.unasked.is_none() && found.units.len() == 1 && units == found.units;
        if !stopped.is_empty() && !is_only_member(&stopped) {
            stopped.extend(probe.stopped_by(&effects.stopped, &[]).await?);
        }
        let mut conflicts = false;
        if !effects.started.is_empty() && !is_only_member(&effects.started) {
            let others = probe.stopped_by(&[], &effects.started).await?;
            conflicts = others.iter().any(|unit| found.units.contains(unit));
            stopped.extend(others);
        }
        let members = found.units.iter().filter(|unit| stopped.contains(unit)).cloned().collect();
        let mut processes = Vec::new();
        for unit in found.units.iter().filter(|_| !effects.killed.is_empty()) {
            let state = probe.unit(unit).await.unwrap_or_default();
            processes.extend(state.main_pid());
        }
        processes.extend(found.apart.members.iter().map(|(_, process)| *process).filter(|process| *process != 0));
        effects.forces |= processes.iter().any(|process| effects.killed.contains(process));
        let names = found.units.iter().chain(&signs.units).chain(&signs.programs);
        let names: Vec<&str> =
            names.filter_map(|name| name.split(['.', '@', '*', '-']).next()).filter(|name| !name.is_empty()).collect();
        Ok(Self { forces: effects.ends(&names), effects, stopped, members, conflicts })
    }

    /// Whether the text shows a stop of a member.
    pub(crate) fn stops(&self) -> bool {
        self.stops_now() || self.effects.schedules
    }

    /// Whether the text shows a stop of a member that is not a scheduled shutdown.
    pub(crate) fn stops_now(&self) -> bool {
        self.forces || self.effects.shuts_down || !self.members.is_empty()
    }
}
