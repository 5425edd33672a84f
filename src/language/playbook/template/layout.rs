//! The options in the first line of a template file: white space around blocks, and delimiters other than Jinja's.

use std::borrow::Cow;

use minijinja::Environment;
use minijinja::syntax::SyntaxConfig;

/// How a template file is read, as set by `#jinja2:` in its first line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    trim_blocks: bool,
    lstrip_blocks: bool,
    keep_trailing_newline: bool,
    /// The beginnings and ends of variables, blocks and comments.
    delimiters: [(String, String); 3],
}

/// Jinja's own delimiters.
const USUAL: [(&str, &str); 3] = [("{{", "}}"), ("{%", "%}"), ("{#", "#}")];

/// The options for delimiters, in the order of [`USUAL`].
const NAMES: [(&str, &str); 3] = [
    ("variable_start_string", "variable_end_string"),
    ("block_start_string", "block_end_string"),
    ("comment_start_string", "comment_end_string"),
];

impl Default for Layout {
    /// Returns what ansible-core uses for templates and for text in playbooks (`_internal/_templating`, 2.19).
    fn default() -> Self {
        let delimiters = USUAL.map(|(begin, end)| (begin.to_owned(), end.to_owned()));
        Self { trim_blocks: true, lstrip_blocks: false, keep_trailing_newline: false, delimiters }
    }
}

impl Layout {
    /// Reads the layout from the header of a template, and returns it with the rest of the template.
    pub(super) fn from_header(text: &str) -> Result<(Self, &str), String> {
        let mut layout = Self::default();
        let Some(rest) = text.strip_prefix("#jinja2:") else { return Ok((layout, text)) };
        let (options, body) = rest.split_once('\n').unwrap_or((rest, ""));
        for option in options.split(',').map(str::trim).filter(|option| !option.is_empty()) {
            let (name, value) = option.split_once(':').unwrap_or((option, ""));
            let value = value.trim().trim_matches(['\'', '"']);
            layout.set(name.trim(), value)?;
        }
        Ok((layout, body))
    }

    fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        for ((begin, end), own) in NAMES.iter().zip(&mut self.delimiters) {
            let side = if name == *begin { &mut own.0 } else { &mut own.1 };
            if name == *begin || name == *end {
                if value.is_empty() {
                    return Err(format!("`#jinja2:`: {name} is empty"));
                }
                value.clone_into(side);
                return Ok(());
            }
        }
        match (name, crate::inventory::truth(value)) {
            ("trim_blocks", Some(yes)) => self.trim_blocks = yes,
            ("lstrip_blocks", Some(yes)) => self.lstrip_blocks = yes,
            ("keep_trailing_newline", Some(yes)) => self.keep_trailing_newline = yes,
            _ => {
                return Err(format!(
                    "`#jinja2:` takes trim_blocks, lstrip_blocks and keep_trailing_newline, each True or False, and \
                     delimiters such as variable_start_string, not `{name}`"
                ));
            }
        }
        Ok(())
    }

    /// Returns a whole template file with Jinja's own delimiters, if its first line sets others.
    pub(super) fn usual_file(text: &str) -> Result<Cow<'_, str>, String> {
        let (layout, body) = Self::from_header(text)?;
        let Cow::Owned(body) = layout.usual(body) else { return Ok(Cow::Borrowed(text)) };
        let Self { trim_blocks, lstrip_blocks, keep_trailing_newline, .. } = layout;
        let header = format!(
            "#jinja2: trim_blocks: {trim_blocks}, lstrip_blocks: {lstrip_blocks}, \
             keep_trailing_newline: {keep_trailing_newline}"
        );
        Ok(Cow::Owned(format!("{header}\n{body}")))
    }

    /// Returns whether white space around blocks is removed: the line feed behind them, and what is before them in their line.
    pub(super) fn blocks(&self) -> (bool, bool) {
        (self.trim_blocks, self.lstrip_blocks)
    }

    /// Sets the white space in an engine.
    pub(super) fn apply(&self, env: &mut Environment<'static>) {
        let syntax = SyntaxConfig::builder()
            .trim_blocks(self.trim_blocks)
            .lstrip_blocks(self.lstrip_blocks)
            .keep_trailing_newline(self.keep_trailing_newline)
            .build();
        // The builder refuses delimiters that clash; these are Jinja's own.
        if let Ok(syntax) = syntax {
            env.set_syntax(syntax);
        }
    }

    /// Returns a template with Jinja's own delimiters instead of others.
    pub(super) fn usual<'t>(&self, template: &'t str) -> Cow<'t, str> {
        if self.delimiters == Self::default().delimiters {
            return Cow::Borrowed(template);
        }
        let mut made = String::with_capacity(template.len());
        let mut rest = template;
        while let Some(first) = rest.chars().next() {
            let own = self.delimiters.iter().zip(USUAL).find(|((begin, _), _)| rest.starts_with(begin.as_str()));
            if let Some(((begin, end), (usual_begin, usual_end))) = own {
                rest = rest.get(begin.len()..).unwrap_or_default();
                let is_comment = usual_begin == "{#";
                let at = if is_comment { rest.find(end.as_str()).unwrap_or(rest.len()) } else { end_of(rest, end) };
                made.extend([usual_begin, rest.get(..at).unwrap_or_default(), usual_end]);
                rest = rest.get(at + end.len()..).unwrap_or_default();
            } else if let Some((usual, _)) = USUAL.into_iter().find(|(begin, _)| rest.starts_with(begin)) {
                // This is plain text with these delimiters.
                made.extend(["{{ '", usual, "' }}"]);
                rest = rest.get(usual.len()..).unwrap_or_default();
            } else {
                made.push(first);
                rest = rest.get(first.len_utf8()..).unwrap_or_default();
            }
        }
        Cow::Owned(made)
    }
}

/// Returns where a delimiter is that is not inside quotes, or the end of the text.
fn end_of(text: &str, end: &str) -> usize {
    let mut quote = None;
    for (at, c) in text.char_indices() {
        match quote {
            Some(open) if c == open => quote = None,
            Some(_) => {}
            None if text.get(at..).is_some_and(|rest| rest.starts_with(end)) => return at,
            None if matches!(c, '\'' | '"') => quote = Some(c),
            None => {}
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_delimiters_become_the_usual_ones() {
        let header = "#jinja2: variable_start_string: '[%', variable_end_string: '%]'\n";
        let text = format!("{header}[%- x['%]'] %] {{{{ y }}}} {{% if a %}}b{{% endif %}}[");
        let (layout, body) = Layout::from_header(&text).unwrap();
        assert_eq!(layout.usual(body), "{{- x['%]'] }} {{ '{{' }} y }} {% if a %}b{% endif %}[");
        let (layout, body) = Layout::from_header("a {{ b }}").unwrap();
        assert_eq!(layout.usual(body), "a {{ b }}");
    }

    #[test]
    fn an_unknown_option_is_named() {
        assert!(Layout::from_header("#jinja2: colour: True\n").unwrap_err().contains("colour"));
        assert!(Layout::from_header("#jinja2: block_end_string: ''\n").unwrap_err().contains("empty"));
    }
}
