//! `locale_gen`: makes locales on Debian and its relatives.
//!
//! Differs from Ansible: a check run says whether something would change; with `state: absent`, one of several locales is enough for that.

use serde_json::{Map, Value};

use crate::commands::command::LONGEST;
use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::Fault;
use crate::remote::{Attributes, RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::editing::{lines, text_of};
use crate::{Call, Failure, Module, Outcome};

/// The table row of `locale_gen`.
pub const ROW: Row = Row {
    aliases: &["community.general.locale_gen"],
    arguments: &[
        Argument::new("name", Shape::List, "the locales with their encodings: de_CH.UTF-8").required(),
        Argument::new("state", Shape::Text, "whether the locales are there")
            .choices(&["absent", "present"])
            .default("present"),
    ],
    returns: &[("name", "the locales"), ("mechanism", "`glibc`")],
    begins_anew: Retry::Always,
    module: Some(&LocaleGen),
    ..Row::new("locale_gen", "generates and removes locales")
};

/// The file with the locales that are made.
const WANTED: &str = "/etc/locale.gen";
/// Prints the locales that are there, those that can be made, and the file, separated by NULs.
const LOOK: &str = r#"
[ -f "$1" ] || { echo "$1 is missing; install the package locales" >&2; exit 1; }
locale -a || exit 1
printf '\0'
for file in /usr/share/i18n/SUPPORTED /usr/local/share/i18n/SUPPORTED; do [ ! -f "$file" ] || cat -- "$file"; done
printf '\0'
exec cat -- "$1"
"#;

struct LocaleGen;

impl Module for LocaleGen {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let names = call.args.get("name").and_then(Value::as_array).into_iter().flatten();
            let names: Vec<&str> = names.filter_map(Value::as_str).filter(|name| !name.is_empty()).collect();
            let options = RunOptions { cap: Some(1 << 20), ..RunOptions::default() };
            let ran = call.probe.script_with("read the locales", LOOK, &[WANTED], options).await?;
            if !ran.success() || ran.cut {
                return Err(wrong(&call, &ran.words()));
            }
            let text = text_of(&call, WANTED, ran.stdout.clone())?;
            let mut parts = text.split('\0');
            let there = parts.next().unwrap_or_default();
            let known = parts.next().unwrap_or_default();
            let file = parts.next().unwrap_or_default();
            let result = Map::from_iter([
                ("name".to_owned(), Value::from(names.clone())),
                ("mechanism".to_owned(), Value::from("glibc")),
            ]);
            let missing: Vec<&str> = names
                .iter()
                .copied()
                .filter(|name| charset_of(known, name).is_none() && !is_listed(there, name))
                .collect();
            if !missing.is_empty() {
                let what = "The following locales you have entered are not available on your system";
                return Err(wrong(&call, &format!("{what}: {}", missing.join(", "))).with(result));
            }
            let present = call.text("state") != Some("absent");
            let changed = names.iter().any(|name| is_listed(there, name) != present);
            if let Some(change) = call.change.as_ref().filter(|_| changed) {
                let mut all = lines(file);
                for name in &names {
                    set(&mut all, name, present, charset_of(known, name));
                }
                let path = RemotePath::from_absolute(WANTED).ok_or_else(|| wrong(&call, WANTED))?;
                change.write(&path, all.concat().as_bytes(), &Attributes::default()).await?;
                let options = RunOptions { deadline: Some(LONGEST), ..RunOptions::default() };
                let ran = change.run(&["locale-gen"], options).await?;
                if !ran.success() {
                    return Err(wrong(&call, &format!("locale-gen failed: {}", ran.words())));
                }
            }
            Ok(Outcome { changed, result, ..Outcome::default() })
        })
    }
}

/// Whether a list of locales has this one, in any spelling.
fn is_listed(list: &str, name: &str) -> bool {
    list.lines().any(|line| plain(line) == plain(name))
}

/// Returns the character set of a locale, if the host knows the locale.
fn charset_of<'k>(known: &'k str, name: &str) -> Option<&'k str> {
    known.lines().find_map(|line| entry(line, name))
}

fn wrong(call: &Call<'_>, why: &str) -> Failure {
    Failure::on(Fault::Failed, call.host, format!("locale_gen: {why}"))
}

/// Returns a locale's name without what differs between its spellings: `de_CH.UTF-8` is listed as `de_CH.utf8`.
fn plain(name: &str) -> String {
    let (language, charset) = name.split_once('.').unwrap_or((name, ""));
    let (charset, variant) = charset.split_once('@').unwrap_or((charset, ""));
    let charset: String = charset.chars().filter(char::is_ascii_alphanumeric).collect();
    format!("{language}.{}@{variant}", charset.to_lowercase())
}

/// Returns the encoding in the line of a locale, which may be a comment: `# de_CH.UTF-8 UTF-8`.
fn entry<'l>(line: &'l str, name: &str) -> Option<&'l str> {
    let line = line.trim_start().trim_start_matches('#').trim_start();
    line.strip_prefix(name)?.strip_prefix(' ').map(str::trim).filter(|charset| !charset.is_empty())
}

/// Makes the line of a locale count, or a comment. A locale without a line gets one.
fn set(all: &mut Vec<String>, name: &str, present: bool, charset: Option<&str>) {
    let mut found = false;
    for line in all.iter_mut() {
        if let Some(charset) = entry(line, name) {
            found = true;
            *line = if present { format!("{name} {charset}\n") } else { format!("# {name} {charset}\n") };
        }
    }
    if let Some(charset) = charset.filter(|_| present && !found) {
        if let Some(last) = all.last_mut().filter(|last| !last.ends_with('\n')) {
            last.push('\n');
        }
        all.push(format!("{name} {charset}\n"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_the_same_in_all_spellings() {
        assert_eq!(plain("de_CH.utf8"), plain("de_CH.UTF-8"));
        assert_eq!(plain("de_DE.iso885915@euro"), plain("de_DE.ISO-8859-15@euro"));
        assert!(plain("de_DE") != plain("de_DE.UTF-8") && plain("de_DE@euro") != plain("de_DE"));
    }

    #[test]
    fn the_line_of_a_locale_becomes_a_comment_and_back() {
        let mut all = lines("# comment\n# de_CH.UTF-8 UTF-8  \nen_GB.UTF-8 UTF-8");
        set(&mut all, "de_CH.UTF-8", true, Some("UTF-8"));
        set(&mut all, "en_GB.UTF-8", false, Some("UTF-8"));
        set(&mut all, "fr_FR", true, Some("ISO-8859-1"));
        set(&mut all, "nl_NL", false, Some("ISO-8859-1"));
        assert_eq!(all.concat(), "# comment\nde_CH.UTF-8 UTF-8\n# en_GB.UTF-8 UTF-8\nfr_FR ISO-8859-1\n");
    }
}
