//! `etcd_restart`: restarts one member unchanged in one transaction on its host, and waits until the member has caught up.

mod mend;

use semver::Version;
use serde_json::json;

use crate::contract::row::{Argument, NeedsTurn, Row, Shape};
use crate::etcd_rules::{Rules, WayBack};
use crate::events::{Fault, Kind};
use crate::remote::{Change, SURROUNDINGS, UnitAction};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::checks::{companions, peer_names, room};
use super::cluster::at_work;
use super::cluster::broken::Mending;
use super::cluster::survey::{joint_survey, survey};
use super::host::certificates;
use super::host::facts::Facts;
use super::host::failures::followed_by;
use super::host::installed::Installed;
use super::host::next_start::{is_read, next_flags, next_start, see};
use super::host::unit::unit_on;
use super::member::{CATCH_UP_TIMEOUT, Roll, Times, outcome, transaction_name};
use super::start::files::Files;
use super::start::would_be::judge_unread;
use super::{ACCEPT_DOWNTIME, UNIT, preflight};

/// The module's table.
pub(crate) const ROW: Row = Row {
    arguments: &[
        UNIT,
        ACCEPT_DOWNTIME,
        Argument::new(
            "start_timeout",
            Shape::Int,
            "seconds that the member may take to serve on its own host; by default, based on the size of its data, at least 60",
        ),
        CATCH_UP_TIMEOUT,
        Argument::new(
            "phase",
            Shape::Text,
            "`check` checks whether the member could be restarted, without changing anything",
        )
        .choices(&["check", "restart"])
        .default("restart"),
    ],
    returns: &[
        ("member", "the member's name"),
        ("from", "the version before"),
        ("to", "the version after the restart, which is unchanged"),
        ("down_ms", "how long the member did not answer"),
        ("reload", "whether systemd must first reload the unit's files"),
        ("broken", "the reason if the member was not serving; such a member is restarted before the others"),
    ],
    needs_turn: NeedsTurn::Unless("phase", "check"),
    module: Some(&EtcdRestart),
    ..crate::etcd::no_time_limit("etcd_restart", "restarts a member unchanged, and waits until it has caught up")
};

struct EtcdRestart;

/// `$1` is the unit, `$2` names of settings; prints the settings that systemd uses.
const SETTINGS: &str = r#"exec systemctl --no-pager show --property="$2" -- "$1""#;

impl Module for EtcdRestart {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { restart(&call).await })
    }
}

async fn restart(call: &Call<'_>) -> Result<Outcome, Failure> {
    let unit = super::unit_of(call).to_owned();
    at_work::wait(call, &unit).await?;
    if let Some(outcome) = Box::pin(mend::if_broken(call, &unit_on(call.fleet, &call.probe, &unit).await?)).await? {
        return Ok(outcome);
    }
    let facts = Facts::gather(call.fleet, &call.probe, &unit).await?;
    let view = facts.awaited_view(call).await?;
    let version = view.version.server.clone();
    preflight::unit(call, &facts, &version)?;
    certificates::hold(&call.probe, &facts, call.probe.outlook().await?.clock, None).await?;
    room::for_the_member(&call.probe, &facts.data).await?;
    let place = Installed::find(&call.probe, &facts, &version).await?;
    same_program(call, &place).await?;
    let unread = call.probe.unread_drop_ins(&facts.state).await?;
    let reload = facts.state.needs_daemon_reload() || !unread.is_empty();
    if reload {
        judge_unread(&call.probe, &facts, Rules::built_in(), &version, unread).await?;
    } else {
        same_member(call, &facts, &version).await?;
    }
    let told = |changed: bool, mut outcome: Outcome| {
        outcome.result.insert("reload".into(), json!(reload));
        Outcome { changed, ..outcome }
    };
    let times = Times::of(call, &facts).await?;
    if call.text("phase") == Some("check") {
        companions::tell(call, &facts).await?;
        if !reload {
            peer_names::are_allowed(
                &joint_survey(call.fleet, &unit).await,
                &facts,
                &next_flags(&call.probe, &facts).await?,
            )
            .await?;
        }
        return Ok(told(false, outcome(&view.name, &version, &version, None)));
    }
    let survey = survey(call.fleet, &unit, Some(&facts)).await;
    let stop = companions::stop_deadline(&call.probe, &facts).await?;
    let facts = match call.change.as_ref().filter(|_| reload) {
        Some(change) => reread(call, change, &facts, &version).await?,
        None => facts,
    };
    if call.change.is_some() {
        peer_names::are_allowed(&survey, &facts, &next_flags(&call.probe, &facts).await?).await?;
    } else if !call.fleet.kept().of::<Mending>().0.lock().is_empty() {
        // A real run has brought the broken members back by now.
        return Ok(told(true, outcome(&view.name, &version, &version, None)));
    }
    // This comes before any file is placed on the host. The answer holds only for a moment, so the host asks for permission again right before the
    // stop.
    let seen = survey.still_may_stop(call.host, call.flag("accept_downtime")).await?;
    let Some(change) = call.change.clone() else {
        return Ok(told(true, outcome(&view.name, &version, &version, None)));
    };
    let want = place.running.clone();
    let roll = Roll {
        call,
        change,
        facts,
        survey: survey.once(),
        seen,
        place,
        tools: Vec::new(),
        files: Files::default(),
        swapped: false,
        only_restarted: true,
        from: version.clone(),
        transaction: transaction_name(call, &version),
        to: version,
        member: view.name,
        // There is no other program to go back to.
        way_back: WayBack::Never,
        want,
        stop,
        start: times.start,
        back: times.back,
        gate: times.gate,
    };
    Box::pin(roll.run()).await.map(|outcome| told(true, outcome))
}

