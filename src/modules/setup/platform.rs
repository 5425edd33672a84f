//! Facts about the system, its names, its clock, its Python, and the user that tasks run as.

use std::net::IpAddr;

use serde_json::{Map, Value, json};

use super::texts::{Facts, HostTexts, last_of, put};

/// `system`, `kernel`, `architecture`, `hostname`, `fqdn` and others.
pub(super) fn platform(host: &HostTexts) -> Facts {
    let mut facts = Facts::new();
    let kernel = |name: &str| host.file(&format!("/proc/sys/kernel/{name}"));
    put(&mut facts, "system", kernel("ostype"));
    put(&mut facts, "kernel", kernel("osrelease"));
    put(&mut facts, "kernel_version", kernel("version"));
    put(&mut facts, "machine_id", host.first_file(&["/var/lib/dbus/machine-id", "/etc/machine-id"]));
    put(&mut facts, "python_version", python_version(host));
    architecture(host, &mut facts);
    let Some(node) = kernel("hostname") else { return facts };
    let full = full_name(node, &names(host, node));
    facts.insert("nodename".to_owned(), Value::from(node));
    facts.insert("hostname".to_owned(), Value::from(node.split('.').next().unwrap_or_default()));
    let domain = full.split_once('.').map_or("", |(_, domain)| domain);
    facts.insert("domain".to_owned(), Value::from(domain));
    facts.insert("fqdn".to_owned(), Value::from(full));
    facts
}

/// Returns what the host's own name resolves to: the answer of the resolver, or the lines of /etc/hosts if that file comes first.
fn names(host: &HostTexts, node: &str) -> String {
    if host.ran("names") {
        return host.output("names");
    }
    let text = host.file("/etc/hosts").unwrap_or_default();
    let lines = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim());
    let own = lines.filter(|line| line.split_whitespace().skip(1).any(|name| name == node));
    let (v6, v4): (Vec<&str>, Vec<&str>) = own.partition(|line| line.split_whitespace().next().is_some_and(is_v6));
    if v6.is_empty() { v4.join("\n") } else { v6.join("\n") }
}

fn is_v6(address: &str) -> bool {
    address.contains(':')
}

/// Returns the first name with a domain that the host's own name resolves to: `192.0.2.5  web1.example.com web1`, or just names.
fn full_name(node: &str, resolved: &str) -> String {
    let has_domain =
        |name: &&str| name.contains('.') && !name.starts_with("localhost.") && name.parse::<IpAddr>().is_err();
    resolved.split_whitespace().find(has_domain).unwrap_or(node).to_owned()
}

fn architecture(host: &HostTexts, facts: &mut Facts) {
    let machine = host.output("machine");
    if machine.is_empty() {
        return;
    }
    let is_intel_32 = machine.len() == 4 && machine.starts_with('i') && machine.ends_with("86");
    let architecture = if is_intel_32 { "i386" } else { machine.as_str() };
    let of_machine = if machine.contains("64") || machine == "s390x" { "64" } else { "32" };
    let bits = Some(host.output("bits")).filter(|bits| !bits.is_empty()).unwrap_or_else(|| of_machine.to_owned());
    facts.insert("architecture".to_owned(), Value::from(architecture));
    if matches!(architecture, "x86_64" | "i386") {
        // A 64-bit kernel may run programs of 32 bits only.
        let programs = if bits == "64" { "x86_64" } else { "i386" };
        facts.insert("userspace_architecture".to_owned(), Value::from(programs));
    }
    facts.insert("userspace_bits".to_owned(), Value::from(bits));
    facts.insert("machine".to_owned(), Value::from(machine));
}

/// Returns the version that the host's Python printed.
fn python_version(host: &HostTexts) -> Option<String> {
    let said = host.output("python");
    let version = said.lines().find_map(|line| line.strip_prefix("Python "))?;
    version.split_whitespace().next().map(ToOwned::to_owned)
}

