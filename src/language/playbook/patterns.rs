//! Patterns and replacements in the notation of Python's `re`, as playbooks have them.

use std::mem::take;

use fancy_regex::{CompileError, Error, Regex, RegexBuilder};

/// The maximum size of a compiled pattern in bytes: the crate's default is 10 MiB, and `(x{100}){100}` takes about 1 MiB.
const SIZE: usize = 4 << 20;
/// The maximum number of steps back that a pattern with look-around or back-references may take in one text. All others need time that grows linearly.
const STEPS: usize = 200_000;

/// Why a pattern or a replacement can't be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct PatternError(String);

/// The flags that Python passes beside a pattern.
#[derive(Clone, Copy, Debug, Default)]
pub struct Flags {
    /// `re.IGNORECASE`
    pub ignore_case: bool,
    /// `re.MULTILINE`: `^` and `$` also match at each line.
    pub multi_line: bool,
    /// `re.DOTALL`: `.` also matches line breaks.
    pub dot_all: bool,
}

/// A compiled pattern.
#[derive(Clone, Debug)]
pub struct Pattern(Regex);

/// The groups of one match.
pub type Captures<'t> = fancy_regex::Captures<'t, str>;

impl Pattern {
    /// Compiles a pattern.
    ///
    /// # Errors
    /// When it is invalid or too large.
    pub fn new(pattern: &str, flags: Flags) -> Result<Self, PatternError> {
        // Python's `\Z` is `\z` in this engine.
        let built = RegexBuilder::new(&pattern.replace("\\Z", "\\z"))
            .case_insensitive(flags.ignore_case)
            .multi_line(flags.multi_line)
            .dot_matches_new_line(flags.dot_all)
            .delegate_size_limit(SIZE)
            .backtrack_limit(STEPS)
            .build();
        built.map(Self).map_err(|error| {
            if is_too_large(&error) {
                return PatternError("the pattern is too large".to_owned());
            }
            let told = error.to_string();
            // The first lines of the crate's message show the pattern; its last line says what is wrong.
            PatternError(format!("invalid pattern: {}", told.lines().last().unwrap_or_default()))
        })
    }

    /// Returns the names of the groups that have one.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.capture_names().flatten()
    }

    /// Whether the pattern matches anywhere in the text.
    ///
    /// # Errors
    /// When the pattern takes too many steps.
    pub fn is_match(&self, text: &str) -> Result<bool, PatternError> {
        self.0.is_match(text).map_err(|error| too_long(&error))
    }

    /// Returns the first match.
    ///
    /// # Errors
    /// When the pattern takes too many steps.
    pub fn captures<'t>(&self, text: &'t str) -> Result<Option<Captures<'t>>, PatternError> {
        self.0.captures(text).map_err(|error| too_long(&error))
    }

    /// Returns all matches, from left to right.
    pub fn all<'t>(&self, text: &'t str) -> impl Iterator<Item = Result<Captures<'t>, PatternError>> {
        self.0.captures_iter(text).map(|found| found.map_err(|error| too_long(&error)))
    }

    /// Replaces all matches; returns the new text and the number of matches.
    ///
    /// # Errors
    /// When the pattern takes too many steps, or the replacement names a group that is not there.
    pub fn replaced(&self, text: &str, replacement: &Replacement) -> Result<(String, usize), PatternError> {
        let (mut made, mut from, mut count) = (String::new(), 0, 0);
        for captures in self.all(text) {
            let captures = captures?;
            let Some(whole) = captures.get(0) else { continue };
            made.push_str(text.get(from..whole.start()).unwrap_or_default());
            made.push_str(&replacement.expanded(&captures)?);
            (from, count) = (whole.end(), count + 1);
        }
        made.push_str(text.get(from..).unwrap_or_default());
        Ok((made, count))
    }
}

fn is_too_large(error: &Error) -> bool {
    let Error::CompileError(error) = error else { return false };
    matches!(&**error, CompileError::InnerError(error) if error.size_limit().is_some())
}

fn too_long(error: &Error) -> PatternError {
    PatternError(format!("the pattern takes too long: {error}"))
}

/// Returns a group by number or name; a group that did not take part in the match is empty.
///
/// # Errors
/// When there is no such group.
pub fn group<'t>(captures: &Captures<'t>, name: &str) -> Result<&'t str, PatternError> {
    let found = match name.parse::<usize>() {
        Ok(index) if index < captures.len() => captures.get(index),
        Ok(_) => return Err(PatternError(format!("the pattern has no group {name}"))),
        Err(_) => captures.name(name),
    };
    Ok(found.map_or("", |found| found.as_str()))
}

/// A replacement: text, and groups of the match.
#[derive(Clone, Debug)]
pub struct Replacement(Vec<Piece>);

