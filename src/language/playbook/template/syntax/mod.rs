//! Turns the text of a template into a tree. The parser is minijinja's; only `lowering.rs` knows its tree.

mod literals;
mod lowering;
mod prepared;
mod strange;
pub(crate) mod tokens;
pub(crate) mod tree;

use minijinja::machinery::{parse, parse_expr};
use minijinja::syntax::SyntaxConfig;

use self::lowering::Lowering;
use self::prepared::Prepared;
use self::strange::Strange;
use self::tree::{Refusal, Statement, Tree};

/// How a text is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Manner {
    /// Whether it is an expression without braces.
    pub(crate) is_bare: bool,
    /// Whether a backslash between `{{` and `}}` is no escape, as in the values of playbooks.
    pub(crate) is_literal: bool,
    pub(crate) trim_blocks: bool,
    pub(crate) lstrip_blocks: bool,
    pub(crate) keep_trailing_newline: bool,
}

impl Manner {
    /// As Ansible reads a template file.
    pub(crate) const FILE: Self = Self {
        is_bare: false,
        is_literal: false,
        trim_blocks: true,
        lstrip_blocks: false,
        keep_trailing_newline: false,
    };
}

/// Reads a text. An expression becomes a template that outputs it; one in braces, as in `when: "{{ x }}"`, counts as the same without them.
pub(crate) fn parsed(text: &str, manner: Manner) -> Result<Tree, Refusal> {
    let is_bare = manner.is_bare && !tokens::is_one_expression(text);
    let tokens = tokens::tokens(text, is_bare);
    let refused = |refusal| Strange::operator(&tokens).map_or(refusal, Refusal::from);
    // Within braces, the parser notices itself that the end is missing.
    if let Some(strange) = is_bare.then(|| Strange::find(&tokens)).flatten() {
        return Err(strange.into());
    }
    let prepared = Prepared::new(text, &tokens);
    let of_parser = |error: minijinja::Error| {
        let range = error.range().unwrap_or_default();
        let span = prepared.original(range.start)..prepared.original(range.end);
        refused(Refusal { message: error.detail().unwrap_or("invalid syntax").to_owned(), span })
    };
    let mut lowering = Lowering::new(text, &prepared, manner.is_literal);
    let body = if is_bare {
        vec![Statement::Output(lowering.expression(&parse_expr(&prepared.text).map_err(of_parser)?)?)]
    } else {
        let syntax = SyntaxConfig::builder()
            .trim_blocks(manner.trim_blocks)
            .lstrip_blocks(manner.lstrip_blocks)
            .keep_trailing_newline(manner.keep_trailing_newline)
            .build()
            .map_err(of_parser)?;
        lowering.statements(&[parse(&prepared.text, "", syntax).map_err(of_parser)?])?
    };
    Ok(Tree { body, ..lowering.tree })
}
