//! Job files: what runs, when, and as whom.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use serde::Deserialize;
use serde_json::{Map, Value};
use toml::Spanned;

use crate::cli::playbooks;
use crate::inventory::{Place, Problem, Source, nearest, read_text};
use crate::playbook::Shipped;

/// Maximum size of a job file, which is written by hand.
const LARGEST: u64 = 1 << 20;

/// The time zone and calendar of systemd decide what a schedule means, so systemd is asked.
const CALENDAR: &str = "systemd-analyze";

/// A job file as written. Paths are relative to its folder.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    playbook: Spanned<Words>,
    inventory: Spanned<Words>,
    schedule: Spanned<Words>,
    user: Option<Spanned<String>>,
    window: Option<Spanned<String>>,
    #[serde(default)]
    variables: Map<String, Value>,
    #[serde(default)]
    options: Vec<String>,
    notify: Option<Vec<String>>,
    on_failure: Option<Spanned<String>>,
    #[serde(default)]
    catch_up: bool,
    delay: Option<Spanned<String>>,
}

/// One text, or a list of them.
#[derive(Debug, Deserialize)]
#[serde(untagged, expecting = "expected a string or a list of strings")]
enum Words {
    One(String),
    Several(Vec<String>),
}

impl Words {
    fn all(&self) -> &[String] {
        match self {
            Self::One(word) => std::slice::from_ref(word),
            Self::Several(words) => words,
        }
    }
}

/// A job whose file is valid.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Job {
    pub(super) name: String,
    /// The folder of its file, in which it runs.
    pub(super) folder: PathBuf,
    pub(super) playbooks: Vec<String>,
    pub(super) inventories: Vec<String>,
    /// When it starts, as systemd writes it (systemd.time(7)).
    pub(super) schedule: Vec<String>,
    pub(super) user: String,
    pub(super) window: Option<String>,
    pub(super) variables: Map<String, Value>,
    /// More options of `quorate run`.
    pub(super) options: Vec<String>,
    /// The command that gets the summary of each run on its standard input.
    pub(super) notify: Option<Vec<String>>,
    /// The unit that systemd starts after a failed run.
    pub(super) on_failure: Option<String>,
    /// Whether it runs at the next boot if the machine was off at the scheduled time.
    pub(super) catch_up: bool,
    /// The longest random delay of a start.
    pub(super) delay: Option<String>,
}

/// Returns the names of the jobs in a folder, sorted.
pub(in crate::cli) fn names(folder: &Path) -> std::io::Result<Vec<String>> {
    let files = std::fs::read_dir(folder)?.flatten().map(|entry| entry.path());
    let is_job = |path: &PathBuf| path.extension().is_some_and(|end| end == "toml") && path.is_file();
    let name = |path: PathBuf| Some(path.file_stem()?.to_str()?.to_owned());
    let mut names: Vec<String> = files.filter(is_job).filter_map(name).collect();
    names.sort_unstable();
    Ok(names)
}

/// Checks the name of a job, which becomes part of the names of units and of folders.
pub(super) fn check_name(name: &str) -> Result<(), Vec<Problem>> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.');
    if !name.is_empty() && !name.starts_with('.') && name.chars().all(is_allowed) {
        return Ok(());
    }
    Err(vec![at_name(
        name,
        "the name of a job may only have letters, digits, `-`, `_` and `.`, and may not begin with `.`".to_owned(),
    )])
}

/// Returns how to get a first job into a folder, which may not exist.
pub(super) fn first_job(folder: &Path) -> String {
    let shown = folder.display();
    let make = if folder.is_dir() { String::new() } else { format!("`sudo mkdir -p {shown}`, then ") };
    format!(
        "to start with an example: {make}`quorate job example backup | sudo tee {}`",
        folder.join("backup.toml").display()
    )
}

/// Returns a problem with the name on the command line.
fn at_name(name: &str, why: String) -> Problem {
    problem(&Source::new("<command line>", name), 0..name.len(), why)
}

