//! How the unit would start its program with the files now on the host, and whether that gives the member that runs.

use std::time::Duration;

use semver::Version;

use crate::etcd_rules::{FlagFault, Flags, Rules};
use crate::remote::{Probe, RemotePath, UnitState};
use crate::{Failure, refused};

use super::command::{VARIABLES, next_command};
use super::config_file;
use super::facts::Facts;
use super::seen::is_pattern;

/// The options that identify the member and its data; a configuration file may set all of them.
pub(crate) const IDENTITY: [&str; 4] = ["name", "data-dir", "wal-dir", "config-file"];

/// Checks that systemd has read all of the unit's files as they are, and starts the unit from them alone: otherwise an untested change takes effect
/// with the next reload, whoever triggers it.
pub(crate) async fn is_read(probe: &Probe, unit: &str, state: &UnitState) -> Result<(), Failure> {
    // These are named first, since systemd's own flag names no file; the flag may be set too, once anything made systemd look for units again.
    let unread: Vec<String> = probe.unread_drop_ins(state).await?.iter().map(ToString::to_string).collect();
    if !unread.is_empty() {
        let files = unread.join(", ");
        let what = format!(
            "{unit} has a drop-in that systemd has not read: {files}\ncheck it and run `systemctl daemon-reload`"
        );
        return Err(refused(probe.name(), what));
    }
    if state.needs_daemon_reload() && needs_it_still(probe, unit).await? {
        let what =
            format!("{unit} was changed since systemd read it; check the change and run `systemctl daemon-reload`");
        return Err(refused(probe.name(), what));
    }
    of_its_files_alone(probe, unit).await
}

/// Looks again after a moment: a tool that adds or removes a gate before the unit's stops makes systemd reload its files just after.
async fn needs_it_still(probe: &Probe, unit: &str) -> Result<bool, Failure> {
    tokio::time::sleep(Duration::from_secs(1)).await;
    Ok(probe.unit(unit).await?.needs_daemon_reload())
}

/// Checks that systemd itself has no variables of etcd: it passes the variables set with `set-environment` to each program that it starts
/// (systemctl(1)), so they affect the next start, and are gone after a reboot.
async fn of_its_files_alone(probe: &Probe, unit: &str) -> Result<(), Failure> {
    let ran = probe.run(&["systemctl", "show-environment"]).await?;
    let text = String::from_utf8_lossy(&ran.stdout);
    if !ran.success() {
        return Err(refused(probe.name(), format!("systemctl show-environment: {}", ran.words())));
    }
    let named = |line: &str| line.split_once('=').map(|(name, _)| name.to_owned());
    let names: Vec<String> = text.lines().filter(|line| line.starts_with(VARIABLES)).filter_map(named).collect();
    if names.is_empty() {
        return Ok(());
    }
    let names = names.join(" ");
    let what = format!(
        "{unit} would start with variables that are set in systemd itself, not in a file: {names}\n\
         put them into the unit's files if they are intended, and in any case run `systemctl unset-environment {names}`"
    );
    Err(refused(probe.name(), what))
}

/// Reads all files of the unit that systemd knows of, in one request.
pub(crate) async fn see(probe: &Probe, facts: &Facts) -> Result<(), Failure> {
    let variables = facts.state.environment_files().into_iter().map(|(path, _)| path);
    let paths: Vec<RemotePath> = facts.state.fragment_path().into_iter().chain(facts.state.drop_ins()).collect();
    let paths: Vec<RemotePath> = paths.into_iter().chain(variables.filter(|path| !is_pattern(path))).collect();
    Ok(facts.seen.read(probe, &paths).await?)
}

/// Returns the options with which the unit would start its program now.
pub(crate) async fn next_flags(probe: &Probe, facts: &Facts) -> Result<Flags, Failure> {
    let (mut argv, mut environment) = next_command(probe, &facts.seen, &facts.unit, &facts.state).await?;
    if let Some(launch) = &facts.launch {
        (argv, environment) = launch.start(probe, facts.running_unit(), environment).await?;
    }
    config_file::with_file(probe, &facts.seen, &facts.cwd, Flags::from_process(&argv, &environment), &[]).await
}

/// Checks that the unit would start the member that runs: same name, same data, same cluster. Otherwise the next start would create an empty member,
/// or a cluster of its own. Returns the options of that start.
pub(crate) async fn next_start(probe: &Probe, facts: &Facts) -> Result<Flags, Failure> {
    let next = next_flags(probe, facts).await?;
    same_options(&facts.unit, &facts.flags, &next, &IDENTITY).map_err(|what| refused(probe.name(), what))?;
    stays_member(&facts.unit, &next).map_err(|what| refused(probe.name(), what))?;
    stays_there(facts, &next).map_err(|what| refused(probe.name(), what))?;
    Ok(next)
}

/// Checks that the member will answer at the address where quorate queries it now; otherwise it would look like a member that did not come back.
pub(crate) fn stays_there(facts: &Facts, next: &Flags) -> Result<(), String> {
    let asked = facts.client.url();
    if next.http_urls().iter().any(|url| is_found(&asked, url)) {
        return Ok(());
    }
    Err(format!(
        "{} would not listen at the address where quorate queries its member: expected {}, found {}\n\
         let it also listen there until all members have been restarted, then remove that address in a second round",
        facts.unit,
        asked,
        next.http_urls().join(",")
    ))
}

