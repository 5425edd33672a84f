//! `ufw`: manages the firewall of Debian and Ubuntu.
//!
//! Differs from Ansible: `commands` has only the commands that change or simulate something. The guard does not know what a rule blocks: a firewall that
//! cuts off a member is noticed only when the cluster is looked at, so such tasks belong into a play with `serial: 1`.
//!
//! The tests have a program in place of `ufw`, which answers as ufw 0.36.2 does: a host of the tests has no Python, which ufw needs.

use std::net::IpAddr;

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Fault, Kind};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `ufw`.
pub const ROW: Row = Row {
    aliases: &["community.general.ufw"],
    arguments: &[
        Argument::new(
            "state",
            Shape::Text,
            "whether the firewall is on, now and after a boot; `reset` removes all rules",
        )
        .choices(&["disabled", "enabled", "reloaded", "reset"]),
        Argument::new("default", Shape::Text, "what happens to packets without a rule")
            .aliases(&["policy"])
            .choices(&["allow", "deny", "reject"]),
        Argument::new("logging", Shape::Text, "which packets are logged")
            .choices(&["off", "on", "low", "medium", "high", "full"]),
        Argument::new("rule", Shape::Text, "what happens to the packets that the task describes")
            .choices(&["allow", "deny", "limit", "reject"]),
        Argument::new("direction", Shape::Text, "the direction of a rule (in, out) or of `default`")
            .choices(&["in", "incoming", "out", "outgoing", "routed"]),
        Argument::new("delete", Shape::Bool, "remove the rule").default("no"),
        Argument::new("insert", Shape::Int, "the rule's number, counted from 1"),
        Argument::new("insert_relative_to", Shape::Text, "what `insert` is counted from")
            .choices(&["first-ipv4", "first-ipv6", "last-ipv4", "last-ipv6", "zero"])
            .default("zero"),
        Argument::new("route", Shape::Bool, "the rule is for forwarded packets").default("no"),
        Argument::new("interface", Shape::Text, "the rule's interface; needs `direction`").aliases(&["if"]),
        Argument::new("interface_in", Shape::Text, "the interface on which the packets arrive").aliases(&["if_in"]),
        Argument::new("interface_out", Shape::Text, "the interface on which the packets leave").aliases(&["if_out"]),
        Argument::new("log", Shape::Bool, "log new connections that match").default("no"),
        Argument::new("from_ip", Shape::Text, "the source address").aliases(&["from", "src"]).default("any"),
        Argument::new("from_port", Shape::Text, "the source port"),
        Argument::new("to_ip", Shape::Text, "the destination address").aliases(&["dest", "to"]).default("any"),
        Argument::new("to_port", Shape::Text, "the destination port").aliases(&["port"]),
        Argument::new("proto", Shape::Text, "the protocol")
            .aliases(&["protocol"])
            .choices(&["ah", "any", "esp", "gre", "igmp", "ipv6", "tcp", "udp", "vrrp"]),
        Argument::new("name", Shape::Text, "an application with a profile in /etc/ufw/applications.d")
            .aliases(&["app"]),
        Argument::new("comment", Shape::Text, "a comment on the rule"),
    ],
    one_of: &[
        (&["name", "proto"], false),
        (&["name", "logging"], false),
        (&["direction", "interface_in"], false),
        (&["direction", "interface_out"], false),
    ],
    returns: &[("msg", "the state of the firewall after the change"), ("commands", "the commands that were run")],
    begins_anew: Retry::Always,
    module: Some(&Ufw),
    ..Row::new("ufw", "manages the firewall ufw")
};

/// Prints the firewall's state, and its rules for IPv4 and for IPv6, separated by NULs.
const LOOK: &str = r#"
command -v ufw >/dev/null || { echo "ufw is missing; install its package" >&2; exit 1; }
export LC_ALL=C LANGUAGE=C
ufw status verbose || exit 1
for family in "" 6; do
    printf '\0'
    for folder in /lib/ufw /etc/ufw /var/lib/ufw; do
        [ ! -f "$folder/user$family.rules" ] || grep '^### tuple' "$folder/user$family.rules"
    done
