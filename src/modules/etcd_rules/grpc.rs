//! Translates the gateway's JSON to and from protocol buffers, for members whose gateway does not work (protobuf.dev, "Encoding").

mod calls;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use calls::{CALLS, Fields, Type};
use serde_json::{Map, Value, json};

/// The wire types: a number of variable length, and bytes behind their length.
const NUMBER: u64 = 0;
const BYTES: u64 = 2;

/// A call of the v3 API.
pub(crate) struct Rpc {
    /// The path of its HTTP/2 request.
    pub(crate) path: String,
    request: Fields,
    response: Fields,
}

impl Rpc {
    /// Finds a call by its path below the gateway's prefix.
    pub(crate) fn of(path: &str) -> Option<Self> {
        let (_, method, request, response) = CALLS.iter().find(|(known, ..)| *known == path)?;
        Some(Self { path: format!("/etcdserverpb.{method}"), request, response })
    }

    /// Encodes a request; `None` if any part of it would be lost.
    pub(crate) fn request(&self, json: &[u8]) -> Option<Vec<u8>> {
        encode(self.request, &serde_json::from_slice(json).ok()?)
    }

    /// Decodes the fields of a response that quorate reads; `None` if it is malformed.
    pub(crate) fn response(&self, message: &[u8]) -> Option<Value> {
        decode(self.response, message)
    }
}

fn encode(fields: Fields, message: &Value) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    for (name, value) in message.as_object()? {
        let (number, _, kind) = fields.iter().find(|(_, known, _)| known == name)?;
        put_field(&mut out, *number, kind, value)?;
    }
    Some(out)
}

fn put_field(out: &mut Vec<u8>, field: u64, kind: &Type, value: &Value) -> Option<()> {
    let number = |number: u64| Some((NUMBER, number, Vec::new()));
    let bytes = |bytes: Vec<u8>| Some((BYTES, u64::try_from(bytes.len()).ok()?, bytes));
    let (wire, head, rest) = match kind {
        Type::List(item) => return value.as_array()?.iter().try_for_each(|value| put_field(out, field, item, value)),
        Type::Unsigned | Type::Signed => number(value.as_str()?.parse().ok()?),
        Type::Bool => number(value.as_bool()?.into()),
        Type::OneOf(names) => number(names.iter().position(|name| value == name)?.try_into().ok()?),
        Type::Text => bytes(value.as_str()?.into()),
        Type::Bytes => bytes(STANDARD.decode(value.as_str()?).ok()?),
        Type::Message(fields) => bytes(encode(fields, value)?),
    }?;
    put_number(out, field << 3 | wire);
    put_number(out, head);
    out.extend(rest);
    Some(())
}

fn put_number(out: &mut Vec<u8>, mut number: u64) {
    loop {
        let [low, ..] = number.to_le_bytes();
        number >>= 7;
        if number == 0 {
            return out.push(low);
        }
        out.push(low | 0x80);
    }
}

fn take_number(rest: &mut &[u8]) -> Option<u64> {
    let last = rest.iter().take(10).position(|byte| byte & 0x80 == 0)?;
    Some(rest.split_off(..=last)?.iter().rev().fold(0, |number, byte| number << 7 | u64::from(byte & 0x7f)))
}

fn decode(fields: Fields, mut rest: &[u8]) -> Option<Value> {
    let mut message = Map::new();
    while !rest.is_empty() {
        let key = take_number(&mut rest)?;
        let (number, length) = match key & 7 {
            NUMBER => (Some(take_number(&mut rest)?), 0),
            BYTES => (None, usize::try_from(take_number(&mut rest)?).ok()?),
            // Numbers of a fixed length, which a later release may add.
            1 => (None, 8),
            5 => (None, 4),
            _ => return None,
        };
        let bytes = Some(rest.split_off(..length)?).filter(|_| key & 7 == BYTES);
        let Some((_, name, kind)) = fields.iter().find(|(known, ..)| *known == key >> 3) else { continue };
        let value = value(kind, number, bytes)?;
        match kind {
            Type::List(_) => message.entry(*name).or_insert_with(|| json!([])).as_array_mut()?.push(value),
            _ => drop(message.insert((*name).to_owned(), value)),
        }
    }
    Some(message.into())
}

fn value(kind: &Type, number: Option<u64>, bytes: Option<&[u8]>) -> Option<Value> {
    Some(match kind {
        Type::List(item) => value(item, number, bytes)?,
        Type::Unsigned => json!(number?.to_string()),
        Type::Signed => json!(number?.cast_signed().to_string()),
        Type::Bool => json!(number? != 0),
        Type::OneOf(names) => json!(names.get(usize::try_from(number?).ok()?).unwrap_or(&"UNKNOWN")),
        Type::Text => json!(std::str::from_utf8(bytes?).ok()?),
        Type::Bytes => json!(STANDARD.encode(bytes?)),
        Type::Message(fields) => decode(fields, bytes?)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::etcd_rules::{self, V2Key};

    #[test]
    fn requests_are_encoded_whole_or_not_at_all() {
        let encoded = |path: &str, body: &Value| Rpc::of(path).unwrap().request(body.to_string().as_bytes());
        assert_eq!(encoded("maintenance/hashkv", &etcd_rules::key_hash_at(300)).unwrap(), [8, 0xac, 2]);
        assert_eq!(encoded("kv/range", &json!({ "limit": "1" })), None);
        let key = V2Key { key: "/a".to_owned(), value: "b".to_owned(), modified: 0, ttl: None };
        for (path, body) in [
            ("kv/range", etcd_rules::keys_at(u64::MAX)),
            ("kv/txn", etcd_rules::copy_of(&key, Some(7), None)),
            ("kv/txn", etcd_rules::copy_of(&key, None, Some("c"))),
            ("kv/txn", etcd_rules::removal_of(&key)),
            ("lease/grant", etcd_rules::lease_of(90)),
            ("maintenance/downgrade", etcd_rules::downgrade_to("ENABLE", &semver::Version::new(3, 5, 0))),
        ] {
            assert_eq!(decode(Rpc::of(path).unwrap().request, &encoded(path, &body).unwrap()), Some(body));
        }
    }

    #[test]
    fn responses_keep_signs_and_unknown_alarms_and_must_be_complete() {
        let hash = [&[10, 0, 16, 5, 32, 1, 24][..], &[0xff; 9], &[1]].concat();
        let call = Rpc::of("maintenance/hashkv").unwrap();
        assert_eq!(call.response(&hash), Some(json!({ "header": {}, "hash": "5", "compact_revision": "-1" })));
        for malformed in [&hash[..9], &[10, 5, 0], &[8, 1], &[11]] {
            assert_eq!(call.response(malformed), None);
        }
        let alarms = Rpc::of("maintenance/alarm").unwrap().response(&[18, 2, 16, 1, 18, 2, 16, 9]);
        assert_eq!(alarms, Some(json!({ "alarms": [{ "alarm": "NOSPACE" }, { "alarm": "UNKNOWN" }] })));
    }
}
