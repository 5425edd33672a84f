//! Plays.

use crate::inventory::{Entry, Node, NodeValue, Place, Problem, nearest};

use super::keywords::Home;
use super::search::{collection_of, items, words};
use super::shapes::{is_template, kind};
use super::{Brought, Reader, imports, keyword_name, listed};
use crate::playbook::{Directives, Gathering, Handler, HostOrder, Item, Play, Rolling, Strategy, TaskOrder};

const TASK_ORDERS: [(&str, TaskOrder); 2] = [("play", TaskOrder::Play), ("leader_last", TaskOrder::LeaderLast)];

impl Reader<'_> {
    /// Reads the plays of a file.
    pub(super) fn plays(&mut self, root: &Node) -> Vec<Play> {
        let items = match &root.value {
            NodeValue::Sequence(items) if !items.is_empty() => items,
            NodeValue::Sequence(_) | NodeValue::Null => {
                self.problem_with(&root.place, "the playbook has no plays", "a play begins with `- hosts: …`");
                return Vec::new();
            }
            _ => {
                let message = format!("a playbook must be a list of plays, found {}", kind(root));
                self.problem_with(&root.place, message, "each play begins with `- hosts: …`");
                return Vec::new();
            }
        };
        let mut plays = Vec::with_capacity(items.len());
        for item in items {
            let NodeValue::Mapping(entries) = &item.value else {
                self.problem(&item.place, format!("a play must be a mapping, found {}", kind(item)));
                continue;
            };
            match entries.iter().find(|entry| keyword_name(&entry.key) == imports::PLAYBOOK) {
                Some(import) => plays.extend(self.import_playbook(entries, import)),
                None => plays.extend(self.play(item, entries)),
            }
        }
        plays
    }

    fn play(&mut self, node: &Node, entries: &[Entry]) -> Option<Play> {
        let mut play = empty_play(&node.place);
        self.brought = Brought::default();
        // The paths of imports may use them, wherever in the play they stand.
        self.vars = node.get("vars").and_then(Node::as_mapping).unwrap_or_default().to_vec();
        self.vars_files = node.get("vars_files").map(items).unwrap_or_default().to_vec();
        // Roles are looked for in them, wherever in the play they stand.
        self.collections = node.get("collections").map(words).unwrap_or_default();
        // A playbook of a collection finds the collection's own roles and modules first.
        let own = self.files.last().and_then(|(file, _)| collection_of(file));
        if let Some(own) = own.filter(|own| !self.collections.contains(own)) {
            self.collections.insert(0, own);
        }
        play.collections.clone_from(&self.collections);
        let mut hosts = false;
        let mut task_like = false;
        for entry in in_order(entries) {
            match self.keyword(entry, Home::Play) {
                Some(true) => {}
                Some(false) => continue,
                None if self.module(&entry.key).is_some() => {
                    task_like = true;
                    let message = format!("`{}` is a module, and a play can't call one itself", entry.key);
                    self.problem_with(&entry.key_place, message, "put it under the play's `tasks:`");
                    continue;
                }
                None => {
                    self.unknown_keyword(entry, Home::Play);
                    // Report a misspelt `hosts` once, not twice.
                    hosts |= nearest(&entry.key, ["hosts"]).is_some();
                    continue;
                }
            }
            hosts |= entry.key == "hosts";
            self.play_keyword(entry, &mut play);
        }
        if !hosts && !task_like {
            self.problem_with(&node.place, "the play has no `hosts`", "name the hosts that it is for: `hosts: etcd`");
        }
        if let (Some(user), Some(other)) = (node.get("user"), node.get("remote_user")) {
            let problem = Problem::new(&user.place, "the play has both `user` and `remote_user`");
            self.problems.push(problem.help("remove `user`, the older name").related(&other.place, "also here"));
        }
        add_roles(&mut play, std::mem::take(&mut self.brought));
        hosts.then_some(play)
    }

    fn play_keyword(&mut self, entry: &Entry, play: &mut Play) {
        // A keyword without a value counts as not written.
        if matches!(entry.value.value, NodeValue::Null) && !matches!(entry.key.as_str(), "hosts" | "rolling") {
            return;
        }
        match entry.key.as_str() {
            "name" if entry.value.as_str().is_some_and(|name| name.trim().is_empty()) => {}
            "name" => play.name = self.text(entry),
            "hosts" => self.check_hosts(entry, play),
            "serial" => play.serial = self.serial(entry),
            "order" if entry.value.as_str().is_some_and(is_template) => play.order_template = Some(entry.value.clone()),
            "order" => play.order = self.named(entry, &HostOrder::NAMES).unwrap_or_default(),
            "rolling" => play.rolling = self.rolling(entry),
            "strategy" => play.strategy = self.strategy(entry),
            "gather_facts" => play.gather_facts = self.boolean(entry),
            "vars_prompt" => play.prompts = self.prompts(entry),
            // The name that `remote_user` had first.
            "user" => play.directives.remote_user = self.text(entry),
            "gather_subset" | "gather_timeout" | "fact_path" => play.gathering.arguments.push(entry.clone()),
            "validate_argspec" => play.gathering.argument_spec = Some(entry.value.clone()),
            "any_errors_fatal" => play.any_errors_fatal = self.boolean(entry),
            "max_fail_percentage" => play.max_fail_percentage = self.percentage(entry),
            "force_handlers" => play.force_handlers = self.boolean(entry),
            "vars_files" => play.vars_files = self.vars_files(entry),
            "roles" => {
                let blocks = self.roles(&entry.value, "roles");
                self.brought.tasks.extend(blocks.into_iter().map(|block| Item::Block(Box::new(block))));
            }
            "pre_tasks" => play.pre_tasks = self.items(entry),
            "tasks" => play.tasks = self.items(entry),
            "post_tasks" => play.post_tasks = self.items(entry),
            "handlers" => play.handlers = self.handlers(entry),
            _ => {
                self.directive(entry, &mut play.directives);
            }
        }
    }

    /// Reads the name of a strategy. One that quorate does not have is replaced at once, so that the warning comes before the run.
    fn strategy(&mut self, entry: &Entry) -> Option<Node> {
        let mut node = self.text(entry)?;
        if let NodeValue::String(name, _) = &mut node.value
            && !is_template(name)
        {
            let (strategy, warning) = Strategy::called(name);
            self.warnings.extend(warning.map(|text| Problem::new(&node.place, text)));
            strategy.name().clone_into(name);
        }
        Some(node)
    }

    fn check_hosts(&mut self, entry: &Entry, play: &mut Play) {
        let before = self.problems.len();
        let patterns = self.texts(entry);
        if patterns.is_empty() && self.problems.len() == before {
            self.problem(&entry.value.place, "`hosts` is empty");
        }
        play.hosts = match (&entry.value.value, patterns) {
            (NodeValue::Sequence(_), patterns) => Node { value: NodeValue::Sequence(patterns), ..entry.value.clone() },
            (_, patterns) => patterns.into_iter().next().unwrap_or_else(|| entry.value.clone()),
        };
    }

    /// Reads a number of hosts, a percentage, or a list of these; fractions are cut off (`2.5` is 2), as in Ansible.
    fn serial(&mut self, entry: &Entry) -> Option<Node> {
        match &entry.value.value {
            NodeValue::Sequence(sizes) if sizes.is_empty() => None,
            NodeValue::Sequence(sizes) => {
                let sizes: Vec<Option<Node>> = sizes.iter().map(|size| self.batch_size(size)).collect();
                let sizes = sizes.into_iter().collect::<Option<Vec<Node>>>()?;
                Some(Node { value: NodeValue::Sequence(sizes), ..entry.value.clone() })
            }
            _ => self.batch_size(&entry.value),
        }
    }

    fn batch_size(&mut self, size: &Node) -> Option<Node> {
        match &size.value {
            NodeValue::Int(..) => return Some(size.clone()),
            #[expect(clippy::cast_possible_truncation, reason = "cut off on purpose; saturates")]
            NodeValue::Float(number, text) if number.is_finite() => {
                return Some(Node { value: NodeValue::Int(number.trunc() as i64, text.clone()), ..size.clone() });
            }
            NodeValue::String(text, _) => {
                let number = text.trim().strip_suffix('%').unwrap_or(text.trim());
                if number.parse::<i64>().is_ok() || is_template(text) {
                    return Some(size.clone());
                }
            }
            _ => {}
        }
        self.problem(&size.place, "`serial` must be a number, a percentage such as \"30%\", or a list of these");
        None
    }

    /// Reads one of a few known names, and returns its value.
    fn named<T: Copy>(&mut self, entry: &Entry, known: &[(&str, T)]) -> Option<T> {
        let text = self.plain_text(entry)?;
        if let Some((_, value)) = known.iter().find(|(name, _)| *name == text) {
            return Some(*value);
        }
        let names: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
        let problem = Problem::new(&entry.value.place, format!("unknown `{}`: `{text}`", entry.key));
        self.problems.push(match nearest(&text, names.iter().copied()) {
            Some(name) => problem.help(format!("did you mean `{name}`?")),
            None => problem.help(format!("known values are {}", listed(&names))),
        });
        None
    }

    fn rolling(&mut self, entry: &Entry) -> Option<Rolling> {
        let NodeValue::Mapping(entries) = &entry.value.value else {
            let message = format!("`rolling` must be a mapping, found {}", kind(&entry.value));
            self.problem_with(&entry.value.place, message, "such as `rolling: {guard: etcd, order: leader_last}`");
            return None;
        };
        self.check_keys(entries, &["guard", "order", "rounds", "until"], "`rolling`");
        let (place, order) = (entry.key_place.clone(), TaskOrder::default());
        let mut rolling = Rolling { place, guard: String::new(), order, rounds: None, until: None };
        for entry in entries {
            match entry.key.as_str() {
                // The engine checks that the guard exists.
                "guard" => rolling.guard = self.plain_text(entry).unwrap_or_default(),
                "order" => rolling.order = self.named(entry, &TASK_ORDERS).unwrap_or_default(),
                "rounds" => rolling.rounds = self.rounds(entry),
                "until" => rolling.until = self.until(entry),
                _ => {}
            }
        }
        if rolling.guard.is_empty() {
            let message = "`rolling` needs a `guard`";
            self.problem_with(&entry.key_place, message, "name the quorum system that gives permission: `guard: etcd`");
        }
        Some(rolling)
    }

    /// Reads a list, or a template that will give one.
    fn rounds(&mut self, entry: &Entry) -> Option<Node> {
        let fits = match &entry.value.value {
            NodeValue::Sequence(_) => true,
            NodeValue::String(text, _) => is_template(text),
            _ => false,
        };
        if !fits {
            self.wrong_shape("rounds", &entry.value, "a list, or a template that gives one");
        }
        fits.then(|| entry.value.clone())
    }

    /// Reads a time, which must be text.
    fn until(&mut self, entry: &Entry) -> Option<Node> {
        let fits = matches!(entry.value.value, NodeValue::String(..));
        if !fits {
            self.wrong_shape("until", &entry.value, "a time in quotes, such as \"04:00\"");
        }
        fits.then(|| entry.value.clone())
    }

    /// Reads a percentage of the hosts; `30%` is 30.
    fn percentage(&mut self, entry: &Entry) -> Option<Node> {
        let mut bare = entry.clone();
        if let Some(number) = entry.value.as_str().and_then(|text| text.trim().strip_suffix('%')) {
            bare.value.value = NodeValue::String(number.to_owned(), crate::inventory::ScalarStyle::Quoted);
        }
        let node = self.number(&bare, 0, false)?;
        let over = match node.value {
            NodeValue::Int(number, _) => number > 100,
            NodeValue::Float(number, _) => number > 100.0,
            _ => false,
        };
        if over {
            self.warn(&node.place, format!("`{}` above 100 has no effect", entry.key), "write 100 or less");
        }
        Some(node)
    }

    /// Reads paths, or lists of paths of which the first that exists is used.
    fn vars_files(&mut self, entry: &Entry) -> Vec<Node> {
        let items = items(&entry.value);
        for item in items {
            self.texts(&Entry { value: item.clone(), ..entry.clone() });
        }
        items.to_vec()
    }
}

