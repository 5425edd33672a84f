//! What a run learns about its hosts: facts, and what tasks set and registered.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};

use indexmap::IndexMap;
use parking_lot::{Mutex, RwLock};
use serde_json::{Map, Value};

use crate::inventory::{Entry, Node, merge};
use crate::playbook::EngineValue;

use super::options::FactCache;
use super::prepared::Run;

/// The variable with all facts of a host.
pub(crate) const FACTS: &str = "ansible_facts";
/// The prefix that facts have as variables of their own, but not in `ansible_facts`.
const PREFIX: &str = "ansible_";
/// The host's own facts, which keep their prefix there.
const OWN: &str = "ansible_local";
/// The fact that `setup` has gathered all facts that it was asked for.
const GATHERED: &str = "module_setup";
/// The fact by which Ansible knows that of a cached host.
const GATHERED_FOR_ANSIBLE: &str = "_ansible_facts_gathered";

/// The variables that a run creates, by host. They last until it ends.
#[derive(Debug, Default)]
pub(crate) struct Store {
    hosts: RwLock<HashMap<String, Learned>>,
    version: AtomicU64,
    /// Whether `include_vars` merges mappings.
    merges_hashes: bool,
    cache: Option<FactCache>,
    /// Why the cache could not be changed.
    warnings: Mutex<Vec<String>>,
}

/// What was learned about one host.
#[derive(Clone, Debug, Default)]
struct Learned {
    /// Facts from modules, under the names that they have as variables: level 11 of Ansible's precedence.
    facts: IndexMap<String, EngineValue>,
    /// `ansible_facts`; none before the first fact.
    all: Option<EngineValue>,
    /// Variables from `include_vars`: level 18. They may hold templates.
    included: Vec<Entry>,
    /// Variables from `set_fact` and `register`: level 19.
    set: IndexMap<String, Value>,
}

impl Store {
    /// Creates the store of a run, with the facts that earlier runs have cached.
    pub(crate) fn of(run: &Run) -> Self {
        let options = &run.options;
        let store = Self { merges_hashes: options.merges_hashes, cache: options.fact_cache.clone(), ..Self::default() };
        let Some(cache) = &store.cache else { return store };
        for host in run.inventory().host_names().chain(["localhost"]) {
            if options.flush_cache {
                store.forget_facts(host);
            } else if let Some(mut facts) = cache.read(host) {
                facts.shift_remove(GATHERED_FOR_ANSIBLE);
                store.add_facts(host, &facts);
            }
        }
        store
    }

    /// Returns the names of the facts that earlier runs have cached for any host.
    pub(crate) fn cached_names(run: &Run) -> Vec<String> {
        let Some(cache) = run.options.fact_cache.as_ref().filter(|_| !run.options.flush_cache) else {
            return Vec::new();
        };
        let store = Self::default();
        let mut names = Vec::new();
        for host in run.inventory().host_names().chain(["localhost"]) {
            store.add_facts(host, &cache.read(host).unwrap_or_default());
            names.extend(store.fact_names(host));
        }
        names
    }

    /// Sets a variable of the host, as `set_fact` and `register` do.
    pub(crate) fn set(&self, host: &str, name: &str, value: Value) {
        self.change(host, |learned| {
            learned.set.insert(name.to_owned(), value);
        });
    }

    /// Sets the variables of a file, as `include_vars` does.
    pub(crate) fn include(&self, host: &str, entries: &[Entry]) {
        self.change(host, |learned| {
            for entry in entries.iter().cloned() {
                match learned.included.iter_mut().find(|known| known.key == entry.key) {
                    Some(known) if self.merges_hashes => merge(&mut known.value, entry.value),
                    Some(known) => *known = entry,
                    None => learned.included.push(entry),
                }
            }
        });
    }

    /// Returns the variable of that name from `include_vars`.
    pub(crate) fn included(&self, host: &str, name: &str) -> Option<Node> {
        self.look(host, |learned| {
            learned.included.iter().find(|entry| entry.key == name).map(|entry| entry.value.clone())
        })
    }

    /// Adds facts about the host, and caches them.
    pub(crate) fn learn(&self, host: &str, facts: &Map<String, Value>) {
        self.add_facts(host, facts);
        self.change_cache(|cache| {
            let data = |(name, value): (&String, &EngineValue)| (name.clone(), value.to_data());
            let mut all: Map<_, _> =
                self.look(host, |learned| Some(learned.facts.iter().map(data).collect())).unwrap_or_default();
            if all.contains_key(GATHERED) {
                all.insert(GATHERED_FOR_ANSIBLE.to_owned(), Value::from(true));
            }
            cache.write(host, all)
        });
    }

