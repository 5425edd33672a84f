//! The architecture checks: each takes a file and returns what is wrong with it.

use std::collections::BTreeSet;

use crate::graph::{self, Graph};
use crate::rust_text::{code_of, imports as imported, lines_with, prose_of, without_tests};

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
    ("etcd_rules", &[]),
    ("transport", &[]),
    ("events", &[]),
    ("playbook", &["ansible", "inventory"]),
    ("remote", &["transport"]),
    ("modules", &["ansible", "etcd_rules", "events", "inventory", "playbook", "remote", "transport"]),
    ("journal", &["events"]),
    ("report", &["events"]),
    (
        "engine",
        &["ansible", "etcd_rules", "events", "inventory", "journal", "modules", "playbook", "remote", "transport"],
    ),
    (
        "cli",
        &[
            "ansible",
            "engine",
            "etcd_rules",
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

/// The crates besides `quorate` itself.
const CRATES: [&str; 4] = ["src/hosts", "src/language", "src/modules", "src/record"];

/// Folders with rooms. Within such a folder, a room may import only the rooms before it.
const ROOMS: [(&str, &[&str]); 2] = [
    ("src/engine/", &["run", "check", "live", "cluster", "play"]),
    // Its modules are beside these rooms, and may import all of them.
    ("src/modules/etcd/", &["mod", "release", "client", "host", "cluster", "start", "checks"]),
];

/// Words that may be used only under these paths.
const ONLY_IN: [(&str, &[&str]); 10] = [
    // Other files name the folders of these crates as their own (`crate::events`), which the floors then check.
    ("quorate_hosts", &["src/lib.rs", "src/language/lib.rs", "src/modules/lib.rs"]),
    ("quorate_language", &["src/lib.rs", "src/modules/lib.rs"]),
    ("quorate_record", &["src/lib.rs", "src/modules/lib.rs"]),
    ("russh", &["src/hosts/transport/ssh/"]),
    ("object_store", &["src/modules/etcd/backup/store/"]),
    ("println", &["src/record/report/", "src/cli/"]),
    ("eprintln", &["src/record/report/", "src/cli/"]),
    ("print", &["src/record/report/", "src/cli/"]),
    ("eprint", &["src/record/report/", "src/cli/"]),
    // The permission to change hosts: only a real run grants it, and it is defined next to what it permits.
    ("of_a_real_run", &["src/engine/", "src/hosts/remote/change"]),
];

/// Words that may not be used under a path: rules are functions of their arguments only.
const NEVER_IN: [(&str, &[&str]); 5] = [
    ("src/modules/etcd_rules/", &["tokio", "russh", "std::fs", "std::net", "Instant", "SystemTime"]),
    ("src/language/inventory/", &["tokio", "TcpStream", "Instant", "SystemTime"]),
    ("src/language/playbook/", &["tokio", "TcpStream", "Instant", "SystemTime"]),
    ("src/hosts/transport/", &["etcd", "playbook"]),
    ("src/record/report/", &["tokio", "hyper"]),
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
        // The rules of etcd share their crate with the modules, and import nothing from it.
        let is_folder = home == "etcd_rules" || FLOORS.iter().any(|(folder, _)| folder == name);
        is_folder && name != home && !below.contains(&name.as_str())
    });
    up.map(|(line, name)| format!("{}:{line}: {home} must not import {name}", file.path)).collect()
}

/// Returns the imports between rooms that do not go down.
pub(crate) fn imports_of_rooms(graph: &Graph) -> Vec<Fault> {
    let mut faults = Vec::new();
    for (folder, rooms) in ROOMS {
        for (path, imported) in graph {
            let Some(room) = room_of(path, folder).filter(|room| *room != "mod") else { continue };
            let Some(own) = rooms.iter().position(|known| *known == room) else { continue };
            let others = imported.iter().filter_map(|other| room_of(other, folder));
            let up = others.filter(|other| !rooms[..=own].contains(other));
            faults.extend(up.map(|other| format!("{path}: {room} must not import {other}")));
        }
    }
    faults
}

/// Returns the files of the engine that are in none of its rooms.
pub(crate) fn outside_of_rooms(file: &File) -> Option<Fault> {
    let (engine, rooms) = ROOMS[0];
    let room = room_of(&file.path, engine)?;
    (room != "mod" && !rooms.contains(&room)).then(|| format!("{}: is in none of {}", file.path, rooms.join(", ")))
}

fn room_of<'p>(path: &'p str, folder: &str) -> Option<&'p str> {
    path.strip_prefix(folder)?.split(['/', '.']).next()
}

/// Returns the circles of imports that are not in the list, and the lines of the list that are outdated.
pub(crate) fn circles(graph: &Graph, list: &str) -> Vec<Fault> {
    let known: BTreeSet<String> = list.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect();
    let found: BTreeSet<String> = graph::circles(graph).iter().map(|files| files.join(" ")).collect();
    let new = found.difference(&known).map(|files| format!("these files import each other: {files}"));
    let gone = known.difference(&found).map(|files| format!("remove from tests/architecture/circles.txt: {files}"));
    new.chain(gone).collect()
}

