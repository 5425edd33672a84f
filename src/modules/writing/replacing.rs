//! Replaces a file whose attributes an upload cannot simply take over: it has an ACL, or another owner than the user who writes it.

use crate::events::Fault;
use crate::remote::{Attributes, Change, RemotePath};
use crate::{Call, Failure};

/// Succeeds if the file has an ACL, which ls marks with a plus.
const HAS_ACL: &str = r#"case $(ls -ld -- "$1") in ??????????+*) ;; *) exit 1 ;; esac"#;

/// Gives the draft `$1` the attributes of the file `$2` as far as the user may, then the mode `$3`, the owner `$4` and the group `$5`, and renames it over
/// that file. The script only uses the open draft, since a name in another user's folder can be swapped for a link.
const REPLACE: &str = r#"
draft=$1 dest=$2 fd=/proc/self/fd/3
trap 'rm -f -- "$draft"' EXIT
exec 3<"$draft"
[ "$(stat -L -c %u:%h:%i -- "$fd")" = "$(id -u):1:$(stat -c %i -- "$draft")" ] || { echo "another file has taken its place" >&2; exit 1; }
chown --reference="$dest" -- "$fd" 2>/dev/null || chgrp --reference="$dest" -- "$fd" 2>/dev/null
[ -z "$4$5" ] || chown -- "$4${5:+:$5}" "$fd" || exit 1
cp --attributes-only --preserve=mode -- "$dest" "$fd" 2>/dev/null || chmod --reference="$dest" -- "$fd" || exit 1
[ -z "$3" ] || chmod -- "$3" "$fd" || exit 1
sync "$fd" && mv -fT -- "$draft" "$dest" && sync -- "${dest%/*}/"
"#;

/// Whether a file has an access control list, which its new contents must keep.
pub(super) async fn has_acl(call: &Call<'_>, path: &RemotePath) -> Result<bool, Failure> {
    Ok(call.probe.script(&format!("look for an ACL of {path}"), HAS_ACL, &[path.as_str()], None).await?.success())
}

/// Whether an upload failed only because the user may not give the new file to the owner of the old one. Ansible then lets the user keep it.
pub(super) fn is_of_other_owner(failure: &Failure) -> bool {
    failure.fault == Fault::Failed
        && failure.msg.contains("changing ownership")
        && failure.msg.contains("not permitted")
}

/// Returns a path beside a file for its new contents.
pub(super) fn draft_beside(dest: &RemotePath) -> RemotePath {
    dest.parent().join(&format!(".quorate-{}", ulid::Ulid::generate()))
}

/// Puts a draft in the place of a file. The draft is gone afterwards, also after a failure.
pub(super) async fn replace(
    change: &Change,
    draft: &RemotePath,
    dest: &RemotePath,
    wanted: &Attributes,
) -> Result<(), Failure> {
    let act = format!("replace {dest}");
    let mode = wanted.mode.map(|mode| format!("{mode:04o}")).unwrap_or_default();
    let owner = wanted.owner.as_deref().unwrap_or_default();
    let group = wanted.group.as_deref().unwrap_or_default();
    let ran = change.script(&act, REPLACE, &[draft.as_str(), dest.as_str(), &mode, owner, group], None).await?;
    if ran.success() {
        Ok(())
    } else {
        Err(Failure::on(Fault::Failed, change.name(), format!("{act}: {}", ran.words())))
    }
}
