//! Installs package files.

use serde_json::Value;

use crate::events::{Cause, Fault};
use crate::packages::installer::failed;
use crate::remote::{Ran, RunOptions};
use crate::{Call, Failure, Outcome};

use super::command::Command;
use super::{done, run_command};

/// Prints the name and version of a package file, and the version that is installed.
const LOOK: &str = r#"
export LC_ALL=C
[ -f "$1" ] || { echo "no such file: $1" >&2; exit 1; }
name=$(dpkg-deb --field "$1" Package) && version=$(dpkg-deb --field "$1" Version) || exit 1
there=$(dpkg-query -W -f '${db:Status-Status} ${Version}\n' -- "$name" 2>/dev/null | sed -n 's/^installed //p')
printf '%s\n%s\n%s\n' "$name" "$version" "$there"
"#;

/// Prints the version of an installed package.
const INSTALLED: &str = r#"
LC_ALL=C dpkg-query -W -f '${db:Status-Status} ${Version}\n' -- "$1" 2>/dev/null | sed -n 's/^installed //p'
"#;

/// Downloads a file into a new folder and prints its path; apt's own user must be able to write there.
const DOWNLOAD: &str = r#"
dir=$(mktemp -d) && chmod 0755 "$dir" || exit 1
file=$dir/${1##*/}
/usr/lib/apt/apt-helper -o APT::Sandbox::User=root download-file "$1" "$file" >&2 || { rm -rf -- "$dir"; exit 1; }
printf '%s' "$file"
"#;

/// Installs the files that are not installed already, with everything that they depend on.
pub(super) async fn install(call: &Call<'_>, files: &str) -> Result<Outcome, Failure> {
    if call.text("state") != Some("present") {
        return Err(Failure::new(Fault::Failed, "deb only supports state=present"));
    }
    let mut wanted = Vec::new();
    let mut downloaded = Vec::new();
    for file in files.split(',') {
        if !file.contains("://") {
            if is_new(call, file).await? {
                wanted.push(file.to_owned());
            }
        } else if call.change.is_none() {
            // Nothing is downloaded in a check run, but the name of such a file says what is in it.
            if !named_version_is_there(call, file).await? {
                return Ok(Outcome { changed: true, ..Outcome::default() });
            }
        } else {
            let path = download(call, file).await?;
            downloaded.push(path.clone());
            if is_new(call, &path).await? {
                wanted.push(path);
            }
        }
    }
    let outcome = if wanted.is_empty() {
        let empty = ["stdout", "stderr"].map(|key| (key.to_owned(), Value::from("")));
        Ok(Outcome { result: empty.into_iter().collect(), ..Outcome::default() })
    } else {
        run_command(call, &Command::Files { files: &wanted }).await.map(|ran| done(call, &ran, true))
    };
    for path in &downloaded {
        let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
        if let Some(change) = call.change.as_ref().filter(|_| !folder.is_empty()) {
            change.run(&["rm", "-rf", "--", folder], RunOptions::default()).await?;
        }
    }
    outcome
}

/// Whether the version in the file is not installed.
async fn is_new(call: &Call<'_>, file: &str) -> Result<bool, Failure> {
    if !file.starts_with('/') {
        let msg = format!("`deb` must be an absolute path or a URL, not `{file}`");
        return Err(Failure::new(Fault::Failed, msg));
    }
    let ran = call.probe.script("read a package file", LOOK, &[file], None).await?;
    if !ran.success() {
        let what = format!("Unable to install package: {}", ran.words());
        return Err(failed(call, "dpkg-deb", &ran).amended(|cause| *cause = Cause::new(what)));
    }
    let text = String::from_utf8_lossy(&ran.stdout).into_owned();
    let mut lines = text.lines().skip(1);
    Ok(lines.next() != lines.next())
}

/// Whether the package that the URL names as `NAME_VERSION_ARCHITECTURE.deb` is installed.
async fn named_version_is_there(call: &Call<'_>, url: &str) -> Result<bool, Failure> {
    let mut parts = url.rsplit('/').next().unwrap_or_default().split('_');
    let (Some(name), Some(version)) = (parts.next(), parts.next()) else { return Ok(false) };
    let ran: Ran = call.probe.script("read the version of a package", INSTALLED, &[name], None).await?;
    let installed = String::from_utf8_lossy(&ran.stdout).trim().to_owned();
    let version = version.replace("%2B", "+").replace("%7E", "~");
    Ok(installed.split_once(':').map_or(installed.as_str(), |(_, rest)| rest) == version)
}

async fn download(call: &Call<'_>, url: &str) -> Result<String, Failure> {
    let Some(change) = &call.change else { return Err(Failure::new(Fault::Bug, "a download in a check run")) };
    let ran = change.script("download a package", DOWNLOAD, &[url], None).await?;
    if ran.success() {
        return Ok(String::from_utf8_lossy(&ran.stdout).into_owned());
    }
    Err(failed(call, &format!("the download of {url}"), &ran))
}
