//! Compares what quorate does with a case's playbook with the record of what Ansible did.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use quorate::ansible::Ansible;
use quorate::engine::{Gathering, Interrupt, Means, Operator, Options, Run, Tags, extra_vars};
use quorate::events::{Emitter, Event, Fault, Kind, Sink, SinkError, State, Status};
use quorate::inventory::{DEFAULT_ID, Inventory, Problem, Source, Vault, VaultKey, VaultKeys};
use quorate::modules::{find, vocabulary};
use quorate::playbook::Parser;
use quorate::transport::Connector;
use serde_json::{Map, Value, json};

/// The folder beside a playbook in which its collections are; in cases, a link to those that `scripts/ansible-core` installs.
pub(crate) const COLLECTIONS: &str = "collections";

struct Kept(Arc<Mutex<Vec<Event>>>);

impl Sink for Kept {
    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        self.0.lock().unwrap().push(event.clone());
        Ok(())
    }
}

fn told(problems: &[Problem]) -> String {
    problems.iter().map(|p| format!("{p} ({})", p.help.as_deref().unwrap_or(""))).collect::<Vec<_>>().join("\n")
}

fn options(dir: &Path, args: &[&str]) -> Result<Options, Vec<Problem>> {
    let mut options = Options::new(dir.join("pb.yml"), "01TEST", dir.join("run"));
    let (mut extra, mut args) = (Vec::new(), args.iter());
    let list = |text: &str| text.split(',').map(ToOwned::to_owned).collect::<Vec<_>>();
    let mut tags = Tags::default();
    while let Some(arg) = args.next() {
        match *arg {
            "-e" => {
                let text = args.next().unwrap();
                let path = text.strip_prefix('@').map(|path| format!("@{}", dir.join(path).display()));
                extra.push(path.unwrap_or_else(|| (*text).to_owned()));
            }
            "-t" | "--tags" => tags.only = list(args.next().unwrap()),
            "--skip-tags" => tags.skip = list(args.next().unwrap()),
            "-l" => options.limit = args.next().map(|limit| (*limit).to_owned()),
            "--start-at-task" => options.start_at = args.next().map(|name| (*name).to_owned()),
            "--force-handlers" => options.force_handlers = true,
            "--check" => options.check = true,
            "--diff" => options.diff = true,
            "--vault-password-file" => {
                let key = VaultKey::new(DEFAULT_ID, std::fs::read(dir.join(args.next().unwrap())).unwrap());
                options.vault = Vault::new(|| VaultKeys { keys: key.into_iter().collect(), ..VaultKeys::default() });
            }
            "-vv" => options.verbosity = 2,
            other => panic!("{other}"),
        }
    }
    options.tags = tags;
    options.extra = extra_vars(&extra)?;
    Ok(options)
}

fn prepare(dir: &Path, args: &[&str], ansible: &Ansible) -> Result<Run, Vec<Problem>> {
    let path = dir.join("pb.yml");
    let source = Source::new(&path, std::fs::read_to_string(&path).unwrap());
    let mut options = options(dir, args)?;
    options.search.extra = options.extra.clone();
    options.search.ansible = ansible.clone();
    options.gathering = Gathering::Implicit;
    let playbook = Parser { vocabulary: &vocabulary(), search: &options.search }.playbook(&source).checked()?;
    let (inventory, _) = Inventory::load(&[dir.join("inv")], Some(dir)).unwrap();
    Run::prepare(playbook, inventory, options)
}

fn execute(run: &Run, connector: Arc<dyn Connector>) -> (u8, Vec<Event>) {
    let events = Arc::new(Mutex::new(Vec::new()));
    let means = Means {
        connector,
        emitter: Arc::new(Emitter::new(Box::new(Kept(Arc::clone(&events))), Vec::new())),
        interrupt: Interrupt::new(),
        login_password: None,
        become_password: None,
        operator: Operator {
            user: "tests".into(),
            machine: "here".into(),
            since: "now".into(),
            is_over: Arc::new(|_| false),
        },
        secrets: BTreeMap::new(),
    };
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let code = runtime.block_on(run.execute(means));
    let events = events.lock().unwrap().clone();
    (code, events)
}

