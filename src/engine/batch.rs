//! The hosts that go through a play together, task by task.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use serde_json::Value;

use super::at_work::{Begun, Work};
use super::course::Course;
use super::execute::Engine;
use super::fleet::PlayFleet;
use super::halt::{Break, advice};
use super::included::Inclusion;
use super::members::Asker;
use super::round::Turn;
use super::run::Planned;
use super::scope::{HostScope, Lists, PlayScope};
use super::steps::Steps;
use crate::events::{Fault, Kind};
use crate::playbook::{Handler, Play, Role};

/// One batch of hosts on its way through a play.
pub(super) struct Batch<'b> {
    pub(super) engine: &'b Engine<'b>,
    pub(super) play: &'b Play,
    pub(super) planned: &'b Planned,
    /// The turn of the batch's host, in a rolling play.
    pub(super) turn: Option<&'b Turn<'b>>,
    /// All hosts of the batch, including those that failed in earlier plays: they keep their place, as in Ansible.
    pub(super) slots: Vec<String>,
    /// Hosts that failed and were not rescued. They run no more tasks, except those of an `always` that they are in.
    pub(super) doomed: BTreeSet<String>,
    /// Hosts that no longer take part at all: unreachable, or ended by `meta: end_host`.
    pub(super) gone: BTreeSet<String>,
    /// Hosts that this batch lost, to find out whether all of them failed.
    pub(super) fell: BTreeSet<String>,
    /// The handlers that each host has notified, by their position in the play.
    pub(super) notified: BTreeMap<String, BTreeSet<usize>>,
    /// The handlers that each host has notified and that have not run there yet.
    pub(super) owed: BTreeSet<(usize, String)>,
    /// The handlers of the play, and those of roles that were included since.
    pub(super) handlers: Vec<&'b Handler>,
    /// The rendered names of the handlers.
    pub(super) handler_names: Vec<String>,
    /// Whether each host goes through the play at its own pace.
    pub(super) is_free: bool,
    /// Included roles whose variables all tasks see.
    pub(super) roles: Vec<Arc<Role>>,
    /// The roles that each host has run because another role depends on them, by host and identity.
    pub(super) needed: HashMap<(String, String), Arc<Role>>,
    /// The last failed task of each host and its result, for `rescue`.
    pub(super) failures: HashMap<String, (Value, Value)>,
}

/// The failures that a task caused on its hosts.
#[derive(Clone, Debug, Default)]
pub(super) struct Ends {
    /// Hosts that failed, or count as failed because another host did.
    pub(super) failed: BTreeSet<String>,
    /// The hosts among them that failed themselves.
    pub(super) own: BTreeSet<String>,
    /// What hosts include by the task.
    pub(super) included: Vec<(String, Inclusion)>,
    /// Whether `any_errors_fatal` extends the failure to all hosts.
    pub(super) fatal: bool,
    /// The gravest of the hosts' faults.
    pub(super) fault: Option<Fault>,
}

