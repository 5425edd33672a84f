//! Rewrites options for the version that a member is upgraded to: the files on the host are read, and those whose texts change are swapped with the
//! program.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use semver::Version;

use crate::contract::row::{Argument, Shape};
use crate::etcd::host::facts::Facts;
use crate::etcd::host::next_start::{self, next_flags};
use crate::etcd::host::seen::Seen;
use crate::etcd::host::wanted::Wanted;
use crate::etcd::release::rules::RULES;
use crate::etcd::{BINARY, BINARY_SHA256, RELEASES, UNIT, VERSION};
use crate::etcd_rules::{self, ENABLE_V2, Rules, Step};
use crate::events::Kind;
use crate::remote::{Content, Probe, RemotePath, ServiceText, other_commands, variables_in};
use crate::{Call, Failure, refused};

use super::files::{FILES, has_files};
use super::given::{DROP_IN, File, Given, Rewritten};
use super::often;
use super::unit_files::{Units, specifiers};

/// The arguments of every module that plans, prepares or makes a hop: what a member is to run, and with which files.
pub(crate) const ROLL: [Argument; 8] = [VERSION, UNIT, RELEASES, BINARY, BINARY_SHA256, FILES, RULES, REWRITE_OPTIONS];

/// The argument `rewrite_options`.
const REWRITE_OPTIONS: Argument = Argument::new(
    "rewrite_options",
    Shape::Bool,
    "whether options that the version does not take are rewritten, in the unit file, drop-in, environment or configuration file that sets them, \
     or for a vendor's unit in quorate's own drop-in; otherwise they are refused",
)
.default("true");

/// The argument `keep_v2`.
pub(crate) const KEEP_V2: Argument = Argument::new(
    "keep_v2",
    Shape::Bool,
    "whether a member of 3.4 or 3.5 is set to serve the v2 API, unless its options already decide that; as returned by `etcd_path`",
)
.default("false");

/// Folders of files that are gone after a reboot, or that a program generates.
const MADE_ANEW: [&str; 4] = ["/run/", "/proc/", "/sys/", "/dev/"];

/// The hop of a member: the versions that it leaves and gets.
#[derive(Clone, Copy)]
pub(crate) struct Hop<'v> {
    /// The version that runs now.
    pub(crate) running: Option<&'v Version>,
    /// The version that will run before the hop; in a check run, which does not upgrade the member, it differs from the running one.
    pub(crate) from: Option<&'v Version>,
    /// The version that the member is upgraded to.
    pub(crate) to: &'v Version,
}

impl<'v> Hop<'v> {
    /// Returns the hop to that version, from whatever runs by then.
    pub(crate) fn to(to: &'v Version) -> Self {
        Self { running: None, from: None, to }
    }

    /// Returns the hop from the running version.
    pub(crate) fn from(running: &'v Version, to: &'v Version) -> Self {
        Self { running: Some(running), from: Some(running), to }
    }
}

/// The warnings that the run has already given.
#[derive(Default)]
struct Warned(Mutex<BTreeSet<String>>);

/// Whether the member's options must be rewritten for this hop. A restart on the same version is not a hop.
pub(crate) fn is_due(call: &Call<'_>, facts: &Facts, rules: &Rules, hop: Hop<'_>) -> bool {
    // The version that runs by then is unknown when the files that are swapped with the program are checked for a later hop, and only they are
    // judged.
    let is_hop = hop.from.map_or_else(|| has_files(call), |from| from != hop.to);
    let told = call.flag(KEEP_V2.name) && lacks_v2(facts, hop.to);
    call.flag(REWRITE_OPTIONS.name)
        && is_hop
        && (told || etcd_rules::touches_from(&facts.flags, rules, hop.from, hop.to))
}

/// Whether a version would not serve the v2 API because no option decides it.
pub(crate) fn lacks_v2(facts: &Facts, version: &Version) -> bool {
    etcd_rules::serves_v2_if_told(version) && facts.flags.get(ENABLE_V2.0).is_none()
}

