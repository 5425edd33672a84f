//! What the helper says: answers, and what it wants done on hosts.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::{Map, Value, json};

use super::{Ended, Host, Input, NotDone, Variables};

/// The answer to a request.
#[derive(Clone, Debug, Default)]
pub struct Answer {
    /// The value: of a task, its result.
    pub value: Value,
    /// What Ansible warned of meanwhile.
    pub warnings: Vec<String>,
    /// Texts that must not be shown.
    pub secrets: Vec<String>,
}

/// Why there is no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Trouble {
    /// The plugin failed, or does not exist.
    #[error("{0}")]
    Failed(String),
    /// The host is out of reach.
    #[error("{0}")]
    Unreachable(String),
    /// A variable is not defined.
    #[error("{0}")]
    Undefined(String),
    /// There is no helper, or it has ended.
    #[error("{0}")]
    Gone(String),
}

/// A line from the helper.
#[derive(Debug)]
pub(super) enum Message {
    /// The answer to the request.
    Answer(Result<Answer, Trouble>),
    /// Something to be done on the host: its number, and what.
    Call(u64, Map<String, Value>),
}

fn text(fields: &Map<String, Value>, name: &str) -> String {
    fields.get(name).and_then(Value::as_str).unwrap_or_default().to_owned()
}

fn texts(fields: &Map<String, Value>, name: &str) -> Vec<String> {
    let list = fields.get(name).and_then(Value::as_array).into_iter().flatten();
    list.filter_map(Value::as_str).map(ToOwned::to_owned).collect()
}

impl Message {
    /// Reads a line; returns the number of the request that it is about, too.
    pub(super) fn read(line: &str) -> Option<(u64, Self)> {
        let mut fields: Map<String, Value> = match serde_json::from_str(line) {
            Ok(fields) => fields,
            Err(error) => return Self::unreadable(line, &error),
        };
        let id = fields.get("id")?.as_u64()?;
        if let Some(number) = fields.get("call").and_then(Value::as_u64) {
            return Some((id, Self::Call(number, fields)));
        }
        let answer = match fields.get("error").and_then(Value::as_object) {
            None => Ok(Answer {
                value: fields.remove("ok").unwrap_or_default(),
                warnings: texts(&fields, "warnings"),
                secrets: texts(&fields, "secrets"),
            }),
            Some(error) => {
                // A message can hold what a module calls secret.
                let message = masked(text(error, "message"), &texts(&fields, "secrets"));
                Err(match text(error, "kind").as_str() {
                    "unreachable" => Trouble::Unreachable(message),
                    "undefined" => Trouble::Undefined(message),
                    _ => Trouble::Failed(message),
                })
            }
        };
        Some((id, Self::Answer(answer)))
    }

    /// Fails the request of a line that cannot be read, which would otherwise wait forever.
    fn unreadable(line: &str, error: &serde_json::Error) -> Option<(u64, Self)> {
        let (_, rest) = line.split_once("\"id\": ")?;
        let id = rest.split_once(',')?.0.parse().ok()?;
        Some((id, Self::Answer(Err(Trouble::Failed(format!("its answer cannot be read: {error}"))))))
    }
}

/// Does on the host what the helper asks for, and returns the reply.
pub(super) async fn done(number: u64, call: &Map<String, Value>, host: Option<&dyn Host>) -> Value {
    let Some(host) = host else { return json!({ "reply": number, "refused": "there is no host" }) };
    let paths = || (text(call, "source"), text(call, "dest"));
    let done = match text(call, "op").as_str() {
        "exec_command" => {
            let input = match call.get("module").and_then(Value::as_object) {
                Some(module) => Input::Module { archive: text(module, "archive"), script: text(module, "script") },
                None => match call.get("stdin").and_then(Value::as_str) {
                    Some(bytes) => Input::Bytes(BASE64.decode(bytes).unwrap_or_default()),
                    None => Input::Empty,
                },
            };
            let ended = host.run(text(call, "command"), input).await;
            ended.map(|Ended { rc, stdout, stderr }| {
                json!({ "reply": number, "rc": rc, "stdout": BASE64.encode(stdout), "stderr": BASE64.encode(stderr) })
            })
        }
        "put_file" => {
            let (source, dest) = paths();
            host.put(source.into(), dest).await.map(|()| json!({ "reply": number }))
        }
        "fetch_file" => {
            let (source, dest) = paths();
            host.fetch(source, dest.into()).await.map(|()| json!({ "reply": number }))
        }
        "variables" => Ok(Variables::reply(number, call, &|name| host.variables(name))),
        other => Err(NotDone::Refused(format!("quorate does not know how to {other}"))),
    };
    match done {
        Ok(reply) => reply,
        Err(NotDone::Unreachable(why)) => json!({ "reply": number, "unreachable": why }),
        Err(NotDone::Refused(why)) => json!({ "reply": number, "refused": why }),
    }
}

/// Replaces secrets in a text, the longest first.
#[doc(hidden)]
pub fn masked(text: String, secrets: &[String]) -> String {
    let mut found: Vec<&String> =
        secrets.iter().filter(|secret| !secret.is_empty() && text.contains(*secret)).collect();
    found.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    found.into_iter().fold(text, |text, secret| text.replace(secret, "********"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_that_cannot_be_read_fails_its_request() {
        for line in [r#"{"id": 7, "ok": "\udc80"}"#, r#"{"call": 1, "id": 7, "op": 1e999}"#] {
            assert!(matches!(Message::read(line), Some((7, Message::Answer(Err(Trouble::Failed(_)))))), "{line}");
        }
    }
}
