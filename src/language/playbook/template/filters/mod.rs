//! The filters that Ansible adds to Jinja, and Jinja's own where the engine differs from Python.

mod addresses;
mod collections;
mod combinations;
pub(super) mod crypts;
pub(super) mod dates;
mod formats;
mod markup;
mod numbers;
mod options;
pub(super) mod paths;
mod queries;
pub(super) mod regexes;
pub(super) mod sequences;
mod text;

#[doc(hidden)]
pub use formats::json_text;
use minijinja::value::{Kwargs, Rest, Value};
use minijinja::{Environment, Error};

use self::options::{given, is_on};
use super::failure::wrong;
use super::marker::{is_marker, is_undefined};

/// Adds all filters to the engine.
pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("default", default);
    env.add_filter("d", default);
    env.add_filter("mandatory", mandatory);
    env.add_filter("ternary", ternary);
    numbers::add(env);
    sequences::add(env);
    text::add(env);
    paths::add(env);
    regexes::add(env);
    collections::add(env);
    formats::add(env);
    addresses::add(env);
    combinations::add(env);
    crypts::add(env);
    dates::add(env);
    markup::add(env);
    queries::add(env);
}

/// `default(value='', boolean=false)`: with `boolean`, it also replaces values that are empty, null or false.
fn default(value: &Value, args: Rest<Value>, options: Kwargs) -> Result<Value, Error> {
    let [other, boolean] = given(&args, &options, ["default_value", "boolean"])?;
    let (other, boolean) = (other.unwrap_or_else(|| Value::from("")), boolean.is_some_and(|b| b.is_true()));
    let missing = is_undefined(value) || (boolean && !is_marker(value) && !value.is_true());
    Ok(if missing { other } else { value.clone() })
}

/// `mandatory(msg=none)`: fails if the value is undefined, with the message if there is one.
fn mandatory(value: &Value, message: Option<String>, options: Kwargs) -> Result<Value, Error> {
    let message = message.map_or_else(|| options.get::<Option<String>>("msg"), |message| Ok(Some(message)))?;
    options.assert_all_used()?;
    match is_undefined(value) {
        true => Err(wrong(message.unwrap_or_else(|| "a mandatory value is not defined".to_owned()))),
        false => Ok(value.clone()),
    }
}

/// `ternary(yes, no, null=no)`.
fn ternary(value: &Value, yes: Value, no: Value, null: Option<Value>, options: Kwargs) -> Result<Value, Error> {
    let null = match null {
        Some(null) => Some(null),
        None => options.get::<Option<Value>>("none_val")?,
    };
    options.assert_all_used()?;
    match null {
        _ if is_marker(value) => Ok(value.clone()),
        Some(null) if value.is_none() => Ok(null),
        _ if value.is_true() => Ok(yes),
        _ => Ok(no),
    }
}
