//! Whether a member may join a cluster, or leave it for good.

use std::collections::BTreeSet;

use semver::Version;

use super::answer::MemberEntry;
use super::since;
use super::view::{ClusterView, MemberView, quorum};

/// A removal that leaves the cluster with its quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Removal {
    /// The member to remove.
    pub member: MemberEntry,
    /// The host that it serves on, if it serves.
    pub host: Option<String>,
    /// The host of another member, through which the cluster is told.
    pub through: String,
    /// Whether the member leads the cluster now.
    pub leads: bool,
    /// The ID of the member that leadership should move to.
    pub heir: u64,
    /// The members that remain.
    pub left: Vec<MemberEntry>,
}

/// Why a member may not be removed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RemovalRefusal {
    /// No member serves.
    #[error("no member answers reads through raft, so the cluster cannot be changed{why}")]
    NoQuorum {
        /// What the members said instead.
        why: String,
    },
    /// The members disagree about who belongs to the cluster.
    #[error("{first} and {second} report different clusters or member lists; run again when they agree")]
    Differ {
        /// A host.
        first: String,
        /// A host that reports something else.
        second: String,
    },
    /// There is no such member.
    #[error("there is no member `{name}`; the members are {known}")]
    Unknown {
        /// The name as given.
        name: String,
        /// The members' names.
        known: String,
    },
    /// Several members have that name.
    #[error("several members are called `{name}`; give the ID of one: {ids}")]
    Ambiguous {
        /// The name as given.
        name: String,
        /// Their IDs.
        ids: String,
    },
    /// Nothing would remain.
    #[error("`{name}` is the only member that votes, and all data would be gone with it")]
    Last {
        /// The member's name.
        name: String,
    },
    /// Too few of the remaining members serve.
    #[error(
        "without `{name}` the cluster would have {voters} voters and need {needed} of them, but only {serving} serve; restore the others first"
    )]
    TooFew {
        /// The member's name.
        name: String,
        /// How many voters would remain.
        voters: usize,
        /// How many of them must serve.
        needed: usize,
        /// How many do.
        serving: usize,
    },
}

impl RemovalRefusal {
    /// Whether an election, or a slow moment of a member, can be the reason.
    #[must_use]
    pub fn may_pass(&self) -> bool {
        matches!(self, Self::NoQuorum { .. } | Self::Differ { .. } | Self::TooFew { .. })
    }
}

/// Checks that the cluster keeps its quorum without a member. `name` is the member's name, or its ID in hex.
///
/// # Errors
/// The reason why it may not be removed.
pub fn may_remove(view: &ClusterView, name: &str) -> Result<Removal, RemovalRefusal> {
    let told = view.hosts.iter().filter_map(|(host, told)| Some((host, told.as_ref().ok()?)));
    let serving: Vec<(&String, &MemberView)> = told.filter(|(_, member)| member.read.is_ok()).collect();
    let Some((first, any)) = serving.first() else {
        let why: Vec<String> = view.hosts.values().filter_map(|told| told.as_ref().err().cloned()).collect();
        let why = why.first().map(|why| format!(": {why}")).unwrap_or_default();
        return Err(RemovalRefusal::NoQuorum { why });
    };
    if let Some((second, _)) =
        serving.iter().find(|(_, other)| (other.cluster, &other.members) != (any.cluster, &any.members))
    {
        return Err(RemovalRefusal::Differ { first: (*first).clone(), second: (*second).clone() });
    }
    let member = chosen(&any.members, name)?;
    let left: Vec<MemberEntry> = any.members.iter().filter(|entry| entry.id != member.id).cloned().collect();
    let voters: BTreeSet<u64> = left.iter().filter(|entry| !entry.learner).map(|entry| entry.id).collect();
    let others: Vec<&(&String, &MemberView)> = serving.iter().filter(|(_, other)| voters.contains(&other.id)).collect();
    let name = called(&member);
    if voters.is_empty() {
        return Err(RemovalRefusal::Last { name });
    }
    let (needed, serving_then) = (quorum(voters.len()), others.len());
    // The member that is furthest ahead takes over with the least delay.
    let Some((through, heir)) = others.iter().max_by_key(|(_, other)| other.index).filter(|_| serving_then >= needed)
    else {
        return Err(RemovalRefusal::TooFew { name, voters: voters.len(), needed, serving: serving_then });
    };
    let host = serving.iter().find(|(_, other)| other.id == member.id).map(|(host, _)| (*host).clone());
    let leads = any.leader == Some(member.id);
    Ok(Removal { host, through: (*through).clone(), leads, heir: heir.id, left, member })
}

