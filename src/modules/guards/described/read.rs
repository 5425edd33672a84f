//! Reads the value of `quorate_guards`: which guards it names, describes or changes.

use crate::inventory::{Entry, Node, NodeValue, Place, Problem, kind, nearest};

use super::description::Description;
use super::keys::{self, KEYS, OF_URL};
use super::shipped;

/// Reads a value of `quorate_guards`: the name of a guard that comes with the program, a list of such names and of descriptions, or descriptions by name.
///
/// # Errors
/// Everything that is wrong with it.
pub(super) fn read(node: &Node, built_in: &[&str]) -> Result<Vec<Description>, Vec<Problem>> {
    let mut reader = Reader { built_in, problems: Vec::new(), found: Vec::new() };
    reader.guards(node);
    if reader.problems.is_empty() {
        Ok(reader.found)
    } else {
        Err(reader.problems.into_iter().map(Problem::masked).collect())
    }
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
        match shipped::entries(name) {
            Some(entries) => self.add_read(keys::read(name, place, &entries)),
            None if name.contains(['{', '[']) => {
                let help = r#"in an INI file, quote all names and texts: `quorate_guards={"galera": {"stay": 2}}`"#;
                self.problems.push(
                    Problem::new(place, "`quorate_guards` must have names or descriptions, found text").help(help),
                );
            }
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
            NodeValue::Mapping(own) => {
                let has = |key: &str| own.iter().any(|entry| entry.key == key);
                let is_whole = has("unit") && (has("ask") || has("url"));
                let near = nearest(name, shipped::SHIPPED.iter().map(|shipped| shipped.name));
                if !is_whole && near.is_some() && shipped::entries(name).is_none() {
                    return self.named(name, &entry.key_place);
                }
                self.add_read(match shipped::entries(name).filter(|_| !is_whole) {
                    Some(entries) => keys::read(name, &entry.key_place, &entries).and_then(|of| changed(&of, own)),
                    None => keys::read(name, &entry.key_place, own),
                });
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

    fn add_read(&mut self, read: Result<Description, Vec<Problem>>) {
        match read {
            Ok(description) => self.add(description),
            Err(problems) => self.problems.extend(problems),
        }
    }
}

/// Returns a description with some keys changed. A key without a value is removed.
pub(super) fn changed(of: &Description, changes: &[Entry]) -> Result<Description, Vec<Problem>> {
    let has = |key: &str| changes.iter().any(|entry| entry.key == key);
    let is_replaced = |key: &str| match key {
        "ask" if has("url") => true,
        _ => has(key) || (has("ask") && (key == "url" || OF_URL.contains(&key))),
    };
    let is_removed = |entry: &Entry| matches!(entry.value.value, NodeValue::Null) && KEYS.contains(&entry.key.as_str());
    let kept = of.entries.iter().filter(|entry| !is_replaced(&entry.key));
    let entries: Vec<Entry> = kept.chain(changes.iter().filter(|entry| !is_removed(entry))).cloned().collect();
    Ok(Description { changes: changes.to_vec(), ..keys::read(&of.name, &of.place, &entries)? })
}

fn known() -> String {
    let names: Vec<&str> = shipped::SHIPPED.iter().map(|shipped| shipped.name).collect();
    format!("`quorate guards` lists those that need no description: {}", names.join(", "))
}
