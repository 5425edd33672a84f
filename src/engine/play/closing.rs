//! Finds and announces the end of the maintenance window of a run or a play.

use std::time::Instant;

use crate::engine::cluster::fleet::PlayHosts;
use crate::engine::live::context::Engine;
use crate::engine::run::halt::{Halt, input};
use crate::engine::run::nodes::as_text;
use crate::engine::run::prepared::Planned;
use crate::engine::run::window::{Closing, window_end};
use crate::events::Kind;
use crate::inventory::Node;
use crate::playbook::Play;

/// Checks the end of the run's window, `--until`, if there is one: no run starts after it.
pub(super) fn window_of_run(engine: &Engine<'_>) -> Result<(), Halt> {
    match engine.run.options.until {
        Some(time) => {
            let closing = closing_of_run(engine, time);
            announce_window(engine, &closing)?;
            if engine.permit.is_some() { closing.fits(None) } else { Ok(()) }
        }
        _ => Ok(()),
    }
}

/// Returns the end of the play's window; `--until` on the command line takes precedence. A check run has no window.
pub(super) fn window_of_play(engine: &Engine<'_>, play: &Play, planned: &Planned) -> Result<Option<Closing>, Halt> {
    if engine.permit.is_none() {
        return Ok(None);
    }
    if let Some(time) = engine.run.options.until {
        return Ok(Some(closing_of_run(engine, time)));
    }
    let Some(node) = play.rolling.as_ref().and_then(|rolling| rolling.until.as_ref()) else { return Ok(None) };
    let text = rendered_until(engine, play, planned, node)?;
    // The end is relative to the time when the run was requested. Earlier plays may last beyond it, and then the rolling play does not start.
    let began = &engine.run.options.began;
    let time = window_end(&text, began).map_err(|why| input(format!("{}: {why}", node.place)))?;
    // Each run evaluates the end again.
    let closing = Closing::of(time, format!("{} in the next window", engine.again("")));
    announce_window(engine, &closing)?;
    Ok(Some(closing))
}

/// Returns the end of the run's own window, after which `resume` needs a new end.
fn closing_of_run(engine: &Engine<'_>, time: jiff::Timestamp) -> Closing {
    Closing::of(time, format!("{} in the next window", engine.again(" --until TIME")))
}

fn rendered_until(engine: &Engine<'_>, play: &Play, planned: &Planned, node: &Node) -> Result<String, Halt> {
    let play_hosts = PlayHosts::of(engine, play, planned);
    let scope = play_hosts.first_scope();
    let value = engine.run.templates.value(node, &scope).map_err(|problem| input(problem.to_string()))?;
    Ok(as_text(&value))
}

/// Reports when the window ends, so that a job that starts late does not use tomorrow's window unnoticed.
fn announce_window(engine: &Engine<'_>, closing: &Closing) -> Result<(), Halt> {
    engine
        .emit(Kind::WindowEnds { at: closing.said.clone(), left: closing.at.saturating_duration_since(Instant::now()) })
}
