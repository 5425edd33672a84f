//! `--until`: the time limit of a run as the operator gave it, and its replacement when the run is resumed.

use std::str::FromStr;

/// The end of a maintenance window.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Window {
    /// The text as it was given.
    pub(super) said: String,
    /// The point in time that the text meant when it was given.
    pub(super) ends: jiff::Timestamp,
}

impl FromStr for Window {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let ends = crate::engine::window_end(text, &jiff::Zoned::now())?;
        Ok(Self { said: text.to_owned(), ends })
    }
}

/// Returns the arguments of `quorate run` with their `--until` replaced by this window, or removed if there is none.
pub(super) fn with_window(arguments: &[String], window: Option<&Window>) -> Vec<String> {
    let mut words = Vec::with_capacity(arguments.len() + 2);
    let mut rest = arguments.iter();
    while let Some(word) = rest.next() {
        match word.as_str() {
            // No option follows it.
            "--" => {
                words.push(word.clone());
                words.extend(rest.by_ref().cloned());
            }
            "--until" => {
                rest.next();
            }
            word if word.starts_with("--until=") => {}
            _ => words.push(word.clone()),
        }
    }
    if let Some(Window { said, .. }) = window {
        // After the command's own name.
        let at = words.len().min(1);
        words.splice(at..at, ["--until".to_owned(), said.clone()]);
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_window_replaces_the_old_one_in_the_arguments() {
        let words = |line: &str| line.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let window: Window = "+2h".parse().unwrap();
        for line in ["run a.yml --until 04:00 -i h,", "run --until=04:00 a.yml -i h,", "run a.yml -i h,"] {
            assert_eq!(with_window(&words(line), None), words("run a.yml -i h,"), "{line}");
            assert_eq!(with_window(&words(line), Some(&window)), words("run --until +2h a.yml -i h,"), "{line}");
        }
        let named_so = words("run -i h, -- --until a.yml");
        assert_eq!(with_window(&named_so, None), named_so);
        assert!("25:00".parse::<Window>().is_err());
    }
}
