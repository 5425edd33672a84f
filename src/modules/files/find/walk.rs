//! Everything in a folder, in the order in which Ansible looks at it: the files of a folder before the folders in it.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::{Map, Number, Value};

use crate::events::Fault;
use crate::files::stat::BITS;
use crate::remote::{RemotePath, RunOptions};
use crate::{Call, Failure};

/// Prints the time, then what is in the folder `$1`, `$2` levels deep. With `$3`, links to folders are followed; what is printed is about the link.
const LIST: &str = r#"
[ -d "$1" ] || exit 3
date +%s.%N
fields='%y %Y %m %U %G %s %A@ %T@ %C@ %i %D %n %b\0%u\0%g\0%p\0'
if [ -n "$3" ]; then
    find -L "$1/" -mindepth 1 -maxdepth "$2" -print0 |
        xargs -0 -r sh -c 'fields=$1; shift; exec find -P "$@" -maxdepth 0 -printf "$fields"' find "$fields"
else
    find "$1/" -mindepth 1 -maxdepth "$2" -printf "$fields"
fi
exit 0
"#;
/// The maximum size of a list in bytes: some 400,000 files.
pub(super) const CAP: usize = 64 * 1024 * 1024;
/// The longest that a search may take, even over a large disk.
pub(super) const LONGEST: Duration = Duration::from_secs(6 * 3600);

/// A file, folder or link that was found.
#[derive(Clone, Debug)]
pub(super) struct Found {
    pub(super) path: String,
    /// The type as find prints it: `f`, `d`, `l`, ….
    pub(super) kind: char,
    /// Whether it is a folder, or a link to one.
    leads_to_folder: bool,
    pub(super) mode: u32,
    pub(super) size: u64,
    /// How long ago it was read, written and changed, in seconds.
    pub(super) ages: [f64; 3],
    times: [f64; 3],
    numbers: [u64; 6],
    owner: String,
    group: String,
}

/// Everything in a folder.
pub(super) struct Listed {
    folder: String,
    pub(super) found: Vec<Found>,
}

/// Lists the folder; returns nothing if it is not one. What could not be read is added to `skipped`.
pub(super) async fn list(
    call: &Call<'_>,
    folder: &RemotePath,
    skipped: &mut Map<String, Value>,
) -> Result<Option<Listed>, Failure> {
    let depth = call.args.get("depth").and_then(Value::as_u64).filter(|depth| *depth > 0);
    // One more level is counted, though nothing there matches.
    let depth = if call.flag("recurse") { depth.map_or(10_000, |depth| depth.saturating_add(1)) } else { 1 };
    let depth = depth.to_string();
    let root = folder.as_str().trim_end_matches('/');
    let args = [root, &depth, if call.flag("follow") { "yes" } else { "" }];
    let options = RunOptions { cap: Some(CAP), deadline: Some(LONGEST), ..RunOptions::default() };
    let ran = call.probe.script_with(&format!("find {folder}"), LIST, &args, options).await?;
    let wrong = |what: &str| Failure::on(Fault::Failed, call.host, format!("find {folder}: {what}"));
    match ran.rc {
        0 if ran.cut => return Err(wrong("too many files")),
        0 => {}
        3 => return Ok(None),
        _ => return Err(wrong(&ran.words())),
    }
    for line in String::from_utf8_lossy(&ran.stderr).lines() {
        let known = line.strip_prefix("find: ").and_then(|line| line.rsplit_once(": "));
        if let Some((path, why)) = known {
            skipped.insert(path.trim_matches(['\'', '‘', '’']).to_owned(), Value::from(why));
        }
    }
    let text = String::from_utf8_lossy(&ran.stdout);
    let (now, rest) = text.split_once('\n').unwrap_or_default();
    let now: f64 = now.parse().map_err(|_| wrong("unexpected output"))?;
    let fields: Vec<&str> = rest.split('\0').collect();
    let found = fields.chunks_exact(4).filter_map(|fields| Found::of(fields, now)).collect();
    Ok(Some(Listed { folder: root.to_owned(), found }))
}

