//! The files that tasks have included while the playbook runs.

use std::collections::{HashMap, HashSet};

use elsa::sync::FrozenVec;
use parking_lot::Mutex;
use serde_json::{Map, Value};

use crate::playbook::{Directives, Handler, Included};

/// What has been included so far. It stays until the run ends, since tasks refer to it.
#[derive(Default)]
pub(crate) struct Library {
    pub(crate) files: FrozenVec<Box<Included>>,
    /// The number of each file, by its path or the role's arguments.
    pub(crate) known: Mutex<HashMap<String, usize>>,
    /// The variables and keywords of single includes.
    pub(crate) around: FrozenVec<Box<Directives>>,
    pub(crate) handlers: FrozenVec<Box<Handler>>,
    /// What items of the current `add_host` or `group_by` have added. The inventory gets it when the task has ended.
    pub(crate) added: Mutex<HashSet<String>>,
}

/// What a host includes by one task, or one item of its loop.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Inclusion {
    /// The number of the file.
    pub(crate) file: usize,
    /// The variables of the loop.
    pub(crate) local: Map<String, Value>,
}
