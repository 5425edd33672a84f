//! Answers of hosts to one question. A question is a check run of one task, so it cannot change anything; since nothing is done, nothing
//! is journalled.

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use serde_json::{Map, Value, json};

use super::arguments::{Connection, Output};
use super::exit::{DETACHED, Exit};
use super::passwords::{self, Passwords};
use super::prepare::OneTask;
use super::signals::Signals;
use super::sinks::{Reasons, Sinks};
use super::{console, runtime};
use crate::events::{Event, Fault, Kind, Sink, SinkError, Status};
use crate::inventory::Source;
use crate::modules::NOT_ASKED;
use crate::report::harmless;

/// The answer of one host.
#[derive(Clone, Debug)]
pub(super) struct Answer {
    /// The host.
    pub(super) host: String,
    /// The task's status and result on the host; `None` if the task did not finish there.
    pub(super) told: Option<(Status, Map<String, Value>)>,
}

impl Answer {
    /// Returns the result if the task succeeded.
    pub(super) fn good(&self) -> Option<&Map<String, Value>> {
        self.told.as_ref().filter(|(status, _)| *status == Status::Ok).map(|(_, result)| result)
    }

    /// Whether the host could not be asked at all, which says nothing about what runs there.
    pub(super) fn not_asked(&self) -> bool {
        let told = |(status, result): &(Status, Map<String, Value>)| {
            *status == Status::Unreachable || result.contains_key(NOT_ASKED)
        };
        self.told.as_ref().is_some_and(told)
    }

    /// Returns why the task did not succeed.
    pub(super) fn why_not(&self) -> &str {
        let msg = self.told.as_ref().and_then(|(_, result)| result.get("msg")).and_then(Value::as_str);
        msg.unwrap_or("no answer")
    }
}

/// The outcome of a question.
#[derive(Clone, Debug, Default)]
pub(super) struct Asked {
    /// The answers of all hosts, in the inventory's order.
    pub(super) answers: Vec<Answer>,
    /// The faults on hosts and of the question itself.
    faults: Vec<Fault>,
    /// How the question ended.
    exit: Option<Exit>,
}

impl Asked {
    /// Returns the exit code if a fault outweighs the answers: a question that was stopped or invalid says nothing about the cluster, and a
    /// changed host key must be investigated first. The command itself judges the other faults.
    fn outweighs(&self) -> Option<Exit> {
        if let Some(detached) = self.exit.filter(|exit| DETACHED.contains(&exit.0)) {
            return Some(detached);
        }
        // A host without an answer and without a fault was not asked because the operator stopped the question.
        let left_out = self.exit == Some(Exit::DONE) && self.answers.iter().any(|answer| answer.told.is_none());
        let stopped = left_out.then_some(Fault::Stopped);
        let graver =
            |fault: &Fault| matches!(fault, Fault::Bug | Fault::Disk | Fault::Input | Fault::HostKey | Fault::Stopped);
        let of_hosts = self.faults.iter().copied().chain(stopped).filter(graver).reduce(Fault::gravest).map(Exit::from);
        of_hosts.or_else(|| {
            let own = [Fault::Bug, Fault::Disk, Fault::Input].map(Exit::from);
            self.exit.filter(|exit| own.contains(exit))
        })
    }

    /// Prints the answer and returns the exit code: `verdict`, unless a fault outweighs the hosts' answers.
    pub(super) fn answer(&self, text: &str, verdict: impl FnOnce() -> Exit) -> Exit {
        let shown = console::answer(text);
        self.outweighs().unwrap_or_else(|| if shown == Exit::DONE { verdict() } else { shown })
    }

    /// Whether a host did not answer the question.
    pub(super) fn some_silent(&self) -> bool {
        self.answers.iter().any(|answer| answer.good().is_none())
    }

    fn take(&mut self, kind: &Kind) {
        match kind {
            Kind::RunStarted { hosts, .. } => {
                self.answers.extend(hosts.iter().map(|host| Answer { host: host.clone(), told: None }));
            }
            Kind::TaskEnded { host, status, result, fault, .. } => {
                if let Some(answer) = self.answers.iter_mut().find(|answer| answer.host == *host) {
                    answer.told = Some((*status, result.clone()));
                }
                self.faults.extend(*fault);
            }
            Kind::Halted { fault, .. } => self.faults.push(*fault),
            _ => {}
        }
    }
}

/// A sink that collects the answers while the question runs.
#[derive(Clone, Default)]
struct Answers(Arc<Mutex<Asked>>);

impl Answers {
    fn asked(&self) -> MutexGuard<'_, Asked> {
        self.0.lock()
    }
}

impl Sink for Answers {
    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        self.asked().take(&event.kind);
        Ok(())
    }
}

