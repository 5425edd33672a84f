use crate::tests::Bench;

use super::*;

/// Keeps the words of its calls, and installs nothing.
const RECORDS: &str = "#!/bin/sh\necho \"${0##*/} $*\" >>\"${0%/*}/../calls\"\necho 'Reading state information...'\n";
const CACHE: &str = "#!/bin/sh\nprintf 'one:\\n  Candidate: 2.0\\n  Version table:\\n     2.0 500\\n'\n";

fn bench() -> Bench {
    let bench = Bench::new();
    for name in ["apt-get", "aptitude", "apt-mark", "dpkg-query"] {
        bench.program(name, RECORDS);
    }
    bench.program("apt-cache", CACHE);
    bench.file("calls", "");
    bench
}

/// Returns the last command that changes packages.
fn last(bench: &Bench) -> String {
    let calls = bench.read("calls");
    calls.lines().rfind(|line| line.contains(" -y ")).unwrap().to_owned()
}

#[tokio::test]
async fn arguments_become_options() {
    let bench = bench();
    bench.ok(&ROW, "{name: one, default_release: stable, dpkg_options: force-confnew, lock_timeout: 5, install_recommends: no, autoremove: yes, fail_on_autoremove: yes, allow_unauthenticated: yes, allow-downgrades: yes, allow_change_held_packages: yes}").await;
    let options = "--auto-remove --no-remove --allow-unauthenticated --allow-downgrades --allow-change-held-packages";
    let expected = format!(
        "apt-get -y -o Dpkg::Options::=--force-confnew -o DPkg::Lock::Timeout=5 {options} -t stable -o APT::Install-Recommends=no install one=2.0"
    );
    assert_eq!(last(&bench), expected);
}

#[tokio::test]
async fn an_upgrade_uses_aptitude_if_it_is_there() {
    let bench = bench();
    for (args, words) in [
        ("{upgrade: yes}", ["aptitude", "safe-upgrade"]),
        ("{upgrade: full}", ["aptitude", "full-upgrade"]),
        ("{upgrade: dist}", ["apt-get", "dist-upgrade"]),
        ("{upgrade: safe, force_apt_get: yes}", ["apt-get", "upgrade"]),
    ] {
        bench.ok(&ROW, args).await;
        let line = last(&bench);
        assert!(line.starts_with(words[0]) && line.ends_with(words[1]), "{args}: {line}");
    }
}

#[tokio::test]
async fn names_that_apt_would_take_as_options_are_refused() {
    let bench = bench();
    for name in ["-o", "one=1=2", "one two"] {
        let failure = bench.fails(&ROW, &format!("{{name: ['{name}']}}")).await;
        assert!(failure.msg.contains("invalid package spec"), "{}", failure.msg);
    }
}

/// Updates the lists of a host that has none.
struct WithoutLists;

impl Module for WithoutLists {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { lists::update(&call, &Packages::default()).await.map(|_| Outcome::default()) })
    }
}

#[tokio::test]
async fn an_update_that_the_task_has_not_asked_for_says_why() {
    let row = Row { module: Some(&WithoutLists), ..ROW };
    let why = "because /var/lib/apt/lists is missing";
    for (update, says) in [("no", true), ("yes", false)] {
        let bench = bench();
        bench.program("apt-get", "#!/bin/sh\nexit 100\n");
        let failure =
            bench.fails(&row, &format!("{{name: one, update_cache: {update}, update_cache_retries: 1}}")).await;
        assert_eq!(failure.msg.contains(why), says, "{}", failure.msg);
        assert_eq!(format!("{:?}", bench.said.lock().unwrap()).contains(why), says);
    }
}

#[tokio::test]
async fn an_update_is_a_change_only_if_the_lists_have_a_new_time() {
    let bench = bench();
    bench.program("stat", "#!/bin/sh\ncat \"${0%/*}/../time\"\n");
    bench.file("time", "7 00:00:07.1");
    let same = bench.ok(&ROW, "{update_cache: yes}").await;
    assert!(!same.changed && same.result["cache_updated"] == false && bench.read("calls").contains("update"));
    bench.program("apt-get", "#!/bin/sh\necho 7 00:00:07.2 >\"${0%/*}/../time\"\n");
    let newer = bench.ok(&ROW, "{update_cache: yes}").await;
    assert!(newer.changed && newer.result["cache_updated"] == true && newer.result["cache_update_time"] == 7);
    assert!(bench.checking(true).ok(&ROW, "{update_cache: yes}").await.changed);
}
