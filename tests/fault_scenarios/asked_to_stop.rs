//! A stop request ends a run at a safe point. A second one detaches the run, and the host finishes by itself. Closing the terminal requests nothing.

use quorate_lab::runs::{Control, LOAD, NEW, OLD, Step, nothing_lost};
use quorate_lab::{HEALTHY, Lab};

use super::TURNS;

#[test]
#[ignore = "scripts/test --all"]
fn a_run_stops_after_the_current_member_or_detaches_and_is_resumed() {
    let _turn = TURNS.own();
    let control = Control::new(Lab::builder().etcd(OLD).start().unwrap());
    control.slow_down();
    let load = control.lab.load(LOAD).unwrap();

    let before = control.touched();
    let mut run = control.upgrade().start();
    let transaction = control.next_transaction(&before, &mut run);
    transaction.wait(Step::Stop, &mut run);
    run.signal("HUP");
    run.signal("TERM");
    let stopped = run.end();
    stopped.ended(20);
    stopped.mentions(&["stopping once running work has finished"]);
    assert_eq!(transaction.outcome(), "done");
    assert_eq!(control.touched().len(), 1, "{}", stopped.text);
    control.lab.wait_healthy(HEALTHY).unwrap();

    let before = control.touched();
    let mut run = control.resume().start();
    let transaction = control.next_transaction(&before, &mut run);
    transaction.wait(Step::Start, &mut run);
    run.signal("TERM");
    run.wait_for("that it was asked", |events| {
        let asked = |text: &str| text.starts_with("stopping once");
        events.iter().any(|event| event["text"].as_str().is_some_and(asked)).then_some(())
    });
    run.signal("TERM");
    let detached = run.end();
    detached.ended(143);
    let told = format!("detached from {}, where quorate had started to stop", transaction.host);
    let id = detached.events[0]["run"].as_str().unwrap();
    detached.mentions(&[&told, &format!("`quorate resume {id}` checks it")]);
    assert_eq!(transaction.outcome(), "done");

    let mut run = control.resume().start();
    run.wait_for("its first word", |events| events.first().map(drop));
    run.signal("HUP");
    let done = run.end();
    done.ended(0);
    done.mentions(&["resuming run", "took over the locks of run"]);
    control.all_on(NEW);
    nothing_lost(&control, load);
}
