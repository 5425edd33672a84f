//! The options from the command line.

use std::path::PathBuf;
use std::time::Duration;

use secrecy::{ExposeSecret, SecretString};

use crate::events::{Changed, Due};
use crate::inventory::{Entry, Vault};
use crate::modules::guard::{GUARDS, Guards};
use crate::playbook::Search;
use crate::transport::SshArgumentText;

use super::tags::Tags;

/// How to run a playbook.
#[derive(Clone, Debug)]
pub struct Options {
    /// The command that started the run, for the journal: `run`, `plan`, `exec`.
    pub command: String,
    /// The playbook's path as given, for messages and for `playbook_dir`.
    pub playbook: PathBuf,
    /// The folder of the first inventory source, for `inventory_dir`.
    pub inventory_dir: Option<PathBuf>,
    /// The inventory sources, for `ansible_inventory_sources`.
    pub inventory_sources: Vec<String>,
    /// The run's ID, a ULID.
    pub run: String,
    /// The run's own folder on the control machine.
    pub run_dir: PathBuf,
    /// The command line, without the program's name.
    pub arguments: Vec<String>,
    /// The folder that quorate was started in.
    pub folder: PathBuf,
    /// The ID of the run that this one resumes.
    pub resumes: Option<String>,
    /// The handlers that earlier runs of the playbook have left due.
    pub due: Vec<Due>,
    /// Handlers that the resumed run has left out, each with its hosts, if its journal has only their names.
    pub left_handlers: Vec<(String, Vec<String>)>,
    /// Tasks that changed a host in the resumed run, and whose handlers may not have run, if its journal does not name them.
    pub changed_before: Vec<Changed>,
    /// The ID of the previous playbook's run, if one command runs several playbooks.
    pub follows: Option<String>,
    /// The number of this playbook among those in the arguments, from 1; `None` if there are none.
    pub number: Option<u64>,
    /// `--check`.
    pub check: bool,
    /// `--diff`.
    pub diff: bool,
    /// `--forks`: the maximum number of hosts that run a task in parallel; at least 1.
    pub forks: usize,
    /// The number of attempts to connect to an unreachable host before its task starts; at least 1. A rejected login or host key is never retried.
    pub connect_tries: u32,
    /// When the run was requested. A play's `until:` is relative to this time, however late the play starts.
    pub began: jiff::Zoned,
    /// `--until`: no host starts a turn that would not finish before this time.
    pub until: Option<jiff::Timestamp>,
    /// `--limit`.
    pub limit: Option<String>,
    /// `--tags`, `--skip-tags`.
    pub tags: Tags,
    /// `--start-at-task`.
    pub start_at: Option<String>,
    /// `--step`: whether the operator is asked before each task.
    pub step: bool,
    /// `--force-handlers`.
    pub force_handlers: bool,
    /// Which plays gather facts without being told to.
    pub gathering: Gathering,
    /// Ansible's setting `jinja2_extensions`, as it is written.
    pub jinja_extensions: String,
    /// `ansible_managed`, unless a variable has that name.
    pub managed: Option<String>,
    /// How many times `-v` was given.
    pub verbosity: u8,
    /// `-e`, parsed by [`extra_vars`](crate::engine::extra_vars).
    pub extra: Vec<Entry>,
    /// `--user`; any `ansible_user` takes precedence.
    pub user: Option<String>,
    /// `--private-key`, for hosts without their own.
    pub identity: Option<PathBuf>,
    /// `--jump`, for hosts without their own: the jump hosts, each as `ssh -J` takes it. If empty, ssh_config decides.
    pub jump: Vec<String>,
    /// The settings `ssh_args`, `ssh_common_args` and `ssh_extra_args`, for hosts without the variable of that name.
    pub ssh_arguments: [Option<SshArgumentText>; 3],
    /// `--ssh-timeout`, for hosts without their own.
    pub connect_timeout: Option<Duration>,
    /// `--become`.
    pub r#become: bool,
    /// The guards that `rolling:` may name.
    pub guards: Guards,
    /// Where tasks find the roles and files that they include.
    pub search: Search,
    /// The passwords of Ansible Vault.
    pub vault: Vault,
    /// Whether hosts may lack the variables of encrypted files that no password opens, which is safe for a question that changes nothing.
    pub may_lack_variables: bool,
    /// `hash_behaviour = merge`: whether a mapping is merged with the mapping of lower precedence instead of replacing it.
    pub merges_hashes: bool,
    /// `fact_caching = jsonfile`: where facts are kept between runs.
    pub fact_cache: Option<FactCache>,
    /// `--flush-cache`: whether the cached facts of the inventory's hosts are removed before the run.
    pub flush_cache: bool,
    /// `--become-method` and the settings for `become`; keywords and variables take precedence.
    pub become_settings: BecomeSettings,
    /// `host_key_checking`; variables take precedence.
    pub host_key_checking: bool,
    /// `--strict`: whether findings that need not stop the run refuse it all the same.
    pub strict: bool,
    /// `error_on_missing_handler`: whether a task fails if it notifies a handler that does not exist.
    pub error_on_missing_handler: bool,
    /// `inject_facts_as_vars`: whether each fact is also a variable of its own.
    pub injects_facts: bool,
    /// Settings that Ansible also takes as variables, such as `ansible_shell_executable`. Any variable takes precedence.
    pub settings: Vec<Entry>,
    /// `--playbook-dir`, for a command without a playbook file.
    pub playbook_folder: Option<PathBuf>,
    /// `playbook_vars_root`.
    pub vars_root: VarsRoot,
}

