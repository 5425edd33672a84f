//! Tasks with the answers of a real dnf 4.14 and rpm 4.18, and with what Ansible's module returned for the same tasks on the same host.
//!
//! In `recorded.txt`, a task begins with `@` and its arguments (`@check` for a check run), and `=` has Ansible's result: whether it failed or changed
//! something, and its `results`. `$` begins a call, in which `~` and `^` stand for a newline and a tab; lines of its output follow with `1` in front of them,
//! those of its errors with `2`, and `=>` has the exit code.

use crate::tests::Bench;

use super::super::*;

const RECORDED: &str = include_str!("recorded.txt");

/// Gives the answers in their order, and fails if another question comes.
const REPLAY: &str = r#"#!/bin/sh
cd "$FOLDER" || exit 98
number=$(($(cat number) + 1))
echo $number >number
asked="${0##*/} $(printf '%s' "$*" | tr '\n\t' '~^')"
[ "$asked" = "$(cat $number.asked)" ] || { echo "call $number is: $asked" >&2; exit 99; }
cat $number.out
cat $number.err >&2
exit "$(cat $number.code)"
"#;

/// Prepares a host that answers as recorded; returns the number of calls.
fn answers(bench: &Bench, recorded: &str) -> usize {
    let program = REPLAY.replace("$FOLDER", &bench.path("").display().to_string());
    bench.program("dnf", &program);
    bench.program("rpm", &program);
    bench.file("number", "0\n");
    let calls: Vec<&str> = recorded.split("\n$ ").skip(1).collect();
    for (number, call) in calls.iter().enumerate() {
        let number = number + 1;
        let (asked, answer) = call.split_once('\n').unwrap();
        let (answer, code) = answer.rsplit_once("=> ").unwrap();
        let of = |mark: &str| -> String {
            let lines = answer.lines().filter_map(|line| line.strip_prefix(mark));
            lines.map(|line| format!("{line}\n")).collect()
        };
        bench.file(&format!("{number}.asked"), asked);
        bench.file(&format!("{number}.out"), of("1 "));
        bench.file(&format!("{number}.err"), of("2 "));
        bench.file(&format!("{number}.code"), code.trim());
    }
    calls.len()
}

#[tokio::test]
async fn tasks_end_as_under_ansible() {
    let tasks: Vec<&str> = RECORDED.split("\n@").skip(1).collect();
    assert!(tasks.len() >= 20, "tasks are missing");
    for task in tasks {
        let (head, recorded) = task.split_once('\n').unwrap();
        let (check, args) = head.strip_prefix("check").map_or((false, head), |args| (true, args));
        let expected = recorded.lines().next().and_then(|line| line.strip_prefix("= ")).unwrap();
        let (state, results) = expected.split_once(' ').unwrap_or((expected, "null"));
        let expected: (&str, Value) = (state, serde_json::from_str(results).unwrap());
        let bench = Bench::new().checking(check);
        let calls = answers(&bench, recorded);
        let found = match bench.call(&ROW, args).await {
            Ok(outcome) => {
                let results = if check { json!([]) } else { outcome.result["results"].clone() };
                (if outcome.changed { "changed" } else { "ok" }, results)
            }
            Err(failure) => {
                assert!(!failure.msg.contains("call "), "{args}: {}", failure.msg);
                ("failed", Value::Null)
            }
        };
        assert_eq!(found, expected, "{args}");
        assert_eq!(bench.read("number").trim(), calls.to_string(), "{args}: calls");
    }
}
