//! Passwords: typed on the terminal or read from a private file, never taken from an argument.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use secrecy::SecretString;
use zeroize::Zeroizing;

use crate::inventory::text_of;

/// Maximum size of a password file: it has one line, so a file above 4 KiB is something else.
const LONGEST: u64 = 4096;

/// Names of variables that hold passwords. Their values may be in files, but never on the command line, where every user of this machine
/// can read them (`ps`, `/proc/PID/cmdline`).
const PASSWORDS: [&str; 7] = [
    "ansible_password",
    "ansible_ssh_pass",
    "ansible_ssh_password",
    "ansible_become_password",
    "ansible_become_pass",
    "ansible_sudo_pass",
    "etcd_password",
];

/// Asks for a password on the terminal, without echo.
///
/// # Errors
/// When there is no terminal to ask on.
pub(super) fn asked(prompt: &str) -> Result<SecretString, String> {
    rpassword::prompt_password(prompt).map(SecretString::from).map_err(|error| not_asked(prompt, &error))
}

/// Returns why a password could not be asked for.
pub(super) fn not_asked(prompt: &str, error: &io::Error) -> String {
    let prompt = prompt.trim_end_matches([':', ' ']);
    format!("cannot ask for the {prompt}: {error}; without a terminal, use --become-password-file or an SSH key")
}

/// Asks for a password that an option asks for. Without a terminal, it is the next line of standard input, as in Ansible.
///
/// # Errors
/// When there is neither a terminal nor such a line.
pub(super) fn typed_or_piped(prompt: &str) -> io::Result<Zeroizing<String>> {
    let Err(no_terminal) = File::open("/dev/tty") else {
        return rpassword::prompt_password(prompt).map(Zeroizing::new);
    };
    let mut line = Zeroizing::new(String::new());
    if io::stdin().read_line(&mut line)? == 0 {
        return Err(no_terminal);
    }
    Ok(Zeroizing::new(line.trim_end_matches(['\r', '\n']).to_owned()))
}

/// Asks for a passphrase, a password or a code as `ssh` does: on the terminal, or through the program in `SSH_ASKPASS` (ssh(1), ENVIRONMENT).
pub(super) fn for_login(prompt: &str) -> Option<SecretString> {
    let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    let has_display = variable("DISPLAY").or_else(|| variable("WAYLAND_DISPLAY")).is_some();
    let uses_program = match variable("SSH_ASKPASS_REQUIRE").as_deref() {
        Some("force") => true,
        Some("never") => false,
        Some("prefer") => has_display,
        _ => has_display && File::open("/dev/tty").is_err(),
    };
    let Some(program) = variable("SSH_ASKPASS").filter(|_| uses_program) else {
        return crate::report::without_bars(|| asked(prompt).ok());
    };
    let ran = std::process::Command::new(program).arg(prompt).output().ok().filter(|ran| ran.status.success())?;
    let printed = Zeroizing::new(String::from_utf8(ran.stdout).ok()?);
    Some(printed.lines().next().unwrap_or_default().into())
}

/// Returns the first line of a file that belongs to the current user and that no other user can read.
///
/// # Errors
/// When it is not such a file. The check is made on the open file, so that the file cannot be replaced in between.
pub(super) fn from_file(path: &Path) -> Result<SecretString, String> {
    let shown = path.display();
    let failed = |error: io::Error| format!("{shown}: {error}");
    let mut file = File::open(path).map_err(failed)?;
    let meta = file.metadata().map_err(failed)?;
    let ourselves = fs::metadata("/proc/self").map_err(failed)?.uid();
    if !meta.is_file() {
        return Err(format!("{shown}: not a regular file"));
    }
    if meta.uid() != ourselves {
        return Err(format!("{shown}: owned by user {}, but must be owned by you (user {ourselves})", meta.uid()));
    }
    if meta.mode() & 0o077 != 0 {
        return Err(format!(
            "{shown}: other users can read it: mode {:04o}, expected 0600; run `chmod 600` on it",
            meta.mode() & 0o7777
        ));
    }
    let mut bytes = Vec::new();
    (&mut file).take(LONGEST).read_to_end(&mut bytes).map_err(failed)?;
    let text = text_of(bytes).map_err(|_| format!("{shown}: not UTF-8 text"))?;
    match text.lines().next() {
        Some(line) if !line.is_empty() => Ok(SecretString::from(line)),
        _ => Err(format!("{shown}: no password in the first line")),
    }
}

/// Returns the name of a password variable that an `-e` on the command line sets, if any.
pub(super) fn given_openly(extra_vars: &[String]) -> Option<&'static str> {
    let inline = extra_vars.iter().filter(|text| !text.starts_with('@'));
    inline.flat_map(|text| PASSWORDS.iter().filter(move |name| sets(text, name))).copied().next()
}

/// Whether `text` sets the variable: its name as a whole word, followed by `=` or `:`.
fn sets(text: &str, name: &str) -> bool {
    text.match_indices(name).any(|(at, _)| {
        let (before, rest) = text.split_at(at);
        let after = rest.get(name.len()..).unwrap_or_default().trim_start_matches(['"', '\'', ' ']);
        let starts_a_word = !before.ends_with(|c: char| c.is_alphanumeric() || c == '_');
        starts_a_word && after.starts_with(['=', ':'])
    })
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use secrecy::ExposeSecret;

    use super::*;

    fn file_with(text: &str, mode: u32) -> tempfile::NamedTempFile {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(file.path(), text).unwrap();
        fs::set_permissions(file.path(), fs::Permissions::from_mode(mode)).unwrap();
        file
    }

    #[test]
    fn reads_the_first_line_of_our_own_file() {
        let file = file_with("hunter2\nrest\n", 0o600);
        assert_eq!(from_file(file.path()).unwrap().expose_secret(), "hunter2");
    }

    #[test]
    fn refuses_a_file_that_others_can_read() {
        let file = file_with("hunter2\n", 0o640);
        let error = from_file(file.path()).unwrap_err();
        assert!(error.contains("mode 0640") && !error.contains("hunter2"), "{error}");
    }

    #[test]
    fn refuses_an_empty_file_and_a_folder() {
        assert!(from_file(file_with("\nx\n", 0o600).path()).is_err());
        assert!(from_file(Path::new("/")).is_err());
    }

    #[test]
    fn sees_a_password_among_the_variables_of_the_command_line() {
        let seen = |text: &str| given_openly(&[text.to_owned()]);
        assert_eq!(seen("a=1 ansible_become_password=x"), Some("ansible_become_password"));
        assert_eq!(seen(r#"{"ansible_password": "x"}"#), Some("ansible_password"));
        assert_eq!(seen("etcd_user=root etcd_password=x"), Some("etcd_password"));
        assert_eq!(seen("@secrets.yml"), None);
        assert_eq!(seen("my_ansible_password=x"), None);
        assert_eq!(seen("etcd_version=2.1.1"), None);
    }
}
