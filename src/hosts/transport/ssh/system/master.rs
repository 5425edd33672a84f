//! The `ssh` that holds a connection: how it is started, asked and ended.

use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use rustix::fs::{CWD, Mode, mkfifoat};
use secrecy::ExposeSecret as _;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::unix::pipe;
use tokio::process::{Child, Command};
use tokio::task::JoinSet;

use crate::transport::session::{ByteStream, ConnectError};
use crate::transport::ssh::config::words::quoted;
use crate::transport::ssh::hop::{Hop, Source};
use crate::transport::ssh::process::Said;
use crate::transport::ssh::questions::Questions;

/// Runs `ssh` until its own input ends, which it also does if quorate is killed. Then it removes the folder `$0`.
const KEEPER: &str = r#"exec 3<&0; "$@" </dev/null 3<&- & p=$!; { read -r _ <&3; kill "$p"; } >/dev/null 2>&1 & wait "$p"; kill "$!" 2>/dev/null; rm -rf "$0""#;

/// Passes each question of `ssh` to quorate. A request to touch a key needs no answer. If none comes, `ssh` must end before it sends an empty one.
const ASKPASS: &str = r#"#!/bin/sh
[ "$SSH_ASKPASS_PROMPT" != none ] || exit 0
cd "${0%/*}" && { { printf %s "$1" | tr '\n' ' '; echo; } >question && IFS= read -r a; } <answer || { kill -KILL "$PPID"; exit 1; }
printf '%s\n' "$a"
"#;

/// Host keys are checked as strictly as quorate does, and nothing else of ssh_config happens beside the connection.
const OPTIONS: [&str; 11] = [
    "UpdateHostKeys no",
    "VerifyHostKeyDNS no",
    "NoHostAuthenticationForLocalhost no",
    "GlobalKnownHostsFile /dev/null",
    "ClearAllForwardings yes",
    "PermitLocalCommand no",
    "RemoteCommand none",
    "ControlMaster yes",
    "ControlPersist no",
    "NumberOfPasswordPrompts 1",
    "LogLevel INFO",
];

/// How often quorate looks for the socket, which `ssh` makes after the login.
const GLANCE: Duration = Duration::from_millis(20);

/// An `ssh` that is logged in.
pub(in crate::transport::ssh) struct Master {
    pub(super) socket: PathBuf,
    /// A folder that only quorate's user may enter.
    pub(super) folder: TempDir,
    /// The process and its messages, unless the operator has started it. It ends with its input.
    pub(super) own: parking_lot::Mutex<Option<(Child, Said)>>,
    /// Copies between the jump host and `ssh`.
    _carrying: JoinSet<()>,
}

impl Master {
    /// Returns the connection that the operator has opened at the hop's `ControlPath`, if there is one.
    pub(in crate::transport::ssh) async fn borrow(hop: &Hop) -> Option<Self> {
        let socket = hop.ssh.control_path.clone().filter(|socket| socket.exists())?;
        let master = Self { socket, folder: folder().ok()?, own: None.into(), _carrying: JoinSet::new() };
        master.is_running().await.then_some(master)
    }

    /// Starts `ssh`, over the stream if the host is behind a jump host, and answers its questions. With a file for a `new_key`, it accepts an unknown
    /// host key and adds it there.
    pub(in crate::transport::ssh) async fn start(
        hop: &Hop,
        stream: Option<Box<dyn ByteStream>>,
        new_key: Option<&Path>,
        questions: &mut Questions<'_>,
    ) -> Result<Self, ConnectError> {
        let local = |error: io::Error| ConnectError::Config {
            host: hop.label.clone(),
            detail: format!("cannot run ssh: {error}"),
        };
        let folder = folder().map_err(local)?;
        let (socket, askpass) = (folder.path().join("socket"), folder.path().join("askpass"));
        std::fs::write(&askpass, ASKPASS).map_err(local)?;
        std::fs::set_permissions(&askpass, std::fs::Permissions::from_mode(0o700)).map_err(local)?;
        let (asked, mut answers) = pipes(folder.path(), "question", "answer").map_err(local)?;
        let mut command = Command::new("/bin/sh");
        command.args(["-c", KEEPER]).arg(folder.path()).args(["ssh", "-N", "-S"]).arg(&socket);
        let mut carrying = JoinSet::new();
        if let Some(stream) = stream {
            command.arg("-o").arg(carry(stream, folder.path(), &mut carrying).map_err(local)?);
        }
        command
            .args(arguments(hop, new_key, questions.has_password()))
            .env("SSH_ASKPASS", askpass)
            .env("SSH_ASKPASS_REQUIRE", "force");
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).process_group(0);
        let mut child = command.spawn().map_err(local)?;
        let said = Said::read(child.stderr.take().ok_or_else(|| local(io::Error::other("no pipe")))?);
        let mut asked = BufReader::new(asked).lines();
        while !socket.exists() {
            if !matches!(child.try_wait(), Ok(None)) {
                return Err(failure(hop, &said).await);
            }
            let Ok(Ok(Some(question))) = tokio::time::timeout(GLANCE, asked.next_line()).await else { continue };
            let refused =
                |detail| ConnectError::LoginRefused { host: hop.label.clone(), user: hop.user.clone(), detail };
            let answer = match questions.answer(&question, true).await {
                // Without its passphrase, `ssh` goes on with the next key.
                Err(_) if question.starts_with("Enter passphrase for") => "".into(),
                answer => answer.map_err(refused)?,
            };
            answers.write_all(answer.expose_secret().as_bytes()).await.map_err(local)?;
            answers.write_all(b"\n").await.map_err(local)?;
        }
        Ok(Self { socket, folder, own: Some((child, said)).into(), _carrying: carrying })
    }

    /// Returns the arguments of an `ssh` that uses this connection, and can make no other.
    pub(super) fn sharing(&self) -> Vec<String> {
        let socket = self.socket.to_string_lossy().replace('%', "%%");
        ["-F", "/dev/null", "-o", "ProxyCommand false", "-S", &socket].map(str::to_owned).into()
    }

    /// Whether `ssh` still holds the connection.
    pub(super) async fn is_running(&self) -> bool {
        let checked = Command::new("ssh").args(self.sharing()).args(["-O", "check", "host"]).output().await;
        checked.is_ok_and(|ran| ran.status.success())
    }
}

