//! `etcd_stage`: puts the new binary beside the old one, verifies its hash on the host, and checks its version there.

mod old;

use futures_util::future::join_all;
use serde_json::{Map, Value, json};

use crate::contract::row::{Retry, Row, joined};
use crate::etcd_rules::{from_binary_output, from_tool_output, unsupported_arch};
use crate::events::{Fault, Kind};
use crate::remote::{Change, Probe, RemotePath};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::ORIGIN;
use super::checks::v2_entries;
use super::cluster::quorum;
use super::downgrade::DOWNGRADE;
use super::host::facts::Facts;
use super::host::installed::Installed;
use super::host::next_start::next_flags;
use super::host::tool::Tool;
use super::ready::{THEN, then_argument};
use super::release::rules::rules;
use super::release::versions::version_argument;
use super::release::{Binary, Origin, take};
use super::start::files::{Files, on_paper};
use super::start::rewriting::{Hop, KEEP_V2, ROLL};
use super::start::usage;

/// The fact that a member's data has nothing of the v2 store left, which makes a snapshot before 3.6 needless.
const V2_IS_GONE: &str = "etcd_v2_is_gone";

/// The module's table.
pub(crate) const ROW: Row = Row {
    arguments: &joined::<11>(&ROLL, &[DOWNGRADE, THEN, KEEP_V2]),
    one_of: ORIGIN,
    returns: &[
        ("path", "where the binary is staged"),
        ("sha256", "its SHA-256"),
        ("etcdctl", "where the matching etcdctl is staged, if any"),
        ("etcdutl", "where the matching etcdutl is staged, if any (releases include it from 3.5 on)"),
        ("files", "where the files that are swapped with the binary are staged"),
    ],
    facts: &[V2_IS_GONE],
    preflight_local: Some(on_paper),
    begins_anew: Retry::Always,
    module: Some(&EtcdStage),
    ..crate::etcd::must_succeed(
        "etcd_stage",
        "puts the new binary, and the files that are swapped with it, beside the old ones",
    )
};

struct EtcdStage;

impl Module for EtcdStage {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let ended = stage(&call).await;
            quorum::or_down(call.fleet, super::unit_of(&call), ended).await
        })
    }
}

async fn stage(call: &Call<'_>) -> Result<Outcome, Failure> {
    let version = version_argument(call)?;
    let facts = Facts::gather(call.fleet, &call.probe, super::unit_of(call)).await?;
    facts.may_be_replaced()?;
    // This machine unpacks while the host reads what it has. What runs side by side is boxed, or it would fill a thread's stack.
    let (binary, place, tools) = tokio::join!(
        Box::pin(obtain_unless_running(call, &facts, &version)),
        Box::pin(Installed::find(&call.probe, &facts, &version)),
        Box::pin(Tool::find(call, &facts, &version)),
    );
    let binary = binary?;
    let place = place?;
    let mut result = Map::new();
    result.insert("path".into(), json!(place.staged.as_str()));
    let want = binary.as_ref().map_or(&place.running, |binary| &binary.sha256);
    result.insert("sha256".into(), json!(want));
    let files = Files::plan(call, &facts, Hop::to(&version)).await?;
    // Options are rewritten when the member's turn has come, since each hop rewrites its own.
    let staged = files.changing.iter().filter(|file| !file.wanted.own).map(|file| file.staged().to_string());
    result.insert("files".into(), staged.collect());
    let mut to_put = files.unstaged(call).await?;
    to_put.retain(|file| !file.wanted.own);
    for file in &to_put {
        let act = format!("stage {} as {}", file.wanted.dest, file.staged());
        begin(call, act)?;
        if let Some(change) = &call.change {
            file.stage(call, change).await?;
        }
    }
    let Some(binary) = binary.filter(|binary| binary.sha256 != place.running) else {
        result.insert("msg".into(), Value::from(format!("{version} is already running")));
        return Ok(Outcome { changed: !to_put.is_empty(), result, ..Outcome::default() });
    };
    let tools = tools?;
    result.extend(tools.iter().map(|tool| (tool.place.target.name().to_owned(), json!(tool.place.staged.as_str()))));
    let parts = parts(&place, &binary, &tools);
    let missing = missing(&call.probe, parts.clone()).await?;
    if !missing.is_empty() {
        room(&call.probe, &place.staged, &missing).await?;
    }
    let mut kept = Vec::new();
    match &call.change {
        Some(change) => {
            let (put, old) = tokio::join!(
                Box::pin(put(call, change, &facts, &version, &missing)),
                Box::pin(old::keep(call, change, &facts, &place, &tools, &mut kept))
            );
            if let Err(failure) = put.and(old) {
                return Err(as_it_was(change, &kept, failure).await?);
            }
        }
        None => missing.iter().try_for_each(|(place, _)| begin(call, act(&version, place)))?,
    }
    let there = parts.iter().filter(|(place, _)| !missing.iter().any(|(new, _)| new.staged == place.staged));
    prove_all(&call.probe, &facts, there, &version).await?;
    if call.change.is_some() || missing.is_empty() {
        let next = next_flags(&call.probe, &facts).await?;
        let rules = rules(call)?;
        // The first is done here and not in the preflight: it needs a copy of the data, and a refusal here leaves a host as it was.
        let (clean, known) = tokio::join!(
            Box::pin(async {
                match &call.change {
                    Some(change) => v2_entries::no_content(call, change, &facts, &next, &tools, &version).await,
                    None => Ok(false),
                }
            }),
            Box::pin(usage::compare(call, [&facts.flags, &next], &rules, &version, &facts, &place)),
        );
        let clean = match (clean, &call.change) {
            (Err(failure), _) if failure.fault == Fault::Refused && !missing.is_empty() => {
                return Err(Failure { fault: Fault::Failed, ..failure });
            }
            (Err(failure), Some(change)) if failure.fault == Fault::Refused => {
                return Err(as_it_was(change, &kept, failure).await?);
            }
            (clean, _) => clean?,
        };
        if clean {
            result.insert("ansible_facts".into(), json!({ V2_IS_GONE: true }));
        }
        match (known, &call.change) {
            (Err(failure), Some(change)) if failure.fault == Fault::Refused => {
                kept.extend(missing.iter().map(|(place, _)| place.staged.clone()));
                return Err(as_it_was(change, &kept, failure).await?);
            }
            (known, _) => known?,
        }
    }
    Ok(Outcome { changed: !missing.is_empty() || !to_put.is_empty(), result, ..Outcome::default() })
}

