//! Jump hosts and other SSH options from `ansible_ssh_common_args` and similar variables.

use crate::inventory::{address, names};
use crate::transport::Target;
use crate::transport::ssh::JumpText;
use crate::transport::ssh::options::{ProxySsh, SshOption, check, of_arguments};

/// The maximum number of jump hosts in a row; two are common, and a longer chain is a loop or a mistake.
const MOST_JUMPS: usize = 4;

/// A jump host: `user@host:port`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Jump {
    /// Login name there, if one is given.
    pub user: Option<String>,
    /// Host name, address, or an alias from `~/.ssh/config`.
    pub host: String,
    /// TCP port there, if one is given.
    pub port: Option<u16>,
}

impl std::fmt::Display for Jump {
    /// Writes the jump host in the form that `ssh -J` takes.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if let Some(user) = &self.user {
            write!(f, "{user}@")?;
        }
        if self.host.contains(':') {
            write!(f, "[{}]", self.host)?
        } else {
            f.write_str(&self.host)?
        }
        self.port.map_or(Ok(()), |port| write!(f, ":{port}"))
    }
}

/// The settings for reaching a host in the ssh(1) options of one variable.
#[derive(Debug, Default)]
#[doc(hidden)]
pub struct SshArguments {
    /// `-J a,b`, `-o ProxyJump=a`, or a `ProxyCommand` that only connects through `ssh`; an empty list is `none`.
    pub jumps: Option<Vec<Jump>>,
    /// Whether the route is named, also by a `ProxyCommand` of another kind.
    pub has_route: bool,
    /// `-l`
    pub user: Option<String>,
    /// `-p`
    pub port: Option<String>,
    /// `-i`
    pub identity: Option<String>,
    /// `-o ConnectTimeout=`
    pub timeout: Option<String>,
    /// The options that ask to trust any host key.
    pub unchecked: Vec<String>,
}

/// Reads ssh(1) options.
///
/// # Errors
/// An option that `ssh` does not know either, or an invalid value; the error names the option.
#[doc(hidden)]
pub fn from_args(args: &str) -> Result<SshArguments, String> {
    let mut said = SshArguments::default();
    let options = of_arguments(args)?;
    check(&options).map_err(|why| names::visible(&why))?;
    for option in options {
        // The first occurrence counts, as in ssh(1), but the others must be valid too.
        match option.keyword.as_str() {
            "proxyjump" => said.route(Some(list_from(&option.word())?)),
            "proxycommand" if option.value.eq_ignore_ascii_case("none") => said.route(Some(Vec::new())),
            "proxycommand" => {
                let ssh = ProxySsh::parse(&option.value).ok();
                said.route(ssh.as_ref().and_then(|ssh| list_from(&ssh.jumps()).ok()));
                let unchecked = ssh.into_iter().flat_map(|ssh| ssh.options).filter(SshOption::trusts_anyone);
                said.unchecked.extend(unchecked.map(|option| option.written));
            }
            "user" => drop(said.user.get_or_insert(option.word())),
            "port" => drop(said.port.get_or_insert(option.word())),
            "identityfile" => drop(said.identity.get_or_insert(option.word())),
            "connecttimeout" => drop(said.timeout.get_or_insert(option.word())),
            _ if option.trusts_anyone() => said.unchecked.push(option.written),
            _ => {}
        }
    }
    Ok(said)
}

impl SshArguments {
    /// Takes a route unless there is an earlier one.
    fn route(&mut self, jumps: Option<Vec<Jump>>) {
        if !std::mem::replace(&mut self.has_route, true) {
            self.jumps = jumps;
        }
    }
}

/// Reads one route in the list of `quorate_fallback_jumps`, written like the list of `ssh -J`.
pub(super) fn from_route(written: &str) -> Result<Vec<Jump>, String> {
    match list_from(written.trim())? {
        none if none.is_empty() => Err("`none` is not a route through a jump host".to_owned()),
        jumps => Ok(jumps),
    }
}

fn list_from(list: &str) -> Result<Vec<Jump>, String> {
    if list.eq_ignore_ascii_case(Target::DIRECT) {
        return Ok(Vec::new());
    }
    let jumps: Vec<Jump> = list.split(',').map(jump_from).collect::<Result<_, _>>()?;
    if jumps.len() > MOST_JUMPS {
        return Err(format!("more than {MOST_JUMPS} jump hosts in a row"));
    }
    for (at, jump) in jumps.iter().enumerate() {
        if jumps.iter().skip(at + 1).any(|later| later.host == jump.host && later.port == jump.port) {
            return Err(format!("goes through `{}` twice", names::visible(&jump.host)));
        }
    }
    Ok(jumps)
}

fn jump_from(written: &str) -> Result<Jump, String> {
    let jump = JumpText::parse(written.trim());
    let shown = names::visible(written);
    let (host, port) = match jump.host_and_port() {
        Ok((host, port)) if port.is_none_or(address::digits_only) => (host, port),
        // Anything else counts as a name, and fails only if the route is used.
        _ => (jump.address, None),
    };
    let port = match port {
        None => None,
        Some(digits) => {
            Some(address::port_from(digits).ok_or_else(|| format!("`{digits}` in `{shown}` is not a port"))?)
        }
    };
    let fault = names::address_fault(host).or_else(|| jump.user.and_then(names::user_fault));
    match fault {
        Some(fault) => Err(format!("jump host `{shown}`: {fault}")),
        None => Ok(Jump { user: jump.user.map(str::to_owned), host: host.to_owned(), port }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_jump_host_means_the_same_after_it_is_written_for_the_transport() {
        for (written, expected) in [
            (" b ", "b"),
            ("ssh://ops@b:2222", "ops@b:2222"),
            ("ops@realm@192.0.2.1:22", "ops@realm@192.0.2.1:22"),
            ("[b]:22", "b:22"),
            ("2001:db8::1", "[2001:db8::1]"),
            ("[::1]:22", "[::1]:22"),
            ("fe80::1%eth0", "[fe80::1%eth0]"),
            ("%r@gate-%h", "%r@gate-%h"),
            ("b:%p", "[b:%p]"),
            ("b.example.org.:22", "b.example.org.:22"),
        ] {
            let jump = jump_from(written).unwrap();
            assert_eq!(jump.to_string(), expected);
            assert_eq!(jump_from(expected).unwrap(), jump);
        }
    }
}
