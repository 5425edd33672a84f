//! Lists and mappings that a template can change in place, as in `{% set _ = l.append(x) %}`.
//!
//! The engine's own values never change. If a template calls such a method, its variables and what it makes itself are copied
//! into these objects. A change is visible to the rest of that template and to nothing else.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use indexmap::IndexMap;
use minijinja::value::{Enumerator, Kwargs, Object, ObjectRepr, Rest, Value, ValueKind, from_args};
use minijinja::{Error, ErrorKind, State};
use parking_lot::Mutex;

use super::lazy;
use super::marker::{note, quietly};

/// The maximum depth of lists and mappings in each other: more would exhaust the stack when they are printed or dropped.
const DEPTH: usize = 100;

/// Returns a list or mapping that can be changed; one that already can stays the same object, as in Python.
pub(super) fn changing(state: &State<'_, '_>, value: &Value) -> Result<Value, Error> {
    copied(value, &|value| !is_ours(value) && state.consume_fuel(1).is_ok(), 0)
}

/// Returns a copy of a variable that a template can change.
pub(super) fn changing_variable(value: &Value) -> Value {
    quietly(|| copied(value, &|_| true, 0)).unwrap_or_else(|_| value.clone())
}

fn is_ours(value: &Value) -> bool {
    value.downcast_object_ref::<List>().is_some() || value.downcast_object_ref::<Mapping>().is_some()
}

/// Copies a list or a mapping and all those inside, as far as they are `wanted`; other values stay as they are.
fn copied(value: &Value, wanted: &dyn Fn(&Value) -> bool, depth: usize) -> Result<Value, Error> {
    // A tuple can't be changed in Python either.
    if value.is_tuple() || !is_data(value) || !wanted(value) {
        lower(value, depth)?;
        return Ok(value.clone());
    }
    if depth >= DEPTH {
        return Err(too_deep());
    }
    let level = AtomicUsize::new(depth);
    if value.kind() == ValueKind::Map {
        let mut entries = IndexMap::new();
        for key in value.try_iter()? {
            let item = copied(&value.get_item(&key)?, wanted, depth + 1)?;
            entries.insert(key, item);
        }
        return Ok(Value::from_object(Mapping(Mutex::new(entries), level)));
    }
    let items = value.try_iter()?.map(|item| copied(&item, wanted, depth + 1)).collect::<Result<_, _>>()?;
    Ok(Value::from_object(List(Mutex::new(items), level)))
}

/// Returns whether a value is a plain list or mapping, and not a namespace, a loop or a module.
pub(super) fn is_data(value: &Value) -> bool {
    match value.kind() {
        ValueKind::Seq | ValueKind::Iterable => true,
        ValueKind::Map if is_ours(value) || lazy::is_mapping(value) => true,
        // Only a plain mapping has no methods and attributes of its own.
        ValueKind::Map => value.as_object().is_some_and(|object| {
            let name = object.type_name();
            ["Map<", "KwargsValues"].iter().any(|part| name.contains(part))
        }),
        _ => false,
    }
}

fn too_deep() -> Error {
    Error::new(ErrorKind::InvalidOperation, format!("lists and mappings are nested more than {DEPTH} deep"))
}

/// Returns how many lists and mappings are around one of these objects.
fn level_of(value: &Value) -> Option<&AtomicUsize> {
    let list = value.downcast_object_ref::<List>().map(|list| &list.1);
    list.or_else(|| value.downcast_object_ref::<Mapping>().map(|map| &map.1))
}

/// Notes that one of these objects is now so deep in others, and with it all that it holds.
fn lower(value: &Value, depth: usize) -> Result<(), Error> {
    let Some(level) = level_of(value).filter(|level| level.load(Ordering::Relaxed) < depth) else { return Ok(()) };
    if depth >= DEPTH {
        return Err(too_deep());
    }
    level.store(depth, Ordering::Relaxed);
    for item in value.try_iter()? {
        let item = if value.kind() == ValueKind::Map { value.get_item(&item)? } else { item };
        lower(&item, depth + 1)?;
    }
    Ok(())
}

