//! Parses options of ssh(1): in `ansible_ssh_common_args`, and in a `ProxyCommand` that is itself an `ssh`.

use super::config::{Directive, HostConfig, Machine, Origin, Treatment, directive, words};

/// Options without a value that change neither the host that quorate connects to, nor the keys it trusts, nor the
/// login.
const HARMLESS_FLAGS: &str = "CgkMnqTtvxXyY";
/// Harmless options with a value: the escape character and the log file.
const HARMLESS_WITH_VALUE: &str = "eE";
/// The directives that quorate obeys, though a connection can do without them.
const DISPENSABLE: &[&str] = &[
    "canonicaldomains",
    "canonicalizefallbacklocal",
    "canonicalizemaxdots",
    "canonicalizepermittedcnames",
    "checkhostip",
    "controlpath",
    "forwardagent",
    "gssapiauthentication",
    "gssapikeyexchange",
    "hashknownhosts",
    "hostbasedauthentication",
    "numberofpasswordprompts",
    "preferredauthentications",
    "requiredrsasize",
    "serveralivecountmax",
    "serveraliveinterval",
    "tag",
];
/// The directives that a connection can do without if they are `no` or `none`, their default.
const DISPENSABLE_IF_OFF: [&str; 4] =
    ["canonicalizehostname", "nohostauthenticationforlocalhost", "pkcs11provider", "proxyusefdpass"];
/// The keyword of `-F`, which has no directive.
pub(super) const CONFIG_FILE: &str = "configfile";
/// The characters that make a `ProxyCommand` a matter for the shell, unless they are in quotes.
const OF_THE_SHELL: &str = ";|&<>()";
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
    /// Whether the same host is reached, as the same user and with the same keys, if the option is ignored.
    #[must_use]
    pub fn is_harmless(&self) -> bool {
        match directive::treatment(&self.keyword) {
            Some(Treatment::Harmless) => true,
            Some(Treatment::Algorithms) => directive::broken_in(&self.value).is_none(),
            Some(Treatment::BySsh(default)) => self.value.eq_ignore_ascii_case(default),
            _ if DISPENSABLE_IF_OFF.contains(&self.keyword.as_str()) => {
                ["no", "none"].iter().any(|off| self.value.eq_ignore_ascii_case(off))
            }
            _ => DISPENSABLE.contains(&self.keyword.as_str()),
        }
    }

    /// Returns the option as a directive of ssh_config.
    ///
    /// # Errors
    /// What is wrong with its value.
    pub(super) fn directive(&self, origin: &Origin) -> Result<Directive, String> {
        // Only the value of `-o` is split into words.
        let value = if self.written.starts_with("-o") { self.value.clone() } else { words::quoted(&self.value) };
        if matches!(self.keyword.as_str(), "host" | "match" | "include") {
            return Err(format!("`{}` is allowed only in a file", self.written));
        }
        Directive::parse(&format!("{} {value}", self.keyword), origin)?.ok_or_else(|| "`-o` needs a value".to_owned())
    }

    /// Returns the value as one word, without the quotes that `-o` may have in it.
    #[must_use]
    pub fn word(&self) -> String {
        self.directive(&Origin::named("")).map_or_else(|_| self.value.clone(), |directive| directive.word().to_owned())
    }

    /// Whether the option asks to trust host keys that nobody has checked.
    #[must_use]
    pub fn trusts_anyone(&self) -> bool {
        let value = self.value.to_ascii_lowercase();
        match self.keyword.as_str() {
            "stricthostkeychecking" => !matches!(value.as_str(), "yes" | "true" | "ask"),
            "userknownhostsfile" | "globalknownhostsfile" => value == "/dev/null",
            "nohostauthenticationforlocalhost" => value == "yes",
            _ => false,
        }
    }

    /// Returns the reason why the option is refused, and what to do instead.
    #[must_use]
    #[deprecated(note = "options are no longer refused by their names; `check` finds the invalid ones")]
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
        (Some(word), _) => Err(format!(
            "`{}` is not an option of ssh; a value with spaces, such as a ProxyCommand, needs quotes",
            word.escape_debug()
        )),
        (None, Some(_)) => Err(not_supported("-W")),
        (None, None) => Ok(read.options),
    }
}

/// Checks the values of options, as they are checked in ssh_config.
///
/// # Errors
/// The first option that is unknown or has an invalid value.
pub fn check(options: &[SshOption]) -> Result<(), String> {
    static MACHINE: std::sync::LazyLock<Machine> = std::sync::LazyLock::new(Machine::default);
    let mut config = HostConfig::default();
    for option in options.iter().filter(|option| option.keyword != CONFIG_FILE) {
        let taken = option.directive(&Origin::named("")).and_then(|directive| config.take(&directive, &MACHINE));
        taken.map_err(|why| format!("the ssh option `{}`: {why}", option.written))?;
    }
    Ok(())
}

/// A `ProxyCommand` that is an `ssh` to a jump host. quorate makes that connection itself, so it checks the host key.
#[doc(hidden)]
pub struct ProxySsh {
    /// The jump host, as `[user@]host`.
    pub(super) destination: String,
    /// The options for the jump host.
    pub options: Vec<SshOption>,
    /// The words of the command that connects from there, such as `nc %h %p`; none for `-W`.
    pub(super) relay: Vec<String>,
}

