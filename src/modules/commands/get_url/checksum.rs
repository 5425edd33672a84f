//! The `checksum` of a download: an algorithm with a digest, or with the URL of a list of digests.

use std::io::Read as _;
use std::path::Path;

use md5::Md5;
use sha1::Sha1;
use sha2::digest::Digest;
use sha2::{Sha224, Sha256, Sha384, Sha512};

use crate::events::Fault;
use crate::remote::RemotePath;
use crate::writing::deliver::{failed, hex};
use crate::{Call, Failure};

/// Prints the digest of a regular file.
const SUM: &str = r#"[ -f "$2" ] || { echo "not a regular file" >&2; exit 1; }; exec "$1" < "$2""#;

/// The algorithms, with the program that computes each on a host.
const ALGORITHMS: &[(&str, &str)] = &[
    ("md5", "md5sum"),
    ("sha1", "sha1sum"),
    ("sha224", "sha224sum"),
    ("sha256", "sha256sum"),
    ("sha384", "sha384sum"),
    ("sha512", "sha512sum"),
];

/// The digest that a file must have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Checksum {
    pub(super) algorithm: &'static str,
    pub(super) digest: String,
}

/// Splits `sha256:…` into the algorithm and the rest, which is a digest or a URL.
pub(super) fn split(text: &str) -> Result<(&'static str, &str), String> {
    let Some((name, rest)) = text.split_once(':') else {
        return Err("The checksum parameter has to be in format <algorithm>:<checksum>".to_owned());
    };
    let known = ALGORITHMS.iter().find(|(known, _)| known.eq_ignore_ascii_case(name.trim()));
    let names = || ALGORITHMS.iter().map(|(known, _)| *known).collect::<Vec<_>>().join(", ");
    known.map(|(known, _)| (*known, rest)).ok_or_else(|| format!("checksum: `{name}` is not one of {}", names()))
}

/// Whether the checksum is in a file of its own.
pub(super) fn is_url(text: &str) -> bool {
    ["http://", "https://", "ftp://", "file:/"].iter().any(|scheme| text.starts_with(scheme))
}

impl Checksum {
    pub(super) fn new(algorithm: &'static str, digest: &str) -> Result<Self, String> {
        let digest: String = digest.chars().filter(|c| c.is_ascii_alphanumeric()).collect();
        if digest.is_empty() || !digest.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err("The checksum format is invalid".to_owned());
        }
        Ok(Self { algorithm, digest: digest.to_lowercase() })
    }

    /// Finds the file's digest in the text of a list: a digest alone, lines of `sha256sum`, or lines with `SHA256 (file) = digest`.
    pub(super) fn listed(algorithm: &'static str, list: &str, file: &str) -> Option<Result<Self, String>> {
        let lines: Vec<&str> = list.lines().map(str::trim_end).collect();
        if let [line] = lines.as_slice()
            && line.split_whitespace().count() == 1
        {
            return Some(Self::new(algorithm, line));
        }
        let digest = lines.into_iter().find_map(|line| {
            let tagged = line.rsplit_once('=').and_then(|(name, digest)| {
                let name = name.trim_end().strip_suffix(')')?.split_once('(')?.1;
                Some((digest.trim(), name))
            });
            let plain = || {
                let (digest, name) = line.split_once(char::is_whitespace)?;
                Some((digest, name.trim_start().trim_start_matches('*').trim_start_matches(['.', '/'])))
            };
            tagged.or_else(plain).filter(|(_, name)| *name == file).map(|(digest, _)| digest)
        })?;
        Some(Self::new(algorithm, digest))
    }
}

/// Returns the digest of a local file, in hex.
pub(super) async fn of_local(algorithm: &str, path: &Path) -> Result<String, Failure> {
    let algorithm = algorithm.to_owned();
    let owned = path.to_path_buf();
    let summed = tokio::task::spawn_blocking(move || match algorithm.as_str() {
        "md5" => sum::<Md5>(&owned),
        "sha1" => sum::<Sha1>(&owned),
        "sha224" => sum::<Sha224>(&owned),
        "sha384" => sum::<Sha384>(&owned),
        "sha512" => sum::<Sha512>(&owned),
        _ => sum::<Sha256>(&owned),
    });
    let summed = summed.await.map_err(|error| Failure::new(Fault::Bug, error.to_string()))?;
    summed.map_err(|error| Failure::new(Fault::Failed, format!("{}: {error}", path.display())))
}

fn sum<D: Digest>(path: &Path) -> std::io::Result<String> {
    let mut file = std::fs::File::open(path)?;
    let mut sum = D::new();
    let mut chunk = vec![0; 64 * 1024];
    loop {
        let read = file.read(&mut chunk)?;
        let Some(bytes) = chunk.get(..read).filter(|bytes| !bytes.is_empty()) else { break };
        sum.update(bytes);
    }
    Ok(hex(sum.finalize().as_ref()))
}

/// Returns the digest of a file on the host, in hex.
pub(super) async fn of_remote(call: &Call<'_>, algorithm: &str, path: &RemotePath) -> Result<String, Failure> {
    let program = ALGORITHMS.iter().find(|(known, _)| *known == algorithm).map_or("sha256sum", |(_, program)| *program);
    let ran = call.probe.script(&format!("{program} {path}"), SUM, &[program, path.as_str()], None).await?;
    let text = String::from_utf8_lossy(&ran.stdout).into_owned();
    match text.split_whitespace().next().filter(|_| ran.success()) {
        Some(digest) => Ok(digest.to_owned()),
        None => Err(failed(call, path, &ran.words())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_digest_is_found_in_lists_of_all_forms() {
        let found = |list: &str| Checksum::listed("sha1", list, "a.tar").map(|found| found.unwrap().digest);
        assert_eq!(found("ABCD\n").unwrap(), "abcd");
        assert_eq!(found("12  b.tar\nabcd  a.tar\n").unwrap(), "abcd");
        assert_eq!(found("12 *b.tar\nabcd *./a.tar\n").unwrap(), "abcd");
        assert_eq!(found("SHA1 (b.tar) = 12\nSHA1 (a.tar) = abcd\n").unwrap(), "abcd");
        assert_eq!(found("12  b.tar\n34  c.tar\n"), None);
    }

    #[test]
    fn an_algorithm_is_needed_and_known() {
        assert_eq!(split("SHA256:ab").unwrap(), ("sha256", "ab"));
        assert!(split("abcd").is_err() && split("crc32:ab").is_err());
        assert!(Checksum::new("sha1", "xyz").is_err() && is_url("file:///x") && !is_url("abcd"));
    }
}