/// Refuses a value that holds the object it is put into, which would then have no end, and one that would be too deep.
fn refuse_itself(state: &State<'_, '_>, value: &Value, whole: *const (), depth: usize) -> Result<(), Error> {
    let address = value.downcast_object::<List>().map(|list| Arc::as_ptr(&list).cast::<()>());
    let address = address.or_else(|| value.downcast_object::<Mapping>().map(|map| Arc::as_ptr(&map).cast::<()>()));
    if address == Some(whole) {
        return Err(Error::new(ErrorKind::InvalidOperation, "a list or mapping can't be put into itself"));
    }
    if !matches!(value.kind(), ValueKind::Seq | ValueKind::Map) {
        return Ok(());
    }
    if depth >= DEPTH {
        return Err(too_deep());
    }
    state.consume_fuel(1)?;
    for item in value.try_iter()? {
        let item = if value.kind() == ValueKind::Map { value.get_item(&item)? } else { item };
        refuse_itself(state, &item, whole, depth + 1)?;
    }
    Ok(())
}

/// Returns a value that can be put into one of these objects.
fn fitting(state: &State<'_, '_>, value: &Value, whole: *const (), level: &AtomicUsize) -> Result<Value, Error> {
    let value = changing(state, value)?;
    refuse_itself(state, &value, whole, 0)?;
    lower(&value, level.load(Ordering::Relaxed) + 1)?;
    Ok(value)
}

fn wrong(what: &'static str) -> Error {
    Error::new(ErrorKind::InvalidOperation, what)
}

/// Python's `None`, which all methods return that only change something.
fn nothing() -> Value {
    Value::from(())
}

/// A list, and how many lists and mappings are around it.
struct List(Mutex<Vec<Value>>, AtomicUsize);

impl fmt::Debug for List {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.lock().clone()).finish()
    }
}

impl Object for List {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Seq
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.0.lock().get(key.as_usize()?).cloned().map(note)
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Seq(self.0.lock().len())
    }

    fn enumerator_len(self: &Arc<Self>) -> Option<usize> {
        Some(self.0.lock().len())
    }

    fn call_method(self: &Arc<Self>, state: &mut State<'_, '_>, method: &str, args: &[Value]) -> Result<Value, Error> {
        let own = |value: &Value| fitting(state, value, Arc::as_ptr(self).cast(), &self.1);
        match method {
            "append" => {
                let (item,): (&Value,) = from_args(args)?;
                let item = own(item)?;
                self.0.lock().push(item);
            }
            "extend" => {
                let (items,): (&Value,) = from_args(args)?;
                let items: Vec<Value> = items.try_iter()?.map(|item| own(&item)).collect::<Result<_, _>>()?;
                state.consume_fuel(u64::try_from(items.len()).unwrap_or(u64::MAX))?;
                self.0.lock().extend(items);
            }
            "insert" => {
                let (at, item): (i64, &Value) = from_args(args)?;
                let item = own(item)?;
                let mut list = self.0.lock();
                let at = position(at, list.len());
                list.insert(at, item);
            }
            "pop" => {
                let (at,): (Option<i64>,) = from_args(args)?;
                let mut list = self.0.lock();
                let at = at.unwrap_or(-1);
                let exists = usize::try_from(if at < 0 { -(at + 1) } else { at }).is_ok_and(|at| at < list.len());
                if !exists {
                    return Err(wrong("pop: the list has no item with that index"));
                }
                let at = position(at, list.len());
                return Ok(list.remove(at));
            }
            "remove" => {
                let (item,): (&Value,) = from_args(args)?;
                // The item may be this list, so it is compared without the lock.
                let mut list = self.0.lock().clone();
                let at = list.iter().position(|one| one == item).ok_or_else(|| wrong("remove: not in the list"))?;
                list.remove(at);
                *self.0.lock() = list;
            }
            "clear" => self.0.lock().clear(),
            "reverse" => self.0.lock().reverse(),
            "sort" => {
                let (options,): (Kwargs,) = from_args(args)?;
                let reverse = options.get::<Option<bool>>("reverse")?.unwrap_or(false);
                options.assert_all_used()?;
                let list = self.0.lock().clone();
                let sorted =
                    state.apply_filter("sort", &[Value::from(list), Value::from(reverse), Value::from(true)])?;
                *self.0.lock() = sorted.try_iter()?.collect();
            }
            _ => return Err(Error::from(ErrorKind::UnknownMethod)),
        }
        Ok(nothing())
    }
}

