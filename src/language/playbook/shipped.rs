//! The playbooks that come with the program, so that it does its main jobs from any folder.

use std::path::{Path, PathBuf};

/// A file that comes with the program: a playbook, or the description of a guard.
#[derive(Clone, Copy, Debug)]
pub struct Shipped {
    /// Its name: that of its file, without `.yml`.
    pub name: &'static str,
    /// Its text.
    pub text: &'static str,
}

macro_rules! shipped {
    ($($name:literal)*) => {
        &[$(Shipped { name: $name, text: include_str!(concat!("../../../playbooks/", $name, ".yml")) }),*]
    };
}

/// All of them, by name.
pub const SHIPPED: &[Shipped] = shipped!(
    "etcd-add" "etcd-backup" "etcd-certificates" "etcd-defrag" "etcd-downgrade" "etcd-health" "etcd-new" "etcd-remove" "etcd-replace" "etcd-restart" "etcd-restore" "etcd-upgrade" "os-upgrade" "ping" "reboot" "restart"
);

/// The folder that their paths name. It exists nowhere, and in it they import each other.
const FOLDER: &str = "<quorate>";

impl Shipped {
    /// The playbook that is called so, with or without `.yml`. A path with a folder names a file, and only the paths in messages name one of these.
    #[must_use]
    pub fn of(path: &Path) -> Option<&'static Self> {
        let name = path.strip_prefix(FOLDER).unwrap_or(path).to_str()?;
        let name = name.strip_suffix(".yml").unwrap_or(name);
        SHIPPED.iter().find(|shipped| shipped.name == name)
    }

    /// The path under which its lines are reported.
    #[must_use]
    pub fn path(&self) -> PathBuf {
        Path::new(FOLDER).join(format!("{}.yml", self.name))
    }

    /// What it is for, in a line: the first one of its text.
    #[must_use]
    pub fn summary(&self) -> &'static str {
        self.text.lines().next().unwrap_or_default().trim_start_matches('#').trim()
    }
}

/// Names that tasks of these playbooks had in earlier releases, and the names that they have now: `--start-at-task` takes both.
const RENAMED: &[(&str, &str)] = &[
    ("What runs", "Gather etcd facts"),
    ("What stands against it", "Preflight checks"),
    ("Back up, prove the backup, carry it off", "Back up, verify and fetch the backup"),
    ("Back up before this hop too", "Back up before this hop"),
    ("Wait until the cluster version has risen", "Wait for the new cluster version"),
    ("Do what the next hop needs", "Prepare the next hop"),
    ("Have the cluster take its data down", "Start etcd's own downgrade"),
    ("Wait until etcd has ended its downgrade", "Wait until etcd has finished its downgrade"),
    ("Give free pages back", "Defragment"),
    ("What it would do", "Show what would be done"),
    ("Every member sound, all of one mind", "All members healthy and in agreement"),
    ("The same program, the same member, the same data", "Check that every member would start unchanged"),
    ("Manifest, checksum, confirmation; no host is contacted", "Check the backup and the confirmation"),
    ("No etcd runs, and all units tell of one cluster", "Check that etcd is stopped on every host"),
    ("From the backup; of 2.x the first host, and each other one joins it", "Restore the member"),
    ("What there is", "Update the package lists"),
    ("Does it ask for a reboot?", "Check whether a reboot is pending"),
    ("Look at this machine", "Look at the control machine"),
    ("What was found, or in a check run nothing", "Collect the results"),
    ("Which place each has in the order", "Decide the order"),
    ("The way there", "Plan the upgrade path"),
    ("The way there", "Plan the downgrade path"),
    ("When certificates end", "Show when certificates expire"),
    ("Certificates that end soon", "Check for certificates that expire soon"),
    ("Why nothing is renewed", "Show why nothing is renewed"),
    ("What clients need", "Show what clients need"),
    ("Name the members in their files", "Update initial-cluster on every member"),
    ("Name the members in the files of the others", "Update initial-cluster on the other members"),
    ("Addresses for clients", "Show the endpoints for clients"),
    (
        "Move a member from the unit of its first start to its usual one",
        "Move a member from its bootstrap unit to its usual unit",
    ),
];

/// Whether a task of these playbooks had that name in an earlier release.
#[must_use]
pub fn was_called(now: &str, then: &str) -> bool {
    RENAMED.iter().any(|(old, new)| *old == then && *new == now)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_playbook_of_the_folder_comes_with_the_program_and_says_what_it_is_for() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../playbooks");
        let mut files: Vec<PathBuf> = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
        files.retain(|path| path.extension().is_some_and(|extension| extension == "yml"));
        files.sort();
        let names: Vec<&str> = files.iter().map(|path| path.file_stem().unwrap().to_str().unwrap()).collect();
        assert_eq!(SHIPPED.iter().map(|shipped| shipped.name).collect::<Vec<_>>(), names);
        for shipped in SHIPPED {
            let summary = shipped.summary();
            assert!(summary.ends_with('.') && summary.len() <= 100, "{}: {summary}", shipped.name);
        }
    }

    #[test]
    fn every_former_task_name_leads_to_an_existing_task() {
        for (old, new) in RENAMED {
            let has = |name: &str| SHIPPED.iter().any(|one| one.text.contains(&format!("    - name: {name}\n")));
            assert!(has(new) && !has(old), "{old} -> {new}");
        }
    }

    #[test]
    fn a_playbook_is_found_by_its_name_and_not_in_other_folders() {
        let name = |path: &str| Shipped::of(Path::new(path)).map(|shipped| shipped.name);
        assert_eq!(name("reboot"), Some("reboot"));
        assert_eq!(name("reboot.yml"), Some("reboot"));
        assert_eq!(name("<quorate>/reboot.yml"), Some("reboot"));
        assert_eq!((name("playbooks/reboot.yml"), name("./reboot"), name("")), (None, None, None));
        assert!(SHIPPED.iter().all(|shipped| Shipped::of(&shipped.path()).is_some()));
    }
}
