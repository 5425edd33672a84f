//! A look at the whole cluster: every member is queried at once, each through its own host.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures_util::future::join_all;

use crate::etcd::client::{Client, ClientError};
use crate::etcd::host::facts::{Facts, is_misled, is_not_asked};
use crate::etcd::host::failures::{is_not_running, is_not_started, mark_not_running, without_host};
use crate::etcd_rules::{self, Absence, ClusterView, MemberView, NotNow, may_stop};
use crate::events::Fault;
use crate::guards::guard::shutdowns::{Stops, allow, unless_held};
use crate::{Failure, Fleet, refused};

pub(crate) use crate::etcd::host::facts::{PATIENCE, PAUSE};

/// How long looks are repeated while all members serve reads: no member is down then, so waiting costs nothing, while a halt because of a slow minute
/// leaves a rolling play half done. This applies to a look that takes too long, to terms that differ while leaders change, and to a member that is
/// behind.
const PATIENCE_WHILE_ALL_SERVE: Duration = Duration::from_secs(60);

/// How long a member may take to catch up after its host has rebooted, as in `Times::LEAST`.
const BACK: Duration = Duration::from_secs(180);

/// Decides for how long looks at the cluster are worth repeating.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Patience {
    begun: Instant,
    /// When a look last found that all members serve reads. Under load one of them may miss a single read.
    all_served: Instant,
}

impl Patience {
    /// Starts now.
    pub(crate) fn new() -> Self {
        let now = Instant::now();
        Self { begun: now, all_served: now }
    }

    /// Leaves out a time that was spent on something else.
    pub(crate) fn pause(&mut self, time: Duration) {
        self.begun += time;
        self.all_served += time;
    }

    /// Notes a look, and returns whether to give up: soon if it found something that does not pass by itself, or if a member has been down for a while.
    pub(crate) fn note_look(&mut self, view: &ClusterView, may_pass: bool) -> bool {
        self.note_look_at(Instant::now(), serving(view) == view.hosts.len(), may_pass)
    }

    fn note_look_at(&mut self, now: Instant, all_serve: bool, may_pass: bool) -> bool {
        if all_serve {
            self.all_served = now;
        }
        let whole = now - self.begun;
        let since = now - self.all_served;
        whole > PATIENCE_WHILE_ALL_SERVE || since > PATIENCE || (!may_pass && whole > PATIENCE)
    }
}

/// Returns how many members answer a read through raft. Under an alarm, members that serve call themselves unhealthy.
pub(crate) fn serving(view: &ClusterView) -> usize {
    view.hosts.values().flatten().filter(|member| member.read.is_ok()).count()
}

/// Returns what a failure means if that many of the voters are healthy.
pub(crate) fn fault_by_quorum(sound: usize, voters: usize) -> Fault {
    if sound >= etcd_rules::quorum(voters) { Fault::MemberDown } else { Fault::QuorumLost }
}

/// Returns what a "no" after this look means for the operator. A member is not called down if another one answered in its place.
pub(crate) fn fault_of(view: &ClusterView) -> Fault {
    let sound = serving(view);
    let all = view.hosts.len();
    match fault_by_quorum(sound, all) {
        Fault::MemberDown if sound + view.misled.len() == all => Fault::Failed,
        fault => fault,
    }
}

/// A look at all members and, if a host was unreachable, its failure: then its member's state is unknown.
#[derive(Clone, Default)]
pub(crate) struct Look {
    pub(crate) view: ClusterView,
    pub(crate) lost: Option<Failure>,
    /// The hosts whose members could not be queried: that says nothing about these members.
    pub(crate) not_asked: BTreeSet<String>,
    /// The hosts whose members gave no answer and may serve all the same, for that reason or any other.
    pub(crate) unknown: BTreeSet<String>,
}

/// Whether the run was given permission to stop a member.
#[derive(Default)]
struct MayHaveStopped(AtomicBool);

/// Notes that a member may be stopped from now on.
pub(crate) fn may_stop_from_now(fleet: &dyn Fleet) {
    fleet.kept().of::<MayHaveStopped>().0.store(true, Ordering::Relaxed);
}

/// What one member has answered, or why it has not.
struct MemberAnswer {
    host: String,
    view: Result<MemberView, Failure>,
    /// What is known about a member without a view.
    absence: Option<Absence>,
}

