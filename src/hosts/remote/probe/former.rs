//! Methods of earlier releases, so that programs written for them still compile.

use std::time::Duration;

use super::Probe;
use crate::remote::{KeptTransaction, RemoteError, TransactionState};

impl Probe {
    /// The former name of [`Probe::transaction`].
    ///
    /// # Errors
    /// As there.
    #[deprecated(note = "renamed to `transaction`")]
    pub async fn window(&self, name: &str, unit: &str) -> Result<TransactionState, RemoteError> {
        self.transaction(name, unit).await
    }

    /// The former name of [`Probe::transaction_at_work`].
    ///
    /// # Errors
    /// As there.
    #[deprecated(note = "renamed to `transaction_at_work`")]
    pub async fn window_at_work(&self, unit: &str) -> Result<bool, RemoteError> {
        self.transaction_at_work(unit).await
    }

    /// The former name of [`Probe::transaction_takes`].
    ///
    /// # Errors
    /// As there.
    #[deprecated(note = "renamed to `transaction_takes`")]
    pub async fn window_takes(&self, unit: &str) -> Result<Option<Duration>, RemoteError> {
        self.transaction_takes(unit).await
    }

    /// The former name of [`Probe::transaction_journal`].
    ///
    /// # Errors
    /// As there.
    #[deprecated(note = "renamed to `transaction_journal`")]
    pub async fn window_journal(&self, name: &str) -> Result<String, RemoteError> {
        self.transaction_journal(name).await
    }

    /// The former name of [`Probe::kept_transactions`].
    ///
    /// # Errors
    /// As there.
    #[deprecated(note = "renamed to `kept_transactions`")]
    pub async fn kept_windows(&self) -> Result<Vec<KeptTransaction>, RemoteError> {
        self.kept_transactions().await
    }
}
