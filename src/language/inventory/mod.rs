//! Inventories: hosts, groups and their variables as the operator wrote them, read as Ansible reads them.

mod address;
pub mod connection;
mod dynamic;
mod encoding;
mod entry;
mod file;
mod glob;
mod groups;
mod hosts;
mod ini;
mod literal;
#[doc(hidden)]
pub mod looks;
mod masked;
mod merging;
mod names;
mod node;
#[doc(hidden)]
pub mod python;
mod range;
mod rules;
pub(crate) mod scalar;
mod skipped;
mod source;
mod tags;
mod toml_groups;
mod truth;
mod vars_files;
mod vars_plugins;
mod vault;
mod warning;
mod words;
mod written_path;
mod yaml;

#[doc(hidden)]
pub use dynamic::unwrapped;
#[doc(hidden)]
pub use encoding::with_line_feeds;
pub use encoding::{read_text, text_of};
pub use file::InventoryError;
#[doc(hidden)]
pub use file::is_host_list;
#[doc(hidden)]
pub use glob::matches;
#[doc(hidden)]
pub use groups::kind;
pub use hosts::growth::Growth;
pub use hosts::load::Sources;
pub use hosts::pattern::{Limit, PatternError, UnknownNames};
#[doc(hidden)]
pub use hosts::unread::is_of_clusters;
pub use hosts::{Host, Inventory, Vars};
#[doc(hidden)]
pub use merging::merge;
pub use node::{Entry, Node, NodeValue, ScalarStyle};
pub use rules::{GroupNames, Level, Mismatch, Rules};
pub use skipped::Unread;
pub use source::{Place, Problem, Source, nearest};
pub use truth::truth;
#[doc(hidden)]
pub use vault::MASK;
pub use vault::{DEFAULT_ID, Vault, VaultError, VaultKey, VaultKeys, is_encrypted};
pub use warning::Warning;
pub use written_path::written_path;
pub(crate) use yaml::from_yaml_quietly;
#[doc(hidden)]
pub use yaml::from_yaml_strictly;
pub use yaml::{from_yaml, from_yaml_all, on_repeated_key};
