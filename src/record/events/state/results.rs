//! What a run did to clusters: transactions, upgrades, defragmentations and backups.

use std::time::Duration;

use super::State;

/// The result of a member's transactions: one, or one for each round that changed the member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rolled {
    /// The host.
    pub host: String,
    /// The member's name in the cluster.
    pub member: String,
    /// The member's version before the first transaction.
    pub from: String,
    /// The member's version after the last transaction.
    pub to: String,
    /// The total time during which the member did not answer.
    pub down: Duration,
    /// The outcome of the last transaction, in a few words.
    pub outcome: String,
    /// The number of transactions.
    pub rolls: u32,
}

/// A cluster whose members all run the new version and have agreed on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upgraded {
    /// The cluster's ID, in hex.
    pub cluster: String,
    /// The number of members.
    pub members: u64,
    /// The version that all of them run.
    pub version: String,
    /// The cluster version that the members agreed on, if the release has one.
    pub cluster_version: Option<String>,
    /// Which versions can no longer return.
    pub forward_only: Option<String>,
}

/// A cluster whose members all run the requested lower version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Downgraded {
    /// The cluster's ID, in hex.
    pub cluster: String,
    /// The number of members.
    pub members: u64,
    /// The version that all of them run.
    pub version: String,
}

/// A defragmented member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Defragmented {
    /// The host.
    pub host: String,
    /// The member's name in the cluster.
    pub member: String,
    /// The size of the database before, in bytes.
    pub before: u64,
    /// The size of the database now, in bytes.
    pub after: u64,
    /// How long the defragmentation took.
    pub took: Duration,
}

/// The state of a cluster at the end of the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seen {
    /// The cluster's ID in hex, or a description if no member could report it.
    pub cluster: String,
    /// The number of members.
    pub members: u64,
    /// The members that did not serve, each with the reason.
    pub out: Vec<(String, String)>,
    /// Hosts on which the guard was disabled for a task.
    pub unguarded: Vec<String>,
}

/// A complete and verified backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backup {
    /// The host that was backed up.
    pub host: String,
    /// The path of the backup on the control machine.
    pub path: String,
    /// The size in bytes.
    pub size: u64,
    /// How the backup was verified.
    pub proof: String,
}

impl State {
    /// Records a transaction. A member with an earlier one keeps its place and its first version; its cluster's upgrade no longer holds.
    pub(super) fn rolled(&mut self, new: Rolled) {
        if new.from != new.to {
            let passed = self.upgraded.iter().filter(|known| known.version == new.from);
            let passed: Vec<String> = passed.map(|known| known.cluster.clone()).collect();
            self.moved_on.extend(passed);
        }
        let same = |known: &&mut Rolled| known.host == new.host && known.member == new.member;
        match self.members.iter_mut().find(same) {
            Some(known) => {
                known.to = new.to;
                known.down += new.down;
                known.outcome = new.outcome;
                known.rolls += new.rolls;
            }
            None => self.members.push(new),
        }
    }

    /// Returns the clusters whose members all run the version of their last upgrade.
    pub fn now_upgraded(&self) -> impl Iterator<Item = &Upgraded> {
        self.upgraded.iter().filter(|one| !self.moved_on.contains(&one.cluster))
    }

    /// Records an upgrade. A version that could not return after an earlier step cannot return after this one either.
    pub(super) fn upgraded(&mut self, mut new: Upgraded) {
        self.moved_on.remove(&new.cluster);
        if let Some(at) = self.upgraded.iter().position(|known| known.cluster == new.cluster) {
            let known = self.upgraded.remove(at);
            new.forward_only = new.forward_only.or(known.forward_only);
        }
        self.upgraded.push(new);
    }

    /// Whether the run found that a cluster already was as the playbook wants it: a path was planned, and nothing had to be changed.
    #[must_use]
    pub fn had_nothing_to_do(&self) -> bool {
        let changed = self.recap.values().any(|counted| counted.changed > 0);
        self.path_found && self.ended == Some(0) && !changed && self.members.is_empty()
    }
}
