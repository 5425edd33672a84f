//! The names that a playbook's templates can see and those that it defines, so that an undefined name is found before the run.
//!
//! [`undefined`] is the whole check; it is built from [`uses`] and [`defines`].

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::inventory::{Entry, Node, NodeValue, Place, Source};

use super::{Block, Directives, Expression, Handler, Item, Play, Playbook, Role, Task, Templates, inlined};

mod gathered;
mod undefined;

#[doc(hidden)]
pub use gathered::gathered_in;
pub use gathered::{gathered, gathers};
pub use undefined::undefined;
#[doc(hidden)]
pub use undefined::undefined_in;

/// One use of a template or expression.
#[derive(Clone, Debug)]
pub struct Use {
    /// The index of its play, from 0.
    pub play: usize,
    /// Its place in the playbook.
    pub place: Place,
    /// Its text.
    pub text: String,
    /// Whether it is an expression without braces, as in `when:`, and not a text with templates in it.
    pub bare: bool,
    /// Names that are defined at its place: those in the `vars:` of the task, block and play, and those of the loop.
    pub locals: Vec<String>,
    /// Names that an `x is defined` or `x | default(…)` in a surrounding condition guards.
    pub guarded: Vec<String>,
    /// The role that its task belongs to.
    pub role: Option<Arc<Role>>,
    /// Whether the run may do without it: it is in a role or an included file, and a condition or a loop may skip its task. If it is wrong, the task fails
    /// when it runs.
    pub is_optional: bool,
    /// When it is rendered.
    pub stage: Stage,
    /// The tasks for which it is rendered, as indices of [`tasks`]. A block has several.
    pub tasks: Range<usize>,
}

/// When a template or expression is rendered.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub enum Stage {
    /// When its play starts.
    Play,
    /// As a `when:`, if the conditions before it hold.
    Condition,
    /// As the items of a loop.
    Items,
    /// Whenever its task runs.
    #[default]
    Task,
    /// As this keyword, for the tasks that do not get it from further inside.
    Keyword(fn(&Directives) -> Option<&Node>),
    /// After the module has answered.
    Result,
    /// Perhaps never, or without harm: the value of a variable, a condition on the result after the first, or what `debug: var` shows.
    Perhaps,
}

/// The keywords of which the innermost counts.
const KEYWORDS: [fn(&Directives) -> Option<&Node>; 18] = [
    |own| own.r#become.as_ref(),
    |own| own.become_user.as_ref(),
    |own| own.become_method.as_ref(),
    |own| own.become_exe.as_ref(),
    |own| own.become_flags.as_ref(),
    |own| own.connection.as_ref(),
    |own| own.remote_user.as_ref(),
    |own| own.port.as_ref(),
    |own| own.ignore_errors.as_ref(),
    |own| own.ignore_unreachable.as_ref(),
    |own| own.no_log.as_ref(),
    |own| own.check_mode.as_ref(),
    |own| own.diff.as_ref(),
    |own| own.run_once.as_ref(),
    |own| own.delegate_to.as_ref(),
    |own| own.throttle.as_ref(),
    |own| own.timeout.as_ref(),
    |own| own.any_errors_fatal.as_ref(),
];

/// Returns all templates and expressions of a playbook, in order.
///
/// It leaves out the names of plays, blocks and tasks, which are shown as written when they can't be rendered, and everything
/// tagged `!unsafe` or `!vault`.
#[must_use]
pub fn uses(playbook: &Playbook) -> Vec<Use> {
    finder(playbook).uses
}

/// Returns each task and handler with a textless [`Use`], which holds the index of its play and the names that its arguments see.
///
/// This serves template files, which only the task's module can find.
#[must_use]
pub fn tasks(playbook: &Playbook) -> Vec<(&Task, Use)> {
    finder(playbook).tasks
}

/// Returns both [`uses`] and [`tasks`].
#[doc(hidden)]
pub fn uses_and_tasks(playbook: &Playbook) -> (Vec<Use>, Vec<(&Task, Use)>) {
    let Finder { uses, tasks, .. } = finder(playbook);
    (uses, tasks)
}

