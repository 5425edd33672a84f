//! `etcd_install`: sets etcd up on a host that has none: programs, user, folders, options and unit. It does not start it.

use std::collections::BTreeMap;
use std::path::Path;

use semver::Version;
use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, Row, Shape};
use crate::etcd_rules::{self, option_of_variable, since, variable_of_option};
use crate::events::{Fault, Kind};
use crate::remote::{Attributes, Change, RemotePath, UnitAction};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::host::facts::machine;
use super::host::tool::programs;
use super::host::unit::{remember, unit_name};
use super::release::versions::version_argument;
use super::release::{self, Binary, Origin, take};
use super::stage::is_there;
use super::{BINARY, BINARY_SHA256, ORIGIN, RELEASES, UNIT, VERSION};

mod certificates;

use certificates::Certificates;
pub(super) use certificates::{AUTHORITY, CERTIFICATE};

/// The row of `etcd_install` in the table of modules.
pub(crate) const ROW: Row = Row {
    arguments: &[
        VERSION,
        RELEASES,
        BINARY,
        BINARY_SHA256,
        UNIT,
        Argument::new(
            "options",
            Shape::Mapping,
            "etcd's options and their values, such as `name` and `initial-cluster`; they are written to /etc/default/etcd",
        )
        .required(),
        Argument::new(
            "certificates",
            Shape::Path,
            "a folder on the control machine with `ca.crt`, and `HOST.crt` and `HOST.key` for each host",
        ),
    ],
    one_of: ORIGIN,
    returns: &[("unit", "the unit that starts etcd"), ("data_dir", "the data directory")],
    preflight_local: Some(release::on_paper),
    module: Some(&EtcdInstall),
    ..crate::etcd::must_succeed("etcd_install", "sets up etcd on a host that does not have it, without starting it")
};

const PROGRAMS: &str = "/usr/local/bin";
const OPTIONS: &str = "/etc/default/etcd";
const UNITS: &str = "/etc/systemd/system";
const DATA: &str = "/var/lib/etcd";
/// The system user that etcd runs as.
const USER: &str = "etcd";

/// `$1` is the user, `$2` the data directory. Creates the user if there is none.
const ACCOUNT: &str = r#"
getent passwd "$1" >/dev/null && exit 0
getent group "$1" >/dev/null || groupadd --system -- "$1" || exit 1
shell=/usr/sbin/nologin; [ -x "$shell" ] || shell=/bin/false
useradd --system --gid "$1" --home-dir "$2" --no-create-home --shell "$shell" -- "$1"
"#;

/// `$1` is the data directory. Prints what stands against a new member there.
const EMPTY: &str = r#"
[ -z "$(ls -A -- "$1" 2>/dev/null | grep -vx 'lost+found')" ] || { echo "there is data in $1"; exit 0; }
for process in /proc/[0-9]*; do
    case $(readlink "$process/exe" 2>/dev/null) in */etcd | */etcd' (deleted)') echo "process ${process#/proc/} is etcd"; exit 0 ;; esac
done
"#;

struct EtcdInstall;

impl Module for EtcdInstall {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { install(&call).await })
    }
}

/// A text file of the new member.
struct File {
    path: RemotePath,
    text: String,
    attributes: Attributes,
}

impl File {
    fn new(path: &str, text: String, owner: &str, mode: u32) -> Self {
        let owner = Some(owner.to_owned());
        let attributes = Attributes { mode: Some(mode), group: owner.clone(), owner };
        Self { path: RemotePath::root().join(path.trim_start_matches('/')), text, attributes }
    }

    async fn is_there(&self, call: &Call<'_>) -> Result<bool, Failure> {
        match call.probe.stat(&self.path, true).await? {
            Some(stat) if stat.kind == "file" => {
                Ok(call.probe.sha256(&self.path).await? == release::sha256(self.text.as_bytes()))
            }
            _ => Ok(false),
        }
    }
}

