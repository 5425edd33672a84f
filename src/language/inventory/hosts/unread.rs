//! Sources that were skipped, as a whole or in part, and whether a cluster may be hidden in them.

use std::path::Path;
use std::sync::Arc;

use super::Inventory;
use crate::inventory::file::{self, FOLDER_DEPTH, is_host_list, meant, sorted};
use crate::inventory::skipped::Unread;
use crate::inventory::vars_files::inventory_bases;
use crate::inventory::{Source, Vault, text_of};

/// Prefixes of the variables by which guards find and ask the members of clusters.
const OF_CLUSTERS: [&str; 2] = ["quorate_", "etcd_"];

/// Whether a source has variables for clusters, or may have. For a path that does not exist, the one that was probably meant counts.
fn may_hide_cluster(unread: &Unread, vault: &Vault) -> bool {
    if unread.is_missing {
        return meant(&unread.source).is_some_and(|meant| may_describe_cluster(&meant, vault, 0));
    }
    !is_host_list(&unread.source) && may_describe_cluster(&unread.source, vault, 0)
}

/// Whether a variable is one by which guards find and ask the members of clusters.
#[doc(hidden)]
#[must_use]
pub fn is_of_clusters(name: &str) -> bool {
    OF_CLUSTERS.iter().any(|prefix| name.starts_with(prefix))
}

impl Inventory {
    /// Returns the sources that were skipped, as a whole or in part. There are none unless the rules allow it.
    #[must_use]
    pub fn unread(&self) -> &[Unread] {
        &self.unread
    }

    /// Whether at least one source was read to its end.
    #[must_use]
    pub const fn has_whole_source(&self) -> bool {
        self.has_whole_source
    }

    /// Whether a guard, or a member of a cluster, may be missing because of a source that was skipped.
    #[must_use]
    pub fn may_lack_cluster(&self) -> bool {
        let around = &self.surroundings;
        if self.unread.is_empty() {
            return false;
        }
        let is_for_plugin = around.rules.has_foreign_plugin() && self.unread.iter().any(|unread| !unread.is_missing);
        if is_for_plugin || self.unread.iter().any(|unread| may_hide_cluster(unread, &around.vault)) {
            return true;
        }
        // This is the same as a run without an inventory.
        if self.is_empty() && self.unread.iter().all(|unread| unread.is_missing) {
            return false;
        }
        // The source may list the members of a group whose variables are elsewhere.
        let own = self.groups.values().map(|group| &group.vars).chain(self.hosts.values().map(|host| &host.vars));
        let bases = inventory_bases(&around.sources).into_iter().chain(around.playbook.iter().cloned());
        let folders = bases.flat_map(|base| [base.join("group_vars"), base.join("host_vars")]);
        own.flat_map(|vars| vars.keys()).any(|name| is_of_clusters(name))
            || folders.filter(|folder| folder.is_dir()).any(|folder| may_describe_cluster(&folder, &around.vault, 0))
    }
}

/// Whether a file or folder mentions variables for clusters, or does not show what it has: a program, a plugin, or something unreadable.
fn may_describe_cluster(path: &Path, vault: &Vault, depth: usize) -> bool {
    if path.is_dir() {
        let Ok(paths) = sorted(path) else { return true };
        return depth > FOLDER_DEPTH || paths.iter().any(|path| may_describe_cluster(path, vault, depth + 1));
    }
    plain_text(path, vault).is_none_or(|source| {
        OF_CLUSTERS.iter().any(|prefix| source.text.contains(prefix))
            || source
                .text
                .lines()
                .any(|line| line.trim_start_matches(['{', ' ']).replace('"', "").starts_with("plugin:"))
    })
}

/// Returns the decrypted text of a file that is not a program.
fn plain_text(path: &Path, vault: &Vault) -> Option<Arc<Source>> {
    let is_small = path.metadata().is_ok_and(|about| about.is_file() && about.len() <= file::MOST_BYTES);
    if !is_small || file::is_program(path).ok()? {
        return None;
    }
    let text = text_of(std::fs::read(path).ok()?);
    let text = text.unwrap_or_else(|odd| String::from_utf8_lossy(odd.as_bytes()).into_owned());
    vault.source(Source::new(path, text)).ok()
}
