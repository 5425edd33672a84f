//! `etcd_member`: upgrades one member in one transaction on its host, and waits until the member has caught up.

mod ahead;
mod ending;
mod look;
mod name;
mod permission;
mod times;
mod transaction;
mod watch;

use std::time::Duration;

use semver::Version;
use serde_json::{Map, json};

use crate::contract::row::{Argument, NeedsTurn, Row, Shape, joined};
use crate::etcd_rules::{ClusterView, WayBack};
use crate::events::Kind;
use crate::remote::Change;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use look::Look;
pub(crate) use name::transaction_name;
pub(crate) use times::CATCH_UP_TIMEOUT;
pub(crate) use times::Times;
pub(crate) use watch::{at_end, catch_up};

use super::checks::companions;
use super::cluster::peers;
use super::cluster::survey::Survey;
use super::downgrade::{DOWNGRADE, judged};
use super::host::facts::Facts;
use super::host::installed::Installed;
use super::host::tool::Tool;
use super::ready::THEN;
use super::release::rules::rules;
use super::release::versions::{version, version_argument};
use super::start::files::{Files, on_paper};
use super::start::often;
use super::start::rewriting::{KEEP_V2, ROLL};
use super::{ACCEPT_DOWNTIME, ORIGIN};

/// The module's table.
pub(crate) const ROW: Row = Row {
    arguments: &joined::<15>(
        &ROLL,
        &[
            KEEP_V2,
            ACCEPT_DOWNTIME,
            DOWNGRADE,
            THEN,
            Argument::new("from", Shape::Text, "in a check run, the version that the member would run by then"),
            Argument::new(
                "start_timeout",
                Shape::Int,
                "seconds that the new binary may take to serve on its own host before the old one is put back; by default, based on the size of the data, at least 60",
            ),
            CATCH_UP_TIMEOUT,
        ],
    ),
    one_of: ORIGIN,
    returns: &[
        ("member", "the member's name"),
        ("from", "the version before"),
        ("to", "the version now"),
        ("down_ms", "how long the member did not answer"),
        ("rewritten", "options that were rewritten, and in which file"),
    ],
    preflight_local: Some(on_paper),
    needs_turn: NeedsTurn::Always,
    module: Some(&EtcdMember),
    ..crate::etcd::no_time_limit(
        "etcd_member",
        "stops a member, swaps its binary and files, and starts it; reverts everything if that fails",
    )
};

struct EtcdMember;

/// A member's transaction, with what was known when it started.
pub(super) struct Roll<'c> {
    pub(super) call: &'c Call<'c>,
    pub(super) change: Change,
    pub(super) facts: Facts,
    pub(super) survey: Survey,
    /// The view of the cluster that allowed the transaction to start.
    pub(super) seen: ClusterView,
    pub(super) place: Installed,
    /// The tools that are swapped along with the program.
    pub(super) tools: Vec<Tool>,
    pub(super) files: Files,
    /// Whether the program itself is replaced.
    pub(super) swapped: bool,
    /// Whether the member is only restarted.
    pub(super) only_restarted: bool,
    pub(super) from: Version,
    pub(super) to: Version,
    pub(super) member: String,
    /// The name of the member's first transaction.
    pub(super) transaction: String,
    pub(super) way_back: WayBack,
    /// SHA-256 of the new program.
    pub(super) want: String,
    /// How long the member may take to stop.
    pub(super) stop: Duration,
    /// How long the new program may take to serve.
    pub(super) start: Duration,
    /// How long the old program may take to serve again.
    pub(super) back: Duration,
    /// How long the member may take to catch up.
    pub(super) gate: Duration,
}

impl Module for EtcdMember {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { roll(&call).await })
    }
}

