//! `etcd_facts`: sets the [facts](Facts) of a host as variables for playbooks.

use serde_json::{Map, json};

use crate::contract::row::{CheckMode, Row};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

use super::UNIT;
use super::cluster::{at_work, quorum};
use super::host::certificates;
use super::host::facts::{Facts, cluster_text};
use super::host::failures::is_not_running;

/// The row of `etcd_facts` in the table of modules.
pub(crate) const ROW: Row = Row {
    arguments: &[UNIT],
    returns: &[
        ("ansible_facts.etcd", "unit, process, data, member, version, leader, indices, members, certificates"),
        ("down", "true if the task fails because the member has no process"),
    ],
    facts: &["etcd"],
    check: CheckMode::Runs,
    module: Some(&EtcdFacts),
    ..crate::etcd::row(
        "etcd_facts",
        "gathers facts about etcd on the host from the running process: unit, process, data and member",
    )
};

struct EtcdFacts;

impl Module for EtcdFacts {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let unit = super::unit_of(&call);
            at_work::wait(&call, unit).await?;
            let asked = async {
                let facts = Facts::gather(call.fleet, &call.probe, unit).await?;
                facts.awaited_view(&call).await.map(|view| (facts, view))
            };
            let asked = asked.await.map_err(|failure| mark_down(&call, failure));
            let (facts, view) = quorum::or_lost(call.fleet, unit, asked).await?;
            let alarms: Vec<String> = view.alarms.iter().map(ToString::to_string).collect();
            let note = view
                .read
                .as_ref()
                .err()
                .cloned()
                .or_else(|| (!alarms.is_empty()).then(|| format!("alarm {}", alarms.join(", "))));
            let store = view.store.as_ref();
            // Before 3.0 there is no database, so the size is that of the whole data directory.
            let size = match store {
                Some(store) => store.db_size,
                None => facts.data.size(&call.probe).await?,
            };
            let certificates = certificates::ends(&call.probe, &facts).await?;
            let etcd = json!({
                "unit": facts.unit,
                "pid": facts.pid,
                "program": facts.program.as_str(),
                "data_dir": facts.data.dir.as_str(),
                "wal_dir": facts.data.wal_dir.as_str(),
                "member": view.name,
                "role": if view.leader == Some(view.id) { "leader" } else { "follower" },
                "healthy": view.health == crate::etcd_rules::Health::Healthy && view.read.is_ok(),
                "note": note,
                "id": format!("{:x}", view.id),
                "cluster_id": format!("{:x}", view.cluster),
                "version": view.version.server.to_string(),
                "cluster_version": cluster_text(&view.version.cluster),
                "leader": view.leader == Some(view.id),
                "leader_id": view.leader.map(|id| format!("{id:x}")),
                "raft_index": view.index,
                "raft_term": view.term,
                "db_size": size,
                "db_in_use": store.and_then(|store| store.db_in_use),
                "revision": store.map(|store| store.revision),
                "storage_version": store.and_then(|store| store.storage.as_ref()).map(ToString::to_string),
                "alarms": alarms,
                "raft_commit": view.raft.as_ref().map(|raft| raft.commit),
                "members": view.members.iter().map(|m| json!({"id": format!("{:x}", m.id), "name": m.name, "peer_urls": m.peer_urls, "client_urls": m.client_urls})).collect::<Vec<_>>(),
                "machine": facts.machine,
                "certificates": certificates,
            });
            let mut result = Map::new();
            result.insert("ansible_facts".to_owned(), json!({ "etcd": etcd }));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Adds `down` to a failure that is due to a member without a process.
fn mark_down(call: &Call<'_>, mut failure: Failure) -> Failure {
    if is_not_running(call.fleet, &failure) {
        failure.result.insert("down".to_owned(), true.into());
    }
    failure
}