/// Reports that a job has no file.
fn no_job(folder: &Path, name: &str) -> Problem {
    let why = if folder.exists() {
        format!("there is no job `{name}` in {}", folder.display())
    } else {
        format!("there is no job `{name}`: the folder {} does not exist", folder.display())
    };
    let known = names(folder).unwrap_or_default();
    at_name(name, why).help(match nearest(name, known.iter().map(String::as_str)) {
        Some(near) => format!("did you mean `{near}`?"),
        None if known.is_empty() => first_job(folder),
        None => format!("the jobs are: {}", known.join(", ")),
    })
}

impl Job {
    /// Reads a job.
    ///
    /// # Errors
    /// Everything that is wrong with its file, each with its place, or why there is none.
    pub(super) fn read(folder: &Path, name: &str) -> Result<Self, Vec<Problem>> {
        check_name(name)?;
        let path = folder.join(format!("{name}.toml"));
        if path.metadata().is_ok_and(|about| about.len() > LARGEST) {
            return Err(vec![at_name(name, format!("{} is larger than 1 MiB", path.display()))]);
        }
        let text = read_text(&path).map_err(|error| match error.kind() {
            std::io::ErrorKind::NotFound => vec![no_job(folder, name)],
            _ => vec![at_name(name, format!("cannot read {}: {error}", path.display()))],
        })?;
        Self::of(&Source::new(&path, text), name, folder)
    }

    fn of(source: &Arc<Source>, name: &str, folder: &Path) -> Result<Self, Vec<Problem>> {
        let written: Written = toml::from_str(&source.text).map_err(|fault| vec![malformed(source, &fault)])?;
        let lists =
            [("playbook", &written.playbook), ("inventory", &written.inventory), ("schedule", &written.schedule)];
        if let Some((key, _)) = lists.into_iter().find(|(_, words)| words.get_ref().all().is_empty()) {
            return Err(vec![problem(source, 0..0, format!("`{key}` is an empty list"))]);
        }
        let mut problems = missing_files(&written, source, folder);
        problems.extend(wrong_times(&written, source));
        problems.extend(open_secrets(&written, source));
        problems.extend(unknown_user(&written, source));
        if !problems.is_empty() {
            return Err(problems);
        }
        Ok(Self {
            name: name.to_owned(),
            folder: std::path::absolute(folder).unwrap_or_else(|_| folder.to_path_buf()),
            playbooks: written.playbook.get_ref().all().to_vec(),
            inventories: written.inventory.get_ref().all().to_vec(),
            schedule: written.schedule.get_ref().all().to_vec(),
            user: written.user.map(Spanned::into_inner).unwrap_or_else(|| "root".to_owned()),
            window: written.window.map(Spanned::into_inner),
            variables: written.variables,
            options: written.options,
            notify: written.notify.filter(|command| !command.is_empty()),
            on_failure: written.on_failure.map(Spanned::into_inner),
            catch_up: written.catch_up,
            delay: written.delay.map(Spanned::into_inner),
        })
    }

    /// Returns the arguments of `quorate` that run the job, with these options for its credentials.
    pub(super) fn arguments(&self, credentials: Vec<String>) -> Vec<String> {
        let mut words = vec!["run".to_owned(), "--job".to_owned(), self.name.clone()];
        let mut add = |option: &str, value: &str| words.extend([option.to_owned(), value.to_owned()]);
        self.inventories.iter().for_each(|inventory| add("-i", inventory));
        self.window.iter().for_each(|window| add("--window", window));
        if !self.variables.is_empty() {
            add("-e", &plain(Value::from(self.variables.clone())).to_string());
        }
        words.extend(credentials.into_iter().chain(self.options.iter().cloned()));
        words.push("--".to_owned());
        words.extend(self.playbooks.iter().cloned());
        words
    }

    /// Returns an option of the job that asks the operator something.
    pub(super) fn question(&self) -> Option<&str> {
        let asks = |word: &&str| word.starts_with("--ask-") || ["-k", "-K", "--step"].contains(word);
        self.options.iter().map(String::as_str).find(asks)
    }

    /// Returns the arguments that only do the static checks.
    pub(super) fn check(&self, credentials: Vec<String>) -> Vec<String> {
        let mut words = self.arguments(credentials);
        words.insert(1, "--syntax-check".to_owned());
        words
    }
}

