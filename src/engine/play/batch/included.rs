//! Adds included tasks, handlers and roles to a running play.

use std::collections::BTreeSet;

use crate::engine::live::library::Inclusion;
use crate::engine::play::course::{Course, Group};
use crate::engine::play::ends::Ends;
use crate::engine::play::naming::task_key;
use crate::engine::run::nodes;
use crate::events::{DueHandler, fingerprint};
use crate::playbook::{self, Directives, Handler, Item};

use super::Batch;

impl<'b> Batch<'b> {
    /// Puts included tasks behind the task that includes them, for the hosts that do.
    pub(crate) fn include(&mut self, course: &mut Course<'b>, group: &Group<'b>, ends: &Ends) {
        let mut blocks = Vec::new();
        for (inclusion, hosts) in shared(ends) {
            let Some(file) = self.engine.library.files.get(inclusion.file) else { continue };
            let chain = self.chain_within(group, inclusion);
            self.roles.extend(file.exported.iter().cloned());
            self.add_handlers(file.handlers.iter().map(|handler| within(&chain, handler.clone())).collect());
            match group.handler {
                Some(handler) => self.include_in_handlers(handler, &file.block, &chain, &hosts),
                None => blocks.push((&file.block, chain, hosts)),
            }
        }
        // Each is put right behind the task, so the last one comes first.
        for (block, chain, hosts) in blocks.into_iter().rev() {
            course.steps.include(group.at, block, &chain, hosts);
        }
    }

    /// Returns the directives that included tasks inherit: those around the include, its variables, and `apply`.
    fn chain_within(&self, group: &Group<'b>, inclusion: &Inclusion) -> Vec<&'b Directives> {
        let outer = group.chain.split_last().map(|(_, outer)| outer).unwrap_or_default();
        let mut params = group.task.directives.vars.clone();
        params.extend(inclusion.local.iter().map(|(name, value)| nodes::data(name, value, &group.task.place)));
        if group.task.module == "include_role" {
            // In Ansible, the parameters of the including role take precedence over the include's own variables.
            let of_role = outer.iter().rev().find(|directives| directives.role.is_some());
            params.extend(of_role.into_iter().flat_map(|directives| directives.params.iter().cloned()));
        }
        let params = self.engine.library.around.push_get(Box::new(Directives { params, ..Directives::default() }));
        let apply = group.task.include.iter().map(|include| &include.apply);
        outer.iter().copied().chain([params]).chain(apply).collect()
    }

    /// Makes the tasks that a handler includes handlers, which these hosts run next.
    fn include_in_handlers(
        &mut self,
        by: usize,
        block: &playbook::Block,
        chain: &[&'b Directives],
        hosts: &BTreeSet<String>,
    ) {
        let first = self.handlers.len();
        let outer = self.handler_keys.get(by).cloned().unwrap_or_default();
        // A loop may include one file several times.
        let params = chain.iter().flat_map(|directives| &directives.params);
        let params = params.filter(|entry| !["ansible_loop_var", "ansible_index_var"].contains(&entry.key.as_str()));
        let params: String = params.map(|entry| entry.value.to_json().to_string()).collect();
        for (number, (task, around)) in playbook::flat(&[Item::Block(Box::new(block.clone()))]).into_iter().enumerate()
        {
            let file = task.place.source.name.file_name().unwrap_or_default();
            let sum = fingerprint(&format!("{} {params}", file.display()));
            let key = DueHandler::included_name(&outer, number, &format!("{} {sum}", task_key(&task, chain)));
            let position =
                self.push_handler(within(chain, Handler { listen: Vec::new(), task, around, list: 0 }), Some(by));
            for host in hosts {
                if self.debt(host).add_included(&outer, &key) {
                    self.notified.entry(host.clone()).or_default().insert(position);
                }
            }
            self.handler_keys.push(key);
        }
        self.name_handlers(first);
    }
}

/// Returns what the hosts include, in order. Hosts that include the same file with the same variables run it together, and each as often as it includes
/// the file.
fn shared(ends: &Ends) -> Vec<(&Inclusion, BTreeSet<String>)> {
    let mut all: Vec<(&Inclusion, BTreeSet<String>)> = Vec::new();
    for (host, inclusion) in &ends.included {
        match all.iter_mut().find(|(known, hosts)| *known == inclusion && !hosts.contains(host)) {
            Some((_, hosts)) => drop(hosts.insert(host.clone())),
            None => all.push((inclusion, BTreeSet::from([host.clone()]))),
        }
    }
    all
}

/// Returns a handler that inherits a chain of directives, the first of which are the play's.
fn within(chain: &[&Directives], mut handler: Handler) -> Handler {
    handler.around.splice(0..0, chain.iter().skip(1).map(|directives| (*directives).clone()));
    handler
}
