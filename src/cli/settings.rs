//! Ansible's settings, from `ansible.cfg` and the variables `ANSIBLE_…`: they also apply here, below the command line. A warning names those that
//! quorate does not obey.

mod found;
mod inventories;
mod known;
mod repeated_keys;
#[cfg(test)]
mod tests;
mod values;

use std::path::Path;

use indexmap::IndexMap;
use secrecy::ExposeSecret as _;

use self::found::Setting;
use self::known::{BOOLEANS, BY_ANSIBLE, FOR_OUTPUT, NOT_OBEYED, WITHOUT_EFFECT};
use super::arguments::{Connection, MOST_FORKS, forks};
use super::defaults::{Defaults, InventorySettings, VaultSettings};
use super::exit::Exit;
use super::{console, vault_passwords};
use crate::engine::{BecomeSettings, Gathering, VarsRoot};
use crate::inventory::connection::{SSH_ARGUMENTS, ssh_arguments};
use crate::inventory::{truth, written_path};
use crate::report::{Style, escaped_line};
use crate::transport::SshArgumentText;

const GATHERINGS: [(&str, Gathering); 3] =
    [("implicit", Gathering::Implicit), ("explicit", Gathering::Explicit), ("smart", Gathering::Smart)];

const VARS_ROOTS: [(&str, VarsRoot); 3] = [("top", VarsRoot::Top), ("bottom", VarsRoot::Role), ("all", VarsRoot::Role)];

/// Applies the settings to everything that the command line leaves open, and reads the vault passwords. `connection.defaults` must say whether
/// the command is strict.
///
/// # Errors
/// When the file cannot be read, or has a value that Ansible refuses too; when no vault password can be read that the command line names.
pub(super) fn apply(connection: &mut Connection) -> Result<(), Exit> {
    let mut settings = found::all()?;
    found::add(&mut settings, of_options(connection));
    let remarks = apply_all(&settings, connection).map_err(|(setting, why)| setting.wrong(&why))?;
    let file = found::file().and_then(|file| std::path::absolute(file).ok());
    connection.defaults.variables.extend(file.map(|file| ("ansible_config_file", file.display().to_string())));
    repeated_keys::apply(&settings, connection.defaults.is_strict);
    remarks.iter().for_each(|remark| console::say(&escaped_line(remark)));
    if let Some(colour) = connection.defaults.colour {
        Style::choose(colour);
    }
    vault_passwords::open(&mut connection.vault)?;
    let BecomeSettings { sudo, su, .. } = &connection.defaults.r#become;
    for password in sudo.password.iter().chain(&su.password) {
        connection.vault.vault.hide_text(password.expose_secret());
    }
    Ok(())
}

/// Returns the options of the command line that take the place of a setting.
fn of_options(connection: &Connection) -> Vec<Setting> {
    let options = [
        ("--connection", "transport", &connection.connection),
        ("--become-method", "become_method", &connection.become_method),
        ("--ssh-common-args", "ssh_common_args", &connection.ssh_common_args),
        ("--ssh-extra-args", "ssh_extra_args", &connection.ssh_extra_args),
    ];
    options.iter().filter_map(|&(option, name, value)| Some(Setting::of_option(option, name, value.clone()?))).collect()
}

/// Applies settings; returns the lines to show, or the setting that is wrong and why.
fn apply_all<'s>(settings: &'s [Setting], connection: &mut Connection) -> Result<Vec<String>, (&'s Setting, String)> {
    let mut remarks = Vec::new();
    let mut ignored: IndexMap<String, Vec<&str>> = IndexMap::new();
    for setting in settings {
        if BOOLEANS.contains(&setting.name.as_str()) && truth(&setting.value).is_none() {
            let fault = setting.fault("expected true or false");
            if connection.defaults.is_strict {
                return Err((setting, fault));
            }
            remarks
                .push(format!("[WARNING]: {}: {fault}; like Ansible, quorate takes this for false", setting.origin()));
        }
        if !take(setting, connection).map_err(|why| (setting, why))?
            && let Some(start) = remark_on(setting)
        {
            ignored.entry(format!("{start}: {}: ignored", setting.origin())).or_default().push(&setting.written);
        }
    }
    remarks.extend(ignored.iter().map(|(start, names)| format!("{start}: {}", names.join(", "))));
    complete(connection);
    if connection.defaults.cache.in_files && connection.defaults.cache.folder.is_none() {
        remarks.push("[WARNING]: facts are not cached: `fact_caching_connection` names no folder".to_owned());
    }
    Ok(remarks)
}

/// Returns the first word of the line that names a setting that is not obeyed; `None` if that makes no difference.
fn remark_on(setting: &Setting) -> Option<&'static str> {
    let key = setting.name.split(' ').next().unwrap_or_default();
    let starts_with = |starts: &[&str]| starts.iter().any(|start| key.starts_with(start));
    if starts_with(WITHOUT_EFFECT) || BY_ANSIBLE.contains(&key) || truth(&setting.value) == Some(false) {
        return None;
    }
    if starts_with(FOR_OUTPUT) {
        return Some("note");
    }
    // Variables with other names are the operator's own.
    (setting.file.is_some() || NOT_OBEYED.contains(&key)).then_some("[WARNING]")
}

