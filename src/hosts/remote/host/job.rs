//! One command on a host, from its frame to its own output.

use std::sync::Arc;
use std::time::{Duration, Instant};

use memchr::memmem;
use tokio::io::AsyncReadExt;

use crate::remote::shell::{self, Program};
use crate::remote::sink::{Sink, SinkHandle};
use crate::remote::{RemoteError, RemoteHost, RemotePath};
use crate::transport::{Drain, Exec, ExecError, ExitStatus, Lingering, Output, Stdin, exec_until_quiet};

/// How much standard output is kept by default; what a module registers or shows is far below it.
pub(in crate::remote) const OUTPUT_CAP: usize = 1024 * 1024;
/// How much standard error is kept by default.
const STDERR_CAP: usize = 256 * 1024;
/// What a login shell, a banner or sudo's lecture may print before the command itself starts.
pub(in crate::remote) const NOISE_CAP: usize = 64 * 1024;

/// How a command on a host ended, with what it printed.
#[derive(Clone, Debug)]
pub struct Ran {
    /// Its exit code; 128 + n if signal n ended it. Codes that no Linux process can have become -1.
    pub rc: i32,
    /// Standard output, which is the host's data.
    pub stdout: Vec<u8>,
    /// Standard error, which is the host's data.
    pub stderr: Vec<u8>,
    /// Whether either of them was cut at the cap.
    pub cut: bool,
}

/// How to run a command. By default it has an empty input, the login folder, the host's deadline and 1 MiB of output.
#[derive(Clone, Debug, Default)]
pub struct RunOptions {
    /// Its standard input.
    pub stdin: Option<Vec<u8>>,
    /// The folder in which the command starts.
    pub chdir: Option<RemotePath>,
    /// The time limit from the request to the exit status.
    pub deadline: Option<Duration>,
    /// How many bytes of standard output are kept.
    pub cap: Option<usize>,
    /// Whether it is an operator's command, which may leave something behind that keeps printing. That belongs to its output until it is quiet for a second, and
    /// never to that of later commands. Unless it is one of quorate's own scripts, it has the `PATH` of the login.
    pub alone: bool,
}

impl Ran {
    /// Whether the exit code is 0.
    #[must_use]
    pub fn success(&self) -> bool {
        self.rc == 0
    }

    /// The last lines of standard error (or else of standard output) on one line, for a message; still the host's data.
    #[must_use]
    pub fn words(&self) -> String {
        let said = if self.stderr.trim_ascii().is_empty() { &self.stdout } else { &self.stderr };
        // 400 characters fit under an error on a terminal of 100 columns.
        let line = one_line(said);
        let skip = line.chars().count().saturating_sub(400);
        if line.is_empty() { format!("exit code {}", self.rc) } else { line.chars().skip(skip).collect() }
    }
}

/// A host's text on one line; characters that would control a terminal are shown as escapes.
pub(in crate::remote) fn one_line(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let line = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("; ");
    line.chars().map(|c| if c.is_control() { c.escape_default().to_string() } else { c.to_string() }).collect()
}

/// One command to run on a host.
pub(in crate::remote) struct Job<'a> {
    /// Its purpose, in messages: "read /etc/x".
    pub(in crate::remote) act: &'a str,
    pub(in crate::remote) argv: Vec<&'a str>,
    pub(in crate::remote) chdir: Option<&'a RemotePath>,
    pub(in crate::remote) stdin: Stdin,
    pub(in crate::remote) deadline: Option<Duration>,
    pub(in crate::remote) cap: usize,
    /// How much standard error is kept.
    pub(in crate::remote) error_cap: usize,
    /// Whether it is an operator's command, which may leave something behind that keeps printing.
    pub(in crate::remote) alone: bool,
    /// Whether it is a script that ends by itself, since it only asks the kernel about names. It then needs no time limit on the host.
    pub(in crate::remote) brief: bool,
    /// The script in `argv`, if it is one of quorate's own.
    script: Option<&'static str>,
}

impl<'a> Job<'a> {
    /// `argv` with no input and the usual limits.
    pub(in crate::remote) fn new(act: &'a str, argv: Vec<&'a str>) -> Self {
        Self {
            act,
            argv,
            chdir: None,
            stdin: Stdin::Empty,
            deadline: None,
            cap: OUTPUT_CAP,
            error_cap: STDERR_CAP,
            alone: false,
            brief: false,
            script: None,
        }
    }

