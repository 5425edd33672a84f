//! Checks whether members of the new release still accept the certificates that peers accept from each other today.

use std::collections::BTreeSet;

use core::net::IpAddr;
use semver::Version;

use crate::etcd_rules::{self, Certificate, Flags, MemberView, since};
use crate::events::Kind;
use crate::{Call, Failure};

use super::{Facts, PEM_CAP, path_of};

/// The first and the last version of an upgrade.
#[derive(Clone, Copy)]
pub(crate) struct FromTo<'v> {
    pub(crate) from: &'v Version,
    pub(crate) to: &'v Version,
}

/// Options that turn off the address check (etcd CHANGELOG-3.2 and -3.3; v3.6.16 embed/config.go).
const SKIPS_ADDRESSES: [&str; 2] =
    ["experimental-peer-skip-client-san-verification", "peer-skip-client-san-verification"];

/// `$1` hosts of peers, `$2` host names, each separated by blanks. Prints the addresses from which this host connects to the peers, and the addresses
/// that the names resolve to.
const CALLS_FROM: &str = r#"
first() { getent ahosts "$1" | { read -r address rest && echo "$address"; }; }
for peer in $1; do
    ip -o route get "$(first "$peer")" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/from \1/p'
done
for name in $2; do getent ahosts "$name" | while read -r address rest; do echo "name $address"; done; done
"#;

/// Whether a member of that version requires certificates from its peers (etcd v3.3.27 pkg/transport/listener.go and v3.5.35
/// client/pkg/transport/listener.go, read 2026-12-21).
fn asks_peers(flags: &Flags, version: &Version) -> bool {
    let by_authority = since::AUTHORITY_REQUIRES_CERTIFICATES.holds(version) && flags.is_set("peer-trusted-ca-file");
    flags.is_set("peer-client-cert-auth") || flags.is_set("peer-ca-file") || by_authority
}

/// Whether a member of that version checks that a peer's certificate contains the address that the peer connects from (etcd v3.1.20 and v3.2.32
/// pkg/transport/listener_tls.go, read 2026-12-21).
fn looks_at_addresses(flags: &Flags, version: &Version) -> bool {
    since::CHECKS_PEERS_ADDRESSES.holds(version)
        && asks_peers(flags, version)
        && !SKIPS_ADDRESSES.iter().any(|option| flags.is_set(option))
}

/// Returns warnings about the certificate in a file that these options name; the error says why members of the new release reject it from a peer.
/// What the running release rejects too does not depend on the upgrade and is ignored.
pub(super) fn judge(
    options: &[&str],
    shown: &Certificate,
    flags: &Flags,
    FromTo { from, to }: FromTo<'_>,
) -> Result<Vec<String>, String> {
    let is = |option: &str| options.contains(&option);
    let peers = is("peer-cert-file");
    let servers = is("cert-file") || is("peer-cert-file");
    let mut said = Vec::new();
    let of_peers = |what: String, next: &str| {
        Err(format!("{what}, which members of etcd {to} do not accept from a peer\n{next}, then run again"))
    };
    if !shown.alt_names && !since::IGNORES_COMMON_NAMES.holds(from) && servers {
        let what = format!("the certificate of {} has no subjectAltName", shown.subject);
        if peers && since::IGNORES_COMMON_NAMES.holds(to) {
            return of_peers(what, "issue one with the host's names and addresses in subjectAltName");
        }
        said.push(format!("{what}: programs built with Go 1.15 or later reject it"));
    }
    if shown.sha1 && !since::REFUSES_SHA1.holds(from) && servers {
        let what = format!("the certificate of {} is signed with SHA-1", shown.subject);
        if peers && since::REFUSES_SHA1.holds(to) {
            return of_peers(what, "issue one that is signed with SHA-256");
        }
        said.push(format!("{what}: programs built with Go 1.18 or later reject it"));
    }
    if peers && !shown.for_clients && !asks_peers(flags, from) && asks_peers(flags, to) {
        let what = format!("the certificate of {} is for servers only (extendedKeyUsage)", shown.subject);
        return of_peers(what, "issue one with clientAuth beside serverAuth");
    }
    Ok(said)
}

