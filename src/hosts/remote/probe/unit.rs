//! systemd's data about a unit.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Probe;
use crate::remote::host::job::Job;
use crate::remote::{GateOrder, RemoteError, RemoteHost, RemotePath, Transaction};

/// The properties to ask for, with their names in systemd 219 (RHEL 7) to 257; systemd leaves out those that it does not know.
pub(super) const PROPERTIES: &str = "--property=Id,Names,LoadState,LoadError,ActiveState,SubState,Result,MainPID,NRestarts,InvocationID,\
FragmentPath,DropInPaths,NeedDaemonReload,ExecStart,ExecMainCode,ExecMainStatus,ExecMainStartTimestampMonotonic,\
ActiveEnterTimestampMonotonic,Type,User,Group,Environment,EnvironmentFiles,EnvironmentFile,UnitFileState,WorkingDirectory,Restart,\
RestartUSec,TimeoutStartUSec,TimeoutStopUSec,CanReload,CanStart,CanStop,RefuseManualStart,RefuseManualStop,ControlGroup,Job,Description,\
ConsistsOf";

/// systemd's data about a unit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnitState {
    /// Every property that was asked for, as `systemctl show` printed it; a property that is printed more than once has one line for each.
    pub properties: BTreeMap<String, String>,
}

/// One command of a unit's `ExecStart`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExecStart {
    /// The program.
    pub path: String,
    /// Its arguments, the program's name first, with variables not yet expanded. systemd prints them joined by spaces, so an argument that contains a
    /// space is split; [`Probe::process`] returns what a running process really got.
    pub argv: Vec<String>,
}

impl ExecStart {
    /// Whether it is this command, as far as systemd's output shows: some releases do not show where an argument with a space starts, and others put
    /// quotes around it.
    #[must_use]
    pub fn is(&self, command: &[String]) -> bool {
        let plain = |words: &[String]| words.join(" ").replace(['"', '\'', '\\'], "");
        plain(command).split_whitespace().eq(plain(&self.argv).split_whitespace())
    }
}

impl Probe {
    /// systemd's data about a unit; [`UnitState::exists`] is false for a unit that systemd does not know.
    ///
    /// # Errors
    /// When the name is not valid, or systemd does not answer.
    pub async fn unit(&self, name: &str) -> Result<UnitState, RemoteError> {
        self.shown_unit(name, PROPERTIES).await
    }

    /// Like [`Probe::unit`], with every property that has a value.
    ///
    /// # Errors
    /// As for [`Probe::unit`].
    pub async fn whole_unit(&self, name: &str) -> Result<UnitState, RemoteError> {
        self.shown_unit(name, "--full").await
    }

    async fn shown_unit(&self, name: &str, option: &str) -> Result<UnitState, RemoteError> {
        let act = format!("systemctl show {name}");
        check_unit_name(&self.host, &act, name)?;
        let ran = self
            .outwait_systemd(|| Job::new(&act, vec!["systemctl", "--no-pager", option, "show", "--", name]))
            .await?;
        if !ran.success() {
            return Err(self.host.failed(&act, ran.words()));
        }
        if ran.cut {
            return Err(self.host.answer(&act, "the answer is too long"));
        }
        self.state(&act, &ran.stdout)
    }

    /// Reads the output of `systemctl show` as the state of a unit, if it is one.
    pub(super) fn state(&self, act: &str, shown: &[u8]) -> Result<UnitState, RemoteError> {
        let text = String::from_utf8_lossy(shown);
        let state = UnitState::from_show(&text);
        if state.load_state().is_empty() || state.active_state().is_empty() {
            return Err(self.host.answer(act, format!("expected LoadState and ActiveState, found {:?}", text.trim())));
        }
        Ok(state)
    }
}

/// A valid name has letters, digits and `:-_.\@`, at most 255 of them (systemd.unit(5)).
pub(in crate::remote) fn check_unit_name(host: &RemoteHost, act: &str, name: &str) -> Result<(), RemoteError> {
    let sound = |c: char| c.is_ascii_alphanumeric() || r":-_.\@".contains(c);
    if !name.is_empty() && name.len() <= 255 && name.chars().all(sound) {
        return Ok(());
    }
    Err(host.refused(act, format!("{name:?} is not a valid unit name")))
}

