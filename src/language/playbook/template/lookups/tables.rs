//! Lookups in tables and settings files: `csvfile` and `ini`.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use configparser::ini::Ini;
use serde_json::{Map, Value as Json};

use super::files::{find, read};
use super::{Call, Trouble, is_true, text_of};
use crate::playbook::key_values;
use crate::playbook::patterns::{Flags, Pattern};

/// The options of one term: those of the call, and those that stand behind the key, as in `Li file=elements.csv`.
struct Term {
    key: String,
    options: Map<String, Json>,
}

impl Term {
    fn from_text(term: &str, call: &Call<'_>) -> Result<Self, Trouble> {
        let mut options = call.options.clone();
        if !term.contains('=') {
            return Ok(Self { key: term.to_owned(), options });
        }
        let (pairs, key) = key_values(term).map_err(|_| "a quote is not closed")?;
        options.extend(pairs.into_iter().map(|(name, value)| (name, Json::from(value))));
        if key.is_empty() { Err("a term does not begin with a key".into()) } else { Ok(Self { key, options }) }
    }

    fn text(&self, name: &str, default: &str) -> String {
        self.options.get(name).filter(|value| !value.is_null()).map_or_else(|| default.to_owned(), text_of)
    }

    /// Reads a file in the term's `encoding`.
    fn read(&self, call: &Call<'_>, path: &Path) -> Result<String, Trouble> {
        match self.text("encoding", "utf-8").to_lowercase().replace(['-', '_'], "").as_str() {
            "utf8" | "utf8sig" | "ascii" => read(call, path),
            "iso88591" | "latin1" => {
                let bytes = std::fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?;
                Ok(bytes.into_iter().map(char::from).collect())
            }
            _ => Err("the encoding must be utf-8 or iso8859-1".into()),
        }
    }

    fn flag(&self, name: &str) -> bool {
        self.options.get(name).is_some_and(is_true)
    }

    fn column(&self, name: &str, default: &str) -> Result<usize, Trouble> {
        let text = self.text(name, default);
        text.trim().parse().map_err(|_| format!("{name} must be the number of a column").into())
    }
}

/// `csvfile`: a column of the first row with a key in a file of separated values.
///
/// The options are `file`, `delimiter` (a tab unless set), `col` (1), `keycol` (0) and `default`.
pub(super) fn csvfile(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let mut found = Vec::new();
    for term in call.texts()? {
        let term = Term::from_text(term, call)?;
        let path = find(call, "files", &term.text("file", "ansible.csv"))?;
        let text = term.read(call, &path)?;
        let delimiter = match term.text("delimiter", "TAB").as_str() {
            "TAB" | "\\t" => b'\t',
            sign => *sign.as_bytes().first().filter(|_| sign.len() == 1).ok_or("delimiter must be one character")?,
        };
        let (column, key_column) = (term.column("col", "1")?, term.column("keycol", "0")?);
        let mut reader = csv::ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .delimiter(delimiter)
            .from_reader(text.as_bytes());
        let mut value = None;
        for row in reader.records() {
            let row = row.map_err(|error| format!("{}: {error}", path.display()))?;
            if row.get(key_column) == Some(term.key.as_str()) {
                let missing = || format!("{}: the row has no column {column}", path.display());
                value = Some(Json::from(row.get(column).ok_or_else(missing)?));
                break;
            }
        }
        found.extend(value.or_else(|| term.options.get("default").filter(|default| !default.is_null()).cloned()));
    }
    Ok(found)
}

/// `ini`: values of a settings file.
///
/// The options are `file`, `section`, `type` (`ini` or `properties`), `re` (the key is a pattern), `default`, `case_sensitive`, `allow_no_value`
/// and `interpolation` (of `%(name)s`, on unless it is set to false).
pub(super) fn ini(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let mut found = Vec::new();
    for term in call.texts()? {
        let term = Term::from_text(term, call)?;
        let path = find(call, "files", &term.text("file", "ansible.ini"))?;
        let text = term.read(call, &path)?;
        let (text, section) = match term.text("type", "ini").as_str() {
            "properties" => (format!("[properties]\n{text}"), "properties".to_owned()),
            "ini" => (text, term.text("section", "global")),
            other => return Err(format!("type must be ini or properties, not `{other}`").into()),
        };
        let settings =
            Settings::from_text(&text, &section, &term).map_err(|what| format!("{}: {what}", path.display()))?;
        if term.flag("re") {
            let pattern = Pattern::new(&format!("\\A(?:{})", term.key), Flags::default())?;
            for name in &settings.names {
                if pattern.is_match(name)? {
                    found.extend(settings.value(name)?);
                }
            }
            continue;
        }
        let key = if term.flag("case_sensitive") { term.key.clone() } else { term.key.to_lowercase() };
        match settings.value(&key)? {
            Some(value) => found.push(value),
            None if settings.values.contains_key(&key) => {}
            None => found.push(term.options.get("default").cloned().unwrap_or_else(|| Json::from(""))),
        }
    }
    Ok(found)
}

