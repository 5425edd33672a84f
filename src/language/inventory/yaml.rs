//! Reads YAML like Ansible, keeps the place of every value, and enforces limits that no file can evade.

mod repeats;
mod slips;

use std::collections::HashMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use granit_parser::{Event, Parser, ScalarStyle as Written, ScanError, Span, StrInput, Tag};

use self::repeats::Handler;
pub use self::repeats::on_repeated_key;
use super::scalar::{from_bool, from_float, from_int, from_large_int, from_timestamp, resolve};
use super::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, Source, tags};

/// The maximum depth of nested lists and mappings, with aliases followed.
///
/// A playbook needs about ten levels. Composing recurses, so this also protects the stack from 100 000 `[`.
const DEPTH: usize = 64;
/// The maximum number of values in one file, with aliases followed: 10 000 hosts with 50 variables each have half as many.
const NODES: usize = 1_000_000;
/// The maximum number of values that aliases may add, some 20 MB at 100 to 200 bytes each; ten levels of ten aliases would add 10^10.
const ALIASED_NODES: usize = 100_000;
/// The maximum number of bytes of text that aliases may add, so that one long text can't be multiplied either.
const ALIASED_BYTES: usize = 16 * 1024 * 1024;

/// Reads the only YAML document of a source; an empty one is null.
///
/// Plain scalars are resolved like in PyYAML (YAML 1.1), merge keys are applied, numbers keep their text, and `!vault` and `!unsafe`
/// stay on the node. Keys that are not text become the text with which they are written.
///
/// Of two equal keys the last one counts.
///
/// # Errors
/// Text that is not YAML, a second document, an unknown tag, or an exceeded limit; each with its place.
pub fn from_yaml(source: &Arc<Source>) -> Result<Node, Problem> {
    document(source, repeats::report)
}

/// Reads YAML that is data like [`from_yaml`], and does not report equal keys.
pub(crate) fn from_yaml_quietly(source: &Arc<Source>) -> Result<Node, Problem> {
    document(source, |_| Ok(()))
}

/// Reads the YAML of another program like [`from_yaml`], which may not take the last of two equal keys.
///
/// # Errors
/// Those of [`from_yaml`], and a key that is given twice.
#[doc(hidden)]
pub fn from_yaml_strictly(source: &Arc<Source>) -> Result<Node, Problem> {
    document(source, Err)
}

fn document(source: &Arc<Source>, repeated: Handler) -> Result<Node, Problem> {
    let mut documents = documents(source, 1, repeated).map_err(Problem::masked_yaml)?;
    let mut root = documents.pop().unwrap_or_else(|| Node::new(&Place::new(source, 0, 0), NodeValue::Null));
    if source.text.trim_start().starts_with(['{', '[']) {
        tags::of_json(&mut root);
    }
    Ok(root)
}

/// Reads all YAML documents of a source, each like [`from_yaml`].
///
/// # Errors
/// Those of [`from_yaml`], except that several documents are allowed.
pub fn from_yaml_all(source: &Arc<Source>) -> Result<Vec<Node>, Problem> {
    documents(source, usize::MAX, |_| Ok(()))
}

fn documents(source: &Arc<Source>, most: usize, repeated: Handler) -> Result<Vec<Node>, Problem> {
    if let Some(at) = source.text.find('\0') {
        let place = Place::new(source, at, at + 1);
        return Err(Problem::new(&place, "a NUL character: this is not UTF-8 text")
            .help("if the file is UTF-16, save it as UTF-8"));
    }
    let options = granit_parser::options! {
        emit_comments: false,
        flow_nesting_limit: DEPTH,
        block_nesting_limit: DEPTH,
        // Both options follow PyYAML.
        block_scalar_eof_without_line_feed: true,
        simple_key_max_lookahead: 1024,
    };
    let mut composer = Composer {
        source,
        parser: Parser::new_from_str_with_options(&source.text, options),
        repeated,
        anchors: HashMap::new(),
        nodes: 0,
        aliased_nodes: 0,
        aliased_bytes: 0,
        is_json: std::cell::OnceCell::new(),
    };
    composer.documents(most)
}

