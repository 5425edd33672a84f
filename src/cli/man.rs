//! `quorate man`: writes the manual pages.

use std::path::Path;

use clap::CommandFactory as _;

use super::arguments::Cli;
use super::console;
use super::exit::Exit;
use crate::events::Fault;

/// Writes a page for the program and one for each of its commands. A missing folder is made.
pub(super) fn run(folder: &Path) -> Exit {
    match std::fs::create_dir_all(folder).and_then(|()| clap_mangen::generate_to(Cli::command(), folder)) {
        Ok(()) => Exit::DONE,
        Err(error) => {
            console::refuse(Fault::Disk, &format!("the manual pages were not written to {}: {error}", folder.display()))
        }
    }
}