    /// A fixed POSIX sh text with positional parameters; `$0`, which `ps` shows, states its purpose.
    pub(in crate::remote) fn script(act: &'a str, text: &'static str, args: &[&'a str]) -> Self {
        let mut argv = vec!["/bin/sh", "-c", text, act];
        argv.extend_from_slice(args);
        Self { script: Some(text), ..Self::new(act, argv) }
    }

    /// Applies the caller's options.
    pub(in crate::remote) fn with(mut self, options: &'a RunOptions) -> Self {
        if let Some(bytes) = &options.stdin {
            self.stdin = Stdin::Bytes(bytes.clone());
        }
        self.chdir = options.chdir.as_ref();
        self.deadline = options.deadline;
        self.cap = options.cap.unwrap_or(self.cap);
        self.alone = options.alone;
        self
    }

    /// A copy to run again; `None` if the command must not run twice: an operator's command, or one whose input is used up.
    fn again(&self) -> Option<Self> {
        let stdin = match &self.stdin {
            Stdin::Empty => Stdin::Empty,
            Stdin::Bytes(bytes) => Stdin::Bytes(bytes.clone()),
            Stdin::Stream(_) => return None,
        };
        let argv = self.argv.clone();
        (!self.alone).then_some(Self { stdin, argv, ..*self })
    }

    pub(in crate::remote) fn brief(self) -> Self {
        Self { brief: true, ..self }
    }

    pub(in crate::remote) fn cap(mut self, cap: usize) -> Self {
        self.cap = cap;
        self
    }
}

/// The text, cut to `cap` bytes: a longer text loses its middle.
fn both_ends(text: &[u8], cap: usize) -> Vec<u8> {
    let behind = text.len().saturating_sub(cap / 2).max(cap - cap / 2);
    let head = text.get(..cap - cap / 2).unwrap_or(text);
    [head, text.get(behind..).unwrap_or_default()].concat()
}

impl RemoteHost {
    /// Runs the command and waits for its end. A question that is lost with its connection is asked again, if the session allows it.
    pub(in crate::remote) async fn perform(&self, job: Job<'_>) -> Result<Ran, RemoteError> {
        let (first, mut asked, mut job) = (Instant::now(), 0, job);
        loop {
            let again = if self.repeats { job.again() } else { None };
            asked += 1;
            let ran = self.perform_once(job).await;
            let (Err(RemoteError::Exec(lost @ ExecError::Lost { .. })), Some(again)) = (&ran, again) else {
                return ran;
            };
            if !self.session.again(lost, asked, first).await {
                return ran;
            }
            job = again;
        }
    }

    async fn perform_once(&self, job: Job<'_>) -> Result<Ran, RemoteError> {
        let stdout = Drain::Capture { cap: job.cap.saturating_add(NOISE_CAP) };
        let (act, cap, error_cap) = (job.act, job.cap, job.error_cap);
        let (nonce, output) = self.exec(job, |_| stdout).await?;
        let mut ran = self.own(act, &nonce, output, error_cap)?;
        let Some(own) = after(&ran.stdout, &format!("{nonce}-start\n")) else {
            return Err(self.answer(act, "the login shell printed too much before the command's own output"));
        };
        ran.cut |= own.len() > cap;
        ran.stdout = both_ends(own, cap);
        Ok(ran)
    }

    /// Runs the command, with its standard output going into `sink`.
    pub(in crate::remote) async fn perform_into(
        &self,
        job: Job<'_>,
        sink: Sink,
    ) -> Result<(Ran, u64, String), RemoteError> {
        let (act, error_cap) = (job.act, job.error_cap);
        let mut handle: Option<SinkHandle> = None;
        let ended = self
            .exec(job, |nonce| {
                let (framed, kept) = sink.framed(&format!("{nonce}-start\n"));
                handle = Some(kept);
                Drain::Stream(Box::new(framed))
            })
            .await;
        // This check comes first: to the transport it looks as if the sink had failed.
        let too_many = |handle: &SinkHandle| {
            let (most, came) = handle.too_many()?;
            Some(self.answer(act, format!("expected {most} bytes, found {came} or more")))
        };
        if let Some(error) = handle.as_ref().and_then(too_many) {
            return Err(error);
        }
        let (nonce, output) = ended?;
        let ran = self.own(act, &nonce, output, error_cap)?;
        let Some(handle) = handle else { return Err(self.answer(act, "no output was requested")) };
        let finished = handle.finish().await;
        let (bytes, sha256) = finished.map_err(|error| too_many(&handle).unwrap_or_else(|| self.local(&error)))?;
        Ok((ran, bytes, sha256))
    }

