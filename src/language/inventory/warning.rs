//! Warnings about inventories.

use super::{Place, Problem};

/// Something in an inventory that is not wrong but may not be intended.
#[derive(Clone, Debug)]
pub struct Warning {
    /// What may not be intended.
    pub message: String,
    /// Where, if it is at one place.
    pub place: Option<Place>,
}

impl From<Problem> for Warning {
    fn from(problem: Problem) -> Self {
        let help = problem.help.map(|help| format!("; {help}")).unwrap_or_default();
        Self { message: format!("{}{help}", problem.message), place: Some(problem.place) }
    }
}
