//! The modules that gather a host's facts: `setup`, unless `ansible_facts_modules` names others.

use std::time::Duration;

use futures_util::future::join_all;
use serde_json::{Map, Value, json};

use crate::commands::by_name;
use crate::contract::arguments::boolean;
use crate::events::Fault;
use crate::remote::{Change, Probe};
use crate::writing::results::Warnings;
use crate::{Call, Failure, Module, Outcome, Stops};

/// The name that stands for the module that suits the host.
const SMART: &str = "smart";

/// Runs the modules, and merges their facts in the order of their names.
pub(super) async fn gather(call: Call<'_>, setup: &dyn Module) -> Result<Outcome, Failure> {
    let mut warnings = Warnings::default();
    let names = chosen(&call, &mut warnings)?;
    if matches!(names.as_slice(), [only] if is_setup(only)) {
        return warnings.attach(setup.run(call).await);
    }
    let mut facts = Map::new();
    let mut failed = Map::new();
    let mut reasons = Vec::new();
    let answers = run_all(&call, &names, setup).await?;
    for (name, answer) in names.into_iter().zip(answers) {
        match answer {
            Ok(mut outcome) => {
                if let Some(Value::Object(more)) = outcome.result.shift_remove("ansible_facts") {
                    merge(&mut facts, more);
                }
            }
            Err(Failure { fault: Fault::Failed, msg, mut result, .. }) => {
                reasons.push(format!("{name}: {msg}"));
                result.extend([("failed".to_owned(), json!(true)), ("msg".to_owned(), json!(msg))]);
                failed.insert(name, Value::Object(result));
            }
            Err(failure) => return Err(failure),
        }
    }
    facts.insert("_ansible_facts_gathered".to_owned(), Value::from(true));
    let mut result = Map::from_iter([("ansible_facts".to_owned(), Value::Object(facts))]);
    if failed.is_empty() {
        return warnings.attach(Ok(Outcome { result, ..Outcome::default() }));
    }
    let msg =
        format!("The following modules failed to execute: {}.", failed.keys().cloned().collect::<Vec<_>>().join(", "));
    result.insert("failed_modules".to_owned(), Value::Object(failed));
    warnings.attach(Err(Failure::on(Fault::Failed, call.host, reasons.join("\n")).with(result).registered_as(msg)))
}

/// Returns the names of the modules, in the order in which they run.
fn chosen(call: &Call<'_>, warnings: &mut Warnings) -> Result<Vec<String>, Failure> {
    let mut names: Vec<String> = match by_name::variable(call, "ansible_facts_modules")? {
        Some(Value::Array(names)) => names.iter().filter_map(Value::as_str).map(ToOwned::to_owned).collect(),
        Some(Value::String(names)) => names.split(',').map(|name| name.trim().to_owned()).collect(),
        _ => vec![SMART.to_owned()],
    };
    if !names.iter().any(|name| name == SMART) {
        return Ok(names);
    }
    names.retain(|name| name != SMART);
    let has_setup = names.iter().any(|name| is_setup(name));
    let Some(system) = by_name::text_variable(call, "ansible_network_os")? else {
        names.extend((!has_setup).then(|| "setup".to_owned()));
        return Ok(names);
    };
    names.extend(by_name::find(call, &format!("{system}_facts")));
    if names.is_empty() {
        let msg = format!("No fact modules available for the network OS {system}; name one in `ansible_facts_modules`");
        return Err(Failure::on(Fault::Failed, call.host, msg));
    }
    if has_setup {
        let text =
            "Detected 'setup' module and a network OS is set: the facts are those of the machine that runs the module";
        warnings.add(call, text.to_owned())?;
    }
    Ok(names)
}

fn is_setup(name: &str) -> bool {
    matches!(name, "setup" | "ansible.builtin.setup" | "ansible.legacy.setup")
}

