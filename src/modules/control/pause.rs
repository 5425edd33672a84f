//! `pause`: waits once for the whole batch.

use std::io::{IsTerminal as _, stdin};
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

use jiff::Zoned;
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};
use serde_json::{Map, Value};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::{Fault, Kind};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `pause`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("seconds", Shape::Int, "the duration in seconds"),
        Argument::new("minutes", Shape::Int, "the duration in minutes"),
        Argument::new("prompt", Shape::Text, "the message to show"),
        Argument::new("echo", Shape::Bool, "show what is typed; if not, it is a secret").default("yes"),
    ],
    one_of: &[(&["seconds", "minutes"], false)],
    returns: &[
        ("user_input", "the text typed before Enter"),
        ("delta", "how long it waited, in seconds"),
        ("start", "when the pause began"),
        ("stop", "when it ended"),
        ("stdout", "how long it waited, in words"),
        ("echo", "`echo` as given"),
    ],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    once_per_batch: true,
    module: Some(&Pause),
    ..Row::new("pause", "waits once for the whole batch")
};

/// How often a pause checks whether the run was asked to stop; short enough that Ctrl-C seems to act at once.
const LOOK: Duration = Duration::from_millis(100);

struct Pause;

/// Waits for Enter, and returns what was typed. Without a terminal the run continues, as Ansible's does.
async fn entered(call: &Call<'_>) -> Result<String, Failure> {
    if !stdin().is_terminal() {
        let text = "pause: standard input is not a terminal, so the run continues without waiting".to_owned();
        (call.say)(Kind::Warning { text })?;
        return Ok(String::new());
    }
    if call.text("prompt").is_none() {
        (call.say)(Kind::Warning { text: "press Enter to continue, Ctrl+C to stop".to_owned() })?;
    }
    let echo = call.flag("echo");
    let _silent = if echo { None } else { Silent::new(stdin()) };
    let line = typed(call.stopping).await.ok_or_else(stopped)?;
    if !echo {
        call.templates.vault().hide_text(&line);
    }
    Ok(line)
}

fn stopped() -> Failure {
    Failure::new(Fault::Stopped, "pause: ended early, the run was asked to stop")
}

/// Waits for this long.
async fn waited(call: &Call<'_>, wanted: Duration) -> Result<(), Failure> {
    let began = Instant::now();
    while let Some(left) = wanted.checked_sub(began.elapsed()).filter(|left| !left.is_zero()) {
        if (call.stopping)() {
            return Err(stopped());
        }
        tokio::time::sleep(left.min(LOOK)).await;
    }
    Ok(())
}

/// Returns the next line of standard input, or `None` if the run is to stop first.
#[doc(hidden)]
pub async fn typed(stopping: &(dyn Fn() -> bool + Send + Sync)) -> Option<String> {
    let mut read = tokio::task::spawn_blocking(|| {
        let mut line = String::new();
        stdin().read_line(&mut line).map(|_| line)
    });
    loop {
        match tokio::time::timeout(LOOK, &mut read).await {
            Ok(line) => {
                let line = line.ok().and_then(Result::ok).unwrap_or_default();
                return Some(line.trim_end_matches(['\r', '\n']).to_owned());
            }
            Err(_) if stopping() => return None,
            Err(_) => {}
        }
    }
}

/// Keeps a terminal from showing what is typed, until it is dropped. The line break is still shown.
struct Silent<T: AsFd> {
    terminal: T,
    before: Termios,
}

impl<T: AsFd> Silent<T> {
    fn new(terminal: T) -> Option<Self> {
        let before = tcgetattr(&terminal).ok()?;
        let mut silent = before.clone();
        silent.local_modes.remove(LocalModes::ECHO);
        silent.local_modes.insert(LocalModes::ECHONL);
        tcsetattr(&terminal, OptionalActions::Now, &silent).ok()?;
        Some(Self { terminal, before })
    }
}

impl<T: AsFd> Drop for Silent<T> {
    fn drop(&mut self) {
        let _gone = tcsetattr(&self.terminal, OptionalActions::Now, &self.before);
    }
}

impl Module for Pause {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let number = |name: &str| call.args.get(name).and_then(Value::as_i64);
            let seconds = number("seconds").or_else(|| Some(number("minutes")?.saturating_mul(60)));
            if let Some(prompt) = call.text("prompt") {
                (call.say)(Kind::Warning { text: prompt.to_owned() })?;
            }
            let began = Instant::now();
            let start = Zoned::now();
            let typed = match seconds {
                None => entered(&call).await?,
                Some(seconds) => {
                    // As in Ansible, the shortest pause is a second.
                    waited(&call, Duration::from_secs(u64::try_from(seconds).unwrap_or(0).max(1))).await?;
                    String::new()
                }
            };
            let took = began.elapsed();
            let stop = Zoned::now();
            let (amount, unit) = if number("seconds").is_some() {
                (took.as_secs_f64(), "seconds")
            } else {
                (took.as_secs_f64() / 60.0, "minutes")
            };
            let time = |time: Zoned| Value::from(time.strftime("%Y-%m-%d %H:%M:%S%.6f").to_string());
            let result = Map::from_iter([
                ("user_input".to_owned(), Value::from(typed)),
                ("delta".to_owned(), Value::from(took.as_secs())),
                ("start".to_owned(), time(start)),
                ("stop".to_owned(), time(stop)),
                ("stdout".to_owned(), Value::from(format!("Paused for {:?} {unit}", (amount * 100.0).round() / 100.0))),
                ("stderr".to_owned(), Value::from("")),
                ("rc".to_owned(), Value::from(0)),
                ("echo".to_owned(), Value::from(call.flag("echo"))),
            ]);
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_is_silent_only_for_a_while() {
        use rustix::pty::{OpenptFlags, openpt};
        let terminal = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
        let echoes = || tcgetattr(&terminal).unwrap().local_modes.contains(LocalModes::ECHO);
        assert!(echoes());
        let silent = Silent::new(&terminal).unwrap();
        assert!(!echoes());
        drop(silent);
        assert!(echoes());
    }
}
