//! Gives the same files and options to `ssh -G` and to quorate, and compares the user, the port, the route, the keys and the options.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use super::target;
use crate::transport::ssh::algorithms::Algorithms;
use crate::transport::ssh::config::Machine;
use crate::transport::ssh::hop::Hop;
use crate::transport::ssh::route::Resolver;
use crate::transport::{LoginOptions, SshArgumentText};

/// The options of the command line, and the file. `@DIR` is a folder with the files of [`INCLUDED`].
const CONFIGURATIONS: &[(&str, &str)] = &[
    ("", ""),
    ("", "Host web1\n HostName web1.prod\nHost *.prod\n User deploy\n IdentityFile ~/.ssh/prod\n"),
    ("", "Host web1\n HostName web1.prod\nHost *.prod\n User deploy\n IdentityFile ~/.ssh/prod\nMatch final all\n"),
    (
        "",
        "Host web1\n HostName web1.prod\nHost *.prod\n ProxyJump gate\n UserKnownHostsFile /k1 /k2\nHost *\nInclude @DIR/redhat\n",
    ),
    ("", "Host web1\n HostName web1.prod\nHost *\n User first\nMatch final host *.prod\n User second\n Port 2\n"),
    ("", "Match final\n Port 1\nHost web1\n Port 2\n"),
    ("", "IdentityFile ~/a\nCertificateFile ~/c\nMatch final\n IdentityFile ~/b\n HostName late\n"),
    (
        "",
        "Host web1\n HostName 192.0.2.7\nMatch host 192.0.2.*\n User by-address\nMatch originalhost web?\n Port 2222\n",
    ),
    ("", "Match host web1 user nobody\n Port 1\nHost *\n User ops\nMatch user ops,x !host db*\n Port 2\n"),
    (
        "",
        "Match host github.com exec \"exit 0\"\n User git\nMatch exec \"test %h = web1\"\n Port 3\nMatch !exec false\n User u\n",
    ),
    ("", "Match localuser nobody-at-all\n Port 1\nMatch localuser *\n Port 2\nMatch all\n User all\n"),
    ("", "Match host *,!web1\n Port 1\nMatch host WEB*\n Port 2\n"),
    ("", "Host WEB1\n Port 1\nHost web* !web2 db.Example.ORG\n Port 2\n HostName %h.Example.NET\n"),
    ("", "Host web1\n Include @DIR/part-*\n Port 9\nHost *\n User last\n"),
    ("", "Host nowhere\n Include @DIR/redhat\nHost web1\n HostName x\nHost x\n Port 5\n"),
    (
        "",
        "CanonicalizeHostname yes\nCanonicalizeMaxDots 0\nHost *\n HostName %h.prod\nMatch canonical host web1.prod\n Port 6\n",
    ),
    (
        "",
        "Host web* db*\n ProxyJump ops@gate:2200,inner\nHost gate\n ProxyJump outer\n IdentityFile ~/gate\nHost inner\n User i\n ProxyJump x\n",
    ),
    (
        "",
        "Host web1\n ProxyJump none\nHost * !gate*\n ProxyJump gate\nHost gate\n HostName gate.prod\nHost *.prod\n Port 7\nMatch final\n",
    ),
    ("", "Host web1\n ProxyCommand nc -X connect -x \"proxy:3128\" %h %p\nHost * !gate\n ProxyJump gate\n"),
    ("", "Port ssh\nUser \"o p\"\nIdentityFile '~/.ssh/t w o'\nIdentityFile ~root/key\nIdentitiesOnly yes\n"),
    (
        "",
        "HostKeyAlias Jump\nCheckHostIP yes\nGlobalKnownHostsFile /g\nUserKnownHostsFile ~/k-%h-%p\nControlPath ~/.ssh/%C\n",
    ),
    ("", "ConnectTimeout 1m\nServerAliveInterval=7\nServerAliveCountMax 9\nAddressFamily inet6\nBindAddress ::1\n"),
    (
        "",
        "PreferredAuthentications keyboard-interactive,publickey\nChallengeResponseAuthentication no\nRequiredRSASize 3072\n",
    ),
    (
        "",
        "PubkeyAuthentication no\nPasswordAuthentication no\nGSSAPIAuthentication yes\nForwardAgent /agent\nIdentityAgent /own\n",
    ),
    (
        "",
        "Ciphers -aes*-gcm@openssh.com\nMACs hmac-sha2-512\nKexAlgorithms ecdh-sha2-nistp384,curve25519-sha256\nHostKeyAlgorithms +ssh-rsa\n",
    ),
    ("-o User=opt -p 2222 -i /etc/passwd", "User file\nPort 1\nIdentityFile ~/second\n"),
    (
        "-o IdentitiesOnly=yes -oUserKnownHostsFile=/k -o 'CertificateFile \"/c 1\"' -o HostKeyAlias=a",
        "IdentitiesOnly no\n",
    ),
    (
        "-o ServerAliveInterval=60 -o ServerAliveCountMax=10 -o ServerAliveCountMax=1 -4 -b 127.0.0.1",
        "ServerAliveInterval 1\n",
    ),
    ("-J gate -o IdentityFile=~/only-last", "Host web1\n ProxyJump other\nHost gate\n User g\n"),
    ("-o ProxyCommand=none -o PasswordAuthentication=no -o PreferredAuthentications=publickey", "ProxyJump gate\n"),
    (
        "-o HostName=real.prod -l deploy",
        "Match host *.prod user deploy\n Port 4\nHost real.prod\n IdentityFile ~/r\nMatch final\n",
    ),
    (
        "-C -o ControlMaster=auto -o ControlPersist=60s -o ControlPath=/tmp/%r@%h:%p -c aes256-ctr -R 3128:proxy:3128",
        "",
    ),
    ("-F @DIR/part-1 -o SetEnv=A=1", "Port 1\n"),
];

