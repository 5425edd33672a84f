//! Access to the other hosts of the play, for modules and guards that look at a whole cluster.

use secrecy::SecretString;
use serde_json::Value;

use crate::engine::live::context::Engine;
use crate::engine::live::escalation;
use crate::engine::live::hosts::HostState;
use crate::engine::run::prepared::Planned;
use crate::engine::run::reach::Resolutions;
use crate::engine::run::round::Turn;
use crate::engine::run::scope::{HostScope, Lists, PlayScope};
use crate::inventory::{Node, Problem};
use crate::modules::{AllGuards, Failure, Fleet, Kept};
use crate::playbook::{Directives, Play, Scope, Variable};
use crate::remote::{Change, Probe};
use crate::transport::BoxFuture;

/// The hosts of a play at one point of it, with their variables. Each task has its own.
pub(crate) struct PlayHosts<'e> {
    pub(crate) engine: &'e Engine<'e>,
    pub(crate) play: &'e Play,
    planned: &'e Planned,
    /// The current turn, in a rolling play.
    pub(crate) turn: Option<&'e Turn<'e>>,
    pub(crate) lists: Lists,
    chain: [&'e Directives; 1],
    resolved: Resolutions,
}

impl<'e> PlayHosts<'e> {
    /// Returns the hosts of a whole play, outside of its batches.
    pub(crate) fn of(engine: &'e Engine<'e>, play: &'e Play, planned: &'e Planned) -> Self {
        Self::with_batch(engine, play, planned, &planned.hosts)
    }

    /// Returns the hosts of a play, of which these are the current batch.
    pub(crate) fn with_batch(engine: &'e Engine<'e>, play: &'e Play, planned: &'e Planned, batch: &[String]) -> Self {
        let lists = Lists {
            all: planned.hosts.as_slice().into(),
            live: engine.hosts.that(&planned.hosts, HostState::is_active).into(),
            batch: engine.hosts.that(batch, HostState::is_active).into(),
            failed: engine.hosts.that(batch, HostState::has_failed).into(),
            roles: play.roles.clone(),
        };
        Self { engine, play, planned, turn: None, lists, chain: [&play.directives], resolved: Resolutions::default() }
    }

    /// Returns access to the hosts, which are connected to as the play says.
    pub(crate) fn fleet(&self) -> PlayFleet<'_> {
        PlayFleet {
            engine: self.engine,
            play: PlayScope { turn: self.turn, ..PlayScope::of(self.play, self.planned, &self.lists) },
            resolved: &self.resolved,
            chain: &self.chain,
            as_root: false,
            by_inventory: false,
        }
    }

    /// Returns the variables of a host in this play.
    pub(crate) fn scope<'s>(&'s self, host: &'s str) -> HostScope<'s> {
        self.fleet().scope(host)
    }

    /// Returns the variables of the play's first host.
    pub(crate) fn first_scope(&self) -> HostScope<'_> {
        self.scope(self.planned.hosts.first().map_or("", String::as_str))
    }

    /// Renders a keyword of the play, which sees the variables of no host.
    pub(crate) fn keyword(&self, node: &Node) -> Result<Value, Problem> {
        self.engine.run.templates.value(node, &self.scope(""))
    }
}

/// The hosts of a play, and how to connect to them.
#[derive(Clone, Copy)]
pub(crate) struct PlayFleet<'f> {
    pub(crate) engine: &'f Engine<'f>,
    pub(crate) play: PlayScope<'f>,
    pub(crate) resolved: &'f Resolutions,
    /// The directives that set connections and `become`: those of the play, of the blocks (outermost first) and of the task.
    pub(crate) chain: &'f [&'f Directives],
    /// Whether to query hosts as root, whatever the directives say, for data that only root can read.
    pub(crate) as_root: bool,
    /// Whether to connect as the inventory says, whatever connection a play or task sets, for queries about a cluster.
    pub(crate) by_inventory: bool,
}

impl<'f> PlayFleet<'f> {
    /// Turns these into the hosts as a guard asks them about their clusters: as root, and connected to as the inventory says.
    pub(super) fn as_a_guard(self) -> Self {
        Self { as_root: true, by_inventory: true, ..self }
    }

    pub(crate) fn scope(&self, host: &'f str) -> HostScope<'f> {
        HostScope { play: Some(self.play), ..HostScope::new(self.engine.run, &self.engine.store, host) }
    }

    /// Returns the address that the inventory gives a host.
    pub(crate) fn address(&self, host: &str) -> Option<String> {
        self.var(host, "ansible_host")?.as_str().map(str::to_owned)
    }

    /// Returns the inventory's name for a host that a task names by its address, so that its members do not count twice.
    pub(crate) fn name_of(&self, address: &str) -> Option<String> {
        if self.engine.run.known(address) || matches!(address, "localhost" | "127.0.0.1" | "::1") {
            return None;
        }
        let mut hosts = self.inventory().into_iter().filter(|host| self.address(host).as_deref() == Some(address));
        hosts.next().filter(|_| hosts.next().is_none())
    }

    /// Connects to the host, unless there is already a connection.
    pub(crate) async fn reach(&self, host: &'f str) -> Result<Probe, Failure> {
        self.reach_with(host, true).await
    }

    /// Like `reach`, but does not retry an unreachable host.
    pub(super) async fn reach_once(&self, host: &'f str) -> Result<Probe, Failure> {
        self.reach_with(host, false).await
    }

    async fn reach_with(&self, host: &'f str, patient: bool) -> Result<Probe, Failure> {
        let scope = self.scope(host);
        let resolved = self.resolved.get(&scope, self.chain)?;
        let mut target = resolved.target.clone();
        if self.by_inventory {
            target.local = resolved.is_local_in_inventory;
        }
        let place = target.place();
        let (connections, login) = (&self.engine.connections, &resolved.login);
        let session = if patient {
            connections.session(target, login).await
        } else {
            connections.session_once(target, login).await
        };
        let session = session.map_err(|error| Failure::from(&error))?;
        // What a task says with its own variables, such as `item`, cannot be said for other hosts.
        let of_task = |pick| Ok(scope.keyword(self.chain, pick).unwrap_or_default());
        let of_play = |pick| Ok(scope.keyword(self.chain.get(..1).unwrap_or_default(), pick).unwrap_or_default());
        let own = escalation::by_task_variables(self.engine, &scope, self.chain);
        let r#become = match self.engine.members.is_root(host).filter(|_| self.as_root) {
            Some(true) if session.login().is_none() => None,
            Some(_) if own.as_ref().is_some_and(escalation::Escalation::is_to_root) => own,
            Some(_) => Some(escalation::to_root(self.engine, &resolved, of_task, of_play)),
            None if own.is_some() => own,
            None => escalation::becomes(self.engine, &resolved, of_task)?,
        };
        let sums = self.engine.connections.sums(host, &place);
        Ok(Probe::new(escalation::acting(session, r#become).remembering(sums).at(&place).staying(true)))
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
            Variable::Ready(ready) => Some(self.engine.run.templates.to_data(&ready, &scope)),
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

    fn allow_login(&self, host: &str) {
        self.engine.connections.allow_retry(host);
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
            let fence = self.engine.locks.fence(host, remote.place(), remote.user(), self.engine.run_id());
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
