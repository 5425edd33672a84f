//! Options that several commands take.

use std::path::PathBuf;

use clap::Args;

use super::VaultPasswords;
use crate::cli::defaults::{Defaults, InventorySettings};
use crate::cli::window::Window;

/// The maximum number of parallel hosts, which keeps a typing error from opening more connections than the machine has files.
pub(in crate::cli) const MOST_FORKS: usize = 1000;

/// The hosts, and how to reach them.
#[derive(Clone, Debug, Args)]
pub(in crate::cli) struct Connection {
    /// Inventory: a YAML, INI or TOML file, a script, a folder of them, or a list of hosts ending in a comma; may be repeated (default: the
    /// inventory in ansible.cfg, or /etc/ansible/hosts).
    #[arg(short, long, value_name = "INVENTORY", alias = "inventory-file")]
    pub(in crate::cli) inventory: Vec<String>,
    /// Variables: key=value, a JSON or YAML mapping, or @FILE; later ones win. Put passwords only in a FILE.
    #[arg(short, long = "extra-vars", value_name = "VARS")]
    pub(in crate::cli) extra_vars: Vec<String>,
    /// Maximum number of hosts in parallel (default: 5).
    #[arg(short, long, value_name = "N", value_parser = forks)]
    pub(in crate::cli) forks: Option<usize>,
    /// Log in as this user if the inventory names none.
    #[arg(short, long)]
    pub(in crate::cli) user: Option<String>,
    /// How to reach hosts if the inventory and the play do not say: ssh or local (default: ssh).
    #[arg(short, long, value_name = "NAME")]
    pub(in crate::cli) connection: Option<String>,
    /// Become another user on the hosts.
    #[arg(short, long)]
    pub(in crate::cli) r#become: bool,
    /// How to become another user: sudo or su (default: sudo). Does not imply --become.
    #[arg(long, value_name = "METHOD")]
    pub(in crate::cli) become_method: Option<String>,
    /// User to become (default: root). Does not imply --become.
    #[arg(long, value_name = "USER")]
    pub(in crate::cli) become_user: Option<String>,
    /// Ask for the sudo password on the terminal.
    #[arg(short = 'K', long, conflicts_with = "become_password_file")]
    pub(in crate::cli) ask_become_pass: bool,
    /// Read the sudo password from this file (must be yours, mode 0600).
    #[arg(long, value_name = "FILE", visible_alias = "become-pass-file")]
    pub(in crate::cli) become_password_file: Option<PathBuf>,
    /// Ask for the login password on the terminal.
    #[arg(short = 'k', long, conflicts_with = "connection_password_file")]
    pub(in crate::cli) ask_pass: bool,
    /// Read the login password from this file (must be yours, mode 0600).
    #[arg(long, value_name = "FILE", visible_alias = "conn-pass-file")]
    pub(in crate::cli) connection_password_file: Option<PathBuf>,
    /// SSH key to log in with.
    #[arg(long, value_name = "FILE", visible_alias = "key-file")]
    pub(in crate::cli) private_key: Option<PathBuf>,
    /// Jump hosts, nearest first, separated by commas; replaces ssh_config's ProxyJump. Routes to try if these are unreachable
    /// go into the variable `quorate_fallback_jumps`.
    #[arg(short = 'J', long, value_name = "LIST", value_delimiter = ',')]
    pub(in crate::cli) jump: Vec<String>,
    /// Read this file instead of ~/.ssh/config and /etc/ssh/ssh_config.
    #[arg(short = 'F', long, value_name = "FILE")]
    pub(in crate::cli) ssh_config: Option<PathBuf>,
    /// Look up host keys in this file, as well as in the files that ssh_config names.
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) known_hosts: Option<PathBuf>,
    /// Maximum number of seconds to connect and log in to each host or jump host.
    #[arg(short = 'T', long, value_name = "SECONDS", visible_alias = "timeout", value_parser = clap::value_parser!(u64).range(1..=3600))]
    pub(in crate::cli) ssh_timeout: Option<u64>,
    /// Options of ssh, for hosts without `ansible_ssh_common_args`.
    #[arg(long, value_name = "OPTIONS", allow_hyphen_values = true)]
    pub(in crate::cli) ssh_common_args: Option<String>,
    /// More options of ssh, for hosts without `ansible_ssh_extra_args`.
    #[arg(long, value_name = "OPTIONS", allow_hyphen_values = true)]
    pub(in crate::cli) ssh_extra_args: Option<String>,
    /// Has no effect, since quorate does not call sftp; accepted because Ansible has it.
    #[arg(long, value_name = "OPTIONS", allow_hyphen_values = true, hide = true)]
    pub(in crate::cli) sftp_extra_args: Option<String>,
    /// Has no effect, since quorate does not call scp; accepted because Ansible has it.
    #[arg(long, value_name = "OPTIONS", allow_hyphen_values = true, hide = true)]
    pub(in crate::cli) scp_extra_args: Option<String>,
    /// More folders with modules for ansible-core, separated by colons; may be repeated.
    #[arg(short = 'M', long, value_name = "FOLDERS", value_delimiter = ':')]
    pub(in crate::cli) module_path: Vec<PathBuf>,
    /// Python that has ansible-core, for modules that are not built in (default: the one that `ansible-playbook` in the PATH uses).
    #[arg(long, value_name = "FILE", env = "QUORATE_ANSIBLE_PYTHON")]
    pub(in crate::cli) ansible_python: Option<PathBuf>,
    #[command(flatten)]
    pub(in crate::cli) vault: VaultPasswords,
    /// The defaults from ansible.cfg.
    #[arg(skip)]
    pub(in crate::cli) defaults: Defaults,
    /// The settings for inventories.
    #[arg(skip)]
    pub(in crate::cli) inventories: InventorySettings,
}

