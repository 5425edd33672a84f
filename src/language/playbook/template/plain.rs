//! Templates that only put variables between words, as in `{{ folder }}/{{ name }}.conf`. Most arguments of tasks are such, and joining their parts needs no
//! engine.

use super::tokens::{Kind, Token, names};

/// A part of such a template.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Part {
    Text(String),
    Variable(String),
}

/// Returns the parts of a text, or of an expression without braces; `None` if there is anything else in it.
pub(super) fn parts(text: &str, cut: &[Token<'_>], bare: bool) -> Option<Vec<Part>> {
    // The engine has rules of its own for comments, line ends and what is white space.
    if !text.is_ascii() || text.contains("{#") || text.contains('\r') || text.ends_with('\n') {
        return None;
    }
    let variables = names(cut);
    let mut parts = Vec::new();
    let mut rest = cut;
    loop {
        rest = match rest {
            [] => return Some(parts),
            [name] if bare && parts.is_empty() && variables.contains(name.text) => {
                parts.push(Part::Variable(name.text.to_owned()));
                &[]
            }
            [outside, rest @ ..] if outside.kind == Kind::Outside => {
                parts.push(Part::Text(outside.text.to_owned()));
                rest
            }
            [begin, name, end, rest @ ..]
                if begin.text == "{{" && end.text == "}}" && variables.contains(name.text) =>
            {
                parts.push(Part::Variable(name.text.to_owned()));
                rest
            }
            _ => return None,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::super::tokens::tokens;
    use super::*;

    #[test]
    fn only_names_in_text_are_plain() {
        let parts = |text: &str, bare| super::parts(text, &tokens(text, bare), bare);
        let (text, variable) = (|text: &str| Part::Text(text.to_owned()), |name: &str| Part::Variable(name.to_owned()));
        assert_eq!(
            parts("{{ a }}/{{b}}.conf", false),
            Some(vec![variable("a"), text("/"), variable("b"), text(".conf")])
        );
        assert_eq!(parts(" a ", true), Some(vec![variable("a")]));
        for other in [
            "{{ a | b }}",
            "{{ a.b }}/",
            "{{- a }}/",
            "{{ none }}/",
            "{% raw %}{{ a }}{% endraw %}",
            "{{ a }}\n",
            "{{ a }}{# b #}",
            "{{ 'a' }}/",
        ] {
            assert_eq!(parts(other, false), None, "{other}");
        }
        assert_eq!((parts("a b", true), parts("true", true), parts("a.b", true)), (None, None, None));
    }
}
