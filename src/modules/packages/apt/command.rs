//! The command lines of apt-get and aptitude, and what their output means.

use std::fmt;
use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use crate::Call;

/// A command that changes packages.
pub(super) enum Command<'a> {
    /// Installs packages, or what is needed to build them.
    Install {
        orders: &'a [String],
        build: bool,
        fixed: bool,
    },
    /// Installs package files.
    Files {
        files: &'a [String],
    },
    Remove {
        names: &'a [String],
    },
    Upgrade {
        mode: &'a str,
        aptitude: bool,
    },
    /// `autoremove` or `autoclean`.
    Tidy {
        operation: &'a str,
    },
}

impl Command<'_> {
    /// Returns the program and its arguments; in a check run, they only simulate.
    pub(super) fn words(&self, call: &Call<'_>) -> Vec<String> {
        let aptitude = matches!(self, Self::Upgrade { aptitude: true, .. });
        let mut words: Vec<String> = vec![if aptitude { "aptitude" } else { "apt-get" }.to_owned(), "-y".to_owned()];
        let mut add = |word: &str| words.push(word.to_owned());
        for option in call.text("dpkg_options").unwrap_or_default().split(',').filter(|option| !option.is_empty()) {
            add("-o");
            add(&format!("Dpkg::Options::=--{}", option.trim()));
        }
        add("-o");
        let seconds = call.args.get("lock_timeout").and_then(Value::as_i64).unwrap_or(60);
        add(&format!("DPkg::Lock::Timeout={seconds}"));
        if call.change.is_none() {
            add("--simulate");
        }
        if call.flag("force") {
            if aptitude {
                add("--allow-untrusted");
            } else {
                add("--force-yes");
            }
        }
        for (flag, option) in self.flags() {
            if call.flag(flag) && !aptitude {
                add(option);
            }
        }
        if let (Self::Install { .. } | Self::Upgrade { .. }, Some(release)) = (self, call.text("default_release")) {
            add("-t");
            add(release);
        }
        let recommends = call.args.get("install_recommends").and_then(Value::as_bool);
        let recommends = match self {
            Self::Install { .. } => recommends,
            // dpkg, which Ansible uses, does not install what a file recommends.
            Self::Files { .. } => Some(recommends.unwrap_or(false)),
            _ => None,
        };
        if let Some(wanted) = recommends {
            add("-o");
            add(if wanted { "APT::Install-Recommends=yes" } else { "APT::Install-Recommends=no" });
        }
        match self {
            Self::Install { fixed: true, .. } => add("--fix-broken"),
            Self::Upgrade { mode: "yes" | "safe", aptitude: false } => add("--with-new-pkgs"),
            _ => {}
        }
        add(self.verb());
        match self {
            Self::Install { orders: named, .. } | Self::Files { files: named } | Self::Remove { names: named } => {
                words.extend_from_slice(named);
            }
            _ => {}
        }
        words
    }

    fn verb(&self) -> &str {
        match self {
            Self::Install { build: true, .. } => "build-dep",
            Self::Install { .. } | Self::Files { .. } => "install",
            Self::Remove { .. } => "remove",
            Self::Upgrade { mode: "dist", .. } | Self::Upgrade { mode: "full", aptitude: false } => "dist-upgrade",
            Self::Upgrade { mode: "full", .. } => "full-upgrade",
            Self::Upgrade { aptitude: true, .. } => "safe-upgrade",
            Self::Upgrade { .. } => "upgrade",
            Self::Tidy { operation } => operation,
        }
    }

    /// Returns the arguments that matter for this command, with the options of apt-get that they stand for.
    fn flags(&self) -> &'static [(&'static str, &'static str)] {
        const REMOVE: (&str, &str) = ("autoremove", "--auto-remove");
        const KEEP: (&str, &str) = ("fail_on_autoremove", "--no-remove");
        const UNSIGNED: (&str, &str) = ("allow_unauthenticated", "--allow-unauthenticated");
        const OLDER: (&str, &str) = ("allow_downgrade", "--allow-downgrades");
        const HELD: (&str, &str) = ("allow_change_held_packages", "--allow-change-held-packages");
        const UPGRADE: (&str, &str) = ("only_upgrade", "--only-upgrade");
        const PURGE: (&str, &str) = ("purge", "--purge");
        match self {
            Self::Install { build: true, .. } => &[KEEP, UNSIGNED, OLDER, HELD, UPGRADE],
            Self::Install { .. } => &[REMOVE, KEEP, UNSIGNED, OLDER, HELD, UPGRADE],
            Self::Files { .. } => &[KEEP, UNSIGNED, OLDER, HELD],
            Self::Remove { .. } => &[PURGE, REMOVE, HELD],
            Self::Upgrade { .. } => &[REMOVE, KEEP, UNSIGNED, OLDER],
            Self::Tidy { .. } => &[PURGE],
        }
    }
}

/// The program and what it does, for messages.
impl fmt::Display for Command<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let program = if matches!(self, Self::Upgrade { aptitude: true, .. }) { "aptitude" } else { "apt-get" };
        write!(f, "{program} {}", self.verb())?;
        match self {
            Self::Install { orders: named, .. } | Self::Files { files: named } | Self::Remove { names: named } => {
                write!(f, " {}", named.join(" "))
            }
            _ => Ok(()),
        }
    }
}

/// Whether the output says that there was nothing to do.
pub(super) fn did_nothing(output: &str) -> bool {
    output.contains("\n0 upgraded, 0 newly installed, 0 to remove")
        || output.contains("\n0 packages upgraded, 0 newly installed, 0 to remove")
}

/// The line with the numbers of packages.
static COUNTS: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^[0-9]+ (packages )?upgraded").unwrap_or_else(|_| unreachable!()));

/// Returns the part of the output that lists what is done, for a diff.
pub(super) fn summary(output: &str) -> String {
    let lines: Vec<&str> = output.lines().collect();
    let after = |mark: &str| lines.iter().position(|line| *line == mark).map(|at| at + 1);
    let start = after("Resolving dependencies...").or_else(|| after("Reading state information...")).unwrap_or(0);
    let mut shown = String::new();
    for line in lines.iter().skip(start) {
        shown.push_str(line);
        shown.push('\n');
        if COUNTS.is_match(line) {
            break;
        }
    }
    shown
}
