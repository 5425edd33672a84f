//! `strategy:`: whether the hosts of a play wait for each other.

use crate::inventory::nearest;

/// How the hosts of a batch go through a play.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strategy {
    /// All hosts finish a task before any starts the next.
    #[default]
    Linear,
    /// Each host goes at its own pace.
    Free,
    /// Each host goes at its own pace, and no more hosts than `--forks` are in the play at a time.
    HostPinned,
}

const NAMES: [(&str, Strategy); 3] =
    [("linear", Strategy::Linear), ("free", Strategy::Free), ("host_pinned", Strategy::HostPinned)];

impl Strategy {
    /// Returns the strategy's name in playbooks.
    #[must_use]
    pub fn name(self) -> &'static str {
        NAMES.into_iter().find(|(_, strategy)| *strategy == self).map_or("linear", |(name, _)| name)
    }

    /// Returns the strategy that runs a play with this name, and a warning if it only takes the place of a plugin.
    #[must_use]
    pub fn called(name: &str) -> (Self, Option<String>) {
        let short = name.trim().rsplit('.').next().unwrap_or_default();
        // Mitogen's strategies differ from those of the same name only in how they connect.
        let plain = short.strip_prefix("mitogen_").unwrap_or(short);
        let (used, strategy) = NAMES.into_iter().find(|(known, _)| *known == plain).unwrap_or(("linear", Self::Linear));
        if short == used {
            return (strategy, None);
        }
        let near = nearest(short, NAMES.map(|(known, _)| known)).filter(|_| plain != used);
        let near = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
        (strategy, Some(format!("quorate does not have the strategy `{name}`, and uses `{used}`{near}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plugin_is_replaced_by_the_nearest_strategy_with_a_warning() {
        assert_eq!(Strategy::called("ansible.builtin.free"), (Strategy::Free, None));
        for (name, strategy) in [
            ("mitogen_linear", Strategy::Linear),
            ("mitogen_host_pinned", Strategy::HostPinned),
            ("serverscom.mitogen.mitogen_free", Strategy::Free),
            ("debug", Strategy::Linear),
        ] {
            let (found, warning) = Strategy::called(name);
            assert!(found == strategy && warning.is_some_and(|text| text.contains(name)), "{name}");
        }
    }
}
