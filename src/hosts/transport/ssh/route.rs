//! Resolves a target into the hops that lead to it.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;

use super::config::{Directive, Files, HostConfig, Machine, Origin, Proxy, Tokens, Wanted};
use super::hop::Hop;
use super::jump::JumpText;
use super::options::{CONFIG_FILE, ProxySsh, SshOption, of_arguments};
use crate::transport::login_options::LoginOptions;
use crate::transport::session::{ConnectError, Target};

/// The maximum number of jump hosts of one target. Two are rare, three unheard of; the limit also ends loops in
/// `ProxyJump`.
const JUMPS: usize = 4;

/// Everything apart from the target that a route depends on. Its methods may block.
pub(super) struct Resolver {
    machine: Machine,
    /// The file that replaces the user's and the system's ssh_config.
    config_file: Option<PathBuf>,
    /// The known_hosts files that the operator named.
    known_hosts: Vec<PathBuf>,
    /// quorate's own known_hosts, if it is not in the usual place.
    pub(super) own_known_hosts: OnceLock<PathBuf>,
    /// The default for keepalives.
    alive: (Duration, usize),
    files: Mutex<HashMap<Option<PathBuf>, Read>>,
}

/// The files that `-F` stands for, or what is wrong with them.
type Read = Result<Arc<Files>, String>;

/// The routes to a target in the order in which they are tried, each with its hops and the target last.
#[derive(Debug)]
pub(super) struct Routes {
    pub(super) all: Vec<Vec<Hop>>,
    /// The ignored directives.
    pub(super) warnings: Vec<String>,
}

/// What a command line of `ssh` says besides the host.
#[derive(Clone, Default)]
struct CommandLine {
    /// `-F`.
    file: Option<PathBuf>,
    /// The file of the `ssh` in whose `ProxyCommand` this one runs. It counts after the usual files, though `ssh` would not read it.
    outer_file: Option<PathBuf>,
    options: Vec<Directive>,
}

/// A hop with its settings, before the way to it is known.
struct Found {
    hop: Hop,
    config: HostConfig,
    line: CommandLine,
}

impl CommandLine {
    fn add(&mut self, options: &[SshOption], origin: &Origin, tokens: &Tokens<'_>) -> Result<(), String> {
        for option in options {
            match option.keyword.as_str() {
                CONFIG_FILE if option.value.starts_with('~') => self.file = Some(tokens.path(&option.value)?),
                CONFIG_FILE => self.file = Some(PathBuf::from(&option.value)),
                _ => self.options.push(option.directive(origin).map_err(|why| format!("{origin}: {why}"))?),
            }
        }
        Ok(())
    }

    /// Returns the command line of the `ssh` that `ProxyJump` would start.
    fn for_jump(&self) -> Self {
        Self { options: Vec::new(), ..self.clone() }
    }

    /// Returns the words for this machine's `ssh`.
    fn words(&self) -> Vec<String> {
        let file = self.file.iter().map(|file| ["-F".to_owned(), file.to_string_lossy().into_owned()]);
        // The short form of a forwarding is not a valid directive, and none is made anyway.
        let options =
            self.options.iter().filter(|d| !["localforward", "remoteforward", "tunnel"].contains(&&*d.keyword));
        file.chain(options.map(|d| ["-o".to_owned(), format!("{} {}", d.keyword, d.rest)])).flatten().collect()
    }
}

/// Returns the hops before the target.
pub(super) fn jumps_of(hops: &[Hop]) -> &[Hop] {
    hops.split_last().map_or(&[], |(_, jumps)| jumps)
}

fn begins_with(jumps: &[Hop], with: &[Hop]) -> bool {
    jumps.len() >= with.len() && jumps.iter().zip(with).all(|(one, other)| one.endpoint() == other.endpoint())
}

/// Returns the names of a route's jump hosts, separated by commas, with the port if it is not 22.
pub(super) fn through(hops: &[Hop]) -> String {
    let name = |hop: &Hop| match (hop.port, hop.label.contains(':')) {
        (22, _) => hop.label.clone(),
        (port, true) => format!("[{}]:{port}", hop.label),
        (port, false) => format!("{}:{port}", hop.label),
    };
    jumps_of(hops).iter().map(name).collect::<Vec<_>>().join(",")
}

