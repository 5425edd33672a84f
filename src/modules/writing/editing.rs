//! Edits a text file of a host, for `lineinfile`, `blockinfile`, `replace` and `ini_file`.
//!
//! Differs from Ansible: only UTF-8, and the line ends of a file stay as they are.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Shape, joined};
use crate::events::{Diff, Fault};
use crate::files::copy::{BACKUP, VALIDATE};
use crate::playbook::patterns::PatternError;
use crate::remote::{Attributes, RemotePath, Stat};
use crate::writing::attributes::{FILE, Sort, Wanted, needed_path};
use crate::writing::deliver::{Content, Delivery, exchange, failed};
use crate::{Call, Failure, Outcome};

/// The maximum size of a file: files that people edit by lines are far smaller, and the whole file is held in memory.
const LARGEST: usize = 32 << 20;

/// The arguments that all editing modules share.
pub(crate) const SHARED: [Argument; 13] = joined::<13>(
    &[
        Argument::new("path", Shape::Path, "the file on the host").aliases(&["dest", "destfile", "name"]).required(),
        Argument::new("encoding", Shape::Text, "only UTF-8 is supported").default("utf-8"),
        BACKUP,
        VALIDATE,
    ],
    &FILE,
);

/// Whether a missing file is created.
pub(crate) const CREATE: Argument =
    Argument::new("create", Shape::Bool, "create the file, and its folder, if it is missing").default("no");

/// A text file as it is now.
pub(crate) struct TextFile {
    /// Where it really is: links are followed.
    path: RemotePath,
    there: Option<Stat>,
    /// Its text; empty if it is missing.
    pub(crate) text: String,
}

impl TextFile {
    /// Reads the file that the task names.
    pub(crate) async fn read(call: &Call<'_>) -> Result<Self, Failure> {
        let encoding = call.text("encoding").unwrap_or_default().to_ascii_lowercase();
        if !matches!(encoding.as_str(), "" | "utf-8" | "utf8" | "utf_8" | "ascii" | "us-ascii") {
            return Err(Failure::new(Fault::Failed, format!("encoding `{encoding}` is not supported; only UTF-8 is")));
        }
        Self::at(call, needed_path(call, "path")?).await
    }

    /// Reads the file at that path.
    pub(crate) async fn at(call: &Call<'_>, mut path: RemotePath) -> Result<Self, Failure> {
        let there = call.probe.stat(&path, true).await?;
        let text = match &there {
            None => String::new(),
            Some(stat) if stat.kind == "directory" => {
                return Err(with_code(failed(call, &path, "is a directory"), 256));
            }
            Some(_) => {
                path = call.probe.canonical(&path).await?;
                let bytes = call.probe.read(&path, LARGEST).await?;
                String::from_utf8(bytes).map_err(|_| failed(call, &path, "is not UTF-8 text"))?
            }
        };
        Ok(Self { path, there, text })
    }

    /// Whether the file exists.
    pub(crate) fn exists(&self) -> bool {
        self.there.is_some()
    }

    /// Returns the failure of a task whose file is missing.
    pub(crate) fn missing(&self, call: &Call<'_>) -> Failure {
        with_code(failed(call, &self.path, "does not exist"), 257)
    }

    /// Gives the file a new text and the attributes that the task asks for. `msg` says what is new in the text, and `backup` names the result with the
    /// path of the backup.
    pub(crate) async fn write(
        self,
        call: &Call<'_>,
        text: String,
        msg: &str,
        backup: &str,
    ) -> Result<Outcome, Failure> {
        let edited = text != self.text || !self.exists();
        let wanted = Wanted::of(call)?;
        let attributes = wanted.for_file(self.there.as_ref(), Sort::File, None);
        // Of a file that a check run would make, nothing more is known.
        let others = (self.exists() || call.change.is_some()) && self.differs(call, &attributes).await?;
        if let Some(change) = call.change.as_ref().filter(|_| !self.exists()) {
            change.mkdir(&self.path.parent(), &Attributes::default(), true).await?;
        }
        let mut diff: Vec<Diff> = Vec::new();
        let order = Delivery {
            dest: self.path.clone(),
            content: Content::Bytes(text.into_bytes()),
            wanted: &wanted,
            shown_source: None,
            replace: true,
        };
        let mut delivered = exchange(call, order, self.there, &mut diff).await?;
        let mut told: Vec<&str> = if edited { vec![msg] } else { Vec::new() };
        told.extend(others.then_some("ownership, perms or SE linux context changed"));
        let mut result = Map::new();
        result.insert("msg".to_owned(), Value::from(told.join(" and ")));
        result.extend(delivered.result.shift_remove("backup_file").map(|path| (backup.to_owned(), path)));
        Ok(Outcome { changed: delivered.changed, result, diff, ..Outcome::default() })
    }

    /// Whether the file has other attributes than the task asks for.
    async fn differs(&self, call: &Call<'_>, wanted: &Attributes) -> Result<bool, Failure> {
        if *wanted == Attributes::default() {
            return Ok(false);
        }
        match &self.there {
            Some(_) => Ok(call.probe.differs(&self.path, wanted, false).await?),
            // A new file has the usual mode, and belongs to who makes it.
            None => {
                Ok(wanted.mode.is_some_and(|mode| mode != 0o644) || wanted.owner.is_some() || wanted.group.is_some())
            }
        }
    }
}

/// Adds Ansible's exit code for a file that can't be edited.
fn with_code(mut failure: Failure, code: i32) -> Failure {
    failure.result.insert("rc".to_owned(), Value::from(code));
    failure
}

impl From<PatternError> for Failure {
    fn from(error: PatternError) -> Self {
        Self::new(Fault::Failed, error.to_string())
    }
}

/// Splits a text into lines, each with its end.
pub(crate) fn lines(text: &str) -> Vec<String> {
    text.split_inclusive('\n').map(str::to_owned).collect()
}

/// Returns a line without its end.
pub(crate) fn bare(line: &str) -> &str {
    line.trim_end_matches(['\r', '\n'])
}

/// Returns a line with an end.
pub(crate) fn ended(line: &str) -> String {
    if line.ends_with('\n') { line.to_owned() } else { format!("{line}\n") }
}

/// Returns the text of a file that is to be edited. Bytes that are not UTF-8 would be lost when it is written again.
pub(crate) fn text_of(call: &Call<'_>, file: &str, bytes: Vec<u8>) -> Result<String, Failure> {
    let wrong = |_| Failure::on(Fault::Failed, call.host, format!("{file}: is not UTF-8 text"));
    String::from_utf8(bytes).map_err(wrong)
}
