//! The lock in the cluster itself, for runs whose inventories have only some of its members. A run holds it from before the guard's last look until the
//! member is back.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio::sync::Mutex;

use crate::etcd::client::Client;
use crate::etcd::client::lock::KEY;
use crate::events::{Fault, Kind};
use crate::guards::guard::waits::unless_stopped;
use crate::guards::guard::{PermissionRequest, partial};
use crate::{Failure, Fleet};

/// How long to wait for other runs, each of which may reboot a host.
const LONGEST: Duration = Duration::from_secs(3600);
/// How long writes may fail: the other run's member may have been the leader.
const ELECTION: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_secs(1);

/// The locks of a run.
struct Held {
    holder: String,
    /// Members through which a lock can be renewed, by their cluster.
    clients: Mutex<BTreeMap<u64, Vec<Client>>>,
}

impl Default for Held {
    fn default() -> Self {
        Self { holder: ulid::Ulid::generate().to_string(), clients: Mutex::default() }
    }
}

/// Waits for the lock of a cluster, from which the inventory lacks the `missing` members. Returns the reason to refuse a stop if it cannot be written.
pub(super) async fn take(
    request: &PermissionRequest<'_>,
    cluster: u64,
    clients: Vec<Client>,
    missing: &[String],
) -> Result<Option<String>, Failure> {
    let held = request.fleet.kept().of::<Held>();
    let started = Instant::now();
    let mut answered = Instant::now();
    let mut said = false;
    let other = format!("another run is stopping a member, and holds the key {KEY}");
    for client in clients.iter().cycle() {
        let mut all = held.clients.lock().await;
        match client.take_lock(&held.holder).await {
            Ok(true) => {
                all.insert(cluster, clients.iter().cloned().map(Client::once).collect());
                break;
            }
            Ok(false) if started.elapsed() > LONGEST => return Err(Failure::new(Fault::Locked, other)),
            Ok(false) => {
                answered = Instant::now();
                if !std::mem::replace(&mut said, true) {
                    let host = client.host().to_owned();
                    let act = "guard".to_owned();
                    (request.say)(Kind::Progress { host, act, text: other.clone(), done: None, total: None })?;
                }
            }
            Err(error) if !error.strange() && answered.elapsed() < ELECTION => {}
            Err(_) if partial::is_accepted(request.fleet, client.host()) => break,
            Err(error) => {
                let error = error.to_string();
                let error = error.lines().next().unwrap_or_default();
                let why =
                    format!("the key {KEY}, which keeps other runs from stopping them, cannot be written: {error}");
                return Ok(Some(partial::refusal(&missing.join(", "), &why)));
            }
        }
        drop(all);
        unless_stopped(request.fleet, &other, tokio::time::sleep(PAUSE)).await?;
    }
    Ok(None)
}

/// Renews the run's locks. If that fails, the run's member is down, which keeps other runs from stopping theirs.
pub(super) async fn renew(fleet: &dyn Fleet) {
    let held = fleet.kept().of::<Held>();
    for clients in held.clients.lock().await.values() {
        for client in clients {
            if client.take_lock(&held.holder).await.is_ok() {
                break;
            }
        }
    }
}

/// Releases the run's locks. One that cannot be released expires.
pub(super) async fn release(fleet: &dyn Fleet) {
    let held = fleet.kept().of::<Held>();
    let mut all = held.clients.lock().await;
    for clients in std::mem::take(&mut *all).into_values() {
        for client in clients {
            if client.release_lock(&held.holder).await.is_ok() {
                break;
            }
        }
    }
}
