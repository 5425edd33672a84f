//! Numbers all events and passes them to the sinks.

use std::sync::Arc;
use std::time::Instant;

use parking_lot::{Mutex, MutexGuard};
use serde_json::{Map, Value};

use super::masking::{Mask, mask};
use super::queued::{Patience, Queued, weight};
use super::{Event, Kind, Sink, SinkError};

/// Numbers events and passes them to the sinks: first to the vital one (the journal), then to the others.
///
/// A failure of the vital sink is permanent: a run whose journal cannot be written must change nothing more. Every other sink has its own
/// thread, so that the run waits for no reader. If such a sink fails (a closed pipe, a full `/dev/full`) or does not keep up (a stopped
/// terminal, a pager left on its first page) once 16 MiB are waiting for it, it is dropped, and the run continues without it.
pub struct Emitter {
    began: Instant,
    inner: Mutex<Inner>,
    mask: Option<Box<Mask>>,
}

struct Inner {
    next: u64,
    vital: Box<dyn Sink>,
    broken: Option<SinkError>,
    readers: Vec<Queued>,
    lost: Vec<SinkError>,
}

impl Inner {
    /// Keeps the readers for which `well` succeeds, and records the errors of the others.
    fn keep(&mut self, mut well: impl FnMut(&Queued) -> Result<(), SinkError>) {
        let Self { readers, lost, .. } = self;
        readers.retain(|reader| match well(reader) {
            Ok(()) => true,
            Err(error) => {
                lost.push(error);
                false
            }
        });
    }

    /// Drops the readers that have failed since the last call.
    fn keep_the_sound(&mut self) {
        self.keep(|reader| reader.failed().map_or(Ok(()), Err));
    }
}

impl Emitter {
    /// Returns an emitter whose clock starts now. The run cannot continue without `vital`; any of the `readers` may fail.
    #[must_use]
    pub fn new(vital: Box<dyn Sink>, readers: Vec<Box<dyn Sink>>) -> Self {
        Self::with(vital, readers, Patience::default())
    }

    /// Like `new`, with custom limits on how long to wait for readers.
    pub(super) fn with(vital: Box<dyn Sink>, sinks: Vec<Box<dyn Sink>>, patience: Patience) -> Self {
        let (mut readers, mut lost) = (Vec::new(), Vec::new());
        for sink in sinks {
            match Queued::new(sink, patience) {
                Ok(reader) => readers.push(reader),
                Err(error) => lost.push(error),
            }
        }
        let inner = Inner { next: 0, vital, broken: None, readers, lost };
        Self { began: Instant::now(), inner: Mutex::new(inner), mask: None }
    }

    /// Hides secrets in the results of tasks and in messages. `mask` returns a text without its secrets, or `None` if there are none in it.
    #[must_use]
    pub fn masking(mut self, mask: impl Fn(&str) -> Option<String> + Send + Sync + 'static) -> Self {
        self.mask = Some(Box::new(mask));
        self
    }

    /// Reports to all sinks that this happened (or, for [`Kind::ActBegins`], is about to happen).
    ///
    /// Returns when the vital sink has written the event; the others follow shortly. After a failure of the vital sink, the others still receive
    /// events about what has ended, so that the operator sees the reason, but never the announcement of an act that must not start.
    ///
    /// # Errors
    /// When the vital sink cannot write this event, or has failed before.
    pub fn emit(&self, kind: Kind) -> Result<(), SinkError> {
        let mut kind = without_secrets(kind);
        if let Some(hide) = &self.mask {
            mask(&mut kind, hide);
        }
        let mut inner = self.lock();
        let (seq, at, elapsed) = (inner.next, jiff::Timestamp::now(), self.began.elapsed());
        let event = Arc::new(Event { seq, at, elapsed, kind });
        inner.next += 1;
        if inner.broken.is_none() {
            inner.broken = inner.vital.write(&event).err();
        }
        let must_not_begin = inner.broken.is_some() && matches!(event.kind, Kind::ActBegins { .. });
        if !must_not_begin && !inner.readers.is_empty() {
            let weight = weight(&event);
            inner.keep(|reader| reader.hand(&event, weight));
        }
        inner.broken.clone().map_or(Ok(()), Err)
    }

