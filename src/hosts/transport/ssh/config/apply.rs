//! The settings of ssh_config for one host; the first value of a directive wins.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::super::jump::JumpText;
use super::directive::{Treatment, nearest, treatment};
use super::machine::Machine;
use super::read::{Directive, Origin};
use super::tokens::Tokens;
use super::words;

/// The file that stands for no known_hosts.
const NOWHERE: &str = "/dev/null";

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

/// A word of the configuration with its `~` and tokens unexpanded, and where it is written.
pub(crate) type Raw = (String, Origin);

/// The way to a host. The first `ProxyJump` or `ProxyCommand` disables all others (readconf.c).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Proxy {
    /// The jump hosts in the order of connection; empty for `none`.
    Jumps(Vec<String>),
    /// A command.
    Command(Raw),
}

/// `CanonicalizeHostname`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Canonicalize {
    No,
    /// For hosts without a proxy.
    Direct,
    Always,
}

/// The settings of ssh_config for one host; words with tokens are expanded once the final host, port and user are
/// known.
#[derive(Clone, Debug, Default)]
pub(crate) struct HostConfig {
    /// The host as it is named.
    name: String,
    /// The host to connect to, once the first pass is over.
    pub(super) host: Option<String>,
    pub(super) hostname: Option<Raw>,
    pub(super) user: Option<String>,
    pub(super) port: Option<u16>,
    pub(super) tag: Option<String>,
    pub(super) canonicalize: Option<Canonicalize>,
    pub(super) canonical_domains: Option<Vec<String>>,
    pub(super) canonical_dots: Option<usize>,
    pub(super) canonical_fallback: Option<bool>,
    /// `RefuseConnection`.
    pub(super) refusal: Option<Raw>,
    /// Every `IdentityFile`, in order; `None` leaves the default names.
    pub(crate) identities: Option<Vec<Raw>>,
    /// Every `CertificateFile`, in order.
    pub(crate) certificates: Vec<Raw>,
    pub(crate) identities_only: Option<bool>,
    /// `IdentityAgent`.
    pub(crate) agent: Option<(Agent, Origin)>,
    /// `ForwardAgent`; without an agent of its own for `yes`.
    pub(crate) forward_agent: Option<(Option<Agent>, Origin)>,
    pub(crate) proxy: Option<Proxy>,
    /// `ProxyUseFdpass`.
    pub(crate) passes_socket: Option<bool>,
    pub(crate) user_known_hosts: Option<Vec<Raw>>,
    pub(crate) global_known_hosts: Option<Vec<Raw>>,
    /// Whether the first `UserKnownHostsFile` starts with `/dev/null`.
    pub(crate) discards_keys: Option<bool>,
    /// Whether `StrictHostKeyChecking` lets an unknown key pass. `ask` does not, since there is no one to ask.
    pub(crate) accepts_new_keys: Option<bool>,
    /// `NoHostAuthenticationForLocalhost`.
    pub(crate) trusts_localhost: Option<bool>,
    /// `HashKnownHosts`.
    pub(crate) hashes_names: Option<bool>,
    pub(crate) host_key_alias: Option<String>,
    /// `CheckHostIP`.
    pub(crate) checks_address: Option<bool>,
    pub(crate) family: Option<Family>,
    pub(crate) bind_address: Option<String>,
    pub(crate) connect_timeout: Option<Duration>,
    /// `ServerAliveInterval`.
    pub(crate) alive_interval: Option<Duration>,
    /// `ServerAliveCountMax`.
    pub(crate) alive_count: Option<usize>,
    /// `PreferredAuthentications`.
    pub(crate) methods: Option<String>,
    /// `PubkeyAuthentication`.
    pub(crate) publickey: Option<bool>,
    /// `PasswordAuthentication`.
    pub(crate) password: Option<bool>,
    /// `KbdInteractiveAuthentication`.
    pub(crate) keyboard: Option<bool>,
    /// `NumberOfPasswordPrompts`.
    pub(crate) prompts: Option<usize>,
    /// `GSSAPIAuthentication`.
    pub(crate) gssapi: Option<bool>,
    /// `GSSAPIKeyExchange`.
    pub(crate) gssapi_exchange: Option<bool>,
    /// `HostbasedAuthentication`.
    pub(crate) hostbased: Option<bool>,
    /// Whether a `PKCS11Provider` is named.
    pub(crate) has_card: Option<bool>,
    pub(crate) control_path: Option<Raw>,
    /// The lists of algorithms, by their keywords.
    pub(crate) algorithms: BTreeMap<String, String>,
    /// `RequiredRSASize`.
    pub(crate) rsa_bits: Option<usize>,
    /// The patterns of `SendEnv`.
    pub(crate) sent_variables: Vec<String>,
    /// The `NAME=value` words of `SetEnv`.
    pub(crate) set_variables: Option<Vec<String>>,
    /// The directives that only `ssh` can obey, by their keywords; `None` for those that have their default.
    pub(crate) by_ssh: BTreeMap<String, Option<Origin>>,
    /// The ignored directives, one per line.
    pub(crate) warnings: Vec<String>,
    ignore_unknown: Option<String>,
}

