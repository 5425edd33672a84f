//! Static checks of tasks, handlers and rolling plays, and of the names of tasks and tags on the command line.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use jiff::Zoned;

use crate::ansible::Kind;
use crate::engine::run::nodes::{innermost, texts_of};
use crate::engine::run::prepared::Run;
use crate::engine::run::window::window_end;
use crate::inventory::{Node, NodeValue, Place, Problem, Source};
use crate::modules::arguments::{check_args, is_template, odd_args};
use crate::modules::{self, AllGuards, table};
use crate::playbook::{Directives, Handler, Item, Play, Rolling, Task, Templates, TextKind};

use super::problems::{Findings, Weight, did_you_mean};
use super::rule::{CaughtBy, Fault, Moment, Rule};
use super::sites::{Site, is_own, is_strict_play};
use super::trial::Trial;
use super::walk::{action, starts_at};
use super::{defaults, doubts, must_succeed, turns};

/// Finds problems with rolling plays, with quorate's own modules, and with the names on the command line.
pub(crate) fn without_hosts(run: &Run) -> Findings {
    let mut found = Findings::default();
    let mut found_start = run.options.start_at.is_none();
    let mut names = Vec::new();
    for play in &run.playbook.plays {
        found.problems.extend(rolling(play, &run.guards));
        found.problems.extend(turns::on_paper(play));
        found.problems.extend(must_succeed::on_paper(play));
        play.each_task(&mut |task| {
            found_start |= run.options.start_at.as_deref().is_some_and(|name| starts_at(task, name));
            names.extend(task.name.as_ref().and_then(Node::as_str));
        });
    }
    if let Some(name) = run.options.start_at.as_ref().filter(|_| !found_start) {
        let mut problem = Problem::new(&command_line("<--start-at-task>", name), format!("there is no task `{name}`"));
        problem.help = did_you_mean(name, names);
        found.problems.push(problem);
    }
    let is_strict = run.options.strict || run.playbook.plays.iter().any(is_strict_play);
    found.add(if is_strict { Weight::Refusal } else { Weight::Caution }, unknown_tags(run));
    found
}

/// Finds problems with the modules that tasks call, with their arguments, and with the handlers that they notify.
pub(super) fn problems(rule: &Rule<'_>) -> Findings {
    let mut found = Findings::default();
    let plays = rule.run.playbook.plays.iter();
    let handlers: Vec<_> = plays.map(|play| LazyCell::new(|| names_of_handlers(play))).collect();
    for site in &rule.sites.all {
        let (task, Some(before)) = (site.task, rule.plays.get(site.play)) else { continue };
        let is_apart = !Arc::ptr_eq(&task.place.source, &before.play.place.source);
        let fault = Fault { is_optional: is_apart && may_be_skipped(rule, site), ..Fault::OF_TASK };
        found.weighed(doubts::no_module(task), || of_missing(rule, site, fault));
        for flaw in site.chain.iter().flat_map(|directives| &directives.flaws) {
            let is_of_loop = task.r#loop.as_ref().is_some_and(|items| items.place.is_same(&flaw.place));
            let moment = if is_of_loop { Moment::Items } else { Moment::Task };
            found.weighed([flaw.clone()], || rule.weigh([task], Fault { moment, ..fault }));
        }
        let odd = modules::find(&task.module).map(|row| odd_args(task, row)).unwrap_or_default();
        found.weighed(odd, || rule.weigh([task], Fault { fails: &|_, _| false, ..fault }));
        let of_arguments = Fault { caught_by: CaughtBy::FailedWhen, ..fault };
        found.weighed(with_defaults(task, &site.chain), || rule.weigh([task], of_arguments));
        found.weighed(rule.run.templates.unreadable(&task.args), || rule.weigh([task], Fault::OF_TASK));
        if site.chain.iter().any(|directives| !directives.notify.is_empty())
            && let Some(known) = handlers.get(site.play).and_then(|known| known.as_ref())
        {
            let fails = |site: &Site<'_>, _: &Trial<'_>| {
                rule.run.options.error_on_missing_handler && surely_changes(rule.run, site)
            };
            let fault = Fault { caught_by: CaughtBy::Rescue, fails: &fails, ..Fault::OF_TASK };
            let weigh = || Some(rule.weigh([task], fault)).filter(|weight| *weight == Weight::Refusal);
            found.weighed(unknown_handlers(known, &site.chain), || weigh().unwrap_or(Weight::Caution));
        }
    }
    found
}

