//! Static checks of templates: their syntax, the names that they use, and the variables behind them.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::rc::Rc;

use crate::engine::run::nodes::texts_of;
use crate::engine::run::prepared::Run;
use crate::engine::run::scope::{BUILT_IN, HostScope};
use crate::inventory::{Node, Place, Problem};
use crate::modules;
use crate::modules::arguments::as_written;
use crate::playbook::names::{Use, defines, gathered_in, gathers, undefined_in, uses_and_tasks};
use crate::playbook::template::NamesIn;
use crate::playbook::{Play, Scope as _, Task, Templates, TextKind, Variable};

use super::before_play::BeforePlay;
use super::problems::Findings;
use super::set_by_tasks::facts;
use super::{doubts, role_files, rounds};

/// A template or expression of the playbook, with the names in it.
type Named = (NamesIn, Use);

/// Finds problems with templates that do not depend on the hosts: in the playbook, in template files, and in the variables that these use; and modules that
/// are nowhere to be found. With `lacks`, a file of variables could not be read, so that names may be defined there.
pub(crate) fn problems(run: &Run, lacks: bool) -> Findings {
    let defined = Defined::of(run, lacks);
    let (mut all, tasks) = uses_and_tasks(&run.playbook);
    let mut found = Findings::default();
    for (task, around) in &tasks {
        found.add(around.is_optional, doubts::no_module(task));
    }
    for one in &all {
        let kind = if one.bare { TextKind::Expression } else { TextKind::Value };
        found.add(one.is_optional, run.templates.faults_in(&one.text, &one.place, kind));
    }
    for file in tasks.iter().filter_map(|(task, around)| template_file(run, task, around)) {
        found.add(file.is_optional, run.templates.faults_in(&file.text, &file.place, TextKind::File));
        all.push(file);
    }
    found.problems.extend(tasks.iter().filter_map(|(task, _)| run.templates.unreadable(&task.args)));
    let sets_facts = tasks.iter().any(|(task, _)| task.may_set_facts());
    // What must be right comes first, since each problem is reported once.
    let all = all.into_iter().map(|one| (Templates::names_in(&one.text, one.bare), one));
    let (optional, certain): (Vec<Named>, Vec<Named>) = all.partition(|(_, one)| one.is_optional);
    for (is_optional, uses) in [(false, certain), (true, optional)] {
        for (names, one) in uses.iter().filter(|_| !defined.is_open) {
            found.add(is_optional, undefined_in(one, names, &run.templates, &defined.known));
        }
        for (names, one) in uses.iter().filter(|_| !sets_facts) {
            found.add(is_optional, defined.missing_facts(&one.text, &one.place, names, one));
        }
        // A variable of the playbook is itself one of the texts, so its fault may be known.
        let reported = found.places();
        let of_variables = variables(run, &uses, &defined).into_iter();
        found.add(is_optional, of_variables.filter(|problem| !reported.contains(&problem.place.to_string())));
    }
    if found.problems.is_empty() {
        found.problems = rounds::on_paper(run);
    }
    found
}

/// What the templates of a run may use.
struct Defined {
    /// All names that are defined anywhere.
    known: BTreeSet<String>,
    /// Those of them that tasks set.
    set_later: BTreeSet<String>,
    /// For each play, whether facts were gathered by then.
    gathers: Vec<bool>,
    /// Whether files that were not read may define more names.
    is_open: bool,
}

impl Defined {
    fn of(run: &Run, lacks: bool) -> Self {
        let set_later = defines(&run.playbook);
        let mut known = defined_names(run);
        known.extend(set_later.iter().cloned());
        known.extend(BUILT_IN.iter().map(|name| (*name).to_owned()));
        known.extend(run.options.user.is_some().then(|| "ansible_user".to_owned()));
        known.extend(facts(run));
        known.extend(run.playbook.lost.iter().cloned());
        let is_open = lacks || run.playbook.plays.iter().any(Play::is_open);
        Self { known, set_later, gathers: gathers(&run.playbook), is_open }
    }

    /// Finds the facts in a text that are not gathered where it is used.
    fn missing_facts(&self, text: &str, place: &Place, names: &NamesIn, around: &Use) -> Vec<Problem> {
        let gathers = self.gathers.get(around.play).copied().unwrap_or(true);
        gathered_in(text, place, names, &self.known, gathers, around)
    }
}

/// Returns the template file that a task names literally, as a use.
fn template_file(run: &Run, task: &Task, around: &Use) -> Option<Use> {
    let row = modules::find(&task.module).filter(|row| row.name == modules::template::ROW.name)?;
    // A file that cannot be read is reported by the check of local files.
    let mut args = as_written(task, row).into_owned();
    role_files::in_written(row, around.role.as_deref(), &mut args);
    let dir = run.plays.get(around.play).map_or_else(|| run.options.playbook_dir(), |planned| planned.folder.clone());
    let place = modules::template::source(&args, &dir)?.ok()?;
    let source = run.templates.vault().source(std::sync::Arc::clone(&place.source)).ok()?;
    let place = Place::new(&source, 0, source.text.len());
    let mut locals = around.locals.clone();
    locals.extend(modules::template::OWN.map(ToOwned::to_owned));
    Some(Use { text: place.source.text.clone(), place, locals, ..around.clone() })
}

