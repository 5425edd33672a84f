//! What a template needs in every case, so that a fault can be called certain before the run.

use super::calls::passes_markers_on;
use super::syntax::tree::{Argument, Comparison, Expression, Kind, Statement};
use super::{Templates, reading};

impl Templates {
    /// Whether the text fails without this variable, whatever the other variables are. In doubt, it does not.
    #[doc(hidden)]
    #[must_use]
    pub fn always_needs(text: &str, bare: bool, name: &str) -> bool {
        let reading = reading::read(text, bare);
        let Some(tree) = reading.tree.as_ref().ok().filter(|tree| !tree.extends) else { return false };
        let is_needed = |statement: &Statement| match statement {
            Statement::Output(expression) => needs(expression, name),
            Statement::If { branches, .. } => branches.first().is_some_and(|(condition, _)| needs(condition, name)),
            Statement::For(written) => needs(&written.items, name),
            _ => false,
        };
        reading.names().first_uses.contains_key(name) && tree.body.iter().any(is_needed)
    }

    /// Whether an unknown filter, test or lookup in the text may be passed by. Jinja minds one in a branch only when it takes that branch.
    #[doc(hidden)]
    #[must_use]
    pub fn may_pass_by(text: &str, bare: bool) -> bool {
        reading::read(text, bare).names().has_branches
    }

    /// Whether the text depends on more than its variables, such as files, programs, chance or the time.
    #[doc(hidden)]
    #[must_use]
    pub fn looks_outside(text: &str, bare: bool) -> bool {
        reading::read(text, bare).looks_outside()
    }
}

/// Whether an expression gives a marker, or fails, if the variable is undefined.
fn needs(expression: &Expression, name: &str) -> bool {
    let any = |arguments: &[Argument]| arguments.iter().any(|argument| needs(&argument.value, name));
    match &expression.kind {
        Kind::Variable(own) => &**own == name,
        Kind::Part(first, _)
        | Kind::Slice(first, _)
        | Kind::And(first, _)
        | Kind::Or(first, _)
        | Kind::If { condition: first, .. }
        | Kind::Call(first, _) => needs(first, name),
        Kind::Not(_) | Kind::Negative(_) | Kind::Arithmetic(..) | Kind::Joined(_) => {
            expression.parts().iter().any(|part| needs(part, name))
        }
        Kind::Compared(first, rest) => rest.first().is_some_and(|(comparison, second)| {
            needs(second, name) || (needs(first, name) && !matches!(comparison, Comparison::In | Comparison::NotIn))
        }),
        Kind::Filter(applied) | Kind::Test(applied) => {
            passes_markers_on(&applied.name) && (needs(&applied.subject, name) || any(&applied.arguments))
        }
        Kind::Method(applied) => needs(&applied.subject, name),
        // A list may keep an undefined item that nobody asks for.
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_needed_where_nothing_can_do_without_it() {
        let needed = [
            "{{ x }}",
            "{{ a }}-{{ x.y[0] | upper }}",
            "{% if a %}{{ b | default(1) }}{% endif %}{{ a ~ x }}",
            "{% for i in x %}{% endfor %}",
            "{%- if x > 1 %}{% endif %}",
        ];
        for text in needed {
            assert!(Templates::always_needs(text, false, "x"), "{text}");
        }
        let spared = [
            "x",
            "{{ 'x' }} {{ a.x }} {{ a | f(x=1) }}",
            "{{ a if b else x }}",
            "{{ a or x }}",
            "{{ x | d(1) }}",
            "{{ [a, x] | first }}",
            "{% if a %}{% if b %}{% endif %}{{ x }}{% endif %}",
            "{% for i in a %}{{ x }}{% endfor %}",
            "{% set y = x %}",
            "{# {{ x }} #}{% raw %}{{ x }}{% endraw %}",
        ];
        for text in spared {
            assert!(!Templates::always_needs(text, false, "x"), "{text}");
        }
        assert!(Templates::always_needs("r.rc == x", true, "x") && !Templates::always_needs("r or x", true, "x"));
    }

    #[test]
    fn only_a_well_formed_branch_can_be_passed_by() {
        assert!(Templates::may_pass_by("{% if a %}{{ b | nothing }}{% endif %}", false));
        assert!(!Templates::may_pass_by("{% if a %}{{ b | }}{% endif %}", false));
        assert!(!Templates::may_pass_by("if {{ b | nothing }}", false));
    }
}
