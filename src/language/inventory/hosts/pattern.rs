//! Host patterns: `web:&stage:!web1`, `etcd[0]`, `~web\d+`, and `--limit`, which uses the same syntax.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use indexmap::IndexSet;
use regex::Regex;

use super::precedence::LOCALHOST;
use super::{Inventory, Warning};
use crate::inventory::rules::Mismatch;
use crate::inventory::{address, file, glob, names, nearest, written_path};

/// Why a pattern can't be used to select hosts.
#[derive(Debug, thiserror::Error)]
pub enum PatternError {
    /// A plain name that is neither a host nor a group.
    #[error("`{}` is neither a host nor a group of this inventory{}", names::visible(name), meant(nearest.as_deref()))]
    Unknown {
        /// The name as given.
        name: String,
        /// The name that was probably meant.
        nearest: Option<String>,
    },
    /// `web[9]` of a group with fewer hosts.
    #[error("`{}` is out of range: it picks from {hosts} hosts", names::visible(pattern))]
    Index {
        /// The term with its subscript.
        pattern: String,
        /// The number of hosts to pick from.
        hosts: usize,
    },
    /// `~` with something that is not a regular expression.
    #[error("`{}` is not a usable regular expression: {reason}", names::visible(pattern))]
    Regex {
        /// The term.
        pattern: String,
        /// The message of the regular expression engine.
        reason: String,
    },
    /// A limit that leaves no hosts.
    #[error("`--limit {}` matches no host of this inventory", names::visible(limit))]
    NothingLeft {
        /// The limit as given.
        limit: String,
    },
    /// The `@file` of a limit can't be read.
    #[error("limit file {0}")]
    File(#[from] file::InventoryError),
    /// The `@file` of a limit does not exist, or is a folder.
    #[error("limit file {} {}", .0.display(), if .0.is_dir() { "must be a file, not a folder" } else { "does not exist" })]
    NoFile(PathBuf),
}

fn meant(nearest: Option<&str>) -> String {
    nearest.map(|name| format!("; did you mean `{name}`?")).unwrap_or_default()
}

/// What to do with a plain name that matches nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnknownNames {
    /// Warn, as Ansible does. This is for the `hosts:` of a play, which is shared between inventories.
    Warn,
    /// Refuse it. This is for names that the operator has just typed.
    Refuse,
}

/// The hosts that `--limit` allows; by default, none.
#[derive(Debug, Default)]
pub struct Limit {
    hosts: HashSet<String>,
}

impl Limit {
    /// Reads a limit, which is a pattern in which `@path` stands for the lines of a file, one term per line.
    ///
    /// Empty lines and lines that begin with `#` are skipped. An empty limit allows everything, as in Ansible.
    ///
    /// # Errors
    /// A file that can't be read, a limit that leaves no hosts, or an unknown name unless the inventory's rules are lenient.
    pub fn from_text(
        text: &str,
        inventory: &Inventory,
        warnings: &mut Vec<Warning>,
    ) -> Result<Option<Self>, PatternError> {
        let mut terms = Vec::new();
        for term in split(text) {
            match term.strip_prefix('@') {
                Some(path) => terms.extend(limit_file(&written_path(Path::new(""), path), inventory, warnings)?),
                None => terms.push(term),
            }
        }
        if terms.is_empty() {
            return Ok(None);
        }
        let rules = inventory.rules();
        let may_be_unknown = rules.is_lenient && rules.mismatch != Mismatch::Fail;
        let unknown = if may_be_unknown { UnknownNames::Warn } else { UnknownNames::Refuse };
        let hosts = inventory.evaluate(&terms, unknown, warnings)?;
        if hosts.is_empty() {
            // An unknown name is the better explanation.
            inventory.evaluate(&terms, UnknownNames::Refuse, &mut Vec::new())?;
            return Err(PatternError::NothingLeft { limit: text.to_owned() });
        }
        Ok(Some(Self { hosts: hosts.into_iter().map(str::to_owned).collect() }))
    }

    /// Returns whether the limit allows a host.
    #[must_use]
    pub fn allows(&self, host: &str) -> bool {
        self.hosts.contains(host)
    }
}

fn limit_file(path: &Path, inventory: &Inventory, warnings: &mut Vec<Warning>) -> Result<Vec<String>, PatternError> {
    if !path.is_file() {
        return Err(PatternError::NoFile(path.to_path_buf()));
    }
    let source = file::read(path, false, inventory.rules(), warnings)?;
    let lines = source.text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    Ok(lines.map(str::to_owned).collect())
}

