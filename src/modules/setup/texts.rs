//! What the question read on a host: files, links, and the output of commands.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use serde_json::{Map, Value};

use crate::remote::Section;

/// Facts by name, without the prefix `ansible_`.
pub(super) type Facts = Map<String, Value>;

/// Adds a fact, if it has a value.
pub(super) fn put(facts: &mut Facts, name: &str, value: Option<impl Into<Value>>) {
    if let Some(value) = value {
        facts.insert(name.to_owned(), value.into());
    }
}

/// The output of a file with facts of the host's own, or of the program in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct OwnFacts {
    /// The path of the file.
    pub(super) path: String,
    /// What the file holds, or what its program printed.
    pub(super) output: Vec<u8>,
    /// The exit code of the program; `None` if the file was only read, and -1 for a link that leads nowhere.
    pub(super) code: Option<i32>,
}

/// The texts of one host. Anything that the host does not have is missing here.
#[derive(Debug, Default)]
pub(super) struct HostTexts {
    files: BTreeMap<String, String>,
    links: BTreeMap<String, String>,
    present: BTreeSet<String>,
    outputs: BTreeMap<String, Vec<u8>>,
    own: Vec<OwnFacts>,
}

impl HostTexts {
    /// Sorts the sections of an answer.
    pub(super) fn of(sections: Vec<Section>) -> Self {
        let mut texts = Self::default();
        let mut sections = sections.into_iter().peekable();
        while let Some(Section { name, body }) = sections.next() {
            let end = sections.next_if(|next| next.name.starts_with("= "));
            let code: Option<i32> = end.and_then(|end| end.name.strip_prefix("= ")?.parse().ok());
            texts.take(&name, body, code);
        }
        texts
    }

    fn take(&mut self, name: &str, body: Vec<u8>, code: Option<i32>) {
        if let Some(path) = name.strip_prefix("fact ") {
            self.own.push(OwnFacts { path: path.to_owned(), output: body, code });
            return;
        }
        // From 124 on, the command was ended by `timeout` or a signal, and its last line may be cut.
        if code.is_some_and(|code| code >= 124) {
            return;
        }
        let text = String::from_utf8_lossy(&body).into_owned();
        match name {
            "files" => {
                text.lines().filter_map(|line| line.split_once(':')).for_each(|(path, line)| self.add(path, line))
            }
            "links" => self.links.extend(text.lines().filter_map(link)),
            "present" => self.present.extend(text.lines().filter(|line| !line.is_empty()).map(ToOwned::to_owned)),
            _ => drop(self.outputs.insert(name.to_owned(), body)),
        }
    }

    /// Adds a line to a file.
    fn add(&mut self, path: &str, line: &str) {
        match self.files.get_mut(path) {
            Some(text) => {
                text.push('\n');
                text.push_str(line);
            }
            None => drop(self.files.insert(path.to_owned(), line.to_owned())),
        }
    }

    /// Returns the text of a file, without spaces around it. A file without text counts as missing.
    pub(super) fn file(&self, path: &str) -> Option<&str> {
        self.files.get(path).map(|text| text.trim()).filter(|text| !text.is_empty())
    }

    /// Returns the number in a file.
    pub(super) fn number<T: FromStr>(&self, path: &str) -> Option<T> {
        self.file(path)?.parse().ok()
    }

    /// Returns the first of these files that has text.
    pub(super) fn first_file(&self, paths: &[&str]) -> Option<&str> {
        paths.iter().find_map(|path| self.file(path))
    }

    /// Returns the names in a folder, whose path ends with `/`, as far as files below them were read.
    pub(super) fn names_in(&self, folder: &str) -> BTreeSet<&str> {
        let below = self.files.range(folder.to_owned()..).map_while(|(path, _)| path.strip_prefix(folder));
        below.filter_map(|path| path.split('/').next()).collect()
    }

    /// Returns the target of a link, as the link holds it.
    pub(super) fn link(&self, path: &str) -> Option<&str> {
        self.links.get(path).map(String::as_str)
    }

    /// Returns the links in a folder, whose path ends with `/`: each name with its target.
    pub(super) fn links_in(&self, folder: &str) -> Vec<(&str, &str)> {
        let below = self
            .links
            .range(folder.to_owned()..)
            .map_while(|(path, to)| Some((path.strip_prefix(folder)?, to.as_str())));
        below.filter(|(name, _)| !name.contains('/')).collect()
    }

