//! A small host of Red Hat's family: `dnf` and `rpm` are programs that keep the installed packages as lines of a file.

mod recorded;

use crate::tests::Bench;

use super::*;

/// Installs version 2.0 of everything but `missing`. Its last words are the verb and the packages.
const DNF: &str = r#"#!/bin/sh
db=${0%/*}/../db verb= no=
echo "dnf $*" >>"$db.calls"
for word; do
    case $word in
    --assumeno) no=1 ;;
    -*) ;;
    *) [ -n "$verb" ] && names="$names $word" || verb=$word ;;
    esac
done
case $verb in repoquery) printf 'one|0|1.0|1|noarch|@System\ntwo|0|2.0|1|noarch|base\n'; exit ;; esac
new=$(cat "$db")
[ -n "$names" ] || [ "$verb" != upgrade ] || names=$(cut -f1 "$db")
for name in $names; do
    [ "$name" != missing ] || { echo "Error: Unable to find a match: missing" >&2; exit 1; }
    new=$(printf '%s\n' "$new" | grep -v "^$name	")
    [ "$verb" = remove ] || new=$(printf '%s\n%s\t2.0' "$new" "$name")
done
new=$(printf '%s\n' "$new" | grep . | sort)
[ "$new" != "$(cat "$db")" ] || { echo "Nothing to do."; exit; }
echo "Transaction Summary"
[ -z "$no" ] || { echo "Operation aborted." >&2; exit 1; }
printf '%s\n' "$new" >"$db"
"#;
const RPM: &str = r#"#!/bin/sh
db=${0%/*}/../db
for word; do last=$word; done
case $* in
*-qa*) sed 's/\(.*\)	\(.*\)/\1-0:\2-1.noarch/' "$db" ;;
*exact*) grep "^$last	" "$db" | sed 's/\(.*\)	\(.*\)/exact	\1	0:\2-1/' | grep . ;;
*) grep "^$last	" "$db" | sed 's/\(.*\)	\(.*\)/other	\1	0:\2-1/' | grep . ;;
esac
"#;

fn bench() -> Bench {
    let bench = Bench::new();
    bench.program("dnf", DNF);
    bench.program("rpm", RPM);
    bench.file("db", "one\t1.0\n");
    bench.file("db.calls", "");
    bench
}

/// Checks that a task changes what it should, and the same in a check run before it.
async fn changes(bench: &mut Bench, args: &str, results: &[&str]) {
    let before = bench.read("db");
    bench.check = true;
    let foretold = bench.ok(&ROW, args).await;
    assert_eq!(bench.read("db"), before, "{args}");
    bench.check = false;
    let done = bench.ok(&ROW, args).await;
    assert_eq!((foretold.changed, done.changed), (true, true), "{args}");
    assert_eq!(done.result["results"], json!(results), "{args}");
    let again = bench.ok(&ROW, args).await;
    assert!(!again.changed, "{args}: {again:?}");
}

#[tokio::test]
async fn packages_are_installed_upgraded_and_removed_once() {
    let mut bench = bench();
    assert!(!bench.ok(&ROW, "{name: one}").await.changed, "a newer version is no reason");
    changes(&mut bench, "{name: [one, two], state: present}", &["Installed: two-2.0-1.noarch"]).await;
    changes(&mut bench, "{name: one, state: latest}", &["Installed: one-2.0-1.noarch", "Removed: one-1.0-1.noarch"])
        .await;
    changes(&mut bench, "{name: two, state: absent}", &["Removed: two-2.0-1.noarch"]).await;
    assert!(!bench.ok(&ROW, "{name: '*', state: latest}").await.changed);
}

#[tokio::test]
async fn arguments_become_options() {
    let bench = bench();
    bench.ok(&ROW, "{name: new, enablerepo: 'a,b', exclude: [c], conf_file: /c, disable_gpg_check: yes, nobest: yes, install_weak_deps: no, releasever: 9, sslverify: no, skip_broken: yes, update_cache: yes}").await;
    let calls = bench.read("db.calls");
    for option in [
        "--enablerepo=a --enablerepo=b",
        "--exclude=c",
        "--config=/c",
        "--nogpgcheck",
        "--setopt=best=0",
        "--setopt=install_weak_deps=0",
        "--releasever=9",
        "--setopt=sslverify=0",
        "--skip-broken",
        "--refresh",
    ] {
        assert!(calls.contains(option), "{option}: {calls}");
    }
}

#[tokio::test]
async fn what_dnf_refuses_fails() {
    let bench = bench();
    for (args, msg) in [
        ("{name: missing}", "Unable to find a match"),
        ("{name: 'one two'}", "has spaces"),
        ("{name: one, autoremove: yes, state: present}", "Autoremove should be used alone"),
        ("{name: /one.rpm, state: absent}", "Cannot remove paths"),
    ] {
        let failure = bench.fails(&ROW, args).await;
        assert!(failure.msg.contains(msg), "{args}: {}", failure.msg);
    }
}

#[tokio::test]
async fn packages_are_listed() {
    let listed = bench().ok(&ROW, "{list: available}").await;
    let first = &listed.result["results"][0];
    assert_eq!((&first["nevra"], &first["yumstate"]), (&json!("0:one-1.0-1.noarch"), &json!("installed")));
}