/// Checks that a restart would start the program that runs now: otherwise it would be an upgrade without its checks.
async fn same_program(call: &Call<'_>, place: &Installed) -> Result<(), Failure> {
    let found = place.on_disk(&call.probe).await?;
    if found == place.running {
        return Ok(());
    }
    let what = format!(
        "{} is not the program that runs, and a restart would start it; to change the version, use `quorate run etcd-upgrade`\n\
         running  {}\non disk  {found}",
        place.target, place.running
    );
    Err(refused(call.host, what))
}

/// Checks that the unit as systemd knows it and its environment files would start the same member, with options that its version knows.
async fn same_member(call: &Call<'_>, facts: &Facts, version: &Version) -> Result<(), Failure> {
    is_read(&call.probe, &facts.unit, &facts.state).await?;
    see(&call.probe, facts).await?;
    let next = next_start(&call.probe, facts).await?;
    let faults: Vec<String> = next.faults(Rules::built_in(), version).iter().map(ToString::to_string).collect();
    if !faults.is_empty() {
        return Err(refused(call.host, faults.join("\n")));
    }
    Ok(())
}

/// Makes systemd reload the unit's files while the member still runs, and checks that everything that must not change is unchanged.
async fn reread(call: &Call<'_>, change: &Change, facts: &Facts, version: &Version) -> Result<Facts, Failure> {
    let before = settings(call, facts).await?;
    let act = format!("reload the files of {} in systemd", facts.unit);
    (call.say)(Kind::ActBegins { host: call.host.to_owned(), act })?;
    change.unit(&facts.unit, UnitAction::DaemonReload, false).await?;
    let facts = Facts::gather(call.fleet, &call.probe, &facts.unit).await?;
    preflight::by_order(call.host, &facts.unit, &facts.state).map_err(after_reload)?;
    same_member(call, &facts, version).await.map_err(after_reload)?;
    let after = settings(call, &facts).await?;
    let other: Vec<&str> = after.lines().filter(|line| !before.lines().any(|old| old == *line)).collect();
    if other.is_empty() && before.lines().count() == after.lines().count() {
        return Ok(facts);
    }
    let unit = &facts.unit;
    let other = other.join("\n");
    let what = format!("{unit}: the user that etcd runs as and the files that it sees must not change\n{other}");
    Err(after_reload(Failure::on(Fault::Failed, call.host, what)))
}

/// Returns the failure of a check after systemd has read a change: "refused before any change" would not be true.
fn after_reload(failure: Failure) -> Failure {
    let state = "nothing was stopped, but systemd has read the change: revert it before this member restarts";
    followed_by(Failure::of(Fault::Failed, *failure.cause), state)
}

async fn settings(call: &Call<'_>, facts: &Facts) -> Result<String, Failure> {
    let args = [facts.unit.as_str(), &SURROUNDINGS.join(",")];
    let ran = call.probe.script("look at the unit's settings", SETTINGS, &args, None).await?;
    if ran.success() {
        return Ok(String::from_utf8_lossy(&ran.stdout).into_owned());
    }
    Err(refused(call.host, format!("cannot read the settings of {}: {}", facts.unit, ran.words())))
}
