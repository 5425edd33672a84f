//! A Python that stays on a host and runs one module of Ansible after the other: most of a module's time goes into the start of Python otherwise.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;

use crate::remote::host::job::{NOISE_CAP, OUTPUT_CAP, one_line};
use crate::remote::shell::{self, Interpreter};
use crate::remote::{Probe, Ran, RemoteError, RemotePath};
use crate::transport::{ExitStatus, Marks, Resident, Unanswered};

/// The program that runs the modules.
const PROGRAM: &str = include_str!("python.py");

/// The most that a module may print: facts of a large host have some megabytes.
const MOST: usize = 64 * OUTPUT_CAP;

/// A module to run.
#[derive(Clone, Debug)]
pub struct PythonModule {
    /// The name of the archive with its code.
    pub archive: String,
    /// A script, in which `@ARCHIVE@` stands for the archive's path.
    pub script: String,
}

/// A running Python.
pub struct Python {
    resident: Resident,
    /// What goes before the first call.
    first: Vec<u8>,
    /// The archives that it has.
    has: HashSet<String>,
}

impl Probe {
    /// Starts a Python as the user that the probe acts as.
    ///
    /// # Errors
    /// When there are no random numbers.
    pub fn python(&self, interpreter: &str) -> Result<Python, RemoteError> {
        let host = self.host();
        let Some(nonce) = shell::nonce() else {
            return Err(host.refused("start Python", "no random numbers available"));
        };
        let python = Interpreter { name: interpreter, inherited: host.inherited(), mark: host.mark.as_deref() };
        let framed = shell::python(host.acting(), &python, PROGRAM, &nonce);
        let resident = Resident::begin(Arc::clone(&host.session), framed.command, framed.prompt);
        Ok(Python { resident, first: framed.text, has: HashSet::new() })
    }

    /// Returns who the probe acts as, and where: a Python serves only the same.
    #[must_use]
    pub fn identity(&self) -> String {
        let host = self.host();
        format!("{} {}{}", host.place(), host.acts_as(), host.mark.as_deref().unwrap_or_default())
    }
}

impl Python {
    /// Whether the archive must be sent with the next call.
    #[must_use]
    pub fn lacks(&self, archive: &str) -> bool {
        !self.has.contains(archive)
    }

    /// Whether it can still be used.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        !self.resident.has_ended()
    }

    /// Runs a module in the probe's folder and with its environment; `data` is its archive in base64, if Python lacks it. `None` means that Python had ended, and nothing was done.
    ///
    /// # Errors
    /// When the module's end was not seen, and Python can no longer be used; or when the run has lost the lock that it needs to change the host.
    pub async fn run(
        &mut self,
        probe: &Probe,
        module: &PythonModule,
        data: Option<&str>,
        deadline: Duration,
    ) -> Result<Option<Ran>, RemoteError> {
        let Some(nonce) = shell::nonce() else { return Ok(None) };
        let marks = Marks { begin: format!("{nonce}-start\n"), end: format!("{nonce}-done ") };
        let environment: serde_json::Map<String, serde_json::Value> =
            probe.host().environment.iter().map(|(name, value)| (name.clone(), value.as_str().into())).collect();
        let (fence, lost) = (probe.host().fence.as_ref(), format!("{nonce}-fenced\n"));
        let lock = fence.map(|fence| json!({ "path": fence.path.as_str(), "run": fence.run, "lost": lost }));
        let call = json!({
            "begin": marks.begin, "end": marks.end, "archive": module.archive, "data": data, "script": module.script,
            "environment": environment, "folder": probe.host().folder.as_ref().map(RemotePath::as_str), "lock": lock,
        });
        probe.host().tells();
        let is_new = !self.first.is_empty();
        let text = [std::mem::take(&mut self.first), format!("{call}\n").into_bytes()].concat();
        let answer = self.resident.ask(&text, &marks, [MOST + NOISE_CAP; 2], deadline).await;
        probe.host().warn_if_logged(|mark| is_new && self.resident.began_with(mark));
        match answer {
            Ok(output) => {
                self.has.insert(module.archive.clone());
                let own = |bytes: &[u8]| bytes.strip_prefix(marks.begin.as_bytes()).unwrap_or(bytes).to_vec();
                let ExitStatus::Code(code) = output.status else { return Ok(None) };
                let cut = output.stdout_dropped + output.stderr_dropped > 0;
                let (stdout, stderr) = (own(&output.stdout), own(&output.stderr));
                if let Some(fence) = fence.filter(|_| stderr == lost.as_bytes()) {
                    return Err(probe.host().fenced_off(fence, "run a module"));
                }
                Ok(Some(Ran { rc: i32::try_from(code).unwrap_or(-1), stdout, stderr, cut }))
            }
            Err(Unanswered::NotBegun)
                if is_new && probe.host().user().is_some() && !self.resident.began_with("-begin\n") =>
            {
                Err(probe.host().not_become(&one_line(&self.resident.first_words())))
            }
            Err(Unanswered::NotBegun) => Ok(None),
            Err(Unanswered::Lost(error)) => Err(probe.host().of_exec(error, "run a module", deadline)),
        }
    }
}
