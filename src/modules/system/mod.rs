//! Modules for accounts, services and the settings of a host.

pub(crate) mod accounts;
pub mod alternatives;
pub mod authorized_key;
pub mod cron;
pub mod getent;
pub mod group;
pub mod hostname;
pub mod known_hosts;
pub mod locale_gen;
pub mod modprobe;
pub mod mount;
pub mod reboot;
pub mod service_facts;
pub mod sysctl;
pub mod systemd;
pub mod timezone;
pub mod user;
