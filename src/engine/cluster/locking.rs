//! Takes and releases locks. A run with a rolling play holds the lock on every host of that play from before the first task until after the last;
//! without these locks, the run does not start.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;

use crate::engine::live::context::Engine;
use crate::engine::live::locks::OwnLock;
use crate::engine::run::halt::{Halt, worst};
use crate::engine::run::prepared::Planned;
use crate::events::{Fault, Kind};
use crate::modules::{self, Failure};
use crate::playbook::{Play, Task};
use crate::remote::{Change, Held, Holder, Lock, Probe, RemoteError, Renewed};
use crate::transport::BoxFuture;

use super::fleet::{PlayFleet, PlayHosts};

/// The interval between two signs of life. Nothing depends on them except what a person reads, and four a minute are enough for that.
const RENEW: Duration = Duration::from_secs(15);
/// The time limit for releasing a lock, at the end of a run that the operator waits for. A login through a bastion and a command fit into it many
/// times.
const GIVE_BACK: Duration = Duration::from_secs(15);

/// A lock that the run needs.
struct Wanted<'p> {
    name: &'static str,
    play: &'p Play,
    planned: &'p Planned,
}

/// Returns the hosts that this run must lock, in the order in which every run locks them, each with the first play that needs the lock.
fn wanted_locks<'r>(engine: &Engine<'r>) -> BTreeMap<&'r str, Wanted<'r>> {
    let mut wanted = BTreeMap::new();
    for (play, planned) in engine.run.each_play() {
        let guard = play.rolling.as_ref().and_then(|rolling| engine.run.guards().find(&rolling.guard));
        let Some(name) = lock_of(play, guard.and_then(crate::modules::guard::Guard::lock)) else { continue };
        for host in &planned.hosts {
            wanted.entry(host.as_str()).or_insert(Wanted { name, play, planned });
        }
    }
    wanted
}

/// Takes the locks of all reachable hosts, one after the other in the order of their names, so that one of two competing runs is first
/// everywhere. A host that is unreachable now is tried again before its rolling play starts.
pub(crate) async fn lock_reachable(engine: &Engine<'_>) -> Result<(), Halt> {
    lock_hosts(engine, None).await
}

/// Takes the locks of these hosts, and fails if any of them cannot be locked.
pub(crate) async fn lock_all_of(engine: &Engine<'_>, hosts: &[String]) -> Result<(), Halt> {
    lock_hosts(engine, Some(hosts)).await
}

async fn lock_hosts(engine: &Engine<'_>, only: Option<&[String]>) -> Result<(), Halt> {
    let mut wanted = wanted_locks(engine);
    wanted.retain(|host, _| only.is_none_or(|only| only.iter().any(|named| named == host)));
    wanted.retain(|host, _| !engine.locks.held().contains_key(*host));
    // All logins happen at once; each lock then takes only one query.
    let mut logins: Vec<BoxFuture<'_, (&str, Result<Probe, Failure>)>> = Vec::new();
    for (host, wanted) in &wanted {
        logins.push(Box::pin(log_in(engine, host, wanted)));
    }
    let reached = engine.on_each(logins).await;
    let mut silent: Vec<Failure> = Vec::new();
    let mut taken: Vec<String> = Vec::new();
    for (host, probe) in reached {
        let Some(Wanted { name, .. }) = wanted.get(host) else { continue };
        let Some(lock) = Lock::named(name) else { continue };
        let answer = match probe {
            Ok(probe) => take(engine, &probe, &lock, own_holder(engine)).await,
            Err(failure) => Err(failure),
        };
        match answer {
            Ok(None) => taken.push(host.to_owned()),
            Ok(Some(held)) => return Err(held_by(engine, host, &held)),
            Err(failure) if matches!(failure.fault, Fault::Unreachable | Fault::HostKey) => silent.push(failure),
            Err(failure) => return Err(not_taken(vec![failure])),
        }
    }
    if !taken.is_empty() && engine.permit.is_some() {
        engine.emit(Kind::LocksTaken { hosts: taken })?;
    }
    if only.is_some() && !silent.is_empty() { Err(not_taken(silent)) } else { Ok(()) }
}