impl ProxySsh {
    /// Parses a command.
    ///
    /// # Errors
    /// The reason why the command is not of this kind.
    pub fn parse(command: &str) -> Result<Self, String> {
        let other = || "not of the form `ssh -W %h:%p HOST`, which is the same as `ProxyJump HOST`".to_owned();
        // Some commands discard the messages of `ssh`.
        let command = command.replace(" 2>/dev/null", "").replace(" 2> /dev/null", "");
        let command = command.replace("$HOME/", "~/").replace("${HOME}/", "~/");
        let words = shlex::split(&command).ok_or_else(|| "unclosed quote".to_owned())?;
        let words = words.strip_prefix(&["exec".to_owned()]).unwrap_or(&words);
        let (program, words) = words.split_first().ok_or_else(other)?;
        if program.rsplit('/').next() != Some("ssh") || needs_shell(&command) {
            return Err(other());
        }
        let before = read(words)?;
        let (destination, after) = before.rest.split_first().ok_or_else(other)?;
        // `ssh` accepts options after the host too.
        let behind = read(after)?;
        match (before.forwards_to.or(behind.forwards_to), behind.rest) {
            (Some("%h:%p" | "[%h]:%p"), []) | (None, [_, ..]) => Ok(Self {
                destination: destination.clone(),
                relay: behind.rest.to_vec(),
                options: before.options.into_iter().chain(behind.options).collect(),
            }),
            _ => Err(other()),
        }
    }

    /// Returns the jump hosts in the format of `ProxyJump`.
    #[must_use]
    pub fn jumps(&self) -> String {
        let value = |keyword: &str| self.options.iter().find(|option| option.keyword == keyword).map(SshOption::word);
        let address = self.destination.strip_prefix("ssh://").unwrap_or(&self.destination);
        let user = value("user").filter(|_| !address.contains('@')).map(|user| format!("{user}@"));
        let port = value("port").map(|port| format!(":{port}"));
        let through = value("proxyjump").filter(|jumps| jumps != "none").map(|jumps| format!("{jumps},"));
        [through, user, Some(address.to_owned()), port].into_iter().flatten().collect()
    }
}

/// Whether a command has variables, pipes or redirections for the shell on this machine.
fn needs_shell(command: &str) -> bool {
    let mut quote = None;
    for c in command.chars() {
        match (quote, c) {
            (None, '\'' | '"') => quote = Some(c),
            (Some(open), _) if open == c => quote = None,
            (None | Some('"'), '$' | '`') => return true,
            (None, _) if OF_THE_SHELL.contains(c) => return true,
            _ => {}
        }
    }
    false
}

/// Returns the jump hosts of a `ProxyCommand` that only connects through `ssh`, in the format of `ProxyJump`.
///
/// # Errors
/// The reason why the command is not of this kind.
pub fn jump_of_command(command: &str) -> Result<String, String> {
    jump_and_unchecked(command).map(|(jump, _)| jump)
}

/// Returns the jump hosts like [`jump_of_command`], and the options that ask to trust any host key.
///
/// # Errors
/// The reason why the command is not of this kind.
pub fn jump_and_unchecked(command: &str) -> Result<(String, Vec<String>), String> {
    let ssh = ProxySsh::parse(command)?;
    if ssh.relay.split_first().is_some_and(|(program, arguments)| !is_netcat(program, arguments)) {
        return Err("the command on the jump host makes it different from `ProxyJump HOST`".to_owned());
    }
    let (unchecked, others): (Vec<_>, Vec<_>) = ssh.options.iter().partition(|option| option.trusts_anyone());
    let is_in_jump = |option: &SshOption| matches!(option.keyword.as_str(), "user" | "port" | "proxyjump");
    match others.into_iter().find(|option| !is_in_jump(option) && !option.is_harmless()) {
        Some(option) => Err(format!("`ProxyJump` has no place for `{}`", option.written)),
        None => Ok((ssh.jumps(), unchecked.into_iter().map(|option| option.written.clone()).collect())),
    }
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
                    'A' => found.say("forwardagent", "yes", "-A"),
                    'a' => found.say("forwardagent", "no", "-a"),
                    'K' => found.say("gssapiauthentication", "yes", "-K"),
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
            _ => {
                let written = format!("-{letter}");
                self.say(keyword_of(letter).ok_or_else(|| not_supported(&written))?, value, &written);
            }
        }
        Ok(())
    }
}

/// Returns the directive for which an option with a value is short.
const fn keyword_of(letter: char) -> Option<&'static str> {
    Some(match letter {
        'B' => "bindinterface",
        'b' => "bindaddress",
        'c' => "ciphers",
        'D' => "dynamicforward",
        'F' => CONFIG_FILE,
        'I' => "pkcs11provider",
        'i' => "identityfile",
        'J' => "proxyjump",
        'L' => "localforward",
        'l' => "user",
        'm' => "macs",
        'P' => "tag",
        'p' => "port",
        'R' => "remoteforward",
        'S' => "controlpath",
        'w' => "tunnel",
        _ => return None,
    })
}

fn not_supported(option: &str) -> String {
    format!("the ssh option `{}` is not supported: with it, ssh runs no task", option.escape_debug())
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
        for (text, named) in [("host", "host"), ("-N", "-N"), ("-W a:1", "-W"), ("-O exit", "-O"), ("-o", "value")] {
            assert!(of_arguments(text).expect_err(text).contains(named), "{text}");
        }
        let harmless = |text: &str| of_arguments(text).expect(text).iter().all(SshOption::is_harmless);
        assert!(harmless(
            "-o ControlPersist=60s -o ServerAliveInterval=30 -o ControlMaster=auto -o Ciphers=aes256-ctr"
        ));
        assert!(harmless(
            "-o CanonicalizeHostname=no -o CanonicalDomains=example.org -o PKCS11Provider=none -o ProxyUseFdpass=no"
        ));
        assert!(!harmless("-o CanonicalizeHostname=yes"));
        assert!(!harmless("-o HostKeyAlias=x") && !harmless("-o Ciphers=3des-cbc") && !harmless("-o NoSuchWord=1"));
    }
}
