//! `systemd` (`service`): starts, stops, enables and masks a unit on a host.
//!
//! Differs from Ansible: a `static` unit, or one that is generated from anything but an init script, counts as enabled for `enabled: yes` and as disabled
//! for `enabled: no`, since there is nothing to do; a check run accepts a missing unit if the same task reloads systemd, because the previous task may only
//! have predicted the unit's file. A start or stop may take as long as the unit's own timeouts allow.

mod init_script;
mod manager;

use std::time::Duration;

use serde_json::{Map, Value};

use crate::events::{Fault, Kind};
use crate::remote::{Change, RemotePath, UnitAction, UnitState};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::writing::results::warn_once;
use crate::{Call, Failure, Module, Outcome, Script, Stops};
use manager::Manager;

/// The margin added to the unit's own timeouts, for the response time of systemd on a loaded host.
const MARGIN: Duration = Duration::from_secs(30);
/// The timeout for units that set none; LONGEST is the limit for all units.
const SHORTEST: Duration = Duration::from_secs(120);
const LONGEST: Duration = Duration::from_secs(3600);

/// The arguments of `service` that mean nothing to systemd.
const FOR_INIT_SCRIPTS: [&str; 4] = ["arguments", "pattern", "runlevel", "sleep"];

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
        Argument::new("daemon_reexec", Shape::Bool, "restart systemd itself first; units keep running")
            .aliases(&["daemon-reexec"])
            .default("no"),
        Argument::new("force", Shape::Bool, "replace links that are in the way of `enabled` or `masked`").default("no"),
        Argument::new("no_block", Shape::Bool, "do not wait for the start, stop, restart or reload to finish")
            .default("no"),
        Argument::new("scope", Shape::Text, "whose units: the system's, the user's, or those of all users")
            .choices(&["system", "user", "global"])
            .default("system"),
        Argument::new("use", Shape::Text, "has no effect: systemd is used where it runs, and init scripts elsewhere"),
        Argument::new("arguments", Shape::Text, "without systemd: more arguments for the init script")
            .aliases(&["args"]),
        Argument::new("pattern", Shape::Text, "without systemd: a part of the command line of the running service"),
        Argument::new("runlevel", Shape::Text, "without systemd: the runlevel of OpenRC"),
        Argument::new("sleep", Shape::Int, "without systemd: the seconds between the stop and the start of a restart"),
    ],
    returns: &[
        ("name", "the unit"),
        ("state", "`started` or `stopped`"),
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
            let manager = Manager::of(&call);
            let name = call.text("name");
            if name.is_none() && !(desired.is_idle() && (call.flag("daemon_reload") || call.flag("daemon_reexec"))) {
                let msg = "systemd: `name` is missing; only `daemon_reload` and `daemon_reexec` work without it";
                return Err(Failure::new(Fault::Failed, msg));
            }
            manager.refresh().await?;
            let Some(name) = name else {
                return Ok(Outcome { result: said(&desired, None), ..Outcome::default() });
            };
            match manager.unit(name).await {
                Ok(unit) => one(&call, name, &unit, &desired).await,
                Err(failure) if init_script::takes_over(&call, &failure).await? => {
                    let mut result = said(&desired, None);
                    result.insert("name".to_owned(), Value::from(name));
                    Ok(Outcome { changed: init_script::settle(&call, name).await?, result, ..Outcome::default() })
                }
                Err(failure) => Err(failure),
            }
        })
    }
}

impl DesiredUnit<'_> {
    /// Whether the task asks nothing of the unit.
    fn is_idle(&self) -> bool {
        self.state.is_none() && self.enabled.is_none() && self.masked.is_none()
    }
}

async fn one(call: &Call<'_>, name: &str, unit: &UnitState, desired: &DesiredUnit<'_>) -> Result<Outcome, Failure> {
    for argument in FOR_INIT_SCRIPTS.into_iter().filter(|argument| call.args.contains_key(*argument)) {
        warn_once(call, argument, &format!("`{argument}` is ignored on hosts with systemd"))?;
    }
    let manager = Manager::of(call);
    let mut result = said(desired, Some(unit));
    result.insert("name".to_owned(), Value::from(name));
    // A unit can be masked before it is installed.
    if !unit.exists() && (desired.state.is_some() || desired.enabled.is_some()) {
        if call.change.is_none() && call.flag("daemon_reload") {
            let text = format!("{}: {name} is not known to systemd yet; this check run treats it as new", call.host);
            (call.say)(Kind::Warning { text })?;
            return Ok(Outcome { changed: true, result, ..Outcome::default() });
        }
        let failure = Failure::on(Fault::Failed, call.host, format!("could not find the requested service {name}"));
        return Err(failure.with(result).registered_as(format!("Could not find the requested service {name}: host")));
    }
    let unit = &manager.with_boot_setting(name, unit, desired.enabled.is_some()).await?;
    let steps = steps(unit, desired, call.attempt > 1);
    if let Some(step) = steps.iter().find(|step| is_job(**step)) {
        let id = unit.get("Id");
        let program = unit.binary();
        let id = if id.is_empty() { name } else { id };
        let stops = match step {
            UnitAction::Stop | UnitAction::Restart if manager.is_of_system() => {
                Stops::Unit(id, program.as_ref().map(RemotePath::name))
            }
            // A unit may conflict with a member, or run a script.
            _ => Stops::Unknown,
        };
        let scope = if manager.is_of_system() { "" } else { "--user " };
        let text = format!("systemctl {scope}{} '{id}'", step.verb());
        call.fleet.may_run(&stops, Script { text: &text, folder: None }).await?;
    }
    if let Some(change) = &call.change {
        let change = patient(change, unit);
        for step in &steps {
            let done = manager.order(&change, name, *step, is_job(*step) && call.flag("no_block")).await;
            done.map_err(|failure| failure.with(result.clone()))?;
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

/// Whether the unit starts at the next boot, which `enabled-runtime` does not survive; nothing if that can't be changed (systemctl(1), table of `is-enabled`).
fn is_enabled(unit: &UnitState) -> Option<bool> {
    match unit.unit_file_state() {
        "enabled" => Some(true),
        "static" | "generated" | "transient" => None,
        _ => Some(false),
    }
}

fn said(desired: &DesiredUnit<'_>, unit: Option<&UnitState>) -> Map<String, Value> {
    let mut result = Map::new();
    if let Some(state) = desired.state {
        result.insert("state".to_owned(), Value::from(if state == "stopped" { state } else { "started" }));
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
