//! Filters on lists and mappings.

use minijinja::value::{Kwargs, Rest, Value, ValueKind};
use minijinja::{Environment, Error, State};

use super::super::data::map;
use super::super::marker::{is_marker, is_undefined, note};
use super::super::python::items::{entries, items as list, tuple};
use super::sequences::{at_path, distinct, part_of};
use super::wrong;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("combine", combine);
    env.add_filter("dict2items", dict2items);
    env.add_filter("items2dict", items2dict);
    env.add_filter("extract", extract);
    env.add_filter("subelements", subelements);
    env.add_filter("flatten", flatten);
    env.add_filter("product", product);
    env.add_filter("difference", |a: &Value, b: &Value| pick(a, b, false));
    env.add_filter("intersect", |a: &Value, b: &Value| pick(a, b, true));
    env.add_filter("union", |a: &Value, b: &Value| {
        let mut all = list(a)?;
        all.extend(list(b)?);
        Ok::<_, Error>(distinct(all))
    });
    env.add_filter("symmetric_difference", |a: &Value, b: &Value| {
        let mut all = pick(a, b, false)?;
        all.extend(pick(b, a, false)?);
        Ok::<_, Error>(all)
    });
}

/// Returns the distinct items of `a` that are in `b`, or with `inside` false those that are not.
fn pick(a: &Value, b: &Value, inside: bool) -> Result<Vec<Value>, Error> {
    let b = list(b)?;
    Ok(distinct(list(a)?.into_iter().filter(|item| b.contains(item) == inside).collect()))
}

/// How two lists under the same key are merged: `list_merge=` of `combine`.
#[derive(Clone, Copy, Debug)]
enum Lists {
    Replace,
    Keep,
    Append,
    Prepend,
    AppendNew,
    PrependNew,
}

/// `combine(b, c, recursive=false, list_merge='replace')`: the last mapping wins.
fn combine(value: &Value, others: Rest<Value>, options: Kwargs) -> Result<Value, Error> {
    let recursive = options.get::<Option<bool>>("recursive")?.unwrap_or(false);
    let lists = match options.get::<Option<&str>>("list_merge")?.unwrap_or("replace") {
        "replace" => Lists::Replace,
        "keep" => Lists::Keep,
        "append" => Lists::Append,
        "prepend" => Lists::Prepend,
        "append_rp" => Lists::AppendNew,
        "prepend_rp" => Lists::PrependNew,
        _ => return Err(wrong("list_merge must be replace, keep, append, prepend, append_rp or prepend_rp")),
    };
    options.assert_all_used()?;
    let mut merged = Vec::new();
    // A list of mappings counts as its mappings, one after the other, and null as none.
    let mut parts = Vec::new();
    flatten_into(&mut parts, std::iter::once(value).chain(others.iter()).cloned().collect(), 1, true)?;
    for part in parts {
        merged = merge(merged, entries(&part)?, recursive, lists)?;
    }
    Ok(map(merged))
}

type Entries = Vec<(Value, Value)>;

fn merge(mut low: Entries, high: Entries, recursive: bool, lists: Lists) -> Result<Entries, Error> {
    for (key, value) in high {
        let Some((_, old)) = low.iter_mut().find(|(k, _)| *k == key) else {
            low.push((key, value));
            continue;
        };
        *old = match (old.kind(), value.kind()) {
            (ValueKind::Map, ValueKind::Map) if recursive => {
                map(merge(entries(old)?, entries(&value)?, recursive, lists)?)
            }
            (ValueKind::Seq, ValueKind::Seq) => merge_lists(list(old)?, list(&value)?, lists),
            _ => value,
        };
    }
    Ok(low)
}

fn merge_lists(old: Vec<Value>, new: Vec<Value>, lists: Lists) -> Value {
    let without = |items: Vec<Value>, others: &[Value]| items.into_iter().filter(|i| !others.contains(i)).collect();
    let (mut first, second): (Vec<Value>, Vec<Value>) = match lists {
        Lists::Replace => (new, Vec::new()),
        Lists::Keep => (old, Vec::new()),
        Lists::Append => (old, new),
        Lists::Prepend => (new, old),
        Lists::AppendNew => (without(old, &new), new),
        Lists::PrependNew => {
            let rest = without(old, &new);
            (new, rest)
        }
    };
    first.extend(second);
    Value::from(first)
}

fn names(options: &Kwargs) -> Result<(String, String), Error> {
    let key = options.get::<Option<&str>>("key_name")?.unwrap_or("key").to_owned();
    let value = options.get::<Option<&str>>("value_name")?.unwrap_or("value").to_owned();
    options.assert_all_used()?;
    Ok((key, value))
}

