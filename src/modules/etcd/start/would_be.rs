//! Determines how the unit would start with the files that are swapped with the program, and judges that before anything is stopped.

use std::collections::BTreeMap;

use semver::Version;

use crate::etcd::host::config_file;
use crate::etcd::host::facts::Facts;
use crate::etcd::host::launch::newer;
use crate::etcd::host::next_start::{IDENTITY, is_read, same_options, stays_there};
use crate::etcd::host::seen::{Seen, is_pattern};
use crate::etcd::host::wanted::Wanted;
use crate::etcd::release::rules::rules;
use crate::etcd_rules::{Flags, Rules, since};
use crate::remote::{Attributes, Content, Probe, ReadAs, RemotePath, ServiceText, environment_of, with_variables};
use crate::{Call, Failure, refused};

use super::files::{Changing, Files, wanted};
use super::rewriting::{self, Hop};
use super::unit_files::{Units, specifiers};
use super::{often, others};

/// The settings with which the unit starts its program.
struct Start {
    command: Vec<String>,
    environment: Vec<(String, String)>,
    environment_files: Vec<(RemotePath, bool)>,
    kind: String,
    /// Whether `command` is the one inside the text of a shell.
    in_shell: bool,
}

impl Files {
    /// Plans the changes on the host for the files that the call lists and for options that the version does not take, or returns why they must not
    /// be made.
    pub(crate) async fn plan(call: &Call<'_>, facts: &Facts, hop: Hop<'_>) -> Result<Self, Failure> {
        Self::plan_with(call, facts, hop, Vec::new()).await
    }

    /// Plans the changes for the call's files, for options that the version does not take, and for additional files of quorate's own.
    pub(crate) async fn plan_with(
        call: &Call<'_>,
        facts: &Facts,
        hop: Hop<'_>,
        own: Vec<Wanted>,
    ) -> Result<Self, Failure> {
        let rules = &rules(call)?;
        let target = hop.to;
        let mut all = wanted(call).await?;
        if let Some(twice) = own.iter().find(|own| all.iter().any(|file| file.dest == own.dest)) {
            return Err(refused(call.host, format!("{} is quorate's own file and must not be listed", twice.dest)));
        }
        all.extend(own);
        let (mine, rewritten) = rewriting::files(call, facts, rules, hop, &all).await?;
        // Rewritten options are already part of the texts of quorate's own files.
        all.retain(|file| !mine.iter().any(|mine| mine.dest == file.dest));
        all.extend(mine);
        if all.is_empty() {
            return Ok(Self::default());
        }
        let units = Units::of(call.host, facts, &all)?;
        units.say_command(&call.probe, facts, &mut all).await?;
        let start = units.start(&call.probe, facts, &all).await?;
        let config = facts.config_file();
        let read = facts.seen.expand(&call.probe, &start.environment_files, &all).await?;
        for file in all.iter().filter(|file| !units.owns(&file.dest) && file.text.is_some()) {
            if config != Some(&file.dest) && !read.iter().any(|(path, _)| *path == file.dest) {
                return Err(refused(call.host, units.not_read(&file.dest, &start)));
            }
        }
        start.judge(&call.probe, facts, rules, hop.from, target, &all).await?;
        let mut files = Self { rewritten, ..Self::default() };
        let has_pattern =
            start.environment_files.iter().chain(&facts.state.environment_files()).any(|(path, _)| is_pattern(path));
        for file in &all {
            let hides_copies = has_pattern && !often::is_own(&file.dest);
            files.changing.extend(differs(call, &units, file).await?.map(|file| Changing { hides_copies, ..file }));
        }
        if files.changing.iter().any(|file| file.wanted.dest == *units.fragment()) {
            others::file_is_its_own(&call.probe, facts, units.fragment()).await?;
        }
        if files.changing.iter().any(|file| units.owns(&file.wanted.dest)) {
            files.read_as = Some((units.then(), units.now()));
        }
        files.stale = files.changing.is_empty() && stale(&call.probe, facts, &all).await?;
        Ok(files)
    }
}

/// Judges a start of the running version with quorate's own files, and with those that are swapped with the program, before anything is changed.
///
/// # Errors
/// What prevents the start, as a refusal.
pub(crate) async fn judge_own(
    call: &Call<'_>,
    probe: &Probe,
    facts: &Facts,
    rules: &Rules,
    version: &Version,
    own: Vec<Wanted>,
) -> Result<(), Failure> {
    // The operator's files are rendered for this call's host. Those of another host are checked when that host is.
    let mut all = if probe.name() == call.host { wanted(call).await? } else { Vec::new() };
    all.retain(|file| !own.iter().any(|own| own.dest == file.dest));
    all.extend(own);
    let units = Units::of(probe.name(), facts, &all)?;
    units.say_command(probe, facts, &mut all).await?;
    units.start(probe, facts, &all).await?.judge(probe, facts, rules, None, version, &all).await
}