/// `python` and `python_version`. Without Python on the host there are none.
pub(super) fn python(host: &HostTexts) -> Facts {
    let mut facts = Facts::new();
    let Some(version) = python_version(host) else { return facts };
    let output = host.output("python");
    let program = output.lines().next().unwrap_or_default();
    let numbers = version.split('.').map(|part| {
        let digits = part.find(|c: char| !c.is_ascii_digit()).unwrap_or(part.len());
        part.split_at(digits)
    });
    let mut parts = [0_u64; 3];
    let mut rest = "";
    for (into, (number, behind)) in parts.iter_mut().zip(numbers) {
        *into = number.parse().unwrap_or_default();
        rest = behind;
    }
    let [major, minor, micro] = parts;
    let (level, serial) = release_level(rest);
    let version_info = json!([major, minor, micro, level, serial]);
    let named = json!({"major": major, "minor": minor, "micro": micro, "releaselevel": level, "serial": serial});
    let python = json!({
        "version": named,
        "version_info": version_info,
        "executable": program,
        // Since 2.7.9, and in every Python 3 that is still in use.
        "has_sslcontext": major > 2 || (minor, micro) >= (7, 9),
        "type": "cpython",
    });
    facts.insert("python".to_owned(), python);
    facts.insert("discovered_interpreter_python".to_owned(), Value::from(program));
    facts.insert("python_version".to_owned(), Value::from(version));
    facts
}

/// Reads the end of a version, such as `rc1`.
fn release_level(text: &str) -> (&'static str, u64) {
    let known = [("a", "alpha"), ("b", "beta"), ("rc", "candidate")];
    let found = known.iter().find_map(|(short, level)| Some((*level, text.strip_prefix(short)?.parse().ok()?)));
    found.unwrap_or(("final", 0))
}

/// `user_id`, `user_dir`, `real_user_id` and others.
pub(super) fn user(host: &HostTexts) -> Facts {
    let mut facts = Facts::new();
    let said = host.output("user");
    // The file is enough where it has the user and comes first.
    let known = || host.file("/etc/passwd")?.lines().find(|line| line.split(':').nth(2) == effective_user(host));
    let line = said.lines().next().or_else(known).unwrap_or_default();
    let fields: Vec<&str> = line.split(':').collect();
    if let [name, _, uid, gid, gecos, home, shell] = fields.as_slice() {
        for (fact, value) in [("user_id", name), ("user_gecos", gecos), ("user_dir", home), ("user_shell", shell)] {
            facts.insert(fact.to_owned(), Value::from(*value));
        }
        put(&mut facts, "user_uid", uid.parse::<u32>().ok());
        put(&mut facts, "user_gid", gid.parse::<u32>().ok());
    }
    // The real ID comes first, then the effective one.
    for (line, fact) in [("Uid:", "user_id"), ("Gid:", "group_id")] {
        let ids = status(host, line).unwrap_or_default();
        let mut ids = ids.split_whitespace().map(|id| id.parse::<u32>().ok());
        put(&mut facts, &format!("real_{fact}"), ids.next().flatten());
        put(&mut facts, &format!("effective_{fact}"), ids.next().flatten());
    }
    facts
}

/// Returns the ID of the user that tasks run as.
fn effective_user(host: &HostTexts) -> Option<&str> {
    status(host, "Uid:")?.split_whitespace().nth(1)
}

/// Returns a line of the status of a process on the host, without its name.
pub(super) fn status<'t>(host: &'t HostTexts, name: &str) -> Option<&'t str> {
    host.file("/proc/self/status")?.lines().find_map(|line| line.strip_prefix(name)).map(str::trim)
}

/// `env`: the environment that commands of tasks have.
pub(super) fn environment(host: &HostTexts) -> Facts {
    let variables = host.bytes("environment").split(|byte| *byte == 0).map(String::from_utf8_lossy);
    let pair = |text: std::borrow::Cow<'_, str>| {
        text.split_once('=').map(|(name, value)| (name.to_owned(), Value::from(value)))
    };
    let mut env: Map<String, Value> = variables.filter_map(pair).collect();
    if let Some(path) = env.shift_remove("QUORATE_PATH") {
        env.insert("PATH".to_owned(), path);
    }
    Facts::from_iter([("env".to_owned(), Value::Object(env))])
}

