use std::path::Path;
use std::process::{Child, Command};
use std::sync::Arc;

use crate::remote::RemoteHost;
use crate::transport::LocalSession;

use super::*;

/// This machine, with a program that has etcd's mark and only sleeps.
struct Bench {
    folder: tempfile::TempDir,
    probe: Probe,
}

impl Bench {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let text =
            "cp /bin/sleep etcd && printf 'go.etcd.io/etcd/server/v3/etcdmain.Main\\0' >>etcd && cp /bin/sleep other";
        assert!(Command::new("sh").args(["-c", text]).current_dir(folder.path()).status().unwrap().success());
        Self { folder, probe: Probe::new(RemoteHost::new(Arc::new(LocalSession::new("h1")))) }
    }

    fn folder(&self) -> String {
        self.folder.path().canonicalize().unwrap().to_str().unwrap().to_owned()
    }

    fn at(&self, name: &str) -> String {
        format!("{}/{name}", self.folder())
    }

    fn path(&self, name: &str) -> RemotePath {
        RemotePath::from_absolute(&self.at(name)).unwrap()
    }

    /// Starts a command, with `$D` replaced by the folder, and waits until that program runs in it or below it.
    fn start(&self, command: &[&str], program: &str) -> Running {
        let words: Vec<String> = command.iter().map(|word| word.replace("$D", &self.folder())).collect();
        let (first, rest) = words.split_first().unwrap();
        let path = format!("{}:/usr/bin:/bin", self.folder());
        let child = Command::new(first).args(rest).env("PATH", path).spawn().unwrap();
        let program = self.at(program);
        let runs =
            |pid: &str| std::fs::read_link(format!("/proc/{pid}/exe")).is_ok_and(|exe| exe == Path::new(&program));
        for _ in 0..1000 {
            let below = std::fs::read_to_string(format!("/proc/{0}/task/{0}/children", child.id())).unwrap_or_default();
            if runs(&child.id().to_string()) || below.split_whitespace().any(runs) {
                break;
            }
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        Running(child)
    }

    /// Returns what is found if the unit's command names that program, and whether the etcd process is the unit's own.
    async fn find(&self, command: &[&str], program: &str) -> (Found, Option<bool>) {
        let running = self.start(command, program);
        let main = running.0.id();
        let by = command.first().unwrap().replace("$D", &self.folder());
        let found = look(&self.probe, main, "", &by).await.unwrap();
        let own = match &found {
            Found::Launched { pid, .. } | Found::Apart { pid } => Some(*pid == main),
            Found::None | Found::Itself { .. } => None,
        };
        (found, own)
    }
}

/// Ends with the test, along with what it has started.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let below = std::fs::read_to_string(format!("/proc/{0}/task/{0}/children", self.0.id())).unwrap_or_default();
        for pid in below.split_whitespace() {
            Command::new("kill").arg(pid).status().unwrap();
        }
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

#[tokio::test]
async fn etcd_is_recognized_by_its_process_and_started_path() {
    let bench = Bench::new();
    std::os::unix::fs::symlink("etcd", bench.at("current")).unwrap();
    for (command, path) in [(["$D/etcd", "60"], "etcd"), (["$D/current", "60"], "current")] {
        let (found, _) = bench.find(&command, "etcd").await;
        assert_eq!(found, Found::Itself { path: bench.path(path) });
    }
    // Started by a shell that is replaced by it: by full path, by a link, by name alone, with variables before it.
    for (text, path) in [
        ("exec $D/etcd 60", "etcd"),
        ("exec $D/current 60", "current"),
        ("exec etcd 60", "etcd"),
        ("cd $D && exec ./etcd 60", "etcd"),
        ("GOMAXPROCS=$(nproc) exec env A=1 $D/etcd 60", "etcd"),
    ] {
        let (found, own) = bench.find(&["/bin/sh", "-c", text], "etcd").await;
        let Found::Launched { path: found, by_script: false, .. } = found else { panic!("{text}: {found:?}") };
        assert_eq!((found, own), (bench.path(path), Some(true)), "{text}");
    }
}

#[tokio::test]
async fn a_parent_process_is_not_taken_for_etcd() {
    let bench = Bench::new();
    for command in [&["/usr/bin/timeout", "0", "$D/etcd", "60"][..], &["/bin/sh", "-c", "$D/etcd 60; true"]] {
        let (found, own) = bench.find(command, "etcd").await;
        let Found::Launched { path, .. } = found else { panic!("{command:?}: {found:?}") };
        assert_eq!((path, own), (bench.path("etcd"), Some(false)), "{command:?}");
    }
    let (found, _) = bench.find(&["/usr/bin/timeout", "0", "$D/other", "60"], "other").await;
    assert_eq!(found, Found::None);
    assert!(
        not_etcd("etcd.service", 7, "/usr/bin/docker")
            .starts_with("etcd.service runs /usr/bin/docker (process 7), which is not etcd")
    );
}

#[tokio::test]
async fn a_replaced_program_still_belongs_to_its_unit() {
    let bench = Bench::new();
    let running = bench.start(&["$D/etcd", "60"], "etcd");
    let (id, by) = (running.0.id(), bench.at("etcd"));
    let itself = Found::Itself { path: bench.path("etcd") };
    let replace = "cp etcd new && mv new etcd";
    assert!(Command::new("sh").args(["-c", replace]).current_dir(bench.folder.path()).status().unwrap().success());
    assert_eq!(look(&bench.probe, id, "", &by).await.unwrap(), itself);
    std::fs::remove_file(&by).unwrap();
    assert_eq!(look(&bench.probe, id, "", &by).await.unwrap(), itself);
}

#[tokio::test]
async fn a_script_that_starts_etcd_is_distinguished_from_a_program() {
    let bench = Bench::new();
    crate::program::install(
        "/dev/stdin",
        Path::new(&bench.at("start")),
        &format!("#!/bin/sh\nexec {} 60\n", bench.at("etcd")),
    );
    let (found, own) = bench.find(&["$D/start"], "etcd").await;
    assert!(matches!(&found, Found::Launched { by_script: true, .. }) && own == Some(true), "{found:?}");
}
