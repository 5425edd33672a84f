//! Finds the units of a host that run certain programs or have certain names, and etcd that runs apart from them.

use super::Probe;
use crate::remote::RemoteError;

/// The services that were found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Services {
    /// Whether the question was asked as root.
    pub as_root: bool,
    /// The units, each with whether such a program is running in it.
    pub units: Vec<(String, bool)>,
}

/// What runs an etcd that is not a program of one of the host's units.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Runtime {
    Pod,
    Docker,
    Podman,
    K3s,
    /// Nothing: it was started by hand.
    Process,
}

/// The members of etcd that run apart from the host's units, and what else may restart a member without a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct Apart {
    /// Each with its process, which is 0 for a static pod that is not running.
    pub members: Vec<(Runtime, u32)>,
    /// The units that were found and run such a member.
    pub carriers: Vec<String>,
    /// The files and folders that path units watch, on a host with units of members.
    pub watched: Vec<String>,
    /// The checksum of the manifests of etcd.
    pub manifests: String,
    /// Identifies the program of the running kubelet.
    pub kubelet: Option<String>,
    /// Whether the next start of kubelet may run another program than the last one.
    pub new_kubelet: bool,
}

impl Apart {
    /// Whether one of these members has a process.
    pub fn runs(&self) -> bool {
        self.members.iter().any(|(_, process)| *process != 0)
    }

    fn from_text(text: &str) -> Self {
        let of = |word: &'static str| text.lines().filter_map(move |line| line.strip_prefix(word));
        let member = |line: &str| {
            let (runtime, process) = line.split_once(' ')?;
            let runtime = match runtime {
                "pod" => Runtime::Pod,
                "docker" => Runtime::Docker,
                "podman" => Runtime::Podman,
                "k3s" => Runtime::K3s,
                _ => Runtime::Process,
            };
            Some((runtime, process.parse().ok()?))
        };
        Self {
            members: of("apart ").filter_map(member).collect(),
            carriers: of("carries ").map(str::to_owned).collect(),
            watched: of("watched ").map(str::to_owned).collect(),
            manifests: of("manifests ").collect(),
            kubelet: of("kubelet ").map(str::to_owned).next(),
            new_kubelet: of("new kubelet").next().is_some(),
        }
    }
}

/// `$1` lists names of units, `$2` programs, in which `*` matches any text; both are separated by spaces. Prints the number of our user, then each
/// unit. A unit with several names has only that of its file. Instances of a template have no file, so systemd is asked for them. Packages such as
/// Debian's `patroni` install a unit beside the template; where an instance is used, the unit counts only if the file exists that it needs to start.
const FIND: &str = concat!(
    r#"
echo "user $(id -u)"
known= etcds= kubelet=
for comm in /proc/[0-9]*/comm; do
    read -r name <"$comm" || continue
    pid=${comm#/proc/}
    case $name in etcd | etcd-[0-9]* | k3s-server) etcds="$etcds ${pid%/*}" ;; kubelet) kubelet=${pid%/*} ;; esac
    set -f
    for program in $2; do
        case $name in $program) ;; *) continue ;; esac
        while read -r line; do
            # What runs in a container is a matter of that.
            case $line in *.scope/* | */payload/* | *kubepods* | *libpod*.scope) continue ;; 0::*.service* | *:name=systemd:*.service*) ;; *) continue ;; esac
            unit=${line%%.service*}
            unit=${unit##*/}.service
            case " $known " in *" $unit "*) ;; *) known="$known $unit"; printf '%s\n' "up $unit" ;; esac
        done <"${comm%comm}cgroup"
        break
    done
    set +f
done 2>/dev/null
case $1 in
*[@*]*)
    set -f
    for unit in $1; do
        case $unit in *[@*]*) ;; *) continue ;; esac
        for found in $(systemctl list-units --all --plain --no-legend --no-pager -- "$unit" 2>/dev/null | sed -n 's/^\([^ ]*\.service\) .*/\1/p'); do
            case " $known " in *" $found "*) ;; *) known="$known $found"; printf '%s\n' "down $found" ;; esac
        done
    done
    set +f
    ;;
esac
for folder in /etc/systemd/system /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system \
    /run/systemd/generator.late; do
    [ -d "$folder" ] || continue
    set -f
    found=
    for unit in $1; do
        [ -f "$folder/$unit" ] || continue
        found="$found $unit"
    done
    for program in $2; do
        program=$(printf %s "$program" | sed 's/\*/[^ ]*/g')
        set +f
        found="$found $(grep -lsE "^ExecStart=[^ ]*/$program( |\$)" "$folder"/*.service)"
        set -f
    done
    for unit in $found; do
        unit=${unit##*/}
        if [ -L "$folder/$unit" ]; then
            file=$(readlink -f "$folder/$unit")
            case $file in */systemd/system/*.service) unit=${file##*/} ;; esac
        fi
        case $unit in *@.service) continue ;; esac
        case " $known" in
        *" ${unit%.service}@"*)
            needed=$(sed -n 's/^ConditionPathExists=\//\//p' "$folder/$unit" | head -n 1)
            [ -z "$needed" ] || [ -e "$needed" ] || continue
            ;;
        esac
        case " $known " in *" $unit "*) ;; *) known="$known $unit"; printf '%s\n' "down $unit" ;; esac
    done
    set +f
    [ -z "$known" ] || sed -nE 's/^(Path[A-Za-z]*|DirectoryNotEmpty) *= *(\/[^%]*).*/watched \2/p' "$folder"/*.path 2>/dev/null
done
"#,
    include_str!("containers.sh")
);

impl Probe {
    /// Finds units with these names, and units that run these programs; in a program's name, `*` matches any text.
    ///
    /// # Errors
    /// When the host does not answer.
    pub async fn services(&self, units: &[String], programs: &[String]) -> Result<Services, RemoteError> {
        Ok(self.members(units, programs).await?.0)
    }

    /// Finds units as [`Probe::services`] does, and the members of etcd that run apart from units.
    #[doc(hidden)]
    pub async fn members(&self, units: &[String], programs: &[String]) -> Result<(Services, Apart), RemoteError> {
        const ACT: &str = "look for members of a cluster";
        let said = self.ask(ACT, FIND, &[&units.join(" "), &programs.join(" ")], 64 * 1024).await?;
        let said = String::from_utf8_lossy(&said);
        Ok((Services::from_text(&said), Apart::from_text(&said)))
    }
}

impl Services {
    fn from_text(text: &str) -> Self {
        let mut services = Self::default();
        for (word, rest) in text.lines().filter_map(|line| line.split_once(' ')) {
            match word {
                "user" => services.as_root = rest == "0",
                "up" | "down" => services.units.push((rest.to_owned(), word == "up")),
                _ => {}
            }
        }
        services
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::remote::RemoteHost;
    use crate::transport::LocalSession;

    #[tokio::test]
    async fn a_host_without_members_reports_none() {
        let probe = Probe::new(RemoteHost::new(Arc::new(LocalSession::new("h1"))));
        let found = probe.services(&["quorate-none.service".to_owned()], &["quorate-no*".to_owned()]).await.unwrap();
        assert_eq!(found.units, []);
    }

    #[test]
    fn units_are_read_with_whether_they_run() {
        let read = Services::from_text("user 0\nup etcd.service\ndown etcd-events.service\n");
        let units = vec![("etcd.service".to_owned(), true), ("etcd-events.service".to_owned(), false)];
        assert_eq!(read, Services { as_root: true, units });
    }
}
