//! Reads the keys of one description.

use std::time::Duration;

use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, kind, nearest};
use crate::playbook::{Expression, Templates, TextKind};

use super::description::{Condition, Description, Page, Question, Stay};

/// The keys of a description.
pub(super) const KEYS: [&str; 26] = [
    "unit",
    "ask",
    "url",
    "headers",
    "user",
    "password",
    "ca_file",
    "cert_file",
    "key_file",
    "prelude",
    "healthy",
    "may_stop",
    "leader",
    "broken",
    "votes",
    "size",
    "cluster",
    "cluster_per_unit",
    "stay",
    "members",
    "files",
    "peer_port",
    "drain",
    "revive",
    "ask_timeout",
    "catch_up_timeout",
];
/// Those that belong to `url`.
pub(super) const OF_URL: [&str; 6] = ["headers", "user", "password", "ca_file", "cert_file", "key_file"];
/// How long a member may take to answer: programs on a JVM or an Erlang machine need seconds to start.
const ASK_TIMEOUT: u64 = 30;
/// How long a member may take to be healthy again.
const CATCH_UP_TIMEOUT: u64 = 600;

/// Reads the description of the guard that is named at this place.
pub(super) fn read(name: &str, place: &Place, entries: &[Entry]) -> Result<Description, Vec<Problem>> {
    let mut reader = Reader { problems: Vec::new() };
    reader.description(name, place, entries).filter(|_| reader.problems.is_empty()).ok_or(reader.problems)
}

fn value<'e>(entries: &'e [Entry], key: &str) -> Option<&'e Node> {
    entries.iter().find(|entry| entry.key == key).map(|entry| &entry.value)
}

struct Reader {
    problems: Vec<Problem>,
}

