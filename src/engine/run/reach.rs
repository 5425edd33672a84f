//! Resolves how a host is reached, from its variables and the keywords of a task.

use std::collections::HashMap;
use std::sync::Arc;

use indexmap::IndexMap;
use parking_lot::Mutex;
use serde_json::Value;

use crate::events::Fault;
use crate::inventory::Problem;
use crate::inventory::connection::{self, ConnectionVars, Jump, SSH_ARGUMENTS, ssh_arguments};
use crate::modules::Failure;
use crate::modules::arguments::int;
use crate::playbook::{Directives, Scope as _, Variable};
use crate::remote::BecomeMethod;
use crate::transport::{LoginOptions, SshArgumentText, Target};

use super::options::Options;
use super::scope::{HostScope, is_magic};

/// How a host is reached.
pub(crate) struct Resolved {
    pub(crate) vars: ConnectionVars,
    pub(crate) target: Target,
    pub(crate) login: LoginOptions,
    /// Whether the host is this machine whatever plays and tasks say.
    pub(crate) is_local_in_inventory: bool,
    /// Why a variable for `become` has no value. That matters only to tasks with `become`.
    pub(crate) become_fault: Option<Failure>,
}

/// Resolves a host's connection. Variables take precedence over the directives of plays, blocks and tasks, as in Ansible.
pub(crate) fn resolve(scope: &HostScope<'_>, chain: &[&Directives]) -> Result<Resolved, Failure> {
    let options = &scope.run.options;
    let (vars, become_fault) = variables(scope)?;
    let is_open = scope.defined("ansible_connection").is_none() && !vars.local;
    let named = if is_open { scope.keyword(chain, |d| d.connection.as_ref())? } else { None };
    let is_local_in_task = named.as_ref().and_then(Value::as_str).map(is_local).transpose();
    let is_local_in_task = is_local_in_task.map_err(|why| Failure::new(Fault::Failed, why))? == Some(true);
    // With `-i localhost, -c local`, a guard must not look for an sshd. With another address or port, the name is that of another machine.
    let is_loopback = matches!(vars.address.as_str(), "localhost" | "127.0.0.1" | "::1") && vars.port.is_none();
    let is_here =
        scope.run.inventory().is_implicit(scope.host) || (is_local_in_task && scope.host == "localhost" && is_loopback);
    let is_local_in_inventory = vars.local || (is_open && is_here);
    let user = scope.keyword(chain, |d| d.remote_user.as_ref())?;
    let user = user.as_ref().and_then(Value::as_str).or(options.user.as_deref());
    let port = scope.keyword(chain, |d| d.port.as_ref())?;
    let port = port.as_ref().and_then(int).and_then(|port| u16::try_from(port).ok());
    let mut login = LoginOptions::default();
    login.password_prompt.clone_from(&vars.password_prompt);
    login.ssh_arguments = arguments(&vars, options);
    let own_key = vars.identity.as_ref().filter(|_| !vars.is_identity_an_argument);
    let target = Target {
        name: scope.host.to_owned(),
        local: is_local_in_inventory || is_local_in_task,
        address: vars.address.clone(),
        port: vars.port.or(port),
        user: vars.user.as_deref().or(user).map(str::to_owned),
        identity: own_key.or(options.identity.as_ref()).or(vars.identity.as_ref()).cloned(),
        password: vars.password.clone(),
        jump: jumps(&login.ssh_arguments),
        fallbacks: vars.fallbacks.iter().map(|jumps| route(jumps)).collect(),
        connect_timeout: vars.timeout.or(options.connect_timeout),
    };
    Ok(Resolved { vars, target, login, is_local_in_inventory, become_fault })
}

/// Returns whether the value of `connection` leads to this machine, or why quorate cannot use it.
pub(crate) fn is_local(name: &str) -> Result<bool, String> {
    connection::is_local(name)
        .ok_or_else(|| format!("the connection `{name}` is not supported; quorate has `ssh` and `local`"))
}

/// Returns the method of `become` with this name, or why quorate cannot use it.
pub(crate) fn become_method(name: &str) -> Result<BecomeMethod, String> {
    BecomeMethod::named(name)
        .ok_or_else(|| format!("the become method `{name}` is not supported; quorate has `sudo` and `su`"))
}

