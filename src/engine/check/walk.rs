//! Visits the tasks of a play, and reads what they are.

use crate::inventory::Node;
use crate::modules::arguments::FREE_FORM;
use crate::playbook::{Block, Directives, Handler, Item, Play, Task, was_called};

/// Calls `act` for every task and handler of the play, with the directives that apply to it: the play's, its blocks' and its own.
pub(crate) fn each_with_directives<'p>(play: &'p Play, act: &mut dyn FnMut(&'p Task, &[&'p Directives])) {
    let chain = [&play.directives];
    for section in play.sections() {
        each_item_with_directives(section, &chain, act);
    }
    for handler in &play.handlers {
        act(&handler.task, &handler_chain(play, handler));
    }
}

/// Returns the directives of a play, and of all its blocks, tasks and handlers.
pub(crate) fn all_directives(play: &Play) -> Vec<&Directives> {
    let mut all = vec![&play.directives];
    play.sections().into_iter().for_each(|items| add_directives(items, &mut all));
    all.extend(play.handlers.iter().flat_map(|handler| handler.around.iter().chain([&handler.task.directives])));
    all
}

fn add_directives<'p>(items: &'p [Item], all: &mut Vec<&'p Directives>) {
    for item in items {
        let blocks = match item {
            Item::Block(block) => std::slice::from_ref::<Block>(block),
            Item::Task(task) => {
                all.push(&task.directives);
                all.extend(task.include.iter().map(|include| &include.apply));
                task.include.as_ref().map_or(&[][..], |include| &include.known)
            }
        };
        for block in blocks {
            all.push(&block.directives);
            [&block.block, &block.rescue, &block.always].into_iter().for_each(|items| add_directives(items, all));
        }
    }
}

/// Visits each task of a list, with the directives that apply to it; `chain` has those around the list.
pub(crate) fn each_item_with_directives<'p>(
    items: &'p [Item],
    chain: &[&'p Directives],
    act: &mut dyn FnMut(&'p Task, &[&'p Directives]),
) {
    for item in items {
        match item {
            Item::Task(task) => {
                act(task, &within(chain, &task.directives));
                if let Some(include) = &task.include {
                    for block in &include.known {
                        let chain: Vec<&Directives> =
                            chain.iter().copied().chain([&include.apply, &block.directives]).collect();
                        each_item_with_directives(&block.block, &chain, act);
                    }
                }
            }
            Item::Block(block) => {
                for list in [&block.block, &block.rescue, &block.always] {
                    each_item_with_directives(list, &within(chain, &block.directives), act);
                }
            }
        }
    }
}

/// Whether `--start-at-task` selects a task: by its name as written, with `*` and `?` as wildcards.
pub(crate) fn starts_at(task: &Task, name: &str) -> bool {
    let own = task.name.as_ref().and_then(Node::as_str).unwrap_or(&task.module);
    // A task of a role is shown with the role's name before its own.
    let name = name.split_once(" : ").map_or(name, |(_, name)| name);
    own == name || was_called(own, name) || wildmatch::WildMatch::new(name).matches(own)
}

/// Returns the action that a `meta` task names.
pub(crate) fn action(task: &Task) -> &str {
    [FREE_FORM, "action"].into_iter().find_map(|key| task.args.get(key)?.as_str()).unwrap_or_default().trim()
}

/// Returns the directives that apply inside a block or task: those around it, then its own.
pub(crate) fn within<'p>(around: &[&'p Directives], own: &'p Directives) -> Vec<&'p Directives> {
    [around, &[own]].concat()
}

/// Returns the directives that apply to a handler, the play's first.
pub(crate) fn handler_chain<'p>(play: &'p Play, handler: &'p Handler) -> Vec<&'p Directives> {
    std::iter::once(&play.directives).chain(&handler.around).chain([&handler.task.directives]).collect()
}
