//! Checks of a template before there are variables: that it is well formed, and that its filters, tests and lookups exist.

use std::borrow::Cow;

use super::fault::{Circumstances, Spot, tell};
use super::frame::handover::refusal;
use super::plugins::foreign;
use super::rewriting::Manner;
use super::scope::Nothing;
use super::tokens::tokens;
use super::{engine, methods, reading};
use crate::ansible::Ansible;
use crate::inventory::Problem;

/// Returns what is wrong with a text that holds templates, or with `bare` an expression.
///
/// An installed ansible-core may have filters, tests and lookups that quorate does not have.
pub(super) fn faults(text: &str, spot: Spot<'_>, bare: bool, ansible: &Ansible) -> Vec<Problem> {
    let reading = reading::read(text, bare);
    let form = reading.form(Manner { literal: spot.literal, changing: false });
    let rewritten = &form.rewritten;
    if let Some(error) = form.refused(&engine::ENGINE) {
        let failure = tell(&error, rewritten, spot, &Circumstances::none(&Nothing));
        let template = if bare { Cow::Owned(format!("{{{{ {text} }}}}")) } else { Cow::Borrowed(text) };
        if let Some(failure) = refusal(&template, failure, Some(ansible)) {
            return vec![*failure.problem];
        }
    }
    let cut = tokens(text, bare);
    if let Some(name) = methods::lacking(&cut)
        && let Err(why) = ansible.can_parse("")
    {
        let problem =
            Problem::new(&spot.place(name.range.clone()), format!("quorate's templates lack `{}`", name.text));
        return vec![problem.help(format!("this needs ansible-core, but {why}"))];
    }
    let others = foreign(&cut).into_iter();
    let unknown =
        others.filter(|(sort, name, _)| !ansible.find(sort.kind(), name, &[], &[]).is_ok_and(|found| found.is_some()));
    unknown.map(|(sort, name, range)| sort.problem(&spot.place(range), &name, ansible)).collect()
}
