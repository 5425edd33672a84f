//! Tests with whole files. `route/tests/like_ssh.rs` compares the results with those of `ssh -G`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use proptest::prelude::*;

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
    settings(home.path(), name)
}

fn settings(home: &Path, name: &str) -> Result<HostConfig, String> {
    Wanted { name, files: &[Arc::new(read(home)?)], ..Wanted::default() }.settings(&Machine::new(home.to_owned()))
}

#[test]
fn the_first_setting_wins_and_key_files_accumulate() {
    let text = "IdentityFile ~/a\nHost etcd*,x !etcd9\n  User ops\nHost etcd* !etcd9\n  User=root\n  Port 2222\n  IdentityFile \"~/b c\"\n\
                Host *\n  Port 1\n  User nobody\n  ConnectTimeout 1m\n  ServerAliveInterval=7\n  ServerAliveCountMax 2\n";
    let config = host(text, "etcd1").expect("well formed");
    assert_eq!((config.user.as_deref(), config.port), (Some("root"), Some(2222)));
    let files: Vec<_> = config.identities.iter().flatten().map(|(word, _)| word.as_str()).collect();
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
    let one = settings(home.path(), "etcd1").expect("well formed");
    assert_eq!((one.user.as_deref(), one.port), (Some("ops"), Some(5)));
    let two = settings(home.path(), "etcd2").expect("well formed");
    assert_eq!((two.user.as_deref(), two.port), (None, Some(9)));
}

#[test]
fn refuses_what_ssh_refuses_by_name_and_line() {
    for (line, name) in [
        ("RefuseConnection \"moved\"", "RefuseConnection: moved"),
        ("AddressFamily inet5", "any, inet or inet6"),
        ("Match hots x", "Match hots"),
        ("Match host", "needs a value"),
        ("Match localnetwork 10.0.0.0/33", "expected a network"),
        ("Match exec \"kill -9 $$\"", "ended by"),
        ("ConnectTimeout 99999999999999", "expected a time"),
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
fn settings_that_trust_any_host_key_accept_new_keys_and_hide_no_file() {
    for (text, accepts) in [
        ("StrictHostKeyChecking no", Some(true)),
        ("StrictHostKeyChecking off", Some(true)),
        ("StrictHostKeyChecking accept-new", Some(true)),
        ("StrictHostKeyChecking ask\nStrictHostKeyChecking no", Some(false)),
        ("UserKnownHostsFile /dev/null", None),
        ("GlobalKnownHostsFile /dev/null", None),
    ] {
        let config = host(&format!("{text}\n"), "etcd1").expect(text);
        assert_eq!((config.accepts_new_keys, config.warnings.len()), (accepts, 0), "{text}");
        assert!(config.user_known_hosts.is_none() && config.global_known_hosts.is_none(), "{text}");
    }
    assert!(host("StrictHostKeyChecking yse\n", "etcd1").is_err());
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
}

#[test]
fn the_first_of_proxy_jump_and_proxy_command_wins() {
    let proxy = |text: &str| host(text, "etcd1").expect("well formed").proxy.expect("a proxy");
    assert!(
        matches!(proxy("ProxyCommand nc '%h' %p\nProxyJump other\n"), Proxy::Command((text, _)) if text == "nc '%h' %p")
    );
    assert_eq!(proxy("ProxyJump other\nProxyCommand ssh -W %h:%p bastion\n"), Proxy::Jumps(vec!["other".to_owned()]));
    assert_eq!(proxy("ProxyCommand none\nProxyJump bastion\n"), Proxy::Jumps(Vec::new()));
}

#[test]
fn a_command_runs_once_and_only_if_the_conditions_before_it_hold() {
    let home = home(&[(
        "config",
        "Match host other exec \"echo no >>%d/ran\"\nMatch exec \"echo %n >>%d/ran\"\n  Port 2\nMatch final\n",
    )]);
    assert_eq!(settings(home.path(), "etcd1").expect("well formed").port, Some(2));
    assert_eq!(fs::read_to_string(home.path().join("ran")).expect("a file"), "etcd1\n");
}

#[test]
fn conditions_of_newer_releases_work() {
    for (line, port) in [
        ("Tag blue\nMatch tagged red,bl*", Some(2)),
        ("Match tagged blue", None),
        ("Match localnetwork 127.0.0.0/8,2001:db8::/32", Some(2)),
        ("Match !localnetwork 127.0.0.0/8", None),
        ("Match sessiontype exec host=etcd?", Some(2)),
        ("Match sessiontype shell", None),
        ("Match command rsync*", None),
    ] {
        assert_eq!(host(&format!("{line}\n  Port 2\n"), "etcd1").expect(line).port, port, "{line}");
    }
}

#[test]
fn red_hats_former_name_for_the_size_of_keys_counts() {
    assert_eq!(host("RSAMinSize 2048\nRequiredRSASize 4096\n", "etcd1").expect("well formed").rsa_bits, Some(2048));
}

#[test]
fn a_file_as_people_save_it_reads_like_a_clean_one() {
    let home = home(&[("config", "")]);
    let path = home.path().join(".ssh/config");
    for bytes in
        [&b"\xef\xbb\xbfHost etcd1\r\n\r\n\tPORT = 2\r\n"[..], b"# J\xfcrgen's\nHost etcd1\n Port 2 # f\xfcr etcd"]
    {
        fs::write(&path, bytes).expect("a file");
        assert_eq!(settings(home.path(), "etcd1").expect("well formed").port, Some(2));
    }
    fs::write(&path, b"\xff\xfeH\0o\0").expect("a file");
    assert!(settings(home.path(), "etcd1").expect_err("not text").contains("UTF-16"));
}

proptest! {
    #[test]
    fn any_line_means_the_same_with_other_blanks_and_line_ends(
        keyword in "Host|Match|Port|HostName|User|IdentityFile|ProxyJump|Ciphers|SendEnv|ConnectTimeout|ForwardAgent",
        rest in r#"((host|final|all|user|localnetwork|none|[%$~!*?,=:@/ "'\\{}\[\]-]|[0-9]{1,12}|\PC) ?){0,8}"#,
    ) {
        let read = |text: String| host(&text, "etcd1").ok().map(|config| (config.host, config.user, config.port));
        prop_assert_eq!(read(format!("{keyword} {rest}\n")), read(format!("\r\n\t{}\t{rest}\r\n", keyword.to_uppercase())));
    }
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
    let config = host("RemoteForward 3128 proxy:3128\nRemoteCommand tmux\nTunnel no\nMatch final\n", "etcd1")
        .expect("well formed");
    assert_eq!(config.warnings.len(), 2);
    assert!(config.warnings[0].contains("config:1: remoteforward is not used"), "{:?}", config.warnings);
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
        jump: "",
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
    assert_eq!(tokens.path("~root/x"), Ok("/root/x".into()));
    assert!(tokens.path("~nobody-at-all/x").is_err());
}
