//! Copies a folder of a host to another place on that host.

use std::time::Duration;

use serde_json::{Map, Value};

use crate::remote::{Attributes, RemotePath, RunOptions, Stat};
use crate::writing::attributes::{Sort, Wanted, describe, needed_path, settle};
use crate::writing::deliver::{Delivered, failed};
use crate::{Call, Failure};

/// Prints a dot for each entry of the folder `$1` that is missing in `$2` or differs there. With `$4`, it copies these entries, each file under another
/// name first. `$3` is find's option for links. Other entries of `$2` stay.
const COPY: &str = r#"
export into="$2" links="$3" copies="$4"
cd -- "$1" || exit 1
exec find "$links" . -exec sh -c '
same() { if command -v cmp >/dev/null; then cmp -s -- "$1" "$2"; else [ "$(sha256sum <"$1")" = "$(sha256sum <"$2")" ]; fi; }
for from; do
    to=$into/${from#./}
    if [ "$links" = -P ] && [ -L "$from" ] || [ ! -e "$from" ]; then
        [ ! -L "$to" ] || [ "$(readlink -- "$to")" != "$(readlink -- "$from")" ] || continue
        [ -z "$copies" ] || ln -sfT -- "$(readlink -- "$from")" "$to" || exit 1
    elif [ -d "$from" ]; then
        [ ! -d "$to" ] || continue
        [ -z "$copies" ] || { mkdir -p -- "${to%/.}" && chmod --reference="$from" -- "$to"; } || exit 1
    elif [ -f "$from" ]; then
        [ ! -f "$to" ] || ! same "$from" "$to" || continue
        new=${to%/*}/.quorate-$$
        [ -z "$copies" ] || {
            rm -f -- "$new" && cp -LT --preserve=mode,timestamps -- "$from" "$new" &&
                { [ ! -f "$to" ] || chown --reference="$to" -- "$new" 2>/dev/null || :; } &&
                chmod --reference="$from" -- "$new" && mv -fT -- "$new" "$to"
        } || { rm -f -- "$new"; exit 1; }
    else
        continue
    fi
    printf .
done' sh {} +
"#;

/// The longest that the copy of a large folder may take.
const LONGEST: Duration = Duration::from_secs(6 * 3600);

/// Copies the folder into `dest`, or only what is in it if its name ends with a slash.
pub(super) async fn copy(
    call: &Call<'_>,
    wanted: &Wanted,
    source: &RemotePath,
    about: &Stat,
) -> Result<Delivered, Failure> {
    let dest = needed_path(call, "dest")?;
    let only_contents = call.text("src").is_some_and(|src| src.ends_with('/'));
    let into = if only_contents { dest.clone() } else { dest.join(source.name()) };
    if into.as_str().strip_prefix(source.as_str()).is_some_and(|rest| rest.starts_with('/')) {
        return Err(failed(call, source, &format!("cannot be copied into itself, to {into}")));
    }
    let mut result = Map::from_iter([
        ("src".to_owned(), Value::from(call.text("src"))),
        ("dest".to_owned(), Value::from(into.as_str())),
    ]);
    if !call.flag("force") && call.probe.stat(&into, true).await?.is_some() {
        result.insert("msg".to_owned(), Value::from("file already exists"));
        return Ok(Delivered { changed: false, result });
    }
    let mut changed = copy_entries(call, source, &into).await?;
    if call.probe.stat(&into, true).await?.is_none() {
        return Ok(Delivered { changed, result });
    }
    let into = call.probe.canonical(&into).await?;
    changed |= settle_owners(call, &into, wanted).await?;
    // As in Ansible, only the folder itself gets a mode.
    let name = if call.args.contains_key("directory_mode") { "directory_mode" } else { "mode" };
    let wanted = Wanted::with_mode(call, name)?.with_umask(call).await?;
    if let Some(now) = call.probe.stat(&into, false).await? {
        let attributes = wanted.for_file(Some(&now), Sort::Folder, Some(about.mode));
        changed |= settle(call, &into, &now, &attributes, &mut Vec::new()).await?;
        changed |= wanted.labels.settle(call, &[into.to_string()], &mut Vec::new()).await?;
        describe(&call.probe.stat(&into, false).await?.unwrap_or(now), &mut result);
    }
    Ok(Delivered { changed, result })
}

async fn copy_entries(call: &Call<'_>, source: &RemotePath, into: &RemotePath) -> Result<bool, Failure> {
    let act = format!("copy {source} to {into}");
    let links = if call.flag("local_follow") { "-L" } else { "-P" };
    let options = RunOptions { deadline: Some(LONGEST), ..RunOptions::default() };
    let ran = match &call.change {
        Some(change) => {
            change.script_with(&act, COPY, &[source.as_str(), into.as_str(), links, "yes"], options).await?
        }
        None => call.probe.script_with(&act, COPY, &[source.as_str(), into.as_str(), links, ""], options).await?,
    };
    if ran.success() { Ok(!ran.stdout.is_empty()) } else { Err(failed(call, into, &ran.words())) }
}

async fn settle_owners(call: &Call<'_>, folder: &RemotePath, wanted: &Wanted) -> Result<bool, Failure> {
    let owners = Attributes { mode: None, owner: wanted.owner.clone(), group: wanted.group.clone() };
    let differs = owners != Attributes::default() && call.probe.differs(folder, &owners, true).await?;
    if let Some(change) = call.change.as_ref().filter(|_| differs) {
        change.set_attributes(folder, &owners, true).await?;
    }
    Ok(differs)
}
