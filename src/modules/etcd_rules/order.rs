//! The order in which members are processed: unhealthy ones first, then followers, the leader last.

use std::collections::BTreeSet;

use super::answer::{Health, MemberEntry};
use super::view::{ClusterView, quorum};

/// A member's place in the order; lower ranks come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// The member is unhealthy or does not answer every request: stopping it costs nothing, stopping another may cost the quorum.
    Sick,
    /// A follower.
    Follower,
    /// The leader: up to 3.0 stopping it costs an election, so that a rolling play causes only one.
    Leader,
}

/// Returns the rank of the member on `host` in this view.
fn rank(view: &ClusterView, host: &str) -> Rank {
    match view.hosts.get(host) {
        Some(Ok(member)) if member.health == Health::Healthy && member.read.is_ok() => {
            if member.leader == Some(member.id) { Rank::Leader } else { Rank::Follower }
        }
        _ => Rank::Sick,
    }
}

/// Returns the next host among `remaining`; hosts of the same rank keep their order.
#[must_use]
pub fn next<'h>(view: &ClusterView, remaining: &'h [String]) -> Option<(&'h str, Rank)> {
    remaining.iter().map(|host| (host.as_str(), rank(view, host))).min_by_key(|(_, rank)| *rank)
}

/// Checks that the cluster can do without a member that runs and does not serve. Such a member may still vote: if others serve although they are too few
/// for a quorum, it does.
///
/// `members` is the member list; if it is empty, the hosts in the view count as the cluster. The members on the `unknown` hosts could not be asked. They
/// may serve, and so may members that are missing from the view.
pub(crate) fn may_mend(
    view: &ClusterView,
    host: &str,
    members: &[MemberEntry],
    unknown: &BTreeSet<String>,
) -> Result<(), String> {
    let others: Vec<_> = view.hosts.iter().filter(|(name, _)| *name != host).collect();
    let voters = match members {
        [] => others.len() + 1,
        members => members.iter().filter(|entry| !entry.learner).count(),
    };
    let serving = view.voters_serving_without(host);
    if serving >= quorum(voters) {
        return Ok(());
    }
    if others.iter().any(|(_, answer)| answer.as_ref().is_ok_and(|member| member.read.is_ok())) {
        return Err(format!(
            "{host} does not serve, but the cluster may need its vote: only {serving} of {voters} members are known to serve; bring another member back first"
        ));
    }
    // A restart costs nothing if the quorum is certainly lost, even with this member's vote.
    let missing = members.len().saturating_sub(others.len() + 1);
    let may_serve = missing + others.iter().filter(|(name, _)| unknown.contains(*name)).count();
    if may_serve == 0 || may_serve + 1 < quorum(voters) {
        return Ok(());
    }
    Err(format!(
        "{host} does not serve, but the cluster may need its vote: {may_serve} of {voters} members could not be asked; include their hosts in the run, \
         and check them with `quorate status`"
    ))
}

#[cfg(test)]
mod tests {
    use semver::Version;

    use super::super::version::{ClusterVersion, VersionAnswer};
    use super::super::view::MemberView;
    use super::*;

    fn view(leader: u64, sick: Option<&str>) -> ClusterView {
        let hosts = (1..=3).map(|id| {
            let member = MemberView {
                id,
                name: String::new(),
                cluster: 1,
                version: VersionAnswer { server: Version::new(2, 0, 5), cluster: ClusterVersion::Unknown },
                health: Health::Healthy,
                members: vec![],
                leader: Some(leader),
                index: 1,
                raft: None,
                term: 1,
                read: Ok(()),
                alarms: vec![],
                store: None,
            };
            let host = format!("h{id}");
            let told = if sick == Some(&host) { Err("refused".to_owned()) } else { Ok(member) };
            (host, told)
        });
        ClusterView { hosts: hosts.collect(), ..ClusterView::default() }
    }

    #[test]
    fn a_member_that_does_not_serve_is_kept_while_its_vote_may_be_needed() {
        let mut view = view(1, Some("h3"));

        view.hosts.values_mut().flatten().for_each(|member| member.members = members(3));
        assert_eq!(may_mend(&view, "h3", &members(3), &BTreeSet::new()), Ok(()));
        view.hosts.insert("h2".to_owned(), Err("refused".to_owned()));
        assert!(may_mend(&view, "h3", &members(3), &BTreeSet::new()).unwrap_err().contains("only 1 of 3"));
        // No quorum is left that a restart could cost.
        view.hosts.insert("h1".to_owned(), Err("no leader".to_owned()));
        assert_eq!(may_mend(&view, "h3", &members(3), &BTreeSet::new()), Ok(()));
    }

    fn members(size: u64) -> Vec<MemberEntry> {
        (1..=size)
            .map(|id| MemberEntry { id, name: String::new(), peer_urls: vec![], client_urls: vec![], learner: false })
            .collect()
    }

    /// Decides about h1. Each letter is another host, whose member serves (`s`), is down (`d`), or cannot be asked (`?`).
    fn mend(members: &[MemberEntry], others: &str) -> Result<(), String> {
        let mut view = ClusterView::default();
        let mut unknown = BTreeSet::new();
        for (id, state) in (1..).zip(format!("d{others}").chars()) {
            let member = MemberView { members: members.to_vec(), ..MemberView::sample(id) };
            view.hosts.insert(format!("h{id}"), if state == 's' { Ok(member) } else { Err(String::new()) });
            unknown.extend((state == '?').then(|| format!("h{id}")));
        }
        may_mend(&view, "h1", members, &unknown)
    }

    #[test]
    fn members_that_cannot_be_asked_are_not_a_lost_quorum() {
        for (size, others) in [(2, "?"), (3, "??"), (3, "d?"), (3, "d"), (3, ""), (5, "dd??"), (0, "d?")] {
            assert!(mend(&members(size), others).unwrap_err().contains("could not be asked"), "{size} {others}");
        }
    }

    #[test]
    fn a_member_is_mended_if_the_quorum_certainly_holds_or_is_certainly_lost() {
        for (size, others) in [(1, ""), (2, "d"), (3, "ss"), (3, "dd"), (5, "sss?"), (5, "ddd?"), (0, "dd")] {
            assert_eq!(mend(&members(size), others), Ok(()), "{size} {others}");
        }
    }

    #[test]
    fn a_learner_does_not_replace_the_vote_of_a_broken_member() {
        let mut members = members(4);
        members.last_mut().unwrap().learner = true;
        assert!(mend(&members, "sds").unwrap_err().contains("only 1 of 3"));
        assert_eq!(mend(&members, "ssd"), Ok(()));
    }

    #[test]
    fn followers_first_in_their_order_and_the_leader_last() {
        let mut remaining: Vec<String> = ["h1", "h2", "h3"].map(str::to_owned).to_vec();
        let mut order = Vec::new();
        while let Some((host, _)) = next(&view(1, None), &remaining) {
            order.push(host.to_owned());
            remaining.retain(|h| h != order.last().unwrap());
        }
        assert_eq!(order, ["h2", "h3", "h1"]);
    }

    #[test]
    fn an_unhealthy_member_is_upgraded_first() {
        let remaining: Vec<String> = ["h1", "h2", "h3"].map(str::to_owned).to_vec();
        assert_eq!(next(&view(1, Some("h3")), &remaining), Some(("h3", Rank::Sick)));
        assert_eq!(next(&view(1, None), &[]), None);
    }
}