/// `date_time`: the host's clock.
pub(super) fn date_time(host: &HostTexts) -> Facts {
    let said = host.output("clock");
    let parts: Vec<&str> = said.split_whitespace().collect();
    let [year, month, day, weekday, number, week, hour, minute, second, epoch, zone, offset, rest @ ..] =
        parts.as_slice()
    else {
        return Facts::new();
    };
    // The `date` of BusyBox may not know nanoseconds.
    let nanoseconds = rest.first().filter(|text| text.len() == 9 && text.bytes().all(|b| b.is_ascii_digit()));
    let micro = nanoseconds.and_then(|text| text.get(..6)).unwrap_or("000000");
    let date = format!("{year}-{month}-{day}");
    let time = format!("{hour}:{minute}:{second}");
    let short = format!("{year}{month}{day}T{hour}{minute}{second}");
    let utc = epoch.parse().ok().and_then(|epoch| jiff::Timestamp::from_second(epoch).ok());
    let utc = utc.map(|at| at.strftime("%Y-%m-%dT%H:%M:%S").to_string()).unwrap_or_default();
    let rule = host.file("/etc/localtime").and_then(|text| text.lines().next_back());
    let of_summer = rule.and_then(summer_zone).unwrap_or_else(|| (*zone).to_owned());
    let date_time = json!({
        "year": year, "month": month, "day": day, "hour": hour, "minute": minute, "second": second,
        "weekday": weekday, "weekday_number": number, "weeknumber": week,
        "epoch": epoch, "epoch_int": epoch, "date": date, "time": time,
        "iso8601": format!("{utc}Z"), "iso8601_micro": format!("{utc}.{micro}Z"),
        "iso8601_basic": format!("{short}{micro}"), "iso8601_basic_short": short,
        "tz": zone, "tz_dst": of_summer, "tz_offset": offset,
    });
    Facts::from_iter([("date_time".to_owned(), date_time)])
}

/// Returns the name of summer time, or of the only time, in a zone's rule at the end of a zone file: `CET-1CEST,M3.5.0,M10.5.0/3`.
fn summer_zone(rule: &str) -> Option<String> {
    let mut names = Vec::new();
    let mut rest = rule.split(',').next().filter(|rule| rule.bytes().all(|byte| byte.is_ascii_graphic()))?;
    while !rest.is_empty() {
        let (name, behind) = match rest.strip_prefix('<') {
            Some(quoted) => quoted.split_once('>')?,
            None => rest.split_at(rest.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(rest.len())),
        };
        if name.is_empty() {
            return None;
        }
        names.push(name);
        rest = behind.trim_start_matches(|c: char| c.is_ascii_digit() || matches!(c, '+' | '-' | ':'));
    }
    names.last().map(|name| (*name).to_owned())
}

/// `is_chroot`.
pub(super) fn chroot(host: &HostTexts) -> Facts {
    Facts::from_iter([("is_chroot".to_owned(), Value::from(host.has("chroot")))])
}

/// `loadavg`: the load of the last minutes.
pub(super) fn load(host: &HostTexts) -> Facts {
    let mut loads =
        host.file("/proc/loadavg").unwrap_or_default().split_whitespace().map(|load| load.parse::<f64>().ok());
    let (Some(Some(one)), Some(Some(five)), Some(Some(fifteen))) = (loads.next(), loads.next(), loads.next()) else {
        return Facts::new();
    };
    Facts::from_iter([("loadavg".to_owned(), json!({"1m": one, "5m": five, "15m": fifteen}))])
}