/// Warns if members of the new release start to check the address that this member connects from, and its certificate does not contain that address.
/// Addresses may be translated between the hosts, so this refuses nothing; the rolling upgrade shows whether the members reach each other.
///
/// # Errors
/// When the host is unreachable.
pub(crate) async fn tell_addresses(
    call: &Call<'_>,
    facts: &Facts,
    view: &MemberView,
    FromTo { from, to }: FromTo<'_>,
) -> Result<(), Failure> {
    let flags = &facts.flags;
    let probe = &call.probe;
    let Some(path) = flags.peer_tls().0.filter(|_| !looks_at_addresses(flags, from) && looks_at_addresses(flags, to))
    else {
        return Ok(());
    };
    let pem = match path_of(facts, path) {
        Some(path) => probe.read(&path, PEM_CAP).await?,
        None => return Ok(()),
    };
    let Some(shown) = etcd_rules::certificates(&pem).ok().and_then(|found| found.into_iter().next()) else {
        return Ok(());
    };
    let others = view.members.iter().filter(|member| member.id != view.id).flat_map(|member| &member.peer_urls);
    let hosts: BTreeSet<&str> = others.filter_map(|url| etcd_rules::host_of(url)).collect();
    let hosts: Vec<&str> = hosts.into_iter().collect();
    let ran = probe
        .script("see from where peers are called", CALLS_FROM, &[&hosts.join(" "), &shown.names.join(" ")], None)
        .await?;
    match unnamed(&shown, &String::from_utf8_lossy(&ran.stdout)) {
        Some(address) => {
            let text = format!(
                "{}: peer-cert-file: {path}: this member connects to its peers from {address}, which is not in the \
                 subjectAltName of its certificate; members of etcd {to} reject such a connection, unless the address \
                 is translated on the way",
                call.host
            );
            (call.say)(Kind::Warning { text })
        }
        None => Ok(()),
    }
}

