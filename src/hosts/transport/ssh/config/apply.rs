//! The settings of ssh_config for one host; the first value of a directive wins.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use wildmatch::WildMatch;

use super::super::options::jump_and_unchecked;
use super::directive::{Treatment, broken_in, nearest, treatment};
use super::read::{Directive, FileLine, Files};
use super::words;
use crate::transport::Target;

/// The agent that a host's configuration selects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Agent {
    /// No agent.
    None,
    /// The socket in this environment variable.
    Variable(String),
    /// This socket; `~` and tokens are not expanded yet.
    Socket(String),
}

/// The addresses of a name that are tried.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Family {
    /// All addresses.
    #[default]
    Any,
    /// Only IPv4.
    V4,
    /// Only IPv6.
    V6,
}

impl Family {
    /// Whether the address belongs to this family.
    pub(crate) fn has(self, address: &SocketAddr) -> bool {
        match self {
            Self::Any => true,
            Self::V4 => address.is_ipv4(),
            Self::V6 => address.is_ipv6(),
        }
    }
}

fn family(word: &str) -> Result<Family, String> {
    match word.to_ascii_lowercase().as_str() {
        "any" => Ok(Family::Any),
        "inet" => Ok(Family::V4),
        "inet6" => Ok(Family::V6),
        _ => Err(format!("AddressFamily {word}: expected any, inet or inet6")),
    }
}

/// A word of the configuration with its `~` and tokens unexpanded, and its place.
pub(crate) type Raw = (String, FileLine);

/// The settings of ssh_config for one host; words with tokens are expanded once the final host, port and user are
/// known.
#[derive(Clone, Debug, Default)]
pub(crate) struct HostConfig {
    /// `HostName`.
    pub(crate) hostname: Option<Raw>,
    /// `User`.
    pub(crate) user: Option<String>,
    /// `Port`.
    pub(crate) port: Option<u16>,
    /// Every `IdentityFile`, in order.
    pub(crate) identities: Vec<Raw>,
    /// Every `CertificateFile`, in order.
    pub(crate) certificates: Vec<Raw>,
    /// `IdentitiesOnly`.
    pub(crate) identities_only: Option<bool>,
    /// `IdentityAgent`.
    pub(crate) agent: Option<(Agent, FileLine)>,
    /// `ProxyJump`: the jump hosts in the order of connection; empty for `none`.
    pub(crate) jump: Option<Vec<String>>,
    /// `UserKnownHostsFile`.
    pub(crate) user_known_hosts: Option<Vec<Raw>>,
    /// `GlobalKnownHostsFile`.
    pub(crate) global_known_hosts: Option<Vec<Raw>>,
    /// `HostKeyAlias`.
    pub(crate) host_key_alias: Option<Raw>,
    /// `AddressFamily`.
    pub(crate) family: Option<Family>,
    /// `ConnectTimeout`.
    pub(crate) connect_timeout: Option<Duration>,
    /// `ServerAliveInterval`.
    pub(crate) alive_interval: Option<Duration>,
    /// `ServerAliveCountMax`.
    pub(crate) alive_count: Option<usize>,
    /// `PubkeyAuthentication`.
    pub(crate) publickey: Option<bool>,
    /// `PasswordAuthentication`.
    pub(crate) password: Option<bool>,
    /// `KbdInteractiveAuthentication`.
    pub(crate) keyboard: Option<bool>,
    /// The ignored directives, one per line.
    pub(crate) warnings: Vec<String>,
    strict: Option<()>,
    settled: Vec<String>,
    ignore_unknown: Option<Vec<WildMatch>>,
}

impl Files {
    /// Returns the settings of the files for a host, named as on the command line of `ssh`.
    ///
    /// # Errors
    /// A directive that quorate can't honour, or an invalid value: `path:line: …`.
    pub(crate) fn host(&self, name: &str) -> Result<HostConfig, String> {
        let mut config = HostConfig::default();
        for directive in self.directives.iter().filter(|d| d.applies(name)) {
            config.apply(directive).map_err(|e| format!("{}: {e}", directive.place))?;
        }
        Ok(config)
    }
}

