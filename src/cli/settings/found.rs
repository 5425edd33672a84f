//! Finds the settings: in the file that Ansible would read, and in the variables of the environment, which take precedence.

use std::collections::HashMap;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use configparser::ini::Ini;

use super::known::{OF_SUDO, VARIABLES};
use crate::cli::console;
use crate::cli::exit::Exit;
use crate::events::Fault;
use crate::inventory::read_text;

/// The prefix of the variables that are settings.
const PREFIX: &str = "ANSIBLE_";

/// One setting.
#[derive(Clone, Debug)]
pub(super) struct Setting {
    /// Its name: of some sections with the section's name in front.
    pub(super) name: String,
    /// Its value, never empty.
    pub(super) value: String,
    /// The name that it has where it is set.
    pub(super) written: String,
    /// The file that sets it, or `None` for the environment.
    pub(super) file: Option<PathBuf>,
}

impl Setting {
    /// Returns the folder from which its relative paths start.
    pub(super) fn folder(&self) -> &Path {
        self.file.as_deref().and_then(Path::parent).unwrap_or(Path::new(""))
    }

    /// Refuses the setting.
    pub(super) fn wrong(&self, why: &str) -> Exit {
        let text = match &self.file {
            Some(path) => format!(
                "{}: {why}\n  help: remove this setting, or set ANSIBLE_CONFIG to another file (/dev/null for no settings)",
                path.display()
            ),
            None => format!("{}: {why}\n  help: unset this environment variable", self.written),
        };
        console::refuse(Fault::Input, &text)
    }
}

/// Returns all settings, in the order in which they apply: the first one that sets something counts.
///
/// # Errors
/// When the file cannot be read.
pub(super) fn all() -> Result<Vec<Setting>, Exit> {
    let mut settings = match file() {
        None => Vec::new(),
        Some(path) => {
            let wrong = |why: String| console::refuse(Fault::Input, &format!("{}: {why}", path.display()));
            let text = read_text(&path).map_err(|error| wrong(error.to_string()))?;
            of_file(&text, &path).map_err(wrong)?
        }
    };
    let environment =
        std::env::vars_os().filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
    add(&mut settings, of_environment(environment));
    Ok(settings)
}

/// Adds settings, which replace others of the same name, and puts all into the order of their precedence.
///
/// ssh(1) takes the first of several options: those in `ssh_args`, then the settings for one thing
/// each, then all other arguments (ansible-core 2.22, `plugins/connection/ssh.py`).
pub(super) fn add(settings: &mut Vec<Setting>, more: Vec<Setting>) {
    for setting in more {
        settings.retain(|other| other.name != setting.name);
        settings.push(setting);
    }
    settings.sort_by(|one, other| {
        let rank = |setting: &Setting| match setting.name.as_str() {
            "ssh_args" => 0,
            name if name.starts_with("ssh_") => 2,
            _ => 1,
        };
        (rank(one), &one.name).cmp(&(rank(other), &other.name))
    });
}

/// Returns the first existing file, in Ansible's search order (ansible-core 2.21, `config/manager.py`).
fn file() -> Option<PathBuf> {
    let named = std::env::var_os("ANSIBLE_CONFIG").filter(|name| !name.is_empty()).map(|name| {
        let path = PathBuf::from(name);
        if path.is_dir() { path.join("ansible.cfg") } else { path }
    });
    let home = std::env::home_dir().map(|home| home.join(".ansible.cfg"));
    let all = [named, here(), home, Some(PathBuf::from("/etc/ansible/ansible.cfg"))];
    all.into_iter()
        .flatten()
        .find(|path| path.is_file() || path == Path::new("/dev/null"))
        .filter(|path| path.is_file())
}

/// Returns the file in the current folder, unless every user could have put it there.
fn here() -> Option<PathBuf> {
    let path = PathBuf::from("ansible.cfg");
    let mode = std::fs::metadata(".").ok()?.permissions().mode();
    if mode & 0o002 == 0 {
        return Some(path);
    }
    if path.exists() {
        console::say("[WARNING]: ansible.cfg is ignored: every user of this machine can write to its folder");
    }
    None
}

/// Reads the settings of a file.
pub(super) fn of_file(text: &str, path: &Path) -> Result<Vec<Setting>, String> {
    let mut ini = Ini::new();
    ini.set_inline_comment_symbols(Some(&[';']));
    let mut sections: Vec<(String, HashMap<String, Option<String>>)> = ini.read(text.to_owned())?.into_iter().collect();
    // Settings for sudo alone take precedence over those for all become methods.
    sections.sort_by_key(|(section, _)| (section != "sudo_become_plugin", section.clone()));
    let mut settings: Vec<Setting> = Vec::new();
    for (section, entries) in sections {
        for (written, value) in entries {
            let value = value.unwrap_or_default();
            let value = unquoted(value.trim());
            let Some(name) = name_in(&section, &written).filter(|_| !value.is_empty()) else { continue };
            if settings.iter().any(|other| other.name == name) {
                continue;
            }
            let written = if name.ends_with(']') { name.clone() } else { written };
            settings.push(Setting { name, value: value.to_owned(), written, file: Some(path.to_path_buf()) });
        }
    }
    Ok(settings)
}

/// Returns the name of a section's setting, or `None` for colours, Galaxy and others that affect neither hosts nor output.
fn name_in(section: &str, written: &str) -> Option<String> {
    match section {
        "defaults" | "privilege_escalation" | "connection" | "ssh_connection" => Some(written.to_owned()),
        "sudo_become_plugin" => {
            let general = OF_SUDO.iter().find(|(known, _)| *known == written);
            Some(general.map_or_else(|| format!("{written} in [{section}]"), |(_, general)| (*general).to_owned()))
        }
        "inventory" | "diff" | "tags" => {
            let of_section = written.starts_with(section);
            Some(if of_section { written.to_owned() } else { format!("{section}_{written}") })
        }
        _ => None,
    }
}

/// Returns the settings in the environment.
pub(super) fn of_environment(variables: impl Iterator<Item = (String, String)>) -> Vec<Setting> {
    let setting = |(written, value): (String, String)| {
        let rest = written.strip_prefix(PREFIX).filter(|rest| *rest != "CONFIG" && !value.is_empty())?;
        let known = VARIABLES.iter().find(|(variable, _)| *variable == rest);
        let name = known.map_or_else(|| rest.to_ascii_lowercase(), |(_, name)| (*name).to_owned());
        Some(Setting { name, value, written, file: None })
    };
    variables.filter_map(setting).collect()
}

/// Removes quotes around the whole value, which are not part of it.
fn unquoted(value: &str) -> &str {
    let within = |quote: char| value.strip_prefix(quote)?.strip_suffix(quote).filter(|inner| !inner.contains(quote));
    within('"').or_else(|| within('\'')).unwrap_or(value)
}
