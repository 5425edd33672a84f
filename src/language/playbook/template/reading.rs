//! What the text of a template says by itself, whatever its variables are.
//!
//! Several checks look at each text, and tasks render the same one on every host. So a text is read once, and kept for as long as there is room.

use std::ops::Deref;
use std::sync::{Arc, LazyLock, OnceLock};

use quick_cache::sync::Cache;
use quick_cache::{Equivalent, Weighter};

use super::engine::ENGINE;
use super::plugins;
use super::syntax::tree::{Refusal, Tree};
use super::syntax::{self, Manner, tokens};
use super::uses::Names;

/// The maximum size of all kept readings in bytes, roughly: that of a few thousand texts.
const ROOM: u64 = 16 << 20;

/// Roughly the size of the reading of a short text in bytes, and the factor by which it grows with the text.
const SIZE: (u64, u64) = (2048, 16);

static KEPT: LazyLock<Cache<Key, Arc<Reading>, Size>> =
    LazyLock::new(|| Cache::with_weighter((ROOM / SIZE.0) as usize, ROOM, Size));

#[derive(Clone, PartialEq, Eq, Hash)]
struct Key {
    manner: Manner,
    text: Arc<str>,
}

#[derive(Hash)]
struct Wanted<'t> {
    manner: Manner,
    text: &'t str,
}

impl Equivalent<Key> for Wanted<'_> {
    fn equivalent(&self, key: &Key) -> bool {
        self.manner == key.manner && *self.text == *key.text
    }
}

#[derive(Clone)]
struct Size;

impl Weighter<Key, Arc<Reading>> for Size {
    fn weight(&self, key: &Key, _: &Arc<Reading>) -> u64 {
        SIZE.0 + SIZE.1 * key.text.len() as u64
    }
}

/// Reads a text with templates, or with `bare` an expression without braces, for its names.
pub(super) fn read(text: &str, bare: bool) -> Arc<Reading> {
    let reading = read_as(text, Manner { is_bare: bare, ..Manner::FILE });
    // In a value of a playbook, `'C:\Users'` has no escape.
    if reading.tree.is_err() && !bare { read_as(text, Manner { is_literal: true, ..Manner::FILE }) } else { reading }
}

pub(super) fn read_as(text: &str, manner: Manner) -> Arc<Reading> {
    // Without a backslash, the tree is the same either way.
    let manner = Manner { is_literal: manner.is_literal && text.contains('\\'), ..manner };
    if let Some(known) = KEPT.get(&Wanted { manner, text }) {
        return known;
    }
    let reading = Arc::new(Reading {
        text: text.into(),
        manner,
        tree: syntax::parsed(text, manner).map(Arc::new),
        names: OnceLock::new(),
        looks_outside: OnceLock::new(),
        is_sound: Default::default(),
    });
    KEPT.insert(Key { manner, text: Arc::clone(&reading.text) }, Arc::clone(&reading));
    reading
}

/// One text, as it was read.
pub(super) struct Reading {
    pub(super) text: Arc<str>,
    pub(super) manner: Manner,
    pub(super) tree: Result<Arc<Tree>, Refusal>,
    names: OnceLock<Names>,
    looks_outside: OnceLock<bool>,
    /// Whether nothing is wrong with it, as part of a playbook and of a template file.
    pub(super) is_sound: [OnceLock<()>; 2],
}

/// The names in a text that is kept.
#[doc(hidden)]
pub struct NamesIn(pub(super) Arc<Reading>);

impl Deref for NamesIn {
    type Target = Names;

    fn deref(&self) -> &Names {
        self.0.names()
    }
}

impl Reading {
    /// Returns what the text uses. Of one that the parser refuses, only the words are known that may be variables.
    pub(super) fn names(&self) -> &Names {
        self.names.get_or_init(|| match &self.tree {
            Ok(tree) => Names::of(tree, |name| {
                matches!(name, "omit" | "self" | "vars") || ENGINE.globals().any(|(own, _)| own == name)
            }),
            Err(_) => Names { first_uses: tokens::words(&self.text, self.manner.is_bare), ..Names::default() },
        })
    }

    /// Whether the result may depend on more than the variables: on files, programs, the time or chance.
    pub(super) fn looks_outside(&self) -> bool {
        *self.looks_outside.get_or_init(|| {
            !self.tree.as_ref().is_ok_and(|tree| tree.files.is_empty()) || plugins::looks_outside(self.names())
        })
    }
}
