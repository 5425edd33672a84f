//! Checks of a template before there are variables: that it is well formed, and that its filters, tests and lookups exist.

use super::fault::place_in;
use super::frame::handover::refusal;
use super::reading::Reading;
use super::{methods, plugins};
use crate::ansible::Ansible;
use crate::inventory::{Place, Problem};

/// Returns what is wrong with a text. An installed ansible-core may have what quorate does not have.
pub(super) fn faults(reading: &Reading, place: &Place, ansible: &Ansible) -> Vec<Problem> {
    if let Some(failure) = refusal(reading, place, ansible) {
        return vec![*failure.problem];
    }
    let names = reading.names();
    if let Some((name, span)) = names.methods.iter().find(|(name, _)| methods::LACKING.contains(&&**name))
        && let Err(why) = ansible.can_parse("")
    {
        let problem = Problem::new(&place_in(&reading.text, place, span), format!("quorate's templates lack `{name}`"));
        return vec![problem.help(format!("this needs ansible-core, but {why}"))];
    }
    let is_there = |kind, name: &str| ansible.find(kind, name, &[], &[]).is_ok_and(|found| found.is_some());
    let unknown = plugins::foreign(names).filter(|(kind, name, _)| !is_there(*kind, name));
    unknown
        .map(|(kind, name, span)| plugins::problem(*kind, &place_in(&reading.text, place, span), name, ansible))
        .collect()
}
