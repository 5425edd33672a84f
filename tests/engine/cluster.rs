//! A simulated cluster: three hosts with a member each, with gates, reboots, and stops that come later.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use quorate::engine::{Means, Operator, Run};
use quorate::events::Emitter;
use quorate::inventory::Inventory;
use quorate::modules::{After, AnyTask, Condition, OnHost, PermissionRequest, Signs};
use quorate::transport::{
    ByteStream, ConnectError, Connector, Exec, ExecError, ExitStatus, Output, Session, Stdin, Target,
};

use super::*;

/// How long a stop or a start takes, and how long a process that was left running sleeps first.
const TAKES: Duration = Duration::from_millis(15);
const SLEEPS: Duration = Duration::from_millis(300);
pub(super) const MEMBERS: [&str; 3] = ["m1", "m2", "m3"];
/// The same guard as an inventory describes it.
const DESCRIBED: &str = "[h]\nm1\nm2\nm3\n[h:vars]\nquorate_guards={'x': {'unit': 'etcd', 'ask': 'is-healthy'}}\n";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Gate {
    Shut,
    Open,
}

#[derive(Debug, Default)]
pub(super) struct Member {
    pub(super) up: bool,
    busy: bool,
    pub(super) gate: Option<Gate>,
    /// The number of stops that wait at the gate.
    waiting: usize,
    /// How often the member has stopped, and its host has booted.
    pub(super) stops: usize,
    pub(super) boots: usize,
    /// Whether it has stopped past a gate that was shut.
    ended: bool,
    goes_down: bool,
    /// In how many seconds a reboot is scheduled.
    pub(super) scheduled: Option<u32>,
    /// The command of a process that was left running.
    left: Option<String>,
    /// For how many seconds the gate outlives the run.
    pub(super) stays: u32,
    /// How often its host was asked what is still to come.
    pub(super) looks: usize,
}

#[derive(Debug, Default)]
pub(super) struct World {
    pub(super) members: BTreeMap<String, Member>,
    pub(super) most_down: usize,
    /// How often a gate was put somewhere.
    pub(super) gates: usize,
    /// Whether the inventory describes the guard.
    pub(super) described: bool,
    /// Whether the members run in containers, whose stops pass no gate.
    pub(super) contained: bool,
    /// Whether the login has scripts of its own with the names of system programs.
    pub(super) shadows: bool,
    /// Whether no gate can be set up.
    pub(super) full: bool,
    /// Whether another program restarts the next member when the first one stops.
    pub(super) meddles: bool,
    /// Whether the run is silent between the guard's first permission and its order to the gate. Another member restarts meanwhile.
    pub(super) silent: bool,
}

/// Three hosts with a member each, and one without.
#[derive(Clone, Debug)]
pub(super) struct Cluster(Arc<Mutex<World>>);

fn next_to(host: &str) -> &'static str {
    MEMBERS.iter().cycle().skip_while(|name| **name != host).nth(1).unwrap()
}

impl Cluster {
    pub(super) fn new() -> Self {
        let members =
            MEMBERS.iter().map(|name| ((*name).to_owned(), Member { up: true, ..Member::default() })).collect();
        Self(Arc::new(Mutex::new(World { members, ..World::default() })))
    }

