//! `local`: the facts that a host has in files of its own, as JSON or INI, or from programs that print either.

use configparser::ini::Ini;
use serde_json::{Map, Value};

use crate::writing::results::exact_json;

use super::texts::{Facts, HostTexts, OwnFacts, last_of};

/// `local`: for each file, its facts. Where they cannot be read, the reason stands in their place, as with Ansible.
pub(super) fn own_facts(host: &HostTexts) -> Facts {
    let name = |file: &OwnFacts| last_of(&file.path).trim_end_matches(".fact").to_owned();
    let all = host.own().iter().map(|file| (name(file), facts(file).unwrap_or_else(Value::from)));
    Facts::from_iter([("local".to_owned(), Value::Object(all.collect()))])
}

/// Returns the reason for each file whose facts cannot be read.
pub(super) fn troubles(host: &HostTexts) -> impl Iterator<Item = String> {
    host.own().iter().filter_map(|file| facts(file).err())
}

/// Returns the facts of a file, or why there are none, in the words that playbooks know from Ansible.
fn facts(file: &OwnFacts) -> Result<Value, String> {
    let path = &file.path;
    match file.code {
        Some(-1) => return Err(format!("Could not stat fact ({path}): the link leads nowhere")),
        Some(124 | 137 | 143) => {
            return Err(format!("Failure executing fact script ({path}): it did not finish in time"));
        }
        Some(code) if code != 0 => return Err(format!("Failure executing fact script ({path}), rc: {code}")),
        _ => {}
    }
    let text = std::str::from_utf8(&file.output).map_err(|_| format!("error loading fact - {path} is not UTF-8"))?;
    if text.trim().is_empty() {
        return Ok(Value::Object(Map::new()));
    }
    if let Some(json) = exact_json(text.as_bytes()) {
        return Ok(json);
    }
    let read =
        sections(text).ok_or_else(|| format!("error loading facts as JSON or ini - please check content: {path}"))?;
    let wrong = || format!("error loading facts as ini - please check content: {path} (a `%` must be written as `%%`)");
    read.into_iter()
        .map(|(name, section)| Some((name, interpolated(&section)?)))
        .collect::<Option<Value>>()
        .ok_or_else(wrong)
}

/// Returns a section with `%%` and `%(option)s` replaced; `None` if it has any other `%`.
fn interpolated(section: &Map<String, Value>) -> Option<Value> {
    section.iter().map(|(name, value)| Some((name.clone(), expanded(value.as_str()?, section, 0)?))).collect()
}

fn expanded(text: &str, section: &Map<String, Value>, depth: usize) -> Option<String> {
    // The limit of Python's configparser.
    const DEEPEST: usize = 10;
    let mut made = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('%') {
        made.push_str(before);
        if let Some(after) = after.strip_prefix('%') {
            made.push('%');
            rest = after;
            continue;
        }
        let (name, after) = after.strip_prefix('(')?.split_once(")s").filter(|_| depth < DEEPEST)?;
        made.push_str(&expanded(section.get(&name.to_lowercase())?.as_str()?, section, depth + 1)?);
        rest = after;
    }
    Some(made + rest)
}

/// Reads sections with options, as Python's configparser does: all values are text, and the options of `[DEFAULT]` are in every section.
fn sections(text: &str) -> Option<Vec<(String, Map<String, Value>)>> {
    let mut ini = Ini::new_cs();
    ini.set_default_section("DEFAULT");
    ini.set_inline_comment_symbols(Some(&[]));
    ini.set_multiline(true);
    let first = text.lines().map(str::trim).find(|line| !line.is_empty() && !line.starts_with(['#', ';']));
    // Options before the first section, and options without a value, are mistakes.
    first.filter(|line| line.starts_with('['))?;
    let mut read = ini.read(text.to_owned()).ok()?;
    let shared = options(read.remove("DEFAULT").unwrap_or_default())?;
    let section =
        |(name, section): (String, _)| Some((name, shared.clone().into_iter().chain(options(section)?).collect()));
    let mut all: Vec<(String, Map<String, Value>)> = read.into_iter().map(section).collect::<Option<_>>()?;
    all.sort_by(|a, b| a.0.cmp(&b.0));
    Some(all)
}

/// Returns the options of a section by name; `None` if one of them has no value.
fn options(section: impl IntoIterator<Item = (String, Option<String>)>) -> Option<Map<String, Value>> {
    let option = |(name, value): (String, Option<String>)| Some((name.to_lowercase(), Value::from(value?)));
    let mut options: Vec<(String, Value)> = section.into_iter().map(option).collect::<Option<_>>()?;
    options.sort_by(|a, b| a.0.cmp(&b.0));
    Some(options.into_iter().collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn of(output: &str, code: Option<i32>) -> Value {
        facts(&OwnFacts { path: "/etc/ansible/facts.d/site.fact".to_owned(), output: output.into(), code })
            .unwrap_or_else(Value::from)
    }

    #[test]
    fn json_keeps_its_types_and_ini_is_text() {
        assert_eq!(of("{\"rack\": 7, \"tags\": [\"a\"]}", None), json!({"rack": 7, "tags": ["a"]}));
        let ini = "# by hand\n[DEFAULT]\nzone = a\n[Site]\nRack=7\nnote: two words # and more\nzone = b\n[empty]\n";
        let expected =
            json!({"Site": {"rack": "7", "note": "two words # and more", "zone": "b"}, "empty": {"zone": "a"}});
        assert_eq!(of(ini, Some(0)), expected);
        assert_eq!(of("[x]\na = 5%%\nb = %(A)s more\n", None), json!({"x": {"a": "5%", "b": "5% more"}}));
    }

    #[test]
    fn a_file_that_cannot_be_read_says_why() {
        for (output, code, why) in [
            ("hello", None, "as JSON or ini"),
            ("a = 1\n[x]\n", None, "as JSON or ini"),
            ("[x]\na = 5 % 2\n", None, "error loading facts as ini"),
            ("", Some(-1), "Could not stat fact"),
            ("{}", Some(3), "rc: 3"),
            ("", Some(124), "did not finish in time"),
        ] {
            assert!(of(output, code).as_str().unwrap().contains(why), "{output}");
        }
    }

    #[test]
    fn facts_have_the_names_of_their_files() {
        let host = HostTexts::made(&[], &[("fact /etc/ansible/facts.d/site.fact", "{\"rack\": 7}")]);
        assert_eq!(own_facts(&host)["local"], json!({"site": {"rack": 7}}));
        assert_eq!(own_facts(&HostTexts::default())["local"], json!({}));
    }
}
