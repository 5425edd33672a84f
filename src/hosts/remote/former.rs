//! Names of earlier releases, so that programs written for them still compile.

use super::{KeptTransaction, Transaction, TransactionEnd, TransactionState};

/// The former name of [`Transaction`].
#[deprecated(note = "renamed to `Transaction`")]
pub type Window = Transaction;
/// The former name of [`TransactionEnd`].
#[deprecated(note = "renamed to `TransactionEnd`")]
pub type WindowEnd = TransactionEnd;
/// The former name of [`TransactionState`].
#[deprecated(note = "renamed to `TransactionState`")]
pub type WindowState = TransactionState;
/// The former name of [`KeptTransaction`].
#[deprecated(note = "renamed to `KeptTransaction`")]
pub type KeptWindow = KeptTransaction;
