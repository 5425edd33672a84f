//! An operator's command gives the same result in the resident loader as in a session of its own.

use std::io::Read as _;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use super::Bench;
use super::resident::{Connection, connection};
use crate::remote::{Probe, Ran, RunOptions};
use crate::transport::LateOutput;

fn operators() -> RunOptions {
    RunOptions { alone: true, ..RunOptions::default() }
}

/// A place with process IDs of its own. On a busy machine, a loader ends for every new process that it sees.
struct Quiet(Child);

impl Quiet {
    fn new() -> (Self, Arc<Connection>, Probe) {
        let (connection, host) = connection();
        // Its first process takes in what is left behind. A user who is not root needs a place with users of its own as well.
        let user: &[&str] = if rustix::process::geteuid().is_root() { &[] } else { &["--map-root-user"] };
        let first = "echo; sleep 600 & wait";
        let mut command = Command::new("unshare");
        command.args(user).args(["--pid", "--fork", "--kill-child", "--mount-proc", "/bin/sh", "-c", first]);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        // It has begun when it prints its line.
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        let of = format!("/proc/{}/ns", child.id());
        let user = if user.is_empty() { String::new() } else { format!("--user={of}/user --preserve-credentials") };
        let inside = format!("nsenter {user} --wd=\"$PWD\" --mount={of}/mnt --pid={of}/pid_for_children");
        *connection.inside.lock().unwrap() = Some(inside);
        (Self(child), connection, Probe::new(host))
    }

    /// Returns such a place in which a resident loader runs.
    async fn begun() -> (Self, Arc<Connection>, Probe) {
        let (quiet, connection, probe) = Self::new();
        for _ in 0..2 {
            probe.run(&["true"]).await.unwrap();
        }
        (quiet, connection, probe)
    }
}

