//! Static checks of templates: their syntax, the names that they use, and the variables behind them.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::rc::Rc;

use indexmap::IndexMap;

use crate::engine::run::nodes::{innermost, texts_of};
use crate::engine::run::prepared::Run;
use crate::engine::run::scope::keywords::synonym;
use crate::engine::run::scope::{BUILT_IN, HostScope};
use crate::engine::run::store::{FACTS, Store};
use crate::inventory::{Node, Place, Problem};
use crate::modules;
use crate::modules::arguments::as_written;
use crate::playbook::names::{Stage, Use, defines, gathered_in, gathers, undefined_in, uses_and_tasks};
use crate::playbook::template::NamesIn;
use crate::playbook::{Directives, Play, Scope as _, Task, Templates, TextKind, Variable};

use super::before_play::BeforePlay;
use super::problems::{Findings, Weight};
use super::rule::{Fault, Moment, Rule};
use super::set_by_tasks::facts;
use super::sites::{Site, is_strict_play};
use super::trial::Trial;
use super::walk::all_directives;
use super::{role_files, rounds};

/// A template or expression of the playbook, or a template file, with the names in it.
struct Named {
    names: NamesIn,
    one: Use,
    kind: TextKind,
}

/// Finds problems with templates: in the playbook, in template files, and in the variables that these use.
pub(super) fn problems(rule: &Rule<'_>, defined: &Defined) -> Findings {
    let run = rule.run;
    let (uses, tasks) = uses_and_tasks(&run.playbook);
    let files: Vec<Use> = tasks.iter().filter_map(|(task, around)| template_file(run, task, around)).collect();
    let texts = uses.into_iter().map(|one| (if one.bare { TextKind::Expression } else { TextKind::Value }, one));
    let all = texts.chain(files.into_iter().map(|file| (TextKind::File, file)));
    let all: Vec<Named> =
        all.map(|(kind, one)| Named { names: Templates::names_in(&one.text, one.bare), one, kind }).collect();
    let check = Check { rule, defined, tasks: tasks.into_iter().map(|(task, _)| task).collect() };
    let mut found = Findings::default();
    for named in &all {
        let Named { one, kind, .. } = named;
        let is_certain = || !Templates::may_pass_by(&one.text, one.bare);
        found.weighed(run.templates.faults_in(&one.text, &one.place, *kind), || check.weigh(named, is_certain()));
    }
    let sets_facts =
        check.tasks.iter().any(|task| task.may_set_facts()) || rule.plays.iter().any(BeforePlay::has_own_fact_modules);
    for named in &all {
        let Named { names, one, .. } = named;
        let mut undefined = Vec::new();
        if !defined.is_open {
            undefined.extend(undefined_in(one, names, &run.templates, &defined.known));
        }
        let facts = if sets_facts { Vec::new() } else { defined.missing_facts(&one.text, &one.place, names, one) };
        if undefined.is_empty() && facts.is_empty() {
            found.problems.extend(check.too_early(named));
        }
        found.weighed(facts, || check.weigh(named, check.needs_its_fact(named)));
        found.weighed(undefined, || check.weigh(named, false));
    }
    check.variables(&all, &mut found);
    if found.problems.is_empty() {
        found.problems = rounds::on_paper(run);
    }
    found
}

/// The check of a playbook's templates.
struct Check<'c> {
    rule: &'c Rule<'c>,
    defined: &'c Defined,
    /// The tasks that uses refer to.
    tasks: Vec<&'c Task>,
}

