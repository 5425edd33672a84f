//! `--diff`: shows changes as a unified diff.

use std::ops::Range;
use std::time::{Duration, Instant};

use similar::DiffOp;
use similar::algorithms::{Capture, Compact, IdentifyDistinct, Replace, myers};

use crate::events::Diff;
use crate::report::escape::{escaped, escaped_line};
use crate::report::style::{Style, Tone};

/// Maximum size of a text that is compared line by line: 1 MiB. Ansible stops at 104,448 bytes; the limit here is for the time needed, at most
/// a second.
const LARGEST: usize = 1 << 20;

/// Time limit of a comparison, after which a longer diff is accepted.
const DEADLINE: Duration = Duration::from_secs(1);

/// Returns the diff as text that ends in a newline.
pub(super) fn shown(diff: &Diff, style: Style) -> String {
    let path = escaped_line(&diff.path);
    if diff.before.len() + diff.after.len() > LARGEST {
        let (before, after) = (diff.before.len(), diff.after.len());
        return format!(
            "--- before: {path}\n+++ after: {path}\n({before} bytes before, {after} after: too large to show)\n"
        );
    }
    let (before, after) = (escaped(&diff.before), escaped(&diff.after));
    let hunks = hunks(&before, &after);
    if hunks.is_empty() {
        // An empty file may be new.
        return format!("{path}: {}\n", if after.is_empty() { "empty" } else { "same content" });
    }
    let unified = format!("--- before: {path}\n+++ after: {path}\n{hunks}");
    let painted = unified.lines().map(|line| match line.chars().next() {
        Some('+') => style.paint(Tone::Ok, line),
        Some('-') => style.paint(Tone::Failed, line),
        Some('@') => style.paint(Tone::Skipped, line),
        _ => line.to_owned(),
    });
    painted.map(|line| line + "\n").collect()
}

/// Compares two texts line by line, and returns the hunks, with three lines around each change. `similar::TextDiff` does the same, but compiling its five
/// algorithms for each kind of text takes a tenth of the time of a release build.
fn hunks(before: &str, after: &str) -> String {
    let (before, after) = (lines(before), lines(after));
    let lines = IdentifyDistinct::<u32>::new(&before, 0..before.len(), &after, 0..after.len());
    let (old, new) = (lines.old_lookup(), lines.new_lookup());
    let mut found = Compact::new(Replace::new(Capture::new()), old, new);
    let end = Some(Instant::now() + DEADLINE);
    let Ok(()) = myers::diff_deadline(&mut found, old, lines.old_range(), new, lines.new_range(), end);
    let mut text = String::new();
    for hunk in found.into_inner().into_inner().into_grouped_ops(3) {
        let (Some(first), Some(last)) = (hunk.first(), hunk.last()) else { continue };
        let old = range(&(first.old_range().start..last.old_range().end));
        let new = range(&(first.new_range().start..last.new_range().end));
        text.push_str(&format!("@@ -{old} +{new} @@\n"));
        for part in &hunk {
            if let DiffOp::Equal { .. } = part {
                write(&mut text, ' ', &before, part.old_range());
            } else {
                write(&mut text, '-', &before, part.old_range());
                write(&mut text, '+', &after, part.new_range());
            }
        }
    }
    text
}

fn lines(text: &str) -> Vec<&str> {
    text.split_inclusive('\n').collect()
}

/// Returns a range of lines as diff(1) writes it: an empty one is behind the line that it names, and the length 1 is left out.
fn range(lines: &Range<usize>) -> String {
    match lines.len() {
        0 => format!("{},0", lines.start),
        1 => format!("{}", lines.start + 1),
        length => format!("{},{length}", lines.start + 1),
    }
}

fn write(text: &mut String, mark: char, lines: &[&str], part: Range<usize>) {
    for line in lines.get(part).unwrap_or_default() {
        text.push(mark);
        text.push_str(line);
        if !line.ends_with('\n') {
            text.push_str("\n\\ No newline at end of file\n");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(before: &str, after: &str) -> String {
        let (path, before, after) = ("/x".to_owned(), before.to_owned(), after.to_owned());
        shown(&Diff { path, before, after }, Style { colour: false })
    }

    /// Each of these is what `diff -U 3` of GNU diffutils 3.8 prints below its header.
    #[test]
    fn hunks_are_those_of_diff() {
        let head = "--- before: /x\n+++ after: /x\n";
        for (before, after, hunks) in [
            ("", "a\n", "@@ -0,0 +1 @@\n+a\n"),
            ("a\n", "", "@@ -1 +0,0 @@\n-a\n"),
            ("a\nb", "a\nc\n", "@@ -1,2 +1,2 @@\n a\n-b\n\\ No newline at end of file\n+c\n"),
            (
                "1\n2\n3\n4\n5\n6\n7\n8\n9\n",
                "0\n1\n2\n3\n4\n5\n6\n7\n8\n",
                "@@ -1,3 +1,4 @@\n+0\n 1\n 2\n 3\n@@ -6,4 +7,3 @@\n 6\n 7\n 8\n-9\n",
            ),
        ] {
            assert_eq!(of(before, after), format!("{head}{hunks}"));
        }
        assert_eq!(of("a\n", "a\n"), "/x: same content\n");
        assert_eq!(of("", ""), "/x: empty\n");
    }
}