async fn install(call: &Call<'_>) -> Result<Outcome, Failure> {
    let version = version_argument(call)?;
    let mut options = options(call)?;
    let certificates = match call.text("certificates") {
        Some(folder) => Some(Certificates::read(call, Path::new(folder), &options).await?),
        None => None,
    };
    if certificates.is_some() {
        options.extend(Certificates::options(&version));
    }
    let data = options.entry("data-dir".to_owned()).or_insert_with(|| DATA.to_owned()).clone();
    let machine = machine(call.fleet, &call.probe).await?;
    if let Some(arch) = etcd_rules::wants_arch(&machine, &version) {
        options.insert("unsupported-arch".to_owned(), arch.to_owned());
    }
    let unit = unit_name(super::unit_of(call));
    if unit.contains('/') {
        return Err(Failure::new(Fault::Input, format!("unit: `{unit}` is not a valid unit name")));
    }
    remember(call.fleet, call.host, &unit);
    let mut files = vec![
        File::new(OPTIONS, environment(&options), "root", 0o644),
        File::new(&format!("{UNITS}/{unit}"), unit_text(&version), "root", 0o644),
    ];
    files.extend(certificates.map(Certificates::files).unwrap_or_default());
    let mut missing = Vec::new();
    for file in files {
        if !file.is_there(call).await? {
            missing.push(file);
        }
    }
    let result = Map::from_iter([("unit".to_owned(), json!(unit)), ("data_dir".to_owned(), json!(data))]);
    // If all files are as they are to be, an earlier run has done this, and the member may run already.
    if !missing.is_empty() {
        must_be_empty(call, &data).await?;
    }
    let binaries = binaries(call, &version, &machine).await?;
    if missing.is_empty() && binaries.is_empty() {
        return Ok(Outcome { result, ..Outcome::default() });
    }
    let act = format!("set up etcd {version} with its data in {data}");
    let host = call.host.to_owned();
    let Some(change) = &call.change else {
        (call.say)(Kind::ActPlanned { host, act })?;
        return Ok(Outcome { changed: true, result, ..Outcome::default() });
    };
    (call.say)(Kind::ActBegins { host, act })?;
    put(call, change, &data, &binaries, &missing).await?;
    Ok(Outcome { changed: true, result, ..Outcome::default() })
}

/// Returns the options with their values as text, by their names.
fn options(call: &Call<'_>) -> Result<BTreeMap<String, String>, Failure> {
    let wrong = |what: String| Failure::new(Fault::Input, format!("options: {what}"));
    let given = call.args.get("options").and_then(Value::as_object).cloned().unwrap_or_default();
    let mut options = BTreeMap::new();
    for (name, value) in given {
        let name = name.trim_start_matches('-').to_owned();
        let text = match value {
            Value::String(text) => text,
            Value::Bool(_) | Value::Number(_) => value.to_string(),
            other => return Err(wrong(format!("`{name}` must be text, a number or a bool, not {other}"))),
        };
        if text.contains(['\n', '"', '\\']) || option_of_variable(&variable_of_option(&name)).as_deref() != Some(&name)
        {
            return Err(wrong(format!("`{name}` cannot be written to {OPTIONS}")));
        }
        options.insert(name, text);
    }
    if options.get("name").is_none_or(String::is_empty) {
        return Err(wrong("`name` is missing".to_owned()));
    }
    Ok(options)
}

/// The options as variables for systemd's `EnvironmentFile=`.
fn environment(options: &BTreeMap<String, String>) -> String {
    let lines = options.iter().map(|(name, value)| format!("{}=\"{value}\"\n", variable_of_option(name)));
    std::iter::once("# Options of etcd, written by quorate.\n".to_owned()).chain(lines).collect()
}

