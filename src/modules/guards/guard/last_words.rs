//! The end of a unit's log, for messages about a member that does not come back.

use crate::remote::Probe;

/// Prints the last journal lines of the unit `$1`.
const LAST_WORDS: &str = r#"exec journalctl -u "$1" -n 20 --no-pager -o cat"#;
/// The number of lines in a message.
const SHOWN: usize = 12;

/// Returns the last log lines of a unit, each as a line of a message. Those of a normal start are left out: they would hide the reason.
pub(crate) async fn last_words(probe: &Probe, unit: &str) -> String {
    let said = probe.script("read the journal", LAST_WORDS, &[unit], None).await;
    let said = said.map(|ran| String::from_utf8_lossy(&ran.stdout).into_owned()).unwrap_or_default();
    let tells = |line: &&str| !line.trim().is_empty() && !line.contains("\"level\":\"info\"");
    let lines: Vec<&str> = said.lines().filter(tells).collect();
    lines.iter().skip(lines.len().saturating_sub(SHOWN)).map(|line| format!("\n  | {line}")).collect()
}
