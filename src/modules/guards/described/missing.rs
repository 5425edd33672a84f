//! Finds the members of a cluster that the inventory does not have.

use std::collections::HashSet;

use parking_lot::Mutex;

use crate::events::Kind;
use crate::guards::guard::partial;
use crate::remote::RunOptions;
use crate::{Failure, Fleet};

use super::drain::Say;
use super::look::Described;
use super::seen::Seen;

/// Why missing members matter.
const NO_LOCK: &str = "no lock keeps another run from stopping one of them";
/// Ends the line of a member without a vote, in a description with `votes`.
const OBSERVER: &str = " observer";

/// The clusters that need not be asked again, by guard and name.
#[derive(Default)]
struct Complete(Mutex<HashSet<(String, String)>>);

impl Described {
    /// Returns the reason to refuse a stop if the cluster knows more members than these.
    pub(super) async fn misses(
        &self,
        fleet: &dyn Fleet,
        members: &[Seen],
        say: Say<'_>,
    ) -> Result<Option<String>, Failure> {
        // Voters may know only each other.
        let Some(seen) = members.iter().filter(|seen| seen.is_healthy()).min_by_key(|seen| seen.votes) else {
            return Ok(None);
        };
        let member = self.member_of(fleet, seen)?;
        let host = &seen.seat.host;
        let guard = &self.name;
        let complete = fleet.kept().of::<Complete>();
        let key = (guard.clone(), seen.seat.cluster.clone());
        if partial::is_accepted(fleet, host) || complete.0.lock().contains(&key) {
            return Ok(None);
        }
        let Some(node) = &member.of.members else {
            let size = seen.size.filter(|size| *size > members.len());
            return Ok(size.map(|size| partial::refusal(&format!("{} of {size}", size - members.len()), NO_LOCK)));
        };
        let line = member.command(node, &seen.answer)?;
        let options = RunOptions { deadline: Some(member.of.ask_timeout), ..RunOptions::default() };
        let ran = fleet.probe(host).await?.run_with(&["/bin/sh", "-c", &line], options).await?;
        let said = String::from_utf8_lossy(&ran.stdout);
        let lines: Vec<&str> = said.lines().map(str::trim).filter(|name| !name.is_empty() && ran.success()).collect();
        if lines.is_empty() {
            let text = format!(
                "{host}: it is not known whether the inventory has all members of {guard}: `members` names none: {}",
                ran.words()
            );
            say(Kind::Warning { text })?;
        }
        for votes in [true, false] {
            let of_kind =
                lines.iter().filter(|line| votes == (member.of.votes.is_empty() || !line.ends_with(OBSERVER)));
            let named: Vec<&str> = of_kind.map(|line| line.trim_end_matches(OBSERVER)).collect();
            let there: Vec<&String> =
                members.iter().filter(|seen| seen.votes != Some(!votes)).map(|seen| &seen.seat.host).collect();
            if named.len() <= there.len() {
                continue;
            }
            if votes && !member.of.votes.is_empty() && members.iter().all(|seen| seen.votes != Some(true)) {
                let text = format!(
                    "{guard}: nothing guards the quorum of the members that vote ({}); add their hosts to the group that has the guard",
                    named.join(", ")
                );
                say(Kind::Warning { text })?;
                continue;
            }
            let address = |host: &str| fleet.var(host, "ansible_host")?.as_str().map(str::to_owned);
            let known: Vec<String> =
                there.iter().flat_map(|host| [Some((*host).clone()), address(host)]).flatten().collect();
            return Ok(Some(partial::refusal(&missing(&named, &known, there.len()), NO_LOCK)));
        }
        complete.0.lock().insert(key);
        Ok(None)
    }
}

/// Names the members that are not on one of the `count` hosts with these names and addresses.
fn missing(named: &[&str], known: &[String], count: usize) -> String {
    let is_same = |a: &str, b: &str| a == b || a.split('.').next() == Some(b) || b.split('.').next() == Some(a);
    let is_known = |name: &&str| name.split(['@', ':', ' ']).any(|part| known.iter().any(|host| is_same(part, host)));
    let others: Vec<&str> = named.iter().copied().filter(|name| !is_known(name)).collect();
    match named.len().saturating_sub(count) {
        lacking if lacking == others.len() => others.join(", "),
        // The cluster has other names for its members than the inventory.
        lacking => format!("{lacking} of {}", named.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_recognized_by_name_or_address() {
        let known = ["mq1.example.org", "10.0.0.1"].map(str::to_owned);
        assert_eq!(missing(&["rabbit@mq1", "rabbit@mq2"], &known, 1), "rabbit@mq2");
        assert_eq!(missing(&["10.0.0.1:3306", "10.0.0.11:3306"], &known, 1), "10.0.0.11:3306");
        assert_eq!(missing(&["a", "b", "c"], &known, 1), "2 of a, b, c");
    }
}
