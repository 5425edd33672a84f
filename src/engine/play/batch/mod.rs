//! The hosts that go through a play together, task by task.

pub(crate) mod due;
pub(crate) mod handlers;
pub(crate) mod included;
pub(crate) mod inherited;
pub(crate) mod meta;
pub(crate) mod next;
pub(crate) mod results;
pub(crate) mod start;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use crate::engine::cluster::asker::Asker;
use crate::engine::cluster::fleet::PlayHosts;
use crate::engine::live::context::Engine;
use crate::engine::live::hosts::{Blame, HostState};
use crate::engine::run::halt::{Break, Halt, input};
use crate::engine::run::prepared::Planned;
use crate::engine::run::round::Turn;
use crate::events::{DueHandler, Fault, Kind};
use crate::playbook::{Directives, Handler, Play, Role, Strategy};

use super::at_work::{Started, Work};
use super::course::{Course, Group};
use super::debt::{Debt, Origin};
use super::ends::Ends;
use super::naming::play_key;
use super::reserved;
use super::role_runs::RoleRuns;
use super::steps::Steps;

/// One batch of hosts on its way through a play.
pub(crate) struct Batch<'b> {
    pub(crate) engine: &'b Engine<'b>,
    pub(crate) play: &'b Play,
    pub(crate) planned: &'b Planned,
    /// The name by which another run finds the play.
    pub(crate) key: String,
    /// The turn of the batch's host, in a rolling play.
    pub(crate) turn: Option<&'b Turn<'b>>,
    /// All hosts of the batch, including those that failed in earlier plays: they keep their place, as in Ansible.
    pub(crate) slots: Vec<String>,
    /// The handlers that each host has notified and not started yet, by their position in the play.
    pub(crate) notified: BTreeMap<String, BTreeSet<usize>>,
    /// The handlers that were notified on each host, in this run or an earlier one, and have not succeeded there yet.
    pub(crate) debts: BTreeMap<String, Debt>,
    /// The handlers of the play, and those of roles that were included since.
    pub(crate) handlers: Vec<&'b Handler>,
    /// The rendered names of the handlers.
    pub(crate) handler_names: Vec<String>,
    /// The names by which another run finds the handlers.
    pub(crate) handler_keys: Vec<String>,
    /// The order in which the handlers run: each has its own position, after those of the handlers that have included it.
    handler_order: Vec<Vec<usize>>,
    /// What the tasks of each host have notified since its handlers last ran. A role that is included meanwhile may bring other handlers for it.
    notices: BTreeMap<String, Vec<Notice>>,
    /// The play's directives as its own handlers inherit them: without the conditions of `import_playbook`.
    of_handlers: &'b Directives,
    strategy: Strategy,
    /// The hosts that wait because `throttle` allows no more hosts at their task.
    throttled: BTreeSet<String>,
    /// Whether a host has ended the play while others were still running tasks.
    has_ended_play: bool,
    /// Included roles whose variables all tasks see.
    pub(crate) roles: Vec<Arc<Role>>,
    role_runs: RoleRuns<'b>,
    /// The next step that the last failure of each host names.
    advice: HashMap<String, Option<String>>,
}

/// A name or topic that a task has notified.
struct Notice {
    name: String,
    due: DueHandler,
    origin: Origin,
}

/// How a batch has ended, if the run did not halt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BatchEnd {
    /// The next batch may start.
    Done,
    /// `meta: end_play`.
    PlayEnded,
    /// All of its hosts have failed or become unreachable, so nothing more may run.
    AllLost,
}

