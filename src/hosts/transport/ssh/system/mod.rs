//! The last resort: this machine's `ssh` holds the connection, and each command or tunnel is one more `ssh` that shares it.

mod master;
mod session;

pub(super) use master::Master;
pub(super) use session::SystemSsh;
