//! Adds included tasks, handlers and roles to a running play.

use std::collections::BTreeSet;
use std::collections::hash_map::Entry as Slot;
use std::sync::Arc;

use crate::engine::live::library::Inclusion;
use crate::engine::play::course::{Course, Group};
use crate::engine::play::ends::Ends;
use crate::engine::play::naming::task_key;
use crate::engine::run::nodes;
use crate::events::{DueHandler, fingerprint};
use crate::playbook::{self, Block, Directives, Handler, Item};

use super::Batch;

impl<'b> Batch<'b> {
    /// Puts included tasks behind the task that includes them, for the hosts that do. Hosts that include the same file with the same variables run it
    /// together.
    pub(crate) fn include(&mut self, course: &mut Course<'b>, group: &Group<'b>, ends: &Ends) {
        let mut wanted: Vec<(&Inclusion, BTreeSet<String>)> = Vec::new();
        for (host, inclusion) in &ends.included {
            match wanted.iter_mut().find(|(known, _)| *known == inclusion) {
                Some((_, hosts)) => {
                    hosts.insert(host.clone());
                }
                None => wanted.push((inclusion, BTreeSet::from([host.clone()]))),
            }
        }
        let library = &self.engine.library;
        // Each is put right behind the task, so the last one comes first.
        for (inclusion, hosts) in wanted.into_iter().rev() {
            let Some(file) = library.files.get(inclusion.file) else { continue };
            let Some((own, outer)) = group.chain.split_last() else { continue };
            let mut params = own.vars.clone();
            params.extend(inclusion.local.iter().map(|(name, value)| nodes::data(name, value, &group.task.place)));
            let params = library.around.push_get(Box::new(Directives { params, ..Directives::default() }));
            let apply = group.task.include.iter().map(|include| &include.apply);
            let chain: Vec<&'b Directives> = outer.iter().copied().chain([params]).chain(apply).collect();
            let first = self.handlers.len();
            self.handlers.extend(&file.handlers);
            self.key_handlers();
            self.roles.extend(file.exported.iter().cloned());
            let needs: Vec<_> = file.needs.iter().map(|need| (need, self.claim_dependency(need, &hosts))).collect();
            if let Some(handler) = group.handler {
                needs.iter().for_each(|(need, hosts)| self.include_in_handlers(handler, &need.block, &chain, hosts));
                self.include_in_handlers(handler, &file.block.block, &chain, &hosts);
            } else {
                course.steps.include(group.at, &file.block, &chain, hosts);
                for (need, hosts) in needs.into_iter().rev().filter(|(_, hosts)| !hosts.is_empty()) {
                    course.steps.include(group.at, need, &chain, hosts);
                }
            }
            self.name_handlers(first);
        }
    }

    /// Notes that these hosts run a role that another one depends on, and returns those that have not yet: it runs once in a play.
    fn claim_dependency(&mut self, need: &Block, hosts: &BTreeSet<String>) -> BTreeSet<String> {
        let Some(role) = need.directives.role.as_ref().filter(|role| !role.repeats) else { return hosts.clone() };
        let mut new = BTreeSet::new();
        for host in hosts {
            if let Slot::Vacant(slot) = self.needed.entry((host.clone(), role.identity.clone())) {
                slot.insert(Arc::clone(role));
                new.insert(host.clone());
            }
        }
        new
    }

    /// Notes that these hosts run the dependencies around a task, and returns those that have not run them for another role.
    pub(super) fn claim_dependencies(&mut self, chain: &[&Directives], hosts: &[String]) -> Vec<String> {
        let mut hosts = hosts.to_vec();
        let roles = chain.iter().filter_map(|directives| directives.role.as_ref());
        for role in roles.filter(|role| role.is_dependency && !role.repeats) {
            hosts.retain(|host| {
                let first = self.needed.entry((host.clone(), role.identity.clone()));
                Arc::ptr_eq(first.or_insert_with(|| Arc::clone(role)), role)
            });
        }
        hosts
    }

    /// Makes the tasks that a handler includes handlers, which these hosts run after those that they have notified.
    fn include_in_handlers(
        &mut self,
        by: usize,
        items: &'b [Item],
        chain: &[&'b Directives],
        hosts: &BTreeSet<String>,
    ) {
        let outer = self.handler_keys.get(by).cloned().unwrap_or_default();
        // A loop may include one file several times.
        let params = chain.iter().flat_map(|directives| &directives.params);
        let params: String = params.map(|entry| entry.value.to_json().to_string()).collect();
        for (number, (task, within)) in playbook::flat(items).into_iter().enumerate() {
            let file = task.place.source.name.file_name().unwrap_or_default();
            let sum = fingerprint(&format!("{} {params}", file.display()));
            let key = DueHandler::included_name(&outer, number, &format!("{} {sum}", task_key(&task, chain)));
            let around = chain.iter().skip(1).map(|directives| (*directives).clone()).chain(within).collect();
            let handler = Handler { listen: Vec::new(), task, around, list: 0 };
            self.handlers.push(self.engine.library.handlers.push_get(Box::new(handler)));
            for host in hosts {
                if self.debt(host).add_included(&outer, &key) {
                    self.notified.entry(host.clone()).or_default().insert(self.handlers.len() - 1);
                }
            }
            self.handler_keys.push(key);
        }
    }
}
