//! Tests of the engine with sessions in this process: order, halts, guards, interrupts, and what no option disables.

#![expect(clippy::unwrap_used, clippy::expect_used, reason = "a test stops at the first unexpected result")]

mod background;
mod cluster;
mod computed;
mod doubts;
mod facts;
mod fixture;
mod journal;
mod lookups;
mod members;
mod on_paper;
mod reached;
mod rounds;
mod sessions;
mod standing;
mod stopped;
mod turns;
mod unknown;
mod until;
mod variables;
mod waits;

use std::sync::Mutex;

use quorate::engine::{Interrupt, Options, StopRequest, extra_vars};
use quorate::events::{Event, Fault, Kind, Verdict};
use quorate::inventory::{Problem, Source};
use quorate::modules::{Ask, Choice, Failure, Guard, Guards, vocabulary};
use quorate::playbook::from_source;
use quorate::transport::{BoxFuture, Route};

use fixture::*;

const ROLL: &str = "
- hosts: g
  rolling: {guard: etcd}
  tasks:
  - {name: swap, command: 'echo {{ inventory_hostname }}'}
";

#[tokio::test]
async fn a_rolling_play_takes_one_host_at_a_time_as_the_guard_says() {
    let done = run(ROLL).await;
    assert_eq!(done.code, 0);
    assert_eq!(done.ends("swap"), ["h3 ok", "h2 ok", "h1 ok"]);
    let asked = done.kinds.iter().filter(|kind| matches!(kind, Kind::GuardAsked { .. })).count();
    assert_eq!(asked, 3, "the guard is asked before each host");
}

#[tokio::test]
async fn before_any_change_the_guard_refuses_with_3() {
    let done = perform(ROLL, Lab::default(), |options| options.guards = REFUSES_H3, None).await;
    assert_eq!(done.code, 3);
    assert!(done.ends("swap").is_empty());
    assert!(done.halted().unwrap().1.contains("2 of 3 voters"), "the reason contains the numbers");
}

#[tokio::test]
async fn after_a_change_a_refusal_keeps_the_fault_of_the_guard() {
    let done = perform(ROLL, Lab::default(), |options| options.guards = REFUSES_H2, None).await;
    assert_eq!((done.code, done.ends("swap")), (11, vec!["h3 ok".to_owned()]));
}

#[tokio::test]
async fn nothing_is_upgraded_unless_every_host_is_reachable() {
    let lab = Lab::default();
    lab.0.lock().unwrap().cut.insert("h1".to_owned());
    let done = perform(ROLL, lab, |_| {}, None).await;
    assert_eq!(done.code, 4);
    assert!(done.ends("swap").is_empty());
}

#[tokio::test]
async fn a_changed_host_key_has_its_own_exit_code() {
    let lab = Lab::default();
    lab.0.lock().unwrap().strange.insert("h2".to_owned());
    assert_eq!(perform(ROLL, lab, |_| {}, None).await.code, 6);
}

#[tokio::test]
async fn an_unreachable_host_stops_a_rolling_play_despite_ignore_unreachable() {
    let playbook = "
- hosts: g
  rolling: {guard: etcd}
  ignore_errors: true
  ignore_unreachable: true
  tasks:
  - {name: stop, command: 'echo cut-{{ inventory_hostname }}'}
  - {name: start, command: echo start}
";
    let done = run(playbook).await;
    assert_eq!(done.code, 4);
    assert_eq!(done.ends("stop"), ["h3 ok"]);
    assert_eq!(done.ends("start"), ["h3 unreachable"]);
    assert_eq!(done.halted().unwrap().0, Fault::Unreachable);
}

#[tokio::test]
async fn a_failed_host_stops_the_rolling_play() {
    let done = run(&ROLL.replace("echo {{ inventory_hostname }}", "false")).await;
    assert_eq!((done.code, done.ends("swap")), (2, vec!["h3 failed".to_owned()]));
}

