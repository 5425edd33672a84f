//! Why a task failed on a host, as its result says.

use std::borrow::Cow;

use serde_json::{Map, Value};

/// What the messages of failed commands contain, which say no more: those of quorate's modules and of Ansible's.
const SAYS_NOTHING: &str = "non-zero return code";
/// Maximum number of characters of a command's last line.
const LONGEST: usize = 200;

/// Returns the reason why a task failed. For a loop, that is the reason of the last item that failed, after which the loop may have stopped: its own
/// message only says that an item failed. For a command, it is the exit code and the last line that the command printed.
pub fn reason(result: &Map<String, Value>) -> Option<Cow<'_, str>> {
    let items = result.get("results").and_then(Value::as_array).into_iter().flatten();
    let failed = items.filter_map(Value::as_object).rfind(|item| item.get("failed") == Some(&Value::Bool(true)));
    let told = failed.unwrap_or(result);
    let msg = told.get("msg").and_then(Value::as_str)?;
    let Some(code) = told.get("rc").and_then(Value::as_i64).filter(|_| msg.contains(SAYS_NOTHING)) else {
        return Some(Cow::Borrowed(msg));
    };
    let printed = |key: &str| told.get(key)?.as_str()?.lines().map(str::trim).rfind(|line| !line.is_empty());
    let mut text = format!("exit code {code}");
    if let Some(last) = printed("stderr").or_else(|| printed("stdout")) {
        text.push_str(": ");
        text.extend(last.chars().take(LONGEST));
    }
    Some(Cow::Owned(text))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_loop_fails_for_the_reason_of_its_last_item_that_failed() {
        let told = |result: Value| reason(result.as_object().unwrap()).map(Cow::into_owned);
        let items = json!([{"failed": true, "msg": "no"}, {"failed": true, "msg": "the archive is damaged"}, {"failed": false, "msg": "fine"}]);
        let looped = json!({"failed": true, "msg": "One or more items failed", "results": items});
        assert_eq!(told(looped).unwrap(), "the archive is damaged");
        assert_eq!(told(json!({"msg": "asked to stop", "results": [{"failed": false}]})).unwrap(), "asked to stop");
        assert_eq!(told(json!({"rc": 1})), None);
    }

    #[test]
    fn a_command_fails_for_what_it_printed_last() {
        let told = |result: Value| reason(result.as_object().unwrap()).map(Cow::into_owned).unwrap();
        let msg = "The command exited with a non-zero return code.";
        let both = json!({"msg": msg, "rc": 3, "stdout": "x", "stderr": "a\nlicence: expired\n\n"});
        assert_eq!(told(both), "exit code 3: licence: expired");
        assert_eq!(told(json!({"msg": msg, "rc": 1, "stdout": "no\n", "stderr": ""})), "exit code 1: no");
        assert_eq!(told(json!({"msg": msg, "rc": 1})), "exit code 1");
        assert_eq!(told(json!({"msg": "no such package", "rc": 1, "stderr": "x"})), "no such package");
    }
}
