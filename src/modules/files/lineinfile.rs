//! `lineinfile`: makes sure that one line is in a file, or that lines are not.
//!
//! Differs from Ansible: see `editing`; and a line is never joined to a last line without an end.

use serde_json::Value;

use crate::events::Fault;
use crate::playbook::patterns::{Flags, Pattern, Replacement};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::writing::editing::{CREATE, SHARED, TextFile, bare, ended, lines};
use crate::writing::results::Warnings;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `lineinfile`.
pub const ROW: Row = Row {
    arguments: &joined::<22>(
        &[
            Argument::new("line", Shape::Text, "the line").aliases(&["value"]),
            Argument::new("state", Shape::Text, "whether the line must be there")
                .choices(&["absent", "present"])
                .default("present"),
            Argument::new(
                "regexp",
                Shape::Text,
                "the pattern of the line to replace or remove; if several lines match, the last one is replaced",
            )
            .aliases(&["regex"]),
            Argument::new(
                "search_string",
                Shape::Text,
                "a part of the line to replace or remove, in place of `regexp`",
            ),
            Argument::new(
                "insertafter",
                Shape::Text,
                "a new line goes after the last line with this pattern, or `EOF`",
            ),
            Argument::new(
                "insertbefore",
                Shape::Text,
                "a new line goes before the last line with this pattern, or `BOF`",
            ),
            Argument::new(
                "backrefs",
                Shape::Bool,
                "`line` may contain groups of `regexp`; if nothing matches, the file stays as it is",
            )
            .default("no"),
            Argument::new("firstmatch", Shape::Bool, "take the first line that matches, not the last").default("no"),
            CREATE,
        ],
        &SHARED,
    ),
    one_of: &[
        (&["insertbefore", "insertafter"], false),
        (&["regexp", "search_string"], false),
        (&["backrefs", "search_string"], false),
    ],
    returns: &[
        ("msg", "what was done"),
        ("found", "with `state: absent`: how many lines were removed"),
        ("backup", "the path of the backup; empty if there is none"),
    ],
    begins_anew: Retry::Unless("backup", &["true"]),
    module: Some(&LineInFile),
    ..Row::new("lineinfile", "makes sure that a line is present in a text file, or absent from it")
};

struct LineInFile;

impl Module for LineInFile {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let mut warnings = Warnings::default();
            for (name, noun) in [("regexp", "regular expression"), ("search_string", "search string")] {
                if call.text(name) == Some("") {
                    let text = format!(
                        "The {noun} is an empty string, which will match every line in the file; if that is intended, use the pattern `^`"
                    );
                    warnings.add_once(&call, name, text)?;
                }
            }
            warnings.attach(edit(&call).await)
        })
    }
}

async fn edit(call: &Call<'_>) -> Result<Outcome, Failure> {
    let wrong = |msg: &str| Failure::new(Fault::Failed, msg);
    let file = TextFile::read(call).await?;
    let sought = Sought::of(call)?;
    if call.text("state") == Some("absent") {
        let line = call.text("line");
        if matches!(sought, Sought::Nothing) && line.is_none() {
            return Err(wrong("one of line, search_string, or regexp is required with state=absent"));
        }
        return without(call, file, &sought, line.unwrap_or_default()).await;
    }
    let backrefs = call.flag("backrefs");
    if backrefs && !matches!(sought, Sought::Pattern(_)) {
        return Err(wrong("regexp is required with backrefs=true"));
    }
    let line = call.text("line").ok_or_else(|| wrong("line is required with state=present"))?;
    if !file.exists() && !call.flag("create") {
        return Err(file.missing("Destination"));
    }
    let place = Place::of(call)?;
    let desired = DesiredLine { line, sought, place, backrefs, first: call.flag("firstmatch") };
    let mut all = lines(&file.text);
    let msg = desired.fulfil(&mut all)?;
    // An untouched file that is missing is not made.
    if msg.is_empty() && !file.exists() {
        return Ok(Outcome::default());
    }
    with_backup(file.write(call, all.concat(), msg, "backup").await)
}

/// Ansible names the backup in any case.
fn with_backup(outcome: Result<Outcome, Failure>) -> Result<Outcome, Failure> {
    let mut outcome = outcome?;
    outcome.result.entry("backup").or_insert_with(|| Value::from(""));
    Ok(outcome)
}

/// How the line to replace or remove is recognized.
enum Sought {
    Nothing,
    Part(String),
    Pattern(Pattern),
}

impl Sought {
    fn of(call: &Call<'_>) -> Result<Self, Failure> {
        Ok(match (call.text("regexp"), call.text("search_string")) {
            (Some(pattern), _) => Self::Pattern(Pattern::new(pattern, Flags::default())?),
            (None, Some(part)) => Self::Part(part.to_owned()),
            (None, None) => Self::Nothing,
        })
    }

