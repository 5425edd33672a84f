//! `etcd_defrag`: defragments one member where this is worthwhile, and waits until the member is healthy again; disarms `NOSPACE` on request.

use std::time::{Duration, Instant};

use semver::Version;
use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, NeedsTurn, Row, Shape};
use crate::etcd_rules::{self, Alarm, Api, Behind, MemberView, StoreState, Worth};
use crate::events::{Cause, Fault, Kind};
use crate::playbook::Variable;
use crate::remote::HttpResponse;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::cluster::at_work;
use super::cluster::survey::{Survey, fault_by_quorum, serving, survey};
use super::host::facts::Facts;
use super::host::failures::{followed_by, quoted};
use super::member::catch_up;
use super::{ACCEPT_DOWNTIME, UNIT};

/// The row of `etcd_defrag` in the table of modules.
///
/// The limits are our own. etcd fills free pages again before the file grows, so less than a third of free space is not worth blocking a member
/// (OpenShift's etcd operator uses 45 % and 100 MB). Below 64 MiB there is nothing to gain, neither on a disk nor from a quota of 2 GiB.
pub(crate) const ROW: Row = Row {
    arguments: &[
        UNIT,
        ACCEPT_DOWNTIME,
        Argument::new(
            "min_free_percent",
            Shape::Int,
            "the minimum free share of the database; ignored before 3.4, which does not report it",
        )
        .default("30"),
        Argument::new("min_size_mb", Shape::Int, "the minimum size of the database, in MiB; ignored before 3.4")
            .default("64"),
        Argument::new("force", Shape::Bool, "defragment even if there is little to gain"),
        Argument::new(
            "disarm_nospace",
            Shape::Bool,
            "afterwards disarm the alarm NOSPACE if every member is below its quota; meant for the last member",
        ),
    ],
    returns: &[
        ("member", "the member's name"),
        ("before", "size of the database before, in bytes"),
        ("in_use", "bytes of the database in use; from 3.4 on"),
        ("after", "size of the database afterwards, in bytes; not in a check run"),
        ("disarmed", "the alarms that were disarmed"),
    ],
    needs_turn: NeedsTurn::Always,
    module: Some(&EtcdDefrag),
    ..crate::etcd::no_time_limit(
        "etcd_defrag",
        "defragments a member's database, which returns its free pages to the disk",
    )
};

/// How long a member may take to be healthy again once it has answered: it has kept its position in raft, and only lacks what was written in the
/// meantime.
const GATE: Duration = Duration::from_secs(120);
/// How long it may take until no member reports the alarm any more: one entry in the log, and an election.
const DISARMED: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(250);
/// How long quorate measures how much clients write.
const RATE: Duration = Duration::from_secs(1);

struct EtcdDefrag;

/// The defragmentation of one member.
struct Turn<'c> {
    call: &'c Call<'c>,
    facts: Facts,
    view: MemberView,
    store: StoreState,
    prefix: &'static str,
    survey: Survey,
}

impl Module for EtcdDefrag {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { Turn::new(&call).await?.run().await })
    }
}

/// The warning when the alarm remains raised.
const STILL_RAISED: &str = "the alarm NOSPACE is still raised, so the cluster accepts no writes; once every member is \
    below its quota, run again with `-e etcd_disarm_nospace=true` (`disarm_nospace: true` of `etcd_defrag`)";

/// Whether no other member follows in this round, as far as is known.
fn comes_last(call: &Call<'_>) -> bool {
    match call.scope.get("rolling_last") {
        Some(Variable::Data(last)) => last != Value::Bool(false),
        _ => true,
    }
}

fn number(call: &Call<'_>, name: &str) -> Result<u64, Failure> {
    let Some(value) = call.args.get(name) else { return Ok(0) };
    let wrong = || Failure::new(Fault::Input, format!("{name}: expected a number, at least 0, found {value}"));
    value.as_u64().ok_or_else(wrong)
}

