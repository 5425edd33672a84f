//! `async:`: a time limit for a task, or with `poll: 0` a task that goes on while the playbook does. `async_status` tells how it ended.
//!
//! On a host with members of a cluster, the playbook always waits: the guard has to know what a task stops, and when it is over.

use std::time::Duration;

use futures_util::future::join_all;
use serde_json::{Value, json};

use crate::engine::play::outcome::TaskResult;
use crate::engine::run::scope::HostScope;
use crate::events::{Fault, Status};
use crate::inventory::Node;
use crate::modules::async_status::Jobs;
use crate::modules::{Failure, Outcome};
use crate::transport::LateOutput;

use super::permission::CallFleet;
use super::{Job, PreparedTask};

/// The key of a result that says by which ID `async_status` finds the task.
const ID: &str = "ansible_job_id";

/// The modules that Ansible does not run with `async`, of those that work on hosts.
const NOT_ASYNC: [&str; 7] = ["assemble", "copy", "fetch", "raw", "script", "template", "unarchive"];

/// Returns a new ID, in the form that Ansible's have.
fn new_id() -> String {
    let id = ulid::Ulid::generate();
    format!("j{}.{}", id.random(), id.timestamp_ms())
}

/// How long the playbook waits for a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    /// Until it ends.
    Waits,
    /// Until it ends, which may take as long as `async` says.
    Within,
    /// Not at all.
    Background,
}

impl PreparedTask<'_> {
    /// Returns how long the task may take because of `async`. A task that only checks does nothing that takes long.
    pub(super) fn async_limit(&self, scope: &HostScope<'_>) -> Result<Option<Duration>, Failure> {
        let limit = self.in_seconds(scope, "async", self.task.r#async.as_ref())?;
        let Some(limit) = limit.filter(|limit| !limit.is_zero()) else { return Ok(None) };
        Ok(self.engine.permit.as_ref().or(self.permit(self.mode(scope)?)).map(|_| limit))
    }

    pub(super) fn in_seconds(
        &self,
        scope: &HostScope<'_>,
        name: &str,
        node: Option<&Node>,
    ) -> Result<Option<Duration>, Failure> {
        let Some(value) = Self::own_keyword(scope, node)? else { return Ok(None) };
        let wrong =
            || Failure::new(Fault::Failed, format!("`{name}` must be a number of seconds, not {value}")).unjudged();
        Self::seconds(&value).map(Some).ok_or_else(wrong)
    }

    /// Returns how long the playbook waits for the task on this host.
    pub(super) async fn pace(&self, scope: &HostScope<'_>) -> Result<Pace, Failure> {
        if self.async_limit(scope)?.is_none() {
            return Ok(Pace::Waits);
        }
        if NOT_ASYNC.contains(&self.row.name) {
            let name = self.row.name;
            let failure =
                Failure::new(Fault::Failed, format!("`{name}` can't run with `async`: use `timeout`, or `shell`"));
            return Err(failure.registered_as(format!("This action ({name}) does not support async.")).unjudged());
        }
        let waits = self.in_seconds(scope, "poll", self.task.poll.as_ref())?.is_none_or(|poll| !poll.is_zero());
        if waits {
            return Ok(Pace::Within);
        }
        let delegate = self.delegate(scope)?;
        let host = delegate.as_deref().unwrap_or(scope.host);
        let members_on = self.members_on(host, &self.connection_of(scope, host)?);
        let has_members = CallFleet::new(self, scope, &members_on).has_members().await?;
        if has_members {
            let place = &self.task.place;
            self.engine.warn_once(format!(
                "{place}: on a host with a cluster member, the playbook waits for this task despite `poll: 0`"
            ));
        }
        Ok(if has_members { Pace::Within } else { Pace::Background })
    }

    /// Returns the result of a task that was put into the background.
    pub(super) fn put_off(&self, scope: &HostScope<'_>) -> Result<Outcome, Failure> {
        self.completed(scope, self.rendered(scope)?)?;
        let id = new_id();
        self.engine.kept.of::<Jobs>().begin(&id);
        let job = Job { id: id.clone(), host: scope.host.to_owned(), local: scope.local.clone() };
        self.jobs.lock().push(job);
        let result = [(ID, json!(id)), ("started", json!(true)), ("finished", json!(false))];
        let result = result.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        Ok(Outcome { changed: true, result, ..Outcome::default() })
    }

    /// Whether the task has `poll: 0`.
    pub(super) fn is_detached(&self, scope: &HostScope<'_>) -> bool {
        let poll = self.in_seconds(scope, "poll", self.task.poll.as_ref());
        self.task.r#async.is_some() && matches!(poll, Ok(Some(Duration::ZERO)))
    }

    /// Completes the result of a task with `async` for which the playbook has waited. It is kept for `async_status` with `poll: 0`, or if a child
    /// of its command may print more.
    pub(super) fn as_job(&self, scope: &HostScope<'_>, end: &mut TaskResult, late: LateOutput) {
        if end.is_unjudged || end.result.contains_key("timedout") || end.status == Status::Unreachable {
            return;
        }
        if end.has_no_job && end.status == Status::Ok && !self.is_detached(scope) {
            let what = format!("`{}` runs nothing on the host, so it can't have `async`", self.task.module);
            let failure = Failure::new(Fault::Failed, what).registered_as("No job id was returned by the async task");
            *end = TaskResult { delegated_to: end.delegated_to.take(), ..TaskResult::from_answer(Err(failure)) };
            return;
        }
        let id = new_id();
        end.result.extend([("finished".to_owned(), Value::from(true)), ("started".to_owned(), Value::from(true))]);
        if late.has_child() || self.is_detached(scope) {
            self.engine.kept.of::<Jobs>().end(&id, end.for_job(), late);
        }
        end.result.insert(ID.to_owned(), Value::from(id));
    }

    /// Runs the tasks that were put into the background, and keeps their results.
    pub(crate) async fn perform_jobs(&self) {
        let jobs = std::mem::take(&mut *self.jobs.lock());
        join_all(jobs.iter().map(|job| self.perform_job(job))).await;
    }

    async fn perform_job(&self, job: &Job) {
        let scope = self.scope(&job.host, job.local.clone());
        let late = LateOutput::default();
        let end = match self.plain(&scope) {
            Ok(None) => self.call(&scope, Some(&late)).await,
            Ok(Some(plain)) => Box::pin(self.as_plain(&plain).call(&scope, Some(&late))).await,
            Err(failure) => TaskResult::from_answer(Err(failure)),
        };
        self.engine.kept.of::<Jobs>().end(&job.id, end.for_job(), late);
    }
}
