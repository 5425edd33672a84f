use serde_json::json;

use crate::tests::Bench;

use super::ROW;

#[tokio::test]
async fn a_file_arrives_whole_with_its_attributes_and_stays() {
    let mut bench = Bench::new();
    bench.file("files/app.conf", "a\nb\n");
    let done = bench.converges(&ROW, "{src: app.conf, dest: $D/out.conf, mode: '0640', owner: root, group: '0'}").await;
    assert_eq!((bench.read("out.conf").as_str(), bench.mode("out.conf")), ("a\nb\n", 0o640));
    // printf 'a\nb\n' | sha1sum
    assert_eq!(done.result["checksum"], json!("05dec960e24d918b8a73a1c53bcbbaac2ee5c2e0"));
    assert_eq!((&done.result["mode"], &done.result["state"]), (&json!("0640"), &json!("file")));
    assert_eq!((done.diff[0].before.as_str(), done.diff[0].after.as_str()), ("", "a\nb\n"));
}

#[tokio::test]
async fn text_of_the_playbook_becomes_a_file() {
    let mut bench = Bench::new();
    bench.converges(&ROW, r#"{content: "x=1\n", dest: $D/x}"#).await;
    let done = bench.converges(&ROW, r#"{content: "x=2\n", dest: $D/x}"#).await;
    assert_eq!((done.diff[0].before.as_str(), done.diff[0].after.as_str()), ("x=1\n", "x=2\n"));
    bench.converges(&ROW, r#"{content: {a: [1, "b"]}, dest: $D/j}"#).await;
    assert_eq!(bench.read("j"), r#"{"a": [1, "b"]}"#);
    bench.converges(&ROW, r#"{content: "", dest: $D/empty}"#).await;
    assert_eq!(bench.read("empty"), "");
}

#[tokio::test]
async fn attributes_alone_are_changed_and_shown() {
    let mut bench = Bench::new();
    bench.file("x", "1");
    let done = bench.converges(&ROW, "{content: '1', dest: $D/x, mode: 'u=rw,g=r,o='}").await;
    assert_eq!(bench.mode("x"), 0o640);
    assert_eq!((done.diff[0].before.as_str(), done.diff[0].after.as_str()), ("mode: 0644\n", "mode: 0640\n"));
}

#[tokio::test]
async fn attributes_not_given_are_kept() {
    let bench = Bench::new();
    let path = bench.file("x", "1");
    std::fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
    std::os::unix::fs::chown(&path, Some(1234), Some(1235)).unwrap();
    let done = bench.ok(&ROW, "{content: '2', dest: $D/x}").await;
    assert_eq!(
        (&done.result["mode"], &done.result["uid"], &done.result["gid"]),
        (&json!("0600"), &json!(1234), &json!(1235))
    );
}

#[tokio::test]
async fn a_name_with_a_final_slash_is_a_folder() {
    let mut bench = Bench::new();
    bench.file("app.conf", "a");
    let done = bench.converges(&ROW, "{src: app.conf, dest: $D/new/sub/}").await;
    assert_eq!(bench.read("new/sub/app.conf"), "a");
    assert!(done.result["dest"].as_str().unwrap().ends_with("/new/sub/app.conf"));
    std::fs::create_dir(bench.path("old")).unwrap();
    bench.converges(&ROW, "{src: app.conf, dest: $D/old}").await;
    assert_eq!(bench.read("old/app.conf"), "a");
    let failure = bench.fails(&ROW, "{content: x, dest: $D/old}").await;
    assert!(failure.msg.contains("a dir as dest"), "{}", failure.msg);
}

#[tokio::test]
async fn a_folder_is_copied_with_its_content() {
    let mut bench = Bench::new();
    bench.file("files/tree/a", "1");
    bench.file("files/tree/sub/b", "2");
    std::fs::create_dir(bench.path("out")).unwrap();
    bench.converges(&ROW, "{src: tree, dest: $D/out, mode: '0600', directory_mode: '0710'}").await;
    assert_eq!((bench.read("out/tree/sub/b").as_str(), bench.mode("out/tree/sub/b")), ("2", 0o600));
    assert_eq!(bench.mode("out/tree/sub"), 0o710);
    bench.converges(&ROW, "{src: tree/, dest: $D/flat}").await;
    assert_eq!((bench.read("flat/a").as_str(), bench.read("flat/sub/b").as_str()), ("1", "2"));
}

#[tokio::test]
async fn without_force_existing_files_stay() {
    let bench = Bench::new();
    bench.file("x", "1");
    let done = bench.ok(&ROW, "{content: '2', dest: $D/x, force: no}").await;
    assert!(!done.changed);
    assert_eq!(bench.read("x"), "1");
}

#[tokio::test]
async fn the_file_that_is_replaced_is_kept_if_asked() {
    let bench = Bench::new();
    bench.file("x", "1");
    let done = bench.ok(&ROW, "{content: '2', dest: $D/x, backup: yes}").await;
    let kept = done.result["backup_file"].as_str().unwrap();
    assert_eq!(std::fs::read_to_string(kept).unwrap(), "1");
    assert!(!bench.ok(&ROW, "{content: '2', dest: $D/x, backup: yes}").await.result.contains_key("backup_file"));
}

#[tokio::test]
async fn a_file_that_fails_validation_is_not_installed() {
    let bench = Bench::new();
    bench.file("x", "good\n");
    let validate = "validate: 'grep -q good %s'";
    let failure = bench.fails(&ROW, &format!("{{content: bad, dest: $D/x, {validate}}}")).await;
    assert!(failure.msg.contains("failed to validate") && failure.result["exit_status"] == json!(1), "{}", failure.msg);
    assert_eq!(bench.read("x"), "good\n");
    bench.ok(&ROW, &format!("{{content: good again, dest: $D/x, {validate}}}")).await;
    assert_eq!(bench.read("x"), "good again");
    bench.fails(&ROW, "{content: more, dest: $D/x, validate: 'true'}").await;
}

#[tokio::test]
async fn a_link_is_replaced_unless_it_is_followed() {
    let mut bench = Bench::new();
    bench.file("real", "1");
    std::os::unix::fs::symlink("real", bench.path("ln")).unwrap();
    bench.converges(&ROW, "{content: '2', dest: $D/ln, follow: yes}").await;
    assert_eq!(bench.read("real"), "2");
    bench.converges(&ROW, "{content: '2', dest: $D/ln}").await;
    assert!(!bench.path("ln").is_symlink());
}

#[tokio::test]
async fn a_file_of_the_host_is_copied_there() {
    let mut bench = Bench::new();
    let path = bench.file("a", "1");
    std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o750)).unwrap();
    bench.converges(&ROW, "{src: $D/a, dest: $D/b, remote_src: yes, mode: preserve}").await;
    assert_eq!((bench.read("b").as_str(), bench.mode("b")), ("1", 0o750));
    assert!(bench.fails(&ROW, "{src: $D/none, dest: $D/c, remote_src: yes}").await.msg.contains("not found"));
}

#[tokio::test]
async fn binary_and_large_files_show_no_diff() {
    let mut bench = Bench::new();
    bench.file("bin", b"\x7fELF\0\x01");
    assert_eq!(bench.converges(&ROW, "{src: bin, dest: $D/b}").await.diff, vec![]);
    bench.file("large", "x".repeat(104_449));
    assert_eq!(bench.converges(&ROW, "{src: large, dest: $D/l}").await.diff, vec![]);
    assert_eq!(bench.path("l").metadata().unwrap().len(), 104_449);
}

#[tokio::test]
async fn a_user_that_is_not_there_fails_in_a_check_run_too() {
    let bench = Bench::new().checking(true);
    bench.file("x", "1");
    bench.fails(&ROW, "{content: '1', dest: $D/x, owner: nobody-of-that-name}").await;
}

#[tokio::test]
async fn links_in_a_folder_are_followed_if_they_can_be() {
    let mut bench = Bench::new();
    bench.file("files/tree/sub/a", "1");
    for (name, target) in [("good", "sub/a"), ("dangling", "none"), ("sub/circle", "..")] {
        std::os::unix::fs::symlink(target, bench.path("files/tree").join(name)).unwrap();
    }
    let links = |bench: &Bench, top: &str| {
        ["good", "dangling", "sub/circle"].map(|name| bench.path(top).join(name).is_symlink())
    };
    bench.converges(&ROW, "{src: tree/, dest: $D/followed}").await;
    assert_eq!(links(&bench, "followed"), [false, true, true]);
    bench.converges(&ROW, "{src: tree/, dest: $D/kept, local_follow: no}").await;
    assert_eq!(links(&bench, "kept"), [true; 3]);
    bench.converges(&ROW, "{src: $D/files/tree, dest: $D/remote, remote_src: yes, owner: '1234'}").await;
    assert_eq!(links(&bench, "remote/tree"), [true; 3]);
    bench.file("files/tree/sub/a", "2");
    bench.converges(&ROW, "{src: $D/files/tree/, dest: $D/remote/tree, remote_src: yes}").await;
    assert_eq!(bench.read("remote/tree/good"), "2");
    assert!(
        bench.fails(&ROW, "{src: $D/remote, dest: $D/remote/tree, remote_src: yes}").await.msg.contains("into itself")
    );
}

#[tokio::test]
async fn a_source_with_another_checksum_is_not_copied() {
    let mut bench = Bench::new();
    let failure = bench.fails(&ROW, "{content: '1', dest: $D/x, checksum: abc}").await;
    assert!(!bench.path("x").exists());
    let done =
        bench.converges(&ROW, &format!("{{content: '1', dest: $D/x, checksum: {}}}", failure.result["checksum"])).await;
    assert_eq!(done.result["md5sum"], json!("c4ca4238a0b923820dcc509a6f75849b"));
}

#[tokio::test]
async fn a_file_that_cannot_be_replaced_is_overwritten_only_if_the_task_allows_it() {
    let bench = Bench::new();
    bench.file("x", "old");
    let mv = "#!/bin/sh\ncase $4 in */x) echo \"$(cat \"${4%x}error\")\" >&2; exit 1 ;; esac\nexec /bin/mv \"$@\"\n";
    bench.program("mv", mv);
    bench.file("error", "No space left on device");
    bench.fails(&ROW, "{content: new, dest: $D/x, unsafe_writes: yes}").await;
    bench.file("error", "Device or resource busy");
    bench.fails(&ROW, "{content: new, dest: $D/x}").await;
    assert_eq!(bench.read("x"), "old");
    assert!(bench.ok(&ROW, "{content: new, dest: $D/x, unsafe_writes: yes, mode: '0600'}").await.changed);
    assert_eq!((bench.read("x").as_str(), bench.mode("x")), ("new", 0o600));
}

#[tokio::test]
async fn a_file_keeps_its_acl() {
    const NAME: &str = "system.posix_acl_access";
    // Version 2; the owner and the user 1234 may read and write, and nobody else (linux/posix_acl_xattr.h).
    let entries = [(1_u16, 6_u16, u32::MAX), (2, 6, 1234), (4, 0, u32::MAX), (16, 6, u32::MAX), (32, 0, u32::MAX)];
    let entries = entries
        .iter()
        .flat_map(|(tag, rights, id)| [&tag.to_le_bytes()[..], &rights.to_le_bytes(), &id.to_le_bytes()].concat());
    let acl: Vec<u8> = 2_u32.to_le_bytes().into_iter().chain(entries).collect();
    let mut bench = Bench::new();
    let path = bench.file("x", "old");
    rustix::fs::setxattr(&path, NAME, &acl, rustix::fs::XattrFlags::empty()).unwrap();
    bench.converges(&ROW, "{content: new, dest: $D/x, owner: '1235'}").await;
    let mut kept = [0; 64];
    let size = rustix::fs::getxattr(&path, NAME, &mut kept[..]).unwrap();
    assert_eq!((&kept[..size], bench.read("x").as_str()), (&acl[..], "new"));
    assert_eq!(bench.path("").read_dir().unwrap().count(), 1);
}

#[tokio::test]
async fn a_user_replaces_the_file_of_another_owner() {
    let bench = Bench::new();
    std::os::unix::fs::chown(bench.file("x", "old"), Some(1234), None).unwrap();
    bench.program("chown", "#!/bin/sh\necho 'chown: changing ownership: Operation not permitted' >&2; exit 1\n");
    bench.fails(&ROW, "{content: new, dest: $D/x, owner: '1234'}").await;
    let done = bench.ok(&ROW, "{content: new, dest: $D/x}").await;
    assert_eq!((bench.read("x").as_str(), &done.result["uid"]), ("new", &json!(0)));
}

#[test]
fn local_files_are_checked_before_the_run() {
    let bench = Bench::new();
    bench.file("files/a", "1");
    assert_eq!(bench.preflight(&ROW, "{src: a, dest: /x}").len(), 0);
    assert_eq!(bench.preflight(&ROW, "{src: '{{ a }}', dest: /x}").len(), 0);
    assert_eq!(bench.preflight(&ROW, "{src: /none, dest: /x, remote_src: yes}").len(), 0);
    let problems = bench.preflight(&ROW, "{src: none, dest: /x}");
    assert!(problems[0].message.contains("could not find `none`"), "{problems:?}");
    assert_eq!(bench.preflight(&ROW, "{src: a, dest: x/y}").len(), 0);
}