    /// Checks that the vital sink has written all events so far; needed before anything that starts without an event of its own.
    ///
    /// # Errors
    /// The error of the vital sink.
    pub fn stands(&self) -> Result<(), SinkError> {
        self.lock().broken.clone().map_or(Ok(()), Err)
    }

    /// Waits at the end of a run until the readers have written all events; at most 5 s for a reader that takes nothing.
    pub fn drain(&self) {
        let mut inner = self.lock();
        inner.readers.iter().for_each(Queued::drain);
        inner.keep_the_sound();
    }

    /// Returns the errors of the sinks that were dropped because they failed or did not keep up.
    #[must_use]
    pub fn lost(&self) -> Vec<SinkError> {
        let mut inner = self.lock();
        inner.keep_the_sound();
        inner.lost.clone()
    }

    /// Locks the state. A panic in one sink must not silence the others: poisoning is ignored, because every field stays valid.
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }
}

impl Drop for Emitter {
    /// Shows all reported events, however the run ended.
    fn drop(&mut self) {
        self.drain();
    }
}

/// Removes the contents of results that are marked as not to be logged, in case a module did not do so.
fn without_secrets(mut kind: Kind) -> Kind {
    match &mut kind {
        Kind::ItemEnded { result, item, .. } if is_secret(result) => {
            censor(result);
            *item = Value::String("(censored)".to_owned());
        }
        Kind::TaskEnded { result, diff, cause, .. } if is_secret(result) => {
            censor(result);
            diff.clear();
            *cause = None;
        }
        _ => {}
    }
    kind
}

/// Whether a result has the mark that Ansible sets for tasks with `no_log: true`.
fn is_secret(result: &Map<String, Value>) -> bool {
    result.get("_ansible_no_log").and_then(Value::as_bool).unwrap_or(false)
}