impl Look {
    fn of(answers: Vec<MemberAnswer>, took: Duration) -> Self {
        let mut look = Self::default();
        look.view.took = took;
        for MemberAnswer { host, view, absence } in answers {
            look.view.absent.extend(absence.map(|absence| (host.clone(), absence)));
            if let Err(failure) = &view {
                look.note_failure(&host, failure);
            }
            let view = view.map_err(|failure| without_host(&host, &failure));
            look.view.hosts.insert(host, view);
        }
        look
    }

    fn note_failure(&mut self, host: &str, failure: &Failure) {
        if is_lost(failure) && self.lost.is_none() {
            self.lost = Some(failure.clone());
        }
        if is_misled(failure) {
            self.view.misled.insert(host.to_owned());
        }
        if is_not_asked(failure) {
            self.not_asked.insert(host.to_owned());
        }
        if is_unknown(failure) {
            self.unknown.insert(host.to_owned());
        }
    }

    /// Returns what a "no" after this look means for the operator; `fault` is what it means after a stop, when a quorum that is not known to hold
    /// counts as lost.
    pub(crate) fn fault(&self, fleet: &dyn Fleet, fault: Fault) -> Fault {
        let stopped = fleet.kept().of::<MayHaveStopped>().0.load(Ordering::Relaxed);
        if stopped { fault } else { before_a_stop(&self.view, self.not_asked.len(), fault) }
    }
}

/// Adjusts the fault while the run has not stopped anything: members that could not be queried are assumed to serve as before.
fn before_a_stop(view: &ClusterView, not_asked: usize, fault: Fault) -> Fault {
    let may_serve = serving(view) + view.misled.len() + not_asked;
    let all = view.hosts.len();
    match fault {
        Fault::MemberDown | Fault::QuorumLost if not_asked > 0 => match fault {
            _ if may_serve < etcd_rules::quorum(all) => Fault::QuorumLost,
            Fault::MemberDown if may_serve < all => Fault::MemberDown,
            _ => Fault::Unreachable,
        },
        fault => fault,
    }
}

/// The reason why a member may not stop, with the look that found it.
struct Against {
    reason: NotNow,
    look: Look,
}

/// The facts of all hosts, gathered once, and the looks at the cluster that use them.
pub(crate) struct Survey {
    /// The facts by host, or why they are unavailable.
    pub(crate) facts: BTreeMap<String, Result<Facts, Failure>>,
    /// Members without a host that the run knows, by name; queried through another member's host, if possible.
    strangers: Vec<(String, Option<Client>)>,
    /// What the hosts of such members say, if their units are not running.
    stopped: BTreeMap<String, Failure>,
    /// Whether looks leave out alarms of the kind `NOSPACE`.
    past_no_space: bool,
    /// Where the looks are shared that serve all hosts of a task.
    joint: Option<(String, Arc<Joint<Look>>)>,
}

/// One answer for what all hosts of a task ask at the same time. A host that asks while another one is finding the answer gets that answer, which is
/// no older than a look may be. Otherwise N members would be queried N times each at once, and no answer would come soon enough to count: three
/// members of 2.x with passwords, where each request costs a member a bcrypt hash, took 6 to 7 s, and five over TLS 8 s (on two cores beside other
/// work, in the lab 2026-11-28 and 2026-12-20).
struct Joint<T>(tokio::sync::Mutex<Option<Found<T>>>);

/// The last answer.
struct Found<T> {
    /// The unit that the members run as.
    unit: String,
    /// When the answer was complete.
    ended: Instant,
    what: T,
}

impl<T> Default for Joint<T> {
    fn default() -> Self {
        Self(tokio::sync::Mutex::new(None))
    }
}

impl<T: Clone> Joint<T> {
    async fn of(&self, unit: &str, find: impl Future<Output = T>) -> T {
        let asked = Instant::now();
        let mut last = self.0.lock().await;
        if let Some(found) = last.as_ref().filter(|found| found.ended >= asked && found.unit == unit) {
            return found.what.clone();
        }
        let what = find.await;
        *last = Some(Found { unit: unit.to_owned(), ended: Instant::now(), what: what.clone() });
        what
    }
}

/// Gathers the facts of every host of the fleet, except the one whose facts are known.
pub(crate) async fn survey(fleet: &dyn Fleet, unit: &str, known: Option<&Facts>) -> Survey {
    let each = fleet.hosts().into_iter().map(|host| known_or_gathered(fleet, unit, host, known));
    let facts = join_all(each).await.into_iter().collect();
    Survey::around(facts, Vec::new())
}

