use crate::tests::Bench;

use super::ROW;

#[tokio::test]
async fn a_line_is_replaced_where_it_matches_and_added_where_not() {
    let mut bench = Bench::new();
    bench.file("x", "a=1\nb=2\nb=3\nlast");
    bench.converges(&ROW, "{path: $D/x, regexp: '^b=', line: b=9}").await;
    assert_eq!(bench.read("x"), "a=1\nb=2\nb=9\nlast");
    bench.converges(&ROW, "{path: $D/x, regexp: '^b=', line: b=8, firstmatch: yes}").await;
    bench.converges(&ROW, "{path: $D/x, line: new}").await;
    bench.converges(&ROW, "{path: $D/x, line: top, insertbefore: BOF}").await;
    bench.converges(&ROW, "{path: $D/x, line: mid, insertafter: '^a='}").await;
    assert_eq!(bench.read("x"), "top\na=1\nmid\nb=8\nb=9\nlast\nnew\n");
    bench.converges(&ROW, r"{path: $D/x, regexp: '^(\w)=9$', line: '\1=\1', backrefs: yes}").await;
    assert!(bench.read("x").contains("\nb=b\n"));
    bench.converges(&ROW, "{path: $D/x, state: absent, regexp: '='}").await;
    assert_eq!(bench.read("x"), "top\nmid\nlast\nnew\n");
}

#[tokio::test]
async fn windows_line_ends_stay() {
    let mut bench = Bench::new();
    bench.file("x", "a=1\r\nb=2\r\n");
    bench.converges(&ROW, "{path: $D/x, regexp: '^a=', line: a=2}").await;
    assert_eq!(bench.read("x"), "a=2\r\nb=2\r\n");
}

#[tokio::test]
async fn what_cannot_be_edited_is_named() {
    let bench = Bench::new();
    bench.file("x", "a\n");
    assert!(bench.fails(&ROW, "{path: $D/none, line: a}").await.msg.contains("does not exist"));
    assert!(bench.fails(&ROW, "{path: $D, line: a}").await.msg.contains("directory"));
    assert!(bench.fails(&ROW, "{path: $D/x, line: a, regexp: '('}").await.msg.contains("invalid pattern"));
    assert!(bench.fails(&ROW, "{path: $D/x, line: a, encoding: none}").await.msg.contains("cannot be converted"));
    assert!(bench.fails(&ROW, "{path: $D/x, state: absent}").await.msg.contains("is required"));
}

#[tokio::test]
async fn a_line_at_the_first_match_is_added_once() {
    let mut bench = Bench::new();
    bench.file("x", "[a]\n[b]\n");
    bench.converges(&ROW, r"{path: $D/x, line: after, insertafter: '^\[', firstmatch: yes}").await;
    bench.converges(&ROW, r"{path: $D/x, line: before, insertbefore: '^\[', firstmatch: yes}").await;
    assert_eq!(bench.read("x"), "before\n[a]\nafter\n[b]\n");
}

#[tokio::test]
async fn a_file_keeps_its_encoding() {
    let mut bench = Bench::new();
    bench.file("x", b"caf\xe9\n");
    bench.converges(&ROW, "{path: $D/x, line: th\u{e9}, insertafter: \u{e9}$, encoding: latin_1}").await;
    assert_eq!(std::fs::read(bench.path("x")).unwrap(), b"caf\xe9\nth\xe9\n");
    assert!(bench.fails(&ROW, "{path: $D/x, line: a}").await.msg.contains("x: is not UTF-8 text"));
}