done
exit 0
"#;
const RUN: &str = r#"LC_ALL=C LANGUAGE=C exec ufw "$@""#;

struct Ufw;

impl Module for Ufw {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            check(&call)?;
            let before = Firewall::look(&call).await?;
            let mut task = Task { call: &call, commands: Vec::new() };
            let mut changed = false;
            if let Some(state) = call.text("state") {
                changed |= matches!(state, "reloaded" | "reset")
                    || (state == "enabled") != before.status.contains("Status: active");
                let verb = match state {
                    "enabled" => "enable",
                    "disabled" => "disable",
                    "reloaded" => "reload",
                    _ => "reset",
                };
                task.change(&["-f", verb]).await?;
            }
            if let Some(policy) = call.text("default") {
                let direction = call.text("direction");
                if !before.has_policy(policy, direction.unwrap_or("incoming")) {
                    changed = true;
                    let words = ["default", policy].into_iter().chain(direction);
                    task.change(&words.collect::<Vec<_>>()).await?;
                }
            }
            if let Some(rule) = call.text("rule") {
                let words = words(&call, rule).await?;
                let words: Vec<&str> = words.iter().map(String::as_str).collect();
                if call.change.is_some() {
                    task.change(&words).await?;
                } else {
                    let simulated = task.simulate(&words).await?;
                    changed |= before
                        .rules
                        .iter()
                        .zip(tuples(&simulated))
                        .any(|(now, then)| then.is_some_and(|then| !now.lines().eq(then)));
                }
            }
            if let Some(level) = call.text("logging") {
                changed |= !before.logs(level);
                task.change(&["logging", level]).await?;
            }
            let mut result = Map::new();
            result.insert("commands".to_owned(), Value::from(task.commands));
            if call.change.is_some() {
                let after = Firewall::look(&call).await?;
                // As in Ansible, the state decides: a command may have changed nothing.
                let asked = matches!(call.text("state"), Some("reloaded" | "reset"));
                changed = after != before || asked || (changed && call.text("logging").is_some());
                result.insert("msg".to_owned(), Value::from(after.status.trim_end()));
            }
            Ok(Outcome { changed, result, ..Outcome::default() })
        })
    }
}

/// Checks what arguments mean together.
fn check(call: &Call<'_>) -> Result<(), Failure> {
    let wrong = |why: &str| Err(Failure::new(Fault::Failed, format!("ufw: {why}")));
    let given = |name: &str| call.text(name).is_some();
    if !["state", "default", "rule", "logging"].into_iter().any(given) {
        return wrong("one of `state`, `default`, `rule`, `logging` is needed");
    }
    if given("interface") && !given("direction") {
        return wrong("`interface` needs `direction`");
    }
    if given("default") && matches!(call.text("direction"), Some("in" | "out")) {
        return wrong("for `default`, direction must be one of outgoing, incoming and routed, or not be given");
    }
    if given("rule") && matches!(call.text("direction"), Some("incoming" | "outgoing" | "routed")) {
        return wrong("for rules, direction must be one of in and out, or not be given");
    }
    if given("rule") && !call.flag("route") && given("interface_in") && given("interface_out") {
        return wrong("only rules with `route` can combine interface_in and interface_out");
    }
    Ok(())
}

/// What is on the host.
#[derive(PartialEq, Eq)]
struct Firewall {
    status: String,
    /// The rules for IPv4 and for IPv6, one a line.
    rules: [String; 2],
}

impl Firewall {
    async fn look(call: &Call<'_>) -> Result<Self, Failure> {
        let ran = call.probe.script("read the firewall's state", LOOK, &[], None).await?;
        if !ran.success() || ran.cut {
            return Err(Failure::on(Fault::Failed, call.host, format!("ufw status: {}", ran.words())));
        }
        let text = String::from_utf8_lossy(&ran.stdout).into_owned();
        let mut parts = text.split('\0').map(ToOwned::to_owned);
        let mut next = || parts.next().unwrap_or_default();
        Ok(Self { status: next(), rules: [next(), next()] })
    }

    /// Returns the words behind the name at the start of a line of the state.
    fn line(&self, name: &str) -> Option<&str> {
        self.status.lines().find_map(|line| line.strip_prefix(name))
    }

