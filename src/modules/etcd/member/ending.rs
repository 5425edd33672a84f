//! What the receipt of a transaction means for the run, and the rollback when the member serves but never joins.

use std::time::{Duration, Instant};

use crate::etcd::cluster::survey::{fault_by_quorum, fault_of, is_lost, serving};
use crate::etcd::host::facts::Facts;
use crate::etcd::host::failures::followed_by;
use crate::etcd::host::installed::running;
use crate::etcd::host::next_start::{is_read, next_start, see};
use crate::etcd::host::tool::Tool;
use crate::etcd::start::often;
use crate::etcd_rules::{ClusterVersion, ClusterView, WayBack, is_to_blame, may_stop, refuses_risen};
use crate::events::{Fault, Kind};
use crate::remote::{Receipt, Swap, TakeBack, Transaction, TransactionEnd};
use crate::{Failure, Outcome, refused};

use super::transaction::ExpectedFiles;
use super::watch::{self, Watched};
use super::{Roll, outcome};

/// How long a member on its old binary may take to be healthy again before it is reported as down: two elections and a margin.
const SOUND: Duration = Duration::from_secs(20);
/// The outcome of a member that passed the gate. Only a cluster is "upgraded", once all members have caught up and it has agreed on the version.
const CAUGHT_UP: &str = "caught up";

