//! The lines of one section.

/// How lines are written.
#[derive(Clone, Copy, Debug)]
pub(super) struct Style {
    /// The sign between an option and its value.
    pub(super) sign: &'static str,
    /// Whether a line stays as it is if only its blanks differ.
    pub(super) keeps_blanks: bool,
    /// Whether an option may stand alone.
    pub(super) may_lack_value: bool,
    /// Whether a comment with the option becomes the option.
    pub(super) wakes_comments: bool,
}

impl Style {
    fn line(self, option: &str, value: &str) -> String {
        format!("{option}{}{value}\n", self.sign)
    }

    /// Returns the lines for an option with these values.
    pub(super) fn lines(self, option: &str, values: &[String]) -> Vec<String> {
        if values.is_empty() && self.may_lack_value {
            return vec![format!("{option}\n")];
        }
        values.iter().map(|value| self.line(option, value)).collect()
    }
}

/// A line with an option.
pub(super) struct Entry<'l> {
    /// Whether the line is a comment.
    is_comment: bool,
    /// Whether it has a `=`.
    has_sign: bool,
    pub(super) value: &'l str,
}

/// Returns what a line says of an option; `None` if it is about something else.
pub(super) fn entry<'l>(option: &str, line: &'l str) -> Option<Entry<'l>> {
    let line = line.trim();
    let (is_comment, rest) = match line.strip_prefix(['#', ';']) {
        Some(rest) => (true, rest.trim_start()),
        None => (false, line),
    };
    let rest = rest.strip_prefix(option)?.trim_start();
    match rest.strip_prefix('=') {
        Some(value) => Some(Entry { is_comment, has_sign: true, value: value.trim() }),
        None => rest.is_empty().then_some(Entry { is_comment, has_sign: false, value: "" }),
    }
}

/// A line, and whether it was settled already.
struct Line {
    text: String,
    is_settled: bool,
}

impl Line {
    /// Returns what the line says of an option, unless it was settled.
    fn open(&self, option: &str, style: Style) -> Option<Entry<'_>> {
        entry(option, &self.text).filter(|entry| !self.is_settled && (style.wakes_comments || !entry.is_comment))
    }
}

pub(super) struct Section {
    lines: Vec<Line>,
    msg: &'static str,
}

impl Section {
    pub(super) fn new(lines: Vec<String>) -> Self {
        Self { lines: lines.into_iter().map(|text| Line { text, is_settled: false }).collect(), msg: "OK" }
    }

    pub(super) fn into_lines(self) -> Vec<String> {
        self.lines.into_iter().map(|line| line.text).collect()
    }

    /// Gives an option these values.
    pub(super) fn set(&mut self, option: &str, values: &[String], exclusive: bool, style: Style) -> &'static str {
        let mut left = values.to_vec();
        let mut stands_alone = false;
        for line in &mut self.lines {
            let Some(found) = line.open(option, style).map(|entry| entry.value.to_owned()) else { continue };
            let new = if let Some(at) = left.iter().position(|value| *value == found) {
                left.remove(at);
                if found.is_empty() && style.may_lack_value {
                    format!("{option}\n")
                } else {
                    style.line(option, &found)
                }
            } else if values.is_empty() && style.may_lack_value {
                stands_alone = true;
                format!("{option}\n")
            } else {
                continue;
            };
            settle(line, new, style, &mut self.msg);
            if stands_alone {
                break;
            }
        }
        if exclusive && !style.may_lack_value {
            // A comment without `=` is a text about the option, not the option.
            let is_option =
                |line: &Line| line.open(option, style).is_some_and(|entry| entry.has_sign || !entry.is_comment);
            for line in self.lines.iter_mut().filter(|line| is_option(line)) {
                if left.is_empty() {
                    break;
                }
                let value = left.remove(0);
                settle(line, style.line(option, &value), style, &mut self.msg);
            }
            let before = self.lines.len();
            let mut number = 0;
            self.lines.retain(|line| {
                number += 1;
                number == 1 && line.text.starts_with('[') || !is_option(line)
            });
            if self.lines.len() != before {
                self.msg = "option changed";
            }
        }
        let missing = if stands_alone || (left.is_empty() && !values.is_empty()) {
            Vec::new()
        } else {
            style.lines(option, &left)
        };
        if !missing.is_empty() {
            // Behind the last line that says something.
            let says = |line: &Line| !matches!(line.text.trim_start().chars().next(), None | Some('#' | ';'));
            let at = self.lines.iter().rposition(says).map_or(0, |last| last + 1);
            let missing = missing.into_iter().map(|text| Line { text, is_settled: true });
            self.lines.splice(at..at, missing);
            self.msg = "option added";
        }
        self.msg
    }

    /// Removes an option, or only its lines with these values.
    pub(super) fn unset(&mut self, option: &str, values: &[String], exclusive: bool) -> &'static str {
        let before = self.lines.len();
        let goes = |text: &str| {
            let active = entry(option, text).filter(|entry| !entry.is_comment);
            active.is_some_and(|entry| exclusive || values.iter().any(|value| *value == entry.value))
        };
        self.lines.retain(|line| !goes(&line.text));
        if self.lines.len() == before { "OK" } else { "option changed" }
    }

    /// Removes the whole section.
    pub(super) fn clear(&mut self) -> &'static str {
        if self.lines.is_empty() {
            return "OK";
        }
        self.lines.clear();
        "section removed"
    }
}

/// Gives a line its new text.
fn settle(line: &mut Line, new: String, style: Style, msg: &mut &'static str) {
    let bare = |text: &str| text.split('=').map(str::trim).collect::<Vec<_>>().join("=");
    line.is_settled = true;
    if line.text != new && !(style.keeps_blanks && bare(&line.text) == bare(&new)) {
        line.text = new;
        *msg = "option changed";
    }
}
