//! The new binary on the control machine: from a release archive with its SHA256SUMS, or a plain file with its SHA-256.

pub(crate) mod known_faults;
pub(crate) mod rules;
pub(crate) mod scratch;
mod unpacked;
pub(crate) mod versions;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(super) use base16ct::lower::encode_string as hex;
use semver::Version;
use sha2::{Digest, Sha256};

use crate::etcd_rules::{self, Architecture, Checksums};
use crate::events::Fault;
use crate::inventory::{Node, Problem};
use crate::writing::local::find_from_here;
use crate::{Call, Failure};
use unpacked::Unpacked;

/// The largest binary that etcd has released has 27 MB; more than 512 MiB is not etcd and would fill a disk.
const MOST: u64 = 512 * 1024 * 1024;
/// A SHA256SUMS file has some twenty lines.
const SUMS_CAP: u64 = 1024 * 1024;

/// A verified binary on the control machine.
#[derive(Clone, Debug)]
pub(super) struct Binary {
    /// Its path.
    pub(super) path: PathBuf,
    /// Its size in bytes.
    pub(super) size: u64,
    /// SHA-256 in hex.
    pub(super) sha256: String,
}

/// The source of the binary, as the operator gives it.
#[derive(Clone, Debug)]
pub(super) enum Origin {
    /// A folder of archives with SHA256SUMS.
    Releases(PathBuf),
    /// A file and its SHA-256.
    Plain(PathBuf, [u8; 32]),
}

/// Returns what is wrong on this machine with `releases` or `binary`, before any host is contacted: a folder without a list of checksums, or an
/// archive of the version that is not listed or missing. The checksums themselves are compared when the binary is used.
pub(super) fn on_paper(args: &Node, playbook_dir: &Path) -> Vec<Problem> {
    let named = |name: &str| args.get(name).filter(|node| node.as_str().is_some_and(|text| !text.contains("{{")));
    let path = |node: &Node| find_from_here(playbook_dir, node.as_str().unwrap_or_default());
    let given = |name: &str| args.get(name).is_some();
    let mut problems = Vec::new();
    let wrong = match (given("releases"), given("binary"), given("binary_sha256")) {
        (true, false, _) | (false, true, true) => None,
        (true, true, _) => Some("takes either `releases` or `binary`, not both"),
        (false, true, false) => Some("nothing is installed without its checksum: `binary` needs `binary_sha256`"),
        (false, false, _) => Some(
            "needs the new binary: set `releases`, or `binary` and `binary_sha256`; for `etcd-upgrade` that is `-e etcd_releases=FOLDER`",
        ),
    };
    if let Some(what) = wrong {
        problems.push(Problem::new(&args.place, what));
    }
    if let Some(node) = named("binary") {
        let what = match path(node) {
            Ok(path) if path.is_file() => None,
            Ok(path) => Some(format!("{} is not a regular file", path.display())),
            Err(what) => Some(what),
        };
        problems.extend(what.map(|what| Problem::new(&node.place, what)));
    }
    if let Some(node) = named("binary_sha256")
        && node.as_str().and_then(etcd_rules::sha256_from_hex).is_none()
    {
        problems.push(Problem::new(&node.place, "expected the 64 hex digits of a SHA-256"));
    }
    let version = match versions::on_paper(args, "version") {
        Some(Ok(version)) => Some(version),
        Some(Err(problem)) => {
            problems.push(problem);
            None
        }
        None => None,
    };
    if let Some(node) = named("releases") {
        let fault = path(node).map_or_else(Some, |folder| folder_fault(&folder, version.as_ref()));
        problems.extend(fault.map(|what| Problem::new(&node.place, what)));
    }
    problems
}

/// Returns what a folder of releases lacks for a version, on any machine.
fn folder_fault(folder: &Path, version: Option<&Version>) -> Option<String> {
    let (list, sums) = match sums(folder) {
        Ok(read) => read,
        Err(fault) => return Some(fault),
    };
    let start = format!("etcd-v{}-linux-", version?);
    let listed: Vec<&str> = sums.names().filter(|name| name.starts_with(&start)).collect();
    if listed.is_empty() {
        return Some(format!("{} does not list {start}*.tar.gz", list.display()));
    }
    let there = listed.iter().any(|name| folder.join(name).is_file());
    (!there).then(|| format!("{} is listed but missing", listed.join(", ")))
}

