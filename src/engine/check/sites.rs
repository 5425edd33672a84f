//! All tasks of a playbook in the order of the run, each with what stands before it and around it.

use std::collections::HashMap;

use crate::engine::run::nodes::{innermost, texts_of};
use crate::engine::run::prepared::Run;
use crate::engine::run::reach::resolve;
use crate::inventory::NodeValue;
use crate::modules::arguments::is_template;
use crate::modules::row::RunsOn;
use crate::modules::{self, CheckMode, Row};
use crate::playbook::names::defined_by;
use crate::playbook::{Block, Directives, Item, Play, Shipped, Task, Templates};

use super::before_play::BeforePlay;
use super::stopped::Stopped;
use super::walk::{action, handler_chain, starts_at, within};

/// A task at its place in the run.
pub(super) struct Site<'r> {
    /// Its index among all sites.
    pub(super) number: usize,
    /// The index of its play.
    pub(super) play: usize,
    pub(super) task: &'r Task,
    /// The directives of the play, of the blocks and of the task.
    pub(super) chain: Vec<&'r Directives>,
    pub(super) around: Around,
    /// Whether a fault that is found late could leave a member down.
    pub(super) is_strict: bool,
}

/// What blocks and includes mean for the tasks in them.
#[derive(Clone, Copy, Default)]
pub(super) struct Around {
    /// The site of the task that includes them.
    pub(super) include: Option<usize>,
    /// Whether they may be left out, whatever their conditions and tags are.
    pub(super) is_optional: bool,
    /// Whether a `rescue` catches their failure.
    pub(super) is_rescued: bool,
}

/// The sites of a playbook.
pub(super) struct Sites<'r> {
    pub(super) all: Vec<Site<'r>>,
    /// The number of each task's site, by the task's address.
    numbers: HashMap<usize, usize>,
    /// The first site that may see each variable that tasks set.
    set_from: HashMap<String, usize>,
    /// The first site that may see variables whose names are not known.
    open_from: Option<usize>,
    /// The first site that may see facts.
    facts_from: Option<usize>,
}

impl<'r> Sites<'r> {
    pub(super) fn of(run: &'r Run, plays: &'r [BeforePlay<'r>]) -> Self {
        // Cached facts are there from the start, and `set_fact` may have cached any name.
        let cached = run.options.fact_cache.as_ref().map(|_| 0);
        let sites = Self {
            all: Vec::new(),
            numbers: HashMap::new(),
            set_from: HashMap::new(),
            open_from: cached,
            facts_from: cached,
        };
        let start_at = run.options.start_at.as_deref();
        let mut walk = Walk { run, sites, start_at, has_ended: false, has_failed: false, stopped: Stopped::default() };
        for (index, before) in plays.iter().enumerate() {
            walk.play(index, before);
        }
        walk.sites
    }

    /// Returns the site of a task of the playbook.
    pub(super) fn of_task(&self, task: &Task) -> Option<&Site<'r>> {
        self.all.get(*self.numbers.get(&address(task))?)
    }

    /// Whether a task may have set a variable of this name by then.
    pub(super) fn may_be_set(&self, name: &str, at: &Site<'_>) -> bool {
        let from = self.set_from.get(name).copied().into_iter().chain(self.open_from).min();
        from.is_some_and(|from| from <= at.number)
    }

    /// Whether there may be facts by then.
    pub(super) fn may_have_facts(&self, at: &Site<'_>) -> bool {
        self.facts_from.is_some_and(|from| from <= at.number)
    }

    /// Whether a task may have made files on the control machine by then.
    pub(super) fn may_have_made_files(&self, at: &Site<'_>, plays: &[BeforePlay<'_>]) -> bool {
        let earlier = self.all.iter().take(at.number);
        // Handlers come last among the sites of their play, and may run before any of its tasks.
        let handlers = plays.get(at.play).into_iter().flat_map(|before| &before.play.handlers);
        let mut sites = earlier.chain(handlers.filter_map(|handler| self.of_task(&handler.task)));
        sites.any(|site| plays.get(site.play).is_some_and(|before| site.may_make_files(before)))
    }
}

