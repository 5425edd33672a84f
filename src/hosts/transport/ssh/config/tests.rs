//! Tests with whole files: the settings for a host, compared with those of `ssh -G`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use super::*;

/// Creates a `~/.ssh` with these files.
fn home(files: &[(&str, &str)]) -> tempfile::TempDir {
    let dir = tempfile::tempdir().expect("a directory");
    fs::create_dir(dir.path().join(".ssh")).expect("a directory");
    for (name, text) in files {
        let path = dir.path().join(".ssh").join(name);
        fs::write(&path, text).expect("a file");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("a mode");
    }
    dir
}

fn read(home: &Path) -> Result<Files, String> {
    Files::read(Some(&home.join(".ssh/config")), home)
}

fn host(text: &str, name: &str) -> Result<HostConfig, String> {
    let home = home(&[("config", text)]);
    read(home.path())?.host(name)
}

#[test]
fn the_first_setting_wins_and_key_files_accumulate() {
    let text = "IdentityFile ~/a\nHost etcd*,x !etcd9\n  User ops\nHost etcd* !etcd9\n  User=root\n  Port 2222\n  IdentityFile \"~/b c\"\n\
                Host *\n  Port 1\n  User nobody\n  ConnectTimeout 1m\n  ServerAliveInterval=7\n  ServerAliveCountMax 2\n";
    let config = host(text, "etcd1").expect("well formed");
    assert_eq!((config.user.as_deref(), config.port), (Some("root"), Some(2222)));
    let files: Vec<_> = config.identities.iter().map(|(word, _)| word.as_str()).collect();
    assert_eq!(files, ["~/a", "~/b c"]);
    assert_eq!(config.connect_timeout, Some(Duration::from_secs(60)));
    assert_eq!((config.alive_interval, config.alive_count), (Some(Duration::from_secs(7)), Some(2)));
    let config = host(text, "etcd9").expect("well formed");
    assert_eq!((config.user.as_deref(), config.port), (Some("nobody"), Some(1)));
}

#[test]
fn includes_stay_under_the_host_line_above_them() {
    let home = home(&[
        ("config", "Host etcd1\n  Include part-*\nHost *\n  Port 9\n"),
        ("part-1", "User ops\nHost etcd2\n  Port 7\n"),
        ("part-2", "Port 5\n"),
    ]);
    let files = read(home.path()).expect("well formed");
    let one = files.host("etcd1").expect("well formed");
    assert_eq!((one.user.as_deref(), one.port), (Some("ops"), Some(5)));
    let two = files.host("etcd2").expect("well formed");
    assert_eq!((two.user.as_deref(), two.port), (None, Some(9)));
}

#[test]
fn refuses_unsupported_ssh_options_by_name_and_line() {
    for (line, name) in [
        ("ProxyCommand nc %h %p", "ProxyJump HOST"),
        ("ProxyCommand ssh -i key -W %h:%p bastion", "`-i`"),
        ("RefuseConnection \"moved\"", "refuseconnection"),
        ("CanonicalizeHostname yes", "canonicalizehostname"),
        ("KnownHostsCommand /bin/x", "knownhostscommand"),
        ("PKCS11Provider ./evil.so", "pkcs11provider"),
        ("SecurityKeyProvider ./evil.so", "securitykeyprovider"),
        ("RevokedHostKeys /etc/revoked", "revokedhostkeys"),
        ("BindAddress 10.0.0.1", "bindaddress"),
        ("AddressFamily inet5", "any, inet or inet6"),
        ("NoHostAuthenticationForLocalhost yes", "nohostauthenticationforlocalhost"),
        ("Match exec \"touch /tmp/p\"", "Match"),
        ("Match host x", "Match"),
        ("Ciphers 3des-cbc", "3des-cbc"),
        ("Ciphers none", "none"),
        ("HostKeyAlgorithms +ssh-dss", "ssh-dss"),
        ("MACs hmac-md5", "hmac-md5"),
        ("Prot 22", "did you mean port"),
        ("Port 0", "1 to 65535"),
        ("Port", "without a value"),
        ("User \"ops", "quote"),
        ("IdentitiesOnly maybe", "yes or no"),
    ] {
        let error = host(&format!("# first\n{line}\n"), "etcd1").expect_err(line);
        assert!(error.contains("config:2: ") && error.contains(name), "{line}: {error}");
    }
}

#[test]
fn settings_that_trust_any_host_key_are_named_and_not_obeyed() {
    for (line, name) in [
        ("StrictHostKeyChecking no", "StrictHostKeyChecking no"),
        ("StrictHostKeyChecking off", "StrictHostKeyChecking off"),
        ("StrictHostKeyChecking accept-new", "StrictHostKeyChecking accept-new"),
        ("UserKnownHostsFile /dev/null", "userknownhostsfile /dev/null"),
        ("GlobalKnownHostsFile /dev/null", "globalknownhostsfile /dev/null"),
        ("ProxyCommand ssh -o StrictHostKeyChecking=no -W %h:%p bastion", "-o StrictHostKeyChecking"),
    ] {
        let config = host(&format!("# first\n{line}\n"), "etcd1").expect(line);
        let [warning] = config.warnings.as_slice() else { panic!("{line}: {:?}", config.warnings) };
        assert!(warning.contains("config:2: ") && warning.contains(&format!("{name} has no effect")), "{warning}");
        assert!(config.user_known_hosts.is_none() && config.global_known_hosts.is_none(), "{line}");
    }
}

