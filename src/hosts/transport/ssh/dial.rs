//! Connects to one hop and logs in. Where only this machine's `ssh` can get in, it makes the connection.

use std::collections::{BTreeSet, HashMap};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use russh::MethodKind;
use russh::client::{Config, Handle, connect_stream};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use super::addresses::Addresses;
use super::algorithms::Algorithms;
use super::connection::Connection;
use super::hop::Hop;
use super::key_file::{Ask, KeyRing};
use super::known_hosts::{Known, KnownFiles};
use super::leash::Leash;
use super::link::Link;
use super::login::{Login, Notes};
use super::new_keys::{self, NewKeys};
use super::questions::Questions;
use super::reach::{reach, unreachable};
use super::system::{Master, SystemSsh};
use super::watcher::{Fault, Seen, Watcher};
use crate::transport::session::ConnectError;
use crate::transport::wait::Wait;

/// The bytes that a host may send on one channel before quorate has read any: russh's own 2 MiB, set here because QUEUE depends on it.
const WINDOW: u32 = 2 * 1024 * 1024;

/// The messages kept for a channel that is not being read. A full queue stalls every other channel of the connection.
///
/// A jump host's channel carries entire other connections: it needs a slot for each 16 KiB of an inner window, 128 in total. Measured with russh
/// 0.65.1 and an inner window of up to 32 MiB: 100 stalls the other channels, 1024 does not.
const QUEUE: usize = 1024;

/// The time limit for the first login at a host: sshd's own (`LoginGraceTime`). LDAP, a touch or a push to a phone take their time.
const LOGIN_LIMIT: Duration = Duration::from_secs(120);

/// The reason to use `ssh` if the operator has opened a connection with it.
const OPEN: &str = "its open ControlPath";

/// Makes the connections of a run.
pub(super) struct Dialler {
    ask: Option<Ask>,
    ring: KeyRing,
    addresses: Addresses,
    known_hosts: KnownFiles,
    pub(super) new_keys: NewKeys,
    /// Whether the run was asked to stop.
    pub(super) stopping: watch::Sender<bool>,
    /// What is known about each login, by its route.
    logins: Mutex<HashMap<String, Earlier>>,
    /// The hosts that showed each host key.
    pub(super) host_keys: Mutex<HashMap<String, BTreeSet<String>>>,
    /// The hosts that this machine's `ssh` connects to, by the reason.
    pub(super) by_ssh: Mutex<HashMap<String, BTreeSet<String>>>,
    pub(super) warnings: Mutex<BTreeSet<String>>,
}

/// What earlier connections have shown about a login.
#[derive(Clone)]
struct Earlier {
    login: Wait,
    sudo: Wait,
    /// Why `ssh` has made the connection, if it has.
    by_ssh: Option<String>,
}

/// Why quorate's own client did not get in.
struct NotIn {
    error: ConnectError,
    /// Why `ssh` may get in, if it may.
    for_ssh: Option<String>,
}

impl From<ConnectError> for NotIn {
    fn from(error: ConnectError) -> Self {
        Self { error, for_ssh: None }
    }
}

/// One connection that is being made.
struct Dial<'a> {
    dialler: &'a Dialler,
    hop: &'a Hop,
    via: Option<&'a Arc<dyn Connection>>,
    earlier: Earlier,
    questions: Questions<'a>,
}

impl Dialler {
    pub(super) fn new(ask: Option<Ask>) -> Self {
        Self {
            ask,
            ring: KeyRing::default(),
            addresses: Addresses::default(),
            known_hosts: KnownFiles::default(),
            new_keys: NewKeys::default(),
            stopping: watch::Sender::new(false),
            logins: Mutex::default(),
            host_keys: Mutex::default(),
            by_ssh: Mutex::default(),
            warnings: Mutex::default(),
        }
    }

    /// Returns a new wait, which a request to stop may end.
    pub(super) fn wait(&self) -> Wait {
        Wait::new(self.stopping.subscribe())
    }

