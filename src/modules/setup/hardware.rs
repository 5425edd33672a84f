//! Facts about processors, memory and the machine's maker.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::platform::status;
use super::texts::{Facts, HostTexts, put};

/// The value of a text that the machine's firmware does not have, or that only root may read.
const NONE: &str = "NA";

/// The texts of the firmware: their file, and the name of their fact.
const FIRMWARE: &[(&str, &str)] = &[
    ("bios_date", "bios_date"),
    ("bios_vendor", "bios_vendor"),
    ("bios_version", "bios_version"),
    ("board_asset_tag", "board_asset_tag"),
    ("board_name", "board_name"),
    ("board_serial", "board_serial"),
    ("board_vendor", "board_vendor"),
    ("board_version", "board_version"),
    ("chassis_asset_tag", "chassis_asset_tag"),
    ("chassis_serial", "chassis_serial"),
    ("chassis_vendor", "chassis_vendor"),
    ("chassis_version", "chassis_version"),
    ("product_name", "product_name"),
    ("product_serial", "product_serial"),
    ("product_uuid", "product_uuid"),
    ("product_version", "product_version"),
    ("sys_vendor", "system_vendor"),
];

/// The kinds of housings by their numbers (SMBIOS 3.7, 7.4.1).
static HOUSINGS: [&str; 37] = [
    "Unknown",
    "Other",
    "Unknown",
    "Desktop",
    "Low Profile Desktop",
    "Pizza Box",
    "Mini Tower",
    "Tower",
    "Portable",
    "Laptop",
    "Notebook",
    "Hand Held",
    "Docking Station",
    "All In One",
    "Sub Notebook",
    "Space-saving",
    "Lunch Box",
    "Main Server Chassis",
    "Expansion Chassis",
    "Sub Chassis",
    "Bus Expansion Chassis",
    "Peripheral Chassis",
    "RAID Chassis",
    "Rack Mount Chassis",
    "Sealed-case PC",
    "Multi-system",
    "CompactPCI",
    "AdvancedTCA",
    "Blade",
    "Blade Enclosure",
    "Tablet",
    "Convertible",
    "Detachable",
    "IoT Gateway",
    "Embedded PC",
    "Mini PC",
    "Stick PC",
];

/// `processor`, `processor_count`, `processor_vcpus` and others.
pub(super) fn processors(host: &HostTexts) -> Facts {
    let Some(text) = host.file("/proc/cpuinfo") else { return Facts::new() };
    let lines =
        || text.lines().filter_map(|line| line.split_once(':')).map(|(name, value)| (name.trim(), value.trim()));
    let named = ["processor", "Processor", "vendor_id", "model name", "cpu"];
    let listed: Vec<Value> =
        lines().filter(|(name, _)| named.contains(name)).map(|(_, value)| Value::from(value)).collect();
    let number =
        |wanted: &str| lines().find(|(name, _)| *name == wanted).and_then(|(_, value)| value.parse::<usize>().ok());
    let all = lines().filter(|(name, value)| *name == "processor" && value.parse::<usize>().is_ok()).count().max(1);
    let sockets = lines().filter(|(name, _)| *name == "physical id").map(|(_, id)| id).collect::<BTreeSet<_>>().len();
    // Machines without sockets, such as those with ARM, count each processor as one.
    let (count, cores) = if sockets == 0 { (all, 1) } else { (sockets, number("cpu cores").unwrap_or(1).max(1)) };
    let threads = if sockets == 0 { 1 } else { (number("siblings").unwrap_or(cores) / cores).max(1) };
    // The kernel's mask of the processors that a process may use: `ffffffff,0000000f`.
    let mask = status(host, "Cpus_allowed:").unwrap_or_default();
    let usable: u32 = mask.chars().filter_map(|digit| digit.to_digit(16)).map(u32::count_ones).sum();
    let mut facts = Facts::from_iter([("processor".to_owned(), Value::Array(listed))]);
    let numbers =
        [("count", count), ("cores", cores), ("threads_per_core", threads), ("vcpus", count * cores * threads)];
    for (name, number) in numbers {
        facts.insert(format!("processor_{name}"), Value::from(number));
    }
    let usable = if usable == 0 { Value::from(all) } else { Value::from(usable) };
    facts.insert("processor_nproc".to_owned(), usable);
    facts
}

