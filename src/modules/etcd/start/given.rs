//! Finds where a member's options are set on its host, and returns the texts with rewritten options. This module only maps texts to texts;
//! `rewriting.rs` reads the host.

use std::collections::{BTreeMap, BTreeSet};

use semver::Version;

use crate::etcd_rules::{
    Becomes, By, ENABLE_V2, FlagFault, Flags, Key, Rewrite, Rules, Said, Shape, option_of_variable, rewrite_from,
    serves_v2_if_told, variable_of_option,
};
use crate::remote::{Assignment, RemotePath, ServiceText, Specifiers, assignments_of, with_variables};

use crate::etcd::host::config_file::{self, KeyPlace};
use edits::{Edits, NotEdited};
use told::{name, words};
use vendors::Settings;

mod command;
mod edits;
mod told;
mod vendors;

pub(crate) use vendors::DROP_IN;

/// A file that may set options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct File {
    pub(crate) path: RemotePath,
    pub(crate) text: String,
    /// Why the file is not edited, if it is not.
    pub(crate) fixed: Option<String>,
    /// Whether the file belongs to the vendor's package: then a drop-in overrides its settings.
    pub(crate) vendors: bool,
}

/// Everything that a unit starts its etcd with.
#[derive(Clone, Debug)]
pub(crate) struct Given {
    /// The unit's file and its drop-ins, in order; or why quorate cannot interpret them reliably.
    pub(crate) units: Result<Vec<File>, String>,
    /// The environment files, in order.
    pub(crate) environment_files: Vec<File>,
    /// The variables that other commands of the unit may use, apart from the one that starts etcd.
    pub(crate) used_elsewhere: Vec<String>,
    /// The drop-in that overrides a vendor's settings; or why there can be none.
    pub(crate) drop_in: Result<RemotePath, String>,
    /// The values of specifiers in the unit's files.
    pub(crate) specifiers: Specifiers,
    /// The configuration file that replaces flags and variables, if one is named.
    pub(crate) config: Option<File>,
    /// The command and `Environment=` as systemd reports them, for texts that quorate cannot interpret.
    pub(crate) of_systemd: (Vec<String>, Vec<(String, String)>),
    /// The options that the process runs with.
    pub(crate) running: Flags,
    /// The command line of etcd itself, if the unit starts etcd through another command; the options in that command are not edited.
    pub(crate) launched: Option<Vec<String>>,
    /// Whether the options are edited inside the text of a shell.
    pub(crate) in_shell: bool,
    /// The version that the member is upgraded from, if it is known.
    pub(crate) leaves: Option<Version>,
}

/// Where an option is set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Stands {
    /// In these words of the command, from the first to the last.
    Words(usize, usize),
    /// In these pieces of the value of a variable that the command uses as `$NAME`, from the first to the last.
    Pieces(Set, usize, usize),
    /// In the value of a variable that the command uses as `${NAME}`, which is the first of these words of the command.
    Whole(Set, usize, usize),
    /// In the name and value of this variable.
    Variable(Set),
    /// In this key of the configuration file.
    Key(usize),
    /// In a place that quorate does not edit, for this reason.
    Fixed(String),
}

/// An option, and the place where it is set.
struct SetOption {
    option: Said,
    place: Stands,
}

/// Where a variable is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Set {
    /// In this word of `Environment=`.
    Setting(usize),
    /// In this assignment of this environment file.
    Line(usize, usize),
}

/// The texts as a version needs them.
pub(crate) struct Rewritten {
    pub(crate) given: Given,
    /// The options that were rewritten, and in which file, one per line.
    pub(crate) lines: Vec<String>,
    /// Options that the version ignores and that could not be removed.
    pub(crate) left: Vec<String>,
    /// The obstacles: the option that each one concerns, and its description.
    pub(crate) faults: Vec<(String, String)>,
}

/// What is reported about options that were edited, or should have been.
#[derive(Default)]
struct Notes {
    lines: Vec<String>,
    left: Vec<String>,
    faults: Vec<(String, String)>,
}

