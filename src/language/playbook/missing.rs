//! What helps when a playbook names a module, filter, test or lookup that quorate does not have.

use crate::ansible::{Ansible, Kind};
use crate::inventory::nearest;

/// Returns what to do about a name that neither quorate nor the installed ansible-core has, or why no ansible-core could be asked.
pub(super) fn help(ansible: &Ansible, kind: Kind, name: &str) -> String {
    let neither = || "neither quorate nor the installed ansible-core has it".to_owned();
    let found = match name.rsplit_once('.') {
        Some((collection, own)) if collection.matches('.').count() == 1 => {
            ansible.names(kind, collection).map(|names| match names {
                None => format!("install its collection: `ansible-galaxy collection install {collection}`"),
                Some(names) => match nearest(own, names.iter().map(String::as_str)) {
                    Some(near) => format!("did you mean `{collection}.{near}`?"),
                    None => format!("the installed collection `{collection}` does not have it"),
                },
            })
        }
        _ => ansible.find(kind, name, &[], &[]).map(|_| neither()),
    };
    found.unwrap_or_else(|why| needs_ansible(&why))
}

/// Says that only ansible-core could have it, and why it can't be asked.
pub(super) fn needs_ansible(why: &str) -> String {
    format!("this needs ansible-core, but {why}")
}