    /// Whether one of the paths that the question looks for exists.
    pub(super) fn has(&self, path: &str) -> bool {
        self.present.contains(path)
    }

    /// Whether the command of a section ran to its end.
    pub(super) fn ran(&self, section: &str) -> bool {
        self.outputs.contains_key(section)
    }

    /// Returns the bytes of a section; none if its command is missing or did not end in time.
    pub(super) fn bytes(&self, section: &str) -> &[u8] {
        self.outputs.get(section).map_or(&[], Vec::as_slice)
    }

    /// Returns the text of a section, without spaces around it.
    pub(super) fn output(&self, section: &str) -> String {
        String::from_utf8_lossy(self.bytes(section)).trim().to_owned()
    }

    /// Returns the files and programs with the host's own facts.
    pub(super) fn own(&self) -> &[OwnFacts] {
        &self.own
    }

    /// Returns the value in a file of `name=value` lines, without its quotes.
    pub(super) fn setting(&self, path: &str, name: &str) -> Option<String> {
        let lines = self.file(path)?.lines().filter_map(|line| line.split_once('='));
        let value = lines.filter(|(key, _)| key.trim() == name).map(|(_, value)| value.trim()).next_back()?;
        let quoted = |quote: char| value.strip_prefix(quote)?.strip_suffix(quote);
        Some(quoted('"').or_else(|| quoted('\'')).unwrap_or(value).to_owned())
    }
}

/// Reads a line of `ls -l` about a link: its path and its target.
fn link(line: &str) -> Option<(String, String)> {
    let path = line.get(line.find(" /")? + 1..)?;
    path.split_once(" -> ").map(|(path, target)| (path.to_owned(), target.to_owned()))
}

/// Returns the last part of a path.
pub(super) fn last_of(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

#[cfg(test)]
impl HostTexts {
    /// Creates the texts of a host that has only these files and outputs.
    pub(super) fn made(files: &[(&str, &str)], outputs: &[(&str, &str)]) -> Self {
        let lines =
            |(path, text): &(&str, &str)| text.lines().map(|line| format!("{path}:{line}\n")).collect::<String>();
        let files = ("files", files.iter().map(lines).collect::<String>());
        let outputs = outputs.iter().map(|(name, text)| (*name, (*text).to_owned()));
        let section = |(name, text): (&str, String)| Section { name: name.to_owned(), body: text.into_bytes() };
        Self::of(std::iter::once(files).chain(outputs).map(section).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sections_of_an_answer_are_sorted() {
        let links = "lrwxrwxrwx 1 0 0 9 Dec 21 13:17 /sys/block/sda -> ../devices/x/sda\n\
                     lrwxrwxrwx 1 0 0 9 Dec 21 13:17 /sys/block/dm-0/slaves/sda1 -> ../../sda1\n";
        let files = [("/a/one", "1:2\n3"), ("/a/b/two", "x"), ("/ab", "y"), ("/etc/x", "N=\"a b\"\nN='c'\nM=d")];
        let host =
            HostTexts::made(&files, &[("links", links), ("cut", "x"), ("= 124", ""), ("whole", " y\n"), ("= 1", "")]);
        assert_eq!((host.file("/a/one"), host.file("/a")), (Some("1:2\n3"), None));
        assert_eq!(host.names_in("/a/").into_iter().collect::<Vec<_>>(), ["b", "one"]);
        assert_eq!(host.setting("/etc/x", "N").as_deref(), Some("c"));
        assert_eq!(host.links_in("/sys/block/"), [("sda", "../devices/x/sda")]);
        assert_eq!(host.link("/sys/block/dm-0/slaves/sda1"), Some("../../sda1"));
        assert!(!host.ran("cut") && host.output("whole") == "y");
    }

    #[test]
    fn a_program_with_facts_keeps_its_exit_code() {
        let host = HostTexts::made(&[], &[("fact /f/a.fact", "{}"), ("= 3", ""), ("fact /f/b.fact", "[]")]);
        let of = |path: &str, output: &str, code| OwnFacts { path: path.into(), output: output.into(), code };
        assert_eq!(host.own(), [of("/f/a.fact", "{}", Some(3)), of("/f/b.fact", "[]", None)]);
    }
}
