//! A session that outlives its connection, and reconnects when the host is reachable again.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Instant;

use secrecy::ExposeSecret as _;

use crate::events::Kind;
use crate::transport::{
    BoxFuture, ByteStream, ConnectError, Connector, Exec, ExecError, LoginOptions, Output, Residents, Session, Target,
};

use super::patience::Patience;

/// A host's session for the whole run. An operation on a connection that breaks fails and says so. Later operations use a new connection, and queries
/// that were lost may be retried on it.
#[derive(Clone)]
pub(crate) struct Lasting {
    host: Arc<str>,
    inner: Arc<Inner>,
}

struct Inner {
    connector: Arc<dyn Connector>,
    /// How long lost queries are retried, and where retries and route changes are reported.
    patience: Arc<Patience>,
    /// The number of attempts to connect, so that callers that waited for the same attempt share its failure.
    attempts: AtomicU64,
    /// Whether the next attempt is made even after a refusal.
    may_retry: AtomicBool,
    state: tokio::sync::Mutex<State>,
}

struct State {
    target: Target,
    login: LoginOptions,
    session: Option<Arc<dyn Session>>,
    failure: Option<ConnectError>,
    /// The jump hosts of the last connection, if there are several routes.
    through: Option<String>,
}

impl Lasting {
    /// Creates the session to `target`, without connecting.
    pub(crate) fn new(connector: Arc<dyn Connector>, patience: Arc<Patience>, target: Target) -> Self {
        let host = Arc::from(target.name.as_str());
        let state = tokio::sync::Mutex::new(State {
            target,
            login: LoginOptions::default(),
            session: None,
            failure: None,
            through: None,
        });
        let (attempts, may_retry) = (AtomicU64::new(0), AtomicBool::new(false));
        Self { host, inner: Arc::new(Inner { connector, patience, attempts, may_retry, state }) }
    }

    /// Whether both are the same session.
    pub(super) fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.inner, &other.inner)
    }

    /// Lets the next attempt reach the host even after a refusal.
    pub(super) fn allow_retry(&self) {
        self.inner.may_retry.store(true, Ordering::SeqCst);
    }

    /// Allows a retry unless it would send a password: retries that the playbook has not asked for could lock the account.
    pub(super) fn allow_retry_with_key(&self) {
        if self.inner.state.try_lock().is_ok_and(|state| state.target.password.is_none()) {
            self.allow_retry();
        }
    }

    /// Connects to `target`, unless there is already a connection.
    ///
    /// # Errors
    /// The host is unreachable or refuses the connection. A refusal is not retried with the same key and password.
    pub(crate) async fn reach(&self, target: Target, login: &LoginOptions) -> Result<(), ConnectError> {
        let mut state = self.inner.state.lock().await;
        if state.session.is_none() {
            if !has_same_credentials(&state.target, &target) || state.login.password_prompt != login.password_prompt {
                state.failure = None;
            }
            (state.target, state.login) = (target, login.clone());
        }
        drop(state);
        self.connected().await.map(drop)
    }

    /// Returns a connection that is alive, as far as quorate knows. The attempt continues even if its caller gives up: a query with a deadline of
    /// three seconds must not end every attempt to connect over a slow link.
    async fn connected(&self) -> Result<Arc<dyn Session>, ConnectError> {
        let inner = Arc::clone(&self.inner);
        let ended = tokio::spawn(async move { inner.connect().await }).await;
        ended.map_err(|error| ConnectError::Unreachable {
            host: self.host.to_string(),
            via: None,
            detail: format!("connecting ended early: {error}"),
        })?
    }

    /// Whether the host presented a changed or unknown key at the last attempt to connect.
    pub(super) async fn shows_another_key(&self) -> bool {
        matches!(self.inner.state.lock().await.failure, Some(ConnectError::HostKey { .. }))
    }

    /// Closes the connection; the next operation opens a new one.
    pub(super) async fn let_go(&self) {
        let gone = self.inner.state.lock().await.session.take();
        if let Some(session) = gone {
            session.close().await;
        }
    }

    /// Forgets a broken connection, unless another one has already replaced it.
    async fn forget_broken(&self, session: &Arc<dyn Session>) {
        let mut state = self.inner.state.lock().await;
        if state.session.as_ref().is_some_and(|held| Arc::ptr_eq(held, session)) {
            state.session = None;
        }
        drop(state);
        // A resident command that waits for work would keep the connection.
        if let Some(residents) = session.residents() {
            residents.close();
        }
    }

    fn lost(&self, error: &ConnectError) -> ExecError {
        ExecError::Lost { host: self.host.to_string(), detail: error.to_string(), started: false }
    }
}

