//! A play as a sequence of steps: their order, and where a host continues when a task fails on it.

use std::collections::{BTreeSet, HashMap};

use crate::engine::check::walk::within;
use crate::playbook::{Block, Directives, Item, Play, Role, Task};

/// Names a step, and keeps naming it when tasks are included. The default is the play's first step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct StepId(usize);

impl StepId {
    /// The end of the play, behind its last step.
    pub(super) const END: Self = Self(usize::MAX);
}

/// One step of a play.
#[derive(Debug)]
pub(crate) enum Step<'p> {
    /// A section of the play starts, for the healthy hosts.
    Section,
    /// A task, with the directives that apply to it: the play's, its blocks' and its own.
    Task { task: &'p Task, chain: Vec<&'p Directives> },
    /// The handlers at the end of a section.
    Handlers,
    /// The first part of a block has ended: its `rescue` is skipped.
    BlockEnds(usize),
    /// The `rescue` of a block starts, for the hosts that failed in the block.
    RescueBegins,
    /// A block has ended: hosts that failed in it fail in the list around it.
    Over(usize),
    /// Included tasks start, for these hosts; all others continue behind their block.
    Included { hosts: BTreeSet<String>, block: usize },
}

/// The kind of a list of tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    /// A section, with its last step.
    Section {
        handlers: StepId,
    },
    Block(usize),
    Rescue(usize),
    Always(usize),
}

/// The steps at which the parts of a block start.
#[derive(Clone, Copy, Debug, Default)]
struct Parts {
    /// The list that contains the block.
    list: usize,
    rescue: Option<StepId>,
    always: StepId,
    over: StepId,
}

/// Where a failed host continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// At the `rescue` of its block.
    Rescue(StepId),
    /// At the `always` of this block or at its end, where the host fails in the list around it.
    Out { at: StepId, block: usize },
    /// The host runs no more tasks. The handlers of its section are at this step.
    Lost { handlers: StepId },
}

/// A step, and where it is in its play.
#[derive(Debug)]
struct Placed<'p> {
    step: Step<'p>,
    /// The innermost list that contains it.
    list: usize,
    /// Its position in the order of the steps.
    rank: usize,
}

/// The steps of a play.
#[derive(Debug, Default)]
pub(crate) struct Steps<'p> {
    /// The steps by their IDs. Included ones are added at the end.
    steps: Vec<Placed<'p>>,
    /// The order in which they run.
    order: Vec<StepId>,
    lists: Vec<Part>,
    blocks: Vec<Parts>,
    /// The blocks that are roles, by their numbers.
    roles: HashMap<usize, &'p Role>,
}

impl<'p> Steps<'p> {
    pub(crate) fn of(play: &'p Play) -> Self {
        let mut steps = Self::default();
        for section in play.sections() {
            steps.add_section(play, section);
        }
        steps.put_in_order(0);
        steps
    }

