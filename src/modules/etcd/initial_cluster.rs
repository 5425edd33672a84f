//! `etcd_initial_cluster`: names the cluster's current members in the files that start this one. A running member does not need them, and is not
//! restarted; but whoever sets up or restores a member from these files does.

use std::collections::BTreeSet;

use serde_json::{Map, json};

use crate::contract::row::Row;
use crate::etcd_rules::initial_cluster;
use crate::events::Kind;
use crate::remote::{Attributes, UnitAction};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

use super::host::facts::Facts;
use super::start::rewriting::with_option;
use super::{LOCK, UNIT};

/// The row of `etcd_initial_cluster` in the table of modules.
pub(crate) const ROW: Row = Row {
    lock: Some(LOCK),
    arguments: &[UNIT],
    returns: &[("files", "the files that were changed")],
    module: Some(&EtcdInitialCluster),
    ..crate::etcd::row(
        "etcd_initial_cluster",
        "updates `initial-cluster` in the member's files to the cluster's current members, without a restart",
    )
};

struct EtcdInitialCluster;

impl Module for EtcdInitialCluster {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { update(&call).await })
    }
}

async fn update(call: &Call<'_>) -> Result<Outcome, Failure> {
    let facts = Facts::gather(call.fleet, &call.probe, super::unit_of(call)).await?;
    let view = facts.view().await?;
    if view.members.iter().any(|entry| entry.name.is_empty()) {
        let text = format!("{}: a member of the cluster has never started, so its name is not known yet", call.host);
        (call.say)(Kind::Warning { text })?;
        return Ok(Outcome::default());
    }
    let current = initial_cluster(&view.members, "", &[]);
    let set = |text: &str| text.split(',').map(|one| one.trim().to_owned()).collect::<BTreeSet<String>>();
    let is_current = |text: &str| set(text) == set(&current);
    let changed = match with_option(&call.probe, &facts, "initial-cluster", &current, &is_current).await? {
        Ok(changed) => changed,
        Err(why) => {
            // An existing member ignores the option, so this is no reason to fail.
            let text = format!("{}: `initial-cluster` still names the former members: {why}", call.host);
            (call.say)(Kind::Warning { text })?;
            Vec::new()
        }
    };
    let files: Vec<&str> = changed.iter().map(|(path, _)| path.as_str()).collect();
    let outcome = || Outcome {
        changed: !files.is_empty(),
        result: Map::from_iter([("files".to_owned(), json!(files))]),
        ..Outcome::default()
    };
    if files.is_empty() {
        return Ok(outcome());
    }
    let host = call.host.to_owned();
    let act = format!("name the current members in {}", files.join(", "));
    let Some(change) = &call.change else {
        (call.say)(Kind::ActPlanned { host, act })?;
        return Ok(outcome());
    };
    (call.say)(Kind::ActBegins { host, act })?;
    for (path, text) in &changed {
        change.write(path, text.as_bytes(), &Attributes::default()).await?;
    }
    // systemd would report the unit as changed on the disk. What was not read before stays for the operator to look at.
    let of_unit = changed.iter().any(|(path, _)| path.as_str().starts_with("/etc/systemd/"));
    if of_unit && !facts.state.needs_daemon_reload() {
        change.unit(&facts.unit, UnitAction::DaemonReload, false).await?;
    }
    Ok(outcome())
}