/// An anchored value, with the size that each alias of it adds.
struct Anchored {
    node: Node,
    size: Size,
}

/// The size of a value.
#[derive(Clone, Copy, Default)]
struct Size {
    nodes: usize,
    bytes: usize,
    height: usize,
}

struct Composer<'s> {
    source: &'s Arc<Source>,
    parser: Parser<'s, StrInput<'s>>,
    repeated: Handler,
    anchors: HashMap<usize, Anchored>,
    nodes: usize,
    aliased_nodes: usize,
    aliased_bytes: usize,
    is_json: std::cell::OnceCell<bool>,
}

impl<'s> Composer<'s> {
    /// Returns a number such as `1e3`, which is text in YAML, if the whole file is JSON. Ansible tries JSON first.
    fn as_in_json(&self, node: Node) -> Node {
        let NodeValue::String(text, ScalarStyle::Plain) = &node.value else { return node };
        let is_json =
            || *self.is_json.get_or_init(|| serde_json::from_str::<serde::de::IgnoredAny>(&self.source.text).is_ok());
        match text.contains(['e', 'E']).then(|| text.parse::<f64>().ok()).flatten().filter(|_| is_json()) {
            Some(number) => Node::new(&node.place, NodeValue::Float(number, text.clone())),
            None => node,
        }
    }

    /// Reads the whole stream, which may have at most `most` documents.
    fn documents(&mut self, most: usize) -> Result<Vec<Node>, Problem> {
        let mut roots = Vec::new();
        loop {
            let (event, span) = self.next()?;
            match event {
                Event::StreamEnd => break,
                Event::StreamStart | Event::DocumentEnd => {}
                Event::DocumentStart(..) if roots.len() >= most => {
                    return Err(Problem::new(&self.place(span), "a second document in the same file")
                        .help("keep one document per file: remove the `---`"));
                }
                Event::DocumentStart(..) => {}
                event => roots.push(self.node(event, span, 0)?),
            }
        }
        Ok(roots)
    }

    fn next(&mut self) -> Result<(Event<'s>, Span), Problem> {
        match self.parser.next_event() {
            Some(Ok(event)) => Ok(event),
            Some(Err(fault)) => Err(self.scan_problem(&fault)),
            // The parser ends with `StreamEnd`, and nothing reads past it.
            None => Ok((Event::StreamEnd, Span::default())),
        }
    }

    /// Reads one value, given its first event.
    fn node(&mut self, event: Event<'s>, span: Span, depth: usize) -> Result<Node, Problem> {
        let place = self.place(span);
        if depth > DEPTH {
            return Err(too_deep(&place));
        }
        self.nodes += 1;
        if self.nodes > NODES {
            return Err(Problem::new(&place, format!("more than {NODES} values in one file")));
        }
        let tag_place = span.tag_span().map_or_else(|| place.clone(), |span| self.place(span));
        let (mut node, anchor) = match event {
            Event::Alias(id) => return self.alias(id, &place, depth),
            Event::Scalar(text, style, anchor, tag) => {
                let node = scalar(&text, style, tag.as_deref(), &tag_place, place)?;
                (self.as_in_json(node), anchor)
            }
            Event::SequenceStart(_, anchor, tag) => {
                let tag = collection_tag(tag.as_deref(), "seq", &tag_place)?;
                let items = self.sequence(depth)?;
                (Node { place, tag, value: NodeValue::Sequence(items) }, anchor)
            }
            Event::MappingStart(_, anchor, tag) => {
                let tag = collection_tag(tag.as_deref(), "map", &tag_place)?;
                let entries = self.mapping(depth)?;
                (Node { place, tag, value: NodeValue::Mapping(entries) }, anchor)
            }
            _ => return Err(Problem::new(&place, "expected a value here")),
        };
        point_at_something(&mut node);
        if anchor != 0 {
            let size = measure(&node);
            self.anchors.insert(anchor, Anchored { node: node.clone(), size });
        }
        Ok(node)
    }

