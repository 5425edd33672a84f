//! Display of faults in an input text, as compilers do it: the place, the line, a caret, and what to do.

use std::ops::Range;

use annotate_snippets::renderer::DecorStyle;
use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};

use super::console;
use super::exit::Exit;
use crate::engine::Run;
use crate::inventory::{Place, Problem};
use crate::report::{Style, escaped_line};

/// Number of characters of the faulty line to show on either side: more does not fit a terminal, and a file may be a single line.
const AROUND: usize = 200;

/// Maximum number of problems to show; if the wrong file was given, hundreds do not help.
const MOST: usize = 20;

/// The first word of every warning, as in Ansible.
const WARNING: &str = "[WARNING]";

/// Prints the problems on standard error and returns "invalid input".
pub(super) fn refuse(problems: &[Problem]) -> Exit {
    console::say(&shown(problems, Style::for_terminal(console::error_is_terminal())));
    Exit::INPUT
}

/// Prints the findings that do not refuse the run, on standard error. A plan lists them itself.
pub(super) fn warn(run: &Run) {
    if run.options.command != "plan" {
        warn_of(run.doubts(), "; the task will fail if it runs");
        warn_of(run.cautions(), "");
    }
}

/// Prints problems as warnings on standard error, with this end of each message.
pub(super) fn warn_of(problems: &[Problem], end: &str) {
    if !problems.is_empty() {
        let style = Style::for_terminal(console::error_is_terminal());
        console::say(&all(problems, Level::WARNING.with_name(WARNING), end, style));
    }
}

/// Returns the problems as text.
pub(super) fn shown(problems: &[Problem], style: Style) -> String {
    all(problems, Level::ERROR, "", style)
}

/// Returns the problems as text, with this level and this end of each message.
fn all(problems: &[Problem], level: Level<'static>, end: &str, style: Style) -> String {
    let renderer = if style.colour { Renderer::styled() } else { Renderer::plain() }.decor_style(DecorStyle::Ascii);
    let alike = alike(problems);
    let mut text: Vec<String> =
        alike.iter().take(MOST).map(|(first, more)| one(first, more, &level, end, &renderer)).collect();
    if alike.len() > MOST {
        let word = if level == Level::ERROR { "error" } else { WARNING };
        text.push(format!("{word}: {} more problems", alike.len() - MOST));
    }
    text.join("\n\n") + "\n"
}

/// Groups equal problems with all their places: a variable that is used five times is one mistake.
fn alike(problems: &[Problem]) -> Vec<(&Problem, Vec<&Place>)> {
    let mut all: Vec<(&Problem, Vec<&Place>)> = Vec::new();
    for problem in problems {
        let same = |(first, _): &&mut (&Problem, Vec<&Place>)| {
            first.message == problem.message
                && first.help == problem.help
                && first.place.source.name == problem.place.source.name
                && first.related.is_none()
                && problem.related.is_none()
        };
        match all.iter_mut().find(same) {
            Some((_, more)) => more.push(&problem.place),
            None => all.push((problem, Vec::new())),
        }
    }
    all
}

fn one(problem: &Problem, more: &[&Place], level: &Level<'static>, end: &str, renderer: &Renderer) -> String {
    let excerpt = Excerpt::of(&problem.place);
    let mut group = level
        .clone()
        .primary_title(escaped_line(&problem.message) + end)
        .element(excerpt.snippet(AnnotationKind::Primary, String::new()));
    if let Some((place, label)) = &problem.related {
        group = group.element(Excerpt::of(place).snippet(AnnotationKind::Context, escaped_line(label)));
    }
    let mut group: Group<'_> = match &problem.help {
        Some(help) => group.element(Level::HELP.message(escaped_line(help))),
        None => group,
    };
    let mut lines: Vec<usize> = more.iter().map(|place| place.line_col().0).collect();
    lines.dedup();
    if !lines.is_empty() {
        let all = lines.len();
        let shown: Vec<String> = lines.iter().take(MOST).map(ToString::to_string).collect();
        let rest = if all > MOST { format!(" and {} more", all - MOST) } else { String::new() };
        let word = if all == 1 { "line" } else { "lines" };
        group = group.element(Level::NOTE.message(format!("the same in {word} {}{rest}", shown.join(", "))));
    }
    renderer.render(&[group])
}

/// The line of a place, made harmless for a terminal, and the place within it.
struct Excerpt {
    path: String,
    line: usize,
    text: String,
    span: Range<usize>,
}

impl Excerpt {
    fn of(place: &Place) -> Self {
        if place.source.is_secret() {
            let text = "(encrypted)".to_owned();
            let path = escaped_line(&place.source.name.to_string_lossy());
            return Self { path, line: place.line_col().0, span: 0..text.len(), text };
        }
        let source = place.source.text.as_str();
        let (before, rest) = source.split_at_checked(place.start).unwrap_or((source, ""));
        let line_start = before.rfind('\n').map_or(0, |at| at + 1);
        let before = before.get(line_start..).unwrap_or_default();
        let line = rest.split('\n').next().unwrap_or_default().trim_end_matches('\r');
        let length = (place.end - place.start).min(line.len());
        let (marked, after) = line.split_at_checked(length).unwrap_or((line, ""));
        let mut text = last(before, AROUND);
        let start = text.len();
        text.push_str(&harmless(marked.chars().take(AROUND)));
        let span = start..text.len();
        text.push_str(&harmless(after.chars().take(AROUND)));
        Self { path: escaped_line(&place.source.name.to_string_lossy()), line: place.line_col().0, text, span }
    }