    /// Changes the cache, if there is one. The run goes on if that fails.
    fn change_cache(&self, change: impl FnOnce(&FactCache) -> std::io::Result<()>) {
        if let Some(cache) = &self.cache
            && let Err(error) = change(cache)
        {
            self.warnings.lock().push(format!("the fact cache {} can't be changed: {error}", cache.folder.display()));
        }
    }

    /// Removes and returns the warnings about the cache.
    pub(crate) fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut self.warnings.lock())
    }

    fn add_facts(&self, host: &str, facts: &Map<String, Value>) {
        self.change(host, |learned| {
            learned.facts.extend(facts.iter().map(|(name, value)| (name.clone(), EngineValue::of(value))));
            let all = learned.facts.iter().map(|(name, value)| (in_dictionary(name).to_owned(), value.clone()));
            learned.all = Some(EngineValue::of_entries(all));
        });
    }

    /// Forgets the facts about the host, but not what tasks set and registered.
    pub(crate) fn forget_facts(&self, host: &str) {
        self.change(host, |learned| {
            learned.facts.clear();
            learned.all = None;
        });
        self.change_cache(|cache| cache.remove(host));
    }

    /// Returns the value that was set or registered under that name.
    pub(crate) fn set_value(&self, host: &str, name: &str) -> Option<Value> {
        self.look(host, |learned| learned.set.get(name).cloned())
    }

    /// Returns the fact with that name; `ansible_facts` is all of them, without their prefix.
    pub(super) fn fact(&self, host: &str, name: &str) -> Option<EngineValue> {
        if name == FACTS {
            return Some(self.look(host, |learned| learned.all.clone()).unwrap_or_else(|| EngineValue::of_entries([])));
        }
        self.look(host, |learned| learned.facts.get(name).cloned())
    }

    /// Returns the names of the variables that `include_vars` set on the host.
    pub(super) fn included_names(&self, host: &str) -> Vec<String> {
        self.look(host, |learned| Some(learned.included.iter().map(|entry| entry.key.clone()).collect()))
            .unwrap_or_default()
    }

    /// Whether `setup` has gathered facts about the host.
    pub(crate) fn has_gathered(&self, host: &str) -> bool {
        self.look(host, |learned| Some(learned.facts.contains_key(GATHERED))).unwrap_or(false)
    }

    /// Returns the names of the variables that were set or registered on the host.
    pub(super) fn set_names(&self, host: &str) -> Vec<String> {
        self.look(host, |learned| Some(learned.set.keys().cloned().collect())).unwrap_or_default()
    }

    /// Returns the names of the host's facts.
    pub(super) fn fact_names(&self, host: &str) -> Vec<String> {
        self.look(host, |learned| Some(learned.facts.keys().cloned().collect())).unwrap_or_default()
    }

    /// Returns a number that changes whenever a variable of any host may have changed.
    pub(super) fn version(&self) -> u64 {
        self.version.load(Ordering::SeqCst)
    }

    /// Notes that variables may have changed.
    pub(crate) fn next_version(&self) {
        self.version.fetch_add(1, Ordering::SeqCst);
    }

    fn change(&self, host: &str, act: impl FnOnce(&mut Learned)) {
        let mut hosts = self.hosts.write();
        let learned = hosts.entry(host.to_owned()).or_default();
        act(learned);
        self.next_version();
    }

    fn look<T>(&self, host: &str, read: impl FnOnce(&Learned) -> Option<T>) -> Option<T> {
        read(self.hosts.read().get(host)?)
    }
}

/// Returns the name that a fact has in `ansible_facts`.
fn in_dictionary(name: &str) -> &str {
    if name == OWN { name } else { name.strip_prefix(PREFIX).unwrap_or(name) }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn facts_lose_their_prefix_in_the_dictionary_only() {
        let store = Store::default();
        let learned = json!({"ansible_os_family": "Debian", "ansible_local": {"a": 1}, "etcd": {"pid": 7}});
        store.learn("h1", learned.as_object().unwrap());
        store.set("h1", "x", json!(1));
        let all = json!({"os_family": "Debian", "ansible_local": {"a": 1}, "etcd": {"pid": 7}});
        assert_eq!(store.fact("h1", FACTS).unwrap().to_data(), all);
        assert_eq!(store.fact("h1", "ansible_os_family").unwrap().to_data(), "Debian");
        assert!(store.fact("h1", "os_family").is_none() && !store.has_gathered("h1"));
        store.forget_facts("h1");
        assert_eq!(
            (store.fact("h1", FACTS).unwrap().to_data(), store.set_value("h1", "x")),
            (json!({}), Some(json!(1)))
        );
        assert_eq!(store.fact("h2", FACTS).unwrap().to_data(), json!({}));
    }
}
