//! What a Debian host knows about its packages and its package lists.

use std::collections::{BTreeMap, BTreeSet};

use crate::events::Fault;
use crate::remote::RunOptions;
use crate::{Call, Failure};

use super::version::{Spec, Version};

/// Prints all that a task needs to know. `$1` is the default release, or empty; the others are names and patterns of packages.
const ASK: &str = r#"
set -f
export LC_ALL=C
release=$1
shift
lists=/var/lib/apt/lists
updated=$(stat -c '%Y %y' /var/lib/apt/periodic/update-success-stamp 2>/dev/null || stat -c '%Y %y' "$lists" 2>/dev/null)
printf 'updated\t%s\nstamp\t%s\nnow\t%s\n' "${updated%% *}" "$updated" "$(date +%s)"
[ ! -d "$lists" ] || printf 'lists\n'
! command -v aptitude >/dev/null || printf 'aptitude\n'
[ $# -gt 0 ] || exit 0
all=
for word; do
    case $word in
    *[*?[!]* | *]*)
        [ -n "$all" ] || all=$(apt-cache pkgnames)
        for name in $all; do
            case $name in
            $word) printf 'match\t%s\t%s\n' "$word" "$name"; set -- "$@" "$name" ;;
            esac
        done
        ;;
    esac
done
dpkg-query -W -f 'status\t${binary:Package}\t${db:Status-Abbrev}\t${Version}\n' -- "$@" 2>/dev/null
apt-mark showauto -- "$@" 2>/dev/null | sed 's/^/auto	/'
printf 'policy\n'
if [ -n "$release" ]; then
    exec apt-cache -o "APT::Default-Release=$release" policy -- "$@"
fi
exec apt-cache policy -- "$@"
"#;

/// Prints `VIRTUAL<tab>PROVIDER` for the packages that provide those in the arguments.
const PROVIDERS: &str = r#"
export LC_ALL=C
apt-cache showpkg -- "$@" | awk '
    /^Package: / { name = $2; inside = 0; next }
    /^Reverse Provides:/ { inside = 1; next }
    inside && NF { print name "\t" $1 }'
"#;

/// How much output is kept: a pattern may match thousands of packages.
const CAP: usize = 32 * 1024 * 1024;

/// A host's packages, as far as a task asks about them.
#[derive(Debug, Default)]
pub(super) struct Packages {
    /// When the package lists were updated, in seconds since 1970; 0 if unknown.
    pub(super) updated: i64,
    /// That time as a text, with the fraction of its second.
    pub(super) stamp: String,
    /// The host's clock, in seconds since 1970.
    pub(super) now: i64,
    /// Whether the folder for package lists exists.
    pub(super) lists: bool,
    /// Whether `aptitude` is installed.
    pub(super) aptitude: bool,
    /// The names that each pattern matches.
    matches: BTreeMap<String, BTreeSet<String>>,
    /// The packages by name; an architecture is part of the name if it is not the host's own.
    known: BTreeMap<String, Package>,
}

/// A package that apt knows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Package {
    /// The version that is installed.
    pub(super) installed: Option<String>,
    /// Whether the package was removed, but its configuration files were kept.
    pub(super) leftovers: bool,
    /// Whether it was installed only because others depend on it.
    pub(super) automatic: bool,
    /// The version that apt would install.
    pub(super) candidate: Option<String>,
    /// All versions, the latest first; none for a virtual package.
    pub(super) versions: Vec<String>,
}

impl Packages {
    /// Asks the host about the packages with these names; they may be patterns.
    pub(super) async fn ask(call: &Call<'_>, names: &[&str]) -> Result<Self, Failure> {
        let mut args = vec![call.text("default_release").unwrap_or_default()];
        args.extend_from_slice(names);
        let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
        let ran = call.probe.script_with("read the state of packages", ASK, &args, options).await?;
        if !ran.success() {
            return Err(Failure::on(Fault::Failed, call.host, format!("apt-cache failed: {}", ran.words())));
        }
        Ok(Self::parse(&String::from_utf8_lossy(&ran.stdout)))
    }

    fn parse(text: &str) -> Self {
        let mut found = Self::default();
        let mut lines = text.lines();
        let own = |name: &str| name.to_owned();
        for line in lines.by_ref() {
            match line.split('\t').collect::<Vec<_>>().as_slice() {
                ["updated", time] => found.updated = time.parse().unwrap_or(0),
                ["stamp", time] => found.stamp = own(time),
                ["now", time] => found.now = time.parse().unwrap_or(0),
                ["lists"] => found.lists = true,
                ["aptitude"] => found.aptitude = true,
                ["match", pattern, name] => {
                    found.matches.entry(own(pattern)).or_default().insert(own(name));
                }
                ["auto", name] => found.known.entry(own(name)).or_default().automatic = true,
                // The first letter is what is wanted, and the second what is.
                ["status", name, state, version] => {
                    let package = found.known.entry(own(name)).or_default();
                    package.installed = (state.chars().nth(1) == Some('i')).then(|| own(version));
                    package.leftovers = state.chars().nth(1) == Some('c');
                }
                ["policy"] => break,
                _ => {}
            }
        }
        let mut name = String::new();
        let mut listed = BTreeSet::new();
        for line in lines {
            if let Some(of) = line.strip_suffix(':').filter(|of| !of.starts_with(' ')) {
                of.clone_into(&mut name);
                // A package that is named twice is printed twice.
                found.known.entry(own(of)).or_default().versions.clear();
                listed.insert(own(of));
                continue;
            }
            let package = found.known.entry(name.clone()).or_default();
            if let Some(version) = line.strip_prefix("  Candidate: ") {
                package.candidate = Some(own(version)).filter(|version| version != "(none)");
            } else if let Some(version) = line.strip_prefix("     ").or_else(|| line.strip_prefix(" *** "))
                && !version.starts_with(' ')
            {
                package.versions.extend(version.split(' ').next().map(own));
            }
        }
        // dpkg has heard of more packages than there are.
        found.known.retain(|name, _| listed.contains(name));
        found
    }

