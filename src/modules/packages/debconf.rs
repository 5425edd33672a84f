//! `debconf`: answers the questions that packages of Debian ask when they are installed.
//!
//! Differs from Ansible: the host does not need debconf-utils to compare passwords, and they are not among the return values.

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault};
use crate::remote::Ran;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// Prints the answers for the package `$1`. With a question `$2`, the current password follows in a line that starts with `@`.
const LOOK: &str = r#"
command -v debconf-show >/dev/null || { echo "debconf-show is missing: the host needs debconf" >&2; exit 1; }
DEBIAN_FRONTEND=noninteractive
export DEBIAN_FRONTEND
debconf-show "$1" || exit 1
[ -z "$2" ] || printf 'GET %s\n' "$2" | debconf-communicate "$1" 2>/dev/null | sed -n 's/^0 \{0,1\}/@/p'
"#;
/// Sets the answer in the standard input; a second argument keeps the question for the installation.
const SET: &str = r#"
DEBIAN_FRONTEND=noninteractive
export DEBIAN_FRONTEND
if [ -n "$1" ]; then exec debconf-set-selections -u; else exec debconf-set-selections; fi
"#;
/// What debconf shows in place of a password.
const HIDDEN: &str = "(password omitted)";

/// The table row of `debconf`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the package").aliases(&["pkg"]).required(),
        Argument::new(
            "question",
            Shape::Text,
            "the question, such as tzdata/Areas; without one, all answers are returned",
        )
        .aliases(&["selection", "setting"]),
        Argument::new("vtype", Shape::Text, "the type of the answer").choices(&[
            "boolean",
            "error",
            "multiselect",
            "note",
            "password",
            "seen",
            "select",
            "string",
            "text",
            "title",
        ]),
        Argument::new("value", Shape::Any, "the answer; a list with `vtype: multiselect`").aliases(&["answer"]),
        Argument::new("unseen", Shape::Bool, "mark the question as unseen, so that the package still asks it")
            .default("no"),
    ],
    returns: &[
        ("current", "the answers by question; after a change only the new one"),
        ("previous", "the answer before the change"),
        ("msg", "what debconf printed"),
    ],
    begins_anew: Retry::Always,
    module: Some(&Debconf),
    ..Row::new("debconf", "answers questions of Debian's packages before they are installed")
};

struct Debconf;

impl Module for Debconf {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let order = Order::of(&call)?;
            let question = order.as_ref().map_or("", |order| order.question);
            let secret = call.text("vtype") == Some("password");
            let name = call.text("name").unwrap_or_default();
            let args = [name, if secret { question } else { "" }];
            let ran = call.probe.script(&format!("read the answers of {name}"), LOOK, &args, None).await?;
            done(&call, "debconf-show", &ran)?;
            let text = String::from_utf8_lossy(&ran.stdout);
            let password = text.lines().find_map(|line| line.strip_prefix('@'));
            let answers = answers(&text);
            let before = answers.get(question);
            let Some(order) = order.filter(|order| !order.is(before, password)) else {
                let result = json!({"msg": "", "current": answers});
                return Ok(Outcome { result: object(result), ..Outcome::default() });
            };
            let mut said = String::new();
            if let Some(change) = &call.change {
                let unseen = if call.flag("unseen") { "yes" } else { "" };
                let line = format!("{name} {question} {} {}\n", order.vtype, order.text()).into_bytes();
                let ran = change.script("set the answer", SET, &[unseen], Some(line)).await?;
                done(&call, "debconf-set-selections", &ran)?;
                said = String::from_utf8_lossy(&ran.stdout).into_owned();
            }
            // As in Ansible, a new question comes with all the others.
            let mut previous = if before.is_some() { Map::new() } else { answers.clone() };
            let before = before.and_then(Value::as_str).unwrap_or_default();
            previous.insert(question.to_owned(), Value::from(before));
            let after = if secret { HIDDEN.to_owned() } else { order.text() };
            let line = |answer: &str| format!("{question}: {answer}\n");
            let diff = Diff { path: name.to_owned(), before: line(before), after: line(&after) };
            let result = json!({"msg": said, "current": {question: after}, "previous": previous});
            let diff = Vec::from_iter(call.diff.then_some(diff));
            Ok(Outcome { changed: true, result: object(result), diff, ..Outcome::default() })
        })
    }
}

fn object(value: Value) -> Map<String, Value> {
    if let Value::Object(map) = value { map } else { Map::new() }
}

/// Returns the answers by question; the mark in front says whether the question was asked.
fn answers(text: &str) -> Map<String, Value> {
    let lines = text.lines().filter(|line| !line.starts_with('@')).filter_map(|line| line.split_once(':'));
    lines.map(|(key, value)| (key.trim_matches(['*', ' ']).to_owned(), Value::from(value.trim()))).collect()
}

