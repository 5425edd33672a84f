//! The description of a guard in the variable `quorate_guards`.

use std::time::Duration;

use crate::inventory::{Entry, Node, NodeValue, Place};
use crate::playbook::Expression;

/// How a member is asked.
#[derive(Clone, Debug)]
pub(super) enum Question {
    /// A command, which a shell runs on the member as root.
    Command(Node),
    /// A URL as seen from the member.
    Url(Box<Page>),
}

/// A page, and what is needed to read it.
#[derive(Clone, Debug)]
pub(super) struct Page {
    pub(super) url: Node,
    pub(super) headers: Vec<(String, Node)>,
    pub(super) user: Option<Node>,
    pub(super) password: Option<Node>,
    /// Files on the member's host.
    pub(super) ca_file: Option<Node>,
    pub(super) cert_file: Option<Node>,
    pub(super) key_file: Option<Node>,
}

/// An expression about an answer.
#[derive(Clone, Debug)]
pub(super) struct Condition {
    pub(super) that: Expression,
    /// What to say if it does not hold.
    pub(super) fail_msg: Option<Node>,
    /// Whether it may come to hold by itself.
    pub(super) wait: bool,
}

/// How many members must stay healthy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stay {
    /// More than half of them.
    Majority,
    /// This number.
    Count(usize),
    /// This share of them, in percent.
    Percent(usize),
}

impl Stay {
    /// Returns how many of `members` must stay.
    pub(super) fn of(self, members: usize) -> usize {
        match self {
            Self::Majority => members / 2 + 1,
            Self::Count(count) => count,
            Self::Percent(percent) => (members * percent).div_ceil(100),
        }
    }

    pub(super) fn from_node(node: &Node) -> Option<Self> {
        match &node.value {
            NodeValue::Int(count, _) => usize::try_from(*count).ok().map(Self::Count),
            NodeValue::String(text, _) if text.trim() == "majority" => Some(Self::Majority),
            NodeValue::String(text, _) => match text.trim().strip_suffix('%') {
                Some(share) => share.trim().parse().ok().filter(|percent| *percent <= 100).map(Self::Percent),
                None => text.trim().parse().ok().map(Self::Count),
            },
            _ => None,
        }
    }
}

/// A guard as it is described for some hosts.
#[derive(Clone, Debug)]
pub(super) struct Description {
    /// The guard's name.
    pub(super) name: String,
    /// Where the inventory names it. Hosts for which this is the same place belong to one cluster, unless `cluster` says otherwise.
    pub(super) place: Place,
    /// Its keys as they were written, with the inherited ones.
    pub(super) entries: Vec<Entry>,
    /// The keys that it changes, if it inherits the others.
    pub(super) changes: Vec<Entry>,
    /// The names of units. An inner list with several names is one member, which runs in any of them.
    pub(super) units: Vec<Vec<Node>>,
    /// Shell text that precedes each command.
    pub(super) prelude: Option<Node>,
    pub(super) question: Question,
    /// What must hold for the answer of a healthy member; nothing if it is enough that there is one.
    pub(super) healthy: Vec<Condition>,
    /// What must hold for the answer of a healthy member that is about to stop.
    pub(super) may_stop: Vec<Condition>,
    /// What holds for the answer of the member that goes last.
    pub(super) leader: Vec<Condition>,
    /// What holds for the answer of a member that takes no part in the cluster, so that its stop costs nothing.
    pub(super) broken: Vec<Condition>,
    /// What holds for the answer of a member that counts for the majority.
    pub(super) votes: Vec<Condition>,
    /// The number of members that a member sees, from its answer.
    pub(super) size: Option<Expression>,
    /// Whether the members on one host belong to different clusters.
    pub(super) cluster_per_unit: bool,
    /// The name of the host's cluster, from the host's variables.
    pub(super) cluster: Option<Expression>,
    /// How many members must stay; if nothing is said, all others must be healthy, and a majority.
    pub(super) stay: Option<Stay>,
    /// A command that prints the cluster's members, one in each line.
    pub(super) members: Option<Node>,
    /// Files whose change restarts the member.
    pub(super) files: Vec<Node>,
    /// The port through which each member is connected to all others.
    pub(super) peer_port: Option<Node>,
    /// A command that runs on a member before it stops.
    pub(super) drain: Option<Node>,
    /// A command that runs on a member once it has started.
    pub(super) revive: Option<Node>,
    pub(super) ask_timeout: Duration,
    pub(super) catch_up_timeout: Duration,
}

impl Description {
    /// Returns all templates with their places, and whether each is an expression without braces.
    pub(super) fn templates(&self) -> Vec<(&str, &Place, bool)> {
        let conditions =
            || [&self.healthy, &self.may_stop, &self.leader, &self.broken, &self.votes].into_iter().flatten();
        let mut texts: Vec<&Node> = self.units.iter().flatten().collect();
        match &self.question {
            Question::Command(command) => texts.push(command),
            Question::Url(page) => {
                texts.push(&page.url);
                texts.extend(page.headers.iter().map(|(_, value)| value));
                texts.extend(
                    [&page.user, &page.password, &page.ca_file, &page.cert_file, &page.key_file].into_iter().flatten(),
                );
            }
        }
        texts.extend([&self.prelude, &self.drain, &self.revive, &self.members].into_iter().flatten());
        texts.extend(self.files.iter().chain(conditions().flat_map(|one| &one.fail_msg)));
        let expressions = conditions().map(|one| &one.that).chain(&self.cluster).chain(&self.size);
        let texts = texts.into_iter().filter_map(|node| Some((node.as_str()?, &node.place, false)));
        texts.chain(expressions.map(|one| (one.text.as_str(), &one.place, true))).collect()
    }
}
