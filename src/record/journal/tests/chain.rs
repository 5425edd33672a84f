//! Tests of the chain between a journal's lines, and of the lock that shows whether the journal is being written.

use std::os::unix::fs::MetadataExt;

use super::*;

/// Writes a journal of that run with ten events and returns its path.
fn of_run(folder: &tempfile::TempDir, run: &str) -> PathBuf {
    let mut journal = Journal::create(&state(folder), run).unwrap();
    let mut all = kinds();
    if let Kind::RunStarted { run: named, .. } = &mut all[0] {
        run.clone_into(named);
    }
    let end = all.pop().unwrap();
    all.extend((0..6).map(|number| Kind::Warning { text: format!("{number}") }));
    for (seq, kind) in all.into_iter().chain([end]).enumerate() {
        journal.write(&event(seq as u64, kind)).unwrap();
    }
    journal.folder().join("journal.jsonl")
}

/// Reads a journal in which the file at `path` has these lines instead of its own.
fn found(folder: &tempfile::TempDir, path: &Path, lines: &[String]) -> Reading {
    std::fs::write(path, lines.concat()).unwrap();
    Journal::read(&state(folder), RUN).unwrap()
}

/// Returns the number of the line that a fault names.
fn line_of(problem: &Unsound) -> usize {
    match problem {
        Unsound::Torn { line }
        | Unsound::Damaged { line, .. }
        | Unsound::OutOfOrder { line, .. }
        | Unsound::Unchained { line } => *line,
        Unsound::OtherRun { .. } | Unsound::Newer { .. } => 1,
    }
}

#[test]
fn a_missing_line_is_detected_by_the_chain_or_at_the_end_by_the_head() {
    let folder = tempfile::tempdir().unwrap();
    let path = of_run(&folder, RUN);
    let whole = lines_of(&path);
    let head = found(&folder, &path, &whole).head;
    for at in 0..whole.len() {
        let mut lines = whole.clone();
        lines.remove(at);
        let reading = found(&folder, &path, &lines);
        if at + 1 == whole.len() {
            assert!(reading.is_sound() && reading.head != head, "{:?}", reading.problems);
        } else {
            assert!(!reading.is_sound(), "line {} is missing", at + 1);
            assert_eq!(line_of(&reading.problems[0]), at + 1, "{:?}", reading.problems);
        }
    }
}

#[test]
fn two_swapped_lines_are_detected() {
    let folder = tempfile::tempdir().unwrap();
    let path = of_run(&folder, RUN);
    let whole = lines_of(&path);
    for one in 0..whole.len() {
        for other in one + 1..whole.len() {
            let mut lines = whole.clone();
            lines.swap(one, other);
            let reading = found(&folder, &path, &lines);
            assert!(!reading.is_sound(), "{one} and {other}");
            assert_eq!(line_of(&reading.problems[0]), one + 1, "{one} and {other}: {:?}", reading.problems);
        }
    }
}

#[test]
fn a_line_of_another_run_is_detected_despite_a_valid_number_and_checksum() {
    let folder = tempfile::tempdir().unwrap();
    let path = of_run(&folder, RUN);
    let (whole, other) = (lines_of(&path), lines_of(&of_run(&folder, "01BX5ZZKBKACTAV9WEVGEMMVRZ")));
    for at in 0..whole.len() {
        let mut lines = whole.clone();
        lines[at].clone_from(&other[at]);
        let reading = found(&folder, &path, &lines);
        assert!(!reading.is_sound(), "line {}", at + 1);
        assert_eq!(line_of(&reading.problems[0]), at + 1, "{:?}", reading.problems);
    }
    assert!(!found(&folder, &path, &other).is_sound());
}

#[test]
fn a_rewritten_line_is_detected_by_the_next_line_or_the_head() {
    let folder = tempfile::tempdir().unwrap();
    let path = of_run(&folder, RUN);
    let whole = lines_of(&path);
    let head = found(&folder, &path, &whole).head;
    for at in 0..whole.len() {
        let mut lines = whole.clone();
        let (body, _) = lines[at].rsplit_once(",\"crc\"").unwrap();
        let forged = format!("{body}}}").replace("\"elapsed\":{\"secs\":0", "\"elapsed\":{\"secs\":7");
        lines[at] = with_checksum(&forged);
        assert_ne!(lines[at], whole[at]);
        let reading = found(&folder, &path, &lines);
        if at + 1 == whole.len() {
            assert!(reading.is_sound() && reading.head != head);
        } else {
            assert_eq!(reading.problems, [Unsound::Unchained { line: at + 2 }]);
        }
    }
}