/// Returns the fields of a result that mean the same in Ansible and in quorate.
///
/// `more` names the return values of the modules that the case is about; those with `-` are left out.
fn kept(result: &Map<String, Value>, failed: bool, more: &[&str]) -> Value {
    let mut kept = Map::new();
    let all = ["changed", "rc", "stdout", "stderr", "stdout_lines", "cmd", "item", "attempts", "ansible_facts"];
    for key in all.into_iter().chain(more.iter().copied()) {
        match result.get(key) {
            // The facts of a machine are not recorded.
            Some(Value::Object(facts)) if key == "ansible_facts" && facts.len() > 20 => {}
            // A loop over the results of another one.
            Some(Value::Object(item)) if item.contains_key("ansible_loop_var") => {
                kept.insert(key.to_owned(), self::kept(item, true, more));
            }
            Some(value) => {
                kept.insert(key.to_owned(), sorted(value));
            }
            None => {}
        }
    }
    if let Some(Value::Array(items)) = result.get("results") {
        let item = |v: &Value| v.as_object().map(|o| self::kept(o, true, more)).unwrap_or_default();
        kept.insert("results".to_owned(), items.iter().map(item).collect());
    }
    if result.contains_key("censored") {
        kept.clear();
        kept.insert("censored".to_owned(), Value::from(true));
    }
    if !failed && let Some(msg) = result.get("msg") {
        kept.insert("msg".to_owned(), sorted(msg));
    }
    kept.retain(|key, _| !more.iter().any(|name| name.strip_prefix('-') == Some(key)));
    Value::Object(kept)
}

/// Returns the value with the keys of all mappings sorted, as they are in Ansible's trace.
fn sorted(value: &Value) -> Value {
    match value {
        Value::Object(map) => {
            let ordered: std::collections::BTreeMap<_, _> = map.iter().map(|(k, v)| (k.clone(), sorted(v))).collect();
            Value::Object(ordered.into_iter().collect())
        }
        Value::Array(items) => items.iter().map(sorted).collect(),
        other => other.clone(),
    }
}

/// One line for each event; events between two marks are in the order of hosts.
#[derive(Default)]
struct Trace<'c> {
    lines: Vec<String>,
    group: Vec<(String, String)>,
    more: &'c [&'c str],
}

impl<'c> Trace<'c> {
    fn new(more: &'c [&'c str]) -> Self {
        Self { more, ..Self::default() }
    }

    fn mark(&mut self, line: String) {
        self.group.sort_by(|a, b| a.0.cmp(&b.0));
        self.lines.extend(self.group.drain(..).map(|(_, line)| line));
        self.lines.push(line);
    }

    fn result(&mut self, host: &str, what: &str, result: &Map<String, Value>) {
        let bad = what.contains("failed") || what.contains("unreachable") || what.contains("skipped");
        let kept = kept(result, bad || what.starts_with("item"), self.more);
        self.group.push((host.to_owned(), format!("  {host} {what} {kept}")));
    }
}

fn expected(events: &[Value], more: &[&str]) -> Vec<String> {
    let mut trace = Trace::new(more);
    for event in events {
        let text = |key: &str| event[key].as_str().unwrap_or_default();
        let empty = Map::new();
        let result = event["res"].as_object().unwrap_or(&empty);
        let meta = ["name", "task"].iter().any(|key| text(key) == "meta" || text(key).ends_with(" : meta"));
        match text("ev") {
            _ if meta => {}
            "play" => trace.mark(format!("play {}", text("name"))),
            "task" | "handler" => trace.mark(format!("{} {}", text("ev"), text("name"))),
            "failed" => {
                let ignored = event["ignored"] == json!(true);
                trace.result(text("host"), if ignored { "failed, ignored" } else { "failed" }, result);
            }
            "retry" => trace.group.push((text("host").to_owned(), format!("  {} retry", text("host")))),
            "ok" | "skipped" | "unreachable" | "item_ok" | "item_failed" | "item_skipped" => {
                trace.result(text("host"), text("ev"), result);
            }
            _ => {}
        }
    }
    trace.mark("end".to_owned());
    trace.lines
}

fn happened(events: &[Event], more: &[&str]) -> Vec<String> {
    let mut trace = Trace::new(more);
    let mut play = String::new();
    let batched = |rest: &[Event]| matches!(rest.first().map(|e| &e.kind), Some(Kind::BatchStarted { .. }));
    for (index, event) in events.iter().enumerate() {
        match &event.kind {
            Kind::PlayStarted { name, .. } => {
                play.clone_from(name);
                if !batched(&events[index + 1..]) {
                    trace.mark(format!("play {name}"));
                }
            }
            Kind::PlaySkipped { name, .. } => trace.mark(format!("play {name}")),
            Kind::BatchStarted { .. } => trace.mark(format!("play {play}")),
            Kind::TaskStarted { name, handler, .. } => {
                trace.mark(format!("{} {name}", if *handler { "handler" } else { "task" }));
            }
            Kind::TaskEnded { host, status, fault, result, .. } => {
                let what = match status {
                    Status::Ok => "ok",
                    Status::Skipped => "skipped",
                    Status::Failed => "failed",
                    Status::Unreachable => "unreachable",
                    Status::Ignored if *fault == Some(Fault::Unreachable) => "unreachable",
                    Status::Ignored => "failed, ignored",
                };
                trace.result(host, what, result);
            }
            Kind::ItemEnded { host, status, result, .. } => {
                let what = match status {
                    Status::Ok => "item_ok",
                    Status::Skipped => "item_skipped",
                    _ => "item_failed",
                };
                trace.result(host, what, result);
            }
            Kind::Retry { host, .. } => trace.group.push((host.clone(), format!("  {host} retry"))),
            _ => {}
        }
    }
    trace.mark("end".to_owned());
    trace.lines
}

