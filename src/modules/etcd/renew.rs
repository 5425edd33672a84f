//! `etcd_renew`: replaces a member's certificates, or the authorities that it trusts, and tells whether the member must restart for that.

mod files;

use std::collections::BTreeSet;
use std::path::Path;

use files::{Round, Slot, plan, slots};
use jiff::Timestamp;
use serde_json::{Map, json};

use crate::contract::row::{Argument, Row, Shape};
use crate::etcd_rules::since;
use crate::events::Kind;
use crate::remote::{Attributes, Change, GateOrder, RemotePath, Tls, UnitAction};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::checks::peer_names::ALLOW;
use super::cluster::at_work;
use super::cluster::survey::{joint_survey, may_stop_from_now, survey};
use super::host::facts::Facts;
use super::host::issued::authority;
use super::host::launch::newer;
use super::host::program::version_of;
use super::{ACCEPT_DOWNTIME, LOCK, UNIT};

/// The row of `etcd_renew` in the table of modules.
pub(crate) const ROW: Row = Row {
    lock: Some(LOCK),
    arguments: &[
        UNIT,
        Argument::new(
            "certificates",
            Shape::Path,
            "a folder on the control machine with `ca.crt`, and `HOST.crt` and `HOST.key` for each host; `HOST-peer.crt` and `peer-ca.crt`, \
             if peers have their own",
        )
        .required(),
        Argument::new(
            "round",
            Shape::Text,
            "`renew` replaces certificates and keys; `trust` adds the new authority to the trusted ones; `drop` leaves only the new one",
        )
        .choices(&["trust", "renew", "drop"])
        .default("renew"),
        ACCEPT_DOWNTIME,
        Argument::new(
            "phase",
            Shape::Text,
            "`check` changes nothing; `write` replaces the files; `together` replaces certificates that have expired, and restarts members that need it",
        )
        .choices(&["check", "write", "together"])
        .default("write"),
    ],
    returns: &[
        ("restart", "whether the member must restart to use the files"),
        ("expired", "whether a certificate that the member uses has expired, so that all members must change at once"),
        ("stays", "why the member keeps its certificates, although the folder has the authority's key"),
    ],
    module: Some(&EtcdRenew),
    ..crate::etcd::must_succeed("etcd_renew", "replaces a member's certificates or the authorities that it trusts")
};

/// The arguments are pairs of a new file and its place. Keeps a copy of each old file beside it.
const KEEP: &str = r#"
while [ $# -gt 1 ]; do
    [ ! -f "$2" ] || cp -pf -- "$2" "$2.quorate-before" || exit 1
    shift 2
done
"#;

/// The arguments are the same. All files are renamed by one script, since etcd reads certificate and key again for each connection.
const MOVE: &str = r#"
trap '' HUP INT TERM PIPE
while [ $# -gt 1 ]; do mv -fT -- "$1" "$2" || exit 1; sync -- "${2%/*}/"; shift 2; done
"#;

struct EtcdRenew;

impl Module for EtcdRenew {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { renew(&call).await })
    }
}

/// What the files on one host mean for its member.
struct Found {
    facts: Facts,
    slots: Vec<Slot>,
    /// Whether the member must restart to use the files.
    restart: bool,
    /// Whether members would reject it, so that none of them can change alone.
    expired: bool,
}