/// Returns the options of ssh(1) for a host. `--jump` comes before those of ansible.cfg, unless the host's variables name a route.
fn arguments(vars: &ConnectionVars, options: &Options) -> Vec<SshArgumentText> {
    let names_route = |text: &String| ssh_arguments(text).is_ok_and(|said| said.has_route);
    let mut all = Vec::new();
    if !options.jump.is_empty() && !vars.ssh_arguments.iter().flatten().any(names_route) {
        let text = shlex::try_join(["-J", &options.jump.join(",")]).unwrap_or_default();
        all.push(SshArgumentText { origin: "--jump".to_owned(), text });
    }
    for ((name, variable), setting) in SSH_ARGUMENTS.iter().zip(&vars.ssh_arguments).zip(&options.ssh_arguments) {
        let variable = variable.clone().map(|text| SshArgumentText { origin: (*name).to_owned(), text });
        all.extend(variable.or_else(|| setting.clone()));
        // Ansible puts this option after `ssh_args`. Like the others, it does not apply to jump hosts.
        if *name == "ansible_ssh_args" && !vars.checks_host_keys.unwrap_or(options.host_key_checking) {
            let text = "-o StrictHostKeyChecking=accept-new".to_owned();
            all.push(SshArgumentText { origin: "host_key_checking".to_owned(), text });
        }
    }
    all
}

/// Returns the jump hosts of the first route in the options. They are part of the target's place.
fn jumps(arguments: &[SshArgumentText]) -> Vec<String> {
    let first =
        arguments.iter().find_map(|arguments| ssh_arguments(&arguments.text).ok().filter(|said| said.has_route));
    match first.and_then(|said| said.jumps).as_deref() {
        None => Vec::new(),
        // With an empty list, ssh_config would decide.
        Some([]) => vec![Target::DIRECT.to_owned()],
        Some(jumps) => route(jumps),
    }
}

fn route(jumps: &[Jump]) -> Vec<String> {
    jumps.iter().map(Jump::to_string).collect()
}

/// The connections that were resolved for the questions of one task or guard, which asks the same hosts many times.
#[derive(Default)]
pub(crate) struct Resolutions(Mutex<HashMap<(String, usize), Resolution>>);

struct Resolution {
    /// The version of the variables that it was made from.
    version: u64,
    resolved: Arc<Resolved>,
}

impl Resolutions {
    /// Returns the host's connection, and resolves it unless that was done with the same variables. `chain` is the task's, or a start of it.
    pub(crate) fn get(&self, scope: &HostScope<'_>, chain: &[&Directives]) -> Result<Arc<Resolved>, Failure> {
        let key = (scope.host.to_owned(), chain.iter().rposition(|of| sets_connection(of)).unwrap_or_default());
        let version = scope.store.version();
        if let Some(known) = self.0.lock().get(&key).filter(|known| known.version == version) {
            return Ok(Arc::clone(&known.resolved));
        }
        let resolved = Arc::new(resolve(scope, chain)?);
        self.0.lock().insert(key, Resolution { version, resolved: Arc::clone(&resolved) });
        Ok(resolved)
    }
}

/// Whether a play, block or task says how its hosts are reached.
pub(crate) fn sets_connection(directives: &Directives) -> bool {
    directives.connection.is_some() || directives.remote_user.is_some() || directives.port.is_some()
}

/// Returns the rendered connection variables of a host, and why one for `become` cannot be rendered.
///
/// # Errors
/// A variable for the login cannot be rendered, or a variable is not valid.
fn variables(scope: &HostScope<'_>) -> Result<(ConnectionVars, Option<Failure>), Failure> {
    let (mut vars, mut become_fault) = (IndexMap::new(), None);
    for (name, value) in rendered_variables(scope, &is_of_connection) {
        match value.map_err(|problem| Failure::new(Fault::Failed, problem.to_string())) {
            Ok(value) => drop(vars.insert(name, value)),
            Err(failure) if connection::is_of_become(&name) => become_fault = Some(failure),
            Err(failure) => return Err(failure),
        }
    }
    let vars =
        connection::from_vars(scope.host, &vars).map_err(|fault| Failure::new(Fault::Input, fault.to_string()))?;
    Ok((vars, become_fault))
}