impl Check<'_> {
    /// Returns the weight of what is wrong with a text. With `is_certain`, it fails whatever the variables are.
    fn weigh(&self, named: &Named, is_certain: bool) -> Weight {
        let one = &named.one;
        if self.is_strict(one) && !one.is_optional {
            return Weight::Refusal;
        }
        match one.stage {
            Stage::Play if is_certain || self.fails_for_play(named) => Weight::Refusal,
            Stage::Play | Stage::Perhaps => Weight::Caution,
            _ => with_fault(named, is_certain, |fault| self.rule.weigh(self.tasks_of(one), fault)),
        }
    }

    /// Whether it is certain that a keyword of a play cannot be rendered.
    fn fails_for_play(&self, named: &Named) -> bool {
        let Some(before) = self.rule.plays.get(named.one.play) else { return false };
        let scope = before.scope(before.planned.hosts.first().map_or("", String::as_str));
        let may_come = |name: &str, is_there: bool| !is_there && self.defined.known.contains(name);
        Trial::new(&scope, &may_come).fails(&named.one.text, &named.one.place, named.kind)
    }

    fn is_strict(&self, one: &Use) -> bool {
        let Some(before) = self.rule.plays.get(one.play) else { return false };
        // The variables of a play count where a task uses them.
        let is_of_play = || {
            let mut places = before.play.directives.vars.iter().map(|entry| &entry.value.place);
            places.any(|place| {
                place.source.name == one.place.source.name && (place.start..=place.end).contains(&one.place.start)
            })
        };
        let mut sites = self.tasks_of(one).filter_map(|task| self.rule.sites.of_task(task));
        self.rule.run.options.strict
            || is_strict_play(before.play)
            || (sites.any(|site| site.is_strict) && !is_of_play())
    }

    fn tasks_of(&self, one: &Use) -> impl Iterator<Item = &Task> {
        self.tasks.get(one.tasks.clone()).unwrap_or_default().iter().copied()
    }

    /// Whether a text fails without the one entry of `ansible_facts` that it uses, and no module of Ansible can have set that.
    fn needs_its_fact(&self, named: &Named) -> bool {
        let (one, sites) = (&named.one, &self.rule.sites);
        let mut of_use = self.tasks_of(one).filter_map(|task| sites.of_task(task));
        let is_closed = of_use.all(|site| !sites.may_be_set(FACTS, site));
        is_closed && named.names.facts.len() == 1 && Templates::always_needs(&one.text, one.bare, FACTS)
    }

    /// Finds a name that stops the run although it is defined somewhere: only for other hosts, or only by a later task.
    fn too_early(&self, named: &Named) -> Option<Problem> {
        let (rule, one) = (self.rule, &named.one);
        let site = rule.sites.of_task(self.tasks_of(one).next()?).filter(|site| !site.around.is_optional)?;
        let host = rule.plays.get(site.play)?.planned.hosts.first()?;
        let is_missing = |name: &&String| {
            !rule.elsewhere.contains(*name)
                && !rule.run.vars.get(host).is_some_and(|vars| vars.contains_key(*name))
                && !name.starts_with("ansible_")
                && !one.locals.contains(name)
                && !one.guarded.contains(name)
                && !rule.sites.may_be_set(name, site)
        };
        let name = named.names.undeclared.iter().find(is_missing)?;
        if matches!(one.stage, Stage::Play | Stage::Perhaps)
            || !with_fault(named, false, |fault| rule.stops_the_run(site, fault))
        {
            return None;
        }
        let why = match self.defined.known.contains(name) {
            true if self.defined.set_later.contains(name) => "is not defined yet: only a later task sets it",
            true => "is not defined for the hosts of this play",
            false => "is not defined yet",
        };
        let place = rule.run.templates.place_of(name, &one.text, &one.place, one.bare);
        Some(Problem::new(&place, format!("`{name}` {why}")))
    }

    /// Finds problems with the variables that templates use, as far as the operator wrote these. Every host is checked, since each may have its own.
    fn variables(&self, all: &[Named], found: &mut Findings) {
        let (strict, lenient): (Vec<&Named>, Vec<&Named>) =
            all.iter().partition(|named| !named.one.is_optional && self.is_strict(&named.one));
        // A variable of the playbook is itself one of the texts, so its fault may be known.
        add_new(found, Weight::Refusal, Walk::new(self.rule, self.defined).all(&strict, usize::MAX));
        let doubtful = Walk::new(self.rule, self.defined).all(&lenient, usize::MAX);
        if doubtful.is_empty() {
            return;
        }
        // A fault is reported for its first use, but any use may make it weigh more.
        for named in lenient.into_iter().filter(|named| !matches!(named.one.stage, Stage::Perhaps)) {
            let problems = Walk::new(self.rule, self.defined).all(&[named], 1);
            if !problems.is_empty() {
                add_new(found, self.weigh(named, false), problems);
            }
        }
        add_new(found, Weight::Caution, doubtful);
    }
}

/// Adds the problems whose places have no finding of this weight yet.
fn add_new(found: &mut Findings, weight: Weight, problems: Vec<Problem>) {
    if problems.is_empty() {
        return;
    }
    let reported = found.places(weight);
    found.add(weight, problems.into_iter().filter(|problem| !reported.contains(&problem.place.to_string())));
}

