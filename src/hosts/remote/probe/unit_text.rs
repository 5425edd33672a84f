//! Reads a unit's files before systemd does, to learn how the service would start its program.
//!
//! The rules are those of systemd.syntax(7), systemd.service(5) and systemd.exec(5). A text whose meaning is not certain is refused, never guessed.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::remote::RemotePath;
use crate::remote::shell::is_variable;

/// Settings that determine the user, the folder and the visible files of a program. They are only compared, not applied.
pub const SURROUNDINGS: &[&str] = &[
    "BindPaths",
    "BindReadOnlyPaths",
    "BusName",
    "DynamicUser",
    "ExtensionDirectories",
    "ExtensionImages",
    "Group",
    "InaccessiblePaths",
    "MountImages",
    "PAMName",
    "PassEnvironment",
    "PrivateTmp",
    "PrivateUsers",
    "ProtectHome",
    "ProtectSystem",
    "ReadOnlyPaths",
    "ReadWritePaths",
    "RootDirectory",
    "RootImage",
    "TemporaryFileSystem",
    "UnsetEnvironment",
    "User",
    "WorkingDirectory",
];

/// The position of a word of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WordPlace {
    /// The index of the file, in the order in which the files were read.
    pub file: usize,
    /// The word's bytes in that file, including quotes.
    pub word: Range<usize>,
    /// The position of each byte of the word as read: one byte, or two for a character behind a backslash.
    pub bytes: Vec<Range<usize>>,
    /// The bytes of the setting's line, including its continuation lines and the last line end.
    pub line: Range<usize>,
}

/// How a service starts, according to the texts of its files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceText {
    specifiers: Specifiers,
    /// Whether a specifier other than `%%` was expanded, or a continued line contains a comment.
    specified: bool,
    /// The number of files that were read.
    files: usize,
    starts: Vec<(Vec<String>, Vec<WordPlace>)>,
    /// The positions of the shell's own words, if `starts` has the command inside its text.
    shell_places: Option<Vec<WordPlace>>,
    environment: Vec<(String, String)>,
    environment_places: Vec<WordPlace>,
    environment_files: Vec<(RemotePath, bool)>,
    kind: Option<String>,
    surroundings: BTreeMap<String, Vec<String>>,
}

impl ServiceText {
    /// For a unit with these specifier values; [`ServiceText::default`] only knows `%%`.
    #[must_use]
    pub fn of(specifiers: Specifiers) -> Self {
        Self { specifiers, ..Self::default() }
    }

    /// Whether the texts contain specifiers other than `%%`, or comments inside a continued line, which systemd may read differently.
    #[must_use]
    pub fn has_specifiers(&self) -> bool {
        self.specified
    }

    /// Reads one more file. The order is systemd's: the unit's own file first, then its drop-ins in the order of their names.
    ///
    /// # Errors
    /// The part of the text whose meaning is not certain.
    pub fn read(&mut self, text: &str) -> Result<(), String> {
        let mut section = String::new();
        for line in logical_lines(text)? {
            self.specified |= line.commented;
            if let Some(name) = line.text.strip_prefix('[') {
                let name = name.strip_suffix(']').ok_or_else(|| format!("`{}` is not a section header", line.text))?;
                section = name.to_owned();
                continue;
            }
            let (name, value) = line.text.split_once('=').ok_or_else(|| format!("`{}` is not a setting", line.text))?;
            match section.as_str() {
                "" => return Err(format!("`{}` comes before any section", line.text)),
                "Service" => {
                    let (name, value) = (name.trim_end(), value.trim_start());
                    self.set(name, value, &line).map_err(|why| format!("{name}={value}: {why}"))?;
                }
                _ => {}
            }
        }
        self.files += 1;
        Ok(())
    }

    /// Applies a setting; `value` is the end of the line.
    fn set(&mut self, name: &str, value: &str, line: &Line) -> Result<(), String> {
        match name {
            "ExecStart" if value.is_empty() => self.starts.clear(),
            "ExecStart" => {
                let words = self.words(value)?;
                let places = words.iter().map(|word| self.place(line, value, word)).collect();
                self.starts.push((words.into_iter().map(|word| word.text).collect(), places));
            }
            "Environment" if value.is_empty() => {
                self.environment.clear();
                self.environment_places.clear();
            }
            "Environment" => {
                for word in self.words(value)? {
                    let pair = word.text.split_once('=').filter(|(name, _)| is_variable(name));
                    let (name, set) = pair.ok_or_else(|| format!("`{}` does not set a variable", word.text))?;
                    self.environment.push((name.to_owned(), set.to_owned()));
                    self.environment_places.push(self.place(line, value, &word));
                }
            }
            "EnvironmentFile" if value.is_empty() => self.environment_files.clear(),
            "EnvironmentFile" => {
                let (path, optional) = value.strip_prefix('-').map_or((value, false), |path| (path, true));
                let path = self.specifiers.put_into(path)?;
                self.specified |= value.replace("%%", "").contains('%');
                let plain = !path.contains(['\\', '"', '\'']) && !path.contains(char::is_whitespace);
                let path = RemotePath::from_absolute(&path).filter(|_| plain);
                self.environment_files
                    .push((path.ok_or("expected one absolute path without quotes or blanks")?, optional));
            }
            "Type" => self.kind = Some(value.to_owned()).filter(|kind| !kind.is_empty()),
            _ if SURROUNDINGS.contains(&name) => {
                self.surroundings.entry(name.to_owned()).or_default().push(value.to_owned());
            }
            _ => {}
        }
        Ok(())
    }

