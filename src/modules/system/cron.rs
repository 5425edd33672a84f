//! `cron`: manages jobs and variables in crontabs and in files of cron.d.
//!
//! Differs from Ansible: a file of cron.d can be managed on a host without the program `crontab`, and is replaced as a whole, never written in place.

mod lines;

use lines::Lines;
use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault, Kind};
use crate::remote::{Attributes, Change, RemotePath};
use crate::transport::BoxFuture;
use crate::writing::editing::text_of;
use crate::{Call, Failure, Module, Outcome, PathKind};

/// Prints the file `$2`, or else the crontab of the user `$1`. The exit code is 3 if there is no such file.
const READ: &str = r#"
user=$1 file=$2
if [ -n "$file" ]; then [ -f "$file" ] || exit 3; exec cat -- "$file"; fi
command -v crontab >/dev/null || { echo "crontab is missing; install cron" >&2; exit 4; }
set -- -l
[ -z "$user" ] || [ "$user" = "$(id -un)" ] || set -- -u "$user" -l
crontab "$@"
code=$?
# 1: there is no crontab yet.
[ "$code" = 1 ] || exit "$code"
"#;
/// Installs the standard input as the crontab of the user `$1`.
const INSTALL: &str = r#"
user=$1; set -- -
[ -z "$user" ] || [ "$user" = "$(id -un)" ] || set -- -u "$user" -
exec crontab "$@"
"#;

/// The table row of `cron`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the job's description, which identifies it; or the variable's name")
            .required(),
        Argument::new("job", Shape::Text, "the command, or the variable's value; needed unless `state` is `absent`")
            .aliases(&["value"]),
        Argument::new("state", Shape::Text, "whether the job or variable is there")
            .choices(&["absent", "present"])
            .default("present"),
        Argument::new("user", Shape::Text, "the owner of the crontab; with `cron_file`, the user that the job runs as"),
        Argument::new("cron_file", Shape::Path, "a file in /etc/cron.d, or a path, in place of the user's crontab"),
        Argument::new("minute", Shape::Text, "when the job runs").default("*"),
        Argument::new("hour", Shape::Text, "when the job runs").default("*"),
        Argument::new("day", Shape::Text, "the day of the month").aliases(&["dom"]).default("*"),
        Argument::new("month", Shape::Text, "when the job runs").default("*"),
        Argument::new("weekday", Shape::Text, "0 is Sunday").aliases(&["dow"]).default("*"),
        Argument::new("special_time", Shape::Text, "a named schedule such as `daily`, in place of the time")
            .choices(&["annually", "daily", "hourly", "monthly", "reboot", "weekly", "yearly"]),
        Argument::new("disabled", Shape::Bool, "comment the job out").default("no"),
        Argument::new("env", Shape::Bool, "manage a variable, not a job").default("no"),
        Argument::new("insertafter", Shape::Text, "put a new variable after this one"),
        Argument::new("insertbefore", Shape::Text, "put a new variable before this one"),
        Argument::new("backup", Shape::Bool, "keep the old crontab in a file in /tmp").default("no"),
    ],
    one_of: &[(&["insertafter", "insertbefore"], false)],
    returns: &[
        ("jobs", "the names of the jobs"),
        ("envs", "the names of the variables"),
        ("cron_file", "`cron_file` as given"),
        ("state", "the requested state, if the file was removed"),
        ("backup_file", "the file with the old crontab"),
    ],
    begins_anew: Retry::Unless("backup", &["true"]),
    module: Some(&Cron),
    ..Row::new("cron", "manages jobs and variables of cron")
};

struct Cron;

impl Module for Cron {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let file = file(&call)?;
            check(&call)?;
            let there = read(&call, file.as_ref()).await?;
            let old = there.clone().unwrap_or_default();
            let mut lines = Lines::read(&old, file.is_some());
            let before = lines.to_text();
            let mut changed = apply(&call, &mut lines)?;
            let mut result = Map::new();
            if let Some(file) = call.text("cron_file") {
                result.insert("cron_file".to_owned(), Value::from(file));
            }
            let gone = file.as_ref().filter(|_| changed && call.text("state") == Some("absent") && lines.is_empty());
            if let Some(path) = gone {
                changed = there.is_some();
                result.insert("state".to_owned(), Value::from("absent"));
                if let Some(change) = &call.change {
                    change.remove(path, false).await?;
                }
            } else {
                changed |= !old.is_empty() && !old.ends_with(['\n', '\r']);
                result.insert("jobs".to_owned(), lines.jobs().into());
                result.insert("envs".to_owned(), lines.variables().into());
                if let Some(change) = call.change.as_ref().filter(|_| changed) {
                    if call.flag("backup") {
                        result.insert("backup_file".to_owned(), keep(change, &before).await?.into());
                    }
                    write(&call, change, file.as_ref(), there.is_none(), &lines.to_text()).await?;
                }
            }
            let shown = match (&file, call.text("user")) {
                (Some(path), _) => path.to_string(),
                (None, Some(user)) => format!("crontab for user \"{user}\""),
                (None, None) => "crontab".to_owned(),
            };
            let diff = Diff { path: shown, before: old, after: lines.to_text() };
            let diff = Vec::from_iter((changed && call.diff).then_some(diff));
            Ok(Outcome { changed, result, diff, ..Outcome::default() })
        })
    }

    /// A name alone is that of a file in /etc/cron.d.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        (argument == "cron_file").then_some(PathKind::MayStayRelative)
    }
}

fn wrong(what: &str) -> Failure {
    Failure::new(Fault::Failed, format!("cron: {what}"))
}

