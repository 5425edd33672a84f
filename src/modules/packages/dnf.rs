//! `dnf` (`yum`): installs, upgrades and removes packages of Red Hat's family.
//!
//! Differs from Ansible: runs the programs dnf (or yum, where there is no dnf) and rpm, so the host needs no Python module. dnf itself waits for its lock, for
//! as long as that takes. A check run may update dnf's own copies of the package lists, as under Ansible.
//!
//! The unit tests replace dnf and rpm by small programs. The case `packages-dnf` runs those of Debian's packages on two small repositories.

mod installed;
mod options;

use serde_json::{Map, Value, json};

use crate::events::Fault;
use crate::remote::Ran;
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::packages::installer::{look, output, perform, summary, text};
use crate::writing::results::warn_once;
use crate::{Call, Failure, Module, Outcome};
use installed::{Goal, Need};

/// The table row of `dnf`.
pub const ROW: Row = Row {
    aliases: &["yum", "dnf5"],
    arguments: &[
        Argument::new(
            "name",
            Shape::List,
            "the packages: `foo`, `foo-1.0`, `foo >= 1.0`, `@group`, a file, a URL; or `*`",
        )
        .aliases(&["pkg"]),
        Argument::new(
            "state",
            Shape::Text,
            "whether the packages are installed; by default `present`, or `absent` with `autoremove`",
        )
        .choices(&["absent", "installed", "latest", "present", "removed"]),
        Argument::new(
            "list",
            Shape::Text,
            "returns packages: `installed`, `updates`, `available`, `repos`, or a package's name",
        ),
        Argument::new("enablerepo", Shape::List, "repositories to use besides the enabled ones"),
        Argument::new("disablerepo", Shape::List, "repositories not to use"),
        Argument::new("conf_file", Shape::Text, "the configuration file of dnf"),
        Argument::new("disable_gpg_check", Shape::Bool, "accept packages without a valid signature").default("no"),
        Argument::new("installroot", Shape::Text, "the folder that is the root of the system to change").default("/"),
        Argument::new("releasever", Shape::Text, "the release to take packages from"),
        Argument::new("autoremove", Shape::Bool, "also remove dependencies that are no longer needed").default("no"),
        Argument::new("exclude", Shape::List, "packages to leave alone"),
        Argument::new("skip_broken", Shape::Bool, "leave out packages that can't be installed").default("no"),
        Argument::new("update_cache", Shape::Bool, "update the package lists first")
            .aliases(&["expire-cache"])
            .default("no"),
        Argument::new("update_only", Shape::Bool, "leave out packages that are not installed").default("no"),
        Argument::new("security", Shape::Bool, "with `latest`: only updates that fix security problems").default("no"),
        Argument::new("bugfix", Shape::Bool, "with `latest`: only updates that fix bugs").default("no"),
        Argument::new("enable_plugin", Shape::List, "plugins of dnf to use"),
        Argument::new("disable_plugin", Shape::List, "plugins of dnf not to use"),
        Argument::new(
            "disable_excludes",
            Shape::Text,
            "ignore the configured exclusions: `all`, `main`, or a repository's ID",
        ),
        Argument::new(
            "validate_certs",
            Shape::Bool,
            "whether to check the certificate of a package's URL; `no` also needs `sslverify: no`",
        )
        .default("yes"),
        Argument::new("sslverify", Shape::Bool, "whether to check the certificates of repositories").default("yes"),
        Argument::new("allow_downgrade", Shape::Bool, "accept versions that are older than the installed ones")
            .default("no"),
        Argument::new("allowerasing", Shape::Bool, "remove installed packages that are in the way").default("no"),
        Argument::new("download_only", Shape::Bool, "only download the packages").default("no"),
        Argument::new("download_dir", Shape::Text, "the folder for `download_only`"),
        Argument::new("lock_timeout", Shape::Int, "has no effect: dnf waits until it can start").default("30"),
        Argument::new("install_weak_deps", Shape::Bool, "install recommended packages").default("yes"),
        Argument::new("best", Shape::Bool, "accept only the latest version; by default, dnf's setting"),
        Argument::new("nobest", Shape::Bool, "the opposite of `best`"),
        Argument::new("cacheonly", Shape::Bool, "use only what was downloaded before").default("no"),
        Argument::new("use_backend", Shape::Text, "the program to use")
            .aliases(&["use"])
            .choices(&["auto", "dnf", "yum", "yum4", "dnf4", "dnf5"])
            .default("auto"),
        Argument::new("auto_install_module_deps", Shape::Bool, "has no effect: the module needs nothing on the host")
            .default("yes"),
    ],
    one_of: &[(&["name", "list"], false), (&["best", "nobest"], false)],
    returns: &[("results", "what was installed and removed; for `list`, the packages"), ("rc", "the exit code of dnf")],
    begins_anew: Retry::Always,
    module: Some(&Dnf),
    ..Row::new("dnf", "installs, upgrades and removes packages on Red Hat and related systems")
};

struct Dnf;

impl Module for Dnf {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { run(&call).await })
    }
}