    fn words(&mut self, value: &str) -> Result<Vec<Word>, String> {
        self.specified |= value.replace("%%", "").contains('%');
        words(value, &self.specifiers)
    }

    fn place(&self, line: &Line, value: &str, word: &Word) -> WordPlace {
        let before = line.text.len() - value.len();
        let at = |byte: usize| line.at.get(before + byte).copied().unwrap_or(line.whole.end);
        let of = |bytes: &Range<usize>| at(bytes.start)..at(bytes.end - 1) + 1;
        let bytes = word.bytes.iter().map(of).collect();
        WordPlace { file: self.files, word: of(&word.at), bytes, line: line.whole.clone() }
    }

    /// The words of the only command that starts the service, with variables not yet expanded.
    ///
    /// # Errors
    /// When there is no such command or more than one, or its program is not given as a plain path.
    pub fn command(&self) -> Result<&[String], String> {
        let [(command, _)] = self.starts.as_slice() else {
            return Err(format!("expected one ExecStart, found {}", self.starts.len()));
        };
        match command.first() {
            Some(program) if program.starts_with('/') => Ok(command),
            Some(program) => Err(format!("ExecStart starts with `{program}`; expected a path without a prefix")),
            None => Err("ExecStart is empty".to_owned()),
        }
    }

    /// The positions of that command's words.
    #[must_use]
    pub fn command_places(&self) -> &[WordPlace] {
        self.starts.first().map(|(_, places)| places.as_slice()).unwrap_or_default()
    }

    /// Returns the start command as the unit files have it, with its quotes, variables and specifiers; `texts` are the texts that were read, in their order.
    #[must_use]
    pub fn command_in<'t>(&self, texts: &[&'t str]) -> Option<&'t str> {
        let places = self.shell_places.as_deref().unwrap_or(self.command_places());
        let (first, last) = (places.first()?, places.last()?);
        texts.get(first.file)?.get(first.word.start..last.word.end)
    }

    /// The positions of the words of `Environment=`.
    #[must_use]
    pub fn environment_places(&self) -> &[WordPlace] {
        &self.environment_places
    }

    /// `Environment=`.
    #[must_use]
    pub fn environment(&self) -> &[(String, String)] {
        &self.environment
    }

    /// `EnvironmentFile=`: each path, and whether it may be missing.
    #[must_use]
    pub fn environment_files(&self) -> &[(RemotePath, bool)] {
        &self.environment_files
    }

    /// `Type=`; `simple` by default.
    #[must_use]
    pub fn kind(&self) -> &str {
        self.kind.as_deref().unwrap_or("simple")
    }

    /// The settings of user, folder and visible files in which two services differ.
    #[must_use]
    pub fn other_surroundings(&self, other: &Self) -> Vec<&'static str> {
        let differs = |name: &&&str| self.surroundings.get(**name) != other.surroundings.get(**name);
        SURROUNDINGS.iter().filter(differs).copied().collect()
    }
}

/// A line with its continuation lines.
#[derive(Default)]
struct Line {
    /// The line's text without surrounding blanks.
    text: String,
    /// The position in the file of each byte of the text.
    at: Vec<usize>,
    /// All of its bytes in the file.
    whole: Range<usize>,
    /// Whether the line contains a comment.
    commented: bool,
}

impl Line {
    fn push(&mut self, text: &str, at: usize) {
        self.text.push_str(text);
        self.at.extend(at..at + text.len());
    }

    fn trimmed(mut self) -> Self {
        self.text.truncate(self.text.trim_end().len());
        let blanks = self.text.len() - self.text.trim_start().len();
        self.text.drain(..blanks);
        self.at.drain(..blanks);
        self.at.truncate(self.text.len());
        self
    }
}

