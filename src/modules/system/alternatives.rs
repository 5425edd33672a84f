//! `alternatives`: chooses which program a common name such as `editor` stands for, with `update-alternatives`.
//!
//! Differs from Ansible: an alternative that gets another priority keeps its subcommands if the task names none. Where `update-alternatives` knows
//! families (Red Hat), it was only tried with recorded output.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault};
use crate::remote::{Change, RunOptions};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, PathKind};

/// Prints what `update-alternatives` says about the name `$1`, if anything; before that, whether the program `$2` exists.
const LOOK: &str = r#"
command -v update-alternatives >/dev/null || { echo "update-alternatives is missing" >&2; exit 1; }
if [ -e "$2" ]; then echo yes; else echo no; fi
LC_ALL=C LANGUAGE=C update-alternatives --display "$1" 2>/dev/null
exit 0
"#;

/// The table row of `alternatives`.
pub const ROW: Row = Row {
    aliases: &["community.general.alternatives"],
    arguments: &[
        Argument::new("name", Shape::Text, "the common name, such as editor").required(),
        Argument::new("path", Shape::Path, "the program that the name points to"),
        Argument::new("family", Shape::Text, "the family of the programs, in place of `path`; only on Red Hat"),
        Argument::new("link", Shape::Path, "the link with the common name; needed for a new name, and on Red Hat"),
        Argument::new("priority", Shape::Int, "the highest is chosen automatically; 50 for a new alternative"),
        Argument::new(
            "state",
            Shape::Text,
            "selected (known and chosen), present (known), auto (known, and the highest priority is chosen) or absent",
        )
        .choices(&["absent", "auto", "present", "selected"])
        .default("selected"),
        Argument::new(
            "subcommands",
            Shape::List,
            "links that change together with this one: `name`, `link` and `path`",
        )
        .aliases(&["slaves"]),
    ],
    returns: &[("msg", "what was done")],
    begins_anew: Retry::Always,
    module: Some(&Alternatives),
    ..Row::new("alternatives", "chooses the program behind a common name")
};

struct Alternatives;

