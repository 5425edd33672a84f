//! [`SshConnector`]: connects to hosts, through shared connections to their jump hosts.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::Mutex as AsyncMutex;

use super::config::Machine;
use super::connection::Connection;
use super::dial::Dialler;
use super::hop::Hop;
use super::key_file::Ask;
use super::refusals::Refusals;
use super::route::{Resolver, Routes};
use super::route_choice::{Failed, RouteChoices, of_the_network};
use super::watcher::NO_ANSWER;
use crate::transport::local::LocalSession;
use crate::transport::login_options::LoginOptions;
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
    /// Asks for the passphrases of keys and for one-time codes; without it, an encrypted key that no agent holds is not used.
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
/// A changed host key is always refused. An unknown one is accepted and remembered only if `StrictHostKeyChecking` says so.
pub struct SshConnector {
    resolver: Arc<Resolver>,
    dialler: Dialler,
    jumps: Mutex<HashMap<String, Arc<Shared>>>,
    /// Which routes are down, for targets with several.
    choices: RouteChoices,
    refusals: Mutex<Refusals>,
}

/// One step of a route.
#[derive(Clone, Copy)]
struct Step<'a> {
    hop: &'a Hop,
    via: Option<&'a Arc<dyn Connection>>,
    /// Stands for the hop's login and the way to it.
    route: &'a str,
    /// Whether a login that was refused is tried again.
    tries_again: bool,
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
    link: Option<Arc<dyn Connection>>,
    failure: Option<ConnectError>,
}

impl SshConnector {
    /// Returns a connector without any connections.
    #[must_use]
    pub fn new(options: SshOptions) -> Self {
        let home = options.home.clone().or_else(std::env::home_dir).unwrap_or_else(|| PathBuf::from("/"));
        let alive = (options.keepalive, options.keepalive_count);
        Self {
            resolver: Arc::new(Resolver::new(Machine::new(home), options.config_file, options.known_hosts, alive)),
            dialler: Dialler::new(options.ask),
            jumps: Mutex::default(),
            choices: RouteChoices::default(),
            refusals: Mutex::default(),
        }
    }

    /// Names the file for new host keys that the user's known_hosts cannot take, such as when it is `/dev/null`. The default is
    /// `~/.local/state/quorate/known_hosts`. The file cannot be changed once a route has been looked up.
    #[must_use]
    pub fn with_own_known_hosts(self, file: PathBuf) -> Self {
        self.resolver.own_known_hosts.get_or_init(|| file);
        self
    }

    /// Returns a sentence about each unknown host key that was accepted.
    #[must_use]
    pub fn accepted_keys(&self) -> Vec<String> {
        self.dialler.new_keys.notices()
    }

    /// Checks the route to a target without connecting: names, ssh_config and jump hosts.
    ///
    /// # Errors
    /// [`ConnectError::Config`] if something is wrong.
    pub fn check(&self, target: &Target) -> Result<(), ConnectError> {
        self.check_with(target, &LoginOptions::default())
    }

    /// Checks the route to a target that has options of its own.
    ///
    /// # Errors
    /// [`ConnectError::Config`] if something is wrong.
    pub fn check_with(&self, target: &Target, login: &LoginOptions) -> Result<(), ConnectError> {
        if !target.local {
            self.keep_warnings(self.resolver.routes(target, login)?);
        }
        Ok(())
    }

    /// Ends the waits for logins and for sudo that have never answered, since the run was asked to stop.
    pub fn stop_waiting(&self) {
        self.dialler.stopping.send_replace(true);
    }

