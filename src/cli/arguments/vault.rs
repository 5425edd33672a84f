//! The options for passwords of Ansible Vault, and the arguments of `quorate vault`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::cli::defaults::VaultSettings;
use crate::inventory::Vault;

/// Where the passwords of Ansible Vault come from.
#[derive(Clone, Debug, Default, Args)]
pub(in crate::cli) struct VaultPasswords {
    /// A vault ID and the source of its password: dev@FILE, dev@PROGRAM or dev@prompt; may be repeated.
    #[arg(long, value_name = "ID@SOURCE", value_parser = identity)]
    pub(in crate::cli) vault_id: Vec<String>,
    /// Read the vault password from this file, or from the output of this program; may be repeated.
    #[arg(long, value_name = "FILE", visible_alias = "vault-pass-file")]
    pub(in crate::cli) vault_password_file: Vec<PathBuf>,
    /// Ask for the vault password on the terminal.
    #[arg(long, visible_alias = "ask-vault-password")]
    pub(in crate::cli) ask_vault_pass: bool,
    /// The settings from ansible.cfg.
    #[arg(skip)]
    pub(in crate::cli) settings: VaultSettings,
    /// The vault that these passwords open.
    #[arg(skip)]
    pub(in crate::cli) vault: Vault,
}

/// The passwords, with Ansible's short option. Commands that connect to hosts use `-J` for jump hosts.
#[derive(Clone, Debug, Default, Args)]
#[command(mut_arg("ask_vault_pass", |arg| arg.short('J')))]
pub(in crate::cli) struct ShortVaultPasswords {
    #[command(flatten)]
    pub(in crate::cli) passwords: VaultPasswords,
}

/// Files to encrypt or decrypt.
#[derive(Debug, Args)]
pub(in crate::cli) struct VaultFiles {
    /// The files; `-` or none for standard input.
    #[arg(value_name = "FILE")]
    pub(in crate::cli) files: Vec<PathBuf>,
    /// Write the result to this file instead, or to standard output with `-`; takes one file at most.
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) output: Option<PathBuf>,
    #[command(flatten)]
    pub(in crate::cli) vault: ShortVaultPasswords,
}

/// Which password encrypts.
#[derive(Debug, Args)]
pub(in crate::cli) struct EncryptWith {
    /// Encrypt with the password that has this ID; needed if there are several.
    #[arg(long, value_name = "ID")]
    pub(in crate::cli) encrypt_vault_id: Option<String>,
}

/// `quorate vault`.
#[derive(Debug, Subcommand)]
pub(in crate::cli) enum VaultCommand {
    /// Show encrypted files: in a pager on a terminal, otherwise on standard output.
    #[command(after_help = "Example:\n  quorate vault view group_vars/all/vault.yml --vault-password-file ~/.vault")]
    View(View),
    /// Change encrypted files in the editor that $EDITOR names (default: vi).
    #[command(after_help = "Example:\n  EDITOR=nano quorate vault edit group_vars/all/vault.yml\n\n\
        The editor gets a decrypted copy that only you can read, in memory if possible. It is removed when the editor ends. \
        A file that was not changed is not written. Keep your editor from writing copies elsewhere.")]
    Edit(Edit),
    /// Write a new encrypted file in the editor that $EDITOR names (default: vi).
    #[command(after_help = "Example:\n  quorate vault create group_vars/all/vault.yml --vault-id prod@prompt")]
    Create(Create),
    /// Encrypt files in place.
    #[command(
        after_help = "Examples:\n  quorate vault encrypt group_vars/all/vault.yml --vault-id prod@~/.vault-prod\n  \
        quorate vault encrypt - --output token.vault < token\n\nIf one of the files is already encrypted, none is changed."
    )]
    Encrypt(Encrypt),
    /// Decrypt files in place. Afterwards only their owner can read them.
    #[command(after_help = "Examples:\n  quorate vault decrypt group_vars/all/vault.yml\n  \
        quorate vault decrypt key.pem.vault --output -\n\nIf one of the files can't be decrypted, none is changed.")]
    Decrypt(VaultFiles),
    /// Encrypt files again with another password.
    #[command(
        after_help = "Example:\n  quorate vault rekey group_vars/*/vault.yml --vault-password-file old \\\n      \
        --new-vault-password-file new\n\nIf one of the files can't be decrypted, none is changed."
    )]
    Rekey(Rekey),
    /// Encrypt strings, and print them as values for a variables file.
    #[command(name = "encrypt_string", visible_alias = "encrypt-string")]
    #[command(after_help = "Examples:\n  quorate vault encrypt_string --prompt\n  \
        pass show db | quorate vault encrypt_string --stdin-name db_password >> group_vars/db.yml")]
    EncryptString(EncryptString),
}

