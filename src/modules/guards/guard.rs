//! The guard of a rolling play: it decides which host is next, and whether it may be touched.

mod all;
mod built_in;
pub(crate) mod carriers;
pub(crate) mod jobs;
mod last_words;
#[doc(hidden)]
pub mod partial;
#[doc(hidden)]
pub mod search;
#[doc(hidden)]
pub mod shutdowns;
#[doc(hidden)]
pub mod unasked;
#[doc(hidden)]
pub mod waits;
#[doc(hidden)]
pub mod whole_host;

use crate::events::{Fault, Kind, Verdict};
use crate::playbook::TaskOrder;
use crate::remote::GateRule;
use crate::transport::BoxFuture;

use crate::{Failure, Fleet};

pub use all::AllGuards;
pub use built_in::GUARDS;
pub(crate) use last_words::last_words;

/// The name of the lock on the hosts of a cluster while a run works on it. It is one lock for all systems, so that a host with members of several
/// clusters belongs to one run at a time; earlier releases knew only etcd, and look for this name.
pub(crate) const LOCK: &str = "etcd";

/// The question to a guard: which of the remaining hosts may be next.
pub struct Ask<'a> {
    /// All hosts of the play; probing a host connects if necessary.
    pub fleet: &'a dyn Fleet,
    /// The hosts not yet touched, in the play's order; never empty.
    pub remaining: &'a [String],
    /// The hosts already done, in that order.
    pub done: &'a [String],
    /// `rolling.order:`.
    pub order: TaskOrder,
    /// Emits an event: `Progress` or `Warning`.
    pub say: &'a (dyn Fn(Kind) -> Result<(), Failure> + Send + Sync),
}

/// A guard's answer.
#[derive(Clone, Debug)]
pub struct Choice {
    /// The next host; must be one of the remaining hosts.
    pub host: String,
    /// Whether the host may be touched, and why.
    pub verdict: Verdict,
    /// The fault of a refusal once this run has changed something: a member down, the quorum lost, or a plain failure.
    pub fault: Fault,
}

/// The guard of a quorum system.
pub trait Guard: Send + Sync {
    /// Chooses the next host, and decides whether it may be touched now.
    ///
    /// # Errors
    /// If the cluster could not be queried; that counts as a refusal too.
    fn next<'a>(&'a self, ask: Ask<'a>) -> BoxFuture<'a, Result<Choice, Failure>>;

    /// Chooses a host whose member is broken, for a play that has not stopped a healthy member yet. `modules` are the play's modules that work on a
    /// quorum system. Without such a host, [`Guard::next`] decides.
    ///
    /// # Errors
    /// As [`Guard::next`].
    fn next_to_mend<'a>(
        &'a self,
        ask: Ask<'a>,
        modules: &'a [&'a str],
    ) -> BoxFuture<'a, Result<Option<Choice>, Failure>> {
        let _ = (ask, modules);
        Box::pin(std::future::ready(Ok(None)))
    }

    /// The name of the lock that a run holds on every host of the play, if only one run may work on the system at a
    /// time.
    fn lock(&self) -> Option<&'static str> {
        None
    }

    /// Whether the engine waits for the members on a host after each turn, whatever its tasks were. A system with modules of its own waits in these.
    fn waits_after_turn(&self) -> bool {
        false
    }

    /// The guard for tasks of any kind, if there is one; otherwise this guard covers only rolling plays.
    fn any_task(&self) -> Option<&dyn AnyTask> {
        None
    }
}

/// The names by which the members of a system are found on a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Signs {
    /// Names of their units, with the suffix: `etcd.service`. In them, `*` matches anything, as in `patroni@*.service`.
    pub units: Vec<String>,
    /// Names of their programs, in which `*` matches anything.
    pub programs: Vec<String>,
}

impl Signs {
    /// Whether a unit with this name that runs this program is a member.
    #[must_use]
    pub fn fit(&self, unit: &str, program: Option<&str>) -> bool {
        fits_one(&self.units, unit) || program.is_some_and(|program| fits_one(&self.programs, program))
    }
}

/// Whether one of these names, in which `*` matches anything, is the name of a unit or program.
pub(crate) fn fits_one(known: &[String], name: &str) -> bool {
    known.iter().any(|known| wildmatch::WildMatch::new(known).matches(name))
}

/// The members of one system on a host, by unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OnHost {
    /// The host.
    pub host: String,
    /// The members' units.
    pub units: Vec<String>,
}

/// A request to stop members, made for tasks of any kind.
#[derive(Clone, Copy)]
pub struct PermissionRequest<'a> {
    /// The hosts of the inventory; probing a host connects if necessary.
    pub fleet: &'a dyn Fleet,
    /// The hosts whose members are to be stopped, in the order of their requests; never empty.
    pub waiting: &'a [OnHost],
    /// All members that the run has found, including those to be stopped.
    pub known: &'a [OnHost],
    /// Emits an event: `Progress` or `Warning`.
    pub say: &'a (dyn Fn(Kind) -> Result<(), Failure> + Send + Sync),
}

/// The former name of [`PermissionRequest`].
#[deprecated(note = "renamed to `PermissionRequest`")]
pub type Wish<'a> = PermissionRequest<'a>;

/// The state of members after a task that had permission to stop them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum After {
    /// They serve requests, and have caught up with the others.
    Back,
    /// They were stopped, and nothing will start them.
    Stopped,
}

