//! `iptables`: adds single rules to the kernel's packet filter, and removes them.
//!
//! The rules are gone after the next boot, as under Ansible. The guard does not know what a rule blocks: a firewall that cuts off a member is noticed only
//! when the cluster is looked at, so such tasks belong into a play with `serial: 1`.
//!
//! The tests have a program in place of `iptables`, since a host of the tests shares the kernel of this machine.

mod rule;

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The arguments that say what to do.
const ABOUT: [Argument; 11] = [
    Argument::new("chain", Shape::Text, "the chain; needed unless `flush` is set"),
    Argument::new("table", Shape::Text, "the table")
        .choices(&["filter", "mangle", "nat", "raw", "security"])
        .default("filter"),
    Argument::new("state", Shape::Text, "whether the rule is there").choices(&["absent", "present"]).default("present"),
    Argument::new("action", Shape::Text, "whether a new rule goes to the end or to the start")
        .choices(&["append", "insert"])
        .default("append"),
    Argument::new("rule_num", Shape::Text, "the number of a rule that is inserted"),
    Argument::new("ip_version", Shape::Text, "the version of IP").choices(&["both", "ipv4", "ipv6"]).default("ipv4"),
    Argument::new("flush", Shape::Bool, "remove all rules of the chain, or of the table").default("no"),
    Argument::new("policy", Shape::Text, "what happens to packets that no rule of the chain matches")
        .choices(&["ACCEPT", "DROP", "QUEUE", "RETURN"]),
    Argument::new("chain_management", Shape::Bool, "create or remove the chain if the task has no rule").default("no"),
    Argument::new("wait", Shape::Text, "how many seconds to wait for another iptables"),
    Argument::new("numeric", Shape::Bool, "do not resolve names when listing the chain").default("no"),
];

/// The table row of `iptables`.
pub const ROW: Row = Row {
    arguments: &joined::<46>(&ABOUT, &rule::ARGUMENTS),
    one_of: &[(&["set_dscp_mark", "set_dscp_mark_class"], false)],
    returns: &[
        ("rule", "the rule, as iptables gets it"),
        ("chain", "`chain` as given"),
        ("table", "`table` as given"),
        ("state", "`state` as given"),
        ("ip_version", "`ip_version` as given"),
        ("flush", "`flush` as given"),
        ("chain_management", "`chain_management` as given"),
        ("wait", "`wait` as given"),
    ],
    begins_anew: Retry::Always,
    module: Some(&Iptables),
    ..Row::new("iptables", "adds and removes single rules of the packet filter")
};

const RUN: &str = r#"LC_ALL=C exec "$@""#;

struct Iptables;

impl Module for Iptables {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wrong = |why: &str| Failure::new(Fault::Failed, format!("iptables: {why}"));
            let flush = call.flag("flush");
            if !flush && call.text("chain").is_none() {
                return Err(wrong("flush is False but `chain` is missing"));
            }
            if flush && call.text("policy").is_some() {
                return Err(wrong("`flush` and `policy` cannot be combined"));
            }
            let tools: &[&str] = match call.text("ip_version") {
                Some("both") => &["iptables", "ip6tables"],
                Some("ipv6") => &["ip6tables"],
                _ => &["iptables"],
            };
            let mut changed = false;
            let mut shown = None;
            for tool in tools {
                let rule = rule::words(&call, *tool == "ip6tables").map_err(wrong)?;
                changed |= Tool { call: &call, name: tool, rule: &rule }.settle().await?;
                shown.get_or_insert_with(|| rule.join(" "));
            }
            let given = |name: &str| (name.to_owned(), call.args.get(name).cloned().unwrap_or_default());
            let mut result: Map<String, Value> =
                ["ip_version", "table", "chain", "flush", "state", "chain_management", "wait"]
                    .map(given)
                    .into_iter()
                    .collect();
            result.insert("rule".to_owned(), Value::from(shown));
            Ok(Outcome { changed, result, ..Outcome::default() })
        })
    }
}

/// `iptables` or `ip6tables` on the host.
struct Tool<'c> {
    call: &'c Call<'c>,
    name: &'c str,
    rule: &'c [String],
}

impl Tool<'_> {
    /// Does what the task asks for; returns whether anything was (in a check run: would be) changed.
    async fn settle(&self) -> Result<bool, Failure> {
        let present = self.call.text("state") != Some("absent");
        if self.call.flag("flush") {
            self.change("-F", &[]).await?;
            return Ok(true);
        }
        if let Some(policy) = self.call.text("policy") {
            let listed = self.ask("-L", &[]).await?.map_err(|why| self.failed("-L", &why))?;
            let now = listed.lines().next().and_then(|line| line.split_once("(policy ")).map(|(_, policy)| policy);
            let now = now.and_then(|policy| policy.split([' ', ')']).next());
            let now = now.ok_or_else(|| self.failed("-L", "can't detect the current policy"))?;
            if now != policy {
                self.change("-P", &[policy.to_owned()]).await?;
            }
            return Ok(now != policy);
        }
        if self.rule.is_empty() {
            let there = self.ask("-L", &[]).await?.is_ok();
            if there != present && self.call.flag("chain_management") {
                self.change(if present { "-N" } else { "-X" }, &[]).await?;
            }
            return Ok(there != present);
        }
        let there = self.ask("-C", self.rule).await?.is_ok();
        if there != present {
            let order = match (present, self.call.text("action")) {
                (false, _) => "-D",
                (true, Some("insert")) => "-I",
                (true, _) => "-A",
            };
            self.change(order, self.rule).await?;
        }
        Ok(there != present)
    }

    fn words(&self, order: &str, more: &[String]) -> Vec<String> {
        let table = self.call.text("table").unwrap_or("filter");
        let mut words = vec![self.name.to_owned(), "-t".to_owned(), table.to_owned(), order.to_owned()];
        words.extend(self.call.text("chain").map(ToOwned::to_owned));
        words.extend(self.call.text("rule_num").filter(|_| order == "-I").map(ToOwned::to_owned));
        if let Some(wait) = self.call.text("wait").filter(|wait| !wait.is_empty()) {
            words.extend(["-w".to_owned(), wait.to_owned()]);
        }
        words.extend_from_slice(more);
        words.extend((order == "-L" && self.call.flag("numeric")).then(|| "--numeric".to_owned()));
        words
    }

    /// Returns what the program prints, or why it fails.
    async fn ask(&self, order: &str, more: &[String]) -> Result<Result<String, String>, Failure> {
        let words = self.words(order, more);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let ran = self.call.probe.script(&words.join(" "), RUN, &words, None).await?;
        match ran.rc {
            0 => Ok(Ok(String::from_utf8_lossy(&ran.stdout).into_owned())),
            // No rule, no chain: a missing program, a wrong argument or a missing permission has another code or another text.
            1 if !String::from_utf8_lossy(&ran.stderr).contains("Permission denied") => Ok(Err(ran.words())),
            _ => Err(self.failed(order, &ran.words())),
        }
    }

    async fn change(&self, order: &str, more: &[String]) -> Result<(), Failure> {
        let Some(change) = &self.call.change else { return Ok(()) };
        let words = self.words(order, more);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let ran = change.script(&words.join(" "), RUN, &words, None).await?;
        if ran.success() { Ok(()) } else { Err(self.failed(order, &ran.words())) }
    }

    fn failed(&self, order: &str, why: &str) -> Failure {
        Failure::on(Fault::Failed, self.call.host, format!("{} {order}: {why}", self.name))
    }
}
