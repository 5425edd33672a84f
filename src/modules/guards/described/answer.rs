//! Looks at one member, and judges its answer by the description's conditions.

use serde_json::Value;

use crate::Failure;
use crate::events::Fault;
use crate::guards::guard::carriers::Carriers;
use crate::guards::guard::shutdowns::unless_held;
use crate::remote::Probe;

use super::description::Condition;
use super::member::Member;
use super::question::Secrets;
use super::seen::{Life, Seat, Seen, Unmet};
use super::{drain, units};

/// Up to how many lines the first one stands for a whole answer.
const SHORT: usize = 3;

impl Member<'_> {
    /// Asks the member on this seat. One that does not answer counts as unhealthy.
    pub(super) async fn look(&self, seat: &Seat) -> Seen {
        let asked = async {
            let probe = self.fleet.probe(self.host).await?;
            let unit = units::in_use(&probe, seat).await?.unwrap_or(seat.first_unit());
            let (state, outlook) = probe.unit_and_outlook(unit).await?;
            Ok::<_, Failure>((probe, unit, state, outlook))
        };
        let (probe, unit, state, outlook) = match asked.await {
            Ok(found) => found,
            Err(failure) => return Seen::lost(seat, failure),
        };
        let mut seen = Seen { outlook: Some(unless_held(self.fleet, self.host, outlook)), ..Seen::new(seat, unit) };
        // A container may go on without its unit, as etcd does without kubelet.
        if state.is_up() || Carriers::has(self.fleet, unit) {
            self.in_unit(unit).hear(&probe, &mut seen).await;
        } else {
            seen.health = Err(format!("{unit} is not running ({})", state.active_state()));
        }
        seen
    }

    async fn hear(&self, probe: &Probe, seen: &mut Seen) {
        seen.life = Life::Runs;
        if self.of.drain.is_some() {
            seen.is_drained = drain::is_drained(probe, &self.of.name, &seen.seat).await.unwrap_or(false);
        }
        let mut secrets = Secrets::default();
        match self.ask(probe, &mut secrets).await {
            Ok(Ok(answer)) => {
                self.judge(&answer, &secrets, seen);
                seen.answer = answer;
            }
            Ok(Err(why)) => seen.health = Err(secrets.hide(&why)),
            // Before the run this is refused. Later, a command may be missing while its package is upgraded.
            Err(failure) => {
                seen.health = Err(failure.cause.summary().without_host(self.host).to_string());
                seen.misfit = Some(failure).filter(|failure| failure.fault == Fault::Input);
            }
        }
    }

    fn judge(&self, answer: &Value, secrets: &Secrets, seen: &mut Seen) {
        let all_hold = |conditions: &[Condition]| {
            let mut each = conditions.iter().map(|one| self.holds(&one.that, answer).ok());
            each.find(|holds| *holds != Some(true)).unwrap_or(Some(true)).filter(|_| !conditions.is_empty())
        };
        seen.leads = all_hold(&self.of.leader) == Some(true);
        seen.votes = all_hold(&self.of.votes);
        seen.needed = self.unmet(&self.of.may_stop, answer, secrets);
        if let Some(unmet) = &mut seen.needed {
            unmet.why.insert_str(0, "it must not stop: ");
        }
        seen.health = match self.unmet(&self.of.healthy, answer, secrets) {
            None if self.of.healthy.is_empty() => succeeded(answer, secrets),
            None => Ok(()),
            Some(unmet) => Err(unmet.why),
        };
        if seen.is_healthy() {
            seen.health = self.size(answer).map(|size| seen.size = size).map_err(|why| secrets.hide(&why));
        } else if all_hold(&self.of.broken) == Some(true) {
            seen.life = Life::Broken;
        }
    }

    fn size(&self, answer: &Value) -> Result<Option<usize>, String> {
        let Some(expression) = &self.of.size else { return Ok(None) };
        let text = match self.value(expression, answer).map_err(|problem| format!("`size`: {}", problem.message))? {
            Value::Null => return Ok(None),
            Value::String(text) => text,
            other => other.to_string(),
        };
        text.trim().parse().map(Some).map_err(|_| format!("`size` must give a number: {}", expression.text))
    }

    /// Returns the first condition that does not hold for the answer. One that cannot be evaluated does not hold: a member that is not well may
    /// answer something else.
    fn unmet(&self, conditions: &[Condition], answer: &Value, secrets: &Secrets) -> Option<Unmet> {
        conditions.iter().find_map(|Condition { that, fail_msg, wait }| {
            let said = || said(answer, &that.text, secrets);
            let (why, lasts) = match self.holds(that, answer) {
                Ok(true) => return None,
                Ok(false) => {
                    let own = fail_msg.as_ref().and_then(|node| self.text(node, answer).ok());
                    let own = own.map(|text| text.trim().to_owned()).filter(|text| !text.is_empty());
                    (own.unwrap_or_else(|| format!("`{}` does not hold{}", that.text.trim(), said())), !wait)
                }
                Err(problem) => (format!("{}{}", problem.message, said()), false),
            };
            Some(Unmet { why: secrets.hide(&why), lasts })
        })
    }
}