impl HostConfig {
    /// Returns the settings before any directive is applied.
    pub(crate) fn new(name: &str, user: Option<&str>, port: Option<u16>) -> Self {
        Self { name: name.to_owned(), user: user.map(str::to_owned), port, ..Self::default() }
    }

    /// Returns the values of the tokens, as far as the settings are known.
    pub(crate) fn tokens<'a>(&'a self, machine: &'a Machine) -> Tokens<'a> {
        let last_jump = match &self.proxy {
            Some(Proxy::Jumps(jumps)) => jumps.last().and_then(|jump| JumpText::parse(jump).host_and_port().ok()),
            _ => None,
        };
        Tokens {
            home: &machine.home,
            local_user: machine.user(),
            name: &self.name,
            host: self.host.as_deref().unwrap_or(&self.name),
            port: self.port.unwrap_or(22),
            user: self.user.as_deref().unwrap_or_else(|| machine.user()),
            alias: self.host_key_alias.as_deref(),
            jump: last_jump.map_or("", |(host, _)| host),
        }
    }

    /// Applies a directive.
    ///
    /// # Errors
    /// An unknown directive or an invalid value, with its origin.
    pub(crate) fn apply(&mut self, d: &Directive, machine: &Machine) -> Result<(), String> {
        self.take(d, machine).map_err(|why| format!("{}: {why}", d.origin))
    }

    /// Applies a directive; an error does not name its origin.
    pub(crate) fn take(&mut self, d: &Directive, machine: &Machine) -> Result<(), String> {
        let is_ignored = |list: &str| words::is_listed(&d.keyword, list.split(','));
        match treatment(&d.keyword) {
            Some(Treatment::Honoured) => return self.honour(d),
            Some(Treatment::Harmless) => {}
            Some(Treatment::Warned) if ["no", "none", "default"].contains(&d.word()) => {}
            Some(Treatment::Warned) => self.warn(d, &format!("{} is not used", d.keyword)),
            Some(Treatment::Algorithms) => {
                let keyword = d.keyword.replace("keytypes", "algorithms");
                self.algorithms.entry(keyword).or_insert_with(|| d.word().to_owned());
            }
            Some(Treatment::BySsh(default)) => {
                let is_set = !d.word().eq_ignore_ascii_case(default);
                self.by_ssh.entry(d.keyword.clone()).or_insert_with(|| is_set.then(|| d.origin.clone()));
            }
            None if self.ignore_unknown.as_deref().is_some_and(is_ignored) => {}
            None if machine.ssh_accepts(&format!("{} {}", d.keyword, d.rest)) => {
                self.warn(d, &format!("{} is unknown to quorate, and is not used", d.keyword));
            }
            None => {
                let hint = nearest(&d.keyword).map(|n| format!("; did you mean {n}?")).unwrap_or_default();
                return Err(format!("unknown directive {}{hint}", d.keyword));
            }
        }
        Ok(())
    }

