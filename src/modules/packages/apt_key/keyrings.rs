//! The files with the keys that apt trusts.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::events::Fault;
use crate::remote::{Attributes, Change, RemotePath, RunOptions};
use crate::{Call, Failure};

use super::openpgp::{Certificate, certificates};

/// The file to which keys are added by default.
const MAIN: &str = "/etc/apt/trusted.gpg";
/// Prints the path of each file and its contents in base64.
const READ: &str = r#"
[ -n "$1" ] && set -- "$1" || set -- /etc/apt/trusted.gpg /etc/apt/trusted.gpg.d/*.gpg /etc/apt/trusted.gpg.d/*.asc
for file; do
    [ ! -f "$file" ] || printf '%s\t%s\n' "$file" "$(base64 -w 0 -- "$file")" || exit 1
done
"#;
/// Hundreds of keys with all their signatures.
const CAP: usize = 64 * 1024 * 1024;

/// One of the files.
struct File {
    path: String,
    keys: Vec<Certificate>,
}

/// All files, or the one that the task names.
pub(crate) struct Keyrings {
    files: Vec<File>,
    now: u64,
}

impl Keyrings {
    pub(crate) async fn ask(call: &Call<'_>, only: Option<&str>) -> Result<Self, Failure> {
        let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
        let ran = call.probe.script_with("read apt's keys", READ, &[only.unwrap_or_default()], options).await?;
        let wrong = |why: String| Failure::on(Fault::Failed, call.host, why);
        if !ran.success() {
            return Err(wrong(format!("Unable to list public keys: {}", ran.words())));
        }
        let text = String::from_utf8_lossy(&ran.stdout).into_owned();
        let mut files = Vec::new();
        for (path, data) in text.lines().filter_map(|line| line.split_once('\t')) {
            let bytes = STANDARD.decode(data).map_err(|error| wrong(format!("{path}: {error}")))?;
            let keys = match certificates(&bytes) {
                Ok(keys) => keys,
                // apt ignores such a file too.
                Err(_) if only.is_none() => continue,
                Err(why) => return Err(wrong(format!("{path} {why}"))),
            };
            files.push(File { path: path.to_owned(), keys });
        }
        let now = u64::try_from(jiff::Timestamp::now().as_second()).unwrap_or(0);
        Ok(Self { files, now })
    }

    /// Returns the IDs of all keys and subkeys that have not expired: 16 digits, or the last 8 of them.
    pub(crate) fn ids(&self, short: bool) -> Vec<String> {
        let keys = self.files.iter().flat_map(|file| &file.keys).flat_map(|of| &of.keys);
        let valid = keys.filter(|key| !key.is_expired(self.now)).map(|key| key.id());
        valid.map(|id| if short { id.get(8..).unwrap_or(id) } else { id }.to_owned()).collect()
    }

    /// Adds keys to a file, and replaces those that it has already.
    pub(crate) async fn add(&self, change: &Change, keyring: Option<&str>, new: &[Certificate]) -> Result<(), Failure> {
        let path = keyring.unwrap_or(MAIN);
        let there =
            self.files.iter().find(|file| file.path == path).map(|file| file.keys.as_slice()).unwrap_or_default();
        let is_new = |key: &&Certificate| !new.iter().any(|new| primary(new) == primary(key));
        let keys: Vec<&Certificate> = there.iter().filter(is_new).chain(new).collect();
        write(change, path, &keys).await
    }

    /// Removes the keys whose ID ends like this from all files.
    pub(crate) async fn remove(&self, change: &Change, id: &str) -> Result<(), Failure> {
        for file in &self.files {
            let kept: Vec<&Certificate> = file.keys.iter().filter(|key| !primary(key).ends_with(id)).collect();
            if kept.len() < file.keys.len() {
                write(change, &file.path, &kept).await?;
            }
        }
        Ok(())
    }
}

fn primary(certificate: &Certificate) -> &str {
    certificate.keys.first().map(|key| key.id()).unwrap_or_default()
}

/// Writes a file with these keys, or removes it if there are none.
async fn write(change: &Change, path: &str, keys: &[&Certificate]) -> Result<(), Failure> {
    let wrong = |why: &str| Failure::on(Fault::Failed, change.name(), format!("{path} {why}"));
    let file = RemotePath::from_absolute(path).ok_or_else(|| wrong("is not an absolute path without `..`"))?;
    if keys.is_empty() {
        change.remove(&file, false).await?;
        return Ok(());
    }
    // apt tells the formats apart by the names.
    let bytes: Vec<u8> = keys.iter().flat_map(|key| key.bytes.iter().copied()).collect();
    let bytes = if path.ends_with(".asc") { armored(&bytes).into_bytes() } else { bytes };
    let readable = Attributes { mode: Some(0o644), ..Attributes::default() };
    Ok(change.write(&file, &bytes, &readable).await?)
}

fn armored(bytes: &[u8]) -> String {
    let text = STANDARD.encode(bytes);
    let mut lines = String::from("-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n");
    for (at, c) in text.chars().enumerate() {
        if at > 0 && at % 64 == 0 {
            lines.push('\n');
        }
        lines.push(c);
    }
    lines.push_str("\n-----END PGP PUBLIC KEY BLOCK-----\n");
    lines
}