impl Inventory {
    /// Returns the hosts that a pattern selects and the limit allows, in their order.
    ///
    /// An empty pattern means `all`. `localhost`, `127.0.0.1` and `::1` are hosts even if the inventory does not mention them, but
    /// only when they are named.
    ///
    /// # Errors
    /// See [`PatternError`]; it is not an error if nothing matches.
    pub fn select(
        &self,
        pattern: &str,
        limit: Option<&Limit>,
        unknown: UnknownNames,
        warnings: &mut Vec<Warning>,
    ) -> Result<Vec<&str>, PatternError> {
        let mut hosts = self.evaluate(&split(pattern), unknown, warnings)?;
        hosts.retain(|host| limit.is_none_or(|limit| limit.allows(host)));
        Ok(hosts)
    }

    /// Evaluates all plain terms, then each `&`, then each `!`, regardless of the order in which they are written.
    fn evaluate(
        &self,
        terms: &[String],
        unknown: UnknownNames,
        warnings: &mut Vec<Warning>,
    ) -> Result<Vec<&str>, PatternError> {
        let (mut plain, mut both, mut not) = (Vec::new(), Vec::new(), Vec::new());
        for term in terms {
            match (term.strip_prefix('&'), term.strip_prefix('!')) {
                (Some(term), _) => both.push(term),
                (_, Some(term)) => not.push(term),
                _ => plain.push(term.as_str()),
            }
        }
        if plain.is_empty() {
            plain.push("all");
        }
        let mut hosts: IndexSet<&str> = IndexSet::new();
        for term in plain {
            // A host hides a group with the same name, but only in a plain term.
            match self.hosts.get_key_value(term) {
                Some((name, _)) => {
                    hosts.insert(name);
                }
                None => hosts.extend(self.term(term, unknown, warnings)?),
            }
        }
        for term in both {
            let wanted: HashSet<&str> = self.term(term, unknown, warnings)?.into_iter().collect();
            hosts.retain(|host| wanted.contains(host));
        }
        for term in not {
            let unwanted: HashSet<&str> = self.term(term, unknown, warnings)?.into_iter().collect();
            hosts.retain(|host| !unwanted.contains(host));
        }
        Ok(hosts.into_iter().collect())
    }

    /// Returns the hosts of one term, which comes without its `&` or `!`.
    fn term(&self, term: &str, unknown: UnknownNames, warnings: &mut Vec<Warning>) -> Result<Vec<&str>, PatternError> {
        let (name, subscript) = Subscript::split_off(term);
        let matcher = Matcher::from_text(name)?;
        let groups: Vec<&str> = self.group_names().filter(|group| matcher.takes(group)).collect();
        let mut hosts: IndexSet<&str> = groups.iter().flat_map(|group| self.hosts_of(group)).collect();
        if groups.is_empty() || name.starts_with('~') || name.contains(['.', '?', '*', '[']) {
            hosts.extend(self.host_names().filter(|host| matcher.takes(host)));
        }
        if hosts.is_empty() {
            hosts.extend(self.local_name(name));
        }
        if hosts.is_empty() && groups.is_empty() {
            let plain = !name.starts_with('~') && !name.contains(['?', '*', '[']);
            if plain && unknown == UnknownNames::Refuse {
                return Err(self.unknown(name));
            }
            let message = format!("the pattern `{}` matches no host and no group", names::visible(name));
            warnings.extend((self.rules().mismatch != Mismatch::Ignore).then_some(Warning { message, place: None }));
        }
        let hosts: Vec<&str> = hosts.into_iter().collect();
        match subscript {
            None => Ok(hosts),
            Some(_) if hosts.is_empty() => Ok(hosts),
            Some(subscript) => {
                let count = hosts.len();
                let error = || PatternError::Index { pattern: term.to_owned(), hosts: count };
                subscript.pick(hosts).ok_or_else(error)
            }
        }
    }

    /// Returns this machine if it is named: the first name for it that the inventory mentions, or else the given name.
    fn local_name(&self, name: &str) -> Option<&str> {
        let named = LOCALHOST.into_iter().find(|local| *local == name)?;
        Some(self.host_names().find(|host| LOCALHOST.contains(host)).unwrap_or(named))
    }