impl Reader {
    fn description(&mut self, name: &str, place: &Place, entries: &[Entry]) -> Option<Description> {
        self.only(&KEYS, "a guard", entries);
        let get = |key: &str| value(entries, key);
        let units = get("unit").map(|node| self.units(node)).unwrap_or_default();
        if get("unit").is_none() {
            let help = "the systemd unit of a member, such as `unit: mariadb.service`";
            self.problems.push(Problem::new(place, format!("the guard `{name}` needs a `unit`")).help(help));
        }
        let question = match (get("ask"), get("url")) {
            (Some(command), None) => self.text(command, "ask").map(Question::Command),
            (None, Some(url)) => self.page(url, entries).map(|page| Question::Url(Box::new(page))),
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
        for entry in entries.iter().filter(|entry| OF_URL.contains(&entry.key.as_str()) && get("url").is_none()) {
            self.problems
                .push(Problem::new(&entry.key_place, format!("`{}` is only for a guard with `url`", entry.key)));
        }
        let [healthy, may_stop, leader, broken, votes] =
            ["healthy", "may_stop", "leader", "broken", "votes"].map(|key| self.conditions(get(key)));
        let [cluster, size] = ["cluster", "size"].map(|key| Some(self.conditions(get(key)).into_iter().next()?.that));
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
        let [prelude, drain, revive] = ["prelude", "drain", "revive"].map(|key| self.text(get(key)?, key));
        let ask_timeout = self.seconds(get("ask_timeout"), ASK_TIMEOUT);
        let catch_up_timeout = self.seconds(get("catch_up_timeout"), CATCH_UP_TIMEOUT);
        Some(Description {
            name: name.to_owned(),
            place: place.clone(),
            entries: entries.to_vec(),
            changes: Vec::new(),
            units,
            prelude,
            cluster_per_unit: self.flag(get("cluster_per_unit")).unwrap_or(false),
            question: question?,
            healthy,
            may_stop,
            leader,
            broken,
            votes,
            size,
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

    /// Reports all other keys than these.
    fn only(&mut self, keys: &[&str], whose: &str, entries: &[Entry]) {
        for entry in entries.iter().filter(|entry| !keys.contains(&entry.key.as_str())) {
            let near = nearest(&entry.key, keys.iter().copied());
            let help =
                near.map_or_else(|| format!("keys: {}", keys.join(", ")), |near| format!("did you mean `{near}`?"));
            self.problems
                .push(Problem::new(&entry.key_place, format!("{whose} has no key `{}`", entry.key)).help(help));
        }
    }

    fn units(&mut self, node: &Node) -> Vec<Vec<Node>> {
        let all = node.as_sequence().filter(|all| !all.is_empty()).unwrap_or(std::slice::from_ref(node));
        all.iter().map(|one| self.texts(one, "unit")).collect()
    }

    fn page(&mut self, url: &Node, entries: &[Entry]) -> Option<Page> {
        let get = |key: &str| value(entries, key);
        let mut headers = Vec::new();
        match get("headers") {
            Some(Node { value: NodeValue::Mapping(given), place, .. })
                if given.iter().any(|one| matches!(one.value.value, NodeValue::Null)) =>
            {
                self.problems.push(
                    Problem::new(place, "a header has no value")
                        .help("write `NAME: VALUE`, with a space after the colon"),
                );
            }
            Some(Node { value: NodeValue::Mapping(given), .. }) => {
                headers
                    .extend(given.iter().filter_map(|one| Some((one.key.clone(), self.word(&one.value, "headers")?))));
            }
            Some(other) => {
                self.problems
                    .push(Problem::new(&other.place, format!("`headers` must be a mapping, found {}", kind(other))));
            }
            None => {}
        }
        for (key, needs) in [("password", "user"), ("key_file", "cert_file")] {
            if let (Some(node), None) = (get(key), get(needs)) {
                self.problems.push(Problem::new(&node.place, format!("`{key}` needs `{needs}`")));
            }
        }
        let [user, password] = ["user", "password"].map(|key| self.word(get(key)?, key));
        let [ca_file, cert_file, key_file] = ["ca_file", "cert_file", "key_file"].map(|key| self.text(get(key)?, key));
        Some(Page { url: self.text(url, "url")?, headers, user, password, ca_file, cert_file, key_file })
    }

    /// Reads a text that YAML may have taken for a number or a boolean.
    fn word(&mut self, node: &Node, key: &str) -> Option<Node> {
        let written = match &node.value {
            NodeValue::Int(_, text) | NodeValue::Float(_, text) => text.clone(),
            NodeValue::Bool(flag) => flag.to_string(),
            _ => return self.text(node, key),
        };
        Some(Node { value: NodeValue::String(written, ScalarStyle::Plain), ..node.clone() })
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
        if text.trim_start().starts_with("$ANSIBLE_VAULT") {
            let help = format!("put the encrypted value into a variable, and write `{key}: \"{{{{ VARIABLE }}}}\"`");
            self.problems.push(Problem::new(&node.place, "a description cannot have an encrypted value").help(help));
        }
        self.problems.extend(Templates::default().faults_in(text, &node.place, TextKind::Value));
        Some(node.clone())
    }

    /// Reads one condition, or a list of conditions that must all hold.
    fn conditions(&mut self, node: Option<&Node>) -> Vec<Condition> {
        let Some(node) = node else { return Vec::new() };
        node.as_sequence().unwrap_or(std::slice::from_ref(node)).iter().filter_map(|one| self.condition(one)).collect()
    }

    fn condition(&mut self, node: &Node) -> Option<Condition> {
        let entries = if let NodeValue::Mapping(entries) = &node.value { entries.as_slice() } else { &[] };
        let that = value(entries, "that").unwrap_or(node);
        let text = match &that.value {
            NodeValue::String(text, _) => text.clone(),
            NodeValue::Bool(bool) => bool.to_string(),
            _ => {
                let message = format!("expected an expression as in `when`, found {}", kind(that));
                self.problems.push(Problem::new(&that.place, message));
                return None;
            }
        };
        self.only(&["that", "fail_msg", "wait"], "a condition", entries);
        self.problems.extend(Templates::default().faults_in(&text, &that.place, TextKind::Expression));
        Some(Condition {
            that: Expression { place: that.place.clone(), text },
            fail_msg: value(entries, "fail_msg").and_then(|node| self.text(node, "fail_msg")),
            wait: self.flag(value(entries, "wait")).unwrap_or(true),
        })
    }

    fn flag(&mut self, node: Option<&Node>) -> Option<bool> {
        let node = node?;
        if let NodeValue::Bool(flag) = node.value {
            return Some(flag);
        }
        self.problems.push(Problem::new(&node.place, "expected `true` or `false`"));
        None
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