impl UnitState {
    /// Reads the output of `systemctl show`.
    #[must_use]
    pub fn from_show(text: &str) -> Self {
        let mut properties: BTreeMap<String, String> = BTreeMap::new();
        for (name, value) in text.lines().filter_map(|line| line.split_once('=')) {
            properties
                .entry(name.to_owned())
                .and_modify(|old| {
                    old.push('\n');
                    old.push_str(value);
                })
                .or_insert_with(|| value.to_owned());
        }
        Self { properties }
    }

    /// A property as printed; empty if systemd did not print it.
    #[must_use]
    pub fn get(&self, property: &str) -> &str {
        self.properties.get(property).map_or("", String::as_str)
    }

    /// Whether systemd has loaded the unit (or would, were it not masked or broken).
    #[must_use]
    pub fn exists(&self) -> bool {
        !matches!(self.load_state(), "" | "not-found")
    }

    /// `loaded`, `not-found`, `masked`, `bad-setting`, `error`.
    #[must_use]
    pub fn load_state(&self) -> &str {
        self.get("LoadState")
    }

    /// `active`, `inactive`, `failed`, `activating`, `deactivating`, `reloading`.
    #[must_use]
    pub fn active_state(&self) -> &str {
        self.get("ActiveState")
    }

    /// `running`, `dead`, `auto-restart`, … depending on the type of unit.
    #[must_use]
    pub fn sub_state(&self) -> &str {
        self.get("SubState")
    }

    /// How the unit last ended: `success`, `exit-code`, `signal`, `timeout`, `start-limit-hit`, ….
    #[must_use]
    pub fn result(&self) -> &str {
        self.get("Result")
    }

    /// The main process, if one is running.
    #[must_use]
    pub fn main_pid(&self) -> Option<u32> {
        self.get("MainPID").parse().ok().filter(|pid| *pid != 0)
    }

    /// Whether the unit's program runs. One that a SysV script has started has no main process.
    #[must_use]
    pub fn is_up(&self) -> bool {
        self.main_pid().is_some() || matches!(self.sub_state(), "running" | "reload" | "stop")
    }

    /// How often systemd has restarted the unit by itself since it was last started by hand (from systemd 235 on).
    #[must_use]
    pub fn n_restarts(&self) -> Option<u32> {
        self.get("NRestarts").parse().ok()
    }

    /// The random ID of this run of the unit (from systemd 232 on).
    #[must_use]
    pub fn invocation_id(&self) -> Option<&str> {
        Some(self.get("InvocationID")).filter(|id| !id.is_empty())
    }

    /// The unit's file.
    #[must_use]
    pub fn fragment_path(&self) -> Option<RemotePath> {
        RemotePath::from_absolute(self.get("FragmentPath"))
    }

    /// The unit's drop-ins, except quorate's temporary ones, which do not affect how the unit starts: a gate, and the time limit of a transaction.
    #[must_use]
    pub fn drop_ins(&self) -> Vec<RemotePath> {
        self.all_drop_ins().filter(|path| !comes_and_goes(path)).collect()
    }

    /// Whether the unit's stops have a gate, including one from an earlier run.
    #[must_use]
    pub fn has_gate(&self) -> bool {
        self.get("ConsistsOf").contains(GateOrder::UNITS)
            || self.all_drop_ins().any(|path| path.name() == GateOrder::DROP_IN)
    }

    fn all_drop_ins(&self) -> impl Iterator<Item = RemotePath> {
        self.get("DropInPaths").split_whitespace().filter_map(RemotePath::from_absolute)
    }

    /// Whether files have changed since systemd read them.
    #[must_use]
    pub fn needs_daemon_reload(&self) -> bool {
        self.get("NeedDaemonReload") == "yes"
    }

    /// The commands that start it, in order.
    #[must_use]
    pub fn exec_start(&self) -> Vec<ExecStart> {
        self.get("ExecStart").lines().filter_map(exec_start).collect()
    }

