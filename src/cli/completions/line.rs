//! A command line that is still being typed.

use std::path::{Path, PathBuf};

use clap::CommandFactory as _;

use crate::cli::arguments::Cli;
use crate::cli::words::OptionWord;
use crate::inventory::written_path;

/// The words of a line. The last one is not finished, and may be empty.
#[derive(Debug, Default)]
pub(super) struct Typed {
    pub(super) words: Vec<String>,
    /// The quote that the last word has opened.
    quote: Option<char>,
}

impl Typed {
    pub(super) fn of(text: &str) -> Self {
        let closed = |quote: Option<char>| {
            // With one more letter, an empty last word is a word too.
            let mut words = shlex::split(&format!("{text}x{}", String::from_iter(quote)))?;
            words.last_mut()?.pop();
            Some(Self { words, quote })
        };
        [None, Some('\''), Some('"')].into_iter().find_map(closed).unwrap_or_default()
    }

    /// Returns what to type in bash to add a text to the last word; `None` if the open quote would not protect it.
    pub(super) fn quoted(&self, text: &str) -> Option<String> {
        match self.quote {
            Some('\'') => (!text.contains('\'')).then(|| text.to_owned()),
            Some(_) => (!text.contains(['"', '$', '`', '\\', '!'])).then(|| text.to_owned()),
            None => {
                let is_plain = |c: char| c.is_alphanumeric() || "_-./,:=@+%".contains(c);
                Some(text.chars().flat_map(|c| (!is_plain(c)).then_some('\\').into_iter().chain([c])).collect())
            }
        }
    }
}

/// The options on a line that say where names come from.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Given {
    pub(super) inventories: Vec<PathBuf>,
    pub(super) state_dir: Option<PathBuf>,
    pub(super) jobs: Option<PathBuf>,
}

impl Given {
    pub(super) fn on(line: &Typed) -> Self {
        let mut root = Cli::command();
        root.build();
        let (mut given, mut command) = (Self::default(), &root);
        let mut words = line.words.iter().skip(1).map(String::as_str).take_while(|word| *word != "--");
        while let Some(word) = words.next() {
            let Some(found) = OptionWord::of(command, word) else {
                command = command.find_subcommand(word).unwrap_or(command);
                continue;
            };
            let value = if found.takes_next() { words.next() } else { found.value };
            let path = value.map(|value| written_path(Path::new(""), value));
            match found.option.get_id().as_str() {
                "inventory" => given.inventories.extend(path),
                "state_dir" => given.state_dir = path,
                "jobs" => given.jobs = path,
                _ => {}
            }
        }
        given
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_word_may_be_empty_or_in_an_open_quote() {
        let words = |text: &str| Typed::of(text).words;
        assert_eq!(words("quorate run "), ["quorate", "run", ""]);
        assert_eq!(words(r"quorate run my\ pl"), ["quorate", "run", "my pl"]);
        assert_eq!(words("quorate exec 'etcd:!n"), ["quorate", "exec", "etcd:!n"]);
    }

    #[test]
    fn a_completed_name_is_never_code_for_the_shell() {
        assert_eq!(Typed::of("q ").quoted("a b;$(c)").unwrap(), r"a\ b\;\$\(c\)");
        assert_eq!(Typed::of("q '").quoted("a b").unwrap(), "a b");
        assert_eq!(Typed::of("q '").quoted("a'b"), None);
        assert_eq!(Typed::of("q \"").quoted("$(c)"), None);
    }

    #[test]
    fn inventories_are_found_in_every_spelling() {
        let given =
            Given::on(&Typed::of("quorate exec all -i a -bi b -ic --inventory=d -u -i --inventory e -- ls -i f"));
        assert_eq!(given.inventories, ["a", "b", "c", "d", "e"].map(PathBuf::from));
    }
}
