//! A reader behind a queue, with a thread that writes to it, so that the run waits for no terminal, pager or log collector.

use std::collections::VecDeque;
use std::io::Write;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use super::{Event, Fault, Sink, SinkError};

/// Limits on how much may be queued for a reader, and on how long to wait for it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Patience {
    /// Maximum size of the queued events, in bytes of JSON. Up to this size plus one event is kept in memory for a reader that takes nothing.
    pub(super) room: usize,
    /// Maximum time for a reader to free half of the queue once it is full. A reader that has already taken nothing for that long is dropped
    /// at once.
    pub(super) full: Duration,
    /// Maximum time that a reader may take nothing at the end of the run.
    pub(super) last: Duration,
}

impl Default for Patience {
    /// A rolling play on three members over one minor writes 57 KiB (seen in the lab 2026-11-27), so a pager left on its first page or a stopped
    /// terminal does not fill 16 MiB, and the run never waits for it. Only answers of hosts by the megabyte fill the queue; the run then waits for
    /// a reader that is reading, so that the reader loses nothing. 10 s are enough for a collector that is restarted, and less than the 15 s between
    /// two renewals of a lock. At the end the operator is waiting for the exit code.
    fn default() -> Self {
        Self { room: 16 << 20, full: Duration::from_secs(10), last: Duration::from_secs(5) }
    }
}

/// How long a reader lets events gather once it was woken. Each time that it is woken costs as much as writing an event, and with many hosts, hundreds of
/// events arrive in such a time. The delay is too short to be noticed.
const GATHERS: Duration = Duration::from_millis(10);

/// Returns the size of an event as JSON, in bytes.
pub(super) fn weight(event: &Event) -> usize {
    let mut counted = Counted(0);
    // An event that cannot be encoded counts as far as it could be; its sink reports the error.
    let _ = serde_json::to_writer(&mut counted, event);
    counted.0
}

struct Counted(usize);

impl Write for Counted {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0 += bytes.len();
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// A reader and its queue; when this is dropped, the thread ends with the queue.
pub(super) struct Queued {
    name: &'static str,
    patience: Patience,
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    changed: Condvar,
}

#[derive(Default)]
struct Queue {
    /// The events that are not written yet, each with its size; the first one is being written.
    waiting: VecDeque<(Arc<Event>, usize)>,
    /// The total size of the waiting events.
    weight: usize,
    /// The number of events written.
    taken: u64,
    /// When the writing of the first event started.
    since: Option<Instant>,
    /// The error after which nothing more is written.
    failed: Option<SinkError>,
    /// Whether no more events will follow.
    closed: bool,
    /// Whether the reader's thread waits for an event.
    idle: bool,
    /// Whether the run waits for the reader.
    awaited: bool,
}

impl Queue {
    /// Stops writing, and drops all waiting events.
    fn fail(&mut self, error: SinkError) {
        self.failed.get_or_insert(error);
        self.waiting.clear();
        self.weight = 0;
    }
}

impl Shared {
    /// Locks the queue; a panic of the sink leaves every field valid.
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes the events until the queue is closed or the sink fails.
    fn serve(&self, name: &'static str, mut sink: Box<dyn Sink>) {
        while let Some(event) = self.first() {
            let written = catch_unwind(AssertUnwindSafe(|| sink.write(&event)));
            let panicked =
                || SinkError { sink: name, detail: "it panicked, which is a bug".to_owned(), fault: Fault::Bug };
            self.took(written.unwrap_or_else(|_| Err(panicked())));
        }
    }

    /// Waits for the first event in the queue; `None` if no more events will follow.
    fn first(&self) -> Option<Arc<Event>> {
        let mut queue = self.lock();
        loop {
            match queue.waiting.front() {
                Some((event, _)) => return Some(Arc::clone(event)),
                None if queue.closed || queue.failed.is_some() => return None,
                None => {
                    queue.idle = true;
                    queue = self.changed.wait(queue).unwrap_or_else(PoisonError::into_inner);
                    if !queue.awaited && !queue.closed {
                        let gathered = self.changed.wait_timeout(queue, GATHERS);
                        queue = gathered.unwrap_or_else(PoisonError::into_inner).0;
                    }
                }
            }
        }
    }

