//! Which file imports which, and the circles among them.
//!
//! A name that a file only hands on with `pub use` counts as imported from the file that defines it. Calls of methods are not seen.

use std::collections::{BTreeMap, BTreeSet};

use crate::rust_text::{code_of, lines_with, paths, without_tests};
use crate::walls::{File, crate_of, file, is_test};

/// The files of its own crate that each file imports.
pub(crate) type Graph = BTreeMap<String, BTreeSet<String>>;

/// The modules, by their paths without `.rs`, `/mod.rs` and `/lib.rs`.
struct Modules(BTreeMap<String, Module>);

struct Module {
    file: String,
    /// The paths behind `use`.
    imports: Vec<Vec<String>>,
    /// The paths that it uses itself.
    used: Vec<Vec<String>>,
}

/// Returns the imports of all files but tests.
pub(crate) fn of(files: &[File]) -> Graph {
    let files = files.iter().filter(|file| !is_test(&file.path));
    let modules = Modules(files.map(|file| (module_name(&file.path), Module::of(file))).collect());
    let mut graph = Graph::new();
    for (name, module) in &modules.0 {
        let imported = module.used.iter().filter_map(|path| modules.resolve(name, path));
        let others = imported.filter(|other| other != name).map(|other| modules.0[&other].file.clone());
        graph.insert(module.file.clone(), others.collect());
    }
    graph
}

/// Returns the groups of files that all import each other, directly or not.
pub(crate) fn circles(graph: &Graph) -> BTreeSet<Vec<&str>> {
    let reached: BTreeMap<&str, _> = graph.keys().map(|file| (file.as_str(), reached_from(graph, file))).collect();
    let mut circles = BTreeSet::new();
    for (file, others) in reached.iter().filter(|(file, others)| others.contains(*file)) {
        circles.insert(others.iter().copied().filter(|other| reached[other].contains(file)).collect());
    }
    circles
}

fn reached_from<'g>(graph: &'g Graph, start: &'g str) -> BTreeSet<&'g str> {
    let mut reached = BTreeSet::new();
    let mut open = vec![start];
    while let Some(file) = open.pop() {
        open.extend(graph[file].iter().map(String::as_str).filter(|other| reached.insert(*other)));
    }
    reached
}

fn module_name(path: &str) -> String {
    path.trim_end_matches(".rs").trim_end_matches("/mod").trim_end_matches("/lib").to_owned()
}

impl Module {
    fn of(file: &File) -> Self {
        let code = without_tests(&code_of(&file.text))
            .replace("pub(in crate::", "pub(in_")
            .replace("pub(in super::", "pub(in_");
        let (handed_on, own): (Vec<&str>, Vec<&str>) =
            code.split(';').partition(|statement| statement.contains("pub use ") || statement.contains(") use "));
        let own = own.join(";");
        let mut used = paths(&own);
        let also_used = paths(&handed_on.join(";")).into_iter();
        used.extend(also_used.filter(|path| is_used(&own, path.last().unwrap())));
        let imports = code.split(';').filter(|statement| !lines_with(statement, "use").is_empty());
        Self { file: file.path.clone(), imports: imports.flat_map(paths).collect(), used }
    }
}

fn is_used(code: &str, name: &str) -> bool {
    !lines_with(&code.replace(&format!("mod {name}"), ""), name).is_empty()
}

impl Modules {
    /// Returns the module that defines what a path in the module `from` names; `None` if the path does not start in this crate.
    fn resolve(&self, from: &str, path: &[String]) -> Option<String> {
        let mut at = from.to_owned();
        for (index, name) in path.iter().enumerate() {
            let child = format!("{at}/{name}");
            at = match name.as_str() {
                "crate" => crate_of(&self.0[from].file).to_owned(),
                "super" => at.rsplit_once('/')?.0.to_owned(),
                "self" => at,
                _ if self.0.contains_key(&child) => child,
                _ if index == 0 => return None,
                _ => return self.definition(&at, &path[index..]),
            };
        }
        Some(at)
    }

    /// Follows a name that a module has only imported.
    fn definition(&self, at: &str, rest: &[String]) -> Option<String> {
        match self.0.get(at)?.imports.iter().find(|path| path.last() == rest.first()) {
            Some(import) => self.resolve(at, &[import, &rest[1..]].concat()),
            None => Some(at.to_owned()),
        }
    }
}

#[test]
fn a_circle_is_found_through_every_form_of_import() {
    let graph = of(&[
        file("src/lib.rs", "mod x;"),
        file("src/x/mod.rs", "mod a; mod b; mod c; mod d; pub use a::A; pub use d::D;"),
        file("src/x/a.rs", "use super::{b::{self, B}, D};"),
        file("src/x/b.rs", "fn f() { crate::x::c::g() }"),
        file("src/x/c.rs", "use crate::x::A;"),
        file("src/x/d.rs", "// super::a\n#[cfg(test)]\nmod tests { use crate::x::A; }"),
    ]);
    assert_eq!(circles(&graph), BTreeSet::from([vec!["src/x/a.rs", "src/x/b.rs", "src/x/c.rs"]]));
}

#[test]
fn a_file_and_its_part_that_need_each_other_are_a_circle() {
    let graph = of(&[file("src/a.rs", "mod b; struct A(b::B);"), file("src/a/b.rs", "use super::A;")]);
    assert_eq!(circles(&graph).len(), 1);
}
