//! The helper process: its two streams, and who waits for which answer.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc;

use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use tokio::sync::mpsc::UnboundedSender;

use super::message::{Answer, Message, Trouble, done};
use super::{Host, Informant, OLDEST, Variables};

/// Starts the helper: its arguments are the texts of the module `payloads` and of the helper itself.
const START: &str = "import sys, types
(_, payloads, helper), sys.argv = sys.argv, ['quorate']
part = sys.modules['payloads'] = types.ModuleType('payloads')
exec(payloads, part.__dict__)
exec(helper)";

/// How much of what the helper wrote on standard error is kept, to say why it has ended.
const LAST_WORDS: usize = 4096;

/// Who waits for what the helper says about one request.
enum Ear {
    /// A thread.
    Thread(mpsc::Sender<Message>),
    /// A task, which also does what the helper wants done on the host.
    Task(UnboundedSender<Message>),
}

type Ears = Arc<Mutex<HashMap<u64, Ear>>>;

/// A running helper.
pub(super) struct Helper {
    child: Mutex<Child>,
    input: Mutex<Option<ChildStdin>>,
    ears: Ears,
    numbers: AtomicU64,
    ended: Arc<AtomicBool>,
    last_words: Arc<Mutex<Vec<u8>>>,
    /// The setting `interpreter_python`.
    pub(super) interpreter: Option<String>,
}

/// Stops listening for an answer; a task of Ansible that still waits for the host is told that it ended.
struct Listening<'h> {
    helper: &'h Helper,
    id: u64,
    /// What the helper waits for.
    call: Option<u64>,
}

impl Drop for Listening<'_> {
    fn drop(&mut self) {
        self.helper.ears.lock().remove(&self.id);
        if let Some(number) = self.call {
            let _ = self.helper.send(&json!({ "reply": number, "refused": "the task was ended" }));
        }
    }
}

impl Helper {
    /// Starts the helper for a playbook in that folder.
    ///
    /// # Errors
    /// Why it does not work: no ansible-core, or one that is too old.
    pub(super) fn start(python: &Path, playbook: &Path) -> Result<Self, String> {
        let playbook = if playbook.as_os_str().is_empty() { Path::new(".") } else { playbook };
        let folder = std::fs::canonicalize(playbook).unwrap_or_else(|_| playbook.to_path_buf());
        let mut child = Command::new(python)
            .args(["-c", START, include_str!("payloads.py"), include_str!("helper.py")])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            // Ctrl-C is for quorate, which may still have something to finish.
            .process_group(0)
            .spawn()
            .map_err(|error| format!("{}: {error}", python.display()))?;
        let (input, output, errors) = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let mut helper = Self {
            child: Mutex::new(child),
            input: Mutex::new(input),
            ears: Ears::default(),
            numbers: AtomicU64::new(1),
            ended: Arc::default(),
            last_words: Arc::default(),
            interpreter: None,
        };
        let (ears, ended, words) =
            (Arc::clone(&helper.ears), Arc::clone(&helper.ended), Arc::clone(&helper.last_words));
        let listener = std::thread::spawn(move || {
            let Some(mut errors) = errors else { return };
            let mut bytes = [0; LAST_WORDS];
            while let Ok(count @ 1..) = errors.read(&mut bytes) {
                let mut words = words.lock();
                words.extend_from_slice(bytes.get(..count).unwrap_or_default());
                let excess = words.len().saturating_sub(LAST_WORDS);
                words.drain(..excess);
            }
        });
        std::thread::spawn(move || {
            for line in output.into_iter().flat_map(|output| BufReader::new(output).lines()).map_while(Result::ok) {
                let Some((id, message)) = Message::read(&line) else { continue };
                // Nobody may listen any more.
                let _ = match ears.lock().get(&id) {
                    Some(Ear::Thread(ear)) => ear.send(message).is_ok(),
                    Some(Ear::Task(ear)) => ear.send(message).is_ok(),
                    None => false,
                };
            }
            // What it said last explains the end.
            let _ = listener.join();
            ended.store(true, Ordering::Release);
            ears.lock().clear();
        });
        let start = json!({ "op": "start", "playbook_dir": folder });
        let Value::Object(start) = start else { return Err("no request".to_owned()) };
        let answer = helper.ask(start).map_err(|trouble| match trouble {
            Trouble::Gone(why) if why.contains("No module named 'ansible") => {
                format!("{} has no ansible-core", python.display())
            }
            Trouble::Gone(why) if why.contains("ImportError") || why.contains("ModuleNotFoundError") => {
                format!("the ansible-core of {} is older than {OLDEST}, or broken: {why}", python.display())
            }
            other => format!("{}: {other}", python.display()),
        })?;
        let version = answer.value.get("ansible").and_then(Value::as_str).unwrap_or_default();
        if is_older(version, OLDEST) {
            return Err(format!("ansible-core {version} is too old: {OLDEST} or later is needed"));
        }
        helper.interpreter = answer.value.get("interpreter").and_then(Value::as_str).map(str::to_owned);
        Ok(helper)
    }

