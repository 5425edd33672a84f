//! What a run remembers about the members that it has stopped.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;

use crate::Fleet;
use crate::guards::guard::OnHost;

/// What a run remembers for one guard.
#[derive(Default)]
pub(super) struct History {
    /// When a member was last back, by host.
    pub(super) back: HashMap<String, Instant>,
    /// The unhealthy member that was last allowed to stop, and when.
    pub(super) mended: Option<(OnHost, Instant)>,
    /// Broken members that were restarted while too few others worked for a majority, and more broken ones waited. They may not be able to serve
    /// before these have had their turns.
    pub(super) early: Vec<OnHost>,
}

impl History {
    pub(super) fn of(fleet: &dyn Fleet, guard: &str) -> Arc<Mutex<Self>> {
        let all = fleet.kept().of::<Mutex<HashMap<String, Arc<Mutex<Self>>>>>();
        Arc::clone(all.lock().entry(guard.to_owned()).or_default())
    }
}