/// Asks every host of the play; `what` is the command's name for the question.
pub(super) fn asked(
    play: &Arc<Source>,
    what: &str,
    connection: &Connection,
    output: &Output,
    add_passwords: impl FnOnce(Passwords) -> Result<Passwords, Exit>,
) -> Result<Asked, Exit> {
    let OneTask { run, state, connector, .. } = OneTask::new(play, what, connection, output, |options| {
        options.check = true;
        options.may_lack_variables = true;
    })?;
    for warning in run.warnings() {
        console::warn(warning);
    }
    let passwords = add_passwords(passwords::read(connection)?)?;
    let answers = Answers::default();
    let interrupt = Signals::default().caught()?;
    let sinks = Sinks { vital: Box::new(answers.clone()), readers: Vec::new(), reasons: Reasons::OnStandardError };
    let exit = runtime::perform(&run, &state, &connector, passwords, interrupt, sinks);
    for notice in connector.accepted_keys() {
        console::warn(&notice);
    }
    let mut asked = std::mem::take(&mut *answers.asked());
    asked.exit = Some(exit);
    Ok(asked)
}

/// Returns one JSON object per line, escaped so that nothing a host says acts on a terminal.
pub(super) fn json_lines(rows: impl IntoIterator<Item = Value>) -> String {
    rows.into_iter().map(|row| harmless(&row.to_string()) + "\n").collect()
}

/// Checks that a run ID is complete: hosts know runs only by their full IDs.
pub(super) fn whole_id(given: &str, told_by: &str) -> Result<String, Exit> {
    let wrong = format!("`{given}` is not a run ID: all 26 characters are needed\n  help: {told_by}");
    ulid::Ulid::from_string(given).map(|id| id.to_string()).map_err(|_| console::refuse(Fault::Input, &wrong))
}

/// Returns a play with one task that runs as root, because its files on the hosts belong to root. JSON is YAML.
pub(super) fn as_root(group: &str, task: &Value) -> Arc<Source> {
    let play = json!([{ "hosts": group, "gather_facts": false, "become": true, "tasks": [task] }]);
    Source::new("<command line>", play.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a question that saw these events and ended with this exit code.
    fn asked(kinds: &[Kind], exit: u8) -> Asked {
        let mut asked = Asked::default();
        kinds.iter().for_each(|kind| asked.take(kind));
        asked.exit = Some(Exit(exit));
        asked
    }

    fn began() -> Kind {
        Kind::RunStarted {
            run: String::new(),
            version: String::new(),
            playbook: String::new(),
            hosts: ["n1", "n2"].map(str::to_owned).to_vec(),
            check: true,
            command: String::new(),
        }
    }

    fn said(host: &str, fault: Option<Fault>) -> Kind {
        Kind::TaskEnded {
            host: host.to_owned(),
            task: String::new(),
            status: if fault.is_some() { Status::Unreachable } else { Status::Ok },
            changed: false,
            cause: None,
            fault,
            result: Map::new(),
            diff: Vec::new(),
            delegated_to: None,
            place: String::new(),
        }
    }

    /// A changed host key, or a request to stop, says nothing about the cluster. Each has its own exit code, which counts before the answers of other
    /// hosts.
    #[test]
    fn a_changed_host_key_and_a_stop_request_outweigh_other_answers() {
        let of = |kinds: &[Kind], exit| asked(&[&[began()], kinds].concat(), exit).outweighs().map(|exit| exit.0);
        assert_eq!(of(&[said("n1", None), said("n2", None)], 0), None);
        assert_eq!(of(&[said("n1", None), said("n2", Some(Fault::Unreachable))], 4), None);
        assert_eq!(of(&[said("n1", Some(Fault::HostKey)), said("n2", Some(Fault::Unreachable))], 6), Some(6));
        // A changed host key decides the exit code, whatever the state of a member.
        assert_eq!(of(&[said("n1", Some(Fault::HostKey)), said("n2", Some(Fault::MemberDown))], 11), Some(6));
        assert_eq!(of(&[said("n1", Some(Fault::Input)), said("n2", Some(Fault::Failed))], 5), Some(5));
        let stopped = Kind::Halted { fault: Fault::Stopped, reason: String::new(), next: String::new() };
        assert_eq!(of(&[said("n1", Some(Fault::HostKey)), stopped], 20), Some(20));
        assert_eq!(of(&[said("n1", None)], 0), Some(20), "n2 was no longer asked");
        for code in [1, 5, 7, 130, 143] {
            assert_eq!(of(&[], code), Some(code));
        }
    }

    #[test]
    fn output_of_a_host_never_controls_the_terminal_as_json() {
        let line = json_lines([json!({ "a": "\u{7f} \u{9b}2J \u{202e}" })]);
        assert_eq!(line, "{\"a\":\"\\u007f \\u009b2J \\u202e\"}\n");
    }
}
