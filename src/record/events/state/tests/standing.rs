//! How far a run got with each host, tested with made-up events.

use super::*;
use crate::events::{Standing, Verdict};

const ALL: [&str; 3] = ["n1", "n2", "n3"];

fn names(hosts: &[&str]) -> Vec<String> {
    hosts.iter().map(|host| (*host).to_owned()).collect()
}

fn run_of(check: bool) -> Kind {
    let Kind::RunStarted { run, version, playbook, command, .. } = started() else { unreachable!("made here") };
    Kind::RunStarted { run, version, playbook, hosts: names(&ALL), check, command }
}

fn play() -> Kind {
    Kind::PlayStarted { name: "p".to_owned(), hosts: names(&ALL) }
}

fn task(acts: bool) -> Kind {
    Kind::TaskStarted {
        name: "Swap".to_owned(),
        module: "m".to_owned(),
        place: "p:1:1".to_owned(),
        handler: false,
        acts,
    }
}

fn turn(host: &str) -> Vec<Kind> {
    let verdict = Verdict { may: true, reason: String::new(), ..Verdict::default() };
    vec![Kind::GuardAsked { host: host.to_owned(), verdict }, Kind::BatchStarted { hosts: names(&[host]) }]
}

fn round(number: u64, of: u64) -> Kind {
    Kind::RoundStarted { number, of, item: serde_json::Value::Null }
}

fn begins(host: &str) -> Kind {
    Kind::ActBegins { host: host.to_owned(), act: "stop, swap, start".to_owned() }
}

fn end(host: &str, status: Status, fault: Option<Fault>) -> Kind {
    let Kind::TaskEnded { task, result, diff, delegated_to, place, .. } = ended(status, true, fault) else {
        unreachable!("made here")
    };
    Kind::TaskEnded {
        host: host.to_owned(),
        task,
        status,
        changed: true,
        fault,
        result,
        diff,
        cause: None,
        delegated_to,
        place,
    }
}

fn well(host: &str) -> Kind {
    end(host, Status::Ok, None)
}

/// Returns a complete turn of a member.
fn rolled_in_turn(host: &str) -> Vec<Kind> {
    let mut kinds = turn(host);
    kinds.extend([task(false), begins(host), rolled(host, "2.0.5", "2.1.1", 100, "caught up"), well(host)]);
    kinds
}

fn over(code: u8, untouched: &[&str]) -> Kind {
    let untouched = untouched.iter().map(|host| ((*host).to_owned(), "why".to_owned())).collect();
    Kind::RunEnded { code, untouched }
}

/// Returns how far each host got, as first letters in the order of the hosts: Done, In doubt, Failed, Begun, Untouched.
fn came(parts: &[&[Kind]]) -> String {
    let kinds = std::iter::once(run_of(false)).chain(parts.iter().flat_map(|part| part.iter().cloned()));
    let state = State::of(&events(kinds.collect()));
    state.standings().iter().map(|(_, standing)| format!("{standing:?}").to_lowercase().remove(0)).collect()
}

#[test]
fn an_interrupted_run_knows_which_hosts_are_done_in_doubt_and_untouched() {
    // Files staged and backups taken earlier: that touches no member.
    let before = [play(), task(true), well("n1"), well("n2"), well("n3"), play()];
    assert_eq!(came(&[&before]), "bbb", "the guard was not asked yet");
    assert_eq!(came(&[&before, &turn("n2")]), "ubu");
    let in_hand: Vec<Kind> = turn("n2").into_iter().chain([task(false)]).collect();
    let done = rolled_in_turn("n1");
    assert_eq!(came(&[&before, &done]), "duu");
    assert_eq!(came(&[&before, &done, &in_hand]), "dbu");
    assert_eq!(came(&[&before, &done, &in_hand, &[begins("n2")]]), "diu");
    let rolled_n2 = rolled("n2", "2.0.5", "2.1.1", 9, "caught up");
    assert_eq!(came(&[&before, &done, &in_hand, &[begins("n2"), rolled_n2]]), "ddu");
}

