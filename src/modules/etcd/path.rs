//! `etcd_path`: plans the upgrade path of the whole cluster from the version that runs to the wanted one, hop by hop, for a play's rounds.

use std::collections::{BTreeMap, BTreeSet};

use semver::Version;
use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Row, Shape, joined};
use crate::etcd_rules::{self, Api, ENABLE_V2, First, MemberView, Rules, Step, WayBack};
use crate::events::{Fault, Kind, PathStep};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::ORIGIN;
use super::checks::auth_hop::{self, ACCEPT_AUTH_HOP};
use super::checks::v2_hidden;
use super::cluster::quorum;
use super::cluster::survey::{Survey, survey};
use super::downgrade::{DOWNGRADE, judged};
use super::host::facts::Facts;
use super::host::failures::combined;
use super::host::next_start::{self, next_flags};
use super::release::known_faults::known_faults;
use super::release::rules::rules;
use super::release::versions::version_argument;
use super::release::{self, Origin};
use super::start::files::has_files;
use super::start::often;
use super::start::rewriting::{ROLL, lacks_v2, walk};
use super::start::would_be::judge_own;

/// The module's table.
pub(crate) const ROW: Row = Row {
    arguments: &joined::<11>(&ROLL, &[
        DOWNGRADE,
        ACCEPT_AUTH_HOP,
        Argument::new(
            "v2_data",
            Shape::Text,
            "what to do with keys in the v2 store before its API ends with 3.4: `refuse` to upgrade, `delete` them, `migrate` them into the v3 store, or `stop` at 3.5, with members set to serve the v2 API as long as they can",
        )
        .choices(&["refuse", "delete", "migrate", "stop"])
        .default("refuse"),
    ]),
    one_of: ORIGIN,
    returns: &[(
        "ansible_facts.etcd_path",
        "the hops: `name`, `from`, `to`, `then` (what must be done on `to` before the next hop), `keep_v2` (whether `to` must be set to serve the v2 API), `why`",
    )],
    facts: &["etcd_path"],
    check: CheckMode::Runs,
    preflight_local: Some(|args, dir| {
        let mut problems = release::on_paper(args, dir);
        problems.extend(super::release::rules::on_paper(args, dir));
        problems
    }),
    module: Some(&EtcdPath),
    ..crate::etcd::row("etcd_path", "plans the upgrade path to a version: one minor at a time, through the available releases")
};

struct EtcdPath;

