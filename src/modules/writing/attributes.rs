//! Mode, owner and group, as the file modules accept and return them.
//!
//! Differs from Ansible: a symbolic mode must name its users (`u=rw,g=r`, never `+x`), since its meaning would
//! otherwise depend on the umask of an invisible shell; for a new file it starts from 0644, for a new folder from 0755.
//! `attributes` (chattr) and SELinux contexts are not supported.

use serde_json::{Map, Value};

use crate::events::{Diff, Fault};
use crate::inventory::{Node, NodeValue, Problem};
use crate::remote::{Attributes, RemotePath, Stat};

use crate::contract::arguments::is_template;
use crate::contract::row::{Argument, Shape, joined};
use crate::{Call, Failure};

pub(crate) const MODE: Argument =
    Argument::new("mode", Shape::Any, "permission bits: '0644', a YAML octal 0644, or symbolic u=rw,g=r");
pub(crate) const OWNER: Argument = Argument::new("owner", Shape::Text, "the owner's name or UID");
pub(crate) const GROUP: Argument = Argument::new("group", Shape::Text, "the group's name or GID");

const SELINUX: &str = "quorate does not set SELinux contexts; use `command` with chcon";

/// Ansible's arguments for the attributes of files; quorate refuses those that it cannot honour.
pub(crate) const FILE: [Argument; 9] = joined::<9>(
    &[MODE, OWNER, GROUP],
    &[
        Argument::new("attributes", Shape::Text, "the flags that chattr sets")
            .aliases(&["attr"])
            .refused("quorate does not set these flags; use `command` with chattr"),
        Argument::new("selevel", Shape::Text, "the level of the SELinux context").refused(SELINUX),
        Argument::new("serole", Shape::Text, "the role of the SELinux context").refused(SELINUX),
        Argument::new("setype", Shape::Text, "the type of the SELinux context").refused(SELINUX),
        Argument::new("seuser", Shape::Text, "the user of the SELinux context").refused(SELINUX),
        Argument::new("unsafe_writes", Shape::Bool, "has no effect: a file is replaced as a whole, or the task fails")
            .default("no"),
    ],
);

/// The attributes that a task wants a file to have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Wanted {
    pub(crate) mode: Option<Mode>,
    pub(crate) owner: Option<String>,
    pub(crate) group: Option<String>,
}

/// The permission bits that a task asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Exactly these bits.
    Bits(u32),
    /// Changes to the current bits, as chmod makes them; checked to be valid, and each clause names its users.
    Symbolic(String),
    /// The bits of the source.
    Preserve,
}

/// Whether the mode is for a file or for a folder: `X` depends on it, and so do the initial bits of a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sort {
    File,
    Folder,
}

impl Sort {
    /// The bits of a new file or folder under the usual umask of 022.
    fn fresh(self) -> u32 {
        if self == Self::File { 0o644 } else { 0o755 }
    }
}

impl Mode {
    /// Parses a mode: text is octal or symbolic, and a number is the bits themselves (YAML has already read 0644 as
    /// octal).
    pub(crate) fn from_value(value: &Value) -> Result<Self, String> {
        let wrong = || format!("mode {value} is neither octal ('0644') nor symbolic ('u=rw,g=r')");
        match value {
            Value::Number(number) => {
                let bits = number.as_u64().and_then(|bits| u32::try_from(bits).ok());
                bits.filter(|bits| *bits <= 0o7777).map(Self::Bits).ok_or_else(wrong)
            }
            Value::String(text) if text == "preserve" => Ok(Self::Preserve),
            Value::String(text) if !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit()) => {
                let bits = u32::from_str_radix(text, 8).ok();
                bits.filter(|bits| *bits <= 0o7777).map(Self::Bits).ok_or_else(wrong)
            }
            // chmod(1) would apply the umask on the host, which may differ for each login.
            Value::String(text) if text.starts_with(['+', '-', '=']) => {
                Err(format!("mode `{text}` does not name its users; write `a{text}` for all users"))
            }
            Value::String(text) => {
                applied(text, 0, Sort::File).ok_or_else(wrong)?;
                Ok(Self::Symbolic(text.clone()))
            }
            _ => Err(wrong()),
        }
    }

    /// Returns the bits to set, given the current bits of the file (`now`; none if it is new) and those of the source.
    pub(crate) fn bits(&self, now: Option<u32>, sort: Sort, source: Option<u32>) -> Option<u32> {
        match self {
            Self::Bits(bits) => Some(*bits),
            Self::Symbolic(text) => applied(text, now.unwrap_or_else(|| sort.fresh()), sort),
            Self::Preserve => source,
        }
    }
}