#[test]
fn a_host_is_untouched_until_its_first_act() {
    let mut kinds = vec![play()];
    kinds.extend(turn("n1"));
    kinds.push(task(false));
    assert_eq!(came(&[&kinds]), "uuu");
    kinds.push(begins("n1"));
    assert_eq!(came(&[&kinds]), "iuu");
}

#[test]
fn a_rolled_back_member_is_not_done_and_an_unknown_outcome_is_in_doubt() {
    let begun: Vec<Kind> = [vec![play()], turn("n1"), vec![task(false), begins("n1")]].concat();
    let back = rolled("n1", "2.0.5", "2.0.5", 100, "rolled back");
    let failed = end("n1", Status::Failed, Some(Fault::RolledBack));
    assert_eq!(came(&[&begun, &[back, failed, halted(Fault::RolledBack), over(10, &["n2"])]]), "fuu");
    let lost = end("n1", Status::Failed, Some(Fault::OutcomeUnknown));
    assert_eq!(came(&[&begun, &[lost, halted(Fault::OutcomeUnknown), over(13, &[])]]), "iuu");
    assert_eq!(came(&[&begun, &[over(143, &["n2"])]]), "iuu", "detached");
}

#[test]
fn a_host_is_done_only_after_all_its_rounds() {
    let all: Vec<Kind> = ALL.iter().flat_map(|host| rolled_in_turn(host)).collect();
    let first = [vec![play(), round(1, 2)], all.clone()].concat();
    assert_eq!(came(&[&first]), "bbb");
    assert_eq!(came(&[&first, &[round(2, 2)], &rolled_in_turn("n3")]), "bbd");
    let rounds = [first, vec![round(2, 2)], all].concat();
    assert_eq!(came(&[&rounds]), "ddd");
    let last_play = [play(), task(false), end("n1", Status::Failed, Some(Fault::ForwardOnly))];
    assert_eq!(came(&[&rounds, &last_play]), "fdd");
}

#[test]
fn after_a_stop_finished_hosts_are_done_and_changed_ones_begun() {
    let turn_ended = |host: &str| Kind::TurnEnded { host: host.to_owned() };
    let looked = |host: &str| {
        let Kind::TaskEnded { host, task, status, fault, result, diff, delegated_to, place, .. } = well(host) else {
            unreachable!("made here")
        };
        Kind::TaskEnded { host, task, status, changed: false, fault, result, diff, cause: None, delegated_to, place }
    };
    let stop = [halted(Fault::Stopped), over(20, &["n2", "n3"])];
    // A turn without a transaction: a database defragmented, a shell command, nothing to do.
    for end in [well("n1"), looked("n1")] {
        let ended = [vec![play()], turn("n1"), vec![task(false), end, turn_ended("n1")]].concat();
        assert_eq!(came(&[&ended]), "duu", "killed between turns");
        assert_eq!(came(&[&ended, &stop]), "duu");
        let looks = [turn("n2"), vec![task(false), looked("n2")]].concat();
        assert_eq!(came(&[&ended, &looks, &stop]), "duu", "nothing was changed in the turn");
        let within = [turn("n2"), vec![task(true), well("n2")]].concat();
        assert_eq!(came(&[&ended, &within, &stop]), "dbu", "its turn has more tasks");
    }
    // Changes before the rolling play did not touch a member.
    let before = [play(), task(true), well("n1"), well("n2"), well("n3"), play()];
    let looks = [turn("n1"), vec![task(false), looked("n1")]].concat();
    assert_eq!(came(&[&before, &looks, &stop]), "uuu");
    // In a play with rounds, each round counts.
    let one_of_two =
        [vec![play(), round(1, 2)], turn("n1"), vec![task(false), looked("n1"), turn_ended("n1")]].concat();
    assert_eq!(came(&[&one_of_two, &stop]), "buu");
}

