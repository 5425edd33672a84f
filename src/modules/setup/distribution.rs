//! Facts about the distribution: its name, its version, and the family that it belongs to.

use serde_json::{Value, json};

use super::texts::{Facts, HostTexts, put};

/// The value of a text that a distribution does not have.
const NONE: &str = "NA";

/// The IDs in os-release, with the names that Ansible gives the distributions.
const NAMES: &[(&str, &str)] = &[
    ("almalinux", "AlmaLinux"),
    ("alpine", "Alpine"),
    ("amzn", "Amazon"),
    ("arch", "Archlinux"),
    ("centos", "CentOS"),
    ("debian", "Debian"),
    ("fedora", "Fedora"),
    ("flatcar", "Flatcar"),
    ("kali", "Kali"),
    ("ol", "OracleLinux"),
    ("raspbian", "Debian"),
    ("rhel", "RedHat"),
    ("rocky", "Rocky"),
    ("ubuntu", "Ubuntu"),
];

/// The IDs in `ID` and `ID_LIKE`, with the names of their families. The first one that fits counts.
const FAMILIES: &[(&str, &str)] = &[
    ("debian", "Debian"),
    ("ubuntu", "Debian"),
    ("rhel", "RedHat"),
    ("centos", "RedHat"),
    ("fedora", "RedHat"),
    ("amzn", "RedHat"),
    ("ol", "RedHat"),
    ("openeuler", "RedHat"),
    ("suse", "Suse"),
    ("sles", "Suse"),
    ("sled", "Suse"),
    ("sles_sap", "Suse"),
    ("opensuse", "Suse"),
    ("arch", "Archlinux"),
    ("archlinux", "Archlinux"),
    ("alpine", "Alpine"),
    ("gentoo", "Gentoo"),
    ("altlinux", "Altlinux"),
    ("mandriva", "Mandrake"),
];

/// The settings of os-release that matter here.
struct Release {
    id: String,
    family: String,
    name: String,
    version: String,
    version_id: String,
    pretty_name: String,
    /// `VERSION_CODENAME`, which may be set and empty.
    codename: Option<String>,
    cpe_name: Option<String>,
}

impl Release {
    fn read(host: &HostTexts) -> Option<Self> {
        let path = ["/etc/os-release", "/usr/lib/os-release"].into_iter().find(|path| host.file(path).is_some())?;
        let text = |name: &str| host.setting(path, name).unwrap_or_default();
        let id = text("ID").to_ascii_lowercase();
        let like = text("ID_LIKE").to_ascii_lowercase();
        let of = |id: &str| FAMILIES.iter().find(|(known, _)| *known == id).map(|(_, family)| *family);
        let family = of(&id).or_else(|| like.split_whitespace().find_map(of)).unwrap_or_default().to_owned();
        let name = text("NAME");
        let version = text("VERSION");
        let version_id = text("VERSION_ID");
        let pretty_name = text("PRETTY_NAME");
        let codename = host.setting(path, "VERSION_CODENAME");
        let cpe_name = host.setting(path, "CPE_NAME");
        Some(Self { id, family, name, version, version_id, pretty_name, codename, cpe_name })
    }

    /// Returns Ansible's name for the distribution: its own name, where Ansible has no other.
    fn distribution(&self) -> &str {
        match NAMES.iter().find(|(id, _)| *id == self.id) {
            Some((_, name)) => name,
            None => self.name.trim_end_matches(" Linux").trim_end_matches(" GNU/Linux"),
        }
    }

    /// Returns the codename: `bookworm`, `Ootpa`, or, in SUSE's family, the number of the service pack.
    fn codename(&self, host: &HostTexts) -> String {
        if self.family == "Suse" {
            let minor = self.version_id.split_once('.').map_or("0", |(_, minor)| minor);
            return if self.name.contains("Tumbleweed") { String::new() } else { minor.to_owned() };
        }
        if self.name == "CentOS Stream" {
            return "Stream".to_owned();
        }
        if let Some(codename) = &self.codename {
            return codename.clone();
        }
        let of_lsb = host.setting("/etc/lsb-release", "DISTRIB_CODENAME");
        let in_brackets = || Some(self.version.split_once('(')?.1.split_once(')')?.0.to_owned());
        // `Debian GNU/Linux trixie/sid`
        let in_name = || self.pretty_name.rsplit(' ').next()?.split('/').next().map(ToOwned::to_owned);
        let found = match self.family.as_str() {
            "Debian" => in_brackets().or(of_lsb).or_else(in_name),
            // lsb_release prints this for them.
            "Archlinux" | "Gentoo" => host.setting("/etc/lsb-release", "DISTRIB_ID").map(|_| "n/a".to_owned()),
            _ => in_brackets(),
        };
        found.unwrap_or_else(|| NONE.to_owned())
    }

