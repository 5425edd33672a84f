//! The engine's settings, and the functions of templates.

use std::sync::LazyLock;

use minijinja::value::{Kwargs, Rest, Value, ValueKind};
use minijinja::{AutoEscape, Environment, Error, ErrorKind, State, UndefinedBehavior};

use super::layout::Layout;
use super::{changing, checks, comparing, data, filters, methods, native, questions, secrets, yaml};

/// The engine of all templates but those that set a layout of their own, or include files.
pub(super) static ENGINE: LazyLock<Environment<'static>> = LazyLock::new(environment);

/// The maximum number of steps of one template; a step is an instruction, or 64 bytes of text.
///
/// A template of 10,000 lines takes some 70,000 steps, and `'a' * 10**9` would take 15 million. 500,000 steps take less than 0.1 s
/// and make at most 32 MB of text.
const FUEL: u64 = 500_000;

/// The maximum depth of macro calls: real templates nest one or two, and a call takes some 10 KiB of stack in a debug build.
const RECURSION: usize = 60;

/// Creates an engine with all filters, tests and functions, and with a budget.
pub(super) fn environment() -> Environment<'static> {
    let mut env = Environment::new();
    Layout::default().apply(&mut env);
    env.set_undefined_behavior(UndefinedBehavior::Strict);
    env.set_auto_escape_callback(|_| AutoEscape::None);
    env.set_fuel(Some(FUEL));
    env.set_recursion_limit(RECURSION);
    env.set_unknown_method_callback(methods::method);
    env.remove_global("debug"); // It prints the values of all variables.
    env.add_function("dict", dict);
    env.add_function("undef", |_hint: Option<Value>, _named: Kwargs| Value::UNDEFINED);
    env.add_function("lipsum", lipsum);
    env.add_function("joiner", minijinja_contrib::globals::joiner);
    env.add_function("cycler", |items: Rest<Value>| match items.is_empty() {
        true => Err(Error::new(ErrorKind::InvalidOperation, "cycler takes at least one item")),
        false => minijinja_contrib::globals::cycler(items.0),
    });
    native::add(&mut env);
    questions::add(&mut env);
    changing::add(&mut env);
    filters::add(&mut env);
    secrets::add(&mut env);
    yaml::add(&mut env);
    checks::add(&mut env);
    comparing::add(&mut env);
    env
}

/// `dict(…)` of a mapping, of pairs such as those from `zip`, and of `name=value` arguments.
fn dict(value: Option<Value>, more: Kwargs) -> Result<Value, Error> {
    let mut entries = Vec::new();
    for item in value.iter().flat_map(Value::try_iter).flatten() {
        let of_mapping = value.as_ref().filter(|value| value.kind() == ValueKind::Map);
        entries.push(match of_mapping {
            Some(mapping) => (item.clone(), mapping.get_item(&item)?),
            None => match item.try_iter()?.collect::<Vec<_>>().as_slice() {
                [key, value] => (key.clone(), value.clone()),
                _ => return Err(Error::new(ErrorKind::InvalidOperation, "dict takes pairs, or a mapping")),
            },
        });
    }
    for name in more.args() {
        entries.push((Value::from(name), more.get::<Value>(name)?));
    }
    Ok(data::map(entries))
}

/// `lipsum(n=5, min=20, max=100, html=true)`: paragraphs of made-up Latin.
fn lipsum(state: &mut State<'_, '_>, count: Option<usize>, options: Kwargs) -> Result<Value, Error> {
    let sizes = [count, options.peek::<Option<usize>>("n")?, options.peek::<Option<usize>>("max")?];
    if sizes.into_iter().flatten().any(|size| size > 1_000) {
        return Err(Error::new(ErrorKind::InvalidOperation, "lipsum makes up to 1,000 paragraphs of 1,000 words"));
    }
    minijinja_contrib::globals::lipsum(state, count, options)
}
