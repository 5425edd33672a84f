//! Turns the parser's tree into quorate's own, which owns its texts and has whole spans.

use std::sync::Arc;

use minijinja::machinery::Span as ParserSpan;
use minijinja::machinery::ast::{self, BinOpKind, CallArg, CompareOpKind, Expr, Stmt, UnaryOpKind};
use minijinja::value::Value;

use super::literals;
use super::prepared::Prepared;
use super::tokens::is_template;
use super::tree::{
    Applied, Argument, Block, CHANGES, Comparison, Expression, Kind, Loop, Macro, Name, Operator, Passed, Refusal,
    Span, Statement, Target, Tree,
};

/// The maximum depth of an expression. Each further filter or operator in a row is a level.
const DEPTH: usize = 200;

pub(super) struct Lowering<'l> {
    text: &'l str,
    prepared: &'l Prepared,
    is_literal: bool,
    /// Whether the current expression is between `{{` and `}}`.
    is_in_output: bool,
    /// Whether the template is one statement without text around it.
    is_alone: bool,
    depth: usize,
    /// Whether the current macro has named `varargs`, and `kwargs`.
    further: (bool, bool),
    /// All but the body.
    pub(super) tree: Tree,
}

impl<'l> Lowering<'l> {
    pub(super) fn new(text: &'l str, prepared: &'l Prepared, is_literal: bool) -> Self {
        Self {
            text,
            prepared,
            is_literal,
            is_in_output: false,
            is_alone: false,
            depth: 0,
            further: (false, false),
            tree: Tree::default(),
        }
    }

    fn span(&self, span: ParserSpan) -> Span {
        self.prepared.original(span.start_offset as usize)..self.prepared.original(span.end_offset as usize)
    }