impl Resolver {
    pub(super) fn new(
        machine: Machine,
        config_file: Option<PathBuf>,
        known_hosts: Vec<PathBuf>,
        alive: (Duration, usize),
    ) -> Self {
        Self { machine, config_file, known_hosts, own_known_hosts: OnceLock::new(), alive, files: Mutex::default() }
    }

    /// Whether a route has taken a command or a name server before, so that the next one may take long.
    pub(super) fn is_slow(&self) -> bool {
        self.machine.was_asked()
    }

    /// Returns the routes to a target.
    ///
    /// # Errors
    /// [`ConnectError::Config`] if a route is invalid.
    pub(super) fn routes(&self, target: &Target, login: &LoginOptions) -> Result<Routes, ConnectError> {
        let fault = |detail: String| ConnectError::Config { host: target.name.clone(), detail };
        let last = self.of_target(target, login).map_err(fault)?;
        let mut warnings = Vec::new();
        let mut all = vec![self.route(&last, last.config.proxy.as_ref(), &mut warnings, 0).map_err(fault)?];
        let direct = all.iter().all(|hops| jumps_of(hops).is_empty());
        for given in target.fallbacks.iter().filter(|_| !direct) {
            let wrong = |detail: String| fault(format!("quorate_fallback_jumps: {}: {detail}", given.join(",")));
            let next = self.route(&last, Some(&Proxy::Jumps(given.clone())), &mut warnings, 0).map_err(wrong)?;
            // If the earlier route fails, this one fails too: it would not be a real alternative.
            let same = |known: &&Vec<Hop>| begins_with(jumps_of(&next), jumps_of(known));
            if let Some(known) = all.iter().find(same) {
                return Err(wrong(format!("leads through {}, which is an earlier route", through(known))));
            }
            all.push(next);
        }
        if direct && !target.fallbacks.is_empty() {
            let name = &target.name;
            warnings
                .push(format!("{name}: quorate_fallback_jumps is not used: the host is reached without a jump host"));
        }
        Ok(Routes { all, warnings })
    }

    fn of_target(&self, target: &Target, login: &LoginOptions) -> Result<Found, String> {
        let mut line = CommandLine { file: self.config_file.clone(), ..CommandLine::default() };
        let plain = HostConfig::new(&target.address, None, None);
        for arguments in &login.ssh_arguments {
            let options = of_arguments(&arguments.text).map_err(|why| format!("{}: {why}", arguments.origin))?;
            line.add(&options, &Origin::named(&arguments.origin), &plain.tokens(&self.machine))?;
        }
        let wanted = Wanted {
            name: &target.address,
            user: target.user.as_deref(),
            port: target.port,
            jumps: (!target.jump.is_empty()).then(|| target.jump.clone()),
            ..Wanted::default()
        };
        let mut found = self.find(wanted, line, target.identity.clone())?;
        found.hop.label.clone_from(&target.name);
        found.hop.is_jump = false;
        found.hop.password.clone_from(&target.password);
        found.hop.password_prompt.clone_from(&login.password_prompt);
        found.hop.timeout = target.connect_timeout.unwrap_or(found.hop.timeout);
        Ok(found)
    }

    /// Returns a jump host, which is written as for `ssh -J`, if ssh(1) would accept its name and its port.
    fn of_jump(&self, written: &str, line: CommandLine) -> Result<Found, String> {
        let jump = JumpText::parse(written);
        let wrong = |why: &str| format!("jump host {written}: {why}");
        let (name, port) = jump.host_and_port().map_err(wrong)?;
        let port =
            port.map(|port| port.parse::<u16>().ok().filter(|port| *port != 0).ok_or("the port is not 1 to 65535"));
        // `ssh` takes `-l` before the user in the host's name.
        let user = jump.user.filter(|_| line.options.iter().all(|option| option.keyword != "user"));
        let wanted = Wanted { name, user, port: port.transpose().map_err(wrong)?, ..Wanted::default() };
        self.find(wanted, line, None).map_err(|why| wrong(&why))
    }

