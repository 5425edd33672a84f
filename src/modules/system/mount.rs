//! `mount`: manages mount points in /etc/fstab, and mounts and unmounts them.
//!
//! Differs from Ansible: `absent` also removes lines that end after the options. The options of an ephemeral mount are in the arguments of `mount` while
//! that runs, so a password belongs into a file (`credentials=` of CIFS).

mod fstab;
mod mounted;

use fstab::{Entry, field};
use mounted::Mounted;
use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Fault, Kind};
use crate::files::copy::BACKUP;
use crate::remote::{Attributes, Change, Ran, RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::attributes::needed_path;
use crate::writing::editing::TextFile;
use crate::{Call, Failure, Module, Outcome, PathKind, Stops};

/// Prints whether `$1` exists, whether it is the root of a file system, its path without links, and all mounts.
const LOOK: &str = r#"
path=$1 real=$(readlink -f -- "$1") || real=$1
[ -e "$path" ] && there=yes || there=no
root=no
if [ -d "$path" ] && [ ! -L "$path" ]; then
    # As at /, or where the folder above is on another device.
    set -- $(stat -c '%d %i' -- "$path" "$path/..")
    if [ "$1" != "$3" ] || [ "$2" = "$4" ]; then root=yes; fi
fi
printf '%s\n' "$there" "$root" "$real"
cat /proc/self/mountinfo
"#;
/// Takes away the folders above and at `$1` that were made for a mount that failed: those below `$2`.
const UNMAKE: &str = r#"
path=$1
while [ "$path" != "$2" ] && rmdir -- "$path" 2>/dev/null; do path=${path%/*}; done
exit 0
"#;

/// The table row of `mount`.
pub const ROW: Row = Row {
    aliases: &["ansible.posix.mount"],
    arguments: &[
        Argument::new("path", Shape::Path, "the mount point; `none` for swap").aliases(&["name"]).required(),
        Argument::new(
            "state",
            Shape::Text,
            "mounted (now and in fstab), present (only in fstab), ephemeral (only now), unmounted (not now), remounted, absent (neither; removes the folder) or absent_from_fstab",
        )
        .choices(&["absent", "absent_from_fstab", "ephemeral", "mounted", "present", "remounted", "unmounted"])
        .required(),
        Argument::new("src", Shape::Path, "the device, share or folder to mount"),
        Argument::new("fstype", Shape::Text, "the type of the file system"),
        Argument::new("opts", Shape::Text, "the options of the mount, separated by commas"),
        Argument::new("opts_no_log", Shape::Bool, "do not show the options").default("no"),
        Argument::new("boot", Shape::Bool, "mount it when the host starts; `no` adds the option noauto").default("yes"),
        Argument::new("dump", Shape::Text, "the fifth field of fstab").default("0"),
        Argument::new("passno", Shape::Text, "the sixth field of fstab: the order of checks").default("0"),
        Argument::new("fstab", Shape::Path, "the file; /etc/fstab by default"),
        BACKUP,
    ],
    returns: &[
        ("name", "the mount point"),
        ("src", "`src` as given"),
        ("fstype", "`fstype` as given"),
        ("opts", "the options"),
        ("dump", "the fifth field"),
        ("passno", "the sixth field"),
        ("fstab", "the file"),
        ("boot", "`yes` or `no`"),
        ("backup_file", "the path of the backup; empty if there is none"),
    ],
    begins_anew: Retry::Unless("backup", &["true"]),
    module: Some(&Mount),
    ..Row::new("mount", "manages mount points, now and in /etc/fstab")
};

struct Mount;

impl Module for Mount {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let order = Order::of(&call)?;
            let mut outcome = match order.state {
                "present" => order.enter(&call).await?,
                "absent_from_fstab" => order.strike(&call).await?,
                "absent" => order.remove(&call).await?,
                "unmounted" => order.unmount(&call).await?,
                "remounted" => {
                    if let Some(change) = &call.change {
                        order.remount(&call, change).await?;
                    }
                    Outcome { changed: true, ..Outcome::default() }
                }
                _ => order.mount(&call).await?,
            };
            let backup = outcome.result.shift_remove("backup_file").unwrap_or_else(|| Value::from(""));
            outcome.result = order.result(&call, backup);
            Ok(outcome)
        })
    }

    /// These go into the file, and need not be paths: swap is mounted on `none`.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        matches!(argument, "path" | "src").then_some(PathKind::MayStayRelative)
    }
}

/// What the task asks for.
struct Order<'c> {
    state: &'c str,
    /// The mount point.
    name: &'c str,
    src: Option<&'c str>,
    fstype: &'c str,
    opts: String,
    fstab: RemotePath,
}

impl<'c> Order<'c> {
    fn of(call: &'c Call<'_>) -> Result<Self, Failure> {
        let wrong = |what: String| Failure::new(Fault::Failed, format!("mount: {what}"));
        let state = call.text("state").unwrap_or_default();
        let name = call.text("path").unwrap_or_default();
        let src = call.text("src");
        let fstype = call.text("fstype");
        if matches!(state, "mounted" | "present" | "ephemeral") && (src.is_none() || fstype.is_none()) {
            return Err(wrong(format!("state is {state} but all of the following are missing: src, fstype")));
        }
        for text in [Some(name), src, fstype, call.text("opts")].into_iter().flatten() {
            if text.is_empty() || text.contains('\n') || text.starts_with('-') {
                return Err(wrong(format!("`{text}` is not a value for fstab")));
            }
        }
        let mut opts = call.text("opts").unwrap_or("defaults").to_owned();
        if !call.flag("boot") {
            opts.push_str(",noauto");
        } else if opts.split(',').any(|option| option == "noauto") {
            let text = format!("{}: mount: `boot` has no effect, since `opts` has noauto", call.host);
            (call.say)(Kind::Warning { text })?;
        }
        let fstab = match call.text("fstab") {
            Some(_) => needed_path(call, "fstab")?,
            None => RemotePath::root().join("etc").join("fstab"),
        };
        Ok(Self { state, name, src, fstype: fstype.unwrap_or_default(), opts, fstab })
    }

    fn result(&self, call: &Call<'_>, backup: Value) -> Map<String, Value> {
        // What Ansible shows in place of a secret.
        let hidden = "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER";
        let opts = if call.flag("opts_no_log") { hidden } else { &self.opts };
        let text = |name| call.text(name).unwrap_or_default();
        let mut fields = vec![("name", self.name), ("opts", opts), ("dump", text("dump")), ("passno", text("passno"))];
        fields.extend([("fstab", self.fstab.as_str()), ("boot", if call.flag("boot") { "yes" } else { "no" })]);
        fields.extend(self.src.map(|src| ("src", src)));
        fields.extend(call.text("fstype").map(|fstype| ("fstype", fstype)));
        let mut result: Map<String, Value> =
            fields.into_iter().map(|(name, value)| (name.to_owned(), Value::from(value))).collect();
        result.insert("backup_file".to_owned(), backup);
        result
    }

    /// Writes fstab if the text is another one.
    async fn write(&self, call: &Call<'_>, file: TextFile, text: String) -> Result<Outcome, Failure> {
        if text == file.text {
            return Ok(Outcome::default());
        }
        let mut outcome = file.write(call, text, "", "backup_file").await?;
        if call.flag("opts_no_log") {
            outcome.diff.clear();
        }
        Ok(outcome)
    }

    /// Puts the mount point into fstab.
    async fn enter(&self, call: &Call<'_>) -> Result<Outcome, Failure> {
        let file = TextFile::at(call, self.fstab.clone()).await?;
        let text = |name| field(call.text(name).unwrap_or_default());
        let entry = Entry {
            src: text("src"),
            name: field(self.name),
            fstype: text("fstype"),
            opts: field(&self.opts),
            dump: text("dump"),
            passno: text("passno"),
        };
        let text = fstab::with(&file.text, &entry);
        self.write(call, file, text).await
    }

    /// Takes the mount point out of fstab.
    async fn strike(&self, call: &Call<'_>) -> Result<Outcome, Failure> {
        let file = TextFile::at(call, self.fstab.clone()).await?;
        let text = fstab::without(&file.text, &field(self.name), self.src.map(field).as_deref());
        self.write(call, file, text).await
    }

    /// Takes the mount point out of fstab, unmounts it, and removes its folder.
    async fn remove(&self, call: &Call<'_>) -> Result<Outcome, Failure> {
        let outcome = self.strike(call).await?;
        let Some(change) = call.change.as_ref().filter(|_| outcome.changed && self.name.starts_with('/')) else {
            return Ok(outcome);
        };
        let now = self.look(call).await?;
        if now.is_mount_point() {
            self.umount(call, change).await?;
        }
        if now.exists {
            self.tool(call, change, &["rmdir", "--", self.name]).await?;
        }
        Ok(outcome)
    }

    async fn unmount(&self, call: &Call<'_>) -> Result<Outcome, Failure> {
        let changed = self.look(call).await?.is_mount_point();
        if let Some(change) = call.change.as_ref().filter(|_| changed) {
            self.umount(call, change).await?;
        }
        Ok(Outcome { changed, ..Outcome::default() })
    }

    /// Mounts the file system, and puts it into fstab unless the mount is ephemeral. If that fails, fstab and the folders are as before.
    async fn mount(&self, call: &Call<'_>) -> Result<Outcome, Failure> {
        let ephemeral = self.state == "ephemeral";
        let src = self.src.unwrap_or_default();
        let now = self.look(call).await?;
        let is_same = now.mounted.is(&now.path, src);
        if ephemeral && now.is_mount_point() && !is_same {
            let what = format!("something other than {src} is mounted at {}; unmount it first", self.name);
            return Err(Failure::on(Fault::Failed, call.host, what));
        }
        let before = if ephemeral { None } else { Some(TextFile::at(call, self.fstab.clone()).await?.text) };
        let mut outcome = if ephemeral { Outcome::default() } else { self.enter(call).await? };
        let is_mounted = now.is_root || is_same;
        let Some(change) = call.change.as_ref().filter(|_| !is_mounted || outcome.changed || ephemeral) else {
            outcome.changed |= !is_mounted || ephemeral;
            return Ok(outcome);
        };
        let folder = RemotePath::from_absolute(self.name).filter(|_| !now.exists);
        let above = match &folder {
            Some(folder) => {
                let above = self.nearest(call, folder).await?;
                change.mkdir(folder, &Attributes::default(), true).await?;
                Some(above)
            }
            None => None,
        };
        let done = if is_mounted { self.remount(call, change).await } else { self.attach(call, change).await };
        if let Err(failure) = done {
            if let Some(before) = before.filter(|_| outcome.changed) {
                change.write(&self.fstab, before.as_bytes(), &Attributes::default()).await?;
            }
            if let (Some(folder), Some(above)) = (&folder, above) {
                change.script("remove the folder again", UNMAKE, &[folder.as_str(), above.as_str()], None).await?;
            }
            return Err(failure);
        }
        outcome.changed = true;
        Ok(outcome)
    }

    /// Returns the lowest folder above that exists.
    async fn nearest(&self, call: &Call<'_>, folder: &RemotePath) -> Result<RemotePath, Failure> {
        let mut above = folder.parent();
        while !call.probe.is_there(&above).await? {
            above = above.parent();
        }
        Ok(above)
    }

    async fn attach(&self, call: &Call<'_>, change: &Change) -> Result<(), Failure> {
        let mut argv = vec!["mount"];
        if self.state == "ephemeral" {
            argv.extend(["-t", self.fstype]);
            if self.opts != "defaults" {
                argv.extend(["-o", &self.opts]);
            }
            argv.extend(self.src);
        } else {
            argv.extend(self.other_fstab());
        }
        argv.push(self.name);
        self.tool(call, change, &argv).await.map(drop)
    }

    /// Mounts the file system again with other options; if it can't do that, it is unmounted and mounted.
    async fn remount(&self, call: &Call<'_>, change: &Change) -> Result<(), Failure> {
        let given = self.state == "remounted" && self.opts != "defaults";
        let options = if given { format!("remount,{}", self.opts) } else { "remount".to_owned() };
        let mut argv = vec!["mount", "-o", &options];
        argv.extend(self.other_fstab());
        argv.push(self.name);
        call.fleet.may_stop(&Stops::Unknown).await?;
        let refused = match self.tool(call, change, &argv).await {
            Ok(_) => return Ok(()),
            Err(failure) => failure,
        };
        // The options of a remount are nowhere else, and would be lost.
        if given {
            return Err(refused);
        }
        self.umount(call, change).await?;
        self.attach(call, change).await
    }

    /// Unmounts with permission: systemd stops what needs the mount point.
    async fn umount(&self, call: &Call<'_>, change: &Change) -> Result<(), Failure> {
        call.fleet.may_stop(&Stops::Unknown).await?;
        self.tool(call, change, &["umount", self.name]).await.map(drop)
    }

    fn other_fstab(&self) -> Vec<&str> {
        let is_other = self.fstab.as_str() != "/etc/fstab" && self.state != "ephemeral";
        if is_other { vec!["-T", self.fstab.as_str()] } else { Vec::new() }
    }

    async fn tool(&self, call: &Call<'_>, change: &Change, argv: &[&str]) -> Result<Ran, Failure> {
        let ran = change.run(argv, RunOptions::default()).await?;
        if ran.success() {
            return Ok(ran);
        }
        let what = argv.first().copied().unwrap_or_default();
        Err(Failure::on(Fault::Failed, call.host, format!("{what} {}: {}", self.name, ran.words())))
    }

    async fn look(&self, call: &Call<'_>) -> Result<Now, Failure> {
        let ran = call.probe.script("read the mounts", LOOK, &[self.name], None).await?;
        let text = String::from_utf8_lossy(&ran.stdout);
        let mut lines = text.splitn(4, '\n');
        let (Some(exists), Some(is_root), Some(path), Some(mounts), true) =
            (lines.next(), lines.next(), lines.next(), lines.next(), ran.success() && !ran.cut)
        else {
            return Err(Failure::on(Fault::Failed, call.host, format!("read the mounts: {}", ran.words())));
        };
        let exists = exists == "yes";
        let is_root = is_root == "yes";
        Ok(Now { exists, is_root, path: path.to_owned(), mounted: Mounted::read(mounts) })
    }
}

/// What is at the mount point.
struct Now {
    exists: bool,
    /// Whether it is the root of a file system, so that something is mounted there.
    is_root: bool,
    /// Its path without links.
    path: String,
    mounted: Mounted,
}

impl Now {
    fn is_mount_point(&self) -> bool {
        self.is_root || self.mounted.has(&self.path)
    }
}
