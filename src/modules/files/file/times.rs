//! The times at which a file was read and modified.

use jiff::fmt::strtime;

use crate::events::{Diff, Fault};
use crate::remote::RemotePath;
use crate::writing::deliver::failed;
use crate::{Call, Failure};

/// Prints the host's time, and the two times of the file.
const READ: &str = r#"date +%s.%N && stat -c '%.9X %.9Y' -- "$1""#;
/// Sets the times `$3` and `$4` of what is up to `$2` levels below `$1`. Anybody who may write a file may set both to now, but only in one call.
const SET: &str = r#"
path=$1 depth=$2
set_time() { find "$path" -maxdepth "$depth" -exec touch -ch "$@" -- {} +; }
if [ "$3$4" = nownow ]; then set_time; exit; fi
[ -z "$3" ] || set_time -a -d "$3" || exit 1
[ -z "$4" ] || set_time -m -d "$4"
"#;

/// What a task asks of one time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Time {
    Preserved,
    Now,
    /// Seconds since 1970.
    At(i64),
}

/// What a task asks of both times.
#[derive(Clone, Copy, Debug)]
pub(super) struct Times {
    access: Time,
    modification: Time,
}

impl Time {
    async fn of(call: &Call<'_>, name: &str, default: Self) -> Result<Self, Failure> {
        let text = match call.text(name) {
            None => return Ok(default),
            Some("preserve") => return Ok(Self::Preserved),
            Some("now") => return Ok(Self::Now),
            Some(text) => text,
        };
        let format = call.text(&format!("{name}_format")).unwrap_or_default();
        let wrong = |why: String| {
            Failure::new(
                Fault::Failed,
                format!("Error while obtaining timestamp for time {text} using format {format}: {why}"),
            )
        };
        let local = local_time(text, format).map_err(|error| wrong(error.to_string()))?;
        // Only the host knows its time zone.
        let ran = call.probe.run(&["date", "-d", &local, "+%s"]).await?;
        String::from_utf8_lossy(&ran.stdout).trim().parse().map(Self::At).map_err(|_| wrong(ran.words()))
    }

    /// Whether a file with this time, as stat or find print it, needs no change.
    fn is(self, printed: &str) -> bool {
        let (seconds, fraction) = printed.split_once('.').unwrap_or((printed, ""));
        match self {
            Self::Preserved => true,
            Self::Now => false,
            Self::At(wanted) => seconds.parse() == Ok(wanted) && fraction.bytes().all(|digit| digit == b'0'),
        }
    }

    /// The time as touch takes it; empty if it stays.
    fn for_touch(self) -> String {
        match self {
            Self::Preserved => String::new(),
            Self::Now => "now".to_owned(),
            Self::At(seconds) => format!("@{seconds}"),
        }
    }
}

/// Returns a time in the form that `date` reads. Missing parts are those of 1900-01-01 00:00, as in Python.
fn local_time(text: &str, format: &str) -> Result<String, jiff::Error> {
    let read = strtime::parse(format, text)?;
    let of_parts =
        || jiff::civil::Date::new(read.year().unwrap_or(1900), read.month().unwrap_or(1), read.day().unwrap_or(1));
    let date = read.to_date().or_else(|_| of_parts())?;
    let time = read.to_time().unwrap_or_default();
    Ok(date.to_datetime(time).strftime("%Y-%m-%d %H:%M:%S").to_string())
}

impl Times {
    /// Reads the arguments of the call. A time that is not given becomes now if the task `touches`, and stays otherwise.
    pub(super) async fn of(call: &Call<'_>, touches: bool) -> Result<Self, Failure> {
        let default = if touches { Time::Now } else { Time::Preserved };
        Ok(Self {
            access: Time::of(call, "access_time", default).await?,
            modification: Time::of(call, "modification_time", default).await?,
        })
    }

    /// Whether both times stay as they are.
    pub(super) fn are_preserved(self) -> bool {
        self.access == Time::Preserved && self.modification == Time::Preserved
    }

    /// Whether a file with these times, as find prints them, needs no change.
    pub(super) fn are(self, access: &str, modification: &str) -> bool {
        self.access.is(access) && self.modification.is(modification)
    }

    /// Sets the times where they differ; returns whether anything was (in a check run: would be) changed.
    pub(super) async fn settle(
        self,
        call: &Call<'_>,
        path: &RemotePath,
        diff: &mut Vec<Diff>,
    ) -> Result<bool, Failure> {
        if self.are_preserved() {
            return Ok(false);
        }
        let always_differ = self.access == Time::Now || self.modification == Time::Now;
        if call.diff || !always_differ {
            let Some(differences) = self.differences(call, path).await? else { return Ok(false) };
            diff.extend(call.diff.then_some(differences));
        }
        self.set(call, path, false).await?;
        Ok(true)
    }

    async fn differences(self, call: &Call<'_>, path: &RemotePath) -> Result<Option<Diff>, Failure> {
        let ran = call.probe.script(&format!("read the times of {path}"), READ, &[path.as_str()], None).await?;
        let printed = String::from_utf8_lossy(&ran.stdout);
        let words: Vec<&str> = printed.split_whitespace().collect();
        let &[now, access, modification] = words.as_slice() else { return Err(failed(call, path, &ran.words())) };
        let mut diff = Diff { path: path.to_string(), before: String::new(), after: String::new() };
        for (name, wanted, found) in [("atime", self.access, access), ("mtime", self.modification, modification)] {
            if !wanted.is(found) {
                let after = if let Time::At(seconds) = wanted { format!("{seconds}.0") } else { now.to_owned() };
                diff.before.push_str(&format!("{name}: {found}\n"));
                diff.after.push_str(&format!("{name}: {after}\n"));
            }
        }
        Ok((!diff.before.is_empty()).then_some(diff))
    }

    /// Sets the times of a path, and with `recurse` of everything in it.
    pub(super) async fn set(self, call: &Call<'_>, path: &RemotePath, recurse: bool) -> Result<(), Failure> {
        let Some(change) = &call.change else { return Ok(()) };
        let depth = if recurse { "2147483647" } else { "0" };
        let args = [path.as_str(), depth, &self.access.for_touch(), &self.modification.for_touch()];
        let ran = change.script(&format!("touch {path}"), SET, &args, None).await?;
        if ran.success() { Ok(()) } else { Err(failed(call, path, &ran.words())) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_in_python() {
        assert_eq!(local_time("202001011200.0", "%Y%m%d%H%M.%S").unwrap(), "2020-01-01 12:00:00");
        assert_eq!(local_time("03.2021", "%m.%Y").unwrap(), "2021-03-01 00:00:00");
        assert!(local_time("soon", "%Y").is_err());
    }
}