fn finder(playbook: &Playbook) -> Finder<'_> {
    let (anywhere, templates) = (anywhere(playbook), Templates::new());
    let mut finder = Finder {
        uses: Vec::new(),
        tasks: Vec::new(),
        index: 0,
        source: None,
        anywhere,
        turn: Vec::new(),
        notified: Vec::new(),
        templates,
    };
    for (index, play) in playbook.plays.iter().enumerate() {
        finder.index = index;
        finder.source = Some(Arc::clone(&play.place.source));
        finder.play(play);
    }
    finder
}

/// Returns the names that hosts get while the playbook runs: those in `register:` and the keys of `set_fact`.
///
/// They outlive their task, block and play. Names that do not are in [`Use::locals`].
#[must_use]
pub fn defines(playbook: &Playbook) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    each_task(playbook, &mut |task| names.extend(defined_by(task)));
    names
}

/// Returns those names of [`defines`] that come from one task.
#[must_use]
pub fn defined_by(task: &Task) -> Vec<String> {
    let mut names: Vec<String> = task.registered().map(str::to_owned).collect();
    names.extend(task.include.iter().flat_map(|include| include.sets.clone()));
    if task.module == "set_fact" {
        names.extend(keys(task.args.as_mapping().unwrap_or_default()));
    }
    names
}

/// Returns all names that are local somewhere in the playbook.
///
/// The value of a variable, and what tasks inherit from a block, are rendered where they are used. That may be in any loop and
/// under any `vars:`, so they can see all of these names.
fn anywhere(playbook: &Playbook) -> Vec<String> {
    let mut names = BTreeSet::from(FAILED.map(str::to_owned));
    for play in &playbook.plays {
        names.extend(keys(&play.directives.vars));
        for items in play.sections() {
            block_names(items, &mut names);
        }
    }
    each_task(playbook, &mut |task| {
        names.extend(keys(&task.directives.vars));
        names.extend(loop_names(task));
    });
    names.into_iter().collect()
}

/// Variables about its turn that every task of a rolling play has.
pub const TURN: [&str; 4] = ["rolling_round_number", "rolling_rounds", "rolling_first", "rolling_last"];

/// The variable that tasks of a rolling play with `rounds:` also have: the item of this round.
pub const ROUND: &str = "rolling_round";

/// Variables that tell `rescue:` and `always:` about the failure.
const FAILED: [&str; 2] = ["ansible_failed_task", "ansible_failed_result"];

/// The names and guards in force at a point of the tree.
#[derive(Clone, Default)]
struct Around {
    locals: Vec<String>,
    guarded: Vec<String>,
    role: Option<Arc<Role>>,
    /// Whether a condition or a loop may skip what is here.
    may_be_skipped: bool,
    stage: Stage,
}

struct Finder<'p> {
    uses: Vec<Use>,
    tasks: Vec<(&'p Task, Use)>,
    /// The index of the current play.
    index: usize,
    /// The text of the current play.
    source: Option<Arc<Source>>,
    anywhere: Vec<String>,
    /// The variables that tasks of the current play have about their turn.
    turn: Vec<String>,
    /// The handlers that the current play notifies, as written.
    notified: Vec<String>,
    templates: Templates,
}

impl<'p> Finder<'p> {
    /// Returns the names and guards in force under these directives.
    fn within(&self, around: &Around, directives: &Directives) -> Around {
        let mut inner = around.clone();
        inner.locals.extend(keys(&directives.vars).chain(keys(&directives.params)));
        inner.role = directives.role.clone().or(inner.role);
        inner.may_be_skipped |= !directives.when.is_empty();
        for when in &directives.when {
            inner.guarded.extend(self.templates.guarded(&when.text, true));
        }
        inner
    }

