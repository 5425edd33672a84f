//! A resident command: one shell on a host that runs one piece of work after the other, so that not each of them costs a channel, a login shell and
//! sudo. The caller defines what is sent to the shell and how answers are told apart; this module keeps the shell, writes to it and reads from it.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncWriteExt as _, SimplexStream, WriteHalf};
use tokio::sync::Notify;
use tokio::task::{AbortHandle, JoinHandle};

use super::hearing::{Ear, Heard, Marks};
use super::lingering::Lingering;
use super::session::{Drain, Exec, ExecError, ExitStatus, Output, Prompt, Session, Stdin};

/// The buffer between quorate and the channel; a writer of more waits.
const PIPE: usize = 16 * 1024;

/// The resident command itself has no deadline, but each piece of work has one. 30 days are longer than any run.
const NO_DEADLINE: Duration = Duration::from_secs(30 * 24 * 3600);

/// The age at which a resident command is replaced. The host ends it a day later, with what it runs by then.
pub(crate) const RESIDENT_AGE: Duration = Duration::from_secs(3600);

/// How many operator's commands a connection's resident commands may decline; then they are asked no more.
const DECLINED: usize = 3;

/// The maximum number of resident commands on one connection, which carries eight commands: one for the login user and one for root. A command for
/// another `become_user` of a playbook replaces an idle one.
const MOST: usize = 2;

/// The maximum wait for a busy resident command. A separate session takes as long to start on a busy host (sshd, login shell and sudo: 30 to 300 ms
/// in the lab, measured 2026-12-18), and costs the host more than most pieces of work.
const PATIENCE: Duration = Duration::from_millis(200);

/// The maximum number of channels on one connection that are kept open for the children of finished commands.
const LINGERING: usize = 2;

const DIFFERENT: &str = "the two outputs report different results of one command";

/// Why a piece of work has no answer.
#[derive(Debug)]
pub enum Unanswered {
    /// The resident command had ended before it started the work; nothing was done.
    NotBegun,
    /// The outcome is unknown.
    Lost(ExecError),
}

/// A resident command on one connection. Dropping it ends the command.
pub struct Resident {
    input: WriteHalf<SimplexStream>,
    channel: Lingering,
    exec: JoinHandle<Result<Output, ExecError>>,
    host: String,
    began: Instant,
    /// The texts that the caller has sent to the command to keep, in their order.
    pub kept: Vec<&'static str>,
}

impl Resident {
    /// Starts a resident command over the session, with the command line for the login shell and the question that `become` may ask.
    #[must_use]
    pub fn begin(session: Arc<dyn Session>, command: String, prompt: Option<Prompt>) -> Self {
        let (source, input) = tokio::io::simplex(PIPE);
        let ear = Arc::new(Ear::default());
        let into = |which| Drain::Stream(ear.writer(which));
        let exec = Exec {
            command,
            stdin: Stdin::Stream(Box::new(source)),
            stdout: into(0),
            stderr: into(1),
            deadline: NO_DEADLINE,
            prompt,
        };
        let host = session.host().to_owned();
        let exec = tokio::spawn(async move { session.exec(exec).await });
        Self {
            input,
            channel: Lingering::new(ear, exec.abort_handle()),
            exec,
            host,
            began: Instant::now(),
            kept: Vec::new(),
        }
    }

