//! Lookups of variables and hosts: `vars`, `varnames` and `inventory_hostnames`.

use serde_json::Value as Json;

use super::{Call, Trouble};
use crate::playbook::patterns::{Flags, Pattern};

/// `vars`: the values of variables by their names; `default` for one that is not defined.
pub(super) fn vars(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let default = call.options.get("default").filter(|default| !default.is_null());
    let value = |name: &str| match (call.around.variable(name)?, default) {
        (Some(value), _) => Ok(value),
        (None, Some(default)) => Ok(default.clone()),
        (None, None) => Err(Trouble::Undefined(name.to_owned())),
    };
    call.texts()?.into_iter().map(value).collect()
}

/// `varnames`: the names of the variables that match patterns.
pub(super) fn varnames(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let names = call.around.names()?;
    let mut found = Vec::new();
    for pattern in call.texts()? {
        let pattern = Pattern::new(pattern, Flags::default())?;
        for name in &names {
            found.extend(pattern.is_match(name)?.then(|| Json::from(name.as_str())));
        }
    }
    Ok(found)
}

/// `inventory_hostnames`: the hosts that patterns select.
pub(super) fn inventory_hostnames(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let hosts = call.around.hosts(&call.texts()?.join(","))?;
    Ok(hosts.into_iter().map(Json::from).collect())
}