/// The parsed texts.
struct Parts {
    service: Option<ServiceText>,
    /// The words of the command as written, without quotes.
    command: Vec<String>,
    settings: Vec<(String, String)>,
    assignments: Vec<Vec<Assignment>>,
    environment: BTreeMap<String, String>,
    keys: Vec<KeyPlace>,
}

impl File {
    /// Returns why no line of an environment file is edited: what is unclear in one line may affect the next.
    fn not_edited(&self) -> Option<String> {
        let why = self.fixed.clone().or_else(|| assignments_of(&self.text).unclear);
        why.map(|why| format!("{}: {why}", self.path))
    }
}

impl Given {
    fn parts(&self) -> Parts {
        let service = self.units.as_ref().ok().and_then(|files| {
            let mut service = ServiceText::of(self.specifiers.clone());
            files.iter().try_for_each(|file| service.read(&file.text)).ok()?;
            if self.in_shell { service.inside_shell().map(|(_, inside)| inside) } else { Some(service) }
        });
        let of_text =
            service.as_ref().and_then(|text| Some((text.command().ok()?.to_vec(), text.environment().to_vec())));
        let service = service.filter(|_| of_text.is_some());
        let (command, settings) = of_text.unwrap_or_else(|| self.of_systemd.clone());
        let assignments: Vec<Vec<Assignment>> =
            self.environment_files.iter().map(|file| assignments_of(&file.text).value).collect();
        let mut environment: BTreeMap<String, String> = settings.iter().cloned().collect();
        for set in assignments.iter().flatten() {
            environment.insert(set.name.clone(), set.value.clone());
        }
        let keys = self.config.as_ref().and_then(|file| config_file::keys(&file.path, &file.text).ok());
        Parts { service, command, settings, assignments, environment, keys: keys.unwrap_or_default() }
    }

    /// Returns the options that the texts set.
    fn flags(&self) -> Flags {
        let parts = self.parts();
        let words = match &self.launched {
            Some(argv) => argv.clone(),
            None => with_variables(&parts.command, &parts.environment).value,
        };
        let flags = Flags::from_process(&words, &parts.environment);
        match &self.config {
            Some(_) => flags.with_file(parts.keys.into_iter().map(|place| place.key).collect()),
            None => flags,
        }
    }

    /// Returns every option that is set, and where.
    fn options(&self, parts: &Parts) -> Vec<SetOption> {
        if let Some(file) = &self.config {
            return parts.keys.iter().enumerate().map(|(number, place)| key(file, number, place)).collect();
        }
        let mut all = self.of_command(parts);
        for (number, (name, value)) in parts.settings.iter().enumerate() {
            let stands = match &parts.service {
                Some(service) => self.in_unit(service.environment_places().get(number).map(|place| place.file)),
                None => Err(self.not_understood()),
            };
            let place = stands.map_or_else(Stands::Fixed, |()| Stands::Variable(Set::Setting(number)));
            all.extend(variable(name, value, place));
        }
        for (file, (place, sets)) in self.environment_files.iter().zip(&parts.assignments).enumerate() {
            let fixed = place.not_edited();
            for (number, set) in sets.iter().enumerate() {
                let stands = fixed.clone().map_or(Stands::Variable(Set::Line(file, number)), Stands::Fixed);
                all.extend(variable(&set.name, &set.value, stands));
            }
        }
        self.add_set_elsewhere(&mut all);
        all
    }

    /// Adds the options that the process was started with but that no text sets.
    fn add_set_elsewhere(&self, all: &mut Vec<SetOption>) {
        let mut more = Vec::new();
        for name in self.running.names() {
            let value = self.running.get(name).unwrap_or_default().to_owned();
            for (by, is) in [(By::Flag, self.running.is_spoken(name)), (By::Variable, self.running.is_variable(name))] {
                if is && !all.iter().any(|set| set.option.name == name && set.option.by == by) {
                    let why = "neither the unit's files nor its environment files; the program that the unit starts, or systemd itself, may add it";
                    // A program that adds a flag may derive it from the variable.
                    let uses = vec![variable_of_option(name)];
                    let said = Said { name: name.to_owned(), value: value.clone(), by, uses, shape: Shape::Text };
                    more.push(SetOption { option: said, place: Stands::Fixed(why.to_owned()) });
                }
            }
        }
        all.extend(more);
    }

