//! `apt`: installs, upgrades and removes packages of Debian and Ubuntu.
//!
//! Differs from Ansible: needs no Python on the host, so there are no module dependencies to install. A package file (`deb`) is installed by apt-get
//! together with what it depends on, not by dpkg, and a URL is downloaded by apt's own helper. A check run doesn't clean or update anything.

mod command;
mod deb;
mod lists;
mod packages;
mod version;

use serde_json::{Map, Value};

use crate::events::Fault;
use crate::remote::Ran;
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::packages::installer::{failed, output, perform, summary, text};
use crate::{Call, Failure, Module, Outcome};
use command::Command;
pub(crate) use lists::refresh;
use packages::{Goal, Packages, providers};
use version::Spec;

/// The table row of `apt`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::List, "the packages: `foo`, `foo=1.0`, `foo>=1.0`, `foo=1.*`, `foo*`")
            .aliases(&["package", "pkg"]),
        Argument::new("state", Shape::Text, "whether the packages are installed, and in which version")
            .choices(&["absent", "build-dep", "fixed", "latest", "present"])
            .default("present"),
        Argument::new("deb", Shape::Path, "a package file on the host, or its URL; several are separated by commas"),
        Argument::new("upgrade", Shape::Text, "upgrade all packages; `full` and `dist` may also remove some")
            .choices(&["dist", "full", "no", "safe", "yes"])
            .default("no"),
        Argument::new("update_cache", Shape::Bool, "update the package lists first").aliases(&["update-cache"]),
        Argument::new("cache_valid_time", Shape::Int, "update the package lists only if they are older, in seconds")
            .default("0"),
        Argument::new("update_cache_retries", Shape::Int, "how often to try to update the package lists").default("5"),
        Argument::new("update_cache_retry_max_delay", Shape::Int, "the longest pause between two tries, in seconds")
            .default("12"),
        Argument::new("purge", Shape::Bool, "also remove configuration files").default("no"),
        Argument::new("autoremove", Shape::Bool, "remove dependencies that are no longer needed").default("no"),
        Argument::new("autoclean", Shape::Bool, "delete downloaded packages that are outdated").default("no"),
        Argument::new("clean", Shape::Bool, "delete all downloaded packages").default("no"),
        Argument::new("default_release", Shape::Text, "the release to prefer").aliases(&["default-release"]),
        Argument::new("install_recommends", Shape::Bool, "install recommended packages; by default, apt's setting")
            .aliases(&["install-recommends"]),
        Argument::new("only_upgrade", Shape::Bool, "leave out packages that are not installed").default("no"),
        Argument::new("fail_on_autoremove", Shape::Bool, "fail if a package would have to be removed").default("no"),
        Argument::new("dpkg_options", Shape::Text, "options of dpkg without `--`, separated by commas")
            .default("force-confdef,force-confold"),
        Argument::new(
            "policy_rc_d",
            Shape::Int,
            "the exit code of policy-rc.d during the task; 101 keeps services from starting",
        ),
        Argument::new("lock_timeout", Shape::Int, "how long to wait for another apt or dpkg, in seconds").default("60"),
        Argument::new("force", Shape::Bool, "install unsigned packages and older versions, and ignore most problems")
            .default("no"),
        Argument::new("force_apt_get", Shape::Bool, "upgrade with apt-get, even if aptitude is there").default("no"),
        Argument::new("allow_unauthenticated", Shape::Bool, "accept packages without a valid signature")
            .aliases(&["allow-unauthenticated"])
            .default("no"),
        Argument::new("allow_downgrade", Shape::Bool, "accept versions that are older than the installed ones")
            .aliases(&["allow-downgrade", "allow_downgrades", "allow-downgrades"])
            .default("no"),
        Argument::new("allow_change_held_packages", Shape::Bool, "also change packages that are on hold").default("no"),
        Argument::new("auto_install_module_deps", Shape::Bool, "has no effect: the module needs nothing on the host")
            .default("yes"),
    ],
    one_of: &[(&["deb", "name", "upgrade"], false)],
    returns: &[
        ("cache_updated", "whether the package lists were updated"),
        ("cache_update_time", "when the package lists were last updated, in seconds since 1970"),
        ("stdout", "the output of apt-get"),
        ("stderr", "the errors and warnings of apt-get"),
    ],
    begins_anew: Retry::Always,
    module: Some(&Apt),
    ..Row::new("apt", "installs, upgrades and removes packages of Debian and Ubuntu")
};

struct Apt;

impl Module for Apt {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { run(&call).await })
    }
}