#[test]
fn ssh_options_for_other_hosts_are_ignored() {
    for text in [
        "Host other\n  ProxyCommand nc %h %p\nHost *\n",
        "ProxyCommand none\nHost *\n  ProxyCommand nc %h %p\n",
        "ProxyJump bastion\nProxyCommand nc %h %p\n",
        "StrictHostKeyChecking ask\nStrictHostKeyChecking no\n",
        "CanonicalizeHostname no\nKnownHostsCommand none\n",
        "ForwardAgent yes\nControlMaster auto\nControlPath /tmp/%C\nLogLevel DEBUG\nHashKnownHosts yes\nVisualHostKey yes\nCompression yes\n",
        "IgnoreUnknown UseKey*,Foo\nUseKeychain2 yes\nFoo bar\n",
        "Match all\n  Port 22\n",
        "GSSAPIAuthentication yes\nGSSAPIDelegateCredentials no\n",
        "Ciphers -3des-cbc\n",
        "KexAlgorithms -diffie-hellman-group14-sha1,diffie-hellman-group1-sha1\n",
        "ChallengeResponseAuthentication no\nProtocol 2\nGSSAPITrustDNS no\nGSSAPIKeyExchange yes\nKeepAlive yes\nUseRoaming no\nWarnWeakCrypto no\n",
    ] {
        assert!(host(text, "etcd1").is_ok(), "{text}");
    }
    // ProxyCommand none comes first, so a later ProxyJump does not count (readconf.c).
    assert_eq!(host("ProxyCommand none\nProxyJump bastion\n", "x").expect("well formed").jump, Some(Vec::new()));
}

#[test]
fn a_proxy_command_through_ssh_is_a_jump_host_and_the_first_of_both_wins() {
    let jump = |text: &str| host(text, "etcd1").expect("well formed").jump;
    assert_eq!(
        jump("ProxyCommand ssh -q -W %h:%p ops@bastion\nProxyJump other\n"),
        Some(vec!["ops@bastion".to_owned()])
    );
    assert_eq!(jump("ProxyJump other\nProxyCommand ssh -W %h:%p bastion\n"), Some(vec!["other".to_owned()]));
}

#[test]
fn every_directive_of_the_ssh_of_this_machine_is_known() {
    // Each directive is a string in the program; a word that is not a directive is refused by name.
    let Ok(program) = fs::read("/usr/bin/ssh") else { return };
    let is_letter = |byte: &u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    let words = program.split(|byte| !is_letter(byte)).filter(|word| (4..=34).contains(&word.len()));
    let words: std::collections::BTreeSet<&str> = words.filter_map(|word| std::str::from_utf8(word).ok()).collect();
    let options: Vec<String> = words
        .into_iter()
        // These are not settings, and are read before them.
        .filter(|word| !matches!(*word, "host" | "include" | "match") && directive::treatment(word).is_none())
        .map(|word| format!("{word} yes"))
        .collect();
    let home = home(&[("config", &options.join("\n"))]);
    let Ok(ran) = Command::new("ssh").args(["-G", "-F"]).arg(home.path().join(".ssh/config")).arg("x").output() else {
        return;
    };
    let said = String::from_utf8_lossy(&ran.stderr).into_owned();
    let unknown = said.matches("Bad configuration option").count();
    assert!(unknown > 0 && unknown == options.len(), "{unknown} of {} are none:\n{said}", options.len());
}

#[test]
fn reports_what_it_skips() {
    let config =
        host("SendEnv *\nSetEnv LD_PRELOAD=/x\nKexAlgorithms curve25519-sha256\n", "etcd1").expect("well formed");
    assert_eq!(config.warnings.len(), 3);
    assert!(config.warnings[0].contains("config:1: sendenv is not used"), "{:?}", config.warnings);
    let debian =
        host("SendEnv LANG LC_*\nHashKnownHosts yes\nGSSAPIAuthentication yes\n", "etcd1").expect("well formed");
    assert!(debian.warnings.is_empty(), "{:?}", debian.warnings);
}

#[test]
fn refuses_a_missing_file_or_one_that_others_can_write() {
    let home = home(&[("config", "Port 1\n"), ("large", &"# x\n".repeat(300_000))]);
    let path = home.path().join(".ssh/config");
    let change = |mode| fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("a mode");
    for mode in [0o620, 0o602] {
        change(mode);
        assert!(Files::read(None, home.path()).expect_err("untrusted").contains("others may write it"));
    }
    assert!(read(home.path()).expect_err("untrusted").contains("others may write it"));
    // A checkout made with umask 002, named by the operator.
    change(0o664);
    assert!(read(home.path()).is_ok() && Files::read(Some(Path::new("/dev/null")), home.path()).is_ok());
    for (name, why) in [("large", "larger than"), ("", "not a regular file"), ("missing", "No such file")] {
        let error = Files::read(Some(&home.path().join(".ssh").join(name)), home.path()).expect_err(name);
        assert!(error.contains(why), "{error}");
    }
    assert!(Files::read(Some(Path::new("none")), home.path()).is_ok());
}

