//! The status of each member: its version, the cluster version, leader or follower, its health, and the state of its unit.

use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;

use serde::Serialize;
use serde_json::Value;
use ureq::Agent;

use crate::act::run;
use crate::auth::{self, EtcdUser, Login};
use crate::site::{Host, Site};
use crate::systems::{Answer, System};
use crate::{gateway, network, process, tls, version};

/// A healthy member answers in a millisecond. `/health` of a 2.x without a quorum takes
/// about a second to report that; a read from a 3.x takes as long as it is allowed to.
const ANSWER: Duration = Duration::from_secs(3);

/// The largest answer that is read. A member's own statistics take a few hundred bytes.
const MOST: u64 = 1 << 20;

/// The status of one member. A value that could not be determined is absent, never guessed.
#[derive(Clone, Debug, Serialize)]
pub struct MemberStatus {
    /// The host's name.
    pub host: String,
    /// The host's address, without a port.
    pub address: String,
    /// The version of the running program.
    pub version: Option<String>,
    /// The cluster version that the member knows; 2.0 has none.
    pub cluster_version: Option<String>,
    /// `leader`, `follower` or `candidate`; of other systems the member's state in their own word, such as `synced`.
    pub role: Option<String>,
    /// Whether the member answers a quorum read (etcd from 3.0 on), its `/health` says true (2.x), or it is in sync with a quorum (others).
    pub healthy: bool,
    /// Whether this is a 3.0 that answers only v2: it does so while it sees a 2.3 beside it, and for a moment longer.
    pub v2_only: bool,
    /// The number of members that this one is connected with, itself included. Members of etcd are not asked, and only `ZooKeeper`'s leader knows it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connected: Option<usize>,
    /// The unit's `ActiveState` in systemd.
    pub unit: Option<String>,
    /// Restarts that systemd has counted since the unit was last started by hand.
    pub restarts: Option<u32>,
    /// The PID of the main process inside the host.
    pub pid: Option<u32>,
}

/// Queries all members at once.
pub(crate) fn all(site: &Site) -> Vec<MemberStatus> {
    let members = site.members();
    thread::scope(|scope| {
        let asked: Vec<_> = members.iter().map(|host| scope.spawn(move || one(site, host))).collect();
        asked.into_iter().filter_map(|thread| thread.join().ok()).collect()
    })
}

/// Returns `Ok` when every member is healthy, exactly one leads and the rest follow. If all members are 3.0, they must also answer v3: they do
/// not until the leader has told them that no 2.3 is left (some seconds after the first start, etcd v3.0.17 etcdserver/api/capability.go).
pub(crate) fn verdict(system: System, members: &[MemberStatus]) -> Result<(), String> {
    if system != System::Etcd {
        return all_in_sync(members);
    }
    let role = |wanted: &str| {
        let has = |member: &&MemberStatus| member.role.as_deref() == Some(wanted);
        members.iter().filter(has).count()
    };
    let of_3 = |member: &MemberStatus| member.version.as_deref().and_then(version::minor) >= Some((3, 0));
    let awaits_v3 = members.iter().all(of_3) && members.iter().any(|member| member.v2_only);
    let healthy = members.iter().all(|member| member.healthy) && !awaits_v3;
    if healthy && role("leader") == 1 && role("follower") + 1 == members.len() {
        return Ok(());
    }
    let mut saw = Vec::new();
    for member in members {
        let (role, unit) = (member.role.as_deref(), member.unit.as_deref());
        saw.push(format!(
            "{} {} healthy={}{} unit={}",
            member.host,
            role.unwrap_or("silent"),
            member.healthy,
            if member.v2_only { " answers v2 only" } else { "" },
            unit.unwrap_or("unknown")
        ));
    }
    Err(saw.join("; "))
}

/// Returns `Ok` when every member of a system other than etcd is in sync, and connected with all others.
fn all_in_sync(members: &[MemberStatus]) -> Result<(), String> {
    // Some systems tell it only to their leader.
    let complete = |member: &MemberStatus| member.connected == Some(members.len());
    let fits = |member: &MemberStatus| member.healthy && (complete(member) || member.connected.is_none());
    if members.iter().all(fits) && members.iter().any(complete) {
        return Ok(());
    }
    let word = |text: &Option<String>| text.clone().unwrap_or_else(|| "silent".to_owned());
    let saw = members.iter().map(|member| {
        let MemberStatus { host, role, healthy, connected, unit, .. } = member;
        format!("{host} {} healthy={healthy} connected={connected:?} unit={}", word(role), word(unit))
    });
    Err(saw.collect::<Vec<String>>().join("; "))
}

