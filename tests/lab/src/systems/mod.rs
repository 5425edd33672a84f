//! The systems whose clusters a lab can have. etcd is in `member.rs`; each of the others has a file here.

mod galera;
mod kafka;
mod layer;
mod patroni;
mod rabbitmq;
mod zookeeper;

use std::fs;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::act::{ActError, at, feed};
use crate::builder::each;
use crate::container;
use crate::lab::{Lab, LabError};
use crate::process;
use crate::rootfs::Os;
use crate::site::{Host, Site};
use crate::{DATA_DIR, UNIT};

pub(crate) use layer::layers;

/// The system that a lab's members run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum System {
    /// etcd, in any release of the table.
    #[default]
    Etcd,
    /// `MariaDB` with Galera, from Debian.
    Galera,
    /// `PostgreSQL` with Patroni, from Debian, and etcd as Patroni's store.
    Patroni,
    /// `RabbitMQ`, from Debian.
    RabbitMq,
    /// `ZooKeeper`, from Debian.
    ZooKeeper,
    /// Kafka, from Maven's registry.
    Kafka,
}

impl System {
    /// All systems.
    pub const ALL: [Self; 6] = [Self::Etcd, Self::Galera, Self::Patroni, Self::RabbitMq, Self::ZooKeeper, Self::Kafka];

    /// Returns the name, which is also that of the inventory's group, and the start of the hosts' names.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Etcd => "etcd",
            Self::Galera => "galera",
            Self::Patroni => "patroni",
            Self::RabbitMq => "rabbitmq",
            Self::ZooKeeper => "zookeeper",
            Self::Kafka => "kafka",
        }
    }

    /// Returns the name of the members' unit on Debian 12.
    #[must_use]
    pub fn unit(self) -> &'static str {
        self.service().map_or(UNIT, Service::unit)
    }

    /// Returns the data directory on a host, which is on a disk of its own.
    #[must_use]
    pub fn data_dir(self) -> &'static str {
        self.service().map_or(DATA_DIR, Service::data_dir)
    }

    /// Returns the port that clients use.
    #[must_use]
    pub fn port(self) -> u16 {
        self.service().map_or(2379, Service::port)
    }

    /// Returns what is particular to the system, or `None` for etcd.
    pub(crate) fn service(self) -> Option<&'static dyn Service> {
        match self {
            Self::Etcd => None,
            Self::Galera => Some(&galera::Galera),
            Self::Patroni => Some(&patroni::Patroni),
            Self::RabbitMq => Some(&rabbitmq::RabbitMq),
            Self::ZooKeeper => Some(&zookeeper::ZooKeeper),
            Self::Kafka => Some(&kafka::Kafka),
        }
    }
}

impl FromStr for System {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = || Self::ALL.map(Self::name).join(", ");
        Self::ALL.into_iter().find(|one| one.name() == text).ok_or_else(|| format!("expected one of {}", known()))
    }
}

/// What the lab has to know about a system that is not etcd.
pub(crate) trait Service: Sync {
    /// Debian's packages that the hosts need.
    fn packages(&self) -> &'static [&'static str];

    /// An account to make, if no package makes it. Its home is in `/var/lib`.
    fn account(&self) -> Option<&'static str> {
        None
    }

    /// The Maven project whose dependencies are put into `/opt/NAME/libs`, if Debian does not have the system.
    fn libraries(&self) -> Option<&'static str> {
        None
    }

    /// The version of etcd that also runs on each host, if the system keeps its own state there.
    fn etcd(&self) -> Option<&'static str> {
        None
    }

    /// The unit that runs a member.
    fn unit(&self) -> &'static str;

    /// The unit that runs a member on this operating system.
    fn unit_on(&self, _os: Os) -> &'static str {
        self.unit()
    }

    /// The port that clients use.
    fn port(&self) -> u16;

    /// The data directory, as the packages make it. A host's own disk starts with a copy.
    fn data_dir(&self) -> &'static str;

    /// Writes the member's settings into a host's root file system.
    fn furnish(&self, site: &Site, host: &Host, root: &Path) -> Result<(), ActError>;

    /// Forms the cluster once all hosts have booted for the first time. From then on, a host that boots joins by itself.
    fn form(&self, lab: &Lab) -> Result<(), LabError>;

    /// Starts a cluster whose members are all down.
    fn revive(&self, lab: &Lab) -> Result<(), LabError> {
        each(&lab.members(), |host| {
            on_host(lab.site(), host, &["systemctl", "start", lab.site().spec().unit()], "", FIRST_START)?;
            Ok(())
        })
    }

    /// Asks the member on a host, whose unit is active, about itself. Returns `None` if it does not answer.
    fn ask(&self, site: &Site, host: &Host) -> Option<Answer>;
}

/// What a member says about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Answer {
    /// The version of the running program.
    pub(crate) version: Option<String>,
    /// The member's part in the cluster, in the system's own word.
    pub(crate) role: Option<String>,
    /// Whether the member is in sync with a cluster that has a quorum.
    pub(crate) healthy: bool,
    /// The number of members that are connected, itself included, if the member knows it.
    pub(crate) connected: Option<usize>,
}

/// A time limit for a question that a healthy member answers in a second or two. Kafka's commands take most of that to start: six of them for three members,
/// which took more than 20 s on two cores that ran two labs and a build.
const QUESTION: Duration = Duration::from_secs(60);

/// A time limit for a member's first start, when it copies the data of the others. It takes some seconds on idle cores.
pub(crate) const FIRST_START: Duration = Duration::from_secs(300);

/// Removes a link that starts a unit at each boot, such as `multi-user.target.wants/x.service`. `systemctl enable` inside the host makes it again.
fn disable(root: &Path, wanted: &str) -> Result<(), ActError> {
    let link = root.join("etc/systemd/system").join(wanted);
    if !link.is_symlink() {
        return Ok(());
    }
    fs::remove_file(&link).map_err(at("remove", &link))
}

/// Runs a command as root inside a host, and returns its output.
///
/// # Errors
/// The host is down, or the command fails or takes longer than the limit.
fn on_host(site: &Site, host: &Host, argv: &[&str], input: &str, limit: Duration) -> Result<String, ActError> {
    let pid = process::first(site, &host.name).ok_or_else(|| container::down(&host.name))?;
    let mut words = process::enter(pid);
    // The host's own PATH and home, not those of this machine.
    words.extend(["env", "-i", "HOME=/root", "LANG=C.UTF-8"].map(str::to_owned));
    words.push(format!("PATH={}", container::PATH));
    words.extend(argv.iter().map(|word| (*word).to_owned()));
    feed("nsenter", &words, input, limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_read() {
        for system in System::ALL {
            assert_eq!(system.name().parse(), Ok(system));
        }
        assert!("mysql".parse::<System>().unwrap_err().contains("galera"));
    }
}