/// Returns a new folder with a path that is short enough for a socket.
fn folder() -> io::Result<TempDir> {
    let usual = Some(std::env::temp_dir()).filter(|folder| folder.as_os_str().len() < 50);
    let mut builder = tempfile::Builder::new();
    builder.prefix("quorate-ssh-").permissions(std::fs::Permissions::from_mode(0o700));
    builder.tempdir_in(usual.unwrap_or_else(|| "/tmp".into()))
}

/// Makes two named pipes, and returns quorate's ends: it reads the first and writes the second.
fn pipes(folder: &Path, from: &str, to: &str) -> io::Result<(pipe::Receiver, pipe::Sender)> {
    let open = |name: &str| {
        mkfifoat(CWD, folder.join(name), Mode::RUSR | Mode::WUSR)?;
        // With both directions open, neither side waits for the other to open it.
        std::fs::OpenOptions::new().read(true).write(true).open(folder.join(name))
    };
    Ok((pipe::Receiver::from_file(open(from)?)?, pipe::Sender::from_file(open(to)?)?))
}

/// Starts to copy between the stream and two named pipes, and returns the `ProxyCommand` that uses them.
fn carry(stream: Box<dyn ByteStream>, folder: &Path, tasks: &mut JoinSet<()>) -> io::Result<String> {
    let (mut up, mut down) = pipes(folder, "up", "down")?;
    let (mut from_host, mut to_host) = tokio::io::split(stream);
    tasks.spawn(async move { drop(tokio::io::copy(&mut up, &mut to_host).await) });
    tasks.spawn(async move { drop(tokio::io::copy(&mut from_host, &mut down).await) });
    let folder = shlex::try_quote(&folder.to_string_lossy()).map_err(io::Error::other)?.replace('%', "%%");
    Ok(format!(r#"ProxyCommand /bin/sh -c 'cat "$0/down" 2>/dev/null & exec cat >"$0/up"' {folder}"#))
}

/// Returns quorate's own options, then those of the inventory, then the host. `ssh` takes the first value of each.
fn arguments(hop: &Hop, new_key: Option<&Path>, has_password: bool) -> Vec<String> {
    let path = |path: &Path| quoted(&path.to_string_lossy().replace('%', "%%"));
    let mut options: Vec<String> = OPTIONS.map(str::to_owned).into();
    // `ssh` writes to the first file.
    let others = hop.known_hosts.iter().map(PathBuf::as_path).filter(|file| Some(*file) != new_key);
    let known_hosts: Vec<String> = new_key.into_iter().chain(others).map(path).collect();
    options.extend([
        format!("StrictHostKeyChecking {}", if new_key.is_some() { "accept-new" } else { "yes" }),
        format!(
            "UserKnownHostsFile {}",
            if known_hosts.is_empty() { "none".to_owned() } else { known_hosts.join(" ") }
        ),
        format!("ConnectTimeout {}", hop.timeout.as_secs().max(1)),
        format!("ServerAliveInterval {}", hop.alive.0.as_secs().max(1)),
        format!("ServerAliveCountMax {}", hop.alive.1),
    ]);
    let named = hop.identities.iter().filter(|key| matches!(key.named, Some(Source::Target)));
    options.extend(named.map(|key| format!("IdentityFile {}", path(&key.path))));
    options.extend(hop.command.is_none().then(|| "ProxyCommand none".to_owned()));
    options.extend((!has_password).then(|| "PasswordAuthentication no".to_owned()));
    options.extend(hop.ssh.exchanges_by_gssapi.then(|| "GSSAPIKeyExchange no".to_owned()));
    let login = ["-l".to_owned(), hop.user.clone(), "-p".to_owned(), hop.port.to_string()];
    let options = options.into_iter().flat_map(|option| ["-o".to_owned(), option]);
    options
        .chain(login)
        .chain(hop.ssh.arguments.iter().cloned())
        .chain(["--".to_owned(), hop.ssh.name.clone()])
        .collect()
}

/// Returns the error that the messages of `ssh` stand for.
async fn failure(hop: &Hop, said: &Said) -> ConnectError {
    let (host, detail) = (hop.label.clone(), said.last_words().await);
    let says = |texts: &[&str]| texts.iter().any(|text| detail.contains(text));
    if says(&["Host key verification failed", "Bad server host key"]) {
        ConnectError::HostKey { host, detail }
    } else if says(&["Permission denied (", "Too many authentication failures"]) {
        ConnectError::LoginRefused { host, user: hop.user.clone(), detail }
    } else if says(&["ssh: not found", "ssh: command not found", "bad configuration option", "command-line"]) {
        ConnectError::Config { host, detail }
    } else if says(&["Could not resolve hostname"]) {
        ConnectError::NameUnknown { host, detail }
    } else {
        ConnectError::Unreachable { host, via: None, detail }
    }
}
