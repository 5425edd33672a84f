//! The files that systemd reads for etcd's unit: now, and after the files that are swapped with the program are in place.

use crate::etcd::host::facts::Facts;
use crate::etcd::host::wanted::Wanted;
use crate::remote::{Probe, ReadAs, RemotePath, Specifiers};
use crate::{Failure, refused};

/// The files that systemd reads for the unit.
pub(crate) struct Units {
    fragment: RemotePath,
    folder: RemotePath,
    drop_ins: Vec<RemotePath>,
    new: Vec<RemotePath>,
    gone: Vec<RemotePath>,
    touched: bool,
}

impl Units {
    /// Returns the unit's files, with those that are to be swapped with the program.
    pub(crate) fn of(host: &str, facts: &Facts, all: &[Wanted]) -> Result<Self, Failure> {
        let unit = &facts.unit;
        let state = &facts.state;
        let fragment = state.fragment_path().ok_or_else(|| refused(host, format!("{unit} has no unit file")))?;
        let id = Some(state.get("Id")).filter(|id| !id.is_empty()).unwrap_or(unit);
        let folder = RemotePath::root().join("etc/systemd/system").join(&format!("{id}.d"));
        let drop_ins = state.drop_ins();
        let mut units = Self { fragment, folder, drop_ins, new: Vec::new(), gone: Vec::new(), touched: false };
        let in_order = units.drop_ins.is_sorted_by(|a, b| a.name() < b.name());
        for file in all {
            if file.dest == units.fragment && !units.fragment.as_str().starts_with("/etc/") {
                let what = format!(
                    "{} belongs to the vendor and is not replaced; use a drop-in in {}",
                    file.dest, units.folder
                );
                return Err(refused(host, what));
            }
            if !units.owns(&file.dest) {
                continue;
            }
            units.touched = true;
            if file.text.is_none() {
                units.gone.push(file.dest.clone());
                continue;
            }
            if file.dest == units.fragment || units.drop_ins.contains(&file.dest) {
                continue;
            }
            if let Some(other) = units.drop_ins.iter().find(|other| other.name() == file.dest.name()) {
                let what = format!(
                    "{} and {other} are drop-ins with the same name, and systemd reads only one of them; rename it",
                    file.dest
                );
                return Err(refused(host, what));
            }
            units.new.push(file.dest.clone());
        }
        if units.touched && !in_order {
            return Err(refused(host, format!("the drop-ins of {unit} are not read in the order of their names")));
        }
        Ok(units)
    }

    /// Whether systemd itself reads the file: the unit's file, or one of the host's own drop-ins.
    pub(crate) fn owns(&self, path: &RemotePath) -> bool {
        *path == self.fragment
            || (path.parent() == self.folder && path.name().ends_with(".conf") && path.name() != ".conf")
    }

    /// The unit's own file.
    pub(crate) fn fragment(&self) -> &RemotePath {
        &self.fragment
    }

    /// The folder of the host's own drop-ins for the unit.
    pub(crate) fn folder(&self) -> &RemotePath {
        &self.folder
    }

    /// Returns what systemd has read.
    pub(crate) fn now(&self) -> ReadAs {
        ReadAs { fragment: self.fragment.clone(), drop_ins: self.drop_ins.clone() }
    }

    /// Whether any of the files changes with the program.
    pub(crate) fn changes(&self) -> bool {
        self.touched
    }

    /// Returns what systemd must have read once the new files are in place.
    pub(crate) fn then(&self) -> ReadAs {
        let stays = |path: &&RemotePath| !self.gone.contains(path);
        let mut drop_ins: Vec<RemotePath> = self.drop_ins.iter().chain(&self.new).filter(stays).cloned().collect();
        drop_ins.sort_by(|a, b| a.name().cmp(b.name()));
        ReadAs { fragment: self.fragment.clone(), drop_ins }
    }
}

/// Returns the values of the specifiers in these texts of the unit's files.
pub(crate) async fn specifiers(
    probe: &Probe,
    facts: &Facts,
    mut texts: impl Iterator<Item = &str>,
) -> Result<Specifiers, Failure> {
    let id = Some(facts.state.get("Id")).filter(|id| !id.is_empty()).unwrap_or(&facts.unit);
    let specifiers = Specifiers::of(id);
    if !texts.any(Specifiers::may_ask_for_host) {
        return Ok(specifiers);
    }
    Ok(probe.specifiers(specifiers, &facts.state).await?)
}
