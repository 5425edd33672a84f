//! `quorate man`: writes the manual pages.

use std::path::Path;

use clap::CommandFactory as _;

use super::arguments::Cli;
use super::console;
use super::exit::Exit;
use crate::events::Fault;

/// Writes a page for the program and one for each of its commands.
pub(super) fn run(folder: &Path) -> Exit {
    match clap_mangen::generate_to(Cli::command(), folder) {
        Ok(()) => Exit::DONE,
        Err(error) => console::refuse(Fault::Disk, &format!("{}: {error}", folder.display())),
    }
}
