//! Updates the package lists of a host.

use std::time::Duration;

use serde_json::Value;

use crate::events::{Cause, Fault, Kind};
use crate::packages::installer::text;
use crate::remote::{Ran, RunOptions};
use crate::{Call, Failure};

use super::packages::Packages;

/// How long one update may take: a slow mirror, and many lists.
const LONGEST: Duration = Duration::from_secs(3600);

/// Why the lists are updated although the task does not ask for it.
const MISSING: &str = "updating the package lists, because /var/lib/apt/lists is missing";

/// Whether the task asks for an update.
pub(super) fn is_wanted(call: &Call<'_>) -> bool {
    call.flag("update_cache") || number(call, "cache_valid_time") > 0
}

fn number(call: &Call<'_>, name: &str) -> i64 {
    call.args.get(name).and_then(Value::as_i64).unwrap_or(0)
}

/// Updates the lists if the task asks for it and they are too old, or if they are missing. Returns nothing if they were left alone, else whether the
/// task has asked for the update.
pub(super) async fn update(call: &Call<'_>, host: &Packages) -> Result<Option<bool>, Failure> {
    // Both times are whole seconds, so lists without a time to live are always due, even within the second of the last update.
    let valid = number(call, "cache_valid_time");
    let due = is_wanted(call) && (valid <= 0 || host.updated.saturating_add(valid) < host.now);
    if !due && host.lists {
        return Ok(None);
    }
    if call.change.is_some() {
        if !due {
            // The task has not asked for this, and it may take long.
            let (host, act, text) = (call.host.to_owned(), "apt".to_owned(), MISSING.to_owned());
            (call.say)(Kind::Progress { host, act, text, done: None, total: None })?;
        }
        let refreshed = refresh(call).await;
        refreshed.map_err(|failure| if due { failure } else { failure.amended(with_reason) })?;
        return Ok(Some(due));
    }
    Ok(due.then_some(true))
}

fn with_reason(cause: &mut Cause) {
    cause.notes.push(format!("quorate was {MISSING}"));
}

/// Updates the lists, as often as the task allows.
pub(crate) async fn refresh(call: &Call<'_>) -> Result<(), Failure> {
    let tries = number(call, "update_cache_retries").max(1);
    let longest = u64::try_from(number(call, "update_cache_retry_max_delay")).unwrap_or(0);
    let patience = call.args.get("lock_timeout").and_then(Value::as_u64).unwrap_or(60);
    let patience = Duration::from_secs(patience);
    let began = std::time::Instant::now();
    let mut tried = 0;
    let mut delay = 1;
    loop {
        let ran = once(call).await?;
        if ran.success() {
            return Ok(());
        }
        // Another apt may hold the lock for a moment. That is not a failed try.
        let is_locked = text(&ran.stderr).contains("Could not get lock");
        if is_locked && began.elapsed() < patience {
            tokio::time::sleep(Duration::from_secs(1)).await;
            continue;
        }
        tried += 1;
        if tried >= tries || is_locked || (call.stopping)() {
            let what = format!("Failed to update apt cache after {tried} retries: {}", ran.words());
            return Err(Failure::on(Fault::Failed, call.host, what));
        }
        let pause = delay.min(longest);
        let why = ran.words();
        let text = format!("{}: the package lists could not be updated; retrying in {pause} s: {why}", call.host);
        (call.say)(Kind::Warning { text })?;
        tokio::time::sleep(Duration::from_secs(pause)).await;
        delay = delay.saturating_mul(2);
    }
}

/// Runs `apt-get update`, which fails if any list could not be fetched.
async fn once(call: &Call<'_>) -> Result<Ran, Failure> {
    let Some(change) = &call.change else { return Err(Failure::new(Fault::Bug, "an update in a check run")) };
    let words = ["env", "LC_ALL=C", "apt-get", "-q", "update", "-o", "APT::Update::Error-Mode=any"];
    Ok(change.run(&words, RunOptions { deadline: Some(LONGEST), ..RunOptions::default() }).await?)
}
