//! The progress bars of this process, which share the terminal with questions to the operator.

use std::sync::LazyLock;

use indicatif::{MultiProgress, ProgressDrawTarget};

pub(super) static ALL: LazyLock<MultiProgress> = LazyLock::new(MultiProgress::new);

/// Hides all progress bars while `ask` waits for the operator: a bar would erase the question.
#[doc(hidden)]
pub fn without_bars<T>(ask: impl FnOnce() -> T) -> T {
    // A terminal that cannot be cleared shows no question either.
    let _ = ALL.clear();
    ALL.set_draw_target(ProgressDrawTarget::hidden());
    let answer = ask();
    ALL.set_draw_target(ProgressDrawTarget::stderr());
    answer
}