/// The state of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The cluster's name, for display.
    pub cluster: String,
    /// The number of members.
    pub members: usize,
    /// The members that do not serve requests, each with the reason.
    pub out: Vec<(String, String)>,
}

/// A cluster as the guard sees it now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cluster {
    /// The cluster's name, for display.
    pub name: String,
    /// Its members.
    pub members: Vec<Member>,
    /// Why its members are not known, if so.
    pub problem: Option<String>,
}

/// A member as the guard sees it now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The host.
    pub host: String,
    /// The unit; empty if it is not known.
    pub unit: String,
    /// Why the member does not count as healthy, if so.
    pub health: Result<(), String>,
    /// Whether it leads the others; `None` if that is not known, or if there is no leader.
    pub leads: Option<bool>,
    /// Why it may stop now, or why it may not.
    pub may_stop: Result<String, String>,
    /// Whether its host could not be asked, so that nothing is known about it.
    pub not_asked: bool,
    /// Whether its own host has shown that it does not run, or does not listen.
    pub down: bool,
}

/// A guard for tasks of any kind: it finds the members, decides which may be stopped, and waits until they are back.
pub trait AnyTask: Send + Sync {
    /// Returns the names by which members are found on the host.
    fn signs(&self, fleet: &dyn Fleet, host: &str) -> Signs;

    /// Returns all hosts of the inventory that have a member of the first waiting host's cluster.
    ///
    /// # Errors
    /// If no member reports who belongs to the cluster.
    fn cluster<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Vec<String>, Failure>>;

    /// Chooses the next of the waiting hosts, and decides whether its members may be stopped now.
    ///
    /// # Errors
    /// If the cluster could not be queried; that counts as a refusal too.
    fn next_to_stop<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Choice, Failure>>;

    /// Takes back what was done to prepare the members of the first waiting host for a stop that does not happen.
    ///
    /// # Errors
    /// If they stay prepared.
    fn call_off<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move { self.back(request).await.map(drop) })
    }

    /// Waits until the members of the first waiting host are back.
    ///
    /// # Errors
    /// If they do not come back; the failure includes their last log lines.
    fn back<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<After, Failure>>;

    /// Returns the state of each cluster that has one of these members.
    fn conditions<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Condition>>;

    /// Checks before the run that the guard can do its work on a host; with `ask`, also that its question can be asked there.
    ///
    /// # Errors
    /// If the guard's own configuration does not fit the host. A member that does not answer is no error.
    fn fits<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, ask: bool) -> BoxFuture<'a, Result<(), Failure>> {
        let _ = (fleet, host, ask);
        Box::pin(std::future::ready(Ok(())))
    }

    /// Returns how the gate of a member decides while no run does, if the guard knows.
    fn gate_rule<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, unit: &'a str) -> BoxFuture<'a, Option<GateRule>> {
        let _ = (fleet, host, unit);
        Box::pin(std::future::ready(None))
    }

    /// Returns the files whose change stops a member on the host. In them, `*` matches any text.
    fn files(&self, fleet: &dyn Fleet, host: &str) -> Vec<String> {
        let _ = (fleet, host);
        Vec::new()
    }

    /// Renews the locks that [`AnyTask::next_to_stop`] has taken in clusters themselves.
    fn renew_locks<'a>(&'a self, fleet: &'a dyn Fleet) -> BoxFuture<'a, ()> {
        let _ = fleet;
        Box::pin(std::future::ready(()))
    }

    /// Releases the locks that [`AnyTask::next_to_stop`] has taken in clusters themselves.
    fn release_locks<'a>(&'a self, fleet: &'a dyn Fleet) -> BoxFuture<'a, ()> {
        let _ = fleet;
        Box::pin(std::future::ready(()))
    }

    /// Returns what may be wrong with the guard's own configuration, after [`AnyTask::fits`] has looked at the hosts.
    fn doubts(&self, fleet: &dyn Fleet) -> Vec<String> {
        let _ = fleet;
        Vec::new()
    }

    /// Returns all clusters of the inventory that the guard knows or that have one of the known members, with the state of each member.
    fn clusters<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Cluster>> {
        let _ = request;
        Box::pin(std::future::ready(Vec::new()))
    }
}

/// The guards, by their names in `rolling.guard:`.
#[derive(Clone, Copy)]
pub struct Guards(pub &'static [(&'static str, &'static dyn Guard)]);

impl Guards {
    /// Finds a guard by name.
    #[must_use]
    pub fn find(&self, name: &str) -> Option<&'static dyn Guard> {
        self.0.iter().find(|(known, _)| *known == name).map(|(_, guard)| *guard)
    }

    /// Returns the guard for tasks of any kind, if there is one.
    #[must_use]
    pub fn for_any_task(&self) -> Option<(&'static dyn Guard, &'static dyn AnyTask)> {
        self.0.iter().find_map(|(_, guard)| Some((*guard, guard.any_task()?)))
    }

    /// The names of all guards.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(name, _)| *name)
    }
}

impl std::fmt::Debug for Guards {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_is_known_by_its_unit_or_by_its_program() {
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        let signs = Signs { units: names(&["web.service", "db@*.service"]), programs: names(&["etcd*"]) };
        assert!(signs.fit("web.service", None) && signs.fit("db@15-main.service", None));
        assert!(!signs.fit("db.service", None) && !signs.fit("my-web.service", Some("nginx")));
        assert!(signs.fit("store.service", Some("etcd3")));
    }
}
