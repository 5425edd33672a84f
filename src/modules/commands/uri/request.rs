//! The HTTP request that a task describes.

use serde_json::Value;

use crate::commands::web::Order;
use crate::events::Fault;
use crate::playbook::template::json_text;
use crate::remote::RemotePath;
use crate::writing::local;
use crate::{Call, Failure};

use super::multipart;

/// The maximum size in bytes of a file that is sent: it is held in memory.
const LARGEST: usize = 256 * 1024 * 1024;

/// Returns the failure of a task whose request can't be made.
pub(super) fn wrong(why: &str) -> Failure {
    Failure::new(Fault::Failed, format!("uri: {why}"))
}

/// Returns the request that the arguments describe.
pub(super) async fn order(call: &Call<'_>) -> Result<Order, Failure> {
    let method = call.text("method").unwrap_or("GET").to_ascii_uppercase();
    if method.is_empty() || !method.bytes().all(|byte| byte.is_ascii_uppercase()) {
        return Err(wrong("`method` needs to be a single word, like GET or POST"));
    }
    let (body, kind) = body(call).await?;
    let mut order = Order { method, body, ..Order::default() };
    let given = call.args.get("headers").and_then(Value::as_object);
    let given = given.is_some_and(|headers| headers.keys().any(|name| name.eq_ignore_ascii_case("content-type")));
    if let Some(kind) = kind.filter(|_| !given) {
        order.headers.push(("Content-Type".to_owned(), kind));
    }
    Ok(order)
}

/// Returns the bytes to send, and their content type.
async fn body(call: &Call<'_>) -> Result<(Vec<u8>, Option<String>), Failure> {
    let format = call.text("body_format").unwrap_or("raw");
    // Python sends each body without a type as a form.
    let kind = if format == "json" { "application/json" } else { "application/x-www-form-urlencoded" };
    let kind = Some(kind.to_owned());
    if let Some(name) = call.text("src") {
        return Ok((file(call, name).await?, kind));
    }
    let bytes = match call.args.get("body") {
        Some(Value::Object(fields)) if format == "form-multipart" => {
            let (body, kind) = multipart::form(call, fields).await?;
            return Ok((body, Some(kind)));
        }
        _ if format == "form-multipart" => return Err(wrong("body: a form with files must be a mapping")),
        None | Some(Value::Null) => return Ok((Vec::new(), kind.filter(|_| format != "raw"))),
        Some(Value::String(text)) => text.clone().into_bytes(),
        Some(value) if format == "form-urlencoded" => form(value).map_err(|why| wrong(&why))?.into_bytes(),
        Some(value) => json_text(value, true).into_bytes(),
    };
    Ok((bytes, kind))
}

/// Reads a file that is to be sent: one of the host with `remote_src`, else one of this machine.
pub(super) async fn file(call: &Call<'_>, name: &str) -> Result<Vec<u8>, Failure> {
    if call.flag("remote_src") {
        let path = RemotePath::from_absolute(name);
        let path = path.ok_or_else(|| wrong(&format!("`{name}` is not an absolute path without `..`")))?;
        return Ok(call.probe.read(&path, LARGEST).await?);
    }
    let path = local::find(call.playbook_dir, "files", name)?;
    let unreadable = |error: std::io::Error| wrong(&format!("{}: {error}", path.display()));
    let size = tokio::fs::metadata(&path).await.map_err(unreadable)?.len();
    if size > LARGEST as u64 {
        return Err(wrong(&format!("{} is larger than {LARGEST} bytes", path.display())));
    }
    tokio::fs::read(&path).await.map_err(unreadable)
}

/// Encodes a mapping, or a list of pairs, as a web page sends a form; if a value is a list, its name is repeated for
/// each element.
fn form(value: &Value) -> Result<String, String> {
    let mut pairs = Vec::new();
    match value {
        Value::Object(map) => map.iter().for_each(|(name, value)| pairs.extend(form_pairs(name, value))),
        Value::Array(items) => {
            for item in items {
                match item.as_array().map(Vec::as_slice) {
                    Some([name, value]) => pairs.extend(form_pairs(&form_text(name), value)),
                    _ => return Err(format!("body: expected a list of pairs, found {item}")),
                }
            }
        }
        other => return Err(format!("body: expected a mapping or a list of pairs for a form, not {other}")),
    }
    Ok(pairs.join("&"))
}

/// Returns `name=value` for a value or for each item of a list, except for nulls.
fn form_pairs(name: &str, value: &Value) -> Vec<String> {
    let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let given = values.iter().filter(|value| !value.is_null());
    given.map(|value| format!("{}={}", escaped(name), escaped(&form_text(value)))).collect()
}

fn form_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Bool(truth) => if *truth { "True" } else { "False" }.to_owned(),
        other => other.to_string(),
    }
}

/// Escapes text as in a form (URL standard, application/x-www-form-urlencoded serializing).
fn escaped(text: &str) -> String {
    let byte = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'*' | b'-' | b'.' | b'_' => char::from(byte).to_string(),
        b' ' => "+".to_owned(),
        _ => format!("%{byte:02X}"),
    };
    text.bytes().map(byte).collect()
}
