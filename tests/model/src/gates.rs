//! A model of the gates before stops. A script restarts every member of a cluster at an arbitrary moment, while one run, which may be killed at
//! any step or fall silent for a while, works on the cluster. Every order of the steps is checked.
//!
//! It models `remote/gate/` and the queue in `engine/members/`. Without any one of their rules, two members are down at the same time.

use stateright::{Checker as _, Model, Property};

const MEMBERS: usize = 3;

/// Which parts of the protocol are in place.
#[derive(Clone, Copy, Debug)]
struct Gates {
    /// A stop waits at a gate.
    gates: bool,
    /// Without the run, the keepers take turns, each long enough for a stop that has passed to be seen.
    order: bool,
    /// A keeper lets a stop pass only while all peers are connected, however long one takes to start.
    peers: bool,
    /// A gate refuses a permission that the run got before it fell silent.
    stale: bool,
    /// The run grants a stop only after the last member has returned.
    waits: bool,
}

const ALL: Gates = Gates { gates: true, order: true, peers: true, stale: true, waits: true };

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Member {
    Serving,
    /// The script stops the member, which still serves and waits at its gate.
    Waiting,
    Granted,
    Stopped,
    Restarted,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct World {
    members: [Member; MEMBERS],
    /// The member that has permission and is not back yet.
    holder: Option<usize>,
    /// The member that the guard has chosen, while the order is on its way.
    chosen: Option<usize>,
    alive: bool,
    /// Whether the run's silence may still end.
    may_wake: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Act {
    Script(usize),
    Choose(usize),
    Grant(usize),
    Stop(usize),
    Start(usize),
    /// The run sees that the member is back.
    Settle(usize),
    /// The gate lets the member stop, because no run renews the lease any more.
    GiveWay(usize),
    Kill,
    Wake,
}

impl World {
    fn of(&self, at: usize) -> Member {
        *self.members.get(at).unwrap()
    }

    fn set(&mut self, at: usize, to: Member) {
        *self.members.get_mut(at).unwrap() = to;
    }

    fn down(&self) -> usize {
        self.members.iter().filter(|member| **member == Member::Stopped).count()
    }
}

impl Model for Gates {
    type State = World;
    type Action = Act;

    fn init_states(&self) -> Vec<World> {
        vec![World { members: [Member::Serving; MEMBERS], holder: None, chosen: None, alive: true, may_wake: true }]
    }

    fn actions(&self, world: &World, acts: &mut Vec<Act>) {
        acts.extend(world.alive.then_some(Act::Kill));
        let passes = world.members.contains(&Member::Granted);
        // After a silence, gates take permissions again only when a stop that has passed can be seen.
        acts.extend((!world.alive && world.may_wake && !passes).then_some(Act::Wake));
        for at in 0..MEMBERS {
            match world.of(at) {
                Member::Serving => acts.push(Act::Script(at)),
                Member::Waiting if world.alive => {
                    let free = (world.holder.is_none() || !self.waits) && world.down() == 0 && world.chosen.is_none();
                    acts.extend(free.then_some(Act::Choose(at)));
                    acts.extend((world.chosen == Some(at)).then_some(Act::Grant(at)));
                }
                Member::Waiting => {
                    let is_held = (self.order && passes) || (self.peers && world.down() > 0);
                    acts.extend((!is_held).then_some(Act::GiveWay(at)));
                }
                Member::Granted => acts.push(Act::Stop(at)),
                Member::Stopped => acts.push(Act::Start(at)),
                Member::Restarted => acts.extend((world.alive && world.holder == Some(at)).then_some(Act::Settle(at))),
            }
        }
    }

    fn next_state(&self, world: &World, act: Act) -> Option<World> {
        let mut next = world.clone();
        match act {
            Act::Script(at) => next.set(at, if self.gates { Member::Waiting } else { Member::Granted }),
            Act::Choose(at) => next.chosen = Some(at),
            Act::Wake => (next.alive, next.may_wake, next.chosen) = (true, false, world.chosen.filter(|_| !self.stale)),
            Act::Grant(at) => {
                next.chosen = None;
                next.set(at, Member::Granted);
                next.holder = Some(at);
            }
            Act::GiveWay(at) => next.set(at, Member::Granted),
            Act::Stop(at) => next.set(at, Member::Stopped),
            Act::Start(at) => next.set(at, Member::Restarted),
            Act::Settle(_) => next.holder = None,
            Act::Kill => next.alive = false,
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("one member is down at a time", |_, world: &World| world.down() <= 1),
            Property::eventually("every member is restarted", |_, world: &World| {
                world.members.iter().all(|member| *member == Member::Restarted)
            }),
        ]
    }
}

#[test]
fn a_script_on_all_hosts_restarts_all_members_one_at_a_time() {
    let checker = ALL.checker().spawn_bfs().join();
    assert!(checker.unique_state_count() > 100, "{}", checker.unique_state_count());
    checker.assert_properties();
}

#[test]
fn without_any_one_rule_two_members_are_down() {
    for gates in [
        Gates { gates: false, ..ALL },
        Gates { order: false, ..ALL },
        Gates { waits: false, ..ALL },
        Gates { peers: false, ..ALL },
        Gates { stale: false, ..ALL },
    ] {
        let checker = gates.checker().spawn_bfs().join();
        assert!(checker.discovery("one member is down at a time").is_some(), "{gates:?}");
    }
}
