//! One connection to make, with the settings of ssh_config expanded: its name, user, keys and known_hosts files.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use russh::MethodKind;
use secrecy::{ExposeSecret as _, SecretString};

use super::algorithms::Algorithms;
use super::config::words::is_listed;
use super::config::{Agent, Family, HostConfig, Origin, Raw, Tokens};

/// The time limit for the connection and the key exchange, unless the target or ssh_config sets it.
pub(super) const HOP_TIMEOUT: Duration = Duration::from_secs(20);

/// The time limit for `ConnectTimeout 0`, which means none. TCP and sshd give up long before.
const NO_TIMEOUT: Duration = Duration::from_secs(3600);

/// The key files of `ssh`, in its order.
const KEY_FILES: [&str; 5] = ["id_rsa", "id_ecdsa", "id_ecdsa_sk", "id_ed25519", "id_ed25519_sk"];

/// The methods without `PreferredAuthentications`. `ssh` puts the questions before the password, but a question that gets no answer ends the login.
const METHODS: &str = "gssapi-with-mic,hostbased,publickey,password,keyboard-interactive";

/// The variables that are not sent: commands run under LC_ALL=C and without colours (Debian's ssh_config sends these).
const LOCALE: [&str; 5] = ["LANG", "LANGUAGE", "LC_*", "COLORTERM", "NO_COLOR"];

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
    Config(Origin),
}

/// What this machine's `ssh` needs to make the connection in quorate's place.
#[derive(Clone, Debug, Default)]
pub(super) struct ForSsh {
    /// The host as it is named, so that `ssh` finds the same lines in ssh_config.
    pub(super) name: String,
    /// `-F`, and the options of the inventory.
    pub(super) arguments: Vec<String>,
    /// The setting that only `ssh` can obey, if there is one.
    pub(super) needed_for: Option<String>,
    /// `ControlPath`.
    pub(super) control_path: Option<PathBuf>,
    /// Whether a `PKCS11Provider` is named.
    pub(super) has_card: bool,
    /// Whether `GSSAPIKeyExchange` is on, with which `ssh` would check no host key.
    pub(super) exchanges_by_gssapi: bool,
}

/// A connection to make.
#[derive(Clone, Debug)]
pub(super) struct Hop {
    /// The name in messages: the inventory's name, or the jump host as given.
    pub(super) label: String,
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) family: Family,
    pub(super) bind_address: Option<String>,
    /// The `ProxyCommand` that connects to the host from this machine.
    pub(super) command: Option<String>,
    /// The command that connects to the host from the jump host before it, in place of forwarding.
    pub(super) relay: Option<String>,
    pub(super) user: String,
    pub(super) alias: Option<String>,
    pub(super) known_hosts: Vec<PathBuf>,
    /// The files that may take a new key of the host, in order of preference; none if an unknown key is refused.
    pub(super) files_for_new_keys: Vec<PathBuf>,
    /// `HashKnownHosts`.
    pub(super) hashes_names: bool,
    /// `CheckHostIP`.
    pub(super) checks_address: bool,
    pub(super) algorithms: Algorithms,
    /// The login methods that may be tried, in their order.
    pub(super) methods: Vec<MethodKind>,
    pub(super) identities: Vec<Identity>,
    pub(super) certificates: Vec<PathBuf>,
    pub(super) identities_only: bool,
    /// The socket of the agent.
    pub(super) agent: Option<PathBuf>,
    /// The socket of the agent that commands on the host may use.
    pub(super) forwarded_agent: Option<PathBuf>,
    /// The variables of `SendEnv` and `SetEnv`.
    pub(super) environment: Vec<(String, String)>,
    pub(super) password: Option<SecretString>,
    /// Whether it is a jump host. It never gets the inventory's password, so the operator is asked for one.
    pub(super) is_jump: bool,
    /// A part of the question for the password, if it is not a usual one.
    pub(super) password_prompt: Option<String>,
    pub(super) timeout: Duration,
    pub(super) alive: (Duration, usize),
    pub(super) ssh: ForSsh,
}