    fn alias(&mut self, id: usize, place: &Place, depth: usize) -> Result<Node, Problem> {
        let Some(anchored) = self.anchors.get(&id) else {
            return Err(Problem::new(place, "an alias inside the value that it stands for"));
        };
        let Size { nodes, bytes, height } = anchored.size;
        if depth + height > DEPTH {
            return Err(too_deep(place));
        }
        self.aliased_nodes = self.aliased_nodes.saturating_add(nodes);
        self.aliased_bytes = self.aliased_bytes.saturating_add(bytes);
        self.nodes = self.nodes.saturating_add(nodes);
        if self.aliased_nodes > ALIASED_NODES || self.aliased_bytes > ALIASED_BYTES {
            let message =
                format!("aliases expand this file beyond {ALIASED_NODES} values or {} MiB", ALIASED_BYTES >> 20);
            return Err(Problem::new(place, message).related(&anchored.node.place, "this is what the alias stands for"));
        }
        Ok(Node { place: place.clone(), ..anchored.node.clone() })
    }

    fn sequence(&mut self, depth: usize) -> Result<Vec<Node>, Problem> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd, _) => return Ok(items),
                (event, span) => items.push(self.node(event, span, depth + 1)?),
            }
        }
    }

    fn mapping(&mut self, depth: usize) -> Result<Vec<Entry>, Problem> {
        let mut own: Vec<Entry> = Vec::new();
        let mut seen: HashMap<String, usize> = HashMap::new();
        let mut merged: Vec<Entry> = Vec::new();
        loop {
            let (event, span) = match self.next()? {
                (Event::MappingEnd, _) => return Ok(overlaid(merged, own)),
                other => other,
            };
            let merges = matches!(&event, Event::Scalar(text, Written::Plain, _, None) if text == "<<");
            let key_place = self.place(span);
            let key = match &event {
                Event::Scalar(text, ..) => Some(text.to_string()),
                _ => None,
            };
            let key_node = self.node(event, span, depth + 1)?;
            let (next, next_span) = self.next()?;
            let value = self.node(next, next_span, depth + 1)?;
            if merges {
                // In a list, earlier mappings override later ones; a second `<<` overrides the first.
                merged = overlaid(merged, merge_source(value)?);
                continue;
            }
            let Some(key) = key.or_else(|| key_text(&key_node)) else {
                return Err(Problem::new(&key_place, "a key must be one word or text, not a list or a mapping")
                    .help(slips::TEMPLATE));
            };
            if let Some(first) = seen.get(&key).and_then(|at| own.get_mut(*at)) {
                let problem = Problem::new(&key_place, format!("the key `{key}` is given twice"));
                (self.repeated)(problem.related(&first.key_place, "first given here"))?;
                *first = Entry { key, key_place, value };
                continue;
            }
            seen.insert(key.clone(), own.len());
            own.push(Entry { key, key_place, value });
        }
    }

    fn place(&self, span: Span) -> Place {
        let range = span.byte_range().unwrap_or_default();
        Place::new(self.source, range.start, range.end)
    }

    /// Finds a colon followed by a no-break space, which is not a colon for YAML, in the line of that byte or the one before.
    fn no_break_space(&self, at: usize) -> Option<Place> {
        let (before, behind) = self.source.text.split_at_checked(at)?;
        let from = before.rmatch_indices('\n').nth(1).map_or(0, |(newline, _)| newline);
        let to = at + behind.find('\n').unwrap_or(behind.len());
        let colon = from + self.source.text.get(from..to)?.find(":\u{a0}")?;
        Some(Place::new(self.source, colon, colon + 1))
    }

    fn scan_problem(&self, fault: &ScanError) -> Problem {
        let at = fault.marker().byte_offset().unwrap_or_default();
        let tab = fault.info().contains("tab");
        let rest = self.source.text.get(at..).unwrap_or_default();
        // For a tab, the scanner points to the start of the scalar that contains it.
        let skipped = if tab { rest.find('\t').unwrap_or_default() } else { 0 };
        let (at, rest) = (at + skipped, rest.get(skipped..).unwrap_or_default());
        let place = Place::new(self.source, at, at + rest.chars().next().map_or(0, char::len_utf8));
        if matches!(fault.kind(), granit_parser::ErrorKind::RecursionLimitExceeded) {
            return too_deep(&place);
        }
        let problem = Problem::new(&place, format!("not YAML: {}", fault.info()));
        if tab || rest.starts_with('\t') || line_before(&self.source.text, at).contains('\t') {
            return problem.help("indent with spaces; YAML allows no tabs there");
        }
        if rest.starts_with('`') {
            return problem.help("a line of ``` belongs to Markdown: remove it");
        }
        if let Some(place) = self.no_break_space(at) {
            return problem.related(&place, "a no-break space follows this colon: replace it with a plain space");
        }
        Problem { help: slips::help(&self.source.text, at, &fault.info()).map(str::to_owned), ..problem }
    }
}