    fn play(&mut self, play: &'p Play) {
        self.notified.clear();
        let mut around = self.within(&Around::default(), &play.directives);
        let first = self.uses.len();
        self.node(&play.hosts, &around);
        [&play.serial, &play.gather_facts].into_iter().flatten().for_each(|node| self.node(node, &around));
        self.staged(first, Stage::Play);
        let first = self.uses.len();
        play.gathering.arguments.iter().for_each(|entry| self.node(&entry.value, &around));
        play.vars_files.iter().for_each(|node| self.node(node, &around));
        self.staged(first, Stage::Perhaps);
        let first = self.uses.len();
        let rolling = play.rolling.iter();
        let said = rolling.flat_map(|rolling| rolling.rounds.iter().chain(&rolling.until));
        said.for_each(|node| self.node(node, &around));
        // Everything up to here is rendered before the first turn; what follows is rendered during a turn.
        self.turn = turn_names(play);
        around.locals.extend(self.turn.iter().cloned());
        let single = [&play.any_errors_fatal, &play.max_fail_percentage, &play.force_handlers];
        single.into_iter().flatten().for_each(|node| self.node(node, &around));
        self.staged(first, Stage::Play);
        let inherited = self.inherited(&play.directives, &around);
        for items in [&play.pre_tasks, &play.tasks, &play.post_tasks] {
            self.items(items, &around);
        }
        self.ends_here(inherited);
        let handlers = play.all_handlers();
        handlers.iter().for_each(|handler| self.notifies(&handler.task.directives));
        for handler in handlers {
            let within =
                handler.around.iter().fold(around.clone(), |around, directives| self.within(&around, directives));
            let first = self.uses.len();
            self.task(&handler.task, &within);
            if !self.is_notified(handler) {
                // It never runs. Roles share files of handlers, whose variables only some of them define.
                for one in self.uses.iter_mut().skip(first) {
                    one.guarded.extend(self.templates.undeclared(&one.text, one.bare));
                }
            }
        }
    }

    /// Sets the stage of the uses from `first` on.
    fn staged(&mut self, first: usize, stage: Stage) {
        self.uses.iter_mut().skip(first).for_each(|one| one.stage = stage);
    }

    /// Gives these uses all tasks that were found since.
    fn ends_here(&mut self, uses: Range<usize>) {
        let end = self.tasks.len();
        self.uses.get_mut(uses).unwrap_or_default().iter_mut().for_each(|one| one.tasks.end = end);
    }

    fn notifies(&mut self, directives: &Directives) {
        self.notified.extend(directives.notify.iter().filter_map(Node::as_str).map(str::to_owned));
    }

    /// Returns whether a task may notify the handler. A name that is rendered at run time may be any.
    fn is_notified(&self, handler: &Handler) -> bool {
        let name = handler.task.name.as_ref().and_then(Node::as_str);
        let is_own = |notified: &str| {
            let notified_in_role = notified.rsplit_once(" : ").map(|(_, name)| name);
            name.is_some_and(|name| has_template(name) || name == notified || notified_in_role == Some(name))
                || handler.listen.iter().any(|listen| listen == notified)
        };
        self.notified.iter().any(|notified| has_template(notified) || is_own(notified))
    }

    fn items(&mut self, items: &'p [Item], around: &Around) {
        for item in items {
            match item {
                Item::Task(task) => {
                    self.task(task, around);
                    self.included(task, around);
                }
                Item::Block(block) => self.block(block, around),
            }
        }
    }

    /// Adds the tasks that a task may include, which see its variables and those of its loop.
    fn included(&mut self, task: &'p Task, around: &Around) {
        let Some(include) = &task.include else { return };
        let mut around = self.within(&self.within(around, &task.directives), &include.apply);
        around.locals.extend(loop_names(task));
        around.may_be_skipped |= task.is_conditional();
        include.known.iter().for_each(|block| self.block(block, &around));
    }

    fn block(&mut self, block: &'p Block, around: &Around) {
        let mut around = self.within(around, &block.directives);
        let inherited = self.inherited(&block.directives, &around);
        self.items(&block.block, &around);
        around.locals.extend(FAILED.map(str::to_owned));
        self.items(&block.rescue, &around);
        self.items(&block.always, &around);
        self.ends_here(inherited);
    }