/// Reports a file that is not TOML, or lacks the keys of a job.
fn malformed(source: &Arc<Source>, fault: &toml::de::Error) -> Problem {
    let problem = problem(source, fault.span().unwrap_or(0..0), fault.message().trim().to_owned());
    let missing = fault.message().split('`').nth(1).filter(|_| fault.message().starts_with("missing field"));
    match missing.and_then(|key| below_a_table(&source.text, key)) {
        Some(help) => problem.help(help),
        None => problem,
    }
}

/// Reports the playbooks and inventories that do not exist.
fn missing_files(written: &Written, source: &Arc<Source>, folder: &Path) -> Vec<Problem> {
    let mut problems = Vec::new();
    for word in written.playbook.get_ref().all() {
        let path = Path::new(word);
        if Shipped::of(path).is_none() && !folder.join(path).is_file() {
            let why = format!("there is no playbook {}", folder.join(path).display());
            let problem = problem(source, written.playbook.span(), why);
            problems.push(match playbooks::meant(path) {
                Some(help) => problem.help(help),
                None => problem,
            });
        }
    }
    for word in written.inventory.get_ref().all() {
        let path = folder.join(word);
        if !word.contains(',') && !path.exists() {
            let why = format!("there is no inventory {}", path.display());
            let help = "name your inventory here; `quorate job example inventory` prints an example";
            problems.push(problem(source, written.inventory.span(), why).help(help));
        }
    }
    problems
}

/// Reports what is wrong with the schedule, the delay and the window.
fn wrong_times(written: &Written, source: &Arc<Source>) -> Vec<Problem> {
    let mut problems = Vec::new();
    for word in written.schedule.get_ref().all() {
        if let Some(why) = refused("calendar", word) {
            let help = "for example `*-*-* 02:00` or `Sun 03:30`; see systemd.time(7)";
            problems.push(problem(source, written.schedule.span(), why).help(help));
        }
    }
    if let Some(word) = &written.delay
        && let Some(why) = refused("timespan", word.get_ref())
    {
        problems.push(problem(source, word.span(), why).help("for example `10min`"));
    }
    if let Some(word) = &written.window
        && let Err(why) = crate::engine::window_of_day(word.get_ref(), &jiff::Zoned::now())
    {
        problems.push(problem(source, word.span(), why));
    }
    problems
}

/// Reports the variables that look like passwords.
fn open_secrets(written: &Written, source: &Arc<Source>) -> Vec<Problem> {
    let help = "put it into a variables file that is encrypted with `quorate vault`; `quorate job --help` says where the vault password goes";
    let mut problems = Vec::new();
    for name in written.variables.keys().filter(|name| is_secret(name)) {
        let at = source.text.find(name.as_str()).unwrap_or(0);
        let why = format!("`{name}` looks like a password, and other users could read it in this file");
        problems.push(problem(source, at..at + name.len(), why).help(help));
    }
    problems
}

fn unknown_user(written: &Written, source: &Arc<Source>) -> Option<Problem> {
    let word = written.user.as_ref().filter(|word| !super::user::is_known(word.get_ref()))?;
    Some(problem(source, word.span(), format!("this machine has no user `{}`", word.get_ref())))
}

fn problem(source: &Arc<Source>, span: std::ops::Range<usize>, why: String) -> Problem {
    Problem::new(&Place::new(source, span.start, span.end), why)
}

/// Returns the command `notify` of a job whose file has other faults.
pub(super) fn notify(folder: &Path, name: &str) -> Option<Vec<String>> {
    let text = read_text(&folder.join(format!("{name}.toml"))).ok()?;
    let table: toml::Table = toml::from_str(&text).ok()?;
    let words = table.get("notify")?.as_array()?.iter().map(|word| word.as_str().map(str::to_owned));
    words.collect::<Option<Vec<_>>>().filter(|words| !words.is_empty())
}

/// Whether a variable with that name holds a secret.
fn is_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    ["password", "passwd", "passphrase", "secret", "secret_key", "access_key", "token"]
        .iter()
        .any(|end| name.ends_with(end))
}

