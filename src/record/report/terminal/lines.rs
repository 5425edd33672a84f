//! Formats each event as lines in the form that Ansible's users know.

use std::collections::{BTreeMap, HashSet};

use serde_json::{Map, Value};

use super::{Look, summary};
use crate::events::{Counters, Diff, Event, Fault, Kind, State, Status, VERBOSE_ALWAYS, cause_in};
use crate::report::style::Tone;
use crate::report::value::{self, line};
use crate::report::{advice, diff};

/// Turns events into text, and remembers what the previous lines showed.
pub(super) struct Lines {
    look: Look,
    state: State,
    /// Whether the current task is a `debug` or an `assert`, whose purpose is its result.
    shows_result: bool,
    /// Hosts whose items were shown, so that the whole task needs no line.
    itemised: HashSet<String>,
    /// The current play's hosts: a batch of all of them needs no line.
    play_hosts: Vec<String>,
    /// The places of the tasks that show their results and have not ended. With a free strategy, other tasks start meanwhile.
    showing: Vec<String>,
    /// Whether hosts on which nothing changed are left out.
    hides_ok: bool,
    /// Whether hosts that skip a task are left out.
    hides_skipped: bool,
    /// The banner of a task of which nothing was shown yet, if hosts are left out.
    title: String,
    /// What earlier playbooks of the same command have counted.
    pub(super) counted_earlier: BTreeMap<String, Counters>,
}

/// The result of a task or item, as far as its line needs it.
struct Ended<'e> {
    host: String,
    item: Option<&'e Value>,
    status: Status,
    /// Whether the task did not finish only because the run was asked to stop.
    stopped: bool,
    changed: bool,
    result: &'e Map<String, Value>,
    diff: &'e [Diff],
    /// The task's place, for a whole task.
    place: &'e str,
}

impl Lines {
    pub(super) fn new(look: Look) -> Self {
        Self {
            look,
            state: State::default(),
            shows_result: false,
            itemised: HashSet::new(),
            play_hosts: Vec::new(),
            showing: Vec::new(),
            hides_ok: false,
            hides_skipped: false,
            title: String::new(),
            counted_earlier: BTreeMap::new(),
        }
    }

    /// Leaves out hosts on which a task changed nothing, or was skipped.
    pub(super) fn hide(&mut self, ok: bool, skipped: bool) {
        (self.hides_ok, self.hides_skipped) = (ok, skipped);
    }

    /// Returns the lines for the event, each ending in a newline; empty for events that are not shown.
    pub(super) fn of_event(&mut self, event: &Event) -> String {
        self.state.fold(event);
        match &event.kind {
            Kind::PlayStarted { hosts, .. } => self.play_hosts.clone_from(hosts),
            Kind::TaskStarted { module, place, .. } | Kind::TaskGoesOn { module, place, .. } => {
                self.shows_result = matches!(module.as_str(), "debug" | "assert");
                self.showing.extend(self.shows_result.then(|| place.clone()));
                self.itemised.clear();
            }
            Kind::ItemEnded { host, .. } => {
                self.itemised.insert(host.clone());
            }
            _ => {}
        }
        let text = self.text(&event.kind);
        if let Kind::TaskEnded { place, .. } = &event.kind
            && let Some(at) = self.showing.iter().position(|own| own == place)
        {
            self.showing.remove(at);
        }
        match &event.kind {
            Kind::TaskStarted { .. } | Kind::TaskGoesOn { .. } if self.hides_ok || self.hides_skipped => {
                self.title = text;
                String::new()
            }
            // These begin or end more than a task.
            Kind::PlayStarted { .. }
            | Kind::RoundStarted { .. }
            | Kind::GuardAsked { .. }
            | Kind::BatchStarted { .. }
            | Kind::RunEnded { .. } => {
                self.title.clear();
                text
            }
            _ if text.is_empty() => text,
            _ => std::mem::take(&mut self.title) + &text,
        }
    }

    /// Returns the lines for a run without a last event.
    pub(super) fn left_open(&self, goes_on: bool) -> String {
        summary::left_open(&self.state, &self.look, goes_on)
    }

