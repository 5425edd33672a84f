//! What a module needs to pass its work on: the variables that choose another module, and Ansible's modules by their names.

use serde_json::{Map, Value};

use crate::ansible::Kind;
use crate::commands::foreign;
use crate::events::Fault;
use crate::inventory::{Node, NodeValue, ScalarStyle};
use crate::{Call, Failure, Outcome};

/// Returns a variable of the host on which the task works. The task's own variables apply to its own host; a delegate has its own.
pub(crate) fn variable(call: &Call<'_>, name: &str) -> Result<Option<Value>, Failure> {
    if call.probe.name() != call.host {
        return Ok(call.fleet.var(call.probe.name(), name));
    }
    if call.scope.get(name).is_none() {
        return Ok(None);
    }
    let node = Node::new(&call.written.place, NodeValue::String(format!("{{{{ {name} }}}}"), ScalarStyle::Quoted));
    let value =
        call.templates.value(&node, call.scope).map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))?;
    Ok(Some(value).filter(|value| !value.is_null()))
}

/// Returns the text in such a variable, unless it is empty.
pub(crate) fn text_variable(call: &Call<'_>, name: &str) -> Result<Option<String>, Failure> {
    Ok(variable(call, name)?.and_then(|value| value.as_str().filter(|text| !text.is_empty()).map(ToOwned::to_owned)))
}

/// Returns the full name of a module that the installed ansible-core has.
pub(crate) fn find(call: &Call<'_>, name: &str) -> Option<String> {
    let found = call.templates.ansible().find(Kind::Module, name, &[], &[]).ok()??.name;
    Some(if found.contains('.') { found } else { format!("ansible.legacy.{found}") })
}

/// Runs a module of the installed ansible-core in place of the task's own, with these arguments and its `module_defaults`.
pub(crate) async fn run(call: &Call<'_>, module: &str, given: Map<String, Value>) -> Result<Outcome, Failure> {
    let mut args = call.fleet.defaults_of(module)?;
    args.extend(given);
    let Some(code) = foreign::ROW.module else {
        return Err(Failure::new(Fault::Bug, "Ansible's modules have no code"));
    };
    let (probe, change, run_dir) = (call.probe.clone(), call.change.clone(), call.run_dir.clone());
    code.run(Call { module, args, probe, change, run_dir, ..*call }).await
}