/// Applies a symbolic mode to `bits`, as chmod(1) does; returns nothing if it is invalid or does not name its users.
fn applied(text: &str, bits: u32, sort: Sort) -> Option<u32> {
    text.split(',').try_fold(bits, |bits, clause| {
        let at = clause.find(['=', '+', '-']).filter(|at| *at > 0)?;
        let (who, mut rest) = clause.split_at_checked(at)?;
        if !who.chars().all(|c| "ugoa".contains(c)) {
            return None;
        }
        let mut bits = bits;
        while let Some(operator) = rest.chars().next() {
            let after = rest.get(1..)?;
            let end = after.find(['=', '+', '-']).unwrap_or(after.len());
            let (rights, further) = after.split_at_checked(end)?;
            let (value, mask) = rights_of(rights, who, bits, sort)?;
            bits = match operator {
                '=' => (bits & !mask) | value,
                '+' => bits | value,
                _ => bits & !value,
            };
            rest = further;
        }
        Some(bits)
    })
}

/// Returns the bits that `rights` mean for `who`, and the mask of all bits that `=` replaces.
fn rights_of(rights: &str, who: &str, bits: u32, sort: Sort) -> Option<(u32, u32)> {
    let copied = match rights {
        "u" => Some((bits >> 6) & 7),
        "g" => Some((bits >> 3) & 7),
        "o" => Some(bits & 7),
        _ => None,
    };
    let mut value = 0;
    let mut mask = 0;
    for (letter, shift, special) in [('u', 6, 0o4000), ('g', 3, 0o2000), ('o', 0, 0)] {
        if !who.contains(letter) && !who.contains('a') {
            continue;
        }
        // GNU chmod leaves a folder's setuid and setgid alone unless they are named (chmod(1)).
        mask |= (7 << shift) | if sort == Sort::File { special } else { 0 };
        if let Some(copied) = copied {
            value |= copied << shift;
            continue;
        }
        for right in rights.chars() {
            value |= match right {
                'r' => 4 << shift,
                'w' => 2 << shift,
                'x' => 1 << shift,
                'X' if sort == Sort::Folder || bits & 0o111 != 0 => 1 << shift,
                'X' => 0,
                's' => special,
                't' => 0o1000,
                _ => return None,
            };
        }
    }
    Some((value, mask))
}

impl Wanted {
    /// Reads the attributes from the arguments of the call.
    pub(crate) fn of(call: &Call<'_>) -> Result<Self, Failure> {
        Self::with_mode(call, "mode")
    }

    /// Like `of`, but reads the mode from the argument `name` (`directory_mode`).
    pub(crate) fn with_mode(call: &Call<'_>, name: &str) -> Result<Self, Failure> {
        let mode = call.args.get(name).map(Mode::from_value).transpose();
        Ok(Self {
            mode: mode.map_err(|why| Failure::new(Fault::Failed, why))?,
            owner: call.text("owner").map(ToOwned::to_owned),
            group: call.text("group").map(ToOwned::to_owned),
        })
    }

    /// Returns the attributes for a file that now has those in `now` (none: a new file) and is copied from one with the
    /// mode `source`.
    pub(crate) fn for_file(&self, now: Option<&Stat>, sort: Sort, source: Option<u32>) -> Attributes {
        Attributes {
            mode: self.mode.as_ref().and_then(|mode| mode.bits(now.map(|stat| stat.mode), sort, source)),
            owner: self.owner.clone(),
            group: self.group.clone(),
        }
    }
}