fn unit_text(version: &Version) -> String {
    let kind = if since::TELLS_SYSTEMD.holds(version) { "notify" } else { "simple" };
    format!(
        "# Written by quorate.\n[Unit]\nDescription=etcd\nDocumentation=https://etcd.io/docs/\nAfter=network-online.target\n\
         Wants=network-online.target\n\n[Service]\nType={kind}\nUser={USER}\nEnvironmentFile={OPTIONS}\nExecStart={PROGRAMS}/etcd\n\
         Restart=always\nRestartSec=5s\nTimeoutStartSec=infinity\nLimitNOFILE=65536\n\n[Install]\nWantedBy=multi-user.target\n"
    )
}

/// Refuses a host on which there is data or an etcd: this module never replaces a member.
async fn must_be_empty(call: &Call<'_>, data: &str) -> Result<(), Failure> {
    let looked = call.probe.script("look for an etcd", EMPTY, &[data], None).await?;
    let found = String::from_utf8_lossy(&looked.stdout).trim().to_owned();
    if found.is_empty() {
        return Ok(());
    }
    Err(refused(call.host, format!("{found}; a new member needs a host without etcd: nothing was changed")))
}

/// Returns the programs of the release that are not on the host yet. Another program of that name is refused.
async fn binaries(call: &Call<'_>, version: &Version, machine: &str) -> Result<Vec<(RemotePath, Binary)>, Failure> {
    let names = match Origin::from_call(call)? {
        Origin::Plain(..) => vec!["etcd"],
        Origin::Releases(_) => programs(version),
    };
    let mut missing = Vec::new();
    for name in names {
        let binary = take(call, Origin::from_call(call)?, name, version, machine).await?;
        let path = RemotePath::root().join(PROGRAMS.trim_start_matches('/')).join(name);
        if is_there(&call.probe, &path, &binary).await? {
            continue;
        }
        if call.probe.stat(&path, true).await?.is_some() {
            let what = format!("{path} is not the program of etcd {version}: remove it first, if nothing uses it");
            return Err(refused(call.host, what));
        }
        missing.push((path, binary));
    }
    Ok(missing)
}

async fn put(
    call: &Call<'_>,
    change: &Change,
    data: &str,
    binaries: &[(RemotePath, Binary)],
    files: &[File],
) -> Result<(), Failure> {
    let owned = |owner: &str, mode: u32| {
        let owner = Some(owner.to_owned());
        Attributes { mode: Some(mode), group: owner.clone(), owner }
    };
    let made = change.script("create the user etcd", ACCOUNT, &[USER, data], None).await?;
    if !made.success() {
        return Err(Failure::on(Fault::Failed, call.host, format!("create the user {USER}: {}", made.words())));
    }
    let folder = RemotePath::from_absolute(data);
    let folder =
        folder.ok_or_else(|| Failure::new(Fault::Input, format!("data-dir: `{data}` is not an absolute path")))?;
    change.mkdir(&folder, &owned(USER, 0o700), true).await?;
    change.set_attributes(&folder, &owned(USER, 0o700), false).await?;
    for (path, binary) in binaries {
        let file = tokio::fs::File::open(&binary.path).await;
        let file = file.map_err(|error| Failure::new(Fault::Disk, format!("{}: {error}", binary.path.display())))?;
        change.upload(path, file, binary.size, &binary.sha256, &owned("root", 0o755)).await?;
    }
    for file in files {
        change.mkdir(&file.path.parent(), &owned("root", 0o755), true).await?;
        change.write(&file.path, file.text.as_bytes(), &file.attributes).await?;
    }
    change.unit("etcd.service", UnitAction::DaemonReload, false).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_become_variables_of_a_unit_that_fits_the_release() {
        let options = BTreeMap::from([("name".to_owned(), "m1".to_owned()), ("data-dir".to_owned(), "/d".to_owned())]);
        assert_eq!(
            environment(&options),
            "# Options of etcd, written by quorate.\nETCD_DATA_DIR=\"/d\"\nETCD_NAME=\"m1\"\n"
        );
        assert!(unit_text(&Version::new(3, 5, 35)).contains("Type=notify\n"));
        assert!(unit_text(&Version::new(2, 1, 1)).contains("Type=simple\n"));
    }
}