/// Formats a number of bytes for people.
fn size(bytes: u64) -> String {
    let mib = bytes / (1 << 20);
    if mib > 0 { format!("{mib} MiB") } else { format!("{} KiB", bytes >> 10) }
}

fn said(answer: &HttpResponse) -> String {
    let body: String = String::from_utf8_lossy(&answer.body).trim().chars().take(200).collect();
    format!("status {}, `{body}`", answer.status)
}

impl<'c> Turn<'c> {
    async fn new(call: &'c Call<'c>) -> Result<Self, Failure> {
        let unit = super::unit_of(call);
        at_work::wait(call, unit).await?;
        let facts = Facts::gather(call.fleet, &call.probe, unit).await?;
        let view = facts.awaited_view(call).await?;
        etcd_rules::may_defragment(&view.version.server).map_err(|why| refused(call.host, why))?;
        let (Api::V3 { prefix }, Some(store)) = (etcd_rules::api(&view.version), view.store.clone()) else {
            return Err(refused(call.host, "the v3 API is not available yet: the cluster version is below 3.0"));
        };
        // The alarm is the reason for the defragmentation; apart from it, the members must be healthy.
        let survey = survey(call.fleet, unit, Some(&facts)).await.past_no_space();
        Ok(Self { call, facts, view, store, prefix, survey })
    }

    fn version(&self) -> &Version {
        &self.view.version.server
    }

    async fn run(self) -> Result<Outcome, Failure> {
        let call = self.call;
        let mib = number(call, "min_size_mb")?;
        let worth = Worth {
            min_free_percent: number(call, "min_free_percent")?,
            min_size: mib.saturating_mul(1 << 20),
            force: call.flag("force"),
        };
        let no_space = self.view.alarms.iter().any(Alarm::is_no_space);
        let mut result = Map::new();
        result.insert("member".into(), json!(self.view.name));
        result.insert("before".into(), json!(self.store.db_size));
        result.extend(self.store.db_in_use.map(|used| ("in_use".to_owned(), json!(used))));
        let skipped = worth.judge(&self.store, no_space).err();
        if skipped.is_none() {
            self.may_be_busy().await?;
            if call.change.is_some() {
                let after = self.defragment().await?;
                result.insert("after".into(), json!(after));
            }
            result.insert("msg".into(), Value::from(self.words()));
        }
        let disarmed = if call.flag("disarm_nospace") { self.disarm().await? } else { Vec::new() };
        if no_space && !call.flag("disarm_nospace") && comes_last(call) {
            (call.say)(Kind::Warning { text: format!("{}: {STILL_RAISED}", call.host) })?;
        }
        let changed = skipped.is_none() || !disarmed.is_empty();
        result.insert("disarmed".into(), json!(disarmed));
        Ok(Outcome { changed, skipped: skipped.filter(|_| !changed), result, ..Outcome::default() })
    }

    /// Describes the possible gain for people.
    fn words(&self) -> String {
        let name = &self.view.name;
        let before = size(self.store.db_size);
        match self.store.db_in_use {
            Some(used) => {
                let free = size(self.store.db_size.saturating_sub(used));
                format!("member {name}: {free} of {before} are free")
            }
            None => format!("member {name}: {before}; etcd {} does not report how much of it is free", self.version()),
        }
    }

    /// Checks that the other members can do without this one, as if it were stopped, and that its disk has room for a second file.
    async fn may_be_busy(&self) -> Result<(), Failure> {
        let call = self.call;
        // etcd writes the new file beside the old one, and then replaces the old one (etcd storage/backend/backend.go, `defrag`).
        let needed = self.store.db_in_use.unwrap_or(self.store.db_size);
        let space = call.probe.space(&self.facts.data.dir).await?;
        if space.free <= needed {
            let free = size(space.free);
            let needed = size(needed);
            let what =
                format!("{} has {free} free, but the new database needs {needed} beside the old one", space.mount);
            return Err(refused(call.host, what));
        }
        self.is_safe().await?;
        self.survey.still_may_stop(call.host, call.flag("accept_downtime")).await.map(drop)
    }

