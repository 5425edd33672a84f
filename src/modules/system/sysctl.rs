//! `sysctl`: sets kernel parameters in a configuration file, and in the running kernel.
//!
//! Differs from Ansible: on a host that does not read /etc/sysctl.conf at boot, such as Debian 13, a task without `sysctl_file` also keeps its parameter
//! in a file that is read.
//!
//! The tests use a program in place of `sysctl` that keeps the parameters in files, since a host of the tests shares the kernel of this machine.

use serde_json::Value;

use crate::contract::arguments::boolean;
use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::Fault;
use crate::remote::{Attributes, Change, Ran, RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::attributes::remote_path;
use crate::writing::editing::text_of;
use crate::writing::results::warn_once;
use crate::{Call, Failure, Module, Outcome};

/// Prints the exit code of `sysctl` for the parameter `$1` and its value, the real path of the file `$2`, and the file itself, separated by NULs.
const LOOK: &str = r#"
command -v sysctl >/dev/null || { echo "sysctl is missing" >&2; exit 1; }
value=$(sysctl -e -n "$1" 2>/dev/null)
printf '%s\0%s\0' $? "$value"
path=$(readlink -f -- "$2") || path=$2
printf '%s\0' "$path"
[ ! -f "$path" ] || exec cat -- "$path"
"#;

/// Succeeds if systemd sets the parameters at boot, and none of its files leads to /etc/sysctl.conf (sysctl.d(5)).
const IS_UNREAD: &str = r#"
[ -x /usr/lib/systemd/systemd-sysctl ] || [ -x /lib/systemd/systemd-sysctl ] || exit 1
for file in /etc/sysctl.d/*.conf /run/sysctl.d/*.conf /usr/local/lib/sysctl.d/*.conf /usr/lib/sysctl.d/*.conf /lib/sysctl.d/*.conf; do
    [ "$(readlink -m -- "$file")" != "$(readlink -m /etc/sysctl.conf)" ] || exit 1
done
"#;

/// Ansible's file for parameters.
const USUAL_FILE: &str = "/etc/sysctl.conf";
/// The file that takes its place at boot where it is not read. Its name puts it late, like the link of Debian 12.
const BOOT_FILE: &str = "/etc/sysctl.d/99-sysctl-quorate.conf";

/// The table row of `sysctl`.
pub const ROW: Row = Row {
    aliases: &["ansible.posix.sysctl"],
    arguments: &[
        Argument::new("name", Shape::Text, "the parameter, such as vm.swappiness").aliases(&["key"]).required(),
        Argument::new("value", Shape::Text, "the value; needed unless `state` is `absent`").aliases(&["val"]),
        Argument::new("state", Shape::Text, "whether the parameter is in the file")
            .choices(&["present", "absent"])
            .default("present"),
        Argument::new("sysctl_file", Shape::Path, "the configuration file; by default /etc/sysctl.conf"),
        Argument::new("reload", Shape::Bool, "load the file into the kernel if anything has changed").default("yes"),
        Argument::new("sysctl_set", Shape::Bool, "set the parameter in the kernel too").default("no"),
        Argument::new("ignoreerrors", Shape::Bool, "ignore parameters that the kernel does not know").default("no"),
    ],
    begins_anew: Retry::Always,
    module: Some(&Sysctl),
    ..Row::new("sysctl", "sets kernel parameters")
};

struct Sysctl;

impl Module for Sysctl {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = call.text("name").unwrap_or_default().trim();
            let present = call.text("state") != Some("absent");
            let value = value(call.text("value").unwrap_or_default());
            if name.is_empty() || name.starts_with('-') {
                return Err(Failure::new(Fault::Failed, format!("sysctl: `{name}` is not the name of a parameter")));
            }
            if present && value.is_empty() {
                return Err(Failure::new(Fault::Failed, "sysctl: state is present but `value` is missing"));
            }
            let file = remote_path(&call, "sysctl_file")?.unwrap_or_else(|| RemotePath::root().join(USUAL_FILE));
            let there = look(&call, name, &file).await?;
            let in_file = there.lines().filter_map(setting).filter(|(key, _)| *key == name).last();
            let in_file = in_file.map(|(_, value)| value);
            let differs = !there.kernel.as_ref().is_some_and(|now| now.split_whitespace().eq(value.split_whitespace()));
            let rewrite = match in_file {
                None => present,
                Some(old) => (!present && !old.is_empty()) || old != value,
            };
            let reload = call.flag("reload");
            let set = call.flag("sysctl_set") && present && differs;
            let changed = rewrite || set || (reload && differs && in_file.is_some());
            if let Some(change) = &call.change {
                if set && there.kernel.is_some() {
                    tool(&call, change, &["-w", &format!("{name}={value}")]).await?;
                }
                if rewrite {
                    let text = there.with(name, present.then_some(value.as_str()));
                    change.write(&there.path, text.as_bytes(), &Attributes::default()).await?;
                }
                if changed && reload {
                    tool(&call, change, &["-p", file.as_str()]).await?;
                }
            }
            let kept = file.as_str() == USUAL_FILE && keep_for_boot(&call, name, present.then_some(&value)).await?;
            Ok(Outcome { changed: changed || kept, ..Outcome::default() })
        })
    }
}

/// Makes a parameter of the usual file survive a reboot on a host that does not read that file; returns whether anything was (in a check run: would be)
/// changed. If the task names the file itself, it only gets a warning.
async fn keep_for_boot(call: &Call<'_>, name: &str, value: Option<&str>) -> Result<bool, Failure> {
    if !call.probe.script("look for a link to /etc/sysctl.conf", IS_UNREAD, &[], None).await?.success() {
        return Ok(false);
    }
    let unread = format!("{} does not read {USUAL_FILE} at boot", call.host);
    if call.args.contains_key("sysctl_file") {
        warn_once(call, "sysctl_file", &format!("{unread}; name a file in /etc/sysctl.d"))?;
        return Ok(false);
    }
    let there = look(call, name, &RemotePath::root().join(BOOT_FILE)).await?;
    if there.lines().filter_map(setting).find(|(key, _)| *key == name).map(|(_, old)| old) == value {
        return Ok(false);
    }
    warn_once(call, "name", &format!("{unread}, so {BOOT_FILE} is changed too"))?;
    if let Some(change) = &call.change {
        change.mkdir(&there.path.parent(), &Attributes::default(), true).await?;
        change.write(&there.path, there.with(name, value).as_bytes(), &Attributes::default()).await?;
    }
    Ok(true)
}

/// The value as it is written: words for a bool become 1 or 0.
fn value(text: &str) -> String {
    match boolean(&Value::from(text.to_lowercase())) {
        Some(truth) => u8::from(truth).to_string(),
        None => text.trim().to_owned(),
    }
}

/// The parameter and the value of a line; none for comments.
fn setting(line: &str) -> Option<(&str, &str)> {
    let line = line.trim();
    let (key, value) = line.split_once('=').filter(|_| !line.starts_with(['#', ';']))?;
    Some((key.trim(), value.trim()))
}

/// What is on the host.
struct There {
    /// The value in the kernel; none if it could not be read.
    kernel: Option<String>,
    path: RemotePath,
    text: String,
}

impl There {
    fn lines(&self) -> impl Iterator<Item = &str> {
        self.text.lines()
    }

    /// The file with this value, or without the parameter. As in Ansible, each parameter stays only once, and without spaces.
    fn with(&self, name: &str, value: Option<&str>) -> String {
        let mut text = String::new();
        let mut seen = Vec::new();
        let mut add = |line: &str| text.extend([line.trim(), "\n"]);
        for line in self.lines() {
            match setting(line) {
                None => add(line),
                Some((key, _)) if seen.contains(&key) => {}
                Some((key, old)) => {
                    seen.push(key);
                    if let Some(value) = if key == name { value } else { Some(old) } {
                        add(&format!("{key}={value}"));
                    }
                }
            }
        }
        if let Some(value) = value.filter(|_| !seen.contains(&name)) {
            add(&format!("{name}={value}"));
        }
        text
    }
}

async fn look(call: &Call<'_>, name: &str, file: &RemotePath) -> Result<There, Failure> {
    let ran = call.probe.script(&format!("read {name}"), LOOK, &[name, file.as_str()], None).await?;
    let failed = |what: String| Failure::on(Fault::Failed, call.host, format!("read {name}: {what}"));
    if !ran.success() || ran.cut {
        return Err(failed(ran.words()));
    }
    let text = text_of(call, file.as_str(), ran.stdout.clone())?;
    let fields: Vec<&str> = text.splitn(4, '\0').collect();
    let [code, value, path, text] = fields.as_slice() else { return Err(failed(ran.words())) };
    let path = RemotePath::from_absolute(path).unwrap_or_else(|| file.clone());
    Ok(There { kernel: (*code == "0").then(|| (*value).to_owned()), path, text: (*text).to_owned() })
}

async fn tool(call: &Call<'_>, change: &Change, arguments: &[&str]) -> Result<(), Failure> {
    let mut argv = vec!["sysctl"];
    argv.extend(call.flag("ignoreerrors").then_some("-e"));
    argv.extend(arguments);
    let ran = change.run(&argv, RunOptions::default()).await?;
    if ran.success() && !refused(&ran) {
        return Ok(());
    }
    Err(Failure::on(Fault::Failed, call.host, format!("{}: {}", argv.join(" "), ran.words())))
}

/// Whether the kernel has refused a value: sysctl may end with 0 nevertheless.
fn refused(ran: &Ran) -> bool {
    String::from_utf8_lossy(&ran.stderr).lines().any(|line| {
        line.starts_with("sysctl: setting key ")
            && (line.ends_with(": Invalid argument") || line.ends_with(": Read-only file system"))
    })
}
