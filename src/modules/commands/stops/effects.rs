//! What the text of a script may stop. Conditions are not evaluated: a command that is in the text may run.

use std::collections::BTreeSet;

use super::commands::{INTO, split};
use super::{HARMLESS, HOST_BY_SYSTEMCTL, OF_SYSTEMCTL, UNITS, without_options};

/// Words of the shell that come before a command.
const KEYWORDS: [&str; 13] =
    ["if", "fi", "done", "esac", "then", "elif", "else", "while", "until", "do", "!", "{", "}"];
/// Programs that run their arguments, as a command or as a script.
const RUNNERS: [&str; 33] = [
    ".",
    "bash",
    "busybox",
    "chroot",
    "command",
    "dash",
    "doas",
    "env",
    "eval",
    "exec",
    "find",
    "flock",
    "ionice",
    "ksh",
    "nice",
    "nohup",
    "nsenter",
    "perl",
    "python",
    "python3",
    "runuser",
    "screen",
    "setsid",
    "sh",
    "source",
    "su",
    "sudo",
    "systemd-run",
    "time",
    "timeout",
    "tmux",
    "xargs",
    "zsh",
];
/// Programs that stop nothing, besides those that only print.
const QUIET: [&str; 12] = [
    "cd",
    "command",
    "date",
    "exit",
    "hostname",
    "journalctl",
    "needs-restarting",
    "pgrep",
    "pidof",
    "ps",
    "set",
    "sleep",
];
/// Programs that run their input.
const READERS: [&str; 4] = ["at", "batch", "bash", "sh"];
/// Tools of clusters, with the arguments by which they end a member without systemd; with any, if none is listed.
const TOOLS: [(&str, &[&str]); 19] = [
    ("consul", &["leave"]),
    ("k3s-killall.sh", &[]),
    ("k3s-uninstall.sh", &[]),
    ("kafka-server-stop", &[]),
    ("kafka-server-stop.sh", &[]),
    ("kubeadm", &["apply", "node", "reset", "local"]),
    ("mariadb-admin", &["shutdown"]),
    ("mysqladmin", &["shutdown"]),
    ("nodetool", &["drain", "stopdaemon"]),
    ("patronictl", &["restart", "reinit"]),
    ("pg_ctl", &["stop", "restart", "kill"]),
    ("pg_ctlcluster", &["stop", "restart"]),
    ("rabbitmq-upgrade", &["drain"]),
    ("rabbitmqctl", &["stop", "stop_app", "shutdown"]),
    ("rke2-killall.sh", &[]),
    ("rke2-uninstall.sh", &[]),
    ("zkServer.sh", &["stop", "restart"]),
    ("zookeeper-server-stop", &[]),
    ("zookeeper-server-stop.sh", &[]),
];
/// Clients whose servers end at the statement `SHUTDOWN`, which may be an argument or their input.
const CLIENTS: [&str; 7] = ["clickhouse-client", "mariadb", "mongo", "mongosh", "mysql", "redis-cli", "valkey-cli"];
/// Programs that manage other programs, and their arguments that end one.
const MANAGERS: [&str; 10] = [
    "crictl",
    "ctr",
    "docker",
    "docker-compose",
    "monit",
    "nerdctl",
    "podman",
    "start-stop-daemon",
    "supervisorctl",
    "sv",
];
const ENDS: [&str; 10] = ["stop", "stopp", "restart", "kill", "rm", "rmp", "down", "up", "pause", "--stop"];
/// How deep quoted commands are read, and how many words after a runner may be the command.
const DEPTH: usize = 4;
const BEHIND: usize = 16;

