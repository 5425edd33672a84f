//! What a command leads to on a host: the units that systemd stops with others, and the scripts that the command runs.

use super::Probe;
use crate::remote::{RemoteError, RunOptions};

/// `$1` lists units that are stopped, `$2` units that are started. A start pulls other units in, and stops all that conflict with one of them; a stop
/// applies to all units that depend on the stopped one (systemd.unit(5)). Prints the names of their files. `shutdown.target` conflicts with nearly
/// every unit, and is not running.
const STOPPED: &str = r#"
set -f
values() { properties=$1; shift; [ $# = 0 ] || systemctl show --property="$properties" -- "$@" 2>/dev/null | sed 's/^[A-Za-z]*=//; s/"//g; s/\\\\/\\/g'; }
closure() {
    all=' ' next=$2
    while [ -n "$next" ]; do
        new=
        for name in $next; do
            case $name in sysinit.target | *.slice | -.mount) continue ;; esac
            case $all in *" $name "*) ;; *) all="$all$name " new="$new $name" ;; esac
        done
        next=$(values "$1" $new)
    done
    printf '%s\n' "$all"
}
conflicts=$(values Conflicts,ConflictedBy $(closure Requires,Wants,BindsTo "$2"))
closure Id,RequiredBy,RequisiteOf,BoundBy,ConsistsOf,PropagatesStopTo "$1 $(printf '%s\n' $conflicts | grep -vx -e shutdown.target -e umount.target)"
"#;

/// `$1` is a folder, and programs follow. Prints those that are text files. Programs of the system are known by their names, if at all.
const SCRIPTS: &str = r#"
[ -z "$1" ] || cd -- "$1" 2>/dev/null
shift
IFS=
# A pattern without a folder is more likely a branch of `case`.
for name; do shift; case $name in *[!*/]/*) set -- "$@" $name ;; *) set -- "$@" "$name" ;; esac; done
count=0
for name; do
    [ $((count += 1)) -le 300 ] || break
    case $name in '~/'* | '$HOME/'* | '${HOME}/'*) name=$HOME/${name#*/} ;; esac
    [ -f "$name" ] || name=$(PATH=$QUORATE_PATH:$PATH; command -v -- "$name") || continue
    case $name in /bin/* | /sbin/* | /usr/bin/* | /usr/sbin/* | /lib/* | /usr/lib/* | /etc/init.d/* | /proc/* | /sys/*) continue ;; esac
    [ ! -f "$name" ] || ! head -c 1024 -- "$name" | grep -qI . || { head -c 65536 -- "$name"; echo; }
done 2>/dev/null
exit 0
"#;

impl Probe {
    /// Returns the units that systemd stops if it is told to stop and to start these. A name may be an alias or a pattern.
    #[doc(hidden)]
    pub async fn stopped_by(&self, stopped: &[String], started: &[String]) -> Result<Vec<String>, RemoteError> {
        let names = [stopped.join(" "), started.join(" ")];
        let said = self.ask("ask which units would stop", STOPPED, &[&names[0], &names[1]], 1024 * 1024).await?;
        Ok(String::from_utf8_lossy(&said).split_whitespace().map(str::to_owned).collect())
    }

    /// Returns the text of the scripts among these programs, as a command in this folder finds them.
    #[doc(hidden)]
    pub async fn scripts(&self, folder: &str, programs: &[&str]) -> Result<String, RemoteError> {
        let args = [&[folder], programs].concat();
        let ran = self.script_with("read the scripts of a command", SCRIPTS, &args, RunOptions::default()).await?;
        Ok(String::from_utf8_lossy(&ran.stdout).into_owned())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::remote::RemoteHost;
    use crate::transport::LocalSession;

    #[tokio::test]
    async fn only_own_text_files_are_read() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("fix it"), "pkill etcd").unwrap();
        std::fs::write(folder.path().join("binary"), b"\x7fELF\0\0kill").unwrap();
        let probe = Probe::new(RemoteHost::new(Arc::new(LocalSession::new("h1"))));
        let programs = ["./fix it", "./binary", "ldd", "missing", "cd"];
        assert_eq!(probe.scripts(folder.path().to_str().unwrap(), &programs).await.unwrap(), "pkill etcd\n");
        assert_eq!(probe.scripts("", &[&format!("{}/*", folder.path().display())]).await.unwrap(), "pkill etcd\n");
    }
}
