//! The units of jobs: `quorate@NAME.timer` starts `quorate@NAME.service`. What differs between jobs is in drop-ins.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::credentials::{self, Stored};
use super::file::Job;

/// The folder for units of this machine's administrator.
const UNITS: &str = "/etc/systemd/system";

/// The folders for units of packages.
const PACKAGED: [&str; 2] = ["/usr/lib/systemd/system", "/lib/systemd/system"];

/// The first line of every file that quorate writes there.
const OURS: &str = "# Written by `quorate job enable`.\n";

/// The service of all jobs, as packages install it.
const SERVICE: &str = include_str!("quorate@.service");
/// The timer of all jobs.
const TIMER: &str = include_str!("quorate@.timer");

/// The beginning of the settings that load credentials.
const LOAD: &str = "LoadCredential";

/// Whether systemd manages this machine (sd_booted(3)).
pub(super) fn systemd_runs() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

/// Returns the drop-in of a job's service.
fn of_service(job: &Job, jobs: &Path) -> String {
    let mut text = String::from(OURS);
    let literal = |text: &str| text.replace('%', "%%");
    if let Some(unit) = &job.on_failure {
        text.push_str(&format!("[Unit]\nOnFailure={unit}\n"));
    }
    text.push_str(&format!(
        "[Service]\nUser={}\nEnvironment=\"QUORATE_JOBS={}\"\n",
        literal(&job.user),
        literal(&jobs.display().to_string())
    ));
    for Stored { name, path, is_encrypted } in Stored::of(&job.name) {
        let kind = if is_encrypted { "Encrypted" } else { "" };
        text.push_str(&format!("{LOAD}{kind}={name}:{}\n", literal(&path.display().to_string())));
    }
    text
}

/// Returns the drop-in of a job's timer.
fn of_timer(job: &Job) -> String {
    let mut text = format!("{OURS}[Timer]\nOnCalendar=\n");
    job.schedule.iter().for_each(|time| text.push_str(&format!("OnCalendar={time}\n")));
    job.delay.iter().for_each(|delay| text.push_str(&format!("RandomizedDelaySec={delay}\n")));
    text + if job.catch_up { "Persistent=yes\n" } else { "Persistent=no\n" }
}

/// Returns the file of the drop-in for a job's `service` or `timer`.
fn drop_in(name: &str, kind: &str) -> PathBuf {
    Path::new(UNITS).join(format!("quorate@{name}.{kind}.d/50-job.conf"))
}

/// Returns the link by which systemd starts a job's timer at boot.
fn link(name: &str) -> PathBuf {
    Path::new(UNITS).join(format!("timers.target.wants/quorate@{name}.timer"))
}

/// Returns the files and texts of the units that all jobs share, for an installation without a package.
fn shared_units() -> [(PathBuf, &'static str); 2] {
    [("quorate@.service", SERVICE), ("quorate@.timer", TIMER)].map(|(name, text)| (Path::new(UNITS).join(name), text))
}

fn is_packaged() -> bool {
    PACKAGED.iter().any(|folder| Path::new(folder).join("quorate@.service").exists())
}

/// Whether the drop-ins are as `enable` would write them now.
pub(super) fn are_current(job: &Job, jobs: &Path) -> bool {
    service_is_current(job, jobs)
        && fs::read_to_string(drop_in(&job.name, "timer")).is_ok_and(|text| text == of_timer(job))
}

fn service_is_current(job: &Job, jobs: &Path) -> bool {
    // A user who cannot see the credentials cannot compare them.
    let sees_all = credentials::closed_store().is_none();
    let is_compared = |line: &&str| sees_all || !line.starts_with(LOAD);
    let written = fs::read_to_string(drop_in(&job.name, "service")).unwrap_or_default();
    written.lines().filter(is_compared).eq(of_service(job, jobs).lines().filter(is_compared))
}

/// Writes the units of a job, and starts its timer. After a failure, all files are as before.
pub(super) fn enable(job: &Job, jobs: &Path) -> Result<(), String> {
    let (link, timer) = (link(&job.name), format!("quorate@{}.timer", job.name));
    let was_enabled = link.is_symlink();
    let enabled = Changes::all_or_none(|changes| {
        write_service(job, jobs, changes)?;
        changes.write(&drop_in(&job.name, "timer"), &of_timer(job))?;
        systemctl(&["daemon-reload"])?;
        systemctl(&["enable", "--quiet", &timer])?;
        // A running timer takes a new schedule only when it is restarted.
        systemctl(&["restart", &timer]).map(drop)
    });
    if enabled.is_err() && !was_enabled {
        let _ = fs::remove_file(link);
    }
    enabled
}

/// Starts a job's service with the job's current user and credentials, and does not wait for its end.
pub(super) fn start(job: &Job, jobs: &Path) -> Result<(), String> {
    Changes::all_or_none(|changes| {
        if !service_is_current(job, jobs) {
            write_service(job, jobs, changes)?;
            systemctl(&["daemon-reload"])?;
        }
        systemctl(&["start", "--no-block", &format!("quorate@{}.service", job.name)]).map(drop)
    })
}

/// Writes the drop-in of a job's service. Without a package, it also writes the shared units, which then call this program.
fn write_service(job: &Job, jobs: &Path, changes: &mut Changes) -> Result<(), String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?.display().to_string();
    for (path, text) in shared_units() {
        if !is_packaged() {
            changes.write(&path, &format!("{OURS}{}", text.replace("/usr/bin/quorate", &program)))?;
        } else if is_ours(&path) {
            // The unit of an earlier installation would be used in place of the package's.
            changes.remove(&path)?;
        }
    }
    changes.write(&drop_in(&job.name, "service"), &of_service(job, jobs))
}

