//! The rule that a task describes, in the notation of `iptables`.

use serde_json::Value;

use crate::Call;
use crate::contract::row::{Argument, Shape};

/// The arguments that make the rule.
pub(super) const ARGUMENTS: [Argument; 35] = [
    Argument::new("protocol", Shape::Text, "the protocol; a leading `!` inverts it, as it does most arguments"),
    Argument::new("source", Shape::Text, "the source address or network"),
    Argument::new("destination", Shape::Text, "the destination address or network"),
    Argument::new("match", Shape::List, "extensions to load; those that arguments need are loaded anyway").default(""),
    Argument::new("tcp_flags", Shape::Mapping, "`flags`: TCP flags to examine; `flags_set`: those that must be set"),
    Argument::new("jump", Shape::Text, "what happens to the packet: ACCEPT, DROP, REJECT, a chain and others"),
    Argument::new("gateway", Shape::Text, "with the jump TEE: the host that gets a copy"),
    Argument::new("log_prefix", Shape::Text, "with the jump LOG: the start of the line"),
    Argument::new("log_level", Shape::Text, "with the jump LOG: the priority"),
    Argument::new("to_destination", Shape::Text, "with the jump DNAT: the new destination"),
    Argument::new("destination_ports", Shape::List, "several destination ports and ranges").default(""),
    Argument::new("to_source", Shape::Text, "with the jump SNAT: the new source"),
    Argument::new("goto", Shape::Text, "the chain in which to continue"),
    Argument::new("in_interface", Shape::Text, "the interface on which the packet arrived"),
    Argument::new("out_interface", Shape::Text, "the interface on which the packet leaves"),
    Argument::new("fragment", Shape::Text, "match only the second and later fragments"),
    Argument::new("set_counters", Shape::Text, "the counters of a new rule"),
    Argument::new("source_port", Shape::Text, "the source port, or a range `first:last`"),
    Argument::new("destination_port", Shape::Text, "the destination port, or a range `first:last`"),
    Argument::new("to_ports", Shape::Text, "with the jump REDIRECT: the new port"),
    Argument::new("set_dscp_mark", Shape::Text, "with the jump DSCP: the mark"),
    Argument::new("set_dscp_mark_class", Shape::Text, "with the jump DSCP: the class of the mark"),
    Argument::new("syn", Shape::Text, "whether the packet opens a TCP connection")
        .choices(&["ignore", "match", "negate"])
        .default("ignore"),
    Argument::new("ctstate", Shape::List, "the states of the connection: NEW, ESTABLISHED, RELATED and others")
        .default(""),
    Argument::new("src_range", Shape::Text, "a range of source addresses"),
    Argument::new("dst_range", Shape::Text, "a range of destination addresses"),
    Argument::new("match_set", Shape::Text, "a set of ipset; needs `match_set_flags`"),
    Argument::new("match_set_flags", Shape::Text, "which addresses are looked up in the set")
        .choices(&["dst", "dst,dst", "dst,src", "src", "src,dst", "src,src"]),
    Argument::new("limit", Shape::Text, "how often the rule may match: `5/minute`"),
    Argument::new("limit_burst", Shape::Text, "how often the rule may match before `limit` applies"),
    Argument::new("uid_owner", Shape::Text, "the user who sends the packet"),
    Argument::new("gid_owner", Shape::Text, "the group that sends the packet"),
    Argument::new("reject_with", Shape::Text, "the answer to a rejected packet; implies the jump REJECT"),
    Argument::new("icmp_type", Shape::Text, "the type of an ICMP message"),
    Argument::new("comment", Shape::Text, "a comment on the rule"),
];

/// The words of a rule.
struct Rule<'c> {
    call: &'c Call<'c>,
    words: Vec<String>,
    /// The extensions that are loaded.
    loaded: Vec<String>,
}

impl Rule<'_> {
    fn list(&self, name: &str) -> Vec<String> {
        let items = self.call.args.get(name).and_then(Value::as_array).into_iter().flatten();
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
        items.map(text).filter(|text| !text.is_empty()).collect()
    }

    fn has(&self, name: &str) -> bool {
        self.call.text(name).is_some_and(|value| !value.is_empty())
    }

    /// Adds an option and its value, which `!` in front of it inverts.
    fn option(&mut self, flag: &str, value: &str) {
        if let Some(value) = value.strip_prefix('!') {
            self.words.extend(["!", flag, value.trim_start()].map(ToOwned::to_owned));
        } else {
            self.words.extend([flag, value].map(ToOwned::to_owned));
        }
    }

    /// Adds the options of these arguments, as far as the task has them.
    fn options(&mut self, options: &[(&str, &str)]) {
        for (name, flag) in options {
            if let Some(value) = self.call.text(name).filter(|value| !value.is_empty()) {
                self.option(flag, value);
            }
        }
    }

    /// Adds a list as one word.
    fn joined(&mut self, name: &str, flag: &str) {
        let items = self.list(name);
        if !items.is_empty() {
            self.words.extend([flag.to_owned(), items.join(",")]);
        }
    }

    /// Loads an extension if one of these arguments needs it.
    fn load(&mut self, extension: &str, names: &[&str]) {
        let needed = names.iter().any(|name| self.has(name) || !self.list(name).is_empty());
        if needed && !self.loaded.iter().any(|known| known == extension) {
            self.words.extend(["-m", extension].map(ToOwned::to_owned));
            self.loaded.push(extension.to_owned());
        }
    }
}

