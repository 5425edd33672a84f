//! Filters that put items together or in another order.

use minijinja::value::{Kwargs, Rest, Value, ValueKind};
use minijinja::{Environment, Error, State};

use super::super::data::map;
use super::super::python::items::{items, tuple};
use super::wrong;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("permutations", permutations);
    env.add_filter("combinations", combinations);
    env.add_filter("zip_longest", zip_longest);
    env.add_filter("rekey_on_member", rekey_on_member);
    env.add_filter("shuffle", shuffle);
}

/// `permutations(length=all)`: all orders of that many items.
fn permutations(state: &State<'_, '_>, value: &Value, length: Option<usize>) -> Result<Vec<Value>, Error> {
    let items = items(value)?;
    choices(state, &items, length.unwrap_or(items.len()), &|chosen, at| !chosen.contains(&at))
}

/// `combinations(length)`: all choices of that many items, in their order.
fn combinations(state: &State<'_, '_>, value: &Value, length: usize) -> Result<Vec<Value>, Error> {
    choices(state, &items(value)?, length, &|chosen, at| chosen.last().is_none_or(|last| *last < at))
}

/// Returns all choices of `length` items in which each next index is allowed after those before it.
fn choices(
    state: &State<'_, '_>,
    items: &[Value],
    length: usize,
    allowed: &dyn Fn(&[usize], usize) -> bool,
) -> Result<Vec<Value>, Error> {
    if length > items.len() {
        return Ok(Vec::new());
    }
    let mut rows: Vec<Vec<usize>> = vec![Vec::new()];
    for _ in 0..length {
        let mut longer = Vec::new();
        for row in &rows {
            state.consume_fuel(u64::try_from(items.len() + row.len()).unwrap_or(u64::MAX))?;
            longer.extend((0..items.len()).filter(|at| allowed(row, *at)).map(|at| [row.as_slice(), &[at]].concat()));
        }
        rows = longer;
    }
    let row = |row: Vec<usize>| tuple(row.into_iter().filter_map(|at| items.get(at).cloned()).collect());
    Ok(rows.into_iter().map(row).collect())
}

/// `zip_longest(b, c, fillvalue=none)`: like `zip`, with a value for what shorter lists lack.
fn zip_longest(
    state: &State<'_, '_>,
    value: &Value,
    others: Rest<Value>,
    options: Kwargs,
) -> Result<Vec<Value>, Error> {
    let fill = options.get::<Option<Value>>("fillvalue")?.unwrap_or_else(|| Value::from(()));
    options.assert_all_used()?;
    let lists: Vec<Vec<Value>> = std::iter::once(value).chain(others.iter()).map(items).collect::<Result<_, _>>()?;
    let longest = lists.iter().map(Vec::len).max().unwrap_or_default();
    state.consume_fuel(u64::try_from(longest.saturating_mul(lists.len())).unwrap_or(u64::MAX))?;
    let row = |at| tuple(lists.iter().map(|list| list.get(at).cloned().unwrap_or_else(|| fill.clone())).collect());
    Ok((0..longest).map(row).collect())
}

/// `rekey_on_member(key, duplicates='error')`: a mapping of mappings, each under the value of one of its own keys.
fn rekey_on_member(value: &Value, member: &str, duplicates: Option<&str>, options: Kwargs) -> Result<Value, Error> {
    let duplicates = duplicates.map_or_else(|| options.get::<Option<&str>>("duplicates"), |how| Ok(Some(how)))?;
    options.assert_all_used()?;
    let overwrite = match duplicates.unwrap_or("error") {
        "error" => false,
        "overwrite" => true,
        _ => return Err(wrong("rekey_on_member: duplicates must be error or overwrite")),
    };
    let items: Vec<Value> = match value.kind() {
        ValueKind::Map => value.try_iter()?.map(|key| value.get_item(&key)).collect::<Result<_, _>>()?,
        ValueKind::Seq | ValueKind::Iterable => value.try_iter()?.collect(),
        kind => return Err(wrong(format!("rekey_on_member takes a list or a mapping, not {kind}"))),
    };
    let mut entries: Vec<(Value, Value)> = Vec::new();
    for item in items {
        let key = if item.kind() == ValueKind::Map { item.get_attr(member)? } else { Value::UNDEFINED };
        if key.is_undefined() {
            return Err(wrong(format!("rekey_on_member: an item has no `{member}`")));
        }
        match entries.iter_mut().find(|(known, _)| *known == key) {
            Some((_, old)) if overwrite => *old = item,
            Some(_) => return Err(wrong(format!("rekey_on_member: two items have the same `{member}`: {key}"))),
            None => entries.push((key, item)),
        }
    }
    Ok(map(entries))
}

/// `shuffle(seed=none)`: the items in random order; a seed gives Python's order.
fn shuffle(value: &Value, seed: Option<Value>, options: Kwargs) -> Result<Value, Error> {
    let seed = seed.map_or_else(|| super::numbers::seed(&options), |seed| Ok(Some(seed)))?;
    options.assert_all_used()?;
    if matches!(value.kind(), ValueKind::Number | ValueKind::Bool | ValueKind::None) {
        return Ok(value.clone());
    }
    let mut items = items(value)?;
    // As in Ansible, a seed that is empty or 0 is none.
    super::numbers::chance(seed.filter(Value::is_true).as_ref())?.shuffle(&mut items);
    Ok(Value::from(items))
}