/// Whether one of the files is newer than the process, which then does not use it.
async fn stale(probe: &Probe, facts: &Facts, all: &[Wanted]) -> Result<bool, Failure> {
    let files = all.iter().filter(|file| file.text.is_some()).map(|file| file.dest.as_str());
    Ok(!newer(probe, facts.running_unit(), files).await?.is_empty())
}

/// Returns the change for a file, if it needs one.
async fn differs(call: &Call<'_>, units: &Units, file: &Wanted) -> Result<Option<Changing>, Failure> {
    let dest = &file.dest;
    let Some(stat) = call.probe.stat(dest, false).await? else {
        if file.text.is_none() {
            return Ok(None);
        }
        let folder = call.probe.stat(&dest.parent(), true).await?;
        let made = dest.parent() == *units.folder();
        if folder.as_ref().is_none_or(|stat| stat.kind != "directory") && (folder.is_some() || !made) {
            return Err(refused(call.host, format!("{dest}: its folder does not exist")));
        }
        return Ok(Some(Changing::new(file.clone(), None)));
    };
    if stat.kind != "file" {
        return Err(refused(call.host, format!("{dest} is a {}; only a regular file is replaced", stat.kind)));
    }
    let attributes =
        Attributes { mode: Some(stat.mode), owner: Some(stat.uid.to_string()), group: Some(stat.gid.to_string()) };
    let changing = Changing::new(file.clone(), Some((call.probe.sha256(dest).await?, attributes)));
    let former = often::former_text(file).map(|text| Changing::new(Wanted::own(dest.clone(), Some(text)), None).want);
    Ok(Some(changing).filter(|file| file.before != file.want && Some(&file.before) != former.as_ref()))
}

impl Units {
    fn not_read(&self, dest: &RemotePath, start: &Start) -> String {
        let files: Vec<&str> = start.environment_files.iter().map(|(path, _)| path.as_str()).collect();
        let files = if files.is_empty() { "none".to_owned() } else { files.join(", ") };
        format!(
            "{dest} is not a file that the unit reads\nunit file {}\ndrop-ins {}/*.conf\nenvironment files {files}",
            self.fragment(),
            self.folder()
        )
    }

    /// Puts the command into the drop-in for snapshots if that must repeat it: in the form that all other files will give it.
    async fn say_command(&self, probe: &Probe, facts: &Facts, all: &mut [Wanted]) -> Result<(), Failure> {
        let Some(which) = all.iter().position(|file| often::lacks_command(facts, file)) else { return Ok(()) };
        let mut others = self.then();
        others.drop_ins.retain(|path| !often::is_drop_in(path));
        let texts = texts(probe, facts, &others, all).await?;
        let service = service_of(probe, facts, &texts).await?;
        service.command().map_err(|why| unclear(probe, self.fragment(), &why))?;
        let texts: Vec<&str> = texts.iter().map(|(_, text)| text.as_str()).collect();
        if let (Some(command), Some(Wanted { text: Some(text), .. })) = (service.command_in(&texts), all.get_mut(which))
        {
            *text = often::with_command(command);
        }
        Ok(())
    }

    /// Returns the settings with which the unit would start its program.
    async fn start(&self, probe: &Probe, facts: &Facts, all: &[Wanted]) -> Result<Start, Failure> {
        if !self.changes() {
            return Ok(Start::of_systemd(facts));
        }
        is_read(probe, &facts.unit, &facts.state).await?;
        // A reload expands specifiers again, and the host's name may have changed since the last one.
        let now = service(probe, facts, &self.now(), &[]).await;
        if let Some(now) = now.as_ref().ok().filter(|now| now.has_specifiers() && now.command().is_ok()) {
            as_systemd_reads_it(probe, facts, now)?;
        }
        // If only an environment file comes or goes, systemd's answer still holds, and no text has to be understood.
        if let [file] = all.iter().filter(|file| self.owns(&file.dest)).collect::<Vec<_>>().as_slice()
            && let Some(environment_files) = often::environment_files(facts, file)
        {
            return Ok(Start { environment_files, ..Start::of_systemd(facts) });
        }
        let now = now?;
        let then = service(probe, facts, &self.then(), all).await?;
        let other = now.other_surroundings(&then);
        if !other.is_empty() {
            let what = format!(
                "the new files change {}: the user that etcd runs as and the files that it sees must not change",
                other.join(", ")
            );
            return Err(refused(probe.name(), what));
        }
        if let (Some((before, old)), Some((after, new))) = (now.inside_shell(), then.inside_shell())
            && let (Ok(old), Ok(new)) = (old.command(), new.command())
            && facts.launch.is_some()
            && old != new
            && (before, old.first()) == (after, new.first())
        {
            return Ok(Start { in_shell: true, ..Start::with_command(&then, new) });
        }
        Start::of_text(probe.name(), facts, &then)
    }
}

