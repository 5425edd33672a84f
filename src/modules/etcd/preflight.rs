//! `etcd_preflight`: finds everything that could go wrong on a host or in the cluster, before the first change.

use semver::Version;
use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Retry, Row, Shape, joined};
use crate::etcd_rules::{self, ClusterVersion, ClusterView, Flags, MemberView, WayBack, minor_of, since};
use crate::events::Kind;
use crate::remote::UnitState;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::checks::auth_hop::{self, ACCEPT_AUTH_HOP};
use super::checks::{companions, outlook, peer_names, room};
use super::cluster::same_data::same_data;
use super::cluster::survey::{PAUSE, Patience, Survey, joint_survey};
use super::cluster::{at_work, quorum};
use super::downgrade::{DOWNGRADE, judged};
use super::host::certificates;
use super::host::facts::{Facts, cluster_text};
use super::host::installed::Installed;
use super::host::next_start::{self, is_read, next_start, see};
use super::host::tool::Tool;
use super::member::Times;
use super::release::rules::rules;
use super::release::scratch;
use super::release::versions::{parsed, version_argument};
use super::start::files::{Files, has_files, on_paper};
use super::start::others;
use super::start::rewriting::{Hop, KEEP_V2, ROLL, is_due};
use super::{ACCEPT_DOWNTIME, ORIGIN, backup, stage};

/// The module's table.
pub(crate) const ROW: Row = Row {
    arguments: &joined::<14>(
        &ROLL,
        &[
            KEEP_V2,
            ACCEPT_DOWNTIME,
            DOWNGRADE,
            ACCEPT_AUTH_HOP,
            Argument::new("path", Shape::List, "the hops of the run, as returned by `etcd_path`"),
            Argument::new("data_dir", Shape::Text, "the data directory that the process must be using"),
        ],
    ),
    one_of: ORIGIN,
    returns: &[("ansible_facts.etcd_roll", "`from`, `to`, `needed` on this host, `cluster_needed` on any")],
    facts: &["etcd_roll"],
    check: CheckMode::Runs,
    preflight_local: Some(on_paper),
    begins_anew: Retry::Always,
    module: Some(&EtcdPreflight),
    ..crate::etcd::must_succeed(
        "etcd_preflight",
        "checks that the rolling play can succeed, before anything is changed",
    )
};

struct EtcdPreflight;

impl Module for EtcdPreflight {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let found = preflight(&call).await;
            quorum::or_lost(call.fleet, super::unit_of(&call), found).await
        })
    }
}

