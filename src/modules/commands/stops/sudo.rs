//! What a rule of sudo lets a login stop.

use super::effects::{Effects, file_name};
use super::{OF_SYSTEMCTL, is_harmless, without_options};

/// Programs that can stop any member if the user chooses their arguments.
const ANYTHING: [&str; 22] = [
    "ALL",
    "apt",
    "apt-get",
    "bash",
    "dash",
    "dnf",
    "docker",
    "dpkg",
    "env",
    "init",
    "invoke-rc.d",
    "podman",
    "rpm",
    "service",
    "sh",
    "su",
    "systemctl",
    "systemd-run",
    "telinit",
    "yum",
    "zsh",
    "zypper",
];
/// Beginnings of the commands of systemctl that stop nothing.
const READS: [&str; 6] = ["status", "is-", "show", "list-", "cat", "daemon-reload"];

/// What a command that sudo allows may stop.
#[derive(Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Allows {
    Nothing,
    /// The units that its text names.
    Units(Box<Effects>),
    Anything,
    /// quorate does not know this program.
    Unknown(String),
}

impl Allows {
    /// Judges a command of a rule. Without arguments it allows all, and `*` matches several words (sudoers(5), "Wildcards in command arguments").
    pub fn of(rule: &str) -> Self {
        let words: Vec<&str> = rule.split_whitespace().collect();
        let Some((program, rest)) = words.split_first() else { return Self::Nothing };
        let name = file_name(program);
        let effects = Effects::of(rule);
        let is_free = rest.is_empty() || rest.iter().any(|word| word.contains(['*', '?', '^']));
        let plain = without_options(rest, OF_SYSTEMCTL);
        let reads = plain.first().is_some_and(|verb| READS.iter().any(|read| verb.starts_with(read)));
        match (name, plain.as_slice()) {
            _ if is_harmless(program) || name == "journalctl" || (name == "systemctl" && reads) => Self::Nothing,
            ("service", [_, "status"]) => Self::Nothing,
            ("service", [unit, ..]) if !unit.contains(['*', '?', '^']) => Self::restart_of(unit),
            _ if program.starts_with("/etc/init.d/") && !name.is_empty() => Self::restart_of(name),
            _ if effects.shuts_down || effects.schedules || effects.forces || effects.kills => Self::Anything,
            ("" | "*", _) if super::is_of_system(program) => Self::Anything,
            _ if is_free && ANYTHING.contains(&name) => Self::Anything,
            ("systemctl", _) => Self::Units(Box::new(effects)),
            _ => Self::Unknown((*program).to_owned()),
        }
    }

    fn restart_of(unit: &str) -> Self {
        Self::Units(Box::new(Effects::of(&format!("systemctl restart {unit}"))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_are_judged_by_the_worst_that_they_allow() {
        for rule in ["ALL", "/bin/systemctl", "/bin/systemctl restart nginx*", "/sbin/reboot", "/bin/kill", "/usr/bin/"]
        {
            assert_eq!(Allows::of(rule), Allows::Anything, "{rule}");
        }
        for rule in ["/bin/systemctl status *", "/usr/bin/tail /var/log/*", "/usr/bin/journalctl"] {
            assert_eq!(Allows::of(rule), Allows::Nothing, "{rule}");
        }
        for rule in ["/bin/systemctl restart nginx", "/usr/sbin/service nginx *", "/etc/init.d/nginx"] {
            assert!(matches!(Allows::of(rule), Allows::Units(of) if of.stopped == ["nginx.service"]), "{rule}");
        }
        assert_eq!(Allows::of("/opt/deploy now"), Allows::Unknown("/opt/deploy".to_owned()));
    }
}
