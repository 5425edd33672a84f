//! Runs Ansible's vars plugins, in a process of their own (`vars_plugins.py`).

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use serde_json::Value;

use super::{Ansible, python};

/// The folder with vars plugins, beside a playbook or in a role.
pub(crate) const VARS_PLUGINS: &str = "vars_plugins";

impl Ansible {
    /// Returns the folders of the roles and imported playbooks that were read so far, and that have vars plugins.
    #[doc(hidden)]
    #[must_use]
    pub fn folders_with_vars_plugins(&self) -> Vec<PathBuf> {
        let known = self.0.as_ref().map(|installed| installed.roles.lock().folders.clone()).unwrap_or_default();
        known.into_iter().map(PathBuf::from).filter(|folder| folder.join(VARS_PLUGINS).is_dir()).collect()
    }

    /// Returns the Python that has ansible-core.
    ///
    /// # Errors
    /// Why there is none.
    pub(crate) fn python(&self) -> Result<PathBuf, String> {
        python::found(self.0.as_ref().ok_or("no ansible-core is used here")?.python.as_deref())
    }
}

/// Returns the answer of the vars plugins to a request, as JSON.
///
/// # Errors
/// The last line that the process has printed.
pub(crate) fn ask_vars_plugins(python: &Path, request: &Value) -> Result<String, String> {
    let failed = |error: std::io::Error| format!("{}: {error}", python.display());
    let (mut command, _settings) = python::command(python).map_err(failed)?;
    // `-P`: files in the current folder must not take the place of Python's modules.
    command.args(["-P", "-c", include_str!("vars_plugins.py")]);
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().map_err(failed)?;
    // A process that has ended early says why below.
    let _ = child.stdin.take().map(|mut input| input.write_all(request.to_string().as_bytes()));
    let ran = child.wait_with_output().map_err(failed)?;
    if !ran.status.success() {
        return Err(String::from_utf8_lossy(&ran.stderr).trim().lines().last().unwrap_or_default().to_owned());
    }
    Ok(String::from_utf8_lossy(&ran.stdout).into_owned())
}
