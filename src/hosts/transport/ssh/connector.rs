//! [`SshConnector`]: connects to hosts, through shared connections to their jump hosts.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::Mutex as AsyncMutex;

use super::addresses::Addresses;
use super::config::Files;
use super::dial::dial;
use super::key_file::{Ask, KeyRing};
use super::known_hosts::KnownFiles;
use super::link::{Link, SshSession};
use super::refusals::Refusals;
use super::route::{Around, Hop, routes};
use super::route_choice::{Failed, RouteChoices, of_the_network};
use super::watcher::NO_ANSWER;
use crate::transport::local::LocalSession;
use crate::transport::session::{BoxFuture, ConnectError, Connector, Session, Target};

/// The settings for SSH connections.
#[derive(Clone)]
pub struct SshOptions {
    /// `-F`: use this file instead of `~/.ssh/config` and `/etc/ssh/ssh_config`; `none` uses no file.
    pub config_file: Option<PathBuf>,
    /// Files in the format of known_hosts, read in addition to those of ssh_config.
    pub known_hosts: Vec<PathBuf>,
    /// The folder that `~` stands for; by default the home directory of the user that runs quorate.
    pub home: Option<PathBuf>,
    /// The time without data from the host after which a keepalive is sent, unless ssh_config sets it.
    pub keepalive: Duration,
    /// The number of intervals without an answer after which the connection is given up. With 15 s × 3, a dead link is
    /// noticed within 45 s.
    pub keepalive_count: usize,
    /// Asks for the passphrases of keys; without it, an encrypted key that no agent holds is not used.
    pub ask: Option<Ask>,
}

/// Maximum number of hosts to name in a warning.
const NAMED: usize = 3;

impl Default for SshOptions {
    fn default() -> Self {
        Self {
            config_file: None,
            known_hosts: Vec::new(),
            home: None,
            keepalive: Duration::from_secs(15),
            keepalive_count: 3,
            ask: None,
        }
    }
}

/// Connects to hosts over SSH; hosts behind the same jump host share one connection to it.
///
/// Host keys are always checked, and nothing is ever written.
pub struct SshConnector {
    options: SshOptions,
    home: PathBuf,
    files: OnceLock<Result<Files, String>>,
    ring: KeyRing,
    addresses: Addresses,
    known_hosts: KnownFiles,
    jumps: Mutex<HashMap<String, Arc<Shared>>>,
    /// Which routes are down, for targets with several.
    choices: RouteChoices,
    refusals: Mutex<Refusals>,
    /// The endpoint for each `HostKeyAlias`, and the hosts that showed each host key.
    aliases: Mutex<HashMap<String, String>>,
    host_keys: Mutex<HashMap<String, BTreeSet<String>>>,
    /// The user that runs quorate, looked up once.
    local_user: OnceLock<String>,
    warnings: Mutex<BTreeSet<String>>,
}

/// The connection to a jump host, and the last failure to make it.
#[derive(Default)]
struct Shared {
    /// The number of attempts, so that all who waited for one attempt share its failure.
    attempts: std::sync::atomic::AtomicU64,
    state: AsyncMutex<State>,
}

#[derive(Default)]
struct State {
    link: Option<Arc<Link>>,
    failure: Option<ConnectError>,
}

impl SshConnector {
    /// Returns a connector without any connections.
    #[must_use]
    pub fn new(options: SshOptions) -> Self {
        let home = options.home.clone().or_else(std::env::home_dir).unwrap_or_else(|| PathBuf::from("/"));
        Self {
            options,
            home,
            files: OnceLock::new(),
            ring: KeyRing::default(),
            addresses: Addresses::default(),
            known_hosts: KnownFiles::default(),
            jumps: Mutex::default(),
            choices: RouteChoices::default(),
            refusals: Mutex::default(),
            aliases: Mutex::default(),
            host_keys: Mutex::default(),
            local_user: OnceLock::new(),
            warnings: Mutex::default(),
        }
    }

    /// Checks the route to a target without connecting: names, ssh_config and jump hosts.
    ///
    /// # Errors
    /// [`ConnectError::Config`] if something is wrong.
    pub fn check(&self, target: &Target) -> Result<(), ConnectError> {
        if target.local { Ok(()) } else { self.routes(target).map(drop) }
    }

