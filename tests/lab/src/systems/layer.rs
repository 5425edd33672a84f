//! The hosts' file system with a system's packages: a layer over the lab's root file system, made once.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use super::{Service, System};
use crate::act::{ActError, ROOT, at, feed, run, run_command, write};
use crate::cache;
use crate::rootfs::{self, Os};

/// Runs a command in an overlay whose changes are kept. The cases of `tests/systems.rs` use it, too.
const IN_LAYER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../cases/recorder/system.sh");

/// Installs packages without starting their services, and leaves no lists of packages behind.
const INSTALL: &str = include_str!("install.sh");

/// Installs what this machine lacks.
const SETUP: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scripts/setup");

/// Maven's own way to copy what a project depends on.
const COPY_LIBRARIES: &str = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies";

/// Each step takes 10 to 20 s if the registries are near.
const INSTALLING: Duration = Duration::from_secs(1200);

/// Returns the `lowerdir` of the hosts' root overlay: the topmost folder first. What is missing in the cache is made.
///
/// # Errors
/// The packages cannot be installed, or the cache cannot be written.
pub(crate) fn layers(system: System, os: Os) -> Result<String, ActError> {
    let base = rootfs::of(os)?;
    let Some(service) = system.service() else {
        return Ok(base.display().to_string());
    };
    // What was made from other packages, or by another script, is not used.
    let (packages, libraries) = (service.packages().join(" "), service.libraries().unwrap_or_default());
    let account = service.account().unwrap_or_default();
    let made_from = format!("{}\n{packages}\n{INSTALL}\n{libraries}{account}", base.display());
    let name = cache::named(system.name(), &made_from);
    let layer = cache::folder(&name, |folder| make(&base, folder, system.name(), service))?;
    Ok(format!("{}:{}", layer.join("upper").display(), base.display()))
}

fn make(base: &Path, folder: &Path, name: &str, service: &dyn Service) -> Result<(), ActError> {
    let mut command = Command::new(IN_LAYER);
    command.arg(base).arg(folder).args(["sh", "-euc", INSTALL, "install.sh"]);
    command
        .args(service.packages())
        .env("BIND", "/etc/resolv.conf /etc/hosts")
        .env("DEBIAN_FRONTEND", "noninteractive");
    command.env("ACCOUNT", service.account().unwrap_or_default());
    run_command(command, "", INSTALLING)?;
    // It becomes the hosts' root folder.
    let upper = folder.join("upper");
    fs::set_permissions(&upper, fs::Permissions::from_mode(0o755)).map_err(at("change the mode of", &upper))?;
    service
        .libraries()
        .map_or(Ok(()), |project| add_libraries(project, &upper.join("opt").join(name).join("libs"), folder))
}

/// Copies the libraries that a Maven project depends on. Nothing is kept in the home of the user who runs the lab.
fn add_libraries(project: &str, to: &Path, folder: &Path) -> Result<(), ActError> {
    // Only this needs Maven, so it is not installed for everybody.
    if run("mvn", &["--version"]).is_err() {
        feed(SETUP, &["maven"], "", INSTALLING)?;
    }
    let scratch = folder.join("maven");
    let file = scratch.join("pom.xml");
    write(&file, project, 0o644, ROOT)?;
    let mut maven = Command::new("mvn");
    maven.args(["--quiet", "--batch-mode", "--strict-checksums", "--file"]).arg(&file).arg(COPY_LIBRARIES);
    maven.arg(format!("-Dmaven.repo.local={}", scratch.join("fetched").display()));
    maven.arg("-DincludeScope=runtime").arg(format!("-DoutputDirectory={}", to.display()));
    run_command(maven, "", INSTALLING)?;
    fs::remove_dir_all(&scratch).map_err(at("remove", &scratch))
}