    /// Inserts the tasks of a block behind a step, for these hosts.
    pub(crate) fn include(&mut self, at: StepId, block: &'p Block, chain: &[&'p Directives], hosts: BTreeSet<String>) {
        let list = self.list_at(at);
        self.add(Step::Included { hosts, block: self.blocks.len() }, list);
        self.add_block(block, chain, list);
        self.put_in_order(self.rank(at) + 1);
    }

    fn add_section(&mut self, play: &'p Play, items: &'p [Item]) {
        let list = self.add_list(Part::Section { handlers: StepId::END });
        self.add(Step::Section, list);
        for task in play.gathering.task.iter().chain(&play.gathering.validation).filter(|_| list == 0) {
            self.add(Step::Task { task, chain: vec![&play.directives, &task.directives] }, list);
        }
        self.add_items(items, &[&play.directives], list);
        let handlers = self.next_id();
        self.add(Step::Handlers, list);
        if let Some(part) = self.lists.get_mut(list) {
            *part = Part::Section { handlers };
        }
    }

    fn add_items(&mut self, items: &'p [Item], chain: &[&'p Directives], list: usize) {
        for item in items {
            match item {
                Item::Task(task) => self.add(Step::Task { task, chain: within(chain, &task.directives) }, list),
                Item::Block(block) => self.add_block(block, chain, list),
            }
        }
    }

    fn add_block(&mut self, block: &'p Block, around: &[&'p Directives], list: usize) {
        let chain = within(around, &block.directives);
        let number = self.blocks.len();
        // The blocks inside it get later numbers.
        self.blocks.push(Parts::default());
        self.roles.extend(block.directives.role.as_deref().map(|role| (number, role)));
        let mut parts = Parts { list, ..Parts::default() };
        let first = self.add_list(Part::Block(number));
        self.add_items(&block.block, &chain, first);
        self.add(Step::BlockEnds(number), first);
        if !block.rescue.is_empty() {
            parts.rescue = Some(self.next_id());
            let rescue = self.add_list(Part::Rescue(number));
            self.add(Step::RescueBegins, rescue);
            self.add_items(&block.rescue, &chain, rescue);
        }
        parts.always = self.next_id();
        let always = self.add_list(Part::Always(number));
        self.add_items(&block.always, &chain, always);
        parts.over = self.next_id();
        self.add(Step::Over(number), always);
        if let Some(known) = self.blocks.get_mut(number) {
            *known = parts;
        }
    }

    fn add_list(&mut self, part: Part) -> usize {
        self.lists.push(part);
        self.lists.len() - 1
    }

    fn add(&mut self, step: Step<'p>, list: usize) {
        self.steps.push(Placed { step, list, rank: 0 });
    }

    fn next_id(&self) -> StepId {
        StepId(self.steps.len())
    }

    /// Puts the steps that were just added at this position of the order.
    fn put_in_order(&mut self, position: usize) {
        let added = (self.order.len()..self.steps.len()).map(StepId);
        self.order.splice(position..position, added);
        for (rank, id) in self.order.iter().enumerate().skip(position) {
            if let Some(placed) = self.steps.get_mut(id.0) {
                placed.rank = rank;
            }
        }
    }

    /// Returns a step; `None` at the end of the play.
    pub(crate) fn at(&self, at: StepId) -> Option<&Step<'p>> {
        self.steps.get(at.0).map(|placed| &placed.step)
    }

    /// Returns how many steps come before this one now.
    pub(super) fn rank(&self, at: StepId) -> usize {
        self.steps.get(at.0).map_or(self.order.len(), |placed| placed.rank)
    }

    /// Returns the step behind this one.
    pub(super) fn after(&self, at: StepId) -> StepId {
        self.order.get(self.rank(at) + 1).copied().unwrap_or(StepId::END)
    }

    /// Returns the step behind a block.
    pub(super) fn after_block(&self, block: usize) -> StepId {
        self.after(self.parts(block).over)
    }

    /// Returns the innermost list that contains a step.
    pub(super) fn list_at(&self, at: StepId) -> usize {
        self.steps.get(at.0).map_or(0, |placed| placed.list)
    }

    /// Returns the list that contains a block.
    pub(super) fn list_around(&self, block: usize) -> usize {
        self.parts(block).list
    }

    /// Returns the step at which the `always` of a block starts, or the block ends if it has none.
    pub(crate) fn always(&self, block: usize) -> StepId {
        self.parts(block).always
    }

    /// Returns the step at which the role around a step ends.
    pub(super) fn end_of_role(&self, at: StepId) -> Option<StepId> {
        let mut blocks = self.outwards(self.list_at(at)).filter_map(|list| self.block_of(list));
        blocks.find(|block| self.roles.contains_key(block)).map(|block| self.parts(block).over)
    }

    /// Returns the role that a block is.
    pub(super) fn role(&self, block: usize) -> Option<&'p Role> {
        self.roles.get(&block).copied()
    }

    /// Returns the step at which the next section starts, or the play ends.
    pub(super) fn next_section(&self, at: StepId) -> StepId {
        let mut later = self.order.iter().copied().skip(self.rank(at) + 1);
        later.find(|id| matches!(self.at(*id), Some(Step::Section))).unwrap_or(StepId::END)
    }

    /// Returns the number of the section that contains a step, from 0.
    pub(super) fn section_of(&self, at: StepId) -> usize {
        let outermost = self.outwards(self.list_at(at)).last().unwrap_or_default();
        self.lists.iter().take(outermost).filter(|part| matches!(part, Part::Section { .. })).count()
    }

    /// Whether a step is in a list, or in a list within it.
    pub(crate) fn holds(&self, list: usize, at: StepId) -> bool {
        self.outwards(self.list_at(at)).any(|around| around == list)
    }

    /// Whether a block around this list may rescue a failure in it.
    pub(super) fn may_be_rescued(&self, list: usize) -> bool {
        self.outwards(list).any(|list| matches!(self.after_failure(list), Next::Rescue(_)))
    }

    /// Returns where a host that failed in this list continues.
    pub(crate) fn after_failure(&self, list: usize) -> Next {
        let Some(part) = self.lists.get(list) else { return Next::Lost { handlers: StepId::END } };
        match *part {
            Part::Section { handlers } => Next::Lost { handlers },
            Part::Block(block) => match self.parts(block).rescue {
                Some(rescue) => Next::Rescue(rescue),
                None => Next::Out { at: self.always(block), block },
            },
            Part::Rescue(block) => Next::Out { at: self.always(block), block },
            Part::Always(block) => Next::Out { at: self.parts(block).over, block },
        }
    }

    /// Returns a list and the lists around it, the innermost first.
    fn outwards(&self, list: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(list), |list| Some(self.parts(self.block_of(*list)?).list))
    }

    fn block_of(&self, list: usize) -> Option<usize> {
        match *self.lists.get(list)? {
            Part::Section { .. } => None,
            Part::Block(block) | Part::Rescue(block) | Part::Always(block) => Some(block),
        }
    }

    fn parts(&self, block: usize) -> Parts {
        self.blocks.get(block).copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::Source;
    use crate::{modules, playbook};

    fn play(tasks: &str) -> Play {
        let source = Source::new("pb.yml", format!("- hosts: all\n  tasks: {tasks}\n"));
        playbook::from_source(&source, &modules::vocabulary()).unwrap().plays.remove(0)
    }

    fn at(steps: &Steps<'_>, name: &str) -> StepId {
        let named = |step: &Step<'_>| matches!(step, Step::Task { task, .. } if task.name.as_ref().is_some_and(|n| n.as_str() == Some(name)));
        StepId(steps.steps.iter().position(|placed| named(&placed.step)).unwrap())
    }

    #[test]
    fn a_failure_runs_each_always_up_to_the_nearest_rescue() {
        let play = play(
            "[{block: [{block: [{name: a, ping: {}}], always: [{name: b, ping: {}}]}, {name: c, ping: {}}], \
              rescue: [{name: d, ping: {}}], always: [{name: e, ping: {}}]}, {name: f, ping: {}}]",
        );
        let steps = Steps::of(&play);
        let after = |name: &str| steps.after_failure(steps.list_at(at(&steps, name)));
        assert_eq!(after("a"), Next::Out { at: at(&steps, "b"), block: 1 });
        assert_eq!(after("b"), Next::Out { at: steps.after(at(&steps, "b")), block: 1 });
        assert_eq!(after("c"), Next::Rescue(StepId(at(&steps, "d").0 - 1)));
        assert_eq!(after("d"), Next::Out { at: at(&steps, "e"), block: 0 });
        assert_eq!(after("f"), Next::Lost { handlers: steps.after(at(&steps, "f")) });
        let rescued = |name: &str| steps.may_be_rescued(steps.list_at(at(&steps, name)));
        assert_eq!(["a", "b", "c", "d", "e", "f"].map(rescued), [true, true, true, false, false, false]);
        assert!(
            steps.holds(steps.list_around(1), at(&steps, "a")) && !steps.holds(steps.list_around(1), at(&steps, "d"))
        );
    }

    #[test]
    fn steps_keep_their_ids_when_tasks_are_included_before_them() {
        let main = play("[{block: [{name: a, ping: {}}, {name: b, ping: {}}], rescue: [ping: {}]}]");
        let file = play("[{block: [{name: c, ping: {}}]}]");
        let Item::Block(included) = &file.tasks[0] else { panic!("not a block") };
        let mut steps = Steps::of(&main);
        let [a, b] = ["a", "b"].map(|name| at(&steps, name));
        steps.include(a, included, &[], BTreeSet::new());
        let c = at(&steps, "c");
        assert_eq!(steps.after(steps.after(a)), c);
        assert_eq!([steps.after_block(1), at(&steps, "b")], [b, b]);
        assert!(steps.rank(c) < steps.rank(b));
        assert!(steps.holds(steps.list_at(a), c) && steps.may_be_rescued(steps.list_at(c)));
    }
}