/// Judges a unit whose files were changed by hand and that systemd has not reloaded yet: it must start the same program as the same member on the
/// same data. `unread` are drop-ins that systemd would read in addition.
pub(crate) async fn judge_unread(
    probe: &Probe,
    facts: &Facts,
    rules: &Rules,
    version: &Version,
    unread: Vec<RemotePath>,
) -> Result<(), Failure> {
    let none = || refused(probe.name(), format!("{} has no unit file", facts.unit));
    let fragment = facts.state.fragment_path().ok_or_else(none)?;
    let mut drop_ins = Vec::new();
    for path in facts.state.drop_ins() {
        // Of two drop-ins with one name, systemd reads the one that comes first in its path, which is the unread one.
        let hidden = unread.iter().any(|new| new.name() == path.name());
        if !hidden && probe.stat(&path, true).await?.is_some() {
            drop_ins.push(path);
        }
    }
    drop_ins.extend(unread);
    drop_ins.sort_by(|a, b| a.name().cmp(b.name()));
    let then = service(probe, facts, &ReadAs { fragment, drop_ins }, &[]).await?;
    Start::of_text(probe.name(), facts, &then)?.judge(probe, facts, rules, None, version, &[]).await
}

impl Start {
    /// Returns the settings in the texts, if they start the same program as now.
    fn of_text(host: &str, facts: &Facts, then: &ServiceText) -> Result<Self, Failure> {
        let command =
            then.command().map_err(|why| refused(host, format!("{} with the new files: {why}", facts.unit)))?;
        if let Some(launch) = &facts.launch {
            let same = facts.state.exec_start().first().is_some_and(|now| now.is(command));
            let what =
                || format!("the new files change the command that {} uses to start etcd, {}", facts.unit, launch.by);
            same.then_some(()).ok_or_else(|| refused(host, what()))?;
        } else if command.first().map(String::as_str) != Some(facts.program.as_str()) {
            let what = format!(
                "{} would start another program\nexpected {}\nfound    {}",
                facts.unit,
                facts.program,
                command.first().map_or("none", String::as_str)
            );
            return Err(refused(host, what));
        }
        Ok(Self::with_command(then, command))
    }

    fn with_command(service: &ServiceText, command: &[String]) -> Self {
        Self {
            command: command.to_vec(),
            environment: service.environment().to_vec(),
            environment_files: service.environment_files().to_vec(),
            kind: service.kind().to_owned(),
            in_shell: false,
        }
    }

    /// Returns the settings as systemd reports them.
    fn of_systemd(facts: &Facts) -> Self {
        Self {
            command: facts.state.exec_start().into_iter().next().map(|start| start.argv).unwrap_or_default(),
            environment: facts.state.environment(),
            environment_files: facts.state.environment_files(),
            kind: facts.state.kind().to_owned(),
            in_shell: false,
        }
    }
}

/// Returns what the texts of those files say, with the new ones in place of those on the host.
async fn service(probe: &Probe, facts: &Facts, files: &ReadAs, new: &[Wanted]) -> Result<ServiceText, Failure> {
    service_of(probe, facts, &texts(probe, facts, files, new).await?).await
}

/// Returns the texts of those files, in order.
async fn texts(
    probe: &Probe,
    facts: &Facts,
    files: &ReadAs,
    new: &[Wanted],
) -> Result<Vec<(RemotePath, String)>, Failure> {
    let mut texts = Vec::new();
    for path in std::iter::once(&files.fragment).chain(&files.drop_ins) {
        texts.push((path.clone(), text(probe, &facts.seen, path, new).await?));
    }
    Ok(texts)
}

/// Parses these texts.
async fn service_of(probe: &Probe, facts: &Facts, texts: &[(RemotePath, String)]) -> Result<ServiceText, Failure> {
    let mut service = ServiceText::of(specifiers(probe, facts, texts.iter().map(|(_, text)| text.as_str())).await?);
    for (path, text) in texts {
        service.read(text).map_err(|why| unclear(probe, path, &why))?;
    }
    Ok(service)
}

