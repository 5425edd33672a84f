//! Restarts a member that does not serve. It may have no process to compare the next start with, so its data and the other members say who it is.

use std::time::Duration;

use semver::Version;
use serde_json::{Value, json};

use crate::etcd::cluster::broken::{Broken, Mending, Trouble};
use crate::etcd::cluster::survey::{Survey, survey};
use crate::etcd::guard::back;
use crate::etcd::host::command::next_command;
use crate::etcd::host::config_file;
use crate::etcd::host::data::Data;
use crate::etcd::host::next_start::is_read;
use crate::etcd::host::program::version_of;
use crate::etcd::host::seen::Seen;
use crate::etcd::host::unit::unit_on;
use crate::etcd::member::outcome;
use crate::etcd::preflight::by_order;
use crate::etcd_rules::{self, Flags, Rules};
use crate::events::{Fault, Kind};
use crate::guards::guard::{After, OnHost, PermissionRequest};
use crate::remote::UnitAction;
use crate::{Call, Failure, Outcome, refused};

/// Restarts the member if it is broken; in the phase `check`, only checks its next start. Returns `None` for any other member.
pub(super) async fn if_broken(call: &Call<'_>, unit: &str) -> Result<Option<Outcome>, Failure> {
    let host = call.host;
    let only_checks = call.text("phase") == Some("check");
    if !only_checks && !call.fleet.kept().of::<Mending>().0.lock().contains(host) {
        return Ok(None);
    }
    let Some(broken) = Broken::of(call.fleet, host, unit).await else { return Ok(None) };
    let state = call.probe.unit(unit).await?;
    let reload = state.needs_daemon_reload() || !call.probe.unread_drop_ins(&state).await?.is_empty();
    let change = call.change.as_ref().filter(|_| !only_checks);
    if let Some(change) = change.filter(|_| reload) {
        (call.say)(Kind::ActBegins { host: host.to_owned(), act: format!("reload the files of {unit} in systemd") })?;
        change.unit(unit, UnitAction::DaemonReload, false).await?;
    }
    let survey = survey(call.fleet, unit, None).await;
    // systemd says what the unit runs only once it has read the files.
    let mut done =
        if reload && change.is_none() { Outcome::default() } else { same_member(call, unit, &survey).await? };
    done.result.extend([("broken".to_owned(), json!(broken.why)), ("reload".to_owned(), json!(reload))]);
    if only_checks {
        return Ok(Some(done));
    }
    if broken.trouble != Trouble::Stopped {
        survey.may_mend(call.fleet, &survey.reached().await, host).await.map_err(|why| refused(host, why))?;
    }
    let act = format!("restart {unit}, which does not serve");
    match change {
        None => (call.say)(Kind::ActPlanned { host: host.to_owned(), act })?,
        Some(change) => {
            (call.say)(Kind::ActBegins { host: host.to_owned(), act })?;
            // This lifts the limit on starts. It fails for a unit that systemd has not loaded, which has no such limit.
            change.unit(unit, UnitAction::ResetFailed, false).await.ok();
            change.unit(unit, UnitAction::Restart, true).await?;
            wait(call, unit, &survey).await?;
        }
    }
    Ok(Some(Outcome { changed: true, ..done }))
}

/// Whether a word of a command is the path of etcd, whose name may end with a version.
fn is_etcd(word: &str) -> bool {
    word.starts_with('/') && word.trim_end_matches(|c: char| c.is_ascii_digit() || "-.v".contains(c)).ends_with("/etcd")
}