impl Found {
    fn of(fields: &[&str], now: f64) -> Option<Self> {
        let [numbers, owner, group, path] = fields else { return None };
        let words: Vec<&str> = numbers.split(' ').collect();
        let [kind, leads_to, mode, uid, gid, size, read, written, changed, inode, device, links, blocks] =
            words.as_slice()
        else {
            return None;
        };
        let number = |text: &str| text.parse::<u64>().ok();
        let times: [f64; 3] = [read.parse().ok()?, written.parse().ok()?, changed.parse().ok()?];
        let named = |name: &str, id: &str| if name == id { String::new() } else { name.to_owned() };
        Some(Self {
            path: (*path).to_owned(),
            kind: kind.chars().next()?,
            leads_to_folder: *leads_to == "d",
            mode: u32::from_str_radix(mode, 8).ok()?,
            size: number(size)?,
            ages: times.map(|time: f64| now - time),
            times,
            numbers: [number(uid)?, number(gid)?, number(inode)?, number(device)?, number(links)?, number(blocks)?],
            owner: named(owner, uid),
            group: named(group, gid),
        })
    }

    /// Returns what Ansible returns about a file.
    pub(super) fn described(&self, checksum: Option<&String>) -> Value {
        let mut about = Map::new();
        let mut put = |name: &str, value: Value| about.insert(name.to_owned(), value);
        put("path", Value::from(self.path.as_str()));
        put("mode", Value::from(format!("{:04o}", self.mode)));
        let kinds = [
            ("isdir", 'd'),
            ("ischr", 'c'),
            ("isblk", 'b'),
            ("isreg", 'f'),
            ("isfifo", 'p'),
            ("islnk", 'l'),
            ("issock", 's'),
        ];
        for (name, kind) in kinds {
            put(name, Value::from(self.kind == kind));
        }
        for (name, number) in ["uid", "gid", "inode", "dev", "nlink", "blocks"].into_iter().zip(self.numbers) {
            put(name, Value::from(number));
        }
        put("disk_usage_bytes", Value::from(self.numbers.last().map_or(0, |blocks| blocks * 512)));
        put("size", Value::from(self.size));
        for (name, time) in ["atime", "mtime", "ctime"].into_iter().zip(self.times) {
            put(name, Number::from_f64(time).map_or(Value::Null, Value::Number));
        }
        put("pw_name", Value::from(self.owner.as_str()));
        put("gr_name", Value::from(self.group.as_str()));
        for (name, bit) in BITS {
            put(name, Value::from(self.mode & bit != 0));
        }
        if let Some(checksum) = checksum {
            put("checksum", Value::from(checksum.as_str()));
        }
        Value::Object(about)
    }
}

impl Listed {
    /// Adds to `files` what fits, and counts what was looked at; returns whether the limit was reached.
    pub(super) fn walk<'l>(
        &'l self,
        call: &Call<'_>,
        limit: Option<usize>,
        fits: &dyn Fn(&Found) -> bool,
        files: &mut Vec<&'l Found>,
        examined: &mut usize,
    ) -> bool {
        let deepest = call.args.get("depth").and_then(Value::as_u64).filter(|depth| *depth > 0);
        let deepest = deepest.and_then(|depth| usize::try_from(depth).ok());
        let mut inside: HashMap<&str, Vec<&Found>> = HashMap::new();
        for found in &self.found {
            let parent = found.path.rsplit_once('/').map_or("", |(parent, _)| parent);
            inside.entry(parent).or_default().push(found);
        }
        let top = self.folder.as_str();
        let mut left = vec![(top, 1_usize)];
        while let Some((folder, depth)) = left.pop() {
            let all = inside.get(folder).map(Vec::as_slice).unwrap_or_default();
            let (folders, others): (Vec<&Found>, Vec<&Found>) = all.iter().partition(|found| found.leads_to_folder);
            *examined += all.len();
            if deepest.is_some_and(|deepest| depth > deepest) {
                continue;
            }
            for found in others.iter().chain(&folders) {
                if fits(found) {
                    files.push(*found);
                }
                if limit == Some(files.len()) {
                    return true;
                }
            }
            let entered = folders.iter().rev().filter(|found| found.kind == 'd' || call.flag("follow"));
            left.extend(entered.map(|found| (found.path.as_str(), depth + 1)));
        }
        false
    }
}
