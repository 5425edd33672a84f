use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::{Scope, Templates, Variable};
use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, Source};
use crate::playbook::Expression;

mod budget;
mod changing;
mod conditions;
mod filters;
mod lookups;
mod names;
mod paper;
mod places;
mod recorded;
mod undefined;
mod values;
mod variables;

/// A scope for tests.
#[derive(Default)]
struct Vars(BTreeMap<String, Variable>);

impl Scope for Vars {
    fn get(&self, name: &str) -> Option<Variable> {
        self.0.get(name).cloned()
    }

    fn names(&self) -> Vec<String> {
        self.0.keys().cloned().collect()
    }

    fn folders(&self) -> Vec<PathBuf> {
        vec![books()]
    }

    fn hosts(&self, pattern: &str) -> Option<Vec<String>> {
        Some(if pattern == "all" { vec!["localhost".to_owned()] } else { Vec::new() })
    }
}

/// Returns the folder with the files that lookups and templates find.
fn books() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("playbook/template/tests/books")
}

impl Vars {
    fn data(mut self, name: &str, value: Value) -> Self {
        self.0.insert(name.to_owned(), Variable::Data(value));
        self
    }

    fn source(mut self, name: &str, value: &Value) -> Self {
        let source = Source::new("vars.yml", format!("{name}: {value}"));
        let place = Place::new(&source, name.len() + 2, usize::MAX);
        self.0.insert(name.to_owned(), Variable::Source(node(value, &place)));
        self
    }
}

/// Creates a node as if it were written at `place`, with all texts in quotes.
fn node(value: &Value, place: &Place) -> Node {
    let value = match value {
        Value::Null => NodeValue::Null,
        Value::Bool(b) => NodeValue::Bool(*b),
        Value::Number(n) => match n.as_i64() {
            Some(i) => NodeValue::Int(i, i.to_string()),
            None => NodeValue::Float(n.as_f64().unwrap(), n.to_string()),
        },
        Value::String(s) => NodeValue::String(s.clone(), ScalarStyle::Quoted),
        Value::Array(items) => NodeValue::Sequence(items.iter().map(|i| node(i, place)).collect()),
        Value::Object(entries) => NodeValue::Mapping(
            entries
                .iter()
                .map(|(key, value)| Entry { key: key.clone(), key_place: place.clone(), value: node(value, place) })
                .collect(),
        ),
    };
    Node::new(place, value)
}

/// Returns the place of a scalar that is a whole source.
fn place(text: &str) -> Place {
    Place::new(&Source::new("site.yml", text), 0, usize::MAX)
}

fn when(text: &str) -> Expression {
    Expression { place: place(text), text: text.to_owned() }
}

fn value(template: &Value, vars: &Vars) -> Result<Value, Problem> {
    Templates::new().value(&node(template, &place("?")), vars)
}

fn eval(expression: &str, vars: &Vars) -> Result<Value, Problem> {
    Templates::new().evaluate(&when(expression), vars)
}

fn text(template: &str, vars: &Vars) -> Result<String, Problem> {
    Templates::new().text(template, &place(template), vars)
}

/// Returns the variables that the tables of expressions use.
fn sample() -> Vars {
    let variables: BTreeMap<String, Value> = serde_json::from_str(include_str!("variables.json")).unwrap();
    let groups = json!({"etcd": ["h1", "h2"], "all": ["h1", "h2", "h3"]});
    let vars = Vars::default()
        .data("groups", groups)
        .data("playbook_dir", json!(books()))
        .data("inventory_hostname", json!("localhost"));
    variables.into_iter().fold(vars, |vars, (name, value)| vars.data(&name, value))
}