impl Options {
    /// Returns the options for a real run of the playbook with Ansible's defaults: five hosts at a time, no limit.
    #[must_use]
    pub fn new(playbook: impl Into<PathBuf>, run: impl Into<String>, run_dir: impl Into<PathBuf>) -> Self {
        let playbook = playbook.into();
        Self {
            search: Search::beside(&playbook),
            command: "run".to_owned(),
            playbook,
            inventory_dir: None,
            inventory_sources: Vec::new(),
            run: run.into(),
            run_dir: run_dir.into(),
            arguments: Vec::new(),
            folder: PathBuf::new(),
            resumes: None,
            due: Vec::new(),
            left_handlers: Vec::new(),
            changed_before: Vec::new(),
            follows: None,
            number: None,
            began: jiff::Zoned::now(),
            until: None,
            check: false,
            diff: false,
            forks: 5,
            connect_tries: 1,
            limit: None,
            tags: Tags::default(),
            start_at: None,
            step: false,
            force_handlers: false,
            gathering: Gathering::default(),
            jinja_extensions: String::new(),
            managed: None,
            verbosity: 0,
            extra: Vec::new(),
            user: None,
            identity: None,
            jump: Vec::new(),
            ssh_arguments: Default::default(),
            connect_timeout: None,
            r#become: false,
            guards: GUARDS,
            vault: Vault::default(),
            may_lack_variables: false,
            merges_hashes: false,
            fact_cache: None,
            flush_cache: false,
            become_settings: BecomeSettings::default(),
            host_key_checking: true,
            strict: false,
            error_on_missing_handler: true,
            injects_facts: true,
            settings: Vec::new(),
            playbook_folder: None,
            vars_root: VarsRoot::default(),
        }
    }

    /// Whether no option leaves tasks out.
    pub(crate) fn runs_all_tasks(&self) -> bool {
        self.tags.only.is_empty() && self.tags.skip.is_empty() && self.start_at.is_none() && !self.step
    }

    /// Returns the playbook's folder; `.` if its path names none.
    #[must_use]
    pub fn playbook_dir(&self) -> PathBuf {
        match self.playbook_folder.as_deref().or(self.playbook.parent()) {
            Some(parent) if !parent.as_os_str().is_empty() => parent.to_path_buf(),
            _ => PathBuf::from("."),
        }
    }
}

/// Which plays gather facts if they do not have `gather_facts:`, as in Ansible's setting of that name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Gathering {
    /// All, except rolling plays.
    Implicit,
    /// None.
    #[default]
    Explicit,
    /// All, except rolling plays, but only for hosts about which there are no facts yet. This goes for plays with `gather_facts: true` too.
    Smart,
}

/// Whose `group_vars` and `host_vars` a task sees, besides those of the inventory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum VarsRoot {
    /// Those beside the playbook that contains the play.
    #[default]
    Top,
    /// Those in the folder of the task's role, if it has one. Ansible calls this `bottom`; its `all` also has those of the roles around it.
    Role,
}

/// A folder with one JSON file of facts for each host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FactCache {
    /// `fact_caching_connection`: the folder.
    pub folder: PathBuf,
    /// `fact_caching_prefix`: what the name of each file starts with.
    pub prefix: String,
    /// `fact_caching_timeout`: the age at which a file expires; `None` if files never expire.
    pub timeout: Option<Duration>,
}

/// How to become another user where no keyword or variable says it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BecomeSettings {
    /// `become_method`, as it was written; `None` means sudo.
    pub method: Option<String>,
    /// How sudo is called.
    pub sudo: BecomeProgram,
    /// How su is called.
    pub su: BecomeProgram,
    /// `become_allow_same_user`: whether sudo or su is also called by a login that is the user to become.
    pub allows_same_user: bool,
    /// `chdir` in the section of sudo.
    pub sudo_folder: Option<String>,
    /// `localized_prompts` in the section of su.
    pub su_prompts: Vec<String>,
}

/// The settings for one method of `become`.
#[derive(Clone, Debug, Default)]
pub struct BecomeProgram {
    /// `become_exe`, or `executable` in the method's own section.
    pub exe: Option<String>,
    /// `become_flags`, or `flags` in the method's own section.
    pub flags: Option<String>,
    /// `become_user`, or `user` in the method's own section.
    pub user: Option<String>,
    /// `password` in the method's own section, or that of the environment. A password that the operator gives takes precedence.
    pub password: Option<SecretString>,
}

impl PartialEq for BecomeProgram {
    fn eq(&self, other: &Self) -> bool {
        (&self.exe, &self.flags, &self.user) == (&other.exe, &other.flags, &other.user)
            && self.password.as_ref().map(ExposeSecret::expose_secret)
                == other.password.as_ref().map(ExposeSecret::expose_secret)
    }
}

impl Eq for BecomeProgram {}
