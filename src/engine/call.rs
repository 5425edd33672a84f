//! Calls a module once: renders its arguments, connects to the host, and applies the task's `become` and environment.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Map, Value};

use crate::events::{Fault, Kind};
use crate::modules::arguments::{boolean, complete};
use crate::modules::row::{CheckMode, NeedsTurn, Retry, RunsOn};
use crate::modules::{Call, Failure, Outcome, host_paths};
use crate::playbook::template::text_of;
use crate::remote::{Change, Probe, RemoteHost, RemotePath};
use crate::transport::{Session, Target};

use super::connections::{NoSession, failure_of, target, variables};
use super::escalation::becomes;
use super::interrupt::StopRequest;
use super::members::{CallFleet, Limit};
use super::ready::PreparedTask;
use super::role_files;
use super::scope::HostScope;
use super::turns;

impl PreparedTask<'_> {
    /// Returns the module's answer, and the name of the other host that gave it, if any.
    pub(super) async fn call(&self, scope: &HostScope<'_>) -> (Result<Outcome, Failure>, Option<String>) {
        let delegate = match self.delegate(scope) {
            Ok(delegate) => delegate,
            Err(failure) => return (Err(failure), None),
        };
        let args = match self.arguments(scope) {
            Ok(args) => args,
            Err(failure) => return (Err(failure), delegate),
        };
        let (host, mut attempt) = (delegate.as_deref().unwrap_or(scope.host), 1);
        let (mut lost, mut asked) = (None, false);
        let (may_retry, told) = (self.row.begins_anew.with(&args), Arc::new(AtomicBool::new(false)));
        let answer = loop {
            // Anything that earlier attempts may have done counts as changed, even if this one finds nothing left to do: otherwise no handler would
            // be notified.
            let may_have_changed = self.row.check != CheckMode::Runs && told.load(Ordering::Relaxed);
            let mut answer = Box::pin(self.call_on(scope, host, args.clone(), attempt, &told)).await;
            if let Ok(outcome) = &mut answer {
                outcome.changed |= may_have_changed;
            }
            let once_more = match &mut answer {
                Err(failure) if failure.fault == Fault::Unreachable => {
                    self.engine.connections.forget(host).await;
                    let (since, why) = (*lost.get_or_insert_with(Instant::now), self.anew(failure));
                    let may = may_retry && failure.lost;
                    may && self.engine.connections.once_more(attempt, since, &why).await
                }
                // A reboot invalidates everything known about the host, and removes its lock. A task that cannot be retried then ends as unreachable.
                Err(failure)
                    if self.hangs_on_the_boot(failure.fault)
                        && !std::mem::replace(&mut asked, true)
                        && self.engine.was_booted(host).await =>
                {
                    let msg = format!("{host} rebooted in the meantime: {}", failure.msg);
                    (failure.fault, failure.msg) = (Fault::Unreachable, msg);
                    may_retry
                }
                _ => false,
            };
            if !once_more {
                break answer;
            }
            // The earlier attempt may have changed something, so "before any change" is no longer reported.
            self.engine.progress(|progress| progress.changed |= !self.engine.run.options.check);
            attempt += 1;
        };
        (answer, delegate)
    }

    /// Returns the other host on which the task works, if `delegate_to` names one.
    pub(super) fn delegate(&self, scope: &HostScope<'_>) -> Result<Option<String>, Failure> {
        match self.said(scope, |d| d.delegate_to.as_ref())? {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(host)) => Ok(Some(host).filter(|host| !host.is_empty())),
            Some(other) => {
                Err(Failure::new(Fault::Failed, format!("`delegate_to` must be a host's name, not {other}")))
            }
        }
    }

    /// Whether a reboot of the host may have caused such a failure: always for a lost lock, and for any failure of a module that relies on what it
    /// learned before. A command that fails after a reboot that the playbook requested has simply failed.
    fn hangs_on_the_boot(&self, fault: Fault) -> bool {
        match fault {
            Fault::Locked => true,
            Fault::Failed | Fault::Refused if self.row.works_on_a_quorum_system() => {
                self.row.begins_anew != Retry::Never || self.row.needs_turn != NeedsTurn::Never
            }
            _ => false,
        }
    }

    /// Says in one line why the task is retried.
    fn anew(&self, failure: &Failure) -> String {
        format!("{}; `{}` starts over", failure.msg.lines().next().unwrap_or_default(), self.row.name)
    }

    /// Returns the rendered arguments, completed with defaults.
    fn arguments(&self, scope: &HostScope<'_>) -> Result<Map<String, Value>, Failure> {
        let mut args = match self.rendered(scope, &self.written)? {
            Value::Object(args) => complete(self.row, args)?,
            _ => complete(self.row, Map::new())?,
        };
        role_files::in_arguments(self.row, self.own_role().map(AsRef::as_ref), &mut args);
        Ok(args)
    }

    /// Calls the module for the `attempt`th time. Sets `told` as soon as anything is done to the host.
    async fn call_on(
        &self,
        scope: &HostScope<'_>,
        host: &str,
        mut args: Map<String, Value>,
        attempt: u32,
        told: &Arc<AtomicBool>,
    ) -> Result<Outcome, Failure> {
        let Some(module) = self.row.module else {
            return Err(Failure::new(Fault::Bug, format!("`{}` is not a module that can be called", self.row.name)));
        };
        turns::hold(self.row, &args, self.play.turn, (scope.host, host))?;
        let checks = self.said(scope, |d| d.check_mode.as_ref())?.as_ref().and_then(boolean);
        if checks == Some(false) && self.engine.run.options.check && self.row.place == RunsOn::Host {
            let place = &self.task.place;
            self.engine.warn_once(format!("{place}: `check_mode: false` has no effect: a check run changes nothing"));
        }
        if self.row.works_on_a_quorum_system() && self.row.check != CheckMode::Runs && self.play.turn.is_none() {
            // The module has its own guard, and may end a member for good.
            self.engine.leave_gates(Some(&[host.to_owned()])).await;
        }
        self.engine.members.wait_for_host(host, scope.host).await;
        let (probe, change, elsewhere) = self.reach(scope, host, (attempt, told)).await?;
        let change = change.filter(|_| checks != Some(true));
        // A module that works on this machine has no `Change` in any run.
        let checking = match self.row.place {
            RunsOn::Host => change.is_none(),
            RunsOn::Control => checks.unwrap_or(self.engine.run.options.check),
        };
        // A task that only checks in a real run too would not do more there.
        let is_planned = self.engine.run.options.check && checks != Some(true);
        if let CheckMode::Skipped(reason) = self.row.check
            && checking
        {
            if is_planned {
                self.engine.told(Kind::WouldRun { host: scope.host.to_owned() })?;
            }
            return Ok(Outcome { skipped: Some(reason.to_owned()), ..Outcome::default() });
        }
        host_paths::settle(self.row, &mut args, &probe).await?;
        let say = |kind: Kind| match kind {
            Kind::WouldRun { .. } if !is_planned => Ok(()),
            kind => self.engine.told(kind),
        };
        let stopping = || self.engine.interrupt.request() != StopRequest::None;
        let options = &self.engine.run.options;
        let playbook_dir = scope.playbook_dir();
        let name = self.fleet.name_of(host);
        // A task whose own connection leads to this machine has nothing to do with the members on the host.
        let fleet = CallFleet::new(self, scope, if elsewhere { "localhost" } else { name.as_deref().unwrap_or(host) });
        let call = Call {
            host: scope.host,
            module: &self.task.module,
            args,
            probe,
            change,
            fleet: &fleet,
            scope,
            templates: &self.engine.run.templates,
            playbook_dir: &playbook_dir,
            run_dir: options.run_dir.clone(),
            run: &options.run,
            attempt,
            resumes: options.resumes.as_deref(),
            diff: options.diff,
            verbosity: options.verbosity,
            written: &self.written,
            stopping: &stopping,
            say: &say,
        };
        let limit = self.said(scope, |d| d.timeout.as_ref())?.as_ref().and_then(Self::seconds);
        let limits = limit.filter(|limit| !limit.is_zero()).into_iter().chain(self.async_limit(scope)?);
        let limit = Limit { time: limits.min(), is_detached: self.is_detached(scope) };
        let predicts = self.row.check == CheckMode::Predicts && self.row.place == RunsOn::Host && checks != Some(true);
        let work = async {
            if predicts && let Some(file) = fleet.member_file(&call.args).await? {
                // A file that stays as it is stops nothing.
                let (args, probe, run_dir) = (call.args.clone(), call.probe.clone(), call.run_dir.clone());
                let trial = Call { args, probe, run_dir, change: None, fleet: &self.fleet, say: &|_| Ok(()), ..call };
                if !module.run(trial).await.is_ok_and(|outcome| !outcome.changed && outcome.skipped.is_none()) {
                    fleet.may_write(file).await?;
                }
            }
            module.run(call).await
        };
        let answer = fleet.perform(Box::pin(work), limit, |limit| self.out_of_time(scope.host, limit)).await;
        self.engine.progress(|progress| {
            progress.at_work.remove(scope.host);
            if answer.as_ref().is_err_and(|failure| failure.fault == Fault::OutcomeUnknown) {
                progress.in_doubt.insert(scope.host.to_owned());
            }
        });
        answer
    }

    /// Returns the failure of a task that exceeded its timeout. An act that it started continues on the host, and its outcome is unknown.
    fn out_of_time(&self, host: &str, limit: Duration) -> Failure {
        let mut result = Map::new();
        result.insert("timedout".to_owned(), Value::from(true));
        let msg = format!("the task exceeded its timeout of {} s", limit.as_secs_f64());
        let failure = match self.engine.progress(|progress| progress.at_work.get(host).cloned()) {
            None => Failure::new(Fault::Failed, msg),
            Some(act) => {
                let msg = format!(
                    "{msg}: on {host} it had started to {act}; that still runs there, and its outcome is unknown\n\
                     no later host is touched; `quorate resume` checks it and continues"
                );
                Failure::new(Fault::OutcomeUnknown, msg)
            }
        };
        failure.with(result)
    }

    /// Returns read access to the host and, in a real run, permission to change it; and whether the task runs on this machine although the
    /// inventory's host is another.
    async fn reach(
        &self,
        scope: &HostScope<'_>,
        host: &str,
        (attempt, told): (u32, &Arc<AtomicBool>),
    ) -> Result<(Probe, Option<Change>, bool), Failure> {
        if self.row.place == RunsOn::Control {
            let nobody = RemoteHost::new(Arc::new(NoSession(host.to_owned())));
            return Ok((Probe::new(nobody), None, false));
        }
        let there = HostScope { play: Some(self.play), ..HostScope::new(self.engine.run, &self.engine.store, host) };
        // The task's own variables apply to its own host; a delegate has its own variables.
        let there = if host == scope.host { scope.clone() } else { there };
        let vars = variables(&there)?;
        let own = target(&there, &vars, &[])?;
        let target = target(&there, &vars, self.chain)?;
        let (place, elsewhere, is_here) = (target.place(), target.local && !own.local, target.local);
        let session = self.session(host, target, attempt).await?;
        // A login as that user needs no sudo, as in Ansible.
        let login = session.login();
        let r#become =
            becomes(self.engine, &vars, |pick| self.said(scope, pick))?.filter(|b| login.as_ref() != Some(&b.user));
        let fence = self.engine.locks.fence(
            (host, &place),
            r#become.as_ref().map(|of| of.user.as_str()),
            &self.engine.run.options.run,
        );
        let remote = RemoteHost::new(session).acting_as(r#become).with_environment(self.environment(scope)?);
        let remote = remote.remembering(self.engine.connections.sums(host, &place)).at(&place);
        let of = self.written_play;
        let remote = remote.staying(of.pre_tasks.len() + of.tasks.len() + of.post_tasks.len() > 1);
        // As under Ansible, tasks start in the playbook's folder on this machine.
        let folder = if is_here { std::fs::canonicalize(scope.playbook_dir()).ok() } else { None };
        let remote = remote.starting_in(folder.and_then(|folder| RemotePath::from_absolute(&folder.to_string_lossy())));
        let change =
            self.engine.permit.as_ref().map(|permit| Change::new(remote.clone().fenced(fence).noting(told), permit));
        Ok((Probe::new(remote), change, elsewhere))
    }

    /// Connects to a host, with retries.
    ///
    /// If a host does not answer before the task has started, the task is not retried as a whole: that would repeat all of these retries. Members of
    /// clusters are an exception, because the next member must not stop while one of them is silent.
    async fn session(&self, host: &str, target: Target, attempt: u32) -> Result<Arc<dyn Session>, Failure> {
        let connections = &self.engine.connections;
        if self.strict || attempt > 1 || self.engine.members.is_on(host) {
            return connections.session(target).await.map_err(|error| failure_of(&error));
        }
        let session = connections.session_unless_silent(target).await;
        session.map_err(|error| Failure { lost: false, ..failure_of(&error) })
    }

    /// Returns the merged `environment:` of play, blocks and task; inner values take precedence.
    fn environment(&self, scope: &HostScope<'_>) -> Result<Vec<(String, String)>, Failure> {
        let mut merged = indexmap::IndexMap::new();
        for node in self.chain.iter().flat_map(|directives| &directives.environment) {
            let maps = match self.rendered(scope, node)? {
                Value::Array(maps) => maps,
                map => vec![map],
            };
            for map in maps {
                let Value::Object(map) = map else {
                    return Err(Failure::new(Fault::Failed, "`environment` must be a mapping or a list of mappings"));
                };
                for (name, value) in map {
                    merged.insert(name, text_of(&value));
                }
            }
        }
        Ok(merged.into_iter().collect())
    }
}
