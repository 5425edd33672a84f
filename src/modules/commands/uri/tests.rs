use std::sync::{Arc, Mutex};

use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use crate::tests::Bench;

use super::*;

/// Starts a server that answers each request with what `answer` returns for its text; returns the port and the list of
/// requests.
async fn listen(answer: fn(&str) -> String) -> (u16, Arc<Mutex<Vec<String>>>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (port, asked) = (listener.local_addr().unwrap().port(), Arc::new(Mutex::new(Vec::new())));
    let kept = Arc::clone(&asked);
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let (mut text, mut chunk) = (String::new(), [0; 4096]);
            let whole = |text: &str| {
                let (head, body) = text.split_once("\r\n\r\n")?;
                let size =
                    head.lines().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
                (body.len() >= size.unwrap_or(0)).then_some(())
            };
            while whole(&text).is_none() {
                let read = stream.read(&mut chunk).await.unwrap();
                if read == 0 {
                    break;
                }
                text.push_str(&String::from_utf8_lossy(&chunk[..read]));
            }
            let reply = answer(&text);
            kept.lock().unwrap().push(text);
            stream.write_all(reply.as_bytes()).await.unwrap();
        }
    });
    (port, asked)
}

fn reply(status: &str, kind: &str, body: &str) -> String {
    format!(
        "HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {}\r\nX-Raft-Index: 7\r\nChanged: 1\r\n\r\n{body}",
        body.len()
    )
}

