//! Whether a host is about to shut down, and its clock.

use jiff::Timestamp;

use super::Probe;
use super::unit::{PROPERTIES, UnitState, check_unit_name};
use crate::remote::RemoteError;
use crate::remote::host::job::OUTPUT_CAP;

/// `date` is GNU's or BusyBox's; a fraction of a second that it does not support is ignored when the answer is read. When a shutdown is scheduled,
/// logind writes the file that is read here (systemd src/login/logind-dbus.c, `update_schedule_file`; seen with 252 in the lab 2026-11-28; `shutdown
/// -k`, which only announces a shutdown, writes it too). While it shuts down, systemd's state is `stopping` (systemctl(1), is-system-running).
/// Debian's packages that want a reboot leave `reboot-required`.
macro_rules! outlook {
    () => {
        r#"
date -u +clock=%s.%N || exit 1
echo "system=$(systemctl is-system-running 2>/dev/null)"
for file in /run/reboot-required /var/run/reboot-required; do [ ! -e "$file" ] || { echo "wants=$file"; break; }; done
if [ -e /run/systemd/shutdown/scheduled ]; then grep -e ^USEC= -e ^MODE= /run/systemd/shutdown/scheduled; fi
"#
    };
}

const OUTLOOK: &str = concat!(outlook!(), "exit 0\n");
/// `$1` the properties of a unit to ask for, `$2` the unit. They follow an empty line.
const OUTLOOK_AND_UNIT: &str = concat!(outlook!(), "echo\nexec systemctl --no-pager \"$1\" show -- \"$2\"\n");

/// A host's near future, as far as it matters for stopping members there or elsewhere.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outlook {
    /// The host's clock at the time of the question.
    pub clock: Timestamp,
    /// Whether the host is shutting down, or will at a scheduled time.
    pub leaves: Option<Leaves>,
    /// The file by which the host's packages ask for a reboot, at any time.
    pub wants_reboot: Option<String>,
}

/// How a host shuts down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Leaves {
    /// The host is already shutting down.
    Now,
    /// The shutdown is scheduled by `shutdown` or `systemctl --when`.
    At {
        /// logind's name for it: `reboot`, `poweroff`, `halt`, `kexec` and others.
        mode: String,
        /// The scheduled time.
        time: Timestamp,
    },
}

impl std::fmt::Display for Leaves {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Now => f.write_str("it is shutting down"),
            Self::At { mode, time } => {
                write!(f, "a {mode} is scheduled for {}", time.strftime("%F %T UTC"))
            }
        }
    }
}

impl Probe {
    /// Whether the host is about to shut down, and the time on its clock.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn outlook(&self) -> Result<Outlook, RemoteError> {
        let act = "ask for its clock and whether it is about to go down";
        let printed = self.ask(act, OUTLOOK, &[], 4096).await?;
        self.outlook_of(act, &String::from_utf8_lossy(&printed))
    }

    /// Returns systemd's data about a unit together with the host's outlook, in one question.
    ///
    /// # Errors
    /// As for [`Probe::unit`] and [`Probe::outlook`].
    pub async fn unit_and_outlook(&self, name: &str) -> Result<(UnitState, Outlook), RemoteError> {
        let act = format!("systemctl show {name}, and whether the host is about to go down");
        check_unit_name(&self.host, &act, name)?;
        let printed = self.ask(&act, OUTLOOK_AND_UNIT, &[PROPERTIES, name], OUTPUT_CAP).await?;
        let text = String::from_utf8_lossy(&printed);
        let (future, unit) = text.split_once("\n\n").unwrap_or((&text, ""));
        Ok((self.state(&act, unit.as_bytes())?, self.outlook_of(&act, future)?))
    }

    fn outlook_of(&self, act: &str, text: &str) -> Result<Outlook, RemoteError> {
        outlook(text).ok_or_else(|| self.host.answer(act, format!("expected its clock and state, found {text:?}")))
    }
}

fn outlook(text: &str) -> Option<Outlook> {
    let value = |name: &str| text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('='));
    let clock = value("clock")?;
    let (seconds, fraction) = clock.split_once('.').unwrap_or((clock, ""));
    let clock = Timestamp::new(seconds.parse().ok()?, fraction.parse().unwrap_or_default()).ok()?;
    let scheduled = || {
        let time = Timestamp::from_microsecond(value("USEC")?.parse().ok()?).ok()?;
        let mode = value("MODE")?.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').collect();
        Some(Leaves::At { mode, time })
    };
    let leaves = if value("system") == Some("stopping") { Some(Leaves::Now) } else { scheduled() };
    Some(Outlook { clock, leaves, wants_reboot: value("wants").map(str::to_owned) })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Timestamp {
        text.parse().unwrap()
    }

    #[test]
    fn a_host_without_shutdown_plans_reports_only_its_clock() {
        let found = outlook("clock=1795864472.495977538\nsystem=degraded\n").unwrap();
        let clock = at("2026-11-28T11:14:32.495977538Z");
        assert_eq!(found, Outlook { clock, leaves: None, wants_reboot: None });
        // This is BusyBox's `date`, with a systemd that does not answer.
        let found = outlook("clock=1795864472.%N\nsystem=\n").unwrap();
        assert_eq!(found.clock, at("2026-11-28T11:14:32Z"));
    }

    #[test]
    fn scheduled_and_running_shutdowns_are_reported() {
        let text =
            "clock=1795864472.4\nsystem=running\nwants=/run/reboot-required\nUSEC=1795868072450682\nMODE=reboot\n";
        let found = outlook(text).unwrap();
        assert_eq!(found.wants_reboot.as_deref(), Some("/run/reboot-required"));
        assert_eq!(found.leaves.unwrap().to_string(), "a reboot is scheduled for 2026-11-28 12:14:32 UTC");
        let stopping = outlook("clock=1795864472.4\nsystem=stopping\n").unwrap();
        assert_eq!(stopping.leaves, Some(Leaves::Now));
    }

    #[test]
    fn an_answer_without_a_clock_is_refused() {
        for text in ["", "system=running\n", "clock=\n", "clock=yesterday\n"] {
            assert_eq!(outlook(text), None, "{text:?}");
        }
    }
}