impl<'b> Batch<'b> {
    pub(crate) fn new(
        engine: &'b Engine<'b>,
        play: &'b Play,
        planned: &'b Planned,
        turn: Option<&'b Turn<'b>>,
        slots: Vec<String>,
    ) -> Self {
        let mut batch = Self {
            engine,
            play,
            planned,
            turn,
            slots,
            notified: BTreeMap::new(),
            key: play_key(engine.run, play),
            debts: BTreeMap::new(),
            handler_keys: Vec::new(),
            handlers: play.handlers.iter().collect(),
            handler_names: Vec::new(),
            handler_order: (0..play.handlers.len()).map(|handler| vec![handler]).collect(),
            notices: BTreeMap::new(),
            of_handlers: &play.directives,
            strategy: Strategy::Linear,
            throttled: BTreeSet::new(),
            has_ended_play: false,
            roles: play.roles.clone(),
            role_runs: RoleRuns::default(),
            advice: HashMap::new(),
        };
        if !play.directives.when.is_empty() {
            let unconditional = Directives { when: Vec::new(), ..play.directives.clone() };
            batch.of_handlers = engine.library.around.push_get(Box::new(unconditional));
        }
        batch.name_handlers(0);
        batch.key_handlers();
        batch
    }

    /// Returns the play's `strategy:`. In a rolling play, it changes nothing.
    fn chosen_strategy(&self) -> Result<Strategy, Halt> {
        let Some(node) = self.play.strategy.as_ref().filter(|_| self.turn.is_none()) else {
            return Ok(Strategy::Linear);
        };
        let value = self.hosts().keyword(node).map_err(|problem| input(problem.to_string()))?;
        let (strategy, warning) = Strategy::called(value.as_str().unwrap_or("linear"));
        warning.into_iter().for_each(|text| self.engine.warn_once(text));
        Ok(strategy)
    }

    /// Whether each host goes through the play at its own pace.
    fn is_free(&self) -> bool {
        self.strategy != Strategy::Linear
    }

    /// Returns whether a keyword that concerns all hosts at once has its effect, and warns if it is set and does not.
    fn needs_lockstep(&self, keyword: &str, is_set: bool) -> bool {
        if is_set && self.is_free() {
            let strategy = self.strategy.name();
            self.engine.warn_once(format!("`{keyword}` has no effect with the strategy `{strategy}`"));
        }
        is_set && !self.is_free()
    }