    pub(super) fn world(&self) -> MutexGuard<'_, World> {
        self.0.lock().unwrap()
    }

    pub(super) fn of<T>(&self, host: &str, act: impl FnOnce(&mut Member) -> T) -> T {
        act(self.world().members.get_mut(host).unwrap())
    }

    /// Ends a member at once, and with it the wait of all its stops.
    fn end(&self, host: &str) {
        self.of(host, |member| (member.up, member.waiting, member.stops) = (false, 0, member.stops + 1));
        let mut world = self.world();
        world.most_down = world.most_down.max(world.members.values().filter(|member| !member.up).count());
        if std::mem::take(&mut world.meddles) {
            self.later(next_to(host), Duration::ZERO, "systemctl restart etcd");
        }
    }

    fn kill(&self, host: &str) {
        self.of(host, |member| member.ended = member.gate == Some(Gate::Shut));
        self.end(host);
    }

    /// Stops a member as systemd does: behind a gate, the stop waits and the member keeps serving.
    async fn stop(&self, host: &str) {
        let (up, gate, stops) = self.of(host, |member| (member.up, member.gate, member.stops));
        if up && gate == Some(Gate::Shut) {
            self.of(host, |member| member.waiting += 1);
            while self.of(host, |member| member.stops == stops) {
                tokio::time::sleep(TAKES).await;
            }
        } else if up {
            self.end(host);
        }
    }

    async fn start(&self, host: &str) {
        self.of(host, |member| member.busy = true);
        tokio::time::sleep(TAKES).await;
        self.of(host, |member| (member.up, member.busy) = (true, false));
    }

    async fn boot(&self, host: &str) {
        self.start(host).await;
        self.of(host, |member| {
            *member = Member { up: true, boots: member.boots + 1, stops: member.stops, ..Member::default() }
        });
    }

    fn later(&self, host: &str, after: Duration, command: &str) {
        let (cluster, host, command) = (self.clone(), host.to_owned(), command.to_owned());
        tokio::spawn(async move {
            tokio::time::sleep(after).await;
            cluster.command(&host, &command).await;
            cluster.of(&host, |member| member.left.take_if(|_| after == SLEEPS));
        });
    }

    /// Runs an operator's command on a member's host.
    async fn command(&self, host: &str, command: &str) {
        let contained = self.world().contained;
        match command {
            "stop-by-a-script" => self.stop(host).await,
            "start-by-a-script" => self.start(host).await,
            "start-slowly" => {
                tokio::time::sleep(SLEEPS * 8).await;
                self.start(host).await;
            }
            "pkill etcd; start" | "kill-by-a-program" => {
                self.kill(host);
                self.start(host).await;
            }
            "renew" | "true; renew" | "systemctl restart etcd" => {
                if contained && command.ends_with("renew") {
                    self.kill(host)
                } else {
                    self.stop(host).await
                }
                self.start(host).await;
            }
            "sync; reboot -f" => {
                self.kill(host);
                self.boot(host).await;
            }
            "reboot-by-a-program" => {
                self.of(host, |member| member.goes_down = true);
                self.later(host, Duration::ZERO, "reboot");
            }
            "reboot" => {
                self.of(host, |member| member.goes_down = true);
                self.stop(host).await;
                self.boot(host).await;
            }
            "true && shutdown -r +1" => self.of(host, |member| member.scheduled = Some(1)),
            "true && shutdown -r +60" => self.of(host, |member| member.scheduled = Some(3600)),
            _ => {
                if let Some(left) = command.strip_prefix("(sleep 3; ").and_then(|rest| rest.strip_suffix(") &")) {
                    self.of(host, |member| member.left = Some(command.to_owned()));
                    self.later(host, SLEEPS, left);
                }
            }
        }
    }

    /// Returns what a command prints on a host, and its exit code.
    async fn run(&self, host: &str, argv: &[String]) -> (String, u32) {
        let words: Vec<&str> = argv.iter().map(String::as_str).collect();
        let command = match words.as_slice() {
            ["systemctl", .., "show", "--", _] => return (self.shown(host), 0),
            [.., "ask what is still to come", mark, _, _] if !MEMBERS.contains(&host) => {
                return (format!("\n{mark}host 1 0 running\n"), 0);
            }
            _ if !MEMBERS.contains(&host) => return ("user 0\n".to_owned(), 0),
            ["/bin/sh", "-c", "is-healthy"] => {
                return (String::new(), u32::from(!self.of(host, |member| member.up && !member.busy)));
            }
            ["/bin/sh", "-c", _, _, "put", ..] if self.world().full => {
                return ("No space left on device".to_owned(), 1);
            }
            ["/bin/sh", "-c", _, "order the shutdown", ..] => "reboot-by-a-program",
            _ if words.iter().any(|word| word.ends_with("random/boot_id")) => return (self.boot_id(host), 0),
            ["/bin/sh", "-c", _, act, args @ ..] => return (self.answer(host, act, args), 0),
            ["systemctl", .., "stop", "--", _] => "stop-by-a-script",
            ["systemctl", .., "start", "--", _] => "start-by-a-script",
            ["systemctl", .., "restart", "--", _] | ["systemctl", "restart", _] => "systemctl restart etcd",
            [.., command] => command,
            [] => "",
        };
        self.command(host, command).await;
        (String::new(), 0)
    }

    fn boot_id(&self, host: &str) -> String {
        format!("{:08}-0000-0000-0000-000000000000", self.of(host, |member| member.boots))
    }

    /// Answers one of quorate's own scripts.
    fn answer(&self, host: &str, act: &str, args: &[&str]) -> String {
        let (boot, contained) = (self.boot_id(host), self.world().contained);
        match act {
            "look for members of a cluster" if contained => {
                let process = self.of(host, |member| if member.up { member.stops + 7 } else { 0 });
                format!("user 0\ndown etcd.service\napart podman {process}\ncarries etcd.service\n")
            }
            "look for members of a cluster" => "user 0\nup etcd.service\n".to_owned(),
            "ask what is still to come" => self.of(host, |member| {
                member.looks += 1;
                let system = if member.goes_down { "stopping" } else { "running" };
                let shutdown = member.scheduled.map(|due| format!("shutdown:reboot:{} {due} 0", member.boots));
                let left = member.left.as_ref().map(|command| format!("process:9:sh - sh\nsh -c {command}"));
                let sections = [Some(format!("host {boot} 0 {system}")), shutdown, left].into_iter().flatten();
                sections.map(|section| format!("\n{}{section}\n", args.first().unwrap())).collect()
            }),
            "read the scripts of a command" if self.world().shadows => "/opt/tools/renew\n".to_owned(),
            "cancel the scheduled shutdown" => {
                self.of(host, |member| member.scheduled.take().map(|_| String::new())).unwrap()
            }
            act if act.contains("about to go down") => {
                let system = if self.of(host, |member| member.goes_down) { "stopping" } else { "running" };
                format!("clock=1\nsystem={system}\n\n{}", self.shown(host))
            }
            act if act.contains("the gate before stops") => format!("boot {boot}\n{}\n", self.at_gate(host, args)),
            act if act.starts_with("take the lock") => "taken\n".to_owned(),
            act if act.starts_with("renew the lock") => "ours\n".to_owned(),
            act if act.starts_with("give the lock") => "left\n".to_owned(),
            _ => String::new(),
        }
    }

    fn shown(&self, host: &str) -> String {
        let (up, busy) =
            if MEMBERS.contains(&host) { self.of(host, |member| (member.up, member.busy)) } else { (false, false) };
        let ((state, pid), job) = (if up { ("active", 7) } else { ("inactive", 0) }, u8::from(busy));
        format!("Id=etcd.service\nLoadState=loaded\nActiveState={state}\nMainPID={pid}\nJob={job}\n")
    }

    fn at_gate(&self, host: &str, args: &[&str]) -> &'static str {
        let set = |gate| self.of(host, |member| member.gate = gate);
        let (gate, waits) = self.of(host, |member| (member.gate, member.waiting > 0));
        match *args.first().unwrap() {
            "put" => {
                self.world().gates += 1;
                set(gate.or(Some(Gate::Shut)));
            }
            _ if gate.is_none() => return "gone",
            "open" | "let_through" if std::mem::take(&mut self.world().silent) => {
                self.end(next_to(host));
                self.later(next_to(host), SLEEPS * 2, "start-by-a-script");
                return "stale";
            }
            order @ ("open" | "let_through") => {
                set(Some(if order == "open" { Gate::Open } else { Gate::Shut }));
                if waits {
                    self.end(host);
                }
                return "";
            }
            "shut" => set(Some(Gate::Shut)),
            "stay" => self.of(host, |member| member.stays = args.get(3).unwrap().parse().unwrap()),
            "leave" if !waits && self.of(host, |member| member.stays == 0) => set(None),
            _ => {}
        }
        match self.of(host, |member| (std::mem::take(&mut member.ended), member.goes_down)) {
            (true, _) => "ended\nfree",
            (_, true) if waits => "down",
            _ if waits => "waits",
            _ => "free",
        }
    }
}

