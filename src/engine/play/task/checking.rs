//! Whether a call only checks, or changes its host: `--check` and `check_mode:` decide.

use crate::engine::check::exempt;
use crate::engine::run::scope::HostScope;
use crate::events::{Fault, Kind};
use crate::modules::arguments::boolean;
use crate::modules::row::{CheckMode, RunsOn};
use crate::modules::{Failure, Outcome};
use crate::remote::Permit;

use super::PreparedTask;

/// What a call may do.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    /// What the run does: it changes hosts, or checks.
    OfRun,
    /// It only checks, in any run (`check_mode: true`).
    Checks,
    /// It runs for real in a check run (`check_mode: false`).
    Exempt,
}

impl PreparedTask<'_> {
    /// Returns the mode of a call, and says what a check run does with `check_mode: false`.
    pub(super) fn mode(&self, scope: &HostScope<'_>) -> Result<Mode, Failure> {
        let options = &self.engine.run.options;
        match self.keyword(scope, |d| d.check_mode.as_ref())?.as_ref().and_then(boolean) {
            Some(true) => Ok(Mode::Checks),
            Some(false) if options.check && !exempt::matters(self.row) => Ok(Mode::Exempt),
            Some(false) if options.check => {
                let warning = exempt::warning(self.task, self.row, options);
                if !self.engine.run.warnings.contains(&warning) {
                    self.engine.warn_once(warning);
                }
                Ok(if exempt::is_run(self.row, options) { Mode::Exempt } else { Mode::OfRun })
            }
            _ => Ok(Mode::OfRun),
        }
    }

    /// Returns the right to change the host, if the call has it.
    pub(super) fn permit(&self, mode: Mode) -> Option<&Permit> {
        match mode {
            Mode::OfRun => self.engine.permit.as_ref(),
            Mode::Exempt if exempt::matters(self.row) => self.engine.exempt_permit.as_ref(),
            Mode::Exempt | Mode::Checks => None,
        }
    }

    /// Returns the outcome of a module that cannot predict its work, if the task only checks.
    pub(super) fn skip_in_check_run(&self, scope: &HostScope<'_>, mode: Mode) -> Result<Option<Outcome>, Failure> {
        let CheckMode::Skipped(reason) = self.row.check else { return Ok(None) };
        if mode == Mode::Exempt || (mode == Mode::OfRun && !self.engine.run.options.check) {
            return Ok(None);
        }
        self.say(Kind::WouldRun { host: scope.host.to_owned() }, mode)?;
        Ok(Some(Outcome { skipped: Some(reason.to_owned()), ..Outcome::default() }))
    }

    /// Emits an event for the module. A plan leaves out a task with `check_mode: true`, since a real run would skip it too.
    pub(super) fn say(&self, kind: Kind, mode: Mode) -> Result<(), Failure> {
        match kind {
            Kind::WouldRun { .. } if mode == Mode::Checks || !self.engine.run.options.check => Ok(()),
            kind => self.engine.say(kind),
        }
    }

    /// Does the work of a call. If a check run changes a host, its journal says so first.
    pub(super) async fn recorded(
        &self,
        host: &str,
        mode: Mode,
        work: impl Future<Output = Result<Outcome, Failure>>,
    ) -> Result<Outcome, Failure> {
        if mode != Mode::Exempt || self.row.place != RunsOn::Host || self.permit(mode).is_none() {
            return work.await;
        }
        self.engine
            .say(Kind::ActBegins { host: host.to_owned(), act: "run a task with `check_mode: false`".to_owned() })?;
        let answer = work.await;
        if !answer.as_ref().is_err_and(|failure| matches!(failure.fault, Fault::Unreachable | Fault::OutcomeUnknown)) {
            self.engine.say(Kind::ActEnded { host: host.to_owned() })?;
        }
        if answer.as_ref().is_ok_and(|outcome| outcome.changed) {
            self.engine.progress(|progress| progress.changed = true);
        }
        answer
    }
}
