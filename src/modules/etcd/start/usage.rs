//! Compares the usage text of a staged etcd, read on the host, with the options in use there, and those of the next start.

use std::collections::BTreeSet;

use semver::Version;

use crate::etcd::host::facts::Facts;
use crate::etcd::host::installed::Installed;
use crate::etcd_rules::{Flags, Rules, options_of_usage, unnamed, unsupported_arch, variable_of_option};
use crate::events::Kind;
use crate::{Call, Failure, refused};

use super::files::has_files;

/// `$1` is the user or empty, `$2` the program, `$3` the machine where releases need it named, or empty. Runs as the unit's user, like the version
/// check. etcd only prints its usage, but another program may do anything with the option, so there is a short time limit.
const ASK_USAGE: &str = r#"
cd / || exit 1
[ -z "$3" ] || export ETCD_UNSUPPORTED_ARCH="$3"
if [ -n "$1" ] && command -v runuser >/dev/null; then exec timeout 10 runuser -u "$1" -- "$2" --help 2>&1; fi
exec timeout 10 "$2" --help 2>&1
"#;

/// `$1` to `$3` as above, then names of options. Prints those that the program does not take: it exits at an unknown option before it reads the next
/// word, and at that word in any case, so it never starts.
const ASK_OPTIONS: &str = r#"
cd / || exit 1
user=$1 program=$2
[ -z "$3" ] || export ETCD_UNSUPPORTED_ARCH="$3"
shift 3
command -v runuser >/dev/null || user=
for name; do
    if [ -n "$user" ]; then said=$(timeout 10 runuser -u "$user" -- "$program" "--$name=x" --help 2>&1)
    else said=$(timeout 10 "$program" "--$name=x" --help 2>&1); fi
    case $said in *"flag provided but not defined"*) printf '%s\n' "$name" ;; esac
done
exit 0
"#;

/// Compares the options of the process, and those of its next start, with the usage text of the staged program. Options that the text does not name
/// are tried one by one, since the text is written by hand.
///
/// # Errors
/// A refusal if an option on the command line would end the program, unless the files that are swapped with it may remove that option. Also when the
/// host is unreachable.
pub(crate) async fn compare(
    call: &Call<'_>,
    all: [&Flags; 2],
    rules: &Rules,
    version: &Version,
    facts: &Facts,
    place: &Installed,
) -> Result<(), Failure> {
    let user = facts.state.user().unwrap_or_default();
    let host = call.host;
    let staged = &place.staged;
    let args = [user, staged.as_str(), unsupported_arch(&facts.machine).unwrap_or_default()];
    let ran = call.probe.script(&format!("ask {staged} for its options"), ASK_USAGE, &args, None).await?;
    let warn = |text: String| (call.say)(Kind::Warning { text: format!("{host}: {text}") });
    let Some(usage) = options_of_usage(&String::from_utf8_lossy(&ran.stdout)) else {
        return warn(format!(
            "{staged} --help is not a usage text of etcd; its options were not compared with those in use"
        ));
    };
    let mut ends = Vec::new();
    let spoken = spoken_unnamed(all, &usage, rules, version);
    if !spoken.is_empty() {
        let args: Vec<&str> = args.into_iter().chain(spoken.iter().map(String::as_str)).collect();
        let ran = call.probe.script(&format!("ask {staged} for single options"), ASK_OPTIONS, &args, None).await?;
        ends = String::from_utf8_lossy(&ran.stdout).lines().map(str::to_owned).collect();
    }
    if !ends.is_empty() && !has_files(call) {
        let names: Vec<String> = ends.iter().map(|name| format!("`--{name}`")).collect();
        let what = format!(
            "{version} does not know {} and would exit at start-up; remove that from the command line, or choose a release that knows it",
            names.join(", ")
        );
        return Err(refused(host, what));
    }
    for (name, what) in not_named(all, &usage, rules, version) {
        // The program takes this option although its text does not name it.
        if !spoken.contains(&name) || ends.contains(&name) {
            warn(what)?;
        }
    }
    Ok(())
}

/// Returns the options on the command line that the text does not name.
fn spoken_unnamed(all: [&Flags; 2], usage: &BTreeSet<String>, rules: &Rules, version: &Version) -> BTreeSet<String> {
    let of = |flags: &Flags| {
        let names = unnamed(flags, usage, rules, version).into_iter();
        names.filter(|name| flags.is_spoken(name)).collect::<Vec<_>>()
    };
    all.into_iter().flat_map(of).collect()
}

/// Returns the options that the text does not name, each once, with its name and a description.
fn not_named(
    all: [&Flags; 2],
    usage: &BTreeSet<String>,
    rules: &Rules,
    version: &Version,
) -> BTreeSet<(String, String)> {
    let of = |flags: &Flags| {
        let names = unnamed(flags, usage, rules, version).into_iter();
        names.map(|name| (name.clone(), in_words(flags, &name, version))).collect::<Vec<_>>()
    };
    all.into_iter().flat_map(of).collect()
}

fn in_words(flags: &Flags, name: &str, version: &Version) -> String {
    let written = match (flags.is_spoken(name), flags.is_variable(name)) {
        (true, _) => format!("`--{name}`"),
        (false, true) => format!("`{}`", variable_of_option(name)),
        (false, false) => format!("`{name}` in the configuration file"),
    };
    let end = if flags.is_spoken(name) { "it exits at an unknown flag" } else { "it ignores unknown settings" };
    format!("{written} is in use, and {version} does not name it in its usage text: {end}")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn options_of_the_next_start_are_compared_too_and_reported_once() {
        let flags = |words: &[&str]| {
            let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
            Flags::from_process(&words, &BTreeMap::new())
        };
        let (now, next) = (flags(&["etcd", "--one=1"]), flags(&["etcd", "--one=1", "--two=2"]));
        let told = not_named([&now, &next], &BTreeSet::new(), Rules::built_in(), &Version::new(3, 5, 35));
        let told: Vec<&str> = told.iter().filter_map(|(_, what)| what.split(' ').next()).collect();
        assert_eq!(told, ["`--one`", "`--two`"]);
    }

    /// Behaves like etcd of any release: a program that knows `--name` and exits at any other option.
    const PROGRAM: &str = "#!/bin/sh\nfor word; do case $word in\n--name=*) ;;\n--help) echo usage; exit 0 ;;\n\
        *) echo \"flag provided but not defined: ${word#-}\" >&2; exit 2 ;;\nesac; done\n";

    #[test]
    fn the_usage_text_shows_which_options_a_program_lacks() {
        let dir = tempfile::tempdir().unwrap();
        let program = dir.path().join("etcd").to_str().unwrap().to_owned();
        let shell = |words: &[&str]| std::process::Command::new("sh").arg("-c").args(words).output().unwrap();
        // A separate shell does this: another test's child may hold a file open that this process writes, and then it cannot be run.
        assert!(shell(&[r#"printf %s "$2" >"$1" && chmod 755 "$1""#, "sh", &program, PROGRAM]).status.success());
        let ran = shell(&[ASK_OPTIONS, "sh", "", &program, "", "name", "tls-min-version", "name"]);
        assert_eq!(String::from_utf8_lossy(&ran.stdout), "tls-min-version\n");
        assert!(ran.status.success());
    }
}