/// Removes these files, and returns the failure: "refused" means that the host is as it was.
async fn as_it_was(change: &Change, files: &[RemotePath], failure: Failure) -> Result<Failure, Failure> {
    for file in files {
        change.remove(file, false).await?;
    }
    Ok(failure)
}

/// Reports that the act starts or, in a check run, that it would.
fn begin(call: &Call<'_>, act: String) -> Result<(), Failure> {
    let host = call.host.to_owned();
    (call.say)(if call.change.is_some() { Kind::ActBegins { host, act } } else { Kind::ActPlanned { host, act } })
}

fn act(version: &semver::Version, place: &Installed) -> String {
    format!("stage {version} as {}", place.staged)
}

/// A program of a release and its place on the host.
pub(super) type Part<'p> = (&'p Installed, &'p Binary);

/// Returns the programs that are swapped together.
pub(super) fn parts<'p>(place: &'p Installed, binary: &'p Binary, tools: &'p [Tool]) -> Vec<Part<'p>> {
    [(place, binary)].into_iter().chain(tools.iter().map(|tool| (&tool.place, &tool.binary))).collect()
}

/// Returns the programs that are not staged yet.
pub(super) async fn missing<'p>(probe: &Probe, parts: Vec<Part<'p>>) -> Result<Vec<Part<'p>>, Failure> {
    let mut missing = Vec::new();
    for (place, binary) in parts {
        if !is_there(probe, &place.staged, binary).await? {
            missing.push((place, binary));
        }
    }
    Ok(missing)
}

/// Stages the programs and checks the version of each; removes all of them again if one fails. "Refused" means that the host is as it was.
async fn put(
    call: &Call<'_>,
    change: &Change,
    facts: &Facts,
    version: &semver::Version,
    parts: &[Part<'_>],
) -> Result<(), Failure> {
    for (place, binary) in parts {
        begin(call, act(version, place))?;
        let file = tokio::fs::File::open(&binary.path).await;
        let file = file.map_err(|e| Failure::new(Fault::Disk, format!("{}: {e}", binary.path.display())))?;
        change.upload(&place.staged, file, binary.size, &binary.sha256, &place.attributes).await?;
    }
    let proven = prove_all(&call.probe, facts, parts.iter(), version).await;
    match proven {
        Ok(()) => Ok(()),
        Err(failure) => {
            let staged: Vec<RemotePath> = parts.iter().map(|(place, _)| place.staged.clone()).collect();
            Err(as_it_was(change, &staged, failure).await?)
        }
    }
}

/// Checks the versions of staged programs, all at once.
async fn prove_all<'p>(
    probe: &Probe,
    facts: &Facts,
    parts: impl Iterator<Item = &'p Part<'p>>,
    version: &semver::Version,
) -> Result<(), Failure> {
    let each = parts.map(|(place, _)| prove(probe, facts, &place.target, &place.staged, version));
    join_all(each).await.into_iter().collect()
}

