//! Lookups that rearrange lists and mappings; most are made for loops.

use serde_json::{Map, Value as Json, json};

use super::super::chance::Chance;
use super::{Call, Trouble, is_true};

/// The maximum number of combinations: a loop over more would not end.
const COMBINATIONS: usize = 1_000_000;

/// `items`: the items, with lists among them opened once.
pub(super) fn items(terms: &[Json]) -> Vec<Json> {
    let open = |term: &Json| match term {
        Json::Array(items) => items.clone(),
        other => vec![other.clone()],
    };
    terms.iter().flat_map(open).collect()
}

/// `flattened`: the items of all lists, however deep.
pub(super) fn flattened(terms: &[Json]) -> Vec<Json> {
    let open = |term: &Json| match term {
        Json::Array(items) => flattened(items),
        other => vec![other.clone()],
    };
    terms.iter().flat_map(open).collect()
}

/// `indexed_items`: pairs of an index and an item.
pub(super) fn indexed_items(call: &Call<'_>) -> Vec<Json> {
    items(call.terms).into_iter().enumerate().map(|(index, item)| json!([index, item])).collect()
}

/// `dict`: the entries of mappings, each with `key` and `value`.
pub(super) fn dict(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let mut found = Vec::new();
    for term in call.terms {
        let Json::Object(entries) = term else {
            return Err("this lookup plugin expects a dictionary; use `items` for a list".into());
        };
        found.extend(entries.iter().map(|(key, value)| json!({"key": key, "value": value})));
    }
    Ok(found)
}

/// `together`: the first items of all lists, then the second ones; null where a list is shorter.
pub(super) fn together(terms: &[Json]) -> Result<Vec<Json>, Trouble> {
    if terms.is_empty() {
        return Err("needs at least one list".into());
    }
    let lists: Vec<Vec<Json>> = terms.iter().map(as_list).collect();
    let longest = lists.iter().map(Vec::len).max().unwrap_or_default();
    let row = |at| lists.iter().map(|list| list.get(at).cloned().unwrap_or_default()).collect::<Vec<_>>();
    Ok((0..longest).map(|at| Json::from(items(&row(at)))).collect())
}

fn as_list(term: &Json) -> Vec<Json> {
    match term {
        Json::Array(items) => items.clone(),
        Json::Null => Vec::new(),
        other => vec![other.clone()],
    }
}

/// `nested`, `cartesian`: all combinations of one item from each list.
pub(super) fn nested(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    if call.terms.is_empty() {
        return Err("needs at least one list".into());
    }
    let mut rows: Vec<Vec<Json>> = vec![Vec::new()];
    for list in call.terms.iter().map(as_list) {
        if rows.len().saturating_mul(list.len()) > COMBINATIONS {
            return Err(format!("more than {COMBINATIONS} combinations").into());
        }
        let with =
            |row: &Vec<Json>, item: &Json| [row.as_slice(), items(std::slice::from_ref(item)).as_slice()].concat();
        rows = rows.iter().flat_map(|row| list.iter().map(move |item| with(row, item))).collect();
    }
    Ok(rows.into_iter().map(Json::from).collect())
}

/// `random_choice`: one of the items.
pub(super) fn random_choice(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    if call.terms.is_empty() {
        return Ok(Vec::new());
    }
    let mut chance = Chance::of_the_machine().map_err(|error| format!("no random numbers: {error}"))?;
    let at = chance.below(call.terms.len());
    Ok(call.terms.get(at).cloned().into_iter().collect())
}

/// `subelements`: pairs of an item without one of its lists, and an entry of that list.
///
/// The terms are the items, the path of the list (`a.b`), and optionally `{skip_missing: true}`.
pub(super) fn subelements(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    const TERMS: &str =
        "expected a list or mapping, the name of a list in its items, and optionally {skip_missing: true}";
    let (whole, path, flags) = match call.terms {
        [whole, Json::String(path)] => (whole, path, None),
        [whole, Json::String(path), Json::Object(flags)] => (whole, path, Some(flags)),
        _ => return Err(TERMS.into()),
    };
    let is_skipped = |item: &Map<String, Json>| item.get("skipped").is_some_and(is_true);
    let skip_missing = flags.and_then(|flags| flags.get("skip_missing")).is_some_and(is_true);
    let items: Vec<&Json> = match whole {
        Json::Array(items) => items.iter().collect(),
        Json::Object(entries) if is_skipped(entries) => Vec::new(),
        Json::Object(entries) => entries.values().collect(),
        _ => return Err(TERMS.into()),
    };
    let mut pairs = Vec::new();
    for item in items {
        let Json::Object(item) = item else { return Err("expected mappings".into()) };
        if is_skipped(item) {
            continue;
        }
        let mut rest = item.clone();
        match taken(&mut rest, path) {
            Some(Json::Array(entries)) => pairs.extend(entries.into_iter().map(|entry| json!([rest, entry]))),
            None if skip_missing => {}
            None => return Err(format!("an item has no `{path}`").into()),
            Some(_) => return Err(format!("`{path}` is not a list in every item").into()),
        }
    }
    Ok(pairs)
}

/// Removes the value at a path such as `a.b`, and returns it.
fn taken(from: &mut Map<String, Json>, path: &str) -> Option<Json> {
    match path.split_once('.') {
        None => from.shift_remove(path),
        Some((first, rest)) => from.get_mut(first).and_then(Json::as_object_mut).and_then(|inner| taken(inner, rest)),
    }
}
