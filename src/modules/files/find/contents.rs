//! What `find` reads in the files that it has found: matches of a pattern, and checksums.

use std::collections::HashMap;

use super::walk::{CAP, Found, LONGEST};
use crate::events::Fault;
use crate::remote::RunOptions;
use crate::writing::encoding::iconv_name;
use crate::{Call, Failure};

/// Searches the files that are named on standard input for the pattern `$1`, with grep's option `$2`. They are in the encoding `$3`. Prints `=` and the
/// name of each file that matches, and `!` and the name of each that is in another encoding; a single `?` if the host does not know the encoding.
const SEARCH: &str = r#"
export LC_ALL=C.UTF-8 pattern="$1" option="$2" encoding="$3"
grep -P -e "$pattern" </dev/null; [ $? -lt 2 ] || exit 2
if [ "$encoding" = utf-8 ]; then
    exec xargs -0 -r sh -c '
        grep -lZsaP $option -e "$pattern" -- "$@" | sed -z "s/^/=/"
        grep -lZsaxv -e ".*" -- "$@" | sed -z "s/^/!/"' sh
fi
command -v iconv >/dev/null || { echo "iconv is missing" >&2; exit 2; }
iconv -f "$encoding" -t utf-8 </dev/null 2>/dev/null || { printf '?'; exit 0; }
exec xargs -0 -r sh -c 'for name; do
    [ -r "$name" ] || continue
    if iconv -f "$encoding" -t utf-8 -- "$name" 2>/dev/null | grep -qaP $option -e "$pattern"; then printf "=%s\0" "$name"
    elif ! iconv -f "$encoding" -t utf-8 -- "$name" >/dev/null 2>&1; then printf "!%s\0" "$name"; fi
done' sh
"#;
const SUMS: &str = r#"xargs -0 -r "$1" -z --"#;

/// The result of a search in files.
pub(super) struct Searched {
    /// The paths of the files that match.
    pub(super) matches: Vec<String>,
    /// Why a file could not be searched, in the words that playbooks know from Ansible.
    pub(super) trouble: Option<String>,
}

/// Searches the files for the pattern of `contains`.
pub(super) async fn containing(call: &Call<'_>, pattern: &str, files: &[&Found]) -> Result<Searched, Failure> {
    let whole = call.flag("read_whole_file");
    let encoding = call.text("encoding");
    let args: [&str; 3] =
        [&for_grep(pattern, whole), if whole { "-z" } else { "" }, &iconv_name(encoding.unwrap_or("utf-8"))];
    let lines = ask(call, "search files", SEARCH, &args, files).await?;
    let matches: Vec<String> = lines.iter().filter_map(|line| line.strip_prefix('=')).map(ToOwned::to_owned).collect();
    let encoding = encoding.unwrap_or("utf-8 (Python default)");
    let trouble = lines.iter().find_map(|line| match line.split_at_checked(1)? {
        ("?", _) => Some(format!("unknown encoding: {encoding}")),
        ("!", path) if !matches.iter().any(|found| found == path) => {
            Some(format!("Failed to decode the file '{path}' with encoding: {encoding}"))
        }
        _ => None,
    });
    Ok(Searched { matches, trouble })
}

/// Returns the pattern that means to grep what this one means to Python.
fn for_grep(pattern: &str, whole: bool) -> String {
    let flags = pattern.strip_prefix("(?").and_then(|rest| rest.split_once(')')).map_or("", |(flags, _)| flags);
    let is_multiline = flags.chars().all(char::is_alphabetic) && flags.contains('m');
    let mut made = String::new();
    let mut is_escaped = false;
    let mut is_in_class = false;
    for c in pattern.chars() {
        match c {
            '\n' => made.push_str(if is_escaped { "n" } else { r"\n" }),
            // grep's `$` does not match in front of the last line break.
            '$' if whole && !is_multiline && !is_escaped && !is_in_class => made.push_str(r"\Z"),
            _ => made.push(c),
        }
        is_in_class = if is_escaped { is_in_class } else { c == '[' || (is_in_class && c != ']') };
        is_escaped = c == '\\' && !is_escaped;
    }
    if whole { made } else { format!("^(?:{made})") }
}

/// Returns the checksum of each regular file.
pub(super) async fn checksums(call: &Call<'_>, files: &[&Found]) -> Result<HashMap<String, String>, Failure> {
    let program = format!("{}sum", call.text("checksum_algorithm").unwrap_or("sha1"));
    let lines = ask(call, &program, SUMS, &[&program], files).await?;
    let pair = |line: String| line.split_once("  ").map(|(sum, name)| (name.to_owned(), sum.to_owned()));
    Ok(lines.into_iter().filter_map(pair).collect())
}

/// Passes the names to the script on standard input, each ended by a NUL, and returns the fields of its answer.
async fn ask(
    call: &Call<'_>,
    name: &str,
    text: &'static str,
    args: &[&str],
    files: &[&Found],
) -> Result<Vec<String>, Failure> {
    let names: String =
        files.iter().filter(|found| found.kind == 'f').map(|found| format!("{}\0", found.path)).collect();
    let options = RunOptions {
        stdin: Some(names.into_bytes()),
        cap: Some(CAP),
        deadline: Some(LONGEST),
        ..RunOptions::default()
    };
    let ran = call.probe.script_with(name, text, args, options).await?;
    if !ran.success() {
        return Err(Failure::on(Fault::Failed, call.host, format!("find: {name}: {}", ran.words())));
    }
    Ok(String::from_utf8_lossy(&ran.stdout).split('\0').map(ToOwned::to_owned).collect())
}