    /// Sends the text and waits for the answer; keeps at most `caps` bytes of the two outputs.
    ///
    /// # Errors
    /// If the command has ended or did not answer within the deadline; it can then no longer be used.
    pub async fn ask(
        &mut self,
        text: &[u8],
        marks: &Marks,
        caps: [usize; 2],
        deadline: Duration,
    ) -> Result<Output, Unanswered> {
        let (ear, input) = (Arc::clone(&self.channel.ear), &mut self.input);
        ear.listen(marks, caps);
        let answered = async {
            // A command that has ended accepts nothing; its result shows the reason.
            if input.write_all(text).await.is_err() {
                return std::future::pending().await;
            }
            ear.answered().await;
        };
        let ended = tokio::select! {
            biased;
            () = answered => None,
            ended = &mut self.exec => Some(ended),
            () = tokio::time::sleep(deadline) => {
                return Err(Unanswered::Lost(ExecError::Deadline { host: self.host.clone(), deadline }));
            }
        };
        let lost = |detail: &str| {
            let (host, detail) = (self.host.clone(), detail.to_owned());
            Unanswered::Lost(ExecError::Lost { host, detail, started: true })
        };
        match ended {
            None => ear.heard().and_then(output).ok_or_else(|| lost(DIFFERENT)),
            Some(Ok(Ok(_))) if ear.is_last() => ear.heard().and_then(output).ok_or_else(|| lost(DIFFERENT)),
            Some(Ok(Err(ExecError::Lost { detail, .. }))) => Err(lost(&detail)),
            Some(Ok(Err(error))) => Err(Unanswered::Lost(error)),
            // All of its output has arrived, and it starts nothing without first printing the mark.
            Some(Ok(Ok(_))) if !ear.has_started() => Err(Unanswered::NotBegun),
            Some(_) => Err(lost("the shell ended before the command that it ran")),
        }
    }

    /// Whether the command has ended, so that it can't be asked any more.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.exec.is_finished() || self.channel.ear.is_last()
    }

    /// Whether sudo or the login shell has printed this at the start.
    #[must_use]
    pub fn began_with(&self, text: &str) -> bool {
        memchr::memmem::find(&self.channel.ear.first_words(), text.as_bytes()).is_some()
    }

    /// Returns what sudo, su or the login shell has printed at the start.
    pub(crate) fn first_words(&self) -> Vec<u8> {
        self.channel.ear.first_words()
    }

    /// Returns the channel of a command that has ended, on which a child may print more.
    pub(crate) fn into_lingering(self) -> Lingering {
        self.channel
    }
}

/// Returns the answer if both outputs report the same exit code.
fn output(heard: Heard) -> Option<Output> {
    let ((stdout, stdout_dropped), (stderr, stderr_dropped)) = (heard.stdout, heard.stderr);
    Some(Output { status: ExitStatus::Code(heard.code?), stdout, stderr, stdout_dropped, stderr_dropped })
}

/// The resident commands of one connection, one for each user; a caller that finds one busy for long does without it.
#[derive(Default)]
pub struct Residents {
    kept: Mutex<Kept>,
    /// Notified when a place changes.
    changed: Notify,
    /// How many operator's commands were declined.
    declined: AtomicUsize,
}

#[derive(Default)]
struct Kept {
    places: HashMap<String, Slot>,
    /// The channels that are kept open for the children of finished commands, the oldest first.
    lingering: VecDeque<AbortHandle>,
    closed: bool,
}

enum Slot {
    /// There is none yet, but a command has run in the usual way, so a resident one may be started.
    Free,
    /// The resident command is idle.
    Idle(Resident),
    /// The resident command is busy.
    Taken,
    /// The resident command runs an operator's command, which may take a day.
    Away,
    /// No resident command may be started.
    Never,
}

/// The right to use a user's resident command until it is given back; if the right is dropped instead, another command
/// may be started.
pub struct Turn {
    of: Arc<Residents>,
    user: String,
    place: Option<Slot>,
}

impl Kept {
    /// Ends an idle resident command if there are too many; returns whether one more may be started.
    fn make_room(&mut self) -> bool {
        let there =
            self.places.values().filter(|place| matches!(place, Slot::Idle(_) | Slot::Taken | Slot::Away)).count();
        let waits = self.places.values_mut().find(|place| matches!(place, Slot::Idle(_)));
        there < MOST || waits.map(|place| *place = Slot::Free).is_some()
    }
}

