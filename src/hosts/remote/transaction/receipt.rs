//! The receipt, which a transaction writes at its end.

use std::collections::BTreeMap;
use std::time::Duration;

/// How a transaction ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionEnd {
    /// The new program serves.
    Done,
    /// Nothing was changed: what was examined had changed.
    Refused,
    /// The new program did not serve; the old one was put back and serves.
    RolledBack,
    /// The new program does not serve, and the old one may not be put back.
    NotServing,
    /// Nothing serves.
    Down,
}

impl TransactionEnd {
    /// Reads the word in the `result` file.
    ///
    /// # Errors
    /// When the word is unknown.
    pub(super) fn from_word(word: &str) -> Result<Self, String> {
        match word {
            "done" => Ok(Self::Done),
            "refused" => Ok(Self::Refused),
            "rolled-back" => Ok(Self::RolledBack),
            "not-serving" => Ok(Self::NotServing),
            "down" => Ok(Self::Down),
            other => Err(format!("the receipt has the unknown outcome `{other}`")),
        }
    }

    /// A description of the outcome for messages.
    #[must_use]
    pub fn words(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Refused => "refused, nothing was changed",
            Self::RolledBack => "rolled back",
            Self::NotServing => "the new program does not serve",
            Self::Down => "nothing serves",
        }
    }
}

/// A transaction's receipt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// How it ended.
    pub end: TransactionEnd,
    /// The reason, in the host's words.
    pub detail: String,
    /// The time from the order to stop to the first answer after it; zero if nothing was stopped or nothing answered.
    pub down: Duration,
    /// The time of the order to stop, since the host's boot; zero if nothing was stopped.
    pub stopped: Duration,
    /// The time of the first answer from the program that serves at the end, since the host's boot; zero if none serves.
    pub serving: Duration,
    /// Units that were stopped with this one and are not running again.
    pub left_down: Vec<String>,
    /// The process that ran at the end.
    pub pid: Option<u32>,
    /// Whether permission to stop did not arrive in time.
    no_permission: bool,
}

/// The reason in a receipt when permission to stop did not arrive in time.
const NO_PERMISSION: &str = "no-permission";
/// What the detail of such a receipt started with up to f2b09a0, when there was no reason.
const FORMER_NO_PERMISSION: &str = "no leave to stop ";

impl Receipt {
    /// Whether the transaction stopped nothing because permission did not arrive in time.
    #[must_use]
    pub fn had_no_permission(&self) -> bool {
        self.end == TransactionEnd::Refused && (self.no_permission || self.detail.starts_with(FORMER_NO_PERMISSION))
    }

    /// Returns the same as `had_no_permission`.
    #[must_use]
    #[deprecated(note = "renamed to `had_no_permission`")]
    pub fn had_no_leave(&self) -> bool {
        self.had_no_permission()
    }

    /// Reads the `result` file.
    ///
    /// # Errors
    /// Names what is missing or unknown.
    pub(in crate::remote) fn from_text(text: &str) -> Result<Self, String> {
        let fields: BTreeMap<&str, &str> = text.lines().filter_map(|line| line.split_once('=')).collect();
        let field = |name: &str| fields.get(name).copied().ok_or_else(|| format!("the receipt has no `{name}`"));
        let end = TransactionEnd::from_word(field("outcome")?)?;
        // /proc/uptime counts hundredths of seconds; f64 holds centuries of them exactly.
        let seconds = |name: &str| -> Result<Duration, String> {
            let text = field(name)?;
            let number: f64 = text.parse().map_err(|_| format!("`{name}` in the receipt is not a number: `{text}`"))?;
            Duration::try_from_secs_f64(number).map_err(|_| format!("`{name}` in the receipt: `{text}`"))
        };
        let (stopped, serving) = (seconds("stopped")?, seconds("serving")?);
        let pid = field("pid")?.parse().ok().filter(|pid| *pid > 0);
        // A receipt from an older quorate does not have these fields.
        let no_permission = fields.get("reason") == Some(&NO_PERMISSION);
        let left_down = fields.get("left_down").copied().unwrap_or_default();
        let left_down = left_down.split_whitespace().map(str::to_owned).collect();
        let (detail, down) = (field("detail")?.to_owned(), between(stopped, serving));
        Ok(Self { end, detail, down, stopped, serving, left_down, pid, no_permission })
    }

    /// How long there was no healthy answer when a second transaction put the old program back: from the first order to stop to the first answer
    /// after that. `None` if the host rebooted in between, since its clock then started again.
    #[must_use]
    pub fn down_until(&self, back: &Self) -> Option<Duration> {
        let known = !self.stopped.is_zero() && back.stopped > self.stopped && back.serving > back.stopped;
        known.then(|| between(self.stopped, back.serving))
    }
}

fn between(stopped: Duration, serving: Duration) -> Duration {
    if stopped.is_zero() { Duration::ZERO } else { serving.saturating_sub(stopped) }
}
