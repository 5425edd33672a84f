//! Users of this machine, by name.

use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::geteuid;

use crate::journal::StateDir;

/// Returns a field of a user's entry, from wherever this machine knows its users.
fn field(name: &str, number: usize) -> Option<String> {
    let entry = Command::new("getent").args(["passwd", "--", name]).output().ok()?;
    let text = String::from_utf8(entry.stdout).ok()?;
    let mut fields = text.trim_end().split(':');
    (fields.next() == Some(name)).then(|| fields.nth(number - 1).map(str::to_owned))?
}

/// Whether there is a user of that name.
pub(super) fn is_known(name: &str) -> bool {
    field(name, 2).is_some()
}

/// Returns the number of a user.
pub(super) fn id(name: &str) -> Option<u32> {
    field(name, 2)?.parse().ok()
}

/// Whether this process can run a program as that user.
pub(super) fn may_become(name: &str) -> bool {
    geteuid().is_root() || id(name) == Some(geteuid().as_raw())
}

/// Returns the folder in which runs of that user keep their state. For the own user, the environment counts too.
pub(super) fn state_dir(name: &str) -> Option<StateDir> {
    let folder = match id(name)? {
        uid if uid == geteuid().as_raw() => None,
        0 => Some(PathBuf::from("/var/lib/quorate")),
        _ => Some(PathBuf::from(field(name, 5)?).join(".local/state/quorate")),
    };
    StateDir::from_environment(folder.as_deref()).ok()
}

/// Returns a command that runs a program as that user, in a folder. Only root can become another user.
pub(super) fn command(user: &str, program: &Path, folder: &Path) -> Command {
    let mut command = match (field(user, 3), field(user, 5)) {
        (Some(group), Some(home)) if user != "root" && geteuid().is_root() => {
            // runuser(1) would kill the program two seconds after a signal, before a run has reached a safe point.
            let mut command = Command::new("setpriv");
            command.args(["--reuid", user, "--regid", &group, "--init-groups", "--"]).arg(program);
            command.env("HOME", home).env("USER", user).env("LOGNAME", user);
            command.env_remove("QUORATE_STATE_DIR").env_remove("XDG_STATE_HOME");
            command
        }
        _ => Command::new(program),
    };
    command.current_dir(folder);
    command
}
