//! `add_host` and `group_by`: add hosts and groups to the inventory for the rest of the run. The engine does it with their results.

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `add_host`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the host's name, or its name and port")
            .aliases(&["host", "hostname"])
            .required(),
        Argument::new("groups", Shape::List, "the groups that it is put into").aliases(&["group", "groupname"]),
    ],
    open: true,
    returns: &[("add_host", "`host_name`, `groups` and `host_vars`")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    once_per_batch: true,
    module: Some(&AddHost),
    ..Row::new("add_host", "adds a host to the inventory for later plays; other arguments are its variables")
};

/// The table row of `group_by`.
pub const GROUP_BY: Row = Row {
    arguments: &[
        Argument::new("key", Shape::Text, "the group's name, usually with a fact").required(),
        Argument::new("parents", Shape::List, "groups that contain it").default("all"),
    ],
    returns: &[("add_group", "the group"), ("parent_groups", "the groups that contain it")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&GroupBy),
    ..Row::new("group_by", "puts the host into a group whose name depends on variables")
};

struct AddHost;

impl Module for AddHost {
    fn run<'a>(&'a self, mut call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = call.text("name").unwrap_or_default().trim().to_owned();
            if name.is_empty() {
                return Err(Failure::new(Fault::Failed, "add_host: the name is empty"));
            }
            let mut groups = call.args.remove("groups").unwrap_or_else(|| json!([]));
            groups.as_array_mut().into_iter().for_each(|groups| groups.retain(|group| group != ""));
            call.args.remove("name");
            let mut vars: Map<String, Value> = call.args;
            // `host:2222` or `[::1]:2222`, but not an IPv6 address.
            let (host, port) = match name.rsplit_once(':') {
                Some((host, port)) if (!host.contains(':') || host.ends_with(']')) && port.parse::<u16>().is_ok() => {
                    (host.trim_matches(['[', ']']).to_owned(), port.parse::<u16>().ok())
                }
                _ => (name, None),
            };
            if let Some(port) = port {
                vars.insert("ansible_ssh_port".to_owned(), json!(port));
            }
            let added = json!({"host_name": host, "groups": groups, "host_vars": vars});
            Ok(Outcome {
                changed: true,
                result: Map::from_iter([("add_host".to_owned(), added)]),
                ..Outcome::default()
            })
        })
    }
}

struct GroupBy;

impl Module for GroupBy {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            // A name with a blank or a dash is written with them in `hosts:` too, except that blanks become dashes.
            let group = call.text("key").unwrap_or_default().replace(' ', "-");
            let parents = call.args.get("parents").and_then(Value::as_array).into_iter().flatten();
            let parents = parents.filter_map(Value::as_str).map(|name| Value::from(name.replace(' ', "-"))).collect();
            let result = [("add_group".to_owned(), Value::from(group)), ("parent_groups".to_owned(), parents)];
            Ok(Outcome { changed: true, result: Map::from_iter(result), ..Outcome::default() })
        })
    }
}
