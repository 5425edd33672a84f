//! Watches a transaction to its end over a connection that may be lost, and checks the gate after it.

use std::time::{Duration, Instant};

use semver::Version;
use tokio::sync::Notify;

use crate::etcd::cluster::survey::Survey;
use crate::etcd::host::failures::followed_by;
use crate::etcd::host::installed::running;
use crate::etcd_rules::{self, Api, CatchUp, ClusterView, Lag, NotNow};
use crate::events::{Fault, Kind, Phase};
use crate::remote::{LogLine, Probe, Receipt, RemoteError, Transaction, TransactionEnd, TransactionState};
use crate::transport::ExecError;
use crate::{Call, Failure};

use super::Roll;
use super::permission::Permission;

/// The pause between two looks. A member's turn has four steps that end between two of them.
const PAUSE: Duration = Duration::from_millis(100);
/// The pause between two attempts to reach a host again; sshd counts refused connections against the client (PerSourcePenalties, OpenSSH 9.8).
const RECONNECT: Duration = Duration::from_secs(3);
/// How long quorate tries to reach a lost host whose transaction must long have ended: enough for a reboot and a bastion's restart.
const LOST: Duration = Duration::from_secs(60);

/// How long an answer may take before that is reported. When a connection dies silently, the loss is known only when its keepalives run out, 45 s
/// after the last answer (seen in the lab 2026-11-27).
const SILENCE: Duration = Duration::from_secs(10);

/// How a transaction ended, and whether its member had caught up by then.
pub(super) struct Watched {
    pub(super) receipt: Receipt,
    pub(super) caught_up: bool,
    /// Why the last look refused permission, if the transaction therefore stopped nothing: the reason is known better here than on the host.
    pub(super) against: Option<Failure>,
}

fn say(call: &Call<'_>, text: &str, counted: Option<(u64, u64)>) -> Result<(), Failure> {
    let (done, total) = counted.unzip();
    let host = call.host.to_owned();
    let act = "member".to_owned();
    (call.say)(Kind::Progress { host, act, text: text.to_owned(), done, total })
}

/// Reports progress of the connection, as an act of its own: a reader that drops frequent messages of one act still shows this at once.
fn say_of_link(call: &Call<'_>, text: &str) -> Result<(), Failure> {
    let host = call.host.to_owned();
    let act = "link".to_owned();
    (call.say)(Kind::Progress { host, act, text: text.to_owned(), done: None, total: None })
}

/// Waits for an answer, and reports it when that takes long.
async fn heard<T>(call: &Call<'_>, silence: &str, asked: impl Future<Output = T>) -> Result<T, Failure> {
    let mut asked = std::pin::pin!(asked);
    match tokio::time::timeout(SILENCE, &mut asked).await {
        Ok(answer) => Ok(answer),
        Err(_) => {
            say_of_link(call, &format!("{silence} for {} s", SILENCE.as_secs()))?;
            Ok(asked.await)
        }
    }
}

/// Looks at all members once: when a bastion dies silently, this is the first request without an answer.
async fn look(call: &Call<'_>, survey: &Survey) -> Result<ClusterView, Failure> {
    heard(call, "no answer from some members", survey.look()).await
}

/// The gate: waits until the member has caught up and the cluster is calm.
pub(crate) async fn catch_up(
    call: &Call<'_>,
    survey: &Survey,
    to: &Version,
    election: Duration,
    deadline: Duration,
) -> Result<(), Failure> {
    let begun = Instant::now();
    let mut wait = CatchUp::new(call.host, to, election);
    loop {
        let view = look(call, survey).await?;
        let Err(lag) = at_end(&mut wait, survey, &view, begun.elapsed()).await else { return Ok(()) };
        if let Lag::Cluster(alarm @ NotNow::Alarm { .. }) = &lag {
            return Err(alarmed(call.host, to, alarm));
        }
        if let Some(ended) = ended(call, survey, &lag).await {
            return Err(Failure::on(Fault::MemberDown, call.host, ended));
        }
        if begun.elapsed() >= deadline {
            let text = format!("not caught up after {} s: {lag}", deadline.as_secs());
            return Err(Failure::on(Fault::MemberDown, call.host, text));
        }
        tell(call, &lag)?;
        tokio::time::sleep(PAUSE).await;
    }
}