    fn text(&self, kind: &Kind) -> String {
        match kind {
            Kind::RunStarted { run, version, hosts, check, .. } => {
                let check = if *check { "; check run" } else { "" };
                let hosts = if hosts.len() == 1 { "1 host".to_owned() } else { format!("{} hosts", hosts.len()) };
                format!("quorate {}: run {}, {hosts}{check}\n", line(version), line(run))
            }
            Kind::WindowEnds { at, left } => {
                let text = format!(
                    "window: a host is started only if it can finish before {} ({} from now)",
                    line(at),
                    summary::duration(*left)
                );
                self.say(Tone::Dim, &text)
            }
            Kind::PlayStarted { name, .. } => self.banner(&format!("PLAY [{}]", line(name))),
            Kind::PlaySkipped { name, reason } => {
                let text = format!("skipping: {}\n", line(reason));
                self.banner(&format!("PLAY [{}]", line(name))) + &self.look.style.paint(Tone::Skipped, &text)
            }
            Kind::RoundStarted { number, of, item } => {
                self.banner(&format!("ROUND {number} of {of} [{}]", value::of_round(item)))
            }
            Kind::BatchStarted { hosts } if *hosts == self.play_hosts => String::new(),
            Kind::BatchStarted { hosts } => self.banner(&format!("BATCH [{}]", line(&hosts.join(", ")))),
            Kind::GuardAsked { host, verdict } | Kind::StopAsked { host, verdict } => {
                let tone = if verdict.may { Tone::Ok } else { Tone::Failed };
                self.say(tone, &value::of_verdict(host, verdict, self.look.verbosity > 0))
            }
            Kind::TaskStarted { name, place, handler, .. } | Kind::TaskGoesOn { name, place, handler, .. } => {
                let word = if *handler { "RUNNING HANDLER" } else { "TASK" };
                let place =
                    if self.look.verbosity >= 2 { format!("task path: {}\n", line(place)) } else { String::new() };
                self.banner(&format!("{word} [{}]", line(name))) + &place
            }
            Kind::ActBegins { host, act } => self.say(Tone::Dim, &format!("begin: [{}] {}", line(host), line(act))),
            Kind::ActPlanned { host, act } => self.say(Tone::Dim, &format!("would: [{}] {}", line(host), line(act))),
            Kind::PathFound { steps } => {
                let names: Vec<String> = steps.iter().map(|step| line(&step.name)).collect();
                self.say(Tone::Dim, &format!("path: {}", names.join(", then ")))
            }
            Kind::Retry { host, task, left, .. } => self
                .say(Tone::Dim, &format!("FAILED - RETRYING: [{}]: {} ({left} retries left).", line(host), line(task))),
            Kind::ItemEnded { host, item, status, changed, result } => {
                let host = line(host);
                let (status, changed) = (*status, *changed);
                self.ended(&Ended {
                    host,
                    item: Some(item),
                    status,
                    stopped: false,
                    changed,
                    result,
                    diff: &[],
                    place: "",
                })
            }
            Kind::TaskEnded { host, status, changed, fault, result, diff, delegated_to, place, .. } => {
                let went_well = matches!(status, Status::Ok | Status::Skipped);
                let said = self.itemised.contains(host) && went_well;
                let host = match delegated_to.as_ref().filter(|other| *other != host) {
                    Some(other) => format!("{} -> {}", line(host), line(other)),
                    None => line(host),
                };
                let stopped = *fault == Some(Fault::Stopped);
                let ended =
                    Ended { host, item: None, status: *status, stopped, changed: *changed, result, diff, place };
                if said { self.diffs(diff) } else { self.ended(&ended) }
            }
            Kind::Rescued { host } => self.say(Tone::Changed, &format!("rescued: [{}]", line(host))),
            Kind::MemberRolled { .. }
            | Kind::ClusterUpgraded { .. }
            | Kind::ClusterDowngraded { .. }
            | Kind::MemberDefragmented { .. }
            | Kind::OptionRewritten { .. }
            | Kind::BackupTaken { .. } => self.milestone(kind),
            Kind::Warning { text } => self.say(Tone::Warning, &format!("[WARNING]: {}", line(text))),
            Kind::StopUnasked { host, what } => self.say(Tone::Warning, &value::of_unasked(host, what)),
            Kind::HandlersLeft { handler, hosts } => {
                let text = value::of_left_handler(handler, hosts, &advice::again(&self.state));
                self.say(Tone::Warning, &text)
            }
            Kind::HandlerInherited { handler, hosts, run, runs } => {
                self.say(Tone::Warning, &value::of_inherited_handler(handler, hosts, run, *runs))
            }
            Kind::WayChanged { host, through, why } => self.say(Tone::Warning, &value::of_way(host, through, why)),
            // The reason is shown at the end with the next step; if a host caused the halt, its own line has just shown it too.
            Kind::Halted { .. } => {
                let is_lost = |host| self.state.recap.get(host).is_some_and(|line| line.failed + line.unreachable > 0);
                let others = if self.state.hosts.iter().all(is_lost) { "" } else { ": no later host is touched" };
                self.say(Tone::Failed, &format!("\nHALTED{others}"))
            }
            Kind::RunEnded { .. } => summary::of(&self.state, self.counted_earlier.clone(), &self.look),
            Kind::Invoked { .. }
            | Kind::TaskTracked(_)
            | Kind::HandlersDue { .. }
            | Kind::HandlersTakenOver(_)
            | Kind::RestartAhead { .. }
            | Kind::TurnEnded { .. }
            | Kind::ActEnded { .. }
            | Kind::Progress { .. }
            | Kind::LocksTaken { .. }
            | Kind::WouldRun { .. }
            | Kind::GoAlone { .. }
            | Kind::Detached { .. }
            | Kind::ClusterSeen { .. }
            | Kind::StopToCome(_)
            | Kind::MemberBack { .. }
            | Kind::MemberPhase { .. }
            | Kind::Unknown => String::new(),
        }
    }

