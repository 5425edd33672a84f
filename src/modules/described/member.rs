//! Asks a member whether it is healthy.

use std::sync::Arc;

use serde_json::{Map, Value, json};

use crate::events::Fault;
use crate::inventory::{Node, NodeValue, Problem};
use crate::modules::guard::carriers::Carriers;
use crate::modules::guard::shutdowns::unless_held;
use crate::modules::web::{Surroundings, Target};
use crate::modules::{Failure, Fleet};
use crate::playbook::{Expression, Scope, Templates, Variable};
use crate::remote::{HttpErrorKind, Outlook, Probe, RemoteError, RunOptions, Scheme, Tls};
use crate::transport::ExecError;

use super::description::{Description, Question};
use super::drain;

/// A shell's exit code for a command that does not exist.
const NOT_FOUND: i32 = 127;
/// The longest answer that is read: status pages and lists of variables have some kilobytes.
const CAP: usize = 1024 * 1024;
/// What is known about a member.
#[derive(Clone, Debug)]
pub(super) struct Seen {
    pub(super) host: String,
    pub(super) unit: String,
    /// Why the member does not count as healthy, if so.
    pub(super) health: Result<(), String>,
    /// Why the cluster cannot do without it at the moment, if so.
    pub(super) needed: Result<(), String>,
    /// Whether it runs, healthy or not.
    pub(super) runs: bool,
    /// Whether it is to stop last.
    pub(super) leads: bool,
    /// Whether a command has drained it, and none has revived it.
    pub(super) is_drained: bool,
    /// Its answer, for other expressions.
    pub(super) answer: Value,
    /// Why the description does not fit its host, if so.
    pub(super) misfit: Option<Failure>,
    /// Whether its host goes down soon, if the host could be asked.
    pub(super) outlook: Option<Outlook>,
    /// The failure if its host could not be asked.
    pub(super) lost: Option<Failure>,
}

impl Seen {
    pub(super) fn is_healthy(&self) -> bool {
        self.health.is_ok()
    }

    /// A member about which only its place is known.
    fn new(host: &str, unit: &str) -> Self {
        let (host, unit) = (host.to_owned(), unit.to_owned());
        let health = Err("it has not answered".to_owned());
        Self {
            host,
            unit,
            health,
            needed: Ok(()),
            runs: false,
            leads: false,
            is_drained: false,
            answer: Value::Null,
            misfit: None,
            outlook: None,
            lost: None,
        }
    }

    /// A member whose host does not answer.
    pub(super) fn lost(host: &str, unit: &str, failure: Failure) -> Self {
        let why = failure.msg.lines().next().unwrap_or_default().to_owned();
        Self { health: Err(why), lost: Some(failure), ..Self::new(host, unit) }
    }
}

/// The variables of a host, with the answer of its member.
pub(super) struct Around<'a> {
    pub(super) fleet: &'a dyn Fleet,
    pub(super) host: &'a str,
    pub(super) answer: &'a Value,
}

impl Scope for Around<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        match name {
            "answer" if self.answer.is_null() => None,
            "answer" => Some(Variable::Data(self.answer.clone())),
            _ => self.fleet.var(self.host, name).map(Variable::Data),
        }
    }

    fn names(&self) -> Vec<String> {
        vec!["answer".to_owned()]
    }
}

/// A description together with the host for which it is used.
#[derive(Clone, Copy)]
pub(super) struct Member<'a> {
    pub(super) fleet: &'a dyn Fleet,
    pub(super) host: &'a str,
    pub(super) of: &'a Arc<Description>,
}

/// The failure of a description that does not fit its host.
fn wrong(host: &str, problem: &Problem) -> Failure {
    Failure::new(Fault::Input, format!("{host}: {}", problem.with_line()))
}