struct Host(Cluster, String);

impl Connector for Cluster {
    fn connect<'a>(&'a self, target: &'a Target) -> BoxFuture<'a, Result<Arc<dyn Session>, ConnectError>> {
        Box::pin(async move { Ok(Arc::new(Host(self.clone(), target.name.clone())) as Arc<dyn Session>) })
    }
}

/// Returns the words of a command from the text that the host's loader is given.
pub(super) fn words(text: &str) -> Vec<String> {
    let (_, rest) = text.split_once("\nset -- ").unwrap();
    let end =
        ["\ncase $1 in */*) quorate_file", "\nif command -v timeout"].into_iter().find_map(|next| rest.find(next));
    shlex::split(&rest[..end.unwrap()]).unwrap()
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
            let (said, code) = self.0.run(&self.1, &words(&text)).await;
            if text.contains("the gate before stops") {
                // A stop that was let through goes on before the run asks again.
                tokio::time::sleep(TAKES * 2).await;
            }
            Ok(Output {
                status: ExitStatus::Code(code),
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

/// The guard of the simulated cluster: a member may stop while all others are up.
impl Guard for Cluster {
    fn next<'a>(&'a self, _: Ask<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async { unreachable!("there is no rolling play") })
    }

    fn any_task(&self) -> Option<&dyn AnyTask> {
        Some(self)
    }
}

impl AnyTask for Cluster {
    fn signs(&self, _: &dyn quorate::modules::Fleet, _: &str) -> Signs {
        Signs { units: vec!["etcd.service".to_owned()], programs: Vec::new() }
    }

    fn cluster<'a>(&'a self, _: PermissionRequest<'a>) -> BoxFuture<'a, Result<Vec<String>, Failure>> {
        Box::pin(async { Ok(MEMBERS.map(str::to_owned).to_vec()) })
    }

    fn next_to_stop<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move {
            let OnHost { host, .. } = request.waiting.last().unwrap().clone();
            let others_are_up = || self.world().members.iter().all(|(name, member)| *name == host || member.up);
            for _ in 0..20 {
                if others_are_up() {
                    break;
                }
                tokio::time::sleep(TAKES).await;
            }
            let verdict = Verdict { may: others_are_up(), reason: "by all others".to_owned(), ..Verdict::default() };
            Ok(Choice { host, verdict, fault: Fault::MemberDown })
        })
    }

    fn back<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<After, Failure>> {
        Box::pin(async move {
            let host = &request.waiting.first().unwrap().host;
            if !MEMBERS.contains(&host.as_str()) {
                return Ok(After::Stopped);
            }
            while self.of(host, |member| member.busy) {
                tokio::time::sleep(TAKES).await;
            }
            Ok(if self.of(host, |member| member.up) { After::Back } else { After::Stopped })
        })
    }

    fn conditions<'a>(&'a self, _: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Condition>> {
        Box::pin(async move {
            let world = self.world();
            let down = world.members.iter().filter(|(_, member)| !member.up);
            let out = down.map(|(name, _)| (name.clone(), "its member is down".to_owned())).collect();
            vec![Condition { cluster: "one".to_owned(), members: MEMBERS.len(), out }]
        })
    }
}

