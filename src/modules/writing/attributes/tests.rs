use serde_json::json;

use super::*;

fn bits(mode: serde_json::Value, now: u32, sort: Sort) -> Option<u32> {
    Mode::from_value(&mode).ok()?.bits(Some(now), sort, Some(0o751))
}

#[test]
fn a_mode_is_octal_text_or_a_number_of_yaml_or_symbolic() {
    for (mode, now, sort, expected) in [
        (json!("0644"), 0, Sort::File, 0o644),
        (json!("644"), 0, Sort::File, 0o644),
        (json!(420), 0, Sort::File, 0o644),
        (json!("4755"), 0, Sort::File, 0o4755),
        (json!("u=rw,g=r"), 0o777, Sort::File, 0o647),
        (json!("u=rw,go="), 0o777, Sort::File, 0o600),
        (json!("a+x"), 0o644, Sort::File, 0o755),
        (json!("o-rwx"), 0o777, Sort::File, 0o770),
        (json!("u=rwX,g=rX,o=rX"), 0o600, Sort::File, 0o644),
        (json!("u=rwX,g=rX,o=rX"), 0o600, Sort::Folder, 0o755),
        (json!("g=u,o=g"), 0o700, Sort::File, 0o777),
        (json!("u+s,g+s,a+t"), 0o755, Sort::File, 0o7755),
        (json!("u=rwx"), 0o4700, Sort::File, 0o700),
        (json!("u=rwx"), 0o4700, Sort::Folder, 0o700),
        (json!("+x"), 0o644, Sort::File, 0o755),
        (json!("=rw,-x"), 0o777, Sort::File, 0o644),
        (json!("0o750"), 0, Sort::File, 0o750),
        (json!("u=r+w-r"), 0o777, Sort::File, 0o277),
        (json!("preserve"), 0, Sort::File, 0o751),
    ] {
        assert_eq!(bits(mode.clone(), now, sort), Some(expected), "{mode}");
    }
}

#[test]
fn refuses_what_is_no_mode() {
    for mode in ["", "rw", "u=rq", "u", "999", "77777", "x=r", "u=rw,,g=r"] {
        assert!(Mode::from_value(&json!(mode)).is_err(), "{mode:?}");
    }
    assert!(Mode::from_value(&json!(0o10000)).is_err());
    assert!(Mode::from_value(&json!([1])).is_err());
}

#[test]
fn a_wrong_mode_or_path_is_found_before_the_run() {
    let node = |text: &str| crate::inventory::from_yaml(&crate::inventory::Source::new("pb.yml", text)).unwrap();
    assert_eq!(check_written(&node("{mode: 644, path: a/b}"), &["path"]).len(), 0);
    assert_eq!(check_written(&node("{mode: '0644', path: '{{ x }}'}"), &["path"]).len(), 0);
    assert_eq!(check_written(&node(r#"{mode: rw, path: "a\nb"}"#), &["path"]).len(), 2);
}

#[tokio::test]
async fn a_decimal_mode_is_obeyed_with_one_warning() {
    let bench = crate::tests::Bench::new();
    bench.file("x", "1");
    for _ in 0..2 {
        bench.ok(&crate::files::file::ROW, "{mode: 644, path: $D/x}").await;
    }
    assert_eq!(bench.mode("x"), 644);
    let said = format!("{:?}", bench.said.lock().unwrap());
    assert_eq!(said.matches("write '0644', in quotes").count(), 1, "{said}");
}
