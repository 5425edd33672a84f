//! Python on a host: modules run in it only while the run holds its lock.

use std::process::Command;
use std::time::Duration;

use base64::Engine as _;

use super::Bench;
use crate::remote::{Fence, PythonModule, RemoteError};

/// An archive with the least that Python reads from one, in base64.
fn archive(bench: &Bench) -> String {
    let write = r#"
import sys, zipfile
with zipfile.ZipFile(sys.argv[1], "w") as archive:
    for name in ("ansible/__init__.py", "ansible/module_utils/__init__.py", "ansible/module_utils/basic.py"):
        archive.writestr(name, "")
"#;
    let path = bench.local("archive");
    assert!(Command::new("python3").args(["-c", write]).arg(&path).status().unwrap().success());
    base64::prelude::BASE64_STANDARD.encode(std::fs::read(path).unwrap())
}

#[tokio::test]
async fn a_module_runs_only_while_the_run_holds_its_lock() {
    let bench = Bench::new();
    let data = archive(&bench);
    let fence = Fence { path: bench.at("lock"), run: "run-1".to_owned() };
    let probe = crate::remote::Probe::new(bench.host().fenced(Some(fence)));
    let mut python = probe.python("python3").unwrap();
    let script = format!("open({:?}, 'a').write('x'); print('done')", bench.local("made"));
    let module = PythonModule { archive: "a".to_owned(), script };
    for (lock, holds) in [
        (None, false),
        (Some("run=run-2\nuser=a\n"), false),
        (Some("run=run-1\nuser=a\n"), true),
        (Some("run=run-10\n"), false),
        (Some("run=run-1\n"), true),
    ] {
        lock.into_iter().for_each(|lock| std::fs::write(bench.local("lock"), lock).unwrap());
        let data = python.lacks("a").then_some(data.as_str());
        let ran = python.run(&probe, &module, data, Duration::from_secs(30)).await;
        match ran {
            Ok(Some(ran)) => assert_eq!((holds, ran.stdout.as_slice()), (true, b"done\n".as_slice()), "{lock:?}"),
            Err(RemoteError::Fenced { run, .. }) => assert_eq!((holds, run.as_str()), (false, "run-1"), "{lock:?}"),
            other => panic!("{lock:?}: {other:?}"),
        }
    }
    assert_eq!(std::fs::read_to_string(bench.local("made")).unwrap(), "xx");
}
