//! Hosts and groups that tasks add to the inventory during a run.

use std::path::Path;

use crate::inventory::{Entry, Inventory, InventoryError, Place, Problem, vars_files};

/// A host that is added, or put into more groups.
#[derive(Clone, Debug)]
pub struct Growth {
    /// The host's name.
    pub host: String,
    /// The groups that it is put into; they are created if necessary.
    pub groups: Vec<String>,
    /// Groups that contain these groups.
    pub parents: Vec<String>,
    /// Variables of the host.
    pub vars: Vec<Entry>,
    /// The task that adds it.
    pub place: Place,
}

impl Inventory {
    /// Whether the host is there already, in these groups and with these variables.
    #[must_use]
    pub fn has(&self, growth: &Growth) -> bool {
        let Growth { host, groups, parents, vars, .. } = growth;
        let Some(known) = self.hosts.get(host) else { return false };
        let groups: Vec<String> = groups.iter().map(|group| self.group_name(group).into_owned()).collect();
        let contains = |parent: &String| {
            let parent = self.groups.get(&*self.group_name(parent));
            parent.is_some_and(|parent| groups.iter().all(|group| parent.children.contains_key(group)))
        };
        groups.iter().all(|group| self.groups.get(group).is_some_and(|group| group.hosts.contains(host)))
            && parents.iter().filter(|parent| *parent != "all").all(contains)
            && vars.iter().all(|var| known.vars.get(&var.key).is_some_and(|old| old.to_json() == var.value.to_json()))
    }

    /// Returns the inventory with more hosts and groups.
    ///
    /// # Errors
    /// A name that no host or group may have, or groups that would contain each other.
    pub fn grown(&self, more: &[Growth]) -> Result<Self, Problem> {
        let mut all = self.clone();
        for Growth { host, groups, parents, vars, place } in more {
            for group in groups.iter().chain(parents) {
                all.add_group(group, place)?;
            }
            for parent in parents {
                groups.iter().for_each(|group| all.add_child(parent, group, place));
            }
            if groups.is_empty() {
                all.add_host(host, "ungrouped", None, place, Path::new(""))?;
            }
            for group in groups {
                all.add_host(host, group, None, place, Path::new(""))?;
            }
            for var in vars {
                all.set_host_var(host, &var.key, &var.key_place, var.value.clone())?;
            }
        }
        if let Some(last) = more.last() {
            all.settle(&last.place)?;
            let wrong = |error: InventoryError| Problem::new(&last.place, error.to_string());
            vars_files::read_into(&mut all, Some(self), &mut Vec::new()).map_err(wrong)?;
            let locked = more.iter().flat_map(|growth| all.locked_files(Some(&growth.host))).next();
            locked.map_or(Ok(()), Err)?;
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::Source;
    use crate::inventory::hosts::Surroundings;

    #[test]
    fn a_new_host_is_in_its_groups_and_theirs() {
        let source = Source::new("site.yml", "x");
        let place = Place::new(&source, 0, 1);
        let growth = |host: &str, groups: &[&str], parents: &[&str]| Growth {
            host: host.to_owned(),
            groups: groups.iter().map(|name| (*name).to_owned()).collect(),
            parents: parents.iter().map(|name| (*name).to_owned()).collect(),
            vars: Vec::new(),
            place: place.clone(),
        };
        let first = Inventory::new(Surroundings::default())
            .grown(&[growth("a", &["web"], &["all_web"]), growth("b", &[], &[])])
            .unwrap();
        assert_eq!((first.hosts_of("all_web"), first.hosts_of("ungrouped")), (vec!["a"], vec!["b"]));
        let second = first.grown(&[growth("b", &["web"], &[])]).unwrap();
        assert_eq!((second.hosts_of("web"), second.hosts_of("ungrouped").len()), (vec!["a", "b"], 0));
        assert!(second.grown(&[growth("x y", &[], &[])]).is_err());
    }
}