/// Whether a condition or a loop may skip a task, or an include that brings it.
fn may_be_skipped(rule: &Rule<'_>, site: &Site<'_>) -> bool {
    let include = site.around.include.and_then(|number| rule.sites.all.get(number));
    doubts::may_be_skipped(site.task, &site.chain) || include.is_some_and(|include| may_be_skipped(rule, include))
}

/// Returns the weight of a module that is missing, or of the file or role that an include names.
fn of_missing(rule: &Rule<'_>, site: &Site<'_>, fault: Fault<'_>) -> Weight {
    let task = site.task;
    let is_asked = || rule.run.templates.ansible().find(Kind::Module, &task.module, &[], &[]).is_ok();
    let is_module = task.missing.is_some() && task.module.contains('.');
    // Ansible finds that while it reads the playbook.
    if is_module && !fault.is_optional && site.around.include.is_none() && is_asked() {
        return Weight::Refusal;
    }
    if is_module && fault.is_optional {
        return Weight::Doubt;
    }
    if task.include.is_none() {
        return rule.weigh([task], Fault { caught_by: CaughtBy::IgnoreErrors, ..fault });
    }
    // A fault inside the file is there to stay, but an earlier task may make a file that is missing.
    let is_absent = task.missing.as_ref().is_some_and(|own| own.place.source.name == task.place.source.name);
    let lasts = !is_absent || !rule.sites.may_have_made_files(site, rule.plays);
    rule.weigh([task], Fault { caught_by: CaughtBy::Rescue, fails: &|_, _| lasts, ..fault })
}

/// Whether a task reports a change whenever it succeeds.
fn surely_changes(run: &Run, site: &Site<'_>) -> bool {
    let task = site.task;
    let own_mode = innermost(&site.chain, |directives| directives.check_mode.as_ref());
    if own_mode.map_or(run.options.check, |node| !matches!(node.value, NodeValue::Bool(false))) {
        // A check skips the modules that it cannot predict.
        return false;
    }
    if let Some(conditions) = &task.changed_when {
        return conditions.iter().all(|condition| condition.text.eq_ignore_ascii_case("true"));
    }
    let may_be_done = || ["creates", "removes"].iter().any(|word| task.args.to_json().to_string().contains(word));
    ["command", "shell", "raw", "script"].contains(&task.module.as_str()) && !may_be_done()
}

/// Finds the problems with a task that `by` includes during the run, for which the include fails. Wrong arguments and keywords fail only the task
/// itself, unless the check `is_strict`.
pub(crate) fn included(play: &Play, by: &Task, task: &Task, chain: &[&Directives], is_strict: bool) -> Vec<Problem> {
    let mut problems = Vec::new();
    if !doubts::may_be_skipped(task, chain) {
        if is_strict || is_own(task) {
            problems.extend(with_defaults(task, chain).into_iter().chain(task.directives.flaws.clone()));
        }
        problems.extend(doubts::no_module(task));
    }
    problems.extend(turns::one(play, task, chain, Some(by)));
    problems.extend(must_succeed::one(task, chain));
    problems
}

/// Finds problems with the arguments of a task, including those that it gets by default.
fn with_defaults(task: &Task, chain: &[&Directives]) -> Vec<Problem> {
    let full = modules::find(&task.module).map(|row| defaults::applied(task, row, chain));
    one(full.as_deref().unwrap_or(task))
}

fn command_line(option: &str, text: &str) -> Place {
    Place::new(&Source::new(option, text), 0, text.len())
}