    /// Returns the ignored directives of ssh_config, and hosts that show the same host key, one per line.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let mut all: Vec<String> = held(&self.warnings).iter().cloned().collect();
        for (key, hosts) in held(&self.host_keys).iter().filter(|(_, hosts)| hosts.len() > 1) {
            let named: Vec<&str> = hosts.iter().take(NAMED).map(String::as_str).collect();
            let more = hosts.len().saturating_sub(NAMED);
            let names = if more == 0 { named.join(", ") } else { format!("{} and {more} more", named.join(", ")) };
            all.push(format!("{names} show the same host key {key}; are they cloned?"));
        }
        all.sort();
        all
    }

    fn routes(&self, target: &Target) -> Result<Vec<Vec<Hop>>, ConnectError> {
        let fault = |detail: &str| ConnectError::Config { host: target.name.clone(), detail: detail.to_owned() };
        let read = || Files::read(self.options.config_file.as_deref(), &self.home);
        let files = self.files.get_or_init(read).as_ref().map_err(|e| fault(e))?;
        let local_user = self.local_user.get_or_init(local_user);
        let around = Around {
            files,
            home: &self.home,
            local_user,
            known_hosts: &self.options.known_hosts,
            alive: (self.options.keepalive, self.options.keepalive_count),
        };
        let (routes, warnings) = routes(&around, target)?;
        held(&self.warnings).extend(warnings);
        for hop in routes.iter().flatten() {
            let Some(alias) = &hop.alias else { continue };
            let endpoint = format!("{}:{}", hop.host, hop.port);
            let first = held(&self.aliases).entry(alias.clone()).or_insert_with(|| endpoint.clone()).clone();
            if first != endpoint {
                return Err(fault(&format!(
                    "HostKeyAlias {alias} stands for {first} and for {endpoint}: two hosts with one identity"
                )));
            }
        }
        Ok(routes)
    }

    async fn open(&self, target: &Target) -> Result<Arc<dyn Session>, ConnectError> {
        if target.local {
            return Ok(Arc::new(LocalSession::new(&target.name)));
        }
        let routes = self.routes(target)?;
        let several = routes.len() > 1;
        let mut attempt = self.choices.attempt(&routes);
        let mut left: VecDeque<(usize, &[Hop])> = attempt.order().collect();
        while let Some((number, hops)) = left.pop_front() {
            let error = match self.along(target, hops, several).await {
                Ok(link) => {
                    let route = several.then(|| attempt.note_success(number));
                    return Ok(Arc::new(SshSession::new(Arc::new(link), route)));
                }
                Err(Failed::Target(error)) => return Err(error),
                Err(Failed::Jump(error)) if !several => return Err(error),
                Err(Failed::Jump(error)) => error,
                Err(Failed::Silent(error)) => {
                    attempt.mark_silent(number, &error);
                    left.push_back((number, hops));
                    continue;
                }
            };
            if let Some(error) = attempt.note_jump_failure(&target.name, number, error) {
                return Err(error);
            }
        }
        Err(attempt.nowhere(&target.name))
    }

    /// Follows one route to its end. If there are `others`, it checks that the jump host is alive before it reports the target as silent.
    async fn along(&self, target: &Target, hops: &[Hop], others: bool) -> Result<Link, Failed> {
        let Some((last, jumps)) = hops.split_last() else {
            let (host, detail) = (target.name.clone(), "no hop".to_owned());
            return Err(Failed::Target(ConnectError::Config { host, detail }));
        };
        let mut via: Option<Arc<Link>> = None;
        let mut route = String::new();
        for jump in jumps {
            route = format!("{route}{}>", jump.endpoint());
            if others && let Some(silent) = self.drop_if_silent(&route).await {
                return Err(Failed::Silent(silent));
            }
            via = Some(self.jump(jump, via.as_ref(), &route).await.map_err(Failed::Jump)?);
        }
        let dialled = self.dial(last, via.as_ref(), &format!("{route}{}", last.endpoint())).await;
        match (dialled, via) {
            (Err(error), Some(via)) if others && of_the_network(&error) && !via.answers().await => {
                let detail = format!("its connection is lost: {}", via.why(&"no answer"));
                Err(Failed::Jump(ConnectError::Unreachable { host: via.label.clone(), via: None, detail }))
            }
            (dialled, _) => dialled.map_err(Failed::Target),
        }
    }

    /// Drops a jump host's connection that no longer carries data; callers that still wait for an answer over it continue to wait.
    async fn drop_if_silent(&self, route: &str) -> Option<ConnectError> {
        let shared = held(&self.jumps).get(route).cloned()?;
        // If the lock is taken, the connection is being made right now.
        let link = shared.state.try_lock().ok()?.link.clone()?;
        if !link.fell_silent().await {
            return None;
        }
        let mut state = shared.state.lock().await;
        if state.link.as_ref().is_some_and(|held| Arc::ptr_eq(held, &link)) {
            state.link = None;
        }
        let detail = format!("its connection is lost: {NO_ANSWER}");
        Some(ConnectError::Unreachable { host: link.label.clone(), via: None, detail })
    }

    /// Returns the shared connection to a jump host; the first caller makes it, while the others wait.
    async fn jump(&self, hop: &Hop, via: Option<&Arc<Link>>, route: &str) -> Result<Arc<Link>, ConnectError> {
        use std::sync::atomic::Ordering::SeqCst;
        let shared = Arc::clone(held(&self.jumps).entry(route.to_owned()).or_default());
        let attempts = shared.attempts.load(SeqCst);
        let mut state = shared.state.lock().await;
        if let Some(link) = state.link.as_ref().filter(|l| l.alive()) {
            return Ok(Arc::clone(link));
        }
        if let Some(failure) = state.failure.as_ref().filter(|_| shared.attempts.load(SeqCst) != attempts) {
            return Err(failure.clone());
        }
        let dialled = self.dial(hop, via, route).await;
        shared.attempts.fetch_add(1, SeqCst);
        match dialled {
            Ok(link) => {
                let link = Arc::new(link);
                *state = State { link: Some(Arc::clone(&link)), failure: None };
                Ok(link)
            }
            Err(failure) => {
                *state = State { link: None, failure: Some(failure.clone()) };
                Err(failure)
            }
        }
    }

    async fn dial(&self, hop: &Hop, via: Option<&Arc<Link>>, route: &str) -> Result<Link, ConnectError> {
        if let Some(refusal) = held(&self.refusals).of(route, Instant::now()) {
            return Err(refusal);
        }
        match dial(hop, via, &self.ring, &self.addresses, &self.known_hosts, self.options.ask.as_ref()).await {
            Ok(link) => {
                self.remember(hop, &link);
                held(&self.refusals).note_success(route, hop.password.is_some());
                Ok(link)
            }
            Err(error) => Err(held(&self.refusals).note_failure(route, error, Instant::now())),
        }
    }

    /// Records the host key, and warns about cloned machines that share one: whoever breaks into one of them can pose
    /// as the other.
    fn remember(&self, hop: &Hop, link: &Link) {
        let Some(key) = link.seen.host_key.get() else { return };
        let endpoint = format!("{}:{}", hop.host, hop.port);
        held(&self.host_keys).entry(key.clone()).or_default().insert(endpoint);
    }
}

impl Connector for SshConnector {
    fn connect<'a>(&'a self, target: &'a Target) -> BoxFuture<'a, Result<Arc<dyn Session>, ConnectError>> {
        Box::pin(self.open(target))
    }
}

/// Locks a mutex even if it is poisoned; it never holds a half-done change here, since every change is one insertion.
fn held<T>(lock: &Mutex<T>) -> parking_lot::MutexGuard<'_, T> {
    lock.lock()
}

/// Returns the name of the user that runs quorate: from /etc/passwd, as `ssh` does, else from the environment (LDAP,
/// containers).
fn local_user() -> String {
    let uid = rustix::process::geteuid().as_raw().to_string();
    let passwd = std::fs::read_to_string(Path::new("/etc/passwd")).unwrap_or_default();
    let named = passwd.lines().find_map(|line| {
        let mut fields = line.split(':');
        let name = fields.next()?;
        (fields.nth(1)? == uid).then(|| name.to_owned())
    });
    named
        .or_else(|| std::env::var("USER").ok())
        .or_else(|| std::env::var("LOGNAME").ok())
        .unwrap_or_else(|| "root".to_owned())
}
