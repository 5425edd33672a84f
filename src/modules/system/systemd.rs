//! `systemd` (`service`): starts, stops, enables and masks a unit on a host.
//!
//! Differs from Ansible: only system units (`scope: system`) and only systemd, for `service` too; no `daemon_reexec` and no `force`; a `static` or
//! generated unit counts as enabled for `enabled: yes` and as disabled for `enabled: no`, since there is nothing to do; a check run accepts a missing
//! unit if the same task reloads systemd, because the previous task may only have predicted the unit's file. A start or stop may take as long as the
//! unit's own timeouts allow.

use std::time::Duration;

use serde_json::{Map, Value};

use crate::events::{Fault, Kind};
use crate::remote::{Change, RemotePath, UnitAction, UnitState};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::{Call, Failure, Module, Outcome, Script, Stops};

/// The margin added to the unit's own timeouts, for the response time of systemd on a loaded host.
const MARGIN: Duration = Duration::from_secs(30);
/// The timeout for units that set none; LONGEST is the limit for all units.
const SHORTEST: Duration = Duration::from_secs(120);
const LONGEST: Duration = Duration::from_secs(3600);

/// The table row of `systemd`.
pub const ROW: Row = Row {
    aliases: &["service", "systemd_service"],
    arguments: &[
        Argument::new("name", Shape::Text, "the unit; `.service` may be left out").aliases(&["service", "unit"]),
        Argument::new("state", Shape::Text, "the wanted state, or the action").choices(&[
            "started",
            "stopped",
            "restarted",
            "reloaded",
        ]),
        Argument::new("enabled", Shape::Bool, "whether the unit starts at boot"),
        Argument::new("masked", Shape::Bool, "whether the unit is masked, so that it can't be started"),
        Argument::new("daemon_reload", Shape::Bool, "reload systemd's configuration first")
            .aliases(&["daemon-reload"])
            .default("no"),
        Argument::new("no_block", Shape::Bool, "do not wait for the start, stop, restart or reload to finish")
            .default("no"),
        Argument::new("scope", Shape::Text, "only system units are supported").choices(&["system"]).default("system"),
    ],
    returns: &[
        ("name", "the unit"),
        ("state", "the requested state"),
        ("enabled", "the requested setting"),
        ("status", "the unit's properties before the task, from `systemctl show`"),
    ],
    begins_anew: Retry::Unless("state", &["restarted", "reloaded"]),
    module: Some(&Systemd),
    ..Row::new("systemd", "starts, stops, enables and masks systemd units")
};

/// The unit's state that a task asks for.
#[derive(Clone, Copy, Debug, Default)]
struct DesiredUnit<'a> {
    state: Option<&'a str>,
    enabled: Option<bool>,
    masked: Option<bool>,
}

struct Systemd;

impl Module for Systemd {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let flag = |name: &str| call.args.get(name).and_then(Value::as_bool);
            let desired = DesiredUnit { state: call.text("state"), enabled: flag("enabled"), masked: flag("masked") };
            let idle = desired.state.is_none() && desired.enabled.is_none() && desired.masked.is_none();
            let reload = call.flag("daemon_reload");
            let name = call.text("name");
            if name.is_none() && (!idle || !reload) {
                let msg = "systemd: `name` is missing; only `daemon_reload` works without it";
                return Err(Failure::new(Fault::Failed, msg));
            }
            if let Some(change) = call.change.as_ref().filter(|_| reload) {
                change.unit("", UnitAction::DaemonReload, false).await?;
            }
            let Some(name) = name else {
                return Ok(Outcome { result: said(&desired, None), ..Outcome::default() });
            };
            one(&call, name, &desired, idle).await
        })
    }
}