/// `quorate vault view`.
#[derive(Debug, Args)]
pub(in crate::cli) struct View {
    /// The files.
    #[arg(required = true, value_name = "FILE")]
    pub(in crate::cli) files: Vec<PathBuf>,
    #[command(flatten)]
    pub(in crate::cli) vault: ShortVaultPasswords,
}

/// `quorate vault edit`.
#[derive(Debug, Args)]
pub(in crate::cli) struct Edit {
    /// The files, which are edited one after the other.
    #[arg(required = true, value_name = "FILE")]
    pub(in crate::cli) files: Vec<PathBuf>,
    /// Encrypt with the password that has this ID (default: the one that decrypted the file).
    #[arg(long, value_name = "ID")]
    pub(in crate::cli) encrypt_vault_id: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) vault: ShortVaultPasswords,
}

/// `quorate vault create`.
#[derive(Debug, Args)]
pub(in crate::cli) struct Create {
    /// The new file.
    #[arg(value_name = "FILE")]
    pub(in crate::cli) file: PathBuf,
    /// Start the editor even if standard output is not a terminal.
    #[arg(long)]
    pub(in crate::cli) skip_tty_check: bool,
    #[command(flatten)]
    pub(in crate::cli) with: EncryptWith,
    #[command(flatten)]
    pub(in crate::cli) vault: ShortVaultPasswords,
}

/// `quorate vault encrypt`.
#[derive(Debug, Args)]
pub(in crate::cli) struct Encrypt {
    #[command(flatten)]
    pub(in crate::cli) files: VaultFiles,
    #[command(flatten)]
    pub(in crate::cli) with: EncryptWith,
}

/// `quorate vault rekey`.
#[derive(Debug, Args)]
pub(in crate::cli) struct Rekey {
    /// The files.
    #[arg(required = true, value_name = "FILE")]
    pub(in crate::cli) files: Vec<PathBuf>,
    /// New password with its ID: prod@FILE, prod@PROGRAM or prod@prompt (default: ask for it).
    #[arg(long, value_name = "ID@SOURCE", value_parser = identity, conflicts_with = "new_vault_password_file")]
    pub(in crate::cli) new_vault_id: Option<String>,
    /// Read the new password from this file, or from the output of this program.
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) new_vault_password_file: Option<PathBuf>,
    #[command(flatten)]
    pub(in crate::cli) with: EncryptWith,
    #[command(flatten)]
    pub(in crate::cli) vault: ShortVaultPasswords,
}

/// `quorate vault encrypt_string`.
#[derive(Debug, Args)]
pub(in crate::cli) struct EncryptString {
    /// The texts; `-` or none for standard input. Other users can read arguments while the command runs.
    #[arg(value_name = "TEXT")]
    pub(in crate::cli) texts: Vec<String>,
    /// Ask for a text and the name of its variable on the terminal.
    #[arg(short, long)]
    pub(in crate::cli) prompt: bool,
    /// Show the text while it is typed.
    #[arg(long, requires = "prompt")]
    pub(in crate::cli) show_input: bool,
    /// Name of the variable for a text; may be repeated, in the order of the texts.
    #[arg(short, long, value_name = "NAME")]
    pub(in crate::cli) name: Vec<String>,
    /// Name of the variable for standard input.
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) stdin_name: Option<String>,
    /// Write the result to this file instead of standard output.
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) output: Option<PathBuf>,
    #[command(flatten)]
    pub(in crate::cli) with: EncryptWith,
    #[command(flatten)]
    pub(in crate::cli) vault: ShortVaultPasswords,
}

/// Checks the ID in front of the `@`, which becomes a part of a header.
fn identity(text: &str) -> Result<String, String> {
    let id = text.split_once('@').map_or("", |(id, _)| id);
    match id.chars().find(|c| *c == ';' || c.is_control()) {
        Some(_) => Err("the ID may not contain `;` or control characters".to_owned()),
        None => Ok(text.to_owned()),
    }
}
