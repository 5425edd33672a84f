//! The keys and passwords of jobs: where this machine keeps them, and how a job's process gets them.
//!
//! systemd copies them into a folder that only the job's user can read, and names it in a variable. Outside a service, quorate does the same.

use std::fs::{self, OpenOptions, Permissions};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::geteuid;
use tempfile::TempDir;
use zeroize::Zeroizing;

use super::user;
use crate::inventory::read_text;

/// The folder of credentials that are not encrypted.
const STORE: &str = "/etc/credstore";
/// The folder of encrypted credentials (systemd-creds(1)).
const ENCRYPTED_STORE: &str = "/etc/credstore.encrypted";
/// The folder, in memory, for the credentials of running services.
const IN_USE: &str = "/run/credentials";
/// The variable that names the folder with the credentials of a process.
const VARIABLE: &str = "CREDENTIALS_DIRECTORY";

/// The names of credentials, and the options of `quorate run` that read their files.
const OPTIONS: [(&str, &str); 5] = [
    ("private_key", "--private-key"),
    ("login_password", "--connection-password-file"),
    ("become_password", "--become-password-file"),
    ("vault_password", "--vault-password-file"),
    ("etcd_password", "--etcd-password-file"),
];

/// The credential with environment variables of the run, a `NAME=value` on each line.
const ENVIRONMENT: &str = "environment";

/// A credential of a job in one of the stores.
pub(super) struct Stored {
    pub(super) name: &'static str,
    pub(super) path: PathBuf,
    pub(super) is_encrypted: bool,
}

impl Stored {
    /// Returns the credentials of a job that the current user can see.
    pub(super) fn of(job: &str) -> Vec<Self> {
        let all = [STORE, ENCRYPTED_STORE].into_iter().flat_map(|store| {
            OPTIONS.into_iter().map(|(name, _)| name).chain([ENVIRONMENT]).map(move |name| Self {
                name,
                path: Path::new(store).join(format!("quorate.{job}.{name}")),
                is_encrypted: store == ENCRYPTED_STORE,
            })
        });
        all.filter(|stored| stored.path.is_file()).collect()
    }

    fn read(&self) -> Result<Zeroizing<Vec<u8>>, String> {
        let failed = |why: String| format!("cannot read the credential {}: {why}", self.path.display());
        let bytes = if self.is_encrypted { self.decrypted() } else { fs::read(&self.path) };
        let bytes = Zeroizing::new(bytes.map_err(|error| failed(error.to_string()))?);
        if self.name != ENVIRONMENT && bytes.trim_ascii().is_empty() {
            return Err(format!("the credential {} is empty", self.path.display()));
        }
        Ok(bytes)
    }

    fn decrypted(&self) -> io::Result<Vec<u8>> {
        let mut command = Command::new("systemd-creds");
        let ended = command.arg("decrypt").arg(format!("--name={}", self.name)).arg(&self.path).arg("-").output();
        let ended = ended.map_err(|error| io::Error::other(format!("systemd-creds: {error}")))?;
        if ended.status.success() {
            return Ok(ended.stdout);
        }
        Err(io::Error::other(String::from_utf8_lossy(&ended.stderr).trim().to_owned()))
    }
}

/// Returns a store into which the current user may not look.
pub(super) fn closed_store() -> Option<&'static str> {
    let is_closed = |store: &&str| {
        fs::metadata(format!("{store}/.")).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied)
    };
    [STORE, ENCRYPTED_STORE].into_iter().find(is_closed)
}

/// Returns the help for an encrypted text that no password of a job opens.
pub(in crate::cli) fn vault_advice(job: &str) -> String {
    format!("put its password into {STORE}/quorate.{job}.vault_password, then `sudo quorate job enable {job}`")
}

/// The credentials for a job's process.
pub(super) struct Credentials {
    folder: Option<PathBuf>,
    /// The folder, if this process has made it. It is removed with this value.
    _copies: Option<TempDir>,
}

impl Credentials {
    /// Returns the credentials that this process was given.
    pub(super) fn given() -> Self {
        Self { folder: std::env::var_os(VARIABLE).map(PathBuf::from), _copies: None }
    }