    fn not_understood(&self) -> String {
        match &self.units {
            Err(why) => why.clone(),
            Ok(_) => "the unit's files, which quorate cannot interpret reliably".to_owned(),
        }
    }

    fn in_unit(&self, file: Option<usize>) -> Result<(), String> {
        let files = self.units.as_deref().map_err(Clone::clone)?;
        match (file.and_then(|file| files.get(file)), &self.drop_in) {
            (Some(File { path, fixed: Some(why), .. }), _) => Err(format!("{path}: {why}")),
            (Some(File { path, vendors: true, .. }), Err(why)) => {
                Err(format!("{path}: it belongs to the vendor, and {why}"))
            }
            (Some(_), _) => Ok(()),
            (None, _) => Err(self.not_understood()),
        }
    }

    /// Returns the texts with which a version is started; with `keep_v2`, it also serves the v2 API if it can.
    pub(crate) fn rewritten(&self, rules: &Rules, target: &Version, keep_v2: bool) -> Rewritten {
        let mut vendors = BTreeSet::new();
        let rewritten = self.rewritten_in_place(rules, target, keep_v2, &mut vendors);
        match vendors.is_empty() {
            true => rewritten,
            // Once the drop-in overrides these settings, edit them there.
            false => self.with_drop_in(&vendors).rewritten_in_place(rules, target, keep_v2, &mut vendors),
        }
    }

    /// Rewrites each option where it is set. `vendors` collects the settings in a vendor's files that would have to be edited.
    fn rewritten_in_place(
        &self,
        rules: &Rules,
        target: &Version,
        keep_v2: bool,
        vendors: &mut BTreeSet<Settings>,
    ) -> Rewritten {
        let parts = self.parts();
        let options = self.options(&parts);
        let said: Vec<Said> = options.iter().map(|set| set.option.clone()).collect();
        let plan = rewrite_from(&said, rules, self.leaves.as_ref(), target);
        let (mut edits, mut notes) = self.edited(rules, target, &parts, &options, &plan, vendors);
        let Notes { lines, left, faults } = &mut notes;
        for (name, value) in &plan.added {
            match edits.add_key(self, name, value) {
                Ok(path) => lines.push(format!("{path}: `{name}: {value}` added")),
                Err(why) => {
                    let text = format!("`{name}: {value}` is required in {why}; add it there");
                    faults.push((name.clone(), text));
                }
            }
        }
        let (name, value) = ENABLE_V2;
        if keep_v2 && serves_v2_if_told(target) && !said.iter().any(|said| said.name == name) {
            match self.add_enable_v2(&mut edits, &parts, &plan, &options, vendors) {
                Ok(line) => lines.push(line),
                Err(why) => {
                    let text = format!("`{name}={value}` must be set to keep the v2 API in {target}; {why}");
                    faults.push((name.to_owned(), text));
                }
            }
        }
        if let Some(file) = &self.config {
            let dropped = plan.dropped.iter();
            left.extend(dropped.map(|name| format!("`{name}` in {}: {target} drops it silently", file.path)));
        }
        let given = match edits.made(self, &parts) {
            Ok(given) => given,
            Err(why) => {
                faults.push((String::new(), why));
                self.clone()
            }
        };
        let remains =
            self.faults(&given.flags(), rules, target).into_iter().chain(self.not_in_texts(rules, target, &options));
        for fault in remains {
            if !faults.iter().any(|(name, _)| name == fault.subject()) {
                faults.push((fault.subject().to_owned(), fault.to_string()));
            }
        }
        let Notes { lines, left, faults } = notes;
        Rewritten { given, lines, left, faults }
    }

