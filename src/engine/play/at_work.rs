//! The running tasks. Usually there is one, on all hosts of the batch that have reached it. There are more only while some hosts wait for their turn
//! to stop a member, and the host that has left its own member down continues alone.

use std::collections::BTreeSet;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use crate::engine::live::members::Members;
use crate::engine::run::halt::Halt;
use crate::events::Kind;
use crate::playbook::Task;
use crate::transport::BoxFuture;

use super::course::Group;
use super::outcome::TaskResult;

/// How the task ended on a host; `None` if it did not start there.
pub(crate) type HostEnd = Result<Option<(String, TaskResult)>, Halt>;

/// The outcome of trying to start the next task.
pub(crate) enum Started<'b> {
    /// The task is running.
    AtWork,
    /// There was nothing to do, or the task is already done.
    Passed(Group<'b>),
    /// These hosts of the group run their handlers now.
    Flush(Group<'b>, Vec<String>),
    /// These hosts run their handlers, and then come to the task again.
    FlushFirst(Vec<String>),
    /// The role is over for these hosts of the group.
    EndRole(Group<'b>, Vec<String>),
}

/// The properties that a task has on all of its hosts.
#[derive(Clone, Debug)]
pub(crate) struct About {
    /// The task's name as displayed.
    pub(crate) name: String,
    /// Whether the task runs once for all hosts.
    pub(crate) once: bool,
    /// Whether a failure on one host fails all hosts.
    pub(crate) fatal: bool,
    /// On how many hosts it runs at a time.
    pub(crate) width: usize,
    /// The event that reports the start of the task.
    pub(crate) started: Kind,
}

/// A task that has ended on the hosts of `group`.
pub(crate) struct Ended<'b> {
    pub(crate) group: Group<'b>,
    pub(crate) about: About,
    pub(crate) ends: Vec<HostEnd>,
}

struct AtWork<'b> {
    number: u64,
    task: Ended<'b>,
    /// The hosts on which the task has not ended yet.
    open: BTreeSet<String>,
}

/// A message that a task has ended on one host.
pub(crate) struct EndMessage {
    number: u64,
    host: String,
    end: HostEnd,
}

/// Reports how a task ended on each host.
#[derive(Clone)]
pub(crate) struct EndSender {
    number: u64,
    to: UnboundedSender<EndMessage>,
}

impl EndSender {
    pub(super) fn send(&self, host: &str, end: HostEnd) {
        // Sending fails only if the run has detached from the play.
        let _ = self.to.send(EndMessage { number: self.number, host: host.to_owned(), end });
    }
}

/// All running tasks.
pub(crate) struct Work<'b> {
    tasks: Vec<AtWork<'b>>,
    running: FuturesUnordered<BoxFuture<'b, ()>>,
    started: u64,
    ends: (UnboundedSender<EndMessage>, UnboundedReceiver<EndMessage>),
}

impl Default for Work<'_> {
    fn default() -> Self {
        Self { tasks: Vec::new(), running: FuturesUnordered::new(), started: 0, ends: unbounded_channel() }
    }
}

impl<'b> Work<'b> {
    /// Returns the hosts that are running a task, or waiting for other hosts to finish the same task.
    pub(super) fn busy(&self) -> BTreeSet<String> {
        self.tasks.iter().flat_map(|task| &task.task.group.hosts).cloned().collect()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.tasks.is_empty()
    }

    /// Whether a task already runs on as many hosts as its `throttle` allows, each of which has started it on its own.
    pub(super) fn is_full(&self, task: &Task) -> bool {
        let is_it =
            |other: &Task| other.place.start == task.place.start && other.place.source.name == task.place.source.name;
        let same: Vec<&Ended<'_>> =
            self.tasks.iter().map(|own| &own.task).filter(|own| is_it(own.group.task)).collect();
        same.iter().any(|own| same.len() >= own.about.width)
    }

    /// Returns the event that says that the last started task continues on the hosts that are still running it.
    pub(crate) fn goes_on(&self) -> Option<Kind> {
        let task = self.tasks.last()?;
        let Kind::TaskStarted { name, module, place, handler, .. } = task.task.about.started.clone() else {
            return None;
        };
        Some(Kind::TaskGoesOn { name, module, place, handler, hosts: task.task.group.hosts.clone() })
    }

    /// Starts a task on `targets`. `work` gets the [`EndSender`] for the results, and returns the future that runs the task.
    pub(crate) fn begin(
        &mut self,
        group: Group<'b>,
        about: About,
        targets: &[String],
        work: impl FnOnce(EndSender) -> BoxFuture<'b, ()>,
    ) {
        self.started += 1;
        let task = Ended { group, about, ends: Vec::new() };
        self.tasks.push(AtWork { number: self.started, task, open: targets.iter().cloned().collect() });
        self.running.push(work(EndSender { number: self.started, to: self.ends.0.clone() }));
    }

    /// Waits for tasks in the background.
    pub(super) async fn finish(&mut self) {
        while self.running.next().await.is_some() {}
    }

    /// Waits until a task has ended on all of its hosts, or on a host that must continue alone.
    pub(crate) async fn next(&mut self, members: &Members) -> Ended<'b> {
        loop {
            tokio::select! {
                biased;
                Some(message) = self.ends.1.recv() => {
                    if let Some(ended) = self.take(message, members) {
                        return ended;
                    }
                }
                Some(()) = self.running.next() => {}
            }
        }
    }

    fn take(&mut self, message: EndMessage, members: &Members) -> Option<Ended<'b>> {
        let at = self.tasks.iter().position(|task| task.number == message.number)?;
        let task = self.tasks.get_mut(at)?;
        task.open.remove(&message.host);
        if !task.open.is_empty() && members.alone().contains(&message.host) {
            task.task.group.hosts.retain(|host| *host != message.host);
            let group = Group { hosts: vec![message.host], ..task.task.group.clone() };
            return Some(Ended { group, about: task.task.about.clone(), ends: vec![message.end] });
        }
        task.task.ends.push(message.end);
        task.open.is_empty().then(|| self.tasks.remove(at).task)
    }
}