    fn version(&self, host: &HostTexts) -> String {
        let own = match self.id.as_str() {
            // It has the number of the point release, which os-release lacks.
            "debian" | "raspbian" => host.file("/etc/debian_version").map(ToOwned::to_owned),
            "centos" => host.file("/etc/centos-release").and_then(|text| {
                let version = text.split_whitespace().find(|word| word.starts_with(|c: char| c.is_ascii_digit()))?;
                Some(version.split('.').take(2).collect::<Vec<_>>().join("."))
            }),
            "alpine" => host.file("/etc/alpine-release").map(ToOwned::to_owned),
            "arch" => host.setting("/etc/lsb-release", "DISTRIB_RELEASE"),
            _ => None,
        };
        let own = own.unwrap_or_else(|| self.version_id.clone());
        if own.is_empty() { NONE.to_owned() } else { own }
    }

    /// Returns the file that names the distribution, and the name of its kind.
    fn file(&self, host: &HostTexts) -> (&'static str, &'static str) {
        let files = [
            ("centos", "/etc/centos-release", "CentOS"),
            ("alpine", "/etc/alpine-release", "Alpine"),
            ("arch", "/etc/arch-release", "Archlinux"),
        ];
        if let Some((_, path, kind)) = files.into_iter().find(|(id, ..)| *id == self.id) {
            return (path, kind);
        }
        match self.family.as_str() {
            "RedHat" if host.file("/etc/redhat-release").is_some() => ("/etc/redhat-release", "RedHat"),
            "Debian" => ("/etc/os-release", "Debian"),
            "Suse" => ("/etc/os-release", "SUSE"),
            _ => ("/etc/os-release", NONE),
        }
    }
}

/// Returns the name of the distribution's family, such as `Debian`.
pub(super) fn family(host: &HostTexts) -> Option<String> {
    let release = Release::read(host)?;
    Some(if release.family.is_empty() { release.distribution().to_owned() } else { release.family })
}

/// Returns the first number of the version, if the distribution has this ID.
pub(super) fn major_version(host: &HostTexts, id: &str) -> Option<u32> {
    let release = Release::read(host).filter(|release| release.id == id)?;
    release.version_id.split('.').next()?.parse().ok()
}

/// `distribution`, `distribution_version`, `os_family` and others.
pub(super) fn distribution(host: &HostTexts) -> Facts {
    let mut facts = Facts::new();
    let Some(release) = Release::read(host) else { return facts };
    let version = release.version(host);
    let (path, kind) = release.file(host);
    let mut numbers = version.split('.');
    put(&mut facts, "distribution_major_version", numbers.next());
    if release.id == "debian" {
        put(&mut facts, "distribution_minor_version", numbers.next());
    }
    put(&mut facts, "os_family", family(host));
    facts.insert(
        "distribution_cpe_name".to_owned(),
        Value::from(release.cpe_name.clone().filter(|name| !name.is_empty())),
    );
    for (name, value) in [
        ("distribution", release.distribution()),
        ("distribution_release", release.codename(host).as_str()),
        ("distribution_version", version.as_str()),
        ("distribution_file_path", path),
        ("distribution_file_variety", kind),
    ] {
        facts.insert(name.to_owned(), Value::from(value));
    }
    facts.insert("distribution_file_parsed".to_owned(), Value::from(true));
    facts
}

/// `lsb`: what `lsb_release` prints. On Debian it is known without that program.
pub(super) fn lsb(host: &HostTexts) -> Facts {
    let of_file = |name: &str| host.setting("/etc/lsb-release", name);
    let said = host.output("lsb");
    let said = |name: &str| said.lines().find_map(|line| line.strip_prefix(name)).map(|value| value.trim().to_owned());
    let found = if let Some(id) = said("Distributor ID:") {
        Some((id, said("Description:"), said("Release:"), said("Codename:")))
    } else if let Some(id) = of_file("DISTRIB_ID") {
        let description = of_file("DISTRIB_DESCRIPTION");
        let release = of_file("DISTRIB_RELEASE");
        Some((id, description, release, of_file("DISTRIB_CODENAME")))
    } else {
        Release::read(host).filter(|release| release.id == "debian").map(|release| {
            let number = if release.version_id.is_empty() { "n/a".to_owned() } else { release.version_id.clone() };
            let codename = release.codename(host);
            ("Debian".to_owned(), Some(release.pretty_name), Some(number), Some(codename))
        })
    };
    let mut lsb = Facts::new();
    if let Some((id, description, release, codename)) = found {
        put(&mut lsb, "id", Some(id));
        put(&mut lsb, "description", description.map(|text| text.trim_matches('"').to_owned()));
        put(&mut lsb, "major_release", release.as_deref().and_then(|text| text.split('.').next()));
        put(&mut lsb, "release", release);
        put(&mut lsb, "codename", codename);
    }
    Facts::from_iter([("lsb".to_owned(), json!(lsb))])
}

#[cfg(test)]
mod tests;
