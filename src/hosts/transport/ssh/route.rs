//! Resolves a target into the hops that lead to it, each with its name, user, keys and known_hosts files.

use std::path::{Path, PathBuf};
use std::time::Duration;

use secrecy::SecretString;

use super::config::{Agent, Family, FileLine, Files, HostConfig, Raw, Tokens};
use super::jump::JumpText;
use super::names::{check_host, check_user};
use crate::transport::session::{ConnectError, Target};

/// The maximum number of jump hosts of one target. Two are rare, three unheard of; the limit also ends loops in
/// `ProxyJump`.
const JUMPS: usize = 4;

/// The time limit for one hop unless the target or ssh_config sets it. A login through a loaded sshd with PAM takes a few seconds.
const HOP_TIMEOUT: Duration = Duration::from_secs(20);

/// A key file to log in with.
#[derive(Clone, Debug)]
pub(super) struct Identity {
    pub(super) path: PathBuf,
    /// The source that named the file, so that it is an error if it is not a key; none for the default names.
    pub(super) named: Option<Source>,
}

/// The source that named a key file.
#[derive(Clone, Debug)]
pub(super) enum Source {
    /// The inventory or the command line: the file must exist.
    Target,
    /// ssh_config: the file may be missing, as with `ssh`.
    Config(FileLine),
}

/// A connection to make.
#[derive(Clone, Debug)]
pub(super) struct Hop {
    /// The name in messages: the inventory's name, or the jump host as given.
    pub(super) label: String,
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) family: Family,
    pub(super) user: String,
    pub(super) alias: Option<String>,
    pub(super) known_hosts: Vec<PathBuf>,
    pub(super) identities: Vec<Identity>,
    pub(super) certificates: Vec<PathBuf>,
    pub(super) identities_only: bool,
    /// The socket of the agent.
    pub(super) agent: Option<PathBuf>,
    pub(super) publickey: bool,
    pub(super) password: Option<SecretString>,
    pub(super) password_method: bool,
    pub(super) keyboard_method: bool,
    pub(super) timeout: Duration,
    pub(super) alive: (Duration, usize),
}

impl Hop {
    /// Returns `user@host:port`, which is equal for two hops that can share a connection if the routes to them are
    /// equal.
    pub(super) fn endpoint(&self) -> String {
        format!("{}@{}:{}", self.user, self.host, self.port)
    }
}

/// Everything apart from the target that a route depends on.
pub(super) struct Around<'a> {
    pub(super) files: &'a Files,
    pub(super) home: &'a Path,
    pub(super) local_user: &'a str,
    pub(super) known_hosts: &'a [PathBuf],
    pub(super) alive: (Duration, usize),
}

/// The settings for one hop: those of the target, or those of a jump host.
struct Wanted<'a> {
    label: &'a str,
    address: &'a str,
    port: Option<u16>,
    user: Option<&'a str>,
    target: Option<&'a Target>,
}

impl<'a> Wanted<'a> {
    /// Returns the settings of a jump host, if ssh(1) would accept its name and its port.
    fn of_jump(written: &'a str) -> Result<Self, String> {
        let jump = JumpText::parse(written);
        let (host, port) = jump.host_and_port()?;
        let port = match port {
            Some(port) => Some(port.parse::<u16>().ok().filter(|port| *port != 0).ok_or("the port is not 1 to 65535")?),
            None => None,
        };
        check_host(host)?;
        Ok(Self { label: host, address: host, port, user: jump.user, target: None })
    }
}

/// Returns the routes to a target in the order in which they are tried, each with its hops and the target last, and warnings about ignored
/// directives.
///
/// # Errors
/// [`ConnectError::Config`] if a route is invalid.
pub(super) fn routes(around: &Around<'_>, target: &Target) -> Result<(Vec<Vec<Hop>>, Vec<String>), ConnectError> {
    let fault = |detail: String| ConnectError::Config { host: target.name.clone(), detail };
    let wanted = Wanted {
        label: &target.name,
        address: &target.address,
        port: target.port,
        user: target.user.as_deref(),
        target: Some(target),
    };
    let (hop, config) = around.hop(&wanted).map_err(fault)?;
    let mut warnings = config.warnings;
    let given = if target.jump.is_empty() { config.jump.unwrap_or_default() } else { target.jump.clone() };
    let mut routes = vec![around.route(&given, &hop, &target.address, &mut warnings).map_err(fault)?];
    let direct = routes.iter().all(|hops| jumps_of(hops).is_empty());
    for given in target.fallbacks.iter().filter(|_| !direct) {
        let wrong = |detail: String| fault(format!("quorate_fallback_jumps: {}: {detail}", given.join(",")));
        let next = around.route(given, &hop, &target.address, &mut warnings).map_err(wrong)?;
        // If the earlier route fails, this one fails too: it would not be a real alternative.
        let same = |known: &&Vec<Hop>| begins_with(jumps_of(&next), jumps_of(known));
        if let Some(known) = routes.iter().find(same) {
            return Err(wrong(format!("leads through {}, which is an earlier route", through(known))));
        }
        routes.push(next);
    }
    if direct && !target.fallbacks.is_empty() {
        warnings.push(format!(
            "{}: quorate_fallback_jumps is not used: the host is reached without a jump host",
            target.name
        ));
    }
    Ok((routes, warnings))
}