fn censor(result: &mut Map<String, Value>) {
    result.retain(|key, value| {
        value.is_boolean()
            && matches!(key.as_str(), "changed" | "failed" | "unreachable" | "skipped" | "_ansible_no_log")
    });
    result.insert("censored".to_owned(), Value::String("hidden because of no_log".to_owned()));
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;
    use crate::events::{Fault, Status};

    /// A sink that keeps its events, and fails from the event numbered `fails_from` on.
    struct Scripted {
        seen: Arc<Mutex<Vec<Event>>>,
        fails_from: u64,
    }

    impl Sink for Scripted {
        fn write(&mut self, event: &Event) -> Result<(), SinkError> {
            if event.seq >= self.fails_from {
                return Err(SinkError { sink: "scripted", detail: "full".to_owned(), fault: Fault::Disk });
            }
            self.seen.lock().unwrap().push(event.clone());
            Ok(())
        }
    }

    type Seen = Arc<Mutex<Vec<Event>>>;

    fn emitter(vital_fails: u64, reader_fails: u64) -> (Emitter, Seen, Seen) {
        let (vital, reader) = (Seen::default(), Seen::default());
        let first = Scripted { seen: Arc::clone(&vital), fails_from: vital_fails };
        let second = Scripted { seen: Arc::clone(&reader), fails_from: reader_fails };
        (Emitter::new(Box::new(first), vec![Box::new(second)]), vital, reader)
    }

    fn warning(text: &str) -> Kind {
        Kind::Warning { text: text.to_owned() }
    }

    fn act() -> Kind {
        Kind::ActBegins { host: "n1".to_owned(), act: "stop".to_owned() }
    }

    #[test]
    fn numbers_events_without_gaps() {
        let (emitter, vital, reader) = emitter(u64::MAX, u64::MAX);
        for _ in 0..3 {
            emitter.emit(warning("x")).unwrap();
        }
        emitter.drain();
        let numbers = |seen: &Seen| seen.lock().unwrap().iter().map(|e| e.seq).collect::<Vec<_>>();
        assert_eq!(numbers(&vital), [0, 1, 2]);
        assert_eq!(numbers(&reader), [0, 1, 2]);
    }

    /// A reader that fails does not end a run, and one that stops reading delays neither the run nor the end of its process.
    #[test]
    fn runs_without_a_terminal() {
        let (emitter, vital, reader) = emitter(u64::MAX, 1);
        for _ in 0..3 {
            emitter.emit(warning("x")).unwrap();
        }
        emitter.drain();
        assert_eq!(vital.lock().unwrap().len(), 3);
        assert_eq!(reader.lock().unwrap().len(), 1);
        assert_eq!(emitter.lost().len(), 1, "reported once, not at every event");
    }

    /// No act starts before its intent is on the disk.
    #[test]
    fn starts_no_act_without_a_journal_and_reports_why() {
        let (emitter, _, reader) = emitter(1, u64::MAX);
        emitter.emit(warning("before")).unwrap();
        assert_eq!(emitter.emit(act()).unwrap_err().fault, Fault::Disk);
        let halted = Kind::Halted { fault: Fault::Disk, reason: "full".to_owned(), next: "free space".to_owned() };
        assert!(emitter.emit(halted).is_err(), "a journal that has failed once stays failed");
        emitter.drain();
        let seen = reader.lock().unwrap();
        assert!(!seen.iter().any(|e| matches!(e.kind, Kind::ActBegins { .. })));
        assert!(seen.iter().any(|e| matches!(e.kind, Kind::Halted { .. })));
    }

    #[test]
    fn a_result_that_is_not_logged_has_no_cause() {
        let ended = serde_json::json!({
            "event": "task_ended", "host": "n1", "task": "t", "status": "failed", "changed": false, "diff": [],
            "result": {"_ansible_no_log": true}, "cause": {"host": "n1", "what": "hunter2"},
        });
        let shown = without_secrets(serde_json::from_value(ended).unwrap());
        assert!(matches!(shown, Kind::TaskEnded { cause: None, .. }));
    }

    #[test]
    fn no_sink_sees_what_the_mask_hides() {
        let (emitter, vital, reader) = emitter(u64::MAX, u64::MAX);
        let emitter = emitter.masking(|text| text.contains("hunter2").then(|| text.replace("hunter2", "***")));
        let result = serde_json::json!({"stdout": "it is hunter2", "list": [{"hunter2": 1}], "rc": 0});
        let Value::Object(result) = result else { unreachable!() };
        emitter
            .emit(Kind::TaskEnded {
                host: "hunter2".to_owned(),
                task: "say hunter2".to_owned(),
                status: Status::Ok,
                changed: false,
                fault: None,
                result,
                diff: Vec::new(),
                cause: None,
                delegated_to: None,
                place: String::new(),
            })
            .unwrap();
        emitter.drain();
        for seen in [vital, reader] {
            let text = serde_json::to_string(&seen.lock().unwrap()[0]).unwrap();
            assert_eq!((text.matches("hunter2").count(), text.matches("***").count()), (1, 3), "{text}");
            assert!(text.contains(r#""host":"hunter2""#), "{text}");
        }
    }

    /// A result marked `no_log` reaches no reader.
    #[test]
    fn no_sink_sees_a_result_marked_no_log() {
        let (emitter, vital, reader) = emitter(u64::MAX, u64::MAX);
        let result = serde_json::json!({"_ansible_no_log": true, "changed": true, "stdout": "hunter2"});
        emitter
            .emit(Kind::TaskEnded {
                host: "n1".to_owned(),
                task: "t".to_owned(),
                status: Status::Ok,
                changed: true,
                fault: None,
                result: result.as_object().unwrap().clone(),
                diff: vec![crate::events::Diff {
                    path: "/x".to_owned(),
                    before: String::new(),
                    after: "hunter2".to_owned(),
                }],
                cause: None,
                delegated_to: None,
                place: String::new(),
            })
            .unwrap();
        emitter.drain();
        for seen in [vital, reader] {
            let text = serde_json::to_string(&*seen.lock().unwrap()).unwrap();
            assert!(!text.contains("hunter2"), "{text}");
            assert!(text.contains("censored"), "{text}");
        }
    }
}
