//! Creates programs for the unit tests of several crates.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

/// Creates a program through a separate process. If this process had the file open for writing, a thread that starts another program at that moment
/// would pass the open file on to it until its `execve`, and the new program could not be run meanwhile (execve(2), ETXTBSY).
pub(crate) fn install(from: &str, to: &Path, input: &str) {
    let mut install =
        Command::new("install").args(["-D", "-m", "755", from]).arg(to).stdin(Stdio::piped()).spawn().unwrap();
    install.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    assert!(install.wait().unwrap().success());
}
