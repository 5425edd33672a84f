//! The guard of a rolling play over etcd: it chooses the next host and decides whether its member may stop now.

mod any_task;
mod around;
mod clusters;
mod gate_rule;
mod mending;
mod shared_lock;
mod verdict;

use crate::contract::arguments::boolean;
use crate::etcd_rules::{self, Alarm, Rank};
use crate::events::{Fault, Kind};
use crate::guards::guard::shutdowns::warn;
use crate::guards::guard::waits::unless_stopped;
use crate::guards::guard::{AnyTask, Ask, Choice, Guard};
use crate::playbook::TaskOrder;
use crate::transport::BoxFuture;
use crate::{Failure, Fleet};

pub(super) use any_task::back;

use super::cluster::at_work;
use super::cluster::survey::{PAUSE, Patience, Survey, fault_of, may_stop_from_now, survey};

/// The etcd guard. It reads three variables of the hosts: `etcd_unit`, `accept_downtime`, and `etcd_accept_alarm`, which may be `NOSPACE`: plays that
/// free space set it, because they are run to clear that alarm.
#[derive(Debug)]
pub struct EtcdGuard;

impl Guard for EtcdGuard {
    fn lock(&self) -> Option<&'static str> {
        Some(super::LOCK)
    }

    fn any_task(&self) -> Option<&dyn AnyTask> {
        Some(self)
    }

    fn next_to_mend<'a>(
        &'a self,
        ask: Ask<'a>,
        modules: &'a [&'a str],
    ) -> BoxFuture<'a, Result<Option<Choice>, Failure>> {
        Box::pin(async move { mending::in_rolling_play(&ask, &unit(ask.fleet), modules).await })
    }

    fn next<'a>(&'a self, ask: Ask<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move {
            let unit = &unit(ask.fleet);
            let accept = is_true(variable(ask.fleet, "accept_downtime").as_ref());
            let past = accepted_alarm(variable(ask.fleet, "etcd_accept_alarm").as_ref())?;
            at_work::wait_everywhere(ask.fleet, unit, ask.say).await?;
            let survey = survey(ask.fleet, unit, None).await;
            let mut survey = if past { survey.past_no_space() } else { survey };
            let mut patience = Patience::new();
            let mut said = String::new();
            loop {
                if let Some(failure) = survey.unreachable() {
                    return Err(failure.clone());
                }
                let looked = unless_stopped(ask.fleet, &said, look(&survey, &ask, accept, &mut patience));
                let (choice, over) = looked.await??;
                if choice.verdict.may {
                    may_stop_from_now(ask.fleet);
                }
                if choice.verdict.may || over {
                    return Ok(choice);
                }
                if said != choice.verdict.reason {
                    said.clone_from(&choice.verdict.reason);
                    let host = choice.host.clone();
                    let act = "guard".to_owned();
                    (ask.say)(Kind::Progress { host, act, text: said.clone(), done: None, total: None })?;
                }
                unless_stopped(ask.fleet, &said, tokio::time::sleep(PAUSE)).await?;
                survey.gather_missing(ask.fleet, unit).await;
            }
        })
    }
}

/// Returns the unit of one host, which stands for each host's own.
fn unit(fleet: &dyn Fleet) -> String {
    variable(fleet, "etcd_unit").as_ref().and_then(serde_json::Value::as_str).unwrap_or("etcd").to_owned()
}

/// Returns a variable from the first host that has it, because the guard decides for a cluster and not for one host.
fn variable(fleet: &dyn Fleet, name: &str) -> Option<serde_json::Value> {
    fleet.hosts().iter().find_map(|host| fleet.var(host, name))
}

/// Reads a variable as a bool. `-e name=value` sets text; anything but Ansible's words for true counts as false.
fn is_true(value: Option<&serde_json::Value>) -> bool {
    value.and_then(boolean).unwrap_or(false)
}

/// Whether the operator accepts the alarm `NOSPACE`. No other alarm can be accepted.
pub(super) fn accepted_alarm(value: Option<&serde_json::Value>) -> Result<bool, Failure> {
    match value {
        None | Some(serde_json::Value::Null) => Ok(false),
        Some(value) if value.as_str() == Some(Alarm::NO_SPACE) => Ok(true),
        Some(other) => {
            let what = format!("etcd_accept_alarm: only {} can be accepted, found {other}", Alarm::NO_SPACE);
            Err(Failure::new(Fault::Input, what))
        }
    }
}

/// Returns the choice, and whether to give up if the answer is no.
async fn look(
    survey: &Survey,
    ask: &Ask<'_>,
    accept_downtime: bool,
    patience: &mut Patience,
) -> Result<(Choice, bool), Failure> {
    let seen = survey.reached().await;
    // The state of its member is unknown, so it is not a reason to stop the rolling play.
    if let Some(failure) = seen.lost.clone() {
        return Err(failure);
    }
    let fault = seen.fault(ask.fleet, fault_of(&seen.view));
    let view = seen.view;
    let ranked = if ask.order == TaskOrder::LeaderLast { etcd_rules::next(&view, ask.remaining) } else { None };
    let first = ask.remaining.first().map(|host| (host.as_str(), Rank::Follower));
    let Some((host, rank)) = ranked.or(first) else {
        return Err(Failure::new(Fault::Bug, "the guard was called without a host"));
    };
    let (verdict, may_pass) = match survey.verdict(&view, host, accept_downtime, ask.remaining.len(), None).await {
        Ok(later) => {
            warn(ask.fleet, later, ask.say)?;
            (verdict::of(&view, host, true, verdict::permission_reason(&view, host, rank)), false)
        }
        Err(reason) => {
            let may_pass = reason.may_pass();
            (verdict::of(&view, host, false, view.cause_of(reason).with_remedy()), may_pass)
        }
    };
    Ok((Choice { host: host.to_owned(), verdict, fault }, patience.note_look(&view, may_pass)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn accept_downtime_takes_the_boolean_words_of_ansible() {
        for yes in [json!(true), json!("true"), json!("yes"), json!(1)] {
            assert!(is_true(Some(&yes)), "{yes}");
        }
        for no in [json!(false), json!("false"), json!("perhaps"), json!(""), json!(null), json!([true])] {
            assert!(!is_true(Some(&no)), "{no}");
        }
        assert!(!is_true(None));
    }

    #[test]
    fn no_alarm_but_no_space_can_be_accepted() {
        assert!(!accepted_alarm(None).unwrap());
        assert!(accepted_alarm(Some(&json!("NOSPACE"))).unwrap());
        for other in [json!("CORRUPT"), json!(true), json!(["NOSPACE"]), json!("")] {
            assert_eq!(accepted_alarm(Some(&other)).unwrap_err().fault, Fault::Input, "{other}");
        }
    }
}