/// What a text may do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct Effects {
    /// Shuts the host down now.
    pub shuts_down: bool,
    /// Schedules a shutdown.
    pub schedules: bool,
    /// The host does not come back by itself after its shutdown.
    pub powers_off: bool,
    /// Ends members past any gate: a forced reboot, or a cluster's own tool.
    pub forces: bool,
    /// Ends some process past any gate.
    pub kills: bool,
    /// The names that it gives to `pkill` and `killall`, and whether it ends processes that it finds in other ways.
    victims: Vec<String>,
    has_other_victims: bool,
    /// The processes that it ends by their numbers.
    pub killed: Vec<u32>,
    /// Units that are stopped or restarted.
    pub stopped: Vec<String>,
    /// Units that are started or restarted.
    pub started: Vec<String>,
    /// Units that are reloaded.
    reloaded: Vec<String>,
    /// Files that are written, moved or removed.
    pub written: Vec<String>,
    /// All programs, as the text names them.
    pub programs: BTreeSet<String>,
    /// Folders that the text enters, and paths that it keeps in variables.
    folders: BTreeSet<String>,
    /// All that was read.
    text: String,
}

/// Returns the last part of a path.
pub(super) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

impl Effects {
    pub fn of(text: &str) -> Self {
        let mut effects = Self::default();
        effects.add(text);
        effects
    }

    /// Adds the text of a script that is run too.
    pub fn add(&mut self, text: &str) {
        self.text.extend([text, "\n"]);
        self.read(text, DEPTH);
    }

    /// Whether the text has this word anywhere.
    pub fn mentions(&self, word: &str) -> bool {
        self.text.contains(word)
    }

    /// Returns the paths at which the programs may be. A path that is relative, or has a variable, may mean any folder that the text names.
    pub fn paths(&self) -> BTreeSet<String> {
        let beside = self.programs.iter().filter_map(|program| Some(program.rsplit_once('/')?.0));
        let folders = self.folders.iter().map(String::as_str).chain(beside.filter(|folder| folder.starts_with('/')));
        let mut paths = self.programs.clone();
        for folder in folders.take(BEHIND) {
            for program in self.programs.iter().filter(|program| program.contains(['/', '.', '$'])) {
                paths.insert(match program.split_once('/') {
                    Some((first, rest)) if first.contains('$') => format!("{folder}/{rest}"),
                    // What is left of `$(dirname "$0")/next`.
                    Some(("", rest)) if !rest.contains('/') => format!("{folder}/{rest}"),
                    Some(("", _)) => continue,
                    None if program.contains('$') && self.folders.contains(folder) => folder.to_owned(),
                    _ => format!("{folder}/{program}"),
                });
            }
        }
        paths
    }

    /// Whether the text may reload this unit.
    pub fn reloads(&self, unit: &str) -> bool {
        self.reloaded.iter().any(|name| wildmatch::WildMatch::new(name).matches(unit))
    }

    /// Returns the words that may name other hosts on which the text runs commands.
    pub fn other_hosts(&self) -> BTreeSet<&str> {
        let logs_in =
            ["ssh", "sshpass", "pdsh", "pssh", "parallel-ssh", "clush"].iter().any(|program| self.runs(program));
        let text = if logs_in { self.text.as_str() } else { "" };
        text.split(|c: char| !c.is_alphanumeric() && !"._-:".contains(c)).filter(|word| !word.is_empty()).collect()
    }

    /// Whether the text runs a program with this file name.
    pub fn runs(&self, program: &str) -> bool {
        self.programs.iter().any(|one| wildmatch::WildMatch::new(file_name(program)).matches(file_name(one)))
    }

    /// Whether the text has anything that may stop a member.
    pub fn may_stop(&self) -> bool {
        let names = [&self.stopped, &self.started, &self.written];
        self.shuts_down || self.schedules || self.forces || self.kills || names.iter().any(|names| !names.is_empty())
    }

    /// Whether there is a text, and all its programs are known to stop nothing.
    pub fn is_quiet(&self) -> bool {
        !self.text.trim().is_empty()
            && !self.may_stop()
            && self.programs.iter().all(|program| QUIET.contains(&program.as_str()))
    }

    /// Whether the text ends a member with one of these names past its gate.
    pub fn ends(&self, names: &[&str]) -> bool {
        let is_named = |name: &&str| {
            self.victims.iter().any(|victim| victim.contains(name)) || (self.has_other_victims && self.mentions(name))
        };
        self.forces || names.iter().any(is_named)
    }

