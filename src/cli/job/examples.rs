//! `quorate job example`: the files for a first job, which only packages install.

use crate::cli::exit::Exit;
use crate::cli::{console, playbooks};
use crate::events::Fault;

/// A file to copy and change.
pub(in crate::cli) struct Example {
    pub(in crate::cli) name: &'static str,
    pub(in crate::cli) summary: &'static str,
    text: &'static str,
}

/// All examples.
pub(in crate::cli) const EXAMPLES: [Example; 3] = [
    Example {
        name: "backup",
        summary: "A job that backs up etcd every night.",
        text: include_str!("../../../packaging/examples/jobs/backup.toml"),
    },
    Example {
        name: "restart",
        summary: "A job that restarts etcd on Sundays, in a maintenance window.",
        text: include_str!("../../../packaging/examples/jobs/restart.toml"),
    },
    Example {
        name: "inventory",
        summary: "An inventory for these jobs, which read it from /etc/quorate/inventory.yml.",
        text: include_str!("../../../inventory/example.yml"),
    },
];

/// Lists the examples, or prints one.
pub(super) fn run(name: Option<&str>) -> Exit {
    let Some(name) = name else {
        return console::answer(&playbooks::table(EXAMPLES.iter().map(|example| (example.name, example.summary))));
    };
    match EXAMPLES.iter().find(|example| example.name == name) {
        Some(example) => console::answer(example.text),
        None => {
            let names = EXAMPLES.map(|example| example.name).join(", ");
            console::refuse(Fault::Input, &format!("there is no example `{name}`; the examples are: {names}"))
        }
    }
}
