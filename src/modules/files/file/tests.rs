use serde_json::json;

use crate::tests::Bench;

use super::ROW;

#[tokio::test]
async fn a_folder_is_created_with_its_parents_and_removed() {
    let mut bench = Bench::new();
    let done = bench.converges(&ROW, "{path: $D/a/b, state: directory, mode: '0750'}").await;
    assert_eq!((bench.mode("a"), bench.mode("a/b")), (0o750, 0o750));
    assert_eq!((&done.result["state"], &done.result["mode"]), (&json!("directory"), &json!("0750")));
    bench.file("a/b/c", "1");
    bench.converges(&ROW, "{path: $D/a, state: absent}").await;
    assert!(!bench.path("a").exists());
}

#[tokio::test]
async fn attributes_of_all_in_a_folder_are_set() {
    let mut bench = Bench::new();
    bench.file("a/b/c", "1");
    bench.file("a/d", "1");
    bench.converges(&ROW, "{path: $D/a, state: directory, recurse: yes, mode: 'u=rwX,g=rX,o='}").await;
    assert_eq!((bench.mode("a/b"), bench.mode("a/b/c"), bench.mode("a/d")), (0o750, 0o640, 0o640));
    bench.converges(&ROW, "{path: $D/a, recurse: yes, owner: '1234', group: '1234'}").await;
    bench.converges(&ROW, "{path: $D/a, recurse: yes, mode: '0700'}").await;
    assert_eq!(bench.mode("a/b/c"), 0o700);
}

#[tokio::test]
async fn file_sets_attributes_without_creating_the_file() {
    let mut bench = Bench::new();
    bench.file("x", "1");
    let done = bench.converges(&ROW, "{path: $D/x, mode: 'u+x'}").await;
    assert_eq!(bench.mode("x"), 0o744);
    assert_eq!(done.diff[0].after, "mode: 0744\n");
    assert!(bench.fails(&ROW, "{path: $D/none, mode: '0644'}").await.msg.contains("absent"));
    assert!(bench.fails(&ROW, "{path: $D, state: file}").await.msg.contains("directory"));
    assert!(bench.fails(&ROW, "{path: $D/x, state: directory}").await.msg.contains("exists as a file"));
}

#[tokio::test]
async fn a_link_is_created_and_changed() {
    let mut bench = Bench::new();
    bench.file("one", "1");
    bench.file("two", "2");
    let done = bench.converges(&ROW, "{src: one, dest: $D/ln, state: link}").await;
    assert_eq!((bench.read("ln").as_str(), &done.result["src"]), ("1", &json!("one")));
    bench.converges(&ROW, "{src: $D/two, dest: $D/ln, state: link}").await;
    assert_eq!(bench.read("ln"), "2");
    assert!(bench.fails(&ROW, "{src: none, dest: $D/l2, state: link}").await.msg.contains("does not exist"));
    bench.converges(&ROW, "{src: none, dest: $D/l2, state: link, force: yes}").await;
    assert!(bench.fails(&ROW, "{src: one, dest: $D/two, state: link}").await.msg.contains("without force"));
    bench.converges(&ROW, "{src: one, dest: $D/two, state: link, force: yes}").await;
    assert!(bench.path("two").is_symlink());
}

#[tokio::test]
async fn attributes_set_through_a_link_apply_to_its_target() {
    let mut bench = Bench::new();
    bench.file("real", "1");
    std::os::unix::fs::symlink("real", bench.path("ln")).unwrap();
    bench.converges(&ROW, "{path: $D/ln, src: real, state: link, mode: '0600'}").await;
    assert_eq!(bench.mode("real"), 0o600);
    assert!(bench.path("ln").is_symlink());
}

#[tokio::test]
async fn a_folder_with_content_is_never_replaced_by_a_link() {
    let mut bench = Bench::new();
    bench.file("d/x", "1");
    let failure = bench.fails(&ROW, "{src: /tmp, dest: $D/d, state: link, force: yes}").await;
    assert!(failure.msg.contains("is not empty"), "{}", failure.msg);
    std::fs::remove_file(bench.path("d/x")).unwrap();
    bench.converges(&ROW, "{src: /tmp, dest: $D/d, state: link, force: yes}").await;
}

