//! Runs one item of a task on one host: checks its condition, calls its module, and evaluates the result.

use std::time::Duration;

use serde_json::{Value, json};

use crate::engine::play::outcome::TaskResult;
use crate::engine::play::reserved;
use crate::engine::run::halt::halts;
use crate::engine::run::scope::HostScope;
use crate::events::{Diff, Fault, Kind, Status};
use crate::inventory::Problem;
use crate::modules::arguments::boolean;
use crate::modules::conditions::as_registered;
use crate::modules::{self, Failure};
use crate::playbook::Expression;
use crate::transport::LateOutput;

use super::background::Pace;
use super::register::Item;
use super::{PreparedTask, is_about};

impl PreparedTask<'_> {
    /// Returns the result of a skipped task if its condition does not hold, and `None` if it does.
    pub(crate) fn skipped(&self, scope: &HostScope<'_>) -> Result<Option<TaskResult>, Failure> {
        let conditions: Vec<Expression> = self.chain.iter().flat_map(|d| d.when.iter().cloned()).collect();
        let judged = self.evaluator(scope).judge(&conditions);
        let judged = judged.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()).unjudged())?;
        judged.warnings.into_iter().for_each(|text| self.engine.warn_once(text));
        let unmet = judged.unmet.and_then(|index| conditions.get(index));
        Ok(unmet.map(|condition| TaskResult::skipped(&condition.text)))
    }

    /// Runs one item, or the whole task if it has no loop.
    pub(crate) async fn one(&self, scope: &HostScope<'_>, item: Option<Item<'_>>) -> TaskResult {
        let mut end = match self.skipped(scope) {
            Ok(None) => match self.plain(scope) {
                Ok(None) => self.perform(scope, item).await,
                Ok(Some(plain)) => {
                    let plain = self.as_plain(&plain);
                    let mut end = Box::pin(plain.perform(scope, item)).await;
                    self.jobs.lock().append(&mut plain.jobs.lock());
                    // Output knows only the module that the task names.
                    let shows = [modules::debug::ROW.name, modules::assert::ROW.name].contains(&plain.row.name);
                    end.is_verbose = end.is_verbose.or((shows && self.task.computed.module.is_some()).then_some(true));
                    end
                }
                Err(failure) => TaskResult::from_answer(Err(failure)),
            },
            Ok(Some(skipped)) => skipped,
            Err(failure) => TaskResult::from_answer(Err(failure)),
        };
        self.hide(scope, &mut end);
        end
    }

    /// Runs an item whose conditions hold.
    async fn perform(&self, scope: &HostScope<'_>, item: Option<Item<'_>>) -> TaskResult {
        let mut end = match self.can_succeed(scope).and_then(|()| self.retries(scope)) {
            Ok((retries, delay)) => self.until_it_holds(scope, item, retries, delay).await,
            Err(failure) => TaskResult::from_answer(Err(failure)),
        };
        match self.notifies(scope) {
            Ok(names) => end.notify = names,
            Err(_) if end.failed() => {}
            Err(failure) => return TaskResult::from_answer(Err(failure)),
        }
        end
    }

    async fn until_it_holds(
        &self,
        scope: &HostScope<'_>,
        item: Option<Item<'_>>,
        retries: u32,
        delay: Duration,
    ) -> TaskResult {
        let mut attempt = 1;
        loop {
            let mut end = self.attempt(scope).await;
            if end.is_unjudged || end.status == Status::Unreachable || end.fault.is_some_and(halts) {
                return end;
            }
            end.result.extend((retries > 0).then(|| ("attempts".to_owned(), Value::from(attempt))));
            if end.status != Status::Skipped {
                self.judge(scope, item, &mut end);
            }
            match if retries == 0 { Ok(true) } else { self.is_done(scope, item, &end) } {
                Ok(true) => return end,
                Ok(false) => {}
                // A task that could not even start lacks the values that `until` asks for. Its own reason says more.
                Err(_) if end.failed() => return end,
                Err(problem) => {
                    return TaskResult {
                        hidden: end.hidden,
                        ..TaskResult::failure(Fault::Failed, problem.to_string())
                    };
                }
            }
            if attempt > retries {
                // Ansible reports the number of retries here, although the task ran once more.
                end.result.insert("attempts".to_owned(), Value::from(retries));
                // As in Ansible, `failed_when` has the last word.
                if self.task.failed_when.is_none() || self.row.must_succeed {
                    end.fail(Fault::Failed);
                }
                return end;
            }
            let host = scope.host.to_owned();
            let task = self.name.clone();
            let left = retries + 1 - attempt;
            if let Err(halt) = self.engine.emit(Kind::Retry { host, task, attempt, left }) {
                return TaskResult::from_answer(Err(halt.into()));
            }
            tokio::select! {
                () = tokio::time::sleep(delay) => {}
                () = self.engine.interrupt.stopping() => {
                    end.fail(Fault::Stopped);
                    return end;
                }
            }
            attempt += 1;
        }
    }

    /// Whether `until` holds or, without `until`, whether the task succeeded.
    fn is_done(&self, scope: &HostScope<'_>, item: Option<Item<'_>>, end: &TaskResult) -> Result<bool, Problem> {
        // A check run leaves out what would change hosts, so there is nothing to wait for.
        if end.status == Status::Skipped {
            return Ok(true);
        }
        if self.task.until.is_empty() {
            return Ok(!end.failed());
        }
        self.holds(&self.task.until, &self.with_result(scope, end, item))
    }

    pub(crate) fn holds(&self, conditions: &[Expression], scope: &HostScope<'_>) -> Result<bool, Problem> {
        if let Some(flaw) = self.task.directives.flaws.iter().find(|flaw| is_about(flaw, conditions)) {
            return Err(flaw.clone());
        }
        let judged = self.evaluator(scope).judge(conditions)?;
        judged.warnings.into_iter().for_each(|text| self.engine.warn_once(text));
        Ok(judged.unmet.is_none())
    }

    /// Calls the module once, and takes in what it has found.
    async fn attempt(&self, scope: &HostScope<'_>) -> TaskResult {
        let late = LateOutput::default();
        let pace = self.pace(scope).await;
        let mut end = match &pace {
            Ok(Pace::Waits) => self.call(scope, None).await,
            Ok(Pace::Within) => self.call(scope, Some(&late)).await,
            Ok(Pace::Background) => TaskResult::from_answer(self.put_off(scope)),
            Err(failure) => TaskResult::from_answer(Err(failure.clone())),
        };
        if self.row.name == modules::assert::ROW.name {
            end.leave_out_of_output("deprecations");
        }
        // A check run starts no job, but later tasks ask for its end.
        if matches!(pace, Ok(Pace::Within)) || (matches!(pace, Ok(Pace::Waits)) && self.is_detached(scope)) {
            self.as_job(scope, &mut end, late);
        }
        if !end.diff.is_empty() {
            self.keep_diff(scope, &mut end);
        }
        end = self.including(scope, end);
        let delegates = end.delegated_to.is_some()
            && self.flag(scope, "delegate_facts", |d| d.delegate_facts.as_ref()).unwrap_or(false);
        let owner = end.delegated_to.clone().filter(|_| delegates);
        self.learn(scope, owner.as_deref().unwrap_or(scope.host), &end);
        if self.row.name == modules::setup::GATHER.name && self.task.registered().next().is_none() {
            // All facts of all hosts, once for each play, would make up most of a journal.
            end.result.shift_remove("ansible_facts");
        }
        end
    }

    /// Adds the differences to the result if the task wants them, and drops them otherwise.
    fn keep_diff(&self, scope: &HostScope<'_>, end: &mut TaskResult) {
        if !self.wants_diff(scope) {
            end.diff.clear();
        } else if !end.result.contains_key("diff") {
            let mut all: Vec<Value> = end.diff.iter().map(registered_diff).collect();
            let is_list = all.len() > 1 || ["blockinfile", "copy", "lineinfile", "template"].contains(&self.row.name);
            end.add_unshown("diff", if is_list { Value::Array(all) } else { all.pop().unwrap_or_default() });
        }
    }

    /// Applies `changed_when`, then `failed_when`, each to the result so far.
    fn judge(&self, scope: &HostScope<'_>, item: Option<Item<'_>>, end: &mut TaskResult) {
        if let Some(conditions) = &self.task.changed_when {
            match self.holds(conditions, &self.with_result(scope, end, item)) {
                Ok(changed) => {
                    end.result.insert("changed".to_owned(), Value::from(changed));
                    end.result.insert("changed_when_result".to_owned(), Value::from(changed));
                }
                Err(problem) => return fail_for(end, "changed_when", &problem),
            }
        }
        let Some(conditions) = &self.task.failed_when else { return };
        let is_failed = match self.holds(conditions, &self.with_result(scope, end, item)) {
            Ok(is_failed) => is_failed,
            Err(problem) => return fail_for(end, "failed_when", &problem),
        };
        end.suppress_failure("failed_when");
        end.result.insert("failed_when_result".to_owned(), Value::from(is_failed));
        if !is_failed {
            end.result.insert("failed".to_owned(), Value::from(false));
            end.status = Status::Ok;
            end.fault = None;
            return;
        }
        if !end.result.contains_key("msg") {
            end.add_unshown(
                "msg",
                "Task failed: Action failed: A 'failed_when' expression evaluated to 'True'.".into(),
            );
        }
        end.fail(end.fault.unwrap_or(Fault::Failed));
    }

    /// Stores the facts that a module found as facts of `host`.
    fn learn(&self, scope: &HostScope<'_>, host: &str, end: &TaskResult) {
        // `debug` returns a variable under its name, and the variables of `include_vars` are not facts.
        let has_facts = self.row.name != modules::debug::ROW.name && self.task.include.is_none();
        let facts = end.result.get("ansible_facts").filter(|_| has_facts);
        let Some(Value::Object(facts)) = facts else { return };
        let sets = self.row.name == modules::set_fact::ROW.name;
        facts.keys().filter(|_| sets).for_each(|name| reserved::check(self.engine, name, &self.task.place));
        let cacheable = self.written.get("cacheable").filter(|_| sets).and_then(|node| scope.render(node).ok());
        let keeps = !sets || cacheable.as_ref().and_then(boolean).unwrap_or(false);
        self.share(host, |host| {
            for (name, value) in facts.iter().filter(|_| sets) {
                self.engine.store.set(host, name, value.clone());
                self.note_origin(host, name, self.written.get(name));
            }
            if keeps {
                self.engine.store.learn(host, facts);
            }
        });
    }

    /// Returns the rendered names of the handlers that the task notifies. Its own `notify` takes the place of that of its block.
    pub(crate) fn notifies(&self, scope: &HostScope<'_>) -> Result<Vec<String>, Failure> {
        for directives in self.chain.iter().rev() {
            let values = directives.notify.iter().filter_map(|node| scope.unless_omitted(node).transpose());
            let values: Vec<Value> = values.collect::<Result<_, _>>()?;
            if !values.is_empty() {
                return handlers_in(values);
            }
        }
        Ok(Vec::new())
    }
}

fn handlers_in(values: Vec<Value>) -> Result<Vec<String>, Failure> {
    let mut names = Vec::new();
    for value in values {
        match value {
            Value::Null => {}
            Value::String(name) => names.extend(Some(name).filter(|name| !name.is_empty())),
            Value::Array(list) => names.extend(handlers_in(list)?),
            other => return Err(Failure::new(Fault::Failed, format!("`notify` must name a handler, not {other}"))),
        }
    }
    Ok(names)
}

fn registered_diff(diff: &Diff) -> Value {
    json!({"before_header": diff.path, "after_header": diff.path, "before": diff.before, "after": diff.after})
}

/// Marks a task as failed because a condition on its result could not be evaluated.
fn fail_for(end: &mut TaskResult, keyword: &str, problem: &Problem) {
    let first = if end.failed() { "Module" } else { "Action" };
    let why = format!("Error rendering expression: {}", as_registered(&problem.message));
    let msg = format!("Task failed: {first} failed: A '{keyword}' expression failed: {why}");
    end.suppress_failure(keyword);
    end.add_unshown(&format!("{keyword}_result"), Value::from(why));
    end.result.insert("msg".to_owned(), Value::from(msg));
    end.show_as(problem.to_string());
    end.fail(Fault::Failed);
}
