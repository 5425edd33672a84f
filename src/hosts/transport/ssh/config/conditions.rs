//! The conditions of a `Match` line.

use ipnet::IpNet;

/// One condition (ssh_config(5), `Match`). Patterns are separated by commas.
#[derive(Debug)]
pub(super) enum Condition {
    All,
    /// `final`: holds in the second pass, and asks for one.
    Final,
    /// `canonical`: holds in the second pass.
    Canonical,
    Exec(String),
    LocalNetwork(Vec<IpNet>),
    Host(String),
    OriginalHost(String),
    User(String),
    LocalUser(String),
    Tagged(String),
    Command(String),
    SessionType(String),
    Version(String),
}

/// The conditions of a line, each with the result that it must have.
#[derive(Debug)]
pub(super) struct Conditions(pub(super) Vec<(Condition, bool)>);

impl Conditions {
    /// Parses the words after `Match`.
    ///
    /// # Errors
    /// A condition that is unknown or lacks its value.
    pub(super) fn parse(words: &[String]) -> Result<Self, String> {
        let mut conditions = Vec::new();
        let mut words = words.iter().map(String::as_str).filter(|word| *word != "=");
        while let Some(word) = words.next() {
            let (name, glued) = word.split_once('=').map_or((word, None), |(name, value)| (name, Some(value)));
            let (name, must_hold) = name.strip_prefix('!').map_or((name, true), |name| (name, false));
            let name = name.to_ascii_lowercase();
            let mut value = || {
                let value = glued.filter(|value| !value.is_empty()).or_else(|| words.next());
                value.map(str::to_owned).ok_or_else(|| format!("Match {name} needs a value"))
            };
            let condition = match name.as_str() {
                "all" => Condition::All,
                "final" => Condition::Final,
                "canonical" => Condition::Canonical,
                "exec" => Condition::Exec(value()?),
                "localnetwork" => Condition::LocalNetwork(networks(&value()?)?),
                "host" => Condition::Host(value()?.to_ascii_lowercase()),
                "originalhost" => Condition::OriginalHost(value()?.to_ascii_lowercase()),
                "user" => Condition::User(value()?),
                "localuser" => Condition::LocalUser(value()?),
                "tagged" => Condition::Tagged(value()?),
                "command" => Condition::Command(value()?),
                "sessiontype" => Condition::SessionType(value()?),
                "version" => Condition::Version(value()?),
                _ => return Err(format!("Match {name}: unknown condition")),
            };
            conditions.push((condition, must_hold));
        }
        Ok(Self(conditions))
    }

    /// Whether the line asks for a second pass over the files.
    pub(super) fn has_final(&self) -> bool {
        self.0.iter().any(|condition| matches!(condition, (Condition::Final, true)))
    }
}

fn networks(list: &str) -> Result<Vec<IpNet>, String> {
    let network = |text: &str| {
        let address = || text.parse::<std::net::IpAddr>().map(IpNet::from);
        text.parse().or_else(|_| address()).map_err(|_| format!("Match localnetwork {text}: expected a network"))
    };
    list.split(',').map(network).collect()
}
