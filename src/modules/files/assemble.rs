//! `assemble`: joins the files of a folder, sorted by name, to one file on a host.
//!
//! Differs from Ansible: all parts together have at most 64 MiB.

use serde_json::Value;

use crate::contract::arguments::is_template;
use crate::contract::row::{Argument, Retry, RoleFile, Row, Shape, joined};
use crate::events::Fault;
use crate::files::copy;
use crate::inventory::{Node, Problem, truth};
use crate::playbook::patterns::{Flags, Pattern};
use crate::remote::{RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::attributes::{FILE, Wanted, check_written, needed_path};
use crate::writing::deliver::{Content, Delivery, deliver, failed};
use crate::writing::local;
use crate::writing::results::with_single_diff;
use crate::{Call, Failure, Module, Outcome};

const OWN: [Argument; 10] = [
    Argument::new("src", Shape::Path, "the folder with the parts").required(),
    Argument::new("dest", Shape::Path, "the file on the host").required(),
    Argument::new("remote_src", Shape::Bool, "src is on the host, not on the control machine").default("yes"),
    Argument::new("delimiter", Shape::Text, "a line between the parts; `\\n` and the like are read as in Python"),
    Argument::new("regexp", Shape::Text, "only parts whose names match"),
    Argument::new("ignore_hidden", Shape::Bool, "leave out names that begin with a dot").default("no"),
    copy::BACKUP,
    copy::VALIDATE,
    Argument::new("decrypt", Shape::Bool, "decrypt local files that are encrypted with Ansible Vault").default("yes"),
    copy::FOLLOW,
];

/// The table row of `assemble`.
pub const ROW: Row = Row {
    arguments: &joined::<19>(&OWN, &FILE),
    returns: copy::RETURNS,
    preflight_local: Some(preflight),
    role_files: &[RoleFile::new("src", "files")],
    begins_anew: Retry::Unless("backup", &["true"]),
    module: Some(&Assemble),
    ..Row::new("assemble", "joins the files of a folder to one file on the host")
};

/// The maximum size of all parts together.
const CAP: usize = 64 * 1024 * 1024;

/// Prints the name, the size and the contents of each file in the folder that is named on standard input, each name ended by a NUL.
const READ: &str = r#"
cd -- "$1" || exit 1
exec xargs -0 -r sh -c '
    for name; do
        [ -f "$name" ] || continue
        printf "%s\0%s\0" "$name" "$(wc -c < "$name")" && cat -- "$name" || exit 255
    done' sh
"#;

struct Assemble;

impl Module for Assemble {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let pattern = call.text("regexp").map(|text| Pattern::new(text, Flags::default())).transpose()?;
            let is_wanted = |name: &str| -> Result<bool, Failure> {
                let hidden = call.flag("ignore_hidden") && name.starts_with('.');
                Ok(!hidden && pattern.as_ref().map_or(Ok(true), |pattern| pattern.is_match(name))?)
            };
            let parts =
                if call.flag("remote_src") { remote(&call, is_wanted).await? } else { here(&call, is_wanted).await? };
            let delimiter = call.text("delimiter").filter(|text| !text.is_empty()).map(unescaped);
            let bytes = together(&parts, delimiter.as_deref());
            let dest = needed_path(&call, "dest")?;
            let wanted = Wanted::of(&call)?;
            let shown_source = call.text("src").map(ToOwned::to_owned);
            let mut diff = Vec::new();
            let order = Delivery { dest, content: Content::Bytes(bytes), wanted: &wanted, replace: true, shown_source };
            let mut done = deliver(&call, order, &mut diff).await?;
            // As in Ansible, only parts of the host come with a message.
            if call.flag("remote_src") {
                done.result.insert("msg".to_owned(), Value::from("OK"));
            }
            done.result.shift_remove("diff");
            Ok(with_single_diff(Outcome { changed: done.changed, result: done.result, diff, ..Outcome::default() }))
        })
    }

    fn own_words(&self, usual: &str) -> Option<&'static str> {
        usual.starts_with("missing required").then_some("src and dest are required")
    }
}

fn preflight(args: &Node, dir: &std::path::Path) -> Vec<Problem> {
    let mut problems = check_written(args, &["dest"]);
    let remote = args.get("remote_src").map(|node| node.to_json());
    match remote.map(|value| value.as_bool().or_else(|| truth(value.as_str()?))) {
        None | Some(Some(true)) => problems.extend(check_written(args, &["src"])),
        Some(Some(false)) => {
            problems.extend(local::written(args, "src", "files", dir, true).and_then(Result::err));
        }
        Some(None) => {}
    }
    if let Some(node) = args.get("regexp")
        && let Some(text) = node.as_str().filter(|text| !is_template(text))
        && let Err(error) = Pattern::new(text, Flags::default())
    {
        problems.push(Problem::new(&node.place, error.to_string()));
    }
    problems
}

