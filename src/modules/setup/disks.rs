//! Facts about block devices: their sizes, partitions and links, and the volumes of LVM.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::texts::{Facts, HostTexts, last_of, put};

/// The folder of the block devices.
const BLOCK: &str = "/sys/block/";

/// The folder with links to all block devices and their partitions.
const CLASS: &str = "/sys/class/block/";

/// The kinds of links to a device: their name here, and their folder.
const LINKS: [(&str, &str); 3] =
    [("ids", "/dev/disk/by-id/"), ("uuids", "/dev/disk/by-uuid/"), ("labels", "/dev/disk/by-label/")];

/// By kind, the names that lead to each device, such as `sda1`.
type Links<'t> = BTreeMap<&'static str, BTreeMap<&'t str, BTreeSet<&'t str>>>;

fn links(host: &HostTexts) -> Links<'_> {
    let mut all = Links::new();
    for (kind, folder) in LINKS {
        let of_kind = all.entry(kind).or_default();
        for (name, target) in host.links_in(folder) {
            of_kind.entry(last_of(target)).or_default().insert(name);
        }
    }
    let masters = all.entry("masters").or_default();
    for device in host.names_in(BLOCK) {
        for (part, _) in host.links_in(&format!("{BLOCK}{device}/slaves/")) {
            masters.entry(part).or_default().insert(device);
        }
    }
    all
}

/// Returns the UUID of the file system on a device.
pub(super) fn identifier_of<'t>(host: &'t HostTexts, device: &str) -> Option<&'t str> {
    // `/dev/mapper/root` is known to the kernel as `dm-0`.
    let mapped = device.strip_prefix("/dev/mapper/").and_then(|name| {
        host.names_in(BLOCK).into_iter().find(|disk| host.file(&format!("{BLOCK}{disk}/dm/name")) == Some(name))
    });
    let name = mapped.unwrap_or_else(|| last_of(device));
    host.links_in("/dev/disk/by-uuid/").into_iter().find(|(_, target)| last_of(target) == name).map(|(uuid, _)| uuid)
}

/// `devices`, `device_links` and `lvm`.
pub(super) fn disks(host: &HostTexts) -> Facts {
    let links = links(host);
    let controllers = host.output("pci");
    let devices: Map<String, Value> = host
        .names_in(BLOCK)
        .into_iter()
        .map(|name| (name.to_owned(), Value::Object(device(host, name, &links, &controllers))))
        .collect();
    let mut facts = Facts::from_iter([("devices".to_owned(), Value::Object(devices))]);
    facts.insert("device_links".to_owned(), json!(links));
    facts.insert("lvm".to_owned(), volumes(host));
    facts
}

fn device(host: &HostTexts, name: &str, links: &Links<'_>, controllers: &str) -> Map<String, Value> {
    let sectors = attribute(host, name, "size").unwrap_or("0");
    let mut facts = Map::new();
    for part in ["vendor", "model", "sas_address", "sas_device_handle"] {
        facts.insert(part.to_owned(), Value::from(attribute(host, name, &format!("device/{part}"))));
    }
    let scheduler = attribute(host, name, "queue/scheduler").unwrap_or_default();
    let scheduler = scheduler.split_once('[').and_then(|(_, rest)| rest.split(']').next()).unwrap_or_default();
    let named = json!({
        "virtual": 1,
        "links": links_of(name, links),
        "removable": attribute(host, name, "removable"),
        "support_discard": attribute(host, name, "queue/discard_granularity"),
        "partitions": partitions(host, name, links),
        "rotational": attribute(host, name, "queue/rotational"),
        "scheduler_mode": scheduler,
        "sectors": sectors,
        "sectorsize": attribute(host, name, "queue/logical_block_size").unwrap_or("512"),
        "size": size(sectors),
        "host": controller(host.link(&format!("{CLASS}{name}")).unwrap_or_default(), controllers),
        "holders": holders(host, name, links),
    });
    facts.extend(named.as_object().cloned().unwrap_or_default());
    put(&mut facts, "serial", serial(host, name).filter(|serial| !serial.is_empty()));
    let ids = links.get("ids").and_then(|names| names.get(name));
    put(&mut facts, "wwn", ids.and_then(|ids| ids.iter().find_map(|id| id.strip_prefix("wwn-"))));
    facts
}

