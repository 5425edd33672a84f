//! `package_facts`: lists the installed packages in a fact.
//!
//! Differs from Ansible: the host needs no Python library; the package managers of BSD are not asked.

use std::collections::HashMap;

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::Fault;
use crate::remote::RunOptions;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// Lists the packages of the first manager in the arguments that is there and has any, or of all if `$1` is `all`. Each list starts with a line with `@`
/// and the manager's name.
const LOOK: &str = r#"
strategy=$1
shift
LC_ALL=C
export LC_ALL
for manager; do
    case $manager in portage) program=qlist ;; apt) program=dpkg-query ;; *) program=$manager ;; esac
    command -v "$program" >/dev/null || continue
    case $manager in
    apt)
        list=$(dpkg-query -W -f '${db:Status-Status}\t${Package}\t${Version}\t${Architecture}\t${Section}\n' | grep -v -e '^not-installed' -e '^config-files') ;;
    rpm) list=$(rpm -qa --qf '%{NAME}|%{VERSION}|%{RELEASE}|%{EPOCH}|%{ARCH}\n') ;;
    pacman) list=$(pacman -Qi) ;;
    apk) list=$(sed -n '/^[PV]:/p' /lib/apk/db/installed 2>/dev/null || sed -n '/^[PV]:/p' /usr/lib/apk/db/installed) ;;
    portage) list=$(qlist -Iv | xargs -n 1024 qatom) ;;
    esac
    [ -n "$list" ] || continue
    [ "$manager" != apt ] || printf '%s\n' @architecture "$(dpkg --print-architecture)"
    printf '%s\n' "@$manager" "$list"
    if [ "$manager" = apt ] && command -v apt-cache >/dev/null; then
        echo @sources
        apt-cache policy
        echo @versions
        dpkg-query -W -f '${Package}:${Architecture}\n' | sed 's/:all$//' | xargs apt-cache policy
    fi
    [ "$strategy" = all ] || break
done
"#;
/// Thousands of packages and their sources have a few megabytes.
const CAP: usize = 64 * 1024 * 1024;
/// The managers in the order in which they are tried.
const MANAGERS: [&str; 5] = ["apk", "apt", "pacman", "portage", "rpm"];

/// The table row of `package_facts`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("manager", Shape::List, "the package managers: auto, apk, apt, pacman, portage or rpm")
            .default("auto"),
        Argument::new("strategy", Shape::Text, "ask the first manager that has packages, or all")
            .choices(&["all", "first"])
            .default("first"),
    ],
    facts: &["packages"],
    check: CheckMode::Runs,
    module: Some(&PackageFacts),
    ..Row::new("package_facts", "lists the installed packages in the fact `packages`")
};

struct PackageFacts;