impl Residents {
    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock()
    }

    /// Like [`Residents::turn`], but waits a little if the command is busy.
    pub async fn turn_soon(self: &Arc<Self>, user: &str) -> Option<(Turn, Option<Resident>)> {
        let in_time = tokio::time::timeout(PATIENCE, async {
            loop {
                let mut changed = std::pin::pin!(self.changed.notified());
                // From here on no change is missed.
                changed.as_mut().enable();
                let turn = self.turn(user);
                if turn.is_some() || !self.is_taken(user) {
                    return turn;
                }
                changed.await;
            }
        });
        in_time.await.ok().flatten()
    }

    fn is_taken(&self, user: &str) -> bool {
        matches!(self.kept().places.get(user), Some(Slot::Taken))
    }

    /// Returns the user's resident command, or the right to start one; nothing if it is busy or none may be started.
    #[must_use]
    pub fn turn(self: &Arc<Self>, user: &str) -> Option<(Turn, Option<Resident>)> {
        let mut kept = self.kept();
        let may = match kept.places.get(user)? {
            Slot::Free => kept.make_room(),
            Slot::Idle(_) => true,
            Slot::Taken | Slot::Away | Slot::Never => false,
        };
        let before = may.then(|| kept.places.insert(user.to_owned(), Slot::Taken))?;
        let resident = match before {
            Some(Slot::Idle(resident)) if !resident.has_ended() && resident.began.elapsed() < RESIDENT_AGE => {
                Some(resident)
            }
            _ => None,
        };
        Some((Turn { of: Arc::clone(self), user: user.to_owned(), place: Some(Slot::Free) }, resident))
    }

    /// Whether an operator's command may be given to a resident command. Some hosts can't tell what such a command leaves behind.
    #[must_use]
    pub fn take_operators(&self) -> bool {
        self.declined.load(Ordering::Relaxed) < DECLINED
    }

    /// Records that a command of the user has run in the usual way: the next one may start a resident command.
    pub fn allow_start(&self, user: &str) {
        let mut kept = self.kept();
        if !kept.closed {
            kept.places.entry(user.to_owned()).or_insert(Slot::Free);
        }
    }

    /// The former name of [`Residents::allow_start`].
    #[deprecated(note = "renamed to `allow_start`")]
    pub fn may_begin(&self, user: &str) {
        self.allow_start(user);
    }

    /// Counts a channel that is kept open for the child of a finished command; closes the oldest if there are too many.
    pub(crate) fn count_lingering(&self, channel: &Lingering) {
        let mut kept = self.kept();
        kept.lingering.retain(|task| !task.is_finished());
        kept.lingering.push_back(channel.task.clone());
        let surplus = kept.lingering.len().saturating_sub(LINGERING);
        kept.lingering.drain(..surplus).for_each(|task| task.abort());
    }

    /// Allows no more resident commands on this connection, and ends idle ones. A host that allows few sessions needs this one for other things.
    pub fn close(&self) {
        let mut kept = self.kept();
        kept.closed = true;
        kept.places.clear();
        kept.lingering.drain(..).for_each(|task| task.abort());
        drop(kept);
        self.changed.notify_waiters();
    }
}

impl Turn {
    /// Gives the command back, to wait for the next piece of work.
    pub fn give_back(mut self, resident: Resident) {
        self.place = Some(Slot::Idle(resident));
    }

    /// Records that the work may take long, so that nobody waits for its end.
    pub fn takes_long(&self) {
        self.of.kept().places.insert(self.user.clone(), Slot::Away);
        self.of.changed.notify_waiters();
    }

    /// Records that the resident command has ended instead of running an operator's command.
    pub fn declined(self) {
        self.of.declined.fetch_add(1, Ordering::Relaxed);
    }

    /// Records that the host does not allow a resident command for this user.
    pub fn never_again(mut self) {
        self.place = Some(Slot::Never);
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut kept = self.of.kept();
        if let Some(place) = self.place.take()
            && !kept.closed
        {
            kept.places.insert(std::mem::take(&mut self.user), place);
        }
        drop(kept);
        self.of.changed.notify_waiters();
    }
}