    pub(super) fn statements(&mut self, all: &[Stmt<'_>]) -> Result<Vec<Statement>, Refusal> {
        match all {
            [Stmt::Template(whole)] => {
                self.is_alone = whole.children.len() == 1;
                self.statements(&whole.children)
            }
            _ => all.iter().map(|one| self.statement(one)).collect(),
        }
    }

    fn statement(&mut self, statement: &Stmt<'_>) -> Result<Statement, Refusal> {
        Ok(match statement {
            Stmt::Template(whole) => Statement::With(Vec::new(), self.statements(&whole.children)?),
            Stmt::EmitRaw(text) => Statement::Text(literals::with_line_feeds(text.raw).into()),
            Stmt::EmitExpr(output) => {
                self.is_in_output = true;
                let mut expression = self.expression(&output.expr)?;
                self.is_in_output = false;
                if !self.is_alone {
                    pass_default(&mut expression);
                }
                Statement::Output(expression)
            }
            Stmt::IfCond(first) => self.branches(first)?,
            Stmt::ForLoop(written) => Statement::For(Arc::new(self.repetition(written)?)),
            Stmt::Set(set) => Statement::Set(self.target(&set.target)?, self.expression(&set.expr)?),
            Stmt::SetBlock(set) => self.capture(Some(&set.target), set.filter.as_ref(), &set.body)?,
            Stmt::FilterBlock(block) => self.capture(None, Some(&block.filter), &block.body)?,
            Stmt::WithBlock(block) => {
                let all = block.assignments.iter().map(|(to, value)| Ok((self.target(to)?, self.expression(value)?)));
                Statement::With(all.collect::<Result<_, Refusal>>()?, self.statements(&block.body)?)
            }
            Stmt::AutoEscape(block) => {
                Statement::Escape(self.expression(&block.enabled)?, self.statements(&block.body)?)
            }
            Stmt::Macro(written) => Statement::Macro(self.definition(written)?),
            Stmt::CallBlock(block) => Statement::Call(
                self.call(&block.call, self.span(block.call_expr_span))?,
                self.definition(&block.macro_decl)?,
            ),
            Stmt::Block(written) => {
                let (span, body) = (self.span(written.span()), self.statements(&written.body)?);
                let block = Arc::new(Block { name: written.name.into(), is_required: written.required, span, body });
                self.tree.blocks.push(Arc::clone(&block));
                Statement::Block(block)
            }
            Stmt::Extends(tag) => {
                self.tree.extends = true;
                Statement::Extends(self.file(&tag.name)?)
            }
            Stmt::Include(tag) => Statement::Include { file: self.file(&tag.name)?, may_lack: tag.ignore_missing },
            Stmt::Import(tag) => Statement::Import(self.file(&tag.expr)?, self.name(&tag.name)?),
            Stmt::FromImport(tag) => {
                let names = tag
                    .names
                    .iter()
                    .map(|(name, alias)| Ok((self.name(name)?, self.name(alias.as_ref().unwrap_or(name))?)));
                let names = names.collect::<Result<_, Refusal>>()?;
                Statement::FromImport(self.file(&tag.expr)?, names)
            }
            Stmt::Do(tag) => {
                self.extension("do", tag.span());
                Statement::Do(self.call(&tag.call, self.span(tag.call.span()))?)
            }
            Stmt::Break(tag) => {
                self.extension("break", tag.span());
                Statement::Break
            }
            Stmt::Continue(tag) => {
                self.extension("continue", tag.span());
                Statement::Continue
            }
        })
    }

    fn extension(&mut self, word: &'static str, span: ParserSpan) {
        let start = self.span(span).start;
        self.tree.extensions.push((word, start..start + word.len()));
    }

    fn branches(&mut self, first: &ast::IfCond<'_>) -> Result<Statement, Refusal> {
        let (mut branches, mut next) = (Vec::new(), first);
        loop {
            branches.push((self.expression(&next.expr)?, self.statements(&next.true_body)?));
            match next.false_body.as_slice() {
                [Stmt::IfCond(further)] => next = further,
                last => return Ok(Statement::If { branches, otherwise: self.statements(last)? }),
            }
        }
    }

    fn repetition(&mut self, written: &ast::ForLoop<'_>) -> Result<Loop, Refusal> {
        Ok(Loop {
            target: self.target(&written.target)?,
            items: self.expression(&written.iter)?,
            condition: self.optional(written.filter_expr.as_ref())?,
            is_recursive: written.recursive,
            body: self.statements(&written.body)?,
            otherwise: self.statements(&written.else_body)?,
        })
    }

    fn capture(
        &mut self,
        target: Option<&Expr<'_>>,
        filters: Option<&Expr<'_>>,
        body: &[Stmt<'_>],
    ) -> Result<Statement, Refusal> {
        let target = target.map(|target| self.target(target)).transpose()?;
        Ok(Statement::Capture { target, filters: self.optional(filters)?, body: self.statements(body)? })
    }

    fn definition(&mut self, written: &ast::Macro<'_>) -> Result<Arc<Macro>, Refusal> {
        let without_default = written.args.len().saturating_sub(written.defaults.len());
        let mut parameters = Vec::new();
        for (at, name) in written.args.iter().enumerate() {
            let default = at.checked_sub(without_default).and_then(|at| written.defaults.get(at));
            parameters.push((self.name(name)?, self.optional(default)?));
        }
        let around = std::mem::take(&mut self.further);
        let body = self.statements(&written.body)?;
        let (has_varargs, has_kwargs) = self.further;
        self.further = (around.0 || has_varargs, around.1 || has_kwargs);
        Ok(Arc::new(Macro { name: written.name.into(), parameters, has_varargs, has_kwargs, body }))
    }

    fn file(&mut self, name: &Expr<'_>) -> Result<Expression, Refusal> {
        let name = self.expression(name)?;
        self.tree.files.push(name.as_text().map(str::to_owned));
        Ok(name)
    }

    fn name(&self, written: &Expr<'_>) -> Result<Name, Refusal> {
        match written {
            Expr::Var(variable) => Ok(variable.id.into()),
            other => Err(Refusal { message: "expected a name".to_owned(), span: self.span(other.span()) }),
        }
    }

    fn target(&mut self, written: &Expr<'_>) -> Result<Target, Refusal> {
        Ok(match written {
            Expr::List(list) => Target::Several(
                list.items.iter().map(|one| self.target(one)).collect::<Result<_, _>>()?,
                self.span(list.span()),
            ),
            Expr::GetAttr(part) => Target::Attribute(self.expression(&part.expr)?, part.name.into()),
            other => Target::Name(self.name(other)?),
        })
    }

    fn optional(&mut self, written: Option<&Expr<'_>>) -> Result<Option<Expression>, Refusal> {
        written.map(|written| self.expression(written)).transpose()
    }

    fn boxed(&mut self, written: &Expr<'_>) -> Result<Box<Expression>, Refusal> {
        self.expression(written).map(Box::new)
    }

    fn all(&mut self, written: &[Expr<'_>]) -> Result<Vec<Expression>, Refusal> {
        written.iter().map(|one| self.expression(one)).collect()
    }

    pub(super) fn expression(&mut self, written: &Expr<'_>) -> Result<Expression, Refusal> {
        let span = self.span(written.span());
        if self.depth == DEPTH {
            return Err(Refusal { message: format!("the expression is nested more than {DEPTH} deep"), span });
        }
        self.depth += 1;
        let made = match written {
            Expr::Call(call) => self.call(call, span),
            _ => self.kind(written, &span).map(|kind| whole(kind, span)),
        };
        self.depth -= 1;
        made
    }

    fn kind(&mut self, written: &Expr<'_>, span: &Span) -> Result<Kind, Refusal> {
        match written {
            Expr::Const(constant) => self.constant(&constant.value, span),
            Expr::Var(variable) => {
                self.further.0 |= variable.id == "varargs";
                self.further.1 |= variable.id == "kwargs";
                Ok(Kind::Variable(variable.id.into()))
            }
            Expr::List(list) => self.all(&list.items).map(Kind::List),
            Expr::Tuple(tuple) => self.all(&tuple.items).map(Kind::Tuple),
            Expr::Map(map) => self.mapping(map),
            Expr::GetAttr(part) => self.attribute(part, span),
            Expr::GetItem(part) => self.both(&part.expr, &part.subscript_expr, Kind::Part),
            Expr::Slice(slice) => self.slice(slice),
            Expr::UnaryOp(unary) => self.boxed(&unary.expr).map(if matches!(unary.op, UnaryOpKind::Not) {
                Kind::Not
            } else {
                Kind::Negative
            }),
            Expr::BinOp(binary) => self.binary(binary),
            Expr::Compare(compared) => self.compared(compared),
            Expr::IfExpr(choice) => self.choice(choice),
            Expr::Filter(filter) => {
                self.applied(filter.expr.as_ref(), filter.name, span.start, &filter.args).map(Kind::Filter)
            }
            Expr::Test(test) => self.applied(Some(&test.expr), test.name, span.start, &test.args).map(Kind::Test),
            Expr::Call(call) => self.call(call, span.clone()).map(|call| call.kind),
        }
    }

    fn constant(&self, value: &Value, span: &Span) -> Result<Kind, Refusal> {
        let written = self.text.get(span.clone()).unwrap_or_default();
        if value.as_str().is_none() || !written.contains(['\\', '\r']) {
            return Ok(Kind::Constant(value.clone()));
        }
        let text = literals::value(written, self.is_literal && self.is_in_output);
        let incomplete = || Refusal { message: "this text has an incomplete escape".to_owned(), span: span.clone() };
        text.map(|text| Kind::Constant(Value::from(text))).ok_or_else(incomplete)
    }

    fn both(
        &mut self,
        one: &Expr<'_>,
        other: &Expr<'_>,
        make: impl FnOnce(Box<Expression>, Box<Expression>) -> Kind,
    ) -> Result<Kind, Refusal> {
        Ok(make(self.boxed(one)?, self.boxed(other)?))
    }

    fn mapping(&mut self, map: &ast::Map<'_>) -> Result<Kind, Refusal> {
        Ok(Kind::Mapping(self.all(&map.keys)?.into_iter().zip(self.all(&map.values)?).collect()))
    }

    fn attribute(&mut self, part: &ast::GetAttr<'_>, span: &Span) -> Result<Kind, Refusal> {
        let span = span.end.saturating_sub(part.name.len())..span.end;
        Ok(Kind::Part(
            self.boxed(&part.expr)?,
            Box::new(Expression { span, kind: Kind::Constant(Value::from(part.name)) }),
        ))
    }

    fn slice(&mut self, slice: &ast::Slice<'_>) -> Result<Kind, Refusal> {
        let [start, stop, step] = [&slice.start, &slice.stop, &slice.step].map(|bound| self.optional(bound.as_ref()));
        Ok(Kind::Slice(self.boxed(&slice.expr)?, Box::new([start?, stop?, step?])))
    }

    fn choice(&mut self, choice: &ast::IfExpr<'_>) -> Result<Kind, Refusal> {
        let otherwise = self.optional(choice.false_expr.as_ref())?.map(Box::new);
        Ok(Kind::If { condition: self.boxed(&choice.test_expr)?, then: self.boxed(&choice.true_expr)?, otherwise })
    }

    fn binary(&mut self, binary: &ast::BinOp<'_>) -> Result<Kind, Refusal> {
        if matches!(binary.op, BinOpKind::Concat) {
            return self.joined(binary);
        }
        self.both(&binary.left, &binary.right, |left, right| {
            let comparison = match binary.op {
                BinOpKind::ScAnd => return Kind::And(left, right),
                BinOpKind::ScOr => return Kind::Or(left, right),
                BinOpKind::Concat => return Kind::Joined(vec![*left, *right]),
                BinOpKind::Add => return Kind::Arithmetic(Operator::Add, left, right),
                BinOpKind::Sub => return Kind::Arithmetic(Operator::Subtract, left, right),
                BinOpKind::Mul => return Kind::Arithmetic(Operator::Multiply, left, right),
                BinOpKind::Div => return Kind::Arithmetic(Operator::Divide, left, right),
                BinOpKind::FloorDiv => return Kind::Arithmetic(Operator::FloorDivide, left, right),
                BinOpKind::Rem => return Kind::Arithmetic(Operator::Remainder, left, right),
                BinOpKind::Pow => return Kind::Arithmetic(Operator::Power, left, right),
                BinOpKind::Eq => Comparison::Equal,
                BinOpKind::Ne => Comparison::Unequal,
                BinOpKind::Lt => Comparison::Less,
                BinOpKind::Lte => Comparison::AtMost,
                BinOpKind::Gt => Comparison::Greater,
                BinOpKind::Gte => Comparison::AtLeast,
                BinOpKind::In => Comparison::In,
            };
            Kind::Compared(left, vec![(comparison, *right)])
        })
    }

    fn joined(&mut self, last: &ast::BinOp<'_>) -> Result<Kind, Refusal> {
        let (mut written, mut left) = (vec![&last.right], &last.left);
        while let Expr::BinOp(inner) = left
            && matches!(inner.op, BinOpKind::Concat)
        {
            written.push(&inner.right);
            left = &inner.left;
        }
        written.push(left);
        written.into_iter().rev().map(|one| self.expression(one)).collect::<Result<_, _>>().map(Kind::Joined)
    }

    fn compared(&mut self, compared: &ast::Compare<'_>) -> Result<Kind, Refusal> {
        let mut rest = Vec::new();
        for next in &compared.ops {
            let comparison = match next.op {
                CompareOpKind::Eq => Comparison::Equal,
                CompareOpKind::Ne => Comparison::Unequal,
                CompareOpKind::Lt => Comparison::Less,
                CompareOpKind::Lte => Comparison::AtMost,
                CompareOpKind::Gt => Comparison::Greater,
                CompareOpKind::Gte => Comparison::AtLeast,
                CompareOpKind::In => Comparison::In,
                CompareOpKind::NotIn => Comparison::NotIn,
            };
            rest.push((comparison, self.expression(&next.expr)?));
        }
        Ok(Kind::Compared(self.boxed(&compared.expr)?, rest))
    }

    /// Reads a filter, test or method whose name begins at the byte `start`.
    fn applied(
        &mut self,
        subject: Option<&Expr<'_>>,
        name: &str,
        start: usize,
        arguments: &[CallArg<'_>],
    ) -> Result<Box<Applied>, Refusal> {
        let short =
            ["ansible.builtin.", "ansible.legacy."].iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name);
        let name_span = start + name.len() - short.len()..start + name.len();
        let subject = self.optional(subject)?.unwrap_or(Expression { span: start..start, kind: Kind::Captured });
        Ok(Box::new(Applied { subject, name: short.into(), name_span, arguments: self.arguments(arguments)? }))
    }

    fn call(&mut self, call: &ast::Call<'_>, span: Span) -> Result<Expression, Refusal> {
        if let Expr::GetAttr(method) = &call.expr {
            self.tree.changes |= CHANGES.contains(&method.name);
            let start = self.span(method.span()).end.saturating_sub(method.name.len());
            return Ok(whole(Kind::Method(self.applied(Some(&method.expr), method.name, start, &call.args)?), span));
        }
        let (called, mut arguments) = (self.boxed(&call.expr)?, self.arguments(&call.args)?);
        if called.is_lookup() {
            let terms = arguments.iter_mut().skip(1).filter(|one| one.passed == Passed::ByPosition);
            terms.for_each(|term| embed(&mut term.value));
        }
        Ok(whole(Kind::Call(called, arguments), span))
    }

    fn arguments(&mut self, written: &[CallArg<'_>]) -> Result<Vec<Argument>, Refusal> {
        let mut all: Vec<Argument> = Vec::with_capacity(written.len());
        for argument in written {
            let (passed, value) = match argument {
                CallArg::Pos(value) => (Passed::ByPosition, value),
                CallArg::Kwarg(name, value) => (Passed::ByName((*name).into()), value),
                CallArg::PosSplat(value) => (Passed::Items, value),
                CallArg::KwargSplat(value) => (Passed::Entries, value),
            };
            let value = self.expression(value)?;
            if let Passed::ByName(name) = &passed
                && all.iter().any(|other| other.passed == passed)
            {
                return Err(Refusal { message: format!("keyword argument repeated: {name}"), span: value.span });
            }
            all.push(Argument { passed, value });
        }
        Ok(all)
    }
}

/// Returns an expression that begins with its first part. The parser gives only the end of most expressions exactly.
fn whole(kind: Kind, span: Span) -> Expression {
    let first = match &kind {
        Kind::Part(first, _)
        | Kind::Slice(first, _)
        | Kind::Not(first)
        | Kind::And(first, _)
        | Kind::Or(first, _)
        | Kind::Arithmetic(_, first, _)
        | Kind::Compared(first, _)
        | Kind::If { then: first, .. }
        | Kind::Call(first, _) => Some(&**first),
        Kind::Filter(applied) | Kind::Test(applied) | Kind::Method(applied) => Some(&applied.subject),
        Kind::Joined(parts) => parts.first(),
        _ => None,
    };
    Expression { span: first.map_or(span.start, |first| first.span.start)..span.end, kind }
}

/// Makes `(a if b) | default(c)` print nothing if `b` does not hold: Ansible's `default` does not take a lacking `else` for undefined.
fn pass_default(printed: &mut Expression) {
    if let Kind::Filter(filter) = &mut printed.kind
        && matches!(&*filter.name, "default" | "d")
        && let Kind::If { otherwise: otherwise @ None, .. } = &mut filter.subject.kind
    {
        *otherwise = Some(Box::new(Expression { span: printed.span.clone(), kind: Kind::Constant(Value::from("")) }));
    }
}

/// Marks the texts with templates that reach a lookup unchanged.
fn embed(term: &mut Expression) {
    match &mut term.kind {
        Kind::Constant(value) => {
            if let Some(text) = value.as_str().filter(|text| is_template(text)) {
                term.kind = Kind::Embedded(text.into());
            }
        }
        Kind::List(items) | Kind::Tuple(items) => items.iter_mut().for_each(embed),
        Kind::Mapping(entries) => entries.iter_mut().for_each(|(_, value)| embed(value)),
        Kind::If { then, otherwise, .. } => [&mut **then].into_iter().chain(otherwise.as_deref_mut()).for_each(embed),
        Kind::Filter(filter) if matches!(&*filter.name, "default" | "d") => {
            filter.arguments.iter_mut().for_each(|argument| embed(&mut argument.value));
        }
        _ => {}
    }
}