/// Whether this look ends the wait. The member's own `/health`, which load balancers ask, must be good too, where that request writes nothing to the
/// log.
pub(crate) async fn at_end(wait: &mut CatchUp, survey: &Survey, view: &ClusterView, now: Duration) -> Result<(), Lag> {
    wait.look(view, now)?;
    let host = wait.host();
    let facts = survey.facts.get(wait.host());
    match (view.hosts.get(host), facts) {
        (Some(Ok(member)), Some(Ok(facts))) if etcd_rules::api(&member.version) == Api::V2 => {
            wait.healthy(facts.client.health().await.map_err(|error| error.to_string()))
        }
        _ => Ok(()),
    }
}

/// Returns how the member's process ended, if that is why the member does not answer: then there is nothing more to wait for. A process that systemd
/// is about to restart has not ended.
async fn ended(call: &Call<'_>, survey: &Survey, lag: &Lag) -> Option<String> {
    let silent =
        matches!(lag, Lag::Silent { host, .. } | Lag::Cluster(NotNow::Silent { host, .. }) if host == call.host);
    let unit = survey.facts.get(call.host)?.as_ref().ok().filter(|_| silent)?.unit.clone();
    let state = call.probe.unit(&unit).await.ok()?;
    let over = matches!(state.active_state(), "failed" | "inactive") && state.main_pid().is_none();
    over.then(|| format!("{unit} no longer has a process: it is {} ({})", state.active_state(), state.sub_state()))
}

/// The failure under an alarm. It does not pass by waiting, and another program does not remove it: the program that was started stays.
fn alarmed(host: &str, to: &Version, alarm: &NotNow) -> Failure {
    let text = format!(
        "{to} runs and answers reads through raft, but {alarm}\n\
         it was left running, since an alarm belongs to the whole cluster and would remain with the old program too; no later member is touched"
    );
    let next = "when the alarm is disarmed, run again";
    Failure::on(Fault::Failed, host, text).with_next(next)
}

fn tell(call: &Call<'_>, lag: &Lag) -> Result<(), Failure> {
    match lag {
        Lag::Behind { index, goal } | Lag::Snapshot { index, goal } => {
            say(call, &lag.to_string(), Some((*index, *goal)))
        }
        // Otherwise this would be reported twenty times per member; the bar moves by itself.
        Lag::Settling { .. } => Ok(()),
        other => say(call, &other.to_string(), None),
    }
}

/// The failure when a transaction was not started.
fn not_begun(error: RemoteError) -> Failure {
    followed_by(error.into(), "nothing was stopped: the transaction did not start")
}

