//! `command`: runs a program without a shell.

use serde_json::{Map, Value};

use crate::commands::stops;
use crate::commands::words;
use crate::contract::arguments::FREE_FORM;
use crate::contract::row::{Argument, Row, Shape, joined};
use crate::events::{Fault, Kind};
use crate::playbook::template::text_of;
use crate::remote::{Ran, RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::attributes::remote_path;
use crate::writing::host_paths::expanded;
use crate::writing::results::Warnings;
use crate::{Call, Failure, Module, Outcome, PathKind, Script};

/// The `key=value` words of free-form text that are arguments.
pub(crate) const WORDS: &[&str] =
    &["chdir", "creates", "executable", "removes", "stdin", "stdin_add_newline", "strip_empty_ends", "warn"];

const CREATES: Argument = Argument::new("creates", Shape::Path, "a path or glob pattern; if it exists, nothing is run");
const REMOVES: Argument =
    Argument::new("removes", Shape::Path, "a path or glob pattern; if it does not exist, nothing is run");
const CHDIR: Argument = Argument::new("chdir", Shape::Path, "the working directory");
const STDIN: Argument = Argument::new("stdin", Shape::Text, "the command's standard input");
const NEWLINE: Argument = Argument::new("stdin_add_newline", Shape::Bool, "add a newline to `stdin`").default("yes");
const STRIP: Argument =
    Argument::new("strip_empty_ends", Shape::Bool, "remove newlines from the end of the output").default("yes");

const WARN: Argument = Argument::new("warn", Shape::Bool, "warn about commands that modules replace")
    .refused("Ansible has removed this argument; delete it from the task");

/// The arguments that `shell` shares.
pub(crate) const SHARED: [Argument; 7] = [CHDIR, CREATES, REMOVES, STDIN, NEWLINE, STRIP, WARN];

pub(crate) const RETURNS: &[(&str, &str)] = &[
    ("cmd", "the command"),
    ("rc", "the exit code"),
    ("stdout", "the standard output"),
    ("stderr", "the standard error"),
    ("truncated", "true if the output exceeded 1 MiB and its middle was dropped"),
    ("start", "when it started, by the control machine's clock"),
    ("end", "when it finished"),
    ("delta", "how long it took: `0:00:01.250000`"),
];

/// The time after which an operator's command counts as hung; copying a large database may take many hours. A task's `timeout:` can be shorter.
pub(crate) const LONGEST: std::time::Duration = std::time::Duration::from_secs(24 * 3600);

/// The table row of `command`.
pub const ROW: Row = Row {
    arguments: &joined::<11>(
        &[
            Argument::new("expand_argument_vars", Shape::Bool, "expand the host's `$VARIABLES` and `~`").default("yes"),
            Argument::new("cmd", Shape::Text, "the command line; split into words as in a shell, but not run by one"),
            Argument::new("argv", Shape::List, "the program and its arguments, as a list"),
            Argument::new("executable", Shape::Text, "has no effect but a warning; `shell` takes it"),
        ],
        &SHARED,
    ),
    one_of: &[(&[FREE_FORM, "cmd", "argv"], true)],
    free_form: Some(WORDS),
    returns: RETURNS,
    module: Some(&Command),
    ..Row::new(
        "command",
        "runs a program on the host, without a shell; on other hosts, LC_ALL is C unless `environment:` sets it; the program is stopped after 24 hours",
    )
};

struct Command;

impl Module for Command {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let argv = argv(&call)?;
            if argv.first().is_none_or(String::is_empty) {
                return Err(Failure::new(Fault::Failed, "command: no program was given"));
            }
            let shown = argv.iter().map(|word| Value::from(word.as_str())).collect();
            let argv = if call.flag("expand_argument_vars") { expanded(&call.probe, argv).await? } else { argv };
            let mut warnings = Warnings::default();
            if let Some(shell) = call.text("executable").filter(|shell| !shell.is_empty()) {
                let text = format!(
                    "`executable` is no longer supported with `command`, so {shell} is not used; use the module `shell`"
                );
                warnings.add_once(&call, "executable", text)?;
            }
            warnings.attach(perform(call, shown, What::Program(argv)).await)
        })
    }

    /// The command enters its folder before it looks for a file.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        matches!(argument, "creates" | "removes").then_some(PathKind::InChdir)
    }
}

/// Returns the program and its arguments, from `argv` or else from the command line.
pub(crate) fn argv(call: &Call<'_>) -> Result<Vec<String>, Failure> {
    if let Some(Value::Array(words)) = call.args.get("argv") {
        return Ok(words.iter().map(text_of).collect());
    }
    let line = line(call)?;
    words::split(line.trim()).ok_or_else(|| Failure::new(Fault::Failed, format!("command: unclosed quote in `{line}`")))
}

