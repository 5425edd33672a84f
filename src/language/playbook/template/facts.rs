//! Finds the facts in a text that `setup` gathers from a host.

use std::ops::Range;

use super::syntax::tree::{Argument, Expression, Kind};

/// The prefix of facts that are variables of their own.
const PREFIX: &str = "ansible_";
/// The dictionary of all facts.
const ALL: &str = "ansible_facts";
/// The host's own facts, which keep their prefix in the dictionary.
const OWN: &str = "ansible_local";
/// Entries of the dictionary that have no prefix anywhere.
const WITHOUT_PREFIX: [&str; 3] = ["discovered_interpreter_python", "gather_subset", "module_setup"];

/// The names of the facts of `setup`, without `ansible_`. Each interface is a fact too.
#[doc(hidden)]
pub const GATHERED: &[&str] = &[
    "all_ipv4_addresses",
    "all_ipv6_addresses",
    "apparmor",
    "architecture",
    "bios_date",
    "bios_vendor",
    "bios_version",
    "board_asset_tag",
    "board_name",
    "board_serial",
    "board_vendor",
    "board_version",
    "chassis_asset_tag",
    "chassis_serial",
    "chassis_vendor",
    "chassis_version",
    "cmdline",
    "date_time",
    "default_ipv4",
    "default_ipv6",
    "device_links",
    "devices",
    "distribution",
    "distribution_cpe_name",
    "distribution_file_parsed",
    "distribution_file_path",
    "distribution_file_variety",
    "distribution_major_version",
    "distribution_minor_version",
    "distribution_release",
    "distribution_version",
    "dns",
    "domain",
    "effective_group_id",
    "effective_user_id",
    "env",
    "fibre_channel_wwn",
    "fips",
    "form_factor",
    "fqdn",
    "hostname",
    "hostnqn",
    "interfaces",
    "is_chroot",
    "iscsi_iqn",
    "kernel",
    "kernel_version",
    "loadavg",
    "local",
    "locally_reachable_ips",
    "lsb",
    "lvm",
    "machine",
    "machine_id",
    "memfree_mb",
    "memory_mb",
    "memtotal_mb",
    "mounts",
    "nodename",
    "os_family",
    "pkg_mgr",
    "proc_cmdline",
    "processor",
    "processor_cores",
    "processor_count",
    "processor_nproc",
    "processor_threads_per_core",
    "processor_vcpus",
    "product_name",
    "product_serial",
    "product_uuid",
    "product_version",
    "python",
    "python_version",
    "real_group_id",
    "real_user_id",
    "selinux",
    "selinux_python_present",
    "service_mgr",
    "ssh_host_key_dsa_public",
    "ssh_host_key_dsa_public_keytype",
    "ssh_host_key_ecdsa_public",
    "ssh_host_key_ecdsa_public_keytype",
    "ssh_host_key_ed25519_public",
    "ssh_host_key_ed25519_public_keytype",
    "ssh_host_key_rsa_public",
    "ssh_host_key_rsa_public_keytype",
    "swapfree_mb",
    "swaptotal_mb",
    "system",
    "system_capabilities",
    "system_capabilities_enforced",
    "system_vendor",
    "uptime_seconds",
    "user_dir",
    "user_gecos",
    "user_gid",
    "user_id",
    "user_shell",
    "user_uid",
    "userspace_architecture",
    "userspace_bits",
    "virtualization_role",
    "virtualization_tech_guest",
    "virtualization_tech_host",
    "virtualization_type",
];

/// The beginnings of common names of interfaces, before their numbers.
const INTERFACES: &[&str] = &[
    "bond", "br", "cni", "docker", "em", "eno", "enp", "ens", "enx", "eth", "flannel_", "ib", "p", "tap", "team",
    "tun", "tunl", "virbr", "vlan", "vmbr", "wg", "wlan", "wlp",
];

/// What only interfaces have: a fact with one of these entries is an interface, whatever its name.
const OF_INTERFACES: [&str; 7] = ["ipv4", "ipv4_secondaries", "ipv6", "macaddress", "mtu", "pciid", "promisc"];

/// Whether `setup` gathers a fact with this name, which has no `ansible_`.
#[doc(hidden)]
pub fn is_fact(name: &str) -> bool {
    let is_numbered =
        |first: &&str| name.strip_prefix(*first).is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    GATHERED.binary_search(&name).is_ok() || name == "lo" || INTERFACES.iter().any(is_numbered)
}

/// One use of a fact in a text.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct FactUse {
    /// The variable, or `ansible_facts.NAME`.
    pub written: String,
    /// Its name in `ansible_facts`.
    pub(crate) fact: String,
    pub(crate) range: Range<usize>,
    /// Whether `setup` gathers it.
    pub is_gathered: bool,
    /// Whether the text asks for it with `get`, which returns nothing for a fact that is missing, or takes it from another variable.
    pub(crate) is_optional: bool,
}

