//! `blockinfile`: keeps a block of lines between two markers in a file.

use serde_json::Value;

use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::playbook::patterns::{Flags, Pattern};
use crate::transport::BoxFuture;
use crate::writing::editing::{CREATE, SHARED, TextFile, bare, ended, lines};
use crate::{Call, Failure, Module, Outcome};

/// The table row of `blockinfile`.
pub const ROW: Row = Row {
    arguments: &joined::<23>(
        &[
            Argument::new("block", Shape::Text, "the lines; without any, the block is removed")
                .aliases(&["content"])
                .default(""),
            Argument::new("state", Shape::Text, "whether the block must be there")
                .choices(&["absent", "present"])
                .default("present"),
            Argument::new("marker", Shape::Text, "the lines around the block, with `{mark}` for the two words below")
                .default("# {mark} ANSIBLE MANAGED BLOCK"),
            Argument::new("marker_begin", Shape::Text, "the word in the first marker").default("BEGIN"),
            Argument::new("marker_end", Shape::Text, "the word in the last marker").default("END"),
            Argument::new(
                "insertafter",
                Shape::Text,
                "a new block goes after the last line with this pattern, or `EOF`",
            ),
            Argument::new(
                "insertbefore",
                Shape::Text,
                "a new block goes before the last line with this pattern, or `BOF`",
            ),
            Argument::new("append_newline", Shape::Bool, "keep an empty line after the block").default("no"),
            Argument::new("prepend_newline", Shape::Bool, "keep an empty line before the block").default("no"),
            CREATE,
        ],
        &SHARED,
    ),
    one_of: &[(&["insertbefore", "insertafter"], false)],
    returns: &[("msg", "what was done"), ("backup_file", "the path of the backup")],
    begins_anew: Retry::Unless("backup", &["true"]),
    module: Some(&BlockInFile),
    ..Row::new("blockinfile", "keeps a block of lines between markers in a text file")
};

struct BlockInFile;

impl Module for BlockInFile {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let file = TextFile::read(&call).await?;
            if !file.exists() && !call.flag("create") {
                return Err(file.missing("Path"));
            }
            let is_wanted = call.text("state") != Some("absent");
            if !file.exists() && !is_wanted {
                let mut outcome = Outcome::default();
                let path = call.text("path").unwrap_or_default();
                outcome.result.insert("msg".to_owned(), Value::from(format!("File {path} not present")));
                return Ok(outcome);
            }
            let block = Block::of(&call, is_wanted);
            let text = block.put(&call, &file.text)?;
            let msg = match (file.exists(), block.lines.is_empty()) {
                (false, _) => "File created",
                (true, true) => "Block removed",
                (true, false) => "Block inserted",
            };
            file.write(&call, text, msg, "backup_file").await
        })
    }
}

struct Block {
    markers: [String; 2],
    /// The block with its markers; nothing if it must not be there.
    lines: Vec<String>,
    /// Whether it must be there, although it may be empty.
    is_wanted: bool,
}

impl Block {
    fn of(call: &Call<'_>, is_wanted: bool) -> Self {
        let text = |name: &str| call.text(name).unwrap_or_default();
        let marker = |word: &str| format!("{}\n", text("marker").replace("{mark}", text(word)));
        let markers = [marker("marker_begin"), marker("marker_end")];
        let mut inside = Vec::new();
        if is_wanted && !text("block").is_empty() {
            inside.push(markers[0].clone());
            inside.extend(lines(&ended(text("block"))));
            inside.push(markers[1].clone());
        }
        Self { markers, lines: inside, is_wanted }
    }

    /// Returns the text with the block in it, in place of an older one.
    fn put(&self, call: &Call<'_>, text: &str) -> Result<String, Failure> {
        let mut all = lines(text);
        let [first, last] = self.markers.each_ref().map(|marker| all.iter().rposition(|line| line == marker));
        let mut at = match (first, last) {
            (Some(first), Some(last)) => {
                let start = first.min(last);
                all.drain(start..=first.max(last));
                start
            }
            _ => place(call, text, &all)?,
        };
        if let Some(before) = at.checked_sub(1).and_then(|before| all.get_mut(before)) {
            *before = ended(before);
        }
        let is_full = |line: Option<&String>| line.is_some_and(|line| line != "\n");
        if call.flag("prepend_newline") && self.is_wanted && at > 0 && is_full(all.get(at - 1)) {
            all.insert(at, "\n".to_owned());
            at += 1;
        }
        all.splice(at..at, self.lines.iter().cloned());
        let behind = at + self.lines.len();
        if call.flag("append_newline") && self.is_wanted && is_full(all.get(behind)) {
            all.insert(behind, "\n".to_owned());
        }
        Ok(all.concat())
    }
}

/// Returns the number of the line at which a new block begins.
fn place(call: &Call<'_>, text: &str, all: &[String]) -> Result<usize, Failure> {
    let (pattern, behind) = match (call.text("insertbefore"), call.text("insertafter")) {
        (Some("BOF"), _) => return Ok(0),
        (Some(pattern), _) => (pattern, false),
        (None, None | Some("EOF")) => return Ok(all.len()),
        (None, Some(pattern)) => (pattern, true),
    };
    let compiled = Pattern::new(pattern, Flags::default())?;
    // With this flag, a pattern is meant for the whole text.
    let flags = pattern.strip_prefix("(?").and_then(|rest| rest.split_once(')')).map_or("", |(flags, _)| flags);
    let found = if !flags.is_empty() && flags.chars().all(char::is_alphabetic) && flags.contains('m') {
        let whole = compiled.captures(text)?.and_then(|found| found.get(0));
        let end = whole.map(|found| if behind { found.end() } else { found.start() });
        end.map(|end| text.get(..end).unwrap_or_default().matches('\n').count())
    } else {
        let mut found = None;
        for (number, line) in all.iter().enumerate() {
            if compiled.is_match(bare(line))? || compiled.is_match(line)? {
                found = Some(number);
            }
        }
        found
    };
    Ok(found.map_or(all.len(), |number| number + usize::from(behind)))
}