fn scalar(text: &str, style: Written, tag: Option<&Tag>, tag_place: &Place, place: Place) -> Result<Node, Problem> {
    let quoted = || NodeValue::String(text.to_owned(), ScalarStyle::Quoted);
    let Some(tag) = tag else {
        return Ok(Node::new(&place, if style == Written::Plain { resolve(text) } else { quoted() }));
    };
    let value = match tag.core_suffix() {
        Some("str") => Some(quoted()),
        Some("null") => Some(NodeValue::Null),
        Some("bool") => from_bool(text).map(NodeValue::Bool),
        Some("int") => from_int(text)
            .map(|i| NodeValue::Int(i, text.to_owned()))
            .or_else(|| from_large_int(text).map(|_| resolve(text))),
        Some("float") => from_float(text).or_else(|| text.parse().ok()).map(|f| NodeValue::Float(f, text.to_owned())),
        _ if tag.original() == "!!timestamp" => from_timestamp(text).map(|_| resolve(text)),
        _ if tag.original() == "!!binary" => return binary(text, place),
        _ if matches!(tag.original().as_str(), "!!python/unicode" | "!!python/str") => Some(quoted()),
        // A bare `!` means that this is text.
        _ if tag.original() == "!" => Some(quoted()),
        _ => return Ok(Node { tag: Some(local_tag(tag, tag_place)?), place, value: quoted() }),
    };
    match value {
        Some(value) => Ok(Node::new(&place, value)),
        None => Err(Problem::new(&place, format!("`{text}` does not match its tag `{}`", tag.original()))),
    }
}

/// Reads `!!binary` as text. If the bytes are not UTF-8, the text keeps the tag `!binary`, so that its use can be warned of.
fn binary(text: &str, place: Place) -> Result<Node, Problem> {
    let bytes = STANDARD.decode(text.split_whitespace().collect::<String>());
    let bytes = bytes.map_err(|_| Problem::new(&place, "the text of `!!binary` is not base64"))?;
    let tag = if std::str::from_utf8(&bytes).is_ok() { "!unsafe" } else { "!binary" };
    let value = NodeValue::String(String::from_utf8_lossy(&bytes).into_owned(), ScalarStyle::Quoted);
    Ok(Node { place, tag: Some(tag.to_owned()), value })
}

fn line_before(text: &str, at: usize) -> &str {
    text.get(..at).unwrap_or_default().rsplit('\n').next().unwrap_or_default()
}

fn too_deep(place: &Place) -> Problem {
    Problem::new(place, format!("more than {DEPTH} levels of nested lists and mappings"))
}

