//! `guard_facts`: finds the members of guarded clusters on a host.

use serde_json::{Map, json};

use crate::contract::row::{CheckMode, Row};
use crate::events::Kind;
use crate::guards::guard::OnHost;
use crate::guards::guard::search::Found;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `guard_facts`.
pub const ROW: Row = Row {
    facts: &["guarded_units"],
    check: CheckMode::Runs,
    module: Some(&GuardFacts),
    ..Row::new(
        "guard_facts",
        "finds the host's members of guarded clusters: `guarded_units`, each with `guard`, `unit`, and the `next_unit` that takes over at a restart, if any",
    )
};

struct GuardFacts;

impl Module for GuardFacts {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let mut units = Vec::new();
            if let Some(guards) = call.fleet.guards() {
                let found = Found::on(call.fleet, call.host, &call.fleet.probe(call.host).await?).await?;
                if let Some(unasked) = &found.unasked {
                    let text = format!(
                        "{}: {}, where quorate cannot ask it; {}",
                        call.host,
                        unasked.place(),
                        unasked.advice()
                    );
                    (call.say)(Kind::Warning { text })?;
                }
                let on = OnHost { host: call.host.to_owned(), units: found.units };
                for (guard, member) in guards.members_in(call.fleet, &on, true).await? {
                    units.push(json!({ "guard": guard, "unit": member.unit, "next_unit": (member.next != member.unit).then_some(&member.next) }));
                }
            }
            let facts = json!({ "guarded_units": units });
            let result = Map::from_iter([("ansible_facts".to_owned(), facts)]);
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}
