//! `duplicate_dict_key`: what happens if a mapping in a YAML file has a key twice.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use super::found::Setting;
use crate::cli::console;
use crate::inventory::{Problem, on_repeated_key};
use crate::report::escaped_line;

/// The name of the setting.
pub(super) const NAME: &str = "duplicate_dict_key";

/// Applies the setting to all files that are read from now on. A strict command refuses what it would warn of.
pub(super) fn apply(settings: &[Setting], is_strict: bool) {
    on_repeated_key(
        match settings.iter().rfind(|setting| setting.name == NAME).map(|setting| setting.value.as_str()) {
            Some("ignore") => |_| Ok(()),
            Some("error") => Err,
            _ if is_strict => Err,
            _ => warn,
        },
    );
}

/// Warns once for each key, however often its file is read.
fn warn(problem: Problem) -> Result<(), Problem> {
    static SHOWN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let first = problem.related.as_ref().map(|(place, _)| place.line_col().0).unwrap_or_default();
    let warning = format!("[WARNING]: {problem}; the value in line {first} is ignored");
    if SHOWN.lock().insert(warning.clone()) {
        console::say(&escaped_line(&warning));
    }
    Ok(())
}
