//! Finds the settings: in the file that Ansible would read, and in the variables of the environment, which take precedence.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use configparser::ini::Ini;

use super::known::{ALSO_IN_DEFAULTS, GENERAL, IN_SECTIONS, SECTIONS, VARIABLES};
use super::values::{self, unquoted};
use crate::cli::console;
use crate::cli::exit::Exit;
use crate::events::Fault;
use crate::inventory::{read_text, truth};

/// The prefix of the variables that are settings.
const PREFIX: &str = "ANSIBLE_";

/// One setting.
#[derive(Clone, Debug)]
pub(super) struct Setting {
    /// Its name. That of a key in a section where Ansible does not read it is `KEY in [SECTION]`.
    pub(super) name: String,
    /// Its value. An empty one only cancels the same setting of lower precedence.
    pub(super) value: String,
    /// The name that it has where it is set.
    pub(super) written: String,
    /// The file that sets it, or `None` for the environment and the command line.
    pub(super) file: Option<PathBuf>,
}

impl Setting {
    /// Returns the setting that an option of the command line gives.
    pub(super) fn of_option(option: &str, name: &str, value: String) -> Self {
        Self { name: name.to_owned(), value, written: option.to_owned(), file: None }
    }

    /// Returns where it is set, for messages.
    pub(super) fn origin(&self) -> String {
        self.file.as_ref().map_or_else(|| "environment".to_owned(), |path| path.display().to_string())
    }

    /// Returns its value as a path.
    pub(super) fn path(&self) -> PathBuf {
        values::path(self.folder(), &self.value)
    }

    /// Returns its value as a list with commas.
    pub(super) fn list(&self) -> Vec<String> {
        values::list(&self.value)
    }

    /// Whether its value is one of Ansible's words for true.
    pub(super) fn is_on(&self) -> bool {
        truth(&self.value).unwrap_or_default()
    }

    /// Returns its value as a number.
    pub(super) fn number<T: std::str::FromStr>(&self) -> Result<T, String> {
        self.value.parse().map_err(|_| self.fault("expected a number"))
    }

    /// Returns the meaning of its value, which must be one of these words.
    pub(super) fn choice<T: Copy>(&self, choices: &[(&str, T)]) -> Result<T, String> {
        let chosen = choices.iter().find(|(word, _)| word.eq_ignore_ascii_case(&self.value));
        chosen.map(|(_, meaning)| *meaning).ok_or_else(|| {
            let words: Vec<&str> = choices.iter().map(|(word, _)| *word).collect();
            let (last, others) = words.split_last().unwrap_or((&"", &[]));
            self.fault(&format!("expected {} or {last}", others.join(", ")))
        })
    }

    /// Returns a message about its value.
    pub(super) fn fault(&self, what: &str) -> String {
        format!("`{} = {}`: {what}", self.written, self.value)
    }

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
            None if self.written.starts_with('-') => why.to_owned(),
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
        let general = GENERAL.iter().find(|(name, _)| *name == setting.name);
        for name in general.map_or_else(|| vec![setting.name.as_str()], |(_, names)| names.to_vec()) {
            settings.retain(|other| other.name != name);
            settings.extend((!setting.value.is_empty()).then(|| Setting { name: name.to_owned(), ..setting.clone() }));
        }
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
pub(super) fn file() -> Option<PathBuf> {
    let named = std::env::var_os("ANSIBLE_CONFIG").filter(|name| !name.is_empty()).map(|name| {
        let path = name.to_str().map_or_else(|| PathBuf::from(&name), |text| values::path(Path::new(""), text));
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
    ini.set_inline_comment_symbols(Some(&[]));
    ini.set_multiline(true);
    let lines: Vec<&str> = text.lines().flat_map(|line| line.split('\r')).map(without_comment).collect();
    let mut ranked = Vec::new();
    for (section, entries) in ini.read(lines.join("\n"))? {
        for (key, value) in entries {
            let row = IN_SECTIONS.iter().enumerate().find(|(_, row)| row.0 == section && row.1 == key);
            let Some(name) = row.map(|(_, row)| row.2.to_owned()).or_else(|| name_in(&section, &key)) else { continue };
            let value = unquoted(value.unwrap_or_default().trim()).to_owned();
            let written = if name.ends_with(']') { name.clone() } else { key };
            ranked.push((row.map(|(rank, _)| rank), Setting { name, value, written, file: Some(path.to_path_buf()) }));
        }
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    let mut settings = Vec::new();
    add(&mut settings, ranked.into_iter().map(|(_, setting)| setting).collect());
    Ok(settings)
}

/// Removes a comment from the end of a line. As in Python, it starts with a `;` after white space.
fn without_comment(line: &str) -> &str {
    let mut starts = line.match_indices(';').filter_map(|(at, _)| line.get(..at));
    starts.find(|start| start.ends_with(char::is_whitespace)).unwrap_or(line)
}

/// Returns the name of a key that is not among [`IN_SECTIONS`], or `None` if its section is of no interest.
fn name_in(section: &str, key: &str) -> Option<String> {
    let belongs_elsewhere = IN_SECTIONS.iter().any(|row| row.2 == key) && !ALSO_IN_DEFAULTS.contains(&key);
    match section {
        "defaults" if !belongs_elsewhere => Some(key.to_owned()),
        _ if section == "defaults" || SECTIONS.contains(&section) => Some(format!("{key} in [{section}]")),
        _ => None,
    }
}

/// Returns the settings in the environment, lowest precedence first.
pub(super) fn of_environment(variables: impl Iterator<Item = (String, String)>) -> Vec<Setting> {
    let setting = |(written, value): (String, String)| {
        let rest = written.strip_prefix(PREFIX).filter(|rest| *rest != "CONFIG")?;
        let known = VARIABLES.iter().find(|(variable, _)| *variable == rest);
        let name = known.map_or_else(|| rest.to_ascii_lowercase(), |(_, name)| (*name).to_owned());
        let is_general = GENERAL.iter().any(|(general, _)| *general == name);
        Some(((!is_general, known.is_some()), Setting { name, value, written, file: None }))
    };
    let mut ranked: Vec<_> = variables.filter_map(setting).collect();
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, setting)| setting).collect()
}
