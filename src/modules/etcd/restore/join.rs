//! The other members: each joins the restored cluster with empty data.

use futures_util::future::try_join_all;
use serde_json::json;

use crate::etcd::backup::proof::{self, Count};
use crate::etcd::cluster::survey::fault_by_quorum;
use crate::etcd::host::facts::Facts;
use crate::etcd_rules::{MemberView, initial_cluster};
use crate::events::Fault;
use crate::remote::Change;
use crate::{Failure, Outcome};

use super::start::FIRST_START;
use super::stopped::Stopped;
use super::{Restore, Restored, failed, refused};

impl Restore<'_> {
    /// Joins this host's member to those of `before`, all of which this run has restored.
    pub(super) async fn join(&self, before: &[String]) -> Result<Outcome, Failure> {
        let Some(change) = self.call.change.clone() else { return Ok(self.would()) };
        let stopped = Stopped::gather(self.call.fleet, &self.call.probe, self.unit()).await?;
        self.room(&stopped, false).await?;
        let restored = self.restored(before)?;
        let first = self.members(before).await?.into_iter().next();
        let (facts, view) = first.ok_or_else(|| refused(self.host(), "there is no member to join"))?;
        self.is_restored(&restored, &view)?;
        if view.members.iter().any(|member| member.name.is_empty()) {
            return Err(refused(self.host(), "a member was added to the cluster and has not started yet"));
        }
        self.begins(format!("move {} aside, join {} as {}", stopped.data_dir, facts.host(), stopped.flags.name()))?;
        let aside = self.aside(&change, &stopped).await?;
        let voters = view.members.len() + 1;
        self.start_as_new(&change, &stopped, &facts, &view).await.map_err(|failure| {
            let fault = fault_by_quorum(view.members.len(), voters);
            let fault = if failure.fault == Fault::Failed { fault } else { failure.fault };
            self.fell(Failure { fault, ..failure }, &aside)
        })?;
        if self.last {
            self.whole(&restored, before).await?;
            self.tell_clients(0)?;
        }
        Ok(self.done(&restored, &aside))
    }

    /// Returns what this run's restore of the previous hosts left. Hosts that this run has not restored are another cluster, perhaps a living one.
    pub(super) fn restored(&self, before: &[String]) -> Result<Restored, Failure> {
        let mut found = None;
        for host in before {
            let fact = self.call.fleet.var(host, "etcd_restore");
            let fact = fact.and_then(|value| serde_json::from_value::<Restored>(value).ok());
            let Some(fact) = fact.filter(|fact| fact.run == self.call.run) else {
                let what =
                    format!("{host} was not restored by this run; restore all hosts in one play with `serial: 1`");
                return Err(refused(self.host(), what));
            };
            found = Some(fact);
        }
        found.ok_or_else(|| refused(self.host(), "no host has been restored yet"))
    }

    fn is_restored(&self, restored: &Restored, view: &MemberView) -> Result<(), Failure> {
        let cluster = format!("{:x}", view.cluster);
        if cluster == restored.cluster_id {
            return Ok(());
        }
        let what = format!("the cluster that answers is {cluster}, not the restored one, {}", restored.cluster_id);
        Err(refused(self.host(), what))
    }

    async fn members(&self, hosts: &[String]) -> Result<Vec<(Facts, MemberView)>, Failure> {
        let ask = |host: &String| {
            let host = host.clone();
            async move {
                let facts = Facts::gather(self.call.fleet, &self.call.fleet.probe(&host).await?, self.unit()).await?;
                let view = facts.view().await?;
                Ok::<_, Failure>((facts, view))
            }
        };
        try_join_all(hosts.iter().map(ask)).await
    }

    async fn start_as_new(
        &self,
        change: &Change,
        stopped: &Stopped,
        first: &Facts,
        view: &MemberView,
    ) -> Result<(), Failure> {
        let urls = stopped.peer_urls();
        let told = first.client.send("POST", "/v2/members", &json!({ "peerURLs": urls })).await;
        let told =
            told.map_err(|error| failed(self.host(), format!("adding it on {} failed: {error}", first.host())))?;
        if told.status != 201 {
            let said: String = String::from_utf8_lossy(&told.body).trim().chars().take(200).collect();
            let what = format!("{} did not add it: status {} `{said}`", first.host(), told.status);
            return Err(failed(self.host(), what));
        }
        let voters = view.members.len() + 1;
        let cluster = initial_cluster(&view.members, stopped.flags.name(), &urls);
        let options = [format!("-initial-cluster={cluster}"), "-initial-cluster-state=existing".to_owned()];
        self.first_start(change, stopped, &options).await?;
        let joined = self.serves(FIRST_START, voters, view.index, "the new member").await;
        let ended = self.end_first_start(change).await;
        joined?;
        ended?;
        self.own_start(change, stopped).await?;
        self.serves(&stopped.unit, voters, view.index, "the new member").await.map(drop)
    }

    /// Checks the complete cluster: every member answers, all know the same members, and each has the keys that the first one had, except for later
    /// writes by clients.
    async fn whole(&self, restored: &Restored, before: &[String]) -> Result<(), Failure> {
        let hosts: Vec<String> = before.iter().cloned().chain([self.host().to_owned()]).collect();
        let members = self.members(&hosts).await?;
        let ids = |view: &MemberView| view.members.iter().map(|member| member.id).collect::<Vec<_>>();
        let list = members.first().map(|(_, view)| ids(view)).unwrap_or_default();
        for (facts, view) in &members {
            self.is_restored(restored, view)?;
            if ids(view) != list || list.len() != hosts.len() {
                let what = format!("knows {} members, but the play has {} hosts", view.members.len(), hosts.len());
                return Err(failed(&facts.host(), what));
            }
            let found = proof::count(&facts.client, &facts.host(), self.deadline()).await?;
            let opened = Count { keys: restored.keys, index: restored.index };
            proof::since(opened, found).map_err(|what| failed(&facts.host(), what))?;
        }
        Ok(())
    }
}
