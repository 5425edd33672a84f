//! Logins that cannot become root, and so cannot set up a gate: their tasks run only if they cannot stop a member.

use crate::engine::cluster::gates::{is_up, no_gate};
use crate::events::Fault;
use crate::modules::Failure;
use crate::modules::guard::search::Found;
use crate::modules::stops::{Allows, Effects};
use crate::remote::Probe;

use super::Asker;

impl Asker<'_> {
    /// Returns access to the host as root, or the refusal of sudo or su. They are asked once a play, since they log each refusal.
    pub(crate) async fn root(&self, host: &str) -> Result<Result<Probe, Failure>, Failure> {
        let probe = self.fleet.reach(host).await?;
        let members = &self.engine().members;
        if probe.host().user().is_none() || self.acting().reach(host).await?.host().user() == Some("root") {
            return Ok(Ok(probe));
        }
        let key = (host.to_owned(), probe.identity());
        let known = members.state().roots.get(&key).cloned();
        let answer = match known {
            Some(answer) => answer,
            None => match probe.run(&["true"]).await.map_err(Failure::from) {
                Err(failure) if failure.lost || failure.fault == Fault::HostKey => return Err(failure),
                answer => answer.map(drop),
            },
        };
        members.state().roots.insert(key, answer.clone());
        Ok(answer.map(|()| probe))
    }

    /// Checks that a task with this text cannot stop one of the members, as the user of `probe`.
    pub(crate) async fn check_login(
        &self,
        host: &str,
        probe: &Probe,
        found: &Found,
        task: &Effects,
    ) -> Result<(), Failure> {
        let mut units = Vec::new();
        for unit in &found.units {
            // Without dbus, only root can ask systemd.
            if found.carriers.contains(unit) || is_up(probe, unit).await.unwrap_or(true) {
                units.push(unit.clone());
            }
        }
        if units.is_empty() {
            return Ok(());
        }
        let members = &self.engine().members;
        let key = format!("{host} {} {:?}", probe.host().place(), probe.host().user());
        let known = members.state().rights.get(&key).cloned();
        let rights = match known {
            Some(rights) => rights,
            None => probe.rights(&found.units).await?,
        };
        members.state().rights.insert(key, rights.clone());
        if let Some(what) = &rights.polkit {
            return refuse(host, &units, format!("polkit lets it {what}"));
        }
        // A cluster's own tools and docker's socket need no root.
        let ends_container = !found.carriers.is_empty() && task.ends(&["etcd"]);
        if (rights.owns_a_unit && task.kills) || (task.forces && !task.shuts_down) || ends_container {
            return refuse(host, &units, "the task may end the member without root".to_owned());
        }
        if ["sudo -S", "sudo -A", "sudo --stdin", "sudo --askpass"].iter().any(|words| task.mentions(words)) {
            return refuse(host, &units, "the task gives sudo a password".to_owned());
        }
        let mut unknown = Vec::new();
        for rule in &rights.sudo {
            let stops = match Allows::of(rule) {
                Allows::Nothing => false,
                Allows::Anything => true,
                Allows::Units(of) => {
                    let stopped = probe.stopped_by(&of.stopped, &of.started).await?;
                    stopped.iter().chain(&of.stopped).any(|unit| units.contains(unit))
                }
                Allows::Unknown(program) => {
                    unknown.push(program);
                    false
                }
            };
            if stops {
                return refuse(host, &units, format!("sudo lets it run `{rule}`"));
            }
        }
        if unknown.is_empty() {
            return Ok(());
        }
        let rules = format!("sudo lets it run {}, which quorate does not know", unknown.join(", "));
        if task.runs("sudo") || unknown.iter().any(|program| task.runs(program)) {
            return refuse(host, &units, rules);
        }
        self.engine()
            .warn_once(format!("{host}: tasks run without a gate, since the login cannot become root; {rules}"));
        Ok(())
    }
}

fn refuse(host: &str, units: &[String], why: String) -> Result<(), Failure> {
    let why = format!("the login cannot become root, which a gate needs, and {why}");
    Err(no_gate(host, units, &why, "let the login become root, with `-K` if sudo needs a password"))
}
