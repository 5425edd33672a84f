//! An archive: its type, what it contains, and the command that unpacks it.

use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;

use serde_json::Value;

use crate::events::Fault;
use crate::inventory::matches;
use crate::remote::{RemotePath, RunOptions};
use crate::writing::deliver::failed;
use crate::{Call, Failure};

use super::zip::{self, Entry};

/// Prints the first 8 bytes, and for a ZIP archive the last `$2` bytes.
const LOOK: &str = r#"
[ -f "$1" ] || { echo "not a regular file" >&2; exit 1; }
head -c 8 -- "$1" || exit 1
[ -z "$2" ] || tail -c "$2" -- "$1"
"#;
/// The maximum size of a ZIP archive's directory in bytes: some 100,000 names.
const CAP: usize = 16 * 1024 * 1024;

/// The type of an archive. GNU tar finds out itself how else an archive is compressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Zip,
    Gzip,
    Tar,
}

/// An archive, with its entries if it is a ZIP archive whose directory could be read.
pub(super) struct Archive {
    pub(super) kind: Kind,
    pub(super) entries: Option<Vec<Entry>>,
}

impl Kind {
    fn of(first: &[u8]) -> Self {
        let kinds: [(&[u8], Self); 3] =
            [(b"PK\x03\x04", Self::Zip), (b"PK\x05\x06", Self::Zip), (b"\x1f\x8b", Self::Gzip)];
        kinds.into_iter().find(|(magic, _)| first.starts_with(magic)).map_or(Self::Tar, |(_, kind)| kind)
    }

    /// Ansible's name of the type.
    pub(super) fn handler(self) -> &'static str {
        match self {
            Self::Zip => "ZipArchive",
            Self::Gzip => "TgzArchive",
            Self::Tar => "TarArchive",
        }
    }
}

impl Archive {
    /// Looks at an archive on the host.
    pub(super) async fn remote(call: &Call<'_>, path: &RemotePath) -> Result<Self, Failure> {
        let kind = Kind::of(&look(call, path, "").await?);
        if kind != Kind::Zip {
            return Ok(Self { kind, entries: None });
        }
        let mut tail = look(call, path, &zip::TAIL.to_string()).await?.split_off(8);
        let size = zip::directory_from_end(&tail).filter(|size| *size <= CAP);
        if let Some(size) = size.filter(|size| *size > tail.len()) {
            tail = look(call, path, &size.to_string()).await?.split_off(8);
        }
        let entries = size.and_then(|size| zip::entries(tail.get(tail.len().checked_sub(size)?..)?));
        Ok(Self { kind, entries })
    }

    /// Looks at an archive on this machine.
    pub(super) async fn local(path: &Path) -> Result<Self, Failure> {
        let owned = path.to_path_buf();
        let looked = tokio::task::spawn_blocking(move || -> std::io::Result<Self> {
            let mut file = std::fs::File::open(owned)?;
            let mut first = Vec::new();
            file.by_ref().take(8).read_to_end(&mut first)?;
            let kind = Kind::of(&first);
            if kind != Kind::Zip {
                return Ok(Self { kind, entries: None });
            }
            let size = file.metadata()?.len();
            let mut last = |bytes: u64| {
                let mut tail = Vec::new();
                file.seek(SeekFrom::Start(size.saturating_sub(bytes)))?;
                file.read_to_end(&mut tail).map(|_| tail)
            };
            let Some(from_end) = zip::directory_from_end(&last(zip::TAIL)?) else {
                return Ok(Self { kind, entries: None });
            };
            Ok(Self { kind, entries: zip::entries(&last(from_end as u64)?) })
        });
        let looked = looked.await.map_err(|error| Failure::new(Fault::Bug, error.to_string()))?;
        looked.map_err(|error| Failure::new(Fault::Failed, format!("{}: {error}", path.display())))
    }

    /// Returns the names in a ZIP archive that the task wants.
    pub(super) fn names(&self, call: &Call<'_>) -> Vec<String> {
        let names = self.entries.iter().flatten().map(|entry| entry.name.clone());
        names.filter(|name| is_wanted(call, name)).collect()
    }

    /// Returns the command that unpacks the archive.
    pub(super) fn unpack(&self, call: &Call<'_>, path: &RemotePath, dest: &RemotePath) -> Vec<String> {
        if self.kind != Kind::Zip {
            return self.tar(call, "--extract", path, dest);
        }
        let mut argv = vec!["unzip".to_owned(), "-o".to_owned()];
        argv.extend(texts(call, "extra_opts"));
        argv.push(path.to_string());
        argv.extend(texts(call, "include"));
        let excluded = texts(call, "exclude");
        if !excluded.is_empty() {
            argv.push("-x".to_owned());
            argv.extend(excluded);
        }
        argv.extend(["-d".to_owned(), dest.to_string()]);
        argv
    }

    /// Returns a command of tar with what the task says about names and owners.
    pub(super) fn tar(&self, call: &Call<'_>, act: &str, path: &RemotePath, dest: &RemotePath) -> Vec<String> {
        let mut argv: Vec<String> = ["tar", act, "-C", dest.as_str()].map(ToOwned::to_owned).into();
        argv.extend((self.kind == Kind::Gzip).then(|| "-z".to_owned()));
        let extra = texts(call, "extra_opts");
        if !extra.is_empty() {
            argv.push("--show-transformed-names".to_owned());
            argv.extend(extra);
        }
        if act != "--list" {
            argv.extend(["owner", "group"].iter().filter_map(|name| Some(format!("--{name}={}", call.text(name)?))));
            argv.extend(call.flag("keep_newer").then(|| "--keep-newer-files".to_owned()));
        }
        argv.extend(texts(call, "exclude").iter().map(|name| format!("--exclude={}", name.trim_end_matches('/'))));
        argv.extend(["-f".to_owned(), path.to_string()]);
        argv.extend(texts(call, "include"));
        argv
    }
}

/// Returns the first 8 bytes of a file on the host, followed by the last ones, whose number is `tail`.
async fn look(call: &Call<'_>, path: &RemotePath, tail: &str) -> Result<Vec<u8>, Failure> {
    let options = RunOptions { cap: Some(CAP + 8), ..RunOptions::default() };
    let ran = call.probe.script_with(&format!("look into {path}"), LOOK, &[path.as_str(), tail], options).await?;
    if ran.success() { Ok(ran.stdout) } else { Err(failed(call, path, &ran.words())) }
}

/// Returns an argument that is a list of texts.
fn texts(call: &Call<'_>, name: &str) -> Vec<String> {
    let items = call.args.get(name).and_then(Value::as_array).into_iter().flatten();
    let text = |item: &Value| item.as_str().map_or_else(|| item.to_string(), ToOwned::to_owned);
    items.map(text).filter(|text| !text.is_empty()).collect()
}

/// Whether `include` and `exclude` let the name through.
pub(super) fn is_wanted(call: &Call<'_>, name: &str) -> bool {
    let include = texts(call, "include");
    let exclude = texts(call, "exclude");
    let is = |pattern: &String| matches(pattern, name);
    if include.is_empty() { !exclude.iter().any(is) } else { include.iter().any(is) }
}
