use serde_json::Map;

use super::*;
use crate::events::{Phase, Status, Verdict};
use crate::report::made::{events, started};

/// Returns the short report of these events, which are a second apart.
fn of(kinds: Vec<Kind>) -> Vec<String> {
    Short::of(&events(kinds), false).to_string().lines().map(str::to_owned).collect()
}

fn rolled(host: &str, from: &str, down: u64) -> Kind {
    let (host, down) = (host.to_owned(), Duration::from_millis(down));
    let outcome = "caught up".into();
    Kind::MemberRolled { member: host.clone(), host, from: from.into(), to: "3.6.1".into(), down, outcome }
}

fn asked(left: usize, quorum: usize) -> Kind {
    let reason = format!("a follower; {}", crate::events::remaining(left, quorum));
    Kind::GuardAsked { host: "n1".into(), verdict: Verdict { may: true, reason, ..Verdict::default() } }
}

fn over(code: u8) -> Kind {
    Kind::RunEnded { code, untouched: Vec::new() }
}

#[test]
fn an_upgrade_names_versions_and_down_times() {
    let lines =
        of(vec![started(&["n1", "n2"]), asked(2, 2), rolled("n1", "3.5.9", 400), rolled("n2", "3.5.9", 1500), over(0)]);
    assert!(lines[0].starts_with("site.yml: done on 2 hosts, 4.0 s, began 1970-01-01"), "{lines:?}");
    let wanted = [
        "changed: 2 members from 3.5.9 to 3.6.1",
        "down: 2 members for 0.4 s to 1.5 s",
        "served: yes, the cluster kept its quorum",
        "next: nothing is left to do",
    ];
    assert_eq!(lines[1..], wanted);
}

#[test]
fn a_cluster_of_one_member_does_not_serve_meanwhile() {
    let lines = of(vec![started(&["n1"]), asked(0, 1), rolled("n1", "3.6.1", 800), over(0)]);
    assert_eq!(lines[1], "changed: 1 member restarted with 3.6.1");
    assert_eq!(lines[3], "served: no, for 0.8 s: the cluster is too small to go on without a member");
}

#[test]
fn a_halted_run_says_what_to_do() {
    let halted =
        Kind::Halted { fault: Fault::QuorumLost, reason: "n1 is silent".into(), next: "start etcd on n1".into() };
    let lines = of(vec![started(&["n1"]), halted, over(12)]);
    assert!(
        lines[0].starts_with("site.yml: exit 12, quorum lost or not known to hold; done on 0 of 1 host,"),
        "{lines:?}"
    );
    assert_eq!(
        lines[3..],
        [
            "served: the cluster lost its quorum, or it is not known to have one",
            "next: start etcd on n1; to continue: `quorate resume 01ARZ3NDEKTSV4RRFFQ69G5FAV`"
        ]
    );
}

#[test]
fn hosts_without_a_cluster_are_counted_by_their_tasks() {
    let ended = |host: &str, place: &str| Kind::TaskEnded {
        host: host.into(),
        task: "t".into(),
        status: Status::Ok,
        changed: true,
        fault: None,
        result: Map::new(),
        diff: Vec::new(),
        cause: None,
        delegated_to: None,
        place: place.into(),
    };
    let lines = of(vec![started(&["n1", "n2"]), ended("n1", "a"), ended("n2", "a"), ended("n2", "b"), over(0)]);
    let wanted =
        ["changed: 2 tasks changed something, on 2 hosts", "down: no member was stopped", "served: not affected"];
    assert_eq!(lines[1..4], wanted);
}

/// Each of these clusters had no quorum while its member restarted.
#[test]
fn a_small_cluster_does_not_serve_whichever_guard_speaks() {
    for reason in [
        // As a described guard says it, for example for Galera with two members.
        "2 of 2 healthy; 2 have no majority without one",
        // As the reasons are joined for a host with members of two clusters.
        "db: a follower; 3 of 3 healthy, 2 remain, quorum is 2; etcd: a follower; 1 of 1 healthy, 0 remain, quorum is 1",
    ] {
        let stop = Kind::StopAsked {
            host: "n1".into(),
            verdict: Verdict { may: true, reason: reason.into(), left: None, quorum: None },
        };
        let ended = Kind::TaskEnded {
            host: "n1".into(),
            task: "restart".into(),
            status: Status::Ok,
            changed: true,
            fault: None,
            cause: None,
            result: Map::new(),
            diff: Vec::new(),
            delegated_to: None,
            place: String::new(),
        };
        let lines = of(vec![started(&["n1"]), stop, ended, over(0)]);
        assert!(lines[3].starts_with("served: no,"), "{reason}: {}", lines[3]);
    }
}

fn served_after(reason: &str, margin: Option<Margin>) -> String {
    let permission = Kind::GuardAsked { host: "n1".into(), verdict: Verdict::permission(reason.into(), margin) };
    of(vec![started(&["n1"]), asked(2, 2), permission, rolled("n1", "3.6.1", 800), over(0)]).remove(3)
}

#[test]
fn the_numbers_of_a_verdict_count_and_not_its_words() {
    assert!(served_after("2 remain, quorum is 2", Some(Margin { left: 1, quorum: 2 })).starts_with("served: no,"));
    assert!(served_after("drained", Some(Margin { left: 2, quorum: 2 })).starts_with("served: yes"));
    assert!(served_after("", Some(Margin::NO_MEMBER)).starts_with("served: yes"));
}

#[test]
fn an_older_verdict_counts_only_as_far_as_its_words_have_numbers() {
    assert!(served_after("2 of 2 healthy; 2 have no majority without one", None).starts_with("served: no,"));
    assert!(served_after("it goes first, since it is not serving: no leader", None).starts_with("served: not known"));
}

#[test]
fn older_verdicts_without_numbers_count_by_the_size_of_their_cluster() {
    for (reason, stops, members, wanted) in [
        ("drained; all others are healthy", 3, 3, "served: yes"),
        ("drained; all others are healthy", 2, 2, "served: not known"),
        ("it goes first, since it is not serving: no leader", 1, 3, "served: yes"),
        ("it goes first, since it is not serving: no leader", 2, 3, "served: not known"),
    ] {
        let stop = Kind::StopAsked { host: "n1".into(), verdict: Verdict::permission(reason.into(), None) };
        let seen = Kind::ClusterSeen { cluster: "c".into(), members, out: Vec::new(), unguarded: Vec::new() };
        let lines = of([vec![started(&["n1"])], vec![stop; stops], vec![seen, over(0)]].concat());
        assert!(lines[3].starts_with(wanted), "{reason}, {stops} of {members}: {}", lines[3]);
    }
}

#[test]
fn a_task_that_stops_a_member_in_its_turn_counts_as_a_down_time() {
    let down = Kind::MemberPhase { host: "n1".into(), phase: Phase::Down };
    let lines = of(vec![started(&["n1"]), asked(1, 2), down, Kind::TurnEnded { host: "n1".into() }, over(0)]);
    assert_eq!(lines[2], "down: n1 for 1.0 s at most");
    assert!(lines[3].starts_with("served: no,"), "{}", lines[3]);
}
