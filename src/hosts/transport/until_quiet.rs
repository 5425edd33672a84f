//! Runs a command that may leave a child with its output open, on a channel of its own.

use std::sync::Arc;

use super::hearing::{Ear, Marks};
use super::lingering::Lingering;
use super::session::{Drain, Exec, ExecError, ExitStatus, Output, Session};

/// Runs the command until its channel closes, or until it has printed `end` with its exit code on both outputs and they are quiet. Keeps at most
/// `caps` bytes of them, and also returns the channel if it is still open.
///
/// # Errors
/// If the command's result is unknown.
pub(crate) async fn exec_until_quiet(
    session: Arc<dyn Session>,
    exec: Exec,
    end: String,
    caps: [usize; 2],
) -> Result<(Output, Option<Lingering>), ExecError> {
    let ear = Arc::new(Ear::default());
    ear.listen(&Marks { begin: String::new(), end }, caps);
    let exec = Exec { stdout: Drain::Stream(ear.writer(0)), stderr: Drain::Stream(ear.writer(1)), ..exec };
    let host = session.host().to_owned();
    let lost = |detail: &str| ExecError::Lost { host: host.clone(), detail: detail.to_owned(), started: true };
    let mut task = tokio::spawn(async move { session.exec(exec).await });
    let channel = Lingering::new(Arc::clone(&ear), task.abort_handle());
    let closed = tokio::select! {
        biased;
        closed = &mut task => Some(closed.map_err(|error| lost(&error.to_string()))??),
        () = ear.answered() => None,
    };
    let heard = ear.heard().ok_or_else(|| lost("its output was not read"))?;
    let status = heard.code.map(ExitStatus::Code).or_else(|| Some(closed.as_ref()?.status.clone()));
    let status = status.ok_or_else(|| lost("the two outputs report different results of one command"))?;
    let ((mut stdout, stdout_dropped), (mut stderr, stderr_dropped)) = (heard.stdout, heard.stderr);
    let channel = closed.is_none().then_some(channel);
    // A session may return an output instead of streaming it.
    if let Some(closed) = closed {
        stdout.extend(closed.stdout);
        stderr.extend(closed.stderr);
    }
    Ok((Output { status, stdout, stderr, stdout_dropped, stderr_dropped }, channel))
}
