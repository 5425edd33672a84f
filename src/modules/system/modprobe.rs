//! `modprobe`: loads and unloads kernel modules, now and when the host starts.
//!
//! Differs from Ansible: names with `-` and `_` are the same module everywhere, and a line that is switched off leaves no empty lines behind. The tests
//! use a program in place of `modprobe`, since a host of the tests shares the kernel of this machine.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::Fault;
use crate::remote::{Attributes, RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::editing::text_of;
use crate::{Call, Failure, Module, Outcome, Stops};

/// Prints whether the module `$1` is loaded or built in, and the files that may load it or set its parameters: each name and text ends with a NUL.
const LOOK: &str = r#"
name=$(printf %s "$1" | tr - _)
if grep -q "^$name " /proc/modules 2>/dev/null ||
    tr - _ 2>/dev/null <"/lib/modules/$(uname -r)/modules.builtin" | grep -q "/$name\.ko"; then printf 'yes\0'
else printf 'no\0'; fi
for file in /etc/modules-load.d/* /etc/modprobe.d/*; do
    [ ! -f "$file" ] || { printf '%s\0' "$file"; cat -- "$file" || exit 1; printf '\0'; }
done
"#;

/// The table row of `modprobe`.
pub const ROW: Row = Row {
    aliases: &["community.general.modprobe"],
    arguments: &[
        Argument::new("name", Shape::Text, "the module, such as br_netfilter").required(),
        Argument::new("state", Shape::Text, "whether the module is loaded now")
            .choices(&["absent", "present"])
            .default("present"),
        Argument::new("params", Shape::Text, "its parameters: `numdummies=2`").default(""),
        Argument::new(
            "persistent",
            Shape::Text,
            "whether it is loaded when the host starts; `disabled` leaves that as it is",
        )
        .choices(&["absent", "disabled", "present"])
        .default("disabled"),
    ],
    returns: &[
        ("name", "the module"),
        ("params", "`params` as given"),
        ("state", "the requested state"),
        ("stdout", "what modprobe printed, if it failed"),
        ("stderr", "the errors of modprobe, if it failed"),
    ],
    begins_anew: Retry::Always,
    module: Some(&Modprobe),
    ..Row::new("modprobe", "loads and unloads kernel modules")
};

struct Modprobe;

impl Module for Modprobe {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wrong = |msg: String| Failure::new(Fault::Failed, format!("modprobe: {msg}"));
            let name = call.text("name").unwrap_or_default();
            let is_name = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
            if name.is_empty() || name.starts_with(['-', '.']) || !name.chars().all(is_name) {
                return Err(wrong(format!("`{name}` is not the name of a module")));
            }
            let params = call.text("params").unwrap_or_default();
            let words = shlex::split(params).filter(|words| words.iter().all(|word| !word.starts_with('-')));
            let words = words.ok_or_else(|| wrong(format!("`{params}` are not parameters")))?;
            let there = look(&call, name).await?;
            let wanted = call.text("state") != Some("absent");
            let mut changed = wanted != there.is_loaded;
            if changed {
                load(&call, name, &words, wanted).await?;
                // A module may exist without being shown, as one that has another name.
                changed = call.change.is_none() || !wanted || look(&call, name).await?.is_loaded;
            }
            let files = match call.text("persistent") {
                Some("present") => there.kept(name, params),
                Some("absent") => there.dropped(name),
                _ => Vec::new(),
            };
            changed |= !files.is_empty();
            if let Some(change) = &call.change {
                for (path, text) in &files {
                    change.write(path, text.as_bytes(), &Attributes::default()).await?;
                }
            }
            Ok(Outcome { changed, result: result(&call), ..Outcome::default() })
        })
    }
}

fn result(call: &Call<'_>) -> Map<String, Value> {
    ["name", "params", "state"].map(|name| (name.to_owned(), Value::from(call.text(name)))).into_iter().collect()
}

/// Loads or unloads the module; in a check run, modprobe only says whether it could.
async fn load(call: &Call<'_>, name: &str, params: &[String], wanted: bool) -> Result<(), Failure> {
    let mut argv = vec!["modprobe"];
    argv.extend((!wanted).then_some("-r"));
    argv.extend(call.change.is_none().then_some("-n"));
    argv.push(name);
    argv.extend(params.iter().filter(|_| wanted).map(String::as_str));
    let ran = match &call.change {
        Some(change) => {
            // Without its network or file system a member may stop.
            call.fleet.may_stop(&Stops::Unknown).await?;
            change.run(&argv, RunOptions::default()).await?
        }
        None => call.probe.run(&argv).await?,
    };
    if ran.success() {
        return Ok(());
    }
    let mut values = result(call);
    values.extend(crate::packages::installer::output(&ran));
    values.insert("rc".to_owned(), Value::from(ran.rc));
    Err(Failure::on(Fault::Failed, call.host, format!("{}: {}", argv.join(" "), ran.words())).with(values))
}

/// What is on the host.
struct There {
    is_loaded: bool,
    /// The files in modules-load.d and modprobe.d.
    files: Vec<(RemotePath, String)>,
}

async fn look(call: &Call<'_>, name: &str) -> Result<There, Failure> {
    let ran = call.probe.script(&format!("look for {name}"), LOOK, &[name], None).await?;
    if !ran.success() || ran.cut {
        return Err(Failure::on(Fault::Failed, call.host, format!("look for {name}: {}", ran.words())));
    }
    let text = text_of(call, "a file in /etc/modules-load.d or /etc/modprobe.d", ran.stdout)?;
    let mut parts = text.split('\0');
    let is_loaded = parts.next() == Some("yes");
    let mut files = Vec::new();
    while let (Some(path), Some(text)) = (parts.next(), parts.next()) {
        files.extend(RemotePath::from_absolute(path).map(|path| (path, text.to_owned())));
    }
    Ok(There { is_loaded, files })
}

/// A line without its comment.
fn code(line: &str) -> &str {
    line.split(['#', ';']).next().unwrap_or_default().trim_end()
}

/// Whether a line of modules-load.d loads the module.
fn loads(line: &str, name: &str) -> bool {
    same(code(line).trim(), name)
}

/// The parameter that a line of modprobe.d sets for the module.
fn option<'l>(line: &'l str, name: &str) -> Option<&'l str> {
    match code(line).split(' ').collect::<Vec<_>>().as_slice() {
        ["options", module, param] if same(module, name) && param.contains('=') => Some(param),
        _ => None,
    }
}

fn same(a: &str, b: &str) -> bool {
    a.replace('-', "_") == b.replace('-', "_")
}

impl There {
    fn of<'f>(&'f self, folder: &'f str) -> impl Iterator<Item = &'f (RemotePath, String)> {
        self.files.iter().filter(move |(path, _)| path.as_str().starts_with(folder))
    }

    fn params(&self, name: &str) -> BTreeSet<&str> {
        self.of("/etc/modprobe.d/").flat_map(|(_, text)| text.lines()).filter_map(|line| option(line, name)).collect()
    }

    fn is_kept(&self, name: &str) -> bool {
        self.of("/etc/modules-load.d/").flat_map(|(_, text)| text.lines()).any(|line| loads(line, name))
    }

    /// The files with all matching lines as comments, if there are any.
    fn without(&self, folder: &str, matches: impl Fn(&str) -> bool) -> Vec<(RemotePath, String)> {
        let new = |(path, text): &(RemotePath, String)| {
            let line = |line: &str| format!("{}{line}", if matches(line) { "#" } else { "" });
            let new: String = text.split_inclusive('\n').map(line).collect();
            (new != *text).then(|| (path.clone(), new))
        };
        self.of(folder).filter_map(new).collect()
    }

    /// The files to write so that the module is loaded at each start, with these parameters.
    fn kept(&self, name: &str, params: &str) -> Vec<(RemotePath, String)> {
        let own = |folder: &str| RemotePath::root().join("etc").join(folder).join(&format!("{name}.conf"));
        // Whatever else is in the module's own file stays. Lines that were switched off are replaced.
        let rest = |path: &RemotePath, matches: &dyn Fn(&str) -> bool| -> String {
            let text = self.files.iter().find(|(other, _)| other == path).map_or("", |(_, text)| text);
            let lines = text.lines().filter(|line| !matches(line.trim_start_matches('#')));
            lines.map(|line| format!("{line}\n")).collect()
        };
        let mut files = Vec::new();
        if !self.is_kept(name) {
            let path = own("modules-load.d");
            let text = rest(&path, &|line| loads(line, name));
            files.push((path, format!("{text}{name}\n")));
        }
        let wanted: BTreeSet<&str> = params.split_whitespace().collect();
        if wanted != self.params(name) {
            let path = own("modprobe.d");
            let old = self.without("/etc/modprobe.d/", |line| option(line, name).is_some());
            files.extend(old.into_iter().filter(|(other, _)| *other != path));
            let text = rest(&path, &|line| option(line, name).is_some());
            let lines: String = params.split_whitespace().map(|param| format!("options {name} {param}\n")).collect();
            files.push((path, text + &lines));
        }
        files
    }

    /// The files to write so that the module is no longer loaded at each start.
    fn dropped(&self, name: &str) -> Vec<(RemotePath, String)> {
        let mut files = self.without("/etc/modules-load.d/", |line| loads(line, name));
        files.extend(self.without("/etc/modprobe.d/", |line| option(line, name).is_some()));
        files
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_are_set_and_switched_off() {
        let file = |path: &str, text: &str| (RemotePath::from_absolute(path).unwrap(), text.to_owned());
        let there = There {
            is_loaded: false,
            files: vec![
                file("/etc/modules-load.d/a.conf", "# own\nbr-netfilter # for bridges\nx\n"),
                file("/etc/modprobe.d/a.conf", "options br_netfilter n=1\noptions x n=1\n"),
                file("/etc/modprobe.d/br_netfilter.conf", "blacklist y\noptions br_netfilter m=1\n"),
            ],
        };
        assert!(there.kept("br_netfilter", "m=1 n=1").is_empty());
        let expected = [
            file("/etc/modprobe.d/a.conf", "#options br_netfilter n=1\noptions x n=1\n"),
            file("/etc/modprobe.d/br_netfilter.conf", "blacklist y\noptions br_netfilter n=2\n"),
        ];
        assert_eq!(there.kept("br_netfilter", "n=2"), expected);
        let new = [file("/etc/modules-load.d/y.conf", "y\n")];
        assert_eq!(there.kept("y", ""), new);
        let dropped = there.dropped("br_netfilter");
        assert_eq!(dropped.len(), 3);
        assert_eq!(dropped[0], file("/etc/modules-load.d/a.conf", "# own\n#br-netfilter # for bridges\nx\n"));
        assert!(there.dropped("y").is_empty());
    }
}