impl Module for PackageFacts {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let failed = |what: String| Failure::on(Fault::Failed, call.host, format!("package_facts: {what}"));
            let mut args = vec![call.text("strategy").unwrap_or_default()];
            for name in call.args.get("manager").and_then(Value::as_array).into_iter().flatten() {
                let name = name.as_str().unwrap_or_default().to_lowercase();
                match name.as_str() {
                    "auto" => args.extend(MANAGERS),
                    "dnf" | "dnf5" | "yum" | "zypper" => args.push("rpm"),
                    _ => match MANAGERS.into_iter().find(|known| *known == name) {
                        Some(known) => args.push(known),
                        None => return Err(failed(format!("Unsupported package managers requested: {name}"))),
                    },
                }
            }
            let mut seen = Vec::new();
            args.retain(|name| {
                !seen.contains(name) && {
                    seen.push(name);
                    true
                }
            });
            let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
            let ran = call.probe.script_with("list the packages", LOOK, &args, options).await?;
            let found = packages(&String::from_utf8_lossy(&ran.stdout));
            if found.is_empty() || ran.cut {
                let why = if ran.stderr.is_empty() { String::new() } else { format!(": {}", ran.words()) };
                return Err(failed(format!("none of the supported package managers lists any packages{why}")));
            }
            let result = Map::from_iter([("ansible_facts".to_owned(), json!({ "packages": found }))]);
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Returns the installed versions of each package by its name.
fn packages(text: &str) -> Map<String, Value> {
    let mut found: Map<String, Value> = Map::new();
    let mut parts: Vec<(&str, Vec<&str>)> = Vec::new();
    for line in text.lines() {
        match (line.strip_prefix('@'), parts.last_mut()) {
            (Some(name), _) => parts.push((name, Vec::new())),
            (None, Some((_, lines))) => lines.push(line),
            (None, None) => {}
        }
    }
    let part = |name: &str| parts.iter().find(|(known, _)| *known == name).map_or(&[][..], |(_, lines)| lines);
    let native = part("architecture").first().copied().unwrap_or_default();
    let origins = origins(part("sources"), part("versions"));
    for (manager, lines) in &parts {
        let all = match *manager {
            "apt" => lines.iter().filter_map(|line| deb(line, native, &origins)).collect(),
            "rpm" => lines.iter().filter_map(|line| rpm(line)).collect(),
            "pacman" => pacman(lines),
            "apk" => apk(lines),
            "portage" => lines.iter().map(|line| ebuild(line)).collect(),
            _ => Vec::new(),
        };
        for mut package in all {
            package.insert("source".to_owned(), Value::from(*manager));
            let name = package.get("name").and_then(Value::as_str).unwrap_or_default().to_owned();
            let versions = found.entry(name).or_insert_with(|| Value::Array(Vec::new()));
            if let Value::Array(versions) = versions {
                versions.push(Value::Object(package));
            }
        }
    }
    found
}

type Package = Map<String, Value>;

fn package(fields: &[(&str, &str)]) -> Package {
    fields.iter().map(|(name, value)| ((*name).to_owned(), Value::from(*value))).collect()
}

fn deb(line: &str, native: &str, origins: &HashMap<&str, &str>) -> Option<Package> {
    let fields: Vec<&str> = line.split('\t').collect();
    let [_, name, version, arch, section] = fields.as_slice() else { return None };
    // A package of another architecture has that in its name.
    let full = if [native, "all"].contains(arch) { (*name).to_owned() } else { format!("{name}:{arch}") };
    let origin = origins.get(full.as_str()).copied().unwrap_or_default();
    let fields =
        [("name", full.as_str()), ("version", version), ("arch", arch), ("category", section), ("origin", origin)];
    Some(package(&fields))
}

/// Returns where each installed package comes from, by what `apt-cache policy` says of the sources and of the packages.
fn origins<'t>(sources: &[&'t str], versions: &[&'t str]) -> HashMap<&'t str, &'t str> {
    // ` 500 http://… Packages` and `     release o=Debian,…`; versions name the same source.
    let source = |line: &'t str| line.trim().split_once(' ').map(|(_, source)| source);
    let mut known = HashMap::new();
    let mut last = None;
    for line in sources {
        if let Some(release) = line.trim().strip_prefix("release ") {
            let origin = release.split(',').find_map(|field| field.strip_prefix("o="));
            known.extend(last.zip(origin));
        } else {
            last = source(line);
        }
    }
    let mut found = HashMap::new();
    let mut name = "";
    let mut is_next = false;
    for line in versions {
        if !line.starts_with(' ') {
            name = line.trim_end_matches(':');
        } else if is_next {
            found.extend(source(line).and_then(|source| known.get(source)).map(|origin| (name, *origin)));
        }
        is_next = line.starts_with(" *** ");
    }
    found
}

fn rpm(line: &str) -> Option<Package> {
    let fields: Vec<&str> = line.split('|').map(|field| if field == "(none)" { "None" } else { field }).collect();
    let [name, version, release, epoch, arch] = fields.as_slice() else { return None };
    let fields = [("name", *name), ("version", version), ("release", release), ("epoch", epoch), ("arch", arch)];
    Some(package(&fields))
}