/// Says that a key belongs to a table by mistake, if it does: everything below `[variables]` is a variable.
fn below_a_table(text: &str, key: &str) -> Option<String> {
    let mut lines = text.lines().map(str::trim_start).skip_while(|line| !line.starts_with('['));
    let is_it = |line: &str| line.strip_prefix(key).is_some_and(|rest| rest.trim_start().starts_with('='));
    lines.any(is_it).then(|| format!("`{key}` must be above `[variables]`"))
}

/// Returns a value with its dates as texts, which JSON has no type for.
fn plain(value: Value) -> Value {
    /// The key under which the crate `toml` passes a date on.
    const DATE: &str = "$__toml_private_datetime";
    match value {
        Value::Object(mut map) => match map.remove(DATE) {
            Some(date) => date,
            None => map.into_iter().map(|(key, value)| (key, plain(value))).collect(),
        },
        Value::Array(items) => items.into_iter().map(plain).collect(),
        other => other,
    }
}

/// Returns why systemd refuses an expression; `None` also if it cannot be asked.
fn refused(kind: &str, text: &str) -> Option<String> {
    let said = Command::new(CALENDAR).args([kind, "--", text]).env("LC_ALL", "C").output().ok()?;
    if said.status.success() {
        return None;
    }
    let said = String::from_utf8_lossy(&said.stderr).lines().next().unwrap_or_default().trim().to_owned();
    Some(if said.is_empty() { format!("systemd does not understand `{text}`") } else { said })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Job, String> {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("hosts"), "h1\n").unwrap();
        std::fs::write(folder.path().join("night.toml"), text).unwrap();
        Job::read(folder.path(), "night").map_err(|problems| {
            problems
                .iter()
                .map(|problem| problem.to_string().replace(&format!("{}/", folder.path().display()), ""))
                .collect::<Vec<_>>()
                .join("\n")
        })
    }

    const WHOLE: &str = "playbook = \"etcd-backup\"\ninventory = \"hosts\"\nschedule = \"*-*-* 02:00\"\n";

    #[test]
    fn a_job_becomes_a_run() {
        let more =
            "window = \"02:00-04:00\"\noptions = [\"--limit\", \"h1\"]\n[variables]\nkeep = 7\nday = 2026-01-02\n";
        for text in [format!("{WHOLE}{more}"), format!("\u{feff}{WHOLE}{more}").replace('\n', "\r\n")] {
            let job = read(&text).unwrap();
            let mut words = job.arguments(vec!["--private-key".to_owned(), "k".to_owned()]);
            assert_eq!(words.remove(8), r#"{"day":"2026-01-02","keep":7}"#);
            let wanted = "run --job night -i hosts --window 02:00-04:00 -e --private-key k --limit h1 -- etcd-backup";
            assert_eq!(words.join(" "), wanted);
        }
    }

    #[test]
    fn each_fault_has_its_place() {
        let with = |line: &str| read(&format!("{WHOLE}{line}\n")).unwrap_err();
        assert!(
            with("windw = \"x\"").starts_with("night.toml:4:1: unknown field `windw`"),
            "{}",
            with("windw = \"x\"")
        );
        assert!(with("window = \"2-25\"").starts_with("night.toml:4:10: "), "{}", with("window = \"2-25\""));
        assert!(with("user = \"no one\"").contains("night.toml:4:8: this machine has no user `no one`"));
        let both = read("playbook = \"sight.yml\"\ninventory = \"host\"\nschedule = \"*-*-* 02:00\"").unwrap_err();
        assert!(both.contains("night.toml:1:12: there is no playbook sight.yml"), "{both}");
        assert!(both.contains("night.toml:2:13: there is no inventory host"), "{both}");
        assert!(read("playbook = \"ping\"").unwrap_err().contains("missing field `inventory`"));
        let secret = with("[variables]\ndb_password = \"x\"");
        assert!(secret.starts_with("night.toml:5:1: `db_password` looks like a password"), "{secret}");
    }

    #[test]
    fn a_name_leads_to_no_other_folder() {
        for name in ["../x", "..", "", "a b", "a/b"] {
            assert!(
                Job::read(Path::new("/nowhere"), name).unwrap_err()[0].message.contains("the name of a job"),
                "{name}"
            );
        }
    }
}
