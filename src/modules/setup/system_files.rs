//! Facts that are in one small file each: the kernel's command line, the resolver's settings, and the names of storage initiators.

use serde_json::{Map, Value, json};

use super::texts::{Facts, HostTexts};

/// `cmdline` and `proc_cmdline`. An option that is given several times has its last value in the first, and a list in the second.
pub(super) fn command_line(host: &HostTexts) -> Facts {
    let Some(text) = host.file("/proc/cmdline") else { return Facts::new() };
    let words = shlex::split(text).unwrap_or_else(|| text.split_whitespace().map(ToOwned::to_owned).collect());
    let mut last = Map::new();
    let mut all = Map::new();
    for word in words {
        let (name, value) = match word.split_once('=') {
            Some((name, value)) => (name.to_owned(), Value::from(value)),
            None => (word, Value::from(true)),
        };
        last.insert(name.clone(), value.clone());
        let known = match all.remove(&name) {
            None => value,
            Some(Value::Array(mut values)) => {
                values.push(value);
                Value::Array(values)
            }
            Some(first) => Value::Array(vec![first, value]),
        };
        all.insert(name, known);
    }
    Facts::from_iter([("cmdline".to_owned(), Value::Object(last)), ("proc_cmdline".to_owned(), Value::Object(all))])
}

/// `dns`: the settings in resolv.conf(5).
pub(super) fn dns(host: &HostTexts) -> Facts {
    let mut dns = Map::new();
    let text = host.file("/etc/resolv.conf").unwrap_or_default();
    for line in text.lines().filter(|line| !line.trim_start().starts_with(['#', ';'])) {
        let mut words = line.split_whitespace();
        let (Some(keyword), values) = (words.next(), words.collect::<Vec<_>>()) else { continue };
        match keyword {
            "nameserver" => {
                if let Value::Array(servers) = dns.entry("nameservers").or_insert_with(|| json!([])) {
                    servers.extend(values.into_iter().map(Value::from));
                }
            }
            "domain" => dns.extend(values.first().map(|domain| ("domain".to_owned(), Value::from(*domain)))),
            "search" | "sortlist" => drop(dns.insert(keyword.to_owned(), Value::from(values))),
            "options" => {
                if let Value::Object(options) = dns.entry("options").or_insert_with(|| json!({})) {
                    options.extend(values.into_iter().map(|option| match option.split_once(':') {
                        Some((name, value)) => (name.to_owned(), Value::from(value)),
                        None => (option.to_owned(), Value::from(true)),
                    }));
                }
            }
            _ => {}
        }
    }
    Facts::from_iter([("dns".to_owned(), Value::Object(dns))])
}

/// `iscsi_iqn`.
pub(super) fn iscsi(host: &HostTexts) -> Facts {
    let name = host.setting("/etc/iscsi/initiatorname.iscsi", "InitiatorName").unwrap_or_default();
    Facts::from_iter([("iscsi_iqn".to_owned(), Value::from(name))])
}

/// `hostnqn`.
pub(super) fn nvme(host: &HostTexts) -> Facts {
    let name = host.file("/etc/nvme/hostnqn").unwrap_or_default();
    Facts::from_iter([("hostnqn".to_owned(), Value::from(name))])
}

/// `fibre_channel_wwn`.
pub(super) fn fibre_channel(host: &HostTexts) -> Facts {
    const ADAPTERS: &str = "/sys/class/fc_host/";
    let name =
        |adapter: &str| host.file(&format!("{ADAPTERS}{adapter}/port_name")).map(|name| name.trim_start_matches("0x"));
    let names: Vec<&str> = host.names_in(ADAPTERS).into_iter().filter_map(name).collect();
    Facts::from_iter([("fibre_channel_wwn".to_owned(), Value::from(names))])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_of_the_kernel_may_be_repeated() {
        let line = "BOOT_IMAGE=/vmlinuz root=UUID=1-2 ro rd.lvm.lv=cs/root rd.lvm.lv=cs/swap rd.lvm.lv=cs/x quiet\n";
        let facts = command_line(&HostTexts::made(&[("/proc/cmdline", line)], &[]));
        assert_eq!((&facts["cmdline"]["ro"], &facts["cmdline"]["root"]), (&json!(true), &json!("UUID=1-2")));
        assert_eq!(facts["cmdline"]["rd.lvm.lv"], "cs/x");
        assert_eq!(facts["proc_cmdline"]["rd.lvm.lv"], json!(["cs/root", "cs/swap", "cs/x"]));
    }

    #[test]
    fn the_resolver_has_servers_domains_and_options() {
        let text = "# made by hand\nnameserver 10.0.0.1\nnameserver 10.0.0.2\nsearch a.example b.example\noptions ndots:2 rotate\n";
        let facts = dns(&HostTexts::made(&[("/etc/resolv.conf", text)], &[]));
        let expected = json!({
            "nameservers": ["10.0.0.1", "10.0.0.2"], "search": ["a.example", "b.example"], "options": {"ndots": "2", "rotate": true},
        });
        assert_eq!(facts["dns"], expected);
        assert_eq!(dns(&HostTexts::default())["dns"], json!({}));
    }

    #[test]
    fn storage_initiators_have_names() {
        let files = [
            ("/etc/iscsi/initiatorname.iscsi", "## do not edit\nInitiatorName=iqn.2004-10.com.ubuntu:01:c6b8\n"),
            ("/sys/class/fc_host/host1/port_name", "0x21000024ff123456"),
        ];
        let host = HostTexts::made(&files, &[]);
        assert_eq!(iscsi(&host)["iscsi_iqn"], "iqn.2004-10.com.ubuntu:01:c6b8");
        assert_eq!(fibre_channel(&host)["fibre_channel_wwn"], json!(["21000024ff123456"]));
        assert_eq!(nvme(&host)["hostnqn"], "");
    }
}
