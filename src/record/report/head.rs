//! The head of a run's journal, which is known only after the last event is written.

use std::fmt;
use std::sync::Arc;

/// Number of characters to show to people: 64 bits, which cannot match by chance and can be read out over the telephone.
const SHORT: usize = 16;

/// Provides the head: the SHA-256 sum, in hex, of the journal's last line.
#[derive(Clone, Default)]
pub struct Head(Option<Arc<Told>>);

type Told = dyn Fn() -> Option<String> + Send + Sync;

impl Head {
    /// Returns a head whose value is what `told` returns when the run's last event is shown.
    pub fn of(told: impl Fn() -> Option<String> + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(told)))
    }

    /// Returns the full sum.
    #[must_use]
    pub fn sum(&self) -> Option<String> {
        self.0.as_ref().and_then(|told| told())
    }

    /// Returns the shortened sum that people compare.
    #[must_use]
    pub fn short(&self) -> Option<String> {
        let mut sum = self.sum()?;
        sum.truncate(SHORT);
        Some(sum)
    }
}

impl fmt::Debug for Head {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Head").field(&self.sum()).finish()
    }
}