impl Hop {
    /// Returns the hop with the settings of ssh_config. `key` comes before its key files, and `alive` is the default for keepalives.
    ///
    /// # Errors
    /// A word that cannot be expanded.
    pub(super) fn new(
        config: &HostConfig,
        tokens: &Tokens<'_>,
        key: Option<PathBuf>,
        alive: (Duration, usize),
    ) -> Result<Self, String> {
        let agent = match &config.agent {
            Some((agent, origin)) => socket(agent, origin, tokens)?,
            None => variable("SSH_AUTH_SOCK"),
        };
        let forwarded_agent = match &config.forward_agent {
            Some((Some(other), origin)) => socket(other, origin, tokens)?,
            Some((None, _)) => agent.clone(),
            None => None,
        };
        let timeout = config.connect_timeout.map(|limit| if limit.is_zero() { NO_TIMEOUT } else { limit });
        let interval = config.alive_interval.filter(|interval| !interval.is_zero()).unwrap_or(alive.0);
        Ok(Self {
            label: tokens.name.to_owned(),
            host: tokens.host.to_owned(),
            port: tokens.port,
            family: config.family.unwrap_or_default(),
            bind_address: config.bind_address.clone(),
            command: None,
            relay: None,
            user: tokens.user.to_owned(),
            alias: config.host_key_alias.as_deref().map(|alias| tokens.expand(alias)).transpose()?,
            known_hosts: known_hosts(config, tokens)?,
            files_for_new_keys: Vec::new(),
            hashes_names: config.hashes_names.unwrap_or(false),
            checks_address: config.checks_address.unwrap_or(false),
            algorithms: Algorithms { lists: config.algorithms.clone(), rsa_bits: config.rsa_bits },
            methods: methods(config),
            identities: identities(config, tokens, key)?,
            certificates: paths(&config.certificates, tokens)?,
            identities_only: config.identities_only.unwrap_or(false),
            agent,
            forwarded_agent,
            environment: environment(config),
            password: None,
            is_jump: true,
            password_prompt: None,
            timeout: timeout.unwrap_or(HOP_TIMEOUT),
            alive: (interval, config.alive_count.unwrap_or(alive.1)),
            ssh: for_ssh(config, tokens),
        })
    }

    /// Lets the hop accept an unknown key if ssh_config says so. `own` is quorate's own file, which takes the key if the user's file cannot. Call
    /// this before files are added that ssh_config does not name.
    pub(super) fn allow_new_keys(&mut self, config: &HostConfig, own: &Path) {
        let is_localhost = self.host == "localhost" || self.host.parse().is_ok_and(|at: IpAddr| at.is_loopback());
        let is_exempt = is_localhost && config.trusts_localhost == Some(true);
        let has_no_file =
            config.discards_keys == Some(true) || config.user_known_hosts.as_ref().is_some_and(Vec::is_empty);
        if is_exempt || config.accepts_new_keys == Some(true) {
            let users = self.known_hosts.first().filter(|_| !has_no_file && !is_exempt);
            self.files_for_new_keys = users.cloned().into_iter().chain([own.to_owned()]).collect();
            self.known_hosts.push(own.to_owned());
        }
    }

    /// Whether an unknown host key is accepted and remembered.
    pub(super) fn accepts_new_keys(&self) -> bool {
        !self.files_for_new_keys.is_empty()
    }

    /// Returns `user@host:port`.
    pub(super) fn endpoint(&self) -> String {
        format!("{}@{}:{}", self.user, self.host, self.port)
    }

    /// Returns a text that is equal for two hops that can share a connection, or a refusal, if the routes to them are equal.
    pub(super) fn login(&self) -> String {
        let mut hasher = DefaultHasher::new();
        self.identities.iter().for_each(|identity| identity.path.hash(&mut hasher));
        (&self.certificates, self.identities_only, &self.agent, format!("{:?}", self.methods)).hash(&mut hasher);
        (self.password.as_ref().map(|password| password.expose_secret()), &self.password_prompt).hash(&mut hasher);
        (&self.command, &self.relay, &self.alias, &self.known_hosts, &self.algorithms).hash(&mut hasher);
        format!("{} {:x}", self.endpoint(), hasher.finish())
    }
}