fn is_ours(path: &Path) -> bool {
    fs::read_to_string(path).is_ok_and(|text| text.starts_with(OURS))
}

/// Stops a job's timer, and removes the job's files. The shared units are removed with the last job.
///
/// A job that is running keeps the drop-in of its service, which names the user who reports the result.
pub(super) fn disable(name: &str) -> Result<(), String> {
    // systemd refuses to stop a timer that has no schedule.
    if is_active(&format!("quorate@{name}.timer")) {
        systemctl(&["stop", &format!("quorate@{name}.timer")])?;
    }
    remove(&link(name))?;
    remove(&drop_in(name, "timer"))?;
    if !is_running(name) {
        remove(&drop_in(name, "service"))?;
    }
    if !shared_units_are_used() {
        shared_units().iter().filter(|(path, _)| is_ours(path)).try_for_each(|(path, _)| remove(path))?;
    }
    if systemd_runs() {
        systemctl(&["daemon-reload"])?;
    }
    Ok(())
}

/// Whether a job has drop-ins, or is running.
fn shared_units_are_used() -> bool {
    let has_drop_ins = glob::glob(&format!("{UNITS}/quorate@?*.d")).is_ok_and(|mut folders| folders.next().is_some());
    has_drop_ins || is_active("quorate@*")
}

/// Whether a job's service is running.
pub(super) fn is_running(name: &str) -> bool {
    is_active(&format!("quorate@{name}.service"))
}

/// Whether a unit that matches the pattern is active, starting or stopping.
fn is_active(pattern: &str) -> bool {
    let list = ["list-units", "--no-legend", "--state=active,activating,deactivating", pattern];
    systemd_runs() && systemctl(&list).is_ok_and(|units| !units.trim().is_empty())
}

/// Removes a file if it exists, and the folder of a drop-in if nothing else is in it.
fn remove(path: &Path) -> Result<(), String> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(format!("cannot remove {}: {error}", path.display()));
        }
        _ => {}
    }
    if let Some(folder) = path.parent().filter(|folder| folder.extension().is_some_and(|end| end == "d")) {
        let _ = fs::remove_dir(folder);
    }
    Ok(())
}

/// The files that were changed, each with its earlier contents if it existed.
#[derive(Default)]
struct Changes(Vec<(PathBuf, Option<Vec<u8>>)>);

impl Changes {
    /// Takes the steps, and undoes their changes if one of them fails.
    fn all_or_none(steps: impl FnOnce(&mut Self) -> Result<(), String>) -> Result<(), String> {
        let mut changes = Self::default();
        steps(&mut changes).inspect_err(|_| changes.undo())
    }

    fn write(&mut self, path: &Path, text: &str) -> Result<(), String> {
        self.0.push((path.to_path_buf(), fs::read(path).ok()));
        let written = path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(path, text));
        written.map_err(|error| format!("cannot write {}: {error}", path.display()))
    }

    fn remove(&mut self, path: &Path) -> Result<(), String> {
        self.0.push((path.to_path_buf(), fs::read(path).ok()));
        remove(path)
    }

    /// Puts back what it can; the failure that led here is the one to report.
    fn undo(&self) {
        let put_back = self.0.iter().filter(|(path, before)| match before {
            Some(bytes) => fs::write(path, bytes).is_ok(),
            None => path.exists() && remove(path).is_ok(),
        });
        if put_back.count() > 0 && systemd_runs() {
            let _ = systemctl(&["daemon-reload"]);
        }
    }
}

/// Returns when a job starts next, as systemd writes it; `None` if its timer does not run.
pub(super) fn next(name: &str) -> Option<String> {
    let said = systemctl(&["show", "--property=NextElapseUSecRealtime", "--value", &format!("quorate@{name}.timer")]);
    said.ok().map(|text| text.trim().to_owned()).filter(|text| !text.is_empty())
}

fn systemctl(words: &[&str]) -> Result<String, String> {
    let said = Command::new("systemctl").args(words).output().map_err(|error| format!("systemctl: {error}"))?;
    if said.status.success() {
        return Ok(String::from_utf8_lossy(&said.stdout).into_owned());
    }
    Err(format!("systemctl {}: {}", words.join(" "), String::from_utf8_lossy(&said.stderr).trim()))
}
