//! `gather_subset`: which facts are wanted.

use crate::inventory::nearest;

use super::texts::{Facts, HostTexts};
use super::{
    disks, distribution, hardware, managers, mounts, network, own_facts, platform, security, system_files,
    virtualization,
};

/// Facts that are gathered together.
pub(super) struct Group {
    /// Its name in `gather_subset`.
    name: &'static str,
    /// The names of its facts that Ansible also takes there.
    also: &'static [&'static str],
    /// Whether it belongs to `min`, which is left out only by name.
    minimal: bool,
    /// The groups that are gathered with it, since Ansible needs their facts for its own.
    needs: &'static [&'static str],
    /// What the question has to look at.
    pub(super) parts: &'static [&'static str],
    /// Makes the facts.
    pub(super) facts: fn(&HostTexts) -> Facts,
}

const fn minimal(name: &'static str, facts: fn(&HostTexts) -> Facts) -> Group {
    Group { name, also: &[], minimal: true, needs: &[], parts: &[], facts }
}

const fn further(name: &'static str, facts: fn(&HostTexts) -> Facts) -> Group {
    Group { minimal: false, ..minimal(name, facts) }
}

const GROUPS: &[Group] = &[
    Group {
        also: &["system", "kernel", "kernel_version", "machine", "machine_id", "architecture", "python_version"],
        parts: &["names", "python"],
        ..minimal("platform", platform::platform)
    },
    Group {
        also: &["distribution_version", "distribution_release", "distribution_major_version", "os_family"],
        ..minimal("distribution", distribution::distribution)
    },
    Group {
        also: &[
            "user_id",
            "user_uid",
            "user_gid",
            "user_gecos",
            "user_dir",
            "user_shell",
            "real_user_id",
            "effective_user_id",
            "effective_group_ids",
        ],
        ..minimal("user", platform::user)
    },
    Group { parts: &["python"], ..minimal("python", platform::python) },
    Group { parts: &["lsb"], ..minimal("lsb", distribution::lsb) },
    Group { parts: &["local"], ..minimal("local", own_facts::own_facts) },
    Group {
        also: &[
            "ssh_host_key_dsa_public",
            "ssh_host_key_rsa_public",
            "ssh_host_key_ecdsa_public",
            "ssh_host_key_ed25519_public",
        ],
        ..minimal("ssh_pub_keys", security::ssh_keys)
    },
    Group { also: &["system_capabilities", "system_capabilities_enforced"], ..minimal("caps", security::capabilities) },
    minimal("apparmor", security::apparmor),
    minimal("cmdline", system_files::command_line),
    minimal("date_time", platform::date_time),
    minimal("dns", system_files::dns),
    minimal("env", platform::environment),
    minimal("fips", security::fips),
    Group { needs: &["distribution"], ..minimal("pkg_mgr", managers::package_manager) },
    minimal("selinux", security::selinux),
    Group { needs: &["platform", "distribution"], ..minimal("service_mgr", managers::service_manager) },
    Group {
        also: &["processor", "processor_cores", "processor_count", "mounts", "devices"],
        needs: &["platform"],
        parts: &["hardware", "devices", "mounts"],
        ..further("hardware", hardware_facts)
    },
    Group {
        also: &["interfaces", "default_ipv4", "default_ipv6", "all_ipv4_addresses", "all_ipv6_addresses"],
        needs: &["platform", "distribution"],
        parts: &["network"],
        ..further("network", network::network)
    },
    Group {
        also: &["virtualization_type", "virtualization_role", "virtualization_tech_guest", "virtualization_tech_host"],
        parts: &["hardware"],
        ..further("virtual", virtualization::virtualization)
    },
    Group { also: &["is_chroot"], ..further("chroot", platform::chroot) },
    further("loadavg", platform::load),
    further("iscsi", system_files::iscsi),
    further("nvme", system_files::nvme),
    further("fibre_channel_wwn", system_files::fibre_channel),
];

/// Names that Ansible takes for facts of other programs, which quorate does not ask.
const OF_OTHERS: [&str; 3] = ["facter", "ohai", "systemd"];