    fn is_in(&self, line: &str) -> Result<bool, Failure> {
        Ok(match self {
            Self::Nothing => false,
            Self::Part(part) => line.contains(part),
            Self::Pattern(pattern) => matches(pattern, line)?,
        })
    }
}

/// Python's `$` also matches in front of the last line break.
fn matches(pattern: &Pattern, line: &str) -> Result<bool, Failure> {
    Ok(pattern.is_match(bare(line))? || pattern.is_match(line)?)
}

/// Where a new line goes.
enum Place {
    Start,
    End,
    Before(Pattern),
    Behind(Pattern),
}

impl Place {
    fn of(call: &Call<'_>) -> Result<Self, Failure> {
        let pattern = |text| Pattern::new(text, Flags::default());
        let given = |name| call.text(name).filter(|text| !text.is_empty());
        Ok(match (given("insertbefore"), given("insertafter")) {
            (Some("BOF"), _) | (_, Some("BOF")) => Self::Start,
            (Some(text), _) => Self::Before(pattern(text)?),
            (None, None | Some("EOF")) => Self::End,
            (None, Some(text)) => Self::Behind(pattern(text)?),
        })
    }

    /// Returns where the new line goes if it goes to this line, which has this number.
    fn at(&self, number: usize, line: &str) -> Result<Option<usize>, Failure> {
        Ok(match self {
            Self::Start | Self::End => None,
            Self::Before(pattern) => matches(pattern, line)?.then_some(number),
            Self::Behind(pattern) => matches(pattern, line)?.then_some(number + 1),
        })
    }
}

/// A line that must be in the file.
struct DesiredLine<'a> {
    line: &'a str,
    sought: Sought,
    place: Place,
    backrefs: bool,
    first: bool,
}

impl DesiredLine<'_> {
    /// Puts the line into the text; returns what was done.
    fn fulfil(&self, all: &mut Vec<String>) -> Result<&'static str, Failure> {
        let mut found = None;
        for (number, line) in all.iter().enumerate() {
            if self.sought.is_in(line)? {
                found = Some(number);
                if self.first {
                    break;
                }
            }
        }
        if let Some(old) = found.and_then(|number| all.get_mut(number)) {
            return Ok(replaced(old, &self.new_line(old)?));
        }
        let mut same = None;
        let mut place = None;
        for (number, line) in all.iter().enumerate() {
            if bare(line) == self.line {
                same = Some(number);
            } else if let Some(at) = self.place.at(number, line)? {
                place = Some(at);
                if self.first {
                    break;
                }
            }
        }
        if let Some(old) = same.and_then(|number| all.get_mut(number)) {
            return Ok(replaced(old, &ended(self.line)));
        }
        if self.backrefs {
            return Ok("");
        }
        let at = match (&self.place, place) {
            (Place::Start, _) => 0,
            (_, Some(at)) => at,
            (_, None) => all.len(),
        };
        // With `firstmatch`, the search has ended before it could reach this line.
        if matches!(self.place, Place::Behind(_)) && all.get(at).is_some_and(|next| bare(next) == self.line) {
            return Ok("");
        }
        if let Some(before) = at.checked_sub(1).and_then(|before| all.get_mut(before)) {
            *before = ended(before);
        }
        all.insert(at, format!("{}\n", self.line));
        Ok("line added")
    }

    /// Returns the line that replaces one that was found.
    fn new_line(&self, old: &str) -> Result<String, Failure> {
        if let (true, Sought::Pattern(pattern)) = (self.backrefs, &self.sought)
            && let Some(captures) = pattern.captures(bare(old))?
        {
            return Ok(ended(&Replacement::new(self.line)?.expanded(&captures)?));
        }
        Ok(ended(self.line))
    }
}

fn replaced(old: &mut String, new: &str) -> &'static str {
    if bare(old) == bare(new) && old.ends_with('\n') {
        return "";
    }
    // A file with Windows' line ends keeps them.
    *old = if old.ends_with("\r\n") { format!("{}\r\n", bare(new)) } else { new.to_owned() };
    "line replaced"
}

/// Removes the lines that are sought, or that are equal to `line`.
async fn without(call: &Call<'_>, file: TextFile, sought: &Sought, line: &str) -> Result<Outcome, Failure> {
    if !file.exists() {
        let mut outcome = Outcome::default();
        outcome.result.insert("msg".to_owned(), Value::from("file not present"));
        return Ok(outcome);
    }
    let mut left = String::new();
    let mut found = 0;
    for one in lines(&file.text) {
        let goes = if matches!(sought, Sought::Nothing) { bare(&one) == line } else { sought.is_in(&one)? };
        if goes {
            found += 1;
        } else {
            left.push_str(&one);
        }
    }
    let msg = if found == 0 { String::new() } else { format!("{found} line(s) removed") };
    let mut outcome = with_backup(file.write(call, left, &msg, "backup").await)?;
    outcome.result.insert("found".to_owned(), Value::from(found));
    Ok(outcome)
}

#[cfg(test)]
mod tests;
