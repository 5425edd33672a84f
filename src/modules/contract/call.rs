//! How the engine calls a module, and what a module returns.

use std::path::{Path, PathBuf};

use secrecy::SecretString;
use serde_json::{Map, Value};

use crate::events::{Cause, Diff, Fault, Kind};
use crate::transport::{BoxFuture, ConnectError};

/// A module: the code behind the name in a task.
pub trait Module: Send + Sync {
    /// Runs the module; in a check run, reports what it would do.
    ///
    /// # Errors
    /// If the module failed; the failure has its kind and the values to register.
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>>;

    /// Returns how the paths in an argument are resolved, if that differs from the rule: an argument with the shape of a path starts in the host's
    /// working folder, unless it names a file of a role.
    #[doc(hidden)]
    fn path_kind(&self, argument: &str, args: &Map<String, Value>) -> Option<PathKind> {
        let _ = (argument, args);
        None
    }

    /// Returns the `msg` that playbooks see in place of the usual one for missing or conflicting arguments, if Ansible's module has words of its own.
    #[doc(hidden)]
    fn own_words(&self, usual: &str) -> Option<&'static str> {
        let _ = usual;
        None
    }
}

/// How the paths in an argument are resolved before the module gets them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum PathKind {
    /// A relative path starts in the folder in which commands start.
    InWorkingFolder,
    /// A relative path starts in the task's `chdir`, if it has one.
    InChdir,
    /// A relative path stays relative, and only variables and `~` are expanded: it names a program, goes into a file or a link, or starts in a folder
    /// that the module knows.
    MayStayRelative,
    /// The path stays as it is, since it is not on the host.
    Elsewhere,
}

/// The result of a module that did not fail.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// Whether anything was (in a check run: would be) changed.
    pub changed: bool,
    /// The reason why it was skipped, if it was.
    pub skipped: Option<String>,
    /// The return values other than `changed`, `failed` and `skipped`; `ansible_facts` become facts of the host.
    pub result: Map<String, Value>,
    /// The differences between before and after.
    pub diff: Vec<Diff>,
}

impl Outcome {
    /// Returns the outcome of a task that is skipped for this reason, which it also returns as `msg`.
    pub(crate) fn skipped(reason: impl Into<String>) -> Self {
        let reason = reason.into();
        let result = Map::from_iter([("msg".to_owned(), Value::from(reason.as_str()))]);
        Self { skipped: Some(reason), result, ..Self::default() }
    }
}

/// The return value of a failure that says nothing about the software on the host, because the host could not be
/// queried.
#[doc(hidden)]
pub const NOT_ASKED: &str = "not_asked";

/// The return value of a failure that [`Failure::unjudged`] has marked.
#[doc(hidden)]
pub const UNJUDGED: &str = "_quorate_unjudged";

/// The return value of a failure of `become`. The task has failed, but a run that ends with it has the exit code of an unreachable host.
#[doc(hidden)]
pub const BECOME_REFUSED: &str = "become_refused";

/// Why a module failed.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The kind, which decides the exit code.
    pub fault: Fault,
    /// The host, what happened there, and the next step.
    pub cause: Box<Cause>,
    /// The cause in words, as playbooks see it. Where the two differ, output shows the cause.
    pub msg: String,
    /// The return values other than `msg`.
    pub result: Map<String, Value>,
    /// Whether a lost connection is the only cause, so that a retry over a new connection may succeed. Never set if a login, a host key or a password
    /// was refused: those are not retried.
    pub lost: bool,
}

/// What a module may ask about the task that calls it.
#[doc(hidden)]
pub trait OwnTask: Send + Sync {
    /// Whether the task has `no_log`.
    fn is_no_log(&self) -> bool;

    /// Returns some rendered variables of the host that the module works on, with those of the task and without facts.
    ///
    /// # Errors
    /// One of them cannot be rendered.
    fn variables(&self, is_wanted: &dyn Fn(&str) -> bool) -> Result<Map<String, Value>, Failure>;

    /// Returns the host that the task runs for, if the task has `delegate_to`. In a real run, its commands need the run's lock.
    fn origin(&self) -> BoxFuture<'_, Result<Option<crate::remote::Probe>, Failure>>;
}

