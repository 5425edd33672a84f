//! Modules for firewalls and SELinux.

pub mod firewalld;
pub mod iptables;
pub mod seboolean;
pub mod ufw;