/// The file in place of a user's crontab.
fn file(call: &Call<'_>) -> Result<Option<RemotePath>, Failure> {
    let Some(text) = call.text("cron_file") else { return Ok(None) };
    let full = if text.starts_with('/') { text.to_owned() } else { format!("/etc/cron.d/{text}") };
    if full == "/etc/crontab" {
        return Err(wrong("/etc/crontab belongs to the system; use a file in /etc/cron.d")
            .registered_as("Will not manage /etc/crontab via cron_file, see documentation."));
    }
    let path = RemotePath::from_absolute(&full).ok_or_else(|| wrong(&format!("`{text}` is not a path")))?;
    if !path.name().chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-')) {
        let text = format!("{}: cron may ignore {path}: a name has only letters, digits, `_` and `-`", call.host);
        (call.say)(Kind::Warning { text })?;
    }
    Ok(Some(path))
}

/// Refuses arguments that do not belong together.
fn check(call: &Call<'_>) -> Result<(), Failure> {
    let times = ["minute", "hour", "day", "month", "weekday"];
    if call.text("special_time").is_some() && times.iter().any(|name| call.text(name) != Some("*")) {
        return Err(wrong("`special_time` can't be combined with another time"));
    }
    let env = call.flag("env");
    if call.text("state") != Some("absent") {
        if call.text("cron_file").is_some() && call.text("user").is_none() {
            return Err(wrong("`cron_file` needs `user`"));
        }
        let job = call.text("job").ok_or_else(|| wrong("`job` is missing"))?;
        if call.text("insertafter").or(call.text("insertbefore")).is_some() && !env {
            return Err(wrong("`insertafter` and `insertbefore` need `env: yes`"));
        }
        if !env && job.trim_matches(['\r', '\n']).contains(['\r', '\n']) {
            (call.say)(Kind::Warning { text: format!("{}: the job has line breaks", call.host) })?;
        }
    }
    if env && call.text("name").unwrap_or_default().contains(' ') {
        return Err(wrong("the name of a variable must not contain spaces"));
    }
    Ok(())
}

/// Brings the job or variable into the requested state; returns whether anything is different now.
fn apply(call: &Call<'_>, lines: &mut Lines) -> Result<bool, Failure> {
    let name = call.text("name").unwrap_or_default();
    let job = call.text("job").unwrap_or_default();
    let present = call.text("state") != Some("absent");
    Ok(match (call.flag("env"), present) {
        (true, true) => {
            let after = call.text("insertafter");
            let before = call.text("insertbefore");
            lines.set_variable(name, &format!("{name}=\"{job}\""), after, before).map_err(|why| wrong(&why))?
        }
        (true, false) => lines.remove_variable(name),
        (false, true) => lines.set_job(name, &line(call, job)),
        (false, false) => lines.remove_job(name),
    })
}

/// The job's line.
fn line(call: &Call<'_>, job: &str) -> String {
    let text = |name| call.text(name).unwrap_or_default();
    let mut words = match call.text("special_time") {
        Some(word) => vec![format!("@{word}")],
        None => ["minute", "hour", "day", "month", "weekday"].map(|name| text(name).to_owned()).to_vec(),
    };
    if call.text("cron_file").is_some() {
        words.push(text("user").to_owned());
    }
    words.push(job.trim_matches(['\r', '\n']).to_owned());
    format!("{}{}", if call.flag("disabled") { "#" } else { "" }, words.join(" "))
}

/// Returns the crontab or file; none if there is no such file.
async fn read(call: &Call<'_>, file: Option<&RemotePath>) -> Result<Option<String>, Failure> {
    let args = [call.text("user").unwrap_or_default(), file.map_or("", RemotePath::as_str)];
    let ran = call.probe.script("read the crontab", READ, &args, None).await?;
    match ran.rc {
        0 if !ran.cut => text_of(call, file.map_or("the crontab", RemotePath::as_str), ran.stdout).map(Some),
        3 if file.is_some() => Ok(None),
        _ => Err(Failure::on(Fault::Failed, call.host, format!("read the crontab: {}", ran.words()))),
    }
}

async fn write(
    call: &Call<'_>,
    change: &Change,
    file: Option<&RemotePath>,
    new: bool,
    text: &str,
) -> Result<(), Failure> {
    if let Some(path) = file {
        let attributes = Attributes { mode: new.then_some(0o644), ..Attributes::default() };
        return Ok(change.write(path, text.as_bytes(), &attributes).await?);
    }
    let user = call.text("user").unwrap_or_default();
    let ran = change.script("install the crontab", INSTALL, &[user], Some(text.as_bytes().to_vec())).await?;
    if ran.success() {
        return Ok(());
    }
    let mut result = Map::new();
    result.insert("rc".to_owned(), Value::from(ran.rc));
    Err(Failure::on(Fault::Failed, call.host, format!("install the crontab: {}", ran.words())).with(result))
}

/// Keeps the old crontab, and returns where.
async fn keep(change: &Change, text: &str) -> Result<String, Failure> {
    let path = RemotePath::root().join("tmp").join(&format!("crontab{}", ulid::Ulid::generate()));
    let only_us = Attributes { mode: Some(0o600), ..Attributes::default() };
    change.write(&path, text.as_bytes(), &only_us).await?;
    Ok(path.to_string())
}

#[cfg(test)]
mod tests {
    use super::ROW;
    use crate::tests::Bench;

    #[tokio::test]
    async fn a_file_that_is_not_utf_8_stays_as_it_is() {
        let bench = Bench::new();
        let path = bench.file("tab", b"# t\xe4glich\n");
        let failure = bench.fails(&ROW, "{name: a, job: b, user: root, cron_file: $D/tab}").await;
        assert!(failure.msg.contains("tab: is not UTF-8"), "{}", failure.msg);
        assert_eq!(std::fs::read(path).unwrap(), b"# t\xe4glich\n");
    }
}
