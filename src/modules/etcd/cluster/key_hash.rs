//! The hash of one member's keys at a revision, read through its gateway, or before 3.5.10 with an etcdctl on its own host.

use std::time::Duration;

use semver::Version;

use crate::etcd::client::Client;
use crate::etcd::host::facts::Facts;
use crate::etcd_rules::{self, HashBy, KeyHash};
use crate::remote::{Probe, RemotePath, RunOptions};

/// How long a member may take to read its whole database.
const DEADLINE: Duration = Duration::from_secs(90);

/// `$1` etcdctl, `$2` endpoint, `$3` revision, `$4` to `$6` authority, certificate and key, or empty. Exits with 3 if there is no etcdctl that
/// supports the command. The etcdctl of 3.3 needs the API version in its environment (3.3.27, 3.4.13 and 3.4.23 seen in the lab 2026-11-27).
const ASK: &str = r#"
tool=$1 endpoint=$2 revision=$3 ca=$4 cert=$5 key=$6
export ETCDCTL_API=3
[ -f "$tool" ] && [ "$(head -c 4 -- "$tool" | od -An -tx1 | tr -d ' ')" = 7f454c46 ] || exit 3
# One of 2.x answers any words with its usage, and with 0 (2.3.8 seen in the lab 2026-11-27).
"$tool" endpoint hashkv --help 2>&1 | grep -q "endpoint hashkv" || exit 3
set -- --endpoints="$endpoint" --write-out=json --command-timeout=80s
case $ca in -) set -- "$@" --insecure-transport=false --insecure-skip-tls-verify ;; ?*) set -- "$@" --cacert="$ca" ;; esac
[ -z "$cert" ] || set -- "$@" --cert="$cert" --key="$key"
exec "$tool" "$@" endpoint hashkv --rev="$revision"
"#;

/// The answer to a request for the hash.
pub(crate) enum Told {
    /// The hash.
    Hash(KeyHash),
    /// The member has not reached that revision yet, or has compacted it.
    NotNow,
    /// The member cannot report the hash, for this reason.
    Unknown(String),
}

impl From<Option<KeyHash>> for Told {
    fn from(hash: Option<KeyHash>) -> Self {
        hash.map_or(Self::NotNow, Self::Hash)
    }
}

/// The member that etcdctl queries.
pub(crate) struct Endpoint<'a> {
    pub(crate) probe: &'a Probe,
    pub(crate) tool: RemotePath,
    pub(crate) url: String,
    /// Authority, certificate and key, as paths on the host.
    pub(crate) tls: (Option<&'a str>, Option<&'a str>, Option<&'a str>),
}

/// Returns the hash of a running member's keys at a revision.
///
/// # Errors
/// The text of an unexpected answer.
pub(crate) async fn of_member(facts: &Facts, version: &Version, revision: u64) -> Result<Told, String> {
    of_member_by(facts, &facts.program.parent().join("etcdctl"), version, revision).await
}

/// Returns the hash of a member's keys, using another etcdctl than the one beside the program.
///
/// # Errors
/// As [`of_member`].
pub(crate) async fn of_member_by(
    facts: &Facts,
    tool: &RemotePath,
    version: &Version,
    revision: u64,
) -> Result<Told, String> {
    let endpoint =
        Endpoint { probe: facts.client.probe(), tool: tool.clone(), url: facts.tool_url(), tls: facts.tool_tls() };
    let by_tool = matches!(etcd_rules::hash_by(version), Some(HashBy::Tool));
    let words = if by_tool { facts.tool_words() } else { "" };
    of(&facts.client, endpoint, version, revision).await.map_err(|why| format!("{why}{words}"))
}

/// Returns the hash of any member's keys.
///
/// # Errors
/// As [`of_member`].
pub(crate) async fn of(
    client: &Client,
    endpoint: Endpoint<'_>,
    version: &Version,
    revision: u64,
) -> Result<Told, String> {
    match etcd_rules::hash_by(version) {
        None => Ok(Told::Unknown(format!("etcd {version} does not report the hash of its keys"))),
        Some(HashBy::Gateway) => client.key_hash(revision).await.map(Told::from).map_err(|error| error.to_string()),
        Some(HashBy::Tool) => by_tool(client, endpoint, revision).await,
    }
}

async fn by_tool(client: &Client, endpoint: Endpoint<'_>, revision: u64) -> Result<Told, String> {
    let Endpoint { probe, tool, url, tls: (ca, cert, key) } = endpoint;
    let login = client.login().for_etcdctl().filter(|_| client.has_auth());
    let probe = login
        .map_or_else(|| probe.clone(), |login| Probe::new(probe.host().clone().with_variable("ETCDCTL_USER", &login)));
    let text = |path: Option<&str>| path.filter(|_| url.starts_with("https:")).unwrap_or_default().to_owned();
    let ca = text(ca);
    let cert = text(cert);
    let key = text(key);
    let at = revision.to_string();
    let args = [tool.as_str(), &url, &at, &ca, &cert, &key];
    let options = RunOptions { deadline: Some(DEADLINE), ..RunOptions::default() };
    let ran = probe.script_with("ask for the hash of all keys", ASK, &args, options).await;
    let ran = ran.map_err(|error| error.to_string())?;
    if ran.rc == 3 {
        return Ok(Told::Unknown(format!("{}: {tool} is not an etcdctl of 3.3 or later", probe.name())));
    }
    let said = if ran.success() { &ran.stdout } else { &ran.stderr };
    etcd_rules::key_hash_of_tool(ran.success(), said).map(Told::from).map_err(|error| error.to_string())
}
