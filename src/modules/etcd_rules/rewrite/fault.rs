//! Problems that prevent quorate from rewriting options.

use semver::Version;

/// Why only the operator can decide how to rewrite an option.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RewriteFault {
    /// The change would affect the cluster's clients.
    #[error("`{name}` is gone in {target}, and only you can decide what replaces it: {why}")]
    Decide {
        /// The option.
        name: String,
        /// The version.
        target: Version,
        /// Why.
        why: String,
    },
    /// The replacement is already set, to another value.
    #[error(
        "`{name}` is gone in {target} and would become `{new}={value}`, but `{new}` is already {found}; keep only one"
    )]
    Both {
        /// The option.
        name: String,
        /// The version.
        target: Version,
        /// The replacement.
        new: String,
        /// The replacement's value.
        value: String,
        /// The value that is already set.
        found: String,
    },
    /// An option is set under its old and its new name, with different values.
    #[error(
        "`{name}` is {value} and `{new}` is {found}, and {target} exits if both are set; set only `{new}`, to the right value"
    )]
    BothNames {
        /// The old name.
        name: String,
        /// The value under the old name.
        value: String,
        /// The new name.
        new: String,
        /// The value under the new name.
        found: String,
        /// The version.
        target: Version,
    },
    /// A flag and a variable set an option to different values.
    #[error(
        "`--{name}` is {flag} on the command line and {variable} is {value}, and 3.4 and later exit if both are set; keep only one"
    )]
    Twice {
        /// The option.
        name: String,
        /// The flag's value.
        flag: String,
        /// The variable.
        variable: String,
        /// The variable's value.
        value: String,
    },
    /// The command line also uses the variable.
    #[error("{variable} is gone in {target}, but `--{name}` on the command line uses it; write the value there")]
    Used {
        /// The variable.
        variable: String,
        /// The version.
        target: Version,
        /// The option that uses the variable.
        name: String,
    },
}

impl RewriteFault {
    /// The option that the problem is about.
    #[must_use]
    pub fn subject(&self) -> &str {
        match self {
            Self::Decide { name, .. }
            | Self::Both { name, .. }
            | Self::BothNames { name, .. }
            | Self::Twice { name, .. }
            | Self::Used { name, .. } => name,
        }
    }
}
