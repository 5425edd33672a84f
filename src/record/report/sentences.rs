//! Words the facts of failures.

use std::fmt;

use crate::events::Cause;

/// The message of a failure, which playbooks see as `msg`.
impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(host) = &self.host {
            write!(f, "{host}: ")?;
        }
        f.write_str(&self.what)?;
        if let Some(next) = &self.next {
            write!(f, "\nnext: {next}")?;
        }
        self.notes.iter().try_for_each(|note| write!(f, "\n{note}"))
    }
}

impl Cause {
    /// Returns the cause of a failure on `host` whose message quotes this one after `introduction`. The next step stays a field.
    #[doc(hidden)]
    pub fn quoted_on(self, host: &str, introduction: &str) -> Self {
        let quoted = Self { host: self.host, ..Self::new(self.what) };
        Self { host: Some(host.to_owned()), what: format!("{introduction}{quoted}"), ..self }
    }

    /// Appends a text to the message. After a next step, its further lines become notes.
    #[doc(hidden)]
    pub fn followed_by(mut self, text: &str) -> Self {
        match self.notes.last_mut().or(self.next.as_mut()) {
            Some(last) => {
                let mut lines = text.split('\n');
                last.extend(lines.next());
                self.notes.extend(lines.map(str::to_owned));
            }
            None => self.what.push_str(text),
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_cause_keeps_its_words_and_its_next_step() {
        for next in [None, Some("wait".to_owned())] {
            let inner = Cause { next, ..Cause::on("b1", "locked") };
            let outer = inner.clone().quoted_on("n1", "not back: ").followed_by("\na\nb");
            assert_eq!(outer.to_string(), format!("n1: not back: {inner}\na\nb"));
            assert_eq!(outer.next, inner.next);
        }
    }
}