#[test]
fn a_detached_host_is_not_done_outside_rolling_plays_either() {
    let ran = [play(), task(true), well("n1"), well("n2"), task(true), well("n1")];
    for code in [130, 143] {
        assert_eq!(came(&[&ran, &[over(code, &["n3"])]]), "bii");
    }
    assert_eq!(came(&[&[play(), task(false), well("n1")], &[over(143, &["n2", "n3"])]]), "buu");
}

/// `--forks` limits how many hosts run a task at a time, so some may not have started it when the run detaches.
#[test]
fn only_hosts_on_which_the_task_runs_are_in_doubt_after_a_detached_run() {
    let detached = Kind::Detached { hosts: names(&["n2"]) };
    let kinds = [play(), task(true), well("n1"), detached, over(130, &["n3"])];
    assert_eq!(came(&[&kinds]), "biu");
    let state = State::of(&events([vec![run_of(false)], kinds.to_vec()].concat()));
    assert_eq!(state.untouched(), [("n3".to_owned(), Some("why".to_owned()))]);
}

#[test]
fn a_host_is_done_once_a_single_command_ended_there() {
    let Kind::RunStarted { run, version, playbook, hosts, check, .. } = run_of(false) else {
        unreachable!("made here")
    };
    let exec = Kind::RunStarted { run, version, playbook, hosts, check, command: "exec".to_owned() };
    let kinds = vec![exec, play(), task(true), well("n1"), halted(Fault::Stopped), over(20, &["n2", "n3"])];
    let standings = State::of(&events(kinds)).standings();
    assert_eq!(
        standings.iter().map(|(_, standing)| standing.words()).collect::<Vec<_>>(),
        ["done", "untouched", "untouched"]
    );
}

#[test]
fn a_refusal_by_the_guard_leaves_a_host_untouched() {
    let verdict = Verdict { may: false, reason: String::new(), ..Verdict::default() };
    let no = Kind::GuardAsked { host: "n2".to_owned(), verdict };
    let kinds = [vec![play()], rolled_in_turn("n1"), vec![no, halted(Fault::MemberDown), over(11, &["n2", "n3"])]];
    assert_eq!(came(&[&kinds.concat()]), "duu");
}

#[test]
fn an_unfinished_task_leaves_its_hosts_in_doubt() {
    let begun = [play(), task(true), well("n2")];
    assert_eq!(came(&[&begun]), "ibi");
    assert_eq!(came(&[&begun, &[well("n1"), well("n3"), task(false)]]), "bbb");
    let unreachable = end("n3", Status::Unreachable, Some(Fault::Unreachable));
    assert_eq!(came(&[&[play(), task(true), unreachable, task(true), well("n1")]]), "bif");
    let state = State::of(&events([vec![run_of(false)], begun.to_vec()].concat()));
    assert_eq!(state.in_doubt("n1").as_deref(), Some("the task `Swap`"));
}

#[test]
fn after_a_normal_end_all_hosts_without_failure_or_reason_are_done() {
    let ran = [play(), task(true), well("n1"), end("n2", Status::Failed, Some(Fault::Failed)), well("n3")];
    assert_eq!(came(&[&ran, &[over(2, &[])]]), "dfd");
    assert_eq!(came(&[&ran[..3], &[over(0, &["n3"])]]), "ddu", "a task that runs once stands for others");
    let halted = [task(true), halted(Fault::Stopped), over(20, &["n2", "n3"])];
    assert_eq!(came(&[&ran[..3], &halted]), "buu");
}

#[test]
fn a_check_run_touches_nothing() {
    let kinds = vec![run_of(true), play(), task(false), well("n1"), over(0, &[])];
    let state = State::of(&events(kinds));
    assert!(state.standings().iter().all(|(_, standing)| *standing == Standing::Untouched));
}
