//! The user that a task becomes on its host.

use serde_json::Value;

use crate::engine::run::nodes::Pick;
use crate::events::Fault;
use crate::inventory::connection::ConnectionVars;
use crate::modules::Failure;
use crate::modules::arguments::boolean;
use crate::remote::Become;

use super::context::Engine;

/// Returns the user to become, if any. The host's variables take precedence over play, blocks and task, as in Ansible; `keyword` returns the rendered
/// value of a directive.
///
/// # Errors
/// A directive cannot be rendered, or it names a method other than sudo.
pub(crate) fn becomes(
    engine: &Engine<'_>,
    vars: &ConnectionVars,
    keyword: impl Fn(Pick) -> Result<Option<Value>, Failure>,
) -> Result<Option<Become>, Failure> {
    let wanted = match vars.escalation.enabled {
        Some(enabled) => enabled,
        None => keyword(|d| d.r#become.as_ref())?.as_ref().and_then(boolean).unwrap_or(engine.run.options.r#become),
    };
    if !wanted {
        return Ok(None);
    }
    if let Some(method) = keyword(|d| d.become_method.as_ref())?
        && vars.escalation.method.is_none()
        && method != "sudo"
    {
        return Err(Failure::new(Fault::Failed, format!("become_method {method} is not supported; only sudo is")));
    }
    let user = match &vars.escalation.user {
        Some(user) => Some(user.clone()),
        None => keyword(|d| d.become_user.as_ref())?.and_then(|value| value.as_str().map(ToOwned::to_owned)),
    };
    Ok(Some(Become { user: user.unwrap_or_else(|| "root".to_owned()), password: password(engine, vars) }))
}

/// Returns the password to become another user on that host.
pub(crate) fn password(engine: &Engine<'_>, vars: &ConnectionVars) -> Option<secrecy::SecretString> {
    vars.escalation.password.clone().or_else(|| engine.connections.become_password.clone())
}