/// Environment variables for language and colour (Debian's openssh-client 9.2 and 10.0, /etc/ssh/ssh_config).
const LOCALE: &[&str] = &["LANG", "LC_*", "COLORTERM", "NO_COLOR"];

impl HostConfig {
    fn apply(&mut self, d: &Directive) -> Result<(), String> {
        match treatment(&d.keyword) {
            Some(Treatment::Honoured) => self.honour(d),
            Some(Treatment::Harmless) => Ok(()),
            // Debian's own ssh_config sends these: commands run under LC_ALL=C and without colours in any case.
            Some(Treatment::Warned)
                if d.keyword == "sendenv" && d.words.iter().all(|name| LOCALE.contains(&&**name)) =>
            {
                Ok(())
            }
            Some(Treatment::Warned) => {
                self.warnings.push(format!("{}: {} is not used", d.place, d.keyword));
                Ok(())
            }
            Some(Treatment::Algorithms) => {
                if let Some(broken) = broken_in(&d.words.join(",")) {
                    return Err(format!("{} names {broken}, which is broken and not supported", d.keyword));
                }
                self.warnings.push(format!("{}: {} is not used; quorate's own list applies", d.place, d.keyword));
                Ok(())
            }
            Some(Treatment::OnlyAs(_)) if self.settled.contains(&d.keyword) => Ok(()),
            Some(Treatment::OnlyAs(value)) if d.words.iter().all(|w| w.eq_ignore_ascii_case(value)) => {
                self.settled.push(d.keyword.clone());
                Ok(())
            }
            Some(Treatment::OnlyAs(value)) => Err(format!(
                "{} is not supported (only `{value}`), and ignoring it would connect differently from ssh",
                d.keyword
            )),
            Some(Treatment::Refused) => {
                Err(format!("{} is not supported, and ignoring it would connect differently from ssh", d.keyword))
            }
            None if self.ignore_unknown.iter().flatten().any(|p| p.matches(&d.keyword)) => Ok(()),
            None => {
                let hint = nearest(&d.keyword).map(|n| format!("; did you mean {n}?")).unwrap_or_default();
                Err(format!("unknown directive {}{hint}", d.keyword))
            }
        }
    }

    fn honour(&mut self, d: &Directive) -> Result<(), String> {
        let raw = |w: &str| (w.to_owned(), d.place.clone());
        let raws = || d.words.iter().map(|w| raw(w)).collect::<Vec<_>>();
        let word = d.words.first().map(String::as_str).unwrap_or_default();
        let flag = || words::yes(word).ok_or_else(|| format!("{} {word}: expected yes or no", d.keyword));
        match d.keyword.as_str() {
            "hostname" => first(&mut self.hostname, raw(word)),
            "user" => first(&mut self.user, word.to_owned()),
            "port" => {
                let port = word.parse::<u16>().ok().filter(|p| *p != 0);
                first(&mut self.port, port.ok_or_else(|| format!("Port {word}: expected 1 to 65535"))?);
            }
            "addressfamily" => first(&mut self.family, family(word)?),
            "identityfile" | "identityfile2" if word.eq_ignore_ascii_case("none") => {}
            "identityfile" | "identityfile2" => self.identities.push(raw(word)),
            "certificatefile" => self.certificates.push(raw(word)),
            "identitiesonly" => first(&mut self.identities_only, flag()?),
            "identityagent" => first(&mut self.agent, (agent(word)?, d.place.clone())),
            // The first of ProxyJump and ProxyCommand disables the other (readconf.c).
            "proxycommand" if self.jump.is_some() => {}
            "proxycommand" if word.eq_ignore_ascii_case("none") => self.jump = Some(Vec::new()),
            "proxycommand" => {
                let (jump, unchecked) = jump_and_unchecked(&d.words.join(" "))?;
                self.jump = Some(jumps(&[jump]));
                unchecked.iter().for_each(|option| self.not_obeyed(d, option));
            }
            "proxyjump" => first(&mut self.jump, jumps(&d.words)),
            "userknownhostsfile" | "globalknownhostsfile" if d.words.iter().any(|file| file == "/dev/null") => {
                self.not_obeyed(d, &format!("{} /dev/null", d.keyword));
            }
            "userknownhostsfile" => first(&mut self.user_known_hosts, known_hosts(raws())),
            "globalknownhostsfile" => first(&mut self.global_known_hosts, known_hosts(raws())),
            "hostkeyalias" => first(&mut self.host_key_alias, raw(word)),
            "connecttimeout" if word.eq_ignore_ascii_case("none") => {}
            "connecttimeout" => first(&mut self.connect_timeout, seconds(d, word)?),
            "serveraliveinterval" => first(&mut self.alive_interval, seconds(d, word)?),
            "serveralivecountmax" => {
                let count = word.parse().map_err(|_| format!("{} {word}: expected a number", d.keyword))?;
                first(&mut self.alive_count, count);
            }
            "pubkeyauthentication" => first(&mut self.publickey, !matches!(words::yes(word), Some(false))),
            "passwordauthentication" => first(&mut self.password, flag()?),
            "kbdinteractiveauthentication" | "challengeresponseauthentication" | "skeyauthentication" => {
                first(&mut self.keyboard, flag()?)
            }
            "stricthostkeychecking" => self.strict(d, word),
            "ignoreunknown" => {
                let lower = d.words.join(",").to_ascii_lowercase();
                first(&mut self.ignore_unknown, lower.split(',').map(WildMatch::new).collect());
            }
            other => return Err(format!("unknown directive {other}")),
        }
        Ok(())
    }