/// Returns the first name that a section sets twice. Indented lines may continue a value, and do not count.
fn repeated_name(text: &str, fold: impl Fn(&str) -> String) -> Option<String> {
    let mut seen = HashSet::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with([' ', '\t', '#', ';'])) {
        let name = fold(line.split(['=', ':']).next().unwrap_or_default().trim());
        if line.starts_with('[') {
            seen.clear();
        } else if !seen.insert(name.clone()) {
            return Some(name);
        }
    }
    None
}

/// The settings of one section.
struct Settings {
    /// The names in their order.
    names: Vec<String>,
    values: HashMap<String, Option<String>>,
    interpolates: bool,
}

impl Settings {
    fn from_text(text: &str, section: &str, term: &Term) -> Result<Self, String> {
        let mut ini = Ini::new_cs();
        ini.set_comment_symbols(&['#', ';']);
        ini.set_inline_comment_symbols(Some(&[]));
        ini.set_multiline(true);
        let sections = ini.read(text.to_owned())?;
        let own = sections.get(section).ok_or_else(|| format!("there is no section `{section}`"))?;
        let shared = sections.get("DEFAULT").into_iter().flatten();
        let fold = |name: &str| if term.flag("case_sensitive") { name.to_owned() } else { name.to_lowercase() };
        if let Some(name) = repeated_name(text, fold) {
            return Err(format!("`{name}` is set twice in one section"));
        }
        let values: HashMap<String, Option<String>> =
            shared.chain(own).map(|(name, value)| (fold(name), value.clone())).collect();
        let empty = values.iter().find(|(_, value)| value.is_none()).map(|(name, _)| name.clone());
        if let Some(name) = empty.filter(|_| !term.flag("allow_no_value") && !term.flag("allow_none")) {
            return Err(format!("`{name}` has no value; `allow_no_value=true` permits that"));
        }
        let lines: Vec<String> = text.lines().map(|line| fold(line.trim_start())).collect();
        let mut names: Vec<String> = values.keys().cloned().collect();
        names.sort_by_cached_key(|name| (lines.iter().position(|line| line.starts_with(name.as_str())), name.clone()));
        let interpolates = term.options.get("interpolation").is_none_or(is_true);
        Ok(Self { names, values, interpolates })
    }

    fn value(&self, name: &str) -> Result<Option<Json>, Trouble> {
        let Some(Some(value)) = self.values.get(name) else { return Ok(None) };
        let value = if self.interpolates { self.filled(value, 0)? } else { value.clone() };
        Ok(Some(Json::from(value)))
    }

    /// Replaces `%(name)s` with another setting of the section, and `%%` with a percent sign, like Python's `configparser`.
    fn filled(&self, value: &str, depth: usize) -> Result<String, Trouble> {
        let mut made = String::with_capacity(value.len());
        let mut rest = value;
        while let Some(at) = rest.find('%') {
            made.push_str(rest.get(..at).unwrap_or_default());
            let behind = rest.get(at + 1..).unwrap_or_default();
            if let Some(behind) = behind.strip_prefix('%') {
                made.push('%');
                rest = behind;
                continue;
            }
            let name = behind.strip_prefix('(').and_then(|inner| inner.split_once(")s"));
            let (name, behind) =
                name.ok_or("a `%` in a value must be `%%` or `%(name)s`; see `interpolation=false`")?;
            let other = self.values.get(&name.to_lowercase()).or_else(|| self.values.get(name));
            let other = other.and_then(Option::as_deref).filter(|_| depth < 10);
            let other = other.ok_or_else(|| format!("`%({name})s` names no setting of the section"))?;
            made.push_str(&self.filled(other, depth + 1)?);
            rest = behind;
        }
        made.push_str(rest);
        Ok(made)
    }
}
