//! The locks that a run holds, and the operator behind them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::remote::{Change, Fence, Holder, Lock};

/// The operator of this run, as named in its locks.
#[derive(Clone)]
pub struct Operator {
    /// The user's name.
    pub user: String,
    /// This machine's name.
    pub machine: String,
    /// When the run started: RFC 3339, in UTC, whole seconds.
    pub since: String,
    /// Whether the journal of the run with this ID is here, and no process of this machine is using it. This proves nothing about a run of another
    /// machine: a folder of journals may be a copy, or shared without its locks.
    pub is_over: Arc<dyn Fn(&str) -> bool + Send + Sync>,
}

impl Operator {
    /// Whether the run that holds a lock has certainly ended: it ran on this machine, and its process is gone.
    pub(crate) fn knows_over(&self, holder: &Holder) -> bool {
        !self.machine.is_empty() && holder.from == self.machine && (self.is_over)(&holder.run)
    }

    /// Returns the operator's next step when another run holds the lock.
    pub(crate) fn next(&self, holder: &Holder) -> String {
        let Holder { run, from, .. } = holder;
        let elsewhere = from != &self.machine && (self.is_over)(run);
        let known = if elsewhere {
            format!("run `quorate runs` on {from} to find out")
        } else {
            "run `quorate runs` on its machine to find out".to_owned()
        };
        format!(
            "wait for that run; if it is gone for good ({known}), use \
             `quorate lock break -i INVENTORY --run {run} --reason WHY`"
        )
    }
}

/// The locks that the run holds, by host.
#[derive(Default)]
pub(crate) struct Locks {
    held: Mutex<BTreeMap<String, OwnLock>>,
    /// The host whose lock another run has taken, if any.
    lost: Mutex<Option<String>>,
    /// Hosts that a task of this run shuts down or reboots, which removes their locks.
    booted: Mutex<BTreeSet<String>>,
}

/// A lock that the run holds.
pub(crate) struct OwnLock {
    pub(crate) lock: Lock,
    pub(crate) change: Change,
    /// The user who took the lock, and who can therefore certainly read it.
    pub(crate) user: Option<String>,
}

impl Locks {
    pub(crate) fn held(&self) -> MutexGuard<'_, BTreeMap<String, OwnLock>> {
        self.held.lock()
    }

    /// Returns permission to change the host as this user while the run holds its lock; `None` if it holds none.
    pub(crate) fn fence(&self, host: &str, place: &str, user: Option<&str>, run: &str) -> Option<Fence> {
        let held = self.held();
        let taken = held.get(host).filter(|taken| taken.change.probe().host().place() == place)?;
        (taken.user.as_deref() == user).then(|| taken.lock.fence(run))
    }

    /// Returns all locks, with their hosts.
    pub(crate) fn all(&self) -> Vec<(String, Lock, Change)> {
        self.held().iter().map(|(host, of)| (host.clone(), of.lock.clone(), of.change.clone())).collect()
    }

    /// Notes that a task is about to take the host down.
    pub(crate) fn expect_boot(&self, host: &str) {
        self.booted.lock().insert(host.to_owned());
    }

    /// Whether this run caused the reboot that removed the host's lock. Each announced reboot counts once.
    pub(crate) fn take_expected_boot(&self, host: &str) -> bool {
        self.booted.lock().remove(host)
    }

    /// Notes that another run has taken the host's lock.
    pub(crate) fn mark_lost(&self, host: &str) {
        self.lost.lock().get_or_insert_with(|| host.to_owned());
    }

    /// Returns a host whose lock another run has taken, if any.
    pub(crate) fn lost(&self) -> Option<String> {
        self.lost.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A lock is taken over only from a run of this machine, by its name, whose journal no process has open. A journal alone may be a copy.
    #[test]
    fn a_lock_is_only_taken_over_from_a_run_of_this_machine() {
        let operator = Operator {
            user: "ops".to_owned(),
            machine: "bastion1".to_owned(),
            since: String::new(),
            is_over: Arc::new(|run| run != "01LIVES"),
        };
        let of = |run: &str, from: &str| Holder { run: run.to_owned(), from: from.to_owned(), ..Holder::default() };
        assert!(operator.knows_over(&of("01DEAD", "bastion1")));
        assert!(!operator.knows_over(&of("01LIVES", "bastion1")));
        // Its journal is here too, in a copy of the folder.
        let elsewhere = of("01DEAD", "bastion2");
        assert!(!operator.knows_over(&elsewhere));
        let next = operator.next(&elsewhere);
        assert!(
            next.contains("run `quorate runs` on bastion2")
                && next.contains("`quorate lock break -i INVENTORY --run 01DEAD --reason WHY`"),
            "{next}"
        );
        assert!(!operator.next(&of("01LIVES", "bastion2")).contains("journal here"));
        // Without machine names, nothing is known about the holder.
        let nameless = Operator { machine: String::new(), ..operator };
        assert!(!nameless.knows_over(&of("01DEAD", "")));
    }
}
