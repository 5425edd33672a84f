//! The syntax tree of a template. Each span is a range of bytes in the operator's text.

use std::ops::Range;
use std::sync::Arc;

use minijinja::value::Value;

pub(crate) type Span = Range<usize>;
pub(crate) type Name = Arc<str>;

/// The methods of Python's lists and mappings that change them.
pub(crate) const CHANGES: &[&str] =
    &["append", "clear", "extend", "insert", "pop", "popitem", "remove", "reverse", "setdefault", "sort", "update"];

/// Why a text is not a template.
#[derive(Clone, Debug)]
pub(crate) struct Refusal {
    pub(crate) message: String,
    pub(crate) span: Span,
}

/// A template.
#[derive(Debug, Default)]
pub(crate) struct Tree {
    pub(crate) body: Vec<Statement>,
    /// All its blocks, at any depth.
    pub(crate) blocks: Vec<Arc<Block>>,
    /// Whether it calls one of the [`CHANGES`].
    pub(crate) changes: bool,
    pub(crate) extends: bool,
    /// The files that it includes, imports or extends; `None` for a name that is computed.
    pub(crate) files: Vec<Option<String>>,
    /// Its tags `do`, `break` and `continue`, which Jinja only has as extensions.
    pub(crate) extensions: Vec<(&'static str, Span)>,
}

#[derive(Debug)]
pub(crate) enum Statement {
    /// Text outside the tags. Its lines end with line feeds.
    Text(Box<str>),
    Output(Expression),
    If {
        branches: Vec<(Expression, Vec<Statement>)>,
        otherwise: Vec<Statement>,
    },
    For(Arc<Loop>),
    Set(Target, Expression),
    /// `{% set %}` with a body, or without a target `{% filter %}`. The filters apply to [`Kind::Captured`].
    Capture {
        target: Option<Target>,
        filters: Option<Expression>,
        body: Vec<Statement>,
    },
    With(Vec<(Target, Expression)>, Vec<Statement>),
    Escape(Expression, Vec<Statement>),
    Macro(Arc<Macro>),
    /// `{% call %}`: a call that also gets this macro as `caller`.
    Call(Expression, Arc<Macro>),
    Block(Arc<Block>),
    Extends(Expression),
    Include {
        file: Expression,
        may_lack: bool,
    },
    Import(Expression, Name),
    /// Each name of the other file, with the name that it gets here.
    FromImport(Expression, Vec<(Name, Name)>),
    Do(Expression),
    Break,
    Continue,
}

#[derive(Debug)]
pub(crate) struct Loop {
    pub(crate) target: Target,
    pub(crate) items: Expression,
    pub(crate) condition: Option<Expression>,
    pub(crate) is_recursive: bool,
    pub(crate) body: Vec<Statement>,
    pub(crate) otherwise: Vec<Statement>,
}

#[derive(Debug)]
pub(crate) struct Macro {
    pub(crate) name: Name,
    /// Each with its default.
    pub(crate) parameters: Vec<(Name, Option<Expression>)>,
    /// Whether the body names `varargs`, and so takes further arguments by position.
    pub(crate) has_varargs: bool,
    /// Whether the body names `kwargs`, and so takes further arguments by name.
    pub(crate) has_kwargs: bool,
    pub(crate) body: Vec<Statement>,
}

#[derive(Debug)]
pub(crate) struct Block {
    pub(crate) name: Name,
    pub(crate) is_required: bool,
    pub(crate) span: Span,
    pub(crate) body: Vec<Statement>,
}

/// What a value is assigned to.
#[derive(Debug)]
pub(crate) enum Target {
    Name(Name),
    Several(Vec<Target>, Span),
    /// An attribute of a namespace.
    Attribute(Expression, Name),
}

#[derive(Debug)]
pub(crate) struct Expression {
    pub(crate) span: Span,
    pub(crate) kind: Kind,
}

#[derive(Debug)]
pub(crate) enum Kind {
    Constant(Value),
    /// A text with templates among the terms of a lookup. Ansible renders it too.
    Embedded(Box<str>),
    Variable(Name),
    Captured,
    List(Vec<Expression>),
    Tuple(Vec<Expression>),
    Mapping(Vec<(Expression, Expression)>),
    /// `a.b` or `a['b']`
    Part(Box<Expression>, Box<Expression>),
    /// The bounds are the start, the end and the step.
    Slice(Box<Expression>, Box<[Option<Expression>; 3]>),
    Not(Box<Expression>),
    Negative(Box<Expression>),
    And(Box<Expression>, Box<Expression>),
    Or(Box<Expression>, Box<Expression>),
    Arithmetic(Operator, Box<Expression>, Box<Expression>),
    /// `a ~ b ~ c`
    Joined(Vec<Expression>),
    Compared(Box<Expression>, Vec<(Comparison, Expression)>),
    If {
        condition: Box<Expression>,
        then: Box<Expression>,
        otherwise: Option<Box<Expression>>,
    },
    Filter(Box<Applied>),
    Test(Box<Applied>),
    Method(Box<Applied>),
    Call(Box<Expression>, Vec<Argument>),
}

/// A filter, a test or a method with its arguments.
#[derive(Debug)]
pub(crate) struct Applied {
    pub(crate) subject: Expression,
    /// Without `ansible.builtin.`.
    pub(crate) name: Name,
    pub(crate) name_span: Span,
    pub(crate) arguments: Vec<Argument>,
}

#[derive(Debug)]
pub(crate) struct Argument {
    pub(crate) passed: Passed,
    pub(crate) value: Expression,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Passed {
    ByPosition,
    ByName(Name),
    /// `*list`
    Items,
    /// `**mapping`
    Entries,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operator {
    Add,
    Subtract,
    Multiply,
    Divide,
    FloorDivide,
    Remainder,
    Power,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Comparison {
    Equal,
    Unequal,
    Less,
    AtMost,
    Greater,
    AtLeast,
    In,
    NotIn,
}

impl Expression {
    /// Returns the text of a literal.
    pub(crate) fn as_text(&self) -> Option<&str> {
        if let Kind::Constant(value) = &self.kind { value.as_str() } else { None }
    }

    /// Returns the name of a variable.
    pub(crate) fn as_name(&self) -> Option<&str> {
        if let Kind::Variable(name) = &self.kind { Some(name) } else { None }
    }

    /// Whether this names one of the functions that call a lookup.
    pub(crate) fn is_lookup(&self) -> bool {
        matches!(self.as_name(), Some("lookup" | "query" | "q"))
    }

    /// Returns the expressions that this one is made of, in the order of the text.
    pub(crate) fn parts(&self) -> Vec<&Self> {
        match &self.kind {
            Kind::Constant(_) | Kind::Embedded(_) | Kind::Variable(_) | Kind::Captured => Vec::new(),
            Kind::List(items) | Kind::Tuple(items) | Kind::Joined(items) => items.iter().collect(),
            Kind::Mapping(entries) => entries.iter().flat_map(|(key, value)| [key, value]).collect(),
            Kind::Slice(whole, bounds) => [&**whole].into_iter().chain(bounds.iter().flatten()).collect(),
            Kind::Not(one) | Kind::Negative(one) => vec![one],
            Kind::Part(one, other) | Kind::And(one, other) | Kind::Or(one, other) | Kind::Arithmetic(_, one, other) => {
                vec![one, other]
            }
            Kind::Compared(first, rest) => [&**first].into_iter().chain(rest.iter().map(|(_, next)| next)).collect(),
            Kind::If { condition, then, otherwise } => {
                [&**then, condition].into_iter().chain(otherwise.as_deref()).collect()
            }
            Kind::Filter(applied) | Kind::Test(applied) | Kind::Method(applied) => {
                [&applied.subject].into_iter().chain(applied.arguments.iter().map(|one| &one.value)).collect()
            }
            Kind::Call(called, arguments) => {
                [&**called].into_iter().chain(arguments.iter().map(|one| &one.value)).collect()
            }
        }
    }
}

impl Argument {
    /// Returns the text of the argument at this position, if it is a literal.
    pub(crate) fn text_at(all: &[Self], at: usize) -> Option<(&str, &Span)> {
        let value = &all.get(at).filter(|one| one.passed == Passed::ByPosition)?.value;
        Some((value.as_text()?, &value.span))
    }
}
