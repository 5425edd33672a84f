use serde_json::json;

use super::*;
use crate::events::{Diff, Kind, Status, Verdict};
use crate::report::made::{events, started};

fn task(name: &str) -> Kind {
    Kind::TaskStarted {
        name: name.into(),
        module: "copy".into(),
        place: format!("{name}:1:1"),
        handler: false,
        acts: true,
    }
}

fn ended(host: &str, status: Status, msg: &str, after: &str) -> Kind {
    Kind::TaskEnded {
        host: host.into(),
        task: "t".into(),
        status,
        changed: status == Status::Ok,
        fault: None,
        result: json!({ "msg": msg }).as_object().unwrap().clone(),
        diff: vec![Diff { path: "/etc/motd".into(), before: String::new(), after: after.into() }],
        cause: None,
        delegated_to: None,
        place: "t:1:1".into(),
    }
}

fn play() -> Kind {
    Kind::PlayStarted { name: "Hosts".into(), hosts: Vec::new() }
}

#[test]
fn text_from_hosts_stays_text() {
    let evil = "</pre><script>alert(1)</script>\u{1b}[2J\" onload=x";
    let shown = page(
        &events(vec![started(&[evil]), play(), task(evil), ended(evil, Status::Failed, evil, evil)]),
        false,
        Some(evil),
    );
    let shown = shown.unwrap();
    assert!(!shown.contains("<script") && !shown.contains('\u{1b}') && !shown.contains("\" onload"), "{shown}");
    assert!(shown.contains("&lt;script&gt;alert(1)"), "{shown}");
}

#[test]
fn the_page_needs_no_other_file() {
    let shown =
        page(&events(vec![started(&["n1"]), play(), Kind::RunEnded { code: 0, untouched: Vec::new() }]), false, None)
            .unwrap();
    for word in ["src=", "href=", "@import", "url(", "<script"] {
        assert!(!shown.contains(word), "{word}");
    }
}

#[test]
fn the_command_is_named_with_its_inventory() {
    let arguments = ["run", "site.yml", "-i", "my hosts"].map(str::to_owned).to_vec();
    let invoked = Kind::Invoked { arguments, folder: "/srv".into(), resumes: None, follows: None, number: None };
    let shown = page(&events(vec![started(&["n1"]), invoked]), false, None).unwrap();
    assert!(shown.contains("quorate run site.yml -i &#x27;my hosts&#x27;<br>in &#x2f;srv"), "{shown}");
}

#[test]
fn hosts_with_the_same_change_are_shown_together_and_failures_are_open() {
    let shown = page(
        &events(vec![
            started(&["n1", "n2", "n3"]),
            play(),
            task("Write"),
            ended("n2", Status::Ok, "", "hello\n"),
            ended("n1", Status::Ok, "", "hello\n"),
            ended("n3", Status::Failed, "the disk is full", ""),
        ]),
        false,
        None,
    );
    let shown = shown.unwrap();
    assert_eq!(shown.matches("<span class=\"new\">+hello</span>").count(), 1, "{shown}");
    assert!(
        shown.contains("<b>n1, n2</b>") && shown.contains("the disk is full") && shown.contains("<details open>"),
        "{shown}"
    );
    assert!(shown.contains("1 failed, 2 changed"), "{shown}");
}

#[test]
fn tasks_of_hosts_that_take_turns_are_shown_once() {
    let turn = |host: &str| {
        vec![Kind::BatchStarted { hosts: vec![host.into()] }, task("Write"), ended(host, Status::Ok, "", "hello\n")]
    };
    let kinds = [vec![started(&["n1", "n2"]), play()], turn("n1"), turn("n2")].concat();
    let shown = page(&events(kinds), false, None).unwrap();
    assert!(shown.contains("2 changed") && shown.matches("<summary").count() == 1, "{shown}");
}

#[test]
fn downtimes_are_drawn_where_they_were() {
    let may = Verdict { may: true, reason: String::new(), ..Verdict::default() };
    let kinds = vec![
        started(&["n1"]),
        play(),
        task("Restart"),
        Kind::StopAsked { host: "n1".into(), verdict: may },
        ended("n1", Status::Ok, "", ""),
        Kind::RunEnded { code: 0, untouched: Vec::new() },
    ];
    let shown = page(&events(kinds), false, None).unwrap();
    assert!(shown.contains("<i class=\"most\" style=\"left:60.0%;width:20.0%\""), "{shown}");
    assert!(shown.contains("down 1.0 s at most"), "{shown}");
}
