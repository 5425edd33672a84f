//! The options in a release's own usage text, compared with those in use. The text is written by hand, so it proves nothing, but it comes with
//! the program itself: for 3.5.35, 3.6.16 and 3.7.3 it omits only one of 338 options (`experimental-snapshot-catchup-entries` of 3.5.35; each
//! compared with its config.go, 2026-11-27).

use std::collections::BTreeSet;

use semver::Version;

use super::command_line::IGNORED;
use super::flags::Flags;
use super::rules::Rules;

/// The minimum number of options in a usage text; a text with fewer is not etcd's (2.0.5 names 27).
const LEAST: usize = 20;
/// An option that some releases accept and do not name, in addition to those of 0.4 (etcdmain/config.go, read 2026-11-27).
const UNNAMED: &str = "experimental-snapshot-catchup-entries";
/// Variables that are not options (etcd v3.7.3 server/etcdmain/etcd.go, read 2026-11-27).
const NO_OPTIONS: [&str; 1] = ["unsupported-arch"];

/// Returns the options in a usage text; `None` if the text is not etcd's.
#[must_use]
pub fn options_of_usage(text: &str) -> Option<BTreeSet<String>> {
    let mut options = BTreeSet::new();
    let in_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    for word in text.split(|c: char| !in_name(c)) {
        let name = word.trim_start_matches('-');
        if name.len() < word.len() && name.starts_with(|c: char| c.is_ascii_lowercase()) {
            options.insert(name.to_owned());
        }
    }
    Some(options).filter(|options| options.len() >= LEAST)
}

/// Returns the options in use that a release does not name and no rule covers.
#[must_use]
pub fn unnamed(flags: &Flags, usage: &BTreeSet<String>, rules: &Rules, version: &Version) -> Vec<String> {
    let known = |name: &str| {
        usage.contains(name)
            || name == UNNAMED
            || IGNORED.contains(&name)
            || NO_OPTIONS.contains(&name)
            || rules.gone(name, version).is_some()
    };
    flags.names().filter(|name| !known(name)).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Excerpts from the text of 3.5.35; the first lines are from 2.0.5.
    const TEXT: &str = "usage: etcd [flags]\n       start an etcd server\n\n       etcd -h | --help\n\nMember:\n  \
        --name 'default'\n    Human-readable name for this member.\n  --data-dir '${name}.etcd'\n  --wal-dir ''\n  \
        --snapshot-count '100000'\n  --heartbeat-interval '100'\n  --election-timeout '1000'\n  --initial-election-tick-advance 'true'\n  \
        --listen-peer-urls 'http://localhost:2380'\n  --listen-client-urls 'x'\n  --max-snapshots '5'\n  --max-wals '5'\n  \
        --quota-backend-bytes '0'\n  --backend-batch-limit '0'\n  --max-txn-ops '128'\n  --max-request-bytes '1572864'\n  \
        --grpc-keepalive-min-time '5s'\n  --cert-file ''\n  --key-file ''\n  --client-cert-auth 'false'\n  --trusted-ca-file ''\n  \
        --log-level 'info'\n    Configures log level (see --logger).\n";

    #[test]
    fn a_usage_text_is_recognized_and_other_text_is_not() {
        let options = options_of_usage(TEXT).unwrap();
        assert!(options.contains("max-txn-ops") && options.contains("logger") && options.contains("h"));
        assert!(!options.contains("localhost") && !options.contains("readable"));
        assert_eq!(options_of_usage("flag provided but not defined: --help\n"), None);
    }

    #[test]
    fn an_option_missing_in_the_usage_text_is_found_unless_a_rule_covers_it() {
        let words = ["etcd", "--max-tnx-ops=1", "--name=a", "--debug", "--snapshot=true"].map(str::to_owned);
        let environment = [("ETCD_UNSUPPORTED_ARCH", "arm64"), ("ETCD_HEARTBEAT", "1"), ("ETCD_LOG_LEVEL", "info")];
        let environment: BTreeMap<_, _> = environment.iter().map(|(k, v)| (k.to_string(), v.to_string())).collect();
        let flags = Flags::from_process(&words, &environment);
        let usage = options_of_usage(TEXT).unwrap();
        let of = |version: &str| unnamed(&flags, &usage, Rules::built_in(), &version.parse().unwrap());
        assert_eq!(of("3.5.35"), ["heartbeat", "max-tnx-ops"]);
        assert_eq!(of("3.4.13"), ["debug", "heartbeat", "max-tnx-ops"]);
    }
}
