//! The SSH key of an account.

use serde_json::Value;

use crate::Failure;
use crate::events::Fault;
use crate::remote::RunOptions;
use crate::system::accounts::Account;

use super::Work;

/// Prints which files of the key `$1` exist, its fingerprint, and the public key, separated by NULs.
const LOOK: &str = r#"
for file in "$1" "$1.pub"; do
    if [ -e "$file" ] || [ -L "$file" ]; then printf 'yes\0'; else printf '\0'; fi
done
[ ! -e "$1" ] || ssh-keygen -l -f "$1" 2>&1
printf '\0'
[ ! -e "$1.pub" ] || cat -- "$1.pub"
printf '\0'
"#;
/// Creates the key under another name, gives it to its owner, and puts it in place. Without a terminal, ssh-keygen reads the passphrase from its input.
const CREATE: &str = r#"
file=$1 type=$2 bits=$3 comment=$4 owner=$5 secret=$6
dir=${file%/*} new=${file%/*}/$7
[ -e "$dir" ] || { mkdir -m 0700 -- "$dir" && chown -h -- "$owner" "$dir"; } || exit 1
[ -n "$comment" ] || comment="ansible-generated on $(uname -n)"
trap 'rm -f -- "$new" "$new.pub"' EXIT
trap 'exit 1' HUP INT TERM
set -- -q -t "$type" -C "$comment" -f "$new"
[ "$bits" = 0 ] || set -- "$@" -b "$bits"
if [ -n "$secret" ]; then
    SSH_ASKPASS_REQUIRE=never setsid -w ssh-keygen "$@" || exit 1
else
    ssh-keygen "$@" -N '' </dev/null || exit 1
fi
chown -h -- "$owner" "$new" "$new.pub" && mv -fT -- "$new" "$file" && mv -fT -- "$new.pub" "$file.pub"
"#;

/// Creates the key unless there is one, and notes what there is.
pub(super) async fn establish(work: &mut Work<'_>, account: &Account) -> Result<(), Failure> {
    let call = work.call;
    let kind = call.text("ssh_key_type").unwrap_or("rsa");
    let file = call.text("ssh_key_file").map_or_else(|| format!(".ssh/id_{kind}"), ToOwned::to_owned);
    let path = if file.starts_with('/') { file } else { format!("{}/{file}", account.home.trim_end_matches('/')) };
    let mut there = look(work, &path).await?;
    let old = [(there.private, path.clone()), (there.public, format!("{path}.pub"))];
    let old = old.into_iter().find(|(exists, _)| *exists).map(|(_, path)| path);
    let force = call.flag("force");
    if let Some(old) = &old {
        let what = if force { "is replaced" } else { "exists already, so no SSH key is created; `force` replaces it" };
        work.warnings.add(call, format!("{old} {what}"))?;
    }
    if old.is_none() || force {
        work.changed = true;
        if let Some(change) = &call.change {
            let owner = format!("{}:{}", account.uid, account.gid);
            let bits = call.args.get("ssh_key_bits").and_then(Value::as_i64).unwrap_or(0).to_string();
            let comment = call.text("ssh_key_comment").unwrap_or_default();
            let secret = call.text("ssh_key_passphrase");
            let name = format!(".quorate-{}", ulid::Ulid::generate());
            let mark = if secret.is_some() { "yes" } else { "" };
            let args = [path.as_str(), kind, &bits, comment, &owner, mark, &name];
            // ssh-keygen asks twice.
            let stdin = secret.map(|secret| format!("{secret}\n{secret}\n").into_bytes());
            let options = RunOptions { stdin, deadline: Some(super::LONGEST), ..RunOptions::default() };
            let ran = change.script_with(&format!("create {path}"), CREATE, &args, options).await?;
            if !ran.success() {
                return Err(work.failure(ran.rc, &format!("create {path}: {}", ran.words())));
            }
            there = look(work, &path).await?;
        }
    }
    work.note("ssh_fingerprint", there.fingerprint);
    work.note("ssh_key_file", path);
    work.note("ssh_public_key", there.text);
    Ok(())
}

struct Key {
    private: bool,
    public: bool,
    fingerprint: String,
    text: Option<String>,
}

async fn look(work: &Work<'_>, path: &str) -> Result<Key, Failure> {
    let ran = work.call.probe.script(&format!("look at {path}"), LOOK, &[path], None).await?;
    let text = String::from_utf8_lossy(&ran.stdout);
    let fields: Vec<&str> = text.split('\0').collect();
    let [private, public, fingerprint, text, ..] = fields.as_slice() else {
        return Err(Failure::on(Fault::Failed, work.call.host, format!("{path}: {}", ran.words())));
    };
    let public = !public.is_empty();
    let text = public.then(|| text.trim().to_owned());
    Ok(Key { private: !private.is_empty(), public, fingerprint: fingerprint.trim().to_owned(), text })
}
