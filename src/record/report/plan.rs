//! `quorate plan`: shows what a run would do, in order, based on the events of a check run.

use std::collections::{HashMap, HashSet};
use std::io::Write;
use std::time::Duration;

use super::style::Tone;
use super::value::{self, line};
use super::{Style, diff, lost};
use crate::events::{Diff, Event, Fault, Kind, PathStep, Sink, SinkError, Status, reason};

/// Durations of tasks on hosts, from the journals of earlier runs.
#[derive(Debug, Default)]
pub struct History {
    /// By host and task: the total duration in one run, and the number of times.
    took: HashMap<(String, String), (Duration, u32)>,
}

impl History {
    /// Learns from a run's events. Runs must be passed newest first: an older run only counts for tasks that no newer one has, and tasks that
    /// changed nothing never count.
    pub fn learn(&mut self, events: &[Event]) {
        let mut task = ("", Duration::ZERO);
        let mut of_run: HashMap<(String, String), (Duration, u32)> = HashMap::new();
        for event in events {
            match &event.kind {
                Kind::RunStarted { check: true, .. } => return,
                Kind::TaskStarted { name, .. } => task = (name, event.elapsed),
                Kind::TaskEnded { host, task: name, status: Status::Ok, changed: true, .. } if name == task.0 => {
                    let (took, times) = of_run.entry((host.clone(), name.clone())).or_default();
                    *took += event.elapsed.saturating_sub(task.1);
                    *times += 1;
                }
                _ => {}
            }
        }
        for (key, value) in of_run {
            self.took.entry(key).or_insert(value);
        }
    }

    /// Returns how long the task took on the host when it last changed the host; the mean, if that run did it several times.
    fn of(&self, host: &str, task: &str) -> Option<Duration> {
        let (took, times) = self.took.get(&(host.to_owned(), task.to_owned()))?;
        took.checked_div(*times)
    }
}

/// Writes a plan.
pub struct Plan<W> {
    out: W,
    style: Style,
    history: History,
    /// All hosts, in order.
    hosts: Vec<String>,
    /// The current task.
    task: String,
    /// The acts of the current task with their hosts: the same act on several hosts is one line.
    acts: Vec<(String, Vec<String>)>,
    /// The diffs of files that were already shown.
    diffs: Vec<Diff>,
    /// The duration of the current task on its slowest host, according to earlier runs.
    longest: Option<Duration>,
    /// The sum of these durations so far.
    in_all: Duration,
    /// Whether one of the tasks is in no earlier run.
    some_unknown: bool,
    /// Whether anything would be changed.
    some_acts: bool,
    /// The hosts on which a run would perform the current task, although the check run leaves it out.
    left_out: HashSet<String>,
    /// The places of the tasks that the check run has left out on some host.
    unforeseen: HashSet<String>,
    /// Whether a run would be refused too.
    refused: bool,
}

impl<W: Write + Send> Plan<W> {
    /// Returns a plan that writes to `out` and uses the durations of earlier runs.
    #[must_use]
    pub fn new(out: W, style: Style, history: History) -> Self {
        Self {
            out,
            style,
            history,
            hosts: Vec::new(),
            task: String::new(),
            acts: Vec::new(),
            diffs: Vec::new(),
            longest: None,
            in_all: Duration::ZERO,
            some_unknown: false,
            some_acts: false,
            left_out: HashSet::new(),
            unforeseen: HashSet::new(),
            refused: false,
        }
    }

