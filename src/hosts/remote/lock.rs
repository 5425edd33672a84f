//! A lock on a host, which names the run that is working on what the lock protects. It is on the host, so that every control machine sees the same
//! lock. It never expires. Once another run holds it, the host itself refuses changes by the run that held it before.
//!
//! The lock is in memory: a full or read-only disk prevents neither taking it nor giving it back, and a refused run leaves nothing behind. A host
//! that has rebooted has no lock; the run takes it again before it asks for permission to stop a host, and then checks all other hosts once more.
//! Broken locks are recorded on the disk, so that the run that lost one does not take it again. `tests/model` checks every order of these steps.

use std::time::Duration;

use super::RemotePath;

/// The folder of the locks (file-hierarchy(7): what is in /run is gone after a reboot).
const HOME: &str = "/run/quorate/locks";
/// The folder with the records of broken locks.
const BROKEN: &str = "/var/lib/quorate/locks";
/// The longest text of a lock: quorate writes a few lines; a longer text is not quorate's.
pub(super) const CAP: usize = 8 * 1024;

/// The holder of a lock, as the holder described itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Holder {
    /// The run's ID.
    pub run: String,
    /// The user who started the run.
    pub user: String,
    /// The machine on which it was started.
    pub from: String,
    /// The start time by that machine's clock.
    pub since: String,
    /// What is run.
    pub what: String,
}

/// A lock that is held.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Held {
    /// The holder, as the host reports it.
    pub holder: Holder,
    /// How long ago the holder last renewed the lock, by the host's own clock, in whole seconds.
    pub silent: Duration,
}

/// The state in which a run finds the lock that it took.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Renewed {
    /// The run still holds it.
    Ours,
    /// There is no lock: the host has rebooted.
    None,
    /// The lock was broken, or taken over.
    Lost,
}

/// A lock, by its place on hosts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lock {
    pub(super) path: RemotePath,
    pub(super) broken: RemotePath,
}

/// Permission to change a host for as long as one run holds the lock there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fence {
    /// The lock's file.
    pub(super) path: RemotePath,
    /// The run.
    pub(super) run: String,
}

/// `$1` is the lock, `$2` our run, `$3` a run that is known to be over, or nothing, `$4` the record of broken locks; the lock's text is on standard
/// input. link(2) creates the lock together with its text or, if there is one already, not at all.
pub(super) const TAKE: &str = r#"
umask 022
mkdir -p "${1%/*}" || exit 1
new=$1.$2 claim=$1.over
trap 'rm -f "$new"' EXIT
holder() { sed -n 's/^run=//p' "$1" 2>/dev/null | head -n 1; }
cat >"$new" || exit 1
# What was broken is not taken again by the run from which it was taken away.
grep "^$2	" "$4" 2>/dev/null && exit 2
for try in 1 2 3; do
    ln "$new" "$1" 2>/dev/null && { echo taken; exit; }
    held=$(holder "$1")
    [ "$held" = "$2" ] && { touch -c "$1"; echo taken; exit; }
    if [ -n "$3" ] && [ "$held" = "$3" ]; then
        # Of those who would take it over one makes the folder; who comes after finds another holder.
        if mkdir "$claim" 2>/dev/null; then
            if [ "$(holder "$1")" = "$3" ]; then mv -f "$new" "$1" && echo taken; rmdir "$claim"; exit; fi
            rmdir "$claim"
        fi
    fi
    said=$(head -c 8192 "$1" 2>/dev/null) && written=$(stat -c %Y "$1" 2>/dev/null) || continue
    echo "held $(($(date +%s) - written))"
    printf '%s\n' "$said"
    exit
done
echo "the lock comes and goes" >&2
exit 1
"#;

/// `$1` is the lock. Prints how long ago it was last renewed, and its text; prints nothing if there is no lock.
pub(super) const LOOK: &str = r#"
said=$(head -c 8192 "$1" 2>/dev/null) && written=$(stat -c %Y "$1" 2>/dev/null) || exit 0
echo "held $(($(date +%s) - written))"
printf '%s\n' "$said"
"#;

/// `$1` is the lock, `$2` the run, `$3` the record of broken locks.
pub(super) const RENEW: &str = r#"
[ "$(sed -n 's/^run=//p' "$1" 2>/dev/null | head -n 1)" = "$2" ] && { touch -c "$1" && echo ours; exit; }
if [ -e "$1" ] || grep -q "^$2	" "$3" 2>/dev/null; then echo lost; else echo none; fi
"#;