/// Checks that texts that systemd has read mean the same to systemd: it may, for example, know the host by an earlier name.
fn as_systemd_reads_it(probe: &Probe, facts: &Facts, now: &ServiceText) -> Result<(), Failure> {
    let sorted = |pairs: &[(String, String)]| pairs.iter().cloned().collect::<BTreeMap<_, _>>();
    let same =
        now.command().is_ok_and(|command| facts.state.exec_start().first().is_some_and(|start| start.is(command)))
            && sorted(now.environment()) == sorted(&facts.state.environment())
            && now.environment_files() == facts.state.environment_files();
    if same {
        return Ok(());
    }
    let what = format!(
        "{}: its files have specifiers (%) or comments inside a continued line, and quorate reads them differently from systemd\n\
         if the host's name has changed, run `systemctl daemon-reload`; otherwise write the values in place of the specifiers, and move the comments",
        facts.unit
    );
    Err(refused(probe.name(), what))
}

fn unclear(probe: &Probe, path: &RemotePath, why: &str) -> Failure {
    let what = format!("{path}: {why}\nquorate cannot predict how this would start; write it in a simpler form");
    refused(probe.name(), what)
}

/// Returns the new text of a file, or the one on the host.
async fn text(probe: &Probe, seen: &Seen, path: &RemotePath, new: &[Wanted]) -> Result<String, Failure> {
    if let Some(file) = new.iter().find(|file| file.dest == *path) {
        return Ok(file.text.clone().unwrap_or_default());
    }
    let bytes = seen.bytes(probe, path).await?;
    String::from_utf8(bytes).map_err(|_| unclear(probe, path, "is not UTF-8 text"))
}

impl Start {
    /// Checks that the start gives the same member on the same data, with options that the target knows, and that no client that had access under
    /// `from` is shut out.
    async fn judge(
        &self,
        probe: &Probe,
        facts: &Facts,
        rules: &Rules,
        from: Option<&Version>,
        target: &Version,
        all: &[Wanted],
    ) -> Result<(), Failure> {
        let host = probe.name();
        let unit = &facts.unit;
        let mut environment: BTreeMap<String, String> = self.environment.iter().cloned().collect();
        for (path, optional) in &facts.seen.expand(probe, &self.environment_files, all).await? {
            let new = all.iter().any(|file| file.dest == *path && file.text.is_some());
            if *optional && !new && !matches!(facts.seen.content(probe, path).await?, Content::Bytes(_)) {
                continue;
            }
            let text = text(probe, &facts.seen, path, all).await?;
            environment.extend(environment_of(&text).certain().map_err(|why| unclear(probe, path, &why))?);
        }
        let (argv, environment) = match &facts.launch {
            Some(launch) if self.in_shell => {
                let argv = with_variables(&self.command, &environment).value;
                if let Some(word) =
                    argv.iter().find(|word| !ServiceText::is_literal(word) && !launch.argv().contains(word))
                {
                    let what = format!(
                        "ExecStart of {unit}: the shell may change `{word}`; set that option in an environment file"
                    );
                    return Err(refused(host, what));
                }
                (argv, launch.start(probe, facts.running_unit(), environment).await?.1)
            }
            Some(launch) => launch.start(probe, facts.running_unit(), environment).await?,
            None => {
                let argv = with_variables(&self.command, &environment);
                let argv = argv.certain().map_err(|why| refused(host, format!("ExecStart of {unit}: {why}")))?;
                (argv, environment)
            }
        };
        let flags = Flags::from_process(&argv, &environment);
        let flags = config_file::with_file(probe, &facts.seen, &facts.cwd, flags, all).await?;
        same_options(unit, &facts.flags, &flags, &IDENTITY).map_err(|what| refused(host, what))?;
        stays_there(facts, &flags).map_err(|what| refused(host, what))?;
        let shut_out = from.map(|from| flags.shuts_out(rules, from, target)).unwrap_or_default();
        let faults = flags.faults(rules, target).into_iter().chain(flags.lacks_arch(&facts.machine, target));
        let faults = faults.chain(shut_out);
        let faults: Vec<String> = faults.map(|fault| fault.to_string()).collect();
        if !faults.is_empty() {
            return Err(refused(host, format!("with the new files: {}", faults.join("\n"))));
        }
        match self.kind.as_str() {
            "notify" if !since::TELLS_SYSTEMD.holds(target) => {
                let what = format!("{unit} would be Type=notify, but etcd {target} never reports that it is ready");
                Err(refused(host, what))
            }
            "simple" | "exec" | "notify" => Ok(()),
            kind if kind == facts.state.kind() => Ok(()),
            kind => Err(refused(host, format!("{unit} would be Type={kind}; expected simple, exec or notify"))),
        }
    }
}