/// The other hosts of the play, for modules that work on a whole cluster.
pub trait Fleet: Send + Sync {
    /// The hosts of the play in order, including those not yet in a batch, without those that failed.
    fn hosts(&self) -> Vec<String>;
    /// A variable of a host, rendered.
    fn var(&self, host: &str, name: &str) -> Option<Value>;
    /// Why a variable that a host has gives no value, such as a missing vault password.
    fn unreadable(&self, host: &str, name: &str) -> Option<String> {
        let _ = (host, name);
        None
    }
    /// The rendered `module_defaults` of a module to which the call passes its work on.
    ///
    /// # Errors
    /// If they cannot be rendered.
    fn defaults_of(&self, module: &str) -> Result<Map<String, Value>, Failure> {
        let _ = module;
        Ok(Map::new())
    }
    /// A secret variable of a host, or what the operator entered instead if the host has none.
    fn secret(&self, host: &str, name: &str) -> Option<SecretString>;
    /// The values that modules keep in memory for the whole run.
    fn kept(&self) -> &crate::Kept;
    /// Read-only access to a host; connects if necessary.
    fn probe<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<crate::remote::Probe, Failure>>;

    /// Lets the next probe try a login that the host has refused: a new machine may get its key after sshd has started.
    fn allow_login(&self, host: &str) {
        let _ = host;
    }

    /// Write access to a host; `None` in a check run, and for callers that may only ask.
    fn change<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Option<crate::remote::Change>, Failure>> {
        let _ = host;
        Box::pin(std::future::ready(Ok(None)))
    }

    /// The task that calls the module, if there is one.
    #[doc(hidden)]
    fn task(&self) -> Option<&dyn OwnTask> {
        None
    }

    /// The guards of the run.
    fn guards(&self) -> Option<&crate::AllGuards> {
        None
    }

    /// All hosts that can be probed, including those of the play.
    fn inventory(&self) -> Vec<String> {
        self.hosts()
    }

    /// Waits until the run is asked to stop. A guard that waits while nothing runs then ends its wait, takes back what it did for the stop, and returns
    /// a failure with [`Fault::Stopped`].
    fn stopping(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::pending())
    }

    /// Whether more members wait for permission to be stopped than the guard was told of. A guard that would have to wait for a member may then return
    /// a failure with [`Fault::Stopped`]: it is asked again, about all that wait.
    fn more_wait(&self) -> bool {
        false
    }

    /// Asks for permission to stop something on the host of this call, and waits for it. After that, the caller stops it immediately, and nothing
    /// else; the engine makes sure that all stopped members of a cluster are back before it gives the next permission. In a check run the engine is
    /// only notified.
    fn may_stop<'a>(&'a self, what: &'a Stops<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        let _ = what;
        Box::pin(std::future::ready(Ok(())))
    }

    /// Asks for permission as [`Fleet::may_stop`] does, for a script whose text may show more about what it stops.
    fn may_run<'a>(&'a self, what: &'a Stops<'a>, script: Script<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        let _ = script;
        self.may_stop(what)
    }

    /// Says that a command only reads, although it reports a change, unless the host has scripts of its own with the names of these programs.
    #[doc(hidden)]
    fn may_read<'a>(&'a self, programs: &'a [&'a str], script: Script<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        let _ = (programs, script);
        Box::pin(std::future::ready(Ok(())))
    }

    /// Whether a shutdown of the host waits for its turn, so that it is not in the way of other members' stops. `scheduled` asks about a shutdown that
    /// has not started.
    fn holds_shutdown(&self, host: &str, scheduled: bool) -> bool {
        let _ = (host, scheduled);
        false
    }
}

/// The commands that a module is about to run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Script<'a> {
    /// Their text.
    pub text: &'a str,
    /// The folder in which they start, if it is not the usual one.
    pub folder: Option<&'a str>,
}

/// What a module is about to stop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stops<'a> {
    /// A unit: its name, and the program that it runs, if known.
    Unit(&'a str, Option<&'a str>),
    /// Several units, by their names.
    Units(&'a [String]),
    /// The whole host.
    Host,
    /// Unknown: the module runs an operator's command, which may stop anything.
    Unknown,
}

