//! The described units that run a member in a container.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use crate::Fleet;

/// Their names. One host is enough to know: where the member is down, nothing shows how it runs.
#[derive(Default)]
pub(crate) struct Carriers(Mutex<BTreeSet<String>>);

impl Carriers {
    pub(crate) fn note(fleet: &dyn Fleet, units: &[String]) {
        fleet.kept().of::<Self>().0.lock().extend(units.iter().cloned());
    }

    pub(crate) fn has(fleet: &dyn Fleet, unit: &str) -> bool {
        fleet.kept().of::<Self>().0.lock().contains(unit)
    }
}
