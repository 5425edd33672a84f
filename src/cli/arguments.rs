//! The arguments of each command. No option takes a password: every user of this machine can read arguments.

mod job;
mod options;
mod past_runs;
mod vault;

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use clap_complete::Shell;

use super::exit;
use super::window::Window;

pub(super) use job::{JOBS, Job, JobCommand};
pub(super) use options::{AnyCluster, Cluster, Connection, EtcdLogin, MOST_FORKS, Output, Part, forks};
pub(super) use past_runs::{Format, Report, Runs};
pub(super) use vault::{
    Create, Edit, Encrypt, EncryptString, EncryptWith, Rekey, ShortVaultPasswords, VaultCommand, VaultFiles,
    VaultPasswords, View,
};

/// Runs Ansible playbooks over SSH without costing a cluster its quorum.
#[derive(Debug, Parser)]
#[command(name = "quorate", version, max_term_width = 100, subcommand_required = true, arg_required_else_help = true)]
#[command(after_help = exit::table(), args_override_self = true)]
pub(super) struct Cli {
    #[command(subcommand)]
    pub(super) command: Command,
}

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Run playbooks.
    #[command(after_help = "Example:\n  quorate run etcd-upgrade -i inventory/prod.yml \\\n      \
        -e etcd_version=2.1.1 -e etcd_releases=./releases --check --diff")]
    Run(Box<Run>),
    /// Show what a run would do, step by step, without changing anything.
    #[command(after_help = "Example:\n  quorate plan etcd-upgrade -i inventory/prod.yml \\\n      \
        -e etcd_version=3.7.3 -e etcd_releases=./releases\n\n\
        Exit codes: 0 planned (read the warnings), 2 a task failed in the check run, 3 refused, \
        4 a host is unreachable, 5 invalid input")]
    Plan(Box<Plan>),
    /// Run one command or module on many hosts; hosts with the same output are shown together.
    #[command(after_help = "Examples:\n  quorate exec etcd -i inventory/prod.yml systemctl is-active etcd\n  \
        quorate exec all -i inventory/prod.yml -- df -h\n  \
        quorate exec all -i inventory/prod.yml -m ping\n  \
        quorate exec 'etcd:!n3' -i inventory/prod.yml --shell -- 'df -h /var/lib | tail -1'\n\n\
        Put quorate's options before the command. Put `--` before a command that has an option of the same name, such as `-h` or `-i`, and \
        always in scripts.\n\
        A command that restarts a member of a guarded cluster does so on one host at a time, with the guard's permission.\n\
        Exit codes: 0 success, 2 a command failed, 3 the guard refused, 4 a host is unreachable, 6 a host key is unknown or changed, 8 another \
        run is working on the cluster, 11 a member did not come back")]
    #[command(override_usage = "quorate exec [OPTIONS] <PATTERN> [--] <CMD>...\n       \
        quorate exec [OPTIONS] <PATTERN> -m <MODULE> [-a <ARGUMENTS>]")]
    Exec(Box<Exec>),
    /// List past runs, newest first: start, duration, playbooks, result, and progress on the hosts.
    #[command(
        after_help = "Examples:\n  quorate runs\n  quorate runs --metrics /var/lib/prometheus/node-exporter/quorate.prom\n  quorate runs --json -n 1000 | jq -r 'select(.state == \"killed\").run'\n\n\
        A run without a result is `running` if its process is alive, and `killed` otherwise.\n\
        Hosts: done; in doubt (a step was started and its outcome is unknown); failed; begun (something is left to do); untouched.\n\
        Exit codes: 0 listed, including damaged journals; 7 the folder cannot be read"
    )]
    Runs(Runs),
    /// Resume an unfinished run from the current state of the hosts.
    #[command(after_help = "Examples:\n  quorate resume 01M8E8S1Z\n  quorate resume 01M8E8S1Z --until 04:00\n\n\
        quorate repeats the run's command: first the unfinished playbook, then those that were not started. It reads the playbooks, the \
        inventory and the variables files again, and keeps all options except `--until`.\n\
        Without RUN, it takes the newest run, or says that nothing is left to do. It never starts an older run by itself.\n\
        Exit codes: 0 done, or nothing to do; 5 no such run; 8 the run is still running; otherwise those of `run`")]
    Resume(Resume),
    /// Show a past run: its full output, a summary, a web page, JSON or a JUnit report.
    #[command(
        after_help = "Examples:\n  quorate report last\n  quorate report last --short\n  quorate report 01M8E8S1Z --html run.html\n  \
        quorate report DZHRPW -v\n\n\
        With the same -v, the output is exactly the run's standard output; only progress bars are missing.\n\
        Exit codes: 0 shown, however the run ended; 5 no such run; 7 the journal is damaged (its readable part is shown)"
    )]
    Report(Report),
    /// Schedule playbooks with systemd's timers.
    #[command(after_help = job::FORMAT)]
    Job(Job),
    /// Show hosts, groups and variables as `ansible-inventory` does.
    #[command(after_help = "Examples:\n  quorate inventory -i inventory/prod.yml --list\n  \
        quorate inventory -i inventory/prod.yml --graph etcd --vars\n  quorate inventory -i inventory/prod.yml --host n1")]
    Inventory(Box<Inventory>),
    /// Encrypt, decrypt and edit files as `ansible-vault` does.
    #[command(after_help = "Example:\n  quorate vault edit group_vars/all/vault.yml\n\n\
        Passwords come from the options of each command, from ansible.cfg, or from the terminal.\n\
        Exit codes: 0 done, 5 wrong input or password, 7 a file cannot be written, 20 a signal stopped the editor")]
    Vault {
        #[command(subcommand)]
        command: Box<VaultCommand>,
        /// Has no effect; accepted because Ansible has it.
        #[arg(short, long, global = true, hide = true, action = clap::ArgAction::Count)]
        verbose: u8,
    },
    /// Show all guarded clusters of an inventory: members, health, leader, and which members may stop now.
    #[command(after_help = "Example:\n  quorate status -i inventory/prod.yml\n\n\
        etcd clusters are always shown. Other clusters are shown if the variable `quorate_guards` names their guards; see `quorate guards`.\n\
        Exit codes: 0 all members are healthy, 3 no host has a guarded cluster, 4 a host could not be asked, \
        5 a guard has no member, 6 a host key is unknown or changed, 11 a member is not healthy or does not answer, \
        12 too few members are healthy")]
    Status(Box<AnyCluster>),
    /// List the guards that come with quorate, or print the description of one.
    #[command(after_help = "Examples:\n  quorate guards\n  quorate guards show galera > group_vars/galera.yml")]
    Guards {
        #[command(subcommand)]
        command: Option<Guards>,
    },
    /// Show the state of an etcd cluster.
    #[command(after_help = "Example:\n  quorate etcd status -i inventory/prod.yml")]
    Etcd {
        #[command(subcommand)]
        command: Etcd,
    },
    /// Show or break the locks on a cluster's hosts.
    Lock {
        #[command(subcommand)]
        command: Lock,
    },
    /// Reconstruct a run from the records on its hosts, if its journal is lost.
    #[command(after_help = "Example:\n  quorate receipts -i inventory/prod.yml\n\n\
        Exit codes: 0 all hosts answered, 4 a host did not, 5 not a run ID, 6 a host key is unknown or changed, \
        20 stopped before all hosts were asked")]
    Receipts(Box<Receipts>),
    /// Describe a module, or list all modules.
    #[command(after_help = "Examples:\n  quorate doc\n  quorate doc copy")]
    Doc {
        /// The module's name.
        #[arg(value_name = "MODULE")]
        module: Option<String>,
    },
    /// List the playbooks that come with quorate, or print one.
    #[command(after_help = "Examples:\n  quorate playbooks\n  quorate playbooks show etcd-upgrade > my-upgrade.yml")]
    Playbooks {
        #[command(subcommand)]
        command: Option<Playbooks>,
    },
    /// Write the manual pages, one for each command.
    #[command(after_help = "Example:\n  sudo quorate man /usr/local/share/man/man1 && man quorate-run")]
    Man {
        /// The folder for the pages; it is made if it does not exist.
        #[arg(value_name = "FOLDER")]
        folder: PathBuf,
    },
    /// Print the completion script for a shell.
    #[command(after_help = "Examples:\n  source <(quorate completions bash)    # in ~/.bashrc\n  \
        source <(quorate completions zsh)     # in ~/.zshrc, after compinit\n  \
        quorate completions fish > ~/.config/fish/completions/quorate.fish\n\n\
        In bash, zsh and fish, Tab also completes playbooks, modules, guards, hosts, groups, runs and jobs. Hosts and groups come from the `-i` \
        on the line, or from the inventory in ansible.cfg. Tab never runs an inventory script or plugin, asks for a password, or contacts a host.")]
    Completions(Completions),
}