    fn text(&mut self, event: &Event) -> String {
        match &event.kind {
            Kind::RunStarted { playbook, hosts, .. } => {
                self.hosts.clone_from(hosts);
                format!("PLAN of {}: {}\n", line(playbook), line(&hosts.join(", ")))
            }
            Kind::PlayStarted { name, .. } => self.titled(&line(name)),
            Kind::PlaySkipped { name, reason } => self.titled(&format!("{}: skipped, {}", line(name), line(reason))),
            Kind::RoundStarted { number, of, item } => {
                self.titled(&format!("ROUND {number} of {of}: {}", value::of_round(item)))
            }
            Kind::GuardAsked { host, verdict } if verdict.may => {
                self.closed() + &format!("  {}: {}\n", line(host), line(&verdict.reason))
            }
            Kind::GuardAsked { host, verdict } => self.refusal(host, &verdict.reason),
            Kind::PathFound { steps } => self.closed() + &path(steps),
            Kind::OptionRewritten { host, what } => {
                self.planned(host, &format!("rewrite {what}"));
                String::new()
            }
            Kind::TaskStarted { name, .. } => {
                let text = self.closed();
                self.task.clone_from(name);
                text
            }
            Kind::ActPlanned { host, act } => {
                self.planned(host, act);
                String::new()
            }
            Kind::WouldRun { host } => {
                self.left_out.insert(host.clone());
                String::new()
            }
            Kind::TaskEnded { host, task, status, changed, fault, result, diff, place, .. } => {
                if self.left_out.remove(host) {
                    self.unforeseen.insert(if place.is_empty() { task.clone() } else { place.clone() });
                    self.step(host, &format!("run {}; quorate cannot predict what it changes", named(task, place)));
                    self.takes_time(host);
                }
                let why = reason(result);
                let msg = why.as_deref().unwrap_or("failed");
                match status {
                    Status::Failed if fault.is_some_and(is_refusal) => return self.refusal(host, msg),
                    Status::Failed => return self.stuck(host, &named(task, place), msg),
                    Status::Unreachable => return self.wrong(&format!("{}: UNREACHABLE", line(host)), msg),
                    Status::Ok if *changed => self.changes(host),
                    _ => {}
                }
                let mut text = String::new();
                for one in diff {
                    // Hosts usually share a text, and a host is checked again in each round.
                    if !self.diffs.contains(one) {
                        text.push_str(&diff::shown(one, self.style));
                        self.diffs.push(one.clone());
                    }
                }
                if text.is_empty() { text } else { self.closed() + &text }
            }
            Kind::Warning { text } => self.style.paint(Tone::Warning, &format!("[WARNING]: {}\n", line(text))),
            Kind::HandlersLeft { handler, hosts } => self
                .style
                .paint(Tone::Warning, &format!("{}\n", value::of_left_handler(handler, hosts, "`quorate resume`"))),
            Kind::HandlerInherited { handler, hosts, run, runs } => {
                let text = value::of_inherited_handler(handler, hosts, run, *runs);
                self.closed() + &self.style.paint(Tone::Warning, &format!("{text}\n"))
            }
            Kind::WayChanged { host, through, why } => {
                self.style.paint(Tone::Warning, &format!("{}\n", value::of_way(host, through, why)))
            }
            Kind::Halted { fault, reason, next } => {
                self.refused |= is_refusal(*fault);
                let word = if is_refusal(*fault) { "REFUSED" } else { "STOPPED" };
                let text = format!("\n{word}: {}\n  next: {}\n", value::block(reason, 1).trim(), line(next));
                self.closed() + &self.style.paint(Tone::Failed, &text)
            }
            Kind::RunEnded { code, .. } => self.closed() + &self.end(*code),
            _ => String::new(),
        }
    }

    fn titled(&mut self, title: &str) -> String {
        format!("{}\n{title}\n", self.closed())
    }

    fn planned(&mut self, host: &str, act: &str) {
        self.some_acts = true;
        self.step(host, act);
    }

    /// Adds a line to the current task.
    fn step(&mut self, host: &str, act: &str) {
        match self.acts.iter_mut().find(|(known, _)| known == act) {
            Some((_, hosts)) => hosts.push(host.to_owned()),
            None => self.acts.push((act.to_owned(), vec![host.to_owned()])),
        }
    }

    /// Records that the task would change the host; a task that announces no acts is shown as one act.
    fn changes(&mut self, host: &str) {
        if !self.acts.iter().any(|(_, hosts)| hosts.iter().any(|known| known == host)) {
            let task = self.task.clone();
            self.planned(host, &task);
        }
        self.takes_time(host);
    }

    /// Adds the time that the current task took on the host in earlier runs.
    fn takes_time(&mut self, host: &str) {
        match self.history.of(host, &self.task) {
            Some(took) => self.longest = self.longest.max(Some(took)),
            None => self.some_unknown = true,
        }
    }

