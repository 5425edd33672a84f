//! The events, as they are written to the journal and to `--json`.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{Cause, DueHandler, Fault, Restart, TakenOver, Tracked};

/// The key of a result that is `false` if the result is shown only with `-v`, whatever its module. It is never registered.
pub const VERBOSE_ALWAYS: &str = "_ansible_verbose_always";

/// One event of a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Event {
    /// The event's number, from 0 without gaps.
    pub seq: u64,
    /// The time of the event, by this machine's clock.
    pub at: jiff::Timestamp,
    /// The time since the start of the run, by the monotonic clock.
    pub elapsed: Duration,
    /// What happened.
    #[serde(flatten)]
    pub kind: Kind,
}

/// How a task ended on a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// Succeeded; `changed` says whether anything was changed.
    Ok,
    /// Not run; the reason is in the result.
    Skipped,
    /// Failed.
    Failed,
    /// Failed, but ignored because of `ignore_errors`.
    Ignored,
    /// The host could not be reached.
    Unreachable,
}

/// A change to a file, for `--diff`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Diff {
    /// The path on the host.
    pub path: String,
    /// The text before the change.
    pub before: String,
    /// The text after the change.
    pub after: String,
}

/// The guard's answer to "may this host be next?".
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Verdict {
    /// Whether the host may be next.
    pub may: bool,
    /// The reason, with the numbers.
    pub reason: String,
    /// How many voters serve while the host's members are stopped. Of several clusters, the one with the fewest to spare counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left: Option<usize>,
    /// How many voters that cluster needs to serve; 0 if the host has no member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quorum: Option<usize>,
}

/// Where a member is in a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// It is stopping, stopped or starting.
    Down,
    /// It answers again, and may still have to catch up.
    Serving,
}

/// Something that may stop a member after the run has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToCome {
    /// The host.
    pub host: String,
    /// What it is: "a scheduled reboot".
    pub what: String,
    /// When it runs, by the host's clock; `None` if it already runs or waits.
    pub due: Option<jiff::Timestamp>,
    /// Whether a gate holds the stop until it is the member's turn.
    pub gated: bool,
    /// Until when the gate stays, if that is limited.
    pub gate_until: Option<jiff::Timestamp>,
}

/// One step of an upgrade path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PathStep {
    /// The step's name: `2.0.5 -> 2.1.1`.
    pub name: String,
    /// Why the step is needed.
    pub why: String,
    /// The source of the rule behind the step, with the date it was read or seen; `None` if the step needs none.
    pub source: Option<String>,
    /// What is done on all members before the next step.
    pub then: Vec<String>,
    /// What can be undone during the step, and from which point on nothing can.
    pub back: String,
}

