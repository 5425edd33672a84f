//! The guards that are written in Rust.

use super::Guards;

/// All guards; add a line here for a new one.
pub const GUARDS: Guards = Guards(&[("etcd", &crate::etcd::EtcdGuard)]);
