//! Architecture tests: which folder may import which, and which words stay in their folders.
//!
//! `docs/ARCHITECTURE.md` gives the reasons. Every check is itself tested on made-up code, which shows that it can fail.

#![expect(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    reason = "a test that cannot read the source should fail loudly"
)]

#[path = "architecture/former_names.rs"]
mod former_names;
#[path = "architecture/graph.rs"]
mod graph;
#[path = "architecture/phrases.rs"]
mod phrases;
#[path = "architecture/rust_text.rs"]
mod rust_text;
#[path = "architecture/walls.rs"]
mod walls;

use std::fs;
use std::path::{Path, PathBuf};

use walls::{Fault, File};

/// Returns every Rust file under `folder`, with its path from the repository's root.
fn files_under(folder: &str) -> Vec<File> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut found = Vec::new();
    let mut folders: Vec<PathBuf> = vec![root.join(folder)];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() && path.file_name().is_some_and(|name| name != "target") {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let name = path.strip_prefix(root).unwrap().to_str().unwrap().to_owned();
                found.push(File { path: name, text: fs::read_to_string(&path).unwrap() });
            }
        }
    }
    found.sort_by(|a, b| a.path.cmp(&b.path));
    found
}

/// Fails with all faults at once, so that an engineer who moves a folder sees everything that is in the way.
fn nothing_wrong(faults: impl IntoIterator<Item = Fault>) {
    let faults: Vec<Fault> = faults.into_iter().collect();
    assert!(faults.is_empty(), "\n{}\n", faults.join("\n"));
}

#[test]
fn imports_only_go_down() {
    nothing_wrong(files_under("src").iter().flat_map(walls::imports));
}

#[test]
fn rooms_import_only_those_before_them_and_no_circle_is_new() {
    let files = files_under("src");
    let graph = graph::of(&files);
    nothing_wrong(files.iter().filter_map(walls::outside_of_rooms));
    nothing_wrong(walls::imports_of_rooms(&graph));
    nothing_wrong(walls::circles(&graph, include_str!("architecture/circles.txt")));
}

#[test]
fn the_next_step_of_a_failure_is_a_field() {
    nothing_wrong(files_under("src").iter().flat_map(walls::steps_in_sentences));
}

#[test]
fn words_stay_in_their_folders() {
    nothing_wrong(files_under("src").iter().flat_map(walls::words));
}

#[test]
fn files_are_named_after_what_is_in_them() {
    let files = files_under("src").into_iter().chain(files_under("tests"));
    nothing_wrong(files.flat_map(|file| walls::name(&file)));
}

#[test]
fn no_file_carries_a_mark_of_unfinished_work() {
    let files = files_under("src").into_iter().chain(files_under("tests"));
    nothing_wrong(files.flat_map(|file| walls::marks(&file)));
}

#[test]
fn documentation_and_messages_contain_no_odd_phrases() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let pages = ["docs", "playbooks"].into_iter().flat_map(|folder| fs::read_dir(root.join(folder)).unwrap());
    let pages = pages.map(|entry| entry.unwrap().path()).filter(|path| path.is_file()).chain([root.join("README.md")]);
    let pages = pages.map(|path| File {
        path: path.strip_prefix(root).unwrap().to_str().unwrap().to_owned(),
        text: fs::read_to_string(&path).unwrap(),
    });
    nothing_wrong(files_under("src").into_iter().chain(pages).flat_map(|file| phrases::odd(&file)));
}

#[test]
fn every_folder_is_on_the_map() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let map = fs::read_to_string(root.join("docs/ARCHITECTURE.md")).unwrap();
    let files = files_under("src");
    let mut names: Vec<String> =
        files.iter().filter_map(|file| walls::folder_of(&file.path)).map(str::to_owned).collect();
    names.dedup();
    assert!(names.len() >= 10, "src has lost its folders: {names:?}");
    nothing_wrong(walls::unmapped(&names, &map));
}
