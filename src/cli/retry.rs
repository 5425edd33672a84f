//! Retry files: the hosts on which a playbook failed, for `--limit @FILE`. Only written if `retry_files_enabled` is set, as in Ansible.

use std::path::Path;

use super::console;
use super::defaults::Defaults;
use crate::report::{Brief, escaped_line};

/// Writes the file of a playbook, if it is wanted and a host failed, and shows how to use it.
pub(super) fn write(defaults: &Defaults, playbook: &Path, brief: &Brief) {
    let failed = brief.failed();
    if !defaults.retry_files || failed.is_empty() {
        return;
    }
    let beside = playbook.parent().unwrap_or(Path::new(""));
    let folder = defaults.retry_folder.as_deref().unwrap_or(beside);
    let name = playbook.file_stem().unwrap_or_default().to_string_lossy();
    let path = folder.join(format!("{name}.retry"));
    let text: String = failed.iter().map(|host| format!("{host}\n")).collect();
    let written = std::fs::create_dir_all(folder).and_then(|()| std::fs::write(&path, text));
    let shown = path.display().to_string();
    console::say(&match written {
        Ok(()) => format!("to retry, use: --limit @{}", escaped_line(&shown)),
        Err(error) => format!("[WARNING]: {}", escaped_line(&format!("{shown} was not written: {error}"))),
    });
}
