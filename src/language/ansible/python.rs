//! Finds the Python that has ansible-core.

use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::NamedTempFile;

/// The reason if there is no `ansible-playbook` in the `PATH`. Messages name ansible-core just before it.
const NOT_INSTALLED: &str =
    "it is not installed: run `pip install ansible-core` (2.18 or later), or name its Python with `--ansible-python`";

/// Returns the Python that was named, or the one that `ansible-playbook` in the `PATH` runs with. A program of Ansible may be named instead of its
/// Python.
///
/// # Errors
/// What to install.
pub(super) fn found(named: Option<&Path>) -> Result<PathBuf, String> {
    if let Some(named) = named {
        let is_ansible = named.file_name().is_some_and(|name| name.to_string_lossy().starts_with("ansible"));
        if !is_ansible {
            return Ok(named.to_path_buf());
        }
        let python = interpreter(named).or_else(|| asked(named));
        return python
            .ok_or_else(|| format!("{} is not a Python, and the Python that runs it was not found", named.display()));
    }
    let program = in_path("ansible-playbook").ok_or(NOT_INSTALLED)?;
    interpreter(&program)
        .or_else(|| asked(&program))
        .ok_or_else(|| format!("the Python of {} was not found: name it with `--ansible-python`", program.display()))
}

/// Returns a command that runs Ansible's code with this Python, and a file that must stay until it has ended. That empty file takes the place of
/// `ANSIBLE_CONFIG=/dev/null`, which Ansible refuses.
pub(super) fn command(python: &Path) -> std::io::Result<(Command, Option<NamedTempFile>)> {
    let has_no_settings = std::env::var_os("ANSIBLE_CONFIG").is_some_and(|file| file == "/dev/null");
    let settings = has_no_settings.then(|| NamedTempFile::with_suffix(".cfg")).transpose()?;
    let mut command = Command::new(python);
    command.args(["-W", "ignore"]).env("ANSIBLE_NOCOLOR", "1").env("ANSIBLE_FORCE_COLOR", "0");
    command.envs(settings.iter().map(|file| ("ANSIBLE_CONFIG", file.path())));
    Ok((command, settings))
}

/// Returns the Python of this machine, for when there is no ansible-core. It need not exist.
pub(super) fn usual() -> PathBuf {
    in_path("python3").unwrap_or_else(|| PathBuf::from("/usr/bin/python3"))
}

fn in_path(program: &str) -> Option<PathBuf> {
    let folders = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&folders).map(|folder| folder.join(program)).find(|path| path.is_file())
}

/// Returns the Python in the first line of a script.
fn interpreter(script: &Path) -> Option<PathBuf> {
    let mut start = [0; 256];
    let count = std::fs::File::open(script).ok()?.read(&mut start).ok()?;
    let text = std::str::from_utf8(start.get(..count)?).ok()?;
    let path = Path::new(text.strip_prefix("#!")?.lines().next()?.trim());
    let name = path.file_name()?.to_str()?;
    (path.is_absolute() && name.starts_with("python") && path.is_file()).then(|| path.to_path_buf())
}

/// Asks `ansible-playbook` itself: it may be a script that only starts another one.
fn asked(program: &Path) -> Option<PathBuf> {
    let mut command = Command::new(program);
    // The answer does not depend on settings, and Ansible refuses `ANSIBLE_CONFIG=/dev/null`.
    command.arg("--version").env_remove("ANSIBLE_CONFIG");
    let said = command.stdin(Stdio::null()).stderr(Stdio::null()).output().ok()?;
    let text = String::from_utf8_lossy(&said.stdout).into_owned();
    let line = text.lines().find(|line| line.trim_start().starts_with("python version"))?;
    // "python version = 3.13.5 (main, …) [GCC 12.2.0] (/usr/bin/python3)"
    let path = line.trim_end().strip_suffix(')')?.rsplit_once('(')?.1;
    Some(PathBuf::from(path)).filter(|path| path.is_file())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    fn script(folder: &Path, text: &str) -> PathBuf {
        let path = folder.join("ansible-playbook");
        std::fs::write(&path, text).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
        path
    }

    #[test]
    fn a_script_names_its_python_itself_or_when_asked() {
        let folder = tempfile::tempdir().unwrap();
        let python = folder.path().join("python3");
        std::fs::write(&python, "").unwrap();
        let own = script(folder.path(), &format!("#!{}\nimport ansible\n", python.display()));
        assert_eq!(interpreter(&own), Some(python.clone()));
        let other = format!(
            "#!/bin/sh\necho 'ansible-playbook [core 2.18.1]'\necho '  python version = 3.13.5 (main) [GCC] ({})'\n",
            python.display()
        );
        let other = script(folder.path(), &other);
        assert_eq!((interpreter(&other), asked(&other)), (None, Some(python.clone())));
        assert_eq!(found(Some(&other)), Ok(python.clone()), "a program of Ansible is named instead of its Python");
        assert_eq!(found(Some(&python)), Ok(python));
        let neither = found(Some(&script(folder.path(), "#!/bin/sh\n"))).unwrap_err();
        assert!(neither.contains("ansible-playbook is not a Python"), "{neither}");
    }
}
