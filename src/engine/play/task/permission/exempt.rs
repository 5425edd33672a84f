//! A call that a check run makes for real, because of `check_mode: false`. It never stops a member.

use std::time::Duration;

use crate::engine::cluster::asker::Asker;
use crate::engine::cluster::reading::Reading;
use crate::events::Fault;
use crate::modules::stops::Effects;
use crate::modules::{Failure, OnHost, Script, Stops};
use crate::remote::Permit;

use super::{CallFleet, Watched};

/// Marks the failure of such a call that may stop a member. The task is then only checked, like any other.
pub(crate) const MAY_STOP: &str = "may_stop_a_member";

impl CallFleet<'_> {
    /// Returns when the module may go on: nothing shows that it stops a member, and gates hold any stop that comes all the same.
    pub(super) async fn ask_in_check_run(
        &self,
        asker: &Asker<'_>,
        stops: &Stops<'_>,
        mut effects: Effects,
        script: Script<'_>,
        permit: &Permit,
    ) -> Result<(), Failure> {
        if effects.may_stop() && !effects.other_hosts().is_empty() {
            return Err(may_stop());
        }
        let found = self.members(asker, stops, &mut effects).await?;
        if !found.has_members() || (*stops == Stops::Unknown && effects.is_quiet()) {
            return Ok(());
        }
        // Without root, or for a member that cannot be asked, there is no gate.
        let root = asker.root(self.on).await?.ok().filter(|_| found.unasked.is_none()).ok_or_else(may_stop)?;
        let user = asker.acting().reach(self.on).await?;
        let signs = asker.guard.signs(&asker.fleet, self.on);
        let reading = Reading::of(effects, script.folder.unwrap_or_default(), &user, &found, &signs).await?;
        let all = OnHost { host: self.on.to_owned(), units: found.units.clone() };
        let reloads = found.units.iter().any(|unit| reading.effects.reloads(unit));
        if reading.stops() || reloads || self.needs_turn(asker, stops, &found, all.clone(), &reading).is_some() {
            return Err(may_stop());
        }
        asker.put_gates_with(&all, &root, permit).await?;
        asker.start_ledger(self.on, &root, Duration::ZERO).await?;
        self.start_watch(Watched { root, reading, waits_for_boot: false });
        Ok(())
    }
}

fn may_stop() -> Failure {
    let marked = [(MAY_STOP.to_owned(), true.into())].into_iter().collect();
    Failure::new(Fault::Refused, "a check run stops no member").with(marked)
}
