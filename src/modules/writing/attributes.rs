//! Mode, owner and group, as the file modules accept and return them.

use serde_json::{Map, Value};

use crate::events::{Diff, Fault};
use crate::inventory::{Node, NodeValue, Problem};
use crate::remote::{Attributes, RemotePath, Stat};

use crate::contract::arguments::is_template;
use crate::contract::row::{Argument, Shape, joined};
use crate::writing::labels::Labels;
use crate::writing::results::warn_once;
use crate::{Call, Failure};

pub(crate) const MODE: Argument =
    Argument::new("mode", Shape::Any, "permission bits: '0644', a YAML octal 0644, or symbolic u=rw,g=r");
pub(crate) const OWNER: Argument = Argument::new("owner", Shape::Text, "the owner's name or UID");
pub(crate) const GROUP: Argument = Argument::new("group", Shape::Text, "the group's name or GID");

/// The umask that is assumed until the host is asked for its own.
const USUAL_UMASK: u32 = 0o022;

/// Clears the setuid and setgid bits of a folder too, which chmod does only for a mode with five digits.
const EXACT_MODE: &str = r#"exec chmod -- "0$2" "$1""#;

/// Ansible's arguments for the attributes of files.
pub(crate) const FILE: [Argument; 9] = joined::<9>(
    &[MODE, OWNER, GROUP],
    &[
        Argument::new("attributes", Shape::Text, "the flags that chattr sets, such as +i").aliases(&["attr"]),
        Argument::new("selevel", Shape::Text, "the level of the SELinux context; `_default` for that of the policy"),
        Argument::new("serole", Shape::Text, "the role of the SELinux context; `_default` for that of the policy"),
        Argument::new("setype", Shape::Text, "the type of the SELinux context; `_default` for that of the policy"),
        Argument::new("seuser", Shape::Text, "the user of the SELinux context; `_default` for that of the policy"),
        Argument::new("unsafe_writes", Shape::Bool, "overwrite a file in place if it cannot be replaced as a whole"),
    ],
);

/// The attributes that a task wants a file to have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Wanted {
    pub(crate) mode: Option<Mode>,
    pub(crate) owner: Option<String>,
    pub(crate) group: Option<String>,
    pub(crate) labels: Labels,
}

/// The permission bits that a task asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Exactly these bits.
    Bits(u32),
    /// Changes to the current bits, as chmod makes them.
    Symbolic {
        /// The clauses, which are valid.
        text: String,
        /// The bits that a new file does not get, and that a clause without users does not set.
        umask: u32,
    },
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
    /// The bits of a new file or folder, before the umask is applied.
    fn fresh(self) -> u32 {
        if self == Self::File { 0o666 } else { 0o777 }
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
            Value::String(text) if text.trim_start().starts_with(|c: char| c.is_ascii_digit()) => {
                let bits = u32::from_str_radix(text.trim().trim_start_matches("0o"), 8).ok();
                bits.filter(|bits| *bits <= 0o7777).map(Self::Bits).ok_or_else(wrong)
            }
            Value::String(text) => {
                applied(text, 0, Sort::File, USUAL_UMASK).ok_or_else(wrong)?;
                Ok(Self::Symbolic { text: text.clone(), umask: USUAL_UMASK })
            }
            _ => Err(wrong()),
        }
    }

    /// Returns the bits to set, given the current bits of the file (`now`; none if it is new) and those of the source.
    pub(crate) fn bits(&self, now: Option<u32>, sort: Sort, source: Option<u32>) -> Option<u32> {
        match self {
            Self::Bits(bits) => Some(*bits),
            Self::Symbolic { text, umask } => applied(text, now.unwrap_or(sort.fresh() & !umask), sort, *umask),
            Self::Preserve => source,
        }
    }
}