    fn took(&self, written: Result<(), SinkError>) {
        let mut queue = self.lock();
        queue.taken += 1;
        queue.since = Some(Instant::now());
        if let Some((_, weight)) = queue.waiting.pop_front() {
            queue.weight -= weight;
        }
        if let Err(error) = written {
            queue.fail(error);
        }
        if std::mem::take(&mut queue.awaited) {
            self.changed.notify_all();
        }
    }
}

impl Queued {
    /// Starts the reader's thread.
    ///
    /// # Errors
    /// When this machine cannot start another thread.
    pub(super) fn new(sink: Box<dyn Sink>, patience: Patience) -> Result<Self, SinkError> {
        let name = sink.name();
        let shared = Arc::new(Shared::default());
        let served = Arc::clone(&shared);
        let thread = std::thread::Builder::new().name(name.to_owned()).spawn(move || served.serve(name, sink));
        thread.map_err(|error| SinkError {
            sink: name,
            detail: format!("cannot start a thread: {error}"),
            fault: Fault::Disk,
        })?;
        Ok(Self { name, patience, shared })
    }

    /// Puts an event into the queue; if the queue is full, waits for the reader first.
    ///
    /// # Errors
    /// When the reader failed, or was dropped because it does not keep up.
    pub(super) fn hand(&self, event: &Arc<Event>, weight: usize) -> Result<(), SinkError> {
        let mut queue = self.shared.lock();
        if queue.weight >= self.patience.room {
            queue = self.half_free(queue);
        }
        if let Some(error) = &queue.failed {
            return Err(error.clone());
        }
        if queue.waiting.is_empty() {
            queue.since = Some(Instant::now());
        }
        queue.waiting.push_back((Arc::clone(event), weight));
        queue.weight += weight;
        if std::mem::take(&mut queue.idle) {
            self.shared.changed.notify_all();
        }
        Ok(())
    }

    /// Waits until half of the queue is free, or drops the reader.
    fn half_free<'q>(&self, mut queue: MutexGuard<'q, Queue>) -> MutexGuard<'q, Queue> {
        let begun = Instant::now();
        while queue.failed.is_none() && queue.weight > self.patience.room / 2 {
            let stalled = queue.since.map(|since| since.elapsed()).unwrap_or_default();
            queue = self.wait(queue, begun.elapsed().max(stalled), self.patience.full);
        }
        queue
    }

    /// Waits for a change; drops the reader if this has taken too long.
    fn wait<'q>(&self, mut queue: MutexGuard<'q, Queue>, waited: Duration, limit: Duration) -> MutexGuard<'q, Queue> {
        if waited >= limit {
            let (left, seconds) = (queue.waiting.len(), limit.as_secs_f64());
            let detail = format!("does not keep up: after {seconds} s, {left} events are still waiting");
            queue.fail(SinkError { sink: self.name, detail, fault: Fault::Disk });
            return queue;
        }
        queue.awaited = true;
        self.shared.changed.notify_all();
        let woken = self.shared.changed.wait_timeout(queue, limit - waited);
        woken.unwrap_or_else(PoisonError::into_inner).0
    }

    /// Waits until all events are written; drops a reader that takes nothing for too long.
    pub(super) fn drain(&self) {
        let mut queue = self.shared.lock();
        let (mut taken, mut since) = (queue.taken, Instant::now());
        while !queue.waiting.is_empty() {
            if queue.taken != taken {
                (taken, since) = (queue.taken, Instant::now());
            }
            queue = self.wait(queue, since.elapsed(), self.patience.last);
        }
    }

    /// Returns the error after which nothing more is written, if any.
    pub(super) fn failed(&self) -> Option<SinkError> {
        self.shared.lock().failed.clone()
    }
}

impl Drop for Queued {
    fn drop(&mut self) {
        self.shared.lock().closed = true;
        self.shared.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{Receiver, Sender, channel};

    use super::*;
    use crate::events::{Emitter, Kind};

    /// A sink that keeps the numbers of its events; it takes each one when it receives from the gate, or once the gate is dropped.
    struct Gated {
        gate: Receiver<()>,
        seen: Arc<Mutex<Vec<u64>>>,
    }

    impl Sink for Gated {
        fn write(&mut self, event: &Event) -> Result<(), SinkError> {
            let _ = self.gate.recv();
            self.seen.lock().unwrap().push(event.seq);
            Ok(())
        }

        fn name(&self) -> &'static str {
            "gated"
        }
    }

