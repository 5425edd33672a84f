//! Roles: `roles:` of a play, `import_role`, and the dependencies of a role.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::ansible::Ansible;
use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, looks, nearest};

use super::search::{file_in, in_a_collection};
use super::shapes::scalar_text;
use super::{Reader, keyword_name};
use crate::playbook::{Block, Directives, Handler, Item, Role};

/// The arguments of `import_role` and `include_role`.
pub(super) const ARGUMENTS: [&str; 10] = [
    "name",
    "role",
    "tasks_from",
    "vars_from",
    "defaults_from",
    "handlers_from",
    "allow_duplicates",
    "public",
    "rolespec_validate",
    "apply",
];

/// Keys of a dependency that say where `ansible-galaxy` gets the role.
const OF_GALAXY: [&str; 3] = ["src", "scm", "version"];

/// A role as a playbook asks for it.
#[derive(Clone, Debug)]
pub(super) struct Wanted {
    pub(super) name: Node,
    /// `tags`, `when`, `vars` and other directives beside the name, and its parameters.
    pub(super) directives: Directives,
    /// The files to read in place of `main`, by folder.
    pub(super) from: Vec<(&'static str, Node)>,
    /// Whether it runs although it ran before with the same parameters; otherwise its metadata decide.
    pub(super) again: bool,
    /// Whether other tasks of the play see its variables.
    pub(super) exported: bool,
    /// Whether its arguments are checked.
    pub(super) validated: bool,
    /// Whether another role depends on it.
    pub(super) is_dependency: bool,
}

impl Wanted {
    /// Returns the file that is asked for in place of `main`, in one folder of the role.
    fn file_of(&self, part: &str) -> Option<Node> {
        self.from.iter().find(|(folder, _)| *folder == part).map(|(_, node)| node.clone())
    }
}

impl Reader<'_> {
    /// Reads `roles:` of a play or `dependencies:` of a role.
    pub(super) fn roles(&mut self, node: &Node, what: &str) -> Vec<Block> {
        let items = match &node.value {
            NodeValue::Null => return Vec::new(),
            NodeValue::Sequence(items) => items,
            _ => {
                self.wrong_shape(what, node, "a list of roles");
                return Vec::new();
            }
        };
        items.iter().filter_map(|item| self.listed_role(item)).collect()
    }

    fn listed_role(&mut self, item: &Node) -> Option<Block> {
        let mut wanted = Wanted {
            name: item.clone(),
            directives: Directives::default(),
            from: Vec::new(),
            again: false,
            exported: true,
            validated: true,
            is_dependency: self.role.is_some(),
        };
        if let NodeValue::Mapping(entries) = &item.value {
            let named = ["role", "name", "src"].iter().find_map(|key| item.get(key));
            let Some(name) = named else {
                self.problem_with(&item.place, "the role has no name", "write `role: NAME`");
                return None;
            };
            wanted.name = name.clone();
            for entry in entries {
                let key = entry.key.as_str();
                if matches!(key, "role" | "name") || OF_GALAXY.contains(&key) || key == "collections" {
                    continue;
                }
                if !self.directive(entry, &mut wanted.directives) {
                    // Anything that is not a keyword is a parameter.
                    wanted.directives.params.push(entry.clone());
                }
            }
        }
        self.role(wanted)
    }

    /// Reads `import_role`: the tasks of a role in place of a task.
    pub(super) fn import_role(&mut self, entries: &[Entry], import: &Entry) -> Option<Block> {
        let directives = self.import_directives(entries, "import_role")?;
        let wanted = self.asked_role(import, directives)?;
        self.role(wanted)
    }

    /// Reads the arguments of `import_role` and `include_role`.
    pub(super) fn asked_role(&mut self, entry: &Entry, directives: Directives) -> Option<Wanted> {
        let NodeValue::Mapping(arguments) = &entry.value.value else {
            self.wrong_shape(&entry.key, &entry.value, "a mapping such as `{name: ROLE}`");
            return None;
        };
        self.check_keys(arguments, &ARGUMENTS, &format!("`{}`", keyword_name(&entry.key)));
        let Some(name) = entry.value.get("name").or_else(|| entry.value.get("role")) else {
            self.problem(&entry.value.place, format!("`{}` does not name a role", entry.key));
            return None;
        };
        let from = [
            ("tasks", "tasks_from"),
            ("vars", "vars_from"),
            ("defaults", "defaults_from"),
            ("handlers", "handlers_from"),
        ];
        let from = from.into_iter().filter_map(|(folder, key)| Some((folder, entry.value.get(key)?.clone()))).collect();
        Some(Wanted {
            name: name.clone(),
            directives,
            from,
            again: flag(&entry.value, "allow_duplicates").unwrap_or(true),
            // An import shows its variables unless told not to, an include only if told to.
            exported: flag(&entry.value, "public").unwrap_or(keyword_name(&entry.key) == "import_role"),
            validated: flag(&entry.value, "rolespec_validate").unwrap_or(true),
            is_dependency: false,
        })
    }