/// Returns the command line from the free-form text or `cmd`.
pub(crate) fn line(call: &Call<'_>) -> Result<String, Failure> {
    match call.args.get(FREE_FORM).or_else(|| call.args.get("cmd")) {
        Some(Value::String(text)) => Ok(text.clone()),
        Some(Value::Number(number)) => Ok(number.to_string()),
        Some(Value::Bool(b)) => Ok(b.to_string()),
        _ => Err(Failure::new(Fault::Failed, "no command was given")),
    }
}

/// What to run.
pub(crate) enum What {
    /// A program and its arguments.
    Program(Vec<String>),
    /// A command line, and the shell to run it with.
    Shell(String, Option<String>),
}

/// Runs the command unless `creates`, `removes` or a check run prevents it; `shown` is the `cmd` in the result.
pub(crate) async fn perform(call: Call<'_>, shown: Value, what: What) -> Result<Outcome, Failure> {
    if let Some(reason) = needless(&call).await? {
        let mut result = result(shown, 0, &format!("skipped, since {reason}"), "");
        let does = if call.change.is_none() { "Would" } else { "Did" };
        let (path, is_there) = match reason.strip_suffix(" does not exist") {
            Some(path) => (path, "does not exist"),
            None => (reason.strip_suffix(" exists").unwrap_or(&reason), "exists"),
        };
        let msg = format!("{does} not run command since '{path}' {is_there}");
        result.insert("msg".to_owned(), Value::from(msg));
        return Ok(Outcome { result, ..Outcome::default() });
    }
    let plainly = match &what {
        What::Program(argv) => stops::by(argv),
        What::Shell(line, _) => stops::by_line(line),
    };
    let own_shell = matches!(&what, What::Shell(_, Some(shell)) if !stops::is_of_system(shell));
    let plainly = plainly.with_variables(own_shell || call.probe.host().has_variables());
    let line = match &what {
        What::Program(argv) => shlex::try_join(argv.iter().map(String::as_str)).unwrap_or_default(),
        What::Shell(line, _) => line.clone(),
    };
    // The input may be a script too.
    let text = format!("{line}\n{}", call.text("stdin").unwrap_or_default());
    plainly.announce(call.fleet, Script { text: &text, folder: call.text("chdir") }).await?;
    let Some(change) = call.change.as_ref() else {
        let reason = "Command would have run if not in check mode";
        let mut result = result(shown, 0, "", "");
        result.insert("msg".to_owned(), Value::from(reason));
        // If `creates` or `removes` is given and the command is due, it is known to change something (ansible-core 2.21, `command.py`).
        if call.text("creates").or(call.text("removes")).is_some() {
            return Ok(Outcome { changed: true, result, ..Outcome::default() });
        }
        return call.unforeseen(reason, result);
    };
    let stdin = stdin(&call);
    let chdir = match remote_path(&call, "chdir")? {
        Some(folder) => Some(real_folder(&call, &folder, &shown).await?),
        None => None,
    };
    let options = RunOptions { stdin, chdir, deadline: Some(LONGEST), alone: true, ..RunOptions::default() };
    let began = jiff::Zoned::now();
    let clock = std::time::Instant::now();
    let ran = match &what {
        What::Program(argv) => change.run(argv, options).await?,
        What::Shell(line, executable) => change.shell(line, executable.as_deref(), options).await?,
    };
    if ran.cut {
        let text = format!("{}: the command printed more than 1 MiB; the middle of its output was dropped", call.host);
        (call.say)(Kind::Warning { text })?;
    }
    if let What::Program(argv) = &what
        && let Some(why) = not_run(argv, ran.rc, String::from_utf8_lossy(&ran.stderr).trim_end())
    {
        // Ansible returns the number of the error: ENOENT or EACCES.
        let result = result(shown, if ran.rc == 127 { 2 } else { 13 }, "", "");
        return Err(Failure::new(Fault::Failed, why).with(result).registered_as("Error executing command."));
    }
    let mut result = output(&call, shown, &ran);
    let time = |time: jiff::Zoned| Value::from(time.strftime("%Y-%m-%d %H:%M:%S%.6f").to_string());
    let took = clock.elapsed();
    let minutes = took.as_secs() / 60;
    let seconds = took.as_secs() % 60;
    let delta = format!("{}:{:02}:{seconds:02}.{:06}", minutes / 60, minutes % 60, took.subsec_micros());
    result.insert("start".to_owned(), time(began));
    result.insert("end".to_owned(), time(jiff::Zoned::now()));
    result.insert("delta".to_owned(), Value::from(delta));
    result.insert("changed".to_owned(), Value::from(true));
    if ran.success() {
        return Ok(Outcome { changed: true, result, ..Outcome::default() });
    }
    Err(Failure::new(Fault::Failed, "The command exited with a non-zero return code.").with(result))
}