impl Module for EtcdPath {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let to = version_argument(&call)?;
            let rules = rules(&call)?;
            let unit = super::unit_of(&call);
            let survey = survey(call.fleet, unit, None).await;
            if let Some(failure) = survey.unreachable() {
                return Err(failure.clone());
            }
            let view = quorum::or_lost(call.fleet, unit, whole(&survey).await).await?;
            let running = view.values().map(|member| member.version.server.clone()).collect();
            let mut steps = steps(&call, &survey, &rules, running, &to)?;
            if call.change.is_some() {
                let new = steps.iter().filter(|step| step.from != step.to).map(|step| &step.to);
                let machines: BTreeSet<&str> = survey.facts.values().flatten().map(|facts| &*facts.machine).collect();
                let each =
                    new.flat_map(|version| machines.iter().map(|machine| (version.clone(), (*machine).to_owned())));
                release::unpack_ahead(&call, each.collect());
            }
            without_young_snapshots(&call, &survey, &mut steps).await?;
            v2_data(&call, &survey, &view, &mut steps).await?;
            snapshots(&call, &survey, &rules, &steps).await?;
            options(&call, &survey, &rules, &steps).await?;
            for facts in survey.facts.values().flatten() {
                for step in &steps {
                    auth_hop::allowed(&call, &rules, facts, &step.from, &step.to).await?;
                }
            }
            if let Some(text) =
                steps.last().filter(|last| last.from != last.to).and_then(|last| known_faults(&rules, &last.to))
            {
                (call.say)(Kind::Warning { text })?;
            }
            (call.say)(Kind::PathFound { steps: shown(&steps) })?;
            let path: Vec<Value> = steps.iter().map(row).collect();
            let mut result = Map::new();
            result.insert("ansible_facts".to_owned(), json!({ "etcd_path": path }));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Returns a step's name for display.
fn name(step: &Step) -> String {
    match step.from == step.to {
        true if step.then.contains(&First::Snapshot) => format!("restart {} to take a snapshot", step.to),
        true => step.to.to_string(),
        false => format!("{} -> {}", step.from, step.to),
    }
}

/// Returns the path for the run's events. Only the staging of 3.6 finds out whether the round for snapshots before it is needed.
fn shown(steps: &[Step]) -> Vec<PathStep> {
    let mut shown: Vec<PathStep> = steps.iter().map(told).collect();
    if let ([first, second, ..], Some(round)) = (steps, shown.first_mut())
        && first.from == first.to
        && first.then == [First::Snapshot]
        && etcd_rules::minor_of(&second.to) == (3, 6)
    {
        round.why.push_str("; a run leaves this round out if the members' data has nothing of the v2 store");
    }
    shown
}

/// Returns the step for the run's events.
fn told(step: &Step) -> PathStep {
    PathStep {
        name: name(step),
        why: step.why.clone(),
        source: step.source.clone(),
        then: step.then.iter().map(|first| first.in_words().to_owned()).collect(),
        back: step.back_in_words(),
    }
}

fn row(step: &Step) -> Value {
    let then: Vec<&str> = step.then.iter().map(|first| first.word()).collect();
    json!({
        "name": name(step),
        "from": step.from.to_string(),
        "to": step.to.to_string(),
        "then": then,
        "keep_v2": step.keep_v2,
        "why": step.why,
    })
}

/// Returns every member's answers, by host; fails if one is missing.
async fn whole(survey: &Survey) -> Result<BTreeMap<String, MemberView>, Failure> {
    let told = survey.look().await.hosts.into_iter();
    told.map(|(host, told)| match told {
        Ok(member) => Ok((host, member)),
        Err(reason) => Err(refused(&host, reason)),
    })
    .collect()
}

/// Returns the path from the versions that run. A cluster with mixed versions was left in the middle of a hop: that hop is finished first.
fn steps(
    call: &Call<'_>,
    survey: &Survey,
    rules: &Rules,
    running: BTreeSet<Version>,
    to: &Version,
) -> Result<Vec<Step>, Failure> {
    let machines: BTreeSet<&str> = survey.facts.values().flatten().map(|facts| facts.machine.as_str()).collect();
    let origin = Origin::from_call(call)?;
    let mut at_hand: Option<BTreeSet<Version>> = None;
    for machine in machines {
        let there = origin.versions(machine)?;
        at_hand = Some(match at_hand {
            Some(before) => before.intersection(&there).cloned().collect(),
            None => there,
        });
    }
    let at_hand = at_hand.unwrap_or_default();
    let down = call.flag("downgrade");
    let way = if down { etcd_rules::path_down } else { etcd_rules::path };
    let mut running: Vec<Version> = running.into_iter().collect();
    if down {
        running.reverse();
    }
    let mut running = running.into_iter();
    let from = running.next();
    let ahead = running.next();
    let Some(from) = from else { return Err(refused(call.host, "no member was queried")) };
    let fault = |fault: etcd_rules::PathFault| refused(call.host, fault);
    let Some(ahead) = ahead else { return way(rules, &from, to, &at_hand).map_err(fault) };
    if let Some(third) = running.next() {
        let what = format!(
            "the members run {from}, {ahead} and {third}; first bring them to one version, or to two adjacent ones"
        );
        return Err(refused(call.host, what));
    }
    let back = judged(call, rules, &from, &ahead).map_err(|refusal| refused(call.host, refusal))?;
    let mut rest = way(rules, &ahead, to, &at_hand).map_err(fault)?;
    // What must be done on the version of the current hop is done once all members have reached it.
    let first = rest.first().cloned().filter(|first| first.from == first.to);
    if first.is_some() {
        rest.remove(0);
    }
    let then = first.map(|first| first.then).unwrap_or_default();
    let left = Step::new(from, ahead, back, "the unfinished hop");
    let mut steps = vec![Step { then, ..left }];
    steps.append(&mut rest);
    Ok(steps)
}

/// Leaves out the round for snapshots if every member has a snapshot that was taken after the last member was started: it then covers everything that
/// an older version has written to the log, through whichever member.
async fn without_young_snapshots(call: &Call<'_>, survey: &Survey, steps: &mut Vec<Step>) -> Result<(), Failure> {
    let first = steps.first().filter(|step| step.from == step.to && step.then == [First::Snapshot]);
    if first.is_none() || steps.len() < 2 {
        return Ok(());
    }
    let mut all = Vec::new();
    for facts in survey.facts.values().flatten() {
        all.push(Ages::of(call, facts).await?);
    }
    if all_young(&all) {
        steps.remove(0);
    }
    Ok(())
}

/// `$1` is the data directory, `$2` the start of the process in microseconds since boot. Prints how many seconds ago the latest snapshot was written
/// and the process started; `none` for what is not known.
const AGES: &str = r#"
now=$(date +%s) last=$(ls "$1/member/snap" 2>/dev/null | grep '^[0-9a-f]*-[0-9a-f]*\.snap$' | tail -n 1)
[ -n "$last" ] && written=$(stat -c %Y "$1/member/snap/$last") && age=$((now - written))
read -r up rest </proc/uptime
[ "${2:-0}" -gt 0 ] && ran=$((${up%.*} - $2 / 1000000))
echo "${age:-none} ${ran:-none}"
"#;

/// The ages in seconds by the host's own clock, so that clock skew does not matter.
#[derive(Clone, Copy, Debug)]
struct Ages {
    snapshot: Option<u64>,
    process: Option<u64>,
}

impl Ages {
    async fn of(call: &Call<'_>, facts: &Facts) -> Result<Self, Failure> {
        let probe = call.fleet.probe(&facts.host()).await?;
        let start = facts.state.get("ExecMainStartTimestampMonotonic");
        let ran = probe.script("compare a snapshot's age", AGES, &[facts.data.dir.as_str(), start], None).await?;
        let text = String::from_utf8_lossy(&ran.stdout).into_owned();
        let mut words = text.split_whitespace().map(|word| word.parse().ok());
        Ok(Self { snapshot: words.next().flatten(), process: words.next().flatten() })
    }
}

/// Whether all snapshots are younger than every process. An unknown age counts as no.
fn all_young(all: &[Ages]) -> bool {
    let oldest =
        all.iter().map(|ages| ages.snapshot).collect::<Option<Vec<u64>>>().and_then(|ages| ages.into_iter().max());
    let youngest =
        all.iter().map(|ages| ages.process).collect::<Option<Vec<u64>>>().and_then(|ages| ages.into_iter().min());
    // One second for each of the two times, which are truncated to seconds.
    oldest.zip(youngest).is_some_and(|(snapshot, process)| snapshot + 2 < process)
}

/// Checks the starts with quorate's own files. Where members take snapshots during the upgrade, each is started with such a file beside those of its
/// unit: that start is checked here, not when the first member's turn has come.
async fn snapshots(call: &Call<'_>, survey: &Survey, rules: &Rules, steps: &[Step]) -> Result<(), Failure> {
    let Some(first) = steps.first().filter(|_| steps.iter().any(|step| step.then.contains(&First::Snapshot))) else {
        return Ok(());
    };
    let mut faults: Vec<Failure> = Vec::new();
    for (host, facts) in &survey.facts {
        let Ok(facts) = facts else { continue };
        let probe = call.fleet.probe(host).await?;
        let judged = match often::more_often(facts) {
            Ok(own) => judge_own(call, &probe, facts, rules, &first.from, own).await,
            Err(failure) => Err(failure),
        };
        match judged {
            Err(failure) if failure.fault == Fault::Refused => faults.push(Failure::of(Fault::Refused, *failure.cause)),
            other => other?,
        }
    }
    combined(faults).map_or(Ok(()), Err)
}

/// Checks the options that a release on the path does not take, on all hosts; if files are swapped with the program, their options are checked
/// elsewhere.
async fn options(call: &Call<'_>, survey: &Survey, rules: &Rules, steps: &[Step]) -> Result<(), Failure> {
    if has_files(call) {
        return Ok(());
    }
    let mut faults: Vec<Failure> = Vec::new();
    for (host, facts) in &survey.facts {
        let Ok(facts) = facts else { continue };
        let next = next_flags(&call.fleet.probe(host).await?, facts).await?;
        if steps.iter().any(|step| next.loses_4001(&step.from, &step.to)) {
            let text = format!(
                "{host}: `listen-client-urls` is not set, and from 3.0 on etcd does not listen on localhost:4001; clients that use it will \
                 stop working; set the option if that is not intended"
            );
            (call.say)(Kind::Warning { text })?;
        }
        let lacks = steps.iter().find_map(|step| next.lacks_arch(&facts.machine, &step.to));
        faults.extend(lacks.map(|fault| refused(host, fault)));
        if call.flag("rewrite_options") {
            let against = walk(&call.fleet.probe(host).await?, facts, rules, steps).await?;
            faults.extend(against.into_iter().map(|fault| refused(host, fault)));
            continue;
        }
        let mut told: BTreeSet<String> = BTreeSet::new();
        for step in steps {
            if step.keep_v2 && lacks_v2(facts, &step.to) && told.insert(ENABLE_V2.0.to_owned()) {
                let (name, value) = ENABLE_V2;
                faults.push(refused(host, format!("`{name}={value}` must be set to keep the v2 API in {}", step.to)));
            }
            for fault in next_start::faults(&facts.flags, &next, rules, Some(&step.from), &step.to) {
                if told.insert(fault.subject().to_owned()) {
                    faults.push(refused(host, fault));
                }
            }
        }
    }
    combined(faults).map_or(Ok(()), Err)
}

/// Handles a path that leads past the end of the v2 API: refuses it, stops before that, or adds what happens to the keys.
async fn v2_data(
    call: &Call<'_>,
    survey: &Survey,
    view: &BTreeMap<String, MemberView>,
    steps: &mut Vec<Step>,
) -> Result<(), Failure> {
    let told = |facts: &Facts| facts.flags.tells_v2() == Some(true);
    let all_told = survey.facts.values().flatten().all(told);
    let Some(end) = etcd_rules::end_of_v2(steps, all_told) else { return Ok(()) };
    let Some((Ok(facts), member)) = survey.facts.get(call.host).zip(view.get(call.host)) else {
        return Err(refused(call.host, "it is not a host of the play"));
    };
    let served = match etcd_rules::api(&member.version) {
        Api::V2 => true,
        // From 3.4 on, members serve it only if it was enabled.
        Api::V3 { prefix } => prefix != "/v3" || told(facts),
    };
    if !served {
        return Ok(());
    }
    let top = facts.client.v2_top_if_served().await.map_err(|error| refused(call.host, error))?;
    let Some(top) = top else { return Ok(()) };
    let top = v2_hidden::with_hidden(facts, top).await.map_err(|error| refused(call.host, error))?;
    if top.is_empty() {
        return Ok(());
    }
    let Some(last) = steps.get(end).cloned() else { return Ok(()) };
    let first = match call.text("v2_data") {
        Some("delete") => First::V2Delete,
        Some("migrate") => First::V2Migrate,
        Some("stop") => return stop(call, &top, steps),
        _ => {
            let what = format!(
                "the v2 store has keys ({}), and its API ends with {}: clients that use it will stop working, and 3.6 does not start on such data\n\
                 stop at 3.3, or set `etcd_v2_data=migrate` to move the keys into the v3 store just before that, `etcd_v2_data=delete`, \
                 or `etcd_v2_data=stop` to end at 3.5 with members that still serve the v2 API",
                etcd_rules::first_names(top.iter().map(String::as_str)),
                last.to
            );
            return Err(refused(call.host, what));
        }
    };
    let before = end.checked_sub(1);
    match before.and_then(|before| steps.get_mut(before)) {
        Some(before) => before.then.insert(0, first),
        None => {
            let at = last.from;
            let step = Step::new(at.clone(), at, WayBack::Always, "the v2 API ends with the next minor");
            steps.insert(0, Step { then: vec![first], ..step });
        }
    }
    Ok(())
}

/// Ends the path before the first release that no longer serves the v2 API, and reports that.
fn stop(call: &Call<'_>, top: &[String], steps: &mut Vec<Step>) -> Result<(), Failure> {
    let wanted = steps.last().map(|step| step.to.to_string()).unwrap_or_default();
    if !etcd_rules::stop_with_v2(steps) {
        return Ok(());
    }
    let there = steps.last().map(|step| step.to.to_string()).unwrap_or_default();
    let text = format!(
        "the upgrade path ends at {there}, not at {wanted}: the v2 store has keys ({}), and `v2_data` is set to stop where its API ends",
        etcd_rules::first_names(top.iter().map(String::as_str))
    );
    (call.say)(Kind::Warning { text })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshots_are_young_only_if_each_is_younger_than_every_process() {
        let ages = |pairs: &[(Option<u64>, Option<u64>)]| {
            let all: Vec<Ages> = pairs.iter().map(|&(snapshot, process)| Ages { snapshot, process }).collect();
            all_young(&all)
        };
        assert!(ages(&[(Some(10), Some(100)), (Some(20), Some(50))]));
        // One process was started after another member's snapshot: an older version may have written through it in the meantime.
        assert!(!ages(&[(Some(10), Some(100)), (Some(60), Some(70)), (Some(5), Some(50))]));
        assert!(!ages(&[(Some(49), Some(50))]));
        assert!(!ages(&[(None, Some(50))]) && !ages(&[(Some(1), None)]) && !ages(&[]));
    }

    #[test]
    fn the_plan_says_which_round_may_be_left_out() {
        let first = |from: &str, to: &str| {
            let (from, to) = (from.parse().unwrap(), to.parse().unwrap());
            shown(&etcd_rules::path(Rules::built_in(), &from, &to, &BTreeSet::new()).unwrap()).remove(0)
        };
        let round = first("3.5.35", "3.6.16");
        assert_eq!(round.name, "restart 3.5.35 to take a snapshot");
        assert!(round.why.ends_with("leaves this round out if the members' data has nothing of the v2 store"));
        assert!(!first("3.6.16", "3.7.3").why.contains("leaves this round out"));
    }
}
