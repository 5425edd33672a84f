//! Runs a playbook: play by play, batch by batch, task by task, host by host, and stops when it must.
//!
//! Each of its five rooms imports only those before it: `run`, `check`, `live`, `cluster`, `play`.

mod check;
mod cluster;
mod live;
mod play;
mod run;

use crate::inventory::{Inventory, Problem, looks};
use crate::playbook::Playbook;
use crate::transport::{LoginOptions, Target};

use self::check::{prepare, routes};
use self::live::context::Engine;
use self::play::execute::execute;

pub use live::context::Means;
pub use live::locks::Operator;
pub use run::extra_vars::{extra_vars, extra_vars_by, extra_vars_with};
pub use run::interrupt::{Interrupt, StopRequest};
pub use run::options::{BecomeProgram, BecomeSettings, FactCache, Gathering, Options, VarsRoot};
pub use run::prepared::{Planned, Run};
pub use run::tags::Tags;
pub use run::window::{window_end, window_of_day};

/// The former name of [`StopRequest`].
#[deprecated(note = "renamed to `StopRequest`")]
pub type Wish = StopRequest;

impl Run {
    /// Checks the playbook against the inventory and the operator's options, without contacting any host.
    ///
    /// # Errors
    /// All problems, each with its place.
    pub fn prepare(playbook: Playbook, inventory: Inventory, options: Options) -> Result<Self, Vec<Problem>> {
        looks::shared(|| prepare::checked(playbook, inventory, options))
    }

    /// Executes the run, emits its events, and returns the exit code.
    ///
    /// A second signal leaves the hosts as they are: what runs on them finishes by itself.
    pub async fn execute(&self, means: Means) -> u8 {
        execute(&Engine::new(self, means)).await
    }

    /// Returns where the run will connect to, by play and host. Targets that depend on a fact or a task are not known yet, and are left out.
    #[must_use]
    pub fn routes(&self) -> Vec<Target> {
        self.logins().into_iter().map(|(target, _)| target).collect()
    }

    /// Returns the targets of [`Run::routes`], each with its options.
    #[must_use]
    pub fn logins(&self) -> Vec<(Target, LoginOptions)> {
        routes::targets(self)
    }

    /// The former name of [`Run::routes`].
    #[must_use]
    #[deprecated(note = "renamed to `routes`")]
    pub fn ways(&self) -> Vec<Target> {
        self.routes()
    }
}