    /// Returns the connection that the operator has opened at the hop's `ControlPath`, if there is one.
    pub(super) async fn borrow(&self, hop: &Hop) -> Option<Arc<dyn Connection>> {
        let master = Master::borrow(hop).await?;
        self.by_ssh.lock().entry(OPEN.to_owned()).or_default().insert(hop.label.clone());
        Some(Arc::new(SystemSsh::new(hop, master, None, self.wait())))
    }

    /// Connects to a hop, checks its host key and logs in. `route` stands for the hop and the way to it.
    pub(super) async fn dial(
        &self,
        hop: &Hop,
        via: Option<&Arc<dyn Connection>>,
        route: &str,
    ) -> Result<Arc<dyn Connection>, ConnectError> {
        let first = || Earlier { login: self.wait(), sudo: self.wait(), by_ssh: None };
        let earlier = self.logins.lock().entry(route.to_owned()).or_insert_with(first).clone();
        // With an open connection of `ssh`, the operator has answered the host's questions already.
        let ask = self.ask.as_ref().filter(|_| !has_open_connection(hop));
        let mut dial = Dial { dialler: self, hop, via, questions: Questions::new(hop, &self.ring, ask), earlier };
        let (reason, own_error) = match dial.earlier.by_ssh.clone().or_else(|| hop.ssh.needed_for.clone()) {
            Some(reason) => (reason, None),
            None => match Box::pin(dial.by_quorate()).await {
                Ok(link) => return Ok(Arc::new(link)),
                Err(NotIn { error, for_ssh: None }) => return Err(error),
                Err(NotIn { error, for_ssh: Some(reason) }) => (reason, Some(error)),
            },
        };
        let connection = Box::pin(dial.by_ssh()).await.map_err(|error| of_both(own_error, error, &reason))?;
        self.by_ssh.lock().entry(reason.clone()).or_default().insert(hop.label.clone());
        self.logins.lock().entry(route.to_owned()).and_modify(|earlier| earlier.by_ssh = Some(reason));
        Ok(Arc::new(connection))
    }
}