fn input(message: impl Into<String>) -> Failure {
    Failure::new(Fault::Input, message)
}

impl Origin {
    /// Reads the arguments `releases`, `binary` and `binary_sha256`.
    pub(super) fn from_call(call: &Call<'_>) -> Result<Self, Failure> {
        let local = |text: &str| find_from_here(call.playbook_dir, text).map_err(input);
        match (call.text("releases"), call.text("binary"), call.text("binary_sha256")) {
            (None, Some(binary), Some(sum)) => {
                let sum = etcd_rules::sha256_from_hex(sum)
                    .ok_or_else(|| input("binary_sha256: expected the 64 hex digits of a SHA-256"))?;
                Ok(Self::Plain(local(binary)?, sum))
            }
            (None, Some(_), None) => {
                Err(input("binary: nothing is installed without its checksum; give binary_sha256 too"))
            }
            (Some(folder), None, None) => Ok(Self::Releases(local(folder)?)),
            _ => Err(input("give either releases (a folder of archives with SHA256SUMS), or binary and binary_sha256")),
        }
    }

    /// Returns the versions that are available for that machine; for a plain binary nothing is known beforehand.
    pub(super) fn versions(&self, machine: &str) -> Result<BTreeSet<Version>, Failure> {
        let Self::Releases(folder) = self else { return Ok(BTreeSet::new()) };
        let (_, sums) = sums(folder).map_err(input)?;
        let there = sums.names().filter(|name| folder.join(name).is_file());
        Ok(there.filter_map(|name| etcd_rules::version_of_archive(name, machine)).collect())
    }

    /// Returns the program `name` of that version for that machine, verified; unpacked into `into` if it is in an archive.
    pub(super) fn obtain(
        &self,
        name: &str,
        version: &Version,
        machine: &str,
        into: &Path,
        unpacked: &Unpacked,
    ) -> Result<Binary, Failure> {
        match self {
            Self::Plain(path, want) => {
                let (size, found) = digest(path)?;
                compare(path, want, &found, "binary_sha256")?;
                checked(Binary { path: path.clone(), size, sha256: hex(&found) }, machine)
            }
            Self::Releases(folder) => {
                let archive = [folder.display().to_string(), version.to_string(), machine.to_owned()];
                let unpack = || unpacked::unpack(&verified_archive(folder, version, machine)?, version, into);
                let lacks = || {
                    let archive = folder.join(etcd_rules::archive_name(version, machine));
                    input(format!("{}: it contains no program `{name}`", archive.display()))
                };
                checked(unpacked.once(archive, name, unpack)?.ok_or_else(lacks)?, machine)
            }
        }
    }
}

/// Returns the size and SHA-256 of a local file.
pub(super) fn digest(path: &Path) -> Result<(u64, [u8; 32]), Failure> {
    let fault = |error: io::Error| input(format!("{}: {error}", path.display()));
    let mut file = File::open(path).map_err(fault)?;
    let (size, sum) = pour(&mut file, &mut io::sink()).map_err(|broken| match broken {
        Broken::Read(error) | Broken::Write(error) => fault(error),
    })?;
    if size == 0 {
        return Err(input(format!("{}: the file is empty", path.display())));
    }
    Ok((size, sum))
}

/// Why a copy failed.
#[derive(Debug)]
enum Broken {
    /// The source cannot be read, or is damaged.
    Read(io::Error),
    /// The copy cannot be written.
    Write(io::Error),
}

/// Copies everything and hashes it on the way.
fn pour(from: &mut impl Read, to: &mut impl Write) -> Result<(u64, [u8; 32]), Broken> {
    let mut hasher = Sha256::new();
    let mut buffer = vec![0; 256 * 1024];
    let mut size = 0;
    loop {
        let count = from.read(&mut buffer).map_err(Broken::Read)?;
        let Some(bytes) = buffer.get(..count).filter(|bytes| !bytes.is_empty()) else { break };
        hasher.update(bytes);
        to.write_all(bytes).map_err(Broken::Write)?;
        size += count as u64;
    }
    Ok((size, hasher.finalize().into()))
}

fn compare(path: &Path, want: &[u8; 32], found: &[u8; 32], by: &str) -> Result<(), Failure> {
    if want == found {
        return Ok(());
    }
    let want = hex(want);
    let found = hex(found);
    Err(Failure::new(
        Fault::Refused,
        format!("{}: wrong checksum\nexpected {want} ({by})\nfound    {found}", path.display()),
    ))
}