#[test]
fn the_head_is_the_checksum_of_the_last_line() {
    let folder = tempfile::tempdir().unwrap();
    let mut journal = Journal::create(&state(&folder), RUN).unwrap();
    let head = journal.head();
    for (seq, kind) in kinds().into_iter().enumerate() {
        assert_eq!(head.sum(), None);
        journal.write(&event(seq as u64, kind)).unwrap();
    }
    let path = journal.folder().join("journal.jsonl");
    let last = line::sum(lines_of(&path).last().unwrap().as_bytes());
    assert_eq!((head.sum(), Journal::read(&state(&folder), RUN).unwrap().head), (Some(last.clone()), Some(last)));
}

/// A journal as quorate wrote it before the chain was introduced.
#[test]
fn a_format_1_journal_is_read_and_rejects_chained_lines() {
    let folder = tempfile::tempdir().unwrap();
    let path = of_run(&folder, RUN);
    let whole = lines_of(&path);
    let mut old: Vec<String> = whole
        .iter()
        .map(|text| {
            let line::Line { json, prev, .. } = line::read(text.trim_end().as_bytes()).unwrap();
            assert!(prev.is_some() && !json.contains("prev") && !json.contains("format"), "{json}");
            with_checksum(&json)
        })
        .collect();
    let reading = found(&folder, &path, &old);
    assert_eq!((reading.problems, reading.events.len(), reading.head, reading.is_old), (Vec::new(), 10, None, true));
    old[4].clone_from(&whole[4]);
    assert_eq!(found(&folder, &path, &old).problems, [Unsound::Unchained { line: 5 }]);
    let mut stripped = whole;
    stripped[4] = with_checksum(&line::read(stripped[4].trim_end().as_bytes()).unwrap().json);
    assert_eq!(line_of(&found(&folder, &path, &stripped).problems[0]), 5);
}

#[test]
fn a_journal_of_a_newer_format_is_not_read() {
    let folder = tempfile::tempdir().unwrap();
    let path = of_run(&folder, RUN);
    let mut lines = lines_of(&path);
    lines[0] = lines[0].replace("\"format\":2", "\"format\":3");
    let reading = found(&folder, &path, &lines);
    assert_eq!((reading.problems, reading.events.len()), (vec![Unsound::Newer { found: 3 }], 0));
}

#[test]
fn a_reader_sees_whether_a_journal_is_being_written() {
    let folder = tempfile::tempdir().unwrap();
    let journal = Journal::create(&state(&folder), RUN).unwrap();
    let written = || Journal::is_being_written(&state(&folder), RUN).unwrap();
    assert!(written() && written());
    drop(journal);
    assert!(!written());
}

#[test]
fn disk_space_is_reserved_during_a_write() {
    let folder = tempfile::tempdir().unwrap();
    let mut journal = Journal::create(&state(&folder), RUN).unwrap();
    let path = journal.folder().join("journal.jsonl");
    let taken = || std::fs::metadata(&path).unwrap().blocks() * 512;
    journal.write(&event(0, kinds().remove(0))).unwrap();
    assert!(taken() >= 4 << 20, "{}", taken());
    assert!(std::fs::metadata(&path).unwrap().len() < 1000);
    drop(journal);
    assert!(taken() < 1 << 20, "{}", taken());
}

#[test]
fn a_run_is_found_by_its_id_a_part_of_it_and_as_the_last() {
    let folder = tempfile::tempdir().unwrap();
    let state = state(&folder);
    assert!(matches!(state.find("last"), Err(JournalError::NoRun { .. })));
    let (older, newer) = ("01ARZ3NDEKTSV4RRFFQ69G5FAV", "01ARZ3NDEKTSV4RRFFQ69G5FAW");
    for id in [older, newer] {
        Journal::create(&state, id).unwrap();
    }
    assert_eq!(state.find("last").unwrap(), newer);
    assert_eq!(state.find(older).unwrap(), older);
    assert_eq!(state.find("69g5fav").unwrap(), older);
    assert!(matches!(state.find("9G5FAV.."), Err(JournalError::NoRun { .. })));
    assert!(matches!(state.find("G5FAV"), Err(JournalError::ShortId { .. })));
    let error = state.find("01ARZ3").unwrap_err();
    assert!(matches!(&error, JournalError::Ambiguous { runs, .. } if runs.len() == 2), "{error}");
    assert_eq!(error.fault(), Fault::Input);
}
