//! Handlers.

use crate::inventory::{Entry, Node, NodeValue};

use super::Reader;
use super::keywords::Home;
use crate::playbook::Handler;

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
}
