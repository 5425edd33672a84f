//! `etcd_certificates`: shows when the certificates of a member end, and warns in time.

use jiff::Timestamp;
use serde_json::{Map, json};

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::{Fault, Kind};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

use super::UNIT;
use super::host::certificates::{Ends, ends};
use super::host::facts::Facts;

/// The row of `etcd_certificates` in the table of modules.
pub(crate) const ROW: Row = Row {
    arguments: &[
        UNIT,
        Argument::new("days", Shape::Int, "warn about certificates that expire within this many days").default("30"),
        Argument::new("fail", Shape::Bool, "fail if there is such a warning; the run then exits with 9"),
    ],
    returns: &[(
        "certificates",
        "for each file: `file`, the `options` that name it, `subject`, and when it `ends`; or `problem` if it cannot be read",
    )],
    check: CheckMode::Runs,
    module: Some(&EtcdCertificates),
    ..crate::etcd::row("etcd_certificates", "shows when the certificates of a member and of its authorities expire")
};

struct EtcdCertificates;

impl Module for EtcdCertificates {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let facts = Facts::gather(call.fleet, &call.probe, super::unit_of(&call)).await?;
            let found = ends(&call.probe, &facts).await?;
            let days = call.args.get("days").and_then(serde_json::Value::as_i64).unwrap_or(30);
            let soon = soon(&found, days);
            if !soon.is_empty() && call.flag("fail") {
                return Err(Failure::on(Fault::CertificateEnds, call.host, soon.join("\n")));
            }
            for what in soon {
                (call.say)(Kind::Warning { text: format!("{}: {what}", call.host) })?;
            }
            let result = Map::from_iter([("certificates".to_owned(), json!(found))]);
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Returns a warning for each file whose certificates end within this many days.
fn soon(found: &[Ends], days: i64) -> Vec<String> {
    let now = Timestamp::now();
    found.iter().filter_map(|ends| ends.within(days, now)).collect()
}