/// Reads the parts on the host.
async fn remote(call: &Call<'_>, is_wanted: impl Fn(&str) -> Result<bool, Failure>) -> Result<Vec<Vec<u8>>, Failure> {
    let folder: RemotePath = needed_path(call, "src")?;
    match call.probe.stat(&folder, true).await? {
        None => return Err(failed(call, &folder, "Source does not exist")),
        Some(stat) if stat.kind != "directory" => return Err(failed(call, &folder, "Source is not a directory")),
        Some(_) => {}
    }
    let listed = call.probe.list(&folder).await?;
    let mut names = String::new();
    for entry in &listed {
        if is_wanted(&entry.name)? {
            names.push_str(&format!("./{}\0", entry.name));
        }
    }
    let options = RunOptions { stdin: Some(names.into_bytes()), cap: Some(CAP), ..RunOptions::default() };
    let ran = call.probe.script_with(&format!("read the files in {folder}"), READ, &[folder.as_str()], options).await?;
    if !ran.success() || ran.cut {
        let why = if ran.cut { format!("the files have more than {CAP} bytes") } else { ran.words() };
        return Err(failed(call, &folder, &why));
    }
    let mut rest = ran.stdout.as_slice();
    let mut parts = Vec::new();
    while !rest.is_empty() {
        let part = next_part(rest);
        let (part, after) = part.ok_or_else(|| failed(call, &folder, "a file changed while it was read"))?;
        parts.push(part.to_vec());
        rest = after;
    }
    Ok(parts)
}

/// Splits a name, a size and that many bytes from the front.
fn next_part(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let mut fields = bytes.splitn(3, |byte| *byte == 0);
    let _ = fields.next()?;
    let size = fields.next()?;
    let rest = fields.next()?;
    rest.split_at_checked(std::str::from_utf8(size).ok()?.trim().parse().ok()?)
}

/// Reads the parts on this machine.
async fn here(call: &Call<'_>, is_wanted: impl Fn(&str) -> Result<bool, Failure>) -> Result<Vec<Vec<u8>>, Failure> {
    let folder = local::find(call.playbook_dir, "files", call.text("src").unwrap_or_default())?;
    let mut parts = Vec::new();
    for (path, name) in copy::entries(&folder)? {
        if !path.is_file() || !is_wanted(&name)? {
            continue;
        }
        parts.push(match copy::source(call, &path, call.flag("decrypt")).await? {
            Content::Bytes(bytes) => bytes,
            Content::Decrypted { bytes, .. } => bytes.to_vec(),
            _ => std::fs::read(&path)
                .map_err(|error| Failure::new(Fault::Failed, format!("{}: {error}", path.display())))?,
        });
    }
    Ok(parts)
}

/// Joins the parts. Each begins on a line of its own, and so does the delimiter between them.
fn together(parts: &[Vec<u8>], delimiter: Option<&[u8]>) -> Vec<u8> {
    let mut whole = Vec::new();
    for (at, part) in parts.iter().enumerate() {
        if at > 0 {
            if parts.get(at - 1).is_some_and(|last| !last.ends_with(b"\n")) {
                whole.push(b'\n');
            }
            if let Some(delimiter) = delimiter {
                whole.extend_from_slice(delimiter);
                if !delimiter.ends_with(b"\n") {
                    whole.push(b'\n');
                }
            }
        }
        whole.extend_from_slice(part);
    }
    whole
}

/// Replaces the escapes of a string in Python's source; an unknown one stays as it is.
fn unescaped(text: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut rest = text.as_bytes();
    while let Some((first, after)) = rest.split_first() {
        let escape = after.first().filter(|_| *first == b'\\');
        let digits = |from: usize, most: usize, radix: u32| {
            let digits = after.get(from..)?;
            let count = digits.iter().take(most).take_while(|byte| char::from(**byte).is_digit(radix)).count();
            let value = u32::from_str_radix(std::str::from_utf8(digits.get(..count)?).ok()?, radix).ok()?;
            Some((u8::try_from(value & 0xff).ok()?, from + count))
        };
        let (byte, used) = match escape {
            Some(b'n') => (b'\n', 1),
            Some(b't') => (b'\t', 1),
            Some(b'r') => (b'\r', 1),
            Some(b'a') => (7, 1),
            Some(b'b') => (8, 1),
            Some(b'v') => (11, 1),
            Some(b'f') => (12, 1),
            Some(quoted @ (b'\\' | b'\'' | b'"')) => (*quoted, 1),
            Some(b'x') => digits(1, 2, 16).unwrap_or((b'\\', 0)),
            Some(b'0'..=b'7') => digits(0, 3, 8).unwrap_or((b'\\', 0)),
            _ => (*first, 0),
        };
        bytes.push(byte);
        rest = after.get(used..).unwrap_or_default();
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Bench;

    #[test]
    fn each_part_begins_on_its_own_line() {
        let parts = [b"a".to_vec(), b"b\n".to_vec(), b"c".to_vec()];
        assert_eq!(together(&parts, None), b"a\nb\nc");
        assert_eq!(together(&parts, Some(b"--")), b"a\n--\nb\n--\nc");
        assert_eq!(unescaped(r"\n\x41\101\q\\"), b"\nAA\\q\\");
    }

    #[tokio::test]
    async fn parts_of_the_host_and_of_this_machine_are_joined() {
        let mut bench = Bench::new();
        bench.file("files/parts/2 b", "b");
        bench.file("files/parts/1", "a\0\n");
        bench.file("files/parts/.x", "hidden\n");
        std::fs::create_dir(bench.path("files/parts/3")).unwrap();
        bench.converges(&ROW, "{src: $D/files/parts, dest: $D/out, ignore_hidden: yes, mode: '0600'}").await;
        assert_eq!((bench.read("out").as_str(), bench.mode("out")), ("a\0\nb", 0o600));
        bench.converges(&ROW, "{src: parts, dest: $D/local, remote_src: no, regexp: '^[.2]'}").await;
        assert_eq!(bench.read("local"), "hidden\nb");
    }
}