/// Returns the hops before the target.
pub(super) fn jumps_of(hops: &[Hop]) -> &[Hop] {
    hops.split_last().map_or(&[], |(_, jumps)| jumps)
}

fn begins_with(jumps: &[Hop], with: &[Hop]) -> bool {
    jumps.len() >= with.len() && jumps.iter().zip(with).all(|(one, other)| one.endpoint() == other.endpoint())
}

/// Returns the names of a route's jump hosts, separated by commas, with the port if it is not 22.
pub(super) fn through(hops: &[Hop]) -> String {
    let name = |hop: &Hop| match (hop.port, hop.label.contains(':')) {
        (22, _) => hop.label.clone(),
        (port, true) => format!("[{}]:{port}", hop.label),
        (port, false) => format!("{}:{port}", hop.label),
    };
    jumps_of(hops).iter().map(name).collect::<Vec<_>>().join(",")
}

/// Expands the tokens in `ProxyJump`, which refer to the host that it leads to.
fn expand_jumps(given: &[String], hop: &Hop, name: &str) -> Result<Vec<String>, String> {
    let tokens = Tokens {
        home: Path::new(""),
        local_user: "",
        name,
        host: &hop.host,
        port: hop.port,
        user: &hop.user,
        alias: None,
    };
    given.iter().filter(|j| !j.eq_ignore_ascii_case(Target::DIRECT)).map(|j| tokens.expand(j)).collect()
}

