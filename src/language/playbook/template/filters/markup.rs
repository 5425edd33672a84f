//! Jinja's filters for running text and HTML, and those for URLs.

use minijinja::value::{Kwargs, Rest, Value, ValueKind, from_args};
use minijinja::{Environment, Error};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::super::python::items::items;
use super::super::python::text::{escaped, quoted};
use super::text::text;
use super::wrong;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("filesizeformat", |value: &Value, binary: Option<bool>| {
        let value =
            &if value.kind() == ValueKind::Bool { Value::from(u8::from(value.is_true())) } else { value.clone() };
        let size = f64::try_from(value.clone())
            .or_else(|_| text(value)?.trim().parse().map_err(|_| wrong("filesizeformat takes a number")))?;
        Ok::<_, Error>(minijinja_contrib::filters::filesizeformat(size, binary))
    });
    env.add_filter("striptags", |value: &Value| Ok::<_, Error>(minijinja_contrib::filters::striptags(text(value)?)));
    for (name, is_forced) in [("escape", false), ("e", false), ("forceescape", true)] {
        env.add_filter(name, move |value: &Value| match value.is_safe() && !is_forced {
            true => Ok(value.clone()),
            false => text(value).map(|text| Value::from_safe_string(escaped(&text))),
        });
    }
    env.add_filter("pprint", |value: &Value| quoted(value));
    env.add_filter("urlencode", urlencode);
    env.add_filter("truncate", truncate);
    env.add_filter("wordwrap", wordwrap);
    env.add_filter("xmlattr", xmlattr);
    env.add_filter("urlize", urlize);
    env.add_filter("urldecode", |value: &Value| {
        let plain = text(value)?.replace('+', " ");
        Ok::<_, Error>(percent_decode_str(&plain).decode_utf8_lossy().into_owned())
    });
}

/// `urlencode`: a text for the path of a URL, or a mapping or pairs for its query.
fn urlencode(value: &Value) -> Result<String, Error> {
    const PATH: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_').remove(b'~');
    if !matches!(value.kind(), ValueKind::Map | ValueKind::Seq) {
        return Ok(utf8_percent_encode(&text(value)?, PATH).to_string());
    }
    let mut pairs = Vec::new();
    for item in value.try_iter()? {
        let (key, item) = match value.kind() {
            ValueKind::Map => (item.clone(), value.get_item(&item)?),
            _ => <[Value; 2]>::try_from(items(&item)?).map_err(|_| wrong("urlencode takes a list of pairs"))?.into(),
        };
        let encoded = |part: &Value| {
            let plain = utf8_percent_encode(&text(part)?, PATH).to_string();
            Ok::<_, Error>(plain.replace('/', "%2F").replace("%20", "+"))
        };
        pairs.push(format!("{}={}", encoded(&key)?, encoded(&item)?));
    }
    Ok(pairs.join("&"))
}

/// `truncate(length=255, killwords=false, end='...', leeway=5)`: cuts a long text at a word.
fn truncate(
    value: &Value,
    length: Option<usize>,
    kill: Option<bool>,
    others: Rest<Value>,
    options: Kwargs,
) -> Result<Value, Error> {
    let (end, leeway): (Option<String>, Option<usize>) = from_args(&others)?;
    let length =
        length.map_or_else(|| options.get::<Option<usize>>("length"), |length| Ok(Some(length)))?.unwrap_or(255);
    let kill = kill.map_or_else(|| options.get::<Option<bool>>("killwords"), |kill| Ok(Some(kill)))?.unwrap_or(false);
    let end = end.map_or_else(|| options.get::<Option<String>>("end"), |end| Ok(Some(end)))?;
    let end = end.unwrap_or_else(|| "...".to_owned());
    let leeway = leeway.map_or_else(|| options.get::<Option<usize>>("leeway"), |leeway| Ok(Some(leeway)))?.unwrap_or(5);
    options.assert_all_used()?;
    // As in Python, this is also true of a list or a mapping with few items.
    if value.len().is_some_and(|len| len <= length.saturating_add(leeway)) {
        return Ok(value.clone());
    }
    let text = text(value)?;
    if text.chars().count() <= length.saturating_add(leeway) {
        return Ok(Value::from(text));
    }
    let kept =
        length.checked_sub(end.chars().count()).ok_or_else(|| wrong("truncate: the length is shorter than the end"))?;
    let cut: String = text.chars().take(kept).collect();
    let cut = if kill { cut.as_str() } else { cut.rsplit_once(' ').map_or(cut.as_str(), |(words, _)| words) };
    Ok(Value::from(format!("{cut}{end}")))
}

/// `wordwrap(width=79, break_long_words=true, wrapstring='\n', break_on_hyphens=true)`.
fn wordwrap(value: &Value, width: Option<usize>, long: Option<bool>, options: Kwargs) -> Result<String, Error> {
    let width = width.map_or_else(|| options.get::<Option<usize>>("width"), |width| Ok(Some(width)))?.unwrap_or(79);
    let long =
        long.map_or_else(|| options.get::<Option<bool>>("break_long_words"), |long| Ok(Some(long)))?.unwrap_or(true);
    let between = options.get::<Option<String>>("wrapstring")?.unwrap_or_else(|| "\n".to_owned());
    let hyphens = options.get::<Option<bool>>("break_on_hyphens")?.unwrap_or(true);
    options.assert_all_used()?;
    if width == 0 {
        return Err(wrong("wordwrap: the width must be above 0"));
    }
    let text = text(value)?;
    let lines: Vec<String> = text.lines().map(|line| wrapped(line, width, long, hyphens).join(&between)).collect();
    Ok(lines.join(&between))
}

