//! The command line and environment with which a unit would start its program now.

use std::collections::BTreeMap;

use crate::remote::{Content, Probe, RemotePath, UnitState, environment_of, with_variables};
use crate::{Failure, refused};

use super::seen::Seen;

/// The prefix of the variables from which etcd takes its options (etcd-io/etcd pkg/flags, read 2026-11-24).
pub(crate) const VARIABLES: &str = "ETCD_";

/// Returns the command line and environment with which a unit would start its program now, with variables expanded.
pub(crate) async fn next_command(
    probe: &Probe,
    seen: &Seen,
    unit: &str,
    state: &UnitState,
) -> Result<(Vec<String>, BTreeMap<String, String>), Failure> {
    let mut environment: BTreeMap<String, String> = state.environment().into_iter().collect();
    for (_, text) in variables(probe, seen, unit, &state.environment_files()).await? {
        environment.extend(environment_of(&text).value);
    }
    let starts = state.exec_start();
    let words = starts.first().map(|start| start.argv.as_slice()).unwrap_or_default();
    // Uncertain words are taken as they are: the process that runs was started with them.
    Ok((with_variables(words, &environment).value, environment))
}

/// Returns each environment file that the unit reads now, with its text, in order; optional files that do not exist are left out.
async fn variables(
    probe: &Probe,
    seen: &Seen,
    unit: &str,
    files: &[(RemotePath, bool)],
) -> Result<Vec<(RemotePath, String)>, Failure> {
    let mut texts = Vec::new();
    for (path, optional) in &seen.expand(probe, files, &[]).await? {
        if *optional && !matches!(seen.content(probe, path).await?, Content::Bytes(_)) {
            continue;
        }
        let bytes = seen.bytes(probe, path).await;
        let bytes = bytes.map_err(|error| refused(probe.name(), format!("{unit} needs {path}: {error}")))?;
        texts.push((path.clone(), String::from_utf8_lossy(&bytes).into_owned()));
    }
    Ok(texts)
}
