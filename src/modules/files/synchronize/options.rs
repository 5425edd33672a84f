//! Turns the arguments of `synchronize` into options of rsync.

use serde_json::Value;

use crate::commands::words;
use crate::events::Fault;
use crate::playbook::template::text_of;
use crate::{Call, Failure};

/// What each line of rsync's list of changes starts with.
pub(super) const CHANGED: &str = "<<CHANGED>>";

/// The arguments that `archive` is the default for.
const OF_ARCHIVE: [&str; 6] = ["recursive", "links", "perms", "times", "owner", "group"];

/// Returns the options for a copy between these paths. With a bridge, that is rsync's remote shell.
pub(super) fn of(call: &Call<'_>, source: &str, dest: &str, has_bridge: bool) -> Result<Vec<String>, Failure> {
    let timeout = call.args.get("rsync_timeout").and_then(Value::as_u64).filter(|seconds| *seconds > 0);
    let switch = |name: &str, option: &str| call.flag(name).then(|| option.to_owned());
    let mut options: Vec<String> = [
        switch("delay_updates", "--delay-updates"),
        switch("delay_updates", "-F"),
        switch("compress", "--compress"),
        timeout.map(|seconds| format!("--timeout={seconds}")),
        call.change.is_none().then(|| "--dry-run".to_owned()),
        switch("delete", "--delete-after"),
        switch("existing_only", "--existing"),
        switch("checksum", "--checksum"),
        switch("copy_links", "--copy-links"),
        switch("archive", "--archive"),
    ]
    .into_iter()
    .flatten()
    .collect();
    for name in OF_ARCHIVE {
        match (call.flag("archive"), call.args.get(name).and_then(Value::as_bool)) {
            (true, Some(false)) => options.push(format!("--no-{name}")),
            (false, Some(true)) => options.push(format!("--{name}")),
            _ => {}
        }
    }
    options.extend(switch("dirs", "--dirs"));
    let uses_ssh =
        [source, dest].iter().any(|path| names_machine(path) && !path.starts_with("rsync://") && !path.contains("::"));
    options.extend((uses_ssh && !has_bridge).then(|| format!("--rsh={}", ssh(call))));
    options.extend(
        call.text("rsync_path").filter(|command| !command.is_empty()).map(|command| format!("--rsync-path={command}")),
    );
    // An item may be several words, such as `--exclude .git`.
    let own = list(call, "rsync_opts").join(" ");
    let wrong = || Failure::new(Fault::Failed, "synchronize: unclosed quote in `rsync_opts`");
    options.extend(words::split(&own).ok_or_else(wrong)?);
    options.extend(switch("partial", "--partial"));
    if links(call) {
        options.extend(["-H".to_owned(), "-vv".to_owned()]);
        options.extend(list(call, "link_dest").iter().map(|folder| format!("--link-dest={folder}")));
    }
    options.push(format!("--out-format={CHANGED}%i %n%L"));
    Ok(options)
}

/// Whether the task has `link_dest`.
pub(super) fn links(call: &Call<'_>) -> bool {
    !list(call, "link_dest").is_empty()
}

/// Whether rsync takes the start of a path for the name of a machine.
pub(super) fn names_machine(path: &str) -> bool {
    path.split('/').next().is_some_and(|first| first.contains(':'))
}

/// Returns a word as a shell would need it; of an option, only the value gets quotes.
pub(super) fn shown(word: &str) -> String {
    let (name, value) =
        word.find('=').filter(|_| word.starts_with("--")).map_or(("", word), |at| word.split_at(at + 1));
    if !value.is_empty() && value.chars().all(|c| c.is_ascii_alphanumeric() || "@%+=:,./-_".contains(c)) {
        return word.to_owned();
    }
    format!("{name}'{}'", value.replace('\'', r#"'"'"'"#))
}

fn list(call: &Call<'_>, name: &str) -> Vec<String> {
    call.args.get(name).and_then(Value::as_array).into_iter().flatten().map(text_of).collect()
}

/// Returns the remote shell for a machine that a path names. As in quorate, a changed host key is always refused.
fn ssh(call: &Call<'_>) -> String {
    let checking = if call.flag("verify_host") { "yes" } else { "accept-new" };
    let key = call.text("private_key").map(|file| format!(" -i {}", shown(file))).unwrap_or_default();
    let port = call.args.get("dest_port").and_then(Value::as_u64).map(|port| format!(" -p {port}")).unwrap_or_default();
    format!("ssh -o BatchMode=yes -o StrictHostKeyChecking={checking}{key}{port}")
}