    async fn exec(&self, job: Job<'_>, stdout: impl FnOnce(&str) -> Drain) -> Result<(String, Output), RemoteError> {
        let Some(nonce) = shell::nonce() else { return Err(self.refused(job.act, "no random numbers available")) };
        let deadline = job.deadline.unwrap_or(self.deadline);
        let (chdir, folder) = (job.chdir.map(RemotePath::as_str), self.folder.as_ref().map(RemotePath::as_str));
        let fence = self.fence.as_ref().map(|fence| (fence.path.as_str(), fence.run.as_str()));
        let program = Program {
            argv: job.argv,
            environment: &self.environment,
            chdir,
            folder,
            deadline,
            fence,
            brief: job.brief,
            script: job.script,
            inherited: self.inherited(),
            is_operators: job.alone,
            mark: self.mark.as_deref(),
        };
        if let Some(fault) = program.fault(self.acting()) {
            return Err(self.refused(job.act, fault));
        }
        self.tells();
        let (stdout, error_cap) = (stdout(&nonce), job.error_cap + NOISE_CAP);
        let told_path = program.environment.iter().any(|(name, _)| name == "PATH");
        let short = match &job.stdin {
            Stdin::Empty => Some(&[][..]),
            Stdin::Bytes(bytes) => Some(bytes.as_slice()).filter(|bytes| shell::is_short(bytes)),
            Stdin::Stream(_) => None,
        };
        let fits = !told_path && self.mark.is_none() && (!job.alone || short.is_some_and(<[u8]>::is_empty));
        if let (Some(input), Drain::Capture { cap }, true) = (short, &stdout, fits) {
            let caps = [*cap, error_cap];
            let input = (!job.alone).then_some(input);
            if let Some(answer) = self.ask_resident(&program, input, &nonce, caps).await {
                return answer.map(|output| (nonce, output)).map_err(|error| self.of_exec(error, job.act, deadline));
            }
        }
        let ran = self.exec_alone(&program, job.stdin, stdout, error_cap, &nonce).await;
        let output = ran.map_err(|error| self.of_exec(error, job.act, deadline))?;
        if let Some(start) = memmem::find(&output.stderr, format!("{nonce}-start\n").as_bytes()) {
            self.note_run_alone();
            self.warn_if_logged(|mark| memmem::find(output.stderr.split_at(start).0, mark.as_bytes()).is_some());
        }
        Ok((nonce, output))
    }

    /// Runs the program on a channel of its own.
    async fn exec_alone(
        &self,
        program: &Program<'_>,
        stdin: Stdin,
        stdout: Drain,
        error_cap: usize,
        nonce: &str,
    ) -> Result<Output, ExecError> {
        let caps = match stdout {
            Drain::Capture { cap } if program.is_operators => Some([cap, error_cap]),
            _ => None,
        };
        let framed = match caps {
            Some(_) => program.framed_for_operator(self.acting(), nonce),
            None => program.framed(self.acting(), nonce),
        };
        let exec = Exec {
            command: framed.command,
            stdin: before(framed.text, stdin),
            stdout,
            stderr: Drain::Capture { cap: error_cap },
            deadline: program.deadline,
            prompt: framed.prompt,
        };
        let Some(caps) = caps else { return self.session.exec(exec).await };
        let (output, channel) =
            exec_until_quiet(Arc::clone(&self.session), exec, format!("{nonce}-done "), caps).await?;
        channel.into_iter().for_each(|channel| self.linger(channel));
        Ok(output)
    }

    /// Keeps the channel of a finished command open for its child, if the caller wants that output.
    pub(super) fn linger(&self, channel: Lingering) {
        let Some(late) = &self.late else { return };
        if let Some(residents) = self.session.residents() {
            residents.count_lingering(&channel);
        }
        late.keep(channel);
    }