/// Checks that the options that identify the member are those of the running process.
pub(crate) fn same_options(unit: &str, now: &Flags, next: &Flags, options: &[&str]) -> Result<(), String> {
    for &option in options {
        let now = now.get(option);
        let then = next.get(option);
        if now.unwrap_or_default().trim_end_matches('/') != then.unwrap_or_default().trim_end_matches('/') {
            let show = |value: Option<&str>| value.map_or_else(|| "not set".to_owned(), |v| format!("`{v}`"));
            return Err(format!(
                "{unit} would start with another {option} than the running process\nexpected {}\nfound    {}\nset it back in the unit's files",
                show(now),
                show(then)
            ));
        }
    }
    Ok(())
}

/// Whether a member that listens at one URL can be reached at the other.
fn is_found(asked: &str, listens: &str) -> bool {
    let parts = |url: &str| -> Option<(String, String, String)> {
        let (scheme, rest) = url.split_once("://")?;
        let (address, port) = rest.split('/').next()?.rsplit_once(':')?;
        let address = address.trim_matches(['[', ']']);
        let address = if address == "localhost" { "127.0.0.1" } else { address };
        Some((scheme.to_owned(), address.to_owned(), port.to_owned()))
    };
    let (Some(asked), Some(listens)) = (parts(asked), parts(listens)) else { return false };
    let everywhere = matches!(listens.1.as_str(), "0.0.0.0" | "::" | "");
    (&asked.0, &asked.2) == (&listens.0, &listens.2) && (everywhere || asked.1 == listens.1)
}

/// Checks that no start takes the member out of its cluster, whatever else changes with it: a rollback returns to the old files.
fn stays_member(unit: &str, next: &Flags) -> Result<(), String> {
    let faults: Vec<String> = next.leaves_cluster().iter().map(ToString::to_string).collect();
    if faults.is_empty() { Ok(()) } else { Err(format!("{unit} must not start like this: {}", faults.join("\n"))) }
}

/// Returns the options that prevent the step to a version: those of the process, and those of its next start, which may have been changed since.
/// `from` is the version that the member leaves, if known.
pub(crate) fn faults(
    now: &Flags,
    next: &Flags,
    rules: &Rules,
    from: Option<&Version>,
    target: &Version,
) -> Vec<FlagFault> {
    let of = |flags: &Flags| {
        let shut_out = from.map(|from| flags.shuts_out(rules, from, target)).unwrap_or_default();
        flags.faults(rules, target).into_iter().chain(shut_out)
    };
    let mut all: Vec<FlagFault> = of(now).collect();
    let of_next: Vec<FlagFault> = of(next).filter(|fault| !all.contains(fault)).collect();
    all.extend(of_next);
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn flags(words: &[&str], environment: &[(&str, &str)]) -> Flags {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        let environment = environment.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect();
        Flags::from_process(&words, &environment)
    }

    #[test]
    fn dangerous_changes_to_files_after_the_start_are_found() {
        assert_eq!(stays_member("etcd.service", &flags(&["etcd", "--name=a", "--proxy=off"], &[])), Ok(()));
        for next in [
            flags(&["etcd", "--name=a"], &[("ETCD_FORCE_NEW_CLUSTER", "true")]),
            flags(&["etcd", "--name=a", "--force-new-cluster"], &[]),
            flags(&["etcd", "--name=a", "--proxy=on"], &[]),
        ] {
            let what = stays_member("etcd.service", &next).unwrap_err();
            assert!(what.starts_with("etcd.service must not start like this"), "{what}");
        }
    }

    #[test]
    fn a_start_with_another_client_address_is_refused() {
        for (asked, listens) in [
            ("http://10.0.0.1:2379", "http://10.0.0.1:2379"),
            ("http://127.0.0.1:2379", "http://0.0.0.0:2379"),
            ("http://127.0.0.1:2379", "http://localhost:2379"),
            ("https://[fd00::1]:2379", "https://[::]:2379"),
            ("http://localhost:4001", "http://localhost:4001/"),
        ] {
            assert!(is_found(asked, listens), "{asked} {listens}");
        }
        for (asked, listens) in [
            ("http://127.0.0.1:2379", "http://10.0.0.1:2379"),
            ("http://10.0.0.1:2379", "https://10.0.0.1:2379"),
            ("http://10.0.0.1:2379", "http://10.0.0.1:4001"),
            ("http://10.0.0.1:2379", "unix://10.0.0.1:2379"),
            ("http://10.0.0.1:2379", "10.0.0.1"),
        ] {
            assert!(!is_found(asked, listens), "{asked} {listens}");
        }
    }

    #[test]
    fn another_configuration_file_changes_the_start() {
        let now = flags(&["etcd", "--config-file=/etc/etcd.yml"], &[]);
        assert_eq!(same_options("etcd.service", &now, &now, &IDENTITY), Ok(()));
        for next in [flags(&["etcd", "--config-file=/etc/other.yml"], &[]), flags(&["etcd"], &[])] {
            let what = same_options("etcd.service", &now, &next, &IDENTITY).unwrap_err();
            assert!(what.contains("another config-file"), "{what}");
        }
    }

    #[test]
    fn options_of_the_next_start_are_checked_too_and_reported_once() {
        let now = flags(&["etcd", "--debug"], &[]);
        let next = flags(&["etcd", "--debug", "--log-package-levels=x"], &[]);
        let names = |target: &str| {
            let all = faults(&now, &next, Rules::built_in(), None, &target.parse().unwrap());
            all.iter().map(|fault| fault.subject().to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(names("3.5.35"), ["debug", "log-package-levels"]);
        assert!(names("3.4.13").is_empty());
    }
}
