use super::super::raft_status::Progress;
use super::super::version::ClusterVersion;
use super::*;

fn entry(id: u64) -> MemberEntry {
    MemberEntry {
        id,
        name: format!("etcd{id}"),
        peer_urls: vec![format!("http://10.0.0.{id}:2380")],
        client_urls: vec![],
        learner: false,
    }
}

fn cluster(size: u64) -> ClusterView {
    let members: Vec<MemberEntry> = (1..=size).map(entry).collect();
    let member = |id: u64| MemberView {
        id,
        name: format!("etcd{id}"),
        cluster: 77,
        version: VersionAnswer { server: semver::Version::new(2, 0, 5), cluster: ClusterVersion::Unknown },
        health: Health::Healthy,
        members: members.clone(),
        leader: Some(1),
        index: 100 + id,
        raft: None,
        term: 3,
        read: Ok(()),
        alarms: vec![],
        store: None,
    };
    let hosts = (1..=size).map(|id| (format!("h{id}"), Ok(member(id)))).collect();
    ClusterView { hosts, took: Duration::from_millis(20), ..ClusterView::default() }
}

fn changed(size: u64, host: &str, change: impl Fn(&mut MemberView)) -> Result<(), NotNow> {
    let mut view = cluster(size);
    change(view.hosts.get_mut(host).unwrap().as_mut().unwrap());
    may_stop(&view, "h2", false)
}

#[test]
fn any_member_of_a_sound_cluster_may_stop() {
    for size in [3, 4, 5, 7] {
        assert_eq!(may_stop(&cluster(size), "h2", false), Ok(()));
    }
}

#[test]
fn stops_when_a_voter_is_silent() {
    let mut view = cluster(5);
    view.hosts.insert("h4".into(), Err("connection refused".into()));
    assert!(matches!(may_stop(&view, "h2", false), Err(NotNow::Silent { host, .. }) if host == "h4"));
    // The silent member itself is no exception: it may be running although it does not answer.
    assert!(matches!(may_stop(&view, "h4", false), Err(NotNow::Silent { .. })));
}

#[test]
fn a_removed_member_is_distinguished_from_a_silent_one() {
    let mut view = cluster(3);
    view.hosts.insert("h4".into(), Err("no running process".into()));
    assert_eq!(view.not_members(), ["h4"]);
    let Err(NotNow::NotTheMembers { detail }) = may_stop(&view, "h2", false) else { panic!("h4 is no member") };
    assert!(detail.starts_with("h4 is not a member"), "{detail}");
    // A member that does not answer may be on that host.
    view.hosts.insert("h3".into(), Err("no running process".into()));
    assert_eq!(view.not_members(), Vec::<&str>::new());
    assert_eq!(ClusterView::default().not_members(), Vec::<&str>::new());
}

#[test]
fn stops_when_a_voter_is_unhealthy_or_does_not_read() {
    assert!(matches!(changed(3, "h3", |m| m.health = Health::Unhealthy), Err(NotNow::Unhealthy { .. })));
    assert!(matches!(changed(3, "h3", |m| m.read = Err("300".into())), Err(NotNow::NoRead { .. })));
    assert!(matches!(changed(3, "h3", |m| m.leader = None), Err(NotNow::NoLeader { .. })));
}

#[test]
fn stops_when_views_disagree() {
    assert!(matches!(changed(3, "h3", |m| m.leader = Some(3)), Err(NotNow::TwoLeaders { leaders: (1, 3), .. })));
    assert!(matches!(changed(3, "h3", |m| m.term = 4), Err(NotNow::TwoTerms { terms: (3, 4), .. })));
    assert!(matches!(changed(3, "h3", |m| m.cluster = 78), Err(NotNow::TwoClusters { .. })));
    assert!(matches!(changed(3, "h3", |m| drop(m.members.pop())), Err(NotNow::TwoMemberLists { .. })));
}

#[test]
fn stops_when_the_inventory_is_not_the_membership() {
    let mut view = cluster(3);
    view.hosts.remove("h3");
    assert!(matches!(may_stop(&view, "h2", false), Err(NotNow::NotTheMembers { detail }) if detail.contains("etcd3")));
    assert!(matches!(changed(3, "h3", |m| m.id = 2), Err(NotNow::NotTheMembers { .. })));
    assert!(matches!(may_stop(&cluster(3), "h9", false), Err(NotNow::NotAsked { .. })));
}

#[test]
fn stops_when_a_member_lags_or_the_look_is_stale() {
    assert!(matches!(changed(3, "h3", |m| m.index = 5000), Err(NotNow::Lags { .. })));
    assert_eq!(changed(3, "h3", |m| m.index = 600), Ok(()));
    let mut view = cluster(3);
    view.took = Duration::from_secs(3);
    assert!(matches!(may_stop(&view, "h2", false), Err(NotNow::Stale { .. })));
}

#[test]
fn one_or_two_members_need_accept_downtime() {
    for size in [1, 2] {
        let host = format!("h{size}");
        assert!(matches!(may_stop(&cluster(size), &host, false), Err(NotNow::NoQuorumLeft { .. })));
        assert_eq!(may_stop(&cluster(size), &host, true), Ok(()));
    }
    // Accepting downtime accepts nothing else.
    let mut view = cluster(2);
    view.hosts.insert("h1".into(), Err("timed out".into()));
    assert!(matches!(may_stop(&view, "h2", true), Err(NotNow::Silent { .. })));
}

