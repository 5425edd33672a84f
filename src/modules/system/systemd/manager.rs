//! The systemd that a task addresses: the system's, that of a user, or the unit files of all users.

use crate::events::Fault;
use crate::remote::{Change, Ran, UnitAction, UnitState};
use crate::{Call, Failure};

/// Runs systemctl. It finds a user's systemd by a variable that sudo does not pass on.
const SYSTEMCTL: &str = r#"
[ -n "${XDG_RUNTIME_DIR-}" ] || export XDG_RUNTIME_DIR="/run/user/$(id -u)"
exec systemctl --no-pager --no-ask-password "$@"
"#;

/// The systemd of one call.
#[derive(Clone, Copy)]
pub(super) struct Manager<'a> {
    call: &'a Call<'a>,
    /// The option that selects it.
    scope: &'static str,
}

impl<'a> Manager<'a> {
    pub(super) fn of(call: &'a Call<'a>) -> Self {
        let scope = match call.text("scope") {
            Some("user") => "--user",
            Some("global") => "--global",
            _ => "--system",
        };
        Self { call, scope }
    }

    pub(super) fn is_of_system(self) -> bool {
        self.scope == "--system"
    }

    /// Makes systemd read its files again, and start again, if the task asks for that.
    pub(super) async fn refresh(self) -> Result<(), Failure> {
        let Some(change) = &self.call.change else { return Ok(()) };
        match self.call.flag("daemon_reload") {
            true if self.is_of_system() => change.unit("", UnitAction::DaemonReload, false).await?,
            true => self.change(change, &["daemon-reload"]).await?,
            false => {}
        }
        if self.call.flag("daemon_reexec") {
            self.change(change, &["daemon-reexec"]).await?;
        }
        Ok(())
    }

    /// Returns all properties of a unit.
    pub(super) async fn unit(self, name: &str) -> Result<UnitState, Failure> {
        if self.is_of_system() {
            return Ok(self.call.probe.whole_unit(name).await?);
        }
        // systemctl would take these for a pattern, and act on several units.
        if name.contains(['*', '?', '[']) {
            return Err(Failure::new(Fault::Failed, format!("{name:?} is not a valid unit name")));
        }
        if self.scope == "--user" {
            let ran = self.ask(&["show", "--", name]).await?;
            if ran.success() {
                return Ok(UnitState::from_show(&String::from_utf8_lossy(&ran.stdout)));
            }
            if self.call.text("state").is_some() {
                return Err(self.failed(&["show", name], &ran));
            }
        } else if self.call.text("state").is_some() {
            return Err(Failure::new(
                Fault::Failed,
                "systemd: `scope: global` has no running units, so it takes no `state`",
            ));
        }
        // Without a running systemd, only the files can be asked for.
        let ran = self.ask(&["is-enabled", "--", name]).await?;
        let file = String::from_utf8_lossy(&ran.stdout).trim().to_owned();
        let load = if matches!(file.as_str(), "" | "not-found") { "not-found" } else { "loaded" };
        Ok(UnitState::from_show(&format!("LoadState={load}\nUnitFileState={file}\n")))
    }

    /// Returns the unit with whether it starts at boot, if that `is_needed` and the unit stands for an init script: systemd only calls it `generated`.
    pub(super) async fn with_boot_setting(
        self,
        name: &str,
        unit: &UnitState,
        is_needed: bool,
    ) -> Result<UnitState, Failure> {
        let mut unit = unit.clone();
        if is_needed
            && unit.get("SourcePath").contains("/init.d/")
            && matches!(unit.unit_file_state(), "generated" | "bad" | "")
        {
            let is_enabled = self.ask(&["is-enabled", "--", name]).await?.success();
            unit.properties
                .insert("UnitFileState".to_owned(), if is_enabled { "enabled" } else { "disabled" }.to_owned());
        }
        Ok(unit)
    }

    /// Carries out an action on a unit.
    pub(super) async fn order(
        self,
        change: &Change,
        name: &str,
        action: UnitAction,
        no_block: bool,
    ) -> Result<(), Failure> {
        let forced = self.call.flag("force") && matches!(action, UnitAction::Enable | UnitAction::Mask);
        if self.is_of_system() && !forced {
            return Ok(change.unit(name, action, no_block).await?);
        }
        let options = no_block.then_some("--no-block").into_iter().chain(forced.then_some("--force"));
        self.change(change, &options.chain([action.verb(), "--", name]).collect::<Vec<_>>()).await
    }

    async fn ask(self, words: &[&str]) -> Result<Ran, Failure> {
        Ok(self.call.probe.script("systemctl", SYSTEMCTL, &[&[self.scope], words].concat(), None).await?)
    }

    async fn change(self, change: &Change, words: &[&str]) -> Result<(), Failure> {
        let ran = change.script("systemctl", SYSTEMCTL, &[&[self.scope], words].concat(), None).await?;
        if ran.success() { Ok(()) } else { Err(self.failed(words, &ran)) }
    }

    fn failed(self, words: &[&str], ran: &Ran) -> Failure {
        Failure::on(
            Fault::Failed,
            self.call.host,
            format!("systemctl {} {}: {}", self.scope, words.join(" "), ran.words()),
        )
    }
}
