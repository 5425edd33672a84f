//! The one setting of firewalld that a task is about.

use serde_json::Value;

use crate::Call;

/// What a setting is.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Kind {
    /// A zone itself.
    Zone,
    /// What happens to packets without a rule.
    Target,
    /// A switch, with the stem of its options: `masquerade`.
    Switch(&'static str),
    /// An entry of a list, with the stem of the list's options: `service`.
    Entry(&'static str),
}

/// A setting, and whether it is to be there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Setting<'a> {
    kind: Kind,
    value: String,
    zone: &'a str,
    pub(super) wanted: bool,
}

impl<'a> Setting<'a> {
    /// Reads the setting from the arguments. There is none if the task names nothing but a zone that is to be enabled.
    pub(super) fn of(call: &'a Call<'_>, zone: &'a str, state: &str) -> Result<Option<Self>, String> {
        let on = matches!(state, "enabled" | "present");
        let of_zone = matches!(state, "absent" | "present");
        let setting = |kind: Kind, value: &str, wanted: bool| Self { kind, value: value.to_owned(), zone, wanted };
        if let Some(target) = call.text("target") {
            if call.text("zone").is_none() {
                return Err("`target` needs `zone`".to_owned());
            }
            return Ok(Some(setting(Kind::Target, target, on)));
        }
        let found = [
            ("icmp_block", "icmp-block"),
            ("service", "service"),
            ("protocol", "protocol"),
            ("source", "source"),
            ("port", "port"),
            ("rich_rule", "rich-rule"),
            ("interface", "interface"),
        ];
        let mut found = found.into_iter().find_map(|(name, stem)| {
            Some(setting(Kind::Entry(stem), call.text(name).filter(|value| !value.is_empty())?.trim(), on))
        });
        if let Some(forward) = call.args.get("port_forward").and_then(Value::as_array) {
            found = Some(setting(Kind::Entry("forward-port"), &forwarded(forward)?, on));
        }
        let switches =
            [("icmp_block_inversion", "icmp-block-inversion"), ("forward", "forward"), ("masquerade", "masquerade")];
        for (name, stem) in switches {
            if let Some(value) = call.args.get(name).and_then(Value::as_bool) {
                found = Some(setting(Kind::Switch(stem), if value { "True" } else { "False" }, on == value));
            }
        }
        match &found {
            Some(_) if of_zone => Err("absent and present state can only be used in zone level operations".to_owned()),
            Some(found) if found.kind == Kind::Entry("port") && !found.value.contains('/') => {
                Err("improper port format (missing protocol?)".to_owned())
            }
            Some(found) if found.kind == Kind::Entry("interface") && call.text("zone").is_none() => {
                Err("`interface` needs `zone`".to_owned())
            }
            None if of_zone => match call.text("zone") {
                Some(_) => Ok(Some(setting(Kind::Zone, zone, on))),
                None => Err(format!("`state: {state}` needs `zone` or `target`")),
            },
            _ => Ok(found),
        }
    }

    /// Returns the zone that the setting belongs to; a zone itself belongs to none.
    pub(super) fn zone(&self) -> Option<&'a str> {
        (self.kind != Kind::Zone).then_some(self.zone)
    }

    /// Whether the setting exists only on disk.
    pub(super) fn is_permanent_only(&self) -> bool {
        matches!(self.kind, Kind::Zone | Kind::Target)
    }

    /// Returns the option that asks for the setting.
    pub(super) fn question(&self) -> String {
        match self.kind {
            Kind::Zone => "--get-zones".to_owned(),
            Kind::Target => "--get-target".to_owned(),
            Kind::Switch(stem) => format!("--query-{stem}"),
            Kind::Entry(stem) => format!("--query-{stem}={}", self.value),
        }
    }

    /// Whether the answer says that the setting is there.
    pub(super) fn is_in(&self, answer: &str) -> bool {
        match self.kind {
            Kind::Zone => answer.split_whitespace().any(|zone| zone == self.value),
            // firewalld 1 shows the target without the percent signs of its file.
            Kind::Target => answer.trim_matches('%') == self.value.trim_matches('%'),
            _ => true,
        }
    }

    /// Returns the options that change the setting.
    pub(super) fn order(&self, timeout: i64) -> Vec<String> {
        let Self { value, wanted, .. } = self;
        let add = if *wanted { "add" } else { "remove" };
        let mut options = vec![match self.kind {
            Kind::Zone if *wanted => format!("--new-zone={value}"),
            Kind::Zone => format!("--delete-zone={value}"),
            Kind::Target => format!("--set-target={}", if *wanted { value } else { "default" }),
            // An interface may belong to another zone now.
            Kind::Entry("interface") if *wanted => format!("--change-interface={value}"),
            Kind::Switch(stem) => format!("--{add}-{stem}"),
            Kind::Entry(stem) => format!("--{add}-{stem}={value}"),
        }];
        let may_end = !matches!(self.kind, Kind::Entry("interface" | "source") | Kind::Switch("icmp-block-inversion"));
        options.extend((timeout > 0 && *wanted && may_end).then(|| format!("--timeout={timeout}")));
        options
    }

    /// Returns what a change is called.
    pub(super) fn told(&self, state: &str) -> Vec<String> {
        let Self { value, zone, wanted, .. } = self;
        match self.kind {
            Kind::Zone if *wanted => vec![format!("Added zone {zone}"), format!("Changed zone {zone} to {state}")],
            Kind::Zone => vec![format!("Removed zone {zone}"), format!("Changed zone {zone} to {state}")],
            Kind::Target if *wanted => vec![format!("Set zone {zone} target to {value}")],
            Kind::Target => vec![format!("Reset zone {zone} target to default")],
            Kind::Switch("icmp-block-inversion") => vec![format!("Changed icmp-block-inversion {value} to {state}")],
            Kind::Switch(stem) => {
                vec![if *wanted {
                    format!("Added {stem} to zone {zone}")
                } else {
                    format!("Removed {stem} from zone {zone}")
                }]
            }
            Kind::Entry("interface") if *wanted => vec![format!("Changed {value} to zone {zone}")],
            Kind::Entry("source") if *wanted => vec![format!("Added {value} to zone {zone}")],
            Kind::Entry("interface" | "source") => vec![format!("Removed {value} from zone {zone}")],
            Kind::Entry("forward-port") => vec![format!("Changed port_forward {value} to {state}")],
            Kind::Entry("rich-rule") => vec![format!("Changed rich_rule {value} to {state}")],
            Kind::Entry(stem) => vec![format!("Changed {stem} {value} to {state}")],
        }
    }
}

/// Returns the forwarded port in firewalld's notation.
fn forwarded(forward: &[Value]) -> Result<String, String> {
    let [Value::Object(forward)] = forward else {
        return Err("`port_forward` must be a list with one mapping".to_owned());
    };
    let text = |name: &str| match forward.get(name) {
        None | Some(Value::Null) => None,
        Some(Value::String(text)) => Some(text.clone()),
        Some(other) => Some(other.to_string()),
    };
    let needed = |name: &str| text(name).ok_or_else(|| format!("{name} must be specified for port forward"));
    let port = needed("port")?;
    let proto = needed("proto")?;
    let to = needed("toport")?;
    Ok(format!("port={port}:proto={proto}:toport={to}:toaddr={}", text("toaddr").unwrap_or_default()))
}