/// Returns the lines that put a next step into the text of a failure, where it is lost for the end of the run.
pub(crate) fn steps_in_sentences(file: &File) -> Vec<Fault> {
    if is_test(&file.path) || !matches!(folder_of(&file.path), Some("engine" | "modules")) {
        return Vec::new();
    }
    let prose = prose_of(file.text.split("#[cfg(test)]\nmod tests {").next().unwrap());
    let lines = (1..).zip(prose.lines());
    let wrong = lines
        .filter(|(_, line)| line.contains("\\nnext: ") || line.trim_start_matches([' ', '"']).starts_with("next: "));
    wrong.map(|(line, _)| format!("{}:{line}: use `Failure::with_next`", file.path)).collect()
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

/// Returns the folder of the crate that a file belongs to.
pub(crate) fn crate_of(path: &str) -> &str {
    CRATES.into_iter().find(|folder| path.starts_with(&format!("{folder}/"))).unwrap_or("src")
}

/// Returns the folder with a floor that a file is in; none for `lib.rs` and `main.rs`.
pub(crate) fn folder_of(path: &str) -> Option<&str> {
    let folder = in_crate(path).split_once('/').map(|(folder, _)| folder);
    if crate_of(path) == "src/modules" && folder != Some("etcd_rules") { Some("modules") } else { folder }
}

fn in_crate(path: &str) -> &str {
    &path[crate_of(path).len() + 1..]
}

/// Returns how many modules the file's module is below the crate's root.
fn depth_of(path: &str) -> usize {
    let path = in_crate(path).trim_end_matches(".rs").trim_end_matches("/mod");
    path.split('/').count()
}

/// Returns whether a file is compiled for tests only.
pub(crate) fn is_test(path: &str) -> bool {
    path.ends_with("/tests.rs") || path.contains("/tests/")
}

pub(crate) fn file(path: &str, text: &str) -> File {
    File { path: path.to_owned(), text: text.to_owned() }
}

#[test]
fn an_import_up_is_a_fault_and_one_down_is_none() {
    let faults = |path, text| imports(&file(path, text));
    assert_eq!(
        faults("src/record/report/x.rs", "use crate::engine::Run;"),
        ["src/record/report/x.rs:1: report must not import engine"]
    );
    assert_eq!(faults("src/modules/etcd_rules/mod.rs", "use super::events::Event;").len(), 1);
    assert_eq!(faults("src/record/journal/x.rs", "use crate::{events::Event, transport::Session};").len(), 1);
    assert_eq!(faults("src/record/report/x.rs", "use crate::events::Event;").len(), 0);
    assert_eq!(
        faults("src/record/report/x.rs", "// crate::engine\n#[cfg(test)]\nmod tests { use crate::engine; }").len(),
        0
    );
    assert_eq!(faults("src/record/report/tests.rs", "use crate::engine;").len(), 0);
    assert_eq!(faults("src/cellar/x.rs", "").len(), 1);
}

#[test]
fn a_room_imports_only_those_before_it() {
    let faults =
        |from: &str, to: &str| imports_of_rooms(&Graph::from([(format!("src/{from}"), [format!("src/{to}")].into())]));
    let survey = "modules/etcd/cluster/survey.rs";
    assert_eq!(
        faults("modules/etcd/host/data.rs", survey),
        ["src/modules/etcd/host/data.rs: host must not import cluster"]
    );
    assert_eq!(faults("modules/etcd/checks/room.rs", survey).len(), 0);
    assert_eq!(faults("modules/etcd/backup.rs", survey).len(), 0);
    assert_eq!(faults("modules/etcd/release.rs", "modules/etcd/backup/manifest.rs").len(), 1);
    assert_eq!(faults("modules/etcd/start/files.rs", "modules/etcd/mod.rs").len(), 0);
    assert_eq!(faults("engine/live/context.rs", "engine/play/batch/mod.rs").len(), 1);
    assert_eq!(faults("engine/play/batch/mod.rs", "engine/live/context.rs").len(), 0);
    assert!(outside_of_rooms(&file("src/engine/more.rs", "")).is_some());
}

#[test]
fn a_new_circle_is_a_fault_and_so_is_a_listed_one_that_is_gone() {
    let graph = graph::of(&[file("src/a.rs", "use crate::b::B;"), file("src/b.rs", "use crate::a::A;")]);
    assert_eq!(circles(&graph, ""), ["these files import each other: src/a.rs src/b.rs"]);
    assert_eq!(circles(&graph, "src/a.rs src/b.rs").len(), 0);
    assert_eq!(circles(&Graph::new(), "src/a.rs src/b.rs").len(), 1);
}

#[test]
fn a_next_step_in_a_sentence_is_a_fault() {
    assert_eq!(steps_in_sentences(&file("src/modules/x.rs", r#"refused(host, "down\nnext: start it")"#)).len(), 1);
    assert_eq!(steps_in_sentences(&file("src/modules/x.rs", "Halt {\n    next: step }")).len(), 0);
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
    assert_eq!(faults("src/hosts/remote/x.rs", "use russh::client;"), 1);
    assert_eq!(faults("src/hosts/transport/ssh/link.rs", "use russh::client;"), 0);
    assert_eq!(faults("src/modules/etcd_rules/x.rs", "use std::fs; let t = Instant::now();"), 2);
    assert_eq!(faults("src/engine/x.rs", "println!(\"x\")"), 1);
    assert_eq!(faults("src/modules/x.rs", "Permit::of_a_real_run()"), 1);
    assert_eq!(faults("src/engine/x.rs", "Permit::of_a_real_run()"), 0);
    assert_eq!(faults("src/hosts/transport/x.rs", "// as etcd does\nlet x = \"etcd\";"), 0);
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
