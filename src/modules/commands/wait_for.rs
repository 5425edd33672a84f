//! `wait_for`: waits until a port or a path on a host is in the wanted state, or for a fixed time.
//!
//! A port is probed as the host itself would reach it, through a tunnel in the session: nothing is needed on the host.
//!
//! Differs from Ansible: `search_regex` searches the last 16 MiB of a file and the first 64 KiB that a port sends; a request to stop the run ends the
//! wait.

mod connections;

use std::time::{Duration, Instant};

use serde_json::{Map, Value};

use crate::events::Fault;
use crate::inventory::{Node, Problem};
use crate::playbook::patterns::{Flags, Pattern};
use crate::remote::{RemotePath, RunOptions};
use crate::transport::BoxFuture;

use crate::contract::arguments::is_template;
use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::writing::attributes::{check_written, remote_path};
use crate::{Call, Failure, Module, Outcome};
use connections::Connections;

/// The interval at which a longer sleep checks whether the run was asked to stop.
const GLANCE: Duration = Duration::from_millis(200);
/// The bytes of a file that are searched.
const FILE_CAP: usize = 16 * 1024 * 1024;
/// The bytes from a port that are searched: a banner is one line.
const PORT_CAP: usize = 64 * 1024;

/// The table row of `wait_for`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("host", Shape::Text, "the address, as the host itself reaches it").default("127.0.0.1"),
        Argument::new("port", Shape::Int, "the TCP port"),
        Argument::new("path", Shape::Path, "the path on the host"),
        Argument::new("state", Shape::Text, "the state to wait for")
            .choices(&["started", "present", "stopped", "absent", "drained"])
            .default("started"),
        Argument::new("search_regex", Shape::Text, "wait until the file or the port's output matches"),
        Argument::new("timeout", Shape::Int, "the maximum wait in seconds; without a port or a path, how long to wait")
            .default("300"),
        Argument::new("delay", Shape::Int, "seconds before the first check").default("0"),
        Argument::new("sleep", Shape::Int, "seconds between checks").default("1"),
        Argument::new("connect_timeout", Shape::Int, "seconds per connection attempt").default("5"),
        Argument::new("active_connection_states", Shape::List, "for `drained`: the states of connections that count")
            .default("ESTABLISHED,FIN_WAIT1,FIN_WAIT2,SYN_RECV,SYN_SENT,TIME_WAIT"),
        Argument::new("exclude_hosts", Shape::List, "for `drained`: the clients whose connections do not count"),
        Argument::new("msg", Shape::Text, "the message on a timeout"),
    ],
    one_of: &[(&["port", "path"], false)],
    returns: &[
        ("elapsed", "the duration in seconds"),
        ("state", "the state that was waited for"),
        ("port", "the port"),
        ("path", "the path"),
        ("match_groups", "what the groups of search_regex matched"),
        ("match_groupdict", "what the named groups of search_regex matched"),
    ],
    check: CheckMode::Skipped("remote module (wait_for) does not support check mode"),
    preflight_local: Some(preflight),
    module: Some(&WaitFor),
    ..Row::new("wait_for", "waits for a port or a path on the host")
};

struct WaitFor;

/// The condition to wait for.
struct Wait<'a> {
    port: Option<u16>,
    path: Option<RemotePath>,
    /// Whether the port or path must be there, or must not.
    there: bool,
    search: Option<Pattern>,
    /// The connections that must end, for `drained`.
    connections: Option<Connections>,
    host: &'a str,
    connect: Duration,
}

impl Module for WaitFor {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let began = Instant::now();
            let timeout = seconds(&call, "timeout")?;
            let wait = Wait::of(&call).await?;
            doze(&call, seconds(&call, "delay")?).await?;
            if wait.port.is_none() && wait.path.is_none() {
                doze(&call, timeout).await?;
                return Ok(Outcome { result: answer(&call, began), ..Outcome::default() });
            }
            let pause = seconds(&call, "sleep")?.max(GLANCE);
            loop {
                let left = timeout.saturating_sub(began.elapsed());
                if let Some(found) = wait.look(&call, left).await? {
                    let mut result = answer(&call, began);
                    result.extend(found);
                    return Ok(Outcome { result, ..Outcome::default() });
                }
                let left = timeout.saturating_sub(began.elapsed());
                if left.is_zero() {
                    let msg = call.text("msg").map_or_else(|| wait.too_late(&call), ToOwned::to_owned);
                    return Err(Failure::new(Fault::Failed, msg).with(answer(&call, began)));
                }
                doze(&call, pause.min(left)).await?;
            }
        })
    }
}

fn preflight(args: &Node, _: &std::path::Path) -> Vec<Problem> {
    let mut problems = check_written(args, &["path"]);
    if let Some(node) = args.get("search_regex")
        && let Some(text) = node.as_str().filter(|text| !is_template(text))
        && let Err(why) = pattern(text)
    {
        problems.push(Problem::new(&node.place, why));
    }
    problems
}

fn pattern(text: &str) -> Result<Pattern, String> {
    Pattern::new(text, Flags { multi_line: true, ..Flags::default() }).map_err(|error| format!("search_regex: {error}"))
}

fn seconds(call: &Call<'_>, name: &str) -> Result<Duration, Failure> {
    let given = call.args.get(name).and_then(Value::as_i64).unwrap_or_default();
    let wrong = |_| Failure::new(Fault::Failed, format!("wait_for: {name} must not be negative, but is {given}"));
    u64::try_from(given).map(Duration::from_secs).map_err(wrong)
}

/// Sleeps; fails early if the run is asked to stop.
pub(crate) async fn doze(call: &Call<'_>, long: Duration) -> Result<(), Failure> {
    let until = Instant::now() + long;
    loop {
        if (call.stopping)() {
            return Err(Failure::on(Fault::Stopped, call.host, "the wait was stopped on request"));
        }
        let left = until.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Ok(());
        }
        tokio::time::sleep(left.min(GLANCE)).await;
    }
}

