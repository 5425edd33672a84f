//! The command line: arguments, one file per command, exit codes, and the display of errors.

mod abreast;
mod answers;
mod arguments;
mod completions;
mod console;
mod defaults;
mod diagnostic;
mod doc;
mod due;
mod etcd_status;
mod exec;
mod exit;
mod guards;
mod inputs;
mod inventories;
pub mod inventory;
mod job;
mod listing;
mod lock;
mod man;
mod metrics;
mod needed_hosts;
mod notes;
mod passwords;
mod plan;
mod playbooks;
mod prepare;
mod prompts;
mod receipts;
mod report;
mod resume;
mod retry;
mod run;
mod runs;
mod runtime;
mod secret;
mod settings;
mod show_inventory;
mod signals;
mod sinks;
mod status;
mod vault;
mod vault_passwords;
mod window;
mod words;
mod written;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;

use clap::Parser;
use clap::error::{ContextKind, ErrorKind};

use self::arguments::{Cli, Command, Etcd, Guards, Lock, Playbooks};
use self::exit::Exit;
use crate::events::Fault;
use crate::report::escaped;

/// Runs the command line and returns the exit code.
#[must_use]
pub fn main() -> ExitCode {
    let line = match exec::dashes::inserted(std::env::args_os().collect()) {
        Ok(line) => line,
        Err(why) => return console::refuse(Fault::Input, &why).into(),
    };
    let exit = match Cli::try_parse_from(line) {
        // A panic is a bug and has its own exit code; the run's journal and the transactions on the hosts survive it.
        // Nothing that the command used is looked at afterwards.
        Ok(cli) => catch_unwind(AssertUnwindSafe(|| dispatch(cli.command))).unwrap_or(Fault::Bug.into()),
        Err(error) => usage(&error),
    };
    exit.into()
}

fn dispatch(mut command: Command) -> Exit {
    if let Err(exit) = apply_settings(&mut command) {
        return exit;
    }
    if let Command::Run(arguments) = &command
        && let Some(name) = &arguments.job
    {
        arguments.connection.vault.vault.advise(job::vault_advice(name));
    }
    match command {
        Command::Run(arguments) => run::run(&arguments),
        Command::Plan(arguments) => plan::run(&arguments),
        Command::Exec(arguments) => exec::run(&arguments),
        Command::Runs(arguments) => runs::run(&arguments),
        Command::Resume(arguments) => resume::run(&arguments),
        Command::Report(arguments) => report::run(&arguments),
        Command::Job(arguments) => job::run(&arguments),
        Command::Inventory(arguments) => show_inventory::run(&arguments),
        Command::Vault { command, .. } => vault::run(&command),
        Command::Etcd { command: Etcd::Status(arguments) } => etcd_status::run(&arguments),
        Command::Status(arguments) => status::run(&arguments),
        Command::Guards { command } => guards::run(command.as_ref().map(|Guards::Show { name }| name.as_str())),
        Command::Lock { command: Lock::Show(arguments) } => lock::show(&arguments),
        Command::Lock { command: Lock::Break(arguments) } => lock::r#break(&arguments),
        Command::Receipts(arguments) => receipts::run(&arguments),
        Command::Doc { module } => doc::run(module.as_deref()),
        Command::Playbooks { command } => {
            playbooks::run(command.as_ref().map(|Playbooks::Show { name }| name.as_str()))
        }
        Command::Man { folder } => man::run(&folder),
        Command::Completions(arguments) => completions::run(&arguments),
    }
}

fn apply_settings(command: &mut Command) -> Result<(), Exit> {
    match command {
        Command::Run(arguments) => arguments.share_strictness(),
        Command::Plan(arguments) => arguments.connection.defaults.is_strict = arguments.part.strict,
        _ => {}
    }
    let Some(connection) = command.connection() else { return Ok(()) };
    settings::apply(connection)?;
    let verbosity = connection.defaults.verbosity;
    if let Some(output) = command.output() {
        output.verbose = output.verbose.saturating_add(verbosity);
    }
    Ok(())
}

/// Shows `--help`, `--version`, or what is wrong with the arguments, which may contain arbitrary bytes.
fn usage(error: &clap::Error) -> Exit {
    let text = escaped(&error.render().to_string());
    match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => console::answer(&text),
        _ => {
            console::say(&text);
            let argument = error.get(ContextKind::InvalidArg).map(ToString::to_string).unwrap_or_default();
            if error.kind() == ErrorKind::UnknownArgument && matches!(argument.as_str(), "-m" | "-a") {
                console::say("To call one module, use `quorate exec PATTERN -m MODULE -a ARGUMENTS`.");
            }
            if error.kind() == ErrorKind::UnknownArgument && argument.contains("pass") {
                console::say(
                    "Passwords cannot be given as arguments: use -K, -k, --become-password-file FILE, --vault-password-file FILE, or -e @FILE.",
                );
            }
            Exit::INPUT
        }
    }
}
