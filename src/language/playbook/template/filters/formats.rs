//! Filters for JSON, YAML, base64 and checksums.

use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use md5::Md5;
use minijinja::value::{Kwargs, Value};
use minijinja::{Environment, Error, ErrorKind};
use serde_json::Value as Json;
use sha1::Sha1;
use sha2::{Digest, Sha224, Sha256, Sha384, Sha512};

use crate::inventory::{Problem, Source, from_yaml_quietly};

use super::super::data::{Times, from_json, from_node, sorted, to_json_with};
use super::super::python::text::float;
use super::text::text;
use super::wrong;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("from_json", |value: &Value| {
        let fault = |error: serde_json::Error| wrong(format!("not JSON: {error}"));
        serde_json::from_str::<Json>(&text(value)?).map(|json| from_json(&json)).map_err(fault)
    });
    env.add_filter("from_yaml", |value: &Value| from_yaml(value, false));
    env.add_filter("from_yaml_all", |value: &Value| from_yaml(value, true));
    env.add_filter("to_json", to_json_text);
    env.add_filter("tojson", tojson);
    env.add_filter("to_nice_json", to_nice_json);
    env.add_filter("b64encode", b64encode);
    env.add_filter("b64decode", b64decode);
    env.add_filter("hash", hash);
    env.add_filter("md5", |value: &Value| hash(value, Some("md5")));
    for name in ["sha1", "checksum"] {
        env.add_filter(name, |value: &Value| hash(value, Some("sha1")));
    }
    env.add_filter("to_uuid", to_uuid);
}

/// Reads the only document of a YAML text, or with `all` a list of all documents; a value that is not text is returned as it is.
fn from_yaml(value: &Value, all: bool) -> Result<Value, Error> {
    if all && value.is_none() {
        return Ok(Value::from(Vec::<Value>::new()));
    }
    let Some(text) = value.as_str() else { return Ok(value.clone()) };
    let source = Source::new("<text>", text);
    let fault = |problem: Problem| {
        let (line, col) = problem.place.line_col();
        wrong(format!("not YAML: {} (line {line}, column {col} of the text)", problem.message))
    };
    if all {
        return Ok(crate::inventory::from_yaml_all(&source).map_err(fault)?.iter().map(from_node).collect());
    }
    from_yaml_quietly(&source).map(|node| from_node(&node)).map_err(fault)
}

/// Returns the code of a text encoding: whether each character has 16 bits, the low byte first.
fn is_wide(options: &Kwargs) -> Result<bool, Error> {
    match options.get::<Option<&str>>("encoding")?.unwrap_or("utf-8").to_ascii_lowercase().replace('_', "-").as_str() {
        "utf-8" | "utf8" | "ascii" => Ok(false),
        "utf-16-le" | "utf-16le" => Ok(true),
        _ => Err(wrong("the encoding must be utf-8 or utf-16-le")),
    }
}

/// `b64encode(encoding='utf-8', urlsafe=false)`.
fn b64encode(value: &Value, options: Kwargs) -> Result<String, Error> {
    let (wide, url_safe) = (is_wide(&options)?, options.get::<Option<bool>>("urlsafe")?.unwrap_or(false));
    options.assert_all_used()?;
    let text = text(value)?;
    let bytes = if wide { text.encode_utf16().flat_map(u16::to_le_bytes).collect() } else { text.into_bytes() };
    Ok(if url_safe { URL_SAFE.encode(bytes) } else { STANDARD.encode(bytes) })
}