#[test]
fn quorum_is_more_than_half() {
    assert_eq!([1, 2, 3, 4, 5, 7].map(quorum), [1, 2, 2, 3, 3, 4]);
}

#[test]
fn an_election_may_pass_by_itself_and_a_foreign_cluster_does_not() {
    let hosts = || ("a".to_owned(), "b".to_owned());
    let took = Duration::from_secs(3);
    assert!(NotNow::Stale { took, limit: FRESH }.may_pass());
    assert!(NotNow::TwoLeaders { hosts: hosts(), leaders: (1, 2) }.may_pass());
    assert!(!NotNow::TwoClusters { hosts: hosts(), clusters: (1, 2) }.may_pass());
    assert!(!NotNow::NoQuorumLeft { host: "a".to_owned(), left: 1, voters: 2, quorum: 2 }.may_pass());
}

/// An alarm means no. Only tasks that free space may ignore `NOSPACE`, and none may ignore another alarm.
#[test]
fn an_alarm_refuses_a_stop_and_only_nospace_can_be_accepted() {
    let alarmed = |kinds: &[&str]| {
        let mut view = cluster(3);
        for member in view.hosts.values_mut().flatten() {
            member.alarms = kinds.iter().map(|kind| Alarm { kind: (*kind).to_owned(), member: 2 }).collect();
            member.health = Health::Unhealthy;
        }
        view
    };
    let refused = may_stop(&alarmed(&["NOSPACE"]), "h2", false).unwrap_err();
    assert!(refused.to_string().contains("NOSPACE of member 2"), "{refused}");
    assert_eq!(may_stop(&alarmed(&["NOSPACE"]).past_no_space(), "h2", false), Ok(()));
    let both = may_stop(&alarmed(&["NOSPACE", "CORRUPT"]).past_no_space(), "h2", false).unwrap_err();
    assert!(matches!(&both, NotNow::Alarm { alarms, .. } if alarms == "CORRUPT of member 2"), "{both}");
    // Without an alarm, unhealthy stays unhealthy; and so does a member without a leader.
    assert!(matches!(may_stop(&alarmed(&[]).past_no_space(), "h2", false), Err(NotNow::Unhealthy { .. })));
    let mut leaderless = alarmed(&["NOSPACE"]);
    leaderless.hosts.get_mut("h3").unwrap().as_mut().unwrap().leader = None;
    assert!(may_stop(&leaderless.past_no_space(), "h2", false).is_err());
}

/// What a member reports about its progress permits no stop unless its leader confirms it, in releases that report it.
#[test]
fn stops_when_the_leader_contradicts_a_member() {
    let led = |known: Option<u64>, index: u64| {
        let mut view = cluster(3);
        for member in view.hosts.values_mut().flatten() {
            member.index = 5_000;
        }
        view.hosts.get_mut("h3").unwrap().as_mut().unwrap().index = index;
        let progress = known.map(|matched| (3, Progress { matched, snapshot: false })).into_iter().collect();
        let leader = view.hosts.get_mut("h1").unwrap().as_mut().unwrap();
        leader.raft = Some(RaftStatus { commit: 5_000, progress });
        may_stop(&view, "h2", false)
    };
    assert_eq!(led(Some(5_000), 5_000), Ok(()));
    // Under load the two indices are not read at the same instant; a former leader reports no progress.
    assert_eq!(led(Some(4_001), 5_000), Ok(()));
    assert_eq!(led(None, 5_000), Ok(()));
    let found = led(Some(3_999), 5_000).unwrap_err();
    assert!(matches!(&found, NotNow::NotBorneOut { host, known: 3_999, .. } if host == "h3"), "{found}");
    assert!(found.may_pass());
}

#[test]
fn a_refusal_begins_with_what_is_known_about_the_member() {
    for (absence, why, said) in [
        (Some(Absence::Down), "connection refused", "h3 is down: connection refused"),
        (Some(Absence::Unreachable), "unreachable: no route", "h3 is unreachable: no route"),
        (Some(Absence::Unreachable), "unreachable through b: no route", "h3 is unreachable through b: no route"),
        (Some(Absence::Unreachable), "connection to h3 lost", "h3 is unreachable: connection to h3 lost"),
        (Some(Absence::NotAsked), "h1 cannot connect to it", "h3 cannot be asked: h1 cannot connect to it"),
        (None, "no answer within 3 s", "h3 is not healthy: no answer within 3 s"),
    ] {
        let mut view = cluster(3);
        view.hosts.insert("h3".into(), Err(why.into()));
        view.absent.extend(absence.map(|absence| ("h3".into(), absence)));
        assert_eq!(may_stop(&view, "h1", false).unwrap_err().to_string(), said);
    }
}

#[test]
fn a_check_that_is_slow_because_a_member_hangs_names_that_member() {
    let mut view = ClusterView { took: Duration::from_secs(6), ..cluster(3) };
    let said = |view: &ClusterView| view.cause_of(may_stop(view, "h1", false).unwrap_err()).to_string();
    assert!(said(&view).starts_with("checking the cluster took 6000 ms"));
    view.hosts.insert("h3".into(), Err("no answer within 3 s".into()));
    assert_eq!(said(&view), "h3 is not healthy: no answer within 3 s");
}