#[tokio::test]
async fn a_hard_link_is_another_name_of_the_file() {
    let mut bench = Bench::new();
    bench.file("a", "1");
    bench.converges(&ROW, "{src: $D/a, dest: $D/b, state: hard}").await;
    assert_eq!(std::os::unix::fs::MetadataExt::nlink(&bench.path("a").metadata().unwrap()), 2);
    bench.file("c", "2");
    bench.fails(&ROW, "{src: $D/a, dest: $D/c, state: hard}").await;
    bench.converges(&ROW, "{src: $D/a, dest: $D/c, state: hard, force: yes}").await;
}

#[tokio::test]
async fn a_touch_always_changes_unless_times_are_preserved() {
    let bench = Bench::new();
    for _ in 0..2 {
        let done = bench.ok(&ROW, "{path: $D/t, state: touch, mode: '0600'}").await;
        assert!(done.changed && done.result.contains_key("dest"));
    }
    assert_eq!(bench.mode("t"), 0o600);
    let kept = "{path: $D/t, state: touch, access_time: preserve, modification_time: preserve}";
    assert!(!bench.ok(&ROW, kept).await.changed);
    let before = bench.tree();
    assert!(bench.checking(true).ok(&ROW, "{path: $D/t, state: touch}").await.changed);
    assert!(!before.is_empty());
}

#[tokio::test]
async fn times_are_set_once() {
    let mut bench = Bench::new();
    let path = bench.file("a/b", "1");
    bench
        .converges(
            &ROW,
            "{path: $D/a, recurse: yes, modification_time: '2020-02-03', modification_time_format: '%Y-%m-%d'}",
        )
        .await;
    let day = std::os::unix::fs::MetadataExt::mtime(&path.metadata().unwrap());
    assert!((day - 1_580_688_000).abs() <= 14 * 3600, "{day}");
    let done = bench.converges(&ROW, "{path: $D/a/b, modification_time: '202002030001.00'}").await;
    assert_eq!(done.result["diff"]["after"]["mtime"].as_f64(), Some((day + 60) as f64));
    assert!(bench.fails(&ROW, "{path: $D/a/b, access_time: soon}").await.msg.contains("for time soon"));
}

#[tokio::test]
async fn a_mode_clears_the_setgid_bit_of_folders() {
    let mut bench = Bench::new();
    bench.file("a/b/c", "1");
    for mode in ["'0755'", "'u=rwx,go=rx'"] {
        bench.converges(&ROW, "{path: $D/a, recurse: yes, mode: g+s}").await;
        bench.converges(&ROW, &format!("{{path: $D/a, recurse: yes, mode: {mode}}}")).await;
        assert_eq!((bench.mode("a"), bench.mode("a/b")), (0o755, 0o755), "{mode}");
    }
}

#[tokio::test]
async fn recurse_reaches_the_targets_of_links_only_with_follow() {
    let mut bench = Bench::new();
    bench.file("a/x", "1");
    bench.file("outside/y", "1");
    std::os::unix::fs::symlink("../outside", bench.path("a/out")).unwrap();
    std::os::unix::fs::symlink("../a", bench.path("outside/back")).unwrap();
    bench.converges(&ROW, "{path: $D/a, recurse: yes, mode: '0700', follow: no}").await;
    assert_eq!(bench.mode("outside/y"), 0o644);
    bench.converges(&ROW, "{path: $D/a, recurse: yes, mode: '0700'}").await;
    assert_eq!(bench.mode("outside/y"), 0o700);
}

#[tokio::test]
async fn a_new_file_that_cannot_get_its_owner_is_removed() {
    let bench = Bench::new();
    let args = "{path: $D/x, state: touch, owner: nobody-of-that-name}";
    bench.fails(&ROW, args).await;
    assert!(!bench.path("x").exists());
    let done = bench.checking(true).ok(&ROW, args).await;
    assert!(done.result["warnings"][0].as_str().unwrap().starts_with("failed to look up user nobody-of-that-name"));
}

#[tokio::test]
async fn system_paths_are_not_removed() {
    let bench = Bench::new();
    assert!(bench.fails(&ROW, "{path: /usr/lib, state: absent}").await.msg.contains("refused"));
    bench.fails(&ROW, "{path: $D/x, state: touch, recurse: yes}").await;
    bench.fails(&ROW, "{path: $D/x, state: touch, src: y}").await;
}
