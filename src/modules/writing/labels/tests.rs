use serde_json::json;

use super::*;
use crate::files::{copy, file, lineinfile, stat};
use crate::tests::Bench;

/// Shell text that sets `$label` to the file in which the label of `$name` is kept. Labels belong to inodes, and a new inode has none.
const LABEL: &str = r#"label=${0%/*}/../labels/$(/usr/bin/stat -c %i.%.9W -- "$name")"#;

/// Returns a bench with fakes for the programs of SELinux. Files have the type `tmp_t`, and the policy wants `etc_t`.
fn with_selinux() -> Bench {
    let bench = Bench::new();
    bench.file("labels/none", "");
    bench.program("selinuxenabled", "#!/bin/sh\n");
    bench.program("matchpathcon", "#!/bin/sh\nshift; for name; do echo system_u:object_r:etc_t:s0; done\n");
    let stat = format!(
        "#!/bin/sh\n[ \"$2\" = '%C\\n' ] || exec /usr/bin/stat \"$@\"\nshift 3\nfor name; do {LABEL}; cat \"$label\" || echo user_u:object_r:tmp_t:s0; done\n"
    );
    bench.program("stat", &stat);
    let chcon = format!(
        "#!/bin/sh\ncontext=$3; shift 3\ncase $context in *:bad_t:*) echo Invalid argument >&2; exit 1 ;; esac\nfor name; do {LABEL}; echo \"$context\" > \"$label\"; done\n"
    );
    bench.program("chcon", &chcon);
    bench
}

async fn context(bench: &Bench, name: &str) -> Value {
    let done = bench.ok(&stat::ROW, &format!("{{path: $D/{name}, get_selinux_context: yes}}")).await;
    done.result["stat"]["selinux_context"].clone()
}

#[tokio::test]
async fn a_host_without_selinux_ignores_contexts() {
    let bench = Bench::new();
    bench.program("selinuxenabled", "#!/bin/sh\nexit 1\n");
    bench.file("x", "1");
    let done = bench.ok(&file::ROW, "{path: $D/x, setype: httpd_sys_content_t, selevel: s1}").await;
    assert!(!done.changed && !done.result.contains_key("secontext"));
    assert_eq!(context(&bench, "x").await, json!([null, null, null]));
}

#[tokio::test]
async fn only_the_given_parts_of_a_context_change() {
    let mut bench = with_selinux();
    bench.file("tree/sub/x", "1");
    let done = bench.converges(&file::ROW, "{path: $D/tree, setype: web_t, selevel: 's0:c1', recurse: yes}").await;
    assert_eq!(done.result["secontext"], json!("user_u:object_r:web_t:s0:c1"));
    assert_eq!(context(&bench, "tree/sub/x").await, json!(["user_u", "object_r", "web_t", "s0:c1"]));
    let done = bench.converges(&file::ROW, "{path: $D/tree/sub/x, seuser: _default}").await;
    assert_eq!(done.result["secontext"], json!("system_u:object_r:web_t:s0:c1"));
    let failure = bench.fails(&file::ROW, "{path: $D/tree, setype: bad_t}").await;
    assert!(failure.msg.contains("chcon failed: Invalid argument"), "{}", failure.msg);
}

#[tokio::test]
async fn a_new_file_gets_the_context_of_the_policy_and_keeps_its_own() {
    let mut bench = with_selinux();
    let done = bench.converges(&copy::ROW, "{content: a, dest: $D/x}").await;
    assert_eq!(done.result["secontext"], json!("system_u:object_r:etc_t:s0"));
    bench.converges(&copy::ROW, "{content: a, dest: $D/x, setype: web_t}").await;
    bench.converges(&lineinfile::ROW, "{line: b, path: $D/x}").await;
    assert_eq!(context(&bench, "x").await, json!(["system_u", "object_r", "web_t", "s0"]));
}

#[tokio::test]
async fn flags_are_set_once() {
    let mut bench = Bench::new();
    bench.file("x", "1");
    bench.file("flags", "--------e--");
    bench.program("lsattr", "#!/bin/sh\necho \"$(cat \"${0%/*}/../flags\") $3\"\n");
    bench.program("chattr", "#!/bin/sh\n[ \"$1\" = +i ] && printf %s ---i----e-- > \"${0%/*}/../flags\"\n");
    let done = bench.converges(&file::ROW, "{path: $D/x, attributes: +i}").await;
    assert_eq!(done.diff[0].after, "attributes: +i\n");
    assert!(bench.fails(&file::ROW, "{path: $D/x, attr: a}").await.msg.contains("chattr failed"));
}

#[test]
fn chattr_gets_only_the_flags_that_differ() {
    for (wanted, now, expected) in [
        ("+iA", "Ae", "+i"),
        ("-i", "e", ""),
        ("-ia", "ie", "-i"),
        ("A", "ie", "+A -i"),
        ("=A", "Ae", ""),
        ("=", "i", ""),
    ] {
        assert_eq!(chattr_arguments(wanted, now), expected, "{wanted} on {now}");
    }
}
