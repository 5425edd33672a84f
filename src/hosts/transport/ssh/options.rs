//! Parses options of ssh(1): in `ansible_ssh_common_args`, and in a `ProxyCommand` that is itself an `ssh`.

use super::config::{Treatment, directive};

/// Options without a value that change neither the host that quorate connects to, nor the keys it trusts, nor the
/// login.
const HARMLESS_FLAGS: &str = "aACkKnqTtvxXyY";
/// Harmless options with a value: the log file, the escape character, how `ssh` shares its connections.
const HARMLESS_WITH_VALUE: &str = "eES";
/// All options that take a value (ssh(1), OpenSSH 10.0).
const WITH_VALUE: &str = "BbcDEeFIiJLlmOoPpQRSWw";

/// An option that has an effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SshOption {
    /// The corresponding directive of ssh_config(5), in lower case.
    pub keyword: String,
    /// The option's value.
    pub value: String,
    /// The option as written, for messages.
    pub written: String,
}

impl SshOption {
    /// Whether the option can be ignored without changing the host that quorate connects to, the keys it trusts, or the
    /// login.
    #[must_use]
    pub fn is_harmless(&self) -> bool {
        // Settings for how long to wait for an answer: connections have limits of their own.
        if matches!(self.keyword.as_str(), "serveraliveinterval" | "serveralivecountmax") {
            return true;
        }
        let words: Vec<String> = self.value.split_whitespace().map(str::to_owned).collect();
        match directive::treatment(&self.keyword) {
            Some(Treatment::Harmless) => true,
            Some(Treatment::Algorithms) => directive::broken_in(&self.value).is_none(),
            Some(Treatment::OnlyAs(value)) => words.iter().all(|word| word.eq_ignore_ascii_case(value)),
            _ => false,
        }
    }

    /// Whether the option asks to trust host keys that nobody has checked.
    #[must_use]
    pub fn trusts_anyone(&self) -> bool {
        let value = self.value.to_ascii_lowercase();
        match self.keyword.as_str() {
            "stricthostkeychecking" => !matches!(value.as_str(), "yes" | "true" | "ask"),
            "userknownhostsfile" | "globalknownhostsfile" => value == "/dev/null",
            _ => false,
        }
    }

    /// Returns the reason why the option is refused, and what to do instead.
    #[must_use]
    pub fn refusal(&self) -> String {
        let how = match self.keyword.as_str() {
            "userknownhostsfile" => "is not supported here; name the file with `--known-hosts` or in ssh_config",
            _ => "is not supported here; write it into ~/.ssh/config",
        };
        format!("the ssh option `{}` {how}", self.written)
    }
}

/// The command line up to the host: the options that have an effect, and the remaining words.
struct Read<'w> {
    options: Vec<SshOption>,
    /// `-W`.
    forwards_to: Option<&'w str>,
    rest: &'w [String],
}

/// Parses options of `ssh` without a host name.
///
/// # Errors
/// An option that no directive can express, or a word that is not an option.
pub fn of_arguments(arguments: &str) -> Result<Vec<SshOption>, String> {
    let words = shlex::split(arguments).ok_or_else(|| "unclosed quote".to_owned())?;
    let read = read(&words)?;
    match (read.rest.first(), read.forwards_to) {
        (Some(word), _) => Err(not_supported(word)),
        (None, Some(_)) => Err(not_supported("-W")),
        (None, None) => Ok(read.options),
    }
}

/// Returns the jump hosts of a `ProxyCommand` that only connects through `ssh`, in the format of `ProxyJump`.
///
/// # Errors
/// The reason why the command is not of this kind.
pub fn jump_of_command(command: &str) -> Result<String, String> {
    jump_and_unchecked(command).map(|(jump, _)| jump)
}

