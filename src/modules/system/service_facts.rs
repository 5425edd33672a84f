//! `service_facts`: reads the state of all services into facts, with the service manager that the host has.
//!
//! Differs from Ansible: the services of Upstart are not read.

use std::collections::VecDeque;
use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Map, Value, json};

use crate::contract::row::{CheckMode, Row};
use crate::events::{Fault, Kind};
use crate::remote::RunOptions;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// Prints what each service manager says, each after a line with `@` and its name.
const LOOK: &str = r#"
has() { command -v "$1" >/dev/null; }
LC_ALL=C
export LC_ALL
if has chkconfig; then
    echo @chkconfig
    # The exit code of a service's script says whether it runs.
    chkconfig --list 2>/dev/null | grep '3:o' | while read -r name levels; do
        service "$name" status </dev/null >/dev/null 2>&1
        echo "$? $name $levels"
    done
elif has rc-status && has rc-update; then
    echo @runlevels
    rc-update show -v 2>&1
    echo @openrc
    rc-status -a -s -m 2>&1 | grep '^ ' | tr -d '[]'
elif has service; then
    echo @service
    service --status-all </dev/null 2>/dev/null
fi
if has systemctl && { [ -d /run/systemd/system ] || [ -d /dev/.run/systemd ] || [ -d /dev/.systemd ]; }; then
    echo @units
    units=$(systemctl list-units --no-pager --type service --all --plain) || echo "services are missing: systemctl list-units failed" >&2
    printf '%s\n' "$units" @files
    files=$(systemctl list-unit-files --no-pager --type service --all) || echo "services are missing: systemctl list-unit-files failed" >&2
    printf '%s\n' "$files" @missing
    # Units that are not loaded, but for templates, which have no state.
    missing=$(printf '%s\n' "$files" | while read -r name rest; do
        case $name in *@.service) ;; *.service) printf '%s\n' "$units" | grep -qF -- "$name " || echo "$name" ;; esac
    done)
    printf '%s\n' "$missing" @states
    [ -z "$missing" ] || systemctl show --property=ActiveState -- $missing
fi
exit 0
"#;
/// Thousands of services have some hundred kilobytes.
const CAP: usize = 16 * 1024 * 1024;
/// States that a unit has whatever its file says.
const BAD: [&str; 3] = ["not-found", "masked", "failed"];

/// The table row of `service_facts`.
pub const ROW: Row = Row {
    returns: &[("msg", "why there are no services")],
    facts: &["services"],
    check: CheckMode::Runs,
    module: Some(&ServiceFacts),
    ..Row::new("service_facts", "reads the state of all services into the fact `services`")
};

struct ServiceFacts;

impl Module for ServiceFacts {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
            let ran = call.probe.script_with("list the services", LOOK, &[], options).await?;
            if !ran.success() || ran.cut {
                return Err(Failure::on(Fault::Failed, call.host, format!("list the services: {}", ran.words())));
            }
            for line in String::from_utf8_lossy(&ran.stderr).lines().filter(|line| line.contains("are missing:")) {
                (call.say)(Kind::Warning { text: format!("{}: {line}", call.host) })?;
            }
            let found = services(&String::from_utf8_lossy(&ran.stdout));
            if found.is_empty() {
                let msg =
                    "Failed to find any services. This can be due to privileges or some other configuration issue.";
                return Ok(Outcome { skipped: Some(msg.to_owned()), ..Outcome::default() });
            }
            let result = Map::from_iter([("ansible_facts".to_owned(), json!({ "services": found }))]);
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// A line of `service --status-all`; `?` stands for a service that can't say.
static SYSV: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^\s*\[ ([+-]) \]\s+(.+)$").unwrap_or_else(|_| unreachable!()));

/// Returns the services by name.
fn services(text: &str) -> Map<String, Value> {
    let mut found = Map::new();
    let mut runlevels = Map::new();
    let mut part = "";
    let mut missing = VecDeque::new();
    for line in text.lines() {
        if let Some(name) = line.strip_prefix('@') {
            part = name;
            continue;
        }
        let fields: Vec<&str> = line.split_whitespace().collect();
        match (part, fields.as_slice()) {
            ("service", _) => {
                let Some(captures) = SYSV.captures(line) else { continue };
                let [_, sign, name] = [0, 1, 2].map(|group| captures.get(group).map_or("", |part| part.as_str()));
                let state = if sign == "+" { "running" } else { "stopped" };
                found.insert(name.to_owned(), json!({"name": name, "state": state, "source": "sysv"}));
            }
            ("chkconfig", [code, name, levels @ ..]) => {
                let state = if *code == "0" { "running" } else { "stopped" };
                let status = if levels.contains(&"3:on") { "enabled" } else { "disabled" };
                let about = json!({"name": name, "state": state, "status": status, "source": "sysv"});
                found.insert((*name).to_owned(), about);
            }
            ("runlevels", _) => {
                let Some((name, levels)) = line.split_once('|') else { continue };
                let levels: Vec<&str> = levels.split_whitespace().collect();
                let levels = if levels.is_empty() { Value::Null } else { Value::from(levels) };
                runlevels.insert(name.trim().to_owned(), levels);
            }
            ("openrc", [name, state, ..]) if *name != "*" => {
                let Some(levels) = runlevels.get(*name) else { continue };
                let about = json!({"name": name, "runlevels": levels, "state": state, "source": "openrc"});
                found.insert((*name).to_owned(), about);
            }
            ("units", [name, _, active, sub, ..]) if name.ends_with(".service") => {
                let bad = BAD.into_iter().find(|bad| fields.iter().rev().skip(1).any(|field| field == bad));
                let state = if *sub == "running" { "running" } else { "stopped" };
                found.insert((*name).to_owned(), unit(name, state, bad.unwrap_or(active)));
            }
            ("files", [name, status, ..]) if name.ends_with(".service") => match found.get_mut(*name) {
                None => drop(found.insert((*name).to_owned(), unit(name, "unknown", status))),
                Some(Value::Object(known)) => {
                    if !known.get("status").and_then(Value::as_str).is_some_and(|status| BAD.contains(&status)) {
                        known.insert("status".to_owned(), Value::from(*status));
                    }
                }
                Some(_) => {}
            },
            ("missing", [name]) => missing.push_back((*name).to_owned()),
            ("states", [state]) => {
                let state = state.trim_start_matches("ActiveState=");
                let unit = missing.pop_front().and_then(|name| found.get_mut(&name));
                if let Some(Value::Object(known)) = unit {
                    known.insert("state".to_owned(), Value::from(state));
                }
            }
            _ => {}
        }
    }
    found
}

fn unit(name: &str, state: &str, status: &str) -> Value {
    json!({"name": name, "state": state, "status": status, "source": "systemd"})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn services_of_other_managers_are_read() {
        let text =
            "@runlevels\n sshd | default\n acpid |\n@openrc\n sshd started 1 day\n acpid stopped\n * x\n odd x\n";
        let expected = json!({
            "sshd": {"name": "sshd", "runlevels": ["default"], "state": "started", "source": "openrc"},
            "acpid": {"name": "acpid", "runlevels": null, "state": "stopped", "source": "openrc"},
        });
        assert_eq!(Value::Object(services(text)), expected);
        let text = "@chkconfig\n0 network 0:off 1:off 2:on 3:on\n3 netconsole 0:off 3:off\n";
        let expected = json!({
            "network": {"name": "network", "state": "running", "status": "enabled", "source": "sysv"},
            "netconsole": {"name": "netconsole", "state": "stopped", "status": "disabled", "source": "sysv"},
        });
        assert_eq!(Value::Object(services(text)), expected);
    }
}