impl Dial<'_> {
    async fn by_quorate(&mut self) -> Result<Link, NotIn> {
        let (dialler, hop) = (self.dialler, self.hop);
        let seen = Arc::new(Seen::default());
        let deadline = Instant::now() + hop.timeout;
        let shaken = tokio::select! {
            shaken = Box::pin(self.shake(&seen, deadline)) => shaken,
            waited = self.earlier.login.over(hop.timeout + Duration::from_secs(1)) => Err(self.late("", waited).into()),
        };
        let (mut handle, leash) = shaken?;
        if let Some(key) = seen.new_key.get() {
            let remembered = dialler.new_keys.remember(hop, key, &dialler.known_hosts);
            remembered.map_err(|detail| ConnectError::HostKey { host: hop.label.clone(), detail })?;
        }
        let _ = handle.agent_session_binding().map(|binding| seen.binding.set(binding.clone()));
        let (began, limit) = (Instant::now(), self.login_limit());
        let mut login = Login::new(&mut handle, hop, &dialler.ring, dialler.ask.as_ref(), &mut self.questions, &seen);
        let ended = tokio::select! {
            ended = Box::pin(login.run()) => Ok(ended),
            waited = self.earlier.login.over(limit) => Err(waited),
        };
        let notes = login.notes();
        if let Err(error) = ended.map_err(|waited| self.late(" to the login", waited))? {
            return Err(NotIn { for_ssh: self.reason_for_ssh(&error, &notes, &seen).await, error });
        }
        self.earlier.login.note_answer(began.elapsed());
        dialler.warnings.lock().extend(notes.unusable);
        // Whoever breaks into one of several cloned machines can pose as the others. Hosts with one alias are meant to be alike.
        if let Some(key) = seen.host_key.get() {
            let name = hop.alias.clone().unwrap_or_else(|| format!("{}:{}", hop.host, hop.port));
            dialler.host_keys.lock().entry(key.clone()).or_default().insert(name);
        }
        Ok(Link::new(hop, handle, leash, seen, self.via.cloned(), self.earlier.sudo.clone()))
    }

    /// Opens the stream, exchanges keys and checks the host's.
    async fn shake(&self, seen: &Arc<Seen>, deadline: Instant) -> Result<(Handle<Watcher>, Leash), NotIn> {
        let (hop, files) = (self.hop, &self.dialler.known_hosts);
        let known = new_keys::known(hop, files);
        let Some(config) = config(hop, &known) else {
            let detail = "ssh_config allows no algorithm that quorate has".to_owned();
            let error = ConnectError::Config { host: hop.label.clone(), detail };
            return Err(NotIn { error, for_ssh: Some("the algorithms in ssh_config".to_owned()) });
        };
        let reaching = timeout_at(deadline, reach(hop, self.via, &self.dialler.addresses, deadline));
        let reached = reaching.await.map_err(|_| self.late("", hop.timeout))??;
        let address = reached.address.filter(|_| hop.checks_address).map(|address| address.to_string());
        let watcher = Watcher {
            known,
            known_address: address.map(|address| Known::read(&hop.known_hosts, &address, None, hop.port, files)),
            accepts_new_keys: hop.accepts_new_keys(),
            algorithms: hop.algorithms.clone(),
            forwarded_agent: hop.forwarded_agent.clone(),
            seen: Arc::clone(seen),
        };
        let (leash, stream) = Leash::tie(reached.stream);
        let mut not_in = match timeout_at(deadline, connect_stream(config, stream, watcher)).await {
            Ok(Ok(handle)) => return Ok((handle, leash)),
            Ok(Err(fault)) => self.refusal(fault),
            Err(_) => self.late("", hop.timeout).into(),
        };
        if let ConnectError::Unreachable { detail, .. } = &mut not_in.error {
            if let Some(said) = reached.said {
                let words = said.last_words().await;
                detail.push_str(&format!(
                    "; its ProxyCommand says{}{words}",
                    if words.is_empty() { " nothing" } else { ": " }
                ));
            }
            if let Some(relay) = &hop.relay {
                detail.push_str(&format!("; the jump host ran `{relay}`"));
            }
        }
        Err(not_in)
    }

    fn refusal(&self, fault: Fault) -> NotIn {
        let (hop, host) = (self.hop, self.hop.label.clone());
        match fault {
            Fault::HostKey(detail) => ConnectError::HostKey { host, detail }.into(),
            Fault::Unsafe(detail) => ConnectError::Config { host, detail }.into(),
            Fault::Ssh(_) => NotIn {
                for_ssh: matches!(fault, Fault::Ssh(russh::Error::NoCommonAlgo { .. }))
                    .then(|| "an algorithm that quorate lacks".to_owned()),
                error: unreachable(hop, self.via, format!("{}:{}: {fault}", hop.host, hop.port)),
            },
        }
    }

    fn late(&self, to: &str, waited: Duration) -> ConnectError {
        let hop = self.hop;
        unreachable(
            hop,
            self.via,
            format!("{}:{}: no answer{to} within {} s", hop.host, hop.port, waited.as_secs_f32()),
        )
    }

    /// Returns the time limit for the login. Once it is known how long it takes, a link that dies during the login is given up sooner.
    fn login_limit(&self) -> Duration {
        let timeout = self.hop.timeout;
        self.earlier.login.slowest().map_or(LOGIN_LIMIT.max(timeout), |slowest| timeout + 2 * slowest)
    }

    /// Returns what `ssh` has that quorate lacked in this login. Without such a reason, `ssh` would only add to the failed logins.
    async fn reason_for_ssh(&self, error: &ConnectError, notes: &Notes, seen: &Seen) -> Option<String> {
        let hop = self.hop;
        if seen.is_unreadable() {
            return Some("a banner that is not UTF-8".to_owned());
        }
        if !matches!(error, ConnectError::LoginRefused { .. } | ConnectError::Config { .. }) {
            return None;
        }
        let is_left = |method: MethodKind| hop.methods.contains(&method) && notes.methods.contains(&method);
        let reason = match &notes.device_key {
            _ if has_open_connection(hop) => OPEN,
            Some(_) => "a FIDO key",
            None if hop.ssh.has_card && is_left(MethodKind::PublicKey) => "PKCS11Provider",
            None if is_left(MethodKind::HostBased) => "HostbasedAuthentication",
            None if is_left(MethodKind::GssapiWithMic) && has_ticket().await => "GSSAPI",
            None => return None,
        };
        Some(reason.to_owned())
    }

    async fn by_ssh(&mut self) -> Result<SystemSsh, ConnectError> {
        let (hop, sudo) = (self.hop, self.earlier.sudo.clone());
        if let Some(master) = Master::borrow(hop).await {
            return Ok(SystemSsh::new(hop, master, None, sudo));
        }
        let began = Instant::now();
        // `ssh` itself connects to a host that is not behind a jump host.
        let stream = match self.via {
            Some(_) => Some(reach(hop, self.via, &self.dialler.addresses, began + hop.timeout).await?.stream),
            None => None,
        };
        let limit = hop.timeout + self.login_limit();
        let known = new_keys::known(hop, &self.dialler.known_hosts);
        let mut new_key = None;
        if hop.accepts_new_keys() && known.first_key().is_none() {
            let unsaved = |why| ConnectError::HostKey {
                host: hop.label.clone(),
                detail: format!("a new host key cannot be remembered: {why}"),
            };
            new_key = Some(new_keys::writable(hop).map_err(unsaved)?.0);
        }
        let ended = tokio::select! {
            master = Box::pin(Master::start(hop, stream, new_key, &mut self.questions)) => Ok(master),
            waited = self.earlier.login.over(limit) => Err(waited),
        };
        if new_key.is_some() {
            self.dialler.new_keys.note_added(hop, &self.dialler.known_hosts);
        }
        let mut master = ended.map_err(|waited| self.late(" to the login", waited))?;
        if let Err(ConnectError::HostKey { detail, .. }) = &mut master {
            detail.push_str(&known.removals());
        }
        let master = master?;
        self.earlier.login.note_answer(began.elapsed());
        Ok(SystemSsh::new(hop, master, self.via.cloned(), sudo))
    }
}

