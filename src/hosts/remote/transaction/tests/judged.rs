//! The files on which the assessment of a start was based, and the end of a transaction when someone else changes them.

use super::*;

/// The end of a transaction that swaps files, whose assessment is based on a file that it does not swap and on one that is missing, when someone else
/// runs `meanwhile` on them once the unit is stopped.
fn judged(new: &str, before: &str, meanwhile: &str) -> (TransactionEnd, String, [Option<String>; 3], bool) {
    let folder = tempfile::TempDir::new().unwrap();
    let mut transaction = Transaction { take_back: TakeBack::Open, ..of_files(folder.path(), "/etc/d/b.conf") };
    std::fs::write(folder.path().join("variables"), "ETCD_DATA_DIR=/a\n").unwrap();
    let sum = crate::remote::sink::hex(&<sha2::Sha256 as sha2::Digest>::digest("ETCD_DATA_DIR=/a\n"));
    let file = |name: &str, holds: &str| Judged {
        path: path(folder.path().join(name).to_str().unwrap()),
        holds: holds.into(),
    };
    transaction.judged = vec![
        file("variables", &sum),
        file("none", "none"),
        file("var*", "pattern"),
        file("changed", &transaction.swaps[1].before),
    ];
    let at = |script: &str| script.replace('@', &format!("{}/", folder.path().display()));
    assert!(std::process::Command::new("sh").args(["-ec", &at(before)]).status().unwrap().success());
    let mark = folder.path().join("started");
    let new = format!(": >{}; {new}", mark.display());
    let (end, detail, _) = carried_out(transaction, None, "", (&new, &at(meanwhile)), None);
    (end, detail.replace(&format!("{}/", folder.path().display()), "@"), held(folder.path()), mark.exists())
}

fn old_files() -> [Option<String>; 3] {
    [None, Some("old".into()), Some("old".into())]
}

#[test]
fn a_start_with_unchanged_files_is_performed() {
    let (end, detail, held, _) = judged(SERVES, ":", ":");
    let new = [Some("new".into()), Some("new".into()), None];
    assert_eq!((end, detail.as_str(), held), (TransactionEnd::Done, "process 200 serves", new));
    // The swap is undone, with the same files.
    let (end, _, held, _) = judged("is failed failed 0 f10 4 1 203", ":", ":");
    assert_eq!((end, held), (TransactionEnd::RolledBack, old_files()));
}

/// Every file that decides how etcd starts (unit, drop-ins, environment files, configuration file, program) must be unchanged right before the stop,
/// and again before the start. Otherwise nothing is stopped, or neither program is started.
#[test]
fn nothing_is_stopped_after_a_checked_file_has_changed() {
    let cases = [
        ("echo x >@variables", "@variables was changed by someone else since it was checked: expected "),
        ("echo x >@various", "@var* matches more files than when it was checked: @various"),
        ("rm @variables", "@variables was changed by someone else since it was checked: expected "),
        ("echo x >@none", "@none was changed by someone else since it was checked: expected none, found "),
        ("mkdir @none", "@none was changed by someone else since it was checked: expected none, found other"),
        ("echo x >@changed", "@changed was changed by someone else since it was checked: expected "),
    ];
    for (before, why) in cases {
        let (end, detail, held, started) = judged(SERVES, before, "echo stopped >>@variables");
        assert!(end == TransactionEnd::Refused && detail.starts_with(why), "{before}: {end:?}: {detail}");
        assert!(!started && held[0].is_none(), "{before}");
    }
    let (end, detail, _, started) = judged(SERVES, "echo ETCD_WAL_DIR=/x >@told", ":");
    assert!(
        end == TransactionEnd::Refused && detail.ends_with("unset-environment: ETCD_WAL_DIR "),
        "{end:?}: {detail}"
    );
    assert!(!started);
    // A variable that does not matter to the program.
    assert_eq!(judged(SERVES, "echo TZ=ETCD_ >@told", ":").0, TransactionEnd::Done);
    // A link to the same bytes is not a change.
    assert_eq!(judged(SERVES, "mv @variables @other; ln -s other @variables", ":").0, TransactionEnd::Done);
}

/// No member is stopped whose program could not be started from its folder again.
#[test]
fn nothing_is_stopped_if_its_program_cannot_run_any_more() {
    // This is the answer of test(1) for a program on a disk mounted with `noexec`; whoever runs the tests may not be able to mount.
    let noexec = format!("{SERVES}; }}; test() {{ false");
    let (end, detail, held, started) = judged(&noexec, "chmod 755 @changed", "echo stopped >>@variables");
    assert_eq!((end, held, started), (TransactionEnd::Refused, old_files(), false), "{detail}");
    assert_eq!(detail, "@changed cannot be run: its folder may be mounted with noexec");
    // A file that is not a program is not checked.
    assert_eq!(judged(&noexec, ":", ":").0, TransactionEnd::Done);
}

#[test]
fn no_program_is_started_with_unchecked_files() {
    let told = "echo ETCD_WAL_DIR=/x >@told";
    for meanwhile in ["echo x >@variables", "echo x >@none", "reload_needed=yes", "drop_ins='/etc/d/z.conf'", told] {
        let (end, detail, held, started) = judged(SERVES, ":", meanwhile);
        assert!(!started, "{meanwhile}: {detail}");
        assert_eq!((end, held), (TransactionEnd::Down, old_files()), "{meanwhile}: {detail}");
        assert!(detail.ends_with("then run systemctl start etcd.service"), "{detail}");
    }
}

#[test]
fn a_new_file_replaced_by_someone_else_is_not_started_and_is_rolled_back() {
    // The stop is the old program's; by the check before the start, the file is swapped.
    let replaces = "note() { printf '%s %s\\n' 1 \"$*\" >>log; case $1 in swapped*gone) echo x >@changed.x; mv @changed.x @changed ;; esac; }";
    let (end, detail, held, started) = judged("is active running 300 f99", ":", replaces);
    assert_eq!((end, held), (TransactionEnd::RolledBack, old_files()), "{detail}");
    assert!(detail.starts_with("@changed was changed by someone else since it was checked: expected "), "{detail}");
    // The only start is that of the old program.
    assert!(started);
}

#[test]
fn a_unit_started_by_something_else_is_stopped_again() {
    // This happens once, in place of our order to stop; then the unit stays stopped.
    let once = "if [ ! -e @once ]; then : >@once; told_stop=; fi";
    assert_eq!(judged(SERVES, ":", once).0, TransactionEnd::Done);
    let (end, detail, held, _) = judged(SERVES, ":", "told_stop=");
    assert_eq!((end, held), (TransactionEnd::Down, old_files()));
    let why = "etcd.service does not stay stopped after 3 orders to stop: something else starts it; it was told to start again";
    assert_eq!(detail, why);
    // This happens while the files are swapped.
    let starts = "note() { printf '%s %s\\n' 1 \"$*\" >>log; case $1 in swapped*gone) told_stop= ;; esac; }";
    let (end, _, held, _) = judged(SERVES, ":", starts);
    assert_eq!((end, held), (TransactionEnd::Done, [Some("new".into()), Some("new".into()), None]));
}
