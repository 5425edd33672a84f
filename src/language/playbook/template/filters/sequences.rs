//! Jinja's filters for the items of a list.

use std::sync::Arc;

use minijinja::value::{Enumerator, Kwargs, Object, ObjectRepr, Rest, Value, ValueKind};
use minijinja::{Environment, Error, State};

use super::super::arguments::Arguments;
use super::super::marker::{Cause, Marker, is_marker, is_undefined, note, quietly};
use super::super::python::items::{charge, entries, items, part, tuple};
use super::super::python::order::{holds, is_key, sorted};
use super::super::python::{arithmetic, text::text};
use super::super::syntax::tree::{Comparison, Operator};
use super::super::{calls, lazy};
use super::{is_on, wrong};
use crate::ansible::Kind;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("map", map);
    for (name, keeps, has_path) in
        [("select", true, false), ("reject", false, false), ("selectattr", true, true), ("rejectattr", false, true)]
    {
        env.add_filter(name, move |state: &mut State<'_, '_>, all: &Value, how: Rest<Value>, named: Kwargs| {
            select(state, all, arguments(how, named), keeps, has_path)
        });
    }
    env.add_filter("list", items);
    env.add_filter("first", |all: &Value| {
        Ok::<_, Error>(or_empty(if all.is_none() { items(all)?.pop() } else { all.try_iter()?.next() }))
    });
    env.add_filter("last", |all: &Value| Ok::<_, Error>(or_empty(quietly(|| items(all))?.pop())));
    env.add_filter("reverse", |all: &Value| match all.as_str() {
        Some(text) => Ok(Value::from(text.chars().rev().collect::<String>())),
        None => items(all).map(|all| all.into_iter().rev().collect()),
    });
    env.add_filter("items", |all: &Value| entries(all).map(pairs));
    env.add_filter("join", join);
    env.add_filter("sort", sort);
    env.add_filter("dictsort", dictsort);
    env.add_filter("groupby", groupby);
    env.add_filter("unique", unique);
    for (name, better) in [("min", Comparison::Less), ("max", Comparison::Greater)] {
        env.add_filter(name, move |all: &Value, cased: Option<Value>, path: Option<Value>| {
            best(keyed(all, path.as_ref(), is_on(cased))?, better)
        });
    }
    env.add_filter("sum", sum);
    env.add_filter("batch", batch);
    env.add_filter("slice", slice);
    env.add_filter("zip", zip);
}

fn arguments(plain: Rest<Value>, named: Kwargs) -> Arguments {
    Arguments { plain: plain.0, ..Arguments::of(&[Value::from(named)]) }
}

fn pairs(entries: Vec<(Value, Value)>) -> Value {
    entries.into_iter().map(|(key, value)| tuple(vec![key, value])).collect()
}

fn or_empty(item: Option<Value>) -> Value {
    item.unwrap_or_else(|| Marker::new(Cause::Nothing(Some("the list is empty".to_owned()))).into_value())
}

/// Returns a part of an item, or a marker.
pub(super) fn part_of(whole: Value, key: Value) -> Value {
    if is_marker(&whole) {
        return whole;
    }
    part(&whole, &key).unwrap_or_else(|| Marker::new(Cause::OfItem { whole, key }).into_value())
}

/// Returns the value at a path such as `a.0.b` in an item, or a marker.
pub(super) fn at_path(item: Value, path: &Value) -> Value {
    let key = |step: &str| step.parse::<u32>().map_or_else(|_| Value::from(step), Value::from);
    match path.as_str() {
        Some(path) => path.split('.').map(key).fold(item, part_of),
        None => part_of(item, path.clone()),
    }
}

/// Returns the items of a list for a filter that keeps markers. Jinja takes whatever is false for an empty list here.
fn unused_items(state: &State<'_, '_>, all: &Value) -> Result<Vec<Value>, Error> {
    charge(state, all, 8)?;
    if all.is_true() { quietly(|| items(all)) } else { Ok(Vec::new()) }
}

/// Removes and returns the first argument, which names a filter or a test.
fn name_of(arguments: &mut Arguments) -> Option<String> {
    let name = (!arguments.plain.is_empty()).then(|| arguments.plain.remove(0).to_string())?;
    Some(name.trim_start_matches("ansible.builtin.").trim_start_matches("ansible.legacy.").to_owned())
}