impl Around<'_> {
    /// Returns the hops through the given jump hosts, followed by `last`, the hop to the target at `address`.
    fn route(
        &self,
        given: &[String],
        last: &Hop,
        address: &str,
        warnings: &mut Vec<String>,
    ) -> Result<Vec<Hop>, String> {
        let mut hops = Vec::new();
        self.jumps(&expand_jumps(given, last, address)?, &mut hops, warnings, 0)?;
        if hops.len() > JUMPS {
            return Err(format!("{} jump hosts; at most {JUMPS} are supported", hops.len()));
        }
        hops.push(last.clone());
        Ok(hops)
    }

    /// Resolves the jump hosts as `ssh -J a,b` does: the first is reached as ssh_config says, each other through the
    /// one before it.
    fn jumps(
        &self,
        given: &[String],
        hops: &mut Vec<Hop>,
        warnings: &mut Vec<String>,
        depth: usize,
    ) -> Result<(), String> {
        if depth > JUMPS {
            return Err(format!("ProxyJump leads through more than {JUMPS} hosts; is it a loop?"));
        }
        for (index, spec) in given.iter().enumerate() {
            let wanted = Wanted::of_jump(spec).map_err(|why| format!("jump host {spec:?}: {why}"))?;
            let (hop, config) = self.hop(&wanted).map_err(|e| format!("jump host {spec}: {e}"))?;
            warnings.extend(config.warnings);
            if index == 0 {
                let before = expand_jumps(&config.jump.unwrap_or_default(), &hop, wanted.address)?;
                self.jumps(&before, hops, warnings, depth + 1)?;
            }
            hops.push(hop);
        }
        Ok(())
    }

    fn hop(&self, wanted: &Wanted<'_>) -> Result<(Hop, HostConfig), String> {
        check_host(wanted.address)?;
        let config = self.files.host(wanted.address)?;
        let user = wanted
            .user
            .map(str::to_owned)
            .or_else(|| config.user.clone())
            .unwrap_or_else(|| self.local_user.to_owned());
        check_user(&user)?;
        let port = wanted.port.or(config.port).unwrap_or(22);
        let mut tokens = Tokens {
            home: self.home,
            local_user: self.local_user,
            name: wanted.address,
            host: wanted.address,
            port,
            user: &user,
            alias: None,
        };
        let host = match &config.hostname {
            Some((word, place)) => tokens.expand(word).map_err(|e| format!("{place}: HostName {e}"))?,
            None => wanted.address.to_owned(),
        };
        check_host(&host)?;
        tokens.host = &host;
        let alias = match &config.host_key_alias {
            Some((word, place)) => Some(tokens.expand(word).map_err(|e| format!("{place}: HostKeyAlias {e}"))?),
            None => None,
        };
        tokens.alias = alias.as_deref();
        let interval = config.alive_interval.filter(|i| !i.is_zero()).unwrap_or(self.alive.0);
        let hop = Hop {
            label: wanted.label.to_owned(),
            family: config.family.unwrap_or_default(),
            alias: alias.clone(),
            known_hosts: self.known_hosts(&config, &tokens)?,
            identities: self.identities(&config, &tokens, wanted.target)?,
            certificates: paths(&config.certificates, &tokens)?,
            identities_only: config.identities_only.unwrap_or(false),
            agent: agent(config.agent.as_ref(), &tokens)?,
            publickey: config.publickey.unwrap_or(true),
            password: wanted.target.and_then(|t| t.password.clone()),
            password_method: config.password.unwrap_or(true),
            keyboard_method: config.keyboard.unwrap_or(true),
            timeout: wanted.target.and_then(|t| t.connect_timeout).or(config.connect_timeout).unwrap_or(HOP_TIMEOUT),
            alive: (interval, config.alive_count.unwrap_or(self.alive.1)),
            host: host.clone(),
            port,
            user: user.clone(),
        };
        Ok((hop, config))
    }

    /// Returns the user's files, the system's files, and those that the operator named.
    fn known_hosts(&self, config: &HostConfig, tokens: &Tokens<'_>) -> Result<Vec<PathBuf>, String> {
        let mut files = self.known_hosts.to_vec();
        match &config.user_known_hosts {
            Some(given) => files.extend(paths(given, tokens)?),
            None => files.extend(["known_hosts", "known_hosts2"].map(|f| self.home.join(".ssh").join(f))),
        }
        match &config.global_known_hosts {
            Some(given) => files.extend(paths(given, tokens)?),
            None => files.extend(["/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"].map(PathBuf::from)),
        }
        Ok(files)
    }

    /// Returns the inventory's key and those of ssh_config; the default names only if there are none.
    fn identities(
        &self,
        config: &HostConfig,
        tokens: &Tokens<'_>,
        target: Option<&Target>,
    ) -> Result<Vec<Identity>, String> {
        let mut identities = Vec::new();
        if let Some(path) = target.and_then(|t| t.identity.as_ref()) {
            let path = match path.strip_prefix("~") {
                Ok(rest) => self.home.join(rest),
                Err(_) => path.clone(),
            };
            identities.push(Identity { path, named: Some(Source::Target) });
        }
        for (word, place) in &config.identities {
            let path = tokens.path(word).map_err(|e| format!("{place}: IdentityFile {e}"))?;
            identities.push(Identity { path, named: Some(Source::Config(place.clone())) });
        }
        if identities.is_empty() {
            let defaults = ["id_ed25519", "id_ecdsa", "id_rsa"].map(|n| self.home.join(".ssh").join(n));
            identities.extend(defaults.into_iter().map(|path| Identity { path, named: None }));
        }
        Ok(identities)
    }
}

fn paths(raws: &[Raw], tokens: &Tokens<'_>) -> Result<Vec<PathBuf>, String> {
    raws.iter().map(|(word, place)| tokens.path(word).map_err(|e| format!("{place}: {e}"))).collect()
}

fn agent(given: Option<&(Agent, FileLine)>, tokens: &Tokens<'_>) -> Result<Option<PathBuf>, String> {
    let variable = |name: &str| std::env::var_os(name).filter(|v| !v.is_empty()).map(PathBuf::from);
    match given {
        Some((Agent::None, _)) => Ok(None),
        Some((Agent::Variable(name), _)) => Ok(variable(name)),
        Some((Agent::Socket(word), place)) => {
            tokens.path(word).map(Some).map_err(|e| format!("{place}: IdentityAgent {e}"))
        }
        None => Ok(variable("SSH_AUTH_SOCK")),
    }
}

#[cfg(test)]
mod tests;