    fn honour(&mut self, d: &Directive) -> Result<(), String> {
        let word = d.word();
        let raw = || (word.to_owned(), d.origin.clone());
        let is_none = word.eq_ignore_ascii_case("none");
        match d.keyword.as_str() {
            "hostname" => first(&mut self.hostname, raw()),
            "user" => first(&mut self.user, word.to_owned()),
            "port" => first(&mut self.port, port(word)?),
            "tag" => first(&mut self.tag, word.to_owned()),
            "canonicalizehostname" => first(&mut self.canonicalize, canonicalize(d)?),
            "canonicaldomains" => first(&mut self.canonical_domains, domains(d)),
            "canonicalizemaxdots" => first(&mut self.canonical_dots, number(d)?),
            "canonicalizefallbacklocal" => first(&mut self.canonical_fallback, flag(d)?),
            "refuseconnection" => first(&mut self.refusal, raw()),
            "addressfamily" => first(&mut self.family, family(word)?),
            "bindaddress" => first(&mut self.bind_address, word.to_owned()),
            "identityfile" | "identityfile2" if is_none => first(&mut self.identities, Vec::new()),
            "identityfile" | "identityfile2" => add(self.identities.get_or_insert_default(), raw()),
            "certificatefile" if is_none => {}
            "certificatefile" => add(&mut self.certificates, raw()),
            "identitiesonly" => first(&mut self.identities_only, flag(d)?),
            "identityagent" => first(&mut self.agent, (agent(word), d.origin.clone())),
            "forwardagent" => first(&mut self.forward_agent, (forwarded_agent(word), d.origin.clone())),
            "proxycommand" | "proxyjump" if is_none => first(&mut self.proxy, Proxy::Jumps(Vec::new())),
            "proxycommand" => first(&mut self.proxy, Proxy::Command((d.rest.clone(), d.origin.clone()))),
            "proxyjump" => first(&mut self.proxy, Proxy::Jumps(jumps(d))),
            "proxyusefdpass" => first(&mut self.passes_socket, flag(d)?),
            "userknownhostsfile" => {
                first(&mut self.discards_keys, word == NOWHERE);
                // The usual files may have an older key of the host, or revoke one.
                if !names_no_file(d) {
                    first(&mut self.user_known_hosts, known_hosts(d));
                }
            }
            "globalknownhostsfile" if names_no_file(d) => {}
            "globalknownhostsfile" => first(&mut self.global_known_hosts, known_hosts(d)),
            "hostkeyalias" => first(&mut self.host_key_alias, word.to_ascii_lowercase()),
            "checkhostip" => first(&mut self.checks_address, flag(d)?),
            "stricthostkeychecking" => first(&mut self.accepts_new_keys, accepts_new_keys(d)?),
            "hashknownhosts" => first(&mut self.hashes_names, flag(d)?),
            "nohostauthenticationforlocalhost" => first(&mut self.trusts_localhost, flag(d)?),
            "connecttimeout" if is_none => {}
            "connecttimeout" => first(&mut self.connect_timeout, seconds(d)?),
            "serveraliveinterval" => first(&mut self.alive_interval, seconds(d)?),
            "serveralivecountmax" => first(&mut self.alive_count, number(d)?),
            "preferredauthentications" => first(&mut self.methods, word.to_owned()),
            "pubkeyauthentication" => first(&mut self.publickey, words::yes(word) != Some(false)),
            "passwordauthentication" => first(&mut self.password, flag(d)?),
            "kbdinteractiveauthentication" | "challengeresponseauthentication" | "skeyauthentication" => {
                first(&mut self.keyboard, flag(d)?);
            }
            "numberofpasswordprompts" => first(&mut self.prompts, number(d)?),
            "gssapiauthentication" => first(&mut self.gssapi, flag(d)?),
            "gssapikeyexchange" => first(&mut self.gssapi_exchange, flag(d)?),
            "hostbasedauthentication" => first(&mut self.hostbased, flag(d)?),
            "pkcs11provider" | "smartcarddevice" => first(&mut self.has_card, !is_none),
            "controlpath" => first(&mut self.control_path, raw()),
            "requiredrsasize" | "rsaminsize" => first(&mut self.rsa_bits, number(d)?),
            "sendenv" => d.words.iter().for_each(|pattern| self.send_variables(pattern)),
            "setenv" => first(&mut self.set_variables, d.words.clone()),
            "ignoreunknown" => first(&mut self.ignore_unknown, d.words.join(",").to_ascii_lowercase()),
            other => return Err(format!("unknown directive {other}")),
        }
        Ok(())
    }