/// One call of a module on one host.
pub struct Call<'a> {
    /// The host that the task runs for.
    pub host: &'a str,
    /// The module's name in the task.
    pub module: &'a str,
    /// The arguments, rendered and checked against the module's table row.
    pub args: Map<String, Value>,
    /// Read-only access to the host (to the host in `delegate_to`, if set); unusable for a module that works on the
    /// control machine.
    pub probe: crate::remote::Probe,
    /// Write access to the host; `None` in a check run, so that a check run cannot change anything.
    pub change: Option<crate::remote::Change>,
    /// The play's other hosts.
    pub fleet: &'a dyn Fleet,
    /// The host's variables, for modules that evaluate (`assert`, `debug`, `template`).
    pub scope: &'a dyn crate::playbook::Scope,
    /// The template engine.
    pub templates: &'a crate::playbook::Templates,
    /// The folder of the playbook, which relative local paths start from.
    pub playbook_dir: &'a Path,
    /// The run's own folder on the control machine, for files that the run keeps.
    pub run_dir: PathBuf,
    /// The run's ID.
    pub run: &'a str,
    /// The number of this attempt at the task on this host: more than 1 after a lost connection. Work that an earlier attempt started may still be
    /// running on the host.
    pub attempt: u32,
    /// The ID of the dead run that this run resumes.
    pub resumes: Option<&'a str>,
    /// Whether `--diff` was asked for.
    pub diff: bool,
    /// How many times `-v` was given.
    pub verbosity: u8,
    /// The arguments as written, for the places of the expressions in them (`assert`).
    pub written: &'a crate::inventory::Node,
    /// Whether the run was asked to stop: a wait should then end early and say so.
    pub stopping: &'a (dyn Fn() -> bool + Send + Sync),
    /// Emits an event: `Progress`, `ActBegins` (on disk when it returns; in a check run `ActPlanned` or `WouldRun`), `PathFound`, `Warning`,
    /// `MemberRolled`, `ClusterUpgraded`, `ClusterDowngraded`, `BackupTaken`.
    pub say: &'a (dyn Fn(Kind) -> Result<(), Failure> + Send + Sync),
}

impl Call<'_> {
    /// An argument as text.
    #[must_use]
    pub fn text(&self, name: &str) -> Option<&str> {
        self.args.get(name)?.as_str()
    }

    /// A bool argument; `false` if it is not given.
    #[must_use]
    pub fn flag(&self, name: &str) -> bool {
        self.args.get(name).and_then(Value::as_bool).unwrap_or(false)
    }

    /// Returns the outcome in a check run that cannot tell what the module would do: the task is skipped for `reason`, and a plan names it.
    ///
    /// # Errors
    /// If the event cannot be written.
    pub(crate) fn unforeseen(&self, reason: &str, result: Map<String, Value>) -> Result<Outcome, Failure> {
        (self.say)(Kind::WouldRun { host: self.host.to_owned() })?;
        Ok(Outcome { skipped: Some(reason.to_owned()), result, ..Outcome::default() })
    }
}

impl Failure {
    /// Returns a failure of that kind without return values.
    #[must_use]
    pub fn new(fault: Fault, msg: impl Into<String>) -> Self {
        Self::of(fault, Cause::new(msg))
    }

    /// Returns a failure on a host. `what` says what was expected and found, and in which state the host is.
    #[must_use]
    pub fn on(fault: Fault, host: &str, what: impl Into<String>) -> Self {
        Self::of(fault, Cause::on(host, what))
    }

    /// Returns a failure with this cause.
    #[must_use]
    pub fn of(fault: Fault, cause: Cause) -> Self {
        Self { fault, msg: cause.to_string(), cause: Box::new(cause), result: Map::new(), lost: false }
    }

    /// Sets what the operator should do next.
    #[must_use]
    pub fn with_next(self, next: impl Into<String>) -> Self {
        self.amended(|cause| cause.next = Some(next.into()))
    }

    /// Adds a line that is shown last.
    #[must_use]
    pub fn with_note(self, note: impl Into<String>) -> Self {
        self.amended(|cause| cause.notes.push(note.into()))
    }

    /// Changes the cause, and the message with it.
    #[must_use]
    pub fn amended(mut self, change: impl FnOnce(&mut Cause)) -> Self {
        change(&mut self.cause);
        self.msg = self.cause.to_string();
        self
    }

    /// Returns the failure for a lost connection.
    #[must_use]
    pub fn lost(msg: impl Into<String>) -> Self {
        Self { lost: true, ..Self::new(Fault::Unreachable, msg) }
    }

    /// Sets the `msg` that playbooks see, for those that compare it with Ansible's. Output still shows the cause.
    #[must_use]
    pub fn registered_as(self, msg: impl Into<String>) -> Self {
        Self { msg: msg.into(), ..self }
    }

