//! Modules that steer the playbook, and change no host.

pub mod add_host;
pub mod assert;
pub mod async_status;
pub(crate) mod computed;
pub mod conditions;
pub mod debug;
pub mod fail;
pub mod include;
pub mod meta;
pub mod pause;
pub mod set_fact;
pub mod set_stats;
pub mod validate_argument_spec;