fn answer(call: &Call<'_>, began: Instant) -> Map<String, Value> {
    let mut result = Map::new();
    result.insert("elapsed".to_owned(), Value::from(began.elapsed().as_secs()));
    for name in ["state", "port", "path", "search_regex"] {
        result.insert(name.to_owned(), call.args.get(name).cloned().unwrap_or(Value::Null));
    }
    result.insert("match_groups".to_owned(), Value::Array(Vec::new()));
    result.insert("match_groupdict".to_owned(), Value::Object(Map::new()));
    result
}

impl<'a> Wait<'a> {
    async fn of(call: &'a Call<'_>) -> Result<Self, Failure> {
        let wrong = |why: &str| Failure::new(Fault::Failed, format!("wait_for: {why}"));
        let port = call.args.get("port").and_then(Value::as_i64).filter(|port| *port != 0);
        let port = port.map(u16::try_from).transpose().map_err(|_| wrong("port must be from 1 to 65535"))?;
        let host = call.text("host").unwrap_or("127.0.0.1");
        let connections = match (call.text("state"), port) {
            (Some("drained"), Some(port)) => Some(Connections::of(call, host, port).await?),
            (Some("drained"), None) => return Err(wrong("state=drained needs `port`")),
            _ if call.args.contains_key("exclude_hosts") => return Err(wrong("`exclude_hosts` needs state=drained")),
            _ => None,
        };
        Ok(Self {
            port,
            path: remote_path(call, "path")?,
            there: matches!(call.text("state"), Some("started" | "present")),
            search: call.text("search_regex").map(pattern).transpose().map_err(|why| wrong(&why))?,
            connections,
            host,
            connect: seconds(call, "connect_timeout")?,
        })
    }

    /// Checks once; returns the return values if the condition is met.
    async fn look(&self, call: &Call<'_>, left: Duration) -> Result<Option<Map<String, Value>>, Failure> {
        if let Some(connections) = &self.connections {
            return Ok(connections.have_ended(call).await?.then(Map::new));
        }
        let bytes = match (&self.path, self.port) {
            (Some(path), _) => self.file(call, path).await?,
            (None, Some(port)) => self.port(call, port, self.connect.min(left.max(GLANCE))).await?,
            (None, None) => None,
        };
        let found = match (&bytes, &self.search) {
            (None, _) => None,
            (Some(_), None) => Some(Map::new()),
            (Some(bytes), Some(search)) => matched(search, &String::from_utf8_lossy(bytes))?,
        };
        Ok(if self.there { found } else { found.is_none().then(Map::new) })
    }

    /// Reads the file; returns nothing if it does not exist. The bytes are read only for a search.
    async fn file(&self, call: &Call<'_>, path: &RemotePath) -> Result<Option<Vec<u8>>, Failure> {
        let Some(stat) = call.probe.stat(path, true).await? else { return Ok(None) };
        if self.search.is_none() || stat.kind != "file" {
            return Ok(Some(Vec::new()));
        }
        let options = RunOptions { cap: Some(FILE_CAP), ..RunOptions::default() };
        // Files of the kernel have no real size, so tail cannot seek in them.
        let ran = if stat.size > FILE_CAP as u64 {
            call.probe.run_with(&["tail", "-c", &FILE_CAP.to_string(), "--", path.as_str()], options).await?
        } else {
            call.probe.run_with(&["cat", "--", path.as_str()], options).await?
        };
        // The file may have been moved since the stat; the next check will show.
        Ok(ran.success().then_some(ran.stdout))
    }

    /// Returns what the port sends first; nothing if nothing listens on it.
    async fn port(&self, call: &Call<'_>, port: u16, long: Duration) -> Result<Option<Vec<u8>>, Failure> {
        let Some(search) = &self.search else {
            let open = call.probe.connect(self.host, port, long).await?;
            return Ok(open.then(Vec::new));
        };
        let is_enough = |bytes: &[u8]| search.is_match(&String::from_utf8_lossy(bytes)).unwrap_or(true);
        Ok(call.probe.greeting(self.host, port, long, PORT_CAP, is_enough).await?)
    }

    fn too_late(&self, call: &Call<'_>) -> String {
        let what = match (&self.path, self.port) {
            (Some(path), _) if self.there && self.search.is_none() => format!("file {path}"),
            (Some(path), _) => path.to_string(),
            (None, Some(port)) if self.host.contains(':') => format!("[{}]:{port}", self.host),
            (None, port) => format!("{}:{}", self.host, port.unwrap_or_default()),
        };
        let what = match call.text("search_regex") {
            Some(text) => format!("search string {text} in {what}"),
            None => what,
        };
        let to = match (self.there, self.path.is_some()) {
            (true, _) => "",
            _ if self.connections.is_some() => " to drain",
            (false, true) => " to be absent.",
            (false, false) => " to stop.",
        };
        format!("Timeout when waiting for {what}{to}")
    }
}

/// Returns what the groups matched.
fn matched(search: &Pattern, text: &str) -> Result<Option<Map<String, Value>>, Failure> {
    let Some(captures) = search.captures(text)? else { return Ok(None) };
    let groups: Value = captures.iter().skip(1).map(|group| group.map(|group| group.as_str())).collect();
    let named =
        search.names().map(|name| (name.to_owned(), Value::from(captures.name(name).map(|group| group.as_str()))));
    let pairs = [("match_groups".to_owned(), groups), ("match_groupdict".to_owned(), Value::Object(named.collect()))];
    Ok(Some(Map::from_iter(pairs)))
}

#[cfg(test)]
mod tests;
