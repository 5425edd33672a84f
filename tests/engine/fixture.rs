//! Hosts in this process, a guard for them, and a run whose events are recorded.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use quorate::engine::{Interrupt, Means, Operator, Options, Run};
use quorate::events::{Emitter, Event, Fault, Kind, Sink, SinkError, Verdict};
use quorate::inventory::{Inventory, Problem, Source};
use quorate::modules::{Ask, Choice, Failure, Guard, Guards, vocabulary};
use quorate::playbook::from_source;
use quorate::transport::{
    BoxFuture, ByteStream, ConnectError, Connector, Exec, ExecError, LocalSession, Output, Route, Session, Stdin,
    Target,
};

pub(crate) const INVENTORY: &str = "[g]\nh1\nh2\nh3\n";

/// Hosts that are all this machine. A command with `cut-HOST` in it cuts off that host after it has run; a command with `hang` in it does not run and
/// never answers.
#[derive(Clone, Default)]
pub(crate) struct Lab(pub(crate) Arc<Mutex<Links>>);

#[derive(Default)]
pub(crate) struct Links {
    pub(crate) cut: BTreeSet<String>,
    /// Hosts that are unreachable, each with the number of further attempts that fail.
    pub(crate) away: BTreeMap<String, usize>,
    /// Hosts that lose a command with its connection after it has run: the next command with this text in it.
    pub(crate) reset: BTreeMap<String, &'static str>,
    /// Hosts that present a key other than the known one.
    pub(crate) strange: BTreeSet<String>,
    /// Hosts whose sessions use a route other than the first.
    pub(crate) detours: BTreeMap<String, Route>,
    pub(crate) commands: Vec<(String, String)>,
    /// For each of these commands, where it ran and as which user.
    pub(crate) places: Vec<String>,
    /// Triggered by a command with `pull` in it.
    pub(crate) interrupt: Option<Interrupt>,
}

pub(crate) struct Link {
    pub(crate) lab: Lab,
    pub(crate) inner: LocalSession,
    pub(crate) host: String,
    pub(crate) way: Option<Route>,
    pub(crate) place: String,
}

impl Connector for Lab {
    fn connect<'a>(&'a self, target: &'a Target) -> BoxFuture<'a, Result<Arc<dyn Session>, ConnectError>> {
        Box::pin(async move {
            let host = target.name.clone();
            let mut links = self.0.lock().unwrap();
            if let Some(times) = links.away.get_mut(&host).filter(|times| **times > 0) {
                *times -= 1;
                return Err(ConnectError::Unreachable { host, via: None, detail: "reset by peer".to_owned() });
            }
            if links.strange.contains(&host) {
                return Err(ConnectError::HostKey { host, detail: "another key".to_owned() });
            }
            if links.cut.contains(&host) {
                return Err(ConnectError::Unreachable { host, via: None, detail: "cut".to_owned() });
            }
            let way = links.detours.get(&host).cloned();
            let (inner, place) = (LocalSession::new(&host), target.place());
            Ok(Arc::new(Link { lab: self.clone(), inner, host, way, place }) as Arc<dyn Session>)
        })
    }
}

/// What happens to a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    Answers,
    IsLost,
    NeverAnswers,
}

impl Link {
    /// Records the command, and does what it says about the links.
    fn note(&self, exec: &Exec) -> Result<Fate, ExecError> {
        let mut text = exec.command.clone();
        if let Stdin::Bytes(bytes) = &exec.stdin {
            text.push_str(&String::from_utf8_lossy(bytes));
        }
        let mut links = self.lab.0.lock().unwrap();
        if links.cut.contains(&self.host) {
            let (host, detail) = (self.host.clone(), "cut".to_owned());
            return Err(ExecError::Lost { host, detail, started: false });
        }
        links.commands.push((self.host.clone(), text.clone()));
        links.places.push(self.place.clone());
        for host in ["h1", "h2", "h3"] {
            if text.contains(&format!("cut-{host}")) {
                links.cut.insert(host.to_owned());
            }
        }
        if text.contains("pull")
            && let Some(interrupt) = &links.interrupt
        {
            interrupt.pull(2);
        }
        if text.contains("hang") {
            return Ok(Fate::NeverAnswers);
        }
        let is_lost = links.reset.get(&self.host).is_some_and(|part| text.contains(part));
        if is_lost {
            links.reset.remove(&self.host);
        }
        Ok(if is_lost { Fate::IsLost } else { Fate::Answers })
    }
}

impl Session for Link {
    fn host(&self) -> &str {
        &self.host
    }

    fn exec(&self, exec: Exec) -> BoxFuture<'_, Result<Output, ExecError>> {
        Box::pin(async move {
            let fate = self.note(&exec)?;
            if fate == Fate::NeverAnswers {
                std::future::pending::<()>().await;
            }
            let ran = self.inner.exec(exec).await;
            if fate == Fate::IsLost {
                let (host, detail) = (self.host.clone(), "reset by peer".to_owned());
                return Err(ExecError::Lost { host, detail, started: true });
            }
            ran
        })
    }

    fn tunnel<'a>(&'a self, address: &'a str, port: u16) -> BoxFuture<'a, Result<Box<dyn ByteStream>, ExecError>> {
        self.inner.tunnel(address, port)
    }

    fn way(&self) -> Option<&Route> {
        self.way.as_ref()
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        self.inner.close()
    }
}