impl Drop for Quiet {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

async fn shell(probe: &Probe, text: &str) -> Ran {
    probe.run_with(&["/bin/sh", "-c", text], operators()).await.unwrap()
}

#[tokio::test]
async fn the_result_is_the_same_as_in_a_session_of_its_own() {
    let bench = Bench::new();
    std::fs::write(bench.local("no program"), "text").unwrap();
    super::install("/dev/stdin", &bench.local("no first line"), "echo \"$0\" ran; exit 4\n");
    let (_quiet, connection, probe) = Quiet::begun().await;
    let alone = bench.probe();
    let file = |name: &str| bench.at(name).as_str().to_owned();
    let (plain, headless, folder) = (file("no program"), file("no first line"), file(""));
    let words: &[&[&str]] = &[
        &["echo", "one  two", "it's", "$HOME"],
        &["printf", "a\\000b\\377\\n\\n"],
        &["nosuchprogram"],
        &[&plain],
        &[&headless, "word"],
        &[&folder],
        &["/bin/sh", "-c", "echo out; echo err >&2; exit 7"],
        &["/bin/sh", "-c", "kill -KILL $$"],
        &["/bin/sh", "-c", "kill -SEGV $$"],
        &["/bin/sh", "-c", "kill 0; sleep 5"],
        &["/bin/sh", "-c", "(sleep 0.3; echo late; echo late >&2) & echo mine"],
        &["/bin/sh", "-c", "cat; umask; ulimit -a; pwd; grep -E 'Sig(Ign|Cgt|Blk)' /proc/self/status"],
        &["/bin/sh", "-c", "env | grep -vE '^(_|SHLVL|OLDPWD)=' | sort"],
        &["head", "-c", "3000000", "/dev/zero"],
        &["/bin/sh", "-c", "[ -p /dev/stdout ] && [ -p /dev/stderr ] && echo pipes; echo there >/dev/stderr"],
    ];
    for argv in words {
        let here = probe.run_with(argv, operators()).await.unwrap();
        let there = alone.run_with(argv, operators()).await.unwrap();
        let shown = |ran: &Ran| {
            let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
            (ran.rc, ran.cut, text(&ran.stdout), text(&ran.stderr))
        };
        assert_eq!(shown(&here), shown(&there), "{argv:?}");
    }
    // Here a session of its own may report the end of `timeout` (143).
    let ran = shell(&probe, "trap '' TERM; kill 0; echo after it; exit 3").await;
    assert_eq!((ran.rc, ran.stdout.as_slice()), (3, b"after it\n".as_slice()));
    // Only what left something behind, or sent a signal to its whole group, ended the loader.
    assert_eq!(connection.begun(), 4);
}

#[tokio::test]
async fn operators_commands_use_the_resident_loader_and_leave_nothing_to_each_other() {
    let (_quiet, connection, probe) = Quiet::begun().await;
    for number in 0..50 {
        let ran =
            shell(&probe, &format!("cd /; umask 0; export A=1; echo {number} $B; B=2; export B; exit {number}")).await;
        assert_eq!((ran.rc, ran.stdout), (number, format!("{number}\n").into_bytes()));
    }
    assert_eq!(connection.begun(), 2);
    // Also a process that has closed its output, or that began another one and ended, is seen.
    for text in ["sleep 1 >/dev/null 2>&1 &", "(sleep 0.01; (sleep 0.3; echo late) &) & exec sleep 0.01"] {
        let before = connection.begun();
        let said = shell(&probe, text).await.stdout;
        assert_eq!(said, if text.contains("late") { b"late\n".to_vec() } else { Vec::new() });
        assert_eq!(shell(&probe, "echo next").await.stdout, b"next\n");
        assert_eq!(connection.begun(), before + 1);
    }
}

#[tokio::test]
async fn a_command_sees_what_a_new_login_would_see() {
    let (_quiet, connection, probe) = Quiet::new();
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join(".bashrc");
    std::fs::write(&file, "GREETING=old\n").unwrap();
    let login = format!("HOME={}; export HOME; . ~/.bashrc; export GREETING", home.path().display());
    *connection.first.lock().unwrap() = Some((0, login));
    // The loader only trusts files that are older than itself, to the second in some shells.
    tokio::time::sleep(Duration::from_millis(1100)).await;
    for _ in 0..4 {
        assert_eq!(shell(&probe, "echo $GREETING").await.stdout, b"old\n");
    }
    assert_eq!(connection.begun(), 2);
    shell(&probe, "echo GREETING=new >~/.bashrc").await;
    assert_eq!(shell(&probe, "echo $GREETING").await.stdout, b"new\n");
}

#[tokio::test]
async fn a_long_command_does_not_delay_others() {
    let (_quiet, connection, probe) = Quiet::begun().await;
    let begun = std::time::Instant::now();
    let (slow, ()) = tokio::join!(shell(&probe, "sleep 2; echo slow"), async {
        tokio::time::sleep(Duration::from_millis(100)).await;
        for _ in 0..3 {
            assert!(probe.run(&["true"]).await.unwrap().success());
        }
        assert_eq!(connection.begun(), 5);
    });
    assert_eq!(slow.stdout, b"slow\n");
    assert!(begun.elapsed() < Duration::from_secs(60));
}

#[tokio::test]
async fn a_command_whose_caller_is_gone_ends_with_its_loader() {
    let (_quiet, connection, probe) = Quiet::begun().await;
    let cut = tokio::time::timeout(Duration::from_millis(300), shell(&probe, "sleep 3; echo late")).await;
    assert!(cut.is_err());
    assert_eq!(shell(&probe, "echo again").await.stdout, b"again\n");
    assert_eq!(connection.begun(), 3);
}

#[tokio::test]
async fn a_command_ends_though_its_child_keeps_the_output_open_and_the_child_lives_on() {
    let bench = Bench::new();
    let (_quiet, _, resident) = Quiet::begun().await;
    for (number, probe) in [resident, bench.probe()].into_iter().enumerate() {
        let go = bench.at(&format!("go{number}"));
        let late = LateOutput::default();
        let probe = Probe::new(probe.host().clone().keeping_late_output(Some(late.clone())));
        let ran =
            shell(&probe, &format!("(until [ -e {go} ]; do sleep 0.05; done; echo late) & echo mine; exit 3")).await;
        assert_eq!((ran.rc, ran.stdout.as_slice(), ran.stderr.as_slice()), (3, &b"mine\n"[..], &b""[..]));
        assert_eq!(shell(&probe, "echo next").await.stdout, b"next\n");
        std::fs::write(go.as_str(), "").unwrap();
        let printed = async {
            while late.so_far() != [b"late\n".to_vec(), Vec::new()] {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), printed).await.unwrap();
    }
}
