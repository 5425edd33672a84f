//! The lookup `password`: a random password that is kept in a file.

use std::fs::{self, DirBuilder, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use serde_json::{Map, Value as Json};

use super::super::chance::Chance;
use super::super::filters::crypts::Scheme;
use super::{Call, Trouble, text_of};
use crate::inventory::written_path;
use crate::playbook::key_values;

/// Hosts that run in parallel may ask for the same file, and must get the same password.
static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());

/// The longest password.
const LONGEST: usize = 10_000;

/// `password`: the password in a file of the control machine. If there is no such file, one is made with a new password, which only its owner can
/// read. A check run makes no file.
///
/// The options `length`, `chars`, `encrypt`, `ident` and `seed` can also stand behind the path, as in `secrets/db length=15`. The path
/// `/dev/null` gives a new password each time.
pub(super) fn password(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let mut found = Vec::new();
    for term in call.texts()? {
        let (path, options) = parameters(term, call.options)?;
        let folder = call.around.variable("playbook_dir")?;
        let folder = folder.as_ref().and_then(Json::as_str).map_or_else(PathBuf::new, PathBuf::from);
        found.push(Json::from(one(&written_path(&folder, &path), &options, call.around.is_check()?)?));
    }
    Ok(found)
}

/// Splits a term into the path and the options behind it.
fn parameters(term: &str, options: &Map<String, Json>) -> Result<(String, Map<String, Json>), Trouble> {
    const KNOWN: [&str; 5] = ["length", "encrypt", "chars", "ident", "seed"];
    let mut options = options.clone();
    let Some((first, rest)) = term.split_once(' ') else { return Ok((term.to_owned(), options)) };
    let (pairs, path) = key_values(rest).map_err(|_| "a quote is not closed")?;
    if pairs.iter().any(|(name, _)| !KNOWN.contains(&name.as_str())) {
        return Err(format!("an unknown option; there are {}", KNOWN.join(", ")).into());
    }
    options.extend(pairs.into_iter().map(|(key, value)| (key, Json::from(value))));
    let path = if path.is_empty() { first.to_owned() } else { format!("{first} {path}") };
    if !term.starts_with(&path) {
        return Err("options must follow the path".into());
    }
    Ok((path, options))
}

fn one(path: &Path, options: &Map<String, Json>, is_check: bool) -> Result<String, Trouble> {
    let get = |name: &str| options.get(name).filter(|value| !value.is_null()).map(text_of);
    let fault = |error: std::io::Error| format!("{}: {error}", path.display());
    let scheme = get("encrypt").filter(|scheme| !scheme.is_empty()).map(|scheme| Scheme::named(&scheme)).transpose()?;
    let is_kept = path != Path::new("/dev/null");
    let _turn = ONE_AT_A_TIME.lock();
    let known = if is_kept && path.exists() { Some(fs::read_to_string(path).map_err(fault)?) } else { None };
    let (password, mut salt, mut ident) = match &known {
        Some(content) => parts(content.trim_end()),
        None => (new(options)?, None, None),
    };
    let mut is_new = known.is_none();
    if let (Some(scheme), None) = (scheme, &salt) {
        salt = Some(scheme.salt(None)?);
        is_new = true;
    }
    if scheme == Some(Scheme::Bcrypt) && ident.is_none() {
        ident = get("ident");
        is_new |= ident.is_some();
    }
    if is_new && is_kept && !is_check {
        let salted = salt.as_ref().map(|salt| format!(" salt={salt}")).unwrap_or_default();
        let named = ident.as_ref().map(|ident| format!(" ident={ident}")).unwrap_or_default();
        keep(path, &format!("{password}{salted}{named}\n")).map_err(fault)?;
    }
    match (scheme, salt) {
        (Some(scheme), Some(salt)) => Ok(scheme.hash(&password, &salt, None, ident.as_deref())?),
        _ => Ok(password),
    }
}

/// Splits the text of a password file into the password, its salt, and the version of bcrypt.
fn parts(content: &str) -> (String, Option<String>, Option<String>) {
    let Some((password, rest)) = content.rsplit_once(" salt=") else { return (content.to_owned(), None, None) };
    let (salt, ident) =
        rest.rsplit_once(" ident=").map_or((rest, None), |(salt, ident)| (salt, Some(ident.to_owned())));
    (password.to_owned(), Some(salt.to_owned()), ident)
}

/// Writes a file that only its owner can read, and its folders.
fn keep(path: &Path, content: &str) -> std::io::Result<()> {
    if let Some(folder) = path.parent() {
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    }
    let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path)?;
    file.write_all(content.as_bytes())
}

/// Makes a new password.
fn new(options: &Map<String, Json>) -> Result<String, Trouble> {
    let length = options.get("length").map(text_of).map_or(Ok(20), |length| length.trim().parse::<usize>());
    let length = length.ok().filter(|length| *length <= LONGEST);
    let length = length.ok_or_else(|| format!("length must be a number up to {LONGEST}"))?;
    let signs = signs(options.get("chars"));
    if signs.is_empty() {
        return Err("chars names no characters".into());
    }
    let mut chance = match options.get("seed") {
        None | Some(Json::Null) => Chance::of_the_machine().map_err(|error| format!("no random numbers: {error}"))?,
        Some(seed) => Chance::with_text(&text_of(seed)),
    };
    Ok((0..length).filter_map(|_| signs.get(chance.below(signs.len()))).collect())
}

/// Returns the characters that `chars` names: Python's sets such as `digits`, and any others literally. Quotes are left out.
fn signs(chars: Option<&Json>) -> Vec<char> {
    let names: Vec<String> = match chars {
        Some(Json::String(text)) => {
            // Two commas stand for one.
            let comma = text.contains(",,").then(|| ",".to_owned());
            let rest = text.replace(",,", ",");
            comma.into_iter().chain(rest.split(',').filter(|part| !part.is_empty()).map(str::to_owned)).collect()
        }
        Some(Json::Array(items)) => items.iter().map(text_of).collect(),
        _ => ["ascii_letters", "digits", ".,:-_"].map(str::to_owned).to_vec(),
    };
    let all = names.iter().flat_map(|name| set(name).chars().collect::<Vec<_>>());
    all.filter(|sign| !matches!(sign, '"' | '\'')).collect()
}

fn set(name: &str) -> String {
    const LOWER: &str = "abcdefghijklmnopqrstuvwxyz";
    const UPPER: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const DIGITS: &str = "0123456789";
    const PUNCTUATION: &str = "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~";
    const WHITE: &str = " \t\n\r\u{b}\u{c}";
    match name {
        "ascii_letters" => format!("{LOWER}{UPPER}"),
        "ascii_lowercase" => LOWER.to_owned(),
        "ascii_uppercase" => UPPER.to_owned(),
        "digits" => DIGITS.to_owned(),
        "hexdigits" => format!("{DIGITS}abcdefABCDEF"),
        "octdigits" => "01234567".to_owned(),
        "punctuation" => PUNCTUATION.to_owned(),
        "whitespace" => WHITE.to_owned(),
        "printable" => format!("{DIGITS}{LOWER}{UPPER}{PUNCTUATION}{WHITE}"),
        other => other.to_owned(),
    }
}
