//! `service` on a host on which systemd does not run, such as a container: the init scripts of SysV and OpenRC do the work.

use std::time::Duration;

use serde_json::Value;

use crate::commands::wait_for::doze;
use crate::commands::words;
use crate::events::Fault;
use crate::remote::RunOptions;
use crate::{Call, Failure, Script, Stops};

/// Runs the init script `$1` with the other arguments. The exit code is 66 if there is no such script.
const SERVICE: &str = r#"
name=$1; shift
[ -x "/etc/init.d/$name" ] || exit 66
if command -v service >/dev/null; then exec service "$name" "$@"; fi
exec "/etc/init.d/$name" "$@"
"#;
const NO_SCRIPT: i32 = 66;
/// Prints the command line of each process.
const PROCESSES: &str = r#"for file in /proc/[0-9]*/cmdline; do tr '\0' ' ' 2>/dev/null < "$file"; echo; done"#;
/// Succeeds if the service `$1` starts at boot. `$2` is the runlevel of OpenRC.
const IS_ENABLED: &str = r#"
for link in /etc/rc[2-5S].d/S[0-9][0-9]"$1" "/etc/runlevels/$2/$1"; do [ ! -L "$link" ] || exit 0; done
exit 1
"#;
/// Makes the service `$1` start at boot if `$3` is not empty, and not start otherwise.
const ENABLE: &str = r#"
if command -v rc-update >/dev/null; then
    if [ -n "$3" ]; then rc-update add "$1" "$2"; else rc-update delete "$1" "$2"; fi
elif command -v update-rc.d >/dev/null; then
    if [ -n "$3" ]; then update-rc.d "$1" defaults && update-rc.d "$1" enable; else update-rc.d "$1" disable; fi
elif command -v chkconfig >/dev/null; then
    if [ -n "$3" ]; then chkconfig --add "$1" && chkconfig "$1" on; else chkconfig "$1" off; fi
else
    echo "the host has none of rc-update, update-rc.d and chkconfig" >&2; exit 1
fi
"#;

/// The longest that an init script may take.
const LONGEST: Duration = Duration::from_secs(3600);

/// Whether init scripts do the work of a task, after systemd could not be asked: the task is `service`, and systemd does not run.
pub(super) async fn takes_over(call: &Call<'_>, failure: &Failure) -> Result<bool, Failure> {
    let is_service = call.module.rsplit('.').next() == Some("service") && !call.args.contains_key("masked");
    if !is_service || failure.fault != Fault::Failed {
        return Ok(false);
    }
    // sd_booted(3)
    Ok(call.probe.run(&["test", "-d", "/run/systemd/system"]).await?.rc == 1)
}

/// Brings the service into the state that the task asks for; returns whether anything was (in a check run: would be) changed.
pub(super) async fn settle(call: &Call<'_>, name: &str) -> Result<bool, Failure> {
    let name = name.strip_suffix(".service").unwrap_or(name);
    if name.contains('/') || name.starts_with('-') {
        return Err(Failure::new(Fault::Failed, format!("{name:?} is not a valid name for a service")));
    }
    let is_running = is_running(call, name).await?;
    let mut changed = false;
    if let Some(enabled) = call.args.get("enabled").and_then(Value::as_bool) {
        changed = settle_boot(call, name, enabled).await?;
    }
    let verbs: &[&str] = match (call.text("state"), is_running) {
        (Some("started" | "restarted" | "reloaded"), false) => &["start"],
        (Some("stopped"), true) => &["stop"],
        (Some("restarted"), true) if call.args.contains_key("sleep") => &["stop", "start"],
        (Some("restarted"), true) => &["restart"],
        (Some("reloaded"), true) => &["reload"],
        _ => return Ok(changed),
    };
    let text: String = verbs.iter().map(|verb| format!("service '{name}' {verb}\n")).collect();
    call.fleet.may_run(&Stops::Unknown, Script { text: &text, folder: None }).await?;
    for (at, verb) in verbs.iter().enumerate().filter(|_| call.change.is_some()) {
        if at > 0 {
            // A request to stop the run shortens the pause, but the service is started again.
            let _ = doze(call, Duration::from_secs(call.args.get("sleep").and_then(Value::as_u64).unwrap_or_default()))
                .await;
        }
        order(call, name, verb).await?;
    }
    Ok(true)
}

async fn is_running(call: &Call<'_>, name: &str) -> Result<bool, Failure> {
    let ran = call.probe.script(&format!("service {name} status"), SERVICE, &[name, "status"], None).await?;
    if ran.rc == NO_SCRIPT {
        let failure = Failure::on(
            Fault::Failed,
            call.host,
            format!("systemd does not run, and /etc/init.d has no script {name}"),
        );
        return Err(failure.registered_as(format!("Could not find the requested service {name}: ")));
    }
    let Some(pattern) = call.text("pattern") else { return Ok(ran.success()) };
    let ran = call.probe.script("list processes", PROCESSES, &[], None).await?;
    Ok(String::from_utf8_lossy(&ran.stdout).contains(pattern))
}

async fn settle_boot(call: &Call<'_>, name: &str, enabled: bool) -> Result<bool, Failure> {
    let runlevel = call.text("runlevel").unwrap_or("default");
    if call.probe.script(&format!("look for the links of {name}"), IS_ENABLED, &[name, runlevel], None).await?.success()
        == enabled
    {
        return Ok(false);
    }
    let Some(change) = &call.change else { return Ok(true) };
    let act = format!("{} {name}", if enabled { "enable" } else { "disable" });
    let ran = change.script(&act, ENABLE, &[name, runlevel, if enabled { "yes" } else { "" }], None).await?;
    if ran.success() { Ok(true) } else { Err(Failure::on(Fault::Failed, call.host, format!("{act}: {}", ran.words()))) }
}

async fn order(call: &Call<'_>, name: &str, verb: &str) -> Result<(), Failure> {
    let Some(change) = &call.change else { return Ok(()) };
    let more = words::split(call.text("arguments").unwrap_or_default());
    let more = more.ok_or_else(|| Failure::new(Fault::Failed, "service: unclosed quote in `arguments`"))?;
    let act = format!("service {name} {verb}");
    let args: Vec<&str> = [name, verb].into_iter().chain(more.iter().map(String::as_str)).collect();
    // The daemon stays behind, and may keep the script's output open.
    let options = RunOptions { deadline: Some(LONGEST), alone: true, ..RunOptions::default() };
    let ran = change.script_with(&act, SERVICE, &args, options).await?;
    if ran.success() { Ok(()) } else { Err(Failure::on(Fault::Failed, call.host, format!("{act}: {}", ran.words()))) }
}