    /// Whether packets in this direction have this policy: `deny (incoming), allow (outgoing), disabled (routed)`.
    fn has_policy(&self, policy: &str, direction: &str) -> bool {
        let all = self.line("Default: ").unwrap_or_default();
        let now = all.split(", ").filter_map(|one| one.split_once(' '));
        now.into_iter()
            .any(|(now, of)| of.trim_matches(['(', ')']) == direction && (now == policy || now == "disabled"))
    }

    /// Whether this is logged: `on (low)`.
    fn logs(&self, level: &str) -> bool {
        let Some(now) = self.line("Logging: ") else { return false };
        let (state, now) = now.split_once(' ').unwrap_or((now, ""));
        match level {
            "on" | "off" => state == level,
            _ => state == "on" && now.trim_matches(['(', ')']) == level,
        }
    }
}

/// Runs `ufw`, and keeps the commands.
struct Task<'c> {
    call: &'c Call<'c>,
    commands: Vec<String>,
}

impl Task<'_> {
    async fn change(&mut self, words: &[&str]) -> Result<(), Failure> {
        let Some(change) = &self.call.change else { return Ok(()) };
        let command = self.note(words);
        let ran = change.script(&command, RUN, words, None).await?;
        if ran.success() { Ok(()) } else { Err(self.failed(&command, &ran.words())) }
    }

    /// Returns all rules as they would be.
    async fn simulate(&mut self, words: &[&str]) -> Result<String, Failure> {
        let words = [&["--dry-run"], words].concat();
        let command = self.note(&words);
        let ran = self.call.probe.script(&command, RUN, &words, None).await?;
        if !ran.success() {
            return Err(self.failed(&command, &ran.words()));
        }
        Ok(String::from_utf8_lossy(&ran.stdout).into_owned())
    }

    fn note(&mut self, words: &[&str]) -> String {
        let command = shlex::try_join(words.iter().copied()).unwrap_or_else(|_| words.join(" "));
        self.commands.push(format!("ufw {command}"));
        format!("ufw {command}")
    }

    fn failed(&self, command: &str, why: &str) -> Failure {
        let result = Map::from_iter([("commands".to_owned(), Value::from(self.commands.clone()))]);
        Failure::on(Fault::Failed, self.call.host, format!("{command}: {why}")).with(result)
    }
}

/// Returns the rules for IPv4 and for IPv6 in the output of a simulation; nothing for a family that it leaves alone.
fn tuples(simulated: &str) -> [Option<Vec<&str>>; 2] {
    let mut found = [None, None];
    let mut family = None;
    for line in simulated.lines() {
        if line.starts_with(":ufw-") {
            family = Some(0);
        } else if line.starts_with(":ufw6-") {
            family = Some(1);
        }
        let Some(rules) = family.and_then(|family| found.get_mut(family)) else { continue };
        let rules = rules.get_or_insert_with(Vec::new);
        if line.starts_with("### tuple") {
            rules.push(line);
        }
    }
    found
}

/// Returns the rule in ufw's long notation.
async fn words(call: &Call<'_>, rule: &str) -> Result<Vec<String>, Failure> {
    let mut words: Vec<String> = Vec::new();
    words.extend(call.flag("route").then(|| "route".to_owned()));
    if call.flag("delete") {
        words.push("delete".to_owned());
    } else if let Some(insert) = call.args.get("insert").and_then(Value::as_i64)
        && let Some(number) = number(call, insert).await?
    {
        words.extend(["insert".to_owned(), number.to_string()]);
    }
    words.push(rule.to_owned());
    words.extend(call.text("direction").map(ToOwned::to_owned));
    let mut add = |before: &[&str], name: &str| {
        if let Some(value) = call.text(name).filter(|value| !value.is_empty()) {
            words.extend(before.iter().map(|word| (*word).to_owned()));
            words.push(value.to_owned());
        }
    };
    add(&["on"], "interface");
    add(&["in", "on"], "interface_in");
    add(&["out", "on"], "interface_out");
    if call.flag("log") {
        words.push("log".to_owned());
    }
    let mut add = |before: &str, name: &str| {
        if let Some(value) = call.text(name).filter(|value| !value.is_empty()) {
            words.extend([before.to_owned(), value.to_owned()]);
        }
    };
    add("from", "from_ip");
    add("port", "from_port");
    add("to", "to_ip");
    add("port", "to_port");
    add("proto", "proto");
    add("app", "name");
    add("comment", "comment");
    Ok(words)
}

