//! The filters `to_yaml` and `to_nice_yaml`, which write what PyYAML writes with libyaml.

use libyaml_safer::{Emitter, Encoding, Event, MappingStyle, ScalarStyle, SequenceStyle};
use minijinja::value::{Kwargs, Value, ValueKind};
use minijinja::{Environment, Error, ErrorKind};

use super::data::entries;
use super::filters::dates::{is_moment, is_time};
use super::omit::is_omit;
use super::output::Capped;
use super::secrets::ciphertext_of;
use crate::inventory::scalar;

/// The maximum depth of a value: writing recurses.
const DEPTH: usize = 200;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("to_yaml", |value: &Value, options: Kwargs| written(value, &Style::of(&options, 2, None)?));
    env.add_filter("to_nice_yaml", |value: &Value, indent: Option<i32>, options: Kwargs| {
        written(value, &Style::of(&options, indent.unwrap_or(4), Some(false))?)
    });
}

fn wrong(what: impl Into<String>) -> Error {
    Error::new(ErrorKind::InvalidOperation, what.into())
}

/// What is written for a value that was encrypted: `vault_behavior`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Secrets {
    Decrypt,
    KeepEncrypted,
    Redact,
    Fail,
}

/// The options of PyYAML's `dump`.
struct Style {
    indent: i32,
    width: i32,
    /// Whether collections are written in brackets; `None` means those that only hold scalars.
    flow: Option<bool>,
    scalars: ScalarStyle,
    sorts_keys: bool,
    is_canonical: bool,
    marks_start: bool,
    marks_end: bool,
    secrets: Secrets,
}

impl Style {
    fn of(options: &Kwargs, indent: i32, flow: Option<bool>) -> Result<Self, Error> {
        let flag = |name: &str| options.get::<Option<Value>>(name).map(|value| value.map(|value| value.is_true()));
        let width = options.get::<Option<Value>>("width")?;
        let style = Self {
            indent: options.get::<Option<i32>>("indent")?.unwrap_or(indent),
            // A width such as `2147483647` or `float('inf')` turns folding off.
            width: width.map_or(80, |width| i32::try_from(width).unwrap_or(-1)),
            flow: if options.has("default_flow_style") { flag("default_flow_style")? } else { flow },
            scalars: match options.get::<Option<&str>>("default_style")? {
                Some("'") => ScalarStyle::SingleQuoted,
                Some("\"") => ScalarStyle::DoubleQuoted,
                Some("|") => ScalarStyle::Literal,
                Some(">") => ScalarStyle::Folded,
                _ => ScalarStyle::Plain,
            },
            sorts_keys: flag("sort_keys")?.unwrap_or(true),
            is_canonical: flag("canonical")?.unwrap_or(false),
            marks_start: flag("explicit_start")?.unwrap_or(false),
            marks_end: flag("explicit_end")?.unwrap_or(false),
            secrets: match options.get::<Option<&str>>("vault_behavior")? {
                None | Some("" | "decrypt") => Secrets::Decrypt,
                Some("keep_encrypted") => Secrets::KeepEncrypted,
                Some("redact") => Secrets::Redact,
                Some("fail") => Secrets::Fail,
                Some(_) => return Err(wrong("vault_behavior must be decrypt, keep_encrypted, redact or fail")),
            },
        };
        options.assert_all_used()?;
        Ok(style)
    }

    fn is_flow<'v>(&self, mut parts: impl Iterator<Item = &'v Value>) -> bool {
        let is_scalar = |part: &Value| !matches!(part.kind(), ValueKind::Map | ValueKind::Seq | ValueKind::Iterable);
        let is_block =
            |part: &Value| self.secrets == Secrets::KeepEncrypted && part.as_str().and_then(ciphertext_of).is_some();
        let is_plain = |part: &Value| is_scalar(part) && self.scalars == ScalarStyle::Plain && !is_block(part);
        self.flow.unwrap_or_else(|| parts.all(is_plain))
    }
}

/// Writes a value as one document.
fn written(value: &Value, style: &Style) -> Result<String, Error> {
    let mut output = Capped { bytes: Vec::new() };
    let mut emitter = Emitter::new();
    emitter.set_output(&mut output);
    emitter.set_unicode(true);
    emitter.set_canonical(style.is_canonical);
    emitter.set_indent(style.indent);
    emitter.set_width(style.width);
    let mut writer = Writer { emitter, style };
    writer.emit(Event::stream_start(Encoding::Utf8))?;
    writer.emit(Event::document_start(None, &[], !style.marks_start))?;
    writer.value(value, 0)?;
    writer.emit(Event::document_end(!style.marks_end))?;
    writer.emit(Event::stream_end())?;
    drop(writer);
    String::from_utf8(output.bytes).map_err(|_| wrong("the YAML is not UTF-8 text"))
}

