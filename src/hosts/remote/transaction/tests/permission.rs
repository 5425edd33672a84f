//! A transaction that is ready and waits for permission to stop.

use super::*;

/// The transaction's end, whether permission failed to arrive in time, and whether anything was stopped.
fn with_word(word: Option<&str>) -> (TransactionEnd, String, bool) {
    let folder = tempfile::TempDir::new().unwrap();
    if let Some(word) = word {
        std::fs::write(folder.path().join(word), "").unwrap();
    }
    let leave = Some(Duration::from_secs(1));
    let transaction =
        Transaction { swaps: Vec::new(), identity: None, take_back: TakeBack::Open, leave, ..transaction() };
    let stopped = folder.path().join("stopped");
    let on_stop = format!(": >{}", stopped.display());
    let (end, detail, _) = carried_out_in(folder.path(), transaction, None, "", (SERVES, &on_stop), None);
    let log = std::fs::read_to_string(folder.path().join("log")).unwrap();
    assert!(LogLine::new(log.lines().next().unwrap()).is_ready(), "{log}");
    let receipt = Receipt::from_text(&std::fs::read_to_string(folder.path().join("result")).unwrap()).unwrap();
    assert_eq!(receipt.had_no_permission(), word.is_none());
    (end, detail, stopped.exists())
}

#[test]
fn stops_only_with_permission() {
    assert_eq!(with_word(Some("permission")), (TransactionEnd::Done, "process 200 serves".to_owned(), true));
    let late = "permission to stop etcd.service did not arrive within 1 s".to_owned();
    assert_eq!(with_word(None), (TransactionEnd::Refused, late, false));
    let taken = "permission to stop etcd.service was refused".to_owned();
    assert_eq!(with_word(Some("no-permission")), (TransactionEnd::Refused, taken, false));
}
