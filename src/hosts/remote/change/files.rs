//! Changes folders, links and attributes, and removes files.

use super::{Attributes, Change};
use crate::remote::probe::{octal, ownership};
use crate::remote::{RemoteError, RemotePath, Stat, shell};

/// The longest answer that is kept: only whether it is empty matters.
const SHORT: usize = 64 * 1024;

/// Creates each missing part of the path in turn. A folder that gets another owner is created with mode 0700, and gets the requested mode only then.
/// With `$5`, the end of the output is what is at the path then.
const MKDIR: &str = r#"
set -u
path=$1 mode=$2 owner=$3 parents=$4
[ -n "$mode" ] || { old=$(umask); mode=$(printf %04o $((0777 & ~0$old))); }
umask 077
make() {
    if [ -z "$owner" ]; then
        mkdir -m "$mode" -- "$1" || return 1
    else
        mkdir -- "$1" && chown -h -- "$owner" "$1" && chmod -- "$mode" "$1" || return 1
    fi
    sync -- "${1%/*}/" && echo made
}
[ -n "$parents" ] || { make "$path"; exit; }
rest=${path#/}/ at=
while [ -n "$rest" ]; do
    at=$at/${rest%%/*}; rest=${rest#*/}
    [ -d "$at" ] || make "$at" || exit 1
done
[ -z "$5" ] || exec find "$path" -maxdepth 0 -printf '%y %m %U %G %s %T@ %i %D %n\0%u\0%g\0\0%l\0'
"#;
/// `-c` prints only what was changed. A link has no mode of its own, and its target must not be changed.
const ATTRIBUTES: &str = r#"
path=$1 mode=$2 owner=$3 recurse=$4
[ -e "$path" ] || [ -L "$path" ] || { echo "no such file" >&2; exit 1; }
[ -z "$mode" ] || [ ! -L "$path" ] || { echo "is a link; a mode belongs to what it leads to" >&2; exit 1; }
if [ -n "$recurse" ]; then
    [ -z "$owner" ] || find "$path" -exec chown -hc -- "$owner" {} + || exit 1
    [ -z "$mode" ] || find "$path" ! -type l -exec chmod -c -- "$mode" {} + || exit 1
else
    [ -z "$owner" ] || chown -hc -- "$owner" "$path" || exit 1
    [ -z "$mode" ] || chmod -c -- "$mode" "$path" || exit 1
fi
"#;
/// The script enters the parent and follows links in it first, so that it removes exactly what it checked. It then checks where the parent really is,
/// since /x/etc is /etc if /x leads to /. Other file systems mounted below stay.
const REMOVE: &str = r#"
set -u
name=${1##*/} dir=${1%/*}/
why=$(ls -d -- "$1" 2>&1 >/dev/null) || case $why in
    *"No such file or directory" | *"Not a directory") exit 0 ;;
    *) echo "$why" >&2; exit 1 ;;
esac
cd -P -- "$dir" || exit 1
if [ -n "$2" ]; then
    case $(pwd -P) in / | //) echo "is really /$name: not removed" >&2; exit 1 ;; esac
    rm -rf --one-file-system -- "./$name" || exit 1
elif [ -d "./$name" ] && [ ! -L "./$name" ]; then
    rmdir -- "./$name" || exit 1
else
    rm -f -- "./$name" || exit 1