    /// Reads a role with its dependencies into a block. Its handlers and variables are added to the play. `None` if it runs already, or something is
    /// wrong with it.
    pub(super) fn role(&mut self, wanted: Wanted) -> Option<Block> {
        let place = &wanted.name.place;
        let name = self.role_name(&wanted.name)?;
        let folder = self.role_folder(&name, place)?;
        if looks::at(&folder, Ansible::has_plugins) {
            self.search.ansible.learn_from(&folder);
        }
        let meta = self.metadata(&folder);
        let parents = self.roles_being_read();
        if wanted.is_dependency && parents.iter().any(|role| role.path == folder) {
            self.problem(place, format!("the role `{name}` depends on itself"));
            return None;
        }
        let repeats = wanted.again || meta.as_ref().is_some_and(|meta| is_true(meta.get("allow_duplicates")));
        let identity = identity(&folder, &wanted);
        if !self.brought.seen.insert(identity.clone()) && !repeats {
            return None;
        }
        let own_vars = self.role_vars(&folder, "vars", wanted.file_of("vars"));
        let own_defaults = self.role_vars(&folder, "defaults", wanted.file_of("defaults"));

        // The dependencies see the role as their parent, without what they add to it.
        let parent = Arc::new(Role {
            name: of_collection(&folder).unwrap_or(name),
            path: folder,
            defaults: variables(parents.iter().rev(), |role| &role.defaults, &own_defaults),
            vars: variables(parents.iter().rev(), |role| &role.vars, &own_vars),
            parents,
            ..Role::default()
        });
        let outer = self.role.replace(Arc::clone(&parent));
        self.around.push(wanted.directives.clone());
        let dependencies = self.dependencies(meta.as_deref());
        let role = Role {
            is_dependency: wanted.is_dependency,
            identity,
            repeats,
            ..with_dependencies(&parent, &dependencies, &own_vars)
        };
        let block = self.role_block(&Arc::new(role), &wanted, meta.as_deref(), dependencies);
        self.around.pop();
        self.role = outer;
        Some(block)
    }

    /// Renders the name of a role.
    fn role_name(&mut self, node: &Node) -> Option<String> {
        if scalar_text(node).is_none_or(|name| name.trim().is_empty()) {
            self.wrong_shape("role", node, "the name of a role");
            return None;
        }
        match self.rendered(node) {
            Ok(name) => Some(name.trim().to_owned()),
            Err(problem) => {
                self.problems.push(problem);
                None
            }
        }
    }

    /// Returns the role whose files are being read, followed by its parents.
    fn roles_being_read(&self) -> Vec<Arc<Role>> {
        self.role.iter().flat_map(|role| std::iter::once(role).chain(&role.parents)).cloned().collect()
    }

    /// Enters a role, and reads its tasks into a block, after its dependencies. Its handlers and variables are added to the play.
    fn role_block(
        &mut self,
        role: &Arc<Role>,
        wanted: &Wanted,
        meta: Option<&Node>,
        dependencies: Vec<Block>,
    ) -> Block {
        let place = &wanted.name.place;
        self.role = Some(Arc::clone(role));
        if wanted.exported {
            self.brought.exported.push(Arc::clone(role));
        }
        let mut block = Block::new(place);
        block.directives = wanted.directives.clone();
        block.directives.role = Some(Arc::clone(role));
        block.block = dependencies.into_iter().map(|block| Item::Block(Box::new(block))).collect();
        if wanted.validated {
            block.block.extend(self.argument_check(meta, &role.path, wanted.file_of("tasks").as_ref()));
        }
        if let Some(path) = self.part(&role.path, "tasks", wanted.file_of("tasks")) {
            let tasks = self.with_path(path, place, |reader, root| {
                reader.item_list(root, &format!("`{}`", root.place.source.name.display()))
            });
            block.block.extend(tasks.unwrap_or_default());
        }
        if let Some(path) = self.part(&role.path, "handlers", wanted.file_of("handlers")) {
            self.role_handlers(path, place, role);
        }
        block
    }

    /// Reads the handlers of a role into those of the play.
    fn role_handlers(&mut self, path: PathBuf, place: &Place, role: &Arc<Role>) {
        let mut around = self.around.clone();
        if let Some(own) = around.last_mut() {
            own.role = Some(Arc::clone(role));
        }
        self.brought.lists += 1;
        let list = self.brought.lists;
        let handlers = self.with_path(path, place, |reader, root| reader.handler_list(root));
        let handlers = handlers.unwrap_or_default().into_iter();
        let placed = handlers.map(|handler| Handler {
            around: around.iter().cloned().chain(handler.around).collect(),
            list,
            ..handler
        });
        self.brought.handlers.extend(placed);
    }

