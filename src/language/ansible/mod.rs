//! Ansible's own code, for what quorate does not have itself: modules, action plugins, filters, tests and lookups of an installed ansible-core.
//!
//! One helper process runs it (`helper.py`), and starts with the first question. It has no connection of its own: what has to happen on a host, it
//! asks the caller to do, so sessions, locks, permissions, events and secrets stay quorate's.

mod actions;
mod message;
mod process;
mod python;
mod variables;
mod vars_plugins;

use std::borrow::Cow;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use serde_json::{Map, Value, json};

#[doc(hidden)]
pub use message::masked;
pub use message::{Answer, Trouble};
use process::Helper;
pub use variables::{Informant, Variables};
pub(crate) use vars_plugins::{VARS_PLUGINS, ask_vars_plugins};

/// The oldest release of ansible-core that works.
pub const OLDEST: &str = "2.18";

/// What a name in a playbook refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// A module, or an action plugin.
    Module,
    /// A filter of templates.
    Filter,
    /// A test of templates.
    Test,
    /// A lookup.
    Lookup,
}

impl Kind {
    /// Returns the kind as Ansible calls it.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Module => "module",
            Self::Filter => "filter",
            Self::Test => "test",
            Self::Lookup => "lookup",
        }
    }
}

/// A module as Ansible finds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// Its full name, such as `community.general.npm`.
    pub name: String,
    /// Whether a part of it runs beside quorate, and may use all variables.
    pub action: bool,
}

/// A template that Ansible renders as a whole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Template<'t> {
    /// The text, with Jinja's own delimiters.
    pub text: Cow<'t, str>,
    /// Whether it is that of a file, and not of a playbook.
    pub is_file: bool,
    /// Whether a backslash in its text literals stands for itself.
    pub escape_backslashes: bool,
    /// Whether the line feed behind a block is removed.
    pub trim_blocks: bool,
    /// Whether white space before a block in its line is removed.
    pub lstrip_blocks: bool,
    /// The folders of the files that it includes.
    pub folders: Vec<String>,
}

/// The standard input of a command that Ansible wants to run on a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// Nothing.
    Empty,
    /// These bytes.
    Bytes(Vec<u8>),
    /// A Python module: the name of its archive, and a script, in which `@ARCHIVE@` stands for the archive's path.
    Module {
        /// The SHA-256 of the archive, which [`Ansible::archive`] returns.
        archive: String,
        /// The script, with the module's arguments.
        script: String,
    },
}

/// What became of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ended {
    /// Its exit code.
    pub rc: i64,
    /// Its standard output.
    pub stdout: Vec<u8>,
    /// Its standard error.
    pub stderr: Vec<u8>,
}

/// Why something could not be done on a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NotDone {
    /// The host is out of reach.
    Unreachable(String),
    /// It was refused, or failed.
    Refused(String),
}

/// The host of a task, on which Ansible's code wants things done.
pub trait Host: Send + Sync {
    /// Runs a command line.
    fn run(&self, command: String, input: Input) -> BoxFuture<'_, Result<Ended, NotDone>>;
    /// Copies a file of this machine to the host.
    fn put(&self, source: PathBuf, dest: String) -> BoxFuture<'_, Result<(), NotDone>>;
    /// Copies a file of the host to this machine.
    fn fetch(&self, source: String, dest: PathBuf) -> BoxFuture<'_, Result<(), NotDone>>;
    /// Returns the variables of the task's host, or those of another host of the inventory, if there is one with that name.
    fn variables(&self, _host: Option<&str>) -> Option<Variables> {
        None
    }
}

/// An installed ansible-core, or none.
#[derive(Clone, Default)]
pub struct Ansible(Option<Arc<Installed>>);

/// What was found by a name: its kind, the name, and where it was looked for.
type Names = HashMap<(Kind, String, Vec<String>), Option<Found>>;