/// Returns the text of a file in a device's folder.
fn attribute<'h>(host: &'h HostTexts, device: &str, file: &str) -> Option<&'h str> {
    host.file(&format!("{BLOCK}{device}/{file}"))
}

fn partitions(host: &HostTexts, name: &str, links: &Links<'_>) -> Map<String, Value> {
    let mut partitions = Map::new();
    for (part, target) in host.links_in(CLASS) {
        // The folder of a partition is in that of its device.
        if target.rsplit('/').nth(1) != Some(name) {
            continue;
        }
        let Some(start) = host.file(&format!("{CLASS}{part}/start")) else { continue };
        let Some(sectors) = host.file(&format!("{CLASS}{part}/size")) else { continue };
        let partition = json!({
            "start": start, "sectors": sectors, "sectorsize": 512, "size": size(sectors), "links": links_of(part, links),
            "uuid": links.get("uuids").and_then(|names| names.get(part)?.first()), "holders": holders(host, part, links),
        });
        partitions.insert(part.to_owned(), partition);
    }
    partitions
}

fn links_of(device: &str, links: &Links<'_>) -> Value {
    links.iter().map(|(kind, names)| (*kind, json!(names.get(device).cloned().unwrap_or_default()))).collect()
}

fn serial(host: &HostTexts, name: &str) -> Option<String> {
    if let Some(serial) = attribute(host, name, "serial").or_else(|| attribute(host, name, "device/serial")) {
        return Some(serial.trim().to_owned());
    }
    // The page with the serial number of a SCSI disk begins with four bytes about itself.
    let page = attribute(host, name, "device/vpd_pg80")?;
    Some(page.chars().skip(4).collect::<String>().trim().to_owned())
}

/// Returns the names of the mapped devices that use a device.
fn holders(host: &HostTexts, device: &str, links: &Links<'_>) -> Vec<String> {
    let masters = links.get("masters").and_then(|masters| masters.get(device));
    let name = |master: &&str| host.file(&format!("{BLOCK}{master}/dm/name")).unwrap_or(master).to_owned();
    masters.into_iter().flatten().filter(|master| master.starts_with("dm-")).map(name).collect()
}

/// Returns what lspci says about the controller of a device: the last one on the way to it.
fn controller(path: &str, controllers: &str) -> String {
    let of = |part: &str| controllers.lines().find_map(|line| line.strip_prefix(part)?.strip_prefix(' '));
    path.rsplit('/').filter(|part| part.contains(':')).find_map(of).unwrap_or_default().to_owned()
}

/// Returns a size for people: `125.00 GB`.
fn size(sectors: &str) -> String {
    const UNITS: [&str; 7] = ["Bytes", "KB", "MB", "GB", "TB", "PB", "EB"];
    let bytes = sectors.parse::<u128>().unwrap_or(0) * 512;
    let mut unit = 0;
    while unit + 1 < UNITS.len() && bytes >> (10 * (unit + 1)) > 0 {
        unit += 1;
    }
    let hundredths = (bytes * 100 + (1 << (10 * unit) >> 1)) >> (10 * unit);
    format!("{}.{:02} {}", hundredths / 100, hundredths % 100, UNITS.get(unit).copied().unwrap_or_default())
}