/// Returns the absolute number for `insert`; nothing if the rule goes to the end.
async fn number(call: &Call<'_>, insert: i64) -> Result<Option<i64>, Failure> {
    let from = call.text("insert_relative_to").unwrap_or("zero");
    if from == "zero" {
        return Ok(Some(insert));
    }
    let ran = call.probe.script("ufw status numbered", RUN, &["status", "numbered"], None).await?;
    let listed = String::from_utf8_lossy(&ran.stdout);
    let rules: Vec<(i64, bool)> = listed.lines().filter_map(numbered).collect();
    let last = |ipv6: bool| rules.iter().filter(|rule| rule.1 == ipv6).map(|rule| rule.0).max();
    let first_ipv6 = rules.iter().filter(|rule| rule.1).map(|rule| rule.0).min();
    let all = rules.iter().map(|rule| rule.0).max().unwrap_or(0);
    if last(false).zip(first_ipv6).is_some_and(|(last, first)| last > first) {
        let text = "ufw: the host lists rules for IPv4 after those for IPv6, so the new rule may get another position";
        (call.say)(Kind::Warning { text: text.to_owned() })?;
    }
    let base = match from {
        "first-ipv4" => 1,
        "last-ipv4" => last(false).unwrap_or(1),
        "first-ipv6" => first_ipv6.unwrap_or_else(|| last(false).map_or(1, |last| last + 1)),
        _ => last(true).unwrap_or(all + 1),
    };
    // ufw refuses a number behind the last rule.
    Ok(Some(insert.saturating_add(base)).filter(|number| *number <= all))
}

/// Returns the number of a listed rule, and whether it is for IPv6: `[ 3] 22/tcp (v6)   ALLOW IN   Anywhere (v6)`.
fn numbered(line: &str) -> Option<(i64, bool)> {
    let (number, rule) = line.strip_prefix('[')?.split_once(']')?;
    let is_ipv6 = |word: &str| {
        let address = word.split(['/', '%']).next().unwrap_or_default();
        word == "(v6)" || address.parse::<IpAddr>().is_ok_and(|address| address.is_ipv6())
    };
    Some((number.trim().parse().ok()?, rule.split_whitespace().any(is_ipv6)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_are_numbered_by_family() {
        assert_eq!(numbered("[ 3] 22/tcp (v6)                ALLOW IN    Anywhere (v6)"), Some((3, true)));
        assert_eq!(numbered("[10] 25/tcp                     DENY IN     2001:db8::/32"), Some((10, true)));
        assert_eq!(numbered("[ 1] 22/tcp                     ALLOW IN    10.0.0.0/8  # v6"), Some((1, false)));
        assert_eq!(numbered("     To                         Action      From"), None);
    }

    #[test]
    fn the_state_says_what_is_set() {
        let status =
            "Status: active\nLogging: on (low)\nDefault: deny (incoming), allow (outgoing), disabled (routed)\n";
        let found = Firewall { status: status.to_owned(), rules: Default::default() };
        assert!(found.has_policy("deny", "incoming") && !found.has_policy("allow", "incoming"));
        assert!(found.has_policy("deny", "routed") && found.has_policy("allow", "outgoing"));
        assert!(found.logs("on") && found.logs("low") && !found.logs("full") && !found.logs("off"));
    }

    #[test]
    fn a_simulation_lists_the_rules_of_the_families_that_it_changes() {
        let text =
            ":ufw6-user-input - [0:0]\n### RULES ###\n\n### tuple ### allow tcp 22 ::/0 any ::/0 in\n-A x\nCOMMIT\n";
        assert_eq!(tuples(text), [None, Some(vec!["### tuple ### allow tcp 22 ::/0 any ::/0 in"])]);
        assert_eq!(tuples("Skipping adding existing rule\nSkipping adding existing rule (v6)\n"), [None, None]);
    }
}