struct Installed {
    /// The Python that was named; without one, that of `ansible-playbook` in the `PATH`.
    python: Option<PathBuf>,
    /// The Python that playbooks see, once one has asked for it.
    playbook_python: OnceLock<PathBuf>,
    /// The folder of the playbook.
    playbook: PathBuf,
    /// More folders with modules.
    modules: OnceLock<Vec<String>>,
    helper: Mutex<Option<Result<Arc<Helper>, String>>>,
    found: Mutex<Names>,
    roles: Mutex<Roles>,
}

/// The folders of roles that may bring plugins.
#[derive(Default)]
struct Roles {
    folders: Vec<String>,
    /// How many of them the helper knows.
    known: usize,
}

impl std::fmt::Debug for Ansible {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Ansible").field(&self.0.as_ref().map(|installed| &installed.python)).finish()
    }
}

impl Ansible {
    /// Uses the ansible-core of this Python, or of the `ansible-playbook` in the `PATH`, for the playbook in that folder.
    #[must_use]
    pub fn of(python: Option<PathBuf>, playbook: &Path) -> Self {
        let (helper, found, roles) = (Mutex::default(), Mutex::default(), Mutex::default());
        Self(Some(Arc::new(Installed {
            python,
            playbook_python: OnceLock::new(),
            playbook: playbook.to_path_buf(),
            modules: OnceLock::new(),
            helper,
            found,
            roles,
        })))
    }

    /// Also looks for modules in these folders, as `--module-path` asks.
    #[must_use]
    pub fn with_modules(self, folders: &[PathBuf]) -> Self {
        if let Some(installed) = &self.0 {
            installed.modules.get_or_init(|| texts(&folders.iter().map(PathBuf::as_path).collect::<Vec<_>>()));
        }
        self
    }

    /// Whether an ansible-core may be asked. It need not be installed.
    #[must_use]
    pub fn is_there(&self) -> bool {
        self.0.is_some()
    }

    /// Returns `ansible_playbook_python`: the Python of ansible-core, or else the usual one of this machine.
    #[must_use]
    pub fn playbook_python(&self) -> PathBuf {
        let Some(installed) = &self.0 else { return python::usual() };
        let find = || python::found(installed.python.as_deref()).unwrap_or_else(|_| python::usual());
        installed.playbook_python.get_or_init(find).clone()
    }

    /// Returns the module, filter, test or lookup of that name. `collections` are searched for short names, and `folders` are those of roles, which
    /// may have their own.
    ///
    /// # Errors
    /// Why there is no ansible-core that could be asked.
    pub fn find(
        &self,
        kind: Kind,
        name: &str,
        collections: &[String],
        folders: &[&Path],
    ) -> Result<Option<Found>, String> {
        let Some(installed) = &self.0 else { return Err("no ansible-core is used here".to_owned()) };
        folders.iter().for_each(|role| self.learn_from(role));
        let key = (kind, name.to_owned(), [collections, &texts(folders)].concat());
        if let Some(known) = installed.found.lock().get(&key) {
            return Ok(known.clone());
        }
        let question = json!({ "op": "find", "kind": kind.word(), "name": name, "collections": collections });
        let answer = self.helper()?.ask(fields(question)).map_err(|trouble| trouble.to_string())?;
        let found = answer.value.get("name").and_then(Value::as_str).map(|name| Found {
            name: name.to_owned(),
            action: answer.value.get("action").and_then(Value::as_bool).unwrap_or(false),
        });
        installed.found.lock().insert(key, found.clone());
        Ok(found)
    }

    /// Makes the modules, filters, tests and lookups known that a role brings in folders of its own: from then on, the whole playbook can use them.
    pub fn learn_from(&self, role: &Path) {
        let Some(installed) = &self.0 else { return };
        let folder = role.to_string_lossy().into_owned();
        let mut roles = installed.roles.lock();
        if !roles.folders.contains(&folder) && Self::has_plugins(role) {
            roles.folders.push(folder);
            // What was not found before may be in this role.
            installed.found.lock().retain(|_, found| found.is_some());
        }
    }

