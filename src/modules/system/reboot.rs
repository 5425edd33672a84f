//! `reboot`: reboots a host and waits until it is usable again.
//!
//! Differs from Ansible: a reboot is detected by the boot ID alone, so `boot_time_command` is accepted but not needed; the machine that quorate runs
//! on reboots a minute later, when the run may be over.

use std::time::{Duration, Instant};

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Row, Shape};
use crate::events::{Cause, Fault, Kind};
use crate::remote::{Probe, RunOptions};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, Stops};

/// The table row of `reboot`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("reboot_timeout", Shape::Int, "seconds until the host must answer again").default("600"),
        Argument::new("connect_timeout", Shape::Int, "seconds per connection attempt"),
        Argument::new("pre_reboot_delay", Shape::Int, "seconds before the reboot, rounded down to minutes")
            .default("0"),
        Argument::new("post_reboot_delay", Shape::Int, "seconds to wait after the host is back").default("0"),
        Argument::new("msg", Shape::Text, "the message to logged-in users").default("Reboot initiated by quorate"),
        Argument::new("test_command", Shape::Text, "the command that must succeed before the host counts as back")
            .default("whoami"),
        Argument::new("search_paths", Shape::List, "folders to search for `shutdown`")
            .default("/sbin,/bin,/usr/sbin,/usr/bin,/usr/local/sbin"),
        Argument::new("reboot_command", Shape::Text, "the command that reboots the host, instead of `shutdown`"),
        Argument::new("boot_time_command", Shape::Text, "accepted for compatibility with Ansible, but ignored"),
    ],
    returns: &[("rebooted", "whether the host was rebooted"), ("elapsed", "seconds until it was back")],
    module: Some(&Reboot),
    ..Row::new("reboot", "reboots a host and waits for it; a cluster member's host needs the guard's permission")
};

/// The pause between two connection attempts: sshd penalises refused connections (PerSourcePenalties, OpenSSH 9.8).
const PAUSE: Duration = Duration::from_secs(3);

/// Orders the reboot: `$1` is the delay in minutes, `$2` the message, then the folders follow.
const SHUT_DOWN: &str = r#"
minutes=$1 message=$2
shift 2
for folder; do
    [ ! -x "$folder/shutdown" ] || exec "$folder/shutdown" -r "+$minutes" "$message"
done
echo "there is no shutdown in: $*" >&2
exit 127
"#;

struct Reboot;

impl Module for Reboot {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { reboot(&call).await })
    }
}

fn seconds(call: &Call<'_>, name: &str) -> Option<Duration> {
    call.args.get(name).and_then(Value::as_u64).map(Duration::from_secs)
}

async fn reboot(call: &Call<'_>) -> Result<Outcome, Failure> {
    let started = Instant::now();
    let before = call.probe.boot_id().await?;
    call.fleet.may_stop(&Stops::Host).await?;
    let Some(change) = &call.change else { return Ok(outcome(None)) };
    // If this machine reboots itself, quorate can't wait for the end.
    let is_own = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").is_ok_and(|own| own.trim() == before);
    let delay = seconds(call, "pre_reboot_delay").unwrap_or_default().as_secs() / 60;
    let delay = if is_own { delay.max(1) } else { delay };
    let host = call.host.to_owned();
    let act = "reboot".to_owned();
    (call.say)(Kind::ActBegins { host, act })?;
    let ordered = match call.text("reboot_command") {
        Some(line) => change.shell(line, None, RunOptions::default()).await,
        None => {
            let minutes = delay.to_string();
            let folders = folders(call);
            let mut args = vec![minutes.as_str(), call.text("msg").unwrap_or_default()];
            args.extend(folders.iter().map(String::as_str));
            change.script("order the reboot", SHUT_DOWN, &args, None).await
        }
    };
    match ordered {
        Ok(ran) if !ran.success() => {
            let what = format!("the reboot was refused: {}", ran.words());
            return Err(Failure::on(Fault::Failed, call.host, what));
        }
        // The connection may be lost before the answer arrives: the boot ID shows whether the reboot was ordered.
        Ok(_) | Err(_) => {}
    }
    if is_own {
        let text = format!("{} is the machine that quorate runs on; it will reboot in {delay} min", call.host);
        (call.say)(Kind::Warning { text })?;
        return Ok(outcome(Some(started.elapsed())));
    }
    let limit = seconds(call, "reboot_timeout").unwrap_or(Duration::from_secs(600)) + Duration::from_secs(delay * 60);
    back(call, &before, started, limit).await?;
    tokio::time::sleep(seconds(call, "post_reboot_delay").unwrap_or_default()).await;
    Ok(outcome(Some(started.elapsed())))
}

fn folders(call: &Call<'_>) -> Vec<String> {
    let listed = call.args.get("search_paths").and_then(Value::as_array);
    listed.into_iter().flatten().filter_map(|folder| folder.as_str().map(str::to_owned)).collect()
}

/// Waits until the host has a new boot ID and the test command succeeds.
async fn back(call: &Call<'_>, before: &str, started: Instant, limit: Duration) -> Result<(), Failure> {
    let probe = call.probe.clone().once();
    let patience = seconds(call, "connect_timeout").unwrap_or(Duration::from_secs(30));
    let mut not_back = NotBack::StillUp;
    while started.elapsed() < limit {
        if (call.stopping)() && matches!(not_back, NotBack::StillUp) {
            return Err(Failure::on(
                Fault::Stopped,
                call.host,
                "stopped waiting for the reboot; it was requested and may still happen",
            ));
        }
        not_back = match tokio::time::timeout(patience, answers(call, &probe, before)).await {
            Ok(Ok(None)) => return Ok(()),
            Ok(Ok(Some(not_back))) => not_back,
            Ok(Err(failure)) => NotBack::Unusable(*failure.cause),
            Err(_) => NotBack::Unusable(Cause::new(format!("no answer within {} s", patience.as_secs()))),
        };
        tokio::time::sleep(PAUSE).await;
    }
    let why = match not_back {
        NotBack::StillUp => Cause::new("it does not go down"),
        NotBack::Unusable(cause) => cause,
    };
    let introduction = format!("not back {} s after the reboot order: ", started.elapsed().as_secs());
    Err(Failure::of(Fault::Unreachable, why.quoted_on(call.host, &introduction)))
}

/// Why a host does not count as back yet.
enum NotBack {
    /// The host still has its old boot ID.
    StillUp,
    /// The host does not answer, or the test command fails.
    Unusable(Cause),
}

/// Returns the reason why the host does not count as back yet, if there is one.
async fn answers(call: &Call<'_>, probe: &Probe, before: &str) -> Result<Option<NotBack>, Failure> {
    if probe.boot_id().await? == before {
        return Ok(Some(NotBack::StillUp));
    }
    let ran = probe.run(&["/bin/sh", "-c", call.text("test_command").unwrap_or("whoami")]).await?;
    Ok((!ran.success()).then(|| NotBack::Unusable(Cause::new(format!("the test command failed: {}", ran.words())))))
}

fn outcome(took: Option<Duration>) -> Outcome {
    let mut result = Map::new();
    result.insert("rebooted".to_owned(), Value::from(took.is_some()));
    result.insert("elapsed".to_owned(), Value::from(took.unwrap_or_default().as_secs()));
    Outcome { changed: true, result, ..Outcome::default() }
}