    fn task(&mut self, task: &'p Task, around: &Around) {
        let mut around = self.within(around, &task.directives);
        // Without items, no condition is evaluated.
        let items = task.r#loop.as_ref().and_then(Node::as_str);
        around.guarded.extend(items.into_iter().flat_map(|text| self.templates.guarded(text, false)));
        let (first, index) = (self.uses.len(), self.tasks.len());
        task.r#loop.iter().for_each(|node| self.node(node, &around));
        // Some lookups pass over what is undefined.
        self.staged(first, if task.lookup.is_some() { Stage::Perhaps } else { Stage::Items });
        around.may_be_skipped |= task.is_conditional();
        for node in
            [&task.retries, &task.delay, &task.r#async, &task.poll, &task.loop_control.pause].into_iter().flatten()
        {
            self.node(node, &around);
        }
        around.locals.extend(loop_names(task));
        self.directives(&task.directives, &around);
        self.arguments(task, &around);
        task.loop_control.label.iter().for_each(|node| self.node(node, &around));
        let judging = [&task.changed_when, &task.failed_when].map(|list| list.as_deref().unwrap_or_default());
        for conditions in std::iter::once(task.until.as_slice()).chain(judging) {
            let first = self.uses.len();
            self.expressions(conditions, &around);
            self.staged(first, Stage::Result);
            self.staged(first + 1, Stage::Perhaps);
        }
        self.lazily(&task.directives, &around);
        let of_files = Use { tasks: index..index + 1, ..self.made(&task.module_place, "", false, &around) };
        self.tasks.push((task, of_files));
        self.ends_here(first..self.uses.len());
    }

    /// Adds the arguments of a task; `assert` and `debug` take expressions without braces.
    fn arguments(&mut self, task: &Task, around: &Around) {
        task.computed.module.iter().chain(&task.computed.arguments).for_each(|node| self.node(node, around));
        for entry in task.args.as_mapping().unwrap_or_default() {
            match (task.module.as_str(), entry.key.as_str()) {
                ("assert", "that") => self.conditions(&entry.value, around),
                ("debug", "var") => self.conditions(&entry.value, &Around { stage: Stage::Perhaps, ..around.clone() }),
                _ => self.node(&entry.value, around),
            }
        }
    }

    /// Adds one expression or a list of them, with or without braces; the expressions in a list guard each other.
    fn conditions(&mut self, node: &Node, around: &Around) {
        let items = node.as_sequence().unwrap_or(std::slice::from_ref(node));
        let mut around = around.clone();
        for text in items.iter().filter_map(Node::as_str) {
            around.guarded.extend(self.templates.guarded(text, !has_template(text)));
        }
        for item in items {
            let Some(text) = item.as_str().filter(|_| item.tag.is_none()) else { continue };
            let plain = inlined(text);
            let text = plain.as_deref().unwrap_or(text);
            self.found(&item.place, text, !has_template(text), &around);
        }
    }

    /// Adds the directives that tasks inherit from a play or a block; they are rendered in each of its tasks. Returns the indices of their uses.
    fn inherited(&mut self, directives: &Directives, around: &Around) -> Range<usize> {
        let first = self.uses.len();
        let inner = self.late(around);
        self.directives(directives, &inner);
        self.lazily(directives, &inner);
        first..self.uses.len()
    }

    fn directives(&mut self, own: &Directives, around: &Around) {
        self.notifies(own);
        let first = self.uses.len();
        self.expressions(&own.when, around);
        self.staged(first, Stage::Condition);
        let first = self.uses.len();
        own.environment.iter().for_each(|node| self.node(node, around));
        // Such an entry is left out until facts are gathered.
        let of_host = self.uses.iter_mut().skip(first).filter(|one| one.text.contains("ansible_env"));
        of_host.for_each(|one| one.stage = Stage::Perhaps);
        own.notify.iter().for_each(|node| self.node(node, around));
        for pick in KEYWORDS {
            let Some(node) = pick(own) else { continue };
            let first = self.uses.len();
            self.node(node, around);
            self.staged(first, Stage::Keyword(pick));
        }
    }

    /// Adds the values of `vars:`.
    fn lazily(&mut self, own: &Directives, around: &Around) {
        if own.vars.is_empty() {
            return;
        }
        let around = Around { stage: Stage::Perhaps, ..self.late(around) };
        own.vars.iter().for_each(|entry| self.node(&entry.value, &around));
    }

    /// Returns the names that are visible to text that is only rendered where it is used.
    fn late(&self, around: &Around) -> Around {
        let locals = self.anywhere.iter().chain(&self.turn).cloned().collect();
        Around { locals, ..around.clone() }
    }

    fn expressions(&mut self, list: &[Expression], around: &Around) {
        if list.is_empty() {
            return;
        }
        let mut around = around.clone();
        for expression in list {
            around.guarded.extend(self.templates.guarded(&expression.text, true));
        }
        for expression in list {
            self.found(&expression.place, &expression.text, expression.is_bare(), &around);
        }
    }

    fn node(&mut self, node: &Node, around: &Around) {
        if node.tag.is_some() {
            return;
        }
        match &node.value {
            NodeValue::String(text, _) if has_template(text) => self.found(&node.place, text, false, around),
            NodeValue::Sequence(items) => items.iter().for_each(|item| self.node(item, around)),
            NodeValue::Mapping(entries) => {
                for entry in entries {
                    if has_template(&entry.key) {
                        self.found(&entry.key_place, &entry.key, false, around);
                    }
                    self.node(&entry.value, around);
                }
            }
            _ => {}
        }
    }

    fn found(&mut self, place: &Place, text: &str, bare: bool, around: &Around) {
        self.uses.push(self.made(place, text, bare, around));
    }

    fn made(&self, place: &Place, text: &str, bare: bool, around: &Around) -> Use {
        let (locals, guarded) = (around.locals.clone(), around.guarded.clone());
        let role = around.role.clone();
        let is_apart = self.source.as_ref().is_some_and(|source| !Arc::ptr_eq(source, &place.source));
        let is_optional = around.may_be_skipped && is_apart;
        let (place, text, tasks) = (place.clone(), text.to_owned(), self.tasks.len()..self.tasks.len());
        Use { play: self.index, place, text, bare, locals, guarded, role, is_optional, stage: around.stage, tasks }
    }
}

fn has_template(text: &str) -> bool {
    memchr::memchr_iter(b'{', text.as_bytes()).any(|at| matches!(text.as_bytes().get(at + 1), Some(b'{' | b'%')))
}

fn keys(entries: &[Entry]) -> impl Iterator<Item = String> + '_ {
    entries.iter().map(|entry| entry.key.clone())
}