async fn run(call: &Call<'_>) -> Result<Outcome, Failure> {
    let names = names(call)?;
    let upgrade = call.text("upgrade").filter(|mode| *mode != "no");
    let nothing_else = names.is_empty() && upgrade.is_none() && call.text("deb").is_none();
    if call.flag("clean") {
        let cleaned = clean(call).await?;
        if nothing_else {
            return Ok(cleaned);
        }
    }
    let plain: Vec<&str> = names.iter().map(|name| Spec::parse(name).name).filter(|name| *name != "*").collect();
    let mut host = Packages::ask(call, &plain).await?;
    let mut updated = false;
    if let Some(was_due) = lists::update(call, &host).await? {
        let before = std::mem::replace(&mut host, Packages::ask(call, &plain).await?);
        // The time of the lists stays the same if no server had anything new, unless the host keeps a stamp of each update.
        updated = was_due && (call.change.is_none() || host.stamp != before.stamp);
    }
    let mut times = Map::new();
    times.insert("cache_updated".to_owned(), Value::from(updated));
    times.insert("cache_update_time".to_owned(), Value::from(host.updated));
    // As in Ansible, `autoremove` and `autoclean` do nothing in a task that also updates the lists.
    if nothing_else && lists::is_wanted(call) {
        return Ok(Outcome { changed: updated, result: times, ..Outcome::default() });
    }
    if let Some(mode) = upgrade {
        return upgrade_all(call, &host, mode).await;
    }
    if let Some(files) = call.text("deb") {
        return deb::install(call, files).await;
    }
    let state = call.text("state").unwrap_or("present");
    let all = names.iter().any(|name| name == "*");
    let names: Vec<&str> = names.iter().map(String::as_str).filter(|name| *name != "*").collect();
    if all && state == "latest" {
        if !names.is_empty() {
            let msg = "unable to install additional packages when upgrading all installed packages";
            return Err(Failure::new(Fault::Failed, msg));
        }
        return upgrade_all(call, &host, "yes").await;
    }
    if names.is_empty() {
        for operation in ["autoclean", "autoremove"] {
            if call.flag(operation) {
                return tidy(call, operation).await;
            }
        }
    }
    if state == "absent" {
        return remove(call, &host, &names).await;
    }
    let done = install(call, &host, &names, state).await;
    match done {
        Ok(mut outcome) => {
            outcome.result.extend(times);
            Ok(outcome)
        }
        Err(mut failure) => {
            failure.result.extend(times);
            Err(failure)
        }
    }
}

/// Returns the packages that the task names.
fn names(call: &Call<'_>) -> Result<Vec<String>, Failure> {
    let mut names = Vec::new();
    for value in call.args.get("name").and_then(Value::as_array).into_iter().flatten() {
        let name = value.as_str().map_or_else(|| value.to_string(), |name| name.trim().to_owned());
        // Otherwise apt-get would take the name as an option, or remove `foo` because of `foo-`.
        let is_name = !name.starts_with('-') && name.matches('=').count() < 2 && !name.contains(char::is_whitespace);
        if !is_name {
            return Err(Failure::new(Fault::Failed, format!("invalid package spec: {name}")));
        }
        names.push(name);
    }
    Ok(names)
}

/// Replaces patterns by the names that they match.
fn expanded(host: &Packages, names: &[&str]) -> Result<Vec<String>, Failure> {
    let mut all = Vec::new();
    for name in names {
        let pattern = Spec::parse(name).name;
        if !pattern.contains(['*', '?', '[', ']', '!']) {
            all.push((*name).to_owned());
            continue;
        }
        let found = host.matching(pattern);
        if found.is_empty() {
            return Err(Failure::new(Fault::Failed, format!("No package(s) matching '{pattern}' available")));
        }
        all.extend(found);
    }
    Ok(all)
}

async fn install(call: &Call<'_>, host: &Packages, names: &[&str], state: &str) -> Result<Outcome, Failure> {
    let mut orders = Vec::new();
    let mut automatic = Vec::new();
    let goal = Goal { latest: state == "latest", only_upgrade: call.flag("only_upgrade") };
    let build = state == "build-dep";
    for name in expanded(host, names)? {
        if build {
            orders.push(name);
            continue;
        }
        let spec = Spec::parse(&name);
        let order = match host.get(spec.name).filter(|package| !package.is_virtual()) {
            Some(package) => {
                if package.automatic {
                    automatic.push(spec.name.to_owned());
                }
                package.order(spec, goal)
            }
            None => provided(call, host, spec, goal).await?,
        };
        orders.extend(order.map_err(|msg| Failure::new(Fault::Failed, msg))?);
    }
    let mut outcome = Outcome::default();
    if !orders.is_empty() {
        let ran = run_command(call, &Command::Install { orders: &orders, build, fixed: state == "fixed" }).await?;
        outcome = done(call, &ran, !build || !command::did_nothing(&text(&ran.stdout)));
    }
    // A package that a task names must not go with the last one that depends on it.
    if let Some(change) = call.change.as_ref().filter(|_| !automatic.is_empty()) {
        let mut words = vec!["apt-mark", "manual"];
        words.extend(automatic.iter().map(String::as_str));
        let ran = change.run(&words, crate::remote::RunOptions::default()).await?;
        if !ran.success() {
            return Err(failed(call, "apt-mark manual", &ran));
        }
    }
    Ok(outcome)
}

