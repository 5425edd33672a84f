//! `quorate playbooks`: the playbooks that come with the program.

use std::path::{Path, PathBuf};

use comfy_table::{Table, presets};

use super::console;
use super::exit::Exit;
use crate::inventory::nearest;
use crate::playbook::{Play, SHIPPED, Shipped};
use crate::report::escaped_line;

/// Lists them, or prints one.
pub(super) fn run(name: Option<&str>) -> Exit {
    let Some(name) = name else {
        return console::answer(&table(SHIPPED.iter().map(|shipped| (shipped.name, shipped.summary()))));
    };
    match Shipped::of(Path::new(name)) {
        Some(shipped) => console::answer(shipped.text),
        None => {
            let help = meant(Path::new(name)).unwrap_or_else(|| "`quorate playbooks` lists them".to_owned());
            console::say(&format!("error: quorate has no playbook `{}`: {help}", escaped_line(name)));
            Exit::INPUT
        }
    }
}

/// Returns names with what each is for.
pub(super) fn table<'r>(rows: impl Iterator<Item = (&'r str, &'r str)>) -> String {
    let mut table = Table::new();
    table.load_preset(presets::NOTHING);
    for (name, summary) in rows {
        table.add_row([name, summary]);
    }
    table.lines().map(|line| format!("{}\n", line.trim())).collect()
}

/// The file that a run names by that path; `None` where it is a playbook that comes with the program. A file of the same name counts first.
pub(super) fn file(path: &Path) -> Option<PathBuf> {
    let is_there = |path: &PathBuf| path.metadata().is_ok_and(|about| !about.is_dir());
    let shipped = Shipped::of(path);
    let with_end = shipped.map(|shipped| PathBuf::from(format!("{}.yml", shipped.name)));
    let found = [Some(path.to_path_buf()), with_end].into_iter().flatten().find(is_there);
    found.or_else(|| shipped.is_none().then(|| path.to_path_buf()))
}

/// What may be meant by a path that leads nowhere.
pub(super) fn meant(path: &Path) -> Option<String> {
    let stem = path.file_stem()?.to_str()?;
    let near = nearest(stem, SHIPPED.iter().map(|shipped| shipped.name))?;
    Some(if near == stem {
        format!("for the playbook that comes with quorate, write `{near}` without a folder")
    } else {
        format!("did you mean `{near}`, which comes with quorate?")
    })
}

/// Whether a play is one that Ansible would not run: a rolling play, or one that comes with the program.
pub(super) fn is_quorates_own(play: &Play) -> bool {
    let file = &play.place.source.name;
    play.rolling.is_some() || Shipped::of(file).is_some_and(|shipped| shipped.path() == *file)
}