    fn read(&mut self, text: &str, depth: usize) {
        let Some(depth) = depth.checked_sub(1) else { return };
        let commands = split(text);
        for (at, words) in commands.iter().enumerate() {
            let mut plain = Vec::new();
            let mut all = words.iter().map(String::as_str);
            while let Some(word) = all.next() {
                match word {
                    INTO => {
                        let is_file = |file: &&str| !file.starts_with("/dev/") && file.parse::<u8>().is_err();
                        self.written.extend(all.next().filter(is_file).map(str::to_owned));
                    }
                    _ if plain.is_empty() && (KEYWORDS.contains(&word) || word.contains('=')) => {}
                    _ => plain.push(word),
                }
                self.folders
                    .extend(word.split_once("=/").filter(|_| plain.len() < 2).map(|(_, folder)| format!("/{folder}")));
                if let Some(at) = word.find("$(").or(word.find('`')) {
                    self.read(word.get(at..).unwrap_or_default(), depth);
                }
            }
            let next = commands.get(at + 1).and_then(|next| next.iter().find(|word| *word != "sudo"));
            let is_run = next.is_some_and(|next| READERS.contains(&file_name(next)));
            let name = plain.first().copied().map(file_name).unwrap_or_default();
            let only_finds = plain.starts_with(&["command", "-v"]) || (name == "find" && !plain.contains(&"-exec"));
            let runs =
                RUNNERS.contains(&name) || READERS.contains(&name) || (is_run && matches!(name, "echo" | "printf"));
            for from in 0..if runs && !only_finds { BEHIND } else { 1 } {
                match plain.get(from..) {
                    Some([line, ..]) if line.contains([' ', ';', '(']) => self.read(line, depth),
                    Some([program, ..]) if from > 0 && HARMLESS.contains(&file_name(program)) => break,
                    Some([program, rest @ ..]) if self.command(program, rest) => break,
                    _ => {}
                }
            }
        }
        self.forces |= self.written.iter().any(|file| file == "/proc/sysrq-trigger");
    }