fn one(site: &Site, host: &Host) -> MemberStatus {
    let unit = unit(site, &host.name);
    let mut status = MemberStatus {
        host: host.name.clone(),
        address: host.address.to_string(),
        version: None,
        cluster_version: None,
        role: None,
        healthy: false,
        v2_only: false,
        connected: None,
        unit: unit.get("ActiveState").cloned(),
        restarts: unit.get("NRestarts").and_then(|text| text.parse().ok()),
        pid: unit.get("MainPID").and_then(|text| text.parse().ok()).filter(|pid| *pid != 0),
    };
    if let Some(service) = site.spec().system.service() {
        // A stopped member would only cost the time that the question may take.
        let answer = if status.unit.as_deref() == Some("active") { service.ask(site, host) } else { None };
        let Answer { version, role, healthy, connected } = answer.unwrap_or_default();
        return MemberStatus { version, role, healthy, connected, ..status };
    }
    // The query runs inside the host, so that a cut network does not look like a dead member.
    let asked = network::inside(&site.netns_path(&host.name), || ask(site, host));
    if let Ok(Some(answers)) = asked {
        status.version = answers.version;
        status.cluster_version = answers.cluster_version;
        status.role = answers.role;
        status.healthy = answers.healthy;
        status.v2_only = answers.v2_only;
    }
    status
}

fn unit(site: &Site, host: &str) -> BTreeMap<String, String> {
    let Some(pid) = process::first(site, host) else {
        return BTreeMap::new();
    };
    let mut argv = process::enter(pid);
    argv.extend(
        ["systemctl", "show", site.spec().unit(), "--property=ActiveState,NRestarts,MainPID"].map(str::to_owned),
    );
    let text = run("nsenter", &argv).unwrap_or_default();
    text.lines()
        .filter_map(|line| line.split_once('='))
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect()
}

struct Answers {
    version: Option<String>,
    cluster_version: Option<String>,
    role: Option<String>,
    healthy: bool,
    v2_only: bool,
}

fn ask(site: &Site, host: &Host) -> Option<Answers> {
    let base = format!("{}://127.0.0.1:2379", site.scheme());
    let user = site.spec().auth.then(|| EtcdUser::of(site, auth::ROOT_USER));
    let login = user.map(|user| Login::new(user, &host.name, &base));
    let member = Member { agent: agent(site)?, base, login };
    let (version, cluster_version) = version::said(&member.get("/version")?);
    let prefix = version.as_deref().and_then(gateway::prefix);
    let by_gateway = prefix.and_then(|prefix| member.state_by_gateway(prefix, version.as_deref()));
    let v2_only = prefix.is_some() && by_gateway.is_none();
    let (role, healthy) = by_gateway.unwrap_or_else(|| member.state_by_statistics());
    Some(Answers { version, cluster_version, role, healthy, v2_only })
}

/// One member, queried over HTTP.
struct Member {
    agent: Agent,
    base: String,
    login: Option<Login>,
}

impl Member {
    /// Returns role and health of a 2.0 to 3.0: from the member's own statistics, and from `/health`, which up to 3.0 watches the applied index
    /// and writes nothing (etcd v3.0.17, etcdserver/api/v2http/client.go).
    fn state_by_statistics(&self) -> (Option<String>, bool) {
        let role = self.get("/v2/stats/self").as_deref().and_then(role_of_statistics);
        let health = self.get("/health").unwrap_or_default();
        (role, says_healthy(&health))
    }

