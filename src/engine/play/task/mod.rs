//! One task, prepared for the hosts of a batch, and its keywords that must be rendered for each host.

pub(crate) mod arguments;
pub(crate) mod attempt;
pub(crate) mod background;
pub(crate) mod call;
pub(crate) mod checking;
pub(crate) mod computed;
pub(crate) mod failed;
pub(crate) mod including;
pub(crate) mod loops;
pub(crate) mod permission;
pub(crate) mod read_vars;
pub(crate) mod register;
pub(crate) mod restarts;

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::{Map, Value};

use crate::engine::check::problems::with_help;
use crate::engine::check::sites::is_strict_play;
use crate::engine::check::{defaults, tasks};
use crate::engine::cluster::fleet::{PlayFleet, PlayHosts};
use crate::engine::live::context::Engine;
use crate::engine::run::halt::{Halt, halts, has_fields};
use crate::engine::run::nodes::Pick;
use crate::engine::run::scope::{HostScope, PlayScope};
use crate::events::{Fault, Kind, Status};
use crate::inventory::{Node, Problem};
use crate::modules::arguments::{boolean, int, written};
use crate::modules::conditions::Evaluator;
use crate::modules::{Failure, Row};
use crate::playbook::template::text_of;
use crate::playbook::{Directives, Expression, Play, Task};

use super::at_work::HostEnd;
use super::earlier::Inheritance;
use super::outcome::{Ignoring, TaskResult};

/// A task, with everything that is the same on all hosts.
pub(crate) struct PreparedTask<'t> {
    pub(crate) engine: &'t Engine<'t>,
    pub(crate) play: PlayScope<'t>,
    /// The play as written.
    pub(crate) written_play: &'t Play,
    /// The directives of the play, of the blocks (outermost first) and of the task.
    pub(crate) chain: &'t [&'t Directives],
    pub(crate) task: &'t Task,
    pub(crate) row: &'static Row,
    /// The task with the arguments that it gets by default.
    with_defaults: Cow<'t, Task>,
    /// The arguments as written, with `key=value` words extracted from free-form text.
    pub(crate) written: Node,
    /// The task's name as displayed.
    pub(crate) name: String,
    /// The hosts that share the registered result, with `run_once`. Otherwise only the host itself gets it.
    pub(crate) sharers: Option<&'t [String]>,
    /// The name by which another run finds the task, if it is a handler.
    pub(crate) handler: Option<String>,
    /// What the handler gets from the earlier runs that notified it, by host.
    pub(crate) inherited: HashMap<String, Inheritance>,
    /// Whether an unreachable host cannot be ignored, as in a rolling play.
    pub(crate) strict: bool,
    /// Whether a block around the task has a `rescue`.
    pub(crate) is_rescuable: bool,
    pub(crate) fleet: PlayFleet<'t>,
    /// Tasks that the playbook does not wait for.
    jobs: Mutex<Vec<Job>>,
    /// What is the same for all hosts, once the first has asked.
    shared: OnceLock<Shared>,
}

/// What the text of a task shows.
struct Shared {
    /// Why the task can only fail before its module is called.
    flaw: Option<Problem>,
    /// Why a condition on its result can only fail.
    late_flaw: Option<Problem>,
    /// Whether its templates use `_task`.
    uses_own_result: bool,
    /// Its loop as written.
    items: Option<Arc<Node>>,
}