    /// Returns the ignored directives of ssh_config, hosts that show the same host key, and those that `ssh` connects to, one per line.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let mut all: Vec<String> = self.dialler.warnings.lock().iter().cloned().collect();
        for (key, hosts) in self.dialler.host_keys.lock().iter().filter(|(_, hosts)| hosts.len() > 1) {
            all.push(format!("{} show the same host key {key}; are they cloned?", some_of(hosts)));
        }
        for (reason, hosts) in self.dialler.by_ssh.lock().iter() {
            all.push(format!("{}: reached with this machine's ssh, which is slower, for {reason}", some_of(hosts)));
        }
        all.sort();
        all
    }

    fn keep_warnings(&self, routes: Routes) -> Vec<Vec<Hop>> {
        self.dialler.warnings.lock().extend(routes.warnings);
        routes.all
    }

    /// Returns the routes to a target. ssh_config may run commands and look up names for it.
    async fn routes(&self, target: &Target, login: &LoginOptions) -> Result<Vec<Vec<Hop>>, ConnectError> {
        if !self.resolver.is_slow() {
            return Ok(self.keep_warnings(self.resolver.routes(target, login)?));
        }
        let (resolver, own_target, own_login) = (Arc::clone(&self.resolver), target.clone(), login.clone());
        let resolved = tokio::task::spawn_blocking(move || resolver.routes(&own_target, &own_login)).await;
        let ended = |error: tokio::task::JoinError| ConnectError::Config {
            host: target.name.clone(),
            detail: error.to_string(),
        };
        Ok(self.keep_warnings(resolved.map_err(ended)??))
    }

    async fn open(&self, target: &Target, login: &LoginOptions) -> Result<Arc<dyn Session>, ConnectError> {
        if target.local {
            return Ok(Arc::new(LocalSession::new(&target.name).waiting(self.dialler.wait(), target.connect_timeout)));
        }
        let routes = self.routes(target, login).await?;
        let several = routes.len() > 1;
        let mut attempt = self.choices.attempt(&routes);
        let mut left: VecDeque<(usize, &[Hop])> = attempt.order().collect();
        while let Some((number, hops)) = left.pop_front() {
            let error = match self.along(target, hops, several, login.tries_again).await {
                Ok(link) => {
                    let route = several.then(|| attempt.note_success(number));
                    return Ok(link.session(route));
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
    async fn along(
        &self,
        target: &Target,
        hops: &[Hop],
        others: bool,
        tries_again: bool,
    ) -> Result<Arc<dyn Connection>, Failed> {
        let Some((last, jumps)) = hops.split_last() else {
            let (host, detail) = (target.name.clone(), "no hop".to_owned());
            return Err(Failed::Target(ConnectError::Config { host, detail }));
        };
        let mut via: Option<Arc<dyn Connection>> = None;
        let mut route = String::new();
        for (jump, next) in jumps.iter().zip(hops.iter().skip(1)) {
            route = format!("{route}{}>", jump.login());
            if others && let Some(silent) = self.drop_if_silent(&route).await {
                return Err(Failed::Silent(silent));
            }
            let step = Step { hop: jump, via: via.as_ref(), route: &route, tries_again };
            // A command on the jump host takes one of the few sessions of its connection, so that one is not shared.
            let jumped = if next.relay.is_some() { self.dial_in_turn(step).await } else { self.jump(step).await };
            via = match jumped {
                Ok(jump) => Some(jump),
                // A connection that the operator has opened to the target needs no login at its jump hosts.
                Err(error) => return self.dialler.borrow(last).await.ok_or(Failed::Jump(error)),
            };
        }
        let route = format!("{route}{}", last.login());
        let dialled = self.dial(Step { hop: last, via: via.as_ref(), route: &route, tries_again }).await;
        match (dialled, via) {
            (Err(error), Some(via)) if others && of_the_network(&error) && !via.answers().await => {
                let detail = format!("its connection is lost: {}", via.why(&"no answer"));
                Err(Failed::Jump(ConnectError::Unreachable { host: via.label().to_owned(), via: None, detail }))
            }
            (dialled, _) => dialled.map_err(Failed::Target),
        }
    }

    /// Drops a jump host's connection that no longer carries data; callers that still wait for an answer over it continue to wait.
    async fn drop_if_silent(&self, route: &str) -> Option<ConnectError> {
        let shared = self.jumps.lock().get(route).cloned()?;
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
        Some(ConnectError::Unreachable { host: link.label().to_owned(), via: None, detail })
    }

    /// Returns the shared connection to a jump host; the first caller makes it, while the others wait.
    async fn jump(&self, step: Step<'_>) -> Result<Arc<dyn Connection>, ConnectError> {
        use std::sync::atomic::Ordering::SeqCst;
        let shared = self.shared(step.route);
        let attempts = shared.attempts.load(SeqCst);
        let mut state = shared.state.lock().await;
        if let Some(link) = state.link.as_ref().filter(|l| l.alive()) {
            return Ok(Arc::clone(link));
        }
        if let Some(failure) = state.failure.as_ref().filter(|_| shared.attempts.load(SeqCst) != attempts) {
            return Err(failure.clone());
        }
        let dialled = self.dial(step).await;
        shared.attempts.fetch_add(1, SeqCst);
        match dialled {
            Ok(link) => {
                *state = State { link: Some(Arc::clone(&link)), failure: None };
                Ok(link)
            }
            Err(failure) => {
                *state = State { link: None, failure: Some(failure.clone()) };
                Err(failure)
            }
        }
    }

    fn shared(&self, route: &str) -> Arc<Shared> {
        Arc::clone(self.jumps.lock().entry(route.to_owned()).or_default())
    }

    /// Makes a connection of its own to a jump host. Callers take turns, since sshd drops logins if many come at once (`MaxStartups`).
    async fn dial_in_turn(&self, step: Step<'_>) -> Result<Arc<dyn Connection>, ConnectError> {
        use std::sync::atomic::Ordering::SeqCst;
        let shared = self.shared(&format!("{} alone", step.route));
        let failures = shared.attempts.load(SeqCst);
        let mut state = shared.state.lock().await;
        if let Some(failure) = state.failure.as_ref().filter(|_| shared.attempts.load(SeqCst) != failures) {
            return Err(failure.clone());
        }
        let dialled = self.dial(step).await;
        state.failure = dialled.as_ref().err().cloned();
        shared.attempts.fetch_add(u64::from(dialled.is_err()), SeqCst);
        dialled
    }

    async fn dial(&self, Step { hop, via, route, tries_again }: Step<'_>) -> Result<Arc<dyn Connection>, ConnectError> {
        if tries_again {
            self.refusals.lock().allow_retry(route, hop.password.is_some(), Instant::now());
        }
        if let Some(refusal) = self.refusals.lock().of(route, Instant::now()) {
            return Err(refusal);
        }
        match self.dialler.dial(hop, via, route).await {
            Ok(link) => {
                self.refusals.lock().note_success(route, hop.password.is_some());
                Ok(link)
            }
            Err(error) => Err(self.refusals.lock().note_failure(route, error, Instant::now())),
        }
    }
}

impl Connector for SshConnector {
    fn connect<'a>(&'a self, target: &'a Target) -> BoxFuture<'a, Result<Arc<dyn Session>, ConnectError>> {
        Box::pin(async move { self.open(target, &LoginOptions::default()).await })
    }

    fn connect_with<'a>(
        &'a self,
        target: &'a Target,
        login: &'a LoginOptions,
    ) -> BoxFuture<'a, Result<Arc<dyn Session>, ConnectError>> {
        Box::pin(self.open(target, login))
    }

    fn take_notices(&self) -> Vec<String> {
        self.dialler.new_keys.take_notices()
    }
}

/// Returns the first few names, and the number of the others.
fn some_of(hosts: &BTreeSet<String>) -> String {
    let named = hosts.iter().take(NAMED).map(String::as_str).collect::<Vec<_>>().join(", ");
    match hosts.len().saturating_sub(NAMED) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}
