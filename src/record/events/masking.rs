//! Hides secrets in the texts of events. Names of hosts, plays and files stay, because a later run finds its place by them.

use serde_json::{Map, Value};

use super::{Cause, Kind};

/// Returns a text without its secrets; `None` if there are none in it.
pub(super) type Mask = dyn Fn(&str) -> Option<String> + Send + Sync;

/// Hides the secrets in what tasks returned, in messages and in the names of tasks.
pub(super) fn mask(kind: &mut Kind, mask: &Mask) {
    match kind {
        Kind::TaskEnded { task, result, diff, cause, .. } => {
            in_text(task, mask);
            in_map(result, mask);
            *cause = cause.take().and_then(|cause| masked_cause(*cause, mask)).map(Box::new);
            for diff in diff {
                in_text(&mut diff.before, mask);
                in_text(&mut diff.after, mask);
            }
        }
        Kind::ItemEnded { item, result, .. } => {
            in_value(item, mask);
            in_map(result, mask);
        }
        Kind::HandlersTakenOver(taken) => {
            let of_handlers = taken.due.finished.iter_mut().map(|finished| &mut finished.variables);
            taken.due.variables.iter_mut().chain(of_handlers).for_each(|variables| in_map(&mut variables.values, mask));
        }
        Kind::RoundStarted { item, .. } => in_value(item, mask),
        Kind::Progress { act, text, .. } => {
            in_text(act, mask);
            in_text(text, mask);
        }
        Kind::Halted { reason, next, .. } => {
            in_text(reason, mask);
            in_text(next, mask);
        }
        Kind::RunEnded { untouched, .. } => untouched.iter_mut().for_each(|(_, reason)| in_text(reason, mask)),
        Kind::TaskStarted { name: text, .. }
        | Kind::TaskGoesOn { name: text, .. }
        | Kind::Retry { task: text, .. }
        | Kind::HandlersLeft { handler: text, .. }
        | Kind::HandlerInherited { handler: text, .. }
        | Kind::ActBegins { act: text, .. }
        | Kind::ActPlanned { act: text, .. }
        | Kind::OptionRewritten { what: text, .. }
        | Kind::PlaySkipped { reason: text, .. }
        | Kind::Warning { text } => in_text(text, mask),
        _ => {}
    }
}

/// Returns the cause without its secrets; `None` if a secret spans its parts. Reports then use the masked message.
fn masked_cause(mut cause: Cause, mask: &Mask) -> Option<Cause> {
    let mut message = cause.to_string();
    in_text(&mut message, mask);
    for part in cause.host.iter_mut().chain([&mut cause.what]).chain(&mut cause.next).chain(&mut cause.notes) {
        in_text(part, mask);
    }
    (cause.to_string() == message).then_some(cause)
}

fn in_text(text: &mut String, mask: &Mask) {
    if let Some(masked) = mask(text) {
        *text = masked;
    }
}

fn in_value(value: &mut Value, mask: &Mask) {
    match value {
        Value::String(text) => in_text(text, mask),
        Value::Array(items) => items.iter_mut().for_each(|item| in_value(item, mask)),
        Value::Object(map) => in_map(map, mask),
        // A secret of digits may have become a number.
        Value::Number(number) => {
            if let Some(masked) = mask(&number.to_string()) {
                *value = Value::String(masked);
            }
        }
        Value::Null | Value::Bool(_) => {}
    }
}

fn in_map(map: &mut Map<String, Value>, mask: &Mask) {
    map.values_mut().for_each(|value| in_value(value, mask));
    if map.keys().any(|key| mask(key).is_some()) {
        *map = std::mem::take(map).into_iter().map(|(key, value)| (mask(&key).unwrap_or(key), value)).collect();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn without(secret: &'static str) -> Option<String> {
        let cause = Cause { next: Some("c-key".into()), notes: vec!["d-key".into()], ..Cause::on("a-key", "b-key") };
        let mask = move |text: &str| text.contains(secret).then(|| text.replace(secret, "*"));
        masked_cause(cause, &mask).map(|cause| cause.to_string())
    }

    #[test]
    fn a_secret_is_hidden_in_each_part_of_a_cause() {
        assert_eq!(without("key").unwrap(), "a-*: b-*\nnext: c-*\nd-*");
    }

    #[test]
    fn a_cause_is_dropped_if_a_secret_spans_its_parts() {
        assert_eq!(["key: b", "key\nnext: c", "key\nd"].map(without), [None, None, None]);
    }
}