async fn renew(call: &Call<'_>) -> Result<Outcome, Failure> {
    at_work::wait(call, super::unit_of(call)).await?;
    let phase = call.text("phase").unwrap_or("write");
    let folder = Path::new(call.text("certificates").unwrap_or_default());
    let round = match (phase, call.text("round")) {
        ("together", _) => Round::Together,
        (_, Some("trust")) => Round::Trust,
        (_, Some("drop")) => Round::Drop,
        _ => Round::Renew,
    };
    let mut found = look(call, round, folder).await?;
    if phase == "check" {
        if found.expired {
            // All at once, with the authorities: what that needs decides.
            found = look(call, Round::Together, folder).await?;
            found.expired = true;
        } else {
            others_agree(call, &found, round, folder).await?;
        }
        names_are_allowed(call, &found).await?;
        if found.expired && found.restart && !call.flag("accept_downtime") {
            let what = "certificates that this member uses have expired, so no member could rejoin the others after a restart\n\
                        all members must restart at once, which takes the cluster down for some seconds: `--accept-downtime` allows that";
            return Err(refused(call.host, what));
        }
        return Ok(outcome(&found, false));
    }
    let changes: Vec<&Slot> = found.slots.iter().filter(|slot| slot.differs()).collect();
    let at_once = round == Round::Together && found.restart;
    if changes.is_empty() && !at_once {
        return Ok(outcome(&found, false));
    }
    let named: Vec<&str> = changes.iter().map(|slot| slot.path.as_str()).collect();
    let replaces = (!named.is_empty()).then(|| format!("replace {}", named.join(", ")));
    let restarts = at_once.then(|| format!("restart {}", found.facts.unit));
    let act = replaces.into_iter().chain(restarts).collect::<Vec<_>>().join(", ");
    let host = call.host.to_owned();
    let Some(change) = &call.change else {
        (call.say)(Kind::ActPlanned { host, act })?;
        return Ok(outcome(&found, true));
    };
    (call.say)(Kind::ActBegins { host, act })?;
    put(call, change, &changes).await?;
    if at_once {
        may_stop_from_now(call.fleet);
        change.order_gate(&found.facts.unit, call.run, GateOrder::Grant).await?;
        // The member is ready only once a quorum has restarted too.
        change.unit(&found.facts.unit, UnitAction::Restart, true).await?;
    }
    Ok(outcome(&found, true))
}

fn outcome(found: &Found, changed: bool) -> Outcome {
    let changes = found.slots.iter().any(Slot::differs);
    let stays: BTreeSet<&String> =
        found.slots.iter().filter(|_| !changes).filter_map(|slot| slot.stays.as_ref()).collect();
    let result = [
        ("restart".to_owned(), json!(found.restart)),
        ("expired".to_owned(), json!(found.expired)),
        ("stays".to_owned(), json!(stays)),
    ];
    Outcome { changed, result: Map::from_iter(result), ..Outcome::default() }
}

/// Looks at the member's files, and at what this round makes of them.
async fn look(call: &Call<'_>, round: Round, folder: &Path) -> Result<Found, Failure> {
    let facts = Facts::gather(call.fleet, &call.probe, super::unit_of(call)).await?;
    let mut slots = slots(&call.probe, &facts).await?;
    let warnings = plan(call, &facts, folder, round, &mut slots).await?;
    if call.text("phase") == Some("check") {
        warnings.into_iter().try_for_each(|text| (call.say)(Kind::Warning { text }))?;
    }
    let program = format!("/proc/{}/exe", facts.pid);
    let version = version_of(&call.probe, &program, facts.flags.get("unsupported-arch")).await?;
    let reads_again = since::RELOADS_CERTIFICATES.holds(&version);
    let newer = newer(&call.probe, facts.running_unit(), slots.iter().map(|slot| slot.path.as_str())).await?;
    let matters = |slot: &&Slot| slot.authorities || !reads_again;
    let is_newer = |slot: &Slot| newer.iter().any(|path| path == slot.path.as_str());
    let restart = slots.iter().filter(matters).any(|slot| slot.differs() || is_newer(slot));
    let over = slots.iter().any(|slot| slot.has_expired(Timestamp::now()));
    // A run that was killed may have replaced the files of a member that still uses the expired ones.
    let expired = over
        || (slots.iter().filter(matters).any(is_newer) && facts.client.version().await.is_err_and(|error| error.tls()));
    Ok(Found { facts, slots, restart, expired })
}

