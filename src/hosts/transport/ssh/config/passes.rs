//! Goes through the options and files for one host, once or twice, as `main` in OpenSSH's ssh.c does.

use std::net::IpAddr;
use std::sync::Arc;

use super::super::names::{check_host, check_user};
use super::apply::{Canonicalize, HostConfig, Proxy};
use super::conditions::{Condition, Conditions};
use super::machine::Machine;
use super::read::{Directive, Entry, Files};
use super::tokens::Tokens;
use super::words::is_listed;

/// The command that `Match command` sees: quorate starts a shell, as Ansible does.
const COMMAND: &str = "/bin/sh -c";

/// A host, with what a command line of `ssh` would say about it.
#[derive(Clone, Default)]
pub(crate) struct Wanted<'a> {
    /// The host as it is named.
    pub(crate) name: &'a str,
    pub(crate) user: Option<&'a str>,
    pub(crate) port: Option<u16>,
    /// The options, which come before the files.
    pub(crate) options: &'a [Directive],
    /// The jump hosts unless the options name some.
    pub(crate) jumps: Option<Vec<String>>,
    pub(crate) files: &'a [Arc<Files>],
}

/// One pass over the files.
struct Pass<'a> {
    machine: &'a Machine,
    config: &'a mut HostConfig,
    /// The name that `Host` lines are compared with: in the second pass, the one after `HostName`.
    name: &'a str,
    is_final: bool,
}

impl Wanted<'_> {
    /// Returns the settings for the host.
    ///
    /// # Errors
    /// An invalid value, or a setting with which `ssh` refuses the host too: `path:line: …`.
    pub(crate) fn settings(&self, machine: &Machine) -> Result<HostConfig, String> {
        check_host(self.name)?;
        let mut config = HostConfig::new(self.name, self.user, self.port);
        for option in self.options {
            config.apply(option, machine)?;
        }
        config.proxy = config.proxy.take().or_else(|| self.jumps.clone().map(Proxy::Jumps));
        self.pass(Pass { machine, config: &mut config, name: self.name, is_final: false })?;
        let host = real_name(&config, machine)?;
        let host = canonical(host, &config, machine)?;
        config.host = Some(host.clone());
        let canonicalizes = config.canonicalize.is_some_and(|how| how != Canonicalize::No);
        if canonicalizes || self.files.iter().any(|files| files.has_final) {
            self.pass(Pass { machine, config: &mut config, name: &host, is_final: true })?;
        }
        check_user(config.tokens(machine).user)?;
        match &config.refusal {
            Some((why, origin)) => Err(format!("{origin}: RefuseConnection: {why}")),
            None => Ok(config),
        }
    }

    fn pass(&self, mut pass: Pass<'_>) -> Result<(), String> {
        self.files.iter().try_for_each(|files| pass.over(&files.entries))
    }
}

impl Pass<'_> {
    fn over(&mut self, entries: &[Entry]) -> Result<(), String> {
        let mut applies = true;
        for entry in entries {
            match entry {
                Entry::Host(patterns) => applies = is_listed(self.name, patterns.iter().map(String::as_str)),
                Entry::Match(conditions, origin) => {
                    applies = self.all_hold(conditions).map_err(|why| format!("{origin}: {why}"))?;
                }
                Entry::Directive(directive) if applies => self.config.apply(directive, self.machine)?,
                Entry::File(entries) if applies => self.over(entries)?,
                Entry::Directive(_) | Entry::File(_) => {}
            }
        }
        Ok(())
    }

    /// Whether a `Match` line applies. A command runs only if the conditions before it hold.
    fn all_hold(&self, conditions: &Conditions) -> Result<bool, String> {
        for (condition, must_hold) in &conditions.0 {
            if self.holds(condition)? != *must_hold {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn holds(&self, condition: &Condition) -> Result<bool, String> {
        let listed = |name: &str, patterns: &str| is_listed(name, patterns.split(','));
        let tokens = self.config.tokens(self.machine);
        Ok(match condition {
            Condition::All => true,
            Condition::Final | Condition::Canonical => self.is_final,
            Condition::Exec(command) => {
                // Neither name can mean anything to the shell.
                check_user(tokens.user)?;
                let host = real_name(self.config, self.machine)?;
                self.machine.succeeds(&Tokens { host: &host, ..tokens }.in_command(command)?)?
            }
            Condition::LocalNetwork(networks) => Machine::is_in(networks),
            Condition::Host(patterns) => listed(&real_name(self.config, self.machine)?.to_ascii_lowercase(), patterns),
            Condition::OriginalHost(patterns) => listed(&tokens.name.to_ascii_lowercase(), patterns),
            Condition::User(patterns) => listed(tokens.user, patterns),
            Condition::LocalUser(patterns) => listed(tokens.local_user, patterns),
            Condition::Tagged(patterns) => listed(self.config.tag.as_deref().unwrap_or_default(), patterns),
            Condition::Command(patterns) => listed(COMMAND, patterns),
            Condition::SessionType(patterns) => listed("exec", patterns),
            Condition::Version(patterns) => listed(self.machine.ssh_version(), patterns),
        })
    }
}

/// Returns the host after `HostName`, as far as the settings are known.
fn real_name(config: &HostConfig, machine: &Machine) -> Result<String, String> {
    let tokens = config.tokens(machine);
    let host = match (&config.host, &config.hostname) {
        (None, Some((word, origin))) => tokens.expand(word).map_err(|why| format!("{origin}: HostName {why}"))?,
        _ => tokens.host.to_owned(),
    };
    check_host(&host)?;
    Ok(if is_address(&host) { host } else { host.to_ascii_lowercase() })
}

fn is_address(host: &str) -> bool {
    host.contains(['%', ':']) || host.parse::<IpAddr>().is_ok()
}

/// Applies `CanonicalizeHostname`: returns the host in the first of `CanonicalDomains` that has it.
fn canonical(host: String, config: &HostConfig, machine: &Machine) -> Result<String, String> {
    let is_direct = config.proxy.as_ref().is_none_or(|proxy| *proxy == Proxy::Jumps(Vec::new()));
    let is_wanted = match config.canonicalize {
        Some(Canonicalize::Always) => true,
        Some(Canonicalize::Direct) => is_direct,
        Some(Canonicalize::No) | None => false,
    };
    if !is_wanted || is_address(&host) {
        return Ok(host);
    }
    let names = match host.strip_suffix('.') {
        Some(name) => vec![name.to_owned()],
        None if host.matches('.').count() > config.canonical_dots.unwrap_or(1) => return Ok(host),
        None => config.canonical_domains.iter().flatten().map(|domain| format!("{host}.{domain}")).collect(),
    };
    match names.into_iter().find(|name| machine.resolves(&format!("{name}."))) {
        Some(name) => Ok(name),
        None if config.canonical_fallback == Some(false) => {
            Err(format!("{host} is in none of the CanonicalDomains, and CanonicalizeFallbackLocal is off"))
        }
        None => Ok(host),
    }
}