#[derive(Clone, Debug)]
enum Piece {
    Text(String),
    Group(String),
}

impl Replacement {
    /// Reads a replacement like Python: `\1`, `\g<1>`, `\g<name>`, `\n`, `\\`.
    ///
    /// # Errors
    /// When a backslash has nothing or an unknown letter behind it, or `\g` no name.
    pub fn new(text: &str) -> Result<Self, PatternError> {
        let wrong = |what: &str| PatternError(what.to_owned());
        let (mut found, mut plain, mut rest) = (Vec::new(), String::new(), text);
        while let Some(at) = rest.find('\\') {
            plain.push_str(rest.get(..at).unwrap_or_default());
            rest = rest.get(at + 1..).unwrap_or_default();
            let next = rest.chars().next().ok_or_else(|| wrong("the replacement ends in a backslash"))?;
            let mut size = next.len_utf8();
            if let Some((character, digits)) = octal(rest) {
                plain.push(character);
                rest = rest.get(digits..).unwrap_or_default();
                continue;
            }
            let group = if next.is_ascii_digit() {
                size = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len()).min(2);
                rest.get(..size)
            } else if next == 'g' {
                let name = rest.strip_prefix("g<").and_then(|tail| tail.split_once('>')).map(|(name, _)| name);
                let name = name.ok_or_else(|| wrong("the replacement has `\\g` without `<group>`"))?;
                size = name.len() + 3;
                Some(name)
            } else {
                None
            };
            match group {
                Some(name) => found.extend([Piece::Text(take(&mut plain)), Piece::Group(name.to_owned())]),
                None => match escaped(next) {
                    Some(character) => plain.push(character),
                    None if next.is_ascii_alphabetic() => {
                        return Err(wrong(&format!("bad escape \\{next} in the replacement")));
                    }
                    None => plain.extend(['\\', next]),
                },
            }
            rest = rest.get(size..).unwrap_or_default();
        }
        plain.push_str(rest);
        found.push(Piece::Text(plain));
        Ok(Self(found))
    }

    /// Returns the text for a match.
    ///
    /// # Errors
    /// When the pattern has no group of that number.
    pub fn expanded(&self, captures: &Captures<'_>) -> Result<String, PatternError> {
        let piece = |piece: &Piece| match piece {
            Piece::Text(text) => Ok(text.clone()),
            Piece::Group(name) => group(captures, name).map(str::to_owned),
        };
        self.0.iter().map(piece).collect()
    }
}

/// Returns the character that a backslash and this one stand for.
fn escaped(letter: char) -> Option<char> {
    "\\abfnrtv"
        .chars()
        .zip("\\\x07\x08\x0c\n\r\t\x0b".chars())
        .find(|(known, _)| *known == letter)
        .map(|(_, meant)| meant)
}

/// Reads the octal number that a text begins with, and counts its digits. It is one if it begins with 0 or has three digits; otherwise it names a group.
fn octal(text: &str) -> Option<(char, usize)> {
    let digits = text.bytes().take(3).take_while(|digit| (b'0'..=b'7').contains(digit)).count();
    let number = text.get(..digits).filter(|number| digits == 3 || number.starts_with('0'))?;
    Some((char::from(u8::from_str_radix(number, 8).ok()?), digits))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replaced(pattern: &str, by: &str, text: &str) -> Result<(String, usize), PatternError> {
        Pattern::new(pattern, Flags::default())?.replaced(text, &Replacement::new(by)?)
    }

    #[test]
    fn matches_are_replaced_as_python_does() {
        assert_eq!(replaced(r"(\w+)=(?P<value>\w+)", r"\g<value>:\1", "a=1 b=2").unwrap(), ("1:a 2:b".to_owned(), 2));
        assert_eq!(replaced(r"a(?!b)", "x", "ab ac").unwrap(), ("ab xc".to_owned(), 1));
        assert_eq!(replaced(r"(?<=a)b", "x", "ab cb").unwrap(), ("ax cb".to_owned(), 1));
        assert_eq!(replaced(r"(a)\1", "x", "aa a").unwrap(), ("x a".to_owned(), 1));
        assert!(replaced("a", r"\3", "a").unwrap_err().to_string().contains("no group 3"));
        assert!(replaced("a", "\\", "a").is_err() && replaced("(", "", "a").is_err());
    }

    #[test]
    fn a_pattern_that_goes_back_too_often_is_an_error() {
        let text = format!("{}b", "a".repeat(5000));
        let pattern = Pattern::new(r"(?=(a+)+$)(a*)*\1x", Flags::default()).unwrap();
        assert!(pattern.is_match(&text).unwrap_err().to_string().contains("too long"));
        assert!(Pattern::new("((x{100}){100}){100}", Flags::default()).unwrap_err().to_string().contains("too large"));
    }
}