/// Returns the files that the runs so far have added or changed, with `null` for those that they have removed.
fn made(dir: &Path, files: &Map<String, Value>) -> Value {
    let root = std::fs::canonicalize(dir).unwrap().display().to_string();
    let gone = files.keys().filter(|name| !dir.join(name).exists()).map(|name| (name.clone(), Value::Null));
    let mut made: Map<String, Value> = gone.collect();
    let mut folders = vec![dir.to_path_buf()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.strip_prefix(dir).unwrap().display().to_string();
            let about = path.symlink_metadata().unwrap();
            let mode = format!("{:04o}", about.permissions().mode() & 0o7777);
            if name == COLLECTIONS {
                continue;
            }
            if about.is_symlink() {
                let link = std::fs::read_link(&path).unwrap().display().to_string();
                made.insert(name, json!({"link": link.replace(&root, "$D")}));
            } else if about.is_file() {
                let text = String::from_utf8_lossy(&std::fs::read(&path).unwrap()).into_owned();
                if files.get(&name).and_then(Value::as_str) != Some(text.as_str()) {
                    made.insert(name, json!({"mode": mode, "text": text.replace(&root, "$D")}));
                }
            } else if name != "run" {
                // `run` is quorate's own folder.
                if !files.keys().any(|file| file.starts_with(&format!("{name}/"))) {
                    made.insert(name, json!({"mode": mode}));
                }
                folders.push(path);
            }
        }
    }
    sorted(&Value::Object(made))
}

fn recap(events: &[Event]) -> Value {
    let state = State::of(events);

    let mut hosts = Map::new();
    for (host, line) in &state.recap {
        let counts = [
            ("ok", line.ok),
            ("changed", line.changed),
            ("unreachable", line.unreachable),
            ("failures", line.failed),
            ("skipped", line.skipped),
            ("rescued", line.rescued),
            ("ignored", line.ignored),
        ];
        let counts = counts.into_iter().filter(|(_, n)| *n > 0).map(|(name, n)| (name.to_owned(), json!(n)));
        hosts.insert(host.clone(), Value::Object(counts.collect()));
    }
    Value::Object(hosts)
}

fn code(rc: u64) -> u8 {
    // Ansible's code for invalid input is 1; quorate's is 5.
    if rc == 1 { 5 } else { u8::try_from(rc).unwrap() }
}

/// Where a case runs.
pub(crate) trait Ground {
    /// Returns what connects to its hosts.
    fn connector(&self) -> Arc<dyn Connector>;
    /// Returns what a shell command prints there.
    fn look(&self, command: &str) -> String;
}

/// What a case needs besides quorate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Needs {
    /// Nothing.
    Nothing,
    /// A system of its own.
    System,
    /// The same with more packages, which are downloaded.
    Packages,
    /// An installed ansible-core, with collections.
    Ansible,
}

/// Returns the records of all cases with these needs, sorted by name. $QUORATE_CASES chooses some of them: names, separated by commas.
pub(crate) fn cases(needs: Needs) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases/playbooks");
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let chosen = chosen();
    let is_wanted = |path: &PathBuf| {
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        if chosen.as_ref().is_some_and(|chosen| !chosen.split(',').any(|one| one == name)) {
            return false;
        }
        let text = std::fs::read_to_string(path).unwrap();
        needs
            == match () {
                () if text.contains("\n \"packages\": ") => Needs::Packages,
                () if text.contains("\"system\": true") => Needs::System,
                () if text.contains("\"ansible\": true") => Needs::Ansible,
                () => Needs::Nothing,
            }
    };
    let mut paths: Vec<PathBuf> = paths.filter(is_wanted).collect();
    paths.sort();
    paths
}

/// Returns the names of the cases to which a run of the tests is limited.
pub(crate) fn chosen() -> Option<String> {
    std::env::var("QUORATE_CASES").ok()
}

