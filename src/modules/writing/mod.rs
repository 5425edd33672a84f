//! What the modules share that write files on hosts.

pub(crate) mod attributes;
pub(crate) mod deliver;
pub(crate) mod editing;
pub(crate) mod encoding;
pub(crate) mod encrypted;
#[doc(hidden)]
pub mod host_paths;
pub(crate) mod labels;
pub(crate) mod local;
mod replacing;
pub(crate) mod results;
