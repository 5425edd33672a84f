//! Units that start etcd through another command: a shell, `env`, `ionice` or a script that then becomes etcd, or a program that stays as etcd's
//! parent.
//!
//! quorate does not compute what such a command does. If the command has not changed since the process was started, it starts etcd as before, with
//! the variables that the unit then sets. If this leaves the next start uncertain, quorate refuses.

use std::collections::{BTreeMap, BTreeSet};

use crate::remote::{Content, Probe, Process, RemotePath, UnitState, variables_in};
use crate::{Failure, refused};

use super::command::{VARIABLES, next_command};
use super::seen::Seen;

/// Variables that systemd itself sets for each program (systemd.exec(5)).
const OF_SYSTEMD: [&str; 6] = ["PATH", "LANG", "HOME", "USER", "LOGNAME", "SHELL"];

/// `$1` is the start of a process in microseconds since boot, followed by files. Prints those that were written after it, with a tolerance of one
/// second, which is the precision of the kernel's times.
const NEWER: &str = r#"
read -r up rest </proc/uptime
start=$(($(date +%s) - ${up%.*} + $1 / 1000000)); shift
for file; do [ "$(stat -c %Y -- "$file")" -le $((start + 1)) ] || printf '%s\n' "$file"; done
"#;

/// The command through which the unit starts etcd, and the command line and environment that etcd got from it.
#[derive(Clone, Debug)]
pub(crate) struct Launch {
    /// The program or script that the unit names.
    pub(crate) by: String,
    /// Whether this is a script.
    by_script: bool,
    /// The unit's own process and its program, if that stays as etcd's parent.
    pub(crate) parent: Option<(u32, String)>,
    argv: Vec<String>,
    environment: BTreeMap<String, String>,
}

/// A unit in which etcd runs.
#[derive(Clone, Copy)]
pub(crate) struct RunningUnit<'u> {
    pub(crate) name: &'u str,
    pub(crate) state: &'u UnitState,
    /// The path that etcd is started by.
    pub(crate) program: &'u RemotePath,
    /// The unit's files, as far as they have been read.
    pub(crate) seen: &'u Seen,
}

/// The command line and environment that etcd itself is started with.
pub(crate) type Start = (Vec<String>, BTreeMap<String, String>);

impl Launch {
    pub(crate) fn new(by: String, by_script: bool, parent: Option<(u32, String)>, etcd: &Process) -> Self {
        Self { by, by_script, parent, argv: etcd.cmdline.clone(), environment: etcd.environ.clone() }
    }

    /// The command line of etcd, starting with the program.
    pub(crate) fn argv(&self) -> &[String] {
        &self.argv
    }

    /// Returns why etcd's program cannot be replaced if another program stays as its parent: it is unknown how the parent finds etcd, and what it
    /// does when etcd exits.
    pub(crate) fn stays(&self, unit: &str, program: &RemotePath) -> Option<String> {
        let (pid, parent) = self.parent.as_ref()?;
        Some(format!(
            "{unit} runs {parent} (process {pid}), which starts etcd ({program}) and stays as its parent: quorate \
             replaces etcd only if etcd is the unit's own process\n\
             let the unit start etcd directly (`ExecStart={program} …`; `User=` does what sudo and runuser do) or \
             through a shell that ends with `exec {program} …`, restart the members one at a time, and run again"
        ))
    }

    /// Returns the command line and environment of etcd if the unit's command gets this environment.
    ///
    /// # Errors
    /// Refuses if this is uncertain.
    pub(crate) async fn start(
        &self,
        probe: &Probe,
        unit: RunningUnit<'_>,
        environment: BTreeMap<String, String>,
    ) -> Result<Start, Failure> {
        let texts = self.texts(probe, unit).await?;
        let state = unit.state;
        let variables = unit.seen.expand(probe, &state.environment_files(), &[]).await?;
        let variables: Vec<RemotePath> = variables.into_iter().map(|(path, _)| path).collect();
        let files = state.fragment_path().into_iter().chain(state.drop_ins()).chain(texts.keys().cloned());
        let files: Vec<RemotePath> = files.chain(variables.iter().cloned()).collect();
        let newer = newer(probe, unit, files.iter().map(RemotePath::as_str)).await?;
        if let Some(file) = newer.iter().find(|file| !variables.iter().any(|path| path.as_str() == *file)) {
            return Err(refused(
                probe.name(),
                self.unclear(unit, &format!("{file} has changed since etcd was started")),
            ));
        }
        let (_, now) = next_command(probe, unit.seen, unit.name, state).await?;
        let commands = state.exec_start().into_iter().flat_map(|start| start.argv);
        let used: BTreeSet<String> = commands.chain(texts.into_values()).flat_map(|text| variables_in(&text)).collect();
        let start = self.with(&now, environment, &used, !newer.is_empty());
        start.map_err(|why| refused(probe.name(), self.unclear(unit, &why)))
    }