const INCLUDED: [(&str, &str); 3] = [
    ("part-1", "User ops\nHost web2\n Port 7\n"),
    ("part-2", "IdentityFile ~/part\n"),
    (
        "redhat",
        "Match final all\n Ciphers aes256-gcm@openssh.com,aes256-ctr\n RequiredRSASize 2048\n GSSAPIAuthentication yes\n",
    ),
];

const HOSTS: [&str; 3] = ["web1", "web2", "db.Example.ORG"];

/// The keepalives without a setting.
const ALIVE: (Duration, usize) = (Duration::from_secs(15), 3);

/// The output of `ssh -G`, by keyword.
struct Said(BTreeMap<String, Vec<String>>);

impl Said {
    fn by_ssh(arguments: &[String]) -> Self {
        let ran = Command::new("ssh").arg("-G").args(arguments).output().expect("OpenSSH's client");
        assert!(ran.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&ran.stderr));
        let mut said = BTreeMap::<String, Vec<String>>::new();
        for (keyword, value) in String::from_utf8_lossy(&ran.stdout).lines().filter_map(|line| line.split_once(' ')) {
            said.entry(keyword.to_ascii_lowercase()).or_default().push(value.to_owned());
        }
        Self(said)
    }

    fn all(&self, keyword: &str) -> &[String] {
        self.0.get(keyword).map_or(&[], Vec::as_slice)
    }

    fn one(&self, keyword: &str) -> Option<&str> {
        self.all(keyword).first().map(String::as_str)
    }

    fn is_on(&self, keyword: &str) -> bool {
        matches!(self.one(keyword), Some("yes" | "true"))
    }

    fn number(&self, keyword: &str) -> Option<u64> {
        self.one(keyword)?.parse().ok().filter(|number| *number != 0)
    }

    fn has(&self, keyword: &str, name: &str) -> bool {
        self.one(keyword).is_some_and(|list| list.split(',').any(|listed| listed == name))
    }

    /// Returns what `ssh` says about each hop, the first one first. For a jump host, it runs what `ssh` would.
    fn route(file: &Path, arguments: &[String]) -> Vec<Self> {
        let last = Self::by_ssh(&[&["-F".to_owned(), file.display().to_string()], arguments].concat());
        let mut route = match last.one("proxyjump").map(|jumps| jumps.rsplit_once(',').unwrap_or(("", jumps))) {
            None => Vec::new(),
            Some(("", jump)) => Self::route(file, &[format!("ssh://{jump}")]),
            Some((before, jump)) => Self::route(file, &["-J".to_owned(), before.to_owned(), format!("ssh://{jump}")]),
        };
        route.push(last);
        route
    }
}

/// Returns the home folder that `ssh` uses, whatever `HOME` says.
fn home() -> PathBuf {
    let said = Said::by_ssh(&["-F", "/dev/null", "-S", "~/x", "x"].map(str::to_owned));
    Path::new(said.one("controlpath").expect("a path")).parent().expect("a folder").to_owned()
}