    /// Checks StrictHostKeyChecking. quorate always uses `yes`, and `ask` has the same effect here, since there is no
    /// one to ask. Anything weaker is named and not obeyed.
    fn strict(&mut self, d: &Directive, word: &str) {
        let is_first = self.strict.replace(()).is_none();
        if is_first && !matches!(word.to_ascii_lowercase().as_str(), "yes" | "true" | "ask") {
            self.not_obeyed(d, &format!("StrictHostKeyChecking {word}"));
        }
    }

    /// Notes a setting that asks to trust any host key.
    fn not_obeyed(&mut self, d: &Directive, what: &str) {
        self.warnings.push(format!("{}: {what} has no effect: host keys are always checked", d.place));
    }
}

fn first<T>(slot: &mut Option<T>, value: T) {
    slot.get_or_insert(value);
}

fn seconds(d: &Directive, word: &str) -> Result<Duration, String> {
    words::time(word).ok_or_else(|| format!("{} {word}: expected a time", d.keyword))
}

fn agent(word: &str) -> Result<Agent, String> {
    match word {
        "none" => Ok(Agent::None),
        "SSH_AUTH_SOCK" => Ok(Agent::Variable(word.to_owned())),
        _ if word.starts_with("${") => Ok(Agent::Socket(word.to_owned())),
        _ => {
            Ok(word.strip_prefix('$').map_or_else(|| Agent::Socket(word.to_owned()), |v| Agent::Variable(v.to_owned())))
        }
    }
}

fn jumps(words: &[String]) -> Vec<String> {
    let list = words.join(" ");
    if list.eq_ignore_ascii_case(Target::DIRECT) {
        return Vec::new();
    }
    list.split(',').map(|j| j.trim().to_owned()).collect()
}

fn known_hosts(files: Vec<Raw>) -> Vec<Raw> {
    files.into_iter().filter(|(f, _)| !f.eq_ignore_ascii_case("none")).collect()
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
}

impl Tokens<'_> {
    /// Replaces the tokens in a word.
    ///
    /// # Errors
    /// An unknown token.
    pub(crate) fn expand(&self, word: &str) -> Result<String, String> {
        // The value of a variable is not searched for tokens.
        let word = &with_variables(word, |value| value.replace('%', "%%"))?;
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
                Some(kind @ ('l' | 'L')) => {
                    let own = rustix::system::uname().nodename().to_string_lossy().into_owned();
                    out.push_str(if kind == 'L' { own.split('.').next().unwrap_or_default() } else { &own });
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
    /// An unknown token, or the home directory of another user.
    pub(crate) fn path(&self, word: &str) -> Result<PathBuf, String> {
        let path = match word.strip_prefix("~/") {
            Some(rest) => return Ok(self.home.join(self.expand(rest)?)),
            None => self.expand(word)?,
        };
        if path.starts_with('~') {
            return Err(format!("{word}: only ~/ is expanded"));
        }
        Ok(PathBuf::from(path))
    }
}
