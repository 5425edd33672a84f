//! `replace`: replaces all parts of a file that match a pattern.

use serde_json::Value;

use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::events::Fault;
use crate::playbook::patterns::{Flags, Pattern, PatternError, Replacement};
use crate::transport::BoxFuture;
use crate::writing::editing::{SHARED, TextFile};
use crate::writing::results::with_single_diff;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `replace`.
pub const ROW: Row = Row {
    arguments: &joined::<17>(
        &[
            Argument::new("regexp", Shape::Text, "the pattern; `^` and `$` match at each line").required(),
            Argument::new("replace", Shape::Text, "the new text, which may contain groups: `\\1`, `\\g<name>`")
                .default(""),
            Argument::new("after", Shape::Text, "replace only after this pattern"),
            Argument::new("before", Shape::Text, "replace only before this pattern"),
        ],
        &SHARED,
    ),
    returns: &[("msg", "how much was replaced"), ("rc", "always 0"), ("backup_file", "the path of the backup")],
    begins_anew: Retry::Never,
    module: Some(&Replace),
    ..Row::new("replace", "replaces all parts of a text file that match a pattern")
};

/// The group of the part in which something is replaced.
const PART: &str = "subsection";

struct Replace;

impl Module for Replace {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let replacement = Replacement::new(call.text("replace").unwrap_or_default()).map_err(unable)?;
            let file = TextFile::read(&call).await?;
            if !file.exists() {
                return Err(file.missing("Path"));
            }
            let within = match (call.text("after").unwrap_or_default(), call.text("before").unwrap_or_default()) {
                ("", "") => None,
                (after, "") => Some(format!("{after}(?P<{PART}>.*)")),
                ("", before) => Some(format!("(?P<{PART}>.*){before}")),
                (after, before) => Some(format!("{after}(?P<{PART}>.*?){before}")),
            };
            let mut range = 0..file.text.len();
            if let Some(within) = within {
                let pattern = Pattern::new(&within, Flags { dot_all: true, ..Flags::default() })?;
                let Some(part) = pattern.captures(&file.text)?.and_then(|found| found.name(PART)) else {
                    let mut outcome = Outcome::default();
                    let msg = format!("Pattern for before/after params did not match the given file: {within}");
                    outcome.result.insert("msg".to_owned(), Value::from(msg));
                    return Ok(with_code(outcome));
                };
                range = part.start()..part.end();
            }
            let part = file.text.get(range.clone()).unwrap_or_default();
            let pattern =
                Pattern::new(call.text("regexp").unwrap_or_default(), Flags { multi_line: true, ..Flags::default() })?;
            let (new, count) = pattern.replaced(part, &replacement).map_err(unable)?;
            let mut text = file.text.clone();
            text.replace_range(range, &new);
            let mut outcome = file.write(&call, text, &format!("{count} replacements made"), "backup_file").await?;
            outcome.result.shift_remove("diff");
            Ok(with_code(with_single_diff(outcome)))
        })
    }
}

fn unable(error: PatternError) -> Failure {
    Failure::new(Fault::Failed, format!("Unable to process replace due to error: {error}"))
}

fn with_code(mut outcome: Outcome) -> Outcome {
    outcome.result.insert("rc".to_owned(), Value::from(0));
    outcome
}