/// `$1` is the lock, `$2` the run that must hold it. A lock that another run visibly holds is not touched. The lock is removed by a rename and then
/// checked again: between a check and a removal, another run might take it.
pub(super) const LEAVE: &str = r#"
whose() { sed -n 's/^run=//p' "$1" | head -n 1; }
gone=$1.gone.$$
if [ -r "$1" ] && [ "$(whose "$1")" != "$2" ]; then echo other; exit 0; fi
if ! mv -f "$1" "$gone"; then
    # Not there, or it cannot be taken away: a lock that stays is never called gone.
    [ -e "$1" ] && exit 1
    echo none; exit 0
fi
if [ "$(whose "$gone")" != "$2" ]; then
    ln "$gone" "$1"; rm -f "$gone"; echo other; exit 0
fi
rm -f "$gone"; rmdir "$1.over" 2>/dev/null
echo left
"#;

/// `$1` is the record of broken locks, `$2` the run, `$3` the reason. One entry per run is enough.
pub(super) const WRITE_DOWN: &str = r#"
umask 022
grep -q "^$2	" "$1" 2>/dev/null && exit 0
mkdir -p "${1%/*}" && printf '%s\t%s\n' "$2" "$3" >>"$1" && sync "$1" "${1%/*}"
"#;

/// The suffix of what is run, where a run declared that it stops members by tasks of any kind.
const TASK_BY_TASK: &str = ", task by task";

impl Holder {
    /// Marks a run that stops members by tasks of any kind.
    #[deprecated(note = "gates and rolling plays can run at the same time, so this is no longer needed")]
    #[must_use]
    pub fn task_by_task(mut self) -> Self {
        self.what.push_str(TASK_BY_TASK);
        self
    }

    /// Whether the run stops members by tasks of any kind, and not in a rolling play.
    #[deprecated(note = "gates and rolling plays can run at the same time, so this is no longer needed")]
    #[must_use]
    pub fn works_task_by_task(&self) -> bool {
        self.what.ends_with(TASK_BY_TASK)
    }

    pub(super) fn to_text(&self) -> String {
        // One line each: a value must not start another line.
        let line = |name: &str, value: &str| format!("{name}={}\n", value.replace(['\n', '\r'], " "));
        [("run", &self.run), ("user", &self.user), ("from", &self.from), ("since", &self.since), ("what", &self.what)]
            .map(|(name, value)| line(name, value))
            .concat()
    }

    fn from_text(text: &str) -> Self {
        let value = |name: &str| {
            let found = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('='));
            found.unwrap_or_default().trim().to_owned()
        };
        Self { run: value("run"), user: value("user"), from: value("from"), since: value("since"), what: value("what") }
    }
}

impl Held {
    /// Reads what LOOK and TAKE print about a lock that is held.
    pub(super) fn from_text(text: &str) -> Option<Self> {
        let (first, rest) = text.split_once('\n')?;
        let seconds = first.strip_prefix("held ")?.parse::<i64>().ok()?;
        // The number is negative if the clock was set back meanwhile.
        let silent = Duration::from_secs(u64::try_from(seconds).unwrap_or_default());
        Some(Self { holder: Holder::from_text(rest), silent })
    }
}

impl Lock {
    /// The lock with that name, which consists of letters, digits and dashes.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        let sound = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        let at = |home: &str, name: &str| {
            sound.then(|| RemotePath::from_absolute(home)).flatten().map(|home| home.join(name))
        };
        Some(Self { path: at(HOME, name)?, broken: at(BROKEN, &format!("{name}.broken"))? })
    }

    #[cfg(test)]
    pub(super) fn at(path: RemotePath) -> Self {
        let broken = path.parent().join("broken");
        Self { path, broken }
    }

    /// The lock's file.
    #[must_use]
    pub fn path(&self) -> &RemotePath {
        &self.path
    }

    /// Permission for as long as that run holds the lock.
    #[must_use]
    pub fn fence(&self, run: &str) -> Fence {
        Fence { path: self.path.clone(), run: run.to_owned() }
    }
}

impl Fence {
    /// A test by the shell alone of whether the run holds the lock; it precedes each command. Both words must already be quoted.
    pub(super) fn test(lock: &str, run: &str) -> String {
        format!(
            "(l=; while IFS= read -r l; do case $l in run=*) break ;; esac; l=; done; [ \"$l\" = run={run} ]) 2>/dev/null <{lock}"
        )
    }
}