/// Checks that etcd takes a new member while that many of the voters serve, and that the cluster keeps its quorum until the new one has started.
pub(crate) fn may_add(version: &Version, serving: usize, voters: usize, accept_downtime: bool) -> Result<(), String> {
    let needed = quorum(voters + 1);
    if serving >= voters {
        // A learner does not count towards the quorum.
        let may = serving >= needed || since::LEARNERS.holds(version) || accept_downtime;
        let why = "the cluster would not serve until the new member has started; `accept_downtime` allows that";
        return if may { Ok(()) } else { Err(why.to_owned()) };
    }
    let why = match since::ADDS_WITH_A_QUORUM.holds(version) {
        _ if serving < needed => format!("a cluster of {} needs {needed}", voters + 1),
        true => return Ok(()),
        false => {
            format!(
                "etcd {version} accepts a new member only while all members serve; from 3.5.30 and 3.6.11 on, a quorum is enough"
            )
        }
    };
    Err(format!(
        "only {serving} of {voters} members serve; restore or remove the others first, or use `etcd-replace`\n{why}"
    ))
}

fn chosen(members: &[MemberEntry], name: &str) -> Result<MemberEntry, RemovalRefusal> {
    let is_it = |entry: &&MemberEntry| entry.name == name || format!("{:x}", entry.id) == name;
    let found: Vec<&MemberEntry> = members.iter().filter(is_it).collect();
    match found.as_slice() {
        [one] => Ok((*one).clone()),
        [] => {
            let mut known: Vec<String> = members.iter().map(called).collect();
            known.sort();
            Err(RemovalRefusal::Unknown { name: name.to_owned(), known: known.join(", ") })
        }
        several => {
            let ids = several.iter().map(|entry| format!("{:x}", entry.id)).collect::<Vec<_>>().join(", ");
            Err(RemovalRefusal::Ambiguous { name: name.to_owned(), ids })
        }
    }
}

/// The member's name, or its ID if it has never started.
fn called(entry: &MemberEntry) -> String {
    if entry.name.is_empty() { format!("{:x}", entry.id) } else { entry.name.clone() }
}