/// Runs the modules at once, or one after the other. As in Ansible, `gather_timeout` limits other modules than `setup` only in the first case.
async fn run_all(
    call: &Call<'_>,
    names: &[String],
    setup: &dyn Module,
) -> Result<Vec<Result<Outcome, Failure>>, Failure> {
    let parallel = by_name::variable(call, "ansible_facts_parallel")?.or_else(|| call.args.get("parallel").cloned());
    if parallel.as_ref().and_then(boolean).unwrap_or(names.len() > 1) {
        let seconds = call.args.get("gather_timeout").and_then(Value::as_u64).filter(|seconds| *seconds > 0);
        let limit = seconds.map(Duration::from_secs);
        if !names.iter().all(|name| is_setup(name)) {
            // The guard's work does not count towards the limit.
            call.fleet.may_stop(&Stops::Unknown).await?;
        }
        return Ok(join_all(names.iter().map(|name| run(call, name, setup, limit))).await);
    }
    let mut answers = Vec::new();
    for name in names {
        let answer = run(call, name, setup, None).await;
        let is_last = answer.as_ref().is_err_and(|failure| failure.fault != Fault::Failed);
        answers.push(answer);
        if is_last {
            break;
        }
    }
    Ok(answers)
}

async fn run(call: &Call<'_>, name: &str, setup: &dyn Module, limit: Option<Duration>) -> Result<Outcome, Failure> {
    if is_setup(name) {
        let (args, probe, run_dir) = (call.args.clone(), call.probe.clone(), call.run_dir.clone());
        return setup.run(Call { args, probe, change: None, run_dir, ..*call }).await;
    }
    let module = by_name::find(call, name);
    let module = module.ok_or_else(|| Failure::new(Fault::Failed, "no installed ansible-core has this module"))?;
    match limit {
        Some(limit) => run_within(call, &module, limit).await,
        // The arguments of the task are those of `setup`.
        None => by_name::run(call, &module, Map::new()).await,
    }
}

/// Runs one of Ansible's modules, and ends it on the host if it exceeds the limit.
async fn run_within(call: &Call<'_>, module: &str, limit: Duration) -> Result<Outcome, Failure> {
    let host = call.change.as_ref().map_or(&call.probe, Change::probe).host().clone().marking(true);
    let change = call.change.as_ref().map(|change| change.with_host(host.clone()));
    let probe = if change.is_some() { call.probe.clone() } else { Probe::new(host.clone()) };
    let marked = Call { args: Map::new(), probe, change, run_dir: call.run_dir.clone(), ..*call };
    let mut work = std::pin::pin!(by_name::run(&marked, module, Map::new()));
    if let Ok(answer) = tokio::time::timeout(limit, &mut work).await {
        return answer;
    }
    host.end_marked(&[]).await?;
    Err(Failure::new(Fault::Failed, "Timeout exceeded"))
}

/// Merges mappings recursively. A later list goes behind an earlier one, which loses the items that both have.
fn merge(facts: &mut Map<String, Value>, more: Map<String, Value>) {
    for (name, value) in more {
        match (facts.get_mut(&name), value) {
            (Some(Value::Object(old)), Value::Object(new)) => merge(old, new),
            (Some(Value::Array(old)), Value::Array(new)) => {
                old.retain(|item| !new.contains(item));
                old.extend(new);
            }
            (_, value) => drop(facts.insert(name, value)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::GATHER;
    use crate::tests::Bench;

    #[test]
    fn later_facts_are_merged_into_earlier_ones() {
        let map = |value: Value| value.as_object().cloned().unwrap();
        let mut facts = map(json!({"list": [1, 2], "map": {"a": 1, "b": 1}, "text": "old"}));
        merge(&mut facts, map(json!({"list": [1, 3], "map": {"b": 2}, "text": "new"})));
        assert_eq!(facts, map(json!({"list": [2, 1, 3], "map": {"a": 1, "b": 2}, "text": "new"})));
    }

    #[tokio::test]
    async fn a_module_that_fails_does_not_stop_the_others() {
        let mut bench = Bench::new();
        bench.vars.insert("ansible_facts_modules".to_owned(), json!("none, smart"));
        let failure = bench.fails(&GATHER, "{gather_subset: min, parallel: yes}").await;
        assert_eq!(failure.msg, "The following modules failed to execute: none.");
        assert_eq!(failure.result["ansible_facts"]["ansible_system"], json!("Linux"));
    }
}
