//! `meta`: the actions that a playbook requests from the engine itself.

use crate::engine::check::walk::action;
use crate::engine::live::hosts::HostState;
use crate::engine::play::at_work::Started;
use crate::engine::play::course::Group;
use crate::engine::run::halt::{Break, input};
use crate::engine::run::scope::HostScope;
use crate::modules::meta::ACTIONS;
use crate::playbook::{Directives, Expression};

use super::Batch;

impl<'b> Batch<'b> {
    /// Performs the task's action. As in Ansible, `when` is evaluated for the first host if the action applies to all hosts,
    /// and for each host if it applies to one.
    pub(crate) async fn meta(&mut self, group: Group<'b>) -> Result<Started<'b>, Break> {
        let Group { task, chain, hosts, .. } = &group;
        if action(task) == "flush_handlers" {
            return Ok(Started::Flush(group));
        }
        let wanted = self.wanted(chain, hosts)?;
        let first = hosts.first().is_some_and(|host| wanted.contains(host));
        let leaving = match action(task) {
            "end_host" => &wanted[..],
            "end_batch" | "end_play" if first => hosts,
            _ => &[],
        };
        if group.handler.is_none() && self.notify_before_leaving(leaving) {
            return Ok(Started::FlushFirst(leaving.to_vec()));
        }
        match action(task) {
            "end_role" => return Ok(Started::EndRole(group, wanted)),
            "end_host" => {
                for host in &wanted {
                    self.engine.hosts.update(host, HostState::after_end_host);
                }
            }
            // The files of the inventory are read once for each run, and hosts of `add_host` stay.
            "refresh_inventory" => {}
            "reset_connection" => {
                for host in &wanted {
                    self.engine.connections.forget(host).await;
                    self.engine.connections.allow_retry(host);
                }
            }
            "end_batch" if first => return Err(Break::Batch),
            "end_play" if first => return Err(Break::Play),
            "clear_facts" if first => self.planned.hosts.iter().for_each(|host| self.engine.store.forget_facts(host)),
            "clear_host_errors" if first => {
                self.engine.hosts.clear_errors();
                self.planned.hosts.iter().for_each(|host| self.engine.connections.allow_retry(host));
            }
            known if ACTIONS.contains(&known) => {}
            other => return Err(input(format!("{}: meta has no action `{other}`", task.place)).into()),
        }
        Ok(Started::Passed(group))
    }

    /// Returns the hosts for which the task's conditions hold.
    fn wanted(&self, chain: &[&'b Directives], hosts: &[String]) -> Result<Vec<String>, Break> {
        let conditions: Vec<Expression> = chain.iter().flat_map(|d| d.when.iter().cloned()).collect();
        let play_hosts = self.hosts();
        let mut wanted = Vec::new();
        for host in hosts {
            let scope = HostScope {
                chain: chain.get(1..).unwrap_or_default(),
                local: self.failure_vars(host),
                ..play_hosts.scope(host)
            };
            let holds = self.engine.run.templates.holds(&conditions, &scope);
            if holds.map_err(|problem| input(problem.to_string()))? {
                wanted.push(host.clone());
            }
        }
        Ok(wanted)
    }
}
