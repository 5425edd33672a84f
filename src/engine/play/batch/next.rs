//! Finds the next task of a batch, and moves its hosts on after it.

use std::collections::{BTreeMap, BTreeSet};

use crate::engine::check::walk::handler_chain;
use crate::engine::live::hosts::Blame;
use crate::engine::play::course::{Course, Group};
use crate::engine::play::ends::Ends;
use crate::engine::play::steps::{Step, StepId};
use crate::engine::run::halt::Break;
use crate::events::{Fault, Kind};
use crate::playbook::Strategy;

use super::Batch;

impl<'b> Batch<'b> {
    /// Returns the next task, with the hosts that have reached it. `None` while a host that is furthest behind is `busy`, and at the end. If `alone`
    /// names hosts, only they continue.
    pub(crate) fn next(
        &mut self,
        course: &mut Course<'b>,
        busy: &BTreeSet<String>,
        alone: &BTreeSet<String>,
    ) -> Result<Option<Group<'b>>, Break> {
        while let Some((at, mut here)) = self.furthest_behind(course, busy, alone) {
            // Hosts that run their handlers before this step do so without the others.
            if here.iter().any(|host| course.place(host).stays) {
                here.retain(|host| course.place(host).stays);
            }
            let group = if here.iter().any(|host| course.place(host).is_flushing) {
                self.next_handler(course, at, &here)
            } else {
                self.take_step(course, at, here)?
            };
            if group.is_some() {
                return Ok(group);
            }
        }
        Ok(None)
    }

    /// Returns the step that is due, and the hosts that have reached it.
    fn furthest_behind(
        &self,
        course: &Course<'b>,
        busy: &BTreeSet<String>,
        alone: &BTreeSet<String>,
    ) -> Option<(StepId, Vec<String>)> {
        // A host that has stopped a member goes on alone, whatever the strategy.
        let is_free = self.is_free() && alone.is_empty();
        let forks = self.engine.run.options.forks.max(1);
        if is_free && busy.len() >= forks {
            return None;
        }
        let places: Vec<(StepId, &String)> = self
            .slots
            .iter()
            .filter(|host| !self.engine.hosts.of(host).is_gone())
            .filter(|host| alone.is_empty() || alone.contains(*host))
            .filter_map(|host| Some((course.at(host)?, host)))
            .take(if is_free && self.strategy == Strategy::HostPinned { forks } else { usize::MAX })
            .filter(|(_, host)| !(is_free && (busy.contains(*host) || self.throttled.contains(*host))))
            .collect();
        let at = places.iter().map(|(at, _)| *at).min_by_key(|at| course.steps.rank(*at))?;
        let here = places.iter().filter(|(of, _)| *of == at).map(|(_, host)| (*host).clone());
        let here: Vec<String> = here.take(if is_free { 1 } else { usize::MAX }).collect();
        let must_wait = here.iter().any(|host| busy.contains(host));
        (!must_wait).then_some((at, here))
    }

    /// Returns the task at a step. At any other step, it moves the hosts on.
    fn take_step(
        &mut self,
        course: &mut Course<'b>,
        at: StepId,
        here: Vec<String>,
    ) -> Result<Option<Group<'b>>, Break> {
        let Some(step) = course.steps.at(at) else { return Ok(None) };
        match step {
            Step::Task { .. } if course.ran_once.contains(&(at, None)) => {
                here.iter().for_each(|host| course.pass(host, None))
            }
            Step::Task { task, chain } => {
                let rescuable = course.steps.may_be_rescued(course.steps.list_at(at));
                let group = Group { at, handler: None, task, chain: chain.clone(), hosts: here, rescuable };
                return Ok(self.without_repeats(course, group));
            }
            Step::Handlers => {
                self.notify_after_section(course.steps.section_of(at), &here);
                course.flush(&here);
            }
            Step::Section => self.begin_section(course, at, &here),
            Step::BlockEnds(block) => {
                let always = course.steps.always(*block);
                here.iter().for_each(|host| course.place(host).at = always);
            }
            Step::RescueBegins => {
                for host in &here {
                    if std::mem::take(&mut course.place(host).own) {
                        self.engine.emit(Kind::Rescued { host: host.clone() })?;
                    }
                    course.pass(host, None);
                }
            }
            Step::Included { hosts, block } => {
                let behind = course.steps.after_block(*block);
                let (inside, outside): (Vec<_>, Vec<_>) = here.iter().partition(|host| hosts.contains(*host));
                inside.iter().for_each(|host| course.pass(host, None));
                outside.iter().for_each(|host| course.place(host).at = behind);
            }
            &Step::Over(block) => self.leave_block(course, block, &here),
        }
        Ok(None)
    }

    /// Moves the hosts past a task whose role they have run already, and returns the task for the others.
    fn without_repeats(&self, course: &mut Course<'b>, mut group: Group<'b>) -> Option<Group<'b>> {
        if let Some(role) = group.role() {
            let done = group.hosts.extract_if(.., |host| self.role_runs.skips(role, host));
            done.for_each(|host| course.pass(&host, None));
        }
        Some(group).filter(|group| !group.hosts.is_empty())
    }

    /// Starts a section. Hosts that failed in an earlier play or section take no part in it.
    fn begin_section(&self, course: &mut Course<'b>, at: StepId, here: &[String]) {
        let first = course.steps.after(at);
        let next_section = course.steps.next_section(at);
        for host in here {
            course.place(host).at = if !self.engine.hosts.of(host).is_active() {
                next_section
            } else if self.knows_facts(course.steps.at(first), host) {
                course.steps.after(first)
            } else {
                first
            };
        }
    }

    /// Returns the next handler that any of these hosts has notified. Hosts without one have finished their handlers.
    fn next_handler(&mut self, course: &mut Course<'b>, at: StepId, here: &[String]) -> Option<Group<'b>> {
        let mut due: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        let order = |handler: &usize| self.handler_order.get(*handler);
        for host in here {
            self.notices.remove(host);
            let last = course.place(host).last_handler.as_ref().and_then(order);
            let later = self.notified.get(host).into_iter().flatten().filter(|handler| order(handler) > last);
            match later.min_by_key(|handler| order(handler)) {
                Some(handler) => due.entry(*handler).or_default().push(host.clone()),
                None => course.pass(host, None),
            }
        }
        let (index, hosts) = due.into_iter().min_by_key(|(handler, _)| order(handler))?;
        for host in &hosts {
            if let Some(wanted) = self.notified.get_mut(host) {
                wanted.remove(&index);
            }
        }
        if course.ran_once.contains(&(at, Some(index))) {
            self.note_handler_passed(index, &hosts);
            hosts.iter().for_each(|host| course.pass(host, Some(index)));
            return None;
        }
        let play = self.play;
        let list = course.steps.list_at(at);
        let handler = self.handlers.get(index).copied()?;
        let task = &handler.task;
        let mut chain = handler_chain(play, handler);
        if let Some(first) = chain.first_mut().filter(|_| handler.around.iter().all(|around| around.role.is_none())) {
            *first = self.of_handlers;
        }
        // Handlers at the end of a section are in no block.
        let rescuable = course.steps.may_be_rescued(list);

        Some(Group { at, handler: Some(index), task, chain, hosts, rescuable })
    }

    /// Ends a block: hosts that failed in it and were not rescued fail in the list around it.
    fn leave_block(&mut self, course: &mut Course<'b>, block: usize, here: &[String]) {
        let list = course.steps.list_around(block);
        let mut all = None;
        for host in here {
            match course.place(host).failing.remove(&block) {
                None => {
                    course.steps.role(block).into_iter().for_each(|role| self.role_runs.note_end(role, host));
                    course.pass(host, None);
                }
                Some(fatal) => {
                    all = all.or(fatal);
                    course.leave(host, list, fatal);
                }
            }
        }
        if let Some(fault) = all {
            self.all_leave(course, list, fault);
        }
    }

    /// Moves the hosts of a task on, by how it ended on them.
    pub(super) fn move_on(&mut self, course: &mut Course<'b>, group: &Group<'b>, ends: &Ends) {
        let list = course.steps.list_at(group.at);
        let fatal = ends.fatal.then(|| ends.fault.unwrap_or(Fault::Failed));
        for host in &group.hosts {
            if ends.failed.contains(host) {
                course.place(host).own = ends.own.contains(host);
                course.leave(host, list, fatal);
            } else {
                course.pass(host, group.handler);
            }
        }
        if let Some(fault) = fatal {
            self.all_leave(course, list, fault);
        }
    }

    /// Applies `any_errors_fatal`: if one host in a list fails, all hosts in it fail, with the same fault, so that a refusal stays a refusal.
    fn all_leave(&self, course: &mut Course<'b>, list: usize, fault: Fault) {
        let rescuable = course.steps.may_be_rescued(list);
        for host in &self.slots {
            let Some(at) = course.at(host).filter(|at| course.steps.holds(list, *at)) else { continue };
            let state = self.engine.hosts.of(host);
            // Forced handlers still run when everything else is over.
            let runs_handlers = state.has_failed() && matches!(course.steps.at(at), Some(Step::Handlers));
            if state.is_gone() || runs_handlers {
                continue;
            }
            if !rescuable && !state.has_failed() {
                self.mark_failed(host, fault, Blame::Another);
            }
            course.place(host).own = false;
            course.leave(host, list, Some(fault));
        }
    }
}
