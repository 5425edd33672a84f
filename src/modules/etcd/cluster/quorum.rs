//! Detects a cluster that lost its quorum before a run changed anything: that is an emergency, not an ordinary refusal.

use futures_util::future::join_all;

use crate::etcd::host::facts::Facts;
use crate::etcd::host::failures::{followed_by, is_not_running};
use crate::etcd::host::unit::unit_on;
use crate::events::Fault;
use crate::remote::UnitState;
use crate::{Failure, Fleet, etcd_rules};

use super::survey::PAUSE;

/// For how many looks a cluster must lack its quorum if members only know no leader: they also know none during an election, which takes one to two
/// seconds; ten looks are 5 s.
const LOOKS: usize = 10;
/// For how many looks members are watched if some are out but a quorum is left: more may be about to go. Four looks are 2 s, and a stop takes tenths.
const LOOKS_WHILE_ENOUGH: usize = 4;

/// The fact that the preflight leaves once all its checks have passed.
const FOUND: &str = "etcd_roll";

/// Adds what a failure means for the cluster, when a host's member is checked before anything is changed: if the quorum is certainly lost, the
/// failure becomes that, whatever else was found.
pub(crate) async fn or_lost<T>(fleet: &dyn Fleet, unit: &str, found: Result<T, Failure>) -> Result<T, Failure> {
    match found {
        Err(failure) if failure.fault == Fault::Refused => Err(by_quorum(fleet, unit, failure).await),
        found => found,
    }
}

async fn by_quorum(fleet: &dyn Fleet, unit: &str, failure: Failure) -> Failure {
    match lost(fleet, unit).await {
        Some(words) => Failure { fault: Fault::QuorumLost, ..followed_by(failure, &words) },
        None if is_not_running(fleet, &failure) => {
            let advice = "correct the cause and start that member (`quorate run etcd-restart` starts it first), or replace it (`etcd-replace`)";
            followed_by(failure, advice)
        }
        None => failure,
    }
}

/// Adds what a failure means after the preflight, which found every member up: a member that is stopped now has gone down since, and the exit code
/// must not claim that all members are still up.
pub(crate) async fn or_down<T>(fleet: &dyn Fleet, unit: &str, found: Result<T, Failure>) -> Result<T, Failure> {
    // A tool that no longer finds a member has failed; that is not a refusal.
    let failure = match found {
        Err(failure) if matches!(failure.fault, Fault::Refused | Fault::Failed) => failure,
        other => return other,
    };
    let failure = by_quorum(fleet, unit, failure).await;
    if failure.fault == Fault::QuorumLost {
        return Err(failure);
    }
    let hosts = fleet.hosts();
    let were_up = hosts.first().is_some_and(|host| fleet.var(host, FOUND).is_some());
    let known = join_all(hosts.iter().filter(|_| were_up).map(|host| known(fleet, unit, host))).await;
    Err(match one_down(known.into_iter().flatten()) {
        Some(words) => Failure { fault: Fault::MemberDown, ..followed_by(failure, &words) },
        None => failure,
    })
}

/// Returns the message about a member that has gone down since the preflight.
fn one_down(mut known: impl Iterator<Item = Known>) -> Option<String> {
    let stopped = known.find_map(|one| if let Known::Stopped(words) = one { Some(words) } else { None })?;
    Some(format!("a member has gone down since the preflight found all members up: {stopped}"))
}

/// The certain state of a host's member. If nothing is known, as with a wrong password or an unknown unit, that proves nothing.
enum Known {
    /// Its unit exists and has no process.
    Stopped(String),
    /// systemd does not call its unit active: it is starting or stopping.
    Passing,
    /// It answers: the number of members in its list, and whether it knows a leader.
    Answers { host: String, members: usize, leader: bool },
}

impl Known {
    fn is_out_or_going(&self) -> bool {
        !matches!(self, Self::Answers { leader: true, .. })
    }
}