    fn unknown(&self, name: &str) -> PatternError {
        let known = || self.host_names().chain(self.group_names());
        let other_case = known().find(|known| known.eq_ignore_ascii_case(name));
        let nearest = other_case.or_else(|| nearest(name, known())).map(str::to_owned);
        PatternError::Unknown { name: name.to_owned(), nearest }
    }
}

/// Splits a pattern into terms: at commas if there are any, otherwise at colons outside addresses and brackets.
fn split(pattern: &str) -> Vec<String> {
    let terms: Vec<&str> = if pattern.contains(',') {
        pattern.split(',').collect()
    } else if address::split_port(pattern).is_some() {
        vec![pattern]
    } else {
        split_at_colons(pattern)
    };
    terms.into_iter().map(str::trim).filter(|term| !term.is_empty()).map(str::to_owned).collect()
}

/// Splits at colons and white space outside `[…]`; an unmatched bracket also separates terms, as in Ansible.
fn split_at_colons(pattern: &str) -> Vec<&str> {
    let mut terms = Vec::new();
    let (mut start, mut at) = (0, 0);
    while let Some(c) = pattern.get(at..).and_then(|rest| rest.chars().next()) {
        let bracketed = if c == '[' { pattern.get(at..).and_then(|rest| rest.find(']')) } else { None };
        if let Some(length) = bracketed {
            at += length + 1;
            continue;
        }
        if c.is_whitespace() || matches!(c, ':' | '[' | ']') {
            terms.extend(pattern.get(start..at));
            start = at + c.len_utf8();
        }
        at += c.len_utf8();
    }
    terms.extend(pattern.get(start..));
    terms
}

/// How a term is matched against names.
enum Matcher<'p> {
    Glob(&'p str),
    Regex(Regex),
}

impl<'p> Matcher<'p> {
    fn from_text(name: &'p str) -> Result<Self, PatternError> {
        let Some(expression) = name.strip_prefix('~') else { return Ok(Self::Glob(name)) };
        // Like Python's `re.match`, anchor the expression at the start of the name, but not at the end.
        match Regex::new(&format!(r"\A(?:{expression})")) {
            Ok(regex) => Ok(Self::Regex(regex)),
            Err(fault) => Err(PatternError::Regex { pattern: name.to_owned(), reason: last_line(&fault.to_string()) }),
        }
    }

    fn takes(&self, name: &str) -> bool {
        match self {
            Self::Glob(pattern) => glob::matches(pattern, name),
            Self::Regex(regex) => regex.is_match(name),
        }
    }
}

fn last_line(text: &str) -> String {
    text.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
}

/// The subscript in brackets after a term; `[:2]` and `[-2:]` are not subscripts but character classes of a glob.
#[derive(Clone, Copy)]
enum Subscript {
    One(i64),
    /// Both inclusive.
    From(usize, Option<usize>),
}

impl Subscript {
    fn split_off(term: &str) -> (&str, Option<Self>) {
        let inside = term.strip_suffix(']').and_then(|rest| rest.rsplit_once('['));
        match inside {
            Some((name, text)) if !name.is_empty() && !term.starts_with('~') => match Self::from_text(text) {
                Some(subscript) => (name, Some(subscript)),
                None => (term, None),
            },
            _ => (term, None),
        }
    }

    fn from_text(text: &str) -> Option<Self> {
        let number = |text: &str| text.bytes().all(|b| b.is_ascii_digit()).then(|| text.parse().ok()).flatten();
        let digits = text.strip_prefix('-').unwrap_or(text);
        if !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit()) {
            return text.parse().ok().map(Self::One);
        }
        let (from, to) = text.split_once([':', '-'])?;
        let from = number(from)?;
        if to.is_empty() { Some(Self::From(from, None)) } else { Some(Self::From(from, Some(number(to)?))) }
    }

    /// Returns the picked hosts, or `None` if a single index is out of range.
    fn pick(self, hosts: Vec<&str>) -> Option<Vec<&str>> {
        match self {
            Self::One(at) => {
                let count = i64::try_from(hosts.len()).ok()?;
                let at = usize::try_from(if at < 0 { count + at } else { at }).ok()?;
                hosts.get(at).map(|host| vec![*host])
            }
            Self::From(from, to) => {
                let end = to.map_or(hosts.len(), |to| to.saturating_add(1).min(hosts.len()));
                Some(hosts.get(from..end).unwrap_or_default().to_vec())
            }
        }
    }
}