/// Returns a survey for a task that runs on every host at once: the facts and the looks at the members are shared by all of them.
pub(crate) async fn joint_survey(fleet: &dyn Fleet, unit: &str) -> Survey {
    let all = fleet.kept().of::<Joint<BTreeMap<String, Result<Facts, Failure>>>>();
    let facts = all.of(unit, async { survey(fleet, unit, None).await.facts }).await;
    Survey { joint: Some((unit.to_owned(), fleet.kept().of())), ..Survey::around(facts, Vec::new()) }
}

/// Gathers the facts of one host, unless they are the known ones.
async fn known_or_gathered(
    fleet: &dyn Fleet,
    unit: &str,
    host: String,
    known: Option<&Facts>,
) -> (String, Result<Facts, Failure>) {
    match known.filter(|facts| facts.host() == host) {
        Some(facts) => (host, Ok(facts.clone())),
        None => gathered(fleet, unit, host).await,
    }
}

/// Gathers the facts of one host, by its name.
async fn gathered(fleet: &dyn Fleet, unit: &str, host: String) -> (String, Result<Facts, Failure>) {
    let facts = async { Facts::gather(fleet, &fleet.probe(&host).await?, unit).await }.await;
    (host, facts)
}

impl Survey {
    /// Returns a survey with these facts, and with other members of their cluster.
    pub(crate) fn around(
        facts: BTreeMap<String, Result<Facts, Failure>>,
        strangers: Vec<(String, Option<Client>)>,
    ) -> Self {
        Self { facts, strangers, stopped: BTreeMap::new(), past_no_space: false, joint: None }
    }

    /// Returns the survey with the reasons to report for these other members if they do not answer.
    pub(crate) fn with_stopped(self, stopped: Vec<(String, Failure)>) -> Self {
        Self { stopped: stopped.into_iter().collect(), ..self }
    }

    /// Returns the survey without this one of the other members.
    pub(crate) fn without_stranger(mut self, name: &str) -> Self {
        self.strangers.retain(|(other, _)| other != name);
        self
    }

    /// Returns the survey with looks that leave out alarms of the kind `NOSPACE`: for modules that free space.
    pub(crate) fn past_no_space(self) -> Self {
        Self { past_no_space: true, ..self }
    }

    /// Returns the survey with clients that report a lost connection at once.
    pub(crate) fn once(self) -> Self {
        let facts = self.facts.into_iter().map(|(host, facts)| (host, facts.map(Facts::once))).collect();
        Self { facts, ..self }
    }

    /// Queries every member now.
    pub(crate) async fn look(&self) -> ClusterView {
        self.reached().await.view
    }

