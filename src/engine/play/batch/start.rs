//! Starts one task on all hosts of a batch that have reached it.

use std::collections::HashMap;

use futures_util::StreamExt as _;
use serde_json::Map;

use crate::engine::check::walk::starts_at;
use crate::engine::cluster::broken_first::{may_restart, put_broken_first};
use crate::engine::cluster::fleet::PlayHosts;
use crate::engine::play::at_work::{About, EndSender, Started, Work};
use crate::engine::play::course::Group;
use crate::engine::play::earlier::Inheritance;
use crate::engine::play::naming::task_name;
use crate::engine::play::reserved;
use crate::engine::play::steps::Step;
use crate::engine::play::task::PreparedTask;
use crate::engine::run::halt::{Break, Halt, input};
use crate::engine::run::interrupt::StopRequest;
use crate::engine::run::options::Gathering;
use crate::engine::run::scope::HostScope;
use crate::events::Kind;
use crate::modules::arguments::{boolean, int};
use crate::modules::pause::typed;
use crate::modules::{self, Row};
use crate::playbook::{Directives, Task};
use crate::transport::BoxFuture;

use super::Batch;

impl<'b> Batch<'b> {
    /// Starts the task, unless the command line leaves it out or the engine performs it itself.
    pub(crate) async fn begin(
        &mut self,
        group: Group<'b>,
        section: usize,
        work: &mut Work<'b>,
    ) -> Result<Started<'b>, Break> {
        group.hosts.iter().try_for_each(|host| self.engine.goes_on_with(host))?;
        if group.handler.is_none() && !self.select(&group) {
            return Ok(Started::Passed(group));
        }
        let Some(row) = modules::find(&group.task.module) else {
            return Err(Halt::bug(format!("module `{}` does not exist", group.task.module)).into());
        };
        match row.module {
            Some(_) => self.start_module(group, row, section, work).await,
            None => self.meta(group).await,
        }
    }

    /// Returns whether `--tags` and `--start-at-task` select the task, and notes if the run starts with it.
    fn select(&self, group: &Group<'b>) -> bool {
        let options = &self.engine.run.options;
        let tags: Vec<&str> = group.chain.iter().flat_map(|d| &d.tags).map(String::as_str).collect();
        if !options.tags.select(&tags) {
            return false;
        }
        if options.start_at.as_deref().is_none_or(|name| starts_at(group.task, name)) {
            self.engine.progress(|progress| progress.started = true);
        }
        self.engine.progress(|progress| progress.started) || self.gathers_ahead(group.task)
    }

    /// Starts a module on the task's hosts, on as many at a time as `--forks` and `throttle` allow.
    async fn start_module(
        &mut self,
        group: Group<'b>,
        row: &'static Row,
        section: usize,
        work: &mut Work<'b>,
    ) -> Result<Started<'b>, Break> {
        let mut targets = group.hosts.clone();
        let Some(first) = targets.first() else { return Ok(Started::Passed(group)) };
        // A lookup in a variable may read what the last task has written.
        self.engine.store.next_version();
        self.read_new_files(&targets)?;
        let hosts = self.hosts();
        let mut prepared = PreparedTask::new(&hosts, &group.chain, group.task, row);
        let about = self.about(&prepared, first, group.handler.is_some())?;
        if !self.confirm_step(&about.name, first).await? {
            return Ok(Started::Passed(group));
        }
        for directives in &group.chain {
            reserved::check_entries(self.engine, &directives.vars);
            reserved::check_entries(self.engine, &directives.params);
        }
        let mut sharers = None;
        if about.once {
            targets.truncate(1);
            // The other hosts of the batch get the result too, although they may come later or not include this file.
            let shares = |host: &&String| group.hosts.contains(host) || self.engine.hosts.of(host).is_active();
            sharers = Some(self.slots.iter().filter(shares).cloned().collect::<Vec<_>>());
        }
        prepared.sharers = sharers.as_deref();
        self.track(&group, &prepared, &targets, section)?;
        drop(prepared);
        self.engine.emit(about.started.clone())?;
        if targets.len() > about.width && work.is_empty() && may_restart(group.task, &group.chain) {
            put_broken_first(&hosts, &mut targets, about.width).await;
        }
        let launch = Launch {
            hosts,
            task: group.task,
            chain: group.chain.clone(),
            row,
            name: about.name.clone(),
            width: about.width,
            sharers,
            handler: group.handler.and_then(|handler| self.handler_keys.get(handler).cloned()),
            inherited: targets
                .iter()
                .filter_map(|host| Some((host.clone(), self.inheritance(host, group.handler?)?)))
                .collect(),
            is_rescuable: group.rescuable,
            targets: targets.clone(),
        };
        work.begin(group, about, &targets, |ends| Box::pin(launch.run(ends)));
        Ok(Started::AtWork)
    }

    /// Reads the `vars_files` that a task has made since the play started, and stops if a host needs one that cannot be read.
    fn read_new_files(&self, targets: &[String]) -> Result<(), Halt> {
        let files = &self.planned.files;
        let vault = &self.engine.run.options.vault;
        files.read_awaited(vault).map_err(|problem| input(problem.to_string()))?;
        if !files.has_unreadable() {
            return Ok(());
        }
        let hosts = self.hosts();
        let unreadable = targets.iter().find_map(|host| files.unreadable(|name| hosts.scope(host).render(name).ok()));
        unreadable.map_or(Ok(()), |problem| Err(input(problem.to_string())))
    }

    /// Returns the properties of a task, by its keywords as its first host sees them.
    fn about(&self, prepared: &PreparedTask<'_>, first: &str, handler: bool) -> Result<About, Halt> {
        let PreparedTask { task, row, .. } = prepared;
        let scope = prepared.scope(first, Map::new());
        let once = row.once_per_batch || prepared.flag(&scope, "run_once", |d| d.run_once.as_ref()).unwrap_or(false);
        let name = task_name(task, &scope);
        Ok(About {
            started: Kind::TaskStarted {
                name: name.clone(),
                module: task.module.clone(),
                place: task.place.to_string(),
                handler,
                acts: self.engine.permit.is_some() && row.acts_unannounced(),
            },
            name,
            once: self.needs_lockstep("run_once", once),
            fatal: self.needs_lockstep("any_errors_fatal", self.is_fatal(prepared, &scope)),
            width: self.width(prepared, &scope)?,
        })
    }

    fn is_fatal(&self, prepared: &PreparedTask<'_>, scope: &HostScope<'_>) -> bool {
        let value = match prepared.keyword(scope, |d| d.any_errors_fatal.as_ref()) {
            Ok(Some(value)) if !value.is_null() => Some(value),
            _ => self.play.any_errors_fatal.as_ref().and_then(|node| scope.render(node).ok()),
        };
        value.as_ref().and_then(boolean).unwrap_or(false)
    }

    /// Returns on how many hosts a task may run at a time. A `throttle` that is not a number stops the run: it may protect something.
    fn width(&self, prepared: &PreparedTask<'_>, scope: &HostScope<'_>) -> Result<usize, Halt> {
        let value = prepared.keyword(scope, |d| d.throttle.as_ref()).map_err(|failure| input(failure.msg))?;
        let throttle = value.filter(|value| !value.is_null()).map(|value| {
            int(&value)
                .ok_or_else(|| input(format!("{}: `throttle` must be a number, not {value}", prepared.task.place)))
        });
        let throttle = throttle.transpose()?.and_then(|n| usize::try_from(n).ok()).filter(|n| *n > 0);
        Ok(self.engine.run.options.forks.min(throttle.unwrap_or(usize::MAX)).max(1))
    }

    /// Returns whether the task is to run, after asking the operator if that is wanted. With a free strategy, the question is about one host.
    async fn confirm_step(&self, name: &str, host: &str) -> Result<bool, Halt> {
        let engine = self.engine;
        if !engine.run.options.step || engine.progress(|progress| progress.unasked) {
            return Ok(true);
        }
        let on = if self.is_free() { format!(" on {host}") } else { String::new() };
        engine.emit(Kind::Warning { text: format!("Perform task: TASK: {name}{on} (N)o/(y)es/(c)ontinue: ") })?;
        let answer = typed(&|| engine.interrupt.request() != StopRequest::None).await;
        engine.stop_if_asked()?;
        match answer.unwrap_or_default().trim().to_ascii_lowercase().as_str() {
            "y" | "yes" => Ok(true),
            "c" | "continue" => {
                engine.progress(|progress| progress.unasked = true);
                Ok(true)
            }
            _ => Ok(false),
        }
    }

    fn is_gathering(&self, task: &Task) -> bool {
        self.play.gathering.task.as_deref().is_some_and(|own| std::ptr::eq(own, task))
    }

    /// Whether a host passes over a step that would gather facts that are known already.
    pub(super) fn knows_facts(&self, step: Option<&Step<'_>>, host: &str) -> bool {
        let gathers = matches!(step, Some(Step::Task { task, .. }) if self.is_gathering(task));
        gathers && self.engine.run.options.gathering == Gathering::Smart && self.engine.store.has_gathered(host)
    }

    /// Whether a task gathers the facts or checks the variables for the play with the task that `--start-at-task` names. It runs before that task is
    /// reached.
    fn gathers_ahead(&self, task: &Task) -> bool {
        let validates = self.play.gathering.validation.as_deref().is_some_and(|own| std::ptr::eq(own, task));
        let Some(name) = self.engine.run.options.start_at.as_deref().filter(|_| validates || self.is_gathering(task))
        else {
            return false;
        };
        let mut is_here = false;
        self.play.each_task(&mut |task| is_here |= starts_at(task, name));
        is_here
    }
}

/// All that a running task needs, whatever happens to its batch in the meantime.
struct Launch<'b> {
    hosts: PlayHosts<'b>,
    task: &'b Task,
    chain: Vec<&'b Directives>,
    row: &'static Row,
    name: String,
    width: usize,
    sharers: Option<Vec<String>>,
    handler: Option<String>,
    inherited: HashMap<String, Inheritance>,
    is_rescuable: bool,
    /// The hosts that run the task.
    targets: Vec<String>,
}

impl Launch<'_> {
    /// Runs the task on its hosts, and then what it has put into the background.
    async fn run(self, ends: EndSender) {
        let mut prepared = PreparedTask::new(&self.hosts, &self.chain, self.task, self.row);
        prepared.name = self.name;
        prepared.handler = self.handler;
        prepared.inherited = self.inherited;
        prepared.is_rescuable = self.is_rescuable;
        prepared.sharers = self.sharers.as_deref();
        let mut each: Vec<BoxFuture<'_, ()>> = Vec::new();
        for host in &self.targets {
            each.push(Box::pin(async { ends.send(host, prepared.on_host(host).await) }));
        }
        futures_util::stream::iter(each).buffer_unordered(self.width).collect::<()>().await;
        prepared.perform_jobs().await;
    }
}
