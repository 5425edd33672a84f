//! Asks about the transactions of a host.

use std::time::Duration;

use super::Probe;
use crate::remote::RemoteError;
use crate::remote::transaction::kept::{KeptTransaction, LIST, MOST, read};
use crate::remote::transaction::{LONGEST, Receipt, STATE, Transaction, TransactionState};

impl Probe {
    /// The state of the transaction with that name.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn transaction(&self, name: &str, unit: &str) -> Result<TransactionState, RemoteError> {
        let act = format!("look at transaction {name}");
        let Some(folder) = Transaction::folder(name) else { return Ok(TransactionState::NotBegun) };
        let ran = self.script(&act, STATE, &[folder.as_str(), &Transaction::runs_as(unit)], None).await?;
        if !ran.success() {
            return Err(self.host.failed(&act, ran.words()));
        }
        let text = String::from_utf8_lossy(&ran.stdout).into_owned();
        let (word, rest) = text.split_once('\n').unwrap_or((&text, ""));
        match word {
            "none" => Ok(TransactionState::NotBegun),
            "running" => Ok(TransactionState::Running(rest.trim().to_owned())),
            "vanished" => Ok(TransactionState::Vanished { stopped: true }),
            "idle" => Ok(TransactionState::Vanished { stopped: false }),
            "ended" => {
                let receipt = Receipt::from_text(rest).map_err(|what| self.host.answer(&act, what))?;
                Ok(TransactionState::Ended(receipt))
            }
            _ => Err(self.host.answer(&act, ran.words())),
        }
    }

    /// Whether any run's transaction of that unit is running on the host.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn transaction_at_work(&self, unit: &str) -> Result<bool, RemoteError> {
        let state = self.unit(&Transaction::runs_as(unit)).await?;
        Ok(matches!(state.active_state(), "active" | "activating" | "deactivating"))
    }

    /// How long the running transaction of that unit may take, according to its own plan; `None` if there is no plan.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn transaction_takes(&self, unit: &str) -> Result<Option<Duration>, RemoteError> {
        const ACT: &str = "look at the plan of the transaction";
        let ran = self.script(ACT, LONGEST, &[&Transaction::runs_as(unit)], None).await?;
        if !ran.success() {
            return Err(self.host.failed(ACT, ran.words()));
        }
        Ok(String::from_utf8_lossy(&ran.stdout).trim().parse().ok().map(Duration::from_secs))
    }

    /// The last lines that the unit printed before the transaction ended, as the host reports them.
    ///
    /// # Errors
    /// When there are none.
    pub async fn transaction_journal(&self, name: &str) -> Result<String, RemoteError> {
        // 20 lines of a log are far smaller than this, even when each is a JSON line of etcd.
        const CAP: usize = 64 * 1024;
        let Some(folder) = Transaction::folder(name) else { return Ok(String::new()) };
        let bytes = self.read(&folder.join("journal"), CAP).await?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// The newest transactions of which the host has records, oldest first.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn kept_transactions(&self) -> Result<Vec<KeptTransaction>, RemoteError> {
        const ACT: &str = "read the receipts of transactions";
        let ran = self.script(ACT, LIST, &[Transaction::HOME, MOST], None).await?;
        if !ran.success() {
            return Err(self.host.failed(ACT, ran.words()));
        }
        read(&String::from_utf8_lossy(&ran.stdout)).map_err(|what| self.host.answer(ACT, what))
    }
}
