//! Decides which member may stop, from what all members answered.

use crate::events::{Fault, Margin, remaining};
use crate::guards::guard::OnHost;
use crate::guards::guard::shutdowns::{Stops, allow};
use crate::playbook::TaskOrder;

use super::description::Stay;
use super::seen::{Life, Seen, Unmet};

/// The variable by which the operator gives up the data of a member that is apart from its cluster.
pub(super) const REJOIN: &str = "quorate_rejoin";

/// Why a member may not stop now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum No {
    /// Other members are not healthy.
    Others(String),
    /// Too few would be left, whatever happens.
    TooFew(String),
    /// The member itself is not healthy. It may stop unless it recovers soon.
    Itself(String),
    /// The cluster cannot do without the member.
    Needed(Unmet),
    /// The host of a member is about to go down.
    Leaves(String),
}

impl No {
    pub(super) fn reason(&self) -> &str {
        match self {
            Self::Others(reason) | Self::TooFew(reason) | Self::Itself(reason) | Self::Leaves(reason) => reason,
            Self::Needed(unmet) => &unmet.why,
        }
    }
}

/// Takes the health from members that do not see the others. Only one part of a cluster can have more than half of them, and there each sees all.
/// Such a member serves data of its own, which a restart may replace, so it stops only if it `may_rejoin`.
pub(super) fn compared(mut members: Vec<Seen>, may_rejoin: impl Fn(&Seen) -> bool) -> Vec<Seen> {
    let healthy = |members: &[Seen]| members.iter().filter(|member| member.is_healthy()).count();
    let all = healthy(&members);
    for is_first in [true, false] {
        let least = if is_first { all / 2 + 1 } else { healthy(&members) };
        for member in members.iter_mut().filter(|member| member.is_healthy()) {
            if let Some(size) = member.size.filter(|size| *size < least) {
                member.health = Err(format!(
                    "not in one cluster with the others: it sees {size} of {all} members; join them, or tell separate clusters apart with the guard's `cluster`"
                ));
                if may_rejoin(member) {
                    // Alone, it has no vote that another member needs.
                    member.life = if size < 2 { Life::Broken } else { Life::Runs };
                } else {
                    let why = format!(
                        "it is not in one cluster with the others, and may lose its own writes when it joins them; save that data, then run with `-e {REJOIN}=true`"
                    );
                    member.needed = Some(Unmet { why, lasts: true });
                }
            }
        }
    }
    members
}

/// Returns who goes next of those that wait: a member that is not healthy first, then the leader last, unless the play's order counts. In any
/// order, a member that the cluster needs comes after the others, because it may never be allowed to stop.
pub(super) fn next<'w>(members: &[Seen], waiting: &'w [OnHost], order: TaskOrder) -> Option<&'w OnHost> {
    let rank = |on: &'w OnHost| {
        let any = |is: fn(&Seen) -> bool| members.iter().any(|member| member.seat.is_among(on) && is(member));
        let rank = match () {
            () if any(|member| member.life != Life::Runs) => 0,
            () if any(|member| !member.is_healthy()) => 1,
            () if any(|member| member.needed.is_some()) => 4,
            () if any(|member| member.leads) && order == TaskOrder::LeaderLast => 3,
            () => 2,
        };
        any(|_| true).then_some((rank, on))
    };
    waiting.iter().filter_map(rank).min_by_key(|(rank, _)| *rank).map(|(_, on)| on)
}

/// The members that count for the number that must stay.
#[derive(Clone, Copy, Debug)]
pub(super) struct Count {
    pub(super) all: usize,
    pub(super) must: usize,
    /// Those that are to stop.
    pub(super) own: usize,
    /// The healthy ones among the others.
    pub(super) left: usize,
}

impl Count {
    /// Counts the members with a vote, or all if none has one. A member that has not said so may have one.
    pub(super) fn of(members: &[Seen], on: Option<&OnHost>, stay: Option<Stay>) -> Self {
        let has_voters = has_voters(members);
        let counted = || members.iter().filter(|member| !has_voters || member.votes != Some(false));
        let stops = |member: &&Seen| on.is_some_and(|on| member.seat.is_among(on));
        let all = counted().count();
        let left = counted().filter(|member| !stops(member) && member.is_healthy()).count();
        Self { all, must: stay.unwrap_or(Stay::Majority).of(all), own: counted().filter(stops).count(), left }
    }

    /// Whether the cluster is too small to keep its majority without one member, and may restart all the same.
    pub(super) fn is_small(self, stay: Option<Stay>) -> bool {
        stay.is_none() && self.all < 3 && self.own > 0
    }
}