impl Command {
    /// Returns the command's connection options, if it connects to hosts.
    pub(super) fn connection(&mut self) -> Option<&mut Connection> {
        match self {
            Self::Run(arguments) => Some(&mut arguments.connection),
            Self::Plan(arguments) => Some(&mut arguments.connection),
            Self::Exec(arguments) => Some(&mut arguments.connection),
            Self::Status(arguments) => Some(&mut arguments.connection),
            Self::Etcd { command: Etcd::Status(arguments) } => Some(&mut arguments.cluster.connection),
            Self::Lock { command: Lock::Show(cluster) } => Some(&mut cluster.connection),
            Self::Lock { command: Lock::Break(arguments) } => Some(&mut arguments.cluster.connection),
            Self::Receipts(arguments) => Some(&mut arguments.cluster.connection),
            _ => None,
        }
    }

    /// Returns the options for output, if the command runs tasks of the operator's.
    pub(super) fn output(&mut self) -> Option<&mut Output> {
        match self {
            Self::Run(arguments) => Some(&mut arguments.output),
            Self::Plan(arguments) => Some(&mut arguments.output),
            Self::Exec(arguments) => Some(&mut arguments.output),
            _ => None,
        }
    }
}

#[derive(Debug, Subcommand)]
pub(super) enum Etcd {
    /// Show members, versions, leader, indices, health and the expiry of certificates in one table.
    #[command(after_help = "Example:\n  quorate etcd status -i inventory/prod.yml --group etcd\n\n\
        Exit codes:\n   \
        0  all members are healthy\n   \
        3  all members are healthy, but a host of the group has no member\n   \
        4  members could not be asked, so it is not known whether the quorum holds\n   \
        6  a host key is unknown or changed, whatever the state of the members\n   \
        9  a certificate expires soon (only with --certificate-days)\n  \
        11  a member is unhealthy or does not answer\n  \
        12  the quorum is lost\n  \
        20  stopped before all members were asked")]
    Status(Box<Status>),
}

