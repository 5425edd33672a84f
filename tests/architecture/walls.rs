//! The architecture checks: each takes a file and returns what is wrong with it.

use crate::rust_text::{code_of, imports as imported, lines_with, without_tests};

/// A file in the repository.
pub(crate) struct File {
    /// Its path from the root, separated by `/`.
    pub(crate) path: String,
    /// Its text.
    pub(crate) text: String,
}

/// A description of what is wrong, and where.
pub(crate) type Fault = String;

/// The folders that each folder may import; `docs/ARCHITECTURE.md` shows them as floors.
const FLOORS: [(&str, &[&str]); 12] = [
    ("ansible", &[]),
    ("inventory", &["ansible", "transport"]),
    ("etcd", &[]),
    ("transport", &[]),
    ("events", &[]),
    ("playbook", &["ansible", "inventory"]),
    ("remote", &["transport"]),
    ("modules", &["ansible", "etcd", "events", "inventory", "playbook", "remote", "transport"]),
    ("journal", &["events"]),
    ("report", &["events"]),
    ("engine", &["ansible", "etcd", "events", "inventory", "journal", "modules", "playbook", "remote", "transport"]),
    (
        "cli",
        &[
            "ansible",
            "engine",
            "etcd",
            "events",
            "inventory",
            "journal",
            "modules",
            "playbook",
            "remote",
            "report",
            "transport",
        ],
    ),
];

/// The folders of `modules/etcd/` that several modules share. Each may import the folders before it, but no module.
const OF_ETCD: [&str; 6] = ["release", "client", "host", "cluster", "start", "checks"];

/// The modules of `modules/etcd/`, which are next to these folders.
const MODULES_OF_ETCD: [&str; 19] = [
    "add",
    "backup",
    "certificates",
    "defrag",
    "downgrade",
    "facts",
    "guard",
    "health",
    "initial_cluster",
    "install",
    "member",
    "path",
    "preflight",
    "ready",
    "remove",
    "renew",
    "restart",
    "restore",
    "stage",
];

/// Words that may be used only under these paths.
const ONLY_IN: [(&str, &[&str]); 7] = [
    ("russh", &["src/transport/ssh/"]),
    ("object_store", &["src/modules/etcd/backup/store/"]),
    ("println", &["src/report/", "src/cli/"]),
    ("eprintln", &["src/report/", "src/cli/"]),
    ("print", &["src/report/", "src/cli/"]),
    ("eprint", &["src/report/", "src/cli/"]),
    // The permission to change hosts: only a real run grants it, and it is defined next to what it permits.
    ("of_a_real_run", &["src/engine/", "src/remote/change"]),
];

/// Words that may not be used under a path: rules are functions of their arguments only.
const NEVER_IN: [(&str, &[&str]); 5] = [
    ("src/etcd/", &["tokio", "russh", "std::fs", "std::net", "Instant", "SystemTime"]),
    ("src/inventory/", &["tokio", "TcpStream", "Instant", "SystemTime"]),
    ("src/playbook/", &["tokio", "TcpStream", "Instant", "SystemTime"]),
    ("src/transport/", &["etcd", "playbook"]),
    ("src/report/", &["tokio", "hyper"]),
];

/// File names that do not describe their contents: everything without a place of its own gathers in such files.
const NAMELESS: [&str; 10] =
    ["error", "errors", "common", "util", "utils", "helper", "helpers", "types", "misc", "shared"];

/// Returns the imports that do not go down.
pub(crate) fn imports(file: &File) -> Vec<Fault> {
    let Some(home) = folder_of(&file.path) else { return Vec::new() };
    if is_test(&file.path) {
        return Vec::new();
    }
    let Some((_, below)) = FLOORS.iter().find(|(name, _)| *name == home) else {
        return vec![format!("{}: the folder {home} has no floor", file.path)];
    };
    let code = without_tests(&code_of(&file.text));
    let up = imported(&code, depth_of(&file.path)).into_iter().filter(|(_, name)| {
        let is_folder = FLOORS.iter().any(|(folder, _)| folder == name);
        is_folder && name != home && !below.contains(&name.as_str())
    });
    up.map(|(line, name)| format!("{}:{line}: {home} must not import {name}", file.path)).collect()
}

