//! Edits a text file of a host, for `lineinfile`, `blockinfile`, `replace` and `ini_file`.
//!
//! Differs from Ansible: the line ends of a file stay as they are.

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, Shape, joined};
use crate::events::{Diff, Fault};
use crate::files::copy::{BACKUP, VALIDATE};
use crate::playbook::patterns::PatternError;
use crate::remote::{Attributes, RemoteError, RemotePath, Stat};
use crate::writing::attributes::{FILE, Sort, Wanted, needed_path};
use crate::writing::deliver::{Content, Delivery, exchange, failed};
use crate::writing::encoding::{decoded, encoded};
use crate::writing::results::{registered, worded};
use crate::{Call, Failure, Outcome};

/// The maximum size of a file: files that people edit by lines are far smaller, and the whole file is held in memory.
const LARGEST: usize = 32 << 20;

const UTF_8: &str = "utf-8";

/// The arguments that all editing modules share.
pub(crate) const SHARED: [Argument; 13] = joined::<13>(
    &[
        Argument::new("path", Shape::Path, "the file on the host").aliases(&["dest", "destfile", "name"]).required(),
        Argument::new("encoding", Shape::Text, "the encoding of the file; the host needs iconv for others than UTF-8")
            .default(UTF_8),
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
        Self::at(call, needed_path(call, "path")?).await
    }

    /// Reads the file at that path.
    pub(crate) async fn at(call: &Call<'_>, mut path: RemotePath) -> Result<Self, Failure> {
        let there = call.probe.stat(&path, true).await?;
        let text = match &there {
            None => String::new(),
            Some(stat) if stat.kind == "directory" => {
                return Err(worded(format!("Path {path} is a directory !"), json!({ "rc": 256 })));
            }
            Some(_) => {
                path = call.probe.canonical(&path).await?;
                let bytes = call.probe.read(&path, LARGEST).await?;
                decoded(call, bytes, encoding(call)).await.map_err(|failure| about(call, &path, failure))?
            }
        };
        Ok(Self { path, there, text })
    }

    /// Whether the file exists.
    pub(crate) fn exists(&self) -> bool {
        self.there.is_some()
    }

    /// Returns the failure of a task whose file is missing. `noun` is the module's word for the file.
    pub(crate) fn missing(&self, noun: &str) -> Failure {
        worded(format!("{noun} {} does not exist !", self.path), json!({ "rc": 257 }))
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
            let folder = self.path.parent();
            change.mkdir(&folder, &Attributes::default(), true).await.map_err(|error| match error {
                RemoteError::Failed { detail, .. } => {
                    Failure::new(Fault::Failed, format!("Error creating {folder} ({detail})"))
                }
                error => error.into(),
            })?;
        }
        // A text that stays the same keeps its bytes, whatever the conversion would make of it.
        let content = match &self.there {
            Some(stat) if !edited && encoding(call) != UTF_8 => {
                Content::Remote(self.path.clone(), Box::new(stat.clone()))
            }
            _ => Content::Bytes(
                encoded(call, text, encoding(call)).await.map_err(|failure| about(call, &self.path, failure))?,
            ),
        };
        let mut diff: Vec<Diff> = Vec::new();
        let order = Delivery { dest: self.path.clone(), content, wanted: &wanted, shown_source: None, replace: true };
        let mut delivered = exchange(call, order, self.there, &mut diff).await?;
        let mut told: Vec<&str> = if edited { vec![msg] } else { Vec::new() };
        told.extend(
            (others || (delivered.changed && !edited)).then_some("ownership, perms or SE linux context changed"),
        );
        let mut result = Map::new();
        result.insert("msg".to_owned(), Value::from(told.join(" and ")));
        result.extend(delivered.result.shift_remove("backup_file").map(|path| (backup.to_owned(), path)));
        if call.diff {
            result.insert("diff".to_owned(), diff.iter().map(registered).collect());
        }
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

fn encoding<'c>(call: &'c Call<'_>) -> &'c str {
    call.text("encoding").filter(|name| !name.is_empty()).unwrap_or(UTF_8)
}

/// Names the file in the failure of a conversion.
fn about(call: &Call<'_>, path: &RemotePath, failure: Failure) -> Failure {
    if failure.fault == Fault::Failed { failed(call, path, &failure.cause.what) } else { failure }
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