    /// Finds the folder of a role.
    fn role_folder(&mut self, name: &str, place: &Place) -> Option<PathBuf> {
        let beside = self.role.iter().filter_map(|role| role.path.parent()).map(Path::to_path_buf);
        let folders: Vec<PathBuf> = match in_a_collection(name) {
            Some((namespace, collection, _)) => self.search.in_collection(namespace, collection, "roles"),
            None => self
                .collections
                .iter()
                .filter_map(|name| name.split_once('.'))
                .flat_map(|(namespace, collection)| self.search.in_collection(namespace, collection, "roles"))
                .chain([self.home.join("roles"), self.search.playbook.join("roles")])
                .chain(beside)
                .chain(self.search.roles.iter().cloned())
                .chain([self.home.clone(), self.search.playbook.clone()])
                .collect(),
        };
        let last = in_a_collection(name).map_or(name, |(.., last)| last);
        if let Some(found) = folders.iter().map(|folder| folder.join(last)).find(|path| looks::at(path, Path::is_dir)) {
            return Some(found);
        }
        let mut known: Vec<String> = Vec::new();
        for folder in &folders {
            let entries =
                std::fs::read_dir(folder).into_iter().flatten().flatten().filter(|entry| entry.path().is_dir());
            known.extend(entries.map(|entry| entry.file_name().to_string_lossy().into_owned()));
        }
        let mut searched: Vec<String> = folders.iter().map(|folder| shown(folder)).collect();
        let mut seen = std::collections::HashSet::new();
        searched.retain(|folder| seen.insert(folder.clone()));
        let problem = Problem::new(place, format!("there is no role `{name}` in {}", searched.join(", ")));
        self.problems.push(match nearest(last, known.iter().map(String::as_str)) {
            Some(near) => problem.help(format!("did you mean `{near}`?")),
            None => problem.help(format!(
                "install it with `ansible-galaxy {} install {name}`",
                if in_a_collection(name).is_some() { "collection" } else { "role" }
            )),
        });
        None
    }

    /// Reads `meta/main.yml`.
    fn metadata(&mut self, folder: &Path) -> Option<Arc<Node>> {
        let path = file_in(&folder.join("meta"), "main")?;
        self.yaml(&path)
    }

    /// Reads the roles that run before this one.
    fn dependencies(&mut self, meta: Option<&Node>) -> Vec<Block> {
        meta.and_then(|meta| meta.get("dependencies")).map(|node| self.roles(node, "dependencies")).unwrap_or_default()
    }

    /// Returns the file of a part of the role: `main`, or the one that was asked for, which must exist.
    fn part(&mut self, folder: &Path, part: &str, from: Option<Node>) -> Option<PathBuf> {
        let Some(node) = from else { return file_in(&folder.join(part), "main") };
        let name = match self.rendered(&node) {
            Ok(name) => name,
            Err(problem) => {
                self.problems.push(problem);
                return None;
            }
        };
        let found = file_in(&folder.join(part), name.trim());
        if found.is_none() {
            self.problem(&node.place, format!("there is no file `{name}` in {}", folder.join(part).display()));
        }
        found
    }

    /// Reads the variables of a role: a file, or all files of a folder called `main`.
    fn role_vars(&mut self, folder: &Path, part: &str, from: Option<Node>) -> Vec<Entry> {
        let all = folder.join(part).join("main");
        let files = match from.is_none() && looks::at(&all, Path::is_dir) {
            true => files_below(&all),
            false => self.part(folder, part, from).into_iter().collect(),
        };
        let mut entries = Vec::new();
        for path in files {
            let Some(root) = self.yaml(&path) else { continue };
            match &root.value {
                NodeValue::Mapping(own) => entries.extend(own.iter().cloned()),
                NodeValue::Null => {}
                _ => self.problem(&root.place, "a file of variables must be a mapping"),
            }
        }
        entries
    }

