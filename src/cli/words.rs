//! Tells options from other words of a command line that clap cannot parse as it is.

use clap::{Arg, Command};

/// A word that is one of a command's options. Of several short ones, such as `-bi`, it is the last.
pub(super) struct OptionWord<'a> {
    pub(super) option: &'a Arg,
    /// The value in the same word: `--limit=n1`, `-ln1`.
    pub(super) value: Option<&'a str>,
}

impl<'a> OptionWord<'a> {
    /// Reads a word; `None` if the command has no such option. The command must be built.
    pub(super) fn of(command: &'a Command, word: &'a str) -> Option<Self> {
        if let Some(long) = word.strip_prefix("--") {
            let (name, value) = long.split_once('=').map_or((long, None), |(name, value)| (name, Some(value)));
            let has_name = |option: &&Arg| {
                option.get_long() == Some(name) || option.get_all_aliases().is_some_and(|all| all.contains(&name))
            };
            return Some(Self { option: command.get_arguments().find(has_name)?, value });
        }
        let mut letters = word.strip_prefix('-')?.chars();
        loop {
            let letter = letters.next()?;
            let option = command.get_arguments().find(|option| option.get_short() == Some(letter))?;
            match letters.as_str() {
                "" => return Some(Self { option, value: None }),
                rest if option.get_action().takes_values() => {
                    return Some(Self { option, value: Some(rest.strip_prefix('=').unwrap_or(rest)) });
                }
                _ => {}
            }
        }
    }

    /// Whether the next word is the option's value.
    pub(super) fn takes_next(&self) -> bool {
        self.value.is_none() && self.option.get_action().takes_values()
    }
}
