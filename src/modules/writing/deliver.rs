//! Writes one file on a host, with attributes, backup, validation and diff; shared by all modules that do so.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

pub(crate) use base16ct::lower::encode_string as hex;
use md5::Md5;
use serde_json::{Map, Value, json};
use sha1::{Digest, Sha1};
use zeroize::Zeroizing;

use crate::commands::words;
use crate::events::{Diff, Fault};
use crate::inventory::truth;
use crate::remote::{Attributes, Change, Ran, RemoteError, RemotePath, RunOptions, Stat};

use crate::writing::attributes::{Sort, Wanted, describe, settle};
use crate::writing::results::{registered, worded};
use crate::writing::{labels, replacing};
use crate::{Call, Failure};

/// Ansible's limit for the contents of a diff (`MAX_FILE_SIZE_FOR_DIFF`, config/base.yml of ansible-core 2.21, bytes).
const DIFF_CAP: u64 = 104_448;

/// Copies a file of the host to another path there, with the attributes of the file that it replaces, else 0666 minus
/// the umask. Otherwise it works like an upload: exclusive temporary name, fsync, rename, fsync of the folder.
const COPY: &str = r#"
set -u
src=$1 dest=$2 dir=${2%/*}/; tmp=$dir$3
[ -f "$src" ] || { echo "not a regular file: $src" >&2; exit 1; }
[ -L "$dest" ] || [ ! -d "$dest" ] || { echo "is a folder" >&2; exit 1; }
trap 'rm -f -- "$tmp"' EXIT
trap 'exit 1' HUP INT TERM
trap '' PIPE
old=$(umask); umask 077; set -C; exec 3>"$tmp"; set +C
fd=/proc/self/fd/3
cat -- "$src" >&3 || exit 1
if [ -f "$dest" ] && [ ! -L "$dest" ]; then
    chown --reference="$dest" -- "$fd" && chmod --reference="$dest" -- "$fd" || exit 1
else
    chmod -- "$(printf %04o $((0666 & ~0$old)))" "$fd" || exit 1
fi
sync "$fd" && mv -fT -- "$tmp" "$dest" && sync -- "$dir" || exit 1
"#;
/// Keeps a copy with owner, mode and times; the name contains our process ID and the second, so it exists only if
/// someone else created it.
const KEEP: &str = r#"
[ ! -e "$2" ] || { echo "exists: $2" >&2; exit 1; }
cp -p -- "$1" "$2" && sync -- "$2" "${2%/*}/"
"#;

/// Writes the contents of `$1` into the file `$2` itself.
const OVERWRITE: &str = r#"cat -- "$1" > "$2" && sync -- "$2""#;
/// Prints the variable with which a host or a task allows that for all files.
const UNSAFE_WRITES: &str = r#"printf %s "${ANSIBLE_UNSAFE_WRITES-}""#;
/// The errors after which a file may still be writable in place. A full disk is not one of them: it would leave half a file.
const CANNOT_REPLACE: [&str; 4] =
    ["Device or resource busy", "Operation not permitted", "Permission denied", "Read-only file system"];

/// The contents that a file is to have.
pub(crate) enum Content {
    /// These bytes.
    Bytes(Vec<u8>),
    /// Decrypted bytes, which no diff shows, with the permission bits of their file.
    Decrypted {
        /// The bytes.
        bytes: Zeroizing<Vec<u8>>,
        /// The permission bits, if the bytes are a file's.
        mode: Option<u32>,
    },
    /// The contents of a local file, with its size, checksums in hex and permission bits.
    Local(LocalFile),
    /// The contents of another file on the host.
    Remote(RemotePath, Box<Stat>),
}

/// A local file, as found when it was read.
pub(crate) struct LocalFile {
    path: PathBuf,
    size: u64,
    sha1: String,
    sha256: String,
    mode: u32,
}

/// A file to deliver.
pub(crate) struct Delivery<'a> {
    pub(crate) dest: RemotePath,
    pub(crate) content: Content,
    pub(crate) wanted: &'a Wanted,
    /// Whether to replace a file that exists already.
    pub(crate) replace: bool,
    /// The `src` in the result.
    pub(crate) shown_source: Option<String>,
}

impl Delivery<'_> {
    /// Whether this is the one file of a task like `copy`, whose result has the file's MD5 and its differences.
    fn is_single(&self, call: &Call<'_>) -> bool {
        self.shown_source.is_some() || call.args.contains_key("content")
    }
}

/// The result of a delivery.
pub(crate) struct Delivered {
    pub(crate) changed: bool,
    pub(crate) result: Map<String, Value>,
}

impl LocalFile {
    /// Reads a local file's size, checksums and mode.
    pub(crate) async fn look(path: &Path) -> Result<Self, Failure> {
        use std::os::unix::fs::PermissionsExt as _;
        let wrong = |error: std::io::Error| Failure::new(Fault::Failed, format!("{}: {error}", path.display()));
        let owned = path.to_path_buf();
        let shown = path.display().to_string();
        let looked = tokio::task::spawn_blocking(move || -> std::io::Result<Self> {
            let mut file = std::fs::File::open(&owned)?;
            let about = file.metadata()?;
            if !about.is_file() {
                return Err(std::io::Error::other("not a regular file"));
            }
            let mut sha1 = Sha1::new();
            let mut sha256 = sha2::Sha256::new();
            let mut size = 0;
            let mut chunk = vec![0; 64 * 1024];
            loop {
                let read = std::io::Read::read(&mut file, &mut chunk)?;
                let Some(bytes) = chunk.get(..read).filter(|bytes| !bytes.is_empty()) else { break };
                sha1.update(bytes);
                sha256.update(bytes);
                size += bytes.len() as u64;
            }
            let mode = about.permissions().mode() & 0o7777;
            Ok(Self { path: owned, size, sha1: hex(&sha1.finalize()), sha256: hex(&sha256.finalize()), mode })
        });
        match looked.await {
            Ok(looked) => looked.map_err(wrong),
            Err(error) => Err(Failure::new(Fault::Bug, format!("{shown}: {error}"))),
        }
    }
}

impl Content {
    /// The SHA-1 in hex, which is Ansible's `checksum`.
    pub(crate) async fn sha1(&self, call: &Call<'_>) -> Result<String, Failure> {
        Ok(match self {
            Self::Bytes(bytes) => hex(&Sha1::digest(bytes)),
            Self::Decrypted { bytes, .. } => hex(&Sha1::digest(bytes.as_slice())),
            Self::Local(file) => file.sha1.clone(),
            Self::Remote(path, _) => call.probe.sha1(path).await?,
        })
    }

    /// The MD5 in hex, which Ansible returns; nothing if the host's rules forbid that algorithm. quorate trusts nothing because of it.
    async fn md5(&self, call: &Call<'_>) -> Result<Option<String>, Failure> {
        Ok(match self {
            Self::Bytes(bytes) => Some(hex(&Md5::digest(bytes))),
            Self::Decrypted { bytes, .. } => Some(hex(&Md5::digest(bytes.as_slice()))),
            Self::Local(file) => local_md5(&file.path).await,
            Self::Remote(path, _) => {
                let ran = call.probe.script("md5sum", r#"exec md5sum < "$1""#, &[path.as_str()], None).await?;
                String::from_utf8_lossy(&ran.stdout).split_whitespace().next().map(ToOwned::to_owned)
            }
        })
    }

    fn size(&self) -> u64 {
        match self {
            Self::Bytes(bytes) => bytes.len() as u64,
            Self::Decrypted { bytes, .. } => bytes.len() as u64,
            Self::Local(file) => file.size,
            Self::Remote(_, stat) => stat.size,
        }
    }

    /// The source's permission bits, for `preserve`.
    fn mode(&self) -> Option<u32> {
        match self {
            Self::Bytes(_) => None,
            Self::Decrypted { mode, .. } => *mode,
            Self::Local(file) => Some(file.mode),
            Self::Remote(_, stat) => Some(stat.mode),
        }
    }

    /// Returns the bytes for a diff; nothing if there are too many, or if they were encrypted.
    async fn bytes(&self, call: &Call<'_>) -> Result<Option<Vec<u8>>, Failure> {
        if self.size() > DIFF_CAP {
            return Ok(None);
        }
        Ok(match self {
            Self::Bytes(bytes) => Some(bytes.clone()),
            Self::Decrypted { .. } => None,
            Self::Local(file) => tokio::fs::read(&file.path).await.ok(),
            Self::Remote(path, _) => Some(call.probe.read(path, cap()).await?),
        })
    }

    /// Writes the contents to `dest`, and returns what is there then, if that is known.
    pub(crate) async fn put(
        &self,
        change: &Change,
        dest: &RemotePath,
        attributes: &Attributes,
    ) -> Result<Option<Stat>, Failure> {
        match self {
            Self::Bytes(bytes) => return Ok(change.written(dest, bytes, attributes).await?),
            Self::Decrypted { bytes, .. } => return Ok(change.written(dest, bytes, attributes).await?),
            Self::Local(file) => {
                let source = tokio::fs::File::open(&file.path).await;
                let source =
                    source.map_err(|error| Failure::new(Fault::Failed, format!("{}: {error}", file.path.display())))?;
                change.upload(dest, source, file.size, &file.sha256, attributes).await?;
            }
            Self::Remote(source, _) => {
                let name = format!(".quorate-{}", ulid::Ulid::generate());
                let act = format!("copy {source} to {dest}");
                let ran = change.script(&act, COPY, &[source.as_str(), dest.as_str(), &name], None).await?;
                if !ran.success() {
                    return Err(Failure::on(Fault::Failed, change.name(), format!("{act}: {}", ran.words())));
                }
                if *attributes != Attributes::default() {
                    change.set_attributes(dest, attributes, false).await?;
                }
            }
        }
        Ok(None)
    }
}

/// Returns the MD5 of a local file in hex; nothing if it cannot be read.
pub(crate) async fn local_md5(path: &Path) -> Option<String> {
    let mut file = std::fs::File::open(path).ok()?;
    let summed = tokio::task::spawn_blocking(move || {
        let mut sum = Md5::new();
        let mut chunk = vec![0; 64 * 1024];
        loop {
            let read = std::io::Read::read(&mut file, &mut chunk).ok()?;
            let Some(bytes) = chunk.get(..read).filter(|bytes| !bytes.is_empty()) else { break };
            sum.update(bytes);
        }
        Some(hex(&sum.finalize()))
    });
    summed.await.ok().flatten()
}

/// Returns what is at a path itself, and the kind of what it leads to, if it is a link.
pub(crate) async fn look(call: &Call<'_>, path: &RemotePath) -> Result<(Option<Stat>, Option<&'static str>), Failure> {
    let own = call.probe.stat(path, false).await?;
    let kind = match own.as_ref().map(|stat| stat.kind) {
        Some("link") => call.probe.stat(path, true).await?.map(|stat| stat.kind),
        kind => kind,
    };
    Ok((own, kind))
}

/// Delivers one file; adds the changes to `diff` if the call wants a diff.
pub(crate) async fn deliver(call: &Call<'_>, order: Delivery<'_>, diff: &mut Vec<Diff>) -> Result<Delivered, Failure> {
    let there = call.probe.stat(&order.dest, false).await?;
    deliver_over(call, order, there, diff).await
}

/// Delivers one file to a path at which this was found just now.
pub(crate) async fn deliver_over(
    call: &Call<'_>,
    mut order: Delivery<'_>,
    mut there: Option<Stat>,
    diff: &mut Vec<Diff>,
) -> Result<Delivered, Failure> {
    if there.as_ref().is_some_and(|stat| stat.kind == "link") && call.flag("follow") {
        order.dest = call.probe.canonical(&order.dest).await?;
        there = call.probe.stat(&order.dest, false).await?;
    }
    let mut result = Map::new();
    result.insert("dest".to_owned(), Value::from(order.dest.as_str()));
    if let Some(source) = &order.shown_source {
        result.insert("src".to_owned(), Value::from(source.as_str()));
    }
    if let Some(stat) = &there {
        if stat.kind == "directory" {
            return Err(failed(call, &order.dest, "is a folder; expected a file"));
        }
        if !order.replace {
            describe(stat, &mut result);
            return Ok(Delivered { changed: false, result });
        }
    }
    let earlier = diff.len();
    let Delivered { changed, result: more } = exchanged(call, &order, there, diff).await?;
    result.extend(more);
    if changed && call.change.is_some() && order.is_single(call) {
        result.insert("md5sum".to_owned(), Value::from(order.content.md5(call).await?));
    }
    if call.diff && order.is_single(call) {
        result.insert("diff".to_owned(), diff.iter().skip(earlier).map(registered).collect());
    }
    Ok(Delivered { changed, result })
}

/// Delivers a file to a path at which this file is, or none.
pub(crate) async fn exchange(
    call: &Call<'_>,
    order: Delivery<'_>,
    there: Option<Stat>,
    diff: &mut Vec<Diff>,
) -> Result<Delivered, Failure> {
    exchanged(call, &order, there, diff).await
}

async fn exchanged(
    call: &Call<'_>,
    order: &Delivery<'_>,
    there: Option<Stat>,
    diff: &mut Vec<Diff>,
) -> Result<Delivered, Failure> {
    let mut result = Map::new();
    let sum = order.content.sha1(call).await?;
    result.insert("checksum".to_owned(), Value::from(sum.as_str()));
    let file = there.as_ref().filter(|stat| stat.kind == "file");
    let wanted = order.wanted.with_umask(call).await?;
    let attributes = wanted.for_file(file, Sort::File, order.content.mode());
    let same = match file {
        Some(stat) => stat.size == order.content.size() && call.probe.sha1(&order.dest).await? == sum,
        None => false,
    };
    let mut placed = None;
    let changed = match file.filter(|_| same) {
        Some(stat) => {
            let settled = settle(call, &order.dest, stat, &attributes, diff).await?;
            wanted.labels.settle(call, &[order.dest.to_string()], diff).await? || settled
        }
        None => {
            placed = place(call, order, file, &attributes, &mut result, diff).await?;
            true
        }
    };
    let after = match &call.change {
        Some(_) if placed.is_some() => placed,
        Some(_) if changed => call.probe.stat(&order.dest, false).await?,
        _ => there.filter(|_| same),
    };
    match after {
        Some(stat) => {
            describe(&stat, &mut result);
            labels::describe(call, &order.dest, &mut result).await?;
        }
        None => {
            result.insert("state".to_owned(), Value::from("file"));
            result.insert("size".to_owned(), Value::from(order.content.size()));
        }
    }
    Ok(Delivered { changed, result })
}

/// Replaces the file with the new contents; returns what is there then, if that is known.
async fn place(
    call: &Call<'_>,
    order: &Delivery<'_>,
    there: Option<&Stat>,
    attributes: &Attributes,
    result: &mut Map<String, Value>,
    diff: &mut Vec<Diff>,
) -> Result<Option<Stat>, Failure> {
    if call.diff {
        diff.extend(contents(call, order, there).await?);
    }
    let Some(change) = &call.change else { return Ok(None) };
    if let Some(command) = call.text("validate").filter(|command| !command.is_empty()) {
        validate(call, change, command, order, attributes).await?;
    }
    if call.flag("backup") && there.is_some() {
        let kept = backup(call, change, &order.dest).await?;
        result.insert("backup_file".to_owned(), Value::from(kept.as_str()));
    }
    let labels = order.wanted.labels.for_new_contents(call, &order.dest, there.is_some()).await?;
    let put = match there {
        Some(_) => put_over(call, change, order, attributes).await,
        None => order.content.put(change, &order.dest, attributes).await,
    };
    let placed = match put {
        Err(failure) if there.is_some() && may_overwrite(call, &failure).await? => {
            overwrite(call, change, order, attributes).await?;
            None
        }
        Err(failure) if failure.msg.contains("no such folder: ") => {
            let msg = format!("Destination directory {} does not exist", order.dest.parent());
            return Err(worded(msg, json!({ "dest": order.dest.as_str() })));
        }
        Err(failure) if order.is_single(call) && failure.msg.contains("Permission denied") => {
            return Err(failure.registered_as(format!("Destination {} not writable", order.dest.parent())));
        }
        placed => placed?,
    };
    labels.settle(call, &[order.dest.to_string()], &mut Vec::new()).await?;
    Ok(placed)
}

/// Replaces a file that exists; returns what is there then, if that is known.
async fn put_over(
    call: &Call<'_>,
    change: &Change,
    order: &Delivery<'_>,
    attributes: &Attributes,
) -> Result<Option<Stat>, Failure> {
    if !replacing::has_acl(call, &order.dest).await? {
        match order.content.put(change, &order.dest, attributes).await {
            Err(failure) if replacing::is_of_other_owner(&failure) => {}
            put => return put,
        }
    }
    let draft = replacing::draft_beside(&order.dest);
    order.content.put(change, &draft, &Attributes { mode: Some(0o600), ..Attributes::default() }).await?;
    replacing::replace(change, &draft, &order.dest, attributes).await.map(|()| None)
}

/// Whether a file that could not be replaced is to be written in place.
async fn may_overwrite(call: &Call<'_>, failure: &Failure) -> Result<bool, Failure> {
    if failure.fault != Fault::Failed || !CANNOT_REPLACE.iter().any(|why| failure.msg.contains(why)) {
        return Ok(false);
    }
    if call.args.contains_key("unsafe_writes") {
        return Ok(call.flag("unsafe_writes"));
    }
    let ran = call.probe.script("read a variable", UNSAFE_WRITES, &[], None).await?;
    Ok(truth(&String::from_utf8_lossy(&ran.stdout)) == Some(true))
}

/// Writes into the file itself, once the new contents are complete on the host. Readers may see half of them.
async fn overwrite(
    call: &Call<'_>,
    change: &Change,
    order: &Delivery<'_>,
    attributes: &Attributes,
) -> Result<(), Failure> {
    let dest = &order.dest;
    let ran = with_draft(change, order, 0o600, |draft| async move {
        change.script(&format!("overwrite {dest}"), OVERWRITE, &[draft.as_str(), dest.as_str()], None).await
    });
    let ran = ran.await?;
    if !ran.success() {
        return Err(failed(call, dest, &ran.words()));
    }
    if *attributes != Attributes::default() && call.probe.differs(dest, attributes, false).await? {
        change.set_attributes(dest, attributes, false).await?;
    }
    Ok(())
}

/// Puts the new contents into a folder that only we can enter, runs a command with their path, and removes the folder. The file has the extension of its
/// destination, since some programs need that.
async fn with_draft<F: Future<Output = Result<Ran, RemoteError>>>(
    change: &Change,
    order: &Delivery<'_>,
    mode: u32,
    command: impl FnOnce(RemotePath) -> F,
) -> Result<Ran, Failure> {
    let folder = RemotePath::root().join("tmp").join(&format!("quorate-validate-{}", ulid::Ulid::generate()));
    change.mkdir(&folder, &Attributes { mode: Some(0o700), ..Attributes::default() }, false).await?;
    let extension = order.dest.name().rsplit_once('.').filter(|(stem, _)| !stem.is_empty());
    let draft = folder.join(&extension.map_or_else(|| "new".to_owned(), |(_, extension)| format!("new.{extension}")));
    let ran = match order.content.put(change, &draft, &Attributes { mode: Some(mode), ..Attributes::default() }).await {
        Ok(_) => command(draft).await.map_err(Failure::from),
        Err(failure) => Err(failure),
    };
    let cleaned = change.remove(&folder, true).await;
    let ran = ran?;
    if ran.success() {
        cleaned?;
    }
    Ok(ran)
}

/// Returns the contents before and after; nothing if either is binary or too large.
async fn contents(call: &Call<'_>, order: &Delivery<'_>, there: Option<&Stat>) -> Result<Option<Diff>, Failure> {
    let before = match there {
        None => Some(Vec::new()),
        Some(stat) if stat.size > DIFF_CAP => None,
        Some(_) => Some(call.probe.read(&order.dest, cap()).await?),
    };
    let (Some(before), Some(after)) = (before, order.content.bytes(call).await?) else { return Ok(None) };
    Ok(text_diff(&order.dest, before, after))
}

/// Returns the diff of two contents; nothing if either is binary.
pub(crate) fn text_diff(path: &RemotePath, before: Vec<u8>, after: Vec<u8>) -> Option<Diff> {
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).ok().filter(|text| !text.contains('\0'));
    Some(Diff { path: path.to_string(), before: text(before)?, after: text(after)? })
}

/// Runs the operator's command, with `%s` as the path of the new file.
async fn validate(
    call: &Call<'_>,
    change: &Change,
    command: &str,
    order: &Delivery<'_>,
    attributes: &Attributes,
) -> Result<(), Failure> {
    if !command.contains("%s") {
        return Err(Failure::new(Fault::Failed, format!("validate must contain %s: {command}")));
    }
    let Some(words) = words::split(command) else {
        return Err(Failure::new(Fault::Failed, format!("Invalid command syntax: unclosed quote in `{command}`")));
    };
    let ran = with_draft(change, order, attributes.mode.unwrap_or(0o600), |draft| async move {
        let words: Vec<String> = words.iter().map(|word| with_path(word, &draft)).collect();
        change.run(&words, RunOptions { alone: true, ..RunOptions::default() }).await
    });
    let ran = ran.await?;
    if ran.success() {
        return Ok(());
    }
    let mut result = Map::new();
    result.insert("exit_status".to_owned(), Value::from(ran.rc));
    let text = |bytes: &[u8]| Value::from(String::from_utf8_lossy(bytes).into_owned());
    result.insert("stdout".to_owned(), text(&ran.stdout));
    result.insert("stderr".to_owned(), text(&ran.stderr));
    let what = format!("failed to validate: {}\nnothing was changed", ran.words());
    let msg = match order.is_single(call) {
        true => "failed to validate".to_owned(),
        false => format!("failed to validate: rc:{} error:{}", ran.rc, String::from_utf8_lossy(&ran.stderr)),
    };
    Err(Failure::on(Fault::Failed, call.host, what).with(result).registered_as(msg))
}

/// Replaces `%s` in a word by the path, and `%%` by `%`.
fn with_path(word: &str, path: &RemotePath) -> String {
    word.split("%%").map(|part| part.replace("%s", path.as_str())).collect::<Vec<_>>().join("%")
}

/// Keeps a copy of the file under Ansible's name for a backup, which has the time in it, and returns that name.
async fn backup(call: &Call<'_>, change: &Change, dest: &RemotePath) -> Result<RemotePath, Failure> {
    // Each of Ansible's modules has a process ID of its own, so two backups within a second have different names.
    static MADE: AtomicU64 = AtomicU64::new(0);
    let now = jiff::Zoned::now().strftime("%Y-%m-%d@%H:%M:%S").to_string();
    let number = u64::from(std::process::id()) + MADE.fetch_add(1, Ordering::Relaxed);
    let name = format!("{}.{number}.{now}~", dest.name());
    let kept = dest.parent().join(&name);
    let ran = change.script(&format!("back up {dest}"), KEEP, &[dest.as_str(), kept.as_str()], None).await?;
    if ran.success() { Ok(kept) } else { Err(failed(call, dest, &format!("the backup failed: {}", ran.words()))) }
}

fn cap() -> usize {
    usize::try_from(DIFF_CAP).unwrap_or(usize::MAX)
}

/// Returns the failure of a task for a path.
pub(crate) fn failed(call: &Call<'_>, path: &RemotePath, what: &str) -> Failure {
    let mut result = Map::new();
    result.insert("path".to_owned(), Value::from(path.as_str()));
    Failure::on(Fault::Failed, call.host, format!("{path}: {what}")).with(result)
}