    /// Returns the task that checks the arguments of the role, if it describes them.
    fn argument_check(&mut self, meta: Option<&Node>, folder: &Path, from: Option<&Node>) -> Option<Item> {
        let own = file_in(&folder.join("meta"), "argument_specs").and_then(|path| self.yaml(&path));
        let specs = own.as_deref().or(meta)?.get("argument_specs")?.clone();
        let entry =
            from.and_then(Node::as_str).map_or("main", |name| name.rsplit_once('.').map_or(name, |(stem, _)| stem));
        let spec = specs.get(entry)?;
        let place = &spec.place;
        let text = |text: String| Node::new(place, NodeValue::String(text, ScalarStyle::Quoted));
        let entry_of = |key: &str, value: Node| Entry { key: key.to_owned(), key_place: place.clone(), value };
        let about =
            spec.get("short_description").and_then(Node::as_str).map(|about| format!(" - {about}")).unwrap_or_default();
        // Descriptions and defaults are data, not templates of this task.
        let unsafe_options = spec.get("options").cloned().map(|node| Node { tag: Some("!unsafe".to_owned()), ..node });
        let options = unsafe_options.unwrap_or_else(|| Node::new(place, NodeValue::Mapping(Vec::new())));
        let call = Node::new(place, NodeValue::Mapping(vec![entry_of("argument_spec", options)]));
        let entries = vec![
            entry_of("name", text(format!("Validating arguments against arg spec '{entry}'{about}"))),
            entry_of("validate_argument_spec", call),
            entry_of("tags", text("always".to_owned())),
        ];
        self.module("validate_argument_spec")?;
        let node = Node::new(place, NodeValue::Mapping(entries.clone()));
        self.task(&node, &entries, super::keywords::Home::Task).map(|(task, _)| Item::Task(task))
    }
}

/// Returns a role with the variables of its dependencies, which its tasks see too.
fn with_dependencies(role: &Role, dependencies: &[Block], own_vars: &[Entry]) -> Role {
    let needed = dependencies.iter().filter_map(|block| block.directives.role.as_ref());
    Role {
        name: role.name.clone(),
        path: role.path.clone(),
        parents: role.parents.clone(),
        defaults: variables(needed.clone(), |role| &role.defaults, &role.defaults),
        vars: variables(needed.clone(), |role| &role.exported, &role.vars),
        exported: variables(needed, |role| &role.exported, own_vars),
        ..Role::default()
    }
}

/// Returns one kind of variables of several roles, followed by `own`, which take precedence.
fn variables<'r>(
    roles: impl Iterator<Item = &'r Arc<Role>>,
    kind: fn(&Role) -> &[Entry],
    own: &'r [Entry],
) -> Vec<Entry> {
    roles.flat_map(|role| kind(role)).chain(own).cloned().collect()
}

/// Returns an argument that is true or false.
fn flag(arguments: &Node, key: &str) -> Option<bool> {
    match &arguments.get(key)?.value {
        NodeValue::Bool(flag) => Some(*flag),
        NodeValue::String(text, _) => crate::inventory::truth(text),
        _ => None,
    }
}

/// Returns the name of a folder for a message.
fn shown(folder: &Path) -> String {
    if folder.as_os_str().is_empty() { ".".to_owned() } else { folder.display().to_string() }
}

/// Returns the last part of a path.
fn base(path: &Path) -> String {
    path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
}

/// Returns all files of variables below a folder, sorted.
fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut paths: Vec<PathBuf> =
        std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect();
    paths.sort();
    for path in paths {
        let hidden = base(&path).starts_with('.');
        if path.is_dir() && !hidden {
            found.extend(files_below(&path));
        } else if !hidden
            && path.extension().is_none_or(|ending| ["yml", "yaml", "json"].iter().any(|known| ending == *known))
        {
            found.push(path);
        }
    }
    found
}

/// Returns what makes a role and its parameters the same as another one's.
fn identity(folder: &Path, wanted: &Wanted) -> String {
    let Directives { when, tags, vars, params, .. } = &wanted.directives;
    let entries = |entries: &[Entry]| {
        entries.iter().map(|entry| format!("{}={}", entry.key, entry.value.to_json())).collect::<Vec<_>>()
    };
    let when: Vec<&str> = when.iter().map(|when| when.text.as_str()).collect();
    let from: Vec<String> = wanted.from.iter().map(|(part, node)| format!("{part}={}", node.to_json())).collect();
    format!("{}|{when:?}|{tags:?}|{:?}|{:?}|{from:?}", folder.display(), entries(vars), entries(params))
}

/// Returns the full name of a role in a collection, by its folder.
fn of_collection(folder: &Path) -> Option<String> {
    let parts: Vec<String> = folder.components().map(|part| part.as_os_str().to_string_lossy().into_owned()).collect();
    match parts.as_slice() {
        [.., root, namespace, collection, roles, name] if root == "ansible_collections" && roles == "roles" => {
            Some(format!("{namespace}.{collection}.{name}"))
        }
        _ => None,
    }
}

fn is_true(node: Option<&Node>) -> bool {
    matches!(node.map(|node| &node.value), Some(NodeValue::Bool(true)))
}
