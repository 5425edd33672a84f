//! Modules for packages and their sources.

pub mod apt;
pub mod apt_key;
pub mod apt_repository;
pub mod deb822_repository;
pub mod debconf;
pub mod dnf;
pub(crate) mod installer;
pub mod package;
pub mod package_facts;
pub mod pip;
pub mod yum_repository;
