//! `seboolean`: sets booleans of SELinux.
//!
//! The host needs `getsebool` and `setsebool`, which each system with SELinux has. Whether a boolean is set for good is read with `semanage` if that is
//! there, else from the file of local changes; a boolean that is not in it counts as it is now.
//!
//! The tests have programs in place of these, since SELinux does not run where they do.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `seboolean`.
pub const ROW: Row = Row {
    aliases: &["ansible.posix.seboolean"],
    arguments: &[
        Argument::new("name", Shape::Text, "the boolean").required(),
        Argument::new("state", Shape::Bool, "whether it is on").required(),
        Argument::new("persistent", Shape::Bool, "set it permanently, not only until the next boot").default("no"),
        Argument::new("ignore_selinux_state", Shape::Bool, "continue if SELinux seems to be off, as in a chroot")
            .default("no"),
    ],
    returns: &[("name", "the boolean"), ("state", "`state` as given"), ("persistent", "`persistent` as given")],
    begins_anew: Retry::Always,
    module: Some(&SeBoolean),
    ..Row::new("seboolean", "sets booleans of SELinux")
};

/// Prints `off` if SELinux is; then whether the boolean `$1` is on now, and (with `$2`) for good. A value that is not known is empty.
const LOOK: &str = r#"
export LC_ALL=C
for program in getsebool setsebool; do
    command -v "$program" >/dev/null || { echo "$program is missing; install the package policycoreutils" >&2; exit 1; }
done
if selinuxenabled 2>/dev/null; then
    echo on
    now=$(getsebool "$1") || exit 1
    echo "${now##* }"
else
    echo off
    echo
fi
[ -n "$2" ] || exit 0
if command -v semanage >/dev/null; then
    semanage boolean -l --noheading | sed -n "s/^$1 *([^,]*, *\([a-z]*\) *).*/\1/p"
    exit
fi
for file in /var/lib/selinux/*/active/booleans.local /etc/selinux/*/active/booleans.local; do
    [ ! -r "$file" ] || sed -n "s/^$1 *= *1\$/on/p; s/^$1 *= *0\$/off/p" "$file"
done | tail -n 1
"#;
/// Sets the boolean. `setsebool` refuses to work where SELinux is off, and `semanage` does not.
const SET: &str = r#"
export LC_ALL=C
name=$1 value=$2 persistent=$3 selinux=$4
[ "$selinux" = on ] || exec semanage boolean -N -m "--$value" "$name"
exec setsebool $persistent "$name" "$value"
"#;

struct SeBoolean;

impl Module for SeBoolean {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = call.text("name").unwrap_or_default();
            let wrong = |why: &str| Failure::on(Fault::Failed, call.host, format!("seboolean: {why}"));
            if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
                return Err(wrong(&format!("`{name}` is not the name of a boolean")));
            }
            let state = call.flag("state");
            let persistent = call.flag("persistent");
            let wanted = if state { "on" } else { "off" };
            let args = [name, if persistent { "yes" } else { "" }];
            let ran = call.probe.script(&format!("read {name}"), LOOK, &args, None).await?;
            if !ran.success() {
                return Err(wrong(&ran.words()));
            }
            let text = String::from_utf8_lossy(&ran.stdout).into_owned();
            let mut lines = text.lines();
            let mut next = || lines.next().unwrap_or_default();
            let selinux = next();
            let now = next();
            let kept = next();
            if selinux != "on" && !call.flag("ignore_selinux_state") {
                return Err(wrong("SELinux is disabled on this host."));
            }
            let found = if persistent && !kept.is_empty() { kept } else { now };
            // Without SELinux, only what is kept can be changed.
            let changed = found != wanted && (selinux == "on" || persistent);
            if let Some(change) = call.change.as_ref().filter(|_| changed) {
                let args = [name, wanted, if persistent { "-P" } else { "" }, selinux];
                let ran = change.script(&format!("set {name} to {wanted}"), SET, &args, None).await?;
                if !ran.success() {
                    return Err(wrong(&format!("Failed to set boolean {name} to {wanted}: {}", ran.words())));
                }
            }
            let result = Map::from_iter([
                ("name".to_owned(), Value::from(name)),
                ("state".to_owned(), Value::from(state)),
                ("persistent".to_owned(), Value::from(persistent)),
            ]);
            Ok(Outcome { changed, result, ..Outcome::default() })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Bench;

    /// Programs that keep the booleans in files: `now-NAME` and `kept-NAME`.
    fn bench() -> Bench {
        let bench = Bench::new();
        let folder = bench.path("").display().to_string();
        let program = |name: &str, text: &str| bench.program(name, &format!("#!/bin/sh\ncd {folder}\n{text}"));
        program("selinuxenabled", "[ ! -e disabled ]\n");
        program(
            "getsebool",
            "[ -e now-$1 ] || { echo \"Error getting active value for $1\" >&2; exit 1; }\necho \"$1 --> $(cat now-$1)\"\n",
        );
        program("setsebool", "[ \"$1\" != -P ] || { shift; echo $2 >kept-$1; }\necho $2 >now-$1\n");
        program(
            "semanage",
            "[ \"$2\" = -N ] && { echo ${4#--} >kept-$5; exit; }\nfor f in kept-*; do printf '%-30s (%-4s,%5s)  Allow\\n' ${f#kept-} off $(cat $f); done\n",
        );
        for name in ["now-a", "kept-a", "kept-ab"] {
            bench.file(name, "off\n");
        }
        bench
    }

    #[tokio::test]
    async fn a_boolean_is_set_for_now_or_for_good() {
        let mut bench = bench();
        bench.converges(&ROW, "{name: a, state: yes}").await;
        assert_eq!((bench.read("now-a").as_str(), bench.read("kept-a").as_str()), ("on\n", "off\n"));
        bench.converges(&ROW, "{name: a, state: on, persistent: yes}").await;
        assert_eq!((bench.read("kept-a").as_str(), bench.read("kept-ab").as_str()), ("on\n", "off\n"));
        assert!(bench.fails(&ROW, "{name: b, state: yes}").await.msg.contains("active value for b"));
        bench.fails(&ROW, "{name: 'a b', state: yes}").await;
    }

    #[tokio::test]
    async fn without_selinux_only_what_is_kept_can_change() {
        let mut bench = bench();
        bench.file("disabled", "");
        assert!(bench.fails(&ROW, "{name: a, state: yes}").await.msg.contains("SELinux is disabled"));
        assert!(!bench.ok(&ROW, "{name: a, state: yes, ignore_selinux_state: yes}").await.changed);
        bench.converges(&ROW, "{name: a, state: yes, persistent: yes, ignore_selinux_state: yes}").await;
        assert_eq!((bench.read("now-a").as_str(), bench.read("kept-a").as_str()), ("off\n", "on\n"));
    }
}