async fn preflight(call: &Call<'_>) -> Result<Outcome, Failure> {
    let target = version_argument(call)?;
    let unit = super::unit_of(call);
    at_work::wait(call, unit).await?;
    let facts = Facts::gather(call.fleet, &call.probe, unit).await?;
    facts.may_be_replaced()?;
    let view = facts.awaited_view(call).await?;
    let version = view.version.server.clone();
    if version != target {
        let rules = rules(call)?;
        judged(call, &rules, &version, &target).map_err(|refusal| refused(call.host, refusal))?;
        auth_hop::allowed(call, &rules, &facts, &version, &target).await?;
    }
    let clock = outlook::say(call).await?;
    let upgrade = certificates::FromTo { from: &version, to: &last(call, &target) };
    for text in certificates::hold(&call.probe, &facts, clock, Some(upgrade)).await? {
        (call.say)(Kind::Warning { text })?;
    }
    certificates::tell_addresses(call, &facts, &view, upgrade).await?;
    let hop = Hop::from(&version, &target);
    self::unit(call, &facts, &target)?;
    companions::tell(call, &facts).await?;
    is_read(&call.probe, &facts.unit, &facts.state).await?;
    see(&call.probe, &facts).await?;
    let next = next_start(&call.probe, &facts).await?;
    self::options(call, &facts, &next, hop)?;
    data_dir(call, &facts)?;
    let files = Files::plan(call, &facts, hop).await?;
    let binary = stage::obtain_unless_running(call, &facts, &target).await?;
    let place = Installed::find(&call.probe, &facts, &target).await?;
    if let Some(binary) = binary.as_ref().filter(|b| b.sha256 == place.running && version != target) {
        let path = binary.path.display();
        let what = format!("{path} is the program that already runs\nexpected {target}\nfound    {version}");
        return Err(refused(call.host, what));
    }
    let binary = binary.filter(|binary| binary.sha256 != place.running);
    let swapped = binary.is_some();
    // The bytes that staging will take before the backup is made.
    let mut to_stage = 0;
    if let Some(binary) = &binary {
        same_program(call, &place).await?;
        stage::prove(&call.probe, &facts, &place.target, &place.target, &version).await?;
        others::program_is_its_own(&call.probe, &facts).await?;
        let tools = Tool::find(call, &facts, &target).await?;
        let parts = stage::missing(&call.probe, stage::parts(&place, binary, &tools)).await?;
        to_stage = stage::room(&call.probe, &place.staged, &parts).await?;
    }
    let survey = joint_survey(call.fleet, unit).await;
    let view = whole_cluster(call, &survey, &target).await?;
    peer_names::are_allowed(&survey, &facts, &next).await?;
    // One answer covers the whole cluster.
    if call.fleet.hosts().first().is_some_and(|host| host == call.host) {
        same_data(&survey).await.map_err(|reason| refused(call.host, reason))?.say(call)?;
    }
    let needed = swapped || files.needed();
    // A path may start with a restart of the version that runs, for a snapshot; the hops after it need all of this too.
    let cluster_needed = needed || hops(call).len() > 1 || cluster_needed(&view, &target);
    one_way(call, &survey, &version, &target)?;
    if cluster_needed {
        let size = facts.data.size(&call.probe).await?;
        Times::foresee(call, &facts, size)?;
        room::for_the_member(&call.probe, &facts.data).await?;
        backup::room(&call.probe, size, to_stage).await?;
        if let Some(text) = room::little_memory(&call.probe, &facts.data).await? {
            (call.say)(Kind::Warning { text })?;
        }
        if let Some(change) = &call.change {
            // These are the folder of the program, and the one where copies and receipts are written.
            room::takes_writes(change, [&place.staged, &scratch::folder(call.run)]).await?;
        }
    }
    let roll = json!({
        "from": version.to_string(),
        "to": target.to_string(),
        "needed": needed,
        "cluster_needed": cluster_needed,
    });
    let mut result = Map::new();
    result.insert("ansible_facts".to_owned(), json!({ "etcd_roll": roll }));
    Ok(Outcome { result, ..Outcome::default() })
}

/// Returns the hops of the run.
fn hops<'c>(call: &'c Call<'_>) -> &'c [Value] {
    call.args.get("path").and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
}

/// Returns the highest version on the run's path.
fn last(call: &Call<'_>, target: &Version) -> Version {
    let to = hops(call).iter().filter_map(|hop| parsed(hop.get("to")?.as_str()?));
    to.fold(target.clone(), Version::max)
}

/// Checks the options of the process and of its next start against the target. With `files`, or where options are rewritten, the options that the
/// target will be started with are checked instead.
pub(super) fn options(call: &Call<'_>, facts: &Facts, next: &Flags, hop: Hop<'_>) -> Result<(), Failure> {
    if let Some(fault) = next.lacks_arch(&facts.machine, hop.to).filter(|_| !has_files(call)) {
        return Err(refused(call.host, fault));
    }
    let rules = rules(call)?;
    let faults = next_start::faults(&facts.flags, next, &rules, hop.from, hop.to);
    if faults.is_empty() || has_files(call) || is_due(call, facts, &rules, hop) {
        return Ok(());
    }
    let faults: Vec<String> = faults.iter().map(ToString::to_string).collect();
    Err(refused(call.host, faults.join("\n")))
}

/// Checks that the data directory is the expected one, if the call names one.
fn data_dir(call: &Call<'_>, facts: &Facts) -> Result<(), Failure> {
    let Some(expected) = call.text("data_dir") else { return Ok(()) };
    if facts.data.dir.as_str() == expected.trim_end_matches('/') {
        return Ok(());
    }
    let what = format!("the process uses another data directory\nexpected {expected}\nfound    {}", facts.data.dir);
    Err(refused(call.host, what))
}

