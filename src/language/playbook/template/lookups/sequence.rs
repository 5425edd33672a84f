//! The lookup `sequence`: numbers as text.

use minijinja::formatting::{FormatStyle, format};
use serde_json::{Map, Value as Json};

use super::super::data::from_json;
use super::{Call, Trouble, text_of};
use crate::playbook::key_values;

/// The maximum number of items.
const ITEMS: u64 = 1_000_000;

struct Sequence {
    start: i64,
    end: Option<i64>,
    count: Option<i64>,
    stride: i64,
    format: String,
}

/// `sequence`: `start=1 end=5 stride=2 format=n%02d`, `count=4`, or the short form `1-5/2:n%02d`.
///
/// Numbers may be hexadecimal (`0x1f`) or octal (`0o17`). The same words are options too.
pub(super) fn sequence(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    if call.terms.is_empty() {
        return Sequence::from_options(call.options)?.items();
    }
    let mut found = Vec::new();
    for term in call.terms {
        let term = text_of(term);
        let sequence = match Sequence::from_short(&term)? {
            Some(sequence) => sequence,
            None => {
                let (pairs, rest) = key_values(&term).map_err(|_| "a quote is not closed")?;
                if !rest.is_empty() || pairs.is_empty() {
                    return Err("expected a sequence such as `start=1 end=5` or `1-5`".into());
                }
                let mut options = call.options.clone();
                options.extend(pairs.into_iter().map(|(key, value)| (key, Json::from(value))));
                Sequence::from_options(&options)?
            }
        };
        found.extend(sequence.items()?);
    }
    Ok(found)
}

impl Sequence {
    fn from_options(options: &Map<String, Json>) -> Result<Self, Trouble> {
        const KNOWN: [&str; 5] = ["start", "end", "count", "stride", "format"];
        if options.keys().any(|name| !KNOWN.contains(&name.as_str())) {
            return Err(format!("an unknown option; there are {}", KNOWN.join(", ")).into());
        }
        let get = |name: &str| options.get(name).map(|value| number(&text_of(value))).transpose();
        let format = options.get("format").map_or_else(|| "%d".to_owned(), text_of);
        let (start, stride) = (get("start")?.unwrap_or(1), get("stride")?.unwrap_or(1));
        Ok(Self { start, end: get("end")?, count: get("count")?, stride, format })
    }

    /// Reads `[START-]END[/STRIDE][:FORMAT]`; `None` if the term has another form.
    fn from_short(term: &str) -> Result<Option<Self>, Trouble> {
        let (numbers, format) = term.split_once(':').map_or((term, "%d"), |(numbers, format)| (numbers, format));
        let (range, stride) = numbers.split_once('/').map_or((numbers, None), |(range, by)| (range, Some(by)));
        let (start, end) = range.split_once('-').map_or((None, range), |(start, end)| (Some(start), end));
        let is_number = |text: &str| {
            let digits = text.trim_start_matches('0').trim_start_matches(['x', 'X', 'o', 'O']);
            text.starts_with(|c: char| c.is_ascii_digit()) && digits.chars().all(|c| c.is_ascii_hexdigit())
        };
        if ![Some(end), start, stride].into_iter().flatten().all(is_number) {
            return Ok(None);
        }
        let start = start.map(number).transpose()?.unwrap_or(1);
        let stride = stride.map(number).transpose()?.unwrap_or(1);
        Ok(Some(Self { start, end: Some(number(end)?), count: None, stride, format: format.to_owned() }))
    }

    fn items(&self) -> Result<Vec<Json>, Trouble> {
        let Self { start, stride, .. } = *self;
        let end = match (self.count, self.end) {
            (Some(0), None) => return Ok(Vec::new()),
            (Some(count), None) => start.saturating_add(count.saturating_mul(stride)).saturating_sub(1),
            (None, Some(end)) => end,
            _ => return Err("needs either `count` or `end`".into()),
        };
        if stride == 0 {
            return Ok(Vec::new());
        }
        if stride > 0 && end < start {
            return Err("the end is before the start: to count backwards, `stride` must be negative".into());
        }
        if stride < 0 && end > start {
            return Err("the end is after the start: to count forwards, `stride` must be positive".into());
        }
        if end.abs_diff(start) / stride.unsigned_abs() >= ITEMS {
            return Err(format!("more than {ITEMS} items").into());
        }
        // A wide format would fill the memory.
        if self.format.split(|c: char| !c.is_ascii_digit()).any(|digits| digits.len() > 3) {
            return Err("the format is too wide".into());
        }
        let is_inside = |number: &i64| if stride > 0 { *number <= end } else { *number >= end };
        let numbers = std::iter::successors(Some(start), |number| number.checked_add(stride)).take_while(is_inside);
        let mut found = Vec::new();
        for number in numbers {
            let text = format(FormatStyle::Printf, &self.format, &[from_json(&Json::from(number))])
                .map_err(|error| format!("format: {}", error.detail().unwrap_or("invalid")))?;
            found.push(Json::from(text));
        }
        Ok(found)
    }
}

/// Reads a whole number as Python does: decimal, or with `0x`, `0o` or `0b` before it.
fn number(text: &str) -> Result<i64, Trouble> {
    let text = text.trim();
    let (sign, digits) = text.strip_prefix('-').map_or((1, text), |digits| (-1, digits));
    let lower = digits.to_ascii_lowercase();
    let based = [("0x", 16), ("0o", 8), ("0b", 2)]
        .into_iter()
        .find_map(|(prefix, base)| lower.strip_prefix(prefix).map(|digits| i64::from_str_radix(digits, base)));
    let octal = lower.len() > 1 && lower.starts_with('0') && based.is_none();
    if octal && lower.bytes().any(|digit| digit != b'0') {
        return Err("write octal numbers with `0o` before them".into());
    }
    let value = based.unwrap_or_else(|| lower.parse());
    value.map(|value| sign * value).map_err(|_| "expected a whole number".into())
}