fn wrong(msg: impl Into<String>) -> Failure {
    Failure::new(Fault::Failed, msg)
}

/// Prints the first of these programs that is there.
const FIND: &str = r#"for name; do command -v "$name" >/dev/null && { echo "$name"; exit; }; done; exit 1"#;

async fn run(call: &Call<'_>) -> Result<Outcome, Failure> {
    let names = options::list(call, "name");
    let candidates: &[&str] = match call.text("use_backend") {
        Some("dnf5") => &["dnf5"],
        Some("dnf" | "dnf4" | "yum4") => &["dnf-3", "dnf"],
        _ => &["dnf", "dnf5", "yum"],
    };
    let found = call.probe.script("find dnf", FIND, candidates, None).await?;
    if !found.success() {
        return Err(Failure::on(Fault::Failed, call.host, format!("{} is not installed", candidates.join(" or "))));
    }
    let program = options::program(call, text(&found.stdout).trim())?;
    if let Some(what) = call.text("list") {
        return listed(call, &program, what).await;
    }
    let autoremove = call.flag("autoremove");
    let state = call.text("state").unwrap_or(if autoremove { "absent" } else { "present" });
    let absent = matches!(state, "absent" | "removed");
    if autoremove && !absent {
        return Err(wrong("Autoremove should be used alone or with state=absent"));
    }
    for name in &names {
        if name.contains(' ') && !name.contains(['@', '<', '>', '=']) {
            return Err(wrong(format!("`{name}` has spaces: separate packages by commas, or use a list")));
        }
        if name.starts_with('-') {
            return Err(wrong(format!("`{name}` is not the name of a package")));
        }
        if name.starts_with("https://") && !call.flag("validate_certs") {
            let text = "`validate_certs: no`: certificates are not checked, also those of repositories, since dnf has one setting for all";
            warn_once(call, "validate_certs", text)?;
        }
    }
    if names.is_empty() && !autoremove {
        return refreshed(call, &program).await;
    }
    let mut work = Work { call, program, results: Vec::new(), outcome: Outcome::default(), seen: String::new() };
    if absent {
        work.remove(&names).await?;
    } else {
        work.install(&names, state == "latest").await?;
    }
    Ok(work.done())
}

/// Updates the package lists, which is no change, or does nothing.
async fn refreshed(call: &Call<'_>, program: &[String]) -> Result<Outcome, Failure> {
    let mut msg = "Nothing to do";
    if call.flag("update_cache") {
        msg = "Cache updated";
        if let Some(change) = &call.change {
            let mut words = program.to_vec();
            words.push("makecache".to_owned());
            let ran = change
                .run(
                    &words,
                    crate::remote::RunOptions {
                        deadline: Some(crate::commands::command::LONGEST),
                        ..Default::default()
                    },
                )
                .await?;
            if !ran.success() {
                return Err(failure(call, &ran, Vec::new()));
            }
        }
    }
    let result = [("msg", json!(msg)), ("results", json!([])), ("rc", json!(0))];
    Ok(Outcome {
        result: result.map(|(key, value)| (key.to_owned(), value)).into_iter().collect(),
        ..Outcome::default()
    })
}

/// The work of a task, which may need an installation and an upgrade.
struct Work<'c> {
    call: &'c Call<'c>,
    program: Vec<String>,
    results: Vec<String>,
    outcome: Outcome,
    /// What dnf printed.
    seen: String,
}