#[derive(Debug, Subcommand)]
pub(super) enum Playbooks {
    /// Print a playbook, to copy and change it.
    Show {
        /// The playbook's name.
        #[arg(value_name = "PLAYBOOK")]
        name: String,
    },
}

#[derive(Debug, Subcommand)]
pub(super) enum Guards {
    /// Print a description, to copy and change it.
    Show {
        /// The guard's name.
        #[arg(value_name = "GUARD")]
        name: String,
    },
}

#[derive(Debug, Subcommand)]
pub(super) enum Lock {
    /// Show the locks of all hosts in one table.
    #[command(after_help = "Example:\n  quorate lock show -i inventory/prod.yml\n\n\
        Exit codes: 0 all hosts answered, 4 a host did not, 6 a host key is unknown or changed, 20 stopped before all hosts were asked")]
    Show(Box<Cluster>),
    /// Break the lock of a run whose machine is lost for good. If that run is still running, the hosts refuse its further changes.
    #[command(
        after_help = "Example:\n  quorate lock break -i inventory/prod.yml --run 01ARZ3NDEKTSV4RRFFQ69G5FAV \\\n      \
        --reason 'bastion7 burnt down'"
    )]
    Break(Box<LockBreak>),
}

/// `quorate plan`.
#[derive(Debug, Args)]
pub(super) struct Plan {
    /// The playbook: a file, or a name that `quorate playbooks` lists.
    #[arg(required = true, value_name = "PLAYBOOK")]
    pub(super) playbook: PathBuf,
    #[command(flatten)]
    pub(super) connection: Connection,
    #[command(flatten)]
    pub(super) output: Output,
    #[command(flatten)]
    pub(super) part: Part,
    #[command(flatten)]
    pub(super) login: EtcdLogin,
}

