//! Makes text from hosts and files harmless for a terminal: characters that move, hide or reorder text are shown as escapes.

use unicode_width::UnicodeWidthChar;

/// Maximum number of zero-width marks after one character: enough for the stacked accents of any written language (Vietnamese has two), too few
/// to paint over the lines above.
const MARKS: usize = 3;

/// Escapes text of several lines: newlines are kept, and tabs become spaces up to the next eighth column.
#[must_use]
pub fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let (mut column, mut before) = (0, Before::default());
    // A line that ends in CR LF is an ordinary line; a lone CR would overwrite it.
    let text = text.replace("\r\n", "\n");
    for c in text.chars() {
        match c {
            '\n' => {
                out.push('\n');
                column = 0;
            }
            '\t' => {
                let spaces = 8 - column % 8;
                out.extend(std::iter::repeat_n(' ', spaces));
                column += spaces;
            }
            c => column += push(&mut out, c, &mut before),
        }
    }
    out
}

/// Escapes text for one line: newlines and tabs are shown as `\n` and `\t`.
#[must_use]
pub fn escaped_line(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut before = Before::default();
    for c in text.chars() {
        match c {
            '\n' => out.push_str("\\n"),
            '\t' => out.push_str("\\t"),
            c => {
                push(&mut out, c, &mut before);
            }
        }
    }
    out
}

/// Whether a terminal might do anything with the character other than show it.
pub(super) fn is_unsafe(c: char) -> bool {
    // Control characters of C0, DEL and C1 (0x9b is an 8-bit CSI).
    c.is_control()
        || matches!(c,
            // Soft hyphen, Arabic letter mark, Mongolian vowel separator, Hangul fillers: invisible.
            '\u{ad}' | '\u{61c}' | '\u{115f}' | '\u{1160}' | '\u{180b}'..='\u{180f}' | '\u{3164}' | '\u{ffa0}'
            // Zero width, direction marks, line and paragraph separators, embeddings and overrides, isolates.
            | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}'
            // Byte order mark, variation selectors, interlinear annotation, specials.
            | '\u{feff}' | '\u{fe00}'..='\u{fe0f}' | '\u{fff0}'..='\u{fffb}'
            // Tags and further variation selectors: invisible text.
            | '\u{e0000}'..='\u{e0fff}')
}

/// The text before a character.
#[derive(Default)]
struct Before {
    last: Option<char>,
    /// The number of zero-width marks so far.
    marks: usize,
}

/// Whether the character joins, separates or modifies the previous one, as Persian and Indian scripts and emoji need it; elsewhere it would hide.
fn belongs_to(c: char, last: char) -> bool {
    let pictured = |c| matches!(c, '\u{2190}'..='\u{2bff}' | '\u{1f000}'..='\u{1faff}');
    match c {
        '\u{200c}' | '\u{200d}' => {
            matches!(last, '\u{600}'..='\u{fff}' | '\u{1780}'..='\u{17ff}' if !is_unsafe(last))
                || pictured(last)
                || last == '\u{fe0f}'
        }
        '\u{fe0f}' => pictured(last),
        _ => false,
    }
}

/// Appends the character or its escape, and returns the number of columns it takes.
fn push(out: &mut String, c: char, before: &mut Before) -> usize {
    let width = c.width().unwrap_or(0);
    before.marks = if width == 0 { before.marks + 1 } else { 0 };
    let last = before.last.replace(c);
    let safe = !is_unsafe(c) || last.is_some_and(|last| belongs_to(c, last));
    if safe && before.marks <= MARKS {
        out.push(c);
        return width;
    }
    let escape = if c.is_ascii() { format!("\\x{:02x}", u32::from(c)) } else { format!("\\u{{{:x}}}", u32::from(c)) };
    out.push_str(&escape);
    escape.len()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn shows_a_cleared_screen_as_text() {
        assert_eq!(escaped("\u{1b}[2J"), "\\x1b[2J");
        assert_eq!(escaped("FAILED\rOK    "), "FAILED\\x0dOK    ");
        assert_eq!(escaped("\u{1b}]52;c;AAAA\u{7}"), "\\x1b]52;c;AAAA\\x07");
        assert_eq!(escaped("\u{9b}31m \u{85} \u{2028}"), "\\u{9b}31m \\u{85} \\u{2028}");
    }

    #[test]
    fn shows_what_reorders_or_hides() {
        assert_eq!(escaped("a\u{202e}b\u{200b}c\u{feff}"), "a\\u{202e}b\\u{200b}c\\u{feff}");
    }

    #[test]
    fn keeps_lines_accents_and_wide_characters() {
        assert_eq!(escaped("größe e\u{301} 漢字 🦀\r\n\tb\tc"), "größe e\u{301} 漢字 🦀\n        b       c");
        assert_eq!(escaped_line("a\nb\tc"), "a\\nb\\tc");
    }

    #[test]
    fn keeps_joiners_only_in_persian_names_and_emoji() {
        for text in ["می\u{200c}خواهم", "क्\u{200d}ष", "👩\u{200d}💻", "❤\u{fe0f}\u{200d}🔥"] {
            assert_eq!(escaped_line(text), text);
        }
        assert_eq!(escaped_line("ro\u{200d}ot \u{fe0f}"), "ro\\u{200d}ot \\u{fe0f}");
        assert_eq!(escaped_line("م\u{200c}\u{200c}"), "م\u{200c}\\u{200c}");
    }

    #[test]
    fn stops_a_flood_of_accents() {
        let flood = format!("a{}", "\u{301}".repeat(500));
        assert_eq!(escaped(&flood).chars().filter(|c| *c == '\u{301}').count(), MARKS);
    }

    proptest! {
        /// Bytes from a host or a file never control the terminal.
        #[test]
        fn no_raw_control_gets_through(text in ".*|\\PC*|[\\x00-\\x20\\x7f-\\u{9f}\\u{2000}-\\u{2070}]*") {
            let is_raw = |c: char| is_unsafe(c) && !matches!(c, '\u{200c}' | '\u{200d}' | '\u{fe0f}');
            prop_assert!(!escaped(&text).chars().any(|c| c != '\n' && is_raw(c)));
            prop_assert!(!escaped_line(&text).chars().any(is_raw));
        }

        #[test]
        fn printable_ascii_is_unchanged(text in "[ -~\n]*") {
            prop_assert_eq!(escaped(&text), text);
        }
    }
}