/// Finds problems with the variables that templates use, as far as the operator wrote these. Every host is checked, since each may have its own.
fn variables(run: &Run, all: &[Named], defined: &Defined) -> Vec<Problem> {
    let mut walk = Walk { run, defined, needs: HashMap::new(), reported: HashSet::new(), problems: Vec::new() };
    for (index, (play, planned)) in run.each_play().enumerate() {
        let of_play: BTreeSet<&str> = play.directives.vars.iter().map(|entry| entry.key.as_str()).collect();
        let here: Vec<&Named> = all.iter().filter(|(_, one)| one.play == index).collect();
        if here.is_empty() {
            continue;
        }
        for scope in BeforePlay::of(run, play, planned).scopes() {
            let mut done = HashSet::new();
            for (names, one) in &here {
                for name in names.undeclared.iter().filter(|name| is_the_plays(one, name, &of_play)) {
                    walk.variable(name, &scope, one, &mut Vec::new(), &mut done);
                }
            }
        }
    }
    walk.problems
}

/// Whether the name refers to the play's variable there, and not to the `vars:` of a task or a block.
fn is_the_plays(one: &Use, name: &str, of_play: &BTreeSet<&str>) -> bool {
    one.locals.iter().filter(|local| *local == name).count() <= usize::from(of_play.contains(name))
}

/// The names that a variable uses, each with its place.
type Needs = Rc<[(String, Place)]>;

struct Walk<'w> {
    run: &'w Run,
    defined: &'w Defined,
    /// The names that the variable at each place uses, each with its own place. They are kept, since hosts share most of their variables.
    needs: HashMap<(usize, usize), Needs>,
    reported: HashSet<(usize, usize, String)>,
    problems: Vec<Problem>,
}

impl Walk<'_> {
    fn variable(
        &mut self,
        name: &str,
        scope: &HostScope<'_>,
        one: &Use,
        open: &mut Vec<String>,
        done: &mut HashSet<String>,
    ) {
        // The greatest depth of a template. Problems that lie deeper are reported when it is rendered.
        let deep = open.len() > 40;
        if deep
            || done.contains(name)
            || self.defined.set_later.contains(name)
            || one.guarded.iter().any(|known| known == name)
        {
            return;
        }
        // Most built-in names are costly to compute, and none is a template.
        if BUILT_IN.contains(name) {
            return;
        }
        let Some(Variable::Source(node)) = scope.get(name) else {
            done.insert(name.to_owned());
            return;
        };
        if let Some(at) = open.iter().position(|known| known == name) {
            let mut circle: Vec<&str> = open.iter().skip(at).map(String::as_str).collect();
            circle.push(name);
            let message = format!("variables that need each other: {}", circle.join(" → "));
            return self.report(Problem::new(&node.place, message).related(&one.place, "used here"));
        }
        open.push(name.to_owned());
        for (needed, place) in self.needs_of(&node, one).iter() {
            if self.defined.known.contains(needed) || one.locals.contains(needed) || one.guarded.contains(needed) {
                self.variable(needed, scope, one, open, done);
            } else if !self.defined.is_open {
                let message = format!("`{needed}`, which `{name}` needs, is not defined anywhere");
                self.report(Problem::new(place, message).related(&one.place, "used here"));
            }
        }
        open.pop();
        done.insert(name.to_owned());
    }

    fn report(&mut self, problem: Problem) {
        if self.reported.insert((key(&problem.place).0, problem.place.start, problem.message.clone())) {
            self.problems.push(problem);
        }
    }

    fn needs_of(&mut self, node: &Node, one: &Use) -> Needs {
        if let Some(known) = self.needs.get(&key(&node.place)) {
            return Rc::clone(known);
        }
        if let Some(problem) = self.run.templates.unreadable(node) {
            self.report(problem.related(&one.place, "used here"));
        }
        let mut needs = Vec::new();
        let mut texts = Vec::new();
        texts_of(node, &mut texts);
        for (text, place) in texts {
            for problem in self.run.templates.faults_in(&text, &place, TextKind::Value) {
                self.report(problem.related(&one.place, "used here"));
            }
            let names = Templates::names_in(&text, false);

            for problem in self.defined.missing_facts(&text, &place, &names, one) {
                self.report(problem.related(&one.place, "used here"));
            }
            // Facts were checked just now.
            needs.extend(names.undeclared.iter().filter(|name| !self.is_fact(name, &names)).map(|name| {
                let place = self.run.templates.place_of(name, &text, &place, false);
                (name.clone(), place)
            }));
        }
        let needs: Needs = needs.into();
        self.needs.insert(key(&node.place), Rc::clone(&needs));
        needs
    }

    fn is_fact(&self, name: &str, names: &NamesIn) -> bool {
        names.facts.iter().any(|fact| fact.is_gathered && fact.written == name) && !self.defined.known.contains(name)
    }
}

/// Identifies a place: which text, and where in it.
fn key(place: &Place) -> (usize, usize) {
    (std::sync::Arc::as_ptr(&place.source).addr(), place.start)
}

/// Returns all names that any host or play defines.
fn defined_names(run: &Run) -> BTreeSet<String> {
    let mut names: BTreeSet<String> = run.vars.values().flat_map(|vars| vars.keys().cloned()).collect();
    names.extend(run.options.extra.iter().map(|entry| entry.key.clone()));
    let roles = run.playbook.plays.iter().flat_map(Play::all_roles);
    names
        .extend(roles.flat_map(|role| {
            role.defaults.iter().chain(&role.vars).map(|entry| entry.key.clone()).collect::<Vec<_>>()
        }));
    names.extend(run.plays.iter().flat_map(|play| play.files.all_names()));
    names
}
