//! Finds the members on a host: those in units, and etcd that runs apart from them.

use crate::remote::{Apart, Probe, Runtime};
use crate::{Failure, Fleet};

use super::carriers::Carriers;
use super::unasked::Unasked;
use super::{AnyTask as _, OnHost, fits_one};

/// What was found on a host.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct Found {
    /// Whether the login is root without `become`.
    pub as_root: bool,
    /// The units of members.
    pub units: Vec<String>,
    /// The units among them that a description names, and whose member is in a container. It may stop, and go on, without its unit.
    pub carriers: Vec<String>,
    /// A member that no guard can ask.
    pub unasked: Option<Unasked>,
    pub apart: Apart,
}

impl Found {
    /// Searches the host.
    pub async fn on(fleet: &dyn Fleet, host: &str, probe: &Probe) -> Result<Self, Failure> {
        let Some(guards) = fleet.guards() else { return Ok(Self::default()) };
        let signs = guards.signs(fleet, host);
        let (services, apart) = probe.members(&signs.units, &signs.programs).await?;
        let on = OnHost { host: host.to_owned(), units: services.units.into_iter().map(|(unit, _)| unit).collect() };
        guards.learn_names(fleet, probe, &on).await?;
        let described = if apart.carriers.is_empty() { Vec::new() } else { guards.described_units(fleet, host) };
        let (carriers, others): (Vec<String>, _) =
            apart.carriers.iter().cloned().partition(|unit| fits_one(&described, unit));
        Carriers::note(fleet, &carriers);
        // A unit that runs pods says nothing about a container beside them.
        let of_pods = |unit: &String| unit == "kubelet.service" || unit.starts_with("rke2") || unit.starts_with("k3s");
        let is_asked = |runtime: &Runtime| match runtime {
            Runtime::Pod | Runtime::K3s => carriers.iter().any(of_pods),
            Runtime::Docker | Runtime::Podman => !carriers.iter().all(of_pods),
            Runtime::Process => false,
        };
        let runtime = apart.members.iter().map(|(runtime, _)| *runtime).find(|runtime| !is_asked(runtime));
        Ok(Self {
            as_root: services.as_root && probe.host().user().is_none(),
            units: on.units,
            unasked: runtime.map(|runtime| Unasked { runtime, units: others }),
            carriers,
            apart,
        })
    }

    pub fn has_members(&self) -> bool {
        !self.units.is_empty() || self.unasked.is_some()
    }

    /// Returns the units whose members a guard can ask.
    pub fn asked(&self) -> Vec<String> {
        let is_asked = |unit: &&String| self.unasked.as_ref().is_none_or(|unasked| !unasked.units.contains(unit));
        self.units.iter().filter(is_asked).cloned().collect()
    }
}
