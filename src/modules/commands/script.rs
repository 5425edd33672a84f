//! `script`: copies a script of the control machine to a host, runs it there, and removes it.

use tokio::io::AsyncReadExt as _;

use crate::commands::command::{LONGEST, line};
use crate::commands::raw;
use crate::commands::words;
use crate::contract::arguments::{FREE_FORM, is_template};
use crate::contract::row::{Argument, NamedBy, RoleFile, Row, Shape};
use crate::events::Fault;
use crate::files::copy;
use crate::inventory::{Node, Problem};
use crate::remote::{Attributes, Change, RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::attributes::{check_written, remote_path};
use crate::writing::deliver::Content;
use crate::writing::local;
use crate::{Call, Failure, Module, Outcome, Stops};

/// The table row of `script`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("cmd", Shape::Text, "the local script, and its arguments"),
        Argument::new("creates", Shape::Path, "a path or glob pattern; if it exists, nothing is run"),
        Argument::new("removes", Shape::Path, "a path or glob pattern; if it does not exist, nothing is run"),
        Argument::new("chdir", Shape::Path, "the working directory"),
        Argument::new("executable", Shape::Text, "the program that runs the script, with its arguments"),
    ],
    one_of: &[(&[FREE_FORM, "cmd"], true)],
    free_form: Some(&["chdir", "creates", "executable", "removes"]),
    returns: &[
        ("rc", "the exit code"),
        ("stdout", "the standard output"),
        ("stderr", "the standard error"),
        ("truncated", "true if the output exceeded 1 MiB and its middle was dropped"),
    ],
    preflight_local: Some(preflight),
    role_files: &[
        RoleFile::new("cmd", "files").named_by(NamedBy::FirstWord),
        RoleFile::new(FREE_FORM, "files").named_by(NamedBy::FirstWord),
    ],
    module: Some(&Script),
    ..Row::new("script", "copies a local script to the host and runs it there")
};

/// Creates a folder with the name `$1` that only its owner can enter, and prints its path. Hardened hosts mount /tmp with `noexec`, so it is in the first
/// place where programs may run. If there is none, an `executable` can still read the script.
const MAKE_FOLDER: &str = r#"
umask 077
for place in /tmp "${HOME:-/}" /var/tmp /run /dev/shm; do
    folder=$place/$1
    case $place in /?*) mkdir -- "$folder" 2>/dev/null || continue ;; *) continue ;; esac
    if true > "$folder/x" && chmod 700 -- "$folder/x" && [ -x "$folder/x" ]; then
        rm -f -- "$folder/x" && printf %s "$folder"
        exit
    fi
    rm -rf -- "$folder"
done
mkdir -- "/tmp/$1" && printf %s "/tmp/$1"
"#;

struct Script;

impl Module for Script {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let creates = remote_path(&call, "creates")?;
            let removes = remote_path(&call, "removes")?;
            if let Some(path) = &creates
                && call.probe.is_there(path).await?
            {
                return Ok(Outcome::skipped(format!("{path} exists, matching creates option")));
            }
            if let Some(path) = &removes
                && !call.probe.is_there(path).await?
            {
                return Ok(Outcome::skipped(format!("{path} does not exist, matching removes option")));
            }
            let chdir = remote_path(&call, "chdir")?;
            let line = line(&call)?;
            let wrong = |what: String| Failure::on(Fault::Failed, call.host, format!("script: {what}"));
            let (name, rest) = first_word(&line).ok_or_else(|| wrong(format!("unclosed quote in `{line}`")))?;
            let source = local::find(call.playbook_dir, "files", &name).map_err(Failure::unjudged)?;
            let content = copy::source(&call, &source, true).await?;
            let text = text_of(&content, &source).await;
            call.fleet.may_run(&Stops::Unknown, crate::Script { text: &text, folder: call.text("chdir") }).await?;
            let Some(change) = &call.change else {
                if creates.is_some() || removes.is_some() {
                    return Ok(Outcome { changed: true, ..Outcome::default() });
                }
                let reason = "Check mode is not supported for this task.";
                return call.unforeseen(reason, Outcome::skipped(reason).result);
            };
            let name = source
                .file_name()
                .and_then(|name| name.to_str())
                .filter(|name| RemotePath::root().child(name).is_some());
            let name = name.ok_or_else(|| wrong(format!("{} has no valid name for a file", source.display())))?;
            let folder = make_folder(change).await?;
            let file = folder.join(name);
            let quoted = shlex::try_quote(file.as_str()).map_err(|error| wrong(error.to_string()))?;
            let executable = call.text("executable").map(|program| format!("{program} ")).unwrap_or_default();
            let command = format!("{executable}{quoted}{rest}");
            let only_we = Attributes { mode: Some(0o700), ..Attributes::default() };
            let mut ran = content.put(change, &file, &only_we).await.map(|_| None);
            if ran.is_ok() {
                let options = RunOptions { chdir, deadline: Some(LONGEST), alone: true, ..RunOptions::default() };
                ran = change.shell(&command, None, options).await.map(Some).map_err(Failure::from);
            }
            let cleaned = change.remove(&folder, true).await;
            let Some(ran) = ran? else { return Ok(Outcome::default()) };
            let done = raw::ended(&call, &ran)?;
            cleaned?;
            Ok(done)
        })
    }
}

