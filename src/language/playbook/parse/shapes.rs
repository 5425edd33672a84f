//! Readers for the values of keywords: yes or no, a number, text, a list, an expression.

pub(super) use crate::inventory::kind;
use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, truth};

use super::Reader;
use super::inlined::inlined;
use crate::playbook::Expression;
pub(super) use crate::playbook::template::is_template;

/// Returns whether a name is a valid variable name: a Python identifier in ASCII, as Ansible requires.
pub(super) fn is_identifier(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

/// Returns a scalar as text, with numbers as written.
pub(super) fn scalar_text(node: &Node) -> Option<String> {
    match &node.value {
        NodeValue::Bool(value) => Some(value.to_string()),
        NodeValue::Int(_, text) | NodeValue::Float(_, text) | NodeValue::String(text, _) => Some(text.clone()),
        NodeValue::Null | NodeValue::Sequence(_) | NodeValue::Mapping(_) => None,
    }
}

/// Returns a node with another value, at the same place and with the same tag.
fn with_value(node: &Node, value: NodeValue) -> Node {
    Node { place: node.place.clone(), tag: node.tag.clone(), value }
}

/// Returns whether a keyword has no value, or an empty text.
pub(super) fn is_empty(node: &Node) -> bool {
    matches!(node.value, NodeValue::Null) || node.as_str().is_some_and(|text| text.trim().is_empty())
}

/// Returns the items of a list and of the lists in it, or the value itself if it is not a list.
fn flattened(node: &Node) -> Vec<&Node> {
    node.as_sequence().map_or_else(|| vec![node], |items| items.iter().flat_map(flattened).collect())
}

impl Reader<'_> {
    /// Reads something whose faults Ansible finds only when a task runs. They are added to `flaws`, and do not refuse the playbook.
    pub(super) fn deferred<T>(&mut self, flaws: &mut Vec<Problem>, read: impl FnOnce(&mut Self) -> T) -> T {
        let before = self.problems.len();
        let value = read(self);
        flaws.extend(self.problems.drain(before..));
        value
    }

    /// Reports that the value of a keyword has the wrong type.
    pub(super) fn wrong_shape(&mut self, key: &str, node: &Node, wanted: &str) {
        self.problem(&node.place, format!("`{key}` must be {wanted}, found {}", kind(node)));
    }

    /// Reads text, which may be a template; numbers are kept as written. An empty keyword is not given.
    pub(super) fn text(&mut self, entry: &Entry) -> Option<Node> {
        if is_empty(&entry.value) {
            return None;
        }
        self.one_text(&entry.key, &entry.value)
    }

    fn one_text(&mut self, key: &str, node: &Node) -> Option<Node> {
        match scalar_text(node) {
            Some(text) if text.trim().is_empty() => {
                self.problem(&node.place, format!("`{key}` is empty"));
                None
            }
            Some(text) => {
                let style = match node.value {
                    NodeValue::String(_, style) => style,
                    _ => ScalarStyle::Plain,
                };
                Some(with_value(node, NodeValue::String(text, style)))
            }
            None => {
                self.wrong_shape(key, node, "text");
                None
            }
        }
    }

    /// Reads text that can't be a template, because it is needed before anything is rendered.
    pub(super) fn plain_text(&mut self, entry: &Entry) -> Option<String> {
        let node = self.text(entry)?;
        let NodeValue::String(text, _) = node.value else { return None };
        if is_template(&text) {
            self.problem(
                &node.place,
                format!("`{}` can't be a template: it is needed before anything is rendered", entry.key),
            );
            return None;
        }
        Some(text)
    }

    /// Reads a variable name.
    pub(super) fn identifier(&mut self, entry: &Entry) -> Option<String> {
        let text = self.plain_text(entry)?;
        if is_identifier(&text) {
            return Some(text);
        }
        self.bad_identifier(&text, &entry.value.place);
        None
    }

    /// Reports that a name is not a valid variable name.
    pub(super) fn bad_identifier(&mut self, name: &str, place: &Place) {
        let message = format!("`{name}` is not a valid variable name");
        self.problem_with(place, message, "names consist of letters, digits and `_`, and don't begin with a digit");
    }

    /// Reads yes or no, or a template. Words that mean yes or no become a bool, quoted or not, as in Ansible's `boolean`.
    pub(super) fn boolean(&mut self, entry: &Entry) -> Option<Node> {
        let value = match &entry.value.value {
            NodeValue::Null => return None,
            NodeValue::Bool(value) => Some(*value),
            NodeValue::Int(1, _) => Some(true),
            NodeValue::Int(0, _) => Some(false),
            NodeValue::String(text, _) if is_template(text) => return Some(entry.value.clone()),
            NodeValue::String(text, _) => truth(text),
            _ => None,
        };
        match value {
            Some(value) => Some(with_value(&entry.value, NodeValue::Bool(value))),
            None => {
                self.wrong_shape(&entry.key, &entry.value, "yes or no");
                None
            }
        }
    }

    /// Reads a number of at least `least`, or a template; `whole` refuses fractions. Quoted numbers become numbers.
    pub(super) fn number(&mut self, entry: &Entry, least: i64, whole: bool) -> Option<Node> {
        let place = &entry.value.place;
        let value = match &entry.value.value {
            NodeValue::Null => return None,
            NodeValue::Bool(value) => Some(NodeValue::Int(i64::from(*value), i64::from(*value).to_string())),
            NodeValue::String(text, _) if is_template(text) => return Some(entry.value.clone()),
            NodeValue::String(text, _) => match (text.trim().parse::<i64>(), text.trim().parse::<f64>()) {
                (Ok(value), _) => Some(NodeValue::Int(value, text.clone())),
                (_, Ok(value)) if value.is_finite() => Some(NodeValue::Float(value, text.clone())),
                _ => None,
            },
            NodeValue::Int(..) => Some(entry.value.value.clone()),
            NodeValue::Float(value, _) if value.is_finite() => Some(entry.value.value.clone()),
            _ => None,
        };
        let wanted = if whole { "a whole number" } else { "a number" };
        match value {
            Some(NodeValue::Float(number, _)) if whole && number.fract() != 0.0 => {
                self.problem(place, format!("`{}` must be {wanted}", entry.key));
            }
            Some(NodeValue::Int(number, _)) if number < least => {
                self.problem(place, format!("`{}` must be {least} or more", entry.key));
            }
            #[expect(clippy::cast_precision_loss, reason = "the bounds are small")]
            Some(NodeValue::Float(number, _)) if number < least as f64 => {
                self.problem(place, format!("`{}` must be {least} or more", entry.key));
            }
            Some(value) => return Some(with_value(&entry.value, value)),
            None => self.wrong_shape(&entry.key, &entry.value, wanted),
        }
        None
    }

    /// Reads one text or a list of texts.
    pub(super) fn texts(&mut self, entry: &Entry) -> Vec<Node> {
        let items = match &entry.value.value {
            NodeValue::Sequence(items) => items.as_slice(),
            NodeValue::Null => &[],
            _ => std::slice::from_ref(&entry.value),
        };
        let mut texts = Vec::with_capacity(items.len());
        for item in items {
            texts.extend(self.one_text(&entry.key, item));
        }
        texts
    }

    /// Reads names like [`texts`](Self::texts), but also from lists in the list, and without the empty ones.
    pub(super) fn names(&mut self, entry: &Entry) -> Vec<Node> {
        let items = flattened(&entry.value).into_iter().filter(|item| !is_empty(item));
        items.filter_map(|item| self.one_text(&entry.key, item)).collect()
    }

    /// Reads `tags:`, a list or text with commas.
    pub(super) fn tags(&mut self, entry: &Entry) -> Vec<String> {
        let mut tags = Vec::new();
        for node in self.names(entry) {
            let text = match self.rendered(&node) {
                Ok(text) => text,
                Err(problem) => {
                    let help =
                        "tags select tasks before the run, so only variables of the play and of `-e` can be used here";
                    self.problems.push(problem.help(help));
                    continue;
                }
            };
            for tag in text.split(',').map(str::trim) {
                if matches!(tag, "all" | "tagged" | "untagged") {
                    let message = format!("the tag `{tag}` is reserved: `--tags {tag}` also selects other tasks");
                    self.warn(&node.place, message, "choose another name");
                }
                if !tag.is_empty() && !tags.iter().any(|known| known == tag) {
                    tags.push(tag.to_owned());
                }
            }
        }
        tags
    }

    /// Reads `vars:`, a mapping of names to values.
    pub(super) fn variables(&mut self, entry: &Entry) -> Vec<Entry> {
        let entries = match &entry.value.value {
            NodeValue::Mapping(entries) => entries.clone(),
            NodeValue::Null => Vec::new(),
            _ => {
                self.wrong_shape(&entry.key, &entry.value, "a mapping of names to values");
                return Vec::new();
            }
        };
        for variable in &entries {
            if !is_identifier(&variable.key) {
                self.bad_identifier(&variable.key, &variable.key_place);
            }
        }
        entries
    }

    /// Reads `environment:`, which is a mapping, a list of mappings, or a template that gives one.
    pub(super) fn environment(&mut self, entry: &Entry) -> Vec<Node> {
        let items = match &entry.value.value {
            NodeValue::Sequence(items) => items.as_slice(),
            NodeValue::Null => &[],
            _ => std::slice::from_ref(&entry.value),
        };
        let mut maps = Vec::with_capacity(items.len());
        for item in items {
            match &item.value {
                NodeValue::Mapping(_) => maps.push(item.clone()),
                NodeValue::String(text, _) if is_template(text) => maps.push(item.clone()),
                _ if is_empty(item) => {}
                _ => {
                    let message = format!("this `environment` is ignored: it is {}, not a mapping", kind(item));
                    self.warn(&item.place, message, "write `NAME: value`, or a template that gives a mapping");
                }
            }
        }
        maps
    }

    /// Reads one condition, or a list of conditions that must all hold. Like Ansible, it ignores a keyword without a value.
    pub(super) fn expressions(&mut self, entry: &Entry) -> Vec<Expression> {
        let items = match &entry.value.value {
            NodeValue::Sequence(items) => items.as_slice(),
            NodeValue::Null => {
                let message = format!("`{}` without a value has no effect", entry.key);
                self.warn(&entry.key_place, message, "write the condition, or remove the line");
                &[]
            }
            _ => std::slice::from_ref(&entry.value),
        };
        let given = items.iter().filter(|item| !matches!(item.value, NodeValue::Null));
        given.filter_map(|item| self.expression(&entry.key, item)).collect()
    }

    /// Reads conditions on a task's result. If one is wrong, they become one at the place of that problem, which counts when they are evaluated.
    pub(super) fn conditions_on_result(&mut self, entry: &Entry) -> Vec<Expression> {
        let before = self.problems.len();
        let conditions = self.expressions(entry);
        match self.problems.get(before) {
            Some(problem) => vec![Expression { place: problem.place.clone(), text: "true".to_owned() }],
            None => conditions,
        }
    }

    fn expression(&mut self, key: &str, node: &Node) -> Option<Expression> {
        let Some(text) = scalar_text(node) else {
            self.wrong_shape(key, node, "an expression or a list of them");
            return None;
        };
        if node.tag.as_deref() == Some("!unsafe") {
            self.problem(
                &node.place,
                format!("`{key}` is marked `!unsafe`: an untrusted template or expression is not evaluated"),
            );
            return None;
        }
        let mut text = text.trim().to_owned();
        if text.is_empty() {
            self.problem(&node.place, format!("`{key}` is empty"));
            return None;
        }
        let inner = text.strip_prefix("{{").and_then(|rest| rest.strip_suffix("}}")).map(str::to_owned);
        let has_stray_braces = !is_only_quoted(inner.as_deref().unwrap_or(&text));
        if let Some(inner) = inner.filter(|inner| !is_template(inner) && !inner.contains("}}")) {
            text = inner.trim().to_owned();
            let message = format!("`{key}` is already an expression: the braces are not needed");
            self.warn(&node.place, message, format!("write `{key}: {text}`"));
        } else if let Some(plain) = inlined(&text) {
            let message = format!("a template inside the quotes of `{key}` is not needed");
            self.warn(&node.place, message, format!("write `{key}: {plain}`"));
            text = plain;
        } else if has_stray_braces && !text.starts_with("{%") {
            let problem = Problem::new(&node.place, format!("braces inside the expression of `{key}`"));
            self.problems.push(problem.help("write names without braces: `x == y`, not `\"{{ x }}\" == y`"));
            return None;
        }
        Some(Expression { place: node.place.clone(), text })
    }
}

/// Returns whether all braces of an expression are inside its quotes.
fn is_only_quoted(expression: &str) -> bool {
    let mut quote = None;
    let mut chars = expression.chars().peekable();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (Some(_), '\\') => drop(chars.next()),
            (Some(open), _) if open == c => quote = None,
            (None, '"' | '\'') => quote = Some(c),
            (None, '{') if matches!(chars.peek(), Some('{' | '%')) => return false,
            _ => {}
        }
    }
    true
}