fi
echo removed
sync .
"#;
/// Creates the link under a name that cannot be guessed, then renames it over what is there; without `force` nothing must be there.
const LINK: &str = r#"
set -u
path=$1 target=$2 how=$3 force=$4 name=$5
dir=${path%/*}/; tmp=$dir$name
if [ -n "$force" ]; then
    trap 'rm -f -- "$tmp"' EXIT
    trap 'exit 1' HUP INT TERM
    trap '' PIPE
    ln "$how" -T -- "$target" "$tmp" || exit 1
    # rename(2) does nothing for two names of one file, and mv complains.
    [ "$how" != -P ] || [ -L "$path" ] || [ ! "$tmp" -ef "$path" ] || exit 0
    mv -fT -- "$tmp" "$path" || exit 1
else
    ln "$how" -T -- "$target" "$path" || exit 1
fi
sync -- "$dir"
"#;
const TOUCH: &str = r#"
[ ! -L "$1" ] || [ -e "$1" ] || { echo "is a link that leads nowhere" >&2; exit 1; }
exec touch -- "$1"
"#;

/// System folders whose loss is the loss of the host (hier(7)); everything directly under `/` is protected too.
const KEPT: &[&str] = &[
    "/boot/efi",
    "/boot/grub",
    "/dev/shm",
    "/etc/ssh",
    "/etc/systemd",
    "/etc/systemd/system",
    "/lib/systemd",
    "/usr/bin",
    "/usr/lib",
    "/usr/lib32",
    "/usr/lib64",
    "/usr/lib/systemd",
    "/usr/lib/systemd/system",
    "/usr/libexec",
    "/usr/local",
    "/usr/local/bin",
    "/usr/local/sbin",
    "/usr/sbin",
    "/usr/share",
    "/var/cache",
    "/var/lib",
    "/var/lib/dpkg",
    "/var/lib/rpm",
    "/var/lib/systemd",
    "/var/log",
    "/var/spool",
    "/var/tmp",
];

/// Copies a file with its attributes, unless there is something at `$2`. If the file still has the mark `$3` after it was compared with the copy, prints the
/// copy's mark; `sums.rs` describes marks. To compare is ten times faster than to read the copy for its sum. `cmp` is in a package of its own.
const COPY: &str = r#"
[ ! -e "$2" ] && [ ! -L "$2" ] || exit 0
mark() { stat -c '%d:%i:%s:%.9Y:%.9Z' -- "$1"; }
new=$2.quorate-new same=
rm -f -- "$new" && cp -a -- "$1" "$new" && sync -- "$new" || { rm -f -- "$new"; exit 1; }
if command -v cmp >/dev/null && cmp -s -- "$1" "$new" && [ "$(mark "$1")" = "$3" ]; then same=yes; fi
mv -fT -- "$new" "$2" && sync -- "${2%/*}/" || { rm -f -- "$new"; exit 1; }
[ -z "$same" ] || mark "$2"
"#;

impl Change {
    /// Copies a file, whose SHA-256 was `sum`, to a path where nothing is yet; whatever is there stays. The sum of the copy is then known too, if the file
    /// has not changed since.
    ///
    /// # Errors
    /// When the file could not be copied; nothing of the copy is left then.
    pub async fn copy(&self, from: &RemotePath, to: &RemotePath, sum: &str) -> Result<(), RemoteError> {
        let act = format!("copy {from} to {to}");
        let known = self.probe.host.sums.mark_of(sum).unwrap_or_default();
        let ran = self.script(&act, COPY, &[from.as_str(), to.as_str(), &known], None).await?;
        if !ran.success() {
            return Err(self.probe.host.failed(&act, ran.words()));
        }
        let mark = String::from_utf8_lossy(&ran.stdout).trim().to_owned();
        if !mark.is_empty() {
            self.probe.host.sums.keep(&mark, sum);
        }
        Ok(())
    }

    /// Creates a folder with these attributes. With `parents`, missing folders above it are created too, with the same attributes (as Ansible's
    /// `file` does), and a folder that exists already stays as it is. Without `parents` the folder must not exist: one that was put there by someone
    /// else is not ours. Returns whether anything was created.
    ///
    /// # Errors
    /// When the folder could not be created.
    pub async fn mkdir(&self, path: &RemotePath, attributes: &Attributes, parents: bool) -> Result<bool, RemoteError> {
        let args = [path.as_str(), &octal(attributes), &ownership(attributes), flag(parents), ""];
        let said = self.probe.ask(&format!("make folder {path}"), MKDIR, &args, SHORT).await?;
        Ok(!said.is_empty())
    }

    /// Like [`Change::mkdir`] with `parents`; returns what is at the path then, if the host has said so.
    ///
    /// # Errors
    /// Those of [`Change::mkdir`].
    pub async fn folder(&self, path: &RemotePath, attributes: &Attributes) -> Result<Option<Stat>, RemoteError> {
        let args = [path.as_str(), &octal(attributes), &ownership(attributes), "yes", "yes"];
        let said = self.probe.ask(&format!("make folder {path}"), MKDIR, &args, SHORT).await?;
        let mut printed = said.as_slice();
        while let Some(rest) = printed.strip_prefix(b"made\n") {
            printed = rest;
        }
        Ok(Stat::from_printed(printed))
    }

    /// Sets owner, group and mode of `path` (and of everything in it, if `recurse`). Links get an owner, are not followed, and have no mode. Returns
    /// whether anything was changed. If another user can write to the parent folder, a name can be swapped between the check and the change; never
    /// give such folders to another user.
    ///
    /// # Errors
    /// When the path does not exist, is a link although a mode is given, or could not be changed.
    pub async fn set_attributes(
        &self,
        path: &RemotePath,
        attributes: &Attributes,
        recurse: bool,
    ) -> Result<bool, RemoteError> {
        let act = format!("set attributes of {path}");
        let args = [path.as_str(), &octal(attributes), &ownership(attributes), flag(recurse)];
        let ran = self.script(&act, ATTRIBUTES, &args, None).await?;
        if ran.success() { Ok(!ran.stdout.is_empty()) } else { Err(self.probe.host.failed(&act, ran.words())) }
    }

    /// Removes a file, a link or an empty folder; with `recursive`, a folder and everything in it, except what is mounted below. Returns whether
    /// there was anything to remove. `/`, what is directly in it and system folders are never removed recursively.
    ///
    /// # Errors
    /// When the removal is refused or fails.
    pub async fn remove(&self, path: &RemotePath, recursive: bool) -> Result<bool, RemoteError> {
        let act = format!("remove {path}");
        let plain = plain(path);
        if plain == "/" || (recursive && is_kept(&plain)) {
            return Err(self.probe.host.refused(&act, "this is a system folder"));
        }
        let said = self.probe.ask(&act, REMOVE, &[&plain, flag(recursive)], SHORT).await?;
        Ok(!said.is_empty())
    }

    /// Makes `path` a symbolic link to `target` (any text); with `force`, atomically replaces the file or link that is there.
    ///
    /// # Errors
    /// When the link could not be created, or `path` exists and `force` is not given.
    pub async fn symlink(&self, path: &RemotePath, target: &str, force: bool) -> Result<(), RemoteError> {
        self.link(&format!("link {path} to {target}"), path, target, "-s", force).await
    }

    /// Makes `path` another name of the file `source`; with `force`, atomically replaces what is there.
    ///
    /// # Errors
    /// When the link could not be created, or `path` exists and `force` is not given.
    pub async fn hardlink(&self, path: &RemotePath, source: &RemotePath, force: bool) -> Result<(), RemoteError> {
        self.link(&format!("link {path} to {source}"), path, source.as_str(), "-P", force).await
    }

    async fn link(
        &self,
        act: &str,
        path: &RemotePath,
        target: &str,
        how: &str,
        force: bool,
    ) -> Result<(), RemoteError> {
        let Some(nonce) = shell::nonce() else {
            return Err(self.probe.host.refused(act, "no random numbers available"));
        };
        let name = format!(".quorate-{nonce}");
        self.probe.ask(act, LINK, &[path.as_str(), target, how, flag(force), &name], SHORT).await.map(drop)
    }

    /// Sets the times of `path` to now; creates an empty file if there is nothing.
    ///
    /// # Errors
    /// When the file could not be touched or created.
    pub async fn touch(&self, path: &RemotePath, attributes: &Attributes) -> Result<(), RemoteError> {
        self.probe.ask(&format!("touch {path}"), TOUCH, &[path.as_str()], SHORT).await?;
        if *attributes != Attributes::default() {
            self.set_attributes(path, attributes, false).await?;
        }
        Ok(())
    }
}

fn flag(set: bool) -> &'static str {
    if set { "yes" } else { "" }
}

/// The path without empty parts and `.`.
fn plain(path: &RemotePath) -> String {
    let parts: Vec<&str> = path.as_str().split('/').filter(|part| !matches!(*part, "" | ".")).collect();
    format!("/{}", parts.join("/"))
}

fn is_kept(plain: &str) -> bool {
    plain.matches('/').count() < 2 || KEPT.contains(&plain)
}