impl Member<'_> {
    /// Returns a text of the description for this host.
    pub(super) fn text(&self, node: &Node, answer: &Value) -> Result<String, Failure> {
        let scope = Around { fleet: self.fleet, host: self.host, answer };
        let text = node.as_str().unwrap_or_default();
        Templates::default().text(text, &node.place, &scope).map_err(|problem| wrong(self.host, &problem))
    }

    /// Returns the first condition that does not hold for the answer. One that cannot be evaluated does not hold: a member that is not well may
    /// answer something else.
    fn unmet(&self, conditions: &[Expression], answer: &Value) -> Option<String> {
        let scope = Around { fleet: self.fleet, host: self.host, answer };
        match Templates::default().judge(conditions, &scope) {
            Ok(verdict) => verdict.unmet.and_then(|unmet| conditions.get(unmet)).map(|unmet| unmet.text.clone()),
            Err(problem) => Some(problem.message),
        }
    }

    /// Checks that the host has all variables that the description uses.
    ///
    /// # Errors
    /// The first one that it lacks, with its place.
    pub(super) fn has_variables(&self) -> Result<(), Failure> {
        let Description { units, question, healthy, may_stop, leader, cluster, drain, revive, .. } = &**self.of;
        let (Question::Command(asked) | Question::Url(asked)) = question;
        let texts =
            units.iter().chain([asked]).chain(drain).chain(revive).chain(&self.of.members).chain(&self.of.files);
        let texts = texts.filter_map(|node| Some((node.as_str()?, &node.place, false)));
        let expressions = healthy.iter().chain(may_stop).chain(leader).chain(cluster);
        for (text, place, bare) in texts.chain(expressions.map(|one| (one.text.as_str(), &one.place, true))) {
            let templates = Templates::default();
            let lacks = |name: &String| name != "answer" && self.fleet.var(self.host, name).is_none();
            if let Some(name) = templates.undeclared(text, bare).into_iter().find(lacks) {
                let place = templates.place_of(&name, text, place, bare);
                return Err(wrong(self.host, &Problem::new(&place, format!("`{name}` is not defined for this host"))));
            }
        }
        self.peer_port().map(drop)
    }

    /// Returns the port of connections between members, if the description has one.
    pub(super) fn peer_port(&self) -> Result<Option<u16>, Failure> {
        let Some(node) = &self.of.peer_port else { return Ok(None) };
        let port = match node.value {
            NodeValue::Int(port, _) => u16::try_from(port).ok(),
            _ => self.text(node, &Value::Null)?.trim().parse().ok(),
        };
        port.map(Some)
            .ok_or_else(|| wrong(self.host, &Problem::new(&node.place, "`peer_port` must be the number of a port")))
    }

    /// Returns the files whose change restarts the member.
    pub(super) fn files(&self) -> Result<Vec<String>, Failure> {
        self.of.files.iter().map(|node| self.text(node, &Value::Null)).collect()
    }

    /// Returns the name of the host's cluster: where the description stands, unless it says more.
    pub(super) fn cluster(&self) -> Result<String, Failure> {
        let Some(expression) = &self.of.cluster else { return Ok(self.of.place.to_string()) };
        let scope = Around { fleet: self.fleet, host: self.host, answer: &Value::Null };
        let value = Templates::default().evaluate(expression, &scope).map_err(|problem| wrong(self.host, &problem))?;
        Ok(value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    }

    /// Returns the names that the unit may have on this host.
    pub(super) fn units(&self) -> Result<Vec<String>, Failure> {
        let name = |node| {
            let name = self.text(node, &Value::Null)?.trim().to_owned();
            Ok(if name.contains('.') { name } else { name + ".service" })
        };
        self.of.units.iter().map(name).collect()
    }

    /// Asks the member in this unit.
    ///
    /// # Errors
    /// If the description does not fit the host; a member that does not answer counts as unhealthy.
    pub(super) async fn look(&self, unit: &str) -> Result<Seen, Failure> {
        let mut seen = Seen::new(self.host, unit);
        let asked = async {
            let probe = self.fleet.probe(self.host).await?;
            let (state, outlook) = probe.unit_and_outlook(unit).await?;
            Ok::<_, Failure>((probe, state, outlook))
        };
        let (probe, state, outlook) = match asked.await {
            Ok(found) => found,
            Err(failure) => return Ok(Seen::lost(self.host, unit, failure)),
        };
        seen.outlook = Some(unless_held(self.fleet, self.host, outlook));
        // A container may go on without its unit, as etcd does without kubelet.
        if !state.is_up() && !Carriers::has(self.fleet, unit) {
            seen.health = Err(format!("{unit} is not running ({})", state.active_state()));
            return Ok(seen);
        }
        seen.runs = true;
        if self.of.drain.is_some() {
            seen.is_drained = drain::is_drained(&probe, &self.of.name).await.unwrap_or(false);
        }
        seen.answer = match self.ask(&probe).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(why)) => {
                seen.health = Err(why);
                return Ok(seen);
            }
            // Before the run this is refused. Later, a command may be missing while its package is upgraded.
            Err(failure) => {
                let why = failure.msg.lines().next().unwrap_or_default();
                seen.health = Err(why.strip_prefix(&format!("{}: ", self.host)).unwrap_or(why).to_owned());
                seen.misfit = Some(failure).filter(|failure| failure.fault == Fault::Input);
                return Ok(seen);
            }
        };
        seen.leads = !self.of.leader.is_empty() && self.unmet(&self.of.leader, &seen.answer).is_none();
        if let Some(unmet) = self.unmet(&self.of.may_stop, &seen.answer) {
            seen.needed = Err(format!("it must not stop: {unmet}{}", said(&seen.answer)));
        }
        seen.health = match self.unmet(&self.of.healthy, &seen.answer) {
            None if self.of.healthy.is_empty() => succeeded(&seen.answer),
            None => Ok(()),
            Some(unmet) => Err(format!("not healthy: {unmet}{}", said(&seen.answer))),
        };
        Ok(seen)
    }

    /// Returns the member's answer, or why there is none.
    async fn ask(&self, probe: &Probe) -> Result<Result<Value, String>, Failure> {
        match &self.of.question {
            Question::Command(node) => {
                let line = self.text(node, &Value::Null)?;
                let options =
                    RunOptions { deadline: Some(self.of.ask_timeout), cap: Some(CAP), ..RunOptions::default() };
                let ran = match probe.run_with(&["/bin/sh", "-c", &line], options).await {
                    Ok(ran) => ran,
                    Err(RemoteError::Exec(ExecError::Deadline { .. }) | RemoteError::Late { .. }) => {
                        let seconds = self.of.ask_timeout.as_secs();
                        return Ok(Err(format!("`{line}` has not answered within {seconds} s (`ask_timeout`)")));
                    }
                    Err(error) => return Ok(Err(error.to_string())),
                };
                if ran.rc == NOT_FOUND {
                    let text = format!("a command of `ask` is missing on this host: {}", ran.words());
                    return Err(wrong(self.host, &Problem::new(&node.place, text)));
                }
                let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end_matches('\n').to_owned();
                let (stdout, stderr) = (text(&ran.stdout), text(&ran.stderr));
                let lines: Vec<&str> = stdout.lines().collect();
                let mut answer = Map::new();
                if let Ok(json) = serde_json::from_str::<Value>(&stdout) {
                    answer.insert("json".to_owned(), json);
                }
                answer.insert("stdout_lines".to_owned(), json!(lines));
                answer.extend([("rc".to_owned(), json!(ran.rc)), ("stderr".to_owned(), json!(stderr))]);
                answer.insert("stdout".to_owned(), json!(stdout));
                Ok(Ok(Value::Object(answer)))
            }
            Question::Url(node) => {
                let url = self.text(node, &Value::Null)?;
                let target = Target::from_url(&url).map_err(|why| wrong(self.host, &Problem::new(&node.place, why)))?;
                let mut request = target.request();
                (request.deadline, request.cap) = (self.of.ask_timeout, CAP);
                if request.scheme == Scheme::Https {
                    let ca_pem = Some(Surroundings::ask(probe, true).await?.authorities);
                    let (known_pem, cert_pem, key_pem, server_names) = (None, None, None, Vec::new());
                    request.tls = Some(Tls { ca_pem, known_pem, cert_pem, key_pem, server_names });
                }
                match probe.http(request).await {
                    Ok(response) => {
                        let content = String::from_utf8_lossy(&response.body).into_owned();
                        let mut answer = Map::new();
                        if let Ok(json) = serde_json::from_str::<Value>(&content) {
                            answer.insert("json".to_owned(), json);
                        }
                        answer.insert("status".to_owned(), json!(response.status));
                        answer.insert("content".to_owned(), json!(content));
                        Ok(Ok(Value::Object(answer)))
                    }
                    Err(error) => Ok(Err(match error.kind {
                        HttpErrorKind::Refused => format!("nothing answers at {url}"),
                        HttpErrorKind::Timeout => {
                            format!("{url} has not answered within {} s (`ask_timeout`)", self.of.ask_timeout.as_secs())
                        }
                        _ => format!("{url}: {}", error.text),
                    })),
                }
            }
        }
    }
}

/// Judges an answer without a condition: a command must succeed, and a page must be there.
fn succeeded(answer: &Value) -> Result<(), String> {
    match (answer.get("rc").and_then(Value::as_i64), answer.get("status").and_then(Value::as_u64)) {
        (Some(0), _) | (_, Some(200..=399)) => Ok(()),
        (Some(code), _) => Err(format!("the command ended with exit code {code}{}", said(answer))),
        (_, status) => Err(format!("the answer has status {}", status.unwrap_or_default())),
    }
}

/// Returns the first line of an answer, for messages.
fn said(answer: &Value) -> String {
    let text = |name: &str| answer.get(name).and_then(Value::as_str).map(str::trim).filter(|text| !text.is_empty());
    let first = ["stderr", "stdout", "content"].into_iter().find_map(text).and_then(|text| text.lines().next());
    first.map_or_else(String::new, |line| format!(" (it said: {})", line.chars().take(120).collect::<String>()))
}
