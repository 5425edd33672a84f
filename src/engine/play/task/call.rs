//! Calls a module: renders its arguments, connects to the host, applies `become` and the environment, and makes another attempt after a lost connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Map, Value, json};

use crate::engine::check::turns;
use crate::engine::cluster::{gates, locking};
use crate::engine::live::connections::NoSession;
use crate::engine::live::escalation;
use crate::engine::play::outcome::TaskResult;
use crate::engine::run::interrupt::StopRequest;
use crate::engine::run::reach::{Resolved, resolve};
use crate::engine::run::scope::HostScope;
use crate::events::Fault;
use crate::modules::row::{CheckMode, NeedsTurn, Retry, RunsOn};
use crate::modules::{Call, Failure, Outcome, host_paths};
use crate::remote::{Change, Probe, RemoteHost, RemotePath};
use crate::transport::{LateOutput, Session};

use super::PreparedTask;
use super::checking::Mode;
use super::permission::exempt::MAY_STOP;
use super::permission::{CallFleet, Limit};

/// The attempts to call a module on one host.
#[derive(Default)]
struct Attempts {
    /// The number of the current attempt, from 1.
    number: u32,
    /// Whether the module may start over.
    may_repeat: bool,
    /// When the connection was first lost.
    lost_at: Option<Instant>,
    /// Whether `check_mode: false` no longer counts, since the call may stop a member.
    only_checks: bool,
    /// Whether a reboot was looked for, which is done once.
    has_looked_for_boot: bool,
    /// Set as soon as any attempt does something to the host.
    has_acted: Arc<AtomicBool>,
    /// Takes what the child of a command prints after the call, for a task with `async`.
    late: Option<LateOutput>,
}

/// A call's access to its host.
struct Access {
    probe: Probe,
    /// Write access, in a real run.
    change: Option<Change>,
    /// The host whose members the call may stop.
    members_on: String,
}

