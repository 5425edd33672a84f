use serde_json::json;

use crate::tests::Bench;

use super::ROW;

#[tokio::test]
async fn slurp_returns_base64_in_a_check_run_too() {
    let bench = Bench::new().checking(true);
    bench.file("x", b"a\0\xff\n");
    let done = bench.ok(&ROW, "{src: $D/x}").await;
    assert_eq!((&done.result["content"], &done.result["encoding"]), (&json!("YQD/Cg=="), &json!("base64")));
    assert!(!done.changed);
    bench.file("text", "th\u{e9}\n");
    let done = bench.ok(&ROW, "{src: $D/text, armor: no}").await;
    assert_eq!((&done.result["content"], &done.result["encoding"]), (&json!("th\u{e9}\n"), &json!("utf-8")));
}

#[tokio::test]
async fn missing_and_oversized_files_are_refused_with_numbers() {
    let bench = Bench::new();
    assert!(bench.fails(&ROW, "{src: $D/none}").await.msg.contains("File not found"));
    assert!(bench.fails(&ROW, "{src: $D}").await.msg.contains("is a directory"));
    std::fs::File::create(bench.path("large")).unwrap().set_len(16 * 1024 * 1024 + 1).unwrap();
    assert!(bench.fails(&ROW, "{src: $D/large}").await.msg.contains("16777217 bytes"));
}
