//! The description of a guard in the variable `quorate_guards`.

use std::time::Duration;

use crate::inventory::{Entry, Node, NodeValue, Place, Problem, kind, nearest};
use crate::playbook::{Expression, Templates};

use super::shipped;

/// The keys of a description.
const KEYS: [&str; 15] = [
    "unit",
    "ask",
    "url",
    "healthy",
    "may_stop",
    "leader",
    "cluster",
    "stay",
    "members",
    "files",
    "peer_port",
    "drain",
    "revive",
    "ask_timeout",
    "catch_up_timeout",
];
/// How long a member may take to answer: programs on a JVM or an Erlang machine need seconds to start.
const ASK_TIMEOUT: u64 = 30;
/// How long a member may take to be healthy again.
const CATCH_UP_TIMEOUT: u64 = 600;

/// How a member is asked.
#[derive(Clone, Debug)]
pub(super) enum Question {
    /// A command, which a shell runs on the member as root.
    Command(Node),
    /// A URL as seen from the member.
    Url(Node),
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

    fn from_node(node: &Node) -> Option<Self> {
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
    /// The names that the unit has on different hosts.
    pub(super) units: Vec<Node>,
    pub(super) question: Question,
    /// What must hold for the answer of a healthy member; nothing if it is enough that there is one.
    pub(super) healthy: Vec<Expression>,
    /// What must hold for the answer of a healthy member that is about to stop.
    pub(super) may_stop: Vec<Expression>,
    /// What holds for the answer of the member that goes last.
    pub(super) leader: Vec<Expression>,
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

/// Reads a value of `quorate_guards`: the name of a guard that comes with the program, a list of such names and of descriptions, or descriptions by name.
///
/// # Errors
/// Everything that is wrong with it.
pub(super) fn read(node: &Node, built_in: &[&str]) -> Result<Vec<Description>, Vec<Problem>> {
    let mut reader = Reader { built_in, problems: Vec::new(), found: Vec::new() };
    reader.guards(node);
    if reader.problems.is_empty() { Ok(reader.found) } else { Err(reader.problems) }
}

struct Reader<'r> {
    /// Names of guards that need no description.
    built_in: &'r [&'r str],
    problems: Vec<Problem>,
    found: Vec<Description>,
}