    /// The program of the first command.
    #[must_use]
    pub fn binary(&self) -> Option<RemotePath> {
        self.exec_start().first().and_then(|command| RemotePath::from_absolute(&command.path))
    }

    /// `simple`, `notify`, `exec`, `forking`, `oneshot`, …; empty if the unit is not a service.
    #[must_use]
    pub fn kind(&self) -> &str {
        self.get("Type")
    }

    /// The user that the unit runs as; `None` is root.
    #[must_use]
    pub fn user(&self) -> Option<&str> {
        Some(self.get("User")).filter(|user| !user.is_empty())
    }

    /// The group that the unit runs as; `None` is root's.
    #[must_use]
    pub fn group(&self) -> Option<&str> {
        Some(self.get("Group")).filter(|group| !group.is_empty())
    }

    /// `Environment=`: names and values, without quotes and escapes.
    #[must_use]
    pub fn environment(&self) -> Vec<(String, String)> {
        let words = shlex::split(self.get("Environment")).unwrap_or_default();
        words.iter().filter_map(|word| word.split_once('=')).map(|(name, value)| (name.into(), value.into())).collect()
    }

    /// `EnvironmentFile=`: each path, and whether it may be missing.
    #[must_use]
    pub fn environment_files(&self) -> Vec<(RemotePath, bool)> {
        let lines = self.get("EnvironmentFiles").lines().chain(self.get("EnvironmentFile").lines());
        let files = lines.filter_map(|line| {
            let (path, ignore) = line.rsplit_once(" (ignore_errors=").unwrap_or((line, "no)"));
            Some((RemotePath::from_absolute(path)?, ignore == "yes)"))
        });
        files.collect()
    }

    /// `enabled`, `disabled`, `static`, `masked`, `generated`, …; empty if the unit has no file.
    #[must_use]
    pub fn unit_file_state(&self) -> &str {
        self.get("UnitFileState")
    }

    /// How long a start may take; `None` means no limit, or unknown.
    #[must_use]
    pub fn timeout_start(&self) -> Option<Duration> {
        span(self.get("TimeoutStartUSec"))
    }

    /// How long a stop may take before SIGKILL; `None` means no limit, or unknown.
    #[must_use]
    pub fn timeout_stop(&self) -> Option<Duration> {
        span(self.get("TimeoutStopUSec"))
    }
}

/// Whether a drop-in is one of quorate's temporary ones.
pub(super) fn comes_and_goes(path: &RemotePath) -> bool {
    [GateOrder::DROP_IN, Transaction::DROP_IN].contains(&path.name())
}

/// `{ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd --name a ; ignore_errors=no ; … }`
fn exec_start(line: &str) -> Option<ExecStart> {
    let (_, rest) = line.split_once("path=")?;
    let (path, rest) = rest.split_once(" ; argv[]=")?;
    let end = rest.rfind(" ; ignore_errors=").or_else(|| rest.rfind(" ; flags="))?;
    let argv = rest.get(..end)?;
    let argv = shlex::split(argv).unwrap_or_else(|| argv.split_whitespace().map(str::to_owned).collect());
    Some(ExecStart { path: path.to_owned(), argv })
}

/// Reads a time span as systemd prints it: `1min 30s`, `500ms`, `infinity` (systemd.time(7)).
fn span(text: &str) -> Option<Duration> {
    if text.is_empty() || text == "infinity" {
        return None;
    }
    text.split_whitespace().try_fold(Duration::ZERO, |sum, word| {
        let at = word.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(word.len());
        let (number, unit) = word.split_at_checked(at)?;
        let seconds = match unit {
            "us" | "" => 0.000_001,
            "ms" => 0.001,
            "s" => 1.0,
            "min" => 60.0,
            "h" => 3600.0,
            "d" => 86_400.0,
            "w" => 604_800.0,
            "month" => 2_629_800.0,
            "y" => 31_557_600.0,
            _ => return None,
        };
        let one = Duration::try_from_secs_f64(number.parse::<f64>().ok()? * seconds).ok()?;
        sum.checked_add(one)
    })
}