    /// Whether a role has folders with modules, filters, tests or lookups of its own.
    pub(crate) fn has_plugins(role: &Path) -> bool {
        let is_own = |name: &str| name == "library" || name == "module_utils" || name.ends_with("_plugins");
        let mut inside = std::fs::read_dir(role).into_iter().flatten().flatten();
        inside.any(|entry| is_own(&entry.file_name().to_string_lossy()))
    }

    /// Returns the names of all modules, filters, tests or lookups in a collection; `None` if it is not installed.
    ///
    /// # Errors
    /// Why there is no ansible-core that could be asked.
    pub fn names(&self, kind: Kind, collection: &str) -> Result<Option<Vec<String>>, String> {
        let question = json!({ "op": "names", "kind": kind.word(), "collection": collection });
        let answer = self.helper()?.ask(fields(question)).map_err(|trouble| trouble.to_string())?;
        Ok(serde_json::from_value(answer.value).unwrap_or_default())
    }

    /// Applies a filter or test to a value, or asks a lookup, which has none, but sees these variables.
    ///
    /// # Errors
    /// What the plugin said.
    pub fn apply(
        &self,
        kind: Kind,
        name: &str,
        value: &Value,
        args: &[Value],
        kwargs: &Map<String, Value>,
        variables: &Map<String, Value>,
    ) -> Result<Value, Trouble> {
        let own = || Variables { templates: Map::new(), data: variables.clone() };
        self.apply_with(kind, name, value, args, kwargs, &|host| host.is_none().then(own))
    }

    /// Applies a filter or test to a value, or asks a lookup. The informant is asked for variables if the plugin can use them.
    ///
    /// # Errors
    /// What the plugin said.
    pub fn apply_with(
        &self,
        kind: Kind,
        name: &str,
        value: &Value,
        args: &[Value],
        kwargs: &Map<String, Value>,
        informant: &Informant<'_>,
    ) -> Result<Value, Trouble> {
        let question = json!({ "op": kind.word(), "name": name, "value": value, "args": args, "kwargs": kwargs });
        Ok(self.helper().map_err(Trouble::Gone)?.ask_with(fields(question), informant)?.value)
    }

    /// Renders a whole template with these variables, in which nothing is a template; `None` means that it gives `omit`.
    ///
    /// # Errors
    /// What Ansible said.
    pub fn template(&self, template: &Template<'_>, variables: &Map<String, Value>) -> Result<Option<Value>, Trouble> {
        let question = json!({
            "op": "template", "text": template.text, "is_file": template.is_file, "search_path": template.folders,
            "escape_backslashes": template.escape_backslashes, "facts": variables,
            "overrides": { "trim_blocks": template.trim_blocks, "lstrip_blocks": template.lstrip_blocks },
        });
        let answer = self.helper().map_err(Trouble::Gone)?.ask(fields(question))?;
        Ok(answer.value.get("value").cloned())
    }

    /// Returns whether a template is well formed for Ansible's Jinja, with the extensions that `ansible.cfg` sets.
    ///
    /// # Errors
    /// Why there is no ansible-core that could be asked.
    pub fn can_parse(&self, template: &str) -> Result<bool, String> {
        let question = json!({ "op": "can_parse", "text": template });
        let answer = self.helper()?.ask(fields(question)).map_err(|trouble| trouble.to_string())?;
        Ok(answer.value == Value::Bool(true))
    }

    /// Returns what `ansible-inventory --list` prints for these sources, and what it says besides.
    ///
    /// # Errors
    /// Why there is no ansible-core that could be asked, or what it said.
    pub fn inventory(&self, sources: &[PathBuf]) -> Result<(String, String), String> {
        self.inventory_with(sources, &[])
    }

