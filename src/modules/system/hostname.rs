//! `hostname`: sets a host's name, now and for the next start.
//!
//! Differs from Ansible: only for Linux; on Alpine, the name is changed at once, not only by the second run. /etc/hosts is not changed.

use serde_json::{Value, json};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// Prints how the host keeps its name (`$1`, if given), the current name, the one for the next start, and its full name in DNS: a line each.
const LOOK: &str = r#"
use=$1
if [ "$use" = debian ]; then use=systemd; fi
if [ -z "$use" ]; then
    if [ -d /run/systemd/system ] && command -v systemctl >/dev/null; then
        use=systemd
    else
        id=$(. /etc/os-release && echo "$ID")
        case $id in
        alpine | sles) use=$id ;;
        gentoo) use=openrc ;;
        rhel | centos | ol | amzn | anolis | alinux | cloudlinux | scientific | virtuozzo | altlinux | eurolinux) use=redhat ;;
        debian | ubuntu | raspbian | devuan | kali | linuxmint | pop | neon | parrot | deepin | kylin | void) use=file ;;
        *) echo "it is not known where $id keeps its name; set \`use\`" >&2; exit 1 ;;
        esac
    fi
fi
case $use in
systemd)
    now=$(hostnamectl --transient status) && next=$(hostnamectl --static status) || exit 1 ;;
file | alpine) next=$(cat /etc/hostname 2>/dev/null) ;;
sles) next=$(cat /etc/HOSTNAME 2>/dev/null) ;;
redhat) next=$(sed -n 's/^ *HOSTNAME *= *//p' /etc/sysconfig/network | head -n 1) ;;
openrc) next=$(sed -n 's/^hostname=//p' /etc/conf.d/hostname | head -n 1 | tr -d \") ;;
esac
[ "$use" = systemd ] || now=$next
printf '%s\n' "$use" "$now" "$next"
"#;
/// Sets the name `$2` in the way of `$1`.
const SET: &str = r#"
use=$1 name=$2
line() {
    if grep -q "^ *$2=" "$1" 2>/dev/null; then sed -i "s/^ *$2=.*/$2=$3/" "$1"; else printf '%s\n' "$2=$3" >>"$1"; fi
}
case $use in
systemd) hostnamectl --pretty --static set-hostname "$name" && hostnamectl --transient set-hostname "$name" ;;
file) printf '%s\n' "$name" >/etc/hostname ;;
alpine) printf '%s\n' "$name" >/etc/hostname && hostname -F /etc/hostname ;;
sles) printf '%s\n' "$name" >/etc/HOSTNAME ;;
redhat) line /etc/sysconfig/network HOSTNAME "$name" ;;
openrc) line /etc/conf.d/hostname hostname "\"$name\"" ;;
esac
"#;
/// Prints the full name in DNS: the first name of the host's address that has a dot, or else the host's own.
const FULL: &str = r#"
name=$(uname -n)
address=$(getent hosts "$name" | head -n 1 | cut -d' ' -f1)
[ -z "$address" ] || set -- $(getent hosts "$address" | head -n 1)
[ $# = 0 ] || shift
full=${1:-$name}
for other; do case $other in *.*) full=$other; break ;; esac; done
echo "$full"
"#;

/// The table row of `hostname`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the host's name").required(),
        Argument::new("use", Shape::Text, "how the host stores its name (Linux only); detected by default")
            .choices(&["alpine", "debian", "openrc", "redhat", "sles", "systemd"]),
    ],
    returns: &[("name", "the host's name")],
    facts: &["ansible_hostname", "ansible_nodename", "ansible_fqdn", "ansible_domain"],
    begins_anew: Retry::Always,
    module: Some(&Hostname),
    ..Row::new("hostname", "sets the host's name")
};

struct Hostname;

impl Module for Hostname {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = call.text("name").unwrap_or_default();
            let failed = |what: &str| Failure::on(Fault::Failed, call.host, what);
            // The longest name that Linux takes (HOST_NAME_MAX).
            if name.is_empty()
                || name.len() > 64
                || !name.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c))
            {
                return Err(failed(&format!(
                    "`{name}` is not the name of a host: up to 64 letters, digits, `.` and `-`"
                )));
            }
            let ran =
                call.probe.script("read the host's name", LOOK, &[call.text("use").unwrap_or_default()], None).await?;
            let text = String::from_utf8_lossy(&ran.stdout);
            let lines: Vec<&str> = text.lines().map(str::trim).collect();
            let [how, now, next] = lines.as_slice() else {
                return Err(failed(&format!("read the host's name: {}", ran.words())));
            };
            let changed = *now != name || *next != name;
            if let Some(change) = call.change.as_ref().filter(|_| changed) {
                let ran = change.script("set the host's name", SET, &[how, name], None).await?;
                if !ran.success() {
                    return Err(failed(&format!("set the host's name: {}", ran.words())));
                }
            }
            let ran = call.probe.script("look up the host's full name", FULL, &[], None).await?;
            let full = String::from_utf8_lossy(&ran.stdout).trim().to_owned();
            let (short, domain) = (name.split('.').next(), full.split_once('.').map_or("", |(_, domain)| domain));
            let facts = json!({"ansible_hostname": short, "ansible_nodename": name, "ansible_fqdn": full, "ansible_domain": domain});
            let result = [("name".to_owned(), Value::from(name)), ("ansible_facts".to_owned(), facts)];
            let before = if *now == name { next } else { now };
            let line = |name: &str| format!("hostname = {name}\n");
            let diff = Diff { path: "hostname".to_owned(), before: line(before), after: line(name) };
            let diff = Vec::from_iter((changed && call.diff).then_some(diff));
            Ok(Outcome { changed, result: result.into_iter().collect(), diff, ..Outcome::default() })
        })
    }
}