/// Merges the entries of `upper` over those of `lower`; a key keeps the position where it was first seen, as in a Python dict.
fn overlaid(mut lower: Vec<Entry>, upper: Vec<Entry>) -> Vec<Entry> {
    if lower.is_empty() {
        return upper;
    }
    if upper.is_empty() {
        return lower;
    }
    let mut at: HashMap<String, usize> = lower.iter().enumerate().map(|(i, entry)| (entry.key.clone(), i)).collect();
    for entry in upper {
        match at.get(&entry.key).and_then(|i| lower.get_mut(*i)) {
            Some(below) => *below = entry,
            None => {
                at.insert(entry.key.clone(), lower.len());
                lower.push(entry);
            }
        }
    }
    lower
}

/// Returns the entries that `<<:` adds, from a mapping, or from a list of mappings of which the first wins.
fn merge_source(value: Node) -> Result<Vec<Entry>, Problem> {
    let place = value.place.clone();
    let wrong = || Problem::new(&place, "`<<` needs a mapping or a list of mappings, such as `*name`");
    match value.value {
        NodeValue::Mapping(entries) => Ok(entries),
        NodeValue::Sequence(items) => items.into_iter().rev().try_fold(Vec::new(), |below, item| match item.value {
            NodeValue::Mapping(entries) => Ok(overlaid(below, entries)),
            _ => Err(wrong()),
        }),
        _ => Err(wrong()),
    }
}

/// Returns the text of a key that is an alias.
fn key_text(node: &Node) -> Option<String> {
    match &node.value {
        NodeValue::Int(_, text) | NodeValue::Float(_, text) | NodeValue::String(text, _) => Some(text.clone()),
        NodeValue::Bool(value) => Some(value.to_string()),
        NodeValue::Null | NodeValue::Sequence(_) | NodeValue::Mapping(_) => None,
    }
}

/// Accepts the tags `!vault` and `!unsafe`; any other tag would silently have no effect.
fn local_tag(tag: &Tag, place: &Place) -> Result<String, Problem> {
    match tag.original().as_str() {
        "!vault" | "!vault-encrypted" => Ok("!vault".to_owned()),
        "!unsafe" => Ok("!unsafe".to_owned()),
        other => {
            Err(Problem::new(place, format!("unknown tag `{other}`")).help("known tags are `!unsafe` and `!vault`"))
        }
    }
}

fn collection_tag(tag: Option<&Tag>, own: &str, place: &Place) -> Result<Option<String>, Problem> {
    match tag {
        None => Ok(None),
        Some(tag) if tag.is_yaml_core_schema_tag(own) => Ok(None),
        Some(tag) => local_tag(tag, place).map(Some),
    }
}

/// Extends an empty place to the first key of a mapping or the first character of a list, so that the caret has something to point at.
fn point_at_something(node: &mut Node) {
    if node.place.end > node.place.start {
        return;
    }
    match &node.value {
        NodeValue::Mapping(entries) => {
            if let Some(first) = entries.first() {
                let source = Arc::clone(&node.place.source);
                if Arc::ptr_eq(&source, &first.key_place.source) && first.key_place.start >= node.place.start {
                    node.place = Place::new(&source, node.place.start, first.key_place.end);
                }
            }
        }
        NodeValue::Sequence(_) => {
            let source = Arc::clone(&node.place.source);
            node.place = Place::new(&source, node.place.start, node.place.start + 1);
        }
        _ => {}
    }
}

fn measure(node: &Node) -> Size {
    let mut size = Size { nodes: 1, bytes: 0, height: 0 };
    let mut add = |part: Size| {
        size.nodes += part.nodes;
        size.bytes += part.bytes;
        size.height = size.height.max(part.height + 1);
    };
    match &node.value {
        NodeValue::Sequence(items) => items.iter().map(measure).for_each(&mut add),
        NodeValue::Mapping(entries) => {
            for entry in entries {
                let mut part = measure(&entry.value);
                part.bytes += entry.key.len();
                add(part);
            }
        }
        NodeValue::String(text, _) | NodeValue::Int(_, text) | NodeValue::Float(_, text) => size.bytes = text.len(),
        NodeValue::Null | NodeValue::Bool(_) => {}
    }
    size
}

#[cfg(test)]
mod tests;
