//! `etcd_ready`: does what must be done once all members run a version, before the next hop: a write, a snapshot on every member, an empty v2 store.
//! Work that is already done is not repeated.

mod migrate;

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use migrate::Migration;
use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, NeedsTurn, Row, Shape};
use crate::etcd_rules::{self, Api, First, MemberView};
use crate::events::{Fault, Kind};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::UNIT;
use super::checks::v2_hidden;
use super::client::Client;
use super::cluster::survey::{Survey, survey};
use super::host::facts::Facts;
use super::start::often::EVERY;

/// The argument for what must follow a hop.
pub(super) const THEN: Argument = Argument::new(
    "then",
    Shape::List,
    "what to do once all members run the version: `v3-write`, `snapshot`, `v2-delete`, `v2-migrate`; as returned by `etcd_path`",
);

/// quorate's own key, in base64: `quorate/next-hop`. It is deleted before the module ends.
const KEY: &str = "cXVvcmF0ZS9uZXh0LWhvcA==";
/// The number of writes in flight at a time: they share the log's fsyncs.
const AT_ONCE: u64 = 20;
/// How long the snapshots may take to reach the disks. 100 writes and a snapshot take 0.3 s in the lab; a slow disk takes a hundred times that.
const PATIENCE: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(200);

/// The module's table.
pub(crate) const ROW: Row = Row {
    arguments: &[UNIT, THEN],
    returns: &[("done", "the steps of `then` that were needed")],
    check: CheckMode::Runs,
    needs_turn: NeedsTurn::Always,
    module: Some(&EtcdReady),
    ..crate::etcd::no_time_limit("etcd_ready", "prepares a cluster for the next hop of an upgrade")
};

struct EtcdReady;

/// Reads the argument `then`.
pub(super) fn then_argument(call: &Call<'_>) -> Result<Vec<First>, Failure> {
    let items = call.args.get("then").and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default();
    let one = |item: &Value| {
        let word = item.as_str().unwrap_or_default();
        First::ALL.into_iter().find(|first| first.word() == word).ok_or_else(|| {
            let words = First::ALL.map(First::word).join(", ");
            Failure::new(Fault::Input, format!("then: unknown value `{word}`; expected one of {words}"))
        })
    };
    items.iter().map(one).collect()
}

impl Module for EtcdReady {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let then = then_argument(&call)?;
            let mut done: Vec<&str> = Vec::new();
            if call.change.is_none() {
                // A check run stays on the first version, where none of this can be checked.
                for first in &then {
                    let host = call.host.to_owned();
                    let act = first.in_words().to_owned();
                    (call.say)(Kind::ActPlanned { host, act })?;
                    done.push(first.word());
                }
            } else if !then.is_empty() {
                let survey = survey(call.fleet, super::unit_of(&call), None).await;
                // Every member must be seen to have done its part.
                if let Some(failure) = survey.facts.values().find_map(|facts| facts.as_ref().err()) {
                    return Err(failure.clone());
                }
                for first in then {
                    if Work::new(&call, &survey).await?.one(first).await? {
                        done.push(first.word());
                    }
                }
            }
            let mut result = Map::new();
            result.insert("done".into(), json!(done));
            Ok(Outcome { changed: !done.is_empty(), result, ..Outcome::default() })
        })
    }
}

/// The work on one requirement.
struct Work<'c> {
    call: &'c Call<'c>,
    survey: &'c Survey,
    facts: &'c Facts,
    view: MemberView,
}

impl<'c> Work<'c> {
    async fn new(call: &'c Call<'c>, survey: &'c Survey) -> Result<Self, Failure> {
        let facts = match survey.facts.get(call.host) {
            Some(Ok(facts)) => facts,
            Some(Err(failure)) => return Err(failure.clone()),
            None => return Err(refused(call.host, "it is not a host of the play")),
        };
        let view = facts.awaited_view(call).await?;
        Ok(Self { call, survey, facts, view })
    }

    fn host(&self) -> &str {
        self.call.host
    }

    fn failed(&self, what: impl std::fmt::Display) -> Failure {
        let text = format!("{what}\nno member was stopped for this; run the playbook again");
        Failure::on(Fault::Failed, self.host(), text)
    }

    /// Meets the requirement if it is not met yet; returns whether anything had to be done.
    async fn one(&self, first: First) -> Result<bool, Failure> {
        match first {
            First::V3Write => self.v3_write().await,
            First::Snapshot => self.snapshot().await,
            First::V2Delete => self.v2_delete().await,
            First::V2Migrate => self.v2_migrate().await,
        }
    }

    fn begins(&self, act: String) -> Result<(), Failure> {
        (self.call.say)(Kind::ActBegins { host: self.host().to_owned(), act })
    }