/// `b64decode(encoding='utf-8', urlsafe=false)`.
fn b64decode(value: &Value, options: Kwargs) -> Result<String, Error> {
    let (wide, url_safe) = (is_wide(&options)?, options.get::<Option<bool>>("urlsafe")?.unwrap_or(false));
    options.assert_all_used()?;
    let text: String = text(value)?.split_whitespace().collect();
    let bytes = if url_safe { URL_SAFE.decode(text) } else { STANDARD.decode(text) };
    let bytes = bytes.map_err(|_| wrong("not base64"))?;
    if wide {
        let (pairs, _) = bytes.as_chunks::<2>();
        let units = pairs.iter().map(|pair| u16::from_le_bytes(*pair));
        let text: Result<String, _> = char::decode_utf16(units).collect();
        return text.map_err(|_| wrong("the decoded base64 is not UTF-16 text"));
    }
    String::from_utf8(bytes).map_err(|_| wrong("the decoded base64 is not UTF-8 text"))
}

/// `hash('sha1')`: the checksum of a text in hex.
fn hash(value: &Value, kind: Option<&str>) -> Result<String, Error> {
    let text = text(value)?;
    let bytes = match kind.unwrap_or("sha1") {
        "md5" => Md5::digest(text).to_vec(),
        "sha1" => Sha1::digest(text).to_vec(),
        "sha224" => Sha224::digest(text).to_vec(),
        "sha256" => Sha256::digest(text).to_vec(),
        "sha384" => Sha384::digest(text).to_vec(),
        "sha512" => Sha512::digest(text).to_vec(),
        _ => return Err(wrong("hash takes md5, sha1, sha224, sha256, sha384 or sha512")),
    };
    Ok(hex(&bytes))
}

fn hex(bytes: &[u8]) -> String {
    let mut hex = String::with_capacity(bytes.len() * 2);
    for byte in bytes {
        // Writing to a String can't fail.
        let _ = write!(hex, "{byte:02x}");
    }
    hex
}

/// `to_uuid(namespace=…)`: the UUID (version 5) of a text in Ansible's namespace or another one.
fn to_uuid(value: &Value, namespace: Option<&str>, options: Kwargs) -> Result<String, Error> {
    const ANSIBLE: &str = "361E6D51-FAEC-444A-9079-341386DA8E2E";
    let namespace = namespace.map_or_else(|| options.get::<Option<&str>>("namespace"), |space| Ok(Some(space)))?;
    options.assert_all_used()?;
    let digits = namespace.unwrap_or(ANSIBLE).trim_matches(['{', '}']).replace('-', "");
    let space = u128::from_str_radix(&digits, 16).ok().filter(|_| digits.len() == 32);
    let space = space.ok_or_else(|| wrong("to_uuid: the namespace is not a UUID"))?;
    let digest = Sha1::new().chain_update(space.to_be_bytes()).chain_update(text(value)?).finalize();
    let bits = digest.iter().take(16).fold(0_u128, |bits, byte| (bits << 8) | u128::from(*byte));
    let bits = (bits & !(0xf << 76) & !(0x3 << 62)) | (0x5 << 76) | (0x2 << 62);
    let digits = format!("{bits:032x}");
    let part = |from: usize, to: usize| digits.get(from..to).unwrap_or_default().to_owned();
    Ok([part(0, 8), part(8, 12), part(12, 16), part(16, 20), part(20, 32)].join("-"))
}

/// `to_json(indent=, sort_keys=false, separators=)`, with a space after each comma and colon, as in Python.
fn to_json_text(value: &Value, options: Kwargs) -> Result<String, Error> {
    let separators = options.get::<Option<Vec<String>>>("separators")?;
    let is_compact = match separators.as_deref() {
        Some([items, keys]) if items == "," && keys == ":" && !options.has("indent") => true,
        Some([items, keys]) if items == if options.has("indent") { "," } else { ", " } && keys == ": " => false,
        None => false,
        Some(_) => return Err(Error::new(ErrorKind::TooManyArguments, "to_json does not take these separators")),
    };
    let json = prepared(value, &options, false)?;
    let indent = options.get::<Option<usize>>("indent")?;
    let ascii = options.get::<Option<bool>>("ensure_ascii")?.unwrap_or(true);
    options.assert_all_used()?;
    if is_compact { Ok(escaped(json.to_string(), ascii)) } else { Ok(written(&json, indent, ascii)) }
}