/// Checks that the unit can start the target, and starts it after a reboot.
pub(super) fn unit(call: &Call<'_>, facts: &Facts, target: &Version) -> Result<(), Failure> {
    let unit = &facts.unit;
    let kind = facts.state.kind();
    by_order(call.host, unit, &facts.state)?;
    if kind == "notify" && !has_files(call) && !since::TELLS_SYSTEMD.holds(target) {
        let what = format!("{unit} is Type=notify, but etcd {target} never reports that it is ready; use Type=simple");
        return Err(refused(call.host, what));
    }
    match facts.state.unit_file_state() {
        "enabled" | "enabled-runtime" | "static" | "generated" | "linked" | "alias" => Ok(()),
        "masked" | "masked-runtime" => {
            Err(refused(call.host, format!("{unit} is masked, so etcd could not be started again")))
        }
        other => {
            let host = call.host;
            let text = format!("{host}: {unit} is {other}: after a reboot this member would stay down");
            (call.say)(Kind::Warning { text })
        }
    }
}

/// Checks that systemd accepts orders to stop and start the unit, without which there is no transaction. A unit that is down and whose start is
/// refused stays down (systemd.unit(5), `RefuseManualStop=`).
pub(super) fn by_order(host: &str, unit: &str, state: &UnitState) -> Result<(), Failure> {
    let orders = [("stop", "RefuseManualStop", "CanStop"), ("start", "RefuseManualStart", "CanStart")];
    for (order, refuses, can) in orders {
        let why = match (state.get(refuses), state.get(can)) {
            ("yes", _) => format!("{refuses}=yes"),
            (_, "no") => format!("{can}=no"),
            _ => continue,
        };
        let what = format!(
            "systemd refuses an order to {order} {unit} ({why})\nremove that from its files, run `systemctl daemon-reload`, and run again"
        );
        return Err(refused(host, what));
    }
    Ok(())
}

/// Checks that the file that will be kept for a rollback is the program that runs, and so is the target of a link that will get its old text back.
pub(super) async fn same_program(call: &Call<'_>, place: &Installed) -> Result<(), Failure> {
    let found = place.on_disk(&call.probe).await?;
    if found == place.running {
        return Ok(());
    }
    let what = format!(
        "{} is not the program that runs: it was replaced without a restart\nrunning  {}\non disk  {found}",
        place.target, place.running
    );
    Err(refused(call.host, what))
}

/// Checks that every member is healthy and runs the source or the target version, and that the cluster can do without one of them.
async fn whole_cluster(call: &Call<'_>, survey: &Survey, target: &Version) -> Result<ClusterView, Failure> {
    if let Some(failure) = survey.unreachable() {
        return Err(failure.clone());
    }
    let accept = call.flag("accept_downtime");
    let mut view = survey.may_stop(call.fleet, call.host, accept).await?;
    let mut patience = Patience::new();
    while let Some(what) = unsettled(&view, target).filter(|_| !call.flag("downgrade")) {
        if patience.note_look(&view, true) {
            let next = "find out why the leader cannot query every member's version (peer URLs, certificates, its log), then run again";
            return Err(refused(call.host, what).with_next(next));
        }
        tokio::time::sleep(PAUSE).await;
        view = survey.may_stop(call.fleet, call.host, accept).await?;
    }
    let members: Vec<&MemberView> = view.hosts.values().flatten().collect();
    let others = members.iter().map(|m| &m.version.server).filter(|version| *version != target);
    let mut sources: Vec<String> = others.map(ToString::to_string).collect();
    sources.sort();
    sources.dedup();
    if sources.len() > 1 {
        let what = format!(
            "the members run {} besides the target {target}; bring them to one version first",
            sources.join(" and ")
        );
        return Err(refused(call.host, what));
    }
    if let Some(under_way) = members.iter().find_map(|m| m.store.as_ref()?.downgrade.as_ref())
        && !call.flag("downgrade")
    {
        let what = format!(
            "a downgrade to {under_way} is in progress: finish it with `quorate run etcd-downgrade`, or cancel it with `etcdctl downgrade cancel`"
        );
        return Err(refused(call.host, what));
    }
    for (host, member) in &view.hosts {
        let version = member.as_ref().ok().map(|m| &m.version);
        if let Some(ClusterVersion::Is(cluster)) = version.map(|v| &v.cluster)
            && (cluster.major, cluster.minor) > (target.major, target.minor)
            && !call.flag("downgrade")
        {
            return Err(refused(host, format!("the cluster version is {cluster}, so {target} can never serve in it")));
        }
    }
    Ok(view)
}

