//! A disk that fills up just as a transaction records its next step, or that accepts no more writes in the middle of the swap.

use super::*;

fn restart() -> Transaction {
    Transaction { swaps: Vec::new(), identity: None, take_back: TakeBack::Open, ..transaction() }
}

/// Nothing is stopped before a note about it is on the host's disk. Whatever continues after a killed shell relies on that note, and so does the run
/// if no receipt could be written.
#[test]
fn nothing_is_stopped_before_the_stop_is_logged_on_disk() {
    let folder = tempfile::TempDir::new().unwrap();
    std::os::unix::fs::symlink("/dev/full", folder.path().join("log")).unwrap();
    let stopped = folder.path().join("stopped");
    let on_stop = format!(": >{}", stopped.display());
    let (end, detail, _) = carried_out_in(folder.path(), restart(), None, "", (SERVES, &on_stop), None);
    assert_eq!((end, detail), (TransactionEnd::Refused, format!("cannot write {}/log", folder.path().display())));
    assert!(!stopped.exists());
    let receipt = std::fs::read_to_string(folder.path().join("result")).unwrap();
    assert!(receipt.contains("\nstopped=0\n"), "{receipt}");
}

#[test]
fn the_cleanup_does_not_assume_a_stop_that_never_happened() {
    let folder = tempfile::TempDir::new().unwrap();
    // The line is written, but the disk does not accept it.
    let unsynced =
        "sync() { case $1 in log) return 1 ;; esac; }; put() { case $1 in result) return 1 ;; esac; : >\"$1\"; }";
    let script = SCRIPT.replace("\nwhy= phase=old", &format!("\n{unsynced}\nwhy= phase=old"));
    assert_ne!(script, SCRIPT);
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
    write("plan", &Transaction { invocation: "f00".into(), ..restart() }.plan(None));
    write("files", "");
    write("judged", "");
    let host = SYSTEMD.replace("drop_ins=", "old_systemd= drop_ins=");
    write("host.sh", &format!("new() {{ {SERVES}; }}\n{host}\non_stop() {{ : >stopped; }}\n{script}"));
    let out = std::process::Command::new("/bin/dash").arg(folder.path().join("host.sh")).arg(folder.path()).output();
    assert!(out.unwrap().status.success());
    let log = std::fs::read_to_string(folder.path().join("log")).unwrap_or_default();
    let (end, detail, _) = carried_out_in(folder.path(), restart(), None, "", (SERVES, ": >stopped"), Some(&log));
    assert_eq!(end, TransactionEnd::Refused);
    assert_eq!(detail, "the transaction was killed on the host before it stopped anything");
    assert!(!folder.path().join("stopped").exists());
}

#[test]
fn a_start_that_cannot_be_logged_does_not_happen() {
    let folder = tempfile::TempDir::new().unwrap();
    let transaction = Transaction { take_back: TakeBack::Open, ..of_files(folder.path(), "/etc/d/b.conf") };
    let full = "note() { case $1 in starting) return 1 ;; esac; printf '%s %s\\n' 1 \"$*\" >>log; }";
    // The only start is that of the old program.
    let (end, detail, _) = carried_out(transaction, None, "", ("is active running 300 f99", full), None);
    assert_eq!(
        (end, held(folder.path())),
        (TransactionEnd::RolledBack, [None, Some("old".into()), Some("old".into())])
    );
    assert!(detail.starts_with("cannot write ") && detail.ends_with("/log"), "{detail}");
}

/// The end of a transaction on a disk that accepts no more writes once this file was swapped, and whether the new program was told to start.
fn read_only_after(swapped: &str, beside: &[usize]) -> (TransactionEnd, String, [Option<String>; 3], bool) {
    let folder = tempfile::TempDir::new().unwrap();
    let mut transaction = Transaction { take_back: TakeBack::Open, ..of_files(folder.path(), "/etc/d/b.conf") };
    for at in beside {
        transaction.swaps[*at].beside = true;
    }
    // The transaction's own folder is separate here, so that its receipt can be read.
    let at = folder.path().display();
    let refuses = format!("case \"$*\" in *{at}/*) return 1 ;; esac; command");
    let read_only =
        ["mv", "rm", "ln", "cp", "sync"].map(|name| format!("{name}() {{ {refuses} {name} \"$@\"; }}")).join("; ");
    let note = format!("note() {{ printf '%s %s\\n' 1 \"$*\" >>log; case $1 in {swapped}) {read_only} ;; esac; }}");
    let started = folder.path().join("started");
    let new = format!("echo >{}; is active running 200 f10", started.display());
    let (end, detail, _) = carried_out(transaction, None, "", (&new, &note), None);
    (end, detail, held(folder.path()), started.exists())
}

/// If a full disk keeps a swap from being finished and from being undone, the member does not stay down: the program that is there as a whole is
/// started.
#[test]
fn a_program_that_cannot_be_rolled_back_starts_if_only_tools_are_half_swapped() {
    let (new, old) = (|| Some("new".to_owned()), || Some("old".to_owned()));
    let (end, detail, held, started) = read_only_after("swapped*changed", &[2]);
    assert_eq!((end, held, started), (TransactionEnd::Down, [new(), new(), old()], true), "{detail}");
    assert!(detail.ends_with("; it was told to start"), "{detail}");
    // The unit must not read a mixture of old and new files.
    let (end, detail, held, started) = read_only_after("swapped*changed", &[]);
    assert_eq!((end, held, started), (TransactionEnd::Down, [new(), new(), old()], false), "{detail}");
    assert!(detail.ends_with("then run systemctl start etcd.service"), "{detail}");
    // Nothing was swapped yet, so the old program starts unchanged.
    let (end, detail, held, _) = read_only_after("stopped", &[]);
    assert_eq!((end, held), (TransactionEnd::RolledBack, [None, old(), old()]), "{detail}");
}
