//! Reads TOML inventories into the form of YAML inventories.

use std::ops::Range;
use std::sync::Arc;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, Source, groups};

/// Returns the groups of a file. A list of `children` becomes a mapping without values.
///
/// # Errors
/// The text is not TOML, or `hosts`, `children` or `vars` has the wrong type.
pub(super) fn read(source: &Arc<Source>) -> Result<Node, Problem> {
    let table = DeTable::parse(&source.text).map_err(|fault| {
        Problem::new(&place(source, fault.span().unwrap_or(0..0)), format!("not TOML: {}", fault.message().trim()))
    })?;
    let mut groups = entries(source, table.get_ref())?;
    for group in &mut groups {
        if let NodeValue::Mapping(sections) = &mut group.value.value {
            sections.iter_mut().try_for_each(convert_section)?;
        }
    }
    Ok(Node::new(&place(source, 0..0), NodeValue::Mapping(groups)))
}

fn convert_section(section: &mut Entry) -> Result<(), Problem> {
    let wrong = |wanted: &str| {
        let message = format!("`{}` must be {wanted}, found {}", section.key, groups::kind(&section.value));
        Problem::new(&section.value.place, message)
    };
    match (section.key.as_str(), &section.value.value) {
        ("children", NodeValue::Sequence(names)) => {
            section.value.value = NodeValue::Mapping(names.iter().map(child).collect::<Result<_, _>>()?);
            Ok(())
        }
        ("children", _) => Err(wrong("a list of groups")),
        ("hosts" | "vars", NodeValue::Mapping(_)) => Ok(()),
        ("hosts", _) => Err(wrong("a table").help("write each host as `name = {}` below `[GROUP.hosts]`")),
        ("vars", _) => Err(wrong("a table")),
        _ => Ok(()),
    }
}

fn child(name: &Node) -> Result<Entry, Problem> {
    let key = name.as_str().ok_or_else(|| Problem::new(&name.place, "the name of a group must be text"))?;
    Ok(Entry { key: key.to_owned(), key_place: name.place.clone(), value: Node::new(&name.place, NodeValue::Null) })
}

/// Returns the entries of a table in the order of the file, which is the order of the hosts.
fn entries(source: &Arc<Source>, table: &DeTable<'_>) -> Result<Vec<Entry>, Problem> {
    let mut entries = Vec::new();
    for (key, value) in table {
        let key_place = place(source, key.span());
        entries.push(Entry { key: key.get_ref().to_string(), key_place, value: node(source, value)? });
    }
    entries.sort_by_cached_key(first_mention);
    Ok(entries)
}

/// Returns where an entry is first mentioned: `[a.b]` may come before `[a]`.
fn first_mention(entry: &Entry) -> usize {
    entry.value.as_mapping().into_iter().flatten().map(first_mention).fold(entry.key_place.start, usize::min)
}

fn node(source: &Arc<Source>, value: &Spanned<DeValue<'_>>) -> Result<Node, Problem> {
    let place = place(source, value.span());
    let value = match value.get_ref() {
        DeValue::String(text) => NodeValue::String(text.to_string(), ScalarStyle::Quoted),
        DeValue::Boolean(value) => NodeValue::Bool(*value),
        DeValue::Datetime(time) => NodeValue::String(time.to_string(), ScalarStyle::Quoted),
        DeValue::Integer(number) => {
            let number = i64::from_str_radix(number.as_str(), number.radix());
            let number = number.map_err(|_| Problem::new(&place, "this number does not fit into 64 bits"))?;
            NodeValue::Int(number, number.to_string())
        }
        DeValue::Float(number) => {
            let value = number.as_str().parse().map_err(|_| Problem::new(&place, "this is not a number"))?;
            NodeValue::Float(value, number.as_str().to_owned())
        }
        DeValue::Array(items) => {
            NodeValue::Sequence(items.iter().map(|item| node(source, item)).collect::<Result<_, _>>()?)
        }
        DeValue::Table(table) => NodeValue::Mapping(entries(source, table)?),
    };
    Ok(Node::new(&place, value))
}

fn place(source: &Arc<Source>, span: Range<usize>) -> Place {
    Place::new(source, span.start, span.end)
}
