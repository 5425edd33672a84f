//! The sessions of a run: one for each place that tasks connect to, opened when a task first needs it.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::Instant;

use futures_util::future::join_all;
use parking_lot::Mutex;
use secrecy::SecretString;

use crate::remote::Sums;
use crate::transport::{
    BoxFuture, ByteStream, ConnectError, Connector, Exec, ExecError, LoginOptions, Output, Session, Target,
};

use super::lasting::Lasting;
use super::patience::Patience;

/// The sessions of a run.
pub(crate) struct Connections {
    connector: Arc<dyn Connector>,
    login_password: Option<SecretString>,
    pub(crate) become_password: Option<SecretString>,
    /// The sessions by host name and place: a task may have its own connection, user, port or options.
    hosts: Mutex<BTreeMap<(String, String), Lasting>>,
    sums: Mutex<HashMap<(String, String), Arc<Sums>>>,
    /// The places that did not answer any of several attempts, and have not answered since.
    silent: Mutex<HashSet<(String, String)>>,
    patience: Arc<Patience>,
}

impl Connections {
    pub(crate) fn new(
        connector: Arc<dyn Connector>,
        login_password: Option<SecretString>,
        become_password: Option<SecretString>,
        patience: Patience,
    ) -> Self {
        Self {
            connector,
            login_password,
            become_password,
            hosts: Mutex::default(),
            sums: Mutex::default(),
            silent: Mutex::default(),
            patience: Arc::new(patience),
        }
    }

    /// Returns the host's session, and opens it if there is none. Nothing has started yet that could run twice, so connections to unreachable hosts
    /// are retried.
    ///
    /// # Errors
    /// The host is unreachable or refuses the login. A refused login is not retried.
    pub(crate) async fn session(&self, target: Target, login: &LoginOptions) -> Result<Arc<dyn Session>, ConnectError> {
        let (lasting, target) = self.lasting(target, login);
        let key = (target.name.clone(), target.place());
        let began = Instant::now();
        let mut attempt = 1;
        while let Err(error) = lasting.reach(target.clone(), login).await {
            if !self.patience.wait_to_connect(attempt, began, &error).await {
                self.silent.lock().insert(key);
                return Err(error);
            }
            attempt += 1;
        }
        self.silent.lock().remove(&key);
        // A task under this login may make the account or the key that another one lacked.
        self.of_host(&key.0).iter().filter(|other| !other.is(&lasting)).for_each(Lasting::allow_retry_with_key);
        Ok(Arc::new(lasting))
    }

    /// Like `session`, but tries a host only once that has not answered since all retries of an earlier step failed.
    ///
    /// # Errors
    /// The host is unreachable or refuses the login.
    pub(crate) async fn session_unless_silent(
        &self,
        target: Target,
        login: &LoginOptions,
    ) -> Result<Arc<dyn Session>, ConnectError> {
        let key = (target.name.clone(), target.place());
        if !self.silent.lock().contains(&key) {
            return self.session(target, login).await;
        }
        let session = self.session_once(target, login).await?;
        self.silent.lock().remove(&key);
        Ok(session)
    }

    /// Like `session`, but tries only once.
    ///
    /// # Errors
    /// The host is unreachable or refuses the login.
    pub(crate) async fn session_once(
        &self,
        target: Target,
        login: &LoginOptions,
    ) -> Result<Arc<dyn Session>, ConnectError> {
        let (lasting, target) = self.lasting(target, login);
        lasting.reach(target, login).await?;
        Ok(Arc::new(lasting))
    }

    fn lasting(&self, mut target: Target, login: &LoginOptions) -> (Lasting, Target) {
        target.password = target.password.or_else(|| self.login_password.clone());
        let mut hosts = self.hosts.lock();
        let entry = hosts.entry((target.name.clone(), format!("{} {:x}", target.place(), login.fingerprint())));
        let new = || Lasting::new(Arc::clone(&self.connector), Arc::clone(&self.patience), target.clone());
        let lasting = entry.or_insert_with(new);
        (lasting.clone(), target)
    }

    /// Returns the checksums of the host's files at that place that the run knows.
    pub(crate) fn sums(&self, host: &str, place: &str) -> Arc<Sums> {
        let mut sums = self.sums.lock();
        Arc::clone(sums.entry((host.to_owned(), place.to_owned())).or_default())
    }

    /// Waits before a retry of something that lost its connection at `since`, and returns whether to retry. The limits are those for unreachable
    /// hosts.
    pub(crate) async fn wait_for_attempt(&self, attempt: u32, since: Instant, why: &str) -> bool {
        self.patience.wait_for_attempt(attempt, since, why).await
    }

    /// Closes the host's connections, so that the next task opens a new one.
    pub(crate) async fn forget(&self, host: &str) {
        let_go(&self.of_host(host)).await;
    }

    /// Lets the next attempt reach the host although it has refused a login or shown an unknown key: it may have been set up since.
    pub(crate) fn allow_retry(&self, host: &str) {
        self.of_host(host).iter().for_each(Lasting::allow_retry);
    }

    fn of_host(&self, host: &str) -> Vec<Lasting> {
        let hosts = self.hosts.lock();
        let own = hosts.range((host.to_owned(), String::new())..).take_while(|((name, _), _)| name == host);
        own.map(|(_, lasting)| lasting.clone()).collect()
    }

    /// Whether a host was lost because it came back with another key. The failed operation itself only reported a lost connection.
    pub(crate) async fn lost_by_key(&self) -> bool {
        let all: Vec<Lasting> = self.hosts.lock().values().cloned().collect();
        let mut each: Vec<BoxFuture<'_, bool>> = Vec::new();
        for lasting in &all {
            each.push(Box::pin(lasting.shows_another_key()));
        }
        join_all(each).await.contains(&true)
    }

    /// Closes all connections.
    pub(crate) async fn close(&self) {
        let all: Vec<Lasting> = std::mem::take(&mut *self.hosts.lock()).into_values().collect();
        let_go(&all).await;
    }
}

async fn let_go(all: &[Lasting]) {
    let mut each: Vec<BoxFuture<'_, ()>> = Vec::new();
    for lasting in all {
        each.push(Box::pin(lasting.let_go()));
    }
    join_all(each).await;
}

/// The session of a module that runs on the control machine, where there is no host to contact.
pub(crate) struct NoSession(pub(crate) String);

impl Session for NoSession {
    fn host(&self) -> &str {
        &self.0
    }

    fn exec(&self, _exec: Exec) -> BoxFuture<'_, Result<Output, ExecError>> {
        Box::pin(async { Err(self.error()) })
    }

    fn tunnel<'a>(&'a self, _: &'a str, _: u16) -> BoxFuture<'a, Result<Box<dyn ByteStream>, ExecError>> {
        Box::pin(async { Err(self.error()) })
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

impl NoSession {
    fn error(&self) -> ExecError {
        let detail = "this module runs on the control machine and has no session".to_owned();
        ExecError::Local { host: self.0.clone(), detail }
    }
}