/// Wraps one line like Python's `textwrap`.
fn wrapped(line: &str, width: usize, long: bool, hyphens: bool) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let (mut current, mut length) = (String::new(), 0);
    let mut finish = |current: &mut String, length: &mut usize| {
        let line = current.trim_end().to_owned();
        if !line.is_empty() {
            lines.push(line);
        }
        current.clear();
        *length = 0;
        // Only the first line keeps the white space before it.
        !lines.is_empty()
    };
    let mut started = false;
    for chunk in chunks(line, hyphens) {
        let is_white = chunk.chars().all(char::is_whitespace);
        let size = chunk.chars().count();
        if length + size > width && length > 0 && (size <= width || !long) {
            started = finish(&mut current, &mut length);
        }
        if is_white && length == 0 && started {
            continue;
        }
        if size <= width || !long {
            current.push_str(&chunk);
            length += size;
            continue;
        }
        for c in chunk.chars() {
            if length == width {
                started = finish(&mut current, &mut length);
            }
            current.push(c);
            length += 1;
        }
    }
    finish(&mut current, &mut length);
    lines
}

/// Splits a line into white space and words, and words behind hyphens between letters.
fn chunks(line: &str, hyphens: bool) -> Vec<String> {
    let signs: Vec<char> = line.chars().collect();
    let is_letter = |at: Option<usize>| at.and_then(|at| signs.get(at)).is_some_and(|c| c.is_alphabetic());
    let mut found: Vec<String> = Vec::new();
    for (at, c) in signs.iter().enumerate() {
        let before = at.checked_sub(1).and_then(|at| signs.get(at));
        let behind_hyphen = hyphens
            && before == Some(&'-')
            && is_letter(at.checked_sub(2))
            && is_letter(at.checked_sub(3))
            && is_letter(Some(at))
            && (is_letter(Some(at + 1)) || signs.get(at + 1) == Some(&'-'));
        let goes_on = before.is_some_and(|before| before.is_whitespace() == c.is_whitespace()) && !behind_hyphen;
        match found.last_mut() {
            Some(last) if goes_on => last.push(*c),
            _ => found.push(c.to_string()),
        }
    }
    found
}

/// `xmlattr(autospace=true)`: a mapping as attributes of an XML element, without those that are null.
fn xmlattr(value: &Value, autospace: Option<bool>) -> Result<String, Error> {
    if value.kind() != ValueKind::Map {
        return Err(wrong("xmlattr takes a mapping"));
    }
    let mut made = Vec::new();
    for key in value.try_iter()? {
        let (name, item) = (key.to_string(), value.get_item(&key)?);
        if name.contains(|c: char| c.is_whitespace() || "/>=".contains(c)) {
            return Err(wrong(format!("xmlattr: `{name}` is not the name of an attribute")));
        }
        if !item.is_none() && !item.is_undefined() {
            made.push(format!("{}=\"{}\"", escaped(&name), escaped(&text(&item)?)));
        }
    }
    let space = if autospace.unwrap_or(true) && !made.is_empty() { " " } else { "" };
    Ok(format!("{space}{}", made.join(" ")))
}

/// `urlize(trim_url_limit=none, nofollow=false, target=none, rel=none)`: makes links of web and mail addresses.
fn urlize(value: &Value, limit: Option<usize>, options: Kwargs) -> Result<String, Error> {
    let limit = limit.map_or_else(|| options.get::<Option<usize>>("trim_url_limit"), |limit| Ok(Some(limit)))?;
    let nofollow = options.get::<Option<bool>>("nofollow")?.unwrap_or(false);
    let target = options.get::<Option<String>>("target")?;
    let own = options.get::<Option<String>>("rel")?.unwrap_or_default();
    options.assert_all_used()?;
    let mut relations: Vec<&str> =
        own.split_whitespace().chain(nofollow.then_some("nofollow")).chain(["noopener"]).collect();
    relations.sort_unstable();
    relations.dedup();
    let extra = format!(" rel=\"{}\"", escaped(&relations.join(" ")));
    let extra = extra + &target.map(|target| format!(" target=\"{}\"", escaped(&target))).unwrap_or_default();
    let shown = |url: &str| match limit {
        Some(limit) if url.chars().count() > limit => url.chars().take(limit).collect::<String>() + "...",
        _ => url.to_owned(),
    };
    let link = |word: &str| {
        let inner = word.trim_start_matches(['(', '[', '{', '<']);
        let before = word.strip_suffix(inner).unwrap_or_default();
        let bare = inner.trim_end_matches(['.', ',', ')', ']', '}', '>', '\n']);
        let behind = inner.strip_prefix(bare).unwrap_or_default();
        let dotted = |host: &str| host.split_once('.').is_some_and(|(a, b)| !a.is_empty() && !b.is_empty());
        let made = if bare.starts_with("https://") || bare.starts_with("http://") {
            format!("<a href=\"{0}\"{extra}>{1}</a>", escaped(bare), escaped(&shown(bare)))
        } else if bare.starts_with("www.") && dotted(bare) {
            format!("<a href=\"https://{0}\"{extra}>{1}</a>", escaped(bare), escaped(&shown(bare)))
        } else if bare
            .split_once('@')
            .is_some_and(|(name, host)| !name.is_empty() && !name.contains(':') && dotted(host))
        {
            format!("<a href=\"mailto:{0}\">{0}</a>", escaped(bare))
        } else {
            escaped(bare)
        };
        format!("{}{made}{}", escaped(before), escaped(behind))
    };
    let text = text(value)?;
    let pieces = text.split_inclusive(char::is_whitespace);
    Ok(pieces
        .map(|piece| {
            let word = piece.trim_end();
            format!("{}{}", link(word), piece.strip_prefix(word).unwrap_or_default())
        })
        .collect())
}