impl Reader<'_> {
    fn guards(&mut self, node: &Node) {
        match &node.value {
            NodeValue::Null => {}
            NodeValue::String(name, _) => self.named(name, &node.place),
            NodeValue::Sequence(items) => items.iter().for_each(|item| self.guards(item)),
            NodeValue::Mapping(entries) => entries.iter().for_each(|entry| self.entry(entry)),
            _ => {
                let message = format!("`quorate_guards` must have names or descriptions, found {}", kind(node));
                self.problems.push(Problem::new(&node.place, message).help(known()));
            }
        }
    }

    /// Adds a guard that comes with the program.
    fn named(&mut self, name: &str, place: &Place) {
        if self.built_in.contains(&name) {
            return;
        }
        match shipped::description(name) {
            Some(description) => self.add(Description { place: place.clone(), ..description }),
            None => {
                let mut problem = Problem::new(place, format!("there is no description of a guard `{name}`"));
                let near = nearest(name, shipped::SHIPPED.iter().map(|shipped| shipped.name));
                problem.help = Some(near.map_or_else(known, |near| format!("did you mean `{near}`?")));
                self.problems.push(problem);
            }
        }
    }

    fn entry(&mut self, entry: &Entry) {
        let name = entry.key.as_str();
        let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
        match &entry.value.value {
            NodeValue::Null => self.named(name, &entry.key_place),
            NodeValue::Mapping(keys) if keys.is_empty() => self.named(name, &entry.key_place),
            _ if self.built_in.contains(&name) => {
                let message = format!("the guard `{name}` is built in and needs no description");
                self.problems.push(Problem::new(&entry.key_place, message));
            }
            _ if !is_name => {
                let message = "the name of a guard has only letters, digits, `-`, `_` and `.`";
                self.problems.push(Problem::new(&entry.key_place, message));
            }
            NodeValue::Mapping(keys) => {
                if let Some(description) = self.description(name, &entry.key_place, keys) {
                    self.add(description);
                }
            }
            _ if KEYS.contains(&name) => {
                let message = format!("`{name}` stands where the name of a guard is expected");
                let help = "such as `- web: {unit: nginx.service, url: \"http://localhost/healthz\"}`";
                self.problems.push(Problem::new(&entry.key_place, message).help(help));
            }
            _ => {
                let message = format!("a guard must be described by a mapping, found {}", kind(&entry.value));
                let help = "such as `{unit: nginx.service, url: \"http://localhost/healthz\", stay: 50%}`";
                self.problems.push(Problem::new(&entry.value.place, message).help(help));
            }
        }
    }

    fn add(&mut self, description: Description) {
        match self.found.iter().find(|known| known.name == description.name) {
            Some(first) => {
                let problem = Problem::new(&description.place, format!("the guard `{}` is here twice", first.name));
                self.problems.push(problem.related(&first.place, "first here"));
            }
            None => self.found.push(description),
        }
    }

    fn description(&mut self, name: &str, place: &Place, entries: &[Entry]) -> Option<Description> {
        let before = self.problems.len();
        for entry in entries.iter().filter(|entry| !KEYS.contains(&entry.key.as_str())) {
            let mut problem = Problem::new(&entry.key_place, format!("a guard has no key `{}`", entry.key));
            let near = nearest(&entry.key, KEYS);
            problem.help = Some(
                near.map_or_else(|| format!("keys: {}", KEYS.join(", ")), |near| format!("did you mean `{near}`?")),
            );
            self.problems.push(problem);
        }
        let get = |key: &str| entries.iter().find(|entry| entry.key == key).map(|entry| &entry.value);
        let units = get("unit").map(|node| self.texts(node, "unit")).unwrap_or_default();
        if get("unit").is_none() {
            let help = "the systemd unit of a member, such as `unit: mariadb.service`";
            self.problems.push(Problem::new(place, format!("the guard `{name}` needs a `unit`")).help(help));
        }
        let question = match (get("ask"), get("url")) {
            (Some(command), None) => self.text(command, "ask").map(Question::Command),
            (None, Some(url)) => self.text(url, "url").map(Question::Url),
            (Some(ask), Some(url)) => {
                let message = "a guard has either `ask` or `url`";
                self.problems.push(Problem::new(&url.place, message).related(&ask.place, "the other one"));
                None
            }
            (None, None) => {
                let message = format!("the guard `{name}` needs `ask` or `url`, to know whether a member is healthy");
                self.problems.push(Problem::new(place, message));
                None
            }
        };
        let [healthy, may_stop, leader] = ["healthy", "may_stop", "leader"].map(|key| self.conditions(get(key)));
        let cluster = self.conditions(get("cluster")).into_iter().next();
        let stay = get("stay").and_then(Stay::from_node);
        if let (None, Some(node)) = (stay, get("stay")) {
            let message = "`stay` must be a number, a share such as `50%`, or `majority`";
            self.problems.push(Problem::new(&node.place, message));
        }
        let members = get("members").and_then(|node| self.text(node, "members"));
        let files = get("files").map(|node| self.texts(node, "files")).unwrap_or_default();
        let peer_port = get("peer_port").and_then(|node| match node.value {
            NodeValue::Int(..) => Some(node.clone()),
            _ => self.text(node, "peer_port"),
        });
        let drain = get("drain").and_then(|node| self.text(node, "drain"));
        let revive = get("revive").and_then(|node| self.text(node, "revive"));
        let ask_timeout = self.seconds(get("ask_timeout"), ASK_TIMEOUT);
        let catch_up_timeout = self.seconds(get("catch_up_timeout"), CATCH_UP_TIMEOUT);
        if self.problems.len() > before {
            return None;
        }
        Some(Description {
            name: name.to_owned(),
            place: place.clone(),
            units,
            question: question?,
            healthy,
            may_stop,
            leader,
            cluster,
            stay,
            members,
            files,
            peer_port,
            drain,
            revive,
            ask_timeout,
            catch_up_timeout,
        })
    }

    /// Reads a text, or a list of texts.
    fn texts(&mut self, node: &Node, key: &str) -> Vec<Node> {
        let all = node.as_sequence().unwrap_or(std::slice::from_ref(node));
        if all.is_empty() {
            self.problems.push(Problem::new(&node.place, format!("`{key}` is empty")));
        }
        all.iter().filter_map(|one| self.text(one, key)).collect()
    }

    /// Reads a text, which may have templates.
    fn text(&mut self, node: &Node, key: &str) -> Option<Node> {
        let NodeValue::String(text, _) = &node.value else {
            self.problems.push(Problem::new(&node.place, format!("`{key}` must be text, found {}", kind(node))));
            return None;
        };
        if text.trim().is_empty() {
            self.problems.push(Problem::new(&node.place, format!("`{key}` is empty")));
        }
        self.problems.extend(Templates::default().faults(text, &node.place, false, false));
        Some(node.clone())
    }

    /// Reads one expression, or a list of expressions that must all hold.
    fn conditions(&mut self, node: Option<&Node>) -> Vec<Expression> {
        let Some(node) = node else { return Vec::new() };
        let mut all = Vec::new();
        for one in node.as_sequence().unwrap_or(std::slice::from_ref(node)) {
            let text = match &one.value {
                NodeValue::String(text, _) => text.clone(),
                NodeValue::Bool(bool) => bool.to_string(),
                _ => {
                    let message = format!("expected an expression as in `when`, found {}", kind(one));
                    self.problems.push(Problem::new(&one.place, message));
                    continue;
                }
            };
            self.problems.extend(Templates::default().faults(&text, &one.place, true, false));
            all.push(Expression { place: one.place.clone(), text });
        }
        all
    }

    fn seconds(&mut self, node: Option<&Node>, usual: u64) -> Duration {
        let Some(node) = node else { return Duration::from_secs(usual) };
        let seconds = match &node.value {
            NodeValue::Int(seconds, _) => u64::try_from(*seconds).ok(),
            NodeValue::String(text, _) => text.trim().parse().ok(),
            _ => None,
        };
        if seconds.is_none_or(|seconds| seconds == 0) {
            self.problems.push(Problem::new(&node.place, "expected a number of seconds"));
        }
        Duration::from_secs(seconds.unwrap_or(usual))
    }
}

fn known() -> String {
    let names: Vec<&str> = shipped::SHIPPED.iter().map(|shipped| shipped.name).collect();
    format!("`quorate guards` lists those that need no description: {}", names.join(", "))
}