/// `quorate run`.
#[derive(Debug, Args)]
pub(super) struct Run {
    /// The playbooks: files, or names that `quorate playbooks` lists. They run in this order until one fails.
    #[arg(required = true, value_name = "PLAYBOOK")]
    pub(super) playbooks: Vec<PathBuf>,
    #[command(flatten)]
    pub(super) connection: Connection,
    #[command(flatten)]
    pub(super) output: Output,
    #[command(flatten)]
    pub(super) login: EtcdLogin,
    /// Change nothing; show what would be changed.
    #[arg(short = 'C', long)]
    pub(super) check: bool,
    /// Show what changes in files, line by line.
    #[arg(short = 'D', long)]
    pub(super) diff: bool,
    #[command(flatten)]
    pub(super) part: Part,
    /// Start at the task with this name.
    #[arg(long, value_name = "NAME")]
    pub(super) start_at_task: Option<String>,
    /// Ask before each task: no, yes, or continue without asking.
    #[arg(long)]
    pub(super) step: bool,
    /// Remove the cached facts of the inventory's hosts first.
    #[arg(long)]
    pub(super) flush_cache: bool,
    /// Run notified handlers even on hosts that failed.
    #[arg(long)]
    pub(super) force_handlers: bool,
    /// Only list the hosts of each play.
    #[arg(long)]
    pub(super) list_hosts: bool,
    /// Only list the tasks of each play.
    #[arg(long)]
    pub(super) list_tasks: bool,
    /// Only list the tags of each play.
    #[arg(long)]
    pub(super) list_tags: bool,
    /// Only check the playbooks.
    #[arg(long)]
    pub(super) syntax_check: bool,
    /// The scheduled job that this run belongs to.
    #[arg(long, value_name = "NAME", hide = true)]
    pub(super) job: Option<String>,
}

impl Run {
    /// Passes on to the connection's defaults what decides how settings and inventories are judged.
    pub(super) fn share_strictness(&mut self) {
        self.connection.defaults.is_strict = self.part.strict;
        self.connection.defaults.is_job = self.job.is_some();
    }
}

/// `quorate exec`.
#[derive(Debug, Args)]
pub(super) struct Exec {
    /// The hosts: a host pattern.
    #[arg(value_name = "PATTERN")]
    pub(super) pattern: String,
    #[command(flatten)]
    pub(super) connection: Connection,
    #[command(flatten)]
    pub(super) output: Output,
    #[command(flatten)]
    pub(super) login: EtcdLogin,
    /// Run nothing; show on which hosts the command would run, and whether the cluster is healthy enough for it.
    #[arg(short = 'C', long)]
    pub(super) check: bool,
    #[command(flatten)]
    pub(super) ad_hoc: AdHoc,
    /// Run the command in the host's shell, so that pipes, variables and globs work.
    #[arg(long)]
    pub(super) shell: bool,
    /// Call this module in place of a command, as `ansible -m` does.
    #[arg(short, long = "module-name", value_name = "MODULE", conflicts_with_all = ["command", "shell"])]
    pub(super) module: Option<String>,
    /// The module's arguments: `key=value …`, or a JSON mapping. Without -m, this is the command to run.
    #[arg(short, long = "args", value_name = "ARGUMENTS", conflicts_with_all = ["command", "shell"])]
    pub(super) arguments: Option<String>,
    /// The command and its arguments; each argument is passed unchanged.
    #[arg(last = true, required_unless_present_any = ["module", "arguments", "list_hosts"], value_name = "CMD")]
    pub(super) command: Vec<String>,
}

