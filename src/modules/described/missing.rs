//! Finds the members of a cluster that the inventory does not have.

use std::collections::HashSet;

use parking_lot::Mutex;
use serde_json::Value;

use super::drain::Say;
use super::member::{Member, Seen};
use crate::events::Kind;
use crate::modules::Failure;
use crate::modules::guard::partial;
use crate::remote::RunOptions;

/// The clusters that need not be asked again, by guard and name.
#[derive(Default)]
struct Complete(Mutex<HashSet<(String, String)>>);

impl Member<'_> {
    /// Returns the reason to refuse a stop if this member knows more members than these.
    pub(super) async fn misses(&self, members: &[Seen], say: Say<'_>) -> Result<Option<String>, Failure> {
        let Some(node) = &self.of.members else { return Ok(None) };
        let (complete, key) = (self.fleet.kept().of::<Complete>(), (self.of.name.clone(), self.cluster()?));
        if partial::is_accepted(self.fleet, self.host) || complete.0.lock().contains(&key) {
            return Ok(None);
        }
        let line = self.text(node, &Value::Null)?;
        let options = RunOptions { deadline: Some(self.of.ask_timeout), ..RunOptions::default() };
        let ran = self.fleet.probe(self.host).await?.run_with(&["/bin/sh", "-c", &line], options).await?;
        let said = String::from_utf8_lossy(&ran.stdout);
        let named: Vec<&str> = said.lines().map(str::trim).filter(|name| !name.is_empty()).collect();
        if !ran.success() || named.is_empty() {
            let (host, guard, why) = (self.host, &self.of.name, ran.words());
            let text = format!(
                "{host}: it is not known whether the inventory has all members of {guard}: `members` names none: {why}"
            );
            say(Kind::Warning { text })?;
        } else if named.len() > members.len() {
            let address = |seen: &Seen| self.fleet.var(&seen.host, "ansible_host")?.as_str().map(str::to_owned);
            let known: Vec<String> =
                members.iter().flat_map(|seen| [Some(seen.host.clone()), address(seen)]).flatten().collect();
            let why = "no lock keeps another run from stopping one of them";
            return Ok(Some(partial::refusal(&missing(&named, &known, members.len()), why)));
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