/// `to_nice_json(indent=4, sort_keys=true)`.
fn to_nice_json(value: &Value, options: Kwargs) -> Result<String, Error> {
    let json = prepared(value, &options, true)?;
    let indent = options.get::<Option<usize>>("indent")?.unwrap_or(4);
    let ascii = options.get::<Option<bool>>("ensure_ascii")?.unwrap_or(true);
    options.get::<Option<Value>>("separators")?;
    options.assert_all_used()?;
    Ok(written(&json, Some(indent), ascii))
}

/// Returns a value as data, with its keys sorted if `sort_keys` says so.
fn prepared(value: &Value, options: &Kwargs, sorts: bool) -> Result<Json, Error> {
    // These have no effect in Ansible either.
    for name in ["vault_to_text", "preprocess_unsafe"] {
        options.get::<Option<Value>>(name)?;
    }
    let json = to_json_with(value, Times::Iso)?;
    Ok(if options.get::<Option<bool>>("sort_keys")?.unwrap_or(sorts) { sorted(json) } else { json })
}

/// Returns a value as JSON on one line, as Python writes it; with `ascii`, all other characters are escaped.
#[doc(hidden)]
pub fn json_text(json: &Json, ascii: bool) -> String {
    written(json, None, ascii)
}

/// `tojson(indent=none)`: Jinja's own, which sorts the keys, and is safe in HTML.
fn tojson(value: &Value, indent: Option<usize>) -> Result<Value, Error> {
    let text = written(&sorted(to_json_with(value, Times::Iso)?), indent, true);
    let escape = |text: String, sign: char| text.replace(sign, &format!("\\u{:04x}", u32::from(sign)));
    Ok(Value::from_safe_string("<>&'".chars().fold(text, escape)))
}

fn written(json: &Json, indent: Option<usize>, ascii: bool) -> String {
    let mut made = String::new();
    write_json(json, indent.map(|indent| indent.min(32)), 0, &mut made);
    escaped(made, ascii)
}

/// Writes a value as Python does, which differs from serde_json in its spaces and in its numbers.
fn write_json(json: &Json, indent: Option<usize>, depth: usize, made: &mut String) {
    let (open, close, parts): (_, _, Vec<(Option<&String>, &Json)>) = match json {
        Json::Array(items) if !items.is_empty() => ('[', ']', items.iter().map(|item| (None, item)).collect()),
        Json::Object(entries) if !entries.is_empty() => {
            ('{', '}', entries.iter().map(|(key, item)| (Some(key), item)).collect())
        }
        _ => return made.push_str(&json.as_f64().filter(|_| json.is_f64()).map_or_else(|| json.to_string(), float)),
    };
    let line = |depth: usize| indent.map(|indent| format!("\n{}", " ".repeat(indent * depth)));
    made.push(open);
    for (at, (key, item)) in parts.into_iter().enumerate() {
        made.push_str(if at > 0 { "," } else { "" });
        made.push_str(line(depth + 1).as_deref().unwrap_or(if at > 0 { " " } else { "" }));
        made.extend(key.map(|key| format!("{}: ", Json::from(key.as_str()))));
        write_json(item, indent, depth + 1, made);
    }
    made.extend(line(depth));
    made.push(close);
}

/// Returns JSON with only ASCII characters, if that is wanted.
fn escaped(text: String, ascii: bool) -> String {
    if !ascii || text.is_ascii() {
        return text;
    }
    // Other characters only occur in texts, so each can be replaced in place.
    let mut made = String::with_capacity(text.len());
    for c in text.chars() {
        if c.is_ascii() {
            made.push(c);
        } else {
            for unit in c.encode_utf16(&mut [0; 2]) {
                let _ = write!(made, "\\u{unit:04x}");
            }
        }
    }
    made
}
