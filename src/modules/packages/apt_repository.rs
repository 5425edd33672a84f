//! `apt_repository`: adds and removes repositories of apt.
//!
//! Differs from Ansible: only the lines of the repository are changed, and all others stay as they are written; needs no Python on the host. For a
//! `ppa:`, quorate asks Launchpad through the session's tunnel, and always checks its certificate.

mod ppa;
mod sources;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ppa::Archive;
use serde_json::{Map, Value};
use sources::File;

use crate::commands::web::VALIDATE_CERTS;
use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault};
use crate::packages::apt;
use crate::remote::{Attributes, RemotePath};
use crate::transport::BoxFuture;
use crate::writing::attributes::{MODE, Sort, Wanted, check_written};
use crate::writing::editing::text_of;
use crate::{Call, Failure, Module, Outcome};

/// Prints the main file, the folder for others, the release's name, and each file with its target and its contents in base64.
const READ: &str = r#"
main=/etc/apt/sources.list parts=/etc/apt/sources.list.d/
eval "$(apt-config shell main Dir::Etc::sourcelist/f parts Dir::Etc::sourceparts/d)"
codename=$(. /etc/os-release && printf '%s' "${UBUNTU_CODENAME:-${VERSION_CODENAME-}}")
printf '%s\t%s\t%s\n' "$main" "${parts%/}" "$codename"
for file in "$main" "${parts%/}"/*.list; do
    [ ! -f "$file" ] || printf '%s\t%s\t%s\n' "$file" "$([ ! -L "$file" ] || readlink -f -- "$file")" "$(base64 -w 0 -- "$file")"
done
"#;

/// The table row of `apt_repository`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("repo", Shape::Text, "a line of sources.list, or `ppa:OWNER/NAME`").required(),
        Argument::new("state", Shape::Text, "whether apt uses the repository")
            .choices(&["absent", "present"])
            .default("present"),
        Argument::new(
            "filename",
            Shape::Text,
            "the file in sources.list.d, without `.list`; by default it is named after the URL",
        ),
        MODE,
        Argument::new("codename", Shape::Text, "the release to use for a `ppa:`; by default the host's own"),
        Argument::new("update_cache", Shape::Bool, "update the package lists after a change")
            .aliases(&["update-cache"])
            .default("yes"),
        Argument::new("update_cache_retries", Shape::Int, "how often to try to update the package lists").default("5"),
        Argument::new("update_cache_retry_max_delay", Shape::Int, "the longest pause between two tries, in seconds")
            .default("12"),
        VALIDATE_CERTS,
        Argument::new("install_python_apt", Shape::Bool, "has no effect: the module needs nothing on the host")
            .default("yes"),
    ],
    returns: &[
        ("repo", "the repository, as the task names it"),
        ("state", "the requested state"),
        ("sources_added", "the new files"),
        ("sources_removed", "the files that were removed, since nothing else was in them"),
    ],
    preflight_local: Some(|args, _| check_written(args, &[])),
    begins_anew: Retry::Always,
    module: Some(&AptRepository),
    ..Row::new("apt_repository", "adds and removes repositories of apt")
};

struct AptRepository;

impl Module for AptRepository {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { run(&call).await })
    }
}

async fn run(call: &Call<'_>) -> Result<Outcome, Failure> {
    let wrong = |msg: String| Failure::new(Fault::Failed, msg);
    let repo = call.text("repo").unwrap_or_default();
    let ran = call.probe.script("read the repositories of apt", READ, &[], None).await?;
    let text = String::from_utf8_lossy(&ran.stdout).into_owned();
    let mut lines = text.lines().map(|line| line.split('\t').collect::<Vec<_>>());
    let Some([_, folder, own]) = lines.next().as_deref().and_then(|line| <[&str; 3]>::try_from(line).ok()) else {
        return Err(Failure::on(
            Fault::Failed,
            call.host,
            format!("apt's settings could not be read: {}", ran.words()),
        ));
    };
    let mut before = Vec::new();
    for line in lines {
        let [path, target, data] = line.as_slice() else { continue };
        let bytes =
            STANDARD.decode(data).map_err(|error| Failure::on(Fault::Failed, call.host, format!("{path}: {error}")))?;
        let target = (!target.is_empty()).then(|| (*target).to_owned());
        before.push(File { path: (*path).to_owned(), target, text: text_of(call, path, bytes)? });
    }
    let archive = Archive::parse(repo);
    let codename = call.text("codename").unwrap_or(own);
    let source = match &archive {
        Some(archive) => archive.source(codename),
        None => sources::wanted(repo).map_err(wrong)?.to_owned(),
    };
    let after = if call.text("state") == Some("absent") {
        sources::without(&before, &source)
    } else {
        let suggested = match &archive {
            Some(_) => sources::file_name(&format!("{repo}_{codename}")),
            None => sources::file_name(&source),
        };
        let name = call.text("filename").map_or(suggested, |name| format!("{name}.list"));
        let path = if name.contains('/') { name } else { format!("{folder}/{name}") };
        sources::with(&before, &source, &path)
    };
    let changed: Vec<(&File, Option<&File>)> = after
        .iter()
        .map(|file| (file, before.iter().find(|old| old.path == file.path)))
        .filter(|(file, old)| Some(*file) != *old)
        .collect();
    let outcome = outcome(call, repo, &changed);
    if changed.is_empty() || call.change.is_none() {
        return Ok(outcome);
    }
    if let Some(archive) = archive.as_ref().filter(|_| call.text("state") != Some("absent")) {
        archive.trust(call).await?;
    }
    let mode = Wanted::of(call)?.for_file(None, Sort::File, None).mode;
    for (file, old) in &changed {
        // Only a file with a new line gets the mode.
        let grew = old.is_none_or(|old| file.text.len() > old.text.len());
        write(call, file, mode.filter(|_| grew), old.is_none()).await?;
    }
    if call.flag("update_cache")
        && let Err(failure) = apt::refresh(call).await
    {
        // A repository that can't be read would block all later tasks with apt.
        for (file, old) in &changed {
            let gone = File { text: String::new(), ..(*file).clone() };
            write(call, old.unwrap_or(&gone), None, false).await?;
        }
        return Err(failure);
    }
    Ok(outcome)
}

fn outcome(call: &Call<'_>, repo: &str, changed: &[(&File, Option<&File>)]) -> Outcome {
    let paths = |is: fn(&File, Option<&File>) -> bool| {
        let paths =
            changed.iter().filter(|(file, old)| is(file, *old)).map(|(file, _)| Value::from(file.path.as_str()));
        Value::Array(paths.collect())
    };
    let mut result = Map::new();
    result.insert("repo".to_owned(), Value::from(repo));
    result.insert("state".to_owned(), Value::from(call.text("state").unwrap_or("present")));
    result.insert("sources_added".to_owned(), paths(|_, old| old.is_none_or(|old| old.text.is_empty())));
    result.insert("sources_removed".to_owned(), paths(|file, _| file.text.is_empty()));
    let diff = changed.iter().filter(|_| call.diff).map(|(file, old)| Diff {
        path: file.path.clone(),
        before: old.map(|old| old.text.clone()).unwrap_or_default(),
        after: file.text.clone(),
    });
    Outcome { changed: !changed.is_empty(), result, diff: diff.collect(), ..Outcome::default() }
}

/// Writes a file, or removes it if it is empty.
async fn write(call: &Call<'_>, file: &File, mode: Option<u32>, new: bool) -> Result<(), Failure> {
    let Some(change) = &call.change else { return Ok(()) };
    let place = |path: &str| {
        let wrong = || Failure::new(Fault::Failed, format!("`{path}` is not an absolute path without `..`"));
        RemotePath::from_absolute(path).ok_or_else(wrong)
    };
    if file.text.is_empty() {
        change.remove(&place(&file.path)?, false).await?;
        return Ok(());
    }
    let mode = mode.or_else(|| new.then_some(0o644));
    let path = place(file.target.as_deref().unwrap_or(&file.path))?;
    Ok(change.write(&path, file.text.as_bytes(), &Attributes { mode, ..Attributes::default() }).await?)
}
