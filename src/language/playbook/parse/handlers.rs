//! Handlers.

use crate::inventory::{Entry, Node, NodeValue};

use super::imports::of_action;
use super::keywords::Home;
use super::shapes::kind;
use super::{Reader, keyword_name};
use crate::playbook::{Directives, Handler};

impl Reader<'_> {
    /// Reads the handlers of a play.
    pub(super) fn handlers(&mut self, entry: &Entry) -> Vec<Handler> {
        self.handler_list(&entry.value)
    }

    /// Reads a list of handlers, of a play or a role. A block in it is a list of its own, and so is what follows the block.
    pub(super) fn handler_list(&mut self, node: &Node) -> Vec<Handler> {
        let outer = std::mem::replace(&mut self.in_handlers, true);
        let mut handlers = Vec::new();
        let mut after_block = true;
        for item in self.handler_items(node) {
            let is_block = item.get("block").is_some();
            self.brought.lists += usize::from(is_block || after_block);
            after_block = is_block;
            let list = self.brought.lists;
            handlers.extend(self.handlers_of(item).into_iter().map(|handler| Handler { list, ..handler }));
        }
        self.in_handlers = outer;
        handlers
    }

    fn handler_items<'n>(&mut self, node: &'n Node) -> Vec<&'n Node> {
        if !matches!(node.value, NodeValue::Null | NodeValue::Sequence(_)) {
            self.wrong_shape("handlers", node, "a list of handlers");
        }
        node.as_sequence().unwrap_or_default().iter().filter(|item| !matches!(item.value, NodeValue::Null)).collect()
    }

    /// Reads a handler, or the handlers of a block or a file.
    fn handlers_of(&mut self, node: &Node) -> Vec<Handler> {
        let NodeValue::Mapping(entries) = &node.value else {
            self.problem(&node.place, format!("a handler must be a mapping, found {}", kind(node)));
            return Vec::new();
        };
        let rewritten = of_action(entries);
        let entries = rewritten.as_ref().unwrap_or(entries);
        let entry = |name: &str| entries.iter().find(|entry| keyword_name(&entry.key) == name);
        if let Some(block) = entry("block") {
            let directives = self.block_directives(entries);
            return self.within(directives, |reader| reader.handlers_in_block(&block.value));
        }
        if let Some(import) = entry("import_role") {
            self.problem_with(&import.key_place, "a handler can't import a role", "import its tasks");
            return Vec::new();
        }
        let Some(import) = entry("import_tasks") else { return self.handler(node, entries).into_iter().collect() };
        let directives = self.import_directives(entries, "import_tasks");
        self.within(directives, |reader| {
            let file = reader.imported_tasks(entries, import);
            file.and_then(|(path, place)| reader.with_path(path, &place, Self::handler_list)).unwrap_or_default()
        })
    }

    /// Reads handlers that inherit these directives.
    fn within(&mut self, directives: Directives, read: impl FnOnce(&mut Self) -> Vec<Handler>) -> Vec<Handler> {
        self.around.push(directives);
        let mut handlers = read(self);
        let directives = self.around.pop().unwrap_or_default();
        handlers.iter_mut().for_each(|handler| handler.around.insert(0, directives.clone()));
        handlers
    }

    /// Reads the keywords of a block of handlers. The block itself cannot be notified.
    fn block_directives(&mut self, entries: &[Entry]) -> Directives {
        let mut directives = Directives::default();
        for entry in entries {
            match self.keyword(entry, Home::Block) {
                Some(true) if matches!(entry.key.as_str(), "rescue" | "always") => {
                    let message = format!("`{}` never runs in a block of handlers", entry.key);
                    self.warn(&entry.key_place, message, "write its tasks as handlers");
                }
                Some(true) => drop(self.directive(entry, &mut directives)),
                Some(false) => {}
                None => self.unknown_keyword(entry, Home::Block),
            }
        }
        directives
    }

    fn handlers_in_block(&mut self, list: &Node) -> Vec<Handler> {
        let mut handlers = Vec::new();
        for item in self.handler_items(list) {
            if item.get("block").is_some() {
                let help = "write each of its tasks as a separate handler";
                self.problem_with(&item.place, "a block of handlers can't contain another block", help);
            } else {
                handlers.extend(self.handlers_of(item));
            }
        }
        handlers
    }

    fn handler(&mut self, node: &Node, entries: &[Entry]) -> Option<Handler> {
        let (task, listen) = self.task(node, entries, Home::Handler)?;
        if task.module == "include_role" {
            let help = "include tasks, or import the role in `roles:`";
            self.problem_with(&task.module_place, "a handler can't include a role", help);
        }
        if task.name.is_none() && listen.is_empty() {
            self.warn(&node.place, "nothing can notify this handler", "give it a `name:` or a `listen:`");
        }
        Some(Handler { listen, task: *task, around: Vec::new(), list: 0 })
    }
}
