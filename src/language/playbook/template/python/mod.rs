//! What Python does with values: their text, their order, arithmetic, and their items.

pub(crate) mod arithmetic;
pub(crate) mod items;
pub(crate) mod order;
pub(crate) mod text;
