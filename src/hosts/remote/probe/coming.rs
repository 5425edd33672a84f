//! What may still stop something on a host: a scheduled shutdown, jobs and timers of systemd, jobs of `at` and cron, and processes that commands left running.

use jiff::Timestamp;

use super::{Probe, Section};
use crate::remote::{RemoteError, RunOptions};

const COMING: &str = include_str!("coming.sh");

/// A host's answer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct Coming {
    /// The ID of the host's current boot.
    pub boot: String,
    pub clock: Timestamp,
    /// Whether the host is shutting down.
    pub goes_down: bool,
    pub pending: Vec<Pending>,
}

/// Something that runs later, or still runs.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct Pending {
    /// Identifies it in later answers.
    pub id: String,
    pub kind: PendingKind,
    /// The mode of a shutdown, the name of a unit or crontab, or the number of a job or process.
    pub name: String,
    /// When it runs, by the host's clock; `None` if it runs already.
    pub due: Option<Timestamp>,
    /// Its commands; for a shutdown, the message to users.
    pub text: String,
}

/// The kinds of [`Pending`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum PendingKind {
    Shutdown {
        ordered: Timestamp,
    },
    /// A service that is starting, or that `systemd-run` or a path unit has started.
    Unit,
    Timer {
        of_package: bool,
    },
    At,
    /// A line of a crontab.
    Cron {
        written: Timestamp,
    },
    Process {
        program: String,
    },
}

impl std::fmt::Display for Pending {
    /// Commands are not shown, since they may contain secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = &self.name;
        match &self.kind {
            PendingKind::Shutdown { .. } => write!(f, "a scheduled {name}"),
            PendingKind::Unit => write!(f, "the unit {name}"),
            PendingKind::Timer { .. } => write!(f, "the timer {name}"),
            PendingKind::Cron { .. } => write!(f, "a job in {name}"),
            PendingKind::At => write!(f, "job {name} of `at`"),
            PendingKind::Process { program } => write!(f, "process {name} ({program})"),
        }
    }
}

impl Probe {
    /// Asks what is still to come. Times and commands are read only for IDs that are not `known`, and for none without that list. `processes` are
    /// those of earlier answers.
    #[doc(hidden)]
    pub async fn coming(&self, known: Option<&[&str]>, processes: &[&str]) -> Result<Coming, RemoteError> {
        const ACT: &str = "ask what is still to come";
        let known = known.map_or_else(|| "all".to_owned(), |known| known.join(" "));
        let sections = self.sections(ACT, COMING, &[&known, &processes.join(" ")], RunOptions::default()).await?;
        coming(&sections).ok_or_else(|| self.host.answer(ACT, "expected the host's boot ID and clock"))
    }
}

fn time(seconds: &str) -> Option<Timestamp> {
    Timestamp::from_second(seconds.parse().ok()?).ok()
}

fn coming(sections: &[Section]) -> Option<Coming> {
    let (host, rest) = sections.split_first()?;
    let ["host", boot, clock, system] = host.name.split(' ').collect::<Vec<_>>()[..] else { return None };
    let mut all: Vec<Pending> =
        rest.iter().filter_map(pending).chain(rest.iter().filter_map(cron_jobs).flatten()).collect();
    all.sort_by(|a, b| a.id.cmp(&b.id));
    all.dedup_by(|a, b| a.id == b.id);
    Some(Coming { boot: boot.to_owned(), clock: time(clock)?, goes_down: system == "stopping", pending: all })
}

/// Reads a section with the name `KIND:NAME:INSTANCE DUE MORE`.
fn pending(section: &Section) -> Option<Pending> {
    let mut words = section.name.split(' ');
    let (id, due, more) = (words.next()?, words.next().and_then(time), words.next().unwrap_or_default());
    let (kind, rest) = id.split_once(':')?;
    let kind = match kind {
        "shutdown" => PendingKind::Shutdown { ordered: time(more)? },
        "job" | "unit" => PendingKind::Unit,
        "timer" => PendingKind::Timer { of_package: more == "package" },
        "at" => PendingKind::At,
        "process" => PendingKind::Process { program: more.to_owned() },
        _ => return None,
    };
    let (name, text) = (rest.rsplit_once(':')?.0.to_owned(), String::from_utf8_lossy(&section.body).trim().to_owned());
    Some(Pending { id: id.to_owned(), kind, name, due, text })
}

/// Reads a section with the name `cron TIME FILE`. In the files of /etc, a user comes before each command (crontab(5)).
fn cron_jobs(section: &Section) -> Option<Vec<Pending>> {
    let (written, file) = section.name.strip_prefix("cron ")?.split_once(' ')?;
    let kind = PendingKind::Cron { written: time(written)? };
    let job = |line: &str| {
        let times = match line.trim_start().chars().next()? {
            '@' if !line.contains("@reboot") => 1,
            '*' | '0'..='9' => 5,
            _ => return None,
        };
        let command: Vec<&str> = line.split_whitespace().skip(times + usize::from(file.starts_with("/etc/"))).collect();
        let id = format!("cron:{:x}", crc32fast::hash(format!("{file} {line}").as_bytes()));
        Some(Pending { id, kind: kind.clone(), name: file.to_owned(), due: None, text: command.join(" ") })
    };
    Some(String::from_utf8_lossy(&section.body).lines().filter_map(job).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(names: &[&str]) -> Option<Coming> {
        let section = |name: &&str| Section { name: (*name).to_owned(), body: b"reboot\n".to_vec() };
        coming(&names.iter().map(section).collect::<Vec<_>>())
    }

    #[test]
    fn each_kind_is_named_once_and_without_its_commands() {
        let names =
            ["host b 100 running", "shutdown:reboot:160000000 160 99", "timer:a:b.timer:7 200 own", "at:3: 240"];
        let found = read(&[&names[..], &["process:9: - sh", "process:9: - sh"]].concat()).unwrap();
        let shown: Vec<_> = found.pending.iter().map(|one| (one.to_string(), one.due.map(|t| t.as_second()))).collect();
        let wanted = [
            ("job 3 of `at`", Some(240)),
            ("process 9 (sh)", None),
            ("a scheduled reboot", Some(160)),
            ("the timer a:b.timer", Some(200)),
        ];
        assert_eq!(shown, wanted.map(|(text, due)| (text.to_owned(), due)));
    }

    #[test]
    fn a_crontab_has_a_job_in_each_line_with_a_time() {
        let body = b"# 0 4 * * * halt\nMAILTO=root\n\n0 4 * * 0 root reboot -f\n@reboot root halt\n@daily root sync\n"
            .to_vec();
        let jobs = cron_jobs(&Section { name: "cron 7 /etc/cron.d/night".to_owned(), body }).unwrap();
        assert_eq!(jobs.iter().map(|job| job.text.as_str()).collect::<Vec<_>>(), ["reboot -f", "sync"]);
    }

    #[test]
    fn an_answer_without_the_host_is_refused() {
        assert_eq!((read(&[]), read(&["at:3: 240"]), read(&["host b soon running"])), (None, None, None));
        assert!(read(&["host b 1 stopping"]).unwrap().goes_down);
    }
}