/// Runs the case and returns what does not agree. `ground` prepares where it runs, by the folder with its files and the packages that it needs. `installed` names the Python of an
/// ansible-core, and a folder with collections.
pub(crate) fn check<G: Ground>(
    path: &Path,
    ground: impl FnOnce(&Path, &[&str]) -> G,
    installed: Option<(&Path, &Path)>,
) -> Vec<String> {
    let case: Value = recorded(path);
    let dir = tempfile::tempdir().unwrap();
    let named = |key: &str| case[key].as_array().into_iter().flatten().filter_map(Value::as_str);
    let ground = ground(dir.path(), &named("packages").collect::<Vec<_>>());
    let without: Vec<String> = named("without").map(|name| format!("-{name}")).collect();
    let more: Vec<&str> = named("returns").chain(without.iter().map(String::as_str)).collect();
    for (name, text) in case["files"].as_object().unwrap() {
        let path = dir.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text.as_str().unwrap()).unwrap();
    }
    let ansible = match installed {
        Some((python, collections)) => {
            std::os::unix::fs::symlink(collections, dir.path().join(COLLECTIONS)).unwrap();
            Ansible::of(Some(python.to_path_buf()), dir.path())
        }
        None => Ansible::default(),
    };
    let missing = case["needs"].as_array().into_iter().flatten().filter_map(Value::as_str).find(|m| find(m).is_none());
    let named = case["unsupported"].as_str().or(missing);
    let mut wrong = Vec::new();
    for run in case["runs"].as_array().unwrap() {
        let args: Vec<&str> = run["args"].as_array().unwrap().iter().map(|arg| arg.as_str().unwrap()).collect();
        let mut differ = |what: String| wrong.push(format!("{} {args:?}: {what}", case["name"]));
        match (prepare(dir.path(), &args, &ansible), named, case["refused"].as_str().or(run["refused"].as_str())) {
            (Err(problems), Some(named), _) => {
                if !told(&problems).contains(named) {
                    differ(format!("refused, but not for `{named}`: {}", told(&problems)));
                }
            }
            (Err(_), None, Some(_)) => {}
            (Err(problems), None, None) => differ(format!("refused: {}", told(&problems))),
            (Ok(_), Some(named), _) => differ(format!("`{named}` was not refused")),
            (Ok(_), None, Some(why)) => differ(format!("was not refused: {why}")),
            (Ok(prepared), None, None) => {
                let (code_is, events) = execute(&prepared, ground.connector());
                let own = run["code"].as_u64().map(|own| u8::try_from(own).unwrap());
                let code_expected = own.unwrap_or_else(|| code(run["rc"].as_u64().unwrap()));
                if code_is != code_expected {
                    differ(format!("exit code {code_is}, expected {code_expected}"));
                }
                if run["differs"].is_string() {
                    continue;
                }
                if recap(&events) != run["recap"] {
                    differ(format!("recap {}\n   expected {}", recap(&events), run["recap"]));
                }
                let made = made(dir.path(), case["files"].as_object().unwrap());
                if run["made"].is_object() && made != run["made"] {
                    differ(format!("files {made}\n   expected {}", run["made"]));
                }
                if let Some(looked) = run["looked"].as_str() {
                    let is = ground.look(case["look"].as_str().unwrap());
                    if is != looked {
                        differ(format!("after the run\n{is}\n   expected\n{looked}"));
                    }
                }
                let (is, mut should) = (happened(&events, &more), expected(run["events"].as_array().unwrap(), &more));
                let root = std::fs::canonicalize(dir.path()).unwrap().display().to_string();
                let mut is: Vec<String> = is.iter().map(|line| line.replace(&root, "$D")).collect();
                if case["any_order"] == json!(true) {
                    for lines in [&mut is, &mut should] {
                        lines.retain(|line| line.starts_with("  "));
                        lines.sort();
                    }
                }
                // Behind an event too many, all others are at another place.
                let shown = if is.len() == should.len() { 20 } else { 1 };
                let at = (0..is.len().max(should.len())).filter(|&n| is.get(n) != should.get(n)).take(shown);
                let at: Vec<usize> = at.collect();
                for &at in &at {
                    differ(format!("event {at}\n   is  {:?}\n   not {:?}", is.get(at), should.get(at)));
                }
                if !at.is_empty() {
                    let failed = |event: &Event| match &event.kind {
                        Kind::TaskEnded { result, status: Status::Failed, .. } => result.get("msg").cloned(),
                        _ => None,
                    };
                    differ(format!("failures {:?}", events.iter().filter_map(failed).collect::<Vec<_>>()));
                }
            }
        }
    }
    wrong
}

/// Reads a case. A whole number above 64 bits is text in quorate, and must have all the digits that Ansible gave.
fn recorded(path: &Path) -> Value {
    let text = std::fs::read_to_string(path).unwrap();
    let token = regex::Regex::new(r#""(?:[^"\\]|\\.)*"|[-+.0-9eE]+"#).unwrap();
    let exact = token.replace_all(&text, |found: &regex::Captures<'_>| {
        let is_large = found[0].bytes().all(|byte| byte.is_ascii_digit()) && found[0].parse::<u64>().is_err();
        if is_large { format!("\"{}\"", &found[0]) } else { found[0].to_owned() }
    });
    serde_json::from_str(&exact).unwrap()
}
