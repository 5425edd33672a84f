//! Arguments, and one function for each command.

mod load;
mod show;

use std::io::{self, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode};

use clap::{Args, Parser, Subcommand, ValueEnum};
use quorate_lab::{Fault, Lab, LabError, Os, Sudo, System, User, binaries};

/// Real hosts on one machine: a bastion, etcd members behind it, and faults.
#[derive(Debug, Parser)]
#[command(
    name = "lab",
    version,
    after_help = "Example: lab up && lab status && lab control -- ssh -F \"$(lab env SSH_CONFIG)\" etcd1 hostname"
)]
struct Cli {
    #[command(subcommand)]
    command: Commands,
}

/// The lab that a command applies to.
#[derive(Debug, Args)]
struct Which {
    /// The lab's name
    #[arg(long, global = true, default_value = "default", env = "QUORATE_LAB_NAME")]
    name: String,
}

#[derive(Debug, Subcommand)]
enum Commands {
    /// Make a lab and wait until its cluster is healthy
    Up(Up),
    /// Print NAME=value lines, or one value
    Env {
        #[command(flatten)]
        which: Which,
        /// Print only this value
        key: Option<String>,
    },
    /// Show the state of each member
    Status {
        #[command(flatten)]
        which: Which,
        /// Print one JSON document
        #[arg(long)]
        json: bool,
    },
    /// Run a command as root inside a host, and return its exit code
    Exec {
        #[command(flatten)]
        which: Which,
        /// etcd1 … or bastion, bastion2 …
        host: String,
        /// The command
        #[arg(last = true, required = true)]
        argv: Vec<String>,
    },
    /// Log in to a host as quorate does: over SSH, from the control machine
    Ssh {
        #[command(flatten)]
        which: Which,
        /// etcd1 … or bastion, bastion2 …
        host: String,
        /// A command to run instead of a shell
        #[arg(last = true)]
        argv: Vec<String>,
    },
    /// Run a command on the control machine, and return its exit code
    Control {
        #[command(flatten)]
        which: Which,
        /// The command
        #[arg(last = true, required = true)]
        argv: Vec<String>,
    },
    /// Print the folder with a version's etcd, etcdctl, archive and SHA256SUMS; make it if necessary
    Binary {
        /// A version, such as 2.1.1
        version: String,
    },
    /// Make what every lab needs: the hosts' file system, and releases of etcd
    Prepare {
        /// Versions, such as 2.1.1 (default: every available release)
        versions: Vec<String>,
    },
    /// Break something, or repair it
    #[command(after_help = show::faults())]
    Fault {
        #[command(flatten)]
        which: Which,
        /// The fault, from the list below
        fault: String,
        /// The host: etcd1 … or bastion, bastion2 …
        host: String,
        /// Whether to apply the fault or to remove it
        #[arg(default_value = "on")]
        state: State,
    },
    /// Let clients write continuously, and check that nothing they wrote is lost
    #[command(subcommand)]
    Load(load::Load),
    /// Start a cluster whose members are all down (not for etcd)
    Revive {
        #[command(flatten)]
        which: Which,
    },
    /// Take a lab down, and leave nothing behind
    Down {
        #[command(flatten)]
        which: Which,
    },
    /// List the labs that are up
    List,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum State {
    On,
    Off,
}

/// What a lab consists of.
#[derive(Debug, Args)]
struct Up {
    #[command(flatten)]
    which: Which,
    /// The system that the members run: etcd, galera, patroni, rabbitmq, zookeeper or kafka
    #[arg(long, default_value = "etcd")]
    system: System,
    /// The hosts' operating system
    #[arg(long, default_value = "bookworm")]
    os: Os,
    /// Only install the system, and form no cluster
    #[arg(long)]
    bare: bool,
    /// Number of members
    #[arg(long, default_value_t = 3)]
    members: u8,
    /// The members' version of etcd
    #[arg(long, default_value = "2.0.5")]
    etcd: String,
    /// Enable the v2 API where it is off by default (3.4 and 3.5)
    #[arg(long)]
    enable_v2: bool,
    /// More versions whose archives to put into the releases folder, separated by commas, or `all`
    #[arg(long, alias = "release", value_delimiter = ',')]
    releases: Vec<String>,
    /// Number of bastions; those after the first are fallback routes
    #[arg(long, default_value_t = 1)]
    bastions: u8,
    /// Let the control machine reach the members directly
    #[arg(long, conflicts_with = "bastions")]
    no_bastion: bool,
    /// Use TLS for etcd's clients and peers
    #[arg(long)]
    tls: bool,
    /// Require passwords from etcd's clients (2.1 and later)
    #[arg(long)]
    auth: bool,
    /// The user who logs in: root or ops
    #[arg(long, default_value = "root")]
    user: User,
    /// Whether sudo asks ops for a password: password or nopasswd
    #[arg(long, default_value = "nopasswd")]
    sudo: Sudo,
}

/// Runs the requested command. The exit code of a failure is 1, to distinguish it from clap's 2 for usage errors.
pub(crate) fn run() -> ExitCode {
    let cli = Cli::parse();
    match act(cli.command) {
        Ok(code) => code,
        Err(error) => {
            // If standard error is closed, the error cannot be reported.
            let _ = writeln!(io::stderr(), "lab: {error}");
            ExitCode::FAILURE
        }
    }
}

fn act(command: Commands) -> Result<ExitCode, LabError> {
    match command {
        Commands::Up(options) => up(options),
        Commands::Env { which, key } => show::env(&Lab::open(&which.name)?, key.as_deref()),
        Commands::Status { which, json } => show::status(&Lab::open(&which.name)?, json),
        Commands::Exec { which, host, argv } => {
            let lab = Lab::open(&which.name)?;
            let (program, rest) = split(&argv)?;
            Ok(pass(lab.host_command(&host, program)?.args(rest)))
        }
        Commands::Ssh { which, host, argv } => {
            let lab = Lab::open(&which.name)?;
            lab.host(&host)?;
            let mut ssh = lab.control_command("ssh");
            Ok(pass(ssh.arg("-F").arg(lab.ssh_config()).arg(host).args(argv)))
        }
        Commands::Control { which, argv } => {
            let lab = Lab::open(&which.name)?;
            let (program, rest) = split(&argv)?;
            Ok(pass(lab.control_command(program).args(rest)))
        }
        Commands::Binary { version } => show::line(&binaries::folder(&version)?.display()),
        Commands::Prepare { versions } => {
            let all = || binaries::known().into_iter().map(str::to_owned).collect();
            quorate_lab::prepare(&if versions.is_empty() { all() } else { versions })?;
            Ok(ExitCode::SUCCESS)
        }
        Commands::Fault { which, fault, host, state } => {
            let lab = Lab::open(&which.name)?;
            let fault: Fault = fault.parse()?;
            match state {
                State::On => lab.fault(&fault, &host)?,
                State::Off => lab.mend(&fault, &host)?,
            }
            Ok(ExitCode::SUCCESS)
        }
        Commands::Load(command) => load::act(command),
        Commands::Revive { which } => {
            Lab::open(&which.name)?.revive()?;
            Ok(ExitCode::SUCCESS)
        }
        Commands::Down { which } => {
            Lab::open(&which.name)?.down()?;
            Ok(ExitCode::SUCCESS)
        }
        Commands::List => {
            for name in quorate_lab::names()? {
                show::line(&name)?;
            }
            Ok(ExitCode::SUCCESS)
        }
    }
}

fn up(options: Up) -> Result<ExitCode, LabError> {
    let mut builder = Lab::builder()
        .name(&options.which.name)
        .system(options.system)
        .os(options.os)
        .bare(options.bare)
        .members(options.members)
        .etcd(&options.etcd)
        .enable_v2(options.enable_v2)
        .bastions(if options.no_bastion { 0 } else { options.bastions })
        .tls(options.tls)
        .auth(options.auth)
        .user(options.user)
        .sudo(options.sudo);
    for version in &options.releases {
        builder = if version == "all" { builder.all_releases() } else { builder.release(version) };
    }
    let lab = builder.start()?;
    show::status(&lab, false)?;
    lab.keep();
    Ok(ExitCode::SUCCESS)
}

fn split(argv: &[String]) -> Result<(&str, &[String]), LabError> {
    let (program, rest) =
        argv.split_first().ok_or_else(|| LabError::Spec("a command needs at least one word".to_owned()))?;
    Ok((program, rest))
}

/// Replaces this process with the command, so that the exit code, the signals and the process ID are the command's own.
fn pass(command: &mut Command) -> ExitCode {
    let error = command.exec();
    let _ = writeln!(io::stderr(), "lab: cannot run the command: {error}");
    ExitCode::FAILURE
}
