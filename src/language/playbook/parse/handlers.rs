//! Handlers, and the check that every notified handler exists.

use crate::inventory::{Entry, Node, NodeValue, Problem, nearest};

use super::Reader;
use super::keywords::Home;
use super::shapes::is_template;
use crate::playbook::{Handler, Item, Play};

impl Reader<'_> {
    /// Reads the handlers of a play.
    pub(super) fn handlers(&mut self, entry: &Entry) -> Vec<Handler> {
        self.handler_list(&entry.value)
    }

    /// Reads a list of handlers, of a play or a role.
    pub(super) fn handler_list(&mut self, node: &Node) -> Vec<Handler> {
        let items = match &node.value {
            NodeValue::Null => return Vec::new(),
            NodeValue::Sequence(items) => items,
            _ => {
                self.wrong_shape("handlers", node, "a list of handlers");
                return Vec::new();
            }
        };
        items.iter().flat_map(|item| self.handlers_of(item)).collect()
    }

    /// Reads a handler, or the handlers of a file.
    fn handlers_of(&mut self, node: &Node) -> Vec<Handler> {
        let import = |entry: &&Entry| super::keyword_name(&entry.key) == "import_tasks";
        let Some((entries, import)) =
            node.as_mapping().and_then(|entries| Some((entries, entries.iter().find(import)?)))
        else {
            return self.handler(node).into_iter().collect();
        };
        let Some(directives) = self.import_directives(entries, "import_tasks") else { return Vec::new() };
        let Some((path, place)) = self.imported_tasks(import) else { return Vec::new() };
        let read = self.with_path(path, &place, |reader, root| reader.handler_list(root)).unwrap_or_default();
        let within = |handler: Handler| Handler {
            around: std::iter::once(directives.clone()).chain(handler.around).collect(),
            ..handler
        };
        read.into_iter().map(within).collect()
    }

    fn handler(&mut self, node: &Node) -> Option<Handler> {
        let NodeValue::Mapping(entries) = &node.value else {
            let found = super::shapes::kind(node);
            self.problem(&node.place, format!("a handler must be a mapping, found {found}"));
            return None;
        };
        if let Some(entry) = entries.iter().find(|entry| entry.key == "block") {
            self.problem_with(
                &entry.key_place,
                "a handler can't be a block",
                "write each of its tasks as a separate handler",
            );
            return None;
        }
        let (task, listen) = self.task(node, entries, Home::Handler)?;
        if task.module == "include_role" {
            self.problem_with(
                &task.module_place,
                "a handler can't include a role",
                "include tasks, or import the role in `roles:`",
            );
        }
        if task.name.is_none() && listen.is_empty() {
            self.problem_with(&node.place, "nothing can notify this handler", "give it a `name:` or a `listen:`");
        }
        Some(Handler { listen, task: *task, around: Vec::new(), list: 0 })
    }

    /// Reports handlers that are notified but do not exist in the play.
    ///
    /// Ansible only reports this when the task has changed something, and then ends the run.
    pub(super) fn check_notified(&mut self, play: &Play) {
        // A file that is included later may bring any handler.
        if play.is_open() {
            return;
        }
        let mut known: Vec<String> = Vec::new();
        for handler in play.all_handlers() {
            known.extend(handler.listen.iter().cloned());
            let role = handler.around.iter().rev().find_map(|directives| directives.role.as_ref());
            match handler.task.name.as_ref().and_then(Node::as_str) {
                // A name that is rendered at run time may match anything.
                Some(name) if is_template(name) => return,
                Some(name) => known
                    .extend(role.map(|role| format!("{} : {name}", role.name)).into_iter().chain([name.to_owned()])),
                None => {}
            }
        }
        let mut notified = Vec::new();
        for items in [&play.pre_tasks, &play.tasks, &play.post_tasks] {
            collect(items, &mut notified);
        }
        notified.extend(play.handlers.iter().flat_map(|handler| &handler.task.directives.notify));
        for node in notified {
            let is_known = |name: &&str| known.iter().any(|known| known == name);
            let Some(name) = node.as_str().filter(|name| !is_template(name) && !is_known(name)) else { continue };
            let problem = Problem::new(&node.place, format!("the play has no handler `{name}`"));
            self.problems.push(match nearest(name, known.iter().map(String::as_str)) {
                Some(near) => problem.help(format!("did you mean `{near}`?")),
                None => problem,
            });
        }
    }
}

fn collect<'t>(items: &'t [Item], into: &mut Vec<&'t Node>) {
    for item in items {
        match item {
            Item::Task(task) => into.extend(&task.directives.notify),
            Item::Block(block) => {
                into.extend(&block.directives.notify);
                for items in [&block.block, &block.rescue, &block.always] {
                    collect(items, into);
                }
            }
        }
    }
}