/// Returns the imports between the folders of `modules/etcd/` that do not go down.
pub(crate) fn imports_of_etcd(file: &File) -> Vec<Fault> {
    const HOME: &str = "modules::etcd::";
    let folder = file.path.strip_prefix("src/modules/etcd/").and_then(|path| path.split(['/', '.']).next());
    let Some(own) = OF_ETCD.iter().position(|name| Some(*name) == folder) else { return Vec::new() };
    let code = without_tests(&code_of(&file.text));
    let lines = (1..).zip(code.lines()).filter_map(|(line, text)| Some((line, text.split_once(HOME)?.1)));
    let names = lines.map(|(line, rest)| (line, rest.split(|c: char| !c.is_alphanumeric() && c != '_').next()));
    // Every folder may use what `modules/etcd/mod.rs` itself defines.
    let up = names
        .filter_map(|(line, name)| Some((line, name?)))
        .filter(|(_, name)| OF_ETCD.iter().skip(own + 1).any(|above| above == name) || MODULES_OF_ETCD.contains(name));
    up.map(|(line, name)| format!("{}:{line}: {} must not import {name}", file.path, OF_ETCD[own])).collect()
}

/// Returns the words that are used outside their folder.
pub(crate) fn words(file: &File) -> Vec<Fault> {
    if is_test(&file.path) {
        return Vec::new();
    }
    let code = without_tests(&code_of(&file.text));
    let strayed = ONLY_IN.iter().filter(|(_, places)| !places.iter().any(|place| file.path.starts_with(place)));
    let banned = NEVER_IN.iter().filter(|(place, _)| file.path.starts_with(place)).flat_map(|(_, words)| *words);
    let words = strayed.map(|(word, _)| word).chain(banned);
    words
        .flat_map(|word| lines_with(&code, word).into_iter().map(move |line| (line, word)))
        .map(|(line, word)| format!("{}:{line}: `{word}` must not stand here", file.path))
        .collect()
}

/// Checks that the name of a file describes its contents.
pub(crate) fn name(file: &File) -> Vec<Fault> {
    let parts = file.path.trim_end_matches(".rs").split('/');
    let nameless = parts.filter(|part| NAMELESS.contains(part));
    nameless.map(|part| format!("{}: `{part}` does not say what is in it", file.path)).collect()
}

/// Returns the marks of unfinished work.
pub(crate) fn marks(file: &File) -> Vec<Fault> {
    // The marks are assembled here, so that this file does not contain them.
    let marks = [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("XX", "X"), concat!("HA", "CK")];
    marks
        .iter()
        .flat_map(|mark| lines_with(&file.text, mark).into_iter().map(move |line| (line, mark)))
        .map(|(line, mark)| format!("{}:{line}: {mark}", file.path))
        .collect()
}

/// Returns the folders of `src/` that the map does not describe.
pub(crate) fn unmapped(folders: &[String], map: &str) -> Vec<Fault> {
    let missing = folders.iter().filter(|folder| !map.contains(&format!("`{folder}/`")));
    missing.map(|folder| format!("docs/ARCHITECTURE.md does not describe `{folder}/`")).collect()
}

/// Returns the folder of `src/` that a file is in; none for `lib.rs` and `main.rs`.
fn folder_of(path: &str) -> Option<&str> {
    path.strip_prefix("src/")?.split_once('/').map(|(folder, _)| folder)
}

/// Returns how many modules the file's module is below the crate's root.
fn depth_of(path: &str) -> usize {
    let path = path.trim_start_matches("src/").trim_end_matches(".rs").trim_end_matches("/mod");
    path.split('/').count()
}