async fn one(call: &Call<'_>, name: &str, desired: &DesiredUnit<'_>, idle: bool) -> Result<Outcome, Failure> {
    let unit = call.probe.unit(name).await?;
    let mut result = said(desired, Some(&unit));
    result.insert("name".to_owned(), Value::from(name));
    if !unit.exists() && !idle {
        if call.change.is_none() && call.flag("daemon_reload") {
            let text = format!("{}: {name} is not known to systemd yet; this check run treats it as new", call.host);
            (call.say)(Kind::Warning { text })?;
            return Ok(Outcome { changed: true, result, ..Outcome::default() });
        }
        let what = format!("could not find the requested service {name}");
        return Err(Failure::on(Fault::Failed, call.host, what).with(result));
    }
    let steps = steps(&unit, desired, call.attempt > 1);
    if let Some(step) = steps.iter().find(|step| is_job(**step)) {
        let id = unit.get("Id");
        let program = unit.binary();
        let id = if id.is_empty() { name } else { id };
        let stops = match step {
            UnitAction::Stop | UnitAction::Restart => Stops::Unit(id, program.as_ref().map(RemotePath::name)),
            // A unit may conflict with a member, or run a script.
            _ => Stops::Unknown,
        };
        let text = format!("systemctl {} '{id}'", step.verb());
        call.fleet.may_run(&stops, Script { text: &text, folder: None }).await?;
    }
    if let Some(change) = &call.change {
        let change = patient(change, &unit);
        for step in &steps {
            let done = change.unit(name, *step, is_job(*step) && call.flag("no_block")).await;
            done.map_err(|error| Failure::from(error).with(result.clone()))?;
        }
    }
    Ok(Outcome { changed: !steps.is_empty(), result, ..Outcome::default() })
}

/// Whether systemd queues a job for the step.
fn is_job(step: UnitAction) -> bool {
    matches!(step, UnitAction::Start | UnitAction::Stop | UnitAction::Restart | UnitAction::Reload)
}

/// Returns the same write access, with a time limit that covers the unit's own timeouts.
fn patient(change: &Change, unit: &UnitState) -> Change {
    let own = |timeout: Option<Duration>| timeout.unwrap_or(LONGEST);
    let needed = own(unit.timeout_start()).saturating_add(own(unit.timeout_stop())).saturating_add(MARGIN);
    let known = !unit.get("TimeoutStartUSec").is_empty() && !unit.get("TimeoutStopUSec").is_empty();
    let deadline = if known { needed.clamp(SHORTEST, LONGEST) } else { SHORTEST };
    change.with_host(change.probe().host().clone().with_deadline(deadline))
}

/// Returns the necessary steps in order; none if the unit is as requested. If an earlier attempt has `begun` this, the unit may be starting because
/// of it: the start is then repeated, which systemd merges into the same job, so that quorate sees how it ends.
fn steps(unit: &UnitState, desired: &DesiredUnit<'_>, begun: bool) -> Vec<UnitAction> {
    let mut steps = Vec::new();
    let masked = unit.load_state() == "masked" || unit.unit_file_state().starts_with("masked");
    match desired.masked {
        Some(true) if !masked => steps.push(UnitAction::Mask),
        Some(false) if masked => steps.push(UnitAction::Unmask),
        _ => {}
    }
    match desired.enabled {
        Some(wanted) if wanted != is_enabled(unit).unwrap_or(wanted) => {
            steps.push(if wanted { UnitAction::Enable } else { UnitAction::Disable });
        }
        _ => {}
    }
    let running = matches!(unit.active_state(), "active" | "activating" | "reloading" | "refreshing");
    match desired.state {
        Some("started") if !running || (begun && unit.active_state() == "activating") => steps.push(UnitAction::Start),
        Some("stopped") if running || unit.active_state() == "deactivating" => steps.push(UnitAction::Stop),
        Some("restarted") => steps.push(UnitAction::Restart),
        // As in Ansible: a unit that is not running can't be reloaded, so it is started.
        Some("reloaded") => steps.push(if running { UnitAction::Reload } else { UnitAction::Start }),
        _ => {}
    }
    steps
}

/// Whether the unit starts at boot; nothing if that can't be changed (systemctl(1), table of `is-enabled`).
fn is_enabled(unit: &UnitState) -> Option<bool> {
    match unit.unit_file_state() {
        "enabled" | "enabled-runtime" => Some(true),
        "static" | "generated" | "transient" => None,
        _ => Some(false),
    }
}

fn said(desired: &DesiredUnit<'_>, unit: Option<&UnitState>) -> Map<String, Value> {
    let mut result = Map::new();
    if let Some(state) = desired.state {
        result.insert("state".to_owned(), Value::from(state));
    }
    if let Some(enabled) = desired.enabled {
        result.insert("enabled".to_owned(), Value::from(enabled));
    }
    let properties = unit.into_iter().flat_map(|unit| &unit.properties);
    let status = properties.map(|(name, value)| (name.clone(), Value::from(value.as_str()))).collect();
    result.insert("status".to_owned(), Value::Object(status));
    result
}

#[cfg(test)]
mod tests;
