//! The treatment of each directive of ssh_config(5): OpenSSH 10.1, and the builds of Debian, Red Hat, SUSE, Apple and HPN.

/// How quorate treats a directive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Treatment {
    /// Honoured.
    Honoured,
    /// Ignored: it changes neither the host that quorate connects to, nor the keys it trusts, nor the login.
    Harmless,
    /// Ignored, with a warning.
    Warned,
    /// A list of algorithms, which limits or extends quorate's own.
    Algorithms,
    /// Only `ssh` itself can obey it, unless it has this value, its default.
    BySsh(&'static str),
}

/// Broken algorithms; a list that contains one shows that a host needs it.
const BROKEN: &[&str] = &[
    "none",
    "3des-cbc",
    "arcfour",
    "blowfish-cbc",
    "cast128-cbc",
    "ssh-dss",
    "hmac-md5",
    "hmac-md5-96",
    "diffie-hellman-group1-sha1",
];

/// Returns the first broken algorithm that a list asks for. A list that starts with `-` only removes algorithms.
pub(crate) fn broken_in(list: &str) -> Option<&'static str> {
    let list = list.to_ascii_lowercase();
    if list.starts_with('-') {
        return None;
    }
    let named = |broken: &&&str| list.split(',').any(|name| name.trim_start_matches(['+', '^']) == **broken);
    BROKEN.iter().find(named).copied()
}

const HONOURED: &[&str] = &[
    "addressfamily",
    "bindaddress",
    "canonicaldomains",
    "canonicalizefallbacklocal",
    "canonicalizehostname",
    "canonicalizemaxdots",
    "certificatefile",
    "challengeresponseauthentication",
    "checkhostip",
    "connecttimeout",
    "controlpath",
    "forwardagent",
    "globalknownhostsfile",
    "gssapiauthentication",
    "gssapikeyexchange",
    "hashknownhosts",
    "hostbasedauthentication",
    "hostkeyalias",
    "hostname",
    "identitiesonly",
    "identityagent",
    "identityfile",
    "identityfile2",
    "ignoreunknown",
    "kbdinteractiveauthentication",
    "nohostauthenticationforlocalhost",
    "numberofpasswordprompts",
    "passwordauthentication",
    "pkcs11provider",
    "port",
    "preferredauthentications",
    "proxycommand",
    "proxyjump",
    "proxyusefdpass",
    "pubkeyauthentication",
    "refuseconnection",
    "requiredrsasize",
    "rsaminsize",
    "sendenv",
    "serveralivecountmax",
    "serveraliveinterval",
    "setenv",
    "skeyauthentication",
    "smartcarddevice",
    "stricthostkeychecking",
    "tag",
    "user",
    "userknownhostsfile",
];

/// Ignored directives: quorate opens no terminal, multiplexes on its own, speaks only version 2 and changes no line of known_hosts.
const HARMLESS: &[&str] = &[
    "addkeystoagent",
    "afstokenpassing",
    "applemultipath",
    "batchmode",
    "cipher",
    "clearallforwardings",
    "compression",
    "compressionlevel",
    "connectionattempts",
    "controlmaster",
    "controlpersist",
    "dsaauthentication",
    "enableescapecommandline",
    "enablesshkeysign",
    "escapechar",
    "exitonforwardfailure",
    "fallbacktorsh",
    "fingerprinthash",
    "forkafterauthentication",
    "forwardx11",
    "forwardx11timeout",
    "forwardx11trusted",
    "gatewayports",
    "globalknownhostsfile2",
    "gssapiclientidentity",
    "gssapidelegatecredentials",
    "gssapikexalgorithms",
    "gssapirenewalforcesrekey",
    "gssapiserveridentity",
    "gssapitrustdns",
    "hostbasedacceptedalgorithms",
    "hostbasedkeytypes",
    "hpnbuffersize",
    "hpndisabled",
    "ipqos",
    "kbdinteractivedevices",
    "keepalive",
    "kerberosauthentication",
    "kerberostgtpassing",
    "kexdhmin",
    "loglevel",
    "logverbose",
    "noneenabled",
    "nonemacenabled",
    "noneswitch",
    "obscurekeystroketiming",
    "permitlocalcommand",
    "permitremoteopen",
    "protocol",
    "protocolkeepalives",
    "rekeylimit",
    "requesttty",
    "rhostsauthentication",
    "rhostsrsaauthentication",
    "rsaauthentication",
    "securitykeyprovider",
    "setuptimeout",
    "streamlocalbindmask",
    "streamlocalbindunlink",
    "syslogfacility",
    "tcpkeepalive",
    "tcprcvbuf",
    "tcprcvbufpoll",
    "tisauthentication",
    "tunneldevice",
    "updatehostkeys",
    "useblacklistedkeys",
    "usekeychain",
    "useprivilegedport",
    "userknownhostsfile2",
    "useroaming",
    "usersh",
    "verifyhostkeydns",
    "versionaddendum",
    "visualhostkey",
    "warnweakcrypto",
    "xauthlocation",
];

const WARNED: &[&str] = &[
    "canonicalizepermittedcnames",
    "channeltimeout",
    "dynamicforward",
    "localcommand",
    "localforward",
    "remotecommand",
    "remoteforward",
    "sessiontype",
    "stdinnull",
    "tunnel",
];

const ALGORITHMS: &[&str] = &[
    "casignaturealgorithms",
    "ciphers",
    "hostkeyalgorithms",
    "kexalgorithms",
    "macs",
    "pubkeyacceptedalgorithms",
    "pubkeyacceptedkeytypes",
];

const BY_SSH: &[&str] = &["bindinterface", "knownhostscommand", "revokedhostkeys"];

const LISTS: [(&[&str], Treatment); 5] = [
    (HONOURED, Treatment::Honoured),
    (HARMLESS, Treatment::Harmless),
    (WARNED, Treatment::Warned),
    (ALGORITHMS, Treatment::Algorithms),
    (BY_SSH, Treatment::BySsh("none")),
];

/// Returns the treatment of a directive; nothing if the word is not a directive.
pub(crate) fn treatment(keyword: &str) -> Option<Treatment> {
    LISTS.into_iter().find(|(names, _)| names.contains(&keyword)).map(|(_, treatment)| treatment)
}

/// Returns the known directive that is closest to a misspelt one.
pub(super) fn nearest(keyword: &str) -> Option<&'static str> {
    let names = LISTS.into_iter().flat_map(|(names, _)| names.iter().copied());
    names.map(|n| (strsim::damerau_levenshtein(n, keyword), n)).filter(|(d, _)| *d <= 2).min().map(|(_, n)| n)
}
