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

/// Returns the line of an answer that a condition is about, for messages: the one that starts most like a quoted text of the condition, or the first.
fn said(answer: &Value, condition: &str, secrets: &Secrets) -> String {
    if matches!(answer.get("status").and_then(Value::as_u64), Some(401 | 403)) {
        return " (the server refuses the login: check the guard's `user` and `password`, or `headers`)".to_owned();
    }
    let likeness = |line: &&str| {
        let quoted = condition.split(['\'', '"']).skip(1).step_by(2);
        let same = quoted.map(|text| text.chars().zip(line.chars()).take_while(|(a, b)| a == b).count());
        same.filter(|same| *same > 3).max()
    };
    let texts = ["stderr", "stdout", "content"].into_iter().filter_map(|name| answer.get(name)?.as_str());
    let lines = texts.flat_map(str::lines).map(str::trim).filter(|line| !line.is_empty());
    let line = lines.min_by_key(|line| std::cmp::Reverse(likeness(line)));
    line.map_or_else(String::new, |line| {
        format!(" (it said: {})", secrets.hide(line).chars().take(120).collect::<String>())
    })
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
    fn a_secret_is_hidden_before_its_line_is_cut() {
        let answer = json!({ "content": format!("{}long-token", "x".repeat(114)) });
        assert!(said(&answer, "", &Secrets(vec!["long-token".to_owned()])).ends_with("x******)"));
    }
}