    /// Queries every member until the answers are `enough`, for as long as an election or a slow moment may last. Returns the last answers.
    pub(crate) async fn look_until(&self, enough: impl Fn(&ClusterView) -> bool) -> ClusterView {
        let begun = Instant::now();
        loop {
            let view = self.look().await;
            if enough(&view) || begun.elapsed() >= PATIENCE {
                return view;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Queries every member now, and reports whether all hosts were reached.
    pub(crate) async fn reached(&self) -> Look {
        let look = match &self.joint {
            Some((unit, joint)) => joint.of(unit, self.all_reached()).await,
            None => self.all_reached().await,
        };
        Look { view: if self.past_no_space { look.view.past_no_space() } else { look.view }, ..look }
    }

    /// Takes a look that includes every alarm.
    pub(crate) async fn look_at_all(&self) -> ClusterView {
        self.all_reached().await.view
    }

    async fn all_reached(&self) -> Look {
        let started = Instant::now();
        let on_hosts = join_all(self.facts.iter().map(|(host, facts)| ask_on_host(host, facts)));
        let strangers = join_all(self.strangers.iter().map(|(name, client)| self.ask_stranger(name, client.as_ref())));
        let (mut answers, of_strangers) = tokio::join!(on_hosts, strangers);
        // A firewall may be all that keeps a member from answering another host.
        let silent =
            of_strangers.iter().filter(|answer| answer.view.is_err() && !self.stopped.contains_key(&answer.host));
        let silent: Vec<String> = silent.map(|answer| answer.host.clone()).collect();
        answers.extend(of_strangers);
        let mut look = Look::of(answers, started.elapsed());
        look.unknown.extend(silent);
        look
    }

    /// Queries a member through the host of another one.
    async fn ask_stranger(&self, name: &str, client: Option<&Client>) -> MemberAnswer {
        let view = view_from_afar(client).await;
        let stopped = self.stopped.get(name);
        // Only the member's own host can show that it is down.
        let absence = view.is_err().then_some(if stopped.is_some() { Absence::Down } else { Absence::NotAsked });
        let view = view.map_err(|why| stopped.cloned().unwrap_or_else(|| refused(name, why)));
        MemberAnswer { host: name.to_owned(), view, absence }
    }

    /// Looks until the host's member may stop, as long as the obstacle may pass; returns the look that allowed it.
    ///
    /// # Errors
    /// The remaining obstacle, as a refusal, since no host's turn has started; or the failure of an unreachable host.
    pub(crate) async fn may_stop(
        &self,
        fleet: &dyn Fleet,
        host: &str,
        accept_downtime: bool,
    ) -> Result<ClusterView, Failure> {
        self.asked(host, accept_downtime, Duration::MAX).await.map_err(|against| {
            let Against { reason, look } = *against;
            look.lost.unwrap_or_else(|| self.refusal(fleet, host, &reason))
        })
    }

    /// Returns the refusal to stop the host's member, which is marked if the reason is a member without a process.
    fn refusal(&self, fleet: &dyn Fleet, host: &str, reason: &NotNow) -> Failure {
        let refusal = refused(host, reason.with_remedy());
        let NotNow::Silent { host: silent, .. } = reason else { return refusal };
        match self.facts.get(silent) {
            Some(Err(failure)) if is_not_running(fleet, failure) => mark_not_running(fleet, refusal),
            _ => refusal,
        }
    }

    /// Looks until the member may stop, in the host's own turn and after the guard's permission: a member that went down since must be reported.
    ///
    /// # Errors
    /// The remaining obstacle, with the state of the cluster.
    pub(crate) async fn still_may_stop(&self, host: &str, accept_downtime: bool) -> Result<ClusterView, Failure> {
        self.may_stop_within(host, accept_downtime, Duration::MAX).await
    }

    /// Looks until the member may stop, in the host's own turn, but gives up after `longest`.
    ///
    /// # Errors
    /// As [`Survey::still_may_stop`].
    pub(crate) async fn may_stop_within(
        &self,
        host: &str,
        accept_downtime: bool,
        longest: Duration,
    ) -> Result<ClusterView, Failure> {
        self.asked(host, accept_downtime, longest).await.map_err(|against| {
            let Against { reason, look } = *against;
            // If a host is unreachable, it is unknown whether its member is down.
            let refused = look.lost.unwrap_or_else(|| refused(host, reason.with_remedy()));
            match fault_of(&look.view) {
                _ if is_lost(&refused) => refused,
                Fault::Failed => refused,
                fault => Failure { fault, ..refused },
            }
        })
    }

    async fn asked(&self, host: &str, accept_downtime: bool, longest: Duration) -> Result<ClusterView, Box<Against>> {
        let begun = Instant::now();
        let mut patience = Patience::new();
        loop {
            let look = self.reached().await;
            let over = patience.note_look(&look.view, true) || begun.elapsed() > longest;
            match self.verdict(&look.view, host, accept_downtime, 1, None).await {
                Ok(_) => return Ok(look.view),
                Err(reason) if over || !reason.may_pass() => {
                    return Err(Box::new(Against { reason: look.view.cause_of(reason), look }));
                }
                Err(_) => tokio::time::sleep(PAUSE).await,
            }
        }
    }

    /// Whether the host's member may stop now: all members' answers must allow it, and no host may go down before the members that are `left` to stop,
    /// this one included, are back. `gates` knows the shutdowns that wait for their turn. Returns the hosts that go down later, and when.
    pub(crate) async fn verdict(
        &self,
        view: &ClusterView,
        host: &str,
        accept_downtime: bool,
        left: usize,
        gates: Option<&dyn Fleet>,
    ) -> Result<Vec<(String, String)>, NotNow> {
        may_stop(view, host, accept_downtime)?;
        let each = self.facts.values().flatten().map(|facts| leaves(facts, Stops { left, back: BACK }, gates));
        let later: Result<Vec<_>, NotNow> = join_all(each).await.into_iter().collect();
        Ok(later?.into_iter().flatten().collect())
    }

    /// Checks that the cluster can do without the host's member, which runs and does not serve.
    pub(crate) async fn may_mend(&self, fleet: &dyn Fleet, look: &Look, host: &str) -> Result<(), String> {
        let members = match look.view.member_list() {
            Some(members) => members.to_vec(),
            // A member without a leader gives no complete view, but still has its list.
            None => {
                let lists = join_all(self.facts.values().flatten().map(|facts| facts.client.members())).await;
                lists.into_iter().flatten().max_by_key(Vec::len).unwrap_or_default()
            }
        };
        let mut unknown = look.unknown.clone();
        let without_facts = self.facts.iter().filter_map(|(other, facts)| Some((other, facts.as_ref().err()?)));
        for (other, failure) in without_facts.chain(&self.stopped) {
            if is_not_started(fleet, failure) {
                unknown.remove(other);
            }
        }
        etcd_rules::may_mend(&look.view, host, &members, &unknown)
    }

    /// Gathers the missing facts again where the host itself was reachable: a process may just have been starting.
    pub(crate) async fn gather_missing(&mut self, fleet: &dyn Fleet, unit: &str) {
        let missing = self.facts.iter().filter(|(_, facts)| facts.is_err()).map(|(host, _)| host.clone());
        let gathered = join_all(missing.map(|host| gathered(fleet, unit, host))).await;
        self.facts.extend(gathered);
    }

    /// Returns the first failure of a host rather than its member: unreachable, host key, become.
    #[must_use]
    pub(crate) fn unreachable(&self) -> Option<&Failure> {
        self.facts.values().filter_map(|facts| facts.as_ref().err()).find(|failure| is_lost(failure))
    }
}

/// Queries a member through its own host.
async fn ask_on_host(host: &str, facts: &Result<Facts, Failure>) -> MemberAnswer {
    let (view, is_out) = match facts {
        Ok(facts) => {
            let answer = facts.client.view().await;
            let is_closed = answer.as_ref().is_err_and(ClientError::refused);
            (facts.judged(answer).await, is_closed)
        }
        // Unless the failure is marked otherwise, the unit has no process.
        Err(failure) => (Err(failure.clone()), true),
    };
    let absence = view.as_ref().err().and_then(|failure| absence_of(failure, is_out));
    MemberAnswer { host: host.to_owned(), view, absence }
}

/// Returns what a failure on a member's own host shows. `is_out` says that no process, or no open port, was found.
fn absence_of(failure: &Failure, is_out: bool) -> Option<Absence> {
    if failure.fault == Fault::Unreachable {
        return Some(Absence::Unreachable);
    }
    if is_unknown(failure) { Some(Absence::NotAsked) } else { is_out.then_some(Absence::Down) }
}

/// Whether a member may serve in spite of this failure.
fn is_unknown(failure: &Failure) -> bool {
    failure.fault != Fault::Refused || is_misled(failure) || is_not_asked(failure)
}

/// Returns the view that a client on another host gets, or why it gets none.
async fn view_from_afar(client: Option<&Client>) -> Result<MemberView, String> {
    let client = client.ok_or("it has no client address that other hosts can reach; add its host to the inventory")?;
    client.view().await.map_err(|error| match error.refused() {
        true => format!("{} cannot connect to {}", client.host(), client.url()),
        false => format!("{error} (asked from {})", client.host()),
    })
}

/// Whether the failure is the host's and not its member's: then the member's state is unknown.
pub(crate) fn is_lost(failure: &Failure) -> bool {
    matches!(failure.fault, Fault::Unreachable | Fault::HostKey)
}

/// Checks that a host does not go down during these stops: it would take its member with it while quorate has another one down, and two would be down
/// at once (for example, a second host is rebooted while a member restarts). Returns when it goes down later.
async fn leaves(facts: &Facts, stops: Stops, gates: Option<&dyn Fleet>) -> Result<Option<(String, String)>, NotNow> {
    let host = facts.host();
    let outlook = facts.client.probe().outlook().await.map(|outlook| match gates {
        Some(fleet) => unless_held(fleet, &host, outlook),
        None => outlook,
    });
    match outlook {
        Ok(outlook) => match allow(&outlook, stops) {
            Ok(later) => Ok(later.map(|how| (host, how))),
            Err(how) => Err(NotNow::Leaves { host, how }),
        },
        Err(error) => Err(NotNow::silent(&host, Some(Absence::NotAsked), &without_host(&host, &error.into()))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns three members, of which `sound` answer for themselves; for `misled` of the rest, other members answer.
    fn view(sound: usize, misled: usize) -> ClusterView {
        let hosts = (0..3)
            .map(|n| (format!("h{n}"), if n < sound { Ok(MemberView::sample(n as u64)) } else { Err(String::new()) }));
        ClusterView {
            hosts: hosts.collect(),
            misled: (sound..sound + misled).map(|n| format!("h{n}")).collect(),
            ..ClusterView::default()
        }
    }

    #[tokio::test]
    async fn concurrent_callers_share_one_answer() {
        let (joint, times) = (Joint::default(), std::sync::atomic::AtomicU32::new(0));
        let ask = |unit: &'static str| {
            joint.of(unit, async {
                tokio::task::yield_now().await;
                times.fetch_add(1, std::sync::atomic::Ordering::Relaxed) + 1
            })
        };
        assert_eq!(join_all([ask("etcd"), ask("etcd"), ask("etcd")]).await, [1, 1, 1]);
        assert_eq!(ask("etcd").await, 2);
        assert_eq!(join_all([ask("etcd"), ask("etcd-events")]).await, [3, 4]);
    }

    /// A member that cannot be asked is not reported as down before the run may have stopped one.
    #[test]
    fn a_member_that_cannot_be_asked_is_not_reported_as_down_before_any_stop() {
        let of = |sound, not_asked| {
            let view = view(sound, 0);
            before_a_stop(&view, not_asked, fault_by_quorum(sound, 3))
        };
        assert_eq!([of(0, 3), of(1, 2), of(2, 1)], [Fault::Unreachable; 3]);
        // One is down for certain, and two would be enough if they serve; with two down they would not.
        assert_eq!([of(0, 2), of(1, 1), of(0, 1)], [Fault::Unreachable, Fault::Unreachable, Fault::QuorumLost]);
        assert_eq!([of(1, 0), of(2, 0)], [Fault::QuorumLost, Fault::MemberDown]);
        assert_eq!(before_a_stop(&view(3, 0), 0, Fault::Failed), Fault::Failed);
    }

    #[test]
    fn a_member_is_only_known_to_be_down_if_its_host_could_ask_it() {
        let not_asked = serde_json::Map::from_iter([(crate::NOT_ASKED.to_owned(), true.into())]);
        let failures = [
            ("h1", refused("h1", "stopped")),
            ("h2", refused("h2", "forwarding is forbidden").with(not_asked)),
            ("h3", Failure::lost("no route")),
        ];
        assert_eq!(absence_of(&refused("h4", "no answer within 3 s"), false), None);
        let answers = failures.map(|(host, failure)| MemberAnswer {
            host: host.to_owned(),
            absence: absence_of(&failure, true),
            view: Err(failure),
        });
        let look = Look::of(answers.into(), Duration::ZERO);
        assert_eq!(Vec::from_iter(look.unknown), ["h2", "h3"]);
        let absent = Vec::from_iter(look.view.absent.into_values());
        assert_eq!(absent, [Absence::Down, Absence::NotAsked, Absence::Unreachable]);
    }

    /// Under load a member may miss a read now and then: that does not shorten the minute, but a member that stays away does.
    #[test]
    fn looks_are_repeated_for_a_minute_unless_a_member_stays_away() {
        let over = |looks: &[(u64, bool)], may_pass| {
            let mut patience = Patience::new();
            let begun = patience.begun;
            looks
                .iter()
                .map(|&(at, all)| patience.note_look_at(begun + Duration::from_secs(at), all, may_pass))
                .collect()
        };
        let slow: Vec<bool> =
            over(&[(3, true), (9, false), (16, false), (20, true), (34, false), (45, true), (61, true)], true);
        assert_eq!(slow, [false, false, false, false, false, false, true]);
        let away: Vec<bool> = over(&[(3, true), (9, false), (17, false), (19, false)], true);
        assert_eq!(away, [false, false, false, true]);
        let for_good: Vec<bool> = over(&[(3, true), (16, true)], false);
        assert_eq!(for_good, [false, true]);
    }

    /// A member in whose place another one answers is not reported as down, and not ignored either.
    #[test]
    fn a_member_is_down_if_it_does_not_answer_and_unknown_if_another_answers() {
        let of = |sound, misled| fault_of(&view(sound, misled));
        assert_eq!([of(3, 0), of(2, 0), of(2, 1)], [Fault::Failed, Fault::MemberDown, Fault::Failed]);
        assert_eq!([of(1, 1), of(1, 2), of(0, 3)], [Fault::QuorumLost; 3]);
    }
}