/// The login for an etcd cluster with authentication.
#[derive(Clone, Debug, Args)]
pub(in crate::cli) struct EtcdLogin {
    /// Read the etcd password from this file (must be yours, mode 0600) if the variable `etcd_password` is not set. The variable `etcd_user`
    /// names the user (default: root).
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) etcd_password_file: Option<PathBuf>,
}

/// What is shown, and where the run is recorded.
#[derive(Clone, Debug, Args)]
pub(in crate::cli) struct Output {
    /// Print only JSON on standard output, one line per event.
    #[arg(long)]
    pub(in crate::cli) json: bool,
    /// Show results; -vv also shows where each task is defined.
    #[arg(short, long, action = clap::ArgAction::Count)]
    pub(in crate::cli) verbose: u8,
    /// Folder for the runs' journals (default: $QUORATE_STATE_DIR, else /var/lib/quorate for root, ~/.local/state/quorate for others).
    #[arg(long, value_name = "FOLDER")]
    pub(in crate::cli) state_dir: Option<PathBuf>,
    /// Keep the journals of this many runs, however old they are.
    #[arg(long, value_name = "N", env = "QUORATE_KEEP_RUNS", default_value = "1000", hide_env_values = true)]
    pub(in crate::cli) keep_runs: usize,
    /// Keep the journals of all runs for this many days.
    #[arg(long, value_name = "DAYS", env = "QUORATE_KEEP_DAYS", default_value = "90", hide_env_values = true)]
    pub(in crate::cli) keep_days: u32,
}

/// The part of the playbooks to run, and limits for the whole run.
#[derive(Clone, Debug, Default, Args)]
pub(in crate::cli) struct Part {
    /// Only run on hosts that match this host pattern.
    #[arg(short, long, value_name = "PATTERN")]
    pub(in crate::cli) limit: Option<String>,
    /// Only run tasks with one of these tags.
    #[arg(short, long, value_name = "TAGS", value_delimiter = ',')]
    pub(in crate::cli) tags: Vec<String>,
    /// Skip tasks with one of these tags.
    #[arg(long, value_name = "TAGS", value_delimiter = ',')]
    pub(in crate::cli) skip_tags: Vec<String>,
    /// Refuse the playbook for mistakes that are otherwise only warnings, such as an undefined variable in a task that may be skipped.
    #[arg(long, env = "QUORATE_STRICT", hide_env_values = true, value_parser = clap::builder::FalseyValueParser::new())]
    pub(in crate::cli) strict: bool,
    /// Accept downtime for a cluster of one or two members, which cannot stay available during a rolling play.
    #[arg(long)]
    pub(in crate::cli) accept_downtime: bool,
    /// Start a host only if it can finish before this time: 04:00 (its next occurrence), "2026-11-28 04:00", or +90m. A host is expected to take
    /// 1.5 times as long as the slowest one so far. If hosts are left, the run ends with exit 20. Replaces the playbook's `until`.
    #[arg(long, value_name = "TIME")]
    pub(in crate::cli) until: Option<Window>,
    /// Run only between these times of day, such as 02:00-04:00. A host is started only if it can finish in this window. Outside the window,
    /// the run ends with exit 20 before any host is contacted.
    #[arg(long, value_name = "FROM-TO", conflicts_with = "until", value_parser = window_of_day)]
    pub(in crate::cli) window: Option<String>,
    /// Use the rules about etcd releases in this file if they are newer than quorate's own. Sets the variable `etcd_rules` of the shipped playbooks.
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) etcd_rules: Option<PathBuf>,
}

/// A cluster, selected by its hosts.
#[derive(Clone, Debug, Args)]
pub(in crate::cli) struct Cluster {
    /// The cluster's hosts: a host pattern.
    #[arg(long, value_name = "PATTERN", default_value = "etcd")]
    pub(in crate::cli) group: String,
    #[command(flatten)]
    pub(in crate::cli) connection: Connection,
    #[command(flatten)]
    pub(in crate::cli) output: Output,
}

/// Clusters of any system.
#[derive(Clone, Debug, Args)]
pub(in crate::cli) struct AnyCluster {
    /// Only look for members on these hosts: a host pattern.
    #[arg(long, value_name = "PATTERN", default_value = "all")]
    pub(in crate::cli) group: String,
    #[command(flatten)]
    pub(in crate::cli) connection: Connection,
    #[command(flatten)]
    pub(in crate::cli) output: Output,
}

fn window_of_day(text: &str) -> Result<String, String> {
    crate::engine::window_of_day(text, &jiff::Zoned::now()).map(|_| text.to_owned())
}

/// Parses the number of parallel hosts.
pub(in crate::cli) fn forks(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(forks @ 1..=MOST_FORKS) => Ok(forks),
        _ => Err(format!("expected a number from 1 to {MOST_FORKS}")),
    }
}