impl Roll<'_> {
    /// Acts on the receipt.
    pub(super) async fn end(self, transaction: &Transaction, watched: Watched) -> Result<Outcome, Failure> {
        let Watched { receipt, caught_up, .. } = watched;
        match receipt.end {
            TransactionEnd::Done if caught_up => self.caught_up(&receipt).await,
            TransactionEnd::Done => self.gate_or_back(receipt, &transaction.name).await,
            TransactionEnd::Refused => Err(self.refused_there(&receipt.detail)),
            TransactionEnd::RolledBack => Err(self.rolled_back(&receipt.detail, &transaction.name, receipt.down).await),
            TransactionEnd::NotServing | TransactionEnd::Down if self.only_restarted => {
                Err(self.down(&self.nothing_to_go_back_to(&receipt.detail), &transaction.name).await)
            }
            TransactionEnd::NotServing => Err(self.down(&self.left(&receipt.detail), &transaction.name).await),
            TransactionEnd::Down => Err(self.down(&receipt.detail, &transaction.name).await),
        }
    }

    /// The failure when the host found something other than what was checked, right before it would have stopped the member.
    pub(super) fn refused_there(&self, why: &str) -> Failure {
        let what = format!(
            "{why}\nnothing was stopped: the member still runs as before, and no later member is touched\n\
             find out what changes {} on this host during the transaction, or kills the transaction, then run the playbook again; everything is re-checked",
            self.facts.unit
        );
        refused(self.host(), what)
    }

    /// Called when the new program serves: waits until its member has caught up, or rolls back.
    async fn gate_or_back(self, receipt: Receipt, transaction: &str) -> Result<Outcome, Failure> {
        let election = self.facts.flags.election_timeout();
        match watch::catch_up(self.call, &self.survey, &self.to, election, self.gate).await {
            Ok(()) => self.caught_up(&receipt).await,
            Err(failure) if failure.fault == Fault::MemberDown => match self.unreached().await {
                Some(lost) => Err(self.not_seen(&failure.msg, &lost)),
                None => {
                    let view = self.survey.look().await;
                    Err(match is_to_blame(&view, self.host()) {
                        // Stopping the member again would make that worse.
                        false => self.not_its_doing(&failure, &view),
                        true if self.only_restarted => {
                            self.down(&self.nothing_to_go_back_to(&failure.msg), transaction).await
                        }
                        true => self.go_back(&failure.msg, transaction, &receipt).await,
                    })
                }
            },
            Err(failure) => Err(failure),
        }
    }

    /// The failure when the gate stays closed for a reason that is not this member's.
    fn not_its_doing(&self, waited: &Failure, view: &ClusterView) -> Failure {
        let host = self.host();
        let to = &self.to;
        let of = view.hosts.len();
        let sound = serving(view);
        let text = format!(
            "{host} runs {to}, but it is not the cause; it was left running, and no later member is touched\n\
             {sound} of {of} members answer reads through raft"
        );
        let failure = Failure::of(fault_of(view), *waited.cause.clone());
        followed_by(failure, &text).with_next("fix the cause, then run again")
    }

    /// Returns the failure of a host of the cluster that is unreachable now: then it is unknown whether the member has caught up.
    async fn unreached(&self) -> Option<Failure> {
        for host in self.survey.facts.keys() {
            let asked =
                async { Facts::gather(self.call.fleet, &self.call.fleet.probe(host).await?, &self.facts.unit).await }
                    .await;
            match asked {
                Err(failure) if is_lost(&failure) => return Some(failure),
                _ => {}
            }
        }
        None
    }

    /// The failure when the new binary serves on its own host, but the gate could not be checked because a host is unreachable: the new binary stays.
    fn not_seen(&self, why: &str, lost: &Failure) -> Failure {
        let host = self.host();
        let to = &self.to;
        let text = format!(
            "{to} runs and serves on its own host, but it is unknown whether it has caught up: {why}\n{}\n\
             it was left running; no other member is touched; bring the unreachable host back, then run again",
            lost.msg
        );
        Failure::on(Fault::OutcomeUnknown, host, text)
    }

    /// Reports "caught up" only after checking the file that the process runs, not the one that was meant to be there.
    async fn caught_up(&self, receipt: &Receipt) -> Result<Outcome, Failure> {
        let found = match self.runs(self.etcd_of(receipt).await?).await {
            Err(failure) if failure.fault == Fault::Failed => {
                self.runs(Some(self.started_since(&failure).await?)).await?
            }
            found => found?,
        };
        if found != self.want {
            let host = self.host();
            let want = &self.want;
            let text = format!(
                "the member is healthy, but its process runs a different file\nexpected {want}\nfound    {found}"
            );
            return Err(Failure::on(Fault::Failed, host, text));
        }
        self.tell(CAUGHT_UP, receipt.down)?;
        self.starts_alike().await?;
        if let Err(error) = often::clear(&self.change, &self.files).await {
            // The member is healthy; only files that are no longer read are left over.
            let text = format!("{}: quorate's own files were not removed: {error}", self.host());
            (self.call.say)(Kind::Warning { text })?;
        }
        Ok(outcome(&self.member, &self.from, &self.to, Some(receipt.down)))
    }

    /// Checks that the member's next start, for example at a reboot, gives the same member as now. Its files may have changed since it was started,
    /// and until that reboot a later look at the cluster would call it healthy (fault F54 behind the start, tried 2026-12-20).
    async fn starts_alike(&self) -> Result<(), Failure> {
        let unit = &self.facts.unit;
        let judged = self.asked_again(|probe| async move {
            let facts = Facts::gather(self.call.fleet, &probe, unit).await?;
            is_read(&probe, unit, &facts.state).await?;
            see(&probe, &facts).await?;
            next_start(&probe, &facts).await.map(|_| ())
        });
        let Err(failure) = judged.await else { return Ok(()) };
        if is_lost(&failure) {
            return Err(self.not_looked_at(failure));
        }
        let host = self.host();
        let to = &self.to;
        let why = &failure.msg;
        let text = format!(
            "the member had caught up on {to}, but then: {why}\n\
             it was left running, and no later member is touched; find out what changes {unit} during the transaction, fix that, then run the playbook again"
        );
        // The member may also have ended since, which matters to whoever is on call.
        Err(Failure::on(fault_of(&self.survey.look().await), host, text))
    }

    /// Returns the process ID of etcd itself: where etcd has a parent process, the receipt has the parent's.
    async fn etcd_of(&self, receipt: &Receipt) -> Result<Option<u32>, Failure> {
        if self.facts.launch.as_ref().is_none_or(|launch| launch.parent.is_none()) {
            return Ok(receipt.pid);
        }
        let unit = &self.facts.unit;
        let gathered = |probe| async move { Facts::gather(self.call.fleet, &probe, unit).await };
        let facts = self.asked_again(gathered).await.map_err(|failure| self.not_looked_at(failure))?;
        Ok(Some(facts.pid))
    }

    /// Returns the SHA-256 of the file that the process runs.
    async fn runs(&self, pid: Option<u32>) -> Result<String, Failure> {
        let found = self.asked_again(|probe| async move { running(&probe, pid).await }).await;
        found.map_err(|failure| self.not_looked_at(failure))
    }

    /// Returns the process that replaced the transaction's own, which ended later: in a power cut, or because it was stopped by hand. The member must
    /// catch up again.
    async fn started_since(&self, failure: &Failure) -> Result<u32, Failure> {
        let election = self.facts.flags.election_timeout();
        watch::catch_up(self.call, &self.survey, &self.to, election, self.gate).await?;
        let unit = &self.facts.unit;
        let state = self.asked_again(|probe| async move { Ok(probe.unit(unit).await?) }).await;
        let pid = state.map_err(|failure| self.not_looked_at(failure))?.main_pid();
        let pid = pid.ok_or_else(|| Failure::of(Fault::MemberDown, *failure.cause.clone()))?;
        let text = format!(
            "{}: the process that the transaction started is gone; process {pid} has replaced it and has caught up",
            self.host()
        );
        (self.call.say)(Kind::Warning { text })?;
        Ok(pid)
    }

    /// The failure when the transaction reported success, and then the connection was lost for too long to check the member.
    fn not_looked_at(&self, failure: Failure) -> Failure {
        if failure.fault != Fault::Unreachable {
            return failure;
        }
        let host = self.host();
        let to = &self.to;
        let why = &failure.msg;
        let steps = self.steps();
        let text = format!(
            "{steps} has finished and the member serves, but quorate could not check that its process runs {to}: {why}\n\
             it was left running; no other member is touched; when {host} is reachable again, run the playbook again"
        );
        Failure::on(Fault::OutcomeUnknown, host, text)
    }

    fn tell(&self, outcome: &str, down: Duration) -> Result<(), Failure> {
        let to = if outcome == CAUGHT_UP { &self.to } else { &self.from };
        (self.call.say)(Kind::MemberRolled {
            host: self.host().to_owned(),
            member: self.member.clone(),
            from: self.from.to_string(),
            to: to.to_string(),
            down,
            outcome: outcome.to_owned(),
        })
    }

    /// Puts the old binary back under a member that runs but does not join, if the other members still allow that.
    async fn go_back(&self, why: &str, transaction: &str, first: &Receipt) -> Failure {
        let begun = Instant::now();
        if !self.way_is_open().await {
            let text =
                format!("{why}\nthe cluster version has risen or is unknown: the old binary must not be put back");
            return self.down(&text, transaction).await;
        }
        match self.back_transaction().await {
            // The lines to show are those of the program that did not join; the rollback's own log has those of the old one.
            Ok(receipt) if receipt.end == TransactionEnd::Done => {
                // A program that answers but does not join is not a member: the member was down from the first stop on.
                let restarted = || first.down + self.gate + begun.elapsed();
                let down = first.down_until(&receipt).unwrap_or_else(restarted);
                self.rolled_back(why, transaction, down).await
            }
            Ok(receipt) => self.down(&format!("{why}; the rollback: {}", receipt.detail), transaction).await,
            Err(failure) if failure.fault == Fault::OutcomeUnknown => failure,
            Err(failure) => self.down(&format!("{why}; the rollback: {}", failure.msg), transaction).await,
        }
    }

    /// Whether every other member reports that the cluster version has not risen; no answer counts as no. Where there is no other member, the old
    /// binary must itself refuse data that it must not start on.
    async fn way_is_open(&self) -> bool {
        match self.way_back {
            WayBack::Always => return true,
            // The new program serves, so it has opened the data.
            WayBack::UntilFirstStart | WayBack::Never => return false,
            WayBack::WhileMixed if self.is_alone() => return refuses_risen(&self.from),
            WayBack::WhileMixed => {}
        }
        let view = self.survey.look().await;
        let others = view.hosts.iter().filter(|(host, _)| host.as_str() != self.host());
        let mut asked = 0;
        for (_, told) in others {
            let Ok(member) = told else { return false };
            let risen = match &member.version.cluster {
                ClusterVersion::Is(version) => (version.major, version.minor) >= (self.to.major, self.to.minor),
                ClusterVersion::Unknown | ClusterVersion::NotDecided => false,
            };
            if risen {
                return false;
            }
            asked += 1;
        }
        asked > 0
    }

    async fn back_transaction(&self) -> Result<Receipt, Failure> {
        // The unit's state now, whether it runs or not.
        let now = self.probe().await?.unit(&self.facts.unit).await?;
        let program = self.swapped.then(|| self.place.swap_back(&self.from, &self.want));
        let tools = self.tools.iter().map(Tool::swap_back);
        let swaps: Vec<Swap> = program.into_iter().chain(tools).chain(self.files.swaps_back()).collect();
        let (read, reload) = match &self.files.read_as {
            Some((then, before)) => (then.clone(), Some(before.clone())),
            None => (self.read_now()?, None),
        };
        // The old files were judged before they were swapped; files that were not swapped must still be as they were then.
        let mut judged = self.facts.seen.judged();
        judged.retain(|file| !swaps.iter().any(|swap| swap.target == file.path));
        judged.extend((!self.swapped).then(|| self.program_as_it_runs()));
        let name = format!("{}-back", self.transaction);
        let invocation = now.invocation_id().unwrap_or_default();
        let transaction = self.plan(name, swaps, ExpectedFiles { read, reload, judged }, TakeBack::Closed, invocation);
        let act = format!("put {} back in place of {}", self.from, self.to);
        (self.call.say)(Kind::ActBegins { host: self.host().to_owned(), act })?;
        self.begin(&transaction).await?;
        Ok(self.watch(&transaction, &self.from).await?.receipt)
    }

    async fn rolled_back(&self, why: &str, transaction: &str, down: Duration) -> Failure {
        if let Err(reason) = self.sound_again().await {
            return self.down(&format!("{why}; the old binary is back, but {reason}"), transaction).await;
        }
        if let Err(failure) = self.tell("rolled back", down) {
            return failure;
        }
        let text = format!(
            "{} did not come up: {why}\nthe member is back on {} and healthy; no later member is touched{}",
            self.to,
            self.from,
            self.last_words(transaction).await
        );
        Failure::on(Fault::RolledBack, self.host(), text)
    }

    async fn sound_again(&self) -> Result<(), String> {
        let begun = Instant::now();
        loop {
            let Err(reason) = may_stop(&self.survey.look().await, self.host(), true) else { return Ok(()) };
            if begun.elapsed() >= SOUND {
                return Err(reason.to_string());
            }
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
    }

    /// Explains a failed restart: a member that was only restarted has no old program.
    fn nothing_to_go_back_to(&self, why: &str) -> String {
        format!(
            "it was restarted and did not come back: {why}\na restart does not change the program, so there is no old one to go back to: check what was changed before it (options, unit files, certificates)"
        )
    }

    /// Explains why the host left the new program in place, where it could not check the other members itself.
    fn left(&self, detail: &str) -> String {
        if self.facts_of_others().all(Facts::in_the_clear) {
            return detail.to_owned();
        }
        let old = self.place.kept(&self.from);
        let target = &self.place.target;
        let to = &self.to;
        format!(
            "{detail}\nthe other members use TLS, so the host cannot query them and does not roll the last member back by itself\n\
             while `quorate etcd status` shows the cluster version below {}.{}, {old} may be restored to {target} by hand",
            to.major, to.minor
        )
    }

    async fn down(&self, why: &str, transaction: &str) -> Failure {
        let view = self.survey.look().await;
        // Reads through raft are what counts: under an alarm, members that serve call themselves unhealthy.
        let sound = serving(&view);
        let of = view.hosts.len();
        let host = self.host();
        let text = format!(
            "{why}\n{sound} of {of} members answer reads through raft\nsee `journalctl -u {}` on {host}; no later member is touched{}",
            self.facts.unit,
            self.last_words(transaction).await
        );
        Failure::on(fault_by_quorum(sound, of), host, text)
    }

    /// Returns the last log lines of the program that failed, as kept on the host.
    async fn last_words(&self, transaction: &str) -> String {
        let journal = self.call.probe.transaction_journal(transaction).await.unwrap_or_default();
        let lines: Vec<&str> = journal.lines().filter(|line| !line.trim().is_empty()).collect();
        // A start that failed for good leaves six lines from systemd after the program's own.
        let last = lines.iter().skip(lines.len().saturating_sub(12));
        last.map(|line| format!("\n  | {line}")).collect()
    }
}
