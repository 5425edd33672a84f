//! Roles: `roles:` of a play, `import_role`, and the dependencies of a role.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use crate::ansible::Ansible;
use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, looks, nearest, truth};

use super::imports::{self, with_arguments};
use super::search::{file_in, from_home, in_a_collection, words};
use super::shapes::{is_template, scalar_text};
use super::{OfRoles, Reader, keyword_name};
use crate::playbook::{Block, Directives, Item, Role, RoleVariables, Validation};

/// The arguments of `import_role` and `include_role`.
pub(super) const ARGUMENTS: [&str; 11] = [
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
    "rescuable",
];

/// A role as a playbook asks for it.
#[derive(Clone, Debug)]
pub(super) struct Wanted {
    pub(super) name: Node,
    /// `tags`, `when`, `vars` and other directives beside the name, and its parameters.
    pub(super) directives: Directives,
    /// The files to read in place of `main`, by folder.
    pub(super) from: Vec<(&'static str, Node)>,
    /// For a role that a task imports or includes, whether it runs although it ran before with the same parameters. For others, the metadata decide.
    pub(super) again: Option<bool>,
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
            again: None,
            exported: self.search.private_role_vars != Some(true),
            validated: true,
            is_dependency: self.role.is_some(),
        };
        if let NodeValue::Mapping(entries) = &item.value {
            let named = ["role", "name"].iter().find_map(|key| item.get(key)).cloned();
            let Some(name) = named.or_else(|| item.get("src").map(installed_name)) else {
                self.problem_with(&item.place, "the role has no name", "write `role: NAME`");
                return None;
            };
            wanted.name = name;
            for entry in entries {
                let key = entry.key.as_str();
                if matches!(key, "role" | "name" | "collections") {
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
        let directives = self.import_directives(entries, "import_role");
        let import = with_arguments(entries, import);
        for key in ["apply", "rescuable"] {
            if let Some(node) = import.value.get(key).filter(|node| is_set(node)) {
                self.problem(&node.place, format!("only `include_role` takes `{key}`"));
            }
        }
        let wanted = self.asked_role(&import, directives)?;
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
        let mut files = Vec::new();
        for (folder, key) in from {
            match entry.value.get(key) {
                Some(node) if scalar_text(node).is_some() => files.push((folder, node.clone())),
                Some(node) => self.wrong_shape(key, node, "the name of a file"),
                None => {}
            }
        }
        // An import shows its variables unless told not to, an include only if told to.
        let is_import = keyword_name(&entry.key) == "import_role";
        let is_public = self.search.private_role_vars.map_or(is_import, |is_private| !is_private);
        self.around.push(directives);
        let again = self.role_option(&entry.value, "allow_duplicates").unwrap_or(true);
        let exported = self.role_option(&entry.value, "public").unwrap_or(is_public);
        let validated = self.role_option(&entry.value, "rolespec_validate").unwrap_or(true);
        let directives = self.around.pop().unwrap_or_default();
        let name = name.clone();
        Some(Wanted { name, directives, from: files, again: Some(again), exported, validated, is_dependency: false })
    }

    /// Returns a value that is true or false, or a template that gives one.
    fn role_option(&self, arguments: &Node, key: &str) -> Option<bool> {
        let node = arguments.get(key)?;
        let Some(text) = scalar_text(node).filter(|text| !is_template(text)) else {
            let value = self.rendered_value(node).ok()?;
            return truth(&value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        };
        truth(&text)
    }

    /// Reads a role with its dependencies into a block. Its handlers and variables are added to the play. `None` if something is wrong with it.
    ///
    /// A role is read as often as it is asked for. Only the run knows whether a host has run it already: tags and conditions may skip it.
    pub(super) fn role(&mut self, mut wanted: Wanted) -> Option<Block> {
        let (outer, collections, in_import) = (self.role.clone(), self.collections.clone(), self.in_import);
        let in_handlers = std::mem::take(&mut self.in_handlers);
        self.in_import |= wanted.again.is_some() || self.is_included || self.ahead.is_some();
        self.around.push(wanted.directives.clone());
        let block = self.enter(&mut wanted);
        self.around.pop();
        (self.role, self.collections, self.in_import, self.in_handlers) = (outer, collections, in_import, in_handlers);
        block
    }

    fn enter(&mut self, wanted: &mut Wanted) -> Option<Block> {
        let place = wanted.name.place.clone();
        let name = self.role_name(&wanted.name)?;
        let folder = self.role_folder(&name, &place)?;
        if looks::at(&folder, Ansible::has_plugins) {
            self.search.ansible.learn_from(&folder);
        }
        if wanted.is_dependency && self.is_dependent(&folder) {
            self.problem(&place, format!("the role `{name}` depends on itself"));
            return None;
        }
        self.render_files(wanted)?;
        let meta = self.metadata(&folder);
        // The dependencies see the role as their parent, without what they add to it.
        let parent = Arc::new(self.alone(name, folder, wanted, meta.as_deref()));
        self.collections.splice(0..0, parent.collections.iter().cloned());
        self.role = Some(Arc::clone(&parent));
        if let Some(own) = self.around.last_mut() {
            own.vars.clone_from(&wanted.directives.vars);
        }
        let dependencies = self.dependencies(meta.as_deref());
        let role = Arc::new(with_dependencies(&parent, &dependencies));
        Some(self.role_block(&role, wanted, meta.as_deref(), dependencies))
    }

    /// Whether the role in this folder is one of those whose dependencies are being read.
    fn is_dependent(&self, folder: &Path) -> bool {
        let roles = self.roles_being_read();
        let last = roles.iter().position(|role| !role.is_dependency).unwrap_or(roles.len());
        roles.iter().take(last + 1).any(|role| role.path == folder)
    }

    /// Renders the names of the files that are read in place of `main`. One that is omitted means `main`.
    fn render_files(&mut self, wanted: &mut Wanted) -> Option<()> {
        for (part, node) in std::mem::take(&mut wanted.from) {
            let is_omitted =
                node.as_str().is_some_and(is_template) && self.rendered_value(&node).is_ok_and(|value| value.is_null());
            if !is_omitted {
                let name = self.rendered(&node).map_err(|problem| self.problems.push(problem)).ok()?;
                let value = NodeValue::String(name.trim().to_owned(), ScalarStyle::Quoted);
                wanted.from.push((part, Node { value, ..node }));
            }
        }
        Some(())
    }

    /// Returns a role with its own variables, before its dependencies are known.
    fn alone(&mut self, name: String, path: PathBuf, wanted: &mut Wanted, meta: Option<&Node>) -> Role {
        let identity = identity(&path, wanted);
        let own = RoleVariables {
            vars: self.role_vars(&path, "vars", wanted.file_of("vars")),
            defaults: self.role_vars(&path, "defaults", wanted.file_of("defaults")),
            // Those of an import are variables of its tasks, with a higher precedence.
            given: if wanted.again.is_none() { std::mem::take(&mut wanted.directives.vars) } else { Vec::new() },
        };
        let full = of_collection(&path);
        let home = full.as_deref().and_then(|full| full.rsplit_once('.')).map(|(collection, _)| collection.to_owned());
        let named = meta.and_then(|meta| meta.get("collections")).map(words).unwrap_or_default();
        Role {
            name: full.unwrap_or(name),
            parents: self.roles_being_read(),
            is_dependency: wanted.is_dependency,
            repeats: wanted.again.or_else(|| self.role_option(meta?, "allow_duplicates")).unwrap_or(false),
            collections: home.into_iter().chain(named).collect(),
            own: Arc::new(own),
            identity,
            path,
            ..Role::default()
        }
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
        if let Some(own) = self.around.last_mut() {
            own.role = Some(Arc::clone(role));
        }
        // The variables of a dependency reach the play through the role that depends on it.
        self.of_roles().exported.push(for_the_play(role, wanted.exported && !role.is_dependency));
        let mut block = Block::new(place);
        block.directives = wanted.directives.clone();
        block.directives.role = Some(Arc::clone(role));
        block.block = dependencies.into_iter().map(|block| Item::Block(Box::new(block))).collect();
        if wanted.validated {
            block.block.extend(self.argument_check(meta, role, wanted));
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
        let handlers = self.with_path(path, place, |reader, root| reader.handler_list(root));
        for mut handler in handlers.unwrap_or_default() {
            handler.around.splice(0..0, self.around.iter().cloned());
            let topics = std::mem::take(&mut handler.listen);
            handler.listen = topics.iter().flat_map(|topic| role.names_of(topic)).collect();
            self.of_roles().handlers.push(handler);
        }
    }

    /// Returns what the current role adds to.
    fn of_roles(&mut self) -> &mut OfRoles {
        if self.in_import { &mut self.brought.imported } else { &mut self.brought.listed }
    }

    /// Finds the folder of a role.
    fn role_folder(&mut self, name: &str, place: &Place) -> Option<PathBuf> {
        let full = in_a_collection(name);
        let last = full.map_or(name, |(.., last)| last);
        let collections: Vec<(&str, &str)> = match full {
            Some((namespace, collection, _)) => vec![(namespace, collection)],
            None => self.collections.iter().filter_map(|name| name.split_once('.')).collect(),
        };
        let in_collections: Vec<PathBuf> =
            collections.iter().flat_map(|(space, name)| self.search.in_collection(space, name, "roles")).collect();
        let in_python = collections.iter().flat_map(|(space, name)| self.search.in_python(space, name, "roles"));
        let plain = self.role_folders();
        let paths = in_collections.iter().map(|folder| folder.join(last));
        let paths = paths.chain(
            plain.iter().chain([&PathBuf::new()]).map(|folder| folder.join(from_home(name))).collect::<Vec<_>>(),
        );
        if let Some(found) =
            paths.chain(in_python.map(|folder| folder.join(last))).find(|path| looks::at(path, Path::is_dir))
        {
            return Some(found);
        }
        let folders = if full.is_some() { in_collections } else { [in_collections, plain].concat() };
        self.report_absent(no_role(name, place, &folders));
        None
    }

    /// Returns the folders with roles that are not in a collection, in order.
    fn role_folders(&self) -> Vec<PathBuf> {
        let beside = self.role.iter().filter_map(|role| role.path.parent()).map(Path::to_path_buf);
        let usual = [self.home.join("roles")].into_iter().chain(self.search.roles.iter().cloned());
        let last = [self.home.clone(), self.search.playbook.join("roles"), self.search.playbook.clone()];
        usual.chain(beside).chain(last).collect()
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
        let folder = folder.join(part);
        let Some(node) = from else { return main_in(&folder) };
        let name = node.as_str().unwrap_or_default();
        let found = file_in(&folder, name);
        let message = match &found {
            Some(path) if is_below(path, &folder) => return found,
            Some(_) => format!("`{name}` is not inside {}", folder.display()),
            None => format!("there is no file `{name}` in {}", folder.display()),
        };
        self.report_absent(Problem::new(&node.place, message));
        None
    }

    /// Reads the variables of a role: a file, or else all files of a folder of that name.
    fn role_vars(&mut self, folder: &Path, part: &str, from: Option<Node>) -> Vec<Entry> {
        let all = folder.join(part).join(from.as_ref().and_then(Node::as_str).unwrap_or("main"));
        let is_folder = looks::at(&all, Path::is_dir)
            && is_below(&all, &folder.join(part))
            && (from.is_some() || main_in(&folder.join(part)).is_none());
        let files = if is_folder { files_below(&all) } else { self.part(folder, part, from).into_iter().collect() };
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
    fn argument_check(&mut self, meta: Option<&Node>, role: &Role, wanted: &Wanted) -> Option<Item> {
        let own = file_in(&role.path.join("meta"), "argument_specs").and_then(|path| self.yaml(&path));
        let from = wanted.file_of("tasks");
        let entry = from.as_ref().and_then(Node::as_str).unwrap_or("main");
        let spec = own.as_deref().or(meta)?.get("argument_specs")?.get(entry).filter(|spec| is_set(spec))?;
        self.module("validate_argument_spec")?;
        let about = spec.get("short_description").and_then(Node::as_str).map(|about| format!(" - {about}"));
        let validation = Validation {
            name: format!("Validating arguments against arg spec '{entry}'{}", about.unwrap_or_default()),
            spec,
            provided: &wanted.directives.params,
            context: [
                ("type", "role"),
                ("name", role.short_name()),
                ("argument_spec_name", entry),
                ("path", &imports::identity(&role.path).to_string_lossy()),
            ]
            .map(|(key, text)| (key, text.to_owned())),
        };
        Some(Item::Task(validation.task(vec!["always".to_owned()])))
    }
}

/// Returns a role with the variables of its parents and dependencies, which its tasks see too.
fn with_dependencies(role: &Role, dependencies: &[Block]) -> Role {
    let dependencies: Vec<Arc<Role>> = dependencies.iter().filter_map(|block| block.directives.role.clone()).collect();
    let parents = role.parents.iter().rev();
    let mut defaults = of_all(&dependencies, |own| &own.defaults);
    defaults.extend(parents.clone().flat_map(|parent| &parent.own.defaults).chain(&role.own.defaults).cloned());
    let mut exported = of_all(&dependencies, |own| &own.vars);
    exported.extend(role.own.vars.iter().cloned());
    let inherited = parents.flat_map(|parent| parent.own.given.iter().chain(&parent.own.vars));
    Role {
        name: role.name.clone(),
        path: role.path.clone(),
        vars: inherited.chain(&exported).chain(&role.own.given).cloned().collect(),
        parents: role.parents.clone(),
        identity: role.identity.clone(),
        own: Arc::clone(&role.own),
        collections: role.collections.clone(),
        defaults,
        exported,
        dependencies,
        ..*role
    }
}

/// Returns one kind of variables of some roles, each after those of its dependencies.
fn of_all(roles: &[Arc<Role>], kind: fn(&RoleVariables) -> &[Entry]) -> Vec<Entry> {
    let mut all = Vec::new();
    for role in roles {
        all.extend(of_all(&role.dependencies, kind));
        all.extend(kind(&role.own).iter().cloned());
    }
    all
}

/// Returns a role as the rest of its play sees it: without what it has from its parents, and without any variables unless it `is_public`.
fn for_the_play(role: &Arc<Role>, is_public: bool) -> Arc<Role> {
    if is_public && role.parents.is_empty() && role.own.given.is_empty() {
        return Arc::clone(role);
    }
    let (name, path) = (role.name.clone(), role.path.clone());
    let mut seen = Role { name, path, is_dependency: role.is_dependency, ..Role::default() };
    if is_public {
        seen.defaults = of_all(std::slice::from_ref(role), |own| &own.defaults);
        seen.vars.clone_from(&role.exported);
        seen.exported.clone_from(&role.exported);
    }
    Arc::new(seen)
}

/// Returns the problem that a role is in none of these folders.
fn no_role(name: &str, place: &Place, folders: &[PathBuf]) -> Problem {
    let mut known: Vec<String> = Vec::new();
    for folder in folders {
        let entries = std::fs::read_dir(folder).into_iter().flatten().flatten().filter(|entry| entry.path().is_dir());
        known.extend(entries.map(|entry| entry.file_name().to_string_lossy().into_owned()));
    }
    let mut searched: Vec<String> = folders.iter().map(|folder| shown(folder)).collect();
    let mut seen = std::collections::HashSet::new();
    searched.retain(|folder| seen.insert(folder.clone()));
    let problem = Problem::new(place, format!("there is no role `{name}` in {}", searched.join(", ")));
    let (kind, short) = in_a_collection(name).map_or(("role", name), |(.., last)| ("collection", last));
    match nearest(short, known.iter().map(String::as_str)) {
        Some(near) => problem.help(format!("did you mean `{near}`?")),
        None => problem.help(format!("install it with `ansible-galaxy {kind} install {name}`")),
    }
}

/// Returns the name under which `ansible-galaxy` installs the role from a source: `URL`, or `URL,VERSION,NAME`.
fn installed_name(source: &Node) -> Node {
    let Some(text) = source.as_str() else { return source.clone() };
    let parts: Vec<&str> = text.split(',').collect();
    let address = parts.first().copied().unwrap_or_default();
    let last = address.rsplit('/').next().filter(|_| address.contains("://") || address.contains('@'));
    let of_address = last.map_or(address, |last| last.trim_end_matches(".git").trim_end_matches(".tar.gz"));
    let name = parts.get(2).copied().unwrap_or(of_address);
    Node::new(&source.place, NodeValue::String(name.to_owned(), ScalarStyle::Quoted))
}

/// Returns the file `main` of a folder; one with an extension comes first.
fn main_in(folder: &Path) -> Option<PathBuf> {
    let found = file_in(folder, "main")?;
    let mut others = ["main.yml", "main.yaml", "main.json"].into_iter().filter(|_| found.extension().is_none());
    Some(others.find_map(|name| file_in(folder, name)).unwrap_or(found))
}

/// Whether a path is in a folder, as far as their names say.
fn is_below(path: &Path, folder: &Path) -> bool {
    let plain = |path: &Path| {
        let mut plain = PathBuf::new();
        for part in std::path::absolute(path).unwrap_or_default().components() {
            match part {
                Component::ParentDir => drop(plain.pop()),
                _ => plain.push(part),
            }
        }
        plain
    };
    plain(path).starts_with(plain(folder)) || plain(path).starts_with(imports::identity(folder))
}

/// Whether a value is neither empty nor false.
fn is_set(node: &Node) -> bool {
    !matches!(node.value, NodeValue::Null | NodeValue::Bool(false))
        && node.as_mapping().is_none_or(|all| !all.is_empty())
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
        let hidden = base(&path).starts_with('.') || base(&path).ends_with('~');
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
    // The conditions and tags of an import belong to its task.
    let of_task = wanted.again.is_some();
    let (when, tags) = if of_task { (&[][..], &[][..]) } else { (when.as_slice(), tags.as_slice()) };
    let entries = |entries: &[Entry]| {
        entries.iter().map(|entry| (entry.key.clone(), entry.value.to_json().to_string())).collect::<BTreeMap<_, _>>()
    };
    let when: Vec<&str> = when.iter().map(|when| when.text.as_str()).collect();
    let from: Vec<String> = wanted.from.iter().map(|(part, node)| format!("{part}={}", node.to_json())).collect();
    let folder = imports::identity(folder);
    format!("{}|{of_task}|{when:?}|{tags:?}|{:?}|{:?}|{from:?}", folder.display(), entries(vars), entries(params))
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
