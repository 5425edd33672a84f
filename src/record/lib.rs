//! The record of a run of quorate: its events, its journal and its reports.

pub mod events;
pub mod journal;
pub mod report;