/// `dict2items(key_name='key', value_name='value')`.
fn dict2items(value: &Value, options: Kwargs) -> Result<Vec<Value>, Error> {
    let (key, item) = names(&options)?;
    let pair = |(k, v)| map([(Value::from(key.as_str()), k), (Value::from(item.as_str()), v)]);
    Ok(entries(value)?.into_iter().map(pair).collect())
}

/// `items2dict(key_name='key', value_name='value')`.
fn items2dict(value: &Value, options: Kwargs) -> Result<Value, Error> {
    let (key, item) = names(&options)?;
    let mut found = Vec::new();
    for pair in list(value)? {
        let (k, v) = (pair.get_attr(&key)?, pair.get_attr(&item)?);
        if k.is_undefined() || v.is_undefined() {
            return Err(wrong(format!("items2dict: an item has no `{key}` or no `{item}`")));
        }
        found.push((k, v));
    }
    Ok(map(found))
}

/// `extract(container, more=none)`: looks up the value in the container, and then each key of `more` in the result.
///
/// It is made for `groups['etcd'] | map('extract', hostvars, 'ansible_host')`. A missing entry is undefined.
fn extract(key: &Value, container: &Value, more: Option<Value>) -> Result<Value, Error> {
    let keys = match more {
        Some(keys) if keys.kind() == ValueKind::Seq => list(&keys)?,
        key => key.into_iter().collect(),
    };
    Ok(keys.into_iter().fold(part_of(container.clone(), key.clone()), part_of))
}

/// `subelements('a.b', skip_missing=false)`: pairs each item with each entry of its list at that path.
fn subelements(value: &Value, path: &Value, skip: Option<Value>) -> Result<Vec<Value>, Error> {
    let skip = super::is_on(skip);
    let items = match value.kind() {
        ValueKind::Map => entries(value)?.into_iter().map(|(_, item)| item).collect(),
        _ => list(value)?,
    };
    let steps = if path.as_str().is_some() { vec![path.clone()] } else { list(path)? };
    if steps.is_empty() {
        return Err(wrong("subelements: the path is empty"));
    }
    let mut pairs = Vec::new();
    for item in items {
        let inner = steps.iter().fold(item.clone(), at_path);
        match inner.kind() {
            _ if skip && is_undefined(&inner) => {}
            _ if is_marker(&inner) && !is_undefined(&inner) => return Ok(vec![note(inner)]),
            ValueKind::Seq | ValueKind::Iterable => {
                pairs.extend(list(&inner)?.into_iter().map(|part| tuple(vec![item.clone(), part])));
            }
            _ => return Err(wrong(format!("subelements: `{path}` must be a list in every item"))),
        }
    }
    Ok(pairs)
}

/// `flatten(levels=none, skip_nulls=true)`.
fn flatten(value: &Value, levels: Option<usize>, options: Kwargs) -> Result<Vec<Value>, Error> {
    let levels = levels.map_or_else(|| options.get::<Option<usize>>("levels"), |l| Ok(Some(l)))?.unwrap_or(usize::MAX);
    let skip = options.get::<Option<bool>>("skip_nulls")?.unwrap_or(true);
    options.assert_all_used()?;
    let mut flat = Vec::new();
    flatten_into(&mut flat, list(value)?, levels, skip)?;
    Ok(flat)
}

fn flatten_into(flat: &mut Vec<Value>, items: Vec<Value>, levels: usize, skip: bool) -> Result<(), Error> {
    for item in items {
        match item.kind() {
            ValueKind::None if skip => {}
            // Ansible takes these texts for null too.
            ValueKind::String if skip && matches!(item.as_str(), Some("None" | "null")) => {}
            ValueKind::Seq | ValueKind::Iterable if levels > 0 => flatten_into(flat, list(&item)?, levels - 1, skip)?,
            _ => flat.push(item),
        }
    }
    Ok(())
}

/// `product`: all combinations of one item from each list.
fn product(state: &State<'_, '_>, value: &Value, others: Rest<Value>, options: Kwargs) -> Result<Vec<Value>, Error> {
    let times = options.get::<Option<u8>>("repeat")?.unwrap_or(1);
    options.assert_all_used()?;
    let mut rows: Vec<Vec<Value>> = vec![Vec::new()];
    for value in std::iter::repeat_n(std::iter::once(value).chain(others.iter()), times.into()).flatten() {
        let items = list(value)?;
        let size = rows.len().saturating_mul(items.len());
        state.consume_fuel(u64::try_from(size).unwrap_or(u64::MAX))?;
        rows = rows
            .iter()
            .flat_map(|row| items.iter().map(|item| row.iter().cloned().chain([item.clone()]).collect()))
            .collect();
    }
    Ok(rows.into_iter().map(tuple).collect())
}
