//! Text encodings of input files: UTF-8, with or without a byte order mark, and UTF-16 as written by Windows programs.

use std::io;
use std::path::Path;
use std::string::FromUtf8Error;

/// Decodes bytes to text without a byte order mark.
///
/// # Errors
/// The bytes, if they are neither UTF-8 nor UTF-16 with a byte order mark.
pub fn text_of(bytes: Vec<u8>) -> Result<String, FromUtf8Error> {
    if let Some(text) = utf16(&bytes) {
        return Ok(text);
    }
    let text = String::from_utf8(bytes)?;
    Ok(text.strip_prefix('\u{feff}').map(str::to_owned).unwrap_or(text))
}

/// Reads the text of a file.
///
/// # Errors
/// The file can't be read, or is not text.
pub fn read_text(path: &Path) -> io::Result<String> {
    text_of(std::fs::read(path)?).map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "it is not UTF-8 text"))
}

/// Returns a text whose lines all end with a carriage return alone, as on old Macs, with line feeds instead. Other texts stay as they are.
#[doc(hidden)]
#[must_use]
pub fn with_line_feeds(text: String) -> String {
    if text.trim_end().contains('\n') { text } else { text.replace("\r\n", "\n").replace('\r', "\n") }
}

fn utf16(bytes: &[u8]) -> Option<String> {
    let (unit, rest): (fn([u8; 2]) -> u16, _) = match bytes {
        [0xff, 0xfe, rest @ ..] => (u16::from_le_bytes, rest),
        [0xfe, 0xff, rest @ ..] => (u16::from_be_bytes, rest),
        _ => return None,
    };
    let (pairs, left) = rest.as_chunks::<2>();
    let units = pairs.iter().map(|pair| unit(*pair));
    left.is_empty().then(|| char::decode_utf16(units).collect::<Result<String, _>>().ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_of_a_file_gives_the_same_text() {
        let text = "all:\r\n  hosts: {größe: , 🦀: }\n";
        let units = || text.encode_utf16();
        let little: Vec<u8> = [0xff, 0xfe].into_iter().chain(units().flat_map(u16::to_le_bytes)).collect();
        let big: Vec<u8> = [0xfe, 0xff].into_iter().chain(units().flat_map(u16::to_be_bytes)).collect();
        for bytes in [text.into(), format!("\u{feff}{text}").into_bytes(), little, big] {
            assert_eq!(text_of(bytes).as_deref(), Ok(text));
        }
    }

    #[test]
    fn binary_content_is_refused() {
        for bytes in [&b"gr\xf6\xdfe"[..], b"\xff\xfea", b"\xff\xfe\x00\xd8"] {
            assert!(text_of(bytes.to_vec()).is_err(), "{bytes:?}");
        }
    }
}