/// Describes a text that may fail to the rule.
fn with_fault<T>(named: &Named, is_certain: bool, ask: impl FnOnce(Fault<'_>) -> T) -> T {
    let Named { one, kind, .. } = named;
    let fails = |site: &Site<'_>, trial: &Trial<'_>| match one.stage {
        // Ansible renders none of a `meta` task's keywords.
        Stage::Task | Stage::Keyword(_) if site.task.module == "meta" => false,
        Stage::Keyword(pick) if innermost(&site.chain, pick).is_none_or(|node| node.place.start != one.place.start) => {
            false
        }
        // Such a doubt makes the task fail on every host, so it must not depend on one host's variables.
        Stage::Result => is_certain || trial.lacks(&one.text, one.bare),
        _ => is_certain || trial.fails(&one.text, &one.place, *kind),
    };
    let moment = match one.stage {
        Stage::Condition => Moment::Condition(&one.place),
        Stage::Items => Moment::Items,
        _ => Moment::Task,
    };
    ask(Fault { moment, is_optional: one.is_optional, locals: &one.locals, fails: &fails, ..Fault::OF_TASK })
}

/// What the templates of a run may use.
pub(super) struct Defined {
    /// All names that are defined anywhere.
    known: BTreeSet<String>,
    /// Those of them that tasks set.
    set_later: BTreeSet<String>,
    /// Those that come neither from tasks nor from the inventory, and the names that only loops have.
    pub(super) elsewhere: BTreeSet<String>,
    /// For each play, whether facts were gathered by then.
    gathers: Vec<bool>,
    /// Whether files that were not read may define more names.
    is_open: bool,
}

impl Defined {
    /// With `lacks`, a file of variables could not be read, so that names may be defined there.
    pub(super) fn of(run: &Run, lacks: bool) -> Self {
        let set_later = defines(&run.playbook);
        let mut elsewhere = defined_names(run);
        elsewhere.extend(BUILT_IN.iter().map(|name| (*name).to_owned()));
        let directives: Vec<&Directives> = run.playbook.plays.iter().flat_map(all_directives).collect();
        elsewhere.extend(of_keywords(run, &directives).map(str::to_owned));
        if run.playbook.plays.iter().any(|play| play.gathering.task.is_some()) {
            let facts = modules::setup::ROW.facts.iter().filter(|name| !name.starts_with("ansible_"));
            elsewhere.extend(facts.map(|name| (*name).to_owned()));
        }
        elsewhere.extend(run.playbook.lost.iter().cloned());
        elsewhere.extend(Store::cached_names(run));
        let mut known = elsewhere.clone();
        known.extend(run.vars.values().flat_map(|vars| vars.keys()).collect::<HashSet<_>>().into_iter().cloned());
        known.extend(set_later.iter().cloned());
        known.extend(facts(run));
        let synonyms: Vec<String> = synonyms(&directives, &known).map(str::to_owned).collect();
        known.extend(synonyms.iter().cloned());
        elsewhere.extend(synonyms);
        for play in &run.playbook.plays {
            play.each_task(&mut |task| elsewhere.extend(task.loop_control.index_var.clone()));
        }
        elsewhere.extend(["ansible_loop", "ansible_loop_var", "ansible_index_var"].map(str::to_owned));
        let is_cached = run.options.fact_cache.is_some();
        let is_open = lacks || run.playbook.plays.iter().any(Play::is_open);
        let gathers = gathers(&run.playbook).into_iter().map(|gathers| gathers || is_cached).collect();
        Self { known, set_later, elsewhere, gathers, is_open }
    }

    /// Finds the facts in a text that are not gathered where it is used.
    fn missing_facts(&self, text: &str, place: &Place, names: &NamesIn, around: &Use) -> Vec<Problem> {
        let gathers = self.gathers.get(around.play).copied().unwrap_or(true);
        gathered_in(text, place, names, &self.known, gathers, around)
    }
}

/// Returns the variables that tasks may have from `remote_user` and from options of the command line.
fn of_keywords(run: &Run, directives: &[&Directives]) -> impl Iterator<Item = &'static str> + use<> {
    let has_user = run.options.user.is_some() || directives.iter().any(|own| own.remote_user.is_some());
    let key = run.options.identity.as_ref().map(|_| "ansible_private_key_file");
    has_user.then_some("ansible_user").into_iter().chain(key)
}