    /// Notes what a command does. Returns whether the program is known.
    fn command(&mut self, program: &str, rest: &[&str]) -> bool {
        let name = file_name(program);
        let has = |words: &[&str]| rest.iter().any(|word| words.contains(word));
        let has_letter = |letter| rest.iter().any(|w| w.starts_with('-') && !w.starts_with("--") && w.contains(letter));
        let is_forced = has(&["--force"]) || has_letter('f');
        let plain = without_options(rest, OF_SYSTEMCTL);
        if !program.starts_with('-') && !HARMLESS.contains(&program) && program != "[" {
            self.programs.insert(program.to_owned());
        }
        match (name, plain.as_slice()) {
            _ if has(&["--help", "--dry-run"]) => return false,
            ("reboot" | "poweroff" | "halt", _) => self.host(name, is_forced),
            ("kexec", _) if has(&["-e", "--exec", "-f"]) => self.host(name, true),
            ("init" | "telinit", ["0" | "6", ..]) => self.host(if has(&["0"]) { "poweroff" } else { "reboot" }, false),
            ("shutdown", _) if has(&["-c", "-k", "--show"]) => {}
            ("shutdown", _) if has(&["now", "+0", "0"]) => {
                self.host(if has_letter('r') || has(&["--reboot"]) { "reboot" } else { "poweroff" }, false);
            }
            ("shutdown", _) => self.schedules = true,
            ("kill" | "pkill" | "killall" | "killall5" | "skill", targets) if !has(&["-0", "-l"]) => {
                self.kills = true;
                self.has_other_victims |= name == "kill" || targets.iter().any(|target| target.contains('$'));
                self.victims.extend(rest.iter().map(|word| (*word).to_owned()));
                self.killed.extend(targets.iter().filter_map(|target| target.parse::<u32>().ok()));
            }
            ("cd" | "pushd", [folder, ..]) => self.folders.extend([(*folder).to_owned()]),
            ("for", [_, "in", items @ ..]) => {
                self.folders.extend(items.iter().filter(|item| item.contains('/')).map(|item| (*item).to_owned()));
            }
            ("run-parts", [.., folder]) => self.programs.extend([format!("{folder}/*")]),
            ("fuser", _) => self.kill_if(has_letter('k') || has(&["--kill"])),
            ("systemctl", _) if rest.iter().any(|word| word.starts_with("--when")) => self.schedules = true,
            ("systemctl", [verb, ..]) if HOST_BY_SYSTEMCTL.contains(verb) => self.host(verb, is_forced),
            ("systemctl", ["suspend" | "hibernate" | "hybrid-sleep", ..]) => self.forces = true,
            ("systemctl" | "deb-systemd-invoke", [verb, units @ ..]) => {
                let is_unordered =
                    |word: &&str| word.ends_with("ignore-dependencies") || word.ends_with("ignore-requirements");
                self.kill_if(matches!(*verb, "kill" | "freeze") || rest.iter().any(is_unordered));
                match *verb {
                    "enable" if has(&["--now"]) => self.units("start", units),
                    "disable" | "mask" if has(&["--now"]) => self.units("stop", units),
                    verb => self.units(verb, units),
                }
            }
            ("service" | "invoke-rc.d", [unit, verb, ..]) => self.units(verb, &[unit]),
            (_, [verb, ..]) if program.starts_with("/etc/init.d/") => self.units(verb, &[name]),
            ("mv" | "rm" | "tee" | "unlink", files) => self.write(files),
            ("sed" | "yq", files) if has_letter('i') || has(&["--in-place", "--inplace"]) => self.write(files),
            ("cp" | "install" | "ln" | "rsync", [.., last]) => self.write(&[last]),
            _ if CLIENTS.contains(&name) => {
                let mut words = self.text.split(|c: char| !c.is_alphanumeric() && c != '_');
                self.forces |= words.any(|word| word.eq_ignore_ascii_case("shutdown") || word == "shutdownServer");
                // It may also be the name of a user.
                return false;
            }
            _ if MANAGERS.contains(&name) => self.kill_if(has(&ENDS)),
            _ => match TOOLS.iter().find(|(tool, _)| *tool == name) {
                Some((_, words)) => self.forces |= words.is_empty() || has(words),
                None => return false,
            },
        }
        true
    }

    fn kill_if(&mut self, kills: bool) {
        self.kills |= kills;
        self.has_other_victims |= kills;
    }

    fn host(&mut self, how: &str, is_forced: bool) {
        self.shuts_down = true;
        self.powers_off |= matches!(how, "poweroff" | "halt");
        self.forces |= is_forced;
    }

    fn write(&mut self, files: &[&str]) {
        self.written.extend(files.iter().map(|file| (*file).to_owned()));
    }