/// Judges an answer without a condition: a command must succeed, and a page must be there.
fn succeeded(answer: &Value, secrets: &Secrets) -> Result<(), String> {
    match (answer.get("rc").and_then(Value::as_i64), answer.get("status").and_then(Value::as_u64)) {
        (Some(0), _) | (_, Some(200..=399)) => Ok(()),
        (Some(code), _) => Err(format!("the command ended with exit code {code}{}", said(answer, "", secrets))),
        (_, status) => {
            Err(format!("the answer has status {}{}", status.unwrap_or_default(), said(answer, "", secrets)))
        }
    }
}

/// Quotes the line of an answer that explains why a condition does not hold: the line that the condition is about, else the error, else the first
/// line. Of a long answer that has succeeded, no line is quoted at random.
fn said(answer: &Value, condition: &str, secrets: &Secrets) -> String {
    let status = answer.get("status").and_then(Value::as_u64);
    if matches!(status, Some(401 | 403)) {
        return " (the server refuses the login: check the guard's `user` and `password`, or `headers`)".to_owned();
    }
    let errors = lines_of(answer, "stderr");
    let output = [lines_of(answer, "stdout"), lines_of(answer, "content")].concat();
    let has_failed = answer.get("rc").and_then(Value::as_i64).is_some_and(|rc| rc != 0) || status >= Some(400);
    let first = output.first().copied().filter(|_| has_failed || output.len() <= SHORT);
    let error = error_in(&errors).filter(|_| has_failed || output.is_empty());
    let line = line_about(condition, &[output.as_slice(), errors.as_slice()].concat()).or(error).or(first);
    line.map_or_else(String::new, |line| {
        format!(" (it said: {})", secrets.hide(line).replace('\t', " ").chars().take(120).collect::<String>())
    })
}

fn lines_of<'a>(answer: &'a Value, field: &str) -> Vec<&'a str> {
    let text = answer.get(field).and_then(Value::as_str).unwrap_or_default();
    text.lines().map(str::trim).filter(|line| !line.is_empty()).collect()
}

/// Returns the line that has the first word of a quoted text in the condition, such as the name of a variable. Of several, the one that starts most like
/// that text.
fn line_about<'a>(condition: &str, lines: &[&'a str]) -> Option<&'a str> {
    let condition = condition.replace("\\t", "\t");
    let quoted: Vec<&str> = condition.split(['\'', '"']).skip(1).step_by(2).collect();
    let scored = lines.iter().filter_map(|line| {
        let same = quoted.iter().filter_map(|text| likeness(text, line)).max()?;
        Some((same, *line))
    });
    scored.min_by_key(|(same, _)| std::cmp::Reverse(*same)).map(|(_, line)| line)
}

/// Returns with how many of a text's characters a line starts, if the line has the text's first word.
fn likeness(text: &str, line: &str) -> Option<usize> {
    let name = words(text).find(|word| word.len() > 3)?;
    let same = text.chars().zip(line.chars()).take_while(|(a, b)| a == b).count();
    words(line).any(|word| word == name).then_some(same)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_')
}

/// Returns the error among the lines of standard error. Clients print warnings before it, and advice after it.
fn error_in<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let has = |line: &str, word: &str| line.to_lowercase().contains(word);
    let error = lines.iter().find(|line| has(line, "error"));
    let other = lines.iter().find(|line| !has(line, "warning") && !has(line, "deprecated"));
    error.or(other).or(lines.first()).copied()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_line_that_matters_is_quoted() {
        let answer = json!({ "stdout": "Version: 3\nMode: observer\nNodes: 5" });
        let of = |condition| said(&answer, condition, &Secrets::default());
        assert_eq!(of("'Mode: leader' in answer.stdout_lines"), " (it said: Mode: observer)");
        assert_eq!(of("answer.rc == 0"), " (it said: Version: 3)");
    }

    #[test]
    fn no_unrelated_line_of_a_long_answer_is_quoted() {
        let stdout =
            "wsrep_local_state_uuid\t1-2\nwsrep_local_state\t2\nwsrep_local_state_comment\tDonor\nwsrep_ready\tOFF";
        let answer = json!({ "rc": 0, "stdout": stdout, "stderr": "mysql: Deprecated program name" });
        let of = |condition| said(&answer, condition, &Secrets::default());
        assert_eq!(of("'wsrep_ready\tON' in answer.stdout_lines"), " (it said: wsrep_ready OFF)");
        assert_eq!(of(r"answer.stdout is search('(?m)^wsrep_local_state\t4')"), " (it said: wsrep_local_state 2)");
        assert_eq!(of("'wsrep_connected\tON' in answer.stdout_lines"), "");
        assert_eq!(of("'Synced' in answer.stdout"), "");
    }

    #[test]
    fn the_error_of_a_command_is_quoted_and_not_its_warning() {
        for error in ["ERROR 2002 (HY000): no socket", "no socket"] {
            let answer =
                json!({ "rc": 1, "stderr": format!("[Warning] a password is insecure\n{error}\nsee the manual") });
            assert_eq!(said(&answer, "answer.rc == 0", &Secrets::default()), format!(" (it said: {error})"));
        }
    }

    #[test]
    fn a_secret_is_hidden_before_its_line_is_cut() {
        let answer = json!({ "content": format!("{}long-token", "x".repeat(114)) });
        assert!(said(&answer, "", &Secrets(vec!["long-token".to_owned()])).ends_with("x******)"));
    }
}