    /// Marks a failure that is not the module's answer, such as a template that cannot be rendered. `failed_when`, `changed_when` and `until` do not
    /// apply to it.
    #[must_use]
    pub fn unjudged(mut self) -> Self {
        self.result.insert(UNJUDGED.to_owned(), Value::from(true));
        self
    }

    /// Adds return values to the failure.
    #[must_use]
    pub fn with(mut self, result: Map<String, Value>) -> Self {
        self.result = result;
        self
    }
}

/// Returns a refusal with the reason why the host can't be worked on; nothing was changed.
pub(crate) fn refused(host: &str, what: impl std::fmt::Display) -> Failure {
    Failure::on(Fault::Refused, host, what.to_string())
}

impl From<crate::remote::RemoteError> for Failure {
    /// A lost connection and a refused login or `become` have the fault of an unreachable host; anything else is a failed task.
    fn from(error: crate::remote::RemoteError) -> Self {
        use crate::remote::RemoteError;
        use crate::transport::ExecError;
        let fault = match &error {
            RemoteError::Exec(ExecError::Lost { .. } | ExecError::BecomeRefused { .. })
            | RemoteError::Become { .. } => Fault::Unreachable,
            RemoteError::Fenced { .. } => Fault::Locked,
            _ => Fault::Failed,
        };
        let lost = matches!(&error, RemoteError::Exec(ExecError::Lost { .. }));
        let (host, what) = error.host_and_what();
        let cause = Cause { host: host.map(str::to_owned), ..Cause::new(what) };
        let mut failure = Self { lost, ..Self::of(fault, cause) };
        if error.is_refused_become() {
            // `until` must not send a wrong password again.
            failure = failure.unjudged();
            failure.result.insert(BECOME_REFUSED.to_owned(), Value::from(true));
        }
        match error.as_in_ansible() {
            Some(words) => {
                let msg = format!("{words}: {}", failure.msg);
                failure.registered_as(msg)
            }
            None => failure,
        }
    }
}

impl From<&ConnectError> for Failure {
    /// Only a host that does not answer counts as a lost connection; a refused login or host key is not retried.
    fn from(error: &ConnectError) -> Self {
        let fault = match error {
            ConnectError::Unreachable { .. } | ConnectError::NameUnknown { .. } | ConnectError::LoginRefused { .. } => {
                Fault::Unreachable
            }
            ConnectError::HostKey { .. } => Fault::HostKey,
            ConnectError::Config { .. } => Fault::Input,
        };
        let lost = matches!(error, ConnectError::Unreachable { .. });
        let (host, what) = error.host_and_what();
        Self { lost, ..Self::on(fault, host, what) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::remote::RemoteError;
    use crate::transport::ExecError;

    #[test]
    fn the_host_of_an_error_is_a_field_of_its_failure() {
        let error = ConnectError::Unreachable { host: "h1".into(), via: Some("b1".into()), detail: "no route".into() };
        let failure = Failure::from(&error);
        assert_eq!(*failure.cause, Cause::on("h1", "unreachable through b1: no route"));
        assert_eq!((failure.msg, failure.lost), (error.to_string(), true));
        let error = RemoteError::Failed { host: "h1".into(), act: "write /x".into(), detail: "disk full".into() };
        assert_eq!(error.to_string(), "h1: write /x: disk full");
        assert_eq!(*Failure::from(error).cause, Cause::on("h1", "write /x: disk full"));
    }

    #[test]
    fn a_refused_password_is_not_a_lost_connection() {
        let (host, act) = (|| "h1".to_owned(), String::new);
        let lost = ExecError::Lost { host: host(), detail: act(), started: true };
        let wrong = ExecError::BecomeRefused { host: host() };
        let of = |error: RemoteError| {
            let failure = Failure::from(error);
            (failure.fault, failure.lost)
        };
        assert_eq!(of(lost.into()), (Fault::Unreachable, true));
        assert_eq!(of(wrong.into()), (Fault::Unreachable, false));
    }

    #[test]
    fn a_refused_login_is_not_a_lost_connection() {
        let (host, detail) = (|| "h1".to_owned(), || "why".to_owned());
        let silent = Failure::from(&ConnectError::Unreachable { host: host(), via: None, detail: detail() });
        assert_eq!((silent.fault, silent.lost), (Fault::Unreachable, true));
        let refused =
            Failure::from(&ConnectError::LoginRefused { host: host(), user: "ops".to_owned(), detail: detail() });
        assert_eq!((refused.fault, refused.lost), (Fault::Unreachable, false));
    }
}
