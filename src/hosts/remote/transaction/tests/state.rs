//! A host's answers about a transaction, and missing answers.

use super::*;

/// Runs a script with a systemctl that does this; returns its output if it succeeded.
fn asked(script: &str, systemctl: &str, arguments: &[&str]) -> Option<String> {
    let text = format!("systemctl() {{ {systemctl}; }}\n{script}");
    let out = std::process::Command::new("/bin/dash").args(["-c", &text, "sh"]).args(arguments).output().unwrap();
    out.status.success().then(|| String::from_utf8(out.stdout).unwrap())
}

fn says(active: &str, description: &str) -> String {
    format!("printf '%s\\n' 'ActiveState={active}' 'Description={description}'")
}

/// If systemd does not report a transaction, that does not mean that it has finished.
#[test]
fn a_transaction_without_an_answer_of_systemd_is_not_gone() {
    let folder = tempfile::TempDir::new().unwrap();
    let dir = folder.path().to_str().unwrap();
    let state = |systemctl: &str| asked(STATE, systemctl, &[dir, "quorate-window-etcd.service"]);
    let ours = format!("quorate: stop, swap, start ({dir})");
    assert_eq!(state(&says("inactive", "x")).as_deref(), Some("none\n"));
    std::fs::write(folder.path().join("intent"), "began=1\n").unwrap();
    std::fs::write(folder.path().join("log"), "1.0 stopping u\n1.1 stopped\n").unwrap();
    for silent in ["return 1", ":", "echo ActiveState=", "echo 'Failed to get properties' >&2; return 1"] {
        assert_eq!(state(silent), None, "{silent}");
    }
    for active in ["active", "activating", "deactivating"] {
        assert_eq!(state(&says(active, &ours)).as_deref(), Some("running\n1.1 stopped\n"), "{active}");
    }
    assert_eq!(state(&says("inactive", "x")).as_deref(), Some("vanished\n"));
    // The unit is running, but with another transaction.
    let other = format!("quorate: stop, swap, start ({dir}-2)");
    assert_eq!(state(&says("active", &other)).as_deref(), Some("vanished\n"));
    std::fs::write(folder.path().join("log"), "1.0 ready\n").unwrap();
    assert_eq!(state(&says("inactive", "x")).as_deref(), Some("idle\n"));
    std::fs::remove_file(folder.path().join("log")).unwrap();
    assert_eq!(state(&says("inactive", "x")).as_deref(), Some("idle\n"));
    std::fs::write(folder.path().join("result"), "outcome=done\n").unwrap();
    assert_eq!(state("return 1").as_deref(), Some("ended\noutcome=done\n"));
}

/// A program is given up as too slow only after a time that depends on the size of its data. The old program gets no less time, and whoever waits for
/// a transaction waits as long as its plan says.
#[test]
fn the_time_limit_of_a_running_transaction_comes_from_its_plan() {
    let folder = tempfile::TempDir::new().unwrap();
    let dir = folder.path().to_str().unwrap();
    let takes = |systemctl: &str| asked(LONGEST, systemctl, &["quorate-window-etcd.service"]);
    let ours = says("active", &format!("quorate: stop, swap, start ({dir})"));
    assert_eq!(takes(&ours).as_deref(), Some(""));
    let transaction = transaction();
    std::fs::write(folder.path().join("plan"), transaction.plan(None)).unwrap();
    assert_eq!(transaction.longest(), Duration::from_millis(105_000 * 2 + 60_000 + 90_000 + 10));
    assert_eq!(takes(&ours).as_deref(), Some("361\n"));
    // A plan from an older quorate has one time for both programs.
    let old: String = transaction
        .plan(None)
        .lines()
        .filter(|line| !line.starts_with("back_seconds"))
        .map(|l| format!("{l}\n"))
        .collect();
    std::fs::write(folder.path().join("plan"), old).unwrap();
    assert_eq!(takes(&ours).as_deref(), Some("331\n"));
    assert_eq!(takes(&says("active", "etcd")).as_deref(), Some(""));
    assert_eq!(takes("return 1"), None);
}
