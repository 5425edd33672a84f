//! What happens if a mapping has a key twice. As in Ansible, that is set once for the whole process.

use std::sync::OnceLock;

use crate::inventory::Problem;

/// Gets a key that is given twice, and returns it as an error to refuse the file.
pub(super) type Handler = fn(Problem) -> Result<(), Problem>;

static HANDLER: OnceLock<Handler> = OnceLock::new();

/// Sets the function that warns of a key that is given twice, or refuses it. Only the first call counts; without one, such keys are accepted.
pub fn on_repeated_key(handler: fn(Problem) -> Result<(), Problem>) {
    HANDLER.get_or_init(|| handler);
}

pub(super) fn report(problem: Problem) -> Result<(), Problem> {
    HANDLER.get().map_or(Ok(()), |handler| handler(problem))
}
