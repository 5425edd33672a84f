//! What a host's own settings say about requests: proxies, logins in `.netrc`, and the authorities that it trusts.

use crate::Failure;
use crate::remote::{Probe, RunOptions};

use super::target::Target;

/// Prints the proxies with the hosts that need none, the logins, and (with `$1`) the authorities, which are where Debian, Red Hat and SUSE keep them.
const ASK: &str = r#"
for name in http_proxy https_proxy no_proxy; do
    upper=$(printf %s "$name" | tr a-z A-Z)
    eval "printf '%s\0' \"\${$name:-\${$upper-}}\""
done
file=${NETRC:-${HOME-}/.netrc}
[ ! -f "$file" ] || [ ! -r "$file" ] || cat -- "$file"
printf '\0'
[ -n "$1" ] || exit 0
for file in /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem; do
    [ ! -r "$file" ] || { cat -- "$file"; exit; }
done
"#;
/// The maximum size of the answer in bytes; Mozilla's list of authorities has 220 KiB.
const CAP: usize = 4 * 1024 * 1024;

/// The settings of a host.
#[derive(Debug, Default)]
pub(crate) struct Surroundings {
    proxies: [String; 2],
    no_proxy: String,
    netrc: String,
    /// The authorities that the host trusts, in PEM; empty if it has no list, or if it was not asked for.
    pub(crate) authorities: Vec<u8>,
}

impl Surroundings {
    pub(crate) async fn ask(probe: &Probe, authorities: bool) -> Result<Self, Failure> {
        let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
        let wanted = if authorities { "yes" } else { "" };
        let ran = probe.script_with("read proxies and authorities", ASK, &[wanted], options).await?;
        let mut parts = ran.stdout.splitn(5, |byte| *byte == 0);
        let mut text = || String::from_utf8_lossy(parts.next().unwrap_or_default()).trim().to_owned();
        let http = text();
        let https = text();
        let no_proxy = text();
        let netrc = text();
        let authorities = parts.next().unwrap_or_default().to_vec();
        Ok(Self { proxies: [http, https], no_proxy, netrc, authorities })
    }

    /// Returns the proxy that the host uses for the target, if any.
    pub(super) fn proxy(&self, target: &Target) -> Option<&str> {
        let [http, https] = &self.proxies;
        let proxy = if target.shown.starts_with("https:") { https } else { http };
        let direct = |name: &str| {
            let name = name.split(':').next().unwrap_or_default().trim().trim_start_matches('.').to_lowercase();
            let address = target.address.to_lowercase();
            name == "*" || (!name.is_empty() && (address == name || address.ends_with(&format!(".{name}"))))
        };
        (!proxy.is_empty() && !self.no_proxy.split(',').any(direct)).then_some(proxy)
    }

    /// Returns the user and the password that `.netrc` has for the target.
    pub(super) fn login(&self, target: &Target) -> Option<(String, String)> {
        let lines = self.netrc.lines().filter(|line| !line.trim_start().starts_with('#'));
        let mut words = lines.flat_map(str::split_whitespace);
        let mut applies = false;
        let mut user = None;
        let mut password = None;
        while let Some(word) = words.next() {
            match word {
                "machine" | "default" if applies => break,
                "machine" => applies = words.next() == Some(&target.address),
                "default" => applies = true,
                "login" => user = words.next().filter(|_| applies),
                "password" => password = words.next().filter(|_| applies),
                _ => {}
            }
        }
        Some((user?.to_owned(), password?.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_applies_unless_the_host_is_excepted() {
        let found = Surroundings {
            proxies: ["http://p:3128".to_owned(), String::new()],
            no_proxy: "localhost, .example.org,10.0.0.1:80".to_owned(),
            ..Surroundings::default()
        };
        let proxy = |url: &str| found.proxy(&Target::from_url(url).unwrap()).is_some();
        assert!(proxy("http://a.example.com/") && proxy("http://myexample.org/"));
        assert!(!proxy("http://localhost/") && !proxy("http://a.example.org/") && !proxy("http://10.0.0.1/"));
        assert!(!proxy("https://a.example.com/"));
    }

    #[test]
    fn a_login_belongs_to_its_machine_or_to_all_others() {
        let netrc =
            "# login of a\nmachine a login u password p\nmachine b\n login v password q\ndefault login w password r";
        let found = Surroundings { netrc: netrc.to_owned(), ..Surroundings::default() };
        let user = |url: &str| found.login(&Target::from_url(url).unwrap()).unwrap().0;
        assert_eq!((user("http://a/"), user("https://b/x"), user("http://c/")), ("u".into(), "v".into(), "w".into()));
        let none = Surroundings { netrc: "machine a login u password p".to_owned(), ..Surroundings::default() };
        assert!(none.login(&Target::from_url("http://b/").unwrap()).is_none());
    }
}
