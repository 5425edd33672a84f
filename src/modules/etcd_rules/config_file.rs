//! The options in etcd's configuration file, and the ones that a release requires in another form. etcd ignores all flags and variables if it
//! has a configuration file (etcd v3.0.17 etcdmain/config.go to v3.7.3 server/etcdmain/config.go, read 2026-11-27).

use semver::Version;

use super::command_line::is_true;
use super::since;

/// How a value is written in the file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Shape {
    /// As a string, or as a boolean.
    #[default]
    Text,
    /// As a number without quotes.
    Number,
    /// As a list.
    List,
}

/// An option in a configuration file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key {
    /// The option's name as a flag.
    pub name: String,
    /// Its value; the items of a list are separated by commas.
    pub value: String,
    /// How the value is written.
    pub shape: Shape,
}

/// A change that a release requires in the configuration file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reshape {
    /// Put the number of this option in quotes.
    Quoted(&'static str),
    /// Write this option as a list with one item, under the second name.
    Listed(&'static str, &'static str),
    /// Add this option, which the file lacks, with this value.
    Added(&'static str, &'static str),
}

impl Reshape {
    /// The option to change.
    #[must_use]
    pub fn subject(&self) -> &'static str {
        match self {
            Self::Quoted(name) | Self::Listed(name, _) | Self::Added(name, _) => name,
        }
    }

    /// The reason and the remedy, for people.
    #[must_use]
    pub fn why(&self) -> &'static str {
        match self {
            Self::Quoted(_) => {
                "is a number, and 3.3 and later accept only a string and exit at start-up; put it in quotes"
            }
            Self::Listed(..) => {
                "is a string, and 3.4 accepts only a list and exits at start-up; write it as the list `log-outputs`"
            }
            Self::Added(..) => {
                "is missing, so 3.4 starts without the gateway, which quorate needs to query members; set it to `true`"
            }
        }
    }
}

/// The option that switches the gateway on or off.
pub(super) const GATEWAY: &str = "enable-grpc-gateway";

/// Returns the changes that a version requires.
#[must_use]
pub fn reshapes(keys: &[Key], target: &Version) -> Vec<Reshape> {
    let shape = |name: &str| keys.iter().find(|key| key.name == name).map(|key| key.shape);
    let mut all = Vec::new();
    if since::RETENTION_IS_TEXT.holds(target) && shape("auto-compaction-retention") == Some(Shape::Number) {
        all.push(Reshape::Quoted("auto-compaction-retention"));
    }
    if since::LOG_OUTPUTS_ARE_A_LIST.holds(target) && shape("log-output").is_some_and(|shape| shape != Shape::List) {
        all.push(Reshape::Listed("log-output", "log-outputs"));
    }
    if since::GATEWAY_OFF_IN_FILES.holds(target) && shape(GATEWAY).is_none() {
        all.push(Reshape::Added(GATEWAY, "true"));
    }
    all
}

/// Whether a version has no gateway with this setting; `None` means not set, and `in_file` that etcd reads a configuration file.
pub(super) fn lacks_gateway(said: Option<&str>, in_file: bool, version: &Version) -> bool {
    match said {
        Some(value) => since::GATEWAY_IS_AN_OPTION.holds(version) && !is_true(value),
        None => since::GATEWAY_OFF_IN_FILES.holds(version) && in_file,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configuration_file_changes_its_form_with_the_release_that_requires_it() {
        let key = |name: &str, shape| Key { name: name.to_owned(), value: "1".to_owned(), shape };
        let of = |version: &str, keys: &[Key]| reshapes(keys, &version.parse().unwrap());
        let keys = [key("auto-compaction-retention", Shape::Number), key("log-output", Shape::Text)];
        assert_eq!(of("3.2.32", &keys), []);
        let quoted = Reshape::Quoted("auto-compaction-retention");
        assert_eq!(of("3.3.27", &keys), std::slice::from_ref(&quoted));
        let (listed, added) = (Reshape::Listed("log-output", "log-outputs"), Reshape::Added(GATEWAY, "true"));
        assert_eq!(of("3.4.13", &keys), [quoted.clone(), listed.clone(), added]);
        assert_eq!(of("3.5.35", &keys), [quoted, listed]);
        let sound =
            [key("auto-compaction-retention", Shape::Text), key("log-output", Shape::List), key(GATEWAY, Shape::Text)];
        assert_eq!(of("3.4.13", &sound), []);
    }

    #[test]
    fn the_gateway_may_be_off_by_option_or_in_3_4_by_a_configuration_file() {
        let lacks = |said, in_file, version: &str| lacks_gateway(said, in_file, &version.parse().unwrap());
        assert!(lacks(Some("false"), false, "3.5.35") && !lacks(Some("false"), true, "3.3.27"));
        assert!(lacks(None, true, "3.4.13") && !lacks(None, false, "3.4.13") && !lacks(None, true, "3.5.35"));
        assert!(!lacks(Some("true"), true, "3.4.13"));
    }
}
