//! Colours for terminals.

use std::sync::OnceLock;

/// The choice of the operator's settings, which holds for every output of this process.
static CHOSEN: OnceLock<bool> = OnceLock::new();

/// Whether to use colours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Style {
    /// Whether colours are on.
    pub colour: bool,
}

/// The meaning of a text, which decides its colour; the colours are Ansible's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Tone {
    Ok,
    Changed,
    Failed,
    Skipped,
    Warning,
    Dim,
}

impl Style {
    /// Uses colour only on a terminal that supports it and whose user has not declined: `NO_COLOR` not empty (no-color.org), `TERM=dumb`.
    #[must_use]
    pub fn for_terminal(is_terminal: bool) -> Self {
        let declined = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        let dumb = std::env::var_os("TERM").is_some_and(|value| value == "dumb");
        Self { colour: CHOSEN.get().copied().unwrap_or(is_terminal && !declined && !dumb) }
    }

    /// Switches colours on or off for [`Style::for_terminal`], whatever the terminal is. The first choice stays.
    #[doc(hidden)]
    pub fn choose(colour: bool) {
        CHOSEN.get_or_init(|| colour);
    }

    /// Returns the text in its colour. The text must already be escaped.
    pub(super) fn paint(self, tone: Tone, text: &str) -> String {
        if !self.colour {
            return text.to_owned();
        }
        let code = match tone {
            Tone::Ok => "32",
            Tone::Changed => "33",
            Tone::Failed => "31",
            Tone::Skipped => "36",
            Tone::Warning => "35",
            Tone::Dim => "2",
        };
        // A colour that spans lines would leak into what a pager or a progress bar draws between them.
        let painted = text.split('\n').map(|line| match line {
            "" => String::new(),
            line => format!("\u{1b}[{code}m{line}\u{1b}[0m"),
        });
        painted.collect::<Vec<_>>().join("\n")
    }
}