/// Takes the locks of these hosts, which run the members of one cluster, in the order of their names. An unreachable host is left out: the guard
/// decides what that means.
pub(super) async fn lock_members(
    engine: &Engine<'_>,
    fleet: &PlayFleet<'_>,
    hosts: &[String],
    lock: &Lock,
) -> Result<(), Halt> {
    let mut hosts: Vec<&String> = hosts.iter().filter(|host| !engine.locks.held().contains_key(*host)).collect();
    hosts.sort();
    let mut taken = Vec::new();
    let mut each: Vec<BoxFuture<'_, Result<Probe, Failure>>> = Vec::new();
    for host in &hosts {
        each.push(Box::pin(fleet.reach_once(host)));
    }
    for (host, probe) in hosts.iter().zip(join_all(each).await) {
        match probe {
            Ok(probe) => match take(engine, &probe, lock, own_holder(engine)).await {
                Ok(None) => taken.push((*host).clone()),
                Ok(Some(held)) => return Err(held_by(engine, host, &held)),
                Err(failure) => return Err(not_taken(vec![failure])),
            },
            Err(failure) => engine
                .warn_once(format!("the host is not locked, so another run could stop its member: {}", failure.msg)),
        }
    }
    if taken.is_empty() { Ok(()) } else { engine.emit(Kind::LocksTaken { hosts: taken }) }
}

async fn log_in<'h>(engine: &Engine<'_>, host: &'h str, wanted: &Wanted<'_>) -> (&'h str, Result<Probe, Failure>) {
    let play_hosts = PlayHosts::of(engine, wanted.play, wanted.planned);
    let fleet = play_hosts.fleet();
    (host, fleet.reach_once(host).await)
}

/// Takes one lock. Returns the current holder if another run has it. A check run only looks.
async fn take(engine: &Engine<'_>, probe: &Probe, lock: &Lock, holder: Holder) -> Result<Option<Held>, Failure> {
    let host = probe.name();
    let Some(permit) = &engine.permit else {
        if let Some(held) = probe.lock(lock).await? {
            engine.warn_once(format!("{}; a run would be refused now", describe_holder(host, &held)));
        }
        return Ok(None);
    };
    let change = Change::new(probe.host().clone(), permit);
    let mut held = change.take(lock, &holder, None).await?;
    if let Some(before) = held.clone().filter(|held| engine.operator.knows_over(&held.holder)) {
        held = change.take(lock, &holder, Some(&before.holder.run)).await?;
        if held.is_none() {
            engine.warn_once(format!("took over the locks of run {}, which has ended", before.holder.run));
        }
    }
    if held.is_none() {
        let user = probe.host().user().map(str::to_owned);
        engine.locks.held().insert(host.to_owned(), OwnLock { lock: lock.clone(), change, user });
    }
    Ok(held)
}

fn own_holder(engine: &Engine<'_>) -> Holder {
    let options = &engine.run.options;
    Holder {
        run: options.run.clone(),
        user: engine.operator.user.clone(),
        from: engine.operator.machine.clone(),
        since: engine.operator.since.clone(),
        what: options.playbook.to_string_lossy().into_owned(),
    }
}

fn held_by(engine: &Engine<'_>, host: &str, held: &Held) -> Halt {
    Halt::new(Fault::Locked, describe_holder(host, held), engine.operator.next(&held.holder))
}

/// Renews the locks on all hosts at regular intervals, as a sign of life, and checks that this run still holds them.
pub(crate) async fn keep_alive(engine: &Engine<'_>) -> u8 {
    loop {
        tokio::time::sleep(RENEW).await;
        let locks = engine.locks.all();
        let run = engine.run_id();
        let renewed = renewed(&locks, run).await;
        // An unreachable host is checked the next time. A lock that was lost in a reboot is re-acquired before the next turn.
        let mut lost = locks.iter().zip(renewed).filter(|(_, renewed)| matches!(renewed, Ok(Renewed::Lost)));
        if let Some(((host, ..), _)) = lost.next() {
            engine.locks.mark_lost(host);
        }
    }
}

/// Checks that this run still holds all locks, before it asks the guard. A lock that was lost in a reboot is re-acquired. Then all locks are
/// checked once more, since another run may have taken the others; without that, two members can be down at once (`tests/model`). The guard deals
/// with hosts that do not answer.
pub(crate) async fn confirm(engine: &Engine<'_>) -> Result<(), Halt> {
    let held = engine.locks.all();
    let run = engine.run_id();
    // The loop ends when no lock had to be re-acquired. Each host may have rebooted once in the meantime; a lock that is lost again and again
    // counts as lost.
    let mut attempts = 0..=held.len();
    loop {
        let renewed = renewed(&held, run).await;
        let mut again = false;
        for ((host, lock, change), renewed) in held.iter().zip(renewed) {
            match renewed {
                Ok(Renewed::Ours) | Err(_) => {}
                Ok(Renewed::Lost) => engine.locks.mark_lost(host),
                Ok(Renewed::None) => {
                    again = true;
                    match change.take(lock, &own_holder(engine), None).await {
                        Ok(None) if engine.locks.take_expected_boot(host) => {}
                        Ok(None) => engine.warn_once(format!("{host} rebooted; lock re-acquired")),
                        Ok(Some(_)) | Err(_) => engine.locks.mark_lost(host),
                    }
                }
            }
        }
        if !again || engine.locks.lost().is_some() {
            break;
        }
        if attempts.next().is_none() {
            held.iter().for_each(|(host, ..)| engine.locks.mark_lost(host));
        }
    }
    engine.stop_if_asked()
}