    /// `now` is the environment that the unit currently sets, `then` the one that it would set, and `used` are the variables that the command uses.
    /// `is_new` says that files with variables have changed since the process was started.
    fn with(
        &self,
        now: &BTreeMap<String, String>,
        mut then: BTreeMap<String, String>,
        used: &BTreeSet<String>,
        is_new: bool,
    ) -> Result<Start, String> {
        let is_own = |name: &&String| name.starts_with(VARIABLES);
        if is_new {
            if let Some(name) = self.environment.keys().filter(is_own).find(|name| !now.contains_key(*name)) {
                return Err(format!("etcd has {name}, which no file sets any more"));
            }
            let differs =
                |name: &&String| !OF_SYSTEMD.contains(&name.as_str()) && self.environment.get(*name) != now.get(*name);
            if let Some(name) = used.iter().find(differs) {
                return Err(format!("{name}, which that command uses, has changed"));
            }
        } else if let Some(name) = now.keys().filter(is_own).find(|name| self.environment.get(*name) != now.get(*name))
        {
            return Err(format!("the unit's files set {name}, but the process has a different value"));
        }
        let changed = |name: &&String| now.get(*name) != then.get(*name);
        if let Some(name) = used.iter().find(changed) {
            return Err(format!("{name}, which that command uses, would change"));
        }
        // Variables that the command itself adds.
        for (name, value) in self.environment.iter().filter(|(name, _)| is_own(name) && !now.contains_key(*name)) {
            then.insert(name.clone(), value.clone());
        }
        Ok((self.argv.clone(), then))
    }

    fn unclear(&self, unit: RunningUnit<'_>, why: &str) -> String {
        let RunningUnit { name: unit, program, .. } = unit;
        let by = &self.by;
        format!(
            "{unit} starts etcd through {by}, and quorate cannot predict the next start: {why}\n\
             if the change is intended, restart the members first (`quorate run restart`); or let the unit start etcd \
             directly (`ExecStart={program} …`)"
        )
    }

    /// Returns the scripts through which etcd is started, with their texts. They are checked like the unit's own files.
    async fn texts(&self, probe: &Probe, unit: RunningUnit<'_>) -> Result<BTreeMap<RemotePath, String>, Failure> {
        let words: Vec<String> = unit.state.exec_start().into_iter().flat_map(|start| start.argv).collect();
        let mut left = scripts(&words.join(" "));
        left.extend(self.by_script.then(|| RemotePath::from_absolute(&self.by)).flatten());
        let mut texts = BTreeMap::new();
        while let Some(path) = left.pop() {
            if texts.contains_key(&path) || path == *unit.program {
                continue;
            }
            let content = unit.seen.content(probe, &path).await.map_err(|error| refused(probe.name(), error))?;
            let Content::Bytes(bytes) = content else { continue };
            let text = String::from_utf8_lossy(&bytes).into_owned();
            left.extend(text.lines().flat_map(scripts));
            texts.insert(path, text);
        }
        Ok(texts)
    }
}

/// Returns the files that were written after the unit's process was started.
pub(crate) async fn newer<'f>(
    probe: &Probe,
    unit: RunningUnit<'_>,
    files: impl Iterator<Item = &'f str>,
) -> Result<Vec<String>, Failure> {
    let start = unit.state.get("ExecMainStartTimestampMonotonic");
    let mut args = vec![start];
    args.extend(files.map(|file| -> &str { file }));
    let ran = probe.script("compare the files' times", NEWER, &args, None).await?;
    if !ran.success() {
        return Err(refused(probe.name(), format!("cannot determine when {} was started: {}", unit.name, ran.words())));
    }
    Ok(String::from_utf8_lossy(&ran.stdout).lines().map(str::to_owned).collect())
}

