use serde_json::json;

use crate::playbook::Templates;
use crate::tests::Bench;

use super::{ROW, malformed};

fn bench(text: &str) -> Bench {
    let mut bench = Bench::new();
    bench.file("templates/t.j2", text);
    bench.vars.insert("port".to_owned(), json!(2379));
    bench.vars.insert("hosts".to_owned(), json!(["a", "b"]));
    bench
}

#[tokio::test]
async fn a_template_is_rendered_once() {
    let mut bench = bench("# {{ ansible_managed }}\n{% for h in hosts %}\n{{ h }}:{{ port }}\n{% endfor %}\nend\n");
    let done = bench.converges(&ROW, "{src: t.j2, dest: $D/out, mode: '0600'}").await;
    assert_eq!(bench.read("out"), "# Ansible managed\na:2379\nb:2379\nend\n");
    assert_eq!(bench.mode("out"), 0o600);
    assert_eq!(done.diff[0].after, bench.read("out"));
}

#[tokio::test]
async fn white_space_around_blocks_follows_the_arguments() {
    let text = "{% if port %}\nx\n{% endif %}\n";
    let trimmed = bench(text);
    trimmed.ok(&ROW, "{src: t.j2, dest: $D/out}").await;
    assert_eq!(trimmed.read("out"), "x\n");
    let kept = bench(text);
    kept.ok(&ROW, r#"{src: t.j2, dest: $D/out, trim_blocks: no, newline_sequence: "\r\n"}"#).await;
    assert_eq!(kept.read("out"), "\r\nx\r\n");
}

#[tokio::test]
async fn a_task_may_set_other_delimiters() {
    let bench = bench("port=[% port %] {{ shell }}\n{% if port %}\nx\n{% endif %}\n");
    let args = "{src: t.j2, dest: $D/out, variable_start_string: '[%', variable_end_string: '%]'}";
    assert_eq!(bench.preflight(&ROW, args).len(), 0);
    bench.ok(&ROW, args).await;
    assert_eq!(bench.read("out"), "port=2379 {{ shell }}\nx\n");
}

#[tokio::test]
async fn an_undefined_name_is_a_fault_with_its_place() {
    let bench = bench("a\n{{ prot }}\n");
    let failure = bench.fails(&ROW, "{src: t.j2, dest: $D/out}").await;
    assert!(failure.msg.contains("t.j2:2:4") && failure.msg.contains("prot"), "{}", failure.msg);
    assert!(!bench.path("out").exists());
}

#[test]
fn a_syntax_error_is_found_before_the_run() {
    let problem = |bench: &Bench| {
        let args = bench.args("{src: t.j2, dest: /x}");
        malformed(&ROW, &args, std::path::Path::new(&bench.path("")), &Templates::new())
    };
    assert!(problem(&bench("{{ anything }}\n")).is_none());
    let bad = bench("a\n{% if x %}\n");
    assert!(problem(&bad).unwrap().to_string().contains("t.j2:"));
    assert_eq!(bad.preflight(&ROW, "{src: none.j2, dest: /x}").len(), 1);
}