#[test]
fn refuses_cyclic_includes() {
    let home = home(&[("config", "Include config\n")]);
    let error = read(home.path()).expect_err("a circle");
    assert!(error.contains("include each other") && error.contains("config:1"), "{error}");
}

#[test]
fn tokens_and_the_home_directory_are_expanded() {
    let tokens = Tokens {
        home: Path::new("/home/ops"),
        local_user: "me",
        name: "n",
        host: "h",
        port: 22,
        user: "r",
        alias: None,
    };
    assert_eq!(tokens.path("~/.ssh/%r@%h-%u%%").map(|p| p.display().to_string()), Ok("/home/ops/.ssh/r@h-me%".into()));
    assert_eq!(tokens.expand("%d/%n:%p").as_deref(), Ok("/home/ops/n:22"));
    let named = Tokens { alias: Some("k"), ..tokens.clone() };
    assert_eq!((named.expand("%k").as_deref(), tokens.expand("%k").as_deref()), (Ok("k"), Ok("n")));
    let path = std::env::var("PATH").expect("a path");
    assert_eq!(tokens.expand("${PATH}/%h"), Ok(format!("{path}/h")));
    for bad in ["%x", "%", "${NOT_SET_ANYWHERE}/x", "${PATH"] {
        assert!(tokens.expand(bad).is_err(), "{bad}");
    }
    assert!(tokens.path("~root/x").is_err());
}

/// Returns the values of a keyword in the output of `ssh -G`.
fn value<'a>(output: &'a str, keyword: &str) -> Vec<&'a str> {
    output.lines().filter_map(|l| l.strip_prefix(keyword)?.strip_prefix(' ')).collect()
}

#[test]
fn ssh_itself_reads_the_files_the_same_way() {
    let text = "# comment\nHost etcd1 etcd2\n\tUser = ops\n  IdentityFile ~/.ssh/one\nHost !etcd2 etcd*\n  Port=2222\n  ProxyJump ops@bastion:2200,inner\n\
                Host *\n  User \"nobody\"\n  Port 2200\n  IdentityFile '~/.ssh/t w o'\n  HostName %h.example.org\n  HostKeyAlias alias-x # why\n\
                  ServerAliveInterval 1m\n  ServerAliveCountMax 4\n  ConnectTimeout 1h\n  IdentitiesOnly yes\n  Include extra\n\
                Host nowhere\n  Port 1\n";
    let home = home(&[("config", text), ("extra", "UserKnownHostsFile /etc/kh1 /etc/kh2\nHost etcd3\n  User third\n")]);
    // `ssh` looks for relative includes in the home directory of the password file, so the test gives the full path.
    let config = home.path().join(".ssh/config");
    let include = format!("Include {}", home.path().join(".ssh/extra").display());
    fs::write(&config, text.replace("Include extra", &include)).expect("a file");
    let files = read(home.path()).expect("well formed");
    for name in ["etcd1", "etcd2", "etcd3", "other"] {
        let Ok(output) = Command::new("ssh").arg("-G").arg("-F").arg(&config).arg(name).output() else {
            return; // no OpenSSH on this machine
        };
        let said = String::from_utf8(output.stdout).expect("text");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let ours = files.host(name).expect("well formed");
        assert_eq!(value(&said, "user"), [ours.user.as_deref().unwrap_or_default()], "{name}");
        assert_eq!(value(&said, "port"), [ours.port.unwrap_or(22).to_string()], "{name}");
        assert_eq!(
            value(&said, "identityfile"),
            ours.identities.iter().map(|(w, _)| w.as_str()).collect::<Vec<_>>(),
            "{name}"
        );
        assert_eq!(value(&said, "proxyjump"), ours.jump.map(|j| j.join(",")).into_iter().collect::<Vec<_>>(), "{name}");
        assert_eq!(value(&said, "hostkeyalias"), [ours.host_key_alias.map(|(w, _)| w).unwrap_or_default()], "{name}");
        let seconds = |d: Option<Duration>| d.map(|d| d.as_secs().to_string()).unwrap_or_default();
        assert_eq!(value(&said, "serveraliveinterval"), [seconds(ours.alive_interval)], "{name}");
        assert_eq!(value(&said, "connecttimeout"), [seconds(ours.connect_timeout)], "{name}");
        assert_eq!(value(&said, "serveralivecountmax"), [ours.alive_count.unwrap_or(3).to_string()], "{name}");
        assert_eq!(
            value(&said, "identitiesonly"),
            [if ours.identities_only == Some(true) { "yes" } else { "no" }],
            "{name}"
        );
        assert_eq!(value(&said, "hostname"), [format!("{name}.example.org")], "{name}");
        let known: Vec<_> = ours.user_known_hosts.into_iter().flatten().map(|(w, _)| w).collect();
        assert_eq!(value(&said, "userknownhostsfile"), [known.join(" ")], "{name}");
    }
}
