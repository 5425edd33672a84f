//! The user that a task becomes on its host, and the program by which it does so.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use secrecy::ExposeSecret as _;
use serde_json::Value;

use crate::engine::run::nodes::Pick;
use crate::engine::run::reach::{Resolved, become_method, resolve};
use crate::engine::run::scope::HostScope;
use crate::events::Fault;
use crate::inventory::connection::is_of_become;
use crate::modules::Failure;
use crate::modules::arguments::boolean;
use crate::playbook::Directives;
use crate::playbook::template::text_of;
use crate::remote::{Become, BecomeCommand, BecomeMethod, RemoteHost};
use crate::transport::Session;

use super::context::Engine;

const ROOT: &str = "root";

/// The user to become, and how.
#[derive(Clone)]
pub(crate) struct Escalation {
    to: Become,
    by: BecomeCommand,
    /// Whether the program is called even if the login is that user.
    is_forced: bool,
}

impl Escalation {
    /// Whether the user is root.
    pub(crate) fn is_to_root(&self) -> bool {
        self.to.user == ROOT
    }
}

/// How the last task on each host has become root, unless it has used sudo as usual. The guard also needs root after that task, when its keywords
/// and variables no longer apply.
#[derive(Default)]
struct WaysToRoot(Mutex<HashMap<String, Escalation>>);

/// Returns the user to become, if any. The host's variables take precedence over play, blocks and task, as in Ansible; `keyword` returns the rendered
/// value of a directive.
///
/// # Errors
/// A variable or directive cannot be rendered, or names a method that quorate does not have.
pub(crate) fn becomes(
    engine: &Engine<'_>,
    resolved: &Resolved,
    keyword: impl Fn(Pick) -> Result<Option<Value>, Failure>,
) -> Result<Option<Escalation>, Failure> {
    let wanted = match resolved.vars.escalation.enabled {
        Some(enabled) => enabled,
        None => keyword(|d| d.r#become.as_ref())?.as_ref().and_then(boolean).unwrap_or(engine.run.options.r#become),
    };
    if !wanted {
        return Ok(None);
    }
    match &resolved.become_fault {
        Some(failure) => Err(failure.clone()),
        None => escalation(engine, resolved, keyword).map(Some),
    }
}

/// Returns how the guard becomes root on a host: as its last task did, or as the current task does, or as the play would. `of_task` and `of_play`
/// return the values of directives.
pub(crate) fn to_root(
    engine: &Engine<'_>,
    resolved: &Resolved,
    of_task: impl Fn(Pick) -> Result<Option<Value>, Failure>,
    of_play: impl Fn(Pick) -> Result<Option<Value>, Failure>,
) -> Escalation {
    let last = engine.kept.of::<WaysToRoot>().0.lock().get(&key(resolved)).cloned();
    let known = last
        .or_else(|| becomes(engine, resolved, of_task).ok().flatten().filter(Escalation::is_to_root))
        .or_else(|| escalation(engine, resolved, of_play).ok());
    let (password, by) = match known {
        Some(Escalation { to, by, .. }) => (to.password, by),
        None => {
            let set = &engine.run.options.become_settings.sudo.password;
            (engine.connections.become_password.clone().or_else(|| set.clone()), BecomeCommand::default())
        }
    };
    Escalation { to: Become { user: ROOT.to_owned(), password }, by, is_forced: false }
}

/// Returns how a task would become another user on a host by its own variables, if that is not sudo as usual. `chain` starts with the play.
pub(crate) fn by_task_variables(
    engine: &Engine<'_>,
    host: &HostScope<'_>,
    chain: &[&Directives],
) -> Option<Escalation> {
    let inner = chain.get(1..)?;
    inner
        .iter()
        .flat_map(|directives| directives.vars.iter().chain(&directives.params))
        .find(|entry| is_of_become(&entry.key))?;
    let scope = HostScope { chain: inner, ..host.clone() };
    let resolved = resolve(&scope, chain).ok()?;
    becomes(engine, &resolved, |pick| scope.keyword(chain, pick)).ok()?.filter(|task| !task.by.is_usual())
}

/// Notes how a task becomes root, so that the guard can do the same.
pub(crate) fn note_way_to_root(engine: &Engine<'_>, resolved: &Resolved, escalation: Option<&Escalation>) {
    let Some(escalation) = escalation.filter(|escalation| escalation.is_to_root()) else { return };
    let ways = engine.kept.of::<WaysToRoot>();
    if escalation.by.is_usual() {
        ways.0.lock().remove(&key(resolved));
    } else {
        ways.0.lock().insert(key(resolved), escalation.clone());
    }
}

/// Returns the host at the end of a session, acting as the user to become. A login as that user needs no sudo, as in Ansible.
pub(crate) fn acting(session: Arc<dyn Session>, escalation: Option<Escalation>) -> RemoteHost {
    match escalation.filter(|escalation| escalation.is_forced || session.login().as_ref() != Some(&escalation.to.user))
    {
        Some(Escalation { to, by, .. }) => RemoteHost::new(session).acting_as(Some(to)).becoming_by(by),
        None => RemoteHost::new(session),
    }
}

fn key(resolved: &Resolved) -> String {
    format!("{} {}", resolved.target.name, resolved.target.place())
}

/// Reads the user, the password and the program: from variables, else from directives, else from settings.
fn escalation(
    engine: &Engine<'_>,
    resolved: &Resolved,
    keyword: impl Fn(Pick) -> Result<Option<Value>, Failure>,
) -> Result<Escalation, Failure> {
    let (vars, settings) = (&resolved.vars.escalation, &engine.run.options.become_settings);
    let first = |variable: &Option<String>, pick: Pick| match variable {
        Some(text) => Ok::<_, Failure>(Some(text.clone())),
        None => Ok(keyword(pick)?.filter(|value| !value.is_null()).as_ref().map(text_of)),
    };
    let mut by = BecomeCommand::default();
    if let Some(name) = first(&vars.method, |d| d.become_method.as_ref())?.or_else(|| settings.method.clone()) {
        by.method = become_method(&name).map_err(|why| Failure::new(Fault::Failed, why))?;
    }
    let (user, password, exe, flags, setting) = if by.method == BecomeMethod::Su {
        by.prompts.clone_from(if vars.su.prompts.is_empty() { &settings.su_prompts } else { &vars.su.prompts });
        (&vars.su.user, &vars.su.password, &vars.su.exe, &vars.su.flags, &settings.su)
    } else {
        by.folder = vars.folder.clone().or_else(|| settings.sudo_folder.clone());
        (&vars.user, &vars.password, &vars.exe, &vars.flags, &settings.sudo)
    };
    by.exe = first(exe, |d| d.become_exe.as_ref())?.or_else(|| setting.exe.clone()).filter(|exe| !exe.is_empty());
    by.flags = first(flags, |d| d.become_flags.as_ref())?.or_else(|| setting.flags.clone());
    let user =
        first(user, |d| d.become_user.as_ref())?.or_else(|| setting.user.clone()).filter(|user| !user.is_empty());
    let password = password.clone().filter(|password| !password.expose_secret().is_empty());
    let password = password.or_else(|| engine.connections.become_password.clone()).or_else(|| setting.password.clone());
    let password = password.filter(|password| !password.expose_secret().is_empty());
    Ok(Escalation {
        to: Become { user: user.unwrap_or_else(|| ROOT.to_owned()), password },
        by,
        is_forced: settings.allows_same_user,
    })
}