/// Lines without comments and blank lines, with continuation lines joined.
fn logical_lines(text: &str) -> Result<Vec<Line>, String> {
    let odd = |c: char| c != '\n' && c != '\t' && (c.is_control() || c == '\u{feff}');
    if let Some(c) = text.chars().find(|c| odd(*c)) {
        return Err(format!("contains the character {:?}", c.escape_default().to_string()));
    }
    let (mut lines, mut begun, mut next) = (Vec::new(), None::<Line>, 0);
    for physical in text.split_inclusive('\n') {
        let start = next;
        next += physical.len();
        let physical = physical.strip_suffix('\n').unwrap_or(physical);
        let line = physical.trim_start_matches([' ', '\t']);
        // Comments may also be inside a continued line (systemd.syntax(7)); older releases of systemd do not know this.
        if line.starts_with(['#', ';']) {
            if let Some(line) = &mut begun {
                line.commented = true;
            }
            continue;
        }
        let mut whole = begun.take().unwrap_or_else(|| Line { whole: start..start, ..Line::default() });
        whole.push(line, start + physical.len() - line.len());
        whole.whole.end = next;
        // An even number of backslashes stands for half as many, and does not continue the line.
        let ends = whole.text.chars().rev().take_while(|c| *c == '\\').count();
        if ends % 2 == 1 {
            // The backslash stands for a blank in the same position.
            whole.text.pop();
            whole.text.push(' ');
            begun = Some(whole);
        } else if !whole.text.trim().is_empty() {
            lines.push(whole.trimmed());
        }
    }
    match begun {
        Some(line) => Err(format!("`{}` continues past the end of the file", line.text)),
        None => Ok(lines),
    }
}

/// A word of a setting's value.
#[derive(Default)]
struct Word {
    /// The word without quotes and escapes, and with specifiers expanded.
    text: String,
    /// Its bytes in the value, including quotes.
    at: Range<usize>,
    /// The position in the value of each byte of the text.
    bytes: Vec<Range<usize>>,
}

impl Word {
    fn push(&mut self, c: char, at: Range<usize>) {
        self.text.push(c);
        self.bytes.resize(self.text.len(), at);
    }
}

/// Splits a value at blanks into words, without quotes and escapes and with specifiers expanded, each with its position including quotes. A quote may
/// start in the middle of a word, as in `--opt="a b"` (systemd v252 basic/extract-word.c).
fn words(value: &str, specifiers: &Specifiers) -> Result<Vec<Word>, String> {
    let (mut words, mut rest) = (Vec::new(), value.trim_start());
    while !rest.is_empty() {
        let start = value.len() - rest.len();
        let (mut word, mut end, mut quote) = (Word::default(), None, None);
        let mut chars = rest.char_indices();
        while let Some((at, c)) = chars.next() {
            let after = at + c.len_utf8();
            match c {
                '\\' => match chars.next().map(|(_, c)| c) {
                    Some(same @ ('\\' | '"' | '\'')) => word.push(same, start + at..start + after + 1),
                    Some('s') => word.push(' ', start + at..start + after + 1),
                    _ => return Err("an escape other than \\\\, \\\", \\' and \\s".to_owned()),
                },
                '%' => {
                    for c in specifiers.of_next(chars.next().map(|(_, letter)| letter))?.chars() {
                        word.push(c, start + at..start + after + 1);
                    }
                }
                c if Some(c) == quote => quote = None,
                '"' | '\'' if quote.is_none() => quote = Some(c),
                ' ' | '\t' if quote.is_none() => {
                    end = Some(at);
                    break;
                }
                c => word.push(c, start + at..start + after),
            }
        }
        let end = match (end, quote) {
            (Some(end), _) => end,
            (None, None) => rest.len(),
            (None, Some(_)) => return Err("a quote that is not closed".to_owned()),
        };
        rest = rest.get(end..).unwrap_or_default();
        if word.text == ";" {
            return Err("more than one command on a line".to_owned());
        }
        word.at = start..start + end;
        words.push(word);
        rest = rest.trim_start();
    }
    Ok(words)
}

/// The values of all command settings other than `ExecStart`, as written; if the text cannot be read with certainty, all of it.
#[must_use]
pub fn other_commands(text: &str) -> Vec<String> {
    let Ok(lines) = logical_lines(text) else { return vec![text.to_owned()] };
    let pairs = lines.iter().filter_map(|line| line.text.split_once('='));
    let other = pairs.filter(|(name, _)| name.starts_with("Exec") && name.trim_end() != "ExecStart");
    other.map(|(_, value)| value.trim_start().to_owned()).collect()
}

mod edit;
mod shell;
mod specifiers;
#[cfg(test)]
mod tests;

pub use edit::{Patch, WordEdit, longer, patched, renamed, with_words};
pub use specifiers::Specifiers;
