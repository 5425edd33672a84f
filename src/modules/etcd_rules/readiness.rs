//! `/readyz` and `/livez`: whether a member considers itself ready to serve, and if not, alive.

use semver::Version;

use super::answer::{AnswerError, unforeseen};
use super::since;

/// Whether this version has `/readyz`. It reads through raft without adding an entry to the log, unlike `/health` up to 3.4.28 (the raft index
/// of an idle 3.5.35, 3.6.16 and 3.7.3 did not change over twenty calls; seen in the lab 2026-11-27).
#[must_use]
pub fn tells_ready(version: &Version) -> bool {
    since::READYZ.holds(version)
}

/// Checks the answer to `/readyz`: 200, or 503 with a line for each check; `[-]` marks the failed ones. With `enable-v2` 3.5 does not serve it
/// and answers 404 (3.5.35 seen in the lab 2026-11-27), which is not an error.
///
/// # Errors
/// The failed checks.
pub fn ready(status: u16, body: &[u8]) -> Result<(), AnswerError> {
    if matches!(status, 200 | 404) {
        return Ok(());
    }
    let expected = "a ready member";
    let Some(failed) = failed_checks(body) else { return Err(unforeseen("/readyz", expected, status, body)) };
    Err(AnswerError { path: "/readyz", expected, found: format!("`{failed}`") })
}

fn failed_checks(body: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(body);
    let failed: Vec<&str> = text.lines().filter_map(|line| line.trim().strip_prefix("[-]")).collect();
    let failed = Some(failed.join(", ")).filter(|failed| !failed.is_empty())?;
    Some(failed.chars().filter(|c| !c.is_control()).take(200).collect())
}

/// Adds a member's answer to `/livez` to the reason why it is not ready. A member that is alive may become ready by itself; one that cannot even
/// read its own store does not, and `/livez` checks no more than that (`serializable_read` is the only check that 3.5.35, 3.6.16 and 3.7.3 list
/// with `?verbose`; seen in the lab 2026-11-28). The answer never makes a member ready: a member is also alive without a quorum.
#[must_use]
pub fn not_ready(why: AnswerError, livez_status: u16, livez_body: &[u8]) -> AnswerError {
    let alive = match (livez_status, failed_checks(livez_body)) {
        (200, _) => "/livez reports that it is alive".to_owned(),
        (_, Some(failed)) => format!("/livez reports that it is not alive: `{failed}`; a restart may help"),
        (status, None) => format!("/livez answers with status {status}"),
    };
    AnswerError { found: format!("{}; {alive}", why.found), ..why }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_patch_decides_whether_readyz_is_asked() {
        let tells = |text: &str| tells_ready(&text.parse().unwrap());
        for version in ["3.4.29", "3.4.45", "3.5.11", "3.5.35", "3.6.0", "3.7.3", "4.0.0"] {
            assert!(tells(version), "{version}");
        }
        for version in ["2.3.8", "3.3.27", "3.4.28", "3.5.10"] {
            assert!(!tells(version), "{version}");
        }
    }

    #[test]
    fn the_checks_that_failed_are_named() {
        assert_eq!(ready(200, b"ok\n"), Ok(()));
        let body =
            b"[-]data_corruption failed: alarm activated: CORRUPT\n[+]serializable_read ok\n[+]linearizable_read ok\n";
        let fault = ready(503, body).unwrap_err().to_string();
        assert!(fault.contains("data_corruption failed: alarm activated: CORRUPT"), "{fault}");
        assert!(!fault.contains("serializable_read"), "{fault}");
        let with =
            |status, body: &[u8]| not_ready(ready(503, b"[-]x failed: y\n").unwrap_err(), status, body).to_string();
        assert!(with(200, b"ok\n").contains("x failed: y`; /livez reports that it is alive"));
        assert!(
            with(503, b"[-]serializable_read failed: range error\n")
                .contains("/livez reports that it is not alive: `serializable_read failed")
        );
        assert!(with(500, b"what").contains("/livez answers with status 500"));
        assert_eq!(ready(404, b"404 page not found\n"), Ok(()));
        assert!(ready(500, b"what").unwrap_err().to_string().contains("status 500"));
    }
}
