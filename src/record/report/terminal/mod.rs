//! The terminal output: Ansible's layout, which operators know, and the results of rolling plays.

mod lines;
mod progress;
mod summary;

use std::collections::BTreeMap;
use std::io::{IsTerminal, Stdout, Write, stderr, stdout};

use self::lines::Lines;
use self::progress::Progress;
use super::{Head, Style, lost};
use crate::events::{Counters, Event, Sink, SinkError};
pub use summary::duration;
pub(super) use summary::{downgraded, upgraded};

/// The settings of the terminal output.
#[derive(Clone, Debug)]
pub struct Look {
    /// The colours.
    pub style: Style,
    /// The number of `-v` options: from 1 on, results of successful tasks are shown.
    pub verbosity: u8,
    /// The width in columns.
    pub width: usize,
    /// The path of the run's journal, shown at the end.
    pub journal: Option<String>,
    /// The head of the journal's chain, also shown at the end.
    pub head: Head,
}

impl Look {
    /// Returns the settings for this process's standard output.
    #[must_use]
    pub fn of_stdout(verbosity: u8, journal: Option<String>, head: Head) -> Self {
        let style = Style::for_terminal(stdout().is_terminal());
        // Ansible draws its banners to the terminal's width minus one, and to 79 columns without a terminal.
        let columns = terminal_size::terminal_size_of(stdout()).map_or(0, |(columns, _)| usize::from(columns.0));
        Self { style, verbosity, width: columns.saturating_sub(1).max(79), journal, head }
    }
}

/// Writes events for people.
pub struct Terminal<W> {
    out: W,
    lines: Lines,
    progress: Progress,
}

impl Terminal<Stdout> {
    /// Writes to standard output, with progress bars on standard error if both are terminals, otherwise with plain lines.
    #[must_use]
    pub fn on_stdout(look: Look) -> Self {
        let bars = stdout().is_terminal() && stderr().is_terminal();
        Self {
            out: stdout(),
            lines: Lines::new(look),
            progress: if bars { Progress::bars() } else { Progress::lines() },
        }
    }
}

impl<W: Write + Send> Terminal<W> {
    /// Writes plain lines to `out`.
    #[must_use]
    pub fn plain(out: W, look: Look) -> Self {
        Self { out, lines: Lines::new(look), progress: Progress::lines() }
    }

    /// Leaves out hosts on which a task changed nothing (`ok`) or was `skipped`, and tasks of which nothing is left.
    #[must_use]
    pub fn hiding(mut self, ok: bool, skipped: bool) -> Self {
        self.lines.hide(ok, skipped);
        self
    }

    /// Includes what earlier playbooks of the same command have counted in the recap.
    #[must_use]
    pub fn counting_from(mut self, earlier: BTreeMap<String, Counters>) -> Self {
        self.lines.counted_earlier = earlier;
        self
    }

    /// Shows what is known about a run without a last event: which hosts are done, in doubt and untouched.
    ///
    /// # Errors
    /// When the output could not be written.
    pub fn leave_open(&mut self, goes_on: bool) -> Result<(), SinkError> {
        let text = self.lines.left_open(goes_on);
        self.out.write_all(text.as_bytes()).and_then(|()| self.out.flush()).map_err(|error| lost("terminal", &error))
    }
}

impl<W: Write + Send> Sink for Terminal<W> {
    fn name(&self) -> &'static str {
        "terminal"
    }

    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        let mut text = self.progress.follow(event);
        text.push_str(&self.lines.of_event(event));
        if text.is_empty() {
            return Ok(());
        }
        let Self { out, progress, .. } = self;
        progress
            .around(|| out.write_all(text.as_bytes()).and_then(|()| out.flush()))
            .map_err(|error| lost("terminal", &error))
    }
}

#[cfg(test)]
mod tests;