/// A guard that lets hosts go in the reverse order of their names, and refuses the host that it was created for.
pub(crate) struct Backwards(pub(crate) &'static str, pub(crate) Fault);

impl Guard for Backwards {
    fn next<'a>(&'a self, ask: Ask<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move {
            let host = ask.remaining.last().expect("never empty").clone();
            let verdict =
                Verdict { may: host != self.0, reason: "2 of 3 voters answer".to_owned(), ..Verdict::default() };
            Ok(Choice { host, verdict, fault: self.1 })
        })
    }
}

pub(crate) static FREE: Backwards = Backwards("", Fault::MemberDown);
pub(crate) static NOT_H3: Backwards = Backwards("h3", Fault::MemberDown);
pub(crate) static NOT_H2: Backwards = Backwards("h2", Fault::MemberDown);
pub(crate) const GUARDS: Guards = Guards(&[("etcd", &FREE)]);
pub(crate) const REFUSES_H3: Guards = Guards(&[("etcd", &NOT_H3)]);
pub(crate) const REFUSES_H2: Guards = Guards(&[("etcd", &NOT_H2)]);

pub(crate) struct Kept {
    pub(crate) events: Arc<Mutex<Vec<Event>>>,
    /// The first event that cannot be written.
    pub(crate) breaks_at: Option<u64>,
}

impl Sink for Kept {
    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        self.events.lock().unwrap().push(event.clone());
        if self.breaks_at.is_some_and(|at| event.seq >= at) {
            return Err(SinkError { sink: "journal", detail: "no space left".to_owned(), fault: Fault::Disk });
        }
        Ok(())
    }
}

pub(crate) struct Done {
    pub(crate) code: u8,
    /// The events that the journal received.
    pub(crate) kinds: Vec<Kind>,
    /// The events that a reader was shown, even after the journal had failed.
    pub(crate) shown: Vec<Kind>,
    pub(crate) lab: Lab,
}

impl Done {
    /// Returns `host status` for each end of the task, in order.
    pub(crate) fn ends(&self, task: &str) -> Vec<String> {
        let end = |kind: &Kind| match kind {
            Kind::TaskEnded { host, task: name, status, .. } if name == task => {
                Some(format!("{host} {}", serde_json::to_value(status).unwrap().as_str().unwrap()))
            }
            _ => None,
        };
        self.kinds.iter().filter_map(end).collect()
    }

    pub(crate) fn message(&self, task: &str) -> Vec<String> {
        let end = |kind: &Kind| match kind {
            Kind::TaskEnded { task: name, result, .. } if name == task => Some(result.get("msg")?.to_string()),
            _ => None,
        };
        self.kinds.iter().filter_map(end).collect()
    }

    pub(crate) fn halted(&self) -> Option<(Fault, String)> {
        self.shown.iter().find_map(|kind| match kind {
            Kind::Halted { fault, reason, .. } => Some((*fault, reason.clone())),
            _ => None,
        })
    }

    pub(crate) fn ran(&self, text: &str) -> usize {
        self.lab.0.lock().unwrap().commands.iter().filter(|(_, command)| command.contains(text)).count()
    }
}

pub(crate) fn prepare(playbook: &str, set: impl FnOnce(&mut Options)) -> Result<Run, Vec<Problem>> {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("inv"), INVENTORY).unwrap();
    let playbook = from_source(&Source::new(dir.path().join("pb.yml"), playbook), &vocabulary())?;
    let (inventory, _) = Inventory::load(&[dir.path().join("inv")], None).unwrap();
    let mut options = Options::new(dir.path().join("pb.yml"), "01TEST", dir.path());
    options.guards = GUARDS;
    set(&mut options);
    Run::prepare(playbook, inventory, options)
}

pub(crate) async fn perform(playbook: &str, lab: Lab, set: impl FnOnce(&mut Options), breaks_at: Option<u64>) -> Done {
    interrupted(playbook, lab, set, breaks_at, Interrupt::new()).await
}

pub(crate) async fn interrupted(
    playbook: &str,
    lab: Lab,
    set: impl FnOnce(&mut Options),
    breaks_at: Option<u64>,
    interrupt: Interrupt,
) -> Done {
    let run = match prepare(playbook, set) {
        Ok(run) => run,
        Err(problems) => unreachable!("{problems:?}"),
    };
    let (events, shown) = (Arc::new(Mutex::new(Vec::new())), Arc::new(Mutex::new(Vec::new())));
    lab.0.lock().unwrap().interrupt = Some(interrupt.clone());
    let journal = Kept { events: Arc::clone(&events), breaks_at };
    let reader = Kept { events: Arc::clone(&shown), breaks_at: None };
    let emitter = Arc::new(Emitter::new(Box::new(journal), vec![Box::new(reader)]));
    let code = run
        .execute(Means {
            connector: Arc::new(lab.clone()),
            emitter: Arc::clone(&emitter),
            interrupt,
            login_password: None,
            become_password: None,
            operator: Operator {
                user: "tests".into(),
                machine: "here".into(),
                since: "now".into(),
                is_over: Arc::new(|_| false),
            },
            secrets: BTreeMap::new(),
        })
        .await;
    emitter.drain();
    let kinds = |events: &Mutex<Vec<Event>>| events.lock().unwrap().iter().map(|event| event.kind.clone()).collect();
    Done { code, kinds: kinds(&events), shown: kinds(&shown), lab }
}

pub(crate) async fn run(playbook: &str) -> Done {
    perform(playbook, Lab::default(), |_| {}, None).await
}
