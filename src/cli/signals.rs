//! Ctrl-C and SIGTERM for a whole command, however many runs it has.

use std::cell::OnceCell;
use std::path::PathBuf;

use super::console;
use super::exit::Exit;
use crate::engine::{Interrupt, StopRequest};
use crate::events::Fault;
use crate::report::escaped_line;

/// The signals that a command received. They are caught from its first run on: before that nothing has started, and a signal ends the process
/// as usual, even while it asks for a password.
#[derive(Default)]
pub(super) struct Signals(OnceCell<Interrupt>);

impl Signals {
    /// Catches the signals, if they are not caught yet.
    pub(super) fn caught(&self) -> Result<Interrupt, Exit> {
        if let Some(interrupt) = self.0.get() {
            return Ok(interrupt.clone());
        }
        let interrupt = Interrupt::of_signals();
        let interrupt =
            interrupt.map_err(|error| console::refuse(Fault::Bug, &format!("cannot catch signals: {error}")))?;
        Ok(self.0.get_or_init(|| interrupt).clone())
    }

    /// Returns the exit code if the operator stopped the command while these playbooks are left after `run`, and names them on standard error.
    pub(super) fn stop(&self, left: &[PathBuf], run: &str) -> Option<Exit> {
        if left.is_empty() {
            return None;
        }
        let exit = match self.0.get().map(Interrupt::request)? {
            StopRequest::None => return None,
            StopRequest::Stop => Fault::Stopped.into(),
            StopRequest::Detach(code) => Exit(code),
        };
        let names: Vec<String> = left.iter().map(|path| path.display().to_string()).collect();
        console::say(&escaped_line(&format!(
            "stopped; not started: {}; `quorate resume {run}` continues with them",
            names.join(", ")
        )));
        Some(exit)
    }
}
