//! Waits of a guard that the inventory describes: what ends them, who goes first, and what happens to a member that was prepared for its stop.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use quorate::engine::{Means, Operator, Run};
use quorate::events::Emitter;
use quorate::inventory::Inventory;
use quorate::transport::{
    ByteStream, ConnectError, Connector, Exec, ExecError, ExitStatus, Output, Session, Stdin, Target,
};

use super::cluster::words;
use super::*;

const VARS: &str = "quorate_guards={'x': {'unit': 'db', 'ask': 'state', 'may_stop': 'answer.stdout != \"needed\"', \
                    'catch_up_timeout': 2, 'drain': 'leave', 'revive': 'enter'}}";
const RESTART: &str = "- hosts: g\n  tasks:\n  - {name: restart, service: {name: db, state: restarted}}\n";
const ROLLING: &str = "- hosts: g\n  rolling: {guard: x}\n  tasks:\n";

/// Three hosts with a member each.
#[derive(Default)]
struct World {
    /// The hosts whose members may not stop.
    needed: BTreeSet<&'static str>,
    /// How many minutes from now a host reboots.
    reboots: Option<(&'static str, i64)>,
    /// The host whose member does not answer from this question on. The run is asked to stop then.
    silent: Option<(&'static str, usize)>,
    /// The host that is the first to ask for permission.
    first: Option<&'static str>,
    /// The run is asked to stop when this command has run that many times, on any host.
    stops_at: Option<(&'static str, usize)>,
    interrupt: Interrupt,
    down: BTreeSet<String>,
    drained: BTreeSet<String>,
    /// The commands that changed a member, with its host.
    acts: Vec<String>,
    asked: BTreeMap<String, usize>,
}

#[derive(Clone, Default)]
struct Hosts(Arc<Mutex<World>>);

struct Host(Hosts, String);

impl Hosts {
    fn with(world: World) -> Self {
        Self(Arc::new(Mutex::new(world)))
    }

    fn world(&self) -> MutexGuard<'_, World> {
        self.0.lock().unwrap()
    }

    fn shown(&self, host: &str) -> String {
        let (state, pid) = if self.world().down.contains(host) { ("inactive", 0) } else { ("active", 7) };
        format!("Id=db.service\nLoadState=loaded\nActiveState={state}\nMainPID={pid}\n")
    }

    fn future(&self, host: &str) -> String {
        let clock = 1_795_864_472;
        let reboot = self.world().reboots.filter(|(on, _)| *on == host).map(|(_, minutes)| clock + minutes * 60);
        let reboot = reboot.map(|at| format!("USEC={at}000000\nMODE=reboot\n")).unwrap_or_default();
        format!("clock={clock}.5\nsystem=running\n{reboot}")
    }

    /// Returns what a command prints on a host.
    async fn run(&self, host: &str, argv: &[String]) -> String {
        let words: Vec<&str> = argv.iter().map(String::as_str).collect();
        let act = |act: &str| self.world().acts.push(format!("{host} {act}"));
        let command = match words.as_slice() {
            ["/bin/sh", "-c", command] => *command,
            ["systemctl", .., command, "--", _] => *command,
            ["/bin/sh", "-c", _, act, ..] => *act,
            [command, ..] => *command,
            [] => "",
        };
        {
            let mut world = self.world();
            if let Some((_, times)) = world.stops_at.as_mut().filter(|(at, _)| *at == command) {
                *times = times.wrapping_sub(1);
                if *times == 0 {
                    world.interrupt.pull(15);
                }
            }
        }
        match command {
            "show" => {
                // The others join the queue when the guard has been asked about the first one.
                let waits = || {
                    let world = self.world();
                    world.first.is_some_and(|first| first != host && !world.asked.contains_key(first))
                };
                while waits() {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
                self.shown(host)
            }
            "state" => {
                let is_silent = {
                    let mut world = self.world();
                    let asked = world.asked.entry(host.to_owned()).or_default();
                    *asked += 1;
                    let asked = *asked;
                    let is_silent = world.silent.is_some_and(|(silent, from)| silent == host && asked >= from);
                    if is_silent && world.interrupt.request() == StopRequest::None {
                        world.interrupt.pull(15);
                    }
                    is_silent
                };
                if is_silent {
                    std::future::pending::<()>().await;
                }
                if self.world().needed.contains(host) { "needed\n" } else { "free\n" }.to_owned()
            }
            "leave" | "enter" | "restart" | "start" | "stop" => {
                act(command);
                match command {
                    "stop" => drop(self.world().down.insert(host.to_owned())),
                    "start" => drop(self.world().down.remove(host)),
                    "leave" => drop(self.world().drained.insert(host.to_owned())),
                    _ => {}
                }
                String::new()
            }
            "note that the member is revived" => {
                self.world().drained.remove(host);
                String::new()
            }
            "see whether the member is drained" if self.world().drained.contains(host) => "drained\n".to_owned(),
            "ask what is still to come" => format!("\n{}host 1 1 running\n", words.get(4).unwrap()),
            command if command.contains("the gate before stops") => "free\n".to_owned(),
            "look for members of a cluster" => "user 0\nup db.service\n".to_owned(),
            command if command.contains("about to go down") => format!("{}\n{}", self.future(host), self.shown(host)),
            command if command.starts_with("take the lock") => "taken\n".to_owned(),
            command if command.starts_with("renew the lock") => "ours\n".to_owned(),
            command if command.starts_with("give the lock") => "left\n".to_owned(),
            _ => String::new(),
        }
    }

    /// Runs a playbook on the hosts. Returns the exit code with all events.
    async fn play(&self, playbook: &str) -> (u8, Vec<Kind>) {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("inv"), format!("[g]\nh1\nh2\nh3\n[g:vars]\n{VARS}\n")).unwrap();
        let playbook = from_source(&Source::new("pb.yml", playbook.to_owned()), &vocabulary()).unwrap();
        let (inventory, _) = Inventory::load(&[dir.path().join("inv")], None).unwrap();
        let mut options = Options::new("pb.yml", "01TEST", dir.path());
        options.guards = Guards(&[]);
        let run = Run::prepare(playbook, inventory, options).unwrap();
        let events: Arc<Mutex<Vec<Event>>> = Arc::default();
        let journal = Kept { events: Arc::clone(&events), breaks_at: None };
        let operator = Operator {
            user: "tests".into(),
            machine: "here".into(),
            since: "now".into(),
            is_over: Arc::new(|_| false),
        };
        let means = Means {
            connector: Arc::new(self.clone()),
            emitter: Arc::new(Emitter::new(Box::new(journal), Vec::new())),
            interrupt: self.world().interrupt.clone(),
            login_password: None,
            become_password: None,
            operator,
            secrets: BTreeMap::new(),
        };
        let code = run.execute(means).await;
        let kinds = events.lock().unwrap().iter().map(|event| event.kind.clone()).collect();
        (code, kinds)
    }

    fn acts(&self) -> Vec<String> {
        self.world().acts.clone()
    }
}

impl Connector for Hosts {
    fn connect<'a>(&'a self, target: &'a Target) -> BoxFuture<'a, Result<Arc<dyn Session>, ConnectError>> {
        Box::pin(async move { Ok(Arc::new(Host(self.clone(), target.name.clone())) as Arc<dyn Session>) })
    }
}

impl Session for Host {
    fn host(&self) -> &str {
        &self.1
    }

    fn exec(&self, exec: Exec) -> BoxFuture<'_, Result<Output, ExecError>> {
        Box::pin(async move {
            let Stdin::Bytes(bytes) = exec.stdin else { unreachable!("no text") };
            let text = String::from_utf8(bytes).unwrap();
            let nonce = text.split_once("-text\n").unwrap().0.to_owned();
            let said = self.0.run(&self.1, &words(&text)).await;
            Ok(Output {
                status: ExitStatus::Code(0),
                stdout: format!("{nonce}-start\n{said}").into_bytes(),
                stderr: format!("{nonce}-ready\n{nonce}-begin\n{nonce}-start\n").into_bytes(),
                stdout_dropped: 0,
                stderr_dropped: 0,
            })
        })
    }

    fn tunnel<'a>(&'a self, _: &'a str, _: u16) -> BoxFuture<'a, Result<Box<dyn ByteStream>, ExecError>> {
        Box::pin(async { unreachable!("no host is queried over the network") })
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

/// Returns why and with which advice the run was halted.
fn halted(kinds: &[Kind]) -> (Fault, &str, &str) {
    let halt = kinds.iter().find_map(|kind| match kind {
        Kind::Halted { fault, reason, next } => Some((*fault, reason.as_str(), next.as_str())),
        _ => None,
    });
    halt.expect("the run was halted")
}

#[tokio::test]
async fn a_stop_request_ends_the_wait_for_a_member_that_may_not_stop() {
    // All members are asked before the run. The guard looks at them for the second time.
    for (playbook, questions) in [(RESTART.to_owned(), 9), (format!("{ROLLING}  - {{command: renew}}\n"), 9)] {
        let all = BTreeSet::from(["h1", "h2", "h3"]);
        let hosts = Hosts::with(World { needed: all, stops_at: Some(("state", questions)), ..World::default() });
        let (code, kinds) = hosts.play(&playbook).await;
        assert_eq!((code, hosts.acts()), (20, Vec::new()), "{playbook}");
        let (fault, reason, _) = halted(&kinds);
        assert_eq!(fault, Fault::Stopped);
        assert!(reason.starts_with("asked to stop while waiting: h1: it must not stop"), "{reason}");
    }
}

#[tokio::test]
async fn a_stop_request_ends_a_question_that_hangs() {
    // Members are asked before the run, by the guard, and again once one is drained.
    for (question, acts) in [(1, ""), (2, ""), (3, "h1 leave, h1 enter")] {
        let hosts = Hosts::with(World { silent: Some(("h2", question)), ..World::default() });
        assert_eq!(
            (hosts.play(RESTART).await.0, hosts.acts().join(", ")),
            (20, acts.to_owned()),
            "question {question}"
        );
    }
}

#[tokio::test]
async fn a_member_that_was_drained_returns_to_service_if_its_stop_does_not_happen() {
    for playbook in [RESTART.to_owned(), format!("{ROLLING}  - {{command: renew}}\n")] {
        let hosts = Hosts::with(World { stops_at: Some(("leave", 1)), ..World::default() });
        let (code, _) = hosts.play(&playbook).await;
        assert_eq!((code, hosts.acts()), (20, vec!["h1 leave".to_owned(), "h1 enter".to_owned()]), "{playbook}");
        assert!(hosts.world().drained.is_empty());
    }
}

#[tokio::test]
async fn a_drained_member_returns_to_service_if_its_turn_ends_early() {
    let hosts = Hosts::with(World { stops_at: Some(("renew", 1)), ..World::default() });
    let (code, kinds) =
        hosts.play(&format!("{ROLLING}  - {{command: renew}}\n  - {{name: more, command: renew}}\n")).await;
    assert_eq!((code, hosts.acts()), (20, vec!["h1 leave".to_owned(), "h1 enter".to_owned()]));
    assert!(!kinds.iter().any(|kind| matches!(kind, Kind::TaskStarted { name, .. } if name == "more")));
}

#[tokio::test]
async fn a_member_that_a_task_stopped_in_its_turn_is_started_before_the_run_stops() {
    let playbook = format!(
        "{ROLLING}  - {{service: {{name: db, state: stopped}}}}\n  - {{command: renew}}\n  - {{service: {{name: db, state: started}}}}\n"
    );
    let hosts = Hosts::with(World { stops_at: Some(("renew", 1)), ..World::default() });
    let (code, _) = hosts.play(&playbook).await;
    assert_eq!((code, hosts.acts()), (20, ["h1 leave", "h1 stop", "h1 start", "h1 enter"].map(str::to_owned).to_vec()));
}

#[tokio::test]
async fn a_member_that_may_never_stop_goes_last_and_keeps_no_other_from_restarting() {
    let hosts = Hosts::with(World { needed: ["h1"].into(), first: Some("h1"), ..World::default() });
    let (code, kinds) = hosts.play(RESTART).await;
    let restarted: Vec<String> = hosts.acts().into_iter().filter(|act| act.ends_with("restart")).collect();
    assert_eq!((code, restarted), (2, vec!["h2 restart".to_owned(), "h3 restart".to_owned()]));
    let (fault, reason, next) = halted(&kinds);
    assert_eq!((fault, next), (Fault::Failed, "remove the reason, then run again"));
    assert!(reason.contains("h1: it must not stop") && reason.ends_with("; all 3 members serve"), "{reason}");
}

#[tokio::test]
async fn a_scheduled_reboot_is_in_the_way_only_if_it_comes_soon() {
    let of = async |minutes| {
        let hosts = Hosts::with(World { reboots: Some(("h3", minutes)), ..World::default() });
        let (code, kinds) = hosts.play(RESTART).await;
        let warnings = kinds.iter().filter_map(|kind| match kind {
            Kind::Warning { text } => Some(text.clone()),
            _ => None,
        });
        let (warnings, restarts) = (warnings.collect::<Vec<_>>(), hosts.acts().len() / 3);
        (code, restarts, warnings, kinds)
    };
    let (code, restarts, _, kinds) = of(5).await;
    assert_eq!((code, restarts), (3, 0));
    assert!(halted(&kinds).1.contains("h3 is about to go down: a reboot is scheduled"), "{:?}", halted(&kinds));
    let (code, restarts, warnings, _) = of(8 * 60).await;
    assert_eq!((code, restarts, warnings.len()), (0, 3, 1), "{warnings:?}");
    assert!(warnings.iter().all(|text| text.starts_with("h3: a reboot is scheduled")), "{warnings:?}");
}