/// Returns the name of a service that the first process runs, if it can be known.
pub(super) fn first_process(host: &HostTexts) -> Option<&str> {
    host.file("/proc/1/comm").map(last_of)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_come_from_the_kernel_and_the_resolver() {
        let host = |node: &str, names: &str| {
            let files = [("/proc/sys/kernel/hostname", node), ("/proc/sys/kernel/ostype", "Linux")];
            platform(&HostTexts::made(&files, &[("names", names), ("machine", "x86_64\n"), ("bits", "64\n")]))
        };
        let facts = host("web1", "10.0.0.5       web1.example.com web1\n");
        let expected =
            [("hostname", "web1"), ("nodename", "web1"), ("fqdn", "web1.example.com"), ("domain", "example.com")];
        for (name, value) in expected.into_iter().chain([("system", "Linux"), ("userspace_bits", "64")]) {
            assert_eq!(facts[name], value, "{name}");
        }
        let hosts = "fd00::9 other\n10.0.0.5 web1 # web1.example.org\n10.0.0.6\tweb1.example.net web1\n10.0.0.7 web10.example.com\n";
        let files = [("/proc/sys/kernel/hostname", "web1"), ("/etc/hosts", hosts)];
        assert_eq!(platform(&HostTexts::made(&files, &[]))["fqdn"], "web1.example.net");
        let facts = host("web1.example.com", "");
        assert_eq!((&facts["hostname"], &facts["domain"]), (&json!("web1"), &json!("example.com")));
        let facts = host("vm", "127.0.0.1       localhost.localdomain vm\n");
        assert_eq!((&facts["fqdn"], &facts["domain"]), (&json!("vm"), &json!("")));
    }

    #[test]
    fn the_version_of_python_is_split() {
        let of = |said: &str| python(&HostTexts::made(&[], &[("python", said)]));
        let facts = of("/usr/bin/python3\nPython 3.11.2\n");
        assert_eq!(facts["python"]["version_info"], json!([3, 11, 2, "final", 0]));
        assert_eq!(
            (&facts["python"]["executable"], &facts["python_version"]),
            (&json!("/usr/bin/python3"), &json!("3.11.2"))
        );
        assert_eq!(
            of("/usr/bin/python3\nPython 3.13.0rc2\n")["python"]["version_info"],
            json!([3, 13, 0, "candidate", 2])
        );
        assert_eq!(of("/usr/bin/python\nPython 2.7.5\n")["python"]["has_sslcontext"], false);
        assert!(of("").is_empty());
    }

    #[test]
    fn the_clock_is_told_in_all_its_forms() {
        let clock = "2025 07 19 Saturday 6 28 09 40 33 1752910833 CEST +0200 994406123\n";
        let zone = "TZif2\0\0LMT\0CEST\0CET\n\0\nCET-1CEST,M3.5.0,M10.5.0/3\n";
        let host = HostTexts::made(&[("/etc/localtime", zone)], &[("clock", clock)]);
        let facts = date_time(&host);
        for (name, value) in [
            ("iso8601", "2025-07-19T07:40:33Z"),
            ("iso8601_micro", "2025-07-19T07:40:33.994406Z"),
            ("iso8601_basic", "20250719T094033994406"),
            ("tz_dst", "CEST"),
            ("weekday_number", "6"),
            ("date", "2025-07-19"),
        ] {
            assert_eq!(facts["date_time"][name], value, "{name}");
        }
        for (rule, name) in
            [("UTC0", "UTC"), ("<+03>-3", "+03"), ("EST5EDT,M3.2.0,M11.1.0", "EDT"), ("NZST-12NZDT,M9.5.0", "NZDT")]
        {
            assert_eq!(summer_zone(rule).as_deref(), Some(name));
        }
    }

    #[test]
    fn the_user_is_the_one_that_tasks_run_as() {
        let status = "Name:\tgrep\nUid:\t1000\t0\t0\t0\nGid:\t1000\t0\t0\t0\n";
        let host = HostTexts::made(&[("/proc/self/status", status)], &[("user", "root:x:0:0:root:/root:/bin/bash\n")]);
        let facts = user(&host);
        assert_eq!(
            (&facts["user_id"], &facts["user_uid"], &facts["user_dir"]),
            (&json!("root"), &json!(0), &json!("/root"))
        );
        assert_eq!((&facts["real_user_id"], &facts["effective_group_id"]), (&json!(1000), &json!(0)));
        let accounts = "web:x:7:0:for web1:/:\nroot:x:0:0:root:/root:/bin/bash\n";
        let host = HostTexts::made(&[("/proc/self/status", status), ("/etc/passwd", accounts)], &[]);
        assert_eq!(user(&host)["user_id"], "root");
    }

    #[test]
    fn variables_may_hold_line_feeds() {
        let facts = environment(&HostTexts::made(&[], &[("environment", "HOME=/root\0A=b\nc=d\0")]));
        assert_eq!(facts["env"], json!({"HOME": "/root", "A": "b\nc=d"}));
    }

    #[test]
    fn the_path_is_that_of_an_operators_commands() {
        let facts = environment(&HostTexts::made(&[], &[("environment", "PATH=/sbin\0QUORATE_PATH=/own\0")]));
        assert_eq!(facts["env"], json!({"PATH": "/own"}));
    }
}