/// Returns what is wrong if a later minor is wanted while the cluster version is still below what every member runs: then the previous hop has not
/// finished, and a member on the next minor would join a cluster of two minors below its own.
fn unsettled(view: &ClusterView, target: &Version) -> Option<String> {
    let members: Vec<&MemberView> = view.hosts.values().flatten().collect();
    let lowest = members.iter().map(|member| minor_of(&member.version.server)).min()?;
    let lags = |member: &&&MemberView| !member.version.cluster.has_settled(lowest);
    let member = members.iter().find(lags).filter(|_| lowest < minor_of(target))?;
    let found = cluster_text(&member.version.cluster).unwrap_or_else(|| "none".to_owned());
    Some(format!(
        "the cluster version is still behind the members: the previous hop has not finished\nexpected {}.{}.0, which all members run, or later\nfound    {found}",
        lowest.0, lowest.1
    ))
}

/// Warns once if the last member is not rolled back automatically. With TLS, its host cannot ask the other members whether a rollback is still
/// possible; and a single member has no other to ask.
fn one_way(call: &Call<'_>, survey: &Survey, version: &Version, target: &Version) -> Result<(), Failure> {
    let first = call.fleet.hosts().first().is_some_and(|host| host == call.host);
    let asks = version != target
        && etcd_rules::judge(&rules(call)?, version, target).is_ok_and(|way_back| way_back != WayBack::Always);
    if !first || !asks {
        return Ok(());
    }
    let in_the_clear = survey.facts.values().flatten().all(Facts::in_the_clear);
    match not_back(survey.facts.len(), in_the_clear, version, target) {
        Some(text) => (call.say)(Kind::Warning { text }),
        None => Ok(()),
    }
}

/// Returns why the last of that many members is not rolled back automatically, if so.
fn not_back(members: usize, in_the_clear: bool, version: &Version, target: &Version) -> Option<String> {
    match members {
        1 if etcd_rules::refuses_risen(version) => None,
        1 => Some(format!(
            "the cluster has one member, and {version} silently starts in a cluster that has been upgraded past it: if {target} does not \
             serve, the member stays on it instead of going back to {version} automatically"
        )),
        _ if in_the_clear => None,
        _ => Some(format!(
            "the members use TLS, so their hosts cannot query each other: if {target} does not serve on the last member, it stays on that version \
             instead of going back to {version} automatically"
        )),
    }
}

/// Whether any member is not yet on the target: then the rolling play has something to do.
fn cluster_needed(view: &ClusterView, target: &Version) -> bool {
    view.hosts.values().any(|told| told.as_ref().map_or(true, |member| member.version.server != *target))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_last_member_without_automatic_rollback_is_announced() {
        let of = |members: usize, in_the_clear: bool, version: &str| {
            not_back(members, in_the_clear, &version.parse().unwrap(), &Version::new(3, 6, 16)).unwrap_or_default()
        };
        assert!(of(1, true, "2.1.1").contains("the cluster has one member"));
        assert_eq!((of(1, true, "2.2.5"), of(1, false, "3.5.35"), of(3, true, "2.1.1")), Default::default());
        assert!(of(3, false, "3.5.35").contains("the members use TLS"));
    }

    #[test]
    fn a_unit_that_refuses_manual_start_or_stop_is_refused() {
        let of = |text: &str| by_order("n1", "etcd.service", &UnitState::from_show(text));
        let takes = "CanStart=yes\nCanStop=yes\nRefuseManualStart=no\nRefuseManualStop=no\n";
        // An older systemd may not report these properties.
        assert!(of(takes).is_ok() && of("").is_ok());
        for (text, said) in [
            ("CanStop=no\nRefuseManualStop=yes\n", "to stop etcd.service (RefuseManualStop=yes)"),
            ("CanStop=yes\nCanStart=no\nRefuseManualStart=yes\n", "to start etcd.service (RefuseManualStart=yes)"),
            ("CanStop=no\n", "to stop etcd.service (CanStop=no)"),
            ("CanStart=no\n", "to start etcd.service (CanStart=no)"),
        ] {
            let failure = of(text).unwrap_err();
            assert_eq!(failure.fault, crate::events::Fault::Refused);
            assert!(failure.msg.contains(said), "{}", failure.msg);
        }
    }
}
