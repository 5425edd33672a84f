//! `quorate vault`: works on encrypted files as `ansible-vault` does.

mod editor;
mod files;
mod strings;

use std::io::{IsTerminal as _, Write as _, stdout};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use zeroize::Zeroizing;

use self::editor::{EditError, edited};
use super::arguments::{
    Create, Edit, Encrypt, EncryptString, EncryptWith, Rekey, ShortVaultPasswords, VaultCommand, VaultFiles, View,
};
use super::defaults::VaultSettings;
use super::exit::Exit;
use super::vault_passwords::{self, Origin};
use super::{console, settings};
use crate::events::Fault;
use crate::inventory::{VaultError, VaultKey, VaultKeys, is_encrypted};

/// Runs the command.
pub(super) fn run(command: &VaultCommand) -> Exit {
    let done = match command {
        VaultCommand::View(arguments) => view(arguments),
        VaultCommand::Edit(arguments) => edit(arguments),
        VaultCommand::Create(arguments) => create(arguments),
        VaultCommand::Encrypt(arguments) => encrypt(arguments),
        VaultCommand::Decrypt(arguments) => decrypt(arguments),
        VaultCommand::Rekey(arguments) => rekey(arguments),
        VaultCommand::EncryptString(arguments) => encrypt_string(arguments),
    };
    done.unwrap_or_else(|exit| exit)
}

fn wrong(why: impl std::fmt::Display) -> Exit {
    console::refuse(Fault::Input, &why.to_string())
}

fn not_written(why: String) -> Exit {
    console::refuse(Fault::Disk, &why)
}

/// The passwords of the command, and the settings beside them.
struct Given {
    keys: VaultKeys,
    settings: VaultSettings,
}

impl Given {
    /// Reads the passwords that the arguments and the settings name, or asks for one. New passwords are typed twice.
    fn new(arguments: &ShortVaultPasswords, new: bool) -> Result<Self, Exit> {
        let settings = settings::offline()?.vault;
        let mut origins = vault_passwords::origins(&arguments.passwords, &settings);
        if origins.is_empty() {
            origins.push(Origin::terminal());
        }
        Ok(Self { keys: vault_passwords::needed(&origins, new, &settings)?, settings })
    }

    /// Returns the password that encrypts.
    fn key(&self, with: &EncryptWith) -> Result<&VaultKey, Exit> {
        let wanted = with.encrypt_vault_id.as_ref().or(self.settings.encrypt_identity.as_ref());
        let ids = || self.keys.keys.iter().map(VaultKey::id).collect::<Vec<_>>().join(", ");
        match (wanted, self.keys.keys.as_slice()) {
            (Some(id), keys) => keys
                .iter()
                .find(|key| key.id() == id)
                .ok_or_else(|| wrong(format!("no password was given for the vault ID `{id}`, only for: {}", ids()))),
            (None, [only]) => Ok(only),
            (None, _) => {
                Err(wrong(format!("several passwords were given; choose one with --encrypt-vault-id: {}", ids())))
            }
        }
    }

    /// Decrypts a file, and returns the password that opened it.
    fn open(&self, file: &Path, bytes: &[u8]) -> Result<(Zeroizing<Vec<u8>>, &VaultKey), String> {
        if !is_encrypted(bytes) {
            return Err(format!("{}: not encrypted with Ansible Vault", files::shown(file)));
        }
        self.keys.decrypt(bytes).map_err(|error: VaultError| {
            let help = error.help.map(|help| format!("\n  help: {help}")).unwrap_or_default();
            format!("{}: {}{help}", files::shown(file), error.message)
        })
    }
}

/// A file with its new contents.
type Changed<'p> = (&'p Path, Zeroizing<Vec<u8>>);