/// `map('filter', …)` or `map(attribute=, default=)`. What is undefined or fails stays in the list as a marker.
fn map(state: &mut State<'_, '_>, all: &Value, how: Rest<Value>, named: Kwargs) -> Result<Value, Error> {
    let (all, mut how) = (unused_items(state, all)?.into_iter(), arguments(how, named));
    if let Some(name) = name_of(&mut how) {
        return Ok(lazy::values(all.map(|item| calls::apply(state, Kind::Filter, &name, how.after(item))).collect()));
    }
    let (path, default) = (how.take("attribute"), how.take("default").filter(|default| !default.is_none()));
    let path = path
        .filter(|_| how.named.is_empty())
        .ok_or_else(|| wrong("map takes a filter, or `attribute` and `default`"))?;
    let or_default = |found: Value| default.clone().filter(|_| is_undefined(&found)).unwrap_or(found);
    Ok(lazy::values(all.map(|item| or_default(at_path(item, &path))).collect()))
}

/// Returns the items that pass a test, or those that do not. With `has_path`, the first argument names the attribute that is tested.
fn select(
    state: &mut State<'_, '_>,
    all: &Value,
    mut how: Arguments,
    keeps: bool,
    has_path: bool,
) -> Result<Value, Error> {
    let path = (has_path && !how.plain.is_empty()).then(|| how.plain.remove(0));
    if has_path && path.is_none() {
        return Err(wrong("selectattr and rejectattr take an attribute"));
    }
    let test = name_of(&mut how);
    let mut chosen = Vec::new();
    for item in unused_items(state, all)? {
        let mut verdict = path.as_ref().map_or_else(|| item.clone(), |path| at_path(item.clone(), path));
        if let Some(test) = &test {
            verdict = calls::apply(state, Kind::Test, test, how.after(verdict));
        }
        if is_marker(&verdict) {
            return Ok(verdict);
        }
        chosen.extend((verdict.is_true() == keeps).then_some(item));
    }
    Ok(lazy::values(chosen))
}

/// Returns what is compared of an item.
fn key(item: &Value, path: Option<&Value>, is_cased: bool) -> Value {
    let key = path.map_or_else(|| item.clone(), |path| note(at_path(item.clone(), path)));
    key.as_str().filter(|_| !is_cased).map(|text| Value::from(text.to_lowercase())).unwrap_or(key)
}

/// Returns each item after its key.
fn keyed(all: &Value, path: Option<&Value>, is_cased: bool) -> Result<Vec<(Value, Value)>, Error> {
    Ok(items(all)?.into_iter().map(|item| (key(&item, path, is_cased), item)).collect())
}

fn without_keys(all: Vec<(Value, Value)>) -> Vec<Value> {
    all.into_iter().map(|(_, item)| item).collect()
}

fn join(state: &State<'_, '_>, all: &Value, between: Option<Value>, path: Option<Value>) -> Result<String, Error> {
    let between = Value::from(text(&between.unwrap_or_default())?);
    let mut made = String::new();
    for (at, (item, _)) in keyed(all, path.as_ref(), true)?.iter().enumerate() {
        charge(state, &between, 1).and_then(|()| charge(state, item, 1))?;
        made.push_str(between.as_str().filter(|_| at > 0).unwrap_or_default());
        made.push_str(&text(item)?);
    }
    Ok(made)
}

/// `sort(reverse=false, case_sensitive=false, attribute=none)`; commas separate several attributes.
fn sort(all: &Value, reverse: Option<Value>, cased: Option<Value>, path: Option<Value>) -> Result<Vec<Value>, Error> {
    let is_cased = is_on(cased);
    let paths: Vec<Option<Value>> = match path.as_ref().and_then(Value::as_str) {
        Some(paths) => paths.split(',').map(|path| Some(Value::from(path))).collect(),
        None => vec![path],
    };
    let with_keys = |item: Value| (paths.iter().map(|path| key(&item, path.as_ref(), is_cased)).collect(), item);
    sorted(items(all)?.into_iter().map(with_keys).collect(), is_on(reverse)).map(without_keys)
}

/// `dictsort(case_sensitive=false, by='key', reverse=false)`.
fn dictsort(all: &Value, cased: Option<Value>, by: Option<&str>, reverse: Option<Value>) -> Result<Vec<Value>, Error> {
    let at = ["key", "value"]
        .iter()
        .position(|word| *word == by.unwrap_or("key"))
        .ok_or_else(|| wrong("dictsort sorts by key or by value"))?;
    sorted(keyed(&pairs(entries(all)?), Some(&Value::from(at)), is_on(cased))?, is_on(reverse)).map(without_keys)
}

/// A result of `groupby`: a pair whose parts also have names.
#[derive(Debug)]
struct Group([Value; 2]);

impl Object for Group {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Seq
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let by_name = ["grouper", "list"].iter().position(|name| key.as_str() == Some(name));
        self.0.get(by_name.or_else(|| key.as_usize())?).cloned()
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Seq(2)
    }
}

