//! Clusters that change while clients write: members removed, added and replaced, by runs that are killed on the way.

use std::sync::Arc;
use std::time::Duration;

use quorate_lab::load::LoadOptions;
use quorate_lab::runs::{Quorate, Ran, repository, said};
use quorate_lab::{Fault, HEALTHY, Lab, wait_until};

use crate::{TURNS, run};

/// Light, so that the members' own work shows.
const LOAD: LoadOptions = LoadOptions { clients: Some(4), rate: Some(40.0), ..LoadOptions::USUAL };
/// Acknowledged writes that are waited for before and after a change.
const WRITES: u64 = 100;
const SOME: Duration = Duration::from_secs(120);

/// Returns the name of the member that leads, which is also that of its host.
pub(crate) fn leader(lab: &Lab) -> String {
    let all = lab.status();
    all.into_iter().find(|member| member.role.as_deref() == Some("leader")).expect("a leader").host
}

/// Leaves a host as if etcd had never been on it.
#[track_caller]
pub(crate) fn wipe(lab: &Lab, host: &str) {
    let script = "systemctl disable --now etcd.service 2>&1; \
        rm -rf /etc/systemd/system/etcd.service* /etc/default/etcd /usr/local/bin/etcd* /var/lib/etcd/* /var/lib/etcd/.[!.]* /var/lib/quorate; \
        systemctl daemon-reload; ls -A /var/lib/etcd";
    let left = said(lab, host, script);
    assert!(left.lines().all(|line| line.starts_with("Removed")), "{left}");
}

/// Does something while clients write, and checks that they lost nothing.
#[track_caller]
pub(crate) fn while_clients_write<T>(lab: &Arc<Lab>, what: &str, act: impl FnOnce() -> T) -> T {
    let load = lab.load(LOAD).unwrap();
    let mut acknowledged = load.acknowledged();
    acknowledged.wait_for(WRITES, SOME).unwrap();
    let done = act();
    acknowledged.wait_for_more(WRITES, SOME).unwrap();
    load.stop().unwrap();
    let report = lab.check_load().unwrap();
    // `end` stays out: the members differ from those at the start, and one host may be off.
    let wrong = [report.lost, report.ghost, report.order, report.stale, report.chain];
    assert_eq!(wrong, [0; 5], "{what}: {report:?}");
    done
}

/// Runs the playbook while clients write.
#[track_caller]
fn under_load(lab: &Arc<Lab>, playbook: &str, arguments: &[&str]) -> Ran {
    while_clients_write(lab, playbook, || run(lab, playbook, arguments))
}

/// Kills the run at each act that no earlier run began, until a run comes to its end. Each continues from what the cluster says.
#[track_caller]
pub(crate) fn killed_at_each_act(lab: &Lab, playbook: &str, arguments: &[&str]) {
    let mut seen: Vec<(String, String)> = Vec::new();
    // Only with the journal of the killed run does the next one know that its lock is free.
    let state = tempfile::tempdir().unwrap();
    loop {
        let mut run = Quorate::playbook(lab, playbook, state.path()).args(arguments).json().start();
        let known = seen.clone();
        let begins = |event: &serde_json::Value| {
            let act = event["act"].as_str().filter(|_| event["event"] == "act_begins")?;
            let act = (event["host"].as_str()?.to_owned(), act.to_owned());
            (!known.contains(&act)).then_some(act)
        };
        let next = wait_until("the next act", Duration::from_secs(300), || {
            let ended = run.ended();
            match run.events().iter().find_map(begins) {
                Some(act) => Ok(Some(act)),
                None if ended => Ok(None),
                None => Err("it goes on".to_owned()),
            }
        });
        match next.unwrap() {
            Some(act) if !run.ended() => {
                run.kill();
                seen.push(act);
            }
            Some(_) | None => {
                run.end().ended(0);
                break;
            }
        }
    }
    assert!(seen.len() > 1, "{playbook} was killed at {seen:?}");
}

