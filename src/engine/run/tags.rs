//! Selects tasks by `--tags` and `--skip-tags`.

/// The tags from the command line.
#[derive(Clone, Debug, Default)]
pub struct Tags {
    /// `--tags`; empty is the same as `all`.
    pub only: Vec<String>,
    /// `--skip-tags`.
    pub skip: Vec<String>,
}

impl Tags {
    /// Returns whether a task with these tags, including those of its blocks and its play, runs.
    ///
    /// The checks are in Ansible's order (`playbook/taggable.py` of ansible-core 2.21.5, read 2026-11-23).
    #[must_use]
    pub fn select<S: AsRef<str>>(&self, tags: &[S]) -> bool {
        let wanted = self.only.is_empty() && !has(tags, "never")
            || has(tags, "always")
            || (has(&self.only, "all") && !has(tags, "never"))
            || meets(tags, &self.only)
            || (has(&self.only, "tagged") && !tags.is_empty() && !has(tags, "never"));
        let refused = if has(&self.skip, "all") {
            !has(tags, "always") || has(&self.skip, "always")
        } else {
            meets(tags, &self.skip) || (has(&self.skip, "tagged") && !tags.is_empty())
        };
        wanted && !refused
    }
}

fn meets<S: AsRef<str>>(tags: &[S], list: &[String]) -> bool {
    list.iter().any(|one| has(tags, one) || (one == "untagged" && tags.is_empty()))
}

fn has<S: AsRef<str>>(tags: &[S], tag: &str) -> bool {
    tags.iter().any(|own| own.as_ref() == tag)
}

#[cfg(test)]
mod tests {
    use super::Tags;

    fn selects(only: &[&str], skip: &[&str], tags: &[&str]) -> bool {
        let own = |list: &[&str]| list.iter().map(|tag| (*tag).to_owned()).collect();
        Tags { only: own(only), skip: own(skip) }.select(tags)
    }

    #[test]
    fn never_runs_only_when_named() {
        assert!(!selects(&[], &[], &["never", "n"]));
        assert!(!selects(&["all"], &[], &["never"]));
        assert!(!selects(&["tagged"], &[], &["never"]));
        assert!(selects(&["n"], &[], &["never", "n"]));
        assert!(selects(&["never"], &[], &["never", "n"]));
    }

    #[test]
    fn always_runs_unless_skipped_by_name() {
        assert!(selects(&["nope"], &[], &["always"]));
        assert!(selects(&[], &["all"], &["always"]));
        assert!(!selects(&[], &["always"], &["always"]));
    }

    #[test]
    fn untagged_and_tagged_divide_all_tasks() {
        assert!(selects(&["untagged"], &[], &[]));
        assert!(!selects(&["untagged"], &[], &["a"]));
        assert!(selects(&["tagged"], &[], &["a"]));
        assert!(!selects(&["tagged"], &[], &[]));
        assert!(!selects(&[], &["tagged"], &["a"]));
        assert!(!selects(&[], &["untagged"], &[]));
    }

    #[test]
    fn skip_tags_wins_over_tags() {
        assert!(!selects(&["a"], &["b"], &["a", "b"]));
        assert!(selects(&["a"], &["b"], &["a"]));
    }
}
