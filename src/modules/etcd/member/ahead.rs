//! The look at the next member while the last one has to stay calm. It changes and decides nothing: the guard, the look at all members and the host's
//! own checks follow in the member's turn, as ever.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::{Map, Value};

use crate::etcd::cluster::peers;
use crate::{Call, etcd_rules};

use super::Roll;
use super::look::Look;

/// How old a look may be when the member's turn begins. Between the two are the rest of the calm and the guard's question.
const FRESH: Duration = Duration::from_secs(10);

/// The look at the next member.
#[derive(Default)]
struct Ahead(Mutex<Option<Taken>>);

struct Taken {
    host: String,
    /// The arguments that it was taken with.
    args: Map<String, Value>,
    ended: Instant,
    look: Look,
}

/// Returns the look that was taken ahead of this call, if it still holds: for the same arguments, and the same process of the member.
pub(super) async fn look(call: &Call<'_>) -> Option<Look> {
    let taken = call.fleet.kept().of::<Ahead>().0.lock().take()?;
    let fits = taken.host == call.host && taken.args == call.args && taken.ended.elapsed() < FRESH;
    let look = taken.look;
    let now = if fits { call.probe.unit(&look.facts.unit).await.ok()? } else { return None };
    let same = now.invocation_id().is_some() && now.invocation_id() == look.facts.state.invocation_id();
    (same && now.main_pid() == Some(look.facts.pid)).then_some(look)
}

impl Roll<'_> {
    /// Looks at the member that is most likely next. Whatever fails is found again in that member's turn, and reported there.
    pub(super) async fn look_ahead(&self) {
        let Some(host) = self.next_host() else { return };
        let Ok(probe) = self.call.fleet.probe(&host).await else { return };
        let call = Call {
            host: &host,
            module: self.call.module,
            args: self.call.args.clone(),
            probe,
            change: None,
            fleet: self.call.fleet,
            scope: self.call.scope,
            templates: self.call.templates,
            playbook_dir: self.call.playbook_dir,
            run_dir: self.call.run_dir.clone(),
            run: self.call.run,
            attempt: 1,
            resumes: self.call.resumes,
            diff: self.call.diff,
            verbosity: self.call.verbosity,
            written: self.call.written,
            stopping: self.call.stopping,
            say: self.call.say,
        };
        let Ok(mut look) = Box::pin(Look::at(&call, &self.to)).await else { return };
        // The member that is still starting is part of the look.
        if look.survey.facts.values().any(Result::is_err) {
            return;
        }
        look.sent = peers::sent_by_now(&look.survey, &host, &self.to).await;
        let args = call.args;
        let ended = Instant::now();
        *self.call.fleet.kept().of::<Ahead>().0.lock() = Some(Taken { host, args, ended, look });
    }

    /// Returns the host that the guard will most likely choose: a member that did not run the new version before this turn, the leader last.
    fn next_host(&self) -> Option<String> {
        let waits = |host: &String| {
            *host != self.call.host
                && matches!(self.seen.hosts.get(host), Some(Ok(member)) if member.version.server != self.to)
        };
        let remaining: Vec<String> = self.call.fleet.hosts().into_iter().filter(waits).collect();
        etcd_rules::next(&self.seen, &remaining).map(|(host, _)| host.to_owned())
    }
}