    /// Formats a title, padded with stars as Ansible does.
    fn banner(&self, title: &str) -> String {
        banner(title, self.look.width)
    }

    fn say(&self, tone: Tone, text: &str) -> String {
        self.look.style.paint(tone, text) + "\n"
    }

    fn ended(&self, ended: &Ended<'_>) -> String {
        let text = match ended.status {
            _ if ended.stopped || ended.result.contains_key("not_run") => self.not_done(ended),
            Status::Ok if self.hides_ok && !ended.changed => String::new(),
            Status::Skipped if self.hides_skipped => String::new(),
            Status::Ok => self.went_well(ended),
            Status::Skipped => self.skipped(ended),
            Status::Failed | Status::Ignored | Status::Unreachable => self.went_wrong(ended),
        };
        self.diffs(ended.diff) + &text
    }

    fn went_well(&self, ended: &Ended<'_>) -> String {
        let (tone, word) = if ended.changed { (Tone::Changed, "changed") } else { (Tone::Ok, "ok") };
        let mut text = format!("{word}: [{}]{}", ended.host, item(ended.item));
        // An item does not say which task it belongs to.
        let shows = self.shows_result || self.showing.iter().any(|place| place == ended.place || ended.item.is_some());
        let is_wanted = ended.result.get(VERBOSE_ALWAYS).and_then(Value::as_bool).unwrap_or(shows);
        if self.look.verbosity > 0 || is_wanted {
            let result = value::of_result(&without_item(ended), false);
            if !result.is_empty() {
                text.push_str(" =>\n");
                text.push_str(result.trim_end_matches('\n'));
            }
        }
        self.say(tone, &text)
    }

    fn skipped(&self, ended: &Ended<'_>) -> String {
        let of = |key: &str| ended.result.get(key).and_then(Value::as_str);
        let why = match (of("skip_reason"), of("false_condition")) {
            (_, Some(condition)) => format!(" ({} is false)", line(condition)),
            (Some(reason), None) => format!(" ({})", line(reason)),
            (None, None) => of("msg").map(|msg| format!(" ({})", line(msg))).unwrap_or_default(),
        };
        self.say(Tone::Skipped, &format!("skipping: [{}]{}{why}", ended.host, item(ended.item)))
    }

    /// Describes a task that the end of the run has kept from starting or finishing on a host. That is not a failure of the host.
    fn not_done(&self, ended: &Ended<'_>) -> String {
        let why = ended.result.get("skip_reason").or_else(|| ended.result.get("msg")).and_then(Value::as_str);
        let why = cause_in(why.unwrap_or_default(), &ended.host).without_host(&ended.host).to_string();
        self.say(
            Tone::Warning,
            format!("not done: [{}]{} {}", ended.host, item(ended.item), value::lines(&why)).trim_end(),
        )
    }