async fn roll(call: &Call<'_>) -> Result<Outcome, Failure> {
    let to = version_argument(call)?;
    let look = match ahead::look(call).await {
        Some(look) => look,
        None => Box::pin(Look::at(call, &to)).await?,
    };
    let from = from_argument(call, &look.view.version.server)?;
    let files = look.files(call, &from, &to).await?;
    if look.binary.is_none() && !files.needed() {
        // Already done, perhaps by a run that was killed: only the check that the member has caught up is left.
        if let Some(change) = &call.change {
            let election = look.facts.flags.election_timeout();
            watch::catch_up(call, &look.survey, &to, election, look.times.gate).await?;
            often::clear_left(call, change, &look.facts).await?;
        }
        return Ok(outcome(&look.view.name, &from, &to, None));
    }
    let way_back = if from == to {
        WayBack::Always
    } else {
        judged(call, &rules(call)?, &from, &to).map_err(|refusal| refused(call.host, refusal))?
    };
    // Neither needs the other's result, so the member's turn is shorter. The answer of `may` holds only for a moment: the host asks for permission again
    // right before the stop.
    let staged = Box::pin(look.is_ready(call, &files, &from, &to));
    let may = Box::pin(async {
        let seen = look.survey.still_may_stop(call.host, call.flag("accept_downtime")).await?;
        let hop = peers::Hop { from: &from, to: &to, back: way_back };
        peers::reach_each_other(call, &look.survey, &seen, &look.sent, &look.place, hop).await?;
        Ok::<_, Failure>(seen)
    });
    let (staged, seen) = tokio::join!(staged, may);
    staged?;
    let diff = files.diff(call).await?;
    let rewritten = files.rewritten.clone();
    for text in &rewritten {
        (call.say)(Kind::OptionRewritten { host: call.host.to_owned(), what: text.clone() })?;
    }
    let seen = seen?;
    let Some(change) = call.change.clone() else {
        let act = act(&look.facts.unit, look.binary.is_some().then_some((&from, &to)), &files);
        (call.say)(Kind::ActPlanned { host: call.host.to_owned(), act })?;
        let done = Outcome { changed: true, diff, ..outcome(&look.view.name, &from, &to, None) };
        return Ok(with_lines(done, rewritten));
    };
    let roll = look.into_roll(call, change, seen, files, peers::Hop { from: &from, to: &to, back: way_back });
    Box::pin(roll.run()).await.map(|outcome| with_lines(Outcome { diff, ..outcome }, rewritten))
}

/// Adds the options that were rewritten.
fn with_lines(mut outcome: Outcome, rewritten: Vec<String>) -> Outcome {
    if !rewritten.is_empty() {
        outcome.result.insert("rewritten".into(), json!(rewritten));
    }
    outcome
}

/// The version that runs or, in a check run, the one that would run by then.
fn from_argument(call: &Call<'_>, runs: &Version) -> Result<Version, Failure> {
    match call.text("from").filter(|_| call.change.is_none()) {
        Some(text) => version(text, "from"),
        None => Ok(runs.clone()),
    }
}

pub(super) fn outcome(member: &str, from: &Version, to: &Version, down: Option<Duration>) -> Outcome {
    let mut result = Map::new();
    result.insert("member".into(), json!(member));
    result.insert("from".into(), json!(from.to_string()));
    result.insert("to".into(), json!(to.to_string()));
    if let Some(down) = down {
        result.insert("down_ms".into(), json!(u64::try_from(down.as_millis()).unwrap_or(u64::MAX)));
    }
    Outcome { changed: down.is_some(), result, ..Outcome::default() }
}

impl Roll<'_> {
    fn host(&self) -> &str {
        self.call.host
    }

    pub(super) async fn run(self) -> Result<Outcome, Failure> {
        let act = act(&self.facts.unit, self.swapped.then_some((&self.from, &self.to)), &self.files);
        let mut attempts = 0;
        loop {
            // Each retry is another transaction, with a folder of its own.
            let name = if attempts == 0 { self.transaction.clone() } else { transaction_name(self.call, &self.to) };
            let transaction = self.transaction(name).await?;
            (self.call.say)(Kind::ActBegins { host: self.host().to_owned(), act: act.clone() })?;
            self.begin(&transaction).await?;
            let watched = self.watch(&transaction, &self.to).await?;
            attempts += 1;
            companions::tell_left_down(self.call, &self.facts.unit, &watched.receipt)?;
            let last = attempts == permission::ATTEMPTS;
            let host = self.host();
            let text = match watched.against {
                Some(against) if last => return Err(against),
                Some(against) => {
                    // The host waits only some seconds for permission. A slow moment may last longer.
                    self.survey.still_may_stop(host, self.call.flag("accept_downtime")).await?;
                    format!("{}; nothing was stopped, and the member may stop now; retrying", against.msg)
                }
                None if last || !watched.receipt.had_no_permission() => {
                    return Box::pin(self.end(&transaction, watched)).await;
                }
                None => format!("{host}: {}; nothing was stopped; retrying", watched.receipt.detail),
            };
            (self.call.say)(Kind::Warning { text })?;
        }
    }

    /// The transaction's steps, in words.
    pub(super) fn steps(&self) -> &'static str {
        if self.only_restarted { "stop, start" } else { "stop, swap, start" }
    }
}

/// Describes the transaction as an act.
fn act(unit: &str, versions: Option<(&Version, &Version)>, files: &Files) -> String {
    let program = versions.map(|(from, to)| format!("{from} for {to}"));
    let parts: Vec<String> = program.into_iter().chain(files.names()).collect();
    let swap = if parts.is_empty() { String::new() } else { format!("swap {}, ", parts.join(" and ")) };
    format!("stop {unit}, {swap}start")
}