/// From four members to three, and a new one in the place of a host that is gone.
fn removes_and_replaces(version: &str) {
    let _turn = TURNS.own();
    let lab = Arc::new(Lab::builder().etcd(version).members(4).start().unwrap());
    lab.wait_healthy(HEALTHY).unwrap();
    let releases = format!("etcd_releases={}", lab.releases().display());
    let spare = leader(&lab);
    let member = format!("member={spare}");
    run(&lab, "etcd-remove.yml", &["-e", "member=etcd9"])
        .ended(3)
        .says(&["there is no member `etcd9`; the members are etcd1, etcd2, etcd3, etcd4"]);
    run(&lab, "etcd-remove.yml", &["-e", &member, "--check"]).ended(0).says(&[&format!("remove {spare} (")]);
    let ran = under_load(&lab, "etcd-remove.yml", &["-e", &member]);
    ran.ended(0).says(&["clients need these endpoints from now on: http://"]);
    let unit =
        said(&lab, &spare, "systemctl is-active etcd.service; systemctl is-enabled etcd.service; ls /var/lib/etcd");
    assert!(unit.starts_with("inactive\ndisabled\n") && unit.contains("member"), "{unit}");
    let rest: Vec<String> = lab.members().iter().map(|host| host.name.clone()).filter(|name| *name != spare).collect();
    for host in &rest {
        let named = said(&lab, host, "grep INITIAL_CLUSTER= /etc/default/etcd");
        assert!(!named.contains(&spare) && rest.iter().all(|name| named.contains(name)), "{named}");
    }
    // Nothing is left to do.
    let again = run(&lab, "etcd-remove.yml", &["-e", &member]);
    assert!(again.ended(0).recap().values().all(|counts| counts["changed"] == 0), "{again}");

    let lost = &rest[1];
    let replace = [format!("member={lost}"), format!("host={spare}"), format!("!{lost}")];
    let replace = ["-e", &replace[0], "-e", &replace[1], "-e", &releases, "--limit", &replace[2]];
    // The old member's data is still on the spare host.
    run(&lab, "etcd-add.yml", &["-e", &format!("host={spare}"), "-e", &releases])
        .ended(3)
        .says(&["there is data in /var/lib/etcd; a new member needs a host without etcd: nothing was changed"]);
    wipe(&lab, &spare);
    // A host without a member is not reported as one that is down.
    run(&lab, "etcd-health.yml", &["-e", "etcd_health_timeout=2"])
        .ended(3)
        .says(&[&format!("{spare} is not a member of the cluster")]);
    let status = Quorate::new(&lab, &["etcd", "status", "--become"]).hosts(&lab.inventory(), &lab.ssh_config()).run();
    status.ended(3).says(&["not a member: all members of the cluster answer on other hosts"]);

    lab.fault(&Fault::PowerOff, lost).unwrap();
    let plan = Quorate::new(&lab, &["plan"]).arg(repository("playbooks/etcd-replace.yml"));
    let state = tempfile::tempdir().unwrap();
    let plan = plan.hosts(&lab.inventory(), &lab.ssh_config()).state(state.path()).args(&replace).run();
    plan.ended(0).says(&[&format!("remove {lost} ("), &format!("add {spare} to the cluster")]);
    while_clients_write(&lab, "etcd-replace.yml", || killed_at_each_act(&lab, "etcd-replace.yml", &replace));
    run(&lab, "etcd-health.yml", &["--limit", &format!("!{lost}")]).ended(0);
}

#[test]
#[ignore = "scripts/test --all"]
fn removes_and_replaces_members_of_2_3_8() {
    removes_and_replaces("2.3.8");
}

#[test]
#[ignore = "scripts/test --all"]
fn removes_and_replaces_members_of_3_3_27() {
    removes_and_replaces("3.3.27");
}

#[test]
#[ignore = "scripts/test --all"]
fn removes_and_replaces_members_of_3_7_3() {
    removes_and_replaces("3.7.3");
}

#[test]
#[ignore = "scripts/test --all"]
fn goes_from_five_members_of_3_6_16_to_three_and_back_while_clients_write() {
    let _turn = TURNS.five();
    let lab = Arc::new(Lab::builder().etcd("3.6.16").members(5).start().unwrap());
    lab.wait_healthy(HEALTHY).unwrap();
    under_load(&lab, "etcd-remove.yml", &["-e", "member=etcd5"]).ended(0);
    under_load(&lab, "etcd-remove.yml", &["-e", "member=etcd4", "--limit", "!etcd5"]).ended(0);
    run(&lab, "etcd-health.yml", &["--limit", "!etcd4,!etcd5"]).ended(0);
    ["etcd4", "etcd5"].iter().for_each(|host| wipe(&lab, host));
    let releases = format!("etcd_releases={}", lab.releases().display());
    under_load(&lab, "etcd-add.yml", &["-e", "host=etcd4", "-e", &releases, "--limit", "!etcd5"]).ended(0);
    under_load(&lab, "etcd-add.yml", &["-e", "host=etcd5", "-e", &releases]).ended(0);
    lab.wait_healthy(HEALTHY).unwrap();
}

#[test]
#[ignore = "scripts/test --all"]
fn a_member_is_removed_and_added_by_runs_that_are_killed_at_each_act() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.5.35").start().unwrap();
    lab.wait_healthy(HEALTHY).unwrap();
    killed_at_each_act(&lab, "etcd-remove.yml", &["-e", "member=etcd3"]);
    wipe(&lab, "etcd3");
    let releases = format!("etcd_releases={}", lab.releases().display());
    let add = ["-e", "host=etcd3", "-e", &releases];
    // A new member that does not start is not waited for until the end, and the next run continues.
    let wrong = [&add[..], &["-e", r#"{"etcd_options": {"max-txn-ops": "many"}}"#]].concat();
    run(&lab, "etcd-add.yml", &wrong).ended(2).says(&["etcd.service does not start", "  next: correct the cause"]);
    killed_at_each_act(&lab, "etcd-add.yml", &add);
    lab.wait_healthy(HEALTHY).unwrap();
}
