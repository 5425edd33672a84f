//! Asks who holds a lock.

use super::Probe;
use crate::remote::RemoteError;
use crate::remote::lock::{Held, LOOK, Lock};

impl Probe {
    /// The lock's present state; `None` if no run holds it.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn lock(&self, lock: &Lock) -> Result<Option<Held>, RemoteError> {
        let act = format!("look at {}", lock.path);
        let ran = self.script(&act, LOOK, &[lock.path.as_str()], None).await?;
        let text = String::from_utf8_lossy(&ran.stdout).into_owned();
        match (ran.success(), text.is_empty()) {
            (true, true) => Ok(None),
            (true, false) => Held::from_text(&text).map(Some).ok_or_else(|| self.host.answer(&act, ran.words())),
            (false, _) => Err(self.host.failed(&act, ran.words())),
        }
    }
}
