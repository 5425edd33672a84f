//! The log that a transaction writes on its host. Each line has the seconds since boot, a fixed status word, and text for people.

use super::Transaction;

/// The end of the line for a program that answers, up to f2b09a0.
const ANSWERED: &str = " answers";

/// A line of a transaction's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogLine<'l>(&'l str);

impl<'l> LogLine<'l> {
    /// Reads a line as it is in the log.
    #[must_use]
    pub fn new(line: &'l str) -> Self {
        Self(line.split_once(' ').map_or(line, |(_, rest)| rest))
    }

    /// Returns the line without its time.
    #[must_use]
    pub fn text(self) -> &'l str {
        self.0
    }

    fn status(self) -> &'l str {
        self.0.split([' ', ':']).next().unwrap_or_default()
    }

    /// Whether everything is prepared, and the transaction waits for permission to stop the unit.
    #[must_use]
    pub fn is_ready(self) -> bool {
        self.status() == Transaction::READY
    }

    /// Whether the program that was started answers.
    #[must_use]
    pub fn is_serving(self) -> bool {
        self.status() == "serving" || (self.status() == "process" && self.0.ends_with(ANSWERED))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_words_decide_and_older_logs_are_understood() {
        let of = |line: &str| (LogLine::new(line).is_ready(), LogLine::new(line).is_serving());
        assert_eq!(of("12.30 ready"), (true, false));
        assert_eq!(of("12.30 ready: waiting for permission"), (true, false));
        assert_eq!(of("14.02 serving: process 7 answers"), (false, true));
        assert_eq!(of("14.02 process 7 answers"), (false, true));
        assert_eq!(of("13.90 starting"), (false, false));
        assert_eq!(of("13.90 swapped /opt/answers"), (false, false));
        assert_eq!((of(""), LogLine::new("13.90 starting").text()), ((false, false), "starting"));
    }
}
