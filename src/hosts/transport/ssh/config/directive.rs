//! The treatment of each directive of ssh_config(5), OpenSSH 9.9 and Debian's 9.2 (read 2026-12-21).

/// How quorate treats a directive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Treatment {
    /// Honoured.
    Honoured,
    /// Ignored: it changes neither the host that quorate connects to, nor the keys it trusts, nor the login.
    Harmless,
    /// Ignored, with a warning.
    Warned,
    /// Ignored if it is set to this value (its default), otherwise refused.
    OnlyAs(&'static str),
    /// A list of algorithms, ignored with a warning, because quorate's own list is fixed and strong; a list that names a broken algorithm is refused.
    Algorithms,
    /// Refused: it would change the host or the way of connecting, and quorate does not support it.
    Refused,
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
    "certificatefile",
    "challengeresponseauthentication",
    "connecttimeout",
    "globalknownhostsfile",
    "hostkeyalias",
    "hostname",
    "identitiesonly",
    "identityagent",
    "identityfile",
    "identityfile2",
    "ignoreunknown",
    "kbdinteractiveauthentication",
    "passwordauthentication",
    "port",
    "proxycommand",
    "proxyjump",
    "pubkeyauthentication",
    "serveralivecountmax",
    "serveraliveinterval",
    "skeyauthentication",
    "stricthostkeychecking",
    "user",
    "userknownhostsfile",
];

/// Ignored directives: quorate opens no terminal, forwards nothing, multiplexes on its own, speaks only version 2 and writes no known_hosts.
const HARMLESS: &[&str] = &[
    "addkeystoagent",
    "afstokenpassing",
    "batchmode",
    "canonicaldomains",
    "canonicalizefallbacklocal",
    "canonicalizemaxdots",
    "canonicalizepermittedcnames",
    "checkhostip",
    "cipher",
    "clearallforwardings",
    "compression",
    "compressionlevel",
    "connectionattempts",
    "controlmaster",
    "controlpath",
    "controlpersist",
    "dsaauthentication",
    "enableescapecommandline",
    "enablesshkeysign",
    "escapechar",
    "exitonforwardfailure",
    "fallbacktorsh",
    "fingerprinthash",
    "forkafterauthentication",
    "forwardagent",
    "forwardx11",
    "forwardx11timeout",
    "forwardx11trusted",
    "gatewayports",
    "globalknownhostsfile2",
    "gssapiauthentication",
    "gssapiclientidentity",
    "gssapidelegatecredentials",
    "gssapikeyexchange",
    "gssapirenewalforcesrekey",
    "gssapiserveridentity",
    "gssapitrustdns",
    "hashknownhosts",
    "hostbasedauthentication",
    "ipqos",
    "kbdinteractivedevices",
    "keepalive",
    "kerberosauthentication",
    "kerberostgtpassing",
    "loglevel",
    "logverbose",
    "numberofpasswordprompts",
    "obscurekeystroketiming",
    "permitremoteopen",
    "preferredauthentications",
    "protocol",
    "protocolkeepalives",
    "rekeylimit",
    "requesttty",
    "requiredrsasize",
    "rhostsauthentication",
    "rhostsrsaauthentication",
    "rsaauthentication",
    "setuptimeout",
    "streamlocalbindmask",
    "streamlocalbindunlink",
    "syslogfacility",
    "tag",
    "tcpkeepalive",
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
    "channeltimeout",
    "dynamicforward",
    "localcommand",
    "localforward",
    "permitlocalcommand",
    "remotecommand",
    "remoteforward",
    "sendenv",
    "sessiontype",
    "setenv",
    "stdinnull",
    "tunnel",
];

const ALGORITHMS: &[&str] = &[
    "casignaturealgorithms",
    "ciphers",
    "gssapikexalgorithms",
    "hostbasedacceptedalgorithms",
    "hostbasedkeytypes",
    "hostkeyalgorithms",
    "kexalgorithms",
    "macs",
    "pubkeyacceptedalgorithms",
    "pubkeyacceptedkeytypes",
];

const ONLY_AS: &[(&str, &str)] = &[
    ("canonicalizehostname", "no"),
    ("knownhostscommand", "none"),
    ("nohostauthenticationforlocalhost", "no"),
    ("pkcs11provider", "none"),
    ("proxyusefdpass", "no"),
    ("revokedhostkeys", "none"),
];

const REFUSED: &[&str] =
    &["bindaddress", "bindinterface", "refuseconnection", "securitykeyprovider", "smartcarddevice"];

/// Returns the treatment of a directive; nothing if the word is not a directive.
pub(crate) fn treatment(keyword: &str) -> Option<Treatment> {
    let lists = [
        (HONOURED, Treatment::Honoured),
        (HARMLESS, Treatment::Harmless),
        (WARNED, Treatment::Warned),
        (ALGORITHMS, Treatment::Algorithms),
        (REFUSED, Treatment::Refused),
    ];
    let listed = lists.into_iter().find(|(names, _)| names.contains(&keyword)).map(|(_, t)| t);
    listed.or_else(|| ONLY_AS.iter().find(|(name, _)| *name == keyword).map(|(_, value)| Treatment::OnlyAs(value)))
}

/// Returns the known directive that is closest to a misspelt one.
pub(super) fn nearest(keyword: &str) -> Option<&'static str> {
    let names = [HONOURED, HARMLESS, WARNED, ALGORITHMS, REFUSED].concat();
    names
        .into_iter()
        .map(|n| (strsim::damerau_levenshtein(n, keyword), n))
        .filter(|(d, _)| *d <= 2)
        .min()
        .map(|(_, n)| n)
}
