//! Lists and paths in the values of settings.

use std::path::{Path, PathBuf};

use crate::inventory::written_path;

/// Removes quotes around the whole value, which are not part of it.
pub(super) fn unquoted(value: &str) -> &str {
    let within = |quote: char| value.strip_prefix(quote)?.strip_suffix(quote).filter(|inner| !inner.contains(quote));
    within('"').or_else(|| within('\'')).unwrap_or(value)
}

/// Returns the items of a list with commas.
pub(super) fn list(value: &str) -> Vec<String> {
    value.split(',').map(|item| unquoted(item.trim())).filter(|item| !item.is_empty()).map(str::to_owned).collect()
}

/// Returns the folders of a list with colons.
pub(super) fn folders(folder: &Path, value: &str) -> Vec<PathBuf> {
    value.split(':').map(str::trim).filter(|text| !text.is_empty()).map(|text| path(folder, text)).collect()
}

/// Resolves a path that may have `~`, `$NAME`, `${NAME}` and `{{CWD}}` in it. A relative path begins at `folder`.
pub(super) fn path(folder: &Path, text: &str) -> PathBuf {
    let text = with_variables(text, |name| std::env::var(name).ok());
    if !text.contains("{{CWD}}") {
        return written_path(folder, if text == "~" { "~/" } else { &text });
    }
    written_path(folder, &text.replace("{{CWD}}", &std::env::current_dir().unwrap_or_default().to_string_lossy()))
}

/// Replaces variables of the environment. One that is not set stays as it is written.
fn with_variables(text: &str, value_of: impl Fn(&str) -> Option<String>) -> String {
    let mut parts = text.split('$');
    let mut whole = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(part.len());
        let (name, rest) = part.strip_prefix('{').and_then(|inner| inner.split_once('}')).unwrap_or(part.split_at(end));
        match value_of(name) {
            Some(value) => whole.extend([value.as_str(), rest]),
            None => whole.extend(["$", part]),
        }
    }
    whole
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_variables_that_are_set_are_replaced() {
        let found = with_variables("$A/${A}b/$Ab/${B}/$", |name| (name == "A").then(|| "x".to_owned()));
        assert_eq!(found, "x/xb/$Ab/${B}/$");
    }
}
