//! The control machine disappears while a member is stopped, swapped, started or waited for: the host finishes what was started, no acknowledged
//! write is lost, and the upgrade is completed.

use quorate_lab::runs::{Control, LOAD, NEW, OLD, STEPS, Step, five, nothing_lost};
use quorate_lab::{HEALTHY, Lab, wait_until};
use serde_json::Value;

use super::TURNS;

/// The message of a run that waits for what an earlier one started.
const WAITS: &str = "waiting for the transaction that an earlier run started";

#[test]
#[ignore = "scripts/test --all"]
fn when_a_run_is_killed_at_any_step_the_host_finishes_and_the_next_run_continues() {
    let _turn = TURNS.five();
    let control = five(Lab::builder());
    let load = control.lab.load(LOAD).unwrap();
    let mut begun = None;
    for step in STEPS {
        let before = control.touched();
        let mut run = begun.take().unwrap_or_else(|| control.upgrade().start());
        let transaction = control.next_transaction(&before, &mut run);
        transaction.wait(step, &mut run);
        run.kill();
        // What the journal reports about the run while the host continues alone.
        let listed = control.of_runs(&["runs", "-n", "1"]);
        assert!(listed.contains("killed: ended without a result") && listed.contains("1 in doubt"), "{listed}");
        let report = control.of_runs(&["report", "last"]);
        assert!(report.contains(&format!("  {}: in doubt: stop etcd.service, swap", transaction.host)), "{report}");
        if step == Step::Start {
            // The next run needs no confirmation that the host is done: it checks for itself.
            let mut next = control.upgrade().start();
            next.wait_for("that it waits for the earlier transaction", |events| {
                let waits = |event: &Value| {
                    event["host"] == transaction.host.as_str()
                        && event["text"].as_str().is_some_and(|text| text == WAITS)
                };
                events.iter().any(waits).then_some(())
            });
            begun = Some(next);
        }
        assert_eq!(transaction.outcome(), "done", "killed at {step:?} on {}", transaction.host);
        if begun.is_none() {
            control.lab.wait_healthy(HEALTHY).unwrap();
            assert_eq!(control.touched().len(), before.len() + 1, "killed at {step:?}");
        }
    }
    // The last run was killed too. `resume` repeats it with its original arguments, and a second `resume` has nothing left to do.
    let resumed = control.resume().run();
    resumed.ended(0);
    resumed.mentions(&["resuming run", "which ended without a result; done: ", "took over the locks of run"]);
    control.all_on(NEW);
    let again = control.resume().run();
    again.ended(0);
    assert!(again.events.is_empty(), "{}", again.text);
    again.mentions(&["is done; nothing is left to do"]);
    nothing_lost(&control, load);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_leftover_etcd_of_a_killed_backup_does_not_block_the_next_run() {
    let _turn = TURNS.own();
    let control = Control::new(Lab::builder().etcd(OLD).start().unwrap());
    let mut run = control.upgrade().start();
    let members = control.lab.members();
    let list = "systemctl list-units --no-legend --state=active 'quorate-proof-*'; true";
    let proving = || -> String { members.iter().map(|host| control.said(&host.name, &["sh", "-c", list])).collect() };
    let backs_up = |event: &serde_json::Value| event["act"].as_str().is_some_and(|act| act.starts_with("back up"));
    run.wait_for("a backup starts", |events| events.iter().any(backs_up).then_some(()));
    wait_until("a backup to be verified", HEALTHY, || {
        assert!(!run.ended(), "{}", run.text());
        // The run stands still while the hosts are asked, or it could end that etcd before it is killed.
        run.signal("STOP");
        if !proving().is_empty() {
            return Ok(());
        }
        run.signal("CONT");
        Err("none is".to_owned())
    })
    .unwrap();
    run.kill();
    // The leftover etcd runs until its time limit, and its program is the very one that is to be swapped.
    assert!(proving().contains("quorate-proof-"));
    control.resume().run().ended(0);
    control.all_on(NEW);
}
