//! The arguments of `quorate runs` and `quorate report`.

use std::path::PathBuf;

use clap::Args;

/// `quorate runs`.
#[derive(Debug, Args)]
pub(in crate::cli) struct Runs {
    /// Print one JSON object per line.
    #[arg(long)]
    pub(in crate::cli) json: bool,
    /// Maximum number of runs to list.
    #[arg(short, long = "number", value_name = "N", default_value = "20")]
    pub(in crate::cli) number: usize,
    /// Write metrics for Prometheus instead: the last run of each playbook and job, and the newest backup of each host; `-` writes them to standard
    /// output.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["json", "number"])]
    pub(in crate::cli) metrics: Option<PathBuf>,
    /// Folder of the runs' journals (default: $QUORATE_STATE_DIR, else /var/lib/quorate for root, ~/.local/state/quorate for others).
    #[arg(long, value_name = "FOLDER")]
    pub(in crate::cli) state_dir: Option<PathBuf>,
}

/// `quorate report`.
#[derive(Debug, Args)]
pub(in crate::cli) struct Report {
    /// The run: its ID, at least six characters from the start or end of its ID, or `last`.
    #[arg(value_name = "RUN")]
    pub(in crate::cli) run: String,
    /// Output format.
    #[arg(long, value_name = "FORMAT", default_value = "terminal")]
    pub(in crate::cli) format: Format,
    /// Show five lines: what ran, what changed, how long members were down, whether the cluster served, and what to do next.
    #[arg(long, conflicts_with_all = ["format", "verbose"])]
    pub(in crate::cli) short: bool,
    /// Write a self-contained web page; `-` writes it to standard output.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["format", "verbose"])]
    pub(in crate::cli) html: Option<PathBuf>,
    /// Write a JUnit report for CI systems; `-` writes it to standard output.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["format", "verbose"])]
    pub(in crate::cli) junit: Option<PathBuf>,
    /// Show results; -vv also shows where each task is defined.
    #[arg(short, long, action = clap::ArgAction::Count)]
    pub(in crate::cli) verbose: u8,
    /// Folder of the runs' journals (default: $QUORATE_STATE_DIR, else /var/lib/quorate for root, ~/.local/state/quorate for others).
    #[arg(long, value_name = "FOLDER")]
    pub(in crate::cli) state_dir: Option<PathBuf>,
}

/// Output format of `quorate report`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(in crate::cli) enum Format {
    /// As the terminal showed it.
    Terminal,
    /// As `--json` printed it.
    Json,
}