    /// Edits each option where it is set.
    fn edited(
        &self,
        rules: &Rules,
        target: &Version,
        parts: &Parts,
        options: &[SetOption],
        plan: &Rewrite,
        vendors: &mut BTreeSet<Settings>,
    ) -> (Edits, Notes) {
        let faults = plan.faults.iter().map(|fault| (fault.subject().to_owned(), fault.to_string())).collect();
        let mut edits = Edits::default();
        let mut notes = Notes { faults, ..Notes::default() };
        let Notes { lines, left, faults } = &mut notes;
        for (which, becomes) in &plan.becomes {
            let Some(SetOption { option: said, place }) = options.get(*which) else { continue };
            let edited = edits.add(self, parts, said, place, becomes).map_err(|not| not.words(vendors));
            match edited {
                Ok(path) => {
                    let why = self.why(rules, target, said, becomes);
                    lines.push(format!("{path}: {}{why}", words(said, becomes)));
                }
                // A release only warns about a variable that it does not know (etcd v3.7.3 pkg/flags/flag.go, read 2026-11-27).
                Err(why) if said.by == By::Variable && rules.gone(&said.name, target).is_some() => {
                    left.push(format!("{}, which {target} ignores, is not rewritten; it is set in {why}", name(said)));
                }
                Err(why) => {
                    let fault = self
                        .faults(&self.running, rules, target)
                        .into_iter()
                        .find(|fault| fault.subject() == said.name);
                    let fault =
                        fault.map_or_else(|| format!("{} must be removed", name(said)), |fault| fault.to_string());
                    let text = format!("{fault}\nquorate does not edit it where it is set: {why}");
                    faults.push((said.name.clone(), text));
                }
            }
        }
        (edits, notes)
    }

    /// Sets `enable-v2` next to an option that stays, and in the same form.
    fn add_enable_v2(
        &self,
        edits: &mut Edits,
        parts: &Parts,
        plan: &Rewrite,
        options: &[SetOption],
        vendors: &mut BTreeSet<Settings>,
    ) -> Result<String, String> {
        let (name, value) = ENABLE_V2;
        if self.config.is_some() {
            let file = edits.add_key(self, name, value).map_err(|file| format!("add it to {file}"))?;
            return Ok(format!("{file}: `{name}: {value}` added"));
        }
        let all = options.iter().enumerate();
        let stays = all.filter(|(which, _)| !plan.becomes.contains_key(which)).map(|(_, option)| option);
        let mut why = String::from("add it where the member's options are set");
        let mut of_vendor = None;
        for SetOption { option, place } in stays {
            let also = Some((name.to_owned(), value.to_owned()));
            let becomes = Becomes::Other { name: option.name.clone(), value: None, also };
            match edits.add(self, parts, option, place, &becomes) {
                Ok(file) => return Ok(format!("{file}: {}", words(option, &becomes))),
                Err(NotEdited::Vendors(settings, _)) if of_vendor.is_none() => of_vendor = Some(settings),
                Err(not) => {
                    let fixed = not.words(&mut BTreeSet::new());
                    why = format!("add it where the member's options are set: quorate does not edit {fixed}");
                }
            }
        }
        vendors.extend(of_vendor);
        Err(why)
    }

    /// Returns faults of the process that come from no text, and so from no text that was edited.
    fn not_in_texts(&self, rules: &Rules, target: &Version, options: &[SetOption]) -> Vec<FlagFault> {
        let faults = self.faults(&self.running, rules, target).into_iter();
        faults.filter(|fault| is_fixed(options, fault.subject())).collect()
    }

    /// Returns the faults of these options that prevent an upgrade to the version.
    fn faults(&self, flags: &Flags, rules: &Rules, target: &Version) -> Vec<FlagFault> {
        let shut_out = self.leaves.as_ref().map(|from| flags.shuts_out(rules, from, target)).unwrap_or_default();
        flags.faults(rules, target).into_iter().chain(shut_out).collect()
    }

