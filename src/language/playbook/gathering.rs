//! How a play gathers facts: `gather_subset:`, `gather_timeout:` and `fact_path:`, and the task that they are for.

use crate::inventory::{Entry, Node, NodeValue, Place, ScalarStyle};

use super::{Computed, Directives, LoopControl, Task};

/// The first task of a play that gathers facts.
#[derive(Clone, Debug, Default)]
pub struct Gathering {
    /// The arguments of the task, as the play's keywords give them.
    pub arguments: Vec<Entry>,
    /// The task. There is none before the run is prepared, and none in a play that gathers no facts.
    pub task: Option<Box<Task>>,
    /// `validate_argspec:`: whether the play's variables are checked, or the name of their description.
    pub argument_spec: Option<Node>,
    /// The task that checks the variables once the facts are gathered. There is none before the run is prepared.
    pub validation: Option<Box<Task>>,
}

impl Gathering {
    /// Creates the task of a play that begins at `place`. It runs whatever tags are chosen, unless the play has tags of its own.
    #[doc(hidden)]
    pub fn begin(&mut self, place: &Place, has_tags: bool) {
        let mut task = implied_task(place, "Gathering Facts", "gather_facts", self.arguments.clone());
        task.directives.tags.extend((!has_tags).then(|| "always".to_owned()));
        // Otherwise a play with `run_once` would give all hosts the facts of the first.
        task.directives.run_once = Some(Node::new(place, NodeValue::Bool(false)));
        self.task = Some(task);
    }
}

/// Creates a task that the playbook does not contain, but implies at `place`.
pub(super) fn implied_task(place: &Place, name: &str, module: &str, arguments: Vec<Entry>) -> Box<Task> {
    Box::new(Task {
        place: place.clone(),
        name: Some(Node::new(place, NodeValue::String(name.to_owned(), ScalarStyle::Quoted))),
        module: module.to_owned(),
        module_place: place.clone(),
        missing: None,
        args: Node::new(place, NodeValue::Mapping(arguments)),
        directives: Directives::default(),
        computed: Computed::default(),
        register: None,
        projections: Vec::new(),
        r#loop: None,
        with_items: false,
        loop_control: LoopControl::default(),
        until: Vec::new(),
        retries: None,
        delay: None,
        changed_when: None,
        failed_when: None,
        include: None,
        lookup: None,
        r#async: None,
        poll: None,
    })
}
