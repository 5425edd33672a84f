//! Reads what one member reports about itself and its cluster, all at once.

use semver::Version;
use serde_json::json;

use crate::etcd_rules::{self, Api, Health, MemberEntry, MemberView, SentBytes, VersionAnswer};

use super::{Client, ClientError};

/// Converts a failed read into the text that the view shows. A rejected login stays an error, because waiting does not help.
fn told(read: Result<(), ClientError>) -> Result<Result<(), String>, ClientError> {
    match read {
        Err(error) if error.strange() => Err(error),
        read => Ok(read.map_err(|error| error.to_string())),
    }
}

impl Client {
    /// Reads everything that the verdicts are based on, through the API that this member currently serves.
    pub(crate) async fn view(&self) -> Result<MemberView, ClientError> {
        let version = self.version().await?;
        match etcd_rules::api(&version) {
            Api::V2 => Box::pin(self.view_by_v2(version)).await,
            Api::V3 { prefix } => Box::pin(self.view_by_gateway(version, prefix)).await,
        }
    }

    /// Returns this member's list of all members, for which it needs no quorum.
    pub(crate) async fn members(&self) -> Result<Vec<MemberEntry>, ClientError> {
        let Api::V3 { prefix } = etcd_rules::api(&self.version().await?) else {
            let answer = self.get("/v2/members").await?;
            return Ok(etcd_rules::members(answer.status, &answer.body)?);
        };
        let answer = self.question(prefix, "cluster/member/list", &json!({})).await?;
        Ok(etcd_rules::gateway_members(answer.status, &answer.body)?)
    }

    /// Returns the bytes sent to each peer; empty if the member does not report them.
    pub(crate) async fn sent_to_peers(&self) -> SentBytes {
        let answer = self.get("/metrics").await.ok().filter(|answer| answer.status == 200);
        answer.map(|answer| etcd_rules::sent_to_peers(&String::from_utf8_lossy(&answer.body))).unwrap_or_default()
    }

    /// Queries `/readyz` if the version has it: it also reads through raft, and fails if the member knows that its data is damaged.
    async fn ready(&self, version: &Version) -> Result<(), ClientError> {
        if !etcd_rules::tells_ready(version) {
            return Ok(());
        }
        let answer = self.get("/readyz").await?;
        let Err(why) = etcd_rules::ready(answer.status, &answer.body) else { return Ok(()) };
        // The operator then needs to know whether the member may become ready by itself.
        Err(match self.get("/livez").await {
            Ok(alive) => etcd_rules::not_ready(why, alive.status, &alive.body),
            Err(_) => why,
        }
        .into())
    }

    async fn view_by_v2(&self, version: VersionAnswer) -> Result<MemberView, ClientError> {
        // Send the requests in parallel to keep the look short.
        let (members, stats, position, vars, read) = tokio::join!(
            self.get("/v2/members"),
            self.get("/v2/stats/self"),
            self.position(),
            self.get("/debug/vars"),
            self.read_v2(),
        );
        let members = members?;
        let stats = stats?;
        let position = position?;
        let stats = etcd_rules::self_stats(stats.status, &stats.body)?;
        let leader = if stats.leads { Some(stats.id) } else { stats.leader };
        Ok(MemberView {
            id: stats.id,
            name: stats.name,
            cluster: position.cluster,
            version,
            // `/health` is based on these two, but waits: a leader, and an applied index that moves, which `read` shows at once.
            health: if leader.is_some() { Health::Healthy } else { Health::Unhealthy },
            members: etcd_rules::members(members.status, &members.body)?,
            leader,
            index: position.index,
            term: position.term,
            // 2.0 has no such status, and it may be turned off: then only the indices are compared.
            raft: vars.ok().and_then(|vars| etcd_rules::raft_status(vars.status, &vars.body)),
            read: told(read)?,
            alarms: Vec::new(),
            store: None,
        })
    }

    async fn view_by_gateway(&self, version: VersionAnswer, prefix: &str) -> Result<MemberView, ClientError> {
        let empty = json!({});
        let list = json!({ "action": "GET" });
        let (status, members, alarms, vars, read, ready) = tokio::join!(
            self.question(prefix, "maintenance/status", &empty),
            // Not `linearizable`: each member's own list is needed for the comparison.
            self.question(prefix, "cluster/member/list", &empty),
            self.question(prefix, "maintenance/alarm", &list),
            self.get("/debug/vars"),
            self.read_v3(prefix),
            self.ready(&version.server),
        );
        let status = status?;
        let members = members?;
        let alarms = alarms?;
        let status = etcd_rules::member_status(&version.server, status.status, &status.body)?;
        let members = etcd_rules::gateway_members(members.status, &members.body)?;
        let alarms = etcd_rules::alarms(alarms.status, &alarms.body)?;
        let name = members.iter().find(|entry| entry.id == status.id).map(|entry| entry.name.clone());
        // For damaged data, `/readyz` says no more than the alarm does, and whether the member serves reads is a separate question.
        let read = if alarms.is_empty() { read.and(ready) } else { read };
        Ok(MemberView {
            id: status.id,
            name: name.unwrap_or_default(),
            cluster: status.cluster,
            // `/health` is based on these from 3.3 on. It is not queried itself, because up to 3.4.28 each call adds an entry to the log.
            health: if status.leader.is_some() && alarms.is_empty() { Health::Healthy } else { Health::Unhealthy },
            version,
            members,
            leader: status.leader,
            index: status.index,
            term: status.term,
            raft: vars.ok().and_then(|vars| etcd_rules::raft_status(vars.status, &vars.body)),
            read: told(read)?,
            alarms,
            store: Some(status.store),
        })
    }
}
