//! Permission to stop: the last look at all members, once the host has prepared everything and is only waiting for permission.

use std::time::Duration;

use crate::Failure;
use crate::remote::Transaction;

use super::Roll;

/// How long a host waits for permission. A look takes well under two seconds, and a lost connection comes back within some ten; no member is down
/// meanwhile.
pub(super) const WAITS: Duration = Duration::from_secs(20);
/// How long the look is repeated where the obstacle may pass, so that the answer still finds the host waiting.
const LONGEST: Duration = Duration::from_secs(10);
/// How many times a transaction is started when it gets no permission: the connection may come and go, and a look may take too long under load.
pub(super) const ATTEMPTS: u32 = 3;

/// The result of the last look.
pub(super) type Permission = Result<(), Failure>;

impl Roll<'_> {
    /// Looks at all members once more and sends the result to the transaction; `None` if it could not be sent. Between the previous look and the
    /// stop, files are copied and hashed, which takes seconds on a slow disk: another member may have gone down since (a host lost power just then,
    /// seen in the lab 2026-11-28).
    pub(super) async fn last_look(&self, transaction: &Transaction) -> Option<Permission> {
        let accept = self.call.flag("accept_downtime");
        let may = self.survey.may_stop_within(self.call.host, accept, LONGEST).await.map(drop);
        self.change.answer(&transaction.name, may.is_ok()).await.ok()?;
        Some(may)
    }
}
