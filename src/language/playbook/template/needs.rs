//! What a template needs in every case, so that a fault can be called certain before the run.

use super::rewriting::Manner;
use super::tokens::{Kind, Token, tokens};
use super::{Templates, engine, plugins, reading};

/// Words after which an undefined name may do no harm: they choose among values, or ask about one.
const LENIENT: [&str; 12] =
    ["and", "or", "if", "is", "default", "d", "ternary", "type_debug", "lookup", "query", "q", "{"];
/// Statements whose body may not be rendered.
const AROUND: [&str; 4] = ["if", "for", "macro", "call"];

impl Templates {
    /// Whether the text fails without this variable, whatever the other variables are. In doubt, it does not.
    #[doc(hidden)]
    #[must_use]
    pub fn always_needs(text: &str, bare: bool, name: &str) -> bool {
        let cut = tokens(text, bare);
        if bare {
            return is_needed(&cut, name);
        }
        let mut depth = 0_usize;
        for tag in cut.split_inclusive(|token| token.kind == Kind::End) {
            let Some(at) = tag.iter().position(|token| token.kind == Kind::Begin) else { continue };
            let Some((begin, inside)) = tag.get(at..).and_then(<[_]>::split_first) else { continue };
            let statement = inside.first().filter(|_| begin.text.starts_with("{%")).map(|token| token.text);
            let expression = match statement {
                None => inside,
                Some("if" | "for") => inside.get(1..).unwrap_or_default(),
                Some("extends") => return false,
                Some(_) => &[],
            };
            if depth == 0 && is_needed(expression, name) {
                return true;
            }
            match statement {
                Some(word) if AROUND.contains(&word) => depth += 1,
                Some(word) if word.strip_prefix("end").is_some_and(|word| AROUND.contains(&word)) => {
                    depth = depth.saturating_sub(1);
                }
                _ => {}
            }
        }
        false
    }

    /// Whether an unknown filter, test or lookup in the text may be passed by. Jinja minds one in a branch only when it takes that branch.
    #[doc(hidden)]
    #[must_use]
    pub fn may_pass_by(text: &str, bare: bool) -> bool {
        let cut = tokens(text, bare);
        let branches = cut.iter().any(|token| token.kind == Kind::Name && token.text == "if");
        branches && reading::read(text, bare).form(Manner::default()).refused(&engine::ENGINE).is_none()
    }

    /// Whether the text depends on more than its variables, such as files, programs, chance or the time.
    #[doc(hidden)]
    #[must_use]
    pub fn looks_outside(text: &str, bare: bool) -> bool {
        *reading::read(text, bare).looks_outside.get_or_init(|| {
            let cut = tokens(text, bare);
            let asks_the_time =
                cut.iter().any(|token| token.kind == Kind::Name && matches!(token.text, "now" | "strftime"));
            asks_the_time || plugins::looks_outside(&cut)
        })
    }
}

/// Whether an expression uses the variable, and has nothing that could do without it.
fn is_needed(expression: &[Token<'_>], name: &str) -> bool {
    let mut before = None;
    let mut is_used = false;
    for (at, token) in expression.iter().enumerate() {
        let follows_value = before.is_some_and(|(kind, text)| kind == Kind::Name || matches!(text, ")" | "]"));
        // A list may keep an undefined item that nobody asks for.
        let opens_list = token.text == "[" && (!follows_value || before.is_some_and(|(_, text)| text == "in"));
        if opens_list || LENIENT.contains(&token.text) {
            return false;
        }
        let is_part = before.is_some_and(|(_, text)| matches!(text, "." | "|"));
        let is_keyword = expression.get(at + 1).is_some_and(|next| next.text == "=");
        is_used |= token.kind == Kind::Name && token.text == name && !is_part && !is_keyword;
        before = Some((token.kind, token.text));
    }
    is_used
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