/// Returns the files whose texts change with the program, and a line for each change.
///
/// # Errors
/// When an option cannot be rewritten; if files are swapped with the program, the start with those is judged instead.
pub(crate) async fn files(
    call: &Call<'_>,
    facts: &Facts,
    rules: &Rules,
    hop: Hop<'_>,
    all: &[Wanted],
) -> Result<(Vec<Wanted>, Vec<String>), Failure> {
    if !is_due(call, facts, rules, hop) {
        return Ok((Vec::new(), Vec::new()));
    }
    // A check run sees a member that was not upgraded to the versions in between.
    let between = hop.from.filter(|from| hop.running != Some(*from));
    let leaves = if between.is_some() { hop.running } else { hop.from };
    let mut before = given(&call.probe, facts, all).await?.through_shell().leaving(leaves);
    let keep_v2 = call.flag(KEEP_V2.name);
    let is_between = between.is_some();
    if let Some(from) = between {
        before = before.rewritten(rules, from, keep_v2).given.started_with().leaving(Some(from));
    }
    let Rewritten { given, lines, left, faults } = before.rewritten(rules, hop.to, keep_v2);
    // With the operator's own files, the later check of the start reveals every fault except a missing v2 API.
    let faults: Vec<String> =
        faults.into_iter().filter(|(name, _)| !has_files(call) || name == ENABLE_V2.0).map(|(_, text)| text).collect();
    if !faults.is_empty() {
        return Err(refused(call.host, faults.join("\n")));
    }
    for text in left.into_iter().filter(|_| hop.from.is_some()).map(|text| format!("{}: {text}", call.host)) {
        // Every task of the run that looks ahead gets here; one warning is enough.
        if call.fleet.kept().of::<Warned>().0.lock().insert(text.clone()) {
            (call.say)(Kind::Warning { text })?;
        }
    }
    let wanted = given.changed(&before).into_iter().map(|(dest, text)| {
        let before = before.text(&dest).filter(|_| is_between).map(str::to_owned);
        Wanted { text: Some(text), own: true, before, dest }
    });
    Ok((wanted.collect(), lines))
}

/// Returns the files whose texts change if an option gets this value wherever it is set to another one; or why they cannot be changed.
pub(crate) async fn with_option(
    probe: &Probe,
    facts: &Facts,
    name: &str,
    value: &str,
    is_same: &(dyn Fn(&str) -> bool + Sync),
) -> Result<Result<Vec<(RemotePath, String)>, String>, Failure> {
    let before = given(probe, facts, &[]).await?;
    Ok(before.with_value(name, value, is_same).map(|after| after.changed(&before)))
}

/// Returns what prevents rewriting a member's options along the whole path, hop by hop; each option once.
pub(crate) async fn walk(probe: &Probe, facts: &Facts, rules: &Rules, steps: &[Step]) -> Result<Vec<String>, Failure> {
    let mut faults: Vec<(String, String)> = Vec::new();
    let mut at: Option<Given> = None;
    let next = next_flags(probe, facts).await?;
    for step in steps.iter().filter(|step| step.from != step.to) {
        let told = step.keep_v2 && lacks_v2(facts, &step.to);
        if at.is_none() && !told && !etcd_rules::touches_from(&facts.flags, rules, Some(&step.from), &step.to) {
            let against = next_start::faults(&facts.flags, &next, rules, Some(&step.from), &step.to);
            once(&mut faults, against.iter().map(|fault| (fault.subject().to_owned(), fault.to_string())));
            continue;
        }
        let before = match at.take() {
            Some(before) => before,
            None => given(probe, facts, &[]).await?.through_shell(),
        };
        let before = before.leaving(Some(&step.from));
        let after = before.rewritten(rules, &step.to, step.keep_v2);
        once(&mut faults, after.faults);
        at = Some(after.given.started_with());
    }
    Ok(faults.into_iter().map(|(_, text)| text).collect())
}

/// Adds the faults of options that have none yet.
fn once(faults: &mut Vec<(String, String)>, more: impl IntoIterator<Item = (String, String)>) {
    for fault in more {
        if !faults.iter().any(|(known, _)| *known == fault.0) {
            faults.push(fault);
        }
    }
}

