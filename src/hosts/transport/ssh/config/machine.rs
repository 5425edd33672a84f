//! What ssh_config asks of this machine: its user, its networks, its `ssh`, commands and names.

use std::collections::HashMap;
use std::net::ToSocketAddrs as _;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use ipnet::IpNet;
use parking_lot::Mutex;
use rustix::process::{Pid, Signal, kill_process_group};

use super::tokens::account;

/// How long the result of a `Match exec` is used. Some of these commands renew a certificate, so a long run repeats them.
const RESULT_LASTS: Duration = Duration::from_secs(300);

/// The time limit for a `Match exec`.
const EXEC_LIMIT: Duration = Duration::from_secs(60);

/// This machine. Its methods may block, and remember their answers.
#[derive(Default)]
pub(crate) struct Machine {
    /// The home folder, for `~`.
    pub(crate) home: PathBuf,
    user: OnceLock<String>,
    ssh_version: OnceLock<String>,
    results: Mutex<HashMap<String, (Instant, bool)>>,
    names: Mutex<HashMap<String, bool>>,
    directives: Mutex<HashMap<String, bool>>,
}

impl Machine {
    pub(crate) fn new(home: PathBuf) -> Self {
        Self { home, ..Self::default() }
    }

    /// Returns a machine whose user has this name.
    #[cfg(test)]
    pub(crate) fn of(user: &str, home: &str) -> Self {
        Self { user: OnceLock::from(user.to_owned()), ..Self::new(home.into()) }
    }

    /// Returns the shell in which `ssh` runs the commands of its configuration.
    pub(crate) fn shell() -> PathBuf {
        std::env::var_os("SHELL").filter(|shell| !shell.is_empty()).map_or_else(|| "/bin/sh".into(), PathBuf::from)
    }

    /// Returns the name of the user that runs quorate: that of the account, as for `ssh`, else from the environment.
    pub(crate) fn user(&self) -> &str {
        self.user.get_or_init(|| {
            let named =
                account(&rustix::process::geteuid().as_raw().to_string()).and_then(|all| all.into_iter().next());
            let variable = |name: &str| std::env::var(name).ok();
            named.or_else(|| variable("USER")).or_else(|| variable("LOGNAME")).unwrap_or_else(|| "root".to_owned())
        })
    }

    /// Whether ssh_config has had it run a command or look up a name.
    pub(crate) fn was_asked(&self) -> bool {
        self.results.try_lock().is_none_or(|all| !all.is_empty())
            || self.names.try_lock().is_none_or(|all| !all.is_empty())
    }

    /// Whether the command of a `Match exec` ends with 0.
    ///
    /// # Errors
    /// If it cannot start or does not end.
    pub(super) fn succeeds(&self, command: &str) -> Result<bool, String> {
        let mut results = self.results.lock();
        if let Some((_, result)) = results.get(command).filter(|(at, _)| at.elapsed() < RESULT_LASTS) {
            return Ok(*result);
        }
        let result = run(command).map_err(|why| format!("Match exec `{command}`: {why}"))?;
        results.insert(command.to_owned(), (Instant::now(), result));
        Ok(result)
    }

    /// Whether a name has an address. The first answer lasts, so that a failing name server changes no route.
    pub(super) fn resolves(&self, name: &str) -> bool {
        let has_address = || (name, 0).to_socket_addrs().is_ok_and(|mut all| all.next().is_some());
        *self.names.lock().entry(name.to_owned()).or_insert_with(has_address)
    }

    /// Whether one of this machine's addresses is in one of the networks.
    pub(super) fn is_in(networks: &[IpNet]) -> bool {
        let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
        interfaces.iter().any(|interface| networks.iter().any(|network| network.contains(&interface.ip())))
    }

    /// Returns the release of `ssh` as `Match version` sees it, such as `OpenSSH_10.0`.
    pub(super) fn ssh_version(&self) -> &str {
        self.ssh_version.get_or_init(|| {
            let said = Command::new("ssh").arg("-V").output().map(|ran| ran.stderr).unwrap_or_default();
            String::from_utf8_lossy(&said).split([' ', ',', '\n']).next().map_or_else(String::new, |name| {
                name.rsplit_once('p').filter(|(_, n)| n.parse::<u8>().is_ok()).map_or(name, |(name, _)| name).to_owned()
            })
        })
    }

    /// Whether this machine's `ssh` accepts a line of ssh_config. Vendors add directives of their own.
    pub(super) fn ssh_accepts(&self, line: &str) -> bool {
        let accepts = || {
            let ran = Command::new("ssh").args(["-G", "-F", "/dev/null", "-o", line, "host"]).output();
            ran.is_ok_and(|ran| ran.status.success())
        };
        *self.directives.lock().entry(line.to_owned()).or_insert_with(accepts)
    }

    /// Returns the port of a TCP service, such as 22 for `ssh`.
    pub(super) fn port_of(service: &str) -> Option<u16> {
        let services = std::fs::read_to_string("/etc/services").unwrap_or_default();
        let found = services.lines().find_map(|line| {
            let words: Vec<&str> = line.split('#').next()?.split_whitespace().collect();
            let port = words.get(1)?.strip_suffix("/tcp")?;
            port.parse().ok().filter(|_| words.contains(&service))
        });
        found.or((service == "ssh").then_some(22))
    }
}

fn run(command: &str) -> Result<bool, String> {
    let mut shell = Command::new(Machine::shell());
    shell.args(["-c", command]).stdin(Stdio::null()).stdout(Stdio::null()).process_group(0);
    let mut child = shell.spawn().map_err(|error| error.to_string())?;
    let began = Instant::now();
    while began.elapsed() < EXEC_LIMIT {
        if let Some(status) = child.try_wait().map_err(|error| error.to_string())? {
            return status.code().map(|code| code == 0).ok_or_else(|| format!("ended by {status}"));
        }
        std::thread::sleep(Duration::from_millis(1) + began.elapsed() / 20);
    }
    // It may have ended in the meantime.
    let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
    drop(child.wait());
    Err(format!("not finished after {} s", EXEC_LIMIT.as_secs()))
}