impl Cluster {
    /// Runs a playbook on the cluster and returns the exit code.
    pub(super) async fn play(&self, playbook: &str, set: impl FnOnce(&mut Options)) -> u8 {
        let guard: &'static Self = Box::leak(Box::new(self.clone()));
        let built_in: &'static [(&'static str, &'static dyn Guard)] =
            Box::leak(Box::new([("etcd", guard as &dyn Guard)]));
        let dir = tempfile::tempdir().unwrap();
        let (guards, vars) = if self.world().described { (&[][..], DESCRIBED) } else { (built_in, "") };
        std::fs::write(dir.path().join("inv"), format!("[g]\nm1\nm2\nm3\nclient\n{vars}")).unwrap();
        let playbook = from_source(&Source::new("pb.yml", playbook.to_owned()), &vocabulary()).unwrap();
        let (inventory, _) = Inventory::load(&[dir.path().join("inv")], None).unwrap();
        let mut options = Options::new("pb.yml", "01TEST", dir.path());
        options.guards = Guards(guards);
        set(&mut options);
        let run = Run::prepare(playbook, inventory, options).unwrap();
        let journal = Kept { events: Arc::default(), breaks_at: None };
        let operator = Operator {
            user: "tests".into(),
            machine: "here".into(),
            since: "now".into(),
            is_over: Arc::new(|_| false),
        };
        let means = Means {
            connector: Arc::new(self.clone()),
            emitter: Arc::new(Emitter::new(Box::new(journal), Vec::new())),
            interrupt: Interrupt::new(),
            login_password: None,
            become_password: None,
            operator,
            secrets: BTreeMap::new(),
        };
        run.execute(means).await
    }
}
