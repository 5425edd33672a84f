//! Access to the other hosts of the play, for modules and guards that look at a whole cluster.

use secrecy::SecretString;
use serde_json::Value;

use crate::modules::{AllGuards, Failure, Fleet, Kept};
use crate::playbook::{Directives, Scope, Variable};
use crate::remote::{Become, Change, Probe, RemoteHost};
use crate::transport::BoxFuture;

use super::batch::Batch;
use super::connections::{self, failure_of, variables};
use super::escalation;
use super::execute::Engine;
use super::scope::{HostScope, Lists, PlayScope};

/// The hosts of a play, and how to connect to them.
#[derive(Clone, Copy)]
pub(super) struct PlayFleet<'f> {
    pub(super) engine: &'f Engine<'f>,
    pub(super) play: PlayScope<'f>,
    /// The directives that set connections and `become`: those of the play, of the blocks (outermost first) and of the task.
    pub(super) chain: &'f [&'f Directives],
    /// Whether to query hosts as root, whatever the directives say, for data that only root can read.
    pub(super) as_root: bool,
    /// Whether to connect as the inventory says, whatever connection a play or task sets, for queries about a cluster.
    pub(super) by_inventory: bool,
}

impl<'f> PlayFleet<'f> {
    /// The hosts of a whole play, connected to as the play says.
    pub(super) fn of(batch: &'f Batch<'f>, lists: &'f Lists, chain: &'f [&'f Directives]) -> Self {
        Self { engine: batch.engine, play: batch.play_scope(lists), chain, as_root: false, by_inventory: false }
    }

    /// Turns these into the hosts as a guard asks them about their clusters: as root, and connected to as the inventory says.
    pub(super) fn as_a_guard(self) -> Self {
        Self { as_root: true, by_inventory: true, ..self }
    }

    pub(super) fn scope(&self, host: &'f str) -> HostScope<'f> {
        HostScope { play: Some(self.play), ..HostScope::new(self.engine.run, &self.engine.store, host) }
    }

    /// Returns the address that the inventory gives a host.
    pub(super) fn address(&self, host: &str) -> Option<String> {
        self.var(host, "ansible_host")?.as_str().map(str::to_owned)
    }

    /// Returns the inventory's name for a host that a task names by its address, so that its members do not count twice.
    pub(super) fn name_of(&self, address: &str) -> Option<String> {
        if self.engine.run.known(address) || matches!(address, "localhost" | "127.0.0.1" | "::1") {
            return None;
        }
        let mut hosts = self.inventory().into_iter().filter(|host| self.address(host).as_deref() == Some(address));
        hosts.next().filter(|_| hosts.next().is_none())
    }

    /// Connects to the host, unless there is already a connection.
    pub(super) async fn reach(&self, host: &'f str) -> Result<Probe, Failure> {
        self.reach_with(host, true).await
    }

    /// Like `reach`, but does not retry an unreachable host.
    pub(super) async fn reach_once(&self, host: &'f str) -> Result<Probe, Failure> {
        self.reach_with(host, false).await
    }

    async fn reach_with(&self, host: &'f str, patient: bool) -> Result<Probe, Failure> {
        let scope = self.scope(host);
        let vars = variables(&scope)?;
        let mut target = connections::target(&scope, &vars, self.chain)?;
        if self.by_inventory {
            target.local = connections::target(&scope, &vars, &[])?.local;
        }
        let place = target.place();
        let connections = &self.engine.connections;
        let session = if patient { connections.session(target).await } else { connections.session_once(target).await };
        let session = session.map_err(|error| failure_of(&error))?;
        let r#become = match self.engine.members.is_root(host).filter(|_| self.as_root) {
            Some(true) if session.login().is_none() => None,
            Some(_) => Some(Become { user: "root".to_owned(), password: escalation::password(self.engine, &vars) }),
            // What a task says with its own variables, such as `item`, cannot be said for other hosts.
            None => escalation::becomes(self.engine, &vars, |pick| {
                let said = self.chain.iter().rev().find_map(|directives| pick(directives));
                Ok(said.and_then(|node| self.engine.run.templates.value(node, &scope).ok()))
            })?,
        };
        let login = session.login();
        let r#become = r#become.filter(|b| login.as_ref() != Some(&b.user));
        let sums = self.engine.connections.sums(host, &place);
        Ok(Probe::new(RemoteHost::new(session).acting_as(r#become).remembering(sums).at(&place).staying(true)))
    }
}

impl Fleet for PlayFleet<'_> {
    fn hosts(&self) -> Vec<String> {
        self.play.lists.all.to_vec()
    }

    fn var(&self, host: &str, name: &str) -> Option<Value> {
        let scope = self.scope(host);
        match scope.get(name)? {
            Variable::Data(value) => Some(value),
            Variable::Ready(ready) => Some(ready.to_data()),
            Variable::Source(node) => self.engine.run.templates.value(&node, &scope).ok(),
        }
    }

    fn unreadable(&self, host: &str, name: &str) -> Option<String> {
        let scope = self.scope(host);
        let Variable::Source(node) = scope.get(name)? else { return None };
        let problem = self.engine.run.templates.value(&node, &scope).err()?;
        Some(problem.help.as_ref().map_or_else(|| problem.to_string(), |help| format!("{problem}; {help}")))
    }

    fn secret(&self, host: &str, name: &str) -> Option<SecretString> {
        match self.var(host, name) {
            None | Some(Value::Null) => self.engine.secrets.get(name).cloned(),
            Some(Value::String(text)) => Some(SecretString::from(text)),
            // YAML reads a password of digits as a number.
            Some(other) => Some(SecretString::from(other.to_string())),
        }
    }

    fn kept(&self) -> &Kept {
        &self.engine.kept
    }

    fn probe<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Probe, Failure>> {
        Box::pin(self.reach(host))
    }

    fn change<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Option<Change>, Failure>> {
        Box::pin(async move {
            let Some(permit) = &self.engine.permit else { return Ok(None) };
            let remote = self.reach(host).await?.host().clone();
            let fence = self.engine.locks.fence((host, remote.place()), remote.user(), &self.engine.run.options.run);
            Ok(Some(Change::new(remote.fenced(fence), permit)))
        })
    }

    fn guards(&self) -> Option<&AllGuards> {
        Some(self.engine.run.guards())
    }

    fn stopping(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.engine.interrupt.stopping())
    }

    fn more_wait(&self) -> bool {
        self.engine.members.more_wait()
    }

    fn holds_shutdown(&self, host: &str, scheduled: bool) -> bool {
        self.engine.members.holds_shutdown(host, scheduled)
    }

    fn inventory(&self) -> Vec<String> {
        self.engine.run.inventory().host_names().map(ToOwned::to_owned).collect()
    }
}
