//! What a host with rpm has installed, and what a task has to do about it.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use crate::events::Fault;
use crate::packages::installer::text;
use crate::remote::RunOptions;
use crate::{Call, Failure};

/// Prints for each argument `spec`, then the packages that it names: `exact` if one of them is installed, and `other` for installed versions of a package
/// whose version the argument names. A file is compared as `file`.
const ASK: &str = r#"
root=$1
shift
format='%{NAME}\t%{EPOCHNUM}:%{VERSION}-%{RELEASE}\n'
query() { rpm --root "$root" -q --qf "$1\t$format" "$2" -- "$3" 2>/dev/null; }
for spec; do
    printf 'spec\n'
    case $spec in
    *://* | @* | *[*?[]*) ;;
    *.rpm) rpm -qp --nosignature --qf "file\t$format" -- "$spec" 2>/dev/null &&
        name=$(rpm -qp --nosignature --qf '%{NAME}' -- "$spec" 2>/dev/null) && query other -q "$name" ;;
    *[\<\>=]*) query other -q "${spec%%[ <>=]*}" ;;
    /*) query exact -f "$spec" ;;
    *)
        query exact -q "$spec" || query exact --whatprovides "$spec" || {
            name=${spec%-*}
            query other -q "$name" || query other -q "${name%-*}"
        } ;;
    esac
done
exit 0
"#;

/// Prints all installed packages.
const ALL: &str = r#"
exec rpm --root "$1" -qa --qf '%{NAME}-%{EPOCHNUM}:%{VERSION}-%{RELEASE}.%{ARCH}\n'
"#;

/// What is installed of a package that a task names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Installed {
    /// Whether what the task names is there.
    exact: bool,
    /// The versions that are there of the package, if the task names another one.
    others: Vec<String>,
    /// The name of the package with such versions.
    name: String,
    /// The version in a package file.
    file: Option<String>,
}

/// What is to be done for a package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    Nothing,
    Install,
    Upgrade,
    /// It is not installed, and the task only upgrades.
    NotThere,
}

/// Asks the host about the packages that a task names.
pub(super) async fn ask(call: &Call<'_>, root: &str, specs: &[String]) -> Result<Vec<Installed>, Failure> {
    let mut args = vec![root];
    args.extend(specs.iter().map(String::as_str));
    let ran = call.probe.script("read the state of packages", ASK, &args, None).await?;
    Ok(parse(&text(&ran.stdout)))
}

fn parse(answer: &str) -> Vec<Installed> {
    let mut found: Vec<Installed> = Vec::new();
    for line in answer.lines() {
        let words: Vec<&str> = line.split('\t').collect();
        match (words.as_slice(), found.last_mut()) {
            (["spec"], _) => found.push(Installed::default()),
            (["exact", ..], Some(package)) => package.exact = true,
            (["other", name, version], Some(package)) => {
                (*name).clone_into(&mut package.name);
                package.others.push((*version).to_owned());
            }
            (["file", _, version], Some(package)) => package.file = Some((*version).to_owned()),
            _ => {}
        }
    }
    found
}

/// Returns all installed packages as dnf names them: without the epoch 0.
pub(super) async fn all(call: &Call<'_>, root: &str) -> Result<BTreeSet<String>, Failure> {
    let options = RunOptions { cap: Some(16 * 1024 * 1024), ..RunOptions::default() };
    let ran = call.probe.script_with("list the installed packages", ALL, &[root], options).await?;
    if !ran.success() {
        return Err(Failure::on(Fault::Failed, call.host, format!("rpm failed: {}", ran.words())));
    }
    Ok(text(&ran.stdout).lines().map(|line| line.replacen("-0:", "-", 1)).collect())
}

/// Returns the packages that dnf is about to install, by the summary of its transaction: a long name has a line of its own.
pub(super) fn planned(printed: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut installs = false;
    let mut name = None;
    for line in printed.lines() {
        if !line.starts_with(' ') {
            installs =
                ["Installing", "Upgrading", "Downgrading", "Reinstalling"].iter().any(|head| line.starts_with(head));
            continue;
        }
        let mut words: Vec<&str> = name.take().into_iter().chain(line.split_whitespace()).collect();
        match words.as_slice() {
            [_] => name = words.pop(),
            [name, arch, version, ..] if installs => found.push(format!("{name}-{version}.{arch}")),
            _ => {}
        }
    }
    found
}

/// What the task asks for all packages.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Goal {
    pub(super) latest: bool,
    pub(super) update_only: bool,
    pub(super) downgrade: bool,
}

impl Installed {
    /// Returns what to do so that the package is there.
    pub(super) fn need(&self, spec: &str, goal: Goal) -> Need {
        let fits = self.exact || self.fits(spec);
        if goal.update_only {
            return if fits || !self.others.is_empty() { Need::Upgrade } else { Need::NotThere };
        }
        if fits {
            return if goal.latest { Need::Upgrade } else { Need::Nothing };
        }
        let wanted = self.file.as_deref().or_else(|| {
            let rest = spec.strip_prefix(self.name.as_str())?.strip_prefix('-')?;
            (!self.name.is_empty()).then_some(rest)
        });
        // An older version is installed only if the task allows it.
        let is_newer = |there: &String| wanted.is_some_and(|wanted| compare(there, wanted) == Ordering::Greater);
        if self.others.iter().any(is_newer) && !goal.downgrade { Need::Nothing } else { Need::Install }
    }

    /// Whether anything is there that a task could remove.
    pub(super) fn is_there(&self, spec: &str) -> bool {
        self.exact || self.fits(spec)
    }

    /// Whether an installed version is that of the file, or in the range that the task gives (`foo >= 1.0`).
    fn fits(&self, spec: &str) -> bool {
        if let Some(file) = &self.file {
            return self.others.iter().any(|there| compare(there, file) == Ordering::Equal);
        }
        let Some(at) = spec.find(['<', '>', '=']) else { return false };
        let (_, range) = spec.split_at_checked(at).unwrap_or((spec, ""));
        let wanted = range.trim_start_matches(['<', '>', '=']).trim();
        let operator = range.strip_suffix(wanted).unwrap_or(range).trim();
        self.others.iter().any(|there| match compare(there, wanted) {
            Ordering::Less => operator.starts_with('<'),
            Ordering::Equal => operator.contains('='),
            Ordering::Greater => operator.starts_with('>'),
        })
    }
}

/// Compares `EPOCH:VERSION-RELEASE`; an epoch or a release that `wanted` does not name does not matter.
fn compare(there: &str, wanted: &str) -> Ordering {
    let epoch = |text: &'_ str| text.split_once(':').map(|(epoch, _)| epoch.to_owned());
    let rest = |text: &'_ str| text.split_once(':').map_or(text, |(_, rest)| rest).to_owned();
    if let (Some(a), Some(b)) = (epoch(there), epoch(wanted))
        && a != b
    {
        return compare_part(&a, &b);
    }
    let there = rest(there);
    let wanted = rest(wanted);
    let (version, release) = there.split_once('-').unwrap_or((&there, ""));
    match wanted.split_once('-') {
        Some((wanted, wanted_release)) => {
            compare_part(version, wanted).then_with(|| compare_part(release, without_architecture(wanted_release)))
        }
        None => compare_part(version, without_architecture(&wanted)),
    }
}

fn without_architecture(text: &str) -> &str {
    let known = [".noarch", ".x86_64", ".aarch64", ".i686", ".ppc64le", ".s390x", ".riscv64"];
    known.iter().find_map(|end| text.strip_suffix(end)).unwrap_or(text)
}

/// Compares two texts as rpm does: numbers as numbers, `~` before the end, and `^` right after it.
fn compare_part(mut a: &str, mut b: &str) -> Ordering {
    let separator = |c: char| !c.is_ascii_alphanumeric() && c != '~' && c != '^';
    loop {
        (a, b) = (a.trim_start_matches(separator), b.trim_start_matches(separator));
        for (mark, first) in [('~', Ordering::Less), ('^', Ordering::Greater)] {
            match (a.strip_prefix(mark), b.strip_prefix(mark)) {
                (Some(rest_a), Some(rest_b)) => (a, b) = (rest_a, rest_b),
                // After `^`, more text is newer than the end, but older than anything else.
                (Some(_), None) if mark == '^' && !b.is_empty() => return Ordering::Less,
                (None, Some(_)) if mark == '^' && !a.is_empty() => return Ordering::Greater,
                (Some(_), None) => return first,
                (None, Some(_)) => return first.reverse(),
                (None, None) => {}
            }
        }
        if a.is_empty() || b.is_empty() {
            return a.len().min(1).cmp(&b.len().min(1));
        }
        let digits = a.starts_with(|c: char| c.is_ascii_digit());
        let ((part_a, rest_a), (part_b, rest_b)) = (segment(a, digits), segment(b, digits));
        // A number is newer than letters.
        let order = match (part_b.is_empty(), digits) {
            (true, true) => Ordering::Greater,
            (true, false) => Ordering::Less,
            (false, true) => {
                let (a, b) = (part_a.trim_start_matches('0'), part_b.trim_start_matches('0'));
                a.len().cmp(&b.len()).then_with(|| a.cmp(b))
            }
            (false, false) => part_a.cmp(part_b),
        };
        if order != Ordering::Equal {
            return order;
        }
        (a, b) = (rest_a, rest_b);
    }
}

/// Splits after the leading digits, or after the leading letters.
fn segment(text: &str, digits: bool) -> (&str, &str) {
    let belongs = |c: char| if digits { c.is_ascii_digit() } else { c.is_ascii_alphabetic() };
    let end = text.find(|c| !belongs(c)).unwrap_or(text.len());
    text.split_at_checked(end).unwrap_or((text, ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_in_the_order_of_rpm() {
        let ordered = ["1.0~rc1", "1.0", "1.0^git1", "1.0.a", "1.0.1", "1.2", "1.10", "2"];
        for (at, version) in ordered.iter().enumerate() {
            for (other_at, other) in ordered.iter().enumerate() {
                assert_eq!(compare_part(version, other), at.cmp(&other_at), "{version} {other}");
            }
        }
        assert_eq!(compare("0:1.0-3.el9", "1.0"), Ordering::Equal);
        assert_eq!(compare("1:1.0-3", "0:2.0"), Ordering::Greater);
        assert_eq!(compare("0:1.0-3.el9", "1.0-3.el9.x86_64"), Ordering::Equal);
    }

    #[test]
    fn a_package_is_ordered_only_if_it_is_not_as_it_should_be() {
        let answer = "spec\nexact\tone\t0:1.0-1\nspec\nspec\nother\ttwo\t0:2.0-1\nspec\nfile\ttwo\t0:2.0-1\nother\ttwo\t0:2.0-1\n";
        let found = parse(answer);
        let need = |at: usize, spec: &str, goal| found[at].need(spec, goal);
        let (latest, only) = (Goal { latest: true, ..Goal::default() }, Goal { update_only: true, ..Goal::default() });
        assert_eq!(need(0, "one", Goal::default()), Need::Nothing);
        assert_eq!(need(0, "one", latest), Need::Upgrade);
        assert_eq!(need(1, "new", latest), Need::Install);
        assert_eq!(need(1, "new", only), Need::NotThere);
        assert_eq!(need(2, "two-1.0", Goal::default()), Need::Nothing);
        assert_eq!(need(2, "two-1.0", Goal { downgrade: true, ..Goal::default() }), Need::Install);
        assert_eq!(need(2, "two-3.0", Goal::default()), Need::Install);
        assert_eq!(need(2, "two >= 1.5", Goal::default()), Need::Nothing);
        assert_eq!(need(2, "two < 2", Goal::default()), Need::Install);
        assert_eq!(need(3, "/two.rpm", Goal::default()), Need::Nothing);
    }
}
