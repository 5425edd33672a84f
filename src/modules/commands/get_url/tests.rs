use serde_json::json;

use crate::commands::web::tests::{reply, serve};
use crate::tests::Bench;

use super::*;

#[tokio::test]
async fn a_file_is_downloaded_once() {
    let answer = |head: &str| {
        let known = head.to_lowercase().contains("if-modified-since: ");
        reply(if known { "304 Not Modified" } else { "200 OK" }, "", if known { "" } else { "alpha\n" })
    };
    let (url, asked) = serve(answer).await;
    let yaml = format!("{{url: '{url}/a', dest: $D/a, mode: '0600'}}");
    let bench = Bench::new().checking(true);
    assert!(bench.ok(&ROW, &yaml).await.changed && !bench.path("a").exists());
    let bench = bench.checking(false);
    let done = bench.ok(&ROW, &yaml).await;
    assert!(done.changed && !bench.ok(&ROW, &yaml).await.changed);
    assert_eq!((bench.read("a").as_str(), bench.mode("a")), ("alpha\n", 0o600));
    let result = |name: &str| done.result[name].clone();
    assert_eq!((result("status_code"), result("msg")), (json!(200), json!("OK (6 bytes)")));
    assert_eq!(result("checksum_src"), json!("d046cd9b7ffb7661e449683313d41f6fc33e3130"));
    let methods: Vec<String> = asked.lock().unwrap().iter().map(|head| head[..4].to_owned()).collect();
    assert_eq!(methods, ["HEAD", "GET ", "GET "]);
}

#[tokio::test]
async fn redirects_are_followed_and_the_server_may_name_the_file() {
    let answer = |head: &str| match head.split(' ').nth(1) {
        Some("/old/x?y") => reply("302 Found", "Location: ../new/there\r\n", ""),
        Some("/old/../new/there") => reply("301 Moved", "Location: /named\r\n", ""),
        _ => reply("200 OK", "Content-Disposition: attachment; filename=\"../b.txt\"\r\n", "beta"),
    };
    let (url, _) = serve(answer).await;
    let bench = Bench::new();
    let done = bench.ok(&ROW, &format!("{{url: '{url}/old/x?y', dest: $D}}")).await;
    assert!(done.changed && bench.read("b.txt") == "beta", "{done:?}");
}

#[tokio::test]
async fn a_compressed_answer_is_unpacked_unless_told_otherwise() {
    // printf 'alpha\n' | gzip -n
    const PACKED: [u8; 26] =
        [31, 139, 8, 0, 0, 0, 0, 0, 0, 3, 75, 204, 41, 200, 72, 228, 2, 0, 236, 110, 96, 159, 6, 0, 0, 0];
    let (url, _) = serve(|_| reply("200 OK", "Content-Encoding: gzip\r\n", PACKED)).await;
    let bench = Bench::new();
    bench.ok(&ROW, &format!("{{url: '{url}/a', dest: $D/a}}")).await;
    assert_eq!(bench.read("a"), "alpha\n");
    bench.ok(&ROW, &format!("{{url: '{url}/a', dest: $D/b, decompress: no}}")).await;
    assert_eq!(std::fs::read(bench.path("b")).unwrap(), PACKED);
}

#[tokio::test]
async fn a_missing_or_wrong_file_changes_nothing() {
    let (url, _) =
        serve(|head| if head.contains("/none") { reply("404 No", "", "x") } else { reply("200 OK", "", "a") }).await;
    let bench = Bench::new();
    bench.file("old", "old");
    let failure = bench.fails(&ROW, &format!("{{url: '{url}/none', dest: $D/old, force: yes}}")).await;
    assert!(failure.msg.contains("HTTP Error 404") && failure.result["status_code"] == json!(404), "{}", failure.msg);
    let failure = bench.fails(&ROW, &format!("{{url: '{url}/a', dest: $D/old, checksum: 'sha1:00'}}")).await;
    assert!(failure.msg.contains("did not match"), "{}", failure.msg);
    assert_eq!(bench.read("old"), "old");
}

#[tokio::test]
async fn a_list_of_checksums_can_be_downloaded_too() {
    const LIST: &str = "00  b\nd046cd9b7ffb7661e449683313d41f6fc33e3130  a\n";
    let answer = |head: &str| reply("200 OK", "", if head.contains("/sums") { LIST } else { "alpha\n" });
    let (url, _) = serve(answer).await;
    let bench = Bench::new();
    let yaml = format!("{{url: '{url}/a', dest: $D/a, checksum: 'sha1:{url}/sums'}}");
    assert!(bench.ok(&ROW, &yaml).await.changed);
    assert_eq!(bench.ok(&ROW, &yaml).await.result["msg"], json!("file already exists"));
}

#[test]
fn a_url_is_shown_without_its_password() {
    assert_eq!(masked("http://u:p@a:1/b@c"), "http://****:****@a:1/b@c");
    assert_eq!((masked("http://u@a"), masked("file:///a")), ("http://****@a".to_owned(), "file:///a".to_owned()));
}
