//! The arguments of `quorate job`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

/// The usual folder of job files.
pub(in crate::cli) const JOBS: &str = "/etc/quorate/jobs";

/// The help on job files.
pub(super) const FORMAT: &str = "Examples:
  sudo mkdir -p /etc/quorate/jobs
  quorate job example inventory | sudo tee /etc/quorate/inventory.yml    # then add your hosts
  quorate job example backup | sudo tee /etc/quorate/jobs/backup.toml
  sudo quorate job check backup
  sudo quorate job enable backup
  quorate job list

A job is a TOML file, here /etc/quorate/jobs/backup.toml. Its paths are relative to its folder. \
The first three keys are required, and may be lists:
  playbook   = \"etcd-backup\"         # a file, or one of `quorate playbooks`
  inventory  = \"/etc/quorate/inventory.yml\"
  schedule   = \"*-*-* 02:00\"         # see systemd.time(7)
  user       = \"root\"                # the local user that runs it
  window     = \"02:00-04:00\"         # a host is started only if it can finish in time
  options    = [\"--limit\", \"etcd1\"]  # more options of `quorate run`
  notify     = [\"mail\", \"root\"]      # gets the summary on standard input
  on_failure = \"alert@%n.service\"    # the unit to start after a failed run
  catch_up   = false                 # run at the next boot if the machine was off
  delay      = \"10min\"               # longest random delay of a start
  [variables]                        # as with -e, but no passwords
  etcd_backup_keep = 14

The `notify` command finds the result in QUORATE_JOB, QUORATE_RUN and QUORATE_EXIT_CODE.

Put keys and passwords into files /etc/credstore/quorate.JOB.NAME that only root can read. Files that are encrypted with \
systemd-creds(1) go into /etc/credstore.encrypted. NAME is private_key, login_password, become_password, vault_password, \
etcd_password, or environment. The last one has lines such as AWS_SECRET_ACCESS_KEY=...

Exit codes: 0 done, 5 something is wrong with the job, 2 systemd refused or is not running";

/// `quorate job`.
#[derive(Debug, Args)]
pub(in crate::cli) struct Job {
    /// Folder of the job files.
    #[arg(long, value_name = "FOLDER", env = "QUORATE_JOBS", default_value = JOBS, global = true)]
    pub(in crate::cli) jobs: PathBuf,
    #[command(subcommand)]
    pub(in crate::cli) command: JobCommand,
}

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum JobCommand {
    /// List all jobs with their last result and next start.
    #[command(after_help = "Example:\n  quorate job list")]
    List {
        /// Print one JSON object per line.
        #[arg(long)]
        json: bool,
    },
    /// List the examples for a first job, or print one.
    #[command(after_help = "Example:\n  sudo mkdir -p /etc/quorate/jobs\n  \
        quorate job example inventory | sudo tee /etc/quorate/inventory.yml\n  \
        quorate job example backup | sudo tee /etc/quorate/jobs/backup.toml")]
    Example {
        /// The example's name.
        #[arg(value_name = "EXAMPLE")]
        name: Option<String>,
    },
    /// Check a job's file, playbook, inventory and credentials. No host is contacted.
    #[command(
        after_help = "Example:\n  sudo quorate job check backup\n\nExit codes: 0 it would run, 5 something is wrong with it"
    )]
    Check {
        /// The job: the name of its file without `.toml`.
        #[arg(value_name = "JOB")]
        name: String,
    },
    /// Check a job, and start its timer. Repeat this after a change of its schedule, user, credentials or `on_failure`.
    #[command(after_help = "Example:\n  sudo quorate job enable backup")]
    Enable {
        /// The job: the name of its file without `.toml`.
        #[arg(value_name = "JOB")]
        name: String,
    },
    /// Stop a job's timer, and remove its files from /etc/systemd/system. A run that is in progress continues.
    #[command(after_help = "Example:\n  sudo quorate job disable backup")]
    Disable {
        /// The job: the name of its file without `.toml`.
        #[arg(value_name = "JOB")]
        name: String,
    },
    /// Start a job now, as its timer does. Nothing happens if it is still running.
    #[command(after_help = "Example:\n  sudo quorate job start backup && journalctl -fu quorate@backup\n\n\
        If systemd is not running, the job runs in the foreground, and this command ends with the run's exit code.")]
    Start {
        /// The job: the name of its file without `.toml`.
        #[arg(value_name = "JOB")]
        name: String,
    },
    /// Run a job in this process. The job's service does this.
    #[command(hide = true)]
    Exec {
        /// The job: the name of its file without `.toml`.
        #[arg(value_name = "JOB")]
        name: String,
    },
    /// Print the summary of a job's last run, and pass it to the job's command. The job's service does this.
    #[command(hide = true)]
    Tell {
        /// The job: the name of its file without `.toml`.
        #[arg(value_name = "JOB")]
        name: String,
    },
}
