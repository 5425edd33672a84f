//! The options in the first line of a template file: white space around blocks, and delimiters other than Jinja's.

use std::borrow::Cow;

use super::syntax::Manner;

/// How a template file is read, as set by `#jinja2:` in its first line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    trim_blocks: bool,
    lstrip_blocks: bool,
    keep_trailing_newline: bool,
    /// The beginnings and ends of variables, blocks and comments.
    delimiters: [(String, String); 3],
    /// What begins a line that is a statement; empty if there are no such lines.
    line_statement_prefix: String,
    /// What begins a comment that ends with its line; empty if there are no such comments.
    line_comment_prefix: String,
    /// What ends the lines of the template's own text, if not a line feed.
    newline_sequence: Option<String>,
}

/// The start of a first line that sets options.
pub(super) const HEADER: &str = "#jinja2:";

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
        Self {
            trim_blocks: true,
            lstrip_blocks: false,
            keep_trailing_newline: false,
            delimiters,
            line_statement_prefix: String::new(),
            line_comment_prefix: String::new(),
            newline_sequence: None,
        }
    }
}

impl Layout {
    /// Reads the layout from the header of a template, and returns it with the rest of the template.
    pub(super) fn from_header(text: &str) -> Result<(Self, &str), String> {
        let mut layout = Self::default();
        let Some(rest) = text.strip_prefix(HEADER) else { return Ok((layout, text)) };
        let (options, body) = rest.split_once('\n').unwrap_or((rest, ""));
        for option in options.split(',').map(str::trim).filter(|option| !option.is_empty()) {
            let lacks = || format!("Missing key-value separator in `#jinja2:`: write `name: value`, not `{option}`");
            let (name, value) = option.split_once(':').ok_or_else(lacks)?;
            let value = value.trim();
            let value = if value == "None" { "" } else { value.trim_matches(['\'', '"']) };
            layout.set(name.trim(), value)?;
        }
        Ok((layout, body))
    }

    /// Returns a template with options in its first line. Those that it sets itself take precedence.
    pub(super) fn with_options(options: &str, text: &str) -> String {
        match text.strip_prefix(HEADER) {
            _ if options.is_empty() => text.to_owned(),
            Some(rest) => format!("{HEADER} {options},{rest}"),
            None => format!("{HEADER} {options}\n{text}"),
        }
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
            ("line_statement_prefix", _) => value.clone_into(&mut self.line_statement_prefix),
            ("line_comment_prefix", _) => value.clone_into(&mut self.line_comment_prefix),
            ("newline_sequence", _) if matches!(value, "\\n" | "\\r" | "\\r\\n") => {
                self.newline_sequence = Some(value.replace("\\r", "\r").replace("\\n", "\n")).filter(|end| end != "\n");
            }
            _ => {
                return Err(format!(
                    "`#jinja2:` takes trim_blocks, lstrip_blocks and keep_trailing_newline, each True or False, \
                     newline_sequence, the prefixes of line statements and comments, and delimiters such as variable_start_string, not `{name}`"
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

    /// Returns how the parser treats white space.
    pub(super) fn manner(&self) -> Manner {
        let Self { trim_blocks, lstrip_blocks, keep_trailing_newline, .. } = *self;
        Manner { trim_blocks, lstrip_blocks, keep_trailing_newline, ..Manner::FILE }
    }

    /// Returns a template with Jinja's own delimiters instead of others.
    pub(super) fn usual<'t>(&self, template: &'t str) -> Cow<'t, str> {
        let has_lines = !self.line_statement_prefix.is_empty() || !self.line_comment_prefix.is_empty();
        if !has_lines && self.delimiters == Self::default().delimiters {
            return Cow::Borrowed(template);
        }
        let mut made = String::with_capacity(template.len());
        let mut rest = template;
        while let Some(first) = rest.chars().next() {
            let fitting = self.delimiters.iter().zip(USUAL).filter(|((begin, _), _)| rest.starts_with(begin.as_str()));
            let own = fitting.max_by_key(|((begin, _), _)| begin.len());
            if let Some(behind) = self.line(rest, &mut made) {
                rest = behind;
            } else if let Some(((begin, end), (usual_begin, usual_end))) = own {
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

    /// Converts the line statement or line comment at the start of `rest`, if there is one, and returns what follows it.
    fn line<'t>(&self, rest: &'t str, made: &mut String) -> Option<&'t str> {
        let text = rest.trim_start_matches([' ', '\t']);
        let behind = |prefix: &str| text.strip_prefix(prefix).filter(|_| !prefix.is_empty());
        let statement = behind(&self.line_statement_prefix)
            .filter(|_| made.is_empty() || made.ends_with('\n') || made.ends_with("\n+%}"));
        // If one prefix starts with the other, the longer one counts.
        if let Some(comment) = behind(&self.line_comment_prefix)
            && statement.is_none_or(|statement| statement.len() > comment.len())
        {
            return comment.get(comment.find('\n').unwrap_or(comment.len())..);
        }
        let (statement, rest) = statement.map(|line| line.split_once('\n').unwrap_or((line, "")))?;
        // Jinja also drops the empty lines that follow. They stay inside the tag, so that the lines keep their numbers.
        let empty = rest.split_inclusive('\n').take_while(|line| line.trim().is_empty()).map(str::len).sum();
        let (empty, rest) = rest.split_at_checked(empty)?;
        made.extend(["{% ", statement.trim().trim_end_matches(':'), empty, "\n+%}"]);
        Some(rest)
    }

    /// Returns what ends the lines of the template's own text.
    pub(super) fn line_end(&self) -> &str {
        self.newline_sequence.as_deref().unwrap_or("\n")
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