/// The answer that a question must have.
struct Order<'c> {
    question: &'c str,
    vtype: &'c str,
    /// Several for a list.
    answers: Vec<String>,
    is_list: bool,
}

impl<'c> Order<'c> {
    /// Returns the task's order; none if it only asks.
    fn of(call: &'c Call<'_>) -> Result<Option<Self>, Failure> {
        let wrong = |what: &str| Failure::new(Fault::Failed, format!("debconf: {what}"));
        let is_word = |text: &str| !text.is_empty() && !text.starts_with('-') && !text.contains(char::is_whitespace);
        if !is_word(call.text("name").unwrap_or_default()) {
            return Err(wrong("`name` is not the name of a package"));
        }
        let given = (call.text("question"), call.text("vtype"), call.args.get("value"));
        let (question, vtype, value) = match given {
            (None, None, None) => return Ok(None),
            (Some(question), Some(vtype), Some(value)) => (question, vtype, value),
            _ => return Err(wrong("parameters are required together: question, vtype, value")),
        };
        let text = |value: &Value| match value {
            Value::String(text) => text.clone(),
            // As Python writes it; what follows is in lower case for a boolean question.
            Value::Bool(true) => "True".to_owned(),
            Value::Bool(false) => "False".to_owned(),
            other => other.to_string(),
        };
        let is_list = value.is_array() && vtype == "multiselect";
        let mut answers: Vec<String> = match value {
            Value::Array(items) if is_list && !items.iter().all(Value::is_string) => {
                return Err(wrong("Invalid value provided for 'multiselect': each item must be text"));
            }
            Value::Array(items) if is_list => items.iter().map(text).collect(),
            Value::Array(_) | Value::Object(_) => return Err(wrong("`value` must be text, or a list for multiselect")),
            other => vec![text(other)],
        };
        if vtype == "boolean" {
            answers = answers.iter().map(|answer| answer.to_lowercase()).collect();
        }
        // A line break would start the answer to another question.
        if !is_word(question) || answers.iter().any(|answer| answer.contains(['\n', '\r'])) {
            return Err(wrong("`question` is one word, and `value` one line"));
        }
        Ok(Some(Self { question, vtype, answers, is_list }))
    }

    fn text(&self) -> String {
        self.answers.join(", ")
    }

    /// Whether the question has this answer already.
    fn is(&self, before: Option<&Value>, password: Option<&str>) -> bool {
        let Some(before) = before.and_then(Value::as_str) else { return false };
        if self.vtype == "password" {
            return password == Some(self.text().as_str());
        }
        if self.is_list {
            let mut there: Vec<&str> = before.split(',').map(str::trim).collect();
            let mut wanted: Vec<&str> = self.answers.iter().map(String::as_str).collect();
            there.sort_unstable();
            wanted.sort_unstable();
            return there == wanted;
        }
        let before = if self.vtype == "boolean" { before.to_lowercase() } else { before.to_owned() };
        before == self.text()
    }
}

fn done(call: &Call<'_>, what: &str, ran: &Ran) -> Result<(), Failure> {
    if ran.success() {
        return Ok(());
    }
    Err(Failure::on(Fault::Failed, call.host, format!("{what}: {}", ran.words())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Bench;

    #[tokio::test]
    async fn a_password_is_compared_and_not_shown() {
        let bench = Bench::new();
        let kept = bench.path("kept").display().to_string();
        bench.program("debconf-show", "#!/bin/sh\necho '* a/pass: (password omitted)'\n");
        bench.program("debconf-communicate", &format!("#!/bin/sh\nread -r verb name\necho \"0 $(cat {kept})\"\n"));
        bench.program(
            "debconf-set-selections",
            &format!("#!/bin/sh\nread -r name question type value\necho \"$value\" >{kept}\n"),
        );
        bench.file("kept", "old\n");
        let yaml = "{name: a, question: a/pass, vtype: password, value: new secret}";
        let outcome = bench.ok(&ROW, yaml).await;
        assert!(outcome.changed && !format!("{outcome:?}").contains("secret"), "{outcome:?}");
        assert_eq!(bench.read("kept"), "new secret\n");
        assert!(!bench.ok(&ROW, yaml).await.changed);
    }

    #[tokio::test]
    async fn an_answer_is_one_line() {
        let bench = Bench::new();
        for yaml in [
            "{name: a, question: a/b, vtype: string, value: \"x\\na a/c string y\"}",
            "{name: a, question: a/b c, vtype: string, value: x}",
            "{name: -a}",
            "{name: a, question: a/b}",
        ] {
            assert!(bench.fails(&ROW, yaml).await.msg.starts_with("debconf: "), "{yaml}");
        }
    }
}