/// The options of `quorate exec` that it shares with `ansible` alone.
#[derive(Debug, Args)]
pub(super) struct AdHoc {
    /// Only run on hosts that also match this host pattern.
    #[arg(short, long, value_name = "PATTERN")]
    pub(super) limit: Option<String>,
    /// Only list the hosts.
    #[arg(long)]
    pub(super) list_hosts: bool,
    /// Show what changes in files, line by line.
    #[arg(short = 'D', long)]
    pub(super) diff: bool,
    /// Show each host's answer on a line of its own.
    #[arg(short, long)]
    pub(super) one_line: bool,
    /// Also write each host's result as JSON to a file in this folder.
    #[arg(short, long, value_name = "FOLDER")]
    pub(super) tree: Option<PathBuf>,
    /// Run in the background on the hosts, for at most this many seconds.
    #[arg(short = 'B', long, value_name = "SECONDS")]
    pub(super) background: Option<u32>,
    /// With -B, ask for the result at this interval (default: 15); 0 does not wait for it.
    #[arg(short = 'P', long, value_name = "SECONDS")]
    pub(super) poll: Option<u32>,
    /// Fail if the task takes longer than this.
    #[arg(long, value_name = "SECONDS")]
    pub(super) task_timeout: Option<u32>,
    /// Folder with roles, files, modules, group_vars and host_vars, as if a playbook were in it.
    #[arg(long, value_name = "FOLDER")]
    pub(super) playbook_dir: Option<PathBuf>,
    /// Remove the cached facts of the inventory's hosts first.
    #[arg(long)]
    pub(super) flush_cache: bool,
}

/// `quorate inventory`.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("what").required(true).args(["list", "graph", "host"]))]
pub(super) struct Inventory {
    /// Inventory: a YAML, INI or TOML file, a script, a folder of them, or a list of hosts ending in a comma; may be repeated.
    #[arg(short, long, value_name = "INVENTORY", alias = "inventory-file")]
    pub(super) inventory: Vec<PathBuf>,
    /// Print everything as JSON.
    #[arg(long)]
    pub(super) list: bool,
    /// Print a tree of groups and hosts.
    #[arg(long)]
    pub(super) graph: bool,
    /// Print one host's variables as JSON.
    #[arg(long, value_name = "HOST")]
    pub(super) host: Option<String>,
    /// The group at the top of the tree.
    #[arg(requires = "graph", value_name = "GROUP")]
    pub(super) group: Option<String>,
    /// Include variables in the tree.
    #[arg(long)]
    pub(super) vars: bool,
    /// Print YAML instead of JSON.
    #[arg(short, long)]
    pub(super) yaml: bool,
    /// Print TOML instead of JSON.
    #[arg(long)]
    pub(super) toml: bool,
    /// Write to this file instead of standard output.
    #[arg(long, value_name = "FILE")]
    pub(super) output: Option<PathBuf>,
    /// Variables for inventory plugins, and for the hosts that are shown: key=value, a JSON or YAML mapping, or @FILE.
    #[arg(short, long = "extra-vars", value_name = "VARS")]
    pub(super) extra_vars: Vec<String>,
    /// Let inventory plugins ask their sources again instead of using their caches.
    #[arg(long)]
    pub(super) flush_cache: bool,
    /// Has no effect; accepted because Ansible has it.
    #[arg(short, long, hide = true, action = clap::ArgAction::Count)]
    pub(super) verbose: u8,
    /// Print variables where they are set instead of merging them into each host.
    #[arg(long)]
    pub(super) export: bool,
    /// Only include hosts that match this host pattern.
    #[arg(short, long, value_name = "PATTERN")]
    pub(super) limit: Option<String>,
    /// Folder with the playbook's group_vars and host_vars (default: the current folder).
    #[arg(long, value_name = "FOLDER")]
    pub(super) playbook_dir: Option<PathBuf>,
    #[command(flatten)]
    pub(super) vault: ShortVaultPasswords,
}

/// `quorate etcd status`.
#[derive(Debug, Args)]
pub(super) struct Status {
    #[command(flatten)]
    pub(super) cluster: Cluster,
    #[command(flatten)]
    pub(super) login: EtcdLogin,
    /// Exit with 9 if a certificate expires within this many days (default: only warn, 30 days before).
    #[arg(long, value_name = "DAYS")]
    pub(super) certificate_days: Option<u32>,
}