/// `memtotal_mb`, `memory_mb`, `swaptotal_mb` and others.
pub(super) fn memory(host: &HostTexts) -> Facts {
    let Some(text) = host.file("/proc/meminfo") else { return Facts::new() };
    // `MemTotal:        8152132 kB`
    let kilobytes = |name: &str| -> u64 {
        let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
        line.and_then(|rest| rest.split_whitespace().next()?.parse().ok()).unwrap_or(0)
    };
    let megabytes = |name: &str| kilobytes(name) / 1024;
    let total = megabytes("MemTotal");
    let free = megabytes("MemFree");
    let swap = megabytes("SwapTotal");
    let swap_free = megabytes("SwapFree");
    let without_caches = (kilobytes("MemFree") + kilobytes("Cached") + kilobytes("Buffers")) / 1024;
    let memory = json!({
        "real": {"total": total, "used": total.saturating_sub(free), "free": free},
        "nocache": {"free": without_caches, "used": total.saturating_sub(without_caches)},
        "swap": {"total": swap, "free": swap_free, "used": swap.saturating_sub(swap_free), "cached": megabytes("SwapCached")},
    });
    let mut facts = Facts::from_iter([("memory_mb".to_owned(), memory)]);
    for (name, value) in
        [("memtotal_mb", total), ("memfree_mb", free), ("swaptotal_mb", swap), ("swapfree_mb", swap_free)]
    {
        facts.insert(name.to_owned(), Value::from(value));
    }
    facts
}

/// `product_name`, `system_vendor`, `form_factor` and other texts of the firmware, and `uptime_seconds`.
pub(super) fn machine(host: &HostTexts) -> Facts {
    let mut facts = Facts::new();
    let text = |file: &str| host.file(&format!("/sys/class/dmi/id/{file}"));
    for (file, fact) in FIRMWARE {
        facts.insert((*fact).to_owned(), Value::from(text(file).unwrap_or(NONE)));
    }
    let housing = text("chassis_type").and_then(|number| HOUSINGS.get(number.parse::<usize>().ok()?));
    facts.insert("form_factor".to_owned(), Value::from(*housing.unwrap_or(&NONE)));
    let seconds = host.file("/proc/uptime").and_then(|text| text.split(['.', ' ']).next()?.parse::<u64>().ok());
    put(&mut facts, "uptime_seconds", seconds);
    facts
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cpu(number: usize, socket: usize) -> String {
        format!(
            "processor\t: {number}\nvendor_id\t: GenuineIntel\nmodel name\t: Xeon\nphysical id\t: {socket}\nsiblings\t: 4\ncpu cores\t: 2\n"
        )
    }

    #[test]
    fn processors_are_counted_by_sockets_cores_and_threads() {
        let text: String = (0..8).map(|number| cpu(number, number / 4)).collect();
        let host = HostTexts::made(&[("/proc/cpuinfo", &text), ("/proc/self/status", "Cpus_allowed:\t3f")], &[]);
        let facts = processors(&host);
        let numbers =
            ["count", "cores", "threads_per_core", "vcpus", "nproc"].map(|name| &facts[&format!("processor_{name}")]);
        assert_eq!(numbers, [&json!(2), &json!(2), &json!(2), &json!(8), &json!(6)]);
        assert_eq!(facts["processor"].as_array().unwrap()[..3], [json!("0"), json!("GenuineIntel"), json!("Xeon")]);
        let arm = "processor\t: 0\nprocessor\t: 1\n";
        let facts = processors(&HostTexts::made(&[("/proc/cpuinfo", arm)], &[]));
        assert_eq!((&facts["processor_count"], &facts["processor_vcpus"]), (&json!(2), &json!(2)));
    }

    #[test]
    fn memory_is_in_megabytes() {
        let text = "MemTotal:         788000 kB\nMemFree:          144384 kB\nBuffers:            1024 kB\nCached:           417792 kB\n\
                    SwapCached:         1024 kB\nSwapTotal:       2097148 kB\nSwapFree:        2088956 kB\n";
        let facts = memory(&HostTexts::made(&[("/proc/meminfo", text)], &[]));
        assert_eq!((&facts["memtotal_mb"], &facts["swaptotal_mb"]), (&json!(769), &json!(2047)));
        let expected = json!({
            "real": {"total": 769, "used": 628, "free": 141}, "nocache": {"free": 550, "used": 219},
            "swap": {"total": 2047, "free": 2039, "used": 8, "cached": 1},
        });
        assert_eq!(facts["memory_mb"], expected);
    }

    #[test]
    fn the_firmware_names_the_machine() {
        let files = [
            ("/sys/class/dmi/id/chassis_type", "23"),
            ("/sys/class/dmi/id/sys_vendor", "Dell Inc."),
            ("/proc/uptime", "5453.71 9000.10"),
        ];
        let facts = machine(&HostTexts::made(&files, &[]));
        assert_eq!(
            (&facts["form_factor"], &facts["system_vendor"]),
            (&json!("Rack Mount Chassis"), &json!("Dell Inc."))
        );
        assert_eq!((&facts["product_name"], &facts["uptime_seconds"]), (&json!("NA"), &json!(5453)));
    }
}