    /// Returns the lines of the task that has ended.
    fn closed(&mut self) -> String {
        let mut text = String::new();
        let took = self.longest.take();
        let last = self.acts.len().saturating_sub(1);
        for (at, (act, mut hosts)) in self.acts.drain(..).enumerate() {
            hosts.sort_by_key(|host| self.hosts.iter().position(|known| known == host));
            let time = took.filter(|_| at == last);
            let time = time.map(|time| format!(" (last time {})", seconds(time))).unwrap_or_default();
            text.push_str(&format!("    {}: {}{time}\n", line(&hosts.join(", ")), line(&act)));
        }
        self.in_all += took.unwrap_or_default();
        text
    }

    /// Describes what a run would refuse as well.
    fn refusal(&mut self, host: &str, why: &str) -> String {
        self.refused = true;
        self.wrong(&format!("{}: REFUSED", line(host)), why)
    }

    /// Describes a task that failed in the check run. What earlier tasks would have done is missing there, so a run may get further.
    fn stuck(&mut self, host: &str, task: &str, why: &str) -> String {
        let hint = if self.some_acts || !self.unforeseen.is_empty() {
            "a check run changes nothing: if this task needs what an earlier task does, a run can succeed here"
        } else {
            "no earlier task would change anything, so a run is likely to fail here too"
        };
        self.wrong(&format!("{}: the check could not go on at {}", line(host), line(task)), &format!("{why}\n{hint}"))
    }

    fn wrong(&mut self, what: &str, why: &str) -> String {
        let text = format!("  {what}\n{}", value::block(why, 2));
        self.closed() + &self.style.paint(Tone::Failed, &text)
    }

    fn end(&self, code: u8) -> String {
        let time = match (self.in_all.is_zero(), self.some_unknown) {
            (true, _) => "unknown, since these steps have not run here before".to_owned(),
            (false, true) => format!("more than {}, since some steps have not run here before", seconds(self.in_all)),
            (false, false) => format!("about {}, based on earlier runs", seconds(self.in_all)),
        };
        let unforeseen = match self.unforeseen.len() {
            0 => String::new(),
            1 => "quorate cannot predict what 1 task would change\n".to_owned(),
            many => format!("quorate cannot predict what {many} tasks would change\n"),
        };
        let outlook = match code {
            _ if self.refused => "a run would be refused".to_owned(),
            1.. => "the plan is incomplete, since the check failed on some hosts".to_owned(),
            0 if !self.some_acts && unforeseen.is_empty() => "no change is planned".to_owned(),
            0 => format!("a run checks the order again before each host\nexpected time: {time}"),
        };
        format!("\n{unforeseen}nothing was changed; {outlook}\nexit {code}\n")
    }
}

/// Returns a task's name with its place: many tasks are only called `command`.
fn named(task: &str, place: &str) -> String {
    if place.is_empty() { format!("`{task}`") } else { format!("`{task}` ({place})") }
}

/// Whether a run would be refused for this fault as well. Other faults may come from the check run itself, or have nothing to do with the plan.
fn is_refusal(fault: Fault) -> bool {
    !matches!(fault, Fault::Failed | Fault::Unreachable | Fault::Stopped | Fault::Disk | Fault::Bug)
}

/// Formats the steps of a path, each with its rule and with what can be undone.
fn path(steps: &[PathStep]) -> String {
    let mut text = format!("\nPATH, {} round{}\n", steps.len(), if steps.len() == 1 { "" } else { "s" });
    for (number, step) in steps.iter().enumerate() {
        text.push_str(&format!("  {}. {}\n", number + 1, line(&step.name)));
        let rule = step.source.iter().map(|source| ("rule", source));
        let then = step.then.iter().map(|then| ("then", then));
        for (word, what) in [("why", &step.why)].into_iter().chain(rule).chain([("back", &step.back)]).chain(then) {
            text.push_str(&format!("     {word:<4}  {}\n", line(what)));
        }
    }
    text
}

fn seconds(time: Duration) -> String {
    let whole = time.as_secs();
    if whole >= 60 { format!("{} min {:02} s", whole / 60, whole % 60) } else { format!("{:.1} s", time.as_secs_f64()) }
}

impl<W: Write + Send> Sink for Plan<W> {
    fn name(&self) -> &'static str {
        "plan"
    }

    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        let text = self.text(event);
        self.out.write_all(text.as_bytes()).and_then(|()| self.out.flush()).map_err(|error| lost("plan", &error))
    }
}

#[cfg(test)]
mod tests;
