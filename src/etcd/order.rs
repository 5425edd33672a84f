//! The order in which members are processed: unhealthy ones first, then followers, the leader last.

use super::answer::Health;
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
pub(crate) fn may_mend(view: &ClusterView, host: &str) -> Result<(), String> {
    let others = view.hosts.iter().filter(|(name, _)| *name != host).filter_map(|(_, told)| told.as_ref().ok());
    let serving: Vec<_> = others.filter(|member| member.read.is_ok()).collect();
    let Some(one) = serving.first() else { return Ok(()) };
    let voters = one.members.iter().filter(|entry| !entry.learner).count();
    if serving.len() >= quorum(voters) {
        return Ok(());
    }
    Err(format!(
        "{host} does not serve, but the cluster may need its vote: only {} of {voters} members are known to serve; bring another member back first",
        serving.len()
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
        let entry = |id| crate::etcd::MemberEntry {
            id,
            name: String::new(),
            peer_urls: vec![],
            client_urls: vec![],
            learner: false,
        };
        view.hosts.values_mut().flatten().for_each(|member| member.members = (1..=3).map(entry).collect());
        assert_eq!(may_mend(&view, "h3"), Ok(()));
        view.hosts.insert("h2".to_owned(), Err("refused".to_owned()));
        assert!(may_mend(&view, "h3").unwrap_err().contains("only 1 of 3"));
        // No quorum is left that a restart could cost.
        view.hosts.insert("h1".to_owned(), Err("no leader".to_owned()));
        assert_eq!(may_mend(&view, "h3"), Ok(()));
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