    fn find(&self, wanted: Wanted<'_>, line: CommandLine, key: Option<PathBuf>) -> Result<Found, String> {
        let mut files = vec![self.files(line.file.as_deref())?];
        if let (None, Some(outer)) = (&line.file, &line.outer_file) {
            files.push(self.files(Some(outer))?);
        }
        let config = Wanted { options: &line.options, files: &files, ..wanted }.settings(&self.machine)?;
        let mut hop = Hop::new(&config, &config.tokens(&self.machine), key, self.alive)?;
        let usual = || self.machine.home.join(".local/state/quorate/known_hosts");
        hop.allow_new_keys(&config, self.own_known_hosts.get_or_init(usual));
        hop.known_hosts.splice(0..0, self.known_hosts.iter().cloned());
        hop.ssh.arguments = line.words();
        Ok(Found { hop, config, line })
    }

    fn files(&self, given: Option<&Path>) -> Read {
        let read = || Files::read(given, &self.machine.home).map(Arc::new);
        self.files.lock().entry(given.map(Path::to_owned)).or_insert_with(read).clone()
    }

    /// Returns the hops to a host through this proxy, with the host itself last.
    fn route(
        &self,
        last: &Found,
        proxy: Option<&Proxy>,
        warnings: &mut Vec<String>,
        depth: usize,
    ) -> Result<Vec<Hop>, String> {
        if depth > JUMPS {
            return Err(format!("ProxyJump leads through more than {JUMPS} hosts; is it a loop?"));
        }
        warnings.extend_from_slice(&last.config.warnings);
        let mut hop = last.hop.clone();
        let mut hops = match proxy {
            None => Vec::new(),
            Some(Proxy::Jumps(jumps)) => self.jumps(last, jumps, warnings, depth)?,
            Some(Proxy::Command((command, origin))) => match self.of_command(last, &mut hop, command, origin)? {
                None => Vec::new(),
                Some(jump) => {
                    // The jump host's `ssh` would not read the outer file, whose `ProxyCommand` may be for all hosts.
                    let is_again = |own: &&Proxy| {
                        Some(*own) == proxy && jump.line.file.is_none() && jump.line.outer_file.is_some()
                    };
                    self.route(&jump, jump.config.proxy.as_ref().filter(|own| !is_again(own)), warnings, depth + 1)?
                }
            },
        };
        if hops.len() > JUMPS {
            return Err(format!("{} jump hosts; at most {JUMPS} are supported", hops.len()));
        }
        hops.push(hop);
        Ok(hops)
    }

    /// Resolves the jump hosts as `ssh -J a,b` does: the first is reached as ssh_config says, each other through the
    /// one before it.
    fn jumps(
        &self,
        last: &Found,
        given: &[String],
        warnings: &mut Vec<String>,
        depth: usize,
    ) -> Result<Vec<Hop>, String> {
        let tokens = last.config.tokens(&self.machine);
        let mut hops = Vec::new();
        for written in given.iter().filter(|jump| !jump.eq_ignore_ascii_case(Target::DIRECT)) {
            let jump = self.of_jump(&tokens.expand(written)?, last.line.for_jump())?;
            let before = jump.config.proxy.as_ref().filter(|_| hops.is_empty());
            hops.extend(self.route(&jump, before, warnings, depth + 1)?);
        }
        Ok(hops)
    }

    /// Puts a `ProxyCommand` into the hop that it leads to. Returns the jump host if the command is an `ssh`.
    fn of_command(&self, last: &Found, hop: &mut Hop, command: &str, origin: &Origin) -> Result<Option<Found>, String> {
        let tokens = last.config.tokens(&self.machine);
        let expand = |word: &str| tokens.in_command(word).map_err(|why| format!("{origin}: ProxyCommand {why}"));
        if last.config.passes_socket == Some(true) {
            hop.ssh.needed_for = Some(format!("proxyusefdpass for the command in {origin}"));
        }
        let Some(mut ssh) = ProxySsh::parse(command).ok().filter(|_| last.config.passes_socket != Some(true)) else {
            hop.command = Some(expand(command)?);
            return Ok(None);
        };
        for option in &mut ssh.options {
            option.value = expand(&option.value)?;
        }
        if !ssh.relay.is_empty() {
            hop.relay = Some(expand(&ssh.relay.join(" "))?);
        }
        let outer_file = last.line.file.clone().or_else(|| last.line.outer_file.clone());
        let mut line = CommandLine { outer_file, ..CommandLine::default() };
        line.add(&ssh.options, origin, &tokens)?;
        self.of_jump(&expand(&ssh.destination)?, line).map(Some)
    }
}

#[cfg(test)]
mod tests;