/// Returns the words of the rule, in Ansible's order; none if the task has no rule.
pub(super) fn words(call: &Call<'_>, ipv6: bool) -> Result<Vec<String>, &'static str> {
    let mut rule = Rule { call, words: Vec::new(), loaded: Vec::new() };
    let logs = rule.has("log_prefix") || rule.has("log_level");
    let marks = rule.has("set_dscp_mark") || rule.has("set_dscp_mark_class");
    let jump = call.text("jump").filter(|jump| !jump.is_empty());
    if logs && jump.is_some_and(|jump| jump != "LOG") {
        return Err("Logging options can only be used with the LOG jump target.");
    }
    if marks && jump.is_none() {
        return Err("`set_dscp_mark` and `set_dscp_mark_class` need `jump`");
    }
    if jump.is_some_and(|jump| jump.eq_ignore_ascii_case("tee")) && !rule.has("gateway") {
        return Err("jump is TEE but `gateway` is missing");
    }
    if rule.has("match_set") != rule.has("match_set_flags") {
        return Err("`match_set` and `match_set_flags` must be given together");
    }
    rule.options(&[("protocol", "-p"), ("source", "-s"), ("destination", "-d")]);
    for extension in rule.list("match") {
        rule.option("-m", &extension);
        rule.loaded.push(extension);
    }
    if let Some(flags) = call.args.get("tcp_flags").and_then(Value::as_object) {
        let joined = |name: &str| {
            let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
            Some(match flags.get(name)? {
                Value::Array(items) => items.iter().map(text).collect::<Vec<_>>().join(","),
                value => text(value),
            })
        };
        if let (Some(flags), Some(set)) = (joined("flags"), joined("flags_set")) {
            rule.words.extend(["--tcp-flags".to_owned(), flags, set]);
        }
    }
    match jump {
        Some(jump) => rule.option("-j", jump),
        None if logs => rule.option("-j", "LOG"),
        None => {}
    }
    if jump.is_some_and(|jump| jump.eq_ignore_ascii_case("tee")) {
        rule.options(&[("gateway", "--gateway")]);
    }
    rule.options(&[
        ("log_prefix", "--log-prefix"),
        ("log_level", "--log-level"),
        ("to_destination", "--to-destination"),
    ]);
    rule.load("multiport", &["destination_ports"]);
    rule.joined("destination_ports", "--dports");
    rule.options(&[
        ("to_source", "--to-source"),
        ("goto", "-g"),
        ("in_interface", "-i"),
        ("out_interface", "-o"),
        ("fragment", "-f"),
        ("set_counters", "-c"),
        ("source_port", "--source-port"),
        ("destination_port", "--destination-port"),
        ("to_ports", "--to-ports"),
        ("set_dscp_mark", "--set-dscp"),
        ("set_dscp_mark_class", "--set-dscp-class"),
    ]);
    match call.text("syn") {
        Some("match") => rule.words.push("--syn".to_owned()),
        Some("negate") => rule.words.extend(["!", "--syn"].map(ToOwned::to_owned)),
        _ => {}
    }
    if rule.loaded.iter().any(|known| known == "state") && !rule.loaded.iter().any(|known| known == "conntrack") {
        rule.joined("ctstate", "--state");
    } else {
        rule.load("conntrack", &["ctstate"]);
        rule.joined("ctstate", "--ctstate");
    }
    rule.load("iprange", &["src_range", "dst_range"]);
    rule.options(&[("src_range", "--src-range"), ("dst_range", "--dst-range")]);
    rule.load("set", &["match_set"]);
    rule.options(&[("match_set", "--match-set")]);
    rule.words.extend(call.text("match_set_flags").map(ToOwned::to_owned));
    rule.load("limit", &["limit", "limit_burst"]);
    rule.options(&[("limit", "--limit"), ("limit_burst", "--limit-burst")]);
    rule.load("owner", &["uid_owner", "gid_owner"]);
    rule.options(&[("uid_owner", "--uid-owner"), ("gid_owner", "--gid-owner")]);
    if jump.is_none() && !logs && rule.has("reject_with") {
        rule.option("-j", "REJECT");
    }
    let icmp = if ipv6 { "--icmpv6-type" } else { "--icmp-type" };
    rule.options(&[("reject_with", "--reject-with"), ("icmp_type", icmp)]);
    rule.load("comment", &["comment"]);
    if let Some(comment) = call.text("comment").filter(|comment| !comment.is_empty()) {
        rule.words.extend(["--comment", comment].map(ToOwned::to_owned));
    }
    Ok(rule.words)
}