/// `quorate lock break`.
#[derive(Debug, Args)]
pub(super) struct LockBreak {
    /// The run that holds the lock; locks of other runs are kept.
    #[arg(long, value_name = "RUN")]
    pub(super) run: String,
    /// The reason, recorded in the journal and next to the lock on each host.
    #[arg(long, value_name = "TEXT")]
    pub(super) reason: String,
    #[command(flatten)]
    pub(super) cluster: Cluster,
}

/// `quorate receipts`.
#[derive(Debug, Args)]
pub(super) struct Receipts {
    /// The run's full ID (default: the newest run known to any host). --json shows all runs.
    #[arg(long, value_name = "RUN", conflicts_with = "json")]
    pub(super) run: Option<String>,
    #[command(flatten)]
    pub(super) cluster: Cluster,
}

/// `quorate resume`.
#[derive(Debug, Args)]
pub(super) struct Resume {
    /// The run: its ID, or at least six characters from the start or end of its ID (default: the newest run).
    #[arg(value_name = "RUN")]
    pub(super) run: Option<String>,
    /// Start a host only if it can finish before this time, as with `run --until`. If the run had a time limit, either this option or
    /// --no-until is required.
    #[arg(long, value_name = "TIME")]
    pub(super) until: Option<Window>,
    /// Resume without a time limit, although the run had one.
    #[arg(long, conflicts_with = "until")]
    pub(super) no_until: bool,
    /// Run nothing, and drop the handlers that the run has left due: you have run them by hand, or no longer want them.
    #[arg(long, requires = "run", conflicts_with_all = ["until", "no_until"])]
    pub(super) forget: bool,
    /// Print only JSON on standard output, one line per event.
    #[arg(long)]
    pub(super) json: bool,
    /// Show results; -vv also shows where each task is defined.
    #[arg(short, long, action = clap::ArgAction::Count)]
    pub(super) verbose: u8,
    /// Folder of the runs' journals (default: $QUORATE_STATE_DIR, else /var/lib/quorate for root, ~/.local/state/quorate for others).
    #[arg(long, value_name = "FOLDER")]
    pub(super) state_dir: Option<PathBuf>,
}

/// `quorate completions`.
#[derive(Debug, Args)]
pub(super) struct Completions {
    /// The shell.
    pub(super) shell: Shell,
    /// The command line up to the cursor: print what its last word may become. The scripts use this.
    #[arg(long, value_name = "TEXT", hide = true)]
    pub(super) typed: Option<String>,
    /// The whole command line.
    #[arg(long, value_name = "TEXT", hide = true, default_value = "")]
    pub(super) line: String,
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_arguments_are_consistent() {
        Cli::command().debug_assert();
    }

    /// Arguments can be read by every user of the machine, so no option takes a password.
    #[test]
    fn no_option_takes_a_password() {
        fn visit(command: &clap::Command) {
            for arg in command.get_arguments() {
                let name = arg.get_long().unwrap_or_default();
                let takes_value = arg.get_action().takes_values();
                let may = !name.contains("pass") || name.ends_with("-file") || !takes_value;
                assert!(may, "{} --{name}", command.get_name());
            }
            command.get_subcommands().for_each(visit);
        }
        visit(&Cli::command());
    }

    #[test]
    fn everything_after_the_dashes_is_the_command() {
        let line = ["quorate", "exec", "all", "-i", "h,", "--", "ls", "-i", "--json"];
        let Command::Exec(exec) = Cli::try_parse_from(line).unwrap().command else { panic!("not exec") };
        assert_eq!(exec.command, ["ls", "-i", "--json"]);
        assert!(!exec.output.json);
    }

    #[test]
    fn takes_ansibles_short_options() {
        let line =
            "quorate run a.yml -i x -i y -e a=1 -f 9 -u ops -b -K -k -J b1,b2 -F cfg -T 5 -C -D -l n1 -t a,b -vv";
        let Command::Run(run) = Cli::try_parse_from(line.split(' ')).unwrap().command else { panic!("not run") };
        assert_eq!((run.connection.forks, run.output.verbose), (Some(9), 2));
        assert_eq!(run.connection.jump, ["b1", "b2"]);
        assert_eq!(run.part.tags, ["a", "b"]);
        assert!(run.check && run.diff && run.connection.r#become);
    }
}
