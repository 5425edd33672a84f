//! Conditions with templates inside their quotes, as older roles write them: `"'{{ x }}' in list"`.

/// Returns the condition without these templates, which means the same: `x in list`. `None` if there are none, or if there are braces outside the quotes.
pub fn inlined(condition: &str) -> Option<String> {
    let (mut plain, mut rest, mut found) = (String::new(), condition, false);
    while let Some(at) = rest.find(['\'', '"']) {
        let (before, literal) = rest.split_at_checked(at)?;
        let quote = literal.chars().next()?;
        let end = closing(literal, quote)?;
        let text = literal.get(1..end)?;
        plain.push_str(before);
        if text.contains("{{") {
            plain.push_str(&joined(text, quote)?);
            found = true;
        } else {
            plain.push_str(literal.get(..=end)?);
        }
        rest = literal.get(end + 1..)?;
    }
    plain.push_str(rest);
    (found && !super::shapes::is_template(&plain)).then_some(plain)
}

/// Returns the position of the quote that closes a literal.
fn closing(literal: &str, quote: char) -> Option<usize> {
    let mut chars = literal.char_indices().skip(1);
    loop {
        match chars.next()? {
            (at, c) if c == quote => return Some(at),
            (_, '\\') => drop(chars.next()),
            _ => {}
        }
    }
}

/// Returns the expression for a text with templates: its parts, joined.
fn joined(text: &str, quote: char) -> Option<String> {
    let (mut parts, mut rest) = (Vec::new(), text);
    while let Some((before, template)) = rest.split_once("{{") {
        // The escapes of the literal would apply before the template is read.
        let (inner, after) = template.split_once("}}").filter(|(inner, _)| !inner.contains('\\'))?;
        if !before.is_empty() {
            parts.push(format!("{quote}{before}{quote}"));
        }
        parts.push(format!("({})", inner.trim_matches('-').trim()));
        rest = after;
    }
    if !rest.is_empty() {
        parts.push(format!("{quote}{rest}{quote}"));
    }
    match parts.as_slice() {
        [one] => Some(one.clone()),
        _ => Some(format!("({})", parts.join(" ~ "))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn templates_inside_quotes_become_part_of_the_expression() {
        for (written, plain) in [
            ("'{{ x }}' in list", Some("(x) in list")),
            ("y == \"a-{{ x | upper }}.{{ z }}\" and w", Some("y == (\"a-\" ~ (x | upper) ~ \".\" ~ (z)) and w")),
            ("'a' in x", None),
            ("{{ x }} == 'a'", None),
            ("'{{ x }}' == {{ y }}", None),
            ("'{{ x' == y", None),
            ("'{% if x %}' == y", None),
            ("'{{ x }}' == 'it\\'s'", Some("(x) == 'it\\'s'")),
            ("y is match('{{ x }}\\d')", Some("y is match(((x) ~ '\\d'))")),
        ] {
            assert_eq!(inlined(written).as_deref(), plain, "{written}");
        }
    }
}
