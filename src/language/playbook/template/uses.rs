//! What a template uses, as its tree shows: variables, facts, filters, tests and lookups.

use std::collections::{BTreeMap, BTreeSet};

use super::facts::{FactUse, facts};
use super::syntax::tree::{Applied, Argument, Expression, Kind, Macro, Name, Span, Statement, Target, Tree};
use crate::ansible::Kind as Plugin;

/// The names in a text, for the checks before a run.
#[derive(Default)]
#[doc(hidden)]
pub struct Names {
    /// The names that the text uses, but does not set or guard.
    pub undeclared: BTreeSet<String>,
    /// The names that the text guards by `default` or `is defined`.
    pub(crate) guarded: BTreeSet<String>,
    /// The names that the text only uses in the value of a `default`, each with the variable that may lack a value: for `b`, the `a` of `a | default(b.c)`.
    pub(crate) spares: BTreeMap<String, String>,
    /// The facts of `setup` that it uses, and the other entries of `ansible_facts` in it.
    pub facts: Vec<FactUse>,
    /// Where each name that may be a variable is used first.
    pub(super) first_uses: BTreeMap<String, Span>,
    /// The filters, tests and lookups, also those in a text literal, as in `map('upper')`.
    pub(super) plugins: Vec<(Plugin, String, Span)>,
    pub(super) methods: Vec<(Name, Span)>,
    /// The variables of which only the truth counts, as in `not a` and `a or b`.
    pub(super) by_truth: Vec<(Name, Span)>,
    /// Whether it has a lookup with a computed name, or with templates in its terms.
    pub(super) has_open_lookup: bool,
    pub(super) has_branches: bool,
}

impl Names {
    pub(super) fn of(tree: &Tree, is_built_in: impl Fn(&str) -> bool) -> Self {
        let mut walk = Walk { extends: tree.extends, ..Walk::default() };
        walk.statements(&tree.body);
        let Walk { mut names, late, ever_set, needed, .. } = walk;
        names.undeclared.extend(late.into_iter().filter(|name| !ever_set.contains(name.as_str())));
        names.undeclared.retain(|name| !names.guarded.contains(name) && !is_built_in(name));
        names.spares.retain(|name, _| !needed.contains(name));
        names
    }
}

/// What may happen to the value of an expression.
#[derive(Clone, Copy, Default)]
struct Position<'t> {
    /// Whether it reaches a `default` or an `is defined`.
    is_guarded: bool,
    /// The variable that it replaces, if it is the value of a `default`.
    spare_of: Option<&'t str>,
    /// Whether a part of it is taken, so that the facts in it have been found.
    is_in_chain: bool,
}

#[derive(Default)]
struct Walk<'t> {
    names: Names,
    /// The names that the template has set by now. One that is set in a branch counts too: only a run can tell whether it is.
    set: Vec<&'t str>,
    ever_set: BTreeSet<&'t str>,
    /// The names in macros and blocks, which may be set after these.
    late: BTreeSet<String>,
    /// The names that are used outside the value of a `default`.
    needed: BTreeSet<String>,
    is_late: bool,
    extends: bool,
    /// Whether this is a block that another file renders, with names of its own.
    is_elsewhere: bool,
}

impl<'t> Walk<'t> {
    fn statements(&mut self, all: &'t [Statement]) {
        all.iter().for_each(|statement| self.statement(statement));
    }

    /// Calls `act` for a body whose names end with it.
    fn within(&mut self, act: impl FnOnce(&mut Self)) {
        let around = (self.set.len(), self.is_late, self.is_elsewhere);
        act(self);
        self.set.truncate(around.0);
        (self.is_late, self.is_elsewhere) = (around.1, around.2);
    }

    fn statement(&mut self, statement: &'t Statement) {
        match statement {
            Statement::Text(_) | Statement::Break | Statement::Continue => {}
            Statement::Output(one)
            | Statement::Do(one)
            | Statement::Extends(one)
            | Statement::Include { file: one, .. } => self.used(one),
            Statement::If { branches, otherwise } => {
                self.names.has_branches = true;
                for (condition, body) in branches {
                    self.used(condition);
                    self.statements(body);
                }
                self.statements(otherwise);
            }
            Statement::For(written) => {
                self.used(&written.items);
                self.within(|walk| {
                    walk.assigned(&written.target);
                    walk.set.push("loop");
                    written.condition.iter().for_each(|condition| walk.used(condition));
                    walk.statements(&written.body);
                });
                self.within(|walk| walk.statements(&written.otherwise));
            }
            Statement::Set(target, value) => {
                self.used(value);
                self.assigned(target);
            }
            Statement::Capture { target, filters, body } => {
                self.within(|walk| walk.statements(body));
                filters.iter().for_each(|filters| self.used(filters));
                target.iter().for_each(|target| self.assigned(target));
            }
            Statement::With(assigned, body) => self.within(|walk| {
                assigned.iter().for_each(|(_, value)| walk.used(value));
                assigned.iter().for_each(|(target, _)| walk.assigned(target));
                walk.statements(body);
            }),
            Statement::Escape(condition, body) => {
                self.used(condition);
                self.statements(body);
            }
            Statement::Macro(written) => {
                self.define(&written.name);
                self.body_of(written);
            }
            Statement::Call(call, body) => {
                self.used(call);
                self.body_of(body);
            }
            Statement::Block(block) => self.within(|walk| {
                (walk.is_late, walk.is_elsewhere) = (true, walk.extends);
                walk.set.push("super");
                walk.statements(&block.body);
            }),
            Statement::Import(file, name) => {
                self.used(file);
                self.define(name);
            }
            Statement::FromImport(file, names) => {
                self.used(file);
                names.iter().for_each(|(_, alias)| self.define(alias));
            }
        }
    }