/// Returns the jump hosts like [`jump_of_command`], and the options that ask to trust any host key. These are never obeyed.
///
/// # Errors
/// The reason why the command is not of this kind.
pub fn jump_and_unchecked(command: &str) -> Result<(String, Vec<String>), String> {
    let other = || {
        "only `ssh -W %h:%p HOST` is supported as a ProxyCommand; write the jump host as `ProxyJump HOST`".to_owned()
    };
    let words = shlex::split(command).ok_or_else(|| "unclosed quote".to_owned())?;
    // Some commands discard the messages of `ssh`.
    let words: Vec<String> = words.into_iter().filter(|word| word != "2>/dev/null").collect();
    let words = words.strip_prefix(&["exec".to_owned()]).unwrap_or(&words);
    let (program, words) = words.split_first().ok_or_else(other)?;
    if program.rsplit('/').next() != Some("ssh") {
        return Err(other());
    }
    let before = read(words)?;
    let (host, after) = before.rest.split_first().ok_or_else(other)?;
    // `ssh` accepts options after the host too.
    let behind = read(after)?;
    let forwards = match (before.forwards_to.or(behind.forwards_to), behind.rest) {
        (Some(to), []) => matches!(to, "%h:%p" | "[%h]:%p"),
        (None, [netcat, arguments @ ..]) => is_netcat(netcat, arguments),
        _ => false,
    };
    if !forwards {
        return Err(other());
    }
    let (mut user, mut port, mut through, mut unchecked) = (None, None, None, Vec::new());
    for option in before.options.into_iter().chain(behind.options) {
        let slot = match option.keyword.as_str() {
            "user" => &mut user,
            "port" => &mut port,
            "proxyjump" => &mut through,
            _ if option.is_harmless() => continue,
            _ if option.trusts_anyone() => {
                unchecked.push(option.written);
                continue;
            }
            _ => {
                let how =
                    "write it under a `Host` line for the jump host in ssh_config, and the jump host as `ProxyJump`";
                return Err(format!("`{}` in a ProxyCommand is not supported; {how}", option.written));
            }
        };
        slot.get_or_insert(option.value);
    }
    let address = host.strip_prefix("ssh://").unwrap_or(host);
    let named = match user {
        Some(user) if !address.contains('@') => format!("{user}@{address}"),
        _ => address.to_owned(),
    };
    let last = port.map_or_else(|| named.clone(), |port| format!("{named}:{port}"));
    Ok((through.map_or_else(|| last.clone(), |through| format!("{through},{last}")), unchecked))
}

/// Whether the command is `nc %h %p`, with no option except a time limit.
fn is_netcat(program: &str, arguments: &[String]) -> bool {
    let name = program.rsplit('/').next().unwrap_or_default();
    let mut places = Vec::new();
    let mut words = arguments.iter().map(String::as_str);
    while let Some(word) = words.next() {
        match word {
            "-w" | "-q" | "-i" => drop(words.next()),
            word if word.starts_with('-') => {}
            word => places.push(word),
        }
    }
    matches!(name, "nc" | "ncat" | "netcat") && places == ["%h", "%p"]
}

fn read(words: &[String]) -> Result<Read<'_>, String> {
    let mut found = Read { options: Vec::new(), forwards_to: None, rest: words };
    while let Some((word, rest)) = found.rest.split_first() {
        let Some(letters) = word.strip_prefix('-').filter(|letters| !letters.is_empty()) else { break };
        found.rest = rest;
        if letters == "-" {
            break;
        }
        for (at, letter) in letters.char_indices() {
            if !WITH_VALUE.contains(letter) {
                match letter {
                    '4' => found.say("addressfamily", "inet", "-4"),
                    '6' => found.say("addressfamily", "inet6", "-6"),
                    _ if HARMLESS_FLAGS.contains(letter) => {}
                    _ => return Err(not_supported(&format!("-{letter}"))),
                }
                continue;
            }
            // The value is the rest of the word, or the next one.
            let glued = &letters[at + letter.len_utf8()..];
            let value = if glued.is_empty() {
                let (next, rest) = found.rest.split_first().ok_or_else(|| format!("`-{letter}` needs a value"))?;
                found.rest = rest;
                next.as_str()
            } else {
                glued
            };
            found.valued(letter, value)?;
            break;
        }
    }
    Ok(found)
}

impl<'w> Read<'w> {
    fn say(&mut self, keyword: &str, value: &str, written: &str) {
        let owned = (keyword.to_ascii_lowercase(), value.to_owned(), written.to_owned());
        self.options.push(SshOption { keyword: owned.0, value: owned.1, written: owned.2 });
    }