/// Changes the contents of all files, or of none if one of them can't be changed.
fn each(
    paths: &[PathBuf],
    change: impl Fn(&Path, &[u8]) -> Result<Zeroizing<Vec<u8>>, String>,
) -> Result<Vec<Changed<'_>>, Exit> {
    let (mut changed, mut faults) = (Vec::new(), Vec::new());
    for path in paths {
        match files::read(path).and_then(|bytes| change(path, &bytes)) {
            Ok(bytes) => changed.push((path.as_path(), bytes)),
            Err(why) => faults.push(why),
        }
    }
    if faults.is_empty() { Ok(changed) } else { Err(wrong(faults.join("\n"))) }
}

/// Puts the results into their files, or where `--output` says.
fn deliver(results: &[Changed<'_>], output: Option<&Path>, private: bool, done: &str) -> Result<Exit, Exit> {
    for (path, bytes) in results {
        let to = output.unwrap_or(path);
        if files::is_stream(to) {
            match console::answer_bytes(bytes) {
                Exit::DONE => {}
                exit => return Err(exit),
            }
        } else {
            files::write(to, bytes, private).map_err(not_written)?;
        }
    }
    if stdout().is_terminal() {
        console::say(done);
    }
    Ok(Exit::DONE)
}

/// Returns the files of a command, of which none means standard input.
fn chosen(arguments: &VaultFiles) -> Result<Vec<PathBuf>, Exit> {
    match (arguments.files.as_slice(), &arguments.output) {
        ([], _) => Ok(vec![PathBuf::from("-")]),
        ([_, _, ..], Some(_)) => Err(wrong("--output takes one file at most")),
        (files, _) => Ok(files.to_vec()),
    }
}

fn encrypt(arguments: &Encrypt) -> Result<Exit, Exit> {
    let paths = chosen(&arguments.files)?;
    let given = Given::new(&arguments.files.vault, true)?;
    let key = given.key(&arguments.with)?;
    let results = each(&paths, |path, bytes| sealed(path, bytes, key, key.id()))?;
    deliver(&results, arguments.files.output.as_deref(), false, "Encryption successful")
}

/// Encrypts the contents of a file that is not encrypted yet.
fn sealed(path: &Path, bytes: &[u8], key: &VaultKey, id: &str) -> Result<Zeroizing<Vec<u8>>, String> {
    if is_encrypted(bytes) {
        return Err(format!("{}: already encrypted", files::shown(path)));
    }
    let text = key.encrypt(bytes, id).map_err(|error| format!("{}: {error}", files::shown(path)))?;
    Ok(Zeroizing::new(text.into_bytes()))
}

fn decrypt(arguments: &VaultFiles) -> Result<Exit, Exit> {
    let paths = chosen(arguments)?;
    let given = Given::new(&arguments.vault, false)?;
    let results = each(&paths, |path, bytes| given.open(path, bytes).map(|(text, _)| text))?;
    deliver(&results, arguments.output.as_deref(), true, "Decryption successful")
}

fn rekey(arguments: &Rekey) -> Result<Exit, Exit> {
    let old = Given::new(&arguments.vault, false)?;
    let mut origins: Vec<Origin> = arguments.new_vault_id.iter().map(|text| Origin::parse(text)).collect();
    origins.extend(arguments.new_vault_password_file.iter().map(|path| Origin::file(path)));
    if arguments.with.encrypt_vault_id.is_some() {
        origins.extend(vault_passwords::named(&old.settings));
    }
    if origins.is_empty() {
        origins.push(Origin::terminal());
    }
    let keys = vault_passwords::needed(&origins, true, &old.settings)?;
    let new = Given { keys, settings: VaultSettings::default() };
    let key = new.key(&arguments.with)?;
    let results = each(&arguments.files, |path, bytes| {
        let (text, _) = old.open(path, bytes)?;
        sealed(path, &text, key, key.id())
    })?;
    deliver(&results, None, false, "Rekey successful")
}

fn encrypt_string(arguments: &EncryptString) -> Result<Exit, Exit> {
    let given = Given::new(&arguments.vault, true)?;
    let key = given.key(&arguments.with)?;
    let texts = strings::texts(arguments).map_err(wrong)?;
    let yaml = strings::encrypted(&texts, key).map_err(wrong)?;
    let output = arguments.output.as_deref().unwrap_or(Path::new("-"));
    deliver(&[(output, Zeroizing::new(yaml.into_bytes()))], None, false, "Encryption successful")
}

fn view(arguments: &View) -> Result<Exit, Exit> {
    let given = Given::new(&arguments.vault, false)?;
    for (_, text) in each(&arguments.files, |path, bytes| given.open(path, bytes).map(|(text, _)| text))? {
        if !(stdout().is_terminal() && paged(&text, &given.settings)) {
            match console::answer_bytes(&text) {
                Exit::DONE => {}
                exit => return Err(exit),
            }
        }
    }
    Ok(Exit::DONE)
}

/// Shows a text in a pager, which leaves nothing on the terminal; returns whether there is one.
fn paged(text: &[u8], settings: &VaultSettings) -> bool {
    let pager = std::env::var("PAGER").ok().filter(|pager| !pager.trim().is_empty()).or_else(|| settings.pager.clone());
    let mut command = Command::new("sh");
    command.arg("-c").arg(pager.unwrap_or_else(|| "less".to_owned())).stdin(Stdio::piped());
    if std::env::var_os("LESS").is_none() {
        command.env("LESS", "FRSX");
    }
    let Ok(mut child) = command.spawn() else { return false };
    // A pager that is left before the end closes its input.
    let _all = child.stdin.take().map(|mut input| input.write_all(text));
    // 127: the shell has not found the program.
    child.wait().is_ok_and(|status| status.code() != Some(127))
}

fn edit(arguments: &Edit) -> Result<Exit, Exit> {
    let given = Given::new(&arguments.vault, false)?;
    let with = EncryptWith { encrypt_vault_id: arguments.encrypt_vault_id.clone() };
    for path in &arguments.files {
        files::writable(path).map_err(not_written)?;
        let bytes = files::read(path).map_err(wrong)?;
        let (before, opened_by) = given.open(path, &bytes).map_err(wrong)?;
        let after = edited(path, &before, given.settings.editor.as_deref()).map_err(|error| unedited(path, error))?;
        if after == before {
            console::say(&format!("{}: not changed", path.display()));
            continue;
        }
        // The header keeps its ID, which need not be that of the password.
        let id = VaultKeys::id_of(&bytes);
        let (key, id) = match &with.encrypt_vault_id {
            Some(_) => given.key(&with).map(|key| (key, key.id().to_owned()))?,
            None => (opened_by, id),
        };
        let text = sealed(path, &after, key, &id).map_err(wrong)?;
        files::write(path, &text, false).map_err(not_written)?;
    }
    Ok(Exit::DONE)
}

fn unedited(path: &Path, error: EditError) -> Exit {
    match error {
        EditError::Stopped => console::refuse(
            Fault::Stopped,
            &format!("{}: not written, because a signal stopped the editor", path.display()),
        ),
        EditError::Failed(why) => wrong(format!("{}: not written: {why}", path.display())),
    }
}

fn create(arguments: &Create) -> Result<Exit, Exit> {
    let path = &arguments.file;
    if path.exists() {
        return Err(wrong(format!("{}: already exists; use `quorate vault edit`", path.display())));
    }
    if !arguments.skip_tty_check && !stdout().is_terminal() {
        return Err(wrong(
            "cannot start the editor: standard output is not a terminal; use --skip-tty-check if your editor needs no terminal",
        ));
    }
    let given = Given::new(&arguments.vault, true)?;
    let key = given.key(&arguments.with)?;
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder).map_err(|error| not_written(format!("{}: {error}", folder.display())))?;
    }
    files::writable(path).map_err(not_written)?;
    let text = edited(path, b"", given.settings.editor.as_deref()).map_err(|error| unedited(path, error))?;
    let text = sealed(path, &text, key, key.id()).map_err(wrong)?;
    files::write(path, &text, false).map_err(not_written)?;
    Ok(Exit::DONE)
}