fn compare_login(ours: &Hop, ssh: &Said, home: &Path) {
    let path = |text: &str| match text.strip_prefix("~/") {
        Some(rest) => home.join(rest),
        None => PathBuf::from(text.replace("~root", "/root")),
    };
    let paths = |keyword: &str| ssh.all(keyword).iter().map(|text| path(text)).collect::<Vec<_>>();
    let endpoint = ["user", "hostname", "port"].map(|keyword| ssh.one(keyword).expect(keyword).to_owned());
    assert_eq!([ours.user.clone(), ours.host.clone(), ours.port.to_string()], endpoint);
    // No host takes these two types any more.
    let keys = paths("identityfile").into_iter().filter(|key| !key.ends_with("id_dsa") && !key.ends_with("id_xmss"));
    assert_eq!(ours.identities.iter().map(|key| key.path.clone()).collect::<Vec<_>>(), keys.collect::<Vec<_>>());
    assert_eq!((&ours.certificates, ours.identities_only), (&paths("certificatefile"), ssh.is_on("identitiesonly")));
    let files =
        ["userknownhostsfile", "globalknownhostsfile"].map(|keyword| ssh.one(keyword).expect(keyword).split(' '));
    assert_eq!(ours.known_hosts, files.into_iter().flatten().map(path).collect::<Vec<_>>());
    assert_eq!((ours.alias.as_deref(), ours.checks_address), (ssh.one("hostkeyalias"), ssh.is_on("checkhostip")));
    assert_eq!(ours.forwarded_agent.as_deref(), ssh.one("forwardagent").filter(|agent| *agent != "no").map(Path::new));
    assert!(ssh.one("identityagent").is_none_or(|agent| ours.agent == Some(path(agent))));
    for (method, keyword) in [
        ("publickey", "pubkeyauthentication"),
        ("password", "passwordauthentication"),
        ("keyboard-interactive", "kbdinteractiveauthentication"),
        ("gssapi-with-mic", "gssapiauthentication"),
    ] {
        let is_preferred = ssh.one("preferredauthentications").is_none() || ssh.has("preferredauthentications", method);
        assert_eq!(
            ours.methods.contains(&method.parse().expect(method)),
            ssh.is_on(keyword) && is_preferred,
            "{method}"
        );
    }
}

fn compare_options(ours: &Hop, ssh: &Said) {
    let command =
        ssh.one("proxycommand").map(|text| text.replace("%h", &ours.host).replace("%p", &ours.port.to_string()));
    assert_eq!((&ours.command, ours.bind_address.as_deref()), (&command, ssh.one("bindaddress")));
    assert_eq!(ours.ssh.control_path.as_deref(), ssh.one("controlpath").map(Path::new));
    assert_eq!(ours.timeout.as_secs(), ssh.number("connecttimeout").unwrap_or(20));
    assert_eq!(ours.alive.0.as_secs(), ssh.number("serveraliveinterval").unwrap_or(ALIVE.0.as_secs()));
    assert_eq!(Some(ours.alive.1 as u64), ssh.number("serveralivecountmax"));
    assert_eq!(Some(ours.algorithms.rsa_bits.unwrap_or(1024) as u64), ssh.number("requiredrsasize"));
    let family = format!("{:?}", ours.family).replace("Any", "any").replace("V4", "inet").replace("V6", "inet6");
    assert_eq!(Some(family.as_str()), ssh.one("addressfamily"));
    assert_eq!(
        ours.environment.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>(),
        ssh.all("setenv")
    );
    let offer = ours.algorithms.offer(Algorithms::host_keys(), false).expect("an offer");
    let offered = [names(&offer.cipher), names(&offer.mac), names(&offer.kex), names(&offer.key)];
    let probes = [
        ("ciphers", ["aes256-gcm@openssh.com", "aes128-ctr"]),
        ("macs", ["hmac-sha2-256", "hmac-sha2-512"]),
        ("kexalgorithms", ["ecdh-sha2-nistp256", "ecdh-sha2-nistp384"]),
        ("hostkeyalgorithms", ["ssh-rsa", "ssh-ed25519"]),
    ];
    for (offered, (keyword, probes)) in offered.iter().zip(probes) {
        assert_eq!(probes.map(|name| offered.contains(&name)), probes.map(|name| ssh.has(keyword, name)), "{keyword}");
    }
}

fn names<N: AsRef<str>>(algorithms: &[N]) -> Vec<&str> {
    algorithms.iter().map(AsRef::as_ref).collect()
}

#[test]
fn files_and_options_mean_what_they_mean_to_ssh() {
    let (folder, home) = (tempfile::tempdir().expect("a directory"), home());
    let placed = |text: &str| text.replace("@DIR", &folder.path().display().to_string());
    let file = folder.path().join("config");
    for (name, text) in INCLUDED {
        std::fs::write(folder.path().join(name), text).expect("a file");
    }
    for (options, text) in CONFIGURATIONS {
        std::fs::write(&file, placed(text)).expect("a file");
        let resolver = Resolver::new(Machine::new(home.clone()), Some(file.clone()), Vec::new(), ALIVE);
        let ssh_arguments = vec![SshArgumentText { origin: "options".to_owned(), text: placed(options) }];
        let login = LoginOptions { ssh_arguments, ..LoginOptions::default() };
        for host in HOSTS {
            let ours = resolver.routes(&target(host), &login).expect(text).all.remove(0);
            let arguments = shlex::split(&format!("{} {host}", placed(options))).expect("words");
            let ssh = Said::route(&file, &arguments);
            let compared = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
                assert_eq!(ours.len(), ssh.len());
                for (ours, ssh) in ours.iter().zip(&ssh) {
                    compare_login(ours, ssh, &home);
                    compare_options(ours, ssh);
                }
            }));
            assert!(compared.is_ok(), "ssh {options} {host}\n{text}");
        }
    }
}