/// The kinds of events, with their data.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub enum Kind {
    /// A run started; always the first event of a run.
    RunStarted {
        /// The run's ID, a ULID.
        run: String,
        /// quorate's version.
        version: String,
        /// The playbook's path.
        playbook: String,
        /// All hosts of the inventory that the plays may touch.
        hosts: Vec<String>,
        /// Whether it is a check run (`--check`).
        check: bool,
        /// The command: `run`, `plan`, `exec`. Empty in older journals, which do not contain it.
        #[serde(default)]
        command: String,
    },
    /// The command line of the run, so that it can be repeated.
    Invoked {
        /// The arguments, without the program's name. No option takes a password.
        arguments: Vec<String>,
        /// The folder to which relative paths in the arguments refer.
        folder: String,
        /// The run that this one resumes, if any.
        #[serde(default)]
        resumes: Option<String>,
        /// The run of the previous playbook, if one command runs several in a row.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        follows: Option<String>,
        /// The number of this playbook among the arguments, from 1. Missing in older journals.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        number: Option<u64>,
    },
    /// The run has a maintenance window.
    WindowEnds {
        /// The end of the window: date, time and offset. Its field is `ends`, since each event has its own time in `at`.
        #[serde(rename = "ends")]
        at: String,
        /// The time left until then.
        left: Duration,
    },
    /// A play started.
    PlayStarted {
        /// The play's name.
        name: String,
        /// The play's hosts, in order.
        hosts: Vec<String>,
    },
    /// A play was skipped.
    PlaySkipped {
        /// The play's name.
        name: String,
        /// Why the play was skipped.
        reason: String,
    },
    /// The next round of a rolling play with `rounds:` started; each of its hosts has a turn in the round.
    RoundStarted {
        /// The round's number, from 1.
        number: u64,
        /// The number of rounds.
        of: u64,
        /// The round's item.
        item: Value,
    },
    /// The next batch of a play with `serial` or `rolling` started.
    BatchStarted {
        /// The batch's hosts.
        hosts: Vec<String>,
    },
    /// The turn of a host in a rolling play ended without a failure.
    TurnEnded {
        /// The host.
        host: String,
    },
    /// The guard decided whether a host may be next.
    GuardAsked {
        /// The host.
        host: String,
        /// The guard's answer.
        verdict: Verdict,
    },
    /// The guard decided about a task that wants to stop members of a cluster outside of a rolling play.
    StopAsked {
        /// The host of the task.
        host: String,
        /// The guard's answer.
        verdict: Verdict,
    },
    /// The state of a cluster at the end of the run.
    ClusterSeen {
        /// The cluster's ID in hex, or a description if no member could report it.
        cluster: String,
        /// The number of members.
        members: u64,
        /// The members that did not serve, each with the reason.
        out: Vec<(String, String)>,
        /// Hosts on which the guard was disabled for a task.
        unguarded: Vec<String>,
    },
    /// A member is back after a stop that waited at its gate.
    MemberBack {
        /// The host.
        host: String,
    },
    /// A member has stopped, or may have, without the guard's permission. It is not known whether its cluster kept the quorum.
    StopUnasked {
        /// The host.
        host: String,
        /// What was observed: "etcd.service has ended".
        what: String,
    },
    /// At the end of the run, something may still stop a member.
    StopToCome(ToCome),
    /// A task started on the batch's hosts.
    TaskStarted {
        /// The task's name, or its module if it has none.
        name: String,
        /// The task's module.
        module: String,
        /// The task's place: `path:line:col`.
        place: String,
        /// Whether the task is a handler.
        handler: bool,
        /// Whether this event announces all changes of the task: true for a module that changes hosts without announcing its acts.
        #[serde(default)]
        acts: bool,
    },
    /// A task has left a member stopped: only the hosts of that task continue until the member is back. An event without hosts means that all
    /// continue.
    GoAlone {
        /// The hosts that continue.
        hosts: Vec<String>,
    },
    /// A task that had already started continues with the remaining hosts, after the hosts that went ahead alone.
    TaskGoesOn {
        /// The task's name, or its module if it has none.
        name: String,
        /// The task's module.
        module: String,
        /// The task's place: `path:line:col`.
        place: String,
        /// Whether the task is a handler.
        handler: bool,
        /// The hosts on which the task still has to run.
        hosts: Vec<String>,
    },
    /// An act is about to start. The event is on disk before the act if the act changes a host.
    ActBegins {
        /// The host.
        host: String,
        /// A description of the act: "stop, swap, start etcd".
        act: String,
    },
    /// An act ended before the end of a task or turn on its host.
    ActEnded {
        /// The host.
        host: String,
    },
    /// These hosts were locked: no other run changes them until this run releases the locks.
    LocksTaken {
        /// The hosts.
        hosts: Vec<String>,
    },
    /// The route to a host changed, or is not the first one to be tried.
    WayChanged {
        /// The host.
        host: String,
        /// The jump hosts of the new route, separated by commas.
        through: String,
        /// Why the other routes' jump hosts failed: "bastion: 192.0.2.1:22: Connection refused".
        why: String,
    },
    /// An act that a check run or a plan would start.
    ActPlanned {
        /// The host.
        host: String,
        /// A description of the act, as in [`Kind::ActBegins`].
        act: String,
    },
    /// A check run leaves out a task that a run would perform on the host, because nothing can tell beforehand what the task changes: a command, for
    /// example. The task's end follows.
    WouldRun {
        /// The host.
        host: String,
    },
    /// The upgrade path of a whole system to the requested version; each step is a round.
    PathFound {
        /// The steps in order; never empty.
        steps: Vec<PathStep>,
    },
    /// The progress of a long act.
    Progress {
        /// The host.
        host: String,
        /// A description of the act: "upload".
        act: String,
        /// The current state: "catching up, 1200 of 1500 entries".
        text: String,
        /// The amount done so far, if it can be counted.
        done: Option<u64>,
        /// The total amount.
        total: Option<u64>,
    },
    /// A task's `until` was not met, and the task is retried.
    Retry {
        /// The host.
        host: String,
        /// The task.
        task: String,
        /// The number of the failed attempt, from 1.
        attempt: u32,
        /// The number of retries left.
        left: u32,
    },
    /// A task finished one item of a loop.
    ItemEnded {
        /// The host.
        host: String,
        /// The item's label.
        item: Value,
        /// How the item ended.
        status: Status,
        /// Whether the item changed anything.
        changed: bool,
        /// The result as registered, censored if `no_log` is set.
        result: Map<String, Value>,
    },
    /// A task ended on a host.
    TaskEnded {
        /// The host.
        host: String,
        /// The task's name.
        task: String,
        /// How the task ended.
        status: Status,
        /// Whether the task changed anything.
        changed: bool,
        /// The kind of failure, if the task failed.
        fault: Option<Fault>,
        /// The facts of the result's `msg`, if it names a host or a next step. Missing in older journals, and if `no_log` is set.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        cause: Option<Box<Cause>>,
        /// The result as registered, censored if `no_log` is set.
        result: Map<String, Value>,
        /// The changes to files, if requested.
        diff: Vec<Diff>,
        /// The other host on which the task ran, if it was delegated.
        delegated_to: Option<String>,
        /// The task's place: `path:line:col`. Empty in older journals, which do not contain it.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        place: String,
    },
    /// A block rescued a failure.
    Rescued {
        /// The host.
        host: String,
    },
    /// A member has reached another phase, in its transaction or in its host's turn of a rolling play.
    MemberPhase {
        /// The host.
        host: String,
        /// The phase.
        phase: Phase,
    },
    /// The transaction of a member ended.
    MemberRolled {
        /// The host.
        host: String,
        /// The member's name in the cluster.
        member: String,
        /// The member's version before.
        from: String,
        /// The member's version now.
        to: String,
        /// How long the member did not answer.
        down: Duration,
        /// The outcome in a few words: "caught up", "rolled back".
        outcome: String,
    },
    /// All members run the new version and the cluster has agreed on it, which completes the upgrade.
    ClusterUpgraded {
        /// The cluster's ID, in hex.
        cluster: String,
        /// The number of members; all of them run `version`.
        members: u64,
        /// The version that the members run.
        version: String,
        /// The cluster version that the members agreed on; `None` if the release has no such agreement.
        cluster_version: Option<String>,
        /// Which versions can no longer return; `None` if the old binary still can.
        forward_only: Option<String>,
    },
    /// All members run the requested lower version, and the cluster's downgrade has ended.
    ClusterDowngraded {
        /// The cluster's ID, in hex.
        cluster: String,
        /// The number of members; all of them run `version`.
        members: u64,
        /// The version that the members run.
        version: String,
    },
    /// A member was defragmented.
    MemberDefragmented {
        /// The host.
        host: String,
        /// The member's name in the cluster.
        member: String,
        /// The size of the database before, in bytes.
        before: u64,
        /// The size of the database now, in bytes.
        after: u64,
        /// How long the defragmentation took, during which the member answered nothing else.
        took: Duration,
    },
    /// An option is rewritten as part of the swap that follows; in a check run, it would be.
    OptionRewritten {
        /// The host.
        host: String,
        /// The file, and the option before and after.
        what: String,
    },
    /// A backup is complete and verified.
    BackupTaken {
        /// The host that was backed up.
        host: String,
        /// The path of the backup on the control machine.
        path: String,
        /// The size in bytes.
        size: u64,
        /// How the backup was verified: "etcd 3.5.35 opened the backup; it has the same 5 keys as the cluster".
        proof: String,
    },
    /// A warning for the operator.
    Warning {
        /// The text of the warning.
        text: String,
    },
    /// The task that starts next may notify handlers, is one, or sets variables that they may need.
    TaskTracked(Box<Tracked>),
    /// Exactly these handlers are now due on these hosts in a play.
    HandlersDue {
        /// The play, as in [`Due`](super::Due).
        play: String,
        /// The hosts.
        hosts: Vec<String>,
        /// The handlers; none if all have run.
        handlers: Vec<DueHandler>,
    },
    /// The run has taken over the handlers that an earlier one left due on a host.
    HandlersTakenOver(Box<TakenOver>),
    /// An earlier run has notified a handler that did not run.
    HandlerInherited {
        /// The handler's name.
        handler: String,
        /// The hosts on which it is due.
        hosts: Vec<String>,
        /// The run that notified it.
        run: String,
        /// Whether this run notifies it again. Otherwise only `quorate resume` does.
        runs: bool,
    },
    /// A handler is about to restart a member's unit, or its host.
    RestartAhead {
        /// The handler's host.
        host: String,
        /// The restart.
        restart: Restart,
    },
    /// A handler was notified but did not succeed, because its hosts failed or the run ended.
    HandlersLeft {
        /// The handler's name.
        handler: String,
        /// The hosts that notified it.
        hosts: Vec<String>,
    },
    /// The run ended without waiting for a task that is still running on these hosts. What runs there ends by itself.
    Detached {
        /// The hosts.
        hosts: Vec<String>,
    },
    /// The run stopped here; no later host is touched.
    Halted {
        /// The kind of fault.
        fault: Fault,
        /// The reason, with numbers.
        reason: String,
        /// What the operator should do next.
        next: String,
    },
    /// The run ended; always its last event.
    RunEnded {
        /// The exit code.
        code: u8,
        /// Hosts that were never touched, each with the reason.
        untouched: Vec<(String, String)>,
    },
    /// An event that was written by a newer version of quorate.
    #[serde(other)]
    Unknown,
}