/// Returns the list of a folder's checksums and its path, or what is wrong with it. A list that is read only in part would lack the archives after
/// that part.
fn sums(folder: &Path) -> Result<(PathBuf, Checksums), String> {
    let list = folder.join("SHA256SUMS");
    let fault = |what: &dyn std::fmt::Display| format!("{}: {what}", list.display());
    let file = File::open(&list).map_err(|error| fault(&error))?;
    let size = file.metadata().map_err(|error| fault(&error))?.len();
    let mut bytes = Vec::new();
    file.take(SUMS_CAP + 1).read_to_end(&mut bytes).map_err(|error| fault(&error))?;
    if bytes.len() as u64 > SUMS_CAP {
        let what = format!("a list of checksums has at most {SUMS_CAP} bytes, and this file has {size}");
        return Err(fault(&what));
    }
    let text = String::from_utf8(bytes).map_err(|_| fault(&"not UTF-8"))?;
    let sums = Checksums::from_text(&text).map_err(|what| fault(&what))?;
    Ok((list, sums))
}

/// Returns the archive of that version, after comparing its checksum with the one in SHA256SUMS.
fn verified_archive(folder: &Path, version: &Version, machine: &str) -> Result<PathBuf, Failure> {
    let name = etcd_rules::archive_name(version, machine);
    let (list, sums) = sums(folder).map_err(input)?;
    let want = sums.of(&name).ok_or_else(|| {
        let listed: Vec<&str> = sums.names().take(20).collect();
        input(format!("{}: {name} is not listed (listed: {})", list.display(), listed.join(", ")))
    })?;
    let archive = folder.join(&name);
    let (_, found) = digest(&archive)?;
    compare(&archive, &want, &found, "SHA256SUMS")?;
    Ok(archive)
}

/// Refuses a binary for another machine, before it is sent anywhere.
fn checked(binary: Binary, machine: &str) -> Result<Binary, Failure> {
    let mut head = [0; 20];
    let path = &binary.path;
    let read = File::open(path)
        .and_then(|mut file| file.read(&mut head))
        .map_err(|e| input(format!("{}: {e}", path.display())))?;
    let refuse = |what: String| Failure::new(Fault::Refused, format!("{}: {what}", path.display()));
    let built =
        etcd_rules::architecture(head.get(..read).unwrap_or_default()).map_err(|fault| refuse(fault.to_string()))?;
    match etcd_rules::architecture_of_machine(machine) {
        Some(host) if host == built => Ok(binary),
        Some(Architecture(host)) => Err(refuse(format!(
            "built for another machine\nexpected {host} (uname -m of the host)\nfound    {}",
            built.0
        ))),
        None => Err(refuse(format!("the host's machine `{machine}` is unknown"))),
    }
}

/// Returns the SHA-256 of bytes, in hex.
pub(super) fn sha256(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes))
}

/// Returns a program of that version from that source, verified on this machine.
pub(super) async fn take(
    call: &Call<'_>,
    origin: Origin,
    name: &'static str,
    version: &semver::Version,
    machine: &str,
) -> Result<Binary, Failure> {
    let unpacked = call.fleet.kept().of::<Unpacked>();
    let version = version.clone();
    let machine = machine.to_owned();
    let into = call.run_dir.join("binaries");
    let work = tokio::task::spawn_blocking(move || origin.obtain(name, &version, &machine, &into, &unpacked));
    work.await.map_err(|error| Failure::new(Fault::Bug, format!("unpacking: {error}")))?
}

/// Unpacks releases while the hosts are still checked, in the order in which they will be staged. Whatever fails is found again when a release is needed.
pub(super) fn unpack_ahead(call: &Call<'_>, wanted: Vec<(semver::Version, String)>) {
    let Ok(origin @ Origin::Releases(_)) = Origin::from_call(call) else { return };
    let run = Arc::downgrade(&call.fleet.kept().of::<Unpacked>());
    let into = call.run_dir.join("binaries");
    // No task waits for it. When the run ends, it finishes the release that it is unpacking, and stops.
    drop(tokio::task::spawn_blocking(move || {
        for (version, machine) in wanted {
            let Some(unpacked) = run.upgrade() else { return };
            let _ = origin.obtain("etcd", &version, &machine, &into, &unpacked);
        }
    }));
}

#[cfg(test)]
mod tests;