    fn define(&mut self, name: &'t str) {
        self.set.push(name);
        self.ever_set.insert(name);
    }

    fn assigned(&mut self, target: &'t Target) {
        match target {
            Target::Name(name) => self.define(name),
            Target::Several(all, _) => all.iter().for_each(|one| self.assigned(one)),
            Target::Attribute(whole, _) => self.used(whole),
        }
    }

    fn body_of(&mut self, written: &'t Macro) {
        self.within(|walk| {
            walk.is_late = true;
            walk.set.extend(written.parameters.iter().map(|(name, _)| &**name).chain(["caller", "varargs", "kwargs"]));
            written.parameters.iter().flat_map(|(_, default)| default).for_each(|default| walk.used(default));
            walk.statements(&written.body);
        });
    }

    fn used(&mut self, expression: &'t Expression) {
        self.expression(expression, Position::default());
    }

    fn expression(&mut self, expression: &'t Expression, at: Position<'t>) {
        if !at.is_in_chain {
            self.names.facts.extend(facts(expression));
        }
        let inner = Position { is_in_chain: false, ..at };
        match &expression.kind {
            Kind::Variable(name) => self.variable(name, &expression.span, at),
            Kind::Part(whole, key) => {
                self.expression(whole, Position { is_in_chain: true, ..at });
                // Ansible fails with an undefined key, whatever follows.
                return self.expression(key, Position { is_guarded: false, ..inner });
            }
            Kind::Method(method) => {
                self.names.methods.push((Name::clone(&method.name), method.name_span.clone()));
                self.expression(&method.subject, Position { is_in_chain: true, ..at });
                return method.arguments.iter().for_each(|argument| self.expression(&argument.value, inner));
            }
            Kind::Filter(applied) => return self.applied(Plugin::Filter, applied, inner),
            Kind::Test(applied) => return self.applied(Plugin::Test, applied, inner),
            Kind::Call(called, arguments) if called.is_lookup() => {
                self.names.has_open_lookup |= Argument::text_at(arguments, 0).is_none();
                self.named_in(Plugin::Lookup, arguments, 0);
            }
            Kind::Embedded(_) => self.names.has_open_lookup = true,
            Kind::If { .. } => self.names.has_branches = true,
            Kind::Not(_) | Kind::And(..) | Kind::Or(..) => {
                let named = |part: &Expression| Some((Name::from(part.as_name()?), part.span.clone()));
                self.names.by_truth.extend(expression.parts().into_iter().filter_map(named));
            }
            _ => {}
        }
        expression.parts().into_iter().for_each(|part| self.expression(part, inner));
    }

    fn variable(&mut self, name: &str, span: &Span, at: Position<'_>) {
        if self.set.contains(&name) {
            return;
        }
        self.names.first_uses.entry(name.to_owned()).or_insert_with(|| span.clone());
        match at.spare_of {
            Some(of) => drop(self.names.spares.insert(name.to_owned(), of.to_owned())),
            None => drop(self.needed.insert(name.to_owned())),
        }
        let kind = match (at.is_guarded, self.is_late) {
            (true, _) => &mut self.names.guarded,
            _ if self.is_elsewhere => return,
            (_, true) => &mut self.late,
            (_, false) => &mut self.names.undeclared,
        };
        kind.insert(name.to_owned());
    }

    fn applied(
        &mut self,
        plugin: Plugin,
        Applied { subject, name, name_span, arguments }: &'t Applied,
        at: Position<'t>,
    ) {
        let is_default = matches!(&**name, "default" | "d");
        let is_guarded = at.is_guarded || is_default || matches!(&**name, "defined" | "undefined");
        self.expression(subject, Position { is_guarded, ..at });
        self.names.plugins.push((plugin, name.to_string(), name_span.clone()));
        match &**name {
            "map" => self.named_in(Plugin::Filter, arguments, 0),
            "select" | "reject" => self.named_in(Plugin::Test, arguments, 0),
            "selectattr" | "rejectattr" => self.named_in(Plugin::Test, arguments, 1),
            _ => {}
        }
        let spare_of = at.spare_of.or(subject.as_name().filter(|_| is_default));
        arguments.iter().for_each(|argument| self.expression(&argument.value, Position { spare_of, ..at }));
    }

    /// Notes the filter, test or lookup that an argument names.
    fn named_in(&mut self, plugin: Plugin, arguments: &[Argument], at: usize) {
        let named = Argument::text_at(arguments, at);
        self.names.plugins.extend(named.map(|(name, span)| (plugin, name.to_owned(), span.start + 1..span.end - 1)));
    }
}