/// A name in a chain such as `hostvars[h].ansible_facts.get('fqdn')`; empty if it is computed.
struct Link<'t> {
    name: &'t str,
    span: &'t Range<usize>,
    /// Whether it is asked for with `get`.
    is_optional: bool,
}

/// Returns the names of the chain that ends with this expression.
fn chain(mut last: &Expression) -> Vec<Link<'_>> {
    let mut links = Vec::new();
    loop {
        let (name, span, is_optional, whole) = match &last.kind {
            Kind::Part(whole, key) => (key.as_text(), &key.span, false, Some(&**whole)),
            Kind::Method(method) => match Argument::text_at(&method.arguments, 0).filter(|_| &*method.name == "get") {
                Some((name, span)) => (Some(name), span, true, Some(&method.subject)),
                None => (None, &method.name_span, false, Some(&method.subject)),
            },
            _ => (last.as_name(), &last.span, false, None),
        };
        links.push(Link { name: name.unwrap_or_default(), span, is_optional });
        let Some(whole) = whole else { break };
        last = whole;
    }
    links.reverse();
    links
}

/// Returns each fact of `setup`, and each entry of `ansible_facts`, in the chain that ends with this expression.
pub(super) fn facts(last: &Expression) -> Vec<FactUse> {
    let links = chain(last);
    (0..links.len()).filter_map(|at| one(&links, at)).collect()
}

fn one(links: &[Link<'_>], at: usize) -> Option<FactUse> {
    let link = links.get(at).filter(|link| !link.is_optional)?;
    let is_interface =
        |at: usize| links.get(at + 1).is_some_and(|entry| !entry.is_optional && OF_INTERFACES.contains(&entry.name));
    // `result.ansible_facts` is a part of something else, which may or may not be the variables of a host.
    let is_part = at > 0 && !links.first().is_some_and(|root| matches!(root.name, "hostvars" | "vars"));
    if link.name != ALL {
        let fact = link.name.strip_prefix(PREFIX).filter(|fact| is_fact(fact) || is_interface(at))?;
        let (written, range) = (link.name.to_owned(), link.span.clone());
        return Some(FactUse { written, fact: fact.to_owned(), range, is_gathered: true, is_optional: is_part });
    }
    let Link { name: fact, span, is_optional } = *links.get(at + 1).filter(|entry| !entry.name.is_empty())?;
    let is_gathered = match fact {
        OWN => true,
        "local" => false,
        _ => is_fact(fact) || WITHOUT_PREFIX.contains(&fact) || is_interface(at + 1),
    };
    let (written, range) = (format!("{ALL}.{fact}"), link.span.start..span.end);
    Some(FactUse { written, fact: fact.to_owned(), range, is_gathered, is_optional: is_optional || is_part })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::playbook::Templates;

    fn facts(text: &str, bare: bool) -> Vec<FactUse> {
        Templates::names_in(text, bare).facts.clone()
    }

    #[test]
    fn facts_are_found_in_every_notation() {
        let found = |text: &str| facts(text, true).into_iter().map(|found| found.fact).collect::<Vec<_>>();
        for text in [
            "ansible_facts.os_family == 'Debian'",
            "ansible_facts['os_family'] | default('x')",
            "ansible_facts.get(\"os_family\")",
            "ansible_os_family is defined",
            "hostvars[h].ansible_os_family",
            "hostvars['n1']['ansible_os_family']",
            "hostvars['n1']['ansible_facts']['os_family']",
            "hostvars.n1.ansible_facts.os_family",
        ] {
            assert_eq!(found(text), ["os_family"], "{text}");
        }
        assert_eq!(found("ansible_facts.etcd.pid"), ["etcd"]);
        for text in [
            "ansible_facts",
            "ansible_facts.keys()",
            "ansible_facts[name]",
            "ansible_user",
            "ansible_host",
            "'ansible_fqdn'",
        ] {
            assert_eq!(found(text), [""; 0], "{text}");
        }
        let FactUse { written, range, .. } = facts("a {{ ansible_facts['fqdn'] }}", false).remove(0);
        assert_eq!((written.as_str(), range), ("ansible_facts.fqdn", 5..25));
    }

    #[test]
    fn interfaces_are_facts_whatever_their_names() {
        for text in [
            "ansible_eth0",
            "ansible_br_ex.mtu",
            "ansible_enp0s3",
            "ansible_storage.ipv4.address",
            "ansible_storage['ipv4']['address']",
            "ansible_facts.storage.ipv4.address",
            "ansible_facts['storage']['ipv4']",
            "hostvars[h]['ansible_storage'].macaddress",
            "ansible_facts.ansible_local.site",
        ] {
            assert!(facts(text, true).iter().any(|found| found.is_gathered), "{text}");
        }
        for text in ["ansible_storage", "ansible_facts.storage", "ansible_facts.local.site", "ansible_private_key_file"]
        {
            assert!(!facts(text, true).iter().any(|found| found.is_gathered), "{text}");
        }
        assert!(GATHERED.is_sorted());
    }
}