/// `groupby(attribute, default=none, case_sensitive=false)`.
fn groupby(all: &Value, path: &Value, default: Option<Value>, cased: Option<Value>) -> Result<Value, Error> {
    let is_cased = is_on(cased);
    let grouper = |item: &Value| {
        let found = at_path(item.clone(), path);
        note(default.clone().filter(|_| is_undefined(&found)).unwrap_or(found))
    };
    let all =
        sorted(items(all)?.into_iter().map(|item| (key(&grouper(&item), None, is_cased), item)).collect(), false)?;
    let group = |same: &[(Value, Value)]| {
        let first = same.first().map(|(_, item)| grouper(item)).unwrap_or_default();
        Value::from_object(Group([first, Value::from(without_keys(same.to_vec()))]))
    };
    Ok(all.chunk_by(|one, other| one.0 == other.0).map(group).collect())
}

/// `unique(case_sensitive=false, attribute=none)`. With lists or mappings among the keys, Ansible compares whole items, and takes no options.
fn unique(state: &State<'_, '_>, all: &Value, cased: Option<Value>, path: Option<Value>) -> Result<Vec<Value>, Error> {
    let has_options = path.is_some() || cased.as_ref().is_some_and(|cased| !cased.is_true());
    let mut keyed = keyed(all, path.as_ref(), is_on(cased))?;
    if keyed.iter().all(|(key, _)| is_key(key)) {
        let mut seen = indexmap::IndexSet::new();
        keyed.retain(|(key, _)| seen.insert(key.clone()));
        return Ok(without_keys(keyed));
    }
    if has_options {
        return Err(wrong("unique takes no options for lists and mappings"));
    }
    charge(state, all, keyed.len() / 64)?;
    Ok(distinct(without_keys(keyed)))
}

/// Removes duplicates, and keeps the order in which the values first occur.
pub(super) fn distinct(all: Vec<Value>) -> Vec<Value> {
    let mut found: Vec<Value> = Vec::new();
    for item in all {
        if !found.contains(&item) {
            found.push(item);
        }
    }
    found
}

fn best(all: Vec<(Value, Value)>, better: Comparison) -> Result<Value, Error> {
    let mut found: Option<(Value, Value)> = None;
    for next in all {
        if found.as_ref().map_or(Ok(true), |(key, _)| holds(better, &next.0, key))? {
            found = Some(next);
        }
    }
    Ok(or_empty(found.map(|(_, item)| item)))
}

/// `sum(attribute=none, start=0)`.
fn sum(state: &mut State<'_, '_>, all: &Value, path: Option<Value>, start: Option<Value>) -> Result<Value, Error> {
    let add = |total: Value, (item, _): &(Value, Value)| arithmetic::apply(state, Operator::Add, &total, item);
    keyed(all, path.as_ref(), true)?.iter().try_fold(start.unwrap_or(Value::from(0)), add)
}

/// `batch(linecount, fill_with=none)`: lists of that many items.
fn batch(state: &State<'_, '_>, all: &Value, size: usize, fill: Option<Value>) -> Result<Vec<Value>, Error> {
    state.consume_fuel(if fill.is_some() { size as u64 / 32 } else { 0 })?;
    let filled =
        |row: &[Value]| row.iter().chain(fill.iter().cycle().take(size.saturating_sub(row.len()))).cloned().collect();
    Ok(items(all)?.chunks(size.max(1)).map(filled).collect())
}

/// `slice(slices, fill_with=none)`: that many lists.
fn slice(state: &State<'_, '_>, all: &Value, count: usize, fill: Option<Value>) -> Result<Vec<Value>, Error> {
    state.consume_fuel(count as u64)?;
    let mut all = items(all)?.into_iter();
    let size = all.len().checked_div(count).ok_or_else(|| wrong("division by zero"))?;
    let longer = all.len() % count;
    Ok((0..count)
        .map(|at| {
            all.by_ref().take(size + usize::from(at < longer)).chain(fill.clone().filter(|_| at >= longer)).collect()
        })
        .collect())
}

/// `zip(…, strict=false)`.
fn zip(first: &Value, others: Rest<Value>, options: Kwargs) -> Result<Vec<Value>, Error> {
    let is_strict = is_on(options.get("strict")?);
    options.assert_all_used()?;
    let lists: Vec<Vec<Value>> =
        [first].into_iter().chain(others.iter()).map(|list| quietly(|| items(list))).collect::<Result<_, _>>()?;
    let shortest = lists.iter().map(Vec::len).min().unwrap_or_default();
    if is_strict && lists.iter().any(|list| list.len() > shortest) {
        return Err(wrong("zip: the lists differ in length"));
    }
    Ok((0..shortest)
        .map(|at| tuple(lists.iter().filter_map(|list| list.get(at).cloned().map(note)).collect()))
        .collect())
}

/// Whether a value has items that can be looped over.
pub(in crate::playbook::template) fn is_iterable(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::String | ValueKind::Bytes | ValueKind::Seq | ValueKind::Iterable | ValueKind::Map)
}