/// Returns the scripts that a line of shell code reads: after `.` or `source`, or after a shell and its options.
fn scripts(line: &str) -> Vec<RemotePath> {
    let mut found = Vec::new();
    let mut reads = false;
    for word in line.split_whitespace().take_while(|word| !word.starts_with('#')) {
        let word = word.trim_matches([';', '"', '\'', '(', ')', '&']);
        let is_option = word.starts_with('-') && !word.contains('c');
        if reads && is_option {
            continue;
        }
        found.extend(reads.then(|| RemotePath::from_absolute(word)).flatten());
        let name = word.rsplit('/').next().unwrap_or_default();
        reads = matches!(word, "." | "source") || matches!(name, "sh" | "bash" | "dash" | "ksh" | "zsh");
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    fn launch(argv: &[&str], environment: &[(&str, &str)]) -> Launch {
        let argv = argv.iter().map(|word| (*word).to_owned()).collect();
        Launch { by: "/bin/sh".into(), by_script: false, parent: None, argv, environment: map(environment) }
    }

    #[test]
    fn behind_a_shell_etcd_keeps_its_variables_and_gets_new_ones_from_files() {
        let launch = launch(&["/usr/bin/etcd", "--debug"], &[("ETCD_NAME", "a"), ("ETCD_QUOTA_BACKEND_BYTES", "7")]);
        let now = map(&[("ETCD_NAME", "a"), ("LANG", "C")]);
        let then = map(&[("ETCD_NAME", "a"), ("LANG", "C"), ("ETCD_SNAPSHOT_COUNT", "100")]);
        let none = BTreeSet::new();
        let (argv, environment) = launch.with(&now, then.clone(), &none, false).unwrap();
        assert_eq!(argv, ["/usr/bin/etcd", "--debug"]);
        let expected =
            [("ETCD_NAME", "a"), ("LANG", "C"), ("ETCD_QUOTA_BACKEND_BYTES", "7"), ("ETCD_SNAPSHOT_COUNT", "100")];
        assert_eq!(environment, map(&expected));
        // quorate does not recompute what the shell itself puts into the command line.
        let used = BTreeSet::from(["ETCD_SNAPSHOT_COUNT".to_owned()]);
        assert!(
            launch
                .with(&now, then, &used, false)
                .unwrap_err()
                .contains("ETCD_SNAPSHOT_COUNT, which that command uses, would change")
        );
        // A file that was installed with an old timestamp.
        let other = map(&[("ETCD_NAME", "b")]);
        assert!(launch.with(&other, other.clone(), &none, false).unwrap_err().contains("set ETCD_NAME"));
    }

    #[test]
    fn changed_variables_count_if_only_files_set_them() {
        let launch =
            launch(&["/usr/bin/etcd", "--name=a"], &[("ETCD_NAME", "a"), ("ETCD_DEBUG", "1"), ("PATH", "/bin")]);
        let with = |now: &[(&str, &str)], used: &str| {
            launch
                .with(&map(now), map(now), &BTreeSet::from([used.to_owned()]), true)
                .map(|(_, environment)| environment)
        };
        let now = [("ETCD_NAME", "a"), ("ETCD_DEBUG", "0"), ("ETCD_QUOTA_BACKEND_BYTES", "7")];
        assert_eq!((with(&now, "ETCD_NAME"), with(&now, "PATH")), (Ok(map(&now)), Ok(map(&now))));
        assert!(with(&now, "ETCD_DEBUG").unwrap_err().starts_with("ETCD_DEBUG, which that command uses, has changed"));
        assert!(with(&now[..1], "ETCD_NAME").unwrap_err().starts_with("etcd has ETCD_DEBUG"));
    }

    #[test]
    fn scripts_run_by_a_command_are_found() {
        let of = |line: &str| scripts(line).iter().map(ToString::to_string).collect::<Vec<_>>();
        assert_eq!(of("/bin/sh -e /opt/start.sh --x"), ["/opt/start.sh"]);
        assert_eq!(of("/bin/sh -c . /etc/etcd/env; exec /usr/bin/etcd"), ["/etc/etcd/env"]);
        assert_eq!(of("source \"/etc/a\" # . /etc/b"), ["/etc/a"]);
        assert!(of("#!/bin/sh").is_empty() && of("exec /usr/bin/etcd >>/var/log/etcd.log").is_empty());
        assert!(of("/bin/bash -c /usr/bin/etcd").is_empty());
    }

    #[test]
    fn a_parent_that_stays_is_named_with_what_can_be_done() {
        let program = RemotePath::from_absolute("/usr/bin/etcd").unwrap();
        let parent = Some((12, "/usr/bin/docker".to_owned()));
        let words = Launch { parent, ..launch(&[], &[]) }.stays("etcd.service", &program).unwrap();
        assert!(
            words.starts_with("etcd.service runs /usr/bin/docker (process 12), which starts etcd (/usr/bin/etcd)"),
            "{words}"
        );
        assert!(words.contains("`ExecStart=/usr/bin/etcd …`"), "{words}");
        assert_eq!(launch(&[], &[]).stays("etcd.service", &program), None);
    }
}
