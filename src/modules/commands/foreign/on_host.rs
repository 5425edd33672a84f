//! Does on a host what Ansible's code wants done there.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use crate::ansible::{Ansible, Ended, Host, Input, NotDone, Variables};
use crate::commands::command::LONGEST;
use crate::events::Fault;
use crate::playbook::{Scope, unrendered};
use crate::remote::{Attributes, Change, Probe, Python, PythonModule, Ran, RemotePath, RunOptions};
use crate::transport::Target;
use crate::{Call, Failure, refused};

/// The most that is copied from a host or to it at once.
const LARGEST: u64 = 1 << 30;

/// The Pythons that run on hosts and are idle.
#[derive(Default)]
struct Pythons {
    idle: Mutex<HashMap<String, Vec<Python>>>,
}

/// The host of a task.
pub(super) struct OnHost<'c> {
    name: &'c str,
    scope: &'c dyn Scope,
    probe: &'c Probe,
    change: Option<&'c Change>,
    ansible: &'c Ansible,
    pythons: Arc<Pythons>,
    interpreter: String,
    /// Why the host was lost or refused something, if it was.
    lost: Mutex<Option<Failure>>,
    has_run: AtomicBool,
}

impl<'c> OnHost<'c> {
    /// Returns the host of a call, whose modules run with this Python.
    pub(super) fn of(call: &'c Call<'_>, ansible: &'c Ansible, interpreter: String) -> Self {
        let pythons = call.fleet.kept().of::<Pythons>();
        let (name, change, lost) = (call.host, call.change.as_ref(), Mutex::default());
        let has_run = AtomicBool::default();
        Self { name, scope: call.scope, probe: &call.probe, change, ansible, pythons, interpreter, lost, has_run }
    }

    /// Whether Ansible's code has run a module or a command on the host.
    pub(super) fn has_run(&self) -> bool {
        self.has_run.load(Ordering::Relaxed)
    }

    /// Whether the host is this machine.
    pub(super) fn is_here(&self) -> bool {
        self.probe.host().place() == Target::HERE
    }

    /// Returns why the host was lost, if it was: Ansible only passes on what it was told.
    pub(super) fn lost(&self) -> Option<Failure> {
        self.lost.lock().take()
    }

    /// Notes why something failed, for the task's own result.
    fn not_done(&self, failure: Failure) -> NotDone {
        let msg = failure.msg.clone();
        let fault = failure.fault;
        if matches!(fault, Fault::Failed | Fault::Refused) {
            return NotDone::Refused(msg);
        }
        *self.lost.lock() = Some(failure);
        NotDone::Unreachable(msg)
    }

    /// Runs a command line: with permission to change the host, or in a check run, where Ansible's modules change nothing.
    async fn command(&self, line: &str, stdin: Option<Vec<u8>>) -> Result<Ran, Failure> {
        let options = RunOptions { stdin, deadline: Some(LONGEST), alone: true, ..RunOptions::default() };
        Ok(match self.change {
            Some(change) => change.shell(line, None, options).await?,
            None => self.probe.run_with(&["/bin/sh", "-c", line], options).await?,
        })
    }

    /// Runs a Python module in a Python that stays on the host.
    async fn module(&self, module: PythonModule) -> Result<Ran, Failure> {
        let probe = self.change.map_or(self.probe, Change::probe);
        let key = format!("{} {}", probe.identity(), self.interpreter);
        // One that was idle may have been ended meanwhile; a new one that ends at once does not work.
        loop {
            let idle = self.pythons.idle.lock().get_mut(&key).and_then(Vec::pop);
            let (mut python, is_new) = match idle {
                Some(python) if python.is_alive() => (python, false),
                Some(_) => continue,
                None => (probe.python(&self.interpreter)?, true),
            };
            let data = match python.lacks(&module.archive) {
                true => {
                    Some(self.ansible.archive(&module.archive).await.map_err(|trouble| refused(self.name, trouble))?)
                }
                false => None,
            };
            match python.run(probe, &module, data.as_deref(), LONGEST).await? {
                Some(ran) => {
                    // One with a mark serves only its own task.
                    if !probe.host().has_mark() {
                        self.pythons.idle.lock().entry(key).or_default().push(python);
                    }
                    return Ok(ran);
                }
                None if is_new => {
                    let what = format!("{} ended before it ran a module", self.interpreter);
                    return Err(Failure::on(Fault::Failed, self.name, what));
                }
                None => {}
            }
        }
    }

    async fn copy_there(&self, source: PathBuf, dest: &str) -> Result<(), Failure> {
        let local = |error: std::io::Error| refused(self.name, format!("{}: {error}", source.display()));
        let size = tokio::fs::metadata(&source).await.map_err(local)?.len();
        if size > LARGEST {
            return Err(refused(self.name, format!("{}: larger than 1 GiB", source.display())));
        }
        let bytes = tokio::fs::read(&source).await.map_err(local)?;
        if let Some(change) = self.change {
            let path = RemotePath::from_absolute(dest)
                .ok_or_else(|| refused(self.name, format!("{dest} is not an absolute path")))?;
            return Ok(change.write(&path, &bytes, &Attributes::default()).await?);
        }
        // Into the folder that Ansible's code has made for this task.
        let ran = self.probe.script("copy a file", r#"cat >"$1""#, &[dest], Some(bytes)).await?;
        if ran.success() { Ok(()) } else { Err(refused(self.name, ran.words())) }
    }

    async fn copy_here(&self, source: &str, dest: PathBuf) -> Result<(), Failure> {
        let file = tokio::fs::File::create(&dest).await;
        let file = file.map_err(|error| refused(self.name, format!("{}: {error}", dest.display())))?;
        let streamed = self.probe.stream("read a file", r#"exec cat "$1""#, &[source], file, LONGEST, LARGEST).await?;
        if streamed.ran.success() { Ok(()) } else { Err(refused(self.name, streamed.ran.words())) }
    }
}

impl Host for OnHost<'_> {
    fn run(&self, command: String, input: Input) -> BoxFuture<'_, Result<Ended, NotDone>> {
        self.has_run.store(true, Ordering::Relaxed);
        Box::pin(async move {
            let ran = match input {
                Input::Module { archive, script } => self.module(PythonModule { archive, script }).await,
                Input::Bytes(bytes) => self.command(&command, Some(bytes)).await,
                Input::Empty => self.command(&command, None).await,
            };
            let Ran { rc, stdout, stderr, .. } = ran.map_err(|failure| self.not_done(failure))?;
            Ok(Ended { rc: rc.into(), stdout, stderr })
        })
    }

    fn put(&self, source: PathBuf, dest: String) -> BoxFuture<'_, Result<(), NotDone>> {
        Box::pin(async move { self.copy_there(source, &dest).await.map_err(|failure| self.not_done(failure)) })
    }

    fn fetch(&self, source: String, dest: PathBuf) -> BoxFuture<'_, Result<(), NotDone>> {
        Box::pin(async move { self.copy_here(&source, dest).await.map_err(|failure| self.not_done(failure)) })
    }

    fn variables(&self, host: Option<&str>) -> Option<Variables> {
        host.map_or_else(|| Some(unrendered(self.scope)), |host| self.scope.of_host(host))
    }
}
