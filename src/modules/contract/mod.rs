//! What a module is: its row, its arguments, a call and its answer.

pub mod arguments;
pub(crate) mod call;
pub(crate) mod kept;
pub mod row;