/// Returns whether a file is compiled for tests only.
fn is_test(path: &str) -> bool {
    path.ends_with("/tests.rs") || path.contains("/tests/")
}

fn file(path: &str, text: &str) -> File {
    File { path: path.to_owned(), text: text.to_owned() }
}

#[test]
fn an_import_up_is_a_fault_and_one_down_is_none() {
    let faults = |path, text| imports(&file(path, text));
    assert_eq!(
        faults("src/report/x.rs", "use crate::engine::Run;"),
        ["src/report/x.rs:1: report must not import engine"]
    );
    assert_eq!(faults("src/etcd/mod.rs", "use super::events::Event;").len(), 1);
    assert_eq!(faults("src/journal/x.rs", "use crate::{events::Event, transport::Session};").len(), 1);
    assert_eq!(faults("src/report/x.rs", "use crate::events::Event;").len(), 0);
    assert_eq!(faults("src/report/x.rs", "// crate::engine\n#[cfg(test)]\nmod tests { use crate::engine; }").len(), 0);
    assert_eq!(faults("src/report/tests.rs", "use crate::engine;").len(), 0);
    assert_eq!(faults("src/cellar/x.rs", "").len(), 1);
}

#[test]
fn what_the_modules_of_etcd_share_does_not_import_them() {
    let faults = |path, text| imports_of_etcd(&file(path, text));
    let up = "use crate::modules::etcd::cluster::survey::Survey;";
    assert_eq!(
        faults("src/modules/etcd/host/data.rs", up),
        ["src/modules/etcd/host/data.rs:1: host must not import cluster"]
    );
    assert_eq!(faults("src/modules/etcd/checks/room.rs", up).len(), 0);
    assert_eq!(faults("src/modules/etcd/backup.rs", up).len(), 0);
    assert_eq!(faults("src/modules/etcd/release.rs", "use crate::modules::etcd::backup::Manifest;").len(), 1);
    assert_eq!(faults("src/modules/etcd/start/files.rs", "crate::modules::etcd::no_time_limit()").len(), 0);
}

#[test]
fn no_two_folders_import_each_other() {
    for (folder, below) in FLOORS {
        for other in below {
            let (_, back) = FLOORS.iter().find(|(name, _)| name == other).unwrap();
            assert!(!back.contains(&folder), "{folder} and {other} import each other");
        }
    }
}

#[test]
fn a_word_outside_its_folder_is_a_fault() {
    let faults = |path, text| words(&file(path, text)).len();
    assert_eq!(faults("src/remote/x.rs", "use russh::client;"), 1);
    assert_eq!(faults("src/transport/ssh/link.rs", "use russh::client;"), 0);
    assert_eq!(faults("src/etcd/x.rs", "use std::fs; let t = Instant::now();"), 2);
    assert_eq!(faults("src/engine/x.rs", "println!(\"x\")"), 1);
    assert_eq!(faults("src/modules/x.rs", "Permit::of_a_real_run()"), 1);
    assert_eq!(faults("src/engine/x.rs", "Permit::of_a_real_run()"), 0);
    assert_eq!(faults("src/transport/x.rs", "// as etcd does\nlet x = \"etcd\";"), 0);
}

#[test]
fn a_nameless_file_is_a_fault() {
    assert_eq!(name(&file("src/a/b.rs", "")).len(), 0);
    assert_eq!(name(&file("src/a/utils.rs", "")).len(), 1);
    assert_eq!(name(&file("src/helpers/mod.rs", "")).len(), 1);
}

#[test]
fn a_mark_is_a_fault_even_in_a_comment() {
    assert_eq!(marks(&file("src/a.rs", concat!("// TO", "DO: later"))).len(), 1);
    assert_eq!(marks(&file("src/a.rs", "// nothing to do")).len(), 0);
}

#[test]
fn a_folder_that_is_not_on_the_map_is_a_fault() {
    let folders = ["etcd".to_owned(), "cellar".to_owned()];
    assert_eq!(unmapped(&folders, "- `etcd/` is").len(), 1);
}
