//! `package`: installs and removes packages with the host's own package manager.
//!
//! The module of that manager does the work, and gets all arguments but `use`. For other managers than apt and dnf, it comes from an installed ansible-core.

use serde_json::Value;

use crate::commands::by_name;
use crate::contract::arguments::complete;
use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::Fault;
use crate::packages::{apt, dnf};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `package`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Any, "the packages, as the package manager names them"),
        Argument::new(
            "state",
            Shape::Text,
            "`present`, `absent`, or any other state that the manager's module accepts",
        ),
        Argument::new("use", Shape::Text, "the module to use; by default that of the host's package manager")
            .default("auto"),
    ],
    open: true,
    returns: &[("stdout", "the output of the package manager; the manager's own module returns more values")],
    begins_anew: Retry::Always,
    module: Some(&Package),
    ..Row::new("package", "installs and removes packages with the host's own package manager")
};

/// The modules for each manager, by the names that facts have for them.
const MANAGERS: &[(&str, &Row)] = &[("apt", &apt::ROW), ("dnf", &dnf::ROW), ("dnf5", &dnf::ROW), ("yum", &dnf::ROW)];

/// Prints the name of the package manager, as the fact `pkg_mgr` has it. A system of Red Hat's family may have apt-get too.
const FIND: &str = r#"
[ ! -e /etc/redhat-release ] || for name in dnf5 dnf yum; do
    ! command -v "$name" >/dev/null || { echo "$name"; exit; }
done
for name in apt-get dnf5 dnf yum zypper apk pacman emerge xbps-install opkg; do
    ! command -v "$name" >/dev/null || { echo "${name%-get}"; exit; }
done
"#;

struct Package;

impl Module for Package {
    fn run<'a>(&'a self, mut call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = match call.args.remove("use") {
                Some(Value::String(name)) if name != "auto" => name,
                _ => manager(&call).await?,
            };
            let short = name.rsplit('.').next().unwrap_or(&name);
            let Some((_, row)) = MANAGERS.iter().find(|(known, _)| *known == short) else {
                if let Some(module) = by_name::find(&call, &name) {
                    return by_name::run(&call, &module, call.args.clone()).await;
                }
                let known: Vec<&str> = MANAGERS.iter().map(|(name, _)| *name).collect();
                let what = format!("quorate has no module for `{name}`, only for {}", known.join(", "));
                let msg = format!("Could not find a matching action for the \"{name}\" package manager.");
                return Err(Failure::on(Fault::Failed, call.host, what).registered_as(msg));
            };
            for (key, value) in call.fleet.defaults_of(row.name)? {
                let argument = row.argument(&key);
                if !call.args.keys().any(|given| argument.is_some_and(|argument| argument.is_called(given))) {
                    call.args.insert(key, value);
                }
            }
            call.args = complete(row, call.args)?;
            match row.module {
                Some(module) => module.run(call).await,
                None => Err(Failure::new(Fault::Bug, format!("{short} has no code"))),
            }
        })
    }
}

/// Returns the host's package manager: as a variable or a fact says, else as the host does.
async fn manager(call: &Call<'_>) -> Result<String, Failure> {
    for name in ["ansible_package_use", "ansible_pkg_mgr"] {
        if let Some(name) = by_name::text_variable(call, name)?
            && !matches!(name.as_str(), "auto" | "unknown")
        {
            return Ok(name);
        }
    }
    let ran = call.probe.script("find the package manager", FIND, &[], None).await?;
    let name = String::from_utf8_lossy(&ran.stdout).trim().to_owned();
    if name.is_empty() {
        let what = "Could not detect a package manager. Try using the \"use\" option.";
        return Err(Failure::on(Fault::Failed, call.host, what));
    }
    Ok(name)
}
