//! The only place that reads facts out of sentences: those of older journals, and messages that playbooks and other programs have worded.

use std::borrow::Cow;

use serde_json::Value;

use super::{Cause, Kind, Margin, Phase, Status};

/// Returns an event with the fields that older journals lack, as far as its sentences give them. Fields that the event has stay as they are.
///
/// A line of a transaction's log becomes the [`Kind::MemberPhase`] that it announces.
pub(crate) fn with_fields(kind: &Kind) -> Cow<'_, Kind> {
    match kind {
        Kind::Progress { host, act, text, .. } if act == "member" => match phase_in(text) {
            Some(phase) => Cow::Owned(Kind::MemberPhase { host: host.clone(), phase }),
            None => Cow::Borrowed(kind),
        },
        Kind::GuardAsked { verdict, .. } | Kind::StopAsked { verdict, .. } if verdict.may && verdict.left.is_none() => {
            Cow::Owned(filled(kind.clone()))
        }
        Kind::TaskEnded { cause: None, status: Status::Failed | Status::Ignored | Status::Unreachable, .. } => {
            Cow::Owned(filled(kind.clone()))
        }
        _ => Cow::Borrowed(kind),
    }
}

/// Sets the numbers of a verdict, or the cause of a failure, from the event's sentence.
fn filled(mut kind: Kind) -> Kind {
    match &mut kind {
        Kind::GuardAsked { verdict, .. } | Kind::StopAsked { verdict, .. } => {
            (verdict.left, verdict.quorum) =
                margin_in(&verdict.reason).map(|margin| (margin.left, margin.quorum)).unzip();
        }
        Kind::TaskEnded { host, result, cause, .. } => {
            *cause = result.get("msg").and_then(Value::as_str).map(|message| Box::new(cause_in(message, host)));
        }
        _ => {}
    }
    kind
}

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

/// Returns the phase that a line of a transaction's log announces with its first word.
fn phase_in(line: &str) -> Option<Phase> {
    match line.split([' ', ':']).next()? {
        "stopping" | "stopped" | "starting" => Some(Phase::Down),
        "serving" => Some(Phase::Serving),
        _ => None,
    }
}

/// Returns the numbers in the reason of a permission, which may join the reasons of several clusters.
///
/// The reasons for members that were drained, or that went first because they were not healthy, have no numbers.
pub(super) fn margin_in(reason: &str) -> Option<Margin> {
    let clauses = reason.split("; ").filter(|clause| !is_role(clause));
    Margin::narrowest(clauses.map(margin_in_clause))
}

/// Returns the numbers for the permissions of a run whose reasons name none, from the size of its smallest cluster. Drained members were out one
/// at a time; those that went first, and those that were out at the end, may have been out together.
pub(crate) fn margin_by_clusters(reasons: &[String], members: usize, out_at_end: usize) -> Option<Margin> {
    let not_drained = reasons.iter().filter(|reason| !reason.contains("drained; all others are healthy")).count();

    let out = if not_drained == 0 { 1 } else { not_drained + out_at_end };
    let margin = Margin { left: members.saturating_sub(out), quorum: members / 2 + 1 };
    // That is the worst case, so it only shows that the quorum held.
    margin.keeps_quorum().then_some(margin)
}

/// Whether a clause only says what the member is. The name of a guard may come first.
fn is_role(clause: &str) -> bool {
    ["the leader", "a follower", "it has no vote"].iter().any(|role| clause.ends_with(role))
}

fn margin_in_clause(clause: &str) -> Option<Margin> {
    if clause.ends_with("there is no member on this host") {
        return Some(Margin::NO_MEMBER);
    }
    let words: Vec<&str> = clause.split(' ').map(|word| word.trim_end_matches(',')).collect();
    (0..words.len()).find_map(|start| margin_at(words.get(start..)?))
}

/// Returns the numbers of the wording with which these words start.
fn margin_at(words: &[&str]) -> Option<Margin> {
    match words {
        [left, "remain" | "stay", "quorum", "is", quorum, ..] => {
            Some(Margin { left: number(left)?, quorum: number(quorum)? })
        }
        // Voters need their majority, whatever the guard's `stay` allows.
        [all, "voters", "healthy", left, "remain", _, "must"] | [left, "of", all, "voters", "healthy"] => {
            Some(Margin { left: number(left)?, quorum: number(all)? / 2 + 1 })
        }
        // `stay: 0` lets the last member stop.
        [left, "remain", must, "must"] => Some(Margin { left: number(left)?, quorum: number(must)?.max(1) }),
        [all, "have", "no", "majority", "without", "one"] => {
            Some(Margin { left: number(all)?.saturating_sub(1), quorum: number(all)? / 2 + 1 })
        }
        _ => None,
    }
}

fn number(word: &str) -> Option<usize> {
    word.parse().ok()
}

/// Whether the next step of a halted run is to resume it. No field says so.
pub(crate) fn advises_resume(next: &str) -> bool {
    next.contains("quorate resume")
}

/// Returns what happened without a first word that only repeats the task's status.
pub(crate) fn without_unreachable(what: &str) -> &str {
    what.strip_prefix("unreachable: ").unwrap_or(what)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_wording_of_a_permission_gives_its_numbers() {
        for (reason, numbers) in [
            ("a follower; 3 of 3 healthy, 2 remain, quorum is 2", Some((2, 2))),
            ("the leader; 1 of 1 healthy, 0 stay, quorum is 1", Some((0, 1))),
            ("the leader; 2 of 2 healthy; 2 have no majority without one", Some((1, 2))),
            ("2 of 2 voters healthy; 2 have no majority without one", Some((1, 2))),
            ("it has no vote; 2 of 2 voters healthy", Some((2, 2))),
            ("4 of 4 healthy, 3 remain, 2 must", Some((3, 2))),
            ("1 of 1 healthy, 0 remain, 0 must", Some((0, 1))),
            ("2 of 2 voters healthy, 1 remain, 1 must", Some((1, 2))),
            ("there is no member on this host", Some((0, 0))),
            ("a: there is no member on this host; b: 5 of 5 healthy, 4 remain, quorum is 3", Some((4, 3))),
            ("a: 5 of 5 healthy, 4 remain, 1 must; b: the leader; 3 of 3 healthy, 2 remain, quorum is 2", Some((2, 2))),
            ("a: drained; all others are healthy; b: 1 of 1 healthy, 0 remain, quorum is 1", Some((0, 1))),
            ("a: drained; all others are healthy; b: 3 of 3 healthy, 2 remain, quorum is 2", None),
            ("it goes first, since it is not serving: etcd.service is not running", None),
            ("it is not serving, so stopping it costs nothing", None),
        ] {
            assert_eq!(margin_in(reason).map(|margin| (margin.left, margin.quorum)), numbers, "{reason}");
        }
    }

    #[test]
    fn a_message_is_taken_apart_without_loss() {
        for message in ["", "n1: a\nb", "n2: a", "n1: a\nnext: b\nc\n"] {
            assert_eq!(cause_in(message, "n1").to_string(), message);
        }
    }
}
