//! What a login that is not root may do to the units of a host.

use super::Probe;
use crate::remote::RemoteError;

/// The arguments are units. Only root may ask polkit about a rule for one unit, so systemd is asked for a job that cannot exist: it checks the
/// permission first, and then refuses the mode `isolate` for anything but a start (systemd src/core/manager.c, `manager_add_job`).
const RIGHTS: &str = r#"
for unit; do
    for verb in stop restart; do
        case $(systemctl --no-ask-password --job-mode=isolate "$verb" -- "$unit" 2>&1) in *'only valid for start'*) echo "polkit $verb $unit" ;; esac
    done
    pid=$(systemctl show --property=MainPID -- "$unit" | sed 's/^MainPID=//')
    [ "${pid:-0}" = 0 ] || ! kill -0 "$pid" 2>/dev/null || echo "owns $unit"
done
for question in CanReboot CanPowerOff; do
    case $(busctl call org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager $question 2>&1) in
    's "yes"') echo "polkit shut the host down" ;;
    esac
done
COLUMNS=10000 sudo -n -l 2>/dev/null | sed 's/^/sudo /'
exit 0
"#;

/// The permissions of a login.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct Rights {
    /// What polkit allows without a password, in words.
    pub polkit: Option<String>,
    /// Whether it may send signals to the process of one of the units.
    pub owns_a_unit: bool,
    /// The commands that sudo allows, as its rules have them.
    pub sudo: Vec<String>,
}

impl Probe {
    /// Asks what the user may do to these units.
    #[doc(hidden)]
    pub async fn rights(&self, units: &[String]) -> Result<Rights, RemoteError> {
        let units: Vec<&str> = units.iter().map(String::as_str).collect();
        let said = self.ask("ask what the login may do", RIGHTS, &units, 1024 * 1024).await?;
        Ok(rights(&String::from_utf8_lossy(&said)))
    }
}

fn rights(text: &str) -> Rights {
    let of = |word: &'static str| text.lines().filter_map(move |line| line.strip_prefix(word));
    let mut rules: Vec<String> = Vec::new();
    for line in of("sudo ").skip_while(|line| !line.contains("may run the following")).skip(1).map(str::trim) {
        match (line.strip_prefix('(').and_then(|rule| rule.split_once(')')), rules.last_mut()) {
            (Some((_, commands)), _) => rules.push(commands.to_owned()),
            // A long rule continues on the next line.
            (None, Some(last)) => *last = format!("{last} {line}"),
            (None, None) => {}
        }
    }
    // Tags (`NOPASSWD:`), options (`CWD=/`) and a digest come before the command (sudoers(5), Cmnd_Spec).
    let command = |one: &str| {
        let is_before = |word: &&str| !word.starts_with(['/', '!', '^']) && word.contains([':', '=']);
        one.split_whitespace().skip_while(is_before).collect::<Vec<_>>().join(" ")
    };
    let sudo = rules.iter().flat_map(|rule| rule.split(", ")).map(command);
    Rights {
        polkit: of("polkit ").next().map(str::to_owned),
        owns_a_unit: of("owns ").next().is_some(),
        sudo: sudo.filter(|one| !one.is_empty() && !one.starts_with('!')).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_of_sudo_are_read_without_tags_and_exceptions() {
        let text = "sudo Matching Defaults entries for ops on h:\nsudo     env_reset, use_pty\nsudo \n\
            sudo User ops may run the following commands on h:\n\
            sudo     (root) CWD=* SETENV: NOPASSWD: /bin/systemctl restart nginx, !/bin/su, /bin/systemctl\n\
            sudo         stop etcd\nsudo     (ALL : ALL) ALL\n";
        assert_eq!(rights(text).sudo, ["/bin/systemctl restart nginx", "/bin/systemctl stop etcd", "ALL"]);
        assert_eq!(rights(""), Rights::default());
    }
}
