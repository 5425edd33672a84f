//! Expands `~`, `%h` and `${NAME}` in the words of ssh_config.

use std::path::{Path, PathBuf};

use sha1::{Digest as _, Sha1};

/// Replaces a leading `~` or `~user` by the home folder.
///
/// # Errors
/// If there is no such user.
pub(super) fn at_home(word: &str, home: &Path) -> Result<PathBuf, String> {
    let Some(rest) = word.strip_prefix('~') else { return Ok(PathBuf::from(word)) };
    let (user, below) = rest.split_once('/').unwrap_or((rest, ""));
    let below = below.trim_start_matches('/');
    if user.is_empty() {
        return Ok(home.join(below));
    }
    let home = account(user).and_then(|fields| fields.into_iter().nth(5));
    home.map(|home| Path::new(&home).join(below)).ok_or_else(|| format!("{word}: there is no user {user}"))
}

/// Returns the fields of an account, by its name or its number. `getent` also knows the accounts of LDAP.
pub(super) fn account(user: &str) -> Option<Vec<String>> {
    let find = |passwd: &str| {
        let mut accounts = passwd.lines().map(|line| line.split(':').map(str::to_owned).collect::<Vec<_>>());
        accounts.find(|fields| [fields.first(), fields.get(2)].into_iter().flatten().any(|field| field == user))
    };
    find(&std::fs::read_to_string("/etc/passwd").unwrap_or_default()).or_else(|| {
        let asked = std::process::Command::new("getent").args(["passwd", "--", user]).output().ok()?;
        find(&String::from_utf8_lossy(&asked.stdout))
    })
}

/// Replaces each `${NAME}` by that environment variable, which must be set (ssh_config(5), ENVIRONMENT VARIABLES).
pub(super) fn with_variables(word: &str, put: impl Fn(&str) -> String) -> Result<String, String> {
    let mut out = String::new();
    let mut rest = word;
    while let Some((before, after)) = rest.split_once("${") {
        let (name, behind) = after.split_once('}').ok_or_else(|| format!("{word}: `${{` without `}}`"))?;
        let value = std::env::var(name).map_err(|_| format!("{word}: the variable {name} is not set"))?;
        out.push_str(before);
        out.push_str(&put(&value));
        rest = behind;
    }
    out.push_str(rest);
    Ok(out)
}

/// The values for the tokens in a word.
#[derive(Clone, Debug)]
pub(crate) struct Tokens<'a> {
    /// `~` and `%d`.
    pub(crate) home: &'a Path,
    /// `%u`.
    pub(crate) local_user: &'a str,
    /// `%n`: the name as given.
    pub(crate) name: &'a str,
    /// `%h`: the host after `HostName`.
    pub(crate) host: &'a str,
    /// `%p`.
    pub(crate) port: u16,
    /// `%r`.
    pub(crate) user: &'a str,
    /// `%k`: `HostKeyAlias`, if there is one.
    pub(crate) alias: Option<&'a str>,
    /// `%j`: the last jump host of `ProxyJump`, without its user and port.
    pub(crate) jump: &'a str,
}

impl Tokens<'_> {
    /// Replaces the tokens in a word.
    ///
    /// # Errors
    /// An unknown token.
    pub(crate) fn expand(&self, word: &str) -> Result<String, String> {
        // The value of a variable is not searched for tokens.
        self.in_command(&with_variables(word, |value| value.replace('%', "%%"))?)
    }

    /// Replaces the tokens in a command, whose variables are left to the shell.
    ///
    /// # Errors
    /// An unknown token.
    pub(crate) fn in_command(&self, word: &str) -> Result<String, String> {
        let mut out = String::new();
        let mut chars = word.chars();
        while let Some(c) = chars.next() {
            if c != '%' {
                out.push(c);
                continue;
            }
            match chars.next() {
                Some('%') => out.push('%'),
                Some('d') => out.push_str(&self.home.to_string_lossy()),
                Some('u') => out.push_str(self.local_user),
                Some('n') => out.push_str(self.name),
                Some('h') => out.push_str(self.host),
                Some('p') => out.push_str(&self.port.to_string()),
                Some('r') => out.push_str(self.user),
                Some('k') => out.push_str(self.alias.unwrap_or(self.name)),
                Some('i') => out.push_str(&rustix::process::getuid().as_raw().to_string()),
                Some('l') => out.push_str(&own_name()),
                Some('L') => out.push_str(own_name().split('.').next().unwrap_or_default()),
                Some('j') => out.push_str(self.jump),
                Some('C') => {
                    let connection = format!("{}{}{}{}{}", own_name(), self.host, self.port, self.user, self.jump);
                    out.push_str(&base16ct::lower::encode_string(&Sha1::digest(connection)));
                }
                other => {
                    return Err(format!("{word}: unknown token %{}", other.map(String::from).unwrap_or_default()));
                }
            }
        }
        Ok(out)
    }

    /// Expands a word to a path: `~/` is the home directory, and a relative path starts from the working directory.
    ///
    /// # Errors
    /// An unknown token or user.
    pub(crate) fn path(&self, word: &str) -> Result<PathBuf, String> {
        at_home(&self.expand(word)?, self.home)
    }
}

fn own_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}
