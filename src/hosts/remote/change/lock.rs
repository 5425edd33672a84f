//! Takes, renews, releases and breaks a lock.

use super::Change;
use crate::remote::RemoteError;
use crate::remote::lock::{CAP, Held, Holder, LEAVE, Lock, RENEW, Renewed, TAKE, WRITE_DOWN};

impl Change {
    /// Takes the lock, also from `over`, a run that is known to be over; `Some` names the run that holds it instead.
    ///
    /// # Errors
    /// When the lock could not be taken for another reason, or the host does not answer.
    pub async fn take(&self, lock: &Lock, holder: &Holder, over: Option<&str>) -> Result<Option<Held>, RemoteError> {
        let act = format!("take the lock {}", lock.path);
        let args = [lock.path.as_str(), holder.run.as_str(), over.unwrap_or_default(), lock.broken.as_str()];
        let ran = self.script(&act, TAKE, &args, Some(holder.to_text().into_bytes())).await?;
        let text = String::from_utf8_lossy(ran.stdout.get(..CAP).unwrap_or(&ran.stdout)).into_owned();
        if ran.success() && text.trim() == "taken" {
            return Ok(None);
        }
        if ran.rc == 2 {
            return Err(self.probe.host.refused(&act, format!("it was taken away from this run: {}", text.trim())));
        }
        match Held::from_text(&text) {
            Some(held) if ran.success() => Ok(Some(held)),
            _ => Err(self.probe.host.failed(&act, ran.words())),
        }
    }

    /// Renews the lock, which shows that its holder is still working.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn renew(&self, lock: &Lock, run: &str) -> Result<Renewed, RemoteError> {
        let act = format!("renew the lock {}", lock.path);
        let ran = self.script(&act, RENEW, &[lock.path.as_str(), run, lock.broken.as_str()], None).await?;
        match String::from_utf8_lossy(&ran.stdout).trim() {
            "ours" => Ok(Renewed::Ours),
            "none" => Ok(Renewed::None),
            "lost" => Ok(Renewed::Lost),
            _ => Err(self.probe.host.failed(&act, ran.words())),
        }
    }

    /// Gives the lock back if that run holds it; returns whether it did.
    ///
    /// # Errors
    /// When the lock could not be removed.
    pub async fn leave(&self, lock: &Lock, run: &str) -> Result<bool, RemoteError> {
        self.gone(lock, run).await
    }

    /// Takes the lock away from that run, whatever becomes of the run, and records the reason, so that the run does not take it again; returns
    /// whether the run held it.
    ///
    /// # Errors
    /// When the lock could not be removed, or the reason could not be recorded.
    pub async fn break_lock(&self, lock: &Lock, run: &str, why: &str) -> Result<bool, RemoteError> {
        let act = format!("record that the lock {} is broken", lock.path);
        let why = why.replace(['\n', '\r'], " ");
        let ran = self.script(&act, WRITE_DOWN, &[lock.broken.as_str(), run, &why], None).await?;
        if !ran.success() {
            return Err(self.probe.host.failed(&act, ran.words()));
        }
        self.gone(lock, run).await
    }

    async fn gone(&self, lock: &Lock, run: &str) -> Result<bool, RemoteError> {
        let act = format!("give the lock {} back", lock.path);
        let ran = self.script(&act, LEAVE, &[lock.path.as_str(), run], None).await?;
        match (ran.success(), String::from_utf8_lossy(&ran.stdout).trim()) {
            (true, "left") => Ok(true),
            (true, "none" | "other") => Ok(false),
            _ => Err(self.probe.host.failed(&act, ran.words())),
        }
    }
}
