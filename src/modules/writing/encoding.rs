//! Texts in other encodings than UTF-8. The host's iconv converts them, since it knows all encodings that files of the host may have.

use crate::events::Fault;
use crate::remote::RunOptions;
use crate::{Call, Failure};

/// The maximum size of a converted text in bytes: four times that of a file that is edited.
const CAP: usize = 128 << 20;

/// Python's names for encodings that iconv knows by another name.
const NAMES: [(&str, &str); 15] = [
    ("ansi", "cp1252"),
    ("latin", "latin1"),
    ("latin-1", "latin1"),
    ("latin-2", "latin2"),
    ("latin-9", "iso-8859-15"),
    ("mac-cyrillic", "maccyrillic"),
    ("mac-roman", "macintosh"),
    ("macroman", "macintosh"),
    ("u8", "utf-8"),
    ("utf", "utf-8"),
    ("utf-16-be", "utf-16be"),
    ("utf-16-le", "utf-16le"),
    ("utf-32-be", "utf-32be"),
    ("utf-32-le", "utf-32le"),
    ("utf8", "utf-8"),
];

/// Python's name for UTF-8 with a byte order mark.
const WITH_MARK: &str = "utf-8-sig";
const MARK: char = '\u{feff}';

/// Returns iconv's name for an encoding that is named as in Python.
pub(crate) fn iconv_name(encoding: &str) -> String {
    let name = encoding.trim().to_ascii_lowercase().replace(['_', ' '], "-");
    NAMES.iter().find(|(python, _)| *python == name).map_or(name, |(_, iconv)| (*iconv).to_owned())
}

/// Returns the text that these bytes have in an encoding.
pub(crate) async fn decoded(call: &Call<'_>, bytes: Vec<u8>, encoding: &str) -> Result<String, Failure> {
    let name = iconv_name(encoding);
    let is_utf8 = name == "utf-8" || name == WITH_MARK;
    let bytes = if is_utf8 { bytes } else { converted(call, bytes, &name, "utf-8").await? };
    let text = String::from_utf8(bytes).map_err(|_| Failure::new(Fault::Failed, "is not UTF-8 text"))?;
    Ok(if name == WITH_MARK { text.trim_start_matches(MARK).to_owned() } else { text })
}

/// Returns the bytes of a text in an encoding.
pub(crate) async fn encoded(call: &Call<'_>, text: String, encoding: &str) -> Result<Vec<u8>, Failure> {
    match iconv_name(encoding).as_str() {
        "utf-8" => Ok(text.into_bytes()),
        WITH_MARK => Ok(format!("{MARK}{text}").into_bytes()),
        name => converted(call, text.into_bytes(), "utf-8", name).await,
    }
}

async fn converted(call: &Call<'_>, bytes: Vec<u8>, from: &str, to: &str) -> Result<Vec<u8>, Failure> {
    let options = RunOptions { stdin: Some(bytes), cap: Some(CAP), ..RunOptions::default() };
    let ran = call.probe.run_with(&["iconv", "-f", from, "-t", to], options).await?;
    if ran.success() && !ran.cut {
        return Ok(ran.stdout);
    }
    let why = if ran.cut { format!("the text has more than {CAP} bytes") } else { ran.words() };
    Err(Failure::new(Fault::Failed, format!("cannot be converted from {from} to {to}: {why}")))
}
