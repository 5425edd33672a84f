//! A member as it is installed and runs on its host: its process, unit, options, data, certificates and programs.

pub(crate) mod certificates;
pub(crate) mod command;
pub(crate) mod config_file;
pub(crate) mod data;
pub(crate) mod facts;
pub(crate) mod failures;
pub(crate) mod installed;
pub(crate) mod issued;
pub(crate) mod launch;
pub(crate) mod next_start;
pub(crate) mod program;
pub(crate) mod seen;
pub(crate) mod tool;
pub(crate) mod unit;
pub(crate) mod wanted;
