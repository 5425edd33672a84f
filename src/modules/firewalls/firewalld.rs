//! `firewalld`: opens and closes ports, services and all else in the zones of firewalld.
//!
//! The host's `firewall-cmd` does the work, or `firewall-offline-cmd` where the service does not run. The guard does not know what a zone blocks: a
//! firewall that cuts off a member is noticed only when the cluster is looked at, so such tasks belong into a play with `serial: 1`.
//!
//! The unit tests have programs in place of these, which answer as firewalld 1.3.3 does. The case `packages-firewalld` changes a real firewalld that does
//! not run.

use serde_json::{Map, Value};

use crate::events::Fault;
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::{Call, Failure, Module, Outcome};
use setting::Setting;

mod setting;

/// The table row of `firewalld`.
pub const ROW: Row = Row {
    aliases: &["ansible.posix.firewalld"],
    arguments: &[
        Argument::new(
            "state",
            Shape::Text,
            "whether the setting is on; `present` and `absent` are for zones and targets",
        )
        .choices(&["absent", "disabled", "enabled", "present"])
        .required(),
        Argument::new("zone", Shape::Text, "the zone; the default zone if not given"),
        Argument::new("service", Shape::Text, "a service, as `firewall-cmd --get-services` lists them"),
        Argument::new("port", Shape::Text, "a port or a range with its protocol: 80/tcp, 161-162/udp"),
        Argument::new("protocol", Shape::Text, "an IP protocol"),
        Argument::new(
            "port_forward",
            Shape::List,
            "a list with one mapping: port, proto, toport, and toaddr for another host",
        ),
        Argument::new("rich_rule", Shape::Text, "a rule in firewalld's rich language"),
        Argument::new("source", Shape::Text, "an address or a network whose packets belong to the zone"),
        Argument::new("interface", Shape::Text, "an interface whose packets belong to the zone; needs `zone`"),
        Argument::new("icmp_block", Shape::Text, "a type of ICMP messages to block"),
        Argument::new("icmp_block_inversion", Shape::Bool, "block all types but those that are listed"),
        Argument::new("forward", Shape::Bool, "forward packets between the zone's interfaces"),
        Argument::new("masquerade", Shape::Bool, "hide the addresses of forwarded packets"),
        Argument::new("target", Shape::Text, "what happens to packets without a rule; needs `zone`").choices(&[
            "default",
            "ACCEPT",
            "DROP",
            "%%REJECT%%",
        ]),
        Argument::new("permanent", Shape::Bool, "change the configuration on disk").default("no"),
        Argument::new("immediate", Shape::Bool, "change the running firewall; implied without `permanent`")
            .default("no"),
        Argument::new("offline", Shape::Bool, "ignore `immediate` if firewalld does not run").default("no"),
        Argument::new("timeout", Shape::Int, "how many seconds an immediate change lasts").default("0"),
    ],
    one_of: &[(
        &[
            "icmp_block",
            "icmp_block_inversion",
            "service",
            "protocol",
            "port",
            "port_forward",
            "rich_rule",
            "interface",
            "forward",
            "masquerade",
            "source",
            "target",
        ],
        false,
    )],
    returns: &[("msg", "what was done")],
    begins_anew: Retry::Always,
    module: Some(&Firewalld),
    ..Row::new("firewalld", "opens and closes ports and services in firewalld")
};

/// Prints whether firewalld runs, and the default zone.
const LOOK: &str = r#"
export LC_ALL=C
command -v firewall-cmd >/dev/null || { echo "firewall-cmd is missing; install the package firewalld" >&2; exit 1; }
if firewall-cmd --state >/dev/null 2>&1; then
    echo running
    exec firewall-cmd --get-default-zone
fi
echo offline
exec firewall-offline-cmd --get-default-zone
"#;
const RUN: &str = r#"LC_ALL=C exec "$@""#;

/// How `firewall-cmd` answers a question with no.
const NO: i32 = 1;

struct Firewalld;