    /// Returns role and health of a 3.0 or later: from the v3 status, and from a quorum read. `/health` is
    /// not used: from 3.1 to 3.4.28 each call is a proposal that stays in the log as a v2 entry (etcd
    /// v3.4.13, etcdserver/api/etcdhttp/metrics.go). Returns `None` for a 3.0 that answers only v2.
    fn state_by_gateway(&self, prefix: &str, version: Option<&str>) -> Option<(Option<String>, bool)> {
        let status = self.post(prefix, "maintenance/status", "{}").unwrap_or_default();
        let first = version.and_then(version::minor) == Some((3, 0));
        if first && gateway::complaint(&status) == Some(gateway::NOT_CAPABLE) {
            return None;
        }
        // A key that is never written: base64 of "quorate-lab".
        let range = self.post(prefix, "kv/range", r#"{"key":"cXVvcmF0ZS1sYWI="}"#);
        Some((role_of_gateway(&status), range.as_ref().is_some_and(has_revision)))
    }

    fn get(&self, path: &str) -> Option<String> {
        let mut answer = self.agent.get(format!("{}{path}", self.base)).call().ok()?;
        answer.body_mut().with_config().limit(MOST).read_to_string().ok()
    }

    fn post(&self, prefix: &str, name: &str, body: &str) -> Option<Value> {
        let path = format!("{prefix}/{name}");
        let asked_with = self.login.as_ref().and_then(Login::token);
        let answer = self.post_once(&path, body)?;
        match &self.login {
            Some(login)
                if auth::wants_token(&answer, asked_with.as_deref())
                    && login.renew(&self.agent, prefix, asked_with.as_deref()) =>
            {
                self.post_once(&path, body)
            }
            _ => Some(answer),
        }
    }

    fn post_once(&self, path: &str, body: &str) -> Option<Value> {
        let request = self.agent.post(format!("{}{path}", self.base));
        let request = match &self.login {
            Some(login) => login.sign(path, request),
            None => request,
        };
        let mut answer = request.send(body).ok()?;
        let text = answer.body_mut().with_config().limit(MOST).read_to_string().ok()?;
        serde_json::from_str(&text).ok()
    }
}

fn role_of_statistics(text: &str) -> Option<String> {
    let value: Value = serde_json::from_str(text).ok()?;
    let state = value.get("state")?.as_str()?;
    Some(state.trim_start_matches("State").to_lowercase())
}

/// Returns the role, or `None` for a member without a leader, which leaves `leader` out.
fn role_of_gateway(status: &Value) -> Option<String> {
    let leader = gateway::number(status, "leader").filter(|leader| *leader != 0)?;
    let own = gateway::number(status.get("header")?, "member_id")?;
    Some(if leader == own { "leader" } else { "follower" }.to_owned())
}

/// Whether this is an answer to a read: an error has no header, and an empty store has revision 1.
fn has_revision(range: &Value) -> bool {
    range.get("header").and_then(|header| gateway::number(header, "revision")).is_some_and(|revision| revision > 0)
}

/// Whether the text is `{"health": "true"}`.
fn says_healthy(text: &str) -> bool {
    let value: Value = serde_json::from_str(text).unwrap_or_default();
    value.get("health").and_then(Value::as_str) == Some("true")
}

fn agent(site: &Site) -> Option<Agent> {
    let config = Agent::config_builder().timeout_global(Some(ANSWER)).proxy(None).http_status_as_error(false);
    let config = if site.spec().tls { config.tls_config(tls::client_config(&site.path("tls"))?) } else { config };
    Some(config.build().new_agent())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_role_is_read_from_either_api() {
        let statistics = r#"{"name":"etcd1","id":"9","state":"StateFollower","leaderInfo":{"leader":"8"}}"#;
        assert_eq!(role_of_statistics(statistics).as_deref(), Some("follower"));
        let status = |leader: Value| serde_json::json!({ "header": { "member_id": "9" }, "leader": leader });
        assert_eq!(role_of_gateway(&status("9".into())).as_deref(), Some("leader"));
        assert_eq!(role_of_gateway(&status("8".into())).as_deref(), Some("follower"));
        assert_eq!(role_of_gateway(&status("0".into())), None);
        assert_eq!(role_of_gateway(&serde_json::json!({ "header": { "member_id": "9" } })), None);
    }

    #[test]
    fn only_an_answered_read_is_healthy() {
        assert!(has_revision(&serde_json::json!({ "header": { "revision": "1" } })));
        for answer in ["{}", r#"{"header":{}}"#, r#"{"error":"etcdserver: no leader","code":14}"#, "null"] {
            assert!(!has_revision(&serde_json::from_str(answer).unwrap()), "{answer}");
        }
    }

    #[test]
    fn only_a_clear_yes_is_healthy() {
        assert!(says_healthy(r#"{"health": "true"}"#));
        for text in ["", "true", r#"{"health":"false"}"#, "{}"] {
            assert!(!says_healthy(text), "{text}");
        }
    }
}
