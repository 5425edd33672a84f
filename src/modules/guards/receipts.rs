//! `quorate_receipts`: shows what runs did on a host, from the host's own records, and which run holds its lock.

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::Fault;
use crate::remote::{Held, KeptState, KeptTransaction, Lock, Stands};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `quorate_receipts`.
pub const ROW: Row = Row {
    arguments: &[Argument::new("lock", Shape::Text, "the name of the lock to show").default("etcd")],
    returns: &[
        (
            "receipts",
            "for each transaction, oldest first: `run`, `unit`, `began` and `ended` by the host's clock, `state`, `detail`, and `files`: \
             whether the `new`, the `old` or some `other` file is in place",
        ),
        ("lock_of", "the run that holds the lock, or null"),
    ],
    check: CheckMode::Runs,
    module: Some(&QuorateReceipts),
    ..Row::new("quorate_receipts", "shows what runs did on a host, from the receipts that the host keeps")
};

struct QuorateReceipts;

impl Module for QuorateReceipts {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = call.text("lock").unwrap_or("etcd");
            let wrong = || Failure::new(Fault::Input, "lock: expected letters, digits and dashes");
            let lock = Lock::named(name).ok_or_else(wrong)?;
            let held = call.probe.lock(&lock).await?;
            let kept = call.probe.kept_transactions().await?;
            let mut result = Map::new();
            result.insert("receipts".to_owned(), kept.iter().map(described).collect());
            result.insert("lock_of".to_owned(), held.map_or(Value::Null, |Held { holder, .. }| holder.run.into()));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

fn described(transaction: &KeptTransaction) -> Value {
    let state = match transaction.state {
        KeptState::NotBegun => "not begun",
        KeptState::Running => "at work",
        KeptState::Ended(end) => end.words(),
        KeptState::Vanished => "in doubt: it began, is not running, and left no receipt",
    };
    let stands = |(path, stands): &(String, Stands)| {
        let word = match stands {
            Stands::New => "new",
            Stands::Old => "old",
            Stands::Other => "other",
        };
        (path.clone(), Value::from(word))
    };
    let time =
        |seconds: Option<i64>| seconds.and_then(|s| jiff::Timestamp::from_second(s).ok()).map(|at| at.to_string());
    json!({
        "run": transaction.run(),
        "unit": transaction.unit,
        "began": time(transaction.began),
        "ended": time(transaction.ended),
        "state": state,
        "detail": transaction.detail,
        "files": transaction.files.iter().map(stands).collect::<Map<_, _>>(),
    })
}