/// Returns the existing members and the new one in the form of `initial-cluster`: a joining member refuses any other list.
#[must_use]
pub fn initial_cluster(members: &[MemberEntry], name: &str, urls: &[String]) -> String {
    let there = members.iter().flat_map(|member| member.peer_urls.iter().map(|url| format!("{}={url}", member.name)));
    let new = urls.iter().map(|url| format!("{name}={url}"));
    there.chain(new).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(id: u64) -> MemberEntry {
        MemberEntry { id, name: format!("m{id}"), peer_urls: vec![], client_urls: vec![], learner: false }
    }

    /// A cluster whose members with these IDs serve; the first one leads.
    fn cluster(all: &[MemberEntry], serving: &[u64]) -> ClusterView {
        let member =
            |id: u64| MemberView { members: all.to_vec(), leader: Some(1), index: 10 + id, ..MemberView::sample(id) };
        let hosts = all.iter().map(|one| {
            let told = if serving.contains(&one.id) { Ok(member(one.id)) } else { Err("refused".to_owned()) };
            (format!("h{}", one.id), told)
        });
        ClusterView { hosts: hosts.collect(), ..ClusterView::default() }
    }

    #[test]
    fn newer_releases_take_a_member_while_one_of_five_is_down() {
        let may = |version: &str, serving, voters| may_add(&version.parse().unwrap(), serving, voters, false).is_ok();
        assert!(["3.5.30", "3.6.11", "3.7.0"].iter().all(|version| may(version, 4, 5) && may(version, 3, 4)));
        assert!(["3.4.45", "3.5.29", "3.6.10"].iter().all(|version| !may(version, 4, 5) && may(version, 5, 5)));
        assert!(!may("3.7.0", 2, 3) && !may("3.7.0", 3, 5));
        assert!(may("3.4.0", 1, 1) && !may("3.3.27", 1, 1));
    }

    #[test]
    fn a_member_is_removed_only_if_the_others_are_a_quorum() {
        let three: Vec<MemberEntry> = (1..=3).map(entry).collect();
        let removal = may_remove(&cluster(&three, &[1, 2, 3]), "m1").unwrap();
        assert_eq!((removal.host.as_deref(), removal.leads, removal.heir), (Some("h1"), true, 3));
        assert_eq!((removal.through.as_str(), removal.left.len()), ("h3", 2));
        // A dead member makes the cluster safer by leaving it; a living one does not while another is dead.
        let gone = may_remove(&cluster(&three, &[1, 2]), "m3").unwrap();
        assert_eq!((gone.host, gone.leads), (None, false));
        let refused = may_remove(&cluster(&three, &[1, 2]), "m2").unwrap_err();
        assert_eq!(refused, RemovalRefusal::TooFew { name: "m2".into(), voters: 2, needed: 2, serving: 1 });
        assert!(matches!(may_remove(&cluster(&three[..1], &[1]), "m1"), Err(RemovalRefusal::Last { .. })));
        assert!(matches!(may_remove(&cluster(&three, &[]), "m1"), Err(RemovalRefusal::NoQuorum { .. })));
    }

    #[test]
    fn a_learner_has_no_vote_and_names_are_unique_or_refused() {
        let mut four: Vec<MemberEntry> = (1..=4).map(entry).collect();
        four[3].learner = true;
        assert!(may_remove(&cluster(&four, &[1, 2]), "m4").is_ok());
        four[3].name = "m3".to_owned();
        assert!(matches!(may_remove(&cluster(&four, &[1, 2, 3]), "m3"), Err(RemovalRefusal::Ambiguous { .. })));
        assert_eq!(may_remove(&cluster(&four, &[1, 2, 3]), "4").unwrap().member.id, 4);
        let unknown = may_remove(&cluster(&four, &[1, 2, 3]), "etcd9").unwrap_err().to_string();
        assert_eq!(unknown, "there is no member `etcd9`; the members are m1, m2, m3, m3");
    }

    #[test]
    fn members_that_disagree_are_not_changed() {
        let three: Vec<MemberEntry> = (1..=3).map(entry).collect();
        let mut view = cluster(&three, &[1, 2, 3]);
        view.hosts.get_mut("h2").unwrap().as_mut().unwrap().members.pop();
        assert!(matches!(may_remove(&view, "m3"), Err(RemovalRefusal::Differ { .. })));
    }

    #[test]
    fn initial_cluster_lists_existing_members_and_the_joining_one() {
        let urls = |urls: &[&str]| urls.iter().map(|url| (*url).to_owned()).collect::<Vec<_>>();
        let there = MemberEntry {
            id: 1,
            name: "a".into(),
            peer_urls: urls(&["http://a:1", "http://a:2"]),
            client_urls: vec![],
            learner: false,
        };
        assert_eq!(initial_cluster(&[there], "b", &urls(&["http://b:1"])), "a=http://a:1,a=http://a:2,b=http://b:1");
    }
}