fn methods(config: &HostConfig) -> Vec<MethodKind> {
    let may_ask = config.prompts != Some(0);
    let is_on = |method: &MethodKind| match method {
        MethodKind::PublicKey => config.publickey.unwrap_or(true),
        MethodKind::Password => may_ask && config.password.unwrap_or(true),
        MethodKind::KeyboardInteractive => may_ask && config.keyboard.unwrap_or(true),
        MethodKind::GssapiWithMic => config.gssapi.unwrap_or(false),
        MethodKind::HostBased => config.hostbased.unwrap_or(false),
        MethodKind::None => false,
    };
    let names = config.methods.as_deref().unwrap_or(METHODS).split(',');
    names.filter_map(|name| name.parse().ok()).filter(is_on).collect()
}

/// Returns the user's files and the system's.
fn known_hosts(config: &HostConfig, tokens: &Tokens<'_>) -> Result<Vec<PathBuf>, String> {
    let mut files = match &config.user_known_hosts {
        Some(given) => paths(given, tokens)?,
        None => ["known_hosts", "known_hosts2"].map(|name| tokens.home.join(".ssh").join(name)).into(),
    };
    match &config.global_known_hosts {
        Some(given) => files.extend(paths(given, tokens)?),
        None => files.extend(["/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"].map(PathBuf::from)),
    }
    Ok(files)
}

/// Returns the inventory's key and those of ssh_config; the default names only if there are none.
fn identities(config: &HostConfig, tokens: &Tokens<'_>, key: Option<PathBuf>) -> Result<Vec<Identity>, String> {
    let mut identities = Vec::new();
    if let Some(path) = key {
        // Ansible hands the name to `ssh`, which expands it.
        let expanded = path.to_str().filter(|_| !path.exists()).and_then(|word| tokens.path(word).ok());
        identities.push(Identity { path: expanded.unwrap_or(path), named: Some(Source::Target) });
    }
    for (word, origin) in config.identities.iter().flatten() {
        let path = tokens.path(word).map_err(|why| format!("{origin}: IdentityFile {why}"))?;
        if identities.iter().all(|known| known.path != path) {
            identities.push(Identity { path, named: Some(Source::Config(origin.clone())) });
        }
    }
    if identities.is_empty() && config.identities.is_none() {
        let paths = KEY_FILES.map(|name| tokens.home.join(".ssh").join(name));
        identities.extend(paths.map(|path| Identity { path, named: None }));
    }
    Ok(identities)
}

fn environment(config: &HostConfig) -> Vec<(String, String)> {
    let mut variables = Vec::new();
    if !config.sent_variables.is_empty() {
        let is_sent = |name: &str| is_listed(name, config.sent_variables.iter().map(String::as_str));
        let all =
            std::env::vars_os().filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        variables.extend(all.filter(|(name, _)| is_sent(name) && !is_listed(name, LOCALE)));
    }
    let set = config.set_variables.iter().flatten().filter_map(|word| word.split_once('='));
    variables.extend(set.map(|(name, value)| (name.to_owned(), value.to_owned())));
    variables
}

fn for_ssh(config: &HostConfig, tokens: &Tokens<'_>) -> ForSsh {
    let set = config.by_ssh.iter().find_map(|(keyword, origin)| Some(format!("{keyword} in {}", origin.as_ref()?)));
    let control_path = config.control_path.as_ref().filter(|(word, _)| word != "none");
    ForSsh {
        name: tokens.name.to_owned(),
        arguments: Vec::new(),
        needed_for: set,
        control_path: control_path.and_then(|(word, _)| tokens.path(word).ok()),
        has_card: config.has_card.unwrap_or(false),
        exchanges_by_gssapi: config.gssapi_exchange.unwrap_or(false),
    }
}

fn paths(raws: &[Raw], tokens: &Tokens<'_>) -> Result<Vec<PathBuf>, String> {
    raws.iter().map(|(word, origin)| tokens.path(word).map_err(|why| format!("{origin}: {why}"))).collect()
}

fn socket(agent: &Agent, origin: &Origin, tokens: &Tokens<'_>) -> Result<Option<PathBuf>, String> {
    match agent {
        Agent::None => Ok(None),
        Agent::Variable(name) => Ok(variable(name)),
        Agent::Socket(word) => tokens.path(word).map(Some).map_err(|why| format!("{origin}: the agent {why}")),
    }
}

fn variable(name: &str) -> Option<PathBuf> {
    std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from)
}
