//! Playbooks: plays, blocks and tasks as the operator wrote them, each with its place, and the templates in them.

mod former;
mod gathering;
mod missing;
pub mod names;
mod parse;
pub mod patterns;
mod shipped;
pub mod template;
mod tree;

#[expect(deprecated, reason = "the former names stay")]
pub use former::{included_role, included_tasks, read, read_anyway};
pub use gathering::Gathering;
#[doc(hidden)]
pub use parse::inlined;
pub use parse::{Included, Parser, Search, flat, from_source, included_vars, key_values};
pub use shipped::{SHIPPED, Shipped, was_called};
#[expect(deprecated, reason = "the former name stays")]
pub use template::Ready;
#[doc(hidden)]
pub use template::unrendered;
pub use template::{EngineValue, LookupError, Scope, Templates, TextKind, Variable};
#[doc(hidden)]
pub use tree::is_all_template;
pub use tree::{
    ActionGroup, Block, Computed, Directives, Expression, Handler, HostOrder, Include, Item, LoopControl, Play,
    Playbook, Projection, Prompt, Role, Rolling, Task, TaskOrder, Vocabulary,
};