impl Module for Firewalld {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wrong = |why: &str| Failure::on(Fault::Failed, call.host, format!("firewalld: {why}"));
            let state = call.text("state").unwrap_or_default();
            let ran = call.probe.script("look at firewalld", LOOK, &[], None).await?;
            let text = String::from_utf8_lossy(&ran.stdout).into_owned();
            let mut lines = text.lines();
            let (Some(runs), Some(usual), true) = (lines.next(), lines.next(), ran.success()) else {
                return Err(wrong(&ran.words()));
            };
            let offline = runs == "offline";
            let permanent = call.flag("permanent");
            let mut immediate = call.flag("immediate");
            if call.flag("offline") {
                if !permanent {
                    return Err(wrong("offline cannot be enabled unless permanent changes are allowed"));
                }
                immediate &= !offline;
            }
            immediate |= !permanent;
            if immediate && offline {
                return Err(wrong("firewalld is not running, so only permanent changes are possible"));
            }
            let zone = call.text("zone").filter(|zone| !zone.is_empty()).unwrap_or(usual);
            let setting = Setting::of(&call, zone, state).map_err(|why| wrong(&why))?;
            let mut outcome = Outcome::default();
            let mut told: Vec<String> = Vec::new();
            if let Some(setting) = setting {
                if immediate && setting.is_permanent_only() {
                    let what = "zones and targets can only be changed with `permanent: yes` and without `immediate`";
                    return Err(wrong(what));
                }
                told.push(
                    match (permanent, immediate) {
                        (true, true) => "Permanent and Non-Permanent(immediate) operation",
                        (true, false) => "Permanent operation",
                        _ => "Non-permanent operation",
                    }
                    .to_owned(),
                );
                for kept in [permanent.then_some(true), immediate.then_some(false)].into_iter().flatten() {
                    let tool = Tool { call: &call, offline, kept, zone: setting.zone() };
                    if tool.has(&setting).await? != setting.wanted {
                        outcome.changed = true;
                        tool.change(&setting).await?;
                    }
                }
                if outcome.changed {
                    told.extend(setting.told(state));
                }
            }
            if offline {
                told.push("(offline operation: only on-disk configs were altered)".to_owned());
            }
            // As in Ansible, a check run that would change something says no more than that.
            if call.change.is_some() || !outcome.changed {
                outcome.result = Map::from_iter([("msg".to_owned(), Value::from(told.join(", ")))]);
            }
            Ok(outcome)
        })
    }
}

/// Asks and changes the running firewall, or the configuration on disk.
struct Tool<'c> {
    call: &'c Call<'c>,
    offline: bool,
    /// Whether the configuration on disk is meant.
    kept: bool,
    zone: Option<&'c str>,
}

impl Tool<'_> {
    /// Returns the command with these options.
    fn words(&self, options: Vec<String>) -> Vec<String> {
        let mut words = vec![if self.offline { "firewall-offline-cmd" } else { "firewall-cmd" }.to_owned()];
        words.extend((self.kept && !self.offline).then(|| "--permanent".to_owned()));
        words.extend(self.zone.map(|zone| format!("--zone={zone}")));
        // This program has another option of that name, which knows no zones.
        let own = |option: String| match option.strip_prefix("--remove-service=") {
            Some(service) if self.offline => format!("--remove-service-from-zone={service}"),
            _ => option,
        };
        words.extend(options.into_iter().map(own));
        words
    }

    async fn has(&self, setting: &Setting<'_>) -> Result<bool, Failure> {
        let words = self.words(vec![setting.question()]);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let ran = self.call.probe.script(&words.join(" "), RUN, &words, None).await?;
        let printed = String::from_utf8_lossy(&ran.stdout);
        match ran.rc {
            0 => Ok(setting.is_in(printed.trim())),
            code if code == NO && printed.trim() == "no" => Ok(false),
            _ => Err(self.failed(&words, &ran.words())),
        }
    }

    async fn change(&self, setting: &Setting<'_>) -> Result<(), Failure> {
        let Some(change) = &self.call.change else { return Ok(()) };
        let timeout = self.call.args.get("timeout").and_then(Value::as_i64).filter(|_| !self.kept).unwrap_or(0);
        let words = self.words(setting.order(timeout));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let ran = change.script(&words.join(" "), RUN, &words, None).await?;
        if ran.success() { Ok(()) } else { Err(self.failed(&words, &ran.words())) }
    }

    fn failed(&self, words: &[&str], why: &str) -> Failure {
        Failure::on(Fault::Failed, self.call.host, format!("{}: {why}", words.join(" ")))
    }
}

#[cfg(test)]
mod tests;