/// Takes the host's lock again if a reboot has removed it, and returns whether it did.
pub(crate) async fn relock_after_boot(engine: &Engine<'_>, host: &str) -> bool {
    let held = engine.locks.all().into_iter().find(|(name, ..)| name == host);
    let Some((_, lock, change)) = held else { return false };
    matches!(change.renew(&lock, engine.run_id()).await, Ok(Renewed::None)) && confirm(engine).await.is_ok()
}

/// Releases all locks. Where the outcome on a host is unknown, the locks stay, since work may still be running there; the next run from this
/// machine takes them over.
pub(crate) async fn release(engine: &Engine<'_>) {
    let held = std::mem::take(&mut *engine.locks.held());
    let run = engine.run_id();
    let mut each: Vec<BoxFuture<'_, Option<String>>> = Vec::new();
    for (host, of) in &held {
        each.push(Box::pin(async move {
            let left = tokio::time::timeout(GIVE_BACK, of.change.leave(&of.lock, run)).await;
            let why = match left {
                Ok(Ok(_)) => return None,
                Ok(Err(error)) => error.to_string(),
                Err(_) => format!("{host}: no answer within {} s", GIVE_BACK.as_secs()),
            };
            Some(format!("the lock on {host} was not released ({why}); the next run from this machine takes it over"))
        }));
    }
    join_all(each).await.into_iter().flatten().for_each(|text| engine.warn_once(text));
}

/// Renews these locks, and returns what each host says.
async fn renewed(locks: &[(String, Lock, Change)], run: &str) -> Vec<Result<Renewed, RemoteError>> {
    let mut each: Vec<BoxFuture<'_, Result<Renewed, RemoteError>>> = Vec::new();
    for (_, lock, change) in locks {
        each.push(Box::pin(change.renew(lock, run)));
    }
    join_all(each).await
}

/// Describes the holder of a lock in a message.
fn describe_holder(host: &str, held: &Held) -> String {
    let Holder { run, user, from, since, what } = &held.holder;
    if run.is_empty() {
        return format!("{host} is locked by an unknown holder: quorate did not write that lock");
    }
    let silent = held.silent.as_secs();
    format!(
        "{host} is locked by run {run} of {user} on {from}, started {since} ({what}); last sign of life {silent} s ago"
    )
}

fn not_taken(failures: Vec<Failure>) -> Halt {
    let faults: Vec<Fault> = failures.iter().map(|failure| failure.fault).collect();
    let reasons: Vec<String> = failures.into_iter().map(|failure| failure.msg).collect();
    Halt::new(
        worst(&faults).unwrap_or(Fault::Failed),
        format!("could not take the lock: {}", reasons.join("; ")),
        "the rolling play did not start; locking needs root on the host (`become: true`) and disk space for a \
               small file",
    )
}

/// Returns the name of the lock that a play needs: its guard's, or that of a module in its tasks or handlers.
fn lock_of(play: &Play, guard: Option<&'static str>) -> Option<&'static str> {
    let mut name = guard;
    play.each_task(&mut |task| name = name.or(lock_of_task(task)));
    name.or_else(|| play.handlers.iter().find_map(|handler| lock_of_task(&handler.task)))
}

fn lock_of_task(task: &Task) -> Option<&'static str> {
    modules::find(&task.module)?.lock
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::Source;
    use crate::playbook;

    fn lock(play: &str) -> Option<&'static str> {
        let source = Source::new("pb.yml", format!("- hosts: all\n  {play}\n"));
        lock_of(&playbook::from_source(&source, &modules::vocabulary()).unwrap().plays[0], None)
    }

    #[test]
    fn a_play_needs_the_locks_of_all_its_modules() {
        assert_eq!(lock("tasks: [etcd_restore: {backup: b}]"), Some("etcd"));
        assert_eq!(lock("tasks: [{block: [debug: {}], always: [etcd_restore: {backup: b}]}]"), Some("etcd"));
        assert_eq!(lock("handlers: [{name: h, etcd_restore: {backup: b}}]"), Some("etcd"));
        assert_eq!(lock("tasks: [etcd_facts: {}]"), None);
    }
}
