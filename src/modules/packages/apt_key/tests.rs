//! The keyrings of a small host: Ansible's own module needs gpg, which the systems of the recorded cases don't have.

use crate::tests::Bench;

use super::openpgp::tests::DEBIAN;
use super::*;

#[tokio::test]
async fn a_key_is_added_and_removed_once() {
    let mut bench = Bench::new();
    bench.file("key.asc", DEBIAN);
    let done = bench.converges(&ROW, "{file: $D/key.asc, keyring: $D/own.gpg}").await;
    assert_eq!(done.result["id"], "F8D2585B8783D481");
    assert_eq!(done.result["after"], serde_json::json!(["F8D2585B8783D481"]));
    assert_eq!(bench.mode("own.gpg"), 0o644);
    let full = "{id: '0x4d64fec119c2029067d6e791f8d2585b8783d481', keyring: $D/own.gpg, state: absent}";
    let done = bench.converges(&ROW, full).await;
    assert_eq!(done.result["short_id"], "8783D481");
    assert!(!bench.path("own.gpg").exists());
}

#[tokio::test]
async fn a_wrong_id_or_a_wrong_key_fails() {
    let bench = Bench::new();
    bench.file("key.asc", DEBIAN);
    bench.file("text", "hello");
    for (args, msg) in [
        ("{id: 123, file: $D/key.asc}", "Invalid key_id"),
        ("{id: '0123456789ABCDEF', file: $D/key.asc, keyring: $D/own.gpg}", "is not 0123456789ABCDEF"),
        ("{file: $D/text, keyring: $D/own.gpg}", "is not an OpenPGP public key"),
        ("{keyserver: example.com}", "Missing key_id"),
    ] {
        let failure = bench.fails(&ROW, args).await;
        assert!(failure.msg.contains(msg), "{args}: {}", failure.msg);
    }
}

#[test]
fn a_keyserver_is_asked_as_its_name_says() {
    let path = "/pks/lookup?op=get&options=mr&search=0xAB";
    for (server, place) in [
        ("keyserver.ubuntu.com", "http://keyserver.ubuntu.com:11371"),
        ("hkp://keyserver.ubuntu.com:80", "http://keyserver.ubuntu.com:80"),
        ("hkps://keys.openpgp.org", "https://keys.openpgp.org"),
    ] {
        assert_eq!(lookup(server, "AB"), format!("{place}{path}"));
    }
}