/// Applies a symbolic mode to `bits`, as Ansible does; returns nothing if it is invalid.
fn applied(text: &str, bits: u32, sort: Sort, umask: u32) -> Option<u32> {
    text.split(',').try_fold(bits, |bits, clause| {
        let at = clause.find(['=', '+', '-'])?;
        let (who, mut rest) = clause.split_at_checked(at)?;
        if !who.chars().all(|c| "ugoa".contains(c)) {
            return None;
        }
        let mut bits = bits;
        while let Some(operator) = rest.chars().next() {
            let after = rest.get(1..)?;
            let end = after.find(['=', '+', '-']).unwrap_or(after.len());
            let (rights, further) = after.split_at_checked(end)?;
            let (value, mask) = rights_of(rights, if who.is_empty() { "a" } else { who }, bits, sort)?;
            let value = if who.is_empty() { value & !umask } else { value };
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
    for (letter, shift, special) in [('u', 6, 0o4000), ('g', 3, 0o2000), ('o', 0, 0o1000)] {
        if !who.contains(letter) && !who.contains('a') {
            continue;
        }
        mask |= (7 << shift) | special;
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
                's' => special & 0o6000,
                't' => special & 0o1000,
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
        if let Some(NodeValue::Int(_, text)) = call.written.get(name).map(|node| &node.value)
            && !text.starts_with('0')
            && text.bytes().all(|digit| (b'0'..=b'7').contains(&digit))
        {
            warn_once(
                call,
                name,
                &format!("{name}: {text} is a decimal number, but a mode is octal; write '0{text}', in quotes"),
            )?;
        }
        let mode = call.args.get(name).filter(|mode| *mode != "").map(Mode::from_value).transpose();
        let given = |name: &str| call.text(name).filter(|text| !text.is_empty()).map(ToOwned::to_owned);
        Ok(Self {
            mode: mode.map_err(|why| Failure::new(Fault::Failed, why))?,
            owner: given("owner"),
            group: given("group"),
            labels: Labels::of(call),
        })
    }

    /// Returns the attributes with the host's own umask, which is asked for only if the mode depends on it.
    pub(crate) async fn with_umask(&self, call: &Call<'_>) -> Result<Self, Failure> {
        let mut wanted = self.clone();
        if let Some(Mode::Symbolic { text, umask }) = &mut wanted.mode
            && applied(text, 0o666, Sort::File, 0) != applied(text, 0, Sort::File, 0o777)
        {
            let ran = call.probe.script("read the umask", "umask", &[], None).await?;
            *umask = u32::from_str_radix(String::from_utf8_lossy(&ran.stdout).trim(), 8).unwrap_or(USUAL_UMASK);
        }
        Ok(wanted)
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

/// Sets mode, owner and group of `path` where they differ; returns whether anything was (in a check run: would be) changed.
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
        if let Some(mode) = mode.filter(|mode| now.kind == "directory" && now.mode & !mode & 0o6000 != 0) {
            let ran = change
                .script(&format!("chmod {path}"), EXACT_MODE, &[path.as_str(), &format!("{mode:04o}")], None)
                .await?;
            if !ran.success() {
                return Err(Failure::on(Fault::Failed, call.host, format!("chmod {path}: {}", ran.words())));
            }
        }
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
    line("mode", format!("0{:03o}", now.mode), want.mode.map(|mode| format!("0{mode:03o}")));
    line("owner", known(&now.owner, now.uid), want.owner.clone());
    line("group", known(&now.group, now.gid), want.group.clone());
    text
}

/// Adds the return values that all file modules share.
pub(crate) fn describe(stat: &Stat, result: &mut Map<String, Value>) {
    let known = |name: &str, id: u32| if name.is_empty() { Value::from(id.to_string()) } else { Value::from(name) };
    result.insert("mode".to_owned(), Value::from(format!("0{:03o}", stat.mode)));
    result.insert("owner".to_owned(), known(&stat.owner, stat.uid));
    result.insert("group".to_owned(), known(&stat.group, stat.gid));
    result.insert("uid".to_owned(), Value::from(stat.uid));
    result.insert("gid".to_owned(), Value::from(stat.gid));
    result.insert("size".to_owned(), Value::from(stat.size));
    let state = if stat.kind == "file" && stat.links > 1 { "hard" } else { stat.kind };
    result.insert("state".to_owned(), Value::from(state));
}

/// Reads an argument as a path on the host; an empty one counts as missing.
pub(crate) fn remote_path(call: &Call<'_>, name: &str) -> Result<Option<RemotePath>, Failure> {
    let Some(text) = call.text(name).filter(|text| !text.is_empty()) else { return Ok(None) };
    let path = RemotePath::from_absolute(text);
    path.map(Some).ok_or_else(|| Failure::new(Fault::Failed, format!("`{name}` must be a path, not {text:?}")))
}

/// Like `remote_path`, but the argument is required.
pub(crate) fn needed_path(call: &Call<'_>, name: &str) -> Result<RemotePath, Failure> {
    remote_path(call, name)?.ok_or_else(|| Failure::new(Fault::Failed, format!("`{name}` is missing or empty")))
}

/// Checks before the run the modes of a task and the arguments in `names`, which are paths on the host.
pub(crate) fn check_written(args: &Node, names: &[&str]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for name in ["mode", "directory_mode"] {
        let Some(node) = args.get(name) else { continue };
        match &node.value {
            NodeValue::String(text, _) if text.is_empty() || is_template(text) => {}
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
