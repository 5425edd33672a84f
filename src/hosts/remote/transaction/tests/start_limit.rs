//! A unit whose `TimeoutStartSec` is shorter than a program may take to read its data.

use super::*;

/// The end of a transaction on a host whose systemd waits that long for a start: its outcome, the drop-in in place at the start, and whether any file
/// is left.
fn started(limit: &str, new: &str) -> (TransactionEnd, Option<String>, bool) {
    let folder = tempfile::TempDir::new().unwrap();
    let transaction = Transaction { swaps: Vec::new(), identity: None, take_back: TakeBack::Open, ..transaction() };
    let new = format!("cp \"$limits\" seen 2>/dev/null; {new}");
    let systemd = format!("\nstart_limit='{limit}'");
    let (end, ..) = carried_out_in(folder.path(), transaction, None, &systemd, (&new, ":"), None);
    let seen = std::fs::read_to_string(folder.path().join("seen")).ok();
    (end, seen, folder.path().join("units/etcd.service.d").exists())
}

#[test]
fn the_start_limit_of_systemd_is_raised_for_a_transaction_only() {
    let longer = Some("[Service]\nTimeoutStartSec=3600\n".to_owned());
    for limit in ["1min 30s", "2s", "500ms", "1.500s", "59min 59s"] {
        assert_eq!(started(limit, SERVES), (TransactionEnd::Done, longer.clone(), false), "{limit}");
    }
    for limit in ["infinity", "0", "1h", "2d"] {
        assert_eq!(started(limit, SERVES), (TransactionEnd::Done, None, false), "{limit}");
    }
    // The old program gets the same limit.
    assert_eq!(started("2s", "is failed failed 0 f10 4 1 203"), (TransactionEnd::RolledBack, longer, false));
}

#[test]
fn a_running_start_keeps_its_raised_limit() {
    let loads = "is activating start 200 f10; : >confirmed";
    assert!(started("2s", loads).2);
}