#[tokio::test]
async fn a_check_run_runs_only_commands_with_check_mode_false_and_a_plan_none() {
    let playbook = "
- hosts: g
  tasks:
  - {name: one, command: echo an-act}
  - {name: two, command: echo for-real, check_mode: false}
";
    let done = perform(playbook, Lab::default(), |options| options.check = true, None).await;
    assert_eq!((done.code, done.ran("an-act"), done.ran("for-real")), (0, 0, 3));
    let as_a_plan = |options: &mut Options| (options.check, options.command) = (true, "plan".to_owned());
    let done = perform(playbook, Lab::default(), as_a_plan, None).await;
    assert_eq!((done.code, done.ran("an-act"), done.ran("for-real")), (0, 0, 0));
    assert_eq!(done.ends("two").len(), 3);
}

#[tokio::test]
async fn output_of_a_host_is_never_a_template() {
    let playbook = "
- hosts: h1
  tasks:
  - {command: \"printf '%s' '{% raw %}{{ 1/0 }}{% endraw %}'\", register: r}
  - {name: show, debug: {msg: '{{ r.stdout }}'}}
  - {name: again, debug: {msg: '{{ y }}'}, vars: {y: '{{ r.stdout }}'}}
";
    let done = run(playbook).await;
    assert_eq!(done.code, 0);
    assert_eq!(done.message("show"), ["\"{{ 1/0 }}\""]);
    assert_eq!(done.message("again"), ["\"{{ 1/0 }}\""]);
}

#[tokio::test]
async fn no_log_hides_the_result_from_events_but_not_from_the_playbook() {
    let playbook = "
- hosts: h1
  tasks:
  - {name: quiet, command: 'echo hunter2', no_log: true, register: r}
  - {name: test, assert: {that: r.stdout == 'hunter2'}}
";
    let done = run(playbook).await;
    assert_eq!(done.ends("test"), ["h1 ok"]);
    assert!(!serde_json::to_string(&done.kinds).unwrap().contains("hunter2\""));
}

#[tokio::test]
async fn forced_handlers_run_on_hosts_that_failed() {
    let playbook = "
- hosts: h1
  force_handlers: true
  tasks:
  - {command: echo x, notify: told}
  - fail:
  handlers:
  - {name: told, debug: {}}
";
    let done = run(playbook).await;
    assert_eq!((done.code, done.ends("told")), (2, vec!["h1 ok".to_owned()]));
}

#[tokio::test]
async fn a_handler_that_did_not_run_because_of_a_failure_is_named() {
    let playbook = "
- hosts: h1,h2
  tasks:
  - {command: echo x, notify: told}
  - {fail: {msg: no}, when: inventory_hostname == 'h1'}
  handlers:
  - {name: told, debug: {}}
";
    let done = run(playbook).await;
    assert_eq!((done.code, done.ends("told")), (2, vec!["h2 ok".to_owned()]));
    let left =
        |kind: &Kind| matches!(kind, Kind::HandlersLeft { handler, hosts } if handler == "told" && hosts == &["h1"]);
    assert_eq!(done.kinds.iter().filter(|kind| left(kind)).count(), 1, "{:?}", done.kinds);
    // If that run is resumed, the handler runs.
    let left = vec![("told".to_owned(), vec!["h1".to_owned()])];
    let unchanged = playbook
        .replace("notify: told}", "changed_when: false, notify: told}")
        .replace("when: inv", "when: false and inv");
    let done = perform(&unchanged, Lab::default(), |options| options.left_handlers = left, None).await;
    assert_eq!((done.code, done.ends("told")), (0, vec!["h1 ok".to_owned()]));
}

/// Such a journal has the names of the handlers that were left out, and the tasks that changed a host. Both may mean one restart.
#[tokio::test]
async fn a_handler_that_an_older_journal_owes_twice_runs_once() {
    let playbook = "
- hosts: h1
  pre_tasks: [meta: flush_handlers]
  tasks:
  - {name: conf, command: echo x, changed_when: false, notify: told}
  handlers:
  - {name: told, debug: {}}
";
    for left in [vec![], vec![("told".to_owned(), vec!["h1".to_owned()])]] {
        let owed = |options: &mut Options| {
            let mut change = quorate::events::Changed::default();
            (change.host, change.task) = ("h1".to_owned(), "conf".to_owned());
            change.place = format!("{}:5:5", options.playbook.display());
            (options.left_handlers, options.changed_before) = (left, vec![change]);
        };
        let done = perform(playbook, Lab::default(), owed, None).await;
        assert_eq!((done.code, done.ends("told")), (0, vec!["h1 ok".to_owned()]));
    }
}

#[tokio::test]
async fn a_failed_handler_counts_as_not_done() {
    let playbook = "
- hosts: h1
  tasks:
  - {command: echo x, notify: told}
  handlers:
  - {name: told, fail: {msg: no}}
";
    let done = run(playbook).await;
    let left =
        |kind: &Kind| matches!(kind, Kind::HandlersLeft { handler, hosts } if handler == "told" && hosts == &["h1"]);
    assert!(done.code == 2 && done.kinds.iter().any(left), "{:?}", done.kinds);
}

#[tokio::test]
async fn a_rescue_knows_what_failed() {
    let playbook = "
- hosts: h1
  tasks:
  - block:
    - {name: breaks, fail: {msg: why}}
    rescue:
    - {name: saves, debug: {msg: '{{ ansible_failed_task.name }}: {{ ansible_failed_result.msg }}'}}
";
    let done = run(playbook).await;
    assert_eq!((done.code, done.message("saves")), (0, vec!["\"breaks: why\"".to_owned()]));
}

#[tokio::test]
async fn a_task_that_takes_too_long_fails() {
    let playbook = "
- hosts: h1
  tasks:
  - {name: slow, command: sleep 60, timeout: 1}
";
    let done = run(playbook).await;
    assert_eq!((done.code, done.ends("slow")), (2, vec!["h1 failed".to_owned()]));
}

#[tokio::test]
async fn a_run_starts_at_the_requested_task() {
    let playbook = "
- hosts: h1
  tasks:
  - {name: one, debug: {}}
  - {name: two, debug: {}}
";
    let done = perform(playbook, Lab::default(), |options| options.start_at = Some("tw*".to_owned()), None).await;
    assert_eq!((done.ends("one").len(), done.ends("two").len()), (0, 1));
}

#[tokio::test]
async fn a_halt_names_only_hosts_that_failed_themselves() {
    let playbook = "
- hosts: g
  any_errors_fatal: true
  tasks:
  - {name: looks, command: 'true'}
- hosts: g
  tasks:
  - {name: later, command: 'true'}
";
    let lab = Lab::default();
    lab.0.lock().unwrap().cut.insert("h2".to_owned());
    let done = perform(playbook, lab, |_| {}, None).await;
    assert_eq!((done.code, done.ends("later").len()), (4, 0));
    assert_eq!(done.halted().unwrap().1, "h2 unreachable, so no other host is touched");
}

#[tokio::test]
async fn a_halt_names_no_other_hosts_if_all_have_failed() {
    let done = run("- hosts: g\n  tasks: [{fail: {msg: no}}]\n- hosts: g\n  tasks: [{debug: {}}]\n").await;
    assert_eq!(done.halted().unwrap().1, "h1, h2, h3 failed, so the run ends here");
}

#[tokio::test]
async fn a_run_once_task_counts_for_all_hosts() {
    let done = run("- hosts: g\n  tasks:\n  - {name: once, command: 'true', run_once: true}\n").await;
    let left = done.kinds.iter().find_map(|kind| match kind {
        Kind::RunEnded { untouched, .. } => Some(untouched.clone()),
        _ => None,
    });
    assert_eq!((done.code, done.ends("once").len(), left), (0, 1, Some(Vec::new())));
}