/// Decides what depends on several settings.
fn complete(connection: &mut Connection) {
    let defaults = &connection.defaults;
    inventories::complete(&mut connection.inventories, defaults.is_strict);
    connection.inventories.are_named = !connection.inventory.is_empty();
    if connection.inventory.is_empty() {
        connection.inventory.clone_from(&connection.inventories.sources);
    }
}

/// The settings for a command that contacts no hosts.
#[derive(Default)]
pub(super) struct Offline {
    /// The settings for inventories.
    pub(super) inventories: InventorySettings,
    /// The settings for vault passwords.
    pub(super) vault: VaultSettings,
}

/// Returns the settings for a command that contacts no hosts.
///
/// # Errors
/// When the file cannot be read, or has a wrong value for inventories or vaults.
pub(super) fn offline() -> Result<Offline, Exit> {
    let mut found = Offline::default();
    let settings = found::all()?;
    repeated_keys::apply(&settings, false);
    for setting in settings {
        inventories::take(&setting, &mut found.inventories).map_err(|why| setting.wrong(&why))?;
        for_vault(&setting, &mut found.vault);
    }
    inventories::complete(&mut found.inventories, false);
    Ok(found)
}

/// Applies a setting; returns whether it is obeyed.
fn take(setting: &Setting, connection: &mut Connection) -> Result<bool, String> {
    Ok(setting.name == repeated_keys::NAME
        || for_vault(setting, &mut connection.vault.settings)
        || inventories::take(setting, &mut connection.inventories)?
        || for_logins(setting, connection)?
        || for_become(setting, &mut connection.defaults.r#become)
        || for_plays(setting, &mut connection.defaults)?
        || for_output(setting, &mut connection.defaults)?)
}

fn for_vault(setting: &Setting, vault: &mut VaultSettings) -> bool {
    let text = Some(setting.value.clone());
    match setting.name.as_str() {
        "vault_password_file" => vault.password_file = Some(setting.path()),
        "vault_identity_list" => vault.identities = setting.list(),
        "vault_identity" => vault.default_identity = text,
        "vault_encrypt_identity" => vault.encrypt_identity = text,
        "vault_encrypt_salt" => vault.salt = text,
        "vault_id_match" => vault.matching_ids = truth(&setting.value) != Some(false),
        "ask_vault_pass" => vault.ask = setting.is_on(),
        "editor" => vault.editor = text,
        "pager" => vault.pager = text,
        _ => return false,
    }
    true
}

fn for_logins(setting: &Setting, connection: &mut Connection) -> Result<bool, String> {
    let text = Some(setting.value.clone());
    let defaults = &mut connection.defaults;
    match setting.name.as_str() {
        "transport" => defaults.connection = text.filter(|name| !matches!(name.as_str(), "ssh" | "smart")),
        "remote_user" => connection.user = connection.user.take().or(text),
        "private_key_file" => drop(connection.private_key.get_or_insert_with(|| setting.path())),
        "remote_port" => drop(defaults.remote_port.get_or_insert(setting.number()?)),
        "timeout" => drop(connection.ssh_timeout.get_or_insert(setting.number()?)),
        "forks" => {
            let is_more = setting.number::<usize>().is_ok_and(|number| number > MOST_FORKS);
            let number = if is_more { MOST_FORKS } else { forks(&setting.value).map_err(|why| setting.fault(&why))? };
            connection.forks.get_or_insert(number);
        }
        "host_key_checking" => defaults.accepts_new_keys = !setting.is_on(),
        "ssh_args" | "ssh_common_args" | "ssh_extra_args" => take_ssh_arguments(setting, connection)?,
        "ask_pass" => connection.ask_pass |= setting.is_on() && connection.connection_password_file.is_none(),
        "connection_password_file" if connection.ask_pass => {}
        "connection_password_file" => drop(connection.connection_password_file.get_or_insert_with(|| setting.path())),
        "become" => connection.r#become |= setting.is_on(),
        "become_ask_pass" => connection.ask_become_pass |= setting.is_on() && connection.become_password_file.is_none(),
        "become_password_file" if connection.ask_become_pass => {}
        "become_password_file" => drop(connection.become_password_file.get_or_insert_with(|| setting.path())),
        _ => return Ok(false),
    }
    Ok(true)
}

fn for_become(setting: &Setting, found: &mut BecomeSettings) -> bool {
    let text = Some(setting.value.clone());
    let program = if setting.name.starts_with("su.") { &mut found.su } else { &mut found.sudo };
    match setting.name.as_str() {
        "become_method" => found.method = text,
        "become_allow_same_user" => found.allows_same_user = setting.is_on(),
        "sudo.exe" | "su.exe" => program.exe = text,
        "sudo.flags" | "su.flags" => program.flags = text,
        "sudo.user" | "su.user" => program.user = text,
        "sudo.password" | "su.password" => program.password = text.map(Into::into),
        "sudo.chdir" => found.sudo_folder = text,
        "su.prompts" => found.su_prompts = setting.list(),
        _ => return false,
    }
    true
}

/// Applies options of ssh(1). Those that cannot be used are refused with the first host that needs them, or here if the command is strict.
fn take_ssh_arguments(setting: &Setting, connection: &mut Connection) -> Result<(), String> {
    let mut words = shlex::split(&setting.value).unwrap_or_default();
    // The one option that names a file with settings instead of a setting.
    let mut rest = setting.value.clone();
    if let Some(at) = words.iter().position(|word| word == "-F").filter(|at| at + 1 < words.len()) {
        let file: Vec<String> = words.drain(at..at + 2).collect();
        let file = file.last().map(|file| written_path(Path::new(""), file));
        connection.ssh_config = connection.ssh_config.take().or(file);
        rest = shlex::try_join(words.iter().map(String::as_str)).unwrap_or_default();
    }
    let defaults = &mut connection.defaults;
    match ssh_arguments(&rest) {
        Ok(said) => {
            connection.user = connection.user.take().or(said.user);
            defaults.remote_port = defaults.remote_port.or_else(|| said.port?.parse().ok());
            connection.ssh_timeout =
                connection.ssh_timeout.or_else(|| said.timeout?.parse().ok().filter(|seconds| *seconds > 0));
        }
        Err(why) if defaults.is_strict => return Err(format!("{}: {why}", setting.written)),
        Err(_) => {}
    }
    let mut slots = SSH_ARGUMENTS.iter().zip(&mut defaults.ssh_arguments);
    if let Some((_, slot)) = slots.find(|(variable, _)| variable.strip_prefix("ansible_") == Some(&setting.name)) {
        *slot = Some(SshArgumentText { origin: setting.written.clone(), text: rest });
    }
    Ok(())
}

fn for_plays(setting: &Setting, defaults: &mut Defaults) -> Result<bool, String> {
    let text = Some(setting.value.clone());
    match setting.name.as_str() {
        "any_errors_fatal" => defaults.any_errors_fatal = setting.is_on(),
        "force_handlers" => defaults.force_handlers = setting.is_on(),
        "error_on_missing_handler" => defaults.allows_missing_handlers = !setting.is_on(),
        "gathering" => defaults.gathering = Some(setting.choice(&GATHERINGS)?),
        "no_log" => defaults.no_log = setting.is_on(),
        "jinja2_extensions" => defaults.extensions = text,
        "ansible_managed" => defaults.managed = text,
        "strategy" => defaults.strategy = text,
        "task_timeout" => defaults.task_timeout = setting.number()?,
        "home" => defaults.home = Some(setting.path()),
        "roles_path" => defaults.roles = values::folders(setting.folder(), &setting.value),
        "collections_path" | "collections_paths" => {
            defaults.collections = values::folders(setting.folder(), &setting.value);
        }
        "private_role_vars" => defaults.private_role_vars = Some(setting.is_on()),
        "invalid_task_attribute_failed" => defaults.ignores_unknown_keywords = !setting.is_on(),
        "playbook_vars_root" => defaults.vars_root = setting.choice(&VARS_ROOTS)?,
        "tags_run" => defaults.tags = setting.list(),
        "tags_skip" => defaults.skip_tags = setting.list(),
        "inject_facts_as_vars" => defaults.hides_facts = !setting.is_on(),
        "fact_caching" => match setting.value.trim_start_matches("ansible.builtin.") {
            "jsonfile" => defaults.cache.in_files = true,
            other => return Ok(other == "memory"),
        },
        "fact_caching_connection" => defaults.cache.folder = Some(setting.path()),
        "fact_caching_prefix" => defaults.cache.prefix = setting.value.clone(),
        "fact_caching_timeout" => defaults.cache.seconds = Some(setting.number()?),
        "executable" => defaults.variables.push(("ansible_shell_executable", setting.value.clone())),
        "facts_modules" => defaults.variables.push(("ansible_facts_modules", setting.value.clone())),
        "pipelining" => defaults.pipelining = setting.is_on(),
        "module_name" => defaults.module = text,
        "module_args" => defaults.module_arguments = text,
        "poll_interval" => defaults.poll = Some(setting.number()?),
        _ => return Ok(false),
    }
    Ok(true)
}

fn for_output(setting: &Setting, defaults: &mut Defaults) -> Result<bool, String> {
    match setting.name.as_str() {
        "diff_always" => defaults.diff = setting.is_on(),
        "display_ok_hosts" => defaults.hides_ok = !setting.is_on(),
        "display_skipped_hosts" => defaults.hides_skipped = !setting.is_on(),
        "retry_files_enabled" => defaults.retry_files = setting.is_on(),
        "retry_files_save_path" => defaults.retry_folder = Some(setting.path()),
        "verbosity" => defaults.verbosity = setting.number()?,
        "force_color" if setting.is_on() => defaults.colour = Some(true),
        "nocolor" if setting.is_on() => drop(defaults.colour.get_or_insert(false)),
        "force_color" | "nocolor" => {}
        "stdout_callback" => return Ok(setting.value.ends_with("default")),
        _ => return Ok(false),
    }
    Ok(true)
}
