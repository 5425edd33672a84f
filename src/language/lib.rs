//! Ansible's language as quorate reads it: inventories, playbooks and templates.

pub mod ansible;
pub mod inventory;
pub mod playbook;

use quorate_hosts::transport;
