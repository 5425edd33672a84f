//! Playbooks: plays, blocks and tasks as the operator wrote them, each with its place, and the templates in them.

mod former;
mod gathering;
mod missing;
pub mod names;
mod parse;
pub mod patterns;
mod shipped;
mod strategy;
pub mod template;
mod tree;
mod validation;

#[expect(deprecated, reason = "the former names stay")]
pub use former::{included_role, included_tasks, read, read_anyway};
pub use gathering::Gathering;
pub use parse::{Included, Including, NotIncluded, Parser, Search, flat, from_source, included_vars, key_values};
#[doc(hidden)]
pub use parse::{inlined, paths_of_vars_file};
pub use shipped::{SHIPPED, Shipped, was_called};
#[doc(hidden)]
pub use strategy::Strategy;
#[expect(deprecated, reason = "the former name stays")]
pub use template::Ready;
#[doc(hidden)]
pub use template::unrendered;
pub use template::{EngineValue, LookupError, Scope, Templates, TextKind, Variable};
#[doc(hidden)]
pub use tree::is_all_template;
pub use tree::{
    ActionGroup, Block, Computed, Directives, Expression, Handler, HostOrder, Include, Item, LoopControl, Play,
    Playbook, Projection, Prompt, Role, RoleVariables, Rolling, Task, TaskOrder, Vocabulary,
};
#[doc(hidden)]
pub use validation::Validation;