    /// Works like [`Ansible::inventory`], with more options of `ansible-inventory`.
    ///
    /// # Errors
    /// Those of [`Ansible::inventory`].
    pub fn inventory_with(&self, sources: &[PathBuf], options: &[String]) -> Result<(String, String), String> {
        let Some(installed) = &self.0 else { return Err("no ansible-core is used here".to_owned()) };
        let python = python::found(installed.python.as_deref())?;
        let sources = sources.iter().map(|source| format!("--inventory={}", source.display()));
        let (mut command, _settings) = python::command(&python).map_err(|error| error.to_string())?;
        let ran = command
            .args(["-m", "ansible", "inventory", "--list", "--export"])
            // The plugin may be beside the playbook.
            .arg("--playbook-dir")
            .arg(std::path::absolute(Path::new(".").join(&installed.playbook)).unwrap_or_default())
            .args(sources)
            .args(options)
            .stdin(std::process::Stdio::null())
            .output()
            .map_err(|error| format!("{}: {error}", python.display()))?;
        let said = String::from_utf8_lossy(&ran.stderr).into_owned();
        if !ran.status.success() {
            return Err(format!("it says: {}", said.trim()));
        }
        Ok((String::from_utf8_lossy(&ran.stdout).into_owned(), said))
    }

    /// Returns the setting `interpreter_python`, if an ansible-core can be asked.
    #[must_use]
    pub fn interpreter(&self) -> Option<String> {
        self.helper().ok()?.interpreter.clone()
    }

    /// Lets the helper build what a module needs on a host, and does not wait for it.
    pub fn prepare(&self, module: &str) {
        if let Ok(helper) = self.helper() {
            // A helper that has ended says so when the module runs.
            let _ = helper.tell(fields(json!({ "op": "rehearse", "name": module })));
        }
    }

    /// Returns an archive of a module that a host does not have yet.
    ///
    /// # Errors
    /// When the helper has ended.
    pub async fn archive(&self, name: &str) -> Result<String, Trouble> {
        let question = fields(json!({ "op": "archive", "archive": name }));
        let answer = self.helper().map_err(Trouble::Gone)?.wait(question, None).await?;
        Ok(answer.value.as_str().unwrap_or_default().to_owned())
    }

    /// Runs a module or an action plugin, which does on the host what it has to do there.
    ///
    /// # Errors
    /// Why there is no result.
    pub async fn run(&self, task: Value, host: &dyn Host) -> Result<Answer, Trouble> {
        self.helper().map_err(Trouble::Gone)?.wait(fields(task), Some(host)).await
    }

    /// Returns the helper, which knows all roles that were read so far.
    fn helper(&self) -> Result<Arc<Helper>, String> {
        let Some(installed) = &self.0 else { return Err("no ansible-core is used here".to_owned()) };
        let helper = installed.helper()?;
        let mut roles = installed.roles.lock();
        let new = roles.folders.get(roles.known..).unwrap_or_default();
        if !new.is_empty() {
            let lesson = json!({ "op": "learn", "folders": new });
            helper.ask(fields(lesson)).map_err(|trouble| trouble.to_string())?;
            roles.known = roles.folders.len();
        }
        Ok(helper)
    }
}

impl Installed {
    /// Returns the helper; starts one if there is none, or if the last one has ended.
    fn helper(&self) -> Result<Arc<Helper>, String> {
        let mut helper = self.helper.lock();
        if let Some(known) = helper.as_ref().filter(|known| known.as_ref().map_or(true, |helper| helper.is_alive())) {
            return known.clone();
        }
        let new = self.start().map(Arc::new);
        self.roles.lock().known = 0;
        helper.insert(new).clone()
    }

    fn start(&self) -> Result<Helper, String> {
        let helper = Helper::start(&python::found(self.python.as_deref())?, &self.playbook)?;
        if let Some(folders) = self.modules.get().filter(|folders| !folders.is_empty()) {
            let request = json!({ "op": "add_modules", "folders": folders });
            helper.ask(fields(request)).map_err(|trouble| trouble.to_string())?;
        }
        Ok(helper)
    }
}

fn texts(folders: &[&Path]) -> Vec<String> {
    folders.iter().map(|folder| folder.to_string_lossy().into_owned()).collect()
}

fn fields(value: Value) -> Map<String, Value> {
    match value {
        Value::Object(fields) => fields,
        _ => Map::new(),
    }
}
