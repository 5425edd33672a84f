//! Keeps a handler from restarting a member twice. If a run ends while the handler is running, its journal does not say whether the restart has
//! happened, so the next run asks the host.

use std::time::{Duration, Instant};

use serde_json::{Map, Value, json};

use crate::engine::live::gate::PAUSE;
use crate::engine::run::scope::HostScope;
use crate::events::{Kind, Restart};
use crate::modules::arguments::FREE_FORM;
use crate::modules::{Call, Failure, Outcome};
use crate::remote::Probe;

use super::PreparedTask;
use super::permission::CallFleet;

/// How long to wait for a restart that the earlier run has left running: systemd's default limit for a stop, and for a start.
const UNDER_WAY: Duration = Duration::from_secs(90);

/// What a call restarts, if that is all it does.
#[derive(Debug, PartialEq, Eq)]
enum Restarted {
    Unit(String),
    Host,
}

impl PreparedTask<'_> {
    /// Returns the outcome of a handler whose restart an earlier run has made. Otherwise it records how the next run can tell.
    pub(super) async fn restarted_before(
        &self,
        scope: &HostScope<'_>,
        call: &Call<'_>,
        fleet: &CallFleet<'_>,
    ) -> Result<Option<Outcome>, Failure> {
        let (Some(handler), Some(restarted)) = (&self.handler, restarted(self.row.name, &call.args)) else {
            return Ok(None);
        };
        if self.engine.run.options.command == "exec" || !fleet.has_members().await.unwrap_or(false) {
            return Ok(None);
        }
        let unit = match restarted {
            Restarted::Unit(unit) => Some(unit),
            Restarted::Host => None,
        };
        let on = fleet.host().to_owned();
        let inheritance = self.inherited.get(scope.host);
        let mut earlier = inheritance.iter().flat_map(|inheritance| &inheritance.restarts);
        if let Some((earlier, inheritance)) = earlier.find(|one| one.on == on && one.unit == unit).zip(inheritance)
            && self.has_happened(earlier, &call.probe).await
            && fleet.are_members_back(UNDER_WAY).await
        {
            let what = unit.as_deref().unwrap_or("the host");
            let msg = format!("{what} has been restarted since run {} notified this handler", inheritance.run);
            self.engine.warn_once(format!("{on} is not restarted again, and counts as changed: {msg}"));
            return Ok(Some(self.outcome_without_restart(unit, msg)));
        }
        // The module reports a host that does not answer.
        if let Some(before) = life(&call.probe, unit.as_deref()).await.filter(|_| call.change.is_some()) {
            let restart = Restart { handler: handler.clone(), on, unit, before };
            self.engine.say(Kind::RestartAhead { host: scope.host.to_owned(), restart })?;
        }
        Ok(None)
    }

    /// Whether the host or unit has started since the restart was recorded, with the unit files as they are now.
    async fn has_happened(&self, restart: &Restart, probe: &Probe) -> bool {
        let Some(name) = &restart.unit else {
            return probe.boot_id().await.is_ok_and(|now| now != restart.before);
        };
        let started = Instant::now();
        loop {
            let Ok(unit) = probe.unit(name).await else { return false };
            let is_under_way = matches!(unit.active_state(), "deactivating" | "activating");
            if !is_under_way || started.elapsed() > UNDER_WAY || self.engine.stop_if_asked().is_err() {
                let is_new = !["", restart.before.as_str()].contains(&unit.get("InvocationID"));
                return is_new && unit.active_state() == "active" && unit.get("NeedDaemonReload") == "no";
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Returns what the module would have. It counts as a change, so that the handlers which this one notifies run.
    fn outcome_without_restart(&self, unit: Option<String>, msg: String) -> Outcome {
        let result = match self.row.name {
            "systemd" => json!({"name": unit, "state": "started", "msg": msg}),
            "reboot" => json!({"rebooted": true, "elapsed": 0, "msg": msg}),
            _ => json!({"rc": 0, "stdout": "", "stderr": "", "msg": msg}),
        };
        Outcome { changed: true, result: result.as_object().cloned().unwrap_or_default(), ..Outcome::default() }
    }
}

/// Returns what names the current life of a unit, or else of the host.
async fn life(probe: &Probe, unit: Option<&str>) -> Option<String> {
    match unit {
        Some(unit) => Some(probe.unit(unit).await.ok()?.get("InvocationID").to_owned()),
        None => probe.boot_id().await.ok(),
    }
}

fn restarted(module: &str, args: &Map<String, Value>) -> Option<Restarted> {
    let text = |name: &str| args.get(name).and_then(Value::as_str);
    match module {
        "systemd" if text("state") == Some("restarted") => Some(Restarted::Unit(text("name")?.to_owned())),
        "reboot" => Some(Restarted::Host),
        "command" | "shell" => restarted_by(text(FREE_FORM).or_else(|| text("cmd"))?),
        _ => None,
    }
}

/// Returns the unit that a command line restarts. A line that does anything else has to run again as a whole.
fn restarted_by(line: &str) -> Option<Restarted> {
    let words = shlex::split(&line.trim().replace([';', '\n'], " && "))?;
    let words: Vec<&str> = words.iter().map(String::as_str).filter(|word| *word != "sudo").collect();
    let words = words.strip_prefix(&["systemctl", "daemon-reload", "&&"]).unwrap_or(&words);
    match (words.first()?.rsplit('/').next()?, words.get(1..)?) {
        ("systemctl", ["restart", unit]) | ("service", [unit, "restart"]) => Some(Restarted::Unit((*unit).to_owned())),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_line_that_does_nothing_else_counts_as_a_restart() {
        for line in [
            "systemctl restart etcd",
            "sudo /bin/systemctl restart 'etcd'\n",
            "systemctl daemon-reload && systemctl restart etcd",
            "systemctl daemon-reload; systemctl restart etcd",
            "service etcd restart",
        ] {
            assert_eq!(restarted_by(line), Some(Restarted::Unit("etcd".to_owned())), "{line}");
        }
        for line in
            ["systemctl restart etcd nginx", "systemctl restart etcd; migrate", "a && systemctl restart etcd", ""]
        {
            assert_eq!(restarted_by(line), None, "{line}");
        }
    }
}