/// Finds problems with the module that a task calls, and with its arguments.
fn one(task: &Task) -> Vec<Problem> {
    let Some(row) = modules::find(&task.module) else {
        let mut problem = Problem::new(&task.module_place, format!("unknown module `{}`", task.module));
        problem.help = did_you_mean(&task.module, table::vocabulary().modules);
        return vec![problem];
    };
    let mut problems = check_args(task, row);
    if row.name == "meta" && !is_template(action(task)) && !modules::meta::ACTIONS.contains(&action(task)) {
        let mut problem = Problem::new(&task.args.place, format!("meta has no action `{}`", action(task)));
        problem.help = did_you_mean(action(task), modules::meta::ACTIONS.iter().copied())
            .or_else(|| Some(format!("its actions are: {}", modules::meta::ACTIONS.join(", "))));
        problems.push(problem);
    }
    problems
}

/// Finds handlers that a task notifies and the play does not have. Names with templates are checked during the run.
fn unknown_handlers(known: &[String], chain: &[&Directives]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for node in notified(chain) {
        for one in node.as_sequence().unwrap_or(std::slice::from_ref(node)) {
            let Some(name) = one.as_str().filter(|name| !is_template(name) && !known.iter().any(|known| known == name))
            else {
                continue;
            };
            let mut problem = Problem::new(&one.place, format!("the play has no handler `{name}`"));
            problem.help = did_you_mean(name, known.iter().map(String::as_str));
            problems.push(problem);
        }
    }
    problems
}

/// Returns the names to which the play's handlers listen; `None` if that is only known during the run.
fn names_of_handlers(play: &Play) -> Option<Vec<String>> {
    let known: Vec<String> = play.all_handlers().into_iter().flat_map(names_of).collect();
    let is_open = play.is_open() || known.iter().any(|name| is_template(name));
    (!is_open).then_some(known)
}

fn names_of(handler: &Handler) -> Vec<String> {
    let name = handler.task.name.as_ref().and_then(Node::as_str).unwrap_or(&handler.task.module).to_owned();
    let role = handler.around.iter().rev().find_map(|directives| directives.role.as_ref());
    let names = role.map(|role| role.names_of(&name)).unwrap_or_else(|| vec![name]);
    [names, handler.listen.clone()].concat()
}

fn rolling(play: &Play, guards: &AllGuards) -> Vec<Problem> {
    let Some(rolling) = &play.rolling else { return Vec::new() };
    let mut problems: Vec<Problem> = until(rolling).into_iter().collect();
    if guards.find(&rolling.guard).is_none() {
        let known: Vec<&str> = guards.names().collect();
        let mut problem = Problem::new(&rolling.place, format!("there is no guard `{}`", rolling.guard));
        problem.help = did_you_mean(&rolling.guard, known.iter().copied())
            .or_else(|| Some(format!("guards: {}", known.join(", "))));
        problems.push(problem);
    }
    if let Some(serial) = play.serial.as_ref().filter(|serial| !is_one(serial)) {
        let message = "a rolling play takes one host at a time, so `serial` can only be 1";
        problems.push(Problem::new(&serial.place, message).related(&rolling.place, "rolling here"));
    }
    problems
}

fn is_one(node: &Node) -> bool {
    match &node.value {
        NodeValue::Int(number, _) => *number == 1,
        NodeValue::String(text, _) => text.trim() == "1",
        _ => false,
    }
}

/// Finds tags that are chosen or skipped, and that no task has. Ansible says nothing about them.
fn unknown_tags(run: &Run) -> Vec<Problem> {
    let mut known: BTreeSet<&str> = ["all", "always", "never", "tagged", "untagged"].into();
    if run.playbook.plays.iter().any(Play::is_open) {
        return Vec::new();
    }
    for play in &run.playbook.plays {
        for handler in play.all_handlers() {
            let around = handler.around.iter().chain([&handler.task.directives]);
            known.extend(around.flat_map(|directives| &directives.tags).map(String::as_str));
        }
        known.extend(play.directives.tags.iter().map(String::as_str));
        for section in [&play.pre_tasks, &play.tasks, &play.post_tasks] {
            tags_of(section, &mut known);
        }
    }
    let asked = run.options.tags.only.iter().map(|tag| ("<--tags>", tag));
    let asked = asked.chain(run.options.tags.skip.iter().map(|tag| ("<--skip-tags>", tag)));
    asked
        .filter(|(_, tag)| !known.contains(tag.as_str()))
        .map(|(option, tag)| {
            let arguments = &run.options.arguments;
            let is_typed = arguments.is_empty() || arguments.iter().any(|word| word.contains(tag.as_str()));
            let place = command_line(if is_typed { option } else { "<[tags] of Ansible's settings>" }, tag);
            let mut problem = Problem::new(&place, format!("no task has the tag `{tag}`"));
            problem.help = did_you_mean(tag, known.iter().copied());
            problem
        })
        .collect()
}

