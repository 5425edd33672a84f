//! A form with files (`multipart/form-data`, RFC 7578).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value};

use crate::{Call, Failure};

use super::request::{file, wrong};

/// The bytes that one line of Base64 encodes, as in MIME.
const LINE: usize = 57;

/// Returns the body, and its content type with the boundary between the fields.
pub(super) async fn form(call: &Call<'_>, fields: &Map<String, Value>) -> Result<(Vec<u8>, String), Failure> {
    let boundary = format!("----QuorateFormBoundary{}", ulid::Ulid::generate());
    let mut body = Vec::new();
    let mut names: Vec<&String> = fields.keys().collect();
    names.sort();
    for name in names {
        let field = match fields.get(name) {
            Some(Value::String(text)) => Field { kind: "text/plain".to_owned(), ..Field::new(text.as_bytes()) },
            Some(Value::Object(field)) => Field::of(call, field).await?,
            _ => return Err(wrong(&format!("body: `{name}` must be text or a mapping"))),
        };
        field.write(name, &boundary, &mut body);
    }
    body.extend_from_slice(format!("--{boundary}--\r\n").as_bytes());
    Ok((body, format!("multipart/form-data; boundary={boundary}")))
}

/// A field of the form.
struct Field {
    content: Vec<u8>,
    filename: Option<String>,
    kind: String,
    /// The encoding, as the header names it.
    encoding: Option<&'static str>,
}

impl Field {
    fn new(content: &[u8]) -> Self {
        Self { content: content.to_vec(), filename: None, kind: String::new(), encoding: None }
    }

    /// Reads a field that is a mapping. Without `content`, the file itself is sent.
    async fn of(call: &Call<'_>, field: &Map<String, Value>) -> Result<Self, Failure> {
        let text = |name: &str| match field.get(name) {
            None | Some(Value::Null) => None,
            Some(Value::String(text)) => Some(text.clone()).filter(|text| !text.is_empty()),
            Some(other) => Some(other.to_string()),
        };
        let name = text("filename");
        let (content, filename) = match (text("content"), &name) {
            (Some(content), _) => (content.into_bytes(), name.clone()),
            (None, Some(path)) => (file(call, path).await?, path.rsplit('/').next().map(ToOwned::to_owned)),
            (None, None) => return Err(wrong("body: at least one of filename or content must be provided")),
        };
        let encoding = match text("multipart_encoding").as_deref() {
            None => None,
            Some("base64") => Some("base64"),
            Some("7or8bit") => Some("7bit"),
            Some(other) => {
                return Err(wrong(&format!("body: multipart_encoding must be base64 or 7or8bit, not `{other}`")));
            }
        };
        let guessed = || mime_guess::from_path(name.as_deref().unwrap_or_default()).first_or_octet_stream().to_string();
        Ok(Self { content, filename, kind: text("mime_type").unwrap_or_else(guessed), encoding })
    }

    fn write(&self, name: &str, boundary: &str, body: &mut Vec<u8>) {
        // Quotes and line ends would end the header (RFC 7578, section 2, and the URL standard).
        let quoted = |text: &str| text.replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A");
        let mut head = format!("--{boundary}\r\n");
        if let Some(encoding) = self.encoding {
            head.push_str(&format!("Content-Transfer-Encoding: {encoding}\r\n"));
        }
        head.push_str(&format!("Content-Type: {}\r\n", self.kind));
        head.push_str(&format!("Content-Disposition: form-data; name=\"{}\"", quoted(name)));
        if let Some(filename) = &self.filename {
            head.push_str(&format!("; filename=\"{}\"", quoted(filename)));
        }
        head.push_str("\r\n\r\n");
        body.extend_from_slice(head.as_bytes());
        if self.encoding == Some("base64") {
            for line in self.content.chunks(LINE) {
                body.extend_from_slice(STANDARD.encode(line).as_bytes());
                body.extend_from_slice(b"\r\n");
            }
        } else {
            body.extend_from_slice(&self.content);
            body.extend_from_slice(b"\r\n");
        }
    }
}
