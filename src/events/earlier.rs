//! The only place that reads facts out of sentences: those of older journals, and messages that playbooks and other programs have worded.

use super::Cause;

/// Returns the facts in a message about this host that came without fields.
#[must_use]
pub fn cause_in(message: &str, host: &str) -> Cause {
    let named = message.strip_prefix(host).and_then(|rest| rest.strip_prefix(": "));
    let mut cause = named.map_or_else(|| Cause::new(message), |what| Cause::on(host, what));
    if let Some((what, rest)) = cause.what.split_once("\nnext: ") {
        let mut lines = rest.split('\n').map(str::to_owned);
        cause.next = lines.next();
        cause.notes = lines.collect();
        cause.what = what.to_owned();
    }
    cause
}