/// Reads the blocks of `pacman -Qi`; a value may go on in indented lines.
fn pacman(lines: &[&str]) -> Vec<Package> {
    let mut all: Vec<HashMap<&str, String>> = Vec::new();
    let mut last = "";
    for line in lines {
        match line.split_once(" : ").filter(|_| !line.starts_with(' ')) {
            Some((key, value)) => {
                last = key.trim();
                if last == "Name" {
                    all.push(HashMap::new());
                }
                all.last_mut().map(|fields| fields.insert(last, value.to_owned()));
            }
            None => {
                if let Some(value) = all.last_mut().and_then(|fields| fields.get_mut(last)) {
                    value.push_str("  ");
                    value.push_str(line.trim());
                }
            }
        }
    }
    let read = |fields: HashMap<&str, String>| {
        let field = |name| fields.get(name).map_or("", String::as_str).trim();
        let mut found =
            package(&[("name", field("Name")), ("version", field("Version")), ("arch", field("Architecture"))]);
        let provides = field("Provides").split_whitespace().map(|name| name.split('=').next().unwrap_or(name));
        let provides = if field("Provides") == "None" { Value::Null } else { provides.collect() };
        found.insert("provides".to_owned(), provides);
        found
    };
    all.into_iter().map(read).collect()
}

/// Reads the lines `P:name` and `V:version-release` of apk's database.
fn apk(lines: &[&str]) -> Vec<Package> {
    let mut found = Vec::new();
    let mut name = "";
    for line in lines {
        if let Some(own) = line.strip_prefix("P:") {
            name = own;
        } else if let Some(full) = line.strip_prefix("V:") {
            let (version, release) = full.rsplit_once('-').unwrap_or((full, ""));
            found.push(package(&[("name", name), ("version", version), ("release", release)]));
        }
    }
    found
}

/// Reads a line of `qatom`.
fn ebuild(line: &str) -> Package {
    let names = ["category", "name", "version", "ebuild_revision", "slots", "prefixes", "sufixes"];
    package(&names.into_iter().zip(line.split_whitespace()).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packages_of_debian_have_their_origin() {
        let text = "@architecture\namd64\n@apt\ninstalled\ta\t1.0\tamd64\tadmin\ninstalled\ta\t1.0\ti386\tadmin\n\
                    installed\tb\t2\tall\tnet\n@sources\nPackage files:\n 100 /var/lib/dpkg/status\n     release a=now\n \
                    500 http://h/debian s/main amd64 Packages\n     release v=12,o=Debian,a=stable\n     origin h\n\
                    @versions\na:\n  Installed: 1.0\n  Version table:\n     2.0 500\n        500 http://x s/main amd64 Packages\n \
                    *** 1.0 500\n        500 http://h/debian s/main amd64 Packages\n        100 /var/lib/dpkg/status\n\
                    b:\n *** 2 100\n        100 /var/lib/dpkg/status\n";
        let expected = json!({
            "a": [{"name": "a", "version": "1.0", "arch": "amd64", "category": "admin", "origin": "Debian", "source": "apt"}],
            "a:i386": [{"name": "a:i386", "version": "1.0", "arch": "i386", "category": "admin", "origin": "", "source": "apt"}],
            "b": [{"name": "b", "version": "2", "arch": "all", "category": "net", "origin": "", "source": "apt"}],
        });
        assert_eq!(Value::Object(packages(text)), expected);
    }

    #[test]
    fn packages_of_other_systems_are_read() {
        let text = "@rpm\nkernel|6.1|1.el9|(none)|x86_64\nkernel|6.2|1.el9|1|x86_64\n";
        let kernel = |version, epoch| json!({"name": "kernel", "version": version, "release": "1.el9", "epoch": epoch, "arch": "x86_64", "source": "rpm"});
        assert_eq!(Value::Object(packages(text)), json!({"kernel": [kernel("6.1", "None"), kernel("6.2", "1")]}));
        let text = "@apk\nP:musl\nV:1.2.4-r2\n@pacman\nName            : bash\nVersion         : 5.2-1\nArchitecture    : x86_64\n\
                    Provides        : sh=1  posix\n                  more\n\nName            : nano\nVersion         : 7-1\n\
                    Architecture    : any\nProvides        : None\n@portage\napp-shells bash 5.2 r1\n";
        let expected = json!({
            "musl": [{"name": "musl", "version": "1.2.4", "release": "r2", "source": "apk"}],
            "bash": [
                {"name": "bash", "version": "5.2-1", "arch": "x86_64", "provides": ["sh", "posix", "more"], "source": "pacman"},
                {"category": "app-shells", "name": "bash", "version": "5.2", "ebuild_revision": "r1", "source": "portage"},
            ],
            "nano": [{"name": "nano", "version": "7-1", "arch": "any", "provides": null, "source": "pacman"}],
        });
        assert_eq!(Value::Object(packages(text)), expected);
    }
}