/// Checks that no member rejects the new certificates for their names. A check afterwards would still see the old connections.
async fn names_are_allowed(call: &Call<'_>, found: &Found) -> Result<(), Failure> {
    for facts in joint_survey(call.fleet, super::unit_of(call)).await.facts.values().flatten() {
        if let Some((slot, why)) = found.slots.iter().find_map(|slot| Some((slot, slot.rejected_by(&facts.flags)?))) {
            let what = format!("{} would reject the new certificate for {}: {why}", facts.host(), slot.path);
            return Err(refused(call.host, what).with_next(ALLOW));
        }
    }
    Ok(())
}

/// Checks that every member trusts what this one is about to show, or that every member already shows what this one will still trust.
async fn others_agree(call: &Call<'_>, found: &Found, round: Round, folder: &Path) -> Result<(), Failure> {
    if round == Round::Trust || found.facts.flags.peer_tls().0.is_none() {
        return Ok(());
    }
    let survey = survey(call.fleet, super::unit_of(call), Some(&found.facts)).await;
    let shown = found.slots.iter().find(|slot| slot.is_shown_to_peers()).and_then(|slot| slot.wanted.as_deref());
    let new = authority(folder, true).await?;
    for (host, facts) in &survey.facts {
        let facts = facts.as_ref().map_err(Clone::clone)?;
        let probe = facts.client.probe();
        let slots = slots(probe, facts).await?;
        if round == Round::Drop {
            let shown = slots.iter().find(|slot| slot.is_shown_to_peers());
            if shown.is_some_and(|shown| !Tls::takes_client(new.as_bytes(), shown.text().as_bytes())) {
                let trusted = slots.iter().find(|slot| slot.is_trusted_by_peers()).map(Slot::text);
                let next = match trusted.is_none_or(|trusted| Tls::joined(&trusted, &new) == trusted) {
                    true => "renew the certificates first, without `round`",
                    false => "start with `-e round=trust`",
                };
                let what =
                    format!("{host} still uses a certificate of the old authority, and the others would reject it");
                return Err(refused(call.host, what).with_next(next));
            }
            continue;
        }
        let Some(trusted) = slots.iter().find(|slot| slot.is_trusted_by_peers()) else { continue };
        let unread = newer(probe, facts.running_unit(), std::iter::once(trusted.path.as_str())).await?;
        if shown.is_some_and(|shown| !Tls::takes_client(trusted.text().as_bytes(), shown.as_bytes()))
            || !unread.is_empty()
        {
            let what = format!("{host} does not trust the authority of the new certificate yet");
            let next = "run this with `-e round=trust` first, and give clients the new authority's certificate too";
            return Err(refused(call.host, what).with_next(next));
        }
    }
    Ok(())
}

/// Replaces the files; each keeps its owner and mode.
async fn put(call: &Call<'_>, change: &Change, slots: &[&Slot]) -> Result<(), Failure> {
    let mut moves = Vec::new();
    for slot in slots {
        let stat = call.probe.stat(&slot.path, true).await?;
        let stat = stat.ok_or_else(|| refused(call.host, format!("{} is gone", slot.path)))?;
        let attributes =
            Attributes { mode: Some(stat.mode), owner: Some(stat.uid.to_string()), group: Some(stat.gid.to_string()) };
        let staged: RemotePath = slot.path.parent().join(&format!("{}.quorate-staged", slot.path.name()));
        change.write(&staged, slot.wanted.as_deref().unwrap_or_default().as_bytes(), &attributes).await?;
        moves.extend([staged.as_str().to_owned(), slot.path.as_str().to_owned()]);
    }
    let moves: Vec<&str> = moves.iter().map(String::as_str).collect();
    for (name, text) in [("keep the old files", KEEP), ("replace the files", MOVE)] {
        let ran = change.script(name, text, &moves, None).await?;
        if !ran.success() {
            return Err(Failure::on(crate::events::Fault::Failed, call.host, format!("{name}: {}", ran.words())));
        }
    }
    Ok(())
}
