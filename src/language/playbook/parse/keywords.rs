//! The keywords of plays, blocks and tasks: where each is allowed, and which Ansible has removed.
//!
//! Source: ansible-core 2.21 `playbook/play.py`, `block.py`, `task.py`, `base.py` and `keyword_desc.yml`.

use std::collections::HashMap;
use std::sync::LazyLock;

use crate::inventory::nearest;

/// What a keyword can belong to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Home {
    Play,
    Block,
    Task,
    Handler,
}

impl Home {
    /// Returns its name in messages.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Play => "play",
            Self::Block => "block",
            Self::Task => "task",
            Self::Handler => "handler",
        }
    }
}

/// How a keyword is treated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// The keyword is read.
    Read,
    /// Ansible has removed the keyword; the text says what to do instead.
    Removed(&'static str),
}

/// One row of the table of keywords.
pub(super) struct Keyword {
    pub(super) name: &'static str,
    homes: &'static [Home],
    pub(super) verdict: Verdict,
}

const PLAY: &[Home] = &[Home::Play];
const TASK: &[Home] = &[Home::Task, Home::Handler];
const HANDLER: &[Home] = &[Home::Handler];
const BLOCK: &[Home] = &[Home::Block];
const ALL: &[Home] = &[Home::Play, Home::Block, Home::Task, Home::Handler];
/// Everything but plays, for keywords that are inherited but can't be set on a whole play.
const INNER: &[Home] = &[Home::Block, Home::Task, Home::Handler];

const fn read(name: &'static str, homes: &'static [Home]) -> Keyword {
    Keyword { name, homes, verdict: Verdict::Read }
}

const fn removed(name: &'static str, homes: &'static [Home], instead: &'static str) -> Keyword {
    Keyword { name, homes, verdict: Verdict::Removed(instead) }
}

const NO_INCLUDE: &str = "write `import_tasks`, or `include_tasks` if the path depends on facts or a loop";

const KEYWORDS: &[Keyword] = &[
    read("name", ALL),
    // plays
    read("hosts", PLAY),
    read("serial", PLAY),
    read("order", PLAY),
    read("rolling", PLAY),
    read("strategy", PLAY),
    read("gather_facts", PLAY),
    read("max_fail_percentage", PLAY),
    read("force_handlers", PLAY),
    read("vars_files", PLAY),
    read("pre_tasks", PLAY),
    read("tasks", PLAY),
    read("post_tasks", PLAY),
    read("handlers", PLAY),
    read("gather_subset", PLAY),
    read("gather_timeout", PLAY),
    read("fact_path", PLAY),
    read("roles", PLAY),
    read("vars_prompt", PLAY),
    read("validate_argspec", PLAY),
    read("user", PLAY),
    // plays, blocks, tasks and handlers
    read("tags", ALL),
    read("vars", ALL),
    read("environment", ALL),
    read("become", ALL),
    read("become_user", ALL),
    read("become_method", ALL),
    read("connection", ALL),
    read("remote_user", ALL),
    read("port", ALL),
    read("ignore_errors", ALL),
    read("ignore_unreachable", ALL),
    read("no_log", ALL),
    read("check_mode", ALL),
    read("diff", ALL),
    read("run_once", ALL),
    read("throttle", ALL),
    read("timeout", ALL),
    read("any_errors_fatal", ALL),
    read("become_flags", ALL),
    read("become_exe", ALL),
    read("module_defaults", ALL),
    read("debugger", ALL),
    read("collections", ALL),
    // blocks and tasks
    read("when", INNER),
    read("delegate_to", INNER),
    read("notify", INNER),
    read("delegate_facts", INNER),
    read("block", BLOCK),
    read("rescue", BLOCK),
    read("always", BLOCK),
    // tasks
    read("action", TASK),
    read("local_action", TASK),
    read("args", TASK),
    read("register", TASK),
    read("loop", TASK),
    read("with_items", TASK),
    read("loop_control", TASK),
    read("until", TASK),
    read("retries", TASK),
    read("delay", TASK),
    read("changed_when", TASK),
    read("failed_when", TASK),
    read("listen", HANDLER),
    read("import_tasks", TASK),
    read("async", TASK),
    read("poll", TASK),
    removed("include", TASK, NO_INCLUDE),
    read("import_role", TASK),
];

/// The keywords of `import_playbook`.
pub(super) const IMPORT_PLAYBOOK: &[&str] = &["name", "import_playbook", "when", "tags", "vars"];

static BY_NAME: LazyLock<HashMap<&str, &Keyword>> =
    LazyLock::new(|| KEYWORDS.iter().map(|row| (row.name, row)).collect());

/// Returns the row of a keyword, wherever the keyword is allowed.
pub(super) fn keyword(name: &str) -> Option<&'static Keyword> {
    BY_NAME.get(name).copied()
}

impl Keyword {
    /// Returns whether the keyword is allowed there.
    pub(super) fn belongs_to(&self, home: Home) -> bool {
        self.homes.contains(&home)
    }

    /// Lists what the keyword belongs to: "plays", "blocks and tasks".
    pub(super) fn owners(&self) -> String {
        let names: Vec<String> = self.homes.iter().map(|home| format!("{}s", home.name())).collect();
        match names.split_last() {
            Some((last, [])) => last.clone(),
            Some((last, before)) => format!("{} and {last}", before.join(", ")),
            None => String::new(),
        }
    }
}

/// Returns the keyword of `home` that is most similar to a misspelt one.
pub(super) fn nearest_keyword(word: &str, home: Home) -> Option<&'static str> {
    nearest(
        word,
        KEYWORDS.iter().filter(|row| row.belongs_to(home) && row.verdict == Verdict::Read).map(|row| row.name),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn has_each_keyword_once() {
        let mut names: Vec<_> = KEYWORDS.iter().map(|row| row.name).collect();
        names.sort_unstable();
        let all = names.len();
        names.dedup();
        assert_eq!(names.len(), all);
    }

    #[test]
    fn offers_only_keywords_of_the_place() {
        assert_eq!(nearest_keyword("hots", Home::Play), Some("hosts"));
        assert_eq!(nearest_keyword("regsiter", Home::Task), Some("register"));
        assert_eq!(nearest_keyword("serail", Home::Task), None);
        assert_eq!(keyword("serial").unwrap().owners(), "plays");
        assert_eq!(keyword("when").unwrap().owners(), "blocks, tasks and handlers");
    }
}
