//! One task.

use std::path::Path;

use crate::inventory::{Entry, Node, NodeValue, Place, Problem};

use super::Reader;
use super::keywords::Home;
use super::module::{Call, with_args};
use super::shapes::{is_identifier, is_template, kind, scalar_text};
use crate::ansible::Kind;
use crate::playbook::tree::is_all_template;
use crate::playbook::{Computed, Directives, Expression, LoopControl, Projection, Task, Templates};

/// The keywords of a task as they are read, before its module is known.
#[derive(Default)]
struct Draft {
    name: Option<Node>,
    calls: Vec<Call>,
    args: Vec<Entry>,
    /// `args:`, if it is a template.
    args_template: Option<Node>,
    local: Option<Place>,
    directives: Directives,
    register: Option<String>,
    projections: Vec<Projection>,
    r#loop: Option<(Node, Place)>,
    with_items: Option<(Node, Place)>,
    lookup: Option<String>,
    loop_control: LoopControl,
    until: Vec<Expression>,
    retries: Option<Node>,
    delay: Option<Node>,
    r#async: Option<Node>,
    poll: Option<Node>,
    changed_when: Option<Vec<Expression>>,
    failed_when: Option<Vec<Expression>>,
    listen: Vec<String>,
}

impl Reader<'_> {
    /// Reads a task, and the names that a handler listens to.
    pub(super) fn task(&mut self, node: &Node, entries: &[Entry], home: Home) -> Option<(Box<Task>, Vec<String>)> {
        self.with_collections(entries, |reader| reader.task_entries(node, entries, home))
    }

    fn task_entries(&mut self, node: &Node, entries: &[Entry], home: Home) -> Option<(Box<Task>, Vec<String>)> {
        let mut draft = Draft::default();
        let mut strangers = Vec::new();
        let before = self.problems.len();
        for entry in entries {
            match self.keyword(entry, home) {
                Some(true) => self.task_keyword(entry, &mut draft),
                Some(false) => {}
                None => match self.built_in(&entry.key) {
                    Some(name) => {
                        let call = self.call(&name, entry);
                        draft.calls.push(call);
                    }
                    None => strangers.push(entry),
                },
            }
        }
        if draft.calls.is_empty()
            && let Some(at) =
                strangers.iter().position(|entry| self.foreign(&entry.key).is_ok_and(|name| name.is_some()))
        {
            let entry = strangers.remove(at);
            let name = self.foreign(&entry.key).ok().flatten().unwrap_or_default();
            let call = self.call(&name, entry);
            draft.calls.push(call);
        }
        self.unknown_keys(&strangers, &mut draft.calls, home);
        let wrong_already = self.problems.len() > before;
        let projected = draft.projections.iter().map(|projection| projection.name.clone());
        let registers: Vec<String> = projected.chain(draft.register.clone()).collect();
        let read = self.finished(draft, node, wrong_already);
        if read.is_none() {
            self.lost.extend(registers);
        }
        read
    }

    fn task_keyword(&mut self, entry: &Entry, draft: &mut Draft) {
        if self.directive(entry, &mut draft.directives) {
            return;
        }
        match entry.key.as_str() {
            "name" => draft.name = self.text(entry),
            "action" => draft.calls.extend(self.action(entry)),
            "local_action" => {
                draft.calls.extend(self.action(entry));
                draft.local = Some(entry.key_place.clone());
            }
            "args" => match &entry.value.value {
                NodeValue::Mapping(args) => draft.args.clone_from(args),
                NodeValue::Null => {}
                NodeValue::String(text, _) if is_all_template(text) => draft.args_template = Some(entry.value.clone()),
                _ => self.wrong_shape("args", &entry.value, "a mapping, or a template that gives one"),
            },
            "register" => match &entry.value.value {
                NodeValue::Mapping(entries) => draft.projections = self.projections(entries),
                _ => draft.register = self.identifier(entry),
            },
            "loop" if matches!(entry.value.value, NodeValue::Null) => {}
            "loop" if draft.lookup.is_some() => self.problem(&entry.key_place, "a task can only have one loop"),
            "loop" => {
                draft.directives.flaws.extend(not_a_list(&entry.value));
                draft.r#loop = Some((entry.value.clone(), entry.key_place.clone()));
            }
            "with_items" => draft.with_items = self.with_items(entry).map(|list| (list, entry.key_place.clone())),
            key if key.starts_with("with_") => self.lookup_loop(entry, draft),
            "loop_control" => draft.loop_control = self.loop_control(entry, &mut draft.directives.flaws),
            "listen" => draft.listen = self.listened(entry),
            _ => {
                let mut flaws = std::mem::take(&mut draft.directives.flaws);
                self.deferred(&mut flaws, |reader| reader.late_keyword(entry, draft));
                draft.directives.flaws = flaws;
            }
        }
    }

    /// Reads a keyword whose value Ansible checks only when the task runs.
    fn late_keyword(&mut self, entry: &Entry, draft: &mut Draft) {
        match entry.key.as_str() {
            "until" => draft.until = self.conditions_on_result(entry),
            "retries" => draft.retries = self.number(entry, i64::MIN, true),
            "delay" => draft.delay = self.number(entry, i64::MIN, false),
            "async" => draft.r#async = self.number(entry, i64::MIN, true),
            "poll" => draft.poll = self.number(entry, i64::MIN, true),
            "changed_when" => {
                draft.changed_when = Some(self.conditions_on_result(entry)).filter(|list| !list.is_empty())
            }
            "failed_when" => draft.failed_when = Some(self.conditions_on_result(entry)).filter(|list| !list.is_empty()),
            // The caller reads all other keywords: `block:`, `import_tasks:`.
            _ => {}
        }
    }

    /// Reads a `register:` that maps variables to expressions.
    fn projections(&mut self, entries: &[Entry]) -> Vec<Projection> {
        let mut projections = Vec::new();
        for entry in entries {
            if !is_identifier(&entry.key) {
                self.bad_identifier(&entry.key, &entry.key_place);
            }
            let text = scalar_text(&entry.value).unwrap_or_else(|| entry.value.to_json().to_string());
            let expression = Expression { place: entry.value.place.clone(), text };
            projections.push(Projection { name: entry.key.clone(), expression });
        }
        projections
    }

    /// Reads `with_NAME:`, a loop over what a lookup gives.
    fn lookup_loop(&mut self, entry: &Entry, draft: &mut Draft) {
        let name = entry.key.strip_prefix("with_").unwrap_or(&entry.key);
        if draft.r#loop.is_some() {
            self.problem(&entry.key_place, "a task can only have one loop");
        }
        if let Err(near) = Templates::has_lookup(name) {
            let help = near.map(|near| format!("did you mean `with_{near}`?"));
            let help = help.unwrap_or_else(|| "use `loop` with an existing lookup or filter".to_owned());
            let problem = Problem::new(&entry.key_place, format!("there is no loop `{}`", entry.key)).help(help);
            let folders: Vec<&Path> = self.role.iter().map(|role| role.path.as_path()).collect();
            match self.search.ansible.find(Kind::Lookup, name, &[], &folders) {
                Ok(Some(_)) => {}
                // An ansible-core may have it.
                Err(_) if self.search.ansible.is_there() => draft.directives.flaws.push(problem),
                _ => self.problems.push(problem),
            }
        }
        draft.lookup = Some(super::without_collection(name).to_owned());
        draft.r#loop = Some((trimmed(&entry.value), entry.key_place.clone()));
    }

    fn finished(&mut self, draft: Draft, node: &Node, wrong_already: bool) -> Option<(Box<Task>, Vec<String>)> {
        let mut calls = draft.calls.into_iter();
        let Some(mut call) = calls.next() else {
            if !wrong_already {
                self.problem_with(&node.place, "the task calls no module", "add one, such as `command: …`");
            }
            return None;
        };
        for second in calls {
            let message = format!(
                "a task can only call one module, but this one calls `{}` and `{}`",
                call.module, second.module
            );
            let problem = Problem::new(&second.place, message).help("split it into two tasks, or use a `block:`");
            self.problems.push(problem.related(&call.place, "the first is here"));
        }
        if let (Some((_, first)), Some((_, second))) = (&draft.r#loop, &draft.with_items) {
            let problem =
                Problem::new(second, "a task can only have one loop, but this one has `loop` and `with_items`");
            self.problems.push(problem.related(first, "the first is here"));
        }
        let mut directives = draft.directives;
        directives.flaws.extend(call.missing.take_if(|_| call.is_sought_late));
        if let Some(place) = &draft.local {
            if let Some(other) = &directives.delegate_to {
                let message = "`delegate_to` has no effect: `local_action` already sets where the task runs";
                self.warn(&other.place, message, "remove one of them");
            }
            directives.delegate_to =
                Some(Node::new(place, NodeValue::String("localhost".to_owned(), crate::inventory::ScalarStyle::Plain)));
        }
        let with_items = draft.with_items.is_some();
        let mut task = Box::new(Task {
            place: node.place.clone(),
            name: draft.name,
            module: call.module,
            module_place: call.place,
            missing: call.missing,
            args: with_args(call.args, draft.args),
            computed: Computed { module: call.template, arguments: draft.args_template.into_iter().collect() },
            directives,
            register: draft.register,
            projections: draft.projections,
            r#loop: draft.r#loop.or(draft.with_items).map(|(list, _)| list),
            with_items,
            lookup: draft.lookup,
            loop_control: draft.loop_control,
            until: draft.until,
            retries: draft.retries,
            delay: draft.delay,
            r#async: draft.r#async,
            poll: draft.poll,
            changed_when: draft.changed_when,
            failed_when: draft.failed_when,
            include: None,
        });
        self.settle_arguments(&mut task);
        self.check_facts(&mut task);
        self.look_ahead(&mut task);
        Some((task, draft.listen))
    }

    /// Reads `with_items:`: a list, a template, or a single item.
    fn with_items(&mut self, entry: &Entry) -> Option<Node> {
        match &entry.value.value {
            NodeValue::Null => {
                self.wrong_shape(&entry.key, &entry.value, "a list or a template that gives one");
                None
            }
            NodeValue::Sequence(_) => Some(entry.value.clone()),
            NodeValue::String(text, _) if is_template(text) => Some(trimmed(&entry.value)),
            _ => Some(Node::new(&entry.value.place, NodeValue::Sequence(vec![entry.value.clone()]))),
        }
    }

    /// Reads `loop_control:`. What is wrong with its values is added to `flaws`.
    fn loop_control(&mut self, entry: &Entry, flaws: &mut Vec<Problem>) -> LoopControl {
        let mut control = LoopControl::default();
        let NodeValue::Mapping(entries) = &entry.value.value else {
            self.wrong_shape("loop_control", &entry.value, "a mapping");
            return control;
        };
        let known = ["loop_var", "index_var", "label", "pause", "extended", "extended_allitems", "break_when"];
        self.check_keys(entries, &known, "`loop_control`");
        for entry in entries {
            let before = flaws.len();
            self.deferred(flaws, |reader| reader.loop_setting(entry, &mut control));
            // The engine finds a wrong value again, and fails the task before its first item.
            match entry.key.as_str() {
                _ if flaws.len() == before => {}
                "break_when" => {}
                "pause" => control.pause = Some(entry.value.clone()),
                _ => control.templates.push(entry.clone()),
            }
        }
        control
    }

    fn loop_setting(&mut self, entry: &Entry, control: &mut LoopControl) {
        let is_true = |node: Node| matches!(node.value, NodeValue::Bool(true));
        match entry.key.as_str() {
            "label" => control.label = Some(entry.value.clone()).filter(|node| !matches!(node.value, NodeValue::Null)),
            "pause" => control.pause = self.number(entry, 0, false),
            "break_when" => control.break_when = self.conditions_on_result(entry),
            _ if entry.value.as_str().is_some_and(is_template) => control.templates.push(entry.clone()),
            "loop_var" => control.loop_var = self.identifier(entry),
            "index_var" => control.index_var = self.identifier(entry),
            "extended" => control.extended = self.boolean(entry).is_some_and(is_true),
            "extended_allitems" => control.extended_allitems = self.boolean(entry).map(is_true),
            _ => {}
        }
    }

    /// Reads the names that a handler listens to. They are never rendered.
    fn listened(&mut self, entry: &Entry) -> Vec<String> {
        let nodes = self.names(entry);
        for node in nodes.iter().filter(|node| node.as_str().is_some_and(is_template)) {
            self.warn(&node.place, "`listen` is not rendered", "put the template into the handler's `name`");
        }
        nodes.iter().filter_map(Node::as_str).map(str::to_owned).collect()
    }

    /// Checks the names of facts, which must be valid variable names because facts become variables.
    fn check_facts(&mut self, task: &mut Task) {
        if task.module != "set_fact" {
            return;
        }
        for entry in task.args.as_mapping().unwrap_or_default() {
            if !is_identifier(&entry.key) && !is_template(&entry.key) {
                self.deferred(&mut task.directives.flaws, |reader| reader.bad_identifier(&entry.key, &entry.key_place));
            }
        }
    }
}

/// Returns the problem with a `loop:` that is neither a list nor a template.
fn not_a_list(node: &Node) -> Option<Problem> {
    match &node.value {
        NodeValue::Sequence(_) => None,
        NodeValue::String(text, _) if is_template(text) => None,
        NodeValue::String(text, _) => {
            let help = format!("if it is the name of a variable, write \"{{{{ {text} }}}}\"");
            Some(Problem::new(&node.place, "`loop` must be a list, found text").help(help))
        }
        _ => {
            let message = format!("`loop` must be a list or a template that gives one, found {}", kind(node));
            Some(Problem::new(&node.place, message))
        }
    }
}

/// Returns the value of a `with_NAME:` without the blanks around a template, which would make a text of its list.
fn trimmed(node: &Node) -> Node {
    match &node.value {
        NodeValue::String(text, style) if is_all_template(text) => {
            Node { value: NodeValue::String(text.trim().to_owned(), *style), ..node.clone() }
        }
        _ => node.clone(),
    }
}