/// Checks that the unit would start a member of this cluster on its own data, with options that its program takes.
async fn same_member(call: &Call<'_>, unit: &str, survey: &Survey) -> Result<Outcome, Failure> {
    let host = call.host;
    let probe = &call.probe;
    let seen = Seen::default();
    let state = probe.unit(unit).await?;
    by_order(host, unit, &state)?;
    is_read(probe, unit, &state).await?;
    let (words, environment) = next_command(probe, &seen, unit, &state).await?;
    // A script's arguments may be paths that only look like the program.
    let first = words.first().and_then(|word| word.rsplit('/').next());
    let passes_on = matches!(first, Some("sh" | "bash" | "dash" | "env" | "nice" | "ionice"));
    let argv: Vec<String> = words.into_iter().skip_while(|word| passes_on && !is_etcd(word)).collect();
    let Some(program) = argv.first().filter(|word| is_etcd(word)) else {
        let what = format!("{unit} does not serve, and its command does not show how etcd would start");
        let next = format!("restart it without this check: `quorate run restart --limit {host}`");
        return Err(refused(host, what).with_next(next));
    };
    let cwd = Some(state.get("WorkingDirectory").trim_start_matches(['!', '-']))
        .filter(|dir| dir.starts_with('/'))
        .unwrap_or("/");
    let flags = config_file::with_file(probe, &seen, cwd, Flags::from_process(&argv, &environment), &[]).await?;
    let version = version_of(probe, program, flags.get("unsupported-arch")).await?;
    if let Some(fault) = flags.leaves_cluster().into_iter().chain(flags.faults(Rules::built_in(), &version)).next() {
        return Err(refused(host, format!("{unit} must not start like this: {fault}")));
    }
    let advice = "correct `data-dir`; if the member's data is lost, use `quorate run etcd-replace`";
    let data = Data::find(probe, cwd, &flags).await.map_err(|failure| match failure.fault {
        Fault::Refused => failure.with_next(advice),
        _ => failure,
    })?;
    let own = &data.identity;
    let mut versions = Vec::<Version>::new();
    for facts in survey.facts.values().flatten() {
        let (members, runs) = tokio::join!(facts.client.members(), facts.client.version());
        let is_listed = members.map_or(true, |members| members.iter().any(|entry| entry.id == own.member));
        let theirs = &facts.data.identity;
        if theirs.cluster != own.cluster || (theirs.member == own.member) != (facts.host() == host) || !is_listed {
            let what = format!(
                "{unit} would start on {} as member {:x} of cluster {:x}, which does not fit what runs on {}",
                data.dir,
                own.member,
                own.cluster,
                facts.host()
            );
            return Err(refused(host, what).with_next(advice));
        }
        versions.extend(runs.ok().map(|runs| runs.server));
    }
    if let Some(other) = versions
        .first()
        .filter(|_| !versions.iter().any(|runs| etcd_rules::minor_of(runs) == etcd_rules::minor_of(&version)))
    {
        let what = format!("{program} is {version}, but the other members run {other}");
        let next = format!(
            "put that release back; if the change is intended, `quorate run restart --limit {host}` starts the member"
        );
        return Err(refused(host, what).with_next(next));
    }
    Ok(outcome(flags.name(), &version, &version, None))
}

/// Waits until the member serves, unless it cannot before more members have been started.
async fn wait(call: &Call<'_>, unit: &str, survey: &Survey) -> Result<(), Failure> {
    let started = call.fleet.kept().of::<Mending>().0.lock().clone();
    let mut known = vec![OnHost { host: call.host.to_owned(), units: vec![unit.to_owned()] }];
    let mut running = 1;
    for (host, facts) in survey.facts.iter().filter(|(host, _)| *host != call.host) {
        let unit = unit_on(call.fleet, &call.fleet.probe(host).await?, unit).await?;
        let answers = match facts {
            Ok(facts) => facts.client.version().await.is_ok(),
            Err(_) => false,
        };
        running += usize::from(answers || started.contains(host));
        known.push(OnHost { host: host.clone(), units: vec![unit] });
    }
    if running < etcd_rules::quorum(known.len()) {
        return (call.say)(Kind::Warning {
            text: format!("{}: the member can serve only when more members have been started", call.host),
        });
    }
    let limit = call.args.get("catch_up_timeout").and_then(Value::as_u64).map(Duration::from_secs);
    match back(
        &PermissionRequest { fleet: call.fleet, waiting: &known, known: &known, say: call.say },
        call.host,
        unit,
        limit,
    )
    .await?
    {
        After::Back => Ok(()),
        After::Stopped => Err(Failure::on(
            Fault::MemberDown,
            call.host,
            format!("{unit} has stopped again: see `journalctl -u {unit}` there"),
        )),
    }
}
