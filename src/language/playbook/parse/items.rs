//! Lists of tasks and blocks.

use crate::inventory::{Entry, Node, NodeValue};

use super::Reader;
use super::keywords::Home;
use super::{imports, keyword_name};
use crate::playbook::{Block, Item};

impl Reader<'_> {
    /// Reads the tasks under a keyword such as `tasks:`.
    pub(super) fn items(&mut self, entry: &Entry) -> Vec<Item> {
        self.item_list(&entry.value, &format!("`{}`", entry.key))
    }

    /// Reads a list of tasks; `what` is its name in messages.
    pub(super) fn item_list(&mut self, node: &Node, what: &str) -> Vec<Item> {
        match &node.value {
            NodeValue::Null => Vec::new(),
            NodeValue::Sequence(items) => items.iter().filter_map(|item| self.item(item)).collect(),
            _ => {
                let found = super::shapes::kind(node);
                self.problem_with(
                    &node.place,
                    format!("{what} must be a list of tasks, found {found}"),
                    "each task begins with `- `",
                );
                Vec::new()
            }
        }
    }

    fn item(&mut self, node: &Node) -> Option<Item> {
        if matches!(node.value, NodeValue::Null) {
            self.warn(&node.place, "an empty item in a list of tasks has no effect", "remove the `-`");
            return None;
        }
        let NodeValue::Mapping(entries) = &node.value else {
            let found = super::shapes::kind(node);
            self.problem(&node.place, format!("a task must be a mapping, found {found}"));
            return None;
        };
        let rewritten = imports::of_action(entries);
        let entries = rewritten.as_ref().unwrap_or(entries);
        let has = |name: &str| entries.iter().find(|entry| keyword_name(&entry.key) == name);
        if has("block").is_some() {
            let block = self.with_collections(entries, |reader| reader.block(node, entries));
            return Some(Item::Block(Box::new(block)));
        }
        if let Some(orphan) = has("rescue").or_else(|| has("always")) {
            self.problem(&orphan.key_place, format!("`{}` without a `block`", orphan.key));
            return None;
        }
        if let Some(import) = has("import_tasks") {
            return self.import_tasks(node, entries, import).map(|block| Item::Block(Box::new(block)));
        }
        if let Some(import) = has("import_role") {
            return self.import_role(entries, import).map(|block| Item::Block(Box::new(block)));
        }
        if let Some(import) = has(imports::PLAYBOOK) {
            self.problem(&import.key_place, "`import_playbook` must be in the list of plays, not in a list of tasks");
            return None;
        }
        // The tasks that a handler includes may have `listen`, but cannot be notified.
        let home = if self.in_handlers { Home::Handler } else { Home::Task };
        self.task(node, entries, home).map(|(task, _)| Item::Task(task))
    }

    fn block(&mut self, node: &Node, entries: &[Entry]) -> Block {
        let mut block = Block::new(&node.place);
        let mut lists = Vec::new();
        for entry in entries {
            match self.keyword(entry, Home::Block) {
                Some(true) => {}
                Some(false) => continue,
                None => {
                    match self.module(&entry.key) {
                        Some(name) => {
                            let message = format!("a block can't call a module itself: `{name}`");
                            self.problem_with(&entry.key_place, message, "make it a task in the block");
                        }
                        None => self.unknown_keyword(entry, Home::Block),
                    }
                    continue;
                }
            }
            if self.directive(entry, &mut block.directives) {
                continue;
            }
            match entry.key.as_str() {
                "name" => block.name = self.text(entry),
                _ => lists.push(entry),
            }
        }
        // The paths of imports see the block's variables, and the handlers of imported roles inherit its keywords.
        self.around.push(block.directives);
        for entry in lists {
            match entry.key.as_str() {
                "block" => block.block = self.items(entry),
                "rescue" => block.rescue = self.items(entry),
                "always" => block.always = self.items(entry),
                _ => {}
            }
        }
        block.directives = self.around.pop().unwrap_or_default();
        if block.block.is_empty() && matches!(node.get("block").map(|node| &node.value), Some(NodeValue::Null)) {
            self.problem(&block.place, "the block is empty");
        }
        block
    }
}
