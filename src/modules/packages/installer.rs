//! Runs the programs that install packages, for all modules that need them.

use serde_json::{Map, Value};

use crate::commands::command::LONGEST;
use crate::events::{Diff, Fault};
use crate::remote::{Ran, RunOptions};
use crate::{Call, Failure, Stops};

/// Runs a program with the settings of an unattended installation. `$1` is `look` for a program that changes nothing. Otherwise it is the exit code of
/// `policy-rc.d` during the installation, or empty to leave that program alone.
///
/// The output goes to files first: an installation must not be killed by a broken pipe when the connection is lost.
const RUN: &str = r#"
policy=$1 own=/usr/sbin/policy-rc.d
shift
case $(locale -a 2>/dev/null) in
*C.utf8* | *C.UTF-8*) LC_ALL=C.UTF-8 ;;
*en_US.utf8* | *en_US.UTF-8*) LC_ALL=en_US.UTF-8 ;;
*) LC_ALL=C ;;
esac
LANG=$LC_ALL LANGUAGE=$LC_ALL DEBIAN_FRONTEND=noninteractive DEBIAN_PRIORITY=critical
export LC_ALL LANG LANGUAGE DEBIAN_FRONTEND DEBIAN_PRIORITY
[ "$policy" != look ] || exec "$@"
dir=$(mktemp -d) || exit 1
restore() {
    if [ -n "$policy" ]; then
        rm -f -- "$own"
        [ ! -e "$dir/policy" ] || mv -- "$dir/policy" "$own"
    fi
    rm -rf -- "$dir"
}
trap restore EXIT
trap 'exit 1' INT TERM
if [ -n "$policy" ]; then
    [ ! -e "$own" ] || mv -- "$own" "$dir/policy" || exit 1
    printf '#!/bin/sh\nexit %s\n' "$policy" >"$own" && chmod 0755 "$own" || exit 1
fi
"$@" </dev/null >"$dir/stdout" 2>"$dir/stderr"
code=$?
cat -- "$dir/stdout"
cat -- "$dir/stderr" >&2
exit "$code"
"#;

/// How much output is kept: an upgrade of a whole system prints a few lines for each package.
const CAP: usize = 8 * 1024 * 1024;

/// Runs a program that only looks: a query or a simulation.
pub(crate) async fn look(call: &Call<'_>, words: &[String]) -> Result<Ran, Failure> {
    let mut args = vec!["look"];
    args.extend(words.iter().map(String::as_str));
    Ok(call.probe.script_with(&act(words), RUN, &args, options(false)).await?)
}

/// Runs a program that installs or removes packages, with permission: their scripts may restart any service. In a check run, `words` must simulate.
pub(crate) async fn perform(call: &Call<'_>, words: &[String], policy: Option<i64>) -> Result<Ran, Failure> {
    call.fleet.may_stop(&Stops::Unknown).await?;
    let Some(change) = &call.change else { return look(call, words).await };
    let policy = policy.map(|code| code.to_string()).unwrap_or_default();
    let mut args = vec![policy.as_str()];
    args.extend(words.iter().map(String::as_str));
    Ok(change.script_with(&act(words), RUN, &args, options(true)).await?)
}

fn act(words: &[String]) -> String {
    format!("run {}", words.first().map(String::as_str).unwrap_or_default())
}

fn options(alone: bool) -> RunOptions {
    RunOptions { deadline: Some(LONGEST), cap: Some(CAP), alone, ..RunOptions::default() }
}

/// Returns the output as text.
pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Returns `stdout` and `stderr` as return values.
pub(crate) fn output(ran: &Ran) -> Map<String, Value> {
    let mut result = Map::new();
    result.insert("stdout".to_owned(), Value::from(text(&ran.stdout)));
    result.insert("stderr".to_owned(), Value::from(text(&ran.stderr)));
    result
}

/// Returns the failure of a program, with its output and exit code.
pub(crate) fn failed(call: &Call<'_>, what: &str, ran: &Ran) -> Failure {
    let mut result = output(ran);
    result.insert("rc".to_owned(), Value::from(ran.rc));
    Failure::on(Fault::Failed, call.host, format!("{what} failed: {}", ran.words())).with(result)
}

/// Returns a diff that shows a summary of what was or would be done.
pub(crate) fn summary(call: &Call<'_>, text: String) -> Vec<Diff> {
    if !call.diff || text.is_empty() {
        return Vec::new();
    }
    vec![Diff { path: "packages".to_owned(), before: String::new(), after: text }]
}