    fn units(&mut self, verb: &str, names: &[&str]) {
        // The value of a variable is not known.
        if verb.contains("reload") && names.iter().any(|name| name.contains('$')) {
            self.reloaded.push("*".to_owned());
        }
        let names = names.iter().filter(|name| !name.contains(['$', ' ']));
        let names =
            names.map(|name| if name.contains(['.', '*']) { (*name).to_owned() } else { format!("{name}.service") });
        if UNITS.contains(&verb) || verb == "force-reload" {
            self.stopped.extend(names.clone());
        }
        if verb.ends_with("start") || verb == "isolate" {
            self.started.extend(names.clone());
        }
        if verb.contains("reload") {
            self.reloaded.extend(names);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn stops_past_a_gate_are_found_wherever_they_are_written() {
        for text in [
            "pkill -x etcd; sleep 3; systemctl start etcd",
            "if ! healthy; then\n  sudo -n /usr/bin/killall -9 etcd\nfi",
            "kill $(pidof etcd)",
            "said=\"$(pkill etcd)\"",
            "pgrep etcd | xargs -r kill",
            "nohup sh -c 'sleep 2 && reboot -nf' >/dev/null &",
            "su - root -c \"sh -c 'systemctl reboot --force'\"",
            "echo b > /proc/sysrq-trigger",
            "echo 'reboot -f' | sudo at now + 1 minute",
            "systemctl kill -s KILL etcd",
            "systemctl --job-mode=ignore-dependencies restart etcd",
            "docker restart etcd1",
            "LANG=C timeout 60 mysqladmin -u root shutdown",
            "import os\nos.system('pkill etcd')",
            "kubeadm upgrade node",
            "echo 'SHUTDOWN;' | mysql",
            "sudo -u mysql mysqladmin shutdown",
        ] {
            assert!(Effects::of(text).ends(&["etcd"]), "{text}");
        }
    }

    #[test]
    fn words_that_are_not_run_stop_nothing() {
        for text in [
            "echo 'please reboot' # then kill it",
            "[ -f /run/reboot-required ] && echo reboot",
            "kill -0 $(pidof etcd)",
            "last reboot | grep shutdown",
            "sudo grep kill /var/log/syslog",
            "command -v reboot",
            "shutdown -c",
            "mysql -e 'SET GLOBAL innodb_fast_shutdown=0'",
            "docker ps; kubeadm upgrade plan; systemctl status etcd",
        ] {
            assert!(!Effects::of(text).may_stop(), "{text}");
        }
    }

    #[test]
    fn a_scheduled_shutdown_is_not_one_that_begins_now() {
        let of = |text| (Effects::of(text).schedules, Effects::of(text).shuts_down, Effects::of(text).powers_off);
        assert_eq!(of("[ -f /run/reboot-required ] && shutdown -r +1"), (true, false, false));
        assert_eq!(of("(sleep 3; systemctl reboot) &"), (false, true, false));
        assert_eq!(of("shutdown -h now"), (false, true, true));
    }

    #[test]
    fn a_text_is_quiet_only_if_all_of_it_is_known() {
        assert!(Effects::of("if command -v x >/dev/null 2>&1; then echo \"${A%% *}\"; fi; hostname -I").is_quiet());
        for text in ["", "echo x >etcd.yaml", "date; $next", "command renew", "echo $(renew)"] {
            assert!(!Effects::of(text).is_quiet(), "{text}");
        }
    }

    #[test]
    fn scripts_are_looked_for_in_the_folders_that_a_text_names() {
        for text in [
            "cd /opt/m && sh a.sh",
            "D=/opt/m; \"$D/a.sh\"",
            "S=/opt/m/a.sh; $S",
            "for f in /opt/m/a.sh; do $f; done",
            "/opt/m/b; $(dirname $0)/a.sh",
        ] {
            assert!(Effects::of(text).paths().contains("/opt/m/a.sh"), "{text}");
        }
    }

    #[test]
    fn a_unit_in_a_variable_may_be_any_unit_that_is_reloaded() {
        assert!(Effects::of("for s in a b; do systemctl reload $s; done").reloads("etcd.service"));
        assert!(!Effects::of("systemctl daemon-reload; service nginx reload").reloads("etcd.service"));
    }

    #[test]
    fn a_kill_of_another_program_does_not_name_the_member() {
        let effects = Effects::of("gzip /var/log/etcd.log; pkill -HUP rsyslogd");
        assert!(effects.kills && !effects.ends(&["etcd"]));
    }

    #[test]
    fn units_and_files_are_named() {
        let effects = Effects::of("service a restart; systemctl enable --now b.timer $c; cp /x /y; sed -n p /z");
        assert_eq!((effects.stopped, effects.written), (vec!["a.service".to_owned()], vec!["/y".to_owned()]));
        assert_eq!(effects.started, ["a.service", "b.timer"]);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(45), ..ProptestConfig::default() })]

        #[test]
        fn no_text_hides_a_command_in_a_later_line(before in "(sh|-c|sudo|at|[ \n'\"`$()<>&|;#=\\\\\\[\\]é]|\\PC){0,60}") {
            let text = format!("{before} \nreboot -f\n");
            prop_assert!(Effects::of(&text).forces);
        }
    }
}