    fn snippet(&self, kind: AnnotationKind, label: String) -> Snippet<'static, annotate_snippets::Annotation<'static>> {
        let annotation = kind.span(self.span.clone());
        let annotation = if label.is_empty() { annotation } else { annotation.label(label) };
        Snippet::source(self.text.clone()).line_start(self.line).path(self.path.clone()).annotation(annotation)
    }
}

/// Returns the last characters of a text.
fn last(text: &str, count: usize) -> String {
    let skipped = text.chars().count().saturating_sub(count);
    harmless(text.chars().skip(skipped))
}

/// Replaces every character that acts on a terminal by U+FFFD, so that each takes one column and the caret is in the right place.
fn harmless(text: impl Iterator<Item = char>) -> String {
    text.map(|c| match c {
        '\t' => ' ',
        c if escaped_line(c.encode_utf8(&mut [0; 4])).chars().eq([c]) => c,
        _ => char::REPLACEMENT_CHARACTER,
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::inventory::Source;

    fn plain(problem: Problem) -> String {
        shown(&[problem], Style { colour: false })
    }

    #[test]
    fn shows_the_line_a_caret_and_what_to_do() {
        let source = Source::new("site.yml", "- name: x\n  hots: all\n  tasks: []\n");
        let place = Place::new(&source, 12, 16);
        let text = plain(Problem::new(&place, "unknown keyword `hots`").help("did you mean `hosts`?"));
        let expected = "error: unknown keyword `hots`
 --> site.yml:2:3
  |
2 |   hots: all
  |   ^^^^
  |
  = help: did you mean `hosts`?
";
        assert_eq!(text, expected);
    }

    #[test]
    fn shows_the_related_place_of_another_file() {
        let here = Source::new("b.yml", "x: 1\n");
        let there = Source::new("a.yml", "y: 1\nx: 2\n");
        let problem = Problem::new(&Place::new(&here, 0, 1), "given twice")
            .related(&Place::new(&there, 5, 6), "first defined here");
        let text = plain(problem);
        assert!(text.contains(" --> b.yml:1:1"), "{text}");
        assert!(text.contains("a.yml:2:1"), "{text}");
        assert!(text.contains("- first defined here"), "{text}");
    }

    #[test]
    fn shows_several_problems_but_not_hundreds() {
        let source = Source::new("p", "abc");
        let problems = (0..50).map(|n| Problem::new(&Place::new(&source, 0, 1), format!("bad {n}")));
        let text = shown(&problems.collect::<Vec<_>>(), Style { colour: false });
        assert_eq!(text.matches("error: bad").count(), MOST);
        assert!(text.ends_with("error: 30 more problems\n"));
    }

    #[test]
    fn one_mistake_in_several_lines_is_shown_once() {
        let source = Source::new("p", "x\nx\nx\n");
        let problems: Vec<Problem> =
            [0, 2, 4].map(|at| Problem::new(&Place::new(&source, at, at + 1), "no x").help("define it")).into();
        let text = shown(&problems, Style { colour: false });
        assert_eq!(text.matches("error: no x").count(), 1, "{text}");
        assert!(text.contains("= note: the same in lines 2, 3"), "{text}");
    }

    #[test]
    fn a_place_at_the_end_of_an_empty_text_is_shown() {
        let source = Source::new("empty.yml", "");
        let text = plain(Problem::new(&Place::new(&source, 0, 0), "no plays"));
        assert!(text.starts_with("error: no plays\n --> empty.yml:1:1"), "{text}");
    }

    #[test]
    fn only_part_of_a_very_long_line_is_shown() {
        let source = Source::new("p", "x".repeat(1 << 20));
        let text = plain(Problem::new(&Place::new(&source, 500_000, 900_000), "bad"));
        assert!(text.len() < 3000, "{}", text.len());
    }

    proptest! {
        #[test]
        fn no_input_controls_the_terminal(text in "[\\x00-\\x20\\x7f-\\u{9f}\\u{2000}-\\u{2070}\\u{feff}aü漢]{0,40}", start in 0usize..80, size in 0usize..20) {
            let source = Source::new(&text, text.clone());
            let place = Place::new(&source, start, start + size);
            let problem = Problem::new(&place, text.clone()).help(text.clone()).related(&place, text);
            let out = plain(problem);
            let raw: Vec<char> = out.chars().filter(|c| *c != '\n' && (c.is_control() || matches!(c, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{feff}'))).collect();
            prop_assert!(raw.is_empty(), "{:?} in {:?}", raw, out);
        }
    }
}
