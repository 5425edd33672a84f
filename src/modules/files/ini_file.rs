//! `ini_file`: options in the sections of an INI file.
//!
//! Differs from Ansible: a link is always followed, so that it stays a link.

mod section;

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::events::Fault;
use crate::files::copy::{BACKUP, VALIDATE};
use crate::transport::BoxFuture;
use crate::writing::attributes::FILE;
use crate::writing::editing::{TextFile, lines};
use crate::{Call, Failure, Module, Outcome};

use self::section::{Section, Style, entry};

/// The table row of `ini_file`.
pub const ROW: Row = Row {
    aliases: &["community.general.ini_file"],
    arguments: &joined::<25>(
        &[
            Argument::new("path", Shape::Path, "the file on the host").aliases(&["dest"]).required(),
            Argument::new("section", Shape::Text, "the section; without it, the option goes before the first section"),
            Argument::new(
                "section_has_values",
                Shape::Any,
                "if several sections have that name, use the first one with these options",
            )
            .default("[]"),
            Argument::new("option", Shape::Text, "the option; without it, the task applies to the whole section"),
            Argument::new("value", Shape::Text, "the option's value"),
            Argument::new("values", Shape::List, "several values; the option is written once for each"),
            Argument::new("state", Shape::Text, "whether the option must be there")
                .choices(&["absent", "present"])
                .default("present"),
            Argument::new("exclusive", Shape::Bool, "no other lines may have this option").default("yes"),
            Argument::new("no_extra_spaces", Shape::Bool, "no blanks around `=`").default("no"),
            Argument::new("ignore_spaces", Shape::Bool, "leave a line as it is if only its blanks differ")
                .default("no"),
            Argument::new("allow_no_value", Shape::Bool, "allow an option without `=` and a value").default("no"),
            Argument::new("modify_inactive_option", Shape::Bool, "an option that is commented out may be replaced")
                .default("yes"),
            Argument::new("create", Shape::Bool, "create the file, and its folder, if it is missing").default("yes"),
            Argument::new("follow", Shape::Bool, "links are always followed").default("yes"),
            BACKUP,
            VALIDATE,
        ],
        &FILE,
    ),
    one_of: &[(&["value", "values"], false)],
    returns: &[("msg", "what was done"), ("path", "the file"), ("backup_file", "the path of the backup")],
    begins_anew: Retry::Unless("backup", &["true"]),
    module: Some(&IniFile),
    ..Row::new("ini_file", "sets and removes options in an INI file")
};

struct IniFile;

impl Module for IniFile {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let desired = DesiredOption::of(&call)?;
            let file = TextFile::read(&call).await?;
            if !file.exists() && !call.flag("create") {
                return Err(file.missing("Destination"));
            }
            let (text, msg) = desired.fulfilled(file.text.trim_start_matches('\u{feff}'));
            let mut outcome = if msg == "OK" && !file.exists() {
                Outcome::default()
            } else {
                file.write(&call, text, msg, "backup_file").await?
            };
            outcome.result.insert("msg".to_owned(), Value::from(msg));
            outcome.result.insert("path".to_owned(), Value::from(call.text("path").unwrap_or_default()));
            Ok(outcome)
        })
    }
}

/// The options that a section must have to be the one that is meant.
type Needs = Vec<(String, Vec<String>)>;

struct DesiredOption<'a> {
    section: Option<&'a str>,
    needs: Needs,
    option: Option<&'a str>,
    values: Vec<String>,
    is_absent: bool,
    exclusive: bool,
    style: Style,
}

fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn values_of(map: &Map<String, Value>) -> Vec<String> {
    let mut values: Vec<String> = Vec::new();
    let several = map.get("values").and_then(Value::as_array).into_iter().flatten();
    for value in map.get("value").into_iter().chain(several).filter(|value| !value.is_null()).map(text_of) {
        if !values.contains(&value) {
            values.push(value);
        }
    }
    values
}