fn hardware_facts(host: &HostTexts) -> Facts {
    let all: [fn(&HostTexts) -> Facts; 5] =
        [hardware::processors, hardware::memory, hardware::machine, disks::disks, mounts::mounts];
    all.into_iter().flat_map(|facts| facts(host)).collect()
}

/// Returns the groups that the words of `gather_subset` ask for, such as `network`, `!hardware`, `min` or `!all`.
///
/// No words mean `all`. Otherwise the words add to `min`, so `!hardware` alone gives only `min`, as in Ansible. What is asked for by name is never left
/// out.
///
/// # Errors
/// A word that asks for an unknown subset, with the nearest known one. As in Ansible, an unknown subset may be excluded.
pub(super) fn chosen<'w>(words: impl IntoIterator<Item = &'w str>) -> Result<Vec<&'static Group>, String> {
    let mut wanted = Vec::new();
    let mut unwanted = Vec::new();
    for word in words {
        let name = word.trim_start_matches('!');
        let is_excluded = name.len() < word.len();
        if !is_excluded && !is_known(name) {
            let near = nearest(name, known()).map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
            return Err(format!("`{name}` is not a subset of facts{near}"));
        }
        if is_excluded { unwanted.push(name) } else { wanted.push(name) }
    }
    let all = (wanted.contains(&"all") && !unwanted.contains(&"all")) || (wanted.is_empty() && unwanted.is_empty());
    let minimal = wanted.contains(&"min") || !unwanted.contains(&"min");
    let named = |names: &[&str], group: &Group| names.iter().any(|name| group.is_called(name));
    let takes_part = |group: &&Group| {
        let in_general = if group.minimal { minimal } else { all };
        named(&wanted, group) || (in_general && !named(&unwanted, group))
    };
    let needed: Vec<&str> = GROUPS.iter().filter(takes_part).flat_map(|group| group.needs).copied().collect();
    Ok(GROUPS.iter().filter(|group| takes_part(group) || needed.contains(&group.name)).collect())
}

/// Returns the first word that names nothing.
pub(super) fn unknown<'w>(words: &[&'w str]) -> Option<&'w str> {
    words.iter().map(|word| word.trim_start_matches('!')).find(|name| !is_known(name))
}

fn known() -> impl Iterator<Item = &'static str> {
    let of_groups = GROUPS.iter().flat_map(|group| std::iter::once(group.name).chain(group.also.iter().copied()));
    of_groups.chain(["all", "min"]).chain(OF_OTHERS)
}

fn is_known(name: &str) -> bool {
    known().any(|known| known == name)
}

impl Group {
    fn is_called(&self, name: &str) -> bool {
        self.name == name || self.also.contains(&name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(words: &[&str]) -> Vec<&'static str> {
        chosen(words.iter().copied()).unwrap().into_iter().map(|group| group.name).collect()
    }

    #[test]
    fn subsets_add_up_and_are_taken_away() {
        let all = names(&["all"]);
        let minimal = names(&["!all"]);
        assert_eq!((all.len(), minimal.len()), (GROUPS.len(), 17));
        assert_eq!(names(&[]), all);
        assert_eq!(names(&["min"]), minimal);
        assert_eq!(names(&["!all", "!any"]), minimal);
        assert_eq!(names(&["!hardware", "!facter"]), minimal);
        assert_eq!(names(&["all", "!hardware"]).len(), all.len() - 1);
        assert_eq!(names(&["network"]), [minimal.clone(), vec!["network"]].concat());
        assert_eq!(names(&["!all", "!min", "network", "virtual"]), ["platform", "distribution", "network", "virtual"]);
        assert_eq!(names(&["!all", "!min", "distribution_version"]), ["distribution"]);
        assert_eq!(names(&["!all", "!min"]), [""; 0]);
        assert_eq!(names(&["all", "!local"]).len(), all.len() - 1);
    }

    #[test]
    fn a_misspelt_subset_is_refused() {
        let why = chosen(["hardwear"]).err().unwrap();
        assert_eq!(why, "`hardwear` is not a subset of facts; did you mean `hardware`?");
    }
}
