//! Commands that run on a member before it stops and after it has started. A file on the host says that a member is drained, so that a later run
//! revives it if this one is killed in between.

use std::collections::HashMap;

use parking_lot::Mutex;

use crate::Failure;
use crate::events::{Fault, Kind};
use crate::remote::{Probe, RemoteError, RunOptions};

use super::member::Member;
use super::seen::{Seat, Seen};

/// Whether the guard `$1` has drained the host's only member, or the member `$2`.
const ASK: &str = r#"for name; do [ ! -e "/var/lib/quorate/drained/$name" ] || echo drained; done"#;
/// Notes that the member `$1` is drained.
const NOTE: &str = r#"umask 022; mkdir -p /var/lib/quorate/drained && : >"/var/lib/quorate/drained/$1""#;
/// Removes the notes that these members are drained.
const FORGET: &str = r#"for name; do rm -f "/var/lib/quorate/drained/$name"; done; rmdir /var/lib/quorate/drained /var/lib/quorate 2>/dev/null; true"#;

/// The members that this run has drained, by mark and host, and whether each was healthy until then.
type Drained = Mutex<HashMap<(String, String), bool>>;

/// Emits an event.
pub(super) type Say<'a> = &'a (dyn Fn(Kind) -> Result<(), Failure> + Send + Sync);

/// Returns the name of the file that says that the member is drained.
fn mark(guard: &str, seat: &Seat) -> String {
    if seat.is_shared { format!("{guard}:{}", seat.first_unit()) } else { guard.to_owned() }
}

/// Whether the guard has drained the member, and no run has revived it.
pub(super) async fn is_drained(probe: &Probe, guard: &str, seat: &Seat) -> Result<bool, RemoteError> {
    Ok(!probe
        .script("see whether the member is drained", ASK, &[guard, &mark(guard, seat)], None)
        .await?
        .stdout
        .is_empty())
}

impl Member<'_> {
    /// Runs the command that prepares the member for its stop, if there is one. Returns whether it ran.
    pub(super) async fn drain(&self, seen: &Seen, say: Say<'_>) -> Result<bool, Failure> {
        let Some(node) = &self.of.drain else { return Ok(false) };
        let line = self.command(node, &seen.answer)?;
        if line.is_empty() {
            return Ok(false);
        }
        let ran = self.act(&line, "drain", say, Some(&seen.seat)).await?;
        if ran {
            self.fleet
                .kept()
                .of::<Drained>()
                .lock()
                .insert((mark(&self.of.name, &seen.seat), self.host.to_owned()), seen.is_healthy());
        }
        Ok(ran)
    }

    /// If the member is drained, and by this run: whether it was healthy until then.
    pub(super) fn health_before_drain(&self, seen: &Seen) -> Option<bool> {
        let drained = self.fleet.kept().of::<Drained>();
        let key = (mark(&self.of.name, &seen.seat), self.host.to_owned());
        drained.lock().get(&key).copied().filter(|_| seen.is_drained)
    }

    /// Runs the command that brings the member back into service, if there is one.
    pub(super) async fn revive(&self, seen: &Seen, say: Say<'_>) -> Result<(), Failure> {
        let line = self.of.revive.as_ref().map(|node| self.command(node, &seen.answer)).transpose()?;
        if let Some(line) = line.filter(|line| !line.is_empty())
            && !self.act(&line, "revive", say, None).await?
        {
            return Ok(());
        }
        let Some(change) = self.fleet.change(self.host).await? else { return Ok(()) };
        change
            .script("note that the member is revived", FORGET, &[&self.of.name, &mark(&self.of.name, &seen.seat)], None)
            .await?;
        Ok(())
    }

    /// Runs a command of the description. Returns whether it ran: a check run has no hands.
    async fn act(&self, line: &str, key: &str, say: Say<'_>, note: Option<&Seat>) -> Result<bool, Failure> {
        let Some(change) = self.fleet.change(self.host).await? else { return Ok(false) };
        let act = format!("{key} the member of {}", self.of.name);
        say(Kind::ActBegins { host: self.host.to_owned(), act: act.clone() })?;
        if let Some(seat) = note {
            let noted = change.script(&act, NOTE, &[&mark(&self.of.name, seat)], None).await?;
            if !noted.success() {
                return Err(Failure::on(Fault::Failed, self.host, format!("{act}: {}", noted.words())));
            }
        }
        let options = RunOptions { deadline: Some(self.of.catch_up_timeout), ..RunOptions::default() };
        let ran = change.shell(line, None, options).await?;
        say(Kind::ActEnded { host: self.host.to_owned() })?;
        if ran.success() {
            return Ok(true);
        }
        let what = format!("`{key}` of the guard {} failed: {}", self.of.name, ran.words());
        Err(Failure::on(Fault::Failed, self.host, what))
    }
}
