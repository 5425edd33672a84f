//! Which units or host a command obviously stops, judged by its words.

mod commands;
mod effects;
mod files;
mod sudo;

use crate::{Failure, Fleet, Script, Stops};

#[doc(hidden)]
pub use effects::Effects;
#[doc(hidden)]
pub use files::{touches, written_by};
#[doc(hidden)]
pub use sudo::Allows;

/// Commands that take the host down.
const HOST: [&str; 4] = ["reboot", "poweroff", "halt", "shutdown"];
/// Arguments of `systemctl` that take the host down.
const HOST_BY_SYSTEMCTL: [&str; 6] = ["reboot", "poweroff", "halt", "kexec", "soft-reboot", "rescue"];
/// Arguments of `systemctl` that stop units.
const UNITS: [&str; 8] = [
    "stop",
    "restart",
    "try-restart",
    "condrestart",
    "reload-or-restart",
    "try-reload-or-restart",
    "kill",
    "reload-or-try-restart",
];
/// Programs that only print something, whatever their arguments are: they start no other program, change no file, and end no process.
const HARMLESS: [&str; 40] = [
    "arch",
    "basename",
    "cat",
    "cksum",
    "cmp",
    "comm",
    "cut",
    "df",
    "dirname",
    "du",
    "echo",
    "false",
    "free",
    "getconf",
    "getent",
    "grep",
    "groups",
    "head",
    "id",
    "ls",
    "md5sum",
    "nproc",
    "printf",
    "pwd",
    "readlink",
    "realpath",
    "seq",
    "sha1sum",
    "sha256sum",
    "sha512sum",
    "stat",
    "sync",
    "tail",
    "test",
    "tr",
    "true",
    "uname",
    "uptime",
    "wc",
    "whoami",
];
/// The folders of the system's own programs.
const SYSTEM: [&str; 4] = ["/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"];
/// Options that are followed by a value: those of `sudo`, and those of `systemctl`.
const OF_SUDO: &[&str] = &["-u", "-g", "-p", "-C", "-D", "-R", "-T", "-h", "-r", "-t", "-U", "--user", "--group"];
const OF_SYSTEMCTL: &[&str] = &["-H", "-M", "-t", "-p", "-s", "-n", "-o", "--signal", "--type", "--property"];

/// What a command stops.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Plainly {
    /// These units, by their full names.
    Units(Vec<String>),
    /// The whole host.
    Host,
    /// Nothing: the command only reads.
    Nothing,
    /// Unknown: it may be anything.
    Unknown,
}

impl Plainly {
    /// Returns what is known if the command has variables of its own: a `PATH` or `LD_PRELOAD` may turn any program into another one.
    pub(crate) fn with_variables(self, has_some: bool) -> Self {
        if has_some && self == Self::Nothing { Self::Unknown } else { self }
    }

    /// Says what a command stops, or that it only reads, and returns when it may run.
    pub(crate) async fn announce(&self, fleet: &dyn Fleet, script: Script<'_>) -> Result<(), Failure> {
        match self.stops().first() {
            Some(stops) => fleet.may_run(stops, script).await,
            None => fleet.may_read(&found_by_path(script.text), script).await,
        }
    }

    /// Returns the requests for permission to stop these.
    pub(crate) fn stops(&self) -> Vec<Stops<'_>> {
        match self {
            Self::Units(units) => match units.as_slice() {
                [unit] => vec![Stops::Unit(unit, None)],
                several => vec![Stops::Units(several)],
            },
            Self::Host => vec![Stops::Host],
            Self::Nothing => Vec::new(),
            Self::Unknown => vec![Stops::Unknown],
        }
    }
}

/// Returns what a command stops, given its words.
pub(crate) fn by(words: &[String]) -> Plainly {
    if words.first().is_some_and(|program| is_harmless(program)) {
        return Plainly::Nothing;
    }
    let mut words = words.iter().map(String::as_str).skip_while(|word| word.contains('=') && !word.starts_with('-'));
    let Some(program) = words.next() else { return Plainly::Unknown };
    let rest: Vec<&str> = words.collect();
    let name = program.rsplit('/').next().unwrap_or_default();
    match name {
        "sudo" | "nohup" | "exec" | "env" => {
            let inner: Vec<String> = without_options(&rest, OF_SUDO).iter().map(|word| (*word).to_owned()).collect();
            // Their options may run something else as well.
            Some(by(&inner)).filter(|stops| *stops != Plainly::Nothing).unwrap_or(Plainly::Unknown)
        }
        // `shutdown -c` cancels a shutdown, and `-k` only warns.
        "shutdown" if rest.iter().any(|word| matches!(*word, "-c" | "-k" | "--help")) => Plainly::Unknown,
        name if HOST.contains(&name) => Plainly::Host,
        "init" | "telinit" if matches!(rest.first(), Some(&"0" | &"6")) => Plainly::Host,
        "systemctl" => systemctl(&without_options(&rest, OF_SYSTEMCTL)),
        "service" => match rest.as_slice() {
            [unit, "stop" | "restart" | "condrestart" | "try-restart" | "force-reload", ..] => units(&[unit]),
            _ => Plainly::Unknown,
        },
        // A SysV script, which systemd redirects to its unit.
        script if program.starts_with("/etc/init.d/") => match rest.first() {
            Some(&"stop" | &"restart" | &"force-reload") => units(&[script]),
            _ => Plainly::Unknown,
        },
        _ => Plainly::Unknown,
    }
}