/// Returns the texts on the host, with the files that are swapped with the program in place of the existing ones.
async fn given(probe: &Probe, facts: &Facts, all: &[Wanted]) -> Result<Given, Failure> {
    let units = Units::of(probe.name(), facts, all)?;
    let read_as = units.then();
    let mut files = Vec::new();
    // quorate's temporary drop-in is removed with the next hop, and any edits in it would be lost.
    let lasting = read_as.drop_ins.iter().filter(|path| !often::is_drop_in(path));
    for path in std::iter::once(&read_as.fragment).chain(lasting) {
        let vendors = path.as_str().starts_with("/usr/") || path.as_str().starts_with("/lib/");
        let fixed = if vendors || units.owns(path) && path.as_str().starts_with("/etc/") {
            None
        } else {
            Some("it is generated by another program, or does not belong to this unit alone".to_owned())
        };
        files.push(File { vendors, ..file(probe, &facts.seen, path, fixed, all).await? });
    }
    let commands = files.iter().flat_map(|file| other_commands(&file.text));
    let used_elsewhere = commands.flat_map(|command| variables_in(&command)).collect();
    let drop_in = units.folder().join(DROP_IN);
    let later = |path: &&RemotePath| **path != drop_in && path.name() >= DROP_IN && !often::is_drop_in(path);
    let drop_in = match read_as.drop_ins.iter().find(later) {
        _ if all.iter().any(|file| file.dest == drop_in && !file.own) => {
            Err(format!("{drop_in} is one of the files that are swapped with the program; set the option there"))
        }
        Some(later) => {
            Err(format!("{later} is read after {drop_in}, where the option would be rewritten; rename {later}"))
        }
        None => Ok(drop_in),
    };
    let specifiers = specifiers(probe, facts, files.iter().map(|file| file.text.as_str())).await?;
    let mut service = ServiceText::of(specifiers.clone());
    let read =
        files.iter().try_for_each(|file| service.read(&file.text).map_err(|why| format!("{}: {why}", file.path)));
    let read = read.and_then(|()| service.command().map(|_| ()).map_err(|why| format!("{}: {why}", units.fragment())));
    let names = match &read {
        Ok(()) => service.environment_files().to_vec(),
        Err(_) => facts.state.environment_files(),
    };
    let mut environment_files = Vec::new();
    for (path, optional) in facts.seen.expand(probe, &names, all).await? {
        let new = all.iter().any(|file| file.dest == path && file.text.is_some());
        if optional && !new && !matches!(facts.seen.content(probe, &path).await?, Content::Bytes(_)) {
            continue;
        }
        environment_files.push(file(probe, &facts.seen, &path, made_anew(&path), all).await?);
    }
    let config = match facts.config_file() {
        Some(path) => Some(file(probe, &facts.seen, path, made_anew(path), all).await?),
        None => None,
    };
    let argv = facts.state.exec_start().into_iter().next().map(|start| start.argv).unwrap_or_default();
    Ok(Given {
        units: read.map(|()| files),
        environment_files,
        used_elsewhere,
        drop_in,
        specifiers,
        config,
        of_systemd: (argv, facts.state.environment()),
        running: facts.flags.clone(),
        launched: facts.launch.as_ref().map(|launch| launch.argv().to_vec()),
        in_shell: false,
        leaves: None,
    })
}

fn made_anew(path: &RemotePath) -> Option<String> {
    let anew = MADE_ANEW.iter().any(|folder| path.as_str().starts_with(folder));
    anew.then(|| "it is generated by another program".to_owned())
}

async fn file(
    probe: &Probe,
    seen: &Seen,
    path: &RemotePath,
    fixed: Option<String>,
    all: &[Wanted],
) -> Result<File, Failure> {
    if let Some(file) = all.iter().find(|file| file.dest == *path) {
        let fixed = if file.own {
            fixed
        } else {
            Some("it is one of the files that are swapped with the program; change it there".to_owned())
        };
        return Ok(File { path: path.clone(), text: file.text.clone().unwrap_or_default(), fixed, vendors: false });
    }
    let bytes = seen.bytes(probe, path).await?;
    match String::from_utf8(bytes) {
        Ok(text) => Ok(File { path: path.clone(), text, fixed, vendors: false }),
        Err(_) => Err(refused(probe.name(), format!("{path} is not UTF-8 text"))),
    }
}