impl PreparedTask<'_> {
    /// Calls the module, on the host or on its delegate.
    pub(super) async fn call(&self, scope: &HostScope<'_>, late: Option<&LateOutput>) -> TaskResult {
        let delegated_to = match self.delegate(scope) {
            Ok(delegate) => delegate,
            Err(failure) => return TaskResult::from_answer(Err(failure)),
        };
        let rendered = self.rendered(scope);
        let arguments = rendered.as_ref().ok().filter(|_| self.is_rescuable).cloned();
        let answer = match rendered.and_then(|rendered| self.completed(scope, rendered)) {
            Ok(args) => self.call_on(scope, delegated_to.as_deref().unwrap_or(scope.host), args, late.cloned()).await,
            Err(failure) => Err(failure),
        };
        TaskResult { delegated_to, arguments, ..TaskResult::from_answer(answer) }
    }

    /// Calls the module until it answers, or until no further attempt may help.
    async fn call_on(
        &self,
        scope: &HostScope<'_>,
        host: &str,
        args: Map<String, Value>,
        late: Option<LateOutput>,
    ) -> Result<Outcome, Failure> {
        let mut attempts =
            Attempts { number: 1, may_repeat: self.row.begins_anew.with(&args), late, ..Attempts::default() };
        loop {
            // Anything that earlier attempts may have done counts as changed, even if this one finds nothing left to do: otherwise no handler would
            // be notified.
            let may_have_changed = self.row.check != CheckMode::Runs && attempts.has_acted.load(Ordering::Relaxed);
            match Box::pin(self.call_once(scope, host, args.clone(), &attempts)).await {
                Ok(outcome) => return Ok(Outcome { changed: outcome.changed || may_have_changed, ..outcome }),
                Err(failure) if failure.result.contains_key(MAY_STOP) => {
                    let (place, name) = (&self.task.place, &self.name);
                    self.engine.warn_once(format!(
                        "{place}: `{name}` may stop a member, so it is only checked, in spite of `check_mode: false`"
                    ));
                    attempts.only_checks = true;
                    continue;
                }
                Err(failure) => {
                    let recovered = self.recover(host, failure, &mut attempts).await;
                    recovered.inspect_err(|failure| self.note_cut_off(scope.host, failure, &attempts))?;
                }
            }
            // The earlier attempt may have changed something, so "before any change" is no longer reported.
            self.engine.progress(|progress| progress.changed |= !self.engine.run.options.check);
            attempts.number += 1;
        }
    }

    /// Notes a call that has done something to its host, and whose end was not seen.
    fn note_cut_off(&self, host: &str, failure: &Failure, attempts: &Attempts) {
        let is_open = matches!(failure.fault, Fault::Unreachable | Fault::OutcomeUnknown | Fault::Stopped);
        if is_open && attempts.has_acted.load(Ordering::Relaxed) {
            self.engine.progress(|progress| progress.cut_off.insert(host.to_owned()));
        }
    }

    /// Makes one attempt: reaches the host, and runs the module unless a check run skips it.
    async fn call_once(
        &self,
        scope: &HostScope<'_>,
        host: &str,
        mut args: Map<String, Value>,
        attempts: &Attempts,
    ) -> Result<Outcome, Failure> {
        turns::hold(self.row, &args, self.play.turn, scope.host, host)?;
        let mode = if attempts.only_checks { Mode::OfRun } else { self.mode(scope)? };
        self.make_ready(scope, host).await;
        let access = self.reach(scope, host, attempts, mode).await?;
        if let Some(skipped) = self.skip_in_check_run(scope, mode)? {
            return Ok(skipped);
        }
        let given_paths = host_paths::settle(self.row, &mut args, &access.probe).await?;
        let options = &self.engine.run.options;
        let fleet = CallFleet::new(self, scope, &access.members_on)
            .with_permit(self.permit(mode))
            .ending(access.change.as_ref());
        let call = Call {
            host: scope.host,
            module: &self.task.module,
            args,
            probe: access.probe,
            change: access.change,
            fleet: &fleet,
            scope,
            templates: &self.engine.run.templates,
            playbook_dir: &scope.playbook_dir(),
            run_dir: options.run_dir.clone(),
            run: self.engine.run_id(),
            attempt: attempts.number,
            resumes: options.resumes.as_deref(),
            diff: self.wants_diff(scope),
            verbosity: options.verbosity,
            written: &self.written,
            stopping: &|| self.engine.interrupt.request() != StopRequest::None,
            say: &|kind| self.say(kind, mode),
        };
        if let Some(outcome) = Box::pin(self.restarted_before(scope, &call, &fleet)).await? {
            return Ok(outcome);
        }
        let work = Box::pin(self.run_module(call, &fleet, mode == Mode::Checks));
        given_paths.restore(self.recorded(scope.host, mode, self.run_within_limit(scope, &fleet, work)).await)
    }

    /// Leaves the gates that would hinder the module, and waits for a shutdown of the host that has started.
    async fn make_ready(&self, scope: &HostScope<'_>, host: &str) {
        if self.row.works_on_a_quorum_system() && self.row.check != CheckMode::Runs && self.play.turn.is_none() {
            // The module has its own guard, and may end a member for good.
            gates::leave(self.engine, Some(&[host.to_owned()])).await;
        }
        self.engine.members.wait_for_host(host, scope.host).await;
    }

    /// Connects to the host, as the user and with the environment that the task asks for.
    async fn reach(
        &self,
        scope: &HostScope<'_>,
        host: &str,
        attempts: &Attempts,
        mode: Mode,
    ) -> Result<Access, Failure> {
        let engine = self.engine;
        if self.row.place == RunsOn::Control {
            let name = self.fleet.name_of(host).unwrap_or_else(|| host.to_owned());
            let remote = RemoteHost::new(Arc::new(NoSession(host.to_owned())));
            return Ok(Access { probe: Probe::new(remote), change: None, members_on: name });
        }
        let resolved = self.connection_of(scope, host)?;
        let place = resolved.target.place();
        let is_local = resolved.target.local;
        let session = self.session(host, &resolved, attempts.number).await?;
        let r#become = escalation::becomes(engine, &resolved, |pick| self.keyword(scope, pick))?;
        escalation::note_way_to_root(engine, &resolved, r#become.as_ref());
        let remote = escalation::acting(session, r#become);
        let fence = engine.locks.fence(host, &place, remote.user(), engine.run_id());
        let has_limit = self.async_limit(scope)?.is_some();
        let play = self.written_play;
        let remote = remote
            .with_environment(self.environment(scope)?)
            .remembering(engine.connections.sums(host, &place))
            .at(&place)
            .keeping_late_output(attempts.late.clone())
            .staying(play.pre_tasks.len() + play.tasks.len() + play.post_tasks.len() > 1)
            .starting_in(if is_local { local_folder(scope) } else { None });
        let change = self.permit(mode).map(|permit| {
            Change::new(remote.clone().fenced(fence).marking(has_limit).noting(&attempts.has_acted), permit)
        });
        Ok(Access { probe: Probe::new(remote), change, members_on: self.members_on(host, &resolved) })
    }

    /// Returns how the task reaches a host. A delegate has its own variables, and those of the task.
    pub(super) fn connection_of(&self, scope: &HostScope<'_>, host: &str) -> Result<Resolved, Failure> {
        if host == scope.host {
            return resolve(scope, self.chain);
        }
        resolve(&HostScope { host, ..scope.clone() }, self.chain)
    }

    /// Returns the host whose members the task may stop. A task whose own connection leads to this machine has nothing to do with those on its host.
    pub(super) fn members_on(&self, host: &str, resolved: &Resolved) -> String {
        if resolved.target.local && !resolved.is_local_in_inventory {
            return "localhost".to_owned();
        }
        self.fleet.name_of(host).unwrap_or_else(|| host.to_owned())
    }

    /// Runs the module. If it would change a file whose change stops a member, it waits for permission first.
    async fn run_module(&self, call: Call<'_>, fleet: &CallFleet<'_>, only_checks: bool) -> Result<Outcome, Failure> {
        let Some(module) = self.row.module else {
            return Err(Failure::new(Fault::Bug, format!("`{}` is not a module that can be called", self.row.name)));
        };
        let predicts = self.row.check == CheckMode::Predicts && self.row.place == RunsOn::Host && !only_checks;
        if predicts && let Some(file) = fleet.member_file(&call.args).await? {
            let trial = Call {
                args: call.args.clone(),
                probe: call.probe.clone(),
                run_dir: call.run_dir.clone(),
                change: None,
                fleet: &self.fleet,
                say: &|_| Ok(()),
                ..call
            };
            let stays = module.run(trial).await.is_ok_and(|outcome| !outcome.changed && outcome.skipped.is_none());
            if !stays {
                fleet.may_write(file).await?;
            }
        }
        module.run(call).await
    }

    /// Does the work within the task's `timeout` and `async`, and waits for the members that it stops.
    async fn run_within_limit(
        &self,
        scope: &HostScope<'_>,
        fleet: &CallFleet<'_>,
        work: impl Future<Output = Result<Outcome, Failure>>,
    ) -> Result<Outcome, Failure> {
        let timeout = self.keyword(scope, |d| d.timeout.as_ref())?.as_ref().and_then(Self::seconds);
        let limits = timeout.filter(|limit| !limit.is_zero()).into_iter().chain(self.async_limit(scope)?);
        let limit = Limit { time: limits.min(), is_detached: self.is_detached(scope) };
        let answer =
            fleet.perform(work, limit, |limit| self.out_of_time(scope.host, limit, timeout != Some(limit))).await;
        self.engine.progress(|progress| {
            progress.at_work.remove(scope.host);
            if answer.as_ref().is_err_and(|failure| failure.fault == Fault::OutcomeUnknown) {
                progress.in_doubt.insert(scope.host.to_owned());
            }
        });
        answer
    }

    /// Prepares another attempt after a lost connection or a reboot. Fails if no further attempt is made.
    async fn recover(&self, host: &str, failure: Failure, attempts: &mut Attempts) -> Result<(), Failure> {
        if failure.fault == Fault::Unreachable {
            let connections = &self.engine.connections;
            connections.forget(host).await;
            let since = *attempts.lost_at.get_or_insert_with(Instant::now);
            let why = format!("{}; `{}` starts over", failure.cause.summary(), self.row.name);
            let repeats =
                attempts.may_repeat && failure.lost && connections.wait_for_attempt(attempts.number, since, &why).await;
            return if repeats { Ok(()) } else { Err(failure) };
        }
        if !self.may_come_from_boot(failure.fault) || attempts.has_looked_for_boot {
            return Err(failure);
        }
        attempts.has_looked_for_boot = true;
        if !locking::relock_after_boot(self.engine, host).await {
            return Err(failure);
        }
        // A reboot invalidates everything known about the host, and removes its lock. A task that cannot start over then ends as unreachable.
        if attempts.may_repeat {
            return Ok(());
        }
        Err(Failure::new(Fault::Unreachable, format!("{host} rebooted in the meantime: {}", failure.msg)))
    }

    /// Returns the other host on which the task works, if `delegate_to` names one.
    pub(super) fn delegate(&self, scope: &HostScope<'_>) -> Result<Option<String>, Failure> {
        match self.keyword(scope, |d| d.delegate_to.as_ref())? {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(host)) => Ok(Some(host).filter(|host| !host.is_empty())),
            Some(other) => {
                Err(Failure::new(Fault::Failed, format!("`delegate_to` must be a host's name, not {other}")).unjudged())
            }
        }
    }

    /// Whether a reboot of the host may have caused such a failure: always for a lost lock, and for any failure of a module that relies on what it
    /// learned before. A command that fails after a reboot that the playbook requested has simply failed.
    fn may_come_from_boot(&self, fault: Fault) -> bool {
        match fault {
            Fault::Locked => true,
            Fault::Failed | Fault::Refused if self.row.works_on_a_quorum_system() => {
                self.row.begins_anew != Retry::Never || self.row.needs_turn != NeedsTurn::Never
            }
            _ => false,
        }
    }

    /// Returns the failure of a task that exceeded its timeout. An act that it started continues on the host, and its outcome is unknown.
    fn out_of_time(&self, host: &str, limit: Duration, is_async: bool) -> Failure {
        let mut result = Map::new();
        let period = if limit.subsec_nanos() == 0 { json!(limit.as_secs()) } else { json!(limit.as_secs_f64()) };
        result.insert("timedout".to_owned(), json!({"period": period}));
        let msg = format!("the task exceeded its timeout of {} s", limit.as_secs_f64());
        let failure = match self.engine.progress(|progress| progress.at_work.get(host).cloned()) {
            None if is_async => Failure::new(Fault::Failed, msg)
                .registered_as(format!("async task did not complete within the requested time - {period}s")),
            None => Failure::new(Fault::Failed, msg)
                .registered_as(format!("Task failed: Timed out after {period} second(s).")),
            Some(act) => {
                let msg = format!(
                    "{msg}: on {host} it had started to {act}; that still runs there, and its outcome is unknown\n\
                     no later host is touched; `quorate resume {}` checks it and continues",
                    self.engine.run_id()
                );
                Failure::new(Fault::OutcomeUnknown, msg)
            }
        };
        let failure = failure.with(result);
        if is_async { failure } else { failure.unjudged() }
    }

    /// Connects to a host, with retries.
    ///
    /// If a host does not answer before the task has started, the task is not retried as a whole: that would repeat all of these retries. Members of
    /// clusters are an exception, because the next member must not stop while one of them is silent.
    async fn session(&self, host: &str, resolved: &Resolved, attempt: u32) -> Result<Arc<dyn Session>, Failure> {
        let (connections, target, login) = (&self.engine.connections, resolved.target.clone(), &resolved.login);
        if self.strict || attempt > 1 || self.engine.members.is_on(host) {
            return connections.session(target, login).await.map_err(|error| Failure::from(&error));
        }
        let session = connections.session_unless_silent(target, login).await;
        session.map_err(|error| Failure { lost: false, ..Failure::from(&error) })
    }
}

/// Returns the folder in which tasks start on this machine: the playbook's, as under Ansible.
fn local_folder(scope: &HostScope<'_>) -> Option<RemotePath> {
    let folder = std::fs::canonicalize(scope.playbook_dir()).ok()?;
    RemotePath::from_absolute(&folder.to_string_lossy())
}
