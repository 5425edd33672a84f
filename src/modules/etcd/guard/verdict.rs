//! The guard's answer about one member, with the numbers behind it.

use crate::etcd_rules::{self, ClusterView, Rank};
use crate::events::{Verdict, remaining};

/// Returns the verdict on the host's member. It has no numbers if the size of the cluster is unknown.
pub(super) fn of(view: &ClusterView, host: &str, may: bool, reason: String) -> Verdict {
    let voters = match view.member_list() {
        Some(members) => Some(members.iter().filter(|entry| !entry.learner).count()),
        // No member answers. A single host may be all that the run knows of a larger cluster.
        None => Some(view.hosts.len()).filter(|hosts| may && *hosts > 1),
    };
    Verdict {
        may,
        reason,
        left: voters.map(|_| view.voters_serving_without(host)),
        quorum: voters.map(etcd_rules::quorum),
    }
}

/// Returns why a member of a healthy cluster may stop.
pub(super) fn permission_reason(view: &ClusterView, host: &str, rank: Rank) -> String {
    let voters = view.hosts.len();
    let leads = rank == Rank::Leader
        || view.hosts.get(host).is_some_and(|told| told.as_ref().is_ok_and(|m| m.leader == Some(m.id)));
    let role = if leads { "the leader" } else { "a follower" };
    let remaining = remaining(voters.saturating_sub(1), etcd_rules::quorum(voters));
    format!("{role}; {voters} of {voters} healthy, {remaining}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::etcd_rules::{MemberEntry, MemberView};

    /// Returns `left` and `quorum` for the member on h1.
    fn numbers(size: u64, learners: &[u64], down: &[u64]) -> Option<(usize, usize)> {
        let entry = |id| MemberEntry {
            id,
            name: String::new(),
            peer_urls: vec![],
            client_urls: vec![],
            learner: learners.contains(&id),
        };
        let mut view = ClusterView::default();
        for id in 1..=size {
            let member = MemberView { members: (1..=size).map(entry).collect(), ..MemberView::sample(id) };
            view.hosts.insert(format!("h{id}"), if down.contains(&id) { Err(String::new()) } else { Ok(member) });
        }
        let verdict = of(&view, "h1", true, String::new());
        verdict.left.zip(verdict.quorum)
    }

    #[test]
    fn only_other_voters_that_serve_are_left() {
        assert_eq!([1, 2, 3].map(|size| numbers(size, &[], &[])), [(0, 1), (1, 2), (2, 2)].map(Some));
        assert_eq!(numbers(3, &[], &[1]), Some((2, 2)));
        assert_eq!(numbers(3, &[], &[1, 2, 3]), Some((0, 2)));
        assert_eq!(numbers(4, &[1], &[1]), Some((3, 2)));
        assert_eq!(numbers(4, &[4], &[1]), Some((2, 2)));
        assert_eq!(numbers(1, &[], &[1]), None);
    }
}
