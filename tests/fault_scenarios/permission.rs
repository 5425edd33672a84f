//! A host that has prepared everything waits for permission to stop its member.
//!
//! If another member goes down meanwhile, nothing is stopped, since the other members are checked right before the stop. If the link fails, nothing
//! is stopped either, and the transaction is retried when the link is back. If the host's disk accepts no more writes, nothing is stopped, and the
//! run knows this without a receipt.

use quorate_lab::load::Load;
use quorate_lab::runs::{Control, LOAD, NEW, OLD, Running, Transaction, nothing_lost};
use quorate_lab::{Disk, Ends, Fault, HEALTHY, Lab, Loss};

use super::TURNS;

/// Returns three hosts under load, on which copying the programs takes more than a second.
fn slow() -> (Control, Load) {
    let control = Control::new(Lab::builder().etcd(OLD).start().unwrap());
    control.slow_down();
    let load = control.lab.load(LOAD).unwrap();
    (control, load)
}

/// Returns an upgrade whose first host has started to prepare everything.
fn preparing(control: &Control) -> (Running, Transaction) {
    let mut run = control.upgrade().start();
    let transaction = control.first_intent(&mut run);
    (run, transaction)
}

#[test]
#[ignore = "scripts/test --all"]
fn nothing_is_stopped_when_another_member_goes_down_while_the_host_prepares() {
    let _turn = TURNS.own();
    let (control, load) = slow();

    let status = control.lab.status();
    let followers = status.into_iter().filter(|member| member.role.as_deref() == Some("follower"));
    let followers: Vec<String> = followers.map(|member| member.host).collect();

    let (run, transaction) = preparing(&control);
    // The first turn is a follower's, so one of the other two members is a follower as well.
    let other = followers.iter().find(|host| **host != transaction.host).unwrap().clone();
    control.lab.fault(&Fault::StopEtcd, &other).unwrap();
    let refused = run.end();
    refused.ended(11);
    assert_eq!(transaction.outcome(), "refused", "{}", refused.text);
    refused.mentions(&[&format!("{other} is down: ")]);
    let down: Vec<String> =
        control.lab.status().into_iter().filter(|member| member.pid.is_none()).map(|member| member.host).collect();
    assert_eq!(down, std::slice::from_ref(&other));

    control.lab.mend(&Fault::StopEtcd, &other).unwrap();
    control.lab.wait_healthy(HEALTHY).unwrap();
    control.resume().start().end().ended(0);
    control.all_on(NEW);
    nothing_lost(&control, load);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_host_that_gets_no_permission_stops_nothing_and_is_retried() {
    let _turn = TURNS.own();
    let (control, load) = slow();
    let (run, transaction) = preparing(&control);
    let cut = Fault::Link(Loss::Both, Ends::Ssh);
    control.lab.fault(&cut, &transaction.host).unwrap();
    assert_eq!(transaction.outcome(), "refused");
    control.lab.mend(&cut, &transaction.host).unwrap();
    let done = run.end();
    done.ended(0);
    done.mentions(&["permission to stop etcd.service did not arrive within 20 s; nothing was stopped; retrying"]);
    control.all_on(NEW);
    nothing_lost(&control, load);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_host_that_turns_read_only_while_preparing_stops_nothing_and_reports_it() {
    let _turn = TURNS.own();
    let (control, load) = slow();
    let (run, transaction) = preparing(&control);
    let fault = Fault::ReadOnly(Disk::System);
    control.lab.fault(&fault, &transaction.host).unwrap();
    let refused = run.end();
    refused.ended(2);
    refused.mentions(&["disappeared without a receipt, and had stopped nothing", "the member still runs as before"]);
    control.all_on(OLD);

    control.lab.mend(&fault, &transaction.host).unwrap();
    control.lab.wait_healthy(HEALTHY).unwrap();
    control.resume().start().end().ended(0);
    control.all_on(NEW);
    nothing_lost(&control, load);
}
