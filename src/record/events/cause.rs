//! The facts of a failure: its host, what happened, and the next step.

use serde::{Deserialize, Serialize};

/// The facts of a failure. `report/sentences.rs` words them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// The host on which it happened, if it concerns one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host: Option<String>,
    /// What happened. The first line is enough for a summary.
    pub what: String,
    /// What the operator should do next, in one line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// Lines that are shown last, such as those of a log.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

impl Cause {
    /// Returns a cause that concerns no single host.
    #[must_use]
    pub fn new(what: impl Into<String>) -> Self {
        Self { what: what.into(), ..Self::default() }
    }

    /// Returns the cause of a failure on a host.
    #[must_use]
    pub fn on(host: &str, what: impl Into<String>) -> Self {
        Self { host: Some(host.to_owned()), ..Self::new(what) }
    }

    /// Leaves out the host if it is this one, for a text that names the host already.
    #[doc(hidden)]
    pub fn without_host(mut self, host: &str) -> Self {
        self.host.take_if(|own| own == host);
        self
    }

    /// Returns the host and the first line of what happened.
    #[must_use]
    pub fn summary(&self) -> Self {
        Self { host: self.host.clone(), ..Self::new(self.what.lines().next().unwrap_or_default()) }
    }
}
