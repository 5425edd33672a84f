//! Finds out, before any host is changed, whether the hosts have the Python that modules of Ansible need.

use std::collections::{BTreeMap, BTreeSet};

use crate::ansible::Kind;
use crate::engine::check::walk::each_with_directives;
use crate::engine::live::context::Engine;
use crate::engine::run::halt::Halt;
use crate::engine::run::prepared::Planned;
use crate::events::Fault;
use crate::modules::{self, Failure, foreign};
use crate::playbook::Play;
use crate::transport::BoxFuture;

use super::fleet::PlayHosts;

/// A module that needs Python, and the play that calls it.
struct Need<'p> {
    module: &'p str,
    play: &'p Play,
    planned: &'p Planned,
}

/// Checks the hosts of all tasks that run with Ansible's code there. Tasks that may be skipped, or that work elsewhere, are checked when they run,
/// and so is everything behind a task that may install Python. A host that is out of reach is a matter for its first task.
pub(crate) async fn hosts_have_python(engine: &Engine<'_>) -> Result<(), Halt> {
    let needs = need_python(engine);
    let ansible = engine.run.templates.ansible();
    let modules: BTreeSet<&str> = needs.values().map(|need| need.module).collect();
    let mut plain = Vec::new();
    for module in modules {
        let found = ansible.find(Kind::Module, module, &[], &[]).ok().flatten();
        if found.is_some_and(|found| !found.action) {
            plain.push(module);
        }
    }
    plain.into_iter().for_each(|module| ansible.prepare(module));
    let mut each: Vec<BoxFuture<'_, Result<(), Failure>>> = Vec::new();
    for (host, need) in &needs {
        each.push(Box::pin(has_python(engine, host, need)));
    }
    let found = engine.on_each(each).await;
    let lacking: Vec<Failure> =
        found.into_iter().filter_map(Result::err).filter(|failure| failure.fault == Fault::Refused).collect();
    let Some(first) = lacking.first() else { return Ok(()) };
    let mut halt = Halt::quoting(first.clone(), "install it there, then run again; no host was changed");
    if lacking.len() > 1 {
        halt.what.push_str(&format!(" (and {} more hosts)", lacking.len() - 1));
    }
    Err(halt)
}

fn need_python<'r>(engine: &Engine<'r>) -> BTreeMap<&'r str, Need<'r>> {
    let mut needs = BTreeMap::new();
    let mut may_install = false;
    for (play, planned) in engine.run.each_play() {
        each_with_directives(play, &mut |task, chain| {
            may_install |= task.args.to_json().to_string().contains("python");
            let is_sound = task.missing.is_none() && task.directives.flaws.is_empty();
            let is_foreign = is_sound && modules::find(&task.module).is_some_and(foreign::is_row);
            let inner = chain.get(1..).unwrap_or_default();
            let elsewhere =
                chain.iter().any(|d| d.delegate_to.is_some()) || inner.iter().any(|d| d.connection.is_some());
            let tags: Vec<&str> = chain.iter().flat_map(|d| &d.tags).map(String::as_str).collect();
            let runs = chain.iter().all(|d| d.when.is_empty()) && engine.run.options.tags.select(&tags);
            let mut own_variables = inner.iter().flat_map(|d| d.vars.iter().chain(&d.params));
            let names_python = own_variables.any(|entry| entry.key == "ansible_python_interpreter");
            if !is_foreign || elsewhere || !runs || may_install || names_python {
                return;
            }
            for host in &planned.hosts {
                needs.entry(host.as_str()).or_insert(Need { module: &task.module, play, planned });
            }
        });
    }
    needs
}

async fn has_python(engine: &Engine<'_>, host: &str, need: &Need<'_>) -> Result<(), Failure> {
    let play_hosts = PlayHosts::of(engine, need.play, need.planned);
    let fleet = play_hosts.fleet();
    let probe = fleet.reach_once(host).await?;
    foreign::python(&fleet, &probe, need.module, engine.run.templates.ansible()).await.map(drop)
}