/// Returns how many members serve while these are stopped, and how many the cluster needs to serve.
///
/// Members that vote need their majority, whatever `stay` allows. For others, `stay` may say that fewer are enough, but never that none is.
pub(super) fn margin(members: &[Seen], on: &OnHost, stay: Option<Stay>) -> Margin {
    let Count { all, must, left, .. } = Count::of(members, Some(on), stay);
    let majority = Stay::Majority.of(all);
    let quorum = if has_voters(members) { majority } else { must.clamp(1, majority) };
    Margin { left, quorum }
}

fn has_voters(members: &[Seen]) -> bool {
    members.iter().any(|member| member.votes == Some(true))
}

/// Returns what a "no" means with these members, once the run has changed something.
pub(super) fn fault(members: &[Seen], stay: Option<Stay>) -> Fault {
    match Count::of(members, None, stay) {
        _ if members.iter().all(Seen::is_healthy) => Fault::Failed,
        count if count.left >= count.must => Fault::MemberDown,
        _ => Fault::QuorumLost,
    }
}

/// Names the unhealthy ones among these members, with their reasons. Those with the same reason are named together.
fn sick(members: &[&Seen]) -> Option<String> {
    let mut sick: indexmap::IndexMap<&str, Vec<String>> = indexmap::IndexMap::new();
    for member in members {
        if let Err(why) = &member.health {
            sick.entry(why).or_default().push(member.name());
        }
    }
    let all: Vec<String> = sick.into_iter().map(|(why, names)| format!("{}: {why}", names.join(", "))).collect();
    (!all.is_empty()).then(|| all.join("; "))
}

/// Says what is wrong with the unhealthy ones among these members, and then why. Those with the same state and reason are named together.
fn in_the_way(members: &[&Seen]) -> Option<String> {
    let mut sick: indexmap::IndexMap<String, Vec<String>> = indexmap::IndexMap::new();
    for member in members {
        if let Err(why) = &member.health {
            sick.entry(state_of(member, why)).or_default().push(member.name());
        }
    }
    let sentence = |(state, names): (String, Vec<String>)| {
        format!("{} {} {state}", names.join(", "), if names.len() == 1 { "is" } else { "are" })
    };
    let all: Vec<String> = sick.into_iter().map(sentence).collect();
    (!all.is_empty()).then(|| all.join("; "))
}

/// Returns the state of an unhealthy member, followed by the reason. A member is only called down if its own host shows that.
fn state_of(member: &Seen, why: &str) -> String {
    match member.lost.as_ref().map(|failure| failure.fault) {
        // The errors of a login begin with that word, and may name the jump host after it.
        Some(Fault::Unreachable) if why.starts_with("unreachable") => why.to_owned(),
        Some(Fault::Unreachable) => format!("unreachable: {why}"),
        Some(_) => format!("in an unknown state: {why}"),
        None if member.life == Life::Down => format!("down: {why}"),
        None => format!("not healthy: {why}"),
    }
}

fn needed(member: &Seen, unmet: &Unmet) -> No {
    No::Needed(Unmet { why: format!("{}: {}", member.name(), unmet.why), lasts: unmet.lasts })
}

/// Decides whether these members of one cluster may stop now, and says why. Without a number that must stay, all others have to be healthy and a
/// majority. A member that is not healthy needs less, so that it can be mended.
pub(super) fn may_stop(members: &[Seen], on: &OnHost, stay: Option<Stay>) -> Result<String, No> {
    let (own, others): (Vec<&Seen>, Vec<&Seen>) = members.iter().partition(|member| member.seat.is_among(on));
    let count @ Count { all, must, left, .. } = Count::of(members, Some(on), stay);
    let is_small = count.is_small(stay);
    let own_sick = sick(&own);
    let others_sick = in_the_way(&others);
    if let Some(why) =
        own_sick.as_ref().filter(|_| own.iter().all(|member| member.life != Life::Runs && member.lost.is_none()))
    {
        // Without a majority, members may only be electing a leader.
        let is_certain = left >= must || own.iter().all(|member| member.life == Life::Down);
        return if is_certain {
            Ok(format!("it goes first, since it takes no part in the cluster: {why}"))
        } else {
            Err(No::Itself(why.clone()))
        };
    }
    for member in own.iter().filter(|member| !member.is_healthy()) {
        if let Some(unmet) = member.needed.as_ref().filter(|unmet| unmet.lasts) {
            return Err(needed(member, unmet));
        }
    }
    let is_mended = left >= must && own.iter().all(|member| !member.is_healthy() && member.needed.is_none());
    if let Some(why) = others_sick.as_ref().filter(|_| stay.is_none() && !is_mended) {
        return Err(No::Others(why.clone()));
    }
    // The stop of a member that does not serve leaves as many as there are.
    let costs = others_sick.is_some() || own.iter().any(|member| member.is_healthy());
    if left < must && !is_small && costs {
        let text = format!("{left} of {all} members would stay, and {must} must");
        return Err(match others_sick.filter(|_| all - count.own >= must) {
            Some(why) => No::Others(format!("{why}; {text}")),
            None => No::TooFew(format!("{text}; add members, or set the guard's `stay` to {}", all - count.own)),
        });
    }
    for member in &own {
        if let Some(unmet) = member.needed.as_ref().filter(|_| member.is_healthy()) {
            return Err(needed(member, unmet));
        }
    }
    if let Some(why) = own_sick {
        return Err(No::Itself(why));
    }
    let role = if own.iter().any(|member| member.leads) { "the leader; " } else { "" };
    let healthy =
        format!("{role}{} of {all} {}healthy", left + count.own, if all < members.len() { "voters " } else { "" });
    Ok(match stay {
        _ if count.own == 0 => format!("it has no vote; {healthy}"),
        _ if is_small => format!("{healthy}; {all} have no majority without one"),
        None => format!("{healthy}, {}", remaining(left, must)),
        Some(_) => format!("{healthy}, {left} remain, {must} must"),
    })
}