/// Returns why the quorum is lost, if that is certain; for only part of a cluster it never is.
async fn lost(fleet: &dyn Fleet, unit: &str) -> Option<String> {
    let hosts = fleet.hosts();
    if fleet.var(hosts.first()?, "ansible_limit").is_some() {
        return None;
    }
    let mut words = None;
    for look in 0..LOOKS {
        if look > 0 {
            tokio::time::sleep(PAUSE).await;
        }
        let known = join_all(hosts.iter().map(|host| known(fleet, unit, host))).await;
        let mut known: Vec<Known> = known.into_iter().flatten().collect();
        words = too_few(hosts.len(), &known);
        let all_well = !known.iter().any(Known::is_out_or_going);
        if words.is_none() && (all_well || look + 1 >= LOOKS_WHILE_ENOUGH) {
            return None;
        }
        // Members that are stopped do not come back within moments.
        known.retain(|one| !matches!(one, Known::Answers { leader: false, .. }));
        if too_few(hosts.len(), &known).is_some() {
            break;
        }
    }
    words
}

/// Returns the message if so many members are out that the others are not a quorum.
fn too_few(hosts: usize, known: &[Known]) -> Option<String> {
    let others = |one: &Known| matches!(one, Known::Answers { members, .. } if *members != hosts);
    if known.iter().any(others) {
        return None;
    }
    let out = known.iter().filter_map(|one| match one {
        Known::Stopped(words) => Some(words.clone()),
        Known::Answers { leader: true, .. } | Known::Passing => None,
        Known::Answers { host, .. } => Some(format!("{host} knows no leader")),
    });
    let (out, quorum): (Vec<String>, usize) = (out.collect(), etcd_rules::quorum(hosts));
    let lost = hosts.saturating_sub(out.len()) < quorum;
    lost.then(|| format!("the quorum is lost: {quorum} of {hosts} members are needed, but {}", out.join(", ")))
}

async fn known(fleet: &dyn Fleet, unit: &str, host: &str) -> Option<Known> {
    let probe = fleet.probe(host).await.ok()?;
    if let Ok(facts) = Facts::gather(fleet, &probe, unit).await
        && let Ok(member) = facts.view().await
    {
        let members = member.members.len();
        let leader = member.leader.is_some();
        return Some(Known::Answers { host: host.to_owned(), members, leader });
    }
    let name = unit_on(fleet, &probe, unit).await.ok()?;
    let state = probe.unit(&name).await.ok().filter(UnitState::exists)?;
    match (state.main_pid(), state.active_state()) {
        (None, now) => Some(Known::Stopped(format!("on {host} {name} is {now}"))),
        (Some(_), "active") => None,
        (Some(_), _) => Some(Known::Passing),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stopped(count: usize) -> Vec<Known> {
        (0..count).map(|_| Known::Stopped("on a etcd.service is failed".to_owned())).collect()
    }

    fn answers(members: usize, leader: bool) -> Known {
        Known::Answers { host: "b".to_owned(), members, leader }
    }

    #[test]
    fn a_quorum_is_lost_if_too_few_members_serve() {
        for (members, most) in [(1, 0), (2, 0), (3, 1), (4, 1), (5, 2), (7, 3)] {
            assert_eq!(too_few(members, &stopped(most)), None, "{members}");
            assert!(too_few(members, &stopped(most + 1)).is_some(), "{members}");
        }
        let mut two = stopped(1);
        two.push(answers(3, true));
        assert_eq!(too_few(3, &two), None);
        two.push(answers(3, false));
        assert_eq!(
            too_few(3, &two).unwrap(),
            "the quorum is lost: 2 of 3 members are needed, but on a etcd.service is failed, b knows no leader"
        );
    }

    #[test]
    fn a_stopped_member_is_reported_and_one_without_a_leader_is_not_down() {
        assert_eq!(one_down([answers(3, true), answers(3, false), Known::Passing].into_iter()), None);
        let words = one_down([answers(3, true)].into_iter().chain(stopped(1))).unwrap();
        assert!(words.contains("on a etcd.service is failed"), "{words}");
    }

    #[test]
    fn hosts_outside_the_cluster_are_not_judged() {
        let mut known = stopped(2);
        known.push(answers(5, true));
        assert_eq!(too_few(3, &known), None);
        known.push(answers(3, false));
        assert_eq!(too_few(3, &known), None);
    }
}