impl<'a> DesiredOption<'a> {
    fn of(call: &'a Call<'_>) -> Result<Self, Failure> {
        let wrong = |msg: &str| Failure::new(Fault::Failed, format!("ini_file: {msg}"));
        let mut needs = Vec::new();
        for need in call.args.get("section_has_values").and_then(Value::as_array).into_iter().flatten() {
            let need = need.as_object().ok_or_else(|| wrong("`section_has_values` must be a list of mappings"))?;
            let option = need.get("option").map(text_of).ok_or_else(|| wrong("`section_has_values` needs `option`"))?;
            needs.push((option, values_of(need)));
        }
        let desired = Self {
            section: call.text("section").filter(|section| !section.is_empty()),
            needs,
            option: call.text("option"),
            values: values_of(&call.args),
            is_absent: call.text("state") == Some("absent"),
            exclusive: call.flag("exclusive"),
            style: Style {
                sign: if call.flag("no_extra_spaces") { "=" } else { " = " },
                keeps_blanks: call.flag("ignore_spaces"),
                may_lack_value: call.flag("allow_no_value"),
                wakes_comments: call.flag("modify_inactive_option"),
            },
        };
        if !desired.is_absent && !desired.style.may_lack_value && desired.values.is_empty() {
            return Err(wrong("`value` or `values` is needed, unless `allow_no_value` is set"));
        }
        Ok(desired)
    }

    /// Returns the new text, and what was done.
    fn fulfilled(&self, text: &str) -> (String, &'static str) {
        let mut all = lines(text);
        if all.is_empty() {
            all.push("\n".to_owned());
        }
        if let Some(last) = all.last_mut().filter(|last| !last.ends_with('\n')) {
            last.push('\n');
        }
        let Some(range) = self.place(&all) else {
            return if self.is_absent { (all.concat(), "OK") } else { self.with_new_section(all) };
        };
        let mut section = Section::new(all.drain(range.clone()).collect());
        let msg = match (self.is_absent, self.option) {
            (false, Some(option)) => section.set(option, &self.values, self.exclusive, self.style),
            (false, None) => "OK",
            (true, Some(option)) => section.unset(option, &self.values, self.exclusive),
            (true, None) => section.clear(),
        };
        all.splice(range.start..range.start, section.into_lines());
        (all.concat(), msg)
    }

    /// Returns the lines of the section that is meant, with its head.
    fn place(&self, all: &[String]) -> Option<std::ops::Range<usize>> {
        let heads = all.iter().enumerate().filter(|(_, line)| line.starts_with('[')).map(|(number, _)| number);
        let heads: Vec<usize> = heads.chain([all.len()]).collect();
        let Some(wanted) = self.section else {
            let end = heads.first().copied().unwrap_or_default();
            return self.has_all(all.get(..end).unwrap_or_default()).then_some(0..end);
        };
        heads.windows(2).find_map(|pair| {
            let [start, end] = pair else { return None };
            let inside = all.get(*start..*end)?;
            let name = inside.first()?.strip_prefix('[')?.split_once(']')?.0;
            (name.trim() == wanted.trim() && self.has_all(inside)).then_some(*start..*end)
        })
    }

    fn has_all(&self, inside: &[String]) -> bool {
        let has = |(option, values): &(String, Vec<String>)| {
            let mut found = inside.iter().filter_map(|line| entry(option, line));
            found.any(|entry| values.is_empty() || values.iter().any(|value| *value == entry.value))
        };
        self.needs.iter().all(has)
    }

    /// Adds the section with the option, and with what it must have besides.
    fn with_new_section(&self, mut all: Vec<String>) -> (String, &'static str) {
        all.extend(self.section.map(|section| format!("[{section}]\n")));
        let mut values = self.values.clone();
        for (option, needed) in &self.needs {
            if Some(option.as_str()) != self.option {
                all.extend(self.style.lines(option, needed));
            } else if !self.exclusive {
                let more: Vec<String> = needed.iter().filter(|value| !values.contains(value)).cloned().collect();
                values.extend(more);
            }
        }
        let own: Vec<String> = self.option.map(|option| self.style.lines(option, &values)).unwrap_or_default();
        let msg = if own.is_empty() { "only section added" } else { "section and option added" };
        all.extend(own);
        (all.concat(), msg)
    }
}