    fn prefix(&self) -> Result<&'static str, Failure> {
        match etcd_rules::api(&self.view.version) {
            Api::V3 { prefix } => Ok(prefix),
            Api::V2 => Err(self.failed("the v3 API is not served yet: the cluster version is below 3.0")),
        }
    }

    async fn v3_write(&self) -> Result<bool, Failure> {
        let prefix = self.prefix()?;
        // The store's revision is 1 before the first write (etcd mvcc/kvstore.go).
        if self.view.store.as_ref().is_some_and(|store| store.revision > 1) {
            return Ok(false);
        }
        self.begins("make the first write to the v3 store".to_owned())?;
        put(&self.facts.client, prefix).await.map_err(|what| self.failed(what))?;
        self.delete(prefix).await?;
        Ok(true)
    }

    async fn delete(&self, prefix: &str) -> Result<(), Failure> {
        let client = &self.facts.client;
        let key = json!({ "key": KEY });
        let mut answer = client.call(prefix, "kv/deleterange", &key).await;
        if answer.as_ref().is_ok_and(|answer| answer.status == 404) {
            // The gateway of 3.0.0 to 3.0.3 deletes only within a transaction.
            answer = client.call(prefix, "kv/txn", &json!({ "success": [{ "request_delete_range": key }] })).await;
        }
        match answer {
            Ok(answer) if answer.status == 200 => Ok(()),
            Ok(answer) => Err(self.failed(format!("the key quorate/next-hop was not deleted: {}", status(&answer)))),
            Err(error) => Err(self.failed(format!("the key quorate/next-hop was not deleted: {error}"))),
        }
    }

    /// Writes until every member has a snapshot that covers everything that was in the log at the start.
    async fn snapshot(&self) -> Result<bool, Failure> {
        let prefix = self.prefix()?;
        let view = self.survey.look().await;
        let goal = view.hosts.values().flatten().map(|member| member.index).max().unwrap_or_default();
        self.begins(format!("write to quorate's own key until every member has a snapshot of index {goal} or later"))?;
        let begun = Instant::now();
        let mut written = 0;
        let outcome = loop {
            let puts = join_all((0..AT_ONCE).map(|_| put(&self.facts.client, prefix))).await;
            let failure = puts.into_iter().find_map(Result::err);
            if failure.is_none() {
                written += AT_ONCE;
            }
            let lacks = if written < EVERY { None } else { self.lacks(goal).await? };
            if written >= EVERY && lacks.is_none() {
                break Ok(());
            }
            if begun.elapsed() >= PATIENCE {
                // A write may fail for a moment, during an election, but not for this long.
                let why = match (failure, lacks) {
                    (Some(failure), _) => failure,
                    (None, Some((host, index))) => format!("the latest snapshot on {host} is at index {index}"),
                    (None, None) => "the writes are too slow".to_owned(),
                };
                let waited = PATIENCE.as_secs();
                break Err(format!(
                    "after {waited} s and {written} writes, not every member has a snapshot of index {goal} or later: {why}"
                ));
            }
            tokio::time::sleep(PAUSE).await;
        };
        self.delete(prefix).await?;
        outcome.map(|()| true).map_err(|what| self.failed(what))
    }

    /// Returns a host whose latest snapshot is older than the goal, with that snapshot's index.
    async fn lacks(&self, goal: u64) -> Result<Option<(String, u64)>, Failure> {
        for (host, facts) in &self.survey.facts {
            let facts = facts.as_ref().map_err(Clone::clone)?;
            let folder = facts.data.dir.join("member/snap");
            let files = self.call.fleet.probe(host).await?.list(&folder).await?;
            let youngest =
                files.iter().filter_map(|file| etcd_rules::snapshot_index(&file.name)).max().unwrap_or_default();
            if youngest < goal {
                return Ok(Some((host.clone(), youngest)));
            }
        }
        Ok(None)
    }

    /// Returns the top level of the v2 store, hidden names included.
    async fn v2_top(&self) -> Result<Vec<String>, Failure> {
        let top = self.facts.client.v2_top().await.map_err(|error| self.failed(error))?;
        v2_hidden::with_hidden(self.facts, top).await.map_err(|error| self.failed(error))
    }

    /// Moves every key of the v2 store into the v3 store.
    async fn v2_migrate(&self) -> Result<bool, Failure> {
        let prefix = self.prefix()?;
        let top = self.v2_top().await?;
        if top.is_empty() {
            return Ok(false);
        }
        self.begins(format!("move {} from the v2 store into the v3 store (`v2_data: migrate`)", top.join(", ")))?;
        let hidden = v2_hidden::names(self.facts).await.map_err(|error| self.failed(error))?;
        let moved = Migration::new(&self.facts.client, prefix, hidden).run().await.map_err(|why| self.failed(why))?;
        let text = format!("{moved} keys were moved into the v3 store, each verified by reading it back");
        let host = self.host().to_owned();
        let act = "v2 store".to_owned();
        (self.call.say)(Kind::Progress { host, act, text, done: None, total: None })?;
        self.v2_is_empty().await
    }

    /// Removes every key of the v2 store.
    async fn v2_delete(&self) -> Result<bool, Failure> {
        let top = self.v2_top().await?;
        if top.is_empty() {
            return Ok(false);
        }
        self.begins(format!("delete {} from the v2 store (`v2_data: delete`)", top.join(", ")))?;
        for key in &top {
            self.facts.client.v2_delete(key).await.map_err(|error| self.failed(error))?;
        }
        self.v2_is_empty().await
    }

    async fn v2_is_empty(&self) -> Result<bool, Failure> {
        let left = self.v2_top().await?;
        if left.is_empty() {
            return Ok(true);
        }
        Err(self.failed(format!("the v2 store has keys again: {}; a client still writes to it", left.join(", "))))
    }
}

async fn put(client: &Client, prefix: &str) -> Result<(), String> {
    let answer = client.call(prefix, "kv/put", &json!({ "key": KEY, "value": "" })).await;
    let answer = answer.map_err(|error| error.to_string())?;
    if answer.status == 200 { Ok(()) } else { Err(status(&answer)) }
}

fn status(answer: &crate::remote::HttpResponse) -> String {
    let body: String = String::from_utf8_lossy(&answer.body).trim().chars().take(200).collect();
    format!("status {}, `{body}`", answer.status)
}