    /// Returns why an option is removed although the version still knows it; empty for other options.
    fn why(&self, rules: &Rules, target: &Version, said: &Said, becomes: &Becomes) -> String {
        let row = self.leaves.as_ref().and_then(|from| rules.stricter(&said.name, from, target));
        let row = row.filter(|_| *becomes == Becomes::Nothing);
        row.map(|row| format!(" ({})", row.why)).unwrap_or_default()
    }

    /// Returns the texts with another value of an option, wherever it is set to something else.
    ///
    /// # Errors
    /// Where it is set, if quorate does not edit it there.
    pub(crate) fn with_value(&self, name: &str, value: &str, is_same: &dyn Fn(&str) -> bool) -> Result<Self, String> {
        let parts = self.parts();
        let mut edits = Edits::default();
        let options = self.options(&parts);
        let differing = options.iter().filter(|set| set.option.name == name && !is_same(&set.option.value));
        for SetOption { option: said, place } in differing {
            // JSON's text is also one in YAML.
            let value = if said.by == By::Key { format!("{value:?}") } else { value.to_owned() };
            let becomes = Becomes::Other { name: name.to_owned(), value: Some(value), also: None };
            edits.add(self, &parts, said, place, &becomes).map_err(|not| not.words(&mut BTreeSet::new()))?;
        }
        edits.made(self, &parts)
    }

    /// Returns these texts so that options are also edited inside `sh -c "…"`, if its words are those that the process has got.
    pub(crate) fn through_shell(self) -> Self {
        let inside = Self { in_shell: true, launched: None, ..self.clone() };
        let parts = inside.parts();
        let words = with_variables(&parts.command, &parts.environment).value;
        if parts.service.is_some() && self.launched == Some(words) { inside } else { self }
    }

    /// Returns these texts for a member that is upgraded from that version.
    pub(crate) fn leaving(self, version: Option<&Version>) -> Self {
        Self { leaves: version.cloned(), ..self }
    }

    /// Returns these texts as those of a process that was started with them.
    pub(crate) fn started_with(mut self) -> Self {
        self.running = self.flags();
        self
    }

    /// Returns the text of one of the files.
    pub(crate) fn text(&self, path: &RemotePath) -> Option<&str> {
        let mut files = self.units.iter().flatten().chain(&self.environment_files).chain(&self.config);
        files.find(|file| file.path == *path).map(|file| file.text.as_str())
    }

    /// Returns the files whose texts differ.
    pub(crate) fn changed(&self, before: &Self) -> Vec<(RemotePath, String)> {
        let files = self.units.iter().flatten().chain(&self.environment_files).chain(&self.config);
        let differs = files.filter(|now| before.text(&now.path) != Some(now.text.as_str()));
        differs.map(|now| (now.path.clone(), now.text.clone())).collect()
    }
}

/// Whether an option is set in a place that quorate does not edit.
fn is_fixed(options: &[SetOption], name: &str) -> bool {
    options.iter().any(|set| set.option.name == name && matches!(set.place, Stands::Fixed(_)))
}

/// Returns the option that a key of the configuration file sets.
fn key(file: &File, number: usize, place: &KeyPlace) -> SetOption {
    let Key { name, value, shape } = place.key.clone();
    let fixed = file.fixed.as_ref().map(|why| Stands::Fixed(format!("{}: {why}", file.path)));
    let option = Said { name, value, by: By::Key, uses: Vec::new(), shape };
    SetOption { option, place: fixed.unwrap_or(Stands::Key(number)) }
}

/// Returns the option that a variable sets, if it is one of etcd's.
fn variable(name: &str, value: &str, place: Stands) -> Option<SetOption> {
    let name = option_of_variable(name)?;
    let option = Said { name, value: value.to_owned(), by: By::Variable, uses: Vec::new(), shape: Shape::Text };
    Some(SetOption { option, place })
}

#[cfg(test)]
mod tests;