fn turn_names(play: &Play) -> Vec<String> {
    let Some(rolling) = &play.rolling else { return Vec::new() };
    TURN.into_iter().chain(rolling.rounds.as_ref().map(|_| ROUND)).map(str::to_owned).collect()
}

fn loop_names(task: &Task) -> Vec<String> {
    if task.r#loop.is_none() {
        return Vec::new();
    }
    let control = &task.loop_control;
    let mut names = vec![control.loop_var.clone().unwrap_or_else(|| "item".to_owned()), "ansible_loop_var".to_owned()];
    if let Some(index) = &control.index_var {
        names.extend([index.clone(), "ansible_index_var".to_owned()]);
    }
    if control.extended {
        names.push("ansible_loop".to_owned());
    }
    names
}

fn block_names(items: &[Item], names: &mut BTreeSet<String>) {
    for item in items {
        if let Item::Block(block) = item {
            names.extend(keys(&block.directives.vars).chain(keys(&block.directives.params)));
            for items in [&block.block, &block.rescue, &block.always] {
                block_names(items, names);
            }
        }
    }
}

/// Returns the modules that tasks and handlers call.
#[doc(hidden)]
pub fn called(playbook: &Playbook) -> BTreeSet<&str> {
    let mut names = BTreeSet::new();
    each_task(playbook, &mut |task| {
        names.insert(task.module.as_str());
    });
    names
}

fn each_task<'p>(playbook: &'p Playbook, visit: &mut impl FnMut(&'p Task)) {
    for play in &playbook.plays {
        play.each_task(visit);
        play.handlers.iter().for_each(|handler| visit(&handler.task));
    }
}

#[cfg(test)]
mod tests;
