//! su, and sudo with an operator's own program and options, with the test's own programs.

use std::time::Duration;

use secrecy::SecretString;

use super::Bench;
use crate::remote::{Become, BecomeCommand, BecomeMethod, Probe, RemoteError, RunOptions};

/// Asks like su, unless the user is `free`. Writes down its options, and each password that it reads.
const SU: &str = r#"#!/bin/sh
while [ "$2" != -c ]; do echo "option $1" >>"$0.log"; shift; done
if [ "$1" != free ]; then
    case $LC_ALL in C) printf 'Password: ' ;; *) printf 'Mot de passe : ' ;; esac >&2
    IFS= read -r word && echo "read $word" >>"$0.log"
    [ "$word" = "open sesame" ] || { echo "su: Authentication failure" >&2; exit 1; }
fi
BECAME=$1 exec /bin/sh -c "$3"
"#;

/// Writes down its options, and gives the command to a shell as `sudo -i` does: with all but `$` escaped.
const SUDO: &str = r#"#!/bin/sh
while [ "$1" != -u ]; do
    case $1 in -p) printf %s "$2" >&2; read -r word; shift ;; *) echo "option $1" >>"$0.log" ;; esac
    shift
done
export BECAME="$2"; shift 2
for word; do line="$line $(printf %s "$word" | sed 's/[^A-Za-z0-9_$-]/\\&/g')"; done
exec /bin/sh -c "$line"
"#;

fn bench() -> Bench {
    let bench = Bench::new();
    bench.program("su", SU);
    bench.program("sudo", SUDO);
    bench
}

fn su() -> BecomeCommand {
    BecomeCommand { method: BecomeMethod::Su, ..BecomeCommand::default() }
}

/// Returns what a command prints: the user, the folder if it is `/`, and its input.
async fn who(bench: &Bench, by: BecomeCommand, user: &str, password: Option<&str>) -> Result<String, RemoteError> {
    let to = Become { user: user.to_owned(), password: password.map(SecretString::from) };
    let probe = Probe::new(bench.with_programs().acting_as(Some(to)).becoming_by(by).staying(true));
    let options = RunOptions { stdin: Some(b"input".to_vec()), alone: true, ..RunOptions::default() };
    let ran = probe.run_with(&["sh", "-c", r#"echo "$BECAME"; pwd | grep -x /; cat"#], options).await?;
    assert_eq!(ran.stderr, b"");
    Ok(String::from_utf8(ran.stdout).unwrap())
}

fn log(bench: &Bench, program: &str) -> String {
    std::fs::read_to_string(bench.local(&format!("bin/{program}.log"))).unwrap_or_default()
}

#[tokio::test]
async fn su_gets_the_password_only_if_it_asks() {
    for (user, password, read) in
        [("root", Some("open sesame"), "read open sesame\n"), ("free", Some("open sesame"), ""), ("free", None, "")]
    {
        let bench = bench();
        assert_eq!(who(&bench, su(), user, password).await.unwrap(), format!("{user}\ninput"));
        assert_eq!(log(&bench, "su"), read);
    }
}

#[tokio::test]
async fn su_gets_a_wrong_password_once_and_nothing_in_place_of_a_missing_one() {
    for (password, why, read) in [(Some("wrong"), "password", "read wrong\n"), (None, "a password is required", "")] {
        let bench = bench();
        let error = who(&bench, su(), "root", password).await.unwrap_err();
        assert!(error.is_refused_become() && error.to_string().contains(why), "{error}");
        assert_eq!(log(&bench, "su"), read);
    }
}

#[tokio::test]
async fn su_may_have_its_own_program_options_and_language() {
    let bench = bench();
    let (exe, flags) = (Some("LC_ALL= su -".to_owned()), Some("-s '/bin/my sh'".to_owned()));
    let by = BecomeCommand { exe, flags, prompts: vec!["Heslo".to_owned(), "Mot de passe".to_owned()], ..su() };
    assert_eq!(who(&bench, by, "it's me", Some("open sesame")).await.unwrap(), "it's me\ninput");
    assert_eq!(log(&bench, "su"), "option -\noption -s\noption /bin/my sh\nread open sesame\n");
    let unclosed = BecomeCommand { flags: Some("'".to_owned()), ..su() };
    for refused in [who(&bench, su(), "-s", None).await, who(&bench, unclosed, "root", None).await] {
        assert!(matches!(refused, Err(RemoteError::Refused { .. })), "{refused:?}");
    }
}

#[tokio::test]
async fn sudo_with_own_options_never_waits_for_a_terminal() {
    for (flags, password, options) in [
        ("-i", None, "-i -n"),
        ("-i", Some("open sesame"), "-i -S"),
        ("-HSn -n --non-interactive --stdin -gadmin", Some("open sesame"), "-HS --stdin -gadmin"),
    ] {
        let bench = bench();
        let by = BecomeCommand { flags: Some(flags.to_owned()), folder: Some("/".to_owned()), ..Default::default() };
        assert_eq!(who(&bench, by, "etcd", password).await.unwrap(), "etcd\n/\ninput");
        assert_eq!(log(&bench, "sudo").replace("option ", "").lines().collect::<Vec<_>>().join(" "), options);
    }
}

#[tokio::test]
async fn marked_commands_are_ended_unless_a_unit_is_not_simply_running() {
    let bench = Bench::new();
    let host = bench.host().marking(true);
    let (probe, started) = (Probe::new(host.clone()), bench.local("started"));
    let line = format!("touch {}; sleep 20; echo too late", started.display());
    let (argv, options) = (["sh", "-c", &line], RunOptions { alone: true, ..RunOptions::default() });
    let end = async {
        while !started.exists() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        assert!(bench.host().marking(true).end_marked(&[]).await.unwrap(), "another task's mark finds nothing");
        assert!(!host.end_marked(&["quorate-no-such.service".to_owned()]).await.unwrap());
        assert!(host.end_marked(&[]).await.unwrap());
    };
    let (ran, ()) = tokio::join!(probe.run_with(&argv, options), end);
    let ran = ran.unwrap();
    assert_eq!((ran.rc, ran.stdout.as_slice()), (137, b"".as_slice()));
}