/// Returns the error of a hop at which `ssh` has failed: a refusal of quorate's own login says more, so it stays.
fn of_both(own: Option<ConnectError>, of_ssh: ConnectError, reason: &str) -> ConnectError {
    let note = format!("this machine's ssh was tried for {reason}");
    let said = of_ssh.host_and_what().1;
    let (mut error, more) = match own {
        Some(own @ ConnectError::LoginRefused { .. }) => (own, format!("\n  {note}: {said}")),
        _ => (of_ssh, format!("; {note}")),
    };
    let (ConnectError::Unreachable { detail, .. }
    | ConnectError::NameUnknown { detail, .. }
    | ConnectError::LoginRefused { detail, .. }
    | ConnectError::HostKey { detail, .. }
    | ConnectError::Config { detail, .. }) = &mut error;
    detail.push_str(&more);
    error
}

fn has_open_connection(hop: &Hop) -> bool {
    hop.ssh.control_path.as_ref().is_some_and(|socket| std::os::unix::net::UnixStream::connect(socket).is_ok())
}

/// Whether the user has a Kerberos ticket. Debian and Red Hat switch GSSAPI on for everyone.
async fn has_ticket() -> bool {
    let listed =
        tokio::process::Command::new("klist").arg("-s").stdin(Stdio::null()).stderr(Stdio::null()).status().await;
    listed.map_or_else(|_| std::env::var_os("KRB5CCNAME").is_some(), |status| status.success())
}

fn config(hop: &Hop, known: &Known) -> Option<Arc<Config>> {
    let (host_keys, certificates) = known.preference(Algorithms::host_keys());
    let (interval, count) = hop.alive;
    Some(Arc::new(Config {
        window_size: WINDOW,
        channel_buffer_size: QUEUE,
        preferred: hop.algorithms.offer(&host_keys, certificates)?,
        keepalive_interval: Some(interval),
        // russh gives up when one more than `keepalive_max` would be due; 0 would mean never.
        keepalive_max: count.saturating_sub(1).max(1),
        nodelay: true,
        ..Config::default()
    }))
}
