//! `getent`: reads entries of the host's name service into facts.

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::Fault;
use crate::remote::RunOptions;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// Prints the entries of the database `$1`, from the service `$2` unless it is empty; `$3` is the key, if given.
const LOOK: &str = r#"
database=$1 service=$2
shift 2
command -v getent >/dev/null || { echo "getent is missing" >&2; exit 127; }
if [ -n "$service" ]; then
    case $(getent --version 2>/dev/null) in
    *GLIBC* | *"GNU libc"*) set -- "$@" -s "$service" ;;
    *) echo "getent has no \`service\` on this system" >&2; exit 126 ;;
    esac
fi
exec getent "$database" "$@"
"#;
/// Directories of thousands of accounts have some megabytes.
const CAP: usize = 64 * 1024 * 1024;
/// The databases whose fields are separated by colons.
const WITH_COLONS: [&str; 4] = ["passwd", "shadow", "group", "gshadow"];

/// The table row of `getent`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("database", Shape::Text, "the database, such as passwd, group, hosts or services").required(),
        Argument::new("key", Shape::Text, "the entry to look up; by default all are read"),
        Argument::new("service", Shape::Text, "the only service to ask, such as files; not on all systems"),
        Argument::new("split", Shape::Text, "what separates the fields; by default a colon for accounts, else spaces"),
        Argument::new("fail_key", Shape::Bool, "fail if there is no entry with that key").default("yes"),
    ],
    returns: &[("msg", "why the value is null: there is no such key")],
    facts: &[
        "getent_ahosts",
        "getent_ahostsv4",
        "getent_ahostsv6",
        "getent_aliases",
        "getent_ethers",
        "getent_group",
        "getent_gshadow",
        "getent_hosts",
        "getent_initgroups",
        "getent_netgroup",
        "getent_networks",
        "getent_passwd",
        "getent_protocols",
        "getent_rpc",
        "getent_services",
        "getent_shadow",
    ],
    check: CheckMode::Runs,
    module: Some(&Getent),
    ..Row::new("getent", "reads accounts, groups, hosts and the like into facts")
};

struct Getent;

impl Module for Getent {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let failed = |what: &str| Failure::on(Fault::Failed, call.host, format!("getent: {what}"));
            let database = call.text("database").unwrap_or_default();
            let key = call.text("key");
            let split = call.text("split").or(WITH_COLONS.contains(&database).then_some(":"));
            if split == Some("") {
                return Err(failed("`split` is empty")
                    .registered_as("Invalid split value. The value must be a non-empty string"));
            }
            let mut args = vec![database, call.text("service").unwrap_or_default()];
            args.extend(key);
            let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
            let ran = call.probe.script_with(&format!("look up {database}"), LOOK, &args, options).await?;
            let mut result = Map::new();
            let entries = match ran.rc {
                0 if ran.cut => return Err(failed("there are more than 64 MiB of entries")),
                0 => entries(&String::from_utf8_lossy(&ran.stdout), split),
                1 => return Err(failed("Missing arguments, or database unknown.")),
                2 => {
                    let msg = "One or more supplied key could not be found in the database.";
                    let Some(key) = key.filter(|_| !call.flag("fail_key")) else { return Err(failed(msg)) };
                    result.insert("msg".to_owned(), Value::from(msg));
                    Map::from_iter([(key.to_owned(), Value::Null)])
                }
                3 => return Err(failed("Enumeration not supported on this database.")),
                _ => return Err(failed(&ran.words())),
            };
            result.insert("ansible_facts".to_owned(), json!({ format!("getent_{database}"): entries }));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Returns the other fields of each entry by its first field. A name with several entries has a list of them.
fn entries(text: &str, split: Option<&str>) -> Map<String, Value> {
    let mut found: Map<String, Value> = Map::new();
    let mut repeated: Vec<String> = Vec::new();
    for line in text.lines() {
        let mut fields: Vec<&str> = match split {
            Some(split) => line.split(split).collect(),
            None => line.split_whitespace().collect(),
        };
        if fields.is_empty() {
            continue;
        }
        let name = fields.remove(0);
        let fields = Value::from(fields);
        match found.get_mut(name) {
            None => {
                found.insert(name.to_owned(), fields);
            }
            Some(Value::Array(all)) if repeated.iter().any(|known| known == name) => all.push(fields),
            Some(first) => {
                *first = Value::Array(vec![first.take(), fields]);
                repeated.push(name.to_owned());
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Bench;

    #[test]
    fn entries_with_one_name_become_a_list() {
        let all = entries("a 1 2\n\nb\na 3\na 4\n", None);
        assert_eq!(Value::Object(all), json!({"a": [["1", "2"], ["3"], ["4"]], "b": []}));
        let all = entries("a:x::\na b:y", Some(":"));
        assert_eq!(Value::Object(all), json!({"a": ["x", "", ""], "a b": ["y"]}));
    }

    #[tokio::test]
    async fn a_service_is_asked_only_where_getent_can() {
        let bench = Bench::new();
        bench.program("getent", "#!/bin/sh\necho 'usage: getent database [key ...]' >&2\nexit 1\n");
        let failure = bench.fails(&ROW, "{database: passwd, service: files}").await;
        assert!(failure.msg.contains("getent has no `service`"), "{}", failure.msg);
        bench.program("getent", "#!/bin/sh\n[ \"$1\" = --version ] && echo 'getent (GNU libc) 2.38' || echo \"$*\"\n");
        let outcome = bench.ok(&ROW, "{database: hosts, service: files, key: a}").await;
        assert_eq!(outcome.result["ansible_facts"], json!({"getent_hosts": {"hosts": ["a", "-s", "files"]}}));
    }
}