/// The volume groups, logical and physical volumes of LVM; only root can list them.
fn volumes(host: &HostTexts) -> Value {
    if !host.ran("vgs") && !host.ran("novolumes") {
        return Value::from("N/A");
    }
    let table = |section: &str, names: &[&str]| -> Map<String, Value> {
        let output = host.output(section);
        let row = |line: &str| {
            let mut fields = line.trim().split(',');
            let key = fields.next()?.to_owned();
            let row = names.iter().zip(fields).map(|(name, field)| ((*name).to_owned(), Value::from(field)));
            Some((key, Value::Object(row.collect())))
        };
        output.lines().filter(|line| !line.trim().is_empty()).filter_map(row).collect()
    };
    json!({
        "vgs": table("vgs", &["num_pvs", "num_lvs", "size_g", "free_g"]),
        "lvs": table("lvs", &["vg", "size_g"]),
        "pvs": table("pvs", &["vg", "size_g", "free_g"]),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILES: &[(&str, &str)] = &[
        ("/sys/block/sda/size", "268435456"),
        ("/sys/block/sda/removable", "0"),
        ("/sys/block/sda/device/vendor", "ATA     "),
        ("/sys/block/sda/device/vpd_pg80", "\0\u{80}\0\u{10}VB26521598"),
        ("/sys/block/sda/queue/scheduler", "none [mq-deadline] kyber"),
        ("/sys/block/sda/queue/logical_block_size", "512"),
        ("/sys/class/block/sda1/start", "2048"),
        ("/sys/class/block/sda1/size", "2097152"),
        ("/sys/block/dm-0/size", "0"),
        ("/sys/block/dm-0/dm/name", "cs-root"),
    ];

    fn host(outputs: &[(&str, &str)]) -> HostTexts {
        let link = |path: &str, target: &str| format!("lrwxrwxrwx 1 0 0 9 Dec 21 13:17 {path} -> {target}\n");
        let disk = "../../devices/pci0000:00/0000:00:0d.0/ata3/host2/target2:0:0/2:0:0:0/block";
        let links = link("/sys/class/block/sda", &format!("{disk}/sda"))
            + &link("/sys/class/block/sda1", &format!("{disk}/sda/sda1"))
            + &link("/sys/block/dm-0/slaves/sda1", "../../../../pci0000:00/sda1")
            + &link("/dev/disk/by-id/wwn-0x6c81", "../../sda")
            + &link("/dev/disk/by-uuid/42ba", "../../dm-0")
            + &link("/dev/disk/by-uuid/81ff", "../../sda1")
            + &link("/dev/disk/by-label/boot", "../../sda1");
        HostTexts::made(FILES, &[[("links", links.as_str())].as_slice(), outputs].concat())
    }

    #[test]
    fn a_disk_has_partitions_links_and_a_controller() {
        let facts = disks(&host(&[("pci", "0000:00:0d.0 SATA controller: Intel Corporation 82801HM\n")]));
        let disk = &facts["devices"]["sda"];
        for (name, value) in [
            ("size", json!("128.00 GB")),
            ("vendor", json!("ATA")),
            ("model", json!(null)),
            ("serial", json!("VB26521598")),
            ("wwn", json!("0x6c81")),
            ("scheduler_mode", json!("mq-deadline")),
            ("host", json!("SATA controller: Intel Corporation 82801HM")),
        ] {
            assert_eq!(disk[name], value, "{name}");
        }
        let partition = json!({
            "start": "2048", "sectors": "2097152", "sectorsize": 512, "size": "1.00 GB", "uuid": "81ff", "holders": ["cs-root"],
            "links": {"ids": [], "uuids": ["81ff"], "labels": ["boot"], "masters": ["dm-0"]},
        });
        assert_eq!(disk["partitions"], json!({"sda1": partition}));
        assert_eq!(facts["device_links"]["masters"], json!({"sda1": ["dm-0"]}));
        assert_eq!(facts["lvm"], "N/A");
        assert_eq!(identifier_of(&host(&[]), "/dev/mapper/cs-root"), Some("42ba"));
        assert_eq!(identifier_of(&host(&[]), "/dev/sda1"), Some("81ff"));
    }

    #[test]
    fn volumes_are_listed_by_name() {
        let outputs =
            [("vgs", "  cs,1,2,127.00,0\n"), ("lvs", "  root,cs,125.00\n"), ("pvs", "  /dev/sda2,cs,127.00,0\n")];
        let facts = disks(&host(&outputs));
        let expected = json!({
            "vgs": {"cs": {"num_pvs": "1", "num_lvs": "2", "size_g": "127.00", "free_g": "0"}},
            "lvs": {"root": {"vg": "cs", "size_g": "125.00"}},
            "pvs": {"/dev/sda2": {"vg": "cs", "size_g": "127.00", "free_g": "0"}},
        });
        assert_eq!(facts["lvm"], expected);
        assert_eq!(disks(&host(&[("novolumes", "")]))["lvm"], json!({"vgs": {}, "lvs": {}, "pvs": {}}));
    }

    #[test]
    fn sizes_have_two_digits_behind_the_point() {
        for (sectors, shown) in [
            ("0", "0.00 Bytes"),
            ("1", "512.00 Bytes"),
            ("2", "1.00 KB"),
            ("178152", "86.99 MB"),
            ("5258944512", "2.45 TB"),
        ] {
            assert_eq!(size(sectors), shown);
        }
    }
}