/// The keywords that must be yes or no before a task starts.
const FLAGS: [(&str, Pick); 5] = [
    ("become", |d| d.r#become.as_ref()),
    ("check_mode", |d| d.check_mode.as_ref()),
    ("diff", |d| d.diff.as_ref()),
    ("ignore_errors", |d| d.ignore_errors.as_ref()),
    ("ignore_unreachable", |d| d.ignore_unreachable.as_ref()),
];

impl<'t> PreparedTask<'t> {
    pub(crate) fn new(
        hosts: &'t PlayHosts<'t>,
        chain: &'t [&'t Directives],
        task: &'t Task,
        row: &'static Row,
    ) -> Self {
        let fleet = hosts.fleet();
        let with_defaults = defaults::applied(task, row, chain);
        Self {
            engine: hosts.engine,
            play: fleet.play,
            written_play: hosts.play,
            chain,
            task,
            row,
            written: written(&with_defaults, row),
            with_defaults,
            name: String::new(),
            sharers: None,
            handler: None,
            inherited: HashMap::new(),
            strict: hosts.play.rolling.is_some(),
            is_rescuable: false,
            fleet,
            jobs: Mutex::default(),
            shared: OnceLock::new(),
        }
    }

    /// Runs the task on one host, unless the run is to stop or can no longer write its journal.
    pub(super) async fn on_host(&self, host: &'t str) -> HostEnd {
        // When the run is asked to stop, running tasks finish and no more start.
        if self.engine.goes_on_with(host).is_err() {
            return Ok(None);
        }
        // The journal may have failed when the task ended on another host: then this host does not start.
        self.engine.check_journal()?;
        self.engine.progress(|progress| {
            progress.touched.insert(host.to_owned());
            progress.running.insert(host.to_owned());
        });
        let end = self.run_on(host).await;
        self.engine.progress(|progress| progress.running.remove(host));
        end.map(|end| Some((host.to_owned(), end)))
    }

    /// Runs the whole task on one host, including its loop. Registers the result, and emits the event for its end.
    async fn run_on(&self, host: &'t str) -> Result<TaskResult, Halt> {
        let (scope, mut end) = match self.inherited.get(host) {
            Some(inheritance) => Box::pin(self.run_inherited(host, inheritance)).await?,
            None => self.run_with(self.scope(host, Map::new())).await?,
        };
        self.register(&scope, &mut end);
        if self.ignores(&scope, &end) {
            end.status = Status::Ignored;
        }
        if end.status == Status::Failed && self.is_rescuable {
            self.keep_for_rescue(&scope, &mut end);
        }
        end.arguments = None;
        let warnings = self.engine.run.templates.take_warnings().into_iter().chain(self.engine.store.take_warnings());
        // The warning of a lookup may name its terms.
        let shown = warnings.filter(|_| !end.hidden).chain(self.engine.run.templates.take_cautions());
        shown.for_each(|warning| self.engine.warn_once(warning));
        let reported = self.report_end(host, &end);
        // A single command is all there is to do on the host. Thousands of open connections would only cost memory.
        if self.engine.run.options.command == "exec" {
            self.engine.done_with(host).await;
        }
        match reported {
            Ok(()) => Ok(end),
            Err(halt) => Err(end.unwritten(host, halt)),
        }
    }

    /// Runs the task with these variables, and returns them with the result.
    async fn run_with(&self, scope: HostScope<'t>) -> Result<(HostScope<'t>, TaskResult), Halt> {
        let end = match &self.task.r#loop {
            Some(items) => self.each(&scope, items).await?,
            None => self.one(&scope, None).await,
        };
        Ok((scope, end))
    }

    /// Hides a result if `no_log` says so, or cannot be rendered: the result may be secret.
    fn hide(&self, scope: &HostScope<'_>, end: &mut TaskResult) {
        end.hidden |= self.flag(scope, "no_log", |d| d.no_log.as_ref()).unwrap_or(true);
    }

    /// Runs a handler that an earlier run has notified, with the first view of the variables that lets its conditions hold.
    async fn run_inherited(
        &self,
        host: &'t str,
        inheritance: &Inheritance,
    ) -> Result<(HostScope<'t>, TaskResult), Halt> {
        let mut views = inheritance.views.iter().cloned();
        loop {
            let local = views.next().unwrap_or_default();
            let (scope, end) = self.run_with(self.scope(host, local)).await?;
            if end.is_ruled_out() && views.len() > 0 {
                continue;
            }
            if end.is_ruled_out() && inheritance.is_partial {
                self.engine.warn_once(format!(
                    "the handler `{}` was skipped on {host}, but may be needed: its conditions cannot see the values that the journal of run {} \
                     hides (`no_log`, vault)",
                    self.name, inheritance.run
                ));
            }
            return Ok((scope, end));
        }
    }

    /// Returns the variables of `host` for this task.
    pub(crate) fn scope(&self, host: &'t str, local: Map<String, Value>) -> HostScope<'t> {
        HostScope {
            chain: self.chain.get(1..).unwrap_or_default(),
            task: Some(self.task),
            local,
            ..self.fleet.scope(host)
        }
    }

    /// Returns the rendered value of a keyword, from the innermost of task, blocks and play that sets it.
    pub(crate) fn keyword(&self, scope: &HostScope<'_>, pick: Pick) -> Result<Option<Value>, Failure> {
        scope.keyword(self.chain, pick).map_err(Failure::unjudged)
    }

    /// Returns the value of a boolean keyword; `false` if it is not set.
    pub(super) fn flag(&self, scope: &HostScope<'_>, name: &str, pick: Pick) -> Result<bool, Failure> {
        match self.keyword(scope, pick)? {
            None | Some(Value::Null) => Ok(false),
            Some(value) => yes_or_no(name, &value),
        }
    }

    /// Returns the rendered value of a keyword that only tasks have; `None` if it is not set, null or omitted.
    fn own_keyword(scope: &HostScope<'_>, node: Option<&Node>) -> Result<Option<Value>, Failure> {
        let value = node.map(|node| scope.render(node)).transpose().map_err(Failure::unjudged)?;
        Ok(value.filter(|value| !value.is_null()))
    }

    /// Returns whether the task shows what it changes.
    fn wants_diff(&self, scope: &HostScope<'_>) -> bool {
        let own = self.keyword(scope, |d| d.diff.as_ref()).ok().flatten();
        own.as_ref().and_then(boolean).unwrap_or(self.engine.run.options.diff)
    }

    /// Returns what evaluates conditions with these variables.
    fn evaluator<'s>(&'s self, scope: &'s HostScope<'_>) -> Evaluator<'s> {
        Evaluator {
            templates: &self.engine.run.templates,
            scope,
            origins: self.engine.kept.of(),
            host: scope.host,
            is_strict: self.is_checked_strictly(),
        }
    }

    /// Whether faults that are warnings elsewhere are errors here.
    fn is_checked_strictly(&self) -> bool {
        self.engine.run.options.strict || is_strict_play(self.written_play)
    }

    /// Reads a number of seconds, which may have a fraction.
    fn seconds(value: &Value) -> Option<Duration> {
        let seconds = value.as_f64().or_else(|| value.as_str()?.trim().parse().ok())?;
        Duration::try_from_secs_f64(seconds.max(0.0)).ok()
    }

    /// Returns the number of retries, and the delay between them.
    pub(crate) fn retries(&self, scope: &HostScope<'_>) -> Result<(u32, Duration), Failure> {
        // Ansible's defaults: 3 retries, 5 s between them (`playbook/task.py`, read 2026-11-24).
        let retries = match Self::own_keyword(scope, self.task.retries.as_ref())? {
            Some(value) => {
                let Some(number) = int(&value) else {
                    return Err(Failure::new(Fault::Failed, format!("`retries` must be a whole number, not {value}")));
                };
                u32::try_from(number.max(0)).unwrap_or(u32::MAX)
            }
            None if self.task.until.is_empty() => 0,
            None => 3,
        };
        let delay = self.in_seconds(scope, "delay", self.task.delay.as_ref())?.unwrap_or(Duration::from_secs(5));
        Ok((retries, delay))
    }

    /// Calls `act` for the host, or for every host that shares a task with `run_once`.
    fn share(&self, host: &str, mut act: impl FnMut(&str)) {
        match self.sharers {
            Some(hosts) => hosts.iter().for_each(|host| act(host)),
            None => act(host),
        }
    }

    /// Whether a failure is ignored. A member that may be down is never ignored, and neither is an unreachable host in a rolling play.
    fn ignores(&self, scope: &HostScope<'_>, end: &TaskResult) -> bool {
        if end.fault.is_some_and(halts) || end.is_binding {
            return false;
        }
        let ignoring = || end.ignoring.unwrap_or_else(|| self.ignoring(scope));
        match end.status {
            // A refused `become` counts as both.
            Status::Failed if end.fault == Some(Fault::Unreachable) && !self.strict => {
                ignoring().errors || ignoring().unreachable
            }
            Status::Failed => ignoring().errors,
            Status::Unreachable => !self.strict && ignoring().unreachable,
            _ => false,
        }
    }

    fn ignoring(&self, scope: &HostScope<'_>) -> Ignoring {
        Ignoring {
            errors: self.flag(scope, "ignore_errors", |d| d.ignore_errors.as_ref()).unwrap_or(false),
            unreachable: self.flag(scope, "ignore_unreachable", |d| d.ignore_unreachable.as_ref()).unwrap_or(false),
        }
    }

    fn report_end(&self, host: &str, end: &TaskResult) -> Result<(), Halt> {
        self.engine.progress(|progress| {
            // A task with `run_once` counts as run on every host that shares it.
            self.share(host, |host| {
                progress.touched.insert(host.to_owned());
            });
            progress.changed |= end.changed() && !self.engine.run.options.check;
        });
        self.engine.emit(Kind::TaskEnded {
            host: host.to_owned(),
            task: self.name.clone(),
            status: end.status,
            changed: end.changed(),
            fault: end.fault.filter(|_| end.status != Status::Ok),
            result: end.shown(),
            cause: end.own_cause(host).filter(has_fields).map(Box::new),
            diff: if end.hidden { Vec::new() } else { end.diff.clone() },
            delegated_to: end.delegated_to.clone(),
            place: self.task.place.to_string(),
        })
    }

    /// Checks the task before it does anything.
    fn can_succeed(&self, scope: &HostScope<'_>) -> Result<(), Failure> {
        FLAGS.into_iter().try_for_each(|(name, pick)| self.flag(scope, name, pick).map(drop))?;
        let Shared { flaw, late_flaw, .. } = self.shared();
        // A playbook that ignores the failure goes on, and may need what the module does and returns.
        let late_flaw = late_flaw.as_ref().filter(|_| !self.ignoring(scope).errors);
        flaw.as_ref().or(late_flaw).map_or(Ok(()), |problem| Err(failure_for(problem)))
    }

    fn shared(&self) -> &Shared {
        self.shared.get_or_init(|| {
            let first = tasks::flaw(self.engine.run, self.task, self.chain);
            let mut flaws = first.iter().chain(&self.task.directives.flaws);
            let late_flaw = flaws.clone().find(|flaw| self.is_about_result(flaw)).cloned();
            Shared {
                flaw: flaws.find(|flaw| !self.is_about_result(flaw)).cloned(),
                late_flaw: late_flaw.or_else(|| tasks::in_late_conditions(self.engine.run, self.task)),
                uses_own_result: self.mentions_own_result(),
                items: self.task.r#loop.clone().map(Arc::new),
            }
        })
    }

    /// Whether a flaw is in a condition on the task's result.
    fn is_about_result(&self, flaw: &Problem) -> bool {
        let task = self.task;
        let judging = task.changed_when.iter().chain(&task.failed_when);
        judging.chain([&task.until, &task.loop_control.break_when]).any(|conditions| is_about(flaw, conditions))
    }
}

/// Whether a flaw is in one of these conditions.
fn is_about(flaw: &Problem, conditions: &[Expression]) -> bool {
    conditions.iter().any(|condition| condition.place.is_same(&flaw.place))
}

/// Returns the failure of a task that cannot start.
fn failure_for(problem: &Problem) -> Failure {
    Failure::new(Fault::Failed, with_help(problem)).unjudged()
}

/// Reads the rendered value of a boolean keyword.
fn yes_or_no(keyword: &str, value: &Value) -> Result<bool, Failure> {
    boolean(value).ok_or_else(|| {
        let failure = Failure::new(Fault::Failed, format!("`{keyword}` must be yes or no, not {value}")).unjudged();
        failure.registered_as(format!("Task failed: {}", not_converted(keyword, value, "bool")))
    })
}

/// Returns what playbooks find in `msg` if a keyword has a value of the wrong type.
fn not_converted(keyword: &str, value: &Value, wanted: &str) -> String {
    format!(
        "Error processing keyword '{keyword}': The value '{}' could not be converted to '{wanted}'.",
        text_of(value)
    )
}

/// A task that is to run in the background.
#[derive(Debug)]
struct Job {
    id: String,
    host: String,
    local: Map<String, Value>,
}