fn tags_of<'p>(items: &'p [Item], known: &mut BTreeSet<&'p str>) {
    for item in items {
        match item {
            Item::Task(task) => {
                known.extend(task.directives.tags.iter().map(String::as_str));
                if let Some(include) = &task.include {
                    known.extend(include.apply.tags.iter().map(String::as_str));
                    include.known.iter().for_each(|block| tags_of(&block.block, known));
                }
            }
            Item::Block(block) => {
                known.extend(block.directives.tags.iter().map(String::as_str));
                for list in [&block.block, &block.rescue, &block.always] {
                    tags_of(list, known);
                }
            }
        }
    }
}

/// Returns why a task can only fail before its module is called: that module is missing, a keyword is wrong, or `notify` cannot be rendered.
pub(crate) fn flaw(run: &Run, task: &Task, chain: &[&Directives]) -> Option<Problem> {
    // An include looks for its file again: an earlier task may have made it.
    doubts::no_module(task)
        .filter(|_| task.include.is_none())
        .or_else(|| chain.iter().find_map(|directives| directives.flaws.first()).cloned())
        .or_else(|| in_notify(run, chain))
}

/// Returns why a condition on the result of a task can only fail.
pub(crate) fn in_late_conditions(run: &Run, task: &Task) -> Option<Problem> {
    let judging = task.changed_when.iter().chain(&task.failed_when);
    // The other conditions of a list are only evaluated if the first holds.
    let mut conditions = judging.chain([&task.until, &task.loop_control.break_when]).filter_map(|list| list.first());
    conditions.find_map(|condition| in_text(run, &condition.text, &condition.place, TextKind::Expression))
}

/// Returns the innermost `notify`, which takes the place of those around it.
fn notified<'c>(chain: &[&'c Directives]) -> &'c [Node] {
    chain.iter().map(|directives| directives.notify.as_slice()).rfind(|names| !names.is_empty()).unwrap_or_default()
}

fn in_notify(run: &Run, chain: &[&Directives]) -> Option<Problem> {
    let mut names = Vec::new();
    for node in notified(chain) {
        texts_of(node, &mut names);
    }
    names.iter().find_map(|(text, place)| in_text(run, text, place, TextKind::Value))
}

fn in_text(run: &Run, text: &str, place: &Place, kind: TextKind) -> Option<Problem> {
    let own = run.templates.faults_in(text, place, kind).into_iter().next();
    let own = own.filter(|_| !Templates::may_pass_by(text, kind == TextKind::Expression));
    own.or_else(|| run.doubts.iter().find(|doubt| is_about(doubt, place)).cloned())
}

/// Whether a problem was found in this text, or in a variable that it uses.
fn is_about(problem: &Problem, text: &Place) -> bool {
    let related = problem.related.as_ref().map(|(place, _)| place);
    [Some(&problem.place), related].into_iter().flatten().any(|place| {
        place.source.name == text.source.name && (text.start..=text.end).contains(&place.start) && place.end <= text.end
    })
}

/// Static check of `until:`: returns its problem, if there is one.
fn until(rolling: &Rolling) -> Option<Problem> {
    let node = rolling.until.as_ref()?;
    let text = node.as_str().filter(|text| !is_template(text))?;
    window_end(text, &Zoned::now())
        .err()
        .map(|why| Problem::new(&node.place, why).help("put it in quotes: YAML reads 04:00 as a number of minutes"))
}
