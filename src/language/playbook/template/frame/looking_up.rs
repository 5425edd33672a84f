//! The functions `lookup`, `query` and `q`, and the filters and tests that only Ansible has.

use minijinja::Error;
use minijinja::value::Value;
use serde_json::{Map, Value as Json};

use super::super::arguments::Arguments;
use super::super::data::{from_json, to_json};
use super::super::failure::{Sort, wrong};
use super::super::lookups::{self, Around as _, Call, Trouble};
use super::super::marker::{Cause, Marker, is_undefined, watching};
use super::super::rendering::Renderer as _;
use super::Frame;
use crate::ansible::Kind;
use crate::inventory::Place;

/// Converts arguments to data.
fn data(arguments: &Arguments) -> Result<(Vec<Json>, Map<String, Json>), Marker> {
    let named = arguments.named.iter().map(|(name, value)| Ok((name.to_string(), to_json(value)?)));
    let all = || {
        Ok::<_, Error>((
            arguments.plain.iter().map(to_json).collect::<Result<_, _>>()?,
            named.collect::<Result<_, Error>>()?,
        ))
    };
    Ok(watching(all)??)
}

impl Frame<'_> {
    /// Calls the lookup that the first argument names, for a template at this place.
    pub(super) fn looked_up(&self, mut arguments: Arguments, gives_list: bool, place: &Place) -> Result<Value, Marker> {
        // The default of `env` only counts if the variable is not set.
        if arguments.plain.first().and_then(Value::as_str).map(lookups::short) == Some("env") {
            for (name, value) in
                arguments.named.iter_mut().filter(|(name, value)| &**name == "default" && is_undefined(value))
            {
                (*name, *value) = (lookups::NO_DEFAULT.into(), Value::from(true));
            }
        }
        let (terms, mut options) = data(&arguments)?;
        let Some((Json::String(name), terms)) = terms.split_first() else {
            return Err(wrong("expected the name of a lookup").into());
        };
        let gives_list = options.remove("wantlist").is_some_and(|wanted| lookups::is_true(&wanted)) || gives_list;
        let errors = options.remove("errors");
        let errors = errors.as_ref().and_then(Json::as_str).unwrap_or("strict");
        if !matches!(errors, "strict" | "warn" | "ignore") {
            return Err(wrong("errors must be strict, warn or ignore").into());
        }
        self.looking_up.replace(Some(place.clone()));
        match lookups::run(name, &Call { terms, options: &options, around: self }) {
            Ok(values) if gives_list => Ok(values.iter().map(from_json).collect()),
            Ok(values) => Ok(joined(&values)),
            Err(Trouble::Undefined(_)) => Err(Marker::new(Cause::Nothing(None))),
            Err(Trouble::Failed(failure)) if failure.sort == Sort::Undefined || errors == "strict" => {
                Err(failure.into())
            }
            Err(trouble) if errors == "strict" => Err(wrong(format!("lookup `{name}`: {trouble}")).into()),
            Err(trouble) => {
                if errors == "warn" {
                    self.warn(format!("lookup `{name}`: {trouble}"));
                }
                Ok(if gives_list { Value::from(Vec::<Value>::new()) } else { Value::from(()) })
            }
        }
    }

    /// Applies a filter or test of Ansible to the first of the arguments.
    pub(super) fn applied_by_ansible(&self, kind: Kind, name: &str, arguments: &Arguments) -> Result<Value, Marker> {
        let (values, options) = data(arguments)?;
        let (value, further) = values.split_first().unwrap_or((&Json::Null, &[]));
        match self.by_ansible(kind, name, value, further, &options) {
            Ok(answer) if kind == Kind::Test => Ok(Value::from(from_json(&answer).is_true())),
            Ok(answer) => Ok(from_json(&answer)),
            Err(Trouble::Failed(failure)) => Err(failure.into()),
            Err(trouble) => Err(wrong(format!("`{name}`: {trouble}")).into()),
        }
    }
}

/// Returns what `lookup` makes of a list: its only item, or texts joined by commas, or the list itself.
fn joined(values: &[Json]) -> Value {
    if let [only] = values {
        return from_json(only);
    }
    let texts: Option<Vec<&str>> = values.iter().map(Json::as_str).collect();
    match texts {
        Some(texts) if !texts.is_empty() => Value::from(texts.join(",")),
        _ => values.iter().map(from_json).collect(),
    }
}