/// Returns the program of that version, verified on this machine.
pub(super) async fn obtain(
    call: &Call<'_>,
    name: &'static str,
    version: &semver::Version,
    machine: &str,
) -> Result<Binary, Failure> {
    take(call, Origin::from_call(call)?, name, version, machine).await
}

/// Returns the new etcd; `None` if that version already runs and there is nothing to install: its release is not available, or the round only
/// prepares the next hop and its members at most restart. If a single program was given, it is of the version after that hop.
pub(super) async fn obtain_unless_running(
    call: &Call<'_>,
    facts: &Facts,
    version: &semver::Version,
) -> Result<Option<Binary>, Failure> {
    let lacking = match Origin::from_call(call)? {
        Origin::Plain(..) => !then_argument(call)?.is_empty(),
        origin @ Origin::Releases(_) => !origin.versions(&facts.machine)?.contains(version),
    };
    if lacking && facts.awaited_view(call).await?.version.server == *version {
        return Ok(None);
    }
    obtain(call, "etcd", version, &facts.machine).await.map(Some)
}

/// Whether the staged file exists and is the right one.
pub(super) async fn is_there(probe: &Probe, staged: &RemotePath, binary: &Binary) -> Result<bool, Failure> {
    let stat = probe.stat(staged, false).await?;
    if stat.is_none_or(|stat| stat.kind != "file" || stat.size != binary.size) {
        return Ok(false);
    }
    Ok(probe.sha256(staged).await? == binary.sha256)
}

/// Checks that there is room for what is missing and as much again, since a full disk would end etcd; returns the number of missing bytes.
pub(super) async fn room(probe: &Probe, staged: &RemotePath, missing: &[Part<'_>]) -> Result<u64, Failure> {
    // All of them are in one folder, and the swap also writes there.
    let space = super::checks::room::at(probe, staged).await?;
    let size = missing.iter().map(|(_, binary)| binary.size).sum::<u64>();
    if missing.is_empty() {
        return Ok(0);
    }
    let needed = size.saturating_mul(2);
    if space.free < needed {
        let what = format!(
            "{} has {} MiB free, but staging {staged} needs {} MiB",
            space.mount,
            space.free >> 20,
            (needed >> 20) + 1
        );
        return Err(refused(probe.name(), what));
    }
    Ok(size)
}

/// `$1` is the user or empty, `$2` the program, `$3` the machine where releases need it named, or empty. Runs as the unit's user, so that a `noexec`
/// mount or a label shows now and not during the transaction.
const ASK_VERSION: &str = r#"
cd / || exit 1
[ -z "$3" ] || export ETCD_UNSUPPORTED_ARCH="$3"
if [ -n "$1" ] && command -v runuser >/dev/null; then exec runuser -u "$1" -- "$2" --version; fi
said=$("$2" --version 2>&1) && { printf '%s\n' "$said"; exit 0; }
# etcdctl from 3.4 on says it by a command.
exec "$2" version
"#;

/// Checks the version of a file on the host that is, or will be, at that target: etcd as the unit's user, etcdctl as the user that calls it.
pub(super) async fn prove(
    probe: &Probe,
    facts: &Facts,
    target: &RemotePath,
    staged: &RemotePath,
    version: &semver::Version,
) -> Result<(), Failure> {
    let is_etcd = *target == facts.program;
    let user = facts.state.user().filter(|_| is_etcd).unwrap_or_default();
    let args = [user, staged.as_str(), unsupported_arch(&facts.machine).unwrap_or_default()];
    let ran = probe.script(&format!("ask {staged} for its version"), ASK_VERSION, &args, None).await?;
    if !ran.success() {
        let user = if user.is_empty() { String::new() } else { format!(" as user `{user}`") };
        return Err(refused(probe.name(), format!("{staged} --version failed{user}: {}", ran.words())));
    }
    match if is_etcd { from_binary_output(&ran.stdout) } else { from_tool_output(&ran.stdout) } {
        Ok(found) if found == *version => Ok(()),
        Ok(found) => Err(refused(
            probe.name(),
            format!("{staged} reports another version\nexpected {version}\nfound    {found}"),
        )),
        Err(fault) => Err(refused(probe.name(), format!("{staged} --version: {fault}"))),
    }
}
