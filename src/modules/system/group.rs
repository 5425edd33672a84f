//! `group`: creates, changes and removes groups.
//!
//! Differs from Ansible: `local: yes` needs libuser only to create a group that a directory has too. Only for Linux with the tools of shadow (`groupadd`).

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::Fault;
use crate::remote::{Ran, RunOptions};
use crate::system::accounts::{Group as Found, check_name};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `group`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the group's name").required(),
        Argument::new("state", Shape::Text, "whether the group exists")
            .choices(&["absent", "present"])
            .default("present"),
        Argument::new("gid", Shape::Int, "the group's GID"),
        Argument::new("non_unique", Shape::Bool, "allow a GID that another group has; needs `gid`").default("no"),
        Argument::new("system", Shape::Bool, "create a system group").default("no"),
        Argument::new("force", Shape::Bool, "remove the group even if it is an account's primary group").default("no"),
        Argument::new("gid_min", Shape::Int, "the lowest GID that is chosen for a new group"),
        Argument::new("gid_max", Shape::Int, "the highest GID that is chosen for a new group"),
        Argument::new(
            "local",
            Shape::Bool,
            "manage the group in the host's own files, whatever a directory such as LDAP has",
        )
        .default("no"),
    ],
    returns: &[
        ("name", "the group's name"),
        ("state", "the requested state"),
        ("gid", "the group's GID, if it exists"),
        ("system", "`system`, if the group exists"),
        ("stdout", "what the tool printed"),
        ("stderr", "the warnings of the tool"),
    ],
    begins_anew: Retry::Always,
    module: Some(&Group),
    ..Row::new("group", "creates, changes and removes groups")
};

struct Group;

impl Module for Group {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = call.text("name").unwrap_or_default();
            check_name(name)?;
            if call.flag("non_unique") && !call.args.contains_key("gid") {
                return Err(Failure::new(Fault::Failed, "group: non_unique is True but gid is missing"));
            }
            let only_local = call.flag("local");
            let found = look(&call, name, only_local).await?;
            let absent = call.text("state") == Some("absent");
            if call.change.is_none() && found.is_some() == absent {
                return Ok(Outcome { changed: true, ..Outcome::default() });
            }
            let mut argv = command(&call, name, found.as_ref(), absent);
            // groupadd refuses a name that a directory has too.
            if only_local && found.is_none() && !absent && look(&call, name, false).await?.is_some() {
                argv.iter_mut().filter_map(|argv| argv.first_mut()).for_each(|program| "lgroupadd".clone_into(program));
            }
            let mut result = Map::new();
            result.insert("name".to_owned(), Value::from(name));
            result.insert("state".to_owned(), Value::from(call.text("state")));
            let mut now = found;
            if let (Some(argv), Some(change)) = (&argv, &call.change) {
                let ran = change.run(argv, RunOptions::default()).await?;
                if !ran.success() {
                    result.remove("state");
                    let what = format!("{name}: {}", ran.words());
                    return Err(Failure::on(Fault::Failed, call.host, what).with(result));
                }
                printed(&ran, &mut result);
                now = look(&call, name, only_local).await?;
            }
            if let Some(group) = now {
                result.insert("system".to_owned(), Value::from(call.flag("system")));
                result.insert("gid".to_owned(), Value::from(group.gid));
            }
            Ok(Outcome { changed: argv.is_some(), result, ..Outcome::default() })
        })
    }
}

/// Adds what a tool has printed, if anything.
pub(crate) fn printed(ran: &Ran, result: &mut Map<String, Value>) {
    for (key, bytes) in [("stdout", &ran.stdout), ("stderr", &ran.stderr)] {
        if !bytes.is_empty() {
            result.insert(key.to_owned(), Value::from(String::from_utf8_lossy(bytes)));
        }
    }
}

async fn look(call: &Call<'_>, name: &str, only_local: bool) -> Result<Option<Found>, Failure> {
    let service: &[&str] = if only_local { &["-s", "files"] } else { &[] };
    let ran = call.probe.run(&[&["getent"], service, &["group", name]].concat()).await?;
    // 2: there is no such group.
    if !ran.success() && ran.rc != 2 {
        return Err(Failure::on(Fault::Failed, call.host, format!("look up {name}: {}", ran.words())));
    }
    let text = String::from_utf8_lossy(&ran.stdout);
    Ok(text.lines().filter_map(Found::read).find(|group| group.name == name))
}

/// The command that brings the group into the requested state; none if it is.
fn command(call: &Call<'_>, name: &str, found: Option<&Found>, absent: bool) -> Option<Vec<String>> {
    let gid = call.args.get("gid").and_then(Value::as_i64);
    let mut argv: Vec<String> = Vec::new();
    let mut add = |words: &[&str]| argv.extend(words.iter().map(|word| (*word).to_owned()));
    match found {
        None if absent => return None,
        Some(_) if absent => {
            add(&["groupdel"]);
            if call.flag("force") {
                add(&["-f"]);
            }
        }
        Some(group) if gid.is_none_or(|gid| gid == group.gid) => return None,
        Some(_) => add(&["groupmod"]),
        None => add(&["groupadd"]),
    }
    if let Some(gid) = gid.filter(|_| !absent) {
        add(&["-g", &gid.to_string()]);
        if call.flag("non_unique") {
            add(&["-o"]);
        }
    }
    if found.is_none() {
        if call.flag("system") {
            add(&["-r"]);
        }
        for (key, limit) in [("GID_MIN", "gid_min"), ("GID_MAX", "gid_max")] {
            if let Some(limit) = call.args.get(limit).and_then(Value::as_i64) {
                add(&["-K", &format!("{key}={limit}")]);
            }
        }
    }
    add(&[name]);
    Some(argv)
}
