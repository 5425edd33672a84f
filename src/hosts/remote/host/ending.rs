//! Ends the commands of a task that has exceeded its `async` limit. sshd does not end a command when its channel is closed.

use super::job::Job;
use crate::remote::{RemoteError, RemoteHost, shell};

/// `$1` is the mark, and the other arguments are units. Each command has its own process group, and all its processes have `QUORATE_TASK=MARK:LEADER`.
/// What a finished command has left behind has no leader, and stays. The processes are suspended while the units are examined, so that none asks
/// for a stop meanwhile. Leaders are not suspended, since sudo and su would then suspend themselves.
const END: &str = r#"
mark=$1; shift
marked=$(grep -Hzs "^QUORATE_TASK=$mark:" /proc/[0-9]*/environ | tr '\0' '\n' | sed 's|^/proc/\([0-9]*\)/.*:|\1:|')
leaders= others=
for one in $marked; do
    [ "${one%:*}" != "${one#*:}" ] || leaders="$leaders ${one#*:}"
done
for one in $marked; do
    case "$leaders " in *" ${one%:*} "*) ;; *" ${one#*:} "*) others="$others ${one%:*}" ;; esac
done
[ -n "$leaders" ] || exit 0
exec 2>/dev/null
kill -s STOP $others
for unit; do
    case $(timeout 30 systemctl show --property=ActiveState,Job -- "$unit" | sort | tr '\n' ' ') in
    'ActiveState=active Job= ' | 'ActiveState=active Job=0 ' | 'ActiveState=active ') ;;
    *) kill -s CONT $others; exit 3 ;;
    esac
done
for leader in $leaders; do
    kill -s KILL -- "-$leader" || kill -s KILL "$leader" $others
done
kill -s CONT $others
exit 0
"#;

impl RemoteHost {
    /// Returns the host with a new mark on its commands, by which [`RemoteHost::end_marked`] finds them.
    #[must_use]
    #[doc(hidden)]
    pub fn marking(self, is_wanted: bool) -> Self {
        Self { mark: is_wanted.then(shell::nonce).flatten(), ..self }
    }

    /// Whether its commands have a mark.
    #[must_use]
    #[doc(hidden)]
    pub const fn has_mark(&self) -> bool {
        self.mark.is_some()
    }

    /// Kills the marked commands that still run, with their process groups. Returns `false`, and kills nothing, if one of these units is not active
    /// or has a job.
    ///
    /// # Errors
    /// When the host cannot be asked.
    #[doc(hidden)]
    pub async fn end_marked(&self, units: &[String]) -> Result<bool, RemoteError> {
        let Some(mark) = self.mark.as_deref() else { return Ok(true) };
        let arguments: Vec<&str> = std::iter::once(mark).chain(units.iter().map(String::as_str)).collect();
        let plain = Self { mark: None, fence: None, environment: Vec::new(), ..self.clone() };
        Ok(plain.perform(Job::script("end a task", END, &arguments)).await?.success())
    }
}