    /// Whether the helper can still be asked.
    pub(super) fn is_alive(&self) -> bool {
        !self.ended.load(Ordering::Acquire)
    }

    /// Asks something that needs no host, and waits for the answer in this thread.
    pub(super) fn ask(&self, request: Map<String, Value>) -> Result<Answer, Trouble> {
        self.ask_with(request, &|_| None)
    }

    /// Asks something that may need variables, and waits for the answer in this thread.
    pub(super) fn ask_with(&self, request: Map<String, Value>, informant: &Informant<'_>) -> Result<Answer, Trouble> {
        let (ear, mouth) = mpsc::channel();
        let mut listening = self.begin(request, Ear::Thread(ear))?;
        loop {
            match mouth.recv() {
                Ok(Message::Answer(answer)) => return answer,
                Ok(Message::Call(number, call)) => {
                    listening.call = Some(number);
                    if call.get("op").and_then(Value::as_str) != Some("variables") {
                        return Err(Trouble::Failed("it needs a host".to_owned()));
                    }
                    let reply = Variables::reply(number, &call, informant);
                    listening.call = None;
                    self.send(&reply)?;
                }
                Err(_) => return Err(self.gone()),
            }
        }
    }

    /// Asks something, and does what the helper wants done on the host until the answer comes.
    pub(super) async fn wait(&self, request: Map<String, Value>, host: Option<&dyn Host>) -> Result<Answer, Trouble> {
        let (ear, mut mouth) = tokio::sync::mpsc::unbounded_channel();
        let mut listening = self.begin(request, Ear::Task(ear))?;
        loop {
            match mouth.recv().await {
                Some(Message::Answer(answer)) => return answer,
                Some(Message::Call(number, call)) => {
                    listening.call = Some(number);
                    let reply = done(number, &call, host).await;
                    listening.call = None;
                    self.send(&reply)?;
                }
                None => return Err(self.gone()),
            }
        }
    }

    /// Asks something whose answer does not matter.
    pub(super) fn tell(&self, mut request: Map<String, Value>) -> Result<(), Trouble> {
        self.number(&mut request);
        self.send(&Value::Object(request))
    }

    fn number(&self, request: &mut Map<String, Value>) -> u64 {
        let id = self.numbers.fetch_add(1, Ordering::Relaxed);
        request.insert("id".to_owned(), id.into());
        id
    }

    fn begin(&self, mut request: Map<String, Value>, ear: Ear) -> Result<Listening<'_>, Trouble> {
        let id = self.number(&mut request);
        self.ears.lock().insert(id, ear);
        let listening = Listening { helper: self, id, call: None };
        self.send(&Value::Object(request))?;
        // The end may have come before the ear was there.
        if self.is_alive() { Ok(listening) } else { Err(self.gone()) }
    }

    fn send(&self, message: &Value) -> Result<(), Trouble> {
        let mut input = self.input.lock();
        let written = input.as_mut().map(|input| writeln!(input, "{message}"));
        drop(input);
        match written {
            Some(Ok(())) => Ok(()),
            _ => Err(self.gone()),
        }
    }

    /// Says why there is no helper any more.
    fn gone(&self) -> Trouble {
        let words = String::from_utf8_lossy(&self.last_words.lock()).into_owned();
        let last = words.lines().rev().find(|line| !line.trim().is_empty()).unwrap_or("it said nothing");
        Trouble::Gone(format!("the process that runs Ansible's code has ended: {}", last.trim()))
    }
}

impl Drop for Helper {
    /// Ends the helper, which removes its own folder first.
    fn drop(&mut self) {
        *self.input.lock() = None;
        let mut child = self.child.lock();
        for _ in 0..100 {
            if !matches!(child.try_wait(), Ok(None)) {
                return;
            }
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        let _ = child.kill();
        let _ = child.wait();
    }
}

/// Whether a release is older than another one, by the first two numbers.
fn is_older(version: &str, than: &str) -> bool {
    let numbers = |text: &str| -> Vec<u32> { text.split('.').take(2).map(|part| part.parse().unwrap_or(0)).collect() };
    numbers(version) < numbers(than)
}