/// Returns what to install for a name that is not that of a real package.
async fn provided(
    call: &Call<'_>,
    host: &Packages,
    spec: Spec<'_>,
    goal: Goal,
) -> Result<Result<Option<String>, String>, Failure> {
    let providers = match host.get(spec.name) {
        Some(_) => providers(call, spec.name).await?,
        None => std::collections::BTreeSet::new(),
    };
    if providers.is_empty() {
        if call.change.is_none() && !host.lists {
            // The lists come with the first update, which a check run can't do.
            return Ok(Ok(Some(spec.name.to_owned())));
        }
        return Ok(Err(format!("No package matching '{}' is available", spec.name)));
    }
    // Of several packages, apt chooses one. If there is only one, it may be installed already.
    if let (Some(only), 1) = (providers.first(), providers.len()) {
        let host = Packages::ask(call, &[only]).await?;
        if let Some(package) = host.get(only).filter(|package| package.installed.is_some()) {
            return Ok(package.order(Spec { name: only, ..spec }, goal));
        }
    }
    Ok(Ok((!goal.only_upgrade).then(|| format!("{}{}", spec.name, spec.version))))
}

async fn remove(call: &Call<'_>, host: &Packages, names: &[&str]) -> Result<Outcome, Failure> {
    let mut there = expanded(host, names)?;
    there.retain(|name| {
        let spec = Spec::parse(name);
        let Some(package) = host.get(spec.name) else { return false };
        let fits = package.installed.as_ref().is_some_and(|installed| spec.version.accepts(installed));
        fits || (call.flag("purge") && (package.leftovers || package.installed.is_some()))
    });
    if there.is_empty() {
        return Ok(Outcome::default());
    }
    let ran = run_command(call, &Command::Remove { names: &there }).await?;
    Ok(done(call, &ran, true))
}

async fn upgrade_all(call: &Call<'_>, host: &Packages, mode: &str) -> Result<Outcome, Failure> {
    let aptitude = host.aptitude && !call.flag("force_apt_get") && mode != "dist";
    let ran = run_command(call, &Command::Upgrade { mode, aptitude }).await?;
    let text = text(&ran.stdout);
    let mut outcome = done(call, &ran, !command::did_nothing(&text));
    outcome.result.insert("msg".to_owned(), Value::from(text));
    Ok(outcome)
}

/// Removes packages that nothing needs, or package files that are outdated.
async fn tidy(call: &Call<'_>, operation: &str) -> Result<Outcome, Failure> {
    let ran = run_command(call, &Command::Tidy { operation }).await?;
    let sign = if operation == "autoclean" { "Del " } else { "The following packages will be REMOVED" };
    Ok(done(call, &ran, text(&ran.stdout).contains(sign)))
}

async fn clean(call: &Call<'_>) -> Result<Outcome, Failure> {
    let mut result = Map::new();
    if let Some(change) = &call.change {
        let ran = change.run(&["apt-get", "clean"], crate::remote::RunOptions::default()).await?;
        if !ran.success() {
            return Err(failed(call, "apt-get clean", &ran));
        }
        result = output(&ran);
    }
    for key in ["msg", "stdout", "stderr"] {
        result.entry(key).or_insert_with(|| Value::from(""));
    }
    Ok(Outcome { changed: true, result, ..Outcome::default() })
}

/// Runs a command of apt; in a check run, simulates it.
async fn run_command(call: &Call<'_>, command: &Command<'_>) -> Result<Ran, Failure> {
    let ran = perform(call, &command.words(call), call.args.get("policy_rc_d").and_then(Value::as_i64)).await?;
    if ran.success() { Ok(ran) } else { Err(failed(call, &command.to_string(), &ran)) }
}

fn done(call: &Call<'_>, ran: &Ran, changed: bool) -> Outcome {
    let diff = if changed { summary(call, command::summary(&text(&ran.stdout))) } else { Vec::new() };
    Outcome { changed, result: output(ran), diff, ..Outcome::default() }
}

#[cfg(test)]
mod tests;