/// Returns the other names of the connection's variables that are defined anywhere.
fn synonyms(directives: &[&Directives], known: &BTreeSet<String>) -> impl Iterator<Item = &'static str> + use<> {
    let own = directives.iter().flat_map(|own| own.vars.iter().chain(&own.params)).map(|entry| &entry.key);
    known.iter().chain(own).filter_map(|name| synonym(name)).collect::<BTreeSet<_>>().into_iter()
}

/// Returns the template file that a task names literally, as a use.
fn template_file(run: &Run, task: &Task, around: &Use) -> Option<Use> {
    let row = modules::find(&task.module).filter(|row| row.name == modules::template::ROW.name)?;
    // A file that cannot be read is reported by the check of local files.
    let mut args = as_written(task, row).into_owned();
    let dir = run.plays.get(around.play).map_or_else(|| run.options.playbook_dir(), |planned| planned.folder.clone());
    role_files::in_written(
        row,
        role_files::Origin { role: around.role.as_deref(), task, playbook_dir: &dir },
        &mut args,
    );
    let place = modules::template::source(&args, &dir)?.ok()?;
    let source = run.templates.vault().source(std::sync::Arc::clone(&place.source)).ok()?;
    let place = Place::new(&source, 0, source.text.len());
    let mut locals = around.locals.clone();
    locals.extend(crate::playbook::template::About::NAMES.map(ToOwned::to_owned));
    Some(Use { text: place.source.text.clone(), place, locals, ..around.clone() })
}

/// Whether the name refers to the play's variable there, and not to the `vars:` of a task or a block.
fn is_the_plays(one: &Use, name: &str, of_play: &BTreeSet<&str>) -> bool {
    one.locals.iter().filter(|local| *local == name).count() <= usize::from(of_play.contains(name))
}

/// The names that a variable uses, each with its place.
type Needs = Rc<[(String, Place)]>;

struct Walk<'w> {
    run: &'w Run,
    rule: &'w Rule<'w>,
    defined: &'w Defined,
    /// The names that the variable at each place uses, each with its own place. They are kept, since hosts share most of their variables.
    needs: HashMap<(usize, usize), Needs>,
    reported: HashSet<(usize, usize, String)>,
    problems: Vec<Problem>,
}

impl<'w> Walk<'w> {
    fn new(rule: &'w Rule<'w>, defined: &'w Defined) -> Self {
        Self { run: rule.run, rule, defined, needs: HashMap::new(), reported: HashSet::new(), problems: Vec::new() }
    }

    /// Returns the problems with the variables behind these texts, on this many hosts of each play.
    fn all(mut self, all: &[&Named], hosts: usize) -> Vec<Problem> {
        for (index, before) in self.rule.plays.iter().enumerate() {
            let here: Vec<&&Named> = all.iter().filter(|named| named.one.play == index).collect();
            if here.is_empty() {
                continue;
            }
            let of_play: BTreeSet<&str> = before.play.directives.vars.iter().map(|entry| entry.key.as_str()).collect();
            // Only the first use of a name is followed.
            let mut used: IndexMap<&String, &Use> = IndexMap::new();
            for Named { names, one, .. } in here.iter().copied().copied() {
                let is_open = |name: &&String| !one.guarded.contains(name) && is_the_plays(one, name, &of_play);
                for name in names.undeclared.iter().filter(is_open) {
                    used.entry(name).or_insert(one);
                }
            }
            for scope in before.distinct_scopes().take(hosts) {
                let mut done = HashSet::new();
                for (name, one) in &used {
                    self.variable(name, &scope, one, &mut Vec::new(), &mut done);
                }
            }
        }
        self.problems
    }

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
            // One part of a list or a mapping may use another.
            let has_parts =
                |name: &&str| matches!(scope.get(name), Some(Variable::Source(node)) if node.as_str().is_none());
            let kind = if one.bare { TextKind::Expression } else { TextKind::Value };
            if circle.iter().any(has_parts) && !Trial::plain(scope).fails(&one.text, &one.place, kind) {
                return;
            }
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

/// Returns all names that `-e`, roles and files of variables define.
fn defined_names(run: &Run) -> BTreeSet<String> {
    let mut names: BTreeSet<String> = run.options.extra.iter().map(|entry| entry.key.clone()).collect();
    let roles = run.playbook.plays.iter().flat_map(Play::all_roles);
    names
        .extend(roles.flat_map(|role| {
            role.defaults.iter().chain(&role.vars).map(|entry| entry.key.clone()).collect::<Vec<_>>()
        }));
    names.extend(run.plays.iter().flat_map(|play| play.files.all_names()));
    names
}