/// Returns the keywords of a play with `roles` first: the paths of imports see their variables, wherever in the play they are.
fn in_order(entries: &[Entry]) -> impl Iterator<Item = &Entry> {
    let is_roles = |entry: &&Entry| entry.key == "roles";
    entries.iter().filter(is_roles).chain(entries.iter().filter(move |entry| !is_roles(entry)))
}

/// Adds what its roles bring to a play. Handlers run in this order: those of `roles:`, the play's own, those of imported roles.
fn add_roles(play: &mut Play, brought: Brought) {
    let Brought { tasks, lists, listed, imported } = brought;
    play.tasks.splice(0..0, tasks);
    let parts = [listed.handlers, std::mem::take(&mut play.handlers), imported.handlers];
    for (part, handlers) in parts.into_iter().enumerate() {
        play.handlers.extend(handlers.into_iter().map(|own| Handler { list: part * lists + own.list, ..own }));
    }
    play.roles = [listed.exported, imported.exported].concat();
}

fn empty_play(place: &Place) -> Play {
    Play {
        place: place.clone(),
        name: None,
        hosts: Node::new(place, NodeValue::Null),
        serial: None,
        order: HostOrder::default(),
        order_template: None,
        strategy: None,
        rolling: None,
        gather_facts: None,
        gathering: Gathering::default(),
        any_errors_fatal: None,
        max_fail_percentage: None,
        force_handlers: None,
        vars_files: Vec::new(),
        directives: Directives::default(),
        pre_tasks: Vec::new(),
        tasks: Vec::new(),
        post_tasks: Vec::new(),
        handlers: Vec::new(),
        roles: Vec::new(),
        prompts: Vec::new(),
        collections: Vec::new(),
    }
}