#[tokio::test]
async fn an_answer_comes_with_status_json_and_headers() {
    let (port, _) = listen(|_| reply("200 OK", "application/json; charset=utf-8", r#"{"health": "true"}"#)).await;
    let bench = Bench::new();
    let done = bench.ok(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/health'}}")).await;
    assert_eq!((&done.result["status"], &done.result["json"]["health"]), (&json!(200), &json!("true")));
    assert_eq!((&done.result["x_raft_index"], done.result.get("changed")), (&json!("7"), None));
    assert!(!done.changed && !done.result.contains_key("content"));
    let done = bench.ok(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/', return_content: yes}}")).await;
    assert_eq!(done.result["content"], json!(r#"{"health": "true"}"#));
}

#[tokio::test]
async fn a_status_that_was_not_expected_fails_with_its_body() {
    let (port, _) = listen(|_| reply("404 Not Found", "text/plain", "nothing here")).await;
    let bench = Bench::new();
    let failure = bench.fails(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/'}}")).await;
    assert!(failure.msg.contains("Status code was 404 and not [200]"), "{}", failure.msg);
    assert_eq!((&failure.result["status"], &failure.result["content"]), (&json!(404), &json!("nothing here")));
    bench.ok(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/', status_code: '200,404'}}")).await;
    bench.ok(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/', status_code: [200, 404]}}")).await;
}

#[tokio::test]
async fn no_answer_is_status_minus_one() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    drop(listener);
    let failure = Bench::new().fails(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/'}}")).await;
    assert_eq!((failure.fault, &failure.result["status"]), (Fault::Failed, &json!(-1)));
}

#[tokio::test]
async fn request_bodies_have_the_requested_format() {
    let (port, asked) = listen(|_| reply("201 Created", "text/plain", "")).await;
    let bench = Bench::new();
    let url = format!("url: 'http://127.0.0.1:{port}/k?a=b', method: put, status_code: 201");
    bench.ok(&ROW, &format!("{{{url}, body: {{a: 1}}, body_format: json, headers: {{X-Own: 5}}}}")).await;
    bench.ok(&ROW, &format!("{{{url}, body: {{value: 'a b&c', n: [1, 2]}}, body_format: form-urlencoded}}")).await;
    bench.ok(&ROW, &format!("{{{url}, body: plain}}")).await;
    let asked = asked.lock().unwrap();
    assert!(asked[0].starts_with("PUT /k?a=b HTTP/1.1") && asked[0].ends_with(r#"{"a": 1}"#), "{}", asked[0]);
    assert!(asked[0].contains("application/json") && asked[0].to_lowercase().contains("x-own: 5"), "{}", asked[0]);
    assert!(asked[1].ends_with("value=a+b%26c&n=1&n=2") && asked[1].contains("x-www-form-urlencoded"), "{}", asked[1]);
    assert!(asked[2].ends_with("\r\n\r\nplain"), "{}", asked[2]);
}

#[tokio::test]
async fn a_password_is_sent_when_it_is_asked_for_or_forced() {
    let answer = |text: &str| {
        let known = text.contains("Basic dTpw");
        reply(if known { "200 OK" } else { "401 Unauthorized" }, "text/plain", "")
    };
    let (port, asked) = listen(answer).await;
    let bench = Bench::new();
    let done = bench.ok(&ROW, &format!("{{url: 'http://u:p@127.0.0.1:{port}/'}}")).await;
    assert_eq!(done.result["url"], json!(format!("http://127.0.0.1:{port}/")), "no password in the result");
    let user = "url_username: u, url_password: p";
    bench.ok(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/', {user}, force_basic_auth: yes}}")).await;
    assert_eq!(asked.lock().unwrap().len(), 3);
}

#[tokio::test]
async fn an_unchecked_certificate_is_warned_of_once_for_each_place() {
    let bench = Bench::new();
    let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    for more in
        ["validate_certs: no", "validate_certs: no", "method: GET, validate_certs: 'false'", "validate_certs: yes"]
    {
        bench.fails(&ROW, &format!("{{url: 'https://127.0.0.1:{port}/', {more}}}")).await;
    }
    let said = format!("{:?}", bench.said.lock().unwrap());
    assert_eq!(said.matches("certificate is not checked").count(), 2, "{said}");
}

#[test]
fn certificate_files_and_schemes_are_checked_before_the_run() {
    let bench = Bench::new();
    bench.file("ca.pem", "");
    assert_eq!(bench.preflight(&ROW, "{url: 'https://a/', ca_path: ca.pem}").len(), 0);
    for wrong in ["ca_path: none.pem", "client_key: none.pem"] {
        assert_eq!(bench.preflight(&ROW, &format!("{{url: 'https://a/', {wrong}}}")).len(), 1, "{wrong}");
    }
    assert_eq!(bench.preflight(&ROW, "{url: 'ftp://a/'}").len(), 1);
}

#[test]
fn a_url_is_parsed_completely_or_refused() {
    for bad in ["", "a", "/a", "ftp://a/", "http://", "http:///x", "http://a:99999/", "http://a b/"] {
        assert!(Target::from_url(bad).is_err(), "{bad:?}");
    }
    for good in ["http://a", "https://[::1]:2379/v2/keys?x=1#y", "http://u:p%40@a:1/b"] {
        assert!(Target::from_url(good).is_ok(), "{good:?}");
    }
}

#[tokio::test]
async fn a_response_becomes_a_file_of_the_host() {
    let answer = |text: &str| match text {
        text if text.to_lowercase().contains("if-modified-since: ") => reply("304 Not Modified", "text/plain", ""),
        text if text.contains("/none") => reply("404 Not Found", "text/plain", "nothing"),
        _ => reply("200 OK", "application/json", "[1]"),
    };
    let (port, _) = listen(answer).await;
    let bench = Bench::new();
    let url = format!("url: 'http://127.0.0.1:{port}/a/b%20c/'");
    let done = bench.ok(&ROW, &format!("{{{url}, dest: $D/new, mode: '0600', return_content: yes}}")).await;
    assert!(done.changed && bench.read("new") == "[1]" && bench.mode("new") == 0o600, "{done:?}");
    assert_eq!(
        (&done.result["json"], &done.result["content"], &done.result["size"]),
        (&json!([1]), &json!("[1]"), &json!(3))
    );
    let failure = bench.fails(&ROW, &format!("{{{url}, dest: $D/new}}")).await;
    assert!(failure.msg.contains("304 and not [200]"), "{}", failure.msg);
    assert!(!bench.ok(&ROW, &format!("{{{url}, dest: $D/new, status_code: [200, 304]}}")).await.changed);
    assert!(bench.ok(&ROW, &format!("{{{url}, dest: $D/new, force: yes}}")).await.changed);
    let done = bench.ok(&ROW, &format!("{{{url}, dest: $D}}")).await;
    assert_eq!((done.result["path"].as_str(), bench.read("b c").as_str()), (bench.path("b c").to_str(), "[1]"));
    let wanted = format!("{{url: 'http://127.0.0.1:{port}/none', status_code: 404, dest: $D/none}}");
    bench.ok(&ROW, &wanted).await;
    assert_eq!(bench.read("none"), "nothing");
}

#[tokio::test]
async fn files_are_sent_from_here_and_from_the_host() {
    let (port, asked) = listen(|_| reply("200 OK", "text/plain", "")).await;
    let bench = Bench::new();
    bench.file("files/a.json", "{}");
    bench.file("there.txt", "there\n");
    let url = format!("url: 'http://127.0.0.1:{port}/', method: POST");
    bench.ok(&ROW, &format!("{{{url}, src: a.json, body_format: json}}")).await;
    bench.ok(&ROW, &format!("{{{url}, src: $D/there.txt, remote_src: yes}}")).await;
    let form = "{b: {filename: a.json}, a: text, c: {content: x, filename: 'q\"', multipart_encoding: base64}}";
    bench.ok(&ROW, &format!("{{{url}, body_format: form-multipart, body: {form}}}")).await;
    {
        let asked = asked.lock().unwrap();
        assert!(asked[0].contains("application/json") && asked[0].ends_with("\r\n\r\n{}"), "{}", asked[0]);
        assert!(asked[1].ends_with("\r\n\r\nthere\n"), "{}", asked[1]);
        let (head, body) = asked[2].split_once("\r\n\r\n").unwrap();
        let boundary = head.split("boundary=").nth(1).unwrap().lines().next().unwrap();
        let parts = [
            "Content-Type: text/plain\r\nContent-Disposition: form-data; name=\"a\"\r\n\r\ntext\r\n",
            "Content-Type: application/json\r\nContent-Disposition: form-data; name=\"b\"; filename=\"a.json\"\r\n\r\n{}\r\n",
            "Content-Transfer-Encoding: base64\r\nContent-Type: application/octet-stream\r\nContent-Disposition: form-data; name=\"c\"; filename=\"q%22\"\r\n\r\neA==\r\n",
        ];
        let parts: String = parts.iter().map(|part| format!("--{boundary}\r\n{part}")).collect();
        assert_eq!(body, format!("{parts}--{boundary}--\r\n"));
    }
    for wrong in [
        "src: none",
        "src: a.json, remote_src: yes",
        "body_format: form-multipart, body: text",
        "body_format: form-multipart, body: {a: 1}",
    ] {
        bench.fails(&ROW, &format!("{{{url}, {wrong}}}")).await;
    }
    assert_eq!((asked.lock().unwrap().len(), bench.preflight(&ROW, &format!("{{{url}, src: none}}")).len()), (3, 1));
}

#[tokio::test]
async fn nothing_is_sent_if_a_file_is_there_or_missing() {
    let bench = Bench::new();
    bench.file("there", "");
    for (argument, words) in [("creates: $D/there", "exists"), ("removes: $D/none", "does not exist")] {
        let done = bench.ok(&ROW, &format!("{{url: 'http://127.0.0.1:9/', {argument}}}")).await;
        assert!(done.result["stdout"].as_str().unwrap().ends_with(words) && done.skipped.is_none(), "{done:?}");
    }
}

#[tokio::test]
async fn cookies_go_along_after_a_redirect_and_are_returned() {
    let answer = |text: &str| {
        if text.contains("Cookie: id=1; theme=dark") || text.contains("cookie: id=1; theme=dark") {
            return "HTTP/1.1 200 OK\r\nSet-Cookie: theme=light; Path=/\r\nContent-Length: 0\r\n\r\n".to_owned();
        }
        let set = "Set-Cookie: id=1; Path=/; HttpOnly\r\nSet-Cookie: theme=dark; Path=/";
        format!("HTTP/1.1 302 Found\r\n{set}\r\nLocation: /in\r\nContent-Length: 0\r\n\r\n")
    };
    let (port, _) = listen(answer).await;
    let bench = Bench::new();
    let done = bench.ok(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/'}}")).await;
    assert_eq!(done.result["cookies"], json!({"id": "1", "theme": "light"}));
    assert_eq!(done.result["cookies_string"], json!("id=1; theme=light"));
    let done =
        bench.ok(&ROW, &format!("{{url: 'http://127.0.0.1:{port}/', follow_redirects: none, status_code: 302}}")).await;
    assert_eq!(done.result["location"], json!(format!("http://127.0.0.1:{port}/in")));
}

#[tokio::test]
async fn a_server_may_listen_on_a_unix_socket() {
    let bench = Bench::new();
    let listener = tokio::net::UnixListener::bind(bench.path("socket")).unwrap();
    let served = tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap());
        }
        stream.write_all(reply("200 OK", "application/json", "{\"Version\": \"1\"}").as_bytes()).await.unwrap();
        String::from_utf8(head).unwrap()
    });
    let done = bench.ok(&ROW, "{url: 'http://docker/version', unix_socket: $D/socket}").await;
    assert_eq!(done.result["json"]["Version"], json!("1"));
    let head = served.await.unwrap().to_lowercase();
    assert!(head.starts_with("get /version http/1.1") && head.contains("host: docker\r\n"), "{head}");
    bench.fails(&ROW, "{url: 'http://docker/version', unix_socket: $D/none}").await;
}
