//! Runs one item of a task on one host: checks its condition, calls its module, and evaluates the result.

use std::time::Duration;

use serde_json::Value;

use crate::engine::play::outcome::TaskResult;
use crate::engine::run::halt::halts;
use crate::engine::run::scope::HostScope;
use crate::events::{Fault, Kind, Status};
use crate::modules::{self, Failure, Outcome};
use crate::playbook::Expression;
use crate::transport::LateOutput;

use super::PreparedTask;
use super::background::Pace;

impl PreparedTask<'_> {
    /// Returns the result of a skipped task if its condition does not hold, and `None` if it does.
    pub(crate) fn skipped(&self, scope: &HostScope<'_>) -> Result<Option<TaskResult>, Failure> {
        let conditions: Vec<Expression> = self.chain.iter().flat_map(|d| d.when.iter().cloned()).collect();
        let verdict = self.engine.run.templates.judge(&conditions, scope);
        let verdict = verdict.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))?;
        for (index, kind) in &verdict.loose {
            if let Some(condition) = conditions.get(*index) {
                let place = &condition.place;
                let text = &condition.text;
                self.engine.warn_once(format!("{place}: the condition `{text}` gives {kind}, not true or false"));
            }
        }
        let unmet = verdict.unmet.and_then(|index| conditions.get(index));
        Ok(unmet.map(|condition| TaskResult::skipped(&condition.text)))
    }

    /// Runs one item, or the whole task if it has no loop.
    pub(crate) async fn one(&self, scope: &HostScope<'_>) -> TaskResult {
        match self.skipped(scope) {
            Ok(None) => {}
            Ok(Some(skipped)) => return skipped,
            Err(failure) => return TaskResult::from_answer(Err(failure)),
        }
        let retries = self.can_succeed().and_then(|()| self.retries(scope));
        let mut end = match retries {
            Ok((retries, delay)) => self.until_it_holds(scope, retries, delay).await,
            Err(failure) => TaskResult::from_answer(Err(failure)),
        };
        match self.notifies(scope) {
            Ok(names) => end.notify = names,
            Err(_) if end.failed() => {}
            Err(failure) => return TaskResult::from_answer(Err(failure)),
        }
        end
    }

    async fn until_it_holds(&self, scope: &HostScope<'_>, retries: u32, delay: Duration) -> TaskResult {
        let mut attempt = 1;
        loop {
            let mut end = self.attempt(scope).await;
            if retries == 0 || end.status == Status::Unreachable || end.fault.is_some_and(halts) {
                return end;
            }
            end.result.insert("attempts".to_owned(), Value::from(attempt));
            match self.is_done(scope, &end) {
                Ok(true) => return end,
                Ok(false) => {}
                // A task that could not even start lacks the values that `until` asks for. Its own reason says more.
                Err(_) if end.failed() => return end,
                Err(failure) => return TaskResult::from_answer(Err(failure)),
            }
            if attempt > retries {
                // Ansible reports the number of retries here, although the task ran once more.
                end.result.insert("attempts".to_owned(), Value::from(retries));
                return failed(end, Fault::Failed);
            }
            let host = scope.host.to_owned();
            let task = self.name.clone();
            let left = retries + 1 - attempt;
            if let Err(halt) = self.engine.emit(Kind::Retry { host, task, attempt, left }) {
                return TaskResult::from_answer(Err(halt.into()));
            }
            tokio::select! {
                () = tokio::time::sleep(delay) => {}
                () = self.engine.interrupt.stopping() => return failed(end, Fault::Stopped),
            }
            attempt += 1;
        }
    }

    /// Whether `until` holds or, without `until`, whether the task succeeded.
    fn is_done(&self, scope: &HostScope<'_>, end: &TaskResult) -> Result<bool, Failure> {
        // A check run leaves out what would change hosts, so there is nothing to wait for.
        if end.status == Status::Skipped {
            return Ok(true);
        }
        if self.task.until.is_empty() {
            return Ok(!end.failed());
        }
        self.holds(&self.task.until, &self.with_result(scope, end))
    }

    pub(crate) fn holds(&self, conditions: &[Expression], scope: &HostScope<'_>) -> Result<bool, Failure> {
        let holds = self.engine.run.templates.holds(conditions, scope);
        holds.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))
    }

    /// Returns the variables plus the result under its registered name, for `until`, `changed_when` and `failed_when`.
    pub(super) fn with_result<'s>(&self, scope: &HostScope<'s>, end: &TaskResult) -> HostScope<'s> {
        let mut scope = scope.clone();
        if let Some(name) = &self.task.register {
            scope.local.insert(name.clone(), Value::Object(end.result.clone()));
        }
        scope
    }

    /// Calls the module once, and applies the task's `changed_when` and `failed_when` to the result.
    async fn attempt(&self, scope: &HostScope<'_>) -> TaskResult {
        let late = LateOutput::default();
        let (answer, delegated_to) = match self.pace(scope).await {
            Ok(Pace::Waits) => self.call(scope, None).await,
            Ok(Pace::Within) => {
                let (answer, delegated_to) = self.call(scope, Some(&late)).await;
                (answer.map(finished), delegated_to)
            }
            Ok(Pace::Background) => (Ok(self.put_off(scope)), None),
            Err(failure) => (Err(failure), None),
        };
        let mut end = TaskResult::from_answer(answer);
        end.delegated_to = delegated_to;
        self.as_job(scope, &mut end, late);
        end = self.including(scope, end);
        let delegates = end.delegated_to.is_some()
            && self.flag(scope, "delegate_facts", |d| d.delegate_facts.as_ref()).unwrap_or(false);
        let owner = end.delegated_to.clone().filter(|_| delegates);
        self.learn(owner.as_deref().unwrap_or(scope.host), &end);
        if self.row.name == modules::setup::GATHER.name && self.task.register.is_none() {
            // All facts of all hosts, once for each play, would make up most of a journal.
            end.result.shift_remove("ansible_facts");
        }
        if matches!(end.status, Status::Ok | Status::Failed) && !end.fault.is_some_and(halts) {
            end = self.judged(scope, end);
        }
        end
    }

    /// Applies `changed_when`, then `failed_when`, each to the result so far.
    fn judged(&self, scope: &HostScope<'_>, mut end: TaskResult) -> TaskResult {
        if let Some(conditions) = &self.task.changed_when {
            match self.holds(conditions, &self.with_result(scope, &end)) {
                Ok(changed) => {
                    end.result.insert("changed".to_owned(), Value::from(changed));
                    end.result.insert("changed_when_result".to_owned(), Value::from(changed));
                }
                Err(failure) => return wrong(end, failure),
            }
        }
        let Some(conditions) = &self.task.failed_when else { return end };
        match self.holds(conditions, &self.with_result(scope, &end)) {
            Ok(is_failed) => {
                end.result.insert("failed_when_result".to_owned(), Value::from(is_failed));
                if is_failed {
                    let fault = end.fault.unwrap_or(Fault::Failed);
                    return failed(end, fault);
                }
                end.result.insert("failed".to_owned(), Value::from(false));
                end.status = Status::Ok;
                end.fault = None;
                end
            }
            Err(failure) => wrong(end, failure),
        }
    }

    /// Stores the facts that a module found as facts of the host.
    fn learn(&self, host: &str, end: &TaskResult) {
        let Some(Value::Object(facts)) = end.result.get("ansible_facts") else { return };
        let sets = self.row.name == "set_fact";
        let keeps = sets
            && self
                .written
                .get("cacheable")
                .is_some_and(|node| crate::modules::arguments::boolean(&node.to_json()).unwrap_or(false));
        self.share(host, |host| {
            if sets {
                facts.iter().for_each(|(name, value)| self.engine.store.set(host, name, value.clone()));
            }
            if keeps || !sets {
                self.engine.store.learn(host, facts);
            }
        });
    }

    /// Returns the rendered names of the handlers that the task and its blocks notify.
    pub(crate) fn notifies(&self, scope: &HostScope<'_>) -> Result<Vec<String>, Failure> {
        let mut names = Vec::new();
        for node in self.chain.iter().flat_map(|directives| &directives.notify) {
            match scope.render(node)? {
                Value::String(name) => names.push(name),
                Value::Array(list) => names.extend(list.iter().filter_map(|v| v.as_str().map(ToOwned::to_owned))),
                other => return Err(Failure::new(Fault::Failed, format!("`notify` must name a handler, not {other}"))),
            }
        }
        Ok(names)
    }
}

/// Adds what Ansible adds to the result of a task with `async`.
fn finished(mut outcome: Outcome) -> Outcome {
    outcome.result.extend([("finished".to_owned(), Value::from(true)), ("started".to_owned(), Value::from(true))]);
    outcome
}

fn failed(mut end: TaskResult, fault: Fault) -> TaskResult {
    end.result.insert("failed".to_owned(), Value::from(true));
    end.status = Status::Failed;
    end.fault = Some(fault);
    end
}

/// Marks a task as failed because a condition on its result could not be evaluated.
fn wrong(mut end: TaskResult, failure: Failure) -> TaskResult {
    end.result.insert("msg".to_owned(), Value::from(failure.msg));
    failed(end, failure.fault)
}
