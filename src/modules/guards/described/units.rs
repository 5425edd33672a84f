//! Finds out which units of a host are members, and which of them are one member.

use std::collections::HashMap;

use parking_lot::Mutex;

use crate::Failure;
use crate::guards::guard::carriers::Carriers;
use crate::guards::guard::{OnHost, fits_one};
use crate::remote::{Probe, UnitState};

use super::member::Member;
use super::seen::Seat;

/// The units of one member.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Group {
    units: Vec<String>,
    /// Whether they may be only installed: packages bring the units of all roles to every host.
    is_spare: bool,
}

/// What was found on a host.
#[derive(Clone, Debug, Default)]
struct Found {
    /// The names of all units.
    names: Vec<String>,
    groups: Vec<Group>,
}

/// By guard and host; each host is searched once a run.
type Searched = Mutex<HashMap<(String, String), Found>>;

impl Member<'_> {
    fn key(&self) -> (String, String) {
        (self.of.name.clone(), self.host.to_owned())
    }

    /// Returns the units that were found on the host, if it has been searched. A description may know one by another name.
    pub(super) fn found(&self) -> Option<Vec<String>> {
        Some(self.fleet.kept().of::<Searched>().lock().get(&self.key())?.names.clone())
    }

    /// Whether the host has a member of the other one's cluster, or has not been searched.
    pub(super) fn may_be_with(&self, other: &Self) -> bool {
        let cluster = other.cluster().ok();
        self.found().is_none_or(|units| units.iter().any(|unit| self.in_unit(unit).cluster().ok() == cluster))
    }

    /// Returns the units of each member on the host. `known` may have some that the run has installed since the first search.
    pub(super) async fn search(&self, probe: Option<&Probe>, known: &[OnHost]) -> Result<Vec<Vec<String>>, Failure> {
        let kept = self.fleet.kept().of::<Searched>();
        let wanted = self.units()?;
        let before = kept.lock().get(&self.key()).cloned();
        let signs = wanted.concat();
        let is_new = |unit: &&String| before.as_ref().is_none_or(|found| !found.names.contains(unit));
        let new: Vec<&String> =
            known.iter().filter(|on| on.host == self.host).flat_map(|on| &on.units).filter(is_new).collect();
        let reach = || async {
            match probe {
                Some(probe) => Ok(probe.clone()),
                None => self.fleet.probe(self.host).await,
            }
        };
        let mut found = match before {
            Some(found) if new.is_empty() => found,
            before => {
                let probe = reach().await?;
                let (services, apart) = probe.members(&signs, &[]).await?;
                Carriers::note(self.fleet, &apart.carriers);
                let mut names = before.map(|found| found.names).unwrap_or_default();
                names.extend(services.units.into_iter().map(|(unit, _)| unit));
                names.extend(new.into_iter().filter(|unit| fits_one(&signs, unit)).cloned());
                names.sort();
                names.dedup();
                Found { groups: groups(&probe, &names, &wanted).await?, names }
            }
        };
        for group in found.groups.iter_mut().filter(|group| group.is_spare) {
            let probe = reach().await?;
            for unit in &group.units {
                group.is_spare &= !is_used(&probe.unit(unit).await?);
            }
        }
        kept.lock().insert(self.key(), found.clone());
        let mut used: Vec<Vec<String>> =
            found.groups.iter().filter(|group| !group.is_spare).map(|group| group.units.clone()).collect();
        if used.is_empty() && !found.names.is_empty() {
            // The host has a member that is down, in any of these units.
            used.push(found.groups.into_iter().flat_map(|group| group.units).collect());
        }
        Ok(used)
    }
}

fn is_busy(state: &UnitState) -> bool {
    state.is_up() || state.active_state() == "activating" || !matches!(state.get("Job"), "" | "0")
}

fn is_used(state: &UnitState) -> bool {
    is_busy(state) || state.active_state() == "failed" || state.unit_file_state().starts_with("enabled")
}

async fn groups(probe: &Probe, names: &[String], wanted: &[Vec<String>]) -> Result<Vec<Group>, Failure> {
    if names.len() == 1 {
        return Ok(vec![Group { units: names.to_vec(), is_spare: false }]);
    }
    let mut states = Vec::new();
    for name in names {
        states.push((name.clone(), probe.unit(name).await?));
    }
    Ok(grouped(states, wanted))
}

/// Puts the names of one unit together, and the units of one inner list. In each group, the unit comes first in which the member is likely to start.
fn grouped(mut states: Vec<(String, UnitState)>, wanted: &[Vec<String>]) -> Vec<Group> {
    states.sort_by_key(|(name, state)| (name.contains('@'), !is_used(state), name != state.get("Id")));
    let mut groups: indexmap::IndexMap<Result<usize, &str>, Vec<String>> = indexmap::IndexMap::new();
    for (name, state) in &states {
        let names = || state.get("Names").split_whitespace().chain([name.as_str()]);
        let list = wanted.iter().position(|list| list.len() > 1 && names().any(|name| fits_one(list, name)));
        let id = Some(state.get("Id")).filter(|id| !id.is_empty()).unwrap_or(name);
        groups.entry(list.ok_or(id)).or_default().push(name.clone());
    }
    let has_choice = groups.len() > 1;
    groups.into_iter().map(|(key, units)| Group { units, is_spare: has_choice && key.is_ok() }).collect()
}

/// Returns the unit in which a member with several units runs or starts now, if any.
pub(super) async fn in_use<'s>(probe: &Probe, seat: &'s Seat) -> Result<Option<&'s str>, Failure> {
    let mut starts = None;
    for unit in seat.units.iter().filter(|_| seat.units.len() > 1) {
        let state = probe.unit(unit).await?;
        if state.is_up() {
            return Ok(Some(unit));
        }
        starts = starts.or(is_busy(&state).then_some(unit.as_str()));
    }
    Ok(starts)
}

/// Returns the unit that takes over from this one at a restart. An instance such as `mysql@bootstrap` starts the member in a special way, once.
pub(super) fn successor<'s>(seat: &'s Seat, unit: &'s str) -> &'s str {
    let plain = unit.split_once('@').map(|(name, _)| format!("{name}.service"));
    seat.units.iter().find(|other| Some(*other) == plain.as_ref()).map_or(unit, String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each unit is `NAME` or `ALIAS=NAME`; each inner list has its names separated by spaces.
    fn of(units: &[&str], wanted: &[&str]) -> Vec<String> {
        let state = |unit: &&str| {
            let (name, id) = unit.split_once('=').unwrap_or((unit, unit));
            (name.to_owned(), UnitState::from_show(&format!("Id={id}\nNames={id} {name}\n")))
        };
        let wanted: Vec<Vec<String>> = wanted.iter().map(|list| list.split(' ').map(str::to_owned).collect()).collect();
        grouped(units.iter().map(state).collect(), &wanted).iter().map(|group| group.units.join(" ")).collect()
    }

    #[test]
    fn units_are_one_member_by_their_names_or_by_an_inner_list() {
        assert_eq!(of(&["osd@1", "osd@2"], &["osd@*"]), ["osd@1", "osd@2"]);
        assert_eq!(of(&["a", "b"], &["a", "b"]), ["a", "b"]);
        assert_eq!(of(&["mysql=mariadb", "mariadb"], &["mysql", "mariadb"]), ["mariadb mysql"]);
        assert_eq!(of(&["db@first", "db", "other"], &["db db@*", "other"]), ["db db@first", "other"]);
    }
}
