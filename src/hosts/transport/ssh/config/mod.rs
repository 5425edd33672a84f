//! `ssh_config` and the options of ssh(1): finds the settings that apply to a host, as `ssh` does.

mod apply;
mod conditions;
pub(super) mod directive;
mod machine;
mod passes;
mod read;
mod tokens;
pub(super) mod words;

pub(crate) use apply::{Agent, Family, HostConfig, Proxy, Raw};
pub(super) use directive::Treatment;
pub(crate) use machine::Machine;
pub(crate) use passes::Wanted;
pub(crate) use read::{Directive, Files, Origin};
pub(crate) use tokens::Tokens;

#[cfg(test)]
mod tests;