    /// Copies the credentials of a job from the stores, for its user.
    ///
    /// # Errors
    /// When a credential cannot be read, decrypted or copied.
    pub(super) fn copied(job: &str, user: &str) -> Result<Self, String> {
        let stored = Stored::of(job);
        if stored.is_empty() {
            return Ok(Self { folder: None, _copies: None });
        }
        let failed = |error: io::Error| format!("cannot pass the credentials to job {job}: {error}");
        let owner = user::id(user).filter(|_| geteuid().is_root());
        let copies = private_folder(job).map_err(failed)?;
        // As for systemd, the last of two credentials with the same name counts.
        for credential in &stored {
            write(&copies.path().join(credential.name), &credential.read()?, owner).map_err(failed)?;
        }
        chown(copies.path(), owner, None).map_err(failed)?;
        Ok(Self { folder: Some(copies.path().to_path_buf()), _copies: Some(copies) })
    }

    /// Passes the credentials on to a process.
    pub(super) fn pass_to(&self, command: &mut Command) {
        match &self.folder {
            Some(folder) => command.env(VARIABLE, folder),
            None => command.env_remove(VARIABLE),
        };
    }

    /// Returns the options of `quorate run` that read the credentials.
    pub(super) fn options(&self) -> Vec<String> {
        let Some(folder) = &self.folder else { return Vec::new() };
        let given = OPTIONS.iter().map(|(name, option)| (option, folder.join(name))).filter(|(_, path)| path.is_file());
        given.flat_map(|(option, path)| [(*option).to_owned(), path.to_string_lossy().into_owned()]).collect()
    }

    /// Returns the environment variables among the credentials.
    ///
    /// # Errors
    /// When their file cannot be read, or has a line that sets none.
    pub(super) fn environment(&self) -> Result<Vec<(String, String)>, String> {
        let Some(folder) = &self.folder else { return Ok(Vec::new()) };
        match read_text(&folder.join(ENVIRONMENT)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            text => variables(&text.map_err(|error| format!("cannot read the credential `{ENVIRONMENT}`: {error}"))?),
        }
    }
}

/// Creates a folder in memory that only its owner can enter.
fn private_folder(job: &str) -> io::Result<TempDir> {
    let parent = if geteuid().is_root() { IN_USE } else { "/dev/shm" };
    if fs::create_dir(parent).is_ok() {
        // The job's user must get through it, whatever the umask is.
        fs::set_permissions(parent, Permissions::from_mode(0o755))?;
    }
    let (prefix, private) = (format!("quorate-{job}-"), Permissions::from_mode(0o700));
    tempfile::Builder::new().prefix(&prefix).permissions(private).tempdir_in(parent)
}

fn write(path: &Path, bytes: &[u8], owner: Option<u32>) -> io::Result<()> {
    OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path)?.write_all(bytes)?;
    chown(path, owner, None)
}

fn variables(text: &str) -> Result<Vec<(String, String)>, String> {
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty() && !line.starts_with('#'));
    // A value may be in quotes, as in a shell.
    let variable = |(number, line): (usize, &str)| {
        let words = shlex::split(line).filter(|words| words.len() == 1);
        let pair = words.as_ref().and_then(|words| words.first()?.split_once('='));
        let pair = pair.filter(|(name, _)| !name.is_empty()).map(|(name, value)| (name.to_owned(), value.to_owned()));
        pair.ok_or_else(|| format!("line {number} of the credential `{ENVIRONMENT}` is not `NAME=value`"))
    };
    lines.map(variable).collect()
}

#[cfg(test)]
mod tests {
    use super::variables;

    #[test]
    fn a_credential_has_a_variable_on_each_line() {
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let found = variables("# of the store\nAWS_REGION=eu-1\n\nAWS_SECRET_ACCESS_KEY=\"a b=c\"\n").unwrap();
        assert_eq!(found, [pair("AWS_REGION", "eu-1"), pair("AWS_SECRET_ACCESS_KEY", "a b=c")]);
        let why = variables("A=1\nsecret\n").unwrap_err();
        assert!(why.contains("line 2") && !why.contains("secret"), "{why}");
    }
}