struct Writer<'w> {
    emitter: Emitter<'w>,
    style: &'w Style,
}

impl Writer<'_> {
    fn emit(&mut self, event: Event) -> Result<(), Error> {
        self.emitter.emit(event).map_err(|error| wrong(format!("the value can't be written as YAML: {error}")))
    }

    fn value(&mut self, value: &Value, depth: usize) -> Result<(), Error> {
        match value.kind() {
            _ if depth > DEPTH => Err(wrong(format!("lists and mappings are nested more than {DEPTH} deep"))),
            ValueKind::Undefined => Err(Error::from(ErrorKind::UndefinedError)),
            ValueKind::Map => self.mapping(value, depth),
            ValueKind::Seq | ValueKind::Iterable => self.list(value, depth),
            ValueKind::String => self.text(value.as_str().unwrap_or_default()),
            ValueKind::Bytes => self.text(&String::from_utf8_lossy(value.as_bytes().unwrap_or_default())),
            ValueKind::Bool => self.scalar("bool", if value.is_true() { "true" } else { "false" }),
            ValueKind::Number if value.is_integer() => self.scalar("int", &value.to_string()),
            ValueKind::Number => self.scalar("float", &float(f64::try_from(value.clone())?)),
            _ if value.is_none() || is_omit(value) => self.scalar("null", "null"),
            _ if is_moment(value) => self.scalar("timestamp", &value.to_string()),
            _ if is_time(value) => self.text(&value.to_string()),
            _ => Err(wrong("a function or a macro is not a value")),
        }
    }

    fn mapping(&mut self, value: &Value, depth: usize) -> Result<(), Error> {
        let mut entries = entries(value)?;
        // Python can't order keys of different types, and PyYAML then keeps their order.
        if self.style.sorts_keys && entries.windows(2).all(|two| matches!(two, [a, b] if a.0.kind() == b.0.kind())) {
            entries.sort_by(|one, other| one.0.cmp(&other.0));
        }
        let is_flow = self.style.is_flow(entries.iter().map(|(_, value)| value));
        let style = if is_flow { MappingStyle::Flow } else { MappingStyle::Block };
        self.emit(Event::mapping_start(None, Some(&tag("map")), true, style))?;
        for (key, value) in &entries {
            self.value(key, depth + 1)?;
            self.value(value, depth + 1)?;
        }
        self.emit(Event::mapping_end())
    }

    fn list(&mut self, value: &Value, depth: usize) -> Result<(), Error> {
        let items: Vec<Value> = value.try_iter()?.filter(|item| !is_omit(item)).collect();
        let style = if self.style.is_flow(items.iter()) { SequenceStyle::Flow } else { SequenceStyle::Block };
        self.emit(Event::sequence_start(None, Some(&tag("seq")), true, style))?;
        items.iter().try_for_each(|item| self.value(item, depth + 1))?;
        self.emit(Event::sequence_end())
    }

    fn text(&mut self, text: &str) -> Result<(), Error> {
        let secrets = self.style.secrets;
        let text = match (secrets != Secrets::Decrypt).then(|| ciphertext_of(text)).flatten() {
            None => text,
            Some(_) if secrets == Secrets::Redact => "<redacted>",
            Some(_) if secrets == Secrets::Fail => return Err(wrong("the value to write as YAML was encrypted")),
            Some(sealed) => {
                return self.emit(Event::scalar(None, Some("!vault"), &sealed, false, false, ScalarStyle::Literal));
            }
        };
        self.emit(Event::scalar(None, Some(&tag("str")), text, scalar::stays_text(text), true, self.style.scalars))
    }

    /// Writes a scalar that is not text, and so needs its tag if it is in quotes.
    fn scalar(&mut self, kind: &str, text: &str) -> Result<(), Error> {
        self.emit(Event::scalar(None, Some(&tag(kind)), text, true, false, self.style.scalars))
    }
}

fn tag(kind: &str) -> String {
    format!("tag:yaml.org,2002:{kind}")
}

/// Writes a number with a fraction as YAML 1.1 reads it: with a point, and with a sign in its exponent.
fn float(number: f64) -> String {
    if !number.is_finite() {
        return if number.is_nan() { ".nan".to_owned() } else { number.to_string().replace("inf", ".inf") };
    }
    let text = format!("{number:?}");
    let Some((digits, exponent)) = text.split_once('e') else { return text };
    let point = if digits.contains('.') { "" } else { ".0" };
    format!("{digits}{point}e{:+03}", exponent.parse::<i32>().unwrap_or_default())
}