impl Work<'_> {
    fn root(&self) -> &str {
        self.call.text("installroot").unwrap_or("/")
    }

    async fn install(&mut self, names: &[String], latest: bool) -> Result<(), Failure> {
        let call = self.call;
        if latest && names == ["*"] {
            return self.transaction("upgrade", &[]).await;
        }
        let goal = Goal { latest, update_only: call.flag("update_only"), downgrade: call.flag("allow_downgrade") };
        let (mut new, mut old) = (Vec::new(), Vec::new());
        for (name, there) in names.iter().zip(installed::ask(call, self.root(), names).await?) {
            match there.need(name, goal) {
                Need::Nothing => {}
                Need::Install => new.push(name.clone()),
                Need::Upgrade => old.push(name.clone()),
                Need::NotThere => {
                    self.results.push(format!("Packages providing {name} not installed due to update_only specified"));
                }
            }
        }
        // One transaction for each, and none if there is nothing to do.
        for (verb, specs) in [("install", new), ("upgrade", old)] {
            if !specs.is_empty() {
                let files = specs.iter().filter(|spec| spec.ends_with(".rpm") && spec.contains('/'));
                self.results.extend(files.map(|file| format!("Installed {file}")));
                self.transaction(verb, &specs).await?;
            }
        }
        Ok(())
    }

    async fn remove(&mut self, names: &[String]) -> Result<(), Failure> {
        if names.iter().any(|name| name.ends_with(".rpm") || name.contains("://")) {
            return Err(wrong("Cannot remove paths -- please specify package name."));
        }
        let mut there = Vec::new();
        for (name, known) in names.iter().zip(installed::ask(self.call, self.root(), names).await?) {
            if known.is_there(name) || name.contains(['*', '?', '[', '@']) {
                there.push(name.clone());
            } else {
                self.results.push(format!("No match for argument: {name}"));
            }
        }
        if !there.is_empty() {
            self.transaction("remove", &there).await?;
        }
        if self.call.flag("autoremove") {
            self.transaction("autoremove", &[]).await?;
        }
        Ok(())
    }

    /// Runs dnf, and finds out from rpm what has changed.
    async fn transaction(&mut self, verb: &str, specs: &[String]) -> Result<(), Failure> {
        let words = options::command(self.call, &self.program, verb, specs);
        let downloads = self.call.flag("download_only");
        if self.call.change.is_none() {
            let ran = perform(self.call, &words, None).await?;
            let said = text(&ran.stdout) + &text(&ran.stderr);
            // dnf fails because its question was answered with no.
            if !ran.success() && !said.contains("Operation aborted") {
                return Err(failure(self.call, &ran, self.results.clone()));
            }
            self.outcome.changed |= said.contains("Transaction Summary");
            self.seen.push_str(&said);
            return Ok(());
        }
        let before = installed::all(self.call, self.root()).await?;
        let ran = perform(self.call, &words, None).await?;
        let after = installed::all(self.call, self.root()).await?;
        self.results.extend(after.difference(&before).map(|name| format!("Installed: {name}")));
        self.results.extend(before.difference(&after).map(|name| format!("Removed: {name}")));
        if !ran.success() {
            return Err(failure(self.call, &ran, self.results.clone()));
        }
        let said = text(&ran.stdout);
        if downloads {
            self.results.extend(installed::planned(&said).into_iter().map(|name| format!("Downloaded: {name}")));
        }
        self.outcome.changed |= before != after || (downloads && said.contains("Transaction Summary"));
        self.seen.push_str(&said);
        Ok(())
    }

    fn done(self) -> Outcome {
        let mut outcome = self.outcome;
        let msg = match (outcome.changed, &self.call.change) {
            (false, _) => "Nothing to do",
            (true, None) => "Check mode: No changes made, but would have if not in check mode",
            (true, Some(_)) => "",
        };
        outcome.result.insert("msg".to_owned(), Value::from(msg));
        outcome.result.insert("results".to_owned(), Value::from(self.results));
        outcome.result.insert("rc".to_owned(), Value::from(0));
        if outcome.changed {
            outcome.diff = summary(self.call, self.seen);
        }
        outcome
    }
}

fn failure(call: &Call<'_>, ran: &Ran, results: Vec<String>) -> Failure {
    let mut result: Map<String, Value> = output(ran);
    result.insert("rc".to_owned(), Value::from(ran.rc));
    result.insert("results".to_owned(), Value::from(results));
    Failure::on(Fault::Failed, call.host, format!("dnf failed: {}", ran.words())).with(result)
}

/// Returns packages as the task asks for them.
async fn listed(call: &Call<'_>, program: &[String], what: &str) -> Result<Outcome, Failure> {
    let format = "--queryformat=%{name}|%{epoch}|%{version}|%{release}|%{arch}|%{repoid}\n";
    let questions: &[&[&str]] = match what {
        "repos" | "repositories" => &[&["repolist", "--enabled"]],
        "installed" => &[&["repoquery", format, "--installed"]],
        "updates" | "upgrades" => &[&["repoquery", format, "--upgrades"]],
        "available" => &[&["repoquery", format, "--available"]],
        // What is installed, and what the repositories have.
        name => &[&["repoquery", format, "--installed", name], &["repoquery", format, name]],
    };
    let mut printed = String::new();
    for question in questions {
        let mut words: Vec<String> = program.to_vec();
        words.extend(["-q"].iter().chain(*question).map(|word| (*word).to_owned()));
        let ran = look(call, &words).await?;
        if !ran.success() {
            return Err(failure(call, &ran, Vec::new()));
        }
        printed.push_str(&text(&ran.stdout));
    }
    let package = |line: &str| {
        let [name, epoch, version, release, arch, repo] =
            <[&str; 6]>::try_from(line.split('|').collect::<Vec<_>>()).ok()?;
        let envra = format!("{epoch}:{name}-{version}-{release}.{arch}");
        let state = if repo.starts_with('@') { "installed" } else { "available" };
        Some(json!({
            "name": name, "arch": arch, "epoch": epoch, "release": release, "version": version, "repo": repo,
            "envra": envra, "nevra": envra, "yumstate": state,
        }))
    };
    let repository = |line: &str| {
        let id = line.split_whitespace().next().filter(|id| *id != "repo")?;
        Some(json!({"repoid": id, "state": "enabled"}))
    };
    let results: Vec<Value> = if matches!(what, "repos" | "repositories") {
        printed.lines().filter_map(repository).collect()
    } else {
        printed.lines().filter_map(package).collect()
    };
    let result = [("msg", json!("")), ("results", Value::from(results))];
    Ok(Outcome {
        result: result.map(|(key, value)| (key.to_owned(), value)).into_iter().collect(),
        ..Outcome::default()
    })
}

#[cfg(test)]
mod tests;