/// Returns an address that the host connects from and that its certificate does not contain, neither directly nor through a host name.
fn unnamed(shown: &Certificate, told: &str) -> Option<IpAddr> {
    let of = |kind: &str| -> Vec<IpAddr> {
        told.lines().filter_map(|line| line.strip_prefix(kind)?.trim().parse().ok()).collect()
    };
    // Only the other members' resolvers know which hosts a wildcard matches. A certificate without any name or address is not checked.
    let open =
        shown.names.iter().any(|name| name.starts_with('*')) || (shown.names.is_empty() && shown.addresses.is_empty());
    let named = of("name ");
    of("from ").into_iter().find(|from| !open && !shown.addresses.contains(from) && !named.contains(from))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn certificate() -> Certificate {
        let moment = |text: &str| text.parse().unwrap();
        Certificate {
            subject: "CN=etcd1".to_owned(),
            common_name: Some("etcd1".to_owned()),
            alt_names: true,
            names: vec!["etcd1".to_owned()],
            addresses: vec!["10.0.0.1".parse().unwrap()],
            for_clients: true,
            sha1: false,
            begins: moment("2026-01-01T00:00:00Z"),
            ends: moment("2036-01-01T00:00:00Z"),
        }
    }

    fn flags(words: &[&str]) -> Flags {
        let words: Vec<String> = std::iter::once("etcd").chain(words.iter().copied()).map(str::to_owned).collect();
        Flags::from_process(&words, &BTreeMap::new())
    }

    fn judged(
        options: &[&str],
        shown: &Certificate,
        words: &[&str],
        from: &str,
        to: &str,
    ) -> Result<Vec<String>, String> {
        judge(options, shown, &flags(words), FromTo { from: &from.parse().unwrap(), to: &to.parse().unwrap() })
    }

    const PEER: &[&str] = &["client-cert-file", "peer-cert-file"];

    #[test]
    fn a_peer_certificate_without_alternative_names_is_refused_from_3_4_19_on() {
        let old = Certificate { alt_names: false, ..certificate() };
        let of = |options: &[&str], shown: &Certificate, from: &str, to: &str| judged(options, shown, &[], from, to);
        assert_eq!(of(PEER, &certificate(), "3.4.13", "3.5.35"), Ok(Vec::new()));
        let said = of(PEER, &old, "3.3.27", "3.4.13").unwrap().remove(0);
        assert!(said.contains("CN=etcd1 has no subjectAltName: programs built"), "{said}");
        for (from, to) in [("3.4.13", "3.5.35"), ("3.4.13", "3.4.19"), ("3.3.27", "3.4.45")] {
            let what = of(PEER, &old, from, to).unwrap_err();
            assert!(what.contains(&format!("members of etcd {to} do not accept from a peer")), "{what}");
        }
        // A certificate that only clients see, or that the running release accepts as well, does not stop the upgrade.
        assert_eq!(of(&["cert-file"], &old, "3.4.13", "3.5.35").unwrap().len(), 1);
        assert_eq!(of(PEER, &old, "3.4.19", "3.6.16"), Ok(Vec::new()));
        assert_eq!(of(&["trusted-ca-file"], &old, "3.4.13", "3.5.35"), Ok(Vec::new()));
    }

    #[test]
    fn a_sha1_peer_certificate_is_refused_from_3_4_25_and_3_5_8_on() {
        let old = Certificate { sha1: true, ..certificate() };
        for (from, to) in [("3.4.17", "3.4.25"), ("3.5.7", "3.5.8"), ("3.4.23", "3.6.16")] {
            assert!(
                judged(PEER, &old, &[], from, to).unwrap_err().contains("CN=etcd1 is signed with SHA-1"),
                "{from} {to}"
            );
        }
        assert_eq!(judged(PEER, &old, &[], "3.4.13", "3.5.7").unwrap().len(), 1);
        assert_eq!(judged(&["cert-file"], &old, &[], "3.4.13", "3.5.35").unwrap().len(), 1);
        assert_eq!(judged(PEER, &old, &[], "3.5.8", "3.6.16"), Ok(Vec::new()));
    }

    #[test]
    fn a_server_only_peer_certificate_is_refused_where_peers_must_authenticate() {
        let old = Certificate { for_clients: false, ..certificate() };
        let ca = "--peer-trusted-ca-file=/ca";
        let what = judged(PEER, &old, &[ca], "3.3.27", "3.4.23").unwrap_err();
        assert!(what.contains("for servers only") && what.contains("clientAuth"), "{what}");
        for (words, from, to) in [
            (&[ca][..], "3.2.32", "3.3.27"),
            (&[ca], "3.4.13", "3.5.35"),
            (&[], "3.3.27", "3.4.23"),
            // The running release would have rejected it too.
            (&[ca, "--peer-client-cert-auth"], "3.3.27", "3.4.23"),
        ] {
            assert_eq!(judged(PEER, &old, words, from, to), Ok(Vec::new()), "{words:?} {from} {to}");
        }
        assert_eq!(judged(&["cert-file"], &old, &[ca], "3.3.27", "3.4.23"), Ok(Vec::new()));
    }

    #[test]
    fn peer_addresses_are_checked_from_3_2_on_if_peers_need_certificates() {
        let looks = |words: &[&str], version: &str| looks_at_addresses(&flags(words), &version.parse().unwrap());
        let (auth, ca) = ("--peer-client-cert-auth=true", "--peer-trusted-ca-file=/ca");
        assert!(
            !looks(&[auth], "3.1.20") && looks(&[auth], "3.2.32") && !looks(&[ca], "3.3.27") && looks(&[ca], "3.4.13")
        );
        assert!(!looks(&[auth, "--experimental-peer-skip-client-san-verification"], "3.4.13") && !looks(&[], "3.7.3"));
    }

    #[test]
    fn an_address_that_a_member_calls_from_must_be_in_its_certificate() {
        let shown = certificate();
        assert_eq!(unnamed(&shown, "from 10.0.0.1\n"), None);
        assert_eq!(unnamed(&shown, "from 10.0.0.1\nfrom 10.9.0.1\n"), Some("10.9.0.1".parse().unwrap()));
        assert_eq!(unnamed(&shown, "from 10.9.0.1\nname 10.0.0.1\nname 10.9.0.1\n"), None);
        // Unknown addresses cause no warning.
        assert_eq!(unnamed(&shown, ""), None);
        let pattern = Certificate { names: vec!["*.lab".to_owned()], ..shown.clone() };
        assert_eq!(unnamed(&pattern, "from 10.9.0.1\n"), None);
        assert_eq!(
            unnamed(&Certificate { names: Vec::new(), addresses: Vec::new(), ..shown }, "from 10.9.0.1\n"),
            None
        );
    }
}