    /// Adds a pattern of `SendEnv`; one that starts with `-` removes earlier ones.
    fn send_variables(&mut self, pattern: &str) {
        match pattern.strip_prefix('-') {
            Some(removed) => self.sent_variables.retain(|earlier| !words::is_listed(earlier, [removed])),
            None => self.sent_variables.push(pattern.to_owned()),
        }
    }

    fn warn(&mut self, d: &Directive, text: &str) {
        let warning = format!("{}: {text}", d.origin);
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }
}

fn first<T>(slot: &mut Option<T>, value: T) {
    slot.get_or_insert(value);
}

/// Adds a file unless it is in the list, as it is in the second pass.
fn add(files: &mut Vec<Raw>, file: Raw) {
    if files.iter().all(|(known, _)| *known != file.0) {
        files.push(file);
    }
}

fn flag(d: &Directive) -> Result<bool, String> {
    words::yes(d.word()).ok_or_else(|| format!("{} {}: expected yes or no", d.keyword, d.word()))
}

fn number(d: &Directive) -> Result<usize, String> {
    d.word().parse().map_err(|_| format!("{} {}: expected a number", d.keyword, d.word()))
}

fn seconds(d: &Directive) -> Result<Duration, String> {
    // OpenSSH keeps times in an int.
    let time = words::time(d.word()).filter(|time| i32::try_from(time.as_secs()).is_ok());
    time.ok_or_else(|| format!("{} {}: expected a time", d.keyword, d.word()))
}

fn port(word: &str) -> Result<u16, String> {
    let port = word.parse().ok().or_else(|| Machine::port_of(word)).filter(|port| *port != 0);
    port.ok_or_else(|| format!("`{word}` is not a port: expected 1 to 65535"))
}

fn canonicalize(d: &Directive) -> Result<Canonicalize, String> {
    if d.word().eq_ignore_ascii_case("always") {
        return Ok(Canonicalize::Always);
    }
    Ok(if flag(d)? { Canonicalize::Direct } else { Canonicalize::No })
}

fn domains(d: &Directive) -> Vec<String> {
    let domains = d.words.iter().map(|domain| domain.trim_end_matches('.').to_ascii_lowercase());
    domains.filter(|domain| domain != "none").collect()
}

fn agent(word: &str) -> Agent {
    match word {
        "none" => Agent::None,
        "SSH_AUTH_SOCK" => Agent::Variable(word.to_owned()),
        _ if word.starts_with("${") => Agent::Socket(word.to_owned()),
        _ => word.strip_prefix('$').map_or_else(|| Agent::Socket(word.to_owned()), |v| Agent::Variable(v.to_owned())),
    }
}

fn forwarded_agent(word: &str) -> Option<Agent> {
    match words::yes(word) {
        Some(true) => None,
        Some(false) => Some(Agent::None),
        None => Some(agent(word)),
    }
}

fn jumps(d: &Directive) -> Vec<String> {
    d.words.join(" ").split(',').map(|jump| jump.trim().to_owned()).collect()
}

fn accepts_new_keys(d: &Directive) -> Result<bool, String> {
    match d.word().to_ascii_lowercase().as_str() {
        "yes" | "true" | "ask" => Ok(false),
        "no" | "false" | "off" | "accept-new" => Ok(true),
        _ => Err(format!("StrictHostKeyChecking {}: expected yes, no, ask or accept-new", d.word())),
    }
}

fn names_no_file(d: &Directive) -> bool {
    d.words.iter().all(|file| file == NOWHERE)
}

fn known_hosts(d: &Directive) -> Vec<Raw> {
    let files = d.words.iter().filter(|file| !file.eq_ignore_ascii_case("none") && *file != NOWHERE);
    files.map(|file| (file.clone(), d.origin.clone())).collect()
}