impl Site<'_> {
    pub(super) fn row(&self) -> Option<&'static Row> {
        modules::find(&self.task.module)
    }

    /// Whether `ignore_errors` may be true.
    pub(super) fn may_ignore_errors(&self) -> bool {
        let node = innermost(&self.chain, |directives| directives.ignore_errors.as_ref());
        node.is_some_and(|node| !matches!(node.value, NodeValue::Bool(false)))
    }

    /// Whether its keywords or variables may lead to another host than its own, or to its own in another way.
    pub(super) fn has_own_route(&self) -> bool {
        let is_of_route = |name: &str| name.starts_with("ansible_");
        self.chain.iter().any(|directives| directives.delegate_to.is_some())
            || self.chain.iter().skip(1).any(|directives| {
                directives.connection.is_some()
                    || directives.vars.iter().chain(&directives.params).any(|entry| is_of_route(&entry.key))
            })
    }

    fn is_plain_failure(&self) -> bool {
        let is_caught = self.around.is_rescued || self.may_ignore_errors() || self.task.failed_when.is_some();
        let has_condition = |directives: &&Directives| !directives.when.is_empty() || !directives.tags.is_empty();
        let may_be_left_out =
            self.around.is_optional || self.task.is_conditional() || self.chain.iter().any(has_condition);
        self.task.module == "fail" && !is_caught && !may_be_left_out
    }

    fn may_make_files(&self, before: &BeforePlay<'_>) -> bool {
        let mut texts = Vec::new();
        texts_of(&self.task.args, &mut texts);
        let looks_up = texts.iter().any(|(text, _)| Templates::looks_outside(text, false));
        let Some(row) = self.row() else { return true };
        if looks_up || self.task.is_open() || is_foreign(row) || row.name == "fetch" {
            return true;
        }
        let is_local = |scope| resolve(&scope, &self.chain).map_or(true, |resolved| resolved.target.local);
        row.place == RunsOn::Host
            && row.check != CheckMode::Runs
            && (self.has_own_route() || before.scopes().any(is_local))
    }
}

struct Walk<'r> {
    run: &'r Run,
    sites: Sites<'r>,
    /// The task of `--start-at-task`, until it is found.
    start_at: Option<&'r str>,
    /// Whether a `meta` task of the current play may have ended it for some host.
    has_ended: bool,
    /// Whether the playbook itself has ended the run, with a `fail` that nothing prevents.
    has_failed: bool,
    stopped: Stopped,
}

/// The place of a list of tasks.
#[derive(Clone, Copy)]
struct Within<'w, 'r> {
    play: usize,
    before: &'r BeforePlay<'r>,
    chain: &'w [&'r Directives],
    around: Around,
}

impl<'r> Walk<'r> {
    fn play(&mut self, index: usize, before: &'r BeforePlay<'r>) {
        let play = before.play;
        self.has_ended = false;
        // A file of `vars_files` that is missing now may define anything later, and so may a module for facts.
        if before.planned.files.is_open || before.has_own_fact_modules() {
            self.sites.open_from.get_or_insert(self.sites.all.len());
        }
        if play.gathering.task.is_some() {
            self.sites.facts_from.get_or_insert(self.sites.all.len());
        }
        let handlers = play.all_handlers();
        handlers.iter().for_each(|handler| self.note_variables(&handler.task));
        let around = Around { is_optional: self.run.options.step, ..Around::default() };
        let top = Within { play: index, before, chain: &[&play.directives], around };
        play.sections().into_iter().for_each(|items| self.items(items, top));
        for handler in handlers {
            let around = Around { is_optional: true, ..around };
            self.add(&handler.task, handler_chain(play, handler), Within { around, ..top });
        }
    }

