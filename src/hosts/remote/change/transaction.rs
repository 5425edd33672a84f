//! Prepares and starts a transaction, and answers it.

use super::Change;
use crate::remote::transaction::{BEGIN, LAY_OUT, SCRIPT, Transaction};
use crate::remote::{RemoteError, RemotePath};

impl Change {
    /// Creates the transaction's folder on the host, where none with that name may exist. This starts nothing.
    ///
    /// # Errors
    /// When the folder could not be created.
    pub async fn lay_out(&self, transaction: &Transaction) -> Result<(), RemoteError> {
        let (act, folder) = self.folder_of(transaction)?;
        let odd = |path: &RemotePath| path.as_str().contains(['\t', '\n']);
        let swapped = transaction.swaps.iter().flat_map(|swap| [&swap.target, &swap.staged, &swap.kept]);
        if let Some(path) = swapped.chain(transaction.judged.iter().map(|file| &file.path)).find(|path| odd(path)) {
            return Err(self.probe().host.refused(&act, format!("{path:?} contains a tab or a newline")));
        }
        let (plan, (_, peers)) = (transaction.plan(self.probe.host.fence.as_ref()), transaction.asked());
        let (files, judged) = (transaction.files(), transaction.judged());
        let sums = self.probe.host.sums.lines();
        let parts = [("plan", &*plan), ("files", &files), ("judged", &judged), ("peers", &peers), ("sums", &sums)];
        let parts = parts.into_iter().chain([("transaction.sh", SCRIPT)]);
        let args = std::iter::once(folder.as_str()).chain(parts.flat_map(|(name, text)| [name, text]));
        let ran = self.script(&act, LAY_OUT, &args.collect::<Vec<_>>(), None).await?;
        if ran.success() { Ok(()) } else { Err(self.probe().host.failed(&act, ran.words())) }
    }

    /// Starts the transaction whose folder is in place; when this returns, the host does the rest alone.
    ///
    /// # Errors
    /// When the transaction did not start. If no answer arrived, it may have started: [`Probe::transaction`] finds out.
    pub async fn order(&self, transaction: &Transaction) -> Result<(), RemoteError> {
        let (act, folder) = self.folder_of(transaction)?;
        let ran = self.script(&act, BEGIN, &[&Transaction::runs_as(&transaction.unit), folder.as_str()], None).await?;
        if ran.success() { Ok(()) } else { Err(self.probe().host.failed(&act, ran.words())) }
    }

    fn folder_of(&self, transaction: &Transaction) -> Result<(String, RemotePath), RemoteError> {
        let act = format!("start transaction {}", transaction.name);
        match Transaction::folder(&transaction.name) {
            Some(folder) => Ok((act, folder)),
            None => Err(self.probe().host.refused(&act, "not a valid name for a transaction")),
        }
    }

    /// Tells the transaction that is ready whether it has permission to stop.
    ///
    /// # Errors
    /// When the answer could not be delivered; without one, the transaction stops nothing and ends.
    pub async fn answer(&self, name: &str, may: bool) -> Result<(), RemoteError> {
        self.tell_transaction(name, if may { "permission" } else { "no-permission" }).await
    }

    /// Tells the transaction that the program has been seen to serve, so it need not wait any longer.
    ///
    /// # Errors
    /// When the message could not be delivered; the transaction then ends by itself.
    pub async fn confirm(&self, name: &str) -> Result<(), RemoteError> {
        self.tell_transaction(name, "confirmed").await
    }

    /// Sends a word to a transaction, by a file of that name in its folder.
    async fn tell_transaction(&self, name: &str, word: &str) -> Result<(), RemoteError> {
        let Some(folder) = Transaction::folder(name) else { return Ok(()) };
        let act = format!("tell transaction {name}: {word}");
        // The file's existence is the message; after a power cut, no transaction is left to read it.
        let ran = self.script(&act, r#"umask 077; : >"$1""#, &[folder.join(word).as_str()], None).await?;
        if ran.success() { Ok(()) } else { Err(self.probe().host.failed(&act, ran.words())) }
    }
}