/// Checks that no member's host goes down while a member of this host is stopped. Returns the hosts that go down later, and when.
pub(super) fn none_leaves(
    members: &[Seen],
    on: &OnHost,
    stay: Option<Stay>,
    stops: Stops,
) -> Result<Vec<(String, String)>, No> {
    let mut soon = Vec::new();
    let mut later = Vec::new();
    for member in members {
        match member.outlook.as_ref().map_or(Ok(None), |outlook| allow(outlook, stops)) {
            Ok(how) => later.extend(how.map(|how| (member.seat.host.clone(), how))),
            Err(how) => soon.push((member, how)),
        }
    }
    let Some((first, how)) = soon.first() else { return Ok(later) };
    let going = soon.iter().filter(|(member, _)| !member.seat.is_among(on) && member.is_healthy()).count();
    let Count { left, must, .. } = Count::of(members, Some(on), stay);
    // A cluster that can do without several members can do without these too.
    if stay.is_some() && left.saturating_sub(going) >= must {
        return Ok(later);
    }
    let text = format!("{} is about to go down: {how}; wait until it is back, or cancel the shutdown", first.seat.host);
    Err(No::Leaves(text + " (`shutdown -c`)"))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use jiff::{SignedDuration, Timestamp};

    use super::super::seen::Seat;
    use super::*;
    use crate::remote::{Leaves, Outlook};

    /// Members `a`, `b`, …: healthy (`h`), the leader (`l`), needed by the others (`n`), without a vote (`o`), not healthy (`s`),
    /// not healthy and needed for good (`x`), broken (`b`), or down (`d`). A digit is the size that a healthy one reports.
    fn members(states: &str) -> Vec<Seen> {
        let one = |(host, state): (char, char)| Seen {
            health: if "sbdx".contains(state) { Err("out of sync".to_owned()) } else { Ok(()) },
            needed: "nx".contains(state).then(|| Unmet { why: "a queue needs it".to_owned(), lasts: state == 'x' }),
            life: match state {
                'b' => Life::Broken,
                'd' => Life::Down,
                _ => Life::Runs,
            },
            leads: state == 'l',
            votes: Some(state != 'o'),
            size: state.to_string().parse().ok(),
            ..Seen::new(&Seat { host: host.to_string(), units: vec![host.to_string()], ..Seat::default() }, "x.service")
        };
        ('a'..).zip(states.chars()).map(one).collect()
    }

    fn on(host: &str) -> OnHost {
        OnHost { host: host.to_owned(), units: Vec::new() }
    }

    #[test]
    fn members_that_do_not_see_each_other_are_not_healthy() {
        let of = |sizes| {
            compared(members(sizes), |_| false)
                .iter()
                .map(|one| if one.is_healthy() { 'h' } else { 's' })
                .collect::<String>()
        };
        assert_eq!(["333", "111", "221", "2222", "33322"].map(of), ["hhh", "sss", "hhs", "ssss", "hhhss"]);
        assert_eq!(["22d", "1d", "11d"].map(of), ["hhs", "hs", "sss"]);
        let may = |may_rejoin| may_stop(&compared(members("122"), |_| may_rejoin), &on("a"), None);
        assert!(matches!((may(false), may(true)), (Err(No::Needed(_)), Ok(_))));
        // An arbitrator counts in the part that it has joined.
        assert_eq!(["444", "222"].map(of), ["hhh", "sss"]);
    }

    #[test]
    fn a_member_may_be_mended_unless_others_depend_on_it() {
        let may = |states| may_stop(&members(states), &on("a"), None);
        assert!(may("bhh").is_ok() && may("ddh").is_ok() && may("bshhh").is_ok());
        for states in ["sshhh", "bbh", "bbb", "sh"] {
            assert!(matches!(may(states), Err(No::Itself(_))), "{states}");
        }
        assert!(matches!(may_stop(&members("shh"), &on("a"), Some(Stay::Count(3))), Err(No::Itself(_))));
        for states in ["ssh", "sdh", "sss", "hbh"] {
            assert!(matches!(may(states), Err(No::Others(_))), "{states}");
        }
        assert!(matches!((may("xhh"), may("xshhh")), (Err(No::Needed(_)), Err(No::Needed(_)))));
        assert_eq!(next(&members("hs"), &["a", "b"].map(on), TaskOrder::Play), Some(&on("b")));
    }

    #[test]
    fn the_margin_counts_the_voters_that_serve_during_the_stop() {
        for (states, stay, left, quorum) in [
            ("hhh", None, 2, 2),
            ("hh", None, 1, 2),
            ("h", None, 0, 1),
            ("hho", None, 1, 2),
            ("ohh", None, 2, 2),
            ("bhh", None, 2, 2),
            ("ddh", None, 1, 2),
            ("hh", Some(Stay::Count(1)), 1, 2),
            ("oo", Some(Stay::Count(1)), 1, 1),
            ("o", Some(Stay::Count(0)), 0, 1),
        ] {
            assert_eq!(margin(&members(states), &on("a"), stay), Margin { left, quorum }, "{states} {stay:?}");
        }
    }

    #[test]
    fn a_refusal_begins_with_what_is_known_about_the_others() {
        let said = |members: &[Seen]| may_stop(members, &on("a"), None).unwrap_err().reason().to_owned();
        assert_eq!(said(&members("hhd")), "c is down: out of sync");
        assert_eq!(said(&members("hhdds")), "c, d are down: out of sync; e is not healthy: out of sync");
        for (fault, why, expected) in [
            (Fault::Unreachable, "unreachable: no route", "c is unreachable: no route"),
            (Fault::HostKey, "unknown host key", "c is in an unknown state: unknown host key"),
        ] {
            let mut all = members("hhh");
            all[2] = Seen::lost(&all[2].seat, crate::Failure::on(fault, "c", why));
            assert_eq!(said(&all), expected);
        }
    }

    #[test]
    fn only_voters_make_a_majority() {
        let may = |states| may_stop(&members(states), &on("a"), None).unwrap();
        assert_eq!(may("hho"), "2 of 2 voters healthy; 2 have no majority without one");
        assert_eq!(may("ohh"), "it has no vote; 2 of 2 voters healthy");
        assert_eq!(may("ooo"), "3 of 3 healthy, 2 remain, quorum is 2");
        assert_eq!(fault(&members("hssooo"), None), Fault::QuorumLost);
    }

    #[test]
    fn each_member_of_a_host_is_judged() {
        let may = |states, units: &[&str]| {
            let mut members = members(states);
            members[1].seat.host = "a".to_owned();
            may_stop(
                &members,
                &OnHost { units: units.iter().map(|unit| (*unit).to_owned()).collect(), ..on("a") },
                None,
            )
        };
        assert_eq!(may("hhhhhh", &["a"]).unwrap(), "6 of 6 healthy, 5 remain, quorum is 4");
        assert_eq!(may("hlhhhh", &["a", "b"]).unwrap(), "the leader; 6 of 6 healthy, 4 remain, quorum is 4");
        assert!(matches!(may("hnhhhh", &["a", "b"]), Err(No::Needed(_))));
        assert!(matches!(may("hshhhh", &["a"]), Err(No::Others(_))));
        assert!(matches!(may("hhh", &["a", "b"]), Err(No::TooFew(why)) if why.ends_with("`stay` to 1")));
    }

    #[test]
    fn in_no_state_does_a_stop_cost_the_majority_or_a_no_lack_its_reason() {
        let kinds: Vec<char> = "hnsbdx".chars().collect();
        for size in 3..=5 {
            for number in 0..kinds.len().pow(size) {
                let states: String = (0..size).map(|at| kinds[number / kinds.len().pow(at) % kinds.len()]).collect();
                let members = members(&states);
                let left = members.iter().skip(1).filter(|one| one.is_healthy()).count();
                match may_stop(&members, &on("a"), None) {
                    Ok(_) | Err(No::Itself(_)) => {
                        assert!(members[0].life != Life::Runs || left * 2 > members.len(), "{states}")
                    }
                    Err(no) => {
                        assert!(no.reason().contains("out of sync") || no.reason().contains("a queue"), "{states}")
                    }
                }
            }
        }
    }

    #[test]
    fn by_default_all_others_must_be_healthy_and_a_majority() {
        let may = |states: &str, host: &str| may_stop(&members(states), &on(host), None);
        assert_eq!(may("lhh", "a").unwrap(), "the leader; 3 of 3 healthy, 2 remain, quorum is 2");
        assert!(may("hhhh", "b").is_ok());
        assert!(matches!(may("hhs", "a"), Err(No::Others(why)) if why == "c is not healthy: out of sync"));
        assert!(matches!(may("hhhhs", "a"), Err(No::Others(_))), "even if the rest is a majority");
        assert!(matches!(may("hhs", "c"), Err(No::Itself(_))));
        assert!(matches!(may("nhh", "a"), Err(No::Needed(why)) if why.why == "a: a queue needs it"));
        assert!(may("nhh", "b").is_ok());
        assert!(may("hh", "a").is_ok() && may("h", "a").is_ok(), "small clusters have no choice");
        assert!(matches!(may("hs", "a"), Err(No::Others(_))));
    }

    #[test]
    fn a_number_that_must_stay_is_all_that_counts_if_it_is_given() {
        let may = |states: &str, stay: Stay| may_stop(&members(states), &on("a"), Some(stay));
        assert!(may("hhhhs", Stay::Percent(50)).is_ok());
        assert!(may("hhsss", Stay::Percent(50)).is_err());
        assert!(may("hh", Stay::Percent(50)).is_ok());
        assert!(matches!(may("h", Stay::Percent(50)), Err(No::TooFew(_))));
        assert!(may("h", Stay::Count(0)).is_ok());
        assert!(matches!(may("hhh", Stay::Count(3)), Err(No::TooFew(_))));
        assert!(matches!(may("hh", Stay::Majority), Err(No::TooFew(_))));
    }

    #[test]
    fn an_unhealthy_member_goes_first_and_the_leader_last() {
        let waiting = ["a", "b", "c"].map(on);
        let next = |states: &str| super::next(&members(states), &waiting, TaskOrder::LeaderLast).unwrap().host.clone();
        assert_eq!(
            (next("lhh"), next("lhs"), next("lll"), next("hhh")),
            ("b".into(), "c".into(), "a".into(), "a".into())
        );
        assert!(super::next(&members("h"), &[on("z")], TaskOrder::LeaderLast).is_none());
    }

    #[test]
    fn a_member_that_the_cluster_needs_goes_last_in_any_order() {
        let waiting = ["a", "b", "c"].map(on);
        let next = |states: &str, order| super::next(&members(states), &waiting, order).unwrap().host.clone();
        assert_eq!(
            ["nhh", "nlh", "nln", "nnn"].map(|states| next(states, TaskOrder::LeaderLast)),
            ["b", "c", "b", "a"]
        );
        assert_eq!(["nhh", "nlh", "lhh", "nnh"].map(|states| next(states, TaskOrder::Play)), ["b", "b", "a", "c"]);
    }

    #[test]
    fn no_member_stops_shortly_before_another_ones_host_goes_down() {
        let clock: Timestamp = "2026-11-28T18:00:00Z".parse().unwrap();
        let stops = Stops { left: 1, back: Duration::from_secs(600) };
        let may = |host: &str, stay, minutes| {
            let mut members = members("hhh");
            let time = clock + SignedDuration::from_mins(minutes);
            let leaves = Some(Leaves::At { mode: "reboot".to_owned(), time });
            members[1].outlook = Some(Outlook { clock, leaves, wants_reboot: None });
            none_leaves(&members, &on(host), stay, stops)
        };
        assert!(
            matches!(may("a", None, 5), Err(No::Leaves(why)) if why.starts_with("b is about to go down: a reboot"))
        );
        let later = may("a", None, 500).unwrap();
        assert!(matches!(later.as_slice(), [(host, how)] if host == "b" && how.contains("in 8 h 20 min")), "{later:?}");
        // One of three would stay, or two if the host that goes down is the member's own.
        assert!(may("a", Some(Stay::Count(1)), 5).is_ok() && may("a", Some(Stay::Count(2)), 5).is_err());
        assert!(may("b", Some(Stay::Count(2)), 5).is_ok());
    }
}