    /// Checks for faults of the release that may damage data: refuses when they would, and warns when it depends on the disk.
    async fn is_safe(&self) -> Result<(), Failure> {
        let call = self.call;
        let version = self.version();
        let left = self.facts.data.dir.join("member/snap/db.tmp");
        if let Some(mended) = etcd_rules::merges_leftovers(version)
            && call.probe.stat(&left, false).await?.is_some()
        {
            let what = format!(
                "{left} is left over from an interrupted defragmentation, and etcd {version} would merge it into the \
                 database: deleted keys would come back on this member\nremove that file, then run again; {mended} \
                 fixes this"
            );
            return Err(refused(call.host, what));
        }
        let Some(mended) = etcd_rules::loses_by_snapshot(version) else { return Ok(()) };
        let begun = Instant::now();
        let before = self.newest_entry().await;
        tokio::time::sleep(RATE).await;
        let written = self.newest_entry().await.saturating_sub(before);
        let rate = written.saturating_mul(1000) / u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX).max(1);
        let what = format!(
            "etcd {version} may lose data if the leader sends it a snapshot while it defragments, and clients write so \
             much ({rate} entries a second) that this"
        );
        let next = format!("defragment while clients write less, or upgrade to {mended} first, which fixes this");
        match etcd_rules::falls_behind(self.store.db_size, rate) {
            Behind::No => Ok(()),
            Behind::OnSlowDisk => {
                let text = format!("{}: {what} may happen on a slow disk; {next}", call.host);
                (call.say)(Kind::Warning { text })
            }
            Behind::Yes => Err(refused(call.host, format!("{what} would happen\n{next}"))),
        }
    }

    /// Returns the highest index in raft's log that any member reports.
    async fn newest_entry(&self) -> u64 {
        self.survey.look().await.hosts.values().flatten().map(|member| member.index).max().unwrap_or_default()
    }

    /// Defragments the member and waits until it is healthy again; returns the new size of its database in bytes.
    async fn defragment(&self) -> Result<u64, Failure> {
        let call = self.call;
        let host = self.call.host;
        let patience = etcd_rules::patience(self.store.db_size);
        let act = format!("defragment, {}", self.words());
        (call.say)(Kind::ActBegins { host: host.to_owned(), act })?;
        let begun = Instant::now();
        let late = match self.facts.client.defragment(self.prefix, patience).await {
            Ok(answer) if answer.status == 200 => None,
            Ok(answer) => {
                let text = format!("the member did not defragment: {}", said(&answer));
                return Err(Failure::on(Fault::Failed, host, text));
            }
            // The defragmentation continues: etcd does not cancel it when its client disconnects.
            Err(error) if error.lost() => {
                let text = format!(
                    "the connection was lost while the member was defragmenting: {error}\n\
                     the member continues by itself, and answers no requests until it has finished; no other member is \
                     affected; run again when {host} is reachable"
                );
                return Err(Failure::on(Fault::OutcomeUnknown, host, text));
            }
            Err(error) => Some(format!("no answer after {} s: {error}", begun.elapsed().as_secs())),
        };
        let took = begun.elapsed();
        let election = self.facts.flags.election_timeout();
        let caught_up = catch_up(call, &self.survey, self.version(), election, GATE).await;
        if let Err(failure) = caught_up {
            let failure = match &late {
                Some(late) => followed_by(failure, late),
                None => failure,
            };
            return Err(self.down(&failure.cause).await);
        }
        let after = self.facts.awaited_view(self.call).await?.store.map(|store| store.db_size).unwrap_or_default();
        if let Some(late) = late.filter(|_| after >= self.store.db_size) {
            let text = format!("the member is healthy, but its database is as large as before: {late}");
            return Err(Failure::on(Fault::Failed, host, text));
        }
        (call.say)(Kind::MemberDefragmented {
            host: host.to_owned(),
            member: self.view.name.clone(),
            before: self.store.db_size,
            after,
            took,
        })?;
        Ok(after)
    }

    async fn down(&self, why: &Cause) -> Failure {
        let view = self.survey.look().await;
        let sound = serving(&view);
        let host = self.call.host;
        let of = view.hosts.len();
        let unit = &self.facts.unit;
        let text = format!(
            "{sound} of {of} members answer reads through raft\n\
             see `journalctl -u {unit}` on {host}; no later member is touched"
        );
        let cause = Cause { host: Some(host.to_owned()), ..quoted("not healthy after the defragmentation: ", why) };
        followed_by(Failure::of(fault_by_quorum(sound, of), cause), &text)
    }

    /// Disarms the `NOSPACE` alarms if every member is below its quota; returns their descriptions.
    async fn disarm(&self) -> Result<Vec<String>, Failure> {
        let call = self.call;
        let host = self.call.host;
        let alarms: Vec<Alarm> =
            self.facts.awaited_view(call).await?.alarms.into_iter().filter(Alarm::is_no_space).collect();
        let words = alarms.iter().map(Alarm::to_string).collect();
        if alarms.is_empty() || call.change.is_none() {
            return Ok(words);
        }
        self.below_quota().await?;
        for alarm in &alarms {
            (call.say)(Kind::ActBegins { host: host.to_owned(), act: format!("disarm {alarm}") })?;
            match self.facts.client.disarm(self.prefix, alarm).await {
                Ok(answer) if answer.status == 200 => {}
                Ok(answer) => return Err(self.still_armed(&said(&answer))),
                Err(error) => return Err(self.still_armed(&error.to_string())),
            }
        }
        let begun = Instant::now();
        loop {
            let view = self.survey.look_at_all().await;
            let armed = |told: &Result<MemberView, String>| match told {
                Ok(member) => member.alarms.iter().any(Alarm::is_no_space),
                Err(_) => true,
            };
            let Some((other, _)) = view.hosts.iter().find(|(_, told)| armed(told)) else { return Ok(words) };
            if begun.elapsed() >= DISARMED {
                let what = format!("{other} still reports it after {} s", DISARMED.as_secs());
                return Err(self.still_armed(&what));
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    fn still_armed(&self, why: &str) -> Failure {
        let text =
            format!("the alarm NOSPACE is still raised: {why}\nuntil it is disarmed, the cluster accepts no writes");
        Failure::on(Fault::Failed, self.call.host, text)
    }

    /// Checks that every member is below its quota: any other member would raise the alarm again with the next write.
    async fn below_quota(&self) -> Result<(), Failure> {
        let view = self.survey.look().await;
        for (host, told) in &view.hosts {
            let told = told.as_ref().map_err(|why| self.still_armed(&format!("{host}: {why}")))?;
            let store = told.store.clone().unwrap_or_default();
            let facts = self.survey.facts.get(host).and_then(|facts| facts.as_ref().ok());
            let quota = facts.and_then(|facts| etcd_rules::quota_of_database(&store, &facts.flags));
            let Some(quota) = quota else {
                return Err(
                    self.still_armed(&format!("the quota of {host} is unknown: it is set in a configuration file"))
                );
            };
            if store.db_size >= quota {
                let used = store.db_in_use.map(|used| format!(", {} of it in use", size(used))).unwrap_or_default();
                let what = format!(
                    "the database of {host} takes {}{used}, and its quota is {}\n\
                     delete keys and compact (`etcdctl compact`), or raise `quota-backend-bytes`, then run again",
                    size(store.db_size),
                    size(quota)
                );
                return Err(self.still_armed(&what));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_shown_in_a_suitable_unit() {
        assert_eq!([size(20_480), size(64 << 20), size(0)], ["20 KiB", "64 MiB", "0 KiB"]);
    }
}