async fn make_folder(change: &Change) -> Result<RemotePath, Failure> {
    let act = "create a folder for the script";
    let ran = change.script(act, MAKE_FOLDER, &[&format!("quorate-script-{}", ulid::Ulid::generate())], None).await?;
    let folder = RemotePath::from_absolute(&String::from_utf8_lossy(&ran.stdout)).filter(|_| ran.success());
    folder.ok_or_else(|| Failure::on(Fault::Failed, change.name(), format!("{act}: {}", ran.words())))
}

/// Returns the text of a script, as far as it is read for the guard; nothing for a compiled program.
async fn text_of(content: &Content, source: &std::path::Path) -> String {
    const CAP: u64 = 1024 * 1024;
    let mut bytes = Vec::new();
    if let Content::Decrypted { bytes: decrypted, .. } = content {
        bytes.extend_from_slice(decrypted);
    } else if let Ok(file) = tokio::fs::File::open(source).await {
        // The upload reports a file that cannot be read.
        let _ = file.take(CAP).read_to_end(&mut bytes).await;
    }
    String::from_utf8_lossy(bytes.split(|byte| *byte == 0).next().unwrap_or_default()).into_owned()
}

/// Splits a command line after its first word, which is returned without quotes; the rest stays as it is. Returns nothing if a quote is not closed.
#[doc(hidden)]
pub fn first_word(line: &str) -> Option<(String, &str)> {
    let line = line.trim();
    let spaces = line.char_indices().filter(|(_, c)| c.is_whitespace()).map(|(at, _)| at);
    for end in spaces.chain([line.len()]) {
        let (word, rest) = line.split_at_checked(end)?;
        // Up to a space in quotes, the text has an open quote.
        if let Some(words) = words::split(word)
            && !word.ends_with('\\')
        {
            return Some((words.into_iter().next()?, rest));
        }
    }
    None
}

fn preflight(args: &Node, dir: &std::path::Path) -> Vec<Problem> {
    let mut problems = check_written(args, &["creates", "removes", "chdir"]);
    let node = args.get(FREE_FORM).or_else(|| args.get("cmd"));
    if let Some(node) = node
        && let Some(text) = node.as_str().filter(|text| !is_template(text))
        && let Some((name, _)) = first_word(text)
        && let Err(failure) = local::find(dir, "files", &name)
    {
        problems.push(Problem::new(&node.place, failure.msg));
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Bench;

    #[test]
    fn the_first_word_may_have_spaces_in_quotes() {
        let split = |line| first_word(line).map(|(word, rest)| (word, rest.to_owned()));
        assert_eq!(split("a.sh"), Some(("a.sh".into(), String::new())));
        assert_eq!(split("'a b.sh'  -x \"$HOME\""), Some(("a b.sh".into(), "  -x \"$HOME\"".into())));
        assert_eq!(split("a\\ b.sh c"), Some(("a b.sh".into(), " c".into())));
        assert_eq!(split("'a b"), None);
    }

    #[tokio::test]
    async fn a_script_runs_with_its_arguments_and_is_removed() {
        let bench = Bench::new();
        bench.file("files/my script.sh", "#!/bin/sh\necho \"$0\" \"$1\" $(pwd)\n");
        let done = bench.ok(&ROW, "{cmd: \"'my script.sh' 'a  b'\", chdir: /usr}").await;
        let out = done.result["stdout"].as_str().unwrap();
        assert!(out.ends_with("my script.sh a  b /usr\n"), "{out}");
        let path = out.strip_suffix(" a  b /usr\n").unwrap();
        assert!(!std::path::Path::new(path).parent().unwrap().exists(), "{path}");
        assert_eq!(bench.preflight(&ROW, "{cmd: none.sh x}").len(), 1);
    }

    #[tokio::test]
    async fn a_script_runs_elsewhere_if_no_program_may_run_in_tmp() {
        let bench = Bench::new();
        bench.file("files/where.sh", "#!/bin/sh\necho \"$0\"\n");
        // For `test -x`, a file that does not get its mode is like one on a file system with `noexec`.
        bench.program("chmod", "#!/bin/sh\ncase $3 in /tmp/*) ;; *) exec /bin/chmod \"$@\" ;; esac\n");
        let done = bench.ok(&ROW, "{cmd: where.sh}").await;
        let path = std::path::Path::new(done.result["stdout"].as_str().unwrap().trim_end());
        assert!(!path.starts_with("/tmp") && !path.parent().unwrap().exists(), "{path:?}");
    }
}