/// Whether a variable says how its host is reached, or how to become another user there.
pub(crate) fn is_of_connection(name: &str) -> bool {
    connection::is_of_login(name) || connection::is_of_become(name)
}

/// Returns the variables with these names, rendered. Facts are not among them: what a host says about itself must not change how it is reached.
pub(crate) fn rendered_variables<'s>(
    scope: &'s HostScope<'_>,
    is_wanted: &dyn Fn(&str) -> bool,
) -> impl Iterator<Item = (String, Result<Value, Problem>)> + 's {
    let without_facts = HostScope { with_facts: false, ..scope.clone() };
    let names = without_facts.names_that(|name| is_wanted(name) && !is_magic(name));
    names.into_iter().map(move |name| {
        let value = match without_facts.get(&name) {
            Some(Variable::Data(value)) => Ok(value),
            Some(Variable::Ready(ready)) => Ok(ready.to_data()),
            Some(Variable::Source(node)) => scope.run.templates.value(&node, scope),
            None => Ok(Value::Null),
        };
        (name, value)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::engine::Run;
    use crate::engine::run::store::Store;
    use crate::inventory::{Inventory, Source};
    use crate::modules;
    use crate::playbook::from_source;

    fn run() -> Run {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("hosts");
        std::fs::write(&file, "h1 ansible_port=22 x=1\n").unwrap();
        let source = Source::new("pb.yml", "- {hosts: all, remote_user: ops}\n");
        let playbook = from_source(&source, &modules::vocabulary()).unwrap();
        let (inventory, _) = Inventory::load(&[file], None).unwrap();
        Run::prepare(playbook, inventory, Options::new("pb.yml", "01TEST", folder.path())).unwrap()
    }

    #[test]
    fn a_connection_is_resolved_again_only_for_other_variables_or_keywords() {
        let run = run();
        let store = Store::default();
        let scope = HostScope::new(&run, &store, "h1");
        let known = Resolutions::default();
        let plain = Directives::default();
        let first = known.get(&scope, &[&plain]).unwrap();
        assert!(Arc::ptr_eq(&first, &known.get(&scope, &[&plain, &plain]).unwrap()));
        let as_ops = known.get(&scope, &[&plain, &plain, &run.playbook.plays[0].directives]).unwrap();
        assert_eq!(as_ops.target.user.as_deref(), Some("ops"));
        store.set("h1", "ansible_port", json!(23));
        assert_eq!(known.get(&scope, &[&plain]).unwrap().target.port, Some(23));
    }

    #[test]
    fn a_variable_replaces_its_setting_and_the_first_route_counts() {
        let mut run = run();
        let setting = |text: &str| Some(SshArgumentText { origin: "setting".to_owned(), text: text.to_owned() });
        run.options.ssh_arguments = [setting("-J first"), setting("-A"), None];
        let resolved = |run: &Run, name: &str, text: &str| {
            let store = Store::default();
            store.set("h1", name, json!(text));
            let Resolved { target, login, .. } = resolve(&HostScope::new(run, &store, "h1"), &[]).unwrap();
            (target.jump.join(","), login.ssh_arguments.into_iter().map(|one| one.text).collect::<Vec<_>>().join(" "))
        };
        assert_eq!(resolved(&run, "ansible_ssh_common_args", "-J own"), ("first".into(), "-J first -J own".into()));
        assert_eq!(resolved(&run, "ansible_ssh_args", "-C"), (String::new(), "-C -A".into()));
        run.options.jump = vec!["flag".to_owned()];
        assert_eq!(resolved(&run, "ansible_ssh_extra_args", "-4"), ("flag".into(), "-J flag -J first -A -4".into()));
        assert_eq!(resolved(&run, "ansible_ssh_args", "-J own").0, "own");
    }

    #[test]
    fn a_fact_hides_a_variable_but_not_how_its_host_is_reached() {
        let run = run();
        let store = Store::default();
        store.learn("h1", json!({"ansible_port": 23, "x": 2}).as_object().unwrap());
        let scope = HostScope::new(&run, &store, "h1");
        assert_eq!(variables(&scope).unwrap().0.port, Some(22));
        let Some(crate::playbook::Variable::Ready(x)) = scope.get("x") else { panic!("not a fact") };
        assert_eq!(x.to_data(), 2);
    }
}