    /// Returns a package, if apt knows its name; the name may end in the host's own architecture.
    pub(super) fn get(&self, name: &str) -> Option<&Package> {
        self.known.get(name).or_else(|| self.known.get(name.split_once(':')?.0))
    }

    /// Returns the names that match a pattern.
    pub(super) fn matching(&self, pattern: &str) -> Vec<String> {
        self.matches.get(pattern).into_iter().flatten().cloned().collect()
    }
}

/// Returns the packages that provide a virtual package.
pub(super) async fn providers(call: &Call<'_>, name: &str) -> Result<BTreeSet<String>, Failure> {
    let ran = call.probe.script("find out what provides a package", PROVIDERS, &[name], None).await?;
    let text = String::from_utf8_lossy(&ran.stdout).into_owned();
    Ok(text.lines().filter_map(|line| Some(line.split_once('\t')?.1.to_owned())).collect())
}

/// What a task asks for, besides names.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Goal {
    /// Whether the latest version is to be installed.
    pub(super) latest: bool,
    /// Whether packages that are not installed stay so.
    pub(super) only_upgrade: bool,
}

impl Package {
    /// Whether this is only a name that others provide.
    pub(super) fn is_virtual(&self) -> bool {
        self.versions.is_empty()
    }

    /// Returns what `apt-get install` is to be called with for this package: nothing if it is as it should be.
    ///
    /// # Errors
    /// If no version that the task accepts is available.
    pub(super) fn order(&self, spec: Spec<'_>, goal: Goal) -> Result<Option<String>, String> {
        let installed = self.installed.as_deref();
        if installed.is_none() && goal.only_upgrade {
            return Ok(None);
        }
        let fits = installed.is_some_and(|installed| spec.version.accepts(installed));
        let best = match spec.version {
            Version::Like(_) => self.versions.iter().find(|version| spec.version.accepts(version)),
            _ => self.candidate.as_ref().filter(|version| spec.version.accepts(version)),
        };
        let name = spec.name;
        match best.filter(|best| installed != Some(best)) {
            None if !fits => Err(format!("no available installation candidate for {name}{}", spec.version)),
            Some(best) if !fits || goal.latest => Ok(Some(format!("{name}={best}"))),
            // Ansible upgrades to the latest version that matches a pattern, even for `state: present`.
            Some(_) if matches!(spec.version, Version::Like(_)) => Ok(Some(format!("{name}{}", spec.version))),
            _ => Ok(None),
        }
    }
}

impl std::fmt::Display for Version<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Any => Ok(()),
            Self::Like(version) => write!(f, "={version}"),
            Self::AtLeast(version) => write!(f, ">={version}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANSWER: &str = "updated\t12\nnow\t20\nlists\nmatch\to*\tone\nstatus\tone\tii \t1.0\nstatus\tfour\trc \t1.0\nstatus\tmail\tun \t\nauto\tone\npolicy
one:
  Installed: 1.0
  Candidate: 2.0
  Version table:
     2.0 500
        500 file:/repo ./ Packages
     1.1 500
        500 file:/repo ./ Packages
 *** 1.0 100
        100 /var/lib/dpkg/status
post:
  Installed: (none)
  Candidate: (none)
  Version table:
";

    #[test]
    fn the_answer_of_a_host_is_read() {
        let host = Packages::parse(ANSWER);
        assert_eq!((host.updated, host.now, host.lists, host.aptitude), (12, 20, true, false));
        let one = host.get("one:amd64").unwrap();
        assert_eq!((one.installed.as_deref(), one.candidate.as_deref()), (Some("1.0"), Some("2.0")));
        assert_eq!((one.versions.join(" "), one.automatic), ("2.0 1.1 1.0".to_owned(), true));
        assert!(host.get("post").unwrap().is_virtual() && host.get("mail").is_none());
        assert_eq!(host.matching("o*"), ["one"]);
    }

    #[test]
    fn a_package_is_ordered_only_if_it_is_not_as_it_should_be() {
        let host = Packages::parse(ANSWER);
        let order =
            |spec: &str, latest| host.get("one").unwrap().order(Spec::parse(spec), Goal { latest, ..Goal::default() });
        assert_eq!(order("one", false), Ok(None));
        assert_eq!(order("one", true), Ok(Some("one=2.0".to_owned())));
        assert_eq!(order("one=1.1", false), Ok(Some("one=1.1".to_owned())));
        assert_eq!(order("one=1.*", false), Ok(Some("one=1.*".to_owned())));
        assert_eq!(order("one>=1.0", false), Ok(None));
        assert_eq!(order("one>=1.5", false), Ok(Some("one=2.0".to_owned())));
        assert_eq!(order("one=3", false), Err("no available installation candidate for one=3".to_owned()));
    }
}