    /// Returns the hosts of the play, as tasks see them at this point.
    pub(crate) fn hosts(&self) -> PlayHosts<'b> {
        let mut hosts = PlayHosts::with_batch(self.engine, self.play, self.planned, &self.slots);
        hosts.turn = self.turn;
        hosts.lists.roles.clone_from(&self.roles);
        hosts
    }

    /// Takes the batch through the play.
    pub(crate) async fn run(mut self) -> Result<BatchEnd, Halt> {
        let end = self.perform().await;
        let states = &self.engine.hosts;
        let are_all_lost = self.slots.iter().all(|host| states.of(host).is_lost_in_batch());
        for host in &self.slots {
            states.update(host, HostState::after_batch);
        }
        match end {
            Err(Break::Run(halt)) => Err(halt),
            _ if are_all_lost => Ok(BatchEnd::AllLost),
            Err(Break::Play) => Ok(BatchEnd::PlayEnded),
            _ if self.has_ended_play => Ok(BatchEnd::PlayEnded),
            Ok(()) | Err(Break::Batch) => Ok(BatchEnd::Done),
        }
    }

    /// Runs the whole play: each section, then its handlers.
    pub(super) async fn perform(&mut self) -> Result<(), Break> {
        self.strategy = self.chosen_strategy()?;
        if let Some(first) = self.slots.first() {
            reserved::check_scope(self.engine, &self.hosts().scope(first));
        }
        let mut course = Course::new(Steps::of(self.play), &self.slots, self.forces_handlers());
        let mut work = Work::default();
        let end = self.go_on(&mut course, &mut work).await;
        let end = match end {
            Ok(()) => Ok(()),
            // Other hosts may still be waiting for their turn or running a task. Their results count, whatever ended the play.
            Err(stop) => self.wind_up(work, stop).await,
        };
        let reported = self.close_debts(&end);
        end.and(reported.map_err(Break::Run))
    }

    /// Starts the next task, waits for it and takes in its results, until no host has a task left.
    async fn go_on(&mut self, course: &mut Course<'b>, work: &mut Work<'b>) -> Result<(), Break> {
        Box::pin(self.take_over()).await?;
        let mut reported = BTreeSet::new();
        loop {
            let alone = self.engine.members.alone();
            if reported != alone {
                self.engine.emit(Kind::GoAlone { hosts: alone.iter().cloned().collect() })?;
                reported.clone_from(&alone);
                if let Some(goes_on) = work.goes_on().filter(|_| alone.is_empty()) {
                    self.engine.emit(goes_on)?;
                }
            }
            if let Some(group) = self.next(course, &work.busy(), &alone)? {
                if self.is_free() && alone.is_empty() && work.is_full(group.task) {
                    self.hold_back(group);
                    continue;
                }
                let section = course.steps.section_of(group.at);
                match self.begin(group, section, work).await? {
                    Started::AtWork => {}
                    Started::Passed(group) => self.pass(course, &group)?,
                    Started::FlushFirst(hosts) => course.flush_and_stay(&hosts),
                    Started::Flush(mut group, hosts) => {
                        course.flush(&hosts);
                        group.hosts.retain(|host| !hosts.contains(host));
                        self.pass(course, &group)?;
                    }
                    Started::EndRole(group, hosts) => course.end_role(&group, &hosts),
                }
                continue;
            }
            if !alone.is_empty() && !work.busy().iter().any(|host| alone.contains(host)) {
                // The play is over for the host that left a member down.
                self.wait_for_members(work).await?;
                continue;
            }
            if work.is_empty() {
                work.finish().await;
                return Ok(());
            }
            let ended = work.next(&self.engine.members).await;
            self.throttled.clear();
            let (group, about, ends) = self.take_in(ended)?;
            if about.once && !alone.is_empty() {
                course.mark_run_for_all(&group);
            }
            self.include(course, &group, &ends);
            self.record_after(&group.hosts)?;
            self.move_on(course, &group, &ends);
            self.engine.members.goes_on()?;
        }
    }

    /// Lets hosts wait at their task until another task has ended.
    fn hold_back(&mut self, group: Group<'b>) {
        for host in group.hosts {
            self.notified.entry(host.clone()).or_default().extend(group.handler);
            self.throttled.insert(host);
        }
    }

    /// Moves the hosts past a task that no module runs.
    fn pass(&mut self, course: &mut Course<'b>, group: &Group<'b>) -> Result<(), Halt> {
        self.notify_after_task(group, group.hosts.iter());
        group.handler.into_iter().for_each(|handler| self.note_handler_passed(handler, &group.hosts));
        self.move_on(course, group, &Ends::default());
        self.record_after(&group.hosts)
    }

    /// Waits for members that are down and may still come back, while the tasks of the other hosts go on.
    async fn wait_for_members(&self, work: &mut Work<'b>) -> Result<(), Break> {
        let play_hosts = self.hosts();
        let asker = Asker::of(play_hosts.fleet()).ok_or_else(|| self.engine.members.left_down())?;
        let mut settled = Box::pin(asker.settle_last());
        tokio::select! {
            biased;
            end = &mut settled => Ok(end?),
            () = work.finish() => Ok(settled.await?),
        }
    }

    /// Stops giving permission to stop members, and waits for the tasks that are still running.
    async fn wind_up(&mut self, mut work: Work<'b>, mut stop: Break) -> Result<(), Break> {
        if !work.is_empty() {
            self.engine.members.close(&stop);
        }
        while !work.is_empty() {
            let ended = work.next(&self.engine.members).await;
            stop = match (stop, self.take_in(ended)) {
                (Break::Run(halt), Err(Break::Run(other))) => halt.joined(other).into(),
                (_, Err(Break::Run(halt))) => halt.into(),
                (stop, _) => stop,
            };
        }
        Err(stop)
    }

    /// Marks a host as failed with `fault`, so that it takes no part in later plays.
    fn mark_failed(&self, host: &str, fault: Fault, blame: Blame) {
        self.engine.hosts.update(host, |state| state.after_failure(fault, blame));
        let next = self.advice.get(host).cloned().flatten();
        self.engine.progress(|progress| progress.advice.extend(next));
    }
}
