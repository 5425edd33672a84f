//! What is known of a member before its turn, and whether everything is ready for it.

use std::time::Duration;

use semver::Version;

use crate::etcd::checks::{companions, v2_entries};
use crate::etcd::cluster::at_work;
use crate::etcd::cluster::peers::{self, Sent};
use crate::etcd::cluster::survey::{Survey, survey};
use crate::etcd::host::facts::Facts;
use crate::etcd::host::installed::Installed;
use crate::etcd::host::next_start::{is_read, next_start, see};
use crate::etcd::host::tool::Tool;
use crate::etcd::ready::then_argument;
use crate::etcd::release::Binary;
use crate::etcd::start::files::Files;
use crate::etcd::start::rewriting::Hop;
use crate::etcd::start::{often, others};
use crate::etcd::{preflight, stage};
use crate::etcd_rules::{ClusterView, Flags, MemberView};
use crate::remote::Change;
use crate::{Call, Failure, refused};

use super::{Roll, Times, transaction_name};

/// A member, its host and its cluster, as they are before its turn.
pub(super) struct Look {
    pub(super) facts: Facts,
    pub(super) view: MemberView,
    /// The new program, unless it runs already.
    pub(super) binary: Option<Binary>,
    pub(super) place: Installed,
    /// The tools that go with the new program.
    pub(super) tools: Vec<Tool>,
    pub(super) survey: Survey,
    pub(super) times: Times,
    /// How long the member may take to stop.
    pub(super) stop: Duration,
    /// The options of the member's next start.
    pub(super) next: Flags,
    /// What the members that run the new version had sent to each other by then, if the look was taken ahead.
    pub(super) sent: Sent,
}

impl Look {
    /// Looks at the member, and refuses if its next start would not be what runs.
    pub(super) async fn at(call: &Call<'_>, to: &Version) -> Result<Self, Failure> {
        let unit = crate::etcd::unit_of(call);
        at_work::wait(call, unit).await?;
        let facts = Facts::gather(call.fleet, &call.probe, unit).await?;
        facts.may_be_replaced()?;
        // These run in parallel, since none needs another's result: one after the other they would make each member's turn longer.
        let (view, binary, place, tools, survey, times, stop, start_known, read) = tokio::join!(
            facts.awaited_view(call),
            stage::obtain_unless_running(call, &facts, to),
            Installed::find(&call.probe, &facts, to),
            Tool::find(call, &facts, to),
            survey(call.fleet, unit, Some(&facts)),
            Times::of(call, &facts),
            companions::stop_deadline(&call.probe, &facts),
            see(&call.probe, &facts),
            is_read(&call.probe, &facts.unit, &facts.state),
        );
        let view = view?;
        let binary = binary?;
        let place = place?;
        let tools = tools?;
        let times = times?;
        let stop = stop?;
        // What the unit starts may have changed since the preflight checks. The old files are judged too: a rollback returns to them.
        start_known.and(read)?;
        preflight::by_order(call.host, &facts.unit, &facts.state)?;
        let next = next_start(&call.probe, &facts).await?;
        let binary = binary.filter(|binary| binary.sha256 != place.running);
        // Tools are swapped only together with etcd.
        let tools = if binary.is_some() { tools } else { Vec::new() };
        Ok(Self { facts, view, binary, place, tools, survey, times, stop, next, sent: Sent::new() })
    }

    /// The files that change with the program, which are checked for the new release.
    pub(super) async fn files(&self, call: &Call<'_>, from: &Version, to: &Version) -> Result<Files, Failure> {
        let own = often::files(call, &self.facts, &then_argument(call)?).await?;
        let hop = Hop { running: Some(&self.view.version.server), from: Some(from), to };
        // A check run has not upgraded the member to the versions in between, where options are rewritten.
        if hop.running == hop.from {
            preflight::options(call, &self.facts, &self.next, hop)?;
        }
        let files = Files::plan_with(call, &self.facts, hop, own).await?;
        if self.binary.is_some() {
            preflight::same_program(call, &self.place).await?;
            others::program_is_its_own(&call.probe, &self.facts).await?;
        }
        Ok(files)
    }

    /// Checks that everything is staged, and that nothing in the member's log keeps the new version from starting.
    pub(super) async fn is_ready(
        &self,
        call: &Call<'_>,
        files: &Files,
        from: &Version,
        to: &Version,
    ) -> Result<(), Failure> {
        let Some(change) = &call.change else { return Ok(()) };
        self.is_staged(call, change, files, to).await?;
        if self.binary.is_some() {
            v2_entries::none(call, change, &self.facts, &self.next, &self.tools, from, to).await?;
        }
        Ok(())
    }

    /// Checks that the program and the operator's files are staged, and stages quorate's own files.
    async fn is_staged(&self, call: &Call<'_>, change: &Change, files: &Files, to: &Version) -> Result<(), Failure> {
        let parts = self.binary.as_ref().map(|binary| stage::parts(&self.place, binary, &self.tools));
        let missing = stage::missing(&call.probe, parts.unwrap_or_default()).await?;
        let missing = missing.first().map(|(place, _)| (place.staged.clone(), to.to_string()));
        let unstaged = files.unstaged(call).await?;
        for file in unstaged.iter().filter(|file| file.wanted.own) {
            file.stage(call, change).await?;
        }
        let unstaged = unstaged.iter().find(|file| !file.wanted.own);
        let unstaged = unstaged.map(|file| (file.staged(), file.wanted.dest.to_string()));
        match missing.or(unstaged) {
            None => Ok(()),
            Some((staged, what)) => {
                Err(refused(call.host, format!("{staged} is not the staged {what}; run the task etcd_stage first")))
            }
        }
    }

    /// The member's turn, with permission to change the host.
    pub(super) fn into_roll<'c>(
        self,
        call: &'c Call<'c>,
        change: Change,
        seen: ClusterView,
        files: Files,
        hop: peers::Hop<'_>,
    ) -> Roll<'c> {
        let swapped = self.binary.is_some();
        let want = self.binary.map_or_else(|| self.place.running.clone(), |binary| binary.sha256);
        Roll {
            call,
            change,
            facts: self.facts,
            // While a transaction is watched, a lost connection must be reported at once.
            survey: self.survey.once(),
            seen,
            place: self.place,
            tools: self.tools,
            files,
            swapped,
            only_restarted: false,
            from: hop.from.clone(),
            transaction: transaction_name(call, hop.to),
            to: hop.to.clone(),
            member: self.view.name,
            way_back: hop.back,
            want,
            stop: self.stop,
            start: self.times.start,
            back: self.times.back,
            gate: self.times.gate,
        }
    }
}