/// Whether a program is one of the system's own, as its path says.
pub(crate) fn is_of_system(program: &str) -> bool {
    SYSTEM.iter().any(|folder| program.strip_prefix(folder).is_some_and(|name| !name.contains('/')))
}

/// Whether a program of the system only reads. One with another folder in its name may be anything.
fn is_harmless(program: &str) -> bool {
    let name = SYSTEM.iter().find_map(|folder| program.strip_prefix(folder)).unwrap_or(program);
    HARMLESS.contains(&name)
}

/// Returns the words of a text that name a program which only reads, and that the login's `PATH` may lead elsewhere.
fn found_by_path(text: &str) -> Vec<&'static str> {
    let words = text.split(|c: char| c.is_whitespace() || "|'\"".contains(c));
    words.filter_map(|word| HARMLESS.into_iter().find(|name| *name == word)).collect()
}

/// Returns what a shell's command line stops; known only if it is a single command with plain words, or a pipe of such commands that only read.
pub(crate) fn by_line(line: &str) -> Plainly {
    if line.trim().contains(|c: char| "&;<>()$`{}[]*?#~!\n".contains(c)) {
        return Plainly::Unknown;
    }
    let Some(words) = shlex::split(line) else { return Plainly::Unknown };
    if !line.contains('|') {
        return by(&words);
    }
    // Where `|` is a part of a word, it may separate commands there.
    let is_clear = words.iter().all(|word| word == "|" || !word.contains('|'));
    let harmless = |words: &[String]| by(words) == Plainly::Nothing;
    if is_clear && words.split(|word| word == "|").all(harmless) { Plainly::Nothing } else { Plainly::Unknown }
}

fn systemctl(words: &[&str]) -> Plainly {
    match words {
        [verb, ..] if HOST_BY_SYSTEMCTL.contains(verb) => Plainly::Host,
        // A pattern may match any unit.
        [verb, names @ ..] if UNITS.contains(verb) && !names.iter().any(|name| name.contains(['*', '?', '['])) => {
            units(names)
        }
        _ => Plainly::Unknown,
    }
}

fn units(names: &[&str]) -> Plainly {
    let full = |name: &&str| if name.contains('.') { (*name).to_owned() } else { format!("{name}.service") };
    if names.is_empty() { Plainly::Unknown } else { Plainly::Units(names.iter().map(full).collect()) }
}

/// Returns the words without the options before the first non-option, and without those of `systemctl`, which may be
/// anywhere.
fn without_options<'w>(words: &[&'w str], with_value: &[&str]) -> Vec<&'w str> {
    let mut left = Vec::new();
    let mut words = words.iter();
    while let Some(word) = words.next() {
        if with_value == OF_SUDO && !word.starts_with('-') {
            // From here on, options belong to the command.
            left.push(*word);
            left.extend(words.by_ref());
        } else if !word.starts_with('-') {
            left.push(*word);
        } else if with_value.contains(word) {
            words.next();
        }
    }
    left
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_that_stop_a_unit_or_host_are_recognized() {
        let etcd = || Plainly::Units(vec!["etcd.service".to_owned()]);
        for line in [
            "systemctl restart etcd",
            "/usr/bin/systemctl --no-pager stop etcd.service",
            "sudo -n systemctl try-restart etcd",
            "sudo -u root systemctl restart etcd",
            "systemctl -s TERM kill etcd",
            "service etcd restart",
            "/etc/init.d/etcd stop",
        ] {
            assert_eq!(by_line(line), etcd(), "{line}");
        }
        for line in ["reboot", "sudo reboot", "systemctl reboot", "shutdown -r now", "/sbin/shutdown -h +1", "init 6"] {
            assert_eq!(by_line(line), Plainly::Host, "{line}");
        }
    }

    #[test]
    fn a_command_names_all_units_that_it_stops() {
        assert_eq!(by_line("systemctl restart etcd").stops(), [Stops::Unit("etcd.service", None)]);
        let both = ["mariadb.service", "etcd.service"].map(str::to_owned);
        assert_eq!(by_line("systemctl restart mariadb etcd").stops(), [Stops::Units(&both)]);
    }

    #[test]
    fn commands_that_only_read_stop_nothing() {
        for line in ["id -u", "/bin/true", "cat /proc/loadavg", "ls \"/srv/a b\" | wc -l", "df -P / | tail -n 1"] {
            assert_eq!(by_line(line), Plainly::Nothing, "{line}");
            assert!(by_line(line).stops().is_empty());
            assert_eq!(by_line(line).with_variables(true), Plainly::Unknown);
        }
    }

    #[test]
    fn any_other_command_may_stop_something() {
        for line in [
            "",
            "/usr/local/sbin/renew",
            "systemctl is-active etcd && reboot",
            "systemctl stop 'etcd*'",
            "systemctl daemon-reload",
            "systemctl start etcd",
            "shutdown -c",
            "service etcd status",
            "'unclosed",
            "/opt/tools/cat x",
            "./true",
            "PATH=/opt/tools cat x",
            "env LD_PRELOAD=/opt/x.so cat x",
            "env --split-string=reboot cat",
            "cat pids | xargs kill",
            "cat x|reboot",
            "cat x || reboot",
            "cat x | reboot",
            "cat x |",
            "echo $(reboot)",
        ] {
            assert_eq!(by_line(line), Plainly::Unknown, "{line}");
        }
    }
}