/// Returns the index that Python means, at most the length; a negative one counts from the end.
fn position(at: i64, length: usize) -> usize {
    match usize::try_from(at) {
        Ok(at) => at.min(length),
        Err(_) => length.saturating_sub(usize::try_from(at.unsigned_abs()).unwrap_or(usize::MAX)),
    }
}

/// Returns whether a value can be a key. Lists and mappings can't, as in Python: to compare them would need their own locks.
fn is_key(key: &Value) -> bool {
    let plain = |value: &Value| value.as_object().is_none();
    plain(key) || (key.is_tuple() && key.try_iter().is_ok_and(|mut items| items.all(|item| plain(&item))))
}

fn as_key(key: &Value) -> Result<Value, Error> {
    if is_key(key) { Ok(key.clone()) } else { Err(wrong("a list or a mapping can't be a key")) }
}

/// A mapping, and how many lists and mappings are around it.
struct Mapping(Mutex<IndexMap<Value, Value>>, AtomicUsize);

impl fmt::Debug for Mapping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.0.lock().clone()).finish()
    }
}

impl Object for Mapping {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        is_key(key).then(|| self.0.lock().get(key).cloned()).flatten().map(note)
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.0.lock().keys().cloned().collect())
    }

    fn enumerator_len(self: &Arc<Self>) -> Option<usize> {
        Some(self.0.lock().len())
    }

    fn call_method(self: &Arc<Self>, state: &mut State<'_, '_>, method: &str, args: &[Value]) -> Result<Value, Error> {
        let own = |value: &Value| fitting(state, value, Arc::as_ptr(self).cast(), &self.1);
        match method {
            "update" => {
                let (others, named): (Rest<Value>, Kwargs) = from_args(args)?;
                for other in others.iter() {
                    for (key, value) in pairs(other)? {
                        let (key, value) = (as_key(&key)?, own(&value)?);
                        self.0.lock().insert(key, value);
                    }
                }
                for name in named.args() {
                    let value = own(&named.get::<Value>(name)?)?;
                    self.0.lock().insert(Value::from(name), value);
                }
                Ok(nothing())
            }
            "setdefault" => {
                let (key, value): (&Value, Option<Value>) = from_args(args)?;
                let value = own(&value.unwrap_or_else(nothing))?;
                let key = as_key(key)?;
                Ok(self.0.lock().entry(key).or_insert(value).clone())
            }
            "pop" => {
                let (key, default): (&Value, Option<Value>) = from_args(args)?;
                // An absent default differs from one that is null.
                let default = default.or_else(|| args.get(1).cloned());
                let key = as_key(key)?;
                let found = self.0.lock().shift_remove(&key).or(default);
                found.ok_or_else(|| Error::new(ErrorKind::InvalidOperation, format!("pop: there is no key {key:?}")))
            }
            "popitem" => {
                let () = from_args(args)?;
                let last = self.0.lock().pop().ok_or_else(|| wrong("popitem: the mapping is empty"))?;
                Ok(super::python::items::tuple(vec![last.0, last.1]))
            }
            "clear" => {
                self.0.lock().clear();
                Ok(nothing())
            }
            _ => Err(Error::from(ErrorKind::UnknownMethod)),
        }
    }
}

/// Returns the entries of a mapping, or of a list of pairs.
fn pairs(value: &Value) -> Result<Vec<(Value, Value)>, Error> {
    if value.kind() == ValueKind::Map {
        return value.try_iter()?.map(|key| value.get_item(&key).map(|item| (key, item))).collect();
    }
    let pair = |item: Value| match item.try_iter()?.collect::<Vec<_>>().as_slice() {
        [key, value] => Ok((key.clone(), value.clone())),
        _ => Err(wrong("update takes a mapping, or pairs")),
    };
    value.try_iter()?.map(pair).collect()
}
