//! `--list-hosts`, `--list-tasks`, `--list-tags`, `--syntax-check`: what a run would do, in Ansible's layout.

use std::collections::BTreeSet;
use std::path::Path;

use super::arguments::{Part, Run as Arguments};
use super::defaults::Defaults;
use crate::engine::{Run, Tags};
use crate::inventory::Node;
use crate::playbook::{Item, Play, Role, Task};
use crate::report::escaped_line;

/// Returns the requested tags. Those of the command line add to those of the settings, as in Ansible.
pub(super) fn tags(part: &Part, defaults: &Defaults) -> Tags {
    let given = |said: &[String], set: &[String]| set.iter().chain(said).map(|tag| tag.trim().to_owned()).collect();
    Tags { only: given(&part.tags, &defaults.tags), skip: given(&part.skip_tags, &defaults.skip_tags) }
}

/// Returns whether a listing was requested instead of a run.
pub(super) fn is_asked_for(arguments: &Arguments) -> bool {
    arguments.list_hosts || arguments.list_tasks || arguments.list_tags || arguments.syntax_check
}

/// Returns the listing.
pub(super) fn of(arguments: &Arguments, path: &Path, run: &Run) -> String {
    let Arguments { list_hosts, list_tasks, list_tags, .. } = *arguments;
    let mut text = format!("\nplaybook: {}\n", escaped_line(&path.to_string_lossy()));
    if !(list_hosts || list_tasks || list_tags) {
        return text;
    }
    let wanted = tags(&arguments.part, &arguments.connection.defaults);
    for (number, (play, planned)) in run.playbook().plays.iter().zip(run.plays()).enumerate() {
        let (hosts, name) = (words(&play.hosts), escaped_line(&planned.name));
        let own = play.directives.tags.join(",");
        text.push_str(&format!("\n  play #{} ({hosts}): {name}\tTAGS: [{}]\n", number + 1, escaped_line(&own)));
        if list_hosts {
            text.push_str(&format!("    pattern: ['{hosts}']\n    hosts ({}):\n", planned.hosts.len()));
            text.extend(planned.hosts.iter().map(|host| format!("      {}\n", escaped_line(host))));
        }
        if list_tasks || list_tags {
            text.push_str(&of_tasks(&chosen(play, &wanted, list_tags), list_tasks, list_tags));
        }
    }
    text
}

/// A task that would run, with all its own and inherited tags, and its role.
type Chosen<'p> = (&'p Task, BTreeSet<&'p str>, Option<&'p Role>);

/// Selects the tasks to list. `--list-tags` without a choice of tags also includes tasks tagged `never`, since the list is meant to be
/// complete. Ansible does the same.
fn chosen<'p>(play: &'p Play, wanted: &Tags, list_tags: bool) -> Vec<Chosen<'p>> {
    let inherited: BTreeSet<&str> = play.directives.tags.iter().map(String::as_str).collect();
    let mut found = Vec::new();
    for items in [&play.pre_tasks, &play.tasks, &play.post_tasks] {
        collect(items, &inherited, None, &mut found);
    }
    let never_too = list_tags && wanted.only.is_empty();
    found.retain(|(_, tags, _)| {
        wanted.select(&tags.iter().filter(|tag| !never_too || **tag != "never").collect::<Vec<_>>())
    });
    found
}

fn collect<'p>(items: &'p [Item], inherited: &BTreeSet<&'p str>, role: Option<&'p Role>, found: &mut Vec<Chosen<'p>>) {
    for item in items {
        let directives = match item {
            Item::Task(task) => &task.directives,
            Item::Block(block) => &block.directives,
        };
        let mut tags = inherited.clone();
        tags.extend(directives.tags.iter().map(String::as_str));
        let role = directives.role.as_deref().or(role);
        match item {
            Item::Task(task) => found.push((task, tags, role)),
            Item::Block(block) => {
                for part in [&block.block, &block.rescue, &block.always] {
                    collect(part, &tags, role, found);
                }
            }
        }
    }
}

fn of_tasks(tasks: &[Chosen<'_>], names: bool, all_tags: bool) -> String {
    let list = |tags: &BTreeSet<&str>| escaped_line(&tags.iter().copied().collect::<Vec<_>>().join(", "));
    let mut text = String::new();
    if names {
        text.push_str("    tasks:\n");
        for (task, tags, role) in tasks {
            let name = task.name.as_ref().map_or_else(|| escaped_line(&task.module), words);
            let name = role.map_or_else(|| name.clone(), |role| format!("{} : {name}", escaped_line(&role.name)));
            text.push_str(&format!("      {name}\tTAGS: [{}]\n", list(tags)));
        }
    }
    if all_tags {
        let all = tasks.iter().flat_map(|(_, tags, _)| tags.iter().copied()).collect();
        text.push_str(&format!("      TASK TAGS: [{}]\n", list(&all)));
    }
    text
}

/// Returns a node's text as written; the items of a list are joined with commas.
fn words(node: &Node) -> String {
    match node.as_sequence() {
        Some(items) => items.iter().map(words).collect::<Vec<_>>().join(","),
        None => escaped_line(&node.as_str().map_or_else(|| node.to_json().to_string(), str::to_owned)),
    }
}
