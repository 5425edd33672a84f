//! The values of `%` specifiers in a unit's file.

use std::collections::BTreeMap;

use crate::remote::RemoteError;
use crate::remote::probe::{Probe, UnitState};

/// The specifiers whose values depend on the host.
const OF_HOST: &str = "aAbBHlmMoqsTvVwWyY";

/// `$1` is the unit's file. Prints these specifiers, each with its value, from the sources that systemd.unit(5) names.
const VALUES: &str = r#"
[ ! -r /etc/machine-info ] || PRETTY_HOSTNAME=$(sed -n 's/^PRETTY_HOSTNAME=//p' /etc/machine-info | tr -d '"')
release() { { cat /etc/os-release || cat /usr/lib/os-release; } 2>/dev/null | sed -n "s/^$1=//p" | tr -d "\"'"; }
name=$(uname -n) file=$(readlink -f -- "$1") temporary=$(systemctl show-environment | sed -n 's/^TMPDIR=//p')
printf '%s\n' "a=$(systemctl show --property=Architecture | cut -d= -f2)" "b=$(tr -d - </proc/sys/kernel/random/boot_id)" \
    "H=$name" "l=${name%%.*}" "q=${PRETTY_HOSTNAME:-${name%%.*}}" "m=$(cat /etc/machine-id)" "v=$(uname -r)" \
    "s=$(getent passwd root | cut -d: -f7)" "T=${temporary:-/tmp}" "V=${temporary:-/var/tmp}" "y=$file" "Y=${file%/*}" \
    "A=$(release IMAGE_VERSION)" "B=$(release BUILD_ID)" "M=$(release IMAGE_ID)" "o=$(release ID)" "w=$(release VERSION_ID)" "W=$(release VARIANT_ID)"
"#;

impl Probe {
    /// Returns these specifiers of a unit with the values that depend on the host.
    #[doc(hidden)]
    pub async fn specifiers(&self, known: Specifiers, unit: &UnitState) -> Result<Specifiers, RemoteError> {
        let printed =
            self.ask("ask for the values of specifiers", VALUES, &[unit.get("FragmentPath")], 64 * 1024).await?;
        let value = |line: &str| Some((line.chars().next()?, line.split_once('=')?.1.to_owned()));
        Ok(Specifiers { host: String::from_utf8_lossy(&printed).lines().filter_map(value).collect(), ..known })
    }
}

/// Reverses `systemd-escape` for a part of a unit's name.
fn unescaped(part: &str) -> Option<String> {
    let part = part.replace('-', "/");
    let mut pieces = part.split("\\x");
    let mut bytes = pieces.next()?.as_bytes().to_vec();
    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(digits, 16).ok()?);
        bytes.extend(rest.bytes());
    }
    String::from_utf8(bytes).ok()
}

/// The values of specifiers in the files of one unit of the system manager (systemd.unit(5), "Specifiers"). They are needed for texts that systemd has not
/// read yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Specifiers {
    unit: Option<String>,
    host: BTreeMap<char, String>,
}

impl Specifiers {
    /// For the unit with that name, including its suffix, as systemd calls it: for an alias, the name of the unit itself.
    #[must_use]
    pub fn of(unit: &str) -> Self {
        Self { unit: Some(unit.to_owned()), host: BTreeMap::new() }
    }

    /// Adds the name that the host calls itself.
    #[must_use]
    pub fn on(mut self, host: &str) -> Self {
        self.host.insert('H', host.to_owned());
        self
    }

    /// Whether a text may need a value that depends on the host.
    #[must_use]
    pub fn may_ask_for_host(text: &str) -> bool {
        text.split('%').skip(1).any(|rest| rest.starts_with(|letter| OF_HOST.contains(letter)))
    }

    /// The value of the specifier with that letter.
    pub(super) fn value(&self, letter: char) -> Option<String> {
        let unit = self.unit.as_deref();
        let name = || Some(unit?.rsplit_once('.')?.0);
        let parts = || Some(name()?.split_once('@').unwrap_or((name()?, "")));
        let value = match letter {
            '%' => Some("%"),
            'n' => unit,
            'N' => name(),
            'p' => parts().map(|(prefix, _)| prefix),
            'i' => parts().map(|(_, instance)| instance),
            'j' => parts().and_then(|(prefix, _)| prefix.rsplit('-').next()),
            'I' | 'J' | 'P' => return unescaped(&self.value(letter.to_ascii_lowercase())?),
            'f' => {
                let path = self.value('I').filter(|instance| !instance.is_empty()).or_else(|| self.value('P'))?;
                return Some(format!("/{}", path.trim_start_matches('/')));
            }
            'd' => return Some(format!("/run/credentials/{}", unit?)),
            // These describe the manager, whatever `User=` says.
            'u' | 'g' => Some("root"),
            'U' | 'G' => Some("0"),
            'h' => Some("/root"),
            'D' => Some("/usr/share"),
            't' => Some("/run"),
            'S' => Some("/var/lib"),
            'C' => Some("/var/cache"),
            'L' => Some("/var/log"),
            'E' => Some("/etc"),
            _ => self.host.get(&letter).map(String::as_str),
        };
        // Without a unit nothing is known, not even the type of its manager.
        value.filter(|_| unit.is_some() || letter == '%').map(str::to_owned)
    }

    /// The text with all specifiers expanded.
    ///
    /// # Errors
    /// Names the specifier that is not known.
    pub(super) fn put_into(&self, text: &str) -> Result<String, String> {
        let (mut whole, mut chars) = (String::with_capacity(text.len()), text.chars());
        while let Some(c) = chars.next() {
            if c == '%' {
                whole.push_str(&self.of_next(chars.next())?);
            } else {
                whole.push(c);
            }
        }
        Ok(whole)
    }

    /// The value of a `%` followed by that letter.
    ///
    /// # Errors
    /// When it is not known.
    pub(super) fn of_next(&self, letter: Option<char>) -> Result<String, String> {
        let value = letter.and_then(|letter| self.value(letter));
        value.ok_or_else(|| {
            format!(
                "the specifier %{} is unknown; write `%%` for a percent sign",
                letter.map(String::from).unwrap_or_default()
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_specifiers_of_a_unit_name_are_expanded() {
        let plain = Specifiers::of("etcd.service").on("node1");
        assert_eq!(plain.put_into("%n %N %p [%i] %H %% %E/x").unwrap(), "etcd.service etcd etcd [] node1 % /etc/x");
        let instance = Specifiers::of("etcd@main.service");
        assert_eq!(instance.put_into("%n %N %p %i").unwrap(), "etcd@main.service etcd@main etcd main");
        let escaped = Specifiers::of(r"my-etcd@srv-a\x2db.service");
        assert_eq!(escaped.put_into("%j %P %I %f %u").unwrap(), "etcd my/etcd srv/a-b /srv/a-b root");
        for unknown in ["%H", "%m", "%z", "%"] {
            assert!(instance.put_into(unknown).is_err(), "{unknown}");
        }
        assert_eq!(Specifiers::default().put_into("50%%").unwrap(), "50%");
        for unknown in ["%n", "%t", "%i"] {
            assert!(Specifiers::default().put_into(unknown).is_err(), "{unknown}");
        }
    }
}