    fn went_wrong(&self, ended: &Ended<'_>) -> String {
        let word = if ended.item.is_some() { "failed" } else { "fatal" };
        let what = match ended.status {
            Status::Unreachable => "UNREACHABLE!",
            _ => "FAILED!",
        };
        let msg = ended.result.get("msg").and_then(Value::as_str).unwrap_or_default();
        let mut msg = msg.trim_end_matches('\n').splitn(2, '\n');
        let (first, rest) = (msg.next().unwrap_or_default(), msg.next());
        let mut text = format!("{word}: [{}]: {what}{} => {}", ended.host, item(ended.item), line(first));
        text = text.trim_end().to_owned() + "\n";
        if let Some(rest) = rest {
            text.push_str(&value::block(rest, 1));
        }
        // From `-vv` on, the task's banner shows its place, and a task of the command line has none.
        if self.look.verbosity < 2 && !ended.place.is_empty() && !ended.place.starts_with('<') {
            text.push_str(&format!("    task path: {}\n", line(ended.place)));
        }
        text.push_str(&value::of_result(&without_item(ended), true));
        let text = self.look.style.paint(Tone::Failed, &text);
        if ended.status == Status::Ignored && ended.item.is_none() {
            return text + &self.say(Tone::Skipped, "...ignoring");
        }
        text
    }

    fn diffs(&self, diffs: &[Diff]) -> String {
        diffs.iter().map(|one| diff::shown(one, self.look.style)).collect()
    }

    /// Returns the line for a milestone of a cluster.
    fn milestone(&self, kind: &Kind) -> String {
        match kind {
            Kind::MemberRolled { host, member, from, to, down, outcome } => {
                let (host, member, outcome) = (line(host), line(member), line(outcome));
                let (from, to, down) = (line(from), line(to), summary::duration(*down));
                // The version is unchanged if only other files were replaced, or the member was only restarted.
                let versions = if from == to { from } else { format!("{from} -> {to}") };
                let text = format!("rolled: [{host}] member {member}: {versions}, {outcome}, down {down}");
                self.say(Tone::Changed, &text)
            }
            Kind::ClusterUpgraded { .. } => {
                let upgraded = self.state.upgraded.last().map(summary::upgraded).unwrap_or_default();
                self.say(Tone::Changed, &format!("upgraded: {upgraded}"))
            }
            Kind::ClusterDowngraded { .. } => {
                let downgraded = self.state.downgraded.last().map(summary::downgraded).unwrap_or_default();
                self.say(Tone::Changed, &format!("downgraded: {downgraded}"))
            }
            Kind::MemberDefragmented { host, member, before, after, took } => {
                let (host, member, took) = (line(host), line(member), summary::duration(*took));
                let (before, after) = (indicatif::BinaryBytes(*before), indicatif::BinaryBytes(*after));
                self.say(
                    Tone::Changed,
                    &format!("defragmented: [{host}] member {member}: {before} -> {after}, busy {took}"),
                )
            }
            Kind::OptionRewritten { host, what } => {
                self.say(Tone::Changed, &format!("rewrite: [{}] {}", line(host), line(what)))
            }
            Kind::BackupTaken { host, path, size, proof } => {
                let (host, path, proof) = (line(host), line(path), line(proof));
                let text = format!("backup: [{host}] {path} ({}): {proof}", indicatif::BinaryBytes(*size));
                self.say(Tone::Changed, &text)
            }
            _ => String::new(),
        }
    }
}

/// Returns the result without the loop's variables, which its line already names.
fn without_item(ended: &Ended<'_>) -> Map<String, Value> {
    let mut result = ended.result.clone();
    if ended.item.is_some()
        && let Some(Value::String(name)) = result.shift_remove("ansible_loop_var")
    {
        result.shift_remove(&name);
    }
    result
}

fn item(item: Option<&Value>) -> String {
    item.map(|item| format!(" => (item={})", value::of_item(item))).unwrap_or_default()
}

/// Formats a title padded with stars to `width` columns, at least three of them, after an empty line.
pub(super) fn banner(title: &str, width: usize) -> String {
    let stars = width.saturating_sub(unicode_width::UnicodeWidthStr::width(title)).max(3);
    format!("\n{title} {}\n", "*".repeat(stars))
}