    type Seen = Arc<Mutex<Vec<u64>>>;

    fn gated() -> (Sender<()>, Gated, Seen) {
        let (open, gate) = channel();
        let seen = Seen::default();
        (open, Gated { gate, seen: Arc::clone(&seen) }, seen)
    }

    /// A sink that takes everything.
    struct Open;

    impl Sink for Open {
        fn write(&mut self, _: &Event) -> Result<(), SinkError> {
            Ok(())
        }
    }

    /// A sink that panics.
    struct Panics;

    impl Sink for Panics {
        fn write(&mut self, _: &Event) -> Result<(), SinkError> {
            panic!("as intended")
        }
    }

    const QUICK: Patience = Patience { room: 4096, full: Duration::from_millis(200), last: Duration::from_millis(100) };

    fn tell(emitter: &Emitter, times: usize) {
        for _ in 0..times {
            emitter.emit(Kind::Warning { text: "x".repeat(100) }).unwrap();
        }
    }

    #[test]
    fn a_stalled_reader_delays_nobody_and_is_dropped_at_the_end() {
        let (open, sink, seen) = gated();
        let emitter =
            Emitter::with(Box::new(Open), vec![Box::new(sink)], Patience { last: QUICK.last, ..Patience::default() });
        let begun = Instant::now();
        tell(&emitter, 1000);
        assert!(begun.elapsed() < Duration::from_secs(5), "{:?}", begun.elapsed());
        assert_eq!((seen.lock().unwrap().len(), emitter.lost().len()), (0, 0), "it may continue to read");
        emitter.drain();
        let lost = emitter.lost();
        assert_eq!(lost.len(), 1);
        assert_eq!(lost[0].to_string(), "gated: does not keep up: after 0.1 s, 1000 events are still waiting");
        drop(open);
    }

    #[test]
    fn the_queue_of_a_stalled_reader_is_limited() {
        let (open, sink, _) = gated();
        let reader = Queued::new(Box::new(sink), QUICK).unwrap();
        let event = Event { seq: 0, at: jiff::Timestamp::UNIX_EPOCH, elapsed: Duration::ZERO, kind: Kind::Unknown };
        let event = Arc::new(event);
        let taken = (0..100).take_while(|_| reader.hand(&event, 1000).is_ok()).count();
        assert_eq!(taken, 5, "4096 bytes, and the event that exceeds them");
        assert!(reader.failed().is_some());
        assert_eq!(reader.shared.lock().waiting.len(), 0);
        drop(open);
    }

    #[test]
    fn a_reader_that_stalled_long_ago_is_not_waited_for_when_its_queue_is_full() {
        let (open, sink, _) = gated();
        let emitter = Emitter::with(Box::new(Open), vec![Box::new(sink)], QUICK);
        tell(&emitter, 1);
        std::thread::sleep(QUICK.full);
        let begun = Instant::now();
        tell(&emitter, 100);
        assert!(begun.elapsed() < QUICK.full, "{:?}", begun.elapsed());
        assert_eq!(emitter.lost().len(), 1);
        drop(open);
    }

    #[test]
    fn a_slow_reader_gets_everything_in_order() {
        let (open, sink, seen) = gated();
        let patience = Patience { full: Duration::from_secs(60), last: Duration::from_secs(60), ..QUICK };
        let emitter = Emitter::with(Box::new(Open), vec![Box::new(sink)], patience);
        let reads = std::thread::spawn(move || {
            while open.send(()).is_ok() {
                std::thread::sleep(Duration::from_millis(1));
            }
        });
        tell(&emitter, 300);
        emitter.drain();
        assert_eq!(*seen.lock().unwrap(), (0..300).collect::<Vec<u64>>());
        assert_eq!(emitter.lost(), []);
        drop(emitter);
        reads.join().unwrap();
    }

    #[test]
    fn a_panicking_reader_does_not_affect_the_others() {
        let (open, sink, seen) = gated();
        drop(open);
        let emitter = Emitter::with(Box::new(Open), vec![Box::new(Panics), Box::new(sink)], QUICK);
        tell(&emitter, 3);
        emitter.drain();
        assert_eq!((emitter.lost().len(), seen.lock().unwrap().len()), (1, 3));
    }
}
