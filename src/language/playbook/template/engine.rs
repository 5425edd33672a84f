//! The engine's settings, and the functions of templates.

use std::sync::{Arc, LazyLock};

use minijinja::value::{Kwargs, Object, ObjectRepr, Rest, Value, ValueKind};
use minijinja::{Environment, Error, ErrorKind, State, UndefinedBehavior};

use super::marker::{Cause, Marker, quietly};
use super::namespace::Namespace;
use super::python::items::{entries, items};
use super::{checks, filters, lazy, methods, secrets, yaml};

/// The filters, tests and functions of all templates.
pub(super) static ENGINE: LazyLock<Environment<'static>> = LazyLock::new(environment);

/// The maximum number of steps of one template; a step is a part of an expression, 64 bytes of text, or 32 items.
///
/// A template of 10,000 lines takes some 70,000 steps, and `'a' * 10**9` would take 15 million. 500,000 steps take less than 0.1 s
/// and make at most 32 MB of text.
const FUEL: u64 = 500_000;

/// The functions `lookup`, `query` and `q`, which the evaluator calls itself.
#[derive(Debug)]
pub(super) struct Lookup {
    pub(super) gives_list: bool,
}

impl Object for Lookup {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }
}

/// Creates an engine with all filters, tests and functions, and with a budget.
fn environment() -> Environment<'static> {
    let mut env = Environment::new();
    env.set_undefined_behavior(UndefinedBehavior::Strict);
    env.set_fuel(Some(FUEL));
    env.set_unknown_method_callback(methods::method);
    env.remove_global("debug"); // It prints the values of all variables.
    env.add_function("dict", |value: Option<Value>, more: Kwargs| dict(value, &more).map(lazy::entries));
    env.add_function("namespace", |value: Option<Value>, more: Kwargs| {
        dict(value, &more).map(|entries| {
            Value::from_object(Namespace(entries.into_iter().collect::<indexmap::IndexMap<_, _>>().into()))
        })
    });
    env.add_function("undef", |hint: Option<String>, named: Kwargs| {
        Ok::<_, Error>(Marker::new(Cause::Nothing(hint.or(named.get("hint")?))).into_value())
    });
    env.add_function("lipsum", lipsum);
    env.add_function("joiner", minijinja_contrib::globals::joiner);
    env.add_function("cycler", |items: Rest<Value>| match items.is_empty() {
        true => Err(Error::new(ErrorKind::InvalidOperation, "cycler takes at least one item")),
        false => minijinja_contrib::globals::cycler(items.0),
    });
    for (name, gives_list) in [("lookup", false), ("query", true), ("q", true)] {
        env.add_global(name, Value::from_object(Lookup { gives_list }));
    }
    filters::add(&mut env);
    secrets::add(&mut env);
    yaml::add(&mut env);
    checks::add(&mut env);
    env
}

/// `dict(…)` of a mapping, of pairs such as those from `zip`, and of `name=value` arguments.
fn dict(value: Option<Value>, more: &Kwargs) -> Result<Vec<(Value, Value)>, Error> {
    let pair = |item: Value| match items(&item)?.as_slice() {
        [key, value] => Ok((key.clone(), value.clone())),
        _ => Err(Error::new(ErrorKind::InvalidOperation, "dict takes pairs, or a mapping")),
    };
    let mut all = match value {
        None => Vec::new(),
        Some(mapping) if mapping.kind() == ValueKind::Map => quietly(|| entries(&mapping))?,
        Some(pairs) => items(&pairs)?.into_iter().map(pair).collect::<Result<_, _>>()?,
    };
    for name in more.args() {
        all.push((Value::from(name), more.get::<Value>(name)?));
    }
    Ok(all)
}

/// `lipsum(n=5, min=20, max=100, html=true)`: paragraphs of made-up Latin.
fn lipsum(state: &mut State<'_, '_>, count: Option<usize>, options: Kwargs) -> Result<Value, Error> {
    let sizes = [count, options.peek::<Option<usize>>("n")?, options.peek::<Option<usize>>("max")?];
    if sizes.into_iter().flatten().any(|size| size > 1_000) {
        return Err(Error::new(ErrorKind::InvalidOperation, "lipsum makes up to 1,000 paragraphs of 1,000 words"));
    }
    minijinja_contrib::globals::lipsum(state, count, options)
}