impl Roll<'_> {
    /// Starts the transaction. Where the order gets no answer, it may still have arrived: then the host is asked. A failure before the order has
    /// started nothing, and the host is not asked: an existing folder of that name would answer for another transaction.
    pub(super) async fn begin(&self, transaction: &Transaction) -> Result<(), Failure> {
        self.heard(self.change.lay_out(transaction)).await?.map_err(not_begun)?;
        let Err(error) = self.heard(self.change.order(transaction)).await? else { return Ok(()) };
        if !error.leaves_open() {
            return Err(not_begun(error));
        }
        if matches!(error, RemoteError::Exec(ExecError::Lost { .. })) {
            // This is reported before the next attempt: if the host does not answer, one attempt takes as long as a connect may.
            say_of_link(
                self.call,
                "the connection was lost while the command was being sent; checking whether it arrived",
            )?;
        }
        if self.may_have_begun(&transaction.name).await { Ok(()) } else { Err(not_begun(error)) }
    }

    /// Whether the transaction is on the host; retries for as long as a lost connection may take to come back.
    async fn may_have_begun(&self, name: &str) -> bool {
        let begun = Instant::now();
        let mut absent = 0;
        loop {
            match self.state(name).await {
                // An order that is still on its way is not there at the first look.
                Ok(TransactionState::NotBegun) if absent > 0 => return false,
                Ok(TransactionState::NotBegun) => absent += 1,
                Ok(_) => return true,
                Err(_) => {}
            }
            if begun.elapsed() >= LOST {
                // Unknown: quorate still looks for the end, and then reports "unknown".
                return true;
            }
            tokio::time::sleep(RECONNECT).await;
        }
    }

    /// Returns a working probe of the host: the engine reconnects if the old session is lost. The probe itself reports a lost connection at once.
    pub(super) async fn probe(&self) -> Result<Probe, Failure> {
        Ok(self.call.fleet.probe(self.call.host).await?.once())
    }

    async fn state(&self, name: &str) -> Result<TransactionState, Failure> {
        let probe = self.probe().await?;
        probe.transaction(name, &self.facts.unit).await.map_err(Failure::from)
    }

    /// Waits for the host's answer, and reports it when that takes long.
    async fn heard<T>(&self, asked: impl Future<Output = T>) -> Result<T, Failure> {
        heard(self.call, "no answer", asked).await
    }

    /// Returns what `ask` finds on the host; retries for as long as a lost connection may take to come back.
    pub(super) async fn asked_again<T, F>(&self, ask: impl Fn(Probe) -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let begun = Instant::now();
        let mut said = false;
        loop {
            let asked = async { ask(self.probe().await?).await }.await;
            match asked {
                Err(failure) if failure.fault == Fault::Unreachable && begun.elapsed() < LOST => {
                    if !std::mem::replace(&mut said, true) {
                        say_of_link(self.call, "the connection was lost; the transaction has ended")?;
                    }
                    tokio::time::sleep(RECONNECT).await;
                }
                other => return other,
            }
        }
    }

    /// Follows the transaction to its end; confirms it as soon as the other members see that the member has caught up on `version`. Once the member
    /// serves, looks at the next one meanwhile.
    pub(super) async fn watch(&self, transaction: &Transaction, version: &Version) -> Result<Watched, Failure> {
        let serves = Notify::new();
        let ahead = async {
            serves.notified().await;
            // After a rollback, no later member is touched.
            if *version == self.to {
                Box::pin(self.look_ahead()).await;
            }
            std::future::pending().await
        };
        tokio::select! {
            biased;
            watched = Box::pin(self.follow(transaction, version, &serves)) => watched,
            never = ahead => never,
        }
    }

    async fn follow(&self, transaction: &Transaction, version: &Version, serves: &Notify) -> Result<Watched, Failure> {
        let begun = Instant::now();
        // The longest time that the transaction may take by itself, rollback included.
        let longest = transaction.longest();
        let mut wait = CatchUp::new(self.call.host, version, self.facts.flags.election_timeout());
        let (mut confirmed, mut lost, mut permission): (bool, Option<Instant>, Option<Permission>) =
            (false, None, None);
        let mut said = String::new();
        let mut reading = false;
        let mut is_down = false;
        loop {
            let look = self.state(&transaction.name);
            // Once the connection is known to be lost, that has been reported.
            let state = if lost.is_some() { look.await } else { self.heard(look).await.flatten() };
            match state {
                Ok(TransactionState::Ended(receipt)) => {
                    let against = permission.and_then(Result::err).filter(|_| receipt.end == TransactionEnd::Refused);
                    return Ok(Watched { receipt, caught_up: confirmed, against });
                }
                Ok(TransactionState::Running(line)) => {
                    lost = None;
                    let line = LogLine::new(&line);
                    if line.text() != said {
                        line.text().clone_into(&mut said);
                        say(self.call, &said, None)?;
                        if let Some(phase) = phase_of(line)
                            && !(is_down && phase == Phase::Down)
                        {
                            is_down = phase == Phase::Down;
                            (self.call.say)(Kind::MemberPhase { host: self.call.host.to_owned(), phase })?;
                        }
                    }
                    if permission.is_none() && line.is_ready() {
                        permission = self.last_look(transaction).await;
                    }
                    if !confirmed && line.is_serving() {
                        serves.notify_one();
                        let read = !std::mem::replace(&mut reading, true);
                        let enough = self.seen_enough(&mut wait, begun.elapsed(), transaction);
                        confirmed = tokio::join!(enough, self.read_program(&said, read)).0;
                    }
                }
                Ok(state @ (TransactionState::Vanished { .. } | TransactionState::NotBegun)) => {
                    let idle = match state {
                        TransactionState::Vanished { stopped } => !stopped,
                        // Either the transaction did not even record its start, or its order is still on a lost connection and will get no
                        // permission.
                        _ => transaction.leave.is_some(),
                    };
                    let why = "its transaction disappeared without a receipt, and had stopped nothing: can the host still write to its disk?";
                    let goes_on = idle && self.goes_on(transaction).await;
                    return Err(if goes_on { self.refused_there(why) } else { self.cut_off() });
                }
                Err(failure) => {
                    let first = lost.is_none();
                    let since = *lost.get_or_insert_with(Instant::now);
                    if failure.fault == Fault::HostKey || (begun.elapsed() > longest && since.elapsed() > LOST) {
                        return Err(self.unknown(&failure.msg));
                    }
                    if first {
                        let patience = longest.saturating_sub(begun.elapsed()).max(LOST).as_secs();
                        let why = failure.cause.summary();
                        let text = format!(
                            "the connection was lost; the host continues alone; retrying for {patience} s: {why}"
                        );
                        say_of_link(self.call, &text)?;
                    }
                    tokio::time::sleep(RECONNECT).await;
                }
            }
            if begun.elapsed() > longest + LOST {
                return Err(self.unknown("its transaction did not end in time"));
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Whether the process that was to be stopped is still running, as far as its host reports.
    async fn goes_on(&self, transaction: &Transaction) -> bool {
        let unit = self.asked_again(|probe| async move { Ok(probe.unit(&self.facts.unit).await?) }).await;
        unit.is_ok_and(|unit| unit.active_state() == "active" && unit.get("InvocationID") == transaction.invocation)
    }

    async fn seen_enough(&self, wait: &mut CatchUp, now: Duration, transaction: &Transaction) -> bool {
        // A broken journal is reported before the next act.
        let Ok(view) = look(self.call, &self.survey).await else { return false };
        if at_end(wait, &self.survey, &view, now).await.is_err() {
            return false;
        }
        matches!(self.heard(self.change.confirm(&transaction.name)).await, Ok(Ok(())))
    }

    /// Hashes the program of the process that answers, while the member has to stay calm anyway: at the end the file is recognised by its mark,
    /// without waiting for a hash of 25 to 50 MB.
    async fn read_program(&self, said: &str, first: bool) {
        let pid = said.split(' ').find_map(|word| word.parse().ok());
        if let (true, Ok(probe)) = (first, self.probe().await) {
            // A failure here is reported where it counts.
            let _ = running(&probe, pid).await;
        }
    }

    /// The failure when the transaction was cut off. It is no longer running, so waiting would reveal nothing more.
    fn cut_off(&self) -> Failure {
        let host = self.call.host;
        let unit = &self.facts.unit;
        let target = &self.place.target;
        let transaction = Transaction::runs_as(&self.facts.unit);
        let steps = self.steps();
        let which = if self.only_restarted { "" } else { ", old or new" };
        let text = format!(
            "the outcome of {steps} is unknown: {transaction} disappeared without a receipt; was the host powered down?\n\
             it will not continue: at boot systemd starts the program at {target}{which}; no other member is touched\n\
             make sure that {unit} is up (`systemctl start {unit}` on {host}, if it is down), then run the playbook again"
        );
        Failure::on(Fault::OutcomeUnknown, host, text)
    }

    fn unknown(&self, why: &str) -> Failure {
        let host = self.call.host;
        let steps = self.steps();
        let with = if self.only_restarted { "" } else { ", with the new binary or the old one" };
        let text = format!(
            "the outcome of {steps} is unknown: {why}\n\
             the host finishes it by itself{with}; no other member is touched\n\
             when {host} is reachable again, run the playbook again"
        );
        Failure::on(Fault::OutcomeUnknown, host, text)
    }
}

/// Returns the phase that the status word of a line in the transaction's log shows.
fn phase_of(line: LogLine<'_>) -> Option<Phase> {
    match line.text().split([' ', ':']).next()? {
        "stopping" | "stopped" | "starting" => Some(Phase::Down),
        "serving" => Some(Phase::Serving),
        _ => None,
    }
}