impl Module for Alternatives {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wrong = |what: String| Failure::new(Fault::Failed, format!("alternatives: {what}"));
            let name = call.text("name").unwrap_or_default();
            let path = call.text("path");
            let family = call.text("family");
            let state = call.text("state").unwrap_or_default();
            let wanted = subcommands(&call)?;
            let chosen = path.or(family).ok_or_else(|| wrong("one of `path` and `family` is required".to_owned()))?;
            if name.is_empty() || name.contains(['/', ' ', '\n']) || name.starts_with('-') || chosen.starts_with('-') {
                return Err(wrong(format!("`{name}` is not a name for `{chosen}`")));
            }
            let args = [name, path.unwrap_or_default()];
            let ran = call.probe.script(&format!("read the alternatives of {name}"), LOOK, &args, None).await?;
            if !ran.success() || ran.cut {
                return Err(Failure::on(Fault::Failed, call.host, ran.words()));
            }
            let text = String::from_utf8_lossy(&ran.stdout);
            let (exists, shown) = text.split_once('\n').unwrap_or_default();
            let group = Group::read(name, shown, wanted.as_deref().unwrap_or_default());
            let known = path.and_then(|path| group.all.iter().find(|one| one.path == path));
            let mut acts: Vec<(Vec<String>, String)> = Vec::new();
            let mut act =
                |words: &[&str], msg: String| acts.push((words.iter().map(|word| (*word).to_owned()).collect(), msg));
            if state == "absent" {
                if let Some(known) = known {
                    let msg = format!("Remove alternative '{}' from '{name}'.", known.path);
                    act(&["--remove", name, &known.path], msg);
                }
            } else {
                let priority = call.args.get("priority").and_then(Value::as_i64);
                let is_as_wanted = known.is_some_and(|known| {
                    priority.is_none_or(|priority| priority == known.priority)
                        && wanted.as_ref().is_none_or(|wanted| same(wanted, &known.subcommands))
                });
                if let Some(path) = path.filter(|_| !is_as_wanted) {
                    if exists != "yes" {
                        return Err(wrong(format!("Specified path {path} does not exist")));
                    }
                    let link = call.text("link").or(group.link.as_deref());
                    let link =
                        link.ok_or_else(|| wrong(format!("`link` is needed to install an alternative for {name}")))?;
                    let priority = priority.or(known.map(|known| known.priority)).unwrap_or(50).to_string();
                    let mut words = vec!["--install", link, name, path, &priority];
                    words.extend(family.into_iter().flat_map(|family| ["--family", family]));
                    let kept = wanted.as_ref().or(known.map(|known| &known.subcommands));
                    for one in kept.into_iter().flatten() {
                        words.extend(["--slave", &one.link, &one.name, &one.path]);
                    }
                    act(&words, format!("Install alternative '{path}' for '{name}'."));
                }
                let now = group.all.iter().find(|one| Some(&one.path) == group.current.as_ref());
                let is_chosen = path.is_some() && path == group.current.as_deref()
                    || family.is_some() && now.is_some_and(|now| Some(now.family.as_str()) == family);
                if state == "selected" && !is_chosen {
                    act(&["--set", name, chosen], format!("Set alternative '{chosen}' for '{name}'."));
                }
                if state == "auto" && group.mode == "manual" {
                    act(&["--auto", name], format!("Set alternative to auto for '{name}'."));
                }
            }
            if let Some(change) = &call.change {
                for (words, _) in &acts {
                    perform(&call, change, words).await?;
                }
            }
            let msg = acts.iter().map(|(_, msg)| msg.as_str()).collect::<Vec<_>>().join(" ");
            let line = |path: &str, mode: &str| format!("{path} ({mode})\n");
            let before = group.current.as_deref().map(|path| line(path, &group.mode)).unwrap_or_default();
            let diff =
                Diff { path: name.to_owned(), before, after: acts.iter().map(|(_, msg)| format!("{msg}\n")).collect() };
            let diff = Vec::from_iter((call.diff && !acts.is_empty()).then_some(diff));
            let result = Map::from_iter([("msg".to_owned(), Value::from(msg))]);
            Ok(Outcome { changed: !acts.is_empty(), result, diff, ..Outcome::default() })
        })
    }

    /// The paths go into links.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        matches!(argument, "link" | "path").then_some(PathKind::MayStayRelative)
    }
}

async fn perform(call: &Call<'_>, change: &Change, words: &[String]) -> Result<(), Failure> {
    let mut argv = vec!["env", "LC_ALL=C", "LANGUAGE=C", "update-alternatives"];
    argv.extend(words.iter().map(String::as_str));
    let ran = change.run(&argv, RunOptions::default()).await?;
    if ran.success() {
        return Ok(());
    }
    let what = format!("update-alternatives {}: {}", words.join(" "), ran.words());
    let result = Map::from_iter([("rc".to_owned(), Value::from(ran.rc))]);
    Err(Failure::on(Fault::Failed, call.host, what).with(result))
}

/// A link that follows another one.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Subcommand {
    name: String,
    link: String,
    path: String,
}

fn same(a: &[Subcommand], b: &[Subcommand]) -> bool {
    a.iter().all(|one| b.contains(one)) && b.iter().all(|one| a.contains(one))
}

/// The subcommands that the task names.
fn subcommands(call: &Call<'_>) -> Result<Option<Vec<Subcommand>>, Failure> {
    let Some(all) = call.args.get("subcommands").and_then(Value::as_array) else { return Ok(None) };
    let read = |one: &Value| {
        let text = |key| one.get(key)?.as_str().filter(|text| !text.starts_with('-')).map(ToOwned::to_owned);
        Some(Subcommand { name: text("name")?, link: text("link")?, path: text("path")? })
    };
    let wrong = || Failure::new(Fault::Failed, "alternatives: each of `subcommands` needs `name`, `link` and `path`");
    all.iter().map(|one| read(one).ok_or_else(wrong)).collect::<Result<Vec<_>, _>>().map(Some)
}

/// What `update-alternatives --display` says about a name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Group {
    /// `auto` or `manual`; empty if the name is unknown.
    mode: String,
    current: Option<String>,
    link: Option<String>,
    all: Vec<Alternative>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Alternative {
    path: String,
    family: String,
    priority: i64,
    subcommands: Vec<Subcommand>,
}