    fn items(&mut self, items: &'r [Item], outer: Within<'_, 'r>) {
        for item in items {
            match item {
                Item::Task(task) => self.task(task, outer),
                Item::Block(block) => self.block(block, outer),
            }
        }
    }

    fn block(&mut self, block: &'r Block, outer: Within<'_, 'r>) {
        let chain = within(outer.chain, &block.directives);
        let inner = Within { chain: &chain, ..outer };
        let is_rescued = outer.around.is_rescued || !block.rescue.is_empty();
        self.items(&block.block, Within { around: Around { is_rescued, ..outer.around }, ..inner });
        self.items(&block.rescue, Within { around: Around { is_optional: true, ..outer.around }, ..inner });
        self.items(&block.always, inner);
    }

    fn task(&mut self, task: &'r Task, outer: Within<'_, 'r>) {
        self.start_at = self.start_at.filter(|name| !starts_at(task, name));
        let is_optional = outer.around.is_optional || self.has_ended || self.has_failed || self.start_at.is_some();
        let around = Around { is_optional, ..outer.around };
        let number = self.add(task, within(outer.chain, &task.directives), Within { around, ..outer });
        self.has_ended |= task.module == "meta" && (action(task).starts_with("end_") || is_template(action(task)));
        self.has_failed |= self.sites.all.get(number).is_some_and(Site::is_plain_failure);
        let Some(include) = &task.include else { return };
        let is_optional = is_optional || include.open || include.known.len() > 1;
        let around = Around { include: Some(number), is_optional, ..around };
        let chain = within(outer.chain, &include.apply);
        // The include may be skipped, so a `fail` in it ends only what it brings.
        let has_failed = self.has_failed;
        include.known.iter().for_each(|block| self.block(block, Within { chain: &chain, around, ..outer }));
        self.has_failed = has_failed;
    }

    /// Adds a site, and returns its number.
    fn add(&mut self, task: &'r Task, chain: Vec<&'r Directives>, at: Within<'_, 'r>) -> usize {
        let number = self.sites.all.len();
        let is_strict = is_strict_play(at.before.play) || is_own(task) || self.stopped.is_any();
        self.stopped.note(task, &chain, at.before);
        // A task's own conditions see its result.
        self.note_variables(task);
        self.sites.numbers.insert(address(task), number);
        self.sites.all.push(Site { number, play: at.play, task, chain, around: at.around, is_strict });
        number
    }

    /// Notes which variables the next site, and all after it, may have from this task.
    fn note_variables(&mut self, task: &Task) {
        let (sites, row) = (&mut self.sites, modules::find(&task.module));
        let from = sites.all.len();
        let facts = row.map_or(&[][..], |row| row.facts);
        for name in defined_by(task).into_iter().chain(facts.iter().map(|name| (*name).to_owned())) {
            sites.set_from.entry(name).or_insert(from);
        }
        // Any module of Ansible may return facts.
        if task.is_open() || row.is_some_and(is_foreign) {
            sites.open_from.get_or_insert(from + 1);
        }
        if !facts.is_empty() || matches!(task.module.as_str(), "set_fact" | "setup" | "gather_facts") {
            sites.facts_from.get_or_insert(from);
        }
    }
}

/// Whether all of a play is checked strictly: it is a rolling play, or comes with quorate.
pub(crate) fn is_strict_play(play: &Play) -> bool {
    let file = &play.place.source.name;
    play.rolling.is_some() || Shipped::of(file).is_some_and(|shipped| shipped.path() == *file)
}

/// Whether a task calls a module that only quorate has.
pub(super) fn is_own(task: &Task) -> bool {
    let has_own_name = ["etcd_", "guard_", "quorate_"].iter().any(|start| task.module.starts_with(start));
    modules::find(&task.module).is_some_and(|row| row.works_on_a_quorum_system() || has_own_name)
}

fn is_foreign(row: &Row) -> bool {
    row.name == modules::foreign::ROW.name
}

fn address(task: &Task) -> usize {
    std::ptr::from_ref(task).addr()
}