/// Sets the attributes of `path` where they differ; returns whether anything was (in a check run: would be) changed.
pub(crate) async fn settle(
    call: &Call<'_>,
    path: &RemotePath,
    now: &Stat,
    want: &Attributes,
    diff: &mut Vec<Diff>,
) -> Result<bool, Failure> {
    let same = |want: Option<&String>, name: &str, id: u32| want.is_none_or(|w| w == name || *w == id.to_string());
    let mode = want.mode.filter(|mode| *mode != now.mode);
    let owned = same(want.owner.as_ref(), &now.owner, now.uid) && same(want.group.as_ref(), &now.group, now.gid);
    if mode.is_none() && owned {
        return Ok(false);
    }
    // This also fails if the user does not exist, which a check run can't find out by trying.
    if !call.probe.differs(path, want, false).await? {
        return Ok(false);
    }
    if let Some(change) = &call.change {
        change.set_attributes(path, want, false).await?;
    }
    if call.diff {
        diff.push(Diff { path: path.to_string(), before: lines(now, want, false), after: lines(now, want, true) });
    }
    Ok(true)
}

/// Lists the attributes that a task sets, one per line, before or after the change.
fn lines(now: &Stat, want: &Attributes, after: bool) -> String {
    let mut text = String::new();
    let mut line = |name: &str, before: String, wanted: Option<String>| {
        if let Some(wanted) = wanted {
            text.push_str(&format!("{name}: {}\n", if after { wanted } else { before }));
        }
    };
    let known = |name: &str, id: u32| if name.is_empty() { id.to_string() } else { name.to_owned() };
    line("mode", format!("{:04o}", now.mode), want.mode.map(|mode| format!("{mode:04o}")));
    line("owner", known(&now.owner, now.uid), want.owner.clone());
    line("group", known(&now.group, now.gid), want.group.clone());
    text
}

/// Adds the return values that all file modules share.
pub(crate) fn describe(stat: &Stat, result: &mut Map<String, Value>) {
    let known = |name: &str, id: u32| if name.is_empty() { Value::from(id.to_string()) } else { Value::from(name) };
    result.insert("mode".to_owned(), Value::from(format!("{:04o}", stat.mode)));
    result.insert("owner".to_owned(), known(&stat.owner, stat.uid));
    result.insert("group".to_owned(), known(&stat.group, stat.gid));
    result.insert("uid".to_owned(), Value::from(stat.uid));
    result.insert("gid".to_owned(), Value::from(stat.gid));
    result.insert("size".to_owned(), Value::from(stat.size));
    let state = if stat.kind == "file" && stat.links > 1 { "hard" } else { stat.kind };
    result.insert("state".to_owned(), Value::from(state));
}

/// Reads an argument as a path on the host.
pub(crate) fn remote_path(call: &Call<'_>, name: &str) -> Result<Option<RemotePath>, Failure> {
    let Some(text) = call.text(name) else { return Ok(None) };
    let path = RemotePath::from_absolute(text);
    path.map(Some).ok_or_else(|| {
        Failure::new(Fault::Failed, format!("`{name}` must be an absolute path without `..`, not `{text}`"))
    })
}

/// Like `remote_path`, but the argument is required.
pub(crate) fn needed_path(call: &Call<'_>, name: &str) -> Result<RemotePath, Failure> {
    remote_path(call, name)?.ok_or_else(|| Failure::new(Fault::Failed, format!("`{name}` is missing")))
}

/// Checks before the run the modes of a task and the arguments in `names`, which are paths on the host.
pub(crate) fn check_written(args: &Node, names: &[&str]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for name in ["mode", "directory_mode"] {
        let Some(node) = args.get(name) else { continue };
        match &node.value {
            NodeValue::Int(_, text) if !text.starts_with('0') => {
                let what = format!("{name}: {text} is a decimal number, but a mode is octal");
                problems.push(Problem::new(&node.place, what).help(format!("write '0{text}', in quotes")));
            }
            NodeValue::String(text, _) if is_template(text) => {}
            NodeValue::Null => {}
            _ => problems.extend(Mode::from_value(&node.to_json()).err().map(|why| Problem::new(&node.place, why))),
        }
    }
    for node in names.iter().filter_map(|name| args.get(name)) {
        let Some(text) = node.as_str().filter(|text| !is_template(text)) else { continue };
        if text.contains(['\0', '\n']) {
            problems
                .push(Problem::new(&node.place, format!("{text:?} is not a path: it contains a line break or NUL")));
        }
    }
    problems
}

#[cfg(test)]
mod tests;