impl<'b> Batch<'b> {
    pub(super) fn new(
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
            doomed: BTreeSet::new(),
            gone: BTreeSet::new(),
            fell: BTreeSet::new(),
            notified: BTreeMap::new(),
            owed: BTreeSet::new(),
            handlers: play.handlers.iter().collect(),
            handler_names: Vec::new(),
            is_free: false,
            roles: play.roles.clone(),
            needed: HashMap::new(),
            failures: HashMap::new(),
        };
        batch.name_handlers(0);
        batch.is_free = batch.strategy().is_some_and(|strategy| strategy != "linear");
        batch
    }

    /// Returns the play's `strategy:`. In a rolling play, it changes nothing.
    fn strategy(&self) -> Option<String> {
        let node = self.play.strategy.as_ref().filter(|_| self.turn.is_none())?;
        let lists = self.lists();
        let value = self.engine.run.templates.value(node, &self.keyword_scope(&lists)).ok()?;
        value.as_str().map(|name| name.rsplit('.').next().unwrap_or(name).to_owned())
    }

    /// Returns the hosts of the batch that have neither failed nor become unreachable.
    pub(super) fn able(&self) -> Vec<String> {
        self.engine.progress(|progress| {
            let lost = |host: &String| progress.failed.contains_key(host) || progress.unreachable.contains_key(host);
            self.slots.iter().filter(|host| !lost(host)).cloned().collect()
        })
    }

    /// Returns the hosts of the play, as tasks see them at this point.
    pub(super) fn lists(&self) -> Lists {
        let out = |host: &&String| !self.doomed.contains(*host) && !self.gone.contains(*host);
        self.engine.progress(|progress| {
            let well = |host: &&String| {
                out(host) && !progress.failed.contains_key(*host) && !progress.unreachable.contains_key(*host)
            };
            Lists {
                all: self.planned.hosts.as_slice().into(),
                live: self.planned.hosts.iter().filter(well).cloned().collect(),
                batch: self.slots.iter().filter(well).cloned().collect(),
                roles: self.roles.clone(),
            }
        })
    }

    pub(super) fn play_scope<'l>(&self, lists: &'l Lists) -> PlayScope<'l>
    where
        'b: 'l,
    {
        let (name, vars, files) = (&self.planned.name, &self.play.directives.vars, &self.planned.files);
        PlayScope { name, folder: &self.planned.folder, vars, files, lists, turn: self.turn }
    }

    /// Runs the whole play: each section, then its handlers.
    pub(super) async fn perform(&mut self) -> Result<(), Break> {
        let mut course = Course::new(Steps::of(self.play), &self.slots, self.forces_handlers());
        let mut work = Work::default();
        let end = self.go_on(&mut course, &mut work).await;
        let end = match end {
            Ok(()) => Ok(()),
            // Other hosts may still be waiting for their turn or running a task. Their results count, whatever ended the play.
            Err(stop) => self.wind_up(work, stop).await,
        };
        let told = self.tell_left_out(matches!(end, Err(Break::Run(_))));
        end.and(told)
    }

    async fn go_on(&mut self, course: &mut Course<'b>, work: &mut Work<'b>) -> Result<(), Break> {
        let mut told = BTreeSet::new();
        loop {
            let alone = self.engine.members.alone();
            if told != alone {
                self.engine.emit(Kind::GoAlone { hosts: alone.iter().cloned().collect() })?;
                told.clone_from(&alone);
                if let Some(goes_on) = work.goes_on().filter(|_| alone.is_empty()) {
                    self.engine.emit(goes_on)?;
                }
            }
            if let Some(group) = self.next(course, &work.busy(), &alone)? {
                match self.begin(group, work).await? {
                    Begun::AtWork => {}
                    Begun::Passed(group) => self.went(course, &group, &Ends::default()),
                    Begun::Flush(group) => course.flush(&group.hosts),
                    Begun::EndRole(group, hosts) => course.end_role(&group, &hosts),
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
            let (group, about, ends) = self.take_in(ended)?;
            if about.once && !alone.is_empty() {
                course.was_run_for_all(&group);
            }
            self.include(course, &group, &ends);
            self.went(course, &group, &ends);
            self.engine.members.goes_on()?;
        }
    }

    /// Waits for members that are down and may still come back, while the tasks of the other hosts go on.
    async fn wait_for_members(&self, work: &mut Work<'b>) -> Result<(), Break> {
        let (lists, chain) = (self.lists(), [&self.play.directives]);
        let asker = Asker::of(PlayFleet::of(self, &lists, &chain)).ok_or_else(|| self.engine.members.left_down())?;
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
    pub(super) fn doom(&mut self, host: &str, fault: Fault) {
        self.doomed.insert(host.to_owned());
        self.fell.insert(host.to_owned());
        let msg = self.failures.get(host).and_then(|(_, result)| result.get("msg")?.as_str());
        let advice = msg.and_then(advice).map(str::to_owned);
        self.engine.progress(|progress| {
            progress.failed.entry(host.to_owned()).or_insert(fault);
            progress.advice.extend(advice);
        });
    }

    /// Applies `any_errors_fatal`: one failure fails all hosts, with the same fault, so that a refusal stays a refusal.
    pub(super) fn doom_with_others(&mut self, hosts: &[String], fault: Fault, rescuable: bool) {
        if rescuable {
            return;
        }
        for host in hosts {
            if !self.gone.contains(host) && !self.doomed.contains(host) {
                self.doom(host, fault);
                self.engine.progress(|progress| progress.with_others.insert(host.clone()));
            }
        }
    }

    /// Returns the variables that describe a host's last failure, for use in its `rescue`.
    pub(super) fn failure_vars(&self, host: &str) -> serde_json::Map<String, Value> {
        let mut local = serde_json::Map::new();
        if let Some((task, result)) = self.failures.get(host) {
            local.insert("ansible_failed_task".to_owned(), task.clone());
            local.insert("ansible_failed_result".to_owned(), result.clone());
        }
        local
    }

    /// Returns the variables for rendering play keywords. They belong to no particular host.
    pub(super) fn keyword_scope<'l>(&self, lists: &'l Lists) -> HostScope<'l>
    where
        'b: 'l,
    {
        HostScope { play: Some(self.play_scope(lists)), ..HostScope::new(self.engine.run, &self.engine.store, "") }
    }
}