impl Inner {
    async fn connect(&self) -> Result<Arc<dyn Session>, ConnectError> {
        let attempts = self.attempts.load(Ordering::SeqCst);
        let mut state = self.state.lock().await;
        let tries_again = self.may_retry.swap(false, Ordering::SeqCst);
        if let Some(session) = state.session.as_ref().filter(|session| session.alive()) {
            return Ok(Arc::clone(session));
        }
        let shared = self.attempts.load(Ordering::SeqCst) != attempts;
        if let Some(failure) = state.failure.as_ref().filter(|failure| shared || (refuses(failure) && !tries_again)) {
            return Err(failure.clone());
        }
        state.session = None;
        state.login.tries_again = tries_again;
        let connected = self.connector.connect_with(&state.target, &state.login).await;
        self.connector.take_notices().into_iter().for_each(|text| self.patience.warn_once(text));
        self.attempts.fetch_add(1, Ordering::SeqCst);
        state.failure = connected.as_ref().err().cloned();
        state.session = connected.as_ref().ok().cloned();
        if let Some(session) = &state.session
            && let Some(kind) = changed(state.through.as_deref(), session.as_ref())
        {
            // A broken journal is reported before the next act.
            let _ = self.patience.emitter.emit(kind);
        }
        if let Some(route) = state.session.as_ref().and_then(|session| session.route()) {
            state.through = Some(route.through.clone());
        }
        connected
    }
}

fn has_same_credentials(one: &Target, other: &Target) -> bool {
    let [own, others] = [one, other].map(|target| target.password.as_ref().map(|password| password.expose_secret()));
    one.identity == other.identity && own == others
}

/// Whether a failure is a refusal: of the login, the host key or the configuration. A retry would fail again, or lock the account.
fn refuses(failure: &ConnectError) -> bool {
    !matches!(failure, ConnectError::Unreachable { .. } | ConnectError::NameUnknown { .. })
}

/// Returns the event for the route of a new session: one for each change, and none for the route that is tried first.
fn changed(before: Option<&str>, session: &dyn Session) -> Option<Kind> {
    let route = session.route()?;
    let same = before.map_or(route.first, |before| before == route.through);
    let host = session.host().to_owned();
    let through = route.through.clone();
    let why = route.why.clone();
    (!same).then_some(Kind::WayChanged { host, through, why })
}

impl Session for Lasting {
    fn host(&self) -> &str {
        &self.host
    }

    fn login(&self) -> Option<String> {
        self.inner.state.try_lock().ok()?.session.as_ref()?.login()
    }

    fn exec(&self, exec: Exec) -> BoxFuture<'_, Result<Output, ExecError>> {
        Box::pin(async move {
            let session = self.connected().await.map_err(|error| self.lost(&error))?;
            let ran = session.exec(exec).await;
            if matches!(ran, Err(ExecError::Lost { .. })) {
                self.forget_broken(&session).await;
            }
            ran
        })
    }

    fn tunnel<'a>(&'a self, address: &'a str, port: u16) -> BoxFuture<'a, Result<Box<dyn ByteStream>, ExecError>> {
        Box::pin(async move {
            let session = self.connected().await.map_err(|error| self.lost(&error))?;
            let opened = session.tunnel(address, port).await;
            if matches!(opened, Err(ExecError::Lost { .. })) {
                self.forget_broken(&session).await;
            }
            opened
        })
    }

    fn again<'a>(&'a self, lost: &'a ExecError, attempt: u32, first: Instant) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let refused = self.inner.state.lock().await.failure.as_ref().is_some_and(refuses);
            !refused && self.inner.patience.wait_for_attempt(attempt, first, &lost.to_string()).await
        })
    }

    fn residents(&self) -> Option<Arc<Residents>> {
        // If the state is locked, a connection is just being made, and nothing runs on it yet.
        self.inner.state.try_lock().ok()?.session.as_ref()?.residents()
    }

    fn warn(&self, text: &str) {
        self.inner.patience.warn_once(format!("{}: {text}", self.host));
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.let_go())
    }
}
