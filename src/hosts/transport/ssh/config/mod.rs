//! `ssh_config`: finds the directives that apply to a host, and refuses by name those that quorate can't honour.

mod apply;
pub(super) mod directive;
mod read;
mod words;

pub(crate) use apply::{Agent, Family, HostConfig, Raw, Tokens};
pub(super) use directive::Treatment;
pub(crate) use read::{FileLine, Files};

#[cfg(test)]
mod tests;