    /// The command's own part of standard error; an error if the command never started.
    fn own(&self, act: &str, nonce: &str, output: Output, cap: usize) -> Result<Ran, RemoteError> {
        let Some(own) = after(&output.stderr, &format!("{nonce}-start\n")) else {
            return Err(self.not_started(act, nonce, &output));
        };
        if let Some(said) = own.strip_suffix(format!("{nonce}-chdir\n").as_bytes()) {
            return Err(self.failed(act, format!("cannot change to its folder: {}", one_line(said))));
        }
        if let Some(fence) = self.fence.as_ref().filter(|_| own == format!("{nonce}-fenced\n").as_bytes()) {
            return Err(self.fenced_off(fence, act));
        }
        let cut = output.stdout_dropped > 0 || output.stderr_dropped > 0 || own.len() > cap;
        let stderr = both_ends(own, cap);
        Ok(Ran { rc: code(&output.status), stdout: output.stdout, stderr, cut })
    }

    /// Without a start mark, either sudo or su refused, or the login shell did not do what we asked.
    fn not_started(&self, act: &str, nonce: &str, output: &Output) -> RemoteError {
        let noise = one_line(&output.stderr);
        if output.stderr_dropped > 0 {
            return self.answer(act, "too much output on standard error; it is not known whether the command ran");
        }
        if after(&output.stderr, &format!("{nonce}-begin\n")).is_some() {
            return self
                .answer(act, "the command did not arrive whole and was not run: does the login shell read input?");
        }
        if self.r#become.is_some() {
            // nologin prints on standard output.
            return self.not_become(&if noise.is_empty() { one_line(&output.stdout) } else { noise });
        }
        self.answer(act, format!("the login shell did not run the command ({:?}): {noise}", output.status))
    }

    fn local(&self, error: &std::io::Error) -> RemoteError {
        ExecError::Local { host: self.name().to_owned(), detail: error.to_string() }.into()
    }
}

/// Puts the text before the command's own input.
fn before(mut text: Vec<u8>, stdin: Stdin) -> Stdin {
    match stdin {
        Stdin::Empty => Stdin::Bytes(text),
        Stdin::Bytes(bytes) => {
            text.extend_from_slice(&bytes);
            Stdin::Bytes(text)
        }
        Stdin::Stream(stream) => Stdin::Stream(Box::new(std::io::Cursor::new(text).chain(stream))),
    }
}

/// Everything after the first `mark`.
fn after<'a>(bytes: &'a [u8], mark: &str) -> Option<&'a [u8]> {
    let at = memmem::find(bytes, mark.as_bytes())?;
    bytes.get(at + mark.len()..)
}

/// The exit code as a shell would report it.
fn code(status: &ExitStatus) -> i32 {
    match status {
        ExitStatus::Code(code) => i32::try_from(*code).unwrap_or(-1),
        ExitStatus::Signal(name) => 128 + signal_number(name),
    }
}

/// Linux's numbers (signal(7)) of the signal names in RFC 4254, section 6.10, and of the others that OpenSSH sends.
fn signal_number(name: &str) -> i32 {
    match name {
        "HUP" => 1,
        "INT" => 2,
        "QUIT" => 3,
        "ILL" => 4,
        "TRAP" => 5,
        "ABRT" => 6,
        "BUS" => 7,
        "FPE" => 8,
        "KILL" => 9,
        "USR1" => 10,
        "SEGV" => 11,
        "USR2" => 12,
        "PIPE" => 13,
        "ALRM" => 14,
        "TERM" => 15,
        // OpenSSH and quorate itself send the number of a signal that has no name.
        _ => name.parse().unwrap_or(0),
    }
}

#[cfg(test)]
mod tests {
    use super::both_ends;

    #[test]
    fn long_text_keeps_its_beginning_and_end() {
        assert_eq!(both_ends(b"abcdefgh", 5), b"abcgh");
        assert_eq!(both_ends(b"abcdef", 5), b"abcef");
        for whole in [&b"abcde"[..], b"abcd", b"abc", b"a", b""] {
            assert_eq!(both_ends(whole, 5), whole);
        }
    }
}