    fn valued(&mut self, letter: char, value: &'w str) -> Result<(), String> {
        match letter {
            'J' => self.say("proxyjump", value, "-J"),
            'i' => self.say("identityfile", value, "-i"),
            'l' => self.say("user", value, "-l"),
            'p' => self.say("port", value, "-p"),
            'c' => self.say("ciphers", value, "-c"),
            'm' => self.say("macs", value, "-m"),
            'W' => self.forwards_to = Some(value),
            'o' => {
                // `Name=value`, `Name value` and `Name = value`.
                let setting = value.trim();
                let (name, rest) = setting.split_once(|c: char| c == '=' || c.is_whitespace()).unwrap_or((setting, ""));
                let rest = rest.trim_start();
                let rest = rest.strip_prefix('=').unwrap_or(rest).trim();
                self.say(name, rest, &format!("-o {name}"));
            }
            _ if HARMLESS_WITH_VALUE.contains(letter) => {}
            _ => return Err(not_supported(&format!("-{letter}"))),
        }
        Ok(())
    }
}

fn not_supported(option: &str) -> String {
    format!("the ssh option `{}` is not supported; write the setting into ssh_config", option.escape_debug())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_command_that_only_connects_is_a_jump_host() {
        for (command, jump) in [
            ("ssh -W %h:%p bastion", "bastion"),
            ("ssh -q -W %h:%p ops@gate.example.com", "ops@gate.example.com"),
            ("exec /usr/bin/ssh -qTaxW [%h]:%p -p 2222 -l ops gate 2>/dev/null", "ops@gate:2222"),
            ("ssh gate -W %h:%p", "gate"),
            ("ssh -o ControlMaster=auto -o 'User ops' gate nc -w 5 %h %p", "ops@gate"),
            ("ssh -J first -W %h:%p second", "first,second"),
            ("ssh -W %h:%p -o Compression=yes -l me ops@gate", "ops@gate"),
        ] {
            assert_eq!(jump_of_command(command).as_deref(), Ok(jump), "{command}");
        }
        for (command, why) in [
            ("nc %h %p", "ProxyJump HOST"),
            ("ssh gate", "ProxyJump HOST"),
            ("ssh -W other:22 gate", "ProxyJump HOST"),
            ("ssh gate 'nc %h %p; reboot'", "ProxyJump HOST"),
            ("ssh -i key -W %h:%p gate", "`-i`"),
            ("ssh -F file -W %h:%p gate", "`-F`"),
            ("ssh -o UserKnownHostsFile=/tmp/known -W %h:%p gate", "UserKnownHostsFile"),
            ("ssh -W %h:%p 'gate", "quote"),
            ("ssh -W", "needs a value"),
            ("", "ProxyJump HOST"),
        ] {
            let error = jump_of_command(command).expect_err(command);
            assert!(error.contains(why), "{command}: {error}");
        }
        // Host keys of jump hosts are checked too, whatever the command says.
        let unchecked =
            jump_and_unchecked("ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -W %h:%p gate");
        let options = ["-o StrictHostKeyChecking", "-o UserKnownHostsFile"].map(str::to_owned).to_vec();
        assert_eq!(unchecked, Ok(("gate".to_owned(), options)));
    }

    #[test]
    fn options_are_read_as_ssh_reads_them() {
        let said = |text: &str| -> Vec<(String, String)> {
            let options = of_arguments(text).expect(text);
            options.into_iter().map(|option| (option.keyword, option.value)).collect()
        };
        let pair = |keyword: &str, value: &str| (keyword.to_owned(), value.to_owned());
        assert_eq!(said("-Cq -vvv -E /tmp/log"), []);
        assert_eq!(
            said("-Jb1 -oPort=22 -o 'User ops'"),
            [pair("proxyjump", "b1"), pair("port", "22"), pair("user", "ops")]
        );
        assert_eq!(said("-4p 2222"), [pair("addressfamily", "inet"), pair("port", "2222")]);
        for (text, named) in [("host", "host"), ("-N", "-N"), ("-W a:1", "-W"), ("-F x", "-F"), ("-o", "value")] {
            assert!(of_arguments(text).expect_err(text).contains(named), "{text}");
        }
        let harmless = |text: &str| of_arguments(text).expect(text).iter().all(SshOption::is_harmless);
        assert!(harmless(
            "-o ControlPersist=60s -o ServerAliveInterval=30 -o ControlMaster=auto -o Ciphers=aes256-ctr"
        ));
        assert!(!harmless("-o HostKeyAlias=x") && !harmless("-o Ciphers=3des-cbc") && !harmless("-o NoSuchWord=1"));
    }
}
