//! What happens to the v2 store's keys where its API ends: they are moved into the v3 store, or left alone if a name is taken there.

use std::process;

use quorate_lab::Lab;
use quorate_lab::runs::{Quorate, Ran, assert_nothing_to_do, said};

use crate::own_turn;

/// Writes keys to the v2 store: a hundred in a folder, one with blanks and letters beyond ASCII, an empty one, one that expires, one in a folder
/// that expires, a hidden one, and an empty folder.
const FILL: &str = r"
export ETCDCTL_API=2
for n in $(seq 100); do etcdctl set /app/many/$n value-$n >/dev/null || exit; done
etcdctl set '/app/a b/ü' 'two words, ü' >/dev/null && etcdctl set /empty '' >/dev/null
etcdctl set --ttl 3000 /expires soon >/dev/null && etcdctl mkdir /bare &&
etcdctl mkdir --ttl 3000 /ends && etcdctl set /ends/with/it soon >/dev/null && etcdctl set /_coreos.com/lock/semaphore 1 >/dev/null
";

fn roll(lab: &Lab, to: &str, data: &str) -> Ran {
    let state = tempfile::tempdir().unwrap();
    let roll = Quorate::upgrade(lab, state.path()).to(to, lab);
    roll.var("etcd_v2_data", data).run()
}

fn v3(lab: &Lab, words: &str) -> String {
    said(lab, "etcd1", &format!("ETCDCTL_API=3 etcdctl {words}"))
}

#[test]
#[ignore = "scripts/test --all"]
fn v2_keys_are_migrated_without_overwriting() {
    let _turn = own_turn();
    let lab = Lab::builder().name(&format!("move-{}", process::id())).bastion(false).etcd("3.3.27").release("3.4.13");
    let lab = lab.start().unwrap();
    said(&lab, "etcd2", FILL);

    v3(&lab, "put /app/many/7 'of somebody else'");
    let taken = roll(&lab, "3.4.13", "migrate");
    taken.ended(2).says(&["different values for 1 of 105 keys of the v2 store (/app/many/7)", "nothing was moved"]);
    for member in lab.status() {
        assert_eq!(member.version.as_deref(), Some("3.3.27"), "{member:?}\n{taken}");
    }
    let listed = said(&lab, "etcd2", "ETCDCTL_API=2 etcdctl ls --recursive -p / | grep -vc '/$'");
    assert_eq!(listed.trim(), "104", "{taken}");
    assert_eq!(v3(&lab, "get --prefix / --keys-only | grep -c ."), "1\n", "{taken}");

    v3(&lab, "put /app/many/7 value-7");
    let moved = roll(&lab, "3.4.13", "migrate");
    moved.ended(0).says(&["from the v2 store into the v3 store (`v2_data: migrate`)", "upgraded: cluster"]);
    for member in lab.status() {
        assert!(member.healthy && member.version.as_deref() == Some("3.4.13"), "{member:?}\n{moved}");
    }
    let values = v3(&lab, "get --prefix /app/many/ --print-value-only");
    let mut values: Vec<&str> = values.lines().collect();
    let mut expected: Vec<String> = (1..=100).map(|n| format!("value-{n}")).collect();
    values.sort_unstable();
    expected.sort_unstable();
    assert_eq!(values, expected, "{moved}");
    assert_eq!(v3(&lab, "get '/app/a b/ü' --print-value-only"), "two words, ü\n");
    assert_eq!(v3(&lab, "get /empty"), "/empty\n\n");
    // The JSON of a key without a lease has no such field. The value is in base64: `soon`.
    let expires = v3(&lab, "get /expires -w json");
    assert!(expires.contains(r#""value":"c29vbg==""#) && expires.contains(r#""lease":"#), "{expires}");
    assert!(v3(&lab, "get /ends/with/it -w json").contains(r#""lease":"#), "it ends with its folder");
    assert!(!v3(&lab, "get /empty -w json").contains(r#""lease":"#));
    assert_eq!(v3(&lab, "get /_coreos.com/lock/semaphore --print-value-only"), "1\n");
}

#[test]
#[ignore = "scripts/test --all"]
fn the_upgrade_stops_at_3_5_until_the_v2_keys_are_gone() {
    let _turn = own_turn();
    let name = format!("stop-{}", process::id());
    let lab = Lab::builder().name(&name).bastion(false).etcd("3.3.27");
    let lab = lab.release("3.4.13").release("3.5.35").release("3.6.16").start().unwrap();
    let v2 = |words: &str| said(&lab, "etcd2", &format!("ETCDCTL_API=2 etcdctl {words}"));
    v2("set /app/key value");

    let refused = roll(&lab, "3.6.16", "refuse");
    refused.ended(3).says(&["the v2 store has keys (/app)", "`etcd_v2_data=stop` to end at 3.5"]);

    let stopped = roll(&lab, "3.6.16", "stop");
    stopped
        .ended(0)
        .says(&["the upgrade path ends at 3.5.35, not at 3.6.16: the v2 store has keys (/app)", "upgraded: cluster"]);
    for member in lab.status() {
        assert!(member.healthy && member.version.as_deref() == Some("3.5.35"), "{member:?}\n{stopped}");
    }
    assert_eq!(v2("get /app/key"), "value\n", "{stopped}");
    assert_eq!(v2("set /app/other more"), "more\n");

    let state = tempfile::tempdir().unwrap();
    let again = Quorate::upgrade(&lab, state.path()).to("3.6.16", &lab);
    assert_nothing_to_do(&lab, again.var("etcd_v2_data", "stop"));

    v2("rm --recursive /app");
    v2("set /_coreos.com/lock 1");
    roll(&lab, "3.6.16", "refuse").ended(3).says(&["the v2 store has keys (/_coreos.com)"]);
    v2("rm --recursive /_coreos.com");
    let on = roll(&lab, "3.6.16", "stop");
    on.ended(0).says(&["removed", "upgraded: cluster"]);
    for member in lab.status() {
        assert!(member.healthy && member.version.as_deref() == Some("3.6.16"), "{member:?}\n{on}");
    }
}
