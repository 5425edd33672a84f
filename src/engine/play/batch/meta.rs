//! `meta`: the actions that a playbook requests from the engine itself.

use serde_json::Map;

use crate::engine::check::walk::action;
use crate::engine::live::hosts::HostState;
use crate::engine::play::at_work::Started;
use crate::engine::play::course::Group;
use crate::engine::play::task::PreparedTask;
use crate::engine::play::worlds;
use crate::engine::run::halt::{Break, input};
use crate::modules::meta::{ACTIONS, ROW};

use super::Batch;

impl<'b> Batch<'b> {
    /// Performs the task's action.
    pub(crate) async fn meta(&mut self, group: Group<'b>) -> Result<Started<'b>, Break> {
        let task = group.task;
        let wanted = self.concerned(&group)?;
        let is_leaving = matches!(action(task), "end_host" | "end_batch" | "end_play");
        if is_leaving && group.handler.is_none() && self.notify_before_leaving(&wanted) {
            return Ok(Started::FlushFirst(wanted));
        }
        match action(task) {
            _ if wanted.is_empty() => {}
            "flush_handlers" if group.handler.is_some() => {
                return Err(input(format!("{}: a handler can't flush handlers", task.place)).into());
            }
            "flush_handlers" => return Ok(Started::Flush(group, wanted)),
            "end_role" => return Ok(Started::EndRole(group, wanted)),
            "end_host" => self.end_hosts(&wanted),
            "refresh_inventory" => {
                self.end_hosts(&worlds::refresh(self.engine, self.planned, &self.slots, &task.place)?)
            }
            "reset_connection" => {
                for host in &wanted {
                    self.engine.connections.forget(host).await;
                    self.engine.connections.allow_retry(host);
                }
            }
            // Other hosts may be in the middle of a task, which they finish.
            ending @ ("end_batch" | "end_play") if self.is_free() && self.engine.members.alone().is_empty() => {
                self.end_hosts(&self.slots);
                self.has_ended_play |= ending == "end_play";
            }
            "end_batch" => return Err(Break::Batch),
            "end_play" => return Err(Break::Play),
            "clear_facts" => self.slots.iter().for_each(|host| self.engine.store.forget_facts(host)),
            "clear_host_errors" => {
                self.engine.hosts.clear_errors(&self.slots);
                self.slots.iter().for_each(|host| self.engine.connections.allow_retry(host));
            }
            known if ACTIONS.contains(&known) => {}
            other => return Err(input(format!("{}: meta has no action `{other}`", task.place)).into()),
        }
        Ok(Started::Passed(group))
    }

    fn end_hosts(&self, hosts: &[String]) {
        hosts.iter().for_each(|host| self.engine.hosts.update(host, HostState::after_end_host));
    }

    /// Returns the hosts for which the action is performed. As in Ansible, `when` is evaluated for each host if the action applies to one, for the first
    /// host if it applies to all, and not at all for some actions.
    fn concerned(&self, group: &Group<'b>) -> Result<Vec<String>, Break> {
        let Group { task, chain, hosts, .. } = group;
        // A condition that could not be read is missing from the directives.
        if let Some(flaw) = chain.iter().find_map(|directives| directives.flaws.first()) {
            return Err(input(flaw.to_string()).into());
        }
        match action(task) {
            "noop" => Ok(hosts.clone()),
            always @ ("refresh_inventory" | "reset_connection") => {
                if !task.directives.when.is_empty() {
                    self.engine.warn_once(format!("{}: `when` has no effect on `meta: {always}`", task.place));
                }
                Ok(hosts.clone())
            }
            "flush_handlers" | "end_host" | "end_role" => self.wanted(group, hosts),
            _ if self.wanted(group, hosts.get(..1).unwrap_or_default())?.is_empty() => Ok(Vec::new()),
            _ => Ok(hosts.clone()),
        }
    }

    /// Returns those of the hosts for which the task's conditions hold.
    fn wanted(&self, group: &Group<'b>, hosts: &[String]) -> Result<Vec<String>, Break> {
        let play_hosts = self.hosts();
        let prepared = PreparedTask::new(&play_hosts, &group.chain, group.task, &ROW);
        let mut wanted = Vec::new();
        for host in hosts {
            let skipped = prepared.skipped(&prepared.scope(host, Map::new())).map_err(|failure| input(failure.msg))?;
            wanted.extend(skipped.is_none().then(|| host.clone()));
        }
        Ok(wanted)
    }
}