/// Returns the reason why the command need not run, if there is one.
async fn needless(call: &Call<'_>) -> Result<Option<String>, Failure> {
    if let Some(path) = remote_path(call, "creates")?
        && call.probe.is_there(&path).await?
    {
        return Ok(Some(format!("{path} exists")));
    }
    if let Some(path) = remote_path(call, "removes")?
        && !call.probe.is_there(&path).await?
    {
        return Ok(Some(format!("{path} does not exist")));
    }
    Ok(None)
}

/// Returns the folder with every link in it followed, which is what `$PWD` has under Ansible.
async fn real_folder(call: &Call<'_>, folder: &RemotePath, shown: &Value) -> Result<RemotePath, Failure> {
    let ran =
        call.probe.script(&format!("enter {folder}"), r#"cd -P -- "$1" && pwd -P"#, &[folder.as_str()], None).await?;
    if ran.success() {
        let real = RemotePath::from_absolute(String::from_utf8_lossy(&ran.stdout).trim_end_matches('\n'));
        return Ok(real.unwrap_or_else(|| folder.clone()));
    }
    let mut result = result(shown.clone(), 0, "", "");
    result.shift_remove("rc");
    let failure =
        Failure::on(Fault::Failed, call.host, format!("chdir: cannot enter {folder}; the command was not run"));
    Err(failure.with(result).registered_as("Unable to change directory before execution."))
}

fn stdin(call: &Call<'_>) -> Option<Vec<u8>> {
    let mut text = call.text("stdin").filter(|text| !text.is_empty())?.to_owned();
    if call.flag("stdin_add_newline") {
        text.push('\n');
    }
    Some(text.into_bytes())
}

fn output(call: &Call<'_>, shown: Value, ran: &Ran) -> Map<String, Value> {
    let text = |bytes: &[u8]| {
        let text = String::from_utf8_lossy(bytes);
        let text = if call.flag("strip_empty_ends") { text.trim_end_matches(['\r', '\n']) } else { &text };
        text.to_owned()
    };
    let mut result = result(shown, ran.rc, &text(&ran.stdout), &text(&ran.stderr));
    if ran.cut {
        result.insert("truncated".to_owned(), Value::from(true));
    }
    result
}

/// Returns the reason why the program could not be run, in words that do not name the `timeout` that runs it.
fn not_run(argv: &[String], rc: i32, stderr: &str) -> Option<String> {
    let by_us = matches!(rc, 126 | 127) && argv.first().is_some_and(|program| !program.ends_with("timeout"));
    let rest = stderr.strip_prefix("timeout: failed to run command ").filter(|_| by_us)?;
    if matches!(argv, [line] if rc == 127 && line.contains(' ')) {
        return Some(format!(
            "cannot run {}; no shell reads this line: use the module `shell` for that",
            rest.trim_end()
        ));
    }
    Some(format!("cannot run {rest}"))
}

fn result(shown: Value, rc: i32, stdout: &str, stderr: &str) -> Map<String, Value> {
    let mut result = Map::new();
    result.insert("cmd".to_owned(), shown);
    result.insert("rc".to_owned(), Value::from(rc));
    result.insert("stdout".to_owned(), Value::from(stdout));
    result.insert("stderr".to_owned(), Value::from(stderr));
    result.insert("msg".to_owned(), Value::from(""));
    result.extend(["start", "end", "delta"].map(|name| (name.to_owned(), Value::Null)));
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_program_is_named_without_the_one_that_runs_it() {
        let why = |program: &str, rc, text| not_run(&[program.to_owned()], rc, text);
        assert_eq!(
            why("a | b", 127, "timeout: failed to run command 'a | b': No such file or directory").unwrap(),
            "cannot run 'a | b': No such file or directory; no shell reads this line: use the module `shell` for that"
        );
        let text = "timeout: failed to run command 'unmae': No such file or directory";
        assert_eq!(why("unmae", 127, text).as_deref(), Some("cannot run 'unmae': No such file or directory"));
        assert_eq!(
            (why("timeout", 127, text), why("sh", 1, text), why("sh", 127, "sh: x: not found")),
            (None, None, None)
        );
    }
}