impl Group {
    /// Reads the output. On Red Hat it does not show the links of subcommands, which then are as in `wanted`.
    fn read(name: &str, text: &str, wanted: &[Subcommand]) -> Self {
        let mut group = Self::default();
        let mut links = Vec::new();
        for line in text.lines() {
            let (own, indented) = (line.trim(), line.starts_with(' '));
            let follower = own.strip_prefix("slave ").or_else(|| own.strip_prefix("follower "));
            if let Some(path) = own.strip_prefix("link currently points to ") {
                group.current = Some(path.to_owned());
            } else if let Some(link) = own.strip_prefix(&format!("link {name} is ")) {
                group.link = Some(link.to_owned());
            } else if let Some(follower) = follower.filter(|_| indented) {
                if let (Some((name, path)), Some(last)) = (follower.split_once(": "), group.all.last_mut()) {
                    let wanted = wanted.iter().find(|one| one.name == name).map(|one| one.link.as_str());
                    let shown = links.iter().find(|(known, _)| *known == name).map(|(_, link)| *link);
                    let link = shown.or(wanted).unwrap_or_default().to_owned();
                    let subcommand = Subcommand { name: name.to_owned(), link, path: path.to_owned() };
                    last.subcommands.extend((path != "(null)").then_some(subcommand));
                } else {
                    links.extend(follower.split_once(" is "));
                }
            } else if let Some((start, about)) = line.rsplit_once(" - ").filter(|_| !indented) {
                let words: Vec<&str> = about.split_whitespace().collect();
                match words.as_slice() {
                    ["family", family, "priority", priority, ..] => group.add(start, family, priority),
                    ["priority", priority, ..] => group.add(start, "", priority),
                    ["status", "is", mode] | [mode, "mode"] => group.mode = mode.trim_end_matches('.').to_owned(),
                    _ => {}
                }
            }
        }
        group
    }

    fn add(&mut self, path: &str, family: &str, priority: &str) {
        let path = path.to_owned();
        let family = family.to_owned();
        let priority = priority.parse().unwrap_or_default();
        self.all.push(Alternative { path, family, priority, subcommands: Vec::new() });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subcommand(name: &str, link: &str, path: &str) -> Subcommand {
        Subcommand { name: name.to_owned(), link: link.to_owned(), path: path.to_owned() }
    }

    #[test]
    fn output_of_debian_is_read() {
        let text = "my-ed - auto mode\n  link best version is /bin/ed\n  link currently points to /bin/ed\n  \
                    link my-ed is /usr/bin/my-ed\n  slave ed.1 is /man/ed.1\n/bin/ed - priority -100\n  slave ed.1: /man/x.1\n\
                    /bin/vi - priority 5\n";
        let group = Group::read("my-ed", text, &[]);
        let link = group.link.as_deref();
        assert_eq!(
            (group.mode.as_str(), group.current.as_deref(), link),
            ("auto", Some("/bin/ed"), Some("/usr/bin/my-ed"))
        );
        assert_eq!(group.all[0].subcommands, [subcommand("ed.1", "/man/ed.1", "/man/x.1")]);
        assert_eq!((group.all[0].priority, group.all[1].path.as_str()), (-100, "/bin/vi"));
        assert_eq!(Group::read("x", "", &[]), Group::default());
    }

    #[test]
    fn output_of_red_hat_is_read() {
        let text = "java - status is manual.\n link currently points to /jvm/11/java\n\
                    /jvm/11/java - family java-11 priority 110\n slave jre: /jvm/11\n follower jar: (null)\n\
                    /jvm/8/java - priority 80\nCurrent `best' version is /jvm/11/java.\n";
        let group = Group::read("java", text, &[subcommand("jre", "/usr/lib/jre", "/x")]);
        assert_eq!((group.mode.as_str(), group.link), ("manual", None));
        assert_eq!((group.all[0].family.as_str(), group.all[0].priority), ("java-11", 110));
        assert_eq!(group.all[0].subcommands, [subcommand("jre", "/usr/lib/jre", "/jvm/11")]);
        assert_eq!(group.all.len(), 2);
    }
}
