//! The hosts for which a guard is asked about more than the stop of a unit: a reboot, or a turn whose tasks may do anything.

use std::sync::Arc;

use parking_lot::Mutex;

use crate::Fleet;

#[derive(Default)]
struct Hosts(Mutex<Vec<String>>);

/// Marks a host until it is dropped.
#[doc(hidden)]
pub struct WholeHost(Arc<Hosts>, String);

impl WholeHost {
    pub fn mark(fleet: &dyn Fleet, host: &str) -> Self {
        let hosts = fleet.kept().of::<Hosts>();
        hosts.0.lock().push(host.to_owned());
        Self(hosts, host.to_owned())
    }

    pub(crate) fn may_go_down(fleet: &dyn Fleet, host: &str) -> bool {
        fleet.kept().of::<Hosts>().0.lock().iter().any(|marked| marked == host)
    }
}

impl Drop for WholeHost {
    fn drop(&mut self) {
        let mut hosts = self.0.0.lock();
        if let Some(at) = hosts.iter().position(|host| *host == self.1) {
            hosts.swap_remove(at);
        }
    }
}
