//! Transactions of an earlier run that are still running: its control machine died or lost the connection, and the host continues alone.

use std::time::{Duration, Instant};

use futures_util::future::join_all;

use crate::etcd::host::unit::unit_on;
use crate::events::{Fault, Kind};
use crate::remote::{Probe, Transaction};
use crate::{Call, Failure, Fleet, OnHost};

/// Reports progress.
type Say<'a> = &'a (dyn Fn(Kind) -> Result<(), Failure> + Send + Sync);

/// Pause between two checks.
const PAUSE: Duration = Duration::from_millis(200);
/// Longer than a transaction with the usual timeouts: its stop and its start, and both again for the rollback. If the plan of a transaction allows
/// more time, quorate waits that long plus one minute.
const LONGEST: Duration = Duration::from_secs(600);
const MARGIN: Duration = Duration::from_secs(60);

/// Waits until no transaction is running on this host's member, because anything found out before that may change at any moment.
///
/// # Errors
/// The host does not answer, or the transaction does not finish.
pub(crate) async fn wait(call: &Call<'_>, unit: &str) -> Result<(), Failure> {
    ended(&call.probe, &unit_on(call.fleet, &call.probe, unit).await?, call.say).await
}

/// Waits for the transactions on all hosts of the play, so that no member is stopped while a late order of an earlier run takes another one down
/// (`tests/model` shows what happens otherwise). Unreachable hosts are handled elsewhere.
///
/// # Errors
/// A host does not answer, or its transaction does not finish.
pub(crate) async fn wait_everywhere(fleet: &dyn Fleet, unit: &str, say: Say<'_>) -> Result<(), Failure> {
    let hosts = fleet.hosts();
    let each = hosts.iter().map(|host| async move {
        match fleet.probe(host).await {
            Ok(probe) => ended(&probe, &unit_on(fleet, &probe, unit).await?, say).await,
            Err(_) => Ok(()),
        }
    });
    join_all(each).await.into_iter().find(Result::is_err).unwrap_or(Ok(()))
}

/// Waits for the transactions on the hosts of these members.
///
/// # Errors
/// As [`wait_everywhere`].
pub(crate) async fn wait_on<'m>(
    fleet: &dyn Fleet,
    members: impl Iterator<Item = &'m OnHost>,
    say: Say<'_>,
) -> Result<(), Failure> {
    let each = members.flat_map(|on| on.units.iter().map(move |unit| (&on.host, unit)));
    let each = each.map(|(host, unit)| async move {
        match fleet.probe(host).await {
            Ok(probe) => ended(&probe, unit, say).await,
            Err(_) => Ok(()),
        }
    });
    join_all(each).await.into_iter().find(Result::is_err).unwrap_or(Ok(()))
}

/// Returns how long to wait for a transaction whose plan allows it this much time.
fn longest(takes: Option<Duration>) -> Duration {
    takes.map_or(LONGEST, |takes| LONGEST.max(takes + MARGIN))
}

async fn ended(probe: &Probe, unit: &str, say: Say<'_>) -> Result<(), Failure> {
    let begun = Instant::now();
    let host = probe.name();
    let mut patience = None;
    while probe.transaction_at_work(unit).await? {
        let longest = match patience {
            Some(longest) => longest,
            None => {
                let host = host.to_owned();
                let act = "etcd".to_owned();
                let text = "waiting for the transaction that an earlier run started".to_owned();
                say(Kind::Progress { host, act, text, done: None, total: None })?;
                *patience.insert(longest(probe.transaction_takes(unit).await?))
            }
        };
        if begun.elapsed() > longest {
            let transaction = Transaction::runs_as(unit);
            let text = format!(
                "the transaction of an earlier run, {transaction}, is still running after {} s; this run has \
                 changed nothing\n\
                 see `journalctl -u {transaction}` and the log in the newest folder of {} on {host}; run again when it has \
                 finished",
                longest.as_secs(),
                Transaction::HOME
            );
            return Err(Failure::on(Fault::OutcomeUnknown, host, text));
        }
        tokio::time::sleep(PAUSE).await;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quorate_waits_for_a_transaction_as_long_as_its_plan_allows() {
        assert_eq!(longest(None), LONGEST);
        assert_eq!(longest(Some(Duration::from_secs(340))), LONGEST);
        assert_eq!(longest(Some(Duration::from_secs(900))), Duration::from_secs(960));
    }
}
